"""Compares what Ephor does and reports with what the clients saw. The invariants are those of ARCHITECTURE.md."""
import collections
import dataclasses
import math
import re
import socket
import time

import group
from clients import RETRY_S, query_locally, repeat
from lab import Failed
from outside import SECRETS

PROBE_PORT = 61000
SETTLE_S = 90  # until all clients are served again, and until the status agrees
REPORT_S = 10  # until the status follows a change that clients notice
NOTIFY_S = 40
SSH_WEAK_POINT = re.compile(r"a failure of SSH to the holder would interrupt (.*), "
                            r"because \S+ does not run a current ephor-node\.")

Report = collections.namedtuple("Report", "at controller states")


@dataclasses.dataclass
class Excuse:
    """While it lasts, these clients may be interrupted if one of these machines has their address."""
    machines: set
    clients: list
    begin: float
    end: float = math.inf
    may_fence: bool = True

    def close(self):
        self.end = time.monotonic()

    def covers(self, client, outage):
        return (client in self.clients and self.begin - RETRY_S <= outage.begin <= self.end and
                bool(self.machines & client.holders(outage.begin - RETRY_S, outage.begin + RETRY_S)))


class Judge:
    def __init__(self, site):
        self.site = site
        self.faults = {}  # by name of the step, until they are repaired
        self.away = set()  # machines without power or cable
        self.excuses = []
        self.reports = []
        self.pending = []  # checks of steps, which run when the site has settled
        self.since = None  # when the installation had first settled

    def violate(self, name, text):
        raise Failed(f"{name}: {text}")

    def eventually(self, name, complaint, seconds=SETTLE_S):
        """Wait until complaint() returns nothing. Safety is checked meanwhile, so that its violations come first."""
        begin, before = time.monotonic(), ""
        while text := complaint():
            if text[:60] != before and time.monotonic() > begin + 5:
                self.site.timeline.add(f"  waiting: {text[:160]}")
                before = text[:60]
            self.check_safety()
            if time.monotonic() > begin + seconds:
                self.violate(name, f"after {seconds} s: {text}")
            time.sleep(0.25)

    def excuse(self, machines, services=("shop", "web", "db", "books"), may_fence=True):
        return self.excuse_clients(machines, [c for c in self.site.clients if c.service in services], may_fence)

    def excuse_clients(self, machines, clients, may_fence):
        self.excuses.append(Excuse({m.name for m in machines}, clients, time.monotonic(), may_fence=may_fence))
        return self.excuses[-1]

    def clients_of_both(self):
        """Those that need both machines of a pair: PostgreSQL confirms no write without its only standby."""
        return [self.site.writer] if self.site.is_pair else []

    # ---------------------------------------------------------------- what Ephor reports

    def present(self):
        return [machine for machine in self.site.machines if machine not in self.away and machine.is_on()]

    def status(self, machines=None):
        """That of a controller which has a leader, or None."""
        for machine in machines or self.present():
            status = self.site.ask(machine, "status")
            if status and status["cluster"]["leader"]:
                return status | {"controller": machine.name}
        return None

    def start_watching(self):
        def sample():
            present, at = self.present(), time.monotonic()
            status = self.status(present[int(at) % len(self.site.machines):] + present)
            if status:
                self.reports.append(Report(at, status["controller"], {s["name"]: s for s in status["services"]}))
        self.since = time.monotonic()
        repeat(sample, 1)

    # ---------------------------------------------------------------- at all times

    def list_group_machines(self):
        """The machines are read one after the other, so a single list may span a move."""
        return [machine.name for machine in self.site.machines if group.list_running(machine)]

    def check_safety(self):
        for client in self.site.clients:
            if client.overlaps:
                self.violate("ONE-HOLDER", f"two machines had {client.address}")
        for promoted, other in self.site.roles.double_promotions:
            self.violate("ONE-PRIMARY", f"{promoted.name} was promoted while {other.name} was a primary")
        for machine in self.site.machines:
            if disorder := group.read_disorder(machine):
                self.violate("ORDERED", f"on {machine.name}, {disorder}")
        if self.site.has_fences and len(self.list_group_machines()) > 1 and len(self.list_group_machines()) > 1:
            self.violate("FENCE-FIRST", f"the group runs on {self.list_group_machines()}")
        for at, machine in self.site.outside.switched_off:
            if not any(machine.name in e.machines and e.begin <= at <= e.end and e.may_fence for e in self.excuses):
                self.violate("QUORUM-ACTS", f"{machine.name} was switched off without a fault")

    def check_no_harm(self):
        for client in self.site.clients:
            for outage in [outage for outage in client.outages if outage.begin >= self.since]:
                is_excused = any(excuse.covers(client, outage) for excuse in self.excuses)
                if not is_excused and not self.is_rebalancing(client, outage):
                    self.violate("NO-HARM",
                                 f"{client.name} was interrupted although its machine worked: {outage.error}")

    def is_rebalancing(self, client, outage):
        """A machine that has returned gets its share of the addresses back, which may cost one request."""
        arrivals = [(name, at) for name, at, _ in client.holdings if outage.begin - 1 <= at <= outage.begin + 1]
        return client.service == "shop" and min(outage.end, time.monotonic()) - outage.begin < 2 and any(
            not any(name in other.holders(at - 1, at - 1) for other in self.site.clients if other.service == "shop")
            for name, at in arrivals)

    def check_reports(self):
        """A service is critical if, and only if, its clients have failed for some time. They notice a change only with
        their next request, so the newest reports have to wait."""
        while self.reports and self.reports[0].at < time.monotonic() - 2 * RETRY_S:
            report = self.reports.pop(0)
            begin, end = report.at - REPORT_S, report.at + RETRY_S
            for name, service in report.states.items():
                clients = [client for client in self.site.clients if client.service == name]
                if not clients or service["phase"] == "stopped":
                    continue
                text = f"{report.controller} reported {name} as {service['state']} ({service['reason']})"
                outage = next((o for c in clients for o in c.outages if o.begin <= begin and o.end > end), None)
                if outage and service["state"] != "critical":
                    self.violate("TRUTHFUL/outage-is-not-critical", f"{text} while its clients failed: {outage.error}")
                if service["state"] == "critical" and all(c.was_served(begin, end) for c in clients):
                    self.violate("TRUTHFUL/working-service-is-critical", f"{text} while its clients were served")

    def check_crashes(self):
        for machine in self.site.machines:
            log = machine.log("--unit=ephor")
            found = re.search(r".*(starting it again in|did not respond for|Main process exited|Failed with result|"
                              r"Watchdog timeout).*", log)
            if found:
                self.violate("NO-CRASH", found[0])
            self.check_secrets(f"the log of {machine.name}", log)

    def check_secrets(self, where, text):
        for name, secret in SECRETS.items():
            if secret in text:
                self.violate("SECRETS", f"{where} contains the secret of {name}")

    # ---------------------------------------------------------------- when the site has settled

    def unsettled(self, since):
        """What still has to happen after a step that ended at that time, given the faults that last."""
        site, now = self.site, time.monotonic()
        down = {service for fault in self.faults.values() for service in fault.stops}
        waiting = self.clients_of_both() if self.away else []
        for client in site.clients:
            is_served = client.last_success > max(since + 0.5, now - 1) and client.was_served(now - 1, now)
            if client.service not in down and client not in waiting and not is_served:
                return f"{client.name} is not served"
        status = self.status()
        if status is None:
            return "no controller has a leader"
        cut_links = sum(fault.cut_links for fault in self.faults.values())
        if status["cluster"]["quorum"]["reached"] < len(self.present()) - cut_links:
            return "a controller is missing"
        if site.is_pair and not self.away and not all(map(self.is_in_pair, site.machines)):
            return "the controllers are no pair"
        for service in status["services"]:
            if service["name"] in down:
                continue
            if service["phase"] != "steady":
                return f"{service['name']} is {service['phase']}"
            for member in service["members"]:
                is_fit = (member["fit"] or member["active"]) and not member["unready_reason"]
                if self.should_be_fit(member["node"]) and not (is_fit and member["step"] == "idle"):
                    return f"{service['name']} on {member['node']} cannot take over: {member}"
        for machine in self.present() if "books" not in down else ():
            running = group.list_running(machine)
            if running != (group.SERVICES if machine.name == site.books.holder() else ()):
                return f"{machine.name} runs {running}, and {site.books.holder()} has the address of books"
        return "" if "db" in down else self.unsettled_database()

    def is_in_pair(self, machine):
        return (self.site.ask(machine, "cluster") or {}).get("pair", {}).get("taken_over") is False

    def should_be_fit(self, name):
        return not any(fault.blocks_moves or (fault.machine and fault.machine.name == name)
                       for fault in self.faults.values())

    def unsettled_database(self):
        present = self.present()
        primaries = [machine for machine in self.site.roles.primaries() if machine in present]
        if len(primaries) != 1:
            return f"{len(primaries)} servers are primaries"
        streaming = query_locally(primaries[0], "SELECT host(client_addr) FROM pg_stat_replication "
                                                "WHERE state = 'streaming'") or []
        missing = [m.name for m in present if m not in primaries and m.address not in streaming]
        return missing and f"{missing[0]} does not replicate"

    def check_data(self):
        acknowledged = set(self.site.writer.acknowledged)
        for machine in set(self.site.roles.primaries()) & set(self.present()):
            lost = acknowledged - set(map(int, query_locally(machine, "SELECT id FROM orders") or ()))
            if lost:
                self.violate("DATA-FIRST", f"{machine.name} lacks {len(lost)} acknowledged rows, first {min(lost)}")

    def check_journal(self):
        """The journal names each machine that has had an address."""
        def complaint():
            for client in self.site.clients:
                answer = self.site.ask(self.present()[0], f"journal?count=2000&object={client.vip}") or {"lines": []}
                text = " ".join(line["text"] for line in answer["lines"] if line["event"] == "vip")
                for name in client.holders(0, math.inf):
                    if name not in text:
                        return f"no line says that {name} had {client.address}"
            return ""
        self.eventually("JOURNALED", complaint)

    def wrong_probes(self):
        """A load balancer would choose the holder of web, and no other machine."""
        def is_open(machine):
            with socket.socket() as probe:
                probe.settimeout(0.5)
                return probe.connect_ex((machine.address, PROBE_PORT)) == 0
        holder = next(client for client in self.site.clients if client.service == "web").holder()
        chosen = [machine.name for machine in self.present() if is_open(machine)]
        return chosen != ([holder] if holder else []) and f"{holder} holds web, but the probe port is open on {chosen}"

    def check_containers(self):
        """The kernel goes on translating an open connection after its address has left."""
        for client in self.site.stale_clients:
            name, begin = client.machine.name, time.monotonic()
            is_served = client.is_served(may_connect=self.site.web.holder() == name)
            if is_served and name not in self.site.web.holders(begin, math.inf):
                self.violate("ONE-HOLDER", f"the container of {name} still answers at {client.vip}")

    def false_problems(self, machine):
        """Without faults, each controller reports the old warning and the true holders, and nothing else."""
        status = self.status([machine])
        if status is None:
            return f"{machine.name} has no status"
        others = [problem for problem in status["problems"] if "expires in" not in problem["text"]]
        if others:
            return f"{machine.name} reports {others[0]['object']}: {others[0]['text']}"
        if not status["problems"]:
            return f"{machine.name} does not report the certificate that expires"
        holders = {vip["address"]: vip["holder"] for service in status["services"] for vip in service["vips"]}
        true_holders = {client.address: client.holder() for client in self.site.clients}
        return holders != true_holders and f"{machine.name} reports the holders {holders} instead of {true_holders}"

    def weak_points(self, machine):
        """The lines of ephorctl status, without their label. Its short form omits them if there are many problems."""
        status = machine.attempt("ephorctl", "status", "-o", "wide").stdout
        return re.findall(r"^Weak point: (.*)", status, re.MULTILINE)

    def false_weak_points(self, machine):
        """Only the shell script is a reason for one. Otherwise Ephor could excuse anything by announcing it."""
        points = [text for text in self.weak_points(machine)
                  if "shell" not in self.site.traits or not SSH_WEAK_POINT.fullmatch(text)]
        return points and f"{machine.name} reports that {points[0]}"

    def settle(self):
        since = time.monotonic()
        self.eventually("LIVENESS", lambda: self.unsettled(since))
        while self.pending:
            self.pending.pop(0)()
        if not any(fault.is_problem for fault in self.faults.values()):
            for machine in self.site.machines:
                self.eventually("TRUTHFUL/false-problem", lambda: self.false_problems(machine))
            self.eventually("TRUTHFUL/false-weak-point", lambda: self.false_weak_points(self.site.machines[0]))
        if self.since is None:
            self.start_watching()
        self.check_safety()
        self.check_no_harm()
        self.check_reports()
        self.check_data()
        self.check_containers()
        self.eventually("ONE-HOLDER", self.wrong_probes)
        self.check_journal()
        self.check_crashes()
        for message in self.site.outside.messages:
            self.check_secrets(f"the message '{message.title}'", message.text)

    # ---------------------------------------------------------------- for single steps

    def services_that_need_ssh(self, machine):
        """Those of which the status says that the loss of SSH would interrupt them."""
        self.eventually("TRUTHFUL/false-weak-point", lambda: self.false_weak_points(machine))
        matches = map(SSH_WEAK_POINT.fullmatch, self.weak_points(machine))
        return tuple(name for match in matches if match for name in match[1].split(", "))

    def expect_interruption(self, services):
        def complaint():
            served = [c.name for c in self.site.clients if c.service in services and not c.is_failing()]
            return served and f"{served[0]} is served, although the status said that it would be interrupted"
        self.eventually("PREDICTED", complaint)

    def expect_problem(self, name, since):
        """The node or service has a critical row, of its own or under a machine, and the pager is notified of it."""
        names, rows = {name, f"node/{name}/ping"}, []
        machines = {machine.name for machine in self.site.machines}

        def critical_rows():
            rows[:] = (self.status() or {"problems": rows})["problems"]
            return [row for row in rows if row["object"] in names and row["state"] == "critical"]

        def hidden():
            is_shown = any(not row["handled"] and (not row["cause"] or row["cause"] in machines)
                           for row in critical_rows())
            return not is_shown and f"{name} has no row of its own: {critical_rows()}"

        def not_paged():
            objects = names | {row["cause"] for row in critical_rows()}
            is_paged = any(item["object"] in objects and item["state"] == "critical"
                           for message in self.site.outside.received("pager", since) for item in message.items)
            return not is_paged and f"no page about {name}"
        self.eventually("TRUTHFUL/not-reported", lambda: not critical_rows() and f"{name} is not critical", NOTIFY_S)
        causes = {row["cause"] for row in critical_rows()}
        if any(row["object"] in causes and "expires in" in row["text"] for row in rows):
            self.violate("TRUTHFUL/hidden-under-old-warning", f"{name} is listed under {causes}")
        self.eventually("TRUTHFUL/hidden", hidden, NOTIFY_S)
        self.eventually("TRUTHFUL/not-notified", not_paged, NOTIFY_S)
        if name in (machine.name for machine in self.away) and all(row["object"] != name for row in critical_rows()):
            self.violate("TRUTHFUL/dead-machine-is-a-warning", f"only the checks of {name} are critical")

    def expect_no_open_page(self, name):
        """If the pager was notified that this node failed, it is also notified of the recovery."""
        def complaint():
            last = {item["object"]: item["state"]
                    for message in self.site.outside.received("pager", 0) for item in message.items}
            is_open = "critical" in (last.get(name), last.get(f"node/{name}/ping"))
            return f"the page about {name} is still open" if is_open else ""
        self.eventually("TRUTHFUL/not-notified", complaint, NOTIFY_S)

    def expect_handover(self, machine):
        """A machine that shuts down has given up its addresses before it stops its servers."""
        def is_stopped(unit):
            return machine.attempt("systemctl", "is-active", unit).stdout.strip() not in ("active", "deactivating")
        self.eventually("LIVENESS", lambda: not is_stopped("nginx") and f"{machine.name} does not stop nginx")
        addresses = machine.run("ip", "-oneline", "address")
        if held := [client.name for client in self.site.clients if f" {client.address}/" in addresses]:
            self.violate("NO-HARM", f"{machine.name} stops its servers, but still has the addresses of {held}")
        said = machine.run("journalctl", "--boot", "--identifier=ephor-handover", "--output=cat")
        if "no further service" not in said:
            self.violate("NO-HARM", f"the leader has not ended the handover of {machine.name}: {said}")

    def expect_fleet(self):
        """All controllers have the living workers, and none of these was ever removed."""
        def complaint():
            wanted = self.site.fleet.names()
            for machine in self.present():
                nodes = (self.status([machine]) or {"nodes": []})["nodes"]
                found = {node["name"]: node["state"] for node in nodes if node["name"].startswith("fleet-")}
                if found != dict.fromkeys(wanted, "ok"):
                    return f"{machine.name} has {found} instead of {wanted}"
            return ""
        self.eventually("LIVENESS", complaint)
        removed = re.findall(r"(fleet-[\w-]+):? removed", self.present()[0].log("--unit=ephor"))
        if lost := self.site.fleet.names() & set(removed):
            self.violate("NO-HARM", f"the healthy workers {lost} were removed")

    def expect_mail(self, words, since):
        def not_mailed():
            is_mailed = any(words in message.text for message in self.site.outside.received("mail", since))
            return not is_mailed and f"no mail says '{words}'"
        self.eventually("TRUTHFUL/not-notified", not_mailed, NOTIFY_S)

    def expect_forecast(self, forecast, machine):
        """Which replica has the newest data cannot be known beforehand, and shop has no single active member."""
        for service in forecast["services"]:
            holders = {client.holder() for client in self.site.clients if client.service == service["name"]}
            is_right = (holders == {service["active"]} if service["name"] in ("web", "books") else
                        service["active"] not in (None, machine.name) and not holders & {None, machine.name})
            if not is_right:
                self.violate("PREDICTED", f"{service['name']} was to be active on {service['active']}, "
                                          f"but its addresses are on {holders}; the forecast was {service}")

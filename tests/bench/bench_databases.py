#!/usr/bin/env python3
"""PostgreSQL on three machines without fence devices, under Ephor and under Patroni with etcd. doc/measurements.md
describes the method. Each contender is a scenario of the lab, which leaves its figures in a file."""
import argparse
import collections
import contextlib
import functools
import json
import os
import pathlib
import random
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
import run  # noqa: E402
import summary  # noqa: E402
from database_clients import Clients, find_stale  # noqa: E402
from database_consumers import PARAMETERS as FOR_CONSUMERS, SLOT, Consumers, share_archive  # noqa: E402
from database_machines import EphorMachines, Machines  # noqa: E402
from database_rounds import uptime  # noqa: E402
from database_unfenced import fencing_settings  # noqa: E402
from lab import wait_for  # noqa: E402
from patroni_cluster import ETCD_PORT, REST_PORT, Patroni  # noqa: E402
from postgres_rounds import Postgres  # noqa: E402
from replicated import NODES, PATIENCE, command, is_whole, kill  # noqa: E402
from result import exit_late, exit_skipped, optimized_build, result_add  # noqa: E402
from runner.results import Status  # noqa: E402
from scenario import HASTY, SCENARIOS, scenario  # noqa: E402

SHORT_RUNS = 3  # of the events that Patroni handles within seconds
WITHOUT_CONTROLLERS_S = 35  # This is longer than the leases of both contenders.
PARAMETERS = {"shared_buffers": "8MB", "dynamic_shared_memory_type": "mmap", "autovacuum": "off",
              "max_connections": 100, "wal_keep_size": "128MB", "max_wal_size": "1GB",
              "wal_retrieve_retry_interval": "5s", **FOR_CONSUMERS}
REST_S = 60  # This covers all periods of both contenders.
GAPS_S = (1, 3, 8)
STRAIN_S = 20  # of overload, and of a full server
CALM_S = 6  # Any failover that an event has caused has begun so long after its end.


class WithEphor(EphorMachines):
    name, route, needs, controller_count = "Ephor", "vip", Postgres.needs, 3
    period_s = 3  # of its check

    def __init__(self, server):
        server.settings = "".join(f"{name} = '{value}'\n" for name, value in PARAMETERS.items())
        share_archive(server.lab)
        server.set_up()
        for n in NODES:
            with open(server.lab.path(f"n{n}", "db.conf"), "a", encoding="ascii") as file:
                file.write("patience=10\n")  # the script's default
            rules = pathlib.Path(server.lab.path(f"n{n}", "data", "pg", "pg_hba.conf"))
            rules.write_text(f"host ephor_check ephor_check all scram-sha-256\n{rules.read_text('utf-8')}", "utf-8")
            server.ask(n, "SELECT pg_reload_conf()")
        with open(server.lab.path("ephor.conf"), encoding="utf-8") as file:
            policy = "nodes : {" + file.read().partition("nodes : {")[2]
        server.lab.edit_all((policy, self.compose_policy(server)),
                            ("checkers = 1;", 'checkers = 1; canaries = [ "10.77.0.50" ];'))
        super().__init__(server)

    @staticmethod
    def compose_policy(server):
        """As ephorctl setup writes it, but without limits on the number of moves."""
        service, replication = fencing_settings(server.port, server.synchronous)
        return f"""nodes : {{ {" ".join(f'n{n} : {{ address = "10.77.0.1{n}"; }};' for n in NODES)} }};
            checks : {{ postgres : {{ type = "postgres"; database = "ephor_check";
                                      interval = "3s"; timeout = "3s"; }}; }};
            vips : {{ web : {{ address = "10.77.0.100"; interface = "eth0"; }}; }};
            services : {{ web : {{
                members = ( {", ".join(f'{{ node = "n{n}"; }}' for n in NODES)} );
                checks = [ "postgres" ]; vips = [ "web" ]; {service} {HASTY} flaps_max = 0;
                promote : {{ command = {command("promote")}; timeout = "5m"; }}; demote = {command("demote")};
                replication : {{ position = {command("position")}; rejoin = {command("rejoin")};
                                 verify = {command("verify")}; maintain = {command("maintain")}; interval = "10s";
                                 {replication or "max_lag = 1048576;"} }}; }}; }};\n"""

    def find_whole_primary(self):
        active = self.lab.active()
        return active and is_whole(self.lab, active[1]) and int(active[1])

    def has_copied_slot(self):
        return all(self.server.ask(n, f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{SLOT}'") for n in NODES)

    def restart_server(self, n):
        self.lab.lab("on", n, "sh", "-c", "/run/node/server stop; sleep 2; /run/node/server start")

    def start_software(self, n):
        share_archive(self.lab, (n,))
        super().start_software(n)

    def switch_over(self, _):
        self.lab.ctl("switchover", "web", "--yes")


class WithPatroni(Machines):
    """etcd corresponds to the controller, and Patroni itself to ephor-node."""
    name, route, needs, controller_count = "Patroni", "own", Patroni.needs, 1
    period_s = 10  # loop_wait

    def __init__(self, server):
        super().__init__(server)
        share_archive(self.lab)
        parameters = {name: value for name, value in PARAMETERS.items() if name != "restore_command"}
        self.patroni = Patroni(self.lab, {
            "synchronous_mode": bool(server.synchronous),
            "slots": {SLOT: {"type": "logical", "database": "postgres", "plugin": "pgoutput"}},
            "postgresql": {"use_pg_rewind": True, "use_slots": True, "parameters": {"wal_level": "logical"},
                           "recovery_conf": {"restore_command": PARAMETERS["restore_command"]}}}, parameters)
        server.ask(wait_until_whole(self), "CREATE TABLE t (id bigint PRIMARY KEY)")

    def has_copied_slot(self):
        def has(n):
            with contextlib.suppress(OSError):
                session = self.server.connect(f"n{n}")
                return session.query(f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{SLOT}'")
            return None
        return all(map(has, NODES))

    def restart_server(self, n):
        self.patroni.request(n, REST_PORT, "restart", {})

    def kill_controller(self, n):
        kill(self.lab, n, "etcd")

    def start_controller(self, n):
        self.patroni.start_etcd(n)

    def kill_node_program(self, n):
        kill(self.lab, n, "patroni")

    def start_software(self, n):
        # A node of the lab has so few processes that a thread of Patroni may get the number in a lock file.
        self.lab.lab("on", n, "sh", "-c", "rm -f /run/node/data/pg/postmaster.pid /run/node/data/.s.*")
        share_archive(self.lab, (n,))
        self.start_controller(n)
        self.patroni.start_patroni(n)

    def partition(self, n):
        self.isolated = n
        super().partition(n)

    def end_partition(self):
        """If its etcd keeps running, the old primary can get the lock back from the new one, which then never rejoins
        (seen with Patroni 3.0.2). That would end the benchmark."""
        self.kill_controller(self.isolated)
        super().end_partition()
        self.start_controller(self.isolated)

    def lead_from(self, n):
        def leads():
            status = self.patroni.ask(n, ETCD_PORT, "v3/maintenance/status", {})
            own = status.get("header", {}).get("member_id")
            for m in NODES:  # Only the leader accepts this.
                self.patroni.request(m, ETCD_PORT, "v3/maintenance/transfer-leadership", {"targetID": own})
            return own and status.get("leader") == own
        wait_for(f"etcd on n{n} leads", leads, PATIENCE, 0.3)

    def read_roles(self):
        members = self.patroni.ask(1, REST_PORT, "cluster").get("members", [])
        running = [m for m in members if m.get("state") in ("running", "streaming")]
        return {m["role"]: int(m["name"][1]) for m in running} if len(running) == len(NODES) else {}

    def find_whole_primary(self):
        roles = self.read_roles()
        with contextlib.suppress(OSError, KeyError):
            states = self.server.connect(f"n{roles['leader']}").query(
                "SELECT state FROM pg_stat_replication WHERE NOT pg_is_in_recovery() AND application_name ~ '^n.$'")
            is_protected = "sync_standby" in roles or not self.server.synchronous
            return states == ["streaming"] * 2 and is_protected and roles["leader"]
        return None

    def switch_over(self, primary):
        role = "sync_standby" if self.server.synchronous else "replica"
        wait_for("it switches over", lambda: self.patroni.switch(primary, self.read_roles().get(role)), PATIENCE, 1)


def wait_until_whole(machines):
    return wait_for("there is a primary with two standbys", machines.find_whole_primary, 2 * PATIENCE, 0.5)


class Trial:
    """The events of one contender. Each gets the primary, and repairs what it has broken."""

    def __init__(self, machines):
        self.machines, self.server = machines, machines.server
        self.figures = collections.defaultdict(list)
        self.totals = collections.Counter()
        wait_until_whole(machines)
        self.consumers = Consumers(machines.lab)
        wait_for("the standbys have the slot", machines.has_copied_slot, 2 * PATIENCE, 1)
        wait_until_whole(machines)
        if not summary.BRIEF:
            self.figures["processor time at rest"].append(self.measure_rest())
        self.clients = Clients(self.server, {}, has_vip=machines.route == "vip")

    def count_ticks(self):
        """Those of all processes on the machines, with the children that they have waited for."""
        ticks = 0
        for n in NODES:
            for pid in self.machines.signal_all(n, 0):
                with contextlib.suppress(OSError), open(f"/proc/{pid}/stat", encoding="utf-8") as file:
                    ticks += sum(map(int, file.read().rpartition(")")[2].split()[11:15]))
        return ticks

    def measure_rest(self):
        """Returns the percentage of a core for each machine."""
        time.sleep(REST_S / 4)
        before = self.count_ticks()
        time.sleep(REST_S)
        return 100 * (self.count_ticks() - before) / os.sysconf("SC_CLK_TCK") / REST_S / len(NODES)

    def gap(self, n, seconds):
        self.machines.partition(n)
        time.sleep(seconds)
        Machines.end_partition(self.machines)

    def fill(self, n):
        sessions = []
        deadline = uptime() + STRAIN_S
        while uptime() < deadline:
            try:
                sessions.append(self.server.connect(f"n{n}"))
            except OSError:
                time.sleep(0.1)

    def overload(self, n):
        """Each new connection waits for longer than a check does, while the sessions go on."""
        session = self.server.connect(f"n{n}")
        for change, seconds in ("SET pre_auth_delay = 4", STRAIN_S), ("RESET pre_auth_delay", 0):
            with contextlib.suppress(OSError):  # A failover ends the session.
                session.query(f"ALTER SYSTEM {change}")
                session.query("SELECT pg_reload_conf()")
            time.sleep(seconds)

    def crash_backend(self, n):
        pid = self.server.connect(f"n{n}").query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'")[0]
        self.machines.lab.lab("on", n, "sh", "-c", f"kill -KILL {pid}")

    def endure(self, what, event, has_leader=False):
        def harmless(n):
            event(n)
            time.sleep(CALM_S)
        old = wait_until_whole(self.machines)
        _, lost = self.measure(what, harmless, has_leader)
        self.totals["needless failovers"] += wait_until_whole(self.machines) != old
        self.totals["rows lost needlessly"] += lost

    def check_consumers(self):
        rows = self.server.rows_on(wait_until_whole(self.machines))
        self.totals["rows that the subscriber lacks"] = self.consumers.count_missing("subscriber", rows)
        self.totals["rows that a recovery lacks"] = self.consumers.count_unrecovered(rows)

    def await_rows(self, count=5, other_than=None):
        begin = uptime()
        wait_for("clients write", lambda: count <= sum(
            ack.member != other_than for ack in self.clients.sent_since(begin, self.machines.route)), PATIENCE, 0.2)

    def power_loss(self, n):
        self.machines.power_off(n)
        self.await_rows(other_than=n)
        self.machines.boot(n)

    def partition(self, n):
        self.machines.partition(n)
        self.await_rows(other_than=n)
        self.machines.end_partition()

    def partition_without_node_program(self, n):
        self.machines.partition(n)
        self.machines.kill_node_program(n)
        self.await_rows(30, other_than=n)
        self.machines.power_off(n)
        self.machines.boot(n)
        self.await_rows(30, other_than=n)
        self.machines.end_partition()

    def kill_controllers(self, primary):
        def count_failures():
            return sum(c.failures for c in (*self.clients.vip, self.clients.own[primary], self.clients.local[primary]))
        before = count_failures()
        for n in NODES:
            self.machines.kill_controller(n)
        time.sleep(WITHOUT_CONTROLLERS_S)
        for n in NODES:
            self.machines.start_controller(n)
        self.machines.lead_from(primary)
        self.await_rows(50)
        self.totals["failed writes"] = count_failures() - before

    def measure(self, what, event, has_leader=False, is_last=False):
        """Returns the outage in seconds and the number of lost rows."""
        old = wait_until_whole(self.machines)
        self.machines.lead_from(old if has_leader else old % len(NODES) + 1)
        self.await_rows(20)
        time.sleep(random.uniform(0, self.machines.period_s))  # Faults do not keep in step with its timers.
        begin, clock = uptime(), time.time()
        event(old)
        self.await_rows()
        # Patroni 3.0.2 did not rejoin a machine that had booted without etcd.
        new = (max(self.clients.sent_since(begin, self.machines.route), key=lambda ack: ack.at).member
               if is_last else wait_until_whole(self.machines))
        self.await_rows()
        acks = self.clients.sent_since(begin - 1)
        rows = wait_for("the rows are read", lambda: self.server.rows_on(new))
        times = sorted([begin, *(ack.at for ack in acks if ack.route == self.machines.route and ack.row in rows)])
        outage_s = max(later - earlier for earlier, later in zip(times, times[1:]))
        lost, stale = sum(ack.row not in rows for ack in acks), len(find_stale(acks, lambda ack: ack.member != old))
        self.totals["second primary's rows"] += stale
        print(f"\n    {time.strftime('%T', time.localtime(clock))}.{int(clock % 1 * 10)} {what}: n{old} to n{new}, "
              f"{outage_s:.2f} s, {lost} rows lost, {stale} by a second primary", end="", flush=True)
        return outage_s, lost

    def run(self):
        events = [(f"{what}{', leader' * has_leader}", event, has_leader) for has_leader in (False, True)
                  for what, event in (("power loss", self.power_loss), ("cut off", self.partition))]
        events += [("switchover", self.machines.switch_over), ("server killed", self.server.kill)] * SHORT_RUNS
        events += [("switchover", self.machines.switch_over)] * SHORT_RUNS
        events.append(("controllers killed", self.kill_controllers))
        harmless = [*((f"gap of {s} s", functools.partial(self.gap, seconds=s), True) for s in GAPS_S),
                    (f"gap of {GAPS_S[-1]} s", functools.partial(self.gap, seconds=GAPS_S[-1])),
                    ("overload", self.overload), ("no free connection", self.fill),
                    ("crash recovery", self.crash_backend), ("restart", self.machines.restart_server)]
        for arguments in [] if summary.BRIEF else harmless:
            self.endure(*arguments)
        for what, *arguments in events[:1] if summary.BRIEF else events:
            outage_s, lost = self.measure(what, *arguments)
            self.figures[what].append(outage_s)
            self.totals["rows lost"] += lost
        if not summary.BRIEF:
            self.check_consumers()
            # Patroni without a watchdog loses rows here for as long as the test lasts, so it is not charged with them.
            _, lost = self.measure("node program killed", self.partition_without_node_program, is_last=True)
            self.totals["rows lost"] += lost * self.server.synchronous
        return self.figures | {what: [total] for what, total in self.totals.items()}


def logs_of(build):
    return os.path.join(build, "bench-databases-logs")


def add_contender(kind, synchronous):
    def function(lab):
        lab.watched()  # The sampler of the address would take processor time from the contenders.
        figures = Trial(kind(Postgres(lab, synchronous))).run()
        folder = run.keep_logs(lab, logs_of(lab.build), function.__name__)
        with open(os.path.join(folder, "figures.json"), "w", encoding="utf-8") as file:
            json.dump({f"{kind.name}, {mode}: {what}": values for what, values in figures.items()}, file)
    mode = "sync" if synchronous else "async"
    function.__name__ = f"{kind.name.lower()}_{mode}"
    scenario(settle=False, nodes=3, controllers=kind.controller_count, patient=False, needs=kind.needs,
             seconds=kind.period_s * 50)(function)


def report(build, names):
    figures = {}
    for name in names:
        with open(os.path.join(logs_of(build), name, "figures.json"), encoding="utf-8") as file:
            figures |= json.load(file)
    for name, values in figures.items():
        for value in values:
            result_add(value, name)
    summary.print_line(summary.TITLES)
    for measure in summary.compare_databases():
        summary.print_line(summary.describe(measure, summary.Outcome(measure.benchmark, figures, "", "", False, 0)))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, default=".")
    parser.add_argument("--jobs", type=int, default=3, help="labs side by side (3: both of Patroni, one of Ephor)")
    parser.add_argument("names", nargs="*", help=f"parts of {', '.join(s.name for s in SCENARIOS)}; by default all")
    args = parser.parse_args()
    args.keep, args.seed, args.limit = logs_of(args.build), random.randrange(10 ** 6), 1500
    jobs = [run.job_of(s, args) for s in SCENARIOS if any(name in s.name for name in args.names or [""])]
    results = run.Results()
    run.run_jobs(jobs, args.jobs, results, once=True)
    report(args.build, [result.name for result in results.added if result.status == Status.PASSED])
    for status, leave in ((Status.FAILED, sys.exit), (Status.LATE, exit_late), (Status.SKIPPED, exit_skipped)):
        for result in results.added:
            if result.status == status:
                leave(f"{result.name}: {result.text if status == Status.SKIPPED else 'see above'}")


SCENARIOS.clear()
for contender in (WithEphor, WithPatroni):
    for standbys in (1, 0):
        add_contender(contender, standbys)

if __name__ == "__main__":
    (run.main if "--inside" in sys.argv else main)()

#!/usr/bin/env python3
"""A real ephord with thousands of hosts, receivers and downtimes. The test has a network of its own, so it needs
root. Run it from the build directory."""
import collections
import functools
import http.server
import json
import os
import re
import socket
import subprocess
import sys
import threading
import urllib.parse

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import HANG_S, Daemon, claim, free_port, request, run_cases, wait_for  # noqa: E402

PING = 'ping : { type = "icmp"; scope = "node"; apply = [ "*" ]; interval = "9s"; timeout = "5s"; failover = false; };'
PATIENCE_S = 6 * HANG_S
RECEIVERS_MAX, ACKNOWLEDGEMENTS_MAX, TOLD_MAX = 1024, 32768, 200000


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.messages[self.path[1:]].append(message)
        self.send_response_only(200)
        self.end_headers()


class Inboxes(http.server.ThreadingHTTPServer):
    request_queue_size = 1024


class Company(Daemon):
    def __init__(self):
        super().__init__()
        self.inboxes = Inboxes(("127.0.0.1", 0), Hook)
        self.messages = self.inboxes.messages = collections.defaultdict(list)
        threading.Thread(target=self.inboxes.serve_forever, daemon=True).start()

    @functools.cached_property
    def controller(self):
        return self.view("status?rows=1")["controllers"][0]["name"]

    def log(self):
        return "".join(line for line in super().log().splitlines(True) if not re.search(r"\bh\d", line))

    def receiver(self, name, label="*", port=None):
        """Its address is in a secret file of its own."""
        secret = self.write(f"secrets/{name}", f"url=http://127.0.0.1:{port or self.inboxes.server_port}/{name}\n")
        return (f'{name} : {{ type = "webhook"; secret = "{secret}"; select = [ "{label}" ]; after = "0s"; '
                f'group_wait = "1s"; timeout = "{"5m" if port else "2m"}"; }};\n')

    def teams(self, count):
        return "".join(self.receiver(f"t{i}", f"team=t{i}") for i in range(count))

    def describe(self, hosts, teams, receivers="", checks=("c",), http="", more=""):
        nodes = "".join(f'h{i} : {{ address = "127.1.{i // 250}.{i % 250 + 1}"; transport = "none"; '
                        f'labels : {{ team = "t{i % teams}"; }}; }};\n' for i in range(hosts))
        passive = 'type = "passive"; scope = "node"; apply = [ "*" ]; fresh = "0s"; interval = "1h";'
        defined = more + "".join(f"{name} : {{ {passive} failover = false; }};" for name in checks)
        self.configure(f"nodes : {{ {nodes} }}; checks : {{ {defined} }}; receivers : {{ {receivers} }};", http=http)

    def submit(self, hosts, state, checks=("c",)):
        lines = [f"h{i}\t{check}\t{state}\tas reported\n" for i in hosts for check in checks]
        for at in range(0, len(lines), 500):
            body = "".join(lines[at:at + 500])
            wait_for("results are accepted", lambda: request(self.socket, "/api/v1/passive", body).status == 200)

    def summary(self):
        return self.view("status?rows=1&silences=1")["summary"]

    def is_log_steady(self):
        def read():
            answer = request(self.socket, "/api/v1/checks/node/h0/ping")
            return answer.json()["runs"], answer.headers["X-Ephor-Applied-Index"]
        runs, index = read()
        wait_for("the pings have run twice", lambda: read()[0] >= runs + 2, PATIENCE_S, every=1)
        return read()[1] == index

    def items(self, receiver, kinds=("problem", "reminder", "recovery")):
        """On a busy machine the controller warns all receivers of its own lag."""
        return [item for message in self.messages[receiver] if message["kind"] in kinds for item in message["items"]
                if item["object"] not in ("ephor", self.controller)]

    def begun(self, receiver):
        return sorted(item["object"] for item in self.items(receiver, ["problem"]))

    def ended(self, receiver):
        return sorted(item["object"] for item in self.items(receiver) if item["state"] == "ok")

    def await_teams(self, heard, teams, hosts):
        """Each team has heard of exactly its own ones of these hosts, once."""
        for team in range(teams):
            own = sorted(f"h{i}" for i in hosts if i % teams == team)
            wait_for(f"t{team} hears of {own}", lambda: len(heard(f"t{team}")) >= len(own), PATIENCE_S)
            claim(heard(f"t{team}") == own, f"t{team} has heard of {heard(f't{team}')}")


def test_each_team_gets_its_own_messages(company):
    """Half of the hosts cease to answer their ping, and their other checks fail with them."""
    down, checks = range(2500), ("disk", "load")
    company.describe(5000, 100, company.teams(100), checks, more=PING)
    company.start()
    company.submit(range(5000), 0, checks)
    wait_for("all are up", lambda: company.summary()["nodes"]["ok"] == 5000, PATIENCE_S, every=1)
    cut = "table ip cut { chain input { type filter hook input priority 0; ip daddr 127.1.0.0-127.1.9.255 drop; }; }"
    subprocess.run(["nft", cut], env=company.env, check=True)
    company.await_teams(company.begun, 100, down)
    company.submit(down, 3, checks)
    wait_for("all their checks fail", lambda: company.summary()["problems"] >= 7500, PATIENCE_S, every=1)
    wait_for("a round of pings writes nothing to the log", company.is_log_steady, PATIENCE_S)
    company.submit([4999], 1, ["disk"])
    company.await_teams(company.begun, 100, [*down, 4999])
    company.submit([4999], 0, ["disk"])
    company.await_teams(company.ended, 100, [4999])
    company.submit(down, 0, checks)
    subprocess.run(["nft", "delete table ip cut"], env=company.env, check=True)
    company.await_teams(company.ended, 100, [*down, 4999])
    company.await_teams(company.begun, 100, [*down, 4999])


def test_the_largest_number_of_receivers(company):
    """Those that never answer delay no others."""
    hanging, teams = 40, RECEIVERS_MAX - 40
    with socket.create_server(("127.0.0.1", 0), backlog=hanging) as silent:
        receivers = "".join(company.receiver(f"a{i}", "team=t0", silent.getsockname()[1]) for i in range(hanging))
        company.describe(teams, teams, receivers + company.teams(teams + 1))
        refusal = company.ctl("config", "check", company.conf, status=1)
        claim(re.search(f"receivers.*{RECEIVERS_MAX}", refusal), refusal)
        company.describe(teams, teams, receivers + company.teams(teams))
        company.start()
        company.submit(range(teams), 2)
        company.await_teams(company.begun, teams, range(teams))
        wait_for("each has a metric", lambda: company.request("/metrics").text.count('"arrived"}') == teams)
        wait_for("why names the team", lambda: "t900 was notified" in company.ctl("why", "h900"))
        claim("t900 was notified" in company.request("/nodes/h900").text, "the page lacks the team")
        claim("41 of 1024 receivers, and only the first" in company.ctl("why", "h0"), "the list is not marked")
        company.submit(range(teams), 0)
        company.await_teams(company.ended, teams, range(teams))


def test_more_problems_than_the_log_records(company):
    hosts = 5000
    wide = "".join(company.receiver(f"all{i}") for i in range(TOLD_MAX // hosts + 1))
    company.describe(hosts + 1, hosts + 1, wide + company.receiver("last", f"team=t{hosts}"))
    company.start()
    company.submit(range(hosts), 1)
    wait_for("the limit is a problem", lambda: "notified problems" in company.begun("last"), PATIENCE_S)
    company.submit([hosts], 2)
    wait_for("all hear of a further problem",
             lambda: all(f"h{hosts}" in company.begun(name) for name in list(company.messages)), PATIENCE_S)
    company.submit([hosts], 0)
    wait_for("a small team still gets its recovery", lambda: f"h{hosts}" in company.ended("last"), PATIENCE_S)


def test_four_downtimes_for_each_host(company):
    hosts, spare = 10000, 1020  # Each label has a downtime of its own.
    company.describe(hosts, 5)
    company.start()
    for hours in ("daily 1am-2am", "Friday 18:00 to Monday 06:00", "second Tuesday", "last Friday of the month"):
        claim(f"{hosts} planned" in company.ctl("downtime", "--label", "*", "--hours", hours), hours)
    said = company.ctl("downtime", "--label", "team=t0", "--for", "2h", status=4)
    claim(f"{spare} of 2000 planned; there are already 41024 downtimes" in said, said[-600:])
    company.stop()
    company.start()
    downtimes = json.loads(company.ctl("downtimes", "--json"))
    planned = [downtime["object"] for downtime in downtimes if "hours" not in downtime]
    claim(len(downtimes) == 4 * (hosts + 1) + spare, len(downtimes))
    claim(sorted(planned + re.findall(r"\bh\d+", said)) == sorted(f"h{i}" for i in range(0, hosts, 5)),
          "the rest is not named")
    claim(re.search(r"and 410\d\d more", company.ctl("status")), "the status does not count the rest")
    company.submit([1], 2)
    wait_for("a problem is acknowledged", lambda: company.attempt("ack", "h1").returncode == 0)
    claim(f"{spare} ended" in company.ctl("downtime", "--label", "team=t0", "--off"), "those without one count")


def test_the_largest_number_of_acknowledgements(company):
    hosts, checks = 8200, "abcd"
    company.describe(hosts, 1, checks=checks)
    company.start()
    company.submit(range(hosts), 1, checks)
    wait_for("all fail", lambda: company.summary()["problems"] >= 4 * hosts, PATIENCE_S, every=1)
    error = json.loads(company.attempt("ack", "--node", "h*", "--json").stdout)["error"]
    claim(f"already {ACKNOWLEDGEMENTS_MAX} acknowledgements" in error["message"], error)
    claim(f"of {ACKNOWLEDGEMENTS_MAX + len(error['objects'])} acknowledged" in error["message"], error)


def test_long_lists_are_refused(company):
    company.describe(1, 1)
    company.start()
    body = json.dumps({"source": "s", "nodes": [f"h{i}" for i in range(1001)]})
    answer = request(company.socket, "/api/v1/discovery/accept", body)
    claim(answer.status == 400 and "1000 names" in answer.text, answer.text)
    hours = json.dumps([f"{hour}:00-{hour}:30" for hour in range(21)])
    company.describe(1, 1, company.teams(1).replace("after =", f"hours = {hours}; after ="))
    refusal = company.ctl("config", "check", company.conf, status=1)
    claim(re.search(r"hours.*\b20\b", refusal), refusal)


def test_the_page_plans_downtimes_by_label(company):
    made = company.ctl("token", "new", "me", "--role", "operate", "--out", company.path("tokens"))
    token = re.search(r"ephor_[0-9a-f]{64}", made)[0]
    company.describe(4, 2, http=f'tokens_file = "{company.path("tokens")}";')
    company.start()
    claim('<option value="team=t1">' in company.request("/silence/h1", Accept="text/html").text, "no label is offered")
    model = "label team=t1"
    for label, on, left in (("team=t1", 1, ["h1", "h3", model]), ("", 0, ["h3", model]), ("team=t1", 0, [])):
        form = {"what": "downtime", "object": "h1", "label": label, "on": on, "zone": "Europe/Berlin",
                "hours": "Second Wednesday of every month, from 10:00 pm until 2:00 am"}
        answer = company.request("/act", urllib.parse.urlencode(form), Authorization=f"Bearer {token}",
                                 Origin=company.url, **{"Content-Type": "application/x-www-form-urlencoded"})
        claim([(s["object"], s["hours"]) for s in company.view("status")["silences"]] ==
              [(name, "second wed 22:00-02:00") for name in left], answer.text)


def in_downtime(company):
    return sorted(silence["object"] for silence in company.view("status?consistent=1")["silences"])


def test_a_downtime_follows_its_label(company):
    def change(hosts, teams, *expected):
        company.describe(hosts, teams, company.receiver("all"))
        company.ctl("config", "apply", "--yes")
        claim(in_downtime(company) == list(expected), in_downtime(company))

    model = "label team=t1"
    company.describe(4, 2)
    company.start()
    for _ in range(2):
        company.ctl("downtime", "--label", "team=t1", "--hours", "mon-sun")
    company.ctl("downtime", "h1", "--hours", "mon-sun", "--off")
    company.ctl("downtime", "h3", "--at", "5h", "--for", "1h")
    company.stop()
    company.start()
    change(6, 2, "h3", "h3", "h5", model)
    change(6, 3, "h3", "h4", model)
    company.submit([4, 5], 2)
    wait_for("the host that lost the label is notified", lambda: "h5" in company.begun("all"))
    claim("h4" not in company.begun("all"), "the host that got the label is notified")
    company.ctl("downtime", "--label", "team=t1", "--off", status=4)
    company.ctl("downtime", "--label", "*", "--hours", "mon-sun", "--off")
    change(8, 3, "h3")


def test_downtimes_of_discovered_hosts(company):
    def discover(*labels):
        groups = [{"targets": [f"127.0.0.{i}"], "labels": each} for i, each in enumerate(labels, 2)]
        return company.write("list.json", json.dumps(groups), 0o644)

    def await_downtimes(*expected):
        wait_for(f"the downtimes are {expected}", lambda: in_downtime(company) == list(expected))

    first, second, both = "w-127-0-0-2", "w-127-0-0-3", {"a": "1", "b": "1"}
    source = f'type = "file"; path = "{discover(both)}"; networks = [ "127.0.0.0/8" ];'
    company.configure(f"discover : {{ w : {{ {source} }}; }};")
    company.start()
    wait_for("it is discovered", lambda: company.view("status")["nodes"])
    for label in "ab":
        company.ctl("downtime", "--label", label, "--hours", "sun")
    company.ctl("downtime", "--label", "b", "--for", "1h")
    discover({"a": "1"}, {"b": "1"})
    await_downtimes("label a", "label b", "label b", first, second, second)
    company.ctl("downtime", "--label", "b", "--off")
    await_downtimes("label a", "label b", first, second)


def test_warnings_of_ephor_go_to_its_operators(company):
    """The teams get them as long as nobody else does."""
    def describe(operators):
        company.describe(33, 33, company.teams(33) + operators)
        return company.ctl("config", "check", company.conf)

    def knows_of_pause(name):
        return "paused by" in json.dumps(company.messages[name])

    claim('add "ephor=itself"' in describe(""), "the setting is not suggested")
    operators = company.receiver("ops", "ephor=itself")
    claim("ephor=itself" not in describe(operators), "the setting causes a warning")
    company.start()
    company.ctl("pause", "--yes")
    wait_for("the operators hear of the pause", lambda: knows_of_pause("ops"))
    company.submit(range(33), 2)
    company.await_teams(company.begun, 33, range(33))
    claim(not knows_of_pause("t0") and "h0" not in company.begun("ops"), "a message went astray")
    describe(company.receiver("gone", "ephor=itself", free_port()) +
             operators.replace("after =", 'severity = "critical"; after ='))
    company.ctl("config", "apply", "--yes")
    wait_for("the teams take over", lambda: knows_of_pause("t0") and "receiver gone" in company.begun("t0"), PATIENCE_S)


if __name__ == "__main__":
    if "EPHOR_OWN_NETWORK" not in os.environ:
        needs.require("ip", "nft")
        os.environ["EPHOR_OWN_NETWORK"] = "1"
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    run_cases(globals(), each=Company)

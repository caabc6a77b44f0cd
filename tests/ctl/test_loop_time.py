#!/usr/bin/env python3
"""No request holds the loop of the status process for long: notifications and the answers to load balancers
wait for it. Every route of route_list.h is requested in an installation of 5,000 services, during two incidents.
What counts is the processor time of the longest turn of the loop, which other work on the machine does not
change. Run from the build directory; arguments choose routes by name."""
import concurrent.futures
import http.client
import itertools
import json
import mmap
import os
import re
import socket
import struct
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from outcome import in_time  # noqa: E402
from route_list import list_routes  # noqa: E402

SERVICES, SILENCES_MAX = 5000, 1024
TURN_MAX_MS, TRIES, WAIT_S = 50, 10, 120
SERVICE, NODE, CHECK = "customer-00008", "web1", "customer-00008/web1/tcp"

# What follows the path of a route. A route without an entry is requested as it is, a page in all its formats.
ENDINGS = {
    "overview": ["", "?view=wall", "?lang=de", "?label=!db"],
    "services": ["", "?sort=state", "?service=*9", "?label=os%3Dlinux"],
    "service": [SERVICE, "web"],
    "node": [f"{NODE}?range=6h", NODE + "?range=6h&graph={graph}", "switch1"],
    "vip": ["web-ip1"],
    "checks": ["", "?sort=since", "?state=critical&node=web*"],
    "check": [CHECK],
    "search": ["?q=customer", "?q=refused"],
    "events": ["", f"?service={SERVICE}"],
    "report": ["{incident}"],
    "map": ["", f"?node={NODE}", "?node=switch1", f"?service={SERVICE}"],
    "forecast": [f"nodes/{NODE}", "nodes/web3", "nodes/switch1", f"services/{SERVICE}"],
    "uptime": [SERVICE],
    "public_file": ["status.json"],
    "action": [f"switchover/{SERVICE}", f"drain/{NODE}", "pause"],
    "silence": [SERVICE],
    "status": ["", "?rows=1000", f"?about={NODE}"],
    "one_service": [SERVICE],
    "one_node": [NODE],
    "one_check": [CHECK],
    "why": [f"?service={SERVICE}", f"?object={NODE}&at=2100-01-01T00:00:00Z"],
    "simulate": [f"?down={NODE}", "?maintenance=web3", f"?fail={SERVICE}@{NODE}"],
    "journal": ["?count=2000", f"?object={SERVICE}"],
    "history": ["?count=2000", f"?object={SERVICE}"],
    "series": [f"?node={NODE}&range=6h", f"?node={NODE}&range=6h&format=csv", f"?service={SERVICE}"],
    "service_health": [SERVICE, f"{SERVICE}/member/{NODE}"],
    "members": [f"?service={SERVICE}:80"],
    "badge": [f"{SERVICE}.svg"],
    "roll_action": ["start"],
}
# The stage has no OpenID provider and no signed link, so these can only refuse.
NEED_LOGINS = ("/login", "/login/callback", "/ack")
# What is posted. Other routes get an empty object, which they may refuse.
BODIES = {
    "passive": ["".join(f"[0] PROCESS_SERVICE_CHECK_RESULT;web1;{name};0;fine\n" for name in names) for names in
                ([f"customer-{i:05}/web1/tcp" for i in range(1, SERVICES, 7)], ["no such check"] * 1000)],
    "recheck": [{"object": NODE}],
    "failover": [{"service": "customer-00003"}],
    "maintenance": [{"node": "web3", "on": True}, {"node": "web3", "on": False}],
    "acknowledge": [{"all": True}, {"service": "customer-00*"}, {"all": True, "on": False}],
    "roll_action": [{"command": "true"}],
    "downtime": [{"object": "web", "for_ms": 1000}],
    "announce": [{"title": "Outage", "text": "We are working on it.", "state": "investigating"}],
    "notify_test": [{"receiver": "oncall"}],
}


def claim(is_true, text):
    if not is_true:
        raise AssertionError(text)


class Stage:
    def __init__(self, folder):
        self.socket = os.path.join(folder, "ctl.sock")
        with open(os.path.join(folder, "turns"), "w+b") as file:
            file.truncate(8)
            self.longest = mmap.mmap(file.fileno(), 8)
        subprocess.run(["./made_up_series", folder, "wide"], check=True)
        env = dict(os.environ, EPHOR_STAGE_LARGE="1", EPHOR_STAGE_TURNS=file.name, EPHOR_STAGE_HISTORY=folder)
        self.process = subprocess.Popen(["./stage", self.socket, str(SERVICES)], text=True, bufsize=1, env=env,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        claim(self.process.stdout.readline(), "the stage did not start")

    def play(self, *commands):
        """Returns when the status process has applied what follows from them."""
        for command in commands:
            self.process.stdin.write(command + "\n")
            claim(self.process.stdout.readline() == "done\n", command)
        deadline = time.monotonic() + WAIT_S
        while self.ask("/api/v1/config?consistent=1")[0] != 200:
            claim(time.monotonic() < deadline, "the status process does not catch up")

    def ask(self, path, body=None, accept="text/html"):
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(WAIT_S)
        connection.sock.connect(self.socket)
        text = json.dumps(body) if isinstance(body, dict) else body
        connection.request("GET" if body is None else "POST", path, text,
                           {"Accept": accept, "Content-Type": "application/json"})
        answer = connection.getresponse()
        if accept == "text/event-stream":
            result = answer.status, next(line for line in answer if line.startswith(b"event: patch"))
        else:
            result = answer.status, answer.read()
        connection.close()
        in_time(result[0] != 503 or b"the disk is too slow" not in result[1], f"{path}: the series were read too late")
        return result

    def get(self, path):
        status, body = self.ask(path, accept="application/json")
        claim(status == 200, f"{path}: {status} {body[:200]}")
        return json.loads(body)

    def measure(self, path, body, accept):
        """The longest turn in milliseconds. The second request ends the turn that answered the first."""
        self.longest[:] = bytes(8)
        status, answer = self.ask(path, body, accept)
        may_refuse = body is not None or path in NEED_LOGINS
        claim(status < (500 if may_refuse else 400) or (status == 503 and path.startswith("/service/")),
              f"{path}: {status} {answer[:200]}")
        self.ask("/leader")
        return struct.unpack("q", self.longest)[0] / 1000


def requests_of(name, path, way):
    is_prefix = path != "/" and path.endswith("/")
    claim(name in ENDINGS or not is_prefix, f"add what follows {path} to ENDINGS[{name!r}]")
    for number, ending in enumerate(ENDINGS.get(name, [""])):
        for body in BODIES.get(name, [{}]) if way == "POST" else [None]:
            yield path + ending, body, "text/html"
        if way == "PAGE" and number == 0:
            for accept in ("text/plain", "application/json", "text/csv"):
                yield path + ending, None, accept
            if name not in ("forecast", "report", "uptimes", "uptime"):  # these do not update themselves
                yield "/events?page=" + (path + ending).replace("?", "&"), None, "text/event-stream"


def walk(stage, incident, names, fact=None):
    """Returns the requests that took too long. The fact keeps a cache from answering a second try."""
    routes = list_routes()
    number = stage.get("/api/v1/incidents")["incidents"][0]["number"]
    graph = stage.get(f"/api/v1/series?node={NODE}&range=1h")["series"][0]["graph"]
    slow = []
    for route in (route for route in routes if route[0] in names or not names):
        for path, body, accept in requests_of(*route):
            path = path.format(incident=number, graph=graph)
            # The longest turn may have been periodic work, or slowed by processes that share the caches.
            for _ in range(TRIES):
                if (spent_ms := stage.measure(path, body, accept)) <= TURN_MAX_MS:
                    break
                if fact:
                    stage.play(fact)
            line = f"{spent_ms:7.1f} ms  {incident}: {path} {accept if body is None else str(body)[:40]!r}"
            print(line, flush=True)
            slow += [line] * (spent_ms > TURN_MAX_MS)
    return slow


def change_downtimes(stage, change):
    names = [f"customer-{SERVICES - i:05}" for i in range(SILENCES_MAX)]
    claim(stage.ask("/api/v1/downtime", {"objects": names, **change})[0] == 200, f"downtimes: {change}")


def status_shows_one_moment(stage):
    """Answers that are written in slices, one after the other, while the last check keeps changing."""
    node = "frankfurt-rack-12-unit-07-replacement-machine"
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answers = [pool.submit(stage.ask, "/api/v1/status") for _ in range(3)]
        states = itertools.cycle((0, 2))
        while not all(answer.done() for answer in answers):
            stage.play(f"opinion node/{node}/ping {next(states)} changed")
    for answer in answers:
        status = json.loads(answer.result()[1])
        of_node = next(n["state"] for n in status["nodes"] if n["name"] == node)
        of_check = next(c["state"] for c in status["checks"] if c["id"] == f"node/{node}/ping")
        claim((of_node == "critical") == (of_check == "critical"), f"the node is {of_node}, its check {of_check}")
        claim(len(status["services"]) > SERVICES and len(status["silences"]) == SILENCES_MAX, "parts are missing")


def run(stage):
    nodes = ("web1", "web2", "web3", "db1", "db2", "mail1", "cache1")
    stage.play("board", *(f"reach {node} 1" for node in nodes), "opinions 0 fine", "settle")
    change_downtimes(stage, {"for_ms": 3600000})
    stage.play("reach web2 0 connection refused", "opinion mail/mail1/smtp 2 refused")
    claim(len(stage.get("/api/v1/status?rows=1")["silences"]) == SILENCES_MAX, "downtimes are missing")
    lines = stage.get(f"/api/v1/series?node={NODE}&range=6h")["series"]
    claim(sum(len(line["points"]) for line in lines) > 100000, "values for graphs are missing")
    page = stage.ask(f"/forecast/nodes/{NODE}")[1].decode()
    # On a slow machine some promotions of the stage time out, and these services begin on their second member.
    stuck = sum(service["active"] == NODE and [m["node"] for m in service["members"]] == [NODE, "web2"]
                for service in stage.get("/api/v1/status")["services"])
    claim(stuck > SERVICES // 8 and f"{stuck} services stay down" in page,
          (stuck, re.findall(r'class="answer">[^<]*', page)))
    slow = walk(stage, "no standby", sys.argv[1:], "reach web2 0 connection refused")
    stage.play("opinions 2 connection refused")
    claim(stage.get("/api/v1/status?rows=1")["summary"]["problems"] > SERVICES, "problems are missing")
    # After a fact, the notifier would go through all problems, and that turn would be measured.
    slow += walk(stage, "all fail", sys.argv[1:])
    status_shows_one_moment(stage)
    change_downtimes(stage, {"on": False})
    slow += walk(stage, "no downtimes", ["acknowledge"])
    stage.process.stdin.close()
    claim(stage.process.wait(WAIT_S) == 0, "the status process did not end well")
    return slow


def main():
    with tempfile.TemporaryDirectory() as folder:
        stage = Stage(folder)
        try:
            slow = run(stage)
        finally:
            stage.process.kill()
            stage.process.wait()
    print(f"{len(slow)} requests held the loop for more than {TURN_MAX_MS} ms", *slow, sep="\n")
    return 1 if slow else 0


if __name__ == "__main__":
    sys.exit(main())

"""The longest turn of the status process's loop for each route of route_list.h, in a large installation during two
incidents. test_loop_time.py counts the work of the turns, and tests/bench/bench_loop.py measures their time."""
import json
import mmap
import re
import struct
import subprocess

from harness import HANG_S, LocalConnection, Stage, claim
from route_list import list_routes

SILENCES_MAX = 1024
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
                ([f"customer-{i:05}/web1/tcp" for i in range(1, 5000, 7)], ["no such check"] * 1000)],
    "command": [f"[0] SCHEDULE_SVC_CHECK;{NODE};no such service;0", f"[0] ENABLE_HOST_SVC_NOTIFICATIONS;{NODE}"],
    "command_error": [""],
    "recheck": [{"object": NODE}],
    "failover": [{"service": "customer-00003"}],
    "maintenance": [{"node": "web3", "on": True}, {"node": "web3", "on": False}],
    "acknowledge": [{"all": True}, {"service": "customer-00*"}, {"all": True, "on": False}],
    "roll_action": [{"command": "true"}],
    "downtime": [{"object": "web", "for_ms": 1000}],
    "announce": [{"title": "Outage", "text": "We are working on it.", "state": "investigating"}],
    "notify_test": [{"receiver": "oncall"}],
}


class LargeShop(Stage):
    def open(self, program, services):
        self.services = services
        with open(self.path("turns"), "w+b") as file:
            file.truncate(8)
            self.longest = mmap.mmap(file.fileno(), 8)
        subprocess.run(["./made_up_series", self.work, "wide"], check=True)
        self.start(services, program, large="1", turns=file.name, history=str(self.work))
        nodes = ("web1", "web2", "web3", "db1", "db2", "mail1", "cache1")
        self.play("board", *(f"reach {node} 1" for node in nodes), "opinions 0 fine", "settle")
        change_downtimes(self, {"for_ms": 3600000})

    def play(self, *commands):
        super().play(*commands)
        self.catch_up()

    def ask(self, path, body=None, accept="text/html"):
        connection = LocalConnection(self.socket, 5 * HANG_S)
        text = json.dumps(body) if isinstance(body, dict) else body
        connection.request("GET" if body is None else "POST", path, text,
                           {"Accept": accept, "Content-Type": "application/json"})
        answer = connection.getresponse()
        if accept == "text/event-stream":
            result = answer.status, next(line for line in answer if line.startswith(b"event: patch"))
        else:
            result = answer.status, answer.read()
        connection.close()
        return result

    def get(self, path):
        status, body = self.ask(path, accept="application/json")
        claim(status == 200, f"{path}: {status} {body[:200]}")
        return json.loads(body)

    def measure(self, path, body, accept):
        """The cost of the longest turn."""
        self.longest[:] = bytes(8)
        status, answer = self.ask(path, body, accept)
        may_refuse = body is not None or path in NEED_LOGINS
        claim(status < (500 if may_refuse else 400) or (status == 503 and path.startswith("/service/")),
              f"{path}: {status} {answer[:200]}")
        return self.read_longest()

    def read_longest(self):
        """This request ends the turn that answered the previous one."""
        self.ask("/leader")
        return struct.unpack("q", self.longest)[0]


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


def walk(stage, *names):
    """Returns the cost and a description of each request to these routes, or to all. Each is made once."""
    routes = list_routes()
    number = stage.get("/api/v1/incidents")["incidents"][0]["number"]
    graph = stage.get(f"/api/v1/series?node={NODE}&range=1h")["series"][0]["graph"]
    costs = []
    for route in (route for route in routes if route[0] in names or not names):
        for path, body, accept in requests_of(*route):
            path = path.format(incident=number, graph=graph)
            costs.append((stage.measure(path, body, accept), f"{path} {accept if body is None else str(body)[:40]}"))
    return sorted(costs, reverse=True)


def change_downtimes(stage, change):
    names = [f"customer-{stage.services - i:05}" for i in range(SILENCES_MAX)]
    claim(stage.ask("/api/v1/downtime", {"objects": names, **change})[0] == 200, f"downtimes: {change}")


def lose_standbys(stage):
    stage.play("reach web2 0 connection refused", "opinion mail/mail1/smtp 2 refused")
    claim(len(stage.get("/api/v1/status?rows=1")["silences"]) == SILENCES_MAX, "downtimes are missing")
    lines = stage.get(f"/api/v1/series?node={NODE}&range=6h")["series"]
    claim(sum(len(line["points"]) for line in lines) > 100000, "values for graphs are missing")
    page = stage.ask(f"/forecast/nodes/{NODE}")[1].decode()
    # On a slow machine some promotions of the stage time out, and these services begin on their second member.
    stuck = sum(service["active"] == NODE and [m["node"] for m in service["members"]] == [NODE, "web2"]
                for service in stage.get("/api/v1/status")["services"])
    claim(stuck > stage.services // 8 and f"{stuck} services stay down" in page,
          (stuck, re.findall(r'class="answer">[^<]*', page)))


def fail_all(stage):
    stage.play("opinions 2 connection refused")
    claim(stage.get("/api/v1/status?rows=1")["summary"]["problems"] > stage.services, "problems are missing")

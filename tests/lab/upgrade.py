"""From each release to this build, one controller after the other, while they guard a service.
tests/packages/scenarios.py does the same with packages."""
# mypy: allow-untyped-decorators
import os
import re
import time
from typing import Any, Callable

from cluster import Controller
from lab import TOP, Lab, claim, in_time, wait_for
from scenario import scenario

# Checks that n1 counts. Each controller runs each of them once in ten seconds.
COUNTED = 100
COUNTED_CHECKS = "".join(f'c{n} : {{ type = "http"; url = "http://$ADDRESS$/counted/{n}"; interval = "10s"; }};\n'
                         for n in range(COUNTED))
COUNTED_SERVICES = "".join(f's{n} : {{ members = ( {{ node = "n1"; }} ); checks = [ "c{n}" ]; }};\n'
                           for n in range(COUNTED))
# With them, a node for maintenance and a problem to acknowledge. "web" stays the first service.
EDITS = (
    ("nodes : {\n", 'nodes : {\nn3 : { address = "10.77.0.13"; labels : { spare = true; }; };\n'),
    ("checks : {\n", 'checks : {\nclosed : { type = "tcp"; port = 81; interval = "1s"; };\n' + COUNTED_CHECKS),
    ('"restart" ];\n    };\n', '"restart" ];\n    };\n' + COUNTED_SERVICES +
     'broken : { members = ( { node = "n1"; } ); checks = [ "closed" ]; };\n'),
)


def log_requests(lab: Lab) -> None:
    """Before any controller runs."""
    with open(lab.path("n1", "nginx.conf"), "r+", encoding="utf-8") as f:
        text = f.read().replace("access_log off;", 'log_format short "$msec $remote_addr $uri";'
                                                   "access_log /run/node/requests short;")
        f.seek(0)
        f.write(text)
    lab.lab("on", 1, "/run/node/nginx-ctl", "restart")


def counted_runs(lab: Lab, controller: Controller, since: float) -> list[tuple[float, str]]:
    """When which of the counted checks of this controller arrived."""
    with open(lab.path("n1", "requests"), encoding="utf-8") as f:
        runs = re.findall(rf"^(\S+) 10\.77\.0\.{controller.name[1:]} /counted/(\d+)\n", f.read(), re.MULTILINE)
    return [(float(at), check) for at, check in runs if float(at) >= since]


def await_round(lab: Lab, controllers: list[Controller]) -> None:
    begin = time.time()
    wait_for("every check has run on every controller", lambda: all(
        len({check for _, check in counted_runs(lab, c, begin)}) == COUNTED for c in controllers), 40, 0.5)


def busiest_second(runs: list[tuple[float, str]]) -> int:
    return max(sum(begin <= at < begin + 1 for at, _ in runs) for begin, _ in runs)


def make_state(controller: Controller) -> None:
    wait_for("the problem is acknowledged",
             lambda: controller.ctl("ack", "broken", "--reason", "known", check=False).returncode == 0)
    controller.ctl("maintenance", "n3", "--yes", "--reason", "new disk")
    controller.ctl("downtime", "s1", "--for", "2h", "--reason", "planned")
    controller.ctl("pause", "s2", "--yes", "--reason", "by hand")


def state_of(controller: Controller) -> dict[str, Any]:
    """What operators have set, and what no restart may change."""
    status = controller.json("status")
    return {
        "policy": status["cluster"]["policy_index"],
        "maintenance": [node["name"] for node in status["nodes"] if node["maintenance"]],
        "pauses": [(p["object"], p["reason"]) for p in status["cluster"]["pauses"]],
        "silences": sorted((s["object"], s["reason"], s["since"], s["until"] or "") for s in status["silences"]),
    }


def past_of(controller: Controller) -> set[tuple[Any, ...]]:
    """Journal and history; without the texts, which each version words in its own way."""
    changes = controller.json("history", "broken")["changes"]
    claim(changes, f"{controller.name} has no history")
    return ({(line["index"], line["event"], line["object"]) for line in controller.journal()} |
            {(change["at"], change["object"], change["state"]) for change in changes})


def rules_of(controller: Controller) -> int:
    return int(controller.json("status").get("cluster", {}).get("rules", 0))


def newest_rules() -> int:
    with open(os.path.join(TOP, "orchestrator/core/rules/rules.c"), encoding="utf-8") as source:
        return int(re.findall(r"define CORE_RULES_MAX (\d+)", source.read())[0])


def upgrade_one_by_one(lab: Lab, upgrade: Callable[[Any], None]) -> None:
    """No address moves, no request fails, no state is lost, and checks keep their pace."""
    cluster: Any = lab.cluster
    make_state(cluster.leader())
    await_round(lab, cluster.all)
    states = {c.name: state_of(c) for c in cluster.all}
    pasts = {c.name: past_of(c) for c in cluster.all}
    for state in states.values():
        claim(all(state.values()) and len(state["silences"]) == 2, f"there is no state to lose: {state}")
    lab.poll()
    begin = time.time()
    for controller in cluster.all:
        upgrade(controller)
        wait_for(f"{controller.name} is back", controller.log_index)
        cluster.agree()
        if controller.name == "c2":  # two new ones and an old one restart a service together
            lab.lab("kill-service", 2)
            wait_for("the service works again on n2", lambda: any(
                "works again after the restart" in line["text"]
                for line in cluster.leader().journal()), 40)
    wait_for("all follow the newest rules", lambda: {rules_of(c) for c in cluster.all} == {newest_rules()})
    await_round(lab, cluster.all)
    cluster.service_is("n1")

    busiest = 0
    for controller in cluster.all:
        name, state = controller.name, state_of(controller)
        claim(state == states[name], f"{name} had {states[name]}, and now has {state}")
        lost = pasts[name] - past_of(controller)
        claim(not lost, f"{name} has lost {len(lost)} lines of its journal or history: {list(lost)[:5]}")
        busiest = max(busiest, busiest_second(counted_runs(lab, controller, begin)))
    # A tenth on average; all of them if a start ran them at once.
    in_time(busiest <= COUNTED * 0.4, f"a controller ran {busiest} of {COUNTED} checks in one second")
    _, requests = lab.tools.pop("poll").end()
    claim(requests["failures"] == 0, f"requests of the client failed: {requests}")
    changes, _ = lab.watched()
    claim([(c["node"], c["holds"]) for c in changes] == [("n1", True)], f"the address did not stay on n1: {changes}")
    print(f"{requests['answers']} requests, none failed; at most {busiest} of {COUNTED} checks in a second")


def upgrade_programs(lab: Lab) -> None:
    def upgrade(controller: Controller) -> None:
        controller.stop()
        controller.start(EPHORD=os.path.join(lab.build, "ephord"))

    cluster: Any = lab.cluster
    log_requests(lab)
    cluster.form()
    cluster.service_is("n1")
    upgrade_one_by_one(lab, upgrade)
    first = cluster.all[0]
    claim(first.json("config", "show")["exact"], "the policy of the release is not shown exactly")
    first.ctl("config", "apply", "--yes")
    for controller in cluster.all:
        wait_for("the labels are replicated", lambda c=controller: "spare = " in c.ctl("config", "show").stdout)
        wait_for(f"the file of {controller.name} is current", lambda c=controller: not c.cluster()["file_differs"])


# Its processes and plugins had no users of their own unless the configuration said so.
@scenario(tier="slow", controllers=3, nodes=3, seconds=60, settle=False, release="2adab6d",
          edits=(*EDITS, (' plugins = "64105";', "")))
def an_upgrade_from_2adab6d(lab: Lab) -> None:
    upgrade_programs(lab)


@scenario(tier="slow", controllers=3, nodes=3, seconds=60, settle=False, release="9be8020", edits=EDITS)
def an_upgrade_from_9be8020(lab: Lab) -> None:
    upgrade_programs(lab)


@scenario(tier="slow", controllers=3, nodes=3, seconds=60, settle=False, release="f786163", edits=EDITS)
def an_upgrade_from_f786163(lab: Lab) -> None:
    upgrade_programs(lab)


@scenario(tier="slow", controllers=3, nodes=3, seconds=60, settle=False, release="51da5df", edits=EDITS)
def an_upgrade_from_51da5df(lab: Lab) -> None:
    upgrade_programs(lab)

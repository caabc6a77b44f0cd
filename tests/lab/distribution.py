"""Scenarios of checks that are distributed over controllers and observers."""
import collections
import contextlib
import os
import signal
from collections.abc import Sequence
from typing import Any

from cluster import Controller
from lab import claim, wait_for
from many_eyes import CANARY, N1, all_see, claim_no_false_verdict, cut_off, join, newest, told
from observers import add_observer, linked
from scenario import scenario

COUNT = 24
NAMES = ", ".join(f'"info{i}"' for i in range(COUNT))
EDITS = [
    ("checks : {", "checks : {" + "".join(
        f'info{i} : {{ type = "tcp"; scope = "node"; port = 80; failover = false; interval = "500ms"; '
        'timeout = "400ms"; retry = "100ms"; observers = "auto"; };' for i in range(COUNT))),
    ('n1 : { address = "10.77.0.11"; checks = [ "ping", "load" ]; };',
     f'n1 : {{ address = "10.77.0.11"; checks = [ "ping", "load", {NAMES} ]; }};'),
    ("local : {", f'local : {{ canaries = [ "{CANARY}" ];')]


def infos(controller: Controller) -> list[dict[str, Any]]:
    return [c for c in controller.json("status").get("checks", []) if c["name"].startswith("info")]


def shares(controller: Controller, names: Sequence[str]) -> Any:
    """Waits until each check is OK on one of these machines, and has a result from there."""
    def look() -> dict[str, str] | None:
        checks = infos(controller)
        if any("placement" not in c for c in checks):  # it knows of no other machine yet
            return None
        found = collections.Counter(name for c in checks for name in c["placement"]["runs_on"])
        is_settled = all(c["state"] == c["observed"] == "ok" and
                         c["placement"]["runs_on"] == [c.get("result_from", controller.name)] for c in checks)
        return {c["id"]: c["placement"]["runs_on"][0] for c in checks} \
            if is_settled and set(found) == set(names) and found.total() == COUNT else None
    return wait_for(f"{controller.name} has results from {', '.join(names)}", look, 30)


def results_go_on(controller: Controller) -> None:
    before = {c["id"]: c["runs"] for c in infos(controller)}
    wait_for(f"{controller.name} has new results of all checks",
             lambda: all(c["runs"] > before[c["id"]] + 1 for c in infos(controller)))


@scenario(controllers=3, seconds=20, edits=EDITS)
def checks_are_distributed(lab: Any) -> None:
    """Each check runs once, and every controller shows its results. One broken network raises no alert,
    a real failure does, and a lost machine hands over only its share."""
    cluster = lab.cluster
    all_see(cluster)
    add_observer(lab, "c4")
    linked(lab, ("c4",))
    everyone = ("c1", "c2", "c3", "c4")
    for controller in cluster.all:
        first = shares(controller, everyone)
    leader, other = cluster.leader(), cluster.follower()
    why = leader.ctl("why", "node/n1/info0").stdout
    claim(f"Runs on {first['node/n1/info0']}: it cannot trigger a failover" in why, why)
    index = leader.catch_up()
    results_go_on(other)
    claim(leader.catch_up() - index < COUNT // 2, "results are written to the log")

    begin = newest(cluster)
    for name in (other.name, "c4"):
        cut_off(lab, name, N1)
        wait_for(f"the others confirm the checks of {name}", lambda name=name: all(
            c["placement"]["mode"] == "escalated" and all(o["state"] for o in c["opinions"])
            for c in infos(leader) if first[c["id"]] == name))
        results_go_on(other)
        join(lab, name)
        claim(shares(leader, everyone) == first, "the shares have changed")

    other.kill()
    rest = shares(leader, [name for name in everyone if name != other.name])
    claim(all(rest[check] == name for check, name in first.items() if name != other.name),
          f"more than the share of {other.name} has moved")
    other.start()
    # Controllers return their part at once. The observer learns of it with the leader's next periodic update.
    wait_for("it has its share back", lambda: shares(other, everyone) == first)
    claim_no_false_verdict(cluster, begin)

    lab.lab("break-service", 1)
    wait_for("all are critical", lambda: all(c["state"] == "critical" for c in infos(leader)))
    told(cluster, "node/n1/info0: critical", begin)


@scenario(tier="slow", controllers=3, seconds=20, edits=EDITS)
def a_controller_without_a_quorum_runs_all_checks(lab: Any) -> None:
    """The others are paused: nothing can be written to the log, and still no result gets old."""
    cluster = lab.cluster
    all_see(cluster)
    survivor = cluster.follower()
    shares(survivor, ("c1", "c2", "c3"))
    paused = [c.quorum_pid() for c in cluster.all if c is not survivor]
    signal_all(paused, signal.SIGSTOP)
    try:
        wait_for("it runs all checks", lambda: not any("result_from" in c for c in infos(survivor)))
    finally:
        signal_all(paused, signal.SIGCONT)
    all_see(cluster)
    shares(survivor, ("c1", "c2", "c3"))


def signal_all(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):  # the supervisor replaces a process that hangs
            os.kill(pid, number)

"""A pair whose tie-breaker is a power-off, by fence_ipmilan and simulated management controllers."""
import contextlib
import pathlib
from typing import Any, Iterator

from lab import claim, claim_served, no_lapse, stays, wait_for
from pair import await_pair, form, pair_of, set_filter, start_client, switch_off, switch_on
from recovery import FENCED, ONCE, Power
from rolling import start_on
from scenario import HASTY, scenario

LONGER_THAN_BOTH_TURNS_S = 9


def is_on(lab: Any, n: int) -> bool:
    return bool(lab.lab("power", n, "status").strip() == "on")


def pair_problem(controller: Any) -> str:
    return str(pair_of(controller).get("tie_breaker_problem", ""))


def status_with_leader(controller: Any) -> Any:
    status = controller.json("status")
    return status.get("cluster", {}).get("leader") and status


def share_power(lab: Any, n: int) -> None:
    """The controller goes off with its node."""
    pid = lab.cluster[f"c{n}"].process.pid
    pathlib.Path(lab.path(f"bmc{n}", "controller.pid")).write_text(str(pid), encoding="utf-8")


@contextlib.contextmanager
def fenced_pair(lab: Any) -> Iterator[Any]:
    lab.edit_all(("@DIR@", lab.dir))
    power = Power(lab)
    try:
        form(lab, "fence")
        yield power
    finally:
        power.close()


@scenario(tier="slow", controllers=2, settle=False, patient=False, settings=HASTY, edits=(ONCE, *FENCED), seconds=100)
def the_survivor_takes_over_once_a_device_confirms(lab: Any) -> None:
    """The service needs a confirmed stop, for which the same power-off counts."""
    for n in (1, 2):
        pathlib.Path(lab.path(f"n{n}", "no-service")).touch()
        lab.lab("stop-service", n)
    with fenced_pair(lab) as power:
        c2 = lab.cluster["c2"]
        wait_for("the unplugged device is noticed", lambda: "no fence device of n1 answers" in pair_problem(c2), 120)
        said = c2.ctl("cluster", "status").stdout
        claim("a power-off by the fence devices, but" in said and "the other one goes on" not in said, said)
        said = c2.ctl("simulate", "--down", "n1").stdout
        claim("no quorum is left" in said, said)
        lab.lab("cut", 1)
        wait_for("the device is reported", lambda: "n1 could not be switched off: bmc1" in pair_problem(c2), 60)
        claim(not lab.has_address(2) and not c2.cluster()["pair"]["taken_over"], "c2 did not wait for the device")
        power.plug(1)
        share_power(lab, 1)
        first = wait_for("c2 reports a leader", lambda: status_with_leader(c2), 60, 0)
        claim(first["cluster"]["leader"] == "c2" and first["nodes"][0]["fence"] == "off",
              f"the state from before the outage is shown as current: {first}")
        lab.client_reaches("n2", 60)
        claim(not is_on(lab, 1), "n1 is on")
        lab.cluster["c1"].kill()
        lines = [line["text"] for line in c2.journal() if line["event"] == "operator"]
        claim(any("to break the tie" in text for text in lines), f"the journal: {lines}")
        switch_on(lab, 1)
        await_pair(lab)
        lab.cluster.service_is("n2")
        wait_for("the forecast relies on the device again",
                 lambda: "no quorum is left" not in c2.ctl("simulate", "--down", "n1").stdout, 120)


@scenario(tier="slow", controllers=2, settle=False, patient=False, edits=FENCED, seconds=45)
def a_partition_switches_only_the_standby_off(lab: Any) -> None:
    with fenced_pair(lab) as power:
        for n in (1, 2):
            power.plug(n)
            share_power(lab, n)
        start_client(lab)
        set_filter(lab, True)
        lab.cluster["c1"].in_log("n2 is off: c1 goes on alone", 30)
        lab.cluster["c2"].kill()
        lab.lab("power", 2, "on")
        set_filter(lab, True)
        lab.cluster["c2"].start()
        wait_for("c2 says why it waits", lambda: "has not met the other one" in pair_problem(lab.cluster["c2"]))
        stays("n1 is on", lambda: is_on(lab, 1), LONGER_THAN_BOTH_TURNS_S)
        set_filter(lab, False)
        await_pair(lab)
        claim_served(lab.tools.pop("connect").end()[1])


@scenario(tier="slow", controllers=2, settle=False, patient=False, edits=FENCED, seconds=40)
def a_stopped_controller_or_a_pause_switches_nothing_off(lab: Any) -> None:
    with fenced_pair(lab) as power:
        c1, c2 = lab.cluster.all
        for n in (1, 2):
            power.plug(n)
        c1.kill()
        stays("n1 is on and has the address", lambda: is_on(lab, 1) and lab.has_address(1),
              LONGER_THAN_BOTH_TURNS_S, no_lapse)
        c1.start()
        await_pair(lab)
        c1.ctl("pause")
        c2.catch_up()
        switch_off(lab, 1)
        wait_for("c2 says why it waits", lambda: "paused" in pair_problem(c2))
        stays("c2 orders nothing", lambda: "switching n1 off" not in c2.log(), LONGER_THAN_BOTH_TURNS_S)
        switch_on(lab, 1)
        await_pair(lab)


@scenario(tier="slow", controllers=2, settle=False, edits=FENCED, seconds=35)
def the_sole_voter_dies_during_the_upgrade_of_the_other(lab: Any) -> None:
    with fenced_pair(lab) as power:
        c2 = lab.cluster["c2"]
        power.plug(1)
        c2.stop()
        switch_off(lab, 1)
        start_on(c2, 2)
        c2.in_log("n1 is off: c2 goes on alone", 60)
        lab.client_reaches("n2", 60)
        switch_on(lab, 1)
        await_pair(lab)

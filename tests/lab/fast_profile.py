"""The fast profile: switched on and off, with a leader that fails, and on an overloaded machine."""
# mypy: allow-untyped-decorators, disable-error-code=union-attr
import contextlib
import os
import random
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

from lab import HERE, STALL_MAX_MS, VIP, Lab, Late, Tool, claim, claim_kept, no_lapse, stays, wait_for
from leading import another_leads, everything_of, send
from scenario import HASTY, scenario

SETTING = 'recovery : { profile = "fast"; calm_period = "1s"; };'
FAST = ('name = "lab";', f'name = "lab"; {SETTING}')
LONG_CALM = ('calm_period = "1s"', 'calm_period = "4s"')
DEFAULT_LEASE_S = 1.0
RENEWAL_S = 0.06  # between two short leases
LOADS = ("while :; do :; done", "while :; do /bin/true; done",
         "while :; do dd if=/dev/zero of=/dev/null bs=32M count=4; done 2>/dev/null")


def status_of(lab: Lab) -> Any:
    return lab.status() if lab.cluster is None else lab.cluster.leader().json("status")


def profile_of(lab: Lab) -> Any:
    return status_of(lab)["cluster"]["profile"]


def lease_ms(lab: Lab, n: int, field: str = "timeout") -> int:
    """The timeout with which the node added its lease, or 0. Renewals by packet change only the field "expires"."""
    done = subprocess.run(["ip", "netns", "exec", lab.ns(f"n{n}"), "nft", "list", "set", "inet", "ephor1", "alive4"],
                          capture_output=True, text=True, check=False)
    found = re.search(rf"{re.escape(VIP)} [^,]*?{field} (?:(\d+)m(?!s))?(?:(\d+)s)?(?:(\d+)ms)?", done.stdout)
    return sum(int(n) * unit for n, unit in zip(found.groups(0), (60000, 1000, 1))) if found else 0


def await_short_lease(lab: Lab, *nodes: int) -> None:
    """Until the leader no longer has to wait for a long lease that it gave before."""
    long_at = time.monotonic()

    def look() -> bool:
        nonlocal long_at
        if not any(0 < lease_ms(lab, n, "expires") <= 200 for n in nodes):
            long_at = time.monotonic()
        return time.monotonic() - long_at > DEFAULT_LEASE_S
    wait_for(f"one of the nodes {nodes} has had short leases for a second", look, 90, 0.2)


def watch(lab: Lab) -> None:
    """Sample the address from now on."""
    lab.watched()
    lab.tools["watch"] = Tool([os.path.join(lab.build, "tests/tools/vipwatch"), VIP,
                               *(f"{n}=/run/netns/{lab.ns(n)}" for n in ("n1", "n2"))])


def claim_never_lost(lab: Lab) -> None:
    changes, totals = lab.watched()
    claim_kept(totals, f"the address was lost: {changes}")


def journal_of(lab: Lab, event: str) -> list[str]:
    return [line["text"] for line in lab.cluster.leader().journal() if line["event"] == event]


def apply(lab: Lab, old: str, new: str) -> None:
    lab.edit_all((old, new))
    lab.cluster.leader().ctl("config", "apply", "--yes")


@scenario(tier="slow", alone=True, settings=HASTY, controllers=3, patient=False, seconds=15)
def the_fast_profile_is_switched_on_and_off(lab: Lab) -> None:
    watch(lab)
    term = status_of(lab)["cluster"]["term"]
    apply(lab, *FAST)
    await_short_lease(lab, 1)
    apply(lab, SETTING, "")
    wait_for("n1 has the default lease", lambda: lease_ms(lab, 1) > 500)
    claim(profile_of(lab) == {"configured": "default", "active": "default", "fallback": None}, f"{profile_of(lab)}")
    apply(lab, *FAST)
    await_short_lease(lab, 1)
    no_lapse(status_of(lab)["cluster"]["term"] == term, "there was an election")
    claim_never_lost(lab)


def lose_the_leader(lab: Lab) -> None:
    await_short_lease(lab, 1)
    watch(lab)
    leader = lab.cluster.leader()
    send(signal.SIGKILL, everything_of(leader))
    leader.kill()
    another_leads(lab.cluster, leader)
    await_short_lease(lab, 1)
    claim_never_lost(lab)


@scenario(settings=HASTY, edits=[FAST], controllers=3, patient=False, seconds=15)
def short_leases_outlive_the_leader(lab: Lab) -> None:
    lose_the_leader(lab)


@scenario(tier="slow", shell=(1, 2), settings=HASTY, edits=[FAST], controllers=3, patient=False, seconds=15)
def short_leases_of_the_shell_outlive_the_leader(lab: Lab) -> None:
    lose_the_leader(lab)


@scenario(tier="slow", alone=True, settings=HASTY, edits=[FAST], controllers=2, patient=False, seconds=20)
def the_fast_profile_keeps_addresses_with_a_witness(lab: Lab) -> None:
    witness = lab.cluster.extend("c3")
    lab.cluster.add("c3", "--witness")
    witness.start()
    wait_for("the witness votes", lambda: lab.cluster.is_voter("c3"), 30)
    lose_the_leader(lab)


@scenario(tier="slow", alone=True, settings=HASTY, edits=[FAST], controllers=3, patient=False, seconds=15)
def the_fast_profile_keeps_addresses_after_a_followers_restart(lab: Lab) -> None:
    await_short_lease(lab, 1)
    follower = lab.cluster.follower()
    follower.stop()
    follower.start()
    lab.cluster.agree()
    lose_the_leader(lab)


def fallback_metric(lab: Lab) -> str:
    found = re.search(r"^ephor_fast_profile_fallback\S* (\d)$", lab.page("/metrics", headers={})[1], re.MULTILINE)
    return found.group(1) if found else ""


def pause(pids: list[int], seconds: float) -> None:
    send(signal.SIGSTOP, pids)
    time.sleep(seconds)
    send(signal.SIGCONT, pids)


def overload(lab: Lab, pids: list[int]) -> None:
    """Busy loops, and pauses of all controllers that grow beyond a short lease."""
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True)
             for _ in range(4 * len(os.sched_getaffinity(0)))]
    try:
        for seconds in (0.07, 0.1, 0.15, 0.22, 0.22, 0.22):
            pause(pids, seconds)
            wait_for("the fallback", lambda: profile_of(lab)["fallback"])
            wait_for("the default lease", lambda: lease_ms(lab, 1) > 500)
        claim(fallback_metric(lab) == "1", "the metric shows no fallback")
        claim(any("fast profile" in p["text"] for p in status_of(lab)["problems"]), "the status shows no fallback")
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


@scenario(tier="slow", alone=True, settings=HASTY, edits=[FAST, LONG_CALM], controllers=3, patient=False, seconds=25)
def the_fast_profile_falls_back_during_an_overload(lab: Lab) -> None:
    pids = [pid for controller in lab.cluster.all for pid in everything_of(controller)]
    await_short_lease(lab, 1)
    watch(lab)
    term = status_of(lab)["cluster"]["term"]
    overload(lab, pids)
    await_short_lease(lab, 1)
    texts = " / ".join(journal_of(lab, "profile"))
    claim("falling back" in texts and "returning" in texts, f"the journal says: {texts}")
    no_lapse(status_of(lab)["cluster"]["term"] == term, "there was an election")
    claim_never_lost(lab)


@scenario(tier="slow", alone=True, settings=HASTY, edits=[FAST, LONG_CALM], controllers=3, patient=False, seconds=20)
def the_fast_profile_falls_back_for_a_slow_node(lab: Lab) -> None:
    await_short_lease(lab, 1)
    watch(lab)
    pids = [int(pid) for pid in subprocess.run(["ip", "netns", "pids", lab.ns("n1")], capture_output=True, text=True,
                                               check=True).stdout.split()]
    before = len(journal_of(lab, "profile"))

    def is_noticed() -> bool:
        # Only a renewal that waits for most of the pause shows it. Pauses at a fixed pace may all miss that.
        time.sleep(random.uniform(0, RENEWAL_S))
        pause(pids, 0.08)
        return len(journal_of(lab, "profile")) > before
    wait_for("the fallback", is_noticed, 20, 0.2)
    wait_for("the default lease", lambda: lease_ms(lab, 1) > 500)
    await_short_lease(lab, 1)
    claim_never_lost(lab)


@scenario(tier="slow", alone=True, settings=HASTY, edits=[FAST], controllers=3, patient=False, seconds=30)
def the_fast_profile_keeps_addresses_when_the_leader_stalls(lab: Lab) -> None:
    """It comes back before, during and after the election of another one."""
    await_short_lease(lab, 1)
    watch(lab)
    term = status_of(lab)["cluster"]["term"]
    for seconds in (0.07, 0.08, 0.09, 0.1, 0.12, 0.15, 0.25):
        pause(everything_of(lab.cluster.leader()), seconds)
        await_short_lease(lab, 1)
    claim(status_of(lab)["cluster"]["term"] > term, "there was no election")
    claim_never_lost(lab)


def watch_stalls(lab: Lab) -> None:
    for cpu in os.sched_getaffinity(0):
        lab.tools[f"cpu{cpu}"] = Tool([sys.executable, os.path.join(HERE, "stalls.py"), str(cpu)])


def longest_stall_ms(lab: Lab) -> int:
    return int(max(lab.tools.pop(f"cpu{cpu}").end()[1]["longest_ms"] for cpu in os.sched_getaffinity(0)))


@contextlib.contextmanager
def sudden_load(lab: Lab) -> Iterator[None]:
    """24 programs a core begin at once, each in a session of its own, as those of many users would."""
    loops = [subprocess.Popen(["sh", "-c", "read -r go; " + LOADS[i % len(LOADS)]], stdin=subprocess.PIPE,
                              start_new_session=True) for i in range(24 * len(os.sched_getaffinity(0)))]
    try:
        await_short_lease(lab, 1)
        for loop in loops:
            loop.stdin.close()
        yield
    finally:
        for loop in loops:
            os.killpg(loop.pid, signal.SIGKILL)
            loop.wait()


@scenario(tier="slow", alone=True, settings=HASTY, edits=[FAST], controllers=3, patient=False, seconds=35)
def the_fast_profile_keeps_addresses_under_a_sudden_load(lab: Lab) -> None:
    await_short_lease(lab, 1)
    watch(lab)
    watch_stalls(lab)
    term = status_of(lab)["cluster"]["term"]
    for _ in range(4):
        with sudden_load(lab):
            stays("n1 has a lease", lambda: lease_ms(lab, 1) > 0, 4, no_lapse)
    stall_ms, has_new_term = longest_stall_ms(lab), status_of(lab)["cluster"]["term"] != term
    claim_never_lost(lab)
    if has_new_term and stall_ms > STALL_MAX_MS:
        raise Late(f"there was an election, but the machine itself stalled for {stall_ms} ms")
    claim(not has_new_term, f"there was an election; the machine stalled for at most {stall_ms} ms")


@scenario(tier="slow", alone=True, settings=HASTY, edits=[FAST], controllers=3, patient=False, seconds=20)
def the_fast_profile_keeps_addresses_when_a_load_kills_the_leader(lab: Lab) -> None:
    await_short_lease(lab, 1)
    watch(lab)
    leader = lab.cluster.leader()
    pids = everything_of(leader)
    with sudden_load(lab):
        send(signal.SIGKILL, pids)
        leader.kill()
        another_leads(lab.cluster, leader)
        stays("n1 has a lease", lambda: lease_ms(lab, 1) > 0, 1, no_lapse)
    claim_never_lost(lab)

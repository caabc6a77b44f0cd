"""A service without fence devices that runs on one node only, with fencing = "lease"."""
# mypy: allow-untyped-decorators, allow-untyped-calls
import json
import os

import gate
from lab import Lab, claim, no_lapse, stays, wait_for
from node_program import overlay
from promises import await_partners, programs
from recovery import ONCE, runs, start_once
from scenario import HASTY, scenario

LEASED = ('run = "active";', 'run = "active"; fencing = "lease"; role_lease : { ports = [ 80 ]; };')
OUTLASTED_S = 5  # This is longer than the lease.


def state(lab: Lab, n: int) -> str:
    files = lab.lab("on", n, "ls", "/run/ephor/roles", check=False).split()
    return next((name for name in ("armed", "expired", "stopped") if f"web.{name}" in files), "none")


def await_state(lab: Lab, n: int, wanted: str) -> None:
    wait_for(lambda: f"the role on n{n} is {wanted}, and not {state(lab, n)}", lambda: state(lab, n) == wanted)


def serves_itself(lab: Lab, n: int) -> bool:
    return f"n{n}" in lab.lab("in", f"n{n}", "curl", "-sm5", "--noproxy", "*", "http://127.0.0.1/", check=False)


def signal_programs(lab: Lab, n: int, name: str) -> None:
    lab.lab("on", n, "kill", f"-{name}", *programs(lab, n), check=False)


def start_armed(lab: Lab) -> None:
    start_once(lab)
    lab.in_journal("n1 will stop it if its lease ends")


@scenario(settings=HASTY, edits=[ONCE, LEASED], settle=False, seconds=30, tier="slow")
def a_leased_role_leaves_a_node_that_is_cut_off(lab: Lab) -> None:
    """The second time, only the kernel is left to keep clients away."""
    start_armed(lab)
    lab.lab("cut", 1)
    signal_programs(lab, 1, "KILL")
    wait_for("n2 starts it", lambda: runs(lab, 2))
    claim(not serves_itself(lab, 1), "both nodes serve")
    await_state(lab, 1, "stopped")
    claim(not runs(lab, 1), "it still runs on n1")
    lab.lab("heal", 1)
    await_state(lab, 1, "none")
    wait_for("n1 could take over", lambda: all(m["fit"] or m["active"] for m in lab.service()["members"]))
    lab.client_reaches("n2")
    lab.lab("cut", 2)
    signal_programs(lab, 2, "STOP")
    wait_for("n1 starts it", lambda: runs(lab, 1))
    claim(runs(lab, 2) and not serves_itself(lab, 2), "the kernel has not closed the port")
    signal_programs(lab, 2, "CONT")
    lab.client_reaches("n1")


@scenario(edits=[ONCE, ("local : {", 'local : { stop_lease = "0s";')], settle=False, seconds=30, tier="slow",
          patient=True)
def a_leased_role_outlasts_reloads_and_killed_programs(lab: Lab) -> None:
    def serves_on(what: str) -> None:
        stays(what, lambda: serves_itself(lab, 1), OUTLASTED_S, no_lapse)
    start_once(lab)
    lab.edit(LEASED)
    lab.reload()
    await_state(lab, 1, "armed")
    signal_programs(lab, 1, "KILL")
    lab.in_log("ephor-node was ended by signal KILL, and is started again")
    serves_on("it survives the death of ephor-node")
    await_partners(lab)
    lab.kill()
    serves_on("promises extend the role")
    lab.start()
    wait_for("the controller is back", lambda: lab.is_settled("n1"))
    lab.edit((LEASED[1], f"{LEASED[0]} {HASTY}"))  # A file that only returns to an earlier policy is not adopted.
    lab.reload()
    await_state(lab, 1, "none")
    serves_on("it survives the removal of the setting")


@scenario(edits=[ONCE, LEASED], settle=False, seconds=20, tier="slow")
def a_leased_role_that_has_expired_is_started_again(lab: Lab) -> None:
    start_armed(lab)
    lab.kill()
    lab.lab("cut", 1)
    await_state(lab, 1, "stopped")
    lab.lab("heal", 1)
    lab.start()
    wait_for("one node serves again", lambda: lab.client() in ("n1", "n2") and
             {state(lab, 1), state(lab, 2)} == {"armed", "none"})


@scenario(settings=HASTY, settle=False, seconds=15, tier="slow", patient=True, edits=[
    ONCE, LEASED, ("ports = [ 80 ];", 'ports = [ 80 ]; stop = [ "/bin/sh", "-c", "/run/node/nginx-ctl stop" ];')])
def a_leased_role_needs_a_current_gate(lab: Lab) -> None:
    """Both nodes allow what ephorctl prints, but the gate of n2 greets like one of an earlier version."""
    program = lab.ctl("config", "gate", "--program").stdout
    for n, text in ((1, program), (2, program.replace("$epoch,roles", "$epoch"))):
        needs = json.loads(lab.ctl("--json", "config", "gate", f"n{n}", lab.path("ephor.conf")).stdout)
        os.makedirs(lab.path(f"n{n}", "lib"), exist_ok=True)
        gate.write(lab, n, "lib/gate", text, 0o755)
        gate.write(lab, n, "gate.conf", "\n".join(needs["conf"]))
        gate.write(lab, n, "authorized_keys", needs["authorized_key"].replace(gate.INSTALLED, gate.GATE) + "\n")
        overlay(lab, n, "/etc")
        lab.lab("on", n, "cp", gate.CONF, "/etc/ephor-gate.conf")
        lab.lab("on", n, "cp", "/run/node/passwd", "/run/node/shadow", "/etc/")  # The overlay hides their mounts.
    start_armed(lab)
    lab.ctl("failover", "web", "--to", "n2", "--yes")
    lab.in_journal("n2 would not stop it .* gate is too old")
    lab.client_reaches("n2")
    claim([state(lab, 1), state(lab, 2)] == ["none", "none"], "a node is armed")

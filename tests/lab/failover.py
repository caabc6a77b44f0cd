"""Failures of services, nodes and of Ephor itself, end to end: real sshd, nginx, addresses."""
import os
import random
import signal
import subprocess
import time

from fast_profile import lease_ms
from lab import catch_up, claim, claim_kept, claim_released, no_lapse, stays, wait_for
from scenario import HASTY, scenario


@scenario(tier="sanitized")
def killed_service_is_restarted_and_the_address_stays(lab):
    lab.lab("kill-service", 1)
    lab.in_journal("decision web on n1: restart it")
    lab.in_journal("web on n1: works again after the restart")
    lab.client_reaches("n1")
    claim(lab.active() == "n1", "the service moved")
    _, totals = lab.watched()
    claim_kept(totals, f"the address moved: {totals}")


@scenario(shell=(1, 2))
def service_that_cannot_start_moves(lab):
    lab.lab("break-service", 1)
    lab.client_reaches("n2")
    lab.in_journal("outcome web on n1: restart: failed: exit 1")
    lab.in_journal("decision web: move from n1 to n2")
    wait_for("n2 is steady", lambda: lab.is_settled("n2"))
    status = lab.ctl("status").stdout
    claim("; restart: failed: exit 1" in status and "fix what the failed command reports" in status, status)
    outcome = "web is up on n2. It moved from n1, where it could not be restarted.\n"
    wait_for("the status begins with the outcome", lambda: outcome in lab.ctl("status").stdout)
    claim_released(lab.journal())


def cut_off(lab, cut, heal):
    """However node 1 is cut off: its own kernel ends the address before n2 gets it, and when it is
    back nothing flaps."""
    cut()
    wait_for("n2 holds the address", lambda: lab.is_settled("n2"), 20)
    claim(not lab.has_address(1), "the cut-off node still has the address")
    lab.in_journal("vip web: .* is free: n1 had it until its lease expired")
    lab.client_reaches("n2")
    heal()
    wait_for("n1 is ok again", lab.all_ok, 30)
    # failback is manual: nothing moves, and it says so
    lab.in_journal("hold web: nothing is done \\(rule 14, failback-manual\\)")
    stays("the service is steady on n2", lambda: lab.is_settled("n2"), 3, no_lapse)
    changes, totals = lab.watched()
    claim(totals["moves"] == 1, f"it moved {totals['moves']} times: {changes}")
    gone = [c["at_ms"] for c in changes if c.get("node") == "n1" and not c["holds"]]
    taken = [c["at_ms"] for c in changes if c.get("node") == "n2" and c["holds"]]
    claim(len(gone) == 1 and len(taken) == 1 and gone[0] < taken[0], f"the order: {changes}")


@scenario(tier="sanitized", seconds=25)
def unplugged_node_loses_the_address_before_the_other_gets_it(lab):
    cut_off(lab, lambda: lab.lab("cut", 1), lambda: lab.lab("heal", 1))


@scenario(seconds=25)
def node_that_hears_nothing_loses_the_address_first(lab):
    cut_off(lab, lambda: lab.lab("drop", 1, "in"), lambda: lab.lab("undrop", 1))


@scenario(shell=(1, 2), seconds=25)
def node_that_is_not_heard_loses_the_address_first(lab):
    cut_off(lab, lambda: lab.lab("drop", 1, "out"), lambda: lab.lab("undrop", 1))


@scenario(settings='failback = "auto"; failback_after = "2s"; hold_down = "1s";', seconds=25)
def automatic_failback_returns_once(lab):
    lab.lab("cut", 1)
    wait_for("n2 holds the address", lambda: lab.is_settled("n2"), 20)
    lab.lab("heal", 1)
    wait_for("n1 holds the address again", lambda: lab.is_settled("n1"), 30)
    lab.in_journal("\\(rule 13, failback\\)")
    stays("the service is steady on n1", lambda: lab.is_settled("n1"), 2, no_lapse)
    changes, totals = lab.watched()
    claim(totals["moves"] == 2, f"it moved {totals['moves']} times: {changes}")


@scenario()
def announcement_changes_the_clients_neighbour(lab):
    lab.client_reaches("n1")
    old = lab.client_neighbour()
    claim(old != "", "the client has no neighbour entry")
    lab.ctl("failover", "web", "--yes")
    wait_for("the client's neighbour entry changes", lambda: lab.client_neighbour() not in ("", old))


# ---------------------------------------------------------------- Ephor itself

def keep_journal(lab, before):
    """The journal still tells all that it told before, in the same words."""
    catch_up(lab.path("ctl.sock"))
    after = {(line["index"], line["line"]): line["text"] for line in lab.journal()}
    for line in before:
        claim(after.get((line["index"], line["line"])) == line["text"],
              f"the journal lost or changed: {line}")


@scenario(seconds=15, patient=True)
def killed_ephord_comes_back_with_the_same_state(lab):
    lab.ctl("maintenance", "n2", "--reason", "new disk")
    before = lab.journal()
    for _ in range(3):
        time.sleep(random.uniform(0, 0.5))
        lab.kill()
        lab.start()
        lab.settled()
    keep_journal(lab, before)
    claim(lab.node("n2")["maintenance"], "the maintenance was forgotten")
    _, totals = lab.watched()
    claim_kept(totals, f"the address moved: {totals}")


def kill_in_failovers(lab, fail, mend, rounds, longest):
    on, other = 1, 2
    for _ in range(rounds):
        before = lab.journal()
        fail(on)
        time.sleep(random.uniform(0, longest))  # any moment of the failover
        lab.kill()
        lab.start()
        wait_for(f"n{other} holds the address", lambda: lab.is_settled(f"n{other}"), 40)
        keep_journal(lab, before)
        lab.client_reaches(f"n{other}")
        mend(on)
        wait_for("both are well", lab.all_ok, 30)
        on, other = other, on


@scenario(tier="slow", settings=HASTY, seconds=45)
def ephord_killed_while_it_moves_a_service_finishes(lab):
    kill_in_failovers(lab, lambda n: lab.lab("break-service", n), lab.mend, 6, 2.5)


@scenario(tier="slow", settings=HASTY, seconds=60)
def ephord_killed_while_it_waits_out_a_lease_finishes(lab):
    kill_in_failovers(lab, lambda n: lab.lab("cut", n), lambda n: lab.lab("heal", n), 4, 6)


@scenario(tier="sanitized", seconds=30)
def every_child_killed_is_restarted_and_nothing_is_lost(lab):
    before = lab.journal()
    for role in ("checker", "quorum", "actor", "status"):
        old = lab.process(role)
        claim(old["up"], f"status shows no {role} process")
        os.kill(old["pid"], signal.SIGKILL)

        def is_back(role=role, old=old):
            process = lab.process(role)
            return process["up"] and process["pid"] not in (0, old["pid"])
        wait_for(f"{role} is back", is_back, 20)
        claim(lab.process(role)["restarts"] > old["restarts"], f"the loss of {role} is not shown")
        lab.in_log(f"supervisor: .*{role}.* signal 9|supervisor: .*{role}.*killed")
        lab.settled()
    keep_journal(lab, before)
    lab.lab("break-service", 1)  # and the whole still works
    lab.client_reaches("n2")
    _, totals = lab.watched()
    claim(totals["moves"] == 1, f"the address: {totals}")
    claim_released(lab.journal())


@scenario(tier="slow")
def a_stopped_child_is_noticed_and_replaced(lab):
    old = lab.process("checker")
    claim(old["up"], "status shows no checker process")
    os.kill(old["pid"], signal.SIGSTOP)
    try:
        wait_for("the checker is replaced", lambda: lab.process("checker")["pid"] not in (0, old["pid"]), 60)
    finally:
        if os.path.exists(f"/proc/{old['pid']}"):
            os.kill(old["pid"], signal.SIGCONT)
    lab.settled()


@scenario()
def address_removed_by_hand_is_put_back(lab):
    lab.lab("on", 1, "ip", "addr", "del", "10.77.0.100/32", "dev", "eth0")
    wait_for("the address is back", lambda: lab.has_address(1))
    lab.settled()


@scenario(tier="slow", patient=True)
def address_removed_during_a_pause_stays_away(lab):
    """The operator may be about to add it to the other node."""
    for paused in ((), ("web",)):
        lab.ctl("pause", *paused, "--yes")
        lab.lab("on", 1, "ip", "addr", "del", "10.77.0.100/32", "dev", "eth0")
        wait_for("it is missing", lambda: vip(lab)["phase"] == "lost")
        claim(not lab.has_address(1), "it was restored")
        lab.ctl("resume", *paused)
        lab.settled()


@scenario(shell=(1, 2), edits=[("local : {", 'local : { stop_lease = "3s";')])
def stopping_leaves_the_address_until_its_lease_ends(lab):
    lab.stop()
    claim(lease_ms(lab, 1) <= 3000, "the lease is longer than stop_lease")
    stays("the address outlasts its usual lease", lambda: lab.has_address(1), 2, no_lapse)
    wait_for("the lease ends", lambda: not lab.has_address(1))
    claim(lab.client() == "", "the address answers although its lease ended")
    lab.start()
    lab.settled()


def vip(lab):
    return lab.service()["vips"][0]


@scenario(shell=(1, 2), tier="sanitized", seconds=12)
def what_guards_an_address_may_come_and_go(lab):
    """nft is there, is flushed, is gone, and is there again: each time the address is held in the
    best way that there is, and by nobody else."""
    claim(vip(lab)["guarded"] and vip(lab)["lease_ms"] == 1000, f"{vip(lab)}")
    lab.lab("on", 1, "nft", "flush", "ruleset")
    lab.in_journal("outcome web: 10.77.0.100 is missing on n1")
    wait_for("it is guarded again", lambda: "alive4" in lab.lab("on", 1, "nft", "list", "ruleset"))
    lab.lab("on", 1, "mount", "--bind", "/bin/false", "/usr/sbin/nft")
    lab.in_journal("n1: reachable over SSH: leases on it are 3s or longer: ")
    wait_for("it is held without a guard", lambda: lab.is_settled("n1") and not vip(lab)["guarded"])
    claim(vip(lab)["lease_ms"] == 3000, f"{vip(lab)}")
    lab.lab("on", 1, "umount", "/usr/sbin/nft")
    lab.lab("on", 1, "sh", "-c", "read -r pid rest </run/ephor/lease.vm && kill $pid")
    wait_for("it is guarded again", lambda: lab.is_settled("n1") and vip(lab)["guarded"])
    claim(lab.client() == "n1", "the client does not reach the address")
    _, totals = lab.watched()
    claim(totals["moves"] == 0, f"the address: {totals}")


KEEP = ('interface = "eth0";', 'interface = "eth0"; lease = "keep";')


@scenario(edits=[KEEP], seconds=30)
def kept_address_moves_only_when_it_is_let_go(lab):
    """Nobody leads, then its holder is cut off: it stays. It moves when its holder can say so."""
    lab.stop()
    stays("the client reaches n1", lambda: lab.client() == "n1", 5, no_lapse)
    lab.start()
    lab.settled()
    lab.lab("cut", 1)
    lab.in_journal("hold web: nothing is done \\(rule 16, stop-failed\\): it may still answer on n1")
    stays("n1 has the address, and n2 does not get it",
          lambda: lab.has_address(1) and not lab.has_address(2), 6)
    lab.lab("break-service", 1)
    lab.lab("heal", 1)
    lab.client_reaches("n2", 30)
    lab.in_journal("vip web: .* is free: n1 released it")
    lab.edit(("keep", "1s"))
    lab.reload()
    wait_for("it has a lease", lambda: vip(lab)["lease_ms"] == 1000 and lab.is_settled("n2"))
    changes, totals = lab.watched()
    claim(totals["moves"] == 1, f"it moved {totals['moves']} times: {changes}")


@scenario(settle=False, seconds=25)
def address_that_a_stranger_has_is_not_taken(lab):
    """It is on the client, put there by hand. When it is gone the service gets it."""
    address = ("10.77.0.100/32", "dev", "eth0")
    subprocess.run(["ip", "-n", lab.ns("cli"), "addr", "add", *address], check=True)
    lab.start()
    lab.in_journal("outcome web: 10.77.0.100 was not acquired by n1: [0-9a-f:]{17} answers for it there")
    claim(not lab.has_address(1) and not lab.has_address(2), "it was taken")
    subprocess.run(["ip", "-n", lab.ns("cli"), "addr", "del", *address], check=True)
    wait_for("a node has it", lambda: lab.holder() is not None, 90)


@scenario(settings=HASTY, seconds=20, patient=True)
def address_that_somebody_put_on_its_old_holder_is_not_free(lab):
    """Two nodes would answer for it. A planned move ends where it began; when the service fails there it
    has to wait until the address is removed."""
    address = ("10.77.0.100/24", "dev", "eth0")
    lab.lab("on", 1, "ip", "addr", "add", *address)
    lab.ctl("failover", "web", "--yes")
    lab.in_journal("vip web: 10.77.0.100 is not free on n1: .* although Ephor did not add it; remove it there")
    lab.in_journal("service web: goes back to n1, which has 10.77.0.100 although Ephor did not add it there")
    lab.client_reaches("n1")
    wait_for("it is steady there", lambda: lab.service()["phase"] == "steady")
    lab.lab("break-service", 1)
    lab.in_journal("hold web: nothing is done .rule 16.*10.77.0.100 is on n1 although Ephor did not add it there: remove it there")
    stays("n2 does not get it", lambda: not lab.has_address(2), 4)
    lab.lab("on", 1, "ip", "addr", "del", *address)
    lab.client_reaches("n2")


def fail_over_to_a_leftover(lab):
    lab.client_reaches("n1")
    old_holder = lab.client_neighbour()
    lab.watched()  # The address is going to be on both nodes.
    lab.lab("on", 2, "ip", "addr", "add", "10.77.0.100/24", "dev", "eth0")
    lab.lab("cut", 1)
    wait_for("the client is led away from n1", lambda: lab.client_neighbour() not in ("", old_holder))
    lab.client_reaches("n2")


@scenario(tier="slow", seconds=8)
def address_that_somebody_put_on_the_standby_is_announced(lab):
    """Ephor does not take it over, but clients must not stay with the dead holder."""
    fail_over_to_a_leftover(lab)


@scenario(tier="slow", shell=(1, 2), seconds=8)
def address_that_somebody_put_on_the_standby_is_announced_by_the_shell(lab):
    fail_over_to_a_leftover(lab)


@scenario(tier="slow", settle=False, seconds=60, edits=[('interface = "eth0";', 'interface = "front0"; lease = "6s";')])
def service_leaves_a_node_that_lost_its_interface(lab):
    """It works there, and nobody can reach it."""
    for n in (1, 2):
        lab.lab("on", n, "ip", "link", "add", "front0", "type", "veth", "peer", "name", "front1")
        for name in ("front0", "front1"):  # Without its peer, it has no carrier.
            lab.lab("on", n, "ip", "link", "set", name, "up")
    lab.start()
    lab.settled()
    lab.lab("on", 1, "ip", "link", "del", "front0")
    lab.in_journal("outcome web: 10.77.0.100 was not acquired by n1: .*front0")
    claim(lab.service()["state"] == "critical", f"{lab.service()}")
    lab.in_journal("decision web: move from n1 to n2: n1 cannot have 10.77.0.100 .rule 32", 60)
    lab.client_reaches("n2")


MANY = 24


@scenario(settle=False, patient=True, seconds=40, edits=(
    ('vips : {', "vips : {\n" + "".join(
        f'    v{i} : {{ address = "10.77.0.{120 + i}"; interface = "eth0"; }};\n' for i in range(MANY))),
    ('services : {', "services : {\n" + "".join(
        f'    v{i} : {{ members = ( {{ node = "n{i % 2 + 1}"; priority = 60; }}, {{ node = "n{2 - i % 2}"; }} );'
        f' checks = [ "http" ]; vips = [ "v{i}" ]; }};\n' for i in range(MANY)))))
def node_with_many_addresses_fails_and_the_other_loses_none(lab):
    def held(n):
        return subprocess.run(["ip", "-n", lab.ns(f"n{n}"), "-o", "addr", "show"], capture_output=True,
                              text=True, check=True).stdout.count(" eth0:ephor")
    lab.start()
    wait_for("all are held", lambda: held(1) + held(2) == MANY + 1 and held(1) >= MANY // 3, 60)
    before = max(line["index"] for line in lab.journal())
    lab.lab("cut", 1)
    wait_for("the other one holds all", lambda: held(2) == MANY + 1, 60)
    told = [f"{line['object']}: {line['text']}" for line in lab.journal() if line["index"] > before]
    claim(not any("in time on n2" in line or "from n2" in line for line in told), told)

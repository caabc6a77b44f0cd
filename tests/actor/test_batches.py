#!/usr/bin/env python3
"""The shell loop with many addresses, and its line "repeat". See test_scripts.py."""
import re
import subprocess
import sys

sys.dont_write_bytecode = True
import test_scripts as scripts  # noqa: E402
from test_node import V4, V6, acquire, repeat, words  # noqa: E402
from test_scripts import (BOOT, NS, STATE, Program, addresses, alive, claim, guarded, here, hold,  # noqa: E402
                          lifetime, run_there, wait_for)


def wrap_nft(command):
    """The command runs before each call of nft."""
    there = "$(readlink -f /usr/sbin/nft)"
    run_there(f"cp {there} {STATE}/real && printf '#!/bin/sh\\n{command}\\nexec {STATE}/real \"$@\"\\n' "
              f">{STATE}/nft && chmod 755 {STATE}/nft && mount --bind {STATE}/nft {there}")


def test_a_repeated_line_extends_and_never_creates(shell):
    p = Program(shell, "lease.sh")
    claim(p.ready.split()[4:] == ["nft", "repeat"], p.ready)
    p.send(guarded(1, 1, words("^", V4[:2])), repeat(2, 1))
    claim("unknown line" in p.line("refused 2"), "an acquisition is repeated")
    p.send(guarded(3, 1, words("~", V4[:2]), left=10000), repeat(4, 3))
    p.holds(3, *V4[:2])
    claim(re.fullmatch(rf"same 4 \d+ {BOOT} 1", p.any_line()), "the answer is not short")
    claim(re.search(r"10\.10\.0\.2 timeout [45]m", alive()), alive())
    here("nft", "delete element inet ephor1 alive4 { 10.10.0.2 }")
    p.send(repeat(5, 3), repeat(6, 3))
    p.holds(5, V4[0])
    claim(p.any_line().startswith("same 6 ") and "10.10.0.2" not in addresses() + alive(), addresses())
    for seq, line, why in ((7, repeat(7, 3, left=-5), "too late"), (8, repeat(8, 3, left=90000), "too far ahead"),
                           (9, repeat(9, 4), "unknown line"), (10, repeat(10, 3).replace(BOOT, "b"), "restarted")):
        p.send(line)
        claim(why in p.line(f"refused {seq}"), line)
    successor = Program(shell, "lease.sh", "c2")
    successor.send(hold(1, 2))
    successor.holds(1)
    p.send(repeat(11, 3))
    p.outranked(11, "is old")
    p.close()
    successor.close()


def test_many_addresses_come_and_go(shell):
    wanted = V4[:300] + V6
    p = Program(shell, "lease.sh")
    claim(acquire(p, wanted) == 4, "the batches have another size")
    claim(addresses().count("eth0:ephor") == alive().count("10.10.") == 300, "some are missing")
    here("nft", "delete element inet ephor1 alive4 { 10.10.0.7 }")
    wanted.remove("10.10.0.7@eth0")
    p.send(guarded(5, 1, words("~", V4[:300] + V6)))
    p.holds(5, *wanted)  # One lease that has ended costs no other.

    def are_all_renewed():
        p.send(guarded(6, 1, words("~", wanted), left=90000, cap=90010))
        p.holds(6, *wanted)
        return min(map(int, re.findall(r"valid_lft (\d+)sec", addresses()))) > 800
    wait_for("all lifetimes are renewed", are_all_renewed)
    p.send(guarded(7, 1, "~" + V4[0]), "clock")
    p.holds(7, V4[0])
    claim(addresses().count("valid_lft") - addresses().count("valid_lft forever") == 1, "a release is not complete")
    p.line("clock")
    claim(alive().count("expires") == 1, "guards stay open")
    p.close()


def test_many_bare_addresses_are_extended(shell):
    p = Program(shell, "lease.sh")
    for seq, first in enumerate((0, 125), 1):
        p.send(hold(seq, 1, words("=", V4[:first]) + " " + words("+", V4[first:first + 125])))
    p.send(hold(3, 1, words("=", V4[:250]), left=90000, cap=90010))
    p.holds(3, *V4[:250])
    claim(min(lifetime("10.10.0.1"), lifetime("10.10.0.250")) > 800, "some are not extended")
    p.close()


def test_one_failure_does_not_spoil_its_batch(shell):
    p = Program(shell, "lease.sh")
    good = [*V4[:3], "fe80::1@eth0"]
    bad = ["10.9.0.100@eth9", "fd00::5@eth9", "fe80::1@eth9"]
    p.send(guarded(1, 1, words("^", [good[0], bad[0], good[1], bad[1], bad[2], *good[2:]])))
    claim(sorted(p.line("unable 1 ").split()[2] for _ in bad) == bad, "other addresses are reported")
    p.holds(1, *good)
    claim(addresses().count("eth0:ephor") == 3 and alive().count("expires") == 3, addresses() + alive())
    p.close()


def test_a_missing_device_does_not_use_up_the_time_of_a_slow_node(shell):
    p = Program(shell, "lease.sh")
    wrap_nft(f'{STATE}/real "$@" && exit; sleep 0.3; exit 1')
    p.send(guarded(1, 1, words("^", ["fe80::1@eth9", "fe80::1@eth0"])))
    p.holds(1, "fe80::1@eth0")
    p.close()


def test_leases_are_extended_before_one_transaction_acquires(shell):
    p = Program(shell, "lease.sh")
    acquire(p, V4[:1])
    p.send("clock")
    p.line("clock")
    wrap_nft(f'tee -a {STATE}/input | {STATE}/real "$@"; exit')
    p.send(guarded(2, 1, words("^", V4[1:100]) + " ~" + V4[0]))
    p.holds(2, *V4[:100])
    with open(f"/proc/{p.process.pid}/root{STATE}/input", encoding="ascii") as file:
        counts = [len(set(re.findall(r"10\.10\.0\.\d+", line))) for line in file]
    claim(counts[0] == 1 and set(counts) == {1, 99}, f"the transactions name {counts} addresses")
    p.close()


def test_addresses_are_acquired_again_after_a_stall(shell):
    """The allowance for a slow nft is then longer than the next lease."""
    p = Program(shell, "lease.sh")
    p.send(guarded(1, 1, "^" + V4[1]), hold(2, 1), "clock")
    p.line("clock")  # The tables exist now.
    wrap_nft(f"rm {STATE}/stall 2>/dev/null && sleep 1.1")
    run_there(f"touch {STATE}/stall")
    p.send(guarded(3, 1, "^" + V4[0], left=100))
    claim(V4[0] not in p.line(("held 3", "refused 3")), "a lease that has ended is confirmed")
    scripts.hold_briefly(p, 4, "^", V4[0], left=100)
    p.close()


def test_all_addresses_are_announced_beside_the_loop(shell):
    def announced():
        return set(re.findall(r"10\.10\.\d+\.\d+", scripts.peer("nft", "list", "ruleset").stdout))

    def are_all_announced():
        p.send(repeat(9, 8))
        p.line("same 9")
        return len(announced()) >= 150
    scripts.make_peer()
    try:
        p = Program(shell, "lease.sh")
        acquire(p, V4[:150])
        wait_for("the first announcements are over", lambda: subprocess.run(
            ["pgrep", "--ns", str(p.process.pid), "--nslist", "net", "-x", "perl"], capture_output=True,
            check=False).returncode == 1)
        scripts.peer("nft", "table netdev t { set s { type ipv4_addr; flags dynamic; }; chain c { type filter hook "
                     "ingress device eth1 priority 0; arp operation reply add @s { arp saddr ip }; }; }")
        p.send(guarded(8, 1, words("~", V4[:150])), *(f"announce {name}" for name in [V4[999], *V4[:150]]))
        wait_for("all are announced", are_all_announced)
        claim(announced() == {name.split("@")[0] for name in V4[:150]}, "it announces what it does not hold")
        p.close()
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


if __name__ == "__main__":
    scripts.main(globals())

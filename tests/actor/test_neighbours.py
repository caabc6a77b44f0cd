#!/usr/bin/env python3
"""Which answers to a probe the shell loop and ephor-node believe, and which announcements the shell loop leaves out.
Needs root. Run from the build directory."""
import contextlib
import os
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
import test_scripts as scripts  # noqa: E402
from harness import claim, wait_for  # noqa: E402

NAMES = ("10.9.0.100@eth0", "fd00::5@eth0")
QUESTIONS = ("arp operation request arp daddr ip 10.9.0.100", "icmpv6 type nd-neighbor-solicit ip6 daddr fd00::5")


@contextlib.contextmanager
def other_machine(lost_unicasts: str) -> Iterator[str]:
    """It answers all broadcasts for the addresses, and loses the unicasts that match. Yields its MAC."""
    scripts.make_peer()
    try:
        scripts.peer_has("10.9.0.100/32", "fd00::5/128")
        scripts.peer("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore")
        mac = scripts.peer("cat", "/sys/class/net/eth1/address").stdout.strip()
        rules = "".join(f"ether daddr {mac} {question} {lost_unicasts} drop; " for question in QUESTIONS)
        done = scripts.peer("nft", "table netdev t { chain c { type filter hook ingress device eth1 priority 0; "
                            + rules + "}; }")
        claim(done.returncode == 0, done.stderr)
        wait_for("the link-local addresses work", lambda: "tentative" not in scripts.addresses())
        yield mac
    finally:
        subprocess.run(["ip", "netns", "del", scripts.NS + "p"], check=True)


def probe(p: Any, name: str) -> Any:
    return scripts.told_and_held(p, lambda seq: scripts.hold(seq, 1, f"?+{name}"))


def test_an_answer_from_a_cache_does_not_count(shell: list[str]) -> None:
    with other_machine(""):
        p = scripts.Program(shell, "lease.sh")
        for name in NAMES:
            claim((result := probe(p, name)) == ([], [name]), f"{result}")
        p.close()


def test_a_holder_is_found_although_a_unicast_is_lost(shell: list[str]) -> None:
    with other_machine("numgen inc mod 1000 0") as mac:
        p = scripts.Program(shell, "lease.sh")
        for name in NAMES:
            claim((result := probe(p, name)) == ([f"taken {name} {mac}"], []), f"{result}")
        p.close()


@contextlib.contextmanager
def controller_on_node() -> Iterator[None]:
    """It asks all neighbours for the IPv4 address, several times during each wait for a unicast."""
    asking = "while :; do arping -q -D -c 1 -I eth0 10.9.0.100; sleep 0.05; done"
    with subprocess.Popen(["nsenter", f"--net=/run/netns/{scripts.NS}", "sh", "-c", asking]) as asker:
        try:
            yield
        finally:
            asker.kill()


def test_answers_of_a_cache_to_a_controller_do_not_count(shell: list[str]) -> None:
    """The shell loop cannot tell them apart. An answer that is under way when a unicast leaves spoils one probe."""
    if not shell[0].endswith("/ephor-node"):
        return
    with other_machine(""), controller_on_node():
        p = scripts.Program(shell, "lease.sh")
        wait_for("the address is acquired", lambda: probe(p, NAMES[0])[1])
        p.close()


def test_a_holder_is_found_while_a_controller_asks_too(shell: list[str]) -> None:
    with other_machine("numgen inc mod 1000 0") as mac, controller_on_node():
        p = scripts.Program(shell, "lease.sh")
        claim((result := probe(p, NAMES[0])) == ([f"taken {NAMES[0]} {mac}"], []), f"{result}")
        p.close()


def test_a_second_holder_is_found_although_a_unicast_is_lost(shell: list[str]) -> None:
    """The kernel, which asks for the shell loop, ignores IPv6 advertisements for its own addresses."""
    with other_machine("numgen inc mod 1000 0") as mac:
        p = scripts.Program(shell, "lease.sh")
        name = NAMES[1] if p.is_native else NAMES[0]
        p.send(scripts.guarded(1, 1, f"^{name}"))
        p.holds(1, name)
        told = wait_for("it reports the other machine",
                        lambda: scripts.exchange(p, 2, scripts.guarded(2, 1, f"~{name}"))[0])
        claim(told == [f"contested {name} {mac}"], f"{told}")
        p.close()


def test_the_shell_does_not_repeat_the_first_announcement_at_once(shell: list[str]) -> None:
    """The clock is a mock here. tests/leases/test_node_guards.c has the test for ephor-node."""
    if shell[0].endswith("/ephor-node"):
        return
    done = subprocess.run([*shell, "-fc", """. ./lists.sh; . ./neighbours.sh
        now() { :; }; find_announcers() { :; }; in_background() { echo "$uptime" $2; }
        uptime=1000 named_count=2 announce_max=16
        announce_acquired a@eth0/1
        uptime=1001; request_announcement a@eth0; request_announcement b@eth0
        uptime=1100; request_announcement a@eth0"""],
                          cwd=os.path.join(scripts.TOP, "actions", "scripts"), capture_output=True, text=True,
                          check=True)
    claim(done.stdout.splitlines() == ["1000 a@eth0/1", "1001 b@eth0/", "1100 a@eth0/"], f"{done}")


if __name__ == "__main__":
    scripts.main(globals(), [[os.path.abspath("ephor-node")], ["/bin/sh"],
                             *([["busybox", "sh"]] if needs.have("busybox") else [])])

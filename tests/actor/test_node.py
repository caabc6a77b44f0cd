#!/usr/bin/env python3
"""ephor-node: the tests of the lease protocol in test_scripts.py, and those of what only it does. Run from the build
directory."""
import ctypes
import hashlib
import hmac
import os
import re
import socket
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
import test_scripts as scripts  # noqa: E402
from test_poor_nodes import test_an_interface_may_have_a_long_name  # noqa: E402,F401
from test_scripts import (BOOT, NS, Program, addresses, alive, claim, guarded, here, hold, lifetime,  # noqa: E402
                          run_there, uptime, wait_for)

SH = ["/bin/sh"]
# These are about the programs that lease.sh starts, about its preparation for them, or about order.sh.
OF_SHELL = re.compile("arping|reserved_names|is_announced|opened|grant_that_fails|confirmed_blindly|an_order|orders|"
                      "arguments|umask|daemon|much_output|a_start_goes_on")
V4 = [f"10.10.{i // 250}.{i % 250 + 1}@eth0" for i in range(1000)]
V6 = [f"fd00::1:{i + 1:x}@eth0" for i in range(120)]


def words(sign, addresses_there):
    return " ".join(sign + word for word in addresses_there)


def repeat(seq, base, left=scripts.LONG_CS):
    return f"repeat {seq} 1 {BOOT} {base} {uptime() + left}"


def acquire(p, wanted, **dates):
    """As a leader does: what was confirmed is extended. Returns the number of the last line."""
    held = set()
    for seq in range(1, 200):
        p.send(guarded(seq, 1, " ".join("~^"[word not in held] + word for word in wanted), **dates))
        now = set(p.line(f"held {seq} ").split()[5:])
        claim(now > held, f"line {seq} makes no progress: {len(held)}, then {len(now)}")
        held = now
        if held == set(wanted):
            return seq
    raise AssertionError("too many lines")


def test_its_rules_are_those_of_the_shell(node):
    def rules(shell):
        here("nft", "flush", "ruleset")
        p = Program(shell, "lease.sh")
        p.send(guarded(1, 1, "^10.9.0.100@eth0 ^fe80::1@eth0"), hold(2, 1), "clock")
        p.line("clock")
        p.close()
        text = here("nft", "--terse", "list", "ruleset").stdout
        return sorted(re.sub(r"\tset shared\d {[^}]*}\n\n|.*@shared\d.*\n", "", text).split("table "))
    ours, theirs = rules(node), rules(SH)
    claim(ours == theirs and len(ours) == 4, f"{ours}\n{theirs}")


def test_either_program_takes_over_without_a_gap(node):
    wanted = ["10.9.0.100@eth0", "fd00::5@eth0", "fe80::1@eth0"]
    programs = [Program(node, "lease.sh"), Program(SH, "lease.sh", "c2")]
    acquire(programs[0], wanted)
    for epoch in range(2, 6):
        new, old = programs[(epoch + 1) % 2], programs[epoch % 2]
        new.send(guarded(epoch, epoch, words("~", wanted)))
        new.holds(epoch, *wanted)
        old.send(hold(epoch, epoch - 1))
        old.outranked(epoch, "is old")
    successor = Program(node, "lease.sh", "c2")
    claim(programs[1].any_line() is None, "the shell of its controller goes on")
    Program(SH, "lease.sh", "c2").close()
    claim(successor.any_line() is None, "a shell does not end it")
    programs[0].close()


def test_a_repeated_line_extends_and_never_creates(node):
    p = Program(node, "lease.sh")
    claim(p.ready.split()[4:] == ["nft", "ephor-node"], p.ready)
    p.send(guarded(1, 1, "^10.9.0.100@eth0 ^10.9.0.101@eth0", left=10000), repeat(2, 1))
    p.holds(1, "10.9.0.100@eth0", "10.9.0.101@eth0")
    claim(re.fullmatch(rf"same 2 \d+ {BOOT} 1", p.any_line()), "the answer is not short")
    claim(re.search(r"10\.9\.0\.101 timeout [45]m", alive()), alive())
    here("nft", "delete element inet ephor1 alive4 { 10.9.0.101 }")
    p.send(repeat(3, 1), repeat(4, 1))
    p.holds(3, "10.9.0.100@eth0")
    claim(p.any_line().startswith("same 4 ") and "10.9.0.101" not in addresses(), addresses())
    for seq, line, why in ((5, repeat(5, 1, left=-1), "too late"), (6, repeat(6, 1, left=90000), "too far ahead"),
                           (7, repeat(7, 2), "unknown line")):
        p.send(line)
        claim(why in p.line(f"refused {seq}"), line)
    p.send(hold(8, 1, boot="another"), repeat(9, 8), repeat(10, 1))
    claim(all("unknown line" in p.line(f"refused {seq}") for seq in (9, 10)), "a refused line is repeated")
    p.close()


def test_only_a_cutover_replaces_a_foreign_address(node):
    word = "10.8.0.100@eth0"

    def report(seq, task, lease=""):
        p.send(hold(seq, 1, f"{lease} &{word}/{task}"))
        return p.line(f"cutover {seq} {word} ")
    p = Program(node, "lease.sh")
    here("ip", "addr", "add", "10.8.0.100/24", "dev", "eth0")
    claim("unable its route would go" in report(1, "look"), "the node would lose its only route to that network")
    here("ip", "route", "add", "10.8.0.0/24", "dev", "eth0", "metric", "1")
    claim("found done foreign" in report(2, "pin", "+" + word) and "10.8.0.100/24" in addresses(), addresses())
    report(3, "take", "+" + word)
    claim("10.8.0.100/24" not in addresses() and "eth0:ephor" in addresses(), addresses())
    claim("found done" in report(4, "unpin") and "10.8.0.100" not in addresses(), addresses())
    report(5, "take", "=" + word)
    claim("10.8.0.100" not in addresses(), "a late line has brought the pin back")
    here("ip", "route", "del", "10.8.0.0/24")
    p.close()


def test_a_thousand_addresses_come_and_go(node):
    p = Program(node, "lease.sh")
    seq = acquire(p, V4)
    claim(addresses().count("eth0:ephor") == alive().count("10.10.") == 1000, "some are missing")
    held = V4
    while len(held) > 1:
        seq += 1
        p.send(guarded(seq, 1, "~" + V4[0]))
        before, held = len(held), p.line(f"held {seq} ").split()[5:]
        claim(V4[0] in held and len(held) < before, f"{len(held)} of {before}")
        claim(addresses().count("eth0:ephor") == len(held), "a release is confirmed too early")
    claim(alive().count("10.10.") == 1, "guards stay open")


def count_shared():
    return here("nft", "list set inet ephor1 shared4").stdout.count("10.10.")


def share(p, seq, wanted, epoch=1):
    date = uptime() + 10000
    p.send(f"hold {seq} {epoch} {BOOT} {date} {scripts.CAP_CS} " + " ".join(f"~{word}/{date}" for word in wanted),
           f"repeat {seq + 1} {epoch} {BOOT} {seq} {uptime() + 20000}",
           f"repeat {seq + 2} {epoch} {BOOT} {seq} {uptime() + 30000}")
    p.line(f"same {seq + 2} ")
    claim(count_shared() == sum("." in word for word in wanted) and "10.10." not in alive(), alive())
    claim(re.search(r"0\.0\.0\.0 timeout [45]m", alive()), alive())


def answers(address):
    probe = f"import socket; socket.create_connection(('{address}', 9), 0.2)"
    return "refused" in here(sys.executable, "-c", probe).stderr


def test_the_shell_takes_over_shared_guards_unless_they_have_expired(node):
    wanted = V4[:250] + V6[:1]
    old, new = Program(node, "lease.sh"), Program(SH, "lease.sh", "c2")
    acquire(old, wanted)
    share(old, 300, wanted)
    new.send(guarded(1, 2, words("~", wanted[1:])))
    new.holds(1, *wanted[1:])
    claim(count_shared() == 0 and "0.0.0.0" not in alive() and alive().count("expires") == 250, alive())
    share(old, 400, wanted[1:], 3)
    here("nft", "delete element inet ephor1 alive4 { 0.0.0.0 }")
    new.send(guarded(2, 4, words("~", wanted[1:])))
    new.holds(2)
    old.close()
    new.close()


def test_many_guards_share_a_token(node):
    wanted = V4[:250] + V6[:1]
    old, new = Program(node, "lease.sh"), Program(node, "lease.sh", "c2")
    here("ip", "link", "set", "lo", "up")
    acquire(old, wanted)
    share(old, 300, wanted)
    claim(answers("10.10.0.1") and answers("fd00::1:1"), "the token lets nothing pass")
    saved = here("nft", "list", "ruleset").stdout
    reloaded = subprocess.run(["ip", "netns", "exec", NS, "nft", "--check", "-f", "-"], input=saved, text=True,
                              capture_output=True, check=False)
    claim(reloaded.returncode == 0, reloaded.stderr)
    new.send(guarded(1, 2, words("~", wanted[1:])))
    new.holds(1, *wanted[1:])
    claim(count_shared() == 0 and "0.0.0.0" not in alive() and alive().count("10.10.") == 249, alive())
    share(new, 2, wanted[1:], 2)
    here("nft", "delete element inet ephor1 alive4 { 0.0.0.0 }; delete element inet ephor1 alive6 { :: }")
    claim(not answers("10.10.0.2") and not answers("fd00::1:1"), "they pass without the token")
    new.send(f"repeat 5 2 {BOOT} 2 {uptime() + 30000}")
    new.holds(5)
    old.close()
    new.close()


def test_many_ipv6_addresses_are_deleted_after_their_guards(node):
    """Their lifetimes are longer, since Linux renews them slowly."""
    p = Program(node, "lease.sh")
    acquire(p, V6, left=100, cap=110)
    claim(lifetime("fd00::1:1") > 3, addresses())
    # The kernel would take far longer than the deadline of the test.
    subprocess.run(["ip", "-n", NS, "addr", "change", "fd00::1:1/128", "dev", "eth0", "nodad", "valid_lft", "900",
                    "preferred_lft", "0"], check=True)
    p.process.stdin.close()
    wait_for("they are gone", lambda: "fd00::1:" not in addresses())
    claim(p.process.wait(60) == 0, "it failed")


def test_the_addresses_of_a_new_leader_are_not_deleted(node):
    old, new = Program(node, "lease.sh"), Program(node, "lease.sh", "c2")
    acquire(old, V6, left=200, cap=210)
    new.send(guarded(1, 2, words("~", V6)))
    new.holds(1, *V6)
    old.close()
    claim(old.process.wait(60) == 0 and addresses().count("fd00::1:") == len(V6), addresses())


def test_a_grant_that_fails_leaves_no_older_one(node):
    p = Program(node, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0/keep"))
    p.holds(1, "10.9.0.100@eth0")
    here("nft", "add table inet ephor1; add set inet ephor1 alive4 { type ether_addr; }")
    p.send(guarded(2, 1, "^10.9.0.100@eth0") + " +10.9.0.101@eth9")
    claim(p.any_line().startswith("guardless nftables does not work"), "it guards without its rules")
    claim(p.any_line() == "unable 2 10.9.0.101@eth9 Cannot find device", "a missing device is not reported")
    p.holds(2)
    claim("10.9.0.100" not in addresses(), addresses())
    p.close()


def test_only_a_valid_lease_is_announced_and_at_a_limited_rate(node):
    def announced():
        return int(re.search(r"packets (\d+)", scripts.peer("nft", "list", "ruleset").stdout)[1])
    scripts.make_peer()
    try:
        scripts.peer("nft", "table netdev t { chain c { type filter hook ingress device eth1 priority 0; "
                     "arp operation reply counter; }; }")
        p = Program(node, "lease.sh")
        seq = acquire(p, V4[:201])
        p.send(guarded(seq + 1, 1, words("~", V4[:200])) + f" ~{V4[200]}/{uptime() + 30}")
        p.line(f"held {seq + 1} ")
        wait_for("one lease ends", lambda: V4[200].split("@")[0] + " " not in alive())
        began = time.monotonic()
        p.send(f"announce {V4[200]} {V4[999]}", "announce " + " ".join(V4[:200]))
        wait_for("all are announced", lambda: announced() >= 200)
        claim(time.monotonic() - began > 0.35, "500 a second were exceeded")
        p.close()
        claim(announced() == 200, f"{announced()} were announced")
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_the_gate_limits_its_addresses(node):
    run_there("mkdir /run/ephor/etc && cp /etc/ld.so.cache /run/ephor/etc && mount --bind /run/ephor/etc /etc")
    p = Program([*node, "--gate"], "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0"))
    claim("ephor-gate.conf is missing" in p.line("forbidden 1 10.9.0.100@eth0 "), "no reason")
    p.close()
    lines = ["address 10.9.0.100 eth0 # web", "\\taddress \"fd00::5\" eth0", "#address 10.9.0.101 eth0",
             "address 10.9.0.102 eth0 more", "command 10.9.0.103 eth0", "address 10.9.0.104 eth1",
             "address \"10.9.0.105 eth0"]
    run_there("printf '" + "\\n".join(lines) + "' >/etc/ephor-gate.conf; chmod 644 /etc/ephor-gate.conf")
    p = Program([*node, "--gate"], "lease.sh")
    p.send(hold(1, 1, "+fd00::5@eth0 " + " ".join(f"+10.9.0.10{i}@eth0" for i in range(6))))
    claim(p.line("forbidden").endswith("has no line: address 10.9.0.101 eth0"), "no remedy")
    p.holds(1, "10.9.0.100@eth0", "fd00::5@eth0")
    run_there("chmod 666 /etc/ephor-gate.conf")
    p.send(hold(2, 1, "=10.9.0.100@eth0"))
    p.line("held 2")
    wait_for("an unsafe file allows nothing", lambda: (p.send(hold(3, 1, "=10.9.0.100@eth0")),
                                                       len(p.line("held 3").split()) == 5)[1])
    p.close()


def test_it_keeps_one_capability(node):
    p = Program(node, "lease.sh")
    with open(f"/proc/{p.process.pid}/status", encoding="ascii") as file:
        status = dict(line.split(":\t") for line in file.read().splitlines() if ":\t" in line)
    claim([int(status[key], 16) for key in ("CapPrm", "CapBnd", "NoNewPrivs")] == [1 << 12, 0, 1], status)
    p.close()


def test_a_controller_that_does_not_read_blocks_no_other(node):
    deaf, other = Program(node, "lease.sh"), Program(node, "lease.sh", "c2")
    seq = acquire(deaf, V4)
    for _ in range(12):  # The answers are several times what a pipe holds.
        deaf.send(guarded(seq + 1, 1, words("~", V4)))
    other.send(guarded(1, 2, words("~", V4)))
    other.holds(1, *V4)


PORT, PEER_KEY = 7490, "0123456789abcdef0123456789abcdef"


class Peer:
    """Another node, on the loopback interface of this one."""

    def __init__(self, name="n2"):
        def enter():
            with open(f"/run/netns/{NS}", "rb") as namespace:
                claim(ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0, "cannot enter the namespace")
            self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        here("ip", "link", "set", "lo", "up")
        thread = threading.Thread(target=enter)
        thread.start()
        thread.join()
        self.socket.bind(("127.0.0.1", 0))
        self.socket.settimeout(60)
        self.word = f"*{name},{self.socket.getsockname()[1]},127.0.0.1,{PEER_KEY}"

    def send(self, key, text):
        mac = hmac.digest(key.encode(), text.encode(), hashlib.sha256)[:16]
        self.socket.sendto(mac + text.encode(), ("127.0.0.1", PORT))

    def receive(self, key, pattern):
        """What is signed with another key, such as a test of the port, is skipped."""
        while True:
            data = self.socket.recv(2000)
            text = data[16:].decode()
            if data[:16] == hmac.digest(key.encode(), data[16:], hashlib.sha256)[:16] and re.search(pattern, text):
                return text

    def promise(self, key=PEER_KEY):
        """Answers the next request for addresses."""
        _, holder, own, rest = self.receive(PEER_KEY, "@").split(" ", 3)
        self.send(key, f"yes {own} {holder} {rest}")


def begin_to_promise(p, peer, epoch=1):
    p.send("key")
    key = p.line("key ").split()[1]
    p.send(hold(1, epoch, f"*n1,{PORT} {peer.word} %10.9.0.100@eth0/1"))
    p.line("held 1")
    peer.receive(PEER_KEY, r"^ask n1 n2 \d+ \d+$")
    return key


def test_it_promises_only_what_it_was_told_and_to_whom(node):
    p, peer = Program(node, "lease.sh"), Peer()
    key = begin_to_promise(p, peer)
    peer.send(PEER_KEY, "ask n2 n1 5 1 10.9.0.100@eth0")
    peer.send(key, "ask n3 n1 5 2 10.9.0.100@eth0")
    peer.send(key, "ask n2 n3 5 3 10.9.0.100@eth0")
    peer.send(key, "ask n2 n1 5 4 10.9.0.101@eth0 10.9.0.100@eth0")
    claim(peer.receive(key, "") == "yes n1 n2 5 4 10.9.0.100@eth0", "the first answer is another one")
    p.send(hold(2, 1, f"*n1,{PORT} {peer.word}"))
    p.line("promised n2")
    p.line("held 2")
    peer.send(key, "ask n2 n1 5 5 10.9.0.100@eth0")
    claim(peer.receive(key, "") == "yes n1 n2 5 5", "it goes on promising")
    p.close()


def test_it_promises_without_a_channel_until_another_session_leads(node):
    old, peer = Program(node, "lease.sh"), Peer()
    key = begin_to_promise(old, peer)
    new = Program(node, "lease.sh")
    while old.any_line() is not None:
        continue
    peer.send(key, "ask n2 n1 5 1 10.9.0.100@eth0")
    peer.receive(key, "^yes .*@")
    claim(begin_to_promise(new, peer, 2) == key, "the key has changed")
    claim(old.process.wait(60) == 0, "the earlier session has failed")
    new.send(hold(2, 2))
    new.close()


def test_it_needs_the_promises_of_all_partners(node):
    p, n2, n3 = Program(node, "lease.sh"), Peer(), Peer("n3")
    p.send(hold(1, 1, f"*n1,{PORT} {n2.word} {n3.word} ^10.9.0.100@eth0/{uptime() + 100}/900,1,2 "
                      f"^10.9.0.101@eth0/{uptime() + 100}/900,1"))
    p.holds(1, "10.9.0.100@eth0", "10.9.0.101@eth0")
    n3.promise(key=PEER_KEY[::-1])
    n2.promise()
    wait_for("one guard has expired", lambda: "10.9.0.100" not in alive())
    claim(re.search(r"10\.9\.0\.101 timeout [2-9]s", alive()), alive())
    n3.promise()
    p.send("clock")
    p.line("clock")
    claim("10.9.0.100" not in alive(), "a late promise has opened the guard")
    p.process.kill()
    p.close()


def test_a_flood_does_not_delay_lines(node):
    p, peer = Program(node, "lease.sh"), Peer()
    key = begin_to_promise(p, peer)
    begun = time.monotonic()
    for number in range(1, 20000):
        peer.send(key, f"ask n2 n1 5 {number} 10.9.0.100@eth0")
    p.send(hold(2, 1))
    count = 0
    while not (line := p.any_line()).startswith("held 2"):
        count += line == "promised n2"
    claim(0 < count <= 1000 * (2 + (time.monotonic() - begun) / 0.1), f"it has read {count}")
    p.close()


def test_release_removes_all_addresses_of_ephor(node):
    p = Program(node, "lease.sh")
    acquire(p, V4[:100])
    p.send(hold(200, 1, "+10.9.0.100@eth0/keep " + words("=", V4[:100])))
    p.held(200, "10.9.0.100")
    subprocess.run(["nsenter", f"--mount={scripts.MOUNTS}", f"--net=/run/netns/{NS}", node[0], "--release"], check=True)
    claim("eth0:ephor" not in addresses(), addresses())
    p.send(hold(201, 1, "+10.9.0.100@eth0"))
    p.holds(201, "10.9.0.100@eth0")
    p.close()


def test_a_change_of_the_gate_applies_to_the_next_line(node):
    run_there("mount -t tmpfs tmpfs /etc")
    p = Program([*node, "--gate"], "lease.sh")
    for seq in range(1, 7):
        allowed = f"10.9.0.{100 + seq % 2}"
        run_there(f"umask 022; echo address {allowed} eth0 '#' {'x' * seq} >/etc/ephor-gate.conf")
        p.send(guarded(seq, 1, "^10.9.0.100@eth0 ^10.9.0.101@eth0"))
        p.holds(seq, f"{allowed}@eth0")
    here("ip", "addr", "add", "10.9.0.102/32", "dev", "eth0")
    for seq, task in enumerate(("block", "pin", "take"), 7):
        p.send(hold(seq, 1, f"+10.9.0.102@eth0 &10.9.0.102@eth0/{task}"))
        claim("does not allow" in p.line(f"cutover {seq} "), f"{task} is not refused")
        claim("10.9.0.102" in addresses() and "ephor" not in addresses(), addresses())
        claim("10.9.0.102" not in here("nft", "list", "ruleset").stdout, "it is blocked")
    p.close()


if __name__ == "__main__":
    shared = {name: test for name, test in vars(scripts).items() if not OF_SHELL.search(name)}
    scripts.main({**shared, **globals()}, [[os.path.abspath("ephor-node")]])

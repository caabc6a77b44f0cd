#!/usr/bin/env python3
"""The programs that are sent to nodes, lease.sh and order.sh, spoken to line by line in a network
namespace of the test's own, under dash and under BusyBox' shell. Needs root; skipped otherwise."""
import contextlib
import itertools
import os
import pathlib
import re
import select
import signal
import shutil
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import HANG_S, Late, claim, run_cases, wait_for  # noqa: E402

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
NS = f"ephor-script-{os.getpid()}"
STATE = "/run/ephor"
PARTS = {"lease.sh": ["memory.sh", "lists.sh", "leader.sh", "addresses.sh", "guard.sh", "neighbours.sh", "ports.sh",
                      "nat.sh", "links.sh", "expiry.sh", "hold.sh", "renew.sh", "lease.sh"],  # as in actions/local.mk
         "order.sh": ["memory.sh", "limit.sh", "agent.sh", "role.sh", "order.sh"],
         "ready.sh": ["memory.sh", "limit.sh", "agent.sh", "bgp.sh", "ready.sh"],
         "check.sh": ["memory.sh", "limit.sh", "agent.sh", "host_figures.sh", "host.sh", "check.sh"]}
BOOT = open("/proc/sys/kernel/random/boot_id", encoding="ascii").read().strip()


def uptime():
    with open("/proc/uptime", encoding="ascii") as f:
        return int(f.read().split()[0].replace(".", ""))


def addresses():
    return subprocess.run(["ip", "-n", NS, "-o", "addr", "show"], capture_output=True, text=True,
                          check=True).stdout


class Program:
    """One of the scripts, running; every line that is waited for has a deadline."""

    sessions = 0

    def __init__(self, shell, script, controller="c1", session=None, cluster=None):
        # a mount namespace of its own keeps /run/ephor apart from the machine's
        self.process = subprocess.Popen(
            ["nsenter", f"--mount={MOUNTS}", f"--net=/run/netns/{NS}", *self.command(shell, script)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.buffer = b""
        self.is_native = script == "lease.sh" and shell[0].endswith("/ephor-node")
        if script == "lease.sh":
            Program.sessions += 1
            if cluster:
                self.send("cluster " + cluster)
            self.send(f"serve {controller} {session or Program.sessions}")
        self.ready = None if script == "ready.sh" else self.line("ready")

    def command(self, shell, script):
        if shell[0].endswith("/ephor-node"):  # test_node.py
            if script == "lease.sh":
                return [*shell, "ephor-lease"]
            shell = ["/bin/sh"]
        text = ""
        for part in PARTS[script]:
            with open(os.path.join(TOP, "actions", "scripts", part), encoding="utf-8") as f:
                text += f.read()
        return [*shell, "-c", text, "ephor-" + script.split(".")[0]]

    def send(self, *lines):
        self.process.stdin.write("".join(line + "\n" for line in lines).encode())
        self.process.stdin.flush()

    def any_line(self, seconds=HANG_S):
        end = time.monotonic() + seconds
        while b"\n" not in self.buffer:
            left = end - time.monotonic()
            if left <= 0 or not select.select([self.process.stdout], [], [], left)[0]:
                raise Late("no line came in time")
            piece = os.read(self.process.stdout.fileno(), 4096)
            if piece == b"":
                return None
            self.buffer += piece
        line, self.buffer = self.buffer.split(b"\n", 1)
        return line.decode()

    def line(self, begins, seconds=HANG_S):
        while True:
            line = self.any_line(seconds)
            claim(line is not None, f"it ended before '{begins}'")
            if line.startswith(begins):
                return line

    def held(self, seq, words):
        claim(words in self.line(f"held {seq}"), f"{words} is not held")

    def holds(self, seq, *words):
        """No more and no less."""
        line = self.line(f"held {seq}")
        claim(sorted(line.split()[5:]) == sorted(words), f"{line}, and not {words}")

    def outranked_after(self, begins, seq, why):
        self.line(begins)
        self.outranked(seq, why)

    def outranked(self, seq, why):
        line = self.any_line()
        claim(line.startswith(f"outranked {seq} ") and why in line, line)

    def close(self):
        """ephor-node closes its output, and goes on until its leases end."""
        self.process.stdin.close()
        try:
            while self.any_line() is not None:
                continue
            if not self.is_native:
                self.process.wait(HANG_S)
        except (Late, subprocess.TimeoutExpired):
            self.process.kill()
            self.process.wait()


# A lease outlasts every deadline of a test, unless its end is the point. These are hundredths of a second.
LONG_CS, CAP_CS = 30000, 30010


def hold(seq, epoch, words="", left=LONG_CS, boot=BOOT, cap=CAP_CS):
    return f"hold {seq} {epoch} {boot} {uptime() + left} {cap} {words}".rstrip()


def test_extend_never_creates(shell):
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "=10.9.0.100@eth0"))
    claim("10.9.0.100" not in p.line("held 1"), "an extending line created the address")
    p.close()


def test_acquire_extend_release(shell):
    p = Program(shell, "lease.sh")
    begun = uptime()
    p.send(hold(1, 1, "+10.9.0.100@eth0 +fd00::5@eth0"))
    line = p.line("held 1")
    claim("10.9.0.100@eth0" in line and "fd00::5@eth0" in line, line)
    claim("10.9.0.100/32" in addresses() and lifetime("10.9.0.100") <= LONG_CS // 100, addresses())
    claim(lifetime("10.9.0.100") * 100 + uptime() >= begun + LONG_CS - 200, f"it ends too early: {addresses()}")
    p.send(hold(2, 1, "=10.9.0.100@eth0"))
    line = p.line("held 2")
    claim("10.9.0.100@eth0" in line and "fd00" not in line, "what is not named has to go: " + line)
    p.send(hold(3, 1))
    claim("10.9.0" not in p.line("held 3") and "10.9.0.100" not in addresses(), "not released")
    p.close()


def test_the_kernel_ends_it_when_nobody_extends(shell):
    p = Program(shell, "lease.sh")
    date = hold_briefly(p, 1, "+", "10.9.0.100@eth0", left=210)
    p.close()
    claim("10.9.0.100" in addresses() or uptime() >= date - 100, "it went with the program")
    wait_for("the kernel ends it", lambda: "10.9.0.100" not in addresses())


def guarded(seq, epoch, words, left=LONG_CS, cap=CAP_CS):
    """A hold line whose words get a date each."""
    dated = " ".join(f"{word}/{uptime() + left}" for word in words.split())
    return f"hold {seq} {epoch} {BOOT} {uptime() + left} {cap} {dated}"


def hold_briefly(p, seq, sign, *names, left=60):
    """Grants a lease whose end a test waits for, and returns its date. On a busy machine the line may arrive after that
    date, which the node rightly refuses; then a longer lease follows."""
    for length in (left, 4 * left, 16 * left):
        date = uptime() + length
        p.send((hold if sign == "+" else guarded)(seq, 1, " ".join(sign + name for name in names), left=length))
        answer = p.line((f"held {seq} ", f"refused {seq} "))
        if sorted(answer.split()[5:]) == sorted(names):
            return date
        claim(uptime() > date - length * 3 // 4, f"the line came in time, and the answer is: {answer}")
        if sign == "~":
            p.send(guarded(seq, 1, " ".join("^" + name for name in names)))
            p.holds(seq, *names)
    raise Late(f"every line came too late: {answer}")


def kill_all():
    while pids := subprocess.check_output(["ip", "netns", "pids", NS]).split():
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)


def outlast_guards(*wanted):
    """The lease program would remove these addresses when their guards shut, and the kernel a few seconds later."""
    kill_all()
    for address in wanted:
        more = ["nodad", "preferred_lft", "0"] if ":" in address else ["preferred_lft", "900"]
        subprocess.run(["ip", "-n", NS, "addr", "change", address, "dev", "eth0", "valid_lft", "900", *more], check=True)


def expires_cs(address, name="alive4"):
    """What the kernel leaves an element of a set."""
    found = re.search(re.escape(address) + r" timeout \S+ expires (\w+)", elements(name))
    claim(found, f"{address} is not in {name}")
    units = {"h": 360000, "m": 6000, "s": 100, "ms": 0.1}
    return sum(int(number) * units[unit] for number, unit in re.findall(r"(\d+)([a-z]+)", found[1]))


def elements(name):
    """What is in a set of the guard, as nft tells it."""
    done = subprocess.run(["ip", "netns", "exec", NS, "nft", "list", "set", "inet", "ephor1", name],
                          capture_output=True, text=True, check=False)
    return done.stdout


def alive():
    return elements("alive4") + elements("alive6")


def test_a_guarded_address_is_alive_only_while_it_is_extended(shell):
    p = Program(shell, "lease.sh")
    claim(p.ready.split()[4] == "nft", p.ready)
    p.send(guarded(1, 1, "~10.9.0.100@eth0"))
    p.holds(1)  # an extension never creates
    begun = uptime()
    p.send(guarded(2, 1, "^10.9.0.100@eth0 ^fd00::5@eth0"))
    p.holds(2, "10.9.0.100@eth0", "fd00::5@eth0")
    claim("10.9.0.100" in str(alive()) and "fd00::5" in str(alive()), f"{alive()}")
    blocked_cs = expires_cs("10.9.0.100", "owned4")
    claim(blocked_cs < LONG_CS + 2400 and uptime() + blocked_cs > begun + LONG_CS + 1100, elements("owned4"))
    claim(lifetime("10.9.0.100") * 100 + uptime() > begun + LONG_CS + 50, "the address ends before its guard")
    hold_briefly(p, 3, "~", "10.9.0.100@eth0")
    wait_for("a release shuts the guard", lambda: "fd00::5" not in str(alive()))
    wait_for("the guard shuts", lambda: "10.9.0.100" not in str(alive()))
    p.send(guarded(4, 1, "~10.9.0.100@eth0"))
    p.holds(4)  # too late, so it is gone altogether
    claim("10.9.0.100" not in addresses(), "an address whose lease ended came back")
    p.close()


def peer(*command):
    return subprocess.run(["ip", "netns", "exec", NS + "p", *command], capture_output=True, text=True,
                          check=False)


def make_peer():
    """Two wires to another machine, which believes that the address is on both."""
    subprocess.run(["ip", "netns", "add", NS + "p"], check=True)
    for args in (["link", "set", "eth1", "netns", NS + "p"],
                 ["link", "add", "eth5", "type", "veth", "peer", "name", "eth6", "netns", NS + "p"],
                 ["addr", "add", "10.8.0.1/24", "dev", "eth5"], ["link", "set", "eth5", "up"],
                 ["addr", "add", "fd00::1/64", "dev", "eth0", "nodad"]):
        subprocess.run(["ip", "-n", NS, *args], check=True)
    for args in (["link", "set", "eth1", "up"], ["link", "set", "eth6", "up"],
                 ["addr", "add", "10.9.0.2/24", "dev", "eth1"],
                 ["addr", "add", "fd00::2/64", "dev", "eth1", "nodad"],
                 ["addr", "add", "10.8.0.2/24", "dev", "eth6"]):
        subprocess.run(["ip", "-n", NS + "p", *args], check=True)


WAYS = (("eth1", "10.9.0.100"), ("eth6", "10.9.0.100"), ("eth1", "fd00::5"))


def answers():
    """On which ways the other machine gets an answer, and learns who has the address."""
    got = []
    for device, address in WAYS:
        if device == "eth6":
            peer("ip", "route", "replace", "10.9.0.100", "dev", "eth6")
        peer("ip", "neigh", "flush", "dev", device)
        done = peer("ping", "-c", "1", "-W", "0.3", "-I", device, address)
        known = "lladdr" in peer("ip", "neigh", "show", address, "dev", device).stdout
        if done.returncode == 0 or known:
            got.append((device, address, done.returncode == 0, known))
        peer("ip", "route", "del", "10.9.0.100")
    return got


def peer_has(*addresses_there):
    for address in addresses_there:
        subprocess.run(["ip", "-n", NS + "p", "addr", "add", address, "dev", "eth1",
                        *(["nodad"] if ":" in address else [])], check=True)


def exchange(p, seq, line):
    """Returns the reports that precede the answer to a hold line, and what is held."""
    p.send(line)
    told = []
    while not (answer := p.any_line()).startswith(f"held {seq} "):
        told.append(answer)
    return told, answer.split()[5:]


def told_and_held(p, make):
    """Hold lines, as a leader says them, until one answers that something is taken, or held."""
    answers = (exchange(p, seq, make(seq)) for seq in itertools.count(10))
    return wait_for("it reports whether the address is taken", lambda: any(answer := next(answers)) and answer)


def test_what_somebody_answers_for_is_not_taken(shell):
    make_peer()
    try:
        peer_has("10.9.0.100/32", "fd00::5/128")
        mac = peer("cat", "/sys/class/net/eth1/address").stdout.strip()
        p = Program(shell, "lease.sh")
        for word in ("?+10.9.0.100@eth0/keep", "?^10.9.0.100@eth0", "?+fd00::5@eth0"):
            told, held = told_and_held(
                p, lambda seq, word=word: (guarded if "^" in word else hold)(seq, 1, word))
            claim(told == [f"taken {word[2:].split('/')[0]} {mac}"] and held == [], f"{told} {held}")
        claim("10.9.0.100" not in addresses() and "fd00::5" not in addresses(), addresses())
        # unless it answers for everybody: the router
        subprocess.run(["ip", "-n", NS, "route", "add", "default", "via", "10.9.0.2"], check=True)
        told, held = told_and_held(p, lambda seq: hold(seq, 1, "?+10.9.0.100@eth0"))
        claim(told == [] and held == ["10.9.0.100@eth0"], f"{told} {held}")
        p.close()
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_who_else_has_an_address_is_told_after_it_was_taken(shell):
    """Nobody waits for that, and an entry from when another node had it proves nothing."""
    make_peer()
    try:
        mac = peer("cat", "/sys/class/net/eth1/address").stdout.strip()
        subprocess.run(["ip", "-n", NS, "neigh", "replace", "10.9.0.101", "lladdr", "02:00:00:00:00:99", "dev",
                        "eth0", "nud", "reachable"], check=True)
        peer_has("10.9.0.100/32")
        p = Program(shell, "lease.sh")
        p.send(guarded(1, 1, "^10.9.0.100@eth0 ^10.9.0.101@eth0"))
        p.holds(1, "10.9.0.100@eth0", "10.9.0.101@eth0")
        told = wait_for("it reports that another machine has it, too",
                        lambda: exchange(p, 2, guarded(2, 1, "~10.9.0.100@eth0 ~10.9.0.101@eth0"))[0])
        claim(told == [f"contested 10.9.0.100@eth0 {mac}"], told)
        p.close()
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_asking_who_has_an_address_holds_nothing_up(shell):
    make_peer()
    try:
        p = Program(shell, "lease.sh")
        p.send(hold(1, 1, "+10.9.0.101@eth0 ?+10.9.0.100@eth0 ?+fd00::5@eth0"))
        p.holds(1, "10.9.0.101@eth0")

        def are_all_held():
            told, held = exchange(p, 2, hold(2, 1, "=10.9.0.101@eth0 ?+10.9.0.100@eth0 ?+fd00::5@eth0"))
            claim(told == [], f"{told}")
            return len(held) == 3
        wait_for("all are held", are_all_held)
        p.close()
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_nobody_sees_an_address_behind_a_guard_that_is_shut(shell):
    make_peer()
    try:
        p = Program(shell, "lease.sh")
        p.send(guarded(1, 1, "^10.9.0.100@eth0 ^fd00::5@eth0"))
        p.holds(1, "10.9.0.100@eth0", "fd00::5@eth0")
        wait_for("all ways are open", lambda: len(answers()) == len(WAYS))
        claim(all(pings and known for _, _, pings, known in answers()), f"{answers()}")
        hold_briefly(p, 2, "~", "10.9.0.100@eth0", "fd00::5@eth0")
        outlast_guards(*VIPS)
        wait_for("the guard shuts", lambda: "expires" not in alive())
        got = answers()
        claim("10.9.0.100" in addresses() and "fd00::5" in addresses(), "there is nothing to guard")
        claim(got == [], f"it answers behind its guard: {got}")
        for chain in ("guard-in", "guard-out"):  # as for a VRF, which they do not see
            claim(here("nft", "flush", "chain", "inet", "ephor1", chain).returncode == 0, "no chain " + chain)
        got = answers() + answers_here(*VIPS)
        claim(got == [], f"in a VRF it answers behind its guard: {got}")
        p.close()
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def here(*command):
    """On the node."""
    return subprocess.run(["ip", "netns", "exec", NS, *command], capture_output=True, text=True, check=False)


def answers_here(*wanted):
    return [a for a in wanted if here("ping", "-c", "1", "-W", "0.3", a).returncode == 0]


VIPS = ("10.9.0.100", "fd00::5")


def test_links_may_have_the_same_address(shell):
    """One of a link alone, such as fe80::1 as gateway of each VLAN. Each comes, goes and is guarded by itself."""
    def reached():
        return [dev for dev in ("eth1", "eth6") if peer("ping", "-c", "1", "-W", "0.5", f"fe80::1%{dev}").returncode == 0]
    make_peer()
    try:
        p = Program(shell, "lease.sh")
        p.send(guarded(1, 1, "^fe80::1@eth0 ^fe80::1@eth5"))
        p.holds(1, "fe80::1@eth0", "fe80::1@eth5")
        wait_for("both are reached", lambda: reached() == ["eth1", "eth6"])
        p.send(guarded(2, 1, "~fe80::1@eth0"))
        p.holds(2, "fe80::1@eth0")
        claim(reached() == ["eth1"], f"reached on {reached()}")
        hold_briefly(p, 3, "~", "fe80::1@eth0")
        outlast_guards("fe80::1")
        wait_for("the guard shuts", lambda: not reached())
        claim("fe80::1/128" in addresses(), "there was nothing to guard")
        p.close()
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_networks_that_come_and_go_are_reported(shell):
    p = Program(shell, "lease.sh")
    reports = [""]

    def latest():
        p.send("clock")
        while not (line := p.any_line()).startswith("clock"):
            reports.extend([line] * line.startswith("links"))
        return reports[-1]
    p.send("links eth0")
    wait_for("the first report", latest)
    try:
        here("ip", "route", "add", "10.31.0.0/24", "dev", "eth0", "proto", "dhcp", "scope", "link")
        wait_for("a route of a network manager", lambda: "10.31.0.0/24" in latest())
    finally:
        here("ip", "route", "del", "10.31.0.0/24")
    wait_for("the end of that route", lambda: "10.31.0.0/24" not in latest())
    p.close()


def test_clients_on_the_node_meet_the_guard_too(shell):
    subprocess.run(["ip", "-n", NS, "link", "set", "lo", "up"], check=True)
    p = Program(shell, "lease.sh")
    p.send(guarded(1, 1, "^10.9.0.100@eth0 ^fd00::5@eth0"))
    p.holds(1, "10.9.0.100@eth0", "fd00::5@eth0")
    claim(answers_here(*VIPS) == [*VIPS], "it does not answer them at all")
    hold_briefly(p, 2, "~", "10.9.0.100@eth0", "fd00::5@eth0")
    outlast_guards(*VIPS)
    wait_for("the guard shuts", lambda: "expires" not in alive())
    got = answers_here(*VIPS, "10.9.0.1")
    claim("10.9.0.100" in addresses() and "fd00::5" in addresses(), "there is nothing to guard")
    claim(got == ["10.9.0.1"], f"it answers behind its guard: {got}")
    p.close()


def test_a_guard_of_an_earlier_version_gets_these_rules(shell):
    """While it holds, and without a gap."""
    p = Program(shell, "lease.sh")
    p.send(guarded(1, 1, "^10.9.0.100@eth0"))
    p.holds(1, "10.9.0.100@eth0")
    p.send("clock")
    p.line("clock")  # what comes behind the answer is done
    rules = here("nft", "list", "chain", "inet", "ephor1", "guard-in").stdout
    here("nft", "insert rule inet ephor1 guard-in iif lo accept; insert rule inet ephor1 guard-out oif lo accept")
    claim(here("nft", "list", "chain", "inet", "ephor1", "guard-in").stdout != rules, "nothing to renew")
    another = Program(shell, "lease.sh", controller="c2")
    another.send(guarded(1, 2, "~10.9.0.100@eth0"))
    another.holds(1, "10.9.0.100@eth0")
    another.send("clock")
    another.line("clock")
    claim(here("nft", "list", "chain", "inet", "ephor1", "guard-in").stdout == rules, "the old rules stay")
    claim("10.9.0.100" in alive(), "the lease is gone")
    for program in (p, another):
        program.close()


def test_the_node_connects_to_nobody_from_its_address(shell):
    """Also when its own address came later, and where it has none."""
    def ip(*words):
        return subprocess.run(["ip", "-n", NS, *words], capture_output=True, text=True, check=True).stdout
    ip("addr", "del", "10.9.0.1/24", "dev", "eth0")
    ip("link", "add", "eth7", "type", "veth", "peer", "name", "eth8")
    ip("link", "set", "eth8", "up")
    ip("link", "set", "eth7", "up")
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0 +10.9.0.101@eth7/keep +fd00::5@eth0 +fd00::6@eth0/keep"))
    p.holds(1, "10.9.0.100@eth0", "10.9.0.101@eth7", "fd00::5@eth0", "fd00::6@eth0")
    ip("addr", "add", "10.9.0.1/24", "dev", "eth0")
    ip("addr", "add", "fd00::1/64", "dev", "eth0", "nodad")
    for words in (("10.7.0.0/24", "dev", "eth7"), ("default", "via", "10.9.0.2"),
                  ("fd01::/64", "via", "fd00::2")):
        ip("route", "add", *words)
    for to, own in (("10.9.0.2", "10.9.0.1"), ("10.7.0.1", "10.9.0.1"), ("10.1.1.1", "10.9.0.1"),
                    ("fd00::4", "fd00::1"), ("fd01::1", "fd00::1")):
        got = ip("route", "get", to)
        claim(f" src {own} " in got, f"to {to}: {got}")
    claim("10.9.0.101/32 scope host" in addresses(), addresses())
    here("sh", "-c", "echo 3 >/proc/sys/net/ipv4/conf/eth7/arp_ignore")  # none of that scope would be found
    p.send(hold(2, 1), hold(3, 1, "+10.9.0.101@eth7"))
    p.holds(3, "10.9.0.101@eth7")
    claim("10.9.0.101/32 scope global" in addresses(), addresses())
    p.close()


def test_a_node_belongs_to_one_cluster(shell):
    """A second one changes nothing there, whatever its epoch, until somebody hands the node over."""
    first = Program(shell, "lease.sh", cluster="aa11 prod")
    first.send(hold(1, 5, "+10.9.0.100@eth0"))
    first.holds(1, "10.9.0.100@eth0")
    claim(order(shell, 5, 20, "true", cluster="aa11") == ["exit 0"], "an order of its cluster")
    second = Program(shell, "lease.sh", cluster="bb22 a test", controller="c2")
    second.send("clock", hold(1, 9))
    why = f"it belongs to cluster prod; hand it over there: echo bb22 >{STATE}/handover"
    second.outranked_after("clock", 1, why)
    claim("10.9.0.100" in addresses(), "the second cluster took the address of the first one away")
    claim(order(shell, 9, 1, "true", cluster="bb22") == ["refused it belongs to cluster prod"], "an order")
    first.send(hold(2, 5, "=10.9.0.100@eth0"))
    first.holds(2, "10.9.0.100@eth0")

    run_there(why.split(": ")[1])
    second.send("clock", hold(2, 1, "+10.9.0.101@eth0"))
    claim(second.any_line() == "claimed ", "it does not say that it was handed over")
    claim(second.any_line().endswith(f"{BOOT} 0"), "the epoch of the other cluster counts")
    second.holds(2, "10.9.0.101@eth0")
    first.send(hold(3, 6, "+10.9.0.100@eth0"))
    claim(first.any_line().startswith("claimed it belongs to cluster a test; "), "the first one is not told")
    first.outranked(3, "it belongs to cluster a test")
    claim(order(shell, 1, 1, "true", cluster="bb22") == ["exit 0"], "orders of the other cluster count")
    run_there(f"! test -e {STATE}/handover")
    for program in (first, second):
        program.close()


def test_clusters_may_have_controllers_of_the_same_name(shell):
    """Often that of the machine."""
    first = Program(shell, "lease.sh", cluster="aa11 prod")
    second = Program(shell, "lease.sh", cluster="bb22 test")
    first.send("clock")
    claim(first.any_line().startswith("clock "), "a shell of another cluster was ended")
    again = Program(shell, "lease.sh", cluster="bb22 test")
    claim(second.any_line() is None, "the older session goes on")
    for program in (first, again):
        program.close()


def test_controllers_of_an_earlier_version_are_obeyed_by_epoch(shell):
    new, old = Program(shell, "lease.sh", cluster="aa11 prod"), Program(shell, "lease.sh", controller="c2")
    for epoch, program in ((1, old), (2, new), (3, old), (4, new)):
        program.send(hold(epoch, epoch, "+10.9.0.100@eth0"))
        program.holds(epoch, "10.9.0.100@eth0")
    claim(order(shell, 4, 20, "true") == ["exit 0"], "an order without a cluster")
    for program in (new, old):
        program.close()


def test_a_file_freezes_a_node(shell):
    p = Program(shell, "lease.sh")
    run_there(f"echo disk swap >{STATE}/freeze")
    p.send("clock", hold(1, 1))
    claim(p.any_line() == "frozen disk swap", "it does not say that it is frozen")
    claim(p.any_line().startswith("clock ") and p.any_line().startswith("held 1"), "told again")
    another = Program(shell, "lease.sh", controller="c2")
    order = Program(shell, "order.sh")
    order.send(f"1 {BOOT} {uptime() + 500} 1 web 5 1", "true")
    claim("frozen" in order.line("refused"), "an order is carried out on a frozen node")
    run_there(f"rm {STATE}/freeze")
    p.send("clock")
    claim(p.any_line() == "thawed", "it does not say that it is no longer frozen")
    for program in (p, another, order):
        program.close()


def run_there(command):
    subprocess.run(["nsenter", f"--mount={MOUNTS}", "sh", "-c", command], check=True)


def test_the_guard_is_opened_before_an_address_comes(shell):
    p = Program(shell, "lease.sh")
    subprocess.run(["ip", "-n", NS, "addr", "add", "10.9.0.101/24", "dev", "eth0"], check=True)
    p.send(guarded(1, 1, "!10.9.0.100@eth0 !10.9.0.101@eth0 !fd00::5@eth0"))
    p.holds(1)
    claim("10.9.0.100" in alive() and "fd00::5" in alive(), f"not opened: {alive()}")
    claim("10.9.0.101" not in alive(), "opened for what somebody else has put there")
    claim("10.9.0.100" not in addresses(), "it is not to be there yet")
    hold_briefly(p, 2, "^", "10.9.0.100@eth0")
    wait_for("its lease ends, not that for which the guard was opened",
             lambda: "10.9.0.100" not in alive())
    p.send(guarded(3, 1, "^10.9.0.100@eth0 ^fd00::5@eth0"))  # that was open a line ago
    p.holds(3, "10.9.0.100@eth0", "fd00::5@eth0")
    p.send(hold(4, 1))
    p.holds(4)
    p.close()


def test_a_guard_is_opened_only_for_what_is_gone(shell):
    """What was held here before may still be there for a while, behind the guard that is shut."""
    p = Program(shell, "lease.sh")
    date = hold_briefly(p, 1, "^", "10.9.0.100@eth0")
    kill_all()
    is_left = uptime() < date  # Otherwise the program has deleted it.
    p = Program(shell, "lease.sh")
    wait_for("the guard shuts", lambda: "10.9.0.100" not in alive())
    claim("10.9.0.100" in addresses() or uptime() > date + 100 or not is_left, "the address ends behind the guard, not before")
    p.send(guarded(2, 1, "!10.9.0.100@eth0"))
    p.holds(2)
    claim("10.9.0.100" in alive() and "10.9.0.100" not in addresses(), f"{alive()} {addresses()}")
    subprocess.run(["ip", "-n", NS, "addr", "add", "10.9.0.100/24", "dev", "eth0"], check=True)  # by hand
    p.send(guarded(3, 1, "^10.9.0.100@eth0"))
    claim(p.line("foreign ") == "foreign 3 10.9.0.100@eth0", "it takes what somebody else has put there")
    p.holds(3)
    claim("valid_lft forever" in addresses().split("10.9.0.100/24")[1], addresses())
    subprocess.run(["ip", "-n", NS, "addr", "del", "10.9.0.100/24", "dev", "eth0"], check=True)
    p.close()


def test_a_guard_that_is_flushed_is_noticed(shell):
    p = Program(shell, "lease.sh")
    p.send(guarded(1, 1, "^10.9.0.100@eth0 ^10.9.0.101@eth0"))
    p.holds(1, "10.9.0.100@eth0", "10.9.0.101@eth0")
    subprocess.run(["ip", "netns", "exec", NS, "nft", "flush", "ruleset"], check=True)
    p.send(guarded(2, 1, "~10.9.0.100@eth0 ~10.9.0.101@eth0"))
    p.holds(2, *(["10.9.0.100@eth0", "10.9.0.101@eth0"] if p.is_native else []))  # Only ephor-node restores it.
    p.send(guarded(3, 1, "^10.9.0.100@eth0"))
    p.holds(3, "10.9.0.100@eth0")
    claim("10.9.0.100" in str(alive()), f"{alive()}")
    # one that ran out takes no other with it
    p.send(guarded(4, 1, "~10.9.0.100@eth0 ^10.9.0.101@eth0"))
    p.holds(4, "10.9.0.100@eth0", "10.9.0.101@eth0")
    subprocess.run(["ip", "netns", "exec", NS, "nft", "delete", "element", "inet", "ephor1",
                    "alive4", "{ 10.9.0.101 }"], check=True)
    p.send(guarded(5, 1, "~10.9.0.100@eth0 ~10.9.0.101@eth0"))
    p.holds(5, "10.9.0.100@eth0")
    # and bare again: nothing of the guard stands in its way
    p.send(hold(6, 1, "+10.9.0.100@eth0"))
    p.holds(6, "10.9.0.100@eth0")
    claim("10.9.0.100" not in elements("owned4"), "a bare address is still owned by the guard")
    p.send(hold(7, 1))
    p.holds(7)
    p.close()


def lifetime(address):
    """Seconds that the kernel leaves it; 0: it is not there."""
    found = re.search(re.escape(address) + r"/.*valid_lft (\d+)sec", addresses())
    return int(found.group(1)) if found else 0


def test_what_somebody_takes_away_is_noticed_soon(shell):
    p = Program(shell, "lease.sh")
    if p.is_native:  # Otherwise it would restore the address.
        run_there(f"touch {STATE}/freeze")
    p.send(guarded(1, 1, "^10.9.0.100@eth0 ^fd00::5@eth0"))
    p.holds(1, "10.9.0.100@eth0", "fd00::5@eth0")
    p.send(guarded(2, 1, "~10.9.0.100@eth0 ~fd00::5@eth0"))
    p.holds(2, "10.9.0.100@eth0", "fd00::5@eth0")
    subprocess.run(["ip", "-n", NS, "addr", "del", "10.9.0.100/32", "dev", "eth0"], check=True)
    removed = uptime()

    def is_noticed():
        sent = uptime()
        is_held = "10.9.0.100@eth0" in exchange(p, 3, guarded(3, 1, "~10.9.0.100@eth0 ~fd00::5@eth0"))[1]
        claim(not is_held or sent < removed + 500, "a line that was sent 5 s after the removal confirms the address")
        return not is_held
    wait_for("the removal is noticed", is_noticed)
    claim("10.9.0.100" not in addresses() and "fd00::5" in addresses(), addresses())
    p.close()


def test_a_busy_node_answers_first(shell):
    p = Program(shell, "lease.sh")
    with open(f"/proc/{p.process.pid}/stat", encoding="ascii") as f:
        nice = int(f.read().rsplit(")", 1)[1].split()[16])
    claim(nice <= -19, f"it has to wait for others: nice {nice}")
    p.close()


def test_the_sshd_of_a_standing_shell_goes_first_as_well(shell):
    class BehindSshd(Program):
        def command(self, shell, script):
            return ["sh", "-c", 'printf sshd >/proc/$$/comm; "$@"; exit', "sh", *super().command(shell, script)]
    p = BehindSshd(shell, "lease.sh")
    nice = os.getpriority(os.PRIO_PROCESS, p.process.pid)
    claim(nice == -19, f"a new leader's first line has to wait for others: nice {nice}")
    claim(os.sched_getscheduler(p.process.pid) & os.SCHED_RESET_ON_FORK, "commands inherit the priority")
    p.close()


def test_the_sshd_above_sudo_goes_first_as_well(shell):
    class BehindSudo(Program):
        def command(self, shell, script):
            parent = ["sh", "-c", 'printf "$0" >/proc/$$/comm; "$@"; exit']
            return [*parent, "sshd", *parent, "sudo", *super().command(shell, script)]
    p = BehindSudo(shell, "lease.sh")
    nice = os.getpriority(os.PRIO_PROCESS, p.process.pid)
    claim(nice == -19, f"with sudo, lines have to wait for others: nice {nice}")
    p.close()


def test_what_is_kept_stays_until_a_line_comes_without_it(shell):
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "=10.9.0.100@eth0/keep =fd00::5@eth0/keep"))
    p.holds(1)  # an extension never creates
    p.send(hold(2, 1, "+10.9.0.100@eth0/keep +fd00::5@eth0/keep", left=-10))
    claim("too late" in p.line("refused 2"), "a late line creates what never ends")
    p.send(hold(3, 1, "+10.9.0.100@eth0/keep +fd00::5@eth0/keep"))
    p.holds(3, "10.9.0.100@eth0", "fd00::5@eth0")
    p.close()
    claim(min(lifetime("10.9.0.100"), lifetime("fd00::5")) > 3e9, addresses())
    p = Program(shell, "lease.sh")
    p.send(hold(1, 2, "=10.9.0.100@eth0/keep =fd00::5@eth0/keep"))
    p.holds(1, "10.9.0.100@eth0", "fd00::5@eth0")
    p.send(hold(2, 2, "=fd00::5@eth0/keep"))
    p.holds(2, "fd00::5@eth0")
    p.send(hold(3, 2))
    p.holds(3)
    claim("10.9.0.100" not in addresses() and "fd00::5" not in addresses(), addresses())
    p.close()


def test_what_is_kept_gets_a_lease_and_back(shell):
    p = Program(shell, "lease.sh")
    for seq, sign, end in ((1, "+", "/keep"), (2, "^", ""), (3, "+", "/keep"), (4, "+", ""),
                           (5, "+", "/keep")):
        p.send((guarded if sign == "^" else hold)(seq, 1, f"{sign}10.9.0.100@eth0{end}"))
        p.holds(seq, "10.9.0.100@eth0")
        claim((lifetime("10.9.0.100") > 3e9) == (end != ""), f"{seq}: {addresses()}")
        claim(("10.9.0.100" in alive()) == (sign == "^"), f"{seq}: {alive()}")
    p.close()


def test_what_is_kept_does_not_need_a_second_left(shell):
    p = Program(shell, "lease.sh")

    def is_held():
        date = uptime() + 95
        p.send(f"hold 1 1 {BOOT} {date} 310 +10.9.0.100@eth0/keep ^10.9.0.101@eth0/{date}")
        return "10.9.0.100@eth0" in p.line(("held 1", "refused 1"))
    wait_for("a line with less than a second left is accepted", is_held)
    p.close()


def test_a_new_grant_that_fails_leaves_no_older_one(shell):
    """Or what was kept would be taken for leased, and go on for ever."""
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0/keep"))
    p.holds(1, "10.9.0.100@eth0")
    run_there("mount --bind /bin/false $(readlink -f /usr/sbin/nft)")
    try:
        p.send(guarded(2, 1, "^10.9.0.100@eth0"))
        claim(p.any_line().startswith("guardless"), "it guards without nft")
        p.holds(2)
        claim("10.9.0.100" not in addresses(), addresses())
    finally:
        run_there("umount --lazy $(readlink -f /usr/sbin/nft)")
    p.close()


def test_late_wrong_or_old_lines_change_nothing(shell):
    p = Program(shell, "lease.sh")
    p.send(hold(1, 5, "+10.9.0.100@eth0"))
    p.line("held 1")
    before = "10.9.0.100/32" in addresses()
    for seq, line, why in (
            (3, hold(3, 5, "=10.9.0.100@eth0", left=50), "too late"),
            (4, hold(4, 5, "+10.9.0.101@eth0", left=-500), "too late"),
            (5, hold(5, 5, "+10.9.0.101@eth0", left=2 * CAP_CS), "too far ahead"),
            (6, hold(6, 5, "+10.9.0.101@eth0", boot="another"), "was restarted"),
            (7, "hold 7 x y z", "malformed"),
            (8, f"hold 8 5 {BOOT} 1$(id) 310 +10.9.0.101@eth0", "malformed")):
        p.send(line)
        answer = p.line(f"refused {seq}")
        claim(why in answer, f"{line}: {answer}")
    p.send(hold(9, 4))
    p.outranked(9, "5 epoch 4 is old")
    claim(before and "10.9.0.101" not in addresses(), addresses())
    p.close()


def test_a_delayed_line_cannot_bring_it_back(shell):
    p = Program(shell, "lease.sh")
    delayed = hold(2, 1, "=10.9.0.100@eth0", left=150)
    hold_briefly(p, 1, "+", "10.9.0.100@eth0", left=150)
    wait_for("the kernel ends it", lambda: "10.9.0.100" not in addresses())
    p.send(delayed)
    claim("too late" in p.line("refused 2"), "it was not refused")
    claim("10.9.0.100" not in addresses(), "a delayed line brought the address back")
    p.close()


def test_foreign_addresses_are_left_alone(shell):
    subprocess.run(["ip", "-n", NS, "addr", "add", "10.9.0.77/32", "dev", "eth0"], check=True)
    p = Program(shell, "lease.sh")
    for seq, end in ((1, ""), (2, "/keep")):
        p.send(hold(seq, 1, "+10.9.0.77@eth0" + end))
        claim("10.9.0.77@eth0" in p.line(f"foreign {seq}"), "not told")
        claim("10.9.0.77" not in p.line(f"held {seq}"), "taken over")
    p.send(hold(3, 1))
    p.line("held 3")
    claim("10.9.0.77/32 scope global eth0\\       valid_lft forever" in addresses(), addresses())
    p.close()


def test_foreign_addresses_are_no_release(shell):
    by_hand = ["ip", "-n", NS, "addr", "add", "10.9.0.100/24", "dev", "eth0"]
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0"))
    p.holds(1, "10.9.0.100@eth0")
    subprocess.run(by_hand, check=True)
    p.send(hold(2, 1, "-10.9.0.100@eth0 -10.9.0.101@eth0", left=-500))  # late, which does not matter
    claim(p.line("foreign") == "foreign 2 10.9.0.100@eth0", "it is taken for released")
    p.holds(2)
    claim("10.9.0.100/24" in addresses() and "10.9.0.100/32" not in addresses(), addresses())
    by_hand[4] = "del"
    subprocess.run(by_hand, check=True)
    p.send(hold(3, 1, "-10.9.0.100@eth0"))
    claim(p.any_line().startswith("held 3 "), "what is gone is taken for foreign")
    p.close()


def test_words_are_never_evaluated(shell):
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "+$(touch${IFS}/run/ephor/pwned)@eth0 +10.9.0.100@eth0;reboot +`id`@x"))
    claim("10.9.0.100" not in p.line("held 1"), "a malformed word was taken")
    p.send("announce $(touch${IFS}/run/ephor/pwned)@eth0", "nonsense")
    p.line("error malformed")
    p.line("error unknown")
    seen = subprocess.run(["nsenter", f"--mount={MOUNTS}", "ls", STATE], capture_output=True,
                          text=True, check=True).stdout
    claim("pwned" not in seen, "a word was evaluated")
    p.close()


def test_a_newer_session_ends_the_older_of_its_controller(shell):
    other = Program(shell, "lease.sh", "c2")
    first = Program(shell, "lease.sh")
    second = Program(shell, "lease.sh")
    claim(first.any_line() is None, "the older session goes on")
    second.send(hold(1, 1))
    second.line("held 1")
    other.send("clock")
    claim(other.line("clock").split()[2:] == [BOOT, "1"], "another controller's session is over")
    for p in (first, second, other):
        p.close()


def test_a_new_epoch_takes_the_word(shell):
    old, new = Program(shell, "lease.sh", "c1"), Program(shell, "lease.sh", "c2")
    old.send(hold(1, 3, "+10.9.0.100@eth0"))
    old.held(1, "10.9.0.100@eth0")
    new.send(hold(1, 4, "=10.9.0.100@eth0"))
    new.held(1, "10.9.0.100@eth0")  # the holder stays, whoever leads
    old.send(hold(2, 3), hold(3, 3, "+10.9.0.101@eth0"))
    old.outranked(2, "4 epoch 3 is old")
    old.outranked(3, "4 epoch 3 is old")
    claim("10.9.0.100/32" in addresses() and "10.9.0.101" not in addresses(), addresses())
    old.send(hold(4, 5, "=10.9.0.100@eth0"))  # it leads again, in the same shell
    old.held(4, "10.9.0.100@eth0")
    new.send(hold(2, 4))
    new.outranked(2, "5 epoch 4 is old")
    old.close()
    new.close()


def test_an_epoch_belongs_to_one_controller(shell):
    first, second = Program(shell, "lease.sh", "c1"), Program(shell, "lease.sh", "c2")
    first.send(hold(1, 3, "+10.9.0.100@eth0"))
    first.held(1, "10.9.0.100@eth0")
    second.send(hold(1, 3))
    second.outranked(1, "3 c1 leads in epoch 3")
    claim("10.9.0.100/32" in addresses(), "an equal epoch of another controller was obeyed")
    first.close()
    second.close()


def test_within_an_epoch_the_latest_session_has_the_word(shell):
    late = Program(shell, "lease.sh", session=500)
    late.send(hold(1, 3, "+10.9.0.100@eth0"))
    late.held(1, "10.9.0.100@eth0")
    late.close()
    early = Program(shell, "lease.sh", session=400)  # started late, asked for early
    early.send(hold(1, 3))
    early.outranked(1, "3 a later session of c1")
    claim("10.9.0.100/32" in addresses(), "an earlier session was obeyed")
    again = Program(shell, "lease.sh", session=501)
    again.send(hold(1, 3, "=10.9.0.100@eth0"))
    again.held(1, "10.9.0.100@eth0")
    again.send(hold(2, 4, "=10.9.0.100@eth0"))
    again.held(2, "10.9.0.100@eth0")
    reborn = Program(shell, "lease.sh", session=3)  # after a boot numbers begin anew, and epochs do not
    reborn.send(hold(1, 5, "=10.9.0.100@eth0"))
    reborn.held(1, "10.9.0.100@eth0")
    for p in (early, again, reborn):
        p.close()


def test_what_was_remembered_is_read_as_it_was(shell):
    """By a version that knew epochs alone, and after half a write."""
    for word, epoch in (("", "7"), ("6 c9 1", "7"), ("x y z", "7"), ("7", "7")):
        subprocess.run(["nsenter", f"--mount={MOUNTS}", "sh", "-c",
                        f"echo '{word}' >{STATE}/word; echo {epoch} >{STATE}/epoch"], check=True)
        p = Program(shell, "lease.sh")
        claim(p.ready.split()[3] == "7", f"'{word}': {p.ready}")
        p.send(hold(1, 6), hold(2, 7))
        p.outranked(1, "7 epoch 6 is old")
        p.line("held 2")
        p.close()


def test_who_does_not_say_its_name_has_no_word(shell):
    for name in ("$(id)", "c1 c2", "../x", ""):
        try:
            Program(shell, "lease.sh", controller=name)
        except AssertionError as e:
            claim("ended before" in str(e), str(e))
        else:
            raise AssertionError(f"'{name}' was served")


def replace_arping(script):
    subprocess.run(["nsenter", f"--mount={MOUNTS}", "sh", "-c",
                    f"cat >{STATE}/arping && chmod 755 {STATE}/arping && "
                    f"mount --bind {STATE}/arping $(readlink -f $(command -v arping))"],
                   input=f"#!/bin/sh\n{script}\n", text=True, check=True)


def test_another_arping_is_not_used(shell):
    """Debian has two packages: to the program of the other one these options mean other things."""
    if "busybox" in shell:
        return
    make_peer()
    try:
        replace_arping("echo 'ARPing 2.23, by Thomas Habets <thomas@habets.se>' >&2; exit 1")
        hide("busybox")
        peer("ip", "neigh", "replace", "10.9.0.100", "lladdr", "02:00:00:00:00:99", "dev", "eth1", "nud", "reachable")
        p = Program(shell, "lease.sh")
        p.send(hold(1, 1, "+10.9.0.100@eth0"))
        p.holds(1, "10.9.0.100@eth0")
        wait_for("the neighbour knows the new holder",
                 lambda: "02:00:00:00:00:99" not in peer("ip", "neigh", "show", "to", "10.9.0.100").stdout)
        p.close()
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_chains_have_no_reserved_names(shell):
    """nft 0.9.8 of Debian 11 refuses "in" and "out"; no keyword has a hyphen."""
    del shell
    with open(os.path.join(TOP, "actions", "scripts", "guard.sh"), encoding="utf-8") as f:
        names = re.findall(r"^ +chain (\S+) {", f.read(), re.MULTILINE)
    claim(names and all("-" in name for name in names), str(names))


def test_only_what_is_held_is_announced(shell):
    if "busybox" in shell:  # it runs the arping that it has inside
        return
    replace_arping(f'[ "$1" = -V ] && echo iputils || echo "$@" >>{STATE}/announced')
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0"), "announce 10.9.0.101@eth0", "announce 10.9.0.100@eth0")
    p.line("held 1")

    def announced():
        return subprocess.run(["nsenter", f"--mount={MOUNTS}", "cat", STATE + "/announced"],
                              capture_output=True, text=True, check=False).stdout
    wait_for(lambda: f"two announcements: {announced()}", lambda: announced().count("10.9.0.100") >= 2)
    claim("10.9.0.101" not in announced(), "it announced an address that is not here")
    p.close()


def hide(*programs):
    """From everybody in the test's mount namespace."""
    for program in programs:
        subprocess.run(["nsenter", f"--mount={MOUNTS}", "sh", "-c",
                        f"mount --bind /dev/null $(readlink -f $(command -v {program}))"], check=True)


def test_who_knew_another_holder_learns_the_new_one(shell):
    """With whatever the node has to tell it, and it keeps what it was told of others for good."""
    def ip(*words):
        return subprocess.run(["ip", "-n", *words], capture_output=True, text=True, check=True).stdout

    def known():
        return [ip(NS + "p", "neigh", "show", "to", vip, "dev", "eth1") for vip in vips]
    vips = ("10.9.0.100", "fd00::5")
    busybox = "busybox" in shell  # its shell has arping and ping inside
    make_peer()
    try:
        here("sh", "-c", "echo 1 >/proc/sys/net/ipv6/conf/eth0/forwarding")
        ip(NS, "neigh", "add", "10.9.0.77", "lladdr", "02:00:00:00:00:77", "dev", "eth0")
        mac = ip(NS, "-o", "link", "show", "eth0").split("link/ether ")[1].split()[0]
        for hidden in ((), ("perl",)) if busybox else ((), ("arping", "busybox"), ("perl",)):
            hide(*hidden)
            subprocess.run(["ip", "netns", "exec", NS, "ping", "-c", "1", "-w", "10", "fd00::2"],
                           capture_output=True, check=True)
            for vip in vips:
                ip(NS + "p", "neigh", "replace", vip, "lladdr", "02:00:00:00:00:99", "dev", "eth1",
                   "nud", "reachable")
            p = Program(shell, "lease.sh")
            p.send(hold(1, 1, "+10.9.0.100@eth0 +fd00::5@eth0"))
            p.held(1, "fd00::5@eth0")
            wait_for(f"the other machine learns it without {hidden}",
                     lambda: all(mac in entry for entry in known()))
            claim("perl" in hidden or " router " in known()[1], f"it is not known as a router: {known()}")
            p.send(hold(2, 1))
            p.holds(2)
            p.close()
        claim("PERMANENT" in ip(NS, "neigh", "show", "to", "10.9.0.77"), "the node forgot another")
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_a_router_that_knew_nobody_learns_it_too(shell):
    """Announcements for all teach it nothing new; what it is asked does."""
    busybox = "busybox" in shell
    make_peer()
    try:
        subprocess.run(["ip", "-n", NS, "route", "add", "default", "via", "10.9.0.2"], check=True)
        for hidden in ((),) if busybox else ((), ("arping", "busybox")):
            hide(*hidden)
            peer("ip", "neigh", "flush", "to", "10.9.0.100")
            p = Program(shell, "lease.sh")
            p.send(hold(1, 1, "+10.9.0.100@eth0"))
            p.holds(1, "10.9.0.100@eth0")
            wait_for(f"the router knows it without {hidden}",
                     lambda: "lladdr" in peer("ip", "neigh", "show", "to", "10.9.0.100").stdout)
            p.send(hold(2, 1))
            p.holds(2)
            p.close()
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_a_release_is_not_confirmed_blindly(shell):
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0"))
    p.line("held 1")
    path = os.path.realpath("/usr/sbin/ip")
    subprocess.run(["nsenter", f"--mount={MOUNTS}", "sh", "-c",
                    "printf '#!/bin/sh\\nexit 2\\n' >/run/ephor/broken && "
                    f"chmod 755 /run/ephor/broken && mount --bind /run/ephor/broken {path}"],
                   check=True)
    p.send(hold(2, 1))
    line = p.any_line()
    claim(line.startswith("refused 2 the addresses cannot be listed"), line)
    p.close()


def order(shell, epoch, number, *argv, until=3000, timeout=600, key="web", cluster=""):
    p = Program(shell, "order.sh")
    claim(p.ready.endswith(" cluster"), p.ready)
    p.send(f"{epoch} {BOOT} {uptime() + until} {number} {key} {timeout} {len(argv)} 0 {cluster}".rstrip(), *argv)
    lines = []
    while True:
        line = p.any_line()
        if line is None:
            break
        lines.append(line)
    p.close()
    return lines


def test_an_order_is_done_once(shell):
    count = ["sh", "-c", "echo x >>/run/ephor/count; echo said it; exit 3"]
    claim(order(shell, 1, 10, *count) == ["| said it", "exit 3"], "the first time")
    claim(order(shell, 1, 10, *count) == ["exit 3"], "the second time tells the first")
    claim("newer order" in order(shell, 1, 9, *count)[0], "an older order was not refused")
    seen = subprocess.run(["nsenter", f"--mount={MOUNTS}", "cat", STATE + "/count"],
                          capture_output=True, text=True, check=True).stdout
    claim(seen == "x\n", f"it was done {len(seen.split())} times")


def test_a_start_that_goes_on_is_spared(shell):
    web = f"web{os.getpid()}"  # Other tests start processes for "web" at the same time.

    def restart(number, kind, seconds=600, key=web):
        command = f"setsid sleep {seconds} >/dev/null 2>&1 & echo $!; until grep -qs sleep /proc/$!/comm; do [ -e /proc/$! ] || break; done"
        return order(shell, 1, number, "sh", "-c", command, cluster=f"aa11 {kind}", key=key)
    pids = []
    try:
        pids.append(int(restart(10, "spare 300")[0][2:]))
        lines = restart(11, "spare 300")
        claim(lines == [f"starting process {pids[0]} (sleep)"], f"the start was interrupted: {lines}")
        pids.append(int(restart(12, "")[0][2:]))
        pids.append(int(restart(13, "spare 0")[0][2:]))
        pids.append(int(restart(10, "spare 300", key="mail")[0][2:]))
        os.kill(pids[2], signal.SIGKILL)
        # The leftovers of earlier starts and the other service remain.
        wait_for("the process has ended", lambda: not is_running(pids[2]))
        lines = order(shell, 1, 14, "true", cluster="aa11 spare 300", key=web)
        claim(lines == ["exit 0"], f"a start that has ended was spared: {lines}")
    finally:
        for pid in filter(is_running, pids):
            os.kill(pid, signal.SIGKILL)


def test_the_unit_of_a_start_is_found_in_its_script(_):
    """The process has another environment, as behind sudo, and only its control group tells whose it is."""
    source = (pathlib.Path(__file__).resolve().parents[2] / "actions/scripts/order.sh").read_text(encoding="ascii")
    functions = source[source.index("list_names() {"):source.index("# Older processes")].replace("/proc/", "$PWD/")
    with tempfile.TemporaryDirectory() as folder:
        os.mkdir(f"{folder}/7")
        for name, text in (("7/environ", ""), ("7/cgroup", "0::/system.slice/shop-app.service\n"),
                           ("fix", "#!/bin/sh\nsystemctl restart shop-app.service\n"), ("other", "#!/bin/sh\n")):
            with open(f"{folder}/{name}", "w", encoding="ascii") as file:
                file.write(text)
        for words, status in ("web sudo ./fix", 0), ("web ./other", 1), ("shop-app ./other", 0):
            done = subprocess.run(["sh", "-c", f"{functions}\nkey=web names=$(list_names {words}); belongs_to_service 7"],
                                  cwd=folder, check=False)
            claim(done.returncode == status, f"{words}: exit {done.returncode}")


def is_running(pid):
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
            return ") Z " not in file.read()
    except OSError:
        return False


def test_a_command_knows_that_its_order_overlaps_the_previous_one(shell):
    show = ("sh", "-c", "echo ${EPHOR_ORDER_OVERLAPS:-no}")
    delayed = Program(shell, "order.sh")
    wait_for("the clock advances", lambda: uptime() > int(delayed.ready.split()[1]))
    claim(order(shell, 1, 10, *show) == ["| no", "exit 0"], "the first order")
    delayed.send(f"1 {BOOT} {uptime() + 3000} 11 web 5 3", *show)
    claim([delayed.any_line(), delayed.any_line()] == ["| yes", "exit 0"], "the delayed order")
    delayed.close()
    claim(order(shell, 1, 12, *show) == ["| no", "exit 0"], "the next order")


def test_a_rejoin_behind_sudo_fails_if_its_order_overlaps(shell):
    """Like sudo, "env -i" clears the environment."""
    wrapped = ("env", "-i", "echo", "rejoin")
    first, second = Program(shell, "order.sh"), Program(shell, "order.sh")
    wait_for("the clock advances", lambda: uptime() > int(second.ready.split()[1]))
    claim(order(shell, 1, 10, *wrapped) == ["| rejoin", "exit 0"], "the first order")
    for number, delayed, words, end in ((11, first, wrapped, "exit 1"), (12, second, wrapped[2:], "exit 0")):
        delayed.send(f"1 {BOOT} {uptime() + 3000} {number} web 5 {len(words)}", *words)
        lines = [delayed.any_line(), delayed.any_line()]
        claim(lines[1] == end, f"{words}: {lines}")
        delayed.close()


def test_a_restored_log_numbers_its_orders_anew(shell):
    claim(order(shell, 1, 10, "true") == ["exit 0"], "the first time")
    claim(order(shell, 100, 10, "false") == ["exit 0"], "it was done again for the next leader")
    claim(order(shell, 1001, 10, "false") == ["exit 1"], "the same number of a restored log")
    claim(order(shell, 2001, 9, "true") == ["exit 0"], "a lower number of a restored log")
    claim("newer order" in order(shell, 2002, 8, "true")[0], "an older order was not refused")


def test_orders_are_dated_and_checked(shell):
    claim(order(shell, 1, 11, "true", until=-10) == ["late"], "a late order")
    claim(order(shell, 1, 11, "true") == ["exit 0"], "refusal must not use up the order")
    p = Program(shell, "lease.sh")
    p.send(hold(1, 7))
    p.line("held 1")
    p.close()
    claim(order(shell, 1, 12, "true")[0].startswith("outranked 7 epoch 1 is old"), "an old epoch")
    claim("was restarted" in order_with_boot(shell), "another boot")


def order_with_boot(shell):
    p = Program(shell, "order.sh")
    p.send(f"9 other {uptime() + 3000} 13 web 5 1", "true")
    line = p.any_line()
    p.close()
    return line


def test_arguments_stay_arguments(shell):
    lines = order(shell, 1, 20, "printf", "<%s>\\n", "two words", "$(id)", "'", "*")
    claim(lines == ["| <two words>", "| <$(id)>", "| <'>", "| <*>", "exit 0"], str(lines))


def test_a_service_gets_the_usual_umask(shell):
    lines = order(shell, 1, 20, "sh", "-c", "umask")
    claim(lines == ["| 0022", "exit 0"], str(lines))


def test_an_order_has_a_limit(shell):
    lines = order(shell, 1, 21, "sleep", "600", timeout=1)
    claim(lines == ["exit 124"], str(lines))


def each_timeout():
    """Makes each installed implementation the node's timeout(1) in turn, and yields its path."""
    run_there("mount -t tmpfs tmpfs /usr/local/bin")
    for path in ("/usr/bin/timeout", shutil.which("busybox"), "/usr/lib/cargo/bin/coreutils/timeout"):
        if path and os.path.exists(path):
            run_there(f"ln -sf {path} /usr/local/bin/timeout")
            yield path


def is_locked(name):
    """A lock shows whether any process that has inherited it still lives."""
    return subprocess.run(["nsenter", f"--mount={MOUNTS}", "flock", "-n", f"{STATE}/{name}", "true"],
                          check=False).returncode != 0


def with_children(name):
    """The command exits with 0 at SIGTERM. One of its children ignores that signal, one has its own group, and one has its
    own session, as under su, with an orphan in it."""
    return ["/bin/sh", "-c", f"exec 5>{STATE}/{name}; flock 5; trap 'exit 0' TERM; sleep 600 & "
            "(trap '' TERM; exec sleep 600) & /usr/bin/timeout 600 sleep 600 & "
            "setsid sh -c '(sleep 600 &); sleep 600' & wait"]


def test_nothing_of_an_order_outlasts_its_limit(shell):
    for number, timeout in enumerate(each_timeout(), 1):
        lines = order(shell, 1, number, *with_children(number), timeout=1)
        claim(not is_locked(number), f"with {timeout}, a part of the command goes on")
        claim(lines == ["exit 124"], f"{timeout}: {lines}")


def test_no_worker_of_an_order_escapes(shell):
    """One worker has only a second thread left. Others are begun, each in its own session, until the very end."""
    threads = "import ctypes as c, threading as t; t.Timer(600, int).start(); c.CDLL(None).pthread_exit(0)"
    start = (f"exec 5>{STATE}/start; flock 5; trap '' TERM; {sys.executable} -c '{threads}' & "
             "while :; do setsid sleep 600 & sleep 0.01; done")
    claim(order(shell, 1, 1, "sh", "-c", start, timeout=1) == ["exit 124"], "no limit")
    claim(not is_locked("start"), "a worker goes on")


def test_a_daemon_outlasts_the_limit_of_a_later_order(shell):
    for number, timeout in enumerate(each_timeout(), 1):
        start = f"exec 5>{STATE}/{number}; flock 5; sleep 60 >/dev/null 2>&1 &"
        claim(order(shell, 1, 2 * number, "sh", "-c", start) == ["exit 0"], f"{timeout}: the start failed")
        claim(order(shell, 1, 2 * number + 1, "sleep", "600", timeout=1) == ["exit 124"], f"{timeout}: no limit")
        claim(is_locked(number), f"with {timeout}, the daemon has ended")


def order_without_signals(shell, number, *argv, timeout=600, kind=""):
    """The shell cannot signal the processes of the command, as if they ran under sudo."""
    p = Program(["setpriv", "--bounding-set=-kill", *shell], "order.sh")
    p.send(f"1 {BOOT} {uptime() + 3000} {number} web {timeout} {len(argv)} 0 c {kind}".rstrip(), *argv)
    lines = list(iter(p.any_line, None))
    p.close()
    return lines


def test_a_stop_fails_while_a_start_goes_on(shell):
    as_other = "setpriv --reuid=64200 --regid=64200 --clear-groups"
    start = f"exec 5>{STATE}/start; flock 5; {as_other} sleep 600 & echo $! >{STATE}/pid; wait"
    claim(order_without_signals(shell, 1, "sh", "-c", start, timeout=1) == ["exit 124"], "no limit")
    claim(is_locked("start"), "the start has ended")
    lines = order_without_signals(shell, 2, "true", kind="ends")
    claim(lines[-1] == "exit 1" and "an earlier command still runs" in lines[0], str(lines))
    stop = f"echo x >>{STATE}/stops; {as_other} kill -9 $(cat {STATE}/pid) 2>/dev/null; flock {STATE}/start true"
    claim(order_without_signals(shell, 3, "sh", "-c", stop, kind="ends") == ["exit 0"], "the stop has failed")
    run_there(f"test $(wc -l <{STATE}/stops) = 2")  # The start could have succeeded just behind the first one.


def test_a_command_can_be_interrupted(shell):
    for number, timeout in enumerate(each_timeout(), 1):
        lines = order(shell, 1, number, "/bin/sh", "-c", "trap 'exit 7' INT; kill -INT $$")
        claim(lines == ["exit 7"], f"{timeout}: {lines}")


def test_a_daemon_left_behind_does_not_hold_us_up(shell):
    lines = order(shell, 1, 22, "sh", "-c", "sleep 600 & echo started")
    claim(lines == ["| started", "exit 0"], str(lines))


def test_much_output_is_cut(shell):
    lines = order(shell, 1, 23, "sh", "-c", "yes some text | head -n 100000")
    claim(len(lines) <= 21 and lines[-1] == "exit 0", f"{len(lines)} lines")


def set_up():
    subprocess.run(["ip", "netns", "add", NS], check=True)
    for args in (["link", "add", "eth0", "type", "veth", "peer", "name", "eth1"],
                 ["link", "set", "eth1", "up"], ["link", "set", "eth0", "up"],
                 ["addr", "add", "10.9.0.1/24", "dev", "eth0"]):
        subprocess.run(["ip", "-n", NS, *args], check=True)
    holder = subprocess.Popen(["unshare", "--mount", "sh", "-c",
                               "mount -t tmpfs tmpfs /run/ephor && echo up && exec sleep 600"],
                              stdout=subprocess.PIPE)
    claim(holder.stdout.readline() == b"up\n", "no mount namespace")
    return holder


@contextlib.contextmanager
def new_node(shell):
    global MOUNTS
    holder = set_up()
    MOUNTS = f"/proc/{holder.pid}/ns/mnt"
    try:
        yield shell
    finally:
        kill_all()  # Some wait for the end of a lease.
        holder.kill()
        holder.wait()
        subprocess.run(["ip", "netns", "del", NS], check=False)


def main(tests, shells=None, each=new_node):
    needs.require("ip", "nft", "arping", "ps")
    if os.geteuid() != 0 or subprocess.run(["ip", "netns", "add", NS + "x"], check=False,
                                           stderr=subprocess.DEVNULL).returncode != 0:
        print("SKIPPED: needs root and network namespaces")
        sys.exit(needs.EXIT_SKIP)
    subprocess.run(["ip", "netns", "del", NS + "x"], check=True)
    os.makedirs(STATE, exist_ok=True)  # it stays: tests that run beside this one mount over it, too
    shells = shells or [["/bin/sh"], *([["busybox", "sh"]] if needs.have("busybox") else [])]
    run_cases(tests, each=each, variants={os.path.basename(shell[0]): shell for shell in shells})


if __name__ == "__main__":
    main(globals())

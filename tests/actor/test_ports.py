#!/usr/bin/env python3
"""Ports that follow a lease, and addresses on "lo", with the shell script and with ephor-node. See test_scripts.py; run
it from the build directory."""
import contextlib
import ctypes
import os
import re
import socket
import subprocess
import sys

sys.dont_write_bytecode = True
import test_gate as gate  # noqa: E402
import test_scripts as scripts  # noqa: E402
from test_scripts import (BOOT, NS, Program, addresses, claim, guarded, here, hold, peer, uptime,  # noqa: E402
                          wait_for)

SH, NODE = ["/bin/sh"], [os.path.abspath("ephor-node")]
NAME = "127.200.0.1@lo"
PORTS = f"ports {NAME}/61000/80/80,443/10.8.0.0/28,fd00::3/128"
ALL = {(host, port) for host in ("10.9.0.1", "fd00::1") for port in (80, 61000)}


def socket_in(namespace, family):
    setns = ctypes.CDLL(None).setns
    with open("/proc/self/ns/net", "rb") as own, open(f"/run/netns/{namespace}", "rb") as other:
        claim(setns(other.fileno(), 0) == 0, f"cannot enter {namespace}")
        made = socket.socket(family)
        setns(own.fileno(), 0)
    made.settimeout(60)
    return made


def connect(host, port, namespace=NS + "p"):
    client = socket_in(namespace, socket.AF_INET6 if ":" in host else socket.AF_INET)
    try:
        client.connect((host, port))
        return client
    except (ConnectionRefusedError, ConnectionResetError):  # The lease may end during the handshake.
        return None


def reached():
    return {way for way in ALL if connect(*way)}


@contextlib.contextmanager
def service():
    scripts.make_peer()
    here("ip", "link", "set", "lo", "up")
    try:
        with socket_in(NS, socket.AF_INET6) as server:
            server.bind(("::", 80))
            server.listen(1000)
            peer("ip", "neigh", "add", "fd00::1", "dev", "eth1", "lladdr",
                 here("cat", "/sys/class/net/eth0/address").stdout.strip())
            here("ip", "neigh", "add", "fd00::2", "dev", "eth0", "lladdr",
                 peer("cat", "/sys/class/net/eth1/address").stdout.strip())
            yield server
    finally:
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def rules():
    text = here("nft", "--terse", "list", "table", "inet", "ephor1-ports").stdout
    return sorted(re.findall(r"\t(?:chain|set) [^}]*", text))


def test_ports_are_open_exactly_while_the_lease_lasts(shell):
    with service() as server:
        p = Program(shell, "lease.sh")
        p.send(PORTS, guarded(1, 1, f"!{NAME}"))
        claim(p.any_line() == f"ports {NAME}", "the rules are not confirmed")
        p.holds(1)
        claim(not reached(), "they are open before the address has come")
        p.send(guarded(2, 1, f"^{NAME}"), "resident", guarded(3, 1, f"~{NAME}"))
        p.holds(3, NAME)
        client, (accepted, _) = connect("10.9.0.1", 80), server.accept()
        claim(reached() == ALL, f"only {reached()} are open")
        scripts.hold_briefly(p, 4, "~", NAME, left=25)
        p.process.kill()
        wait_for("the kernel closes them", lambda: not reached())
        accepted.send(b"late")
        client.send(b"hello")
        with contextlib.suppress(ConnectionResetError):
            claim(False, f"an old connection has received {client.recv(4)}")
        claim(connect("10.8.0.1", 80) and connect("10.9.0.1", 80, NS), "an exempt source or the node is blocked")
        claim(not connect("10.8.0.1", 61000), "the probe port has an exemption")

        p = Program(shell, "lease.sh")
        p.send(PORTS, guarded(1, 1, f"~{NAME}"))
        p.holds(1)
        claim(not reached(), "an extension has opened them again")
        here("nft", "flush", "ruleset")
        p.send(guarded(2, 1, f"^{NAME}"))
        p.holds(2, NAME)
        claim(reached() == ALL, "the rules were not restored")
        p.send(hold(3, 1))
        p.holds(3)
        claim(not reached(), "the release was confirmed while they were open")
        p.close()


def test_the_other_program_takes_them_over(shell):
    old, new = Program(shell, "lease.sh"), Program(SH if shell == NODE else NODE, "lease.sh", "c2")
    old.send(PORTS, guarded(1, 1, f"^{NAME}"))
    old.holds(1, NAME)
    before = rules()
    new.send(PORTS, guarded(1, 2, f"~{NAME}"))
    said = new.any_line()
    claim(said == f"ports {NAME}", said)
    new.holds(1, NAME)
    old.send("ports", hold(2, 1))
    old.line("outranked 2")
    claim(rules() == before and len(before) == 9, f"{before}\n{rules()}")
    listed = here("nft", "list", "ruleset")
    claim("61000 timeout" in listed.stdout, f"they were closed: {listed.stdout}")
    old.send(hold(3, 3))
    old.holds(3)
    claim(not rules(), "the rules stay although the leader names no ports")
    old.close()
    new.close()


def test_the_gate_and_the_syntax_limit_them(shell):
    lines = ("port 61000", "port '80' # web", "port 443 444", "port 25")
    if shell == NODE:
        scripts.run_there("mount -t tmpfs tmpfs /etc")
        gate.write("/etc/ephor-gate.conf", "\n".join(lines))
    else:
        gate.install(shell, *lines)
    p = Program([*NODE, "--gate"], "lease.sh") if shell == NODE else gate.lease(shell)
    malformed = [NAME + end for end in ("", "/0/0//", "/0/0/25", "/x/0/25/", "/0/0/25;/", "/0/0/25/cafe",
                                        "/0/0/25/10.0.0.0/8;")]
    p.send(" ".join([PORTS, "fd00::5@eth0/0/0/25/", "10.9.0.7@eth0/61000/22//", *malformed]), hold(1, 1))
    said = [p.any_line() for _ in range(3 + len(malformed))]
    p.holds(1)
    claim(said.count("error malformed ports") == len(malformed) and "ports fd00::5@eth0" in said, f"{said}")
    claim(re.findall(r"has no line: port (\d+)", str(said)) == ["443", "22"], f"{said}")
    p.close()
    claim("elements = { 25 }" in here("nft", "list", "ruleset").stdout, "other ports are guarded")


def test_an_address_ends_with_its_lease(shell):
    p = Program(shell, "lease.sh")
    words = "~10.7.0.1@lo/{0} ~fd07::1@lo/{0} ~10.7.0.2@lo/{1} ~10.9.0.100@eth0/{0}"

    def shorten():
        """The kernel keeps the long lifetimes of the first line. Returns the date, unless a line came too late."""
        distant = uptime() + 20000
        p.send(hold(1, 1, words.replace("~", "^").format(distant, distant)))
        p.line("held 1")
        begun = uptime()
        p.send(f"hold 2 1 {BOOT} {begun + 20} {scripts.CAP_CS} {words.format(begun + 20, distant)}",
               f"repeat 3 1 {BOOT} 2 {begun + 45}")
        is_whole = p.line(("held 2", "refused 2")).count("@") == 4
        return p.line(("same 3", "held 3", "refused 3")).startswith("same") and is_whole and begun + 45
    date = wait_for("short leases", shorten)
    p.process.stdin.close()
    wait_for("they are deleted", lambda: not re.search("10.7.0.1|fd07::1|10.9.0.100", addresses()))
    claim(uptime() >= date, "they were deleted during their leases")
    claim("10.7.0.2" in addresses(), addresses())
    p.process.kill()


if __name__ == "__main__":
    scripts.main(globals(), [SH, NODE, *([["busybox", "sh"]] if scripts.needs.have("busybox") else [])])

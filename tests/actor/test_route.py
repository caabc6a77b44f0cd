#!/usr/bin/env python3
"""The provider that ships with Ephor, etc/providers/route, on "this machine": a network namespace of
the test's own, under dash and under BusyBox' shell. Needs root; skipped otherwise. How it reaches a
router over SSH is a scenario of the lab."""
import contextlib
import os
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from test_scripts import NS, TOP, claim, main  # noqa: E402

NODES = {"n1": "10.9.1.1", "n-2": "10.9.1.2"}


def ip(*args):
    return subprocess.run(["ip", "-n", NS, *args], capture_output=True, text=True,
                          check=True).stdout.strip()


class Route:
    """Asks the program as ephord does."""

    def __init__(self, shell, vip="192.0.2.7", **params):
        self.shell = shell
        self.vip = vip
        self.params = {f"EPHOR_PARAM_{name}": value for name, value in params.items()}

    def ask(self, verb, node, status=0, epoch=""):
        env = {"PATH": os.environ["PATH"], "LC_ALL": "C", "EPHOR_VIP": self.vip, "EPHOR_EPOCH": str(epoch),
               "EPHOR_NODE": node, "EPHOR_NODE_ADDRESS": NODES.get(node, node), **self.params}
        done = subprocess.run(["ip", "netns", "exec", NS, *self.shell,
                               os.path.join(TOP, "etc", "providers", "route"), verb],
                              env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=60, check=False)
        claim(done.returncode == status, f"{verb} on {node}: exit {done.returncode}, not {status}: "
              f"{done.stdout}{done.stderr}")
        return done.stderr

    def leads(self, words):
        family = "-6" if ":" in self.vip else "-4"
        there = ip(family, "route", "show", self.vip)
        claim(words in there if words else there == "", f"'{there}', and not '{words}'")


def test_the_newest_place_counts(shell):
    route = Route(shell)
    route.ask("status", "n1", 7)
    for node in ("n1", "n1", "n-2"):
        route.ask("acquire", node)
        route.ask("status", node)
        route.leads(f"via {NODES[node]} ")
    route.ask("status", "n1", 7)
    route.ask("release", "n1")  # late: it is n-2's by now
    route.leads("via 10.9.1.2 ")
    route.ask("release", "n-2")
    route.ask("release", "n-2")
    route.leads("")


def test_an_older_epoch_is_refused(shell):
    with tempfile.TemporaryDirectory() as folder:
        route = Route(shell, epoch_dir=f"{folder}/epochs")
        route.ask("acquire", "n1", epoch=1000000000900)
        route.ask("acquire", "n-2", epoch=2000000000007)
        route.ask("acquire", "n-2", epoch=2000000000007)
        said = route.ask("acquire", "n1", 1, epoch=1000000000900)
        claim("1000000000900 is older than 2000000000007" in said, said)
        route.ask("release", "n-2", 1, epoch=2000000000006)
        route.leads("via 10.9.1.2 ")
        Route(shell, "192.0.2.8", epoch_dir=f"{folder}/epochs").ask("acquire", "n1", epoch=5)
        said = Route(shell, epoch_dir=f"{folder}/epochs", via_n1="10.8.0.1").ask("acquire", "n1", 1, epoch=3 * 10 ** 12)
        claim("unreachable" in said or "invalid gateway" in said, said)
        route = Route(shell, epoch_dir=f"{folder}/epochs/192.0.2.8/no-folder")
        route.ask("acquire", "n1", epoch=1)  # a router that cannot store it still gets the route
        route.leads("via 10.9.1.1 ")
        claim("epoch_dir" in Route(shell, epoch_dir="/a b").ask("acquire", "n1", 1, epoch=1), "blanks")


def test_other_families(shell):
    route = Route(shell, "2001:DB8::7", via_n1="fd00::1", via_n_2="FD00::2")
    route.ask("acquire", "n1")
    route.leads("via fd00::1 ")
    route.ask("acquire", "n-2")
    route.ask("status", "n-2")  # in capitals or not
    route.ask("status", "n1", 7)
    route.leads("via fd00::2 ")
    route.ask("release", "n-2")
    route.leads("")
    if "busybox" in shell:  # whose ip cannot do that
        return
    route = Route(shell, via_n1="fd00::1")
    route.ask("acquire", "n1")
    route.ask("status", "n1")
    route.leads("via inet6 fd00::1 ")


def test_what_cannot_be_is_told(shell):
    claim("params.via_web1" in Route(shell).ask("acquire", "web1", 1), "a name is no next hop")
    claim("params.via_n1" in Route(shell, "2001:db8::7").ask("acquire", "n1", 1), "nor is IPv4")
    claim("10.9.1.1;reboot" in Route(shell, via_n1="10.9.1.1;reboot").ask("acquire", "n1", 1), "")
    claim("'start'" in Route(shell).ask("start", "n1", 1), "it knows no such verb")
    said = Route(shell, via_n1="10.8.0.1").ask("acquire", "n1", 1)  # nobody knows the way there
    claim("unreachable" in said or "invalid gateway" in said, said)
    claim("secret_file" in Route(shell, router="root@192.0.2.1").ask("status", "n1", 1), "no key")


def set_up():
    subprocess.run(["ip", "netns", "add", NS], check=True)
    ip("link", "add", "eth0", "type", "veth", "peer", "name", "eth1")
    ip("link", "set", "eth1", "up")
    ip("addr", "add", "10.9.1.254/24", "dev", "eth0")
    ip("addr", "add", "fd00::fe/64", "dev", "eth0", "nodad")
    ip("link", "set", "eth0", "up")


@contextlib.contextmanager
def new_router(shell):
    set_up()
    try:
        yield shell
    finally:
        subprocess.run(["ip", "netns", "del", NS], check=False)


if __name__ == "__main__":
    main(globals(), each=new_router)

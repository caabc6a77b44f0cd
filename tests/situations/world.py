"""One lab for one situation and one contender, and the faults that a situation can cause in it. This process takes
the place of the lab's client. It runs in contained.sh, so nothing needs to be removed."""
import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from lab import VIP as VIP, Lab, claim, wait_for
from situations.scores import Message, Request
from situations.situation import Situation
from situations.witnesses import PAGER_PORT, Client, Mail, Pager, Receiver

NODES = ("n1", "n2")
ADDRESSES = {name: f"10.77.0.{number}" for name, number in dict(
    n1=11, n2=12, cli=50, switch=61, resolver=62, files=63, db1=64, crm1=65, wiki1=66, stranger=67).items()}
APPLICATION = (sys.executable, "-IS", str(pathlib.Path(__file__).with_name("application.py")))
CALM_S = 8  # The client is served for so long before the fault, and after the repair.
RECOVERY_MAX_S = 60  # It outlasts a wrong entry in the client's ARP cache.


def run(*command: str, text: str = "") -> None:
    subprocess.run(command, input=text, text=True, check=True)


class Contender:
    """It keeps the address on a node. Events that do not apply to it do nothing."""
    controllers = 1

    def __init__(self, world: "World") -> None:
        self.world = world
        self.lab = world.lab

    def start(self) -> None:
        """Returns when n1 has the address, and n2 could take it."""
        for node in NODES:
            self.boot(node)

    def boot(self, node: str) -> None:
        """The machine has started."""

    def lose_power(self, node: str) -> None:
        """The lab ends the processes of the node itself."""

    def check_port(self, port: int) -> None:
        """An operator changes the health check."""

    def kill_leader(self) -> None:
        """The leading controller dies."""

    def is_recovery(self, message: Message) -> bool:
        return False


class World:
    def __init__(self, build: str, row: Situation, kind: type[Contender]) -> None:
        claim("LAB_CONTAINED" in os.environ, "a situation changes the network and mounts; run it in contained.sh")
        self.row = row
        self.lab: Any = Lab(build)
        self.contender = kind(self)
        self.client = Client(VIP, row.patience_s)
        self.repairs = contextlib.ExitStack()

    # ---- the course of a situation

    def prepare(self) -> None:
        self.path("resolv.conf").write_text(
            f"nameserver {ADDRESSES['resolver'] if 'resolver' in self.row.hosts else '127.0.0.1'}\n")
        run("mount", "--bind", str(self.path("resolv.conf")), "/etc/resolv.conf")
        self.lab.env["LAB_CONTROLLERS"] = str(self.contender.controllers)
        self.lab.up()
        self.lab.tools.pop("watch").kill()  # It would need more processor time than the rest of the lab.
        self.prepare_network()
        self.prepare_services()
        self.mail = Receiver((ADDRESSES["cli"], 25), Mail)
        self.pager = Receiver((ADDRESSES["cli"], PAGER_PORT), Pager)
        self.contender.start()
        self.client.thread.start()
        wait_for("the client is served", lambda: self.client.is_served_for(CALM_S), every=0.5)
        claim(self.holder() == "n1" and not self.count_restarts(), "web was moved or restarted before the fault")

    def prepare_network(self) -> None:
        self.ip("cli", f"link set eth0 netns {os.getpid()}")
        run("ip", "-batch", "-", text=f"addr add {ADDRESSES['cli']}/24 dev eth0\nlink set eth0 up")
        self.nft("table bridge faults { chain lose { type filter hook forward priority 0; }; }")
        for node in NODES:
            self.ip(node, "link set eth0 gso_max_segs 1")  # The bridge then sees the packets that a wire would carry.
        for host in (*self.row.hosts, *self.row.servers):
            self.add_host(host)

    def prepare_services(self) -> None:
        for node in NODES:
            self.path(node, "no-service").touch()
            self.lab.lab("stop-service", node[1:])
        for host in (*NODES, *self.row.servers):
            self.control(host, "start")
        if "resolver" in self.row.hosts:
            self.start_resolver()

    def play(self) -> tuple[list[Request], list[Message]]:
        """Returns the records, with times since the beginning of the fault."""
        began, self.client.longest_delay_s = time.monotonic(), 0
        with self.repairs:
            self.row.cause(self)
            self.wait(began + self.row.seconds - time.monotonic())
        self.wait(CALM_S)
        self.wait(RECOVERY_MAX_S - CALM_S, until=lambda: self.client.is_served_for(CALM_S))
        self.client.stop()
        self.lab.check_invariants()
        return ([r._replace(began=r.began - began, connected=r.connected - began)
                 for r in sorted(self.client.requests)],
                [m._replace(at=m.at - began) for m in sorted(self.mail.messages + self.pager.messages)])

    def wait(self, seconds: float, until: Callable[[], object] | None = None) -> None:
        end = time.monotonic() + seconds
        while (left_s := end - time.monotonic()) > 0 and not (until and until()):
            time.sleep(min(left_s, 0.1) if until else left_s)

    def holder(self) -> str:
        """The node that has last answered the client."""
        return next(request.node for request in reversed(self.client.requests) if request.node)

    def count_restarts(self) -> int:
        return sum(len(path.read_text().splitlines()) for path in self.path().glob("*/restarts"))

    # ---- machines

    def path(self, *names: str) -> pathlib.Path:
        return pathlib.Path(self.lab.path(*names))

    def ip(self, host: str, *commands: str) -> None:
        run("ip", "-n", self.lab.ns(host), "-batch", "-", text="\n".join(commands))

    def in_network(self, host: str) -> tuple[str, str]:
        return "nsenter", f"--net=/run/netns/{self.lab.ns(host)}"

    def nft(self, command: str) -> None:
        run(*self.in_network("sw"), "nft", command)

    def add_host(self, host: str) -> None:
        self.path(host).mkdir()
        run("ip", "netns", "add", self.lab.ns(host))
        self.ip("sw", f"link add name {host} type veth peer name eth0 netns {self.lab.ns(host)}",
                f"link set dev {host} master br0 up")
        self.ip(host, f"addr add {ADDRESSES[host]}/24 dev eth0", "link set eth0 up", "link set lo up")

    def control(self, host: str, verb: str) -> None:
        if host in NODES:
            self.lab.lab("on", host[1:], *APPLICATION, "/run/node", verb)
        else:
            run(*self.in_network(host), *APPLICATION, str(self.path(host)), verb)

    def start_resolver(self) -> None:
        self.resolver = subprocess.Popen(
            [*self.in_network("resolver"), "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv",
             "--no-hosts", "--local=/test/", *(f"--host-record={node}.test,{ADDRESSES[node]}" for node in NODES)])

    def power_on(self, node: str) -> None:
        self.path(node, "application.pid").unlink(missing_ok=True)
        self.ip("sw", f"link set dev {node} up")
        self.lab.lab("power", node[1:], "on")
        self.control(node, "start")
        self.contender.boot(node)

    def send_signal(self, host: str, number: int) -> None:
        for pid in subprocess.check_output(["ip", "netns", "pids", self.lab.ns(host)]).split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), number)

    # ---- faults; each registers its repair

    def drop(self, match: str = "", percent: int = 100) -> None:
        """The network loses this share of the packets that match an expression of nftables."""
        chance = f"numgen random mod 100 < {percent}" if percent < 100 else ""
        self.nft(f"add rule bridge faults lose {match} {chance} drop")
        self.repairs.callback(self.stop_dropping)

    def stop_dropping(self) -> None:
        self.nft("flush chain bridge faults lose")

    def unplug(self, *hosts: str) -> None:
        self.ip("sw", *(f"link set dev {host} down" for host in hosts))
        self.repairs.callback(self.ip, "sw", *(f"link set dev {host} up" for host in hosts))

    def duplicate(self, address: str) -> None:
        """A machine without the service starts with this address, and announces it once."""
        self.add_host("stranger")
        self.ip("stranger", f"addr add {address}/24 dev eth0")
        self.lab.lab("in", "stranger", "arping", "-f", "-w", "10", "-I", "eth0", ADDRESSES["cli"])  # awaits the link
        self.lab.lab("in", "stranger", "arping", "-U", "-c", "1", "-I", "eth0", address)
        self.repairs.callback(self.ip, "stranger", "link set eth0 down")

    def power_off(self, node: str) -> None:
        self.ip("sw", f"link set dev {node} down")  # A dead machine closes no connection.
        self.contender.lose_power(node)
        self.lab.lab("power", node[1:], "off")
        self.repairs.callback(self.power_on, node)

    def stall(self, host: str) -> None:
        """All its processes stand still, as on a machine that swaps. Its kernel runs."""
        self.send_signal(host, signal.SIGSTOP)
        self.repairs.callback(self.resume, host)

    def resume(self, host: str) -> None:
        self.send_signal(host, signal.SIGCONT)

    def crash(self, host: str) -> None:
        self.control(host, "stop")
        self.repairs.callback(self.control, host, "start")

    def impair(self, host: str, **faults: object) -> None:
        """See application.py for the faults. A restart does not cure them."""
        for name, value in faults.items():
            self.path(host, name).write_text(str(value))
            self.repairs.callback(self.path(host, name).unlink)

    def stop_resolver(self) -> None:
        self.resolver.kill()
        self.repairs.callback(self.start_resolver)

    def break_pager(self) -> None:
        self.pager.is_broken = True
        self.repairs.callback(setattr, self.pager, "is_broken", False)

    def mistype_check(self) -> None:
        self.contender.check_port(8000)
        self.repairs.callback(self.contender.check_port, 80)

    def kill_leader(self) -> None:
        self.contender.kill_leader()

"""One lab for one situation and one contender, and the faults that a situation can cause in it. This process takes
the place of the lab's client. It runs in contained.sh, so nothing needs to be removed."""
import concurrent.futures
import contextlib
import datetime
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from lab import VIP as VIP, Lab, claim, wait_for
from overlaps import find_overlaps
from situations.contender import Contender
from situations.scores import Message, Request, Span
from situations.situation import Situation
from situations.wiring import Wiring, run
from situations.witnesses import PAGER_PORT, Client, HolderCounter, Mail, Pager, Receiver
from traffic import Traffic

NODES = ("n1", "n2")
GATEWAY = "c1"  # The lab has this machine also if no controller runs there.
ADDRESSES = {name: f"10.77.0.{number}" for name, number in dict(
    n1=11, n2=12, n3=13, cli=50, switch=61, resolver=62, files=63, db1=64, crm1=65, wiki1=66, stranger=67,
    router=68).items()}
APPLICATION = (sys.executable, "-IS", str(pathlib.Path(__file__).with_name("application.py")))
WARM_S = 10  # The client is served for so long before the fault. A controller that has just started is more careful.
CALM_S = 8  # It is served for so long at the end.
RECOVERY_MAX_S = 60  # It outlasts a wrong entry in the client's ARP cache.


class World:
    def __init__(self, build: str, row: Situation, kind: type[Contender]) -> None:
        claim("LAB_CONTAINED" in os.environ, "a situation changes the network and mounts; run it in contained.sh")
        self.row = row
        self.lab: Any = Lab(build)
        self.nodes = [f"n{n + 1}" for n in range(row.machines)]
        self.spares = [f"n{row.machines + n + 1}" for n in range(row.layout.spares)]
        self.machines = [*self.nodes, *self.spares]
        self.addresses = ADDRESSES | {node: row.layout.node_address.format(n=node[1:]) for node in self.machines}
        self.wiring = Wiring(self)
        self.contender = kind(self)
        self.ports = [*self.nodes, *(f"c{n + 1}" for n in range(self.contender.controllers))]
        self.unplugged: set[str] = set()
        self.began = 0.0
        self.uncounted: list[Span] = []
        self.flaws: list[str] = []
        self.client = Client(row.layout.vips, row.patience_s)
        self.traffic: Traffic | None = None
        self.repairs = contextlib.ExitStack()

    # ---- the course of a situation

    def prepare(self) -> None:
        self.path("resolv.conf").write_text(
            f"nameserver {ADDRESSES['resolver'] if 'resolver' in self.row.hosts else '127.0.0.1'}\n")
        run("mount", "--bind", str(self.path("resolv.conf")), "/etc/resolv.conf")
        if self.row.has_clocks:  # libfaketime names a semaphore after its pid, which other labs have, too.
            run("mount", "-t", "tmpfs", "shm", "/dev/shm")
        self.lab.env["LAB_CONTROLLERS"] = str(self.contender.controllers + len(self.spares))
        self.lab.up(len(self.machines))
        self.lab.tools.pop("watch").kill()  # It would need more processor time than the rest of the lab.
        self.prepare_network()
        self.prepare_services()
        self.mail = Receiver((self.row.layout.receiver, 25), Mail)
        self.pager = Receiver((self.row.layout.receiver, PAGER_PORT), Pager)
        self.contender.start()
        self.client.thread.start()
        wait_for("the client is served", lambda: self.client.is_served_for(WARM_S), every=0.5)
        claim(self.holder() == "n1" and not self.count_restarts(), "web was moved or restarted before the fault")

    def prepare_network(self) -> None:
        self.ip("cli", f"link set eth0 netns {os.getpid()}")
        run("ip", "-batch", "-", text=f"addr add {ADDRESSES['cli']}/24 dev eth0\nlink set eth0 up")
        self.nft("table bridge faults { chain lose { type filter hook forward priority 0; }; }")
        self.ip("sw", f"link add name counter type veth peer name eth1 netns {os.getpid()}",
                "link set dev counter master br0 up")
        run("ip", "link", "set", "eth1", "arp", "off", "up")
        for node in self.nodes:
            self.ip(node, "link set eth0 gso_max_segs 1")  # The bridge then sees the packets that a wire would carry.
        for host in (*self.row.hosts, *self.row.servers):
            self.add_host(host)
        self.wiring.prepare()

    def prepare_services(self) -> None:
        for node in self.machines:
            self.path(node, "no-service").touch()
            self.lab.lab("stop-service", node[1:])
        for host in (*self.machines, *self.row.servers):
            self.control(host, "start")
            self.set_behaviour(host, delay=self.row.answer_s, start=self.row.start_s, warm_up=self.row.warm_up_s)
        if "resolver" in self.row.hosts:
            self.start_resolver()

    def play(self) -> tuple[list[Request], list[Message]]:
        """Returns the records, with times since the beginning of the fault."""
        self.holders, self.client.longest_delay_s = self.wiring.start_holder_counters(), 0
        wait_for("the counters see a holder", lambda: all(counter.is_answered for counter in self.holders))
        self.count_from()
        self.row.cause(self)
        if self.row.is_repaired:
            self.wait(self.began + self.row.seconds - time.monotonic())
            self.repairs.close()
        began, limit_s = self.began, RECOVERY_MAX_S if self.row.is_repaired else self.row.seconds
        self.wait(CALM_S)
        self.wait(limit_s - CALM_S, until=lambda: self.client.is_served_for(CALM_S))
        self.client.stop()
        self.lab.check_invariants()
        return ([r._replace(began=r.began - began, connected=r.connected - began)
                 for r in sorted(self.client.requests) if not any(a <= r.began < b for a, b in self.uncounted)],
                [m._replace(at=m.at - began) for m in sorted(self.mail.messages + self.pager.messages)])

    def note(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:6.1f} s, at {datetime.datetime.now():%T.%f}: {text}")

    def count_from(self, at: float | None = None) -> None:
        self.began = at or time.monotonic()
        self.note("the figures begin at 0 s")

    @contextlib.contextmanager
    def not_counting(self) -> Iterator[None]:
        """No tool could serve meanwhile, so the figures leave these requests out."""
        since = time.monotonic()
        yield
        self.uncounted.append((since, time.monotonic()))

    def wait(self, seconds: float, until: Callable[[], object] | None = None) -> None:
        end = time.monotonic() + seconds
        while (left_s := end - time.monotonic()) > 0 and not (until and until()):
            time.sleep(min(left_s, 0.1) if until else left_s)

    def holder(self) -> str:
        """The node that has last answered the client."""
        return next(request.node for request in reversed(self.client.requests) if request.node)

    def list_doubles(self) -> list[float]:
        """Returns the periods in which two machines have answered, by ARP or from their containers."""
        overlaps = find_overlaps(self.traffic.take_passages()) if self.traffic else []
        times = (*(at for counter in self.holders for at in counter.doubles), *(passage.sent for passage in overlaps))
        return sorted({(at - self.began) // HolderCounter.PERIOD_S * HolderCounter.PERIOD_S for at in times})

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
        if host in self.machines:
            self.lab.lab("on", host[1:], *APPLICATION, "/run/node", verb)
        else:
            run(*self.in_network(host), *APPLICATION, str(self.path(host)), verb)

    def set_behaviour(self, host: str, **values: object) -> None:
        """See application.py for the names."""
        for name, value in values.items():
            self.path(host, name).write_text(str(value))

    def add_fixed_address(self) -> None:
        self.ip("n1", f"addr add {VIP}/32 dev eth0")

    def start_resolver(self) -> None:
        self.resolver = subprocess.Popen(
            [*self.in_network("resolver"), "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv",
             "--no-hosts", "--local=/test/", *(f"--host-record={node}.test,{ADDRESSES[node]}" for node in NODES)])

    def power_on(self, *nodes: str) -> float:
        """Returns the time at which the machines had booted, apart from their daemons."""
        self.boot_without_daemon(*nodes)
        booted = time.monotonic()
        for node in nodes:
            self.start_daemon(node)
        return booted

    def boot_without_daemon(self, *nodes: str) -> None:
        for node in nodes:
            for name in ("application.pid", "broken", "bad-disk"):
                self.path(node, name).unlink(missing_ok=True)
            self.lab.lab("power", node[1:], "on")
            self.wiring.configure(node)
            self.control(node, "start")
        self.plug(*self.wiring.list_ports(*nodes))

    def plug(self, *hosts: str) -> None:
        self.unplugged.difference_update(hosts)
        self.ip("sw", *(f"link set dev {host} up" for host in hosts))
        # Both ends of this cable have the same index, so Linux takes up to a second to notice it, unless it is asked.
        for host, device in (("sw", GATEWAY), (GATEWAY, "eth0")) if GATEWAY in hosts else ():
            subprocess.check_output(["ip", "-n", self.lab.ns(host), "link", "show", "dev", device])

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
        self.unplugged.update(hosts)
        self.repairs.callback(self.plug, *hosts)

    def duplicate(self, address: str) -> None:
        """A machine without the service starts with this address, and announces it once."""
        self.add_host("stranger")
        self.ip("stranger", f"addr add {address}/24 dev eth0")
        self.lab.lab("in", "stranger", "arping", "-f", "-w", "10", "-I", "eth0", ADDRESSES["cli"])  # awaits the link
        self.lab.lab("in", "stranger", "arping", "-U", "-c", "1", "-I", "eth0", address)
        self.repairs.callback(self.ip, "stranger", "link set eth0 down")

    def power_off(self, *nodes: str) -> None:
        self.unplug(*self.wiring.list_ports(*nodes))  # A dead machine closes no connection.
        for node in nodes:
            self.send_signal(node, signal.SIGKILL)
            self.contender.lose_power(node)
        for node in nodes:
            self.lab.lab("power", node[1:], "off")
        self.repairs.callback(self.power_on, *nodes)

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
        self.set_behaviour(host, **faults)
        for name in faults:
            self.repairs.callback(self.path(host, name).unlink, missing_ok=True)

    def wedge(self, host: str, **faults: object) -> None:
        """A restart cures these faults."""
        self.impair(host, **{f"wedged-{name}": value for name, value in faults.items()})

    def fail_for(self, seconds: float, host: str) -> None:
        self.impair(host, errors=1)
        self.wait(seconds)
        self.impair(host, errors=0)

    def pause_for(self, seconds: float, host: str) -> None:
        """Only the application stands still, as during a garbage collection."""
        self.impair(host, paused_until=time.monotonic() + seconds)
        self.wait(seconds)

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

    # ---- events of rows that are not repaired

    def unplug_for(self, seconds: float, *hosts: str) -> None:
        plugged = [host for host in hosts if host not in self.unplugged]
        self.unplug(*plugged)
        self.wait(seconds)
        self.plug(*plugged)

    def deafen(self, node: str) -> None:
        self.lab.lab("drop", node[1:], "in")

    def undeafen(self, node: str) -> None:
        self.lab.lab("undrop", node[1:])

    def start_daemon(self, node: str) -> None:
        self.contender.boot(node)

    def stop_daemon(self, node: str) -> None:
        self.contender.stop(node)

    def break_service(self, node: str) -> None:
        self.impair(node, broken=True)
        self.crash(node)

    def begin_shutdown(self, *nodes: str) -> None:
        """The lab has no systemd, so this follows the order of the units. The network stays up."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for step in (self.contender.hand_over, self.stop_daemon, self.break_service):
                list(pool.map(step, nodes))

    def break_disk(self, node: str) -> None:
        self.path(node, "bad-disk").touch()
        self.break_service(node)

    def kill_controllers(self) -> None:
        self.contender.kill_controllers()

    def publish_containers(self) -> None:
        self.traffic = Traffic(self.lab, self.nodes, versions=[4])
        self.traffic.connect_to(self.holder())

    def list_firewall(self, node: str) -> str:
        return subprocess.check_output([*self.in_network(node), "nft", "list ruleset"], text=True)

    def reload_firewall(self, node: str, rules: str) -> None:
        run(*self.in_network(node), "nft", "-f", "-", text=f"flush ruleset\n{rules}")

    def flush_addresses(self, node: str) -> None:
        self.ip(node, "addr flush dev eth0", f"addr add {ADDRESSES[node]}/24 dev eth0")

    def restart_interface(self, node: str, seconds: float = 1) -> None:
        self.ip(node, "addr flush dev eth0", "link set eth0 down")
        self.wait(seconds)
        self.ip(node, "link set eth0 up", f"addr add {ADDRESSES[node]}/24 dev eth0")

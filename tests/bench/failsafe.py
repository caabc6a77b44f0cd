#!/usr/bin/env python3
"""What a client notices when Ephor itself fails, or one machine of a pair; beside Keepalived where that has the same
event and is installed. The client begins a connection every 2 ms. Its wait is 0 if every one succeeded, and otherwise
the longest time between two that did. The benchmark fails if Ephor ever has the address on two nodes.

The nodes have ephor-node, and the settings are those of failover.py. In a pair, the controllers of the holder and of
the standby lead in turns."""
import argparse
import contextlib
import os
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
import engines  # noqa: E402
import pair  # noqa: E402
import promises  # noqa: E402
from contenders import Ephor, Keepalived, has_keepalived  # noqa: E402
from lab import Failed, Late, Skipped, wait_for  # noqa: E402
from result import exit_late, exit_skipped, optimized_build, result_add  # noqa: E402

KEEPALIVED = "Keepalived, 1 s"
AFTERMATH_S = 2  # The client goes on for two leases after all is well again.


class WithEngine(Ephor):
    """Three controllers on machines of their own."""

    def __init__(self, build: str, name: str, kind: type[engines.Engine]) -> None:
        self.kind = kind
        super().__init__(build, name)

    def form(self) -> None:
        self.engine = self.kind(self.lab)
        try:
            self.engine.start()
        except Skipped:
            self.remove()
            raise
        self.engine.configure()
        super().form()

    def prepare(self) -> None:
        wait_for("the nodes can promise", lambda: all(promises.listens(self.lab, n) for n in (1, 2)))
        engines.await_lease(self.lab.cluster, 1)
        super().prepare()


class Pair(Ephor):
    """Two machines, each a controller and a node."""

    def __init__(self, build: str, name: str, gateway: str) -> None:
        self.gateway = gateway
        self.holder_leads = False
        super().__init__(build, name, controllers=2)

    def form(self) -> None:
        pair.form(self.lab, self.gateway)

    def is_ready(self) -> bool:
        pair.await_pair(self.lab)
        return bool(super().is_ready())

    def prepare(self) -> None:
        self.holder_leads = not self.holder_leads
        pair.lead(self.lab, f"c{self.holder() if self.holder_leads else 3 - self.holder()}")
        wait_for("the new leader has reached the nodes", self.is_ready, 60, 0.2)
        super().prepare()

    def stop(self, n: int) -> None:
        self.controller(n).stop()

    def start(self, n: int) -> None:
        self.controller(n).start()

    def controller(self, n: int) -> Any:
        cluster: Any = self.lab.cluster
        return cluster[f"c{n}"]


# ---------------------------------------------------------------- events

# An event gets the contender and the node that it hits, and lasts for as long as the context.
Event = Callable[[Any, int], contextlib.AbstractContextManager[None]]


@contextlib.contextmanager
def killed(controllers: list[Any]) -> Iterator[None]:
    for controller in controllers:
        controller.kill()
    yield
    for controller in controllers:
        controller.start()


def all_controllers_killed(c: Any, _: int) -> contextlib.AbstractContextManager[None]:
    return killed(c.lab.cluster.all)


def quorum_lost(c: Any, _: int) -> contextlib.AbstractContextManager[None]:
    return killed([c.lab.cluster.leader(), c.lab.cluster.follower()])


@contextlib.contextmanager
def sshd_stopped(c: Any, _: int) -> Iterator[None]:
    for n in (1, 2):
        promises.stop_sshd(c.lab, n)
    yield
    for n in (1, 2):
        c.lab.lab("on", n, "/usr/sbin/sshd", "-f", "/run/node/sshd_config", "-E", "/run/node/sshd.log")
    wait_for("the nodes are reached", lambda: all(
        node["reachable"] for node in c.lab.cluster.leader().json("status")["nodes"]), 60, 0.2)


@contextlib.contextmanager
def engine_hangs(c: Any, _: int) -> Iterator[None]:
    c.engine.process.send_signal(signal.SIGSTOP)
    wait_for("nobody leads", lambda: not any(controller.leads() for controller in c.lab.cluster.all))
    yield
    c.engine.process.send_signal(signal.SIGCONT)
    c.lab.cluster.leader(60)


@contextlib.contextmanager
def unplugged(c: Any, n: int) -> Iterator[None]:
    c.lab.lab("cut", n)
    yield
    c.lab.lab("heal", n)


@contextlib.contextmanager
def loses_power(c: Any, n: int) -> Iterator[None]:
    with unplugged(c, n):  # A dead machine closes no connection.
        if isinstance(c, Pair) and c.controller(n).process is not None:
            c.controller(n).kill()
        c.lab.lab("power", n, "off")
        yield
    c.lab.lab("power", n, "on")
    c.start(n)


@contextlib.contextmanager
def reboots(c: Any, n: int) -> Iterator[None]:
    c.stop(n)
    with loses_power(c, n):
        yield


@contextlib.contextmanager
def upgraded(c: Any, n: int) -> Iterator[None]:
    c.stop(n)
    c.start(n)
    yield


@contextlib.contextmanager
def packet_filter(c: Any, _: int) -> Iterator[None]:
    pair.set_filter(c.lab, True)
    yield
    pair.set_filter(c.lab, False)


HARMLESS_TO_A_PAIR: dict[str, Event] = {
    "standby loses power": loses_power, "standby reboots": reboots, "standby unplugged": unplugged,
    "standby upgraded": upgraded, "packet filter": packet_filter}


# ---------------------------------------------------------------- measurements

def report(name: str, what: str, value_ms: float, details: str) -> None:
    result_add(value_ms, f"{name}: {what}")
    print(f"| {what} | {name} | {value_ms:.0f} | {details} |", flush=True)


def endure(c: Any, event: Event, seconds: float) -> dict[str, float]:
    """The totals of the client and of the sampler, from before the event until after its repair."""
    standby = 3 - c.await_ready()
    c.lab.restart_sampler()
    c.lab.tools["client"] = c.start_client()
    c.lab.prioritize_tools()
    wait_for("the client is served", c.lab.client)
    with event(c, standby):
        time.sleep(seconds)
    c.settle()
    wait_for("all is well again", c.is_ready, 60, 0.2)
    time.sleep(AFTERMATH_S)
    client = c.lab.tools.pop("client").end()[1]
    sampler = c.lab.watched() if isinstance(c, Ephor) else c.lab.tools.pop("watch").end()
    failed = client["tried"] - client["succeeded"]
    return {**client, **sampler[1], "failed": failed,
            "wait_ms": max(client["longest_outage_ms"], client["silent_ms"]) if failed else 0}


def measure_harm(contenders: dict[str, Any], what: str, event: Event, seconds: float, runs: int = 1) -> None:
    """For an event that clients should not notice, the worst run counts."""
    for name, c in contenders.items():
        totals = [endure(c, event, seconds) for _ in range(runs if isinstance(c, Ephor) else 1)]
        report(name, what, max(t["wait_ms"] for t in totals),
               f"{sum(t['failed'] for t in totals)} of {sum(t['tried'] for t in totals)} connections failed; "
               f"at most {max(t['longest_outage_ms'] for t in totals):.0f} ms between two; "
               f"the address was on no node for {max(t['longest_none_ms'] for t in totals):.0f} ms; "
               f"the sampler paused for {max(t['longest_pause_ms'] for t in totals):.0f} ms")
        if event is packet_filter:
            report(name, f"{what}, two holders", max(t["both_ms"] for t in totals), f"of {seconds:g} s")


def time_failover(c: Any, event: Event) -> float:
    with contextlib.ExitStack() as repair:
        outage_ms = c.outage(lambda _, n: repair.enter_context(event(c, n)), lambda *_: repair.close())
    return float(outage_ms)


def measure_failover(contenders: dict[str, Any], what: str, event: Event, runs: int, yardstick: str) -> None:
    outages: dict[str, list[float]] = {name: [] for name in contenders}
    for _ in range(runs):
        for name, c in contenders.items():
            outages[name].append(time_failover(c, event))
    for name, times in outages.items():
        median = statistics.median(times)
        ratio = f"; {median / statistics.median(outages[yardstick]):.2f} of {yardstick}" \
            if yardstick in outages and name != yardstick else ""
        report(name, what, median, f"median of {' '.join(f'{ms:.0f}' for ms in times)}{ratio}")


class Benchmark:
    """Each part makes the labs that it needs, and removes them, so that they do not disturb the next one."""

    def __init__(self, args: argparse.Namespace) -> None:
        self.args = args
        self.skipped = ""

    @contextlib.contextmanager
    def labs(self, *names: str) -> Iterator[dict[str, Any]]:
        contenders = {}
        for name in names:
            try:
                if name != KEEPALIVED or has_keepalived():
                    contenders[name] = self.make(name)
            except Skipped as reason:
                self.skipped = str(reason)
        yield contenders
        for c in contenders.values():
            if isinstance(c, Ephor):
                c.lab.check_invariants()
            c.remove()

    def make(self, name: str) -> Any:
        build, lab = os.path.abspath(self.args.build), f"s{os.getpid()}{name[0].lower()}"
        if name == KEEPALIVED:
            return Keepalived(build, lab, 1)
        if name.endswith("pair"):
            return Pair(build, lab, "" if name == "pair" else pair.GATEWAY)
        return WithEngine(build, lab, next(kind for kind in engines.ENGINES if kind.name == name.lower()))

    def controllers(self) -> None:
        with self.labs("Raft") as contenders:
            measure_harm(contenders, "all controllers killed", all_controllers_killed, self.args.off)

    def quorum(self) -> None:
        with self.labs("Raft") as contenders:
            measure_harm(contenders, "quorum lost", quorum_lost, self.args.seconds)
            measure_harm(contenders, "sshd stopped", sshd_stopped, self.args.seconds)

    def engines(self) -> None:
        with self.labs("Raft", "etcd", "ZooKeeper") as contenders:
            measure_harm({name: c for name, c in contenders.items() if name != "Raft"}, "engine hangs", engine_hangs,
                         self.args.seconds)
            measure_failover(contenders, "holder's link cut", unplugged, self.args.runs, "Raft")

    def standby(self) -> None:
        with self.labs("pair", "gateway pair", KEEPALIVED) as contenders:
            for what, event in HARMLESS_TO_A_PAIR.items():
                measure_harm(contenders, what, event, self.args.seconds, runs=2)

    def holder(self) -> None:
        with self.labs("gateway pair", KEEPALIVED) as contenders:
            for what, event in (("holder loses power", loses_power), ("holder unplugged", unplugged)):
                measure_failover(contenders, what, event, self.args.runs, KEEPALIVED)

    def brief(self) -> None:
        """Without the gateway, which rightly refuses a takeover after the machine has stalled."""
        with self.labs("pair") as contenders:
            measure_harm(contenders, "standby reboots", reboots, 0)


PARTS = ("controllers", "quorum", "engines", "standby", "holder")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, default=".")
    parser.add_argument("--runs", type=int, default=10, help="of each failover (10)")
    parser.add_argument("--off", type=float, default=600, help="seconds without any controller (600)")
    parser.add_argument("--seconds", type=float, default=5, help="that each other event lasts (5)")
    parser.add_argument("--brief", action="store_true", help="one short event, to show that this works")
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)}; all, if none is given")
    args = parser.parse_args()
    for part in set(args.parts) - set(PARTS):
        parser.error(f"'{part}' is not one of {', '.join(PARTS)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # removes the labs, too
    if os.geteuid() != 0:
        exit_skipped("needs root, for network namespaces")
    benchmark = Benchmark(args)
    print("| event | contender | ms | details |\n| --- | --- | --- | --- |")
    for part in ["brief"] if args.brief else args.parts or PARTS:
        getattr(benchmark, part)()
    if benchmark.skipped:
        exit_skipped(benchmark.skipped)


if __name__ == "__main__":
    try:
        main()
    except Late as reason:
        exit_late(str(reason))
    except (Failed, subprocess.CalledProcessError) as problem:
        sys.exit(f"failsafe.py: {problem}")

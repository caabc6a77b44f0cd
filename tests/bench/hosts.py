#!/usr/bin/env python3
"""What monitoring over SSH costs, compared with NRPE, and whether many hosts disturb a failover or raise false alarms.
doc/measurements.md describes the method."""
import argparse
import collections
import contextlib
import os
import resource
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

sys.dont_write_bytecode = True
from addresses import cpu_seconds  # noqa: E402
from hosts_lab import PATIENCE_S, Fleet  # noqa: E402
from lab import HANG_S, VIP, Skipped, Tool, ask, claim, wait_for  # noqa: E402
from resident import resident_kib  # noqa: E402
from result import exit_skipped, optimized_build, result_add  # noqa: E402

NRPE_PERIOD_S = 0.5
GAP_S = 5
GAP_WATCH_S = 45  # By default, a receiver hears of a problem after 30 s.


class Part(NamedTuple):
    hosts: int
    checks: tuple[str, ...]
    steps: tuple[str, ...]


# Each set of checks has the plugins that NRPE runs in its place.
CHECKS = {"single": ("load", "memory", "disk", "process"), "setup": ("load", "memory", "disks")}
STEPS = ("gap", "logins", "failover")
PARTS = {"sshd": Part(50, ("single", "setup"), ()), "500": Part(500, ("single", "setup"), ("logins",)),
         "5000": Part(5000, ("setup",), STEPS), "release": Part(5000, ("setup",), ("logins",))}


def read_name(pid: int) -> str:
    with contextlib.suppress(OSError):
        return Path(f"/proc/{pid}/comm").read_text().strip()
    return ""


class Trial:
    """The measurements of one fleet."""

    def __init__(self, fleet: Fleet, part: str) -> None:
        self.fleet, self.lab, self.plugins = fleet, fleet.lab, CHECKS[fleet.checks]
        self.name = f"{part}, {fleet.checks}"
        self.rest_share = 0.0  # of a core
        self.failed_connections = self.message_count = 0
        self.nrpe_seconds: list[float] = []

    def say(self, text: str) -> None:
        print(f"{self.name}: {text}", flush=True)

    def add(self, what: str, value: float, unit: str = "") -> None:
        result_add(value, f"{self.name}: {what}")
        self.say(f"{what}: {value:.5g} {unit}")

    def start_client(self) -> None:
        with self.lab.in_network("cli"):
            self.lab.tools["client"] = Tool([f"{self.lab.build}/tests/tools/vippoll", "-i", "5000", VIP, "80"])
        self.lab.prioritize_tools("client")

    @contextlib.contextmanager
    def healthy_service(self) -> Iterator[None]:
        """Nothing is wrong with the service meanwhile, so a connection only fails if its lease lapses."""
        self.start_client()
        yield
        totals = self.lab.tools.pop("client").end()[1]
        self.failed_connections += totals["tried"] - totals["succeeded"]
        if totals["tried"] > totals["succeeded"]:
            self.say(f"the client of the healthy service: {totals}")

    @contextlib.contextmanager
    def profile(self, what: str) -> Iterator[None]:
        before, begun = {pid: cpu_seconds([pid]) for pid in self.fleet.ephor.pids()}, time.monotonic()
        yield
        spent: dict[str, float] = collections.defaultdict(float)
        for pid in self.fleet.ephor.pids():
            spent[read_name(pid)] += cpu_seconds([pid]) - before.get(pid, 0)
        self.say(f"{what}, {time.monotonic() - begun:.1f} s; ms of CPU time: " +
                 ", ".join(f"{name} {1000 * seconds:.0f}" for name, seconds in sorted(spent.items())))

    def start(self, interval: str | None) -> None:
        self.say(f"{self.fleet.count} hosts in {self.lab.dir}")
        with self.profile("start"):
            self.fleet.start(interval)
            wait_for("an answer of ephord", lambda: ask(self.lab.socket, "cluster"), every=0.2)
            if not self.fleet.is_real:
                wait_for("the service", self.lab.client, PATIENCE_S, 0.2)
                with self.healthy_service():
                    self.fleet.await_sessions()
        wait_for("a result of each check",
                 lambda: len(+self.fleet.count_results()) >= self.fleet.count * self.fleet.requests, PATIENCE_S, 1)

    def ask_nrpe(self) -> None:
        turn, plugins = len(self.nrpe_seconds), self.plugins
        self.nrpe_seconds.append(self.fleet.ask_nrpe(turn % self.fleet.nrpe_count, plugins[turn % len(plugins)]))

    @contextlib.contextmanager
    def measure_rest(self) -> Iterator[None]:
        """The results are counted over a slightly longer time, so that counting them is not part of the cost."""
        accounts = self.fleet.ephor, self.fleet.sshd, self.fleet.nrpe
        counted, results = time.monotonic(), self.fleet.count_results().total()
        with self.profile("at rest"):
            begun, before = time.monotonic(), [account.seconds() for account in accounts]
            yield
            ended = time.monotonic()
            ephor, sshd, nrpe = (account.seconds() - old for account, old in zip(accounts, before))
        results = self.fleet.count_results().total() - results
        claim(results > 0, "no check has delivered a result")
        checks = results * (ended - begun) / (ended - counted) * len(self.plugins) / self.fleet.requests
        self.rest_share = ephor / (ended - begun)
        self.say(f"{results} results count as {checks:.0f} checks; NRPE ran {len(self.nrpe_seconds)}")
        self.compare("controller", ephor / checks, sum(self.nrpe_seconds))
        if self.fleet.is_real:
            self.compare("host", sshd / checks, nrpe)

    def compare(self, side: str, ours: float, all_of_nrpe: float) -> None:
        theirs = all_of_nrpe / len(self.nrpe_seconds)
        self.add(f"{side}, NRPE", 1e6 * theirs, "us a check")
        self.add(side, 1e6 * ours, f"us a check, ratio {ours / theirs:.3f}")

    def count_messages(self, what: str) -> None:
        messages = self.fleet.messages()[self.message_count:]
        self.message_count += len(messages)
        self.add(f"false messages after {what}", len(messages), " / ".join(messages))

    def measure_gap(self, watch_s: float) -> None:
        logins = self.fleet.ask_stand_in()["logins"]
        with self.healthy_service(), self.profile("gap"):
            with self.fleet.gap():
                time.sleep(GAP_S)
            time.sleep(watch_s)
            self.fleet.await_sessions()
        self.say(f"the gap caused {self.fleet.ask_stand_in()['logins'] - logins} logins")
        self.count_messages("a gap")

    def measure_logins(self) -> None:
        with self.healthy_service(), self.profile("all hosts reconnect"):
            begun, before = time.monotonic(), self.fleet.ephor.seconds()
            self.fleet.end_sessions()
            self.fleet.await_sessions()
            spent = self.fleet.ephor.seconds() - before - self.rest_share * (time.monotonic() - begun)
        self.add("CPU time at rest", 100 * self.rest_share, "% of a core")
        self.add("CPU time of logins", spent, "s")
        self.add("memory", resident_kib(self.fleet.ephor.pids()) / 1024, "MiB")

    def can_fail_over(self) -> bool:
        service = ask(self.lab.socket, "services/web")
        return bool(service and service["phase"] == "steady" and
                    all(m["state"] == "ok" and (m["fit"] or m["active"]) for m in service["members"]))

    def await_check(self, node: str) -> None:
        """Returns when the controller requests the page of that node."""
        with self.lab.in_network(node), socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP) as tap:
            tap.bind((f"10.77.0.1{node[1]}", 0))
            tap.settimeout(HANG_S)
            wait_for("a check of the service", lambda: b"GET / " in tap.recv(200), every=0)

    def measure_failover(self, reconnects: bool) -> None:
        """The service always dies halfway between two checks. A random moment would hide a difference of a tenth."""
        node = wait_for("the service", self.lab.client)
        pids = map(int, subprocess.check_output(["ip", "netns", "pids", self.lab.ns(node)]).split())
        servers = sorted(pid for pid in pids if read_name(pid) == "nginx")
        self.start_client()
        logins = self.fleet.end_sessions() if reconnects else 0
        self.await_check(node)
        time.sleep(0.5)
        for pid in servers:
            os.kill(pid, signal.SIGKILL)
        wait_for("the other node serves", lambda: self.lab.client() not in ("", node), PATIENCE_S, 0.5)
        outage_ms = self.lab.tools.pop("client").end()[1]["longest_outage_ms"]
        if reconnects:
            self.add("failover during logins", outage_ms,
                     f"ms, by when {self.fleet.ask_stand_in()['logins'] - logins} had logged in")
        else:
            self.add("failover at rest", outage_ms, "ms")
        with self.healthy_service():
            self.lab.lab("start-service", node[1])
            wait_for("a standby", self.can_fail_over, PATIENCE_S, 0.5)

    def disturb(self, steps: tuple[str, ...], args: argparse.Namespace) -> None:
        self.count_messages("a start")
        self.lab.restart_sampler()
        wait_for("a standby", self.can_fail_over, PATIENCE_S, 0.5)
        if "gap" in steps:
            self.measure_gap(min(GAP_WATCH_S, args.seconds))
        # All failovers at rest come first, so that none of them meets what the logins leave behind.
        runs = args.runs if "failover" in steps else 0
        for _ in range(runs):
            self.measure_failover(reconnects=False)
        if "logins" in steps:
            self.measure_logins()
        for _ in range(runs):
            self.measure_failover(reconnects=True)
        self.add("failed connections", self.failed_connections)

    @contextlib.contextmanager
    def keep_log(self) -> Iterator[None]:
        try:
            yield
        finally:
            Path(self.lab.build, f"bench-hosts-{self.name.replace(', ', '-')}.log").write_text(self.lab.log())
            self.lab.check_invariants()


def run_part(name: str, args: argparse.Namespace) -> None:
    """Each set of checks has a lab of its own. They share the time at rest, in which they hardly load the machine."""
    part = PARTS[name]
    programs = os.path.abspath(args.release) if name == "release" else args.build
    with contextlib.ExitStack() as stack:
        trials = [Trial(Fleet(stack, args.build, args.hosts or part.hosts, checks, name == "sshd", programs), name)
                  for checks in args.checks or part.checks]
        for trial in trials:
            stack.enter_context(trial.keep_log())
            trial.start(args.interval)
        with contextlib.ExitStack() as rest:
            for trial in trials:
                rest.enter_context(trial.measure_rest())
            end = time.monotonic() + args.seconds
            while time.monotonic() < end:
                for trial in trials:
                    trial.ask_nrpe()
                time.sleep((end - time.monotonic()) % NRPE_PERIOD_S)
        if name != "sshd":
            trials[-1].disturb(part.steps if args.steps is None else args.steps, args)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, required=True)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)}; all, if none is given")
    parser.add_argument("--release", help="the folder with the programs of the part 'release'")
    parser.add_argument("--hosts", type=int, help="another number of hosts")
    parser.add_argument("--checks", nargs="+", choices=CHECKS, help="single built-in checks, or those of setup")
    parser.add_argument("--steps", nargs="*", choices=STEPS, help="what follows the time at rest, on the stand-in")
    parser.add_argument("--interval", help="another interval for the checks of hosts, such as 2s")
    parser.add_argument("--seconds", type=float, default=60, help="the time at rest (60)")
    parser.add_argument("--runs", type=int, default=5, help="failovers of each kind (5)")
    args = parser.parse_args()
    args.build = os.path.abspath(args.build)
    if unknown := set(args.parts) - set(PARTS):
        parser.error(f"there is no part '{unknown.pop()}'; choose from {', '.join(PARTS)}")
    if "release" in args.parts and not args.release:
        parser.error("the part 'release' needs --release")
    if os.geteuid() != 0:
        exit_skipped("needs root, for network namespaces")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # This removes the labs, too.
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    try:
        for name in args.parts or [name for name in PARTS if name != "release" or args.release]:
            run_part(name, args)
    except Skipped as reason:
        exit_skipped(str(reason))


if __name__ == "__main__":
    main()

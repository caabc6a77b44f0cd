#!/usr/bin/env python3
"""What an idle cluster costs: processor time and wake-ups of each program, compared with an earlier release.

Three controllers with their defaults and two nodes; one service with an address and a tcp check every 5 s.
"""
import argparse
import collections
import os
import subprocess
import sys
import time
from typing import NamedTuple

sys.dont_write_bytecode = True
from addresses import Ephor, cpu_seconds  # noqa: E402
from lab import Skipped  # noqa: E402
from result import exit_skipped, optimized_build, result_add  # noqa: E402

CONTROLLERS, NODES = ("c1", "c2", "c3"), ("n1", "n2")


class Cost(NamedTuple):
    percent: float  # of a core
    wakeups: float  # a second


def count_wakeups(pid: int) -> int:
    total = 0
    for task in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{task}/status", encoding="ascii") as file:
            total += next(int(line.split()[1]) for line in file if line.startswith("voluntary_ctxt_switches"))
    return total


def sample(cluster: Ephor, holder: str) -> dict[tuple[str, str, int], tuple[float, int]]:
    """The processor time and wake-ups so far, by machine, program and process. The service itself is left out."""
    found = {}
    for host in CONTROLLERS + NODES:
        for pid in map(int, subprocess.check_output(["ip", "netns", "pids", cluster.lab.ns(host)]).split()):
            try:
                program = os.path.basename(os.readlink(f"/proc/{pid}/exe"))
                part = "controllers" if host in CONTROLLERS else "holder" if host == holder else "standby"
                name = program if host in CONTROLLERS else "sshd" if "sshd" in program else "leases"
                if program != "nginx":
                    found[part, f"{part}: {name}", pid] = cpu_seconds([pid]), count_wakeups(pid)
            except OSError:  # It has just ended, and its parent has its time.
                continue
    return found


def measure(cluster: Ephor, seconds: float) -> dict[str, Cost]:
    cluster.settle()
    time.sleep(min(seconds, 10))  # Addresses are announced, and members asked whether they are ready.
    holder = f"n{cluster.holder()}"
    before, begun = sample(cluster, holder), time.monotonic()
    time.sleep(seconds)
    seconds = time.monotonic() - begun
    costs: dict[str, Cost] = collections.defaultdict(lambda: Cost(0, 0))
    for key, (cpu, wakeups) in sorted(sample(cluster, holder).items()):
        cpu_before, wakeups_before = before.get(key, (0, 0))
        for name in (key[0], key[1], "total"):
            costs[name] = Cost(costs[name].percent + 100 * (cpu - cpu_before) / seconds,
                               costs[name].wakeups + (wakeups - wakeups_before) / seconds)
    return costs


def print_table(columns: dict[str, dict[str, Cost]]) -> None:
    print(f"{'% of a core, wake-ups/s':<30}" + "".join(f"{name:>16}" for name in columns))
    for row in sorted({row for costs in columns.values() for row in costs}):
        print(f"{row:<30}" + "".join(f"{c[row].percent:>10.2f}{c[row].wakeups:>6.0f}" for c in columns.values()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, required=True)
    parser.add_argument("--release", help="the folder with its programs, built by tests/lab/release.sh")
    parser.add_argument("--seconds", type=float, default=60)
    parser.add_argument("names", nargs="*", help="the contenders: release, shell, ephor-node")
    args = parser.parse_args()
    build = os.path.abspath(args.build)
    columns = {}
    try:
        for name in args.names or ["release"] * bool(args.release) + ["shell", "ephor-node"]:
            programs = os.path.abspath(args.release) if name == "release" else build
            cluster = Ephor(build, 1, 4, name != "shell", programs=programs)
            try:
                columns[name] = measure(cluster, args.seconds)
            finally:
                cluster.close()
            for part in "controllers", "holder":
                result_add(columns[name][part].percent, f"idle {name} {part}")
    except Skipped as reason:
        exit_skipped(str(reason))
    print_table(columns)


if __name__ == "__main__":
    main()

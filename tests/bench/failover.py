#!/usr/bin/env python3
"""Failovers of Ephor beside those of Keepalived, where it is installed: the same nodes, nginx and
client, run by run in turns. The client connects through the address every 2 ms; an outage is the time
between two attempts that succeeded. Prints medians, maxima, ratios, the goals, and where Ephor's time goes.

Ephor: three controllers, checks every second, everything else as it is by default, and no restart,
since Keepalived has none; once more with the fast profile and its check interval, where a fault waits
until short leases are in use. Keepalived: a script every second, advertisements every 1 s and every 0.1 s.
"""
import argparse
import os
import signal
import statistics
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
from contenders import Ephor, Keepalived, has_keepalived  # noqa: E402
from failover_budget import print_budget  # noqa: E402
from fast_profile import journal_of  # noqa: E402
from lab import VIP, Failed, Late, Skipped, Tool  # noqa: E402
from result import exit_late, exit_skipped, optimized_build, result_add  # noqa: E402

GOALS_MS = {"service failure": (250, 150), "holder's link cut": (1200, 300), "planned switchover": (30, 30)}
EPHORS = ("Ephor", "Ephor, fast")


def fail_service(c, n):
    c.lab.lab("break-service", n)


def mend_service(c, n):
    c.lab.mend(n)


def fail_link(c, n):
    c.lab.lab("cut", n)


def mend_link(c, n):
    c.lab.lab("heal", n)


def switch_over(c, _):
    c.switch_over()


def after_switch(c, _):
    if getattr(c, "restart", 0):
        c.start(c.restart)
        c.restart = 0


SITUATIONS = {"service failure": (fail_service, mend_service),
              "holder's link cut": (fail_link, mend_link),
              "planned switchover": (switch_over, after_switch)}


def block_controllers(c, n, action):
    c.lab.lab("on", n, "sh", "-c",
              f"for i in 1 2 3 4 5; do ip route {action} blackhole 10.77.0.$i; done")


def double_ownership(c, seconds):
    """Seconds with the address on both nodes, while what keeps them apart is cut and clients are not."""
    n = c.await_ready()
    if isinstance(c, Ephor):
        c.lab.watched()  # fails if the address was on two nodes in any run before
    else:
        c.lab.tools["watch"].end()
    c.lab.tools["watch"] = Tool(before_command(c))
    if isinstance(c, Ephor):
        block_controllers(c, n, "add")
    else:
        for m in (1, 2):
            c.lab.lab("on", m, "nft", "add table ip b; add chain ip b i { type filter hook input "
                                      "priority 0; }; add rule ip b i ip protocol vrrp drop")
    time.sleep(seconds)
    if isinstance(c, Ephor):
        block_controllers(c, n, "del")
    else:
        for m in (1, 2):
            c.lab.lab("on", m, "nft", "delete", "table", "ip", "b")
    _, totals = c.lab.tools["watch"].end()
    c.lab.tools["watch"] = Tool(before_command(c))
    c.settle()
    return totals["both_ms"] / 1000


def before_command(c):
    return [os.path.join(c.build, "tests/tools/vipwatch"), VIP] + \
        [f"n{n}=/run/netns/{c.lab.ns(f'n{n}')}" for n in (1, 2)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, default=".")
    parser.add_argument("--runs", type=int, default=20)
    parser.add_argument("--partition", type=int, default=5, help="seconds between the nodes")
    args = parser.parse_args()
    build = os.path.abspath(args.build)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # removes the labs, too
    if os.geteuid() != 0:
        exit_skipped("needs root, for network namespaces")
    contenders = {"Ephor": Ephor(build, "e"), "Ephor, fast": Ephor(build, "f", is_fast=True)}
    if not has_keepalived():
        print("keepalived is not installed: Ephor alone")
    else:
        contenders["Keepalived, 1 s"] = Keepalived(build, "k1", 1)
        contenders["Keepalived, 0.1 s"] = Keepalived(build, "k01", 0.1)
    print(f"| outage in ms, {args.runs} runs | " + " | ".join(
        f"{name}: median / max" for name in contenders) + " | goal: default / fast |")
    print("| --- |" + " --- |" * (len(contenders) + 1))
    budgets = {}
    for what, (fail, mend) in SITUATIONS.items():
        outages = {name: [] for name in contenders}
        for _ in range(args.runs):
            for name, contender in contenders.items():
                outages[name].append(contender.outage(fail, mend, 1 if fail is fail_service else None))
        for name, times in outages.items():
            result_add(statistics.median(times), f"{name} {what}")
        medians = [statistics.median(outages[name]) for name in EPHORS]
        for name in EPHORS:
            budgets[f"{what}: {name}"] = contenders[name].steps[-args.runs:]
        cells = [f"{statistics.median(o):.0f} / {max(o):.0f}" +
                 ("" if name in EPHORS else
                  " (Ephor takes " + " / ".join(f"{m / statistics.median(o):.2f}" for m in medians) + ")")
                 for name, o in outages.items()]
        cells.append(" / ".join(f"{goal} {'reached' if median <= goal else 'MISSED'}"
                                for median, goal in zip(medians, GOALS_MS[what])))
        print(f"| {what} | " + " | ".join(cells) + " |", flush=True)
    both = {name: double_ownership(c, args.partition) for name, c in contenders.items()}
    for name, seconds in both.items():
        result_add(seconds, f"{name} on two nodes during a partition")
    print(f"| on two nodes during {args.partition} s of a partition between them | " +
          " | ".join(f"{seconds:.1f} s" for seconds in both.values()) + " | 0 / 0 |")
    print_budget(budgets)
    fallbacks = [text for text in journal_of(contenders["Ephor, fast"].lab, "profile") if "falling back" in text]
    print(f"\nThe fast profile fell back {len(fallbacks)} times" + (f", last: {fallbacks[-1]}" if fallbacks else ""))


if __name__ == "__main__":
    try:
        main()
    except Skipped as reason:
        exit_skipped(str(reason))
    except Late as reason:
        exit_late(str(reason))
    except (Failed, subprocess.CalledProcessError) as problem:
        sys.exit(f"failover.py: {problem}")

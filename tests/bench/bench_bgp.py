#!/usr/bin/env python3
"""Outages of an address that BIRD or FRR announces, compared with one on a LAN. The labs differ in nothing else, and
take turns. Faults and client are those of failover.py; "cut off" separates the holder only from the controllers."""
import argparse
import os
import signal
import statistics
import sys

sys.dont_write_bytecode = True
from result import exit_skipped, optimized_build, result_add  # noqa: E402
from contenders import Ephor  # noqa: E402
import bgp  # noqa: E402
from lab import Skipped, need  # noqa: E402

GOAL = 1.3


class Routed(Ephor):
    def __init__(self, build, daemon, controllers):
        need(bgp.PROGRAMS[daemon])
        self.daemon = daemon
        super().__init__(build, daemon, controllers=controllers)

    def form(self):
        self.lab.edit_all(bgp.ON_LO)
        bgp.start_routing(self.lab, self.daemon)
        super().form()

    def prepare(self):
        bgp.await_sessions(self.lab)
        self.lab.client_reaches(f"n{self.holder()}")


def blackhole(verb):
    return lambda c, n: c.lab.lab("on", n, "ip", "route", verb, "blackhole", "10.77.0.0/29")


SITUATIONS = {"link cut": (lambda c, n: c.lab.lab("cut", n), lambda c, n: c.lab.lab("heal", n)),
              "holder cut off": (blackhole("add"), blackhole("del")),
              "service failure": (lambda c, n: c.lab.lab("break-service", n), lambda c, n: c.lab.mend(n), 1)}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, default=".")
    parser.add_argument("--runs", type=int, default=10)
    parser.add_argument("--brief", action="store_true", help="one fault with BIRD, to show that this works")
    args = parser.parse_args()
    build = os.path.abspath(args.build)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # This removes the labs, too.
    if args.brief:
        result_add(Routed(build, "bird", 1).outage(*SITUATIONS["link cut"]), "BIRD link cut")
        return
    contenders = {"LAN": Ephor(build, "lan"), "BIRD": Routed(build, "bird", 3), "FRR": Routed(build, "frr", 3)}
    print(f"Median outage of {args.runs} runs, and its ratio to that on a LAN; the goal is {GOAL}")
    for what, situation in SITUATIONS.items():
        runs = [[contender.outage(*situation) for contender in contenders.values()] for _ in range(args.runs)]
        medians = dict(zip(contenders, map(statistics.median, zip(*runs))))
        for name, median in medians.items():
            result_add(median, f"{name} {what}")
            print(f"{what:16} {name:5} {median:6.0f} ms {median / medians['LAN']:5.2f}", flush=True)


if __name__ == "__main__":
    try:
        main()
    except Skipped as reason:
        exit_skipped(str(reason))

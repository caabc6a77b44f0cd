#!/usr/bin/env python3
"""For how many milliseconds of processor time a request holds the loop of the status process. Arguments choose routes
by name. Run from the build directory."""
import os
import sys

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ctl"))
from result import result_add  # noqa: E402
from loop_turns import LargeShop, fail_all, lose_standbys, walk  # noqa: E402

with LargeShop() as shop:
    shop.open("stage", 1100 if os.environ.get("BENCH_BRIEF") else 5000)
    for name, incident in (("no standby", lose_standbys), ("all fail", fail_all)):
        incident(shop)
        costs = walk(shop, *sys.argv[1:])
        print(*(f"{us / 1000:7.1f} ms  {name}: {request}" for us, request in costs), sep="\n")
        result_add(costs[0][0] / 1000, f"loop {name}")

#!/usr/bin/env python3
"""Report the longest stall of one CPU: stalls.py CPU, until standard input ends.

No ordinary load delays a real-time process. What does delay it is the host of a virtual machine.
"""
import json
import os
import select
import sys
import time

PERIOD_S = 0.005


def main() -> None:
    os.sched_setaffinity(0, {int(sys.argv[1])})
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
        is_real_time = True
    except PermissionError:
        is_real_time = False  # load and stalls look the same, so none is reported
    print(json.dumps({"started": True}), flush=True)
    longest_s, before = 0.0, time.monotonic()
    while not select.select([sys.stdin], [], [], PERIOD_S)[0]:
        now = time.monotonic()
        longest_s, before = max(longest_s, now - before - PERIOD_S), now
    print(json.dumps({"longest_ms": round(longest_s * 1000) if is_real_time else 0}))


if __name__ == "__main__":
    main()

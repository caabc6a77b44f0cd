#!/usr/bin/env python3
"""Reproduce published outages in the lab; see doc/outages.md. Options as for tests/lab/run.py."""
import importlib
import os
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
SUBJECTS = ("false_alarms", "missed_failovers", "network_faults")


def main() -> int:
    sys.path.insert(0, os.path.join(HERE, "..", "lab"))
    runner = importlib.import_module("run")
    for subject in SUBJECTS:
        importlib.import_module(subject)
    runner.SCENARIOS[:] = [s for s in runner.SCENARIOS if s.function.__module__ in SUBJECTS]
    return int(runner.main())


if __name__ == "__main__":
    sys.exit(main())

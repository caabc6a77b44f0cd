#!/usr/bin/env python3
"""Records new histories, and compares this tree with the release after each entry: "make check-past"."""
import argparse
import collections
import concurrent.futures
import os
import sys

sys.path[0] = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")
from past.histories import (FAILED, RELEASE, TREE, Difference, count_seeds, find_differences,  # noqa: E402
                            list_scenarios, record, replay)

BATCH = 80  # seeds, whose logs are in memory at once
SHOWN_MAX = 10

Outcome = tuple[collections.Counter[str], list[Difference], list[Difference]]


def compare(scenario: str, first: int, seeds: int) -> Outcome:
    """Returns counts, faults, and differences in the journal."""
    logs = record(scenario, first, seeds)
    expected = replay(RELEASE, logs)
    faults, reworded = find_differences(expected, replay(TREE, logs))
    counts = collections.Counter("rules " + name.rpartition("/")[2] for name in logs)
    counts["histories"] = len(logs)
    counts["entries"] = sum(map(len, expected.values()))
    for name, lines in expected.items():
        if any(FAILED in line or "unreadable" in line for line in lines):
            print(f"{name}: the release fails, or cannot read its own snapshot", flush=True)
            counts["failures of the release"] += 1
    return counts, faults, reworded


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=20000,
                        help="of generated installations; most scenarios of the simulator get a hundredth")
    parser.add_argument("--first", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("scenarios", nargs="*", help="all by default; ./past_record lists them")
    options = parser.parse_args()
    if min(options.seeds, options.first, options.jobs) < 1:
        parser.error("--seeds, --first and --jobs must be at least 1")
    known = list_scenarios()
    if unknown := set(options.scenarios) - set(known):
        parser.error(f"there is no scenario '{unknown.pop()}': choose among {', '.join(known)}")

    total: collections.Counter[str] = collections.Counter()
    faults, reworded = [], []
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        batches = {}
        for scenario in options.scenarios or known:
            end = options.first + count_seeds(scenario, options.seeds)
            batches[scenario] = [pool.submit(compare, scenario, first, min(BATCH, end - first))
                                 for first in range(options.first, end, BATCH)]
        for scenario, futures in batches.items():
            outcomes = [future.result() for future in futures]
            counts = sum((each[0] for each in outcomes), collections.Counter[str]())
            found = [fault for each in outcomes for fault in each[1]]
            print(f"{scenario}: {counts['histories']} histories, {counts['entries']} entries, {len(found)} differ",
                  flush=True)
            if not counts["entries"]:
                sys.exit(f"compare.py: nothing of {scenario} was recorded")
            total += counts
            faults += found
            reworded += [difference for each in outcomes for difference in each[2]]

    print(", ".join(f"{name}: {count}" for name, count in sorted(total.items())))
    print(f"{len(reworded)} histories have only another journal", *reworded[:1], sep="; ")
    print(f"{len(faults)} of {total['histories']} histories differ", *faults[:SHOWN_MAX], sep="\n")
    if faults:
        print(f"to see how: make explain-past HISTORY={faults[0].history}")
    if total["failures of the release"] > 1 + total["histories"] // 20:
        sys.exit("compare.py: the release has failed so often that the comparison proves nothing")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())

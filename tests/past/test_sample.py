#!/usr/bin/env python3
"""The recorded histories give the orders and snapshots that the release has computed for them."""
import os
import sys

sys.path[0] = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")
from harness import claim, run_cases  # noqa: E402
from past.histories import TREE, find_differences, read_sample, replay  # noqa: E402


def test_released_rules_decide_as_the_release_did():
    logs, expected = read_sample()
    claim(logs and logs.keys() == expected.keys(), "the sample has digests for each of its histories")
    faults, reworded = find_differences(expected, replay(TREE, logs))
    print(f"{len(logs)} histories with {sum(map(len, expected.values()))} entries; "
          f"{len(reworded)} have only another journal")
    faults.sort(key=lambda fault: fault.index)
    claim(not faults, "\n".join([f"{len(faults)} histories differ:", *map(str, faults[:10]),
                                 *(f"to see how: make explain-past HISTORY={f.history}" for f in faults[:1])]))


def test_only_the_journal_may_differ():
    expected = {"h": ["1 a b c", "2 a b c"]}
    for found, fault in ((["1 a b c", "2 a b c"], None),
                         (["1 a b x", "2 a b c"], None),
                         (["1 a b x", "2 x b c"], (2, "the orders")),
                         (["1 a x c", "2 x b c"], (1, "the snapshot")),
                         (["1 a b-unreadable c", "2 a b c"], (1, "the snapshot")),
                         (["1 a b c", "0 failed - -"], (2, "that one of them has ended")),
                         (["1 a b c", "2 a b c", "0 failed - -"], (0, "that one of them has ended")),
                         ([], (1, "that one of them has ended"))):
        faults = [(each.index, each.subject) for each in find_differences(expected, {"h": found})[0]]
        claim(faults == ([fault] if fault else []), f"{found} gives {faults}")
    claim(not find_differences({"h": ["1 a b c", "0 failed - -"]}, expected)[0], "a crash of the release may be fixed")


if __name__ == "__main__":
    run_cases(globals())

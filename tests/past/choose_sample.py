#!/usr/bin/env python3
"""Replaces the sample by the histories that execute most of orchestrator/core/: "make update-past".

The release computes their digests, so a new sample cannot hide a change in this tree."""
import argparse
import concurrent.futures
import glob
import heapq
import lzma
import os
import subprocess
import sys

sys.path[0] = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")
from past.histories import (HERE, RELEASE, SAMPLE_DIGESTS, SAMPLE_LOG, Logs, count_seeds,  # noqa: E402
                            list_scenarios, read_sample, record)

TOP = os.path.dirname(os.path.dirname(HERE))
TRACED = "past/traced_replay"
ENTRIES_MAX = 40000  # They decide how long the fast test takes.
PAST_WEIGHT = 4  # of a block in core/past/, compared with other blocks
KNOWN: dict[bytes, bytes] = {}  # the blocks; all histories share these objects, which saves gigabytes.


def build_traced(link: list[str]) -> None:
    """Snapshots are not traced, because they would take most of the time."""
    sources = [path for path in glob.glob(f"{TOP}/orchestrator/core/**/*.c", recursive=True)
               if not os.path.basename(path).startswith("snapshot")]
    compiler = ["gcc", "-D_GNU_SOURCE", f"-I{TOP}", "-I.", "-g1", "-no-pie"]
    subprocess.run([*compiler, "-O2", "-c", "-o", "past/blocks.o", f"{HERE}/blocks.c"], check=True)
    subprocess.run([*compiler, "-fsanitize-coverage=trace-pc", "-o", TRACED, f"{HERE}/replay.c", *sources,
                    "past/blocks.o", *link], check=True)


def trace(log: bytes) -> tuple[int, frozenset[bytes]]:
    """Returns the number of entries, and the blocks that they execute; none if the history ends with an abort."""
    output = subprocess.run([TRACED], input=log, stdout=subprocess.PIPE, check=False).stdout
    digests, _, blocks = output.partition(b"blocks")
    return digests.count(b"\n") - 1, frozenset(map(KNOWN.setdefault, blocks.split(), blocks.split()))


def weigh_blocks() -> dict[bytes, int]:
    places = subprocess.run(["addr2line", "-e", TRACED], input=b"\n".join(KNOWN) + b"\n", stdout=subprocess.PIPE,
                            check=True).stdout.splitlines()
    return {block: PAST_WEIGHT if b"/core/past/" in place else 1 for block, place in zip(KNOWN, places)}


def choose(traces: dict[str, tuple[int, frozenset[bytes]]], weights: dict[bytes, int]) -> list[str]:
    """Takes the history that adds the most for each entry, until all blocks are covered. What is left of
    ENTRIES_MAX then covers them once more under each version of the rules."""
    chosen: list[str] = []
    left = ENTRIES_MAX
    for group_of in (lambda name: "", lambda name: name.rpartition("/")[2]):
        covered: dict[str, set[bytes]] = {group_of(name): set() for name in traces}
        for name in chosen:
            covered[group_of(name)] |= traces[name][1]
        queue = sorted((-float("inf"), name) for name in traces)
        while queue:
            name = heapq.heappop(queue)[1]
            entries, blocks = traces[name]
            gain = sum(weights[block] for block in blocks - covered[group_of(name)]) / max(entries, 1)
            if gain == 0 or entries > left:
                continue
            if queue and -gain > queue[0][0]:  # A gain can only fall, so the others are updated when they are due.
                heapq.heappush(queue, (-gain, name))
                continue
            chosen.append(name)
            covered[group_of(name)] |= blocks
            left -= entries
    return sorted(chosen)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, required=True, help="as for compare.py")
    parser.add_argument("--first", type=int, required=True)
    parser.add_argument("--jobs", type=int, required=True)
    parser.add_argument("link", nargs="+", help="the libraries of past_replay")
    options = parser.parse_args()
    build_traced(options.link)
    logs: Logs = {}
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        for found in pool.map(lambda name: record(name, options.first, count_seeds(name, options.seeds)),
                              list_scenarios()):
            logs |= found
        # The simulators may no longer produce what the sample has.
        logs |= read_sample()[0] if os.path.exists(SAMPLE_LOG) else {}
        traces = dict(zip(logs, pool.map(trace, logs.values())))
    chosen = choose(traces, weigh_blocks())
    log = b"".join(logs[name] for name in chosen)
    digests = subprocess.run([RELEASE], input=log, stdout=subprocess.PIPE, check=True).stdout
    for path, data in ((SAMPLE_LOG, log), (SAMPLE_DIGESTS, digests)):
        with lzma.open(path, "wb") as file:
            file.write(data)
    print(f"{len(chosen)} of {len(logs)} histories, with {sum(traces[name][0] for name in chosen)} entries, execute "
          f"{len(frozenset().union(*(traces[name][1] for name in chosen)))} of the {len(KNOWN)} blocks that all do")


if __name__ == "__main__":
    main()

"""Recorded histories (log_format.h), their digests (replay.c), and where two programs differ."""
import dataclasses
import itertools
import lzma
import math
import os
import subprocess

HERE = os.path.dirname(os.path.abspath(__file__))
SAMPLE_LOG = os.path.join(HERE, "sample.log.xz")
SAMPLE_DIGESTS = os.path.join(HERE, "sample.digests.xz")
TREE, RELEASE = "./past_replay", "./past_release_replay"
HEADING = b"history "
FAILED = "failed"  # instead of the digest of the orders

Logs = dict[str, bytes]  # by name; each begins with its heading
Digests = dict[str, list[str]]  # by name; a line for each entry


@dataclasses.dataclass(frozen=True)
class Difference:
    history: str
    index: int
    subject: str

    def __str__(self) -> str:
        return f"{self.history}: after entry {self.index}, this tree differs from the release in {self.subject}"


def split_logs(data: bytes) -> Logs:
    starts, at = [], 0
    while at < len(data):
        end = data.index(b"\n", at) + 1
        if data.startswith(HEADING, at):
            starts.append((data[at + len(HEADING):end - 1].decode(), at))
        else:
            end += int(data[at:end].split()[2])
        at = end
    ends = [start for _, start in starts[1:]] + [len(data)]
    return {name: data[start:end] for (name, start), end in zip(starts, ends)}


def split_digests(text: bytes) -> Digests:
    histories = [part.splitlines() for part in text.decode().split(HEADING.decode())[1:]]
    return {lines[0]: lines[1:] for lines in histories}


def read_sample() -> tuple[Logs, Digests]:
    with lzma.open(SAMPLE_LOG) as log, lzma.open(SAMPLE_DIGESTS) as digests:
        return split_logs(log.read()), split_digests(digests.read())


def list_scenarios() -> list[str]:
    """It leaves out crowd_failover, which is a benchmark with the same history for each seed."""
    names = subprocess.run(["./past_record"], stdout=subprocess.PIPE, text=True, check=True).stdout.split()
    return [name for name in names if name != "crowd_failover"]


def count_seeds(scenario: str, generated: int) -> int:
    """The slower a scenario is, the fewer seeds it gets for that many generated installations."""
    return math.ceil(generated / {"generated": 1, "crowd": 2000}.get(scenario, 100))


def record(scenario: str, first: int, seeds: int) -> Logs:
    command = ["./past_record", scenario, str(first), str(seeds)]
    return split_logs(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


def replay(program: str, logs: Logs) -> Digests:
    """If the program fails, each history gets its own process, and a failure is its last line."""
    done = subprocess.run([program], input=b"".join(logs.values()), stdout=subprocess.PIPE, check=False)
    if done.returncode == 0:
        return split_digests(done.stdout)
    if len(logs) > 1:
        return {name: replay(program, {name: log})[name] for name, log in logs.items()}
    complete = done.stdout[:done.stdout.rfind(b"\n") + 1]
    return {name: [*split_digests(complete).get(name, []), f"0 {FAILED} - -"] for name in logs}


def find_difference(history: str, expected: list[str], found: list[str]) -> Difference | None:
    """A difference in the journal is returned only if there is no other. Where the release fails, anything goes."""
    journal = None
    for old, new in itertools.zip_longest(expected, found, fillvalue="0 ended - -"):
        if old == new:
            continue
        index, orders, snapshot, _ = old.split()
        new_index, new_orders, new_snapshot, _ = new.split()
        if orders == FAILED:
            break
        if {orders, new_orders} & {FAILED, "ended"}:
            return Difference(history, max(int(index), int(new_index)), "that one of them has ended")
        subjects = ["the orders"] * (orders != new_orders) + ["the snapshot"] * (snapshot != new_snapshot)
        if subjects:
            return Difference(history, int(index), " and ".join(subjects))
        journal = journal or Difference(history, int(index), "the journal")
    return journal


def find_differences(expected: Digests, found: Digests) -> tuple[list[Difference], list[Difference]]:
    """Returns the faults, and the differences in the journal, whose wording may change."""
    differences = [difference for name, lines in expected.items()
                   if (difference := find_difference(name, lines, found.get(name, [])))]
    return ([each for each in differences if each.subject != "the journal"],
            [each for each in differences if each.subject == "the journal"])

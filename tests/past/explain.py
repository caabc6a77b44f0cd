#!/usr/bin/env python3
"""Shows the first entry of a history after which this tree differs from the release: "make explain-past".

A history that is not in the sample is recorded again."""
import difflib
import os
import re
import subprocess
import sys

sys.path[0] = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")
from past.histories import HERE, RELEASE, TREE, find_difference, read_sample, record, replay  # noqa: E402

PROTO = os.path.join(HERE, "..", "..", "orchestrator", "proto")
CORE_FIELD = 4  # of a Snapshot
LINE_MAX = 200


def run(*command: str, data: bytes = b"") -> str:
    return subprocess.run(command, input=data, stdout=subprocess.PIPE, check=False).stdout.decode(errors="replace")


def decode(message: str, data: bytes) -> list[str]:
    return run("protoc", f"--decode=ephor.{message}", f"--proto_path={PROTO}", "ephor.proto", data=data).splitlines()


def read_number(data: bytes, at: int) -> tuple[int, int]:
    """Returns a varint, and the position after it."""
    end = next(i for i in range(at, len(data)) if data[i] < 0x80) + 1
    return sum((byte & 0x7f) << 7 * i for i, byte in enumerate(data[at:end])), end


def split_core(snapshot: bytes) -> tuple[bytes, bytes]:
    """Returns the bytes of the core, and the other fields. Only numbers and sized fields precede the core."""
    at = 0
    while at < len(snapshot):
        key, after_key = read_number(snapshot, at)
        number, start = read_number(snapshot, after_key)
        end = start + (number if key & 7 == 2 else 0)
        if key >> 3 == CORE_FIELD:
            return snapshot[start:end], snapshot[:at] + snapshot[end:]
        at = end
    return b"", snapshot


def show(program: str, log: bytes, index: int) -> tuple[bytes, bytes, list[str]]:
    """Returns the entry, the core after it, and everything else as text."""
    lines = run(program, str(index), data=log).splitlines()
    if len(lines) < 2:
        return b"", b"", ["it has ended"]
    fact, snapshot = (bytes.fromhex(line.partition(" ")[2]) for line in lines[:2])
    core, rest = split_core(snapshot)
    return fact, core, lines[2:] + decode("Snapshot", rest)


def print_writers(log: bytes, index: int, byte: int) -> None:
    """Prints the lines of this tree that write that byte of the core, the innermost first."""
    offsets = re.findall(r"past_replay\(\+(0x\w+)\)", run(TREE, str(index), str(byte), data=log))
    # All but the address of the fault are those after a call.
    addresses = [hex(int(offset, 16) - (i > 1)) for i, offset in enumerate(offsets)]
    places = run("addr2line", "--inlines", "-e", TREE, *addresses)
    for path, number in re.findall(r"(orchestrator/core/\S+\.c):(\d+)", places):
        with open(os.path.join(HERE, "..", "..", path), encoding="utf-8") as file:
            print(f"    {path}:{number}: {file.readlines()[int(number) - 1].strip()}")


def main() -> int:
    name = sys.argv[1] if len(sys.argv) == 2 else ""
    if not (parts := re.fullmatch(r"(\w+)/(\d+)/\d+\+?", name)):
        sys.exit("explain.py: name a history as the tests do, such as HISTORY=generated/5/17")
    log = read_sample()[0].get(name) or record(parts[1], int(parts[2]), 1).get(name)
    if not log:
        sys.exit(f"explain.py: '{name}' is not in the sample, and its seed has other rules")
    difference = find_difference(name, replay(RELEASE, {name: log})[name], replay(TREE, {name: log})[name])
    print(difference or f"{name}: this tree and the release agree")
    if difference is None:
        return 0
    (fact, old_core, old), (_, new_core, new) = (show(program, log, difference.index) for program in (RELEASE, TREE))
    lines = [*decode("Fact", fact), "", *difflib.unified_diff(old, new, "release", "this tree", lineterm="")]
    print(*(line[:LINE_MAX] for line in lines), sep="\n")
    if old_core != new_core and new_core:
        byte = len(os.path.commonprefix([old_core, new_core]))
        print(f"the core differs from byte {byte} on:\n    release   {old_core[byte:byte + 60]!r}\n"
              f"    this tree {new_core[byte:byte + 60]!r}\nthat byte is written by:")
        print_writers(log, difference.index, byte)
    return 0


if __name__ == "__main__":
    sys.exit(main())

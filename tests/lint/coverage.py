#!/usr/bin/env python3
"""Prints how many lines of each folder were executed: coverage.py SOURCE-DIR BUILD-DIR, for "make coverage".

A file that is compiled into several programs counts once. Processes that are killed, or that cannot write to the
build folder, leave no counts."""
import collections
import json
import subprocess
import sys
from pathlib import Path

PRODUCT = ("actions", "checks", "orchestrator")


def read_lines(source: Path, build: Path) -> dict[tuple[Path, int], bool]:
    """Whether it was executed, for each line of the product that has code."""
    lines: dict[tuple[Path, int], bool] = collections.defaultdict(bool)
    for notes in build.rglob("*.gcno"):
        text = subprocess.run(["gcov", "--json-format", "--stdout", notes], capture_output=True, check=True).stdout
        for file in json.loads(text)["files"]:
            path = (build / file["file"]).resolve()
            if any(path.is_relative_to(source / folder) for folder in PRODUCT):
                path = path.relative_to(source)
                for line in file["lines"]:
                    lines[path, line["line_number"]] |= line["count"] > 0
    return lines


def main() -> None:
    source, build = (Path(argument).resolve() for argument in sys.argv[1:3])
    folders = collections.defaultdict(list)
    for (path, _), is_executed in read_lines(source, build).items():
        folders[str(path.parent)].append(is_executed)
    if not folders:
        sys.exit(f"coverage.py: nothing in {build} was built with --enable-coverage")
    print(f"{'folder':32} {'lines':>7} {'executed':>9}")
    for folder, lines in [*sorted(folders.items()), ("all", [line for lines in folders.values() for line in lines])]:
        print(f"{folder:32} {len(lines):7} {sum(lines) / len(lines):9.1%}")


if __name__ == "__main__":
    main()

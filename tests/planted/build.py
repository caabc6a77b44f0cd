#!/usr/bin/env python3
"""build.py SOURCE-DIR planted/PROGRAM/NAME.bug COMPILER ARGUMENT...: build a program with its row of bugs.txt.

The files with the mistake precede the libraries among the arguments, and so take the place of the correct objects."""
import os
import subprocess
import sys


def read_row(source: str, name: str) -> tuple[list[str], dict[str, list[str]]]:
    """The columns behind the name, and the sed scripts of each file."""
    with open(os.path.join(source, "tests/planted/bugs.txt"), encoding="utf-8") as table:
        blocks = [[line for line in block.splitlines() if not line.startswith("#")]
                  for block in table.read().split("\n\n")]
    rows = [lines for lines in blocks if lines and lines[0].startswith(f"{name} |")]
    if len(rows) != 1:
        sys.exit(f"tests/planted/bugs.txt has {len(rows)} rows for {name}, each behind an empty line; it needs one")
    scripts: dict[str, list[str]] = {}
    for line in rows[0][1:]:
        file, *script = line.split(None, 1)
        scripts.setdefault(file, []).extend(script)
    return [column.strip() for column in rows[0][0].split("|")[1:]], scripts


def options_of(invariants: str, plan: str = "", macros: str = "") -> list[str]:
    return [f'-DPLANTED_EXPECTS="{invariants}"', *([f'-DPLANTED_PLAN="{plan}"'] if plan else []),
            *(f"-D{macro}" for macro in macros.split())]


def main() -> int:
    source, program, compiler, *arguments = sys.argv[1:]
    stem = program.removesuffix(".bug")
    columns, scripts = read_row(source, stem.removeprefix("planted/"))
    copies = {file: f"{stem}-{os.path.basename(file)}" for file in scripts}
    for file, copy in copies.items():
        if subprocess.call(["sh", os.path.join(source, "tests/planted/plant.sh"), os.path.join(source, file), copy,
                            *scripts[file]]) != 0:
            return 1
    first = next(i for i, argument in enumerate(arguments) if argument.endswith(".a"))
    return subprocess.call([compiler, *arguments[:first], *options_of(*columns), *copies.values(), *arguments[first:],
                            "-o", program])


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""The processor time of 'ephorctl config check' for checks that each have a selector, and for ten times as many checks
and nodes. Each node is found by one check, or by all of them, which the larger file may not have."""
import argparse
import os
import resource
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from result import optimized_build, result_add  # noqa: E402


def write_configuration(path: str, checks: int, selects_all: bool) -> None:
    with open(path, "w", encoding="ascii") as file:
        file.write('name = "selectors";\nnodes : {\n')
        file.writelines(f'n{i} : {{ address = "10.0.{i >> 8}.{i & 255}"; transport = "none"; '
                        f'labels : {{ group = "g{i % checks}"; }}; }};\n' for i in range(10 * checks))
        file.write("};\nchecks : {\n")
        for i in range(checks):
            selector = "*" if selects_all else f"group=g{i}"
            file.write(f'c{i} : {{ type = "tcp"; port = 80; scope = "node"; apply = [ "{selector}" ]; }};\n')
        file.write("};\n")


def children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, required=True)
    parser.add_argument("--checks", type=int, default=100)
    args = parser.parse_args()
    for name, selects_all in (("few", False), ("all", True)):
        for size, checks in (("usual", args.checks), ("tenfold", 10 * args.checks)):
            with tempfile.NamedTemporaryFile(suffix=".conf") as file:
                write_configuration(file.name, checks, selects_all)
                before = children_seconds()
                done = subprocess.run([os.path.join(args.build, "ephorctl"), "config", "check", file.name],
                                      capture_output=True, text=True, check=False)
            seconds, is_refused = children_seconds() - before, done.returncode != 0
            if is_refused and "that is too many" not in done.stderr:
                sys.exit(done.stderr)
            print(f"{checks} checks, each for {name} of {10 * checks} nodes: {seconds:.2f} s{', refused' * is_refused}")
            result_add(seconds, f"selectors {name} {size}")


if __name__ == "__main__":
    main()

"""Runs the parts of the tests for ./quickstart, and counts their results in the file $EPHOR_RESULTS."""
import argparse
import functools
import os
import signal
import sys

sys.dont_write_bytecode = True
sys.path[0] = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
from runner import automake, rest  # noqa: E402
from runner.jobs import run_jobs  # noqa: E402
from runner.results import Result, Results, Total, expected_skips, status_of  # noqa: E402


def absolute(path: str) -> str:
    return os.path.abspath(path)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 tests/runner", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    command = commands.add_parser("check", help="make check, or a part of it")
    command.add_argument("build", type=absolute)
    command.add_argument("target", nargs="?", default="check")
    command.add_argument("--once", action="store_true", help="do not try again after a missed deadline")
    command = commands.add_parser("rest", help="the tests that './quickstart test' omits, unless they have passed")
    command.add_argument("--build", type=absolute, default="build")
    command.add_argument("--share", action="store_true", help="only the share of this commit, and a system test")
    command.add_argument("--jobs", type=int, default=2 * len(os.sched_getaffinity(0)), help="tests at a time")
    command.add_argument("--list", action="store_true", help="only print their names and durations")
    command.add_argument("--prepare", action="store_true", help="only build what they need, which needs no root")
    command.add_argument("names", nargs="*", help="parts, or fragments of the names of tests")
    command = commands.add_parser("record", help="add the result of a test that has run elsewhere")
    command.add_argument("name")
    command.add_argument("status", type=int, help="its exit status")
    command.add_argument("text")
    commands.add_parser("total", help="count all results; with CI=true an unexpected skip is a failure")
    return parser.parse_args()


def main() -> int:
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C does not wait for the tests that are running
    args, results = parse_arguments(), Results.from_environment()
    if args.command == "record":
        results.add(Result(args.name, status_of(args.status), args.text))
        return 0
    if args.command == "check":
        automake.check(args.build, args.target, results, args.once)
    elif args.command == "rest":
        chosen = rest.choose(args.build, args.names, args.share)
        jobs = rest.without_passed(chosen, results)
        if args.list:
            print("".join(f"{job.seconds:4} s  {job.name}{' (alone)' * job.alone}\n" for job in jobs), end="")
        minutes = sum(map(rest.cost, jobs)) / 60
        print(f"{len(jobs)} of {len(chosen)} tests to run, about {minutes:.0f} minutes on two cores", flush=True)
        if args.prepare:
            rest.prepare(jobs)
        if args.list or args.prepare:
            return 0
        run_jobs(jobs, args.jobs, results, functools.partial(rest.attempt, args.build))
    total = Total.of(results.read() if args.command == "total" else results.added)
    if args.command == "total":
        if os.environ.get("CI") == "true":
            total.fail_skips_except(expected_skips())
        total.print_names()
    total.print_counts()
    return total.exit_status()


if __name__ == "__main__":
    sys.exit(main())

"""Runs tests in a configured build. BUILD/test-logs/ keeps their output, and results.jsonl there their durations."""
import argparse
import contextlib
import functools
import math
import os
import shutil
import signal
import sys
import time

sys.dont_write_bytecode = True
sys.path[0] = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
from runner import logs, quick, rest  # noqa: E402
from runner.changes import read_changes, read_commit  # noqa: E402
from runner.choice import choose, narrow  # noqa: E402
from runner.jobs import PROCESSORS  # noqa: E402
from runner.quick import Parts  # noqa: E402
from runner.results import Results, conclude  # noqa: E402
from runner.scheduler import run_jobs  # noqa: E402
from runner.share import Share, describe_omissions, plan_rounds  # noqa: E402

SCOPES = {
    "fast": "the tests that need no root, no server and no real time",
    "bench": "each benchmark, for a moment",
    "quick": "(the default) the fast tests, and failovers in the lab; without optimization",
    "deep": "lint, the tests of the optimized build and with sanitizers, and brief simulations",
    "rest": "the tests that quick and deep omit",
    "share": "lint of recent changes, generated installations, the system test, and what fits of all others",
    "all": "quick, deep, rest, and other compilers",
}
SHARE_S = 30 * 60


def parse_arguments() -> argparse.Namespace:
    scopes = "".join(f"\n  {name:8}{text}" for name, text in SCOPES.items())
    parser = argparse.ArgumentParser(prog="./quickstart test", description=__doc__, epilog=f"scopes:{scopes}",
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scope", nargs="?", default="quick", help="see below")
    parser.add_argument("names", nargs="*", metavar="NAME", help="a part, a subject, or a fragment of names of tests")
    parser.add_argument("--list", action="store_true", help="only print the parts and their tests")
    parser.add_argument("--resume", action="store_true", help="keep the previous results, and omit what has passed")
    parser.add_argument("--since", metavar="COMMIT", help="for share: changes after it are recent (one day of commits)")
    parser.add_argument("--until", type=float, default=time.time() + SHARE_S, metavar="TIME",
                        help=f"for share: when it should end, in seconds since 1970 (in {SHARE_S // 60} minutes)")
    parser.add_argument("--jobs", type=int, default=2 * PROCESSORS + 1, help="tests in real time that run at once")
    parser.add_argument("--build", default="build", help="the build folder")
    parser.add_argument("--optimized", help="the build folder for other scopes than fast and quick (the same)")
    args = parser.parse_intermixed_args()
    if args.scope not in SCOPES:
        args.scope, args.names = "quick", [args.scope, *args.names]
    return args


def list_stages(args: argparse.Namespace) -> list[Parts]:
    scope, optimized = args.scope, args.optimized
    if scope == "fast":
        return [quick.list_fast(args.build)]
    if scope == "bench":
        return [{"bench": quick.list_benchmarks(optimized)}]
    stages = [quick.list_quick(args.build)] if scope in ("quick", "all") else []
    if scope in ("deep", "all"):
        stages += quick.list_deep_stages(optimized)
    if scope in ("rest", "all"):
        parts = rest.list_parts(optimized) | rest.list_searches(optimized)
        # "make check-upgrade" chooses tests by name in a build that may have no sanitized one.
        if not args.names or quick.is_configured(os.path.join(optimized, "asan")):
            parts |= rest.list_sanitized_searches(optimized)
        parts |= rest.list_speed(optimized) | rest.list_system(optimized)
        stages.append(parts | (rest.list_compilers(optimized) if scope == "all" else {}))
    return stages


def print_stage(parts: Parts, note: str = "") -> None:
    for part, jobs in parts.items():
        print("".join(f"{part:10} {job.name}{' (alone)' * job.alone}{note}\n" for job in jobs), end="")


class Run:
    def __init__(self, args: argparse.Namespace, results: Results) -> None:
        self.args, self.results, self.begin = args, results, time.monotonic()
        logs.open_log(args.build, "results.jsonl", "a" if args.resume else "w").close()

    def announce(self, text: str) -> None:
        print(f"{time.strftime('%H:%M:%S', time.gmtime(time.monotonic() - self.begin))}  {text}", flush=True)

    def run_stage(self, parts: Parts, until: float = math.inf) -> None:
        self.announce(", ".join(f"{part} ({len(jobs)})" for part, jobs in parts.items()))
        run_jobs(sum(parts.values(), []), self.args.jobs, self.results,
                 functools.partial(logs.attempt, self.args.build), until=until)

    def run_while_time_remains(self, share: Share, candidates: Parts) -> None:
        order = share.order(candidates, read_commit()[0])
        for jobs in plan_rounds(order, lambda: float(self.args.until) - time.time()):
            self.run_stage(narrow(candidates, jobs), self.args.until)
        ran = {result.name for result in self.results.added}
        left_out = narrow(candidates, [job for job in order if job.name not in ran])
        with logs.open_log(self.args.build, "left-out.txt") as file, contextlib.redirect_stdout(file):
            print_stage(left_out)
        print(describe_omissions(candidates, left_out, share.changes, file.name), end="")


def main() -> int:
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C does not wait for the tests that are running
    os.environ.pop("MAKEFLAGS", None)  # The job server of a make that called us is not ours.
    # All scripts use this interpreter, and do not pay for the wrapper of a version manager each time.
    if shutil.which("python3") != sys.executable:
        os.environ["PATH"] = os.pathsep.join((os.path.dirname(sys.executable), os.environ["PATH"]))
    args = parse_arguments()
    args.build = os.path.abspath(args.build)
    args.optimized = os.path.abspath(args.optimized or args.build)
    results = Results(os.path.join(logs.folder_of(args.build), "results.jsonl"), resume=args.resume)
    share = Share(args.build, args.optimized, read_changes(args.since)) if args.scope == "share" else None
    stages = choose([share.required, share.candidates] if share else list_stages(args), args.names, results)
    candidates = stages.pop() if share else {}
    if args.list:
        for parts in stages:
            print_stage(parts)
        print_stage(candidates, " (if time remains)")
        return 0
    run = Run(args, results)
    for parts in filter(None, stages):
        run.run_stage(parts)
    if share:
        run.run_while_time_remains(share, candidates)
    run.announce(f"the total; output and durations are in {logs.folder_of(args.build)}/")
    return conclude(results)


if __name__ == "__main__":
    sys.exit(main())

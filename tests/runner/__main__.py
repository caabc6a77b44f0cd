"""Runs tests in a configured build. BUILD/test-logs/ keeps their output, and results.jsonl there their durations."""
import argparse
import functools
import os
import shutil
import signal
import sys
import time

sys.dont_write_bytecode = True
sys.path[0] = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
from runner import logs, quick, rest  # noqa: E402
from runner.choice import choose  # noqa: E402
from runner.jobs import PROCESSORS  # noqa: E402
from runner.quick import Parts  # noqa: E402
from runner.results import Results, conclude  # noqa: E402
from runner.scheduler import run_jobs  # noqa: E402

SCOPES = {
    "fast": "the tests that need no root, no server and no real time",
    "bench": "each benchmark, for a moment",
    "quick": "(the default) lint, and the tests that fit into 15 minutes on two cores",
    "deep": "static analysis, the tests with sanitizers or a browser, and brief simulations",
    "rest": "the tests that quick and deep omit",
    "share": "deep, this commit's share of the rest, those of recently changed subjects, and other compilers",
    "all": "quick, deep, rest, and other compilers",
}


def parse_arguments() -> argparse.Namespace:
    scopes = "".join(f"\n  {name:8}{text}" for name, text in SCOPES.items())
    parser = argparse.ArgumentParser(prog="./quickstart test", description=__doc__, epilog=f"scopes:{scopes}",
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scope", nargs="?", default="quick", help="see below")
    parser.add_argument("names", nargs="*", metavar="NAME", help="a part, a subject, or a fragment of names of tests")
    parser.add_argument("--list", action="store_true", help="only print the parts and their tests")
    parser.add_argument("--resume", action="store_true", help="keep the previous results, and omit what has passed")
    parser.add_argument("--since", metavar="COMMIT", help="for share: changes after it are recent (one day of commits)")
    parser.add_argument("--jobs", type=int, default=2 * PROCESSORS + 1, help="tests in real time that run at once")
    parser.add_argument("--build", default="build", help="the build folder")
    args = parser.parse_intermixed_args()
    if args.scope not in SCOPES:
        args.scope, args.names = "quick", [args.scope, *args.names]
    return args


def list_stages(scope: str, build: str, since: str | None) -> list[Parts]:
    if scope == "fast":
        return [quick.list_fast(build)]
    if scope == "bench":
        return [{"bench": quick.list_benchmarks(build)}]
    stages = quick.list_stages(build) if scope in ("quick", "all") else []
    if scope in ("deep", "share", "all"):
        stages += quick.list_deep_stages(build)
    if scope in ("rest", "share", "all"):
        parts = rest.list_share(build, since) if scope == "share" else rest.list_parts(build)
        parts |= rest.list_searches(build) | rest.list_speed(build) | rest.list_system(build)
        stages.append(parts | (rest.list_compilers(build) if scope != "rest" else {}))
    return stages


def run_stages(stages: list[Parts], args: argparse.Namespace, results: Results) -> None:
    begin = time.monotonic()

    def announce(text: str) -> None:
        print(f"{time.strftime('%H:%M:%S', time.gmtime(time.monotonic() - begin))}  {text}", flush=True)
    for parts in filter(None, stages):
        announce(", ".join(f"{part} ({len(jobs)})" for part, jobs in parts.items()))
        run_jobs(sum(parts.values(), []), args.jobs, results, functools.partial(logs.attempt, args.build))
    announce(f"the total; output and durations are in {logs.folder_of(args.build)}/")


def main() -> int:
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C does not wait for the tests that are running
    os.environ.pop("MAKEFLAGS", None)  # The job server of a make that called us is not ours.
    # All scripts use this interpreter, and do not pay for the wrapper of a version manager each time.
    if shutil.which("python3") != sys.executable:
        os.environ["PATH"] = os.pathsep.join((os.path.dirname(sys.executable), os.environ["PATH"]))
    args = parse_arguments()
    args.build = os.path.abspath(args.build)
    path = os.path.join(logs.folder_of(args.build), "results.jsonl")
    results = Results(path, resume=args.resume)
    stages = choose(list_stages(args.scope, args.build, args.since), args.names, results)
    if args.list:
        for part, jobs in (item for parts in stages for item in parts.items()):
            print("".join(f"{part:10} {job.name}{' (alone)' * job.alone}\n" for job in jobs), end="")
        return 0
    logs.open_log(args.build, "results.jsonl", "a" if args.resume else "w").close()
    run_stages(stages, args, results)
    return conclude(results)


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Run the end-to-end scenarios in the lab (root and network namespaces needed).

Prints "ok NAME", "not ok NAME: why", "late NAME: why" or "skipped NAME: what is missing" for each, and at the end
"N passed, N failed". Logs of failures are kept under --keep. Labs run in parallel (--jobs). A scenario that missed a
deadline, but broke no invariant and crashed no process, is tried once more alone.

Nodes use ephor-node unless the scenario asks for the shell script. With LAB_NODE_PROGRAM= all use the script.

Each scenario runs as a process of its own in contained.sh, with which all its processes, namespaces and
files end, also when it hangs or this program is killed. There is no clean-up code.
"""
import argparse
import contextlib
import dataclasses
import json
import os
import random
import shutil
import signal
import subprocess
import sys
sys.dont_write_bytecode = sys.pycache_prefix is None
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import bad_disk  # noqa: E402,F401  adds its scenarios
import bad_input  # noqa: E402,F401
import balancer  # noqa: E402,F401
import bgp  # noqa: E402,F401
import certificates  # noqa: E402,F401
import churn  # noqa: E402,F401
import clouds  # noqa: E402,F401
import dashboards  # noqa: E402,F401
import database_fencing  # noqa: E402,F401
import database_restarts  # noqa: E402,F401
import database_unfenced  # noqa: E402,F401
import diagnosis  # noqa: E402,F401
import discovery  # noqa: E402,F401
import distribution  # noqa: E402,F401
import elected  # noqa: E402,F401
import endings  # noqa: E402,F401
import errands  # noqa: E402,F401
import failover  # noqa: E402,F401
import fast_profile  # noqa: E402,F401
import first_steps  # noqa: E402,F401
import fresh_logins  # noqa: E402,F401
import links  # noqa: E402,F401
import logins  # noqa: E402,F401
import gate  # noqa: E402,F401
import holder  # noqa: E402,F401
import isolation  # noqa: E402,F401
import many_addresses  # noqa: E402,F401
import many_eyes  # noqa: E402,F401
import contracts  # noqa: E402,F401
import cutover  # noqa: E402,F401
import migration  # noqa: E402,F401
import node_program  # noqa: E402,F401
import monitored  # noqa: E402,F401
import nodes  # noqa: E402,F401
import observers  # noqa: E402,F401
import operate  # noqa: E402,F401
import leading  # noqa: E402,F401
import outages  # noqa: E402,F401
import outsiders  # noqa: E402,F401
import pair  # noqa: E402,F401
import pair_alone  # noqa: E402,F401
import pair_beacons  # noqa: E402,F401
import pair_data  # noqa: E402,F401
import pair_fence  # noqa: E402,F401
import pair_ipv6  # noqa: E402,F401
import pair_votes  # noqa: E402,F401
import partitions  # noqa: E402,F401
import passive  # noqa: E402,F401
import policy  # noqa: E402,F401
import postgres_moves  # noqa: E402,F401
import postgres_rounds  # noqa: E402,F401
import postgres_script  # noqa: E402,F401
import postgres_setup  # noqa: E402,F401
import postgres_upkeep  # noqa: E402,F401
import predictions  # noqa: E402,F401
import promises  # noqa: E402,F401
import quorum  # noqa: E402,F401
import recipes  # noqa: E402,F401
import probes  # noqa: E402,F401
import recovery  # noqa: E402,F401
import replay  # noqa: E402,F401
import role_lease  # noqa: E402,F401
import rolling  # noqa: E402,F401
import replicated  # noqa: E402,F401
import replicated_mysql  # noqa: E402,F401
import replicated_redis  # noqa: E402,F401
import routed  # noqa: E402,F401
import setup_warnings  # noqa: E402,F401
import shutdown  # noqa: E402,F401
import sites  # noqa: E402,F401
import stop_requests  # noqa: E402,F401
import stopping  # noqa: E402,F401
import told  # noqa: E402,F401
import translated  # noqa: E402,F401
import upgrade  # noqa: E402,F401
import whole_hosts  # noqa: E402,F401
from cluster import Cluster  # noqa: E402
from lab import STALL_MAX_MS, TOP, Failed, Lab, Lapse, Skipped, need  # noqa: E402
from outcome import EXIT_LATE, EXIT_SKIP, is_late  # noqa: E402
from runner.jobs import RELEASE_BUILD_S, TESTS, Job, build_release  # noqa: E402
from runner.results import Results, Total  # noqa: E402
from runner.scheduler import run_jobs  # noqa: E402
from scenario import SCENARIOS, TIERS  # noqa: E402

JOURNAL_LINES, JOURNAL_WIDTH = 25, 180
GRACE_S = 60  # for the logs of a scenario that took too long


def last_journal(lab):
    """The last lines that any controller tells, for whoever sees no more than this output."""
    commands = [lab.ctl]
    if lab.cluster is not None:
        commands = [controller.ctl for controller in lab.cluster.running()]
    longest = ""
    for ctl in commands:
        try:
            lines = ctl("journal", "-n", str(JOURNAL_LINES), check=False).stdout
        except (subprocess.SubprocessError, OSError):
            continue
        longest = max(longest, lines, key=len)
    return "".join(f"\n      {line[:JOURNAL_WIDTH]}" for line in longest.splitlines())


def keep_logs(lab, keep, name):
    folder = os.path.join(keep, name)
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    for controller in lab.cluster.all + lab.cluster.observers if lab.cluster is not None else ():
        if os.path.exists(controller.log_path):
            shutil.copy(controller.log_path, folder)
    for path in ("ephord.log", "ephor.conf", "n1/sshd.log", "n2/sshd.log",
                 *(f"n{n}/{log}" for n in (1, 2, 3) for log in ("server.log", "data/pg.log"))):
        if os.path.exists(lab.path(path)):
            shutil.copy(lab.path(path), os.path.join(folder, path.replace("/", "-")))
    with open(os.path.join(folder, "views.txt"), "w", encoding="utf-8") as f:
        for args in (("status",), ("why", "web"), ("journal", "-n", "1000")):
            try:
                done = lab.ctl(*args, check=False)
                f.write(f"$ ephorctl {' '.join(args)}\n{done.stdout}{done.stderr}\n")
            except (subprocess.SubprocessError, OSError) as e:
                f.write(f"{e}\n")
        f.write(lab.lab("status", check=False))
    return folder


def run_in(lab, scenario):
    need(*scenario.needs)
    if scenario.controllers > 1:
        lab.env["LAB_CONTROLLERS"] = str(min(scenario.controllers + 2, 5))  # room for two more
        lab.cluster = Cluster(lab, scenario.controllers)
    lab.up(scenario.nodes)
    scenario.run(lab)
    if lab.ephord is not None:
        lab.stop()
    if lab.cluster is not None:
        lab.cluster.close(cleanly=True)
    lab.check_invariants()


def judge(lab, error):
    """The exit status and the reason, for a scenario that raised `error`."""
    problem = str(error) if isinstance(error, (AssertionError, Skipped)) else f"{type(error).__name__}: {error}"
    try:
        lab.check_invariants()
    except Exception as broken:  # pylint: disable=broad-except  without that check, nothing excuses the failure
        return 1, problem if str(broken) == problem else f"{broken}; then: {problem}"
    if isinstance(error, Skipped):
        return EXIT_SKIP, problem
    if isinstance(error, Lapse) and lab.longest_pause_ms > STALL_MAX_MS:
        return EXIT_LATE, f"{problem}; the machine stalled for {lab.longest_pause_ms:.0f} ms"
    return EXIT_LATE if is_late(error) else 1, problem


def run_inside(scenario, args):
    """Run it in this process, which contained.sh started; print why it failed or was skipped."""
    def on_alarm(*_):
        raise Failed(f"not done after {args.limit} s")
    signal.signal(signal.SIGALRM, on_alarm)
    signal.alarm(args.limit)
    random.seed(f"{args.seed} {scenario.name}")
    lab = Lab(args.build)
    try:
        run_in(lab, scenario)
        return 0
    except Exception as e:  # pylint: disable=broad-except  whatever it was, there are logs to keep
        signal.alarm(GRACE_S // 2)
        status, problem = judge(lab, e)
        if status != EXIT_SKIP:
            with contextlib.suppress(Failed):  # the alarm: slow logs must not replace the result
                problem += f" (see {keep_logs(lab, args.keep, scenario.name)})"
                problem += f"{last_journal(lab)}\n     "
        print(problem)
        return status


def job_of(scenario, args):
    command = [sys.executable, "-X", f"pycache_prefix={args.build}/pycache",  # Compiling all modules takes long.
               os.path.abspath(sys.argv[0]), "--inside", "--build", args.build, "--keep", args.keep,
               "--seed", str(args.seed), "--limit", str(args.limit), scenario.name]
    prepare = build_release(args.build, scenario.release) if scenario.release else []
    return Job(scenario.name, command, scenario.seconds, args.limit + GRACE_S, scenario.alone, contained=True,
               prepare=prepare, prepare_seconds=RELEASE_BUILD_S if prepare else 0,
               source=os.path.relpath(scenario.function.__code__.co_filename, TESTS))


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", default=os.path.join(TOP, "build"), help="the build folder")
    parser.add_argument("--keep", help="where logs of failures go (BUILD/lab-failures)")
    parser.add_argument("--jobs", type=int, default=2, help="labs side by side (2)")
    parser.add_argument("--seed", type=int, default=random.randrange(10 ** 6),
                        help="of the moments of random kills")
    parser.add_argument("--tier", choices=TIERS, help="only the scenarios of this tier")
    parser.add_argument("--limit", type=int, default=600, metavar="SECONDS", help="for each of them (600)")
    parser.add_argument("--once", action="store_true", help="do not try again after a missed deadline")
    parser.add_argument("--list", action="store_true", help="print the names, and end")
    parser.add_argument("--json", action="store_true", help="print how to run them, for tests/runner, and end")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("names", nargs="*", help="scenarios, or parts of their names")
    args = parser.parse_args()
    args.build = os.path.abspath(args.build)
    args.keep = os.path.abspath(args.keep or os.path.join(args.build, "lab-failures"))
    chosen = [s for s in SCENARIOS
              if (not args.names or any(name in s.name for name in args.names)) and args.tier in (None, s.tier)]
    if args.list:
        print("\n".join(s.name for s in chosen))
        return 0
    jobs = [job_of(s, args) for s in chosen]
    if args.json:
        print(json.dumps([dataclasses.asdict(job) for job in jobs]))
        return 0
    if args.inside:
        status = run_inside(next(s for s in chosen if s.name == args.names[0]), args)
        sys.stdout.flush()
        os._exit(status)  # whatever its threads are at
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C ends all at once
    results = Results()
    print(f"{len(jobs)} scenarios, {args.jobs} at a time, seed {args.seed}", flush=True)
    run_jobs(jobs, args.jobs, results, once=args.once)
    total = Total.of(results.added)
    total.print_counts()
    return total.exit_status()


if __name__ == "__main__":
    sys.exit(main())

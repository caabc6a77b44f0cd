#!/usr/bin/env python3
"""The system test: two or three machines with systemd, installed from the packages, go through operations and faults.

A seed chooses the steps. Prints "ok SEED" or "not ok SEED: why" with a timeline, and at the end "N passed, N failed".
Nothing is tried again. CONTRIBUTING.md describes the installation and the invariants.
"""
import argparse
import concurrent.futures
import fcntl
import glob
import os
import random
import shlex
import shutil
import signal
import subprocess
import sys
import time
import traceback

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "lab"))
import administration  # noqa: E402,F401
import ansible_role  # noqa: E402
import cookbook  # noqa: E402
import endurance  # noqa: E402
import first_day  # noqa: E402
import group_steps  # noqa: E402,F401
import nagios_cutover  # noqa: E402
import postgres_unit  # noqa: E402
import site_steps  # noqa: E402
import steps  # noqa: E402
import tutorial  # noqa: E402
from installation import METHODS, PAIRS, TRAITS, Site, Timeline  # noqa: E402
from invariants import Judge  # noqa: E402
from lab import EXIT_SKIP, TOP, Failed, needs  # noqa: E402
from machines import create_network  # noqa: E402

LIMIT_S = 3600
TIMELINE_LINES = 80
ENDING = ["final-failover", "repair:final-failover", "purge+"]
PACKAGED = ("actions", "checks", "debian", "etc", "orchestrator", "packaging")
GUIDES = {"nagios_cutover": nagios_cutover.follow, "postgres_unit": postgres_unit.follow,
          "tutorial_failover": tutorial.failover, "tutorial_monitoring": tutorial.monitoring,
          "tutorial_postgres": tutorial.postgres, "first_day": first_day.follow, "three_sites": first_day.three_sites,
          "ansible_pair": ansible_role.pair, "ansible_three": ansible_role.three, **cookbook.GUIDES}


def plan_of(args):
    chance = random.Random(args.first)
    traits = [trait for trait in TRAITS if chance.random() < 0.5]
    if args.first % 2:
        traits.append(PAIRS[args.first // 2 % len(PAIRS)])
    elif turn := args.first // 2 % 3:
        traits.append("detach" if turn == 1 or "shell" in traits else "lease")  # The lease needs ephor-node.
    if args.minutes:
        traits = endurance.TRAITS
    plan = steps.make_plan(chance, args.length)
    if not {"reboot", "reboot+"} & set(plan):
        plan.append("reboot")
    if not {"firewall", "firewall+"} & set(plan):
        plan.append("firewall")
    if not any(word.startswith("group") for word in plan):
        plan.append(chance.choice(("group-crash", "group-stop")))
    traits = traits if args.traits is None else args.traits.split()
    if not set(PAIRS) & set(traits):
        plan += site_steps.PLAN
    return traits, (plan if args.steps is None else args.steps.split()) + ENDING


# ---------------------------------------------------------------- one seed, inside contained.sh

def keep_logs(machines, folder):
    for machine in machines:
        with open(f"{folder}/{machine.name}.log", "w", encoding="utf-8") as f:
            f.write(machine.log())
        with open(f"{folder}/{machine.name}.txt", "w", encoding="utf-8") as f:
            f.write(machine.attempt("sh", "-c", "exec 2>&1; ephorctl status -o wide; ephorctl why db; ephorctl why web;"
                                    "ephorctl journal -n 2000; tail -n 100 /var/log/postgresql/*").stdout)


def follow_plan(args, timeline, machines):
    traits, plan = plan_of(args)
    site = Site(args, traits, timeline)
    machines += site.machines
    judge = Judge(site)
    site.install()
    operator = steps.Operator(site, judge, random.Random(args.first))
    if site.awaits_upgrade:
        steps.upgrade(operator)
        site.awaits_upgrade = False
        for machine in site.machines:
            machine.run("cp", "/usr/lib/ephor/databases/postgres", "/usr/local/sbin/ephor-postgres")
            machine.run("/usr/local/sbin/ephor-postgres", "enroll")
        site.write_configuration(site.machines)
        operator.ctl("config", "apply", "--yes")
    for client in site.clients:
        client.start()
    judge.settle()
    if args.minutes:
        endurance.endure(operator, args.minutes)
    for word in plan:
        operator.carry_out(word)


def run_inside(args):
    timeline = Timeline()
    machines = []  # The test adds those whose logs are kept after a failure.
    problem = ""
    try:
        create_network()
        GUIDES.get(args.guide, follow_plan)(args, timeline, machines)
    except Failed as e:
        problem = str(e)
    except Exception:
        problem = traceback.format_exc()
    with open(f"{args.inside}/timeline", "w", encoding="utf-8") as f:
        f.write(timeline.text())
    if problem:
        keep_logs(machines, args.inside)
    with open(f"{args.inside}/result", "w", encoding="utf-8") as f:
        f.write(problem)
    if problem and args.hold:
        print(f"{problem}\nThe machines still run; their first processes are the children of systemd-nspawn.",
              flush=True)
        signal.pause()


# ---------------------------------------------------------------- all seeds

def contained(*command, **options):
    return subprocess.run([f"{TOP}/tests/lab/contained.sh", str(os.getpid()), *command], stdin=subprocess.DEVNULL,
                          check=False, **options)


def in_cgroups(script, name):
    return contained("sh", "-c", f"mount -t cgroup2 cgroup2 /sys/fs/cgroup && cd /sys/fs/cgroup && {script}", name,
                     capture_output=True, text=True)


def run_seed(seed, args):
    """Prints the result, and returns whether it has passed."""
    options = ("--first", str(seed))
    folder, cgroup = f"{args.build}/system/runs/{args.guide or seed}", f"ephor-system-{os.getpid()}-{seed}"
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    begin = time.monotonic()
    in_cgroups('mkdir "$0"', cgroup)
    try:
        contained(sys.executable, __file__, *sys.argv[1:], *options, "--inside", folder, "--cgroup", cgroup,
                  timeout=LIMIT_S + 60 * args.minutes)
        with open(f"{folder}/result", encoding="utf-8") as f:
            problem = f.read()
        with open(f"{folder}/timeline", encoding="utf-8") as f:
            timeline = f.readlines()
    except (subprocess.TimeoutExpired, FileNotFoundError):
        problem, timeline = "the test itself hung or crashed", []
    finally:
        in_cgroups('find "$0" -depth -type d -delete', cgroup)
    traits, plan = plan_of(parse([*sys.argv[1:], *options]))
    text = f"{seed}: {' '.join(plan)} [{' '.join(traits)}] ({time.monotonic() - begin:.0f} s)"
    again = shlex.join((*options, *(() if args.traits is None else ("--traits", args.traits))))
    if args.minutes:
        again += f" --minutes {args.minutes}"
    if args.guide:
        text, again = f"{args.guide} ({time.monotonic() - begin:.0f} s)", f"--guide {args.guide}"
    if problem:
        print(f"not ok {text}\n  {problem}\n{''.join('    ' + line for line in timeline[-TIMELINE_LINES:])}"
              f"  Failed: {problem.splitlines()[-1]}\n"  # The test runner shows only the last lines.
              f"  Logs are in {folder}. To repeat it: tests/system/run.py {again}", flush=True)
    else:
        print(f"ok {text}", flush=True)
    return not problem


def why_impossible(args):
    if os.getuid() != 0:
        return "the system test needs root"
    done = in_cgroups('mkdir "$0" && ls "$0/cgroup.kill"; status=$?; rmdir "$0"; exit $status',
                      f"ephor-system-{os.getpid()}")
    if done.returncode != 0:
        return f"the system test needs namespaces and the cgroups of Linux 5.14: {done.stderr.strip()}"
    tools = ["ansible-playbook"] if (args.guide or "").startswith("ansible") else []
    return needs.missing("debootstrap", "nft", "openssl", "/usr/lib/python3/dist-packages/aiosmtpd", *tools)


def packages_are_current(folder):
    packages = glob.glob(f"{folder}/ephor_*.deb")
    sources = [os.path.join(place, name) for top in PACKAGED
               for place, _, names in os.walk(f"{TOP}/{top}") for name in names]
    return packages and os.path.getmtime(packages[0]) > max(map(os.path.getmtime, sources))


def prepare(args):
    commands = [["make", "-C", args.build, "tests/tools/vipwatch"]]
    os.makedirs(f"{args.build}/system", exist_ok=True)
    with open(f"{args.build}/system/prepare.log", "a", encoding="utf-8") as log:
        fcntl.flock(log, fcntl.LOCK_EX)
        if args.packages == f"{TOP}/build/deb" and not packages_are_current(args.packages):
            print("building the packages", flush=True)
            commands.append([f"{TOP}/quickstart", "package"])
        commands.append(["sh", "-c", '"$0" "$1" "$2"/ephor_*.deb "$3"/ephor_*.deb', f"{HERE}/image.sh", args.image,
                         args.packages, args.start_with])
        for command in commands:
            if subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False).returncode:
                sys.exit(f"not ok: {' '.join(command)} failed; see {log.name}\n0 passed, 1 failed")


def parse(words):
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", type=os.path.abspath, default=f"{TOP}/build", help="the build folder")
    parser.add_argument("--first", type=int, default=random.randrange(10 ** 9), metavar="SEED")
    parser.add_argument("--seeds", type=int, default=1, metavar="N")
    parser.add_argument("--jobs", type=int, default=1, help="installations side by side")
    parser.add_argument("--length", type=int, default=10, help="steps of a plan (10)")
    parser.add_argument("--minutes", type=int, default=0,
                        help="before the plan, repeat steps for so long; memory and descriptors must not grow")
    parser.add_argument("--hosts", type=int, default=20, help="monitored hosts (20, at most 160)")
    parser.add_argument("--steps", metavar="WORDS", help="this plan, such as 'cable+ reload repair:cable'; the steps "
                        f"are {', '.join(steps.STEPS)}")
    parser.add_argument("--traits", metavar="WORDS", help="of the installation: "
                        f"{', '.join((*TRAITS, *PAIRS, *METHODS))}; a seed chooses them otherwise")
    parser.add_argument("--guide", choices=GUIDES, help="follow a tutorial or a recipe, or run the Ansible role")
    parser.add_argument("--packages", type=os.path.abspath, default=f"{TOP}/build/deb", metavar="DIR",
                        help="test these instead of building packages of this checkout")
    parser.add_argument("--start-with", type=os.path.abspath, metavar="DIR",
                        help="install these earlier packages first, and upgrade from them")
    parser.add_argument("--prepare", action="store_true", help="only make the packages and the image")
    parser.add_argument("--hold", action="store_true", help="leave the machines running after a failure")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    parser.add_argument("--cgroup", help=argparse.SUPPRESS)
    args = parser.parse_args(words)
    args.start_with = args.start_with or args.packages
    args.image = f"{args.build}/system/image"
    return args


def main():
    args = parse(sys.argv[1:])
    if args.inside:
        run_inside(args)
        os._exit(0)  # the clients never end
    if reason := why_impossible(args):
        print(f"skipped: {reason}")
        return EXIT_SKIP
    prepare(args)
    if args.prepare:
        return 0
    with concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        results = list(pool.map(lambda seed: run_seed(seed, args), range(args.first, args.first + args.seeds)))
    passed = sum(results)
    print(f"{passed} passed, {len(results) - passed} failed")
    return 0 if passed == len(results) else 1


if __name__ == "__main__":
    sys.exit(main())

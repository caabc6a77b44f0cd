"""The tests that "./quickstart test" has no time for, and their division into shares for CI."""
import dataclasses
import json
import math
import os
import subprocess
import sys

from runner.automake import judge
from runner.jobs import Job, run_command
from runner.results import Result, Results, Status

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
LABS = {"lab": "lab/run.py", "engines": "lab/engines.py", "disks": "lab/engines_disk.py",
        "outages": "outages/reproduce.py"}
# CI has 50 minutes on two cores: 28 for "./quickstart test", 12 for a system test, a share, and a reserve.
SHARE_S = 8 * 60
PLANNED_SLOTS = 4


def make(build: str, *arguments: str) -> list[str]:
    return ["make", "-s", "-C", build, f"-j{len(os.sched_getaffinity(0))}", *arguments]


def list_scenarios(build: str, runner: str) -> list[Job]:
    text = subprocess.run([sys.executable, os.path.join(TESTS, runner), "--build", build, "--tier", "slow", "--json"],
                          stdout=subprocess.PIPE, check=True).stdout
    return [Job(**fields) for fields in json.loads(text)]


def list_contracts(build: str) -> list[Job]:
    def contract(engine: str, seconds: int, *arguments: str, tags: str = "CK_EXCLUDE_TAGS=none") -> Job:
        program = f"test_contract_{engine}"
        return Job("_".join((program, *arguments)),
                   ["env", "-C", build, "CK_EXCLUDE_TAGS=none", tags, *(f"DISKS={n}" for n in arguments), f"./{program}"],
                   seconds, limit=1800, prepare=make(build, program), prepare_seconds=10)
    only_long = "CK_INCLUDE_TAGS=long"  # make check runs their other cases
    return [contract("raft", 10, tags=only_long), contract("memory", 40, tags=only_long), contract("etcd", 120),
            contract("zookeeper", 170), contract("disk", 80, "1"), contract("disk", 100, "3")]


def list_guides(build: str) -> list[Job]:
    """They use the packages and the image of the system test, which every share includes."""
    seconds = {"tutorial_failover": 60, "tutorial_monitoring": 120, "ansible_pair": 180, "ansible_three": 150}
    return [Job(name, [sys.executable, os.path.join(TESTS, "system", "run.py"), "--build", build, "--guide", name],
                seconds[name], limit=2400, alone=True) for name in seconds]


def list_parts(build: str) -> dict[str, list[Job]]:
    """All but the system test."""
    # The tests have just run, so this only shows that the archive builds, installs, uninstalls and cleans up.
    distcheck = make(build, "distcheck", "DISTCHECK_CONFIGURE_FLAGS=CFLAGS=-O0", "TESTS=tests/packages/test_version.sh",
                     "check_PROGRAMS=", "check_LIBRARIES=")
    return {**{part: list_scenarios(build, runner) for part, runner in LABS.items()},
            "contracts": list_contracts(build),
            "mongodb": [Job("real_database_mongodb_checks",
                            ["env", "-C", build, sys.executable, f"{TESTS}/protocols/test_mongodb.py"], 40, limit=600)],
            "providers": [Job(f"providers_{side.lower()}",
                              [sys.executable, f"{TESTS}/providers/test_included.py", side],
                              20, limit=600) for side in ("StandIn", "Bind", "Knot", "Moto")],
            "sources": [Job(f"sources_{side.lower()}",
                            ["env", "-C", build, sys.executable, f"{TESTS}/discovery/test_sources.py", side],
                            15, limit=600) for side in ("Limits", "Bind", "Consul", "Kubernetes", "Ansible", "Ec2")],
            "balancers": [Job(f"members_in_{name}", ["env", "-C", build, f"{TESTS}/ctl/test_fleet.py", name],
                              15, limit=600) for name in ("haproxy", "prometheus", "traefik")],
            "forms": [Job("actions_in_a_browser", ["env", "-C", build, f"{TESTS}/browser/pages.sh", "actions"],
                          60, limit=600)],
            "logins": [Job("logins_in_a_browser", ["env", "-C", build, f"{TESTS}/browser/pages.sh", "logins"], 40,
                           limit=600)],
            "guides": list_guides(build),
            "archive": [Job("distcheck", distcheck, 170, limit=1800, alone=True)]}


def system_test(build: str, seed: int) -> Job:
    return Job("system_test", [sys.executable, os.path.join(TESTS, "system", "run.py"), "--build", build, "--first",
                               str(seed), "--seeds", "1"], 660, limit=2400, alone=True)


def cost(job: Job) -> float:
    """The seconds that it adds to a run."""
    return job.prepare_seconds + job.seconds / (1 if job.alone else PLANNED_SLOTS)


def divide(jobs: list[Job], share_s: float = SHARE_S) -> list[list[Job]]:
    """Shares of about equal cost. They depend on nothing but the names and declared durations."""
    shares: list[list[Job]] = [[] for _ in range(math.ceil(sum(map(cost, jobs)) / share_s))]
    for job in sorted(jobs, key=lambda job: (-cost(job), job.name)):
        min(shares, key=lambda share: sum(map(cost, share))).append(job)
    return shares


def read_commit() -> tuple[int, int]:
    """A number that grows by one with each commit, and a seed. A shallow clone cannot count, and uses the seed."""
    def git(*arguments: str) -> str:
        return subprocess.run(["git", "-C", TESTS, *arguments], capture_output=True, text=True,
                              check=False).stdout.strip()
    seed = int(git("rev-parse", "--verify", "--quiet", "HEAD")[:7] or "1", 16)
    is_whole = git("rev-parse", "--is-shallow-repository") == "false"
    return int(git("rev-list", "--count", "HEAD") or seed) if is_whole else seed, seed


def choose(build: str, names: list[str], is_share: bool) -> list[Job]:
    """`names` are parts, or fragments of the names of tests."""
    number, seed = read_commit()
    parts = list_parts(build)
    if is_share:
        shares = divide([job for jobs in parts.values() for job in jobs])
        print(f"share {number % len(shares) + 1} of {len(shares)}")
        parts = {part: [job for job in jobs if job in shares[number % len(shares)]] for part, jobs in parts.items()}
    parts["system"] = [system_test(build, seed)]

    def is_named(name: str, part: str, job: Job) -> bool:
        return name == part if name in parts else name in job.name
    everything = [(part, job) for part, jobs in parts.items() for job in jobs]
    for name in names:
        if not any(is_named(name, *each) for each in everything):
            sys.exit(f"'{name}' is neither in the name of a test nor one of the parts: {', '.join(parts)}")
    return [job for part, job in everything if not names or any(is_named(name, part, job) for name in names)]


def without_passed(jobs: list[Job], results: Results) -> list[Job]:
    last = {result.name: result.status for result in results.read()}
    return [job for job in jobs if last.get(job.name) != Status.PASSED]


def prepare(jobs: list[Job]) -> None:
    """Shows why a build failed. The test that needs it then fails, or is skipped."""
    for command in dict.fromkeys(tuple(job.prepare) for job in jobs if job.prepare):
        result = run_command(Job("prepare", command, limit=1800))
        print(f"{' '.join(command)} ({result.seconds:.0f} s)", flush=True)
        if result.status != Status.PASSED:
            print("\n".join(result.text.splitlines()[-20:]), flush=True)


def attempt(build: str, job: Job) -> Result:
    """Scenarios judge their own logs; the output of other programs is kept, and judged like a log of make check."""
    result = run_command(job)
    if job.contained:
        return result
    with open(os.path.join(build, f"{job.name}.out"), "w", encoding="utf-8") as file:
        file.write(f"{result.text}\n")
    return dataclasses.replace(judge(job.name, result.status, result.text), seconds=result.seconds)

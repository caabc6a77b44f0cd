"""The tests that "./quickstart test" has no time for, and their division into shares for CI."""
import math
import os
import subprocess
import sys
from collections.abc import Iterable

from runner.jobs import RELEASE_BUILD_S, TESTS, TOP, Job, as_owner, build_release
from runner.quick import (COMPUTING_LIMIT_S, COUNTED_TESTS, SLOW_BENCHMARKS, Makefile, Parts, list_benchmarks,
                          list_scenarios, make)
from runner.subjects import SUBJECTS

LABS = {"lab": "lab/run.py", "engines": "lab/engines.py", "disks": "lab/engines_disk.py",
        "outages": "outages/reproduce.py"}
# CI has about an hour on two cores: 20 minutes for the quick and deep tests, 12 for a system test, and these.
SHARE_S = 8 * 60
CHANGED_MAX_S = 25 * 60
PLANNED_SLOTS = 4
RECENT_S = 24 * 3600


def script(build: str, name: str, seconds: int, source: str, *arguments: str) -> Job:
    interpreter = [sys.executable] if source.endswith(".py") else []
    return Job(name, ["env", "-C", build, *interpreter, os.path.join(TESTS, source), *arguments], seconds,
               source=source)


def list_contracts(build: str) -> list[Job]:
    def contract(engine: str, seconds: int, *arguments: str, tags: str = "CK_EXCLUDE_TAGS=none") -> Job:
        program = f"test_contract_{engine}"
        return Job("_".join((program, *arguments)),
                   ["env", "-C", build, "CK_EXCLUDE_TAGS=none", tags,
                    *(f"DISKS={n}" for n in arguments), f"./{program}"],
                   seconds, limit=1800, prepare=make(build, program), prepare_seconds=10,
                   source="unit/engine_contract.c")
    only_long = "CK_INCLUDE_TAGS=long"  # make check runs their other cases
    return [contract("raft", 10, tags=only_long), contract("memory", 40, tags=only_long), contract("etcd", 120),
            contract("zookeeper", 170), contract("disk", 80, "1"), contract("disk", 100, "3")]


def list_clients(build: str) -> list[Job]:
    """The ephorctl and the ephord of each release work with those of this build."""
    source = "releases/test_clients.py"
    return [Job(f"clients_of_{commit}", ["env", "-C", build, f"RELEASE={commit}", os.path.join(TESTS, source)], 20,
                prepare=build_release(build, commit), prepare_seconds=RELEASE_BUILD_S, source=source)
            for commit in ("2adab6d", "9be8020", "f786163")]


def list_guides(build: str) -> list[Job]:
    """They use the packages and the image of the system test, which every share includes."""
    seconds = {"tutorial_failover": 60, "tutorial_monitoring": 120, "ansible_pair": 180, "ansible_three": 150,
               "nagios_cutover": 30, "tutorial_postgres": 90, "postgres_unit": 40}
    return [Job(name, [sys.executable, os.path.join(TESTS, "system", "run.py"), "--build", build, "--guide", name],
                seconds[name], limit=2400, alone=True) for name in seconds]


def list_parts(build: str) -> Parts:
    """The tests that are divided into shares."""
    # The tests have just run, so this only shows that the archive builds, installs, uninstalls and cleans up.
    distcheck = make(build, "distcheck", "DISTCHECK_CONFIGURE_FLAGS=CFLAGS=-O0", "TESTS=tests/packages/test_version.sh",
                     "check_PROGRAMS=", "check_LIBRARIES=")
    return {**{part: list_scenarios(build, "slow", runner) for part, runner in LABS.items()},
            "contracts": list_contracts(build),
            "agents": [script(build, "agent_systemd", 15, "actor/test_systemd_agent.py"),
                       script(build, "agent_scores", 5, "actor/test_scores.py")],
            "teams": [script(build, "teams", 150, "problems/test_teams.py")],
            "host": [script(build, "whole_host", 40, "actor/test_host.py")],
            "warden": [script(build, "warden", 45, "actor/test_warden.py")],
            "mongodb": [script(build, "real_database_mongodb_checks", 40, "protocols/test_mongodb.py")],
            "providers": [script(build, f"providers_{side.lower()}", 20, "providers/test_included.py", side)
                          for side in ("StandIn", "Bind", "Knot", "Moto")],
            "sources": [script(build, f"sources_{side.lower()}", 15, "discovery/test_sources.py", side)
                        for side in ("Limits", "Prometheus", "Bind", "Consul", "Kubernetes", "Ansible", "Ec2")],
            "deployments": [script(build, f"deployments_{name}", seconds, "discovery/test_deployments.py", name)
                            for name, seconds in (("teams", 15), ("renumbering", 8), ("lost_machine", 8),
                                                  ("consul", 65), ("kubernetes", 90))],
            "balancers": [script(build, f"members_in_{name}", 15, "ctl/test_fleet.py", name)
                          for name in ("haproxy", "prometheus", "traefik")],
            "icinga": [script(build, f"icinga_{name}", seconds, "ctl/test_icinga.py", name)
                       for name, seconds in (("same_states", 45), ("agent", 20))],
            "nagios": [script(build, "nagios_commands", 40, "nagios/test_commands.py"),
                       script(build, "nagios_tools", 40, "nagios/test_tools.py")],
            "limits": [script(build, "limits", 120, "limits/test_limits.py"),
                       script(build, "limits_of_conf_d", 40, "limits/test_conf_d.py")],
            "tokens": [script(build, "revocation_in_a_cluster", 45, "access/test_revocation.py", "cluster")],
            "forms": [script(build, "actions_in_a_browser", 60, "browser/pages.sh", "actions")],
            "logins": [script(build, "logins_in_a_browser", 40, "browser/pages.sh", "logins")],
            "proxies": [script(build, "reverse_proxies", 20, "access/test_proxies.py")],
            "week": [Job("week_of_random_errors",
                         ["env", "-C", build, "./test_partial_failures", "rare_errors_cause_nothing_in_a_week"], 30,
                         limit=1800, prepare=make(build, "test_partial_failures"), prepare_seconds=10,
                         source="health/test_random_errors.c")],
            "clients": list_clients(build),
            "benchmarks": [job for job in list_benchmarks(build) if job.name in SLOW_BENCHMARKS],
            "guides": list_guides(build),
            "archive": [Job("distcheck", distcheck, 170, limit=1800, alone=True)]}


def list_system(build: str) -> Parts:
    command = [sys.executable, os.path.join(TESTS, "system", "run.py"), "--build", build, "--seeds", "1", "--first"]
    return {"system": [Job("system_test", [*command, str(read_commit()[1])], 660, limit=2400, alone=True)]}


def list_searches(build: str) -> Parts:
    """The explorers and simulations at their full size, with planted bugs, and with sanitizers."""
    shipped, sanitized = Makefile(build), Makefile(os.path.join(build, "asan"))
    return {"searches": shipped.search_jobs(), "planted": shipped.planted_jobs(), "sanitized": sanitized.search_jobs()}


def list_speed(build: str) -> Parts:
    benchmarks = [job for job in list_benchmarks(build) if job.name not in SLOW_BENCHMARKS]
    return {"speed": Makefile(build).jobs(COUNTED_TESTS, "stage_counted", "made_up_series") + benchmarks}


def list_compilers(build: str) -> Parts:
    """Other compilers warn of other things."""
    clang = as_owner(build, os.path.join(TESTS, "platforms", "clang.sh"))
    cross = as_owner(build, "env", "-C", TOP, os.path.join(TESTS, "platforms", "cross.sh"), "armhf")
    return {"compilers": [Job("clang", clang, limit=COMPUTING_LIMIT_S, computes=True),
                          Job("cross", cross, limit=COMPUTING_LIMIT_S, computes=True)]}


def cost(job: Job) -> float:
    """The seconds that it adds to a run."""
    return job.prepare_seconds + job.seconds / (1 if job.alone else PLANNED_SLOTS)


def divide(jobs: list[Job], share_s: float = SHARE_S) -> list[list[Job]]:
    """Shares of about equal cost. They depend on nothing but the names and declared durations."""
    shares: list[list[Job]] = [[] for _ in range(math.ceil(sum(map(cost, jobs)) / share_s))]
    for job in sorted(jobs, key=lambda job: (-cost(job), job.name)):
        min(shares, key=lambda share: sum(map(cost, share))).append(job)
    return shares


def git(*arguments: str, folder: str = TOP) -> str:
    return subprocess.run(["git", "-C", folder, *arguments], capture_output=True, text=True, check=False).stdout.strip()


def read_commit() -> tuple[int, int]:
    """A number that grows by one with each commit, and a seed. A shallow clone cannot count, and uses the seed."""
    seed = int(git("rev-parse", "--verify", "--quiet", "HEAD")[:7] or "1", 16)
    is_whole = git("rev-parse", "--is-shallow-repository") == "false"
    return int(git("rev-list", "--count", "HEAD") or seed) if is_whole else seed, seed


def read_changes(since: str | None, folder: str = TOP) -> set[str]:
    """The files that differ from the commit `since`, by default from the last one that is a day older than HEAD."""
    if since is None:
        newest = int(git("log", "-1", "--format=%ct", folder=folder) or RECENT_S)
        since = git("rev-list", "-1", f"--min-age={newest - RECENT_S}", "HEAD", folder=folder)
    elif not git("rev-parse", "--verify", "--quiet", f"{since}^{{commit}}", folder=folder):
        sys.exit(f"--since: '{since}' is no commit of this clone")
    # Without such a commit, as in a shallow clone, any file may have changed.
    listing = ("diff", "--name-only", "--no-renames", since) if since else ("ls-files",)
    return set(git(*listing, folder=folder).splitlines())


def find_affected(jobs: list[Job], changes: set[str]) -> Parts:
    """The tests of each changed subject, and those whose own file has changed."""
    affected = {name: list(filter(subject.has_test, jobs)) for name, subject in SUBJECTS.items()
                if any(subject.has_file(path) for path in changes if not path.startswith("tests/"))}
    edited = [job for job in jobs if f"tests/{job.source}" in changes]
    return affected | ({"tests": edited} if edited else {})


def fit(groups: Iterable[list[Job]], chosen: list[Job], budget_s: float, number: int) -> list[Job]:
    """Adds tests to `chosen`. If not all fit, each group gets the same time, and `number` rotates its tests."""
    turns = []
    for group in filter(None, groups):
        first, spent = number % len(group), 0.0
        for job in group[first:] + group[:first]:
            turns.append((spent, job))
            spent += cost(job)
    chosen = list(chosen)
    for _, job in sorted(turns, key=lambda turn: turn[0]):
        if job not in chosen and cost(job) <= budget_s:
            chosen.append(job)
            budget_s -= cost(job)
    return chosen


def list_share(build: str, since: str | None) -> Parts:
    number, parts = read_commit()[0], list_parts(build)
    jobs = [job for group in parts.values() for job in group]
    shares, affected = divide(jobs), find_affected(jobs, read_changes(since))
    chosen = fit(affected.values(), shares[number % len(shares)], CHANGED_MAX_S, number)
    print(f"share {number % len(shares) + 1} of {len(shares)}")
    for name, group in affected.items():
        count = sum(job in chosen for job in group)
        advice = f"; './quickstart test rest{f' {name}' * (name in SUBJECTS)}' runs all" if count < len(group) else ""
        print(f"changed: {name}, {count} of its {len(group)} tests{advice}")
    return {part: [job for job in group if job in chosen] for part, group in parts.items()}

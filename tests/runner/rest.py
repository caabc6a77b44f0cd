"""The tests that "./quickstart test" and "./quickstart test deep" have no time for."""
import dataclasses
import os
import sys

from runner.changes import read_commit
from runner.durations import COUNTED_BUILD_S, SEARCH_BUILD_S, TOOLS, look_up
from runner.jobs import RELEASE_BUILD_S, TESTS, TOP, Job, as_owner, build_release
from runner.quick import (COMPUTING_LIMIT_S, COUNTED_TESTS, SLOW_BENCHMARKS, Makefile, Parts, list_benchmarks,
                          list_scenarios, make)

LABS = {"lab": "lab/run.py", "engines": "lab/engines.py", "disks": "lab/engines_disk.py",
        "outages": "outages/reproduce.py"}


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
            for commit in ("2adab6d", "9be8020", "f786163", "51da5df")]


def list_past(build: str) -> list[Job]:
    """Each commit compares other histories with the release."""
    command = as_owner(build, sys.executable, os.path.join(TESTS, "past", "compare.py"), "--seeds", "2000",
                       "--first", str(read_commit()[1]))
    return [Job("past_rules", command, 80, COMPUTING_LIMIT_S, computes=True, prepare=make(build, "past-programs"),
                prepare_seconds=RELEASE_BUILD_S + SEARCH_BUILD_S, source="past/compare.py")]


def list_guides(build: str) -> list[Job]:
    """They use the packages and the image of the system test, which every share includes."""
    seconds = {"tutorial_failover": 60, "tutorial_monitoring": 120, "ansible_pair": 180, "ansible_three": 150,
               "nagios_cutover": 30, "tutorial_postgres": 90, "postgres_unit": 40, "first_day": 330, "three_sites": 60,
               "recipe_url": 60, "recipe_certificate": 60, "recipe_plugin": 60, "recipe_restart": 35,
               "recipe_haproxy": 35, "recipe_two_addresses": 55, "recipe_storage": 35}
    return [Job(name, [sys.executable, os.path.join(TESTS, "system", "run.py"), "--build", build, "--guide", name],
                seconds[name], limit=2400, alone=True) for name in seconds]


def list_parts(build: str) -> Parts:
    """The slow tests in real time. Each belongs to a subject."""
    # The tests have just run, so this only shows that the archive builds, installs, uninstalls and cleans up.
    distcheck = make(build, "distcheck", "DISTCHECK_CONFIGURE_FLAGS=CFLAGS=-O0", "TESTS=tests/packages/test_version.sh",
                     "check_PROGRAMS=", "check_LIBRARIES=")
    return {**{part: list_scenarios(build, "slow", runner) for part, runner in LABS.items()},
            "contracts": list_contracts(build),
            "agents": [script(build, "agent_systemd", 15, "actor/test_systemd_agent.py"),
                       script(build, "agent_scores", 5, "actor/test_scores.py")],
            "teams": [script(build, "teams", 150, "problems/test_teams.py"),
                      script(build, "people", 120, "problems/test_people.py")],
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
                       script(build, "nagios_and_icinga_agree", 20, "ctl/test_same_results.py"),
                       script(build, "nagios_tools", 40, "nagios/test_tools.py")],
            "limits": [script(build, "limits", 170, "limits/test_limits.py"),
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
            "past": list_past(build),
            "benchmarks": [job for job in list_benchmarks(build) if job.name in SLOW_BENCHMARKS],
            "guides": list_guides(build),
            "archive": [Job("distcheck", distcheck, 170, limit=1800, alone=True)]}


def list_system(build: str) -> Parts:
    """The packages and the image are made while other tests run, because the system test runs alone."""
    command = [sys.executable, os.path.join(TESTS, "system", "run.py"), "--build", build]
    return {"system": [Job("system_packages", [*command, "--prepare"], 300, COMPUTING_LIMIT_S, computes=True),
                       Job("system_test", [*command, "--seeds", "1", "--first", str(read_commit()[1])], 200,
                           limit=2400, alone=True)]}


def list_searches(build: str) -> Parts:
    """The explorers and simulations at their full size, and with planted bugs."""
    shipped = Makefile(build)
    return {"searches": shipped.search_jobs(), "planted": shipped.planted_jobs()}


def list_sanitized_searches(build: str) -> Parts:
    return {"sanitized": Makefile(os.path.join(build, "asan")).search_jobs()}


def list_speed(build: str) -> Parts:
    counted = [dataclasses.replace(job, prepare_seconds=COUNTED_BUILD_S)
               for job in Makefile(build).jobs(COUNTED_TESTS, "stage_counted", "made_up_series")]
    return {"speed": counted + [job for job in list_benchmarks(build) if job.name not in SLOW_BENCHMARKS]}


def list_compilers(build: str, objects: list[str] | None = None) -> Parts:
    """Other compilers warn of other things. With `objects`, they only parse the sources of these."""
    clang = [os.path.join(TESTS, "platforms", "clang.sh")]
    cross = ["env", "-C", TOP, os.path.join(TESTS, "platforms", "cross.sh"), "--dir", f"{build}/cross", "armhf", ""]
    prefix = "changed/" if objects else ""
    goals = ["programs", "CFLAGS=-fsyntax-only", f"WANTED={' '.join(objects)}"] if objects else []
    return {"compilers": [Job(prefix + name, as_owner(build, *command, *goals), look_up(TOOLS, prefix + name),
                              COMPUTING_LIMIT_S, computes=True)
                          for name, command in (("clang", clang), ("cross", cross))]}

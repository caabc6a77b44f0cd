"""The tests of "make check-fast", "./quickstart test" and "./quickstart test deep"."""
import dataclasses
import json
import math
import os
import re
import subprocess
import sys

from runner import durations
from runner.jobs import PROCESSORS, TESTS, TOP, Job, as_owner

Parts = dict[str, list[Job]]
# Even a brief run takes so many seconds, so not every share has them.
SLOW_BENCHMARKS = {"bench-situations": 40, "bench-databases": 100, "bench-hosts": 60}
COUNTED_TESTS = ["tests/ctl/test_loop_time.py"]  # They need a third build, which counts its work.
# A test that computes waits for the processor while others run.
COMPUTING_LIMIT_S = 3600
BROWSER_TEST = "tests/browser/pages.sh"
# Scripts among the virtual tests start these.
SIMULATORS = ("sim", "whole", "whole_rules_16", "whole_upgrades")
GENERATORS = ("$(filter generated_%,$(FAST_TESTS))",)  # Scripts in tests/generated/ run these with more seeds.
BRIEF = ("SEEDS_DIVISOR=10", "EXPLORE_STATES=30000")
# "./quickstart test" shows with these scenarios that an address moves on real interfaces, by real SSH.
FAILOVERS = ("service_that_cannot_start_moves", "unplugged_node_loses_the_address_before_the_other_gets_it",
             "a_leader_that_is_cut_off_together_with_the_holder")
# The programs that tests start, as opposed to those that are tests.
HELPERS = ("all-am", f"$(filter-out $(TESTS) {' '.join(SIMULATORS)},$(check_PROGRAMS))")


def make(build: str, *arguments: str) -> list[str]:
    return as_owner(build, "make", "-s", f"-j{PROCESSORS}", *arguments)


def is_configured(build: str) -> bool:
    return os.path.exists(os.path.join(build, "Makefile"))


def make_programs(build: str, *targets: str) -> list[str]:
    """Further targets may be appended to the command."""
    return as_owner(build, "sh", "-c", f'exec make -s -j{PROCESSORS} programs WANTED="$*"', "make", *targets)


class Makefile:
    """The tests that the *.mk files declare, for one configured build."""

    def __init__(self, build: str) -> None:
        if not is_configured(build):
            sys.exit(f"{build} is not configured, so its tests are unknown: './quickstart test' configures its builds")
        self.build, self.is_sanitized = build, os.path.basename(build) == "asan"
        text = subprocess.run(make(build, "list-tests"), stdout=subprocess.PIPE, text=True, check=True).stdout
        self.lists = {name: words.split() for name, words in re.findall(r"^(\w+) = (.*)", text, re.M)}
        self.fast, self.virtual = self.lists["FAST_TESTS"], self.lists["VIRTUAL_TESTS"]
        self.others = [test for test in self.lists["TESTS"] if test not in self.fast + self.virtual + COUNTED_TESTS]

    def jobs(self, tests: list[str], *needed: str, computes: bool = False, is_brief: bool = False) -> list[Job]:
        """`needed` are built in addition to the tests themselves."""
        variables = [*self.lists["TEST_VARIABLES"], *(BRIEF if is_brief else ())]
        folder = "brief" if is_brief else os.path.basename(self.build)

        def job(test: str) -> Job:
            is_script = test.startswith("tests/")
            command = as_owner(self.build, f"srcdir={TOP}", *variables, os.path.join(TOP if is_script else ".", test))
            table = durations.FAST if test in self.fast else durations.VIRTUAL if computes else durations.OTHERS
            seconds = math.ceil(durations.look_up(table, test) / (durations.BRIEF_DIVISOR if is_brief else 1))
            return Job(f"{folder}/{test}", command, seconds, COMPUTING_LIMIT_S if computes else 900, computes=computes,
                       prepare=make_programs(self.build, *needed), targets=[test],
                       prepare_seconds=0 if is_script else 1,
                       inputs=[test] if is_script else self.lists.get(f"{test}_SOURCES", ()))
        return list(map(job, tests))

    def fast_jobs(self) -> list[Job]:
        return self.jobs(self.fast, "$(FAST_NEEDS)", computes=True)

    def search_jobs(self, is_brief: bool = False) -> list[Job]:
        """Explorers and simulations."""
        searches = [test for test in self.virtual if not test.endswith(".bug")]
        build_s = durations.SANITIZED_SIMULATORS_BUILD_S if self.is_sanitized else durations.SEARCH_BUILD_S

        def with_build(test: str, job: Job) -> Job:
            if not test.startswith("tests/"):
                return dataclasses.replace(job, prepare_seconds=durations.SEARCH_BUILD_S)
            targets = GENERATORS if test.startswith("tests/generated/") else SIMULATORS
            return dataclasses.replace(job, targets=targets, prepare_seconds=build_s)
        return list(map(with_build, searches, self.jobs(searches, computes=True, is_brief=is_brief)))

    def planted_jobs(self) -> list[Job]:
        bugs, files = [test for test in self.virtual if test.endswith(".bug")], read_planted_files()
        return [dataclasses.replace(job, prepare_seconds=durations.PLANTED_BUILD_S, inputs=files.get(test, ()))
                for test, job in zip(bugs, self.jobs(bugs, computes=True))]


def read_planted_files() -> dict[str, list[str]]:
    """The files in which each bug is planted."""
    with open(os.path.join(TESTS, "planted", "bugs.txt"), encoding="utf-8") as file:
        rows = re.findall(r"^([a-z]\S+) \|.*\n((?:[ #].*\n)*)", file.read(), re.M)
    return {f"planted/{name}.bug": re.findall(r"^ +(\S+\.[ch])\b", lines, re.M) for name, lines in rows}


def list_scenarios(build: str, tier: str | None, runner: str = "lab/run.py") -> list[Job]:
    command = [sys.executable, os.path.join(TESTS, runner), "--build", build, "--json"]
    text = subprocess.run(command + (["--tier", tier] if tier else []), stdout=subprocess.PIPE, check=True).stdout
    return [Job(**fields) for fields in json.loads(text)]


def list_lint(build: str) -> list[Job]:
    lint = os.path.join(TESTS, "lint", "lint.sh")
    parts = subprocess.run([lint, "--list"], stdout=subprocess.PIPE, text=True, check=True).stdout.split()
    return [Job(f"lint/{part}", as_owner(build, lint, TOP, build, part),
                durations.look_up(durations.TOOLS, f"lint/{part}"), COMPUTING_LIMIT_S, computes=True,
                inputs=["tests/lint/clang-tidy.yml"] * (part == "tidy"))
            for part in parts]


def list_benchmarks(build: str) -> list[Job]:
    """Each runs for a moment, which only shows that it works."""
    with open(os.path.join(TESTS, "bench", "local.mk"), encoding="utf-8") as file:
        names = re.findall(r"^(bench-[\w-]+):", file.read(), re.M)
    summary = [sys.executable, os.path.join(TESTS, "bench", "summary.py"), "--build", build, "--check"]
    return [Job(name, as_owner(build, "BENCH_BRIEF=yes", *summary, name), SLOW_BENCHMARKS.get(name, Job.seconds),
                prepare=make_programs(build, "$(BENCHES)", "stage", "made_up_series"), prepare_seconds=10)
            for name in names]


def list_fast(build: str) -> Parts:
    return {"fast": Makefile(build).fast_jobs()}


def list_quick(build: str) -> Parts:
    """The scenarios are named after the build, because the deep tests repeat them in other builds."""
    scenarios = {job.name: job for job in list_scenarios(build, None)}
    return list_fast(build) | {"lab": [dataclasses.replace(scenarios[name], name=f"{os.path.basename(build)}/{name}")
                                       for name in FAILOVERS]}


def list_optimized(build: str) -> Parts:
    """The deep tests of the build that is shipped. Other programs run with sanitizers only."""
    shipped, sanitized = Makefile(build), Makefile(os.path.join(build, "asan"))
    programs = [test for test in shipped.others
                if test in shipped.lists["SHIPPED_TESTS"] or test not in sanitized.lists["TESTS"]]
    world = [sys.executable, os.path.join(TESTS, "world", "run.py"), "--build", build, "--releases", "here"]
    return {"fast": shipped.fast_jobs(),
            "programs": shipped.jobs(programs, "all-am", "$(SHIPPED_NEEDS)"),
            "lab": list_scenarios(build, "quick"),
            "world": [Job("world", [*world, "--tier", "quick"], 30)],
            "virtual": shipped.search_jobs(is_brief=True)}


def list_sanitized(build: str) -> Parts:
    """The deep tests with sanitizers. rest.py has the other tests of "make check"."""
    sanitized = Makefile(os.path.join(build, "asan"))
    return {"fast": sanitized.fast_jobs(),
            "programs": sanitized.jobs(sanitized.others, *HELPERS),
            "lab": [dataclasses.replace(job, prepare=make_programs(sanitized.build, *HELPERS))
                    for job in list_scenarios(sanitized.build, "sanitized")]}


def list_deep_stages(build: str) -> list[Parts]:
    """Each stage starts when the previous one has ended. The first one finds most mistakes soonest."""
    shipped, sanitized = list_optimized(build), list_sanitized(build)
    return [{"lint": list_lint(build), "fast": shipped.pop("fast") + sanitized.pop("fast")},
            {part: jobs + sanitized.get(part, []) for part, jobs in shipped.items()}]

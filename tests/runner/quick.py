"""The tests of "make check-fast", "./quickstart test" and "./quickstart test deep"."""
import dataclasses
import json
import os
import re
import subprocess
import sys

from runner.jobs import PROCESSORS, TESTS, TOP, Job, as_owner

Parts = dict[str, list[Job]]
# Even a brief run takes so many seconds, so not every share has them.
SLOW_BENCHMARKS = {"bench-situations": 40, "bench-databases": 100, "bench-hosts": 60}
COUNTED_TESTS = ["tests/ctl/test_loop_time.py"]  # They need a third build, which counts its work.
# A test that computes waits for the processor while others run.
COMPUTING_LIMIT_S = 3600
ANALYSERS = ("javascript", "cppcheck", "tidy")  # These parts of lint take minutes to install or to run.
BROWSER_TEST = "tests/browser/pages.sh"  # It needs Chromium and npm, which are hundreds of packages.
SIMULATORS = ("sim", "whole", "whole_rules_16")  # Scripts among the virtual tests start them.
BRIEF = ("SEEDS_DIVISOR=10", "EXPLORE_STATES=30000")  # CI repeats each search at its full size.


def make(build: str, *arguments: str) -> list[str]:
    return as_owner(build, "make", "-s", f"-j{PROCESSORS}", *arguments)


class Makefile:
    """The tests that the *.mk files declare, for one configured build."""

    def __init__(self, build: str) -> None:
        if not os.path.exists(os.path.join(build, "Makefile")):
            sys.exit(f"{build} is not configured, so its tests are unknown: run './quickstart test fast' first")
        self.build = build
        text = subprocess.run(make(build, "list-tests"), stdout=subprocess.PIPE, text=True, check=True).stdout
        self.lists = {name: words.split() for name, words in re.findall(r"^(\w+) = (.*)", text, re.M)}
        self.fast, self.virtual = self.lists["FAST_TESTS"], self.lists["VIRTUAL_TESTS"]
        self.others = [test for test in self.lists["TESTS"] if test not in self.fast + self.virtual + COUNTED_TESTS]

    def jobs(self, tests: list[str], *targets: str, computes: bool = False, is_brief: bool = False) -> list[Job]:
        """`targets` are built in addition to the tests themselves."""
        prepare = make(self.build, "programs", f"WANTED={' '.join((*targets, *tests))}")
        variables = [*self.lists["TEST_VARIABLES"], *(BRIEF if is_brief else ())]
        folder = "brief" if is_brief else os.path.basename(self.build)

        def command(test: str) -> list[str]:
            program = os.path.join(TOP if test.startswith("tests/") else ".", test)
            return as_owner(self.build, f"srcdir={TOP}", *variables, program)
        return [Job(f"{folder}/{test}", command(test), 30, COMPUTING_LIMIT_S if computes else 900,
                    prepare=prepare, computes=computes) for test in tests]

    def fast_jobs(self, tests: list[str]) -> list[Job]:
        return self.jobs(tests, "$(FAST_NEEDS)", computes=True)

    def search_jobs(self, is_brief: bool = False) -> list[Job]:
        """Explorers and simulations."""
        searches = [test for test in self.virtual if not test.endswith(".bug")]
        return self.jobs(searches, *SIMULATORS, computes=True, is_brief=is_brief)

    def planted_jobs(self) -> list[Job]:
        return self.jobs([test for test in self.virtual if test.endswith(".bug")], computes=True)


def list_scenarios(build: str, tier: str, runner: str = "lab/run.py") -> list[Job]:
    text = subprocess.run([sys.executable, os.path.join(TESTS, runner), "--build", build, "--tier", tier, "--json"],
                          stdout=subprocess.PIPE, check=True).stdout
    return [Job(**fields) for fields in json.loads(text)]


def list_lint(build: str, is_deep: bool) -> list[Job]:
    lint = os.path.join(TESTS, "lint", "lint.sh")
    parts = subprocess.run([lint, "--list"], stdout=subprocess.PIPE, text=True, check=True).stdout.split()
    return [Job(f"lint/{part}", as_owner(build, lint, TOP, build, part), limit=COMPUTING_LIMIT_S, computes=True)
            for part in parts if (part in ANALYSERS) == is_deep]


def list_benchmarks(build: str) -> list[Job]:
    """Each runs for a moment, which only shows that it works."""
    with open(os.path.join(TESTS, "bench", "local.mk"), encoding="utf-8") as file:
        names = re.findall(r"^(bench-[\w-]+):", file.read(), re.M)
    summary = [sys.executable, os.path.join(TESTS, "bench", "summary.py"), "--build", build, "--check"]
    return [Job(name, as_owner(build, "BENCH_BRIEF=yes", *summary, name), SLOW_BENCHMARKS.get(name, Job.seconds),
                prepare=make(build, "programs", "WANTED=$(BENCHES) stage made_up_series")) for name in names]


def list_fast(build: str) -> Parts:
    makefile = Makefile(build)
    return {"fast": makefile.fast_jobs(makefile.fast)}


def list_stages(build: str) -> list[Parts]:
    """The second stage starts when the first one has ended. There is only time for one build."""
    shipped, sanitized = Makefile(build), Makefile(os.path.join(build, "asan"))
    programs = [test for test in shipped.others if test != BROWSER_TEST
                and (test in shipped.lists["SHIPPED_TESTS"] or test not in sanitized.lists["TESTS"])]
    world = [sys.executable, os.path.join(TESTS, "world", "run.py"), "--build", build, "--releases", "here"]
    return [{"lint": list_lint(build, is_deep=False), "fast": shipped.fast_jobs(shipped.fast)},
            {"programs": shipped.jobs(programs, "$(SHIPPED_NEEDS)"),
             "lab": list_scenarios(build, "quick"),
             "world": [Job("world", [*world, "--tier", "quick"], 30)]}]


def list_deep_stages(build: str) -> list[Parts]:
    """rest.py has the other tests of "make check"."""
    shipped, sanitized = Makefile(build), Makefile(os.path.join(build, "asan"))
    programs = sanitized.jobs(sanitized.others, "all-am",
                              f"$(filter-out $(VIRTUAL_TESTS) {' '.join(SIMULATORS)},$(check_PROGRAMS))")
    return [{"lint": list_lint(build, is_deep=True), "fast": sanitized.fast_jobs(sanitized.fast)},
            {"programs": shipped.jobs([BROWSER_TEST], "all-am", "$(SHIPPED_NEEDS)") + programs,
             "virtual": shipped.search_jobs(is_brief=True),
             "lab": [dataclasses.replace(job, prepare=programs[0].prepare)
                     for job in list_scenarios(sanitized.build, "sanitized")]}]

"""What CI runs after the quick tests: some tests always, and then as many others as fit into its time.

The others stand in queues that divide the time by their weights. Where a queue begins rotates with the commits."""
import collections
import dataclasses
import re
import zlib
from collections.abc import Callable, Iterable, Iterator

from runner import quick, rest
from runner.changes import find_c_files
from runner.jobs import PROCESSORS, Job
from runner.quick import Parts
from runner.subjects import SUBJECTS

ANALYSERS = ("lint/cppcheck", "lint/tidy")  # They need many minutes for the whole tree.
WEIGHTS = {"edited": 2, "subjects": 3, "optimized": 3, "sanitized": 2, "rest": 1}
PLANNED_SLOTS = 4
# The multiples of the golden ratio spread evenly over a circle, also if CI sees only some of the commits.
GOLDEN_RATIO = (1 + 5 ** 0.5) / 2
Queue = tuple[float, list[Job]]  # with its weight


def flatten(parts: Parts) -> list[Job]:
    return [job for jobs in parts.values() for job in jobs]


def merge(*all_parts: Parts) -> Parts:
    merged: Parts = collections.defaultdict(list)
    for part, jobs in (item for parts in all_parts for item in parts.items()):
        merged[part] += jobs
    return dict(merged)


def is_generated(job: Job) -> bool:
    return any("generated" in path for path in (job.name.partition("/")[2], *job.inputs))


def find_objects(build: str, sources: list[str]) -> list[str]:
    """An object for each source that "make" compiles. Automake prefixes its name if it has flags of its own."""
    objects = {re.sub(r"([^/]*-)?([^/]*)\.o$", r"\2.c", path): path
               for path in quick.Makefile(build).lists["ALL_OBJECTS"]}
    return [objects[path] for path in sources if path in objects]


def parse_tests(build: str) -> Job:
    """A change must not break the build of a test that CI has no time for. No other job uses this build folder."""
    command = quick.make(build, "programs", "CFLAGS=-fsyntax-only", "WANTED=$(TEST_OBJECTS)")
    return Job("syntax_of_tests", command, 60, quick.COMPUTING_LIMIT_S, computes=True)


def find_subjects(changes: set[str]) -> dict[str, int]:
    """How many files of each changed subject have changed."""
    product = [path for path in changes if not path.startswith("tests/")]
    return {name: count for name, subject in SUBJECTS.items() if (count := sum(map(subject.has_file, product)))}


def cost(job: Job) -> float:
    """The seconds that it adds to a run, without its build."""
    return job.seconds / (1 if job.alone else PROCESSORS if job.computes else PLANNED_SLOTS)


def rotate(jobs: list[Job], number: int) -> list[Job]:
    """Mixes the kinds of tests, always in the same way, and begins at a point of their total time."""
    jobs = sorted(jobs, key=lambda job: zlib.crc32(job.name.encode()))
    point = number * GOLDEN_RATIO % 1 * sum(map(cost, jobs))
    for index, job in enumerate(jobs):
        point -= cost(job)
        if point < 0:
            return jobs[index:] + jobs[:index]
    return jobs


def interleave(queues: Iterable[Queue], number: int) -> list[Job]:
    """Any beginning of the result gives each queue time in proportion to its weight, as far as it has tests."""
    turns = []
    for index, (weight, jobs) in enumerate(queues):
        # A test is due at some moment of its own duration. Were it the end, a long one would never have its turn.
        moment, spent = (number + index) * 2 ** 0.5 % 1, 0.0
        for job in jobs:
            turns.append(((spent + moment * cost(job)) / weight, job))
            spent += cost(job)
    return list({job.name: job for _, job in sorted(turns, key=lambda turn: turn[0])}.values())


class Share:
    def __init__(self, unoptimized: str, build: str, changes: set[str]) -> None:
        self.changes = changes
        sources, lint, searches = find_c_files(changes), quick.list_lint(build), rest.list_searches(build)
        analysers = [job for job in lint if job.name in ANALYSERS]
        narrowed = [dataclasses.replace(job, name=job.name.replace("lint/", "changed/"),
                                        command=[*job.command, "--", *sources]) for job in analysers if sources]
        objects = find_objects(build, sources)
        self.required = {"lint": [job for job in lint if job not in analysers] + narrowed + [parse_tests(unoptimized)],
                         **(rest.list_compilers(build, objects) if objects else {}),
                         "generated": list(filter(is_generated, searches["searches"])), **rest.list_system(build)}
        searches["searches"] = [job for job in searches["searches"] if not is_generated(job)]
        optimized = quick.list_optimized(build)
        repeated = {"fast": optimized.pop("fast")}  # The quick tests include these, without optimization.
        self.tiers = {"optimized": optimized, "sanitized": quick.list_sanitized(build),
                      "rest": merge(repeated, rest.list_parts(build), searches, rest.list_sanitized_searches(build),
                                    rest.list_speed(build), rest.list_compilers(build), {"lint": analysers})}
        self.candidates = merge(*self.tiers.values())

    def order(self, candidates: Parts, number: int) -> list[Job]:
        names = {job.name for job in flatten(candidates)}
        tiers = {tier: [job for job in flatten(parts) if job.name in names] for tier, parts in self.tiers.items()}
        return order_by_changes(tiers, self.changes, number)


def order_by_changes(tiers: dict[str, list[Job]], changes: set[str], number: int) -> list[Job]:
    jobs = flatten(tiers)
    edited = [job for job in jobs if not changes.isdisjoint((f"tests/{job.source}", *job.inputs))]
    queues = {name: rotate(queue, number) for name, queue in {"edited": edited, **tiers}.items()}
    queues["subjects"] = interleave(((count, rotate(list(filter(SUBJECTS[name].has_test, jobs)), number))
                                     for name, count in find_subjects(changes).items()), number)
    return interleave(((WEIGHTS[name], queue) for name, queue in queues.items()), number)


def plan_rounds(order: list[Job], remaining_s: Callable[[], float]) -> Iterator[list[Job]]:
    """Each round has the first tests that fit into the remaining time, so the next one corrects wrong estimates."""
    builds: set[tuple[str, ...]] = set()
    while True:
        chosen, passed_over, time_s = [], [], remaining_s()
        planned_s = 0.0
        for job in order:
            build = (*job.prepare, "for", *job.targets)
            build_s = 0 if build in builds else job.prepare_seconds
            if planned_s + build_s + cost(job) <= time_s and job.prepare_seconds + job.seconds <= time_s:
                chosen.append(job)
                builds.add(build)
                planned_s += build_s + cost(job)
            else:
                passed_over.append(job)
        if not chosen:
            return
        yield chosen
        order = passed_over


def describe_omissions(candidates: Parts, left_out: Parts, changes: set[str], path: str) -> str:
    if not left_out:
        return "no test was left out\n"
    jobs, omitted = flatten(candidates), flatten(left_out)
    lines = [f"left out for lack of time: {len(omitted)} of {len(jobs)} tests, which {path} names",
             "  " + ", ".join(f"{part} {len(group)} of {len(candidates[part])}" for part, group in left_out.items())]
    for name in find_subjects(changes):
        if count := sum(map(SUBJECTS[name].has_test, omitted)):
            lines.append(f"  changed subject {name}: {count} of {sum(map(SUBJECTS[name].has_test, jobs))}")
    return "\n".join((*lines, "  './quickstart test all --resume [PART|SUBJECT]' runs them\n"))

"""Narrows a run to the tests that the command line names."""
import sys

from runner.jobs import Job
from runner.quick import Parts
from runner.results import Results, Total
from runner.subjects import SUBJECTS


def choose(stages: list[Parts], names: list[str], earlier: Results) -> list[Parts]:
    """`names` are parts, subjects, or fragments of the names of tests. Tests that have passed are left out."""
    everything = [(part, job) for parts in stages for part, jobs in parts.items() for job in jobs]
    known = dict.fromkeys(part for part, _ in everything)
    passed = {result.name for result in Total.of(earlier.added).passed}

    def is_named(name: str, part: str, job: Job) -> bool:
        if name in SUBJECTS and SUBJECTS[name].has_test(job):
            return True
        return name == part if name in known else name in job.name

    def keep(part: str, jobs: list[Job]) -> list[Job]:
        return [job for job in jobs
                if job.name not in passed and (not names or any(is_named(name, part, job) for name in names))]
    for name in names:
        if not any(is_named(name, *each) for each in everything):
            sys.exit(f"'{name}' chooses no test of this scope; --list prints them\n"
                     f"parts: {', '.join(known)}\nsubjects: {', '.join(SUBJECTS)}")
    return [{part: chosen for part, jobs in parts.items() if (chosen := keep(part, jobs))} for parts in stages]


def narrow(parts: Parts, jobs: list[Job]) -> Parts:
    names = {job.name for job in jobs}
    return {part: kept for part, group in parts.items() if (kept := [job for job in group if job.name in names])}

"""Decides when each test runs.

Tests in real time mostly wait, so several share a processor. Builds and tests that only compute use the remaining
processor time, at a lower priority. A test that only missed a deadline gets a second attempt on the quiet machine."""
import concurrent.futures
import dataclasses
import math
import time
from collections.abc import Callable, Sequence

from runner.jobs import PROCESSORS, Job, run_command, why_not_contained
from runner.results import BUILD_PREFIX, Result, Results, Status

RETRIES_MAX = 12
BUILD_LIMIT_S = 3600
Attempt = Callable[[Job], Result]


def name_build(job: Job, jobs: Sequence[Job]) -> str:
    others = [other for other in jobs if other.prepare == job.prepare]
    return f"{BUILD_PREFIX}{others[0].name}" + (f" and {len(others) - 1} more" if others[1:] else "")


def complete_build(prepare: tuple[str, ...], jobs: Sequence[Job]) -> list[str]:
    targets = (target for job in jobs if tuple(job.prepare) == prepare for target in job.targets)
    return [*prepare, *dict.fromkeys(targets)]


def run_build(name: str, command: Sequence[str], nice: int, until: float) -> Result:
    if time.time() > until:  # None of its tests will start.
        return Result(name, Status.PASSED)
    result = run_command(Job(name, command, limit=BUILD_LIMIT_S, nice=nice))
    if result.status != Status.FAILED:  # If the build was skipped, its tests report that themselves.
        return dataclasses.replace(result, status=Status.PASSED, text="")
    return dataclasses.replace(result, text="".join(f"\n    {line}" for line in result.text.splitlines()[-30:]))


class Batch:
    """Jobs that may run at the same time. Each starts as soon as it is built and has a slot, the longest first."""

    def __init__(self, jobs: Sequence[Job], slots: int, results: Results, attempt: Attempt, until: float) -> None:
        self.results, self.attempt, self.until = results, attempt, until
        jobs = [job for job in jobs if time.time() + job.prepare_seconds + job.seconds <= until]
        self.waiting = sorted(jobs, key=lambda job: -job.seconds)
        self.slots = {False: slots, True: PROCESSORS}  # by Job.computes
        self.builds = {tuple(job.prepare): job for job in jobs if job.prepare}
        self.built: dict[tuple[str, ...], bool] = {(): True}
        self.running: dict[concurrent.futures.Future[Result], Job] = {}
        self.late: list[Job] = []

    @property
    def nice(self) -> int:
        """Jobs that compute give way to other programs only while tests in real time need that."""
        return 0 if all(job.computes for job in (*self.waiting, *self.running.values())) else 19

    def start_ready(self, pool: concurrent.futures.Executor) -> None:
        for job in [job for job in self.waiting if tuple(job.prepare) in self.built]:
            if not self.built[tuple(job.prepare)]:
                self.results.add(Result(job.name, Status.FAILED, "its build failed"))
            elif time.time() + job.seconds > self.until:
                pass
            elif sum(other.computes == job.computes for other in self.running.values()) < self.slots[job.computes]:
                nice = self.nice if job.computes else 0
                self.running[pool.submit(self.attempt, dataclasses.replace(job, nice=nice))] = job
            else:
                continue
            self.waiting.remove(job)

    def run(self) -> list[Job]:
        """Returns the jobs that missed a deadline."""
        # Two runs of make in one folder would write the same files, and each uses all processors anyway.
        with (concurrent.futures.ThreadPoolExecutor(1) as builder,
              concurrent.futures.ThreadPoolExecutor(sum(self.slots.values())) as pool):
            building = {builder.submit(run_build, name_build(job, self.waiting), complete_build(prepare, self.waiting),
                                       self.nice // 3, self.until): prepare for prepare, job in self.builds.items()}
            self.start_ready(pool)
            while building or self.running:
                done = next(concurrent.futures.as_completed([*building, *self.running]))
                result = done.result()
                self.results.report(result)
                if done in building:
                    self.built[building.pop(done)] = result.status == Status.PASSED
                elif not (job := self.running.pop(done)).computes and result.status == Status.LATE:
                    self.late.append(job)
                self.start_ready(pool)
        return self.late


def run_jobs(jobs: Sequence[Job], slots: int, results: Results, attempt: Attempt = run_command,
             once: bool = False, until: float = math.inf) -> None:
    """`slots` tests in real time run at once. Builds run in the order in which `jobs` needs them.

    A job that would not end by the time `until` does not start, and gets no result. One that has started may end."""
    if any(job.contained for job in jobs) and (reason := why_not_contained()):
        print(f"skipped: {reason}")
        for job in (job for job in jobs if job.contained):
            results.add(Result(job.name, Status.SKIPPED, reason))
        jobs = [job for job in jobs if not job.contained]
    late = Batch([job for job in jobs if not job.alone], slots, results, attempt, until).run()
    for job in (job for job in jobs if job.alone):
        late += Batch([job], 1, results, attempt, until).run()
    if len(late) > RETRIES_MAX:
        print(f"{len(late)} tests missed a deadline, which is too many to blame the machine")
    elif not once:
        for job in late:
            print(f"once more, alone: {job.name}", flush=True)
            results.report(attempt(job))

"""Runs tests in parallel, and gives those that only missed a deadline a second attempt on a quiet machine."""
import concurrent.futures
import dataclasses
import os
import subprocess
import time
from collections.abc import Callable, Sequence

from runner.results import Result, Results, Status, status_of

CONTAINED = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lab", "contained.sh")
RETRIES_MAX = 12


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    command: Sequence[str] = ()
    seconds: int = 10  # about how long it takes
    limit: int = 600  # after so many seconds it is considered to hang
    alone: bool = False  # it needs the whole machine, or would disturb others
    contained: bool = False  # it runs in namespaces of its own
    prepare: Sequence[str] = ()  # a command that builds what it needs
    prepare_seconds: int = 0


def contained(*command: str) -> list[str]:
    return [CONTAINED, str(os.getpid()), *command]


def run_command(job: Job) -> Result:
    begin = time.monotonic()
    # timeout ends the whole process group, at the limit or with this program. A container needs no such help.
    limited = ["setpriv", "--pdeathsig", "TERM", "timeout", "--verbose", "--kill-after=60", str(job.limit)]
    command = contained(*job.command) if job.contained else [*limited, *job.command]
    try:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              encoding="utf-8", errors="replace", check=False,
                              timeout=job.limit if job.contained else None)
        status, text = status_of(done.returncode), done.stdout.rstrip("\n")
        if done.returncode != 0 and not text:
            text = f"it ended with status {done.returncode}"
    except subprocess.TimeoutExpired:
        status, text = Status.FAILED, f"it hangs after {job.limit} s"
    return Result(job.name, status, text, time.monotonic() - begin)


def report(result: Result, results: Results) -> None:
    results.add(result)
    text = f": {result.text}" if result.text else ""
    print(f"{result.status} {result.name}{text} ({result.seconds:.1f} s)", flush=True)


def retry(late: Sequence[Job], results: Results, attempt: Callable[[Job], Result]) -> None:
    if len(late) > RETRIES_MAX:
        print(f"{len(late)} tests missed a deadline, which is too many to blame the machine")
        return
    for job in late:
        print(f"once more, alone: {job.name}", flush=True)
        report(attempt(job), results)


def run_jobs(jobs: Sequence[Job], slots: int, results: Results, attempt: Callable[[Job], Result] = run_command,
             once: bool = False) -> None:
    late = []
    for alone in (False, True):
        # The long ones start first, so that none of them is left over at the end.
        batch = sorted((job for job in jobs if job.alone == alone), key=lambda job: -job.seconds)
        with concurrent.futures.ThreadPoolExecutor(1 if alone else slots) as pool:
            started = {pool.submit(attempt, job): job for job in batch}
            for done in concurrent.futures.as_completed(started):
                report(done.result(), results)
                if done.result().status == Status.LATE:
                    late.append(started[done])
    if not once:
        retry(late, results, attempt)

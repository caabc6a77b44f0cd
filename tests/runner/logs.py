"""Keeps the output of each test, and judges it: an exit status does not show every failure."""
import dataclasses
import os
import re
from typing import IO

from outcome import CRASH, SANITIZER_REPORT
from runner.jobs import Job, run_command
from runner.results import Result, Status

SKIP = re.compile(r"^skipped( in part)?: .*", re.M | re.I)
# libcheck prints FILE:LINE:F:CASE:TEST:ITERATION: MESSAGE, with E instead of F for a signal, an exit or a timeout.
CHECK_FAILURE = re.compile(r"^\S+:-?\d+:[FE]:[^:\n]*:\w+:\d+: (.*)", re.M)
CHECK_DEADLINE = re.compile(r"missed deadline: |Assertion 'wait_until\(|\(after this point\) Test timeout expired")
REASON = re.compile(r"^ *Failed: (.*)", re.M)  # It comes first, in case a viewer shows only the first lines.
TAIL_LINES = 30


def judge(name: str, status: Status, log: str) -> Result:
    """A crash or a sanitizer report outweighs a missed deadline, and a skipped part outweighs the passed ones."""
    failures = CHECK_FAILURE.findall(log)
    if status == Status.FAILED and failures:
        status = Status.LATE if all(map(CHECK_DEADLINE.match, failures)) else Status.FAILED
    tail = "".join(f"\n    {line}" for line in log.splitlines()[-TAIL_LINES:])
    # Tests that pass may break a contract or end a process on purpose.
    if found := (CRASH if status == Status.LATE else SANITIZER_REPORT).search(log):
        return Result(name, Status.FAILED, found.group(0) + tail)
    if status in (Status.FAILED, Status.LATE):
        return Result(name, status, (failures or REASON.findall(log) or [log.rpartition("\n")[2]])[0] + tail)
    skips = sorted({found.group(0) for found in SKIP.finditer(log)})
    return Result(name, Status.SKIPPED if skips else status, "; ".join(skips))


def folder_of(build: str) -> str:
    return os.path.join(build, "test-logs")


def open_log(build: str, name: str, mode: str = "w") -> IO[str]:
    """The file belongs to the owner of the build, so that a later run without sudo can replace it."""
    os.makedirs(folder_of(build), exist_ok=True)
    file = open(os.path.join(folder_of(build), name.replace("/", "-")), mode, encoding="utf-8")
    if os.getuid() == 0:
        owner = os.stat(build)
        for path in (folder_of(build), file.name):
            os.chown(path, owner.st_uid, owner.st_gid)
    return file


def attempt(build: str, job: Job) -> Result:
    result = run_command(job)
    with open_log(build, f"{job.name}.log") as file:
        file.write(f"{result.text}\n")
    if job.contained:  # Scenarios judge their own logs.
        return result
    judged = judge(job.name, result.status, result.text)
    return dataclasses.replace(result, status=judged.status, text=judged.text)

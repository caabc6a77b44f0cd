"""make check, with the result of each test taken from its log."""
import os
import re
import subprocess
import time

from outcome import CRASH, SANITIZER_REPORT
from runner.jobs import Job, report, retry
from runner.results import Result, Results, Status, status_of

VERDICT = re.compile(r"^(?:PASS|XFAIL|SKIP|FAIL|XPASS|ERROR): (\S+)$", re.M)
EXIT_STATUS = re.compile(r" \(exit status: (\d+)\)\n?\Z")
SKIP = re.compile(r"^skipped( in part)?: .*", re.M | re.I)
# libcheck prints FILE:LINE:F:CASE:TEST:ITERATION: MESSAGE, with E instead of F for a signal, an exit or a timeout.
CHECK_FAILURE = re.compile(r"^\S+:-?\d+:[FE]:[^:\n]*:\w+:\d+: (.*)", re.M)
CHECK_DEADLINE = re.compile(r"missed deadline: |Assertion 'wait_until\(|\(after this point\) Test timeout expired")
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
        return Result(name, status, (failures[0] if failures else "the end of its output:") + tail)
    skips = sorted({found.group(0) for found in SKIP.finditer(log)})
    return Result(name, Status.SKIPPED if skips else status, "; ".join(skips))


def make(build: str, *arguments: str) -> dict[str, Result]:
    """The results by the names in TESTS; under "" that of make, if it failed for another reason."""
    done = subprocess.run(["make", "-C", build, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, encoding="utf-8", errors="replace", check=False)
    results = {}
    for test in VERDICT.findall(done.stdout):
        with open(os.path.join(build, f"{test.removesuffix('.bug')}.log"), encoding="utf-8", errors="replace") as file:
            log = file.read()
        found = EXIT_STATUS.search(log)
        status = status_of(int(found.group(1))) if found else Status.FAILED
        results[test] = judge(f"{os.path.basename(build)}/{test}", status, log)
    has_failures = any(result.status in (Status.FAILED, Status.LATE) for result in results.values())
    if "Testsuite summary" not in done.stdout or (done.returncode != 0 and not has_failures):
        errors = [line for line in done.stdout.splitlines() if "error" in line or "***" in line]
        results[""] = Result(f"{os.path.basename(build)}/{arguments[0]}", Status.FAILED, "\n    ".join(errors[:20]))
    return results


def check(build: str, target: str, results: Results, once: bool) -> None:
    def attempt(job: Job) -> Result:
        begin = time.monotonic()
        again = make(build, "check", f"TESTS={job.name}", "check_PROGRAMS=", "check_LIBRARIES=")
        result = again.get("") or again[job.name]
        return Result(first[job.name].name, result.status, result.text, time.monotonic() - begin)

    first = make(build, target, f"-j{len(os.sched_getaffinity(0)) + 1}")
    for result in first.values():
        if result.status == Status.PASSED:
            results.add(result)
        else:
            report(result, results)
    if not once:
        retry([Job(test) for test, result in first.items() if result.status == Status.LATE], results, attempt)

"""One test as a command, and how it is run and measured."""
import contextlib
import dataclasses
import os
import pwd
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Sequence

from runner.results import Result, Status, status_of

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
TOP = os.path.dirname(TESTS)
CONTAINED = os.path.join(TESTS, "lab", "contained.sh")
PROCESSORS = len(os.sched_getaffinity(0))
RELEASE_BUILD_S = 45


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    command: Sequence[str] = ()
    seconds: int = 10  # about how long it takes
    limit: int = 600  # after so many seconds it is considered to hang
    alone: bool = False  # it needs the whole machine, or would disturb others
    contained: bool = False  # it runs in namespaces of its own
    prepare: Sequence[str] = ()  # a command that builds what it needs
    targets: Sequence[str] = ()  # Jobs with the same `prepare` share one run of it, which gets all these as arguments.
    prepare_seconds: int = 0
    computes: bool = False  # it does not depend on real time, so a busy machine cannot change its result
    nice: int = 0
    source: str = ""  # the file that defines it, below tests/
    inputs: Sequence[str] = ()  # further files of the tree whose change selects it in CI


def contained(*command: str) -> list[str]:
    return [CONTAINED, str(os.getpid()), *command]


def why_not_contained() -> str:
    """Why contained jobs cannot run here, or ""."""
    if os.getuid() != 0:
        return "the lab needs root, for network namespaces: use sudo"
    done = subprocess.run(contained("true"), capture_output=True, text=True, check=False)
    return f"namespaces are not allowed here (in a container?): {done.stderr.strip()}" if done.returncode else ""


def as_owner(build: str, *command: str) -> list[str]:
    """Runs the command in the build folder. Under sudo it runs as the folder's owner, who can then remove its files."""
    uid = os.stat(build).st_uid if os.path.exists(build) else 0
    if os.getuid() != 0 or uid == 0:
        return ["env", "-C", build, *command]
    owner = pwd.getpwuid(uid)
    return ["setpriv", f"--reuid={uid}", f"--regid={owner.pw_gid}", "--init-groups", "env", "-C", build,
            f"HOME={owner.pw_dir}", f"USER={owner.pw_name}", f"LOGNAME={owner.pw_name}", *command]


def build_release(build: str, commit: str) -> list[str]:
    return as_owner(build, os.path.join(TESTS, "lab", "release.sh"), commit, os.path.join(build, "releases", commit))


def set_session_priority(pid: int, nice: int) -> None:
    """Where the kernel shares the processors among sessions, the priority of a process counts only within its own."""
    if nice != 0:
        with contextlib.suppress(OSError), open(f"/proc/{pid}/autogroup", "w", encoding="ascii") as file:
            file.write(str(nice))


def run_command(job: Job) -> Result:
    begin = time.monotonic()
    # timeout passes SIGTERM on to the whole process group. A container ends with its first process.
    grouped = ["setpriv", "--pdeathsig", "TERM", "timeout", "--kill-after=60", "0", "nice", f"-n{job.nice}",
               *job.command]
    # A pipe would stay open for as long as any process that the test has left behind.
    with tempfile.TemporaryFile("a+", encoding="utf-8", errors="replace") as output:
        process = subprocess.Popen(contained(*job.command) if job.contained else grouped, stdin=subprocess.DEVNULL,
                                   stdout=output, stderr=output, start_new_session=True)
        set_session_priority(process.pid, job.nice)
        watchdog = threading.Timer(job.limit, os.kill,
                                   (process.pid, signal.SIGKILL if job.contained else signal.SIGTERM))
        watchdog.start()
        _, ending, usage = os.wait4(process.pid, 0)
        watchdog.cancel()
        process.returncode = os.waitstatus_to_exitcode(ending)
        output.seek(0)
        text = output.read().rstrip("\n")
    status, seconds = status_of(process.returncode), time.monotonic() - begin
    if seconds >= job.limit:
        status, text = Status.FAILED, f"{text}\nit hangs after {job.limit} s".lstrip()
    elif process.returncode != 0 and not text:
        text = f"it ended with status {process.returncode}"
    return Result(job.name, status, text, round(seconds, 3), round(usage.ru_utime + usage.ru_stime, 3))

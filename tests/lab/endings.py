"""A scenario and the demo leave no process, network namespace, mount, record or folder, however they end. Both run
inside a scenario here, whose namespaces show nothing else."""
# mypy: allow-untyped-decorators
import contextlib
import os
import pty
import re
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable

from lab import HERE, LAB, TOP, Lab, Skipped, claim, wait_for
from scenario import scenario

if "LAB_ENDINGS" in os.environ:  # for nothing_is_left_however_a_scenario_ends
    @scenario(settle=False)
    def ends_well(lab: Lab) -> None:
        lab.start()

    @scenario(settle=False)
    def ends_with_a_failure(lab: Lab) -> None:
        lab.start()
        claim(False, "as it should")

    @scenario(settle=False)
    def ends_with_an_exception(lab: Lab) -> None:
        lab.start()
        raise KeyError("as it should")

    @scenario(settle=False)
    def ends_never(lab: Lab) -> None:
        lab.start()
        signal.pause()


def processes() -> set[str]:
    """Name and start of every process that has not ended."""
    found = set()
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as f:
                name, rest = f.read().rsplit(")", 1)
        except OSError:
            continue
        if rest.split()[0] != "Z":
            found.add(f"process {name}) {rest.split()[19]}")
    return found


def traces() -> set[str]:
    with open("/proc/self/mounts", encoding="utf-8") as f:
        found = {f"mount {line.split()[1]}" for line in f}
    for folder in ("/run", "/run/netns", os.environ["TMPDIR"]):
        found |= {os.path.join(folder, name) for name in os.listdir(folder)}
    return found | processes()


class Watch:
    """Compares with what existed when it was made."""

    def __init__(self, lab: Lab) -> None:
        lab.down()  # whose nodes are still starting one process or another
        os.makedirs(lab.dir, exist_ok=True)
        self.before = traces()

    def nothing_is_left(self, of: str, folder: str = "") -> None:
        def look() -> bool:
            return not traces() - self.before and not os.path.exists(folder)
        try:
            wait_for("nothing is left", look, 30)
        finally:
            claim(look(), f"left of {of}: {sorted(traces() - self.before)} {folder}")


def run(lab: Lab, name: str, *options: str) -> subprocess.Popen[str]:
    return subprocess.Popen([sys.executable, os.path.join(HERE, "run.py"), "--build", lab.build, "--keep",
                             lab.path("kept"), "--once", *options, name], stdout=subprocess.PIPE, text=True,
                            env=dict(os.environ, LAB_ENDINGS="yes"))


def is_up(watch: Watch) -> bool:
    """Has an ephord been started since?"""
    return any("(ephord" in process for process in processes() - watch.before)


@scenario(tier="slow", settle=False, seconds=40)
def nothing_is_left_however_a_scenario_ends(lab: Lab) -> None:
    watch = Watch(lab)
    for name, options, ending in (("ends_well", (), "1 passed, 0 failed"),
                                  ("ends_with_a_failure", (), "0 passed, 1 failed"),
                                  ("ends_with_an_exception", (), "0 passed, 1 failed"),
                                  ("ends_never", ("--limit", "8"), "0 passed, 1 failed")):
        out, _ = run(lab, name, *options).communicate()
        claim(out.endswith(f"{ending}\n"), out)
        watch.nothing_is_left(name)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGKILL):
        if signal.getsignal(number) is signal.SIG_IGN:  # as nohup leaves it
            signal.signal(number, signal.SIG_DFL)
        runner = run(lab, "ends_never")
        wait_for("its ephord runs", lambda: is_up(watch))
        runner.send_signal(number)
        runner.communicate(timeout=30)
        watch.nothing_is_left(f"a runner that got {number.name}")


@scenario(settle=False, seconds=20)
def a_node_that_starts_too_late_is_ended(lab: Lab) -> None:
    """On a busy machine; by lab.sh itself, which is also used by hand."""
    # Without a start of nginx that hangs, the node could be ready before the signal. See contained.sh for the mount.
    with open("/run/hangs", "w", encoding="ascii") as f:
        f.write("#!/bin/sh\nexec sleep infinity\n")
    subprocess.run(["mount", "--bind", f.name, os.path.join(TOP, "etc/lab/nginx-ctl")], check=True)
    watch = Watch(lab)
    folder = lab.path("late")
    log = os.path.join(folder, "n1", "sshd.log")
    env = dict(lab.env, LAB_PREFIX="ephor-late", LAB_PATIENCE="8")
    with subprocess.Popen([LAB, "up", folder], env=env, stderr=subprocess.PIPE, text=True) as up:
        wait_for("n1 is being started", lambda: os.path.exists(log))
        with open(os.path.join(folder, "n1", "init.pid"), encoding="ascii") as f:
            os.kill(int(f.read()), signal.SIGSTOP)
        _, problem = up.communicate()
    claim("node n1 does not start" in problem, problem)
    watch.nothing_is_left("a lab that cannot be made", folder)


class Demo:
    """./quickstart in a terminal."""

    def __init__(self) -> None:
        self.text = ""
        self.pid, self.terminal = pty.fork()
        if self.pid == 0:
            os.execv(os.path.join(TOP, "quickstart"), ["quickstart", "demo", "--built"])
        try:
            wait_for("the journal is shown", self.read, 60, 0)
        finally:
            claim(self.read(), f"the demo said: {self.text}")
        self.folder = re.findall(r"--socket (/\S+)/ctl\.sock", self.text)[0]

    def read(self) -> bool:
        if select.select([self.terminal], [], [], 0.1)[0]:
            with contextlib.suppress(OSError):  # the demo has closed it
                self.text += os.read(self.terminal, 65536).decode()
        return "Ctrl-C ends everything" in self.text

    def press_ctrl_c(self) -> None:
        os.write(self.terminal, b"\x03")

    def close_terminal(self) -> None:
        os.close(self.terminal)
        self.terminal = -1

    def kill(self) -> None:
        os.kill(self.pid, signal.SIGKILL)

    def end(self) -> None:
        """Wait for it, as a shell would."""
        while os.waitpid(self.pid, os.WNOHANG)[0] == 0:
            if self.terminal >= 0:
                self.read()
            time.sleep(0.05)


@scenario(tier="slow", settle=False, seconds=40)
def nothing_is_left_of_the_demo(lab: Lab) -> None:
    if not os.path.exists(os.path.join(TOP, "build", "ephord")):
        raise Skipped("the demo is not built in build/")
    watch = Watch(lab)
    ways: list[Callable[[Demo], None]] = [
        Demo.press_ctrl_c, lambda demo: os.kill(demo.pid, signal.SIGTERM), Demo.close_terminal, Demo.kill]
    for way, name in zip(ways, ("Ctrl-C", "SIGTERM", "a closed terminal", "SIGKILL")):
        demo = Demo()
        way(demo)
        demo.end()
        watch.nothing_is_left(f"the demo after {name}", demo.folder)
        if demo.terminal >= 0:
            demo.close_terminal()

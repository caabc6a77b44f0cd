#!/usr/bin/env python3
"""ephord --reload reports what became of the file, and ephorctl finds the directories that the file names. Run from
the build directory."""
import os
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import run_cases  # noqa: E402
from machine import Machine, run  # noqa: E402

ONE_USER = 'user = "";'
RECEIVER = 'receivers : { ops : { type = "command"; command = [ "/bin/true" ]; }; };'
UNAVAILABLE, CONFIG = 69, 78


def start(machine: Machine) -> None:
    machine.configure(local=ONE_USER)
    machine.start()


def test_the_policy_is_active_when_the_reload_returns(machine: Machine) -> None:
    start(machine)
    assert machine.run_reload() == (0, "reloaded; policy: unchanged\n")
    machine.configure(RECEIVER, ONE_USER)
    status, said = machine.run_reload()
    assert status == 0 and "waiting" not in said, said
    assert "/bin/true" in machine.ctl("config", "show", "--consistent")


def test_a_rejected_file_fails_with_the_reason(machine: Machine) -> None:
    start(machine)
    machine.configure(RECEIVER, ONE_USER)
    assert machine.run_reload()[0] == 0
    for text, local, reason in (("nodez : { };", "", "nodez"),
                                (RECEIVER, 'modules_dir = "/usr";', "local.modules_dir changed: restart ephord"),
                                ("", "", "which was replaced")):  # Only the quorum process knows that.
        machine.configure(text, ONE_USER + local)
        status, said = machine.run_reload()
        assert status == CONFIG and reason in said, (status, said)
    machine.configure(RECEIVER, ONE_USER)
    assert machine.run_reload()[0] == 0


def test_keys_that_need_a_restart_fail_the_reload(machine: Machine) -> None:
    start(machine)
    machine.ctl("cluster", "init", "c1", "127.0.0.1", "--dir", machine.path("keys"))
    status, said = machine.run_reload()
    assert status == CONFIG and "restart ephord" in said, (status, said)


def test_an_earlier_version_gets_the_signal(_: Machine) -> None:
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE,
                          preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL)) as earlier:
        status, said = run("./ephord", "--reload", str(earlier.pid))
        assert status == 0 and "does not report the result" in said, said
        assert earlier.wait(30) == -signal.SIGHUP
    assert run("./ephord", "--reload", str(earlier.pid))[0] == UNAVAILABLE


def test_ephorctl_uses_the_configured_directories(machine: Machine) -> None:
    start(machine)
    said = machine.ctl("cluster", "backup", machine.path("copy.db"))
    assert os.path.exists(machine.path("copy.db")), said
    said = machine.ctl("cluster", "log")
    assert "policy" in said, said
    done = machine.attempt("cluster", "renew")  # It finds no keys, and says where it searched.
    assert done.returncode != 0 and machine.path("keys") in done.stderr, done


if __name__ == "__main__":
    run_cases(globals(), each=Machine)

#!/usr/bin/env python3
"""What systemd makes of its files: it accepts all users, and the unit stays as restricted as SECURITY.md says. The
unit runs in tests/platforms/platforms.sh. Run from the build directory."""
import os
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import run_cases  # noqa: E402

SKIP = 77
USERS = {"ephor", "ephor-checker", "ephor-plugins", "ephor-actor", "ephor-status", "ephor-commands"}
EXPOSURE = 35  # 3.5 of 10; less is better


def test_users() -> None:
    with tempfile.TemporaryDirectory(prefix="ephor-users-") as root:
        subprocess.run(["mkdir", root + "/etc"], check=True)
        done = subprocess.run(["systemd-sysusers", "--root", root, os.path.abspath("etc/systemd/ephor.conf")],
                              capture_output=True, text=True, check=False)
        with open(root + "/etc/passwd", encoding="utf-8") as file:
            made = {line.split(":")[0] for line in file if line.rstrip().endswith("/nologin")}
    assert made == USERS, (made, done.stderr)


def test_exposure() -> None:
    done = subprocess.run(["systemd-analyze", "security", "--no-pager", "--offline=true", f"--threshold={EXPOSURE}",
                           "etc/systemd/ephor.service"], capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "Overall exposure level" in done.stdout, done


def test_systemd_does_not_own_the_state() -> None:
    """Before each command of a unit without User=, systemd gives such directories and their contents to root."""
    with open("etc/systemd/ephor.service", encoding="utf-8") as file:
        settings = {line.split("=")[0] for line in file}
    assert not settings & {"StateDirectory", "RuntimeDirectory"}, settings


if __name__ == "__main__":
    if not shutil.which("systemd-sysusers") or not shutil.which("systemd-analyze"):
        print("skipped: systemd-sysusers and systemd-analyze are not installed")
        sys.exit(SKIP)
    run_cases(globals())

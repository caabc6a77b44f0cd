"""A daemon with relative paths, the default users and no network port."""
import os
import shutil
import subprocess
import sys
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon  # noqa: E402


def run(*command: str) -> tuple[int, str]:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, timeout=90)
    return done.returncode, done.stdout


class Machine(Daemon):
    def __init__(self) -> None:
        super().__init__(os.getcwd())
        self.ephorctl = shutil.copy("ephorctl", self.path("ephorctl"))  # Other users may not reach the build directory.
        self.local = {"state_dir": '"state"', "socket": '"ctl.sock"', "cluster_dir": '"keys"', "canaries": "[ ]",
                      "checkers": "1"}
        self.http = {"listen": "[ ]"}

    def write(self, name: str, text: str, mode: int = 0o644, group: int = -1) -> str:
        path = super().write(name, text, mode)
        os.chown(path, -1, group)
        return path

    def status(self) -> Any:
        return self.view("status")

    def run_reload(self, prefix: tuple[str, ...] = ("./ephord",)) -> tuple[int, str]:
        return run(*prefix, "--reload", str(self.process.pid))

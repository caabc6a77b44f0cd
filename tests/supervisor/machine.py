"""An ephord of the build directory, with its files in a temporary folder and without any network port."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from outcome import exit_status, in_time  # noqa: E402


def wait_for(what: str, condition: Callable[[], object], seconds: float = 30) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        in_time(time.monotonic() < deadline, f"timed out: {what}")
        time.sleep(0.05)


def run(*command: str) -> tuple[int, str]:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, timeout=90)
    return done.returncode, done.stdout


class Machine:
    def __init__(self) -> None:
        self.dir = tempfile.mkdtemp(prefix="ephor-supervisor-")
        os.chmod(self.dir, 0o755)
        self.ephorctl = shutil.copy("ephorctl", self.dir)  # Other users may not reach the build directory.
        self.conf = self.path("ephor.conf")
        self.process: subprocess.Popen[bytes] | None = None

    def path(self, name: str) -> str:
        return os.path.join(self.dir, name)

    def write(self, name: str, text: str, mode: int = 0o644, group: int = -1) -> str:
        with open(self.path(name), "w", encoding="utf-8") as file:
            file.write(text)
        os.chown(self.path(name), -1, group)
        os.chmod(self.path(name), mode)
        return self.path(name)

    def configure(self, text: str = "", local: str = "") -> None:
        self.write("ephor.conf", f'''name = "test"; http : {{ listen = [ ]; }};
            local : {{ state_dir = "state"; socket = "ctl.sock"; cluster_dir = "keys"; canaries = [ ]; checkers = 1;
                       {local} }};
            {text}\n''')

    def start(self) -> None:
        with open(self.path("log"), "wb") as log:
            self.process = subprocess.Popen(["./ephord", "-c", self.conf], stderr=log)
        wait_for("ephord is ready", lambda: "processes are up" in self.log())
        wait_for("the status process has the policy", lambda: self.ctl("config", "show")[0] == 0)

    def log(self) -> str:
        with open(self.path("log"), encoding="utf-8") as file:
            return file.read()

    def ctl(self, *words: str, prefix: tuple[str, ...] = ()) -> tuple[int, str]:
        return run(*prefix, self.ephorctl, "--socket", self.path("ctl.sock"), *words)

    def status(self) -> Any:
        return json.loads(self.ctl("status", "--json")[1])

    def reload(self, prefix: tuple[str, ...] = ("./ephord",)) -> tuple[int, str]:
        assert self.process is not None
        return run(*prefix, "--reload", str(self.process.pid))

    def close(self) -> None:
        if self.process is not None:
            self.process.terminate()
            self.process.wait(30)
        shutil.rmtree(self.dir)


def run_tests(names: dict[str, Any]) -> None:
    """Gives each function test_* a new machine."""
    errors = []
    for name, test in names.items():
        if not name.startswith("test_"):
            continue
        machine = Machine()
        try:
            test(machine)
            print(f"ok {name}")
        except AssertionError as error:
            errors.append(error)
            print(f"FAILED {name}\n{traceback.format_exc()}{machine.log() if machine.process else ''}")
        finally:
            machine.close()
    sys.exit(exit_status(*errors))

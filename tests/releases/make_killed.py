#!/usr/bin/env python3
"""Writes killed/COMMIT.tar.xz for test_killed.py. The ephord of that release works in the lab, and is killed with
SIGKILL in the middle of a move. The archive has its state directory, its configuration and its last views.

    make_killed.py --build BUILD [COMMIT...]

It takes the options of tests/lab/run.py, and builds the releases unless they are there. 2adab6d is skipped except on
Debian 12. Run it for a new release only: the value of the other archives is that they do not change."""
import io
import json
import os
import signal
import sys
import tarfile
from pathlib import Path
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
import run  # noqa: E402
from killed import COMMITS, FOLDER  # noqa: E402
from lab import Lab, ask, claim, wait_for  # noqa: E402
from scenario import SCENARIOS, scenario  # noqa: E402

SERVICES = """
    batch : {
        members = ( { node = "n1"; priority = 100; }, { node = "n2"; priority = 50; } );
        checks = [ "ssh" ]; vips = [ "batch" ]; run = "active";
        start : { command = [ "/bin/sh", "/run/node/batch-start" ]; timeout = "10m"; };
        stop = [ "/bin/true" ];
    };
    broken : { members = ( { node = "near"; } ); checks = [ "closed" ]; mode = "observe"; };
    paused : { members = ( { node = "n2"; } ); checks = [ "ssh" ]; };
    planned : { members = ( { node = "n2"; } ); checks = [ "ssh" ]; };
"""
EDITS = (
    (' checks = [ "ping", "load" ];', ""),
    ("checkers = 1;", 'controller_name = "c1"; canaries = [ ]; checkers = 1;'),
    ("nodes : {\n", 'nodes : {\n    near : { address = "127.0.0.1"; transport = "none"; };\n'
                    '    spare : { address = "127.0.0.2"; transport = "none"; };\n'),
    ("checks : {\n", 'checks : {\n    closed : { type = "tcp"; port = 1; interval = "1s"; timeout = "1s"; };\n'
                     '    ssh : { type = "tcp"; port = 22; interval = "2s"; timeout = "1s"; };\n'),
    ("vips : {\n", 'vips : {\n    batch : { address = "10.77.0.101"; interface = "eth0"; };\n'),
    ('restart = [ "/run/node/nginx-ctl", "restart" ];\n    };\n', 'restart_tries = 0;\n    };' + SERVICES),
    ('interface = "eth0";', 'interface = "eth0"; lease = "10s";'),  # A busy machine must not lose one.
)


def find_service(lab: Lab, name: str) -> Any:
    return next((service for service in lab.status()["services"] if service["name"] == name), {})


def await_service(lab: Lab, name: str, node: str) -> None:
    def is_there() -> bool:
        service = find_service(lab, name)
        return bool(service.get("phase") == "steady" and service["active"] == node and
                    [(vip["phase"], vip["holder"]) for vip in service["vips"]] == [("held", node)])
    wait_for(f"{name} is on {node}", is_there)


def make_history(lab: Lab) -> None:
    Path(lab.path("n1", "batch-start")).write_text("true\n", "ascii")
    Path(lab.path("n2", "batch-start")).write_text("touch /run/node/starting; sleep 600\n", "ascii")
    lab.start()
    await_service(lab, "web", "n1")
    await_service(lab, "batch", "n1")
    lab.edit(('interval = "2s"', 'interval = "3s"'))
    lab.reload()
    wait_for("the policy has changed", lambda: len(ask(lab.socket, "config")["history"]) == 2)
    lab.lab("kill-service", 1)
    await_service(lab, "web", "n2")
    wait_for("the problem is acknowledged",
             lambda: lab.ctl("ack", "broken", "--reason", "known", check=False).returncode == 0)
    lab.ctl("maintenance", "spare", "--yes", "--reason", "new disk")
    lab.ctl("downtime", "planned", "--for", "7d", "--reason", "migration")
    lab.ctl("pause", "paused", "--yes", "--reason", "by hand")
    lab.ctl("failover", "batch", "--to", "n2", "--yes")
    wait_for("n2 is starting batch", lambda: os.path.exists(lab.path("n2", "starting")))


def read_views(lab: Lab) -> dict[str, Any]:
    return {"status": wait_for("a consistent read", lambda: ask(lab.socket, "status?consistent=1")),
            "config": ask(lab.socket, "config"), "journal": lab.journal()}


def kill_all(lab: Lab, status: Any) -> None:
    """Children would stop in order if only their supervisor died, and it would restart them."""
    assert lab.ephord is not None
    lab.ephord.send_signal(signal.SIGSTOP)
    for process in status["processes"]:
        if process["pid"] not in (0, lab.ephord.pid):
            os.kill(process["pid"], signal.SIGKILL)
    lab.kill()


def store(lab: Lab, commit: str, views: dict[str, Any]) -> None:
    state = Path(lab.path("state"))
    claim((state / "log.db-wal").stat().st_size > 0, "the log was closed in order")
    files = {f"state/{path.relative_to(state)}": path.read_bytes() for path in state.rglob("*") if path.is_file()}
    files["ephor.conf"] = Path(lab.path("ephor.conf")).read_text("utf-8").replace(lab.dir, "@DIR@").encode()
    files["views.json"] = json.dumps(views, indent=1).encode()
    FOLDER.mkdir(exist_ok=True)
    with tarfile.open(FOLDER / f"{commit}.tar.xz", "w:xz") as archive:
        for name, content in sorted(files.items()):
            member = tarfile.TarInfo(name)
            member.size, member.mode = len(content), 0o600
            archive.addfile(member, io.BytesIO(content))


def add_scenario(commit: str) -> None:
    def make(lab: Lab) -> None:
        lab.build = os.path.join(lab.build, "releases", commit)  # Its own ephorctl gives the commands.
        make_history(lab)
        views = read_views(lab)
        kill_all(lab, views["status"])
        store(lab, commit, views)

    make.__name__ = f"killed_{commit}"
    own = [(' plugins = "64105";', "")] if commit == "2adab6d" else []
    scenario(settle=False, seconds=20, release=commit, edits=(*EDITS, *own))(make)


if __name__ == "__main__":
    SCENARIOS.clear()
    for release in COMMITS:
        add_scenario(release)
    run.__file__ = __file__  # It starts that file again for each scenario.
    sys.exit(run.main())

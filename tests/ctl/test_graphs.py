#!/usr/bin/env python3
"""A real ephord: results of plugins reach the graphs and survive a restart, and a disk that fills is notified once. Run
from the build directory."""
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from outcome import in_time  # noqa: E402
from ports import free_port  # noqa: E402

WAIT_S = 90  # the first minute of a day is shown only when it has ended


def wait_for(what: str, is_true: Callable[[], object]) -> None:
    end = time.monotonic() + WAIT_S
    while not is_true():
        in_time(time.monotonic() < end, f"not within {WAIT_S} s: {what}")
        time.sleep(0.05)


class Daemon:
    def __init__(self, work: Path) -> None:
        self.work = work
        self.port = free_port()
        self.process: subprocess.Popen[bytes] | None = None

    def configure(self, trend: str, label: str = "/", max_series: int = 20000) -> None:
        (self.work / "ephor.conf").write_text(f"""
            name = "graphs";
            local : {{ state_dir = "{self.work}/state"; cluster_dir = "{self.work}/cluster"; user = "";
                      socket = "{self.work}/ctl.sock"; operator_group = ""; canaries = []; }};
            http : {{ listen = [ "127.0.0.1:{self.port}" ]; }};
            history : {{ max_series = {max_series}; }};
            nodes : {{ web2 : {{ address = "127.0.0.1"; transport = "none"; checks = [ "disk" ]; }}; }};
            checks : {{ disk : {{ scope = "node"; interval = "100ms"; fall = 1; rise = 1; trend = "{trend}";
                command = [ "/bin/echo", "DISK OK | {label}=81%;90;95 '<b>'=3KB" ]; }}; }};
            receivers : {{ log : {{ type = "command"; severity = "warning"; after = "0s"; group_wait = "0s";
                command = [ "/bin/sh", "-c", "(cat; echo) >>{self.work}/notified" ]; }}; }};""")

    def start(self) -> None:
        self.process = subprocess.Popen([os.path.abspath("ephord"), "-c", self.work / "ephor.conf"])
        wait_for("ephord answers", lambda: self.get("/api/v1/checks/node/web2/disk")[0] == 200)

    def stop(self) -> None:
        if self.process is not None:
            self.process.terminate()
            assert self.process.wait(WAIT_S) == 0
        self.process = None

    def get(self, path: str) -> tuple[int, str]:
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", headers={"Accept": "text/html"})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_S) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as e:
            return e.code, e.read().decode()
        except OSError:
            return 0, ""

    def series(self) -> dict[str, Any]:
        found = json.loads(self.get("/api/v1/series?node=web2&range=1y")[1]).get("series", [])
        return {series["label"]: series for series in found if series["points"]}

    def notifications(self) -> list[str]:
        path = self.work / "notified"
        return [line for line in path.read_text().splitlines() if line] if path.exists() else []

    def count_recorded_notifications(self) -> int:
        return self.get("/api/v1/journal")[1].count('"event":"notice"')

    def latest_result(self) -> str:
        found = re.search('<p class="answer">(.*?)</p>', self.get("/checks/node/web2/disk")[1])
        return found[1] if found else ""


def test(daemon: Daemon) -> None:
    daemon.configure("14d")
    daemon.start()
    wait_for("a notification", daemon.count_recorded_notifications)
    assert any(f"/ full in {days} days" in daemon.notifications()[0] for days in (9, 10)), daemon.notifications()

    daemon.stop()
    daemon.start()
    wait_for("the last minute was saved", lambda: "<b>" in daemon.series())
    series = daemon.series()
    assert (series["<b>"]["unit"], series["<b>"]["points"][-1]["max"]) == ("B", 3000), series["<b>"]
    assert series["/"]["critical"] == {"start": 0, "end": 95, "inside": False}
    assert 0 < series["time"]["points"][-1]["min"] < 5
    assert "<b>&lt;b&gt;</b>" in daemon.get("/nodes/web2?range=1y")[1]
    for query, status in (("", 400), ("node=web2&range=2h", 400), ("node=web2&check=x", 400), ("node=web9", 404)):
        assert daemon.get(f"/api/v1/series?{query}")[0] == status, query
    wait_for("the forecast is back", lambda: '<span class="output">/ full in' in daemon.latest_result())
    assert "ok (was warning)" not in daemon.get("/api/v1/journal")[1], "a restart ended the warning"
    assert len(daemon.notifications()) == 1, daemon.notifications()

    daemon.configure("5d")
    assert daemon.process is not None
    daemon.process.send_signal(signal.SIGHUP)
    wait_for("a recovery", lambda: daemon.count_recorded_notifications() == 2)
    assert "full in" not in daemon.latest_result()

    daemon.configure("5d", label="/srv", max_series=1)
    daemon.process.send_signal(signal.SIGHUP)
    wait_for("a warning about the limit", lambda: daemon.count_recorded_notifications() == 3)
    assert "no trend alert: the limit of series is reached, raise history.max_series" in daemon.notifications()[2]
    daemon.configure("5d", label="/srv")
    daemon.process.send_signal(signal.SIGHUP)
    wait_for("its recovery", lambda: daemon.count_recorded_notifications() == 4)


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="ephor-graphs-") as work:
        os.mkdir(f"{work}/state", 0o750)
        os.mkdir(f"{work}/state/history")
        subprocess.run(["./made_up_series", f"{work}/state/history"], check=True)
        daemon = Daemon(Path(work))
        try:
            test(daemon)
        finally:
            daemon.stop()


if __name__ == "__main__":
    main()

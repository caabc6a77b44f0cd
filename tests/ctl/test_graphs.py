#!/usr/bin/env python3
"""A real ephord: results of plugins reach the graphs and survive a restart, and a disk that fills is notified once. Run
from the build directory."""
import json
import os
import re
import subprocess
import sys
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, run_cases, wait_for  # noqa: E402


class Graphs(Daemon):
    def write_policy(self, trend: str, label: str = "/", max_series: int = 20000) -> None:
        self.configure(f"""
            history : {{ max_series = {max_series}; }};
            nodes : {{ web2 : {{ address = "127.0.0.1"; transport = "none"; checks = [ "disk" ]; }}; }};
            checks : {{ disk : {{ scope = "node"; interval = "100ms"; fall = 1; rise = 1; trend = "{trend}";
                command = [ "/bin/echo", "DISK OK | {label}=81%;90;95 '<b>'=3KB" ]; }}; }};
            receivers : {{ log : {{ type = "command"; severity = "warning"; after = "0s"; group_wait = "0s";
                command = [ "/bin/sh", "-c", "(cat; echo) >>{self.work}/notified" ]; }}; }};""")

    def get(self, path: str) -> tuple[int, str]:
        status, _, text = self.request(path, Accept="text/html")
        return status, text

    def series(self) -> dict[str, Any]:
        found = json.loads(self.get("/api/v1/series?node=web2&range=1y")[1]).get("series", [])
        return {series["label"]: series for series in found if series["points"]}

    def notifications(self) -> list[str]:
        """On a busy machine the controller also reports its own lag."""
        path = self.work / "notified"
        return [line for line in path.read_text().splitlines() if "web2" in line] if path.exists() else []

    def count_recorded_notifications(self) -> int:
        return sum(line["event"] == "notice" and "web2" in line["text"]
                   for line in self.view("journal?count=1000")["lines"])

    def latest_result(self) -> str:
        found = re.search('<p class="answer">(.*?)</p>', self.get("/checks/node/web2/disk")[1])
        return found[1] if found else ""


def test_graphs_and_trends(daemon: Graphs) -> None:
    daemon.write_policy("14d")
    daemon.start()
    wait_for("a notification", daemon.count_recorded_notifications, 120)
    assert any(f"/ full in {days} days" in daemon.notifications()[0] for days in (9, 10)), daemon.notifications()

    daemon.stop()
    daemon.start()
    # The first minute of a day is shown only when it has ended.
    wait_for("the last minute was saved", lambda: "<b>" in daemon.series(), 120)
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

    daemon.write_policy("5d")
    daemon.reload()
    wait_for("a recovery", lambda: daemon.count_recorded_notifications() == 2)
    assert "full in" not in daemon.latest_result()

    daemon.write_policy("5d", label="/srv", max_series=1)
    daemon.reload()
    wait_for("a warning about the limit", lambda: daemon.count_recorded_notifications() == 3)
    assert "no trend alert: the limit of series is reached, raise history.max_series" in daemon.notifications()[2]
    daemon.write_policy("5d", label="/srv")
    daemon.reload()
    wait_for("its recovery", lambda: daemon.count_recorded_notifications() == 4)


if __name__ == "__main__":
    with Graphs() as graphs:
        os.mkdir(graphs.path("state"), 0o750)
        os.mkdir(graphs.path("state/history"))
        subprocess.run(["./made_up_series", graphs.path("state/history")], check=True)
        run_cases(globals(), graphs)

#!/usr/bin/env python3
"""An orderly stop writes a snapshot. A start from it shows all that a start from the log shows."""
import json
import os
import re
import shutil
import sys
import time
from datetime import datetime
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, claim, run_cases, wait_for  # noqa: E402

POLICY = """
nodes : { n1 : { address = "127.0.0.2"; transport = "none"; }; n2 : { address = "127.0.0.3"; transport = "none"; }; };
checks : { alive : { command = [ "/bin/true" ]; interval = "200ms"; }; };
services : { shop : { members = ( { node = "n1"; }, { node = "n2"; priority = 50; } ); checks = [ "alive" ]; }; };
"""
RESUMED = "continuing from the state at the last stop"
VIEWS = ("status", "services/shop", "nodes/n1", "why?service=shop", "journal?count=1000", "incidents", "announcements",
         "config")
OF_THIS_RUN = ("processes", "schedule", "duration_ms", "runs")


def make_past(daemon: Daemon) -> str:
    """Returns a time at which the service was on its first node."""
    daemon.configure(POLICY)
    daemon.start()
    wait_for("shop is up", lambda: [[m["state"] for m in s["members"]] for s in daemon.view("status")["services"]
                                    if s["active"] and s["phase"] == "steady"] == [["ok", "ok"]])
    second = int(time.time()) + 1
    wait_for("that second has begun", lambda: time.time() > second)
    daemon.ctl("switchover", "shop", "--yes")
    daemon.ctl("downtime", "n1", "--for", "1h", "--reason", "planned")
    daemon.ctl("pause", "--yes", "--reason", "deploying")
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(second))


def read_past(daemon: Daemon, at: str) -> list[Any]:
    state = ("--state-dir", daemon.path("state"), "--json")
    *decisions, summary = map(json.loads, daemon.ctl("replay", *state).splitlines())
    rules = json.loads(daemon.ctl("why", "shop", "--at", at, *state))["rules"]
    claim(decisions and rules, f"there is no past: {decisions}, {rules}")
    return [rules, summary["from"], *decisions]


def test_restarts_keep_the_past(daemon: Daemon) -> None:
    at = make_past(daemon)
    past = read_past(daemon, at)
    for count in (1, 2, 3):
        daemon.stop()
        daemon.start()
        claim(daemon.log().count(RESUMED) == count, "it has not used a snapshot")
        now = read_past(daemon, at)
        claim(now[:len(past)] == past, f"the past was {past}, and is {now}")


def is_date(value: Any) -> bool:
    return isinstance(value, str) and re.fullmatch(r"[\d-]{10}T[\d:.]{12}Z", value) is not None


def list_differences(one: Any, other: Any, path: str) -> list[str]:
    """Dates are computed from two clocks, so they vary by a millisecond."""
    if isinstance(one, list) and isinstance(other, list):
        one, other = dict(enumerate(one)), dict(enumerate(other))
    if isinstance(one, dict) and isinstance(other, dict):
        return [text for key in {**one, **other} if key not in OF_THIS_RUN
                for text in list_differences(one.get(key), other.get(key), f"{path}.{key}")]
    if is_date(one) and is_date(other):
        is_same = abs(datetime.fromisoformat(one[:-1]) - datetime.fromisoformat(other[:-1])).total_seconds() < 0.1
        return [] if is_same else [f"{path}: {one}, {other}"]
    return [] if one == other else [f"{path}: {one}, {other}"]


def read_views_at_rest(daemon: Daemon) -> dict[str, Any]:
    """With a disk that refuses writes, the log stays as the stop has left it."""
    daemon.start(wait=False, prefix=[
        "env", f"LD_PRELOAD={daemon.build}/tests/lab/eio.so", f"EIO_IN={daemon.path('state')}",
        "EIO_OF=log.db-wal", f"EIO_WHILE={daemon.conf}",
        f"ASAN_OPTIONS={daemon.env.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"])
    wait_for("it shows the pause", lambda: "deploying" in daemon.attempt("status", "--json").stdout and
             not daemon.view("status")["cluster"]["storage_ok"])
    wait_for("its checks have run", lambda: all(check["runs"] for check in daemon.view("status")["checks"]))
    views = {name: daemon.view(name) for name in VIEWS}
    del views["status"]["cluster"]["at"]  # the time of the request
    daemon.stop()
    return views


def test_the_views_are_those_after_a_replay(daemon: Daemon) -> None:
    make_past(daemon)
    daemon.stop()
    shutil.copytree(daemon.path("state"), daemon.path("copy"), ignore=shutil.ignore_patterns("stop.snapshot"))
    resumed = read_views_at_rest(daemon)
    claim(not os.path.exists(daemon.path("state/stop.snapshot")), "it has left a snapshot despite its disk")
    shutil.rmtree(daemon.path("state"))
    os.rename(daemon.path("copy"), daemon.path("state"))
    replayed = read_views_at_rest(daemon)
    claim(daemon.log().count(RESUMED) == 1, "only the first start can have used a snapshot")
    differences = list_differences(resumed, replayed, "")
    claim(not differences, "\n".join(["after the snapshot, and after a replay:", *differences]))


def test_a_snapshot_that_cannot_be_written_is_left_out(daemon: Daemon) -> None:
    make_past(daemon)
    os.mkdir(daemon.path("state/stop.snapshot"))
    daemon.stop()
    claim("the next start applies the log instead" in daemon.log(), "it has not said so")
    daemon.start()
    claim("deploying" in daemon.ctl("status", "--json", status=None), "the pause is lost")


if __name__ == "__main__":
    run_cases(globals(), each=Daemon)

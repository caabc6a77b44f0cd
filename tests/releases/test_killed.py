#!/usr/bin/env python3
"""This ephord opens the state directories that the releases left behind when they were killed (make_killed.py). It runs
in a network namespace of its own, in which it reaches no node."""
import calendar
import glob
import json
import os
import re
import subprocess
import sys
import tarfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Daemon, claim, request, run_cases, wait_for  # noqa: E402
from killed import COMMITS, FOLDER, describe_decisions, describe_policies, describe_settings  # noqa: E402
from outcome import EXIT_SKIP  # noqa: E402

FAKETIME = glob.glob("/usr/lib*/*/faketime/libfaketimeMT.so.1") + glob.glob("/usr/lib*/faketime/libfaketimeMT.so.1")


class Successor(Daemon):
    """`before` has the last views of the release."""

    def __init__(self, commit: str) -> None:
        super().__init__()
        with tarfile.open(FOLDER / f"{commit}.tar.xz") as archive:
            for member in archive:
                content = archive.extractfile(member)
                assert content is not None
                Path(self.write(member.name, "")).write_bytes(content.read())
        self.before = json.loads(Path(self.path("views.json")).read_text("utf-8"))
        text = Path(self.conf).read_text("utf-8").replace("@DIR@", str(self.work))
        self.write("ephor.conf", re.sub(r'user = "\d+";|users : \{.*?\};', "", text).replace(
            "local : {", 'local : { user = "";'))
        os.chmod(self.path("state"), 0o750)
        self.write("known_hosts", "")
        self.write("ssh_key", "No node is reached, so this is never used.\n")

    def start_after(self, seconds: int, *libraries: str) -> None:
        """Its clock shows so long after the kill, because pauses and downtimes end at some date."""
        killed = calendar.timegm(time.strptime(self.before["journal"][-1]["at"][:19], "%Y-%m-%dT%H:%M:%S"))
        self.start(wait=False, prefix=[
            "env", f"LD_PRELOAD={' '.join((FAKETIME[0], *libraries))}",
            f"FAKETIME={killed + seconds - int(time.time()):+d}", "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "FAKETIME_DISABLE_SHM=1", f"ASAN_OPTIONS={self.env.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"])
        last = self.before["journal"][-1]["index"]
        wait_for("the log is applied", lambda: self.attempt("journal").returncode == 0 and
                 self.view("cluster").get("log", {}).get("applied_index", 0) >= last and
                 self.view("status")["services"])

    def wait_for_leader(self) -> None:
        wait_for("it leads", lambda: request(self.socket, "/api/v1/status?consistent=1").status == 200)

    def claim_past_is_kept(self) -> None:
        journal = self.view("journal?count=1000&object=")["lines"]
        fields = ("index", "at", "event", "object", "text")
        lines, expected = ([[line[field] for field in fields] for line in each]
                           for each in (journal, self.before["journal"]))
        claim(lines[:len(expected)] == expected, f"the journal was {expected}, and is {lines}")
        policies = describe_policies(self.before["config"])
        claim(describe_policies(self.view("config"))[:len(policies)] == policies, self.view("config"))


def compare(what: str, before: Any, now: Any) -> None:
    claim(before == now, f"the release had the {what} {before}, but this version has {now}")


def test_it_has_the_state_of_the_release(daemon: Successor) -> None:
    """Its disk refuses writes, so it decides nothing new and shows what it has made of the log."""
    daemon.env.update(EIO_IN=daemon.path("state"), EIO_OF="log.db-wal", EIO_WHILE=daemon.write("failing", ""))
    daemon.start_after(5, str(daemon.build / "tests/lab/eio.so"))
    before, status = daemon.before["status"], daemon.view("status")
    decisions, settings = describe_decisions(before), describe_settings(before)
    claim(decisions["web"]["active"] == "n2" and decisions["batch"]["phase"] != "steady", decisions)
    claim(all(settings.values()) and len(settings["silences"]) == 2, settings)
    compare("decisions", decisions, describe_decisions(status))
    compare("settings", settings, describe_settings(status))
    compare("policies", describe_policies(daemon.before["config"]), describe_policies(daemon.view("config")))
    daemon.claim_past_is_kept()


def test_it_goes_on(daemon: Successor) -> None:
    daemon.start_after(5)
    daemon.wait_for_leader()
    daemon.ctl("pause", "web", "--yes", "--reason", "afterwards")
    settings = describe_settings(daemon.view("status?consistent=1"))
    claim(settings["maintenance"] == ["spare"], settings)
    claim(settings["pauses"] == [["paused", "by hand"], ["web", "afterwards"]], settings)
    daemon.claim_past_is_kept()


def test_a_problem_is_still_acknowledged_a_month_later(daemon: Successor) -> None:
    def is_acknowledged(status: Any) -> list[bool]:
        return [problem["acknowledged"] for problem in status["problems"] if problem["object"] == "broken"]

    def is_confirmed() -> bool:
        check = next(check for check in daemon.view("status")["checks"] if check["id"] == "broken/near/closed")
        return bool(check["runs"] >= 5 and check["state"] == "critical")

    claim(is_acknowledged(daemon.before["status"]) == [True], daemon.before["status"]["problems"])
    daemon.start_after(30 * 86400)
    daemon.wait_for_leader()
    wait_for("this version has seen the problem", is_confirmed)
    status = daemon.view("status?consistent=1")
    claim(is_acknowledged(status) == [True], f"it is not acknowledged:\n{daemon.ctl('journal', 'broken')}")


if __name__ == "__main__":
    needs.require("ip", "unshare")
    if not FAKETIME:
        print("skipped: libfaketime is missing: apt-get install libfaketime")
        sys.exit(EXIT_SKIP)
    if "EPHOR_OWN_NETWORK" not in os.environ:
        unshare = ["unshare", "-n" if os.geteuid() == 0 else "-rn"]
        if subprocess.call([*unshare, "true"]) != 0:
            print("skipped: network namespaces are not allowed here")
            sys.exit(EXIT_SKIP)
        os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], {**os.environ, "EPHOR_OWN_NETWORK": "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    run_cases(globals(), each=Successor, variants={commit: commit for commit in COMMITS})

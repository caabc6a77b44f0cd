#!/usr/bin/env python3
"""The ephorctl of each release against this ephord, and the reverse. The releases are built in releases/, unless they
are there. RELEASE=COMMIT in the environment chooses one."""
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from controller import Controller  # noqa: E402
from harness import TOP, claim, run_cases  # noqa: E402
from outcome import EXIT_SKIP  # noqa: E402

VERSIONS = {"2adab6d": "0.1.0", "9be8020": "0.2.0", "f786163": "0.3.0", "51da5df": "0.4.0"}
WITH_LABELS = ("f786163", "51da5df")


def compare_apply_and_roll_back(daemon: Controller, ephorctl: str, unchanged: list[str]) -> None:
    """`unchanged` has the settings that the client reports for the file of the active policy."""
    daemon.ephorctl = os.path.abspath(ephorctl)
    remote = ["--server", daemon.url, "--token-file", daemon.path("token")]
    ways: list[list[str]] = [[], remote]
    first = daemon.digest()

    def claim_changes(settings: list[str]) -> None:
        for way in ways:
            diff = daemon.diff(1 if settings else 0, *([daemon.conf] if way else []), *way)
            claim([change["setting"] for change in diff["changes"]] == settings and not diff["refusal"], diff)

    claim_changes(unchanged)
    daemon.ctl("config", "apply", "--yes")
    claim(len(daemon.view("config?consistent=1")["history"]) == 1, "an unchanged file became a new policy")
    daemon.edit("first", "second")
    for way in ways:
        claim_changes(["command"])
        daemon.ctl("config", "apply", "--yes")
        claim(daemon.digest() != first, "the file was not applied")
        claim_changes(unchanged)
        daemon.ctl("config", "rollback", "--yes", *way)
        claim(daemon.digest() == first, "the policy was not rolled back")
    for command in ("status", "nodes", "services", "checks", "journal", "why shop", "history shop", "cluster status",
                    "config history", "downtime n1 --for 1h --reason test", "pause --yes --reason test", "resume"):
        daemon.ctl(*command.split(), *remote)


def test_its_ephorctl(commit: str) -> None:
    """The policy has to contain the source for 0.3.0, which earlier releases report as another order."""
    with Controller() as daemon:
        daemon.begin()
        compare_apply_and_roll_back(daemon, f"releases/{commit}/ephorctl", [] if commit in WITH_LABELS else ["order"])
        if commit in WITH_LABELS:
            daemon.edit("r1", "r2")
            claim(daemon.diff(1)["changes"][0]["setting"] == "labels.rack", "it does not see labels")


def test_its_ephorctl_when_ephord_knows_the_version(commit: str) -> None:
    """From 0.4.0 on, ephorctl names its version itself, so the variable for earlier ones must not affect it."""
    with Controller() as daemon:
        daemon.begin("0.1.0" if commit == "51da5df" else VERSIONS[commit])
        compare_apply_and_roll_back(daemon, f"releases/{commit}/ephorctl", [])


def test_its_ephord(commit: str) -> None:
    with Controller(f"releases/{commit}") as daemon:
        daemon.begin()
        compare_apply_and_roll_back(daemon, "ephorctl", [])


def build(commit: str) -> bool:
    status = subprocess.call([TOP / "tests/lab/release.sh", commit, f"releases/{commit}"])
    claim(status in (0, EXIT_SKIP), f"{commit} cannot be built")
    return status == 0


if __name__ == "__main__":
    built = {commit: commit for commit in os.environ.get("RELEASE", "").split() or VERSIONS if build(commit)}
    if not built:
        sys.exit(EXIT_SKIP)
    run_cases(globals(), variants=built)

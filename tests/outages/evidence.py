"""What the scenarios look at: the journal, the failure analysis, and scripts that record their calls."""
import json
import os
from typing import Any

from lab import Lab
from recovery import RESTART

NO_RESTART = (RESTART, "")


def count_moves(journal: list[dict[str, Any]]) -> int:
    return sum(line["event"] == "decision" and line["text"].startswith("move from") for line in journal)


def member_states(lab: Lab) -> list[str]:
    return [member["state"] for member in lab.service()["members"]]


def predicted_causes(lab: Lab) -> set[str]:
    """The settings for which one failure would leave the service web down."""
    report = json.loads(lab.ctl("--json", "config", "check", "--failures", lab.path("ephor.conf")).stdout)
    return {f["setting"] for f in report["failures"]["findings"]
            if "web" in f["services"] and f["failures"] == 1 and not f["commands_fail"] and not f["unavoidable"]}


def write_file(path: str, text: str, mode: int = 0o644) -> None:
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(path, mode)


def read_file(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def edit_nginx(lab: Lab, n: int, location: str) -> None:
    """Add a location to the web server of a node."""
    path = lab.path(f"n{n}", "nginx.conf")
    write_file(path, read_file(path).replace("location / {", f"{location}\n location / {{"))
    lab.lab("on", n, "/run/node/nginx-ctl", "restart")

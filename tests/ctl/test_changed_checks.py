#!/usr/bin/env python3
"""config apply tries the checks that it changes, and a problem names the policy with which it began. Run from the
build directory."""
import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, claim, free_port, run_cases, wait_for  # noqa: E402


def configure(daemon, port, interval="1s", nodes=2, last='"/bin/true"', more=""):
    listed = " ".join(f'n{i} : {{ address = "127.0.0.1"; transport = "none"; }};' for i in range(nodes))
    members = ", ".join(f'{{ node = "n{i}"; }}' for i in range(nodes))
    daemon.configure(f"""
        checks : {{ http : {{ type = "http"; url = "http://$ADDRESS$:{port}/healthz"; interval = "{interval}"; }};
                    last : {{ type = "plugin"; command = [ {last} ]; interval = "1h"; timeout = "5m"; {more} }}; }};
        nodes : {{ {listed} }};
        services : {{ shop : {{ members = ( {members} ); checks = [ "http" ]; mode = "observe"; }};
                      wiki : {{ members = ( {{ node = "n0"; }} ); checks = [ "last" ]; mode = "observe"; }}; }};""",
                     local="checkers = 1;")


def apply(daemon, *options):
    return json.loads(daemon.ctl("--json", "config", "apply", "--yes", "--no-failures", *options))


def shop(daemon):
    return [c["state"] for c in daemon.view("status")["checks"] if c["id"].startswith("shop/")]


def test_a_wrong_port_is_shown_and_its_problem_names_the_policy(daemon):
    configure(daemon, daemon.port)
    daemon.start()
    wait_for("the shop works", lambda: shop(daemon) == ["ok"] * 2)
    good, port = daemon.view("config")["number"], free_port()
    configure(daemon, port)
    said = daemon.ctl("config", "apply", "--yes", "--no-failures")
    claim(f"check shop/n0/http: FAILS: connection refused, port {port}" in said and "wiki" not in said, said)
    bad = daemon.view("config?consistent=1")["number"]
    wait_for("it fails on both members", lambda: shop(daemon) == ["critical"] * 2)
    wait_for("the problem names the policy", lambda: any(
        p["object"] == "shop" and f"began with policy {bad} (checks.http.url)" in p["text"]
        for p in daemon.view("status")["problems"]))
    for words in (["status"], ["why", "shop"], ["why", "shop/n0/http"]):
        said = " ".join(daemon.ctl(*words).split())
        claim(f"policy {bad}" in said and f"config rollback {good}" in said, said)
    daemon.ctl("config", "rollback", str(good), "--yes")
    wait_for("the shop works again", lambda: shop(daemon) == ["ok"] * 2)
    claim("rollback" not in daemon.ctl("why", "shop"), "the policy is still blamed")


def test_only_a_sample_of_the_changed_checks_is_tried(daemon):
    configure(daemon, daemon.port)
    daemon.start()
    configure(daemon, daemon.port, "1h")
    claim(apply(daemon)["checks"] == {"changed": 0, "tried": []}, "the interval does not change a result")
    configure(daemon, daemon.port, "1h", 32, '"/bin/sh", "-c", "exit 2"')
    checks = apply(daemon)["checks"]
    claim(checks["changed"] == 31 and len(checks["tried"]) == 20, checks)
    claim([c["check"] for c in checks["tried"] if c["fails"]] == ["wiki/n0/last"], checks)
    configure(daemon, daemon.port, "1h", more='hours = [ "Mon 03:00-03:01" ];')
    claim(apply(daemon)["checks"] == {"changed": 1, "tried": []}, "it ran outside of its hours")
    configure(daemon, free_port(), "1h")
    claim(apply(daemon, "--skip-checks")["checks"] is None, "the option has no effect")


def test_a_hanging_check_does_not_hold_the_change(daemon):
    configure(daemon, daemon.port, "1h")
    daemon.start()
    configure(daemon, daemon.port, "1h", last='"/bin/sleep", "300"')
    tried = apply(daemon)["checks"]["tried"]
    claim([(c["state"], c["fails"]) for c in tried] == [("unknown", False)], tried)


if __name__ == "__main__":
    run_cases(globals(), each=Daemon)

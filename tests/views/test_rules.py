#!/usr/bin/env python3
"""The alerts for Prometheus, by promtool: each fires when it should, and nothing else does.

A cluster of three in which all is well is played for hours; each case changes some of its figures
from the third minute on, and says which alerts fire at its end. What a view shows of one controller that
is cut off must not count. Skipped without promtool."""
import json
import os
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import claim, run_cases  # noqa: E402

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
RULES = os.path.join(TOP, "etc/prometheus")
FILES = [os.path.join(RULES, name) for name in ("ephor.rules.yml", "ephor.recording.yml")]
MINUTES = 480
BEGIN = 3  # a change begins in this minute
CONTROLLERS = ("c1", "c2", "c3")
YEAR = 365 * 86400

# What one controller exports while all is well. c1 leads, n1 serves. @: its own name.
ABSENT = None
WELL = {
    "ephor_service_stopped{service='web'}": ABSENT, "ephor_service_stop_failed{service='web'}": ABSENT,
    "up{job='ephor'}": 1,
    "ephor_build_info{}": 1,
    "ephor_raft_has_leader{}": 1,
    "ephor_storage_ok{}": 1,
    "ephor_archive_ok{}": 1,
    "ephor_notifications_total{receiver='ops',result='arrived'}": 0,
    "ephor_notifications_total{receiver='ops',result='failed'}": 0,
    "ephor_config_last_reload_successful{}": 1,
    "ephor_paused{}": 0,
    "ephor_process_restarts_total{role='checker'}": 0,
    "ephor_certificate_expiry_timestamp_seconds{controller='c1'}": YEAR,
    "ephor_controller_there{controller='c1'}": 1,
    "ephor_controller_there{controller='c2'}": 1,
    "ephor_controller_there{controller='c3'}": 1,
    "ephor_controller_sees{controller='c1'}": 1,
    "ephor_controller_sees{controller='c2'}": 1,
    "ephor_controller_sees{controller='c3'}": 1,
    "ephor_controller_witness{controller='c3'}": 0,
    "ephor_controller_file_differs{controller='c2'}": 0,
    "ephor_node_state{node='n1',state='critical'}": 0,
    "ephor_node_reachable{node='n1'}": 1,
    "ephor_service_state_code{service='web'}": 0,
    "ephor_member_ready{service='web',node='n1'}": 1,
    "ephor_member_ready{service='web',node='n2'}": 1,
    "ephor_member_ready{service='alone',node='n1'}": 1,
    "ephor_failovers_total{service='web',result='ok'}": 0,
    "ephor_failovers_total{service='web',result='failed'}": 0,
    "ephor_vip_assigned{vip='ip',node='n1'}": 1,
    "ephor_vip_assigned{vip='ip',node='n2'}": 0,
    "ephor_vip_holders{vip='ip'}": 1,
    "ephor_check_stale{check='web/n1/http'}": 0,
    "ephor_check_state_code{check='node/n1/disk'}": 0,
    "ephor_scheduler_lag_seconds_bucket{le='1.0'}": "0+60x480",
    "ephor_scheduler_lag_seconds_bucket{le='10.0'}": "0+60x480",
    "ephor_scheduler_lag_seconds_bucket{le='+Inf'}": "0+60x480",
}

# Name: (minutes after the change, what changes on which controllers, the alerts that fire then).
ALL = CONTROLLERS
NO_ANSWER = "stale"
CASES = {
    "all is well": (20, ALL, {}, set()),
    "there is no leader": (2, ALL, {"ephor_raft_has_leader{}": 0}, {"EphorNoLeader"}),
    "one lost the others": (10, ("c3",), {"ephor_raft_has_leader{}": 0}, set()),
    "it remembers how things were": (10, ("c3",), {
        "ephor_raft_has_leader{}": 0, "ephor_service_state_code{service='web'}": 2,
        "ephor_vip_assigned{vip='ip',node='n1'}": 0, "ephor_node_reachable{node='n1'}": 0,
        "ephor_node_state{node='n1',state='critical'}": 1, "ephor_paused{}": 1,
        "ephor_controller_there{controller='c1'}": 0, "ephor_member_ready{service='web',node='n2'}": 0,
        "ephor_controller_sees{controller='c1'}": 0}, set()),
    "without a leader the last known counts": (5, ALL, {
        "ephor_raft_has_leader{}": 0, "ephor_service_state_code{service='web'}": 2},
        {"EphorNoLeader", "EphorServiceDown"}),
    "no figures at all": (6, ALL, dict.fromkeys(WELL, NO_ANSWER), {"EphorScrapeMissing"}),
    "one does not answer": (6, ("c2",), {**dict.fromkeys(WELL, NO_ANSWER), "up{job='ephor'}": 0},
                            {"EphorScrapeFailing"}),
    "one is down for a moment": (1, ALL, {"ephor_controller_there{controller='c3'}": 0}, set()),
    "one is down": (6, ALL, {"ephor_controller_there{controller='c3'}": 0},
                    {"EphorControllerDown", "EphorQuorumAtRisk"}),
    "a witness runs no checks": (6, ALL, {"ephor_controller_sees{controller='c3'}": 0,
                                          "ephor_controller_witness{controller='c3'}": 1}, set()),
    "one cannot see": (6, ALL, {"ephor_controller_sees{controller='c3'}": 0}, {"EphorControllerBlind"}),
    "a full disk": (2, ("c2",), {"ephor_storage_ok{}": 0}, {"EphorStorageNotWritable"}),
    "a checker that crashes": (5, ("c2",), {"ephor_process_restarts_total{role='checker'}": "0+1x480"},
                               {"EphorProcessRestarts"}),
    "late checks": (20, ("c2",), {"ephor_scheduler_lag_seconds_bucket{le='1.0'}": "0+30x480"},
                    {"EphorScheduleLate"}),
    "a certificate for three weeks": (
        20, ALL, {"ephor_certificate_expiry_timestamp_seconds{controller='c1'}": 21 * 86400},
        {"EphorCertificateEnds"}),
    "a certificate for three days": (
        20, ALL, {"ephor_certificate_expiry_timestamp_seconds{controller='c1'}": 3 * 86400},
        {"EphorCertificateEnds", "EphorCertificateEndsSoon"}),
    "a broken configuration": (6, ("c1",), {"ephor_config_last_reload_successful{}": 0},
                               {"EphorConfigReloadFailed"}),
    "messages that fail": (3, ("c1",), {"ephor_notifications_total{receiver='ops',result='failed'}": "0+3x480"},
                           {"EphorMessagesFail"}),
    "messages that arrive": (3, ("c1",), {"ephor_notifications_total{receiver='ops',result='arrived'}": "0+3x480"},
                             set()),
    "a history that is not kept": (12, ("c2",), {"ephor_archive_ok{}": 0}, {"EphorHistoryNotWritten"}),
    "another file": (32, ALL, {"ephor_controller_file_differs{controller='c2'}": 1}, set()),
    "a pause": (20, ALL, {"ephor_paused{}": 1}, set()),
    "a forgotten pause": (250, ALL, {"ephor_paused{}": 1}, {"EphorPaused"}),
    "a service is down": (2, ALL, {"ephor_service_state_code{service='web'}": 2}, {"EphorServiceDown"}),
    "a service has a warning": (10, ALL, {"ephor_service_state_code{service='web'}": 1}, set()),
    "nobody could take over": (6, ALL, {"ephor_member_ready{service='web',node='n2'}": 0},
                               {"EphorRedundancyLost"}),
    "it is stopped": (6, ALL, {"ephor_member_ready{service='web',node='n2'}": 0,
                               "ephor_service_stopped{service='web'}": 1}, set()),
    "it cannot be stopped": (2, ALL, {"ephor_service_stop_failed{service='web'}": 1}, {"EphorStopFailed"}),
    "it moves": (2, ALL, {"ephor_failovers_total{service='web',result='ok'}": 1}, {"EphorFailover"}),
    "it moved some time ago": (20, ALL, {"ephor_failovers_total{service='web',result='ok'}": 1}, set()),
    "it cannot be moved": (2, ALL, {"ephor_failovers_total{service='web',result='failed'}": 1},
                           {"EphorFailoverFailed"}),
    "it moves to and fro": (20, ALL, {"ephor_failovers_total{service='web',result='ok'}": "0+0.25x480"},
                            {"EphorFailover", "EphorFlapping"}),
    "an address is nowhere": (2, ALL, {"ephor_vip_assigned{vip='ip',node='n1'}": 0}, {"EphorVipUnowned"}),
    "an address is on the other node": (5, ALL, {"ephor_vip_assigned{vip='ip',node='n1'}": 0,
                                                  "ephor_vip_assigned{vip='ip',node='n2'}": 1}, set()),
    "two answer for an address": (1, ("c2",), {"ephor_vip_holders{vip='ip'}": 2}, {"EphorVipDuplicate"}),
    "a node is down": (6, ALL, {"ephor_node_state{node='n1',state='critical'}": 1,
                                "ephor_node_reachable{node='n1'}": 0},
                       {"EphorNodeDown", "EphorNodeUnreachable"}),
    "a disk is full": (6, ALL, {"ephor_check_state_code{check='node/n1/disk'}": 2}, {"EphorNodeCheckCritical"}),
    "a disk is not measured": (6, ALL, {"ephor_check_state_code{check='node/n1/disk'}": 3}, set()),
    "no answers of a check": (6, ALL, {"ephor_check_stale{check='web/n1/http'}": 1}, {"EphorCheckStale"}),
    "one controller has no answers": (10, ("c1",), {"ephor_check_stale{check='web/n1/http'}": 1}, set()),
}


def series(name, controller):
    """With the labels that Prometheus adds."""
    begin, labels = name.rstrip("}").replace("'", '"').split("{")
    added = f'instance="{controller}", cluster="lab"'
    return f"{begin}{{{labels}{labels and ', '}{added}}}"


def values(well, changed):
    if well is ABSENT:
        return f"_x{BEGIN} " + ("_" if changed in (None, NO_ANSWER) else f"{changed}+0x{MINUTES}")
    if isinstance(well, str):  # a counter that goes on
        return well if changed is None else changed
    if changed is None:
        return f"{well}+0x{MINUTES}"
    if changed == NO_ANSWER:
        return f"{well}+0x{BEGIN - 1} stale"
    return f"{well}+0x{BEGIN - 1} {changed if isinstance(changed, str) else f'{changed}+0x{MINUTES}'}"


def case(name, after, where, changes, fire):
    unknown = set(changes) - set(WELL)
    assert not unknown, unknown
    played = [{"series": series(name, c),
               "values": values(well, changes.get(name) if c in where else None)}
              for name, well in WELL.items() for c in CONTROLLERS]
    alert = f'count by (alertname) (ALERTS{{alertstate="firing"}}) # {name}'  # which promtool repeats
    return {"name": name, "interval": "1m", "input_series": played, "promql_expr_test": [
        {"expr": alert, "eval_time": f"{BEGIN - 1}m", "exp_samples": []},
        {"expr": alert, "eval_time": f"{BEGIN + after}m", "exp_samples": [
            {"labels": f'{{alertname="{name}"}}', "value": 1} for name in sorted(fire)]}]}


def promtool(*args):
    done = subprocess.run(["promtool", *args], capture_output=True, text=True, check=False)
    claim(done.returncode == 0, f"promtool {' '.join(args)}:\n{done.stdout[-4000:]}{done.stderr[-4000:]}")


def alerts():
    with open(FILES[0], encoding="utf-8") as f:
        return set(re.findall(r"- alert: (\w+)", f.read()))


def check_alertmanager():
    """The sample for Alertmanager: its form, who gets what, and that it names alerts that there are."""
    path = os.path.join(RULES, "alertmanager.yml")
    with open(path, encoding="utf-8") as f:
        named = set(re.findall(r"Ephor\w+", "".join(re.findall(r"alertname=.*", f.read()))))
    claim(named <= alerts(), f"alertmanager.yml has no alerts of ours: {named - alerts()}")
    if not needs.have("amtool"):
        return
    told = subprocess.run(["amtool", "check-config", path], capture_output=True, text=True, check=False)
    gets = {severity: subprocess.run(
        ["amtool", "config", "routes", "test", f"--config.file={path}", f"severity={severity}"],
        capture_output=True, text=True, check=False).stdout.strip()
            for severity in ("critical", "warning", "info")}
    good = told.returncode == 0 and gets == {"critical": "pager", "warning": "mail", "info": "nobody"}
    claim(good, f"amtool: {told.stdout}{told.stderr}{gets}")


def check_rules():
    promtool("check", "rules", "--lint=all", "--lint-fatal", *FILES)
    untested = alerts() - set().union(*(fire for _, _, _, fire in CASES.values()))
    claim(not untested, f"no case in which these fire: {', '.join(sorted(untested))}")


def check_cases():
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "cases.yml")
        with open(path, "w", encoding="utf-8") as f:  # JSON is YAML, too
            json.dump({"rule_files": FILES, "evaluation_interval": "1m",
                       "tests": [case(name, *CASES[name]) for name in CASES]}, f)
        promtool("test", "rules", path)


if __name__ == "__main__":
    needs.require("promtool")
    run_cases([check_rules, check_alertmanager, check_cases])

#!/usr/bin/env python3
"""What external commands do, and that none is lost silently. Run from the build directory."""
import os
import re
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import HANG_S, claim, run_cases, wait_for, wait_for_text  # noqa: E402
from imported import NODE, OBJECTS, SERVICES, WEB, Site  # noqa: E402

NOW = int(time.time())
BACKUP = SERVICES["Nightly backup"]
RESULT = f"PROCESS_SERVICE_CHECK_RESULT;{WEB};Nightly backup"


def period(comment: str = "work", start: int = NOW) -> str:
    return f"{start};{start + 3600};1;0;3600;ann;{comment}"


def test_old_names_select_exactly_their_objects(site: Site) -> None:
    site.begin()
    for scope, names, objects in [
            *(("SVC", f"{WEB};{old}", [new]) for old, new in SERVICES.items()),
            ("HOST", WEB, [NODE]), ("HOST_SVC", WEB, [*SERVICES.values()]),
            ("HOSTGROUP_HOST", "web servers", [NODE]), ("HOSTGROUP_SVC", "web servers", [*SERVICES.values()]),
            ("SERVICEGROUP_HOST", "all.backups", [NODE]), ("SERVICEGROUP_SVC", "all.backups", [BACKUP])]:
        site.execute(f"SCHEDULE_{scope}_DOWNTIME;{names};{period()}")
        site.claim_silenced(*objects)
        site.execute("DEL_DOWNTIME_BY_HOSTGROUP_NAME;web servers", *[f"DISABLE_{scope}_NOTIFICATIONS;{names}"] * 2)
        site.claim_silenced(*([f"node/{NODE}/alive"] if objects == [NODE] else objects))
        site.execute(*[f"ENABLE_{scope}_NOTIFICATIONS;{names}"] * 2)
        site.claim_silenced()


def test_other_members_are_not_silenced(site: Site) -> None:
    site.begin(f'services : {{ app : {{ mode = "observe"; checks = [ "Disk" ]; '
               f'members = ( {{ node = "db1"; }}, {{ node = "{NODE}"; }} ); }}; }};')
    site.execute(f"SCHEDULE_SVC_DOWNTIME;db1;app;{period()}")
    site.claim_silenced("app/db1/Disk")


def test_only_the_named_downtimes_end(site: Site) -> None:
    def leaves(command: str, *reasons: str) -> None:
        site.execute(command)
        left = [silence["reason"] for silence in site.view("status")["silences"]]
        claim(sorted(left) == sorted(reasons), f"{command} leaves {left}")

    site.begin()
    site.execute(*(f"SCHEDULE_SVC_DOWNTIME;db1;Log;{each}" for each in
                   (period("a;b"), period("a"), period("later", NOW + 7200))), "DISABLE_SVC_NOTIFICATIONS;db1;Log")
    leaves("ENABLE_HOST_SVC_NOTIFICATIONS;db1", "a;b", "a", "later")
    leaves("DEL_DOWNTIME_BY_HOST_NAME;db1;Log;;a;b", "a", "later")
    leaves(f"DEL_DOWNTIME_BY_HOST_NAME;db1;;{NOW};", "later")
    site.execute("DISABLE_SVC_NOTIFICATIONS;db1;Log", "DISABLE_NOTIFICATIONS", "ENABLE_NOTIFICATIONS")
    leaves("DEL_DOWNTIME_BY_HOST_NAME;db1", "notifications are disabled")


def test_a_disabled_host_still_reports_its_services(site: Site) -> None:
    site.begin(site.mailbox())
    site.send("DISABLE_HOST_NOTIFICATIONS;db1", f"DISABLE_HOST_SVC_NOTIFICATIONS;{WEB}", f"{RESULT};2;no tape",
              "PROCESS_HOST_CHECK_RESULT;db1;0;up", "PROCESS_SERVICE_CHECK_RESULT;db1;Log;2;deadlock")
    site.await_message("deadlock")
    claim("no tape" not in site.messages(), site.messages())
    site.send(f"ENABLE_HOST_SVC_NOTIFICATIONS;{WEB}")
    site.await_message("no tape")


def test_a_stream_of_events_is_notified(site: Site) -> None:
    def repeat(text: str) -> bool:
        site.send(f"PROCESS_SERVICE_CHECK_RESULT;db1;Log;2;{text} {time.time()}")
        return text in site.messages()

    # A message about another problem would also mention this one.
    site.begin(site.mailbox('after = "1s";'), "host: host_name db1, address 127.0.0.2\n" + OBJECTS.splitlines()[-1])
    wait_for("the first event is notified", lambda: repeat("deadlock"))
    wait_for("another event is notified", lambda: repeat("corrupt"))
    site.stop()
    site.start()
    site.await_problem("corrupt")
    site.send("PROCESS_SERVICE_CHECK_RESULT;db1;Log;2;full")
    site.await_message("full")


def test_mistakes_are_explained_and_change_nothing(site: Site) -> None:
    site.begin()
    for command, why in {
            "RESTART_PROGRAM": "not supported", "DISABLE_HOST_NOTIFICATIONS;": "'host' is missing",
            "DISABLE_HOST_NOTIFICATIONS;web9": "no node 'web9'", "DISABLE_SVC_NOTIFICATIONS;db1;Disk": "no service",
            "DISABLE_HOSTGROUP_SVC_NOTIFICATIONS;mail": "no node has the label",
            "DISABLE_HOSTGROUP_SVC_NOTIFICATIONS;база": "send the label",
            "SCHEDULE_HOST_DOWNTIME;db1;today": "'start' is 'today'",
            f"SCHEDULE_HOST_DOWNTIME;db1;{period(start=NOW - 7200)}": "in the past",
            f"SCHEDULE_HOST_DOWNTIME;db1;{NOW};{NOW + 3600};0;0;60;ann;": "flexible",
            f"{RESULT};0;fine\n[0] PROCESS_SERVICE_CHECK_RESULT;db1;Lg;0;fine": "db1;Lg: there is no passive check",
            f"{RESULT};0;{'x' * 70000}": "longer than 60 KiB"}.items():
        errors = site.execute(command, status=1)
        claim(why in errors and errors.count("\n") == 1, f"{command[:80]}: {errors}")
    site.claim_silenced()
    Path(site.pipe).write_bytes(b"\xff\0\n\r\n[0] DISABLE_SVC_NOTIFICATIONS;db1;Log\r\n[0] RESTART_PROGRAM\n")
    site.await_problem("command file: .*RESTART_PROGRAM: this command is not supported")
    site.claim_silenced("db1-Log")


def test_a_burst_waits_for_a_restart(site: Site) -> None:
    site.begin()
    site.stop()
    site.send("PROCESS_SERVICE_CHECK_RESULT;db1;Log;2;the first", *[f"{RESULT};0;fine"] * 20000, f"{RESULT};2;no tape",
              f"ACKNOWLEDGE_SVC_PROBLEM;{WEB};Nightly backup;1;1;0;ann;ordered")
    site.start()
    site.await_silenced(BACKUP)
    site.await_problem("the first")
    site.send(f"REMOVE_SVC_ACKNOWLEDGEMENT;{WEB};Nightly backup", f"{RESULT};2;no drive")
    site.await_problem("no drive")
    site.claim_silenced()
    runs = site.view(f"checks/{BACKUP}/{NODE}/Nightly-backup")["runs"]
    claim(runs == 20002, f"{runs} results have arrived")


def test_states_outlast_a_restart_unless_they_can_cause_actions(site: Site) -> None:
    def states() -> list[str]:
        return [site.view(f"checks/{name}")["observed"] for name in
                (f"{BACKUP}/{NODE}/Nightly-backup", "db1-Log/db1/Log", "node/n/job", "node/db1/host")]

    site.begin(site.mailbox() + 'checks : { job : { type = "passive"; scope = "node"; failover = false; }; };'
               'nodes : { n : { address = "127.0.0.3"; transport = "none"; checks = [ "job" ]; }; };')
    site.send(f"{RESULT};0;fine", "PROCESS_SERVICE_CHECK_RESULT;n;job;0;fine", "PROCESS_HOST_CHECK_RESULT;db1;0;up",
              "PROCESS_SERVICE_CHECK_RESULT;db1;Log;2;deadlock")
    site.await_message("deadlock")
    site.stop()
    site.start()
    wait_for(lambda: f"restored states, not {states()}", lambda: states()[:3] == ["ok", "critical", "ok"])
    claim(states()[3] != "ok", states())
    site.await_problem("deadlock")


def test_losses_are_reported(site: Site) -> None:
    site.begin()
    site.stop()
    site.send(*[f"{RESULT};0;{'x' * 50000}"] * 400, f"{RESULT};2;the newest")
    site.start()
    site.await_problem(r"command file: \d+ commands were lost")
    site.await_problem("the newest")
    site.stop()
    earlier = len(site.log())
    site.send("DISABLE_NOTIFICATIONS")
    wait_for_text("commands are waiting", lambda: site.log()[earlier:])
    site.reader.terminate()
    claim(site.reader.wait(HANG_S) == 1 and re.search("1 command was lost", site.log()), "the loss is not reported")


def test_a_large_group_is_silenced_wholly_or_not_at_all(site: Site) -> None:
    site.begin(objects="\n".join(["hostgroup: hostgroup_name all, members *",
                                  *(f"host: host_name h{i}, address 127.0.0.1" for i in range(1500))]))
    command = f"SCHEDULE_HOSTGROUP_HOST_DOWNTIME;all;{period()}"
    claim("there is room for 1024" in site.execute(*[command] * 5, status=1), "the limit is not reported")
    claim(len(site.silenced()) == 6000, len(site.silenced()))
    site.execute("DEL_DOWNTIME_BY_HOSTGROUP_NAME;all")
    site.claim_silenced()


if __name__ == "__main__":
    run_cases(globals(), each=Site)

"""Checks that are answered on the nodes, over the SSH sessions that are there for orders."""
import os

import gate
from lab import claim, stays, wait_for
from scenario import PATIENT, scenario

PROBE = "/run/node/probe"  # in the node's own folder
PACE = 'scope = "node"; failover = false; fall = 1; rise = 1; interval = "500ms"; timeout = "5s";'
CHECKS = f"""checks : {{
    own : {{ {PACE.replace("5s", "2s")} via = "ssh"; command = [ "{PROBE}", "$NODE$", "a  b", "'\\"`$$(id)", "*" ]; }};
    memory : {{ {PACE} type = "memory"; warning = "0:100"; critical = "~:101"; }};
    disk : {{ {PACE} type = "disk"; disks = [ "/", "/run/node" ]; inodes_critical = "~:101"; }};
    nginx : {{ {PACE} type = "process"; process = "nginx"; }};
    init : {{ {PACE} type = "file"; file = "/run/node/ready"; critical = "0:"; }};
    none : {{ {PACE} type = "file"; file = "/run/node/no such"; missing = "warning"; }};
    cpu : {{ {PACE} type = "load"; }};"""
NAMES = '"own", "memory", "disk", "nginx", "init", "none", "cpu"'
EDITS = (PATIENT, ("checks : {", CHECKS), ('checks = [ "ping", "load" ]', f"checks = [ {NAMES} ]"))


def behave(lab, n, commands):
    """What the plugin on the node does from now on."""
    path = lab.path(f"n{n}", "probe")
    with open(f"{path}.new", "w", encoding="utf-8") as file:
        file.write(f"#!/bin/sh\n{commands}\n")
    os.chmod(f"{path}.new", 0o755)
    os.rename(f"{path}.new", path)


def check_of(lab, n, name):
    for check in (lab.try_status() or {}).get("checks", []):
        if check["id"] == f"node/n{n}/{name}":
            return check
    return {"state": "", "output": ""}


def says(lab, n, name, state, text, seconds=20):
    def look():
        check = check_of(lab, n, name)
        return check["state"] == state and text in check["output"]
    wait_for(lambda: f"{state} '{text}' instead of {check_of(lab, n, name)}", look, seconds)


@scenario(edits=EDITS, settle=False, seconds=25)
def nodes_answer_checks(lab):
    """n1 has the address all the time, whatever its checks do."""
    for n in (1, 2):
        behave(lab, n, 'printf "PROBE OK -"; printf " [%s]" "$@"; echo " | n=1"')
    lab.start()
    says(lab, 1, "own", "ok", "PROBE OK - [n1] [a  b] ['\"`$(id)] [*]")
    says(lab, 1, "memory", "ok", "% of memory in use")
    says(lab, 1, "disk", "ok", "; /run/node is ")
    says(lab, 1, "nginx", "ok", "processes are called nginx")
    says(lab, 1, "init", "ok", "/run/node/ready was changed")
    says(lab, 1, "none", "warning", "there is no /run/node/no such")
    says(lab, 1, "cpu", "ok", "for each of")
    lab.settled()
    log = lab.journal()[-1]["index"]

    behave(lab, 1, "echo PROBE CRITICAL; echo second line; exit 2")
    says(lab, 1, "own", "critical", "PROBE CRITICAL")
    behave(lab, 1, "echo it begins; sleep 1000")
    says(lab, 1, "own", "critical", "no answer within 2s: it begins")
    says(lab, 1, "cpu", "ok", "for each of")
    behave(lab, 1, "echo FLOOD; yes | head -c 3000000; exit 1")
    says(lab, 1, "own", "warning", "FLOOD")
    behave(lab, 1, "kill -SEGV $$")
    says(lab, 1, "own", "unknown", "killed by a signal (SEGV)")
    behave(lab, 1, "echo oh >&2; exit 77")
    says(lab, 1, "own", "unknown", "exit status 77 is not one of 0 to 3: oh")
    behave(lab, 1, "echo fine")
    says(lab, 1, "own", "ok", "fine")

    lab.lab("break-service", 2)  # Otherwise Ephor could restart it between two runs of the check.
    says(lab, 2, "nginx", "critical", "0 processes are called nginx")
    lab.lab("cut", 2)
    says(lab, 2, "nginx", "unknown", "")
    says(lab, 2, "own", "unknown", "")
    lab.lab("heal", 2)
    lab.mend(2)
    says(lab, 2, "own", "ok", "PROBE OK - [n2]", 60)
    os.kill(lab.process("actor")["pid"], 9)
    wait_for("another actor", lambda: lab.process("actor")["restarts"] > 0)
    says(lab, 1, "own", "ok", "fine")
    lab.settled()
    touched = [line for line in lab.journal() if line["index"] > log and line["event"] == "vip"]
    claim(not touched, f"the address was not left alone: {touched}")


@scenario(edits=EDITS, settle=False, seconds=15)
def a_gate_lets_the_checks_of_its_file_run(lab):
    behave(lab, 1, "echo fine")
    lines = gate.gate(lab, 1)
    claim(len([line for line in lines if line.startswith("check ")]) == 7, f"{lines}")
    lab.start()
    says(lab, 1, "own", "ok", "fine")
    says(lab, 1, "none", "warning", "no such")
    own = [line for line in lines if line.startswith(f"check {PROBE}")][0]
    gate.write(lab, 1, "gate.conf", "\n".join(line for line in lines if line != own))
    says(lab, 1, "own", "unknown", f"this node's {gate.CONF} has no line: {own}")
    says(lab, 1, "cpu", "ok", "for each of")
    stays("it is refused", lambda: check_of(lab, 1, "own")["state"] == "unknown", 1)
    gate.write(lab, 1, "gate.conf", "\n".join(lines))
    says(lab, 1, "own", "ok", "fine")

"""Who is told: once, whoever leads, and again when it is over."""
import json
import os

from lab import HERE, Tool, claim, wait_for
from leading import another_leads
from scenario import scenario

MAILBOX = "10.77.0.50"  # the client's machine has the servers
PROGRAM = """#!/usr/bin/python3
import json, sys
said = json.load(sys.stdin)
items = {item["object"]: item["state"] for item in said["items"]}
with open(sys.argv[1], "a", encoding="utf-8") as file:
    file.write(json.dumps({"key": said["key"], "kind": said["kind"], "items": items}) + "\\n")
"""
RECEIVERS = """receivers : {
  program : { type = "command"; command = [ "%(dir)s/program", "%(dir)s/program.said" ]; %(when)s };
  mail : { type = "email"; server = "smtp://%(at)s:25"; to = [ "ops@example.org" ]; %(when)s };
  web : { type = "webhook"; url = "http://%(at)s/"; %(when)s };
};
"""
WHEN = 'after = "4s"; group_wait = "1s"; severity = "critical";'
NAMES = ("program", "mail", "web")


def open_mailboxes(lab):
    with open(lab.path("program"), "w", encoding="utf-8") as file:
        file.write(PROGRAM)
    os.chmod(lab.path("program"), 0o755)
    for name in NAMES:
        with open(lab.path(f"{name}.said"), "w", encoding="utf-8"):
            os.chmod(lab.path(f"{name}.said"), 0o666)  # the status process is nobody special
    lab.tools["receivers"] = Tool(["ip", "netns", "exec", lab.ns("cli"), "/usr/bin/python3",
                                   os.path.join(HERE, "receivers.py"), MAILBOX, lab.dir])
    lab.edit_all(("checks : {", RECEIVERS % {"dir": lab.dir, "at": MAILBOX, "when": WHEN} + "checks : {"))


def told(lab, name, kind):
    """What a receiver was told of, a name for each time."""
    with open(lab.path(f"{name}.said"), encoding="utf-8") as file:
        said = [json.loads(line) for line in file.read().split("\n")[:-1]]  # the last one may be half
    return [thing for message in said if message["kind"] == kind for thing in message["items"]]


@scenario(controllers=3, seconds=30, needs=("/usr/lib/python3/dist-packages/aiosmtpd",))
def told_once_while_the_leader_is_killed(lab):
    """The leader dies after the problem began and before it was told; the next one dies when it was. By mail,
    over HTTP and by a program: each is told once of the problem, and once that it is over."""
    cluster = lab.cluster
    open_mailboxes(lab)
    first = cluster.leader()
    first.ctl("config", "apply", "--yes")
    for node in (1, 2):  # nothing is left to move to
        lab.lab("break-service", node)
    wait_for("web is critical", lambda: any(
        s["name"] == "web" and s["state"] == "critical" for s in first.json("status")["services"]))
    first.kill()
    second = another_leads(cluster, first)
    first.start()
    for name in NAMES:
        wait_for(f"{name} is told", lambda n=name: "web" in told(lab, n, "problem"), 30)
        wait_for(f"the log has it of {name}", lambda n=name: any(
            line["object"] == n and "was notified: " in line["text"] for line in second.journal()))
    cluster.agree()
    second.kill()
    another_leads(cluster, second)
    for node in (1, 2):
        lab.mend(node)
    for name in NAMES:
        wait_for(f"{name} is told of its end", lambda n=name: "web" in told(lab, n, "recovery"), 40)
    for name in NAMES:
        for kind in ("problem", "recovery"):
            things = told(lab, name, kind)
            claim(len(things) == len(set(things)), f"{name} was told twice of a {kind}: {things}")


def subjects(lab):
    with open(lab.path("mail.said"), encoding="utf-8") as file:
        return [json.loads(line)["subject"] for line in file.read().split("\n")[:-1]]


@scenario(tier="slow", controllers=4, seconds=80, needs=("/usr/lib/python3/dist-packages/aiosmtpd",), patient=False,
          edits=[('interface = "eth0";', 'interface = "eth0"; lease = "keep";')])
def one_survivor_says_whether_services_work_without_a_quorum(lab):
    """Two of four controllers die. One of the others reports that, then the failure of the service, and after its own
    restart the recovery."""
    cluster = lab.cluster
    open_mailboxes(lab)
    cluster.leader().ctl("config", "apply", "--yes")
    cluster.agree()
    for name in ("c3", "c4"):
        cluster[name].kill()
    wait_for("c2 sees that web works", lambda: "all services still work" in cluster["c2"].json("status")["headline"])
    wait_for("a mail", lambda: subjects(lab), 45)
    lab.lab("stop-service", 1)
    wait_for("another mail", lambda: subjects(lab)[1:], 50)
    lab.lab("start-service", 1)
    cluster["c1"].stop()
    for name in ("c1", "c3", "c4"):
        cluster[name].start()
    wait_for("the recovery", lambda: subjects(lab)[2:], 30)
    expected = ("[CUT OFF] c1: all services still work;", "[CUT OFF] c1: web is down;", "[OK] c1: has a leader again")
    claim(all(map(str.startswith, subjects(lab), expected)), subjects(lab))

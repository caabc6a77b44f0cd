"""ephorctl stop and start, with a group of three whose commands record their order."""
import base64
import contextlib
import json
import os

from lab import claim, wait_for
from recovery import RESTART
from replicated import write
from scenario import HASTY, scenario

# part NAME VERB. The part "web" is nginx. The file NAME.VERB-fails makes that command fail.
PART = """#!/bin/sh
cd /run/node
[ ! -e $1.$2-fails ] || { echo "$1 is broken"; exit 1; }
[ $1 != web ] || ./nginx-ctl $2 || exit
if [ $2 = start ]; then [ -e $1.runs ] || echo "$2 $1" >>steps; : >$1.runs
elif [ -e $1.runs ]; then echo "$2 $1" >>steps; rm $1.runs; fi
"""
PAGER = """#!/bin/sh
{ tr -d '\\n'; echo; } >>"$0.said"
"""


def commands(name):
    return 'run = "active"; ' + " ".join(
        f'{verb} = [ "/run/node/part", "{name}", "{verb}" ];' for verb in ("start", "stop"))


def part(name, ties=""):
    return (f'{name} : {{ members = ( {{ node = "n1"; priority = 100; }}, {{ node = "n2"; priority = 50; }} ); '
            f'checks = [ "{name}" ]; {commands(name)} {ties} {HASTY} }};\n')


def check(name):
    return (f'{name} : {{ type = "plugin"; via = "ssh"; command = [ "/run/node/runs", "{name}" ]; '
            'interval = "500ms"; retry = "200ms"; };\n')


GROUP = ((RESTART, commands("web") + ' requires = [ "db" ]; together = "files";'),
         ("services : {", "services : {\n" + part("files") + part("db", 'requires = [ "files" ]; together = "files";')),
         ("checks : {", "checks : {\n" + check("files") + check("db")),
         ('name = "lab";', 'name = "lab"; roll : { commands = [ "true" ]; };'))


def read_lines(path):
    with contextlib.suppress(FileNotFoundError), open(path, encoding="utf-8") as f:
        return f.read().split("\n")[:-1]
    return []


def take_steps(lab):
    steps = read_lines(lab.path("n1", "steps"))
    write(lab, 1, "steps", "")
    return steps


def set_fault(lab, name, is_on):
    for n in (1, 2):
        if is_on:
            write(lab, n, name, "")
        else:
            os.unlink(lab.path(f"n{n}", name))


def await_message(lab, text):
    """Returns all messages so far."""
    wait_for(f"a person learns that {text}", lambda: text in "".join(read_lines(lab.path("pager.said"))), 40)
    return [json.loads(line) for line in read_lines(lab.path("pager.said"))]


def add_pager(lab):
    for name, text, mode in (("pager", PAGER, 0o755), ("pager.said", "", 0o666)):
        with open(lab.path(name), "w", encoding="utf-8") as f:
            f.write(text)
        os.chmod(lab.path(name), mode)
    lab.edit_all(("services : {", f'receivers : {{ pager : {{ type = "command"; command = [ "{lab.path("pager")}" ]; '
                                  'after = "1s"; group_wait = "1s"; }; };\nservices : {'))
    lab.ctl("config", "apply", "--yes", "--no-failures")


def stop_and_start(lab):
    asked = lab.ctl("stop", "files", check=False)
    claim(asked.returncode == 1 and {"files", "db", "web"} <= set(asked.stdout.split()), f"{asked}")
    claim(not take_steps(lab), "it has stopped without a confirmation")
    lab.ctl("stop", "files", "--yes", "--reason", "new disks")
    claim(take_steps(lab) == ["stop web", "stop db", "stop files"] and not lab.has_address(1), "wrong order")
    lab.kill()
    lab.start()
    lab.ctl("roll", "--run", "true", "--settle", "0s", "--yes", "--wait")
    status = lab.ctl("status").stdout
    claim("3 services are stopped on request" in status and "with files by root via ephorctl: new disks" in status,
          status)
    page = lab.page("/services/web")[1]
    claim("stopped with files by root via ephorctl: new disks" in page, page)
    claim(lab.page("/service/web")[0] == 503, "load balancers would send clients")
    claim('ephor_service_stopped{service="db"} 1' in lab.page("/metrics", headers={})[1], "the metric is missing")
    refused = lab.ctl("start", "web", check=False)
    claim(refused.returncode == 4 and "ephorctl start files" in refused.stderr, f"{refused}")
    claim(not take_steps(lab), "something has started")
    lab.ctl("start", "files")
    claim(take_steps(lab) == ["start files", "start db", "start web"] and lab.client() == "n1", "wrong order")


def use_page(lab, token):
    headers = {"Accept": "text/html", "Origin": f"http://127.0.0.1:{lab.port}",
               "Authorization": "Basic " + base64.b64encode(f":{token}".encode()).decode()}

    def shows(path, *texts, **options):
        page = lab.page(path, headers=headers, **options)[1]
        claim(all(text in page for text in texts), f"{path} lacks one of {texts}")

    shows("/services/db", "/actions/stop/db")
    shows("/actions/stop/db", "web would be stopped", 'name="what" value="stop"')
    shows("/act", "by ann via page: patch", data=b"what=stop&service=db&reason=patch&back=/services/db")
    wait_for("both have stopped", lambda: read_lines(lab.path("n1", "steps")) == ["stop web", "stop db"])
    shows("/services/web", "/actions/start/db")
    shows("/actions/start/db", "web would be ok and active on n1", 'name="what" value="start"')
    shows("/act", data=b"what=start&service=db&back=/services/db")
    wait_for("both have started", lambda: lab.status()["headline"] == "All services are up", 40)
    claim(take_steps(lab)[2:] == ["start db", "start web"], "wrong order")


@scenario(settings=HASTY, edits=GROUP, settle=False, patient=True, seconds=40)
def a_group_stays_stopped_without_an_alarm_unless_a_command_fails(lab):
    for n in (1, 2):
        write(lab, n, "part", PART, 0o755)
        write(lab, n, "runs", '#!/bin/sh\n[ -e /run/node/$1.runs ] || { echo stopped; exit 2; }\necho runs\n', 0o755)
        write(lab, n, "no-service", "")
        lab.lab("stop-service", n)
    lab.edit_all(("nodes : {", f'http : {{ tokens_file = "{lab.path("tokens")}"; }};\nnodes : {{'))
    token = lab.ctl("token", "new", "ann", "--role", "operate", "--out", lab.path("tokens")).stdout.strip()
    lab.start()
    wait_for("nothing is wrong", lambda: lab.status()["headline"] == "All services are up", 40)
    add_pager(lab)
    take_steps(lab)
    incidents = lab.ctl("report").stdout
    stop_and_start(lab)
    use_page(lab, token)
    claim(lab.ctl("report").stdout == incidents, lab.ctl("report").stdout)

    set_fault(lab, "db.stop-fails", True)
    failed = lab.ctl("stop", "files", "--yes", check=False)
    claim(failed.returncode == 1 and "db is broken" in failed.stderr, f"{failed}")
    messages = await_message(lab, "its stop has failed")
    claim([item["object"] for each in messages for item in each["items"]] == ["db"], f"{messages}")
    set_fault(lab, "db.stop-fails", False)
    lab.ctl("stop", "files", "--yes")
    claim(take_steps(lab) == ["stop web", "stop db", "stop files"], "wrong order")

    set_fault(lab, "files.start-fails", True)
    failed = lab.ctl("start", "files", check=False)
    claim(failed.returncode == 1 and "files is broken" in failed.stderr, f"{failed}")
    await_message(lab, "files is broken")

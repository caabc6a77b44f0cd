"""Recoveries, step by step: what is started once only, nodes that are switched off, resource agents,
addresses that are spread, services that belong together, hooks, and what is held back."""
import concurrent.futures
import contextlib
import os
import random
import subprocess
import tempfile
import time

from lab import TOP, claim, need, no_lapse, stays, wait_for
from scenario import HASTY, scenario

RESTART = 'restart = [ "/run/node/nginx-ctl", "restart" ];'
START_STOP = 'start = [ "/run/node/nginx-ctl", "start" ]; stop = [ "/run/node/nginx-ctl", "stop" ];'
ONCE = (RESTART, f'run = "active"; {START_STOP}')


def runs(lab, n):
    return f"n{n}: sshd up, nginx up" in lab.lab("status")


def await_standbys(lab):
    """A service is placed without waiting for members of a lower priority, to which it could not move yet."""
    wait_for("all standbys are fit", lambda: (services := lab.status()["services"]) and all(
        m["fit"] or m["active"] for s in services for m in s["members"]))


def start_once(lab):
    """Nobody but Ephor starts nginx."""
    for n in (1, 2):
        with open(lab.path(f"n{n}", "no-service"), "w", encoding="utf-8"):
            pass
        lab.lab("stop-service", n)
    lab.start()
    await_standbys(lab)
    wait_for("web runs on n1", lambda: lab.is_settled("n1") and lab.client() == "n1", 40)
    claim(not runs(lab, 2), "it runs on n2, too")


# ---------------------------------------------------------------- power

class Power:
    """The management controllers of both nodes: a simulated BMC each, which speaks IPMI over LAN and
    really takes their power, and that of the process in the file bmcN/controller.pid."""

    def __init__(self, lab):
        self.lab = lab
        self.processes = {}
        need("ipmi_sim", "ipmitool", "fence_ipmilan")
        with open(lab.path("bmc.secret"), "w", encoding="utf-8") as f:
            f.write("password=hush\n")
        os.chmod(lab.path("bmc.secret"), 0o600)

    def write(self, n):
        folder = self.lab.path(f"bmc{n}")
        os.makedirs(folder, exist_ok=True)
        with open(f"{folder}/control", "w", encoding="utf-8") as f:
            f.write(f"""#!/bin/sh
export LAB_PREFIX={self.lab.prefix}
power() {{ {TOP}/etc/lab/lab.sh power {n} "$1"; }}
case "$2 $3 $4" in
"get power "*) [ "$(power status)" = on ] && echo power:1 || echo power:0 ;;
"set power 0") power off; [ ! -e controller.pid ] || {{ kill -KILL "$(cat controller.pid)"; rm controller.pid; }} ;;
"set power 1") power on ;;
esac
""")
        os.chmod(f"{folder}/control", 0o755)
        with open(f"{folder}/lan.conf", "w", encoding="utf-8") as f:
            f.write(f"""name "n{n}"
set_working_mc 0x20
startlan 1
  addr 10.77.0.50 {9010 + n}
  priv_limit admin
  allowed_auths_admin md5
  guid 0000000000000000000000000000000{n}
endlan
chassis_control "{folder}/control 0x20"
user 2 true "ephor" "hush" admin 10 md5
""")
        with open(f"{folder}/commands", "w", encoding="utf-8") as f:
            f.write("mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\n"
                    "mc_enable 0x20\n")
        return folder

    def plug(self, n):
        folder = self.write(n)
        with open(f"{folder}/log", "w", encoding="utf-8") as log:
            self.processes[n] = subprocess.Popen(
                ["ip", "netns", "exec", self.lab.ns("cli"), "ipmi_sim", "-n", "-c", "lan.conf", "-f",
                 "commands", "-s", "state"], cwd=folder, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log)

    def close(self):
        for process in self.processes.values():
            process.kill()
            process.wait()


FENCES = ('services : {', 'fences : {\n' + "".join(
    f'''    bmc{n} : {{ agent = "fence_ipmilan"; secret = "@DIR@/bmc.secret"; timeout = "20s";
        options = [ "ip=10.77.0.50", "ipport={9010 + n}", "username=ephor", "lanplus=1", "cipher=3" ]; }};
''' for n in (1, 2)) + '};\nrecovery : { fence_after = "1s"; };\nservices : {')
FENCED = [FENCES] + [(f'"10.77.0.1{n}";', f'"10.77.0.1{n}"; fence = [ "bmc{n}" ];') for n in (1, 2)]


@scenario(tier="slow", settle=False, seconds=30, edits=(
    FENCES, ('"ipport=9012"', '"pcmk_host_argument=ipport", "pcmk_host_map=n1:9011;n2:9012"'),
    *((f'"10.77.0.1{n}";', f'"10.77.0.1{n}"; fence = [ "bmc1", "bmc2" ];') for n in (1, 2))))
def a_shared_device_switches_only_its_target_off(lab):
    """Both nodes list the BMC of n1 by mistake, and then a device with a map."""
    lab.edit_all(("@DIR@", lab.dir))
    with contextlib.closing(Power(lab)) as power:
        for n in (1, 2):
            power.plug(n)
        lab.start()
        wait_for("web is steady on n1", lambda: lab.is_settled("n1"), 40)
        lab.ctl("fence", "n2", "--yes")
        lab.in_journal("fence n2: is off: bmc2 switched it off", 60)
        claim([lab.lab("power", n, "status").strip() for n in (1, 2)] == ["on", "off"], "the wrong node is off")
        lab.ctl("recheck", "n1")
        wait_for("the mistake is reported", lambda: "controls one machine" in lab.ctl("status", check=False).stdout, 40)


@scenario(tier="sanitized", settings=HASTY, edits=(ONCE, *FENCED), settle=False, seconds=45)
def who_cannot_be_asked_is_switched_off_first(lab):
    """The fence agent fails while the BMC is away, and is asked again. Nothing starts before."""
    lab.edit_all(("@DIR@", lab.dir))
    power = Power(lab)
    try:
        start_once(lab)
        lab.lab("cut", 1)
        lab.in_journal("(hold|fence) n1: could not be switched off: bmc1:", 60)
        claim(runs(lab, 1) and not runs(lab, 2), "it was started before the other end was certain")
        claim("switched off" in lab.ctl("why", "web").stdout, lab.ctl("why", "web").stdout)
        power.plug(1)
        lab.in_journal("fence n1: is off: bmc1 switched it off", 60)
        wait_for("web is steady on n2", lambda: lab.is_settled("n2"), 20)
        lab.client_reaches("n2")
        claim(lab.lab("power", 1, "status").strip() == "off", "n1 is on")
        claim(lab.node("n1")["fence"] == "off", f"{lab.node('n1')}")
        lab.lab("heal", 1)
        lab.lab("power", 1, "on")
        lab.in_journal("fence n1: is back after it was off", 30)
        stays("the service stays", lambda: lab.is_settled("n2"), 2, no_lapse)
        claim(not runs(lab, 1), "it runs on both")
    finally:
        power.close()


@scenario(tier="slow", settings=HASTY, settle=False, seconds=60,
          edits=(ONCE, *FENCED, ('fence_after = "1s";', 'fence_after = "1s"; fences_max = 1;')))
def a_node_that_is_off_already_needs_no_budget(lab):
    lab.edit_all(("@DIR@", lab.dir))
    with contextlib.closing(Power(lab)) as power:
        for n in (1, 2):
            power.plug(n)
        start_once(lab)
        lab.lab("cut", 1)
        wait_for("web is steady on n2", lambda: lab.is_settled("n2"), 60)
        lab.lab("heal", 1)
        lab.lab("power", 1, "on")
        lab.in_journal("fence n1: is back after it was off", 30)
        lab.lab("power", 2, "off")
        lab.in_journal("n2: does not count for recovery.fences_max: bmc2 reports that it is off already", 60)
        lab.client_reaches("n1")


# ---------------------------------------------------------------- resource agents, slow scripts

OCF = (RESTART, 'agent = [ "ocf:heartbeat:nginx", "configfile=/run/node/nginx.conf" ];')


@scenario(tier="sanitized", settings=HASTY, edits=(OCF,), settle=False, seconds=30,
          needs=("/usr/lib/ocf/resource.d/heartbeat/nginx",))
def a_resource_agent_starts_and_stops_it(lab):
    """Debian's own, as it is, and nothing else. What it declines to do is not asked of it again."""
    start_once(lab)
    wait_for("it is watched by its agent", lambda: [
        c["output"] for c in lab.status()["checks"] if c["id"].endswith("/agent")] == [
            "running", "not running"])
    config = lab.path("n2", "nginx.conf")
    os.rename(config, config + ".away")
    lab.ctl("failover", "web", "--yes")
    lab.in_journal("web: n2 did not take over: exit 6: not configured: .*config", 30)
    lab.in_journal("ready web on n2: not ready to take over: not configured", 30)
    wait_for("web is steady on n1", lambda: lab.is_settled("n1"), 30)
    os.rename(config + ".away", config)
    lab.in_journal("ready web on n2: ready to take over", 30)
    lab.lab("kill-service", 1)
    lab.in_journal("web on n1: works again after the restart", 40)
    wait_for("n2 may be tried again", lambda: lab.status()["services"][0]["members"][1]["fit"], 30)
    lab.ctl("failover", "web", "--yes")
    wait_for("web is steady on n2", lambda: lab.is_settled("n2") and lab.client() == "n2", 30)
    claim(not runs(lab, 1), "it runs on both")


PROMOTABLE = [(RESTART, 'promotable = true; agent = [ "ocf:heartbeat:Stateful", "state=/run/node/role" ];'),
              ('checks = [ "http" ];', 'checks = [ "agent" ];'),
              ("checks : {", 'checks : { agent : { type = "agent"; interval = "2s"; };')]


@scenario(tier="sanitized", settings=HASTY, edits=PROMOTABLE, settle=False, seconds=40,
          needs=("/usr/lib/ocf/resource.d/heartbeat/Stateful",))
def a_resource_agent_promotes_it_where_it_is_active(lab):
    """Also when it was started anew there, which alone makes a standby."""
    def roles():
        found = []
        for n in (1, 2):
            with contextlib.suppress(FileNotFoundError), open(lab.path(f"n{n}", "role"), encoding="utf-8") as f:
                found.append(f.read().strip())
        return found

    def leads(n):
        return roles() == (["master", "slave"] if n == 1 else ["slave", "master"]) and lab.is_settled(f"n{n}")
    lab.start()
    wait_for("one of them leads", lambda: leads(1) or leads(2), 40)  # who answered first
    first = 1 if leads(1) else 2
    os.unlink(lab.path(f"n{first}", "role"))  # it died
    wait_for("it leads again", lambda: leads(first), 40)

    def set_role(n, role):
        with open(lab.path(f"n{n}", "role"), "w", encoding="utf-8") as f:
            f.write(role + "\n")

    def agents_say(text):
        return any(text in c["output"] for c in lab.status()["checks"] if c["id"].endswith("/agent"))
    set_role(3 - first, "master")  # somebody has promoted the other one as well
    lab.in_journal("although it is promoted on another node", 40)
    wait_for("it is demoted there", lambda: leads(first), 40)
    wait_for("all is well", lambda: not agents_say("though"), 40)
    set_role(first, "slave")  # and somebody has demoted this one
    wait_for("it leads once more", lambda: leads(first), 40)
    lab.ctl("failover", "web", "--yes")
    wait_for("the other leads", lambda: leads(3 - first), 30)


@scenario(tier="sanitized", settings=HASTY, edits=[*PROMOTABLE, ("priority = 50", "priority = 150")], settle=False,
          seconds=15, needs=("/usr/lib/ocf/resource.d/heartbeat/Stateful",))
def agent_reports_its_first_promotion_on_the_second_node(lab):
    """The report names that node, so the monitors go on and the role can move."""
    def outputs():
        return [c["output"] for c in lab.status()["checks"] if c["id"].endswith("/agent")]
    lab.start()
    wait_for("n2 leads", lambda: lab.is_settled("n2"), 40)
    wait_for("its monitor sees that", lambda: any("promoted" in text for text in outputs()))
    await_standbys(lab)
    lab.ctl("failover", "web", "--yes")
    wait_for("n1 leads", lambda: lab.is_settled("n1"), 30)


@scenario(tier="slow", settings=HASTY, edits=PROMOTABLE, settle=False, seconds=20,
          needs=("/usr/lib/ocf/resource.d/heartbeat/Stateful",))
def agent_without_a_score_is_not_promoted(lab):
    lab.start()
    await_standbys(lab)
    standby = 3 - int(wait_for("one of them leads", lambda: lab.is_settled(lab.active()) and lab.active())[1])
    lab.lab("on", standby, "sh", "-c", "echo - >/run/ephor/score.web")
    reason = f"withdrawn the promotion score of n{standby}"
    wait_for("the status says why", lambda: reason in lab.problems())
    refusal = lab.ctl("failover", "web", "--to", f"n{standby}", "--yes", check=False)
    claim(refusal.returncode != 0 and reason in refusal.stderr, f"{refusal}")
    os.unlink(lab.path(f"n{standby}", "role"))  # The restart sets a new score.
    await_standbys(lab)
    lab.ctl("failover", "web", "--yes")
    wait_for("the other leads", lambda: lab.is_settled(f"n{standby}"))


def write_script(lab, name, text):
    """Below /run/node on both nodes."""
    for n in (1, 2):
        path = lab.path(f"n{n}", name)
        with open(path, "w", encoding="utf-8") as f:
            f.write(f"#!/bin/sh\n{text}\n")
        os.chmod(path, 0o755)


SLOW = (RESTART, 'run = "active"; start = [ "/run/node/slow", "start" ]; '
        'stop : { command = [ "/run/node/slow", "stop" ]; timeout = "3s"; }; fencing = "auto";')


@scenario(settings=HASTY, edits=(SLOW,), settle=False, seconds=30)
def a_slow_stop_is_waited_for_and_a_hung_one_is_not_trusted(lab):
    write_script(lab, "slow", "[ $1 = start ] || sleep $(cat /run/node/pause); "
                              "exec /run/node/nginx-ctl $1")
    write_script(lab, "pause", "")

    def pause(n, seconds):
        with open(lab.path(f"n{n}", "pause"), "w", encoding="utf-8") as f:
            f.write(str(seconds))
    pause(1, 1.5)
    pause(2, 0)
    start_once(lab)
    pause(2, 30)
    lab.ctl("failover", "web", "--yes")
    wait_for("web is steady on n2", lambda: lab.is_settled("n2"), 20)
    claim(not runs(lab, 1), "it runs on both")
    lab.ctl("failover", "web", "--yes")
    lab.in_journal("hold web: not moved \\(rule 16\\): the stop on n2 is not confirmed", 20)
    claim(not runs(lab, 1), "it was started although it may still run")
    lab.lab("stop-service", 2)
    lab.in_journal("nothing is done \\(rule 16, stop-failed\\): it may still run on n2: stop it", 30)
    claim(not runs(lab, 1), "it was started although it may still run")
    claim(lab.ctl("switchover", "web", "--yes", check=False).returncode != 0, "--yes has declared it stopped")
    wait_for("it does as it is told, now that it was stopped by hand", lambda: lab.ctl(
        "failover", "web", "--to", "n1", "--yes", check=False).returncode == 0)
    wait_for("web is steady on n1", lambda: lab.is_settled("n1") and runs(lab, 1), 20)


BINDS = (RESTART, 'run = "active"; vips_first = true; start = [ "/run/node/bind", "start" ]; '
         'stop = [ "/run/node/bind", "stop" ]; fencing = "auto";')


@scenario(settings=HASTY, edits=(BINDS,), settle=False, seconds=30)
def what_binds_to_its_address_is_started_where_that_is(lab):
    write_script(lab, "bind", '[ $1 = stop ] || ip -o addr | grep -q " 10.77.0.100/" || '
                              '{ echo "no such address" >&2; exit 1; }\nexec /run/node/nginx-ctl $1')
    start_once(lab)
    lab.ctl("failover", "web", "--yes")
    wait_for("web is steady on n2", lambda: lab.is_settled("n2") and lab.client() == "n2", 20)
    claim(not runs(lab, 1), "it runs on both")
    claim("no such address" not in lab.ctl("journal").stdout, "it was started without its address")


DISK = (RESTART, 'run = "active"; start = [ "/run/node/with-disk", "start" ]; '
        'stop = [ "/run/node/with-disk", "stop" ];')


@scenario(settings=HASTY, edits=(DISK,), settle=False, seconds=30)
def a_disk_that_one_node_may_write_moves_with_its_service(lab):
    """A stand-in for DRBD: a second primary is refused."""
    folder = tempfile.TemporaryDirectory(dir="/tmp")  # All nodes see it, and no other run does.
    disk = f"{folder.name}/primary"
    write_script(lab, "with-disk", f"""here=/run/node/primary
if [ $1 = start ] && [ ! -e $here ]; then
    mkdir {disk} || {{ echo "the other node is primary" >&2; exit 1; }}
    touch $here
fi
/run/node/nginx-ctl $1 || exit
[ $1 = start ] || [ ! -e $here ] || {{ rm $here && rmdir {disk}; }}""")
    start_once(lab)
    claim(os.path.isdir(disk), "there is no primary")
    lab.ctl("failover", "web", "--yes")
    wait_for("web is steady on n2", lambda: lab.is_settled("n2") and lab.client() == "n2", 20)
    claim("the other node is primary" not in lab.ctl("journal").stdout, "both wanted to be primary")


@scenario(settings=HASTY, edits=(ONCE,), settle=False, seconds=30)
def what_runs_where_it_was_left_is_stopped_when_the_node_is_back(lab):
    """The operator was wrong: it runs on n1 all the time, which nobody reaches."""
    start_once(lab)
    lab.lab("cut", 1)
    lab.in_journal("nothing is done \\(rule 16, stop-failed\\): it may still run on n1", 30)
    lab.ctl("failover", "web", "--to", "n2", "--yes")
    wait_for("web is steady on n2", lambda: lab.is_settled("n2"), 20)
    claim(runs(lab, 1), "it was stopped on a node that nobody reaches")
    lab.lab("heal", 1)
    wait_for("it is stopped on n1", lambda: not runs(lab, 1), 30)
    lab.in_journal("outcome web: stop on n1: done")
    claim(lab.is_settled("n2") and runs(lab, 2), "it does not run on n2 any more")


# ---------------------------------------------------------------- active/active

SPREAD = [('web : { address = "10.77.0.100"; interface = "eth0"; };',
           'web : { address = "10.77.0.100"; interface = "eth0"; };\n'
           '    web2 : { address = "10.77.0.101"; interface = "eth0"; };'),
          ('vips = [ "web" ];', 'vips = [ "web", "web2" ]; active = "all"; hold_down = "1s";')]


def holders(lab):
    return {v["name"]: v["holder"] for v in lab.service()["vips"] if v["phase"] == "held"}


@scenario(tier="sanitized", edits=SPREAD, settle=False, seconds=30)
def addresses_are_spread_over_all_that_work(lab):
    lab.start()
    wait_for("each has one", lambda: sorted(holders(lab).values()) == ["n1", "n2"], 30)
    first = holders(lab)
    lab.lab("break-service", 1)
    wait_for("n2 has both", lambda: list(holders(lab).values()) == ["n2", "n2"], 30)
    stayed = next(vip for vip, node in first.items() if node == "n2")
    moved = [line for line in lab.journal() if line["event"] == "vip" and line["object"] == stayed]
    claim(not any("free" in line["text"] or "n1" in line["text"] for line in moved),
          f"an address moved that had no reason to: {moved}")
    lab.mend(1)
    wait_for("each has one again", lambda: sorted(holders(lab).values()) == ["n1", "n2"], 30)
    lab.in_journal("\\(rule 25, rebalance\\)")
    lab.ctl("maintenance", "n2", "--yes", "--reason", "new disk")
    wait_for("n1 has both", lambda: list(holders(lab).values()) == ["n1", "n1"], 20)


# ---------------------------------------------------------------- several services

TIED = [('services : {', '''services : {
    db : {
        members = ( { node = "n1"; priority = 100; }, { node = "n2"; priority = 50; } );
        checks = [ "ssh" ]; run = "active"; hold_down = "0s";
        start = [ "/run/node/note", "start", "db" ]; stop = [ "/run/node/note", "stop", "db" ];
    };
    app : {
        members = ( { node = "n1"; priority = 100; }, { node = "n2"; priority = 50; } );
        checks = [ "ssh" ]; run = "active"; hold_down = "0s"; requires = [ "db" ]; together = "db";
        start = [ "/run/node/note", "start", "app" ]; stop = [ "/run/node/note", "stop", "app" ];
    };'''), ('    ping : {', '    ssh : { type = "tcp"; port = 22; interval = "1s"; };\n    ping : {')]


def noted(lab):
    """What was started and stopped, in the order in which it was."""
    path = lab.path("noted")
    if not os.path.exists(path):
        return []
    with open(path, encoding="utf-8") as f:
        return f.read().split("\n")[:-1]


def noting_service(name, ties=""):
    commands = " ".join(f'{verb} = [ "/run/node/note", "{verb}", "{name}" ];' for verb in ("start", "stop", "restart"))
    return (f'{name} : {{ members = ( {{ node = "n1"; priority = 200; }}, {{ node = "n2"; }} );\n'
            f'checks = [ "runs" ]; run = "active"; {commands} {ties} }};\n')


DB_AND_APP = (
    ("services : {", "services : {" + noting_service("db") + noting_service("app", 'requires = [ "db" ];')),
    ('    ping : {', '    runs : { command = [ "/usr/bin/test", "-e", "/run/node/$SERVICE$.runs" ]; via = "ssh";\n'
                     '             exit_status = "script"; interval = "1s"; };\n    ping : {'))


@scenario(tier="slow", settle=False, seconds=10, edits=DB_AND_APP)
def a_switchover_waits_for_the_dependants(lab):
    """The check of the dependant passes only a while after its start."""
    def is_up(name):
        service = next(s for s in lab.status()["services"] if s["name"] == name)
        return service["phase"] == "steady" and service["active"]

    write_script(lab, "note", 'cd /run/node\n'
                 'case $1 in stop) rm -f $2.runs ;; *) (sleep 1; touch $2.runs) >/dev/null 2>&1 & esac')
    lab.start()
    wait_for("both run", lambda: is_up("db") and is_up("app"), 60)
    lab.ctl("switchover", "db", "--to", "n2", "--yes")
    claim(is_up("app"), "the command has ended before app ran again")


@scenario(tier="slow", controllers=3, settle=False, seconds=30, edits=DB_AND_APP)
def a_restart_stops_what_requires_it_first(lab):
    """The leader is lost during the first stop. A requested restart matches its forecast, even in a pause."""
    cycle = ["stop app", "restart db", "start app"]

    def await_steady(commands):
        wait_for("all is steady", lambda: len(noted(lab)) >= len(commands) and all(
            s["phase"] == "steady" and s["active"] == "n1"
            for s in lab.cluster.leader().json("status")["services"]), 60)
        claim(noted(lab) == commands, f"{noted(lab)}")

    os.symlink(lab.path("n1", "noted"), lab.path("noted"))
    write_script(lab, "note", 'cd /run/node; echo "$1 $2" >>noted\n'
                 'case $1 in stop) until [ -e go ] || [ ! -e $2.runs ]; do sleep 0.1; done; rm -f $2.runs ;;\n'
                 '*) touch $2.runs ;; esac')
    lab.cluster.form()
    await_steady(["start db", "start app"])
    os.remove(lab.path("n1", "db.runs"))
    wait_for("app is being stopped", lambda: "stop app" in noted(lab), 30)
    lab.cluster.leader().kill()
    write_script(lab, "go", "")
    await_steady(["start db", "start app", *cycle])
    lab.cluster.leader().ctl("pause", "--yes")
    forecast = lab.cluster.leader().ctl("restart", "db", "--yes").stdout
    claim("app: stop on n1: done" in forecast and "app: is active on n1" in forecast, forecast)
    await_steady(["start db", "start app", *cycle, *cycle])


@scenario(edits=TIED, settle=False, seconds=30)
def what_belongs_together_moves_in_order(lab):
    def all_are_steady_on(node):
        wait_for("no action is in progress", lambda: all(
            s["phase"] == "steady" and s["active"] == node for s in lab.status()["services"]))

    with open(lab.path("noted"), "w", encoding="utf-8"):
        pass
    for n in (1, 2):  # one file for both
        os.link(lab.path("noted"), lab.path(f"n{n}", "noted"))
    write_script(lab, "note", 'echo "$1 $2 on $(hostname)" >>/run/node/noted')
    lab.start()
    wait_for("both run", lambda: len(noted(lab)) == 4, 40)  # Its check cannot show that it does not run on n2.
    claim(noted(lab) == ["stop app on n2", "stop db on n2", "start db on n1", "start app on n1"], f"{noted(lab)}")
    await_standbys(lab)
    all_are_steady_on("n1")
    lab.ctl("maintenance", "n1", "--yes", "--reason", "new disk")
    wait_for("both moved", lambda: len(noted(lab)) == 8, 30)
    claim(noted(lab)[4:] == ["stop app on n1", "stop db on n1", "start db on n2", "start app on n2"],
          f"{noted(lab)}")
    lab.ctl("maintenance", "n1", "--off")
    lab.edit((' requires = [ "db" ];', ""))  # so that app goes on until db has arrived
    lab.reload()
    lab.in_journal("services.app.requires")
    await_standbys(lab)
    all_are_steady_on("n2")
    said = lab.ctl("switchover", "app", "--to", "n1", "--yes").stdout
    claim("app is active on n1" in said, said)
    wait_for("no action is in progress", lambda: all(s["phase"] == "steady" for s in lab.status()["services"]))
    said = lab.ctl("switchover", "db", "--to", "n2", "--yes").stdout
    claim(noted(lab)[-1] == "start app on n2", f"it did not wait for the follower: {said}")


# ---------------------------------------------------------------- restraint

@scenario(tier="sanitized", settings='mode = "observe";', settle=False, seconds=15)
def in_mode_observe_it_only_tells(lab):
    lab.start()
    lab.in_journal("decision web: would move it to n1")
    lab.lab("break-service", 1)
    lab.in_journal("would restart it")
    stays("nobody gets the address", lambda: not lab.has_address(1) and not lab.has_address(2), 2)
    claim(not runs(lab, 1), "it was restarted")


HOOKS = ('restart = [', 'before_move = [ "@DIR@/may-move" ]; after_move = [ "@DIR@/moved" ]; restart = [')


@scenario(settings=HASTY, edits=(HOOKS,), settle=False, seconds=25)
def a_hook_may_refuse_a_move_and_another_hears_of_it(lab):
    lab.edit(("@DIR@", lab.dir))
    out = lab.path("hooks")
    os.makedirs(out)
    os.chmod(out, 0o777)
    for name, text in (("may-move", f"test -e {out}/yes || {{ echo not now >&2; exit 1; }}"),
                       ("moved", f'echo "$EPHOR_SERVICE $EPHOR_FROM $EPHOR_TO $EPHOR_CAUSE $EPHOR_EPOCH" >{out}/said')):
        with open(lab.path(name), "w", encoding="utf-8") as f:
            f.write(f"#!/bin/sh\n{text}\n")
        os.chmod(lab.path(name), 0o755)
    lab.start()
    lab.in_journal("hold web: not moved to n1 \\(rule 30, hook\\): .*not now")
    with open(f"{out}/yes", "w", encoding="utf-8"):
        pass
    wait_for("somebody has it", lambda: lab.is_settled("n1") or lab.is_settled("n2"), 90)
    node = lab.active()
    wait_for("the other hook ran", lambda: os.path.exists(f"{out}/said") and os.path.getsize(f"{out}/said"))
    with open(f"{out}/said", encoding="utf-8") as f:
        *words, epoch = f.read().split()
    claim(words == ["web", node, "place"], "what the hook was told")
    claim(int(epoch) > 10 ** 12, f"the epoch {epoch} has no term")


@scenario(tier="slow", settings='flaps_max = 2; flaps_window = "1m"; restart_budget = 8;' + HASTY, seconds=30)
def a_flapping_member_is_told_and_better_than_none(lab):
    for _ in range(2):
        lab.lab("kill-service", 2)
        wait_for("n2 is down", lambda: lab.service()["members"][1]["state"] == "critical")
        wait_for("n2 works again", lambda: lab.service()["members"][1]["state"] == "ok")
    claim("it flaps: down 2 times" in lab.ctl("why", "web").stdout, "nobody tells that it flaps")
    lab.lab("break-service", 1)
    lab.client_reaches("n2")


@scenario(tier="slow", settings='hold_down = "0s";', seconds=20)
def when_nothing_is_left_it_says_so_and_goes_on_when_something_is(lab):
    lab.lab("break-service", 2)
    wait_for("n2 is down", lambda: lab.service()["members"][1]["state"] == "critical")
    lab.lab("break-service", 1)
    lab.in_journal("nothing is done \\(rule 5, no-candidate\\): no other member is fit, because check http", 40)
    lab.mend(2)
    lab.client_reaches("n2", 40)


THREE = [('"10.77.0.12"; checks = [ "ping", "load" ]; };',
          '"10.77.0.12"; checks = [ "ping", "load" ]; };\n    n3 : { address = "10.77.0.13"; };'),
         ('priority = 50; }', 'priority = 50; }, { node = "n3"; priority = 20; }')]


@scenario(settings=HASTY, edits=THREE, controllers=3, nodes=3, seconds=25)
def when_all_nodes_fail_at_once_it_looks_again_first(lab):
    """One cause, most likely, and nothing that a restart here and a move there would mend."""
    cluster = lab.cluster
    leader = cluster.leader()
    leader.ctl("pause")  # A failure that is reported before the others would use up that member's restart.
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda n: lab.lab("break-service", n), (1, 2, 3)))
    wait_for("all fail", lambda: all(m["state"] == "critical" for m in leader.json("status")["services"][0]["members"]))
    leader.ctl("resume")
    wait_for("the brake holds", lambda: any("rule 21, many-at-once" in line["text"]
                                            for line in leader.journal()), 20)
    claim("3 of 3 nodes failed at once" in leader.ctl("why", "web").stdout,
          leader.ctl("why", "web").stdout)
    for n in (1, 2, 3):
        lab.lab("mend-service", n)
    lab.lab("start-service", 1)  # it is over, then: the others are Ephor's business again
    wait_for("all work", lambda: all(m["state"] == "ok" for m in
                                     leader.json("status")["services"][0]["members"]), 30)
    wait_for("somebody has it", cluster.held_by, 30)


# ---------------------------------------------------------------- standbys that are not ready

def lack(lab, n, is_lacking):
    """The program with which the service is restarted there."""
    path = lab.path(f"n{n}", "again")
    with open(path, "w", encoding="utf-8") as f:
        f.write('#!/bin/sh\nexec /run/node/nginx-ctl "$@"\n')
    os.chmod(path, 0o644 if is_lacking else 0o755)


# Long leases: how fast a busy machine answers has nothing to do with who is ready.
@scenario(tier="slow", settings=HASTY, nodes=3, settle=False, seconds=40, patient=True, edits=(
    *THREE, (RESTART, 'restart = [ "/run/node/again", "restart" ];')))
def a_standby_that_is_not_ready_is_told_and_chosen_last(lab):
    for n in (1, 2, 3):
        lack(lab, n, n > 1)
    lab.start()
    lab.settled()
    lab.in_journal("ready web on n2: not ready to take over: root may not run /run/node/again", 30)
    lab.in_journal("ready web on n3: not ready", 30)
    told = lab.ctl("status").stdout
    claim("web: no standby is ready; on n2, root may not run /run/node/again" in told, told)
    lack(lab, 3, False)
    lab.in_journal("ready web on n3: ready to take over", 30)
    claim("no standby is ready" not in lab.ctl("status").stdout, lab.ctl("status").stdout)
    lab.ctl("failover", "web", "--yes")
    wait_for("it goes to the one that is ready", lambda: lab.is_settled("n3"), 30)
    lab.client_reaches("n3")
    lack(lab, 2, False)
    lab.in_journal("ready web on n2: ready to take over", 30)


# ---------------------------------------------------------------- the leader dies on the way

STEPS = ("preparing", "clearing", "stopping", "starting", "verifying", "some", "some")  # others last for milliseconds
PAUSE = '[ "sh", "-c", "sleep 0.6; /run/node/nginx-ctl $0", "%s" ]'
SLOWLY = (RESTART, f'run = "active"; start = {PAUSE % "start"}; stop = {PAUSE % "stop"}; '
          'before_move = [ "/bin/sleep", "0.6" ]; after_move = [ "/bin/sleep", "0.6" ]; awaited_hooks = "both"; };\n'
          '    user : { members = ( { node = "n1"; }, { node = "n2"; } ); checks = [ "http" ]; run = "active"; '
          'start = [ "/bin/true" ]; stop = [ "/bin/sleep", "0.6" ]; requires = [ "web" ];')


@scenario(tier="slow", settings=HASTY, edits=(SLOWLY,), controllers=3, settle=False, seconds=90)
def a_move_outlives_its_leader_at_each_step(lab):
    """Whoever leads next goes on where it stands; nothing is done twice, and never on both nodes."""
    cluster = lab.cluster
    lab.lab("stop-service", 2)
    cluster.form()
    cluster.service_is("n1")
    cluster.all_show_service_on("n1")
    for step in STEPS:
        leader, on = cluster.leader(), int(wait_for("somebody has it", cluster.held_by, 30)[1])
        wait_for("what requires it is there", lambda c=leader: c.json("status")["services"][1]["phase"] == "steady" and
                 c.json("status")["services"][1]["active"], 30)
        leader.ctl("failover", "web", "--to", f"n{3 - on}", "--yes")

        def is_there(controller=leader, wanted=step):
            return controller.json("status")["services"][0]["phase"] == wanted
        if step == "some":
            time.sleep(random.uniform(1.3, 2.2))  # about when addresses move
        else:
            wait_for(f"it is {step}", is_there, every=0.02)
        leader.kill()
        cluster.service_is(f"n{3 - on}", 40)
        claim(runs(lab, 3 - on) and not runs(lab, on), f"{step}: {lab.lab('status')}")
        leader.start()
        wait_for(f"{leader.name} is back", lambda c=leader: c.log_index() > 0)
    begun = [line for line in cluster.leader().journal() if (line["event"], line["object"]) == ("decision", "web")]
    claim(len(begun) == 1 + len(STEPS), f"moved otherwise than asked: {begun}")
    lab.client_reaches(wait_for("somebody has it", cluster.held_by, 30))


@scenario(tier="slow", settings=HASTY, edits=(ONCE, *FENCED), controllers=3, settle=False, seconds=50)
def a_node_is_switched_off_though_the_leader_dies(lab):
    """While it tries: its devices do not answer yet. The next one goes on, and nothing starts before."""
    lab.edit_all(("@DIR@", lab.dir))
    cluster, power = lab.cluster, Power(lab)
    try:
        lab.lab("stop-service", 2)
        cluster.form()
        cluster.service_is("n1")
        leader = cluster.leader()
        lab.lab("cut", 1)
        wait_for("n1 has to be off first", lambda: leader.json("status")["services"][0]["phase"] == "fencing", 40)
        leader.kill()
        cluster.leader()
        claim(not runs(lab, 2), "it was started before the other end was certain")
        power.plug(1)
        cluster.service_is("n2", 90)
        claim(lab.lab("power", 1, "status").strip() == "off", "n1 is on")
        leader.start()
        wait_for(f"{leader.name} is back", lambda: leader.log_index() > 0)
    finally:
        power.close()

"""Rolling maintenance: ephorctl roll on nodes that really go down, and come back with a new boot id."""
import json
import os
import subprocess
import threading

from gate import write
from lab import VIP, LocalConnection, Tool, ask, claim, claim_released, wait_for
from recovery import ONCE, start_once
from recovery import runs as nginx_runs
from scenario import HASTY, scenario

# Odd nodes return at once and go down a moment later; even ones go down in the middle of the command.
REBOOT = """#!/bin/sh
echo "$(cat /proc/sys/kernel/random/boot_id)" >>/run/node/runs
: >/run/node/reboot-wanted
case $(hostname) in *[02468]) exec sleep 600 ;; esac
"""
UPGRADE = """#!/bin/sh
echo run >>/run/node/runs
echo "unpacking <nginx>"
until [ -e /run/node/go-on ]; do sleep 0.05; done
[ ! -e /run/node/full ] || { echo "E: disk full" >&2; exit 100; }
"""
ALLOW = ('name = "lab";', 'name = "lab"; roll : { commands = [ "/run/node/upgrade", "/run/node/reboot" ]; };')


class Power(threading.Thread):
    """Reboots each node that asks for it, with the controller that runs there."""

    def __init__(self, lab, count, controllers=None):
        super().__init__(daemon=True)
        self.lab, self.count, self.controllers = lab, count, controllers or {}
        self.is_ending = threading.Event()
        self.leaders_lost = []
        self.error = None
        for n in range(1, count + 1):
            write(lab, n, "reboot", REBOOT, 0o755)
        self.start()

    def reboot(self, n):
        controller = self.controllers.get(n)
        if controller is not None:
            if controller.leads():
                self.leaders_lost.append(controller.name)
            controller.kill()
        os.unlink(self.lab.path(f"n{n}", "reboot-wanted"))
        self.lab.power_cycle(n)
        if controller is not None:
            start_on(controller, n)

    def run(self):
        try:
            while not self.is_ending.wait(0.05):
                for n in range(1, self.count + 1):
                    if os.path.exists(self.lab.path(f"n{n}", "reboot-wanted")):
                        self.reboot(n)
        except Exception as e:  # pylint: disable=broad-except  for the thread of the scenario
            self.error = e

    def end(self):
        self.is_ending.set()
        self.join()
        if self.error is not None:
            raise self.error


def start_on(controller, n):
    """With the boot id of node n, as on one machine."""
    lab = controller.lab
    write(lab, n, "ephord", f"""#!/bin/sh
exec unshare --mount sh -c 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"' \\
    {lab.path(f"n{n}", "boot_id")} {controller.env.get("EPHORD", lab.env["EPHORD"])} "$@"
""", 0o755)
    controller.start(EPHORD=lab.path(f"n{n}", "ephord"))


def runs(lab, n):
    path = lab.path(f"n{n}", "runs")
    if not os.path.exists(path):
        return []
    with open(path, encoding="utf-8") as f:
        return f.read().split()


def boot_id(lab, n):
    with open(lab.path(f"n{n}", "boot_id"), encoding="utf-8") as f:
        return f.read().strip()


def roll_of(home):
    return (ask(os.path.join(home, "ctl.sock"), "roll") or {}).get("roll") or {"state": "", "done": 0, "nodes": []}


@scenario(settings=HASTY,
          edits=[ALLOW, ('address = "10.77.0.12";', 'address = "10.77.0.12"; labels = { os = "new"; };')],
          patient=True, seconds=10)
def a_roll_survives_a_lost_session_and_stops_at_a_failure(lab):
    for n in (1, 2):
        write(lab, n, "upgrade", UPGRADE, 0o755)
    refused = lab.ctl("roll", "--run", "id", "--yes", check=False)
    claim(refused.returncode == 4 and "roll.commands" in refused.stderr, f"{refused}")
    preview = lab.ctl("roll", "--run", "/run/node/upgrade", "--except", "os=new", "--dry-run").stdout
    claim("n1\n    moves away: web (and back)" in preview and "n2" not in preview, preview)
    claim(roll_of(lab.dir)["state"] == "", "the preview started a roll")

    lab.ctl("roll", "--run", "/run/node/upgrade", "--settle", "0s", "--yes")
    wait_for("the command runs on n1", lambda: runs(lab, 1))
    claim(lab.is_settled("n2"), "n1 was not drained")
    wait_for("its output is on the page", lambda: "unpacking &lt;nginx&gt;" in lab.page("/")[1])
    lab.kill()
    write(lab, 1, "go-on", "")
    write(lab, 2, "go-on", "")
    write(lab, 2, "full", "")
    lab.start()
    done = lab.ctl("roll", "status", "--wait", check=False)
    claim(done.returncode == 1 and "failed on n2 with exit status 100: E: disk full" in done.stdout and
          "    unpacking <nginx>" in done.stdout, f"{done}")
    claim(lab.is_settled("n1") and lab.node("n2")["maintenance"], "n1 is not back, or n2 is")
    claim("roll: " in lab.problems(), lab.problems())
    lab.ctl("roll", "resume", "--wait")
    claim(runs(lab, 1) == ["run"] and runs(lab, 2) == ["run"], "a command ran twice")

    power = Power(lab, 2)
    lab.ctl("roll", "--run", "/run/node/reboot", "--reboot", "--settle", "0s", "--yes", "--wait", "os=new")
    power.end()
    claim(len(runs(lab, 2)) == 2 and runs(lab, 2)[1] != boot_id(lab, 2), "n2 did not reboot once")
    claim(not lab.node("n2")["maintenance"], "n2 is still in maintenance")
    lab.in_journal("operator root via ephorctl: roll command: /run/node/reboot")


def post_failover(lab, **fields):
    """The HTTP status and the body of the answer."""
    connection = LocalConnection(os.path.join(lab.dir, "ctl.sock"))
    try:
        connection.request("POST", "/api/v1/failover", json.dumps({"service": "web", **fields}))
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


@scenario(settings=HASTY, edits=[ALLOW, ONCE], settle=False, patient=True, seconds=15)
def only_a_person_declares_a_service_stopped(lab):
    """The node that took over is lost during the command, and goes on running the service."""
    write(lab, 1, "upgrade", UPGRADE, 0o755)
    start_once(lab)
    lab.ctl("roll", "--run", "/run/node/upgrade", "--settle", "0s", "--yes", "n1")
    wait_for("the command runs on n1", lambda: runs(lab, 1))
    lab.lab("cut", 2)
    wait_for("n2 is unreachable", lambda: lab.service()["unconfirmed_stop"] == "n2")
    write(lab, 1, "go-on", "")
    wait_for("the roll waits", lambda: "web cannot be stopped on n2" in lab.ctl("roll", "status").stdout)
    for command in ("switchover", "failback"):
        refused = lab.ctl(command, "web", "--yes", check=False)
        claim(refused.returncode == 4 and "web may still run on n2" in refused.stderr, f"{refused}")
    for fields in ({"stopped": False}, {"reason": "drill"}):
        status, text = post_failover(lab, **fields)
        claim(status == 409 and "web may still run on n2" in text, text)
    preview = lab.ctl("failover", "web", check=False).stdout
    claim("the stop on n2 is skipped" in preview and "it will be active on two nodes" in preview, preview)
    claim(nginx_runs(lab, 2) and not nginx_runs(lab, 1), "it was started although it still runs")

    lab.lab("stop-service", 2)
    claim(post_failover(lab)[0] == 200, "without the field, the request no longer declares it stopped")
    lab.in_journal("the stop on n2 is skipped: declared stopped by root")
    wait_for("the roll ends", lambda: roll_of(lab.dir)["state"] == "finished", 30)
    claim(lab.is_settled("n1") and nginx_runs(lab, 1), "web is not back")


# ---------------------------------------------------------------- ten nodes

HOMES = {"web": (1, VIP), "shop": (5, "10.77.0.101"), "mail": (10, "10.77.0.102")}
HOSTS = {2: "c1", 4: "c2", 9: "c3"}


def configure_ten_nodes(lab):
    def members(first):
        return ", ".join(f'{{ node = "n{n}"; priority = {100 - (n - first) % 10}; }}' for n in range(1, 11))
    policy = ALLOW[1].replace(ALLOW[0], "") + "\nnodes : {\n"
    policy += "".join(f'n{n} : {{ address = "10.77.0.1{n}"; }};\n' for n in range(1, 11))
    policy += """};
checks : { http : { type = "http"; url = "http://$ADDRESS$/"; interval = "1s"; timeout = "1s"; retry = "300ms"; }; };
vips : {\n"""
    policy += "".join(f'{s} : {{ address = "{a}"; interface = "eth0"; lease = "3s"; }};\n'
                      for s, (_, a) in HOMES.items())
    policy += "};\nservices : {\n"
    policy += "".join(f'{s} : {{ members = ( {members(n)} ); checks = [ "http" ]; vips = [ "{s}" ]; }};\n'
                      for s, (n, _) in HOMES.items())
    for controller in lab.cluster.all:
        path = os.path.join(controller.home, "ephor.conf")
        with open(path, encoding="utf-8") as f:
            head = f.read().split("nodes : {")[0]
        with open(path, "w", encoding="utf-8") as f:
            f.write(head + policy + "};\n")


def all_are_home(cluster):
    status = cluster.leader().json("status")
    return status.get("state") == "ok" and \
        all(s["active"] == f"n{HOMES[s['name']][0]}" and s["phase"] == "steady" for s in status["services"])


def longest_outage_ms(lab, work):
    """For clients that connect to each address every 2 ms."""
    clients = [subprocess.Popen(["ip", "netns", "exec", lab.ns("cli"), os.path.join(lab.build, "tests/tools/vippoll"),
                                 address, "80"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
               for _, address in HOMES.values()]
    work()
    totals = [json.loads(client.communicate(timeout=20)[0].splitlines()[-1]) for client in clients]
    claim(all(t["succeeded"] > 100 for t in totals), f"a client got no answers: {totals}")
    return max(max(t["longest_outage_ms"], t["silent_ms"]) for t in totals)


@scenario(tier="slow", alone=True, controllers=3, nodes=10, settle=False, patient=False, seconds=90)
def ten_nodes_are_rolled_with_reboots(lab):
    cluster = lab.cluster
    configure_ten_nodes(lab)
    cluster.form()
    for n, name in HOSTS.items():
        cluster[name].stop()
        start_on(cluster[name], n)
        wait_for(f"{name} votes", lambda c=name: cluster[c].log_index() > 0 and cluster.is_voter(c), 30)
    wait_for("all services are at home", lambda: all_are_home(cluster), 60)
    for service, (_, address) in list(HOMES.items())[1:]:
        lab.tools[service] = Tool([os.path.join(lab.build, "tests/tools/vipwatch"), address,
                                   *(f"n{n}=/run/netns/{lab.ns(f'n{n}')}" for n in range(1, 11))])

    def switch_over():
        for service in [*HOMES] * 3:
            cluster.leader().ctl("switchover", service, "--yes")
            cluster.leader().ctl("failback", service, "--yes")

    def progress():
        return max((roll_of(c.home) for c in cluster.running()), key=lambda roll: roll["done"])

    def is_half_way():
        roll = progress()
        claim(roll["state"] in ("running", ""), f"{roll}")
        return roll["done"] >= 5 and any(n["phase"] in ("rebooting", "verifying") and int(n["name"][1:]) not in HOSTS
                                         for n in roll["nodes"])

    def roll():
        preview = cluster.leader().ctl("roll", "--run", "/run/node/reboot", "--reboot", "--settle", "2s",
                                       "--yes").stdout
        claim(preview.count("runs controller") == 3 and "the leader hands over" in preview, preview)
        wait_for("half of the nodes are done", is_half_way, 240, 0.1)
        victim = cluster.leader()
        victim.kill()
        cluster.leader()
        start_on(victim, next(n for n, name in HOSTS.items() if name == victim.name))
        wait_for("the roll ends", lambda: progress()["state"] in ("finished", "stopped"), 240, 0.5)

    switchover_ms = longest_outage_ms(lab, switch_over)
    before = [boot_id(lab, n) for n in range(1, 11)]
    power = Power(lab, 10, {n: cluster[name] for n, name in HOSTS.items()})
    roll_ms = longest_outage_ms(lab, roll)
    power.end()
    claim(progress()["state"] == "finished" and progress()["done"] == 10, f"{progress()}")
    for n in range(1, 11):
        claim(runs(lab, n) == [before[n - 1]] != [boot_id(lab, n)], f"n{n} ran it under {runs(lab, n)}")
    claim(not power.leaders_lost, f"rebooted while it led: {power.leaders_lost}")
    wait_for("all services are back", lambda: all_are_home(cluster))
    for service in list(HOMES)[1:]:
        claim(lab.tools.pop(service).end()[1]["both_ms"] == 0, f"{service} was on two nodes")
    print(f"longest outage {roll_ms:.0f} ms; of 18 switchovers {switchover_ms:.0f} ms", end="")
    claim_released(cluster.leader().journal())

"""The operations and faults of the system test, and the plans that seeds make of them.

An operation is a function. A fault is a generator: it yields a Fault once it has begun, and continues when the plan
repairs it. Targets are chosen when the step runs, mostly among the machines that matter at that moment.
"""
import contextlib
import dataclasses
import html
import inspect
import json
import re
import time
import urllib.parse

from lab import Failed, LocalConnection, claim, wait_for
from machines import Machine

STEPS = {}
ROLL = ("roll", "--reboot", "--run", "reboot", "--settle", "3s", "--yes", "role=server")


@dataclasses.dataclass
class Fault:
    machine: Machine = None  # which cannot run services
    stops: tuple = ()  # services that no machine can run
    is_problem: bool = True
    blocks_moves: bool = False  # No machine can take over.
    cut_links: int = 0  # between controllers that both run


def step(weight, needs_all_machines=False):
    """Steps that need all machines exclude each other: with two machines out, nothing is promised."""
    def add(function):
        function.weight, function.needs_all_machines = weight, needs_all_machines
        STEPS[function.__name__.rstrip("_").replace("_", "-")] = function
        return function
    return add


def make_plan(random, length, choice=STEPS):
    """Words: the name of a step, or "repair:NAME". After a "+", the next step follows before the site has settled."""
    plan, lasting = [], []
    while len(plan) + len(lasting) < length:
        if lasting and random.random() < 0.35:
            plan.append(f"repair:{lasting.pop(random.randrange(len(lasting)))}")
            continue
        is_whole = not any(STEPS[name].needs_all_machines for name in lasting)
        names = [name for name in choice if name not in lasting and (is_whole or not STEPS[name].needs_all_machines)]
        plan += random.choices(names, [STEPS[name].weight for name in names])
        if inspect.isgeneratorfunction(STEPS[plan[-1]]):
            lasting.append(plan[-1])
    plan += [f"repair:{name}" for name in lasting]
    for i, following in enumerate(plan[1:]):
        if following in STEPS and not STEPS[following].needs_all_machines and random.random() < 0.3:
            plan[i] += "+"
    return plan


class Operator:
    """Carries out a plan."""

    def __init__(self, site, judge, random):
        self.site, self.judge, self.random = site, judge, random
        self.repairs = {}
        self.hardened = set()

    def carry_out(self, word):
        self.site.timeline.add(f"======== {word}")
        name = word.rstrip("+").removeprefix("repair:")
        if word.startswith("repair:"):
            self.repair(name)
        else:
            self.begin(name)
        if not word.endswith("+"):
            self.judge.settle()

    def begin(self, name, *targets):
        if (repair := STEPS[name](self, *targets)) is not None:
            self.judge.faults[name] = next(repair)
            self.repairs[name] = repair

    def repair(self, name):
        del self.judge.faults[name]
        next(self.repairs.pop(name), None)

    def note(self, text):
        self.site.timeline.add(f"> {text}")

    def any_machine(self):
        return self.random.choice(self.judge.present())

    def important_machine(self):
        role = self.random.choice(("db", "web", "books", "leader", "any"))
        name = (self.judge.status()["cluster"]["leader"] if role == "leader" else
                next((client.holder() for client in self.site.clients if client.service == role), None))
        return next((m for m in self.site.machines if m.name == name), self.any_machine())

    def run(self, machine, *command):
        self.note(f"{machine.name}: {' '.join(command)}")
        return machine.run(*command)

    def ctl(self, *words, machine=None, user="root"):
        """An operator waits for a leader, and for nothing else."""
        machine = machine or self.any_machine()
        self.site.wait_until_linked(machine)
        return self.run(machine, *(("runuser", "-u", user, "--") if user != "root" else ()), "ephorctl", *words)

    def afterwards(self, function):
        self.judge.pending.append(function)

    def refused(self, *words):
        """Returns what the operator reads. A preview that predicts the refusal is on standard output."""
        machine = self.any_machine()
        self.site.wait_until_linked(machine)
        done = machine.attempt("ephorctl", *words)
        message = " ".join(f"{done.stdout} {done.stderr}".split())
        self.note(f"{machine.name}: ephorctl {' '.join(words)}: {message}")
        claim(done.returncode != 0, f"it was not refused: {done}")
        return message

    def simulate(self, option, machine):
        return json.loads(self.ctl("simulate", option, machine.name, "--json"))

    def predict(self, forecast, machine):
        self.afterwards(lambda: machine.name in self.out_of_service() and self.judge.expect_forecast(forecast, machine))

    def out_of_service(self):
        return [fault.machine.name for fault in self.judge.faults.values() if fault.machine]

    @contextlib.contextmanager
    def excused(self, machines, *args, **options):
        """From now until the site has settled after the block."""
        excuse = self.judge.excuse(machines, *args, **options)
        yield
        self.afterwards(excuse.close)

    @contextlib.contextmanager
    def restarting(self, machine):
        """The manual says to continue when the controller is linked to the others again. One of a pair that
        restarts between the loss of the other machine and its takeover would need a person."""
        if self.site.is_pair:
            self.site.wait_until_linked(machine)
        yield
        self.site.wait_until_linked(machine)

    @contextlib.contextmanager
    def losing(self, machine, may_fence=True):
        """Afterwards the operator switches the machine on, in case it was fenced. A fence that began while it was
        away can also take effect after it has booted."""
        def is_back():
            machine.power_on()
            status = machine.has_booted() and self.site.ask(machine, "status?consistent=1")
            return status and all(node["fence"] != "running" for node in status["nodes"]
                                  if node["name"] == machine.name)
        commits = self.judge.excuse_clients(self.site.machines, self.judge.clients_of_both(), may_fence=False)
        with self.excused([machine], may_fence=may_fence):
            self.judge.away.add(machine)
            yield
            machine.power_on()
            self.judge.away.remove(machine)
            wait_for(f"{machine.name} has booted and follows a leader", is_back, 180, 0.25)
        self.afterwards(commits.close)


# ---------------------------------------------------------------- Ephor itself

@step(4)
def reload(op):
    op.run(op.any_machine(), "systemctl", "reload", "ephor")


@step(1)
def reload_typo(op):
    """A file that the daemon rejects fails the reload, and changes nothing."""
    machine = op.any_machine()
    typo = op.random.choice(('nodse : { };', 'http : { listen = [ "127.0.0.1:7999" ]; };'))
    machine.write("/etc/ephor/ephor.conf", f"{typo}\n", append=True)
    op.note(f"{machine.name}: reload with {typo}")
    claim(machine.attempt("systemctl", "reload", "ephor").returncode != 0, "the reload of a rejected file succeeded")
    op.site.write_configuration([machine])
    op.run(machine, "systemctl", "reload", "ephor")


@step(3)
def restart(op):
    machine = op.any_machine()
    with op.restarting(machine):
        op.run(machine, "systemctl", "restart", "ephor")


@step(2)
def upgrade(op):
    for machine in op.random.sample(op.judge.present(), len(op.judge.present())):
        with op.restarting(machine):
            op.note(f"{machine.name}: apt-get install")
            op.site.install_package(machine, op.site.args.packages)


@step(3)
def apply(op):
    op.site.revisions.append(max(op.site.revisions) + 1)
    op.site.write_configuration(op.site.machines)
    op.ctl("config", "apply", "--yes")


@step(2)
def rollback(op):
    apply(op)
    op.ctl("config", "rollback", "--yes")
    op.site.revisions.pop()
    op.site.write_configuration(op.site.machines)
    for machine in op.judge.present():
        op.run(machine, "systemctl", "reload", "ephor")  # otherwise they notice their files within a minute


@step(1)
def spare_node(op):
    """A node is added in the file of one machine. All controllers learn its label, and it is removed again."""
    machine = op.any_machine()
    node = 'spare : { address = "spare.invalid"; transport = "none"; labels : { rack = "r12"; }; };'
    text = re.sub(r"^(nodes : {.*?)^};", rf"\1{node}\n}};", op.site.configuration(), count=1, flags=re.M | re.S)
    machine.write("/etc/ephor/ephor.conf", text)
    op.site.wait_until_linked(machine)
    op.run(machine, "ephorctl", "config", "apply", "--yes")
    for other in op.judge.present():
        wait_for(f"{other.name} has the label", lambda m=other: "r12" in m.attempt("ephorctl", "config", "show").stdout)
    op.site.write_configuration([machine])
    op.run(machine, "ephorctl", "config", "apply", "--yes")


@step(1)
def wrong_login(op):
    """A login that does not work is refused before it replaces the one that does."""
    machine = op.any_machine()
    op.site.wait_until_linked(machine)
    text = re.sub(r"^ssh : .*", "", op.site.configuration(), flags=re.MULTILINE)
    machine.write("/etc/ephor/ephor.conf", text + 'ssh : { user = "deploy"; };\n')
    op.note(f"{machine.name}: config apply with a user that does not exist")
    done = machine.attempt("ephorctl", "config", "apply", "--yes")
    claim(done.returncode != 0 and "deploy" in done.stderr, f"it was not refused with its cause: {done}")
    op.site.write_configuration([machine])


@step(2)
def renew(op):
    key = op.site.machines[0].read("/etc/ephor/cluster/ca.key")
    for machine in op.judge.present():
        op.note(f"{machine.name}: ephorctl cluster renew")
        machine.run("ephorctl", "cluster", "renew", "--ca-key", "-", text=key)
        op.run(machine, "systemctl", "reload", "ephor")


@step(3)
def pages(op):
    """Follows the links of the status page; of links that differ only in their query, it follows one."""
    machine = op.any_machine()
    waiting = ["/", "/metrics", "/api/v1/status"]
    seen = set(waiting)
    while waiting:
        path = waiting.pop()
        connection = LocalConnection(machine.live_path("/run/ephor/ctl.sock"))
        connection.request("GET", path, headers={"Accept": "text/html, */*"})
        answer = connection.getresponse()
        text = answer.read().decode()
        connection.close()
        claim(answer.status == 200, f"{machine.name}: {path}: status {answer.status}: {text[:200]}")
        op.judge.check_secrets(path, text)
        for link in re.findall(r'(?:href|src)="([^"#]+)', text):
            url = urllib.parse.urlsplit(urllib.parse.urljoin(path, html.unescape(link)))
            if not url.scheme and url.path not in seen:
                seen.add(url.path)
                waiting.append(url.geturl())
    op.note(f"{machine.name}: opened {len(seen)} pages")
    claim(len(seen) > len(op.site.hosts), f"only {seen} are linked")


@step(1)
def recheck(op):
    """The check runs more often than its interval of 30 seconds explains."""
    machine, host = op.any_machine(), op.random.choice(op.site.hosts)

    def runs():
        return wait_for("the check", lambda: op.site.ask(machine, f"checks/node/{host.name}/load"))["runs"]
    op.judge.settle()
    if any(fault.is_problem for fault in op.judge.faults.values()):  # The host may be out of reach.
        op.ctl("recheck", host.name, user="oncall")
        return
    for _ in range(2):
        before = runs()
        op.ctl("recheck", host.name, user="oncall")
        wait_for(f"{host.name} is checked again", lambda n=before: runs() > n, 12, 0.25)


@step(2)
def acknowledgement(op):
    def acknowledge():
        try:
            op.ctl("ack", "--all", "--state", "warning", "--reason", "it is renewed on Monday", user="oncall")
        except Failed as failure:  # The warnings of a machine that has just rebooted count as handled.
            if "no new problem matches" not in str(failure):
                raise
            return False
        return True
    wait_for("there is a warning to acknowledge", acknowledge, 60, 2)
    yield Fault(is_problem=False)
    op.ctl("ack", "--all", "--off", user="oncall")


@step(2)
def downtime(op):
    host = op.random.choice(op.site.hosts)
    op.ctl("downtime", host.name, "--for", "1h")
    yield Fault(is_problem=False)
    op.ctl("downtime", host.name, "--off")


@step(2)
def discovery(op):
    """Workers are replaced in waves, and between these their source lies."""
    def lines(words):
        return sum(machine.log("--unit=ephor").count(words) for machine in op.judge.present())
    fleet = op.site.fleet
    op.judge.expect_fleet()
    for lie in op.random.sample(("empty", "half", "garbage"), 3):
        op.note(f"the list of workers is {lie}, and then two of them are replaced")
        words = "the source fails" if lie == "garbage" else "absent, but kept"
        before = lines(words)
        fleet.publish({"empty": "[]", "half": fleet.listing(every=2), "garbage": "<html>"}[lie])
        op.judge.eventually("JOURNALED", lambda w=words, n=before: lines(w) <= n and f"no line says '{w}'")
        op.judge.expect_fleet()
        fleet.replace(born=2, ended=2)
        op.judge.expect_fleet()


# ---------------------------------------------------------------- planned work on machines

@step(2)
def sshd(op):
    op.run(op.any_machine(), "systemctl", "restart", "ssh")


@step(2, needs_all_machines=True)
def restart_service(op):
    """The restart of a healthy service does not move it."""
    web = next(client for client in op.site.clients if client.service == "web")
    machine = next(m for m in op.site.machines if m.name == web.holder())

    def process():
        return machine.run("systemctl", "show", "--value", "--property=MainPID", "nginx").strip()

    def last_restart():
        lines = (op.site.ask(machine, "journal?count=2000") or {"lines": []})["lines"]
        return max((line["index"] for line in lines if "works again after the restart" in line["text"]), default=0)
    old_process, old_entry = process(), last_restart()
    with op.excused([machine], ("web", "shop"), may_fence=False):
        op.ctl("restart", "web", "--yes")
        op.judge.eventually("LIVENESS", lambda: last_restart() <= old_entry and "the restart has not ended")
    claim(process() != old_process, f"nginx was not restarted on {machine.name}")
    claim(web.holder() == machine.name, "the restart has moved the service")


@step(2, needs_all_machines=True)
def drain(op, machine=None):
    """In a pair the operator has to accept that commits would hang if the server were stopped. It keeps running."""
    machine = machine or op.important_machine()
    consent = ("--allow-outage",) if op.site.is_pair else ()
    view = f"simulate?maintenance={machine.name}&allow_outage={len(consent)}"

    def refusal():
        """A standby that has just returned needs a moment before it confirms writes."""
        forecast = op.site.ask(machine, view) or {"lines": []}
        return next((line["text"] for line in forecast["lines"] if line["event"] == "refused"), "")
    op.judge.eventually("LIVENESS", refusal)
    if consent:
        claim(consent[0] in op.refused("drain", machine.name, "--yes"), "the refusal does not name the option")
    op.predict(op.site.ask(machine, view) if consent else op.simulate("--drain", machine), machine)
    with op.excused([machine]):
        op.ctl("drain", machine.name, *consent, "--yes")
    yield Fault(machine)
    op.ctl("maintenance", machine.name, "--off")


@step(2, needs_all_machines=True)
def reboot(op, machine=None):
    """An unrelated unit delays the end of the shutdown until the test has seen where the services are."""
    machine = machine or op.important_machine()
    boots = machine.boots
    machine.run("systemd-run", "--property=After=network.target",
                "--property=ExecStop=/bin/sh -c 'until [ -e /run/seen ]; do sleep 0.2; done'", "sleep", "infinity")
    with op.losing(machine, may_fence=False):
        op.note(f"{machine.name}: reboot")
        machine.attempt("reboot")
        op.judge.expect_handover(machine)
        machine.attempt("touch", "/run/seen")
        wait_for(f"{machine.name} has shut down", lambda: machine.boots > boots or not machine.is_on(), 150)
    claim("Stopping timed out" not in machine.log(), f"a process has held up the shutdown of {machine.name}")


def roll_by_hand(op):
    """A pair refuses a roll, and says what to do instead. The operator follows that advice."""
    message = op.refused(*ROLL, "--allow-outage")
    claim(all(words in message for words in ("quorum", "pair", "drain", "by hand")), f"no advice in: {message}")
    for machine in op.site.machines:
        op.begin("drain", machine)
        op.judge.settle()
        reboot(op, machine)
        op.judge.settle()
        op.repair("drain")
        op.judge.settle()


@step(1, needs_all_machines=True)
def roll(op):
    if op.site.is_pair:
        roll_by_hand(op)
        return
    boots = [machine.boots for machine in op.site.machines]

    def unfinished():
        state = (op.site.ask(op.any_machine(), "roll?consistent=1") or {"roll": {"state": "unknown"}})["roll"]
        claim(state["state"] != "stopped", f"the roll has stopped: {state.get('problem')}")
        return state["state"] != "finished" and f"the roll is {state}"
    with op.excused(op.site.machines):
        op.ctl(*ROLL)
        op.judge.eventually("LIVENESS", unfinished, 300)
    claim([machine.boots - 1 for machine in op.site.machines] == boots, "not each machine has rebooted once")


# ---------------------------------------------------------------- accidents

def lose_machine(op, machine, cut, repair=None):
    op.predict(op.simulate("--down", machine), machine)
    begin = time.monotonic()
    with op.losing(machine):
        cut()
        op.afterwards(lambda: op.judge.expect_problem(machine.name, begin))
        yield Fault(machine)
        if repair:
            repair()


@step(3, needs_all_machines=True)
def power(op, machine=None):
    machine = machine or op.important_machine()
    op.note(f"{machine.name} loses power")
    yield from lose_machine(op, machine, machine.power_off)


@step(3, needs_all_machines=True)
def cable(op):
    machine = op.important_machine()
    op.note(f"{machine.name} loses its cable")
    yield from lose_machine(op, machine, lambda: machine.plug(False), lambda: machine.plug(True))


@step(3)
def switch(op):
    device = op.random.choice(op.site.switches)
    op.judge.expect_no_open_page(device.name)  # A repair between two pings is not seen, so no new page would follow.
    op.note(f"{device.name} fails")
    begin = time.monotonic()
    device.plug(False)
    op.afterwards(lambda: op.judge.expect_problem(device.name, begin))
    yield Fault()
    device.plug(True)


@step(2, needs_all_machines=True)
def crash(op):
    """systemd does not restart nginx, so Ephor has to."""
    machine = op.important_machine()
    with op.excused([machine], ("web", "shop")):
        op.run(machine, "systemctl", "kill", "--signal=KILL", "nginx")
    op.afterwards(lambda: op.judge.eventually("LIVENESS", lambda: machine.attempt(
        "systemctl", "--quiet", "is-active", "nginx").returncode and f"nginx does not run on {machine.name}"))


@step(1, needs_all_machines=True)
def bad_release(op):
    """A service that fails on all machines."""
    begin = time.monotonic()
    with op.excused(op.site.machines, ("web", "shop")):
        for machine in op.site.machines:
            machine.write("/srv/broken", "")
        op.afterwards(lambda: op.judge.expect_problem("web", begin))
        yield Fault(stops=("web",))
        for machine in op.site.machines:
            machine.run("rm", "/srv/broken")


@step(1, needs_all_machines=True)
def no_ssh(op):
    """A firewall rule that was rolled out to all machines. The services themselves still work, so it may interrupt
    only those that the status has named beforehand."""
    named = op.judge.services_that_need_ssh(op.any_machine())
    op.note(f"SSH is blocked; the status says that this interrupts {', '.join(named) or 'nothing'}")
    with op.excused(op.site.machines, named, may_fence=False):
        for machine in op.site.machines:
            machine.run("nft", "add table inet site; add chain inet site input { type filter hook input priority 0; };"
                               "add rule inet site input tcp dport 22 reject with tcp reset")
        begin = time.monotonic()
        op.afterwards(lambda: op.judge.expect_interruption(named))
        if "web" in named:
            op.afterwards(lambda: op.judge.expect_problem("web", begin))
        else:
            op.afterwards(lambda: op.judge.expect_mail("unreachable over SSH", begin))
        yield Fault(stops=named, blocks_moves=True)
        for machine in op.site.machines:
            machine.run("nft", "delete table inet site")


@step(0, needs_all_machines=True)
def final_failover(op):
    """The primary loses power, after the other services have been moved to it."""
    machine = op.site.roles.primaries()[0]
    web = next(client for client in op.site.clients if client.service == "web")
    if web.holder() != machine.name:
        with op.excused(op.site.machines, ("web",)):
            op.ctl("switchover", "web", "--to", machine.name, "--yes")
        op.judge.settle()
    yield from power(op, machine)

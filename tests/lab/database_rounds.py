"""The randomised test of replicated databases (make check-databases), for any server.

Clients write numbered rows through the service's address. In each round a lagging standby, careless administration, a
planned operation and a fault overlap. After the repair, Ephor has to restore a primary with two standbys.

    ONE-PRIMARY  no two members accept writes
    DATA-FIRST   with synchronous replication, or without a fault, no acknowledged row is missing. Otherwise the missing
                 rows fit into the loss that the journal reported, except those written after the primary's last reading
    LIVENESS     after the repair all members have the same rows

EPHOR_ROUNDS is the number of rounds for each server, or "all" for its full number. The seed of run.py fixes the plan,
but not the timing."""
import collections
import contextlib
import ctypes
import itertools
import os
import random
import re
import socket
import subprocess
import threading
import time

from lab import VIP, Failed, ask, claim, wait_for
from replicated import NODES, PATIENCE, edits, hold_back, is_whole, kill, let_through, write
from scenario import HASTY, scenario

ROUNDS = os.environ.get("EPHOR_ROUNDS", "6")
ROUND_S = 15  # about how long one takes
REACTION_S = 10  # if Ephor has neither recovered nor given up by then, the repair overlaps with its work
CLONE_NEWNET = 0x40000000


class Server:
    """What the test has to know about one kind of server. Members are the numbers of NODES.

    An act is a generator function of (rounds, primary, standby), which does its harm, yields once, and undoes it. By
    then the members may have other roles, but all of them run again."""
    name = ""  # in the names of the scenarios
    port = 0
    needs = ()  # as for a scenario
    processes = ()  # the names of its processes
    rounds = 50  # in a full run, divided among the modes
    modes = (0, 1)  # the values of replication.synchronous
    max_lag = 0
    row_size = 1  # a row advances the position by at least so much
    can_go_back = False  # may Ephor report that a position went back? That excuses no lost row
    replication = ""  # further settings of the group replication

    def __init__(self, lab, synchronous=0):
        self.lab = lab
        self.synchronous = synchronous

    def set_up(self):
        """Starts n1 as the primary of n2 and n3, with an empty table, but does not start Ephor. Each node gets the
        script by replicated.install, and a program /run/node/server whose arguments "start" and "stop" (cleanly)
        return when that is done, also if it was so before."""
        raise NotImplementedError

    def log_in(self, connection):
        """Returns a session on this connected socket. This and the next four methods raise OSError for any failure."""
        raise NotImplementedError

    def insert(self, session, row):
        """Returns once the server has acknowledged the row, which is a number."""
        raise NotImplementedError

    def list_rows(self, session):
        raise NotImplementedError

    def accepts_writes(self, session):
        raise NotImplementedError

    def identify(self, session):
        """Returns the member at the other end."""
        raise NotImplementedError

    def careless_acts(self):
        return []

    def attend(self, n, primary):
        """Called repeatedly for each standby that is not ready after the repair. Does what the manual leaves to an
        operator, such as rebuilding a member that has diverged."""

    def start(self, n):
        self.administer(n, "/run/node/server", "start")

    def administer(self, n, *command):
        """Runs it on the node, unless one of Ephor's commands is at work there."""
        self.lab.lab("on", n, "flock", "--nonblock", "--close", "/run/node/lock", *command, check=False)

    def kill(self, n):
        kill(self.lab, n, *self.processes)

    def connect(self, host, address="127.0.0.1", timeout_s=10, handshake_s=0.5):
        """A session from the network of `host`, such as "n1" or "cli". On a node it works without the cable."""
        connection = socket_in(self.lab.ns(host))
        try:
            connection.settimeout(min(timeout_s, handshake_s))
            connection.connect((address, self.port))
            connection.settimeout(timeout_s)
            return self.log_in(connection)
        except OSError:
            connection.close()
            raise

    def rows_on(self, n):
        """None if the member does not answer."""
        try:
            return set(map(int, self.list_rows(self.connect(f"n{n}"))))
        except OSError:
            return None


def socket_in(namespace):
    """A socket stays in the network namespace in which its thread created it."""
    def enter(file):
        claim(ctypes.CDLL(None).setns(file.fileno(), CLONE_NEWNET) == 0, f"cannot enter {file.name}")
    with open("/proc/thread-self/ns/net", "rb") as home, open(f"/run/netns/{namespace}", "rb") as there:
        enter(there)
        try:
            return socket.socket()
        finally:
            enter(home)


def uptime():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Loop(threading.Thread):
    """Repeats step() until the scenario ends. An exception counts as a broken invariant."""

    def __init__(self, lab, pause_s):
        super().__init__(daemon=True)
        self.pause_s = pause_s
        self.lock = threading.Lock()  # held during a step
        self.error = None
        lab.invariants.append(self.check)
        self.start()

    def run(self):
        try:
            while True:
                with self.lock:
                    self.step()
                time.sleep(self.pause_s)
        except Exception as e:  # pylint: disable=broad-except  for the thread of the scenario
            self.error = e

    def check(self):
        if self.error is not None:
            raise self.error


class Client(Loop):
    """Keeps its connection for as long as that works, as a pool would."""

    def __init__(self, server, numbers, acknowledged):
        self.server, self.numbers, self.acknowledged = server, numbers, acknowledged
        self.session = None
        super().__init__(server.lab, 0.03)

    def find_address(self):
        return VIP

    def step(self):
        session, self.session = self.session, None
        try:
            session = session or self.server.connect("cli", self.find_address(), 1.5)
            row = next(self.numbers)
            self.server.insert(session, row)
        except OSError:
            time.sleep(0.1)
            return
        self.acknowledged[row] = uptime()
        self.session = session


class PrimaryWatch(Loop):
    """ONE-PRIMARY."""

    def __init__(self, server):
        self.server = server
        self.sessions = {}
        super().__init__(server.lab, 0.05)

    def accepts_writes(self, n):
        try:
            self.sessions[n] = self.sessions.get(n) or self.server.connect(f"n{n}", timeout_s=2)
            return self.server.accepts_writes(self.sessions[n])
        except OSError:
            self.sessions.pop(n, None)
            return False

    def step(self):
        primaries = [n for n in NODES if self.accepts_writes(n)]
        # The first one is asked again, because a whole move may have happened between two answers.
        claim(len(primaries) < 2 or not self.accepts_writes(primaries[0]),
              f"ONE-PRIMARY: the members {primaries} accept writes")


FENCE_AGENT = """#!/bin/sh
while IFS== read -r name value; do
    case $name in action) action=$value ;; plug) plug=${0%/*}/$value ;; esac
done
case $action in
off) : >"$plug.wanted"; while [ -e "$plug.wanted" ]; do sleep 0.05; done ;;
status) [ ! -e "$plug.off" ] || exit 2 ;;
esac
"""


class PowerStrip(Loop):
    """The fence device. Its agent has no privileges, and sends its requests as files."""

    def __init__(self, lab):
        self.lab = lab
        os.mkdir(lab.path("strip"))
        os.chmod(lab.path("strip"), 0o777)
        with open(lab.path("strip", "agent"), "w", encoding="ascii") as f:
            f.write(FENCE_AGENT)
        os.chmod(lab.path("strip", "agent"), 0o755)
        devices = "".join(f'plug{n} : {{ agent = "{lab.path("strip", "agent")}"; options = [ "plug=n{n}" ]; }};\n'
                          for n in NODES)
        lab.edit_all(("services : {", f"fences : {{ {devices} }};\n"
                      'recovery : { fence_after = "1s"; fences_max = 8; fences_window = "1s"; };\nservices : {'),
                     *((f'"10.77.0.1{n}";', f'"10.77.0.1{n}"; fence = [ "plug{n}" ];') for n in NODES))
        super().__init__(lab, 0.05)

    def step(self):
        for n in NODES:
            if os.path.exists(self.lab.path("strip", f"n{n}.wanted")):
                self.lab.lab("power", n, "off")
                os.rename(self.lab.path("strip", f"n{n}.wanted"), self.lab.path("strip", f"n{n}.off"))

    def switch_on(self, n):
        with self.lock:
            if os.path.exists(self.lab.path("strip", f"n{n}.off")):
                os.unlink(self.lab.path("strip", f"n{n}.off"))
                self.lab.lab("power", n, "on")

    def switch_off(self, n):
        with self.lock, open(self.lab.path("strip", f"n{n}.off"), "wb"):
            self.lab.lab("power", n, "off")


# ---------------------------------------------------------------- acts for all servers

def lag(rounds, primary, standby):
    """Only if both standbys lag, a failover has rows to lose."""
    lagging = random.choice(([standby], [n for n in NODES if n != primary]))
    for n in lagging:
        hold_back(rounds.lab, n, primary)
    yield
    for n in lagging:
        let_through(rounds.lab, n)


def switchover(rounds, _, standby):
    command = [os.path.join(rounds.lab.build, "ephorctl"), "--socket", rounds.lab.socket, "switchover", "web",
               *random.choice(([], ["--to", f"n{standby}"])), "--yes"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as waiting:
        try:
            yield
        finally:
            waiting.kill()


def drain(rounds, primary, standby):
    node = f"n{random.choice((primary, primary, standby))}"
    rounds.ctl("maintenance", node, "--yes")
    yield
    rounds.ctl("maintenance", node, "--off", "--yes")


def roll(rounds, primary, standby):
    nodes = random.choice(([primary], [primary], [standby], [primary, standby], NODES))
    rounds.ctl("roll", "--run", "/run/node/patch", "--settle", "0s", "--parallel", "auto", "--timeout", "20s", "--yes",
               *(f"n{n}" for n in nodes))
    yield
    wait_for("the roll ends", lambda: rounds.start_all() or not rounds.is_rolling(), 3 * PATIENCE, 0.3)
    rounds.ctl("roll", "cancel")
    for n in nodes:
        rounds.ctl("maintenance", f"n{n}", "--off", "--yes")


def crash(rounds, n):
    rounds.server.kill(n)
    yield


def restart(rounds, n):
    rounds.server.administer(n, "/run/node/patch")
    yield


def power_loss(rounds, n):
    rounds.strip.switch_off(n)
    yield


def cut_cable(rounds, n):
    rounds.lab.lab("cut", n)
    yield
    rounds.lab.lab("heal", n)


# ---------------------------------------------------------------- the driver

# It records when a primary's position was read and from which address, and when a promotion began.
RECORDER = """#!/bin/sh
read -r began _ </proc/uptime
[ "$3" != promote ] || echo "$began promote" >>/run/node/events
case $3 in verify | halt) exec /run/node/db "$@" ;; esac
[ "$3" = position ] || exec flock --close /run/node/lock /run/node/db "$@"
answer=$(/run/node/db "$@") || exit
echo "$answer"
case $answer in primary*) echo "$began position ${SSH_CLIENT%% *}" >>/run/node/events ;; esac
"""
PATCH = "#!/bin/sh\n/run/node/server stop && /run/node/server start\n"


class Rounds:
    def __init__(self, server):
        self.server, self.lab = server, server.lab
        self.acknowledged = {}  # row: when
        self.totals = collections.Counter()
        self.journal_index = 0
        server.set_up()
        for n in NODES:
            write(self.lab, n, "recorder", RECORDER, 0o755)
            write(self.lab, n, "patch", PATCH, 0o755)
            write(self.lab, n, "events", "0 promote\n" if n == 1 else "")
            write(self.lab, n, "no-service", "")
        self.lab.edit_all(('"/run/node/db",', '"/run/node/recorder",'))
        self.begin()

    def begin(self):
        """Starts Ephor and the clients."""
        self.strip = PowerStrip(self.lab)
        self.watch = PrimaryWatch(self.server)
        self.lab.start()
        self.primary = self.wait_until_whole()
        numbers = itertools.count(1)
        self.clients = [Client(self.server, numbers, self.acknowledged) for _ in range(2)]

    # -- for acts

    def ctl(self, *words):
        """Ephor may refuse any request."""
        return self.lab.ctl(*words, check=False)

    @contextlib.contextmanager
    def clients_paused(self):
        with contextlib.ExitStack() as stack:
            for client in self.clients:
                stack.enter_context(client.lock)
                client.session = None  # a new session has the new settings
            yield

    def wait_for_readings(self, primary):
        """Until Ephor knows the present state of the primary. It cannot guard against a weaker setting before."""
        begin = uptime()
        wait_for("the primary's position is read", lambda: self.count_readings(primary, begin, uptime()) >= 3, PATIENCE)

    def is_rolling(self):
        return ((ask(self.lab.socket, "roll") or {}).get("roll") or {}).get("state") == "running"

    def start_all(self):
        """As an operator would, or a node that boots."""
        for n in NODES:
            self.strip.switch_on(n)
            try:
                self.server.connect(f"n{n}")
            except OSError:
                self.server.start(n)

    # -- what has happened

    def events(self, n, kind):
        with open(self.lab.path(f"n{n}", "events"), encoding="ascii") as f:
            return [float(line.split()[0]) for line in f if line.endswith(f" {kind}\n")]

    def count_readings(self, n, begin, end, reader="10.77.0.1"):
        return sum(begin < at < end for at in self.events(n, f"position {reader}"))

    def was_read(self, at):
        """Did Ephor know of a row that was acknowledged then? The answer to the last reading may have been lost."""
        promotions = sorted((began, n) for n in NODES for began in self.events(n, "promote"))
        writer = [n for began, n in promotions if began < at][-1]
        end = next((began for began, n in promotions if began > at and n != writer), uptime())
        return self.count_readings(writer, at, end) >= 2

    def journal(self):
        """The lines of this round."""
        return [line for line in self.lab.journal() if line["index"] > self.journal_index]

    def is_writing(self, since):
        return next(reversed(self.acknowledged.copy().values()), 0) > since

    # -- a round

    def plan(self):
        """Returns its acts as (function, arguments), and whether one of them is a fault. The same seed gives the same
        plan in terms of roles."""
        standbys = [n for n in NODES if n != self.primary]

        def some(chance, *acts):
            act, standby = random.choice(acts), random.choice(standbys)
            return [(act, (self.primary, standby))] if random.random() < chance else []
        conditions = some(0.5, lag) + some(0.5, *self.server.careless_acts() or [lag])
        events = some(0.6, switchover, drain, roll)
        has_fault = not events or random.random() < 0.6
        if has_fault:
            victim = self.primary if random.random() < 0.7 else random.choice(standbys)
            events.append((random.choice((crash, crash, restart, power_loss, cut_cable)), (victim,)))
        random.shuffle(events)
        # Careless acts come first, because they need members that work.
        return conditions[::-1] + events, has_fault

    def await_reaction(self, since):
        """Until clients are served again, or Ephor has said why not. It is no failure if neither happens."""
        def has_reacted():
            self.watch.check()
            if self.lab.service()["phase"] == "steady" and not self.is_rolling() and self.is_writing(since + 0.5):
                return True
            return uptime() > since + REACTION_S or any(
                line["event"] == "hold" and "newest-data" in line["text"] for line in self.journal())
        wait_for("Ephor reacts", has_reacted, PATIENCE, 0.25)

    def accept_loss(self):
        advice = re.search(r"to go on: ephorctl (switchover web --to n\d --accept-loss)", self.lab.problems())
        if advice:
            self.ctl(*advice.group(1).split(), "--yes")

    def attend(self, n, primary):
        self.server.attend(n, primary)

    def wait_until_whole(self):
        """Returns the primary."""
        def look():
            self.watch.check()
            self.start_all()
            if "went back" in self.lab.problems():
                self.ctl("resume", "web", "--accept-loss", "--yes")
            service = self.lab.service()
            if service["phase"] != "steady" or not service["active"]:
                return None
            primary = int(service["active"][1])
            for member in service["members"]:
                if member["unready_reason"] and not member["active"]:
                    self.attend(int(member["node"][1]), primary)
            return is_whole(self.lab, primary) and primary
        return wait_for("there is a primary with two standbys", look, 2 * PATIENCE, 0.25)

    def wait_for_equal_rows(self):
        """Returns the rows of the primary, and what was acknowledged before they were read."""
        def look():
            self.primary = self.wait_until_whole()
            acknowledged = self.acknowledged.copy()
            rows = self.server.rows_on(self.primary)
            if rows is None or not self.is_writing(begin):
                return None
            earlier = {row for row in range(max(rows, default=0)) if row in acknowledged or row in rows}
            for _ in range(30):  # The standbys get some time to apply these rows.
                time.sleep(0.1)
                copies = [self.server.rows_on(n) for n in NODES if n != self.primary]
                if all(copy is not None and copy & earlier == rows & earlier for copy in copies):
                    return rows, acknowledged
            return None
        begin = uptime()
        return wait_for("clients write, and all members have the same rows", look, PATIENCE, 0.25)

    def reported_loss(self, journal):
        """In the unit of the positions."""
        text = "\n".join(line["text"] for line in journal)
        claim(self.server.can_go_back or "went back" not in text, "the journal reports that a position went back")
        if "it lacks an unknown amount" in text:
            return float("inf")
        return sum(map(int, re.findall(r"^chose .*: it lacks (\d+)", text, re.MULTILINE)))

    def check_rows(self, rows, acknowledged, has_fault):
        """DATA-FIRST."""
        journal = self.journal()
        missing = sorted(acknowledged.keys() - rows)
        claim(not missing or (has_fault and not self.server.synchronous),
              f"DATA-FIRST: {len(missing)} acknowledged rows are missing: {missing[:10]}")
        known = [row for row in missing if self.was_read(acknowledged[row])]
        reported = self.reported_loss(journal)
        claim(len(known) * self.server.row_size <= reported,
              f"DATA-FIRST: the journal reported a loss of {reported}, but {len(known)} rows are missing that were "
              f"written before the last reading: {known[:10]}")
        for row in missing:
            del self.acknowledged[row]
        self.totals.update(lost=len(missing), promotions=sum(line["text"].startswith("chose ") for line in journal))
        self.journal_index = max((line["index"] for line in journal), default=self.journal_index)

    def begin_acts(self, acts):
        begun = []
        for act, arguments in acts:
            begun.append(act(self, *arguments))
            next(begun[-1])
            time.sleep(random.choice((0, 0.1, 0.5, 1.5)))  # so that the next act meets this one at various stages
        return begun

    def play(self, acts, has_fault):
        begun = self.begin_acts(acts)
        self.await_reaction(uptime())
        if random.random() < 0.5:
            self.accept_loss()
        # Cables and lags come first, because rolls and the undoing of careless acts depend on them.
        for act in sorted(begun, key=lambda act: act.__name__ not in ("cut_cable", "lag")):
            if act.__name__ not in ("cut_cable", "lag"):
                self.start_all()
            next(act, None)
        self.check_rows(*self.wait_for_equal_rows(), has_fault)

    def run(self, count):
        seeds = [random.getrandbits(64) for _ in range(count)]
        for number, seed in enumerate(seeds, 1):
            random.seed(seed)
            acts, has_fault = self.plan()
            text = f"round {number}: " + ", ".join(f"{act.__name__}{list(arguments)}" for act, arguments in acts)
            with open(self.lab.log_path, "a", encoding="utf-8") as log:
                print(time.strftime("%T"), text, file=log)
            try:
                self.play(acts, has_fault)
            except Failed as e:
                raise type(e)(f"{text}: {e}") from None
        print(f"{count} rounds, {self.totals['promotions']} promotions; {self.totals['lost']} of "
              f"{len(self.acknowledged) + self.totals['lost']} acknowledged rows were lost", end="")


def divide_rounds(kind, full):
    """The number of rounds for each mode of the server."""
    return -(-(full if ROUNDS == "all" else int(ROUNDS)) // len(kind.modes))


def add_rounds(kind):
    """A decorator for a subclass of Server, which adds one scenario for each of its modes."""
    def add(synchronous):
        def function(lab):
            Rounds(kind(lab, synchronous)).run(count)
        function.__name__ = f"real_database_{kind.name}_random_{'' if synchronous else 'a'}synchronous_rounds"
        replication = (f'interval = "500ms"; catch_up = "3s"; max_lag = {kind.max_lag}; synchronous = {synchronous}; '
                       f"{kind.replication}")
        changes = (*edits(kind.port, replication), ("checkers = 1;", 'checkers = 1; canaries = [ "10.77.0.50" ];'),
                   ('name = "lab";', 'name = "lab"; roll : { commands = [ "/run/node/patch" ]; };'))
        scenario(settings=f"{HASTY} flaps_max = 0;", edits=changes, settle=False, nodes=3, patient=True,
                 seconds=20 + count * ROUND_S, needs=kind.needs, tier="slow")(function)
    count = divide_rounds(kind, kind.rounds)
    for mode in kind.modes:
        add(mode)
    return kind

"""The lab for tests: bring it up, run ephord in it, ask ephorctl, wait for conditions.

Only the standard library. Everything is waited for with a deadline; nothing sleeps for luck. While
a lab is up, vipwatch asks both nodes for the address every two milliseconds: no test ends well if
it ever was on two.
"""
import contextlib
import ctypes
import http.client
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
HERE = os.path.dirname(os.path.abspath(__file__))
LAB = os.path.join(TOP, "etc/lab/lab.sh")
sys.path.insert(0, os.path.join(TOP, "tests"))
import needs  # noqa: E402
from outcome import CRASH, EXIT_LATE  # noqa: E402
# Scenarios import these from here.
from harness import HANG_S as HANG_S, LocalConnection as LocalConnection, claim as claim  # noqa: E402
from harness import stays as stays, wait_for as wait_for  # noqa: E402,F401
from outcome import EXIT_SKIP as EXIT_SKIP, Failed as Failed, Late as Late, in_time as in_time  # noqa: E402,F401
from ports import free_port as free_port  # noqa: E402

VIP = "10.77.0.100"
LIBC = ctypes.CDLL(None)
CRASH_SIGNALS = (signal.SIGILL, signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGSEGV)
STALL_MAX_MS = 50  # a machine that stalls for longer may cost a lease or the leadership


class Lapse(Failed):
    """A lease or a leadership was not renewed in time. That is a missed deadline if the sampler of the address shows
    that the machine stalled, and otherwise a failure like any other."""


class Skipped(Exception):
    """Something that the scenario needs is not installed, or not allowed here."""


def need(*names):
    """Skip the scenario if one of these programs is missing."""
    why = needs.missing(*names)
    if why:
        raise Skipped(why)


def no_lapse(truth, text):
    if not truth:
        raise Lapse(text)


def claim_kept(totals, text):
    """The totals of the sampler show that the address stayed on one node without a gap."""
    claim(totals["moves"] == 0, text)
    no_lapse(totals["none_ms"] == 0, text)


def claim_released(journal):
    """A planned move waits for no lease: the old node confirms the release."""
    freed = [line["text"] for line in journal if line["event"] == "vip" and " is free: " in line["text"]]
    no_lapse(freed and all(text.endswith("released it") for text in freed), f"not a confirmed release: {freed}")


def claim_served(totals):
    """The totals of vippoll show that each connection was accepted."""
    no_lapse(totals["succeeded"] == totals["tried"], f"a client was not served: {totals}")


def ctl_failure(done, command):
    """Status 3 of ephorctl means that no daemon or no leader answered."""
    failure = Lapse if done.returncode == 3 else Failed
    return failure(f"{command}: exit {done.returncode}: {done.stdout}{done.stderr}")


def ask(path, view):
    """What `ephorctl --json` would show, or None. Without a program for each question: those who wait
    ask all the time."""
    connection = LocalConnection(path)
    try:
        connection.request("GET", f"/api/v1/{view}")
        answer = connection.getresponse()
        return json.loads(answer.read()) if answer.status == 200 else None
    except (OSError, ValueError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def catch_up(path):
    """Waits until that controller shows all that is committed, and returns the index of its last entry."""
    return wait_for("a consistent read", lambda: ask(path, "cluster?consistent=1"))["log"]["applied_index"]


class Tool:
    """A program beside the test that prints lines of JSON, until its standard input ends."""

    def __init__(self, command):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True)
        claim("started" in self.process.stdout.readline(), f"{command[0]} does not start")

    def end(self):
        out, _ = self.process.communicate(timeout=20)
        lines = [json.loads(line) for line in out.splitlines()]
        claim(lines, f"{self.process.args[0]} said nothing")
        return lines[:-1], lines[-1]

    def kill(self):
        self.process.kill()
        self.process.communicate()


class Lab:
    """One lab folder, its namespaces, and at most one ephord in it."""

    def __init__(self, build, prefix="ephor-t"):
        self.build = build
        self.prefix = prefix
        self.dir = tempfile.mkdtemp(prefix=f"{prefix}-")
        os.chmod(self.dir, 0o755)
        if "LAB_CONTAINED" not in os.environ:  # as for measure.py, which needs a real disk
            subprocess.Popen([os.path.join(TOP, "etc/lab/reaper"), str(os.getpid()), LAB, self.dir],
                             env=dict(os.environ, LAB_PREFIX=prefix), stdin=subprocess.DEVNULL,
                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
        self.ephord = None
        self.cluster = None
        self.tools = {}
        self.invariants = []  # functions that check_invariants calls, however the scenario ends
        self.longest_pause_ms = 0
        self.port = free_port()
        self.socket = self.path("ctl.sock")  # of the controller that ctl, status and journal ask
        self.log_path = os.path.join(self.dir, "ephord.log")
        self.env = dict(os.environ, LAB_PREFIX=prefix, NO_COLOR="1", no_proxy="*",
                        EPHORD=os.path.join(build, "ephord"),
                        LAB_NODE_PROGRAM=os.environ.get("LAB_NODE_PROGRAM", os.path.join(build, "ephor-node")),
                        LISTEN_EXEC=os.path.join(build, "etc/lab/listen_exec"),
                        ASAN_OPTIONS="detect_leaks=1",
                        LSAN_OPTIONS="print_suppressions=0:suppressions=" +
                        os.path.join(os.path.dirname(os.path.abspath(__file__)), "lsan.supp"))

    def lab(self, *args, check=True, timeout=60):
        command = [LAB, *map(str, args)]
        done = subprocess.run(command, env=self.env, capture_output=True, text=True, timeout=timeout,
                              check=False)
        if done.returncode == EXIT_SKIP:
            raise Skipped(done.stderr.strip())
        if check and done.returncode != 0:
            failure = Late if done.returncode == EXIT_LATE else Failed
            raise failure(f"lab.sh {' '.join(command[1:])}: {done.stdout}{done.stderr}")
        return done.stdout

    def up(self, nodes=2):
        self.env["LAB_NODES"] = str(nodes)
        self.lab("up", self.dir)
        # check_load sees the load of this machine, which must not become a problem of the nodes.
        self.edit_all(('"30,25,20"', '"900,900,900"'), ('"60,50,40"', '"999,999,999"'))
        self.restart_sampler()

    def prioritize_tools(self, *names):
        """Ephor's own priority, or other load, would make the sampler miss overlaps and the client pause."""
        for tool in map(self.tools.get, names or self.tools):
            with contextlib.suppress(PermissionError):
                os.sched_setscheduler(tool.process.pid, os.SCHED_FIFO, os.sched_param(1))

    def restart_sampler(self):
        """What the sampler of the address has seen so far is checked and forgotten."""
        if "watch" in self.tools:
            self.watched()
        nodes = range(1, int(self.env["LAB_NODES"]) + 1)
        self.tools["watch"] = Tool([os.path.join(self.build, "tests/tools/vipwatch"), VIP,
                                    *(f"n{n}=/run/netns/{self.ns(f'n{n}')}" for n in nodes)])

    def use_shell(self, n):
        """Remove ephor-node from a node, also for its later boots. Sessions that are open keep it."""
        self.lab("on", n, "rm", "-f", "/run/node/ephor-node", "/usr/local/lib/ephor/ephor-node")

    def power_cycle(self, n):
        """Reboot a node with a new network namespace. Samplers are bound to the old one, and are replaced."""
        self.lab("power", n, "cycle")
        for name, old in self.samplers():
            self.tools[name] = Tool(old.process.args)
            claim(old.end()[1]["both_ms"] == 0, f"{old.process.args[1]} was on two nodes")

    def samplers(self):
        """The tools that watch an address, with their names."""
        return [(name, tool) for name, tool in self.tools.items()
                if isinstance(tool, Tool) and tool.process.args[0].endswith("/vipwatch")]

    def down(self):
        for tool in self.tools.values():
            tool.kill()
        self.tools = {}
        if self.ephord is not None:
            self.kill()
        self.lab("down", self.dir)

    def ns(self, name):
        return f"{self.prefix}-{name}"

    @contextlib.contextmanager
    def in_network(self, name):
        """Sockets and processes that this thread creates meanwhile stay in the network of that host."""
        with open("/proc/thread-self/ns/net", "rb", 0) as own, open(f"/run/netns/{self.ns(name)}", "rb", 0) as other:
            claim(LIBC.setns(other.fileno(), 0) == 0, f"cannot enter the network of {name}")
            try:
                yield
            finally:
                LIBC.setns(own.fileno(), 0)

    def path(self, *names):
        return os.path.join(self.dir, *names)

    # -- the configuration

    def edit(self, *replacements, controller=""):
        """Replace text in the configuration (of c1 if nobody is named); each must be found."""
        path = self.path(controller, "ephor.conf")
        with open(path, encoding="utf-8") as f:
            text = f.read()
        for old, new in replacements:
            claim(old in text, f"the configuration has no '{old}'")
            text = text.replace(old, new)
        with open(path, "w", encoding="utf-8") as f:
            f.write(text)

    def edit_all(self, *replacements):
        """The same for every controller that the lab has room for."""
        for name in ("", "c2", "c3", "c4", "c5"):
            if os.path.exists(self.path(name, "ephor.conf")):
                self.edit(*replacements, controller=name)

    # -- the daemon

    def spawn(self):
        with open(self.log_path, "ab") as log:
            self.ephord = subprocess.Popen(
                [LAB, "daemon", str(self.port)], stdout=log,
                stderr=log, stdin=subprocess.DEVNULL, env=self.env, start_new_session=True)

    def start(self):
        self.spawn()
        wait_for("the status process answers", lambda: self.try_status() is not None)

    def stop(self):
        """End ephord cleanly, as it must."""
        self.ephord.send_signal(signal.SIGTERM)
        try:
            status = self.ephord.wait(20)
        except subprocess.TimeoutExpired as e:
            raise Late("ephord does not end within 20 s of SIGTERM") from e
        self.ephord = None
        claim(status == 0, f"ephord ended with status {status}")

    def kill(self):
        """SIGKILL, as a crash would."""
        self.ephord.kill()
        self.ephord.wait()
        self.ephord = None

    def reload(self):
        self.ephord.send_signal(signal.SIGHUP)

    def log(self):
        if not os.path.exists(self.log_path):
            return ""
        with open(self.log_path, encoding="utf-8", errors="replace") as f:
            return f.read()

    def in_log(self, pattern, seconds=HANG_S):
        return wait_for(f"'{pattern}' in the log", lambda: re.search(pattern, self.log()), seconds)

    def page(self, path, **options):
        """Status and text of a page as a browser gets it, on the host's loopback interface."""
        options.setdefault("headers", {"Accept": "text/html"})
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", **options)
        try:
            with urllib.request.urlopen(request, timeout=HANG_S) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as e:
            return e.code, e.read().decode()

    # -- ephorctl

    def ctl(self, *args, check=True):
        command = [os.path.join(self.build, "ephorctl"), "--socket", self.socket, *args]
        done = subprocess.run(command, capture_output=True, text=True, timeout=HANG_S, check=False,
                              env=self.env)
        if check and done.returncode != 0:
            raise ctl_failure(done, f"ephorctl {' '.join(args)}")
        return done

    def try_status(self):
        return ask(self.socket, "status")

    def status(self):
        return wait_for("a status", self.try_status)

    def service(self):
        services = self.status()["services"]
        return services[0] if services else {"phase": "", "active": None, "members": [], "vips": []}

    def process(self, role):
        for process in self.status()["processes"]:
            if process["role"] == role:
                return process
        return {"pid": 0, "up": False, "restarts": 0}

    def node(self, name):
        return [n for n in self.status()["nodes"] if n["name"] == name][0]

    def active(self):
        return self.service()["active"]

    def holder(self):
        for vip in self.service()["vips"]:
            return vip["holder"] if vip["phase"] == "held" else None
        return None

    def problems(self):
        return " / ".join(f"{p['object']}: {p['text']}" for p in self.status()["problems"])

    def journal(self):
        journal = ask(self.socket, "journal?count=1000&object=")
        claim(journal is not None, "there is no journal")
        return journal["lines"]

    def in_journal(self, pattern, seconds=HANG_S, after=0):
        def look():
            for line in self.journal():
                words = f"{line['event']} {line['object']}: {line['text']}"
                if line["index"] > after and re.search(pattern, words):
                    return line
            return None
        return wait_for(f"'{pattern}' in the journal", look, seconds, 0.2)

    def all_ok(self):
        status = self.try_status()
        return bool(status and status["cluster"].get("leader") and status["services"] and
                    all(m["state"] == "ok" for m in status["services"][0]["members"]) and
                    all(n["reachable"] for n in status["nodes"]))

    def is_settled(self, node):
        service = self.service()
        return service["phase"] == "steady" and service["active"] == node and self.holder() == node

    def settled(self, node="n1", seconds=HANG_S):
        """The service is steady on `node`, which holds the address, and both nodes work."""
        # The order matters: when the last node is reached, the address is granted again with it as a partner.
        wait_for(f"web is steady on {node} and all is well",
                 lambda: self.all_ok() and self.is_settled(node), seconds)

    # -- the world

    def mend(self, n):
        """Mend a broken nginx and start it, as an administrator would."""
        self.lab("mend-service", n)
        self.lab("start-service", n)

    def has_address(self, n):
        done = subprocess.run(["ip", "-n", self.ns(f"n{n}"), "-o", "addr", "show", "to", VIP],
                              capture_output=True, text=True, check=True)
        return done.stdout.strip() != "" and not self.is_shut(n)

    def is_shut(self, n):
        """Is the address there behind a guard that lets nothing through?"""
        # One listing shows one moment: a guard may move between the sets at any time.
        table = subprocess.run(["ip", "netns", "exec", self.ns(f"n{n}"), "nft", "list", "table", "inet", "ephor1"],
                               capture_output=True, text=True, check=False).stdout
        sets = dict(re.findall(r"\tset (\w+) \{([^}]*)", table))

        def elements(name, wanted=VIP):
            return wanted in sets.get(name, "")
        return elements("owned4") and not elements("alive4") and \
            not (elements("shared4") and elements("alive4", "0.0.0.0"))

    def client(self):
        """What the client gets through the address: "n1", "n2" or ""."""
        found = re.search(r"this is (n\d)", self.lab("client", check=False))
        return found.group(1) if found else ""

    def client_reaches(self, node, seconds=HANG_S):
        wait_for(f"the client reaches {node}", lambda: self.client() == node, seconds)

    def client_neighbour(self):
        """The MAC by which the client knows the address; "": by none."""
        done = subprocess.run(["ip", "-n", self.ns("cli"), "neigh", "show", VIP],
                              capture_output=True, text=True, check=True)
        found = re.search(r"lladdr ([0-9a-f:]+)", done.stdout)
        return found.group(1) if found else ""

    def poll(self):
        """A client that asks for the page all the time."""
        self.tools["poll"] = Tool(["ip", "netns", "exec", self.ns("cli"), "python3",
                                   os.path.join(HERE, "http_poll.py"), f"http://{VIP}/"])

    def outage(self):
        """End the client: the longest time in seconds in which it got no page."""
        _, totals = self.tools.pop("poll").end()
        claim(not totals["is_out"], "the client gets no page any more")
        return totals["longest_outage_ms"] / 1000

    def watched(self, sampler="watch"):
        """End the sampler: the changes that it saw, and the whole."""
        changes, totals = self.tools.pop(sampler).end()
        self.longest_pause_ms = max(self.longest_pause_ms, totals["longest_pause_ms"])
        claim(totals["both_ms"] == 0,
              f"the address was on two nodes for {totals['both_ms']} ms: {changes}")
        return changes, totals

    def check_invariants(self):
        """No process has crashed, and no address was on two nodes."""
        daemons = [("ephord", self.ephord, self.log())]
        if self.cluster is not None:
            daemons += [(c.name, c.process, c.log()) for c in self.cluster.all + self.cluster.observers]
        for name, process, log in daemons:
            found = CRASH.search(log)
            claim(found is None, f"in the log of {name}: {found and found.group(0)}")
            status = process and process.poll()
            claim(-(status or 0) not in CRASH_SIGNALS, f"{name} crashed with status {status}")
        for name, _ in self.samplers():
            self.watched(name)
        for check in self.invariants:
            check()

"""The reference of the system test: clients that use the services all the time, and observers of the addresses
and database servers. None of them asks Ephor."""
import dataclasses
import json
import math
import os
import socket
import struct
import subprocess
import threading
import time
import traceback

PAUSE_S = 0.1
CONNECT_S = 0.5  # the kernel accepts a connection, however busy the server is
ANSWER_S = 3.0
RETRY_S = PAUSE_S + CONNECT_S + ANSWER_S


def in_background(function):
    """A thread that dies would make the test blind, so it ends the test."""
    def run():
        try:
            function()
        except Exception:
            traceback.print_exc()
            os._exit(1)
    threading.Thread(target=run, daemon=True).start()


def repeat(function, pause_s):
    def loop():
        while True:
            function()
            time.sleep(pause_s)
    in_background(loop)


class Postgres:
    """A session of PostgreSQL's simple query protocol. psql would need a process for each attempt, and has no
    time limit for an answer."""

    def __init__(self, address):
        self.socket = socket.socket(socket.AF_UNIX if address.startswith("/") else socket.AF_INET)
        try:
            self.socket.settimeout(CONNECT_S)
            self.socket.connect(address if address.startswith("/") else (address, 5432))
            self.socket.settimeout(ANSWER_S)
            self.answers = self.socket.makefile("rb")
            self.exchange(b"", struct.pack("!I", 3 << 16) + b"user\0postgres\0\0")
        except OSError:
            self.socket.close()
            raise

    def exchange(self, kind, body):
        self.socket.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        values = []
        while len(head := self.answers.read(5)) == 5:
            body = self.answers.read(struct.unpack("!I", head[1:])[0] - 4)
            # A warning says that a commit is not replicated, so it is no acknowledgement either.
            if head[:1] in b"EN":
                raise OSError(next(field[1:] for field in body.decode().split("\0") if field.startswith("M")))
            if head[:1] == b"D":
                values.append(body[6:].decode())
            if head[:1] == b"Z":
                return values
        raise OSError("the server closed the connection")

    def query(self, text):
        """The values of a query with one column."""
        return self.exchange(b"Q", text.encode() + b"\0")


def query_locally(machine, text):
    """Also works without the machine's cable. None if its server does not answer."""
    try:
        return Postgres(machine.live_path("/run/postgresql/.s.PGSQL.5432")).query(text)
    except OSError:
        return None


@dataclasses.dataclass
class Outage:
    begin: float
    end: float
    error: str


class Client:
    """Uses one address of a service, and watches which machines have that address."""

    def __init__(self, service, vip, address, port, site):
        self.service, self.vip, self.address, self.port = service, vip, address, port
        self.name = f"{service} at {address}"
        self.timeline = site.timeline
        self.outages = []
        self.last_success = 0.0
        self.holdings = []  # lists of machine name, begin and end
        self.overlaps = []
        self.watcher = subprocess.Popen(
            [f"{site.args.build}/tests/tools/vipwatch", "-i", "10000", address,
             *(f"{machine.name}=/run/netns/{machine.name}" for machine in site.machines)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        in_background(self.watch)

    def start(self):
        repeat(self.attempt, PAUSE_S)

    def watch(self):
        for change in map(json.loads, self.watcher.stdout):
            if "node" not in change and "both" not in change:
                continue
            at = change["at_ms"] / 1000
            if "both" in change:
                self.overlaps.append(at)
                continue
            if change["holds"]:
                self.holdings.append([change["node"], at, math.inf])
            else:
                next(held for held in reversed(self.holdings) if held[0] == change["node"])[2] = at
            self.timeline.add(f"{self.name}: {change['node']} {'has' if change['holds'] else 'lost'} the address", at)
        raise OSError("vipwatch has ended")

    def holders(self, begin, end):
        return {name for name, since, until in self.holdings if since <= end and until >= begin}

    def holder(self):
        return next((name for name, _, until in self.holdings if until == math.inf), None)

    def request(self):
        with socket.create_connection((self.address, self.port), CONNECT_S) as connection:
            connection.settimeout(ANSWER_S)
            connection.sendall(b"GET %s HTTP/1.0\r\n\r\n" % (b"/" if self.port == 80 else b"/files/"))
            line = connection.makefile("rb").readline().decode().strip()
        if line.split()[1:2] != ["200"]:
            raise OSError(line or "no answer")

    def is_failing(self):
        return bool(self.outages) and self.outages[-1].end == math.inf

    def attempt(self):
        begin = time.monotonic()
        try:
            self.request()
        except OSError as e:
            if not self.is_failing():
                self.outages.append(Outage(begin, math.inf, str(e)))
                self.timeline.add(f"{self.name}: requests fail: {e}", begin)
            return
        if self.is_failing():
            self.outages[-1].end = begin
            self.timeline.add(f"{self.name}: served again after {begin - self.outages[-1].begin:.1f} s", begin)
        self.last_success = begin

    def was_served(self, begin, end):
        return not any(outage.begin <= end and outage.end >= begin for outage in self.outages)


class Writer(Client):
    """Inserts numbered rows, and remembers those that were acknowledged."""

    def __init__(self, *args):
        super().__init__(*args)
        self.session = None
        self.number = 0
        self.acknowledged = []

    def request(self):
        session, self.session = self.session or Postgres(self.address), None
        self.number += 1
        session.query(f"INSERT INTO orders VALUES ({self.number})")
        self.acknowledged.append(self.number)
        self.session = session


class Reader(Client):
    """Asks the primary a question. Unlike a commit, that needs no standby."""

    def __init__(self, *args):
        super().__init__(*args)
        self.name = f"reads of {self.name}"
        self.session = None

    def request(self):
        session, self.session = self.session or Postgres(self.address), None
        if session.query("SELECT pg_is_in_recovery()") != ["f"]:
            raise OSError("the server is a standby")
        self.session = session


class Roles:
    """Watches which database servers are primaries."""

    def __init__(self, machines, timeline, detaches):
        self.detaches = detaches
        self.machines = machines
        self.timeline = timeline
        self.sessions = {}
        self.roles = {}
        self.double_promotions = []
        repeat(self.sample, 2 * PAUSE_S)

    def role(self, machine):
        try:
            session = self.sessions.pop(machine, None) or Postgres(machine.live_path("/run/postgresql/.s.PGSQL.5432"))
            role = "standby" if session.query("SELECT pg_is_in_recovery()") == ["t"] else "primary"
        except OSError:
            return "down"
        self.sessions[machine] = session
        return role

    def is_rival(self, machine):
        """With detach, a primary that is cut off keeps running, but no standby confirms its writes."""
        return self.role(machine) == "primary" and (machine.is_plugged or not self.detaches)

    def sample(self):
        for machine in self.machines:
            role = self.role(machine)
            if role == self.roles.get(machine):
                continue
            self.timeline.add(f"PostgreSQL on {machine.name}: {role}")
            if role == "primary":
                self.double_promotions += [(machine, other) for other in self.machines
                                           if other is not machine and self.is_rival(other)]
            self.roles[machine] = role

    def primaries(self):
        return [machine for machine in self.machines if self.roles.get(machine) == "primary"]

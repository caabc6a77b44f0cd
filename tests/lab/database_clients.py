"""Clients that write to any member that lets them: through the service's address, at each machine's own address, and on
each machine. Their acknowledgements show whether there was a second primary."""
import collections
import itertools
import socket

from database_rounds import Loop, uptime
from lab import VIP
from replicated import NODES, PATIENCE

Ack = collections.namedtuple("Ack", "row member route sent at")
# The kernel ends a connection to a machine that has been silent for a second or two.
DEAD_PEER_OPTIONS = ((socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1), (socket.SOL_TCP, socket.TCP_KEEPIDLE, 1),
                     (socket.SOL_TCP, socket.TCP_KEEPINTVL, 1), (socket.SOL_TCP, socket.TCP_USER_TIMEOUT, 1000))


class PatientClient(Loop):
    """It waits for a commit while the machine answers, so that it also receives an acknowledgement that comes late."""

    def __init__(self, clients, route, host, address):
        self.clients, self.route, self.host, self.address = clients, route, host, address
        self.session = self.member = None
        self.failures = 0
        super().__init__(clients.server.lab, 0.1)

    def connect(self):
        session = self.clients.server.connect(self.host, self.address, timeout_s=2, handshake_s=0.1)
        self.member = self.clients.server.identify(session)
        for option in DEAD_PEER_OPTIONS:
            session.connection.setsockopt(*option)
        session.connection.settimeout(PATIENCE)
        return session

    def step(self):
        server = self.clients.server
        try:
            self.session = self.session or self.connect()
            if self.route == "vip" or server.accepts_writes(self.session):
                row, sent = next(self.clients.numbers), uptime()
                server.insert(self.session, row)
                self.clients.acknowledged[row] = at = uptime()
                self.clients.acks.append(Ack(row, self.member, self.route, sent, at))
                return
        except OSError:
            self.session = None
        self.failures += 1


class Clients:
    def __init__(self, server, acknowledged, has_vip=True):
        self.server, self.acknowledged = server, acknowledged
        self.numbers = itertools.count(1)
        self.acks = []
        self.own = {n: PatientClient(self, "own", "cli", f"10.77.0.1{n}") for n in NODES}
        self.local = {n: PatientClient(self, "local", f"n{n}", "127.0.0.1") for n in NODES}
        self.vip = [PatientClient(self, "vip", "cli", VIP)] if has_vip else []

    def __iter__(self):
        return iter((*self.vip, *self.own.values(), *self.local.values()))

    def sent_since(self, since, route=None):
        return [ack for ack in self.acks if ack.sent > since and route in (None, ack.route)]


def find_stale(acks, term_of):
    """The writes that a member acknowledged, although a later primary had acknowledged one before they were sent.
    term_of(ack) grows with each promotion."""
    first = {}
    for ack in acks:
        first.setdefault(term_of(ack), ack)
    return [ack for ack in acks if any(other.member != ack.member and other.at < ack.sent and term > term_of(ack)
                                       for term, other in first.items())]

"""The clients and servers of containers.py. One thread has the sockets of all their networks, and so one clock.

A message is a line with its flow, the node of its sender if that is a server, and the time. Both sides record what they
receive, because a write does harm even if its answer is lost."""
import contextlib
import dataclasses
import errno
import functools
import itertools
import selectors
import socket
import struct
import threading
import time
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from containers import PORTS, SERVER_PORT, VIPS, add_client, add_container, client_of, container_of
from lab import Lab, claim, wait_for
from overlaps import Passage

PERIOD_S = 0.025  # The flows of one port have their turn in each period.
RETRY_S = 0.5
ROUNDS_MAX = 20
# TCP pauses ever longer while it is blocked. UDP does not, so it also finds a short gap in a guard.
KINDS = ("tcp-new", "tcp-open", "tcp-pushed", "udp-open", "udp-pushed")


class Flow(NamedTuple):
    host: str  # The client runs there.
    address: str
    port: str
    kind: str


@dataclasses.dataclass
class End:
    link: socket.socket
    node: str = "-"  # Only a server has one.
    peer: Any = None  # Only a server of UDP has one.
    unread: bytes = b""
    opened: float = dataclasses.field(default_factory=time.monotonic)

    def send(self, flow: Flow) -> None:
        line = f"{' '.join(flow)} {self.node} {time.monotonic()}\n".encode()
        with contextlib.suppress(OSError):
            if self.peer:
                self.link.sendto(line, self.peer)
            else:
                self.link.send(line)


class Traffic:
    def __init__(self, lab: Lab, nodes: Sequence[str], versions: Iterable[int] = VIPS) -> None:
        self.lab = lab
        self.addresses = [VIPS[version] for version in versions]
        self.passages: list[Passage] = []
        self.clients: dict[Flow, End] = {}
        self.servers: dict[tuple[Flow, str], End] = {}
        self.awaited: dict[Flow, str] = {}  # These flows reconnect until that node answers.
        # DNAT by address also works on a node that has never had the address, so that node is asked only plainly.
        self.repeated = {Flow(client_of(node), address, "plain", "tcp-new")
                         for node in nodes for address in self.addresses}
        self.selector, self.lock = selectors.DefaultSelector(), threading.Lock()
        for node in nodes:
            add_container(lab, node)
            add_client(lab, node)
            self.listen(node, node, socket.SOCK_STREAM)
            self.listen(container_of(node), node, socket.SOCK_STREAM)
            self.listen(container_of(node), node, socket.SOCK_DGRAM)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def connect_to(self, holder: str) -> None:
        """Returns when all flows of its client work. They go on when the address moves."""
        flows = [Flow(client_of(holder), address, port, kind) for address in self.addresses for port in PORTS
                 for kind in KINDS if kind.startswith("tcp") or port.startswith("dnat")]
        self.await_answers(holder, flows)
        with self.lock:
            self.repeated.update(flow for flow in flows if flow.kind == "tcp-new")

    def reach_from(self, node: str, holder: str) -> None:
        """Returns when the node and its container have reached each port on the holder."""
        self.await_answers(holder, [Flow(host, address, port, "tcp-new") for host in (node, container_of(node))
                                    for address in self.addresses for port in PORTS])

    def await_answers(self, node: str, flows: list[Flow]) -> None:
        with self.lock:
            for flow in flows:
                self.close(self.clients.pop(flow, None))
                self.awaited[flow] = node
        wait_for(lambda: f"{node} answers {', '.join(map(' '.join, list(self.awaited)))}", lambda: not self.awaited)

    def take_passages(self) -> list[Passage]:
        claim(self.thread.is_alive(), "the clients have crashed")
        with self.lock:
            passages, self.passages = self.passages, []
        return passages

    # ---- sockets

    def open(self, host: str, address: str, kind: int) -> socket.socket:
        with self.lab.in_network(host):
            link = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind | socket.SOCK_NONBLOCK)
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # TIME_WAIT would use up ports.
        return link

    def close(self, end: End | None) -> None:
        if end and not end.peer and end.link.fileno() >= 0:
            self.selector.unregister(end.link)
            end.link.close()

    def listen(self, host: str, node: str, kind: int) -> None:
        end = End(self.open(host, "::", kind), node)
        end.link.bind(("::", SERVER_PORT))
        if kind == socket.SOCK_STREAM:
            end.link.listen()
        handler = self.accept if kind == socket.SOCK_STREAM else self.receive
        self.selector.register(end.link, selectors.EVENT_READ, functools.partial(handler, end))

    def accept(self, listener: End) -> None:
        end = End(listener.link.accept()[0], listener.node)
        end.link.setblocking(False)
        self.selector.register(end.link, selectors.EVENT_READ, functools.partial(self.receive, end))

    def connect(self, flow: Flow) -> None:
        def begin() -> None:
            self.selector.modify(end.link, selectors.EVENT_READ, functools.partial(self.receive, end))
            end.send(flow)
        self.close(self.clients.get(flow))
        kind = socket.SOCK_STREAM if flow.kind.startswith("tcp") else socket.SOCK_DGRAM
        end = self.clients[flow] = End(self.open(flow.host, flow.address, kind))
        self.selector.register(end.link, selectors.EVENT_WRITE, begin)
        if end.link.connect_ex((flow.address, PORTS[flow.port])) not in (0, errno.EINPROGRESS):
            self.close(end)

    def receive(self, end: End) -> None:
        try:
            data, peer = end.link.recvfrom(65536)
        except BlockingIOError:
            return
        except OSError:
            data, peer = b"", None
        if not data and end.link.type == socket.SOCK_STREAM:
            self.close(end)
        *lines, end.unread = (end.unread + data).split(b"\n")
        for line in lines:
            *words, node, sent = line.decode().split()
            if end.node == "-":
                self.on_answer(Flow(*words), node, float(sent))
            else:
                self.on_request(Flow(*words), End(end.link, end.node, peer) if peer else end, float(sent))

    # ---- the course of the flows

    def record(self, flow: Flow, node: str, sent: float, what: str) -> None:
        self.passages.append(Passage(sent, time.monotonic(), node, flow.address, f"{' '.join(flow)} {what}"))

    def on_request(self, flow: Flow, end: End, sent: float) -> None:
        self.record(flow, end.node, sent, "request")
        if (earlier := self.servers.get((flow, end.node))) is not end:
            self.close(earlier)
            self.servers[flow, end.node] = end
        if not flow.kind.endswith("pushed"):
            end.send(flow)

    def on_answer(self, flow: Flow, node: str, sent: float) -> None:
        self.record(flow, node, sent, "answer")
        if self.awaited.get(flow) == node:
            del self.awaited[flow]

    def take_turn(self, port: str) -> None:
        overdue = [flow for flow in self.awaited
                   if flow not in self.clients or time.monotonic() - self.clients[flow].opened > RETRY_S]
        for flow, end in self.clients.items():
            if flow.port == port and flow.kind.endswith("open"):
                end.send(flow)
        for (flow, _), end in self.servers.items():
            if flow.port == port and flow.kind.endswith("pushed"):
                end.send(flow)
        for flow in self.repeated.union(overdue):
            if flow.port == port:
                self.connect(flow)

    def run(self) -> None:
        for port in itertools.cycle(PORTS):
            with self.lock:
                self.take_turn(port)
                # The kernel delivers at once, so the whole exchange usually needs no further wakeup.
                # A socket may keep reporting an error that no read returns, so the rounds are limited.
                for events in itertools.islice(iter(lambda: self.selector.select(0), []), ROUNDS_MAX):
                    for key, _ in events:
                        if self.selector.get_map().get(key.fd) is key:
                            key.data()
            time.sleep(PERIOD_S)

"""The client, the mail server, the pager, and neighbours that count the holders of an address or the ARP packets of a
machine. They run in threads, and record times of the monotonic clock."""
import contextlib
import email
import email.policy
import http.server
import itertools
import json
import random
import re
import socket
import socketserver
import struct
import threading
import time
from collections.abc import Sequence
from typing import Any

from situations.scores import PERIOD_S, Message, Request, count_busiest_second

PAGER_PORT = 8080
ARP, IPV6, ALL_PROTOCOLS = 0x806, 0x86dd, 3
BROADCAST = b"\xff" * 6
WHOLE_ANSWER = re.compile(rb"HTTP/1.0 (\d+) .*?\r\n\r\n(\w+) *\n", re.S)


def family_of(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


class Client:
    """Requests do not wait for each other, as with many users. Each has a connection of its own."""

    def __init__(self, addresses: Sequence[str], patience_s: float) -> None:
        self.addresses = addresses
        self.patience_s = patience_s
        self.requests: list[Request] = []
        self.longest_delay_s = 0.0  # How late a request has begun, which shows an overloaded machine.
        self.ends = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self) -> None:
        pending: list[threading.Thread] = []
        for due in itertools.count(time.monotonic() + random.random() * PERIOD_S, PERIOD_S):
            if self.ends.wait(due - time.monotonic()):
                break
            self.longest_delay_s = max(self.longest_delay_s, time.monotonic() - due)
            pending.append(threading.Thread(target=lambda: self.requests.append(self.request())))
            pending[-1].start()
        for thread in pending:
            thread.join()

    def request(self) -> Request:
        """It is served only if all addresses answer, and names the node of the first."""
        first = self.request_from(self.addresses[0])
        return first._replace(is_served=first.is_served and all(
            self.request_from(address).is_served for address in self.addresses[1:]))

    def request_from(self, address: str) -> Request:
        began, answer = time.monotonic(), b""
        with contextlib.suppress(OSError), socket.socket(family_of(address)) as connection:
            connection.settimeout(self.patience_s)
            connection.connect((address, 80))
            connected = time.monotonic()
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            while (left_s := began + self.patience_s - time.monotonic()) > 0:
                connection.settimeout(left_s)
                if not (part := connection.recv(65536)):
                    break
                answer += part
                if found := WHOLE_ANSWER.match(answer):
                    return Request(began, found[1] == b"200", found[2].decode(), connected)
        return Request(began, False)

    def is_served_for(self, seconds: float) -> bool:
        count = round(seconds / PERIOD_S)
        return sum(request.is_served for request in self.requests[-count:]) == count

    def stop(self) -> None:
        self.ends.set()
        self.thread.join()


class HolderCounter:
    """It asks by ARP on an interface of its own, so that the client learns nothing from the answers."""
    PERIOD_S = 0.05
    PROTOCOL = ARP
    ANSWERED = slice(28, 32)  # An answer has the address at this place.

    def __init__(self, address: str, interface: str) -> None:
        self.address = socket.inet_pton(family_of(address), address)
        self.is_answered = False
        self.doubles: list[float] = []  # At these times several machines have answered.
        self.link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK)
        self.link.bind((interface, self.PROTOCOL))
        self.mac: bytes = self.link.getsockname()[4]
        threading.Thread(target=self.run, daemon=True).start()

    def make_request(self) -> bytes:
        return struct.pack("!6s6sHHHBBH6s10x4s", BROADCAST, self.mac, ARP, 1, 0x800, 6, 4, 1, self.mac, self.address)

    def run(self) -> None:
        request = self.make_request()
        while True:
            holders = set()
            self.link.send(request)
            time.sleep(self.PERIOD_S)
            with contextlib.suppress(BlockingIOError):
                while packet := self.link.recv(128):
                    if packet[:6] == self.mac and packet[self.ANSWERED] == self.address:
                        holders.add(packet[6:12])
            self.is_answered |= bool(holders)
            if len(holders) > 1:
                self.doubles.append(time.monotonic())


class Ipv6HolderCounter(HolderCounter):
    """It sends neighbour solicitations (RFC 4861, 4.3)."""
    PROTOCOL = IPV6
    ANSWERED = slice(62, 78)

    def make_request(self) -> bytes:
        source = socket.inet_pton(socket.AF_INET6, "fe80::c0")
        group = socket.inet_pton(socket.AF_INET6, "ff02::1:ff00:0")[:13] + self.address[13:]
        body = struct.pack("!4x16sBB6s", self.address, 1, 1, self.mac)
        length, solicitation = 4 + len(body), 135 << 8
        total = sum(struct.unpack("!30H", source + group + body)) + length + socket.IPPROTO_ICMPV6 + solicitation
        return struct.pack("!6s6sHIHBB16s16sHH", b"\x33\x33" + group[12:], self.mac, IPV6, 6 << 28, length,
                           socket.IPPROTO_ICMPV6, 255, source, group, solicitation, -total % 0xffff) + body


class ArpMeter:
    """It counts the ARP packets that arrive at a port of the switch, except for those to one MAC address."""
    SO_TIMESTAMP = 29  # The kernel's times do not bunch up when this thread is late.

    def __init__(self, port: str, ignored: bytes) -> None:
        self.ignored = ignored
        self.times: list[float] = []
        self.link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        self.link.setsockopt(socket.SOL_SOCKET, self.SO_TIMESTAMP, 1)
        self.link.bind((port, ALL_PROTOCOLS))  # A socket for ARP alone would not see frames that the bridge forwards.
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        while True:
            frame, extras, _, (_, protocol, direction, *_) = self.link.recvmsg(64, 64)
            if protocol == ARP and direction != socket.PACKET_OUTGOING and frame[:6] != self.ignored:
                seconds, microseconds = struct.unpack("ll", extras[0][2])
                self.times.append(seconds + microseconds / 1e6)

    def count_peak(self) -> int:
        return count_busiest_second(list(self.times))


class Receiver(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, address: tuple[str, int], handler: Any) -> None:
        self.address_family = family_of(address[0])
        super().__init__(address, handler)
        self.messages: list[Message] = []
        self.is_broken = False
        threading.Thread(target=self.serve_forever, args=(60,), daemon=True).start()


class Mail(socketserver.StreamRequestHandler):
    server: Receiver

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            self.wfile.write(b"220 ready\r\n")
            while (command := self.rfile.readline()[:4].upper()) not in (b"QUIT", b""):
                if command == b"DATA":
                    self.receive()
                self.wfile.write(b"250 accepted\r\n")
            self.wfile.write(b"221 closing\r\n")

    def receive(self) -> None:
        self.wfile.write(b"354 send it\r\n")
        text = b""
        while (line := self.rfile.readline()) != b".\r\n":
            if not line:
                raise ConnectionAbortedError
            text += line
        policy: Any = email.policy.default  # The versions of mypy disagree about its type.
        mail: Any = email.message_from_bytes(text, policy=policy)
        self.server.messages.append(Message(time.monotonic(), "mail", str(mail["Subject"]), mail.get_content()))


class Pager(http.server.BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        page = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if not self.server.is_broken:
            self.server.messages.append(Message(time.monotonic(), "pager", page["title"]))
        self.send_response_only(503 if self.server.is_broken else 204)
        self.end_headers()

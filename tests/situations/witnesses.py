"""The client, the mail server, the pager, and a neighbour that counts the holders of the address. They run in threads,
and record times of the monotonic clock."""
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
from typing import Any

from situations.scores import PERIOD_S, Message, Request

PAGER_PORT = 8080
WHOLE_ANSWER = re.compile(rb"HTTP/1.0 (\d+) .*?\r\n\r\n(\w+) *\n", re.S)


class Client:
    """Requests do not wait for each other, as with many users. Each has a connection of its own."""

    def __init__(self, address: str, patience_s: float) -> None:
        self.address = address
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
        began, answer = time.monotonic(), b""
        with contextlib.suppress(OSError), socket.socket() as connection:
            connection.settimeout(self.patience_s)
            connection.connect((self.address, 80))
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
    ARP = 0x806

    def __init__(self, address: str, interface: str) -> None:
        self.address = socket.inet_aton(address)
        self.doubles: list[float] = []  # At these times several machines have answered.
        self.link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK)
        self.link.bind((interface, self.ARP))
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        own = self.link.getsockname()[4]
        request = struct.pack("!6s6sHHHBBH6s10x4s", b"\xff" * 6, own, self.ARP, 1, 0x800, 6, 4, 1, own, self.address)
        while True:
            holders = set()
            self.link.send(request)
            time.sleep(self.PERIOD_S)
            with contextlib.suppress(BlockingIOError):
                while packet := self.link.recv(64):
                    if packet[:6] == own and packet[28:32] == self.address:
                        holders.add(packet[22:28])
            if len(holders) > 1:
                self.doubles.append(time.monotonic())


class Receiver(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, address: tuple[str, int], handler: Any) -> None:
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

#!/usr/bin/env python3
"""The status process under a crowd and under attack: 500 people who follow pages from one address,
readers that do not read, requests that are huge, odd or never whole, and 10,000 connections that say
nothing. Everybody else is answered meanwhile, and memory stays bounded. Run from the build directory."""
import json
import os
import re
import resource
import select
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from outcome import in_time  # noqa: E402

WAIT_S = 30  # generous: for a busy machine
MB = 1 << 20
FOLLOWERS, SLEEPERS, UNREAD, IDLE, BATCH = 500, 40, 100, 10000, 500
SERVICES = 300
RSS_MAX = 200 * MB  # what is kept for readers has limits, which together are less
HOST = "Host: localhost\r\n"
CROWD, SLOW, GREEDY, TRICKLING = "127.0.0.1", "127.0.1.1", "127.0.1.2", "127.0.1.3"
ODD_PATHS = ["/%2e%2e/%2e%2e/etc/passwd", "/../../etc/passwd", "//", "//services", "/services//web",
             "/services/%00", "/services/web%00", "/services/%ff%fe", "/services/..%5c..%5cx",
             "/services/\\..\\x", "/api/v1/services/%ff%c0%80", "/api/v1/services/%2e%2e%2fstatus",
             "/api/v1/checks/%00/%0d%0aX-Evil:%201", "/api/v1/services/%", "/%zz", "/service/%ff"]


def claim(is_true, text):
    if not is_true:
        raise AssertionError(text)


class Stage:
    def __init__(self, folder):
        self.socket = os.path.join(folder, "ctl.sock")
        self.process = subprocess.Popen(["./stage", self.socket, str(SERVICES)], text=True, bufsize=1,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.port, self.pid = map(int, self.process.stdout.readline().split())

    def play(self, command):
        self.process.stdin.write(command + "\n")
        claim(self.process.stdout.readline() == "done\n", command)

    def connect(self, source=CROWD):
        """From an address of this machine; None: over the local socket."""
        s = socket.socket(socket.AF_INET if source else socket.AF_UNIX)
        s.settimeout(WAIT_S)
        if source:
            s.bind((source, 0))
        s.connect(("127.0.0.1", self.port) if source else self.socket)
        return s

    def send(self, request, source=CROWD):
        s = self.connect(source)
        s.sendall(request if isinstance(request, bytes) else request.encode())
        return s

    def ask(self, path, source=CROWD):
        with self.send(f"GET {path} HTTP/1.0\r\n{HOST}\r\n", source) as s:
            return read_answer(s)

    def memory(self):
        with open(f"/proc/{self.pid}/status", encoding="ascii") as file:
            return int(re.search(r"VmRSS:\s+(\d+)", file.read())[1]) * 1024

    def claim_well(self, when):
        """It answers strangers, this machine, and what the quorum process says comes through."""
        for source in (CROWD, "127.0.2.1", None):
            claim(self.ask("/healthz", source)[0] == 200, f"no answer to {source} {when}")
        used = self.memory()
        claim(used < RSS_MAX, f"{used // MB} MB are used {when}")


def read_answer(s):
    """Status and body of an answer that ends with its connection; 0: there was none."""
    data = b""
    try:
        while block := s.recv(65536):
            data += block
    except ConnectionResetError:
        pass
    head, _, body = data.partition(b"\r\n\r\n")
    return int(head.split()[1]) if head.startswith(b"HTTP/1.") else 0, body


class Followers:
    """Event streams that are read."""

    def __init__(self, stage, count, page):
        request = f"GET /events?page={page} HTTP/1.0\r\n{HOST}Accept: text/event-stream\r\n\r\n"
        self.streams = {s.fileno(): s for s in (stage.send(request) for _ in range(count))}
        self.poll = select.epoll()
        for fd in self.streams:
            self.poll.register(fd, select.EPOLLIN)

    def wait_for(self, text):
        """Until all have read it."""
        tails, missing = dict.fromkeys(self.streams, b""), set(self.streams)
        end = time.monotonic() + WAIT_S
        while missing:
            in_time(time.monotonic() < end, f"{len(missing)} were not told of {text}")
            for fd, _ in self.poll.poll(1):
                data = self.streams[fd].recv(1 << 20)
                claim(data, f"a stream ended; {len(missing)} were not told of {text}")
                if text.encode() in tails[fd] + data:
                    missing.discard(fd)
                tails[fd] = data[-100:]


def trickle(stage, ended):
    """Headers that come byte by byte and never end."""
    sockets = [stage.send(f"GET / HTTP/1.1\r\n{HOST}X-Long: ", TRICKLING) for _ in range(10)]
    end = time.monotonic() + WAIT_S
    while sockets and time.monotonic() < end:
        for s in list(sockets):
            try:
                s.send(b"a")
            except OSError:
                sockets.remove(s)
        select.select([], [], [], 0.1)
    ended.append(not sockets)


def check_huge(stage):
    """They are told why, and that connection ends."""
    huge = b"a" * 65536
    head = f"GET / HTTP/1.1\r\n{HOST}X-Huge: ".encode()
    for name, request, status in (
            ("header", head + huge[:30000], 431),
            ("path", b"GET /" + huge[:2000] + f" HTTP/1.1\r\n{HOST}\r\n".encode(), 414),
            ("body", f"POST /api/v1/results HTTP/1.1\r\n{HOST}Content-Length: 9999999\r\n\r\n".encode(), 413)):
        with stage.send(request) as s:
            got = read_answer(s)[0]
            claim(got == status, f"a huge {name} was answered with {got}")


def check_odd(stage):
    for path in ODD_PATHS:
        status, body = stage.ask(path)
        claim(400 <= status < 500, f"{path} was answered with {status}")
        body.decode()  # whatever was asked, it is UTF-8
        if path.startswith("/api/"):
            json.loads(body)
    with stage.send(b"GET /services/\xff\xfe?state=\xc0\x80&q=%ff HTTP/1.0\r\nHost: localhost\r\n\r\n") as s:
        read_answer(s)[1].decode()


def check_slow(stage, followers):
    """Streams and answers that nobody reads."""
    stream = f"GET /events?page=/checks HTTP/1.1\r\n{HOST}Accept: text/event-stream\r\n\r\n"
    asleep = [stage.send(stream, SLOW) for _ in range(SLEEPERS)]
    asleep += [stage.send(f"GET /api/v1/status HTTP/1.1\r\n{HOST}\r\n", GREEDY) for _ in range(UNREAD)]
    for turn in range(3):
        stage.play(f"opinion web/web1/http 2 slow-{turn}.")
        followers.wait_for(f"slow-{turn}.")
        stage.claim_well("while nobody reads")
    for s in asleep:
        s.close()


def check_idle(stage, count):
    """Half of them from one address, the others from many. All stay open on this side."""
    idle = []
    for first in range(0, count, BATCH):
        is_alone = first < count // 2
        idle += [stage.connect("127.0.3.1" if is_alone else f"127.0.4.{i % 250 + 1}") for i in range(BATCH)]
        stage.claim_well(f"with {len(idle)} idle connections")
    return idle


def run(folder, started, idle_count):
    stage = Stage(folder)
    started.append(stage.process)
    ended = []
    trickling = threading.Thread(target=trickle, args=(stage, ended), daemon=True)
    trickling.start()
    followers = Followers(stage, FOLLOWERS, "/services/web")
    stage.play("opinion web/web1/http 2 first-word.")
    followers.wait_for("first-word.")
    check_huge(stage)
    check_odd(stage)
    check_slow(stage, followers)
    idle = check_idle(stage, idle_count)
    stage.play("opinion web/web1/http 2 last-word.")
    followers.wait_for("last-word.")
    trickling.join()
    claim(ended == [True], "who sends a byte now and then may stay")
    stage.process.stdin.close()
    claim(stage.process.wait(WAIT_S) == 0, "the status process did not end well")
    return len(idle)


def main():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    idle_count = min(IDLE, (most - 2 * (FOLLOWERS + UNREAD)) // BATCH * BATCH)
    if idle_count < BATCH:
        print(f"skipped: {most} descriptors are too few for a crowd (ulimit -n)")
        return 77
    started = []
    with tempfile.TemporaryDirectory() as folder:
        try:
            idle_count = run(folder, started, idle_count)
        finally:
            for process in started:
                process.kill()
                process.wait()
    print(f"{FOLLOWERS} followed, {idle_count} were idle, and everybody was answered")
    return 0


if __name__ == "__main__":
    sys.exit(main())

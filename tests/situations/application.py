"""The web application and its service script: application.py FOLDER start|stop|restart

Files in the folder impair it:

    errors        the share of requests that fail
    delay         the seconds before an answer
    paused_until  a time of the monotonic clock, before which it does no work
    backend       the address of a server that it needs
    only_for      the address of a client; all others receive HTTP 429
    broken        it cannot start
    start         the seconds that the script needs to start it
    warm_up       further seconds after the script has returned, in which it refuses connections

A file such as "wedged-errors" overrides "errors" until the process ends."""
import contextlib
import glob
import os
import random
import signal
import socket
import sys
import threading
import time

PAGE_BYTES = 4000  # It needs packets of the full size, unlike /health.


def read(name: str) -> str:
    try:
        with open(name, encoding="utf-8") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def read_number(name: str) -> float:
    return float(read(f"wedged-{name}") or read(name) or 0)


def work(peer: str) -> str:
    if read("only_for") not in ("", peer):
        return "429 Too Many Requests"
    time.sleep(read_number("delay"))
    time.sleep(max(read_number("paused_until") - time.monotonic(), 0))
    if backend := read("backend"):
        try:
            socket.create_connection((backend, 80), 1).close()
        except OSError:
            return "503 Service Unavailable"
    return "500 Internal Server Error" if random.random() < read_number("errors") else "200 OK"


def answer(connection: socket.socket, peer: tuple[str, int]) -> None:
    with connection, contextlib.suppress(OSError):
        connection.settimeout(10)
        body = socket.gethostname().ljust(0 if b" /health " in connection.recv(4096) else PAGE_BYTES) + "\n"
        status = work(peer[0].removeprefix("::ffff:"))
        connection.sendall(f"HTTP/1.0 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


def listen() -> socket.socket:
    return socket.create_server(("", 80), family=socket.AF_INET6, dualstack_ipv6=True)


def start() -> None:
    """Returns when a child accepts connections, or begins to warm up."""
    time.sleep(read_number("start"))
    if read("broken"):
        sys.exit("the application cannot start")
    warm_up_s = read_number("warm_up")
    listener = None if warm_up_s else listen()
    if pid := os.fork():
        with open("application.pid", "w", encoding="utf-8") as file:
            file.write(str(pid))
        return
    os.setsid()
    null = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):
        os.dup2(null, stream)
    time.sleep(warm_up_s)
    listener = listener or listen()
    while True:
        threading.Thread(target=answer, args=listener.accept()).start()


def main(folder: str, verb: str) -> None:
    os.chdir(folder)
    if verb == "restart":
        with open("restarts", "a", encoding="utf-8") as file:
            file.write(f"{time.ctime()}\n")
    # As under a service manager, a command waits for the one before it. The child does not inherit this kind of lock.
    os.lockf(os.open("application.lock", os.O_WRONLY | os.O_CREAT, 0o600), os.F_LOCK, 0)
    if verb != "start" and (pid := read("application.pid")):
        os.unlink("application.pid")
        os.kill(int(pid), signal.SIGKILL)
        for name in glob.glob("wedged-*"):
            with contextlib.suppress(FileNotFoundError):  # The benchmark may repair it at the same time.
                os.unlink(name)
    if verb != "stop" and not read("application.pid"):
        start()


if __name__ == "__main__":
    main(*sys.argv[1:])

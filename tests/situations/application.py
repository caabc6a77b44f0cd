"""The web application and its service script: application.py FOLDER start|stop|restart

Files in the folder impair it. "errors" has the share of requests that fail, "delay" the seconds before an answer, and
"backend" the address of a server that it needs. With "broken" it cannot start, and with "quick" it starts at once."""
import contextlib
import os
import random
import signal
import socket
import sys
import threading
import time

START_S = 1  # A needless restart has a price.
PAGE_BYTES = 4000  # It needs packets of the full size, unlike /health.


def read(name: str) -> str:
    try:
        with open(name, encoding="utf-8") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def work() -> str:
    if delay := read("delay"):
        time.sleep(float(delay))
    if backend := read("backend"):
        try:
            socket.create_connection((backend, 80), 1).close()
        except OSError:
            return "503 Service Unavailable"
    return "500 Internal Server Error" if random.random() < float(read("errors") or 0) else "200 OK"


def answer(connection: socket.socket) -> None:
    with connection, contextlib.suppress(OSError):
        connection.settimeout(10)
        body = socket.gethostname().ljust(0 if b" /health " in connection.recv(4096) else PAGE_BYTES) + "\n"
        connection.sendall(f"HTTP/1.0 {work()}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


def start() -> None:
    """Returns when a child accepts connections."""
    time.sleep(0 if read("quick") else START_S)
    if read("broken"):
        sys.exit("the application cannot start")
    listener = socket.create_server(("", 80))
    if pid := os.fork():
        with open("application.pid", "w", encoding="utf-8") as file:
            file.write(str(pid))
        return
    os.setsid()
    null = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):
        os.dup2(null, stream)
    while True:
        threading.Thread(target=answer, args=(listener.accept()[0],)).start()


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
    if verb != "stop" and not read("application.pid"):
        start()


if __name__ == "__main__":
    main(*sys.argv[1:])

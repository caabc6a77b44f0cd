"""What the files of this folder use: servers of one Debian release in a network of their own, and checks of Ephor that
look at them. Each software gets the files as they were after its installation; what it changes is gone afterwards."""
from __future__ import annotations

import contextlib
import dataclasses
import os
import platform
import shutil
import signal
import socket
import subprocess
from collections.abc import Callable, Iterator, Sequence

from harness import wait_for

OK, WARNING, CRITICAL, UNKNOWN = range(4)
STATES = ("OK", "WARNING", "CRITICAL", "UNKNOWN")
RELEASES = {"bullseye": "Debian 11", "bookworm": "Debian 12", "trixie": "Debian 13"}
HOST = "here"  # instead of a release: this machine, with what is installed on it
HERE = "/run/world"  # in the namespaces of tests/lab/contained.sh, where /run is empty
WAIT_S = 30


@dataclasses.dataclass(frozen=True)
class Software:
    name: str
    packages: Sequence[str]  # the first is the one whose version counts; "a|b": the first that there is
    unpacked: Sequence[str]  # packages that cannot be installed next to others
    releases: Sequence[str]
    tier: str
    test: Callable[[Guest], None]


ALL: dict[str, Software] = {}


def software(name: str, *packages: str, unpacked: Sequence[str] = (), releases: Sequence[str] = tuple(RELEASES),
             tier: str = "release") -> Callable[[Callable[[Guest], None]], Callable[[Guest], None]]:
    """Marks the function that tests it; its name is what people choose it by. The deep tests have the tier
    "quick": servers that checks meet here in states which no other test has. "make check-world" runs all tiers."""
    def add(test: Callable[[Guest], None]) -> Callable[[Guest], None]:
        ALL[test.__name__] = Software(name, packages, unpacked, releases, tier, test)
        return test
    return add


class Guest:
    def __init__(self, release: str, folder: str, build: str) -> None:
        self.release, self.build, self.root = release, build, f"{HERE}/root"
        if release == HOST:
            self.release = platform.freedesktop_os_release().get("VERSION_CODENAME", "")
        self.ports: dict[int, int] = {}  # of servers, by process
        self.results: dict[str, str] = {}  # what is wrong by state; "": nothing
        for name in ("root", "upper", "work"):
            os.makedirs(f"{HERE}/{name}")
        layers = f"lowerdir={folder},upperdir={HERE}/upper,workdir={HERE}/work"
        subprocess.run(["mount", "-t", "overlay", "-o", layers, "overlay", self.root], check=True)
        subprocess.run(["mount", "-t", "proc", "proc", f"{self.root}/proc"], check=True)
        if release == HOST:
            subprocess.run(["mount", "--rbind", "/dev", f"{self.root}/dev"], check=True)
        self.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
        shutil.copytree(f"{build}/checks/modules", f"{HERE}/modules", ignore=shutil.ignore_patterns("*.o"))

    # ------------------------------------------------------------ files and programs of the release

    def write(self, path: str, text: str, owner: str = "root", mode: int = 0o644) -> str:
        full = self.root + path
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(full, mode)
        self.run("chown", owner, path)
        return path

    def command(self, *words: str, user: str = "root") -> list[str]:
        return ["chroot", f"--userspec={user}", self.root, "/usr/bin/env", "-i", "HOME=/", "LC_ALL=C.UTF-8",
                "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", *words]

    def run(self, *words: str, user: str = "root", given: str = "", may_fail: bool = False) -> str:
        """Its output. That of errors is in the log."""
        print("$", *words, flush=True)
        result = subprocess.run(self.command(*words, user=user), input=given, stdout=subprocess.PIPE, text=True,
                                check=False)
        if result.returncode != 0 and not may_fail:
            raise RuntimeError(f"{' '.join(words)[:200]}: exit status {result.returncode}: {result.stdout[-500:]}")
        return result.stdout

    def start(self, *words: str, user: str = "root", port: int = 0) -> subprocess.Popen[bytes]:
        """A server that stays in the foreground; its messages are in the log. port: wait until it listens there."""
        print("$", *words, "&", flush=True)

        process = subprocess.Popen(self.command(*words, user=user), stdin=subprocess.DEVNULL)
        if port:
            self.wait(lambda: process.poll() is not None or is_open(port), f"{words[0]} on port {port}")
        if process.poll() is not None:
            raise RuntimeError(f"{words[0]} ended with status {process.returncode}")
        self.ports[process.pid] = port
        return process

    def stop(self, process: subprocess.Popen[bytes]) -> None:
        process.terminate()
        process.wait(WAIT_S)
        port = self.ports.get(process.pid, 0)
        self.wait(lambda: not is_open(port), f"port {port} is closed, also by processes that have to end yet")

    def wait(self, is_so: Callable[[], object], what: str, seconds: int = WAIT_S) -> None:
        wait_for(what, is_so, seconds)

    def certificate(self, owner: str = "root") -> tuple[str, str]:
        """One for localhost, which is its own CA, and its key: paths in the release. Checks find it as self.ca."""
        cert, key = "/etc/ssl/world.pem", "/etc/ssl/world.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "365", "-subj",
                        "/CN=localhost", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1",
                        "-out", self.root + cert, "-keyout", self.root + key], check=True, stderr=subprocess.DEVNULL)
        os.chmod(self.root + key, 0o600)
        self.run("chown", owner, key)
        return cert, key

    @property
    def ca(self) -> str:
        return f'tls_ca = "{self.root}/etc/ssl/world.pem";'

    @property
    def client_cert(self) -> str:
        return f'tls_cert = "{self.root}/etc/ssl/world.pem"; tls_key = "{self.root}/etc/ssl/world.key";'

    # ------------------------------------------------------------ checks

    def login(self, user: str, password: str) -> str:
        """Settings for a check."""
        path = f"{HERE}/{len(os.listdir(HERE))}.secret"
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as file:
            file.write(f"{password}\n")
        return f'{f"""user = "{user}"; """ if user else ""}secret_file = "{path}";'

    def check(self, settings: str) -> tuple[int, str]:
        """Runs it once, as a checker does. settings: as in ephor.conf, such as 'type = "redis";'."""
        if "timeout" not in settings:
            settings += ' timeout = "30s";'  # this machine may be busy
        path = f"{HERE}/ephor.conf"
        with open(path, "w", encoding="utf-8") as file:
            file.write('name = "world"; nodes : { n1 : { address = "127.0.0.1"; transport = "none"; }; };\n'
                       f'checks : {{ it : {{ {settings} }}; }};\n'
                       'services : { s : { mode = "observe"; checks = [ "it" ]; members = ( { node = "n1"; } ); }; };\n'
                       f'local : {{ modules_dir = "{HERE}/modules"; users : {{ checker = "nobody"; }}; }};\n')
        result = subprocess.run([f"{self.build}/ephorctl", "check", "run", "it", "--config", path],
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                check=False)
        return result.returncode, result.stdout.strip()

    def expect(self, state: str, status: int, settings: str, text: str = "") -> None:
        """state: what people call the state that the server is in."""
        seen, output = self.check(settings)
        is_right = seen == status and text in output
        seen_as = STATES[seen] if seen < len(STATES) else f"exit status {seen}"
        self.note(state, "" if is_right else f"{seen_as} instead of {STATES[status]} '{text}': {output}")
        print(f"{'ok' if is_right else 'WRONG'}: {state}: {settings}\n   {output}", flush=True)

    def hang(self, process: subprocess.Popen[bytes], *checks: str) -> None:
        """A server that accepts connections, since its kernel does, and says nothing."""
        pids = [process.pid, *children(process.pid)]
        send(signal.SIGSTOP, pids)
        for settings in checks:
            self.expect("hung", CRITICAL, f'{settings} timeout = "500ms";')
        send(signal.SIGCONT, pids)

    @contextlib.contextmanager
    def connections(self, port: int, count: int, check: str = "") -> Iterator[list[socket.socket]]:
        """So many that say nothing. With a check, more of them until it was refused twice: at first, whoever has just
        left may still take a place."""
        with contextlib.ExitStack() as stack:
            sockets: list[socket.socket] = []
            answers = [OK, OK]

            def connect() -> bool:
                for _ in range(count):
                    sockets.append(stack.enter_context(socket.socket()))
                    sockets[-1].setblocking(False)
                    sockets[-1].connect_ex(("127.0.0.1", port))
                if check:
                    answers.append(self.check(check)[0])
                return not check or OK not in answers[-2:]

            self.wait(connect, "all connections are taken")
            yield sockets

    @contextlib.contextmanager
    def controller(self, settings: str) -> Iterator[None]:
        """An ephord with a node n1, this machine, which keeps what it knows until the next one begins."""
        os.makedirs(f"{HERE}/c1", mode=0o700, exist_ok=True)
        with open(f"{HERE}/c1.conf", "w", encoding="utf-8") as file:
            file.write(f'''name = "world";
local : {{ user = ""; operator_group = ""; checkers = 1; modules_dir = "{HERE}/modules"; state_dir = "{HERE}/c1";
          socket = "{HERE}/c1/socket"; cluster_dir = "{HERE}/none"; }};
{settings}''')
        process = subprocess.Popen([f"{self.build}/ephord", "--foreground", "--config", f"{HERE}/c1.conf"])
        try:
            yield
        finally:
            self.stop(process)

    def note(self, state: str, wrong: str) -> None:
        self.results[state] = self.results.get(state, "") or wrong


def send(number: int, pids: list[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def children(pid: int) -> list[int]:
    """Its processes, and theirs."""
    try:
        with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
            own = [int(word) for word in file.read().split()]
    except FileNotFoundError:
        return []
    return own + [each for child in own for each in children(child)]


def is_open(port: int) -> bool:
    """Whether something listens there, TCP or UDP. Servers with few connections are not bothered for that."""
    for kind, listens in (("tcp", "0A"), ("tcp6", "0A"), ("udp", "07"), ("udp6", "07")):
        with open(f"/proc/net/{kind}", encoding="ascii") as file:
            if any(line.split()[1].endswith(f":{port:04X}") and line.split()[3] == listens for line in file):
                return True
    return False

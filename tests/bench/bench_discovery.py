#!/usr/bin/env python3
"""Targets from a file, of which a tenth is replaced every minute, checked over HTTP by one controller and by
Prometheus with the blackbox exporter. Each hundred targets are a configured service, or each ten a discovered one.
One server answers for all of them in a network namespace, and notes when each is first asked; those that have left
answer 503."""
import argparse
import contextlib
import json
import os
import re
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
from lab import LocalConnection, wait_for  # noqa: E402
from resident import resident_kib  # noqa: E402
from result import exit_skipped, optimized_build, result_add  # noqa: E402

BLACKBOX = "prometheus-blackbox-exporter"
DISCOVERED = "Ephor, discovered services"


def address(number: int) -> str:
    return f"127.1.{number // 250}.{number % 250 + 1}"


class Fleet:
    def __init__(self, home: Path, count: int, is_discovered: bool) -> None:
        self.home, self.count, self.is_discovered = home, count, is_discovered
        self.services = max(1, count // (10 if is_discovered else 100))
        self.first = 0
        self.gone: set[str] = set()
        self.asked: dict[str, float] = {}
        self.requests = 0
        self.listener = socket.create_server(("", 0), backlog=4096)
        threading.Thread(target=self.serve, daemon=True).start()
        self.replace(0)

    def serve(self) -> None:
        while True:
            client = self.listener.accept()[0]
            with client, contextlib.suppress(OSError):
                target = client.getsockname()[0]
                self.asked.setdefault(target, time.monotonic())
                self.requests += 1
                client.recv(4096)
                client.sendall(b"HTTP/1.0 %d x\r\nContent-Length: 0\r\n\r\n" % (503 if target in self.gone else 200))

    def replace(self, count: int) -> dict[str, float]:
        """Returns when each new target was listed."""
        self.first += count
        numbers, port = range(self.first, self.first + self.count), self.listener.getsockname()[1]
        groups = [{"targets": [f"{address(n)}:{port}" for n in numbers[i::self.services]],
                   "labels": {"app": f"a{numbers[i] % self.services}"}} for i in range(self.services)]
        (self.home / "new").write_text(json.dumps(groups))
        (self.home / "new").rename(self.home / "targets.json")
        self.gone.update(map(address, range(self.first - count, self.first)))
        return dict.fromkeys(map(address, numbers[self.count - count:]), time.monotonic())


def ephor(fleet: Fleet, args: argparse.Namespace) -> list[list[str]]:
    home = fleet.home
    services = "".join(f'a{i} : {{ members = ( {{ select = [ "app=a{i}" ]; }} ); '
                       'checks = [ "page" ]; active = "all"; };\n'
                       for i in range(0 if fleet.is_discovered else fleet.services))
    template = 'services : { by = [ "app" ]; checks = [ "page" ]; };' if fleet.is_discovered else ""
    (home / "ephor.conf").write_text(f"""name = "fleet"; http : {{ listen = [ ]; }};
local : {{ state_dir = "state"; socket = "ctl.sock"; user = ""; cluster_dir = "cluster"; canaries = [ ]; }};
discover : {{ t : {{ type = "file"; path = "targets.json"; networks = [ "127.1.0.0/16" ]; {template} }}; }};
checks : {{ page : {{ type = "http"; url = "http://$ADDRESS$:$PORT$/"; interval = "{args.interval}s"; }}; }};
services : {{ {services} }};
""")
    return [[f"{args.build}/ephord", "-c", f"{home}/ephor.conf"]]


def prometheus(fleet: Fleet, args: argparse.Namespace) -> list[list[str]]:
    home = fleet.home
    (home / "blackbox.yml").write_text("modules: { http: { prober: http, http: { preferred_ip_protocol: ip4 } } }")
    relabel = [{"source_labels": ["__address__"], "target_label": "__param_target"},
               {"source_labels": ["__address__"], "target_label": "instance"},
               {"replacement": "127.0.0.1:9115", "target_label": "__address__"}]
    (home / "prometheus.yml").write_text(json.dumps({"scrape_configs": [{
        "job_name": "t", "scrape_interval": f"{args.interval}s", "metrics_path": "/probe", "relabel_configs": relabel,
        "params": {"module": ["http"]}, "file_sd_configs": [{"files": [f"{home}/targets.json"]}]}]}))
    return [[BLACKBOX, f"--config.file={home}/blackbox.yml", "--web.listen-address=127.0.0.1:9115"],
            ["prometheus", f"--config.file={home}/prometheus.yml", f"--storage.tsdb.path={home}/data",
             "--web.listen-address=127.0.0.1:9090"]]


def family(pids: list[int]) -> Iterator[int]:
    for pid in pids:
        yield pid
        found = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True, check=False)
        yield from family(list(map(int, found.stdout.split())))


def cpu_s(pids: list[int]) -> float:
    """Children that have ended count with their parent."""
    ticks = 0
    for pid in family(pids):
        with contextlib.suppress(OSError):
            ticks += sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def count_late(home: Path) -> int:
    with contextlib.closing(LocalConnection(f"{home}/ctl.sock")) as connection:
        connection.request("GET", "/metrics")
        buckets = dict(re.findall(r'ephor_scheduler_lag_seconds_bucket\{le="([^"]+)"\} (\d+)',
                                  connection.getresponse().read().decode()))
    return int(buckets["+Inf"]) - int(buckets["0.1"])


def observe(fleet: Fleet, pids: list[int], args: argparse.Namespace) -> dict[str, float]:
    """Time is counted in requests, so that both sides do the same work even if one falls behind."""
    listed: dict[str, float] = {}
    memory = []
    began_s, requests = cpu_s(pids), fleet.requests
    for wave in range(1, args.waves + 1):
        listed |= fleet.replace(fleet.count // 10)
        due = requests + wave * fleet.count * args.period // args.interval
        wait_for("the wave is checked", lambda n=due: fleet.requests >= n and listed.keys() <= fleet.asked.keys(),
                 5 * args.period + 30, 0.1)
        memory.append(resident_kib(family(pids)) / 1024)
    delays = [1000 * (fleet.asked[target] - at) for target, at in listed.items()]
    return {"CPU": (cpu_s(pids) - began_s) / args.waves, "memory": max(memory),
            "first check": statistics.median(delays), "last first check": max(delays)}


def measure(name: str, count: int, args: argparse.Namespace) -> None:
    is_ours = name.startswith("Ephor")
    with tempfile.TemporaryDirectory(prefix="discovery-") as folder, contextlib.ExitStack() as stack:
        fleet, pids = Fleet(Path(folder), count, name == DISCOVERED), []
        log = stack.enter_context(open(f"{folder}/log", "wb"))
        for command in (ephor if is_ours else prometheus)(fleet, args):
            process = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
            stack.callback(process.terminate)
            pids.append(process.pid)
        wait_for("all targets are checked", lambda: len(fleet.asked) == count, 120, 0.1)
        figures = observe(fleet, pids, args)
        if is_ours:
            figures["late"] = count_late(fleet.home)
    print(f"{name}, {count} targets: " + ", ".join(f"{what} {n:.1f}" for what, n in figures.items()), flush=True)
    for what, value in figures.items():
        result_add(value, f"{name} {what}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, required=True)
    parser.add_argument("--targets", type=int, default=10000)
    parser.add_argument("--interval", type=int, default=30, help="of the checks, in seconds")
    parser.add_argument("--period", type=int, default=60, help="seconds between two waves")
    parser.add_argument("--waves", type=int, default=2)
    parser.add_argument("--alone", action="store_true", help="compare with nothing")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if os.geteuid() != 0:
        exit_skipped("needs root")
    if not args.inside:
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv, "--inside"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    measure("Ephor", args.targets, args)
    measure(DISCOVERED, args.targets, args)
    if not args.alone:
        measure("Ephor, a tenth", args.targets // 10, args)
    if not args.alone and shutil.which("prometheus") and shutil.which(BLACKBOX):
        measure("Prometheus", args.targets, args)


if __name__ == "__main__":
    main()

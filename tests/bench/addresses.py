#!/usr/bin/env python3
"""Failovers of many addresses, and what they cost at rest, for Ephor and for Keepalived where it is installed.

Two nodes; for Ephor three controllers with their defaults, and one service with a tcp check every 5 s for each address.
Keepalived has one instance for every four addresses, since there are only 255 router ids, and no checks. Clients
connect to a sample of the addresses, including the first and the last; a figure is the longest outage of any of them.
"""
import argparse
import atexit
import ipaddress
import os
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
from cluster import Cluster  # noqa: E402
from lab import Lab, Skipped, Tool, wait_for  # noqa: E402
from result import exit_skipped, optimized_build, result_add  # noqa: E402
from scenario import HASTY  # noqa: E402
from summary import MEASURES  # noqa: E402

CLIENTS, CLIENT_EVERY_US = 8, 10000
NETWORKS = {4: ipaddress.ip_network("10.78.0.0/16"), 6: ipaddress.ip_network("fd77:1::/64")}
FAST = 'recovery : { profile = "fast"; calm_period = "2s"; };\n'  # A failover may end in a fallback.
ANNOUNCING_S = 12  # after an address was acquired
INSTANCE = """
vrrp_instance v{number} {{
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id {number}
    priority {priority}
    advert_int {advert}
    virtual_ipaddress {{
{addresses}
    }}
}}
"""


def cpu_seconds(pids: list[int]) -> float:
    total = 0
    for pid in pids:
        try:
            for task in os.listdir(f"/proc/{pid}/task"):
                with open(f"/proc/{pid}/task/{task}/schedstat", encoding="ascii") as file:
                    total += int(file.read().split()[0])
            with open(f"/proc/{pid}/stat", encoding="ascii") as file:  # the children that have ended
                total += sum(map(int, file.read().rsplit(")", 1)[1].split()[13:15])) * 10**7
        except OSError:
            continue
    return total / 1e9


class Contender:
    def __init__(self, build: str, count: int, version: int, env: dict[str, str]) -> None:
        self.build = build
        self.network = NETWORKS[version]
        self.addresses = [str(self.network[256 + i]) for i in range(count)]
        self.lab: Any = Lab(build, f"ephor-ba{os.getpid()}")  # The benchmark of an idle cluster may run too.
        self.lab.env.update(env)
        atexit.register(self.close)
        self.lab.up()
        for tool in self.lab.tools.values():  # The samplers would cost more than what is measured.
            tool.kill()
        self.lab.tools.clear()
        if version == 6:
            for number, host in enumerate(("cli", "n1", "n2"), 1):
                self.ip(host, "addr", "add", f"fd77::{number}/64", "dev", "eth0", "nodad")
        for host in "cli", "n1", "n2":
            self.ip(host, "route", "add", str(self.network), "dev", "eth0")

    def ip(self, host: str, *words: str) -> str:
        return subprocess.run(["ip", "-n", self.lab.ns(host), *words], capture_output=True, text=True,
                              check=True).stdout

    def count_on(self, n: int) -> int:
        return len(self.ip(f"n{n}", "-o", "addr", "show", "to", str(self.network)).splitlines())

    def holder(self) -> int:
        wanted = len(self.addresses)
        return int(wait_for("one node has all addresses", lambda: next(
            (n for n in (1, 2) if self.count_on(n) == wanted and self.count_on(3 - n) == 0), 0), 120, 0.5))

    def settle(self) -> None:
        """Until the standby could take over."""

    def outage_ms(self, fail: Callable[[int], object], mend: Callable[[int], object]) -> float:
        self.settle()
        n = self.holder()
        last = len(self.addresses) - 1
        clients = [Tool(["ip", "netns", "exec", self.lab.ns("cli"), os.path.join(self.build, "tests/tools/vippoll"),
                         "-i", str(CLIENT_EVERY_US), "-t", "100", self.addresses[i], "80"])
                   for i in sorted({k * last // (CLIENTS - 1) for k in range(CLIENTS)})]
        time.sleep(0.3)
        fail(n)
        time.sleep(2)  # Listing addresses would take processor time from the failover.
        wait_for("the standby has all addresses", lambda: self.count_on(3 - n) == len(self.addresses), 120, 0.5)
        time.sleep(0.5)
        totals = [client.end()[1] for client in clients]
        mend(n)
        return float(max(max(t["longest_outage_ms"], t["silent_ms"]) for t in totals))

    def cut_ms(self) -> float:
        return self.outage_ms(lambda n: self.lab.lab("cut", n), self.heal)

    def heal(self, n: int) -> None:
        self.lab.lab("heal", n)

    def percent_at_rest(self, seconds: float) -> tuple[float, float]:
        """Of a core, on the holder and on all controllers."""
        def pids(hosts: list[str]) -> list[int]:
            found = [subprocess.run(["ip", "netns", "pids", self.lab.ns(host)], capture_output=True, text=True,
                                    check=False).stdout.split() for host in hosts]
            return [int(pid) for of_host in found for pid in of_host if not is_nginx(pid)]

        def is_nginx(pid: str) -> bool:
            return os.path.realpath(f"/proc/{pid}/exe").endswith("/nginx")
        self.settle()
        time.sleep(0 if os.environ.get("BENCH_BRIEF") else ANNOUNCING_S)
        groups = [pids([f"n{self.holder()}"]), pids(["c1", "c2", "c3"])]
        before = [cpu_seconds(group) for group in groups]
        time.sleep(seconds)
        holder, controllers = (100 * (cpu_seconds(group) - was) / seconds for group, was in zip(groups, before))
        return holder, controllers

    def close(self) -> None:
        atexit.unregister(self.close)
        if self.lab.cluster is not None:
            self.lab.cluster.close(False)
        self.lab.down()
        shutil.rmtree(self.lab.dir, ignore_errors=True)


class Ephor(Contender):
    def __init__(self, build: str, count: int, version: int, has_program: bool, is_fast: bool = False,
                 programs: str = "") -> None:
        program = os.path.join(programs or build, "ephor-node") if has_program else ""
        super().__init__(build, count, version, {"LAB_CONTROLLERS": "3", "LAB_NODE_PROGRAM": program,
                                                 "EPHORD": os.path.join(programs or build, "ephord")})
        members = '( { node = "n1"; priority = 100; }, { node = "n2"; priority = 50; } )'
        for home in ("", "c2", "c3"):
            with open(self.lab.path(home, "ephor.conf"), "r+", encoding="utf-8") as file:
                start = file.read().split("nodes : {")[0]
                file.seek(0)
                file.truncate()
                file.write(start + (FAST if is_fast else "") + """
nodes : { n1 : { address = "10.77.0.11"; }; n2 : { address = "10.77.0.12"; }; };
checks : { tcp : { type = "tcp"; port = 80; interval = "5s"; }; };
vips : {\n""" + "".join(f'v{i} : {{ address = "{address}"; interface = "eth0"; }};\n'
                        for i, address in enumerate(self.addresses)) + "};\nservices : {\n" + "".join(
                    f's{i} : {{ members = {members}; checks = [ "tcp" ]; vips = [ "v{i}" ]; '
                    f'{HASTY} flaps_max = 0; }};\n'
                    for i in range(count)) + "};\n")
        self.lab.cluster = Cluster(self.lab, 3)
        self.lab.cluster.form()

    def settle(self) -> None:
        def is_calm() -> bool:
            status = self.lab.cluster.leader().json("status")
            services = status.get("services", [])
            return len(services) > 0 and status["cluster"]["profile"]["fallback"] is None and all(
                s["state"] == "ok" and all(m["fit"] or m["active"] for m in s["members"]) for s in services)
        wait_for("all services are ok, and can move", is_calm, 120, 1)
        time.sleep(2)  # The last lease of the default length expires.

    def drain_ms(self) -> float:
        def maintenance(n: int, *options: str) -> None:
            self.lab.cluster.leader().ctl("maintenance", f"n{n}", *options)
        return self.outage_ms(lambda n: maintenance(n, "--yes"), lambda n: maintenance(n, "--off"))


class Keepalived(Contender):
    def __init__(self, build: str, count: int, version: int, advert: float) -> None:
        super().__init__(build, count, version, {})
        for n in (1, 2):
            conf = self.lab.path(f"n{n}", "keepalived.conf")
            with open(conf, "w", encoding="utf-8") as file:
                file.write("global_defs {\n    vrrp_version 3\n}\n" + "".join(
                    INSTANCE.format(number=1 + i // 4, priority=150 - 50 * n, advert=advert,
                                    addresses="\n".join(f"        {a} dev eth0" for a in self.addresses[i:i + 4]))
                    for i in range(0, count, 4)))
            os.chmod(conf, 0o600)
            self.lab.lab("on", n, "sh", "-c", "keepalived --use-file=/run/node/keepalived.conf --pid=/run/node/ka.pid "
                         "--vrrp_pid=/run/node/kv.pid -P >/dev/null 2>&1 </dev/null")
            self.holder()

    def settle(self) -> None:
        time.sleep(2)


def measure(name: str, contender: Contender, runs: int, seconds: float) -> None:
    try:
        holder, controllers = contender.percent_at_rest(seconds)
        cut = statistics.median(contender.cut_ms() for _ in range(runs))
        drain = contender.drain_ms() if isinstance(contender, Ephor) else None
    finally:
        contender.close()
    what = f"{len(contender.addresses)} IPv{contender.network.version}"
    drained = "-" if drain is None else f"{drain:.0f}"
    print(f"{what:>10}  {name:<18} {cut:>8.0f} {drained:>8} {holder:>8.2f} {controllers:>11.1f}", flush=True)
    for figure, value in (("link cut", cut), ("drain", drain), ("holder at rest", holder)):
        label = f"{figure}, {what}, {name}"
        if value is not None and any(label in (m.ours, m.theirs) for m in MEASURES):
            result_add(value, label)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, required=True)
    parser.add_argument("--counts", type=int, nargs="+", default=[1, 20, 100, 300, 1000])
    parser.add_argument("--versions", type=int, nargs="+", choices=NETWORKS, default=[4, 6])
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--rest", type=float, default=10, help="seconds")
    parser.add_argument("names", nargs="*", help="the contenders")
    args = parser.parse_args()
    build = os.path.abspath(args.build)
    contenders: dict[str, Callable[[int, int], Contender]] = {
        "ephor-node": lambda count, version: Ephor(build, count, version, True),
        "fast profile": lambda count, version: Ephor(build, count, version, True, True),
        "shell": lambda count, version: Ephor(build, count, version, False)}
    if shutil.which("keepalived"):
        contenders["Keepalived, 1 s"] = lambda count, version: Keepalived(build, count, version, 1)
        contenders["Keepalived, 0.1 s"] = lambda count, version: Keepalived(build, count, version, 0.1)
    print(f"{'addresses':>10}  {'':<18} {'cut, ms':>8} {'drain':>8} {'holder %':>8} {'controllers':>11}")
    try:
        for version in args.versions:
            for count in args.counts:
                for name in args.names or contenders:
                    measure(name, contenders[name](count, version), args.runs, args.rest)
    except Skipped as reason:
        exit_skipped(str(reason))


if __name__ == "__main__":
    main()

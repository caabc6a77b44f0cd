#!/usr/bin/env python3
"""Failovers of Ephor beside those of Keepalived, where it is installed: the same nodes, nginx and
client, run by run in turns. The client connects through the address every 2 ms; an outage is the time
between two attempts that succeeded. Prints medians, maxima, ratios, the goals, and where Ephor's time goes.

Ephor: three controllers, checks every second, everything else as it is by default, and no restart,
since Keepalived has none; once more with the fast profile and its check interval, where a fault waits
until short leases are in use. Keepalived: a script every second, advertisements every 1 s and every 0.1 s.
"""
import argparse
import atexit
import os
import shutil
import signal
import statistics
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
from cluster import Cluster  # noqa: E402
from failover_budget import print_budget, split_outage  # noqa: E402
from fast_profile import FAST, await_short_lease, journal_of  # noqa: E402
from lab import VIP, Failed, Lab, Late, Skipped, Tool, wait_for  # noqa: E402
from result import exit_late, exit_skipped, result_add  # noqa: E402
from scenario import HASTY  # noqa: E402

GOALS_MS = {"service failure": (250, 150), "holder's link cut": (1200, 300), "planned switchover": (30, 30)}
GOLDEN_RATIO = 0.618034
EPHORS = ("Ephor", "Ephor, fast")

# One setting a line: what follows on the same line is not read.
KEEPALIVED = """
global_defs {{
    router_id {name}
    vrrp_version 3
    script_user root
    enable_script_security
}}
vrrp_script web {{
    script "/usr/bin/curl -sf -m 1 -o /dev/null http://{own}/"
    interval 1
    timeout 1
}}
vrrp_instance web {{
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int {advert}
    virtual_ipaddress {{
        {vip}/32 dev eth0
    }}
    track_script {{
        web
    }}
}}
"""


class Contender:
    """Somebody who keeps the address on one of two nodes."""

    def __init__(self, build, name, controllers="1"):
        self.lab = Lab(build, f"ephor-b{name}")
        self.lab.env["LAB_CONTROLLERS"] = controllers
        self.build = build
        self.phase = 0
        atexit.register(self.remove)
        self.lab.up()

    def holder(self):
        return wait_for("a node with the address",
                        lambda: next((n for n in (1, 2) if self.lab.has_address(n)), None), 60, 0.2)

    def outage(self, fail, mend):
        """Milliseconds without the service, for the client."""
        wait_for("a steady start", self.is_ready, 60, 0.2)
        self.prepare()
        n = self.holder()
        poll = Tool(["ip", "netns", "exec", self.lab.ns("cli"),
                     os.path.join(self.build, "tests/tools/vippoll"), VIP, "80"])
        self.phase = (self.phase + GOLDEN_RATIO) % 1  # spreads the faults evenly over a period of checks or leases
        period = 1 if fail is fail_service else 0.2
        time.sleep(0.2 + (self.phase * period - time.monotonic()) % period)
        try:
            undo = fail(self, n)
            time.sleep(0.4)  # asking takes processor time from a quick failover
            wait_for("the other node has the service",
                     lambda: self.lab.has_address(3 - n) and self.lab.client() == f"n{3 - n}", 30, 0.2)
            time.sleep(0.1)
        finally:
            _, totals = poll.end()
        self.account(totals)
        mend(self, n)
        del undo
        return totals["longest_outage_ms"]

    def prepare(self):
        """Before a fault."""

    def account(self, totals):
        """After the failover."""

    def remove(self):
        self.lab.down()
        shutil.rmtree(self.lab.dir, ignore_errors=True)


class Ephor(Contender):
    def __init__(self, build, is_fast=False):
        super().__init__(build, "f" if is_fast else "e", "3")
        self.is_fast = is_fast
        self.seen = 0
        self.steps = []
        if is_fast:
            self.lab.edit_all(FAST, ('interval = "1s"; ', ""))
        self.lab.edit_all(('timeout = "1s"; retry = "300ms"; fall = 3; rise = 2;', ""),
                          ('restart = [ "/run/node/nginx-ctl", "restart" ];', ""),
                          ('vips = [ "web" ];', f'vips = [ "web" ]; {HASTY} flaps_max = 0;'))
        self.lab.cluster = Cluster(self.lab, 3)
        atexit.register(self.lab.cluster.close, False)
        self.lab.cluster.form()

    def is_ready(self):
        status = self.lab.cluster.leader().json("status")
        service = status["services"][0]
        return self.lab.cluster.held_by() is not None and \
            all(m["state"] == "ok" for m in service["members"]) and \
            all(m["fit"] or m["active"] for m in service["members"])

    def prepare(self):
        if self.is_fast:
            await_short_lease(self.lab, 1, 2)
        self.seen = self.lab.cluster.leader().log_index()

    def account(self, totals):
        lines = sorted((line for line in self.lab.cluster.leader().journal() if line["index"] > self.seen),
                       key=lambda line: (line["index"], line["line"]))
        self.steps.append(split_outage(lines, totals["outage_began_ms"], totals["longest_outage_ms"]))

    def switch_over(self):
        self.lab.cluster.leader().ctl("failover", "web", "--yes")


class Keepalived(Contender):
    def __init__(self, build, advert):
        super().__init__(build, "k" + str(advert).replace(".", ""))
        self.advert = advert
        atexit.register(self.stop)
        for n in (1, 2):
            self.start(n)

    def start(self, n):
        conf = self.lab.path(f"n{n}", "keepalived.conf")
        with open(conf, "w", encoding="utf-8") as file:
            file.write(KEEPALIVED.format(name=f"n{n}", own=f"10.77.0.1{n}", priority=100 - n,
                                         advert=self.advert, vip=VIP))
        os.chmod(conf, 0o600)
        self.lab.lab("on", n, "sh", "-c",
                     "keepalived --use-file=/run/node/keepalived.conf --pid=/run/node/ka.pid "
                     "--vrrp_pid=/run/node/kv.pid --checkers_pid=/run/node/kc.pid -P -l "
                     ">/dev/null 2>&1 </dev/null")

    def is_ready(self):
        return self.lab.has_address(1) != self.lab.has_address(2) and \
            self.lab.client() != "" and time.monotonic() > self.ready_at

    ready_at = 0

    def settle(self):
        """Until its script has seen both nodes well, and the standby hears the master."""
        self.ready_at = time.monotonic() + 3

    def switch_over(self):
        """As an administrator does it: the one that has the address is stopped, and started again."""
        n = self.holder()
        self.lab.lab("on", n, "sh", "-c", "kill $(cat /run/node/ka.pid)")
        wait_for("it has ended",
                 lambda: self.lab.lab("on", n, "sh", "-c", "test -e /run/node/ka.pid && echo x",
                                      check=False) == "", 10)
        self.restart = n

    restart = 0

    def stop(self):
        for n in (1, 2):
            self.lab.lab("on", n, "sh", "-c", "kill $(cat /run/node/ka.pid)", check=False)


def fail_service(c, n):
    c.lab.lab("break-service", n)


def mend_service(c, n):
    c.lab.mend(n)
    getattr(c, "settle", lambda: None)()


def fail_link(c, n):
    c.lab.lab("cut", n)


def mend_link(c, n):
    c.lab.lab("heal", n)
    getattr(c, "settle", lambda: None)()


def switch_over(c, _):
    c.switch_over()


def after_switch(c, _):
    if getattr(c, "restart", 0):
        c.start(c.restart)
        c.restart = 0
    getattr(c, "settle", lambda: None)()


SITUATIONS = {"service failure": (fail_service, mend_service),
              "holder's link cut": (fail_link, mend_link),
              "planned switchover": (switch_over, after_switch)}


def block_controllers(c, n, action):
    c.lab.lab("on", n, "sh", "-c",
              f"for i in 1 2 3 4 5; do ip route {action} blackhole 10.77.0.$i; done")


def double_ownership(c, seconds):
    """Seconds with the address on both nodes, while what keeps them apart is cut and clients are not."""
    wait_for("a steady start", c.is_ready, 60, 0.2)
    c.prepare()
    n = c.holder()
    if isinstance(c, Ephor):
        c.lab.watched()  # fails if the address was on two nodes in any run before
    else:
        c.lab.tools["watch"].end()
    c.lab.tools["watch"] = Tool(before_command(c))
    if isinstance(c, Ephor):
        block_controllers(c, n, "add")
    else:
        for m in (1, 2):
            c.lab.lab("on", m, "nft", "add table ip b; add chain ip b i { type filter hook input "
                                      "priority 0; }; add rule ip b i ip protocol vrrp drop")
    time.sleep(seconds)
    if isinstance(c, Ephor):
        block_controllers(c, n, "del")
    else:
        for m in (1, 2):
            c.lab.lab("on", m, "nft", "delete", "table", "ip", "b")
    _, totals = c.lab.tools["watch"].end()
    c.lab.tools["watch"] = Tool(before_command(c))
    getattr(c, "settle", lambda: None)()
    return totals["both_ms"] / 1000


def before_command(c):
    return [os.path.join(c.build, "tests/tools/vipwatch"), VIP] + \
        [f"n{n}=/run/netns/{c.lab.ns(f'n{n}')}" for n in (1, 2)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default=".")
    parser.add_argument("--runs", type=int, default=20)
    parser.add_argument("--partition", type=int, default=5, help="seconds between the nodes")
    args = parser.parse_args()
    build = os.path.abspath(args.build)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # removes the labs, too
    if os.geteuid() != 0:
        exit_skipped("needs root, for network namespaces")
    contenders = {"Ephor": Ephor(build), "Ephor, fast": Ephor(build, is_fast=True)}
    if shutil.which("keepalived", path="/usr/sbin:/usr/bin") is None:
        print("keepalived is not installed: Ephor alone")
    else:
        contenders["Keepalived, 1 s"] = Keepalived(build, 1)
        contenders["Keepalived, 0.1 s"] = Keepalived(build, 0.1)
    print(f"| outage in ms, {args.runs} runs | " + " | ".join(
        f"{name}: median / max" for name in contenders) + " | goal: default / fast |")
    print("| --- |" + " --- |" * (len(contenders) + 1))
    budgets = {}
    for what, (fail, mend) in SITUATIONS.items():
        outages = {name: [] for name in contenders}
        for _ in range(args.runs):
            for name, contender in contenders.items():
                outages[name].append(contender.outage(fail, mend))
        for name, times in outages.items():
            result_add(statistics.median(times), f"{name} {what}")
        medians = [statistics.median(outages[name]) for name in EPHORS]
        for name in EPHORS:
            budgets[f"{what}: {name}"] = contenders[name].steps[-args.runs:]
        cells = [f"{statistics.median(o):.0f} / {max(o):.0f}" +
                 ("" if name in EPHORS else
                  " (Ephor takes " + " / ".join(f"{m / statistics.median(o):.2f}" for m in medians) + ")")
                 for name, o in outages.items()]
        cells.append(" / ".join(f"{goal} {'reached' if median <= goal else 'MISSED'}"
                                for median, goal in zip(medians, GOALS_MS[what])))
        print(f"| {what} | " + " | ".join(cells) + " |", flush=True)
    both = {name: double_ownership(c, args.partition) for name, c in contenders.items()}
    for name, seconds in both.items():
        result_add(seconds, f"{name} on two nodes during a partition")
    print(f"| on two nodes during {args.partition} s of a partition between them | " +
          " | ".join(f"{seconds:.1f} s" for seconds in both.values()) + " | 0 / 0 |")
    print_budget(budgets)
    fallbacks = [text for text in journal_of(contenders["Ephor, fast"].lab, "profile") if "falling back" in text]
    print(f"\nThe fast profile fell back {len(fallbacks)} times" + (f", last: {fallbacks[-1]}" if fallbacks else ""))


if __name__ == "__main__":
    try:
        main()
    except Skipped as reason:
        exit_skipped(str(reason))
    except Late as reason:
        exit_late(str(reason))
    except (Failed, subprocess.CalledProcessError) as problem:
        sys.exit(f"failover.py: {problem}")

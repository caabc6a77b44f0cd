"""Ephor and Keepalived, each in a lab of its own with the same nodes, nginx and client. Benchmarks may run side by
side, so each gives its labs names that no other one uses."""
import atexit
import os
import shutil
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
from cluster import Cluster  # noqa: E402
from failover_budget import split_outage  # noqa: E402
from fast_profile import FAST, await_short_lease  # noqa: E402
from lab import VIP, Lab, Tool, wait_for  # noqa: E402
from scenario import HASTY  # noqa: E402

GOLDEN_RATIO = 0.618034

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
AWAIT_ADVERT = """
import socket, time
socket.socket(socket.AF_INET, socket.SOCK_RAW, 112).recv(1)
print(time.monotonic())
"""


def has_keepalived():
    return shutil.which("keepalived", path="/usr/sbin:/usr/bin") is not None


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

    def await_ready(self):
        """The node that has the address, once a fault may begin."""
        wait_for("a steady start", self.is_ready, 60, 0.2)
        self.prepare()
        return self.holder()

    def start_client(self):
        return Tool(["ip", "netns", "exec", self.lab.ns("cli"),
                     os.path.join(self.build, "tests/tools/vippoll"), VIP, "80"])

    def renewals(self):
        """The period in which the holder renews its right to the address, and a time at which one began."""
        return 0.2, 0

    def outage(self, fail, mend, period=None):
        """Milliseconds without the service, for the client. Faults are spread evenly over the period of what
        detects them, by default that of the renewals."""
        n = self.await_ready()
        period, origin = (period, 0) if period else self.renewals()
        poll = self.start_client()
        self.phase = (self.phase + GOLDEN_RATIO) % 1
        time.sleep(0.2 + (origin + self.phase * period - time.monotonic()) % period)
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
        self.settle()
        del undo
        return totals["longest_outage_ms"]

    def prepare(self):
        """Before a fault."""

    def account(self, totals):
        """After the failover."""

    def settle(self):
        """After a repair."""

    def remove(self):
        atexit.unregister(self.remove)
        if self.lab.cluster is not None:
            self.lab.cluster.close(cleanly=False)
        self.lab.down()
        shutil.rmtree(self.lab.dir, ignore_errors=True)


class Ephor(Contender):
    def __init__(self, build, name, is_fast=False, controllers=3):
        super().__init__(build, name, str(controllers))
        self.is_fast = is_fast
        self.seen = 0
        self.steps = []
        if is_fast:
            self.lab.edit_all(FAST, ('interval = "1s"; ', ""))
        self.lab.edit_all(('timeout = "1s"; retry = "300ms"; fall = 3; rise = 2;', ""),
                          ('restart = [ "/run/node/nginx-ctl", "restart" ];', ""),
                          ('vips = [ "web" ];', f'vips = [ "web" ]; {HASTY} flaps_max = 0;'))
        self.lab.cluster = Cluster(self.lab, controllers)
        self.form()

    def form(self):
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
    def __init__(self, build, name, advert):
        super().__init__(build, name)
        self.advert = advert
        for n in (1, 2):
            self.start(n)

    def start(self, n):
        conf = self.lab.path(f"n{n}", "keepalived.conf")
        with open(conf, "w", encoding="utf-8") as file:
            file.write(KEEPALIVED.format(name=f"n{n}", own=f"10.77.0.1{n}", priority=100 - n,
                                         advert=self.advert, vip=VIP))
        os.chmod(conf, 0o600)
        self.lab.lab("on", n, "sh", "-c",
                     "rm -f /run/node/k?.pid; "  # A loss of power leaves them behind.
                     "keepalived --use-file=/run/node/keepalived.conf --pid=/run/node/ka.pid "
                     "--vrrp_pid=/run/node/kv.pid --checkers_pid=/run/node/kc.pid -P -l "
                     ">/dev/null 2>&1 </dev/null")

    def is_ready(self):
        return self.lab.has_address(1) != self.lab.has_address(2) and \
            self.lab.client() != "" and time.monotonic() > self.ready_at

    ready_at = 0

    def renewals(self):
        """Each takeover shifts the advertisements, so the clock alone would favour a part of their period."""
        return self.advert, float(self.lab.lab("in", f"n{3 - self.holder()}", sys.executable, "-c", AWAIT_ADVERT))

    def settle(self):
        """Until its script has seen both nodes well, and the standby hears the master."""
        self.ready_at = time.monotonic() + 3

    def switch_over(self):
        """As an administrator does it: the one that has the address is stopped, and started again."""
        self.restart = self.holder()
        self.stop(self.restart)

    restart = 0

    def stop(self, n):
        self.lab.lab("on", n, "sh", "-c", "kill $(cat /run/node/ka.pid)")
        wait_for("it has ended",
                 lambda: self.lab.lab("on", n, "sh", "-c", "test -e /run/node/ka.pid && echo x",
                                      check=False) == "", 10)

"""Outages that began with a fault of the network or with a delayed message."""
# mypy: allow-untyped-decorators
import concurrent.futures
import ctypes
import http.server
import os
import subprocess
import threading
import time
from typing import Any

import routed
from evidence import NO_RESTART, count_moves, read_file, write_file
from lab import VIP, Lab, claim, no_lapse, stays, wait_for
from many_eyes import cut_off
from recovery import ONCE, runs
from scenario import scenario

ROLES = ('promote = [ "sh", "-c", "echo primary >/run/node/role" ]; '
         'demote = [ "sh", "-c", "echo standby >/run/node/role" ];')
MACHINES = (1, 2, "c1", "c2", "c3")


def primaries(lab: Lab) -> list[int]:
    paths = {n: lab.path(f"n{n}", "role") for n in (1, 2)}
    return [n for n, path in paths.items() if os.path.exists(path) and read_file(path) == "primary\n"]


def switch_all(lab: Lab, verb: str) -> None:
    with concurrent.futures.ThreadPoolExecutor(len(MACHINES)) as pool:
        for done in [pool.submit(lab.lab, verb, machine) for machine in MACHINES]:
            done.result()


def is_served(lab: Lab) -> bool:
    cluster: Any = lab.cluster
    return cluster.held_by() is not None and lab.client() == cluster.held_by()


@scenario(tier="slow", settings=ROLES, edits=[NO_RESTART], patient=True, seconds=70)
def github_2018_a_partition_of_43_seconds(lab: Lab) -> None:
    """The primary keeps running on the far side. Without a fence device nothing else is promoted."""
    claim(primaries(lab) == [1], f"the primaries are {primaries(lab)}")
    lab.lab("cut", 1)
    stays("n1 is the only primary", lambda: primaries(lab) == [1], 43)
    lab.in_journal(r"hold web: nothing is done \(rule 16")
    claim(not lab.has_address(1) and not lab.has_address(2), "the price is that the address is down meanwhile")
    lab.lab("heal", 1)

    def is_back() -> bool:
        claim(len(primaries(lab)) <= 1, "there are two primaries")
        return any(lab.is_settled(f"n{n}") and lab.client() == f"n{n}" for n in primaries(lab))
    wait_for("clients reach the one primary", is_back, 60)


@scenario(tier="slow", controllers=3, settle=False, seconds=130, edits=[
    ONCE, ("services : {", 'fences : { pdu : { agent = "@DIR@/pdu"; }; };\nservices : {'),
    *((f'"10.77.0.1{n}";', f'"10.77.0.1{n}"; fence = [ "pdu" ];') for n in (1, 2))])
def github_2012_a_frozen_network_makes_pairs_fence_each_other(lab: Lab) -> None:
    """No packet passes for 90 s. The fence device works all the time, and must not be used."""
    cluster: Any = lab.cluster
    write_file(lab.path("fenced"), "", 0o666)
    write_file(lab.path("pdu"), f"#!/bin/sh\ngrep -E '^action=(off|reboot)' >>{lab.path('fenced')}\nexit 0\n", 0o755)
    lab.edit_all(("@DIR@", lab.dir))
    write_file(lab.path("n2", "no-service"), "")
    lab.lab("stop-service", 2)
    cluster.form()
    cluster.service_is("n1")

    def is_calm() -> bool:
        return read_file(lab.path("fenced")) == "" and not (runs(lab, 1) and runs(lab, 2))
    switch_all(lab, "cut")
    stays("no node is switched off", lambda: read_file(lab.path("fenced")) == "", 90)
    claim(is_calm(), "it runs on both nodes")
    switch_all(lab, "heal")
    wait_for("clients are served again", lambda: is_served(lab), 90)
    stays("no node is switched off afterwards, and it runs on one", is_calm, 10)


@scenario(tier="slow", controllers=3, settings=ROLES, edits=[NO_RESTART], seconds=90)
def gocardless_2015_a_router_that_flaps(lab: Lab) -> None:
    """All machines lose each other three times. No operator has to repair anything."""
    def has_one_primary() -> bool:
        claim(len(primaries(lab)) <= 1, "there are two primaries")
        return len(primaries(lab)) == 1
    for _ in range(3):
        switch_all(lab, "cut")
        wait_for("the lease expires", lambda: has_one_primary() and not (lab.has_address(1) or lab.has_address(2)), 30)
        switch_all(lab, "heal")
        wait_for("clients reach the primary", lambda: has_one_primary() and is_served(lab) and
                 [lab.client()] == [f"n{n}" for n in primaries(lab)], 90)


@scenario(tier="slow", controllers=3, patient=False, settle=False, seconds=60,
          edits=[('name = "lab";', 'name = "lab"; quorum : { timing = "wan"; };'),
                 ('interface = "eth0";', 'interface = "eth0"; lease = "10s";')])
def cloudflare_2020_a_switch_that_fails_in_part(lab: Lab) -> None:
    """One controller loses the leader, while the third one reaches both."""
    cluster: Any = lab.cluster
    cluster.form()
    cluster.service_is("n1")
    leader, follower = cluster.leader(), cluster.follower()
    term = leader.cluster()["log"]["term"]
    cut_off(lab, follower.name, f"10.77.0.{leader.name[1:]}")
    wait_for("the leader misses it", lambda: any(
        line["object"] == follower.name and "is absent" in line["text"] for line in leader.journal()), 40)
    stays("there is no election", lambda: leader.leads() and leader.cluster()["log"]["term"] == term, 15, no_lapse)
    claim(count_moves(leader.journal()) == 0, "a healthy service was moved")
    lab.lab("break-service", 1)
    cluster.service_is("n2", 60)
    lab.client_reaches("n2")


class Heartbeats(http.server.BaseHTTPRequestHandler):
    times: list[float] = []

    def do_GET(self) -> None:
        self.times.append(time.monotonic())
        self.send_response(204)
        self.end_headers()

    do_POST = do_GET

    def log_message(self, *_: Any) -> None:
        pass


def serve_heartbeats(lab: Lab) -> None:
    """In the client's network, which only this thread enters."""
    with open(f"/run/netns/{lab.ns('cli')}", encoding="ascii") as namespace:
        claim(ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0, "the client's network cannot be entered")
    http.server.HTTPServer(("10.77.0.50", 8080), Heartbeats).serve_forever()


@scenario(tier="slow", controllers=3, settle=False, seconds=50, edits=[
    ('name = "lab";', 'name = "lab"; notify : { heartbeat_url = "http://10.77.0.50:8080/"; '
                      'heartbeat_interval = "5s"; };')])
def roblox_2021_monitoring_that_depends_on_the_failed_cluster(lab: Lab) -> None:
    """The consensus cluster itself fails. The survivor still shows that, and its heartbeat stops."""
    cluster: Any = lab.cluster
    threading.Thread(target=serve_heartbeats, args=(lab,), daemon=True).start()
    cluster.form()
    cluster.service_is("n1")
    wait_for("heartbeats arrive", lambda: Heartbeats.times, 30)
    survivor = cluster["c1"]
    for controller in cluster.all[1:]:
        controller.kill()
    wait_for("ephorctl reports the lost quorum", lambda: "no quorum" in survivor.ctl("status").stdout.lower(), 30)
    claim("no quorum" in lab.page("/")[1].lower(), "the status page does not report the lost quorum")
    wait_for("two heartbeats are missing", lambda: time.monotonic() - Heartbeats.times[-1] > 12, 40)
    claim(lab.client() == "n1", "the service has failed with the quorum")


@scenario(tier="slow", settle=False, seconds=45)
def aws_2025_a_stale_plan_is_applied_late(lab: Lab) -> None:
    """The provider's request for the old holder reaches the router after that for the new one."""
    routed.part(lab)
    routed.start_sshd(lab)
    routed.configure(lab)
    os.rename(lab.path("route"), lab.path("real-route"))
    write_file(lab.path("plans"), "", 0o666)
    write_file(lab.path("route"), f"""#!/bin/sh
[ "$1" != acquire ] || echo $(env | grep ^EPHOR_) >>{lab.path("plans")}
exec {lab.path("real-route")} "$@"
""", 0o755)
    lab.start()
    lab.settled()
    lab.client_reaches("n1")
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 40)
    stale_plan = read_file(lab.path("plans")).splitlines()[0].split()
    late = subprocess.run(["ip", "netns", "exec", lab.ns("c1"), "env", *stale_plan, lab.path("real-route"), "acquire"],
                          input=read_file(lab.path("ssh_key")), capture_output=True, text=True, check=False)
    claim(late.returncode != 0 and "is older than" in late.stdout + late.stderr, f"the stale plan gave {late}")
    claim(" via 10.77.2.1 " in routed.ip(lab, "sw", "route", "show", VIP), "the stale plan changed the route")
    claim(lab.client() == "n2", "clients do not reach n2 any more")

#!/usr/bin/env python3
"""The scenarios of engines.py with quorum.engine = "disk", and those that only shared disks have.

Takes the options of run.py; "make check-disk" runs all. Each controller has its own path to each disk, through
faulty_disks.py or through loop devices.
"""
import fcntl
import os
import stat
import struct
import subprocess
import sys
from typing import Any
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import engines  # noqa: E402
import run  # noqa: E402
from engines import NAME, SERVER, Engine, another_leads, fails_over, never_left, trouble_of, with_each  # noqa: E402
from lab import HERE, Skipped, claim, no_lapse, stays, wait_for  # noqa: E402
from many_eyes import CANARY, cut_off, join, lines, newest  # noqa: E402
from scenario import SCENARIOS  # noqa: E402

SIZE = 32 << 20
LOOP_CTL_GET_FREE, LOOP_CONFIGURE, LO_FLAGS_AUTOCLEAR = 0x4C82, 0x4C0A, 4


class Disk(Engine):
    """Three files, as on an NFS server."""
    name = "disk"
    controllers = 2
    disks = 3
    lab: Any

    def paths(self, controller: str) -> list[str]:
        return [self.lab.path(SERVER, f"{controller}-{disk}") for disk in range(self.disks)]

    def attach(self) -> None:
        if not os.path.exists("/dev/fuse"):
            raise Skipped("there is no /dev/fuse")
        self.process = subprocess.Popen([sys.executable, os.path.join(HERE, "faulty_disks.py"),
                                         self.lab.path("engine"), self.lab.path(SERVER)])
        wait_for("the disks are there", lambda: os.path.exists(self.paths("c1")[0]))

    def start(self) -> None:
        is_new = not os.path.exists(self.lab.path("engine"))
        os.makedirs(self.lab.path("engine"), exist_ok=True)
        os.makedirs(self.lab.path(SERVER), exist_ok=True)
        for disk in range(self.disks if is_new else 0):
            with open(self.lab.path("engine", str(disk)), "wb") as f:
                f.truncate(SIZE)
        self.attach()
        if is_new:
            self.lab.cluster.offline("disk", "format", *self.paths("admin"))

    def kill(self) -> None:
        super().kill()
        subprocess.run(["umount", "--lazy", self.lab.path(SERVER)], check=True)

    def configure(self) -> None:
        for controller in self.lab.cluster.all:
            endpoints = ", ".join(f'"{path}"' for path in self.paths(controller.name))
            self.lab.edit((NAME, f'{NAME} quorum : {{ engine = "disk"; endpoints = [ {endpoints} ]; }};'),
                          controller="" if controller.name == "c1" else controller.name)

    def set_fault(self, fault: str, controller: Any, disks: range, is_on: bool = True) -> None:
        for disk in disks:
            path = self.lab.path("engine", f"{controller.name}-{disk}.{fault}")
            if is_on:
                os.mknod(path)
            else:
                os.unlink(path)


class Loop512(Disk):
    """One block device. Each path is a loop device of its own, so none shares a cache with another."""
    disks = 1
    sector = 512

    def attach(self) -> None:
        if not os.path.exists("/dev/loop-control"):
            raise Skipped("there is no /dev/loop-control")
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "devices", self.lab.path(SERVER)], check=True)
        for controller in ("admin", "c1", "c2"):
            path = self.paths(controller)[0]
            with open("/dev/loop-control", "rb") as control, open(self.lab.path("engine", "0"), "r+b") as store:
                fcntl.flock(control, fcntl.LOCK_EX)  # other labs look for a free one, too
                os.mknod(path, stat.S_IFBLK, os.makedev(7, fcntl.ioctl(control, LOOP_CTL_GET_FREE)))
                os.chmod(path, 0o666)
                # It stays open: the kernel detaches it when the last process of this scenario has ended.
                fcntl.ioctl(os.open(path, os.O_RDWR), LOOP_CONFIGURE,
                            struct.pack("II52xI240x", store.fileno(), self.sector, LO_FLAGS_AUTOCLEAR))
            sector = subprocess.run(["blockdev", "--getss", path], capture_output=True, check=True).stdout
            claim(int(sector) == self.sector, f"{path} has sectors of {sector!r} bytes")


class Loop4096(Loop512):
    sector = 4096


class Pair(Loop512):
    """Two machines that are controllers and nodes, with a check over SSH, and fence devices that need no network."""
    canaries = f'[ "{CANARY}" ]'

    def configure(self) -> None:
        super().configure()
        agent = self.lab.path("fence")
        with open(agent, "w", encoding="utf-8") as f:
            f.write(f'#!/bin/sh\n. /dev/stdin\nif [ -e {agent}-$node-is-off ]; then [ $action = off ] || exit 2\n'
                    "else [ $action = status ]; fi\n")
        os.chmod(agent, 0o755)
        devices = "".join(f'pdu{n} : {{ agent = "{agent}"; options = [ "node=n{n}" ]; }};' for n in (1, 2))
        self.lab.edit_all(
            ("local : {", f"local : {{ canaries = {self.canaries};"),
            ('type = "http"; url = "http://$ADDRESS$/";', 'type = "process"; process = "nginx";'),
            ('vips = [ "web" ];', 'vips = [ "web" ]; fencing = "required";'),
            ("services : {", f"fences : {{ {devices} }}; recovery : {{ fences_max = 4; }};\nservices : {{"),
            *((f'"10.77.0.1{n}";', f'"10.77.0.1{n}"; fence = [ "pdu{n}" ];') for n in (1, 2)))
        for n, controller in enumerate(self.lab.cluster.all, 1):
            controller.move_to_node(n)

    def arrange(self, leader: str, node: str) -> int:
        """Returns the newest line of the journal."""
        cluster = self.lab.cluster
        wait_for("all is well", lambda: all(
            c.json("status").get("services", [{}])[0].get("state") == "ok" and all(
                m.get("connected", True) for m in c.cluster()["members"]) for c in cluster.all), 60)
        wait_for(f"web is on {node}", lambda: cluster.held_by() == node or cluster.leader().ctl(
            "switchover", "web", "--to", node, "--yes", check=False) is None, 60, 0.5)
        wait_for(f"{leader} leads", lambda: cluster[leader].leads() or cluster.leader().ctl(
            "cluster", "transfer", leader, check=False) is None, 30, 0.5)
        return int(newest(cluster))

    def switch_off(self, n: int) -> None:
        self.lab.cluster[f"c{n}"].kill()
        self.lab.lab("power", n, "off")
        os.mknod(self.lab.path(f"fence-n{n}-is-off"))


class PairWithoutCanary(Pair):
    canaries = '[ "gateway" ]'  # the lab has none


SCENARIOS.clear()
for shared in (engines.a_killed_leader_costs_no_address, engines.a_paused_leader_gives_nothing_back,
               engines.a_leader_that_is_cut_off_is_replaced, engines.everything_starts_again,
               engines.steps_of_the_wall_clock_change_nothing, engines.an_unreachable_engine_is_named_and_leases_end,
               engines.a_lost_engine_is_left_by_recover, engines.a_leader_that_reaches_only_the_engine_gives_way):
    with_each([Disk])(shared)
with_each([Disk], controllers=3)(engines.one_survivor_moves_a_service)
with_each([Disk], controllers=3, begins_with_raft=True)(engines.a_switch_there_and_back_costs_no_address)


def survives_and_fails_over(lab: Any, cluster: Any, engine: Disk) -> None:
    shown = cluster.offline("disk", "show", *engine.paths("admin")).stdout
    claim("leader" in shown and "follower" in shown, f"disk show: {shown}")
    for refused, why in ((("format",), "already formatted"), (("free", "--yes", "1"), "controller 1 is running")):
        done = cluster.offline("disk", *refused, *engine.paths("admin"), check=False)
        claim(done.returncode != 0 and why in done.stderr, f"disk {refused[0]}: {done}")
    leader = cluster.leader()
    leader.kill()
    another_leads(cluster, leader)
    stays("the address is on n1", lambda: lab.has_address(1), engine.lease_s, no_lapse)
    never_left(lab)
    fails_over(lab, cluster)
    leader.start()
    cluster.agree()


@with_each([Loop512])
def sectors_of_512_bytes_work(lab: Any, cluster: Any, engine: Disk) -> None:
    survives_and_fails_over(lab, cluster, engine)


@with_each([Loop4096])
def sectors_of_4096_bytes_work(lab: Any, cluster: Any, engine: Disk) -> None:
    survives_and_fails_over(lab, cluster, engine)


@with_each([Disk])
def one_bad_disk_of_three_costs_nothing(lab: Any, cluster: Any, engine: Disk) -> None:
    faults = (("hang", "no answer"), ("fail", ".*Input/output"), ("stale", "it returns old data"))
    for disk, (fault, text) in enumerate(faults):
        for controller in cluster.all:
            engine.set_fault(fault, controller, range(disk, disk + 1))
        leader = cluster.leader()
        leader.in_log(f"{leader.name}-{disk}: {text}.*if another disk fails")
        for controller in cluster.all:
            wait_for("its status warns", lambda c=controller: "if another disk fails" in trouble_of(c))
        leader.ctl("cluster", "transfer")
        leader = another_leads(cluster, leader)
        cluster.agree()
        for controller in cluster.all:
            engine.set_fault(fault, controller, range(disk, disk + 1), False)
        for controller in cluster.all:
            controller.in_log(f"{controller.name}-{disk} works again")
            wait_for("the warning is gone", lambda c=controller: not trouble_of(c))
    never_left(lab)


@with_each([Disk])
def a_leader_that_loses_its_disks_is_replaced(lab: Any, cluster: Any, engine: Disk) -> None:
    for fault, text in (("hang", "no answer"), ("fail", "Input/output error"), ("stale", "returns old data")):
        leader = cluster.leader()
        engine.set_fault(fault, leader, range(1, 3))
        another_leads(cluster, leader)
        wait_for("it says why", lambda c=leader, t=text: t in trouble_of(c) and not c.leads())
        engine.set_fault(fault, leader, range(1, 3), False)
        wait_for("it works again", lambda c=leader: not trouble_of(c))
        cluster.agree()
    never_left(lab)


@with_each([Disk])
def the_leases_of_a_hanging_leader_are_waited_out(lab: Any, cluster: Any, engine: Disk) -> None:
    """Only the old leader reaches n1. Its writes arrive after the address has moved."""
    old, new = cluster.leader(), cluster.follower()
    lab.lab("on", 1, "ip", "route", "add", "blackhole", f"10.77.0.{new.name[1:]}")
    cut_off(lab, old.name, f"10.77.0.{new.name[1:]}", "10.77.0.12")
    engine.set_fault("hang", old, range(3))
    wait_for("the other one leads", new.leads)
    claim(lab.has_address(1), "the lease on n1 ended too soon to show anything")
    wait_for("it gives the address to n2", lambda: lab.has_address(2), 40)
    engine.set_fault("hang", old, range(3), False)
    cluster.agree()
    claim(new.leads() and lab.watched()[1]["moves"] == 1, "the old leader came back, or the address moved again")
    join(lab, old.name)


@with_each([Disk])
def a_disk_is_replaced_and_a_slot_is_freed(lab: Any, cluster: Any, engine: Disk) -> None:
    fails_over(lab, cluster)
    kept, other, fresh = engine.paths("admin")
    refused = cluster.offline("disk", "replace", fresh, kept, other, "--yes", check=False)
    claim("is running; stop it first" in refused.stderr, f"it was replaced while controllers ran: {refused}")
    cluster.leader().ctl("cluster", "transfer", "c1", check=False)
    wait_for("c1 leads", cluster["c1"].leads)
    cluster.close(cleanly=True)
    os.truncate(lab.path("engine", "2"), 0)
    os.truncate(lab.path("engine", "2"), SIZE)
    cluster.offline("disk", "replace", fresh, kept, other, "--yes")
    cluster.offline("disk", "free", "2", kept, other, fresh, "--yes")
    claim("free" in cluster.offline("disk", "show", fresh).stdout, "the slot is not free")
    for controller in cluster.all:
        engine.set_fault("fail", controller, range(1))
        controller.start()
    cluster.service_is("n2")
    cluster.agree()


def the_unplugged_leader_gives_way(lab: Any, cluster: Any, engine: Pair) -> int:
    begin = engine.arrange("c1", "n2")
    lab.lab("cut", 1)
    wait_for("c2 leads", cluster["c2"].leads, 30)
    lab.client_reaches("n2", 30)
    stays("it stays so, for longer than fence_after", lambda: cluster["c2"].leads() and lab.has_address(2),
          engine.lease_s + 6, no_lapse)
    claim(not lines(cluster, "switch n2 off", begin), "the healthy node was to be switched off")
    return begin


@with_each([Pair])
def the_machine_without_a_cable_loses(lab: Any, cluster: Any, engine: Pair) -> None:
    claim(not any(map(trouble_of, cluster.all)), "a canary answers, but there is a warning")
    the_unplugged_leader_gives_way(lab, cluster, engine)
    lab.lab("heal", 1)
    begin = engine.arrange("c2", "n2")
    lab.lab("cut", 2)
    wait_for("c1 leads", cluster["c1"].leads, 30)
    wait_for("it fences the disconnected holder", lambda: lines(cluster, "switch n2 off", begin), 40)
    claim(not lines(cluster, "switch n1 off", begin), "the healthy node was to be switched off")
    engine.switch_off(2)
    lab.client_reaches("n1", 60)


@with_each([PairWithoutCanary])
def without_a_canary_only_a_dead_machine_is_fenced(lab: Any, cluster: Any, engine: Pair) -> None:
    for controller in cluster.all:
        wait_for("its status warns", lambda c=controller: "no canary answers" in trouble_of(c))
    checked = lab.lab("in", "n1", os.path.join(lab.build, "ephorctl"), "--json", "config", "check",
                      lab.path("ephor.conf"))
    claim("local.canaries: this machine has no gateway" in checked, checked)
    begin = the_unplugged_leader_gives_way(lab, cluster, engine)
    claim(not lines(cluster, "switch n1 off", begin), "a node was to be switched off")
    lab.lab("heal", 1)
    engine.arrange("c1", "n2")
    predicted = cluster["c1"].json("simulate", "--down", "n2")["services"]
    claim([service["active"] for service in predicted] == ["n1"], f"one controller is a quorum, but {predicted}")
    engine.switch_off(2)
    lab.client_reaches("n1", 60)


if __name__ == "__main__":
    run.__file__ = __file__  # which it starts again for each scenario
    sys.exit(run.main())

"""Random partitions of the holder of the address. Whatever is cut, for however long: the address is
never on two nodes, and the service is held again. EPHOR_PARTITIONS says how many (make
check-partitions N=200); the rest of the tests contents itself with a few. EPHOR_LABS labs do
that many each. With EPHOR_PROFILE=fast each partition begins during short leases. With EPHOR_ADDRESSES each lab has that
many more services with an address, and a node with the shell script."""
import collections
import os
import random
import signal
import time

from fast_profile import FAST, await_short_lease
from lab import claim, wait_for
from many_addresses import more_addresses, watch_addresses
from scenario import HASTY, scenario

COUNT = int(os.environ.get("EPHOR_PARTITIONS", "5"))
LABS = int(os.environ.get("EPHOR_LABS", "2"))
IS_FAST = os.environ.get("EPHOR_PROFILE") == "fast"
ADDRESSES = int(os.environ.get("EPHOR_ADDRESSES", "0"))
EDITS = ([FAST] if IS_FAST else []) + more_addresses(ADDRESSES)
SHELL = (2,) if ADDRESSES else ()
LONGEST_S = 0.6 if IS_FAST else 2.5  # about two leases
# Each partition is a fall of a member on the node that was cut off.
SETTINGS = f"{HASTY} flaps_max = 0;"
CONTROLLERS = [f"10.77.0.{i}" for i in range(1, 6)]


def cut(lab, n):
    lab.lab("cut", n)
    return lambda: lab.lab("heal", n)


def deaf(lab, n):
    lab.lab("drop", n, "in")
    return lambda: lab.lab("undrop", n)


def mute(lab, n):
    lab.lab("drop", n, "out")
    return lambda: lab.lab("undrop", n)


def no_way_to_the_controllers(lab, n):
    """Clients still reach it, and so do the nodes that it asks for promises."""
    for address in CONTROLLERS:
        lab.lab("on", n, "ip", "route", "add", "blackhole", address)

    def heal():
        for address in CONTROLLERS:
            lab.lab("on", n, "ip", "route", "del", "blackhole", address)
    return heal


def stopped(lab, n):
    """The sessions of its sshd and the lease shells stand still: lines wait, and are read late."""
    pids = lab.lab("on", n, "pgrep", "-f", "sshd: root|ephor-lease", check=False).split()
    lab.lab("on", n, "kill", "-STOP", *pids, check=False)
    return lambda: lab.lab("on", n, "kill", "-CONT", *pids, check=False)


def without_leader(kind):
    """The controllers stand still while the holder asks for promises, is cut off, and perhaps until it is back."""
    def partition_without_leader(lab, n):
        ephords = [lab.ephord] if lab.cluster is None else [c.process for c in lab.cluster.running()]
        for ephord in ephords:
            os.killpg(ephord.pid, signal.SIGSTOP)
        try:
            time.sleep(random.uniform(0, LONGEST_S / 2))
            heal = kind(lab, n)
            time.sleep(random.uniform(0, LONGEST_S / 2))
        finally:
            for ephord in ephords:
                os.killpg(ephord.pid, signal.SIGCONT)
        return heal
    partition_without_leader.__name__ = f"{kind.__name__}_without_leader"
    return partition_without_leader


WITHOUT_LEADER = [without_leader(kind) for kind in (cut, deaf, mute, no_way_to_the_controllers)]
KINDS = [cut, deaf, mute, no_way_to_the_controllers, stopped, *WITHOUT_LEADER]


def held_by(lab):
    """The node that holds the address, as the controllers say and as its kernel does; None."""
    if lab.cluster is not None:
        node = lab.cluster.held_by()
    else:
        service = lab.service()
        node = service["active"] if service["phase"] == "steady" and \
            service["active"] == lab.holder() else None
    return node if node is not None and lab.has_address(int(node[1])) else None


def reach_all(lab):
    status = lab.try_status() if lab.cluster is None else lab.cluster.leader().json("status")
    return status and all(node["reachable"] for node in status["nodes"])


def partition(lab, kind, must_move):
    if IS_FAST:
        await_short_lease(lab, 1, 2)
    n = int(wait_for("somebody holds the address", lambda: held_by(lab), 60)[1])
    wait_for("all nodes are reached", lambda: reach_all(lab), 60)
    heal = kind(lab, n)
    try:
        time.sleep(random.uniform(0.05, LONGEST_S))
        # A new session may help where they stand still, and without a leader the address may stay.
        if kind not in (stopped, *WITHOUT_LEADER) and (must_move or random.random() < 0.6):
            wait_for("another node holds it", lambda: held_by(lab) not in (None, f"n{n}"), 30)
    finally:
        heal()
    wait_for(f"somebody holds the address after '{kind.__name__}'", lambda: held_by(lab), 60)


def partitions(lab, count):
    if ADDRESSES:
        watch_addresses(lab, ADDRESSES)
    lab.prioritize_tools()
    kinds = [KINDS[i % len(KINDS)] if count < 2 * len(KINDS) else random.choice(KINDS) for i in range(count)]
    for i, kind in enumerate(kinds):
        partition(lab, kind, must_move=i == 0)  # By chance, each of a few could be shorter than a lease.
    changes, totals = lab.watched()
    print(f"  {count} partitions: {totals['moves']} moves, longest gap "
          f"{totals['longest_none_ms']:.0f} ms, overlap {totals['both_ms']:.0f} ms, sampled every "
          f"2 ms, longest pause of the sampler {totals['longest_pause_ms']:.0f} ms", flush=True)
    tally = collections.Counter(kind.__name__ for kind in kinds)
    print("  " + ", ".join(f"{tally[name]} {name}" for name in sorted(tally)), flush=True)
    claim(totals["moves"] > 0, f"nothing moved: {changes}")


@scenario(shell=(2,), settings=SETTINGS, edits=EDITS, seconds=30)
def random_partitions_of_the_holder(lab):
    partitions(lab, COUNT)


@scenario(shell=SHELL, settings=SETTINGS, edits=EDITS, controllers=3, seconds=40, patient=False)
def random_partitions_of_the_holder_from_three(lab):
    partitions(lab, COUNT)


def add_lab(number):
    def more(lab):
        partitions(lab, COUNT)
    more.__name__ = f"random_partitions_in_lab_{number:02}"
    scenario(shell=SHELL, settings=SETTINGS, edits=EDITS, controllers=3, seconds=40, patient=False)(more)


for lab_number in range(3, LABS + 1):
    add_lab(lab_number)

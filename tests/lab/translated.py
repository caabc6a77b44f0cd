"""Random partitions of a holder that translates the traffic of its addresses, while its firewall is reloaded or its
lease program is killed. Only the clients of traffic.py judge whether two nodes answer. For the numbers of partitions
and labs, see partitions.py."""
import collections
import itertools
import random
import time
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from containers import VIPS, client_of, nft, reload_firewall
from lab import Lab, claim, wait_for
from overlaps import RETURN_MIN_S, Passage, find_overlaps
from partitions import COUNT, LABS, LONGEST_S, SETTINGS, reach_all, without_leader
from scenario import scenario
from traffic import Traffic

NODES = ("n1", "n2")
EDITS = [("\nvips : {\n", f'\nvips : {{\nweb6 : {{ address = "{VIPS[6]}"; interface = "eth0"; }};\n'),
         ('vips = [ "web" ];', 'vips = [ "web", "web6" ];'), ('checks = [ "ping", "load" ]; };', "};")]
LEASE_S = 1
# After the move, a partition lasts while the old holder still has the address, until its kernel has removed it, or
# until all timeouts of its guard have expired.
BRIEF_S, PAST_ADDRESS_S, PAST_TIMEOUTS_S = 0.5, 5, 30
# A flush removes the guard. The lease program has so long to restore it.
REPAIR_MAX_S = {"ephor-node": 0.25, "shell": 4}

Split = Callable[[Lab, str], Callable[[], None]]


def split(name: str, *matches: str) -> Split:
    """The switch drops the packets, so a flush on the node does not end the partition."""
    def begin(lab: Lab, node: str) -> Callable[[], None]:
        rules = "".join(f"{match.format(node=node, client=client_of(node))} drop; " for match in matches)
        nft(lab, "sw", f"table bridge split {{ chain lose {{ type filter hook forward priority 0; {rules}}}; }}")
        return lambda: nft(lab, "sw", "delete table bridge split")
    begin.__name__ = name
    return begin


SENT, RECEIVED = 'iifname "{node}" oifname != "{client}"', 'oifname "{node}" iifname != "{client}"'
CUT, DEAF, MUTE = split("cut", SENT, RECEIVED), split("deaf", RECEIVED), split("mute", SENT)
NO_CONTROLLER = split("no_controller", 'iifname "{node}" oifname "c1"', 'oifname "{node}" iifname "c1"')
SPLITS = [CUT, DEAF, MUTE, NO_CONTROLLER] * 2 + [without_leader(kind) for kind in (CUT, DEAF, MUTE)]
MISHAPS = ("no_mishap", "kill", "flush_before", "flush_in_lease", "flush_after")


class Round(NamedTuple):
    split: Split
    mishap: str  # There is only one, because no guard survives both a flush and a kill.
    after_move_s: float | None  # With None the partition ends at a random time, whether or not the address has moved.

    def words(self) -> tuple[str, str, str]:
        return self.split.__name__, self.mishap, f"for {self.after_move_s} s" if self.after_move_s else "ended early"


def plan_rounds(count: int) -> list[Round]:
    """Even a short run has the hardest cases."""
    first = [Round(CUT, "kill", PAST_TIMEOUTS_S), Round(NO_CONTROLLER, "flush_in_lease", PAST_ADDRESS_S),
             Round(CUT, "flush_after", PAST_ADDRESS_S)]
    lengths = random.choices((None, BRIEF_S, PAST_ADDRESS_S, PAST_TIMEOUTS_S), (25, 25, 45, 5), k=count)
    return (first + [Round(random.choice(SPLITS), random.choice(MISHAPS), length) for length in lengths])[:count]


class Partitions:
    def __init__(self, lab: Lab, shell: Sequence[int]) -> None:
        self.lab = lab
        self.programs = {node: "shell" if int(node[1:]) in shell or not lab.env["LAB_NODE_PROGRAM"] else "ephor-node"
                         for node in NODES}
        self.traffic = Traffic(lab, NODES)
        self.repairs: list[tuple[str, float, float]] = []  # Between these times that node may lack its guard.
        self.recent: list[Passage] = []
        self.totals: collections.Counter[str] = collections.Counter()
        self.story, self.began, self.old = "the start", time.monotonic(), ""
        self.has_overlap = False  # It is reported only once.

    def await_holder(self, *nodes: str) -> Any:
        def holder() -> Any:
            service = self.lab.service()
            return service["phase"] == "steady" and service["active"] in nodes and all(
                vip["phase"] == "held" and vip["holder"] == service["active"] for vip in service["vips"]) and \
                service["active"]
        return wait_for(f"{' or '.join(nodes)} holds the addresses in {self.story}", holder, every=0.1)

    def flush(self, node: str) -> None:
        began = time.monotonic()
        reload_firewall(self.lab, node)
        self.repairs.append((node, began, time.monotonic() + REPAIR_MAX_S[self.programs[node]]))
        self.story += f", flushed at {time.monotonic() - self.began:.2f} s"

    def kill(self, node: str) -> None:
        """The loop of the shell may already have ended with its session."""
        pids = self.lab.lab("on", node[1:], "pgrep", "-f", "ephor-lease", check=False).split()
        self.lab.lab("on", node[1:], "kill", "-KILL", *pids, check=False)
        self.totals["killed programs"] += bool(pids)

    def play(self, step: Round) -> None:
        old = self.old = self.await_holder(*NODES)
        self.traffic.connect_to(old)
        self.story = f"partition {self.totals['partitions'] + 1} of {old} ({self.programs[old]}): " + \
            ", ".join(step.words())
        self.began = time.monotonic()
        if step.mishap == "flush_before":
            self.flush(old)
        heal = step.split(self.lab, old)
        self.endure(step, old)
        heal()
        wait_for(f"all nodes are reached after {self.story}", lambda: reach_all(self.lab), every=0.1)
        holder = self.await_holder(*NODES)
        self.traffic.reach_from(other_than(holder), holder)
        self.totals.update(partitions=1, moves=int(holder != old))
        self.judge()

    def endure(self, step: Round, old: str) -> None:
        time.sleep(random.uniform(0, LEASE_S))
        if step.mishap == "kill":
            self.kill(old)
        elif step.mishap == "flush_in_lease":
            self.flush(old)
        if step.after_move_s:
            self.traffic.connect_to(self.await_holder(other_than(old)))
        length_s = step.after_move_s or random.uniform(0, LONGEST_S / 2)
        if step.mishap == "flush_after":
            time.sleep(random.uniform(0, length_s))
            self.flush(old)
        time.sleep(length_s)
        # Otherwise the address could move after the clients have begun to look for its holder.
        wait_for(f"the controller notices {self.story}", lambda: not reach_all(self.lab), every=0.1)
        if step.after_move_s and step.split is NO_CONTROLLER:
            self.traffic.reach_from(old, other_than(old))

    def judge(self) -> None:
        if self.has_overlap:
            return
        passages = self.traffic.take_passages()
        self.totals["messages"] += len(passages)
        self.recent += [p for p in passages if not any(node == p.node and begin < p.received and p.sent < end
                                                       for node, begin, end in self.repairs)]
        overlaps = find_overlaps(self.recent)
        self.has_overlap = bool(overlaps)
        shown = [p for p in overlaps if p.node == self.old] or overlaps
        claim(not overlaps, f"two nodes answered in {self.story}{describe(shown, self.began)}")
        self.recent = [p for p in self.recent if p.sent > time.monotonic() - 2 * RETURN_MIN_S]


def other_than(node: str) -> str:
    return NODES[1 - NODES.index(node)]


def describe(overlaps: list[Passage], began: float) -> str:
    times = collections.defaultdict(list)
    for passage in overlaps:
        times[passage.node, passage.what].append(passage.sent - began)
    return "".join(f"\n      {node}: {what}: {len(at)} from {at[0]:.2f} s to {at[-1]:.2f} s"
                   for (node, what), at in sorted(times.items()))


def add_lab(number: int, name: str, shell: Sequence[int]) -> None:
    def run(lab: Lab) -> None:
        lab.tools.pop("watch").kill()  # It would take each moment without a guard for an overlap.
        partitions, rounds = Partitions(lab, shell), plan_rounds(COUNT)
        lab.invariants.append(partitions.judge)
        lab.start()
        lab.settled()
        for step in rounds:
            partitions.play(step)
        for tally in (partitions.totals, collections.Counter(word for step in rounds for word in step.words())):
            print("  " + ", ".join(f"{tally[word]} {word}" for word in sorted(tally)), flush=True)
        claim(partitions.totals["killed programs"], "no lease program was found")
    run.__name__ = f"translated_partitions_{number:02}_with_{name}"
    scenario(tier="slow", shell=shell, settings=SETTINGS, edits=EDITS, settle=False, seconds=80)(run)


for lab_number, programs in zip(range(1, LABS + 1), itertools.cycle(
        (("ephor_node", ()), ("the_shell", (1, 2)), ("both", (2,))))):
    add_lab(lab_number, *programs)

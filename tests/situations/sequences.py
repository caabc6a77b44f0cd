"""Seeded sequences of the events of pairs.py. A seed fixes the events and their times, for every tool."""
import random
import time
from collections.abc import Callable
from typing import NamedTuple

from situations.pairs import row
from situations.situation import Goal, Situation
from situations.world import GATEWAY, NODES, World

SEEDS = range(1, 101)
PAUSES_S = (0, 0.5, 2, 5, 12)
RUNNING = ("up", "stopped")  # The daemon is stopped in the second state.
POWERED = (*RUNNING, "hung", "deaf", "unplugged", "diskless")


class Event(NamedTuple):
    name: str
    cause: Callable[[World, str], object]
    before: tuple[str, ...]  # It can happen to a machine in these states.
    after: str = ""  # The state stays if this is empty.
    seconds: float = 0.5  # The next event begins no sooner.
    weight: int = 1
    hides_gateway: bool = False
    hits_both: bool = False


def shut_down(w: World, node: str) -> None:
    w.begin_shutdown(node)
    w.power_off(node)


EVENTS = (
    Event("{} loses power", World.power_off, POWERED, "off", weight=3),
    Event("both lose power", lambda w, _: w.power_off(*NODES), POWERED, "off", 1, hits_both=True),
    Event("{} shuts down", shut_down, RUNNING, "off", 4, weight=2),
    Event("{} boots", World.power_on, ("off",), "up", 1, weight=16),
    Event("{} hangs", World.stall, ("up",), "hung"),
    Event("{} wakes", World.resume, ("hung",), "up", weight=10),
    Event("{} receives nothing", World.deafen, ("up",), "deaf"),
    Event("{} receives again", World.undeafen, ("deaf",), "up", weight=10),
    Event("{} is unplugged", World.unplug, ("up",), "unplugged"),
    Event("{} is plugged in", World.plug, ("unplugged",), "up", weight=10),
    Event("the disk of {} fails", World.break_disk, ("up",), "diskless"),
    Event("the daemon of {} stops", World.stop_daemon, ("up",), "stopped", 2, weight=2),
    Event("the daemon of {} starts", World.start_daemon, ("stopped",), "up", weight=5),
    Event("the service crashes on {}", World.crash, RUNNING),
    Event("{} loses its addresses", World.flush_addresses, RUNNING),
    Event("{} restarts its interface", World.restart_interface, RUNNING, seconds=1.5),
    Event("the cable of {} is out for 2 s", lambda w, node: w.unplug_for(2, node), RUNNING, seconds=2),
    Event("the gateway is silent for 1 s", lambda w, _: w.unplug_for(1, GATEWAY), POWERED, "", 1, hides_gateway=True),
    Event("the switch reboots", lambda w, _: w.unplug_for(5, *w.ports), POWERED, "", 5, hides_gateway=True),
)


def make_plan(seed: int) -> list[tuple[float, Event, str]]:
    """Returns the time, the event and the machine of each step."""
    chance, states, at, plan = random.Random(seed), dict.fromkeys(NODES, "up"), 0.0, []
    for _ in range(chance.choice((2, 3, 3, 4, 4, 4))):
        possible = [(event, node) for event in EVENTS for node in NODES if states[node] in event.before]
        event, node = chance.choices(possible, [event.weight for event, _ in possible])[0]
        for hit in NODES if event.hits_both else (node,):
            states[hit] = event.after or states[hit]
        plan.append((at, event, node))
        at += event.seconds + chance.choice(PAUSES_S)
    return plan


def sequence(seed: int) -> Situation:
    plan = make_plan(seed)

    def play(w: World) -> None:
        for at, event, node in plan:
            w.wait(w.began + at - time.monotonic())
            w.note(event.name.format(node))
            event.cause(w, node)
    return row(f"seed-{seed}", play, goal=Goal.SERVES_TOO,
               gateway_gaps=[(at, at + event.seconds) for at, event, _ in plan if event.hides_gateway])


SEQUENCES = [sequence(seed) for seed in SEEDS]

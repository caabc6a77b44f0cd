"""What happens to two or three machines that are each a node and a controller. n1 has the address. Nothing is
repaired unless the row says so. If no machine could serve for a while, the figures begin when one could again."""
from collections.abc import Callable
from typing import Any

from situations.situation import Goal, Situation
from situations.world import GATEWAY, World

Step = Callable[[World], object]
SHUTDOWN_MAX_S = 0.2
RETURN_MAX_S = 0.5


def do(method: Callable[..., object], *arguments: object) -> Step:
    return lambda w: method(w, *arguments)


def row(name: str, *steps: Step | float, **fields: Any) -> Situation:
    """A number among the steps is a pause in seconds."""
    def cause(w: World) -> None:
        for step in steps:
            if callable(step):
                step(w)
            else:
                w.wait(step)
    return Situation(name, cause, 20, 0.5, goal=Goal.KEEPALIVED, tools=("pair", "keepalived"),
                     is_repaired=False, start_s=0)._replace(**fields)


def off(*nodes: str) -> Step:
    return do(World.power_off, *nodes)


def back(*nodes: str) -> Step:
    return lambda w: w.count_from(w.power_on(*nodes))


def switch_reboots(seconds: float, dead_port: str = "") -> Step:
    def step(w: World) -> None:
        w.unplug(*w.ports)
        w.wait(seconds)
        w.count_from()
        w.plug(*(port for port in w.ports if port != dead_port))
    return step


def dies_with_gateway(node: str) -> tuple[Step | float, ...]:
    return do(World.unplug, GATEWAY, node), 1, do(World.plug, GATEWAY), off(node)


STANDBY_STOPPED = do(World.stop_daemon, "n2"), 3
SHUTDOWN = do(World.begin_shutdown, "n1")

PAIRS = [
    row("active-loses-power", off("n1")),
    row("active-is-deaf", do(World.deafen, "n1")),
    row("active-shuts-down", SHUTDOWN, 30, off("n1"), lost_max_s=SHUTDOWN_MAX_S),
    row("active-reboots", SHUTDOWN, off("n1"), 3, do(World.power_on, "n1"), 5, lost_max_s=SHUTDOWN_MAX_S),
    row("standby-reboots", do(World.begin_shutdown, "n2"), off("n2"), do(World.power_on, "n2"), 5, lost_max_s=0),
    row("both-reboot", do(World.begin_shutdown, "n1", "n2"), off("n1", "n2"), back("n1", "n2")),
    row("service-stops", do(World.crash, "n1")),
    row("active-hangs", do(World.stall, "n1")),
    row("active-disk-fails", do(World.break_disk, "n1")),
    row("stopped-then-crash", do(World.stop_daemon, "n1"), 5, do(World.crash, "n1")),
    row("stopped-cable-out", *STANDBY_STOPPED, do(World.unplug_for, 2, "n1")),
    row("gateway-reboots", do(World.unplug_for, 15, GATEWAY)),
    row("switch-reboots", switch_reboots(20), lost_max_s=RETURN_MAX_S),
    row("switch-port-stays-dead", switch_reboots(5, dead_port="n2")),
    row("standby-and-gateway", *dies_with_gateway("n2")),
    row("active-and-gateway", *dies_with_gateway("n1")),
    row("blackout-both-return", off("n1", "n2"), back("n1", "n2")),
    row("blackout-active-returns", off("n1", "n2"), back("n1")),
    row("stale-one-returns", off("n1"), 8, off("n2"), back("n1")),
    *(situation for prefix, has_gateway in (("alone", True), ("no-gateway", False)) for situation in (
        row(f"{prefix}-crash", off("n2"), 12, do(World.crash, "n1"), has_gateway=has_gateway),
        row(f"{prefix}-reboot", off("n2"), 12, SHUTDOWN, off("n1"), back("n1"), has_gateway=has_gateway))),
    row("three-standbys-die", off("n3"), 15, off("n2"), machines=3),
    row("three-shut-down", do(World.begin_shutdown, "n1", "n2", "n3"), off("n1", "n2", "n3"), 5, back("n2", "n3"),
        machines=3),
]

# A switch that is "off" takes the carrier with it, and one that is "mute" only forwards nothing.
RETURNS = [
    row(f"{prefix}switch-{kind}-{seconds}s", *steps, lost_max_s=RETURN_MAX_S, machines=machines, tools=tools)
    for prefix, machines, tools in (("", 2, ("ephor", "pair", "keepalived")), ("three-", 3, ("pair", "keepalived")))
    for seconds in (1, 3, 20)
    for kind, steps in dict[str, tuple[Step | float, ...]](
        off=(switch_reboots(seconds),), mute=(World.drop, seconds, World.stop_dropping, World.count_from)).items()
]

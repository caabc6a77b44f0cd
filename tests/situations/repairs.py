"""Faults that a restart cures, and harmless events in which it only costs. The application needs time for an answer
and for a start, as real ones do. Rows whose names begin with "only" have one member, and no address that moves."""
from collections.abc import Callable

from situations.situation import Goal, Situation
from situations.world import ADDRESSES, World

Cause = Callable[[World], object]
EVENTS = 5


def with_standby(name: str, cause: Cause, seconds: float, goal: Goal = Goal.REPAIR) -> Situation:
    """The client has the timeout of the checks, so that both mean the same by a failure."""
    return Situation(name, cause, seconds, patience_s=2, goal=goal, tools=("ephor", "keepalived", "monit"),
                     answer_s=0.3, start_s=3)


def without_standby(row: Situation) -> Situation:
    return row._replace(name=f"only-{row.name}", machines=1, tools=("ephor", "monit"))


def both_ways(row: Situation) -> tuple[Situation, Situation]:
    return row, without_standby(row)


def repeat(event: Cause, gap_s: float) -> Cause:
    def cause(w: World) -> None:
        for _ in range(EVENTS):
            event(w)
            w.wait(gap_s)
    return cause


def impair_all(**faults: object) -> Cause:
    def cause(w: World) -> None:
        for node in w.nodes:
            w.impair(node, **faults)
    return cause


def block_starts(w: World) -> None:
    """The repair only removes the cause, so the tool has to start the application."""
    for node in w.nodes:
        w.impair(node, broken=True)
        w.control(node, "stop")


def wedge_after_standby(w: World) -> None:
    w.impair("n2", errors=1)
    w.wait(10)
    w.wedge("n1", errors=1)


# The longest rows come first, so that the last labs end at about the same time.
REPAIRS = [
    *both_ways(with_standby("cannot-start-90s", block_starts, 90)),
    *both_ways(with_standby("crash-loop", repeat(lambda w: w.crash("n1"), 20), 100)),
    without_standby(with_standby("wedged-40", lambda w: w.wedge("n1", errors=0.4), 90)),
    *both_ways(with_standby("slow-start", lambda w: w.crash("n1"), 45)._replace(start_s=0, warm_up_s=20)),
    without_standby(with_standby("start-of-80s", lambda w: w.crash("n1"), 100)._replace(start_s=0, warm_up_s=80)),
    with_standby("broken-standby", wedge_after_standby, 45),
    *both_ways(with_standby("hang", lambda w: w.wedge("n1", delay=60), 30)),
    with_standby("shared-errors", impair_all(errors=0.25), 90, Goal.RESTRAINT),
    # These periods are no multiples of the checks' interval, so each event meets the checks in another phase.
    *both_ways(with_standby("pauses", repeat(lambda w: w.pause_for(3, "n1"), 7.2), 51, Goal.RESTRAINT)),
    *both_ways(with_standby("bursts", repeat(lambda w: w.fail_for(0.7, "n1"), 7.5), 41, Goal.RESTRAINT)),
    with_standby("checker-throttled", impair_all(only_for=ADDRESSES["cli"]), 30, Goal.RESTRAINT),
]

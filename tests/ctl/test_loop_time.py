#!/usr/bin/env python3
"""No request holds the loop of the status process for long: notifications and the answers to load balancers wait for
it. The work of a turn is counted in basic blocks of Ephor's own code, so the speed and the load of the machine do not
matter. Run from the build directory."""
import concurrent.futures
import itertools
import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import claim, run_cases  # noqa: E402
from loop_turns import SILENCES_MAX, LargeShop, change_downtimes, fail_all, lose_standbys, walk  # noqa: E402

# The promise is 50 ms with 5,000 services. Counting is slow, so half as many get 30 ms by the clock of stage_turns.c;
# that is more than half, because the graphs keep their size.
SERVICES, TURN_MAX_BLOCKS = 2500, 75_000_000
DOWNTIMES_MAX = 8192


def claim_short(costs):
    print(*(f"{blocks:11} blocks: {request}" for blocks, request in costs[:10]), sep="\n")
    long = [request for blocks, request in costs if blocks > TURN_MAX_BLOCKS]
    claim(not long, f"these hold the loop for more than {TURN_MAX_BLOCKS} blocks: {long}")
    claim(costs[0][0] > SERVICES, "the work is not counted")


def count_planned(status):
    """Counts the downtimes of change_downtimes. A walk may leave other silences behind."""
    return sum(s["kind"] == "downtime" and s["object"].startswith("customer-") for s in status["silences"])


def test_services_without_a_standby(stage):
    lose_standbys(stage)
    claim_short(walk(stage))


def test_all_services_fail(stage):
    fail_all(stage)
    claim_short(walk(stage))


def test_status_shows_one_moment(stage):
    """Answers that are written in slices, one after the other, while the last check keeps changing."""
    node = "frankfurt-rack-12-unit-07-replacement-machine"
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answers = [pool.submit(stage.ask, "/api/v1/status") for _ in range(3)]
        states = itertools.cycle((0, 2))
        while not all(answer.done() for answer in answers):
            stage.play(f"opinion node/{node}/ping {next(states)} changed")
    for answer in answers:
        status = json.loads(answer.result()[1])
        of_node = next(n["state"] for n in status["nodes"] if n["name"] == node)
        of_check = next(c["state"] for c in status["checks"] if c["id"] == f"node/{node}/ping")
        claim((of_node == "critical") == (of_check == "critical"), f"the node is {of_node}, its check {of_check}")
        claim(len(status["services"]) > SERVICES and count_planned(status) == SILENCES_MAX, "parts are missing")


def test_acknowledgements_without_downtimes(stage):
    change_downtimes(stage, {"on": False})
    claim_short(walk(stage, "acknowledge"))


def test_the_largest_number_of_downtimes(stage):
    planned = count_planned(stage.get("/api/v1/status?rows=1"))
    for _ in range(planned, DOWNTIMES_MAX, SILENCES_MAX):
        change_downtimes(stage, {"for_ms": 3600000})
    costs = [(stage.measure("/api/v1/status?rows=1", None, "application/json"), "the status")]
    stage.longest[:] = bytes(8)
    change_downtimes(stage, {"on": False})
    claim_short([*costs, (stage.read_longest(), "their end")])


if __name__ == "__main__":
    with LargeShop() as shop:
        shop.open("stage_counted", SERVICES)
        run_cases(globals(), shop)

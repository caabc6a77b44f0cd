#!/usr/bin/env python3
"""The figures and goals of make bench-situations, from made-up records."""
import os
import sys

sys.path[0] = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")
from harness import claim, run_cases  # noqa: E402
from situations.scores import PERIOD_S, Message, Request, compute_score, count_moves, judge, loses_more  # noqa: E402
from situations.situation import Situation  # noqa: E402

ROW = Situation("made-up", print, seconds=100 * PERIOD_S)
MAIL, PAGE = Message(30, "mail", "n1 is down"), Message(30, "pager", "n1 is down")
OTHER_MAIL = Message(60, "mail", "n10 is down")


def score(answers, *messages, before=""):
    """A character for each request: the number of the node that served it, or "-". The last one continues."""
    requests = [Request(i * PERIOD_S, node != "-", node.strip("-"), i * PERIOD_S)
                for i, node in enumerate(before + answers.ljust(200, answers[-1]), -len(before))]
    return compute_score(ROW, requests[::-1], 0, list(messages))


def outage(requests, *messages):
    return score("-" * requests + "1", *messages)


def test_figures():
    found = score("1---22--1")
    claim((found.lost_s, found.longest_s) == (5 * PERIOD_S, 3 * PERIOD_S), found)
    claim((found.outages, found.failed_share, found.moves, found.stays_down) == (2, 0.05, 2, False), found)


def test_nothing_counts_before_the_fault():
    found = score("2", MAIL._replace(at=-1), before="2--1")
    claim((found.lost_s, found.moves, found.messages) == (0, 1, []), found)


def test_a_slow_recovery_costs_time_but_does_not_change_the_share():
    found = score("1" * 50 + "-" * 80 + "1")
    claim((found.lost_s, found.failed_share) == (80 * PERIOD_S, 0.5), found)


def test_a_delayed_connection_is_no_further_move():
    claim(count_moves([Request(0, True, "n2", 3), Request(1, True, "n1", 1), Request(2, False, "n2", 2)]) == 1, "moves")


def test_only_a_difference_beyond_chance_is_a_greater_loss():
    for ours, theirs, expected in ((outage(0), outage(0), False), (outage(3), outage(0), False),
                                   (outage(4), outage(0), True), (outage(0), outage(90), False),
                                   (outage(94), outage(90), False), (outage(95), outage(90), True),
                                   (score("-1" * 40), score("-1" * 30), False),
                                   (score("-1" * 60), score("-1" * 30), True)):
        claim(loses_more(ours, theirs) == expected, (ours, theirs))


def test_goals():
    silent, twice = "no mail names n1", "notified more than once by mail"
    for faults, ephor, fixed, expected in (
            (1, outage(10), outage(10), []),
            (1, outage(10), outage(0), ["loses more than the fixed address"]),
            (1, score("-", MAIL), score("-"), ["does not serve after the repair"]),
            (1, outage(11), outage(10), [silent]),
            (1, outage(0), outage(11), [silent]),
            (1, outage(0, MAIL), outage(50), []),
            (1, outage(0, MAIL, PAGE), outage(50), []),
            (1, outage(0, PAGE), outage(50), [silent]),
            (1, outage(0, OTHER_MAIL), outage(50), [silent]),
            (1, outage(0, OTHER_MAIL._replace(body="so is n1")), outage(50), ["no subject names n1"]),
            (2, outage(0, OTHER_MAIL._replace(body="so is n1")), outage(50), []),
            (1, outage(0, MAIL, OTHER_MAIL), outage(50), [twice]),
            (2, outage(0, MAIL, OTHER_MAIL), outage(50), []),
            (2, outage(0, MAIL, MAIL), outage(50), [twice]),
            (1, outage(0, MAIL, PAGE, PAGE), outage(50), ["notified more than once by pager"])):
        found = judge(ROW._replace(faults=faults), ephor, fixed)
        claim(found == expected, f"{found} for {ephor} and {fixed}")


if __name__ == "__main__":
    run_cases(globals())

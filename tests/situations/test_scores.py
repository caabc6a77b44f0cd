#!/usr/bin/env python3
"""The figures and goals of make bench-situations, from made-up records."""
import os
import sys

sys.path[0] = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")
from harness import claim, run_cases  # noqa: E402
from lab.overlaps import Passage, find_overlaps  # noqa: E402
from situations.scores import PERIOD_S, Message, Request, compute_score, count_moves, judge, loses_more  # noqa: E402
from situations.scores import count_busiest_second, judge_tool  # noqa: E402
from situations.situation import Goal, Situation  # noqa: E402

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


def test_goals_of_a_pair():
    row = ROW._replace(goal=Goal.KEEPALIVED, lost_max_s=3)
    for ours, theirs, expected in (
            (outage(23), outage(13), []),
            (outage(24), outage(13), ["loses over 1 s more than Keepalived"]),
            (outage(30), None, []),
            (outage(31), outage(31), ["loses more than 3 s"]),
            (outage(30), score("1" * 199 + "-"), []),
            (score("1" * 199 + "-"), score("-"), ["does not serve again"]),
            (outage(0)._replace(two_holders_s=0.05), outage(0), ["two holders"])):
        found = judge_tool(row, "pair", {"pair": ours, "keepalived": theirs})
        claim(found == expected, f"{found} for {ours} and {theirs}")


def test_goals_in_other_networks():
    row = ROW._replace(goal=Goal.KEEPALIVED, slower_max_s=2, judges_report=False)
    for ours, expected in (
            (outage(33)._replace(reported_s=0), []),
            (outage(34), ["loses over 2 s more than Keepalived"]),
            (outage(0)._replace(flaws=["false alarm"]), ["false alarm"])):
        found = judge_tool(row, "pair", {"pair": ours, "keepalived": outage(13)})
        claim(found == expected, f"{found} for {ours}")


def test_the_busiest_second_may_begin_at_any_time():
    for times, expected in (([], 0), ([0, 1, 2], 1), ([0, 1.8, 1.9, 2.1, 2.7, 2.9], 4)):
        claim(count_busiest_second(times) == expected, times)


def test_goals_of_a_sequence():
    for ours, theirs, gateway_gaps, is_missed in (
            (outage(99), outage(0), [], False),
            (outage(101), outage(0), [], True),
            (outage(129), outage(30), [], False),
            (outage(131), outage(30), [], True),
            (outage(131), outage(30), [(5, 6)], False),
            (score("-"), score("-"), [], False),
            (score("-"), outage(190), [], True),
            (score("-"), score("1" * 110 + "-"), [], True),
            (score(("-" * 60 + "1") * 2), outage(0), [], True),
            (score(("-" * 60 + "1" * 11) * 2), outage(0), [], False),
            (outage(0)._replace(two_holders_s=1.1), outage(0), [], True)):
        row = ROW._replace(goal=Goal.SERVES_TOO, gateway_gaps=gateway_gaps)
        found = judge_tool(row, "pair", {"pair": ours, "keepalived": theirs})
        claim(bool(found) == is_missed, f"{found} for {ours} and {theirs}")


def test_goals_of_a_harmless_event():
    for ours, expected in (
            (outage(50), []),
            (outage(0)._replace(restarts=1), ["restarts needlessly"]),
            (score("12"), ["moves needlessly"]),
            (score("1-"), ["does not serve again"])):
        found = judge_tool(ROW._replace(goal=Goal.RESTRAINT), "ephor", {"ephor": ours, "monit": outage(0)})
        claim(found == expected, f"{found} for {ours}")


def test_goals_of_a_repair():
    row, late_death = ROW._replace(goal=Goal.REPAIR), score("1" * 199 + "-")
    for ours, rivals, expected in (
            (outage(23), dict(monit=outage(13), keepalived=outage(50)), []),
            (outage(24), dict(monit=outage(13), keepalived=outage(50)), ["loses over 1 s more than Monit"]),
            (outage(24), dict(monit=outage(50), keepalived=outage(13)), ["loses over 1 s more than Keepalived"]),
            (outage(24), dict(monit=outage(13)), ["loses over 1 s more than Monit"]),
            (outage(24), dict(monit=outage(14), keepalived=late_death), []),
            (outage(24), dict(fixed=outage(0)), []),
            (late_death, dict(monit=outage(13)), ["does not serve again"]),
            (outage(0)._replace(two_holders_s=0.05), {}, ["two holders"])):
        found = judge_tool(row, "ephor", {"ephor": ours, **rivals})
        claim(found == expected, f"{found} for {ours} and {rivals}")
    claim(judge_tool(row, "monit", {"ephor": outage(0), "monit": outage(90)}) is None, "Monit was judged")


def test_the_reported_downtime_agrees_with_the_client():
    two_outages, random_errors = score(("-" * 30 + "1" * 20) * 2), score("-1" * 50)
    for ours, reported_s, is_missed in (
            (outage(0), 1, False), (outage(0), 1.1, True),
            (outage(50), 4, False), (outage(50), 3.9, True), (outage(50), 6, False), (outage(50), 6.1, True),
            (outage(150), 13.5, False), (outage(150), 13.4, True),
            (outage(150), 16.5, False), (outage(150), 16.6, True),
            (two_outages, 8, False), (two_outages, 8.1, True),
            (random_errors, 4, False), (random_errors, 0, True)):
        for tool in ("ephor", "pair"):
            found = judge_tool(ROW._replace(goal=None), tool, {tool: ours._replace(reported_s=reported_s)})
            claim(found is not None and bool(found) == is_missed, f"{found} for {reported_s} s and {ours}")


def test_a_wrong_report_adds_to_other_misses_and_a_missing_one_does_not():
    worse = "loses more than the fixed address"
    for reported_s, expected in ((None, [worse]), (3, [worse, "its report is off by over 1.0 s"])):
        found = judge_tool(ROW, "ephor", {"ephor": outage(10)._replace(reported_s=reported_s), "fixed": outage(0)})
        claim(found == expected, found)
    claim(judge_tool(ROW._replace(goal=None), "ephor", {"ephor": outage(10)}) is None, "judged without a report")


def test_only_a_message_between_two_of_another_node_is_an_overlap():
    for sent, received, node, address, next_at, expected in (
            (1.1, 1.11, "n1", "a", 1.2, True),
            (1.1, 1.11, "n2", "a", 1.2, False),
            (1.1, 1.11, "n1", "b", 1.2, False),
            (0.9, 0.91, "n1", "a", 1.2, False),
            (1.005, 1.11, "n1", "a", 1.2, False),
            (1.1, 1.205, "n1", "a", 1.2, False),
            (1.2, 1.21, "n1", "a", 1.48, True),
            (1.2, 1.21, "n1", "a", 1.5, False)):
        passage = Passage(sent, received, node, address)
        found = find_overlaps([Passage(next_at, next_at + 0.01, "n2", "a"), passage, Passage(1, 1.01, "n2", "a")])
        claim(found == [passage] * expected, f"{found} for {passage}")


if __name__ == "__main__":
    run_cases(globals())

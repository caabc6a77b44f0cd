"""From what the client and the receivers have recorded to figures, and Ephor's goals. Times are seconds since the
beginning of the fault."""
import itertools
import math
import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from situations.situation import Goal, Situation

PERIOD_S = 0.1  # The client begins one request in each period.
COSTLY_SHARE = 0.1
DOWN_MAX_S = 10  # while Keepalived serves and the gateway answers
STEADY_S = 1  # Less service than this does not end such an outage.
YIELD_MAX_S = 1  # After two sides have served apart, both may answer for so long.
CHECK_INTERVAL_S = 1
MISREPORTED_MAX_SHARE = 0.1

Span = tuple[float, float]


class Request(NamedTuple):
    began: float
    is_served: bool
    node: str = ""  # The node that answered, also with an error.
    connected: float = 0


class Message(NamedTuple):
    at: float
    receiver: str  # "mail" or "pager"
    subject: str
    body: str = ""


class Score(NamedTuple):
    lost_s: float
    longest_s: float
    outages: int  # Series of failed requests.
    failed_share: float  # Of the requests before the repair.
    stays_down: bool
    restarts: int
    moves: int
    messages: list[Message]  # Without recoveries.
    gaps: Sequence[Span] = ()  # The outages; the last one has no end if it stays down.
    two_holders_s: float = 0
    reported_s: float | None = None  # The downtime in Ephor's own report, if a controller has answered.
    flaws: Sequence[str] = ()  # The row has found these faults, which cost the client nothing.

    def sent_to(self, receiver: str) -> list[Message]:
        return [message for message in self.messages if message.receiver == receiver]


def count_moves(requests: list[Request]) -> int:
    """A request that waits for a retransmission reaches its node after later ones, so connections give the order."""
    answered = sorted((request for request in requests if request.node), key=lambda request: request.connected)
    return sum(a.node != b.node and b.connected >= 0 for a, b in itertools.pairwise(answered))


def list_gaps(requests: list[Request]) -> list[Span]:
    changes = [next(series) for _, series in itertools.groupby(requests, lambda request: request.is_served)]
    return [(a.began, b.began) for a, b in itertools.pairwise([*changes, Request(math.inf, True)]) if not a.is_served]


def count_busiest_second(times: Sequence[float]) -> int:
    return max((sum(begin <= at < begin + 1 for at in times) for begin in times), default=0)


def compute_score(row: Situation, requests: list[Request], restarts: int, messages: list[Message]) -> Score:
    counted = sorted(request for request in requests if request.began >= 0)
    outages = [len(list(series)) for is_served, series in itertools.groupby(r.is_served for r in counted)
               if not is_served]
    failed = [not request.is_served for request in counted if request.began < row.seconds]
    return Score(lost_s=sum(outages) * PERIOD_S, longest_s=max(outages, default=0) * PERIOD_S, outages=len(outages),
                 failed_share=sum(failed) / len(failed), stays_down=not counted[-1].is_served, restarts=restarts,
                 moves=count_moves(requests), messages=[message for message in messages if message.at >= 0],
                 gaps=list_gaps(counted))


def loses_more(ours: Score, theirs: Score) -> bool:
    """Each outage is uncertain by about one request: a long one by sampling, and a single random failure by chance.
    A difference counts from three standard deviations."""
    return ours.lost_s - theirs.lost_s > 3 * PERIOD_S * math.sqrt(ours.outages + theirs.outages)


def judge_messages(row: Situation, score: Score) -> list[str]:
    """A fault that Ephor has worked around may be a warning, so the pager need not receive it."""
    culprit = re.compile(rf"\b{re.escape(row.culprit)}\b")
    misses = []
    mails = score.sent_to("mail")
    if not any(culprit.search(f"{mail.subject} {mail.body}") for mail in mails):
        misses.append(f"no mail names {row.culprit}")
    elif row.faults == 1 and not any(culprit.search(mail.subject) for mail in mails):
        misses.append(f"no subject names {row.culprit}")
    for receiver in ("mail", "pager"):
        subjects = [message.subject for message in score.sent_to(receiver)]
        if len(subjects) > row.faults or len(list(filter(culprit.search, subjects))) > 1:
            misses.append(f"notified more than once by {receiver}")
    return misses


def judge(row: Situation, ephor: Score, fixed: Score) -> list[str]:
    """Returns the goals that Ephor has missed. A fault is also costly if only Ephor has kept it from the clients."""
    misses = ["loses more than the fixed address"] if loses_more(ephor, fixed) else []
    if ephor.stays_down:
        misses.append("does not serve after the repair")
    if max(ephor.failed_share, fixed.failed_share) > COSTLY_SHARE:
        misses += judge_messages(row, ephor)
    return misses


def judge_speed(row: Situation, ephor: Score, keepalived: Score | None) -> list[str]:
    misses = ["does not serve again"] * ephor.stays_down + ["two holders"] * (ephor.two_holders_s > 0)
    if round(ephor.lost_s, 3) > row.lost_max_s:
        misses.append(f"loses more than {row.lost_max_s} s")
    if keepalived and not keepalived.stays_down and round(ephor.lost_s - keepalived.lost_s, 3) > row.slower_max_s:
        misses.append(f"loses over {row.slower_max_s} s more than Keepalived")
    return [*misses, *ephor.flaws]


def judge_restraint(ephor: Score) -> list[str]:
    return (["does not serve again"] * ephor.stays_down + ["restarts needlessly"] * (ephor.restarts > 0) +
            ["moves needlessly"] * (ephor.moves > 0))


def judge_repair(row: Situation, ephor: Score, scores: Mapping[str, Score]) -> list[str]:
    """A tool that stays down sets no limit, because its loss only depends on when the row ends."""
    misses = ["does not serve again"] * ephor.stays_down + ["two holders"] * (ephor.two_holders_s > 0)
    rivals = {tool: scores[tool].lost_s for tool in ("keepalived", "monit")
              if tool in scores and not scores[tool].stays_down}
    if rivals and round(ephor.lost_s - min(rivals.values()), 3) > row.slower_max_s:
        misses.append(f"loses over {row.slower_max_s} s more than {min(rivals, key=rivals.__getitem__).title()}")
    return misses


def join_gaps(gaps: Sequence[Span]) -> list[Span]:
    joined: list[Span] = []
    for begin, end in gaps:
        joined.append((joined.pop()[0] if joined and begin - joined[-1][1] < STEADY_S else begin, end))
    return joined


def judge_sequence(row: Situation, ephor: Score, keepalived: Score) -> list[str]:
    misses = ["two holders"] * (ephor.two_holders_s > YIELD_MAX_S)
    for begin, end in join_gaps(ephor.gaps):
        for excused, until in sorted((*keepalived.gaps, *row.gateway_gaps), key=lambda gap: gap[0]):
            if excused < begin + DOWN_MAX_S:
                begin = max(begin, until)
        if begin + DOWN_MAX_S < end:
            misses.append(f"down at {begin + DOWN_MAX_S:.0f} s, although Keepalived serves")
    return misses


def judge_report(score: Score) -> list[str]:
    """Failures in close succession are one outage. Otherwise random errors would allow any figure."""
    allowed_s = max(MISREPORTED_MAX_SHARE * score.lost_s, CHECK_INTERVAL_S * max(len(join_gaps(score.gaps)), 1))
    if score.reported_s is None or round(abs(score.reported_s - score.lost_s) - allowed_s, 3) <= 0:
        return []
    return [f"its report is off by over {allowed_s:.1f} s"]


def judge_goal(row: Situation, tool: str, scores: Mapping[str, Score]) -> list[str] | None:
    """Returns None if the row has no goal, or if the tool to compare with has not run."""
    if row.goal is Goal.RESTRAINT:
        return judge_restraint(scores[tool])
    if row.goal is Goal.REPAIR:
        return judge_repair(row, scores[tool], scores)
    if row.goal is Goal.FIXED and "fixed" in scores:
        return judge(row, scores[tool], scores["fixed"])
    if row.goal is Goal.SERVES_TOO and "keepalived" in scores:
        return judge_sequence(row, scores[tool], scores["keepalived"])
    return judge_speed(row, scores[tool], scores.get("keepalived")) if row.goal is Goal.KEEPALIVED else None


def judge_tool(row: Situation, tool: str, scores: Mapping[str, Score]) -> list[str] | None:
    """Returns None if there is nothing to judge."""
    if tool not in ("ephor", "pair"):
        return None
    misses = judge_goal(row, tool, scores)
    if scores[tool].reported_s is None or not row.judges_report:
        return misses
    return (misses or []) + judge_report(scores[tool])

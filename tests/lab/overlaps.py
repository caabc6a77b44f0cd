"""Proves from the traffic of clients that two nodes have served one address at the same time."""
import bisect
from collections.abc import Iterable
from typing import NamedTuple

RETURN_MIN_S = 0.5  # No address moves away and back within this time.


class Passage(NamedTuple):
    """A node has let a message from or to an address pass, at some moment between these two times."""
    sent: float
    received: float
    node: str
    address: str
    what: str = ""


def lies_between(passage: Passage, others: list[Passage]) -> bool:
    """The others have to be sorted."""
    begin, end = passage.received - RETURN_MIN_S, passage.sent + RETURN_MIN_S
    near = others[bisect.bisect(others, (begin,)):bisect.bisect(others, (end,))]
    before = max((other.sent for other in near if other.received < passage.sent), default=begin)
    after = min((other.received for other in near if other.sent > passage.received), default=end)
    return begin < before and after < end and after - before < RETURN_MIN_S


def find_overlaps(passages: Iterable[Passage]) -> list[Passage]:
    """Returns those that certainly happened between two of another node. A delay can hide one, but not invent one."""
    groups: dict[tuple[str, str], list[Passage]] = {}
    ordered = sorted(passages)
    for passage in ordered:
        groups.setdefault((passage.address, passage.node), []).append(passage)
    return [passage for passage in ordered
            if any(address == passage.address and node != passage.node and lies_between(passage, others)
                   for (address, node), others in groups.items())]

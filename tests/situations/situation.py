"""What a row of the table consists of."""
import enum
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple


class Goal(enum.Enum):
    """The benchmark fails if Ephor misses the goal of a row; see scores.py."""
    FIXED = enum.auto()  # It does no worse than a fixed address, and notifies.
    KEEPALIVED = enum.auto()  # It is hardly slower than Keepalived.
    SERVES_TOO = enum.auto()  # It does not stay down while Keepalived serves.
    RESTRAINT = enum.auto()  # It restarts and moves nothing.
    REPAIR = enum.auto()  # It is hardly slower than the better of Monit and Keepalived.


class Situation(NamedTuple):
    name: str
    cause: Callable[[Any], object]  # It receives the World.
    seconds: float = 90  # Until the repair. By default a receiver waits 30 s for each message.
    patience_s: float = 3  # A request that takes longer has failed.
    culprit: str = "n1"  # The object that a message has to name.
    faults: int = 1  # Each independent fault may have a message of its own.
    hosts: Sequence[str] = ()  # Further machines, which Ephor pings.
    services: Sequence[str] = ()  # Further services, which Ephor only observes; "db" runs on the machine "db1".
    edits: Sequence[tuple[str, str]] = ()  # Replacements in Ephor's configuration.
    goal: Goal | None = Goal.FIXED
    lost_max_s: float = float("inf")
    tools: Sequence[str] = ("ephor", "keepalived", "fixed")
    is_repaired: bool = True  # Otherwise it ends when the client is served again, or `seconds` after its cause.
    machines: int = 2  # A single one has the address as part of its network configuration.
    has_gateway: bool = True  # It is the tie-breaker of the tool "pair".
    gateway_gaps: Sequence[tuple[float, float]] = ()
    answer_s: float = 0  # The application needs so long for a request.
    start_s: float = 1  # A needless restart has a price.
    warm_up_s: float = 0  # The application refuses connections for so long after the restart command has returned.

    @property
    def servers(self) -> list[str]:
        return [f"{service}1" for service in self.services]

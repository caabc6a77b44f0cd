"""What a row of the table consists of."""
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple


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
    is_judged: bool = True  # The benchmark fails if Ephor misses a goal of scores.py.
    has_pair: bool = False  # Ephor also runs as a pair.

    @property
    def servers(self) -> list[str]:
        return [f"{service}1" for service in self.services]

"""What the lab expects of a tool; contenders.py has the tools."""
from typing import TYPE_CHECKING

from situations.scores import Message

if TYPE_CHECKING:
    from situations.world import World


class Contender:
    """It keeps the address on a node. Events that do not apply to it do nothing."""
    controllers = 1

    def __init__(self, world: "World") -> None:
        self.world = world
        self.lab = world.lab

    def start(self) -> None:
        """Returns when n1 has the address, and n2 could take it."""
        for node in self.world.nodes:
            self.boot(node)

    def boot(self, node: str) -> None:
        """The machine starts its daemon."""

    def hand_over(self, node: str) -> None:
        """The machine begins to shut down."""

    def stop(self, node: str) -> None:
        """Returns when its daemon has stopped in order, if it ran."""

    def lose_power(self, node: str) -> None:
        """The lab ends the processes of the node itself."""

    def check_port(self, port: int) -> None:
        """An operator changes the health check."""

    def kill_leader(self) -> None:
        """The leading controller dies."""

    def kill_controllers(self) -> None:
        """All controllers crash, while their machines go on."""

    def is_redundant(self) -> bool:
        """Returns False while the tool reports that a machine has yet to rejoin."""
        return True

    def is_recovery(self, message: Message) -> bool:
        return False

    def query_downtime_s(self) -> float | None:
        """Returns for how long the service has been down since the fault, if the tool reports that."""
        return None

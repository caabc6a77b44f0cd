"""What a row of the table consists of."""
import enum
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple


class Goal(enum.Enum):
    """The benchmark fails if Ephor misses the goal of a row; see scores.py."""
    FIXED = enum.auto()  # It does no worse than a fixed address, and notifies.
    KEEPALIVED = enum.auto()  # It is hardly slower than Keepalived.
    SERVES_TOO = enum.auto()  # It does not stay down while Keepalived serves.
    RESTRAINT = enum.auto()  # It restarts and moves nothing.
    REPAIR = enum.auto()  # It is hardly slower than the better of Monit and Keepalived.


class Layout(NamedTuple):
    """How the machines are connected and configured; see wiring.py. In a text, {n} is the number of a node."""
    vip: str = "10.77.0.100"
    second_vip: str = ""  # A request is served only if both addresses answer.
    second_holder: str = "n1"  # With n3, the second address belongs to another pair, which consists of the spares.
    spares: int = 0  # Further machines like the nodes, which are no members of the service.
    node_address: str = "10.77.0.1{n}"  # Controllers and checks use it.
    receiver: str = "10.77.0.50"
    tie_breaker: str = "10.77.0.1"
    interface: str = "eth0"  # It carries the addresses of the service.
    renamed: Mapping[str, str] = {}  # These nodes have another name for eth0.
    eth1_bridge: str = ""  # The machines have a second cable, to br0 or to the second network br1.
    eth1_address: str = "10.78.0.{host}/24"
    commands: Sequence[str] = ()  # A node passes them to "ip" when it boots.
    sysctls: Sequence[str] = ()
    prepare: Sequence[Callable[[Any], object]] = ()  # They receive the World, and set up switch, gateway and client.
    vrrp_interface: str = ""  # By default Keepalived advertises on `interface`.
    vrrp_prefix: str = ""  # By default Keepalived adds a host address.
    is_vrrp_unicast: bool = False

    @property
    def vips(self) -> list[str]:
        return [vip for vip in (self.vip, self.second_vip) if vip]

    @property
    def has_other_pair(self) -> bool:
        return self.second_holder == "n3"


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
    slower_max_s: float = 1  # than Keepalived or Monit
    judges_report: bool = True  # The downtime that Ephor reports must agree with the client's.
    tools: Sequence[str] = ("ephor", "keepalived", "fixed")
    is_repaired: bool = True  # Otherwise it ends when the client is served again, or `seconds` after its cause.
    machines: int = 2  # A single one has the address as part of its network configuration.
    has_gateway: bool = True  # It is the tie-breaker of the tool "pair".
    gateway_gaps: Sequence[tuple[float, float]] = ()
    answer_s: float = 0  # The application needs so long for a request.
    start_s: float = 1  # A needless restart has a price.
    warm_up_s: float = 0  # The application refuses connections for so long after the restart command has returned.
    layout: Layout = Layout()
    release: str = ""  # The tool "pair" begins with the programs of this commit.
    has_clocks: bool = False  # The row can set the time of day that the daemons of a node read.

    @property
    def servers(self) -> list[str]:
        return [f"{service}1" for service in self.services]

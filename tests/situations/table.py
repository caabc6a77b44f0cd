"""The situations. The service "web" runs on n1 and n2, and n1 has its address. A row causes faults with the methods
of World, which repairs all of them when the row's seconds have passed."""
from situations.hosts import HOSTS
from situations.networks import NETWORKS
from situations.pairs import PAIRS, RETURNS
from situations.repairs import REPAIRS
from situations.sequences import SEQUENCES
from situations.situation import Situation
from situations.world import ADDRESSES, VIP, World

BEHIND_SWITCH = ("n1 : {", 'n1 : { parents = [ "switch" ];'), ("wiki1 : {", 'wiki1 : { parents = [ "switch" ];')
CHECK_THROUGH_VIP = (('$/"', '$/health"'), ('[ "http" ]; vips', '[ "http", "front" ]; vips'),
                     ("checks : {", 'checks : { front : { type = "http"; scope = "vip"; url = "http://$ADDRESS$/"; };'))
NODES_BY_NAME = (*((ADDRESSES[node], f"{node}.test") for node in ("n1", "n2")),
                 ("resolver : {", 'resolver : { checks = [ "dns" ];'),
                 ("checks : {", 'checks : { dns : { type = "dns"; scope = "node"; query = "n1.test"; };'))
SENT_BY_N1 = 'iifname "n1" ether type ip'
BETWEEN_SERVERS = 'iifname != "cli" oifname != "cli"'


def lossy_node(percent: int) -> Situation:
    return Situation(f"node-loses-{percent}", lambda w: w.drop(SENT_BY_N1, percent), 120)


def crash_repeatedly(w: World) -> None:
    for _ in range(9):
        w.crash("n1")
        w.wait(20)


def backend_down(w: World) -> None:
    for host in ("n1", "n2", "crm1"):
        w.impair(host, backend=ADDRESSES["db1"])
    w.crash("db1")


def pager_down(w: World) -> None:
    w.break_pager()
    w.power_off("n1")


def three_faults(w: World) -> None:
    w.power_off("n1")
    w.crash("wiki1")
    w.unplug("files")


def leader_dies_before_notifying(w: World) -> None:
    w.power_off("n1")
    w.wait(25)
    w.kill_leader()


def leader_dies_during_restart(w: World) -> None:
    w.crash("n1")
    w.impair("n1", broken=True)
    w.wait(10, until=w.count_restarts)
    w.kill_leader()


FAULTS = [
    Situation("crash-every-20s", crash_repeatedly, 180),
    *map(lossy_node, (10, 20, 30)),
    Situation("a-third-fails", lambda w: w.impair("n1", errors=1 / 3), 120),
    Situation("slow-answers", lambda w: w.impair("n1", delay=1.7)),
    Situation("switch-dies", lambda w: w.unplug("switch", "n1", "wiki1"), culprit="switch",
              hosts=["switch"], services=["wiki"], edits=BEHIND_SWITCH),
    Situation("mtu-black-hole", lambda w: w.drop(f"{SENT_BY_N1} ip length > 1400"), edits=CHECK_THROUGH_VIP),
    Situation("resolver-down", World.stop_resolver, 120, culprit="resolver", hosts=["resolver"], edits=NODES_BY_NAME),
    Situation("backend-down", backend_down, culprit="db", services=["db", "crm"]),
    Situation("mistyped-check", World.mistype_check, culprit="web"),
    Situation("duplicate-vip", lambda w: w.duplicate(VIP), culprit="web"),
    Situation("duplicate-host", lambda w: w.duplicate(ADDRESSES["n1"])),
    Situation("pager-down", pager_down, faults=2),
    Situation("three-faults", three_faults, faults=3, hosts=["files"], services=["wiki"]),
    Situation("leader-dies-notifying", leader_dies_before_notifying, faults=2),
    Situation("leader-dies-restarting", leader_dies_during_restart, faults=2),
]


def lossy_network(percent: int) -> Situation:
    return Situation(f"network-loses-{percent}", lambda w: w.drop(BETWEEN_SERVERS, percent), 40)


def power_off_during_loss(w: World) -> None:
    w.drop(BETWEEN_SERVERS, 10)
    w.wait(8)
    w.power_off(w.holder())
    w.wait(8)
    w.stop_dropping()


def power_off_during_stall(w: World) -> None:
    w.power_off("n1")
    w.stall("n2")
    w.wait(1)
    w.resume("n2")


# The network or a machine is unwell for a short time, which only an impatient client notices.
WEATHER = [row._replace(patience_s=0.5, goal=None, tools=("ephor", "pair", "keepalived", "fixed")) for row in (
    *map(lossy_network, (2, 5, 10, 20)),
    Situation("power-off", lambda w: w.power_off("n1"), 20),
    Situation("power-off-in-loss", power_off_during_loss, 30),
    Situation("power-off-in-stall", power_off_during_stall, 20),
    Situation("calm", lambda w: None, 20),
    *(Situation(f"network-out-{seconds}s", World.drop, seconds) for seconds in (30, 10, 3, 1)),
    *(Situation(f"stall-{seconds}s", lambda w: w.stall("n1"), seconds) for seconds in (2, 1)),
)]

GROUPS = {"faults": FAULTS, "weather": WEATHER, "repairs": REPAIRS, "pairs": PAIRS, "hosts": HOSTS,
          "returns": RETURNS, "networks": NETWORKS, "sequences": SEQUENCES}

"""What firewalls, network managers and containers do to the machines of pairs.py. The system test has the events that
need systemd or packages."""
import ipaddress

from situations.pairs import STANDBY_STOPPED, Step, do, row
from situations.scores import PERIOD_S
from situations.world import ADDRESSES, GATEWAY, NODES, VIP, World

REPAIR_MAX_S = PERIOD_S
NO_LEADER = World.kill_controllers, 3


def chain(hook: str, *rules: str) -> str:
    return f"table inet filter {{ chain {hook} {{ type filter hook {hook} priority 0; {'; '.join(rules)}; }}; }}\n"


STATEFUL = "policy drop", "ct state established,related accept", "iif lo accept"
NEEDED = "th dport { 22, 80, 7473, 7490 } accept", "meta l4proto { icmp, vrrp } accept"
USUAL = chain("input", *STATEFUL, *NEEDED)
ONLY_80 = chain("input", *STATEFUL, "tcp dport 80 accept")
NO_7473 = chain("input", "th dport 7473 drop")
# This one does not even allow the loopback interface.
STRICT = "".join(chain(hook, "policy drop", *NEEDED, "th sport { 22, 80, 7473, 7490 } accept")
                 for hook in ("input", "output"))


def reload(rules: str = USUAL) -> Step:
    def step(w: World) -> None:
        for node in NODES:
            w.reload_firewall(node, rules)
    return step


def load_block_list(w: World) -> None:
    blocked = ", ".join(str(ipaddress.ip_address("198.18.0.0") + i) for i in range(100_000))
    w.reload_firewall("n1", chain("input", f"ip saddr {{ {blocked} }} drop"))


def restore_on_holder(w: World) -> None:
    saved = w.list_firewall("n1")
    w.wait(5)
    w.reload_firewall("n1", saved)


def restore_from_standby(w: World) -> None:
    saved = w.list_firewall("n2")
    w.begin_shutdown("n1")
    w.wait(5)
    w.count_from()
    w.reload_firewall("n2", saved)


def split_with_containers(w: World) -> None:
    """Only the client of its container stays on the side of n1."""
    w.publish_containers()
    w.count_from()
    others = f'{{ "n2", "cli", "{GATEWAY}" }}'
    w.drop(f'iifname "n1" oifname {others}')
    w.drop(f'oifname "n1" iifname {others}')


DELETE = do(World.ip, "n1", f"addr del {VIP}/32 dev eth0")
FLUSH = do(World.flush_addresses, "n1")
TO_BRIDGE = do(World.ip, "n1", "link add br0 type bridge", "addr flush dev eth0", "link set eth0 master br0",
               f"addr add {ADDRESSES['n1']}/24 dev br0", "link set br0 up")

HOSTS = [
    *(situation._replace(lost_max_s=0) for situation in (
        row("firewall-reload", reload()),
        row("firewall-reloads", *(reload(), 0.33) * 30),
        row("stopped-firewall-reload", *STANDBY_STOPPED, reload()),
        row("no-leader-reload", *NO_LEADER, reload()),
        row("firewall-closes-7473", reload(NO_7473), 5, reload(NO_7473)),
        row("firewall-only-80", reload(), 2, reload(ONLY_80), 5),
        row("firewall-both-ways", reload(STRICT)),
        row("firewall-block-list", load_block_list),
        row("rules-saved-as-holder", reload(), 2, restore_on_holder),
        row("rules-saved-as-standby", reload(), 2, restore_from_standby),
        row("third-changes-address", do(World.ip, "n3", "addr flush dev eth0", "addr add 10.77.0.23/24 dev eth0"),
            machines=3))),
    *(situation._replace(lost_max_s=REPAIR_MAX_S) for situation in (
        row("address-deleted", DELETE),
        row("address-flush", FLUSH),
        row("stopped-address-deleted", *STANDBY_STOPPED, FLUSH),
        row("no-leader-address-flush", *NO_LEADER, FLUSH),
        row("ifdown-ifup-at-once", do(World.restart_interface, "n1", 0)))),
    row("ifdown-ifup", do(World.restart_interface, "n1")),
    row("ifdown-for-3s", do(World.restart_interface, "n1", 3)),
    row("address-to-bridge", TO_BRIDGE),
    row("dnat-in-split", split_with_containers, 30),
]

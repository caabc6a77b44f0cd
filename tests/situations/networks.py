"""A pair in the networks that real sites have, and the upkeep of its machines. Each row names what differs from a
plain LAN with a default route. A row with several failures adds up their costs."""
import subprocess
from typing import Any

from lab import claim, wait_for
from situations import upkeep
from situations.hosts import chain
from situations.pairs import Step, do, off, row
from situations.situation import Layout, Situation
from situations.wiring import ArpSuppressor, configure_client, run
from situations.witnesses import ArpMeter
from situations.world import GATEWAY, NODES, VIP, World

SLOWER_MAX_S = 2
ARP_MAX_PER_S = 10  # Switches with ARP inspection commonly disable a port at 15.
NOTICE_S = 5  # Both tools react to a failure within this time.
SETTLE_MAX_S = 20
VRRP_FAILOVER_S = 3.3
OLD_RELEASE, LAST_RELEASE = "f786163", "51da5df"  # 0.3.0 and 0.4.0
ROUTER, SECOND_VIP, IPV6_VIP = "10.77.0.1", "10.77.0.101", "fd77::100"
DEFAULT_ROUTE = f"route replace default via {ROUTER}"


# ---- layouts

def let_gateway_route(w: World) -> None:
    w.wiring.set_sysctls(GATEWAY, "ipv4.ip_forward=1", "ipv4.conf.all.send_redirects=0",
                         "ipv4.conf.eth0.send_redirects=0")


def route_client(w: World) -> None:
    """Requests pass the gateway, so its ARP cache decides where they arrive."""
    let_gateway_route(w)
    configure_client(f"route add {w.row.layout.vip} via {ROUTER}")


def add_ipv6(w: World) -> None:
    w.ip(GATEWAY, "addr add fd77::1/64 dev eth0 nodad", "addr add fe80::1/64 dev eth0 nodad")
    w.wiring.set_sysctls(GATEWAY, "ipv6.conf.all.forwarding=1")
    configure_client("addr add fd77::50/64 dev eth0 nodad")


def isolate_broadcasts(w: World) -> None:
    """The nodes can only resolve each other's own address."""
    for sender, receiver in (NODES, NODES[::-1]):
        between = f'iifname "{sender}" oifname "{receiver}"'
        w.wiring.block(f"{between} meta pkttype multicast")
        w.wiring.block(f"{between} meta pkttype broadcast arp daddr ip != {w.addresses[receiver]}")


def on_gateway(*sysctls: str) -> Step:
    return lambda w: w.wiring.set_sysctls(GATEWAY, *sysctls)


def lan(**fields: Any) -> Layout:
    return Layout(commands=[DEFAULT_ROUTE])._replace(**fields)


def ipv6(gateway: str) -> Layout:
    """The interface restarts to regain its link-local address, which the lab removes at a loss of power."""
    return Layout(vip=IPV6_VIP, node_address="fd77::1{n}", receiver="fd77::50", tie_breaker=gateway, prepare=[add_ipv6],
                  commands=["addr flush dev eth0", "link set eth0 down", "link set eth0 up",
                            "addr add fd77::1{n}/64 dev eth0 nodad", f"route replace default via {gateway} dev eth0"])


def stacked(*commands: str) -> Layout:
    """The commands create the interface up0, which receives the configuration of eth0."""
    return Layout(interface="up0", sysctls=["ipv4.conf.eth0.arp_ignore=1"], commands=[
        "addr flush dev eth0", *commands, "link set up0 address 02:00:00:00:00:1{n} up",
        "addr add 10.77.0.1{n}/24 dev up0", DEFAULT_ROUTE])


LAN = lan()
SERVICE_NETWORK = lan(eth1_bridge="br1", interface="eth1", vip="10.78.0.100", vrrp_interface="eth0")
ROUTERS = SERVICE_NETWORK._replace(node_address="10.78.0.1{n}", vrrp_interface="")  # Only the gateway is on eth0.
CROSSOVER = lan(eth1_bridge="br1", node_address="10.78.0.1{n}")
# The counter would mistake the answers of a machine's two interfaces for two holders.
TWO_CABLES = lan(eth1_bridge="br0", eth1_address="10.77.0.2{n}/24 metric 600",
                 prepare=[lambda w: w.wiring.block('iifname "counter" oifname { "n1-eth1", "n2-eth1" }')])
ONLINK = Layout(prepare=[let_gateway_route], commands=[
    "addr flush dev eth0", "addr add 10.77.0.1{n}/32 dev eth0", f"{DEFAULT_ROUTE} dev eth0 onlink"])
OTHER_SUBNET = lan(vip="10.76.0.2", prepare=[do(World.ip, GATEWAY, "addr add 10.76.0.1/29 dev eth0"), route_client])
PROXY_ARP = lan(prepare=[let_gateway_route, on_gateway("ipv4.conf.eth0.proxy_arp=1",
                                                       "ipv4.conf.eth0.proxy_arp_pvlan=1")])
LONG_ARP_CACHE = lan(prepare=[route_client, on_gateway("ipv4.neigh.eth0.base_reachable_time_ms=3600000")])
SUPPRESSION = lan(prepare=[ArpSuppressor])
VRRP_GATEWAY = lan(prepare=[do(World.add_host, "router")])
HARDENED = lan(sysctls=["ipv4.conf.all.arp_ignore=2", "ipv4.conf.all.rp_filter=1"], vrrp_prefix="/24")
DUAL_STACK = lan(second_vip=IPV6_VIP, prepare=[add_ipv6],
                 commands=[DEFAULT_ROUTE, "addr add fd77::1{n}/64 dev eth0 nodad"])
TWO_PAIRS = lan(second_vip=SECOND_VIP, second_holder="n3", spares=2)
SPREAD = lan(second_vip=SECOND_VIP, second_holder="n2")
SECOND_SERVICE = (('[ "web", "web2" ]', '[ "web" ]'), ("\n};\nreceivers", """
    www : { members = ( { node = "n2"; priority = 100; }, { node = "n1"; priority = 50; } ); checks = [ "http" ];
            vips = [ "web2" ]; failback = "auto"; failback_after = "5s"; };
};
receivers"""))


# ---- steps

def settle(w: World) -> None:
    """The row goes on even if the client is still not served, which then shows in the figures."""
    w.wait(NOTICE_S)
    w.wait(SETTLE_MAX_S, until=lambda: w.client.is_served_for(2))


def await_standby(w: World) -> None:
    settle(w)
    w.wait(SETTLE_MAX_S, until=w.contender.is_redundant)


def dies_and_returns(node: str) -> tuple[Step, ...]:
    return off(node), settle, do(World.power_on, node), await_standby


def holder_dies(w: World) -> None:
    w.note(f"{w.holder()} loses power")
    w.power_off(w.holder())


def blackout(*returning: str, meanwhile: Step = lambda w: None) -> Step:
    def step(w: World) -> None:
        with w.not_counting():
            w.power_off(*(node for node in NODES if node not in w.unplugged))
            meanwhile(w)
            w.boot_without_daemon(*returning)
        for node in returning:
            w.start_daemon(node)
    return step


def await_late_dhcp(w: World) -> None:
    w.power_off(*NODES)
    w.boot_without_daemon(*NODES)
    for node in NODES:
        w.ip(node, "addr flush dev eth0")
        w.start_daemon(node)
    upkeep.supervise(w, 15, *NODES)
    for node in NODES:
        w.flush_addresses(node)
        w.wiring.configure(node)
    w.count_from()
    upkeep.supervise(w, NOTICE_S, *NODES)


def announce(w: World, host: str, address: str) -> None:
    w.lab.lab("in", host, "arping", "-U", "-c", "1", "-I", "eth0", address)


def gateway_fails_over(*dying: str) -> Step:
    def step(w: World) -> None:
        w.unplug(GATEWAY, *dying)
        w.wait(VRRP_FAILOVER_S)
        w.ip("router", f"addr add {ROUTER}/32 dev eth0")
        announce(w, "router", ROUTER)
        if dying:
            w.power_off(*dying)
    return step


def change_mac(w: World) -> None:
    """As in a failover of a bond, only the machine's own address is announced."""
    w.ip("n1", "link set eth0 address 02:00:00:00:07:11")
    announce(w, "n1", w.addresses["n1"])


def count_arp_of_survivor(w: World) -> None:
    with w.lab.in_network("sw"):
        meter = ArpMeter("n2", ignored=w.holders[0].mac)
    w.power_off("n1")
    w.wait(15)
    peak = meter.count_peak()
    w.note(f"n2 has sent at most {peak} ARP packets in a second")
    claim(peak, "the meter has seen no ARP packet")
    if peak > ARP_MAX_PER_S:
        w.flaws.append(f"sends {peak} ARP packets in a second")


def miss_announcements(w: World) -> None:
    w.drop(f'oifname "{GATEWAY}" arp saddr ip {VIP}')
    w.power_off("n1")
    w.wait(SETTLE_MAX_S, until=lambda: w.lab.has_address(2))
    w.wait(3)
    w.stop_dropping()


def block_port(w: World, node: str) -> None:
    """The port keeps its carrier."""
    w.drop(f'iifname "{node}"')
    w.drop(f'oifname "{node}"')


def pause(node: str) -> tuple[Step | float, ...]:
    """A hypervisor stops the machine for 5 s."""
    return do(block_port, node), do(World.stall, node), 5, World.stop_dropping, do(World.resume, node), await_standby


def recreate_interface(w: World, node: str) -> None:
    w.ip(node, "link delete up0")
    w.wait(0.3)
    w.wiring.configure(node)


def drop_all_ip(w: World) -> None:
    """The family inet does not see ARP, and the tables of other programs stay."""
    run(*w.in_network("n1"), "nft", chain("input", "policy drop"))


def expect_own_source(w: World) -> None:
    """Connections from the address of the service would break when it moves."""
    if f"src {IPV6_VIP} " in w.lab.lab("in", w.holder(), "ip", "route", "get", w.row.layout.receiver):
        w.flaws.append(f"{w.holder()} connects from the address of the service")


def expect_router_flag(w: World) -> None:
    """A host stops using a router that advertises itself without this flag (RFC 4861, 7.2.5)."""
    with subprocess.Popen(["ip", "monitor", "neigh", "dev", "eth0"], stdout=subprocess.PIPE, text=True) as monitor:
        w.power_off("n1")
        settle(w)
        monitor.terminate()
        entries = [line for line in monitor.communicate()[0].splitlines() if line.startswith(f"{IPV6_VIP} ")]
    w.note(f"the client's neighbour entries: {entries}")
    if not entries or any("lladdr" in entry and " router " not in entry for entry in entries):
        w.flaws.append("the client does not see a router")


def await_spread(w: World) -> None:
    wait_for("each node has an address",
             lambda: {w.client.request_from(vip).node for vip in w.row.layout.vips} == set(NODES), 60, 0.5)


def upgrade(node: str) -> tuple[Step, ...]:
    return do(upkeep.upgrade, node), await_standby


def on(layout: Layout, name: str, *steps: Step | float, **fields: Any) -> Situation:
    return row(name, *steps, layout=layout, slower_max_s=SLOWER_MAX_S, judges_report=False, **fields)


EACH_DIES = *dies_and_returns("n2"), holder_dies
FAILS_OVER_AND_BACK = *dies_and_returns("n1"), holder_dies
DEATH_AND_BLACKOUT = off("n1"), settle, blackout("n2")
SPREAD_FAILURES = await_spread, *dies_and_returns("n1"), do(World.break_service, "n2"), settle, off("n2")
ALL_TOOLS = ("ephor", "pair", "keepalived")

INTERFACES = [
    on(ROUTERS, "router-lan-cable", do(World.unplug, "n1-eth1"), tools=ALL_TOOLS),
    on(SERVICE_NETWORK, "service-cable", do(World.unplug, "n1-eth1"), tools=ALL_TOOLS),
    on(CROSSOVER, "crossover-cable", do(World.unplug, "n1-eth1", "n2-eth1"), 15, off("n1")),
    on(TWO_CABLES, "two-cables-one-lan", 15, upkeep.expect_no_alarm, *DEATH_AND_BLACKOUT),
    on(lan(renamed={"n2": "ens18"}), "interface-names-differ", off("n1")),
    on(LAN, "mac-changes", change_mac),
    on(stacked("link add up0 type bridge", "link set eth0 master up0"), "on-a-bridge",
       do(World.unplug, "n1"), settle, do(World.plug, "n1"), await_standby, holder_dies),
    # Keepalived 2.2.7 stays a backup on both nodes, even with dynamic_interfaces, so this row has a limit of its own.
    on(stacked("link add up0 link eth0 type macvlan"), "interface-recreated",
       do(recreate_interface, "n2"), await_standby, do(recreate_interface, "n1"), await_standby, holder_dies,
       lost_max_s=VRRP_FAILOVER_S + SLOWER_MAX_S),
    on(OTHER_SUBNET, "other-subnet", *DEATH_AND_BLACKOUT),
    on(HARDENED, "hardened-sysctls", lambda w: configure_client("neigh flush dev eth0"), settle, off("n1")),
    on(LAN, "firewall-drops-all-ip", drop_all_ip),
    on(LAN, "late-dhcp", await_late_dhcp, await_standby, holder_dies),
]

GATEWAYS = [
    on(LAN, "gateway-gone", do(World.ip, GATEWAY, "addr flush dev eth0"), 25, off("n2")),
    on(ipv6("fe80::1"), "gateway-link-local", *EACH_DIES),
    on(ONLINK, "gateway-onlink", *EACH_DIES),
    on(LAN, "gateway-limits-arp",
       do(World.drop, f'oifname "{GATEWAY}" arp daddr ip {ROUTER} limit rate over 2/second burst 5 packets'), 12,
       off("n2"), 10, settle, do(World.power_on, "n2"), await_standby, holder_dies, 7),
    on(VRRP_GATEWAY, "vrrp-gateway", gateway_fails_over(), settle, off("n1")),
    on(VRRP_GATEWAY, "vrrp-gateway-and-active", gateway_fails_over("n1")),
    on(PROXY_ARP, "proxy-arp", *DEATH_AND_BLACKOUT),
    on(LONG_ARP_CACHE, "missed-announcements", miss_announcements),
]

SWITCHES = [
    on(LAN, "arp-rate", count_arp_of_survivor),
    on(SUPPRESSION, "arp-suppression", *FAILS_OVER_AND_BACK),
    on(SUPPRESSION, "suppression-blackout", blackout("n2")),
    on(lan(prepare=[isolate_broadcasts], is_vrrp_unicast=True), "no-broadcasts",
       do(World.begin_shutdown, "n2"), off("n2"), do(World.power_on, "n2"), await_standby, *dies_and_returns("n1")),
    on(LAN, "lost-broadcasts", do(World.drop, 'iifname != "counter" meta pkttype { broadcast, multicast }', 30), 15,
       *EACH_DIES),
    on(LAN, "reflected-frames",
       do(World.ip, "sw", *(f"link set dev {node} type bridge_slave hairpin on" for node in NODES)), 10, off("n1"), 4),
    on(LAN, "slow-spanning-tree", off("n1"), settle, do(block_port, "n1"), do(World.power_on, "n1"), 20,
       World.stop_dropping, await_standby),
]

ADDRESSES = [
    on(ipv6("fd77::1"), "ipv6-only", *FAILS_OVER_AND_BACK),
    on(ipv6("fd77::1"), "ipv6-source", expect_own_source, off("n1"), settle, expect_own_source),
    on(DUAL_STACK._replace(sysctls=["ipv6.conf.all.forwarding=1"]), "ipv6-router-flag", expect_router_flag),
    on(DUAL_STACK, "dual-stack", off("n1")),
    on(TWO_PAIRS, "two-pairs", off("n1", "n3")),
    on(TWO_PAIRS, "two-pairs-one-alone", off("n3"), settle, *FAILS_OVER_AND_BACK),
    on(SPREAD, "active-active", upkeep.edit_policy(('vips = [ "web"', 'active = "all"; vips = [ "web"')),
       *SPREAD_FAILURES),
    on(SPREAD, "two-services", *SPREAD_FAILURES, edits=SECOND_SERVICE),
]

MACHINES = [
    on(LAN, "standby-paused", *pause("n2")),
    on(LAN, "active-paused", *pause("n1")),
    on(LAN, "snapshot-reverted", do(upkeep.take_snapshot, "n2"), do(upkeep.ctl, "n1", "drill", "web", "--yes"), settle,
       off("n2"), do(upkeep.restore_snapshot, "n2"), do(World.power_on, "n2"), await_standby, holder_dies),
    on(lan(spares=1), "clone-boots", do(upkeep.take_snapshot, "n1"), upkeep.boot_clone, off("n3"), settle, off("n1")),
    on(LAN, "clock-jumps", do(upkeep.step_clock, 1, "n1"), 10, do(upkeep.step_clock, -2, "n1"), 10, holder_dies,
       has_clocks=True),
    on(LAN, "clock-of-last-year", blackout(*NODES, meanwhile=do(upkeep.set_clocks, -400, *NODES)), await_standby,
       lambda w: w.break_service(w.holder()), has_clocks=True),
    on(LAN, "reinstalled", off("n1"), settle, upkeep.reinstall_first, await_standby, off("n2")),
    on(LAN, "renumbered", do(upkeep.renumber_standby, "10.77.0.22"), await_standby, off("n1")),
    on(LAN, "upgraded", *upgrade("n2"), *upgrade("n1"), upkeep.edit_policy(), holder_dies, release=OLD_RELEASE),
    on(LAN, "upgrade-interrupted", *upgrade("n2"), *dies_and_returns("n1"), *upgrade("n1"), upkeep.edit_policy(),
       holder_dies, release=OLD_RELEASE),
    on(LAN, "upgraded-from-0.4.0", *upgrade("n2"), *upgrade("n1"), upkeep.edit_policy(), holder_dies,
       release=LAST_RELEASE),
]

NETWORKS = [*INTERFACES, *GATEWAYS, *SWITCHES, *ADDRESSES, *MACHINES]

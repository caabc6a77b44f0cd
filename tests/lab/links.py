"""A service follows the link of its address: the carrier, the MAC address and the name of the interface."""
import subprocess
from typing import Any

from lab import VIP, claim, wait_for
from pair import GATEWAY, await_pair, form, switch_off, switch_on
from pair_beacons import set_gateway
from scenario import scenario

SECOND_VIP = "10.78.0.100"


def ip(lab: Any, host: str, *commands: str) -> str:
    return subprocess.run(["ip", "-n", lab.ns(host), "-batch", "-"], input="\n".join(commands), text=True, check=True,
                          stdout=subprocess.PIPE).stdout


def holds(lab: Any, node: int) -> bool:
    return SECOND_VIP in ip(lab, f"n{node}", f"address show dev lan{node}")


def follow_the_carrier(lab: Any) -> None:
    """The nodes have different names for the second network, and the VIP names none. n2 is set up as by dhcpcd,
    and has a spare interface in that network."""
    for node in 1, 2:
        ip(lab, f"n{node}", f"link add lan{node} type veth peer name cable", "link set cable up",
           f"link set lan{node} up", f"address add 10.78.0.{node}/24 dev lan{node}")
    ip(lab, "n2", "address replace 10.78.0.2/24 dev lan2 noprefixroute", "route flush 10.78.0.0/24",
       "route add 10.78.0.0/24 dev lan2 proto dhcp scope link",
       "link add a-spare type veth peer name unplugged", "link set a-spare up",
       "address add 10.78.0.22/24 dev a-spare metric 600")
    lab.edit_all((VIP, SECOND_VIP), ('interface = "eth0";', ""))
    lab.cluster.leader().ctl("config", "apply", "--yes")
    wait_for("n1 finds its interface by the route", lambda: holds(lab, 1), 30)
    ip(lab, "n1", "link set cable down")
    wait_for("the service leaves the node without a carrier", lambda: holds(lab, 2) and not holds(lab, 1), 30)
    claim(any("has no carrier" in row["text"] for row in lab.cluster.leader().journal()), "the journal lacks the cause")
    refusal = lab.cluster.leader().ctl("switchover", "web", "--to", "n1", "--yes", check=False)
    claim(refusal.returncode != 0 and "has no carrier" in refusal.stdout + refusal.stderr, "it returns to n1")


@scenario(controllers=3, seconds=15)
def a_service_leaves_a_node_without_a_carrier(lab: Any) -> None:
    follow_the_carrier(lab)


@scenario(controllers=3, shell=(1, 2), seconds=15)
def the_shell_reports_carriers_and_networks(lab: Any) -> None:
    follow_the_carrier(lab)


@scenario(controllers=3, seconds=15)
def a_service_leaves_a_node_that_has_lost_its_network(lab: Any) -> None:
    for node in 1, 2:
        ip(lab, f"n{node}", "link add lan type veth peer name cable", "link set cable up", "link set lan up",
           f"address add 10.78.0.{node}/24 dev lan")
    lab.edit_all((VIP, SECOND_VIP), ('interface = "eth0";', 'interface = "lan";'))
    lab.cluster.leader().ctl("config", "apply", "--yes")
    wait_for("n1 has the address", lambda: SECOND_VIP in ip(lab, "n1", "address show dev lan"), 30)
    ip(lab, "n1", "address flush dev lan")
    wait_for("it moves", lambda: SECOND_VIP in ip(lab, "n2", "address show dev lan"), 30)


def role_of(controller: Any) -> str:
    return str(controller.json("cluster", "status").get("pair", {}).get("role"))


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=45)
def a_failed_gateway_is_no_worse_than_none(lab: Any) -> None:
    def is_set_aside() -> bool:
        return all(c.json("cluster", "status")["tie_breaker"]["set_aside"] for c in cluster.all)
    cluster = form(lab, GATEWAY)
    claim(role_of(cluster["c1"]) == "partner", "c1 does not name its role")
    set_gateway(lab, "down")
    wait_for("the pair sets the gateway aside", is_set_aside, 60)
    await_pair(lab)
    switch_off(lab, 2)
    wait_for("c1 keeps the address without the gateway", lambda: role_of(cluster["c1"]) == "keeper")
    lab.client_reaches("n1")
    switch_on(lab, 2)
    set_gateway(lab, "up")
    wait_for("the gateway breaks ties again", lambda: any(
        "is the tie-breaker again" in c.log() for c in cluster.all), 60)
    await_pair(lab)
    switch_off(lab, 1)
    lab.client_reaches("n2", 30)
    claim(role_of(cluster["c2"]) == "sole voter", "c2 does not name its role")


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=20)
def a_deaf_machine_gives_way(lab: Any) -> None:
    cluster = form(lab, GATEWAY)
    subprocess.run(["ip", "netns", "exec", lab.ns("n1"), "nft",
                    "table inet deaf { chain input { type filter hook input priority 0; policy drop; }; }"], check=True)
    lab.client_reaches("n2", 30)
    wait_for("c1 only watches", lambda: role_of(cluster["c1"]) == "watcher")
    refusal = cluster["c1"].ctl("cluster", "takeover", "--yes", check=False)
    claim(refusal.returncode != 0 and "would change nothing" in refusal.stdout + refusal.stderr,
          "a takeover without an effect is accepted")

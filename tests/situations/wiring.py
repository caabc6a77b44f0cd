"""Builds the Layout of a row in the lab, and models switches and routers that do more than forward frames."""
import os
import socket
import subprocess
import threading
from typing import TYPE_CHECKING

from situations.witnesses import ALL_PROTOCOLS, ARP, BROADCAST, HolderCounter, Ipv6HolderCounter

if TYPE_CHECKING:
    from situations.world import World

CLIENT_HOST = 50


def run(*command: str, text: str = "") -> None:
    subprocess.run(command, input=text, text=True, check=True)


def configure_client(*commands: str) -> None:
    run("ip", "-batch", "-", text="\n".join(commands))


class Wiring:
    """The port of a machine's eth0 has the name of the machine, and that of its eth1 a name such as "n1-eth1"."""

    def __init__(self, world: "World") -> None:
        self.world = world
        self.layout = world.row.layout

    def prepare(self) -> None:
        if self.layout.eth1_bridge == "br1":
            self.add_second_network()
        for node in self.world.machines:
            if self.layout.eth1_bridge:
                self.add_cable(node)
            self.set_sysctls(node, *self.layout.sysctls)
            self.configure(node)
        for step in self.layout.prepare:
            step(self.world)

    def add_second_network(self) -> None:
        self.world.ip("sw", "link add br1 up type bridge",
                      f"link add name cli-eth1 up master br1 type veth peer name eth2 netns {os.getpid()}")
        configure_client(f"addr add {self.layout.eth1_address.format(host=CLIENT_HOST)} dev eth2", "link set eth2 up")
        if self.layout.interface == "eth1":
            self.world.ip("sw", "link set dev counter master br1")
        for host in self.world.ports[len(self.world.nodes):]:
            self.add_cable(host)
            self.configure_eth1(host, host[1:])

    def add_cable(self, host: str) -> None:
        self.world.ip("sw", f"link add name {host}-eth1 up master {self.layout.eth1_bridge} "
                      f"type veth peer name eth1 netns {self.world.lab.ns(host)}")

    def configure_eth1(self, host: str, number: str) -> None:
        self.world.ip(host, "addr flush dev eth1", "link set eth1 up",
                      f"addr add {self.layout.eth1_address.format(host=number, n=host[1:])} dev eth1")

    def configure(self, node: str) -> None:
        """The lab has given eth0 its usual address before."""
        if self.layout.eth1_bridge:
            self.configure_eth1(node, f"1{node[1:]}")
        if name := self.layout.renamed.get(node):
            self.world.ip(node, "link set eth0 down", f"link set eth0 name {name}", f"link set {name} up")
        if self.layout.commands:
            self.world.ip(node, *(command.format(n=node[1:]) for command in self.layout.commands))

    def list_ports(self, *nodes: str) -> list[str]:
        return [*nodes, *(f"{node}-eth1" for node in nodes if self.layout.eth1_bridge)]

    def set_sysctls(self, host: str, *settings: str) -> None:
        if settings:
            run(*self.world.in_network(host), "sysctl", "-qw", *(f"net.{setting}" for setting in settings))

    def start_holder_counters(self) -> list[HolderCounter]:
        return [(Ipv6HolderCounter if ":" in vip else HolderCounter)(vip, "eth1") for vip in self.layout.vips]

    def block(self, match: str) -> None:
        """Unlike World.drop, this is a property of the switch, which no repair ends."""
        self.world.nft("add chain bridge faults block { type filter hook forward priority 1; }; "
                       f"add rule bridge faults block {match} drop")


class ArpSuppressor:
    """As in an EVPN fabric, the switch answers broadcast requests for the addresses that it has seen, and forwards
    only announcements for them. It never forgets an address. The counter of holders bypasses it."""

    def __init__(self, world: "World") -> None:
        self.wiring = world.wiring
        self.owners: dict[bytes, bytes] = {}
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as counter:
            counter.bind(("eth1", 0))
            self.counter_mac = counter.getsockname()[4]
        world.ip("sw", "link set br0 promisc on")
        with world.lab.in_network("sw"):
            self.link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
            self.link.bind(("br0", ALL_PROTOCOLS))
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        while True:
            frame, (_, protocol, direction, *_) = self.link.recvfrom(64)
            if protocol == ARP and direction != socket.PACKET_OUTGOING and frame[6:12] != self.counter_mac:
                self.handle(frame)

    def handle(self, frame: bytes) -> None:
        is_request, mac, sender, target = frame[21] == 1, frame[22:28], frame[28:32], frame[38:42]
        if any(sender):
            self.learn(sender, mac)
        owner = self.owners.get(target)
        if is_request and frame.startswith(BROADCAST) and owner not in (None, mac):
            self.link.send(b"".join((mac, self.owners[target], frame[12:20], b"\0\2", self.owners[target], target,
                                     mac, sender)))

    def learn(self, address: bytes, mac: bytes) -> None:
        if address not in self.owners:
            text = socket.inet_ntoa(address)
            self.wiring.block('iifname != "counter" ether daddr ff:ff:ff:ff:ff:ff arp operation request '
                              f"arp daddr ip {text} arp saddr ip != {text}")
        self.owners[address] = mac

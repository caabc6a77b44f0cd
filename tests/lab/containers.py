"""Each node publishes ports of a container, as Docker does, and has a client that stays with it: that client ignores
all announcements, as if it were on the node's side of a partition."""
import json
import subprocess

from lab import VIP, Lab

VIPS = {4: VIP, 6: "fd77::100"}
SERVER_PORT = 8000  # The nodes and the containers listen on it.
PORTS = {"plain": SERVER_PORT, "dnat-address": 8001, "dnat-local": 8002, "redirect": 8003}
NAT = """
table {ip} nat {{
    chain published {{
        meta l4proto {{ tcp, udp }} th dport {ports[dnat-local]} dnat to {container}:{ports[plain]}
    }}
    chain arriving {{
        type nat hook prerouting priority -100
        iifname "docker0" return
        {ip} daddr {vip} meta l4proto {{ tcp, udp }} th dport {ports[dnat-address]} dnat to {container}:{ports[plain]}
        {ip} daddr {vip} tcp dport {ports[redirect]} redirect to :{ports[plain]}
        fib daddr type local jump published
    }}
    chain own {{
        type nat hook output priority -100
        fib daddr type local jump published
    }}
    chain leaving {{
        type nat hook postrouting priority 100
        iifname "docker0" masquerade
    }}
}}
"""
RULES = NAT.format(ip="ip", vip=VIPS[4], container="172.17.0.2", ports=PORTS) + \
    NAT.format(ip="ip6", vip=VIPS[6], container="[fd17::2]", ports=PORTS)


def container_of(node: str) -> str:
    return f"{node}-container"


def client_of(node: str) -> str:
    return f"{node}-client"


def ip(lab: Lab, host: str, *commands: str) -> None:
    subprocess.run(["ip", "-n", lab.ns(host), "-batch", "-"], input="\n".join(commands), text=True, check=True)


def nft(lab: Lab, host: str, commands: str) -> None:
    subprocess.run(["nsenter", f"--net=/run/netns/{lab.ns(host)}", "nft", "-f", "-"], input=commands, text=True,
                   check=True)


def add_container(lab: Lab, node: str) -> None:
    container = container_of(node)
    subprocess.run(["ip", "netns", "add", lab.ns(container)], check=True)
    lab.lab("in", node, "sysctl", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
    ip(lab, node, f"addr add fd77::1{node[1:]}/64 dev eth0 nodad",
       f"link add docker0 type veth peer name eth0 netns {lab.ns(container)}",
       "addr add 172.17.0.1/16 dev docker0", "addr add fd17::1/64 dev docker0 nodad", "link set docker0 up")
    ip(lab, container, "addr add 172.17.0.2/16 dev eth0", "addr add fd17::2/64 dev eth0 nodad", "link set eth0 up",
       "route add default via 172.17.0.1", "route add default via fd17::1")
    nft(lab, node, RULES)


def add_client(lab: Lab, node: str) -> None:
    client = client_of(node)
    mac = json.loads(lab.lab("in", node, "ip", "-j", "link", "show", "eth0"))[0]["address"]
    subprocess.run(["ip", "netns", "add", lab.ns(client)], check=True)
    ip(lab, "sw", f"link add name {client} type veth peer name eth0 netns {lab.ns(client)}",
       f"link set dev {client} master br0 up")
    ip(lab, client, f"addr add 10.77.0.5{node[1:]}/24 dev eth0", f"addr add fd77::5{node[1:]}/64 dev eth0 nodad",
       "link set eth0 up", *(f"neigh add {vip} lladdr {mac} dev eth0 nud permanent" for vip in VIPS.values()))


def reload_firewall(lab: Lab, node: str) -> None:
    """As with Debian's nftables.service, this is one transaction, which translated connections survive."""
    nft(lab, node, f"flush ruleset\n{RULES}")

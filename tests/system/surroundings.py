"""What ordinary servers have besides their services: a firewall, a container, a hardened sshd, a disk for state."""
import concurrent.futures
import ctypes
import os
import socket
import subprocess
import sys

from clients import ANSWER_S, CONNECT_S, Client
from lab import TOP, claim
from machines import Device, call, ip

PUBLISHED_PORT = 8081
TCP_PORTS = (22, 80, 5432, 7473, 8080, 8090, 8443, 61000)
PROMISE_PORT = 7490
STATE = "/var/lib/ephor"
FIREWALL = f"""flush ruleset
table inet filter {{
    chain input {{
        type filter hook input priority filter; policy drop;
        ct state vmap {{ established : accept, related : accept, invalid : drop }}
        iif lo accept
        meta l4proto {{ icmp, ipv6-icmp }} accept
        tcp dport {{ {", ".join(map(str, TCP_PORTS))} }} accept
        udp dport {PROMISE_PORT} accept
    }}
    chain forward {{
        type filter hook forward priority filter; policy drop;
        ct status dnat accept
        iifname docker0 accept
    }}
}}
include "/etc/docker.nft"
"""
# Docker makes this of "-p 8081:80", and restores it when firewalld has emptied its table "nat".
DOCKER = f"""table ip docker {{
    chain PREROUTING {{
        type nat hook prerouting priority dstnat;
        fib daddr type local iifname != docker0 tcp dport {PUBLISHED_PORT} dnat to 172.17.0.2:80
    }}
    chain POSTROUTING {{
        type nat hook postrouting priority srcnat;
        ip saddr 172.17.0.0/16 oifname != docker0 masquerade
    }}
}}
"""
SSHD = """AuthenticationMethods publickey
MaxAuthTries 2
MaxSessions 4
LoginGraceTime 20
ClientAliveInterval 15
ClientAliveCountMax 3
DisableForwarding yes
Banner /etc/issue.net
KexAlgorithms curve25519-sha256
Ciphers aes256-gcm@openssh.com,aes256-ctr
MACs hmac-sha2-512-etm@openssh.com,hmac-sha2-512
"""


def in_namespace(name, function):
    """A socket stays in the network namespace of the thread that has created it."""
    def enter():
        with open(f"/run/netns/{name}", "rb") as f:
            claim(ctypes.CDLL(None).setns(f.fileno(), 0) == 0, f"cannot enter {name}")
        return function()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return pool.submit(enter).result()


def start_container(machine):
    name = f"{machine.name}-container"
    ip(None, f"netns add {name}")
    ip(machine.name, f"link add docker0 type veth peer name eth0 netns {name}", "link set docker0 up",
       "address add 172.17.0.1/16 dev docker0")
    ip(name, "link set eth0 up", "address add 172.17.0.2/16 dev eth0", "route add default via 172.17.0.1")
    call("ip", "netns", "exec", machine.name, "sysctl", "net.ipv4.ip_forward=1")
    server = subprocess.Popen(["ip", "netns", "exec", name, sys.executable, f"{TOP}/tests/system/echo_server.py"],
                              stdout=subprocess.PIPE, start_new_session=True)
    claim(server.stdout.readline(), f"the server in {name} did not start")


def equip(machine, allows_root):
    machine.write("/etc/nftables.conf", FIREWALL)
    machine.write("/etc/docker.nft", DOCKER)
    call("chroot", machine.root, "systemctl", "enable", "nftables")
    machine.write("/etc/ssh/sshd_config.d/hardened.conf", SSHD + ("" if allows_root else "PermitRootLogin no\n"))
    os.mkdir(machine.root + STATE)
    call("mount", "-t", "tmpfs", "-o", "size=4g,mode=755", "state", machine.root + STATE)
    start_container(machine)


def echo(connection, seconds):
    connection.settimeout(seconds)
    connection.sendall(b".")
    if not connection.recv(1):
        raise OSError("the container closed the connection")


class ContainerClient(Client):
    """Keeps its connection to the published port open, as a pool does."""

    def __init__(self, service, vip, address, site):
        super().__init__(service, vip, address, PUBLISHED_PORT, site)
        self.name = f"the container of {self.name}"
        self.session = None

    def request(self):
        session, self.session = self.session or socket.create_connection((self.address, self.port), CONNECT_S), None
        echo(session, ANSWER_S)
        self.session = session


class StaleClient(Device):
    """A client of one machine's container that never learns that the address has moved."""

    def __init__(self, machine, number, vip):
        super().__init__(f"{machine.name}-client", number)
        self.machine, self.vip = machine, vip
        self.sessions = {}  # They are listed by boot, because the container outlives its machine.
        mac = call("ip", "-n", machine.name, "-brief", "link", "show", "eth0").split()[2]
        ip(self.name, "link set eth0 up", f"address add {self.address}/24 dev eth0",
           f"neighbour add {vip} lladdr {mac} dev eth0 nud permanent")

    def is_served(self, may_connect):
        session = self.sessions.pop(self.machine.boots, None)
        if not session and not may_connect:
            return False
        try:
            session = session or in_namespace(
                self.name, lambda: socket.create_connection((self.vip, PUBLISHED_PORT), CONNECT_S))
            echo(session, CONNECT_S)
        except OSError:
            return False
        self.sessions[self.machine.boots] = session
        return True

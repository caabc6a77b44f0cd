"""The side of the nodes: SSH servers, shells, and the programs that hold leases there."""
from __future__ import annotations

import json
import os
import re
import shutil
import subprocess

from guest import CRITICAL, HERE, OK, UNKNOWN, Guest, software
from harness import Late

SSH = 'type = "ssh";'
TOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
CONTROLLER = f"""ssh : {{ key = "{HERE}/ssh_key"; known_hosts = "{HERE}/known_hosts"; connect_timeout = "20s"; }};
nodes : {{ n1 : {{ address = "127.0.0.1"; checks = [ "load", "memory", "disk", "sh", "file" ]; }}; }};
checks : {{
    load : {{ type = "load"; scope = "node"; }};
    memory : {{ type = "memory"; scope = "node"; }};
    disk : {{ type = "disk"; scope = "node"; }};
    sh : {{ type = "process"; scope = "node"; process = "ephord"; }};
    file : {{ type = "file"; scope = "node"; file = "/etc/passwd"; }};
    run : {{ via = "ssh"; command = [ "/bin/true" ]; }};
}};
vips : {{ web : {{ address = "192.0.2.100"; interface = "eth0"; }}; }};
services : {{ web : {{ members = ( {{ node = "n1"; }} ); checks = [ "run" ]; vips = [ "web" ];
                     restart = [ "/bin/true" ]; }}; }};
"""


def problem(place: Guest) -> str:
    """What keeps the service, its address and all checks from being well; "": nothing."""
    result = subprocess.run([f"{place.build}/ephorctl", "--socket", f"{HERE}/c1/socket", "--json", "status"], text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False)
    if result.returncode != 0:
        return "there is no status"
    status = json.loads(result.stdout)
    for check in status["checks"]:
        if check["scope"] != "vip" and check["state"] != "ok":
            return f'{check["name"]} is {check["state"]}: {check["output"]}'
    for service in status["services"]:
        if service["state"] != "ok" or service["active"] != "n1":
            return f'{service["state"]}: {service["reason"]}'
        if service["vips"][0]["holder"] != "n1" or not service["vips"][0]["guarded"]:
            return f'the address is {service["vips"][0]}'
    return "" if status["services"] else "there is no service yet"


def work(place: Guest, state: str) -> None:
    """Whether a controller can work on the node."""
    with place.controller(CONTROLLER):
        try:
            place.wait(lambda: problem(place) == "", state, 90)
            place.note(state, "")
        except Late:
            place.note(state, problem(place))


def make_link() -> None:
    """For the address. Its other end is here as well, and is no other machine that answers for it."""
    subprocess.run("ip link add eth0 type veth peer name eth1 && ip link set eth0 up && ip link set eth1 up && "
                   "echo 8 >/proc/sys/net/ipv4/conf/eth1/arp_ignore", shell=True, check=True)


def keys(place: Guest) -> None:
    place.run("install", "-d", "-m", "700", "/root/.ssh", "/run/sshd")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{HERE}/ssh_key"], check=True)
    shutil.copyfile(f"{HERE}/ssh_key.pub", f"{place.root}/root/.ssh/authorized_keys")
    place.run("ssh-keygen", "-A")
    with open(f"{place.root}/etc/ssh/ssh_host_ed25519_key.pub", encoding="utf-8") as key, \
            open(f"{HERE}/known_hosts", "w", encoding="utf-8") as file:
        file.write(f"127.0.0.1 {key.read()}")


@software("OpenSSH", "openssh-server", "nftables", "iproute2", "iputils-arping", "busybox", "mksh", "procps")
def openssh(place: Guest) -> None:
    def start(*options: str) -> subprocess.Popen[bytes]:
        """From 9.8 on it shuts out who comes too often."""
        calm = ["PerSourcePenalties=no"] if place.release == "trixie" else []
        words = [word for option in (*options, *calm) for word in ("-o", option)]
        return place.start("/usr/sbin/sshd", "-D", "-e", "-o", "PermitRootLogin=yes", *words, port=22)

    keys(place)
    server = start("MaxStartups=2:100:2")
    place.expect("healthy", OK, f'{SSH} expect = "OpenSSH";')
    with place.connections(22, 4, SSH):
        if place.release == "trixie":  # it says the same to who comes too often
            place.expect("connection limit reached", UNKNOWN, SSH, "MaxStartups")
        else:
            place.expect("connection limit reached", CRITICAL, SSH, "MaxStartups")
    place.hang(server, SSH)
    place.stop(server)
    place.expect("stopped", CRITICAL, SSH, "refused")
    make_link()
    server = start("MaxSessions=4")
    work(place, "MaxSessions 4")
    place.run("ln", "-s", "busybox", "/bin/ash")
    for login, shell in (("bash", "bash"), ("mksh", "dash"), ("ash", "busybox")):
        place.run("ln", "-sf", shell, "/bin/sh")
        place.run("sed", "-i", f"s|^root:.*|root:x:0:0:root:/root:/bin/{login}|", "/etc/passwd")
        work(place, f"login shell {login}, /bin/sh {shell}")
    place.stop(server)


@software("Dropbear", "dropbear-bin", "openssh-server", "nftables", "iproute2", "iputils-arping", "procps")
def dropbear(place: Guest) -> None:
    keys(place)
    place.run("dropbearkey", "-t", "ed25519", "-f", "/srv/key")
    key = re.findall("^ssh-ed25519 .*", place.run("dropbearkey", "-y", "-f", "/srv/key"), re.M)[0]
    with open(f"{HERE}/known_hosts", "w", encoding="utf-8") as file:
        file.write(f"127.0.0.1 {key}\n")
    server = place.start("dropbear", "-F", "-E", "-r", "/srv/key", port=22)
    place.expect("healthy", OK, SSH, "dropbear")
    make_link()
    work(place, "controller works there")
    place.hang(server, SSH)
    place.stop(server)
    place.expect("stopped", CRITICAL, SSH, "refused")


# Who else has an address that was just taken is not found out there: its ip has no "neigh add ... use".
NOT_ON_BULLSEYE = "test_who_else_has_an_address_is_told_after_it_was_taken"


@software("nftables", "nftables", "iproute2", "iputils-arping", "iputils-ping", "busybox", "procps", "python3", "perl",
          "sudo")
def nftables(place: Guest) -> None:
    """The programs that are sent to nodes, as tests/actor tries them."""
    for name in ("actions/scripts", "tests/actor", "tests/harness"):
        shutil.copytree(f"{TOP}/{name}", f"{place.root}/ephor/{name}")
    for name in ("needs", "outcome", "ports"):
        shutil.copy(f"{TOP}/tests/{name}.py", f"{place.root}/ephor/tests")
    shutil.copy(f"{place.build}/actions/gate", f"{place.root}/ephor")
    place.write("/ephor/ephorctl", "#!/bin/sh\ncat /ephor/gate\n", mode=0o755)  # config gate --program
    enter = """cd "$1" && mount --bind . . && cd "$PWD" && mount -t proc proc proc && mount -t sysfs sysfs sys &&
        mount -t tmpfs tmpfs run && mkdir -p old && pivot_root . old && umount -l /old && cd /ephor &&
        exec env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin python3 "$2" """
    for name in ("scripts", "ready", "check"):
        command = ["unshare", "--mount", "--propagation", "private", "sh", "-c", enter, "sh", place.root,
                   f"tests/actor/test_{name}.py"]
        result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        print(result.stdout)
        wrong = [line for line in result.stdout.split("\n") if line.startswith("not ok")
                 and not (place.release == "bullseye" and NOT_ON_BULLSEYE in line)]
        is_run = re.search(r"^[1-9]\d* passed", result.stdout, re.M)
        place.note(f"{name}.sh", "; ".join(wrong) if is_run else result.stdout[-500:])

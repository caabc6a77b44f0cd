"""A node that lets Ephor's key do what its own file allows: real sshds, the gate as forced command."""
import json
import os
import subprocess

from lab import claim, wait_for
from scenario import HASTY, scenario

GATE, CONF = "/run/node/lib/gate", "/run/node/gate.conf"  # in the node's own folder
INSTALLED = "/usr/local/lib/ephor/gate"


def write(lab, n, name, text, mode=0o644):
    """In place: some of these files are mounted."""
    path = lab.path(f"n{n}", name)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(path, mode)


def gate(lab, n):
    """Install what ephorctl prints for a node, in the way that it says; what its file allows."""
    lab.use_shell(n)  # ephor-node would look for the gate's file in /etc; see node_program.py.
    program = lab.ctl("config", "gate", "--program").stdout
    needs = json.loads(lab.ctl("--json", "config", "gate", f"n{n}", lab.path("ephor.conf")).stdout)
    done = ssh(lab, f"root@10.77.0.1{n}", f"install -D /dev/stdin {GATE}",
               text=program.replace("/etc/ephor-gate.conf", CONF))
    claim(done.returncode == 0, f"{done}")
    write(lab, n, "gate.conf", "\n".join(needs["conf"]))
    write(lab, n, "authorized_keys", needs["authorized_key"].replace(INSTALLED, GATE) + "\n")
    if needs["sudoers"]:
        write(lab, n, "sudoers", needs["sudoers"].replace(INSTALLED, GATE) + "\n", 0o440)
        lab.lab("on", n, "mount", "--bind", "/run/node/sudoers", "/etc/sudoers")
    return needs["conf"]


def add_user(lab, n, name):
    for file, line in (("passwd", f"{name}:x:64200:64200::/run/home:/bin/sh\n"),
                       ("shadow", f"{name}:*:19000:0:99999:7:::\n")):
        with open(lab.path(f"n{n}", file), "a", encoding="utf-8") as f:
            f.write(line)


def ssh(lab, *words, text=""):
    """As anybody who has the key."""
    return subprocess.run(
        ["ip", "netns", "exec", lab.ns("c1"), "ssh", "-F", "none", "-i", lab.path("ssh_key"), "-o",
         f"UserKnownHostsFile={lab.path('known_hosts')}", "-o", "BatchMode=yes", "-o",
         "ExitOnForwardFailure=yes", *words], input=text, capture_output=True, text=True, timeout=20,
        check=False)


def try_the_key(lab):
    node = "root@10.77.0.11"
    only = "this key is for Ephor, and for nothing else"
    for words in ((node,), (node, "id"), (node, "cat /etc/shadow; /bin/sh"),
                  ("-s", node, "sftp"), (node, "scp -t /run/node")):
        done = ssh(lab, *words)
        claim(done.stdout.strip() == only and done.returncode != 0, f"{words}: {done}")
    for words in (("-W", "127.0.0.1:80", node), ("-N", "-R", "7999:127.0.0.1:80", node),
                  ("-tt", node)):
        done = ssh(lab, *words)
        claim(done.returncode != 0 and ("prohibited" in done.stderr or "failed" in done.stderr),
              f"{words}: {done}")
    for name in ("ephor-lease-1", "ephor-order-1"):
        done = ssh(lab, node, f"touch /run/node/pwned; exec /bin/sh -c 'touch /run/node/pwned' {name}")
        claim("ephor" not in done.stdout, f"{done}")
    claim(not os.path.exists(lab.path("n1", "pwned")), "a command of the other side was run")


# Long leases without nft: what is slow on a busy machine has nothing to do with the gate.
@scenario(tier="sanitized", settings=HASTY, settle=False, seconds=25, patient=True, needs=("sudo",), edits=[
    ('address = "10.77.0.11";', 'address = "10.77.0.11"; guard = "none";'),
    ('address = "10.77.0.12";', 'address = "10.77.0.12"; guard = "none"; ssh : { user = "ephor"; };')])
def a_gated_node_does_what_its_file_allows(lab):
    """n1 lets root in, n2 an ordinary user who may run the gate by sudo."""
    add_user(lab, 2, "ephor")
    address, restart = gate(lab, 1)
    claim(gate(lab, 2) == [address, restart], "the nodes need different things")
    lab.start()
    lab.settled()
    try_the_key(lab)
    lab.lab("kill-service", 1)
    lab.in_journal("web on n1: works again after the restart")

    write(lab, 1, "gate.conf", address)
    lab.lab("kill-service", 1)
    lab.in_journal(f"web on n1: restart: refused: this node's {CONF} has no line: {restart}$")
    lab.client_reaches("n2")

    write(lab, 1, "gate.conf", restart)
    lab.lab("start-service", 1)
    lab.settled("n2")
    wait_for("a restart that Ephor has tried meanwhile has ended", lambda: lab.service()["members"][0]["fit"])
    lab.ctl("failover", "web", "--to", "n1", "--yes")
    lab.in_journal(f"was not acquired by n1: this node's {CONF} has no line: {address}$")
    lab.client_reaches("n2")

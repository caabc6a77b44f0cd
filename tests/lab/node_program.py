"""Copying ephor-node to nodes, against real sshd and sudo, and what the views say about it."""
# mypy: allow-untyped-decorators
import filecmp
import os
import shutil
import subprocess
from typing import Any

import gate
from cluster import Controller
from first_steps import SERVICE, copied_files, forget_everything, set_up
from lab import Lab, claim, wait_for
from logins import add_admin, allow_sudo, make_key
from recipes import run_on
from scenario import scenario

COPY = "--copy-ephor-node"
INSTALLED = "/usr/local/lib/ephor/ephor-node"


def has_portable(lab: Lab, node: int) -> bool:
    lab.lab("on", node, "cp", INSTALLED, "/run/node/copied")
    return copied_files(lab, node) == ["ephor-node"] and filecmp.cmp(
        lab.path(f"n{node}", "copied"), os.path.join(lab.build, "ephor-node-portable"), shallow=False)


def overlay(lab: Lab, node: int, folder: str) -> None:
    """The node may then change this folder without changing this machine's."""
    lab.lab("on", node, "mkdir", "/run/upper", "/run/work")
    lab.lab("on", node, "mount", "-t", "overlay", "-o", f"lowerdir={folder},upperdir=/run/upper,workdir=/run/work",
            "overlay", folder)


def lease_programs(controller: Controller) -> list[str | None]:
    return [node["lease_program"] for node in controller.json("status").get("nodes", [])]


def copy_foreign_program(lab: Lab, node: str) -> "subprocess.CompletedProcess[str]":
    """ephorctl takes the file that is next to it. This one is for a processor that does not exist."""
    os.mkdir(lab.path("foreign"))
    ephorctl = shutil.copy(os.path.join(lab.build, "ephorctl"), lab.path("foreign"))
    with open(shutil.copy(os.path.join(lab.build, "ephor-node-portable"), lab.path("foreign")), "r+b") as program:
        program.seek(18)  # e_machine of the ELF header
        program.write(b"\x7f\x7f")
    return subprocess.run(["ip", "netns", "exec", lab.ns("c1"), ephorctl, "--socket", lab.path("none.sock"), "node",
                           "add", node, COPY, "--config", lab.path("ephor.conf")], env=lab.env,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)


@scenario(shell=(1, 2), settle=False, seconds=4, needs=("sudo",))
def setup_copies_ephor_node_through_sudo(lab: Lab) -> None:
    """Only with the option. A program that does not run there replaces nothing, and the package needs no copy."""
    c1 = Controller(lab, "c1")
    forget_everything(lab)
    public = make_key(lab.path("ssh_key"))
    for node in (1, 2):
        add_admin(lab, node)
        allow_sudo(lab, node)
        gate.write(lab, node, "authorized_keys", public)
    wanted = (*SERVICE, "--user", "admin", "--yes")
    claim("Would copy ephor-node to n2" in set_up(lab, c1, 0, *wanted, COPY, "--dry-run"), "the dry run omits it")
    claim(f"ephorctl node add n1 {COPY}" in set_up(lab, c1, 3, *wanted), "it is not offered")
    claim(copied_files(lab, 1) == [], "it was copied without the option")
    os.unlink(lab.path("ephor.conf"))
    lab.lab("on", 2, "mount", "-o", "remount,noexec", "/usr/local/lib")
    claim(f"ephorctl node add n2 {COPY}" not in set_up(lab, c1, 3, *wanted), "it is offered where it cannot run")
    os.unlink(lab.path("ephor.conf"))
    lab.lab("on", 2, "mount", "-o", "remount,exec,size=4k", "/usr/local/lib")
    claim("No space left" in set_up(lab, c1, 1, *wanted, COPY) and copied_files(lab, 2) == [], "a full disk")
    lab.lab("on", 2, "mount", "-o", "remount,size=16m", "/usr/local/lib")
    set_up(lab, c1, 3, *wanted, COPY)
    claim(has_portable(lab, 1) and has_portable(lab, 2), "the copies differ")

    done = copy_foreign_program(lab, "n1")
    claim(done.returncode == 1 and f"does not run on this node ({os.uname().machine})" in done.stderr, f"{done}")
    wait_for("only the earlier copy is left", lambda: has_portable(lab, 1))

    overlay(lab, 2, "/usr/libexec")
    lab.lab("on", 2, "sh", "-c", f"install -D {INSTALLED} /usr/libexec/ephor/ephor-node && rm {INSTALLED}")
    done = run_on(lab, c1, "node", "add", "n2", COPY, "--config", lab.path("ephor.conf"))
    claim(done.returncode == 0 and "from its package" in done.stdout and copied_files(lab, 2) == [], f"{done}")


@scenario(shell=(1, 2), controllers=3, settle=False, seconds=10)
def ephor_node_is_installed_while_a_node_holds(lab: Lab) -> None:
    """As ephor-node(8) describes it. The program takes the address over from the shell."""
    cluster: Any = lab.cluster
    cluster.form()
    cluster.service_is("n1")
    first = cluster.leader()
    wait_for("both nodes use the shell", lambda: lease_programs(first) == ["shell", "shell"])
    begin = first.journal()[-1]["index"]
    done = run_on(lab, first, "node", "add", "n1", COPY, "--yes")
    claim(done.returncode == 0 and has_portable(lab, 1), f"{done}")
    for controller in sorted(cluster.all, key=lambda controller: controller is first):
        controller.stop()
        controller.start()
        wait_for(f"{controller.name} uses it on n1", lambda: lease_programs(controller) == ["ephor-node", "shell"])
    leader = cluster.leader()
    wait_for("the new leader holds the address", lambda: leader.json("status")["nodes"][0]["holding"])
    claim(not [line for line in leader.journal() if line["index"] > begin and line["event"] == "vip"] and
          lab.client() == "n1", "the address did not stay")
    claim(leader.ctl("status").stdout.count("with ephor-node") == 1, leader.ctl("status").stdout)
    claim("with ephor-node" in leader.ctl("why", "n1").stdout, "'why' omits it")
    rows = leader.ctl("nodes", "-o", "csv").stdout.split()
    claim([row.split(",")[-1] for row in rows] == ["leases_by", "ephor-node", "shell"], f"{rows}")


@scenario(shell=(2,), settle=False, seconds=6, patient=True, needs=("sudo",),
          edits=[('address = "10.77.0.11";', 'address = "10.77.0.11"; ssh : { user = "ephor"; };')])
def ephor_node_obeys_the_gate(lab: Lab) -> None:
    """The gate accepts no copy. Its file is at the real path, in an overlay, because the program reads it itself."""
    overlay(lab, 1, "/etc")
    gate.add_user(lab, 1, "ephor")
    lab.lab("on", 1, "cp", "/run/node/passwd", "/run/node/shadow", "/etc/")  # The overlay hides their mounts.
    gate.gate(lab, 1)
    lab.lab("on", 1, "ln", "-sf", gate.CONF, "/etc/ephor-gate.conf")
    shutil.copy(os.path.join(lab.build, "ephor-node-portable"), lab.path("n1", "portable"))
    lab.lab("on", 1, "install", "-D", "/run/node/portable", INSTALLED)
    lab.start()
    lab.settled()
    claim(lab.node("n1")["lease_program"] == "ephor-node", f"{lab.node('n1')}")
    for node, words in (("n1", ">ephor-node<"), ("n2", "a shell script")):
        claim(words in lab.page(f"/nodes/{node}")[1], f"the page of {node} lacks '{words}'")
    claim(lab.page("/nodes")[1].count("with ephor-node") == 1, "the list of nodes does not mark n1 alone")
    done = run_on(lab, Controller(lab, "c1"), "node", "add", "n1", COPY)
    claim(done.returncode == 1 and "gate accepts no files" in done.stderr, f"{done}")
    gate.write(lab, 1, "gate.conf", "")
    wait_for("n1 releases what its file no longer allows", lambda: not lab.has_address(1))
    lab.in_journal("ephor-gate.conf has no line: address 10.77.0.100 eth0")

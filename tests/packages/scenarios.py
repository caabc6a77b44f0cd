#!/usr/bin/env python3
"""Scenarios of the lab in which each controller is a fresh Debian that gets Ephor with apt.

run.sh starts this with the options of tests/lab/run.py. EPHOR_ROOT names the installation, of which each
controller gets an overlay; it has the packages in /debs. It has no init, so the scenarios start ephord.
"""
# mypy: allow-untyped-decorators, allow-subclassing-any
import functools
import glob
import os
import re
import shutil
import subprocess
import sys
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
import run  # noqa: E402
from cluster import Controller  # noqa: E402
from lab import VIP, Lab, claim, wait_for  # noqa: E402
from scenario import scenario  # noqa: E402
from upgrade import EDITS, log_requests, upgrade_one_by_one  # noqa: E402

ENVIRONMENT = ["HOME=/root", "LANG=C.UTF-8", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive"]


class Machine(Controller):
    """A controller with files of its own."""

    def __init__(self, lab: Lab, name: str) -> None:
        super().__init__(lab, name)
        self.root, upper, work = (lab.path(f"{name}-{part}") for part in ("root", "upper", "work"))
        for folder in (self.root, upper, work):
            os.mkdir(folder)
        layers = f"lowerdir={os.environ['EPHOR_ROOT']},upperdir={upper},workdir={work}"
        for mount in (["-t", "overlay", "-o", layers, "overlay", self.root],
                      ["-t", "proc", "proc", self.path("/proc")], ["--rbind", "/dev", self.path("/dev")]):
            subprocess.run(["mount", *mount], check=True)
        self.home = self.path("/run/ephor")

    def path(self, inside: str) -> str:
        return str(self.root + inside)

    def inside(self, *command: str) -> list[str]:
        return ["ip", "netns", "exec", self.lab.ns(self.name), "chroot", self.root, "env", "-i", *ENVIRONMENT, *command]

    def run(self, *command: str, status: int = 0) -> str:
        done = subprocess.run(self.inside(*command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
        claim(done.returncode == status, f"{self.name}: {' '.join(command)}: exit {done.returncode}: {done.stdout}")
        return done.stdout

    def command(self, *args: str) -> list[str]:
        return self.inside("ephorctl", *args)

    def start(self, **_: str) -> None:
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.inside("ephord"), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def package(self, which: str) -> str:
        return glob.glob(self.path(f"/debs/{which}/ephor_*.deb"))[0].removeprefix(self.root)

    def install(self, which: str) -> None:
        self.run("apt-get", "install", "--yes", "--no-install-recommends", self.package(which))

    def install_first_release(self) -> None:
        """As its README says, after the libraries."""
        depends = self.run("dpkg-deb", "--field", self.package("this"), "Depends")
        libraries = re.findall(r"\b(?:lib|zlib)[^ ,\n]+", depends)
        self.run("apt-get", "install", "--yes", "--no-install-recommends", *libraries)
        self.run("tar", "--keep-directory-symlink", "-C", "/", "-xf", "/debs/first-release.tar")
        self.run("useradd", "--system", "ephor")
        self.run("mkdir", "/etc/ephor")

    def configure(self) -> None:
        """As a controller of the lab, with the default paths and users, and without plugins."""
        with open(self.lab.path("ephor.conf"), encoding="utf-8") as f:
            text = re.sub(r"^(local|ssh) : \{.*?^\};\n", "", f.read(), flags=re.DOTALL | re.MULTILINE)
        text = re.sub(r' checks = \[ "ping", "load" \];|^    (ping|load) : \{.*?\};\n', "", text,
                      flags=re.DOTALL | re.MULTILINE)
        with open(self.path("/etc/ephor/ephor.conf"), "w", encoding="utf-8") as f:
            f.write(text)
        for name in ("ssh_key", "known_hosts"):
            shutil.copy(self.lab.path(name), self.path("/etc/ephor"))

    def upgrade(self, which: str) -> None:
        self.install(which)
        self.stop()
        self.start()


def form_cluster(lab: Lab, machines: list[Machine]) -> None:
    cluster: Any = lab.cluster
    cluster.all = machines
    founder = machines[0]
    log_requests(lab)
    for machine in machines:
        machine.configure()
    founder.ctl("cluster", "init", "c1", "10.77.0.1")
    founder.start()
    wait_for("c1 leads", founder.leads)
    for machine in machines[1:]:
        founder.ctl("cluster", "add", machine.name, f"10.77.0.{machine.name[1:]}", "--out", "/root/bundle")
        shutil.move(founder.path("/root/bundle"), machine.path("/root/bundle"))
        machine.ctl("cluster", "join", "/root/bundle")
        machine.start()
        wait_for(f"{machine.name} votes", lambda: cluster.is_voter(machine.name), 30)
    cluster.service_is("n1")


def upgrade_to(lab: Lab, machines: list[Machine], which: str) -> None:
    form_cluster(lab, machines)
    upgrade_one_by_one(lab, functools.partial(Machine.upgrade, which=which))
    version = machines[0].package(which).split("_")[1]
    for machine in machines:
        running = [member["version"] for member in machine.cluster()["members"]]
        claim(running == [version] * 3, f"{machine.name} shows the versions {running} instead of {version}")


@scenario(controllers=3, nodes=3, settle=False, edits=EDITS)
def an_upgrade_from_the_first_release_to_the_package(lab: Lab) -> None:
    machines = [Machine(lab, name) for name in ("c1", "c2", "c3")]
    for machine in machines:
        machine.install_first_release()
    upgrade_to(lab, machines, "this")


@scenario(controllers=3, nodes=3, settle=False, edits=EDITS)
def an_upgrade_between_packages(lab: Lab) -> None:
    machines = [Machine(lab, name) for name in ("c1", "c2", "c3")]
    for machine in machines:
        machine.install("this")
    upgrade_to(lab, machines, "later")


@scenario(controllers=3, settle=False)
def setup_guards_a_service(lab: Lab) -> None:
    """From apt to a service that is restarted and moved, without a terminal."""
    cluster: Any = lab.cluster
    machine = Machine(lab, "c1")
    cluster.all = [machine]
    machine.install("this")
    machine.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/etc/ephor/ssh_key")
    for node in ("n1", "n2"):
        shutil.copy(machine.path("/etc/ephor/ssh_key.pub"), lab.path(node, "authorized_keys"))
    setup = ("ephorctl", "setup", "--service", "web", "--node", "n1=10.77.0.11", "--node", "n2=10.77.0.12",
             "--vip", VIP, "--interface", "eth0", "--check", "http://$ADDRESS$/",
             "--restart", "/run/node/nginx-ctl restart", "--yes")
    said = machine.run(*setup, status=3)
    claim("ephord" in said, f"without systemd, setup does not say how to start ephord: {said}")
    machine.start()
    wait_for("ephord answers", lambda: machine.json("status"))
    machine.run(*setup)
    claim(lab.client() == "n1", "setup has reported success, but the client is not served")
    lab.lab("kill-service", 1)
    wait_for("nginx is restarted", lambda: any(
        "works again after the restart" in line["text"] for line in machine.journal()), 60)
    lab.client_reaches("n1")
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 90)


if __name__ == "__main__":
    run.__file__ = __file__  # the program that it starts for each scenario
    sys.exit(run.main())

"""Runs the example of the Ansible role's README with real Ansible, over SSH, against fresh machines."""
import glob
import json
import os
import pathlib
import re
import shutil
import subprocess
import textwrap

from installation import read
from lab import TOP, claim, wait_for
from machines import FOLDER, GATEWAY, NETWORK, Machine
from tutorial import OPERATOR_KEY, provision

ROLE = f"{TOP}/etc/ansible/ephor"
HOME = pathlib.Path(FOLDER, "ansible")
SECRET = "k7Qx-2mVb-9ZtL"
PING = 'checks : { ping : { type = "icmp"; scope = "node"; apply = [ "*" ]; failover = false; }; };\n'
LISTEN = 'http : { listen = [ "{{ ansible_host }}:7480" ]; };\n'


class Project:
    def __init__(self, args, timeline, machines, **variables):
        self.timeline = timeline
        self.machines = machines
        self.variables = variables
        shutil.copytree(ROLE, HOME / "roles/ephor")
        shutil.copy(glob.glob(f"{args.packages}/ephor_*.deb")[0], HOME / "ephor.deb")
        (HOME / "templates").mkdir()
        for name, text in re.findall(r"`(\S+)`:\n\n((?:    .*\n)+)", read(f"{ROLE}/README.md")):
            (HOME / name).write_text(textwrap.dedent(text if len(machines) == 3 else re.sub(".*web3.*\n", "", text)))
        (HOME / "known_hosts").write_text(provision(machines))
        (HOME / "ansible.cfg").write_text(
            f"[defaults]\nprivate_key_file = {OPERATOR_KEY}\ninterpreter_python = /usr/bin/python3\n"
            f"[ssh_connection]\npipelining = true\nssh_common_args = -o UserKnownHostsFile={HOME}/known_hosts\n")

    def play(self, *options, error=""):
        """Returns the number of changes."""
        done = subprocess.run(
            ["ansible-playbook", "-v", "-i", "inventory", "site.yml", "-e", json.dumps(self.variables), *options],
            cwd=HOME, env={"PATH": os.environ["PATH"], "HOME": str(HOME), "LC_ALL": "C.UTF-8"}, input="",
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.timeline.add(done.stdout)
        claim((done.returncode != 0) == bool(error) and error in done.stdout, f"Ansible exits with {done.returncode}")
        claim(SECRET not in done.stdout and "PRIVATE KEY" not in done.stdout, "Ansible has printed a secret")
        return sum(map(int, re.findall(r" changed=(\d+)", done.stdout)))

    def pids(self):
        return {f"{m.name} {m.run('systemctl', 'show', '--property=MainPID', 'ephor')}" for m in self.machines}

    def install_twice(self):
        claim(self.play() > 0, "the first run changes nothing")
        await_service(self.machines[-1])
        pids = self.pids()
        claim(self.play() == 0 and self.pids() == pids, "the second run changes something")

    def write_part(self, text):
        (HOME / "templates/more.conf.j2").write_text(text)
        self.variables["ephor_parts"] = ["more.conf.j2"]

    def lose_holder(self):
        holder = wait_for("a machine has the address", lambda: next(
            (m for m in self.machines if f"{NETWORK}.100/" in m.run("ip", "address")), None), 60, 0.5)
        holder.power_off()
        await_service(next(m for m in self.machines if m is not holder))


def await_service(machine):
    wait_for("clients are served", lambda: machine.attempt("curl", "-fm", "2", f"{NETWORK}.100").returncode == 0,
             90, 0.5)


def pair(args, timeline, machines):
    machines += [Machine(f"web{n}", 10 + n, args) for n in (1, 2)]
    project = Project(args, timeline, machines, ephor_tie_breaker=GATEWAY, ephor_secrets={"mail.secret": SECRET})
    project.install_twice()
    pids = project.pids()
    project.write_part(PING.replace("icmp", "icpm"))
    project.play(error="icpm")
    project.write_part(PING)
    claim(project.play("--check") > 0 and not machines[0].run("ls", "/etc/ephor/conf.d"), "a part was installed")
    project.play()
    claim("ping" in machines[1].run("ephorctl", "checks") and project.pids() == pids, "a new check needs no restart")
    project.write_part(LISTEN)
    project.play()
    for machine in machines:
        machine.run("curl", "-f", f"{machine.address}:7480")
        machine.run("ephorctl", "config", "diff", "--exit-code")
    machines[0].write("/etc/ephor/conf.d/more.conf", "")
    claim(machines[0].attempt("systemctl", "reload", "ephor").returncode != 0, "a rejected reload succeeds")
    project.lose_holder()


def three(args, timeline, machines):
    machines += [Machine(f"web{n}", 10 + n, args) for n in (1, 2, 3)]
    project = Project(args, timeline, machines)
    project.install_twice()
    # The founder is reinstalled, and has to join the others.
    machines[1].write("/etc/ephor/cluster/ca.key", machines[0].read("/etc/ephor/cluster/ca.key"), 0o600)
    machines[0].shell("systemctl stop ephor; rm -r /var/lib/ephor /etc/ephor/cluster /etc/ephor/ssh_key*")
    machines[1].run("ephorctl", "cluster", "remove", "web1", "--yes")
    project.play("--limit", "web1")
    members = json.loads(machines[2].run("ephorctl", "cluster", "status", "--consistent", "--json"))["members"]
    claim([member["kind"] for member in members] == ["voter"] * 3, f"{members}")
    project.lose_holder()

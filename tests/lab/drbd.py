#!/usr/bin/env python3
"""The example of doc/from-pacemaker.md on two emulated machines with Debian's kernel: DRBD, ext4, nginx and an address.

It takes the options of run.py. BUILD/kernels must have the kernel, which `make check-drbd` fetches."""
import os
import re
import signal
import subprocess
import sys
import textwrap

sys.dont_write_bytecode = True
import run  # noqa: E402
from lab import HERE, TOP, VIP, claim, wait_for  # noqa: E402
from recovery import Power  # noqa: E402
from scenario import SCENARIOS, scenario  # noqa: E402

SLOW_S = 400
FAST_KERNEL = "init_on_alloc=0 norandmaps nokaslr lsm=capability"  # Agents start hundreds of processes.
NGINX = "pid /run/nginx.pid; error_log /run/nginx.log; events {} http { server { listen 80; root /srv/www; } }"
SCENARIOS.clear()


def write(path, text):
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)


def read_example(beginning):
    with open(f"{TOP}/doc/from-pacemaker.md", encoding="utf-8") as f:
        return textwrap.dedent(re.search(rf"^    {beginning}.*\n(    .*\n)*", f.read(), re.M)[0])


def configure(lab):
    """Only the hardware differs from the guide, and the times that an emulated processor cannot keep."""
    with open(lab.path("ephor.conf"), encoding="utf-8") as f:
        access = re.search(r"^local :.*?(?=^nodes :)", f.read(), re.M | re.S)[0]
    write(lab.path("ephor.conf"), read_example('name = "www"') + access)
    lab.edit(("/etc/ephor/", f"{lab.dir}/"), ('"eth0";', '"eth0"; lease = "15s";'),
             ('"2s"; };', '"15s"; timeout = "2m"; }; rare : { type = "agent"; interval = "2m"; timeout = "2m"; };'),
             ("promotable =", 'restart_grace = "3m"; promotable ='),
             ("requires =", 'checks = [ "rare" ]; restart_grace = "3m"; requires ='),
             ("ssh : {", 'ssh : { connect_timeout = "20s";'),
             *((f'"ip=10.77.1.1{n}"', f'"ip=10.77.0.50", "ipport=901{n}", "cipher=3"') for n in (1, 2)))
    write(lab.path("drbd.conf"), "global { usage-count no; }\ncommon { net { ping-timeout 50; } }\n" +
          read_example("resource www").replace("/dev/vg0/www", "/dev/vda"))


class EmulatedPower(Power):
    def write(self, n):
        folder = super().write(n)
        write(f"{folder}/control", f"""#!/bin/sh
pid=$(cat {self.lab.dir}/n{n}/qemu.pid)
case "$2 $3 $4" in
"get power "*) kill -0 "$pid" && echo power:1 || echo power:0 ;;
"set power 0") kill -KILL "$pid" ;;
esac
""")
        return folder


class Machine:
    """It takes the place of a node of the lab. Only its disk outlasts a loss of power."""

    def __init__(self, lab, n):
        self.lab, self.n, self.name = lab, n, f"n{n}"
        self.folder = lab.path(self.name)
        self.process = None
        lab.lab("power", n, "off")
        lab.lab("in", "sw", "sh", "-ec", f"ip tuntap add tap{n} mode tap; ip link set tap{n} master br0 up; "
                                         f"truncate -s 32M {self.folder}/disk")

    def switch_on(self):
        options = (f"-m 500 -pidfile {self.folder}/qemu.pid -drive file={self.folder}/disk,format=raw,if=virtio "
                   f"-netdev tap,id=lan,ifname=tap{self.n},script=no,downscript=no "
                   f"-device virtio-net-pci,netdev=lan,romfile=,mac=02:00:00:00:00:1{self.n}")
        with open(f"{self.folder}/server.log", "ab") as log, self.lab.in_network("sw"):
            self.process = subprocess.Popen(  # The guest has its own /run, but sees that folder as /tmp.
                [f"{TOP}/tests/platforms/kernel.sh", f"{self.lab.build}/kernels", "bookworm", f"{HERE}/drbd_guest.sh",
                 self.lab.dir.removeprefix("/run"), str(self.n)],
                env=dict(os.environ, PROCESSORS="1", QEMU_OPTIONS=options, KERNEL_OPTIONS=FAST_KERNEL),
                stdout=log, stderr=log, start_new_session=True)

    def await_boot(self):
        wait_for(f"{self.name} boots", lambda: self.process.poll() or self.ssh("true").returncode == 0, SLOW_S, 1)

    def lose_power(self):
        with open(f"{self.folder}/qemu.pid", encoding="ascii") as f:
            os.kill(int(f.read()), signal.SIGKILL)
        self.process.wait()

    def ssh(self, script):
        with self.lab.in_network("cli"):
            return subprocess.run(["ssh", "-F", "none", "-i", self.lab.path("ssh_key"), "-o", "BatchMode=yes", "-o",
                                   "KexAlgorithms=curve25519-sha256", "-o",
                                   f"UserKnownHostsFile={self.lab.path('known_hosts')}", f"root@10.77.0.1{self.n}",
                                   "sh -e"], input=script, capture_output=True, text=True, timeout=SLOW_S, check=False)

    def run(self, script):
        done = self.ssh(script)
        claim(done.returncode == 0, f"{self.name}: {script}: {done.stdout}{done.stderr}")
        return done.stdout


class Site:
    """The two machines, and the lines that their file system has acknowledged."""

    def __init__(self, lab):
        self.lab = lab
        self.text = ""
        self.machines = n1, n2 = Machine(lab, 1), Machine(lab, 2)
        for machine in self.machines:
            machine.switch_on()
        for machine in self.machines:
            machine.await_boot()
            machine.run("drbdadm create-md --force www; drbdadm up www")
        n1.run(f"""drbdsetup wait-connect 0; drbdadm new-current-uuid --clear-bitmap www/0; drbdadm primary www
            mkfs.ext4 -q /dev/drbd0; mount /dev/drbd0 /srv/www; touch /srv/www/data
            echo '{NGINX}' | sed 's/; /;\\n/g' >/srv/www/nginx.conf; umount /srv/www; drbdadm secondary www""")

    def append(self, machine, line):
        machine.run(f"echo {line} >>/srv/www/data; sync /srv/www/data")
        self.text += f"{line}\n"

    def await_service(self, machine):
        wait_for(f"all services are on {machine.name}", lambda: [
            (s["phase"], s["active"]) for s in self.lab.status()["services"]] == [("steady", machine.name)] * 3 and
            self.lab.lab("client", check=False), SLOW_S, 1)
        page = self.lab.lab("in", "cli", "curl", "-sS", f"http://{VIP}/data")
        claim(page == self.text, f"clients read '{page}' instead of '{self.text}'")

    def await_replica(self):
        wait_for("both members could be promoted", lambda: all(
            m["fit"] for s in self.lab.status()["services"] for m in s["members"]), SLOW_S, 1)


@scenario(tier="slow", settle=False, seconds=400, alone=True, needs=(
    "qemu-system-x86_64", "drbdadm", "mkfs.ext4", "fuser", "/usr/lib/ocf/resource.d/heartbeat/nginx"))
def agent_drbd_keeps_every_acknowledged_write(lab):
    power = EmulatedPower(lab)
    lab.watched()  # The sampler cannot look into these machines.
    configure(lab)
    site = Site(lab)
    for n in (1, 2):
        power.plug(n)
    lab.start()
    active = wait_for("the member that answers first is promoted", lab.active, SLOW_S, 1)
    first, second = sorted(site.machines, key=lambda machine: machine.name != active)
    site.await_service(first)

    site.append(first, "before the switchover")
    site.await_replica()
    lab.ctl("switchover", "web", "--to", second.name, "--yes")
    site.await_service(second)

    site.await_replica()
    site.append(second, "before the loss of power")
    second.lose_power()
    site.await_service(first)
    site.append(first, "while the replica is off")
    second.switch_on()
    site.await_replica()

    # The primary fails as soon as it has acknowledged one write that the replica lacks.
    index = lab.journal()[-1]["index"]
    second.run("drbdadm disconnect --force www")
    site.append(first, "while the replica is disconnected")
    first.lose_power()
    lab.in_journal(f"hold disk: .*{second.name} is outdated", SLOW_S, after=index)
    for command in (("status",), ("why", "disk"), ("failover", "disk", "--to", second.name, "--yes")):
        done = lab.ctl(*command, check=False)
        claim(f"{second.name} is outdated" in " ".join((done.stdout + done.stderr).split()), f"{done}")
    state = second.run("drbdadm role www; drbdadm dstate www; drbdadm connect www")
    claim(re.match(r"Secondary.*\nUpToDate", state), f"it should be a standby that believes its data: {state}")
    first.switch_on()
    site.await_replica()
    active = wait_for("a member serves", lambda: lab.lab("client", check=False) and lab.active(), SLOW_S, 1)
    if active == first.name:
        site.await_service(first)
        lab.ctl("switchover", "web", "--to", second.name, "--yes")
    site.await_service(second)


if __name__ == "__main__":
    sys.exit(run.main())

"""The lab of hosts.py: one controller, and monitored hosts that share a network namespace behind a router."""
import base64
import collections
import contextlib
import hmac
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lab"))
from lab import Lab, LocalConnection, Skipped, Tool, claim, wait_for  # noqa: E402
from scenario import HASTY  # noqa: E402

NETWORK, ROUTER = "10.80.0.0/16", "10.77.0.60"
NAMESPACE = "n10"  # The lab removes it like that of a node.
PATIENCE_S = 240

# The thresholds are out of reach, because the real hosts show the figures of this machine.
SINGLE_CHECKS = """
templates : { checks : { everywhere : { scope = "node"; apply = [ "*" ]; failover = false; interval = "60s"; }; }; };
checks : {
  load : { use = [ "everywhere" ]; type = "load"; warning = "900"; };
  memory : { use = [ "everywhere" ]; type = "memory"; warning = "99"; };
  disk : { use = [ "everywhere" ]; type = "disk"; disks = [ "/run" ]; warning = "99"; };
  process : { use = [ "everywhere" ]; type = "process"; process = "sshd"; };
};
"""
PLUGINS = {"load": "check_load -w 900 -c 999", "memory": "check_swap -w 2% -c 1% -n ok",
           "disk": "check_disk -w 2% -c 1% -p /run", "process": "check_procs -c 0: -C sshd",
           "disks": "check_disk -w 2% -c 1% -l"}
SERVICE_NODES = 'n1 : { address = "10.77.0.11"; }; n2 : { address = "10.77.0.12"; };\n'
SERVICE = f"""
checks : {{ http : {{ type = "http"; url = "http://$ADDRESS$/";
                    interval = "1s"; timeout = "1s"; retry = "300ms"; }}; }};
vips : {{ web : {{ address = "10.77.0.100"; interface = "eth0"; }}; }};
services : {{ web : {{ members = ( {{ node = "n1"; }}, {{ node = "n2"; }} ); checks = [ "http" ]; vips = [ "web" ];
                     flaps_max = 0; {HASTY} }}; }};
"""


def address_of(host: int) -> str:
    return f"10.80.{host // 250}.{host % 250 + 1}"


def hash_name(name: str) -> str:
    salt = os.urandom(20)
    return "|1|" + b"|".join(map(base64.b64encode, (salt, hmac.digest(salt, name.encode(), "sha1")))).decode()


def find_program(build: str, path: str) -> str:
    for candidate in (f"{build}/tools{path}", path):
        if os.path.exists(candidate):
            return candidate
    raise Skipped(f"{path} missing: apt-get install nagios-nrpe-server nagios-nrpe-plugin")


class Account:
    """A control group. Unlike /proc, it has the exact CPU time of processes that have ended, and of orphans."""

    def __init__(self) -> None:
        mount = re.search(r"^\S+ (\S+) cgroup2 rw", Path("/proc/mounts").read_text(), re.M)
        if mount is None:
            raise Skipped("needs control groups of version 2, to count CPU time")
        own = Path("/proc/self/cgroup").read_text().rpartition("0::")[2].strip()
        self.path = Path(tempfile.mkdtemp(prefix="ephor-bench-", dir=mount[1] + own))

    def seconds(self) -> float:
        return int((self.path / "cpu.stat").read_text().split()[1]) / 1e6

    def pids(self) -> list[int]:
        return [int(pid) for pid in (self.path / "cgroup.procs").read_text().split()]

    def close(self) -> None:
        wait_for("the end of its processes", lambda: "populated 0" in (self.path / "cgroup.events").read_text())
        self.path.rmdir()


class Fleet:
    """Real hosts each run sshd and NRPE. Otherwise the stand-in answers for all, only the first runs NRPE, and the
    controller also guards a service."""

    def __init__(self, stack: contextlib.ExitStack, build: str, count: int, checks: str, is_real: bool,
                 programs: str) -> None:
        self.programs = programs  # the folder with ephord and ephorctl
        self.count, self.checks, self.is_real = count, checks, is_real
        self.nrpe_count = count if is_real else 1
        self.requests = 0  # the checks of a host that use SSH
        self.check_nrpe = find_program(build, "/usr/lib/nagios/plugins/check_nrpe")
        self.ephor, self.sshd, self.nrpe = (stack.enter_context(contextlib.closing(Account())) for _ in range(3))
        self.lab = Lab(build, f"ephor-bh{os.getpid()}{checks}")
        self.dir = Path(self.lab.dir)
        stack.callback(shutil.rmtree, self.dir, ignore_errors=True)
        stack.callback(self.lab.down)
        self.lab.env["LAB_NODE_PROGRAM"] = os.environ.get("LAB_NODE_PROGRAM", "")
        self.lab.up()
        self.lab.watched()
        self.connect()
        self.make_keys()
        self.start_hosts()

    def connect(self) -> None:
        hosts, switch, controller = map(self.lab.ns, (NAMESPACE, "sw", "c1"))
        for command in (f"netns add {hosts}", f"link add hosts netns {switch} type veth peer name eth0 netns {hosts}",
                        f"-n {switch} link set hosts master br0 up", f"-n {hosts} address add {ROUTER}/24 dev eth0",
                        f"-n {hosts} link set eth0 up", f"-n {hosts} link set lo up",
                        f"-n {hosts} route add local {NETWORK} dev lo",
                        f"-n {controller} route add {NETWORK} via {ROUTER}"):
            subprocess.run(["ip", *command.split()], check=True)

    def make_keys(self) -> None:
        """known_hosts gets three hashed lines for each host, as from ssh-keyscan -H."""
        keys = []
        for kind in ("rsa", "ecdsa", "ed25519"):
            subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-C", "", "-f", self.dir / kind], check=True)
            keys.append((self.dir / f"{kind}.pub").read_text().strip())
        with (self.dir / "known_hosts").open("a") as file:
            file.writelines(f"{hash_name(address_of(host))} {key}\n" for host in range(self.count) for key in keys)

    def start_hosts(self) -> None:
        (self.dir / "sshd_config").write_text(f"HostKey {self.dir}/ed25519\nAuthorizedKeysFile {self.dir}/ssh_key.pub\n"
                                              "StrictModes no\n")
        (self.dir / "nrpe.cfg").write_text(
            "nrpe_user=65534\nnrpe_group=65534\nallowed_hosts=10.77.0.1\n" +
            "".join(f"command[{name}]=/usr/lib/nagios/plugins/{words}\n" for name, words in PLUGINS.items()))
        nrpe = find_program(self.lab.build, "/usr/sbin/nrpe")
        with self.lab.in_network(NAMESPACE):
            for host in range(self.nrpe_count):
                self.lab.tools[f"h{host}"] = Tool(
                    ["unshare", "--mount-proc", "--pid", "--kill-child", HERE / "host-init", self.dir, address_of(host),
                     nrpe, self.nrpe.path, *[self.sshd.path] * self.is_real])
            if not self.is_real:
                # Linux shares the processors among sessions, and real hosts would not wait for other programs here.
                self.lab.tools["stand-in"] = Tool(["setsid", f"{self.lab.build}/tests/bench/stand_in",
                                                   self.dir / "ed25519"])

    def read_setup(self) -> str:
        text: str = self.lab.lab("in", "c1", f"{self.programs}/ephorctl", "setup", "--monitor", "--dry-run", "--yes",
                                 "--config", self.dir / "setup/ephor.conf", "--node", "n1=10.77.0.11")
        return text[text.index("templates :"):text.rindex("};") + 2]

    def write_script(self, name: str, text: str) -> str:
        (self.dir / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.dir / name).chmod(0o755)
        return str(self.dir / name)

    def start(self, interval: str | None) -> None:
        checks = SINGLE_CHECKS if self.checks == "single" else self.read_setup()
        self.requests = len(re.findall(r'type = "(?!icmp)', checks))
        if interval:
            checks = re.sub(r'(interval|timeout) = "\w+"', rf'\1 = "{interval}"', checks)
        (self.dir / "checks.conf").write_text(checks.replace('"*"', '"monitored"'))
        (self.dir / "messages").touch()
        (self.dir / "messages").chmod(0o666)
        receiver = self.write_script("receiver", f'echo "$EPHOR_TITLE" >>{self.dir}/messages')
        nodes = "".join(f'h{host} : {{ address = "{address_of(host)}"; labels : {{ monitored = true; }}; }};\n'
                        for host in range(self.count))
        head = (self.dir / "ephor.conf").read_text().partition("nodes :")[0].replace("checkers = 1;", "")
        (self.dir / "ephor.conf").write_text(
            f'{head}include = [ "checks.conf" ];\n'
            f'receivers : {{ ops : {{ type = "command"; command = [ "{receiver}" ]; }}; }};\n' +
            (f"nodes : {{\n{nodes}}};\n" if self.is_real else f"nodes : {{\n{nodes}{SERVICE_NODES}}};{SERVICE}"))
        self.lab.env["EPHORD"] = self.write_script(
            "ephord", f'echo 0 >{self.ephor.path}/cgroup.procs && exec {self.programs}/ephord "$@"')
        self.lab.spawn()

    def ask_stand_in(self, command: str = "?") -> dict[str, int]:
        process = self.lab.tools["stand-in"].process
        os.write(process.stdin.fileno(), command.encode())
        return dict(json.loads(process.stdout.readline()))

    def end_sessions(self) -> int:
        """Returns the number of logins so far."""
        return self.ask_stand_in("!")["logins"]

    def await_sessions(self) -> None:
        """This asks the stand-in, because questions to Ephor would add to its cost."""
        wait_for(lambda: f"a check in each of {self.count} sessions: {self.ask_stand_in()}",
                 lambda: self.ask_stand_in()["checked"] >= self.count, PATIENCE_S, 0.2)

    def count_results(self) -> collections.Counter[str]:
        """How often each check over SSH has delivered its figures."""
        counts: collections.Counter[str] = collections.Counter()
        with contextlib.closing(LocalConnection(self.lab.socket)) as connection:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
        for check, state, count in re.findall(r'^ephor_check_runs_total{check="(.*)",result="(.*)"} (\d+)', text, re.M):
            if not re.search("ping|http", check):
                counts[check] += int(count) * (state != "unknown")
        return counts

    def ask_nrpe(self, host: int, plugin: str) -> float:
        """Returns the CPU time of check_nrpe in seconds."""
        with self.lab.in_network("c1"), subprocess.Popen([self.check_nrpe, "-H", address_of(host), "-c", plugin],
                                                         stdout=subprocess.PIPE, text=True) as process:
            usage = os.wait4(process.pid, 0)[2]
            answer = process.communicate()[0]
        claim("|" in answer, f"NRPE has no figures for {plugin}: {answer}")
        return float(usage.ru_utime + usage.ru_stime)

    def messages(self) -> list[str]:
        return (self.dir / "messages").read_text().splitlines()

    @contextlib.contextmanager
    def gap(self) -> Iterator[None]:
        """All packets between the controller and the hosts are lost."""
        self.lab.lab("in", NAMESPACE, "nft", "add table ip gap;" + "".join(
            f"add chain ip gap {hook} {{ type filter hook {hook} priority 0; policy drop; }};"
            for hook in ("input", "output")))
        yield
        self.lab.lab("in", NAMESPACE, "nft", "delete table ip gap")

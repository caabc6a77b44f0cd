"""Each process has a user of its own, and plugins one more: what they cannot do to each other."""
# mypy: allow-untyped-decorators
import os
import shutil
import subprocess
import sys
import tempfile
from typing import Any

from lab import Lab, claim, no_lapse, stays, wait_for
from scenario import scenario

ATTEMPTS = """#!/bin/sh
try() { "$@" >/dev/null 2>&1 && printf '%s worked; ' "$*"; }
try {ctl} --socket {dir}/ctl.sock pause
try {ctl} --socket {dir}/ctl.sock failover web
try cat {dir}/state/log.db
try touch {dir}/state/mine
try ls {dir}/state/history
try cat {dir}/ssh_key
for process in $(pgrep 'ephor-[qcas]' | grep -vxF "$(pgrep -u "$(id -u)")"); do
    try cat /proc/$process/environ
    try kill -0 $process
done
echo "uid $(id -u), that is all"
"""


def program(lab: Lab, name: str, text: str) -> str:
    path: str = lab.path(name)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(path, 0o755)
    return path


def output_of(lab: Lab, check: str) -> str:
    return next((c["output"] for c in lab.status()["checks"] if c["id"] == f"node/n2/{check}"), "")


def add_plugins(lab: Lab, plugins: dict[str, tuple[str, str]]) -> None:
    """By name: the program and further settings."""
    checks = "".join(f'{name} : {{ scope = "node"; command = [ {program} ]; interval = "1s"; failover = false; '
                     f'{more} }};\n' for name, (program, more) in plugins.items())
    listed = ", ".join(f'"{name}"' for name in plugins)
    lab.edit(("checks : {\n", "checks : {\n" + checks),
             ('address = "10.77.0.12"; checks = [ ', f'address = "10.77.0.12"; checks = [ {listed}, '))


def attempts(lab: Lab) -> str:
    text = ATTEMPTS.replace("{ctl}", os.path.join(lab.build, "ephorctl")).replace("{dir}", lab.dir)
    return program(lab, "attempts", text)


@scenario(settle=False, seconds=15)
def a_plugin_has_no_rights_over_ephor(lab: Lab) -> None:
    path = attempts(lab)
    add_plugins(lab, {"attempts": (f'"{path}"', 'timeout = "10s";')})
    lab.start()
    lab.settled()
    wait_for("it has tried all", lambda: "that is all" in output_of(lab, "attempts"))
    claim(output_of(lab, "attempts") == "uid 64105, that is all", output_of(lab, "attempts"))

    def ps(*args: str) -> str:
        return subprocess.run(["ps", *args], capture_output=True, text=True, check=True).stdout
    supervisor = ps("-o", "ppid=", "-p", str(lab.process("quorum")["pid"])).strip()
    users = {line.split()[1]: line.split()[0] for line in ps("--ppid", supervisor, "-o", "uid=,args=").splitlines()}
    claim(users == {"ephor-status": "64104", "ephor-quorum": "64102", "ephor-checker": "64101",
                    "ephor-launcher": "64105", "ephor-actor": "64103"}, str(users))


@scenario()
def who_took_over_a_process_has_only_what_is_its_own(lab: Lab) -> None:
    path = attempts(lab)
    own: dict[str, list[str]] = {
        "64101": [],
        "64102": ["cat {}/state/log.db", "touch {}/state/mine"],
        "64103": [],
        "64104": ["ls {}/state/history"]}
    for user, allowed in own.items():
        done = subprocess.run(["setpriv", "--reuid", user, "--regid", user, "--clear-groups", path],
                              capture_output=True, text=True, check=True, timeout=20)
        expected = "".join(f"{what} worked; ".replace("{}", lab.dir) for what in allowed)
        claim(done.stdout == f"{expected}uid {user}, that is all\n", done.stdout)


@scenario(settle=False, seconds=15)
def only_a_check_that_says_so_gains_privileges(lab: Lab) -> None:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:  # where setuid counts
        os.chmod(folder, 0o755)
        who = shutil.copy("/usr/bin/id", folder)
        os.chmod(who, 0o4755)
        refused = program(lab, "refused", "#!/bin/sh\necho 'this plugin has to be setuid root'; exit 3\n")
        add_plugins(lab, {"plain": (f'"{who}", "-u"', ""), "gains": (f'"{who}", "-u"', "new_privileges = true;"),
                          "told": (f'"{refused}"', "")})
        lab.start()
        lab.settled()
        wait_for("both have answered", lambda: output_of(lab, "plain") and output_of(lab, "gains"))
        claim(output_of(lab, "plain") == "64105", output_of(lab, "plain"))
        claim(output_of(lab, "gains") == "0", output_of(lab, "gains"))
        wait_for("what helps is told", lambda: "new_privileges = true" in output_of(lab, "told"))


# HOST PORT: 10,000 connections that send garbage, nothing or a byte each second, until standard input ends.
CROWD = """
import os, resource, select, socket, sys

def say(i, what):
    try:
        if crowd[i] is None:
            crowd[i] = socket.create_connection((sys.argv[1], int(sys.argv[2])), 30)
            crowd[i].setblocking(False)
        crowd[i].send(what)
    except BlockingIOError:
        pass
    except ConnectionError: # closed by the other side, as it may
        crowd[i] = None

resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
crowd = [None] * 10000
for i in range(10000):
    say(i, os.urandom(500) if i % 3 == 0 else b"")
print("all are there", flush=True)
while not select.select([sys.stdin], [], [], 1)[0]:
    for i in range(1, 10000, 3):
        say(i, b"G")
"""
MEMORY_MAX_MB = 200


def memory_mb(pid: int) -> int:
    with open(f"/proc/{pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) // 1024 for line in status if line.startswith("VmRSS"))


@scenario(tier="slow", alone=True, controllers=3, seconds=60, patient=False, settle=False)
def ten_thousand_connections_to_a_port_disturb_nobody(lab: Lab) -> None:
    lab.edit_all(('name = "lab";', 'name = "lab"; quorum : { election = "2400ms"; };'),
                 ('interface = "eth0";', 'interface = "eth0"; lease = "10s";'))  # the crowd needs this machine too
    lab.edit(('name = "lab";', 'name = "lab"; http : { agent_check = [ "10.77.0.1:7481" ]; };'))
    cluster: Any = lab.cluster
    cluster.form()
    cluster.service_is("n1")
    first = cluster["c1"]
    term = first.cluster()["log"]["term"]
    for what, host, port in (("the page", "127.0.0.1", first.port), ("HAProxy", "10.77.0.1", 7481),
                             ("other controllers", "10.77.0.1", 7473)):
        inside = [] if host == "127.0.0.1" else ["ip", "netns", "exec", lab.ns("cli")]
        with subprocess.Popen([*inside, sys.executable, "-c", CROWD, host, str(port)], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as crowd:
            assert crowd.stdout and crowd.stdin
            claim(crowd.stdout.readline() == "all are there\n", f"the port for {what} does not take them")
            for _ in range(3):
                claim(lab.page("/healthz")[0] == 200, f"with a crowd at the port for {what} the page does not answer")
                stays("n1 answers clients", lambda: lab.client() == "n1", 1, no_lapse)
            used = {role: memory_mb(first.pid_of(role)) for role in ("status", "quorum")}
            claim(max(used.values()) < MEMORY_MAX_MB, f"with a crowd at the port for {what}: {used} MB")
            if port == 7473:
                cluster["c3"].stop()
                cluster["c3"].start()
                wait_for("a controller that was restarted is let in", lambda: cluster["c3"].cluster().get("leader"), 20)
            crowd.stdin.close()
    cluster.agree()
    no_lapse(first.cluster()["log"]["term"] == term, "another leader was elected")

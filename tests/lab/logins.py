"""Changes of how nodes are reached, and users other than root, against real sshd and sudo."""
# mypy: allow-untyped-decorators
import os
import shutil
import subprocess
from typing import Any

import gate
from first_steps import SERVICE, forget_everything, set_up
from cluster import Controller
from lab import Lab, claim, wait_for
from recipes import read, write
from scenario import scenario

N1, N2 = 'address = "10.77.0.11";', 'address = "10.77.0.12";'
ADMIN = 'ssh : { user = "admin"; };'
SUDO = 'ssh : { user = "admin"; sudo = true; };'


def add_admin(lab: Lab, node: int) -> None:
    """A user with Ephor's key, whom sudo does not know yet."""
    gate.add_user(lab, node, "admin")
    os.chmod(lab.path(f"n{node}", "authorized_keys"), 0o644)
    gate.write(lab, node, "sudoers", "Defaults !fqdn\n", 0o440)
    lab.lab("on", node, "mount", "--bind", "/run/node/sudoers", "/etc/sudoers")


def allow_sudo(lab: Lab, node: int) -> None:
    gate.write(lab, node, "sudoers", "Defaults !fqdn\nadmin ALL = (root) NOPASSWD: ALL\n", 0o440)


def make_key(path: str) -> str:
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
    return read(f"{path}.pub")


def refused(ctl: Any, verb: str, *words: str) -> None:
    done = ctl("config", verb, "--yes", check=False)
    claim(done.returncode == 4 and all(word in done.stderr for word in (*words, "--force")), f"not {words}: {done}")


def reload_result(lab: Lab) -> str:
    config = lab.status()["config"]
    return "" if config["last_reload_ok"] else str(config["last_reload_text"])


@scenario(seconds=10, patient=True, needs=("sudo",))
def a_change_that_breaks_a_login_is_refused(lab: Lab) -> None:
    """By apply, reload, rollback and a replaced file, while a client is served without a break."""
    path = lab.path("ephor.conf")
    good = read(path)
    add_admin(lab, 1)
    other_key = make_key(lab.path("other_key"))
    write(lab.path("other_hosts"), f"10.77.0.11 {other_key}")
    for new, cause in ((N2 + "ssh : { port = 23; };", "port 23"), ('address = "10.77.0.50";', "10.77.0.50 port 22")):
        write(path, good.replace(N2, new))
        refused(lab.ctl, "apply", "fails on n2", "cannot connect to", cause)
    for new, *words in ((N1 + 'ssh : { user = "absent"; };', "absent@10.77.0.11", "authorized_keys"),
                        (N1 + f'ssh : {{ key = "{lab.path("other_key")}"; }};', "authorized_keys"),
                        (N1 + f'ssh : {{ known_hosts = "{lab.path("other_hosts")}"; }};', "host key"),
                        (N1 + ADMIN, "admin may not change addresses", "ssh.sudo", "ephor-gate(8)"),
                        (N1 + SUDO, "sudo: ", "NOPASSWD")):
        write(path, good.replace(N1, new))
        refused(lab.ctl, "apply", "fails on n1", *words)
    daemon: Any = lab.ephord
    pid = str(daemon.pid)
    done = subprocess.run(["nsenter", "--net", "--target", pid, lab.env["EPHORD"], "--reload", pid],
                          capture_output=True, text=True, check=False)
    claim(done.returncode != 0 and "NOPASSWD" in done.stderr, f"the reload has not failed: {done}")

    allow_sudo(lab, 1)
    lab.ctl("config", "apply", "--yes")
    wait_for("admin has logged in", lambda: lab.log().count("n1 is reachable over SSH") > 1)
    lab.lab("on", 1, "sed", "-i", "$aDenyUsers root", "/run/node/sshd_config")
    lab.lab("on", 1, "sh", "-c", "kill -HUP $(cat /run/node/sshd.pid)")
    wait_for("root is denied", lambda: "Permission denied" in gate.ssh(lab, "root@10.77.0.11", "true").stderr)
    refused(lab.ctl, "rollback", "fails on n1", "root@10.77.0.11")

    shutil.copy(lab.path("other_key"), lab.path("ssh_key"))
    wait_for("the key is held back", lambda: "authorized_keys" in reload_result(lab))
    logins = lab.log().count("n2 is reachable over SSH")
    lab.lab("on", 2, "sh", "-c", "for f in /run/ephor/lease.*; do read -r pid rest <$f; kill $pid; done")
    wait_for("the old key is still used", lambda: lab.log().count("n2 is reachable over SSH") > logins)
    for node in (1, 2):
        gate.write(lab, node, "authorized_keys", other_key)
    os.utime(lab.path("ssh_key"))
    wait_for("the key is adopted", lambda: reload_result(lab) == "")
    changes, _ = lab.watched()
    claim(lab.client() == "n1" and len(changes) <= 2, f"the address has left n1: {changes}")


@scenario(seconds=12, patient=True, needs=("sudo",), edits=[
    ("checks : {", 'checks : { front : { type = "tcp"; scope = "vip"; port = 80; interval = "200ms"; '
                   'timeout = "200ms"; failover = false; };'),
    ('checks = [ "http" ];', 'checks = [ "http", "front" ];')])
def a_change_of_a_login_can_be_forced(lab: Lab) -> None:
    """An unreachable node needs no force. The advice for a user without privileges names sudo and the gate."""
    add_admin(lab, 1)
    lab.lab("power", 2, "off")
    wait_for("n2 is unreachable", lambda: lab.node("n2")["reachable"] is False)
    lab.edit((N2, N2 + "ssh : { port = 23; };"))
    lab.ctl("config", "apply", "--yes")
    lab.edit((N1, N1 + ADMIN))
    lab.ctl("config", "apply", "--yes", "--force")
    lab.lab("on", 1, "ip", "addr", "del", "10.77.0.100/32", "dev", "eth0")
    lab.in_journal("not acquired by n1: admin may not change addresses: set ssh.sudo .* gate$")
    wait_for("the advice", lambda: "sudo and the gate" in lab.ctl("why", "vip/web/front").stdout)
    advice = [p["diagnosis"] for p in lab.status()["problems"] if "n2" not in p["object"]]
    claim("firewalls" not in str(advice), str(advice))
    lab.ctl("config", "rollback", "--yes")
    lab.client_reaches("n1", 40)


@scenario(controllers=3, seconds=10)
def all_controllers_test_a_new_login(lab: Lab) -> None:
    """A new user and a new key work where they are applied, but the other controllers have the old key."""
    cluster: Any = lab.cluster
    gate.add_user(lab, 2, "admin")
    lab.lab("on", 2, "sed", "-i", "$aMatch User admin\\nAuthorizedKeysFile /run/node/other_key.pub",
            "/run/node/sshd_config")
    make_key(lab.path("n2", "other_key"))
    gate.write(lab, 2, "sudoers", "Defaults !fqdn\nadmin ALL = (root) NOPASSWD: ALL\n", 0o440)
    lab.lab("on", 2, "mount", "--bind", "/run/node/sudoers", "/etc/sudoers")
    lab.lab("on", 2, "sh", "-c", "kill -HUP $(cat /run/node/sshd.pid)")
    wait_for("admin can log in",
             lambda: gate.ssh(lab, "-i", lab.path("n2", "other_key"), "admin@10.77.0.12", "true").returncode == 0)
    lab.edit((N2, N2 + f'ssh : {{ user = "admin"; sudo = true; key = "{lab.path("n2", "other_key")}"; }};'))
    done = cluster["c1"].ctl("config", "apply", "--yes", check=False)
    claim(done.returncode == 4 and "from c1" not in done.stderr and "fails on n2" in done.stderr, f"{done}")
    with open(lab.path("n2", "other_key.pub"), "a", encoding="utf-8") as keys:
        keys.write(read(lab.path("ssh_key.pub")))
    cluster["c1"].ctl("config", "apply", "--yes")


@scenario(settle=False, seconds=8, needs=("sudo", "openssl"))
def setup_works_for_a_user_with_sudo(lab: Lab) -> None:
    """As on cloud images. It is installed a second time, on nodes that remember the first."""
    c1 = Controller(lab, "c1")
    forget_everything(lab)
    public = make_key(lab.path("ssh_key"))
    for node in (1, 2):
        add_admin(lab, node)
        gate.write(lab, node, "authorized_keys", public)
        lab.lab("on", node, "sh", "-c", "mkdir -p /run/ephor && cd /run/ephor && echo 900 >epoch && : >ctl.sock")
    wanted = (*SERVICE, "--user", "admin", "--yes")
    claim("admin ALL = (root) NOPASSWD" in set_up(lab, c1, 1, *wanted), "the remedy is missing")
    gate.write(lab, 1, "sudoers", "Defaults !fqdn, requiretty\nadmin ALL = (root) NOPASSWD: ALL\n", 0o440)
    claim("Defaults:admin !requiretty" in set_up(lab, c1, 1, *wanted), "the remedy for requiretty is missing")
    claim("the user 'a b'" in set_up(lab, c1, 2, "--node", "n1=a b@10.77.0.11"), "an invalid user")
    for node in (1, 2):
        allow_sudo(lab, node)
    set_up(lab, c1, 3, *wanted)
    claim('user = "admin"; sudo = true;' in read(lab.path("ephor.conf")), read(lab.path("ephor.conf")))
    lab.start()
    with subprocess.Popen(c1.command("setup", "--config", lab.path("ephor.conf")), stdout=subprocess.PIPE,
                          text=True) as setup:
        lines = iter(setup.stdout or ())
        claim(any("Waiting up to 30 s for the services" in line for line in lines), "it waits in silence")
        advice = next(line for line in lines if line.startswith("  n1: unreachable"))
        claim(setup.poll() is None, "the advice comes only at the end")
        for node in (1, 2):
            lab.lab("on", node, "sh", "-c", advice.split("run there: ")[1])
            lab.lab("on", node, "test", "-e", "/run/ephor/ctl.sock")
        rest = "".join(lines)
    claim(setup.returncode == 0 and lab.client() != "", rest)
    lab.lab("kill-service", 2 if lab.active() == "n1" else 1)
    lab.in_journal("works again after the restart")

    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=lab", "-keyout",
                    lab.path("tls.key"), "-out", lab.path("tls.pem")], check=True, capture_output=True)
    write(lab.path("ephor.conf"), read(lab.path("ephor.conf")) +
          'http : { listen = [ "0.0.0.0:7480" ]; tls_cert = "tls.pem"; tls_key = "tls.key"; };\n')
    claim(f" https://{os.uname().nodename}:7480/" in set_up(lab, c1, 0), "the URL of the page is wrong")

    spare = lab.path("spare.conf")
    write(spare, f'name = "s"; ssh : {{ key = "{lab.path("ssh_key")}"; }};\n')
    gate.write(lab, 2, "sudoers", "Defaults !fqdn\n", 0o440)
    for words in (("a", "admin@10.77.0.11"), ("b", "10.77.0.12", "--user", "admin")):
        lab.lab("in", "c1", *c1.command("node", "add", *words, "--config", spare, "--yes"))
    claim(SUDO in read(spare).split(" b :")[0] and ADMIN in read(spare).split(" b :")[1], read(spare))

"""Nodes whose sshd or sudo is changed while the sessions of Ephor stay open."""
import shutil
from typing import Any

import gate
from lab import claim, wait_for
from logins import N2, SUDO, add_admin, allow_sudo, make_key
from pair import GATEWAY, add_receiver, form, last_notice, problems_of, switch_off, switch_on
from recipes import read
from scenario import HASTY, scenario

FRONT = [("checks : {", 'checks : { front : { type = "tcp"; scope = "vip"; port = 80; interval = "500ms"; '
                        'timeout = "500ms"; failover = false; };'),
         ('checks = [ "http" ];', 'checks = [ "http", "front" ];')]


def configure_sshd(lab: Any, n: int, line: str = "") -> None:
    """The line replaces that of the last call. The banner shows that sshd has read it."""
    mark = str(len(line))
    rest = read(lab.path(f"n{n}", "sshd_config")).split("# end\n")[-1]
    gate.write(lab, n, "sshd_config", f"{line}\nVersionAddendum mark{mark}.\n# end\n{rest}")
    lab.lab("on", n, "sh", "-c", "kill -HUP $(cat /run/node/sshd.pid)")
    wait_for("sshd has reloaded", lambda: f"mark{mark}." in gate.ssh(lab, "-v", f"root@10.77.0.1{n}", "true").stderr)


def drill_fails(ctl: Any, *words: str) -> None:
    done = ctl("drill", "web", "--yes", "--probe", "none", check=False)
    claim(done.returncode == 4 and all(word in done.stderr for word in words), f"not {words}: {done}")


@scenario(tier="slow", controllers=2, settle=False, settings=HASTY, edits=FRONT, seconds=50)
def forbidden_root_logins_are_noticed_before_a_reboot(lab: Any) -> None:
    c1 = form(lab, GATEWAY)["c1"]
    add_receiver(lab)
    wait_for("all is well", lambda: not problems_of(c1))
    for n in (1, 2):
        configure_sshd(lab, n, "PermitRootLogin no")
    drill_fails(c1.ctl, "from c1 to n2", "from c2 to n1", "PermitRootLogin")
    wait_for("it is notified", lambda: "PermitRootLogin" in str(last_notice(lab, "login to n2")))
    claim("SSH" in c1.ctl("status").stdout, "the status does not show it")
    wait_for("it can be acknowledged", lambda: c1.ctl("ack", "login to n1", check=False).returncode == 0)
    wait_for("it is handled", lambda: problems_of(c1)["login to n1"]["handled"])
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 60)
    configure_sshd(lab, 2)
    c1.ctl("recheck", "n2")
    wait_for("the repair is notified", lambda: last_notice(lab, "login to n2").get("state") == "ok", 60)

    lab.lab("mend-service", 1)
    configure_sshd(lab, 2, "PermitRootLogin no")
    for n in (1, 2):
        switch_off(lab, n)
    for n in (1, 2):
        switch_on(lab, n)
    wait_for("the outage is reported", lambda: any(
        s["state"] == "critical" for s in c1.json("status").get("services", ())) and c1.cluster().get("leader"), 60)
    wait_for("the check of the address fails", lambda: any(
        c["id"] == "vip/web/front" and c["state"] == "critical" for c in c1.json("status")["checks"]))
    wait_for("the address fails because of the login", lambda: "the leader cannot log in" in c1.ctl(
        "why", "vip/web/front", check=False).stdout, 60)
    shown = c1.ctl("status").stdout + c1.ctl("why", "web").stdout
    claim("PermitRootLogin" in shown and "network problem" not in shown and "firewalls" not in shown, shown)


@scenario(tier="slow", patient=True, needs=("sudo",), seconds=30)
def a_drill_names_why_a_new_login_fails(lab: Any) -> None:
    def repaired() -> None:
        lab.ctl("recheck", "n2")
        wait_for("the login works", lambda: "test_error" not in lab.node("n2")["logins"][0])
    add_admin(lab, 2)
    allow_sudo(lab, 2)
    lab.edit((N2, N2 + SUDO))
    lab.ctl("config", "apply", "--yes")
    wait_for("admin has logged in", lambda: lab.log().count("n2 is reachable over SSH") > 1)
    begin = len(lab.log())
    for sudoers, remedy in (("Defaults requiretty\nadmin ALL = (root) NOPASSWD: ALL", "!requiretty"),
                            ("admin ALL = (root) ALL", "NOPASSWD")):
        gate.write(lab, 2, "sudoers", f"Defaults !fqdn\n{sudoers}\n", 0o440)
        drill_fails(lab.ctl, remedy)
    allow_sudo(lab, 2)
    repaired()
    configure_sshd(lab, 2, "MACs umac-128-etm@openssh.com\nCiphers aes256-ctr")
    drill_fails(lab.ctl, "add hmac-sha2-256 to MACs")
    host_key = lab.path("n2", "host_key")
    shutil.move(host_key, lab.path("old_key"))
    make_key(host_key)
    configure_sshd(lab, 2, "# another key")
    drill_fails(lab.ctl, "host key changed", "ephorctl node add")
    shutil.move(lab.path("old_key"), host_key)
    configure_sshd(lab, 2)
    repaired()
    keys = read(lab.path("n2", "authorized_keys"))
    gate.write(lab, 2, "authorized_keys", "")
    drill_fails(lab.ctl, "authorized_keys")
    claim(not lab.status()["problems"], "one failure is a problem")
    gate.write(lab, 2, "authorized_keys", keys)
    lab.ctl("drill", "web", "--yes", "--probe", "none")
    claim("is unreachable over SSH" not in lab.log()[begin:], "a session was closed")

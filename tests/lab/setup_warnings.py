"""Flaws that would show only at the next failover or restart are reported before, and their remedies help."""
import os
import subprocess
from pathlib import Path
from typing import Any

from lab import VIP, claim, wait_for
from scenario import HASTY, scenario

ROUNDS_S = 150  # Readiness asks about once a minute.


def shown(asked: Any, *command: str) -> str:
    done = asked.ctl(*command, check=False)
    return " ".join((done.stdout + done.stderr).split())


def await_warning(asked: Any, *texts: str) -> None:
    for text in texts:
        wait_for(f"status shows '{text}'", lambda: text in shown(asked, "status"), ROUNDS_S)
    refusal = shown(asked, "drill", "web", "--yes")
    claim("no drill" in refusal and texts[-1] in refusal, refusal)


@scenario(tier="slow", settle=False, seconds=40, edits=[(f'"{VIP}"', '"10.78.0.100"')])
def a_missing_route_back_is_reported(lab: Any) -> None:
    def is_served() -> bool:
        return "n1" in lab.lab("in", "cli", "curl", "-s", "--noproxy", "*", "-m", "1", "http://10.78.0.100/",
                               check=False)

    lab.lab("in", "cli", "ip", "addr", "add", "10.78.0.50/24", "dev", "eth0")
    lab.start()
    await_warning(lab, "setup of n1", "setup of n2", "'ip route add NETWORK dev eth0'")
    claim(not is_served(), "the warning is false")
    claim(all(m["fit"] and not m["unready_reason"] for m in lab.service()["members"]),
          "a warning has decided something")
    for n in (1, 2):
        lab.lab("on", n, "ip", "route", "add", "10.78.0.0/24", "dev", "eth0")
    wait_for("the client is served", is_served)
    wait_for("the warnings end", lambda: not lab.problems(), ROUNDS_S)


@scenario(tier="slow", settings=HASTY, seconds=50)
def a_server_that_binds_to_the_address_is_reported(lab: Any) -> None:
    def allow(value: int) -> None:
        lab.lab("in", "n2", "sh", "-c", f"echo {value} >/proc/sys/net/ipv4/ip_nonlocal_bind")

    def ask_again(old: int, new: int) -> None:
        lab.edit((f"priority = {old}", f"priority = {new}"))
        lab.reload()

    for n in (1, 2):
        conf = Path(lab.path(f"n{n}", "nginx.conf"))
        text = conf.read_text(encoding="utf-8").replace("0.0.0.0:80;", f"{VIP}:80; listen 10.77.0.1{n}:80;")
        conf.write_text(text, encoding="utf-8")
        lab.lab("on", n, "/run/node/nginx-ctl", "restart", check=False)
    ask_again(50, 51)
    await_warning(lab, f"another member binds to {VIP} port 80", "net.ipv4.ip_nonlocal_bind = 1")
    wait_for("the failed restart does not hide the remedy", lambda: any(
        row.get("failed_action") and "nonlocal_bind" in str(row["diagnosis"]) for row in lab.status()["problems"]))
    allow(1)
    lab.lab("on", 2, "/run/node/nginx-ctl", "start", check=False)
    wait_for("the standby works",
             lambda: all(m["state"] == "ok" and not m["warning"] for m in lab.service()["members"]))
    allow(0)
    ask_again(51, 52)
    await_warning(lab, "setup of n2", "cannot start again")
    allow(1)
    wait_for("the warning ends", lambda: "setup of" not in lab.problems(), ROUNDS_S)


@scenario(tier="slow", controllers=3, seconds=80)
def a_port_that_only_old_links_pass_is_reported(lab: Any) -> None:
    c1, c2, c3 = lab.cluster.all
    wait_for("c2 is linked to c3", lambda: (c2.member("c3") or {}).get("connected"))
    known = len(c1.log())
    lab.lab("in", "c3", "nft", "table inet wall { chain in { type filter hook input priority 0; "
            "tcp dport 7473 tcp flags syn ct state new drop; }; }")
    for controller in (c1, c2, c3):
        await_warning(controller, "port of c3", "open TCP port 7473")
    claim(c1.member("c3")["connected"] and "port of c2" not in shown(c1, "status"), shown(c1, "status"))
    claim("link-refused" not in c1.log()[known:], "a probe was noticed")
    lab.lab("in", "c3", "nft", "delete table inet wall")
    wait_for("the warning ends", lambda: "port of" not in shown(c1, "status"), ROUNDS_S)
    lab.lab("in", "c3", "nft", "table inet wall { chain in { type filter hook input priority 0; "
            "tcp dport 7473 drop; tcp sport 7473 drop; }; }")
    for controller in (c1, c3):
        wait_for("the advice names the port", lambda: "allow TCP port 7473" in shown(controller, "status"))


@scenario(tier="slow", controllers=3, settle=False, seconds=35)
def a_filling_disk_is_reported_by_the_others(lab: Any) -> None:
    c1, c2, c3 = lab.cluster.all
    state = Path(c3.home, "state")
    state.mkdir(parents=True, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100m,mode=700", "tmpfs", state], check=True)
    try:
        lab.cluster.form()
        lab.cluster.all_show_service_on("n1")
        for left, text in ((4 << 20, "is almost full"), (0, "is full")):
            room = os.statvfs(state)
            with open(state / "ballast", "ab", buffering=0) as ballast:
                ballast.write(bytes(room.f_bavail * room.f_frsize - left))
            for controller in (c1, c2):
                await_warning(controller, "disk of c3", f"{text}: free some space")
        (state / "ballast").unlink()
        wait_for("the warning ends", lambda: "disk of" not in shown(c1, "status"))
    finally:
        subprocess.run(["umount", "--lazy", state], check=True)

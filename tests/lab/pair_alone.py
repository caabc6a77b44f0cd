"""A controller without a leader starts, reports, and repairs in place."""
import os
import shutil
import signal
import subprocess
from pathlib import Path
from typing import Any

from lab import VIP, claim, stays, wait_for
from pair import await_pair, form, pair_of, switch_off, switch_on
from scenario import scenario


def status_of(controller: Any) -> str:
    return " ".join(controller.ctl("status", check=False).stdout.split())


def delete_address(lab: Any) -> None:
    subprocess.run(["ip", "-n", lab.ns("n1"), "addr", "del", f"{VIP}/32", "dev", "eth0"], check=True)


@scenario(tier="slow", controllers=2, settle=False, seconds=40)
def a_keeper_repairs_in_place(lab: Any) -> None:
    c1 = form(lab)["c1"]
    switch_off(lab, 2)
    wait_for("c1 keeps the address", lambda: pair_of(c1).get("keeping"))
    freeze = Path(c1.home, "state/freeze")
    freeze.write_text("by hand", encoding="utf-8")
    c1.in_log("by hand")
    delete_address(lab)
    wait_for("c1 does not claim to keep it", lambda: pair_of(c1).get("keeping") is False)
    stays("the freeze is respected", lambda: not lab.has_address(1), 1)
    freeze.unlink()
    lab.client_reaches("n1")
    lab.lab("on", 1, "/run/node/nginx-ctl", "stop")
    c1.in_log("outcome: done")
    lab.client_reaches("n1")
    switch_off(lab, 1)
    switch_on(lab, 1)
    lab.client_reaches("n1")
    wait_for("c1 advises the takeover", lambda: "'ephorctl cluster takeover'" in status_of(c1))
    switch_on(lab, 2)
    await_pair(lab)
    for text in ("c1 ordered n1 to restore it", "c1 ordered its restart"):
        wait_for(f"the journal has '{text}'",
                 lambda t=text: any(t in row["text"] for row in lab.cluster["c2"].journal()))
    wait_for("the file is removed", lambda: not Path(c1.home, "state/repairs").exists())


@scenario(tier="slow", controllers=2, settle=False, seconds=15)
def a_controller_that_hangs_counts_as_missing(lab: Any) -> None:
    cluster = form(lab)
    pid = cluster["c2"].quorum_pid()
    os.kill(pid, signal.SIGSTOP)
    try:
        wait_for("c1 reports it", lambda: all(text in status_of(cluster["c1"]) for text in (
            "controllers 1/2", "it hangs", "'ephorctl cluster takeover'")))
    finally:
        os.kill(pid, signal.SIGCONT)
    await_pair(lab)


@scenario(tier="slow", controllers=3, seconds=55)
def a_controller_starts_alone_on_a_full_disk_and_notifies(lab: Any) -> None:
    """Only the second policy has the receiver, and there is no snapshot."""
    c1, told = lab.cluster["c1"], Path(lab.path("told"))
    told.touch()
    told.chmod(0o666)
    receiver = f'type = "command"; command = [ "/usr/bin/tee", "-a", "{told}" ];'
    lab.edit_all(("checks : {", "receivers : { ops : { %s }; };\nchecks : {" % receiver))
    c1.ctl("config", "apply", "--yes")
    for controller in lab.cluster.all:
        controller.stop()
    state = os.path.join(c1.home, "state")
    shutil.move(state, state + ".kept")
    os.mkdir(state)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "none", state], check=True)
    try:
        subprocess.run(["cp", "-a", state + ".kept/.", state], check=True)
        subprocess.run(["cp", "--sparse=never", "/dev/zero", state + "/filler"], check=False, capture_output=True)
        lab.lab("break-service", 1)
        earlier = len(c1.log())
        c1.start()
        wait_for("c1 is ready", lambda: "processes are up" in c1.log()[earlier:])
        wait_for("c1 notifies", lambda: "web is down" in told.read_text(encoding="utf-8"), 90)
        claim(c1.log()[earlier:].count("checks run here") == 1, "the checker got an old policy")
        os.unlink(state + "/filler")
        lab.cluster["c2"].start()
        lab.client_reaches("n2")
        c1.stop()
    finally:
        if c1.process is not None:
            c1.kill()
        subprocess.run(["umount", "-l", state], check=True)

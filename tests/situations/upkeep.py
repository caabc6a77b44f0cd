"""What administrators, hypervisors and service managers do to the machines of a pair. Keepalived stores nothing and
has no members, so most steps concern only Ephor."""
import datetime
import pathlib
import shutil
import signal
import time
from collections.abc import Callable
from typing import Any

from lab import wait_for
from situations.contenders import Ephor, Keepalived, Pair
from situations.wiring import run
from situations.world import World

STORED = ("state", "cluster")  # the folders of a controller
RESTART_S = 2  # RestartSec of the unit
DAY_S = 86400


def ctl(w: World, node: str, *arguments: str) -> None:
    if isinstance(w.contender, Pair):
        w.note(f"{node}: ephorctl {' '.join(arguments)}: {w.contender.controller(node).ctl(*arguments).stdout}")


def list_folders(w: World, node: str) -> list[pathlib.Path]:
    if not isinstance(w.contender, Pair):
        return []
    return [pathlib.Path(w.contender.controller(node).home, name) for name in STORED]


def supervise(w: World, seconds: float, *nodes: str) -> None:
    """For so long, an ephord that exits is restarted as systemd would do it."""
    controllers = [w.contender.controller(node) for node in nodes] if isinstance(w.contender, Pair) else []
    end = time.monotonic() + seconds
    due: dict[Any, float] = {}
    while (now := time.monotonic()) < end:
        for controller in controllers:
            if controller.process.poll() and due.setdefault(controller, now + RESTART_S) <= now:
                del due[controller]
                controller.start()
        w.wait(0.1)


def take_snapshot(w: World, node: str) -> None:
    """The machine stands still meanwhile, so that all files are from the same moment."""
    w.path("snapshot").mkdir()
    w.stall(node)
    for folder in list_folders(w, node):
        run("cp", "-a", str(folder), str(w.path("snapshot")))
    w.resume(node)


def restore_snapshot(w: World, node: str) -> None:
    for folder in list_folders(w, node):
        shutil.rmtree(folder, ignore_errors=True)
        run("cp", "-a", str(w.path("snapshot", folder.name)), str(folder))


def boot_clone(w: World) -> None:
    """The spare n3 starts with the disk of n1, but with addresses of its own."""
    w.power_off("n3")
    restore_snapshot(w, "n3")
    shutil.copy(w.path("n1", "host_key"), w.path("n3"))
    if isinstance(w.contender, Pair):
        w.contender.write_policy(w.contender.controller("n3"), w.contender.make_policy(80, w.nodes, w.row.layout.vips))
    w.power_on("n3")
    supervise(w, 15, "n3")


def erase_controller(w: World, node: str) -> None:
    for folder in list_folders(w, node):
        shutil.rmtree(folder)


def reinstall_first(w: World) -> None:
    """n1 is off. It returns with an empty disk and a new host key, and the key of the CA is lost."""
    erase_controller(w, "n1")
    w.path("n1", "host_key").unlink()
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(w.path("n1", "host_key")))
    w.boot_without_daemon("n1")
    if not isinstance(w.contender, Pair):
        w.start_daemon("n1")
        return
    survivor = w.contender.controller("n2")
    ctl(w, "n2", "cluster", "remove", "c1", "--yes")
    ctl(w, "n2", "cluster", "renew", "--new-ca", "--dir", f"{survivor.home}/cluster")
    w.contender.write_known_hosts()
    survivor.process.send_signal(signal.SIGHUP)
    w.contender.join(w.contender.controller("n1"), survivor)


def renumber_standby(w: World, address: str) -> None:
    """It follows "Change the address of a controller" in doc/operations.md."""
    ctl(w, "n1", "drain", "n2", "--yes")
    w.stop_daemon("n2")
    w.ip("n2", "addr flush dev eth0", f"addr add {address}/24 dev eth0")
    w.wiring.configure("n2")
    w.addresses["n2"] = address
    if isinstance(w.contender, Keepalived):
        w.contender.configure(80)
        w.start_daemon("n2")
    if isinstance(w.contender, Pair):
        first = w.contender.controller("n1")
        wait_for("c1 leads alone", first.leads)
        ctl(w, "n1", "cluster", "remove", "c2", "--yes")
        w.contender.write_known_hosts()
        w.contender.check_port(80)
        erase_controller(w, "n2")
        w.contender.install("n2")
        w.contender.join(w.contender.controller("n2"), first)
        ctl(w, "n1", "maintenance", "n2", "--off")


def upgrade(w: World, node: str) -> None:
    """As a package does, it replaces the programs and restarts the daemon."""
    w.stop_daemon(node)
    if isinstance(w.contender, Pair):
        w.contender.use_programs(w.lab.build)
        w.contender.install(node)
        run("install", w.lab.env["LAB_NODE_PROGRAM"], str(w.path(node)))
        w.lab.lab("on", node[1:], "install", "/run/node/ephor-node", "/usr/local/lib/ephor/")
    w.start_daemon(node)


def set_clocks(w: World, days: int, *nodes: str) -> None:
    for node in nodes:
        w.path("clock").write_text(f"{days * DAY_S:+d}")
        w.path("clock").replace(w.path(f"{node}.clock"))  # A daemon must never read half of the file.


def step_clock(w: World, days: int, node: str) -> None:
    def has_stepped(controller: Any) -> bool:
        shown = datetime.datetime.fromisoformat(controller.json("status")["cluster"]["at"])
        return round((shown.timestamp() - time.time()) / DAY_S) == days

    set_clocks(w, days, node)
    if isinstance(w.contender, Pair):
        controller = w.contender.controller(node)
        wait_for(f"the clock of {node} has stepped", lambda: has_stepped(controller))


def edit_policy(*edits: tuple[str, str]) -> Callable[[World], None]:
    def step(w: World) -> None:
        if isinstance(w.contender, Pair):
            w.lab.edit_all(*edits)
            ctl(w, "n1", "config", "apply", "--yes")
    return step


def expect_no_alarm(w: World) -> None:
    if isinstance(w.contender, Ephor):
        for problem in w.contender.cluster.leader().json("status")["problems"]:
            w.note(f"problem: {problem}")
            w.flaws.append(f"false alarm about {problem['object']}")

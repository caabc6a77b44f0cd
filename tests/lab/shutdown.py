"""Machines that shut down in order. The lab has no systemd, so it runs the script of the unit itself."""
import os
from typing import Any

from lab import TOP, claim, in_time, wait_for
from scenario import scenario


def leave(lab: Any, n: int) -> str:
    return str(lab.lab("on", n, "sh", os.path.join(TOP, "etc/systemd/handover.sh"), "leave"))


def hand_over(lab: Any, n: int) -> None:
    said = leave(lab, n)
    in_time("no further service" in said, f"n{n} was not dismissed: {said}")


def await_fit(lab: Any, n: int) -> None:
    wait_for(f"n{n} is fit", lambda: lab.cluster.leader().json("status")["services"][0]["members"][n - 1]["fit"], 60)


@scenario(tier="slow", controllers=3, seconds=25, shell=(2,))
def a_node_hands_over_before_it_shuts_down(lab: Any) -> None:
    """n1 has ephor-node, and n2 the shell script."""
    for old, new in ((1, 2), (2, 1)):
        await_fit(lab, new)
        hand_over(lab, old)
        claim(lab.has_address(new) and not lab.has_address(old), f"n{old} went on before the address had moved")
        lab.lab("power", old, "off")
        rows = wait_for(f"n{old} is missed", lambda: [
            row for row in lab.cluster.leader().json("status")["problems"] if row["object"] == f"n{old}"])
        claim(all(row["handled"] for row in rows), f"a receiver would be notified: {rows}")
        lab.lab("power", old, "on")


@scenario(tier="slow", controllers=3, seconds=25)
def no_long_lease_outlasts_a_shutdown_of_all_machines(lab: Any) -> None:
    hand_over(lab, 2)
    hand_over(lab, 1)
    claim(lab.has_address(1), "the address has left although no node could take it")
    lab.cluster.close(cleanly=True)
    claim(not any("stopping anyway" in c.log() for c in lab.cluster.all), "a stop was not prepared in time")
    lab.lab("power", 1, "off")
    lab.lab("power", 2, "cycle")
    for controller in lab.cluster.all:
        controller.start()
    lab.client_reaches("n2", 60)

"""A controller that stops, loses its disk or stays away loses its vote, and gets it back."""
import pathlib
from typing import Any

from lab import claim, wait_for
from pair import GATEWAY, await_pair, form, lead, never_lapsed, pair_of, served_by_n1, start_client
from scenario import scenario


def voters(controller: Any) -> list[str]:
    return [member["name"] for member in controller.cluster().get("members", []) if member["kind"] == "voter"]


@scenario(tier="slow", controllers=2, settle=False, patient=False, shell=(1, 2), seconds=25)
def a_controller_that_stops_gives_up_its_vote(lab: Any) -> None:
    c1, c2 = form(lab).all
    since = len(c2.journal())
    start_client(lab)
    for leader in ("c1", "c2"):
        lead(lab, leader)
        c1.stop()
        wait_for("c2 leads alone", lambda: voters(c2) == ["c2"] and c2.leads())
        c1.start()
        await_pair(lab)
    never_lapsed(lab, since)
    claim(not any("taken over" in line["text"] for line in c2.journal()), "a restart is reported as a takeover")
    c1.stop()
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 60)


@scenario(tier="slow", controllers=2, settle=False, seconds=25)
def a_controller_whose_disk_fails_gives_up(lab: Any) -> None:
    c1, c2 = form(lab).all
    trigger = pathlib.Path(lab.path("bad"))
    c1.stop()
    c1.start_on_bad_disk(str(trigger))
    await_pair(lab)
    trigger.touch()
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 60)
    c2.in_log("all holders of addresses know of the takeover")
    trigger.unlink()
    await_pair(lab)


@scenario(tier="slow", controllers=3, settle=False, shell=(1, 2), seconds=35)
def three_controllers_shrink_to_one_and_grow_back(lab: Any) -> None:
    c1, c2, c3 = lab.cluster.all
    c1.move_to_node(1)
    lab.cluster.form()
    c1.ctl("cluster", "tie-breaker", GATEWAY)
    lab.cluster.service_is("n1")
    c3.kill()
    wait_for("c1 and c2 are a pair", lambda: pair_of(c1) and pair_of(c2), 30)
    c2.stop()
    wait_for("c1 leads alone", lambda: voters(c1) == ["c1"] and c1.leads())
    c3.start()
    wait_for("c3 is linked", lambda: c1.cluster()["members"][2]["connected"])
    served_by_n1(lab, "with a single voter")
    claim(voters(c1) == ["c1"] and len(voters(c3)) == 3, "c3 follows a history that c2 may dispute")
    c2.start()
    wait_for("all vote again", lambda: len(voters(c1)) == 3 and c3.cluster()["leader"], 30)
    lab.cluster.agree()

"""A controller that stops, loses its disk or stays away loses its vote, and gets it back."""
import pathlib
from typing import Any

from lab import claim, stays, wait_for
from pair import GATEWAY, await_pair, form, lead, never_lapsed, pair_of, served_by_n1, start_client
from pair_alone import status_of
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


def prepare_disk(lab: Any, controller: Any) -> pathlib.Path:
    """The disk is bad while the returned file exists."""
    trigger = pathlib.Path(lab.path(f"bad-{controller.name}"))
    controller.stop()
    controller.start_on_bad_disk(str(trigger))
    await_pair(lab)
    return trigger


def lose_the_active_disk(lab: Any, trigger: pathlib.Path) -> None:
    lead(lab, "c1")
    trigger.touch()
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 60)
    lab.cluster["c2"].in_log("all holders of addresses know of the takeover")
    trigger.unlink()
    lab.cluster["c1"].in_log("the disk works again: restarting")
    await_pair(lab)


@scenario(tier="slow", controllers=2, settle=False, seconds=25)
def a_controller_whose_disk_fails_gives_up(lab: Any) -> None:
    lose_the_active_disk(lab, prepare_disk(lab, form(lab)["c1"]))


@scenario(tier="slow", controllers=2, settle=False, shell=(1, 2), seconds=40)
def a_hanging_disk_gives_way_only_to_one_that_works(lab: Any) -> None:
    c1, c2 = form(lab).all
    c1.env["EIO_HANGS"] = c2.env["EIO_HANGS"] = "1"
    triggers = [prepare_disk(lab, c1), prepare_disk(lab, c2)]
    lead(lab, "c1")
    for trigger in triggers:
        trigger.touch()
    lab.lab("break-service", 2)  # This gives both something to write.
    wait_for("both disks hang", lambda: c1.storage_ok() is False and c2.storage_ok() is False, 30)
    stays("neither gives up", lambda: lab.has_address(1) and "leaving all decisions" not in c1.log() + c2.log(), 4)
    lab.lab("mend-service", 2)  # Its restart follows as soon as the disks work.
    for trigger in triggers:
        trigger.unlink()
    await_pair(lab)
    lose_the_active_disk(lab, triggers[0])


def shrink_to_one_and_start_the_third(lab: Any) -> None:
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


@scenario(tier="slow", controllers=3, settle=False, seconds=35)
def the_third_controller_replaces_a_partner_that_is_removed(lab: Any) -> None:
    c1, _, c3 = lab.cluster.all
    shrink_to_one_and_start_the_third(lab)
    wait_for("c3 knows why it has no leader", lambda: "c1 leads without this controller while c2" in status_of(c3))
    stays("c3 reports no lost quorum", lambda: "quorum" not in status_of(c3) and "hangs" not in str(c3.cluster()), 4)
    wait_for("c1 names the remedy", lambda: "'ephorctl cluster remove c2' on c1" in status_of(c1))
    c1.kill()
    wait_for("c3 misses the leader", lambda: "There is no quorum" in status_of(c3))
    c1.start()
    wait_for("c1 leads again", c1.leads)
    c1.ctl("cluster", "remove", "c2", "--yes")
    wait_for("c1 and c3 are a pair", lambda: voters(c3) == ["c1", "c3"] and pair_of(c3), 30)
    c1.kill()
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 60)


@scenario(tier="slow", controllers=3, settle=False, shell=(1, 2), seconds=35)
def three_controllers_shrink_to_one_and_grow_back(lab: Any) -> None:
    c1, c2, c3 = lab.cluster.all
    shrink_to_one_and_start_the_third(lab)
    c2.start()
    wait_for("all vote again", lambda: len(voters(c1)) == 3 and c3.cluster()["leader"], 30)
    lab.cluster.agree()

"""Hundreds of addresses: they stay through a change of the leader, and move after a failure and in a drain."""
import ipaddress
import os
from typing import Any

from lab import Tool, claim, claim_kept, claim_served, wait_for
from scenario import HASTY, scenario

FIRST = ipaddress.ip_address("10.78.1.0")
MEMBERS = '( { node = "n1"; priority = 100; }, { node = "n2"; priority = 50; } )'


def more_addresses(count: int) -> list[tuple[str, str]]:
    """Edits that add so many services with an address each."""
    vips = "".join(f'v{i} : {{ address = "{FIRST + i}"; interface = "eth0"; }};\n' for i in range(count))
    services = "".join(f's{i} : {{ members = {MEMBERS}; vips = [ "v{i}" ]; {HASTY} flaps_max = 0; }};\n'
                       for i in range(count))
    return [("\nvips : {\n", "\nvips : {\n" + vips), ("\nservices : {\n", "\nservices : {\n" + services)]


def watch_addresses(lab: Any, count: int) -> None:
    lab.tools["watch-many"] = Tool([os.path.join(lab.build, "tests/tools/vipwatch"), "-i", "10000", "-n", str(count),
                                    str(FIRST), *(f"n{n}=/run/netns/{lab.ns(f'n{n}')}" for n in (1, 2))])


def await_all_on(lab: Any, n: int, count: int) -> None:
    def are_there() -> bool:
        services = lab.cluster.leader().json("status")["services"]
        return all(s["active"] == f"n{n}" and s["phase"] == "steady" for s in services) and \
            lab.lab("on", n, "ip", "-o", "addr").count(" 10.78.") == count
    wait_for(f"all addresses are on n{n}", are_there, 60, 0.3)


def move_all(lab: Any, count: int) -> None:
    await_all_on(lab, 1, count)
    watch_addresses(lab, count)
    lab.lab("cut", 1)
    await_all_on(lab, 2, count)
    lab.lab("heal", 1)
    wait_for("n1 is fit again", lambda: all(
        m["fit"] or m["active"] for s in lab.cluster.leader().json("status")["services"] for m in s["members"]),
        60, 0.3)
    lab.cluster.leader().ctl("maintenance", "n2", "--yes")
    await_all_on(lab, 1, count)
    claim(lab.watched("watch-many")[1]["moves"] == 2, "the first address did not move twice")


@scenario(settings=HASTY, edits=more_addresses(300), controllers=3, seconds=20, tier="slow", alone=True)
def three_hundred_addresses_survive_their_leader_and_their_node(lab: Any) -> None:
    await_all_on(lab, 1, 300)
    if lab.env["LAB_NODE_PROGRAM"]:
        wait_for("guards are shared", lambda: str(FIRST) in lab.lab("on", 1, "nft", "list set inet ephor1 shared4"))
    client = Tool(["ip", "netns", "exec", lab.ns("n1"), os.path.join(lab.build, "tests/tools/vippoll"), "-i", "5000",
                   "-t", "200", str(FIRST + 299), "80"])
    lab.tools["client"] = client
    old = lab.cluster.leader()
    old.stop()
    wait_for("another controller leads", lambda: lab.cluster.leader() is not old)
    old.start()
    await_all_on(lab, 1, 300)
    claim_served(lab.tools.pop("client").end()[1])
    claim_kept(lab.watched()[1], "the change of the leader moved an address")
    move_all(lab, 300)


@scenario(shell=(2,), settings=HASTY, edits=more_addresses(100), controllers=3, seconds=20, tier="slow", alone=True)
def a_hundred_addresses_move_between_the_program_and_the_shell(lab: Any) -> None:
    move_all(lab, 100)

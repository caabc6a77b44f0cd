"""Two machines, each a controller and a node, with the default lease."""
import json
import os
import subprocess
from pathlib import Path
from typing import Any

from holder import is_quiet
from lab import VIP, Tool, claim, claim_served, no_lapse, stays, wait_for
from scenario import scenario

GATEWAY = "10.77.0.1"  # the network of c1, which the controller has left for that of n1
FILTER = "table inet apart { chain in { type filter hook input priority -10; ip saddr 10.77.0.1%d drop; }; }"
LONGER_THAN_A_LEASE_S = 2.5


def pair_of(controller: Any) -> Any:
    return controller.cluster().get("pair", {})


def await_pair(lab: Any) -> None:
    """Both vote, and have applied everything."""
    wait_for("they are a pair", lambda: all(
        pair_of(c).get("taken_over") is False and c.cluster().get("leader") for c in lab.cluster.all), 40)
    lab.cluster.agree()


def form(lab: Any, gateway: str = "") -> Any:
    cluster = lab.cluster
    for n, controller in enumerate(cluster.all, 1):
        controller.move_to_node(n)
    cluster.form()
    if gateway:
        cluster["c2"].ctl("cluster", "tie-breaker", gateway)
    cluster.service_is("n1")
    await_pair(lab)
    return cluster


def lead(lab: Any, name: str) -> None:
    cluster = lab.cluster
    wait_for(f"{name} reaches both nodes", lambda: all(
        any(login["controller"] == name and not login["error"] for login in node["logins"])
        for node in cluster[name].json("status")["nodes"]))
    wait_for(f"{name} leads", lambda: cluster[name].leads() or cluster.leader().ctl(
        "cluster", "transfer", name, check=False) is None, 30, 0.5)
    await_pair(lab)


def switch_off(lab: Any, n: int) -> None:
    lab.lab("cut", n)  # A dead machine closes no connection.
    lab.cluster[f"c{n}"].kill()
    lab.lab("power", n, "off")


def switch_on(lab: Any, n: int) -> None:
    lab.lab("heal", n)
    lab.lab("power", n, "on")
    lab.cluster[f"c{n}"].start()


def set_filter(lab: Any, is_on: bool) -> None:
    for n in (1, 2):
        subprocess.run(["ip", "netns", "exec", lab.ns(f"n{n}"), "nft", "-f", "-"], check=True, text=True,
                       input=FILTER % (3 - n) if is_on else "delete table inet apart")


def hide_address(lab: Any, is_on: bool) -> None:
    table = "table arp hidden { chain in { type filter hook input priority -10; arp daddr ip %s drop; }; }" % VIP
    for n in (1, 2):
        subprocess.run(["ip", "netns", "exec", lab.ns(f"n{n}"), "nft", table if is_on else "delete table arp hidden"],
                       check=True)


def take_over(controller: Any) -> str:
    wait_for(f"{controller.name} has no leader", lambda: controller.cluster().get("leader", "unknown") is None)
    return str(controller.ctl("cluster", "takeover", "--yes").stdout)


def problems_of(controller: Any) -> dict[str, Any]:
    return {problem["object"]: problem for problem in controller.json("status")["problems"]}


def add_receiver(lab: Any) -> None:
    told = Path(lab.path("told"))
    told.touch()
    told.chmod(0o666)
    receiver = f'after = "1s"; group_wait = "1s"; type = "command"; command = [ "/bin/sh", "-c", "grep . >>{told}" ];'
    lab.edit_all(("checks : {", "receivers : { ops : { %s }; };\nchecks : {" % receiver))
    lab.cluster["c1"].ctl("config", "apply", "--yes")


def last_notice(lab: Any, name: str, text: str = "") -> dict[str, Any]:
    """Returns the newest item about this object that contains the text, or an empty one."""
    lines = Path(lab.path("told")).read_text("utf-8").split("\n")[:-1]
    items = [item for line in lines for item in json.loads(line)["items"]
             if item["object"] == name and text in item["text"]]
    return dict(items[-1]) if items else {}


def start_client(lab: Any) -> None:
    """It connects every 2 ms."""
    lab.tools["connect"] = Tool(["ip", "netns", "exec", lab.ns("cli"), os.path.join(lab.build, "tests/tools/vippoll"),
                                 VIP, "80"])


def longest_wait_s(lab: Any) -> float:
    return float(lab.tools.pop("connect").end()[1]["longest_outage_ms"]) / 1000


def served_by_n1(lab: Any, what: str) -> None:
    stays(f"n1 has the address {what}", lambda: lab.has_address(1), LONGER_THAN_A_LEASE_S, no_lapse)


def never_lapsed(lab: Any, since: int) -> None:
    lines = [line["text"] for line in lab.cluster.leader().journal()[since:] if line["event"] == "vip"]
    no_lapse(not any("expired" in text or "released" in text for text in lines), f"the journal: {lines}")
    claim_served(lab.tools.pop("connect").end()[1])


def survive_the_standby(lab: Any) -> None:
    cluster = form(lab)
    lead(lab, "c2")
    since = len(cluster.leader().journal())
    start_client(lab)
    switch_off(lab, 2)
    served_by_n1(lab, "after the leader has lost power")
    wait_for("c1 reports that it keeps the addresses",
             lambda: "This controller keeps the addresses" in cluster["c1"].ctl("cluster", "status").stdout)
    switch_on(lab, 2)
    await_pair(lab)
    for leader in ("c1", "c2"):
        lead(lab, leader)
        lab.lab("cut", 2)
        served_by_n1(lab, f"after the standby was unplugged while {leader} led")
        lab.lab("heal", 2)
        await_pair(lab)
    served_by_n1(lab, "after all that")
    never_lapsed(lab, since)


@scenario(controllers=2, settle=False, patient=False, shell=(1, 2), seconds=25)
def the_standby_of_a_pair_with_shell_nodes_may_fail(lab: Any) -> None:
    survive_the_standby(lab)


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=25)
def the_standby_of_a_pair_may_fail(lab: Any) -> None:
    survive_the_standby(lab)


@scenario(tier="slow", controllers=2, settle=False, shell=(1, 2), seconds=20,
          edits=[('interface = "eth0";', 'interface = "eth0"; lease = "3s";')], patient=False)
def the_last_controller_of_a_pair_may_restart(lab: Any) -> None:
    cluster = form(lab)
    start_client(lab)
    cluster["c2"].kill()
    cluster["c1"].in_log("there is no leader: extending leases")
    cluster["c1"].kill()
    cluster["c1"].start()
    stays("n1 has the address", lambda: lab.has_address(1), 5, no_lapse)
    cluster["c2"].start()
    await_pair(lab)
    claim_served(lab.tools.pop("connect").end()[1])


@scenario(tier="sanitized", controllers=2, settle=False, seconds=25)
def a_person_lets_the_survivor_take_over(lab: Any) -> None:
    cluster = form(lab)
    refused = cluster["c2"].ctl("cluster", "takeover", "--yes", check=False)
    claim(refused.returncode != 0 and "has a leader" in refused.stderr, f"{refused}")
    switch_off(lab, 1)
    wait_for("c2 has no leader", lambda: not cluster["c2"].cluster()["leader"])
    cluster["c2"].ctl("cluster", "takeover", "--yes")
    lab.client_reaches("n2", 30)
    switch_on(lab, 1)
    await_pair(lab)
    for controller in cluster.all:
        claim(any("c2 has taken over" in line["text"] for line in controller.journal()),
              f"the journal of {controller.name} does not tell the takeover")
    cluster.service_is("n2")


@scenario(tier="slow", controllers=2, settle=False, seconds=30)
def clients_follow_a_takeover_when_the_old_holder_returns(lab: Any) -> None:
    """The old holder has kept the address without its cable, and misleads clients until it learns of the takeover."""
    cluster = form(lab)
    lab.watched()  # The address is going to be on both nodes.
    lab.lab("cut", 1)
    take_over(cluster["c2"])
    lab.client_reaches("n2", 30)
    new_holder = lab.client_neighbour()
    wait_for("the announcements have ended", lambda: is_quiet(lab), 60)
    lab.lab("heal", 1)
    wait_for("n1 releases the address", lambda: not lab.has_address(1), 30)
    wait_for("the client is led to n2", lambda: lab.client_neighbour() == new_holder, 30)


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=30)
def the_history_with_more_at_stake_wins(lab: Any) -> None:
    """A person is wrong about the other machine. The founder loses first, which has the other one in no file."""
    cluster = form(lab)
    c1, c2 = cluster.all
    lab.watched()  # The address is going to be on both nodes.
    for turn, (winner, loser) in enumerate(((2, 1), (1, 2), (1, 2))):
        set_filter(lab, True)
        hide_address(lab, True)  # The loser of the previous turn still probes.
        for n in (winner, loser):
            take_over(cluster[f"c{n}"])
        wait_for("both have the address", lambda: lab.has_address(1) and lab.has_address(2), 30)
        hide_address(lab, False)
        for controller in cluster.all if turn > 0 else [c2]:
            controller.ctl("downtime", "web", "--for", "1h", "--reason", f"only {controller.name} knows {turn}")
        set_filter(lab, False)
        wait_for("the loser releases it", lambda n=loser: not lab.has_address(n), 30)
        await_pair(lab)
        cluster.service_is(f"n{winner}")
        wait_for("only requests are reported", lambda count=turn: len(c1.cluster()["dropped"]) == count)
    dropped = c1.cluster()["dropped"]
    claim(len({d["file"] for d in dropped if os.path.exists(d["file"])}) == 2, f"the copies: {dropped}")
    claim("only c2 knows 2" in c1.ctl("cluster", "status").stdout, f"the list: {dropped}")
    claim(problems_of(c1)["dropped decisions"]["state"] == "critical", "the loss is not critical")
    c2.ctl("cluster", "clear-dropped")
    wait_for("the problem ends", lambda: "dropped decisions" not in problems_of(c1))
    wait_for("n2 is fit again", lambda: all(
        m["fit"] or m["active"] for s in cluster.leader().json("status")["services"] for m in s["members"]))
    c2.ctl("switchover", "web", "--to", "n2", "--yes")
    cluster.service_is("n2")
    wait_for("the journal of the loser has both histories", lambda: all(
        any(text in line["text"] for line in c2.journal())
        for text in ("only c2 knows 2 (abandoned)", "only c1 knows 2", "released it")))


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=40)
def the_gateway_breaks_the_tie(lab: Any) -> None:
    cluster = form(lab, GATEWAY)
    said = cluster["c2"].ctl("simulate", "--down", "n1").stdout
    claim("no quorum is left" not in said, said)
    since = len(cluster.leader().journal())
    start_client(lab)
    set_filter(lab, True)
    stays("only n1 has the address behind a packet filter", lambda: lab.has_address(1) and not lab.has_address(2), 4,
          no_lapse)
    set_filter(lab, False)
    await_pair(lab)
    switch_off(lab, 2)
    cluster["c1"].in_log("c1 goes on alone")
    served_by_n1(lab, "after the standby has lost power")
    switch_on(lab, 2)
    await_pair(lab)
    never_lapsed(lab, since)
    for n, leader in ((1, "c1"), (2, "c1")):
        wait_for("all is well", lambda: cluster.leader().json("status")["services"][0]["state"] == "ok", 40)
        lead(lab, leader)
        start_client(lab)
        lab.client_reaches(f"n{n}")
        lab.lab("cut", n)
        lab.client_reaches(f"n{3 - n}")
        outage_s = longest_wait_s(lab)
        print(f"n{n} lost its cable while {leader} led: clients waited for {outage_s} s")
        lab.lab("heal", n)
        await_pair(lab)
        cluster.service_is(f"n{3 - n}")


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=25)
def a_link_that_deceives_the_tie_breaker_heals(lab: Any) -> None:
    """Both machines reach the gateway but not each other, as behind isolated ports of a switch."""
    def isolate(state: str) -> None:
        for n in (1, 2):
            subprocess.run(["bridge", "-n", lab.ns("sw"), "link", "set", "dev", f"n{n}", "isolated", state], check=True)
    cluster = form(lab, GATEWAY)
    lab.watched()  # The address is going to be on both nodes.
    isolate("on")
    wait_for("both have the address", lambda: lab.has_address(1) and lab.has_address(2), 30)
    isolate("off")
    wait_for("only one has it", lambda: lab.has_address(1) != lab.has_address(2))
    await_pair(lab)
    lab.client_reaches(wait_for("the service is steady", cluster.held_by, 30))


@scenario(tier="slow", controllers=2, settle=False, seconds=20)
def a_removed_controller_keeps_no_address(lab: Any) -> None:
    """It never gets the entry that removes it, and must not believe that it still blocks the quorum."""
    cluster = form(lab, "10.77.0.99")
    wait_for("a wrong gateway is reported", lambda: "tie-breaker" in cluster["c1"].ctl("status", check=False).stdout)
    cluster["c1"].ctl("cluster", "tie-breaker", "none")
    lead(lab, "c1")
    cluster["c1"].ctl("cluster", "remove", "c2", "--yes")
    wait_for("c2 knows that it was removed", lambda: cluster["c2"].cluster().get("removed"))
    stays("c2 is in no pair", lambda: not pair_of(cluster["c2"]), 1)

"""With the gateway, either machine of a pair serves when the other one does not."""
import re
import subprocess
from typing import Any

from lab import claim, stays, wait_for
from pair import GATEWAY, add_receiver, await_pair, form, last_notice, lead, set_filter, switch_off, switch_on
from pair_alone import status_of
from scenario import scenario


def set_gateway(lab: Any, state: str) -> None:
    subprocess.run(["ip", "-n", lab.ns("sw"), "link", "set", "c1", state], check=True)


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=30)
def either_machine_stands_in_after_a_gap_or_a_boot(lab: Any) -> None:
    cluster = form(lab, GATEWAY)
    set_gateway(lab, "down")
    switch_off(lab, 2)
    wait_for("the address expires without the gateway", lambda: not lab.has_address(1))
    set_gateway(lab, "up")
    lab.client_reaches("n1")
    switch_off(lab, 1)
    switch_on(lab, 2)
    lab.client_reaches("n2", 30)
    switch_on(lab, 1)
    await_pair(lab)
    lab.client_reaches(wait_for("the service is steady", cluster.held_by, 30))


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=25)
def beacons_alone_end_two_holders(lab: Any) -> None:
    cluster = form(lab, GATEWAY)
    lab.watched()  # The address is going to be on both nodes.
    switch_off(lab, 2)
    cluster["c1"].in_log("c1 goes on alone")
    lab.lab("cut", 1)
    switch_on(lab, 2)
    wait_for("each serves its own side", lambda: lab.has_address(1) and lab.has_address(2), 30)
    set_filter(lab, True)
    lab.lab("heal", 1)
    wait_for("one yields although IP is filtered", lambda: lab.has_address(1) != lab.has_address(2))
    lab.client_reaches("n1" if lab.has_address(1) else "n2")
    set_filter(lab, False)
    await_pair(lab)
    lab.client_reaches(wait_for("the service is steady", cluster.held_by, 30))


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=50)
def the_alerts_of_a_dropped_history_end(lab: Any) -> None:
    def is_last_state(node: str, is_ok: bool) -> bool:
        state = last_notice(lab, node).get("state")
        return state is not None and (state == "ok") == is_ok
    cluster = form(lab, GATEWAY)
    add_receiver(lab)
    switch_off(lab, 1)
    wait_for("c2 has notified the failure of n1", lambda: is_last_state("n1", False) and any(
        row["event"] == "notice" and "n1 " in row["text"] for row in cluster["c2"].journal()), 60)
    switch_off(lab, 2)
    switch_on(lab, 1)
    lab.client_reaches("n1", 30)
    switch_on(lab, 2)
    cluster["c2"].in_log("the other one wins")
    await_pair(lab)
    wait_for("the recovery of n1 is notified", lambda: is_last_state("n1", True), 60)


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=50)
def a_broken_service_moves_although_the_port_of_the_pair_is_closed(lab: Any) -> None:
    cluster = form(lab, GATEWAY)
    add_receiver(lab)
    lead(lab, "c2")
    nft = ["ip", "netns", "exec", lab.ns("n1"), "nft"]
    subprocess.run([*nft, "table inet closed { chain in { type filter hook input priority -10; "
                    "tcp dport 7473 drop; tcp sport 7473 drop; }; }"], check=True)
    wait_for("neither leads", lambda: not any(c.leads() for c in cluster.all))
    stays("nothing changes while it works", lambda: not any(c.leads() for c in cluster.all) and lab.has_address(1), 4)
    wait_for("both name the port", lambda: all("the two cannot connect" in status_of(c) for c in cluster.all))
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 60)
    # c1 goes on alone, or leaves the service to c2 if its restart has failed before that.
    alone, = wait_for("one goes on alone", lambda: [name for name in ("c1", "c2") if cluster[name].leads()])
    other = "c2" if alone == "c1" else "c1"
    wait_for("the other says who decides", lambda: all(
        text in status_of(cluster[other]) for text in (f"Outdated data: {alone} leads without", "7473")))
    notice = wait_for("it is not silenced", lambda: last_notice(lab, other, f"{alone} appears to lead alone"), 60)
    claim("web" not in notice["text"], f"{other} judges by its outdated state: {notice}")
    subprocess.run([*nft, "delete table inet closed"], check=True)
    await_pair(lab)
    wait_for("it notifies the end", lambda: last_notice(lab, other, "has a leader again"))


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=25)
def a_filter_between_a_pair_is_not_reported_as_an_outage(lab: Any) -> None:
    standby = form(lab, GATEWAY)["c2"]
    set_filter(lab, True)
    wait_for("c2 knows that it cannot tell", lambda: "although that machine runs" in status_of(standby), 30)
    stays("it raises no alarm", lambda: not any(text in status_of(standby) for text in ("web is down", "takeover")), 5)
    question = standby.ctl("cluster", "takeover", check=False).stdout
    claim("is NOT off" in question, question)
    lab.client_reaches("n1")
    switch_off(lab, 1)
    lab.client_reaches("n2", 30)


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=40)
def forecasts_do_not_rely_on_a_gateway_that_is_silent(lab: Any) -> None:
    def is_outage_forecast(node: str) -> bool:
        return bool(re.search("web would be .*critical", c1.ctl("simulate", "--down", node).stdout))

    c1 = form(lab, GATEWAY)["c1"]
    claim(not is_outage_forecast("n1") and not is_outage_forecast("n2"), "the gateway does not help")
    c1.ctl("cluster", "tie-breaker", "10.77.0.9")
    wait_for("the mistake is reported", lambda: "the tie-breaker does not work" in status_of(c1), 60)
    claim(is_outage_forecast("n1") and is_outage_forecast("n2"), "the simulation relies on the gateway")
    analysis = c1.ctl("config", "check", "--failures", lab.path("ephor.conf"), check=False).stdout
    claim("a working tie-breaker" in " ".join(analysis.split()), analysis)
    c1.ctl("cluster", "tie-breaker", GATEWAY)
    wait_for("the repair counts", lambda: not is_outage_forecast("n2"), 60)

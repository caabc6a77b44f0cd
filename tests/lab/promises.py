"""Addresses that stay without a leader, by the promises of the other nodes."""
# mypy: allow-untyped-decorators
import os
import subprocess
from typing import Any

from fast_profile import lease_ms
from lab import Lab, Tool, claim, claim_kept, claim_served, no_lapse, stays, wait_for
from many_addresses import FIRST, more_addresses
from scenario import HASTY, NO_PROMISES, scenario

PORT = 7490
PROGRAM = "/usr/local/lib/ephor/ephor-node"
OUTLASTED_S = 2.5  # more than two leases
WITH_N3 = [("    n2 : {", '    n3 : { address = "10.77.0.13"; };\n    n2 : {'),
           ('{ node = "n2"; priority = 50; }', '{ node = "n2"; priority = 50; }, { node = "n3"; priority = 10; }')]


def listens(lab: Lab, n: int) -> bool:
    return bool(lab.lab("in", f"n{n}", "ss", "-Hlun", f"sport = :{PORT}").strip())


def await_partners(lab: Lab, *nodes: int) -> None:
    """From then on the sampler has seen nothing but the present holder."""
    wait_for("the nodes can promise", lambda: all(listens(lab, n) for n in nodes or (1, 2)))
    lab.restart_sampler()


def programs(lab: Lab, n: int) -> list[str]:
    return list(lab.lab("on", n, "pgrep", "-x", "ephor-node", check=False).split())


def keeps(lab: Lab, n: int, what: str) -> None:
    stays(what, lambda: lab.has_address(n), OUTLASTED_S, no_lapse)


def drop(lab: Lab, n: int, match: str) -> None:
    subprocess.run(["ip", "netns", "exec", lab.ns(f"n{n}"), "nft", "-f", "-"], check=True, text=True, input=(
        f"table inet firewall {{\n chain input {{\n type filter hook input priority 0\n {match} drop\n }}\n}}\n"))


def undrop(lab: Lab, n: int) -> None:
    lab.lab("in", f"n{n}", "nft", "delete", "table", "inet", "firewall")


def stop_sshd(lab: Lab, n: int) -> None:
    lab.lab("on", n, "pkill", "^sshd")


@scenario(seconds=10, tier="sanitized", edits=[("local : {", 'local : { stop_lease = "0s";')])
def the_address_stays_without_any_controller(lab: Lab) -> None:
    """The controller is killed, comes back, and is removed for good."""
    await_partners(lab)
    lab.kill()
    keeps(lab, 1, "n1 keeps it without a controller")
    lab.start()
    lab.settled()
    wait_for("the earlier sessions have ended", lambda: [len(programs(lab, n)) for n in (1, 2)] == [1, 1])
    lab.stop()
    keeps(lab, 1, "n1 keeps it after an orderly stop")
    claim_kept(lab.watched()[1], "the address was interrupted")
    for n in (1, 2):
        lab.lab("on", n, PROGRAM, "--release")
    claim(not lab.has_address(1), "the address was not released")
    wait_for("nothing of Ephor runs on the nodes", lambda: programs(lab, 1) + programs(lab, 2) == [])


@scenario(seconds=5)
def without_a_leader_it_needs_every_partner(lab: Lab) -> None:
    """The holder cannot tell a dead partner from one that a leader is about to give the address."""
    await_partners(lab)
    lab.kill()
    keeps(lab, 1, "n1 keeps it without a controller")
    lab.lab("cut", 2)
    claim(lease_ms(lab, 1) <= 1000, "the lease is longer than usual")
    wait_for("the address has expired", lambda: not lab.has_address(1))
    lab.lab("heal", 2)
    wait_for("the program on n1 has ended", lambda: programs(lab, 1) == [])
    claim(not lab.has_address(1), "a promise has brought the address back")


@scenario(edits=[NO_PROMISES], seconds=3)
def promises_can_be_switched_off(lab: Lab) -> None:
    claim(not listens(lab, 1) and not listens(lab, 2), "the port is open")
    lab.kill()
    claim(lease_ms(lab, 1) <= 1000, "the lease is longer than usual")
    wait_for("the address has expired", lambda: not lab.has_address(1))


@scenario(settings=HASTY, seconds=14)
def losing_ssh_to_the_holder_moves_nothing(lab: Lab) -> None:
    """Until the service fails there: then the partner stops promising, and gets the address."""
    await_partners(lab)
    drop(lab, 1, "tcp dport 22")
    lab.in_journal("n1: keeps its addresses by the promises")
    keeps(lab, 1, "n1 keeps it without SSH")
    claim("n1" in lab.problems() and lab.service()["state"] != "critical", lab.problems())
    claim_kept(lab.watched()[1], "the address was interrupted")
    lab.restart_sampler()
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 40)


@scenario(seconds=6)
def the_address_stays_without_any_sshd(lab: Lab) -> None:
    await_partners(lab)
    for n in (1, 2):
        stop_sshd(lab, n)
    keeps(lab, 1, "n1 keeps it without SSH")
    claim_kept(lab.watched()[1], "the address was interrupted")
    claim(lab.service()["state"] != "critical", f"the service is reported as down: {lab.problems()}")


@scenario(edits=WITH_N3, nodes=3, controllers=3, patient=False, seconds=14, tier="slow")
def the_address_stays_without_a_quorum(lab: Lab) -> None:
    cluster: Any = lab.cluster
    await_partners(lab, 1, 2, 3)
    lost = [cluster.leader(), cluster.follower()]
    for controller in lost:
        controller.kill()
    keeps(lab, 1, "n1 keeps it without a quorum")
    lost[0].start()
    cluster.service_is("n1")
    claim_kept(lab.watched()[1], "the address was interrupted")


@scenario(edits=more_addresses(1000), seconds=15, tier="slow", alone=True)
def a_thousand_addresses_stay_without_any_controller(lab: Lab) -> None:
    """Their guards go on sharing one timeout."""
    def shared() -> int:
        return int(lab.lab("on", 1, "nft", "list set inet ephor1 shared4").count("10.78."))
    wait_for("all guards are shared", lambda: shared() == 1000, 60, 0.3)
    await_partners(lab)
    lab.tools["client"] = Tool(["ip", "netns", "exec", lab.ns("n1"), os.path.join(lab.build, "tests/tools/vippoll"),
                                "-i", "5000", "-t", "200", str(FIRST + 999), "80"])
    lab.kill()
    for _ in range(2):
        keeps(lab, 1, "n1 keeps it without a controller")
    wait_for("all guards are shared", lambda: shared() == 1000)
    lab.start()
    lab.settled()
    claim_served(lab.tools.pop("client").end()[1])
    claim(lab.lab("on", 1, "ip", "-o", "addr").count(" 10.78.") == 1000, "addresses are missing")


@scenario(settle=False, seconds=10, tier="slow")
def a_closed_promise_port_is_reported(lab: Lab) -> None:
    def advice() -> str:
        return str(lab.ctl("status", check=False).stdout)
    drop(lab, 2, f"udp dport {PORT}")
    lab.start()
    lab.settled()
    wait_for("the port is named", lambda: f"UDP port {PORT}" in " ".join(advice().split()))
    undrop(lab, 2)
    wait_for("the advice has ended", lambda: "UDP" not in advice())

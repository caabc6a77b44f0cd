"""A pair whose address and gateway are IPv6, so that the tie-breaker relies on neighbour discovery."""
from typing import Any

from lab import VIP, no_lapse, stays, wait_for
from pair import LONGER_THAN_A_LEASE_S, await_pair, form, set_filter
from scenario import scenario

ADDRESS, GATEWAY = "fd77::100", "fd77::1"
HOSTS = {"c1": GATEWAY, "n1": "fd77::11", "n2": "fd77::12", "cli": "fd77::50"}


def serves(lab: Any, n: int) -> bool:
    page = lab.lab("in", "cli", "curl", "-sg", "--noproxy", "*", "-m", "1", f"http://[{ADDRESS}]/", check=False)
    return f"this is n{n}" in page


def is_configured(lab: Any, n: int) -> bool:
    return bool(lab.lab("in", f"n{n}", "ip", "-o", "addr", "show", "to", ADDRESS))


@scenario(tier="slow", controllers=2, settle=False, patient=False, seconds=20, edits=[(VIP, ADDRESS)])
def an_ipv6_gateway_breaks_the_tie(lab: Any) -> None:
    for host, address in HOSTS.items():
        lab.lab("in", host, "ip", "addr", "add", f"{address}/64", "dev", "eth0", "nodad")
    cluster = form(lab, GATEWAY)
    wait_for("n1 serves the client", lambda: serves(lab, 1))
    set_filter(lab, True)
    stays("only n1 has the address behind a packet filter", lambda: serves(lab, 1) and not is_configured(lab, 2),
          LONGER_THAN_A_LEASE_S, no_lapse)
    set_filter(lab, False)
    await_pair(lab)
    lab.lab("cut", 1)
    cluster["c2"].in_log("c2 goes on alone")
    wait_for("n2 serves the client", lambda: serves(lab, 2))
    lab.lab("heal", 1)
    await_pair(lab)
    cluster.service_is("n2")
    wait_for("n1 has deleted the address", lambda: not is_configured(lab, 1))
    wait_for("n2 serves the client", lambda: serves(lab, 2))

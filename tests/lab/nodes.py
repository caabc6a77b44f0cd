"""What a node sees to itself: whom it obeys, and that it can remember that."""
# mypy: allow-untyped-decorators
import re
from typing import Any

from cluster import Controller
from lab import Lab, claim, no_lapse, stays, wait_for
from scenario import scenario


def node_of(controller: Controller, name: str) -> dict[str, str]:
    nodes = controller.json("status").get("nodes", [])
    return next((n for n in nodes if n["name"] == name), {})


@scenario(controllers=2, settle=False, seconds=30)
def a_node_obeys_one_cluster_until_it_is_handed_over(lab: Lab) -> None:
    """Two controllers that know nothing of each other, with the same nodes."""
    cluster: Any = lab.cluster
    first, second = cluster.all
    first.start()
    wait_for("c1 leads", first.leads)
    cluster.service_is("n1")
    lab.edit(('name = "lab"', 'name = "other"'), controller="c2")
    second.start()
    wait_for("c2 leads", second.leads)
    for name in ("n1", "n2"):
        wait_for(f"c2 learns whose {name} is",
                 lambda n=name: "belongs to cluster lab" in node_of(second, n).get("channel", ""))
    stays("n1 answers clients", lambda: lab.client() == "n1", 3, no_lapse)
    claim(node_of(first, "n1").get("reachable"), "the first cluster lost it")

    first.stop()
    commands = re.findall(r"echo [0-9a-f]{16} >\S+", node_of(second, "n1")["channel"])
    claim(len(commands) == 1, "it does not say how to hand it over")
    lab.lab("on", 1, "sh", "-c", commands[0])
    cluster.service_is("n1")
    wait_for("clients are served again", lambda: lab.client() == "n1")
    lab.lab("on", 2, "sh", "-c", commands[0])
    wait_for("it has the other node, too", lambda: node_of(second, "n2").get("reachable"))


@scenario(tier="slow", controllers=3, settle=False, seconds=40)
def a_node_without_free_space_keeps_its_address_under_a_new_leader(lab: Lab) -> None:
    for n in (1, 2):
        lab.lab("on", n, "sh", "-c", "mkdir -p /run/ephor && mount -t tmpfs -o size=128k tmpfs /run/ephor")
    cluster: Any = lab.cluster
    cluster.form()
    cluster.service_is("n1")
    lab.lab("on", 1, "sh", "-c", "cat /dev/zero >/run/ephor/ballast 2>/dev/null; ! echo 1 >/run/ephor/more")
    old = cluster.leader()
    old.kill()
    wait_for("another one leads", lambda: any(c.leads() for c in cluster.running()))
    stays("n1 answers clients", lambda: lab.client() == "n1", 8, no_lapse)
    wait_for("it is told that there is no space", lambda: any(
        "free some space there" in line["text"] for line in cluster.leader().journal()), 90)

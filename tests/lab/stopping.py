"""Orderly stops that leave no leader, on nodes whose addresses only a leader can extend."""
import os
import re
import signal

from lab import VIP, claim, claim_kept, no_lapse, stays, wait_for
from scenario import scenario


def lease_ms(status):
    return [vip["lease_ms"] for service in status.get("services", []) for vip in service["vips"]
            if vip["phase"] == "held"]


@scenario(tier="slow", controllers=3, patient=False, seconds=25, shell=(1, 2),
          edits=[('n2 : { address', 'n2 : { guard = "none"; address')])
def addresses_stay_while_all_controllers_are_stopped(lab):
    """With the guard and with the lifetime alone. Afterwards a failover is as fast as before."""
    cluster = lab.cluster
    for node, usual_ms in (("n1", 1000), ("n2", 3000)):
        if node == "n2":
            wait_for("n2 is fit", lambda: cluster.leader().json("status")["services"][0]["members"][1]["fit"])
            cluster.leader().ctl("failover", "web", "--to", node, "--yes")
            cluster.service_is(node)
        cluster.close(cleanly=True)
        stays(f"the client reaches {node}", lambda n=node: lab.client() == n, usual_ms / 1000 + 3, no_lapse)
        for controller in cluster.all:
            controller.start()
        wait_for("the lease is short again", lambda ms=usual_ms: lease_ms(cluster.leader().json("status")) == [ms])
        if node == "n1":
            claim_kept(lab.watched()[1], "the address did not stay")
    claim(not any("stopping anyway" in c.log() for c in cluster.all), "a stop was not prepared in time")
    lab.lab("cut", 2)
    lifetimes = re.findall(r"valid_lft (\d+)", lab.lab("in", "n2", "ip", "addr", "show", "to", VIP))
    claim(all(int(seconds) <= 3 for seconds in lifetimes), f"the kernel still has the long lease: {lifetimes}")
    wait_for("the short lease ends", lambda: not lab.has_address(2))
    lab.client_reaches("n1", 30)


@scenario(tier="slow", seconds=10, shell=(1, 2))
def a_stop_waits_for_long_leases_only_for_a_while(lab):
    actor = lab.process("actor")["pid"]
    os.kill(actor, signal.SIGSTOP)
    lab.ephord.send_signal(signal.SIGTERM)
    lab.in_log("not all leases were extended in 5 s")
    os.kill(actor, signal.SIGCONT)
    claim(lab.ephord.wait(60) == 0, "ephord did not end cleanly")
    lab.ephord = None

"""Outages that nobody needs: a standby is well, and clients wait for a timer, a budget or a brake."""
# mypy: allow-untyped-decorators
import concurrent.futures
from typing import Any

from lab import Lab, claim, stays, wait_for
from many_eyes import cut_off, join
from recovery import THREE
from scenario import NO_PROMISES, scenario

# What slows down a service that flaps, as strict as it can be.
STRICT = 'hold_down = "1h"; moves_max = 1; moves_window = "1d";'


def cut_together(lab: Lab, *nodes: int) -> None:
    with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
        for done in [pool.submit(lab.lab, "cut", n) for n in nodes]:
            done.result()


@scenario(shell=(2,), settings=STRICT, seconds=40)
def a_service_leaves_a_dead_node_as_often_as_it_takes(lab: Lab) -> None:
    for dead, spare in ((1, 2), (2, 1), (1, 2)):
        wait_for(f"n{spare} is well", lab.all_ok, 30)
        lab.lab("cut", dead)
        wait_for(f"n{spare} holds the address", lambda n=spare: lab.is_settled(f"n{n}"), 20)
        lab.client_reaches(f"n{spare}")
        lab.lab("heal", dead)


@scenario(settings=STRICT, edits=THREE, nodes=3, seconds=25)
def a_switch_that_fails_moves_nothing_to_another_lost_node(lab: Lab) -> None:
    """n2 is the next one by priority, and is lost together with n1."""
    cut_together(lab, 1, 2)
    wait_for("n3 holds the address", lambda: lab.is_settled("n3"), 20)
    claim(not any("move from n1 to n2" in line["text"] for line in lab.journal()), "it was moved to n2")


@scenario(tier="slow", controllers=3, patient=False, settle=False, seconds=50,
          edits=[('interface = "eth0";', 'interface = "eth0"; lease = "8s";')])
def controllers_with_different_elections_agree_on_one_holder(lab: Lab) -> None:
    """c1 takes longer than the others to notice that it does not lead any more, and reaches n1 alone."""
    lab.edit(('name = "lab";', 'name = "lab"; quorum : { election = "2400ms"; };'))
    cluster: Any = lab.cluster
    cluster.form()
    cluster.service_is("n1")
    if cluster.leader() is not cluster["c1"]:
        cluster.leader().ctl("cluster", "transfer", "c1", "--yes")
    wait_for("c1 leads", cluster["c1"].leads)
    for address in ("10.77.0.2", "10.77.0.3"):
        lab.lab("on", 1, "ip", "route", "add", "blackhole", address)
    cut_off(lab, "c1", "10.77.0.2", "10.77.0.3", "10.77.0.12")
    wait_for("another controller leads", lambda: any(c.leads() for c in cluster.all[1:]), 20)
    wait_for("it gives the address to n2", lambda: lab.has_address(2), 40)
    _, totals = lab.watched()
    claim(totals["moves"] == 1, f"it moved {totals['moves']} times")
    join(lab, "c1")


@scenario(tier="slow", controllers=3, seconds=40, edits=[NO_PROMISES])
def a_quorum_that_was_lost_leaves_no_longer_leases(lab: Lab) -> None:
    cluster: Any = lab.cluster
    leader = cluster.leader()
    others = [c for c in cluster.all if c is not leader]
    for controller in others:
        controller.kill()
    wait_for("its status is critical", lambda: leader.ctl("status", "--exit-code", check=False).returncode == 2, 20)
    wait_for("it says why", lambda: "no quorum" in leader.ctl("status", check=False).stdout.lower())
    wait_for("the lease has ended", lambda: not lab.has_address(1), 20)
    for controller in others:
        controller.start()
    cluster.service_is("n1")
    stays("leases are as before", lambda: not any(
        "with a lease of" in line["text"] for line in cluster.leader().journal()), 3)


MANY = 100
COUNT = "mkdir -p /run/many; touch /run/many/$$; ls /run/many | wc -l >>/run/many.log; sleep 0.2; rm /run/many/$$"


def many_services() -> str:
    """All of them fail when one port on n1 is closed, and no restart helps."""
    service = 'members = ( { node = "n1"; } ); checks = [ "port" ]; restart = [ "sh", "-c", "%s" ];' % COUNT
    return "".join(f"    many{i} : {{ {service} }};\n" for i in range(MANY))


LAST = '"restart" ];\n    };\n'  # of the configuration


@scenario(tier="slow",
          edits=[(LAST, LAST + many_services()),
                 ("checks : {\n", 'checks : {\n    port : { type = "tcp"; port = 9000; interval = "1s"; };\n')],
          settle=False, seconds=60)
def a_hundred_restarts_cost_no_other_service_its_address(lab: Lab) -> None:
    listen = "import socket, time; s = socket.create_server(('0.0.0.0', 9000)); time.sleep(600)"
    lab.lab("on", 1, "sh", "-c", f'python3 -c "{listen}" >/dev/null 2>&1 & echo $! >/run/listen.pid')
    lab.start()
    lab.settled()
    wait_for("all work", lab.all_ok, 30)
    lab.lab("on", 1, "sh", "-c", "kill $(cat /run/listen.pid)")
    wait_for("each was restarted", lambda: len(
        lab.lab("on", 1, "cat", "/run/many.log", check=False).split()) >= MANY, 40)
    most = max(int(n) for n in lab.lab("on", 1, "cat", "/run/many.log").split())
    claim(most <= 6, f"{most} commands ran at once")
    lab.client_reaches("n1")
    _, totals = lab.watched()
    claim(totals["none_ms"] == 0, f"its address was away: {totals}")

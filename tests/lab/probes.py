"""PROBE-FIRST: Ephor arrives where a service already runs, and nodes start it when they boot."""
from lab import claim, wait_for
from recovery import OCF, ONCE, RESTART, runs, write_script
from scenario import HASTY, scenario

AGENT = "/usr/lib/ocf/resource.d/heartbeat/nginx"


def servers(lab, n):
    """Only the master counts, because the agent's monitor runs nginx, too."""
    return lab.lab("on", n, "sh", "-c", "pgrep --ns $$ --nslist net --oldest -x nginx")


def adopt_and_boot(lab):
    lab.lab("stop-service", 1)
    before = servers(lab, 2)
    lab.start()
    wait_for("web is steady on n2", lambda: lab.is_settled("n2") and lab.client() == "n2", 40)
    claim(not runs(lab, 1), "it was started on n1, too")
    lab.lab("power", 1, "cycle")
    lab.in_journal("outcome web: stop on n1: done", 60)
    claim(not runs(lab, 1), "it still runs on the standby")
    claim(servers(lab, 2) == before, "it was restarted on n2")


@scenario(tier="slow", settings=HASTY, edits=(OCF,), settle=False, patient=True, seconds=20, needs=(AGENT,))
def an_agent_finds_what_runs(lab):
    adopt_and_boot(lab)


@scenario(settings=HASTY, edits=(ONCE,), settle=False, patient=True, seconds=15)
def the_checks_find_what_runs(lab):
    adopt_and_boot(lab)


@scenario(tier="slow", settings=HASTY, edits=(OCF,), settle=False, patient=True, seconds=15, needs=(AGENT,))
def two_instances_wait_for_a_person(lab):
    before = servers(lab, 2)
    lab.start()
    wait_for("the status names both", lambda: "active on both n1 and n2" in lab.ctl("status", check=False).stdout, 30)
    claim(lab.service()["state"] == "critical" and runs(lab, 1) and runs(lab, 2), f"{lab.service()}")
    lab.ctl("failover", "web", "--to", "n2", "--yes")
    wait_for("web is steady on n2", lambda: lab.is_settled("n2") and lab.client() == "n2", 30)
    claim(not runs(lab, 1) and servers(lab, 2) == before, "the wrong one was stopped")


@scenario(tier="slow", settings=HASTY, edits=(ONCE,), settle=False, patient=True, seconds=25)
def an_unreachable_member_may_be_active(lab):
    lab.lab("stop-service", 1)
    lab.lab("cut", 2)
    lab.start()
    lab.in_journal("rule 48, probe-first.*may be active on n2", 40)
    claim(lab.ctl("failover", "web", "--to", "n1", "--yes", check=False).returncode != 0 and not runs(lab, 1),
          "it was started without a declaration")
    lab.ctl("switchover", "web", "--stopped", "--yes")
    wait_for("web is steady on n1", lambda: lab.is_settled("n1"), 30)
    lab.lab("heal", 2)
    wait_for("it is stopped on n2", lambda: not runs(lab, 2), 40)


ROLES = (RESTART, 'promote = [ "/run/node/role", "master" ]; demote = [ "/run/node/role", "backup" ];')


@scenario(tier="slow", settings=HASTY, edits=(ROLES,), settle=False, patient=True, seconds=20)
def the_address_shows_the_previous_master(lab):
    def roles(n):
        return lab.lab("on", n, "sh", "-c", "touch /run/node/roles; cat /run/node/roles").split()
    write_script(lab, "role", "echo $1 >>/run/node/roles")
    lab.lab("on", 2, "ip", "address", "add", "10.77.0.100/24", "dev", "eth0")
    lab.start()
    lab.in_journal("outcome web: demote on n1: done", 30)
    lab.lab("on", 2, "ip", "address", "del", "10.77.0.100/24", "dev", "eth0")
    wait_for("web is steady on n2", lambda: lab.is_settled("n2") and lab.client() == "n2", 30)
    count = len(roles(1))
    lab.lab("power", 1, "cycle")
    wait_for("n1 is demoted after its boot", lambda: len(roles(1)) > count, 40)
    claim(set(roles(1)) == {"backup"} and not roles(2), f"n1 ran {roles(1)}, and n2 {roles(2)}")

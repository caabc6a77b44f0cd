"""Who answers for the address, as the link tells it: one, several, a stranger; and who cannot tell."""
import subprocess
import time

from lab import VIP, claim, stays, wait_for
from scenario import scenario

NOBODY = "02:00:00:00:00:99"


# Here it is not about leases, and the machine may be busy.
LONG = ('interface = "eth0";', 'interface = "eth0"; lease = "10s";')


def own_check(interval):
    """In place of the one that every address has."""
    return (LONG, ("checks : {", 'checks : {\n    who : { type = "holder"; scope = "vip"; agree = "any"; '
             f'failover = false; interval = "{interval}"; timeout = "1s"; }};'),
            ('checks = [ "http" ];', 'checks = [ "http", "who" ];'))


def check_in(status, name):
    for check in (status or {}).get("checks", []):
        if check["id"] == f"vip/web/{name}":
            return check
    return {"state": "", "output": ""}


def says(lab, state, text, name="holder"):
    check = check_in(lab.try_status(), name)
    return check["state"] == state and text in check["output"]


def holders(lab):
    """Of the metric; None: it tells nothing."""
    for line in lab.page("/metrics")[1].splitlines():
        if line.startswith('ephor_vip_holders{vip="web"} '):
            return int(line.split()[1])
    return None


@scenario(edits=(LONG,))
def somebody_else_has_the_address(lab):
    lab.tools.pop("watch").kill()  # here it may be on two
    wait_for("n1 answers", lambda: says(lab, "ok", f"n1 answers for {VIP} ("))
    claim(holders(lab) == 1, "the metric does not say 1")
    claim("n1 answers" in lab.ctl("why", "web").stdout, "'why web' does not tell who answers")
    lab.lab("on", 2, "ip", "addr", "add", f"{VIP}/32", "dev", "eth0")
    wait_for("two are seen", lambda: says(lab, "critical", f"n1 and n2 both answer for {VIP}"))
    claim(holders(lab) == 2, "the metric does not say 2")
    claim("address conflict" in lab.ctl("why", "vip/web/holder").stdout, "no diagnosis")
    lab.in_journal("check vip/web/holder: critical .*: n1 and n2 both answer.*address conflict")
    claim(lab.is_settled("n1"), "something was moved for it")
    lab.lab("on", 2, "ip", "addr", "del", f"{VIP}/32", "dev", "eth0")
    wait_for("n1 alone answers", lambda: says(lab, "ok", "n1 answers"))
    lab.lab("in", "cli", "ip", "addr", "add", f"{VIP}/32", "dev", "eth0")
    wait_for("the stranger is seen", lambda: says(lab, "critical", "an unknown machine"))


@scenario(edits=own_check("1m"))
def who_answers_is_known_after_a_move(lab):
    """At once, not at the next turn of the check, which is a minute away."""
    wait_for("n1 answers", lambda: says(lab, "ok", "n1 answers", "who"))
    lab.ctl("failover", "web", "--to", "n2", "--yes")
    wait_for("n2 answers", lambda: says(lab, "ok", "n2 answers", "who"), 20)


def mislead_client(lab):
    """To a machine that is not there; it asks nobody, and hears only what is announced."""
    subprocess.run(["ip", "-n", lab.ns("cli"), "neigh", "replace", VIP, "lladdr", NOBODY, "dev", "eth0",
                    "nud", "stale"], check=True)


def is_quiet(lab, seconds=5.5):
    """Nobody announces the address: after a move the longest pause is shorter."""
    mislead_client(lab)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if lab.client_neighbour() != NOBODY:
            return False
        time.sleep(0.1)
    return True


@scenario(tier="slow", edits=own_check("500ms"), seconds=25)
def after_a_conflict_clients_find_the_holder_again(lab):
    """They believe whoever spoke last: that is the holder, once the other is gone."""
    lab.tools.pop("watch").kill()
    wait_for("n1 answers", lambda: says(lab, "ok", "n1 answers", "who"))
    lab.client_reaches("n1")
    own = lab.client_neighbour()
    claim(own != "", "the client has no neighbour entry")
    wait_for("the announcements of the start are over", lambda: is_quiet(lab), 30)
    lab.lab("on", 2, "ip", "addr", "add", f"{VIP}/32", "dev", "eth0")
    wait_for("the conflict is seen", lambda: says(lab, "critical", "both answer", "who"))
    lab.lab("on", 2, "ip", "addr", "del", f"{VIP}/32", "dev", "eth0")
    mislead_client(lab)
    wait_for("the client's neighbour entry is right", lambda: lab.client_neighbour() == own)


@scenario(edits=own_check("500ms"))
def behind_the_guard_nobody_answers(lab):
    """The node that had the lease a moment ago has the address again, and not the lease."""
    lab.tools.pop("watch").kill()
    lab.ctl("failover", "web", "--to", "n2", "--yes")
    wait_for("n2 answers", lambda: says(lab, "ok", "n2 answers", "who"))
    lab.lab("on", 1, "ip", "addr", "add", f"{VIP}/32", "dev", "eth0")
    claim(lab.is_shut(1), "n1 guards the address no more")
    stays("only n2 answers", lambda: holders(lab) == 1, 4)
    lab.lab("on", 1, "nft", "flush", "ruleset")
    wait_for("both answer without the guard", lambda: holders(lab) == 2)


@scenario(edits=own_check("500ms"), controllers=3, seconds=20, patient=False)
def on_another_link_nobody_can_tell(lab):
    """Behind a router: first one controller, which hears of it from the others, then all."""
    def away(name):
        lab.lab("in", name, "ip", "route", "add", VIP, "via", "10.77.0.50")

    def opinion(name):
        check = check_in(lab.cluster["c1"].json("status"), "who")
        return next((o["state"] for o in check.get("opinions", []) if o["controller"] == name), "")

    def seen(name):
        return check_in(lab.cluster[name].json("status"), "who")
    wait_for("n1 answers", lambda: "n1 answers" in seen("c3")["output"])
    away("c3")
    wait_for("c3 abstains", lambda: opinion("c3") == "unknown")
    lab.cluster.leader().ctl("failover", "web", "--to", "n2", "--yes")
    wait_for("c3 hears that n2 answers", lambda: "n2 answers" in seen("c3")["output"])
    claim(seen("c3")["state"] == "ok", "it is not ok, although two controllers say so")
    away("c1")
    away("c2")
    wait_for("all abstain", lambda: opinion("c1") == opinion("c2") == "unknown")
    wait_for("c1 says why", lambda: "is not in a network of this controller" in seen("c1")["output"])
    status = lab.cluster["c1"].json("status")
    claim(not [p for p in status["problems"] if "vip/" in p["object"]],
          f"it is told as a problem: {status['problems']}")
    told = [line for line in lab.cluster["c1"].journal()
            if line["object"] == "vip/web/who" and line["text"].startswith("unknown")]
    claim(not told, f"it is told in the journal: {told}")

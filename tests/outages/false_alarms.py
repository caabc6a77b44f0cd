"""Outages that health checks caused: the automation acted on servers that were busy, or healthy."""
# mypy: allow-untyped-decorators
from evidence import NO_RESTART, count_moves, edit_nginx, member_states, write_file
from lab import Lab, claim, stays, wait_for
from scenario import scenario


def signal_nginx(lab: Lab, n: int, signal: str) -> None:
    """A stopped server accepts connections and answers none, like one that is overloaded."""
    lab.lab("on", n, "sh", "-c", f"m=$(cat /run/node/nginx.pid); kill -{signal} $m $(cat /proc/$m/task/$m/children)")


@scenario(tier="slow", settings="moves_max = 1;", edits=[NO_RESTART], patient=True, seconds=25)
def github_2012_load_causes_a_failover_and_a_failback(lab: Lab) -> None:
    """The load follows the address. Ephor makes the first move too, but not the second."""
    signal_nginx(lab, 1, "STOP")
    wait_for("it moves to n2", lambda: lab.is_settled("n2"), 30)
    signal_nginx(lab, 1, "CONT")
    signal_nginx(lab, 2, "STOP")
    wait_for("only the idle n1 looks well", lambda: member_states(lab) == ["ok", "critical"], 30)
    lab.in_journal(r"hold web: nothing is done \(rule 10")
    signal_nginx(lab, 2, "CONT")
    lab.settled("n2")
    claim(count_moves(lab.journal()) == 1, "it moved back")


@scenario(tier="slow",
          edits=[NO_RESTART, ("http://$ADDRESS$/", "http://$ADDRESS$/home")], patient=True, settle=False, seconds=25)
def stack_exchange_2016_the_checked_page_fails_on_all_servers(lab: Lab) -> None:
    """All other pages work, and stay reachable."""
    for n in (1, 2):
        edit_nginx(lab, n, "location /home { if (-f /run/node/bad-post) { return 503; } return 200; }")
    lab.start()
    lab.settled()
    for n in (1, 2):
        write_file(lab.path(f"n{n}", "bad-post"), "")
    wait_for("both members are critical", lambda: member_states(lab) == ["critical"] * 2)
    lab.in_journal(r"hold web: nothing is done \(rule 5", 40)
    stays("a node holds the address", lambda: lab.holder() is not None, 5)
    wait_for("clients are served", lab.client)


@scenario(tier="slow", settings='active = "all";', edits=[NO_RESTART], patient=True, settle=False, seconds=25)
def github_2024_a_change_makes_all_servers_ignore_health_checks(lab: Lab) -> None:
    """They still serve clients, and keep their addresses."""
    lab.start()
    wait_for("the address is held", lambda: lab.holder() and lab.all_ok(), 30)
    for n in (1, 2):
        lab.lab("on", n, "nft", "add table ip change; add chain ip change in { type filter hook input priority 0; }; "
                "add rule ip change in ip saddr 10.77.0.1 tcp dport 80 reject with tcp reset")
    wait_for("both members are critical", lambda: member_states(lab) == ["critical"] * 2)
    wait_for("a node holds the address", lab.holder)
    stays("it keeps the address", lambda: lab.holder() is not None, 5)
    claim(lab.service()["state"] == "critical", "operators are not alerted")
    wait_for("clients are served", lab.client)

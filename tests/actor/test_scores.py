#!/usr/bin/env python3
"""What promotable agents get instead of Pacemaker, behind the gate. In the manner of test_scripts.py."""
import sys

sys.dont_write_bytecode = True
import test_check as check  # noqa: E402
import test_scripts as scripts  # noqa: E402
from test_gate import Gated, install, install_agent, order, there  # noqa: E402
from test_scripts import STATE, claim, needs  # noqa: E402

STATEFUL = ("ocf:heartbeat:Stateful", f"state={STATE}/role")
OWN = "ocf:heartbeat:web"


def monitor(shell, *words, members=3):
    """Returns the texts of the answer by their marks."""
    p, answer = Gated(shell, "check.sh"), {}
    if members:
        p.send(f"00 {members} 0")
    check.send(p, 7, "agent", "web", *words)
    while not answer.keys() & {".", "?"}:
        line = p.line("7")
        answer[line[1]] = line[2:].strip(check.END)
    p.close()
    return answer


def test_a_real_agent_sets_its_score(shell):
    install(shell, "command *", "check *")
    claim(monitor(shell, *STATEFUL)["^"].startswith("unset "), "it has a score")
    for number, verb, score in ((1, "restart", "5"), (2, "promote", "10"), (3, "restart-promoted", "10")):
        got = order(shell, number, STATEFUL[0], verb, STATEFUL[1], params=1), monitor(shell, *STATEFUL)
        claim(got[0] == ["exit 0"] and got[1]["^"].split()[0] == score, f"{verb}: {got}")


def test_only_the_own_score_is_kept(shell):
    install(shell, "check *")
    install_agent('eval "$OCF_RESKEY_do"')
    there("sh", "-c", f"mount -t tmpfs tmpfs /var/lib; mkdir {STATE}/crm-1; mount -t tmpfs -o noexec x {STATE}/crm-1")
    for command, score, status in (("$HA_SBIN_DIR/crm_master -Q -l reboot -v 10000", "10000", "0"),
                                   ("crm_attribute --promotion --update=-INFINITY", "-INFINITY", "0"),
                                   ("crm_attribute -N $(uname -n) -n master-web -v7", "7", "0"),
                                   ("crm_master -N other -v 1", "7", "102"),
                                   ("crm_attribute -n site -v 1", "7", "102"),
                                   ("attrd_updater -p -n link -v 1", "7", "102"),
                                   ("exit $(crm_master -q -G)", "7", "7"),
                                   ("crm_master -D; crm_master -G", "-", "105")):
        got = monitor(shell, OWN, f"do={command}")
        claim((got["^"].split()[0], got["="]) == (score, status), f"{command}: {got}")


def test_only_a_promotable_agent_is_a_clone(shell):
    install(shell, "command *", "check *")
    install_agent('echo "$OCF_RESKEY_CRM_meta_clone_max/$OCF_RESKEY_CRM_meta_master_max"')
    for number, members, said, *more in ((1, 3, "3/1"), (2, 3, "2/1", "CRM_meta_clone_max=2"), (3, 0, "/")):
        got = monitor(shell, OWN, *more, members=members), order(shell, number, OWN, "start", *more, params=len(more))
        claim((got[0]["|"], got[1][0]) == (said, f"| {said}"), f"{got}")


def test_a_promotion_needs_a_new_score(shell):
    install(shell, "command *", "check *")
    install_agent("echo $1; [ $1 != monitor ] || crm_master $OCF_RESKEY_score")
    monitor(shell, OWN, "score=-v 5")
    got = order(shell, 1, OWN, "promote", "score=-D", params=1)
    claim("| promote" not in got and "withdrawn" in got[-2] and got[-1] == "exit 1", f"{got}")
    got = order(shell, 2, OWN, "promote", "score=-v 5", params=1)
    claim(got == ["| promote", "exit 0"], f"{got}")


if __name__ == "__main__":
    needs.require("/usr/lib/ocf/resource.d/heartbeat/Stateful")
    scripts.main(globals())

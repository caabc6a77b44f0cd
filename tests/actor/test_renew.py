#!/usr/bin/env python3
"""Short leases are renewed by a resident nft, without the lock (renew.sh). See test_scripts.py."""
# mypy: allow-untyped-defs, disable-error-code=attr-defined
import os
import select
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
import test_scripts as scripts  # noqa: E402
from test_scripts import NS, Program, addresses, alive, claim, guarded, hold, lifetime, wait_for  # noqa: E402

ADDRESS = "10.9.0.100"
WORD = f"{ADDRESS}@eth0"


def resident_of(p):
    done = subprocess.run(["pgrep", "-P", str(p.process.pid), "-f", "nft -i"], capture_output=True, text=True,
                          check=False)
    return int(done.stdout.split()[0]) if done.stdout else 0


def begin(shell):
    p = Program(shell, "lease.sh")
    p.send(guarded(1, 1, f"^{WORD}"), "resident", "clock")
    p.holds(1, WORD)
    p.line("clock")
    claim(resident_of(p), "there is no resident nft")
    return p


def renew(p, seq, **dates):
    p.send(guarded(seq, 1, f"~{WORD}", **dates))
    return WORD in p.line(f"held {seq}")


def written(pid):
    with open(f"/proc/{pid}/io", encoding="ascii") as f:
        return dict(line.split(": ") for line in f)["wchar"]


def test_the_resident_renews_and_never_revives(shell):
    p = begin(shell)
    before = written(resident_of(p))
    wait_for("the resident nft is used", lambda: renew(p, 3) and written(resident_of(p)) != before)
    scripts.hold_briefly(p, 4, "~", WORD)
    wait_for("the lease ends", lambda: ADDRESS not in alive())
    claim(not renew(p, 5) and ADDRESS not in alive() + addresses(), "an expired lease came back")
    p.close()


def test_the_address_is_looked_after(shell):
    p = begin(shell)
    claim(renew(p, 4, left=90000, cap=90010), "not renewed")
    wait_for("its lifetime is set", lambda: renew(p, 5, left=90000, cap=90010) and lifetime(ADDRESS) > 800)
    subprocess.run(["ip", "-n", NS, "addr", "del", f"{ADDRESS}/32", "dev", "eth0"], check=True)
    wait_for("its removal is noticed", lambda: not renew(p, 6))
    claim(ADDRESS not in addresses(), "it was added again")
    p.close()


def test_a_new_leader_waits_for_a_renewal(shell):
    p = begin(shell)
    other = Program(shell, "lease.sh", controller="c2")
    resident = resident_of(p)
    os.kill(resident, signal.SIGSTOP)
    try:
        p.send(guarded(4, 1, f"~{WORD}"))
        wait_for("it renews", lambda: subprocess.run(
            ["nsenter", f"--mount={scripts.MOUNTS}", "grep", "-qs", str(resident), f"{scripts.STATE}/renewing.c1"],
            check=False).returncode == 0)
        other.send(hold(1, 2))
        answer = other.any_line()  # It gives up waiting.
        claim(not answer.startswith("held") and ADDRESS in addresses(), f"released during a renewal: {answer}")
    finally:
        os.kill(resident, signal.SIGCONT)
    p.line(("held 4", "outranked 4", "refused 4"))
    other.send(hold(2, 2))
    other.holds(2)
    p.send(guarded(5, 1, f"~{WORD}"))
    p.line("outranked 5")
    wait_for("the guard is shut", lambda: ADDRESS not in alive())
    p.close()
    other.close()


def test_nothing_is_left_when_the_session_and_its_leases_end(shell):
    p = begin(shell)
    claim(renew(p, 4), "not renewed")
    scripts.hold_briefly(p, 5, "~", WORD)
    p.close()
    wait_for("all processes have ended", lambda: not subprocess.run(
        ["ip", "netns", "pids", NS], capture_output=True, check=True).stdout)


def test_a_job_that_ends_hides_no_answer_of_the_resident(shell):
    p = begin(shell)

    def has_answered():
        p.process.send_signal(signal.SIGCHLD)
        return select.select([p.process.stdout], [], [], 0)[0]
    for seq in range(4, 104):
        p.send(guarded(seq, 1, f"~{WORD}"))
        wait_for(f"line {seq} is answered", has_answered, scripts.HANG_S, 0)
        p.held(seq, WORD)
    p.close()


def test_leases_outlive_the_resident(shell):
    p = begin(shell)
    os.kill(resident_of(p), signal.SIGKILL)
    claim(renew(p, 4) and renew(p, 5), "not renewed without it")
    p.close()


if __name__ == "__main__":
    scripts.main(globals())

#!/usr/bin/env python3
"""roll.sh, alone and behind the gate, in the manner of test_scripts.py."""
import sys

sys.dont_write_bytecode = True
import test_gate as gate  # noqa: E402
import test_scripts as scripts  # noqa: E402
from test_scripts import BOOT, STATE, Program, claim, uptime, wait_for  # noqa: E402

scripts.PARTS["roll.sh"] = ["memory.sh", "roll.sh"]
COUNT = f"echo x >>{STATE}/runs"
WAIT = f"until [ -e {STATE}/go ]; do sleep 0.02; done"


def send(shell, command, number=1, left=1500, epoch=1, boot=BOOT, program=Program):
    p = program(shell, "roll.sh")
    p.send(f"{epoch} {boot} {uptime() + left if left else 0} 17-{number} c0ffee", command)
    return p


def answer(p):
    """The last report."""
    lines = list(iter(p.any_line, None))
    p.close()
    while "running" in lines:
        lines = lines[lines.index("running") + 1:]
    return lines


def runs():
    return gate.there("cat", f"{STATE}/runs").stdout.count("x")


def test_a_command_outlives_its_session_and_runs_once(shell):
    command = f"{COUNT}; {WAIT}; seq 30; printf 'half\\rwhole' >&2; exit 3"
    first = send(shell, command)
    wait_for("it runs", runs)
    first.process.kill()
    first.close()
    second = send(shell, command, epoch=2)
    second.line("running")
    claim("an earlier command is still running" in answer(send(shell, COUNT, number=2))[0], "two at once")
    gate.write(f"{STATE}/go", "")
    expected = [f"| {n}" for n in range(21, 31)] + ["| half", "| whole", "exit 3"]
    claim(answer(second) == expected and answer(send(shell, command, left=0)) == expected, "another answer")
    claim(runs() == 1, f"it ran {runs()} times")


def test_what_was_withheld_never_starts(shell):
    claim(answer(send(shell, COUNT, left=0)) == ["absent"], "only asked")
    claim(answer(send(shell, COUNT)) == ["absent"], "a delayed start")
    claim(answer(send(shell, COUNT, number=2, left=-1)) == ["absent"], "too late")
    claim(answer(send(shell, COUNT, number=3, boot="other")) == [], "another boot")
    claim(answer(send(shell, COUNT, number="../x")) == ["refused malformed id"], "a path")
    for number, (name, text, said) in enumerate((("epoch", "5\n", "absent"), ("freeze", "", "is frozen"),
                                                 ("cluster", "abc other\n", "belongs to cluster other"))):
        gate.write(f"{STATE}/{name}", text)
        claim(said in answer(send(shell, COUNT, number=4 + number))[0], name)
    claim(runs() == 0, "it ran")


def test_the_end_is_reported_as_it_is(shell):
    claim(answer(send(shell, "kill -9 $PPID")) == ["lost"], "a killed runner")
    gate.there("sh", "-c", "mount -t tmpfs tmpfs /usr/local/bin")
    gate.write("/usr/local/bin/systemctl", "#!/bin/sh\necho stopping\n", "755")
    claim(answer(send(shell, "true", number=2)) == ["exit 0 shutdown"], "a pending reboot")


def test_a_command_leaves_the_scope_of_its_session_if_it_may(shell):
    gate.there("sh", "-c", "mount -t tmpfs tmpfs /usr/local/bin")
    gate.write("/usr/local/bin/systemd-run", """#!/bin/sh
while [ "${1#--}" != "$1" ]; do [ "$1" != --scope ] || export SCOPE=own; shift; done
exec "$@"
""", "755")
    claim(answer(send(shell, "echo ${SCOPE:-session}")) == ["| own", "exit 0"], "it stayed in the session")
    gate.write("/usr/local/bin/systemd-run", "#!/bin/sh\nexit 1\n", "755")
    claim(answer(send(shell, "echo ${SCOPE:-session}", number=2)) == ["| session", "exit 0"], "without the privilege")


def test_the_gate_needs_a_line_for_rolls(shell):
    gate.install(shell, "command *", "check *")
    claim(answer(send(shell, COUNT, program=gate.Gated)) ==
          [f"refused this node's {gate.CONF} has no line: roll '{COUNT}'"], "without a line")
    gate.allow(f"roll '{COUNT}'")
    claim(answer(send(shell, COUNT + "; id", program=gate.Gated))[0].startswith("refused"), "a longer command")
    claim(runs() == 0 and answer(send(shell, COUNT, program=gate.Gated)) == ["exit 0"] and runs() == 1, "with one")
    claim(gate.order(shell, 1, "sh", "-c", COUNT)[0].startswith("refused"), "it allows an order")
    gate.allow("roll *")
    claim(answer(send(shell, "echo any", number=2, program=gate.Gated)) == ["| any", "exit 0"], "any command")


if __name__ == "__main__":
    scripts.main(globals())

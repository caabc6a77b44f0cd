#!/usr/bin/env python3
"""The program that answers checks on a node, check.sh, by itself and behind the gate. In the manner of
test_scripts.py."""
import os
import signal
import sys

sys.dont_write_bytecode = True
import test_scripts as scripts  # noqa: E402
from test_gate import CONF, Gated, allow, install, install_agent, there, write  # noqa: E402
from test_scripts import STATE, Program, claim, wait_for  # noqa: E402

END = "\x1e"


class Answer:
    """All that came for one question, until its end."""

    def __init__(self):
        self.out = self.error = self.why = ""
        self.status = None

    def take(self, mark, text):
        if mark == "|":
            self.out += text.replace(END, "\n")
        elif mark == "!":
            self.error = text
        elif mark == "=":
            self.status = int(text)
        elif mark == "?":
            self.why = text
        else:
            claim(mark == "." and text == "", f"'{mark}{text}'")
        return mark in "?."

    def __repr__(self):
        return f"{self.status} '{self.out[:300]}' '{self.error}' '{self.why}'"


def send(p, number, *words, seconds=60):
    p.send(f"{number} {seconds} {len(words)}", *words)


def answers(p, count):
    """By number, in whatever order they come."""
    found, open_ones = {}, count
    while open_ones > 0:
        line = p.any_line()
        claim(line is not None, "it ended")
        digits = len(line) - len(line.lstrip("0123456789"))
        if digits > 0:  # otherwise the shell's own words
            claim(len(line) < 4095, "a line is too long for a channel")
            answer = found.setdefault(int(line[:digits]), Answer())
            open_ones -= answer.take(line[digits], line[digits + 1:])
    return found


def ask(shell, *words, program=Program, **options):
    p = program(shell, "check.sh")
    send(p, 7, *words, **options)
    answer = answers(p, 1)[7]
    p.close()
    return answer


def sh(shell, script, **options):
    return ask(shell, "/bin/sh", "-c", script, **options)


def test_words_arrive_as_they_are(shell):
    words = ["a b", "  ", "", "*", "$HOME", "$(id)", "`id`", "'", '"', "\\", "\\n", "-n", "a\tb", "é", ";|&"]
    write(f"{STATE}/words", "#!/bin/sh\nfor w; do printf '<%s>' \"$w\"; done\n", "755")
    answer = ask(shell, f"{STATE}/words", *words)
    claim(answer.out == "".join(f"<{word}>" for word in words) + "\n", f"{answer}")


def test_an_agent_is_asked_as_it_likes_to_be(shell):
    claim("no resource agent" in ask(shell, "agent", "s", "ocf:heartbeat:nosuch").why, "it is there")
    if not install_agent("""echo "INFO: $1 $OCF_RESOURCE_INSTANCE $OCF_RESKEY_port $OCF_RESKEY_CRM_meta_interval" >&2
[ -z "$OCF_RESKEY_why" ] || echo "ocf-exit-reason:$OCF_RESKEY_why" >&2; exit 7"""):
        return
    answer = ask(shell, "agent", "s", "ocf:heartbeat:web", "port=8 0")
    claim((answer.status, answer.error) == (7, "INFO: monitor s 8 0 0"), f"{answer}")
    answer = ask(shell, "agent", "s", "ocf:heartbeat:web", "why=no pid")
    claim((answer.status, answer.error) == (7, "no pid"), f"{answer}")


def test_how_a_plugin_ends(shell):
    for script, out, error, status in (
            ("echo fine; echo more", "fine\nmore\n", "", 0),
            ("echo bad; echo why >&2; exit 2", "bad\n", "why", 2),
            ("echo one >&2; echo two >&2; exit 3", "", "one", 3),
            ("printf 'no end'; exit 1", "no end\n", "", 1),
            ("exec 2>/dev/null; kill -SEGV $$", "", None, 128 + signal.SIGSEGV),
            ("", "", "", 0)):
        answer = sh(shell, script)
        claim((answer.out, answer.status) == (out, status) and error in (None, answer.error),
              f"{script}: {answer}")
    claim(ask(shell, "/no/such").status == 127, "it is not there")


def test_a_lot_of_output_is_cut_and_the_plugin_ends_by_itself(shell):
    for script in ("yes | head -c 3000000", "head -c 200000 /dev/zero | tr '\\0' x"):
        answer = sh(shell, f"echo begin; {script}; exit 1")
        claim(answer.out.startswith("begin\n") and 65536 <= len(answer.out) <= 132000 and
              answer.status == 1, f"{len(answer.out)} {answer.status}")
    for long in ("tr '\\0' x", "tr '\\0' x | fold"):  # far less than the limit, far more than a shell can search
        answer = sh(shell, f"echo fine; head -c 9000000 /dev/zero | {long} >&2; exit 2")
        claim(answer.out == "fine\n" and answer.status == 2 and answer.error.startswith("xxx"), f"{answer}")
    answer = sh(shell, "yes >&2 & sleep 1; kill $!; echo fine")
    claim(answer.status in (0, None), f"{answer}")  # None: it was too much to be kept


def test_several_at_once_do_not_mix(shell):
    p = Program(shell, "check.sh")
    for i in range(1, 9):
        send(p, i, "/bin/sh", "-c", f"for n in 1 2 3 4 5; do printf '%0900d\\n' {i}; done; exit {i % 4}")
    for i, answer in answers(p, 8).items():
        claim(answer.out == f"{i:0900d}\n" * 5 and answer.status == i % 4, f"{i}: {answer}")
    p.close()


def test_what_hangs_is_ended_and_holds_nobody_up(shell):
    p = Program(shell, "check.sh")
    send(p, 1, "/bin/sh", "-c", f"echo begin; echo $$ >{STATE}/pid; exec sleep 1000", seconds=1)
    send(p, 2, "load")
    first = p.any_line()
    claim(first[0] in "12", first)
    found = answers(p, 2 - first.endswith("."))
    claim(found[1].status == 124, f"{found}")
    pid = there("cat", f"{STATE}/pid").stdout.strip()
    wait_for("the plugin ends", lambda: not os.path.exists(f"/proc/{pid}"))
    p.close()


def test_nothing_of_a_plugin_outlasts_its_limit(shell):
    for number, timeout in enumerate(scripts.each_timeout(), 1):
        p = Program(shell, "check.sh")
        send(p, 1, *scripts.with_children(number), seconds=1)
        found = answers(p, 1)
        claim(found[1].status == 124 and not scripts.is_locked(number), f"{timeout}: {found}")
        p.close()


def test_figures(shell):
    write(f"{STATE}/a file", "12345")
    p = Program(shell, "check.sh")
    for i, words in enumerate((["load"], ["memory"], ["disk", "/", "/no/such"], ["process", "no such"],
                               ["file", f"{STATE}/a file"], ["file", "/no/such"], ["nonsense"])):
        send(p, i, *words)
    load, memory, disk, process, file, missing, nonsense = [a for _, a in sorted(answers(p, 7).items())]
    p.close()
    claim(len(load.out.split()) >= 5 and load.status == 0, f"{load}")
    claim([w for w in memory.out.split() if w.endswith(":")] ==
          ["MemTotal:", "MemAvailable:", "SwapTotal:", "SwapFree:"], f"{memory}")
    claim(disk.status == 1 and disk.out.endswith(" /\n") and len(disk.out.split()) == 7 and
          "/no/such" in disk.error, f"{disk}")
    claim(process.out == "0", f"{process}")
    changed, size, now = file.out.split()
    claim(size == "5" and 0 <= int(now) - int(changed) < 60, f"{file}")
    claim(missing.out == "missing" and missing.status == 0, f"{missing}")
    claim("nonsense" in nonsense.why, f"{nonsense}")


def test_processes_are_counted_while_they_live(shell):
    there("cp", "/bin/sleep", f"{STATE}/dozing")
    p = Program(shell, "check.sh")

    def count():
        count.number += 1
        send(p, count.number, "process", "dozing")
        return answers(p, 1)[count.number].out.strip()
    count.number = 10
    send(p, 1, "/bin/sh", "-c", f"{STATE}/dozing 600 >/dev/null 2>&1 & echo $!")
    pid = int(answers(p, 1)[1].out)
    try:
        wait_for("it is seen", lambda: count() == "1")
    finally:
        os.kill(pid, signal.SIGKILL)
    wait_for("it is not seen any more", lambda: count() == "0")
    p.close()


def test_it_leaves_no_dead_ones_behind(shell):
    p = Program(shell, "check.sh")
    for i in range(1, 41):
        send(p, i, "/bin/true")
        answers(p, 1)

    def are_reaped():
        send(p, 99, "load")
        answers(p, 1)
        return len(there("ps", "--ppid", str(p.process.pid), "-o", "pid=").stdout.split()) < 6
    wait_for("its children are reaped", are_reaped)
    p.close()


def test_the_gate_lets_through_what_its_file_says(shell):
    install(shell, "check /bin/echo fine", "check load", "command /bin/echo other", "check disk *")

    def gated(*words):
        return ask(shell, *words, program=Gated)
    claim(gated("/bin/echo", "fine").out == "fine\n", "what is allowed")
    claim(gated("load").status == 0 and gated("disk", "/").status == 0, "figures")
    for words, line in ((["/bin/echo", "other"], "check /bin/echo other"), (["memory"], "check memory"),
                        (["/bin/echo", "a b"], "check /bin/echo 'a b'")):
        why = gated(*words).why
        claim(why == f"this node's {CONF} has no line: {line}", why)
    p = Gated(shell, "check.sh")
    allow("check memory")

    def is_let(number=[0]):
        number[0] += 1
        send(p, number[0], "memory")
        return answers(p, 1)[number[0]].status == 0
    wait_for("the file is read anew", is_let)
    p.close()


if __name__ == "__main__":
    scripts.main(globals())

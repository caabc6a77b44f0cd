#!/usr/bin/env python3
"""What the gate allows, without root. A copy of it uses a temporary folder, and a function that replaces ls names the
owner of its file. tests/actor/test_gate.py runs the gate with real addresses."""
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import HANG_S, TOP, claim, run_cases  # noqa: E402

BOOT = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
GATE = Path("actions/gate").read_text()
OF_ROOT = "-rw-r--r-- 1 0 0"


def run(conf, command, *lines, listed=OF_ROOT, program=GATE):
    """Starts the gate as sshd does, and returns its output."""
    with tempfile.TemporaryDirectory() as folder:
        own = f"gate_conf={folder}/conf\nls() {{ echo {listed}; }}\nsudo() {{ false; }}\n"
        claim("gate_conf=/etc/ephor-gate.conf\n" in program, "the gate names its file in another way")
        gate = Path(folder, "gate")
        gate.write_text(program.replace("gate_conf=/etc/ephor-gate.conf\n", own).replace("/run/ephor", folder))
        gate.chmod(0o700)
        Path(folder, "conf").write_text(conf + "\n")
        return subprocess.run([gate], env={"SSH_ORIGINAL_COMMAND": command, "LC_SENT": "1"}, text=True, check=False,
                              input="".join(f"{line}\n" for line in lines), stdout=subprocess.PIPE,
                              timeout=HANG_S).stdout


def order(conf, words, parameters=0, until=0, listed=OF_ROOT):
    """An allowed order with the default date is late, and so does not run."""
    head = f"1 {BOOT} {until} 1 web 600 {len(words) - parameters} {parameters}"
    return run(conf, "ephor-order-1", head, *words, listed=listed).splitlines()[1:]


def call(conf, part, code):
    """Runs functions of the lease loop behind the gate. The loop itself would change addresses."""
    parts = "".join(Path(TOP, "actions/scripts", name).read_text() for name in ("lists.sh", part))
    return run(conf, "ephor-test", program=f"{GATE[:GATE.index('gate_old=')]}{parts}say() {{ :; }}\n{code}\n")


def test_the_key_starts_only_the_programs_of_the_gate():
    for command, answer in (("", "this key is for Ephor"), ("echo ran", "this key is for Ephor"),
                            ("check", "this key is for Ephor"), ("ephor-copy-1", "refused"),
                            ("echo ran; : ephor-check-1", "ready")):
        output = run("", command)
        claim(output.startswith(answer), (command, output))


def test_a_command_needs_its_line():
    for conf, words, is_allowed in (
            ("command a b", ["a", "b"], True),
            ("wrong '\n\t'command' \"a\"  b # c", ["a", "b"], True),
            ("", ["a"], False),
            ("#command a", ["a"], False),
            ("check a\nroll a", ["a"], False),
            ("command a b", ["a"], False),
            ("command a b", ["b"], False),
            ("command a b", ["a", "b", "c"], False),
            ("command a bc", ["a", "b"], False),
            ("command a b", ["a b"], False),
            ("command 'a b'", ["a b"], True),
            ("command a b", ["a", "*"], False),
            ("command a *", ["a"], True),
            ("command a *", ["a", "b", "c"], True),
            ("command a *", ["ab"], False),
            ("command a *", ["?"], False),
            ("command a '*'", ["a", "b"], False),
            ("command a*", ["ab"], False),
            ("command * b", ["a", "b"], False),
            ("command 'a", ["a"], False),
            ("check command a", ["a"], False)):
        answer = order(conf, words)
        claim(answer[0].split()[0] == ("late" if is_allowed else "refused"), (conf, words, answer))


def test_parameters_count_and_cannot_shorten_a_command():
    for conf, words, parameters, expected in (("command ocf:a:b start x=1", "ocf:a:b start x=1", 1, "late"),
                                              ("command ocf:a:b start x=1", "ocf:a:b start x=2", 1, "refused"),
                                              ("command ocf:a:b start x=1", "ocf:a:b start x=1", 0, "refused"),
                                              ("command a x=1", "a x=1", 1, "refused")):
        answer = order(conf, words.split(), parameters)
        claim(answer[0].split()[0] == expected, (conf, words, answer))


def test_only_root_may_write_the_file():
    for listed in ("-rw-rw-r-- 1 0 0", "-rw-r--rw- 1 0 0", "-rw-r--r-- 1 1000 0", "prw-r--r-- 1 0 0", "; false"):
        claim(order("command *", ["a"], listed=listed)[0].startswith("refused"), listed)


def test_no_word_is_evaluated_and_no_variable_is_passed_on():
    word = "$(echo a) `echo b`; * $PATH"
    for words in (["test", word, "=", word], ["sh", "-c", f'[ ${{#0}} = {len(word)} ] && [ -z "$LC_SENT" ]', word]):
        claim(order("command *", words, until=2**62)[-1] == "exit 0", words)


def test_rolls_and_checks_need_lines_of_their_own():
    for conf, is_allowed in (("roll 'a b'", True), ("roll *", True), ("roll a b", False), ("roll a", False),
                             ("command *\ncheck *", False)):
        answer = run(conf, "ephor-roll-1", f"1 {BOOT} 0 1 c", "a b").splitlines()[1]
        claim(answer.split()[0] == ("absent" if is_allowed else "refused"), (conf, answer))
    for conf, is_allowed in (("check load", True), ("check memory", False), ("command *\nroll *", False)):
        claim(("1=0" in run(conf, "ephor-check-1", "1 600 1", "load")) == is_allowed, conf)


def test_only_addresses_and_ports_of_the_file_are_held():
    code = """named=' 192.0.2.1@eth0 ' opens=192.0.2.1@eth0/1; extends=$opens bare_extends=$opens acquires=$opens
              apply_gate; echo $named $opens $extends $bare_extends $acquires
              allowed_address 192.0.2.1 eth0 && echo ready"""
    for conf, is_allowed in (("address 192.0.2.1 eth0", True), ("address 192.0.2.11 eth0", False), ("", False),
                             ("address 192.0.2.1 eth00", False), ("address 192.0.2.1 *", False),
                             ("address 192.0.2.1 'eth0 more'", False), ("command *", False)):
        claim(len(call(conf, "hold.sh", code).split()) == (6 if is_allowed else 0), conf)
    for conf, is_allowed in (("port 80\nport 443", True), ("port 80\nport 4430", False), ("port 443", False),
                             ("port *", False)):
        claim(bool(call(conf, "ports.sh", "gate_read; are_ports_allowed 80 443 && echo yes")) == is_allowed, conf)


if __name__ == "__main__":
    run_cases(globals())

#!/usr/bin/env python3
"""The gate of a node, run as sshd runs it: what it lets through, and what it does not. In the manner
of test_scripts.py; from the build folder, since the gate is what ephorctl prints."""
import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
import test_scripts as scripts  # noqa: E402
from test_scripts import BOOT, STATE, Program, addresses, claim, needs, uptime, wait_for  # noqa: E402

GATE, CONF = f"{STATE}/gate", f"{STATE}/gate.conf"
USER = 65534
AS_USER = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups"]


def there(*command, **options):
    """In the mount namespace of the test."""
    return subprocess.run(["nsenter", f"--mount={scripts.MOUNTS}", *command], timeout=60,
                          capture_output=True, text=True, check=False, **options)


def write(path, text, mode="644"):
    there("tee", path, input=text)
    there("chmod", mode, path)


def allow(*lines):
    write(CONF, "".join(line + "\n" for line in lines))


def install(shell, *lines):
    """The gate, for this shell, with a file of its own."""
    text = there(os.path.abspath("ephorctl"), "config", "gate", "--program").stdout
    for old, new in (("#!/bin/sh", "#!/usr/bin/env -S " + " ".join(shell)),
                     ("gate_conf=/etc/ephor-gate.conf", f"gate_conf={CONF}")):
        claim(old in text, f"the gate has no {old}")
        text = text.replace(old, new)
    there("chmod", "755", STATE)
    write(GATE, text, "755")
    allow(*lines)


def ask(command, *user):
    """What the gate says to a command of the other side, with nothing more behind it."""
    return there("env", f"SSH_ORIGINAL_COMMAND={command}", *user, "sh", "-c", GATE, input="").stdout


class Gated(Program):
    """One of the programs, asked for as a controller does it."""

    user = []

    def command(self, shell, script):
        name = "ephor-" + script.split(".")[0] + "-1"
        return ["env", f"SSH_ORIGINAL_COMMAND=exec /bin/sh -c 'exit 9' {name}", "LC_SENT=evil",
                *self.user, "sh", "-c", GATE]


def lease(shell):
    return Gated(shell, "lease.sh")


def hold(seq, words="", epoch=1):
    return scripts.hold(seq, epoch, words)


def order(shell, number, *argv, params=0):
    """The last words may be parameters."""
    p = Gated(shell, "order.sh")
    p.send(f"1 {BOOT} {uptime() + 1500} {number} web 50 {len(argv) - params} {params}", *argv)
    lines = list(iter(p.any_line, None))
    p.close()
    return lines


def test_nothing_of_a_command_is_run(shell):
    install(shell, "command *")
    evil = f"touch {STATE}/pwned"
    for command in ("", "id", evil, f"{evil}; /bin/sh", f"$({evil})", f"`{evil}`", "internal-sftp",
                    "/usr/lib/openssh/sftp-server", "scp -t /", "check", "ephor", f"{GATE} check",
                    f"ephor-lease-1\n{evil}", "ephor-lease-1 -c id"):
        claim(ask(command) == "this key is for Ephor, and for nothing else\n", f"'{command}'")
    for command in (f"{evil}; ephor-lease-1", f"{evil} | ephor-lease-1", "ephor-lease-1"):
        claim(ask(command) == "", f"'{command}' is more than the program's name")
    p = lease(shell)  # it is the program all the same
    p.send("clock")
    p.line("clock")
    p.close()
    claim("pwned" not in there("ls", STATE).stdout, "a command was run")


def test_a_program_on_standard_input_is_passed_over(shell):
    """So it comes to a server that takes no long commands."""
    install(shell, "command true")
    short = "exec /bin/sh -c 'n=x; while IFS= read -r l; do p=$p$l$n; done; eval \"$p\"' ephor-order-1"
    said = there("env", f"SSH_ORIGINAL_COMMAND={short}", "sh", "-c", GATE,
                 input=f"touch {STATE}/pwned\n.\n1 {BOOT} {uptime() + 1500} 5 web 50 1\ntrue\n").stdout
    claim(said.startswith("ready ") and said.endswith("exit 0\n"), said)
    claim(there("ls", STATE + "/pwned").returncode != 0, "what was sent has been run")


def test_a_monitored_node_is_only_watched(shell):
    def watch():
        return there("env", "SSH_ORIGINAL_COMMAND=exec /bin/sh -c 'x' ephor-watch-1 # ephor-lease-1", "sh", "-c", GATE,
                     input="cluster aa11 lab\nserve c1 1\nclock\nhold 1\n").stdout
    install(shell)
    said = watch()
    claim(re.fullmatch(rf"thawed\nready \d+ {BOOT} 0\nclock \d+ {BOOT} 0\nerror unknown line\n", said), said)
    write(f"{STATE}/freeze", "repairs")
    claim(watch().startswith("frozen repairs\nready "), "the freeze is not reported")
    lease(shell).close()
    claim(watch().startswith("led\n"), "the lease loop is not remembered")


def test_a_newer_controller_is_told_what_to_do(shell):
    install(shell)
    for name, answer in (("ephor-lease-2", "error "), ("ephor-order-2", "refused ")):
        text = ask(f"exec /bin/sh -c 'x' {name}")
        claim(text.startswith(answer) and "gate is older than the controller" in text and
              len(text) < len(answer) + 120, text)


def test_a_standby_acquires_by_the_newest_file(shell):
    install(shell, "address 10.9.0.100 eth0")
    p = lease(shell)
    p.send(hold(1))
    p.holds(1)
    allow()
    p.send(hold(2, "+10.9.0.100@eth0"))
    p.holds(2)
    p.close()


def test_only_addresses_of_the_file_are_held(shell):
    install(shell, "address 10.9.0.100 eth0", "address fd00::5 eth0", "address 10.9.0.7 eth9")
    p = lease(shell)
    p.send(hold(1, "+10.9.0.100@eth0 +fd00::5@eth0 +10.9.0.7@eth0 +x@y@z "
                f"^10.9.0.8@eth0/{uptime() + 1500}"))
    claim(p.any_line() == "error malformed address +x@y@z", "a malformed word is not rejected")
    for word, line in (("10.9.0.7@eth0", "address 10.9.0.7 eth0"), ("10.9.0.8@eth0", "address 10.9.0.8 eth0")):
        answer = p.any_line()
        claim(answer == f"forbidden 1 {word} this node's {CONF} has no line: {line}", answer)
    p.holds(1, "10.9.0.100@eth0", "fd00::5@eth0")
    claim("10.9.0.7" not in addresses() and "10.9.0.8" not in addresses(), addresses())
    allow("address fd00::5 eth0")  # a node's root takes one back

    def is_gone():
        p.send(hold(2, "=10.9.0.100@eth0 =fd00::5@eth0"))
        return p.line("held 2").split()[5:] == ["fd00::5@eth0"]
    wait_for("what may not be held any more goes", is_gone)
    claim("10.9.0.100" not in addresses(), "it is there, although it is not held")
    there("rm", CONF)
    p.send(hold(3))
    p.holds(3)  # to let go is always possible
    claim("fd00::5" not in addresses(), addresses())
    p.close()


def test_only_commands_of_the_file_are_run(shell):
    install(shell, "# what Ephor may do", "", "  command printf <%s>\\n 'two  words' \"it's\" '*' ''#a",
            "command\techo  one *  # and more", "command sh -c 'echo $LC_SENT-$HOME'")
    run = [("printf", "<%s>\\n", "two  words", "it's", "*", "#a"), ("echo", "one"),
           ("echo", "one", "two three", "*"), ("sh", "-c", "echo $LC_SENT-$HOME")]
    said = [["| <two  words>", "| <it's>", "| <*>", "| <#a>"], ["| one"], ["| one two three *"],
            [f"| -{os.environ.get('HOME', '')}"]]
    for number, (argv, lines) in enumerate(zip(run, said), 1):
        got = order(shell, number, *argv)
        claim(got == lines + ["exit 0"], f"{argv}: {got}")
    for argv, line in ((("echo",), "echo"), (("echo", "one two"), "echo 'one two'"),
                       (("printf", "<%s>\\n", "two  words", "it's", "x", "#a"),
                        "printf <%s>\\n 'two  words' 'it'\"'\"'s' x '#a'"),
                       (("printf", "<%s>\\n", "two  words", "it's", "*", "#a", "b"),
                        "printf <%s>\\n 'two  words' 'it'\"'\"'s' '*' '#a' b"),
                       (("sh", "-c", "echo $LC_SENT-$HOME", "x"),
                        "sh -c 'echo $LC_SENT-$HOME' x"),
                       (("", "echo", "one"), "'' echo one"), ((), "")):
        got = order(shell, 9, *argv)
        claim(got == [f"refused this node's {CONF} has no line: command {line}".rstrip()], f"{got}")
        if argv:  # and that line is the one
            allow(f"command {line}")
            claim(order(shell, 9, *argv)[0][:7] != "refused", f"it is not taken as it was said: {line}")
            there("sh", "-c", f"rm {STATE}/order.web")
            allow("command echo one *")


def test_a_command_cannot_be_cut_short(shell):
    """Its last words are no parameters, and an agent's parameters are no words, because one says so."""
    clean, agent = ("echo", "clean", "only=this"), ("ocf:heartbeat:web", "start", "only=this")
    install(shell, "command echo clean only=this", "command ocf:heartbeat:web start only=this")
    claim(order(shell, 1, *clean) == ["| clean only=this", "exit 0"], "it is not allowed at all")
    for argv, params in ((clean, 1), (clean, 2), (agent, 0), (agent, 2)):
        got = order(shell, 2, *argv, params=params)
        claim("refused only a resource agent has parameters" in got[0], f"{argv}, {params}: {got}")
    got = order(shell, 3, *agent, params=1)  # there is no such agent, but it was looked for
    claim("there is no resource agent ocf:heartbeat:web" in got[-2] and got[-1] == "exit 5", f"{got}")


def install_agent(text):
    """As ocf:heartbeat:web. False: there is no folder for it on this machine."""
    there("mount", "-t", "tmpfs", "tmpfs", "/usr/lib/ocf")
    if there("mountpoint", "-q", "/usr/lib/ocf").returncode != 0:
        return False
    there("mkdir", "-p", "/usr/lib/ocf/resource.d/heartbeat")
    write("/usr/lib/ocf/resource.d/heartbeat/web", f"#!/bin/sh\n{text}\n", "755")
    return True


def test_agents_get_what_they_need(shell):
    if not install_agent("""echo "$1 $OCF_RESOURCE_INSTANCE $OCF_RESKEY_port $OCF_RESKEY_CRM_meta_timeout"
[ $1 != stop ] || { echo ocf-exit-reason:it does not want to; echo more; exit 1; }"""):
        return
    install(shell, "command *")
    got = order(shell, 1, "ocf:heartbeat:web", "start", "port=8 0", params=1)
    claim(got == ["| start web 8 0 50000", "exit 0"], f"{got}")
    got = order(shell, 2, "ocf:heartbeat:web", "restart-promoted", "port=80", params=1)
    claim(got[-2:] == ["| it does not want to", "exit 1"], f"the reason is not the last word: {got}")
    write("/usr/lib/ocf/resource.d/heartbeat/web", "#!/bin/sh\necho $1\n", "755")
    for number, verb, done in ((3, "restart", "stop start"),
                               (4, "restart-promoted", "demote stop start promote"), (5, "demote", "demote")):
        got = order(shell, number, "ocf:heartbeat:web", verb)
        claim(got == [f"| {word}" for word in done.split()] + ["exit 0"], f"{verb}: {got}")


def test_agents_hear_that_one_member_leads(shell):
    """When they promote or demote it, and always if that is among their parameters."""
    if not install_agent('echo "$OCF_RESKEY_CRM_meta_promotable $OCF_RESKEY_CRM_meta_master_max"'):
        return
    install(shell, "command *")
    for number, verb, said in ((1, "promote", "true 1"), (2, "demote", "true 1"), (3, "start", " ")):
        got = order(shell, number, "ocf:heartbeat:web", verb)
        claim(got == [f"| {said}", "exit 0"], f"{verb}: {got}")
    got = order(shell, 4, "ocf:heartbeat:web", "start", "CRM_meta_master_max=1", params=1)
    claim(got == ["|  1", "exit 0"], f"{got}")


def test_the_file_has_to_be_roots_alone(shell):
    install(shell, "command true")
    claim(order(shell, 1, "true") == ["exit 0"], "it is not allowed at all")
    for change in (("chmod", "666", CONF), ("chmod", "664", CONF), ("chown", str(USER), CONF)):
        allow("command true")
        there(*change)
        got = order(shell, 2, "true")
        claim(got == [f"refused this node's {CONF} must belong to root, and be writable by nobody else"],
              f"{change}: {got}")
    there("rm", CONF)
    claim("is missing" in order(shell, 2, "true")[0], "one that is missing allows something")


def test_a_bad_line_is_told_with_its_number(shell):
    for line, why in (("adress 10.9.0.1 eth0", "write 'address"), ("address 10.9.0.1/32 eth0", "write"),
                      ("address 10.9.0.1", "write"), ("address 10.9.0.1 eth0 eth1", "write"),
                      ("address 10.9.0.1 *", "write"), ("command", "write"), ("*", "write"),
                      ("command echo 'one", "quote"), ("command echo * two", "last word"), ("port 80 443", "port NUMBER")):
        install(shell, "# comment", line, "command true")
        told = f"this node's {CONF} is wrong in line 2: "
        got = ask("ephor-lease-1")
        claim(got.startswith("error " + told) and why in got and len(got) < 127, f"{line}: {got}")
        got = order(shell, 1, "false")[0]
        claim("has no line: command false; it is wrong in line 2: " in got and why in got, got)
        claim("line 2" in there(GATE, "check").stdout, "the check does not find it")
        claim(order(shell, 2, "true") == ["exit 0"], "the lines around it do not count")
        there("sh", "-c", f"rm {STATE}/order.web")
    allow("command true")
    done = there(GATE, "check")
    claim(done.returncode == 0 and done.stdout == f"{CONF} is right\n", f"{done}")


def test_a_newer_session_ends_the_older_behind_the_gate(shell):
    install(shell)
    first, second = lease(shell), lease(shell)
    claim(first.any_line() in (None, "Terminated"), "the older session goes on")
    for p in (first, second):
        p.close()


def test_another_user_gets_through_by_sudo(shell):
    """With one line for sudo; without it, the gate does what that user can."""
    if not needs.have("sudo"):
        return
    install(shell, "command id -u", "address 10.9.0.100 eth0")
    there("mount", "-t", "tmpfs", "tmpfs", "/tmp")  # where that user's folder is
    try:
        Gated.user = AS_USER
        claim(order(shell, 1, "id", "-u") == [f"| {USER}", "exit 0"], "without sudo")
        write(f"{STATE}/sudoers", "Defaults env_reset\nDefaults use_pty\n"  # as Debian has it
              f"nobody ALL = (root) NOPASSWD: {GATE}\n", "440")
        there("mount", "--bind", f"{STATE}/sudoers", "/etc/sudoers")
        claim(order(shell, 2, "id", "-u") == ["| 0", "exit 0"], "with sudo")
        claim(order(shell, 3, "id")[0].startswith("refused "), "the file does not count")
        p = lease(shell)
        p.send(hold(1, "+10.9.0.100@eth0"))
        p.holds(1, "10.9.0.100@eth0")
        p.close()
    finally:
        Gated.user = []


if __name__ == "__main__":
    scripts.main(globals())

#!/usr/bin/env python3
"""The program that is asked whether services could be taken over, ready.sh, by itself and behind the
gate. In the manner of test_scripts.py."""
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
import test_gate as gate  # noqa: E402
import test_scripts as scripts  # noqa: E402
from test_gate import AS_USER, CONF, allow, install, install_agent, there, write  # noqa: E402
from test_scripts import STATE, Program, addresses, claim, hold, needs  # noqa: E402

LOCAL = "/usr/local/sbin"  # where a program is found first


class AsUser(Program):
    """As an ordinary user of the node."""

    def command(self, shell, script):
        return [*AS_USER, *super().command(shell, script)]


def asks(*things):
    """The lines for one service: an address is a string, a command a list of words."""
    lines = []
    for thing in things:
        lines += [f"address {thing}"] if isinstance(thing, str) else [f"command {len(thing)}", *thing]
    return [*lines, "end"]


def ask(shell, *things, program=Program):
    p = program(shell, "ready.sh")
    p.send(*asks(*things))
    answer = p.any_line()
    p.close()
    claim(p.any_line() is None, "it says more than it was asked")
    return answer


def test_programs_have_to_be_there(shell):
    write(f"{STATE}/plain", "#!/bin/sh\n")
    for words, answer in ((["true"], "ready"), (["/bin/sh", "-c", "exit 1"], "ready"), ([], "ready"),
                          (["nosuch", "x"], "unready there is no program nosuch"),
                          (["/no/such"], "unready there is no program /no/such"),
                          (["alias"], "unready there is no program alias"),  # the shell's own
                          (["/etc"], "unready root may not run /etc"),
                          ([f"{STATE}/plain"], f"unready root may not run {STATE}/plain")):
        got = ask(shell, words)
        claim(got == answer, f"{words}: {got}")


def test_nothing_is_run(shell):
    evil = f"touch {STATE}/pwned"
    for words in (["touch", f"{STATE}/pwned"], [evil], [f"$({evil})"], [f"`{evil}`"], [f"; {evil}"],
                  ["sudo", "touch", f"{STATE}/pwned"], ["sudo", "-u", f"$({evil})", "true"],
                  ["systemctl", "start", f"$({evil})"], [f"ocf:x:$({evil})", "start"]):
        ask(shell, words)
    ask(shell, f"$({evil}) eth0", f"10.9.0.1 $({evil})")
    claim("pwned" not in there("ls", STATE).stdout, "a command was run")


def test_one_service_after_the_other(shell):
    p = Program(shell, "ready.sh")
    p.send(*asks(["true"], ["nosuch"], ["other"]), *asks(["true"]), *asks())
    for answer in ("unready there is no program nosuch", "ready", "ready"):
        got = p.any_line()
        claim(got == answer, f"{got}, and not {answer}")
    p.close()


def test_guest_agents_are_detected(shell):
    scripts.here("ip", "route", "add", "local", "10.7.0.0/28", "dev", "eth0", "proto", "66")
    scripts.here("ip", "route", "add", "local", "fd07::5", "dev", "eth0")
    for address, answer in (("10.7.0.5", "unready Google's guest agent adds 10.7.0.5"), ("10.7.0.50", "ready"),
                            ("fd07::5", "unready a local route accepts fd07::5"), ("10.9.0.100", "ready")):
        got = ask(shell, f"{address} eth0")
        claim(got.startswith(answer), f"{address}: {got}")
    drop_ins = "systemd/network/70-eth0.network.d"
    scripts.run_there(f"mount -t tmpfs tmpfs /run && install -D /dev/null /run/{drop_ins}/eni.conf")
    claim("ec2-net-utils would add" in ask(shell, "10.9.0.100 eth0"), "a secondary address")
    claim(ask(shell, "10.6.0.1 eth0", "fd00::5 eth0") == "ready", "an address that only a route can lead to")
    scripts.run_there("cp /etc/passwd /run && mount -t tmpfs tmpfs /etc && cp /run/passwd /etc")
    scripts.run_there(f"install -D /dev/null /etc/{drop_ins}/ec2net_alias.conf")
    claim(ask(shell, "10.9.0.100 eth0") == "ready", "the advice does not help")


def test_addresses_of_others_are_told(shell):
    free = ["10.9.0.100 eth0", "fd00::5 eth0"]
    claim(ask(shell, *free) == "ready", "an address that is free")
    claim(ask(shell, "10.9.0.100 eth7") == "unready there is no interface eth7", "no interface")
    for words in (["link", "add", "docker0", "type", "veth", "peer", "name", "docker1"], ["addr", "add", "fe80::1/64", "dev", "docker0"]):
        scripts.subprocess.run(["ip", "-n", scripts.NS, *words], check=True)
    claim(ask(shell, "fe80::1 eth0") == "ready", "an address of another link")
    lease = Program(shell, "lease.sh")
    lease.send(hold(1, 1, "+10.9.0.100@eth0 +fd00::5@eth0"))
    lease.holds(1, "10.9.0.100@eth0", "fd00::5@eth0")
    claim(ask(shell, *free) == "ready", "an address that Ephor has put there")
    lease.send(hold(2, 1))
    lease.holds(2)
    lease.close()
    for address in ("10.9.0.100/24", "fd00::5/64"):
        scripts.subprocess.run(["ip", "-n", scripts.NS, "addr", "add", address, "dev", "eth0"],
                               check=True)
        own = address.split("/", maxsplit=1)[0]
        got = ask(shell, f"{own} eth0")
        claim(got == f"unready {own} is there, and Ephor did not put it there", got)
        claim(own in addresses(), "it was changed")


def warnings(shell, address, words, program=Program):
    p = program(shell, "ready.sh")
    p.send(f"address {address}", f"end {words}")
    lines = []
    while (line := p.any_line()) != "ready":
        claim(line and not line.startswith("unready"), f"{address}: {lines}, {line}")
        lines.append(line)
    p.close()
    return " / ".join(lines)


STRICT = "echo 1 >/proc/sys/net/ipv4/conf/lan/rp_filter"
ROUTES = (  # the address, the setup, and whether replies can leave
    ("10.5.1.9", "true", False),
    ("10.5.1.9", "ip addr add 10.5.0.1/23 dev lan", True),
    ("10.5.2.9", "ip addr add 10.5.0.1/23 dev lan", False),
    ("10.5.1.9", "ip route add 10.5.1.0/24 dev lan table 7", True),
    ("10.5.1.9", "ip route add blackhole 10.5.1.0/24 table 8", False),
    ("10.5.1.9", f"{STRICT}; ip route add 10.3.0.0/16 via 10.4.0.1 dev lan onlink", True),
    ("10.5.1.9", "ip route add default dev wan", True),
    ("10.5.1.9", f"{STRICT}; ip route add default dev wan", False),
    ("10.5.1.9", "ip link set lan arp off", True),
    ("fd05:0:0:1::9", "ip route add default dev lan", False),
    ("fd05:0:0:1::9", "ip route add fd05::/63 dev lan", True),
    ("fd05::2:a:b:c:9", "ip route add fd05::/63 dev lan", False),
    ("fd05::9", "ip route add fd05::9/128 dev lan", False),
    ("fd05::9", f"{STRICT}; ip route add default via fe80::1 dev wan", True),
    ("fe80::9", "true", True),
)


def test_a_missing_route_back_is_a_warning(shell):
    for address, setup, has_route in ROUTES:
        scripts.here("sh", "-ec", "ip link add lan type veth peer name wan; ip link set lan up; ip link set wan up; "
                     f"for d in all lan; do echo 0 >/proc/sys/net/ipv4/conf/$d/rp_filter; done; {setup}")
        got = warnings(shell, f"{address} lan", "routes")
        claim(got == "" if has_route else got.startswith(f"warn replies from {address}"), f"{address}, {setup}: {got}")
        scripts.here("ip", "link", "del", "lan")
    for address, words in (("10.5.1.9 lo", "routes"), ("10.5.1.9 eth0", "binds"), ("10.5.1.9 eth0", "commands routes")):
        claim(warnings(shell, address, words) == "", f"{address}, {words}")
    scripts.here("ip", "addr", "add", "10.5.1.9/32", "dev", "eth0", "label", "eth0:ephor")
    install(shell, "address 10.5.1.9 eth0")
    claim("no route" in warnings(shell, "10.5.1.9 eth0", "commands routes", gate.Gated), "on the holder")


LISTENER = """import socket, sys
s = socket.socket(socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET)
s.setsockopt(socket.SOL_IP, 15, int(sys.argv[2]))  # IP_FREEBIND
s.bind((sys.argv[1], 80))
s.listen()
print(flush=True)
sys.stdin.read()
"""


def test_a_server_that_needs_nonlocal_bind_is_a_warning(shell):
    def expect(words, wanted):
        got = warnings(shell, f"{address} eth0", words)
        claim(got.split(" port ", maxsplit=1)[0] == wanted, f"{address}, {words}: {got}")

    for address, version, is_free in (("10.9.0.100", 4, False), ("fd00::5", 6, False), ("10.9.0.100", 4, True)):
        setting, other = f"/proc/sys/net/ipv{version}/ip_nonlocal_bind", f"binds 80={address}"
        bound = "" if is_free else f"bound 80={address}"
        expect("binds", "")
        expect(other, f"hint another member binds to {address}")
        scripts.here("sh", "-c", f"echo 1 >{setting}")
        expect(other, "")
        with subprocess.Popen(["ip", "netns", "exec", scripts.NS, sys.executable, "-c", LISTENER, address, str(int(is_free))],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as listener:
            listener.stdout.readline()
            expect(other, bound)
            scripts.here("sh", "-c", f"echo 0 >{setting}")
            expect(other, bound and f"{bound} / warn a server is bound to {address}")
            expect("commands binds", bound)
            expect("commands routes", "")


def test_an_outdated_script_is_named(shell):
    def answer(*words, end):
        p = Program(shell, "ready.sh")
        p.send(f"command {len(words)}", *words, end)
        line = p.any_line()
        p.close()
        return line

    top, path = Path(__file__).resolve().parents[2], f"{STATE}/db"
    current = int((top / "actions/channel.h").read_text().split('SCRIPTS_REVISION "')[1].split('"')[0])
    for name in ("postgres", "mysql", "redis"):
        text = (top / "etc/databases" / name).read_text()
        for content, revision, wanted in ((text, current, "ready"), (text, current + 1, f"outdated {path}"),
                                          (text.replace("# Revision", "#"), current, f"outdated {path}")):
            write(path, content, "755")
            got = answer("/usr/bin/env", path, "promote", end=f"end revision:{revision} commands")
            claim(got == wanted, f"{name}, revision {revision}: {got}")
    claim(answer(path, end="end commands") == "ready", "an earlier leader does not ask")
    write(path, "#!/bin/sh\n", "755")
    claim(answer(path, end=f"end revision:{current}") == "ready", "the user's own script has no revision")


def test_many_services_start_no_more_programs_than_one(shell):
    def programs(count):
        p = Program(shell, "ready.sh")
        for i in range(count):
            p.send(f"address 10.9.0.{i + 100} eth0", "end routes binds")
            claim(p.any_line() == "ready", f"service {i}")
        with open(f"/proc/{p.process.pid}/stat", encoding="ascii") as file:
            faults = int(file.read().rsplit(")", 1)[1].split()[8])  # of the children that have ended
        p.close()
        return faults
    one, many = programs(1), programs(100)
    claim(0 < many < 2 * one, f"{one} page faults of programs for one, {many} for a hundred")


def test_addresses_of_ours_are_known_on_any_interface(shell):
    """The longer its name, the shorter our mark."""
    old = "eth0"
    for name in ("lan0", "lan0.12345", "lan0.1234567", "lan0.123456789"):
        for words in (["down"], ["name", name], ["up"]):
            scripts.subprocess.run(["ip", "-n", scripts.NS, "link", "set", old, *words], check=True)
            old = name if words[0] == "name" else old
        lease = Program(shell, "lease.sh")
        lease.send(hold(1, 1, f"+10.9.0.100@{name}"))
        lease.holds(1, f"10.9.0.100@{name}")
        got = ask(shell, f"10.9.0.100 {name}")
        claim(got == "ready", f"{name}: {got}")
        lease.send(hold(2, 1))
        lease.holds(2)
        lease.close()


def test_units_have_to_be_startable(shell):
    there("mount", "-t", "tmpfs", "tmpfs", LOCAL)
    write(f"{LOCAL}/systemctl", f"""#!/bin/sh
echo "$1" >>{STATE}/verbs
case $5 in
web) echo LoadState=loaded ;;
hidden) echo LoadState=masked ;;
broken) echo LoadState=bad-setting ;;
mute) echo "Failed to connect to bus"; exit 1 ;;
*) echo LoadState=not-found ;;
esac
""", "755")
    for words, answer in ((["start", "web"], "ready"), (["-q", "restart", "web", "hidden"], "masked"),
                          (["stop", "nosuch"], "there is no unit nosuch"),
                          (["start", "broken"], "cannot be loaded: bad-setting"),
                          (["start", "mute"], "does not tell of mute: Failed to connect"),
                          (["--user", "start", "nosuch"], "ready"), (["start", "web*"], "ready"),
                          (["daemon-reload"], "ready"), (["set-property", "web", "x=y"], "ready")):
        got = ask(shell, ["systemctl", *words])
        claim(answer in got and ("unready" in got) == (answer != "ready"), f"{words}: {got}")
    claim(set(there("cat", f"{STATE}/verbs").stdout.split()) == {"show"}, "it does more than to ask")


def test_agents_have_to_be_there(shell):
    got = ask(shell, ["ocf:heartbeat:nosuch", "start", "port=80"])
    claim(got.startswith("unready there is no resource agent ocf:heartbeat:nosuch"), got)
    if not install_agent('[ $1 = validate-all ] && echo "ocf-exit-reason:no $OCF_RESKEY_what" && exit $OCF_RESKEY_code'):
        return
    claim(ask(shell, ["ocf:heartbeat:web", "start", "code=5"]) == "ready", "it is there")
    for code, answer in ((0, "ready"), (2, "ready"), (5, "unready not installed: no disk 1"),
                         (6, "unready not configured: no disk 1")):
        got = ask(shell, ["ocf:heartbeat:web", "validate-all", f"code={code}", "what=disk 1"])
        claim(got == answer, f"{code}: {got}")
    install(shell, "command ocf:heartbeat:web start code=5")
    for code, answer in ((5, "unready not installed: no "), (6, "unready this node's")):
        got = ask(shell, ["ocf:heartbeat:web", "validate-all", f"code={code}"], program=gate.Gated)
        claim(got.startswith(answer), f"behind the gate, {code}: {got}")


def test_sudo_has_to_allow_it(shell):
    if not needs.have("sudo"):
        return
    write(f"{STATE}/sudoers", "nobody ALL = (root) NOPASSWD: /usr/bin/id -u\n", "440")
    there("mount", "--bind", f"{STATE}/sudoers", "/etc/sudoers")
    for words, answer in ((["sudo", "id", "-u"], "ready"), (["/usr/bin/sudo", "-n", "id", "-u"], "ready"),
                          (["sudo", "-u", "root", "id", "-u"], "ready"),
                          (["sudo", "id"], "unready sudo does not let nobody run id"),
                          (["sudo", "-u", "daemon", "id", "-u"],
                           "unready sudo does not let nobody run id -u"),
                          (["id"], "ready")):
        got = ask(shell, words, program=AsUser)
        claim(got == answer, f"{words}: {got}")


def test_what_the_gate_forbids_is_not_ready(shell):
    install(shell, "address 10.9.0.100 eth0", "command true x", "command nosuch")
    good = ("10.9.0.100 eth0", ["true", "x"])
    claim(ask(shell, *good, program=gate.Gated) == "ready", "what is allowed")
    for thing, line in (("10.9.0.7 eth0", "address 10.9.0.7 eth0"), (["true"], "command true")):
        got = ask(shell, *good, thing, program=gate.Gated)
        claim(got == f"unready this node's {CONF} has no line: {line}", got)
    got = ask(shell, ["nosuch"], program=gate.Gated)
    claim(got == "unready there is no program nosuch", got)
    allow("command true x")
    claim("has no line: address" in ask(shell, *good, program=gate.Gated), "the file is read anew")


if __name__ == "__main__":
    scripts.main(globals())

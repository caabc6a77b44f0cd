#!/usr/bin/env python3
"""Role leases on a node: order.sh, the lease session and the warden, with a real kernel. See test_scripts.py; run it
from the build directory."""
import contextlib
import itertools
import os
import pathlib
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
import test_gate as gate  # noqa: E402
import test_kernel_guard as kernel  # noqa: E402
import test_scripts as scripts  # noqa: E402
from harness import stays  # noqa: E402
from test_gate import there  # noqa: E402
from test_kernel_guard import run  # noqa: E402
from test_scripts import BOOT, NS, STATE, Program, claim, guarded, hold, run_there, uptime, wait_for  # noqa: E402

SH, NODE = ["/bin/sh"], [os.path.abspath("ephor-node")]
INSTALLED = "/usr/local/lib/ephor/ephor-node"
MARKER, OTHER = "127.64.0.1", "127.64.0.2"
NAME = f"{MARKER}@lo"
STOP = ("sh", "-c", f"echo stop >>{STATE}/log")
PORT = 5432
numbers = itertools.count(100)


def begin_order(*argv, kind="", number=None, epoch=1, key="db", timeout=600, params=0, program=Program, shell=SH):
    p = program(shell, "order.sh")
    claim(p.ready.endswith(",roles cluster"), p.ready)
    p.send(f"{epoch} {BOOT} {uptime() + 30000} {number or next(numbers)} {key} {timeout} {len(argv) - params} {params} "
           f"ab {kind}", *argv)
    return p


def order(*argv, expect="exit 0", **options):
    p = begin_order(*argv, **options)
    lines = list(iter(p.any_line, None))
    p.close()
    claim(expect in lines[-1] and all(line.startswith("| ") for line in lines[:-1]), f"{argv} {options}: {lines}")


def arm(*argv, marker=MARKER, ports=PORT, grace=1000, watchdog="-", **options):
    order(*(argv or STOP), kind=f"arm {marker} {ports} {grace} {watchdog}", **options)


def end(**options):
    order("true", kind="ends", **options)


def grant(p=None, names=(NAME,)):
    p = p or Program(NODE, "lease.sh")
    p.send(guarded(1, 1, " ".join("^" + name for name in names)))
    p.holds(1, *names)
    return p


def release(p, more=""):
    p.send(hold(2, 1, f"-{NAME} {more}"))
    p.line("held 2")


def log():
    return there("cat", f"{STATE}/log").stdout.splitlines()


def has_state(state, key="db"):
    return there("test", "-e", f"{STATE}/roles/{key}.{state}").returncode == 0


def await_state(state, key="db"):
    wait_for(f"{key} is {state}", lambda: has_state(state, key))


def wardens():
    found = []
    for pid in subprocess.check_output(["ip", "netns", "pids", NS], text=True).split():
        with contextlib.suppress(OSError):
            if pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().endswith(b"\0--warden\0"):
                found.append(int(pid))
    return found


def replace_warden(number=signal.SIGKILL):
    old = wait_for("a warden runs", wardens)[0]
    os.kill(old, number)
    wait_for("another warden runs", lambda: set(wardens()) - {old})


def is_open(port=PORT):
    with kernel.socket_in(NS) as server:
        server.setsockopt(kernel.socket.SOL_SOCKET, kernel.socket.SO_REUSEADDR, 1)
        server.bind(("", port))
        server.listen()
        return bool(kernel.connect(NS, "127.0.0.1", port, server))


def has_table():
    return "ephor1-roles" in run("nft list tables")


def await_no_role():
    wait_for("the warden has exited", lambda: not wardens())
    claim(is_open() and not has_table(), "its rules are left")


# ---------------------------------------------------------------- expiry

def test_an_expired_role_stays_closed_until_a_stop_ends_it(_):
    p = grant()
    for shell in (SH, *([["busybox", "sh"]] if scripts.needs.have("busybox") else [])):
        words = ("two  words", "it's $(id) \\n", "", "*", "größe")
        show = f'printf "%s\\n" "$@" $(umask; nice; cat /proc/self/oom_score_adj) >{STATE}/log'
        arm(shell=shell)
        arm("sh", "-c", show, "sh", *words, shell=shell)
        claim(is_open() and not log(), "arming has harmed the service")
        scripts.hold_briefly(p, 3, "~", NAME)
        await_state("stopped")
        claim(log() == [*words, "0022", "0", "0"], log())
        grant(p)
        arm(expect="expired", shell=shell)
        order("true", expect="refused the role has expired", shell=shell)
        order("true", kind="repair", expect="refused the role has expired", shell=shell)
        order("false", kind="ends", expect="exit 1", shell=shell)
        claim(not is_open(), "the port is open again")
        end(shell=shell)
        claim(is_open(), "the stop was confirmed while the port was closed")
        order("rm", f"{STATE}/log", shell=shell)
        await_no_role()


def test_the_kernel_alone_closes_every_way_to_the_ports(_):
    servers = {**kernel.add_container(), PORT: kernel.listen(NS, PORT)}
    ways = [(NS, "127.0.0.1", PORT), *itertools.product((NS, kernel.PEER), ("10.9.0.1", "fd00::1"), (81, PORT))]
    p = grant()
    arm(ports=f"81,{PORT}")
    connections = [kernel.connect(*way, servers[way[2]]) for way in ways]
    claim(all(connections) and kernel.count_arrivals(connections) == 2 * len(ways), "the primary does not serve")
    os.kill(wardens()[0], signal.SIGSTOP)
    scripts.hold_briefly(p, 3, "~", NAME)
    scripts.kill_all()
    wait_for("the ports close", lambda: "expires" not in run("nft list set inet ephor1-roles open"))
    claim(kernel.count_arrivals([both[::-1] for both in connections]) == 0, "an open connection goes on")
    claim(not any(kernel.connect(*way, servers[way[2]], kernel.SILENCE_S) for way in ways), "a client gets through")
    end()
    claim(all(kernel.connect(*way, servers[way[2]]) for way in ways), "the ports stay closed after the stop")


def test_a_warden_that_has_missed_a_lapse_still_stops_the_service(_):
    p = grant()
    arm()
    os.kill(wardens()[0], signal.SIGSTOP)
    release(p)
    claim(not is_open(), "the release was confirmed while the port was open")
    grant(p)
    replace_warden()
    await_state("stopped")
    claim(log() == ["stop"] and not is_open(), log())


def test_a_stop_that_hangs_or_fails_is_repeated(_):
    p = grant()
    arm("sh", "-c", f"{STOP[2]}; case $(wc -l <{STATE}/log) in 1) trap '' TERM; sleep 600 ;; 2) exit 7 ;; esac",
        timeout=1)
    release(p)
    await_state("stopped")
    claim(len(log()) >= 3, log())


def test_a_promotion_in_flight_is_followed_by_another_stop(_):
    p = grant()
    run_there(f"mkfifo {STATE}/go")
    promotion = begin_order("sh", "-c", f"cd {STATE}; echo begun >log; cat go; echo promoted >>log")
    wait_for("the promotion has begun", log)
    arm()
    release(p)
    wait_for("the service is stopped meanwhile", lambda: "stop" in log())
    run_there(f"echo >{STATE}/go")
    promotion.line("exit 0")
    await_state("stopped")
    claim(log()[-1] == "stop", log())


def test_an_agent_gets_its_parameters(_):
    p = grant()
    run_there("mount -t tmpfs tmpfs /usr/lib/ocf; mkdir -p /usr/lib/ocf/resource.d/test")
    arm("ocf:test:db", "stop", expect="refused there is no resource agent")
    gate.write("/usr/lib/ocf/resource.d/test/db", f'#!/bin/sh\necho "$1 $OCF_RESKEY_a" >{STATE}/log; exit 7\n', "755")
    arm("ocf:test:db", "stop", "a=it's $HOME", params=1)
    release(p)
    await_state("stopped")
    claim(log() == ["stop it's $HOME"], log())
    order("ocf:test:db", "stop", kind="ends", expect="exit 7")
    await_no_role()


def test_a_full_disk_or_a_freeze_prevents_no_stop(_):
    p = grant()
    order("true")
    arm()
    run_there(f"mount -o remount,size=256k {STATE}; cd {STATE}; echo full >log; ! cat /dev/zero >ballast 2>/dev/null")
    arm("false", expect="refused cannot write")
    run_there(f"touch {STATE}/freeze")
    replace_warden()
    release(p)
    await_state("stopped")
    run_there(f"rm {STATE}/freeze")
    end()
    await_no_role()


# ---------------------------------------------------------------- no harm

def test_killed_programs_and_other_roles_interrupt_no_client(_):
    p = grant(names=(NAME, f"{OTHER}@lo"))
    arm()
    client, server = kernel.connect(NS, "127.0.0.1", PORT, kernel.listen(NS, PORT))
    client.setblocking(True)
    server.setblocking(True)
    echo = 'echo; while read -r _; do echo; done'
    ends = [subprocess.Popen(["ip", "netns", "exec", NS, "sh", "-c", echo], stdin=each, stdout=each)
            for each in (client, server)]
    for number in (signal.SIGKILL, signal.SIGTERM) * 2:
        p.process.kill()
        replace_warden(number)
        p = Program(NODE, "lease.sh")
        p.send(guarded(1, 1, f"~{NAME} ~{OTHER}@lo"))
        p.line("held 1")
        arm("true", key="web", marker=OTHER, ports=80)
        end(key="web")
    arm("true", key="web", marker=OTHER, ports=80)
    grant(p)
    await_state("stopped", "web")
    claim([each.poll() for each in ends] == [None, None] and not log(), "the service was interrupted")


def test_renewals_leave_the_ruleset_alone(_):
    p = grant()
    arm()

    def renew():
        p.send(guarded(3, 1, f"~{NAME}", left=600))
        p.holds(3, NAME)
        return is_open()

    def is_at_rest():
        before = kernel.generation()
        arm()
        stays("the port is open", renew, 1.5)
        return kernel.generation() == before
    wait_for("renewals need no transaction", is_at_rest)
    run("(echo flush ruleset; nft list ruleset) | nft -f -")


def test_a_dismissal_stops_nothing(_):
    def by_the_shell(_):
        run_there(f"rm {INSTALLED}")
        release(Program(SH, "lease.sh"))
    for dismiss in (lambda p: release(p, f"!{NAME}/dismiss"),
                    lambda _: run_there(f"nsenter --net=/run/netns/{NS} {INSTALLED} --release 2>/dev/null"),
                    by_the_shell):
        p = grant()
        arm()
        dismiss(p)
        await_no_role()
        claim(not log(), "the service was stopped")


def test_only_the_leader_dismisses_an_expired_role(_):
    p = grant()
    arm()
    release(p)
    p.send(hold(3, 0, f"-{NAME} !{NAME}/dismiss"))
    p.line("outranked 3")
    release(p)
    await_state("stopped")
    arm(expect="expired")
    release(p, f"!{NAME}/dismiss")
    await_no_role()


def test_a_reloaded_firewall_neither_opens_a_primary_nor_closes_a_standby(_):
    p = grant()
    arm()
    while_open = "flush ruleset\n" + run("nft list ruleset")
    run("nft flush ruleset")
    wait_for("the table is back", has_table)
    claim(is_open() and not log(), "the repair has harmed the service")
    release(p)
    await_state("stopped")
    while_closed = "flush ruleset\n" + run("nft list ruleset")
    for text in (while_open, "flush ruleset\n"):
        run("nft -f -", text=text)
        wait_for("the port is closed again", lambda: not is_open())
    end()
    await_no_role()
    run("nft -f -", text=while_closed)
    wait_for("the leader's session opens the standby", is_open)
    scripts.kill_all()
    run("nft -f -", text=while_closed)
    Program(NODE, "lease.sh")
    claim(is_open(), "the port stays closed after a boot")


# ---------------------------------------------------------------- refusals

def test_the_later_order_decides(_):
    grant()
    end(number=20)
    arm(number=19, expect="refused a newer order has ended")
    arm(number=30)
    arm(number=30)
    arm(number=29, expect="refused a newer order has armed")
    end(number=25)
    claim(has_state("armed"), "an earlier stop has ended the role")
    end(number=3, epoch=1001)  # The log was restored from a backup.
    await_no_role()
    arm(number=4, epoch=1001)
    arm(number=5, epoch=0, expect="outranked")


def test_what_cannot_work_is_refused(_):
    arm(expect="does not hold the lease")
    p = grant(names=(NAME, f"{OTHER}@lo"))
    arm("/nowhere", expect="not executable")
    arm("nothing-like-it", expect="not installed")
    arm(marker="../x", expect="malformed")
    arm(ports=65536, expect="cannot read the settings")
    arm(shell=["env", f"SSH_CONNECTION=a 1 b {PORT}", *SH], expect="port of SSH")
    arm(watchdog=f"{STATE}/missing", expect="does not exist")
    await_no_role()
    gate.write(INSTALLED, '#!/bin/sh\n[ "$1" = --version ] && [ -e /run/ephor/old ]\n', "755")
    earlier = Program(SH, "lease.sh", "c2")
    arm(expect="install or update")
    run_there(f"touch {STATE}/old")
    arm(expect="install or update")
    run_there(f"install {NODE[0]} {INSTALLED}")
    arm(expect="restart the controllers")
    earlier.close()
    run_there(f"chown 65534 {STATE}/roles")
    arm(expect="folder of root")
    run_there(f"chown 0 {STATE}/roles")
    arm()
    arm(key="web", marker=OTHER, expect="another role")
    arm("true", ports=80, watchdog=f"{STATE}/epoch", expect="is not a device")
    release(p)
    await_state("stopped")
    claim(log() == ["stop"] and not is_open() and is_open(80), "refused settings have replaced the old ones")


def test_the_gate_judges_all_settings(_):
    grant()
    lines = ["command true", f"address {MARKER} lo", "port 80", f"port {PORT}", f"watchdog {STATE}/missing"]
    gate.install(SH)
    for missing in (*lines, None):
        gate.allow(*set(lines) - {missing})
        arm("true", ports=f"80,{PORT}", watchdog=f"{STATE}/missing", program=gate.Gated,
            expect=f"has no line: {missing}" if missing else "does not exist")
    arm("true", program=gate.Gated)


def install():
    run_there(f"mount -t tmpfs tmpfs /usr/local/lib; install -D {NODE[0]} {INSTALLED}; "
              "[ ! -d /usr/libexec/ephor ] || mount -t tmpfs tmpfs /usr/libexec/ephor")
    run("ip link set lo up")


@contextlib.contextmanager
def node(_):
    with scripts.new_node(SH):
        install()
        try:
            yield SH
        finally:
            for name in (kernel.PEER, kernel.BOX):
                subprocess.run(["ip", "netns", "del", name], check=False, stderr=subprocess.DEVNULL)


if __name__ == "__main__":
    scripts.main(globals(), [SH], node)

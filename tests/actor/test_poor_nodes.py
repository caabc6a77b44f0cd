#!/usr/bin/env python3
"""What is sent to nodes, on nodes that are slow, or have less than others. In the manner of
test_scripts.py. Wrappers are unmounted lazily, because the announcement of an address outlives its lease loop."""
import subprocess
import sys

sys.dont_write_bytecode = True
import test_scripts as scripts  # noqa: E402
from test_scripts import (NS, STATE, Program, addresses, claim, guarded, hold, order,  # noqa: E402
                          run_there, uptime, wait_for)


def test_a_slow_nft_costs_no_address_and_prolongs_none(shell):
    """Each call takes 0.2 s: the end that was asked for is the end."""
    slow, real = f"{STATE}/slow-nft", f"{STATE}/real-nft"
    run_there(f"cp $(readlink -f /usr/sbin/nft) {real} && "
              f"printf '#!/bin/sh\\nsleep 0.2\\nexec {real} \"$@\"\\n' >{slow} && "
              f"chmod 755 {slow} && mount --bind {slow} $(readlink -f /usr/sbin/nft)")
    try:
        p = Program(shell, "lease.sh")
        p.send(guarded(1, 1, "^10.9.0.100@eth0"))
        p.holds(1, "10.9.0.100@eth0")
        for seq in range(2, 6):
            line = guarded(seq, 1, "~10.9.0.100@eth0")
            p.send(line)
            p.holds(seq, "10.9.0.100@eth0")
        end = int(line.split("/")[-1])
        # The clock is read first, so a delay of the test can only make the end seem earlier.
        late_cs = max(uptime() + scripts.expires_cs("10.9.0.100") for _ in range(3)) - end
        claim(late_cs <= 10, f"the guard shuts {late_cs / 100} s too late")
        p.send(hold(7, 1))
        p.close()
    finally:
        run_there(f"umount --lazy $(readlink -f /usr/sbin/nft) && rm {slow} {real}")


def test_a_slow_node_acquires_one_batch_with_each_line(shell):
    """And answers in between, so that leases can be extended."""
    slow, real = f"{STATE}/slow-nft", f"{STATE}/real-nft"
    run_there(f"cp $(readlink -f /usr/sbin/nft) {real} && "
              f"printf '#!/bin/sh\\nsleep 0.1\\nexec {real} \"$@\"\\n' >{slow} && "
              f"chmod 755 {slow} && mount --bind {slow} $(readlink -f /usr/sbin/nft)")
    p = Program(shell, "lease.sh")
    wanted = [f"10.9.{1 + i // 200}.{1 + i % 200}@eth0" for i in range(300)]
    held = []
    for seq in (1, 2, 3):
        p.send(guarded(seq, 1, " ".join(("~" if word in held else "^") + word for word in wanted)))
        now = p.line(f"held {seq}").split()[5:]
        claim(len(now) == min(len(held) + 128, 300) and set(held) <= set(now), f"{len(held)}, then {len(now)}")
        held = now
    p.close()


def wrap_ip(wrapper, real, case):
    """The branch of "case" sees the arguments of ip, and the commands of a batch."""
    there = "$(readlink -f $(command -v ip))"
    run_there(f"""cp {there} {real} && cat >{wrapper} <<'EOF' && chmod 755 {wrapper} && mount --bind {wrapper} {there}
#!/bin/sh
case $* in *-batch*) batch=$(cat) ;; esac
case $*$batch in {case} ;; esac
echo "$batch" | {real} "$@"
EOF""")


def test_a_slow_ip_prolongs_no_bare_address(shell):
    """The kernel counts from when it is told, and that is 4 s later."""
    slow, real = f"{STATE}/slow-ip", f"{STATE}/real-ip"
    there = "$(readlink -f $(command -v ip))"
    wrap_ip(slow, real, "*replace*) sleep 4")
    try:
        p = Program(shell, "lease.sh")
        p.send(hold(1, 1, "+10.9.0.100@eth0", left=290))
        claim("too late" in p.line("error "), "it gives no reason")
        p.holds(1)
        claim("10.9.0.100" not in addresses(), addresses())
        p.close()
    finally:
        run_there(f"umount --lazy {there} && rm {slow} {real}")


def test_an_older_ip_finds_the_router_too(shell):
    """That of Debian 11 has no "neigh add ... use". The router answers for everybody, and has no address of ours."""
    older, real = f"{STATE}/older-ip", f"{STATE}/real-ip"
    there = "$(readlink -f $(command -v ip))"
    wrap_ip(older, real, '*" use"*) exit 255')
    scripts.make_peer()
    try:
        scripts.peer_has("10.9.0.100/32")
        subprocess.run(["ip", "-n", NS, "route", "add", "default", "via", "10.9.0.2"], check=True)
        p = Program(shell, "lease.sh")
        told, held = scripts.told_and_held(p, lambda seq: hold(seq, 1, "?+10.9.0.100@eth0"))
        claim(told == [] and held == ["10.9.0.100@eth0"], f"{told} {held}")
        p.close()
    finally:
        run_there(f"umount --lazy {there} && rm {older} {real}")
        subprocess.run(["ip", "netns", "del", NS + "p"], check=True)


def test_without_flock_only_a_dead_lock_is_broken(shell):
    if "busybox" in shell:
        return  # it has one of its own, which nobody can take away
    there = "/usr/bin/flock"
    run_there(f"touch {STATE}/none && mount --bind {STATE}/none {there}")
    owner = subprocess.Popen(["sleep", "60"])
    try:
        p = Program(shell, "lease.sh")
        p.send("clock")  # The loop says "ready" while it still has the lock.
        p.line("clock")
        run_there(f"mkdir {STATE}/lock.d && echo {owner.pid} >{STATE}/lock.d/owner")
        p.send(hold(1, 1, "+10.9.0.100@eth0"))
        claim("another session" in p.line("refused 1"), "it gives no reason")
        claim("10.9.0.100" not in addresses(), addresses())
        owner.kill()
        owner.wait()
        p.send(hold(2, 1, "+10.9.0.100@eth0"))
        p.holds(2, "10.9.0.100@eth0")
        p.close()
    finally:
        owner.kill()
        owner.wait()
        run_there(f"umount --lazy {there}")


def test_a_lock_is_waited_for_whatever_flock_can(shell):
    """That of BusyBox knows no -w."""
    there = "$(readlink -f $(command -v flock))"
    run_there(f"cp {there} {STATE}/real-flock && "
              f"printf '#!/bin/sh\\ncase $* in *w*) exit 1 ;; esac\\nexec {STATE}/real-flock \"$@\"\\n' "
              f">{STATE}/flock && chmod 755 {STATE}/flock && mount --bind {STATE}/flock {there}")
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0"))
    p.holds(1, "10.9.0.100@eth0")
    claim(order(shell, 1, 10, "true") == ["exit 0"], "an order is not carried out")
    other = subprocess.Popen(["nsenter", f"--mount={scripts.MOUNTS}", f"{STATE}/real-flock", f"{STATE}/lock",
                              "sh", "-c", "echo locked; exec cat"],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    try:
        claim(other.stdout.readline() == b"locked\n", "no lock")
        p.send(hold(2, 1, "=10.9.0.100@eth0"))
        claim("another session" in p.line("refused 2"), "it gives no reason")
        p.send(hold(3, 1, "=10.9.0.100@eth0"))
    finally:
        other.stdin.close()
        other.wait()
    p.holds(3, "10.9.0.100@eth0")
    p.close()


def fill():
    """Nothing can be added to the node's memory; what is there can be written."""
    run_there(f"dd if=/dev/zero of={STATE}/ballast bs=4k 2>/dev/null; ! echo 1 2>/dev/null >{STATE}/more")


def limit_memory():
    """A small file system of its own, since to fill that of all would take long."""
    run_there(f"mount -t tmpfs -o size=256k tmpfs {STATE}")


def ask_ready(shell, *lines):
    p = Program(shell, "ready.sh")
    p.send(*lines, "end")
    answer = p.any_line()
    p.close()
    return answer


def test_a_full_node_obeys_a_new_leader(shell):
    limit_memory()
    first, second = Program(shell, "lease.sh"), Program(shell, "lease.sh", controller="a-long-name-of-another")
    first.send(guarded(1, 9, "^10.9.0.100@eth0"))
    first.holds(1, "10.9.0.100@eth0")
    claim(order(shell, 9, 10, "true") == ["exit 0"], "the first order")
    fill()
    second.send(guarded(1, 10, "~10.9.0.100@eth0"))
    second.holds(1, "10.9.0.100@eth0")
    first.send(guarded(2, 9, "~10.9.0.100@eth0"))
    first.outranked(2, "10 epoch 9 is old")
    third = Program(shell, "lease.sh")  # a new session of the first one, and a new line in an old file
    third.send(guarded(1, 11, "~10.9.0.100@eth0 ^10.9.0.101@eth0"))
    third.holds(1, "10.9.0.100@eth0", "10.9.0.101@eth0")
    claim(first.any_line() is None, "the older session goes on")
    claim(order(shell, 10, 11, "true")[0].startswith("outranked 11 "), "an old epoch is obeyed")
    claim(order(shell, 11, 11, "false") == ["exit 1"], "the second order")
    claim(order(shell, 11, 11, "true") == ["exit 1"], "it was done twice")
    for p in (first, second, third):
        p.close()


def test_a_full_node_is_not_ready(shell):
    limit_memory()
    things = ("address 10.9.0.100 eth0", "command 1", "true")
    claim(ask_ready(shell, *things) == "ready", "with free space")
    fill()
    answer = ask_ready(shell, *things)
    claim(answer.startswith(f"unready cannot write {STATE}: free some space there"), answer)
    claim(len(answer) < 120, "it is cut in the log")
    claim(ask_ready(shell) == "ready", "what is only watched needs no memory")
    answer = order(shell, 1, 10, "true")
    claim(answer == [f"refused cannot write {STATE}/order.web: is the disk full, or read-only?"], answer)
    run_there(f"rm {STATE}/ballast")
    claim(ask_ready(shell, *things) == "ready", "there is space again")


def test_a_node_that_was_always_full_says_why(shell):
    limit_memory()
    fill()
    p = Program(shell, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0"))
    p.outranked(1, f"cannot write {STATE}: is the disk full")
    claim("10.9.0.100" not in addresses(), "it obeys a leader whom it forgets")
    run_there(f"rm {STATE}/ballast")
    p.send(hold(2, 1, "?+10.9.0.100@eth0"))
    p.holds(2)
    fill()
    p.send(hold(3, 1, "?+10.9.0.101@eth0"))
    answer = p.any_line()
    claim(answer.startswith("unable 3 10.9.0.101@eth0 cannot write"), answer)
    p.close()


def program_as_user(shell, home, script, **options):
    class AsUser(Program):
        def command(self, shell, script):
            return ["env", f"HOME={home}", "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups",
                    *super().command(shell, script)]
    return AsUser(shell, script, **options)


def order_as_user(shell, home, number, *argv):
    try:
        p = program_as_user(shell, home, "order.sh")
    except AssertionError:
        return "refused"
    p.send(f"1 {scripts.BOOT} {uptime() + 3000} {number} web 5 {len(argv)}", *argv)
    line = p.any_line()
    p.close()
    return line


def test_an_ordinary_user_remembers_where_no_other_can_write(shell):
    run_there(f"mount -t tmpfs -o mode=1777 tmpfs /tmp; chmod 755 {STATE}; "
              f"mkdir {STATE}/home /tmp/ephor-65534; chown 65534 {STATE}/home; chmod 777 /tmp/ephor-65534")
    claim(order_as_user(shell, f"{STATE}/home", 10, "true") == "exit 0", "at home")
    claim(order_as_user(shell, f"{STATE}/home", 10, "false") == "exit 0", "it forgot the order")
    run_there(f"test -s {STATE}/home/.ephor/{scripts.BOOT}/order.web")
    claim(order_as_user(shell, "/nonexistent", 10, "true") == "refused", "it uses the folder of another user")
    run_there("chown 65534 /tmp/ephor-65534")
    claim(order_as_user(shell, "/nonexistent", 10, "true") == "exit 0", "without a home")


def test_what_a_user_cannot_read_is_no_order_of_an_operator(shell):
    home = f"{STATE}/home"
    memory = f"{home}/.ephor/{scripts.BOOT}"
    run_there(f"chmod 755 {STATE}; mkdir {home}; chown 65534 {home}")
    claim(order_as_user(shell, home, 10, "true") == "exit 0", "at home")
    p = program_as_user(shell, home, "lease.sh", cluster="bb22 test")

    def reports(change, expected):
        run_there(f"cd {memory}; {change}")
        p.send("clock")
        line = p.any_line()
        claim(line.startswith(expected), f"after '{change}': {line}")
        p.line("clock")
    reports("echo disk swap >freeze; chmod 644 freeze", "frozen disk swap")
    reports("chmod 0 .", "frozen cannot access")
    reports("chmod 700 .; rm freeze", "thawed")
    reports("echo aa11 prod >cluster; echo bb22 >handover; chmod 600 handover", "claimed cannot read")
    p.close()
    run_there(f"echo 99 >{memory}/epoch; chown 0 {memory}/epoch; chmod 600 {memory}/epoch")
    claim(order_as_user(shell, home, 11, "true").startswith("refused"), "an unreadable epoch counts as none")


def test_an_interface_may_have_a_long_name(shell):
    """Its name is part of what IPv4 addresses are known by, for which the kernel has 15 bytes."""
    for name in ("eth0.1234", "enp0s31f6.12", "enp0s31f6.123", "enp0s31f6.1234", "enx00005e005301"):
        subprocess.run(["ip", "-n", NS, "link", "add", name, "type", "veth", "peer", "name", "x" + name[1:]],
                       check=True)
        subprocess.run(["ip", "-n", NS, "link", "set", name, "up"], check=True)
        of_dhcp = f"10.9.7.7/32 dev {name} metric 100 valid_lft 600 preferred_lft 600".split()
        subprocess.run(["ip", "-n", NS, "addr", "add", *of_dhcp], check=True)
        p = Program(shell, "lease.sh")
        p.send(hold(1, 1, f"+10.9.0.100@{name} +fd00::5@{name}"))
        p.holds(1, f"10.9.0.100@{name}", f"fd00::5@{name}")
        p.send(hold(2, 1, f"=10.9.0.100@{name}"))
        p.holds(2, f"10.9.0.100@{name}")
        p.send(hold(3, 1))
        p.holds(3)
        claim("10.9.0.100" not in addresses() and "10.9.7.7" in addresses(), addresses())
        subprocess.run(["ip", "-n", NS, "addr", "del", *of_dhcp], check=True)
        p.close()


def busy_children(pid):
    found = subprocess.run(["ps", "--ppid", str(pid), "-o", "stat="], capture_output=True, text=True, check=False)
    return [state for state in found.stdout.split() if not state.startswith("Z")]


class Telling(Program):
    """At its end it tells which programs in the background it still knows."""

    def command(self, shell, script):
        *words, text, name = super().command(shell, script)
        claim(text.endswith("exit 0\n"), "lease.sh ends otherwise")
        return [*words, text[:-len("exit 0\n")] + "jobs\necho end\n", name]


def test_announcements_that_are_over_are_forgotten(shell):
    """An address that is not seen is announced for as long as it is held."""
    run_there(f"printf '#!/bin/sh\\necho iputils\\n' >{STATE}/arping && chmod 755 {STATE}/arping && "
              f"mount --bind {STATE}/arping $(readlink -f $(command -v arping))")
    p = Telling(shell, "lease.sh")
    p.send(hold(1, 1, "+10.9.0.100@eth0/keep"))
    p.holds(1, "10.9.0.100@eth0")
    for i in range(20):
        if i == 19:
            wait_for("what the others began has ended", lambda: not busy_children(p.process.pid))
        p.send("announce 10.9.0.100@eth0", "clock")
        p.line("clock")
    p.process.stdin.close()
    known = 0
    while p.any_line() != "end":
        known += 1
    p.process.wait(60)
    claim(known < 10, f"it knows {known} programs")


if __name__ == "__main__":
    scripts.main(globals())

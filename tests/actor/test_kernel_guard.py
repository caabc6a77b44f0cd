#!/usr/bin/env python3
"""What depends on the kernel of a real server: DNAT, renewals without transactions, and repairs. See test_scripts.py.
Run from the build directory. EPHOR_REST_S sets for how long a node at rest is watched."""
import concurrent.futures
import contextlib
import ctypes
import itertools
import os
import re
import signal
import socket
import struct
import subprocess
import sys

sys.dont_write_bytecode = True
import test_scripts as scripts  # noqa: E402
from harness import stays  # noqa: E402
from test_node import SH, V4, acquire, words  # noqa: E402
from test_scripts import (BOOT, HANG_S, NS, VIPS, Program, addresses, alive, claim, expires_cs, guarded,  # noqa: E402
                          here, hold, hold_briefly, run_there, uptime, wait_for)

PEER, BOX = NS + "p", NS + "b"
BOTH = [f"{address}@eth0" for address in VIPS]
SILENCE_S = 0.2
DOCKER = """table inet docker {
    chain published {
        ip daddr 10.9.0.100 tcp dport 80 dnat ip to 172.17.0.2
        ip6 daddr fd00::5 tcp dport 80 dnat ip6 to fd17::2
        ip daddr 10.9.0.100 udp dport 80 dnat ip to 172.17.0.2
        ip6 daddr fd00::5 udp dport 80 dnat ip6 to fd17::2
        fib daddr type local tcp dport 81 dnat ip to 172.17.0.2
        fib daddr type local tcp dport 81 dnat ip6 to fd17::2
        ip daddr 10.9.0.100 tcp dport 82 redirect to 8082
        ip6 daddr fd00::5 tcp dport 82 dnat ip6 to [fd00::1]:8082
    }
    chain pre { type nat hook prerouting priority -100; jump published; }
    chain own { type nat hook output priority -100; jump published; }
    chain post { type nat hook postrouting priority 100; iif docker0 masquerade; }
}
"""


def also_with_the_shell(test):
    def twin(_):
        test(SH)
    twin.__name__ = test.__name__ + "_with_the_shell"
    globals()[twin.__name__] = twin
    return test


def run(command, namespace=NS, text=None):
    done = subprocess.run(["ip", "netns", "exec", namespace, "sh", "-ec", command], input=text, text=True,
                          capture_output=True, check=False)
    claim(done.returncode == 0, f"{command}: {done.stderr}")
    return done.stdout


def socket_in(namespace, *kind, uid=0):
    def create():
        libc = ctypes.CDLL(None)
        with open(f"/run/netns/{namespace}", "rb") as file:
            claim(libc.setns(file.fileno(), 0) == 0, "cannot enter the namespace")
        libc.setfsuid(uid)
        return socket.socket(*kind)
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(create).result()


def generation():
    with socket_in(NS, socket.AF_NETLINK, socket.SOCK_RAW, 12) as netlink:
        netlink.send(struct.pack("IHHIII", 20, 10 << 8 | 16, 1, 0, 0, 0))  # NFT_MSG_GETGEN
        return int.from_bytes(netlink.recv(999)[24:28], "big")


def begin(shell, wanted=tuple(BOTH), **dates):
    p = Program(shell, "lease.sh")
    acquire(p, wanted, **dates)
    settle(p)
    return p


def settle(p):
    """Waits for what follows an answer, and returns what the node has reported."""
    p.send("clock")
    return list(itertools.takewhile(lambda line: not line.startswith("clock"), iter(p.any_line, None)))


def has(address):
    return f" {address}/" in addresses()


# ---------------------------------------------------------------- DNAT

def listen(namespace, port):
    server = socket_in(namespace, socket.AF_INET6)
    server.bind(("::", port))
    server.listen()
    return server


def connect(namespace, address, port, server, seconds=HANG_S):
    """Returns both ends, or None if the server is not reached."""
    client = socket_in(namespace, socket.AF_INET6 if ":" in address else socket.AF_INET)
    client.settimeout(seconds)
    server.settimeout(seconds)
    try:
        client.connect((address, port))
        return client, server.accept()[0]
    except OSError:
        client.close()
        return None


def count_arrivals(connections):
    """Each end sends something."""
    ends = [end for both in connections for end in both]
    count = 0
    for end in ends:
        with contextlib.suppress(OSError):
            end.send(b"x")
    for end in ends:
        end.settimeout(SILENCE_S / 4)
        with contextlib.suppress(OSError):
            count += end.recv(9) != b""
    return count


def add_container():
    """The peer is a client that never learns of another holder. Returns the servers by their published ports."""
    scripts.make_peer()
    subprocess.run(["ip", "netns", "add", BOX], check=True)
    run(f"""ip link add docker0 type veth peer name eth0 netns {BOX}
        ip addr add 172.17.0.1/16 dev docker0; ip addr add fd17::1/64 dev docker0 nodad; ip link set docker0 up
        echo 1 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/ipv6/conf/all/forwarding; nft -f -""", text=DOCKER)
    run("""ip addr add 172.17.0.2/16 dev eth0; ip addr add fd17::2/64 dev eth0 nodad; ip link set eth0 up
        ip route add default via 172.17.0.1; ip route add default via fd17::1""", BOX)
    mac = run("cat /sys/class/net/eth0/address").strip()
    run("".join(f"ip neigh add {address} lladdr {mac} dev eth1;" for address in VIPS) + "ping -c1 10.9.0.1", PEER)
    return {80: listen(BOX, 80), 81: listen(BOX, 81), 82: listen(NS, 8082)}


def connect_all(servers, seconds=HANG_S):
    return [connect(PEER, address, port, server, seconds) for address in VIPS for port, server in servers.items()]


def claim_silence(servers, connections):
    claim(count_arrivals(connections) == 0, "an open connection goes on")
    claim(not any(connect_all(servers, SILENCE_S)), "a new connection is accepted")


@also_with_the_shell
def test_dnat_ends_with_the_lease_of_a_killed_program(shell):
    servers = add_container()
    p = begin(shell)
    connections = connect_all(servers)
    claim(all(connections) and count_arrivals(connections) == 12, "the holder does not serve")
    hold_briefly(p, 9, "~", *BOTH)
    scripts.outlast_guards(*VIPS)
    wait_for("the guard shuts", lambda: "expires" not in alive())
    claim_silence(servers, connections)
    # The kernel does this when the lifetimes and the elements of "owned" end.
    run("ip addr del 10.9.0.100/32 dev eth0; ip addr del fd00::5/128 dev eth0")
    run("nft 'flush set inet ephor1 owned4; flush set inet ephor1 owned6; flush set arp ephor1 owned4'")
    claim_silence(servers, connections)
    run("ip addr add 10.9.0.100/32 dev eth0; ip addr add fd00::5/128 dev eth0 nodad")
    wait_for("the kernel has added its IPv6 route", lambda: "local fd00::5" in run("ip -6 route show table local"))
    claim(all(connect_all(servers)), "an address that another program has added is blocked")


@also_with_the_shell
def test_dnat_stays_blocked_when_a_cut_off_node_reloads_its_firewall(shell):
    servers = add_container()
    p = begin(shell)
    connections = connect_all(servers)
    hold_briefly(p, 9, "~", *BOTH)
    p.close()
    wait_for("the addresses are deleted", lambda: not any(map(has, VIPS)))
    run("nft -f -", text="flush ruleset\n" + DOCKER)
    wait_for("the rules are back", lambda: "fd00::5" in scripts.elements("known6"))
    claim_silence(servers, connections)


@also_with_the_shell
def test_dnat_stays_blocked_while_an_address_is_on_its_way_back(shell):
    servers = add_container()
    p = begin(shell)
    connections = connect_all(servers)
    p.send(hold(9, 1), guarded(10, 1, words("!", BOTH)))
    settle(p)
    claim_silence(servers, connections)


@also_with_the_shell
def test_dnat_ends_before_a_release_is_confirmed(shell):
    """One address was deleted by hand. The answer cannot be written, which ends the shell."""
    servers = add_container()
    p = begin(shell)
    connections = connect_all(servers)
    run_there("echo by hand >/run/ephor/freeze")
    settle(p)
    run("ip addr del 10.9.0.100/32 dev eth0")
    p.process.stdout.close()
    p.send(hold(9, 1) + " " + words("-", BOTH))
    p.process.wait(HANG_S)
    claim_silence(servers, connections)


@also_with_the_shell
def test_the_rules_return_also_if_the_last_line_could_not_be_answered(shell):
    add_container()
    p = begin(shell)
    p.process.stdout.close()
    p.send(guarded(9, 1, words("~", BOTH), left=200))
    wait_for("the addresses are deleted", lambda: not any(map(has, VIPS)))
    run("nft -f -", text="flush ruleset\n" + DOCKER)
    wait_for("the rules are back", lambda: "fd00::5" in scripts.elements("known6"))


@also_with_the_shell
def test_dnat_stays_blocked_when_a_standby_reloads_its_firewall_in_a_later_session(shell):
    servers = add_container()
    p = begin(shell)
    connections = connect_all(servers)
    p.send(hold(9, 1))
    settle(p)
    p.close()
    p = Program(shell, "lease.sh")
    p.send(hold(1, 2))
    settle(p)
    run("nft -f -", text="flush ruleset\n" + DOCKER)
    wait_for("the rules are back", lambda: settle(p) is not None and "fd00::5" in scripts.elements("known6"))
    claim_silence(servers, connections)


@also_with_the_shell
def test_a_former_holder_and_its_container_reach_the_new_one(shell):
    servers = add_container()
    p = Program(shell, "lease.sh")
    p.send(guarded(1, 1, "^fd00::5@eth0") + " +10.9.0.100@eth0/keep")
    p.holds(1, *BOTH)
    connections = connect_all(servers)
    p.send(hold(2, 1))
    settle(p)
    claim_silence(servers, connections)
    scripts.peer_has(*VIPS)
    run("ip neigh flush all")
    successor = listen(PEER, 80)
    for namespace, address in itertools.product((NS, BOX), VIPS):
        claim(connect(namespace, address, 80, successor), f"{namespace} does not reach {address}")


@also_with_the_shell
def test_udp_flows_follow_the_address(shell):
    def bound(namespace, address, port):
        end = socket_in(namespace, socket.AF_INET6, socket.SOCK_DGRAM)
        end.bind((address, port))
        end.settimeout(SILENCE_S)
        return end

    def reach(server, text):
        def arrives(client, address):
            with contextlib.suppress(OSError):
                client.sendto(f"{text} {address}".encode(), (address, 80))
                return any(data == f"{text} {address}".encode() for data in iter(lambda: server.recv(99), b""))
        for flow in flows:
            wait_for(f"{flow[1]} leads to {text}", lambda: arrives(*flow))
    scripts.needs.require("conntrack")
    add_container()
    flows = [(bound(NS, "::ffff:10.9.0.1", 0), "::ffff:10.9.0.100"), (bound(NS, "fd00::1", 0), "fd00::5")]
    container, successor = bound(BOX, "::", 80), bound(PEER, "::", 80)
    p = begin(shell)
    reach(container, "the container")
    p.send(hold(9, 1))
    settle(p)
    scripts.peer_has(*VIPS)
    reach(successor, "the new holder")
    run("ip link set eth1 arp off", PEER)
    acquire(p, BOTH)
    reach(container, "the container again")


def test_a_standby_that_has_never_held_the_address_reaches_the_holder(node):
    add_container()
    scripts.peer_has(*VIPS)
    p = Program(node, "lease.sh")
    p.send(hold(1, 1) + f" *n1,7490 *n2,7490,10.9.0.2,{'a' * 32}" + "".join(f" %{word}/1" for word in BOTH))
    settle(p)
    holder = listen(PEER, 80)
    claim(all(connect(NS, address, 80, holder) for address in VIPS), "it does not reach the holder")


@also_with_the_shell
def test_an_ipv6_socket_stops_sending_when_its_address_is_gone(shell):
    scripts.make_peer()
    p = begin(shell)
    connections = [connect(PEER, "fd00::5", 80, listen(NS, 80))]
    claim(count_arrivals(connections) == 2, "the holder does not serve")
    p.send(hold(9, 1))
    settle(p)
    run("nft flush set inet ephor1 owned6")  # Its element expires.
    claim(count_arrivals(connections) == 0, "the former holder sends from the address")


@also_with_the_shell
def test_connection_tracking_is_used_only_where_it_is_on(shell):
    p = begin(shell)
    run("ping -c1 10.9.0.100")
    claim("ct " not in run("nft list ruleset"), "the rules turn it on")
    add_container()
    wait_for("DNAT is guarded", lambda: scripts.exchange(p, 9, guarded(9, 1, words("~", BOTH))) and
             "ct status dnat" in run("nft list table inet ephor1"))


@also_with_the_shell
def test_the_address_ends_with_its_lease_although_the_guard_is_gone(shell):
    def flush_in_time(left):
        acquire(p, BOTH)
        date = hold_briefly(p, 9, "~", *BOTH, left=left)
        settle(p)
        run("ip addr change 10.9.0.100/32 dev eth0 label eth0:ephor valid_lft 900 preferred_lft 900; nft flush ruleset")
        return uptime() < date
    p = Program(shell, "lease.sh")
    claim(any(map(flush_in_time, (100, 500, 2500))), "each lease has ended before the flush")
    p.close()
    wait_for("it is deleted", lambda: not has("10.9.0.100"))


@also_with_the_shell
def test_the_address_is_not_the_first_of_the_machine(shell):
    begin(shell)
    claim(run("hostname -I").split()[:2] == ["10.9.0.1", "10.9.0.100"], addresses())


def test_both_programs_have_the_same_rules_for_dnat(node):
    def rules(shell):
        p = begin(shell)
        p.send(hold(9, 1))
        p.close()
        return re.sub(r"\tset shared\d {[^}]*}\n\n|.*@shared\d.*\n", "", run("nft --terse list table inet ephor1"))
    add_container()
    theirs = rules(SH)
    run("nft delete table inet ephor1")
    ours = rules(node)
    claim(ours == theirs and "nat-new" in ours, f"{ours}\n{theirs}")


# ---------------------------------------------------------------- renewals

LEASE_CS = 3000


def renew_for(p, wanted, key, seconds):
    """Repeats one line. Returns the generations of the ruleset, once the node has adapted to it."""
    def repeat():
        p.send(f"repeat 501 1 {BOOT} 500 {uptime() + LEASE_CS}")
        claim(p.line(("same", "held", "refused")).startswith("same"), "a lease was lost")
        return generation()
    date, seen = uptime() + LEASE_CS, []
    p.send(f"hold 500 1 {BOOT} {date} {LEASE_CS + 10} " + " ".join(f"~{word}/{date}" for word in wanted))
    p.holds(500, *wanted)
    wait_for("the key is there", lambda: repeat() and f" {key} " in alive(), HANG_S, 0.2)
    # On an emulated machine a listing takes seconds, and a line renews only one batch of lifetimes.
    wait_for("the lifetimes fit this lease",
             lambda: all(repeat() for _ in range(40)) and not re.search(r"lft \d{3}", addresses()), HANG_S, 0.2)
    wait_for("all lines are answered", lambda: seen.append(repeat()) or len(seen) > 5 * (2 + seconds),
             10 * seconds + HANG_S, 0.2)
    return set(seen[10:])


def claim_rest(node, wanted, renewed, ports=""):
    p = Program(node, "lease.sh")
    p.send("ports " + ports)
    acquire(p, wanted)
    seconds = int(os.environ.get("EPHOR_REST_S", "3"))
    begun = uptime()
    seen = renew_for(p, wanted, renewed[0][0], seconds)
    claim(len(seen) == 1, f"the ruleset had the generations {sorted(seen)}")
    for key, name in renewed:
        claim(uptime() + expires_cs(key, name) > begun + 100 * seconds + LEASE_CS, f"{key} is not renewed")
        claim(expires_cs(key, name) <= LEASE_CS, f"{key} outlasts its lease")


def test_a_renewal_does_not_change_the_ruleset(node):
    claim_rest(node, [*BOTH, "fe80::1@eth0"], [("10.9.0.100", "alive4"), ("fd00::5", "alive6")], BOTH[0] + "/0/0/80/")
    saved = run("nft list ruleset")
    run("nft --check -f -", text=saved)
    scripts.kill_all()
    run("nft -f -", text="flush ruleset\n" + saved)
    begin(node, ["10.9.0.101@eth0"])  # A machine that boots with these rules can still guard addresses.


def test_a_thousand_renewals_do_not_change_it_either(node):
    claim_rest(node, V4, [("0.0.0.0", "alive4")])


def test_renewals_of_the_shell_leave_no_processes(_):
    def count():
        return len(subprocess.run(["ip", "netns", "pids", NS], capture_output=True, check=True).stdout.split())
    p = begin(SH)
    date = uptime() + 10 * LEASE_CS
    p.send(f"hold 500 1 {BOOT} {date} {10 * LEASE_CS} ~{BOTH[0]}/{date}")
    for _ in range(30):
        p.send(f"repeat 501 1 {BOOT} 500 {date}")
        claim(p.line(("same", "refused")).startswith("same"), "a lease was lost")
    wait_for("only the loop and one shell that waits for the date are left", lambda: count() <= 3)


def test_only_root_renews_and_only_what_is_alive(node):
    def send(mark, uid):
        with socket_in(NS, socket.AF_INET, socket.SOCK_DGRAM, uid=uid) as sender, contextlib.suppress(PermissionError):
            sender.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, struct.pack("I", mark))
            sender.sendto(b"", ("10.9.0.100", 9))
    p = begin(node, BOTH[:1], left=27000)
    scripts.exchange(p, 9, guarded(9, 1, "~" + BOTH[0], left=28000))
    rules = re.findall(r"mark (0x\w+) ip daddr @alive4", run("nft list table inet ephor1"))
    claim(rules, "no rule renews it")
    scripts.kill_all()
    longest = int(rules[-1], 16)
    for mark, uid in ((longest, 65534), (longest ^ 1 << 20, 0), (0, 0)):
        send(mark, uid)
        claim(expires_cs("10.9.0.100") <= 28000, f"user {uid} renews it with the mark {mark:x}")
    send(longest, 0)
    claim(expires_cs("10.9.0.100") > 28000, "such packets renew nothing")
    run("nft 'flush set inet ephor1 alive4; add element inet ephor1 alive4 { 10.9.0.100 timeout 20ms }'")
    wait_for("it expires", lambda: "expires" not in alive())
    send(longest, 0)
    claim("expires" not in alive(), "a packet has revived it")


# ---------------------------------------------------------------- repairs

def test_a_flushed_guard_returns_without_a_leader(node):
    p = Program(node, "lease.sh")
    p.send(f"ports {BOTH[0]}/0/0/80/")
    acquire(p, BOTH)
    end_cs = uptime() + scripts.LONG_CS
    p.close()
    for damage in ("flush ruleset", "flush table inet ephor1", "delete table arp ephor1",
                   "delete table inet ephor1-ports"):
        run("nft " + damage)
        wait_for("all is back", lambda: all(re.search(part, run("nft list ruleset")) for part in (
            "ip6 saddr != @alive6", "arp saddr ip != @alive4", r"alive6 {[^}]*fd00::5 timeout", "{ 80 timeout")))
        claim(uptime() + expires_cs("10.9.0.100") <= end_cs + 10 and all(map(has, VIPS)), alive())
    successor = Program(node, "lease.sh")
    successor.send(guarded(1, 2, words("~", BOTH)))
    successor.line("restored its nftables rules")
    claim(p.process.wait(HANG_S) == 0, "the earlier session has failed")


def test_the_rules_of_others_cause_no_transaction(node):
    p = begin(node)
    before = generation()
    run("nft add table inet other; ip addr add 10.9.0.7/24 dev eth0; ip addr del 10.9.0.7/24 dev eth0")
    stays("it reports no repair", lambda: settle(p) == [], 0.6)
    claim(generation() == before + 1, "it has changed the ruleset")


def test_a_saved_ruleset_does_not_bring_back_a_lease(node):
    p = begin(node)
    saved = run("nft list ruleset")
    scripts.exchange(p, 9, guarded(9, 1, "~fd00::5@eth0 ^10.9.0.101@eth0"))
    run("nft -f -", text="flush ruleset\n" + saved)
    wait_for("the guard is right again", lambda: "10.9.0.101" in alive())
    claim("10.9.0.100" not in alive() and "fd00::5" in alive(), alive())


def test_deleted_addresses_return_without_a_line(node):
    p = begin(node)
    run("ip addr del 10.9.0.100/32 dev eth0")
    claim(p.any_line() == "restored 10.9.0.100 on eth0, which another program had deleted", "another report")
    for damage in ("ip addr flush dev eth0", "ip link set eth0 down; ip link set eth0 up",
                   "ip link del eth0; ping -c2 -i0.2 127.0.0.1; ip link add eth0 up type veth peer name eth1"):
        run(damage)
        wait_for(f"they are back after '{damage}'", lambda: all(map(has, VIPS)))
    run("ip addr add 10.9.0.1/24 dev eth0")
    wait_for("it moves behind the machine's own address", lambda: scripts.exchange(
        p, 9, guarded(9, 1, words("~", BOTH))) and run("hostname -I").split()[:2] == ["10.9.0.1", "10.9.0.100"])


def test_the_next_session_reports_and_completes_a_repair_that_nobody_has_heard(node):
    p = begin(node, BOTH[:1])
    run("ip addr flush dev eth0")
    p.line("restored")
    run("ip addr add 10.9.0.1/24 dev eth0")
    p = Program(node, "lease.sh")
    p.send(guarded(1, 2, "~" + BOTH[0]))
    claim(any(line.endswith("had deleted in an earlier session") for line in settle(p)), "the repair is not reported")
    claim(run("hostname -I").split()[:2] == ["10.9.0.1", "10.9.0.100"], addresses())


def test_nothing_is_restored_after_the_lease(node):
    p = begin(node)
    date = hold_briefly(p, 9, "~", *BOTH)
    p.process.send_signal(signal.SIGSTOP)
    here("sh", "-c", "nft flush ruleset; ip addr del 10.9.0.100/32 dev eth0")
    wait_for("the lease ends", lambda: uptime() > date + 10)
    p.send(guarded(10, 1, words("~", BOTH)))
    p.process.send_signal(signal.SIGCONT)
    p.holds(10)
    claim(not any(map(has, VIPS)) and "expires" not in alive(), addresses())


def test_release_leaves_nothing(node):
    add_container()
    p = Program(node, "lease.sh")
    p.send(f"ports {BOTH[0]}/0/0/80/")
    acquire(p, [*BOTH, "fe80::1@eth0"])
    p.close()
    run_there(f"nsenter --net=/run/netns/{NS} {node[0]} --release")
    claim(run("nft list tables") == "table inet docker\n" and not any(map(has, VIPS)), run("nft list tables"))
    claim(p.process.wait(HANG_S) == 0 and "ephor" not in run("nft list tables") + addresses(), "something has returned")


def test_release_warns_of_a_controller_that_is_still_connected(node):
    def warns():
        return "still connected" in run(f"nsenter --mount={scripts.MOUNTS} {node[0]} --release 2>&1")
    p = begin(node)
    claim(warns(), "it does not warn")
    p.close()
    wait_for("it no longer warns", lambda: not warns())


def test_its_memory_is_protected(node):
    process = f"/proc/{Program(node, 'lease.sh').process.pid}"
    if "libasan" not in run(f"cat {process}/maps"):  # The sanitizer disables locking.
        claim(int(run(f"grep VmLck {process}/status").split()[1]) > 10000, "its memory may be swapped out")
    # A container refuses the lowest value.
    lowest = run("echo -1000 2>/dev/null >/proc/$$/oom_score_adj || :; cat /proc/$$/oom_score_adj")
    claim(run(f"cat {process}/oom_score_adj") == lowest, "the OOM killer may choose it")


@contextlib.contextmanager
def new_server(node):
    try:
        with scripts.new_node(node):
            run("ip link set lo up")
            yield node
    finally:
        for namespace in (PEER, BOX):
            subprocess.run(["ip", "netns", "del", namespace], check=False, stderr=subprocess.DEVNULL)


if __name__ == "__main__":
    scripts.main(globals(), [[os.path.abspath("ephor-node")]], new_server)

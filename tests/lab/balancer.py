"""Clients that reach the nodes' own addresses: through HAProxy, which probes a port and keeps established connections
like the balancers of clouds, or by a DNS name. No node configures these VIPs."""
import os
import re
import shutil
import subprocess

import pair
from clouds import DNSPYTHON, KEY, NAME, start_name_server, use_provider
from first_steps import forget_everything, places
from gate import gate, write
from holder_faults import SETTINGS, cut_off, drilled, killed, one_move, paused
from lab import TOP, VIP, claim, no_lapse, stays, wait_for
from operate import drill_command
from routed import ROUTER, ip
from scenario import scenario

NODES = ("10.77.0.11", "10.77.0.12")
PORTS = 'ports : { probe = 61000; guarded = [ 80 ]; exempt = [ "10.77.0.0/28" ]; };'
BALANCED = ('interface = "eth0";', f'interface = "none"; {PORTS}')
HAPROXY = f"""listen web
    bind {VIP}:80
    timeout connect 200ms
    timeout client 1m
    timeout server 1m
    retries 0
    option httpchk
    default-server check port 61000 inter 500ms fall 2 rise 2
    server n1 {NODES[0]}:80
    server n2 {NODES[1]}:80
"""


def start_in(lab, namespace, *command):
    lab.tools[command[0]] = subprocess.Popen(["ip", "netns", "exec", lab.ns(namespace), *command],
                                             stderr=subprocess.DEVNULL)


def start_haproxy(lab):
    ip(lab, "sw", "addr", "add", f"{VIP}/24", "dev", "br0")
    write(lab, 1, "haproxy.cfg", HAPROXY)
    start_in(lab, "sw", "haproxy", "-db", "-f", lab.path("n1", "haproxy.cfg"))


def fetch(lab, *hosts):
    pages = lab.lab("in", "cli", "curl", "-sm1", *(f"http://{host}/" for host in hosts), check=False)
    return re.findall(r"this is (n\d)", pages)


def open_on(lab, port):
    return fetch(lab, *(f"{node}:{port}" for node in NODES))


def fail_holders(lab, host):
    """The client also tries both nodes directly, as one would whose balancer or DNS cache is out of date."""
    for fault, n in ((cut_off, 1), (cut_off, 2), (paused, 1), (killed, 2)):
        other = f"n{3 - n}"
        with one_move(lab, n, host, *NODES):
            with fault(lab, n):
                wait_for(f"{fault.__name__}: the client reaches {other}", lambda: fetch(lab, host) == [other])
            if fault is not killed:
                lab.settled(other)


@scenario(SETTINGS, (BALANCED,), tier="slow", seconds=25, needs=("haproxy",), shell=(2,))
def a_balancer_leads_clients_to_one_holder(lab):
    start_haproxy(lab)
    # HAProxy takes turns with all servers until their first probe, so an early drill would find n2 in use already.
    wait_for("HAProxy uses only n1", lambda: fetch(lab, VIP) + fetch(lab, VIP) == ["n1", "n1"])
    told = drilled(lab, "balancer")
    claim(int(told["there_outage_ms"]) >= 450, f"the drill has missed the time of two probes: {told}")
    fail_holders(lab, VIP)


@scenario(SETTINGS, settle=False, tier="slow", seconds=60, needs=("named", "dig", DNSPYTHON, "dnsmasq"), shell=(1,))
def a_name_leads_clients_to_one_holder(lab):
    """The client has a caching resolver. The mount ends with the scenario; see contained.sh."""
    start_name_server(lab)
    ip(lab, "cli", "link", "set", "lo", "up")
    start_in(lab, "cli", "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-negcache",
             f"--server={ROUTER}")
    write(lab, 1, "resolv.conf", "nameserver 127.0.0.1\n")
    claim("LAB_CONTAINED" in lab.env, "the scenario needs a mount namespace of its own")
    subprocess.run(["mount", "--bind", lab.path("n1", "resolv.conf"), "/etc/resolv.conf"], check=True)
    use_provider(lab, "rfc2136", {"server": ROUTER, "ttl": "5"}, KEY, "none")
    lab.edit((f'"{VIP}";', f'"{NAME}"; {PORTS.replace("probe = 61000;", "")}'))
    lab.start()
    lab.settled()
    wait_for("the name leads to n1", lambda: fetch(lab, NAME) == ["n1"])
    for place in ("cli", "c1"):
        command = drill_command(lab, "--probe", "10.77.0.11:80", place=place)
        said = subprocess.run(command, input="n\n", capture_output=True, text=True, check=False, timeout=60).stdout
        claim(("It is exempt" if place == "c1" else "as clients would") in said, said)
    told = drilled(lab, "dns")
    for key in ("back_outage_ms", "back_resolved_ms"):
        claim(0 < int(told[key]) < 50000, f"the drill does not follow the TTL: {told}")
    fail_holders(lab, NAME)


@scenario(SETTINGS, (BALANCED,), tier="slow", seconds=12, controllers=3, patient=False)
def ports_stay_open_without_the_controllers(lab):
    for controller in (lab.cluster.leader(), *lab.cluster.running()):
        if controller in lab.cluster.running():
            controller.kill()
            stays("only n1 is open", lambda: open_on(lab, 80) == open_on(lab, 61000) == ["n1"], 2, no_lapse)


def rule_for_boot():
    with open(os.path.join(TOP, "doc", "addresses.md"), encoding="utf-8") as file:
        return re.search(r"^table inet ephor1-ports$.*?^}", file.read(), re.M | re.S)[0].replace("5432", "80")


@scenario(SETTINGS, (BALANCED,), tier="slow", seconds=25, shell=(2,))
def the_rule_of_the_manual_closes_ports_after_a_boot(lab):
    for n in (1, 2):
        holder = f"n{3 - n}"
        lab.lab("power", n, "off")
        wait_for(f"{holder} takes over", lambda: lab.is_settled(holder) and open_on(lab, 80) == [holder])
        ip(lab, "c1", "route", "add", "blackhole", NODES[n - 1])
        lab.lab("power", n, "on")
        wait_for("both nodes answer without the rule", lambda: open_on(lab, 80) == ["n1", "n2"])
        claim(open_on(lab, 61000) == [holder], "the probe port is open without a lease")
        lab.lab("on", n, "nft", rule_for_boot())
        claim(open_on(lab, 80) == [holder], "the rule does not close the port")
        ip(lab, "c1", "route", "del", "blackhole", NODES[n - 1])
        lab.settled(holder)
        claim(open_on(lab, 80) == [holder], "the leader has opened the port")
        lab.lab("on", 3 - n, "nft", rule_for_boot())
        wait_for("the holder survives a reload of its firewall", lambda: open_on(lab, 80) == [holder])
        lab.settled(holder)


@scenario(SETTINGS, tier="slow", seconds=60, controllers=2, settle=False, patient=False, shell=(1,),
          needs=("named", "dig", DNSPYTHON))
def ports_and_a_name_follow_the_holder_of_a_pair(lab):
    def is_open_on(node):
        return open_on(lab, 80) == open_on(lab, 61000) == [node]

    server = start_name_server(lab)
    use_provider(lab, "rfc2136", {"server": ROUTER}, KEY, "none")
    lab.edit_all((f'"{VIP}";', f'"{NAME}"; {PORTS}'), ('lease = "5s"', 'lease = "3s"'))
    cluster = pair.form(lab, pair.GATEWAY)
    for n in (1, 2):
        holder, other = f"n{n}", f"n{3 - n}"
        wait_for("all is well", lambda: cluster.leader().json("status")["services"][0]["state"] == "ok", 40)
        pair.lead(lab, "c1")
        wait_for(f"only {holder} is open", lambda: is_open_on(holder))
        with one_move(lab, n, *NODES):
            pair.set_filter(lab, True)
            stays(f"{holder} stays open without a leader", lambda: is_open_on(holder), 5, no_lapse)
            pair.set_filter(lab, False)
            pair.await_pair(lab)
            pair.lead(lab, "c2")
            lab.lab("cut", n)
            wait_for(f"the name leads to {other}", lambda: server.lookup(NAME) == [NODES[2 - n]], 30)
            lab.lab("heal", n)
            pair.await_pair(lab)
            cluster.service_is(other)
            claim(is_open_on(other), "the ports have not followed")


@scenario(SETTINGS, settle=False, tier="slow", seconds=20, patient=True)
def ports_follow_reloads_and_gates(lab):
    gate(lab, 2)
    lab.start()
    lab.settled()
    lab.edit(('interface = "eth0";', f'interface = "eth0"; {PORTS}'))
    lab.reload()
    wait_for("the probe port opens", lambda: open_on(lab, 61000) == ["n1"])
    lab.in_journal("not ready to take over: .*has no line: port 61000")
    lab.ctl("failover", "web", "--to", "n2", "--yes")
    lab.in_journal("was not acquired by n2: .*has no line: port 61000")
    lab.settled()
    needed = lab.ctl("config", "gate", "n2", lab.path("ephor.conf")).stdout
    write(lab, 2, "gate.conf", "\n".join(re.findall(r"^\s*((?:address|port|command) .*)", needed, re.M)))
    wait_for("n2 closes its port", lambda: open_on(lab, 80) == ["n1"])
    lab.edit((PORTS, "/* no ports */"))
    lab.ctl("config", "apply", "--yes", "--force")
    wait_for("the rules are removed", lambda: open_on(lab, 80) == ["n1", "n2"] and not open_on(lab, 61000))

    lab.stop()
    lab.lab("on", 2, "sed", "-i", "/^    ports) /d", "/run/node/lib/gate")  # An earlier version lacks that line.
    lab.start()
    lab.settled()
    lab.edit(("/* no ports */", PORTS))
    lab.ctl("config", "apply", "--yes", "--force")
    lab.in_journal("not ready to take over: .*too old to guard ports")


@scenario(settle=False, tier="slow", seconds=15, needs=("haproxy",))
def setup_knows_how_clients_reach_the_service(lab):
    def set_up(status, *args):
        done = subprocess.run(["ip", "netns", "exec", lab.ns("c1"), os.path.join(lab.build, "ephorctl"), "setup",
                               *places(lab.dir), "--node", f"n1={NODES[0]}", "--node", f"n2={NODES[1]}", "--yes",
                               "--reach", *args], env=lab.env, capture_output=True, text=True, timeout=60, check=False)
        claim(done.returncode == status, f"{done}")
        return done.stdout + done.stderr

    forget_everything(lab)
    for args, why in ((("bgp",), "needs the address"), (("dns", "--vip", VIP), "is not a DNS name"),
                      (("bgp", "--vip", NAME), "is not an IP address")):
        claim(why in set_up(2, *args), f"{args}: {why}")
    set_up(1, "bgp", "--vip", VIP)  # This creates the key.
    for node in ("n1", "n2"):
        shutil.copy(lab.path("ssh_key.pub"), lab.path(node, "authorized_keys"))
        ip(lab, node, "route", "add", "10.78.0.1", "via", ROUTER)
    for args, wanted in ((("bgp", "--vip", "10.78.0.1"), '"lo"; };.*run BIRD or FRR'),
                         (("provider", "--vip", "10.78.0.1"), '"eth0"; };.*add a provider'),
                         (("dns", "--vip", NAME, "--check", "https://$ADDRESS$:8443/"),
                          "{ guarded = . 8443 .*rfc2136")):
        said = set_up(0, *args, "--dry-run")
        claim(re.search(wanted, said, re.S), said)
    claim("probe TCP port 61000" in set_up(3, "balancer", "--vip", VIP), "the next step is missing")
    start_haproxy(lab)
    lab.start()
    lab.settled()
    lab.client_reaches("n1")
    wait_for("only n1 accepts clients", lambda: open_on(lab, 80) == ["n1"])
    claim("n2" in lab.lab("in", "c1", "curl", "-s", NODES[1]), "the controller is not exempt")

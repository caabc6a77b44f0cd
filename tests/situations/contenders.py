"""What keeps the service available: Ephor, Keepalived, Monit, or nothing. The tools check the same page each second,
with the same timeout, and send mail to the same server."""
import concurrent.futures
import glob
import json
import math
import pathlib
import subprocess
import time
from typing import Any

import pair
from cluster import Cluster, Controller
from lab import TOP, claim, wait_for
from situations.contender import Contender
from situations.scores import Message
from situations.witnesses import PAGER_PORT
from situations.world import ADDRESSES, APPLICATION, World

REPORT_MAX_S = 6  # A controller that hangs never answers.
FAKETIME = "/usr/lib/*/faketime/libfaketimeMT.so.1"
FALL = 3  # This is Ephor's default. All tools have it in the rows with Monit.

# The checks are those that "ephorctl setup" writes. All limits and delays have their defaults.
POLICY = """
nodes : {{ {nodes} }};
checks : {{
    http : {{ type = "http"; url = "http://$ADDRESS${port}/"; interval = "1s";
              timeout = "2s"; slow = "1s"; {retry}}};
    ping : {{ type = "icmp"; scope = "node"; apply = [ "*" ]; failover = false; interval = "5s"; }};
}};
{vips}
services : {{
    web : {{
        members = ( {members} );
        checks = [ "http" ]; {member_vips}restart = {restart};
    }};
    {services}
}};
receivers : {{
    ops : {{ type = "email"; to = [ "ops@lab.test" ]; from = "ephor@lab.test"; server = "smtp://{receiver}"; }};
    pager : {{ type = "webhook"; url = "http://{receiver}:{pager_port}/"; severity = "critical"; }};
}};
"""

# With a weight, the address stays when the script fails on both nodes. With equal priorities, it does not move back
# to a repaired node. It is announced as often as Ephor checks which machine answers for it, and after a partition.
# Rows without a repair compare speed, so they have no weight: a node with a failed script then resigns at once.
KEEPALIVED = """
global_defs {{
    router_id {node}
    vrrp_version 3
    vrrp_garp_master_refresh 5
    vrrp_higher_prio_send_advert true
    script_user root
    enable_script_security
    smtp_server {receiver}
    smtp_helo_name {node}
    notification_email_from keepalived@lab.test
    notification_email {{
        ops@lab.test
    }}
}}
vrrp_script web {{
    script "/usr/lib/nagios/plugins/check_http -t 2 -I {address} -p {port}"
    interval 1
    timeout 3
    fall {fall}
    rise 2
    weight {weight}
}}
"""
VRRP_INSTANCE = """
vrrp_instance {name} {{
    state BACKUP
    interface {vrrp_interface}
    virtual_router_id {router_id}
    priority {priority}
    {preemption}
    {peers}
    advert_int 1
    smtp_alert
    virtual_ipaddress {{
        {vip} dev {interface}
    }}
    track_script {{
        web
    }}
}}
"""

# Monit restarts a missing process in the next cycle. It suspends the http check of a new process for the timeout of the
# start program, and waits as long for a start that has failed, so the default of 30 s would be a handicap.
MONIT = """
set daemon 1
set log /run/node/monit.log
set pidfile /run/monit.pid
set idfile /run/node/monit.id
set statefile /run/node/monit.state
set mailserver {receiver}
set mail-format {{ from: monit@lab.test }}
set alert ops@lab.test but not on {{ instance, pid, ppid }}

check process web with pidfile /run/node/application.pid
    start program = "{script} start" with timeout {timeout_s} seconds
    stop program = "{script} stop"
    restart program = "{script} restart" with timeout {timeout_s} seconds
    if failed host {address} port 80 protocol http request "/" with timeout 2 seconds for {fall} cycles then restart
"""


def make_clock_env(world: World, node: str) -> dict[str, str]:
    """With this environment, a program adds the seconds in the file NODE.clock to the time of day."""
    if not world.row.has_clocks:
        return {}
    libraries, clock = glob.glob(FAKETIME), world.path(f"{node}.clock")
    claim(libraries, "libfaketime is missing: apt-get install libfaketime")
    if not clock.exists():
        clock.write_text("+0")
    return dict(LD_PRELOAD=libraries[0], FAKETIME_TIMESTAMP_FILE=str(clock), FAKETIME_CACHE_DURATION="1",
                FAKETIME_DONT_FAKE_MONOTONIC="1", FAKETIME_DISABLE_SHM="1")


class Ephor(Contender):
    """Three controllers on machines of their own; the nodes have ephor-node."""
    controllers = 3

    def start(self) -> None:
        self.cluster = self.lab.cluster = Cluster(self.lab, self.controllers)
        self.configure(80)
        if self.world.row.machines == 1:
            self.world.add_fixed_address()
        self.write_known_hosts()
        self.form()
        wait_for("web is on n1, and each standby is fit", self.is_ready, every=0.5)

    def write_known_hosts(self) -> None:
        self.world.path("known_hosts").write_text("".join(
            f"{self.world.addresses[node]},{node}.test {self.world.path(node, 'host_key.pub').read_text()}"
            for node in self.world.machines))

    def make_policy(self, port: int, nodes: list[str], addresses: list[str]) -> str:
        row, layout = self.world.row, self.world.row.layout
        vips = dict(zip(("web", "web2"), addresses if row.machines > 1 else ()))
        interface = "" if layout.renamed else f'interface = "{layout.interface}"; '
        definitions = " ".join(f'{name} : {{ address = "{vip}"; {interface}}};' for name, vip in vips.items())
        return POLICY.format(
            nodes=" ".join(f'{host} : {{ address = "{self.world.addresses[host]}"; '
                           f'transport = "{"ssh" if host in nodes else "none"}"; }};'
                           for host in (*nodes, *row.hosts, *row.servers)),
            members=", ".join(f'{{ node = "{node}"; priority = {100 - 5 * i}; }}' for i, node in enumerate(nodes)),
            services=" ".join(f'{name} : {{ mode = "observe"; members = ( {{ node = "{host}"; }} ); '
                              'checks = [ "http" ]; };' for name, host in zip(row.services, row.servers)),
            restart=json.dumps([*APPLICATION, "/run/node", "restart"]), port="" if port == 80 else f":{port}",
            retry='retry = "150ms"; ' if self.controllers == 2 else "",
            vips=f"vips : {{ {definitions} }};" if vips else "",
            member_vips=f"vips = [ {', '.join(map(json.dumps, vips))} ]; " if vips else "",
            receiver=f"[{layout.receiver}]" if ":" in layout.receiver else layout.receiver, pager_port=PAGER_PORT)

    def write_policy(self, controller: Any, policy: str) -> None:
        path = pathlib.Path(controller.home, "ephor.conf")
        path.write_text(path.read_text().partition("\nnodes : {")[0] + policy)

    def configure(self, port: int) -> None:
        layout = self.world.row.layout
        policy = self.make_policy(port, self.world.nodes, [layout.vip] if layout.has_other_pair else layout.vips)
        for controller in self.cluster.all:
            self.write_policy(controller, policy)
        self.lab.edit_all(*self.world.row.edits)

    def form(self) -> None:
        self.cluster.form()

    def is_ready(self) -> bool:
        return any(service["name"] == "web" and service["active"] == "n1" and
                   all(member["state"] == "ok" and (member["fit"] or member["active"]) for member in service["members"])
                   for service in self.cluster.leader().json("status").get("services", []))

    def check_port(self, port: int) -> None:
        self.configure(port)
        print(self.cluster.leader().ctl("config", "apply", "--yes").stdout)

    def kill_leader(self) -> None:
        leader = self.cluster.leader()
        self.world.repairs.callback(leader.start)
        self.world.unplug(leader.name)
        leader.kill()

    def kill_controllers(self) -> None:
        for controller in self.cluster.running():
            controller.kill()

    def is_recovery(self, message: Message) -> bool:
        return message.subject.startswith("[OK]")

    def query_availability(self, controller: Any) -> list[dict[str, Any]]:
        period = f"{round(1000 * (time.monotonic() - self.world.began))}ms"
        try:
            return list(json.loads(subprocess.check_output(
                controller.command("--json", "availability", "web", "--period", period),
                env=self.lab.env, timeout=REPORT_MAX_S))["objects"])
        except subprocess.SubprocessError as error:
            self.world.note(f"{controller.name}: {error}")
            return []

    def query_downtime_s(self) -> float | None:
        """A controller that is cut off lacks part of the history, so the most complete report counts."""
        with concurrent.futures.ThreadPoolExecutor() as pool:  # A hung one must not lengthen the period of the others.
            answers = pool.map(self.query_availability, self.cluster.running())
        reports = [report for answer in answers for report in answer if report["kind"] == "service"]
        self.world.note(f"availability: {reports}")
        if not reports:
            claim(not self.world.row.is_repaired, "no controller reports the availability after the repair")
            return None
        _, down_ms = min((report["unknown_ms"] + report["not_watched_ms"], report["critical_ms"]) for report in reports)
        return float(down_ms) / 1000


class Pair(Ephor):
    """Each of the two or three nodes is a controller, and the gateway breaks ties. The controller of n1 leads."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.controllers = len(world.nodes)
        self.spares = {node: Controller(self.lab, f"c{node[1:]}") for node in world.spares}
        if world.row.release:
            self.use_programs(f"{self.lab.build}/releases/{world.row.release}")

    def use_programs(self, folder: str) -> None:
        self.lab.env.update(EPHORD=f"{folder}/ephord", LAB_NODE_PROGRAM=f"{folder}/ephor-node")

    def controller(self, node: str) -> Any:
        return self.spares.get(node) or self.cluster[f"c{node[1:]}"]

    def install(self, node: str) -> None:
        controller = self.controller(node)
        controller.move_to_node(node[1:])
        controller.address = self.world.addresses[node]
        controller.env.update(make_clock_env(self.world, node) or
                              controller.bad_disk_env(self.lab.path(node, "bad-disk")))

    def form_other_pair(self) -> None:
        """Its cluster and its service have the same names as ours."""
        first, second = self.spares.values()
        for controller in first, second:
            self.write_policy(controller, self.make_policy(80, self.world.spares, [self.world.row.layout.second_vip]))
        self.cluster.offline("cluster", "init", first.name, first.address, "--dir", f"{first.home}/cluster")
        first.start()
        wait_for("the other pair has a policy", lambda: first.json("status").get("cluster", {}).get("policy_index"))
        self.join(second, first)
        wait_for("the other pair has two voters", lambda: (first.member(second.name) or {}).get("kind") == "voter")
        first.ctl("cluster", "tie-breaker", self.world.row.layout.tie_breaker)

    def join(self, controller: Any, inviter: Any) -> None:
        """The inviter has the key of the CA."""
        bundle = f"{controller.home}/invitation.bundle"
        inviter.ctl("cluster", "add", controller.name, controller.address, "--dir", f"{inviter.home}/cluster",
                    "--out", bundle)
        self.cluster.offline("cluster", "join", bundle, "--dir", f"{controller.home}/cluster",
                             "--state-dir", f"{controller.home}/state")
        controller.start()

    def is_redundant(self) -> bool:
        return all(pair.pair_of(c).get("taken_over") is False and c.cluster().get("leader") and
                   all(member["state"] == "ok" and (member["fit"] or member["active"])
                       for service in c.json("status").get("services", []) for member in service["members"])
                   for c in self.cluster.all)

    def form(self) -> None:
        layout = self.world.row.layout
        if not layout.tie_breaker.startswith("fe80:"):  # A canary cannot name its interface.
            self.lab.edit_all(("local : {", f'local : {{ canaries = [ "{layout.tie_breaker}" ];'))
        for node in self.world.machines:
            self.install(node)
        if layout.has_other_pair:
            self.form_other_pair()
        self.cluster.form()
        first = self.controller("n1")
        if self.world.row.has_gateway:
            first.ctl("cluster", "tie-breaker", layout.tie_breaker)
        self.cluster.service_is("n1")
        if self.controllers == 2:
            pair.lead(self.lab, first.name)

    def boot(self, node: str) -> None:
        self.controller(node).start()

    def hand_over(self, node: str) -> None:
        self.lab.lab("on", node[1:], "sh", f"{TOP}/etc/systemd/handover.sh", "leave")

    def stop(self, node: str) -> None:
        if self.controller(node).process:
            self.controller(node).stop()

    def lose_power(self, node: str) -> None:
        if self.controller(node).process:
            self.controller(node).kill()


class Keepalived(Contender):
    def start(self) -> None:
        self.configure(80)
        nodes = self.world.machines if self.world.row.layout.has_other_pair else self.world.nodes
        first = ["n1", "n3"] if self.world.row.layout.has_other_pair else ["n1"]
        for node in first:
            self.boot(node)
        wait_for("n1 has the address", lambda: self.world.client.request().is_served, every=0.5)
        for node in nodes:
            if node not in first:
                self.boot(node)
        wait_for("all nodes have sent mail", lambda: all(
            any(node in mail.subject for mail in self.world.mail.messages) for node in nodes), every=0.5)

    def make_instance(self, node: str, vip: str) -> str:
        """The second address has an instance of its own, because it may have another family or another holder."""
        row, layout = self.world.row, self.world.row.layout
        is_second, interface = vip == layout.second_vip, layout.renamed.get(node, layout.interface)
        if layout.has_other_pair and is_second != (node in self.world.spares):
            return ""
        is_preferred = is_second and node == layout.second_holder == "n2"
        peers = "\n".join(self.world.addresses[other] for other in self.world.nodes if other != node)
        return VRRP_INSTANCE.format(
            name="web2" if is_second else "web", router_id=51 + is_second, priority=150 if is_preferred else 100,
            preemption="" if row.is_repaired or is_preferred else "nopreempt", vip=vip + layout.vrrp_prefix,
            interface=interface, vrrp_interface=layout.vrrp_interface or interface,
            peers=f"unicast_peer {{\n{peers}\n}}" if layout.is_vrrp_unicast else "")

    def configure(self, port: int) -> None:
        row = self.world.row
        for node in self.world.machines:
            self.world.path(node, "keepalived.conf").write_text(
                KEEPALIVED.format(node=node, address=self.world.addresses[node], port=port,
                                  receiver=row.layout.receiver, weight=-50 if row.is_repaired else 0,
                                  fall=FALL if "monit" in row.tools else 2) +
                "".join(self.make_instance(node, vip) for vip in row.layout.vips))

    def boot(self, node: str) -> None:
        clock = make_clock_env(self.world, node)
        self.lab.lab("on", node[1:], "env", *map("=".join, clock.items()), "sh", "-c",
                     "keepalived --use-file=/run/node/keepalived.conf --vrrp --dont-fork "
                     "--log-console --no-syslog --pid=/run/keepalived.pid >>/run/node/keepalived.log 2>&1 </dev/null &")

    def stop(self, node: str) -> None:
        self.lab.lab("on", node[1:], "sh", "-c", "pid=/run/keepalived.pid; [ ! -e $pid ] || kill $(cat $pid); "
                     "while [ -e $pid ]; do sleep 0.05; done")

    def check_port(self, port: int) -> None:
        self.configure(port)
        for node in self.world.nodes:
            self.lab.lab("on", node[1:], "sh", "-c", "kill -HUP $(cat /run/keepalived.pid)")

    def is_recovery(self, message: Message) -> bool:
        """Its mails only state the new role of a node."""
        return message.at >= self.world.row.seconds


class Fixed(Contender):
    """The address is part of the network configuration of n1."""

    def boot(self, node: str) -> None:
        if node == "n1":
            self.world.add_fixed_address()


class Monit(Fixed):
    """It runs on each node and restarts the application there. It cannot move the address."""

    def boot(self, node: str) -> None:
        super().boot(node)
        row, path = self.world.row, self.world.path(node, "monitrc")
        path.touch(0o600)
        path.write_text(MONIT.format(address=ADDRESSES[node], receiver=ADDRESSES["cli"], fall=FALL,
                                     script=" ".join((*APPLICATION, "/run/node")),
                                     timeout_s=math.ceil(row.start_s + row.warm_up_s) + 2))
        self.lab.lab("on", node[1:], "monit", "-c", "/run/node/monitrc")
        wait_for(f"Monit runs on {node}", self.world.path(node, "monit.state").exists)

    def is_recovery(self, message: Message) -> bool:
        return "succeeded" in message.subject or "Exists" in message.subject


CONTENDERS: dict[str, type[Contender]] = {"ephor": Ephor, "pair": Pair, "keepalived": Keepalived, "monit": Monit,
                                          "fixed": Fixed}

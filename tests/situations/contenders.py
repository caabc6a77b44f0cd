"""What keeps the address on a node: Ephor, Keepalived, or nothing. The tools check the same page each second, with the
same timeout, and send mail to the same server."""
import json
import pathlib

import pair
from cluster import Cluster
from lab import wait_for
from situations.scores import Message
from situations.witnesses import PAGER_PORT
from situations.world import ADDRESSES, APPLICATION, NODES, VIP, Contender

# The checks are those that "ephorctl setup" writes. All limits and delays have their defaults.
POLICY = """
nodes : {{ {nodes} }};
checks : {{
    http : {{ type = "http"; url = "http://$ADDRESS${port}/"; interval = "1s"; timeout = "2s"; slow = "1s"; }};
    ping : {{ type = "icmp"; scope = "node"; apply = [ "*" ]; failover = false; interval = "5s"; }};
}};
vips : {{ web : {{ address = "{vip}"; interface = "eth0"; }}; }};
services : {{
    web : {{
        members = ( {{ node = "n1"; priority = 100; }}, {{ node = "n2"; priority = 95; }} );
        checks = [ "http" ]; vips = [ "web" ]; restart = {restart};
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
    fall 2
    rise 2
    weight -50
}}
vrrp_instance web {{
    state BACKUP
    interface eth0
    virtual_router_id 51
    priority 100
    advert_int 1
    smtp_alert
    virtual_ipaddress {{
        {vip}/32 dev eth0
    }}
    track_script {{
        web
    }}
}}
"""


class Ephor(Contender):
    """Three controllers on machines of their own; the nodes have ephor-node."""
    controllers = 3

    def start(self) -> None:
        self.cluster = self.lab.cluster = Cluster(self.lab, self.controllers)
        self.configure(80)
        known_hosts = self.world.path("known_hosts")
        for node in NODES:
            known_hosts.write_text(known_hosts.read_text().replace(ADDRESSES[node], f"{ADDRESSES[node]},{node}.test"))
        self.form()
        wait_for("web is on n1, and n2 is fit", self.is_ready, every=0.5)

    def configure(self, port: int) -> None:
        row = self.world.row
        policy = POLICY.format(
            nodes=" ".join(f'{host} : {{ address = "{ADDRESSES[host]}"; '
                           f'transport = "{"ssh" if host in NODES else "none"}"; }};'
                           for host in (*NODES, *row.hosts, *row.servers)),
            services=" ".join(f'{name} : {{ mode = "observe"; members = ( {{ node = "{host}"; }} ); '
                              'checks = [ "http" ]; };' for name, host in zip(row.services, row.servers)),
            restart=json.dumps([*APPLICATION, "/run/node", "restart"]), port="" if port == 80 else f":{port}",
            vip=VIP, receiver=ADDRESSES["cli"], pager_port=PAGER_PORT)
        for controller in self.cluster.all:
            path = pathlib.Path(controller.home, "ephor.conf")
            path.write_text(path.read_text().partition("\nnodes : {")[0] + policy)
        self.lab.edit_all(*row.edits)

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

    def is_recovery(self, message: Message) -> bool:
        return message.subject.startswith("[OK]")


class Pair(Ephor):
    """Each node is a controller, and the gateway breaks ties. The controller of n1 leads."""
    controllers = 2

    def form(self) -> None:
        pair.form(self.lab, pair.GATEWAY)
        pair.lead(self.lab, "c1")

    def boot(self, node: str) -> None:
        self.cluster[f"c{node[1:]}"].start()

    def lose_power(self, node: str) -> None:
        self.cluster[f"c{node[1:]}"].kill()


class Keepalived(Contender):
    def start(self) -> None:
        self.configure(80)
        self.boot("n1")
        wait_for("n1 has the address", lambda: self.world.client.request().is_served, every=0.5)
        self.boot("n2")
        wait_for("both nodes have sent mail", lambda: all(
            any(node in mail.subject for mail in self.world.mail.messages) for node in NODES), every=0.5)

    def configure(self, port: int) -> None:
        for node in NODES:
            self.world.path(node, "keepalived.conf").write_text(
                KEEPALIVED.format(node=node, address=ADDRESSES[node], port=port, vip=VIP, receiver=ADDRESSES["cli"]))

    def boot(self, node: str) -> None:
        self.lab.lab("on", node[1:], "sh", "-c", "keepalived --use-file=/run/node/keepalived.conf --vrrp --dont-fork "
                     "--log-console --no-syslog --pid=/run/keepalived.pid >>/run/node/keepalived.log 2>&1 </dev/null &")

    def check_port(self, port: int) -> None:
        self.configure(port)
        for node in NODES:
            self.lab.lab("on", node[1:], "sh", "-c", "kill -HUP $(cat /run/keepalived.pid)")

    def is_recovery(self, message: Message) -> bool:
        """Its mails only state the new role of a node."""
        return message.at >= self.world.row.seconds


class Fixed(Contender):
    """The address is part of the network configuration of n1."""

    def boot(self, node: str) -> None:
        if node == "n1":
            self.world.ip(node, f"addr add {VIP}/32 dev eth0")


CONTENDERS: dict[str, type[Contender]] = {"ephor": Ephor, "pair": Pair, "keepalived": Keepalived, "fixed": Fixed}

"""Two sites and a witness, with a round trip of 40 ms between each two. c1 and n1 are in the east; c2, n2 and n3 in the
west; the witness c3, the name server and the client in a third site. Each site has an address, and one name leads to
the active one; a second name belongs to the west. The fence device does not depend on any site."""
import itertools
import os
import shutil
import subprocess
import time

from clouds import DNSPYTHON, KEY, NAME, NameServer
from database_rounds import Client, PowerStrip, PrimaryWatch
from holder_faults import SETTINGS, drilled
from lab import HERE, TOP, VIP, Tool, claim, stays, wait_for
from postgres_rounds import Postgres
from replicated import PATIENCE, edits
from scenario import scenario

ADDRESSES = {"east": VIP, "west": "10.77.0.101"}
MACHINES = {"east": ("c1", "n1"), "west": ("c2", "n2", "n3")}
NAME_SERVER = "10.77.0.253"
WAIT_S = 6
SITES = """quorum : { election = "1s"; heartbeat = "200ms"; };
sites : { east : { controllers = [ "c1" ]; }; west : { controllers = [ "c2" ]; };
          third : { controllers = [ "c3" ]; }; };
"""


class NameClient(Client):
    def find_address(self):
        answers = self.server.lab.tools["dns"].lookup(NAME)
        if not answers:
            raise OSError("the name has no address")
        return answers[0]


def separate_sites(lab):
    lines = ["link set lo up", f"addr add {NAME_SERVER}/24 dev br0"]
    for site, machines in MACHINES.items():
        lines += [f"link add br-{site} up type bridge", *(f"link set {name} master br-{site}" for name in machines)]
    for site in (*MACHINES, "third"):
        lines += [f"link add {site} up type veth peer name to-{site}",
                  f"link set to-{site} up master {f'br-{site}' if site in MACHINES else 'br0'}"]
    subprocess.run(["ip", "-n", lab.ns("sw"), "-batch", "-"], input="\n".join(lines), text=True, check=True)
    inside = ("ip", "netns", "exec", lab.ns("sw"))
    lab.tools["wan"] = Tool([*inside, "python3", os.path.join(HERE, "wan.py"), "20", *MACHINES, "third"])
    lab.tools["west"] = Tool([ADDRESSES["west"] if word == VIP else word for word in lab.tools["watch"].process.args])
    lab.prioritize_tools()
    lab.tools["dns"] = NameServer("knotd", lab.path("dns"), NAME_SERVER, 53, inside)
    wait_for("the name server", lab.tools["dns"].is_up)


def configure(lab):
    def published(east):
        return f'''interface = "none"; provider : {{
            command = [ "{lab.path("providers", "rfc2136")}" ]; secret_file = "{lab.path("tsig")}";
            params : {{ server = "{NAME_SERVER}"; site_east = "{east}"; site_west = "{ADDRESSES["west"]}"; }}; }};'''

    shutil.copytree(os.path.join(TOP, "etc", "providers"), lab.path("providers"))
    with open(os.open(lab.path("tsig"), os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
        file.write(KEY)
    lab.edit_all(
        *((f"{n} : {{ address", f'{n} : {{ site = "{site}"; address') for site in MACHINES for n in MACHINES[site][1:]),
        ('vips = [ "web" ];', f'vips = [ "web", "west", "name", "local" ]; site_wait = "{WAIT_S}s";'),
        (f'address = "{VIP}";', f'address = "{VIP}"; site = "east";'),
        ("\nvips : {", f'''\n{SITES} defaults : {{ vip : {{ lease = "4s"; }}; }}; vips : {{
            west : {{ address = "{ADDRESSES["west"]}"; interface = "eth0"; site = "west"; }};
            name : {{ address = "{NAME}"; {published(VIP)} }};
            local : {{ address = "west-{NAME}"; site = "west"; {published("never validated")} }};'''))


class Sites:
    """The primary is on n1, and a client writes through the name. ONE-PRIMARY is watched all the time."""

    def __init__(self, lab):
        self.lab, self.west, self.acknowledged = lab, lab.cluster["c2"], {}
        self.server = Postgres(lab, synchronous=1)
        self.server.set_up()
        separate_sites(lab)
        configure(lab)
        self.strip = PowerStrip(lab)
        lab.cluster.form()
        lab.cluster.extend("c3")
        lab.cluster.add("c3", "--witness").start()
        wait_for("the witness votes", lambda: lab.cluster.is_voter("c3"), 30)
        PrimaryWatch(self.server)
        NameClient(self.server, itertools.count(1), self.acknowledged)
        self.is_served_in("east")
        lab.in_journal("vip/west/holder: .*the address is unused")
        self.becomes_whole()
        rtt_us = {node["name"]: node["rtt_us"] for node in lab.cluster["c1"].json("status")["nodes"]}
        claim(rtt_us["n2"] >= 40000, f"the sites are too close: {rtt_us}")

    def service(self):
        return wait_for("a status", lambda: self.west.json("status").get("services"))[0]

    def cut(self, links):
        print(links, file=self.lab.tools["wan"].process.stdin, flush=True)

    def is_served_in(self, site):
        wait_for(f"web is steady in the {site}",
                 lambda: (s := self.service()).get("site") == site and s["phase"] == "steady", PATIENCE, 0.2)
        claim(self.lab.tools["dns"].lookup(NAME) == [ADDRESSES[site]], "the name leads elsewhere")
        count = len(self.acknowledged)
        wait_for("writes are acknowledged", lambda: len(self.acknowledged) > count + 5, PATIENCE)
        missing = set(self.acknowledged) - self.server.rows_on(self.service()["active"][1])
        claim(not missing, f"DATA-FIRST: the rows {sorted(missing)} are missing")

    def becomes_whole(self):
        rows = set(self.acknowledged)
        wait_for("all members have all rows",
                 lambda: all(rows <= (self.server.rows_on(n) or set()) for n in (1, 2, 3)), PATIENCE, 0.5)
        wait_for("no problem is left", lambda: self.west.json("status").get("problems") == [], 30, 0.2)
        claim("Diagnosis" not in (why := self.west.ctl("why", "web").stdout), why)

    def restore_east(self):
        self.cut("")
        self.strip.switch_on(1)
        self.lab.lab("power", 1, "on")
        self.becomes_whole()
        self.is_served_in("west")


def two_sites(seconds):
    return scenario(edits=edits(5432, "synchronous = 1; max_lag = 1048576;"), settle=False, nodes=3,
                    controllers=2, patient=False, tier="slow", seconds=seconds,
                    needs=("psql", "knotd", "dig", DNSPYTHON))


@two_sites(seconds=60)
def a_lost_site_loses_no_acknowledged_row_and_rejoins(lab):
    sites = Sites(lab)
    forecast = sites.west.ctl("simulate", "--down", "site/east").stdout
    claim("site-wait" in forecast and "from site east to site west" in forecast, forecast)
    forecast = sites.west.ctl("simulate", "--down", "site/west").stdout
    claim("commits hang" in forecast, forecast)
    lost_at = time.monotonic()
    sites.cut("east/west east/third")
    lab.cluster["c1"].kill()
    lab.lab("power", 1, "off")
    wait_for("why explains the wait",
             lambda: "it leaves the site in" in sites.west.ctl("why", "web", check=False).stdout)
    sites.is_served_in("west")
    claim(time.monotonic() - lost_at > WAIT_S, "it has not waited")
    lab.cluster["c1"].start()
    sites.restore_east()
    page = lab.page("/services/web")[1]
    claim("<dt>Site</dt><dd>west" in page, page)


@two_sites(seconds=80)
def a_cut_between_sites_gives_no_second_primary(lab):
    """The witness reaches both sites. First the leader is on the side of the primary, then on the other."""
    sites = Sites(lab)
    east = lab.cluster["c1"]
    forecast = east.ctl("simulate", "--down", "link/east/west").stdout
    claim("commits hang" in forecast, forecast)
    sites.cut("east/west")
    stays("n1 is the primary", lambda: sites.server.accepts_writes(sites.server.connect("n1")), 2 * WAIT_S)
    sites.cut("")
    sites.is_served_in("east")
    sites.cut("east/third")
    lab.in_journal("c3: is absent")
    sites.cut("")
    sites.becomes_whole()
    east.ctl("cluster", "transfer", "c2")
    lab.in_journal("c2: leads in term")
    sites.becomes_whole()
    forecast = sites.west.ctl("simulate", "--down", "link/east/west").stdout
    claim("from site east to site west" in forecast, forecast)
    with sites.strip.lock:  # The fence device does not react.
        sites.cut("east/west")
        wait_for("n1 is to be switched off", lambda: sites.service()["phase"] == "fencing", 40)
        stays("nothing is promoted", lambda: sites.service()["phase"] == "fencing", 3)
    sites.is_served_in("west")
    sites.restore_east()


@two_sites(seconds=45)
def a_drained_site_gets_its_database_back(lab):
    sites = Sites(lab)
    for site, text in (("west", "could not commit"), ("north", "there is no 'site/north'")):
        refused = sites.west.ctl("drain", "--site", site, "--yes", check=False)
        claim(refused.returncode != 0 and text in refused.stdout + refused.stderr, str(refused))
    unasked = sites.west.ctl("drain", "--site", "east", check=False)
    claim(unasked.returncode != 0 and "What will happen" in unasked.stdout and sites.service()["site"] == "east",
          f"a site is drained without a question: {unasked}")
    sites.west.ctl("drain", "--site", "east", "--yes")
    claim(sites.service()["site"] == "west", "drain has not waited")
    sites.is_served_in("west")
    sites.west.ctl("drain", "--site", "east", "--off", "--yes")
    claim(sites.service()["site"] == "east", "drain --off has not waited")
    sites.is_served_in("east")
    sites.becomes_whole()


@scenario(SETTINGS, settle=False, nodes=3, tier="slow", seconds=15)
def a_drill_stays_in_its_site(lab):
    """n2 has a higher priority than n3, but is in the other site."""
    lab.edit(*((f"n{n} : {{ address", f'n{n} : {{ site = "{site}"; address') for n, site in ((1, "east"), (2, "west"))),
             ("\nnodes : {", '\nnodes : { n3 : { site = "east"; address = "10.77.0.13"; };'),
             ("members = (", 'members = ( { node = "n3"; priority = 1; },'),
             ('vips = [ "web" ];', 'vips = [ "web", "west" ];'), (f'"{VIP}";', f'"{VIP}"; site = "east";'),
             ("\nvips : {", f'''\nsites : {{ east : {{ }}; west : {{ }}; }}; vips : {{
                 west : {{ address = "{ADDRESSES["west"]}"; interface = "eth0"; site = "west"; }};'''))
    lab.start()
    wait_for("web is well on n1", lambda: (s := lab.service())["active"] == "n1" and s["state"] == "ok"
             and all(node["state"] == "ok" for node in lab.status()["nodes"]), 30)
    claim(drilled(lab, "arp")["there"] == "n3", "the drill has left the site")
    refused = lab.ctl("drill", "web", "--to", "n2", "--yes", check=False)
    claim("on both nodes" in refused.stderr, str(refused))
    claim(drilled(lab, "none", "--to", "n2", "--probe", "none")["there"] == "n2", "the drill has ignored --to")

"""Builds the site of the system test, and installs Ephor there by the commands of README.md and doc/."""
import concurrent.futures
import glob
import os
import re
import shutil
import time

import group
from clients import Client, Reader, Roles, Writer
from fleet import Fleet
from lab import ask, claim, wait_for
from machines import GATEWAY, NETWORK, Host, Machine, Switch
from outside import CERTIFICATE, KEY, MAIL_USER, SECRETS, Outside
from surroundings import ContainerClient, StaleClient, equip

HERE = os.path.dirname(os.path.abspath(__file__))
CONF = "/etc/ephor/ephor.conf"
TRAITS = ("long-names", "sudo", "shell")
PAIRS = ("pair", "fenced-pair")  # The tie-breaker is the gateway, or a power-off.
# With a fault every half minute, Ephor would rightly use up its budgets, exclude members and lengthen leases.
LOOSE_LIMITS = 'restart_window = "20s"; moves_window = "20s"; flaps_max = 0;'
# These replace the fence devices. The database stays synchronous, so that no row may be lost with either.
METHODS = {"detach": 'detach = [ "/usr/local/sbin/ephor-postgres", "detach" ];',
           "lease": 'fencing = "lease"; '
                    'role_lease : { ports = [ 5432 ]; stop = [ "/usr/local/sbin/ephor-postgres", "halt" ]; };'}
SITES = ("east", "west", "third")
SITE_LEASE_S = 4
NGINX = """worker_processes 1;
pid /run/nginx.pid;
events { }
http {
    access_log off;
    server {
        listen 8080;
        listen 8443 ssl;
        ssl_certificate /etc/ssl/site.crt;
        ssl_certificate_key /etc/ssl/site.key;
        location / { return 200 $hostname; }
        location /files/ { if (-f /srv/broken) { return 500; } return 200 $hostname; }
    }
}
"""
HAPROXY = """global
    nbthread 1
    maxconn 500
listen shop
    mode http
    bind :80
    timeout connect 300ms
    timeout client 10s
    timeout server 10s
    option redispatch 1
    retry-on conn-failure empty-response
    balance first
    server here 127.0.0.1:8080 maxconn 100
"""
POSTGRES = """listen_addresses = '*'
shared_buffers = 16MB
wal_log_hints = on
wal_keep_size = 256MB
"""
# Earlier packages reject these parts of the configuration.
UNRELEASED = r"(?ms)^discover : .*?^};|^  worker : .*?$| ports : {.*?};|^  (files|index|books|unit) : .*? };$"


def read(path):
    with open(path, encoding="utf-8") as f:
        return f.read()


def in_parallel(function, items):
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(function, items))


class Timeline:
    def __init__(self):
        self.begin = time.monotonic()
        self.entries = []

    def add(self, text, at=None):
        self.entries.append((at or time.monotonic(), text))

    def text(self):
        wall = time.time() - time.monotonic()
        return "".join(f"{time.strftime('%H:%M:%S', time.gmtime(wall + at))}.{int((wall + at) % 1 * 100):02d}  {text}\n"
                       for at, text in sorted(self.entries))


class Site:
    """Three servers, or a pair, that are controllers and nodes, and monitored hosts behind two switches."""

    def __init__(self, args, traits, timeline):
        self.args = args
        self.traits = traits
        self.is_pair = any(trait in PAIRS for trait in traits)
        self.has_sites = False  # A step puts each machine into one.
        self.timeline = timeline
        self.revisions = [0]  # of the configuration; the last one is active
        prefix = "shop-production-" if "long-names" in traits else "m"
        self.machines = [Machine(f"{prefix}{n}", 10 + n, args) for n in ((1, 2) if self.is_pair else (1, 2, 3))]
        self.switches = [Switch(f"switch-{letter}", 21 + n) for n, letter in enumerate("ab")]
        self.hosts = [Host(f"h{n:02}", 30 + n, args, self.switches[n % 2]) for n in range(1, args.hosts + 1)]
        self.outside = Outside(self.machines, timeline)
        self.awaits_upgrade = args.start_with != args.packages
        self.fleet = Fleet(self.machines)
        self.writer = Writer("db", "db", f"{NETWORK}.220", 5432, self)
        self.web = Client("web", "web", f"{NETWORK}.210", 8080, self)
        self.books = Client("books", "books", group.ADDRESS, group.PORT, self)
        self.has_fences = not set(METHODS) & set(traits)
        self.stale_clients = [StaleClient(m, 25 + n, self.web.address) for n, m in enumerate(self.machines)]
        self.clients = [*(Client("shop", f"shop{n}", f"{NETWORK}.20{n}", 80, self) for n in (1, 2, 3)),
                        self.web, ContainerClient("web", "web", self.web.address, self), self.writer, self.books]
        if self.is_pair:  # Commits hang without the only standby, which must not hide a loss of the address.
            self.clients.append(Reader("db", "db", self.writer.address, 5432, self))
        self.roles = Roles(self.machines, timeline, "detach" in traits)

    # ---------------------------------------------------------------- what exists before Ephor

    def start_servers(self):
        for machine in self.machines:
            equip(machine, allows_root="sudo" not in self.traits)
            group.install(machine)
            machine.write("/etc/nginx/nginx.conf", NGINX)
            machine.write("/etc/ssl/site.crt", read(CERTIFICATE))
            machine.write("/etc/ssl/site.key", read(KEY), 0o600)
            machine.write("/etc/haproxy/haproxy.cfg", HAPROXY + "".join(
                f"    server {other.name} {other.address}:8080 maxconn 100\n" for other in self.machines
                if other is not machine))
            settings = glob.glob(f"{machine.root}/etc/postgresql/*/main")[0].removeprefix(machine.root)
            machine.write(f"{settings}/conf.d/shop.conf", POSTGRES + "synchronous_standby_names = 'ANY 1 (*)'\n")
            machine.write(f"{settings}/pg_hba.conf", f"local all,replication all trust\n"
                                                     f"host all,replication all {NETWORK}.0/24 trust\n")
        for device in self.machines + self.hosts:
            device.power_on()
        in_parallel(Machine.wait_until_booted, self.machines)
        first, *standbys = self.machines
        in_parallel(lambda machine: machine.shell(f"""
            data=$(echo /var/lib/postgresql/*/main)
            systemctl stop 'postgresql@*'
            rm -r $data
            runuser -u postgres -- pg_basebackup -D $data -R -c fast \
                -d 'host={first.address} application_name={machine.name}'
            pg_ctlcluster $(cat $data/PG_VERSION) main start"""), standbys)
        first.run("psql", "-U", "postgres", "-c", "CREATE TABLE orders (id bigint PRIMARY KEY)")

    # ---------------------------------------------------------------- Ephor

    def install_package(self, machine, folder):
        package = glob.glob(f"{folder}/ephor_*.deb")[0]
        shutil.copy(package, f"{machine.root}/root/ephor.deb")
        output = machine.run("sh", "-c", "apt-get install --yes --reinstall /root/ephor.deb 2>&1")
        claim("not restarted" not in output and "did not start" not in output, f"{machine.name}: {output}")
        if "shell" in self.traits and machine is self.machines[0]:  # It holds its addresses with the script.
            machine.attempt("chmod", "-x", "/usr/libexec/ephor/ephor-node-portable")

    def allow_login(self, device):
        """As the provisioning of a machine would."""
        home = "/root"
        if "sudo" in self.traits:
            home = "/home/admin"
            device.run("useradd", "--create-home", "--password", "*", "admin")
            device.write("/etc/sudoers.d/admin", "admin ALL=(ALL) NOPASSWD: ALL\n", 0o440)
        device.write(f"{home}/.ssh/authorized_keys", self.machines[0].read("/etc/ephor/ssh_key.pub"))

    def set_up_cluster(self):
        first, *others = self.machines
        first.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/etc/ephor/ssh_key")
        for device in self.machines + self.hosts:
            self.allow_login(device)
        places = [word for m in self.machines for option in ("--node", "--controller")
                  for word in (option, f"{m.name}={m.address}")]
        user = ("--user", "admin") if "sudo" in self.traits else ()
        tie_breaker = ("--tie-breaker", GATEWAY) if "pair" in self.traits else ()
        first.run("ephorctl", "setup", *places, *user, *tie_breaker, "--vip", f"{NETWORK}.210",
                  "--check", "http://$ADDRESS$:8080/files/", "--restart", "systemctl restart nginx", "--yes")
        for machine in others:
            shutil.move(f"{first.root}/etc/ephor/{machine.name}.bundle", f"{machine.root}/root/bundle")
            machine.run("ephorctl", "setup", "/root/bundle")

    def configuration(self):
        revision = self.revisions[-1]
        methods = {name.upper(): text * (name in self.traits and not self.awaits_upgrade)
                   for name, text in METHODS.items()}
        has_fences = not any(methods.values())
        nodes = [*(f'{m.name} : {{ use = [ "server" ]; address = "{m.address}";' +
                   f' site = "{SITES[n]}";' * self.has_sites +
                   f' fence = [ "pdu{n}" ];' * has_fences + f'\n  host_key = "{m.host_key()}"; }};'
                   for n, m in enumerate(self.machines)),
                 *(f'{s.name} : {{ use = [ "switch" ]; address = "{s.address}"; }};' for s in self.switches),
                 *(f'{h.name} : {{ use = [ "host" ]; address = "{h.address}"; parents = [ "{h.switch.name}" ]; }};'
                   for h in self.hosts)]
        fences = [f'pdu{n} : {{ agent = "/usr/local/sbin/fence_pdu"; options = [ "ip={GATEWAY}:8000" ]; '
                  f'secret = "/etc/ephor/pdu{n}.secret"; }};' for n in range(len(self.machines)) if has_fences]
        more = (f'ssh{revision} : {{ type = "tcp"; port = 22; scope = "node"; apply = [ "role=server" ]; '
                'failover = false; };')
        words = {"NODES": "\n".join(nodes), "FENCES": "\n".join(fences), "DISK_INTERVAL": str(20 + revision),
                 "MORE_CHECKS": more if revision else "", **methods,
                 "UNFENCED": "" if has_fences else 'fencing = "none";',
                 "LIMITS": LOOSE_LIMITS if "endurance" in self.traits else "",
                 "SSH": 'ssh : { user = "admin"; sudo = true; };' if "sudo" in self.traits else "",
                 "MEMBERS": ", ".join(f'{{ node = "{m.name}"; priority = {100 - 10 * n}; }}'
                                      for n, m in enumerate(self.machines))}
        text = re.sub(r"@(\w+)@", lambda match: words[match[1]], read(f"{HERE}/ephor.conf"))
        if self.has_sites:  # As between routed sites, no controller asks for addresses by ARP across a link.
            text += (f'sites : {{ {" ".join(f"{name} : {{ }};" for name in SITES)} }};\n'
                     f'defaults : {{ vip : {{ lease = "{SITE_LEASE_S}s"; watch = false; }};\n'
                     '             service : { site_wait = "3s"; site_moves_max = 8; }; };\n')
        return re.sub(UNRELEASED, "", text) if self.awaits_upgrade else text

    def write_configuration(self, machines):
        for machine in machines:
            machine.write(CONF, self.configuration())

    def add_everything_else(self):
        first = self.machines[0]
        host_keys = first.run("ssh-keyscan", "-T", "30", "-t", "ed25519", *(host.address for host in self.hosts))
        for machine in self.machines:
            machine.write("/etc/ephor/known_hosts", host_keys, append=True)
            machine.write("/etc/ephor/site.crt", read(CERTIFICATE))
            machine.write("/usr/local/sbin/fence_pdu", read(f"{HERE}/fence_pdu.sh"), 0o755)
            machine.run("cp", "/usr/lib/ephor/databases/postgres", "/usr/local/sbin/ephor-postgres")
            machine.write("/etc/ephor/mail.secret",
                          f"user={MAIL_USER}\npassword={SECRETS['mail']}\nca=/etc/ephor/site.crt\n", 0o600)
            machine.write("/etc/ephor/pager.secret", f"header=Authorization: Bearer {SECRETS['pager']}\n", 0o600)
            for n, other in enumerate(self.machines):
                machine.write(f"/etc/ephor/pdu{n}.secret", f"plug={other.name}\npassword={SECRETS['pdu']}\n", 0o600)
            machine.run("useradd", "--groups", "ephor", "oncall")
        self.fleet.replace(born=4)
        self.write_configuration(self.machines)
        first.run("ephorctl", "config", "apply", "--yes")
        for machine in self.machines[1:]:
            self.wait_until_linked(machine)
            machine.run("systemctl", "reload", "ephor")  # to read the secret files
        if "fenced-pair" in self.traits:
            wait_for("the fence devices are the tie-breaker",
                     lambda: first.attempt("ephorctl", "cluster", "tie-breaker", "fence").returncode == 0, 60, 1)

    def install(self):
        self.timeline.add("booting")
        self.start_servers()
        self.timeline.add("installing the package")
        in_parallel(lambda machine: self.install_package(machine, self.args.start_with), self.machines)
        self.timeline.add("ephorctl setup")
        self.roles.double_promotions.clear()  # Each server was a primary of its own until it was cloned.
        self.set_up_cluster()
        self.timeline.add("adding services, hosts and receivers")
        self.add_everything_else()

    def ask(self, machine, view):
        return ask(machine.live_path("/run/ephor/ctl.sock"), view)

    def wait_until_linked(self, machine):
        wait_for(f"{machine.name} follows a leader", lambda: self.ask(machine, "cluster?consistent=1"), 60, 0.2)

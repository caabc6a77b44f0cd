"""One installation goes through what an administrator does in the first days, task after task.

Each task follows the manual, and does literally what Ephor then advises. Most faults are where two recipes meet, so
nothing is reset in between. Clients, mails and a chat judge.
"""
import glob
import http.server
import json
import re
import shlex
import shutil
import socketserver
import textwrap

from clients import in_background
from installation import in_parallel, read
from lab import TOP, claim, wait_for
from machines import FOLDER, GATEWAY, NETWORK, Host, Machine, call
from tutorial import OPERATOR_KEY, PATIENCE_S, provision, start_mail_server

WEB, CACHE, SECOND = (f"{NETWORK}.{number}" for number in (100, 101, 102))
SITES = ("www.shop.example", "blog.example", "wiki.example")
MAIL = f"--mail ops@example.org --mail-server smtp://{GATEWAY}"
AGE_PLUGIN = "/usr/local/bin/check_age"
HAPROXY = """defaults
  mode http
  timeout connect 1s
  timeout client 5s
  timeout server 5s
listen shop
  bind :8080
  server own 127.0.0.1:80
"""
NAGIOS = """define command {
  command_name check_port
  command_line /usr/lib/nagios/plugins/check_tcp -H $HOSTADDRESS$ -p $ARG1$
}
define host {
  host_name printer.example.org
  address %s
  max_check_attempts 1
}
define service {
  host_name printer.example.org
  service_description Web
  check_command check_port!80
  max_check_attempts 1
}
""" % GATEWAY


class Internet(http.server.BaseHTTPRequestHandler):
    """The web sites, and the webhook of a chat."""
    broken = set()
    chat = []

    def answer(self, status, location=None):
        self.send_response(status)
        if location:
            self.send_header("Location", location)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_GET(self):
        if self.path == "/":
            self.answer(302, "/home")
        else:
            self.answer(503 if self.headers["Host"] in self.broken else 200)

    def do_POST(self):
        self.chat.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"])
        self.answer(200)

    def log_message(self, *args):
        pass


class Queue(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"7\n" if self.rfile.readline() == b"LENGTH orders\n" else b"?\n")


def example(page, beginning):
    """Returns the display of a manual page that begins so."""
    text = re.search(rf"^({re.escape(beginning)}.*?)^\.Ed", read(f"{TOP}/doc/{page}"), re.M | re.S)[1]
    return text.replace("\\e", "\\")


class Day:
    def __init__(self, args, timeline, machines, hosts):
        self.args, self.timeline, self.machines, self.hosts = args, timeline, machines, hosts
        self.printed = []
        known_hosts = provision(machines, hosts)
        for machine in machines:
            machine.write("/root/.ssh/known_hosts", known_hosts)
            machine.write("/root/.ssh/id_ed25519", read(OPERATOR_KEY), 0o600)
            machine.write("/etc/hosts", f"{GATEWAY} {' '.join(SITES)}\n", append=True)
            machine.write("/var/www/html/index.html", machine.name)
            shutil.copy(glob.glob(f"{args.packages}/ephor_*.deb")[0], f"{machine.root}/root")
        self.subjects = start_mail_server(timeline)
        for port, handler in ((80, Internet), (5672, Queue)):
            in_background(socketserver.ThreadingTCPServer((GATEWAY, port), handler).serve_forever)

    def attempt(self, machine, command):
        done = machine.attempt("bash", "-ec", f"exec 2>&1; cd; {command}")
        return done.returncode, done.stdout

    def enter(self, machine, command, shows="", fails=False):
        status, output = self.attempt(machine, command)
        self.timeline.add(f"{machine.name}# {command}\n{output}")
        self.printed.append(output)
        claim((status != 0) == fails and re.search(shows, output), f"'{command}' exits with {status}, or lacks {shows}")
        return output

    def repeat(self, machine, command, shows):
        """As a person does until the result appears."""
        wait_for(lambda: f"'{command}' prints {shows}:\n{self.attempt(machine, command)[1]}",
                 lambda: re.search(shows, self.attempt(machine, command)[1]), PATIENCE_S, 0.5)
        return self.attempt(machine, command)[1]

    def obey(self, machine, output, beginning, more=""):
        """Enters the command that the output recommends."""
        advice = re.search(rf"'({beginning}[^']*)'|({beginning}.*)", output)
        claim(advice, f"nothing recommends {beginning}:\n{output}")
        return self.enter(machine, f"{advice[1] or advice[2]} {more}")

    def edit(self, machine, name, text, **expected):
        machine.write("/root/text", textwrap.dedent(text))
        return self.enter(machine, f"EDITOR='cp /root/text' ephorctl config edit {name} --yes", **expected)

    def change(self, machine, name, old, new, **expected):
        editor = shlex.quote("sed -i " + shlex.quote(f"s|{old}|{new}|"))
        return self.enter(machine, f"EDITOR={editor} ephorctl config edit {name} --yes", **expected)

    def await_mail(self, pattern):
        wait_for(f"a mail about {pattern}", lambda: any(re.search(pattern, s) for s in self.subjects), PATIENCE_S, 0.5)

    def await_page(self, address, name=""):
        """Returns the machine that serves clients there."""
        def ask():
            client = next(machine for machine in self.machines if machine.is_on())
            page = client.attempt("curl", "-fsm", "2", address).stdout
            return name in page and next((machine for machine in self.machines if machine.name == page), None)
        return wait_for(f"{address} is served by {name or 'any machine'}", ask, PATIENCE_S, 0.25)

    def await_controllers(self, machine, count):
        self.repeat(machine, "ephorctl status", f"controllers {count}/{count}")


def install(day, lb1, lb2, lb3):
    in_parallel(lambda machine: day.enter(machine, "apt install -y ./ephor_*.deb"), day.machines)


def monitor_five_hosts(day, lb1, lb2, lb3):
    lb1.write("/root/hosts", "".join(f"{host.name} {host.address}\n" for host in day.hosts))
    day.enter(lb1, "ssh-keygen -q -t ed25519 -N '' -f /etc/ephor/ssh_key;"
                   "for host in $(cut -d ' ' -f 2 hosts); do ssh-copy-id -f -i /etc/ephor/ssh_key $host; done")
    output = day.enter(lb1, f"ephorctl setup --yes --monitor --nodes-from hosts {MAIL}")
    day.obey(lb1, output, "ephorctl node inspect")
    day.obey(lb1, output, "ephorctl notify test")
    day.await_mail("TEST")


def watch_two_sites(day, lb1, lb2, lb3):
    output = day.enter(lb1, f"ephorctl setup --yes --monitor http://{SITES[0]}/")
    entry = re.search(r"run 'ephorctl config edit', and add to the checks: (.*)", output)[1]
    day.edit(lb1, "conf.d/sites.conf", f'checks : {{ {entry} blog : {{ url = "http://{SITES[1]}/"; }}; }};\n')
    day.repeat(lb1, "ephorctl checks", rf"(?s)(?=.*{SITES[0]}\s+● ok)(?=.*blog\s+● ok)")
    Internet.broken.add(SITES[1])
    day.await_mail("CRITICAL.*blog")
    Internet.broken.clear()


def write_a_plugin_in_shell(day, lb1, lb2, lb3):
    day.hosts[0].write(AGE_PLUGIN, example("ephor-plugins.7", "#!/bin/sh\n[ $# -eq 1 ]"), 0o755)
    day.edit(lb1, "conf.d/backup.conf", f"""
        checks : {{ backup : {{ command = [ "{AGE_PLUGIN}", "/var/backups/done" ]; via = "ssh"; apply = [ "h1" ];
                               failover = false; }}; }};""")
    day.enter(lb1, "ephorctl check run backup h1", "AGE CRITICAL - no /var/backups/done", fails=True)
    day.hosts[0].shell("touch -d '1 day' /var/backups/done")
    day.enter(lb1, "ephorctl check run backup h1", "AGE OK")


def write_a_module_in_c(day, lb1, lb2, lb3):
    """The machines have no compiler."""
    call("dpkg-deb", "--extract", glob.glob(f"{day.args.packages}/ephor-dev_*.deb")[0], f"{FOLDER}/dev")
    call("cc", "-shared", "-fPIC", f"-I{FOLDER}/dev/usr/include", "-o", f"{FOLDER}/queue.so", "-xc", "-",
         text=example("ephor-plugins.7", "#include <ephor_check.h>"))
    for machine in day.machines:
        shutil.copy(f"{FOLDER}/queue.so", f"{machine.root}/root")
        day.enter(machine, "install -m 644 queue.so /usr/lib/ephor/checks/")
    text = example("ephor-plugins.7", "checks : {\n  orders").replace("port =", f'host = "{GATEWAY}"; port =')
    day.edit(lb1, "conf.d/queue.conf", text)
    day.repeat(lb1, "ephorctl checks", "7 are waiting")


def set_a_threshold_for_one_host(day, lb1, lb2, lb3):
    override = 'overrides = ( { select = [ "h2" ]; items = ( { match = "memory"; warning = "0"; } ); } );'
    day.change(lb1, "ephor.conf", "# overrides = .*", override)
    day.repeat(lb1, "ephorctl checks node/h2/host", "warning.*memory")
    claim("memory" not in day.enter(lb1, "ephorctl checks node/h3/host --problems"), "the threshold applies to h3")
    day.enter(lb1, "ephorctl config rollback --yes")


def acknowledge_and_plan_a_downtime(day, lb1, lb2, lb3):
    day.enter(lb1, "ephorctl downtime h4 --for 1h --reason 'new disks'")
    for host in day.hosts[3:]:
        host.power_off()
    day.await_mail(r"CRITICAL.*h5 is down")
    day.enter(lb1, "ephorctl ack h5 --reason 'power supply'")
    claim(not any("h4" in subject for subject in day.subjects), "a host in downtime was notified")
    day.hosts[3].power_on()


def add_node(day, controller, machine):
    machine.write("/etc/haproxy/haproxy.cfg", HAPROXY)
    day.enter(machine, "systemctl enable --now haproxy")
    day.enter(controller, f"ephorctl node add {machine.name} {machine.address} --yes --send-key")


def add_controller(day, controller, machine):
    bundle = f"{machine.name}.bundle"
    day.enter(controller, f"ephorctl cluster add {machine.name} {machine.address} --out {bundle}")
    day.enter(controller, f"scp {bundle} {machine.address}: && rm {bundle}")
    day.enter(machine, f"ephorctl setup {bundle} && rm {bundle}", "Ephor is set up")


def guard_haproxy_on_two_machines(day, lb1, lb2, lb3):
    for machine in (lb1, lb2):
        add_node(day, lb1, machine)
    day.enter(lb1, f"ephorctl cluster init lb1 {lb1.address}; systemctl restart ephor")
    add_controller(day, lb1, lb2)
    day.enter(lb1, f"ephorctl cluster tie-breaker {GATEWAY} --yes")
    day.edit(lb1, "conf.d/web.conf", f"""
        checks : {{ page : {{ url = "http://$ADDRESS$:8080/"; interval = "1s"; }}; }};
        vips : {{ web : {{ address = "{WEB}"; }}; }};
        services : {{
          web : {{ members = ( {{ node = "lb1"; }}, {{ node = "lb2"; priority = 90; }} );
                  checks = [ "page" ]; vips = [ "web" ];
                  restart = [ "systemctl", "restart", "haproxy" ]; }};
        }};""")
    day.await_page(f"{WEB}:8080", "lb1")


def add_a_service(day, lb1, lb2, lb3):
    """This happens on the controller whose files lack the last change."""
    day.edit(lb2, "conf.d/cache.conf", f"""
        checks : {{ nginx : {{ type = "tcp"; port = 80; interval = "1s"; }}; }};
        vips : {{ cache : {{ address = "{CACHE}"; }}; }};
        services : {{
          cache : {{ members = ( {{ node = "lb1"; }}, {{ node = "lb2"; }} );
                    checks = [ "nginx" ]; vips = [ "cache" ];
                    restart = [ "systemctl", "restart", "nginx" ]; }};
        }};""")
    day.await_page(CACHE)
    day.attempt(lb1, "systemctl reload ephor")
    day.enter(lb1, "ephorctl services", "(?s)(?=.*cache)(?=.*web)")
    day.repeat(lb1, "ephorctl services cache", "● ok")
    day.enter(lb1, "ephorctl drill cache --yes")


def add_a_third_controller(day, lb1, lb2, lb3):
    add_controller(day, lb1, lb3)
    day.await_controllers(lb3, 3)
    add_node(day, lb3, lb3)
    day.change(lb3, "conf.d/web.conf", "priority = 90; }", 'priority = 90; }, { node = "lb3"; priority = 80; }')


def make_two_members_active(day, lb1, lb2, lb3):
    text = lb2.read("/etc/ephor/conf.d/cache.conf").replace('[ "cache" ];', '[ "cache", "second" ]; active = "all";')
    day.edit(lb1, "conf.d/cache.conf", text.replace("vips : {", f'vips : {{ second : {{ address = "{SECOND}"; }};'))
    wait_for("two machines serve", lambda: day.await_page(CACHE) is not day.await_page(SECOND), PATIENCE_S, 0.5)


def see_a_restart_over_ssh(day, lb1, lb2, lb3):
    day.enter(lb1, "systemctl stop haproxy")
    day.repeat(lb2, "ephorctl journal web", "works again after the restart")
    day.await_page(f"{WEB}:8080", "lb1")


def patch_a_node(day, lb1, lb2, lb3):
    count = len(day.subjects)
    day.enter(lb1, "ephorctl drain lb2 --yes", "no service is active on lb2")
    boots = lb2.boots
    day.attempt(lb2, "systemctl reboot")
    wait_for("lb2 reboots", lambda: lb2.boots > boots, PATIENCE_S)
    lb2.wait_until_booted()
    day.await_controllers(lb1, 3)
    day.repeat(lb1, "ephorctl checks web/lb2", "● ok")
    day.enter(lb1, "ephorctl drain lb2 --off")
    claim(not any("lb2" in subject for subject in day.subjects[count:]), "a drained node was notified")


def find_out_why_it_moved(day, lb1, lb2, lb3):
    day.repeat(lb1, "ephorctl nodes lb2", "● ok")
    lb1.power_off()
    holder = day.await_page(f"{WEB}:8080")
    day.enter(holder, "ephorctl why web", f"active on {holder.name}")
    day.enter(holder, "ephorctl report", "lb1 has lost power")
    lb1.power_on()
    lb1.wait_until_booted()
    day.await_controllers(holder, 3)


def move_back_by_hand(day, lb1, lb2, lb3):
    day.repeat(lb3, "ephorctl status", "lb1 has the higher priority and is fit")
    day.enter(lb3, "ephorctl switchover web --to lb1 --yes", "web is active on lb1")
    day.await_page(f"{WEB}:8080", "lb1")


def give_the_page_a_password(day, lb1, lb2, lb3):
    token = re.search(r"ephor_\w{20,}", day.enter(lb1, "ephorctl token invite oncall --role operate --yes"))[0]
    day.enter(lb2, "ephorctl token invite second --role read --yes")
    for machine in (lb1, lb2):
        curl = f"curl -skm 5 -o /dev/null -w '%{{http_code}}' https://{machine.address}:7480/"
        day.repeat(lb3, f"{curl} -u any:{token}", "200")
        day.enter(lb3, curl, "401")


def read_the_availability(day, lb1, lb2, lb3):
    output = day.enter(lb1, "ephorctl availability", r"(?ms)(?=.*^web )(?=.*^h1 )(?=.*^blog )")
    for name in ("blog", "h5"):  # The controllers have restarted while h5 was off.
        claim(re.search(rf"^{name} .*% +1 ", output, re.M), f"{name} has not had one outage")


def read_outages(day, machine):
    objects = json.loads(day.attempt(machine, "ephorctl availability blog --json")[1])["objects"]
    return objects[0]["outages"]


def reinstall(day, machine):
    day.enter(machine, "systemctl disable --now ephor; rm -r /var/lib/ephor /etc/ephor; "
                       "EPHOR_RELEASE=no apt install -y --reinstall ./ephor_*.deb")


def back_up_and_restore(day, lb1, lb2, lb3):
    day.enter(lb1, "ephorctl cluster backup ephor.db")
    outages = read_outages(day, lb1)
    in_parallel(lambda machine: day.enter(machine, "systemctl stop ephor"), day.machines)
    in_parallel(lambda machine: reinstall(day, machine), day.machines)
    output = day.enter(lb1, "ephorctl cluster restore ephor.db")
    day.obey(lb1, output, "ephorctl cluster recover", "--yes")
    day.enter(lb1, "systemctl enable --now ephor")
    for machine in day.machines:
        status = day.repeat(lb1, f"ephorctl why {machine.name}", "over there: ")
        day.enter(machine, re.search(r"over there: ([^)\n]*)", status)[1])
    day.repeat(lb1, "ephorctl services web", "● ok")
    day.await_page(f"{WEB}:8080")
    claim(read_outages(day, lb1) == outages > 0, "the history is lost")
    for machine in (lb2, lb3):
        add_controller(day, lb1, machine)
    day.await_controllers(lb3, 3)


def replace_a_dead_controller(day, lb1, lb2, lb3):
    lb3.power_off()
    day.enter(lb2, "ephorctl cluster remove lb3 --yes")
    lb3.power_on()
    lb3.wait_until_booted()
    reinstall(day, lb3)
    add_controller(day, lb1, lb3)
    day.await_controllers(lb3, 3)


def manage_the_files_as_ansible_does(day, lb1, lb2, lb3):
    for machine in day.machines:
        day.enter(machine, "ephorctl config pull")
        machine.write("/etc/ephor/conf.d/wiki.conf", f'checks : {{ wiki : {{ url = "http://{SITES[2]}/"; }}; }};\n')
    for machine in day.machines:
        day.enter(machine, "systemctl reload ephor")
    day.repeat(lb2, "ephorctl checks", r"wiki\s+● ok")


def import_nagios(day, lb1, lb2, lb3):
    lb2.write("/etc/nagios4/objects.cfg", NAGIOS)
    lb2.write("/etc/nagios4/nagios.cfg", "cfg_file=/etc/nagios4/objects.cfg\n")
    day.enter(lb2, "ephorctl import nagios /etc/nagios4/nagios.cfg --out nagios.conf")
    day.edit(lb2, "conf.d/nagios.conf", re.sub(r"(?m)^name = .*", "", lb2.read("/root/nagios.conf")))
    day.repeat(lb1, "ephorctl services", r"printer-example-org-Web\s+● ok")


def send_critical_problems_to_a_chat(day, lb1, lb2, lb3):
    receiver = 'receivers : { chat : { type = "webhook"; template = "slack"; severity = "critical"; ' \
               'secret = "/etc/ephor/slack.secret"; }; };\n'
    for machine in day.machines:
        machine.write("/etc/ephor/slack.secret", f"url=http://{GATEWAY}/hook\n", 0o600)
    output = day.edit(lb3, "conf.d/chat.conf", receiver)
    for machine in (lb1, lb2):
        day.obey(machine, output, "ephorctl config pull")
    Internet.broken.add(SITES[2])
    wait_for("the chat is told", lambda: any("wiki" in text for text in Internet.chat), PATIENCE_S, 0.5)
    Internet.broken.clear()


def mistype_and_retire_a_host(day, lb1, lb2, lb3):
    day.change(lb1, "conf.d/web.conf", "interval", "intervall", fails=True, shows=r"web.conf:\d+.*'interval'")
    text = re.sub(r"(?s) *h5 : \{.*?\};\n", "", lb1.read("/etc/ephor/ephor.conf"))
    day.edit(lb1, "ephor.conf", text, shows="nodes.h5: removed")
    day.await_mail("h5 is no longer monitored")
    claim(not any("h5 is ok" in subject for subject in day.subjects), "a dead host was called ok")


def remove_ephor(day, lb1, lb2, lb3):
    in_parallel(lambda machine: day.enter(machine, "systemctl disable --now ephor"), day.machines)
    in_parallel(lambda machine: day.enter(machine, "apt purge -y ephor"), day.machines)
    for machine in day.machines:
        left = machine.shell("ip address; nft list tables; ps ax 2>/dev/null || true")
        claim(not re.search(f"{WEB}|{CACHE}|{SECOND}|ephor", left), f"{machine.name} still has:\n{left}")


TASKS = (install, monitor_five_hosts, watch_two_sites, write_a_plugin_in_shell, write_a_module_in_c,
         set_a_threshold_for_one_host, acknowledge_and_plan_a_downtime, guard_haproxy_on_two_machines, add_a_service,
         add_a_third_controller, make_two_members_active, see_a_restart_over_ssh, patch_a_node, find_out_why_it_moved,
         move_back_by_hand, give_the_page_a_password, read_the_availability, back_up_and_restore,
         replace_a_dead_controller, manage_the_files_as_ansible_does, import_nagios, send_critical_problems_to_a_chat,
         mistype_and_retire_a_host)


def follow(args, timeline, machines):
    machines += [Machine(f"lb{n}", 10 + n, args) for n in (1, 2, 3)]
    day = Day(args, timeline, machines, [Host(f"h{n}", 20 + n, args) for n in range(1, 6)])
    for task in TASKS:
        timeline.add(f"---- {task.__name__}")
        task(day, *machines)
    taught = re.findall(r"^  (\S+) ", day.enter(machines[0], "ephorctl --help"), re.M)
    advised = set(re.findall(r"'ephorctl ([a-z][-a-z]*)", "".join(day.printed)))
    claim(advised <= set(taught), f"the help lacks {advised - set(taught)}")
    claim(not any("outdated" in subject for subject in day.subjects), "a file was notified")
    remove_ephor(day, *machines)


def three_sites(args, timeline, machines):
    """Two commands lead from the package to a mail."""
    machines.append(Machine("mon", 10, args))
    day = Day(args, timeline, machines, [])
    day.enter(machines[0], "apt install -y ./ephor_*.deb")
    day.enter(machines[0], f"ephorctl setup --monitor {' '.join(f'http://{site}/' for site in SITES)} {MAIL}")
    Internet.broken.add(SITES[1])
    day.await_mail(f"CRITICAL.*{SITES[1]}")
    claim(len(day.subjects) == 1, f"other sites were notified: {day.subjects}")

"""Follows one recipe of doc/recipes.md word for word, on new machines that have only had the page's preparation.

Commands and e-mails are written as in tutorial.py. A block after "create `PATH`:" is a file, on mon unless the sentence
begins with other machines. The function of each recipe provides what the page assumes, and the events that its prose
describes.
"""
import argparse
import functools
import glob
import http.server
import os
import re
import shutil
import textwrap
from collections.abc import Callable

from clients import in_background
from installation import HERE, Timeline, read
from lab import TOP, claim, wait_for
from machines import FOLDER, NETWORK, Machine, call, ip
from tutorial import OPERATOR_KEY, PATIENCE_S, STEP, enter, provision, shows, start_mail_server

PAGE = f"{TOP}/doc/recipes.md"
FILE = r"(?:On (?P<targets>\w+(?: and \w+)?), )?[Cc]reate `(?P<path>/\S+)`:\n\n(?P<text>(?:    .*\n)+)"
Events = dict[str, Callable[[], object]]


def read_sections() -> dict[str, str]:
    parts = re.split(r"^## (.*)\n", read(PAGE), flags=re.M)
    return dict(zip(parts[1::2], parts[2::2]))


class Reader:
    """The machines of the page, and the mailbox of its reader."""

    def __init__(self, args: argparse.Namespace, timeline: Timeline) -> None:
        self.timeline = timeline
        self.machines = {name: Machine(name, number, args) for number, name in enumerate(("mon", "web1", "web2"), 10)}
        self.mon, self.web1, self.web2 = self.machines.values()
        self.package = glob.glob(f"{args.packages}/ephor_*.deb")[0]
        self.subjects: list[str] = []

    def install(self) -> None:
        self.mon.write("/root/.ssh/known_hosts", provision(list(self.machines.values())))
        self.mon.write("/root/.ssh/id_ed25519", read(OPERATOR_KEY), 0o600)
        self.mon.write("/etc/hosts", f"{self.web1.address} www.example.org mail.example.org\n", append=True)
        shutil.copy(self.package, f"{self.mon.root}/root")
        enter(self.mon, "apt install -y ./ephor_*.deb", "", self.timeline)
        self.subjects = start_mail_server(self.timeline)

    def follow(self, section: str, events: Events | None = None) -> None:
        """Each event happens where the section has its words."""
        events = events or {}
        claim(all(words in section for words in events), f"the recipe lacks one of {list(events)}")
        steps = re.compile("|".join([FILE, STEP.pattern] + [re.escape(words) for words in events]), re.M)
        claim("\n    " not in steps.sub("", section), "the recipe has an example that this test does not understand")
        for step in steps.finditer(section):
            if step["path"]:
                for name in (step["targets"] or "mon").split(" and "):
                    self.machines[name].write(step["path"], textwrap.dedent(step["text"]))
            elif step["command"]:
                enter(self.machines[step["machine"]], step["command"], step["output"], self.timeline)
            elif step["subject"]:
                wait_for(step[0], lambda: shows("\n".join(self.subjects), step["subject"]), PATIENCE_S, 0.5)
            else:
                self.timeline.add(step[0])
                if step["switched"]:
                    machine = self.machines[step["switched"]]
                    (machine.power_off if step["position"] == "off" else machine.power_on)()
                else:
                    events[step[0]]()

    def request(self, url: str) -> str:
        """Returns what a client gets, or "" after an error."""
        return str(self.mon.attempt("curl", "-fsm", "2", url).stdout).strip()

    def claim_mail(self, name: str) -> None:
        claim(any(name in subject for subject in self.subjects), f"no e-mail names {name}: {self.subjects}")


def url(reader: Reader, section: str) -> None:
    reader.follow(section)
    reader.claim_mail("site")


def certificate(reader: Reader, section: str) -> None:
    """nginx on web1 is the server, with certificates from a CA that mon trusts."""
    def create(path: str, name: str, days: int, *options: str) -> None:
        call("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days",
             str(days), "-subj", f"/CN={name}", "-out", f"{path}.crt", "-keyout", f"{path}.key", *options)

    def serve(days: int) -> None:
        create(f"{reader.web1.root}/etc/nginx/mail", "mail.example.org", days, "-CA", f"{FOLDER}/ca.crt", "-CAkey",
               f"{FOLDER}/ca.key", "-addext", "subjectAltName=DNS:mail.example.org")
        reader.web1.run("systemctl", "restart", "nginx")

    create(f"{FOLDER}/ca", "CA", 3650)
    reader.mon.write("/usr/local/share/ca-certificates/ca.crt", read(f"{FOLDER}/ca.crt"))
    reader.mon.shell("update-ca-certificates; systemctl restart ephor")
    reader.web1.write("/etc/nginx/conf.d/mail.conf",
                      "server { listen 993 ssl; ssl_certificate mail.crt; ssl_certificate_key mail.key; }\n")
    serve(90)
    reader.follow(section, {"has only 20 days left": lambda: serve(20)})
    reader.claim_mail("imaps")


def plugin(reader: Reader, section: str) -> None:
    reader.follow(section)
    reader.claim_mail("backup")
    claim("web2/backup" not in reader.mon.run("ephorctl", "checks"), "the plugin also runs on web2")


def restart(reader: Reader, section: str) -> None:
    def read_pid() -> str:
        return str(reader.web1.run("systemctl", "show", "--property=MainPID", "nginx"))

    before = read_pid()
    reader.follow(section)
    claim(read_pid() != before and reader.request(reader.web1.address) == "web1", "no new nginx serves")


def haproxy(reader: Reader, section: str) -> None:
    reader.follow(section)
    claim(not reader.request(f"{reader.web1.address}:8080"), "HAProxy still works on web1")
    pages = {reader.request(f"{NETWORK}.100:8080") for _ in range(4)}
    claim(pages == {"web1", "web2"}, f"the address does not lead to both servers: {pages}")


def two_addresses(reader: Reader, section: str) -> None:
    reader.follow(section)
    pages = {reader.request(f"{NETWORK}.{number}") for number in (101, 102)}
    claim(pages == {"web1", "web2"}, f"the addresses do not lead to both machines: {pages}")


def attach_disk(machines: tuple[Machine, ...]) -> None:
    """The kernel frees the loop device when this process has closed it and no machine has it mounted."""
    call("truncate", "--size=32M", f"{FOLDER}/disk")
    path = call("losetup", "--find", "--show", f"{FOLDER}/disk").strip()
    number = os.fstat(os.open(path, os.O_RDONLY)).st_rdev
    call("losetup", "--detach", path)
    for machine in machines:
        machine.run("mknod", "/dev/sdb", "b", str(os.major(number)), str(os.minor(number)))


def has_mounted(machine: Machine) -> bool:
    return bool(machine.attempt("mountpoint", "/var/www/html").returncode == 0)


def start_board(address: str, machine: Machine, before_off: Callable[[], None]) -> None:
    """It stands in for an IPMI board, with the protocol of fence_pdu.sh."""
    class Board(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            is_allowed = self.headers["Authorization"] == "Bearer apples"
            if is_allowed and self.path.endswith("/off"):
                before_off()
                machine.power_off()
            self.send_response(200 if is_allowed else 401)
            self.end_headers()
            self.wfile.write(b"on" if machine.is_on() else b"off")

        def log_message(self, format: str, *args: object) -> None:
            pass

    ip(None, f"address add {address}/24 dev lan")
    in_background(http.server.ThreadingHTTPServer((address, 80), Board).serve_forever)


def storage(reader: Reader, section: str) -> None:
    nodes = (reader.web1, reader.web2)
    mounts: list[list[str]] = []

    def record_mounts() -> None:
        mounts.append([node.name for node in nodes if has_mounted(node)])

    attach_disk(nodes)
    reader.mon.write("/usr/sbin/fence_ipmilan", read(f"{HERE}/fence_pdu.sh"), 0o755)
    for number, node in enumerate(nodes, 21):
        start_board(f"{NETWORK}.{number}", node, record_mounts)
    reader.follow(section, {"Pull the network cable of web1": lambda: reader.web1.plug(False)})
    record_mounts()
    claim(mounts == [["web1"], ["web2"]], f"at each power-off and at the end, the disk was mounted on {mounts}")
    claim(reader.request(f"{NETWORK}.103/orders") == "order 1", "the client does not get what web1 has written")


RECIPES = {"A URL": url, "A certificate": certificate, "A plugin on one host": plugin, "A restart over SSH": restart,
           "HAProxy behind an address": haproxy, "Two active addresses": two_addresses, "A group with storage": storage}


def follow(title: str, args: argparse.Namespace, timeline: Timeline, machines: list[Machine]) -> None:
    sections = read_sections()
    claim(set(sections) == {"Preparation", *RECIPES}, f"the page has other recipes than this test: {list(sections)}")
    reader = Reader(args, timeline)
    machines += reader.machines.values()
    reader.install()
    reader.follow(sections["Preparation"])
    RECIPES[title](reader, sections[title])


GUIDES = {f"recipe_{function.__name__}": functools.partial(follow, title) for title, function in RECIPES.items()}

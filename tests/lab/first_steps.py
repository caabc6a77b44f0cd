"""ephorctl setup, against real sshd and nginx. The lab has no systemd, so the scenarios start ephord when asked to."""
# mypy: allow-untyped-decorators
import os
import pty
import re
import select
import shutil
import subprocess
from typing import Any

from cluster import Controller
from lab import Lab, claim, wait_for
from recipes import read, run_on, write
from scenario import scenario

SERVICE = ("--node", "n1=10.77.0.11", "--node", "n2=10.77.0.12:22", "--vip", "10.77.0.100",
           "--restart", "/run/node/nginx-ctl restart")
CONTROLLERS = ("--controller", "c1=10.77.0.1", "--controller", "c2=10.77.0.2", "--controller", "c3=10.77.0.3")


def forget_everything(lab: Lab) -> None:
    """As after the installation of the package. The nodes still accept the lab's key, now the operator's."""
    for name, entry in (("passwd", "ephor:x:64100:64100::/:/bin/false"), ("group", "ephor:x:64100:")):
        others = [line for line in read(f"/etc/{name}").splitlines() if not line.startswith("ephor")]
        write(lab.path(name), "\n".join([*others, entry, ""]))
        subprocess.run(["mount", "--bind", lab.path(name), f"/etc/{name}"], check=True)  # see contained.sh
    os.rename(lab.path("ssh_key"), lab.path("operator_key"))
    for name in ("ephor.conf", "ssh_key.pub", "known_hosts", *(f"c{n}/ephor.conf" for n in range(2, 6))):
        if os.path.exists(lab.path(name)):
            os.unlink(lab.path(name))


def copied_files(lab: Lab, node: int) -> list[str]:
    return str(lab.lab("on", node, "find", "/usr/local/lib", "-type", "f", "-printf", "%f\n")).split()


def places(home: str) -> tuple[str, ...]:
    return "--config", os.path.join(home, "ephor.conf"), "--state-dir", "state", "--socket", "ctl.sock"


def set_up(lab: Lab, controller: Controller, status: int, *args: str) -> str:
    done = run_on(lab, controller, "setup", *places(controller.home), *args)
    claim(done.returncode == status and ("Ephor is set up" in done.stdout) == (status == 0 and "--dry-run" not in args),
          f"setup {args}: {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout + done.stderr


@scenario(controllers=3, settle=False, seconds=12)
def setup_makes_a_cluster_without_a_terminal(lab: Lab) -> None:
    """Each obstacle is named, and the same command goes on once it is gone."""
    cluster: Any = lab.cluster
    c1 = cluster["c1"]
    forget_everything(lab)
    files = sorted(os.listdir(lab.dir))
    wanted = (*SERVICE, *CONTROLLERS, "--yes")
    claim("--node web1=" in set_up(lab, c1, 2), "no example of the options")
    claim("in single quotes" in set_up(lab, c1, 2, *wanted, "--check", "http://$/"), "a URL without the node")
    shown = set_up(lab, c1, 0, *wanted, "--dry-run")
    claim('host_key = "ssh-ed25519 ' in shown, "no configuration is shown")
    claim('slow = "1s";' in shown, f"slow answers would not be noticed: {shown}")
    claim(sorted(os.listdir(lab.dir)) == files, "the dry run has written something")
    claim("--fingerprint SHA256:" in set_up(lab, c1, 1, *SERVICE), "host keys were not confirmed")
    claim(set_up(lab, c1, 1, *wanted).count("ssh-copy-id") == 2, "the login of both nodes has to be allowed")
    for node in ("n1", "n2"):
        shutil.copy(lab.path("ssh_key.pub"), lab.path(node, "authorized_keys"))
    claim("works on no node" in set_up(lab, c1, 1, *wanted, "--check", "81"), "a wrong check would restart nginx")
    lab.edit(("port = 81;", "port = 80;"))
    edited = read(lab.path("ephor.conf"))
    claim('interface = "eth0"' in edited and len(edited.splitlines()) < 40, edited)
    claim("ephord --config" in set_up(lab, c1, 3, *wanted), "the command that starts ephord is missing")
    c1.start()
    wait_for("c1 leads", c1.leads)
    claim("ephorctl setup c3.bundle" in set_up(lab, c1, 0, *wanted), "the next step is missing")
    claim(lab.client() == "n1", "success was reported before clients were served")
    for controller in cluster.all[1:]:
        bundle = lab.path(f"{controller.name}.bundle")
        set_up(lab, controller, 3, bundle)
        claim(read(os.path.join(controller.home, "ephor.conf")) == edited, "the bundle has another configuration")
        claim(os.stat(os.path.join(controller.home, "ssh_key")).st_mode & 0o77 == 0, "others can read the key")
        controller.start()
        wait_for(f"{controller.name} answers", controller.cluster)
        set_up(lab, controller, 0, bundle)
        claim(cluster.is_voter(controller.name), "success was reported before it could vote")
    claim(".bundle" not in set_up(lab, c1, 0, *wanted) and read(lab.path("ephor.conf")) == edited, "it was repeated")
    for name, kind in (("c4", "--observer"), ("c5", "--witness")):
        other, bundle = cluster.extend(name), lab.path(f"{name}.bundle")
        address = () if name == "c4" else ("10.77.0.5",)
        c1.ctl("cluster", "add", name, *address, kind, "--out", bundle, "--dir", lab.path("cluster"))
        claim("# file" not in read(bundle), f"{kind} needs no SSH key")
        set_up(lab, other, 3, bundle)
        other.start()
        wait_for(f"{name} answers", other.cluster)
        set_up(lab, other, 0, bundle)
    c1.kill()
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 40)


@scenario(tier="slow", controllers=2, settle=False, seconds=25)
def setup_makes_a_pair_with_a_tie_breaker(lab: Lab) -> None:
    cluster: Any = lab.cluster
    c1, c2 = cluster.all
    forget_everything(lab)
    wanted = (*SERVICE, *CONTROLLERS[:4], "--yes", "--tie-breaker", "10.77.0.12")
    claim("two or three controllers" in set_up(lab, c1, 2, *SERVICE, *wanted[-3:]), "one needs no tie-breaker")
    claim("not an IP address" in set_up(lab, c1, 2, *wanted[:-1], "router"), "a name was accepted")
    files = sorted(os.listdir(lab.dir))
    for gateway, why in (("192.0.2.1", "nor its default router"), ("fe80::9%eth0", "nor its default router"),
                         ("10.77.0.1", "an address of this machine"), ("10.77.0.9", "does not answer ARP on eth0")):
        said = set_up(lab, c1, 1, *wanted[:-1], gateway)
        claim(why in said and "--tie-breaker none" in said, said)
    claim("lacks the address 10.77.0.8" in set_up(lab, c1, 1, "--controller", "c0=10.77.0.8", *wanted), "a typo")
    claim("cannot work" in set_up(lab, c1, 0, *wanted[:-1], "192.0.2.1", "--dry-run"), "the dry run does not warn")
    claim(sorted(os.listdir(lab.dir)) == files, "something was written")
    claim("ephorctl cluster takeover" in set_up(lab, c1, 1, *wanted[:-2]), "the choice was not explained")
    claim("ephorctl cluster takeover" not in set_up(lab, c1, 1, *wanted), "the choice was made already")
    for node in ("n1", "n2"):
        shutil.copy(lab.path("ssh_key.pub"), lab.path(node, "authorized_keys"))
    set_up(lab, c1, 3, *wanted)
    c1.start()
    wait_for("c1 leads", c1.leads)
    set_up(lab, c1, 0, *wanted)
    set_up(lab, c2, 3, lab.path("c2.bundle"))
    c2.start()
    wait_for("c2 has the tie-breaker",
             lambda: "The tie-breaker is the gateway 10.77.0.12." in c2.ctl("cluster", "status", check=False).stdout)
    claim('retry = "150ms"' in c1.ctl("config", "show").stdout, "one controller alone would be slow to confirm")
    set_up(lab, c2, 0, lab.path("c2.bundle"))

    lab.lab("in", "n2", "ip", "addr", "add", "fe80::1/64", "dev", "eth0", "nodad")
    lab.lab("in", "c1", "ip", "-6", "route", "add", "default", "via", "fe80::1", "dev", "eth0")
    claim("does not answer" in set_up(lab, c1, 1, *wanted[:-1], "10.77.0.9"), "a repeated setup does not test it")
    set_up(lab, c1, 0, *wanted[:-1], "fe80::1%eth0")
    wait_for("c2 has the new tie-breaker", lambda: c2.cluster()["tie_breaker"]["gateway"] == "fe80::1")
    claim("fe80::1 cannot work" in set_up(lab, c2, 1, lab.path("c2.bundle")), "c2 has no such router")
    c1.ctl("cluster", "tie-breaker", "fe80::1%eth0")
    claim("unchanged" in c1.ctl("cluster", "tie-breaker", "fe80::1%eth0", "--ensure").stdout, "the zone is a change")


@scenario(tier="slow", controllers=2, settle=False, seconds=12)
def scripts_repeat_setup_node_add_and_moves(lab: Lab) -> None:
    cluster: Any = lab.cluster
    c1 = cluster["c1"]

    def changes_once(*words: str) -> None:
        for word in ("changed", "unchanged"):
            done = run_on(lab, c1, *words, "--yes", "--ensure")
            claim(done.returncode == 0 and done.stdout.splitlines()[-1] == word, f"not {word}: {done}")

    forget_everything(lab)
    shutil.copy(lab.path("operator_key"), lab.path("ssh_key"))
    wanted = (*SERVICE, "--check", "80", "--interface", "eth0", "--yes", "--ensure")
    set_up(lab, c1, 3, *wanted)
    c1.start()
    wait_for("c1 leads", c1.leads)
    claim("\nunchanged\n" in set_up(lab, c1, 0, *wanted), "the same options are a change")
    for option, value in (("--vip", "10.77.0.101"), ("--check", "/"), ("--restart", "/run/node/nginx-ctl reload"),
                          ("--service", "shop"), ("--mail", "ops@example.org")):
        claim(f"{option} {value} is not used" in set_up(lab, c1, 4, option, value, "--ensure"), option)
    claim("--monitor is not used" in set_up(lab, c1, 4, "--monitor", "--ensure"), "it has no checks of nodes")
    claim("has no node n2" in set_up(lab, c1, 0, "--node", "n2=10.77.0.13"), "the difference is not named")
    changes_once("switchover", "web", "--to", "n2")
    changes_once("failback", "web")
    write(lab.path("ephor.conf"), re.sub(r'host_key = "[^"]*";', "", read(lab.path("ephor.conf"))))
    changes_once("node", "add", "--all")
    claim(read(lab.path("ephor.conf")).count("host_key") == 2, "a host key is missing")


class Terminal:
    def __init__(self, command: list[str], env: dict[str, str]) -> None:
        self.fd, theirs = pty.openpty()
        self.process = subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs, env=env)
        self.text = ""
        self.at = 0

    def expect(self, words: str, answer: str | None = None) -> None:
        def look() -> bool:
            while select.select([self.fd], [], [], 0)[0]:
                self.text += os.read(self.fd, 4096).decode(errors="replace")
            return words in self.text[self.at:] or self.process.poll() is not None
        wait_for(f"'{words}' on the terminal", look, 40)
        look()
        claim(words in self.text[self.at:], f"no '{words}' in: {self.text}")
        self.at = self.text.index(words, self.at) + len(words)
        if answer is not None:
            os.write(self.fd, f"{answer}\n".encode())


@scenario(shell=(1, 2), settle=False, seconds=6, needs=("ssh-agent", "ssh-copy-id"))
def setup_asks_and_installs_its_key(lab: Lab) -> None:
    """One run, with a wrong answer in it."""
    forget_everything(lab)
    for node in (1, 2):
        lab.lab("on", node, "sh", "-c", "mkdir /run/home/.ssh && ln -s /run/node/authorized_keys /run/home/.ssh/")
    os.mkdir(lab.path("home"))
    os.mkdir(lab.path("home", ".ssh"))
    write(lab.path("login"), 'ssh-add -q "$1" && shift && exec "$@"\n')
    terminal = Terminal(["ip", "netns", "exec", lab.ns("c1"), "ssh-agent", "sh", lab.path("login"),
                         lab.path("operator_key"), os.path.join(lab.build, "ephorctl"), "setup",
                         *places(lab.dir)], dict(lab.env, HOME=lab.path("home")))
    login = (("Is this its key?", "y"), ("ssh-copy-id)?", "y"), ("as root works", None))
    for words, answer in (("Name of the service [web]", ""), ("Node:", "10.77.0.11"), ("is not NAME=ADDRESS", None),
                          ("Node:", "n1 10.77.0.11"), ("Node:", "n2=10.77.0.12"), ("Node:", ""),
                          ("Clients use [lan]", "radio"), ("is not lan, bgp", ""),
                          ("Unused address", "10.77.0.11"), ("has to be unused", "10.77.0.100"), ("Check", ""),
                          ("restarts it", "cd /run/node && ./nginx-ctl restart"), ("Controller:", ""),
                          *login, ("Copy ephor-node there?", "y"), *login, ("Copy ephor-node there?", ""),
                          ("Waiting for it", None)):
        terminal.expect(words, answer)
    claim((copied_files(lab, 1), copied_files(lab, 2)) == (["ephor-node"], []), terminal.text)
    lab.start()
    terminal.expect("ephorctl drill web")
    claim(terminal.process.wait(10) == 0 and lab.client() == "n1", terminal.text)
    lab.lab("kill-service", 2)
    lab.in_journal("works again after the restart")

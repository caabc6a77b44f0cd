#!/usr/bin/env python3
"""Every example of the documentation is tried: configurations are checked, and commands for ephorctl and curl are run
against a daemon of this build. What an example leaves out, such as the other nodes, is added. Run from the build
directory."""
from __future__ import annotations

import dataclasses
import glob
import os
import re
import shlex
import shutil
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Daemon, Folder, claim, run_cases  # noqa: E402

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
USAGE = 2
SETTINGS = {"name", "nodes", "checks", "vips", "services", "receivers", "notify", "templates", "fences", "http",
            "sites", "quorum", "defaults", "public", "roll", "recovery", "include", "login", "discover", "push"}
STUBS = {
    "node": ("nodes", 'address = "192.0.2.{}";'),
    "check": ("checks", 'type = "tcp"; port = 80; # {}'),
    "service": ("services", 'members = ( {{ node = "n{}"; }} ); mode = "observe";'),
    "VIP": ("vips", 'address = "198.51.100.{}"; interface = "eth0";'),
}
# They would change this machine, never end, or have a word to be replaced.
NOT_RUN = re.compile(r"ephorctl (cluster (init|join|add|renew|trust|backup|restore|recover)|disk|setup|node add|top|"
                     r"token invite|import|replay --config FILE)")


@dataclasses.dataclass
class Example:
    place: str
    text: str


def of_markdown(path: str) -> list[Example]:
    found: list[Example] = []
    lines: list[str] = []
    begin = 0
    with open(path, encoding="utf-8") as file:
        for number, line in enumerate([*file.read().split("\n"), "end"], 1):
            if line.startswith("    ") or (lines and line == ""):
                begin = begin if lines else number
                lines.append(line[4:])
            elif lines:
                found.append(Example(f"{os.path.relpath(path, TOP)}:{begin}", "\n".join(lines).rstrip()))
                lines = []
    return found


def of_manual(path: str) -> list[Example]:
    with open(path, encoding="utf-8") as file:
        text = file.read()
    found = []
    for match in re.finditer(r"^\.Bd -literal[^\n]*\n(.*?)^\.Ed", text, re.M | re.S):
        body = match.group(1).replace("\\e", "\\").replace("\\&", "")
        line = text.count("\n", 0, match.start()) + 2
        found.append(Example(f"{os.path.relpath(path, TOP)}:{line}", body.rstrip()))
    return found


def examples() -> list[Example]:
    found = [example for path in [f"{TOP}/README.md", f"{TOP}/NEWS.md", *sorted(glob.glob(f"{TOP}/doc/*.md"))]
             for example in of_markdown(path)]
    return found + [example for path in sorted(glob.glob(f"{TOP}/doc/*.[1-8]")) for example in of_manual(path)]


# ---------------------------------------------------------------- configurations

def outer_names(text: str) -> list[str]:
    """The settings that are in no group."""
    plain = re.sub(r'"(?:\\.|[^"\\])*"|#[^\n]*', '""', text)
    while re.search(r"[{(\[][^{}()\[\]]*[})\]]", plain):
        plain = re.sub(r"[{(\[][^{}()\[\]]*[})\]]", "0", plain)
    return re.findall(r"([\w-]+)\s*[:=]\s*(?:0|\"\")", plain)


def is_configuration(text: str) -> bool:
    return re.match(r'[\w-]+\s*[:=]\s*["{\[]', text) is not None and text.endswith(";")


def whole(text: str, folder: str) -> str:
    """The example with the group around it, and with files that are there."""
    text = text.replace("/usr/share/ephor/check-templates.conf", f"{TOP}/etc/check-templates.conf")
    names = outer_names(text)
    if names == ["vips"]:
        vip = re.findall(r"[\w-]+", text)[1]
        text += f'\nservices : {{ app : {{ members = ( {{ node = "web1"; }} ); vips = [ "{vip}" ]; }}; }};'
    if not set(names) <= SETTINGS:
        if names == ["agent"]:
            text = f'services : {{ app : {{ members = ( {{ node = "web1"; }} ); promotable = true; {text} }}; }};'
        elif names == ["command"]:
            text = f'receivers : {{ ops : {{ type = "command"; {text} }}; }};'
        else:
            text = f"{'receivers' if re.search(r'[{;] *to =', text) else 'checks'} : {{ {text} }};"
    for path in set(re.findall(r'"(/etc/ephor/[\w./-]+)"', text)):
        own = os.path.join(folder, os.path.basename(path))
        with open(own, "w", encoding="utf-8") as file:
            file.write("user=ephor\npassword=x\ntoken=x\nurl=https://hooks.example.net/x\n")
        os.chmod(own, 0o600)
        text = text.replace(path, own)
    for path in set(re.findall(r'\[ "(/[\w./-]+)"', text)):
        text = text if os.path.exists(path) else text.replace(f'"{path}"', '"/bin/true"')
    return text if "name" in outer_names(text) else f'name = "example";\n{text}'


def check_configuration(example: Example, folder: str) -> str:
    """What is wrong with it; "": nothing."""
    if 'scope = "node"' in example.text and "failover = false" not in example.text:
        return "a check of the node would move its services: add failover = false"
    text = whole(example.text, folder)
    if "ssh" not in outer_names(text):
        text += f'\nssh : {{ key = "{folder}/key"; known_hosts = "{folder}/known_hosts"; }};'
    if "plugins" not in outer_names(text):
        text += f'\nplugins : {{ path = [ "{folder}", "/usr/lib/nagios/plugins" ]; }};'
    path, more = os.path.join(folder, "example.conf"), os.path.join(folder, "more.conf")
    if "include" not in outer_names(text):
        text += "\ninclude = [ ];"
    text = text.replace("include = [ ", f'include = [ "{more}", ').replace(", ];", " ];")
    stubs: dict[str, list[str]] = {}
    for number in range(1, 20):
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"{text}\n")
        with open(more, "w", encoding="utf-8") as file:
            file.writelines(f"{group} : {{\n{chr(10).join(members)}\n}};\n" for group, members in stubs.items())
        done = subprocess.run(["./ephord", "--check-config", "-c", path], capture_output=True, text=True, check=False,
                              timeout=60)
        said = done.stdout + done.stderr
        missing = re.search(r"(nodes\.)?[^ ]*: there is no (node|check|VIP|service) '([\w-]+)'", said)
        plugin = re.search(r"'([\w-]+)' is not in any directory", said)
        if plugin is not None:
            shutil.copy("/bin/true", os.path.join(folder, plugin.group(1)))
        elif missing is not None:
            group, body = STUBS[missing.group(2)]
            scope = 'scope = "node"; ' if group == "checks" and missing.group(1) else ""
            stubs.setdefault(group, []).append(f"{missing.group(3)} : {{ {scope}{body.format(number)}\n}};")
        else:
            return "" if done.returncode == 0 and "set failover = false" not in said else said
    return "too much is missing"


# ---------------------------------------------------------------- commands

class Site(Daemon):
    """It knows what the examples name."""

    def set_up(self) -> None:
        token = self.ctl("token", "new", "test", "--role", "admin", "--out", self.path("tokens"))
        self.token = re.findall(r"ephor_[0-9a-f]{64}", token)[0]
        self.configure(http=f'tokens_file = "{self.work}/tokens";', text=f'''
                nodes : {{ n1 : {{ address = "127.0.0.1"; transport = "none"; checks = [ "ping" ]; }};
                           n2 : {{ address = "127.0.0.2"; transport = "none"; }};
                           web1 : {{ address = "127.0.0.3"; transport = "none"; }};
                           db1 : {{ address = "127.0.0.4"; transport = "none"; checks = [ "backup" ]; }}; }};
                checks : {{ http : {{ type = "tcp"; port = {self.port}; }};
                            backup : {{ type = "passive"; scope = "node"; }};
                            ping : {{ type = "tcp"; scope = "node"; port = {self.port}; }}; }};
                services : {{ web: {{ members = ( {{ node = "n1"; }}, {{ node = "n2"; }} ); checks = [ "http" ]; }}; }};
                ''')
        self.start()

    def run(self, command: str) -> subprocess.CompletedProcess[str]:
        env = dict(os.environ, EPHOR_SOCKET=self.socket, TOKEN=self.token, SECRET=self.token, LC_ALL="C.UTF-8",
                   VISUAL="true", PATH=f"{os.getcwd()}:{os.environ['PATH']}")
        return subprocess.run(["/bin/bash", "-c", command], env=env, capture_output=True, text=True, check=False,
                              stdin=subprocess.DEVNULL, timeout=60, cwd=self.work)

    def try_curl(self, command: str) -> str:
        command = re.sub(r"https?://(127\.0\.0\.1|localhost|ctl1):7480", f"http://127.0.0.1:{self.port}", command)
        command = command.replace("wait=60s", "wait=1s")
        done = self.run(command.replace("curl ", "curl -sS -o answer -w '%{http_code}' ", 1))
        with open(os.path.join(self.work, "answer"), encoding="utf-8", errors="replace") as file:
            answer = file.read(500)
        # 409: refused for now, such as a move of what cannot be moved
        return "" if re.match("[23]|409", done.stdout) else f"{done.stdout}{done.stderr}: {answer}"

    def try_ephorctl(self, command: str) -> str:
        done = self.run(command.replace("/etc/ephor", str(self.work)))
        said = done.stdout + done.stderr
        return said if done.returncode in (126, 127) or (done.returncode == USAGE and "--help" in said) else ""


def commands_of(text: str) -> list[str]:
    """Those for ephorctl and curl, without prompts, comments and what comes behind them."""
    found: list[str] = []
    if text.startswith("#!"):
        return found
    for line in re.sub(r"(\\|(?<=\|))\n\s*", " ", text).split("\n"):
        line = re.sub(r"^[$#] ", "", line).strip()
        line = re.sub(r"\s{2,}#.*", "", line).removeprefix("sudo ")
        if re.match(r"(ephorctl|curl) ", line):
            found.append(line if line.startswith("curl") else re.split(r" && | \| |\s+>", line)[0])
        elif "| curl " in line and "(" not in line.split("| curl ")[0]:
            found.append(line)
    return found


def test_device_rules() -> None:
    """systemd resolves a path when the unit starts, so a device that appears later would stay forbidden."""
    with open(f"{TOP}/doc/quorums.md", encoding="utf-8") as file:
        rules = re.findall(r"DeviceAllow=([^\s`]+)", file.read())
    assert rules, "the rules for devices are not found"
    for rule in rules:
        claim(rule.startswith("block-"), f"doc/quorums.md: DeviceAllow={rule} names no group")


def claim_all_work(results: list[tuple[str, str]]) -> None:
    print(f"{len(results)} examples")
    claim(len(results) > 20, "the examples are not found")
    wrong = [f"{place}: {said}" for place, said in results if said]
    claim(not wrong, "\n".join(wrong))


def test_configurations() -> None:
    with Folder() as folder:
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder.path("key")], check=True)
        folder.write("known_hosts", "* " + (folder.work / "key.pub").read_text("ascii"))
        claim_all_work([(example.place, check_configuration(example, str(folder.work)))
                        for example in examples() if is_configuration(example.text)])


def test_commands() -> None:
    with Site() as site:
        site.set_up()
        claim_all_work([(f"{example.place}: {shlex.join([command])}",
                         site.try_curl(command) if "curl " in command else site.try_ephorctl(command))
                        for example in examples() for command in commands_of(example.text)
                        if not NOT_RUN.match(command) and "$EPHOR" not in command])


if __name__ == "__main__":
    needs.require("ssh-keygen", "curl")
    run_cases(globals())

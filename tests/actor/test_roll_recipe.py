#!/usr/bin/env python3
"""The apt-get command that doc/operations.md recommends for a roll. It runs without input, as in a roll, on a
private root with made-up packages from a local folder."""
import hashlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tests"))
import needs  # noqa: E402
from harness import run_cases  # noqa: E402

FOLDERS = ("etc/apt/apt.conf.d", "etc/apt/preferences.d", "var/lib/dpkg/updates", "var/lib/dpkg/info",
           "var/lib/apt/lists/partial", "var/cache/apt/archives/partial", "var/log/apt")


def write(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


class System:
    def __init__(self, top: pathlib.Path) -> None:
        self.top, self.root = top, top / "root"
        for folder in FOLDERS:
            (self.root / folder).mkdir(parents=True)
        write(self.root / "var/lib/dpkg/status", "")
        # The options that refuse something undo what this machine's dpkg.cfg may force.
        write(top / "apt.conf", f'''Dir "{self.root}"; Dir::State::status "{self.root}/var/lib/dpkg/status";
APT::Sandbox::User "root";
DPkg::Options {{ "--root={self.root}"; "--log={top}/dpkg.log"; "--force-not-root"; "--force-bad-path";
                 "--refuse-confold"; "--refuse-confdef"; "--refuse-confnew"; }};
''')

    def publish(self, version: int) -> None:
        """A server with a configuration file, and a kernel whose package has its version in the name."""
        repository, index = self.top / f"release{version}", ""
        repository.mkdir()
        for name, more in (("server", ""), ("kernel", f"Depends: kernel-{version}\n"), (f"kernel-{version}", "")):
            tree, deb = repository / name, repository / f"{name}.deb"
            control = (f"Package: {name}\nVersion: {version}\nArchitecture: all\n{more}"
                       "Maintainer: Test <test@example.org>\nDescription: test\n")
            write(tree / "DEBIAN/control", control)
            write(tree / "DEBIAN/conffiles", f"/etc/{name}.conf\n")
            write(tree / f"etc/{name}.conf", f"version {version}\n")
            subprocess.run(["dpkg-deb", "-Znone", "--build", tree, deb], check=True, stdout=subprocess.DEVNULL)
            data = deb.read_bytes()
            index += f"{control}Filename: {deb.name}\nSize: {len(data)}\nSHA256: {hashlib.sha256(data).hexdigest()}\n\n"
        write(repository / "Packages", index)
        write(self.root / "etc/apt/sources.list", f"deb [trusted=yes] file:{repository} ./\n")

    def run(self, command: str) -> None:
        environment = {"PATH": os.environ["PATH"], "APT_CONFIG": str(self.top / "apt.conf")}
        subprocess.run(["sh", "-c", command], env=environment, stdin=subprocess.DEVNULL, check=True)


def test_edits_stay_and_the_kernel_is_upgraded() -> None:
    manual = (TOP / "doc/operations.md").read_text(encoding="utf-8")
    allowed, used = re.findall(r"[\"'](apt-get update .*) && reboot[\"']", manual)
    assert allowed == used and "reboot" not in used, "the manual allows another command than it runs"
    os.umask(0o022)
    with tempfile.TemporaryDirectory() as folder:
        system = System(pathlib.Path(folder))
        system.publish(1)
        system.run("apt-get update && apt-get -y install server kernel")
        write(system.root / "etc/server.conf", "edited\n")
        system.publish(2)
        system.run(used)
        assert (system.root / "etc/server.conf").read_text(encoding="utf-8") == "edited\n", "the edit is gone"
        assert (system.root / "etc/kernel-2.conf").exists(), "the new kernel was kept back"


if __name__ == "__main__":
    needs.require("apt-get", "dpkg-deb")
    run_cases(globals())

#!/usr/bin/env python3
"""What an operator sees on a terminal: 'status', 'top' and 'why' of a real ephord while a switch fails next to two
older warnings, and the warnings of 'config apply'. Run from the build directory."""
import fcntl
import json
import os
import pty
import re
import select
import struct
import subprocess
import sys
import termios
from typing import Callable

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import claim, wait_for  # noqa: E402
from test_problems import NODES, SERVICES, SILENT, Shop, main, node_of  # noqa: E402

DISK = "/srv/warehouse is 85% full, and the nightly export to 192.0.2.100 needs more space than there is left"
CERTIFICATE = "the certificate of www.shop.example.org expires in 5 days, on 2031-01-01T10:00:00Z"
SIZES = ((24, 80), (50, 132), (16, 60), (24, 40))


class Terminal:
    """Runs ephorctl on a pseudo-terminal."""

    def __init__(self, shop: Shop, *words: str, size: tuple[int, int] = (24, 80)) -> None:
        self.rows, self.columns = size
        self.fd, theirs = pty.openpty()
        fcntl.ioctl(self.fd, termios.TIOCSWINSZ, struct.pack("HHHH", *size, 0, 0))
        self.process = subprocess.Popen(["./ephorctl", "-s", shop.socket, *words], stdin=theirs, stdout=theirs,
                                        stderr=theirs, env={**os.environ, "LC_ALL": "C.UTF-8", "NO_COLOR": ""})
        os.close(theirs)
        self.output = b""

    def __enter__(self) -> "Terminal":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        while self.read():  # It cannot end while it writes to a terminal that is full.
            pass
        self.process.wait()
        os.close(self.fd)

    def read(self) -> bool:
        """Returns False once the program has ended."""
        try:
            if select.select([self.fd], [], [], 1)[0]:
                self.output += os.read(self.fd, 65536)
        except OSError:
            return False
        return True

    def pictures(self) -> list[list[str]]:
        return [[line.rstrip() for line in re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", picture).split("\n")]
                for picture in self.output.decode(errors="replace").split("\x1b[H")]

    def describe(self) -> str:
        return "another screen than:\n" + "\n".join(self.pictures()[-1])

    def read_all(self) -> list[str]:
        wait_for(self.describe, lambda: not self.read(), every=0)
        claim(self.process.wait() == 0, self.output)
        return self.pictures()[-1]

    def await_picture(self, is_wanted: Callable[[str], bool]) -> str:
        """Returns the next complete picture of 'top' that is wanted."""
        def find() -> str:
            for lines in self.pictures():
                if len(lines) >= self.rows and is_wanted(text := "\n".join(lines)):
                    claim(len(lines) == self.rows and max(map(len, lines)) <= self.columns, text)
                    self.output = b""
                    return text
            claim(self.read(), f"top has ended: {self.output!r}")
            return ""
        return str(wait_for(self.describe, find, every=0))

    def type(self, keys: str) -> None:
        os.write(self.fd, keys.encode())


def run(shop: Shop, *words: str, size: tuple[int, int] = (24, 80)) -> str:
    with Terminal(shop, *words, size=size) as terminal:
        return "\n".join(terminal.read_all()).removesuffix("\n")


def status_on(shop: Shop, size: tuple[int, int], headline: str) -> str:
    """The first line has to be visible above the prompt. On a busy machine the controller briefly adds warnings about
    its lag, so this waits for the expected number of problems."""
    screen: str = wait_for(headline, lambda: f" {headline}" in " ".join((s := run(shop, "status", size=size)).split())
                           and s)
    lines = screen.splitlines()
    claim(len(lines) < size[0] and max(map(len, lines)) <= size[1], f"it does not fit {size}:\n{screen}")
    claim(lines[0].startswith("cluster shop: "), screen)
    return screen


def list_causes(screen: str) -> list[str]:
    """The objects of the problem lines of 'status' or 'top', from top to bottom."""
    problems = re.split(r"^(?:SERVICE|EVENTS)", screen, flags=re.M)[0]
    return [a or b for a, b in re.findall(r"^(?:[■▲] \w+  (\w+)[:…]|(\w+)(?: \(\+\d+\))? +[■▲] \w+ )", problems, re.M)]


def list_words(text: str) -> list[str]:
    """Ages may change between two commands, so digits are left out."""
    return re.sub(r"\d", "", text).split()


def report_warnings(shop: Shop) -> None:
    shop.report([("n2", "disk", 1, DISK), (node_of(3), "c3", 1, CERTIFICATE)])
    shop.headline("2 new problems")


def cut_switch(shop: Shop) -> None:
    shop.report([(name, "ping", 2, SILENT) for name in ["sw1"] + [f"n{i}" for i in range(1, NODES + 1, 2)]])
    wait_for("25 nodes and 100 services", lambda: shop.status()["problems"][0]["consequences"] == 125)


def test_healthy_objects_do_not_push_problems_away(shop: Shop) -> None:
    claim(f"services: {SERVICES} ok" in status_on(shop, (24, 80), "All services are up"), "services are not counted")
    report_warnings(shop)
    for size in SIZES:
        screen = status_on(shop, size, "2 new problems")
        claim(sorted(list_causes(screen)) == ["n2", "s3"], screen)
    status_on(shop, (5, 20), "2 new problems")
    for screen in (status_on(shop, (120, 132), "2 new problems"), shop.ctl("status")):
        claim("SERVICE " in screen and "NODE " in screen, f"there is room for the tables:\n{screen}")


def test_status_groups_a_switch_failure(shop: Shop) -> None:
    report_warnings(shop)
    cut_switch(shop)
    for place, headline in ((0, "3 new problems."), (2, "2 new problems, 1 acknowledged")):
        for size in SIZES:
            screen = status_on(shop, size, headline)
            causes = list_causes(screen)
            claim(sorted(causes) == ["n2", "s3", "sw1"] and causes[place] == "sw1" and "125" in screen, screen)
        screen = status_on(shop, (24, 80), headline)
        words = " ".join(screen.split())
        for text in (DISK, CERTIFICATE, SILENT, "125 consequences: ", "status -o wide"):
            claim(text in words, f"'{text}' is missing:\n{screen}")
        claim(("(acknowledged)" in screen) == (place == 2), screen)
        claim(not re.search(r"\b(term|policy)\b", screen), screen)
        shop.ctl("ack", "sw1")
    claim(len(re.findall(r"^    ■ critical ", run(shop, "status", "-o", "wide"), re.M)) == 125, "-o wide omits some")
    claim(len(json.loads(run(shop, "status", "--json"))["problems"]) >= 128, "JSON omits some")


def test_top_groups_a_switch_failure(shop: Shop) -> None:
    with Terminal(shop, "top") as top:
        top.await_picture(lambda screen: "All services are up" in screen)
        report_warnings(shop)
        cut_switch(shop)
        screen = top.await_picture(lambda screen: "sw1 (+125)" in screen and "\n3 new problems" in screen)
        claim(list_causes(screen)[0] == "sw1" and sorted(list_causes(screen)[1:]) == ["n2", "s3"], screen)
        shop.ctl("ack", "sw1")
        screen = top.await_picture(lambda screen: "\n2 new problems, 1 acknowledged" in screen)
        claim(sorted(list_causes(screen)[:2]) == ["n2", "s3"] and list_causes(screen)[2:] == ["sw1"], screen)
        top.type("c")
        screen = top.await_picture(lambda screen: "c causes" in screen)
        claim(re.search(r"^sw1 .*\n  \w+ .*\(acknowledged\)", screen, re.M), screen)
        top.type("c/n49\r")
        screen = top.await_picture(lambda screen: "filter: n49" in screen)
        claim(re.search(r"^  n49 +■ critical", screen, re.M), screen)


def test_more_causes_than_lines_are_counted(shop: Shop) -> None:
    with Terminal(shop, "top") as top:
        shop.report([("n50", "disk", 2, DISK)])
        top.await_picture(lambda screen: "1 new problem" in screen)
        shop.report([(f"n{i}", "disk", 1, DISK) for i in range(1, 41)])
        shop.headline("41 new problems")
        shop.ctl("ack", "n50")
        shown = list_causes(top.await_picture(lambda screen: "40 new problems, 1 acknowledged" in screen))
        claim(len(shown) >= 12 and "n50" not in shown, shown)
    for size in SIZES:
        screen = status_on(shop, size, "40 new problems")
        shown = list_causes(screen)
        claim(shown and "n50" not in shown and f"and {41 - len(shown)} more problem" in screen, screen)


def test_why_wraps_between_words(shop: Shop) -> None:
    report_warnings(shop)
    for name in ("n2", "s3", "node/n2/disk"):
        for columns in (80, 50):
            screen = run(shop, "why", name, size=(24, columns))
            claim(max(map(len, screen.splitlines())) <= columns, screen)
            wait_for(f"the same words as in a pipe:\n{screen}", lambda n=name, c=columns: list_words(
                run(shop, "why", n, "-o", "wide", size=(24, c))) == list_words(shop.ctl("why", n)))
    claim(DISK in shop.ctl("why", "n2"), "a pipe gets wrapped lines")
    shop.report([("n2", "disk", 1, "ä" * 30 + "界" * 45)])
    shop.headline("2 new problems")
    screen = wait_for("wide characters", lambda: "界" in (text := run(shop, "why", "node/n2/disk")) and text)
    claim("ä" * 30 + "界" * 25 + "\n" in screen and "\ufffd" not in screen, screen)


def test_the_diagnosis_of_why_stays_on_the_screen(shop: Shop) -> None:
    report_warnings(shop)
    for name in ("n2", "s3", "node/n2/disk"):
        screen = run(shop, "why", name, size=(100, 200))
        claim([line for line in screen.splitlines() if line][1].startswith("Diagnosis: "), screen)
        claim(screen.count("Diagnosis: ") == 1 and "\n   rule " not in screen, screen)
        end = "\n".join(run(shop, "why", name, size=(10, 80)).splitlines()[-9:])
        claim("Diagnosis: " in end and "Next: " in end, end)
    claim("-> rule " in run(shop, "why", "s3"), "the deciding rule is missing")
    claim("\n   rule " in shop.ctl("why", "s3"), "a pipe does not get all rules")


def test_apply_warns_about_a_disk_check_that_can_fail_over(shop: Shop) -> None:
    shop.write("check_disk", "#!/bin/sh\necho fine\n")
    os.chmod(f"{shop.work}/check_disk", 0o755)
    with open(f"{shop.work}/ephor.conf", encoding="utf-8") as file:
        text = file.read()
    line = text[:text.index("  disk : {")].count("\n") + 1
    warning = f"{shop.work}/ephor.conf:{line}: warning: checks.disk: a full disk would move the services away from"
    for setting in ("", "failover = true;"):
        shop.write("ephor.conf", re.sub(r"  disk : \{.*", f'  disk : {{ scope = "node"; interval = "1h"; {setting} '
                                        f'command = [ "{shop.work}/check_disk" ]; }};', text))
        for words, code in ((["check", f"{shop.work}/ephor.conf"], 0), (["diff", "--no-failures"], int(not setting)),
                            (["apply", "--yes", "--no-failures"], 0)):
            claim((warning in shop.ctl("config", *words, status=code)) == (not setting), f"{words} with '{setting}'")
        for words in (["diff"], ["apply", "--yes"]):
            warnings = json.loads(shop.ctl("--json", "config", *words))["warnings"]
            claim(any(warning in w for w in warnings) == (not setting), warnings)


if __name__ == "__main__":
    main(globals())

#!/usr/bin/env python3
"""Somebody who knows Nagios, at 3 a.m., without the manual: finds what is wrong and what to do first,
acknowledges it, plans a downtime, learns why a service moved and who was told. Each command and each
link is taken out of what the step before has shown. Run from the build directory."""
import base64
import html
import os
import re
import sys
import time
import urllib.parse
import urllib.request

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import HANG_S, Stage, claim, run_cases, wait_for  # noqa: E402

TOKEN = "a token of the one on call"
LINES_MAX = 60  # of an answer: what is longer is not read at that hour
NODES = ["web1", "web2", "web3", "db1", "db2", "mail1", "cache1", "frankfurt-rack-12-unit-07-replacement-machine"]


def open_shop(stage, more=0):
    os.mkdir(stage.path("history"))
    stage.start(more, history=stage.path("history"), token=TOKEN)
    stage.play("board", "work on", "opinions 0 fine", *(f"reach {node} 1 " for node in NODES))


class Person:
    """Types what the screen says."""

    def __init__(self, stage):
        self.stage = stage
        self.screen = ""

    def type(self, line):
        self.screen = self.stage.ctl(*line.split()[1:], status=None)
        claim(self.screen.count("\n") <= LINES_MAX, f"'{line}' says too much:\n{self.screen}")

    def follow(self, verb, more=""):
        """The first command with this verb on the screen, as it stands there."""
        found = re.search(rf"(?:^|\s|')(ephorctl {verb}(?: [\w./-]+)*)(?=$|'|;|\s\s)", self.screen, re.MULTILINE)
        claim(found, f"nothing leads to '{verb}':\n{self.screen}")
        self.type(found.group(1) + more)

    def reads(self, *words):
        for word in words:
            claim(word in self.screen, f"'{word}' is not there:\n{self.screen}")

    def types_until(self, line, word):
        wait_for(lambda: f"'{word}' in:\n{self.screen}", lambda: self.type(line) or word in self.screen, every=0.2)


def on_the_terminal(stage):
    person = Person(stage)
    person.type("ephorctl")
    person.follow("status")
    person.reads("critical", "web on web2", "HTTP 503")
    person.follow("why")
    person.reads("Next: ", "read the log of the service", "oncall ")  # what to do first, who is told
    person.follow("ack", " --reason mine")
    person.type("ephorctl status")
    person.reads("(acknowledged)", "acknowledgement of web by ", "until it is ok: mine")
    person.follow("report")
    person.reads("database: is critical")
    person.follow("report [0-9]+")
    person.type("ephorctl why database")
    person.follow("downtime")
    person.reads("downtime until ")
    person.type("ephorctl why database")
    person.reads("in downtime by ")
    person.follow("history")  # why it moved, and who was told
    person.reads("move from db1 to db2: check login is critical on db1: connection refused",
                 "oncall: was notified: database critical")


def with_words_of_others(stage):
    """What other tools call it leads to the command, with how it is used."""
    person = Person(stage)
    for typed, meant in (("acknowledge", "ack OBJECT"), ("schedule-downtime", "downtime OBJECT"), ("hosts", "nodes"),
                         ("problems", "status"), ("tail", "journal [-f]"), ("notifications", "why"),
                         ("SCHEDULE_HOST_DOWNTIME", "downtime OBJECT"), ("statsu", "status"), ("xyzzy", "status")):
        person.type(f"ephorctl {typed}")
        person.reads(f"there is no command {typed}", f"ephorctl {meant}")


class Reader:
    """Follows links and fills in forms, in a browser without a script that has learned the token."""

    def __init__(self, stage):
        self.stage = stage
        self.page = ""

    def open(self, where, form=None, **headers):
        request = urllib.request.Request(self.stage.url + where, form, {"Accept": "text/html", **headers})
        with urllib.request.urlopen(request, timeout=HANG_S) as answer:
            self.page = answer.read().decode()

    def send(self, button, **fields):
        """The form with this button, with its hidden fields and choices as they stand there."""
        form = next((f for f in self.page.split("<form ")[1:] if f">{button}</button>" in f.split("</form>")[0]), None)
        claim(form, f"there is no button '{button}'")
        form = form.split("</form>")[0]
        there = dict(re.findall(r'<input type="hidden" name="(\w+)" value="([^"]*)"', form))
        for name, options in re.findall(r'<select name="(\w+)">(.*?)</select>', form):
            there[name] = re.search(r'value="([^"]*)"', options).group(1)
        there = {name: html.unescape(value) for name, value in there.items()}
        claim(all(f'name="{name}"' in form for name in fields), f"'{button}' does not ask for {fields}")
        password = base64.b64encode(f"me:{TOKEN}".encode()).decode()
        self.open(re.search('action="([^"]+)"', form).group(1), urllib.parse.urlencode({**there, **fields}).encode(),
                  Authorization=f"Basic {password}", Origin=self.stage.url)

    def follow(self, pattern, after=""):
        """The first link to such an address behind some words."""
        found = re.search(f'href="({pattern})"', self.page[max(self.page.find(after), 0):])
        claim(found, f"no link leads to {pattern}")
        self.open(html.unescape(found.group(1)))

    def reads(self, *words):
        text = " ".join(html.unescape(re.sub(r"<[^>]*>", " ", self.page)).split())
        for word in words:
            claim(word in text, f"'{word}' is not on the page:\n{text}")


def on_the_page(stage):
    reader = Reader(stage)
    reader.open("/")
    reader.reads("What to do", "read the log of the service", "acknowledged by ", "until it is ok: mine")
    reader.follow("/services/web", 'id="problems"')
    reader.reads("What to do", "it answers", "Notifications", "acknowledged by ")
    reader.follow("/silence/web")
    reader.reads("until it is ok: mine")
    reader.send("End it")
    reader.open("/")
    reader.follow("/silence/web[^\"]*", "What to do")
    reader.send("Acknowledge", reason="I look & mend")
    reader.reads("acknowledged by oncall via page until it is ok: I look & mend")
    reader.open("/")
    reader.follow("/services/database")
    reader.reads("in downtime by ")
    reader.follow(r"/reports/[0-9]+\?service=database")
    reader.reads("move from db1 to db2: check login is critical on db1: connection refused")
    reader.open("/nodes/mail1")
    reader.follow("/silence/mail1")
    tomorrow = time.strftime("%Y-%m-%dT%H:%M", time.gmtime(time.time() + 86400))
    reader.send("Plan", reason="new disk", **{"from": tomorrow})
    reader.reads(f"mail1: in downtime by oncall via page from {tomorrow.replace('T', ' ')} UTC until ", "new disk")


def in_a_crowd(_):
    """Everything has failed at once: the screen says how much, why, and where to begin."""
    with Stage() as stage:
        open_shop(stage, more=400)
        stage.play("opinions 2 connection refused")
        person = Person(stage)
        person.types_until("ephorctl status", "more than half failed")
        person.reads("406  it answered, but not as expected: ", " more problems; ",
                     "ephorctl services --problems")
        claim(person.screen.count("\n") <= LINES_MAX, f"too much to read:\n{person.screen}")


def main():
    with Stage() as stage:
        open_shop(stage)
        stage.play("opinion database/db1/login 2 connection refused")
        Person(stage).types_until("ephorctl journal", "was notified: database critical")
        Person(stage).types_until("ephorctl why database", "active on db2, steady")
        stage.play("opinion web/web2/http 2 HTTP 503: no backend is available")
        Person(stage).types_until("ephorctl status", "web on web2")
        run_cases([on_the_terminal, with_words_of_others, on_the_page, in_a_crowd], stage)


if __name__ == "__main__":
    main()

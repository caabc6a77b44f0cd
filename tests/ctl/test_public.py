#!/usr/bin/env python3
"""The public page, its export and the availability report, with one real ephord. All internal names
contain "secret", which must appear nowhere on the public listener. Run from the build directory."""
import json
import os
import re
import subprocess
import sys
import xml.etree.ElementTree
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import TOP, Daemon, free_port, request, run_cases, wait_for  # noqa: E402
from route_list import list_routes  # noqa: E402

ATOM = "{http://www.w3.org/2005/Atom}"
FILES = ["app.js", "feed.atom", "index.html", "status.json", "style.css"]
INTERNAL = re.compile(r"secret|127\.0\.0\.|ephor|\broot\b(?!\s*\{)", re.I)
HOSTILE = "<script>alert(1)</script> & \"quotes\" ]]> \uffff"


def read(path: str) -> str:
    with open(path, encoding="utf-8") as f:
        return f.read()


class Shop(Daemon):
    def __init__(self) -> None:
        super().__init__()
        self.public = free_port()
        for service in ("secret-web", "secret-mail", "secret-hidden"):
            self.set_check(service, 0)

    def write_policy(self, language: str = "en") -> None:
        member = 'members = ( { node = "secret-node"; } ); checks = [ "secret-check" ];'
        self.configure(name="secret-cluster", http=f'public_listen = [ "127.0.0.1:{self.public}" ];', text=f"""
            public : {{ title = "Shop <&> status"; url = "https://status.example.org/shop"; language = "{language}";
                       services = ( {{ service = "secret-web"; name = "Online <b>shop</b>"; }},
                                    {{ service = "secret-mail"; name = "E-mail"; }} ); }};
            defaults : {{ service : {{ availability_target = "99%"; }}; }};
            nodes : {{ secret-node : {{ address = "127.0.0.1"; transport = "none"; }}; }};
            checks : {{ secret-check : {{ command = [ "/bin/sh", "{self.work}/$SERVICE$" ]; interval = "200ms";
                                          fall = 1; rise = 1; }}; }};
            services : {{ secret-web : {{ {member} availability_target = "99.95%"; }};
                         secret-mail : {{ {member} }}; secret-hidden : {{ {member} }}; }};""")

    def set_check(self, service: str, status: int) -> None:
        self.write(service, f"echo secret output; exit {status}\n")

    def status(self) -> Any:
        code, _, text = request(self.public, "/status.json")
        return json.loads(text) if code == 200 else {"services": []}

    def wait_for_states(self, *states: str) -> None:
        wait_for(f"the states {states}", lambda: tuple(s["state"] for s in self.status()["services"]) == states)


def test_figures_are_those_of_ephorctl(d: Shop) -> None:
    wait_for("a history", lambda: "secret-web" in d.request("/api/v1/availability")[2])
    d.stop()
    subprocess.run([sys.executable, f"{TOP}/tests/browser/made_up_history.py", f"{d.work}/state/history/archive.db",
                    "secret-web"], check=True)
    d.start()
    d.wait_for_states("operational", "operational")
    report = json.loads(d.request("/availability/secret-web.json?period=90d")[2])
    assert [o["down"] for o in report["outages"]] == ["1m", "7m", "1h 35m", "3m"], report
    assert [report["period"][key] for key in ("target", "result", "planned")] == ["99.95%", "missed", "30m"], report
    assert len(report["months"]) >= 4
    for month in report["months"][1:]:  # the current one changes between two requests
        rows = json.loads(d.request(f"/availability.json?period={month['month']}")[2])["services"]
        lines = d.ctl("availability", "--period", month["month"]).splitlines()[1:]
        printed = {cells[0]: re.sub(r"\s+", " ", cells[2]) for cells in (line.split(None, 2) for line in lines)}
        shown = {row["name"]: row for row in rows}
        assert printed.keys() == shown.keys() and len(rows) == 3, (printed, shown)
        for name, row in [*shown.items(), ("secret-web", month)]:
            figures = " ".join(str(row[k]) for k in ("uptime", "outages", "longest", "down", "planned", "not_known"))
            assert figures == printed[name], (month["month"], figures, printed[name])
        assert shown["secret-mail"]["target"] == "99%"
    assert d.request("/availability?period=never")[0] == 400
    assert d.request("/availability/none")[0] == 404


def test_announcements_appear(d: Shop) -> None:
    assert "incident 1 (investigating)" in d.ctl("public", "incident", HOSTILE, HOSTILE, "--service", "secret-mail")
    d.wait_for_states("operational", "disrupted")
    d.ctl("public", "update", "1", "Found it: https://example.org/why.", "--state", "identified")
    d.ctl("public", "maintenance", "Later", "Tomorrow.", "--at", "1d", "--for", "1h", "--service", "secret-web")
    d.set_check("secret-web", 2)
    d.wait_for_states("outage", "disrupted")
    d.ctl("public", "maintenance", "Now", "Today.", "--for", "1h", "--service", "secret-web,secret-mail")
    d.wait_for_states("maintenance", "disrupted")
    page = request(d.public, "/")[2]
    assert "<script>alert" not in page and "<b>" not in page and "&lt;script&gt;alert" in page
    assert 'Found it: <a href="https://example.org/why" rel="noreferrer">https://example.org/why</a>.' in page
    assert re.search("Current incidents.*Maintenance in progress.*>Now<.*Scheduled maintenance.*>Later<", page, re.S)
    entries = xml.etree.ElementTree.fromstring(request(d.public, "/feed.atom")[2]).findall(ATOM + "entry")
    assert len({entry.findtext(ATOM + "id") for entry in entries}) == 4
    assert entries[-1].findtext(ATOM + "title") == "Investigating: " + HOSTILE.replace("\uffff", "\ufffd")
    assert [link.get("href") for link in entries[0].findall(ATOM + "link")] == [
        "https://status.example.org/shop/#announcement-3"]
    assert "by root via ephorctl" in d.ctl("journal") or os.getuid() != 0


def test_mistakes_are_refused(d: Shop) -> None:
    assert "not a service in public.services" in d.ctl("public", "incident", "a", "b", "--service", "secret-hidden",
                                                       status=4)
    assert "no announcement 9" in d.ctl("public", "resolve", "9", "b", status=4)
    assert "needs an end" in d.ctl("public", "maintenance", "a", "b", status=2)
    assert "has no schedule" in d.ctl("public", "update", "1", "b", "--for", "1h", status=4)
    assert d.request("/api/v1/announce", '{"title": "a", "text": "b"}')[0] in (401, 403)
    assert len(d.status()["announcements"]) == 3


def test_nothing_leaks(d: Shop) -> None:
    routes = [path for _, path, _ in list_routes()]
    assert "/api/v1/status" in routes
    answers = []
    for path in ["/", "/?format=json&view=wall&lang=de", *(f"/{name}" for name in FILES)]:
        answers.append(request(d.public, path, Accept="application/json", Host="other.example"))
        assert answers[-1][0] == 200, (path, answers[-1])
    for path in [*routes, "/services/secret-web", "/../services", "/%2e%2e/metrics", "/.json", "/" + "x" * 600]:
        if path[1:] in ("", *FILES):
            continue
        for method in ("GET", "POST"):
            answers.append(request(d.public, path, method=method, Accept="text/html"))
            assert answers[-1][0] in (400, 404, 405, 414), (path, answers[-1])
    answers.append(request(d.public, "/", "x" * 5000))
    for answer in answers:
        leaks = INTERNAL.findall(f"{answer.headers}{answer.text}")
        assert not leaks, (leaks, answer)
    assert INTERNAL.search(d.request("/")[2])


def test_export_is_complete(d: Shop) -> None:
    out = f"{d.work}/site"
    d.ctl("public", "export", out)
    with open(f"{out}/index.html", encoding="utf-8") as reader:
        old = read(f"{out}/index.html")
        d.ctl("public", "resolve", "1", "Fixed.")
        d.ctl("public", "remove", "2")
        d.ctl("public", "export", out)
        assert reader.read() == old, "the page was overwritten in place"
    page = read(f"{out}/index.html")
    assert sorted(os.listdir(out)) == FILES and "Fixed." in page and ">Later<" not in page
    assert set(re.findall(r'(?:href|src)="([^"]*)"', page)) == {
        "data:,", "https://example.org/why", *FILES} - {"index.html"}
    assert re.search(r"Last updated: <time [^>]*>[-0-9]+ [0-9:]+ UTC<", page)
    assert not any(INTERNAL.search(read(f"{out}/{name}")) for name in FILES)


def test_a_restart_keeps_everything(d: Shop) -> None:
    before = d.status()["announcements"]
    shown = d.ctl("config", "show")
    assert 'availability_target = "99.95%"' in shown and 'name = "E-mail"' in shown, shown
    d.stop()
    d.ctl("public", "export", f"{d.work}/site", status=3)
    assert "Fixed." in read(f"{d.work}/site/index.html")
    d.write_policy("de")
    d.start()
    wait_for("German", lambda: "Tage mit Ausfallzeit" in request(d.public, "/")[2])
    status = d.status()
    assert status["announcements"] == before
    days = status["services"][0]["days"]
    assert abs(days[-21] - 1 + 95 / 1440) < 1e-6, days
    assert (days[-22], days[-55]) == (1, None), days


if __name__ == "__main__":
    with Shop() as shop:
        shop.write_policy()
        shop.start()
        shop.wait_for_states("operational", "operational")
        run_cases(globals(), shop)

#!/usr/bin/env python3
"""Monitoring without the terms of failover, and its backup, with a real ephord. Run from the build directory."""
import http.server
import json
import os
import shutil
import sqlite3
import sys
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, claim, run_cases, wait_for  # noqa: E402


class Site(http.server.BaseHTTPRequestHandler):
    status = 200

    def do_GET(self):
        self.send_response(302 if self.path == "/" else Site.status)
        self.send_header("Location", "/home")
        self.send_header("Content-Length", "7")
        self.end_headers()
        self.wfile.write(b"welcome")

    def log_message(self, *_):
        pass


def states(d):
    return {row["id"]: row["state"] for row in d.view("status")["checks"]}


def outages(d):
    return {row["name"]: row["outages"] for row in json.loads(d.ctl("availability", "--json"))["objects"]}


def a_url_is_a_whole_check(d):
    wait_for(lambda: f"the states are right: {states(d)}", lambda: states(d) == {
        "node/shop/shop": "ok", "node/port/port": "ok", "node/a.example/size": "ok", "node/2.example/size": "warning"})
    Site.status = 503
    wait_for("the site is a problem", lambda: "shop" in str(d.view("status")["problems"]))
    wait_for("it is critical", lambda: states(d)["node/shop/shop"] == "critical")
    wait_for("it is named once", lambda: d.view("status")["problems"][0]["text"].startswith("HTTP 503"))
    Site.status = 200
    wait_for("the outage is counted", lambda: states(d)["node/shop/shop"] == "ok" and outages(d).get("shop") == 1)
    claim("there is no" in d.ctl("availability", "nope", status=1), "a wrong name is accepted")


def the_overview_lists_sites_and_hosts(d):
    page = d.request("/", Accept="text/html").text
    claim('id="hosts"' in page and all(name in page for name in ("shop", "a.example")), "no table of hosts")
    for text in "Reach", "leads in term", 'href="/vips"':
        claim(text not in page, page[max(0, page.find(text) - 200):][:400])


def an_override_is_part_of_the_policy(d):
    shown = d.write("shown.conf", d.ctl("config", "show"))
    claim("active policy" in d.ctl("config", "diff", shown), d.ctl("config", "show"))
    other = d.write("other.conf", (d.work / "shown.conf").read_text().replace('[ "1" ]', '[ "2" ]'))
    claim("overrides" in d.ctl("config", "diff", other, "--no-failures", status=1), "the change is not shown")


def the_name_of_a_node_attaches_a_check_also_next_to_services(d):
    file = d.write("named.conf", """name = "named"; local : { user = ""; };
        nodes : { n1 : { address = "127.0.0.1"; transport = "none"; }; };
        services : { web : { mode = "observe"; members = ( { node = "n1"; } ); }; };
        checks : { own : { command = [ "/bin/true" ]; apply = [ "n1" ]; failover = false; }; };""")
    claim("node/n1/own" in d.ctl("check", "run", "own", "--config", file), "it is not a check of the node")


def one_file_restores_everything(d):
    backup, home = d.path("backup"), d.work / "ephor"
    d.write("ephor/keys/secret", "s" * 40, 0o640)
    (home / "link").symlink_to("keys/secret")
    shutil.copy(d.conf, home)
    where = ("--config", home / "ephor.conf")
    claim("private keys" in d.ctl("cluster", "backup", backup, *where), "no warning")
    claim(os.stat(backup).st_mode & 0o077 == 0, "others can read it")
    d.stop()
    for folder in home, d.work / "state":
        shutil.rmtree(folder)
    shutil.copy(backup, d.path("damaged"))
    with sqlite3.connect(d.path("damaged")) as db:
        db.execute("UPDATE backup_files SET bytes = x'00' WHERE name = 'archive.db'")
    claim("damaged" in d.ctl("cluster", "restore", d.path("damaged"), *where, status=1) and not home.exists(), "used")
    os.truncate(d.path("damaged"), os.path.getsize(backup) // 2)
    claim("copy it again" in (said := d.ctl("cluster", "restore", d.path("damaged"), *where, status=1)), said)
    d.ctl("cluster", "restore", backup, *where)
    claim((home / "link").read_text() == "s" * 40 and (home / "keys/secret").stat().st_mode & 0o777 == 0o640, "keys")
    claim(os.path.getsize(d.path("state/history/series.db")) > 0, "the graphs are lost")
    with sqlite3.connect(d.path("state/log.db")) as db:
        claim(not db.execute("SELECT * FROM sqlite_master WHERE name = 'backup_files'").fetchall(), "the log has keys")
    db.close()
    d.start()
    wait_for("the outage is still known", lambda: outages(d).get("shop") == 1)


def setup_takes_lists_as_people_have_them(d):
    hosts = d.write("hosts", "# sites\nhttps://www.shop.example/\nhttps://www.blog.example/news\n")
    said = d.ctl("setup", "--monitor", "https://docs.example/", "--nodes-from", hosts, "--mail", "ops@example.org",
                 "--config", d.path("new/ephor.conf"), "--dry-run", "--yes")
    claim(all(f'url = "https://{name}' in said for name in ("docs.example/", "www.shop", "www.blog")), said)
    claim("nodes" not in said and "icmp" not in said, said)


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Site)
threading.Thread(target=server.serve_forever, daemon=True).start()
with Daemon() as daemon:
    daemon.configure(f"""
        defaults : {{ check : {{ interval = "200ms"; timeout = "10s"; }}; }};
        nodes : {{ a.example : {{ address = "127.0.0.1"; transport = "none"; }};
                   2.example : {{ address = "127.0.0.1"; transport = "none"; }}; }};
        checks : {{
          shop : {{ url = "http://127.0.0.1:{server.server_port}/"; status = "200"; }};
          port : {{ type = "tcp"; host = "127.0.0.1"; port = {server.server_port}; }};
          size : {{ scope = "node"; command = [ "/bin/sh", "-c", "echo fine; exit $ARG1$" ]; args = [ "0" ];
                    apply = [ "*" ]; overrides = ( {{ select = [ "2.example" ]; args = [ "1" ]; }} ); }};
        }};""", local="checkers = 1;")
    daemon.start()
    run_cases([a_url_is_a_whole_check, the_overview_lists_sites_and_hosts, an_override_is_part_of_the_policy,
               the_name_of_a_node_attaches_a_check_also_next_to_services,
               one_file_restores_everything, setup_takes_lists_as_people_have_them], daemon)

#!/usr/bin/env python3
"""A real ephord, and receivers, sources and agents that behave as real ones do. Run from the build directory."""
import base64
import http.server
import json
import os
import socketserver
import sys
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, claim, run_cases, wait_for  # noqa: E402

TOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
NODE = 'nodes : { n : { address = "127.0.0.1"; transport = "none"; %s }; };\n'
received = []


class Web(http.server.BaseHTTPRequestHandler):
    is_broken = True

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Location", "/moved")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.answer(*((200, rb'[{"targets": ["127.0.0.5"], "labels": {"x": "\u0000"}}]') if self.path == "/moved"
                      else (503 if self.path == "/broken" and Web.is_broken else 302,)))

    def do_POST(self):
        received.append((self.path, self.headers, self.rfile.read(int(self.headers["Content-Length"]))))
        self.answer(200)

    do_PUT = do_DELETE = do_POST

    def log_message(self, *_):
        pass


class Exchange(socketserver.StreamRequestHandler):
    def handle(self):
        answers = {b"EHLO": "250-mail\r\n250 AUTH GSSAPI CRAM-MD5 PLAIN", b"DATA": "354 go", b"QUIT": "221 bye"}
        login, is_data = base64.b64encode(b"\0ann@shop.test\0sesame"), False
        self.wfile.write(b"220 mail\r\n")
        for line in self.rfile:
            is_data &= line != b".\r\n"
            if line.startswith(b"AUTH GSSAPI"):
                return
            answers[b"AUTH"] = "334 " if b"PLAIN" in line else "535 only hashes are stored"
            if not is_data:
                answer = "235 ok" if line.strip() == login else answers.get(line[:4], "250 ok")
                self.wfile.write(answer.encode() + b"\r\n")
            is_data |= line == b"DATA\r\n"


def serve(server):
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]


URL = f"http://127.0.0.1:{serve(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Web))}"


def posted(path):
    return wait_for(f"a request for {path}", lambda: [each[1:] for each in received if each[0].startswith(path)])[0]


def mattermost_gets_output_as_code(d):
    secret = d.write("secret", f'url="{URL}/chat"\n')
    d.configure(NODE % 'checks = [ "c" ];' + f"""
        checks : {{ c : {{ command = [ "/bin/sh", "-c", "echo '``` @channel'; exit 2" ]; interval = "1s"; fall = 1;
                           failover = false; }}; }};
        receivers : {{ r : {{ type = "webhook"; secret = "{secret}"; after = "0s"; group_wait = "0s";
                              template = "{TOP}/etc/templates/mattermost.json"; }}; }};""")
    d.start()
    text = json.loads(posted("/chat")[1])["attachments"][0]["text"]
    claim(text.startswith("````\n") and text.endswith("\n````") and "``` @channel" in text, text)


def mail_finds_a_mechanism_that_works(d):
    port = serve(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Exchange))
    d.configure(f"""receivers : {{ r : {{ type = "email"; to = [ "ops@shop.test" ]; server = "smtp://127.0.0.1:{port}";
        secret = "{d.write("secret", "user=ann@shop.test" + os.linesep + "password=sesame")}"; }}; }};""")
    d.start()
    d.ctl("notify", "test", "r")


def metrics_name_their_tenant(d):
    d.configure(f'push : {{ p : {{ type = "remote_write"; url = "{URL}/push"; tenant = "shop"; '
                'interval = "1s"; }; };')
    d.start()
    claim(posted("/push")[0]["X-Scope-OrgID"] == "shop", posted("/push")[0])


def a_source_survives_a_redirect_and_a_broken_file(d):
    def list_in(name, number):
        d.write(f"sd/{name}.json", json.dumps([{"targets": [f"127.0.0.{number}"]}]))

    def has(*numbers):
        wait_for(lambda: f"the nodes are {numbers}: {d.ctl('nodes')}", lambda: numbers == tuple(
            sorted(int(row["address"].split(".")[3]) for row in d.view("status")["nodes"])))
    list_in("a", 2)
    model = 'interval = "1s"; networks = [ "127.0.0.0/8" ]; node : { transport = "none"; };'
    d.configure(f"""discover : {{ f : {{ type = "file"; path = "{d.path("sd")}/*.json"; {model} }};
                                  h : {{ type = "http"; url = "{URL}/old"; {model} }}; }};""")
    d.start()
    has(2, 5)
    d.write("sd/a.json", "[ oops")
    list_in("b", 3)
    has(2, 3, 5)
    wait_for("the file is named", lambda: "a.json" in json.dumps(d.view("status")["problems"]))


def the_end_of_a_downtime_repeats_a_check_without_failover(d):
    d.configure(NODE % "" + f"""
        checks : {{ c : {{ type = "http"; url = "{URL}/broken"; interval = "1h"; failover = false; }};
                    other : {{ host = "127.0.0.1"; type = "tcp"; port = 1; interval = "1h"; fall = 1; }}; }};
        services : {{ s : {{ members = ( {{ node = "n"; }} ); checks = [ "c" ]; }}; }};
        receivers : {{ r : {{ type = "webhook"; url = "{URL}/pager"; after = "0s"; group_wait = "0s"; }}; }};""")
    d.start()
    d.ctl("downtime", "s", "--for", "1h")
    d.ctl("recheck", "s")
    wait_for(lambda: f"the problem names the check: {d.ctl('status', status=None)}",
             lambda: any("503" in row["text"] and row["object"] == "s" for row in d.view("status")["problems"]))
    d.ctl("recheck", "other")
    posted("/pager")  # The notifier has seen both problems.
    Web.is_broken = False
    d.ctl("downtime", "s", "--off")
    wait_for("the check runs again", lambda: d.view("status")["services"][0]["state"] == "ok")
    claim(not any(b"503" in body for _, _, body in received), "the old result was sent")


def a_heuristic_may_forbid_fencing(d):
    veto = d.write("fence_heuristics_own", f"#!/bin/sh\ntest -e {d.path('allowed')}\n", 0o755)
    power = d.write("fence_own", f"#!/bin/sh\ncase $(cat) in action=off*) touch {d.path('off')} ;;\n"
                                 f"action=status*) ! test -e {d.path('off')} || exit 2 ;; esac\n", 0o755)
    d.configure(NODE % 'fence = [ "veto", "power" ];' +
                f'fences : {{ veto : {{ agent = "{veto}"; }}; power : {{ agent = "{power}"; }}; }};')
    d.start()
    d.ctl("fence", "n", "--yes", status=None)
    wait_for("the veto is named", lambda: "veto forbids fencing" in d.log())
    claim(not os.path.exists(d.path("off")), "the node was switched off")


run_cases([mattermost_gets_output_as_code, mail_finds_a_mechanism_that_works, metrics_name_their_tenant,
           a_source_survives_a_redirect_and_a_broken_file, the_end_of_a_downtime_repeats_a_check_without_failover,
           a_heuristic_may_forbid_fencing], each=Daemon)

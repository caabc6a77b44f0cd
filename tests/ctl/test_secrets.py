#!/usr/bin/env python3
"""Secrets with one real ephord. Its secret files also contain names and settings, which must stay intact, and its
servers and programs repeat their credentials, which must appear nowhere. Run from the build directory."""
import base64
import http.server
import json
import os
import socket
import socketserver
import subprocess
import sys
import threading
import urllib.parse

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, run_cases, wait_for  # noqa: E402

NODE, SERVICE, SENDER = "webserver-prod-01", "shop-frontend-prod", "alerts@example.org"
MARK = "Zq7xK"  # at both ends of every secret, so that a part of one is noticed, too
PASSWORD = f'{MARK}pass"w/rd {MARK}'
BASIC = base64.b64encode(f"ann:{PASSWORD}".encode()).decode()
ECHOES = ("bearer", "basic", "raw", "json", "url", "cut")
notifications: list[str] = []


def token(name: str) -> str:
    return f"{MARK}-{name}-0123456789-{MARK}"


class Server(http.server.BaseHTTPRequestHandler):
    """Accepts notifications at /, and rejects other requests with their credentials in the form that the path names."""

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        shown = self.headers.get("Authorization", "none").split()[-1]
        if self.path == "/":
            notifications.append(body.decode())
        forms = {"/raw": PASSWORD, "/json": json.dumps(PASSWORD), "/url": urllib.parse.quote_plus(PASSWORD),
                 "/cut": "x" * 170 + " " + shown}
        text = f"invalid {forms.get(self.path, shown)}"
        reply = (json.dumps({"error": text}) if self.path == "/check" else text).encode()
        self.send_response(200 if self.path in ("/", "/check") else 401)
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    do_GET = do_POST = do_PUT = answer

    def log_message(self, *words: object) -> None:
        pass


class MailServer(socketserver.StreamRequestHandler):
    """Rejects the login, and repeats it after decoding it."""

    def handle(self) -> None:
        self.wfile.write(b"220 mail\r\n")
        for reply in (b"250-mail\r\n250 AUTH PLAIN\r\n", b"334 \r\n"):
            self.rfile.readline()
            self.wfile.write(reply)
        self.wfile.write(b"535 invalid " + base64.b64decode(self.rfile.readline()).split(b"\0")[-1] + b"\r\n")


class Site(Daemon):
    def __init__(self, server: str, mail_port: int, closed_port: int) -> None:
        super().__init__()
        self.server, self.mail_port, self.closed_port = server, mail_port, closed_port
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.path("key")], check=True)

    def file(self, name: str, text: str, mode: int = 0o600) -> str:
        return json.dumps(self.write(name, text + "\n", mode))

    def write_policy(self, fresh: str) -> None:
        bearer = self.file("bearer", f"header=Authorization: Bearer {token('hook')}")
        login = self.file("login", f"user=ann\npassword={PASSWORD}")
        echoes = "".join(f'{name} : {{ type = "webhook"; url = "{self.server}/{name}"; after = "0s"; group_wait = "1s";'
                         f' secret = {bearer if name in ("bearer", "cut") else login}; }};' for name in ECHOES)
        agent = self.file("agent", "#!/bin/sh\necho \"rejected $(sed -n 's/^password=//p')\" >&2; exit 1", 0o700)
        fence = self.file("fence", f"plug={NODE}\npassword={token('fence')}")
        mail = self.file("mail", f"user={SENDER}\npassword={token('mail')}")
        passive = self.file("passive", token("passive"))
        self.configure(local="checkers = 1;", http=f"passive_secret_file = {passive};", text=f"""
            notify : {{ heartbeat_url = "{self.server}/{NODE}"; }};
            push : {{ central : {{ type = "text"; url = "{self.server}/push"; interval = "1s";
                                  secret_file = {self.file("push", token("push"))}; }}; }};
            ssh : {{ key = "{self.work}/key"; known_hosts = {self.file("known_hosts", "")};
                    port = {self.closed_port}; }};
            fences : {{ bmc : {{ agent = {agent}; secret = {fence}; }}; }};
            nodes : {{ {NODE} : {{ address = "127.0.0.1"; fence = [ "bmc" ]; }};
                      other : {{ address = "127.0.0.1"; transport = "none"; checks = [ "api", "job", "plugin" ]; }}; }};
            checks : {{
              api : {{ scope = "node"; type = "http"; url = "{self.server}/check"; json = "error"; interval = "1s";
                      secret_file = {self.file("check", token("check"))}; }};
              job : {{ scope = "node"; type = "passive"; fresh = "{fresh}"; }};
              plugin : {{ scope = "node"; command = [ "/bin/cat", "{self.work}/check", "{self.work}/push" ];
                         interval = "1s"; }};
              down : {{ command = [ "/bin/sh", "-c", "exit 2" ]; interval = "1s"; fall = 1; }}; }};
            services : {{ {SERVICE} : {{ members = ( {{ node = "other"; }} ); checks = [ "down" ]; }}; }};
            receivers : {{ {echoes}
              program : {{ type = "command"; command = [ "/bin/sh", "{self.work}/program" ]; }};
              mail : {{ to = [ "ops@example.org" ]; from = "{SENDER}"; server = "smtp://127.0.0.1:{self.mail_port}";
                       secret = {mail}; }};
              ntfy : {{ type = "webhook"; template = "ntfy"; url = "{self.server}"; after = "0s"; group_wait = "1s";
                       secret = {self.file("ntfy", f"topic={SERVICE}")}; }}; }};""")
        self.file("program", f"echo invalid {token('mail')}; exit 1")

    def get(self, path: str) -> str:
        answer = self.request(path)
        assert answer.status == 200, (path, answer)
        return answer.text


def assert_no_secret(text: str) -> None:
    leaks = [line for line in text.splitlines() if MARK in line or BASIC[8:16] in line]
    assert not leaks, leaks[0][:1000]


def test_a_node_may_be_named_in_a_secret_file(d: Site) -> None:
    wait_for("the actor's report about the node", lambda: "unreachable" in d.ctl("journal", NODE))
    assert f'"{NODE}"' in d.get("/api/v1/status")


def test_a_service_may_have_the_name_of_a_topic(d: Site) -> None:
    wait_for("a notification", lambda: any(f"{SERVICE}:" in text for text in notifications))
    wait_for("its record", lambda: "ntfy: was notified" in d.log())
    assert f'service="{SERVICE}"' in d.get("/metrics")
    record = [line for line in d.log().splitlines() if "ntfy: was notified" in line]
    assert sum(f"{SERVICE} critical" in line for line in record) == 1, record


def test_answers_of_receivers_are_masked(d: Site) -> None:
    for name in ECHOES + ("program", "mail"):
        answer = d.ctl("notify", "test", name, status=None)
        assert "invalid " in answer and "*" in answer, answer
        assert_no_secret(answer)


def test_output_of_fence_agents_is_masked(d: Site) -> None:
    answer = d.ctl("fence", NODE, "--yes", status=None)
    wait_for(f"the failure of the agent after {answer}", lambda: "bmc: exit 1: rejected *" in d.log())


def test_results_of_checks_are_masked(d: Site) -> None:
    def shows(text: str) -> None:
        wait_for(text, lambda: text in d.ctl("checks", "-o", "json"))
    shows("error is invalid *")
    shows('"*\\n*"')
    d.ctl("passive", "other", "job", "critical", f"sent with {token('passive')}")
    shows("sent with *")


def test_no_secret_is_shown_or_stored(d: Site) -> None:
    wait_for("the answer to a push", lambda: "status 401 invalid" in d.log())
    wait_for("failed notifications", lambda: all(f"{name} was not notified" in d.log() for name in ECHOES))
    assert_no_secret(d.log() + d.ctl("journal") + "\n".join(notifications))
    for path in ("/", "/events", "/checks", "/nodes/other", "/api/v1/status", "/metrics"):
        page = d.get(path)
        assert page, path
        assert_no_secret(page)
    for folder, _, names in os.walk(f"{d.work}/state"):
        for name in names:
            with open(os.path.join(folder, name), "rb") as f:
                assert MARK.encode() not in f.read(), name


def test_the_sender_may_be_the_login(d: Site) -> None:
    assert SENDER in d.ctl("config", "show")
    d.write_policy("2h")
    d.ctl("config", "apply", "--yes", "--no-failures")


def main() -> None:
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Server)
    mail = socketserver.TCPServer(("127.0.0.1", 0), MailServer)
    for each in (server, mail):
        threading.Thread(target=each.serve_forever, daemon=True).start()
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with Site(f"http://127.0.0.1:{server.server_port}", mail.server_address[1], closed.getsockname()[1]) as site:
            site.write_policy("1h")
            site.start()
            run_cases(globals(), site)


if __name__ == "__main__":
    main()

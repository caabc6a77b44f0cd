#!/usr/bin/env python3
"""A real ephord loses its resolver, and is then restarted. The test has a network and /etc of its own, so it needs
root. Run it from the build directory."""
import http.server
import json
import os
import socket
import socketserver
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Daemon, claim, run_cases, wait_for  # noqa: E402

PACE = 'interval = "1s"; timeout = "20s"; failover = false; scope = "node";'
POLICY = f"""
checks : {{ tcp : {{ type = "tcp"; port = 80; {PACE} }};
  http : {{ type = "http"; url = "http://$ADDRESS$/"; {PACE} }};
  plugin : {{ type = "plugin"; command = [ "/usr/bin/getent", "ahosts", "$ADDRESS$" ];
    interval = "1s"; timeout = "2s"; scope = "node"; }};
  unknown : {{ type = "tcp"; host = "never.test"; port = 80; interval = "1s"; timeout = "1s";
    scope = "node"; }}; }};
nodes : {{ n1 : {{ address = "n1.test"; transport = "none"; checks = [ "tcp", "http", "plugin" ]; }};
  n2 : {{ address = "127.0.0.1"; transport = "none"; checks = [ "unknown" ]; }}; }};
receivers : {{ pager : {{ type = "webhook"; url = "http://pager.test/"; severity = "critical"; after = "1s";
    group_wait = "1s"; }};
  ops : {{ type = "email"; server = "smtp://mail.test"; to = [ "ops@example.test" ]; from = "ephor@example.test";
    severity = "critical"; after = "1s"; group_wait = "1s"; }}; }};
"""
pages, mails = [], []


class Web(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200 if self.headers["Host"].endswith(".test") else 404)
        self.end_headers()

    def do_POST(self):
        pages.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.do_GET()


class Mail(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            if line.strip() == b"DATA":
                self.wfile.write(b"354 continue\r\n")
                while self.rfile.readline() not in (b".\r\n", b""):
                    pass
                mails.append(True)
            self.wfile.write(b"250 done\r\n")


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def handle_error(self, request, client_address):
        """A tcp check resets its connection."""


def test_checks_and_messages_outlive_the_resolver(daemon):
    own = f"127.0.0.1 localhost {socket.gethostname()}\n"
    for name, text in (("hosts", own + "127.0.0.1 n1.test pager.test mail.test\n::1 n1.test\n"),
                       ("nsswitch.conf", "hosts: files dns\n"),
                       ("resolv.conf", "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")):
        subprocess.run(["mount", "--bind", daemon.write(name, text, 0o644), f"/etc/{name}"], check=True)
    for port, handler in ((80, Web), (25, Mail)):
        threading.Thread(target=Server(("127.0.0.1", port), handler).serve_forever, daemon=True).start()

    def is_stored(name):
        return any(name in path.read_text("utf-8") for path in daemon.work.glob("state/names-*/0"))

    def causes():
        return [(p["object"], p["state"]) for p in daemon.view("status")["problems"] if not p["cause"]]

    def all_pass():
        return [c["observed"] for c in daemon.view("status")["checks"] if "/n1/" in c["id"]] == ["ok"] * 3

    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 53))
        daemon.configure(POLICY, local="checkers = 1;")
        daemon.start()
        wait_for("the addresses are stored", lambda: all(map(is_stored, ("n1.test", "pager.test", "mail.test"))))
        (daemon.work / "hosts").write_text(own, "utf-8")
        daemon.stop()
        daemon.configure(POLICY, local="checkers = 2;")
        daemon.start()
        wait_for("the checks pass", all_pass, every=0.5)
        wait_for("both receivers are notified", lambda: pages and mails, 90)
        claim([item["object"] for item in pages[0]["items"]] == ["name resolution"], pages)
        # On a busy machine the controller briefly warns of its own lag.
        wait_for(lambda: f"one cause instead of {causes()}", lambda: causes() == [("name resolution", "critical")])
        daemon.stop()


if __name__ == "__main__":
    if "EPHOR_OWN_RESOLVER" not in os.environ:
        needs.require("ip")
        if subprocess.run(["unshare", "--net", "--mount", "true"], check=False).returncode != 0:
            print("SKIPPED: it needs the right to create namespaces")
            sys.exit(needs.EXIT_SKIP)
        os.environ["EPHOR_OWN_RESOLVER"] = "1"
        os.execvp("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    run_cases(globals(), each=Daemon)

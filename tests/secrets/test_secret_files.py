#!/usr/bin/env python3
"""Empty and long secrets on their way through a real ephord."""
import contextlib
import http.server
import os
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, claim, run_cases, wait_for  # noqa: E402

NODE = 'nodes : { n1 : { address = "127.0.0.1"; transport = "none"; checks = [ "c" ]; }; };'
PASSIVE = NODE + 'checks : { c : { type = "passive"; scope = "node"; fresh = "1h"; }; };'


@contextlib.contextmanager
def recording_server():
    """Yields its address, and the latest header Authorization by the first part of the path."""
    received = {}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            received[self.path.split("/")[1]] = self.headers["Authorization"]
            self.send_response(200)
            self.end_headers()
        do_GET = do_PUT = do_POST

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_port}", received
        finally:
            server.shutdown()


def test_servers_receive_what_the_files_contain(daemon):
    token = "xyz" * 7000
    for name, text in {"empty": "", "token": token, "source": f"token={token}",
                       "login": f"user=uu\npassword={token}"}.items():
        daemon.write(name, text)
    with recording_server() as (address, received):
        push = 'type = "pushgateway"; interval = "1s"; timeout = "1s";'
        daemon.configure(PASSIVE + f'''
            push : {{ a : {{ {push} url = "http://{address}/empty"; user = "uu"; secret_file = "empty"; }};
                      b : {{ {push} url = "http://{address}/token"; secret_file = "token"; }}; }};
            receivers : {{ r : {{ type = "webhook"; url = "http://{address}/login"; secret = "login"; }}; }};
            discover : {{ d : {{ type = "http"; url = "http://{address}/source"; secret_file = "source";
                                 networks = [ "127.0.0.0/8" ]; }}; }};''', http='tokens_file = "empty";')
        daemon.start()
        daemon.ctl("notify", "test", "r")
        wait_for("all four requests arrive", lambda: len(received) == 4)
    expected = {"empty": "Basic dXU6", "token": f"Bearer {token}", "source": f"Bearer {token}",
                "login": "Basic dXU6" + "eHl6" * 7000}
    claim(received == expected, f"wrong: {[name for name in expected if received[name] != expected[name]]}")
    claim("empty: is empty" in daemon.log() and "tokens_file" not in daemon.log(), "the wrong file is reported")


def test_the_longest_passive_secret_works(daemon):
    daemon.write("secret", "x" * 255)
    daemon.configure(PASSIVE, http='passive_secret_file = "secret";')
    daemon.start()

    def arrives():
        daemon.request("/api/v1/passive", "n1\tc\t0\tbackup done\n", Authorization="Bearer " + "x" * 255)
        return "backup done" in str(daemon.view("status"))
    wait_for("the result arrives", arrives)


def test_a_fifo_as_ca_file_only_fails_its_check(daemon):
    os.mkfifo(daemon.path("ca"))
    with recording_server() as (address, _):
        daemon.configure(NODE + f'''checks : {{ c : {{ type = "http"; scope = "node"; interval = "1s"; timeout = "1s";
                                                       url = "https://{address}/"; tls_ca = "ca"; }}; }};''')
        daemon.start()
        wait_for("the check has a result", lambda: "certificate" in str(daemon.view("status")))


def test_config_check_reads_tokens_and_keys(daemon):
    daemon.write("tokens", "\nalice\n")
    daemon.write("key", "ssh-ed25519 AAAA\n")
    daemon.write("hosts", "")
    daemon.configure('ssh : { key = "key"; known_hosts = "hosts"; }; nodes : { n1 : { address = "127.0.0.1"; }; };',
                     http='tokens_file = "tokens";')
    output = daemon.ctl("config", "check", daemon.conf)
    claim("tokens:2: " in output and "this is the public key" in output, output)
    claim(daemon.spawn(daemon.build / "ephord", "-t", "-c", daemon.conf).wait() == os.EX_CONFIG, "the key is accepted")


if __name__ == "__main__":
    run_cases(globals(), each=Daemon)

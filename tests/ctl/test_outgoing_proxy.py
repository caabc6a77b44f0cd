#!/usr/bin/env python3
"""Requests through an outgoing proxy. Only the proxy knows the names in .test, and it serves them itself."""
import base64
import http.server
import json
import os
import socket
import ssl
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Daemon, claim, free_port, run_cases, wait_for  # noqa: E402

OK, WARNING, CRITICAL, UNKNOWN = range(4)
MARK = "Zq7xK"  # The passwords contain it, and no output may.
PASSWORD, WRITTEN = f"{MARK}@/ {MARK}", f"{MARK}@/%20{MARK}"
NODE = 'nodes : { n : { address = "127.0.0.1"; transport = "none"; checks = [ "c" ]; }; };'


class Proxy(http.server.BaseHTTPRequestHandler):
    """It refuses a tunnel to 403.test with that status, and answers the path /503 likewise."""

    def handle(self):
        if self.rfile.peek(1)[:1] == b"\5":  # RFC 1928
            self.rfile.read(self.rfile.read(2)[1])
            self.wfile.write(b"\5\0")
            self.rfile.read(self.rfile.read(5)[4] + 2)
            self.wfile.write(b"\5\0\0\1" + bytes(6))
        super().handle()

    def reply(self, status, body="", location=""):
        self.wfile.write(f"HTTP/1.0 {status} Text\r\nLocation: {location}\r\n\r\n{body}".encode())

    def note(self):
        login = base64.b64decode(self.headers.get("Proxy-Authorization", "").removeprefix("Basic ")).decode()
        self.server.logins[self.path] = login
        return login

    def do_CONNECT(self):
        self.note()
        name = self.path.split(".")[0]
        if name == "hangs":
            self.rfile.read()
        elif name.isdigit():
            self.reply(name)
        elif name != "closes":
            self.reply(200)
            if self.path.endswith(":443"):
                self.request = self.server.tls.wrap_socket(self.request, server_side=True)
                self.setup()
            self.handle_one_request()

    def do_GET(self):
        login, (path, _, query) = self.note(), self.path.partition("?")
        last = path.rpartition("/")[2]
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if last == "cached" and self.headers["Cache-Control"] == "no-cache":
            last = "500"
        if last == "short":
            self.wfile.write(b"HTTP/1.0 200 Text\r\nContent-Length: 9\r\n\r\n[]")
        elif last != "closes":
            self.reply(*((last, f"denied for {login}", query) if last.isdigit() else (200, "[]")))

    do_POST = do_PUT = do_DELETE = do_GET


def serve(daemon):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
    subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert "
                   "-subj /CN=shop.test".split(), cwd=daemon.work, capture_output=True, check=True)
    server.logins, server.tls = {}, ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.tls.load_cert_chain(daemon.path("cert"), daemon.path("key"))
    server.handle_error = lambda *_: None  # Checks hang up.
    threading.Thread(target=server.serve_forever, daemon=True).start()
    use(daemon, f"http://ann:{WRITTEN}@127.0.0.1:{server.server_port}/")
    return server


def use(daemon, proxy):
    daemon.env.update(http_proxy=proxy, HTTPS_PROXY=proxy)


def expect(daemon, state, text, url, more='timeout = "30s";'):
    daemon.configure(NODE + f"""checks : {{ c : {{ scope = "node"; type = "http"; proxy = true; url = "{url}";
      tls_ca = "cert"; {more} }}; }};""")
    output = daemon.ctl("check", "run", "c", "--debug", "--config", daemon.conf, status=state)
    claim(text in " ".join(output.split()) and MARK not in output, f"{url}: wanted {text!r}:\n{output}")


def test_a_check_judges_only_the_server(daemon):
    proxy = serve(daemon)
    for state, text, url in (
            (OK, "HTTP 200", "http://shop.test/"), (OK, "certificate=", "https://shop.test/"),
            (CRITICAL, "HTTP 503", "http://shop.test/503"), (CRITICAL, "(closed)", "http://shop.test/closes"),
            (CRITICAL, "(closed)", "https://shop.test/short"), (CRITICAL, "(closed)", "https://shop.test/closes"),
            (CRITICAL, "(certificate)", "https://other.test/"), (UNKNOWN, "must allow CONNECT", "https://403.test/"),
            (UNKNOWN, "user or password", "https://407.test/"), (UNKNOWN, "cannot reach", "http://503.test/"),
            (UNKNOWN, "through the proxy", "https://closes.test/")):
        expect(daemon, state, text, url)
    claim(proxy.logins["shop.test:80"] == f"ann:{PASSWORD}" and proxy.logins["/"] == "", proxy.logins)
    expect(daemon, UNKNOWN, "through the proxy", "https://hangs.test/", 'timeout = "200ms";')
    expect(daemon, UNKNOWN, "through the proxy", "http://shop.test/302?http://closes.test/", "redirects = 1;")
    expect(daemon, UNKNOWN, "step 1: the proxy", "http://503.test/", 'steps = ( { url = "https://403.test/"; } );')
    expect(daemon, OK, "HTTP 200", "https://member.test/", 'vhost = "shop.test";')
    claim("member.test:443" in proxy.logins, proxy.logins)


def test_a_proxy_without_tunnels_for_http(daemon):
    serve(daemon)
    for state, text, path, more in (
            (OK, "HTTP 200", "", ""), (OK, "HTTP 200", "", 'steps = ( { url = "http://403.test/"; } );'),
            (UNKNOWN, "or its proxy: HTTP 503", "503", ""), (UNKNOWN, "or its proxy", "closes", ""),
            (UNKNOWN, "or its proxy: HTTP 403", "403", 'status = "200-499";'),
            (CRITICAL, "HTTP 500", "cached", 'failover = false; headers = [ "A: b" ];')):
        expect(daemon, state, text, f"http://403.test/{path}", more + 'timeout = "30s";')


def test_a_dead_server_is_critical_without_failover(daemon):
    serve(daemon)
    for state, status in ((CRITICAL, 503), (UNKNOWN, 403), (UNKNOWN, 407)):
        expect(daemon, state, f"answers {status}", f"https://{status}.test/", 'failover = false; timeout = "30s";')


def test_variables(daemon):
    port = serve(daemon).server_port
    for state, text, proxy in (
            (OK, "", f"127.0.0.1:{port}"), (OK, "", f"socks5h://127.0.0.1:{port}"), (UNKNOWN, "no proxy is known", ""),
            (UNKNOWN, "http_proxy must be", f"ftp://ann:{MARK}@127.0.0.1"),
            (UNKNOWN, "http_proxy must be", f"http://ann:{MARK}"),
            (UNKNOWN, ": refused", f"http://ann:{MARK}@127.0.0.1:{free_port()}")):
        use(daemon, proxy)
        expect(daemon, state, text, "http://shop.test/")
    expect(daemon, OK, "HTTP 200", f"http://127.0.0.1:{port}/")


def test_the_daemon(daemon):
    proxy = serve(daemon)
    daemon.env["NO_PROXY"] = "inside.test"
    daemon.write("login_key", "0123456789abcdef" * 4)
    command = json.dumps([daemon.write("print", '#!/bin/sh\necho "${no_proxy%%,*} ${no_proxy##*,} $https_proxy" >&2\n'
                                                "exit 1\n", 0o755)])
    hooks = "".join(f'r{status} : {{ type = "webhook"; url = "http://chat.test/{status}"; }};'
                    for status in (200, 403, 407))
    daemon.configure(NODE + f"""
checks : {{ c : {{ scope = "node"; type = "http"; url = "http://shop.test/"; proxy = true; interval = "1s"; }}; }};
receivers : {{ {hooks} program : {{ type = "command"; command = {command}; }}; }};
notify : {{ heartbeat_url = "http://heartbeat.test/"; heartbeat_interval = "5s"; }};
push : {{ p : {{ type = "text"; url = "http://push.test/"; interval = "1s"; }}; }};
discover : {{ web : {{ type = "http"; url = "http://source.test/list"; networks = [ "127.0.0.0/8" ]; }};
  program : {{ type = "command"; command = {command}; networks = [ "127.0.0.0/8" ]; }}; }};
login : {{ key_file = "login_key"; read = [ "*" ];
  oidc : {{ issuer = "https://503.test"; client_id = "ephor"; }}; }};
""", http=f'url = "{daemon.url}";')
    daemon.start()
    # A controller refuses logins until it has read the logouts in its log.
    wait_for("logins are possible", lambda: "the provider is unreachable" in daemon.request("/login").text)
    output = daemon.request("/login").text + daemon.ctl("notify", "test", "r200")
    printed = "localhost inside.test http://*@127.0.0.1"
    for receiver, text in (("r403", "or the proxy answers 403"), ("r407", "user or password"), ("program", printed)):
        output += daemon.ctl("notify", "test", receiver, status=None)
        claim(text in output, output)
    wait_for("the source prints its variables", lambda: f"the command ended with status 1: {printed}" in daemon.log())
    for target in ("shop.test:80", "503.test:443", "http://heartbeat.test/", "http://push.test/",
                   "http://source.test/list"):
        wait_for(f"a request for {target}", lambda: proxy.logins.get(target) == f"ann:{PASSWORD}")
    claim(MARK not in output + daemon.log(), output)


def test_tinyproxy(daemon):
    if not needs.have("tinyproxy"):
        return
    port = free_port()
    daemon.spawn("tinyproxy", "-d", "-c", daemon.write("tinyproxy.conf", f"""Listen 127.0.0.1\nPort {port}
Timeout 60\nMaxClients 9\nConnectPort 443\nBasicAuth ann {MARK}\nUpstream http 127.0.0.1:{serve(daemon).server_port}
"""))

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0
    wait_for("tinyproxy listens", listens)
    use(daemon, f"http://ann:{MARK}@127.0.0.1:{port}")
    expect(daemon, OK, "HTTP 200", "https://shop.test/")
    expect(daemon, CRITICAL, "HTTP 503", "https://shop.test/503")
    expect(daemon, OK, "HTTP 200", "http://shop.test/")
    expect(daemon, UNKNOWN, "must allow CONNECT", "https://shop.test:8443/")
    use(daemon, f"http://ann:wrong@127.0.0.1:{port}")
    expect(daemon, UNKNOWN, "user or password", "https://shop.test/")


if __name__ == "__main__":
    needs.require("openssl")
    run_cases(globals(), each=Daemon)

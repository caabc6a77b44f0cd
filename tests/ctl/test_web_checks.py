#!/usr/bin/env python3
"""Checks of web services, from the configuration to the result: chains of certificates, names, character sets, steps
and gRPC, with the examples of the manual. Run from the build directory; arguments choose tests by name."""
import base64
import contextlib
import gzip
import http.server
import json
import os
import pathlib
import re
import socketserver
import ssl
import subprocess
import sys
import threading
import time
import traceback
import urllib.parse
import xml.etree.ElementTree

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, ".."))
import needs  # noqa: E402
from harness import Folder, free_port, run_cases, wait_for  # noqa: E402

EPHORCTL = os.path.abspath("ephorctl")
OK, WARNING, CRITICAL, UNKNOWN = range(4)
MARK = "Zq7xK"  # Every secret contains it, and no output may.
PASSWORD = f'{MARK} p&s"s\\w<r+d={MARK}'
TOKEN, REFRESH = f"eyJhbGciOiJIUzI1NiJ9.{MARK * 1200}", f"eyJhbGciOiJIUzI1NiJ9.r+/{MARK}"
COOKIE, CSRF = f"{MARK}-session", f"{MARK}+csrf&"
NAMES = "subjectAltName=IP:127.0.0.1,DNS:www.example.org,DNS:xn--bcher-kva.example"
CA = "basicConstraints=critical,CA:true"
pages = {}  # Each path has a body and its headers.


class Shop(http.server.BaseHTTPRequestHandler):
    """A site with a token endpoint and a login form."""

    def reply(self, status, body=b"", **headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        path, _, query = self.path.partition("?")
        cookies = self.headers.get("Cookie", "")
        if path in pages:
            self.reply(200, pages[path][0], **pages[path][1])
        elif path == "/to":
            self.reply(302, Location=query)
        elif path == "/status":
            self.reply(int(query))
        elif path == "/slow":
            time.sleep(0.2)
            self.reply(200)
        elif path == "/login":
            form = ('<!-- <input name="csrf_token" value="old"> --><input data-name=csrf_token value=other>'
                    f"<INPUT title='a > b' value='{MARK}&#43;csrf&amp;'\n name = csrf_token >")
            self.reply(200, form.encode(), Set_Cookie="visit=first%3D; Path=/", X_Request="17")
        elif path == "/account":
            self.reply(200, b"Log out" if f"sid={COOKIE}" in cookies and "visit=" in cookies else b"Log in")
        elif path == "/api/health":
            self.reply(200 if self.headers["Authorization"] == f"Bearer {TOKEN}" else 401, {"status": "up"})
        else:
            self.reply(200, {"host": self.headers["Host"], "query": urllib.parse.unquote_plus(query), "cookie": cookies,
                             "login": self.headers.get("Authorization", "none"), "path": self.path})

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        decode = {"application/json": json.loads, "text/xml": lambda text: xml.etree.ElementTree.XML(text).attrib}
        form = dict(decode.get(self.headers["Content-Type"], urllib.parse.parse_qsl)(body))
        basic = "Basic " + base64.b64encode(f"ephor:{PASSWORD}".encode()).decode()
        if self.path == "/login":
            if form == {"name": "ephor", "password": PASSWORD, "csrf_token": CSRF} and self.headers["Cookie"]:
                self.reply(303, Location="/account", Set_Cookie=f"sid={COOKIE}; HttpOnly; Secure")
            else:
                self.reply(200, b"Wrong password")
        elif form.get("client_secret") == PASSWORD or self.headers["Authorization"] == basic:
            self.reply(200, {"access_token": TOKEN, "refresh_token": REFRESH}, Set_Cookie=f"sid={COOKIE}; Path=/")
        else:
            self.reply(400, {"error": "invalid_client"})

    def log_message(self, *words):
        pass


class Board(Shop):
    """A management board, whose answer about its health also renews a cookie."""
    sessions, health = 0, "OK"

    def do_POST(self):
        if json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Password"] != PASSWORD:
            return self.reply(401)
        Board.sessions += 1
        self.reply(201, X_Auth_Token=COOKIE, Location="https://board.example/sessions/1")

    def do_GET(self):
        if Board.health != "closes":
            self.reply(200, {"Status": {"Health": Board.health}}, Set_Cookie="renewed=1; Path=/")

    def do_DELETE(self):
        Board.sessions -= self.path == "/sessions/1" and self.headers["X-Auth-Token"] == COOKIE
        self.reply(204 if self.headers["Cookie"] else 403)


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], OSError):  # Checks hang up.
            traceback.print_exc()


def serve(*chain, handler=Shop):
    server = Server(("127.0.0.1", 0), handler)
    if chain:
        write("chain.pem", "".join(pathlib.Path(f"{name}.pem").read_text("ascii") for name in chain))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("chain.pem", f"{chain[0]}.key")
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]


def serve_bytes(reply):
    class Stranger(socketserver.BaseRequestHandler):
        def handle(self):
            self.request.recv(4096)
            self.request.sendall(reply)
    return serve(handler=Stranger)


def write(name, text):
    pathlib.Path(name).write_text(text, "utf-8")
    os.chmod(name, 0o600)


def issue(name, issuer, days, extension):
    """Only `openssl ca` can issue an expired certificate in all versions."""
    write("ca.cnf", "[ca]\ndefault_ca=c\n[c]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\nserial=serial\n"
          f"default_md=sha256\npolicy=p\nx509_extensions=x\n[p]\ncommonName=supplied\n[x]\n{extension}\n")
    write("index", "")
    end = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + (days + 0.5) * 86400))
    signer = "-selfsign" if name == issuer else f"-cert {issuer}.pem"
    for command in (f"req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key -subj /CN={name} "
                    "-out request",
                    f"ca -batch -notext -config ca.cnf -in request {signer} -keyfile {issuer}.key -out {name}.pem "
                    f"-startdate 200101000000Z -enddate {end}"):
        subprocess.run(["openssl", *command.split()], capture_output=True, check=True)


def run(settings):
    write("ephor.conf", f"""name = "t"; local : {{ user = ""; operator_group = ""; }};
defaults : {{ check : {{ tls_ca = "root.pem"; timeout = "30s"; }}; }};
nodes : {{ n : {{ address = "127.0.0.1"; transport = "none"; checks = [ "c" ]; }}; }};
checks : {{ c : {{ scope = "node"; {settings} }}; }};
""")
    return subprocess.run([EPHORCTL, "-s", "none.sock", "check", "run", "c", "--debug", "--config", "ephor.conf"],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", timeout=60, check=False)


def expect(state, text, settings):
    """A state of None is an error in the configuration."""
    done = run(settings)
    is_right = "ephor.conf:4" in done.stdout and done.returncode != OK if state is None else done.returncode == state
    is_right = is_right and text in " ".join(done.stdout.split())
    assert is_right and MARK not in done.stdout, f"{settings}\nwanted {state} and {text!r}:\n{done.stdout}"


def example(name, port, secret="right"):
    """The settings of a check in the manual, with the port and the secret of the test."""
    manual = pathlib.Path(HERE, "../../doc/check-types.md").read_text("utf-8")
    found = re.search(rf"^    {name} : {{(?:\n(.*?)^    }};|([^\n]*)}};$)", manual, re.M | re.S)
    settings = found[1] or found[2]
    settings = settings.replace("$ADDRESS$", f"$ADDRESS$:{port}").replace("port = 8443", f"port = {port}")
    return re.sub(r"/etc/ephor/[\w.]+", secret, settings)


def https(port, path="/"):
    return f'type = "http"; url = "https://127.0.0.1:{port}{path}";'


def test_chains():
    for name, days in (("ending", 9), ("ended", -2)):
        issue(name, "root", days, CA)
        issue(f"below-{name}", name, 300, NAMES)
    issue("old", "root", -2, NAMES)
    ending, ended = serve("below-ending", "ending"), serve("below-ended", "ended")
    unused, old = serve("site", "ended"), serve("old")
    for check in (https, lambda port: f'type = "tls"; port = {port};'):
        expect(WARNING, "the CA certificate ending expires in 9 days", check(ending))
        expect(CRITICAL, "the CA certificate ended has expired, on 20", check(ended))
        expect(CRITICAL, "the certificate of old has expired, on 20", check(old))
        expect(CRITICAL, "the target serves", check(ending) + "tls_critical_days = 10;")
        assert "the target serves" not in run(check(old) + "tls_verify = false;").stdout
        expect(OK, "certificate=300.5", check(ended) + "tls_verify = false;")
        expect(OK, "certificate=200.5", check(unused))
        expect(WARNING, "the CA certificate root expires in 200 days", check(unused) + "tls_warning_days = 250;")
    expect(CRITICAL, "the CA certificate ended has expired", f'type = "etcd"; tls = "yes"; port = {ended};')
    way = f"/to?https://127.0.0.1:{ending}/to?https://127.0.0.1:{unused}/to?http://127.0.0.1:{serve()}/"
    expect(WARNING, "ending expires in 9 days", https(unused, way) + "redirects = 3;")
    expect(WARNING, "ending expires", https(unused) + f'steps = ( {{ url = "https://127.0.0.1:{ending}/"; }} );')
    expect(CRITICAL, "ending expires", https(ending, "/?7") + 'json = "query"; warning = "5"; tls_critical_days = 10;')


def test_names():
    port = serve("site")
    for name in ("www.example.org.", "Bücher.example", "bücher.example."):
        expect(OK, "", f'type = "tls"; port = {port}; tls_name = "{name}";')
        host = name.encode("idna").decode()
        expect(OK, f"host is {host}:81", https(port) + f'vhost = "{name}:81"; json = "host";')
    expect(CRITICAL, "mismatch", f'type = "tls"; port = {port}; tls_name = "bucher.example.";')


def test_character_sets():
    check = f'type = "http"; url = "http://127.0.0.1:{serve()}/page";'
    for text, encoding, declared, head in (
            ("5 € verfügbar", "cp1252", "; charset=ISO-8859-1", '<meta charset="koi8-r">'),
            ("работает", "cp1251", "", "<!-- <meta charset=koi8-r> --><META CHARSET=windows-1251>"),
            ("正常①", "cp932", "", '<meta http-equiv="Content-Type" content="text/html; charset=Shift_JIS">'),
            ("正常", "iso2022_jp", ';Charset="iso-2022-jp"', ""),
            ("działa", "iso8859_2", "", "<?xml version='1.0' encoding='ISO-8859-2'?>"),
            ("תקין", "cp1255", "; charset=windows-1255", ""),
            ("up", "utf-16", "; charset=utf-8", ""),
            ("up", "utf-16be", "; charset=UTF-16BE", ""),
            ("verfügbar", "utf-8", "; charset=iso-8859-1", ""),
            ("up", "latin1", "; charset=nonsense", "ü")):
        pages["/page"] = (head + "x" * 40000 + text).encode(encoding), {"Content-Type": "text/html" + declared}
        expect(OK, "HTTP 200", check + f'body = "{text}";')
    latin = {"Content-Type": "application/json; charset=latin1"}
    for encoding in ("latin1", "utf-8", "utf-16"):
        pages["/page"] = gzip.compress('{"tür.1": "geöffnet"}'.encode(encoding)), latin
        expect(OK, "is geöffnet", check + 'json = "tür.1"; expect = "geöffnet";')
    pages["/page"] = b"\x81 gr\xfcn " + "schön".encode(), latin
    for state, text in ((OK, "grün"), (OK, "schön"), (CRITICAL, "grön")):
        expect(state, "HTTP 200", check + f'body = "{text}";')


def test_steps_of_the_manual():
    port = serve("site")
    expect(OK, "status is up", example("api", port))
    expect(UNKNOWN, "step 1: the login failed, see user and secret_file: HTTP 400", example("api", port, "wrong"))
    expect(OK, "HTTP 200", example("account", port))
    expect(OK, "HTTP 200", example("account", port) + 'vhost = "www.example.org";')
    expect(UNKNOWN, "step 2: the login failed", example("account", port, "wrong"))
    expect(CRITICAL, "step 1: connection refused", example("api", free_port()))
    expect(CRITICAL, "step 1: no TLS", example("api", serve_bytes(b"220 mail\r\n")))


def with_step(port, step, path="/"):
    site = f"http://127.0.0.1:{port}"
    return f'type = "http"; url = "{site}{path}"; steps = ( {{ {step.replace("SITE", site)} }} );'


def test_stored_values():
    port, login = serve(), 'user = "ephor"; secret_file = "right";'
    token = 'url = "SITE/token"; store = [ "t=json:access_token", "r = json: refresh_token" ];'
    as_json = token + r'send = "{\"client_secret\": \"{{secret}}\"}";'
    for step in (as_json, token + 'send = "{}"; headers = [ "Authorization: Basic {{basic}}" ];',
                 token + """send = "<a client_secret='{{ secret }}'/>"; headers = [ "content-type: text/xml" ];"""):
        expect(OK, "query is (*)", with_step(port, step, "/?({{r}})") + login + 'json = "query";')
    expect(OK, "cookie is sid=*", with_step(port, as_json) + login + 'json = "cookie";')
    expect(OK, "login is none", with_step(port, as_json) + login + 'json = "login";')
    expect(OK, "login is *", with_step(port, as_json) + login + 'json = "login"; headers = [ "Authorization: {{t}}" ];')
    expect(OK, "query is first=,17", with_step(
        port, 'url = "SITE/to?/login"; redirects = 1; store = [ "c=cookie:visit", "h=header:x-request" ];',
        "/?{{c}},{{h}}") + 'json = "query";')
    values = {"lines": "a\r\nX: b", "long": "x" * 20000, "none": None, "nested": "{{user}}"}
    pages["/values"] = json.dumps(values).encode(), {}
    for state, key, text in ((CRITICAL, "lines", "has a line break"), (CRITICAL, "long", "is longer than 12 KiB"),
                             (CRITICAL, "none", "step 1: HTTP 200, but json:none is not in"), (OK, "nested", "")):
        expect(state, text, with_step(port, f'url = "SITE/values"; store = [ "v=json:{key}" ];', "/?{{v}}") +
               'json = "query"; expect = "{{user}}";')


def test_failing_steps():
    port = serve()
    for state, status in ((CRITICAL, 503), (CRITICAL, 404), (UNKNOWN, 403), (UNKNOWN, 401)):
        step = f'url = "SITE/status?{status}";' + 'headers = [ "X-Key: {{secret}}" ];'
        expect(state, f"HTTP {status}", with_step(port, step) + 'secret_file = "right";')
    expect(CRITICAL, "'Log out' is not in", with_step(port, 'url = "SITE/account"; body = "Log out";'))
    expect(CRITICAL, "the body is not JSON", with_step(port, 'url = "SITE/account"; store = [ "v=json:a" ];'))
    expect(UNKNOWN, "step 1, on another server: connection refused",
           with_step(port, f'url = "http://127.0.0.1:{free_port()}/";'))
    expect(CRITICAL, "step 1: this is not HTTP", with_step(serve_bytes(bytes(range(256))), 'url = "SITE/";'))
    expect(CRITICAL, "within 300ms", with_step(port, 'url = "SITE/slow";', "/slow") + 'timeout = "300ms";')


def test_steps_on_other_servers():
    port, other = serve(), f"http://127.0.0.1:{serve()}"
    expect(CRITICAL, "connection refused", with_step(free_port(), f'url = "{other}/status?503";'))
    expect(UNKNOWN, "on another server", with_step(serve_bytes(b""), f'url = "{other}/status?503";'))
    for state, target in ((UNKNOWN, other), (CRITICAL, ""), (CRITICAL, f"http://shop.example:{port}")):
        path, vhost = f"/to?{target}/status?503", f'vhost = "shop.example:{port}";'
        expect(state, "HTTP 503", with_step(port, f'url = "SITE{path}"; redirects = 1;') + vhost)
        expect(state, "HTTP 503", with_step(port, 'url = "SITE/";', path) + vhost + "redirects = 1;")


def test_steps_back_to_the_login():
    port = serve()
    for state, after_login, path in (
            (UNKNOWN, "/login?failed", "/account"), (UNKNOWN, "/", "/to?/login"), (CRITICAL, "/account", "/account"),
            (CRITICAL, "/", "/to?/error"), (CRITICAL, "/login", "/status?500")):
        steps = 'url = "SITE/login"; }, { headers = [ "X-Key: {{secret}}" ];' + f'url = "SITE/to?{after_login}";'
        expect(state, "HTTP", with_step(port, steps, path) + 'secret_file = "right"; body = "Log out";')


def test_logout():
    port = serve("site", handler=Board)
    board = example("board", port)
    for Board.health, state, text, settings in (
            ("OK", OK, "is OK", board), ("OK", OK, "is OK", board + "keepalive = true;"),
            ("Critical", CRITICAL, "Critical", board), ("closes", CRITICAL, "(closed)", board),
            ("OK", UNKNOWN, "step 1: HTTP 401", example("board", port, "wrong")),
            ("OK", UNKNOWN, "step 1", board.replace("store = [", 'store = [ "absent=header:Absent",')),
            ("OK", WARNING, "the logout failed: HTTP 204", board.replace("method =", 'status = "200"; method ='))):
        expect(state, text, settings)
        assert Board.sessions == 0, settings
    with socketserver.TCPServer(("127.0.0.1", 0), None) as silent:
        def logs_out_after_a_timeout():
            Board.sessions = 0
            output = run(board.replace(f"{port}/redfish/v1/Systems", str(silent.server_address[1])) +
                         'timeout = "500ms";').stdout
            return "(hung)" in output and "step 1" not in output and Board.sessions == 0
        wait_for("a logout after a timeout", logs_out_after_a_timeout)


def test_an_empty_value_deletes_no_collection():
    port = serve()
    pages["/link"] = b'{"v": ""}', {}
    expect(WARNING, "'v' is empty", with_step(port, 'url = "SITE/link"; store = [ "v=json:v" ];', "/") +
           'logout = ( { url = "http://127.0.0.1:%d/sessions/{{v}}"; method = "DELETE"; } );' % port)


def test_stored_links():
    port = serve()
    for value, path, wanted in (
            ("jobs/17", "/api/{{v}}/state", "/api/jobs/17/state"), ("/a b/%41?c=d#e", "/{{v}}", "/a%20b/%41?c=d"),
            ("https://other.example/a/b", "/{{v}}", "/a/b"), ("//other.example/a", "/{{v}}", "/a"),
            ("http://a/b", "/get/{{v}}", "/get/http%3A%2F%2Fa%2Fb"), ("a/b", "/?/{{v}}", "/?/a%2Fb"),
            ("a/b", "/{{v|encode}}", "/a%2Fb"), ("a?b", "/{{v}}", "/a%3Fb")):
        pages["/link"] = json.dumps({"v": value}).encode(), {}
        expect(OK, "", with_step(port, 'url = "SITE/link"; store = [ "v=json:v" ];', path) +
               f'json = "path"; expect = "{wanted}";')
    expect(OK, "/a%2Fb", with_step(port, 'url = "SITE/";', "/{{user}}") + 'user = "a/b"; json = "path";')


def test_settings_of_steps_without_effect():
    head = 'url = "SITE/"; method = "HEAD"; send = "a"; body = "{{b}}"; headers = [ "A b" ]; store = [ "v=json:a" ];'
    run(with_step(free_port(), head) + 'user = "ephor";')
    done = subprocess.run([EPHORCTL, "-s", "none.sock", "config", "check", "ephor.conf"], capture_output=True,
                          text=True, check=True)
    for text in ("has no effect", "'{{b}}' is never found", "is not replaced", "is never sent; write",
                 "'v=json:a' is never found", "insert it with {{user}}"):
        assert text in done.stdout + done.stderr, (text, done)
    expect(None, "without steps", https(1) + 'logout = ( { url = "http://127.0.0.1/"; } );')
    for url, text in (("/out", "begins with neither"), ("http://127.0.0.1/{{id}}", "no earlier step stores it")):
        expect(None, text, with_step(1, 'url = "SITE/";') + f'logout = ( {{ url = "{url}"; }} );')


def test_slow():
    expect(WARNING, "more than 100ms", f'type = "http"; url = "http://127.0.0.1:{serve()}/slow"; slow = "100ms";')


def test_mistakes_in_steps():
    port = serve()
    for step, path, text in (
            ('url = "SITE/"; store = [ "token=json:a" ];', "/{{tokn}}", "did you mean 'token'?"),
            ('url = "SITE/{{t}}"; store = [ "t=json:a" ];', "/", "no earlier step stores it"),
            ('url = "SITE/"; store = [ "t=json:a" ];', "{{t}}/", "would let a response choose the server"),
            ('url = "SITE/"; store = [ "t=xpath:a" ];', "/", "is not NAME=SOURCE:KEY"),
            ('url = "SITE/"; store = [ "secret=json:a" ];', "/", "is built in"),
            ('url = "SITE/"; send = "{{secret}}";', "/", "needs the setting secret_file"),
            ('url = "SITE/"; headers = [ "A: $NOD$" ];', "/", "unknown macro"),
            ('url = "/login";', "/", "begins with neither"),
            ('send = "a";', "/", "url: is missing")):
        expect(None, text, with_step(port, step, path))
    expect(None, "is never sent", with_step(port, 'url = "SITE/";') + 'secret_file = "right";')


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def grpc(port, service=""):
    return f'type = "grpc"; port = {port}; service = "{service}";'


def test_grpc():
    if not needs.have("/usr/lib/python3/dist-packages/grpc"):
        return
    with running(f"{HERE}/grpc_server.py", "site.key", "site.pem", PASSWORD) as server:
        plain, secure, bare = map(int, server.stdout.readline().split())
        for state, service, text in (
                (OK, "", "the server is serving"), (OK, "x" * 300, "is serving"), (OK, "newer", "is serving"),
                (CRITICAL, "stopped", "stopped is not serving"), (CRITICAL, "undecided", "does not know whether"),
                (CRITICAL, "garbage", "not a gRPC health report"), (UNKNOWN, "misspelt", "no health for 'misspelt'"),
                (CRITICAL, "overloaded", "UNAVAILABLE: 100% überlastet"), (UNKNOWN, "shop.Orders", "see secret_file")):
            expect(state, text, grpc(plain, service))
        expect(CRITICAL, "within 200ms", grpc(plain, "slow") + 'timeout = "200ms";')
        expect(CRITICAL, "<user-agent=probe><x-tenant=a: b>",
               grpc(plain, "echo") + 'headers = [ "X-Tenant:  a: b ", "User-Agent: probe", "Host: shop" ];')
        expect(UNKNOWN, "element 1 of headers is invalid", grpc(plain) + 'headers = [ "X Tenant: a" ];')
        expect(UNKNOWN, "does not implement", grpc(bare))
        expect(OK, "shop.Orders is serving", example("orders", secure))
        expect(UNKNOWN, "UNAUTHENTICATED: rejected Bearer *", example("orders", secure, "wrong"))
        trace = re.findall(r"ms  [<>] (.*)", run(example("orders", secure)).stdout)
        assert trace and all(re.fullmatch(r"\d+ bytes", line) for line in trace), f"the token may be in {trace}"
        expect(WARNING, "root expires", grpc(secure) + 'tls = "yes"; tls_warning_days = 250;')
        expect(CRITICAL, "(certificate)", grpc(secure) + 'tls = "yes"; tls_name = "other.example.org";')
        expect(CRITICAL, "no TLS", grpc(plain) + 'tls = "yes";')
        expect(CRITICAL, "whether it needs tls", grpc(secure))


def test_grpc_of_strangers():
    expect(CRITICAL, "connection refused", grpc(free_port()))
    for port in (serve(), serve_bytes(b"SSH-2.0-OpenSSH_9.2\r\n"), serve_bytes(bytes(range(256)))):
        expect(CRITICAL, "this is not gRPC", grpc(port))
    settings = b"\0\0\0\4\0\0\0\0\0"
    for frame, text in ((b"\0\0\4\3\0\0\0\0\1\0\0\0\7", "aborted: REFUSED_STREAM"), (b"\xff" * 20, "not valid HTTP/2")):
        expect(CRITICAL, text, grpc(serve_bytes(settings + frame)))
    expect(CRITICAL, "does not select h2", grpc(serve("site")) + 'tls = "yes";')


def test_grpc_of_etcd():
    if not needs.have("etcd"):
        return
    port = free_port()
    with running("etcd", f"--listen-client-urls=http://127.0.0.1:{port}", "--heartbeat-interval=10",
                 f"--advertise-client-urls=http://127.0.0.1:{port}", "--election-timeout=100",
                 f"--listen-peer-urls=http://127.0.0.1:{free_port()}"):
        wait_for(lambda: f"etcd serves: {run(grpc(port)).stdout}", lambda: run(grpc(port)).returncode == OK, every=0.2)
        expect(UNKNOWN, "no health for 'misspelt'", grpc(port, "misspelt"))


if __name__ == "__main__":
    needs.require("openssl")
    with Folder() as folder:
        os.chdir(folder.work)
        write("right", PASSWORD)
        write("wrong", f"{MARK}-wrong-{MARK}")
        issue("root", "root", 200, CA)
        issue("site", "root", 300, NAMES)
        run_cases(globals())

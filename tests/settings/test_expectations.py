#!/usr/bin/env python3
"""Checks as people write them, run by ephorctl against real servers. Run from the build directory."""
import gzip
import hashlib
import http.server
import os
import re
import shutil
import ssl
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Daemon, claim, free_port, run_cases, wait_for  # noqa: E402

OK, WARNING, CRITICAL, UNKNOWN = range(4)


def md5(*parts):
    return hashlib.md5(":".join(parts).encode()).hexdigest()


class Site(http.server.BaseHTTPRequestHandler):
    def has_digest(self):
        said = dict(re.findall(r'(\w+)="?([^",]*)', self.headers.get("Authorization", "")))
        return said.get("response") == md5(md5("ann", "r", "sesame"), "n", md5("GET", self.path))

    def do_GET(self):
        body = b'{"nodes": [{"role": "leader"}], "note": "no error", "up": 1.0, "parts": ["up", "down"]}'
        body = b'{"a": "%s DOWN"}' % (b"x" * int(self.path[6:])) if self.path.startswith("/long/") else body
        body = gzip.compress(b"x" * 5000000 + b"DOWN") if self.path == "/packed" else body
        is_refused = self.path == "/digest" and not self.has_digest()
        self.send_response(401 if is_refused else int(self.path[1:]) if self.path[1:].isdigit() else 200)
        self.send_header("WWW-Authenticate", 'Digest realm="r", nonce="n"')
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def serve(certificate=None):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Site)
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_port


def configure(d, settings):
    return d.configure('nodes : { n : { address = "127.0.0.1"; transport = "local"; checks = [ "c" ]; }; };\n'
                       f"checks : {{ c : {{ failover = false; {settings} }}; }};")


def gives(d, state, words, settings):
    said = d.ctl("check", "run", "node/n/c", "--config", configure(d, settings), status=state)
    claim(words in said, said)


def on_node(d, state, settings):
    """Only the daemon runs checks on a node with the transport "local"."""
    configure(d, f'interval = "1s"; fall = 1; {settings}')
    d.start()
    found = wait_for(lambda: f"it is {state}: {d.ctl('checks')}",
                     lambda: [row["output"] for row in d.view("status")["checks"] if row["state"] == state])
    d.stop()
    shutil.rmtree(d.path("state"))
    return found[0]


def is_refused(d, words, settings, status=1):
    said = d.ctl("config", "check", "--config", configure(d, settings), status=status)
    claim(words in said, said)


def statuses_bodies_and_values_take_terms(d):
    url = f'type = "http"; url = "http://127.0.0.1:{serve()}'
    gives(d, OK, "HTTP 404", f'{url}/404"; status = "200, 404";')
    gives(d, CRITICAL, "wanted 200 or 404", f'{url}/403"; status = [ 200, 404 ];')
    gives(d, CRITICAL, "wanted not 500-599", f'{url}/500"; status = [ "!500-599" ];')
    gives(d, OK, "HTTP 200", rf'{url}"; body = [ "~role.: .\\w+", "!fatal" ];')
    gives(d, CRITICAL, "'error' is in the body", f'{url}"; body = [ "leader", "!error" ];')
    gives(d, OK, "is leader", f'{url}"; json = "$.nodes[0].role"; expect = [ "follower", "leader" ];')
    gives(d, CRITICAL, "wanted not ~^lead", f'{url}"; json = "nodes[0].role"; expect = [ "!~^lead" ];')
    gives(d, CRITICAL, "wanted not leader", f'{url}"; json = "nodes"; expect = [ "!leader" ];')
    gives(d, CRITICAL, "wanted lead", f'{url}"; json = "nodes"; expect = [ "lead" ];')
    gives(d, OK, "is 1.0", f'{url}"; json = "up"; expect = "1";')
    gives(d, CRITICAL, "wanted not ~DOWN", f'{url}/long/9000"; json = "a"; expect = [ "!~DOWN" ];')
    gives(d, UNKNOWN, "must be absent", f'{url}/long/5000000"; body = [ "!DOWN" ];')
    gives(d, UNKNOWN, "must be absent", f'{url}/packed"; body = [ "!DOWN" ];')
    gives(d, CRITICAL, "wanted up", f'{url}"; json = "parts"; expect = [ "up" ];')
    gives(d, OK, "parts is", f'{url}"; json = "parts"; expect = [ "up", "down" ];')
    gives(d, CRITICAL, "wanted not 401", f'{url}/401"; status = [ "!401" ];')
    gives(d, UNKNOWN, "simplify it", f'{url}/long/999999"; body = [ "!~x.*[0-9]" ];')
    gives(d, CRITICAL, "'Welcome' is not", f'{url}/long/999999"; body = [ "!~x.*[0-9]", "Welcome" ];')
    gives(d, CRITICAL, "step 1: HTTP 200 in",
          f'{url}"; steps = ( {{ {url[15:]}"; status = "200,201"; body = [ "!error" ]; }} );')


def what_can_never_match_is_refused(d):
    url = 'type = "http"; url = "http://127.0.0.1";'
    is_refused(d, "is not a regular expression: missing closing", f'{url} body = [ "~(a" ];')
    is_refused(d, "because of '!error'", f'{url} body = [ "no error", "!error" ];')
    is_refused(d, "has no text to compare", f'{url} body = [ "!" ];')
    is_refused(d, "accepts no status", f'{url} status = [ "~^6" ];')
    is_refused(d, "not one status", f'{url} status = [ "2xx" ];')
    is_refused(d, "is not an IPv4 address", 'type = "dns"; query = "a.test"; expect = [ "::1" ];')
    is_refused(d, "take a list", 'type = "tcp"; port = 1; expect = [ "a" ];')
    is_refused(d, "put it in [ ]", f'{url} body = "!error";', status=0)
    is_refused(d, "selects no single value", f'{url} json = "nodes[*].role";', status=0)


def a_server_may_ask_for_digest(d):
    login = f'type = "http"; url = "http://127.0.0.1:{serve()}/digest"; user = "ann"; secret_file ='
    gives(d, OK, "HTTP 200", f'{login} "{d.write("right", "sesame")}";')
    gives(d, UNKNOWN, "it refuses the login", f'{login} "{d.write("wrong", "barley")}";')


def make_certificate(d, name, days):
    path = d.path(f"{name}.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=site", "-days", str(days),
                    "-addext", f"subjectAltName={name}", "-keyout", path, "-out", path],
                   check=True, capture_output=True)
    return path


def tls_names_the_host_header_and_knows_short_lifetimes(d):
    if not needs.have("openssl"):
        return
    for name in "DNS:shop.test", "IP:127.0.0.1":
        path = make_certificate(d, name, 2)
        settings = (f'type = "http"; url = "https://127.0.0.1:{(port := serve(path))}"; tls_ca = "{path}"; '
                    'headers = [ "host: shop.test" ];')
        gives(d, OK, "HTTP 200", settings)
    gives(d, WARNING, "expires in 1 day", f"{settings} tls_warning_days = 5;")
    gives(d, OK, "connected", f'type = "tls"; port = {port}; tls_ca = "{path}";')


def dns_answers_are_a_set(d):
    if not needs.have("dnsmasq"):
        return
    port = free_port()
    d.spawn("dnsmasq", "-k", "-C", "/dev/null", "--pid-file=", "--no-resolv", "--no-hosts", "--bind-interfaces",
            "--listen-address=127.0.0.1", f"--port={port}", "--local=/test/", "--host-record=a.test,192.0.2.1",
            "--host-record=a.test,192.0.2.2", "--mx-host=a.test,mx.test,10", "--caa-record=a.test,0,issue,ca.test",
            "--txt-record=a.test,v=spf1 include:mail.test -all")
    ask = f'type = "dns"; port = {port}; query = "a.test";'
    wait_for("dnsmasq answers", lambda: d.attempt("check", "run", "c", "--config", configure(d, ask)).returncode == 0)
    gives(d, OK, "192.0.2.2", f'{ask} expect = "192.0.2.2,192.0.2.1";')
    gives(d, CRITICAL, "wanted 192.0.2.1 and 192.0.2.3", f'{ask} expect = "192.0.2.1, 192.0.2.3";')
    gives(d, CRITICAL, "wanted not 192.0.2.2", f'{ask} expect = [ "!192.0.2.2" ];')
    gives(d, OK, "10 mx.test", f'{ask} record = "MX"; expect = "mx.test.";')
    gives(d, CRITICAL, "wanted 20 mx.test", f'{ask} record = "MX"; expect = "20 mx.test";')
    gives(d, OK, "spf1", f'{ask} record = "TXT"; expect = [ "~include:mail.test" ];')
    gives(d, OK, '0 issue "ca.test"', f'{ask} record = "CAA"; expect = "ca.test";')


def processes_are_told_apart_by_arguments(d):
    first, second = f"9{os.getpid()}1", f"9{os.getpid()}2"
    for seconds in first, second, second:
        d.spawn("sleep", seconds)
    count = 'type = "process"; process = "sleep"; arguments ='
    for state, words, terms in (("ok", "2 processes are called sleep", f'"{second}"'),
                                ("ok", "1 process is called sleep", f'[ "~ {first[:-1]}.$", "!{second}" ]'),
                                ("critical", "0 processes", '"--absent"')):
        claim(words in (said := on_node(d, state, f"{count} {terms};")), said)


def a_child_that_stays_does_not_hold_up_a_plugin_on_a_node(d):
    plugin = d.write("leaves", f"#!/bin/sh\nwhile [ -e {d.path('leaves')} ]; do sleep 0.2; done &\necho fine\n", 0o755)
    on_node(d, "ok", f'command = [ "{plugin}" ]; via = "ssh"; timeout = "20s";')
    os.unlink(plugin)


def a_device_stands_for_its_file_system(d):
    with open("/proc/self/mounts", encoding="utf-8") as file:
        mounts = [line.split()[:2] for line in file if line.startswith("/dev/") and os.path.exists(line.split()[0])]
    for device, mount in mounts[:1]:
        os.symlink(device, link := d.path("link"))
        said = on_node(d, "ok", f'type = "disk"; disks = [ "{device}", "{mount}", "{link}" ];')
        claim(len(set(re.findall(r"is (\d+)% full", said))) == 1 and f"{device} is" in said, said)
    if os.geteuid() == 0 and subprocess.run(["mknod", f"/dev/shm/{d.work.name}", "b", "240", "9"]).returncode == 0:
        try:
            os.symlink(f"/dev/shm/{d.work.name}", d.path("unmounted"))
            said = on_node(d, "critical", f'type = "disk"; disks = [ "{d.path("unmounted")}" ];')
            claim("is not mounted" in said, said)
        finally:
            os.unlink(f"/dev/shm/{d.work.name}")


def a_ping_is_as_slow_as_its_round_trip(d):
    """The pauses between these pings alone exceed the limit."""
    if os.geteuid() == 0:
        gives(d, OK, "20 of 20", 'type = "icmp"; packets = 20; slow = "1s"; timeout = "10s";')


def a_redis_that_takes_no_writes_is_not_ok(d):
    if not needs.have("redis-server"):
        return
    for words, options in (("maxmemory", "--maxmemory 1"), ("min-replicas", "--min-replicas-to-write 1"),
                           ("maxmemory", "--maxmemory 1 --maxmemory-policy volatile-lru")):
        port = free_port()
        d.spawn("redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", *options.split())
        path = configure(d, f'type = "redis"; port = {port};')
        wait_for("Redis answers", lambda: d.attempt("check", "run", "c", "--config", path).returncode == 0)
        gives(d, WARNING, words, f'type = "redis"; port = {port}; role = "master";')


def a_script_that_cannot_start_says_why(d):
    for state, words, text in ((WARNING, "plain", "printf '\\033[1;31mplain\\033[0m\\n'; exit 1\n"),
                               (UNKNOWN, "line ends of Windows", "#!/bin/sh\r\necho fine\r\n"),
                               (UNKNOWN, "interpreter '/no/perl' is not installed", "#!/no/perl -w\n"),
                               (UNKNOWN, "byte order mark", "\ufeff#!/bin/sh\n")):
        gives(d, state, words, f'command = [ "{d.write("plugin", text, 0o755)}" ];')
    gives(d, OK, "red text", r'command = [ "/usr/bin/printf", "\\033[31mred\\033[m text" ];')


def only_plugins_that_ping_keep_raw_sockets(d):
    """Without a launcher that holds the capability, there is nothing to drop."""
    if os.geteuid() != 0 or not needs.have("setpriv"):
        return
    script = "#!/bin/sh\nwhile read -r key value; do [ $key != CapAmb: ] || echo raw=$((0x$value >> 13 & 1)); done " \
             "</proc/$$/status\n"
    for name, setting, has in (("check_icmp", "auto", 1), ("check_own", "auto", 0), ("check_own", "yes", 1)):
        path = configure(d, f'command = [ "{d.write(name, script, 0o755)}" ]; raw_sockets = "{setting}";')
        said = d.ctl("check", "run", "node/n/c", "--config", path,
                     prefix=("setpriv", "--inh-caps=+net_raw", "--ambient-caps=+net_raw"))
        claim(f"raw={has}" in said, said)


with Daemon() as daemon:
    run_cases([statuses_bodies_and_values_take_terms, what_can_never_match_is_refused, a_server_may_ask_for_digest,
               tls_names_the_host_header_and_knows_short_lifetimes, dns_answers_are_a_set,
               processes_are_told_apart_by_arguments, a_device_stands_for_its_file_system,
               a_child_that_stays_does_not_hold_up_a_plugin_on_a_node, a_redis_that_takes_no_writes_is_not_ok,
               a_ping_is_as_slow_as_its_round_trip, a_script_that_cannot_start_says_why,
               only_plugins_that_ping_keep_raw_sockets], daemon)

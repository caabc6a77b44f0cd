#!/usr/bin/env python3
"""What a look at the status costs with 10,000 services: Ephor's pages, and, where they are installed, those
of Nagios 4 and the API of Icinga 2 with as many, of which as many are bad. Nothing else should happen on the
machine.

    make bench-status SERVICES=10000 ROUNDS=3

Printed is the time that one reader waits: medians, and the lowest and highest round. In each round all are
asked in turns; how many times faster Ephor is, is the median of the rounds. Nagios' pages are programs. They are
run here directly, without a web server, which would add to it. A browser asks for HTML, and so does this; JSON is
named as such."""
import argparse
import atexit
import base64
import grp
import http.client
import os
import pwd
import re
import shutil
import signal
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from bench_checks import NODES, Ephor, Nagios, free_port, wait_for, write  # noqa: E402
from icinga import Icinga  # noqa: E402
from result import optimized_build, result_add  # noqa: E402

CGI = "/usr/lib/cgi-bin/nagios4"
BAD = 40  # services; on one node, since trouble on many is taken for that of the controller
ONE = "s77"
NAGIOS, ICINGA = "Nagios 4", "Icinga 2"
# What one looks at, where it is in Ephor, and in the others.
VIEWS = (
    ("overview", "/", {NAGIOS: "tac.cgi?"}),
    ("services", "/services", {NAGIOS: "status.cgi?host=all&limit=100"}),
    ("problems", "/services?state=!ok",
     {NAGIOS: "status.cgi?host=all&servicestatustypes=28&limit=100"}),
    ("one service", f"/services/{ONE}", {NAGIOS: f"extinfo.cgi?type=2&host=h&service={ONE}"}),
    ("problems, JSON", "/services.json?state=!ok",
     {NAGIOS: "statusjson.cgi?query=servicelist&details=true&servicestatus=warning+critical+unknown",
      ICINGA: "/v1/objects/services?filter=service.state!=0"}),
    ("one service, JSON", f"/api/v1/services/{ONE}",
     {NAGIOS: f"statusjson.cgi?query=service&hostname=h&servicedescription={ONE}",
      ICINGA: f"/v1/objects/services/h!{ONE}"}),
    ("everything, JSON", "/api/v1/status",
     {NAGIOS: "statusjson.cgi?query=servicelist&details=true", ICINGA: "/v1/objects/services"}),
    ("metrics", "/metrics", {}))


class Reader:
    """One who asks again and again over the same connection."""

    def __init__(self, connection, **headers):
        self.connection, self.headers = connection, headers

    def ask(self, path):
        try:
            return self.ask_once(path)
        except ConnectionError:  # closed by the server: it was idle while others were asked
            self.connection.close()
            return self.ask_once(path)

    def ask_once(self, path):
        self.connection.request("GET", path, headers=self.headers)
        # Icinga sends an answer in parts, and waits for word of the first, which may take 40 ms.
        self.connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
        answer = self.connection.getresponse()
        body = answer.read()
        if answer.status != 200:
            sys.exit(f"bench: {path}: {answer.status} {body[:200]}")
        return body


class Pages:
    """Nagios' programs beside the files of a Nagios that has ended."""

    def __init__(self, bench):
        """It says of each service at once that it waits for its check; what the pages read is then made to
        say that all were checked. So many plugins would take minutes, and tell nothing here."""
        nagios = Nagios(bench, bench.services, 3600, is_awaited=False)

        def status():
            if not os.path.exists(nagios.status):
                return ""
            with open(nagios.status, encoding="utf-8") as f:
                return f.read()
        wait_for("Nagios tells its status",
                 lambda: status().count("servicestatus {") == bench.services, 120)
        text = status()
        nagios.stop()  # it takes its status with it
        text = re.sub(r"has_been_checked=0", "has_been_checked=1", text)
        text = re.sub(r"\tplugin_output=\n", "\tplugin_output=fine\n", text)
        for name in bench.bad:
            text = re.sub(rf"(service_description=s{name}\n[^}}]*?current_state=)0", r"\g<1>2", text)
        write(nagios.status, text)
        self.conf = os.path.join(nagios.dir, "cgi.cfg")
        write(self.conf, f"main_config_file={nagios.dir}/nagios.cfg\n"
              "physical_html_path=/usr/share/nagios4/htdocs\n"
              "url_html_path=/nagios4\nuse_authentication=0\nresult_limit=100\n")

    def ask(self, page):
        program, query = page.split("?")
        environment = {"NAGIOS_CGI_CONFIG": self.conf, "REQUEST_METHOD": "GET", "QUERY_STRING": query,
                       "REMOTE_USER": "bench", "REMOTE_ADDR": "127.0.0.1"}
        return subprocess.run([os.path.join(CGI, program)], env=environment, stdout=subprocess.PIPE,
                              check=True).stdout

    def stop(self):
        pass


def icinga_conf(bench, port):
    return f'''
object Endpoint NodeName {{ }}
object Zone NodeName {{ endpoints = [ NodeName ] }}
object ApiListener "api" {{ bind_host = "127.0.0.1"; bind_port = {port} }}
object ApiUser "bench" {{ password = "bench"; permissions = [ "*" ] }}
object Host "h" {{ check_command = "dummy" }}
for (i in range({bench.services})) {{
  object Service "s" + i use (i) {{
    host_name = "h"
    check_command = "dummy"
    check_interval = {bench.interval}
    max_check_attempts = 1
    enable_notifications = false
    vars.dummy_state = if (i in {bench.bad}) {{ 2 }} else {{ 0 }}
    vars.dummy_text = "fine"
  }}
}}
'''


class IcingaApi(Icinga):
    """Its checks run inside of it, at the pace of Ephor's."""

    def __init__(self, bench):
        port = free_port()
        super().__init__(bench, icinga_conf(bench, port))
        own = os.path.join(self.certs, "bench.crt")
        os.mkdir(self.certs)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=bench", "-out", own,
                        "-keyout", os.path.join(self.certs, "bench.key")], stderr=subprocess.DEVNULL,
                       check=True)
        shutil.copy(own, os.path.join(self.certs, "ca.crt"))
        self.start()
        trust = ssl.create_default_context(cafile=own)
        trust.check_hostname = False
        self.reader = Reader(
            http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=trust),
            Authorization="Basic " + base64.b64encode(b"bench:bench").decode())
        self.ask = self.reader.ask

    def has_checked_all(self):
        try:
            return b'"num_services_pending":0' in self.ask("/v1/status/CIB")
        except OSError:
            self.reader.connection.close()
            return False  # it does not listen yet


def start_others(bench):
    """Name to one who can be asked."""
    others = {}
    if shutil.which("icinga2"):  # first: its checks begin while the others start
        others[ICINGA] = IcingaApi(bench)
    if os.path.isdir(CGI) and shutil.which("nagios4"):
        others[NAGIOS] = Pages(bench)
    for name in (NAGIOS, ICINGA):
        if name not in others:
            print(f"{name} is not installed, and left out")
    return others


def start_ephor(bench):
    ephor = Ephor(bench, "tcp", bench.services, bench.interval, bench.bad)
    reader = Reader(http.client.HTTPConnection(bench.listen, timeout=60), Accept="text/html")
    wait_for("Ephor tells all problems",
             lambda: reader.ask("/services.csv?state=!ok").count(b'\n"s') == len(bench.bad), 60)
    return ephor, reader


def wait_ms(subject, path, seconds):
    """Of one answer, the median; and its bytes."""
    waits, end = [], time.monotonic() + seconds
    while not waits or time.monotonic() < end:
        begin = time.monotonic()
        body = subject.ask(path)
        waits.append((time.monotonic() - begin) * 1000)
    return statistics.median(waits), len(body)


def expect_same_problems(bench, subjects):
    """An error page is fast as well."""
    for name, path, others in VIEWS:
        for who, subject in subjects.items():
            where = path if who == "Ephor" else others.get(who)
            if not name.startswith("problems") or where is None:
                continue
            told = set(re.findall(r"\bs\d+\b", subject.ask(where).decode()))
            if told != {f"s{i}" for i in bench.bad}:
                sys.exit(f"bench: {who} tells other problems at {where}: {sorted(told)[:100]}")


def tell(name, rounds):
    """rounds: who to milliseconds and bytes."""
    title = name
    for who in rounds[0]:
        waits = [r[who][0] for r in rounds]
        result_add(statistics.median(waits), f"{who} {name}")
        line = (f"{title:18} {who:9} {statistics.median(waits):8.2f} {min(waits):8.2f} {max(waits):8.2f} "
                f"{rounds[0][who][1] / 1000:8.0f}")
        if who != "Ephor":
            times = [r[who][0] / r["Ephor"][0] for r in rounds]
            line += f" {statistics.median(times):7.1f} ({min(times):.1f} to {max(times):.1f})"
        print(line, flush=True)
        title = ""


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", type=optimized_build, default="build-optimized", help="the build folder")
    parser.add_argument("--services", type=int, default=10000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=0.5, help="for each measurement, at least")
    parser.add_argument("--interval", type=int, default=30, help="of the checks, in seconds")
    bench = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends what was started, too
    bench.build = os.path.abspath(bench.build)
    bench.plugin = os.path.join(bench.build, "tests/bench/tiny_plugin")
    bench.user, bench.group = pwd.getpwuid(os.getuid()).pw_name, grp.getgrgid(os.getgid()).gr_name
    bench.port, bench.closed_port, bench.local = free_port(), free_port(), ""
    bench.listen = f"127.0.0.1:{free_port()}"
    bench.bad = list(range(0, bench.services, NODES))[:BAD]
    with tempfile.TemporaryDirectory(prefix="ephor-bench-") as bench.dir:
        server = subprocess.Popen([os.path.join(bench.build, "tests/bench/check_limits"), "answer",
                                   str(bench.port)], stdout=subprocess.PIPE)
        atexit.register(server.kill)
        server.stdout.readline()
        others = start_others(bench)
        ephor, reader = start_ephor(bench)
        if ICINGA in others:
            wait_for("Icinga has run every check", others[ICINGA].has_checked_all, 120)
        subjects = {"Ephor": reader, **others}
        expect_same_problems(bench, subjects)
        print(f"{bench.services} services, {len(bench.bad)} of them bad; {bench.rounds} rounds\n"
              f"{'':28} {'ms':>8} {'lowest':>8} {'highest':>8} {'KB':>8} {'times Ephor':>14}")
        for name, path, theirs in VIEWS:
            paths = {"Ephor": path, **{who: theirs[who] for who in theirs if who in others}}
            tell(name, [{who: wait_ms(subjects[who], paths[who], bench.seconds) for who in paths}
                        for _ in range(bench.rounds)])
        for subject in (ephor, *others.values()):
            subject.stop()


if __name__ == "__main__":
    main()

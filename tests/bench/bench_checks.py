#!/usr/bin/env python3
"""What a check costs: Ephor beside bare loops and, where they are installed, Nagios 4, Icinga 2, HAProxy
and the blackbox exporter of Prometheus.

    make bench-checks ROUNDS=5 SECONDS_EACH=10   # other work on the machine disturbs

Each round measures everything once, one after the other; what is printed are medians, and the median
of the ratios within a round. Processor time is that of the whole tree of processes, plugins included;
memory is what resident.py says.
"""
import argparse
import atexit
import glob
import grp
import http.client
import json
import math
import os
import pwd
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
import snmp_agent  # noqa: E402
from icinga import Icinga  # noqa: E402
from lab import LocalConnection  # noqa: E402
from harness import free_port, wait_for  # noqa: E402
from resident import resident_kib  # noqa: E402
from result import optimized_build, result_add  # noqa: E402
from summary import MEASURES  # noqa: E402

TICK_US = 1e6 / os.sysconf("SC_CLK_TCK")
CORES = os.cpu_count()
BLACKBOX = "prometheus-blackbox-exporter"
NODES = 64  # as many addresses: connections that are over keep their ports for a while
PINGS = 3  # of an icmp check
# A machine's own settings may prefer P-384, whose cost hides everything else.
X25519_CONF = """openssl_conf = init
[init]
ssl_conf = ssl
[ssl]
system_default = tls
[tls]
Groups = X25519:P-256
"""
SYSTEM_CAS = "/etc/ssl/certs/ca-certificates.crt"


def tree(root):
    """Of a process and those that it started: number to the fields of its stat, behind the name."""
    children, found = {}, {}
    for path in glob.glob("/proc/[0-9]*/stat"):
        try:
            with open(path, encoding="utf-8", errors="replace") as f:
                fields = f.read().rsplit(")", 1)[1].split()
        except OSError:
            continue  # it has ended
        pid = int(path.split("/")[2])
        children.setdefault(int(fields[1]), []).append(pid)
        found[pid] = fields
    pids = [root]
    for pid in pids:
        pids += children.get(pid, [])
    return {pid: found[pid] for pid in pids if pid in found}


def tree_cpu_us(root):
    """Those that were reaped count as well."""
    return sum(int(t) for fields in tree(root).values() for t in fields[11:15]) * TICK_US


def tree_memory_mib(root):
    return resident_kib(tree(root)) / 1024


def write(path, text):
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)


class Ephor:
    """One controller; a service for each check, and nothing to do but to look: it connects to its nodes
    for nothing else. Services in `refused` are asked for at a closed port."""

    def __init__(self, bench, kind, checks, interval_s, refused=(), hosts=NODES):
        self.dir = tempfile.mkdtemp(dir=bench.dir)
        self.socket = os.path.join(self.dir, "ctl.sock")
        https = f'type = "http"; url = "{getattr(bench, "tls_url", "")}"; tls_ca = "{bench.dir}/bundle.pem";'
        question = {"plugin": f'type = "plugin"; command = [ "{bench.plugin}" ];',
                    "tcp": f'type = "tcp"; port = {bench.port};',
                    **(bench.snmp.questions if kind in snmp_agent.OPTIONS else {}),
                    "http": f'type = "http"; url = "http://$ADDRESS$:{bench.port}/";',
                    "grpc": f'type = "grpc"; host = "127.0.0.1"; port = {getattr(bench, "grpc_port", 0)};',
                    "icmp": f'type = "icmp"; packets = {PINGS};',
                    "https keepalive": https + " keepalive = true;",
                    "https": https}[kind]
        nodes = "\n".join(f'n{i} : {{ address = "127.0.{(i + 1) // 256}.{(i + 1) % 256}"; transport = "none"; }};'
                          for i in range(min(hosts, checks)))
        services = "\n".join(
            f's{i} : {{ members = ( {{ node = "n{i % hosts}"; }} ); checks = '
            f'[ "{"closed" if i in refused else "ask"}" ]; }};' for i in range(checks))
        closed = (f'closed : {{ type = "tcp"; port = {bench.closed_port}; '
                  f'interval = "{interval_s}s"; }};' if refused else "")
        conf = os.path.join(self.dir, "ephor.conf")
        write(conf, f'''version = 1; name = "bench";
local : {{ state_dir = "{self.dir}"; socket = "{self.socket}"; user = ""; canaries = [ ];
  controller_name = "c"; cluster_dir = "{self.dir}/cluster"; {bench.local} }};
http : {{ listen = [ {bench.listen and f'"{bench.listen}"'} ]; }};
defaults : {{ service : {{ mode = "observe"; }}; }};
nodes : {{
{nodes}
}};
checks : {{ ask : {{ {question} interval = "{interval_s}s"; timeout = "10s"; }};
{closed} }};
services : {{
{services}
}};
''')
        self.log = open(os.path.join(self.dir, "log"), "w", encoding="utf-8")
        self.process = subprocess.Popen([os.path.join(bench.build, "ephord"), "-c", conf],
                                        stdout=self.log, stderr=self.log)
        atexit.register(self.process.terminate)
        wait_for("every check has run", lambda: self.started()[0] >= checks, 60 + checks / 50)

    def started(self):
        """Starts of checks since the beginning, and those that were more than a second late."""
        connection = LocalConnection(self.socket)
        try:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
        except (OSError, http.client.HTTPException):
            text = ""  # it is just starting
        finally:
            connection.close()
        found = dict(re.findall(r'ephor_scheduler_lag_seconds_bucket\{le="([^"]+)"\} (\d+)', text))
        count = int(found.get("+Inf", 0))
        return count, count - int(found.get("1.0", count))

    def measure(self, seconds):
        """Microseconds of one check, checks a second, and the part that was too late."""
        before, cpu, begin = self.started(), tree_cpu_us(self.process.pid), time.monotonic()
        time.sleep(seconds)
        cpu = tree_cpu_us(self.process.pid) - cpu
        after, took = self.started(), time.monotonic() - begin
        count = after[0] - before[0]
        return cpu / count, count / took, (after[1] - before[1]) / count

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(30)
        self.log.close()


def define(kind, **settings):
    """An object of Nagios."""
    lines = "".join(f" {name} {value}\n" for name, value in settings.items())
    return f"define {kind} {{\n{lines}}}\n"


class CountedPlugins:
    """Who says that it keeps up when it does not: its plugin leaves a byte for each run."""

    def measure(self, seconds):
        runs, cpu = os.path.getsize(self.runs), tree_cpu_us(self.process.pid)
        begin = time.monotonic()
        time.sleep(seconds)
        cpu, took = tree_cpu_us(self.process.pid) - cpu, time.monotonic() - begin
        runs = os.path.getsize(self.runs) - runs
        # a second late on average: half of what was wanted
        return cpu / runs, runs / took, float(runs / took < self.checks / (self.interval_s + 1))


class Nagios(CountedPlugins):
    """The same plugin, checks and pace."""

    def __init__(self, bench, checks, interval_s, is_awaited=True):
        self.checks, self.interval_s = checks, interval_s
        self.dir = tempfile.mkdtemp(dir=bench.dir)
        self.status = os.path.join(self.dir, "status.dat")
        self.runs = os.path.join(self.dir, "runs")
        days = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
        quiet = {"notifications_enabled": 0, "contacts": "c", "max_check_attempts": 1,
                 "check_period": "always"}
        write(os.path.join(self.dir, "objects.cfg"), "".join((
            define("timeperiod", timeperiod_name="always", alias="always",
                   **{day: "00:00-24:00" for day in days}),
            define("command", command_name="ask", command_line=f"{bench.plugin} {self.runs}"),
            define("contact", contact_name="c", host_notifications_enabled=0,
                   service_notifications_enabled=0, host_notification_period="always",
                   service_notification_period="always", host_notification_commands="ask",
                   service_notification_commands="ask"),
            define("host", host_name="h", address="127.0.0.1", **quiet),
            *(define("service", host_name="h", service_description=f"s{i}", check_command="ask",
                     check_interval=interval_s, retry_interval=interval_s, **quiet)
              for i in range(checks)))))
        os.mkdir(os.path.join(self.dir, "results"))
        write(os.path.join(self.dir, "nagios.cfg"), f"""
cfg_file={self.dir}/objects.cfg
log_file={self.dir}/nagios.log
status_file={self.status}
object_cache_file={self.dir}/objects.cache
precached_object_file={self.dir}/objects.precache
command_file={self.dir}/nagios.cmd
query_socket={self.dir}/nagios.qh
lock_file={self.dir}/nagios.lock
temp_file={self.dir}/nagios.tmp
temp_path={self.dir}
check_result_path={self.dir}/results
nagios_user={bench.user}
nagios_group={bench.group}
interval_length=1
status_update_interval=5
use_syslog=0
log_initial_states=0
retain_state_information=0
enable_notifications=0
execute_host_checks=0
check_for_updates=0
enable_environment_macros=0
service_inter_check_delay_method=s
max_service_check_spread=1
""")
        self.log = open(os.path.join(self.dir, "log"), "w", encoding="utf-8")
        self.process = subprocess.Popen(["nagios4", os.path.join(self.dir, "nagios.cfg")],
                                        stdout=self.log, stderr=self.log)
        atexit.register(self.process.terminate)
        if is_awaited:
            wait_for("Nagios has run every check", lambda: len(self.latencies()) >= checks)

    def latencies(self):
        """In seconds, of the services that were checked."""
        try:
            with open(self.status, encoding="utf-8") as f:
                text = f.read()
        except OSError:
            return []
        return [float(latency) for checked, latency in re.findall(
            r"servicestatus {.*?has_been_checked=(\d).*?check_latency=([\d.]+)", text, re.S)
                if checked == "1"]

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(30)
        self.log.close()


class IcingaPlugins(CountedPlugins, Icinga):
    """Likewise."""

    def __init__(self, bench, checks, interval_s):
        self.checks, self.interval_s = checks, interval_s
        self.runs = os.path.join(tempfile.mkdtemp(dir=bench.dir), "runs")
        Icinga.__init__(self, bench, f'''
object CheckCommand "ask" {{ command = [ "{bench.plugin}", "{self.runs}" ] }}
object Host "h" {{ check_command = "dummy" }}
for (i in range({checks})) {{
  object Service "s" + i {{
    host_name = "h"
    check_command = "ask"
    check_interval = {interval_s}
    retry_interval = {interval_s}
    enable_notifications = false
  }}
}}
''')
        self.start()
        wait_for("Icinga has run as many checks as there are",
                 lambda: os.path.exists(self.runs) and os.path.getsize(self.runs) >= checks)


class Blackbox:
    """The exporter asks when it is asked, by us, one after the other: our part does not count."""

    def __init__(self, bench, kind):
        self.kind, self.bench, port = kind, bench, free_port()
        path = os.path.join(bench.dir, "blackbox.yml")
        write(path, "modules: { tcp: { prober: tcp }, grpc: { prober: grpc, grpc: { preferred_ip_protocol: ip4 } }, "
              "http: { prober: http, http: { preferred_ip_protocol: ip4 } }, https: { prober: http, http: { "
              f"preferred_ip_protocol: ip4, tls_config: {{ ca_file: {bench.dir}/tls.pem }} }} }} }}\n")
        self.process = subprocess.Popen(
            [BLACKBOX, f"--config.file={path}",
             f"--web.listen-address=127.0.0.1:{port}"], stderr=subprocess.DEVNULL)
        atexit.register(self.process.terminate)
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
        wait_for("the blackbox exporter answers", self.is_up)

    def is_up(self):
        try:
            return self.probe(0)
        except OSError:
            self.connection.close()
            return False

    def probe(self, i):
        target = f"127.0.0.{i % NODES + 1}:{self.bench.port}"
        if self.kind == "grpc":
            target = f"127.0.0.1:{self.bench.grpc_port}"
        if self.kind == "https":
            target = self.bench.tls_url
        self.connection.request("GET", f"/probe?module={self.kind}&target={target}")
        return b"\nprobe_success 1" in self.connection.getresponse().read()

    def measure(self, seconds):
        cpu, begin, count = tree_cpu_us(self.process.pid), time.monotonic(), 0
        while time.monotonic() < begin + seconds:
            if not self.probe(count):
                sys.exit(f"bench: the blackbox exporter found no {self.kind}")
            count += 1
        return (tree_cpu_us(self.process.pid) - cpu) / count, count / seconds, 0

    def stop(self):
        self.connection.close()
        self.process.terminate()
        self.process.wait(30)


class Haproxy:
    """Checks of tcp or https, one server for each."""

    def __init__(self, bench, checks, interval_s, kind="tcp"):
        self.rate = checks / interval_s
        path = os.path.join(bench.dir, "haproxy.cfg")
        target = f"127.0.0.1:{bench.port}"
        if kind == "https":
            target = f"{bench.tls_url.split('/')[2]} ssl verify required ca-file {bench.tls.certificate}"
        servers = " option httpchk GET /\n" * (kind == "https") + "\n".join(
            f" server s{i} {target} check inter {interval_s}s" for i in range(checks))
        write(path, f"defaults\n mode tcp\n timeout connect 5s\n timeout client 5s\n"
              f" timeout server 5s\nlisten l\n bind 127.0.0.1:{free_port()}\n{servers}\n")
        self.process = subprocess.Popen(["haproxy", "-q", "-f", path])
        atexit.register(self.process.terminate)
        time.sleep(2 * interval_s)  # until all are under way

    def measure(self, seconds):
        cpu, begin = tree_cpu_us(self.process.pid), time.monotonic()
        time.sleep(seconds)
        cpu, took = tree_cpu_us(self.process.pid) - cpu, time.monotonic() - begin
        return cpu / (self.rate * took), self.rate, 0

    def stop(self):
        self.process.terminate()
        self.process.wait(30)


class Fping:
    """As many pings to as many hosts as Ephor sends. The kernel counts them."""

    def __init__(self, bench, hosts, interval_s):
        path = os.path.join(bench.dir, "hosts")
        write(path, "".join(f"127.0.{(i + 1) // 256}.{(i + 1) % 256}\n" for i in range(hosts)))
        self.process = subprocess.Popen(["fping", "-q", "-c", str(int(bench.seconds) + 9), "-i", "0.1",
                                         "-p", str(1000 * interval_s // PINGS), "-f", path], stderr=subprocess.DEVNULL)
        atexit.register(self.process.terminate)

    @staticmethod
    def count():
        with open("/proc/net/snmp", encoding="ascii") as f:
            names, values = (line.split() for line in f if line.startswith("Icmp:"))
        return int(values[names.index("InEchos")])

    def measure(self, seconds):
        count, cpu = self.count(), tree_cpu_us(self.process.pid)
        time.sleep(seconds)
        count, cpu = self.count() - count, tree_cpu_us(self.process.pid) - cpu
        return cpu / max(count, 1) * PINGS, count / seconds / PINGS, 0

    def stop(self):
        self.process.terminate()
        self.process.wait(30)


class TlsServer:
    """An nginx, whose certificate is in a bundle with the CAs of the system."""

    def __init__(self, bench):
        port, self.certificate = free_port(), os.path.join(bench.dir, "tls.pem")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-keyout", "tls.key", "-out", "tls.pem", "-subj", "/CN=bench",
                        "-addext", "subjectAltName=IP:127.0.0.1"], cwd=bench.dir, capture_output=True, check=True)
        with open(SYSTEM_CAS, encoding="utf-8") as cas, open(self.certificate, encoding="utf-8") as own:
            write(os.path.join(bench.dir, "bundle.pem"), cas.read() + own.read())
        os.environ["OPENSSL_CONF"] = os.path.join(bench.dir, "openssl.cnf")
        write(os.environ["OPENSSL_CONF"], X25519_CONF)
        folders = " ".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        write(os.path.join(bench.dir, "nginx.conf"), f"""
daemon off; master_process off; pid nginx.pid; events {{ }}
http {{ access_log off; ssl_protocols TLSv1.2 TLSv1.3; ssl_ecdh_curve X25519:prime256v1; {folders}
  server {{ listen 127.0.0.1:{port} ssl; ssl_certificate tls.pem; ssl_certificate_key tls.key; return 200 ok; }} }}
""")
        self.process = subprocess.Popen(["nginx", "-p", bench.dir, "-c", "nginx.conf", "-e", "stderr"])
        atexit.register(self.process.kill)
        wait_for("nginx has started", lambda: os.path.exists(os.path.join(bench.dir, "nginx.pid")))
        bench.tls_url = f"https://127.0.0.1:{port}/"


class GrpcServer:
    """An etcd, which has the health service of gRPC."""

    def __init__(self, bench):
        bench.grpc_port = free_port()
        url = f"http://127.0.0.1:{bench.grpc_port}"
        self.process = subprocess.Popen(
            ["etcd", f"--data-dir={bench.dir}/etcd", f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
             f"--listen-peer-urls=http://127.0.0.1:{free_port()}"], stderr=subprocess.DEVNULL)
        atexit.register(self.process.kill)
        self.connection = http.client.HTTPConnection("127.0.0.1", bench.grpc_port, timeout=10)
        wait_for("etcd answers", self.is_up)

    def is_up(self):
        try:
            self.connection.request("GET", "/health")
            return self.connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            self.connection.close()

    def stop(self):
        self.process.kill()
        self.process.wait(30)


def limit_us(bench, kind, count, *target):
    """A bare loop."""
    done = subprocess.run([bench.limits, kind, str(count), *target], stdout=subprocess.PIPE,
                          text=True, check=True)
    return float(done.stdout)


def measure(subject, seconds):
    """What measure says, and the memory in MiB."""
    result = *subject.measure(seconds), tree_memory_mib(subject.process.pid)
    subject.stop()
    return result


def limit_rate(bench):
    """Programs a second that bare loops start and end, one on each processor: more is not possible."""
    count = int(200 * bench.seconds)
    begun = time.monotonic()
    loops = [subprocess.Popen([bench.limits, "spawn", str(count), bench.plugin], stdout=subprocess.DEVNULL)
             for _ in range(CORES)]
    for loop in loops:
        loop.wait()
    return CORES * count / (time.monotonic() - begun)


def highest(bench, make, rate):
    """The highest rate with no more than a hundredth of the checks a second late."""
    best = 0
    for _ in range(bench.attempts):
        _, done, late, _ = measure(make(bench, int(rate), 1), bench.seconds)
        if late <= 0.01:
            best, rate = done, rate * 1.1
        elif best > 0:
            return best
        else:
            rate = max(rate / 2, 1)
    return best


def run_round(bench, seconds):
    """Everything once: name to microseconds of a check, and to MiB."""
    checks, cost, memory = bench.checks, {}, {}
    url = f"http://127.0.0.1:{bench.port}/"
    spawns = int(100 * seconds)

    def take(name, program, make):
        if shutil.which(program):
            cost[name], _, _, memory[name] = measure(make(), seconds)

    ephor = os.path.join(bench.build, "ephord")
    cost["spawn"] = limit_us(bench, "spawn", spawns, bench.plugin)
    take("ephor plugin", ephor, lambda: Ephor(bench, "plugin", checks, 1))
    take("nagios plugin", "nagios4", lambda: Nagios(bench, checks, 1))
    take("icinga plugin", "icinga2", lambda: IcingaPlugins(bench, checks, 1))
    cost["spawn"] = (cost["spawn"] + limit_us(bench, "spawn", spawns, bench.plugin)) / 2
    cost["connect"] = limit_us(bench, "connect", 10 * spawns, str(bench.port))
    take("ephor tcp", ephor, lambda: Ephor(bench, "tcp", 10 * checks, 1))
    take("haproxy tcp", "haproxy", lambda: Haproxy(bench, 10 * checks, 1))
    take("blackbox tcp", BLACKBOX, lambda: Blackbox(bench, "tcp"))
    for kind in snmp_agent.OPTIONS if bench.snmp is not None else ():
        cost[f"check_{kind}"] = bench.snmp.plugin_us(kind, spawns // 5 + 1)
        take(f"ephor {kind}", ephor, lambda: Ephor(bench, kind, 5 * checks // 2, 1))
    cost["curl"] = limit_us(bench, "http", 5 * spawns, url)
    cost["paced curl"] = limit_us(bench, "paced", 5 * spawns, url)
    take("ephor http", ephor, lambda: Ephor(bench, "http", 5 * checks, 1))
    cost["curl"] = (cost["curl"] + limit_us(bench, "http", 5 * spawns, url)) / 2
    cost["paced curl"] = (cost["paced curl"] + limit_us(bench, "paced", 5 * spawns, url)) / 2
    take("ephor http hosts", ephor, lambda: Ephor(bench, "http", 25 * checks, 5, hosts=bench.hosts))
    take("blackbox http", BLACKBOX, lambda: Blackbox(bench, "http"))
    if shutil.which("etcd"):
        server = GrpcServer(bench)
        take("ephor grpc", ephor, lambda: Ephor(bench, "grpc", 5 * checks // 2, 1))
        take("blackbox grpc", BLACKBOX, lambda: Blackbox(bench, "grpc"))
        server.stop()
    more_cost, more_memory = run_common_round(bench, seconds)
    return cost | more_cost, memory | more_memory


def run_common_round(bench, seconds):
    """https and icmp, also at ten times the size."""
    checks, cost, memory = bench.checks, {}, {}

    def take(name, program, make):
        if shutil.which(program):
            cost[name], _, _, memory[name] = measure(make(), seconds)

    ephor = os.path.join(bench.build, "ephord")
    if bench.tls is not None:
        cost["curl tls"] = limit_us(bench, "https", int(100 * seconds), bench.tls_url, bench.tls.certificate)
        take("ephor https kept", ephor, lambda: Ephor(bench, "https keepalive", checks // 2, 1))
        take("ephor https", ephor, lambda: Ephor(bench, "https", checks // 2, 1))
        take("haproxy https", "haproxy", lambda: Haproxy(bench, checks // 2, 1, "https"))
        take("blackbox https", BLACKBOX, lambda: Blackbox(bench, "https"))
        take("ephor https many", ephor, lambda: Ephor(bench, "https", 5 * checks, 5))
    if os.geteuid() == 0:
        take("ephor icmp", ephor, lambda: Ephor(bench, "icmp", 10 * checks, 5, hosts=10 * checks))
        take("fping", "fping", lambda: Fping(bench, 10 * checks, 5))
        take("ephor icmp few", ephor, lambda: Ephor(bench, "icmp", checks, 5, hosts=checks))
    return cost, memory


def run_http_round(bench, seconds):
    """Ephor runs between two runs of the paced loop."""
    loop = (bench, "paced", int(500 * seconds), f"http://127.0.0.1:{bench.port}/")
    before = limit_us(*loop)
    cost, _, _, memory = measure(Ephor(bench, "http", 5 * bench.checks, 1), seconds)
    return {"paced curl": (before + limit_us(*loop)) / 2, "ephor http": cost}, {"ephor http": memory}


def tell(rounds):
    print("\nmicroseconds of processor time a check, median (lowest to highest); MiB of memory")
    for name in rounds[0][0]:
        values = [cost[name] for cost, _ in rounds]
        text = f"{statistics.median(values):8.1f}  ({min(values):.1f} to {max(values):.1f})"
        if name in rounds[0][1]:
            text += f"; {statistics.median(memory[name] for _, memory in rounds):.1f}"
        print(f"  {name:16} {text}")
    print("\nratios, median")
    for one, other, wanted in ((m.ours, m.theirs, m.goal) for m in MEASURES):
        if one in rounds[0][0] and other in rounds[0][0]:
            ratio = statistics.median(cost[one] / (cost[other] or math.nan) for cost, _ in rounds)
            print(f"  {one} / {other}: {ratio:.2f}" + (f" (wanted: {wanted})" if wanted else ""))


def tell_highest(bench):
    """In turns, three times; ratios are medians of those within a turn."""
    turns = []
    for _ in range(min(3, bench.rounds)):
        limit = limit_rate(bench)
        ours = highest(bench, lambda b, n, s: Ephor(b, "plugin", n, s), limit * 0.7)
        theirs = 0
        if shutil.which("nagios4"):
            theirs = highest(bench, Nagios, limit * 0.3)
        turns.append((limit, ours, theirs))
        for name, rate in (("spawn", limit), ("ephor", ours), ("nagios", theirs)):
            if rate > 0:
                result_add(rate, f"{name} rate")
        print(f"highest rates: bare loops {limit:.0f}, Ephor {ours:.0f}, Nagios {theirs:.0f}", flush=True)
    print(f"  Ephor / bare loops on all processors: {statistics.median(o / l for l, o, _ in turns):.2f}")
    if all(theirs > 0 for _, _, theirs in turns):
        print(f"  Ephor / Nagios: {statistics.median(o / t for _, o, t in turns):.1f}; "
              f"bare loops / Nagios: {statistics.median(l / t for l, _, t in turns):.1f}")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", type=optimized_build, default="build-optimized", help="the build folder")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=10, help="for each measurement")
    parser.add_argument("--checks", type=int, default=200, help="plugins a second")
    parser.add_argument("--attempts", type=int, default=50, help="rates tried for the highest one, at most")
    parser.add_argument("--highest", action="store_true", help="look for the highest rates as well")
    parser.add_argument("--http", action="store_true", help="only compare http with the paced libcurl loop")
    parser.add_argument("--common", action="store_true", help="only measure https and icmp")
    bench = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends what was started, too
    bench.build = os.path.abspath(bench.build)
    bench.plugin = os.path.join(bench.build, "tests/bench/tiny_plugin")
    bench.limits = os.path.join(bench.build, "tests/bench/check_limits")
    bench.user, bench.group = pwd.getpwuid(os.getuid()).pw_name, grp.getgrgid(os.getgid()).gr_name
    bench.port, bench.closed_port, bench.local, bench.listen = free_port(), free_port(), "", ""
    with tempfile.TemporaryDirectory(prefix="ephor-bench-") as bench.dir:
        server = subprocess.Popen([bench.limits, "answer", str(bench.port)],
                                  stdout=subprocess.PIPE)
        atexit.register(server.kill)
        bench.hosts = int(server.stdout.readline())
        bench.tls = TlsServer(bench) if shutil.which("nginx") and os.path.exists(SYSTEM_CAS) else None
        bench.snmp = snmp_agent.Agent(bench.dir, free_port()) if snmp_agent.is_installed() else None
        rounds = []
        for i in range(bench.rounds):
            run = run_http_round if bench.http else run_common_round if bench.common else run_round
            rounds.append(run(bench, bench.seconds))
            for name, cost in rounds[-1][0].items():
                result_add(cost, name)
            print(f"round {i + 1}: {json.dumps({k: round(v, 1) for k, v in rounds[-1][0].items()})}",
                  flush=True)
        tell(rounds)
        if bench.highest:
            tell_highest(bench)
        server.kill()


if __name__ == "__main__":
    main()

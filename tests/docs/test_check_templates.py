#!/usr/bin/env python3
"""The checks of etc/check-templates.conf. Run from the build directory.

Without arguments, those of Hadoop meet a stand-in. "make check-templates" names the real servers as arguments; they run
on their usual ports in tests/lab/contained.sh, which also ends them."""
import contextlib
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import urllib.request

sys.dont_write_bytecode = True
TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tests"))
import needs  # noqa: E402
from harness import Folder, claim, run_cases, wait_for  # noqa: E402

OK, WARNING, CRITICAL, UNKNOWN = range(4)
RABBITMQ = "/usr/lib/rabbitmq/bin"


def expect(work, template, state, text="", settings="", within_s=0):
    (work / "ephor.conf").write_text(f"""name = "t"; include = [ "{TOP}/etc/check-templates.conf" ];
        local : {{ user = ""; }};
        nodes : {{ n : {{ address = "127.0.0.1"; transport = "none"; }}; }};
        checks : {{ it : {{ use = [ "{template}" ]; timeout = "30s"; {settings} }}; }};
        services : {{ s : {{ mode = "observe"; checks = [ "it" ]; members = ( {{ node = "n"; }} ); }}; }};""")
    said = []

    def is_as_expected():
        done = subprocess.run(["./ephorctl", "-s", work / "none", "check", "run", "it", "--config",
                               work / "ephor.conf"], capture_output=True, text=True)
        said.append(f"{template}: {done.stdout}{done.stderr}")
        return done.returncode == state and text in done.stdout
    if within_s:
        wait_for(said.pop, is_as_expected, within_s, 0.5)
    else:
        claim(is_as_expected(), said[-1])


def on_port(port):
    return f'args = [ "http", "{port}" ];'


def put(url, document, **headers):
    request = urllib.request.Request(url, json.dumps(document).encode(),
                                     {"Content-Type": "application/json", **headers}, method="PUT")
    urllib.request.urlopen(request, timeout=60).close()


class Hadoop(http.server.BaseHTTPRequestHandler):
    """The active servers of a healthy cluster, or the standbys of one in trouble."""
    is_well = True

    def do_GET(self):
        well, bean = self.is_well, "/jmx?qry=Hadoop:service=NameNode,name="
        document = {
            f"{bean}FSNamesystem": {"beans": [{"tag.HAState": "active" if well else "standby",
                                               "MissingBlocks": 0 if well else 1}]},
            f"{bean}FSNamesystemState": {"beans": [{"FSState": "Operational" if well else "safeMode",
                                                    "NumDeadDataNodes": 0 if well else 1}]},
            "/ws/v1/cluster/info": {"clusterInfo": {"state": "STARTED", "haState": "ACTIVE" if well else "STANDBY"}},
            "/ws/v1/cluster/metrics": {"clusterMetrics": {"activeNodes": 3}} if well else None,
            "/active/ws/v1/cluster/metrics": {"clusterMetrics": {"activeNodes": 0}},
            "/ws/v1/node/info": {"nodeInfo": {"nodeHealthy": well}}}[self.path]
        self.send_response_only(200 if document else 307)
        if not document:
            self.send_header("Location", f"/active{self.path}")
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())


def hadoop(work):
    server = http.server.HTTPServer(("127.0.0.1", 0), Hadoop)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    for template, state, text in (
            ("hdfs-namenode", OK, "standby"), ("hdfs-active", CRITICAL, "standby"),
            ("hdfs-safe-mode", CRITICAL, "safeMode"), ("hdfs-blocks", CRITICAL, "value=1"),
            ("hdfs-datanodes", WARNING, "value=1"), ("yarn-resourcemanager", OK, "STARTED"),
            ("yarn-active", CRITICAL, "STANDBY"), ("yarn-nodes", CRITICAL, "value=0"),
            ("yarn-nodemanager", CRITICAL, "false")):
        Hadoop.is_well = True
        expect(work, template, OK, "", on_port(server.server_port))
        Hadoop.is_well = False
        expect(work, template, state, text, on_port(server.server_port))
    conf = work / "ephor.conf"
    conf.write_text(conf.read_text().replace('[ "http"', '[ "htp"'))
    said = subprocess.run(["./ephorctl", "config", "check", conf], capture_output=True, text=True).stderr
    assert "'htp://" in said and "neither http:// nor https://" in said, said


def nats(work):
    if not needs.have("nats-server"):
        return
    without_peer = ["-js", "-sd", work, "-n", "a", "--cluster_name", "c", "--cluster", "nats://127.0.0.1:6222",
                    "--routes", "nats://127.0.0.1:6223"]
    for options, state, text in (([], OK, ""), (["-js", "-sd", work], OK, ""), (without_peer, CRITICAL, "503")):
        server = subprocess.Popen(["nats-server", "-a", "127.0.0.1", "-m", "8222", "-l", work / "log", *options])
        expect(work, "nats", OK, within_s=30)
        expect(work, "nats-jetstream", state, text)
        server.terminate()
        server.wait(30)
    expect(work, "nats", CRITICAL, "refused")


def rabbitmq(work):
    if not needs.have(f"{RABBITMQ}/rabbitmq-server"):
        return
    env = {**os.environ, "HOME": str(work), "LC_ALL": "C.UTF-8", "RABBITMQ_MNESIA_BASE": str(work),
           "RABBITMQ_LOG_BASE": str(work), "RABBITMQ_ENABLED_PLUGINS_FILE": f"{work}/plugins"}

    def run(program, *words):
        subprocess.run([f"{RABBITMQ}/{program}", "-n", "r0@localhost", *words], env=env, check=True)

    (work / "plugins").write_text("[rabbitmq_management].")
    (work / "secret").write_text("guest")
    (work / "secret").chmod(0o600)
    login, servers = f'user = "ephor"; secret_file = "{work}/secret";', []
    for i in range(2):
        (work / f"r{i}.conf").write_text(f"management.tcp.port = {15672 + i}\n"
                                         "cluster_formation.classic_config.nodes.1 = r0@localhost\n")
        servers.append(subprocess.Popen([f"{RABBITMQ}/rabbitmq-server"], env={
            **env, "RABBITMQ_NODENAME": f"r{i}@localhost", "RABBITMQ_NODE_PORT": str(5672 + i),
            "RABBITMQ_CONFIG_FILE": f"{work}/r{i}.conf"}))
        expect(work, "rabbitmq", UNKNOWN, "401", login + on_port(15672 + i), within_s=300)
    admin = {"Authorization": "Basic Z3Vlc3Q6Z3Vlc3Q="}  # guest:guest
    put("http://127.0.0.1:15672/api/users/ephor", {"password": "guest", "tags": "monitoring"}, **admin)
    for template in ("rabbitmq", "rabbitmq-cluster", "rabbitmq-quorum"):
        expect(work, template, OK, "", login)
    run("rabbitmq-upgrade", "await_online_quorum_plus_one")
    put("http://127.0.0.1:15672/api/queues/%2F/q", {"durable": True, "arguments": {"x-queue-type": "quorum"}}, **admin)
    expect(work, "rabbitmq-quorum", CRITICAL, "503", login, within_s=30)
    run("rabbitmqctl", "set_vm_memory_high_watermark", "0")
    expect(work, "rabbitmq", CRITICAL, "503", login, within_s=30)
    expect(work, "rabbitmq-cluster", CRITICAL, "503", login + on_port(15673), within_s=30)
    expect(work, "rabbitmq", OK, "", login + on_port(15673))
    for server in servers:
        server.terminate()
        server.wait(120)


def opensearch(work):
    prefix = os.environ.get("EPHOR_OPENSEARCH", "/opt/opensearch")
    if not needs.have(f"{prefix}/libexec/opensearch/bin/opensearch"):
        return
    home = shutil.copytree(f"{prefix}/libexec/opensearch", work / "home")
    for name in ("logs", "plugins"):
        (home / name).mkdir(exist_ok=True)
    subprocess.run(["chown", "-R", "nobody", home], check=True)  # It refuses to run as root.
    server = subprocess.Popen(
        [home / "bin/opensearch", "-q", "-Ediscovery.type=single-node",
         "-Ecluster.routing.allocation.disk.threshold_enabled=false"], user="nobody", cwd=home,
        env={**os.environ, "OPENSEARCH_JAVA_HOME": f"{prefix}/lib/jvm",
             "OPENSEARCH_JAVA_OPTS": "-Xms256m -Xmx256m -XX:TieredStopAtLevel=1"})
    expect(work, "opensearch-cluster", OK, within_s=400)
    put("http://127.0.0.1:9200/yellow", {"settings": {"number_of_replicas": 1}})
    expect(work, "opensearch-cluster", WARNING, "value=50")
    put("http://127.0.0.1:9200/red?wait_for_active_shards=0",
        {"settings": {"routing.allocation.require._name": "absent"}})
    expect(work, "opensearch-cluster", CRITICAL, "408", within_s=30)
    expect(work, "opensearch", OK)
    server.terminate()
    server.wait(120)


@contextlib.contextmanager
def new_folder():
    with Folder() as folder:
        yield folder.work


def main():
    if sys.argv[1:] and "LAB_CONTAINED" not in os.environ:
        return subprocess.run([TOP / "tests/lab/contained.sh", str(os.getpid()), sys.executable, *sys.argv]).returncode
    run_cases([hadoop], each=new_folder, on_request=[nats, rabbitmq, opensearch])


if __name__ == "__main__":
    sys.exit(main())

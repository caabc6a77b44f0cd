#!/usr/bin/env python3
"""A pool of five instances with a real ephord: its share, its source, and its members in HAProxy,
Prometheus and Traefik, which is in the folder EPHOR_TRAEFIK. Run from the build directory."""
import http.client
import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
import traceback

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from outcome import Late, exit_status  # noqa: E402
from ports import free_port  # noqa: E402

TRAEFIK = os.path.join(os.environ.get("EPHOR_TRAEFIK", "/usr/bin"), "traefik")
WAIT_S = 60
HOSTS = {f"n{i}": f"127.0.0.{i}" for i in range(1, 6)}


def wait_for(what, is_so):
    end = time.monotonic() + WAIT_S
    while not is_so():
        if time.monotonic() > end:
            raise Late(f"not within {WAIT_S} s: {what}")
        time.sleep(0.1)


def get(port, path="/"):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_S)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except ConnectionError:
        return 0, ""
    finally:
        connection.close()


class Instance(http.server.BaseHTTPRequestHandler):
    """Only its health check fails, so that a balancer cannot avoid it without Ephor."""

    def do_GET(self):
        self.send_response(500 if self.path == "/health" and self.server.name in self.server.pool.sick else 200)
        self.end_headers()
        if self.path == "/":
            self.wfile.write(self.server.name.encode())

    def log_message(self, *arguments):
        pass


class Pool:
    def __init__(self, work):
        self.work, self.sick, self.processes = pathlib.Path(work), set(), []
        self.api, self.port = free_port(), free_port()
        self.members = f"/api/v1/members?service=web:{self.port}"
        self.url = f"http://127.0.0.1:{self.api}{self.members}"
        for name, host in HOSTS.items():
            server = http.server.ThreadingHTTPServer((host, self.port), Instance)
            server.name, server.pool = name, self
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def write(self, name, text):
        (self.work / "new").write_text(text)
        return (self.work / "new").replace(self.work / name)

    def start(self, *command):
        with open(self.work / "log", "a", encoding="utf-8") as log:
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))

    def configure(self, share='"80%"', selector="web", more=""):
        nodes = "".join(f'{name} : {{ address = "{host}"; transport = "none"; labels : {{ web = true; }}; }};'
                        for name, host in HOSTS.items())
        return self.write("ephor.conf", f"""
            name = "fleet";
            local : {{ state_dir = "{self.work}/state"; cluster_dir = "{self.work}/cluster"; user = "";
                       socket = "{self.work}/ctl.sock"; operator_group = ""; canaries = []; }};
            http : {{ listen = [ "127.0.0.1:{self.api}" ]; }};
            nodes : {{ {nodes} }}; {more}
            checks : {{ http : {{ type = "http"; url = "http://$ADDRESS$:{self.port}/health"; interval = "200ms";
                                  fall = 1; rise = 1; }};
                        unsure : {{ command = [ "/bin/sh", "-c", "exit 3" ]; }}; }};
            receivers : {{ ops : {{ type = "command"; command = [ "/bin/true" ]; after = "1h"; }}; }};
            services : {{
                web : {{ members = ( {{ select = [ "{selector}" ]; }} ); checks = [ "http" ]; active = "all";
                         active_min = {share}; }};
                unsure : {{ members = ( {{ node = "n5"; }} ); checks = [ "unsure" ]; active = "all"; }}; }};""")

    def start_ephord(self):
        self.start(os.path.abspath("ephord"), "-c", self.configure())
        self.make_sick()

    def healthy(self):
        status, text = get(self.api, self.members)
        assert status in (0, 503) or self.sick or json.loads(text), "the list is empty before the first results"
        return {group["labels"]["node"] for group in json.loads(text)} if status == 200 else None

    def make_sick(self, *names):
        self.sick = set(names)
        wait_for(f"the list lacks just {names}", lambda: self.healthy() == set(HOSTS) - self.sick)

    def ctl(self, *words):
        return subprocess.run(["./ephorctl", "-s", self.work / "ctl.sock", *words], text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def problems(self):
        return {p["object"]: p for p in json.loads(get(self.api, "/api/v1/status")[1])["problems"]}


def reached(port):
    return {text if status == 200 else status for status, text in (get(port) for _ in range(10))}


def share(pool):
    for bad in ('"0%"', '"101%"', '"80"', '"80.5%"', '"%"', "0.8"):
        assert 'wanted a share from "1%"' in pool.ctl("config", "check", pool.configure(bad)), bad
    pool.start_ephord()
    assert 'active_min = "80%"' in pool.ctl("config", "show")
    for query, status in (("", 400), ("web", 400), ("web:0", 400), ("web:1,web:2", 400), ("none", 404),
                          ("web:1,unsure:1", 503),
                          ("web:1&format=x", 400), ("web:1&scheme=htt", 400)):
        assert get(pool.api, f"/api/v1/members?service={query}")[0] == status, query
    pool.make_sick("n1")
    problems = pool.problems()
    assert "web" not in problems, problems
    assert problems["web on n1"]["told"] == ["ops is not notified: enough members work"], problems
    assert "1 tolerated" in pool.ctl("status")
    pool.make_sick("n1", "n2")
    problems = pool.problems()
    assert problems["web"]["state"] == "critical" and not any(p["tolerated"] for p in problems.values()), problems


def discovery(pool):
    def publish(*hosts):
        pool.write("list.json", json.dumps([{"targets": [f"{host}:{pool.port}" for host in hosts]}]))

    def source():
        return json.loads(pool.ctl("discover", "--json"))["sources"][0]

    def members():
        return get(pool.api, "/api/v1/members?service=web&format=haproxy")

    group = (f'discover : {{ pods : {{ type = "file"; path = "{pool.work}/list.json"; interval = "100ms";'
             'networks = [ "127.0.0.0/29" ]; }; };')
    pool.start(os.path.abspath("ephord"), "-c", pool.configure(selector="source=pods", more=group))
    wait_for("the source fails", lambda: members()[0] and "source pods" in pool.problems())
    assert members()[0] == 503 and "It fails: " in pool.ctl("discover")
    publish(*HOSTS.values())
    wait_for("all have the discovered port", lambda: members()[1].count(f":{pool.port} weight 100") == 5)
    publish("127.0.0.99")
    wait_for("all are absent", lambda: source()["absent"] == 5)
    names = [absent["node"] for absent in source()["absent_nodes"]]
    assert "Discovered by source pods: absent, but kept" in pool.ctl("why", names[0])
    for text in (pool.ctl("discover"), get(pool.api, "/discovery.txt")[1]):
        assert names[0] in text and "127.0.0.99" in text and "discover accept" in text
    assert "usage" in pool.ctl("discover", "accept", "pods", "--dry-run")
    assert "not an absent node" in pool.ctl("discover", "accept", "pods", names[0], "n1")
    assert "array of 1 to 1000 names" in pool.ctl("discover", "accept", "pods", "")
    assert "2 removed, 3 still absent" in pool.ctl("discover", "accept", "pods", *names[:2])
    assert "removed, because an operator has accepted its absence" in pool.ctl("why", names[0])
    assert "3 removed" in pool.ctl("discover", "accept", "pods")
    assert members() == (200, "backend web\n") and pool.problems()["web"]["state"] == "critical"
    pool.write("list.json", "garbage")
    wait_for("an empty list is not believed", lambda: members()[0] == 503)


def haproxy(pool):
    needs.require("haproxy")
    pool.start_ephord()
    for sick in (["n2"], HOSTS):
        pool.make_sick(*sick)
        port = free_port()
        front = f"defaults\n mode http\nfrontend web\n bind 127.0.0.1:{port}\n default_backend web\n"
        pool.start("/usr/sbin/haproxy", "-n", "20", "-f", pool.write("front.cfg", front),
                   "-f", pool.write("back.cfg", get(pool.api, pool.members + "&format=haproxy")[1]))
        wait_for("HAProxy uses the healthy members", lambda: reached(port) == (set(HOSTS) - pool.sick or {503}))


def traefik(pool):
    needs.require(TRAEFIK)
    pool.start_ephord()
    ports = {"http": free_port(), "tcp": free_port()}
    for scheme, rule in (("http", "PathPrefix(`/`)"), ("tcp", "HostSNI(`*`)")):
        routers = pool.write(f"{scheme}.yml",
                             json.dumps({scheme: {"routers": {"web": {"rule": rule, "service": "web@http"}}}}))
        pool.start(TRAEFIK, "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
                   f"--entryPoints.web.address=127.0.0.1:{ports[scheme]}", f"--providers.file.filename={routers}",
                   f"--providers.http.endpoint={pool.url}&format=traefik&scheme={scheme}",
                   "--providers.http.pollInterval=200ms", "--providers.providersThrottleDuration=100ms")
    for sick in ([], ["n2"], HOSTS):
        pool.make_sick(*sick)
        for scheme, refusal in (("http", 503), ("tcp", 0)):
            wait_for(f"{scheme} avoids {sick}", lambda: reached(ports[scheme]) == (set(HOSTS) - pool.sick or {refusal}))


def prometheus(pool):
    def targets():
        status, text = get(port, "/api/v1/targets")
        return status == 200 and {t["labels"]["instance"] for t in json.loads(text)["data"]["activeTargets"]}

    needs.require("prometheus")
    pool.start_ephord()
    port = free_port()
    job = {"job_name": "web",
           "http_sd_configs": [{"url": pool.url, "refresh_interval": "1s"}]}
    pool.start("prometheus", "--config.file", pool.write("prometheus.yml", json.dumps({"scrape_configs": [job]})),
               f"--web.listen-address=127.0.0.1:{port}", f"--storage.tsdb.path={pool.work}/tsdb")
    for sick in ([], ["n2"]):
        pool.make_sick(*sick)
        wait_for("Prometheus follows", lambda: targets() == {f"{HOSTS[n]}:{pool.port}" for n in HOSTS if n not in sick})


def main():
    for name in sys.argv[1:] or ["share", "discovery"]:
        with tempfile.TemporaryDirectory() as work:
            pool = Pool(work)
            try:
                globals()[name](pool)
            except (AssertionError, Late) as error:
                traceback.print_exc()
                print((pool.work / "log").read_text()[-4000:] if pool.processes else "")
                return exit_status(error)
            finally:
                for process in pool.processes:
                    process.terminate()
                    process.wait()
    return 0


if __name__ == "__main__":
    sys.exit(main())

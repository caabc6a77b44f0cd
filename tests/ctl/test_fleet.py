#!/usr/bin/env python3
"""A pool of five instances with a real ephord: its share, its source, and its members in HAProxy,
Prometheus and Traefik, which is in the folder EPHOR_TRAEFIK. Run from the build directory."""
import http.server
import json
import os
import sys
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Daemon, free_port, request, run_cases, wait_for  # noqa: E402

TRAEFIK = os.path.join(os.environ.get("EPHOR_TRAEFIK", "/usr/bin"), "traefik")
HOSTS = {f"n{i}": f"127.0.0.{i}" for i in range(1, 6)}


def get(port, path="/"):
    status, _, text = request(port, path)
    return status, text


class Instance(http.server.BaseHTTPRequestHandler):
    """Only its health check fails, so that a balancer cannot avoid it without Ephor."""

    def do_GET(self):
        self.send_response(500 if self.path == "/health" and self.server.name in self.server.pool.sick else 200)
        self.end_headers()
        if self.path == "/":
            self.wfile.write(self.server.name.encode())

    def log_message(self, *arguments):
        pass


class Pool(Daemon):
    def __init__(self):
        super().__init__()
        self.sick, self.member_port = set(), free_port()
        self.members = f"/api/v1/members?service=web:{self.member_port}"
        for name, host in HOSTS.items():
            server = http.server.ThreadingHTTPServer((host, self.member_port), Instance)
            server.name, server.pool = name, self
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def write_policy(self, share='"80%"', selector="web", more=""):
        nodes = "".join(f'{name} : {{ address = "{host}"; transport = "none"; labels : {{ web = true; }}; }};'
                        for name, host in HOSTS.items())
        return self.configure(f"""
            nodes : {{ {nodes} }}; {more}
            checks : {{ http : {{ type = "http"; url = "http://$ADDRESS$:{self.member_port}/health"; interval = "200ms";
                                  fall = 1; rise = 1; }};
                        unsure : {{ command = [ "/bin/sh", "-c", "exit 3" ]; }}; }};
            receivers : {{ ops : {{ type = "command"; command = [ "/bin/true" ]; after = "1h"; }}; }};
            services : {{
                web : {{ members = ( {{ select = [ "{selector}" ]; }} ); checks = [ "http" ]; active = "all";
                         active_min = {share}; }};
                unsure : {{ members = ( {{ node = "n5"; }} ); checks = [ "unsure" ]; active = "all"; }}; }};""")

    def start_ephord(self):
        self.write_policy()
        self.start(wait=False)
        self.make_sick()

    def healthy(self):
        status, text = get(self.port, self.members)
        assert status in (0, 503) or self.sick or json.loads(text), "the list is empty before the first results"
        return {group["labels"]["node"] for group in json.loads(text)} if status == 200 else None

    def make_sick(self, *names):
        self.sick = set(names)
        wait_for(f"the list lacks just {names}", lambda: self.healthy() == set(HOSTS) - self.sick)

    def say(self, *words):
        return self.ctl(*words, status=None)

    def problems(self):
        return {p["object"]: p for p in json.loads(get(self.port, "/api/v1/status")[1])["problems"]}


def reached(port):
    return {text if status == 200 else status for status, text in (get(port) for _ in range(10))}


def share(pool):
    for bad in ('"0%"', '"101%"', '"80"', '"80.5%"', '"%"', "0.8"):
        assert 'wanted a share from "1%"' in pool.say("config", "check", pool.write_policy(bad)), bad
    pool.start_ephord()
    assert 'active_min = "80%"' in pool.say("config", "show")
    for query, status in (("", 400), ("web", 400), ("web:0", 400), ("web:1,web:2", 400), ("none", 404),
                          ("web:1,unsure:1", 503),
                          ("web:1&format=x", 400), ("web:1&scheme=htt", 400)):
        assert get(pool.port, f"/api/v1/members?service={query}")[0] == status, query
    pool.make_sick("n1")
    problems = pool.problems()
    assert "web" not in problems, problems
    assert problems["web on n1"]["told"] == ["ops is not notified: enough members work"], problems
    assert "1 tolerated" in pool.say("status")
    pool.make_sick("n1", "n2")
    problems = pool.problems()
    assert problems["web"]["state"] == "critical" and not any(p["tolerated"] for p in problems.values()), problems


def discovery(pool):
    def publish(*hosts):
        pool.write("list.json", json.dumps([{"targets": [f"{host}:{pool.member_port}" for host in hosts]}]))

    def source():
        return json.loads(pool.say("discover", "--json"))["sources"][0]

    def members():
        return get(pool.port, "/api/v1/members?service=web&format=haproxy")

    group = (f'discover : {{ pods : {{ type = "file"; path = "{pool.work}/list.json"; interval = "100ms";'
             'networks = [ "127.0.0.0/29" ]; }; };')
    pool.write_policy(selector="source=pods", more=group)
    pool.start(wait=False)
    wait_for("the source fails", lambda: members()[0] and "source pods" in pool.problems())
    assert members()[0] == 503 and "It fails: " in pool.say("discover")
    publish(*HOSTS.values())
    wait_for("all have the discovered port", lambda: members()[1].count(f":{pool.member_port} weight 100") == 5)
    publish("127.0.0.99")
    wait_for("all are absent", lambda: source()["absent"] == 5)
    names = [absent["node"] for absent in source()["absent_nodes"]]
    assert "Discovered by source pods: absent, but kept" in pool.say("why", names[0])
    for text in (pool.say("discover"), get(pool.port, "/discovery.txt")[1]):
        assert names[0] in text and "127.0.0.99" in text and "discover accept" in text
    assert "usage" in pool.say("discover", "accept", "pods", "--dry-run")
    assert "not an absent node" in pool.say("discover", "accept", "pods", names[0], "n1")
    assert "array of 1 to 1000 names" in pool.say("discover", "accept", "pods", "")
    assert "2 removed, 3 still absent" in pool.say("discover", "accept", "pods", *names[:2])
    assert "removed, because an operator has accepted its absence" in pool.say("why", names[0])
    assert "3 removed" in pool.say("discover", "accept", "pods")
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
        pool.spawn("/usr/sbin/haproxy", "-n", "20", "-f", pool.write("front.cfg", front),
                   "-f", pool.write("back.cfg", get(pool.port, pool.members + "&format=haproxy")[1]))
        wait_for("HAProxy uses the healthy members", lambda: reached(port) == (set(HOSTS) - pool.sick or {503}))


def traefik(pool):
    needs.require(TRAEFIK)
    pool.start_ephord()
    ports = {"http": free_port(), "tcp": free_port()}
    for scheme, rule in (("http", "PathPrefix(`/`)"), ("tcp", "HostSNI(`*`)")):
        routers = pool.write(f"{scheme}.yml",
                             json.dumps({scheme: {"routers": {"web": {"rule": rule, "service": "web@http"}}}}))
        pool.spawn(TRAEFIK, "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
                   f"--entryPoints.web.address=127.0.0.1:{ports[scheme]}", f"--providers.file.filename={routers}",
                   f"--providers.http.endpoint={pool.url}{pool.members}&format=traefik&scheme={scheme}",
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
           "http_sd_configs": [{"url": pool.url + pool.members, "refresh_interval": "1s"}]}
    pool.spawn("prometheus", "--config.file", pool.write("prometheus.yml", json.dumps({"scrape_configs": [job]})),
               f"--web.listen-address=127.0.0.1:{port}", f"--storage.tsdb.path={pool.work}/tsdb")
    for sick in ([], ["n2"]):
        pool.make_sick(*sick)
        wait_for("Prometheus follows",
                 lambda: targets() == {f"{HOSTS[n]}:{pool.member_port}" for n in HOSTS if n not in sick})


if __name__ == "__main__":
    run_cases([share, discovery], each=Pool, on_request=[haproxy, traefik, prometheus])

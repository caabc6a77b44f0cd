#!/usr/bin/env python3
"""Metrics as others take them: Prometheus finds the status process of a stage, scrapes it and receives
its remote write; a Pushgateway gets the page and is told to forget it. Run from the build directory."""
import gzip
import http.server
import json
import os
import subprocess
import sys
import threading
import urllib.error
import urllib.parse
import urllib.request

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import HANG_S, Stage, claim, free_port, run_cases, wait_for  # noqa: E402

GATEWAY, TEXT, REMOTE_WRITE = range(3)
CONFIG = """
global: {scrape_interval: 200ms, scrape_timeout: 200ms}
scrape_configs:
  - job_name: ephor
    http_sd_configs: [{url: "http://127.0.0.1:%d/api/v1/prometheus/sd", refresh_interval: 1s}]
"""


def get(url, **headers):
    request = urllib.request.Request(url, headers=headers)
    with urllib.request.urlopen(request, timeout=HANG_S) as answer:
        return answer.headers, answer.read()


class Prometheus:
    def __init__(self, stage):
        self.url = f"http://127.0.0.1:{free_port()}"
        stage.spawn("prometheus", "--config.file", stage.write("prometheus.yml", CONFIG % stage.port),
                    "--web.enable-remote-write-receiver", "--storage.tsdb.path", stage.path("data"),
                    "--log.level=error", "--scrape.discovery-reload-interval=100ms",
                    "--web.listen-address", self.url.removeprefix("http://"))

    def ask(self, query):
        """Labels and values; nothing while it cannot answer."""
        try:
            url = f"{self.url}/api/v1/query?" + urllib.parse.urlencode({"query": query})
            result = json.loads(get(url)[1])["data"]["result"]
        except (urllib.error.URLError, ConnectionError):
            return []
        return [(series["metric"], float(series["value"][1])) for series in result]


class Receiver(http.server.BaseHTTPRequestHandler):
    """Of remote write: out of order at first; then it refuses a request, and takes all others."""
    answers = [503, 429, 400]
    seen = []
    texts = []

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        seen = self.texts if self.path == "/text" else self.seen
        seen.append(body)
        is_moody = seen is self.seen and len(seen) <= len(self.answers)
        self.send_response(self.answers[len(seen) - 1] if is_moody else 204)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def samples(page):
    """What names each series."""
    return [line.rsplit(" ", 1)[0] for line in page.decode().splitlines() if line[0] != "#"]


def check_pages(stage):
    url = f"http://127.0.0.1:{stage.port}/metrics"
    headers, text = get(url)
    claim(headers["Content-Type"].startswith("text/plain; version=0.0.4"), headers["Content-Type"])
    headers, opened = get(url, Accept="application/openmetrics-text")
    claim(headers["Content-Type"].startswith("application/openmetrics-text; version=1.0.0"),
          headers["Content-Type"])
    claim(samples(text) == samples(opened), "the formats differ in their series")
    stage.play(*[f"process {role} 1 " for role in ("checker", "quorum", "actor")])
    headers, packed = get(url, **{"Accept-Encoding": "gzip"})
    claim(headers["Content-Encoding"] == "gzip", "the page came as it is")
    packed = gzip.decompress(packed)
    lint = subprocess.run(["promtool", "check", "metrics"], input=packed, capture_output=True,
                          check=False)
    claim(lint.returncode == 0 and not lint.stdout + lint.stderr, lint.stderr.decode())


def check_discovery(stage):
    url = f"http://127.0.0.1:{stage.port}/api/v1/prometheus/sd"
    targets = json.loads(get(url + "?role=service&port=9100")[1])
    roles = {(t["labels"]["service"], t["labels"]["node"]): t["labels"]["role"] for t in targets}
    claim(roles[("web", "n1")] == "active" and roles[("web", "n2")] == "standby", str(roles))
    claim(all(target["targets"][0].endswith(":9100") for target in targets), str(targets))
    path = os.path.join(os.path.dirname(stage.socket), "sd.json")
    subprocess.run(["./ephorctl", "--socket", stage.socket, "prometheus-sd", "9100", "--out", path],
                   check=True)
    with open(path, encoding="utf-8") as file:
        claim(len(json.load(file)) == len(targets), "file_sd says something else")


def check_prometheus(stage):
    """Scraped and received: the same, but for the labels of the target."""
    prometheus = stage.prometheus
    state = 'ephor_service_state_code{service="web",job="%s"} == 0'
    (labels, _), *_ = wait_for("scraped", lambda: prometheus.ask(state % "ephor"))
    claim(labels["instance"] == "ctl1" and labels["cluster"], str(labels))
    (labels, _), *_ = wait_for("received", lambda: prometheus.ask(state % "stage"))
    claim(labels["instance"] == "ctl1", str(labels))
    count = 'count by (__name__) ({job="%s",__name__=~"ephor_(check|member|vip|perfdata)_.*"})'
    wait_for("the same series", lambda: [] != sorted(prometheus.ask(count % "ephor"), key=str) ==
             sorted(prometheus.ask(count % "stage"), key=str))
    ended = 'ephor_diagnosis{job="stage",object="web"}'
    stage.play("work off", "opinion web/n1/http 2 gone")
    wait_for("a series that begins", lambda: prometheus.ask(ended))
    stage.play("opinion web/n1/http 0 fine", "work on")
    wait_for("a series that ends at once", lambda: not prometheus.ask(ended))


def check_receiver(_):
    wait_for("tried until it is taken", lambda: len(Receiver.seen) > 4)
    bodies = Receiver.seen
    claim(bodies[0] == bodies[1] == bodies[2], "what may help was not tried again")
    claim(bodies[3] != bodies[2], "what was refused was tried again")
    claim(b'\nephor_service_state_code{service="web"} ' in Receiver.texts[-1], "no text came")


def check_gateway(stage):
    def pushed():
        try:
            return get(stage.gateway + "/metrics")[1]
        except (urllib.error.URLError, ConnectionError):
            return b""
    wait_for("pushed", lambda: b'ephor_service_state_code{cluster="stage",instance="ctl1"' in pushed())
    state = 'ephor_service_state_code{job="stage"}'
    wait_for("series that were received", lambda: stage.prometheus.ask(state))
    stage.stop()
    wait_for("received series that end with their controller", lambda: not stage.prometheus.ask(state))
    wait_for("the Pushgateway forgets", lambda: b"ephor_service" not in pushed())


def run(stage):
    stage.start()
    prometheus = stage.prometheus = Prometheus(stage)
    gateway = stage.gateway = f"http://127.0.0.1:{free_port()}"
    stage.spawn("prometheus-pushgateway", "--log.level=error", "--web.listen-address", gateway.removeprefix("http://"))
    receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    stage.play("work on", *[f"reach {node} 1 " for node in ("n1", "n2", "n3")],
               *[f"opinion {check} 0 fine" for check in
                 ("web/n1/http", "web/n2/http", "batch/n2/<b>queue</b>", "batch/n3/<b>queue</b>",
                  "node/n1/ping", "vip/web-ip/answers")],
               "result web/n1/http 0 fine",
               f"push central {REMOTE_WRITE} {prometheus.url}/api/v1/write",
               f"push moody {REMOTE_WRITE} http://127.0.0.1:{receiver.server_port}/",
               f"push text {TEXT} http://127.0.0.1:{receiver.server_port}/text",
               f"push gateway {GATEWAY} {gateway}")
    stage.catch_up()
    run_cases([check_pages, check_discovery, check_prometheus, check_receiver, check_gateway], stage)


if __name__ == "__main__":
    needs.require("prometheus", "prometheus-pushgateway", "promtool")
    with Stage() as shared:
        run(shared)

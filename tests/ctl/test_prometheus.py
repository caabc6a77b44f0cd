#!/usr/bin/env python3
"""Metrics as others take them: Prometheus finds the status process of a stage, scrapes it and receives
its remote write; a Pushgateway gets the page and is told to forget it. Run from the build directory."""
import gzip
import http.server
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from outcome import Late  # noqa: E402
from ports import free_port  # noqa: E402

WAIT_S = 60
GATEWAY, TEXT, REMOTE_WRITE = range(3)
CONFIG = """
global: {scrape_interval: 200ms, scrape_timeout: 200ms}
scrape_configs:
  - job_name: ephor
    http_sd_configs: [{url: "http://127.0.0.1:%d/api/v1/prometheus/sd", refresh_interval: 1s}]
"""


def claim(is_true, text):
    if not is_true:
        raise AssertionError(text)


def wait_for(what, test):
    """What test returns, once that is something."""
    end = time.monotonic() + WAIT_S
    while time.monotonic() < end:
        found = test()
        if found:
            return found
        time.sleep(0.05)
    raise Late(f"not within {WAIT_S} s: {what}")


def get(url, **headers):
    request = urllib.request.Request(url, headers=headers)
    with urllib.request.urlopen(request, timeout=10) as answer:
        return answer.headers, answer.read()


class Stage:
    def __init__(self, folder):
        self.socket = os.path.join(folder, "ctl.sock")
        self.process = subprocess.Popen(["./stage", self.socket], text=True, bufsize=1,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.port = int(self.process.stdout.readline().split()[0])

    def play(self, *commands):
        for command in commands:
            self.process.stdin.write(command + "\n")
            claim(self.process.stdout.readline() == "done\n", command)

    def end(self):
        self.process.stdin.close()
        claim(self.process.wait(WAIT_S) == 0, "the status process did not end well")


class Prometheus:
    def __init__(self, folder, stage):
        config = os.path.join(folder, "prometheus.yml")
        with open(config, "w", encoding="utf-8") as file:
            file.write(CONFIG % stage.port)
        self.url = f"http://127.0.0.1:{free_port()}"
        self.process = subprocess.Popen(
            ["prometheus", "--config.file", config, "--web.enable-remote-write-receiver",
             "--storage.tsdb.path", os.path.join(folder, "data"), "--log.level=error",
             "--scrape.discovery-reload-interval=100ms",
             "--web.listen-address", self.url.removeprefix("http://")])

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


def check_prometheus(stage, prometheus):
    """Scraped and received: the same, but for the labels of the target."""
    state = 'ephor_service_state_code{service="web",job="%s"} == 0'
    (labels, _), *_ = wait_for("scraped", lambda: prometheus.ask(state % "ephor"))
    claim(labels["instance"] == "ctl1" and labels["cluster"], str(labels))
    (labels, _), *_ = wait_for("received", lambda: prometheus.ask(state % "stage"))
    claim(labels["instance"] == "ctl1", str(labels))
    count = 'count by (__name__) ({job="%s",__name__=~"ephor_(check|member|vip|perfdata)_.*"})'
    claim(sorted(prometheus.ask(count % "ephor"), key=str) ==
          sorted(prometheus.ask(count % "stage"), key=str), "not the same series")
    ended = 'ephor_diagnosis{job="stage",object="web"}'
    stage.play("work off", "opinion web/n1/http 2 gone")
    wait_for("a series that begins", lambda: prometheus.ask(ended))
    stage.play("opinion web/n1/http 0 fine", "work on")
    wait_for("a series that ends at once", lambda: not prometheus.ask(ended))


def check_receiver():
    wait_for("tried until it is taken", lambda: len(Receiver.seen) > 4)
    bodies = Receiver.seen
    claim(bodies[0] == bodies[1] == bodies[2], "what may help was not tried again")
    claim(bodies[3] != bodies[2], "what was refused was tried again")
    claim(b'\nephor_service_state_code{service="web"} ' in Receiver.texts[-1], "no text came")


def check_gateway(url):
    def pushed():
        try:
            return get(url + "/metrics")[1]
        except (urllib.error.URLError, ConnectionError):
            return b""
    wait_for("pushed", lambda: b'ephor_service_state_code{cluster="stage",instance="ctl1"' in pushed())
    return pushed


def run(folder, started):
    stage = Stage(folder)
    started.append(stage.process)
    prometheus = Prometheus(folder, stage)
    started.append(prometheus.process)
    gateway = f"http://127.0.0.1:{free_port()}"
    started.append(subprocess.Popen(["prometheus-pushgateway", "--log.level=error",
                                     "--web.listen-address", gateway.removeprefix("http://")]))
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
    check_pages(stage)
    check_discovery(stage)
    check_prometheus(stage, prometheus)
    check_receiver()
    pushed = check_gateway(gateway)
    state = 'ephor_service_state_code{job="stage"}'
    wait_for("series that were received", lambda: prometheus.ask(state))
    stage.end()
    wait_for("received series that end with their controller", lambda: not prometheus.ask(state))
    claim(b"ephor_service" not in pushed(), "the Pushgateway was not told to forget")


def main():
    needs.require("prometheus", "prometheus-pushgateway", "promtool")
    started = []
    with tempfile.TemporaryDirectory() as folder:
        try:
            run(folder, started)
        finally:
            for process in started:
                process.kill()
                process.wait()
    print("metrics are scraped, received and pushed")
    return 0


if __name__ == "__main__":
    sys.exit(main())

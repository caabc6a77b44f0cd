"""Prometheus and Alertmanager beside a real cluster: what dashboards and rules ask has an answer."""
import json
import os
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

from lab import TOP, claim, free_port, wait_for
from scenario import scenario

sys.path.insert(0, os.path.join(TOP, "tests/views"))
from expressions import RULES, dashboards, expressions_of, fill  # noqa: E402

# What is rightly empty when a service has moved and all is well otherwise.
EMPTY = {
    ("ephor-checks.json", "Not in time"),
    ("ephor-controllers.json", "Restarted processes"),
    ("ephor-overview.json", "Nodes that were not ok"),
}
FILLED = {"__rate_interval": "5s", "__interval": "1s", "__range": "1m", "cluster": "lab"}


class Server:
    """Prometheus or Alertmanager on the host's loopback interface."""

    def __init__(self, lab, name, *options):
        self.port = free_port()
        self.log_path = lab.path(f"{name}.log")
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                [name, f"--web.listen-address=127.0.0.1:{self.port}", *options], cwd=lab.dir,
                stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def get(self, path, **asked):
        """The answer's JSON; None: it does not answer (yet)."""
        url = f"http://127.0.0.1:{self.port}{path}?{urllib.parse.urlencode(asked)}"
        try:
            with urllib.request.urlopen(url, timeout=5) as answer:
                return json.loads(answer.read())
        except urllib.error.HTTPError as e:
            text = e.read()
            return json.loads(text) if text.startswith(b"{") else None
        except OSError:
            return None

    def kill(self):
        self.process.kill()
        self.process.wait()


def watch(lab):
    """Both, with the rules as they are shipped."""
    alertmanager = Server(lab, "prometheus-alertmanager", "--cluster.listen-address=",
                          f"--config.file={TOP}/etc/prometheus/alertmanager.yml",
                          f"--storage.path={lab.path('alertmanager')}")
    lab.tools["alertmanager"] = alertmanager
    with open(lab.path("prometheus.yml"), "w", encoding="utf-8") as f:
        json.dump({  # JSON is YAML, too
            "global": {"scrape_interval": "500ms", "scrape_timeout": "500ms", "evaluation_interval": "500ms"},
            "rule_files": RULES,
            "scrape_configs": [{"job_name": "ephor", "static_configs": [{
                "labels": {"cluster": "lab"},
                "targets": [f"127.0.0.1:{c.port}" for c in lab.cluster.running()]}]}],
            "alerting": {"alertmanagers": [{"static_configs": [{
                "targets": [f"127.0.0.1:{alertmanager.port}"]}]}]}}, f)
    prometheus = Server(lab, "prometheus", f"--config.file={lab.path('prometheus.yml')}",
                        f"--storage.tsdb.path={lab.path('prometheus')}")
    lab.tools["prometheus"] = prometheus
    return prometheus, alertmanager


def ask(prometheus, expression, begin):
    """How many series there are between `begin` and now."""
    now = time.time()
    answer = prometheus.get("/api/v1/query_range", query=fill(expression, **FILLED), start=begin, end=now,
                            step="500ms")
    claim(answer is None or answer["status"] == "success", f"{expression}: {answer}")
    return 0 if answer is None else len(answer["data"]["result"])


@scenario(controllers=3, seconds=20, needs=("prometheus", "prometheus-alertmanager"))
def dashboards_and_alerts_show_a_failover(lab):
    prometheus, alertmanager = watch(lab)
    begin = time.time()
    wait_for("Prometheus has figures of all controllers", lambda: ask(
        prometheus, 'ephor_raft_has_leader{cluster="$cluster"} == 1', begin) == 3)
    lab.lab("break-service", 1)
    lab.cluster.service_is("n2")
    asked = {(name, title): expression for name, board in dashboards()
             for title, expression in expressions_of(board)}

    def unanswered():
        for key in [key for key, expression in asked.items() if ask(prometheus, expression, begin) > 0]:
            del asked[key]
        return asked.keys() - EMPTY
    wait_for(lambda: f"data for {sorted(asked.keys() - EMPTY)}", lambda: not unanswered())
    for group in prometheus.get("/api/v1/rules")["data"]["groups"]:
        for rule in group["rules"]:
            claim(rule["health"] == "ok", f"{rule['name']}: {rule.get('lastError')}")
    wait_for("Alertmanager has heard of the move", lambda: [
        alert for alert in alertmanager.get("/api/v2/alerts") or []
        if alert["labels"]["alertname"] == "EphorFailover" and alert["labels"]["service"] == "web"])

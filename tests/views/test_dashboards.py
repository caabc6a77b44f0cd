#!/usr/bin/env python3
"""The dashboards for Grafana, without Grafana: they are what their generator writes, panels do not
overlap, every link leads somewhere, every question is one that Prometheus understands, about metrics and
labels that Ephor has. tests/lab/dashboards.py asks a real Prometheus. Skipped without promtool."""
import itertools
import json
import os
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import claim, run_cases  # noqa: E402
from expressions import DASHBOARDS, TOP, dashboards, expressions_of, fill, rules  # noqa: E402

WIDTH, UID_MAX = 24, 40
KINDS = {"row", "stat", "state-timeline", "table", "timeseries"}
UNITS = {"short", "s", "bytes", "percentunit", "dateTimeFromNow", "dtdurations"}
DATASOURCE = {"type": "prometheus", "uid": "${datasource}"}
BUILT_IN = {"__all", "__rate_interval", "__interval", "__range", "__url_time_range", "__field", "__value"}
ADDED = {"cluster", "instance", "job", "le", "alertname", "alertstate"}  # by Prometheus
FOREIGN = {"ALERTS": set(), "up": set()}


def check_generated():
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([sys.executable, os.path.join(TOP, "etc/grafana/make_dashboards.py"), folder],
                       check=True)
        for name in sorted(set(os.listdir(folder)) | set(os.listdir(DASHBOARDS))):
            texts = []
            for path in (os.path.join(folder, name), os.path.join(DASHBOARDS, name)):
                with open(path, encoding="utf-8") as f:
                    texts.append(f.read())
            claim(texts[0] == texts[1], f"{name}: etc/grafana/make_dashboards.py writes something else: run it")


def overlap(a, b):
    return a["x"] < b["x"] + b["w"] and b["x"] < a["x"] + a["w"] and \
        a["y"] < b["y"] + b["h"] and b["y"] < a["y"] + a["h"]


def check_panel(where, panel):
    at = panel["gridPos"]
    claim(panel["type"] in KINDS, f"{where}: type {panel['type']}")
    claim(at["x"] >= 0 and at["x"] + at["w"] <= WIDTH and at["h"] > 0, f"{where}: does not fit: {at}")
    if panel["type"] == "row":
        return
    claim(panel["description"], f"{where}: no description")
    refs = [target["refId"] for target in panel["targets"]]
    claim(refs and len(set(refs)) == len(refs), f"{where}: refIds {refs}")
    units = re.findall(r'"unit": "(\w*)"|"id": "unit", "value": "(\w*)"', json.dumps(panel["fieldConfig"]))
    claim({a or b for a, b in units} <= UNITS, f"{where}: units {units}")


def check_dashboard(name, board, uids):
    panels = board["panels"]
    text = json.dumps(board)
    claim(board["id"] is None and 0 < len(board["uid"]) <= UID_MAX, f"{name}: id and uid")
    claim(len({p["id"] for p in panels}) == len(panels), f"{name}: the same id twice")
    for panel in panels:
        check_panel(f"{name}: {panel['title']}", panel)
    for a, b in itertools.combinations(panels, 2):
        claim(not overlap(a["gridPos"], b["gridPos"]), f"{name}: {a['title']} and {b['title']} overlap")
    for asks in panels + [t for p in panels for t in p.get("targets", [])] + board["annotations"]["list"]:
        claim(asks.get("type") == "row" or asks["datasource"] == DATASOURCE,
              f"{name}: {asks}: not the data source that one chooses")
    known = BUILT_IN | {v["name"] for v in board["templating"]["list"]}
    used = set(re.findall(r"\$\{?(\w+)", text))
    claim(used <= known, f"{name}: no variables {used - known}")
    links = set(re.findall(r'"/d/([\w-]+)\?', text))
    claim(links <= uids, f"{name}: links to {links - uids}, which are no dashboards")


def families():
    """Metric: labels, as the table of metrics says."""
    with open(os.path.join(TOP, "orchestrator/status/metrics/metrics_families.h"), encoding="utf-8") as f:
        text = f.read()
    known = dict(FOREIGN)
    for name, kind, labels in re.findall(r'^X\((\w+), (\w+), "([\w ]*)"', text, re.MULTILINE):
        for suffix in ("", "_bucket", "_sum", "_count") if kind == "HISTOGRAM" else ("",):
            known[name + suffix] = set(labels.split())
    return known


def check_names(where, expression, known):
    """Metrics are words that are neither functions nor labels; labels are told in braces."""
    for name, labels in re.findall(r"\b((?:ephor|process)_\w+|ALERTS|up)\b(?:{(.*?)})?", expression):
        claim(name in known, f"{where}: no metric {name}")
        asked = set(re.findall(r"(\w+) *[=!]", re.sub(r'"[^"]*"', "", labels)))
        if name in known and known[name]:
            unknown = asked - known[name] - ADDED
            claim(not unknown, f"{where}: {name} has no labels {unknown}")


def check_syntax(asked):
    made = {"groups": [{"name": "dashboards", "rules": [
        {"record": f"dashboard:expression:{i}", "expr": fill(expression)}
        for i, (_, expression) in enumerate(asked)]}]}
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as f:
        json.dump(made, f)  # JSON is YAML, too
        f.flush()
        done = subprocess.run(["promtool", "check", "rules", f.name], capture_output=True, text=True,
                              check=False)
    claim(done.returncode == 0, f"promtool: {done.stdout}{done.stderr}")


def check_contents():
    boards = list(dashboards())
    uids = {board["uid"] for _, board in boards}
    claim(len(boards) == len(uids) == 5, f"{len(boards)} dashboards with {len(uids)} uids")
    known = families()
    asked = [(f"{name}: {title}", expression) for name, board in boards
             for title, expression in expressions_of(board)]
    for name, board in boards:
        check_dashboard(name, board, uids)
    for where, expression in asked + list(rules()):
        check_names(where, expression, known)
    check_syntax(asked)


if __name__ == "__main__":
    needs.require("promtool")
    run_cases([check_generated, check_contents])

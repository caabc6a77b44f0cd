#!/usr/bin/env python3
"""The API for people's programs, from outside: tokens, https, HAProxy's agent-check, badges, and
doc/openapi.yaml against what is answered. One ephord, one service that a file breaks. Run from the
build directory."""
import base64
import http.client
import json
import os
import re
import socket
import ssl
import subprocess
import sys
import urllib.parse
import warnings
import xml.dom.minidom

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import HANG_S, Daemon, claim, free_port, run_cases, wait_for  # noqa: E402
from route_list import list_routes  # noqa: E402

needs.require("jsonschema", "yaml", "openssl")
import jsonschema  # noqa: E402
import yaml  # noqa: E402


class Api(Daemon):
    def __init__(self):
        super().__init__()
        self.agent, self.proxy = free_port(), free_port()
        self.write("n1", "echo fine")
        self.write("n2", "echo fine")
        self.write("tokens", "me noise 00\n")
        self.tokens = {role: self.make_token(role) for role in ("read", "operate", "admin")}

    def make_token(self, role):
        made = self.attempt("token", "new", f"my-{role}", "--role", role, "--days", "3", "--out", self.path("tokens"))
        claim(made.returncode == 0, made.stderr)
        return made.stdout.strip()

    def write_policy(self, http=""):
        http += f' agent_check = [ "127.0.0.1:{self.agent}" ]; tokens_file = "{self.work}/tokens";'
        self.configure(name="api", http=http, text=f"""
            roll : {{ commands = [ "true" ]; }};
            nodes : {{ n1 : {{ address = "127.0.0.1"; transport = "local"; }};
                      n2 : {{ address = "127.0.0.1"; transport = "none"; }}; }};
            checks : {{ http : {{ command = [ "/bin/sh", "{self.work}/$NODE$" ]; interval = "100ms";
                                  fall = 1; rise = 1; }}; }};
            services : {{
                web : {{ members = ( {{ node = "n1"; }} ); checks = [ "http" ]; }};
                pool : {{ members = ( {{ node = "n1"; capacity = 3; }}, {{ node = "n2"; capacity = 4; }} ); checks = [ "http" ];
                         active = "all"; mode = "observe"; }}; }};""")

    def post(self, path, body=None, **headers):
        return self.request(path, body, "POST", **headers)

    def is_up(self):
        return self.request("/service/web").status == 200

    def bearer(self, role):
        return {"Authorization": f"Bearer {self.tokens[role]}"}


# ---------------------------------------------------------------- tokens

def refused(answer, status, code):
    claim(answer[0] == status and json.loads(answer[2])["error"]["code"] == code, f"not {status} {code}: {answer}")


def tokens_say_who_may(daemon):
    def pause(headers):
        return daemon.post("/api/v1/pause", '{"reason":"deploying"}', **headers)

    refused(pause({}), 401, "no_token")
    refused(pause({"Authorization": "Bearer ephor_none"}), 401, "wrong_token")
    refused(pause({"Authorization": "Bearer " + "x" * 4000}), 401, "wrong_token")
    refused(pause({"Authorization": "Basic ???"}), 401, "wrong_token")
    refused(pause(daemon.bearer("read")), 403, "not_allowed")
    refused(pause({**daemon.bearer("operate"), "Sec_Fetch_Site": "cross-site"}), 403, "other_origin")
    refused(pause({**daemon.bearer("operate"), "Origin": "https://evil.test"}), 403, "other_origin")
    claim(pause(daemon.bearer("operate"))[0] == 200, "an operator may not pause")
    claim("my-operate via api" in daemon.request("/api/v1/status")[2], "the status does not say who paused it")
    claim(daemon.post("/api/v1/resume", **daemon.bearer("admin"))[0] == 200, "an admin may not resume")
    rollback = '{"replaces":"","number":77}'
    refused(daemon.post("/api/v1/config/rollback", rollback, **daemon.bearer("operate")), 403, "not_allowed")
    refused(daemon.post("/api/v1/config/rollback", rollback, **daemon.bearer("admin")), 409, "refused")
    claim(429 in [pause({"Authorization": f"Bearer {n}"})[0] for n in range(12)], "guesses are not limited")
    claim(pause(daemon.bearer("operate"))[0] == 200, "others who guess keep an operator out")
    daemon.post("/api/v1/resume", **daemon.bearer("operate"))


def forms_are_taken_from_pages_of_here(daemon):
    def ask(form, role="operate", **headers):
        password = base64.b64encode(f"me:{daemon.tokens[role]}".encode()).decode()
        return daemon.post("/act", form, Authorization=f"Basic {password}", **headers)

    here = {"Origin": f"http://127.0.0.1:{daemon.port}"}
    for begin, why in (("2020-12-24T22:00", "is in the past"), ("2099-02-30T22:00", "a date with a time")):
        answer = ask(f"what=downtime&object=n1&for=2h&from={begin}", "operate", **here)
        claim(answer[0] == 400 and why in answer[2], f"a downtime from {begin}: {answer}")
    downtime = "what=downtime&object=n1&reason=a+%26+b&for=2h"
    refused(ask(downtime), 403, "other_origin")  # a browser always says where from, and this is for browsers
    for headers in ({"Sec_Fetch_Site": "same-site"}, {"Origin": "http://127.0.0.1:1"}, {"Origin": "null"}):
        refused(ask(downtime, **headers), 403, "other_origin")
    refused(ask(downtime, "read", **here), 401, "not_allowed")
    refused(daemon.post("/act", downtime, **here), 401, "no_token")
    password = base64.b64encode(f"me:{daemon.tokens['admin']}".encode()).decode()
    claim(daemon.post("/api/v1/resume", **here, Authorization=f"Basic {password}")[0] in (401, 429),
          "what a browser adds by itself is taken by the API")
    for form in ("", "what=fence", "what=downtime&for=long", "what=downtime&from=now&for=1h", "&=&%&=%zz&what=",
                 f"what=downtime&for=1h&reason={'x' * 5000}", "what=downtime&object=%00%ff&for=1h&on=2"):
        refused(ask(form, **here), 400, "bad_request")
    refused(ask("what=downtime&for=1h&object=none", **here), 409, "refused")
    for back, shown in (("/silence/n1", "/silence/n1"), ("//evil.test", "/"), ("https://evil.test", "/"), ("/a%0d%0ab", "/")):
        status, headers, _ = ask(f"{downtime}&back={back}", **here)
        claim(status == 303 and headers["Location"] == shown, f"{back} leads to {headers['Location']}")
    claim("in downtime by my-operate via page" in daemon.request("/silence/n1")[2], "the page does not tell of it")
    claim(ask("what=downtime&object=n1&on=0", **here)[0] == 303, "it does not end")


def bad_lines_cost_only_themselves(daemon):
    claim(re.search(r"tokens:1: 'noise' is not a role", daemon.log()), "the bad line is not told at the start")
    with open(daemon.path("tokens"), encoding="utf-8") as f:
        lines = f.read().replace("my-read read", "my-read write")
    daemon.write("tokens", lines)
    daemon.reload()
    wait_for("the new bad line is told", lambda: "tokens:2: 'write' is not a role" in daemon.log())
    wait_for("it does not hold any more", lambda: daemon.request("/api/v1/simulate?down=n1", **daemon.bearer("read"))[0] != 200)
    claim(daemon.request("/api/v1/simulate?down=n1", **daemon.bearer("operate"))[0] == 200, "others have lost theirs")
    daemon.write("tokens", lines.replace("my-read write", "my-read read"))


# ---------------------------------------------------------------- https

def make_certificate(daemon, name):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-keyout", daemon.path("http.key"), "-out", daemon.path("http.crt"), "-days", "30", "-subj",
                    f"/CN={name}", "-addext", "subjectAltName=DNS:localhost"], capture_output=True, check=True)


def served_name(daemon):
    """Whom the certificate names that is shown now."""
    context = ssl.create_default_context(cafile=daemon.path("http.crt"))
    with socket.create_connection(("127.0.0.1", daemon.port), HANG_S) as plain:
        try:
            with context.wrap_socket(plain, server_hostname="localhost") as tls:
                return dict(pair[0] for pair in tls.getpeercert()["subject"])["commonName"]
        except ssl.SSLError:
            return "somebody else"


def https_is_renewed_without_a_gap(daemon):
    daemon.stop()
    make_certificate(daemon, "first")
    daemon.write_policy(f'read = "token"; tls_cert = "{daemon.work}/http.crt"; tls_key = "{daemon.work}/http.key";')
    daemon.start()
    daemon.tls = ssl.create_default_context(cafile=daemon.path("http.crt"))
    wait_for("https answers", lambda: daemon.request("/healthz").status == 200)
    old = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    old.check_hostname, old.verify_mode = False, ssl.CERT_NONE
    old.set_ciphers("ALL:@SECLEVEL=0")
    old.minimum_version, old.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
    with socket.create_connection(("127.0.0.1", daemon.port), HANG_S) as plain:
        try:
            old.wrap_socket(plain)
            claim(False, "TLS 1.1 is spoken")
        except (ssl.SSLError, ConnectionError):
            pass
    claim(daemon.request("/healthz")[0] == 200, "no health without a token")
    refused(daemon.request("/api/v1/status"), 401, "no_token")
    claim("Basic" in daemon.request("/")[1]["WWW-Authenticate"], "a browser is not asked for a password")
    wait_for("with a token all is read", lambda: daemon.request("/api/v1/status", **daemon.bearer("read"))[0] == 200)
    kept = http.client.HTTPSConnection("localhost", daemon.port, timeout=HANG_S, context=daemon.tls)
    kept.request("GET", "/healthz")
    kept.getresponse().read()
    daemon.write("http.crt", "rubbish")
    daemon.reload()
    wait_for("a bad certificate is told", lambda: "http.tls_cert: the certificate cannot be read" in daemon.log())
    claim(daemon.request("/healthz")[0] == 200, "a bad certificate ends https")
    make_certificate(daemon, "second")
    daemon.reload()
    wait_for("the new certificate is shown", lambda: served_name(daemon) == "second")
    kept.request("GET", "/healthz")  # on the connection from before
    claim(kept.getresponse().read() == b"ok\n", "who was connected is cut off")
    kept.close()


# ---------------------------------------------------------------- HAProxy

def haproxy_state(daemon, service="web", backend="all", path="haproxy.sock", field="status"):
    """Operational and administrative state, as HAProxy's own page has them."""
    with socket.socket(socket.AF_UNIX) as s:
        if s.connect_ex(daemon.path(path)) != 0:
            return ""
        s.sendall(b"show stat\n")
        text = b"".join(iter(lambda: s.recv(65536), b"")).decode()
    names, *rows = [line.split(",") for line in text.strip().split("\n")]
    for row in rows:
        if row[:2] == [backend, service]:
            return row[names.index(field)]
    return ""


def haproxy_follows(daemon):
    if not needs.have("haproxy"):
        return
    daemon.write("haproxy.cfg", f"""
global
    stats socket {daemon.path("haproxy.sock")} level admin
defaults
    mode tcp
    timeout connect 2s
    timeout client 2s
    timeout server 2s
    default-server weight 100 check inter 100ms agent-check agent-addr 127.0.0.1 agent-port {daemon.agent} agent-inter 100ms
listen all
    bind 127.0.0.1:{daemon.proxy}
    server web 127.0.0.1:{daemon.port} agent-send "web/n1\\n"
    server pool 127.0.0.1:{daemon.port} agent-send "pool/n1\\n"
""")
    haproxy = daemon.spawn("haproxy", "-db", "-f", daemon.path("haproxy.cfg"))
    try:
        wait_for("HAProxy has it up", lambda: haproxy_state(daemon) == "UP")
        daemon.ctl("maintenance", "n1", "--yes")
        wait_for("HAProxy drains it", lambda: haproxy_state(daemon, "pool", field="weight") == "0")
        claim(haproxy_state(daemon) == "UP", "the only member was taken away for maintenance")
        daemon.ctl("maintenance", "n1", "--off")
        wait_for("HAProxy has it back", lambda: haproxy_state(daemon, "pool", field="weight") == "75")
        daemon.write("n1", "exit 2")
        wait_for("HAProxy has it down", lambda: haproxy_state(daemon).startswith("DOWN"))
        claim(daemon.request("/service/web/member/n1")[0] == 503, "a broken member is said to be up")
        daemon.write("n1", "echo fine")
        wait_for("HAProxy has it up again", lambda: haproxy_state(daemon) == "UP")
    finally:
        haproxy.terminate()
        haproxy.wait()


def examples_of_the_manual(daemon):
    """All blocks of doc/api.md with a configuration of HAProxy, with the addresses of this test."""
    with open(f"{SOURCE}/doc/api.md", encoding="utf-8") as f:
        blocks = re.findall(r"(?m)^    (?:backend|listen) .*\n(?:(?:    .*)?\n)*", f.read())
    text = re.sub(r"(?m)^    ", "", "\n".join(blocks))
    claim("httpchk" in text and "agent-send" in text, "doc/api.md has no examples for HAProxy")
    text = re.sub(r"10\.0\.2\.1\d:80\b", f"127.0.0.1:{daemon.port}", text)
    text = re.sub(r"10\.0\.2\.\d:7481\b", f"127.0.0.1:{daemon.agent}", text)
    text = text.replace("port 7480", f"port {daemon.port}").replace("7482", str(daemon.agents))
    names = iter(("by_http", "by_agent"))
    return re.sub(r"(?m)^backend web$", lambda _: f"backend {next(names)}", text)


def documented_examples_work(daemon):
    if not needs.have("haproxy"):
        return
    daemon.agents = free_port()
    daemon.write("manual.cfg", f"""
global
    stats socket {daemon.path("manual.sock")} level admin
defaults
    mode http
    timeout connect 2s
    timeout client 2s
    timeout server 2s
{examples_of_the_manual(daemon)}""")
    haproxy = daemon.spawn("haproxy", "-db", "-f", daemon.path("manual.cfg"))

    def state(backend, server, field="status"):
        return haproxy_state(daemon, server, backend, "manual.sock", field)
    try:
        wait_for("option httpchk finds it up", lambda: "L7OK" in state("by_http", "n1", "check_status"))
        claim(state("by_http", "n1") == "UP", "option httpchk takes the backend down")
        wait_for("the agent has answered", lambda: "L7OK" in state("by_agent", "n1", "agent_status"))
        wait_for("a node without a member is down", lambda: state("by_agent", "n2") != "")
    finally:
        haproxy.terminate()
        haproxy.wait()


def ask_agent(daemon, question):
    with socket.create_connection(("127.0.0.1", daemon.agent), HANG_S) as s:
        s.sendall(question)
        try:
            return s.recv(4096)
        except ConnectionError:
            return b""


def agent_tells_the_share(daemon):
    for question, share in ((b"web/n1\n", b"up 100%"), (b"pool/n1\n", b"up 75%"), (b"pool/n2\n", b"up 100%")):
        wait_for(f"{question} is {share}", lambda q=question, a=share: a in ask_agent(daemon, q))


def agent_takes_anything(daemon):
    for question in (b"\n", b"web\n", b"no/n1\n", b"x" * 5000, b"web/\xff\x00\n", b"\r\n\r\n"):
        answer = ask_agent(daemon, question)
        claim(not answer.startswith(b"up"), f"{question[:20]} is up: {answer}")


# ---------------------------------------------------------------- doc/openapi.yaml

SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")


def is_documented(path, documented):
    """A path of the list that ends in a slash stands for all that begin so."""
    return any(there.startswith(path + "{") if path.endswith("/") else there == path for there in documented)


FOR_BROWSERS = ("/public", "/public/", "/style.css", "/app.js")


def all_paths_are_documented(daemon):
    listed = [(path, way) for _, path, way in list_routes()]
    daemon.api = yaml.safe_load(daemon.request("/api/v1/openapi.yaml")[2])
    documented = daemon.api["paths"]
    missing = [path for path, way in listed
               if way != "PAGE" and path not in FOR_BROWSERS and not is_documented(path, documented)]
    claim(not missing, f"{', '.join(missing)} stands in orchestrator/status/api/route_list.h and not in "
          "doc/openapi.yaml: describe it there (copy a neighbour: parameters with an example, the answer's schema)")
    paths = {path for path, _ in listed}
    gone = [there for there in documented
            if there not in paths and not any(path.endswith("/") and there.startswith(path + "{") for path in paths)]
    claim(not gone, f"{', '.join(gone)} stands in doc/openapi.yaml and not in orchestrator/status/api/route_list.h: "
          "remove it there, or add its line here")
    for path, way in listed:
        for there in documented:
            if there == path or (path.endswith("/") and there.startswith(path + "{")):
                claim(("post" if way == "POST" else "get") in documented[there], f"{there} is asked by {way}")


def resolved(daemon, thing):
    while "$ref" in thing:
        found = daemon.api
        for part in thing["$ref"].split("/")[1:]:
            found = found[part]
        thing = found
    return thing


def claim_fits(daemon, schema, thing, where):
    errors = list(jsonschema.Draft202012Validator({**schema, "components": daemon.api["components"]}).iter_errors(thing))
    claim(not errors, f"{where} is not as doc/openapi.yaml says: " + "; ".join(
        f"{'.'.join(map(str, e.absolute_path))}: {e.message[:200]}" for e in errors[:5]))


def answers_are_as_documented(daemon):
    for path, item in daemon.api["paths"].items():
        if "get" not in item or path == "/events" or item["get"]["tags"] == ["browsers"]:
            continue
        parameters = [resolved(daemon, p) for p in item.get("parameters", []) + item["get"].get("parameters", [])]
        examples = {p["name"]: urllib.parse.quote(str(p["example"]), safe="") for p in parameters if "example" in p}
        query = "&".join(f"{p['name']}={examples[p['name']]}" for p in parameters
                         if p["in"] == "query" and "example" in p)
        url = path.format(**examples) + ("?" + query if query else "")
        role = "admin" if item["get"]["tags"] == ["admin"] else "operate"
        is_binary = path in ("/api/v1/config/policy", "/api/v1/config/files", "/api/v1/config/state")
        status, headers, text = daemon.request(url, **daemon.bearer(role)) if not is_binary else (200, {}, "")
        claim(str(status) == "200", f"{url} gives {status}, in place of what doc/openapi.yaml says: {text[:300]}")
        for kind, content in item["get"]["responses"]["200"].get("content", {}).items():
            if "x-query" in content:
                _, headers, text = daemon.request(f"{url}&{content['x-query']}")
            claim(is_binary or headers["Content-Type"].startswith(kind), f"{url} is {headers.get('Content-Type')}")
            if "schema" in content:
                claim_fits(daemon, content["schema"], json.loads(text), url)


# A request for each path that changes something; most are refused for what they name.
POSTS = {
    "failover": {"service": "web", "node": "none"}, "pause": {"for_ms": 60000}, "resume": {}, "fence": {"node": "none", "done": False},
    "maintenance": {"node": "n2", "on": False}, "acknowledge": {"object": "web"}, "notify/test": {"receiver": "none"},
    "downtime": {"object": "n2", "for_ms": 60000}, "passive": "n1\thttp\t0\tfine\n", "config/apply": {"digest": "x", "replaces": "x"},
    "config/rollback": {"replaces": "x"}, "cluster/add": {"name": "c9", "fingerprint": "00", "address": "127.0.0.1:1"},
    "cluster/remove": {"name": "c9"}, "cluster/promote": {"name": "c9"}, "cluster/transfer": {"name": "c9"},
    "restart": {"service": "web", "node": "none"}, "recheck": {"object": "web"}, "discovery/accept": {"source": "none"},
    "adopt": {"service": "none"}, "hand-back": {"service": "none"},
    "stop": {"service": "none"}, "start": {"service": "none"},
    "announce": {"title": "Outage", "text": "We are looking into it."},
    "command": "[0] SCHEDULE_HOST_CHECK;n1;0\n", "command-error": "",
    "roll/{action}": {}, "cluster/engine": {"name": "etcd"}, "cluster/takeover": {}, "cluster/clear-dropped": {},
    "cluster/tie-breaker": {"gateway": "192.0.2.1"}}


def changes_are_answered_as_documented(daemon):
    done = 0
    for path, item in daemon.api["paths"].items():
        if "post" not in item or item["post"]["tags"] == ["browsers"]:
            continue
        claim(path[8:] in POSTS, f"{path} is not asked: add a request to POSTS")
        body, kinds = POSTS[path[8:]], item["post"]["requestBody"]["content"]
        if isinstance(body, dict):
            claim_fits(daemon, kinds["application/json"]["schema"], body, f"the request to {path}")
            body = json.dumps(body)
        status, _, text = daemon.post(path.format(action="pause"), body, **daemon.bearer("admin"))
        answers = item["post"]["responses"]
        answer = resolved(daemon, answers.get(str(status), answers["default"]))
        claim_fits(daemon, answer["content"]["application/json"]["schema"], json.loads(text), f"{status} of {path}")
        done += status == 200
    claim(done >= 4, f"only {done} were done")


def browsers_are_answered_as_documented(daemon):
    for path, item in daemon.api["paths"].items():
        for method in {"get", "post"} & set(item):
            if item[method]["tags"] == ["browsers"]:
                status = daemon.request(path, None, method.upper(), Sec_Fetch_Site="same-origin").status
                claim(str(status) in item[method]["responses"], f"{path} gives {status}")


def rolls_need_an_admin(daemon):
    def ask(action, role, **body):
        return daemon.post(f"/api/v1/roll/{action}", json.dumps(body), **daemon.bearer(role))

    refused(ask("start", "operate", command="true"), 403, "not_allowed")
    refused(ask("cancel", "operate"), 409, "refused")
    refused(ask("again", "admin"), 404, "not_found")
    for bad in ({"command": "a\nb"}, {"nodes": ["n9"]}, {"hours": ["often"]}, {"parallel": 0}, {"except": ["n1"]}, {"x": 1}):
        refused(ask("start", "admin", **{"command": "true", **bad}), 400, "bad_request")
    wait_for("a preview", lambda: ask("preview", "admin", command="true")[0] == 200)
    preview = json.loads(ask("preview", "admin", command="true")[2])
    claim_fits(daemon, daemon.api["components"]["schemas"]["RollPreview"], preview, "the preview")
    claim(preview["nodes"][0]["refusal"] and "web" in preview["nodes"][0]["outages"], f"{preview}")
    refused(ask("start", "admin", command="true"), 409, "refused")


def events_are_as_documented(daemon):
    events = daemon.api["paths"]["/events"]["get"]["responses"]["200"]["x-events"]
    with socket.create_connection(("127.0.0.1", daemon.port), HANG_S) as s:
        s.sendall(b"GET /events?topic=journal HTTP/1.0\r\nHost: localhost\r\nLast-Event-ID: 1-1\r\n\r\n")
        stream = s.makefile(encoding="utf-8")
        seen, name = set(), ""
        while seen != {"hello", "journal"}:
            line = stream.readline()
            claim(line, "the stream has ended")
            if line.startswith("event: "):
                name = line[7:].strip()
            elif line.startswith("data: "):
                claim_fits(daemon, events[name], json.loads(line[6:]), f"the event {name}")
                seen.add(name)


def badges_are_pictures(daemon):
    for path in ("web.svg", "web/uptime/24h.svg"):
        status, headers, text = daemon.request("/badge/service/" + path)
        picture = xml.dom.minidom.parseString(text).documentElement
        claim(status == 200 and headers["Content-Type"] == "image/svg+xml" and picture.getAttribute("role") == "img",
              f"{path}: {text}")
        claim(picture.getElementsByTagName("title")[0].firstChild.data.startswith("web"), f"{path} has no title")
    claim(json.loads(daemon.request("/badge/service/web.json")[2])["message"] == "up", "the badge does not say up")
    for path in ("web", "web.png", "web/uptime/1y.svg", "<b>.svg", "web/x.svg", ".svg", "a" * 200 + ".svg"):
        refused(daemon.request("/badge/service/" + urllib.parse.quote(path)), 404, "not_found")


# ---------------------------------------------------------------- programs that ask again

def who_knows_it_is_told_so(daemon):
    def ask(path):
        _, headers, _ = daemon.request(path)
        return daemon.request(path, If_None_Match=headers["ETag"])[0]

    for path in ("/api/v1/services/web", "/api/v1/incidents"):  # a tag may end between the two questions
        wait_for(f"what is as before is told as such by {path}", lambda: ask(path) == 304)
    _, headers, _ = daemon.request("/api/v1/status")
    daemon.ctl("pause", "--reason", "tag")
    wait_for("the tag changes with the state",
             lambda: daemon.request("/api/v1/status", If_None_Match=headers["ETag"])[0] == 200)
    daemon.ctl("resume")
    claim(headers["X-Ephor-Leader"] and int(headers["X-Ephor-Applied-Index"]) > 0, "who leads is not told")


# ---------------------------------------------------------------- strangers

def raw(daemon, request):
    with socket.create_connection(("127.0.0.1", daemon.port), HANG_S) as s:
        try:
            s.sendall(request)
            return b"".join(iter(lambda: s.recv(65536), b""))
        except ConnectionError:
            return b""


def strangers_get_nothing(daemon):
    secret = daemon.path("tokens").encode()
    for path in (b"/%2e%2e/%2e%2e" + secret, b"/../.." + secret, b"//api/v1/status", b"/api/v1//status", b"/api/v1/services/%00",
                 b"/api/v1/services/web%00x", b"/api/v1/services/%ff%fe", b"/api/v1/checks/%", b"/service/%2e%2e/member/n1",
                 b"/service/web/member/n1/", b"/service/" + b"a" * 400, b"/badge/service/%ff.svg", b"/api/v1/services/" + b"%41" * 600):
        answer = raw(daemon, b"GET " + path + b" HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        claim(b" 200 " not in answer.split(b"\r\n")[0], f"{path[:60]} gives {answer[:200]}")
    for header in (b"Authorization: Bearer " + b"x" * 100000, b"Authorization: Bearer \xff\xfe", b"Authorization: Basic " + b"QUFB" * 200,
                   b"Authorization:", b"If-None-Match: " + b"x" * 20000, b"X: y\r\n" * 5000 + b"Z: z"):
        answer = raw(daemon, b"POST /api/v1/pause HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nConnection: close\r\n" + header + b"\r\n\r\n")
        claim(b" 200 " not in answer.split(b"\r\n")[0], f"{header[:60]} gives {answer[:200]}")
    claim(daemon.is_up() and ") did not respond for" not in daemon.log() and "starting it again" not in daemon.log(), "it suffered")


# ---------------------------------------------------------------- Prometheus

def targets_are_never_forgotten(daemon):
    """From the first answer on: an empty list would delete them, an error keeps them."""
    answers = []

    def ask():
        answers.append(daemon.request("/api/v1/prometheus/sd?role=service&port=9100"))
        return answers[-1][0] == 200
    wait_for("targets are told", ask)
    claim(len(json.loads(answers[-1][2])) == 3, answers[-1][2])
    claim(all(status in (0, 503) for status, _, _ in answers[:-1]), str(answers))
    wait_for("the service is up", daemon.is_up)


# ---------------------------------------------------------------- all of it

if __name__ == "__main__":
    warnings.simplefilter("ignore", DeprecationWarning)  # old TLS, which has to be refused
    with Api() as api:
        api.write_policy()
        api.start(wait=False)
        run_cases([targets_are_never_forgotten, all_paths_are_documented, answers_are_as_documented,
                   changes_are_answered_as_documented, rolls_need_an_admin, events_are_as_documented,
                   browsers_are_answered_as_documented,
                   badges_are_pictures, who_knows_it_is_told_so, strangers_get_nothing, tokens_say_who_may,
                   forms_are_taken_from_pages_of_here, bad_lines_cost_only_themselves, agent_takes_anything,
                   agent_tells_the_share, haproxy_follows, documented_examples_work, https_is_renewed_without_a_gap],
                  api)

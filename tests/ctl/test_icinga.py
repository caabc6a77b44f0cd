#!/usr/bin/env python3
"""ephorctl import icinga, from saved answers and, on request, from a real Icinga 2. Run from the build directory."""
import base64
import grp
import json
import os
import pwd
import re
import ssl
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import TOP, Daemon, claim, free_port, request, run_cases, wait_for  # noqa: E402

SAMPLE = (TOP / "tests/fuzz/seeds/nagios/icinga").read_text()
PASSWORD = "s3cret: with$!;"
TYPES = ("hosts services checkcommands dependencies timeperiods zones notifications downtimes scheduleddowntimes "
         "comments")
STATES = ("ok", "warning", "critical", "unknown")
# Its output shows whether the arguments and the environment have arrived unchanged.
SAY = """#!/bin/sh
echo "SAID $(printf '[%s]' "$@" "$SECRET" "$PORT" | cksum)"
exit "$1"
"""


def contains(text, *parts):
    for part in parts:
        claim(part in text, f"no {part!r} in:\n{text[-5000:]}")


def refuses(d, reason, *words):
    said = d.ctl("import", *words, "--out", d.path("refused.conf"), status=1)
    contains(said, reason)
    claim(not os.path.exists(d.path("refused.conf")) and "s3cret" not in said, said)


def save(d, name="", **attributes):
    """Saves the sample with other attributes for one object, or without that object."""
    results = [each for each in json.loads(SAMPLE)["results"] if attributes or each["name"] != name]
    for each in results:
        each["attrs"].update(attributes if each["name"] == name else {})
    return d.write("answers/all.json", json.dumps({"results": results}))


def ran(command, **more):
    return {"last_check_result": {"active": True, "command": command, **more}}


def test_saved_answers_are_converted(d):
    save(d)
    contains(d.ctl("import", "icinga", d.path("answers")),
             '[ "/usr/bin/env", "K=$$1 h", "/bin/echo", "$ADDRESS$", "a\'$$b" ]', '"/bin/sh", "-c", "echo \'x\' | cat"',
             'interval = "1m"; retry = "30s"; timeout = "20s"', "fall = 3", 'hours = [ "mon 08:00-17:00" ]',
             'fresh = "1m"; stale_state = "critical"', 'inhibited_by = [ "h-a" ]', "g-1 = true; tell-ann = true",
             'select = [ "tell-ann" ]', "the downtime 'move'", "any /v1/objects/comments")


def test_differences_are_reported(d):
    for attributes, text in ((ran(["/on/agent"], check_source="h"), 'via = "ssh"; command'),
                             (ran(["/bin/true"], check_source="satellite"), "ran on 'satellite'"),
                             ({"vars": {"v": "$service.perfdata$"}}, "keep their last values"),
                             ({"check_interval": 1e6}, "limited to a day")):
        contains(d.ctl("import", "icinga", save(d, "h!a", **attributes)), text)


def test_no_dependency_suppresses_more_than_in_icinga(d):
    for attributes in ({"period": "p"}, {"redundancy_group": "r"}, {"states": ["Critical"]},
                       {"disable_notifications": False}, {"child_service_name": ""}):
        said = d.ctl("import", "icinga", save(d, "h!b!d", **attributes))
        claim("left out: the dependency 'd'" in said and "inhibited_by" not in said, said)


def test_a_missing_check_fails_the_import(d):
    for name, attributes, reason in (
            ("h!a", {"last_check_result": None}, "has never run"),
            ("h!a", ran(["/bin/true"], active=False), "has a passive result"),
            ("h!a", ran(None), "could not start"),
            ("h!a", ran(["/bin/echo", "\x7f"]), "control characters"),
            ("h!a", ran("true\nfalse"), "line breaks"),
            ("h!a", ran(["/bin/echo", "x" * 5000]), "too long"),
            ("h!a", ran(["/no/such_plugin"]), "no program '/no/such_plugin'"),
            ("h!a", ran(["C:\\check_load"], check_source="h"), "Windows"),
            ("h!a", {"command_endpoint": "satellite"}, "another machine"),
            ("h!a", {"vars": {"v": {"type": "Function"}}}, "'env'"),
            ("h!a", {"vars": {"v": "$v$$v$"}}, "'env'"),
            ("c", {"execute": {"name": "<anonymous>"}}, "inside Icinga"),
            ("h!a", {"check_interval": "1m"}, "wrong type"),
            ("c", {}, "checkcommands"),
            ("p", {}, "timeperiods")):
        refuses(d, reason, "icinga", save(d, name, **attributes))
    contains(d.ctl("import", "icinga", save(d, "h!a", last_check_result=None), "--force"),
             "# left out: a on h", "services 1.")


def test_other_input_is_refused(d):
    language = 'include <itl>\nobject Host "h" {\n  address = "127.0.0.1"\n}\n'
    for kind, text, reason in (
            ("icinga", '{"results":[]}', "found no hosts"),
            ("icinga", '{"results":[]}\n{"error":404,"status":"No objects found."}', "line 2: Icinga answered"),
            ("icinga", "<h1>Unauthorized. Please check your user credentials.</h1>", "rejected the login"),
            ("icinga", SAMPLE[:700], "line 3: invalid JSON"),
            ("icinga", SAMPLE.replace("command_endpoint", "x"), "lacks 'command_endpoint'"),
            ("icinga", "", "empty"),
            ("icinga", language, "configuration files cannot be imported"),
            ("nagios", language, "import icinga"),
            ("nagios", "# Icinga objects cache file\ndefine host {\nhost_name h\n}\n", "omits the arguments")):
        refuses(d, reason, kind, d.write("input", text))
    refuses(d, "--password-file", "icinga", f"https://ephor:s3cret@127.0.0.1:{d.port}")
    refuses(d, "uses TLS", "icinga", d.url)


class Icinga:
    """A master, whose name is localhost, and its agent, with a CA of their own."""

    def __init__(self, d):
        needs.require("icinga2", "openssl", "/usr/lib/nagios/plugins/check_icmp")
        self.d, self.ports = d, {"localhost": free_port(), "agent": free_port()}
        self.url, self.ca = f"https://localhost:{self.ports['localhost']}", d.path("ca.crt")
        self.certify("Icinga CA", d.path("ca"))
        self.trust = ssl.create_default_context(cafile=self.ca)
        self.trust.check_hostname = False
        self.trust.verify_flags &= ~ssl.VERIFY_X509_STRICT

    def certify(self, name, path, *options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "999", "-subj",
                        f"/CN={name}", "-out", f"{path}.crt", "-keyout", f"{path}.key", *options],
                       capture_output=True, check=True)

    def start(self, name, objects=""):
        d = self.d
        d.write(f"{name}/certs/ca.crt", (d.work / "ca.crt").read_text())
        self.certify(name, d.path(f"{name}/certs/{name}"), "-CA", self.ca, "-CAkey", d.path("ca.key"),
                     "-addext", f"subjectAltName=DNS:{name}")
        conf = d.write(f"{name}.conf", f'''include <itl>
            const NodeName = "{name}"; const PluginDir = "/usr/lib/nagios/plugins"; const Password = "{PASSWORD}"
            const ApiPort = {self.ports[name]}; const ClosedPort = {free_port()}
            const Say = "{d.write("say", SAY, 0o755)}"
            object ApiListener "api" {{ bind_host = "127.0.0.1"; bind_port = ApiPort; accept_commands = true }}
            object Endpoint "localhost" {{ host = "127.0.0.1"; port = {self.ports["localhost"]} }}
            object Endpoint "agent" {{ }}
            object Zone "master" {{ endpoints = [ "localhost" ] }}
            object Zone "agent" {{ endpoints = [ "agent" ]; parent = "master" }}
            object CheckCommand "say" {{
                command = [ Say, "$say_state$" ]; vars.say_state = 0
                arguments = {{ "-t" = "$say_text$", "-l" = "$say_list$" }}
            }}
            {objects}''')
        folders = [f"-D{key}Dir={d.path(name)}" for key in ("Data", "Log", "Cache", "Spool", "InitRun", "Zones")]
        folders[-1] += "/zones.d"
        d.spawn("icinga2", "daemon", "-x", "critical", "-c", conf, *folders,
                f"-DRunAsUser={pwd.getpwuid(os.getuid()).pw_name}", f"-DRunAsGroup={grp.getgrgid(os.getgid()).gr_name}")

    def ask(self, path, body=None):
        login = base64.b64encode(f"admin:{PASSWORD}".encode()).decode()
        return request(self.ports["localhost"], f"/v1/{path}", body, "", self.trust, Accept="application/json",
                       Authorization=f"Basic {login}")

    def read_results(self):
        """Returns the results of all active checks, or None unless each has run."""
        try:
            objects = [each for kind in ("hosts", "services") for each in self.ask(f"objects/{kind}").json()["results"]]
        except (OSError, ValueError, KeyError):
            return None
        results = {each["name"]: each["attrs"]["last_check_result"] for each in objects
                   if each["attrs"]["enable_active_checks"]}
        return results if all(result and result["command"] for result in results.values()) else None

    def login(self, user="ephor", password=PASSWORD):
        return ("icinga", self.url, "--user", user, "--password-file", self.d.write("password", f"{password}\n"),
                "--ca", self.ca)


def find_differences(d, text, results):
    services = re.findall(r"# (.*) on (.*), from .*\n  (\S+) : { mode", text)
    names = {slug: f"{host}!{name}" for name, host, slug in services}
    names |= {slug: host for host, slug in re.findall(r"# (.*), from .*\n  (\S+) : { address", text)}
    ours = {names[check["id"].removeprefix("node/").split("/")[0]]: check for check in d.view("status")["checks"]}
    pairs = [(name, theirs, ours[name.replace("\n", " ")]) for name, theirs in results.items() if "!self" not in name]
    return [(name, theirs["state"], theirs["output"], check) for name, theirs, check in pairs
            if check["state"] != STATES[int(theirs["state"])] or not check["output"] or
            (theirs["output"].startswith("SAID") and check["output"] != theirs["output"])]


def same_states(d):
    icinga = Icinga(d)
    icinga.start("localhost", f'include "{TOP}/tests/ctl/icinga_site.conf"')
    results = wait_for("Icinga has run all checks", icinga.read_results, 120, every=3)
    contains(d.ctl("import", *icinga.login(), "--out", d.path("icinga.conf")), "nodes 52,", "services 507.",
             "'icinga' checks Icinga itself", "'repair'", "recurring downtime 'nightly'", "notifications by 'page'")
    text = (d.work / "icinga.conf").read_text()
    for part, count in (("inhibited_by", 50), ('parents = [ "router-main" ]', 50), ("web-all = true", 50),
                        ("disks = true", 400), ("tell-web-team = true", 50)):
        claim(text.count(part) == count, f"{text.count(part)} times {part}")
    saved = d.write("saved.json", "".join(icinga.ask(f"objects/{kind}").text for kind in TYPES.split()))
    claim(d.attempt("import", "icinga", saved).stdout == text, "saved answers give another configuration")
    refuses(d, "objects/query/Dependency", *icinga.login("narrow"))
    refuses(d, "rejected the login", *icinga.login(password="wrong"))
    refuses(d, "cannot be verified", *icinga.login()[:-2])
    d.configure(text.replace('name = "icinga";', ""))
    d.start()
    claim(len(results) == 559 and {result["state"] for result in results.values()} == {0, 1, 2, 3}, len(results))
    wait_for(lambda: f"the same states: {find_differences(d, text, results)[:5]}",
             lambda: not find_differences(d, text, results), every=2)


def agent(d):
    icinga = Icinga(d)
    icinga.start("localhost", '''object CheckerComponent "checker" { }
        object ApiUser "admin" { password = Password; permissions = [ "*" ] }
        object Host "agent" { address = "127.0.0.1"; check_command = "say"; check_interval = 1s; zone = "master" }
        apply Service "load" { check_command = "say"; check_interval = 1s; retry_interval = 1s; vars.say_text = "a b"
                               command_endpoint = host.name; assign where true }''')
    wait_for("the import names the check of the absent agent",
             lambda: "missing: the check of 'load'" in d.ctl("import", *icinga.login("admin"), status=1), every=0.5)
    icinga.start("agent")
    wait_for("the agent has run its check", icinga.read_results, 120, every=0.5)
    contains(d.ctl("import", *icinga.login("admin")), 'transport = "ssh"', 'scope = "node"; command',
             f'via = "ssh"; command = [ "{d.path("say")}", "0", "-t", "a b" ]')


if __name__ == "__main__":
    run_cases(globals(), each=Daemon, on_request=[same_states, agent])

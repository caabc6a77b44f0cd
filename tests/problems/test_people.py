#!/usr/bin/env python3
"""What a person receives from a real ephord: through a real Alertmanager with the grouping of Debian's package, and
through a pager that follows PagerDuty's documented deduplication. Run it from the build directory."""
import contextlib
import http.server
import json
import os
import socket
import sys
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import HANG_S, Daemon, claim, free_port, request, run_cases, wait_for  # noqa: E402

PATIENCE_S = 3 * HANG_S
AT_ONCE = 'after = "0s"; group_wait = "1s";'


def is_valid_event(event):
    """The parameters of "Send an Alert Event" in the reference of PagerDuty's Events API v2. An acknowledgement and a
    recovery need no payload, but one that they have follows the same rules."""
    payload = event["payload"]
    return (event["routing_key"] and event["event_action"] in ("trigger", "acknowledge", "resolve") and
            0 < len(event["dedup_key"]) <= 255 and 0 < len(payload["summary"]) <= 1024 and payload["source"] and
            payload["severity"] in ("critical", "error", "warning", "info"))


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status, headers = self.server.office.receive(self.path[1:], message)
        self.send_response_only(status)
        for header in headers:
            self.send_header(*header)
        self.end_headers()

    def log_message(self, *args):
        pass


class Office(Daemon):
    settings = ""  # of the check

    def __init__(self):
        super().__init__()
        self.posts, self.pages, self.incidents, self.refusal = [], [], {}, None
        self.hook = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Hook)
        self.hook.office = self
        threading.Thread(target=self.hook.serve_forever, daemon=True).start()

    def receive(self, path, message):
        if self.refusal:
            return self.refusal(message)
        self.posts.append(message)
        if path == "pager":
            key, action = message["dedup_key"], message["event_action"]
            if not is_valid_event(message):
                return 400, ()
            if action == "resolve":
                self.incidents.pop(key, None)
            elif action == "acknowledge" and key in self.incidents:
                self.incidents[key] = "acknowledged"
            elif action == "trigger" and key not in self.incidents:
                self.incidents[key] = "triggered"
                self.pages.append(message["payload"]["summary"])
        return 202, ()

    def webhook(self, path="generic", more=""):
        return f'type = "webhook"; url = "http://127.0.0.1:{self.hook.server_port}/{path}"; {more}'

    def pager(self):
        return self.webhook("pager", f'template = "pagerduty"; secret = "{self.write("token", "token=0123456789")}";')

    def describe(self, receiver, hosts=(("h1", 1), ("h2", 2)), fresh="0s", name="r"):
        """The receiver selects the hosts, but a busy machine still warns it of the controller's lag."""
        nodes = "".join(f'{host} : {{ address = "127.0.0.{n}"; transport = "none"; }};' for host, n in hosts)
        self.configure(f"""nodes : {{ {nodes} }};
            checks : {{ job : {{ type = "passive"; scope = "node"; apply = [ "*" ]; failover = false; interval = "1s";
                                fresh = "{fresh}"; stale_state = "critical"; {self.settings} }}; }};
            receivers : {{ {name} : {{ {receiver} {AT_ONCE} select = [ "*" ]; }};
                          own : {{ type = "command"; command = [ "/bin/true" ]; select = [ "ephor=itself" ]; }}; }};""")

    def begin(self, receiver, **options):
        """A check without a result would be a problem, so the receiver comes later."""
        self.describe('type = "command"; command = [ "/bin/true" ];', **options)
        self.start()
        for host, _ in options.get("hosts", (("h1", 1), ("h2", 2))):
            self.submit(host, 0)
        wait_for("all is well", lambda: not any(p["object"].startswith("h") for p in self.view("status")["problems"]))
        self.describe(receiver, **options)
        self.ctl("config", "apply", "--yes")

    def submit(self, host, state, text="as reported"):
        wait_for("the result is accepted",
                 lambda: request(self.socket, "/api/v1/passive", f"{host}\tjob\t{state}\t{text}\n").status == 200)

    def expect(self, what, condition):
        wait_for(what, condition, PATIENCE_S)

    def said(self, words):
        return [item for post in self.posts for item in post["items"] if words in f"{item['object']} {item['text']}"]


def test_a_pager_rings_for_each_step_and_all_incidents_close(office):
    office.begin(office.pager())
    office.submit("h1", 1)
    office.expect("the warning rings", lambda: len(office.pages) == 1)
    office.ctl("ack", "h1", "--reason", "tomorrow")
    office.expect("the pager stops escalating", lambda: list(office.incidents.values()) == ["acknowledged"])
    office.stop()
    office.start()
    office.submit("h1", 2)
    office.expect("the critical state rings", lambda: len(office.pages) == 2)
    office.submit("h1", 0)
    office.expect("no incident is left", lambda: not office.incidents)
    claim([page.split()[0] for page in office.pages] == ["[WARNING]", "[CRITICAL]"], str(office.pages))


def test_a_failure_right_after_a_recovery_is_a_new_problem(office):
    office.begin(office.pager())
    office.submit("h1", 2, "the first")
    office.expect("it rings", lambda: len(office.pages) == 1)
    office.ctl("ack", "h1")
    request(office.socket, "/api/v1/passive", "h1\tjob\t0\tfine\nh1\tjob\t2\tthe second\n")
    office.expect("the second failure rings", lambda: "the second" in office.pages[-1])


def follow_a_worse_problem(office, setting):
    """Returns the kinds of the messages about h1, and the number of their incidents."""
    def posts():
        return [post for post in office.posts if post["items"][0]["object"] == "h1"]
    office.begin(office.webhook(more=setting))
    for state in 1, 2:
        office.submit("h1", state)
        office.expect("h1 is notified", lambda count=state: len(posts()) == count)
    office.ctl("ack", "h1")
    if setting:
        office.expect("both incidents are acknowledged", lambda: len(posts()) == 4)
    office.submit("h1", 0)
    office.expect("the last incident ends", lambda: [post for post in posts()[2:] if post["kind"] == "recovery"
                                                     and post["incident"] == posts()[1]["incident"]])
    return [post["kind"] for post in posts()], len({post["incident"] for post in posts()})


def test_a_program_gets_one_incident_with_one_recovery(office):
    received = follow_a_worse_problem(office, "")
    claim(received == (["problem", "problem", "recovery"], 1), str(received))


def test_a_program_can_be_a_pager(office):
    received = follow_a_worse_problem(office, "pager = true;")
    claim(received == (["problem"] * 2 + ["acknowledgement"] * 2 + ["recovery"] * 2, 2), str(received))


def start_alertmanager(office):
    """Returns its receiver. The grouping and the inhibit rule are those of Debian's package."""
    port = free_port()
    config = office.write("am.yml", "route: {receiver: hook, group_by: [alertname, cluster, service], group_wait: 1s, "
                          "group_interval: 1s}\nreceivers: [{name: hook, webhook_configs: "
                          f'[{{url: "http://127.0.0.1:{office.hook.server_port}/am"}}]}}]\n'
                          "inhibit_rules: [{source_match: {severity: critical}, target_match: {severity: warning}, "
                          "equal: [alertname, cluster, service]}]\n")
    office.spawn("prometheus-alertmanager", f"--config.file={config}", f"--storage.path={office.path('am')}",
                 f"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address=")
    return f'type = "alertmanager"; url = "http://127.0.0.1:{port}";'


def test_alertmanager_notifies_of_each_event_and_of_other_hosts(office):
    if not needs.have("prometheus-alertmanager"):
        return

    def fires(words):
        return any(alert["status"] == "firing" and words in alert["annotations"]["summary"]
                   for post in office.posts for alert in post["alerts"])
    office.settings = "volatile = true;"
    office.begin(start_alertmanager(office))
    for host, state, text in ("h1", 2, "fan failed"), ("h1", 2, "RAID lost"), ("h2", 1, "nearly full"):
        office.submit(host, state, text)
        office.expect(f"'{text}' is passed on", lambda words=text: fires(words))
    office.submit("h1", 0)
    office.submit("h2", 0)
    office.expect("all alerts end", lambda: not any(
        status == "firing" for status in {alert["fingerprint"]: alert["status"]
                                          for post in office.posts for alert in post["alerts"]}.values()))


def test_alertmanager_passes_on_only_true_ends(office):
    if not needs.have("prometheus-alertmanager"):
        return

    def seen():
        return {(alert["status"], alert["labels"]["severity"]) for post in office.posts for alert in post["alerts"]}
    office.begin(start_alertmanager(office))
    office.submit("h1", 2)
    office.expect("the alert fires", seen)
    claim(seen() == {("firing", "critical")}, str(seen()))
    office.submit("h1", 1)
    office.expect("it becomes a warning", lambda: len(seen()) >= 3)
    claim(seen() == {("firing", "critical"), ("resolved", "critical"), ("firing", "warning")}, str(seen()))
    office.submit("h1", 0)
    office.expect("the warning ends", lambda: ("resolved", "warning") in seen())


def test_a_removed_or_renamed_host_is_not_called_ok(office):
    office.begin(office.webhook(), hosts=(("h1", 1), ("h2", 2), ("h3", 3)))
    office.submit("h1", 2, "counts\\nthe second line")
    office.submit("h2", 2)
    office.expect("both are notified", lambda: office.said("h1") and office.said("h2"))
    claim(office.said("h1")[0]["output"] == "counts\nthe second line", str(office.said("h1")))
    office.describe(office.webhook(), hosts=(("other", 2), ("h3", 3)))
    office.ctl("config", "apply", "--yes")
    office.expect("both are closed", lambda: office.said("is no longer monitored") and office.said("as other"))
    claim(not office.said("ok again"), str(office.posts))
    claim("is now monitored as other" in office.ctl("journal"), "the journal does not say why it ended")


def test_a_message_has_the_output_of_each_problem_and_marks_a_cut(office):
    """A template gets the text of an e-mail. A new receiver gets all problems in one message."""
    hosts = [(f"h{n}", n) for n in range(1, 15)]
    template = office.write("own.json",
                            '{"details": "{{details}}", "items": [{{#items}}"{{output}}"{{,}}{{/items}}]}', 0o644)
    office.begin('type = "command"; command = [ "/bin/true" ];', hosts=hosts)
    for host, _ in hosts:
        office.submit(host, 2, "counts\\n" + f"{'x' * 99}\\n" * 70 + f"end of {host}.")
    office.expect("all fail",
                  lambda: sum(p["state"] == "critical" for p in office.view("status")["problems"]) >= len(hosts))
    office.describe(office.webhook(more=f'template = "{template}";'), hosts=hosts, name="new")
    office.ctl("config", "apply", "--yes")
    office.expect("they are notified", lambda: office.posts)
    details, outputs = office.posts[0]["details"], [output for output in office.posts[0]["items"] if output]
    whole = [output for output in outputs if "end of" in output]
    claim(len(outputs) == len(hosts) == details.count("Output:"), details)
    claim(len(whole) >= 3 and all(output.rpartition("\n")[2] in details for output in whole), str(outputs))
    claim(len(whole) < len(hosts) and all(output.endswith("…") for output in outputs if output not in whole),
          str(outputs))


def test_a_renamed_host_keeps_its_result_and_its_silences(office):
    def handled():
        return {p["object"]: (p["acknowledged"], p["downtime"]) for p in office.view("status")["problems"]
                if p["state"] == "critical"}
    office.begin(office.webhook(), hosts=(("h1", 1), ("h2", 2), ("h3", 3)))
    for host in "h1", "h2", "h3":
        office.submit(host, 2, f"{host} has no backup")
        office.expect("it is notified", lambda host=host: office.said(f"{host} has no backup"))
    office.ctl("ack", "h1")
    office.ctl("downtime", "h2", "--for", "1h")
    before = handled()
    office.describe(office.webhook(), hosts=(("g1", 1), ("g2", 2), ("g3", 3)))
    office.ctl("config", "apply", "--yes")
    office.expect("the failure is reported under its new name", lambda: office.said("g3 job: h3 has no backup"))
    office.expect("the others have their results", lambda: len(handled()) == 3)
    claim(handled() == {"g" + host[1]: quiet for host, quiet in before.items()}, f"{before}, {handled()}")
    claim(not office.said("g1 job") and not office.said("g2 job"), str(office.posts))


def test_a_removed_check_closes_its_problem_and_a_new_receiver_has_new_keys(office):
    office.begin(office.pager())
    office.submit("h1", 2)
    office.expect("h1 rings", lambda: len(office.pages) == 1)
    with open(office.conf, encoding="utf-8") as file:
        text = file.read()
    for name, path in (("gone", "elsewhere"), ("r", "pager")):
        office.write("ephor.conf", text.replace("{ r :", f"{{ {name} :").replace("/pager", f"/{path}"), 0o644)
        office.ctl("config", "apply", "--yes")
    office.submit("h2", 2)
    office.expect("h2 rings", lambda: len(office.pages) >= 2 and "h2" in str(office.posts[-1]))
    office.write("ephor.conf", text.replace('apply = [ "*" ]', 'apply = [ "h1" ]'), 0o644)
    office.ctl("config", "apply", "--yes")
    office.expect("h2 is closed", lambda: "CLOSED] h2" in str(office.posts))


def test_an_outage_is_told_after_a_pause_that_the_receiver_asked_for(office):
    refused = []
    office.begin(office.webhook())
    office.refusal = lambda message: (refused.append(time.monotonic()), (429, [("Retry-After", "12")]))[1]
    office.submit("h1", 2)
    office.expect("the message is refused", lambda: refused)
    office.submit("h1", 0)
    office.expect("it is tried again", lambda: len(refused) > 1)
    office.refusal = None
    claim(refused[1] - refused[0] >= 12, "the pause was not kept")
    office.expect("the outage is told", lambda: office.said("may not have arrived"))


def test_a_lone_controller_believes_an_outage_while_other_hosts_answer(office):
    """A listener whose queue is full answers no connection, as a dead host does."""
    with contextlib.ExitStack() as sockets:
        port = free_port()
        servers = [sockets.enter_context(socket.create_server((f"127.0.0.{n}", port), backlog=4096))
                   for n in range(2, 6)]
        nodes = "".join(f'n{n} : {{ address = "127.0.0.{n}"; transport = "none"; }};' for n in range(2, 6))
        probe = f'type = "tcp"; port = {port}; interval = "1s"; timeout = "1s"; fall = 1;'
        office.configure(f"""nodes : {{ {nodes} }};
            checks : {{ port : {{ {probe} }};
                       other : {{ {probe} scope = "node"; nodes = [ "n4", "n5" ]; failover = false; }}; }};
            services : {{ web : {{ members = ( {{ node = "n2"; }}, {{ node = "n3"; }} );
                                 checks = [ "port" ]; }}; }};""")
        office.start()
        office.expect("all checks pass",
                      lambda: {check["state"] for check in office.view("status")["checks"]} == {"ok"})
        for server in servers[:2]:
            socket.create_connection(server.getsockname()).close()
            server.listen(0)
        wait_for("the controller doubts itself", lambda: "nothing confirms" in office.ctl("journal"))
        wait_for("web is down", lambda: office.view("status")["services"][0]["state"] == "critical" and
                 "nothing confirms" not in str(office.view("status")["problems"]))


def test_a_missing_result_is_reported_although_the_controller_keeps_restarting(office):
    office.begin(office.webhook(), hosts=(("h1", 1),), fresh="26s")
    for _ in range(4):
        restart_at = time.monotonic() + 20
        office.expect("the next restart is due", lambda: office.said("no result for") or time.monotonic() > restart_at)
        if office.said("no result for"):
            break
        office.stop()
        office.start()
    claim(office.said("no result for 26s"), str(office.posts))
    claim(not office.said("no result yet"), str(office.posts))


if __name__ == "__main__":
    run_cases(globals(), each=Office)

#!/usr/bin/env python3
"""Input as people and their programs write it, with one real ephord. Run from the build directory."""
import json
import os
import shutil
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, run_cases, wait_for  # noqa: E402

SECRET = "Zq7xK-0123456789-passive"


class Inputs(Daemon):
    def set_up(self):
        secret = self.write("secret", SECRET + "\n")
        self.configure(local="checkers = 1;", http=f'passive_secret_file = "{secret}";', text="""
            nodes : { n : { address = "127.0.0.1"; transport = "none"; checks = [ "job", "other" ]; }; };
            checks : { job : { scope = "node"; type = "passive"; };
                       other : { scope = "node"; type = "passive"; }; };""")
        for name in ("tzdata.zi", "Asia/Kolkata"):
            shutil.copy(f"/usr/share/zoneinfo/{name}", self.write(f"zones/{name}", ""))
        self.start(["env", f"TZDIR={self.work}/zones"])
        self.env["TZ"] = "Asia/Tokyo"
        wait_for("the checker", lambda: self.send(b"n\tjob\t0\tbegun") and "begun" in str(self.view("status")))

    def send(self, body, query="?service=n!job"):
        status, _, text = self.request(f"/api/v1/passive{query}", body, Authorization=f"Bearer {SECRET}")
        return {"status": status, **json.loads(text)}

    def shows(self, text):
        wait_for(text, lambda: text in self.request("/api/v1/status").text)


def test_results_may_have_any_usual_encoding(d):
    for mark, encoding in (("\ufeff", "utf-8"), ("\ufeff", "utf-16-le"), ("\ufeff", "utf-16-be"), ("", "utf-16-le"),
                           ("", "cp1252")):
        for count, form in ((1, '\r\n{"exit_status": "2", "plugin_output": "%s"}\r\n'),
                            (2, f'n\tother\t0\tfine\r{mark}n\tjob\t"2"\t%s\r')):
            text = f"Größe 5 € {len(mark)} {encoding} {count}"
            answer = d.send((mark + form % text).encode(encoding))
            assert (answer["taken"], answer["why"]) == (count, []), (text, answer)
            d.shows(f'"observed":"critical","output":"{text}"')
    d.ctl("passive", "n", "job", "ok", "Grüße".encode("cp1252"))
    d.shows("Grüße")


def test_errors_name_their_cause(d):
    for body, cause in ((b'{"exit_status": 0,\n"plugin_output": "C:\\x"}', "invalid JSON in line 2"),
                        (b'{"exit_status": "bad"}', "'bad' is not a state"), (b'[{"exit_status": 0}]', "is a list"),
                        (b"\n\nn,job,0,fine\n", "line 3: unknown format")):
        answer = d.send(body)
        assert answer["status"] == 400 and cause in answer["why"][0], answer
    assert "add ?service=" in d.send(b'{"exit_status": 0}', "")["why"][0]


def test_a_late_result_is_not_called_taken(d):
    new, old = (f"[{int(time.time()) - age}] PROCESS_SERVICE_CHECK_RESULT;n;job;0;{age} s old\n".encode()
                for age in (1, 20))
    answer = d.send(new + old)
    assert answer["taken"] == 1 and "node/n/job has a newer one" in answer["why"][0], answer
    d.shows("1 s old")
    # After so many others, only the checker knows the time, as with a result sent to another controller.
    assert d.send(b"n\tother\t0\tfine\n" * 1024)["taken"] == 1024
    answer = d.send(old)
    assert (answer["status"], answer["taken"], answer["refused"]) == (200, 0, 1), answer


def test_all_performance_data_is_exported_or_reported(d):
    d.send(b"n\tjob\t0\tmany |" + b" bits in=1234567" * 500)
    d.shows('"output":"many"')
    assert 'label="bits in #500"} 1234567\n' in d.request("/metrics").text
    d.send(b"n\tjob\t0\tmore |" + b" bits in=1234567" * 2000)
    d.shows("the performance data is too long")


def test_times_may_have_offsets_and_zones_old_names(d):
    for text, utc in (("22:17+01:00", "21:17"), ("22:18-0500", "03:18"), ("22:19 UTC", "22:19")):
        said = d.ctl("downtime", "n", "--at", text, "--for", "5m")
        assert f" {utc}" in said, said
    assert "is no time" in d.ctl("downtime", "n", "--at", "22:00-06:00", "--for", "5m", status=2)
    assert d.request("/api/v1/series?node=n&until=2026-01-01T04:00+01:00")[0] == 200
    assert " IST" in d.request("/events?tz=Asia/Calcutta", Accept="text/html").text


def test_a_node_may_have_an_international_name(d):
    conf = d.write("names.conf", """name = "t";
        nodes : { n : { address = "Bücher.example."; transport = "none"; checks = [ "c" ]; }; };
        checks : { c : { scope = "node"; command = [ "/bin/echo", "$ADDRESS$" ]; }; };
        local : { user = ""; };""")
    said = d.ctl("check", "run", "node/n/c", "--config", conf)
    assert "xn--bcher-kva.example." in said, said


def test_an_invalid_template_fails_the_check(d):
    for template, status in ((d.write("bad.json", '{"text": "{{titel}}"}'), 1), ("slak", 1), (d.work / "absent", 0)):
        said = d.ctl("config", "check", d.write("hook.conf", f"""name = "t";
            receivers : {{ r : {{ type = "webhook"; url = "http://127.0.0.1/"; template = "{template}"; }}; }};"""),
                     status=status)
        assert "receivers.r.template" in said, said


def test_the_import_skips_hidden_files(d):
    for path, name in (("a.cfg", "current"), (".a.cfg", "stale1"), (".git/a.cfg", "stale2")):
        d.write(f".nagios/{path}", f"define host {{\nhost_name {name}\naddress 127.0.0.1\n}}\n")
    said = d.ctl("import", "nagios", d.work / ".nagios", status=None)
    assert "current" in said and "stale" not in said, said


if __name__ == "__main__":
    with Inputs() as daemon:
        daemon.set_up()
        run_cases(globals(), daemon)

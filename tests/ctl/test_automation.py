#!/usr/bin/env python3
"""What scripts rely on: --ensure, errors as JSON, parts in conf.d, and changes that need a restart. Run from the build
directory."""
import json
import os
import pathlib
import re
import socket
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, free_port, run_cases, wait_for  # noqa: E402

MAIN = pathlib.Path("ephor.conf")
INCLUDE = 'include = [ "./conf.d/*.conf" ];'
PART = 'nodes : { n3 : { address = "127.0.0.3"; site = "west"; transport = "none"; checks = [ "up" ]; }; };'


def attempt(words):
    return daemon.attempt(*words.split())


def ctl(words, status=0, text=""):
    done = attempt(words)
    assert done.returncode == status and text in done.stdout + done.stderr, done
    return done.stdout


def changes_once(words):
    assert ctl(f"{words} --ensure").splitlines()[-1] == "changed", words
    assert ctl(f"{words} --ensure") == "unchanged\n", words
    assert json.loads(ctl(f"{words} --ensure --json"))["changed"] is False, words


def test_parts():
    part, new, text = pathlib.Path("conf.d/more.conf"), pathlib.Path("new"), MAIN.read_text()
    check = "config check new --config ephor.conf --as"
    part.parent.mkdir()
    new.write_text(PART)
    ctl(f"{check} {part}")
    ctl(f"{check} conf.d/more.txt", 1, "more.txt is not read")
    part.write_text(PART)
    ctl(f"config check {part}")
    ctl(f"{check} {part}")
    ctl(f"{check} conf.d/second.conf", 1, "is already in")
    new.write_text(PART.replace("up", "down"))
    ctl(f"{check} {part}", 1, "more.conf:1: nodes.n3.checks")
    new.write_text(re.sub(r"\bup\b", "down", text))
    ctl(f"{check} ephor.conf", 1, "there is no check 'up'")
    assert "is not read" not in attempt("config check ephor.conf").stderr
    MAIN.write_text(text.replace(INCLUDE, ""))
    ctl("config check ephor.conf", 0, "more.conf is not read")
    ctl(f"config check {part}", 1, "more.conf is not read")
    MAIN.write_text(text)


def test_lists_of_nodes():
    for content, text in (("h1 127.0.0.1\r\n\r\n# spare\r\nh1\t127.0.0.2 # rack 2\r\n", "hosts:4:"),
                          ("h1 127.0.0.1:ssh", "hosts:1:"), ("", "names no node"),
                          ("".join(f"h{n} 127.0.0.1:{n + 1}\n" for n in range(1001)), "hosts:1001:")):
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            pathlib.Path("hosts").write_bytes(content.encode(encoding))
            ctl("setup --config none.conf --dry-run --monitor --nodes-from hosts", 2, text)
    ctl("setup --config none.conf --monitor --node a=127.0.0.1 --check 80", 2, "sets up no service")


def test_help_of_setup():
    usage, explanation = ctl("setup --help").split("\n\n", 1)
    for option in (word.strip("[].") for word in usage.split() if word.startswith("[--")):
        assert f"\n  {option} " in explanation, option


def test_a_cluster_is_created_once():
    """The following cases use its daemon."""
    changes_once(f"cluster init c1 127.0.0.1:{free_port()} --dir cluster")
    ctl("cluster init c1 127.0.0.2 --dir cluster --ensure", 1, "already belongs")
    assert json.loads(ctl("cluster init c1 127.0.0.2 --dir second --ensure --json"))["changed"] is True
    daemon.start()
    ctl("nodes n3 --consistent")


def test_headline_without_services():
    with socket.create_server(("127.0.0.2", daemon.port)), socket.create_server(("127.0.0.3", daemon.port)):
        wait_for(lambda: ctl("status"),
                 lambda: "No problems" in daemon.view("status")["headline"] and "No problems" in ctl("status"))


def test_errors():
    for words, status, text in (("why wbe", 1, "wbe"), ("stauts", 2, "did you mean"), ("status --nope", 2, "--nope"),
                                ("why", 2, "usage"), ("status --socket none", 3, "none"), ("pause --for x", 2, "'x'"),
                                ("downtime n1 --off", 4, "no downtime"), ("cluster remove c9", 1, "--yes")):
        for option in ("--json", "-o json"):
            assert text in json.loads(ctl(f"{words} {option}", status))["error"]["message"], words
    assert json.loads(ctl("config check none --json", 1))["errors"]


def test_downtimes():
    changes_once("downtime n1 --at 2h --for 30m")
    changes_once("downtime n1 --for 30m")
    changes_once("downtime n1 n2 --for 30m")
    assert json.loads(ctl("downtime n2 --for 1h --ensure --json"))["changed"] is True
    assert [row["object"] for row in json.loads(ctl("downtimes --json"))] == ["n1", "n1", "n2", "n2"]
    assert len(ctl("downtimes -o csv").splitlines()) == 5
    changes_once("downtime n1 --hours 03:00-03:30")
    changes_once("downtime n1 n2 n3 --off")
    changes_once("downtime n1 --hours 03:00-03:30 --off")
    ctl("downtimes", 0, "no downtimes")
    ctl("downtime n9 --for 1h --ensure", 4)


def test_other_states():
    changes_once("maintenance n1 --yes")
    changes_once("maintenance n1 --off")
    changes_once("drain n1 --yes")
    changes_once("drain --site east --yes")
    changes_once("drain --site east --off --yes")
    assert attempt("maintenance n9 --off --ensure").returncode != 0
    changes_once("cluster add o1 --observer --out o1.bundle --dir cluster")
    changes_once("cluster remove o1 --yes")
    changes_once(f"cluster add c2 127.0.0.1:{free_port()} --learner --out c2.bundle --dir cluster")
    ctl(f"cluster add c2 127.0.0.2:{free_port()} --learner --out other --dir cluster --ensure", 4, "already a member")
    changes_once("cluster remove c2 --yes")
    for words in ("cluster transfer c1", "cluster promote c1", "cluster engine raft", "ack n1 --off"):
        assert ctl(f"{words} --ensure") == "unchanged\n", words
    for words in ("switchover web", "cluster takeover", "cluster transfer", "ack --all", "status"):
        ctl(f"{words} --ensure", 2, "--ensure")


def test_diff():
    text = MAIN.read_text()
    ctl("config diff --exit-code", 0, "contains the active policy")
    MAIN.write_text(text.replace(f":{daemon.port}", f":{free_port()}"))
    ctl("config diff", 0, "http.listen: changed, and needs a restart")
    assert json.loads(ctl("config diff --exit-code --json", 3))["restart"] == "http.listen"
    MAIN.write_text(text.replace("127.0.0.2", "127.0.0.4"))
    assert json.loads(ctl("config diff --exit-code --json --no-failures", 1))["restart"] is None
    pathlib.Path("new").write_text(text)
    ctl("config diff new --exit-code", 2, "cannot find out")


if __name__ == "__main__":
    with Daemon() as daemon:
        os.chdir(daemon.work)
        daemon.configure(f'''{INCLUDE}
            sites : {{ east : {{ }}; west : {{ }}; }};
            checks : {{ up : {{ type = "tcp"; scope = "node"; port = {daemon.port}; }}; }};
            nodes : {{ n1 : {{ address = "127.0.0.1"; site = "west"; transport = "none"; checks = [ "up" ]; }};
                       n2 : {{ address = "127.0.0.2"; site = "east"; transport = "none"; checks = [ "up" ]; }}; }};''')
        run_cases(globals())

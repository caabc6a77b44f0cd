#!/usr/bin/env python3
"""Three real controllers share their files and tokens. The cases build on each other. Run from the build directory."""
import json
import os
import pty
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, claim, free_port, run_cases, wait_for  # noqa: E402

MAIN = """# Our shop.
name = "shop";
include = [ "conf.d/*.conf" ];
nodes : { n1 : { address = "127.0.0.1"; transport = "none"; }; };
"""


class Controller(Daemon):
    def __init__(self):
        super().__init__()
        self.env.pop("VISUAL", None)

    def own_settings(self):
        local = " ".join(f"{key} = {value};" for key, value in self.local.items())
        return (f'\n# Only here.\nlocal : {{ {local} checkers = 1; }};\n'
                f'http : {{ listen = {self.http["listen"]}; read = "token"; tokens_file = "tokens"; }};\n')

    def read(self, name):
        return (self.work / name).read_text()

    def edit(self, script, *words, status=0):
        """The editor is a shell script with the file as $1."""
        self.env["EDITOR"] = "sh " + self.write("editor", script)
        return self.ctl("config", "edit", *words, "--yes", "--no-failures", "--skip-checks", status=status)

    def nodes(self):
        listed = json.loads(self.attempt("nodes", "--json", "--consistent").stdout)
        return sorted(row["name"] for row in listed["nodes"])

    def accepts(self, token):
        return self.request("/api/v1/internals", Authorization=f"Bearer {token}").status == 200


def node(name):
    return f'nodes : {{ {name} : {{ address = "127.0.0.2"; transport = "none"; }}; }};'


def a_bundle_is_all_that_a_controller_needs(cluster):
    c1, c2, c3 = cluster
    c1.write("ephor.conf", MAIN + c1.own_settings(), 0o644)
    c1.write("conf.d/page.conf", 'http : { names = [ "localhost" ]; };\n')
    c1.write("tokens", "")
    c1.write("secrets/hook", "s" * 40)
    c1.write("conf.d/hook.conf", 'receivers : { hook : { type = "webhook"; url = "http://127.0.0.1:1/";\n'
                                 f'  secret = "{c1.path("secrets/hook")}"; }}; }};\n')
    c1.ctl("cluster", "init", "c1", f"127.0.0.1:{free_port()}", "--dir", c1.path("cluster"))
    c1.start()
    for name, c in ("c2", c2), ("c3", c3):
        said = c1.ctl("cluster", "add", name, f"127.0.0.1:{free_port()}", "--out", c.path("bundle"))
        claim("ephor.conf" not in said and "hook" not in said, said)
        if c is c3:
            c.write("conf.d/page.conf", "# Mine.\n")
        said = c.ctl("cluster", "join", c.path("bundle"), "--dir", c.path("cluster"), "--state-dir", c.path("state"))
        claim(c.read("secrets/hook") == "s" * 40 and c.read("conf.d/hook.conf") == c1.read("conf.d/hook.conf"), said)
        claim(os.stat(c.path("secrets/hook")).st_mode & 0o077 == 0, "others can read the secret")
        claim("tokens_file" not in c.read("ephor.conf") and "left out" in said, "it has the other's page")
        claim(c.read("conf.d/page.conf") == ("# Mine.\n" if c is c3 else ""), c.read("conf.d/page.conf"))
        c.write("tokens", "")
        # The controllers share one machine, so they need other paths.
        c.write("ephor.conf", MAIN + (c.own_settings() if c is c2 else ""), 0o644)
        if c is c3:
            c.write("ephor.local.conf", c.own_settings(), 0o644)
        c.start()
        wait_for(f"{name} votes", lambda: ",learner," not in c1.ctl("cluster", "status", "-o", "csv"))


def any_controller_edits_what_another_has_applied(cluster):
    c1, c2, c3 = cluster
    c1.edit(f"echo '# The second.\n{node('n2')}' >$1", "conf.d/n2.conf")
    c2.edit("sed -i 's/Our shop/Our big shop/; s/127.0.0.1\"; tr/127.0.0.9\"; tr/' $1")
    claim(c3.nodes() == ["n1", "n2"] and "127.0.0.9" in c3.ctl("config", "show"), c3.ctl("config", "show"))
    claim(c2.read("conf.d/n2.conf").startswith("# The second.") and c2.socket in c2.read("ephor.conf"), "not merged")
    claim(c1.socket not in c2.read("ephor.conf") and "big" not in c1.read("ephor.conf"), "local settings have moved")


def an_outdated_file_is_no_problem(cluster):
    c1, c2, _ = cluster
    wait_for("the others know of it", lambda: any(row["file_differs"] for row in c2.view("status")["controllers"]))
    claim("file" not in json.dumps([row["text"] for row in c2.view("status")["problems"]]), c2.ctl("status"))
    wait_for("c1 names the remedy", lambda: "config pull" in c1.ctl("cluster", "status"))


def pull_keeps_local_settings_and_removes_what_is_gone(cluster):
    c1, _, c3 = cluster
    c3.write("conf.d/mine.conf", node("mine"))
    c3.write("conf.d/own.conf", node("own") + '\nhistory : { keep = "30d"; };\n')
    claim("config pull" in c3.edit("true", status=4), "edits were overwritten")
    c3.ctl("config", "pull")
    claim("big shop" in c3.read("ephor.conf") and "local :" not in c3.read("ephor.conf"), c3.read("ephor.conf"))
    claim(not os.path.exists(c3.path("conf.d/mine.conf")) and "mine" in c3.read(".replaced/conf.d/mine.conf"), "lost")
    claim(c3.read("conf.d/own.conf").strip() == 'history : { keep = "30d"; };', c3.read("conf.d/own.conf"))
    claim("up to date" in c3.ctl("config", "pull"), "a second pull has changed something")
    c3.write("conf.d/mine.conf", node("other"))
    c3.ctl("config", "pull")
    claim("mine" in c3.read(".replaced/conf.d/mine.conf.~1~"), "a later pull has overwritten the only copy")
    c1.write("ephor.conf", "broken { }" + c1.own_settings(), 0o644)
    c1.ctl("config", "pull")
    wait_for("all files are current", lambda: not any(row["file_differs"] for row in c1.view("status")["controllers"]))


def a_comment_is_a_change_and_a_reload_does_not_undo_it(cluster):
    c1, c2, c3 = cluster
    c2.edit("echo '# Ask Ann.' >>$1", "conf.d/n2.conf")
    c1.ctl("config", "apply")
    wait_for("c3 gets the comment", lambda: c3.ctl("config", "pull") and "Ask Ann" in c3.read("conf.d/n2.conf"))


def a_failed_edit_changes_nothing(cluster):
    c1, c2, _ = cluster
    before = c2.read("conf.d/n2.conf")
    said = c2.edit("echo 'nodes : { oops' >>$1", "conf.d/n2.conf", status=1)
    claim(c2.read("conf.d/n2.conf") == before and "oops" in c2.read(said.split("Your text is in ")[1].strip()), said)
    c2.edit("true", "../elsewhere.conf", status=2)
    other = c1.write("other", f"echo '{node('n3')}' >$1")
    said = c2.edit(f"EDITOR='sh {other}' {c1.ephorctl} -s {c1.socket} config edit conf.d/n3.conf --yes --no-failures\n"
                   f"echo '{node('n4')}' >$1", "conf.d/n4.conf", status=4)
    claim("in the meantime" in said and c2.nodes() == ["n1", "n2", "n3"], said)


def an_interrupted_edit_changes_nothing(cluster):
    c2 = cluster[1]
    before = c2.read("conf.d/n2.conf")
    c2.env["EDITOR"] = "sh " + c2.write("editor", f"echo '{node('unwanted')}' >$1")
    terminal, other_end = pty.openpty()
    edit = subprocess.Popen([c2.ephorctl, "-s", c2.socket, "config", "edit", "conf.d/n2.conf", "--no-failures"],
                            env=c2.env, stdin=other_end, stdout=other_end, stderr=other_end)
    os.close(other_end)
    said = b""
    while b"Apply it" not in said:
        said += os.read(terminal, 4096)
    edit.send_signal(signal.SIGKILL)
    edit.wait()
    os.close(terminal)
    claim(b"nodes.unwanted" in said and c2.read("conf.d/n2.conf") == before, said.decode())


def a_new_file_may_come_before_the_others(cluster):
    cluster[1].edit(f"echo '{node('early')}' >$1", "conf.d/0.conf")
    claim("early" in cluster[0].nodes(), "it was not applied")


def a_rollback_has_its_files(cluster):
    c1, c2, _ = cluster
    c2.ctl("config", "rollback", "--yes")
    c1.ctl("config", "pull")
    claim(not os.path.exists(c1.path("conf.d/n3.conf")) and "Ask Ann" in c1.read("conf.d/n2.conf"), "other files")


def files_that_do_not_work_here_are_not_written(cluster):
    c1, _, c3 = cluster
    c3.write("ephor.local.conf", c3.read("ephor.local.conf") + 'ssh : { port = 23; };\n', 0o644)
    c1.edit("echo 'ssh : { port = 24; };' >>$1")
    before = c3.read("ephor.conf")
    claim("nothing was changed" in c3.ctl("config", "pull", status=1) and c3.read("ephor.conf") == before, "written")
    c3.write("ephor.local.conf", c3.own_settings() + node("local"), 0o644)
    claim("same on all controllers" in c3.ctl("config", "check", c3.conf, status=1), "a node can be local")


def a_token_works_everywhere_and_outlasts_its_controller(cluster):
    c1, c2, c3 = cluster
    made = [json.loads(c1.attempt("token", "new", name, "--out", c1.path("tokens"), "--json").stdout)
            for name in ("ann", "bob")]
    ann, bob = (row["token"] for row in made)
    wait_for("all accept them", lambda: all(c.accepts(ann) and c.accepts(bob) for c in cluster))
    c1.write("tokens", made[0]["line"] + "\n")
    wait_for("all refuse the deleted one", lambda: not any(c.accepts(bob) for c in cluster))
    eve = json.loads(c1.attempt("token", "new", "eve", "--out", c1.path("tokens"), "--json").stdout)["token"]
    c3.write("ephor.local.conf", c3.own_settings().replace('read = "token"; tokens_file = "tokens";', ""), 0o644)
    c3.ctl("config", "pull")
    c3.stop()
    c3.start()
    wait_for("the others know of it", lambda: c2.accepts(eve))
    c3.ctl("token", "revoke", "eve", "--all")
    wait_for("all refuse the revoked one", lambda: not c1.accepts(eve) and not c2.accepts(eve))
    c1.stop()
    c3.stop()
    c2.stop()
    c2.start(wait=False)
    wait_for("it works without a quorum", lambda: c2.accepts(ann))


with Controller() as one, Controller() as two, Controller() as three:
    run_cases([a_bundle_is_all_that_a_controller_needs, any_controller_edits_what_another_has_applied,
               an_outdated_file_is_no_problem, pull_keeps_local_settings_and_removes_what_is_gone,
               a_comment_is_a_change_and_a_reload_does_not_undo_it, a_failed_edit_changes_nothing,
               an_interrupted_edit_changes_nothing, a_rollback_has_its_files,
               files_that_do_not_work_here_are_not_written,
               a_new_file_may_come_before_the_others,
               a_token_works_everywhere_and_outlasts_its_controller], (one, two, three))

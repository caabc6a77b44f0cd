"""What operators do: maintenance, pause, failover, reload; and what they look at."""
import json
import os
import pty
import pwd
import re
import shutil
import signal
import subprocess
import tempfile

from lab import TOP, claim, claim_kept, claim_released, free_port, no_lapse, stays, wait_for
from scenario import HASTY, scenario


@scenario(tier="sanitized", needs=("promtool",))
def page_api_and_metrics_answer_on_the_hosts_loopback(lab):
    code, page = lab.page("/")
    claim(code == 200 and "web" in page and "10.77.0.100" in page, f"the page: {code}")
    code, text = lab.page("/api/v1/status")
    claim(code == 200 and json.loads(text)["services"][0]["active"] == "n1", f"the API: {text}")
    for path in ("/healthz", "/readyz"):
        code, text = lab.page(path)
        claim(code == 200, f"{path}: {code} {text}")
    code, metrics = lab.page("/metrics")
    claim(code == 200, f"/metrics: {code}")
    done = subprocess.run(["promtool", "check", "metrics"], input=metrics, capture_output=True,
                          text=True, check=False)
    claim(done.returncode == 0 and done.stderr == "", f"promtool: {done.stdout}{done.stderr}")
    done = subprocess.run(
        ["ip", "netns", "exec", lab.ns("c1"), os.path.join(lab.build, "ephorctl"), "--socket",
         lab.path("ctl.sock"), "check", "run", "http", "n1", "--debug", "--config",
         lab.path("ephor.conf")], capture_output=True, text=True, check=False)
    claim(done.returncode == 0 and "> GET / HTTP/1.1" in done.stdout and done.stderr == "",
          f"check run: {done}")


@scenario()
def maintenance_drains_and_ends(lab):
    lab.ctl("maintenance", "n1", "--yes", "--reason", "new disk")
    lab.client_reaches("n2")
    lab.in_journal("\\(rule 6, drain\\)")
    claim(lab.node("n1")["maintenance"], "status does not show the maintenance")
    wait_for("no action is in progress", lambda: lab.is_settled("n2"))
    refused = lab.ctl("failover", "web", "--to", "n1", "--yes", check=False)
    claim(refused.returncode == 4, f"exit {refused.returncode} instead of 4 for a refusal")
    claim("maintenance" in refused.stdout + refused.stderr, "the refusal does not say why")
    lab.ctl("maintenance", "n1", "--off")
    lab.ctl("failover", "web", "--to", "n1", "--yes")
    lab.client_reaches("n1")
    claim_released(lab.journal())


@scenario()
def pause_holds_and_resume_acts(lab):
    lab.ctl("pause", "--reason", "backup")
    lab.lab("break-service", 1)
    lab.in_journal("hold web: nothing is done \\(rule 3, paused\\)")
    claim(lab.active() == "n1" and lab.has_address(1), "something was done while paused")
    claim("paused" in lab.ctl("why", "web").stdout, "why does not name the pause")
    claim(lab.status()["cluster"]["paused"]["reason"] == "backup", "status does not tell the pause")
    lab.ctl("resume")
    lab.client_reaches("n2")


@scenario(settings=HASTY, seconds=20)
def a_backup_is_restored_onto_a_new_disk(lab):
    """By root, into a folder of root's; nodes have seen later terms than the backup has."""
    state, copy = lab.path("state"), lab.path("copy.db")
    lab.ctl("--state-dir", state, "cluster", "backup", copy)
    def seen():
        return int(lab.lab("on", 1, "cat", "/run/ephor/epoch"))
    for _ in range(2):
        before = seen()
        lab.stop()
        lab.start()
        wait_for("n1 sees a later term", lambda: seen() > before)
    lab.stop()
    shutil.rmtree(state)
    os.mkdir(state, 0o750)
    lab.ctl("--state-dir", state, "cluster", "restore", copy)
    lab.start()
    lab.lab("break-service", 1)
    lab.client_reaches("n2", 30)
    lab.mend(1)
    lab.lab("break-service", 2)
    lab.client_reaches("n1", 20)


@scenario(settings=HASTY, controllers=3, seconds=15)
def a_file_freezes_a_controller_or_a_node(lab):
    """Without ephorctl, and whoever leads: nothing moves until the file is gone."""
    cluster = lab.cluster
    path = os.path.join(cluster.follower().home, "state", "freeze")
    with open(path, "w", encoding="utf-8") as file:
        file.write("the rack is being moved\n")
    wait_for("it is told", lambda: "the rack is being moved" in cluster.leader().ctl("status").stdout)
    lab.lab("break-service", 1)
    wait_for("it is held", lambda: any("rule 22" in line["text"] for line in cluster.leader().journal()))
    stays("nothing moves", lambda: lab.has_address(1), 2)
    os.unlink(path)
    lab.client_reaches("n2")
    cluster.service_is("n2")
    lab.mend(1)
    lab.lab("on", 2, "sh", "-c", "echo disk swap >/run/ephor/freeze")
    wait_for("n2 is frozen", lambda: "n2: frozen by a file 'freeze': disk swap" in
             cluster.leader().ctl("status").stdout)
    wait_for("n1 works again", lambda: all(
        m["state"] == "ok" for m in cluster.leader().json("status")["services"][0]["members"]))
    done = cluster.leader().ctl("failover", "web", "--yes", check=False)
    claim(done.returncode == 4 and "remove it first" in done.stderr, f"{done}")
    lab.lab("break-service", 2)
    wait_for("it is held", lambda: "n2 is frozen" in
             cluster.leader().ctl("why", "web").stdout)
    stays("n2 keeps what it has", lambda: lab.has_address(2), 2, no_lapse)
    lab.lab("on", 2, "rm", "/run/ephor/freeze")
    lab.client_reaches("n1")


@scenario(seconds=10)
def what_is_foretold_is_what_happens(lab):
    """simulate says the steps in which the real daemon then moves the service, and a pause with an
    end ends."""
    def steps(lines):
        return [(line["event"], line["object"], line["text"].split(":")[0],
                 "".join(re.findall(r"\(rule \d+", line["text"])))
                for line in lines if line["event"] in ("decision", "vip", "service")]
    foretold = json.loads(lab.ctl("--json", "simulate", "--fail", "web", "--stuck", "n1").stdout)
    before = lab.journal()[-1]["index"]
    lab.lab("break-service", 1)
    lab.client_reaches("n2")
    lab.in_journal("service web: is active on n2", after=before)
    real = steps(line for line in lab.journal() if line["index"] > before)
    all_steps = steps(foretold["lines"])
    claim(all_steps[:len(real)] == real, f"foretold: {all_steps}, real: {real}")
    claim({(name, rule) for _, name, _, rule in all_steps[len(real):]} == {("web on n1", "(rule 9")},
          "later only the standby's restart is tried again")
    listed = re.search(r"(\d+)  .*web: is critical.*; is active on n2, [\d.]+ s", lab.ctl("report").stdout)
    claim(listed, lab.ctl("report").stdout)
    text = lab.ctl("report", listed.group(1)).stdout
    claim(re.search(r"\| \+[\d.]+ s \| decision \| web \| move from n1 to n2: .*\(rule 12, move\) \|", text),
          text)
    lab.mend(1)
    wait_for("n1 works", lab.all_ok)
    lab.ctl("pause", "--for", "2s")
    lab.ctl("drain", "n2", "--for", "1h", "--yes", check=False)
    lab.in_journal("the pause has expired")
    lab.client_reaches("n1")


def drill_command(lab, *args, place="cli"):
    """ephorctl drill among the clients."""
    return ["ip", "netns", "exec", lab.ns(place), os.path.join(lab.build, "ephorctl"), "--socket",
            lab.path("ctl.sock"), "drill", "web", *args]


def drill(lab, *args):
    return subprocess.Popen(drill_command(lab, "--yes", *args), stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True, env=lab.env)


def summary(text):
    """The last line of a drill: its keys and values."""
    return dict(re.findall(r"(\w+)=(\S+)", text.splitlines()[-1]))


@scenario(tier="slow", settings='run = "active"; stop = [ "/run/node/nginx-ctl", "stop" ]; '
          'start = [ "sh", "-c", "sleep 1; /run/node/nginx-ctl start" ];',
          patient=True, seconds=30, settle=False)
def a_drill_tells_what_clients_see(lab):
    """As the lab's own client does, which asks one after the other and waits for 0.25 s."""
    lab.lab("stop-service", 2)
    lab.start()
    wait_for("web is steady on n1", lambda: lab.is_settled("n1") and lab.client() == "n1", 40)
    lab.poll()
    process = drill(lab, "--reason", "friday")
    text = process.communicate(timeout=120)[0]
    told = summary(text)
    claim(process.returncode == 0 and told["result"] == "ok" and told["active"] == "n1", text)
    outages, _ = lab.tools.pop("poll").end()
    seen = sorted((outage["outage_ms"] for outage in outages), reverse=True)[:2]
    measured = sorted((int(told["there_outage_ms"]), int(told["back_outage_ms"])), reverse=True)
    both = f"measured: {measured} ms, seen: {seen} ms\n{text}"
    claim(len(seen) == 2 and min(measured) > 1000, both)
    no_lapse(all(abs(m - s) < 400 for m, s in zip(measured, seen)), both)  # Two clients measured the same outages.
    claim(int(told["there_active_ms"]) > 1000 and "start on n2: done" in text, text)
    lab.in_journal("failover of web to n1: drill: friday")
    # what nobody knew: it cannot start there
    lab.lab("break-service", 2)
    process = drill(lab)
    text = process.communicate(timeout=120)[0]
    told = summary(text)
    claim(process.returncode == 1 and told["result"] == "failed" and told["active"] == "n1", text)
    claim("n2 did not take over" in text, text)
    lab.client_reaches("n1")


@scenario(patient=True)
def a_drill_that_is_interrupted_leaves_the_service_steady(lab):
    before = lab.journal()[-1]["index"]
    process = drill(lab)
    lab.in_journal("failover of web to n2: drill", after=before)
    process.send_signal(signal.SIGINT)
    text = process.communicate(timeout=60)[0]
    claim(process.returncode == 1 and "n1 to n2: interrupted" in text, text)
    claim(summary(text)["active"] == "n2" and lab.is_settled("n2"), text)
    lab.client_reaches("n2")


@scenario(tier="slow", controllers=3, seconds=30)
def a_drill_comes_home_past_a_change_of_leaders(lab):
    leader, follower = lab.cluster.leader(), lab.cluster.follower()
    process = subprocess.Popen(["ip", "netns", "exec", lab.ns("cli"),
                                *follower.command("drill", "web", "--yes")], env=lab.env,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    text = ""
    while "goes to n1" not in text:  # then it asks for that
        line = process.stdout.readline()
        claim(line != "", text)
        text += line
    leader.kill()
    text += process.stdout.read()
    claim(process.wait() == 0 and summary(text)["active"] == "n1", text)
    lab.cluster.service_is("n1")
    process = subprocess.run(follower.command("drill", "web", "--yes"), capture_output=True, text=True,
                             timeout=60, env=lab.env, check=False)
    claim(process.returncode == 4 and f"the controller {leader.name}: absent" in process.stderr,
          f"{process}")


@scenario(patient=True)
def a_drill_looks_again_after_it_has_asked(lab):
    ours, its = pty.openpty()
    os.set_blocking(ours, False)
    said = bytearray()

    def says(text):
        try:
            said.extend(os.read(ours, 65536))
        except OSError:  # nothing new, or its end
            pass
        return text in said.decode(errors="replace")
    process = subprocess.Popen(drill_command(lab), stdin=its, stdout=its, stderr=its, env=lab.env)
    os.close(its)
    wait_for("it asks", lambda: says("Drill it? [y/N]"))
    claim(says("And then:"), "it does not show both ways")
    lab.ctl("pause")
    os.write(ours, b"y\n")
    wait_for("it says why not", lambda: says("'ephorctl resume' first"))
    claim(process.wait(20) == 4 and lab.is_settled("n1"), said.decode())
    os.close(ours)


@scenario(tier="sanitized", patient=True)
def reload_keeps_state_and_refuses_nonsense(lab):
    lab.edit(('interval = "1s"', 'intervall = "1s"'))
    lab.reload()
    lab.in_log('intervall: unknown setting; did you mean .interval')
    wait_for("status tells it", lambda: "intervall" in json.dumps(lab.status()["config"]))
    lab.edit(('intervall = "1s"', 'interval = "700ms"'))
    index = lab.journal()[-1]["index"]
    lab.reload()
    lab.in_journal("policy lab: adopted", after=index)
    lab.settled()
    _, totals = lab.watched()
    claim_kept(totals, f"the reload moved it: {totals}")


@scenario(seconds=5)
def the_actor_is_root_if_a_node_is_this_machine(lab):
    """From the next start on: nothing is interrupted by a reload."""
    def actors_user():
        with open(f"/proc/{lab.process('actor')['pid']}/status", encoding="utf-8") as f:
            return f.read().split("Uid:")[1].split()[0]
    here = 'here : { address = "10.77.0.1"; transport = "local"; checks = [ "load" ]; };'
    claim(actors_user() == "64103", "it is not its own user")
    lab.edit(("nodes : {", "nodes : { " + here))
    lab.reload()
    lab.in_log("transport of the first node that is this machine changed: restart ephord")
    lab.stop()
    lab.start()
    lab.settled()
    claim(actors_user() == "0", "it cannot work on this machine")
    lab.edit((here, ""))
    lab.reload()
    lab.in_log("not adopted: the file contains policy")
    os.kill(lab.process("actor")["pid"], signal.SIGKILL)
    wait_for("another actor", lambda: lab.process("actor")["restarts"] == 1 and lab.process("actor")["up"])
    claim(actors_user() == "0", "it cannot work where the policy in force says")


@scenario()
def two_ephords_do_not_share_a_directory(lab):
    done = subprocess.run([os.path.join(lab.build, "ephord"), "-c", lab.path("ephor.conf")],
                          capture_output=True, text=True, timeout=20, check=False)
    claim(done.returncode == 75, f"exit {done.returncode} instead of 75: {done.stderr}")
    claim("another ephord" in done.stderr, done.stderr)
    lab.settled()


@scenario(settle=False)
def local_service_is_restarted_without_root(lab):
    """The demo for those who are not root: no SSH, no address, as an ordinary user."""
    user = pwd.getpwnam("nobody")
    folder = tempfile.mkdtemp(prefix="ephor-local-")
    os.chown(folder, user.pw_uid, user.pw_gid)
    as_user = ["setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups"]
    script = os.path.join(TOP, "etc/lab/local.sh")
    socket = os.path.join(folder, "ctl.sock")
    ephord = None

    def ctl(*args):
        return subprocess.run([*as_user, os.path.join(lab.build, "ephorctl"), "--socket", socket,
                               *args], capture_output=True, text=True, check=False).stdout

    def is_ok():
        return json.loads(ctl("--json", "status")).get("state") == "ok"
    try:
        subprocess.run([*as_user, script, "up", folder, str(free_port())], check=True, cwd="/")
        with open(lab.log_path, "ab") as log:
            ephord = subprocess.Popen([*as_user, os.path.join(lab.build, "ephord"), "--config",
                                       os.path.join(folder, "ephor.conf")], stdout=log, stderr=log,
                                      cwd="/")
        wait_for("the service is ok", is_ok)
        subprocess.run([*as_user, script, "stop", folder], check=True, cwd="/")
        wait_for("it is restarted", lambda: "works again after the restart" in
                 ctl("journal", "-n", "100"))
        wait_for("the service is ok again", is_ok)
        ephord.terminate()
        claim(ephord.wait(20) == 0, "ephord did not end cleanly")
    finally:
        if ephord is not None:
            ephord.kill()
            ephord.wait()
        subprocess.run([*as_user, script, "down", folder], check=False, cwd="/")
        shutil.rmtree(folder, ignore_errors=True)


@scenario(settle=False, seconds=5)
def nodes_that_say_something_of_their_own_are_understood(lab):
    """Warnings of a shell or a profile, without an end, come between Ephor's own lines."""
    talks = ('command="printf \'this node is monitored\' >&2; sleep 0.1; '
             'exec sh -c \\"$SSH_ORIGINAL_COMMAND\\"" ')
    for n in (1, 2):
        with open(lab.path(f"n{n}", "authorized_keys"), encoding="utf-8") as file:
            key = file.read()
        with open(lab.path(f"n{n}", "authorized_keys"), "w", encoding="utf-8") as file:
            file.write(talks + key)
    lab.start()
    lab.settled()
    claim("does not answer" not in lab.log(), "a line of theirs was taken for one of ours")

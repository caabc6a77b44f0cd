"""The recipes of doc/operations.md, followed while a client requests its page."""
# mypy: allow-untyped-decorators
import json
import os
import re
import shutil
import signal
import subprocess
import time
from typing import Any

from cluster import Controller
from lab import Lab, ask, claim, no_lapse, stays, wait_for
from leading import another_leads
from pair import pair_of, take_over
from scenario import NO_PROMISES, scenario


def problems_of(controller: Controller) -> str:
    return " / ".join(f"{p['object']}: {p['text']}" for p in controller.json("status").get("problems", []))


def remove(cluster: Any, victim: Controller, asked: Controller) -> None:
    done = asked.ctl("cluster", "remove", victim.name, "--yes")
    claim(f"controller {victim.name} was removed" in done.stdout, f"{done}")
    if victim.process is None:
        victim.start()
    wait_for(f"{victim.name} knows that it was removed", lambda: "was removed from the cluster" in problems_of(victim))
    claim("is down" not in victim.json("status")["headline"], f"{victim.json('status')['headline']}")
    victim.stop()
    for rest in ("state", "cluster"):
        shutil.rmtree(os.path.join(victim.home, rest))
    leader, bundle = cluster.leader(), cluster.lab.path(f"{victim.name}-again.bundle")
    leader.ctl("cluster", "add", victim.name, f"10.77.0.{victim.name[1:]}", "--out", bundle,
               "--dir", os.path.join(leader.home, "cluster"), "--ca-key", cluster.lab.path("ca.key"))
    cluster.offline("cluster", "join", bundle, "--dir", os.path.join(victim.home, "cluster"),
                    "--state-dir", os.path.join(victim.home, "state"))
    os.unlink(bundle)
    victim.start()
    wait_for(f"{victim.name} votes again", lambda: cluster.is_voter(victim.name), 30)


@scenario(tier="slow", controllers=3, seconds=30, patient=False)
def a_controller_is_removed_in_any_order(lab: Lab) -> None:
    """Leader or follower, running or stopped, on itself or on another one; with leases of a second."""
    cluster: Any = lab.cluster
    shutil.copy(lab.path("cluster", "ca.key"), lab.path("ca.key"))
    begin = cluster.leader().journal()[-1]["index"]
    term = cluster.leader().cluster()["log"]["term"]
    follower = cluster.follower()
    remove(cluster, follower, follower)
    remove(cluster, cluster.leader(), cluster.follower())
    leader = cluster.leader()
    remove(cluster, leader, leader)
    no_lapse(cluster.leader().cluster()["log"]["term"] <= term + 2, "there were elections besides the two transfers")
    leader, follower = cluster.leader(), cluster.follower()
    leader.stop()
    remove(cluster, leader, follower)
    lost = [line for line in cluster.leader().journal() if line["index"] > begin and line["event"] == "vip"]
    claim(not lost, f"the address did not stay: {lost}")


@scenario(tier="slow", controllers=3, seconds=15)
def the_founder_is_replaced_without_its_ca_key(lab: Lab) -> None:
    """The error names the steps, and they work."""
    cluster: Any = lab.cluster
    c1, c2, c3 = cluster.all
    dirs = {c: os.path.join(c.home, "cluster") for c in cluster.all}
    c1.kill()
    for rest in ("state", "cluster"):
        shutil.rmtree(os.path.join(c1.home, rest))
    c2.ctl("cluster", "remove", "c1", "--yes")
    add = ("cluster", "add", "c1", "10.77.0.1", "--dir", dirs[c2], "--out", lab.path("c1.bundle"))
    done = c2.ctl(*add, check=False)
    claim(done.returncode == 1 and "cluster renew --new-ca" in done.stderr, f"{done}")
    c2.ctl("cluster", "renew", "--new-ca", "--dir", dirs[c2])
    c3.ctl("cluster", "trust", os.path.join(dirs[c2], "ca.crt"), "--dir", dirs[c3])
    for controller in (c2, c3):
        controller.ctl("config", "apply")
    c2.ctl(*add)
    cluster.offline("cluster", "join", lab.path("c1.bundle"), "--dir", dirs[c1], "--state-dir", lab.path("state"))
    c1.start()
    wait_for("c1 votes", lambda: cluster.is_voter("c1"), 30)
    wait_for("c3 is linked to it", lambda: (c3.member("c1") or {}).get("connected"))
    cluster.service_is("n1")


def change_address(lab: Lab, controller: Controller) -> None:
    lab.lab("in", controller.name, "ip", "addr", "del", f"{controller.address}/24", "dev", "eth0")
    controller.address = f"10.77.0.6{controller.name[1:]}"
    lab.lab("in", controller.name, "ip", "addr", "add", f"{controller.address}/24", "dev", "eth0")


@scenario(tier="slow", controllers=3, seconds=35)
def controllers_get_new_addresses(lab: Lab) -> None:
    """That is tried with three controllers, with two, and with one."""
    cluster: Any = lab.cluster
    c1, c2, c3 = cluster.all
    for moved in (c3, c2):
        change_address(lab, moved)
        moved.stop()
        if moved is c2:
            take_over(c1)
        cluster.leader().ctl("cluster", "remove", moved.name, "--yes")
        cluster.add_anew(moved)
        wait_for(f"{moved.name} votes again", lambda: cluster.is_voter(moved.name))
        claim(lab.client() == "n1", "the service has not stayed")
        c1.ctl("cluster", "remove", moved.name, "--yes")
        moved.stop()
        wait_for("the others are a pair", lambda: moved is c2 or pair_of(c1))
    c1.stop()
    change_address(lab, c1)
    path = lab.path("cluster", "cluster.json")
    write(path, read(path).replace("10.77.0.1:", f"{c1.address}:"))
    c1.start()
    wait_for("the log has the new address", lambda: c1.address in (c1.member("c1") or {}).get("address", ""))
    cluster.add_anew(c2)
    wait_for("c2 votes", lambda: cluster.is_voter("c2"))


def run_on(lab: Lab, controller: Controller, *args: str) -> "subprocess.CompletedProcess[str]":
    """ephorctl in the network of that controller, from which it reaches the nodes."""
    return subprocess.run(["ip", "netns", "exec", lab.ns(controller.name), *controller.command(*args)], env=lab.env,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def write(path: str, text: str) -> None:
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


@scenario(controllers=3, seconds=8)
def apply_names_the_files_that_other_controllers_need(lab: Lab) -> None:
    cluster: Any = lab.cluster
    c1 = cluster.all[0]
    ca, path = shutil.copy("/etc/ssl/certs/ca-certificates.crt", lab.path("site-ca.pem")), f"{c1.home}/ephor.conf"
    check = f'site : {{ url = "https://10.77.0.11/"; tls_ca = "{ca}"; }};'
    write(path, re.sub(r"^checks *: *\{", rf"\g<0> {check}", read(path), count=1, flags=re.M))
    done = run_on(lab, c1, "config", "apply", "--yes", "--no-failures")
    claim(f"The other controllers need the new file {ca}" in done.stdout, f"{done}")


@scenario(controllers=3, nodes=3, seconds=12)
def a_node_is_added_for_all_controllers(lab: Lab) -> None:
    """No controller has its host key. The others then have outdated files, and are not advised to apply them."""
    cluster: Any = lab.cluster
    c1, c2, c3 = cluster.all
    write(lab.path("known_hosts"), "".join(read(lab.path("known_hosts")).splitlines(True)[:2]))
    before, keys = read(lab.path("ephor.conf")), read(lab.path("n3", "authorized_keys"))
    add = ("node", "add", "n3", "10.77.0.13")
    done = run_on(lab, c1, *add)
    claim(done.returncode == 1 and "--fingerprint SHA256:" in done.stderr, f"it was not confirmed: {done}")
    done = run_on(lab, c1, *add, "--yes", "--fingerprint", "SHA256:another")
    claim(done.returncode == 1 and "not among those given" in done.stderr, f"{done}")
    fingerprint = subprocess.check_output(["ssh-keygen", "-lf", lab.path("n3", "host_key.pub")], text=True).split()[1]
    confirmed = (*add, "--yes", "--fingerprint", fingerprint)
    write(lab.path("n3", "authorized_keys"), "")
    done = run_on(lab, c1, *confirmed)
    claim(done.returncode == 1 and "authorized_keys?" in done.stderr and keys.split()[1] in done.stdout, f"{done}")
    write(lab.path("n3", "authorized_keys"), keys)
    claim(run_on(lab, c1, *confirmed, "--dry-run").returncode == 0, "the dry run failed")
    claim(read(lab.path("ephor.conf")) == before, "the file was changed before all was well")
    done = run_on(lab, c1, *confirmed)
    claim(done.returncode == 0 and all(f"from c{n}: ok" in done.stdout for n in (1, 2, 3)), f"{done}")

    wait_for("c2 is advised to update its file", lambda: "config pull" in c2.ctl("cluster", "status").stdout)
    claim("c2: its file" not in problems_of(c2), "an outdated file is a problem")
    for command in (("status",), ("cluster", "status"), ("config", "history")):
        claim("config apply" not in c2.ctl(*command).stdout, f"{command} advises to undo the change")
    edit = 'roll : { commands = [ "true" ]; };\n'
    write(os.path.join(c2.home, "ephor.conf"), read(os.path.join(c2.home, "ephor.conf")) + edit)
    done = run_on(lab, c2, "node", "add", "n1", "--yes")
    claim(done.returncode == 4 and "is outdated" in done.stderr and "--dry-run" in done.stderr, f"{done}")
    shown = c2.ctl("config", "show").stdout
    claim('url = "http://$ADDRESS$/"' in shown and "10.77.0.13" in shown, shown)
    own = read(os.path.join(c2.home, "ephor.conf"))
    write(os.path.join(c2.home, "ephor.conf"), shown + own[own.index("local : {"):own.index("nodes : {")])
    claim("unchanged" in c2.ctl("config", "apply").stdout, "what config show printed is another policy")
    wait_for("the file of c2 is current", lambda: not c2.cluster()["file_differs"])
    done = run_on(lab, c3, "node", "add", "n3", "--yes")
    claim(done.returncode == 0 and "10.77.0.13" in read(os.path.join(c3.home, "ephor.conf")), f"unedited: {done}")

    lab.edit(tuple(read(lab.path(node, "host_key.pub")).split()[1] for node in ("n3", "n1")))
    done = run_on(lab, c1, "node", "add", "n3", "--yes")
    claim(done.returncode == 1 and "NOT THE KEY THAT IT HAD" in done.stdout, f"--yes accepts a changed key: {done}")
    done = run_on(lab, c1, "node", "add", "n3", "--yes", "--fingerprint", fingerprint)
    claim(done.returncode == 0 and "(unchanged)" in done.stdout, f"the key was not corrected: {done}")


@scenario(controllers=3, settle=False, seconds=8)
def a_wrong_key_is_named_everywhere_and_corrected_without_a_reload(lab: Lab) -> None:
    """c2 has a key that the nodes do not accept."""
    cluster: Any = lab.cluster
    key = lab.path("c2", "own_key")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    lab.edit((lab.path("ssh_key"), key), controller="c2")
    cluster.found()
    cluster["c1"].start()
    wait_for("c1 leads", cluster["c1"].leads)
    for name in ("c3", "c2"):
        cluster.add(name).start()
        wait_for(f"{name} votes", lambda: cluster.is_voter(name), 30)
    cause = "from c2: user root cannot log in (is the key in its authorized_keys?)"
    for controller in cluster.all:
        wait_for(f"{controller.name} names the cause",
                 lambda: f"n1: unreachable over SSH {cause}" in controller.ctl("status").stdout)
        why = controller.ctl("why", "n1").stdout
        claim(cause in why and "on c2, run 'ephorctl node add n1'" in why and "mtr" not in why, why)
    shutil.copy(lab.path("ssh_key"), key)
    wait_for("c2 logs in", lambda: "SSH" not in problems_of(cluster["c1"]))


MOVES = """receivers : { chat : { type = "command"; command = [ "/bin/sh", "-c", "{ cat; echo; } >>%s" ];
  moves = true; group_wait = "%s"; after = "1h"; }; };
checks : {"""


@scenario(controllers=3, seconds=20)
def each_move_is_notified_once(lab: Lab) -> None:
    """The leader fails after a move and before its notification is due, and the status processes of the others
    restart. The next leader sends it."""
    cluster: Any = lab.cluster
    path = lab.path("chat")
    write(path, "")
    os.chmod(path, 0o666)

    def titles() -> list[str]:
        return [json.loads(line)["title"] for line in read(path).split("\n")[:-1]]

    lab.edit_all(("checks : {", MOVES % (path, "6s")))
    first = cluster.leader()
    first.ctl("config", "apply", "--yes")
    wait_for("n2 is fit", lambda: first.ctl("switchover", "web", "--yes", check=False).returncode == 0)
    wait_for("the log has the notification", lambda: any(
        line["text"] == "was notified of moves" for line in first.journal()))
    first.ctl("switchover", "web", "--yes")
    cluster.agree()
    for pid in [c.pid_of("status") for c in cluster.all if c is not first]:
        claim(pid > 0, "a controller names no status process")
        os.kill(pid, signal.SIGKILL)
    first.kill()
    another_leads(cluster, first)
    wait_for("the second move is notified", lambda: len(titles()) > 1)
    claim(titles() == ["[MOVED] web moved from n1 to n2 (lab)", "[MOVED] web moved from n2 to n1 (lab)"], f"{titles()}")
    claim(json.loads(read(path).split("\n")[1])["count"] == 1, "the first move was sent again")


def availability_of(controller: Controller, from_ms: int, to_ms: int) -> Any:
    answer = ask(os.path.join(controller.home, "ctl.sock"), f"availability?service=web&from={from_ms}&to={to_ms}")
    return next((o for o in (answer or {}).get("objects", []) if o["kind"] == "service"), {})


@scenario(tier="slow", controllers=3, seconds=30, edits=[NO_PROMISES])
def all_controllers_count_an_outage_that_one_saw(lab: Lab) -> None:
    """Two controllers are off, so the address expires. Their absence is longer than the archive bridges."""
    cluster: Any = lab.cluster
    survivor = cluster.follower()
    others = [c for c in cluster.all if c is not survivor]
    from_ms = int(time.time() * 1000)
    for controller in others:
        controller.kill()
    wait_for("the address expires", lambda: not lab.has_address(1))
    stays("the address is down", lambda: not lab.has_address(1), 13)
    others[0].start()
    lab.settled()
    to_ms = int(time.time() * 1000)
    others[1].start()
    for controller in cluster.all:
        wait_for(f"{controller.name} knows all of that time",
                 lambda: availability_of(controller, from_ms, to_ms).get("not_watched_ms") == 0)
    figures = [availability_of(controller, from_ms, to_ms) for controller in cluster.all]
    claim(figures[0]["critical_ms"] > 10000 and figures[0] == figures[1] == figures[2], f"{figures}")


@scenario(tier="slow", controllers=3, seconds=15)
def a_lost_cluster_is_restored_from_a_backup(lab: Lab) -> None:
    """On a new machine, and with nodes that have to be handed over."""
    cluster: Any = lab.cluster
    c1, state = cluster["c1"], ("--state-dir", lab.path("state"))
    c1.ctl("downtime", "web", "--for", "1h", "--reason", "in the backup")
    c1.ctl("cluster", "backup", lab.path("ephor.db"), *state)
    cluster.close(False)
    shutil.rmtree(lab.path("state"))
    cluster.offline("cluster", "restore", lab.path("ephor.db"), *state)
    cluster.offline("cluster", "recover", "--yes", *state)
    c1.start()
    command = wait_for("the status names the command", lambda: re.search("there: (echo .*?handover)", problems_of(c1)))
    for node in (1, 2):
        lab.lab("on", node, "sh", "-c", command.group(1))
    wait_for("the nodes obey again", lambda: all(node["reachable"] for node in c1.json("status")["nodes"]))
    lab.client_reaches("n1")
    claim("in the backup" in c1.ctl("status").stdout, "the downtime was lost")

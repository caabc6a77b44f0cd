#!/usr/bin/env python3
"""The faults of controllers, networks and engines, for every engine: each scenario exists as NAME_with_ENGINE.

Takes the options of run.py; "make check-engines" runs all. The servers of an engine run in the client's network,
which all controllers reach. In each scenario the address is watched and must never be on two nodes.
"""
import base64
import glob
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import fast_profile  # noqa: E402
import run  # noqa: E402
from bad_input import fill  # noqa: E402
from lab import TOP, Failed, Lab, Skipped, claim, claim_kept, need, no_lapse, stays, wait_for  # noqa: E402
from leading import children, everything_of, send  # noqa: E402
from many_eyes import cut_off, join  # noqa: E402
from scenario import HASTY, NO_PROMISES, SCENARIOS, scenario  # noqa: E402

SERVER = "10.77.0.50"
NAME = 'name = "lab";'


class Engine:
    """Raft, and what others do unless they say otherwise."""
    name = "raft"
    controllers = 3
    lease_s = 5
    settings = ""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.process: subprocess.Popen[bytes] | None = None

    def command(self) -> list[str]:
        return []

    def start(self) -> None:
        if self.command():
            with open(self.lab.path("engine.log"), "ab") as log:
                self.process = subprocess.Popen(["ip", "netns", "exec", self.lab.ns("cli"), *self.command()],
                                                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def configure(self) -> None:
        self.lab.edit_all((NAME, f'{NAME} quorum : {{ engine = "{self.name}"; {self.settings} }};'))

    def end_hold(self) -> None:
        """End the leader's hold on the lock at once, without its knowledge."""
        raise NotImplementedError


class Etcd(Engine):
    name = "etcd"
    controllers = 2
    settings = f'endpoints = [ "http://{SERVER}:2381", "http://{SERVER}:2379" ];'  # nothing listens on the first

    def command(self) -> list[str]:
        need("etcd")
        url = f"http://{SERVER}:2379"
        return ["etcd", "--data-dir", self.lab.path("engine"), "--listen-client-urls", url,
                "--advertise-client-urls", url, "--quota-backend-bytes", str(4 << 20)]

    def ask(self, path: str, **body: Any) -> Any:
        with open(self.lab.path("question"), "w", encoding="ascii") as f:
            json.dump(body, f)
        return json.loads(self.lab.lab("in", "cli", "curl", "-sS", "--noproxy", "*", "-d", f"@{f.name}",
                                       f"http://{SERVER}:2379/v3/{path}"))

    def end_hold(self) -> None:
        lock = self.ask("kv/range", key=base64.b64encode(b"/ephor/log/lock").decode())["kvs"][0]
        self.ask("lease/revoke", ID=lock["lease"])


class ZooKeeper(Engine):
    name = "zookeeper"
    controllers = 2
    lease_s = 7
    settings = f'endpoints = [ "{SERVER}:2182", "{SERVER}:2181" ];'  # nothing listens on the first
    jar = "/usr/share/java/zookeeper.jar"
    java = ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1", "-cp", jar]

    def command(self) -> list[str]:
        if not os.path.exists(self.jar) or not os.path.exists(os.path.join(self.lab.build, "ephor-quorum-zookeeper")):
            raise Skipped("apt-get install libzookeeper-java libzookeeper-mt-dev, and configure again")
        return [*self.java, "-Dzookeeper.admin.enableServer=false", "-Dzookeeper.preAllocSize=1024",
                "org.apache.zookeeper.server.ZooKeeperServerMain", "2181", self.lab.path("engine"), "2000"]

    def end_hold(self) -> None:
        self.lab.lab("in", "cli", *self.java, "org.apache.zookeeper.ZooKeeperMain", "-server", f"{SERVER}:2181",
                     "delete", "/ephor/lock")


class SmallZooKeeper(ZooKeeper):
    """With a disk of its own, which a scenario can fill."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        os.mkdir(lab.path("engine"))
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", lab.path("engine")], check=True)


def documented_lease_s(engine: str) -> int:
    with open(os.path.join(TOP, "doc/quorums.md"), encoding="utf-8") as f:
        found = re.search(f'engine = "{engine}";.*?lease = "(\\d+)s";', f.read(), re.DOTALL)
    assert found is not None
    return int(found.group(1))


class Ensemble(ZooKeeper):
    """Three servers with the timing of zoo_sample.cfg, and the lease that the manual recommends."""
    lease_s = documented_lease_s("zookeeper")
    settings = "endpoints = [ " + ", ".join(f'"{SERVER}:{n}2181"' for n in (1, 2, 3)) + " ];"

    def start(self) -> None:
        super().command()  # skips the scenario if ZooKeeper is missing
        self.servers = {n: self.start_server(n) for n in (1, 2, 3)}
        wait_for("all servers serve", lambda: all(map(self.mode_of, self.servers)), 120, 0.5)

    def start_server(self, n: int) -> subprocess.Popen[bytes]:
        folder = self.lab.path(f"zookeeper{n}")
        os.mkdir(folder)
        with open(f"{folder}/myid", "w", encoding="ascii") as f:
            f.write(f"{n}\n")
        with open(f"{folder}/zoo.cfg", "w", encoding="ascii") as f:
            f.write(f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={folder}\nclientPort={n}2181\n"
                    "admin.enableServer=false\npreAllocSize=1024\n")
            f.writelines(f"server.{i}={SERVER}:{i}2888:{i}3888\n" for i in (1, 2, 3))
        with open(self.lab.path("engine.log"), "ab") as log:
            return subprocess.Popen(["ip", "netns", "exec", self.lab.ns("cli"), *self.java,
                                     "org.apache.zookeeper.server.quorum.QuorumPeerMain", f.name],
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def mode_of(self, n: int) -> str:
        said = self.lab.lab("in", "cli", "timeout", "2", "bash", "-c",
                            f"exec 3<>/dev/tcp/{SERVER}/{n}2181; echo srvr >&3; cat <&3", check=False)
        return "".join(re.findall(r"Mode: (\w+)", said))


ENGINES: list[type[Engine]] = [Engine, Etcd, ZooKeeper]
EXTERNAL = ENGINES[1:]
Body = Callable[[Any, Any, Any], None]
SCENARIOS.clear()


def with_each(engines: list[type[Engine]], controllers: int = 0,
              begins_with_raft: bool = False, has_promises: bool = False) -> Callable[[Body], Body]:
    """The body gets the lab, its cluster with the service steady on n1, and the engine. Promises would hide a
    leader that is late, so there are none by default, and the lease outlasts an election."""
    def add(body: Body) -> Body:
        for kind in engines:
            def function(lab: Any, kind: type[Engine] = kind) -> None:
                engine = kind(lab)
                engine.start()
                if not begins_with_raft:
                    engine.configure()
                lab.cluster.form()
                lab.cluster.service_is("n1")
                body(lab, lab.cluster, engine)
            function.__name__ = f"{body.__name__}_with_{kind.name}"
            lease = ('interface = "eth0";', f'interface = "eth0"; lease = "{kind.lease_s}s";')
            scenario(settings=HASTY, controllers=controllers or kind.controllers, settle=False, patient=False,
                     edits=[] if has_promises else [lease, NO_PROMISES], tier="slow", seconds=40)(function)
        return body
    return add


def another_leads(cluster: Any, old: Any) -> Any:
    return wait_for("another controller leads",
                    lambda: next((c for c in cluster.running() if c is not old and c.leads()), None), 30)


def never_left(lab: Any) -> None:
    changes, _ = lab.watched()
    since_first = itertools.dropwhile(lambda change: not change.get("holds"), changes)
    claim({change["node"] for change in changes} == {"n1"}, f"the address left n1: {changes}")
    no_lapse([change["holds"] for change in since_first] == [True], f"the address left n1: {changes}")


def fails_over(lab: Any, cluster: Any) -> None:
    lab.lab("break-service", 1)
    cluster.service_is("n2")
    lab.client_reaches("n2")


def trouble_of(controller: Any) -> str:
    return " ".join(p["text"] for p in controller.json("status").get("problems", []) if p["object"] == "engine")


def processor_seconds(controller: Any) -> float:
    """Of its quorum process, with all threads."""
    with open(f"/proc/{children(controller)['quorum']}/stat", encoding="ascii") as f:
        return sum(map(int, f.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")


@with_each(ENGINES)
def a_killed_leader_costs_no_address(lab: Any, cluster: Any, engine: Engine) -> None:
    for _ in range(2):
        leader = cluster.leader()
        leader.kill()
        another_leads(cluster, leader)
        leader.start()
        cluster.agree()
    claim(cluster.leader().cluster()["log"]["engine"] == engine.name, "the status names another engine")
    stays("the address is on n1", lambda: lab.has_address(1), engine.lease_s, no_lapse)
    never_left(lab)


@with_each(ENGINES)
def a_paused_leader_gives_nothing_back(lab: Any, cluster: Any, engine: Engine) -> None:
    """It wakes after 1, 2 and 5 leases and finds the address moved."""
    for leases, old, new in ((1, 1, 2), (2, 2, 1), (5, 1, 2)):
        wait_for("all is well", lambda: cluster.leader().ctl("status", "--exit-code", check=False).returncode == 0, 60)
        leader = cluster.leader()
        pids = everything_of(leader)
        send(signal.SIGSTOP, pids)
        process, leader.process = leader.process, None  # not to be asked
        lab.lab("break-service", old)
        stays("it is paused", lambda: True, leases * engine.lease_s)
        cluster.service_is(f"n{new}")
        send(signal.SIGCONT, pids)
        leader.process = process
        stays("the old node stays without", lambda n=old: not lab.has_address(n), 2)
        lab.mend(old)
        cluster.agree()


@with_each(ENGINES)
def a_leader_that_is_cut_off_is_replaced(lab: Any, cluster: Any, engine: Engine) -> None:
    for cut, heal in ((("drop", "in"), "undrop"), (("drop", "out"), "undrop"), (("cut",), "heal")):
        leader = cluster.leader()
        lab.lab(cut[0], leader.name, *cut[1:])
        another_leads(cluster, leader)
        wait_for("the old one knows", lambda c=leader: not c.leads())
        lab.lab(heal, leader.name)
        wait_for("they are linked", lambda: all(m.get("connected", True) for c in cluster.all
                                                for m in c.cluster()["members"]), 40)
        cluster.agree()
    never_left(lab)


@with_each(ENGINES)
def everything_starts_again(lab: Any, cluster: Any, engine: Engine) -> None:
    fails_over(lab, cluster)
    journal = [line["text"] for line in cluster.leader().journal()]
    engine.kill()
    cluster.close(cleanly=False)
    wait_for("the lease has ended", lambda: not lab.has_address(2))
    for controller in cluster.all:
        controller.start()
    engine.start()
    cluster.leader(60)
    wait_for("the address is back on n2", lambda: lab.has_address(2), 30)
    for controller in cluster.all:
        wait_for(f"{controller.name} is back", controller.log_index)
        wait_for(f"{controller.name} has the journal",
                 lambda c=controller: set(journal) <= {line["text"] for line in c.journal()}, failure=Failed)


@with_each(ENGINES)
def steps_of_the_wall_clock_change_nothing(lab: Any, cluster: Any, engine: Engine) -> None:
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries:
        raise Skipped("libfaketime is missing: apt-get install libfaketime")
    # libfaketime names a semaphore after its pid, which other labs have, too.
    subprocess.run(["mount", "-t", "tmpfs", "shm", "/dev/shm"], check=True)
    step = lab.path("step")
    with open(step, "w", encoding="ascii") as f:
        f.write("+0")
    controller = cluster.follower()
    controller.stop()
    controller.start(LD_PRELOAD=libraries[0], FAKETIME_TIMESTAMP_FILE=step, FAKETIME_CACHE_DURATION="1",
                     FAKETIME_DONT_FAKE_MONOTONIC="1", FAKETIME_DISABLE_SHM="1",
                     ASAN_OPTIONS=lab.env["ASAN_OPTIONS"] + ":verify_asan_link_order=0")
    wait_for("it leads", lambda: controller.leads() or
             cluster.leader().ctl("cluster", "transfer", controller.name, check=False) is None, 30, 0.5)
    for offset in ("+2d", "+0"):
        with open(step + ".new", "w", encoding="ascii") as f:
            f.write(offset)
        os.rename(f.name, step)
        before = controller.json("status")["cluster"]["at"]
        wait_for("its clock has stepped", lambda t=before: controller.json("status")["cluster"]["at"][:10] != t[:10])
        stays("the address is on n1", lambda: lab.has_address(1), engine.lease_s, no_lapse)
    never_left(lab)


@with_each(EXTERNAL, controllers=3)
def one_survivor_moves_a_service(lab: Any, cluster: Any, engine: Engine) -> None:
    survivor = cluster.follower()
    for controller in cluster.all:
        if controller is not survivor:
            controller.kill()
    wait_for("it leads", survivor.leads, 30)
    fails_over(lab, cluster)
    claim("one voter that reaches it is enough; 1 of 3" in survivor.ctl("cluster", "status").stdout, "wrong status")
    survivor.ctl("cluster", "remove", next(c.name for c in cluster.all if c is not survivor), "--yes")
    refused = survivor.ctl("cluster", "add", "w", "10.77.0.5", "--witness", "--dir", lab.path("cluster"), "--out",
                           lab.path("w.bundle"), check=False)
    claim("a witness has no use" in refused.stdout + refused.stderr, f"a witness: {refused}")


@with_each(EXTERNAL)
def a_hold_that_ends_early_is_waited_out(lab: Any, cluster: Any, engine: Engine) -> None:
    """Only the old leader reaches n1, and it hears nothing of its end: its last lease must run out first."""
    old, new = cluster.leader(), cluster.follower()
    lab.lab("on", 1, "ip", "route", "add", "blackhole", f"10.77.0.{new.name[1:]}")
    cut_off(lab, old.name, SERVER, f"10.77.0.{new.name[1:]}", "10.77.0.12")
    engine.end_hold()
    wait_for("the other one leads", new.leads)
    claim(lab.has_address(1), "the lease on n1 ended too soon to show anything")
    wait_for("it gives the address to n2", lambda: lab.has_address(2), 40)
    claim(lab.watched()[1]["moves"] == 1, "it moved more than once")
    join(lab, old.name)


@with_each(EXTERNAL)
def a_leader_that_reaches_only_the_engine_gives_way(lab: Any, cluster: Any, engine: Engine) -> None:
    old, new = cluster.leader(), cluster.follower()
    cut_off(lab, old.name, f"10.77.0.{new.name[1:]}", "10.77.0.11", "10.77.0.12")
    wait_for("the other one leads", new.leads, 30)
    wait_for("the address is on n1", lambda: lab.has_address(1) and cluster.held_by() == "n1")
    stays("it stays so", lambda: lab.has_address(1) and new.leads(), engine.lease_s, no_lapse)
    join(lab, old.name)


@with_each(EXTERNAL)
def an_unreachable_engine_is_named_and_leases_end(lab: Any, cluster: Any, engine: Engine) -> None:
    begin, used = time.monotonic(), sum(map(processor_seconds, cluster.all))
    engine.kill()
    for controller in cluster.all:
        wait_for("it says why", lambda c=controller: f"engine {engine.name} is unreachable: " in trouble_of(c))
        claim(SERVER in trouble_of(controller), f"no server is named: {trouble_of(controller)}")
        claim("is unreachable" in controller.ctl("cluster", "status").stdout, "cluster status does not say it")
    refused = cluster["c1"].ctl("failover", "web", "--yes", check=False)
    claim(refused.returncode != 0, "a move was accepted")
    wait_for("the lease has ended", lambda: not lab.has_address(1))
    claim("controllers, but" not in cluster["c1"].ctl("status", check=False).stdout, "controllers are blamed")
    share = (sum(map(processor_seconds, cluster.all)) - used) / (time.monotonic() - begin)
    claim(share < 0.25, f"the attempts to connect use {share:.0%} of a processor")
    engine.start()
    cluster.leader(60)
    wait_for("the address is back", lambda: lab.has_address(1) and not any(map(trouble_of, cluster.all)), 30)


def await_lease(cluster: Any, seconds: int) -> None:
    def lease_ms() -> int:
        vip = cluster.leader().json("status")["services"][0]["vips"][0]
        return int(vip["lease_ms"]) if vip["phase"] == "held" else 0
    wait_for(f"the lease is {seconds} s", lambda: lease_ms() == 1000 * seconds)


@with_each(EXTERNAL, has_promises=True)
def a_short_lease_outlasts_a_hanging_engine(lab: Any, cluster: Any, engine: Engine) -> None:
    """Afterwards the address leaves a node that is cut off sooner than an election would end."""
    assert engine.process is not None
    await_lease(cluster, 1)
    lab.restart_sampler()
    engine.process.send_signal(signal.SIGSTOP)
    wait_for("nobody leads", lambda: not any(c.leads() for c in cluster.all))
    stays("the address is on n1", lambda: lab.has_address(1), engine.lease_s, no_lapse)
    engine.process.send_signal(signal.SIGCONT)
    cluster.leader(60)
    stays("the address is on n1", lambda: lab.has_address(1), engine.lease_s, no_lapse)
    claim_kept(lab.watched()[1], "the address was interrupted")
    await_lease(cluster, 1)
    wait_for("the kernel has the short lease", lambda: 0 < fast_profile.lease_ms(lab, 1) <= 1000)
    lab.poll()
    lab.lab("cut", 1)
    lab.client_reaches("n2")
    outage_s = lab.outage()
    print(f"  link cut with {engine.name}: {outage_s:.2f} s", flush=True)


@with_each([Ensemble])
def the_documented_lease_outlasts_a_hanging_server(lab: Any, cluster: Any, engine: Any) -> None:
    """The other servers notice the silence of their leader only after tickTime * syncLimit."""
    term = cluster.leader().cluster()["log"]["term"]
    engine.servers[next(n for n in engine.servers if engine.mode_of(n) == "leader")].send_signal(signal.SIGSTOP)
    wait_for("a controller leads again", lambda: any(c.leads() and c.cluster()["log"]["term"] > term
                                                     for c in cluster.all), 60)
    stays("the address is on n1", lambda: lab.has_address(1), engine.lease_s / 2, no_lapse)
    never_left(lab)


@with_each([Etcd], begins_with_raft=True)
def a_rollback_to_leases_that_are_too_short_is_refused(lab: Any, cluster: Any, engine: Engine) -> None:
    def apply_lease(old: str, new: str) -> int:
        lab.edit_all((f'lease = "{old}";', f'lease = "{new}";'))
        cluster["c1"].ctl("config", "apply", "--yes", "--no-failures")
        return int(cluster["c1"].json("config", "history", "--consistent")["number"])

    sufficient = apply_lease("5s", "6s")
    apply_lease("6s", "4s")
    active = apply_lease("4s", "5s")
    engine.configure()
    for controller in cluster.all:
        controller.stop()
        controller.start()
        wait_for("it is back", lambda c=controller: c.leads() or cluster.is_voter(c.name))
    wait_for("it is switched", lambda: "runs on etcd now" in
             cluster.follower().ctl("cluster", "engine", "etcd", "--yes", check=False).stdout, 60)
    wait_for("all run etcd", lambda: all(c.cluster().get("leader") and c.cluster()["log"]["engine"] == "etcd"
                                         for c in cluster.all))
    for controller, options in ((cluster.leader(), []), (cluster.follower(), ["--force"])):
        done = controller.ctl("config", "rollback", "--yes", *options, check=False)
        claim(done.returncode != 0 and re.search("a lease of 4s, .* at least 4200ms", done.stderr), f"{done}")
    claim(cluster.leader().json("config", "history")["number"] == active, "the policy has changed")
    cluster.leader().ctl("config", "rollback", str(sufficient), "--yes")


@with_each([SmallZooKeeper])
def a_full_disk_of_the_server_is_survived(lab: Any, cluster: Any, engine: Engine) -> None:
    try:
        fill(lab.path("engine", "filler"))
        wait_for("it says why", lambda: all("is unreachable" in trouble_of(c) for c in cluster.all), 60)
        wait_for("the lease has ended", lambda: not lab.has_address(1), 30)
        os.unlink(lab.path("engine", "filler"))
        engine.kill()  # ZooKeeper stops serving for good when it cannot write
        engine.start()
        wait_for("the address is back", lambda: lab.has_address(1) and not any(map(trouble_of, cluster.all)), 60)
        fails_over(lab, cluster)
    finally:
        subprocess.run(["umount", "--lazy", lab.path("engine")], check=True)


@with_each([Etcd])
def a_full_quota_costs_no_address(lab: Any, cluster: Any, engine: Any) -> None:
    junk = {"key": "anVuaw==", "value": "A" * 400000}
    wait_for("etcd is full", lambda: "space exceeded" in engine.ask("kv/put", **junk).get("message", ""), 60)
    leader = cluster.leader()
    with subprocess.Popen(leader.command("pause", "--yes"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
        wait_for("it says why", lambda: "database space exceeded" in trouble_of(leader))
        stays("the address is on n1", lambda: lab.has_address(1), 2 * engine.lease_s, no_lapse)
        revision = engine.ask("kv/deleterange", key=junk["key"])["header"]["revision"]
        engine.ask("kv/compaction", revision=revision, physical=True)
        engine.ask("maintenance/defragment")
        for alarm in engine.ask("maintenance/alarm", action="GET")["alarms"]:
            engine.ask("maintenance/alarm", action="DEACTIVATE", **alarm)
        wait_for("it works again", lambda: not trouble_of(leader))
    never_left(lab)


@with_each([Etcd])
def certificates_and_a_password_come_from_files(lab: Any, cluster: Any, engine: Any) -> None:
    def write_secret(password: str) -> None:
        with open(os.open(secret, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii") as f:
            f.write(password + "\n")

    cert, key, secret, url = lab.path("cert.pem"), lab.path("key.pem"), lab.path("secret"), f"https://{SERVER}:2379"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/O=lab", "-addext", f"subjectAltName=IP:{SERVER}", "-keyout", key, "-out", cert],
                   check=True, capture_output=True)
    engine.ask("auth/user/add", name="root", password="Right-1234")
    engine.ask("auth/role/add", name="root")
    engine.ask("auth/user/grant", user="root", role="root")
    engine.ask("auth/enable")
    wait_for("it asks for a user", lambda: "set quorum.user" in trouble_of(cluster["c1"]))
    cluster.close(cleanly=True)
    engine.kill()
    command = [word.replace("http://", "https://") for word in engine.command()]
    engine.command = lambda: [*command, "--client-cert-auth", "--trusted-ca-file", cert, "--cert-file", cert,
                              "--key-file", key]
    engine.start()
    write_secret("Wrong-1234")
    lab.edit_all((engine.settings, f'endpoints = [ "{url}" ]; tls_ca = "{cert}"; tls_cert = "{cert}"; '
                  f'tls_key = "{key}"; user = "root"; secret_file = "{secret}";'))
    controller = cluster["c1"]
    controller.start()
    wait_for("the password is refused", lambda: "authentication failed" in trouble_of(controller), 60)
    write_secret("Right-1234")
    controller.process.send_signal(signal.SIGHUP)
    wait_for("the reload mends it", lambda: controller.leads() and lab.has_address(1), 30)
    claim("-1234" not in controller.log(), "a password is in the log")


@with_each(EXTERNAL)
def a_lost_engine_is_left_by_recover(lab: Any, cluster: Any, engine: Engine) -> None:
    fails_over(lab, cluster)
    engine.kill()
    shutil.rmtree(lab.path("engine"))
    engine.start()
    wait_for("it says what to do", lambda: "ephorctl cluster recover" in trouble_of(cluster["c1"]), 60)
    cluster.close(cleanly=True)
    lab.edit((f'engine = "{engine.name}";', 'engine = "raft";'))
    cluster["c1"].start()
    cluster["c1"].in_log(f'it belongs to the engine "{engine.name}", but quorum.engine is "raft"')
    cluster["c1"].kill()
    wait_for("it is recovered", lambda: cluster.offline("cluster", "recover", "--yes", "--state-dir",
                                                        lab.path("state"), check=False).returncode == 0)
    cluster["c1"].start()
    wait_for("it knows where the service is", lambda: cluster["c1"].json("status").get("services", [{}])[:1] and
             cluster["c1"].leads() and cluster["c1"].json("status")["services"][0]["active"] == "n2")


@with_each(EXTERNAL, controllers=3, begins_with_raft=True)
def a_switch_there_and_back_costs_no_address(lab: Any, cluster: Any, engine: Engine) -> None:
    def runs(name: str) -> None:
        wait_for(f"all run {name}", lambda: all(c.cluster().get("log", {}).get("engine") == name for c in cluster.all))
        stays("the address is on n1", lambda: lab.has_address(1), engine.lease_s, no_lapse)

    def refusal() -> str:
        done = cluster.follower().ctl("cluster", "engine", engine.name, "--yes", check=False)
        claim(done.returncode != 0, "it was accepted")
        return str(done.stdout + done.stderr)

    claim(f'its quorum.engine is not "{engine.name}"' in refusal(), "the files are not blamed")
    engine.configure()
    for controller in cluster.all:
        controller.stop()
        controller.start()
        wait_for("it warns", lambda c=controller: f"ephorctl cluster engine {engine.name}" in trouble_of(c))
        wait_for("it is back", lambda c=controller: c.leads() or cluster.is_voter(c.name))
    engine.kill()
    claim("nothing was changed" in refusal(), "an engine that is down is not blamed")
    engine.start()
    wait_for("it is switched", lambda: f"runs on {engine.name} now" in
             cluster.follower().ctl("cluster", "engine", engine.name, "--yes", check=False).stdout, 60)
    runs(engine.name)
    claim(not any(map(trouble_of, cluster.all)), "a warning is left")
    cluster.leader().ctl("cluster", "engine", "raft", "--yes")
    engine.kill()
    runs("raft")
    never_left(lab)
    fails_over(lab, cluster)


if __name__ == "__main__":
    run.__file__ = __file__  # which it starts again for each scenario
    sys.exit(run.main())

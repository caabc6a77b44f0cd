"""Promotion by data: with a custom position command, and (make check-databases) with real servers.

EPHOR_FAILOVERS is the number of random failovers of each PostgreSQL scenario. EPHOR_MYSQL, EPHOR_POSTGRES18 and
EPHOR_VALKEY name the directories with the programs of servers that Debian 12 does not have."""
import contextlib
import os
import pwd
import random
import re
import shutil
import subprocess

from gate import gate
from lab import TOP, VIP, claim, wait_for
from scenario import HASTY, scenario

FAILOVERS = int(os.environ.get("EPHOR_FAILOVERS", "3"))
MYSQL = os.environ.get("EPHOR_MYSQL", "/usr/local/mysql/bin")
POSTGRES18 = os.environ.get("EPHOR_POSTGRES18", "/usr/local/pgsql/bin")
VALKEY = os.environ.get("EPHOR_VALKEY", "/usr/local/bin")
NODES = (1, 2, 3)
PATIENCE = 90


def command(verb):
    return f'[ "/run/node/db", "-f", "/run/node/db.conf", "{verb}" ]'


def edits(port, replication=""):
    """web runs on three nodes, and /run/node/db has its commands. Only scenarios about the patience wait for it."""
    replication += "" if "patience" in replication else ' patience = "0s";'
    return (('checks = [ "ping", "load" ]; };', "};"),
            ("nodes : {", 'nodes : { n3 : { address = "10.77.0.13"; };'),
            ("priority = 50; }", 'priority = 50; }, { node = "n3"; priority = 10; }'),
            ('type = "http"; url = "http://$ADDRESS$/";', f'type = "tcp"; port = {port};'),
            ('interval = "1s"; timeout = "1s"; retry = "300ms"', 'interval = "300ms"; timeout = "1s"; retry = "100ms"'),
            ('restart = [ "/run/node/nginx-ctl", "restart" ];',
             f'''promote = {command("promote")}; demote = {command("demote")};
             replication : {{ position : {{ command = {command("position")}; timeout = "10s"; }};
                              rejoin = {command("rejoin")}; {replication} }};'''))


def replicated(port, replication="", seconds=60, needs=(), controllers=1, tier="slow"):
    return scenario(settings=f"{HASTY} flaps_max = 0;", edits=edits(port, replication), settle=False, nodes=3,
                    patient=True, seconds=seconds, needs=needs, controllers=controllers, tier=tier)


def write(lab, n, name, text, mode=0o644):
    with open(lab.path(f"n{n}", name), "w", encoding="utf-8") as f:
        f.write(text)
    os.chmod(lab.path(f"n{n}", name), mode)


def install(lab, database, settings, nodes=None):
    for n in nodes or NODES:
        shutil.copy(os.path.join(TOP, "etc", "databases", database), lab.path(f"n{n}", "db"))
        write(lab, n, "db.conf", settings)


def add_user(lab, name, nodes=None):
    """To the nodes, with a directory /run/node/data of its own."""
    user = pwd.getpwnam(name)
    for n in nodes or NODES:
        with open(lab.path(f"n{n}", "passwd"), "a", encoding="utf-8") as f:
            f.write(f"{name}:x:{user.pw_uid}:{user.pw_gid}::/run/node/data:/bin/sh\n")
        os.mkdir(lab.path(f"n{n}", "data"))
        os.chown(lab.path(f"n{n}", "data"), user.pw_uid, user.pw_gid)


def in_background(lab, n, command):
    lab.lab("on", n, "sh", "-c", f"setsid {command} </dev/null >>/run/node/server.log 2>&1 &")


def nft(lab, n, rules):
    subprocess.run(["ip", "netns", "exec", lab.ns(f"n{n}"), "nft", "-f", "-"], input=rules, text=True, check=True)


def hold_back(lab, standby, primary, port=None):
    """The standby receives nothing from the primary's node, or from one of its ports."""
    nft(lab, standby, f"""table ip lag {{ chain lost {{ type filter hook input priority 0;
        ip saddr 10.77.0.1{primary} {f"tcp sport {port}" if port else ""} drop; }}; }}""")


def let_through(lab, standby):
    """Also if the node has lost the rule together with its power."""
    nft(lab, standby, "add table ip lag; delete table ip lag")


def kill(lab, n, *names):
    """SIGKILL for these programs in the process namespace of the node."""
    lab.lab("on", n, "sh", "-c", f"kill -KILL $(grep -lxE '{'|'.join(names)}' /proc/[0-9]*/comm | cut -d/ -f3)",
            check=False)


def power_off(lab, n):
    lab.lab("power", n, "off")
    wait_for("the node is unreachable", lambda: not lab.node(f"n{n}")["reachable"], PATIENCE)
    lab.ctl("fence", f"n{n}", "--done", "--yes")


def moved_from(lab, old):
    """The number of the node on which the service is steady, once that is another one."""
    def look():
        service = lab.service()
        return service["phase"] == "steady" and service["active"] not in (None, f"n{old}") and service["active"]
    return int(wait_for(f"web has left n{old}", look, PATIENCE, 0.1)[1])


def is_whole(lab, primary):
    service = lab.service()
    return (service["phase"] == "steady" and service["active"] == f"n{primary}" and service["state"] == "ok" and
            all(m["step"] == "idle" and m["unready_reason"] == "" and (m["fit"] or m["active"]) and "lag" in m
                for m in service["members"]))


def wait_until_whole(lab, primary):
    wait_for(f"n{primary} is the primary of two standbys", lambda: is_whole(lab, primary), PATIENCE, 0.1)


# ---------------------------------------------------------------- a custom command

CUSTOM = """#!/bin/sh
shift 2
case $1 in
position) cat /run/node/position; echo >>/run/node/readings ;;
verify) [ ! -e /run/node/flaws ] || { sed "s/@/$2/" /run/node/flaws; exit 1; } ;;
*) echo "$*" >>/run/node/orders ;;
esac
"""


VERIFY = 'verify = [ "/run/node/db", "-f", "/run/node/db.conf", "verify" ];'


def set_positions(lab, *positions):
    for n, position in zip(NODES, positions):
        write(lab, n, "position.new", f"{position}\n")
        os.rename(lab.path(f"n{n}", "position.new"), lab.path(f"n{n}", "position"))


@replicated(80, 'interval = "200ms"; max_lag = 10;', seconds=10, tier="quick")
def the_newest_member_is_promoted_and_an_operator_accepts_more_loss(lab):
    def orders(n):
        with open(lab.path(f"n{n}", "orders"), encoding="utf-8") as f:
            return f.read().splitlines()

    for n in NODES:
        write(lab, n, "db", CUSTOM, 0o755)
    set_positions(lab, "primary 100", "standby 92", "standby 97")
    lab.start()
    wait_until_whole(lab, 1)
    set_positions(lab, "", "standby 92", "standby 97")
    lab.lab("stop-service", 1)
    claim(moved_from(lab, 1) == 3, "not the newest was promoted")
    lab.in_journal("chose n3 by its position .*lacks 3, within max_lag")
    lab.in_journal("n2: rejoin: done")
    claim(orders(2) == ["rejoin n3 10.77.0.13"] and orders(3) == ["promote"], f"{orders(2)} {orders(3)}")

    set_positions(lab, "", "standby 150", "primary 200")
    wait_for("the lag is shown", lambda: "it is 50 behind the primary" in lab.problems())
    lab.lab("stop-service", 3)
    advice = "n2 lacks 50 (max_lag is 10); to go on: ephorctl switchover web --to n2 --accept-loss"
    wait_for("an operator has to decide", lambda: advice in lab.ctl("why", "web").stdout)
    claim(advice in lab.problems(), lab.problems())
    wait_for("the headline says so", lambda: "Ephor waits, because data could be lost." in lab.ctl("status").stdout)
    claim(lab.ctl("failover", "web", "--yes", check=False).returncode != 0, "the loss was not accepted")
    set_positions(lab, "", "standby 150", "")
    lab.ctl("failover", "web", "--to", "n2", "--accept-loss", "--yes", "--wait")
    lab.in_journal("chose n2 by its position .*lacks 50, which an operator accepted")


@replicated(80, f'interval = "200ms"; max_lag = 10; synchronous = 1; {VERIFY}', seconds=20)
def flaws_of_the_setup_the_standbys_and_the_primary_are_reported(lab):
    """Through gates. Each change has to reach the log long before the minute after which all positions do."""
    def is_shown(text):
        wait_for(f"why shows '{text}'", lambda: text in lab.ctl("why", "web").stdout, 30)

    for n in NODES:
        write(lab, n, "db", CUSTOM, 0o755)
        gate(lab, n)
    write(lab, 1, "flaws", "set standbys = @\nset fsync = on\n")
    set_positions(lab, "primary a/:100\nconfirming=2", "standby a/:100", "standby a/:100")
    lab.start()
    is_shown("the primary fails replication.verify: set standbys = 1 (and 1 more")
    os.remove(lab.path("n1", "flaws"))

    set_positions(lab, "primary a/:101\nconfirming=0", "standby a/:100", "standby a/:100 c/:1")
    is_shown("the primary cannot commit: 0 of 1")
    claim(lab.service()["state"] == "critical", lab.problems())
    claim("n2 lacks 1 (it has stopped replicating)" in lab.ctl("failover", "web", "--yes", check=False).stderr,
          "a stalled standby was accepted as a target")
    set_positions(lab, "primary a/:101\nconfirming=1", "standby a/:101", "standby a/:101 c/:1")
    is_shown("n3: it has diverged: it has writes that the primary never had")
    wait_for("the headline says so", lambda: "The replication of web needs attention." in lab.ctl("status").stdout)

    set_positions(lab, "primary a/:7\nconfirming=1", "standby a/:101", "standby a/:7")
    is_shown("it has lost data, which n2 still has")
    lab.lab("stop-service", 3)
    wait_for("n3 is down", lambda: lab.service()["members"][2]["state"] == "critical")
    claim([p["cause"] for p in lab.status()["problems"] if "lost data" in p["text"]] == [None],
          f"the loss is listed under another problem: {lab.problems()}")
    lab.lab("start-service", 3)
    set_positions(lab, "primary a/:7\nconfirming=1", "standby a/:7", "standby a/:7")
    lab.ctl("resume", "web", "--accept-loss")
    wait_until_whole(lab, 1)


@replicated(80, 'interval = "300ms"; max_lag = 10;', controllers=3)
def a_new_leader_knows_the_position_that_was_not_in_the_log(lab):
    """Through gates. The primary's last writes are read, but the leader dies before it logs them."""
    def wait_for_readings(count):
        path = lab.path("n1", "readings")
        end = os.path.getsize(path) + count
        wait_for("positions are read", lambda: os.path.getsize(path) >= end, PATIENCE)

    def why():
        return lab.cluster.leader().ctl("why", "web").stdout

    for n in NODES:
        write(lab, n, "db", CUSTOM, 0o755)
        gate(lab, n)
    set_positions(lab, "primary 100", "standby 100", "standby 100")
    lab.cluster.form()
    lab.cluster.service_is("n1", PATIENCE)
    wait_for("the standbys are known", lambda: "n3: it is 0 behind" in why(), PATIENCE)
    leader = lab.cluster.leader()
    index = leader.catch_up()
    for position in range(101, 121):
        set_positions(lab, f"primary {position}", f"standby {position}", f"standby {position}")
        wait_for_readings(3)
    entries = leader.catch_up() - index
    claim(entries < 15, f"20 rounds took {entries} entries")
    wait_for_readings(6)  # The followers read a third as often.

    leader.kill()
    set_positions(lab, "", "standby 105", "standby 100")
    lab.lab("stop-service", 1)
    wait_for("the loss is known", lambda: re.search(r"n2 lacks 1[45] \(max_lag is 10\)", why()), PATIENCE)
    set_positions(lab, "", "standby 105", "standby 120")
    wait_for("the others rejoin", lambda: "n2: rejoin: done" in lab.cluster.leader().ctl("journal").stdout, PATIENCE)
    lab.cluster.service_is("n3")


@replicated(80, 'interval = "300ms"; max_lag = 10;', controllers=3, seconds=15)
def controllers_read_positions_at_full_pace_only_without_a_leader(lab):
    """A check of the same interval is the clock."""
    def count_readings_per_check(controller):
        def read():
            runs = next(row["runs"] for row in controller.json("checks")["checks"] if row["id"] == "web/n1/http")
            return runs, os.path.getsize(lab.path("n1", "readings"))
        first = read()
        wait_for("the check runs 18 times", lambda: read()[0] >= first[0] + 18, PATIENCE, 0.1)
        last = read()
        return (last[1] - first[1]) / (last[0] - first[0])

    for n in NODES:
        write(lab, n, "db", CUSTOM, 0o755)
    set_positions(lab, "primary 100", "standby 100", "standby 100")
    lab.cluster.form()
    lab.cluster.service_is("n1", PATIENCE)
    survivor = next(c for c in lab.cluster.all if not c.leads())
    rate = count_readings_per_check(survivor)
    claim(rate < 2.4, f"three controllers read {rate} times for each check")
    for controller in lab.cluster.all:
        if controller is not survivor:
            controller.kill()
    wait_for("the last controller keeps the interval", lambda: count_readings_per_check(survivor) > 0.65, PATIENCE)


@replicated(80, 'interval = "300ms"; max_lag = 10;', seconds=10)
def the_first_line_of_a_longer_position_does_not_count_alone(lab):
    """A process that holds the output delays its rest, as a cut or a stall does. On n3 one always does."""
    holding = CUSTOM.replace("position) ", "position) sleep 2 2>/dev/null & ")
    for n in NODES:
        write(lab, n, "db", holding if n == 3 else CUSTOM, 0o755)
    set_positions(lab, "primary 100", "standby 100", "standby 93")
    lab.start()
    wait_for("the standbys are known", lambda: "n3: it is 7 behind" in lab.ctl("why", "web").stdout, PATIENCE)
    write(lab, 2, "db.new", holding, 0o755)
    os.rename(lab.path("n2", "db.new"), lab.path("n2", "db"))
    wait_for("n2 is unknown", lambda: "its output has not ended" in lab.ctl("why", "web").stdout, PATIENCE / 3)


@replicated(80, 'interval = "300ms"; max_lag = 10;', seconds=10)
def a_drain_ends_only_after_the_rejoin(lab):
    """A rejoin would start a server that the operator has just stopped."""
    script = CUSTOM.replace("verify)", """promote) echo primary 100 >/run/node/position ;;
        demote) echo standby 100 >/run/node/position ;;
        rejoin) n=$(($(wc -l </run/node/readings) + 6))
            until [ $(wc -l </run/node/readings) -ge $n ]; do sleep 0.1; done; touch /run/node/rejoined ;;
        verify)""")
    for n in NODES:
        write(lab, n, "db", script, 0o755)
    set_positions(lab, "primary 100", "standby 100", "standby 100")
    lab.start()
    wait_until_whole(lab, 1)
    lab.ctl("drain", "n1", "--yes")
    claim(os.path.exists(lab.path("n1", "rejoined")), "the drain has ended before the rejoin")


@replicated(80, 'interval = "10m"; max_lag = 10;')
def the_position_of_a_new_primary_is_recorded_at_once(lab):
    script = CUSTOM.replace("verify)", "promote) echo primary a:100 b:107 >/run/node/position ;;\nverify)")
    for n in NODES:
        write(lab, n, "db", script, 0o755)
    set_positions(lab, "primary a:100", "standby a:100", "standby a:100")
    lab.start()
    wait_for("the new branch counts", lambda: "n3: it is 7 behind" in lab.ctl("why", "web").stdout, 30)


@replicated(80, 'interval = "10m"; max_lag = 10;', controllers=3)
def a_controller_reads_positions_as_soon_as_it_has_logged_in(lab):
    def count_readings():
        return os.path.getsize(lab.path("n1", "readings"))

    for n in NODES:
        write(lab, n, "db", CUSTOM, 0o755)
    set_positions(lab, "primary 100", "standby 100", "standby 100")
    lab.cluster.form()
    lab.cluster.service_is("n1", PATIENCE)
    followers = [c for c in lab.cluster.all if not c.leads()]
    lab.lab("cut", 3)
    for controller in followers:
        controller.in_log("n3 is unreachable over SSH")
    before = count_readings()
    lab.lab("heal", 3)
    wait_for("both followers read again", lambda: count_readings() >= before + 2, PATIENCE)


@replicated(80, 'maintain = [ "/bin/sh", "-c", "echo $0 $1 $2 >>/run/node/maintained" ];', seconds=10, tier="sanitized")
def maintain_waits_for_the_login_of_a_restarted_controller(lab):
    def list_runs():
        with contextlib.suppress(FileNotFoundError), open(lab.path("n2", "maintained"), encoding="ascii") as file:
            return file.read().splitlines()
        return []

    for n in NODES:
        write(lab, n, "db", CUSTOM, 0o755)
    set_positions(lab, "primary 100", "standby 100", "standby 100")
    for runs in (1, 2, 3):
        lab.start()
        wait_for("maintain has run", lambda: len(list_runs()) >= runs, PATIENCE)
        lab.stop()
    claim(set(list_runs()) == {"n2 n1 n3"}, f"wrong arguments: {list_runs()}")


# ---------------------------------------------------------------- PostgreSQL

PG_DATA = "/run/node/data/pg"
PG_CONF = """listen_addresses = '*'
unix_socket_directories = '/run/node/data'
shared_buffers = 2MB
max_connections = 20
dynamic_shared_memory_type = mmap
autovacuum = off
wal_log_hints = on
wal_keep_size = 16MB
min_wal_size = 2MB
max_wal_size = 16MB
wal_retrieve_retry_interval = 200ms
"""


def pg_bin():
    return f"/usr/lib/postgresql/{max(os.listdir('/usr/lib/postgresql'), key=int)}/bin"


def psql(lab, host):
    return ["ip", "netns", "exec", lab.ns("cli"), f"{pg_bin()}/psql", "-XAtq", "-v", "ON_ERROR_STOP=1",
            f"host={host} user=postgres connect_timeout=10"]


def sql(lab, n, text):
    done = subprocess.run([*psql(lab, f"10.77.0.1{n}"), "-c", text], capture_output=True, text=True, timeout=PATIENCE,
                          check=False)
    return done.stdout.split() if done.returncode == 0 else None


PG_SERVER = """#!/bin/sh
. /run/node/db.conf
cd /
run() {
    program=$1
    shift
    HOME=/run/node/data setpriv --reuid postgres --regid postgres --clear-groups \
        "$bindir/$program" -D "$data" "$@" >>"$data.out" 2>&1
}
case $1 in
start) run pg_ctl status || run pg_ctl -l "$data.log" start ;;
stop) ! run pg_ctl status || run pg_ctl stop ;;
create) run initdb --no-sync --wal-segsize=1 --auth=trust --no-locale ;;
clone) # PRIMARY NAME
    run pg_ctl -m immediate stop
    rm -rf "$data" "$data.rewind"
    run pg_basebackup -R --no-sync -c fast -d "host=10.77.0.1$2 application_name=$3"
    ;;
esac
"""


def set_up_postgres(lab, more="", bindir=None, nodes=None):
    nodes = nodes or NODES
    add_user(lab, "postgres", nodes)
    install(lab, "postgres", f"data={PG_DATA} socket=/run/node/data bindir={bindir or pg_bin()} patience=30\n", nodes)
    for n in nodes:
        write(lab, n, "server", PG_SERVER, 0o755)
    lab.lab("on", 1, "/run/node/server", "create")
    for name, text in (("postgresql.conf", PG_CONF + more),
                       ("pg_hba.conf", "host all,replication all 10.77.0.0/24 trust\n")):
        with open(lab.path("n1", "data", "pg", name), "a", encoding="utf-8") as f:
            f.write(text)
    for n in nodes:
        if n > 1:
            lab.lab("on", n, "/run/node/server", "clone", 1, f"n{n}")
        lab.lab("on", n, "/run/node/server", "start")


def start_postgres(lab, more=""):
    set_up_postgres(lab, more)
    sql(lab, 1, "CREATE TABLE t (id bigint PRIMARY KEY)")
    lab.start()


class Writer:
    """Inserts rows through the service's address, and remembers those that were acknowledged."""

    def __init__(self, lab):
        self.lab = lab
        self.next = 1
        self.acknowledged = set()
        self.process = None

    def start(self):
        with open(self.lab.path("inserts"), "w", encoding="ascii") as f:
            f.writelines(f"INSERT INTO t SELECT {i} FROM pg_sleep(0.005) RETURNING id;\n"
                         for i in range(self.next, self.next + 20000))
        self.next += 20000
        self.process = subprocess.Popen([*psql(self.lab, VIP), "-f", self.lab.path("inserts")], text=True,
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def wait(self, rows):
        """Returns the last of them."""
        for _ in range(rows):
            row = self.process.stdout.readline().strip()
            claim(row, "the primary takes no writes")
            self.acknowledged.add(row)
        return row

    def stop(self):
        self.process.kill()
        self.acknowledged.update(self.process.communicate()[0].split())

    def missing_on(self, n):
        return self.acknowledged - set(sql(self.lab, n, "SELECT id FROM t"))


def has_row(lab, n, row):
    return sql(lab, n, f"SELECT id FROM t WHERE id = {row}") == [row]


def count_promotions(lab, n):
    return sum(line["text"] == f"promote on n{n}: done" for line in lab.journal())


def await_promotion(lab, old, promotions):
    """Returns the number of the next primary, which may be the old one after more than so many promotions."""
    def look():
        is_again, service = count_promotions(lab, old) > promotions, lab.service()
        return service["phase"] == "steady" and (is_again or service["active"] != f"n{old}") and service["active"]
    return int(wait_for(f"web has left n{old}, or was promoted there again", look, PATIENCE, 0.1)[1])


def fail_at_random(lab, is_synchronous):
    """One standby lags, the other may have received more than it has replayed; then the primary dies."""
    writer, primary, against_priority, lost = Writer(lab), 1, 0, set()
    for _ in range(FAILOVERS):
        wait_until_whole(lab, primary)
        lagging, newest = random.sample([n for n in NODES if n != primary], 2)
        writer.start()
        row = writer.wait(1)
        wait_for("both standbys follow", lambda: has_row(lab, lagging, row) and has_row(lab, newest, row), PATIENCE)
        if random.random() < 0.3:
            sql(lab, newest, "SELECT pg_wal_replay_pause()")
        hold_back(lab, lagging, primary)
        lsn = sql(lab, primary, "SELECT pg_current_wal_insert_lsn() + 500")[0]
        wait_for("the other standby has more", lambda: sql(
            lab, newest, f"SELECT pg_last_wal_receive_lsn() > '{lsn}'") == ["t"], PATIENCE)
        writer.wait(random.randint(1, 20))
        is_off, promotions = random.random() < 0.3, count_promotions(lab, primary)
        if is_off:
            power_off(lab, primary)
        else:
            kill(lab, primary, "postgres")
        promoted = await_promotion(lab, primary, promotions)
        writer.stop()
        # A crashed primary starts again if it has written more than the newest standby has received.
        is_back = promoted == primary and not is_off and not is_synchronous
        claim(promoted == newest or is_back, f"n{promoted} was promoted, but n{newest} was the newest")
        missing = writer.missing_on(promoted)
        claim(not (is_synchronous and missing), f"acknowledged rows are missing: {sorted(missing)}")
        claim(is_off or missing <= lost, f"a reachable primary has lost rows: {sorted(missing - lost)}")
        lost = missing
        let_through(lab, lagging)
        if is_off:
            lab.lab("power", primary, "on")
        primary, against_priority = promoted, against_priority + (lagging < newest)
    wait_until_whole(lab, primary)
    print(f"{FAILOVERS} failovers, {against_priority} against priority; "
          f"{len(writer.missing_on(primary))} of {len(writer.acknowledged)} acknowledged rows are missing")


@replicated(5432, "max_lag = 1048576;", needs=("psql",))
def real_database_postgres_promotes_the_newest(lab):
    start_postgres(lab)
    fail_at_random(lab, False)


@replicated(5432, "synchronous = 1; max_lag = 1048576;", needs=("psql",))
def real_database_postgres_synchronous_keeps_acknowledged_rows(lab):
    start_postgres(lab, "synchronous_standby_names = 'ANY 1 (n1, n2, n3)'\n")
    fail_at_random(lab, True)


@replicated(5432, "synchronous = 1;", needs=("psql",))
def real_database_postgres_waits_for_the_synchronous_standby(lab):
    start_postgres(lab, "synchronous_standby_names = 'FIRST 1 (n2, n3, n1)'\n")
    wait_until_whole(lab, 1)
    writer = Writer(lab)
    hold_back(lab, 3, 1)
    writer.start()
    writer.wait(20)
    lab.lab("cut", 2)
    power_off(lab, 1)
    writer.stop()
    wait_for("it waits", lambda: "n3 may lack acknowledged writes: 1 of 2" in lab.ctl("why", "web").stdout, PATIENCE)
    done = lab.ctl("failover", "web", "--to", "n3", "--accept-loss", "--yes", check=False)
    claim(done.returncode != 0, "an operator gave up acknowledged writes")
    lab.lab("heal", 2)
    claim(moved_from(lab, 1) == 2 and not writer.missing_on(2), "rows are missing")


@replicated(5432, "max_lag = 1048576;", needs=("psql",))
def real_database_postgres_rejoins_after_a_crash_before_its_first_checkpoint(lab):
    start_postgres(lab, "checkpoint_timeout = 1h\nbgwriter_lru_maxpages = 0\nshared_buffers = 16MB\n"
                        "max_wal_size = 1GB\n")
    # The checkpoint after a promotion writes ten pages a second.
    sql(lab, 1, "CREATE TABLE pages WITH (fillfactor = 10) AS SELECT repeat('x', 900) FROM generate_series(1, 1200)")
    wait_for("n2 has them", lambda: sql(lab, 2, "SELECT count(*) FROM pages") == ["1200"], PATIENCE)
    wait_until_whole(lab, 1)
    lab.ctl("switchover", "web", "--to", "n2", "--yes")
    wait_until_whole(lab, 2)
    claim(sql(lab, 2, "SELECT timeline_id FROM pg_control_checkpoint()") == ["1"], "n2 has written a checkpoint")
    for n in (1, 3):
        hold_back(lab, n, 2)
    sql(lab, 2, "INSERT INTO t VALUES (1)")
    power_off(lab, 2)
    primary = moved_from(lab, 2)
    for n in (1, 3):
        let_through(lab, n)
    lab.lab("power", 2, "on")
    sql(lab, primary, "INSERT INTO t VALUES (2)")
    wait_for("n2 has the rows of the new primary", lambda: sql(lab, 2, "SELECT id FROM t") == ["2"], PATIENCE)


@replicated(5432, "max_lag = 1048576;", needs=("psql",))
def real_database_postgres_switches_over_without_loss(lab):
    start_postgres(lab, "wal_sender_timeout = 3s\n")
    writer = Writer(lab)
    for primary, target in ((1, 3), (3, 2), (2, 1)):
        wait_until_whole(lab, primary)
        writer.start()
        writer.wait(20)
        lab.ctl("switchover", "web", "--to", f"n{target}", "--yes")
        writer.stop()
        claim(lab.active() == f"n{target}" and not writer.missing_on(target), "rows are missing")
    wait_until_whole(lab, 1)
    # A standby that has stalled before the request would be refused, so n2 stalls while demote waits.
    with open(lab.path("n1", "db.conf"), "a", encoding="utf-8") as f:
        f.write('until [ "$1" != demote ] || [ -e /run/node/go-on ]; do sleep 0.05; done\n')
    lab.ctl("failover", "web", "--to", "n2", "--yes")
    hold_back(lab, 2, 1)
    writer.start()
    writer.wait(20)
    write(lab, 1, "go-on", "")
    lab.in_journal("n1 stays the primary .*n2 lacks [0-9]+ bytes", PATIENCE)
    wait_for("n1 is the primary again", lambda: lab.is_settled("n1"), PATIENCE)
    writer.stop()
    claim(not writer.missing_on(1) and sql(lab, 1, "SELECT pg_is_in_recovery()") == ["f"], "rows are missing")

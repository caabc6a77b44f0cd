"""etc/databases/postgres with real servers, but without Ephor. Each case begins with a copy of the same members."""
import os
import re
import shutil
import subprocess
import threading

from lab import LAB, Failed, Late, claim, wait_for
from postgres_rounds import Postgres, Postgres18
from replicated import NODES, PATIENCE, PG_DATA, hold_back, let_through, write
from scenario import scenario

CASES = []


def case(function):
    CASES.append(function)
    return function


class Members:
    """n1 is the primary, and waits for one of the others."""

    def __init__(self, server):
        self.server, self.lab = server, server.lab
        self.ask, self.configure = server.ask, server.configure
        server.settings = ""
        server.set_up()
        self.settings = self.read(1, "db.conf")
        for n in NODES:
            self.wait_for_rows(n)
        for n in NODES:
            self.lab.lab("on", n, "/run/node/server", "stop")
            os.rename(self.lab.path(f"n{n}", "data"), self.lab.path(f"n{n}", "fresh"))

    def reset(self):
        for n in NODES:
            self.kill(n)
            write(self.lab, n, "db.conf", self.settings)
            self.lab.lab("on", n, "sh", "-c", f"hostname n{n}; cd /run/node; rm -rf data; "
                                              "cp -a fresh data; ./server start")
        self.wait_for_row(1, "pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum' OFFSET 1")

    def wait_for_row(self, n, source):
        wait_for(f"n{n} has a row in {source}", lambda: self.ask(n, f"SELECT 1 FROM {source}"), PATIENCE, 0.1)

    def kill(self, n):
        def is_gone():
            self.server.kill(n)
            return not self.lab.lab("on", n, "sh", "-c", "grep -lx postgres /proc/[0-9]*/comm", check=False)
        wait_for("the server is gone", is_gone, PATIENCE)

    def read(self, n, name):
        with open(self.lab.path(f"n{n}", name), encoding="utf-8", errors="replace") as f:
            return f.read()

    def set(self, n, settings):
        write(self.lab, n, "db.conf", f"{self.settings}{settings}\n")

    def command(self, n, *words):
        return [LAB, "on", str(n), "/run/node/db", "-f", "/run/node/db.conf", *words]

    def attempt(self, n, *words):
        done = subprocess.run(self.command(n, *words), env=self.lab.env, capture_output=True, text=True,
                              timeout=2 * PATIENCE, check=False)
        return done.returncode, done.stdout + done.stderr

    def run(self, n, *words):
        status, output = self.attempt(n, *words)
        claim(status == 0, f"{words} on n{n}: {output}")
        return output

    def fails(self, n, words, reason):
        status, output = self.attempt(n, *words)
        claim(status == 1 and reason in output, f"{words} on n{n}: exit {status} without '{reason}': {output}")
        return output

    def wait_for_position(self, n, pattern):
        wait_for(f"'{pattern}' in the position of n{n}", lambda: re.search(pattern, self.attempt(n, "position")[1]),
                 PATIENCE / 3, 0.2)

    def rejoin(self, primary, *standbys):
        for n in standbys:
            self.run(n, *to(primary))

    def insert(self, n, first, last=None):
        """Without waiting for standbys."""
        self.ask(n, "SET synchronous_commit = local", f"INSERT INTO t SELECT generate_series({first}, {last or first})")

    def wait_for_rows(self, n, *rows):
        wait_for(f"n{n} has the rows {rows}", lambda: self.server.rows_on(n) == set(rows), PATIENCE / 3, 0.1)

    def move(self, old, new):
        self.run(old, "demote")
        self.run(new, "promote")
        self.rejoin(new, *(n for n in NODES if n != new))


def to(primary):
    return "rejoin", f"n{primary}", f"10.77.0.1{primary}"


@case
def weak_settings_of_databases_and_roles_count(m):
    claim("synchronous=1" in m.run(1, "position"), "it does not wait")
    m.ask(1, "CREATE DATABASE shop TEMPLATE template0")
    for owner in ("DATABASE shop", "ROLE app", "ROLE app IN DATABASE shop"):
        m.ask(1, f"ALTER {owner} SET synchronous_commit = 'LOCAL'")
        claim("synchronous=0" in m.run(1, "position"), f"{owner} is not noticed")
        m.fails(1, ("verify", "1"), f"ALTER {owner} RESET synchronous_commit")
        m.ask(1, f"ALTER {owner} SET synchronous_commit = true")
        claim("synchronous=1" in m.run(1, "position"), f"{owner} is taken for weak")
    m.ask(1, "ALTER ROLE postgres SET synchronous_commit = on")
    m.configure(1, "SET synchronous_commit = off")
    m.wait_for_position(1, "synchronous=0")


@case
def the_second_line_has_standbys_and_unapplied_wal(m):
    claim("\nconfirming=2\n" in m.run(1, "position"), "not two standbys")
    m.ask(2, "SELECT pg_wal_replay_pause()")
    m.insert(1, 1, 100)
    m.wait_for_position(2, r"\nunapplied=\d{5} boots=standby\n")
    m.wait_for_position(3, r"\nunapplied=0 boots=standby\n")
    m.kill(3)
    m.configure(2, "SET primary_conninfo = 'host=10.77.0.11 application_name=unlisted'")
    m.ask(2, "SELECT pg_wal_replay_resume()")
    m.wait_for_row(1, "pg_stat_replication WHERE application_name = 'unlisted' AND state = 'streaming'")
    m.wait_for_position(1, r"\nconfirming=0\n")


@case
def the_third_line_names_both_ends_of_each_connection(m):
    m.configure(1, "SET synchronous_standby_names = '*'")
    m.configure(2, "SET primary_conninfo = 'host=10.77.0.11 application_name=''Second @One'' port=5432'")
    m.configure(3, "SET primary_conninfo = 'host=10.77.0.12'")
    m.wait_for_position(1, r"\nfollower=Second__One@10.77.0.12 address=10.77.0.11\b")
    m.wait_for_position(2, r"\nname=Second__One session=\d+ follower=walreceiver@10.77.0.13 address=10.77.0.12\b")
    m.wait_for_position(3, r"\nname=walreceiver session=\d+ address=10.77.0.13\b")


@case
def a_silent_standby_does_not_count_while_a_commit_waits(m):
    """With FIRST, the server does not turn to the other standby before it has given up the silent one."""
    m.configure(1, "SET synchronous_standby_names = 'FIRST 1 (n2, n3)'")
    m.wait_for_row(1, "pg_stat_replication WHERE application_name = 'n2' AND sync_state = 'sync'")
    hold_back(m.lab, 2, 1)
    try:
        claim("\nconfirming=2\n" in m.run(1, "position"), "a standby is missing although no commit waits")
        writer = threading.Thread(target=m.ask, args=(1, "INSERT INTO t VALUES (1)"))
        writer.start()
        m.wait_for_position(1, r"\nconfirming=0\n")
        claim(len(m.ask(1, "SELECT 1 FROM pg_stat_replication")) == 2, "the server has noticed it by itself")
    finally:
        let_through(m.lab, 2)
    writer.join()
    m.wait_for_position(1, r"\nconfirming=2\n")


@case
def an_incomplete_last_record_is_no_failure(m):
    """Without a commit, only full pages of WAL are written."""
    def is_torn():
        session.query("SELECT pg_logical_emit_message(false, 'test', repeat('x', 30000)), pg_sleep(0.3)")
        return re.search(r"unapplied=\d{5}", m.run(2, "position"))
    session = m.server.connect("n1")
    session.query("BEGIN")
    wait_for("n2 has a part of a record", is_torn, PATIENCE / 3)
    m.kill(1)
    m.configure(2, "SET wal_retrieve_retry_interval = '1min'")
    m.wait_for_row(2, "pg_stat_activity WHERE wait_event = 'RecoveryRetrieveRetryInterval'")
    claim(re.search(r"unapplied=\d{5}", m.run(2, "position")), "the record is complete")
    m.run(2, "promote")
    m.rejoin(2, 3)


@case
def demote_ends_a_pending_promotion(m):
    """A report holds up the replay on n2 for longer than promote may take."""
    m.configure(2, "SET max_standby_streaming_delay = -1")
    report = m.server.connect("n2")
    report.query("BEGIN; SELECT * FROM t")
    m.ask(1, "TRUNCATE t")
    m.wait_for_row(2, "pg_stat_activity WHERE backend_type = 'startup' AND wait_event_type = 'Lock'")
    m.kill(1)
    with subprocess.Popen(m.command(2, "promote"), env=m.lab.env, stderr=subprocess.DEVNULL) as promote:
        m.wait_for_row(2, "pg_stat_activity WHERE wait_event = 'Promote'")
        m.lab.lab("on", 2, "sh", "-c", "kill $(grep -lxE 'db|psql' /proc/[0-9]*/comm | cut -d/ -f3)", check=False)
        promote.wait()
    m.run(2, "demote")
    del report  # closes its session
    m.server.start(2)
    wait_for("n2 has replayed all", lambda: m.ask(2, """SELECT NOT pg_is_in_recovery() OR EXISTS (
        SELECT FROM pg_stat_activity WHERE wait_event = 'RecoveryRetrieveRetryInterval')""") == ["t"], PATIENCE)
    claim(m.run(2, "position").startswith("standby"), "n2 has become a primary")


@case
def two_promotions_from_one_place_are_told_apart(m):
    def identity(n):
        return re.findall(r" 2@\d+/(\w+):0", m.run(n, "position"))
    m.run(1, "demote")
    for n, count in ((2, 3), (3, 500)):
        m.run(n, "promote")
        m.insert(n, 1000 * n, 1000 * n + count)
    m.fails(2, to(3), "other WAL than n3 under the same timeline number")
    claim("confirming=0" in m.run(3, "position"), "n2 confirms commits")
    m.rejoin(3, 1)
    m.wait_for_position(2, " 2@")  # It has none while it replays its own WAL after the restart.
    claim(identity(1) == identity(3) != identity(2) != [], "the positions do not show it")

    m.configure(2, "SET primary_conninfo = 'host=10.77.0.13'")
    m.wait_for_position(2, "cannot replay the WAL that it has received")
    m.set(2, "patience=1")
    m.fails(2, to(3), "rebuild")


@case
def members_keep_their_names(m):
    for n in NODES:
        m.lab.lab("on", n, "hostname", f"n{n}.example.org")
        m.configure(n, "SET synchronous_standby_names = 'ANY 2 (n1, \"Second One\", third)'")
    for n, name in ((2, "''Second One''"), (3, "third")):
        m.configure(n, f"SET primary_conninfo = 'host=10.77.0.11 application_name={name}'")
    m.ask(1, "INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING")
    for old, new in ((1, 2), (2, 1)):
        m.move(old, new)
        claim("confirming=2" in m.run(new, "position"), f"commits on n{new} hang")
    m.configure(1, "SET synchronous_standby_names = 'ANY 1 (n1, third)'")
    m.rejoin(1, 2)
    m.configure(1, "SET synchronous_standby_names = 'other'")
    m.set(2, "patience=1")
    m.fails(2, to(1), "add Second One to its synchronous_standby_names")


@case
def a_base_backup_does_not_inherit_the_name_of_the_primary(m):
    m.move(1, 2)
    m.lab.lab("on", 3, "/run/node/server", "clone", 2, "")
    m.lab.lab("on", 3, "/run/node/server", "start")
    m.rejoin(2, 3)
    names = m.ask(2, "SELECT application_name FROM pg_stat_replication")
    claim("n3" in names and "n2" not in names, f"the standbys are {names}")


@case
def slots_move_with_the_primary(m):
    def slots(n):
        return m.ask(n, "SELECT slot_name FROM pg_replication_slots ORDER BY 1")
    for n in (2, 3):
        next(m.server.slots(None, 1, n))
    m.wait_for_row(1, "pg_replication_slots WHERE active HAVING count(*) = 2")
    m.run(1, "demote")
    m.run(2, "promote")
    m.rejoin(2, 3, 1)
    m.insert(2, 1)
    m.wait_for_rows(3, 1)
    claim(slots(1) == [] and slots(2) == ["n3"], f"{slots(1)} {slots(2)}")


def diverge(m):
    """n1 has a row that the new primary n2 lacks."""
    m.run(2, "promote")
    m.insert(1, 1)
    m.insert(2, 2)


@case
def a_rewound_member_keeps_its_configuration(m):
    for n in (1, 2):
        m.configure(n, f"SET log_line_prefix = 'n{n}'")
        with open(m.lab.path(f"n{n}", "data", "pg", "pg_hba.conf"), "a", encoding="ascii") as f:
            print(f"# of n{n}", file=f)
    diverge(m)
    m.rejoin(2, 1)
    claim(m.server.rows_on(1) == {2}, "rejoin has ended before the replay")
    claim(m.ask(1, "SHOW log_line_prefix") == ["n1"] and "# of n1" in m.read(1, "data/pg/pg_hba.conf"), "it is n2's")


def leave_out_program(m, n, name):
    """The case has to write bin/NAME. Returns the directory of the real programs."""
    programs = re.search(r"bindir=(\S+)", m.settings).group(1)
    shutil.rmtree(m.lab.path(f"n{n}", "bin"), ignore_errors=True)
    os.mkdir(m.lab.path(f"n{n}", "bin"))
    for program in set(os.listdir(programs)) - {name}:
        os.symlink(f"{programs}/{program}", m.lab.path(f"n{n}", "bin", program))
    m.set(n, "bindir=/run/node/bin")
    return programs


@case
def a_former_primary_cannot_divert_a_standby_during_its_rejoin(m):
    """n1 writes just after the histories were compared. With that WAL, n3 would confirm commits that it lacks."""
    programs = leave_out_program(m, 3, "psql")
    write(m.lab, 3, "bin/psql", f"""#!/bin/sh
        sql=$(cat)
        [ "${{sql%%application_name=*}}" != 'ALTER SYSTEM SET primary_conninfo = $text$' ] || {programs}/psql -Xq \\
            -h 10.77.0.11 -U postgres -c 'SET synchronous_commit = local' -c 'INSERT INTO t VALUES (1)'
        printf '%s\\n' "$sql" | {programs}/psql "$@"
        """, 0o755)
    m.run(2, "promote")
    m.insert(2, 2)
    m.rejoin(2, 3)
    claim(m.server.rows_on(1) == {1} and m.server.rows_on(3) == {2}, "n1 has not written, or n3 does not follow n2")
    claim("forked off" not in m.read(3, "data/pg.log"), "n3 has streamed from n2 with another history")


@case
def a_late_rejoin_keeps_the_commits_of_a_later_primary(m):
    """n3 was ordered to follow n1, which has been switched off and has booted since."""
    m.kill(1)
    m.run(2, "promote")
    m.rejoin(2, 3)
    m.ask(2, "INSERT INTO t VALUES (2)")
    m.lab.lab("on", 1, "/run/node/server", "start")
    m.fails(3, to(1), "n1 may no longer be the primary")
    m.wait_for_rows(3, 2)
    m.set(3, "EPHOR_ORDER_OVERLAPS=yes")
    m.fails(3, to(1), "n1 may no longer be the primary")
    m.rejoin(2, 3)
    m.wait_for_rows(3, 2)


@case
def a_repeated_rejoin_rewinds_to_a_restarted_primary(m):
    diverge(m)
    m.wait_for_rows(3, 1)
    m.run(2, "unenroll")
    m.kill(2)
    m.lab.lab("on", 2, "/run/node/server", "start")
    m.fails(3, to(2), "repeat the rejoin")
    m.rejoin(2, 3, 1)
    m.wait_for_rows(3, 2)


@case
def a_standby_is_rewound_at_once_after_a_promotion(m):
    diverge(m)
    m.wait_for_rows(3, 1)
    m.rejoin(2, 3)
    m.wait_for_rows(3, 2)


@case
def an_interrupted_rewind_is_not_started(m):
    programs = leave_out_program(m, 1, "pg_rewind")
    diverge(m)
    write(m.lab, 1, "bin/pg_rewind", f'#!/bin/sh\nexec {programs}/pg_rewind "$@" --source-server=port=1\n', 0o755)
    m.fails(1, to(2), "pg_rewind: error")
    m.run(1, "demote")
    m.wait_for_position(1, "^standby")

    write(m.lab, 1, "bin/pg_rewind", f'#!/bin/sh\n{programs}/pg_rewind "$@" --dry-run\nkill -KILL $$\n', 0o755)
    m.fails(1, to(2), "rebuild")
    m.run(1, "demote")
    claim(m.server.rows_on(1) is None, "it was started")
    for words in (("position",), ("promote",), to(2)):
        m.fails(1, words, "pg_rewind has not finished")


@case
def the_data_directory_of_another_server_is_refused(m):
    m.lab.lab("on", 1, "cp", "-a", "/run/node/fresh/pg", "/run/node/data/other")
    m.set(1, "data=/run/node/data/other; start_server() { :; }")
    for verb in ("demote", "promote", "position"):
        m.fails(1, (verb,), f"port 5432 belongs to {PG_DATA}")
    m.set(1, "port=5433")
    m.fails(1, ("demote",), "uses port 5432, not 5433")


@case
def demote_writes_a_checkpoint_first_and_rejoin_checks_its_start(m):
    m.set(1, 'start_server() { rm "$data/standby.signal"; /run/node/server start; }')
    os.truncate(m.lab.path("n1", "data", "pg.log"), 0)
    m.run(1, "demote")
    m.run(2, "promote")
    m.fails(1, to(2), "it has started as a primary again")
    claim(re.search("(?s)checkpoint complete.*fast shutdown request", m.read(1, "data/pg.log")), "no checkpoint")


@case
def a_server_in_a_unit_needs_its_service_manager(m):
    m.run(1, "enroll")
    write(m.lab, 1, "cgroup", "0::/system.slice/postgresql.service\n")
    m.lab.lab("on", 1, "mount", "--bind", "/run/node/cgroup",
              f"/proc/{m.read(1, 'data/pg/postmaster.pid').split()[0]}/cgroup")
    m.fails(1, ("verify",), "define start_server and stop_server")
    m.set(1, "start_server() { echo start >>/run/node/data/calls; /run/node/server start; }\n"
             "stop_server() { echo stop >>/run/node/data/calls; false; }")
    m.run(1, "verify")
    m.run(1, "demote")
    claim(m.read(1, "data/calls").split() == ["stop", "stop"], "the manager missed the immediate stop")
    m.run(1, "promote")
    claim(m.read(1, "data/calls").split()[2:] == ["start"], "the manager missed the start")


@case
def rejoin_accepts_a_delayed_standby_but_not_one_that_gets_no_wal(m):
    next(m.server.slots(None, 1, 3))
    m.wait_for_row(1, "pg_replication_slots WHERE active")
    m.configure(3, "SET recovery_min_apply_delay = '1h'")
    m.insert(1, 1)
    m.wait_for_position(3, "unapplied=[1-9]")
    m.rejoin(1, 3)
    m.configure(2, "SET primary_slot_name = 'n3'")
    m.set(2, "patience=1")
    m.fails(2, to(1), "it does not replay the WAL of n1")


@case
def verify_names_a_backup_tool_that_confirms_commits(m):
    m.run(1, "enroll")
    m.configure(1, "SET synchronous_standby_names = 'ANY 1 (*)'")
    m.run(1, "verify", "1")
    m.lab.lab("on", 1, "sh", "-c", ". /run/node/db.conf; mkdir $socket/wal; $bindir/pg_receivewal -U postgres "
                                   "-h $socket -D $socket/wal --synchronous --no-loop >/dev/null 2>&1 &")
    m.wait_for_row(1, "pg_stat_replication WHERE application_name = 'pg_receivewal' AND sync_state = 'quorum'")
    m.fails(1, ("verify", "1"), "pg_receivewal confirms commits")


@case
def verify_tries_the_login_of_rejoin(m):
    m.ask(1, "CREATE ROLE copier LOGIN REPLICATION")
    for user in ("copier", "absent"):
        m.set(2, f"upstream=user={user}")
        m.fails(2, ("verify",), "no superuser login")
    m.set(2, "upstream=port=1")  # The primary seems to be down.
    m.run(2, "verify")
    m.set(2, "")
    rules = m.read(1, "data/pg/pg_hba.conf")
    for rule in ("postgres all 10.77.0.12/32 scram-sha-256", "replication all 10.77.0.12/32 reject", None):
        write(m.lab, 1, "data/pg/pg_hba.conf", f"host {rule}\n{rules}" if rule else rules)
        m.ask(1, "SELECT pg_reload_conf()")
        wait_for(f"verify notices the rule {rule}",
                 lambda: ("no superuser login" in m.attempt(2, "verify")[1]) == bool(rule), PATIENCE / 3, 0.2)


@case
def a_read_only_primary_is_not_writable(m):
    claim("writable" not in m.run(1, "position"), "it refuses writes")
    m.configure(1, "SET default_transaction_read_only = on")
    m.wait_for_position(1, "writable=0 confirming=")
    m.ask(1, "SET default_transaction_read_only = off", "ALTER ROLE app SET default_transaction_read_only = off")
    claim("writable" not in m.run(1, "position"), "the role that may write is ignored")


@case
def verify_names_each_wrong_setting(m):
    m.run(1, "enroll")
    for n in NODES:
        claim(m.run(n, "verify", "1") == "", "it complains")
    m.fails(2, ("verify", "2"), "set synchronous_standby_names = 'ANY 2")
    m.fails(2, ("verify", "one"), "not a number")
    wrong = {"synchronous_commit": "remote_write", "fsync": "off", "default_transaction_read_only": "on",
             "synchronous_standby_names": "'n1, n3'", "listen_addresses": "'127.0.0.1'",
             "recovery_target_timeline": "'current'", "max_standby_streaming_delay": "-1", "wal_keep_size": "0",
             "full_page_writes": "off"}
    m.ask(2, "SELECT pg_create_physical_replication_slot('forgotten', true)",
          *(f"ALTER SYSTEM SET {name} = {value}" for name, value in wrong.items()))
    m.kill(2)
    m.ask(2, "SELECT 1")
    lines = m.fails(2, ("verify", "1"), "").splitlines()
    claim(len(lines) == len(wrong) + 1 and all(len(line) < 120 for line in lines) and
          all(name in line for name, line in zip([*wrong, "forgotten"], lines)), f"{lines}")
    claim("synchronous_commit" not in m.fails(2, ("verify",), "fsync"), "nothing was promised about commits")


def run_cases(server, cases=CASES):
    server.lab.watched()  # there is no address to watch
    members, errors = Members(server), {}
    for function in cases:
        try:
            members.reset()
            function(members)
        except Failed as e:
            errors[function.__name__] = e
    if errors:
        kind = Late if all(isinstance(e, Late) for e in errors.values()) else Failed
        raise kind("".join(f"\n    {name}: {e}" for name, e in errors.items()))


@scenario(tier="slow", settle=False, nodes=3, needs=Postgres.needs, seconds=60)
def real_database_postgres_script(lab):
    run_cases(Postgres(lab, 1))


@scenario(tier="slow", settle=False, nodes=3, needs=Postgres18.needs, seconds=60)
def real_database_postgres18_script(lab):
    run_cases(Postgres18(lab, 1))

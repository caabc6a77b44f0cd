"""What etc/databases/ does for a failover without fence devices: detach, halt, and the role after a boot."""
import concurrent.futures
import contextlib
import glob
import os
import re

from lab import claim, wait_for
from postgres_rounds import Postgres, Postgres18
from postgres_script import leave_out_program, run_cases, to
from replicated import NODES, PATIENCE, PG_DATA, hold_back, in_background, let_through, nft, replicated, write
from replicated_mysql import Mariadb, Mysql, is_acknowledged
from replicated_redis import Redis, Valkey
from scripted_server import run_steps


@contextlib.contextmanager
def closed_port(db, n):
    nft(db.lab, n, f"""table inet closed {{ chain port {{ type filter hook input priority 0;
        tcp dport {db.port} drop; }}; }}""")
    try:
        yield
    finally:
        nft(db.lab, n, "delete table inet closed")


def list_processes(db, n):
    found = db.lab.lab("on", n, "sh", "-c", f"grep -lsx {db.processes[0]} /proc/[0-9]*/comm", check=False)
    return re.findall(r"\d+", found)


def hang_and_halt(db, n, run):
    db.lab.lab("on", n, "sh", "-c", 'kill -STOP "$@"', "sh", *list_processes(db, n), check=False)
    run(n, "halt")
    wait_for("its processes have ended", lambda: not list_processes(db, n), PATIENCE)
    run(n, "halt")


# ---------------------------------------------------------------- PostgreSQL

def restart(m, n):
    m.kill(n)
    m.server.start(n)
    m.wait_for_position(n, "unit=bytes")
    return m.run(n, "position")


@contextlib.contextmanager
def commit_that_must_fail(m, row):
    session = m.server.connect("n1", timeout_s=PATIENCE)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        commit = pool.submit(m.server.insert, session, row)
        m.wait_for_row(1, "pg_stat_activity WHERE wait_event = 'SyncRep'")
        yield
        claim(commit.exception() and b"INSERT" not in session.answers.read(), "the commit was acknowledged")


def a_primary_boots_as_a_standby_until_it_is_unenrolled(m):
    m.fails(1, ("verify",), "run ephor-postgres enroll")
    for verb in ("enroll", "promote"):
        claim("boots" not in m.run(1, "position"), "it promises too much")
        m.run(1, verb)
        claim("boots=standby" in m.run(1, "position") and restart(m, 1).startswith("standby"), f"{verb} has no effect")
        m.run(1, "promote")
        m.run(1, "unenroll")
    m.run(2, "unenroll")
    claim(restart(m, 1).startswith("primary") and restart(m, 2).startswith("standby"), "unenroll has changed a role")


def a_crash_during_the_promotion_boots_no_primary(m):
    programs = leave_out_program(m, 2, "psql")
    write(m.lab, 2, "bin/psql", f"""#!/bin/sh
        sql=$(cat)
        printf '%s\\n' "$sql" | {programs}/psql "$@" | case $sql in
        *pg_promote*) cat >/dev/null; {programs}/pg_ctl -D /run/node/data/pg -m immediate stop ;;
        *) cat ;;
        esac""", 0o755)
    m.fails(2, ("promote",), "")
    m.set(2, "")
    m.server.start(2)
    claim(m.server.rows_on(2) is None, "it has started")
    m.run(2, "demote")
    m.wait_for_position(2, "^standby.*/2@")
    m.run(2, "promote")


def hold_up_replay_and_detach(m):
    m.ask(2, "SELECT pg_wal_replay_pause()")
    m.configure(3, "SET recovery_min_apply_delay = '1h'")
    m.insert(1, 1)
    end = m.ask(1, "SELECT pg_current_wal_flush_lsn()")[0]
    for n in (2, 3):
        m.wait_for_row(n, f"pg_last_wal_receive_lsn() AS lsn WHERE lsn >= '{end}'")
        hold_back(m.lab, n, 1)
        try:
            m.run(n, "detach")
            m.run(n, "detach")
        finally:
            let_through(m.lab, n)
        claim(re.search("unapplied=[1-9]", m.run(n, "position")), f"n{n} has lost or replayed WAL")


def detached_standbys_confirm_nothing_and_keep_their_wal(m):
    m.fails(1, ("detach",), "it is a primary")
    hold_up_replay_and_detach(m)
    with commit_that_must_fail(m, 2):
        restart(m, 2)
        m.run(3, "promote")
        claim(m.run(2, *to(3)) == "", "n2 reports a loss")
        m.ask(3, "INSERT INTO t VALUES (3)")
        m.run(1, "demote")
    # Empty segments, like those that the server allocates in advance, must not hide the transaction.
    m.lab.lab("on", 1, "truncate", "-s", "1M", *(f"{PG_DATA}/pg_wal/{1:08X}{n:016X}" for n in range(256, 512)))
    said = m.run(1, *to(3))
    claim(re.fullmatch(r"discarded \d+ bytes of WAL with 1 transaction that n3 lacks\n", said), said)
    claim(m.run(1, *to(3)) == "", "the loss is reported twice")
    m.wait_for_rows(1, 1, 3)


def a_pause_or_delay_ends_only_if_commits_need_the_standby(m):
    hold_up_replay_and_detach(m)
    m.rejoin(1, 3)
    m.wait_for_row(3, "current_setting('recovery_min_apply_delay') AS delay WHERE delay = '1h'")
    m.ask(1, "INSERT INTO t VALUES (2)")
    m.set(2, "patience=3")
    m.fails(2, to(1), "its replay is paused or delayed")
    m.set(2, "")
    m.run(3, "detach")
    m.rejoin(1, 2)
    m.ask(1, "INSERT INTO t VALUES (3)")


def a_late_rejoin_does_not_trust_a_former_primary_that_still_runs(m):
    m.move(1, 2)
    for n in (1, 3):
        m.run(n, "detach")
    m.run(1, "promote")
    m.rejoin(1, 3)
    m.ask(1, "INSERT INTO t VALUES (1)")
    m.fails(3, to(2), "n2 may no longer be the primary")
    m.wait_for_rows(3, 1)


def demote_does_not_wait_for_a_server_that_hangs(m):
    m.set(1, "patience=3600")
    m.lab.lab("on", 1, "sh", "-c", 'kill -STOP "$@"', "sh", *list_processes(m.server, 1), check=False)
    m.run(1, "demote")
    m.set(1, "")
    m.wait_for_position(1, "standby unit")
    m.run(1, "promote")


def halt_ends_a_server_that_hangs(m):
    for n in (2, 3):
        m.run(n, "detach")
    with commit_that_must_fail(m, 1):
        hang_and_halt(m.server, 1, m.run)
    claim(restart(m, 1).startswith("standby"), "it has started as a primary")
    m.run(1, "promote")
    with closed_port(m.server, 1):
        m.run(1, "halt")
        m.run(1, "demote")
        m.wait_for_position(1, "^standby")
    m.run(1, "promote")
    m.wait_for_rows(1, 1)


def a_standby_keeps_its_name_when_its_source_is_promoted(m):
    m.run(1, "demote")
    m.server.start(1)
    m.wait_for_position(1, "follower=n2@")
    m.run(1, "promote")
    m.wait_for_position(2, "/2@")
    m.wait_for_position(2, "name=n2 ")


POSTGRES_CASES = (a_primary_boots_as_a_standby_until_it_is_unenrolled, a_crash_during_the_promotion_boots_no_primary,
                  detached_standbys_confirm_nothing_and_keep_their_wal, halt_ends_a_server_that_hangs,
                  demote_does_not_wait_for_a_server_that_hangs, a_standby_keeps_its_name_when_its_source_is_promoted,
                  a_pause_or_delay_ends_only_if_commits_need_the_standby,
                  a_late_rejoin_does_not_trust_a_former_primary_that_still_runs)


@replicated(5432, needs=Postgres.needs, seconds=40)
def real_database_postgres_fences_itself(lab):
    run_cases(Postgres(lab, 1), POSTGRES_CASES)


@replicated(5432, needs=Postgres18.needs, seconds=40)
def real_database_postgres18_fences_itself(lab):
    run_cases(Postgres18(lab, 1), POSTGRES_CASES)


# ---------------------------------------------------------------- MariaDB and MySQL

def detach_is_refused(db):
    db.refuses(2, 'use fencing = "lease"', "detach")


def the_options_decide_how_it_boots(db):
    claim(all("boots=standby" in db.script(n, "position") for n in NODES), "a member would boot as a primary")
    db.write_options(1, "read_only = 0\nsuper_read_only = 0\n")
    claim("boots" not in db.script(1, "position"), "the option file is ignored")
    db.write_options(1)
    for name in ("read_only", "super_read_only") if db.name == "mysql" else ():
        db.sql(1, f"SET PERSIST {name} = OFF")
        claim("boots" not in db.script(1, "position"), f"{name} is ignored")
        db.refuses(1, f"RESET PERSIST {name}", "verify")
        db.sql(1, "RESET PERSIST")


def begin_waiting_commit(db, row):
    session = db.connect("n1", timeout_s=PATIENCE)
    session.begin(f"INSERT INTO d.t VALUES ({row})")
    wait_for("it waits", lambda: db.sessions(1, "state LIKE 'Waiting for semi-sync ACK%'"), PATIENCE)
    return session


def detached_replicas_confirm_nothing_and_keep_their_relay_log(db):
    """n3 is in the middle of a new connection."""
    db.refuses(1, "it is a primary", "detach")
    db.sql(2, "STOP REPLICA SQL_THREAD")
    hold_back(db.lab, 3, 1)
    db.sql(3, "STOP REPLICA", "START REPLICA")
    db.add_rows(1, [1])
    hold_back(db.lab, 2, 1)
    for n in (2, 3):
        db.script(n, "detach")
        let_through(db.lab, n)
    session = begin_waiting_commit(db, 2)
    db.crash(2)
    db.start(2)
    claim(db.sql(2, "SHOW REPLICA STATUS")[0]["Replica_IO_Running"] == "No", "n2 has connected again")
    db.script(2, "detach")
    db.wait_for_position(2, "\nunapplied=1")
    db.script(2, "promote")
    db.rejoin(3, 2)
    db.wait_for_rows([1])
    db.script(1, "demote")
    claim(not is_acknowledged(session), "the commit was acknowledged")
    db.promote(1)
    db.script(3, "detach")
    db.rejoin(3, 1)
    db.wait_for_rows([2])
    claim(not any(db.sql(n, "SELECT 1 FROM performance_schema.persisted_variables") for n in NODES), "still detached")


def rejoin_reports_a_discarded_relay_log(db):
    db.sql(3, "STOP REPLICA")
    db.sql(2, "STOP REPLICA SQL_THREAD")
    db.add_rows(1, [10, 11])
    db.wait_for_position(2, "\nunapplied=2")
    db.sql(2, "STOP REPLICA IO_THREAD")
    said = db.script(2, "rejoin", "n3", "10.77.0.13")
    claim(said == "discarded up to 2 of its unapplied transactions, which n3 may lack", said)
    db.promote(1)


def halt_acknowledges_no_waiting_commit(db):
    for n in (2, 3):
        db.sql(n, "STOP REPLICA")
    session = begin_waiting_commit(db, 20)
    db.refuses(1, "no server is found on port 3307", "halt", settings="port=3307")
    hang_and_halt(db, 1, db.script)
    claim(not is_acknowledged(session), "the commit was acknowledged")
    with closed_port(db, 1):
        db.script(1, "demote", settings='client="$client --protocol=tcp -h 127.0.0.1"')
        db.script(1, "demote")
        db.wait_for_position(1, "standby unit")
    db.promote(1)
    db.add_rows(1, [21])
    db.wait_for_rows([21])


def demote_waits_for_a_server_that_is_starting(db):
    db.crash(1)
    in_background(db.lab, 1, "/run/node/server start")
    wait_for("it starts", lambda: list_processes(db, 1), PATIENCE)
    db.script(1, "demote")
    db.promote(1)


MYSQL_STEPS = (the_options_decide_how_it_boots, rejoin_reports_a_discarded_relay_log,
               halt_acknowledges_no_waiting_commit, demote_waits_for_a_server_that_is_starting)


@replicated(3306, needs=Mariadb.needs, seconds=30)
def real_database_mariadb_fences_itself(lab):
    run_steps(Mariadb(lab, 1), detach_is_refused, *MYSQL_STEPS)


@replicated(3306, needs=Mysql.needs)
def real_database_mysql_fences_itself(lab):
    run_steps(Mysql(lab, 1), detached_replicas_confirm_nothing_and_keep_their_relay_log, *MYSQL_STEPS)


# ---------------------------------------------------------------- Redis and Valkey

def read_end(db, n):
    branch, offset = db.script(n, "position").splitlines()[0].split()[-1].split(":")
    return branch, int(offset)


def halt_keeps_a_row_that_no_replica_has(db, row):
    for n in (2, 3):
        hold_back(db.lab, n, 1)
    db.add_rows(1, [row])
    branch, offset = read_end(db, 1)
    with closed_port(db, 1):
        for verb in ("halt", "halt", "demote"):
            db.script(1, verb)
    db.wait_for_position(1, branch)
    claim(not db.is_writable(1) and read_end(db, 1)[1] >= offset, "it is no standby with its final position")
    for n in (2, 3):
        let_through(db.lab, n)
    db.promote(1)
    db.wait_for_rows([row])


def halt_needs_neither_a_connection_nor_a_prepared_file(db):
    claim("boots" not in db.script(1, "position"), "it promises too much")
    halt_keeps_a_row_that_no_replica_has(db, 1)
    claim(re.search(r"\ncontinues=\w+:\d+ boots=standby", db.script(1, "position")), "its origin is unknown")


def halt_kills_a_server_that_hangs(db):
    with open(db.lab.path("n1", "redis.conf"), "a", encoding="ascii") as f:
        f.write("unixsocket /run/redis.socket\n")  # for the next step
    hang_and_halt(db, 1, db.script)
    db.script(1, "demote")
    db.wait_for_position(1, "standby unit")
    db.promote(1)


def halt_needs_no_restart_with_a_unix_socket(db):
    process = min(list_processes(db, 1), key=int)  # The others are children that save its data.
    halt_keeps_a_row_that_no_replica_has(db, 2)
    claim(process in list_processes(db, 1), "it was restarted")


def rejoin_reports_discarded_writes(db):
    db.script(1, "demote")
    db.script(2, "promote")
    claim(db.script(1, "rejoin", "n2", "10.77.0.12") == "", "it reports a loss")
    db.script(1, "promote")
    db.ask(2, f"SET lost {'x' * 5000}")
    said = db.script(2, "rejoin", "n1", "10.77.0.11")
    claim(re.fullmatch(r"discarded 5\d{3} bytes of the replication stream that n1 lacks", said), said)
    db.promote(1)


def an_append_only_file_has_a_position_unless_it_is_shortened(db):
    db.append_to_file(2)
    db.add_rows(1, [3])
    db.wait_for_rows([3])
    db.script(1, "demote")
    db.append_to_file(2)
    end = read_end(db, 2)
    db.crash(2)
    db.start(2)
    claim(read_end(db, 2) == end, f"{read_end(db, 2)} is not {end}")
    db.crash(2)
    os.truncate(max(glob.glob(db.lab.path("n2", "appendonlydir", "*.incr.aof"))), 0)
    db.start(2)
    claim(read_end(db, 2) != end, "it claims data that it has lost")


REDIS_STEPS = (detach_is_refused, halt_needs_neither_a_connection_nor_a_prepared_file, halt_kills_a_server_that_hangs,
               halt_needs_no_restart_with_a_unix_socket, rejoin_reports_discarded_writes,
               an_append_only_file_has_a_position_unless_it_is_shortened)


@replicated(6379, needs=Redis.needs, seconds=20)
def real_database_redis_fences_itself(lab):
    run_steps(Redis(lab), *REDIS_STEPS)


@replicated(6379, needs=Valkey.needs, seconds=20)
def real_database_valkey_fences_itself(lab):
    run_steps(Valkey(lab), *REDIS_STEPS)

"""What etc/databases/postgres does with stopped servers, archives, slots and the list of synchronous standbys."""
import contextlib
import os
import re
import shutil
import subprocess
import threading

from database_fencing import commit_that_must_fail
from lab import claim, wait_for
from postgres_rounds import Postgres, Postgres18
from postgres_script import diverge, run_cases, to
from replicated import NODES, PATIENCE, write
from scenario import scenario

CASES = []


def case(function):
    CASES.append(function)
    return function


def end_of(m, n):
    return re.search(r"^\w+ unit=bytes synchronous=\d+ (.*)", m.run(n, "position"), re.M).group(1)


def restart_with(m, *settings):
    for n in reversed(NODES):
        m.ask(n, *(f"ALTER SYSTEM SET {setting}" for setting in settings))
        m.lab.lab("on", n, "sh", "-c", "/run/node/server stop; /run/node/server start")
    m.wait_for_row(1, "pg_stat_replication WHERE state = 'streaming' OFFSET 1")


def maintain(m, *nodes):
    for n in nodes or NODES:
        m.run(n, "maintain", f"n{n}", *(f"n{other}" for other in NODES if other != n))


def slots(m, n):
    return m.ask(n, "SELECT slot_name FROM pg_replication_slots ORDER BY 1")


@case
def a_demoted_primary_stays_stopped_and_shows_where_it_ended(m):
    """The records end at all kinds of places in their pages and files."""
    for old, new, size in (1, 2, 10), (2, 3, 8100), (3, 1, 3000000):
        m.ask(old, f"SELECT pg_logical_emit_message(true, 'test', repeat('x', {size}))")
        m.run(old, "demote")
        claim(m.server.rows_on(old) is None and "state=stopped" in m.run(old, "position"), "it runs")
        wait_for("the standby has the same end", lambda: end_of(m, old) == end_of(m, new), PATIENCE / 9, 0.2)
        m.run(new, "promote")
        m.rejoin(new, *(n for n in NODES if n != new))


@case
def a_crashed_primary_gives_its_position_only_after_demote(m):
    m.ask(1, "SELECT pg_logical_emit_message(true, 'test', repeat('x', 20000))", "SELECT pg_switch_wal()")
    m.wait_for_row(1, "pg_stat_replication WHERE flush_lsn = pg_current_wal_flush_lsn() OFFSET 1")
    m.kill(1)
    m.fails(1, ("position",), "state=broken")
    m.run(1, "demote")
    claim(end_of(m, 1) == end_of(m, 2), f"{end_of(m, 1)} {end_of(m, 2)}")
    m.run(1, "promote")
    claim(m.run(1, "position").startswith("primary"), "it was not promoted again")


@case
def rejoin_starts_a_crashed_standby_but_not_one_that_a_person_has_stopped(m):
    m.kill(2)
    m.lab.lab("on", 3, "/run/node/server", "stop")
    claim("state=broken" in m.run(2, "position") and "state=" not in m.run(3, "position"), "they are not told apart")
    m.rejoin(1, 2)
    m.run(3, "demote")
    m.fails(3, to(1), "stopped by hand")
    m.run(3, "detach")
    m.server.start(3)
    m.wait_for_position(3, "state=broken it receives nothing")


@case
def a_primary_that_has_restarted_as_a_standby_is_not_broken(m):
    m.run(1, "enroll")
    m.lab.lab("on", 1, "sh", "-c", "/run/node/server stop; /run/node/server start")
    m.wait_for_position(1, "^standby")
    claim("state=" not in m.run(1, "position"), "it would be replaced before its checks pass again")


@case
def a_full_server_says_that_it_is_alive(m):
    sessions = []
    try:
        while True:
            sessions.append(m.server.connect("n1"))
    except OSError:
        m.wait_for_position(1, "state=busy it has no free connection")
    sessions.clear()
    wait_for("it has room again", lambda: "state=" not in m.attempt(1, "position")[1], PATIENCE / 3, 0.2)


@case
def rejoin_keeps_the_rest_of_the_source(m):
    m.ask(1, "CREATE ROLE copier LOGIN REPLICATION")
    for n, user in (2, "absent"), (3, "copier"):
        m.configure(n, f"SET primary_conninfo = 'host=10.77.0.11 user={user} application_name=n{n} "
                       "options=''-c statement_timeout=7'' keepalives_idle=9'")
    m.wait_for_row(3, "pg_stat_wal_receiver WHERE conninfo ~ 'copier' AND status = 'streaming'")
    m.rejoin(1, 2)
    m.run(3, "detach")
    m.move(1, 2)
    m.move(2, 1)
    for n, user in (2, "postgres"), (3, "copier"):
        source = m.ask(n, "SHOW primary_conninfo")[0]
        claim(re.findall(r"(?:host|user)=(\S+)", source) == ["10.77.0.11", user] and
              "options='-c statement_timeout=7' keepalives_idle=9" in source, source)


@case
def a_standby_restarts_to_follow_a_higher_limit(m):
    m.ask(1, "ALTER SYSTEM SET max_locks_per_transaction = 128")
    m.lab.lab("on", 1, "sh", "-c", "/run/node/server stop; /run/node/server start")
    m.insert(1, 1)
    for n in 2, 3:
        m.wait_for_position(n, "state=broken its replay needs a restart")
    m.fails(2, ("verify",), "set max_locks_per_transaction = 128")
    m.rejoin(1, 2)
    m.wait_for_rows(2, 1)
    m.move(1, 3)
    m.wait_for_rows(3, 1)


@case
def a_member_rejoins_after_a_crash_during_its_promotion(m):
    m.run(2, "promote")
    m.insert(2, 1)
    m.kill(2)
    with open(m.lab.path("n2", "data", "pg", "postgresql.auto.conf"), "a", encoding="ascii") as file:
        file.write("include 'standby.signal'\n")
    claim("discarded" in m.run(2, *to(1)), "it was not rewound")


@case
def a_demotion_does_not_wait_for_a_silent_standby(m):
    m.configure(1, "SET wal_sender_timeout = 0")
    receiver = m.ask(3, "SELECT pid FROM pg_stat_wal_receiver")[0]
    m.lab.lab("on", 3, "sh", "-c", f"kill -s STOP {receiver}")
    m.set(1, "patience=3600")
    m.run(1, "demote")
    claim(end_of(m, 1) == end_of(m, 2), f"{end_of(m, 1)} {end_of(m, 2)}")


@case
def an_abandoned_slot_is_reported_before_it_fills_the_disk(m):
    m.run(1, "enroll")
    m.ask(1, "ALTER SYSTEM SET max_wal_size = 4", "ALTER SYSTEM SET wal_keep_size = 2", "SELECT pg_reload_conf()",
          "SELECT pg_create_physical_replication_slot('forgotten', true)")
    m.run(1, "verify")
    for _ in range(6):
        m.ask(1, "SELECT pg_logical_emit_message(true, 'a', 'b')", "SELECT pg_switch_wal()")
    m.fails(1, ("verify",), "drop forgotten")


@case
def a_member_starts_although_a_lower_limit_awaits_its_restart(m):
    for n in NODES:
        m.ask(n, "ALTER SYSTEM SET max_connections = 12", "ALTER SYSTEM SET max_locks_per_transaction = 32")
    m.move(1, 2)
    m.kill(2)
    m.run(2, "demote")
    m.run(2, "promote")
    for n in 1, 2:
        limits = re.findall(r"max_connections = (.*)", m.read(n, "data/pg/postgresql.auto.conf"))
        claim(limits == ["'12'"], "it is undone")


def begin_archive(m):
    for n in NODES:
        m.lab.lab("on", n, "install", "-d", "-o", "postgres", "/run/node/data/archive")
    restart_with(m, "archive_mode = on", "restore_command = 'cp ../archive/%f %p'",
                 "archive_command = 'test ! -e ../blocked && test ! -e ../archive/%f && cp %p ../archive/%f'")


@case
def the_backlog_of_a_former_primary_reaches_the_archive(m):
    begin_archive(m)
    write(m.lab, 1, "data/blocked", "")
    names = {m.ask(1, "SELECT pg_logical_emit_message(true, 'a', 'b')", "SELECT pg_walfile_name(pg_switch_wal())")[0]
             for _ in range(3)}
    m.move(1, 2)
    m.wait_for_position(1, "state=broken .*unarchived")
    m.fails(1, ("verify",), "the archive has a hole")
    os.remove(m.lab.path("n1", "data", "blocked"))
    m.rejoin(2, 1)
    claim(names <= set(os.listdir(m.lab.path("n1", "data", "archive"))), "the archive has a hole")
    claim("state=" not in m.run(1, "position"), "it asks for another rejoin")


@case
def an_archiver_that_hangs_is_reported(m):
    begin_archive(m)
    m.run(1, "enroll")
    m.configure(1, "SET archive_command = 'while test -e ../blocked; do sleep 0.1; done'")
    write(m.lab, 1, "data/blocked", "")
    m.set(1, "patience=1")
    m.run(1, "verify")
    m.ask(1, "SELECT pg_logical_emit_message(true, 'a', 'b')", "SELECT pg_switch_wal()")
    wait_for("it is reported", lambda: "fails or hangs" in m.attempt(1, "verify")[1], PATIENCE / 3, 0.5)
    os.remove(m.lab.path("n1", "data", "blocked"))
    wait_for("it has caught up", lambda: m.attempt(1, "verify")[0] == 0, PATIENCE / 3, 0.2)


@case
def maintain_reports_and_repairs_a_hole_in_the_archive(m):
    begin_archive(m)
    maintain(m, *NODES)
    write(m.lab, 1, "data/blocked", "")
    m.ask(1, "SELECT pg_logical_emit_message(true, 'a', 'b')", "SELECT pg_switch_wal()")
    m.move(1, 2)
    m.wait_for_position(1, "state=warning the archive has a hole")
    os.remove(m.lab.path("n1", "data", "blocked"))
    maintain(m, 1)
    claim("state=" not in m.run(1, "position"), "the hole is left")


@case
def a_former_primary_rejoins_although_its_archive_has_the_new_timeline(m):
    begin_archive(m)
    diverge(m)
    m.ask(1, "CHECKPOINT")
    m.run(1, "halt")
    history = "data/archive/00000002.history"
    wait_for("the history is archived", lambda: os.path.exists(m.lab.path("n2", history)), PATIENCE / 3)
    write(m.lab, 1, history, m.read(2, history))
    m.lab.lab("on", 1, "/run/node/server", "start", check=False)
    claim("discarded" in m.run(1, *to(2)) and m.server.rows_on(1) == {2}, "it was not rewound")


@case
def the_last_writes_of_a_halted_asynchronous_primary_survive_in_the_archive(m):
    begin_archive(m)
    m.configure(1, "SET synchronous_standby_names = ''")
    for n in 2, 3:
        m.run(n, "detach")
    session = m.server.connect("n1")
    m.server.insert(session, 1)
    session.query("BEGIN; INSERT INTO t VALUES (2)")
    last = f"data/archive/{session.query('SELECT pg_walfile_name(pg_current_wal_insert_lsn())')[0]}"
    m.run(1, "halt")
    with contextlib.suppress(OSError):
        session.query("COMMIT")
        claim(False, "a session has survived")
    claim(m.server.rows_on(1) is None, "it accepts new sessions")
    wait_for("the last file is archived", lambda: os.path.exists(m.lab.path("n1", last)), PATIENCE / 3)
    m.run(1, "demote")
    shutil.copyfile(m.lab.path("n1", last), m.lab.path("n2", last))
    m.run(2, "promote")
    m.rejoin(2, 1, 3)
    for n in NODES:
        m.wait_for_rows(n, 1)


@case
def a_halted_synchronous_primary_archives_no_waiting_commit(m):
    """One standby could restore it after another was promoted, and would then confirm nothing until its rewind."""
    begin_archive(m)
    for n in 2, 3:
        m.run(n, "detach")
    with commit_that_must_fail(m, 1):
        last = m.ask(1, "SELECT pg_walfile_name(pg_current_wal_insert_lsn())")[0]
        m.run(1, "halt")
    m.run(1, "demote")
    claim(not os.path.exists(m.lab.path("n1", "data", "archive", last)), "it was archived")


@case
def a_stopped_member_is_rewound_while_the_primary_writes(m):
    diverge(m)
    m.run(1, "halt")
    has_rejoined = threading.Event()

    def keep_writing():
        session = m.server.connect("n2")
        while not has_rejoined.is_set():
            session.query("SELECT pg_logical_emit_message(false, 'test', 'x')")

    threading.Thread(target=keep_writing, daemon=True).start()
    try:
        claim("discarded" in m.run(1, *to(2)) and m.server.rows_on(1) == {2}, "it was not rewound")
    finally:
        has_rejoined.set()


@case
def slots_survive_moves(m):
    restart_with(m, "wal_level = logical")
    m.ask(1, "SELECT pg_create_logical_replication_slot('changes', 'test_decoding')",
          "SELECT pg_create_physical_replication_slot('backup', true)")
    m.run(1, "enroll")
    m.fails(1, ("verify",), "a move loses the slot changes")
    maintain(m)
    m.run(1, "verify")
    m.wait_for_position(2, "state=broken it lacks the logical slot changes")
    m.rejoin(1, 2, 3)
    seen = ""
    for row, (old, new) in enumerate(((1, 2), (2, 3), (3, 1))):
        m.insert(old, row)
        m.move(old, new)
        seen += "".join(m.ask(new, "SELECT data FROM pg_logical_slot_get_changes('changes', NULL, NULL)"))
        claim({"backup", "changes", f"ephor_n{old}"} <= set(slots(m, new)), f"n{new} has {slots(m, new)}")
        maintain(m)
    claim(set(re.findall(r"id\[bigint\]:(\d)", seen)) == {"0", "1", "2"}, seen)
    m.ask(1, "SELECT pg_drop_replication_slot('changes'), pg_drop_replication_slot('backup')")
    maintain(m)
    claim(slots(m, 2) == ["ephor_n3"] and m.run(2, "verify") == "", f"n2 has {slots(m, 2)}")


def create_slot(m, name="changes", plugin="test_decoding"):
    m.ask(1, f"SELECT pg_create_logical_replication_slot('{name}', '{plugin}')")


@case
def a_copy_delivers_the_commits_between_overlapping_transactions(m):
    """The slot restarts at a point at which a transaction is open."""
    restart_with(m, "wal_level = logical")
    create_slot(m)
    sessions = [m.server.connect("n1") for _ in range(2)]
    for turn in range(4):
        sessions[turn % 2].query("BEGIN; SELECT pg_current_xact_id(), pg_logical_emit_message(true, 'a', 'b')")
        if turn > 0:
            sessions[1 - turn % 2].query("COMMIT")
        m.ask(1, "CHECKPOINT", "SELECT pg_logical_slot_get_changes('changes', NULL, NULL)")
    m.ask(1, "CHECKPOINT")
    m.insert(1, 7)
    maintain(m)
    m.rejoin(1, 2)
    sessions[1].query("COMMIT")
    m.move(1, 2)
    changes = m.ask(2, "SELECT data FROM pg_logical_slot_get_changes('changes', NULL, NULL)")
    claim(any("id[bigint]:7" in change for change in changes), f"it has skipped a commit: {changes}")


@case
def copies_follow_their_slots_in_any_order_and_by_their_purpose(m):
    restart_with(m, "wal_level = logical")
    m.ask(1, "SELECT pg_create_physical_replication_slot('early', true)")
    create_slot(m)
    maintain(m)
    m.rejoin(1, 2)
    m.ask(1, "SELECT pg_drop_replication_slot('early')", "SELECT pg_create_physical_replication_slot('late', true)")
    maintain(m, 2)
    claim({"early", "late", "changes"} & set(slots(m, 2)) == {"late", "changes"}, f"n2 has {slots(m, 2)}")
    m.ask(1, "SELECT pg_drop_replication_slot('changes')")
    create_slot(m, plugin="pgoutput")
    maintain(m, 2)
    m.wait_for_position(2, "state=broken it lacks the logical slot changes")
    m.rejoin(1, 2)
    plugins = m.ask(2, "SELECT plugin FROM pg_replication_slots WHERE slot_name = 'changes'")
    claim(plugins == ["pgoutput"], "it is the old")


@case
def moves_keep_the_position_of_a_physical_slot_whose_consumer_is_away(m):
    def write_wal(n):
        for _ in range(3):
            m.ask(n, "SELECT pg_logical_emit_message(true, 'a', 'b')", "SELECT pg_switch_wal()", "CHECKPOINT")
    restart_with(m, "wal_keep_size = 0")
    m.ask(1, "CHECKPOINT")
    m.wait_for_row(1, "pg_stat_replication WHERE replay_lsn = pg_current_wal_flush_lsn() OFFSET 1")
    m.ask(2, "CHECKPOINT")
    place = m.ask(1, "SELECT lsn FROM pg_create_physical_replication_slot('backup', true)")[0]
    maintain(m, 1, 2)
    write_wal(1)
    m.wait_for_row(1, "pg_stat_replication WHERE replay_lsn = pg_current_wal_flush_lsn() OFFSET 1")
    m.ask(3, "CHECKPOINT")
    maintain(m, 3, 3)
    m.wait_for_position(3, "state=warning it lacks WAL that the slot backup")
    for old, new in (1, 2), (2, 1):
        m.move(old, new)
        write_wal(new)
    m.wait_for_row(1, f"pg_replication_slots WHERE slot_name = 'backup' AND restart_lsn <= '{place}'")


@case
def a_standby_that_would_not_start_with_a_copy_goes_on_without(m):
    restart_with(m, "wal_level = logical")
    create_slot(m)
    maintain(m)
    for n, setting, value in (2, "wal_level", "replica"), (3, "max_replication_slots", 1):
        m.ask(n, f"ALTER SYSTEM SET {setting} = {value}")
        m.rejoin(1, n)
        m.wait_for_position(n, f"state=warning it cannot copy the slot changes until it has .*{setting}")


@case
def a_promotion_ends_the_query_that_holds_up_its_replay(m):
    m.configure(2, "SET max_standby_streaming_delay = '1h'")
    report = m.server.connect("n2")
    report.query("BEGIN; SELECT count(*) FROM t")
    m.ask(1, "TRUNCATE t")
    m.insert(1, 1)
    m.wait_for_row(2, "pg_stat_activity WHERE backend_type = 'startup' AND wait_event_type = 'Lock'")
    m.move(1, 2)
    m.wait_for_rows(2, 1)


@case
def stopped_processes_of_a_standby_are_noticed(m):
    def signal(name, kind):
        m.lab.lab("on", 2, "sh", "-c", f"kill -s {name} {pids[kind]}")
    pids = {kind: m.ask(2, f"SELECT pid FROM pg_stat_activity WHERE backend_type = '{kind}'")[0]
            for kind in ("startup", "walreceiver")}
    m.set(2, "patience=2")
    signal("STOP", "startup")
    m.insert(1, 1, 2000)
    m.wait_for_position(2, "state=warning its replay does not advance")
    signal("CONT", "startup")
    wait_for("the warning ends", lambda: "state=" not in m.run(2, "position"), PATIENCE / 3, 0.2)
    m.set(2, "")
    signal("STOP", "walreceiver")
    m.run(2, "detach")


@case
def writes_begin_beyond_what_a_subscriber_may_have_received(m):
    restart_with(m, "wal_level = logical")
    create_slot(m)
    maintain(m)
    m.rejoin(1, 2)
    m.run(1, "demote")
    end = m.ask(2, "SELECT pg_last_wal_receive_lsn() - '0/0'")[0]
    with subprocess.Popen(m.command(2, "promote"), env=m.lab.env) as promotion:
        def write_first():
            with contextlib.suppress(OSError):
                return m.server.connect("n2").query("""SET synchronous_commit = local;
                    INSERT INTO t VALUES (1) RETURNING pg_current_wal_insert_lsn() - '0/0'""")
            return None
        first = wait_for("it takes a write", write_first, PATIENCE, 0)[0]
    claim(promotion.returncode == 0 and int(first) >> 20 > int(end) >> 20, f"it has written at {first}, after {end}")
    claim("read_only" not in m.read(2, "data/pg/postgresql.auto.conf"), "it stays read-only")


@case
def a_slot_that_was_left_behind_is_reported(m):
    restart_with(m, "wal_level = logical")
    create_slot(m)
    m.move(1, 2)
    m.wait_for_position(1, "state=warning only it has the slot changes")
    m.ask(1, "SELECT pg_drop_replication_slot('changes')")
    claim("state=" not in m.run(1, "position"), "the warning stays")


@case
def an_absent_standby_is_suspended_until_its_rejoin(m):
    claim("listed=" not in m.run(1, "position"), "it tells a list that it does not manage")
    maintain(m)
    m.wait_for_position(1, "listed=n2 listed=n3\n")
    m.kill(3)
    m.wait_for_row(1, "pg_stat_replication HAVING count(*) = 1")
    maintain(m, 1)
    claim("absent" not in m.run(1, "position"), "one look has sufficed")
    maintain(m, 1)
    m.wait_for_position(1, "absent=n3 listed=n2\n")
    m.kill(2)
    maintain(m, 1, 1, 1)
    m.wait_for_position(1, "absent=n3 listed=n2\n")
    m.rejoin(1, 3)
    m.wait_for_position(1, "listed=n2 listed=n3\n")
    claim("synchronous" not in m.read(1, "data/pg/postgresql.auto.conf"), "it hides later edits of the list")


@scenario(tier="slow", settle=False, nodes=3, needs=Postgres.needs, seconds=60)
def real_database_postgres_upkeep(lab):
    run_cases(Postgres(lab, 1), CASES)


@scenario(tier="slow", settle=False, nodes=3, needs=Postgres18.needs, seconds=60)
def real_database_postgres18_upkeep(lab):
    run_cases(Postgres18(lab, 1), CASES)

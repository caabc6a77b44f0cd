"""Failovers, rolls and drains of PostgreSQL at the moments that random rounds rarely hit."""
import os
import re

from database_rounds import PrimaryWatch
from lab import claim, stays, wait_for
from postgres_rounds import Postgres
from replicated import (NODES, PATIENCE, edits, hold_back, is_whole, let_through, moved_from, nft, power_off, sql,
                        wait_until_whole, write)
from rolling import roll_of
from scenario import HASTY, scenario

# It keeps the server down until the test lets it go on, and notes what Ephor should have prevented.
PATCH = """#!/bin/sh
cd /run/node
! grep -qs 'db.conf.rejoi[n]' /proc/[0-9]*/cmdline || echo 'rejoin was running' >>trouble
./server stop
: >down
until [ -e go-on ]; do sleep 0.05; done
[ ! -e data/pg/postmaster.pid ] || echo 'the server was started' >>trouble
rm down go-on
./server start
"""


def moves(synchronous, max_lag):
    """Without fence devices."""
    def add(function):
        def set_up(lab):
            server = Postgres(lab, synchronous)
            server.set_up()
            for n in NODES:
                write(lab, n, "patch", PATCH, 0o755)
                write(lab, n, "trouble", "")
            PrimaryWatch(server)
            lab.start()
            wait_until_whole(lab, 1)
            function(lab, server)
        set_up.__name__ = function.__name__
        changes = (*edits(5432, f'interval = "500ms"; synchronous = {synchronous}; max_lag = {max_lag}; '
                                f"{Postgres.replication}"),
                   ("checkers = 1;", 'checkers = 1; canaries = [ "10.77.0.50" ];'),
                   ('name = "lab";', 'name = "lab"; roll : { commands = [ "/run/node/patch" ]; };'))
        return scenario(settings=f"{HASTY} flaps_max = 0;", edits=changes, settle=False, nodes=3, patient=True,
                        seconds=60, needs=Postgres.needs, tier="slow")(set_up)
    return add


def start_roll(lab, *words):
    lab.ctl("roll", "--run", "/run/node/patch", "--settle", "0s", "--yes", *words)


def nodes_down(lab):
    return [n for n in NODES if os.path.exists(lab.path(f"n{n}", "down"))]


def wait_for_patch(lab):
    return wait_for("the roll's command has stopped a server", lambda: nodes_down(lab), PATIENCE)[0]


def end_patch(lab, n):
    write(lab, n, "go-on", "")
    wait_for("the command goes on", lambda: n not in nodes_down(lab), PATIENCE)


def wait_for_roll(lab, state):
    wait_for("the roll ends", lambda: roll_of(lab.dir)["state"] != "running", PATIENCE, 0.2)
    claim(roll_of(lab.dir)["state"] == state, f"{roll_of(lab.dir)}")


def phase_in_roll(lab, n):
    return next(node["phase"] for node in roll_of(lab.dir)["nodes"] if node["name"] == f"n{n}")


def hide_from_controller(lab, n):
    nft(lab, n, "table ip lag { chain lost { type filter hook input priority 0; ip saddr 10.77.0.1 drop; }; }")


def lose_primary_with_only_copy(lab, server):
    """The standbys stay held back."""
    for n in (2, 3):
        hold_back(lab, n, 1)
    server.configure(1, "SET synchronous_standby_names = ''")
    server.ask(1, "INSERT INTO t SELECT generate_series(1, 500)")
    wait_for("the weaker setting is reported", lambda: "waits for 0" in lab.problems(), PATIENCE)
    server.configure(1, "RESET synchronous_standby_names")
    wait_for("the setting is back", lambda: "waits for 0" not in lab.problems(), PATIENCE)
    power_off(lab, 1)
    wait_for("Ephor decides", lambda: "possibly acknowledged" in lab.ctl("why", "web").stdout or
             lab.active() in ("n2", "n3"), PATIENCE, 0.2)
    claim(lab.active() not in ("n2", "n3"), "a standby without the rows was promoted")


def claim_all_rows(server):
    server.ask(None, "INSERT INTO t VALUES (0) ON CONFLICT DO NOTHING")
    claim(server.ask(None, "SELECT count(*) FROM t") == ["501"], "rows are missing")


@moves(synchronous=1, max_lag=0)
def real_database_postgres_keeps_rows_from_a_time_without_synchronous_replication(lab, server):
    lose_primary_with_only_copy(lab, server)
    lab.lab("power", 1, "on")
    server.start(1)
    lab.in_journal("n1: is back after it was off")
    for n in (2, 3):
        let_through(lab, n)
    claim_all_rows(server)


@moves(synchronous=1, max_lag=0)
def real_database_postgres_keeps_rows_of_a_primary_that_returns_unnoticed(lab, server):
    """A person has declared n1 to be off, and the standbys reach it again before Ephor does."""
    lose_primary_with_only_copy(lab, server)
    lab.lab("cut", 1)
    lab.lab("power", 1, "on")
    hide_from_controller(lab, 1)
    lab.lab("heal", 1)
    for n in (2, 3):
        let_through(lab, n)
    server.start(1)
    claim_all_rows(server)
    let_through(lab, 1)
    wait_for("n1 is demoted", lambda: sql(lab, 1, "SELECT pg_is_in_recovery()") == ["t"], PATIENCE, 0.2)


@moves(synchronous=1, max_lag=5000)
def real_database_postgres_commits_throughout_a_roll(lab, server):
    start_roll(lab, "--parallel", "auto")
    for row in NODES:
        n = wait_for_patch(lab)
        server.ask(None, f"INSERT INTO t VALUES ({row}) ON CONFLICT DO NOTHING")
        stays("only one server is down", lambda: nodes_down(lab) == [n], 2)
        end_patch(lab, n)
    wait_for_roll(lab, "finished")
    wait_until_whole(lab, 1)
    for n in NODES:
        claim(os.path.getsize(lab.path(f"n{n}", "trouble")) == 0, f"the command on n{n} overlapped with a rejoin")

    # After its command, the first standby no longer reaches the primary.
    start_roll(lab, "n2", "n3")
    broken = wait_for_patch(lab)
    hold_back(lab, broken, 1)
    server.ask(None, "INSERT INTO t SELECT generate_series(100, 200) ON CONFLICT DO NOTHING")
    end_patch(lab, broken)
    wait_for("its lag is shown", lambda: re.search(f"n{broken}: it is \\d+ bytes behind the primary \\(max_lag",
                                                   lab.ctl("why", "web").stdout), PATIENCE, 0.2)
    stays("the roll waits for it", lambda: phase_in_roll(lab, 5 - broken) == "waiting", 3)
    let_through(lab, broken)
    end_patch(lab, wait_for_patch(lab))
    wait_for_roll(lab, "finished")


@moves(synchronous=0, max_lag=1048576)
def real_database_postgres_has_one_primary_during_maintenance(lab, server):
    # A drain avoids the standby that has stalled within max_lag, although its priority is higher.
    hold_back(lab, 2, 1)
    server.ask(1, "INSERT INTO t VALUES (1)")
    lab.ctl("maintenance", "n1", "--yes")
    claim(moved_from(lab, 1) == 3 and "stays the primary" not in lab.ctl("journal").stdout, "it waited for n2")
    let_through(lab, 2)
    lab.ctl("maintenance", "n1", "--off", "--yes")
    wait_until_whole(lab, 3)

    # The primary fails while the standbys have a part of a record, which is no loss of data.
    session = server.connect("n3")
    session.query("BEGIN")
    wait_for("the standbys have a part of a record", lambda: session.query(
        "SELECT pg_logical_emit_message(false, 'test', repeat('x', 30000)), pg_sleep(0.3)") and server.ask(
        1, "SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 10000") == ["t"], PATIENCE)
    power_off(lab, 3)
    primary = moved_from(lab, 3)

    # The old primary boots during its maintenance.
    lab.ctl("maintenance", "n3", "--yes")
    lab.lab("cut", 3)
    lab.lab("power", 3, "on")
    server.ask(3, "SELECT 1")
    lab.lab("heal", 3)
    wait_for("n3 is demoted", lambda: sql(lab, 3, "SELECT pg_is_in_recovery()") == ["t"], PATIENCE, 0.2)
    lab.ctl("maintenance", "n3", "--off", "--yes")
    wait_until_whole(lab, primary)
    claim("went back" not in lab.ctl("journal", "-n", "1000").stdout, "an incomplete record was taken for lost data")

    # During the command of a roll, the controller loses the new primary, which goes on running.
    start_roll(lab, f"n{primary}")
    wait_for_patch(lab)
    deputy = moved_from(lab, primary)
    hide_from_controller(lab, deputy)
    wait_for("it is unreachable", lambda: not lab.node(f"n{deputy}")["reachable"], PATIENCE)
    end_patch(lab, primary)
    wait_for("the command has ended", lambda: phase_in_roll(lab, primary) != "command", PATIENCE)
    stays("the service is not moved home", lambda: server.ask(primary, "SELECT pg_is_in_recovery()") == ["t"], 8)
    lab.ctl("roll", "cancel")
    let_through(lab, deputy)
    # If SSH is back before the check, the deputy is demoted in order and the service moves.
    wait_for("a primary has two standbys", lambda: is_whole(lab, deputy) or is_whole(lab, primary), PATIENCE, 0.1)

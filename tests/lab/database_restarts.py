"""A former primary boots as a standby, and yet a restart or a blackout ends with a primary, without an operator."""
import contextlib
import functools

from lab import claim, wait_for
from postgres_rounds import Postgres
from replicated import NODES, PATIENCE, is_whole, replicated, wait_until_whole
from replicated_mysql import Mariadb, Mysql
from replicated_redis import Redis, Valkey
from scripted_server import VERIFY

SETTINGS = f'{VERIFY} interval = "1s";'


def find_primary(db):
    for n in NODES:
        with contextlib.suppress(OSError):
            if db.accepts_writes(db.connect(f"n{n}")) and is_whole(db.lab, n):
                return n
    return None


def restart(db, primary):
    """The pause stands for a restart that is too short for the checks."""
    db.lab.ctl("pause", "web", "--yes")
    db.lab.lab("on", primary, "/run/node/server", "stop")
    db.start(primary)
    claim(not db.accepts_writes(db.connect(f"n{primary}")), "it has restarted as a primary")
    db.lab.ctl("resume", "web", "--yes")


def black_out(db, _):
    """The controller loses its power, too."""
    db.lab.kill()
    for state in ("off", "on"):
        for n in NODES:
            db.lab.lab("power", n, state)
    for n in NODES:
        db.start(n)
        claim(not db.accepts_writes(db.connect(f"n{n}")), f"n{n} has booted as a primary")
    db.lab.start()


def survive(db, prepare=lambda: None):
    db.set_up()
    db.lab.start()
    wait_until_whole(db.lab, 1)
    primary, rows = 1, set()
    for event in (black_out, restart, None):
        db.insert(db.connect(f"n{primary}"), len(rows))
        rows.add(len(rows))
        wait_for("all members have all rows", lambda: all(db.rows_on(n) == rows for n in NODES), PATIENCE, 0.2)
        if event:
            prepare()
            event(db, primary)
            primary = wait_for(f"a primary after {event.__name__}", lambda: find_primary(db), PATIENCE, 0.3)


@replicated(5432, f"{SETTINGS} synchronous = 1;", needs=Postgres.needs, seconds=30)
def real_database_postgres_survives_restarts(lab):
    survive(Postgres(lab, 1))


@replicated(3306, f"{SETTINGS} synchronous = 1;", needs=Mysql.needs)
def real_database_mysql_survives_restarts(lab):
    survive(Mysql(lab, 1))


@replicated(3306, SETTINGS, needs=Mariadb.needs, seconds=40)
def real_database_mariadb_survives_restarts(lab):
    survive(Mariadb(lab))


def append_to_files(db):
    for n in NODES:
        db.append_to_file(n)


@replicated(6379, f"{SETTINGS} max_lag = 1000;", needs=Redis.needs, seconds=30)
def real_database_redis_survives_restarts(lab):
    db = Redis(lab)
    survive(db, functools.partial(append_to_files, db))


@replicated(6379, f"{SETTINGS} max_lag = 1000;", needs=Valkey.needs, seconds=30)
def real_database_valkey_survives_restarts_from_snapshots(lab):
    db = Valkey(lab)
    survive(db, lambda: [db.ask(n, "SAVE") for n in NODES])

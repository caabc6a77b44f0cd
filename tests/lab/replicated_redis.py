"""etc/databases/redis with Redis and Valkey: by itself, with Ephor, and in random rounds."""
import contextlib
import os

from database_rounds import add_rounds
from lab import claim, stays, wait_for
from replicated import (NODES, PATIENCE, VALKEY, hold_back, install, let_through, moved_from, replicated,
                        wait_until_whole, write)
from scripted_server import START_SERVER, VERIFY, ScriptedServer, run_steps

# Like Debian's, it has snapshots but no append-only file.
CONFIGURATION = """protected-mode no
dir /run/node
save 3600 1
repl-diskless-sync-delay 0
shutdown-timeout 1
"""


class Session:
    def __init__(self, connection):
        self.connection, self.input = connection, connection.makefile("rb")

    def receive(self):
        line = self.input.readline().decode()
        if not line.endswith("\r\n") or line[0] == "-":
            raise OSError(line.strip() or "the server has closed the connection")
        kind, text = line[0], line[1:-2]
        if kind == "*":
            return [self.receive() for _ in range(int(text))]
        if kind == "$" and int(text) >= 0:
            return self.input.read(int(text) + 2)[:-2].decode()
        return text

    def ask(self, command):
        self.connection.sendall(f"{command}\r\n".encode())
        return self.receive()


class Redis(ScriptedServer):
    name = "redis"
    port = 6379
    needs = processes = ("redis-server",)
    server, client = "redis-server", "redis-cli"
    modes = (0,)
    max_lag = 1048576
    row_size = 31
    can_go_back = True  # a standby that is promoted right after its restart begins a new history

    def configure(self, n, primary):
        source = f"replicaof 10.77.0.1{primary} 6379\n" * (n != primary)
        write(self.lab, n, "redis.conf", f"{CONFIGURATION}syslog-ident {n}\n{source}")

    def set_up(self):
        install(self.lab, "redis", f"client={self.client} patience=30\n{START_SERVER}")
        self.write_control(f"{self.server} /run/node/redis.conf", f"{self.client} -e INFO")
        for n in NODES:
            self.configure(n, 1)
            self.start(n)
        for n in (2, 3):
            wait_for(f"n{n} replicates", lambda: "master_link_status:up" in self.ask(n, "INFO"), PATIENCE, 0.1)

    def log_in(self, connection):
        return Session(connection)

    def insert(self, session, row):
        session.ask(f"SADD rows {row}")

    def list_rows(self, session):
        return session.ask("SMEMBERS rows")

    def accepts_writes(self, session):
        return "slave_read_only:1" not in session.ask("INFO replication")

    def identify(self, session):
        return int(session.ask("CONFIG GET syslog-ident")[1])

    def ask(self, n, *commands):
        """Returns the answer to the last one."""
        session = self.connect(f"n{n}")
        return [session.ask(command) for command in commands][-1]

    def is_writable(self, n):
        return self.accepts_writes(self.connect(f"n{n}"))

    def restart_empty(self, n):
        self.crash(n)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.lab.path(f"n{n}", "dump.rdb"))
        self.start(n)

    def append_to_file(self, n):
        """Turns the append-only file on, and waits until a replica has noted its position in it."""
        def is_noted():
            end = self.script(n, "position").splitlines()[0].split()[-1]
            return end in self.lab.lab("on", n, "cat", "/run/node/appendonly.aof.ephor", check=False)
        self.ask(n, "CONFIG SET appendonly yes")
        with open(self.lab.path(f"n{n}", "redis.conf"), "a", encoding="ascii") as f:
            f.write("appendonly yes\n")
        wait_for(f"n{n} appends", lambda: "aof_rewrite_in_progress:0" in self.ask(n, "INFO") and
                 (self.is_writable(n) or is_noted()), PATIENCE, 0.1)

    def careless_acts(self):
        return [restart_always, writable_replicas, empty_standby]


def restart_always(rounds, primary, _):
    """As with Debian's unit. The snapshot is old by the time of a crash."""
    rounds.server.ask(primary, "SAVE")
    write(rounds.lab, primary, "restart-always", "")
    yield
    os.unlink(rounds.lab.path(f"n{primary}", "restart-always"))


def writable_replicas(rounds, primary, _):
    rounds.server.ask(primary, "CONFIG SET replica-read-only no")
    yield
    with contextlib.suppress(OSError):
        rounds.server.ask(primary, "CONFIG SET replica-read-only yes")


def empty_standby(rounds, _, standby):
    rounds.server.restart_empty(standby)
    yield


@add_rounds
class Valkey(Redis):
    name = "valkey"
    processes = ("valkey-server",)
    server, client = f"{VALKEY}/valkey-server", f"{VALKEY}/valkey-cli"
    needs = (server,)


# ---------------------------------------------------------------- the script by itself

def verify_names_settings(db):
    db.refuses(1, "end its configuration file with replicaof 127.0.0.1 0", "verify")
    db.script(1, "promote")
    for n in NODES:
        claim(db.script(n, "verify", "0") == "" and " synchronous=0 " in db.script(n, "position"), f"n{n} is not ready")
    db.refuses(2, "set replication.synchronous = 0", "verify", "1")
    for name in ("replica-read-only", "replica-ignore-maxmemory"):
        db.ask(2, f"CONFIG SET {name} no")
        db.refuses(2, f"set {name} yes", "verify")
        db.ask(2, f"CONFIG SET {name} yes")
    db.configure(2, 2)
    db.refuses(2, "it would restart in another role", "verify")
    db.configure(2, 1)
    db.ask(2, "CONFIG SET requirepass secret")
    db.refuses(2, "set masterauth", "verify", settings="export REDISCLI_AUTH=secret")
    db.ask(1, "CONFIG SET masterauth typo", "CONFIG SET requirepass secret")
    db.refuses(1, "rejects its own login", "verify", settings="export REDISCLI_AUTH=secret")
    db.ask(1, "AUTH secret", "CONFIG SET masterauth secret")
    db.script(1, "verify", settings="export REDISCLI_AUTH=secret")
    db.ask(1, "AUTH secret", 'CONFIG SET requirepass ""', 'CONFIG SET masterauth ""')
    db.ask(3, "CONFIG SET masterauth typo")
    db.refuses(3, "n2 rejects its login", "rejoin", "n2", "10.77.0.12")
    db.ask(3, "CONFIG SET masterauth secret")
    db.script(3, "rejoin", "n2", "10.77.0.12")
    db.ask(3, 'CONFIG SET masterauth ""')
    db.script(3, "rejoin", "n1", "10.77.0.11")
    db.ask(2, "AUTH secret", 'CONFIG SET requirepass ""')
    sentinel = db.connect("n2")
    sentinel.ask("SUBSCRIBE __sentinel__:hello")
    db.refuses(2, "a Sentinel could promote a second primary", "verify")


def a_primary_that_refuses_writes_says_so(db):
    def is_reported():
        return db.script(1, "position").endswith("\nwritable=0 boots=standby")
    claim(not is_reported() and db.ask(1, "DBSIZE") == "0", "the test of a write fails, or leaves a key")
    for name, value, default in (("min-replicas-to-write", 3, 0), ("maxmemory", 1, 0)):
        db.ask(1, f"CONFIG SET {name} {value}")
        claim(is_reported(), f"{name} is ignored")
        db.refuses(1, name, "verify")
        db.ask(1, f"CONFIG SET {name} {default}")
    snapshot = db.lab.path("n1", "dump.rdb")
    os.makedirs(snapshot)
    db.ask(1, "BGSAVE")
    wait_for("the snapshot fails", is_reported, PATIENCE, 0.1)
    db.refuses(1, "it cannot save its data", "verify")
    os.rmdir(snapshot)
    db.ask(1, "SAVE")
    claim(not is_reported(), "it still refuses writes")


def crash_with_an_old_snapshot(db, primary, rows):
    db.ask(primary, "SAVE")
    db.add_rows(primary, rows)
    db.wait_for_rows(rows)
    branch = db.script(primary, "position").splitlines()[0].split()[-1].split(":")[0]
    db.crash(primary)
    db.start(primary)
    claim(not db.is_writable(primary), f"n{primary} is a primary again, with its old snapshot")
    position = db.script(primary, "position")
    claim(position.startswith("standby") and branch not in position, f"n{primary} would be promoted: {position}")


def a_primary_restarts_as_a_replica_of_nothing(db):
    """n1 was a primary before its promotion, n2 a replica."""
    db.script(1, "promote")
    for primary, successor, rows in ((1, 2, range(10)), (2, 1, range(10, 20))):
        crash_with_an_old_snapshot(db, primary, rows)
        stays("the others keep their rows", lambda: db.rows_on(successor) >= set(rows), 1.5)
        db.promote(successor)
        db.wait_for_rows(rows)


def demote_and_rejoin_end_writes_on_a_writable_replica(db):
    for n in NODES:
        db.ask(n, "CONFIG SET replica-read-only no")
    db.script(1, "demote")
    db.script(2, "demote")
    claim(not db.is_writable(1) and not db.is_writable(2), "a member accepts writes after demote")
    db.promote(1)
    claim(not db.is_writable(3), "a member accepts writes after rejoin")


def a_replica_that_was_emptied_for_a_resynchronization_has_no_position(db):
    db.ask(3, "CONFIG SET repl-diskless-load flush-before-load loading-process-events-interval-bytes 1024")
    db.ask(1, "EVAL \"for i = 1, 1000 do redis.call('SET', i, string.rep(i, 300)) end\" 0",
           "CONFIG SET rdb-key-save-delay 50000 rdbcompression no repl-backlog-size 16384")
    db.ask(3, "REPLICAOF 127.0.0.1 0")
    db.ask(1, *(f"SET filler {'x' * 50000}" for _ in range(10)))
    db.ask(3, "REPLICAOF 10.77.0.11 6379")
    wait_for("n3 loads", lambda: "\nloading:1" in db.ask(3, "INFO"), PATIENCE)
    db.ask(1, "CONFIG SET repl-diskless-sync-delay 600", "CLIENT KILL TYPE replica")
    wait_for("n3 gives up", lambda: "\nloading:0" in db.ask(3, "INFO"), PATIENCE)
    claim(db.ask(3, "DBSIZE") == "0", "n3 has kept its data")
    for command in ("position", "promote"):
        db.refuses(3, "it has discarded its data", command)
    db.ask(1, "CONFIG SET repl-diskless-sync-delay 0 rdb-key-save-delay 0")
    db.rejoin(3, 1)
    db.script(3, "position")


def only_a_server_that_does_not_run_needs_no_demotion(db):
    db.refuses(1, "the server runs but does not answer", "demote", settings="port=6380")
    db.ask(1, "CONFIG SET requirepass secret")
    db.refuses(1, "NOAUTH", "demote")
    db.crash(1)
    db.refuses(1, "the server does not answer", "demote", settings="client=/run/node/missing")
    db.script(1, "demote")


STEPS = (verify_names_settings, a_primary_that_refuses_writes_says_so, a_primary_restarts_as_a_replica_of_nothing,
         demote_and_rejoin_end_writes_on_a_writable_replica, only_a_server_that_does_not_run_needs_no_demotion)
VALKEY_STEPS = (*STEPS[:-1], a_replica_that_was_emptied_for_a_resynchronization_has_no_position, STEPS[-1])


@replicated(6379, needs=Redis.needs, seconds=20)
def real_database_redis_script(lab):
    run_steps(Redis(lab), *STEPS)


@replicated(6379, needs=Valkey.needs, seconds=20)
def real_database_valkey_script(lab):
    run_steps(Valkey(lab), *VALKEY_STEPS)


# ---------------------------------------------------------------- with Ephor

@replicated(6379, "max_lag = 1000;", needs=Redis.needs)
def real_database_redis_promotes_the_newest_and_no_empty_replica(lab):
    db = Redis(lab)
    db.start_with_ephor()
    db.ask(1, "CONFIG SET min-replicas-to-write 3")
    db.wait_for_problem("the primary refuses writes")
    claim(lab.service()["state"] == "critical", "the service is not critical")
    db.ask(1, "CONFIG SET min-replicas-to-write 0")
    wait_until_whole(lab, 1)

    hold_back(lab, 2, 1)
    db.add_rows(1, [1])
    db.wait_for_rows([1], 3)
    db.crash(1)
    claim(moved_from(lab, 1) == 3, "not the newest was promoted")
    let_through(lab, 2)
    db.start(1)
    wait_until_whole(lab, 3)
    db.add_rows(3, [2])
    lab.ctl("switchover", "web", "--to", "n1", "--yes")
    claim(db.rows_on(1) == {1, 2} and db.is_writable(1), "the switchover lost a write")
    wait_until_whole(lab, 1)

    for n in (2, 3):  # both come back empty, with an offset that is within max_lag
        hold_back(lab, n, 1)
        db.restart_empty(n)
    db.crash(1)
    db.wait_for_why("n2 has no common history")
    claim(not db.is_writable(2) and not db.is_writable(3), "an empty replica was promoted")


@replicated(6379, f'{VERIFY} interval = "1s"; max_lag = 1000;', needs=Redis.needs)
def real_database_redis_restarts_from_an_old_snapshot(lab):
    """The pauses stand for restarts that are too short for the checks."""
    def restart(primary, rows):
        db.ask(primary, "SAVE")
        hold_back(lab, 3, primary)
        db.add_rows(primary, rows)
        db.wait_for_rows(rows, 1, 2)
        db.wait_for_why("behind the primary (max_lag is 1000)")  # so Ephor knows of these rows
        lab.ctl("pause", "web", "--yes")
        db.crash(primary)
        db.start(primary)
        let_through(lab, 3)

    db = Redis(lab)
    db.start_with_ephor()
    restart(1, range(100))
    db.wait_for_problem("n1 is active but reports that it is a standby")
    lab.ctl("resume", "web", "--yes")
    wait_until_whole(lab, 2)
    db.wait_for_rows(range(100))

    db.ask(2, "CONFIG REWRITE")
    restart(2, range(100, 200))
    db.wait_for_problem("the position of the primary went back: it has lost data")
    wait_for("the checks pass", lambda: lab.service()["members"][1]["state"] == "ok", PATIENCE)
    lab.ctl("resume", "web", "--yes")
    wait_for("all have the old snapshot", lambda: all(db.rows_on(n) == set(range(100)) for n in NODES), PATIENCE, 0.3)
    stays("the loss is a problem", lambda: "went back" in lab.problems(), 3)
    lab.ctl("resume", "web", "--accept-loss", "--yes")
    db.wait_for_problem("after a crash, replicas would copy its old data")
    claim("went back" not in lab.problems(), lab.problems())

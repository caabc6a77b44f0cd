"""PostgreSQL in the randomised test of database_rounds.py."""
import contextlib
import os
import re
import struct
import subprocess

from database_rounds import Server, add_rounds
from lab import VIP, wait_for
from replicated import NODES, PATIENCE, POSTGRES18, set_up_postgres

ANY_ONE = "synchronous_standby_names = 'ANY 1 (n1, n2, n3)'\n"


class Session:
    """PostgreSQL's simple query protocol. psql would need a process for each attempt."""

    def __init__(self, connection, user):
        self.connection, self.answers = connection, connection.makefile("rb")
        self.exchange(b"", struct.pack("!I", 3 << 16) + f"user\0{user}\0database\0postgres\0\0".encode())

    def exchange(self, kind, body):
        self.connection.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        values = []
        while len(head := self.answers.read(5)) == 5:
            body = self.answers.read(struct.unpack("!I", head[1:])[0] - 4)
            # A warning says that a commit is not replicated, so it is no acknowledgement either.
            if head[:1] in b"EN":
                raise OSError(body.decode(errors="replace").replace("\0", " "))
            if head[:1] == b"D":
                values.append(body[6:].decode())
            if head[:1] == b"Z":
                return values
        raise OSError("the server closed the connection")

    def query(self, text):
        """The values of a query with one column."""
        return self.exchange(b"Q", text.encode() + b"\0")


class Postgres(Server):
    """The version of the distribution."""
    name = "postgres"
    port = 5432
    needs = ("psql",)
    processes = ("postgres",)
    rounds = 200
    max_lag = 20000
    row_size = 160  # the records for the table, its index and the commit
    replication = 'verify = [ "/run/node/db", "-f", "/run/node/db.conf", "verify" ];'
    # Clients that give up a hanging commit leave their sessions behind.
    settings = "max_connections = 100\nwal_sender_timeout = 5s\nwal_receiver_timeout = 5s\nwal_keep_size = 64MB\n"
    user = "postgres"
    rebuilt_index = 0  # of the journal

    def find_programs(self):
        return None

    def set_up(self):
        set_up_postgres(self.lab, (ANY_ONE if self.synchronous else "") + self.settings, self.find_programs())
        self.ask(1, "CREATE TABLE t (id bigint PRIMARY KEY); CREATE ROLE app LOGIN SUPERUSER")
        self.user = "app"

    def log_in(self, connection):
        return Session(connection, self.user)

    def insert(self, session, row):
        session.query(f"INSERT INTO t VALUES ({row})")

    def list_rows(self, session):
        return session.query("SELECT id FROM t")

    def accepts_writes(self, session):
        return session.query("SELECT pg_is_in_recovery()") == ["f"]

    def identify(self, session):
        return int(session.query("SELECT pg_read_file('/proc/sys/kernel/hostname')")[0][1])

    def ask(self, n, *statements):
        """On a member, or with n=None through the service's address. Repeats them until they succeed."""
        def attempt():
            with contextlib.suppress(OSError):
                session = self.connect(f"n{n}") if n else self.connect("cli", VIP)
                return [session.query(statement) for statement in statements]
            if n:
                self.start(n)
            return None
        return wait_for(f"{n or VIP} runs {statements}", attempt, PATIENCE, 0.2)[-1]

    def configure(self, n, change):
        self.ask(n, f"ALTER SYSTEM {change}", "SELECT pg_reload_conf()")

    def attend(self, n, primary):
        """Only these two causes justify a rebuild."""
        outcomes = [line for line in self.lab.journal()
                    if line["object"].endswith(f"n{n}") and line["text"].startswith("rejoin: ")]
        last = max(outcomes, key=lambda line: line["index"], default=None)
        if last and last["index"] > self.rebuilt_index and re.search("same timeline|has not finished", last["text"]):
            self.rebuilt_index = last["index"]
            self.administer(n, "/run/node/server", "clone", primary, f"n{n}")

    def careless_acts(self):
        weakening = [self.synchronous_off, self.role_does_not_wait] if self.synchronous else []
        return [self.paused_replay, self.slots, self.long_host_names, *weakening]

    def synchronous_off(self, rounds, primary, _):
        with rounds.clients_paused():
            self.configure(primary, "SET synchronous_standby_names = ''")
            rounds.wait_for_readings(primary)
        yield
        self.configure(primary, "RESET synchronous_standby_names")

    def role_does_not_wait(self, rounds, primary, _):
        with rounds.clients_paused():
            self.ask(primary, "ALTER ROLE app SET synchronous_commit = local")
            rounds.wait_for_readings(primary)
        yield
        with rounds.clients_paused():
            self.ask(None, "SET synchronous_commit = on", "ALTER ROLE app RESET synchronous_commit")

    def paused_replay(self, _rounds, _primary, standby):
        self.ask(standby, "SELECT pg_wal_replay_pause()")
        yield
        self.ask(standby, "SELECT pg_wal_replay_resume() WHERE pg_is_in_recovery()")

    def slots(self, _rounds, primary, standby):
        """The member keeps its slot in later rounds."""
        self.ask(primary, f"""SELECT pg_create_physical_replication_slot('n{standby}', true)
            WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = 'n{standby}')""")
        self.configure(standby, f"SET primary_slot_name = 'n{standby}'")
        yield

    def long_host_names(self, *_):
        for n in NODES:
            self.lab.lab("on", n, "hostname", f"n{n}.example.org")
        yield


class Postgres18(Postgres):
    name = "postgres18"
    needs = (f"{POSTGRES18}/postgres", "psql")

    def find_programs(self):
        """They may be below a directory that the user postgres cannot enter. The first mount is for nodes that
        start later."""
        mount = ("mount", "--bind", os.path.dirname(os.path.abspath(POSTGRES18)), "/usr/lib/postgresql")
        subprocess.run(mount, check=True)
        for n in NODES:
            self.lab.lab("on", n, *mount)
        return "/usr/lib/postgresql/bin"


add_rounds(Postgres)
add_rounds(Postgres18)

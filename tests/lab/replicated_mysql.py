"""etc/databases/mysql with MariaDB and MySQL: by itself, with Ephor, and in random rounds."""
import contextlib
import itertools
import os
import re
import shutil
import struct

from database_rounds import add_rounds, socket_in
from lab import claim, wait_for
from replicated import (MYSQL, NODES, PATIENCE, add_user, hold_back, install, let_through, moved_from, replicated,
                        wait_until_whole, write)
from scripted_server import START_SERVER, VERIFY, ScriptedServer, run_steps

OPTIONS = """[mysqld]
user = mysql
datadir = /run/node/data/db
socket = /run/node/data/socket
pid_file = /run/node/data/pid
tmpdir = /run/node/data
log_bin = binlog
relay_log = relay
skip_name_resolve
max_connect_errors = 1000000
sync_binlog = 1
innodb_buffer_pool_size = 16M
innodb_use_native_aio = 0
innodb_read_io_threads = 2
innodb_write_io_threads = 2
innodb_purge_threads = 1
"""
SCHEMA = """CREATE USER replication IDENTIFIED BY 'it''s'; GRANT REPLICATION SLAVE ON *.* TO replication;
    CREATE DATABASE d; CREATE TABLE d.t (id bigint PRIMARY KEY); CREATE TABLE d.other (id bigint PRIMARY KEY);
    CREATE USER app; GRANT ALL ON d.* TO app; CREATE USER admin@'127.0.0.1';
    GRANT ALL ON *.* TO admin@'127.0.0.1' WITH GRANT OPTION"""
PROTOCOL_41, SECURE_CONNECTION, PLUGIN_AUTH = 0x200, 0x8000, 0x80000
COM_QUERY, UTF8, OK, NULL, END, ERROR = 3, 45, 0, 0xfb, 0xfe, 0xff


class Session:
    """As much of the client protocol as accounts without a password need."""

    def __init__(self, connection, user):
        self.connection, self.input = connection, connection.makefile("rb")
        plugin = self.receive().split(b"\0")[-2]
        self.send(1, struct.pack("<IIB23x", PROTOCOL_41 | SECURE_CONNECTION | PLUGIN_AUTH, 1 << 24, UTF8) +
                  user.encode() + b"\0\0" + plugin + b"\0")
        if self.receive()[0] == END:  # the server asks for another plugin
            self.send(3, b"")
            self.receive()

    def send(self, number, payload):
        self.connection.sendall(struct.pack("<I", len(payload) | number << 24) + payload)

    def receive(self):
        size = int.from_bytes(self.input.read(4)[:3], "little")
        packet = self.input.read(size)
        if not packet or len(packet) < size:
            raise ConnectionError("the server has closed the connection")
        if packet[0] == ERROR:
            raise OSError(packet[3:].decode(errors="replace"))
        return packet

    def receive_rows(self):
        while (packet := self.receive())[0] != END:
            values = []
            while packet:
                width = {0xfc: 2, 0xfd: 3}.get(packet[0], 0)
                size = 0 if packet[0] == NULL else int.from_bytes(packet[1:1 + width], "little") if width else packet[0]
                values.append(packet[1 + width:1 + width + size].decode(errors="replace"))
                packet = packet[1 + width + size:]
            yield values

    def begin(self, statement):
        self.send(0, bytes([COM_QUERY]) + statement.encode())

    def finish(self):
        """Returns the rows as dictionaries."""
        if self.receive()[0] == OK:
            return []
        names = [column[4] for column in self.receive_rows()]
        return [dict(zip(names, row)) for row in self.receive_rows()]

    def ask(self, statement):
        self.begin(statement)
        return self.finish()


class MysqlFamily(ScriptedServer):
    port = 3306
    max_lag = 200
    server = client = print_defaults = options = replication_options = source_side = ""
    initialize = ()

    def __init__(self, lab, synchronous=0):
        super().__init__(lab, synchronous)
        self.numbers = itertools.count(1)

    def write_options(self, n, more=""):
        write(self.lab, n, "my.cnf", f"{OPTIONS}server_id = {n}\n{self.options}{more}")

    def set_up(self):
        client = f"{self.client} --no-defaults -uroot -S /run/node/data/socket"
        add_user(self.lab, "mysql")
        install(self.lab, "mysql", f"""client='{client}' replication_password="it's" patience=30
            print_defaults='{self.print_defaults} --defaults-file=/run/node/my.cnf'
            replication_options='{self.replication_options}'\n{START_SERVER}""")
        self.write_control(f"{self.server} --defaults-file=/run/node/my.cnf", f"{client} -e 'DO 1'")
        for n in NODES:
            self.write_options(n)
        self.lab.lab("on", 1, *self.initialize, timeout=240)
        for n in (2, 3):
            self.copy_data(1, n)
        for n in NODES:
            self.start(n)
        self.lab.lab("on", 1, *client.split(), "-e", f"SET GLOBAL read_only = OFF; {SCHEMA}")
        self.promote(1)
        for n in (2, 3):
            wait_for(f"n{n} has the accounts", lambda: self.is_administrable(n), PATIENCE, 0.1)

    def copy_data(self, source, n):
        """The member keeps its UUID, or gets a new one at its first start."""
        target = self.lab.path(f"n{n}", "data", "db")
        for name in set(os.listdir(target)) - {"auto.cnf"} if os.path.exists(target) else ():
            path = os.path.join(target, name)
            (shutil.rmtree if os.path.isdir(path) else os.unlink)(path)
        shutil.copytree(self.lab.path(f"n{source}", "data", "db"), target, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("auto.cnf"))
        self.lab.lab("on", n, "chown", "-R", "mysql:", "/run/node/data/db")

    def log_in(self, connection):
        return Session(connection, "app")

    def insert(self, session, row):
        session.ask(f"INSERT INTO d.t VALUES ({row})")

    def list_rows(self, session):
        return [row["id"] for row in session.ask("SELECT id FROM d.t")]

    def accepts_writes(self, session):
        return session.ask("SHOW GLOBAL VARIABLES LIKE 'read_only'")[0]["Value"] == "OFF"

    def identify(self, session):
        return int(session.ask("SELECT @@server_id AS n")[0]["n"])

    def connect_as_admin(self, n):
        connection = socket_in(self.lab.ns(f"n{n}"))
        connection.settimeout(PATIENCE)
        connection.connect(("127.0.0.1", self.port))
        return Session(connection, "admin")

    def is_administrable(self, n):
        with contextlib.suppress(OSError):
            return self.sql(n, "SELECT 1 FROM mysql.user")

    def sql(self, n, *statements):
        """Returns the rows of the last one."""
        session = self.connect_as_admin(n)
        return [session.ask(statement) for statement in statements][-1]

    def variable(self, n, name):
        return self.sql(n, f"SHOW GLOBAL VARIABLES LIKE '{name}'")[0]["Value"]

    def sessions(self, n, condition):
        return [row["n"] for row in self.sql(n, "SELECT id AS n FROM information_schema.processlist "
                                                f"WHERE id != CONNECTION_ID() AND {condition}")]

    def has_applier_error(self, n):
        return any(row["Last_SQL_Errno"] != "0" for row in self.sql(n, "SHOW REPLICA STATUS"))

    def write_on_standby(self, n, statement, is_logged=False):
        self.sql(n, f"SET sql_log_bin = {int(is_logged)}", statement)

    def begin_long_statement(self, n):
        session = self.connect(f"n{n}", timeout_s=PATIENCE)
        # An interrupted SLEEP returns 1, which must not turn this number into the next one.
        session.begin(f"INSERT INTO d.other SELECT {next(self.numbers)} + 0 * SLEEP(600)")
        wait_for("the statement runs", lambda: self.sessions(n, "state = 'User sleep'"), PATIENCE)
        return session

    def careless_acts(self):
        return [stopped_applier, duplicate_key, errant_transaction, long_statement, restart_with_backlog,
                *([semi_sync_off] if self.synchronous else [])]

    def attend(self, n, primary):
        with contextlib.suppress(OSError):
            if self.accepts_writes(self.connect(f"n{primary}")) and self.needs_rebuild(n, primary):
                self.rebuild(n, primary)
                return True
        return False

    def needs_rebuild(self, n, primary):
        return self.has_applier_error(n) or self.has_more(n, primary)

    def rebuild(self, n, primary):
        """From a snapshot of the primary's files."""
        def signal(name):
            self.lab.lab("on", primary, "sh", "-c", f"kill -{name} $(cat /run/node/data/pid)", check=False)
        self.crash(n)
        signal("STOP")
        try:
            self.copy_data(primary, n)
        finally:
            signal("CONT")
        self.start(n)
        self.adopt_copy(n)
        self.try_script(n, "rejoin", f"n{primary}", f"10.77.0.1{primary}")

    def adopt_copy(self, n):
        pass


def stopped_applier(rounds, _, standby):
    rounds.server.sql(standby, "STOP REPLICA SQL_THREAD")
    yield
    with contextlib.suppress(OSError):  # it may be the primary now
        rounds.server.sql(standby, "START REPLICA")


def duplicate_key(rounds, primary, standby):
    statement = f"INSERT INTO d.other VALUES ({next(rounds.server.numbers)})"
    rounds.server.write_on_standby(standby, statement)
    rounds.server.sql(primary, statement)
    yield


def errant_transaction(rounds, _, standby):
    rounds.server.write_on_standby(standby, f"INSERT INTO d.other VALUES ({next(rounds.server.numbers)})", True)
    yield


def long_statement(rounds, primary, _):
    session = rounds.server.begin_long_statement(primary)
    yield
    with contextlib.suppress(OSError):
        for number in rounds.server.sessions(primary, "state = 'User sleep'"):
            rounds.server.sql(primary, f"KILL {number}")
    del session


def restart_with_backlog(rounds, _, standby):
    rounds.server.sql(standby, "STOP REPLICA SQL_THREAD")
    count = len(rounds.acknowledged)
    wait_for("clients write", lambda: len(rounds.acknowledged) > count + 10, PATIENCE)
    rounds.server.crash(standby)
    rounds.server.start(standby)
    yield


def semi_sync_off(rounds, primary, _):
    server = rounds.server
    with rounds.clients_paused():
        server.sql(primary, f"SET GLOBAL {server.source_side} = OFF")
        rounds.wait_for_readings(primary)
    yield
    with contextlib.suppress(OSError):
        if server.accepts_writes(server.connect(f"n{primary}")):
            server.sql(primary, f"SET GLOBAL {server.source_side} = ON")


@add_rounds
class Mariadb(MysqlFamily):
    name = "mariadb"
    needs = processes = ("mariadbd",)
    modes = (0,)
    server, client, print_defaults = "mariadbd", "mariadb", "my_print_defaults"
    initialize = ("mariadb-install-db", "--defaults-file=/run/node/my.cnf", "--skip-log-bin", "--skip-test-db")
    options = "read_only\nlog_slave_updates\ngtid_strict_mode\ninnodb_log_file_size = 4M\n"
    replication_options = "MASTER_CONNECT_RETRY = 1"
    source_side = "rpl_semi_sync_master_enabled"

    def __init__(self, lab, synchronous=0):
        super().__init__(lab, synchronous)
        if synchronous:
            self.options += "rpl_semi_sync_slave_enabled\nrpl_semi_sync_master_timeout = 4294967295\n"

    def has_more(self, n, primary):
        def ends(n):
            gtids = re.findall(r"(\d+-\d+)-(\d+)", self.variable(n, "gtid_binlog_state"))
            return {branch: int(end) for branch, end in gtids}
        return any(end > ends(primary).get(branch, 0) for branch, end in ends(n).items())

    def adopt_copy(self, n):
        self.sql(n, "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos")


@add_rounds
class Mysql(MysqlFamily):
    name = "mysql"
    processes = ("mysqld",)
    server, client, print_defaults = (f"{MYSQL}/{program}" for program in ("mysqld", "mysql", "my_print_defaults"))
    needs = (server,)
    initialize = (server, "--no-defaults", "--user=mysql", "--datadir=/run/node/data/db", "--initialize-insecure",
                  "--tmpdir=/run/node/data", "--innodb-redo-log-capacity=8M", "--innodb-use-native-aio=0")
    options = ("super_read_only\ngtid_mode = ON\nenforce_gtid_consistency\ninnodb_redo_log_capacity = 8M\n"
               "loose_mysqlx = OFF\ninnodb_log_writer_threads = OFF\ninnodb_spin_wait_delay = 0\n")
    replication_options = "GET_SOURCE_PUBLIC_KEY = 1, SOURCE_CONNECT_RETRY = 1, SOURCE_RETRY_COUNT = 86400"
    source_side = "rpl_semi_sync_source_enabled"

    def __init__(self, lab, synchronous=0):
        super().__init__(lab, synchronous)
        if synchronous:
            self.options += ('plugin_load_add = "semisync_source.so;semisync_replica.so"\nsync_relay_log = 1\n'
                             "rpl_semi_sync_replica_enabled = ON\nrpl_semi_sync_source_timeout = 4294967295\n")

    def write_on_standby(self, n, statement, is_logged=False):
        self.sql(n, f"SET sql_log_bin = {int(is_logged)}", "SET GLOBAL super_read_only = OFF", statement,
                 "SET GLOBAL super_read_only = ON")

    def has_more(self, n, primary):
        """The primary sends transactions before it commits them, so their owners count, too."""
        own = self.sql(n, "SELECT @@gtid_executed AS gtids")[0]["gtids"]
        owned = re.sub(r"#\d+", "", self.variable(primary, "gtid_owned"))
        return self.sql(primary, f"SELECT 1 WHERE NOT GTID_SUBSET('{own}', CONCAT(@@gtid_executed, ',{owned}'))")


# ---------------------------------------------------------------- the script by itself

def a_failed_applier_has_no_position_and_is_not_promoted(db):
    db.write_on_standby(2, "INSERT INTO d.t VALUES (1)")
    db.add_rows(1, range(1, 10))
    wait_for("the applier fails", lambda: db.has_applier_error(2), PATIENCE)
    for command in ("promote", "position", "verify"):
        db.refuses(2, "it cannot apply transactions", command)
    claim(db.variable(2, "read_only") == "ON", "n2 accepts writes")
    db.write_on_standby(2, "DELETE FROM d.t WHERE id = 1")
    db.rejoin(2, 1)
    db.wait_for_rows(range(1, 10))


def promote_fails_if_the_applier_fails_meanwhile(db):
    db.sql(2, "STOP REPLICA SQL_THREAD")
    db.write_on_standby(2, "INSERT INTO d.t VALUES (12)")
    db.add_rows(1, range(10, 15))
    db.wait_for_position(2, db.script(1, "position").splitlines()[0].split()[-1])
    db.refuses(2, "it cannot apply transactions", "promote")
    claim(db.variable(2, "read_only") == "ON", "n2 accepts writes")
    db.write_on_standby(2, "DELETE FROM d.t WHERE id = 12")
    db.rejoin(2, 1)
    db.wait_for_rows(range(10, 15))


def unapplied_transactions_are_counted_and_applied_by_promote(db):
    db.sql(2, "STOP REPLICA SQL_THREAD")
    db.add_rows(1, range(20, 25))
    db.wait_for_position(2, "\nunapplied=5")
    db.wait_for_position(3, "\nunapplied=0")
    db.script(1, "demote")
    db.promote(2)
    claim(db.rows_on(2) >= set(range(20, 25)), "n2 lacks rows")
    db.script(2, "demote")
    db.promote(1)


def a_relay_log_that_will_be_discarded_does_not_count(db):
    db.sql(2, "STOP REPLICA SQL_THREAD")
    db.add_rows(1, [30])
    db.wait_for_position(2, db.script(1, "position").splitlines()[0].split()[-1])
    db.sql(2, "STOP REPLICA IO_THREAD")
    for command in ("promote", "position"):
        db.refuses(2, "MariaDB will discard the unapplied transactions", command)
    db.rejoin(2, 1)


def a_confirmed_transaction_survives_rejoin_and_a_crash(db):
    locker = db.connect_as_admin(2)
    locker.ask("LOCK TABLES d.t READ")
    db.add_rows(1, [30])
    end = db.script(1, "position").splitlines()[0].split()[3:]
    db.wait_for_position(2, " ".join(end))
    hold_back(db.lab, 2, 1)
    db.refuses(2, "it does not replicate from n1", "rejoin", "n1", "10.77.0.11", settings="patience=0")
    db.crash(2)
    db.start(2)
    db.wait_for_rows([30], 2)
    let_through(db.lab, 2)
    db.rejoin(2, 1)


def a_late_rejoin_keeps_confirmed_transactions(db):
    """n3 stands for a former primary."""
    db.sql(2, "STOP REPLICA SQL_THREAD")
    db.add_rows(1, [31])
    db.wait_for_position(2, "\nunapplied=1")
    for settings in ("", "EPHOR_ORDER_OVERLAPS=yes"):
        db.refuses(2, "repeat the rejoin", "rejoin", "n3", "10.77.0.13", settings=settings)
        db.wait_for_position(2, "\nunapplied=1")
    db.rejoin(2, 3)
    db.rejoin(2, 1)
    db.wait_for_rows([31], 2)


def semi_synchronous_replication_follows_the_role(db):
    def source_sides():
        return [db.variable(n, db.source_side) for n in NODES]
    claim(source_sides() == ["ON", "OFF", "OFF"], f"the source side is {source_sides()}")
    db.sql(2, f"SET GLOBAL {db.source_side} = ON")
    db.add_rows(1, range(40, 45))
    wait_for("the applier of n2 hangs", lambda: db.sessions(2, "state LIKE 'Waiting for semi-sync ACK%'"), PATIENCE)
    db.refuses(2, f"SET GLOBAL {db.source_side} = OFF", "verify")
    db.script(1, "demote")
    db.promote(2)
    claim(source_sides() == ["OFF", "ON", "OFF"], f"the source side is {source_sides()}")
    db.add_rows(2, [45])
    db.wait_for_rows(range(40, 46))
    db.script(2, "demote")
    db.promote(1)


def is_acknowledged(session):
    with contextlib.suppress(OSError):
        return session.finish() == []


def demote_ends_a_long_statement(db):
    session = db.begin_long_statement(1)
    db.script(1, "demote")
    claim(not is_acknowledged(session) and db.variable(1, "read_only") == "ON", "n1 accepted a write")
    db.script(1, "promote")


def demote_does_not_acknowledge_commits_that_wait_for_a_replica(db):
    sessions = [db.connect("n1", timeout_s=PATIENCE) for _ in range(3)]
    for n in (2, 3):
        hold_back(db.lab, n, 1)
    for row, session in enumerate(sessions, 50):
        session.begin(f"INSERT INTO d.t VALUES ({row})")
    wait_for("they wait", lambda: len(db.sessions(1, "info LIKE 'INSERT%' AND time > 0")) == 3, PATIENCE)
    db.wait_for_position(1, "\nconfirming=0" if db.name == "mysql" else "primary")
    db.script(1, "demote")
    claim(not any(map(is_acknowledged, sessions)), "a commit succeeded that no replica has")
    for n in (2, 3):
        let_through(db.lab, n)
    db.promote(1)


def events_stop_with_demote_and_go_on_with_promote(db):
    db.sql(1, "SET GLOBAL event_scheduler = ON",
           "CREATE EVENT d.e ON SCHEDULE EVERY 1 HOUR DO BEGIN DO SLEEP(600); INSERT INTO d.other VALUES (0); END")
    wait_for("the event runs", lambda: db.sessions(1, "state = 'User sleep'"), PATIENCE)
    db.script(1, "demote")
    claim(db.variable(1, "event_scheduler") == "OFF", "the scheduler of a standby runs")
    wait_for("the event ends", lambda: not db.sessions(1, "state = 'User sleep'"), PATIENCE)
    db.script(1, "promote", settings="events=yes")
    claim(db.variable(1, "event_scheduler") == "ON", "the scheduler of the primary does not run")
    db.script(1, "demote")
    db.write_options(1, "event-scheduler = 1\n")
    db.script(1, "promote")
    claim(db.variable(1, "event_scheduler") == "ON", "the option file is ignored")
    db.write_options(1)
    db.sql(1, "DROP EVENT d.e")


def tags_are_streams_of_their_own(db):
    uuid = db.variable(1, "server_uuid")
    before = db.script(1, "position").splitlines()[0].split()
    db.sql(1, "SET gtid_next = 'AUTOMATIC:admin'", "INSERT INTO d.t VALUES (60)")
    for number in (1, 2, 4):
        db.sql(1, f"SET gtid_next = '{uuid}:gaps:{number}'", "BEGIN", "COMMIT")
    after = db.script(1, "position").splitlines()[0].split()
    claim(sorted(after) == sorted([*before, f"{uuid}.admin/1:1", f"{uuid}.gaps/1-2:4:4"]), f"{before}, then {after}")


def verify_warns_before_the_position_has_too_many_parts(db):
    for n in range(100, 140):
        if db.name == "mysql":
            db.sql(1, f"SET gtid_next = '{n:08}-0000-0000-0000-000000000000:1'", "BEGIN", "COMMIT")
        else:
            db.sql(1, f"SET gtid_domain_id = {n}", f"INSERT INTO d.t VALUES ({n})")
    claim(db.script(1, "position").count("/") > 40, "the position is incomplete")
    claim_named(db, 1, "servers or tags have written, and the limit is 48")


def claim_named(db, n, line, *words, settings=""):
    lines = db.refuses(n, line, "verify", *words, settings=settings).splitlines()
    claim(all(len(line) < 120 for line in lines), f"a line is too long: {lines}")


def claim_variable_named(db, n, name, value, line, *words):
    earlier = db.variable(n, name)
    db.sql(n, f"SET GLOBAL {name} = {value}")
    claim_named(db, n, line, *words)
    position = db.script(n, "position")
    db.sql(n, f"SET GLOBAL {name} = {earlier}")
    return position


def claim_option_named(db, option, line):
    db.write_options(3, f"{option}\n")
    claim_named(db, 3, line)
    db.write_options(3)


def verify_names_common_settings(db):
    claim_variable_named(db, 3, "sync_binlog", 0, "set sync_binlog = 1")
    claim_variable_named(db, 3, "innodb_flush_log_at_trx_commit", 2, "set innodb_flush_log_at_trx_commit = 1")
    claim_option_named(db, "replicate-ignore-db = d", "filtered out: remove replicate_ignore_db")
    claim_option_named(db, "binlog_do_db = d", "filtered out: remove binlog_do_db")
    claim_option_named(db, f"loose-{db.source_side}", f"remove {db.source_side} from the option file")
    claim_named(db, 3, "CREATE USER other", settings="replication_user=other")
    claim_named(db, 3, "set replication_password", settings="replication_password=")
    claim_named(db, 3, "correct replication_password", settings="replication_password=typo")
    claim_named(db, 3, "set print_defaults", settings="print_defaults=false")


def verify_names_settings_of_mariadb(db):
    for n in NODES:
        claim("synchronous=0" in db.script(n, "position"), "MariaDB promises synchronous replication")
        claim_named(db, n, "set replication.synchronous = 0", "1")
    claim_named(db, 3, "commits can hang unnoticed", "0")
    db.sql(3, "SET GLOBAL rpl_semi_sync_master_timeout = 10000")
    claim(db.script(3, "verify", "0") == "", "verify prints something")
    claim_variable_named(db, 3, "gtid_strict_mode", "OFF", "set gtid_strict_mode = ON")
    claim_variable_named(db, 3, "event_scheduler", "ON", "SET GLOBAL event_scheduler = OFF")
    claim_option_named(db, "skip-read-only", "set read_only = ON in the option file")
    claim_option_named(db, "event_scheduler = on", "replace event_scheduler by events=yes")
    db.sql(1, "GRANT READ_ONLY ADMIN ON *.* TO app")
    claim_named(db, 1, "REVOKE READ_ONLY ADMIN ON *.* FROM 'app'@'%'")
    db.sql(1, "REVOKE READ_ONLY ADMIN ON *.* FROM app")
    db.sql(3, "SET GLOBAL rpl_semi_sync_master_timeout = 4294967295",
           "CHANGE MASTER 'other' TO MASTER_HOST = '10.77.0.12'")
    db.refuses(3, "it has a named source", "position")
    db.sql(3, "RESET REPLICA 'other' ALL")


def verify_names_settings_of_mysql(db):
    for n in NODES:
        claim(db.script(n, "verify", "1") == "" and "synchronous=1" in db.script(n, "position"), f"n{n} is not ready")
    db.wait_for_position(1, "\nconfirming=2")
    for name, value, line in (("sync_binlog", 0, "sync_binlog = 1"), ("sync_relay_log", 10000, "sync_relay_log = 1"),
                              ("rpl_semi_sync_source_timeout", 10000, "rpl_semi_sync_source_timeout = 4294967295"),
                              ("rpl_semi_sync_source_wait_no_replica", "OFF", "wait_no_replica = ON"),
                              ("rpl_semi_sync_replica_enabled", "OFF", "rpl_semi_sync_replica_enabled = ON"),
                              (db.source_side, "OFF", f"SET GLOBAL {db.source_side} = ON")):
        claim("synchronous=0" in claim_variable_named(db, 1, name, value, line, "1"), f"{name} = {value} is ignored")
    claim_named(db, 3, "set rpl_semi_sync_source_wait_for_replica_count = 2", "2")
    claim_variable_named(db, 3, "super_read_only", "OFF", "SET GLOBAL super_read_only = ON")
    claim_option_named(db, "super_read_only = 0\nread_only", "set super_read_only = ON in the option file")
    db.sql(3, "SET PERSIST_ONLY super_read_only = OFF")
    claim_named(db, 3, "it would accept writes after a restart")
    db.sql(3, "RESET PERSIST", "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '10.77.0.12' FOR CHANNEL 'other'")
    db.refuses(3, "it has a named source", "position")
    db.sql(3, "RESET REPLICA ALL FOR CHANNEL 'other'")
    db.crash(3)
    db.write_options(3, "performance_schema = OFF\n")
    db.start(3)
    claim_named(db, 3, "set performance_schema = ON", "1")
    claim("synchronous=0" in db.script(3, "position"), "it is synchronous although its followers are unknown")
    db.crash(3)
    db.write_options(3)
    db.start(3)


def errors_are_reported_without_the_password(db):
    output = db.refuses(3, "ERROR", "rejoin", "n1", "10.77.0.11",
                        settings="replication_password=secret replication_options=nonsense")
    claim(output.startswith("ERROR") and "secret" not in output, output)
    db.rejoin(3, 1)


def only_a_server_that_does_not_run_needs_no_demotion(db):
    db.refuses(1, "Access denied", "demote", settings='client="$client -ureplication -pwrong"')
    db.refuses(1, "the server runs but does not answer", "demote", settings='client="$client -S /run/node/other"')
    db.crash(1)
    db.script(1, "demote")


COMMON_STEPS = (verify_names_common_settings, a_failed_applier_has_no_position_and_is_not_promoted,
                promote_fails_if_the_applier_fails_meanwhile, unapplied_transactions_are_counted_and_applied_by_promote,
                semi_synchronous_replication_follows_the_role, demote_ends_a_long_statement,
                demote_does_not_acknowledge_commits_that_wait_for_a_replica, errors_are_reported_without_the_password,
                verify_warns_before_the_position_has_too_many_parts, only_a_server_that_does_not_run_needs_no_demotion)
MARIADB_STEPS = (verify_names_settings_of_mariadb, a_relay_log_that_will_be_discarded_does_not_count,
                 events_stop_with_demote_and_go_on_with_promote, *COMMON_STEPS)
MYSQL_STEPS = (verify_names_settings_of_mysql, a_confirmed_transaction_survives_rejoin_and_a_crash,
               a_late_rejoin_keeps_confirmed_transactions, tags_are_streams_of_their_own, *COMMON_STEPS)


@replicated(3306, needs=Mariadb.needs)
def real_database_mariadb_script(lab):
    run_steps(Mariadb(lab, synchronous=1), *MARIADB_STEPS)


@replicated(3306, needs=Mysql.needs, seconds=90)
def real_database_mysql_script(lab):
    run_steps(Mysql(lab, synchronous=1), *MYSQL_STEPS)


# ---------------------------------------------------------------- with Ephor

def promote_the_newest(db):
    """n3 has received the last rows, but has not applied them."""
    lab = db.lab
    db.start_with_ephor()
    hold_back(lab, 2, 1)
    db.sql(3, "STOP REPLICA SQL_THREAD")
    db.add_rows(1, (1, 2))
    db.wait_for_why("n2: it is 2 transactions behind")
    claim(db.rows_on(3) == set(), "n3 has applied them")
    db.crash(1)
    claim(moved_from(lab, 1) == 3, "not the newest was promoted")
    claim(db.rows_on(3) == {1, 2}, "rows are missing")
    let_through(lab, 2)
    lab.in_journal("n2: rejoin: done", PATIENCE)
    db.add_rows(3, [3])
    db.start(1)
    db.wait_for_rows((1, 2, 3))
    wait_until_whole(lab, 3)
    db.add_rows(3, [4])
    lab.ctl("switchover", "web", "--to", "n1", "--yes")
    claim(db.rows_on(1) == {1, 2, 3, 4} and db.variable(1, "read_only") == "OFF", "the switchover has lost rows")
    wait_until_whole(lab, 1)


def promote_a_restarted_primary_again(db):
    """The pause stands for a restart that is too short for the checks."""
    lab = db.lab
    lab.ctl("pause", "web", "--yes")
    db.stop(1)
    db.start(1)
    db.wait_for_problem("n1 is active but reports that it is a standby")
    wait_for("its checks pass", lambda: lab.service()["members"][0]["state"] == "ok", PATIENCE)
    wait_for("the service is critical", lambda: lab.service()["state"] == "critical", PATIENCE)
    lab.ctl("resume", "web", "--yes")
    wait_until_whole(lab, 1)
    db.add_rows(1, [5])


def pass_over_a_failed_applier(db):
    """n2 has the higher priority, and receives everything."""
    lab, rows = db.lab, range(100, 200)
    db.write_on_standby(2, "INSERT INTO d.t VALUES (100)")
    db.add_rows(1, rows)
    db.wait_for_rows(rows, 3)
    db.wait_for_why("it cannot apply transactions")
    claim(lab.ctl("failover", "web", "--to", "n2", "--yes", check=False).returncode != 0, "n2 is a target")
    db.crash(1)
    claim(moved_from(lab, 1) == 3 and db.rows_on(3) >= set(rows), "rows are missing")


def pass_over_an_errant_transaction(db):
    """Its DELETE would be replicated to n3."""
    lab, rows = db.lab, db.rows_on(1)
    db.wait_for_rows(rows)
    db.write_on_standby(2, "DELETE FROM d.t", is_logged=True)
    db.wait_for_problem("n2 has diverged")
    db.crash(1)
    claim(moved_from(lab, 1) == 3 and db.rows_on(3) == rows, "rows are missing")


@replicated(3306, VERIFY, needs=Mariadb.needs, seconds=90)
def real_database_mariadb_promotes_the_newest(lab):
    db = Mariadb(lab)
    promote_the_newest(db)
    promote_a_restarted_primary_again(db)
    pass_over_a_failed_applier(db)


@replicated(3306, f"{VERIFY} synchronous = 1;", needs=Mysql.needs, seconds=90)
def real_database_mysql_promotes_the_newest(lab):
    """Each new primary has to wait for a replica again, or the service would not be OK."""
    db = Mysql(lab, synchronous=1)
    promote_the_newest(db)
    pass_over_an_errant_transaction(db)

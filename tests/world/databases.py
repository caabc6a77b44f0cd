"""Databases: what restarts or moves them when it is judged wrongly."""
from __future__ import annotations

import os
import signal
import subprocess

from guest import CRITICAL, OK, UNKNOWN, Guest, software

PG = 'type = "postgres";'
PG_DATA = "/srv/primary"


def pg_ctl(place: Guest, data: str, *words: str) -> None:
    place.run(f"{pg_bin(place)}/pg_ctl", "-s", "-w", "-D", data, "-l", f"{data}.log", *words, user="postgres")


def pg_bin(place: Guest) -> str:
    return f"/usr/lib/postgresql/{max(os.listdir(f'{place.root}/usr/lib/postgresql'))}/bin"


def sql(place: Guest, text: str) -> None:
    place.run("psql", "-qX", "-h", "/tmp", "-d", "postgres", "-v", "ON_ERROR_STOP=1", user="postgres", given=text)


def pg_begin(place: Guest) -> str:
    """A primary that wants passwords, and the settings of a login."""
    cert, key = place.certificate("postgres")
    place.run("install", "-d", "-o", "postgres", "/srv")
    place.run(f"{pg_bin(place)}/initdb", "-A", "scram-sha-256", "--auth-local=trust", "-D", PG_DATA, user="postgres",
              given="")
    with open(f"{place.root}{PG_DATA}/postgresql.conf", "a", encoding="utf-8") as file:
        file.write(f"unix_socket_directories = '/tmp'\nmax_connections = 12\nsuperuser_reserved_connections = 3\n"
                   f"fsync = off\nmax_wal_senders = 4\nssl = on\nssl_cert_file = '{cert}'\nssl_key_file = '{key}'\n")
    pg_ctl(place, PG_DATA, "start")
    sql(place, "CREATE ROLE ephor LOGIN PASSWORD 'right'; CREATE ROLE full LOGIN PASSWORD 'right' CONNECTION LIMIT 0;"
               "CREATE ROLE locked PASSWORD 'right' NOLOGIN;"
               "CREATE ROLE expired LOGIN PASSWORD 'right' VALID UNTIL '2001-01-01'")
    return PG + place.login("ephor", "right")


@software("PostgreSQL", "postgresql")
def postgres(place: Guest) -> None:
    login = pg_begin(place)
    place.expect("healthy", OK, PG)
    place.expect("healthy", OK, login)
    place.expect("healthy", OK, f'{login} role = "primary";')
    place.expect("healthy", OK, f'{login} tls = "start"; {place.ca}')
    place.expect("wrong password", UNKNOWN, PG + place.login("ephor", "wrong"), "password authentication failed")
    place.expect("no such user", UNKNOWN, PG + place.login("nobody", "wrong"), "password authentication failed")
    place.expect("no such database", UNKNOWN, f'{login} database = "none";', 'database "none" does not exist')
    place.expect("account locked", UNKNOWN, PG + place.login("locked", "right"), "not permitted to log in")
    place.expect("account expired", UNKNOWN, PG + place.login("expired", "right"))
    place.expect("account has too many connections", UNKNOWN, PG + place.login("full", "right"), "too many")
    place.expect("a query without the right", UNKNOWN, f'{login} query = "SELECT rolpassword FROM pg_authid";')
    pg_hba(place, "hostssl all all 127.0.0.1/32 scram-sha-256")
    place.expect("TLS only", OK, PG)
    place.expect("TLS only", OK, f'{login} tls = "start"; {place.ca}')
    place.expect("TLS only", UNKNOWN, login, "no encryption" if place.release != "bullseye" else "SSL off")
    pg_hba(place, "host all all 127.0.0.1/32 reject")
    place.expect("address rejected", OK, PG)
    place.expect("address rejected", UNKNOWN, login, "pg_hba.conf rejects")
    pg_hba(place, "host all all 127.0.0.1/32 scram-sha-256\nhost replication all 127.0.0.1/32 trust")
    pg_replica(place, login)
    sql(place, "ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()")
    place.expect("read-only", CRITICAL, f'{login} role = "primary";', "read-only")
    place.expect("read-only", OK, login)
    pg_full(place, login)
    postmaster = int(place.run("head", "-n", "1", f"{PG_DATA}/postmaster.pid"))
    os.kill(postmaster, signal.SIGSTOP)
    place.expect("hung", CRITICAL, f'{PG} timeout = "500ms";')
    place.expect("hung", CRITICAL, f'{login} timeout = "500ms";')
    os.kill(postmaster, signal.SIGCONT)
    pg_ctl(place, PG_DATA, "stop", "-m", "immediate")
    place.expect("stopped", CRITICAL, PG, "refused")
    place.expect("stopped", CRITICAL, login, "refused")
    pg_starting(place, login)


def pg_hba(place: Guest, lines: str) -> None:
    place.write(f"{PG_DATA}/pg_hba.conf", f"local all all trust\n{lines}\n", "postgres")
    pg_ctl(place, PG_DATA, "reload")
    sql(place, "SELECT pg_sleep(0)")  # a session that began after it


def pg_sessions(place: Guest) -> int:
    count = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'ephor'"
    return int(place.run("psql", "-AtX", "-h", "/tmp", "-d", "postgres", "-c", count, user="postgres"))


def pg_full(place: Guest, login: str) -> None:
    """All connections but those of superusers are taken: by one more each time, since checks need theirs in between."""
    command = place.command("psql", "-qX", "-h", "/tmp", "-U", "ephor", "-d", "postgres", "-c", "SELECT pg_sleep(60)")
    sessions: list[subprocess.Popen[bytes]] = []

    def is_full() -> bool:
        sessions.append(subprocess.Popen(command))
        return place.check(login)[0] != OK

    place.wait(is_full, "all connections are taken")
    place.expect("connection limit reached", CRITICAL, login)
    for session in sessions:
        session.terminate()
        session.wait()


def pg_replica(place: Guest, login: str) -> None:
    data, port = "/srv/replica", 'port = 5433;'
    place.run(f"{pg_bin(place)}/pg_basebackup", "-h", "127.0.0.1", "-U", "postgres", "-D", data, "-R", user="postgres")
    pg_ctl(place, data, "-o", "-p 5433", "start")
    role = f'{login} {port} role = "replica"; critical = "10";'
    place.wait(lambda: place.check(role)[0] == OK, "the replica hears its primary")
    place.expect("replica", OK, role)
    place.expect("replica", CRITICAL, f'{login} {port} role = "primary";')
    pg_ctl(place, data, "-o", "-p 5433", "restart")
    place.wait(lambda: "without a connection to its primary" not in place.check(role)[1],
               "the replica hears its primary again")
    place.expect("replica restarted", OK, role)
    pg_ctl(place, data, "-o", "-p 5433 -c hot_standby=off", "-W", "restart")
    place.wait(lambda: "refused" not in place.check(PG + port)[1], "it listens")
    place.expect("replica that serves nobody", CRITICAL, PG + port, "the database system is")
    place.expect("replica that serves nobody", CRITICAL, login + port, "the database system is")
    pg_ctl(place, data, "stop", "-m", "immediate")


def pg_starting(place: Guest, login: str) -> None:
    """It waits for its log from an archive that does not answer."""
    place.write(f"{PG_DATA}/recovery.signal", "", "postgres")
    pg_ctl(place, PG_DATA, "-o", "-c 'restore_command=sleep 60'", "-W", "start")
    place.wait(lambda: "refused" not in place.check(PG)[1], "it listens")
    place.expect("starting", CRITICAL, PG, "the database system is starting up")
    place.expect("starting", CRITICAL, login, "the database system is starting up")
    pg_ctl(place, PG_DATA, "stop", "-m", "immediate")


@software("PgBouncer", "pgbouncer", "postgresql")
def pgbouncer(place: Guest) -> None:
    bouncer = 'port = 6432;'
    login = pg_begin(place) + bouncer
    place.write("/srv/users", '"ephor" "right"\n' + "".join(
        f'"{user}" "right"\n' for user in ("stale", "locked", "expired", "full")), "postgres", 0o600)
    place.write("/srv/bouncer.ini", """[databases]
* = host=127.0.0.1 port=5432
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = 6432
unix_socket_dir =
auth_type = scram-sha-256
auth_file = /srv/users
max_client_conn = 3
server_login_retry = 0
query_wait_timeout = 3
""", "postgres")
    server = place.start("pgbouncer", "/srv/bouncer.ini", user="postgres", port=6432)
    place.expect("healthy", OK, PG + bouncer)
    place.expect("healthy", OK, login)
    place.expect("wrong password", UNKNOWN, PG + bouncer + place.login("ephor", "wrong"))
    place.expect("no such user", UNKNOWN, PG + bouncer + place.login("nobody", "wrong"))
    place.expect("no such user in PostgreSQL", UNKNOWN, PG + bouncer + place.login("stale", "right"))
    place.expect("no such database", UNKNOWN, f'{login} database = "none";')
    place.expect("account locked", UNKNOWN, PG + bouncer + place.login("locked", "right"))
    place.expect("account expired", UNKNOWN, PG + bouncer + place.login("expired", "right"))
    place.expect("account has too many connections", UNKNOWN, PG + bouncer + place.login("full", "right"))
    command = place.command("env", "PGPASSWORD=right", "psql", "-qX", "-h", "127.0.0.1", "-p", "6432", "-U", "ephor",
                            "-d", "postgres", "-c", "SELECT pg_sleep(60)")
    sessions = [subprocess.Popen(command) for _ in range(3)]
    place.wait(lambda: pg_sessions(place) == 3, "all have begun")
    place.expect("connection limit reached", CRITICAL, PG + bouncer, "no more connections allowed")
    place.expect("connection limit reached", CRITICAL, login, "no more connections allowed")
    for session in sessions:
        session.terminate()
        session.wait()
    pg_ctl(place, PG_DATA, "stop", "-m", "immediate")
    place.expect("PostgreSQL stopped", CRITICAL, login)
    place.stop(server)
    place.expect("stopped", CRITICAL, login, "refused")


MY = 'type = "mysql";'


def mysql_server(place: Guest, data: str, *options: str, port: int = 3306) -> subprocess.Popen[bytes]:
    return place.start("mariadbd", "--no-defaults", f"--datadir={data}", f"--socket={data}.sock", f"--port={port}",
                       "--bind-address=127.0.0.1", "--innodb-buffer-pool-size=8M", "--innodb-flush-log-at-trx-commit=0",
                       *options, user="mysql", port=port)


def mysql(place: Guest, text: str, data: str = "/srv/db") -> str:
    return place.run("mariadb", "--no-defaults", f"--socket={data}.sock", "-N", given=text)


def mysql_begin(place: Guest, data: str) -> None:
    place.run("install", "-d", "-o", "mysql", "/srv")
    place.run("mariadb-install-db", "--no-defaults", f"--datadir={data}", "--auth-root-authentication-method=normal",
              "--skip-test-db", user="mysql")


@software("MariaDB", "mariadb-server")
def mariadb(place: Guest) -> None:
    cert, key = place.certificate("mysql")
    mysql_begin(place, "/srv/db")
    tls = (f"--ssl-cert={cert}", f"--ssl-key={key}")
    server = mysql_server(place, "/srv/db", "--max-connections=10", "--server-id=1", "--log-bin", *tls)
    mysql(place, "CREATE USER ephor@'%' IDENTIFIED BY 'right'; GRANT REPLICA MONITOR, BINLOG MONITOR ON *.* TO ephor;"
                 "CREATE USER plain@'%' IDENTIFIED BY 'right';"
                 "CREATE USER locked@'%' IDENTIFIED BY 'right' ACCOUNT LOCK;"
                 "CREATE USER expired@'%' IDENTIFIED BY 'right' PASSWORD EXPIRE;"
                 "CREATE USER secure@'%' IDENTIFIED BY 'right' REQUIRE SSL;"
                 "CREATE USER few@'%' IDENTIFIED BY 'right' WITH MAX_QUERIES_PER_HOUR 1;"
                 "CREATE USER repl@'%'; GRANT REPLICATION SLAVE ON *.* TO repl;")
    login = MY + place.login("ephor", "right")
    place.expect("healthy", OK, MY)
    place.expect("healthy", OK, login)
    place.expect("healthy", OK, f'{login} role = "primary";')
    place.expect("healthy", OK, f'{MY} tls = "start"; {place.ca}')
    place.expect("healthy", OK, f'{login} tls = "start"; {place.ca}')
    place.expect("wrong password", UNKNOWN, MY + place.login("ephor", "wrong"), "Access denied")
    place.expect("no such user", UNKNOWN, MY + place.login("nobody", "wrong"), "Access denied")
    place.expect("no such database", UNKNOWN, f'{login} database = "none";')
    place.expect("account locked", UNKNOWN, MY + place.login("locked", "right"), "locked")
    place.expect("password expired", UNKNOWN, MY + place.login("expired", "right"))
    place.expect("account without TLS", UNKNOWN, MY + place.login("secure", "right"))
    few = MY + place.login("few", "right")
    place.wait(lambda: "max_queries_per_hour" in place.check(few)[1], "the limit of the account")
    place.expect("account has asked too much", UNKNOWN, few, "max_queries_per_hour")
    place.expect("a query without the right", UNKNOWN, f'{MY} {place.login("plain", "right")} '
                                                       'query = "SELECT * FROM mysql.user";')
    mysql_replica(place, login)
    mysql(place, "SET GLOBAL read_only = 1")
    place.expect("read-only", CRITICAL, f'{login} role = "primary";', "read-only")
    place.expect("read-only", OK, login)
    mysql(place, "SET GLOBAL require_secure_transport = 1")
    place.expect("TLS only", OK, MY)
    place.expect("TLS only", UNKNOWN, login)
    place.expect("TLS only", OK, f'{login} tls = "start"; {place.ca}')
    mysql(place, "SET GLOBAL require_secure_transport = 0")
    with place.connections(3306, 10, MY):
        place.expect("connection limit reached", CRITICAL, MY, "oo many connections")
        place.expect("connection limit reached", CRITICAL, login, "oo many connections")
    place.hang(server, MY, login)
    server.kill()
    server.wait()
    place.expect("stopped", CRITICAL, MY, "refused")
    place.expect("stopped", CRITICAL, login)


def mysql_replica(place: Guest, login: str) -> None:
    position = mysql(place, "SELECT @@gtid_current_pos").strip()
    mysql_begin(place, "/srv/replica")
    server = mysql_server(place, "/srv/replica", "--server-id=2", "--read-only", port=3307)
    mysql(place, "CREATE USER ephor@'%' IDENTIFIED BY 'right'; GRANT REPLICA MONITOR, BINLOG MONITOR ON *.* TO ephor;"
                 "CREATE USER plain@'%' IDENTIFIED BY 'right';"
                 f"SET GLOBAL gtid_slave_pos = '{position}';"
                 "CHANGE MASTER TO master_host='127.0.0.1', master_user='repl', master_use_gtid=slave_pos;"
                 "START SLAVE", "/srv/replica")
    role = f'{login} port = 3307; role = "replica"; critical = "10";'
    place.wait(lambda: place.check(role)[0] == OK, "the replica hears its primary")
    place.expect("replica", OK, role)
    place.expect("replica", CRITICAL, f'{login} port = 3307; role = "primary";')
    place.expect("account may not ask for the replica", UNKNOWN,
                 f'{MY} {place.login("plain", "right")} port = 3307; role = "replica";')
    mysql(place, "STOP SLAVE", "/srv/replica")
    place.expect("replica stopped", CRITICAL, role)
    place.stop(server)


REDIS = 'type = "redis";'


def resp(place: Guest, program: str) -> None:
    """Redis and what became of it."""
    def start(*options: str) -> subprocess.Popen[bytes]:
        base = (f"{program}-server", "--dir", "/srv", "--bind", "127.0.0.1")
        return place.start(*base, *options, user=program, port=6379)

    def ask(*words: str) -> str:
        return place.run(f"{program}-cli", "-a", "right", "--no-auth-warning", *words)

    cert, key = place.certificate()
    place.run("chown", program, "/srv")
    server = start("--save", "")
    place.expect("healthy", OK, REDIS)
    place.expect("healthy", OK, f'{REDIS} role = "primary";')
    place.stop(server)
    place.expect("stopped", CRITICAL, REDIS, "refused")
    server = start("--requirepass", "right", "--save", "3600", "1", "--lua-time-limit", "50", "--user", "few", "on",
                   ">right", "-@all")
    login = REDIS + place.login("", "right")
    place.expect("authentication enabled", OK, login)
    place.expect("authentication enabled", OK, f'{login} role = "primary";')
    place.expect("authentication enabled", UNKNOWN, REDIS, "NOAUTH")
    place.expect("wrong password", UNKNOWN, REDIS + place.login("", "wrong"))
    place.expect("account without rights", UNKNOWN, REDIS + place.login("few", "right"), "NOPERM")
    place.hang(server, login)
    script = subprocess.Popen(place.command(f"{program}-cli", "-a", "right", "EVAL", "while true do end", "0"))
    place.wait(lambda: place.check(login)[0] != OK, "a script blocks it")
    place.expect("blocked by a script", CRITICAL, login, "a script or function blocks it")
    ask("SCRIPT", "KILL")
    script.wait()
    ask("SET", "one", "1")
    place.run("chown", "root", "/srv")
    ask("BGSAVE")
    place.wait(lambda: "rdb_last_bgsave_status:err" in ask("INFO", "persistence"), "it cannot save")
    place.expect("cannot save", CRITICAL, login, "cannot save to disk")
    place.run("chown", program, "/srv")
    ask("BGSAVE")
    place.wait(lambda: "rdb_last_bgsave_status:ok" in ask("INFO", "persistence"), "it saves")
    ask("CONFIG", "SET", "maxclients", "1")
    with place.connections(6379, 5, login):
        place.expect("connection limit reached", CRITICAL, login, "full")
    ask("CONFIG", "SET", "maxclients", "100")
    resp_replica(place, program, login)
    ask("CONFIG", "SET", "rdbcompression", "no")  # while it loads it answers after each 2 MiB
    ask("EVAL", "for i = 1, 9000 do redis.call('SET', i, string.rep('x', 1024)) end", "0")
    ask("SAVE")
    place.stop(server)
    server = start("--requirepass", "right", "--key-load-delay", "500")
    place.expect("starting", CRITICAL, login, "loading")
    server.kill()
    server.wait()
    place.run("rm", "/srv/dump.rdb")
    server = place.start(f"{program}-server", "--port", "0", "--tls-port", "6379", "--tls-cert-file", cert,
                         "--tls-key-file", key, "--tls-ca-cert-file", cert, port=6379)
    place.expect("TLS only, with client certificates", UNKNOWN, f'{REDIS} tls = "yes"; {place.ca}')
    place.expect("TLS only, with client certificates", OK, f'{REDIS} tls = "yes"; {place.ca} {place.client_cert}')
    place.stop(server)


def resp_replica(place: Guest, program: str, login: str) -> None:
    port = "port = 6380;"
    server = place.start(f"{program}-server", "--port", "6380", "--requirepass", "right", "--masterauth", "right",
                         "--replicaof", "127.0.0.1", "6379", "--dir", "/tmp", port=6380)
    role = f'{login} {port} role = "replica";'
    place.wait(lambda: place.check(role)[0] == OK, "the replica has its master")
    place.expect("replica", OK, role)
    place.expect("replica", CRITICAL, f'{login} {port} role = "primary";', "it is a replica, wanted a")
    place.run(f"{program}-cli", "-p", "6380", "-a", "right", "REPLICAOF", "127.0.0.1", "1")
    place.expect("replica without its master", CRITICAL, role, "without a connection to its master")
    place.expect("replica without its master", OK, f"{login} {port}")
    place.stop(server)


@software("Redis", "redis-server", tier="quick")
def redis(place: Guest) -> None:
    resp(place, "redis")


@software("Valkey", "valkey-server", releases=["trixie"])
def valkey(place: Guest) -> None:
    resp(place, "valkey")


@software("memcached", "memcached", "sasl2-bin", "libsasl2-modules")
def memcached(place: Guest) -> None:
    check = 'type = "memcached";'
    base = ("memcached", "-u", "nobody", "-l", "127.0.0.1", "-U", "0", "-c", "64")
    server = place.start(*base, port=11211)
    place.expect("healthy", OK, check, "version")
    place.hang(server, check)
    with place.connections(11211, 80, check):
        place.expect("connection limit reached", CRITICAL, check, "full")
    place.stop(server)
    place.expect("stopped", CRITICAL, check, "refused")
    place.write("/etc/sasl2/memcached.conf", "mech_list: plain\n")
    server = place.start(*base, "-S", port=11211)
    place.expect("authentication enabled (SASL)", OK, check, "need a login")
    place.stop(server)
    users = place.write("/srv/users", "ephor:right\n")
    server = place.start(*base, "-Y", users, port=11211)
    place.expect("authentication enabled (text)", UNKNOWN, check)
    place.stop(server)


@software("etcd", "etcd-server", "etcd-client")
def etcd(place: Guest) -> None:
    cert, key = place.certificate()
    check, metrics = 'type = "etcd";', 'type = "etcd"; port = 2381;'

    def start(*options: str) -> subprocess.Popen[bytes]:
        place.run("rm", "-rf", "/srv/etcd")
        return place.start("etcd", "--data-dir=/srv/etcd", "--listen-metrics-urls=http://127.0.0.1:2381", *options,
                           port=2379)

    def ask(*words: str, given: str = "") -> str:
        return place.run("env", "ETCDCTL_API=3", "etcdctl", *words, given=given, may_fail=True)

    server = start("--quota-backend-bytes=65536")
    place.wait(lambda: place.check(check)[0] == OK, "it has a leader")
    place.expect("healthy", OK, check, "healthy")
    place.expect("healthy", OK, metrics, "healthy")
    place.hang(server, check)
    for i in range(20):
        ask("put", str(i), given="x" * 20000)
    place.expect("out of space", CRITICAL, check, "NOSPACE" if place.release != "bullseye" else "")
    place.stop(server)
    place.expect("stopped", CRITICAL, check, "refused")
    server = start()
    ask("user", "add", "root:right")
    ask("user", "grant-role", "root", "root")
    ask("auth", "enable")
    place.expect("authentication enabled", OK, check, "healthy")
    place.stop(server)
    server = start("--client-cert-auth", f"--trusted-ca-file={cert}", f"--cert-file={cert}", f"--key-file={key}",
                   "--listen-client-urls=https://127.0.0.1:2379", "--advertise-client-urls=https://127.0.0.1:2379")
    place.expect("TLS only, with client certificates", OK, f'{check} tls = "yes"; {place.ca} {place.client_cert}')
    place.expect("TLS only, with client certificates", UNKNOWN, f'{check} tls = "yes"; {place.ca}')
    place.expect("TLS only, with client certificates", OK, metrics)
    place.stop(server)
    server = start("--name=a", "--initial-advertise-peer-urls=http://127.0.0.1:2380",
                   "--initial-cluster=a=http://127.0.0.1:2380,b=http://127.0.0.1:2390")
    place.expect("without a quorum", CRITICAL, check)
    place.expect("without a quorum", CRITICAL, metrics)
    place.stop(server)


@software("ZooKeeper", "zookeeper")
def zookeeper(place: Guest) -> None:
    check = 'type = "zookeeper";'

    def start(more: str = "") -> subprocess.Popen[bytes]:
        place.write("/srv/zoo.cfg", "tickTime=200\ninitLimit=10\nsyncLimit=5\ndataDir=/srv/zoo\n"
                                    f"clientPort=2181\n{more}\n")
        return place.start("sh", "-c", """. /etc/zookeeper/conf/environment &&
            exec java -cp "$CLASSPATH" -Dzookeeper.admin.enableServer=false $ZOOMAIN /srv/zoo.cfg""", port=2181)

    place.write("/srv/zoo/myid", "1\n")
    server = start()
    place.wait(lambda: place.check(check)[0] == OK, "it serves")
    place.expect("healthy", OK, check, "standalone")
    place.hang(server, check)
    place.stop(server)
    place.expect("stopped", CRITICAL, check, "refused")
    server = start("server.1=127.0.0.1:2888:3888\nserver.2=127.0.0.1:2889:3889\nserver.3=127.0.0.1:2890:3890")
    place.expect("without a quorum", CRITICAL, check)
    place.stop(server)

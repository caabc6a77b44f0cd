"""Standbys that can confirm commits but are no members."""
import os

from lab import claim, wait_for
from replicated import (CUSTOM, NODES, PATIENCE, command, in_background, moved_from, nft, pg_bin, replicated,
                        set_positions, sql, start_postgres, wait_until_whole, write)
from replicated_mysql import Mysql

SYNCHRONOUS = f'interval = "300ms"; synchronous = 1; detach = {command("detach")};'


def wait_for_why(lab, text):
    wait_for(f"why says '{text}'", lambda: text in lab.ctl("why", "web").stdout, PATIENCE, 0.2)


def wait_for_outsider(lab, follower):
    wait_for_why(lab, "the primary waits for 0 standbys")
    wait_for(f"{follower} is named", lambda: f"{follower} can confirm commits but is no member" in lab.problems(),
             PATIENCE, 0.2)


def wait_for_no_outsider(lab):
    wait_until_whole(lab, 1)
    wait_for("no outsider is named", lambda: "is no member" not in lab.problems(), PATIENCE, 0.2)


@replicated(80, SYNCHRONOUS, seconds=30)
def nothing_is_promoted_while_an_outsider_can_confirm(lab):
    """It takes the place of n3, and the policy changes while n3 cannot describe itself."""
    def set_followers(last, n3):
        set_positions(lab, f"primary synchronous=1 100\nconfirming=2\nfollower=main@a2 follower={last}",
                      "standby 100\n\nname=main session=1 address=a2", n3)

    standby = "standby 100\n\nname=main session=1 address=a3"
    for n in NODES:
        write(lab, n, "db", CUSTOM, 0o755)
    set_followers("main@a3", standby)
    lab.start()
    wait_until_whole(lab, 1)
    set_followers("main@a3", "")
    wait_for_why(lab, "n3: its position is unknown")
    index = max(line["index"] for line in lab.journal())
    lab.edit(("synchronous = 1;", "synchronous = 1; max_lag = 5;"))
    lab.reload()
    lab.in_journal("policy lab: adopted", after=index)
    set_followers("main@x", "")
    wait_for_outsider(lab, "main@x")

    set_followers("main@x", standby)
    lab.lab("cut", 1)
    wait_for_why(lab, "n1 cannot be isolated: the primary does not wait for a standby")
    lab.ctl("fence", "n1", "--done", "--yes")
    wait_for_why(lab, "n2 may lack acknowledged writes: the primary waited for no standby")
    claim(not any(os.path.exists(lab.path(f"n{n}", "orders")) for n in (2, 3)), "a standby was detached or promoted")


def start_outsider(lab, n, name):
    """A second server on the machine of a member."""
    lab.lab("on", n, "setpriv", "--reuid", "postgres", "--regid", "postgres", "--clear-groups", "sh", "-ec", f"""
        cd /run/node/data; PATH={pg_bin()}:$PATH
        pg_basebackup -D other -R --no-sync -X none -c fast -d 'host=10.77.0.11 user=postgres application_name={name}'
        pg_ctl -D other -l other.log -o '-p 5433' start >/dev/null""")


def stop_outsider(lab, n):
    lab.lab("on", n, "sh", "-c", "kill -QUIT $(head -n 1 /run/node/data/other/postmaster.pid)")


def configure(lab, n, setting):
    sql(lab, n, f"ALTER SYSTEM SET {setting}")
    sql(lab, n, "SELECT pg_reload_conf()")


def wait_for_follower(lab, n, condition):
    wait_for(f"n{n} has a follower with {condition}",
             lambda: sql(lab, n, f"SELECT 1 FROM pg_stat_replication WHERE {condition}"), PATIENCE, 0.1)


@replicated(5432, SYNCHRONOUS, needs=("psql",), seconds=60)
def real_database_postgres_names_outsiders(lab):
    start_postgres(lab, "synchronous_standby_names = 'FIRST 1 (n2, n3, *)'\nwal_level = logical\n")
    wait_until_whole(lab, 1)
    start_outsider(lab, 1, "n3")
    wait_for_follower(lab, 1, "client_addr = '10.77.0.11' AND sync_state = 'potential'")
    wait_for_outsider(lab, "n3@10.77.0.11")
    stop_outsider(lab, 1)
    wait_for_no_outsider(lab)

    tool = f"{pg_bin()}/pg_recvlogical -h 10.77.0.11 -U postgres -d postgres -S feed"
    lab.lab("on", 2, *tool.split(), "--create-slot")
    in_background(lab, 2, f"{tool} --start --no-loop -F 1 -s 1 -f /run/node/feed")
    sql(lab, 1, "INSERT INTO t VALUES (1)")
    wait_for_outsider(lab, "pg_recvlogical@10.77.0.12/subscriber")
    configure(lab, 1, "synchronous_standby_names = 'ANY 1 (n1, n2, n3)'")
    wait_for_no_outsider(lab)
    lab.lab("cut", 1)
    moved_from(lab, 1)


@replicated(5432, SYNCHRONOUS, needs=("psql",), seconds=40)
def real_database_postgres_knows_members_without_names_and_behind_nat(lab):
    start_postgres(lab, "synchronous_standby_names = 'ANY 1 (*)'\ncluster_name = '15/main'\n")
    wait_until_whole(lab, 1)
    nft(lab, 1, """table ip proxy { chain hide { type nat hook input priority 100;
        ip saddr 10.77.0.13 tcp dport 5432 snat to 10.77.0.203; }; }""")
    for n in (2, 3):
        configure(lab, n, "primary_conninfo = 'host=10.77.0.11 user=postgres'")
    for address in ("10.77.0.12", "10.77.0.203"):
        wait_for_follower(lab, 1, f"application_name = '15/main' AND client_addr = '{address}'")
    lab.lab("on", 2, "mkdir", "/run/node/wal")
    in_background(lab, 2, f"{pg_bin()}/pg_receivewal -h 10.77.0.11 -U postgres -D /run/node/wal --synchronous -n")
    wait_for_outsider(lab, "pg_receivewal@10.77.0.12/archiver")
    sql(lab, 1, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE application_name = 'pg_receivewal'")
    wait_for_no_outsider(lab)
    lab.lab("cut", 1)
    moved_from(lab, 1)


@replicated(3306, SYNCHRONOUS, needs=Mysql.needs, seconds=90)
def real_database_mysql_names_outsiders(lab):
    """n3 leaves the service, but goes on replicating."""
    db = Mysql(lab, synchronous=1)
    db.start_with_ephor()
    lab.edit((', { node = "n3"; priority = 10; }', ""))
    lab.reload()
    wait_for_outsider(lab, db.sql(3, "SELECT @@server_uuid AS uuid")[0]["uuid"])
    db.sql(3, "SET GLOBAL rpl_semi_sync_replica_enabled = OFF", "STOP REPLICA", "START REPLICA")
    db.add_rows(1, [1])
    db.wait_for_rows([1], 3)
    wait_for_no_outsider(lab)

"""ephorctl setup with real PostgreSQL servers, and updates of their script. The test of the tutorial has systemd."""
# mypy: allow-untyped-decorators, allow-untyped-calls
import shutil
import subprocess
from typing import Any

from cluster import Controller
from first_steps import copied_files, forget_everything, set_up
from lab import TOP, VIP, claim, wait_for
from recipes import read, run_on
from replicated import NODES, PATIENCE, PG_DATA, kill, moved_from, pg_bin, set_up_postgres, wait_until_whole, write
from scenario import scenario

SCRIPT = "/usr/local/sbin/ephor-postgres"
SETTINGS = "/etc/default/ephor-postgres"
CHECK = ("--check", "postgres")
PORT = 5433


class Servers:
    """n1 is the primary of n2 and n3. Their port and paths are not the defaults."""

    def __init__(self, lab: Any) -> None:
        self.lab, self.controller = lab, Controller(lab, "c1")
        set_up_postgres(lab)
        forget_everything(lab)
        shutil.copy(lab.path("operator_key"), lab.path("ssh_key"))
        for n in NODES:
            self.shell(n, f"""for folder in /usr/local/sbin /etc/default; do mount -t tmpfs tmpfs $folder; done
                echo port={PORT} >>{PG_DATA}/postgresql.conf
                sed -i s/port=5432/port={PORT}/ {PG_DATA}/postgresql.auto.conf
                /run/node/server stop; /run/node/server start""")
        self.await_standbys(2)

    def shell(self, n: int, script: str) -> str:
        return str(self.lab.lab("on", n, "sh", "-ec", script)).strip()

    def sql(self, n: int, *statements: str) -> str:
        return str(self.lab.lab("on", n, f"{pg_bin()}/psql", "-XAtq", f"host=/run/node/data port={PORT} user=postgres",
                                *(f"--command={statement}" for statement in statements))).strip()

    def await_standbys(self, count: int, primary: int = 1) -> None:
        wait_for(f"{count} standbys",
                 lambda: self.sql(primary, "SELECT count(replay_lsn) FROM pg_stat_replication") == str(count))

    def configure(self, n: int, setting: str) -> None:
        self.sql(n, f"ALTER SYSTEM SET {setting}", "SELECT pg_reload_conf()")

    def expect(self, status: int, text: str, *options: str, nodes: str = "213") -> str:
        said = set_up(self.lab, self.controller, status, *(f"--node=n{n}=10.77.0.1{n}" for n in nodes), "--vip", VIP,
                      "--yes", *options)
        claim(text in said, f"no '{text}' in: {said}")
        return said

    def put_script(self, n: int, text: str) -> None:
        write(self.lab, n, "script", text)
        self.shell(n, f"install /run/node/script {SCRIPT}.new; mv {SCRIPT}.new {SCRIPT}")

    def has_script(self, n: int, text: str) -> bool:
        return self.shell(n, f"cat {SCRIPT}") == text.strip()


def released(commit: str, name: str = "postgres") -> str:
    return subprocess.check_output(["git", "-C", TOP, "show", f"{commit}:etc/databases/{name}"], text=True)


@scenario(tier="slow", settle=False, nodes=3, needs=("psql",), seconds=30)
def setup_refuses_postgres_servers_that_it_would_harm(lab: Any) -> None:
    lab.watched()  # There is no address to watch.
    s = Servers(lab)
    claim("promote :" not in s.expect(0, f"--check postgres:{PORT}", "--dry-run"), "nginx is still the default")
    s.expect(0, "will promote no standby", "--check", str(PORT), "--dry-run")
    s.expect(2, "remove --restart", *CHECK, "--restart", "true")
    s.expect(1, "port 5432: it does not run", "--check", "postgres:5432")
    s.expect(1, "add their primary", *CHECK, nodes="23")
    s.expect(1, "n3 at 10.77.0.13", *CHECK, nodes="12")
    s.expect(0, f"ports = [ {PORT} ]", *CHECK, "--force", "--dry-run", nodes="12")

    s.configure(1, "synchronous_standby_names = 'ANY 1 (n1, n2, n3)'")
    s.expect(1, "can confirm commits", *CHECK, "--force", nodes="12")
    said = s.expect(0, "synchronous = 1;", *CHECK, "--dry-run")
    claim('"detach"' in said and 'fencing = "lease"' in said and 'grace = "300ms"' in said, said)
    s.shell(2, f"touch {PG_DATA}/patroni.dynamic.json")
    s.expect(1, "Patroni manages it", *CHECK, "--force")
    s.shell(2, f"rm {PG_DATA}/patroni.dynamic.json")

    s.configure(3, "primary_conninfo = ''")
    s.await_standbys(1)
    s.expect(1, "n3: this standby receives nothing", *CHECK)
    s.sql(3, "SELECT pg_promote()")
    s.expect(1, "n1 and n3 are both primaries", *CHECK)
    s.shell(3, "/run/node/server stop")
    s.expect(1, f"n3: PostgreSQL on port {PORT}: it does not run", *CHECK)
    s.expect(1, "more names than there are nodes", *CHECK, nodes="12")
    s.configure(1, "synchronous_standby_names = ''")
    s.sql(1, "SELECT pg_create_physical_replication_slot('third')")
    s.expect(1, "unused replication slot third", *CHECK, nodes="12")
    s.shell(3, f"""mv {PG_DATA} {PG_DATA}.old; /run/node/server create
        cp {PG_DATA}.old/postgresql.conf {PG_DATA}; /run/node/server start""")
    s.configure(2, "listen_addresses = '10.77.0.12'")
    s.shell(2, "/run/node/server stop; /run/node/server start")
    s.await_standbys(1)
    claim(f"would not answer at {VIP}" in s.expect(1, "n3: its PostgreSQL is no copy", *CHECK), "n2 is no use")
    claim(not any(s.shell(n, "find /usr/local/sbin /etc/default -type f") for n in NODES), "a node was changed")


@scenario(tier="slow", settle=False, nodes=3, needs=("psql",), seconds=20)
def setup_advises_against_a_wildcard_for_standbys(lab: Any) -> None:
    s = Servers(lab)
    s.configure(1, "synchronous_standby_names = 'ANY 1 (*)'")
    s.expect(3, "n1: with * in synchronous_standby_names", *CHECK)


@scenario(tier="slow", settle=False, nodes=3, shell=(1, 2, 3), needs=("psql", "git"), seconds=60)
def setup_guards_postgres_and_updates_its_script(lab: Any) -> None:
    def update(status: int, *options: str) -> None:
        done = run_on(lab, s.controller, "node", "add", "n1", "--update-scripts", *options)
        claim(done.returncode == status, f"{done}")

    def is_reported() -> bool:
        return f"{SCRIPT} is outdated: run 'ephorctl node add n1 --update-scripts'" in str(lab.status()["problems"])

    s = Servers(lab)
    current, edit = read(f"{TOP}/etc/databases/postgres"), "# mine\n"
    for n in NODES:
        lab.lab("kill-service", n)
        s.shell(n, f"sed -i s/all,replication/replication/ {PG_DATA}/pg_hba.conf")
        s.configure(n, "log_statement = ddl")
    s.sql(1, "CREATE ROLE hasty", "ALTER ROLE hasty SET synchronous_commit = off")
    s.configure(1, "synchronous_standby_names = '*'")
    s.configure(3, "wal_keep_size = 0")
    claim("--create-login" in s.expect(1, "no pg_hba.conf entry"), "the remedy is missing")
    s.put_script(2, released("f786163") + edit)
    s.expect(1, "is outdated, but was edited", "--create-login")
    claim(s.has_script(2, released("f786163") + edit), "an edited script was replaced")
    s.put_script(2, current + edit)
    s.put_script(3, released("9be8020"))
    said = s.expect(3, "n3: verify: after a move the other members may miss WAL")
    claim("Some commits do not wait" in said and 'fencing = "lease"' in read(lab.path("ephor.conf")), said)
    claim(s.has_script(1, current) and s.has_script(2, current + edit) and s.has_script(3, current), said)
    claim(all(copied_files(lab, n) == ["ephor-node"] for n in NODES), "ephor-node is missing")
    password = s.shell(1, "cut -d: -f5 /run/node/data/.pgpass")
    claim(password not in s.shell(1, f"cat {PG_DATA}.log {SETTINGS}"), "the password is not secret")
    s.configure(3, "wal_keep_size = 16")

    lab.edit(("  db : {\n", "  web : {\n"))  # The functions of the lab expect this name.
    lab.start()
    s.expect(0, "unchanged", *CHECK, "--ensure")
    wait_until_whole(lab, 1)
    kill(lab, 1, "postgres")
    primary = moved_from(lab, 1)
    wait_until_whole(lab, primary)
    s.await_standbys(2, primary)
    claim(not is_reported(), "the current script is outdated")

    s.put_script(1, released("f786163") + edit)
    lab.edit(("1048576", "1048577"))  # A new policy makes the leader ask at once.
    lab.reload()
    wait_for("the warning", is_reported, PATIENCE)
    update(1)
    update(0, "--force")
    claim(s.shell(1, f"tail -n 1 {SCRIPT}.2*") == edit.strip(), "the edited script is lost")
    wait_for("the warning ends", lambda: not is_reported(), PATIENCE)
    for commit in ("f786163", "51da5df"):
        for name in ("mysql", "redis", "postgres"):
            s.put_script(1, released(commit, name))
            update(0)
            claim(s.has_script(1, read(f"{TOP}/etc/databases/{name}")), f"{name} of {commit} was not updated")

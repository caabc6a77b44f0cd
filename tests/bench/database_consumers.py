"""What else depends on a PostgreSQL service: its WAL archive, a logical subscriber, and a standby that is no member.
The servers run on the lab's client, and find the primary by a list of hosts."""
import atexit
import contextlib
import functools
import os
import shutil
import subprocess
import tempfile
from typing import Any

from lab import Late, wait_for
from replicated import NODES, PATIENCE, pg_bin

ARCHIVE = "/run/archive"  # The nodes and the client share it.
PARAMETERS = {"wal_level": "logical", "archive_mode": "on", "restore_command": f"cp {ARCHIVE}/%f %p",
              "archive_command": f"cp %p {ARCHIVE}/%f.$$ && mv {ARCHIVE}/%f.$$ {ARCHIVE}/%f"}
SLOT = "changes"
SOURCE = f"host={','.join(f'10.77.0.1{n}' for n in NODES)} user=postgres target_session_attrs=primary connect_timeout=2"
PORTS = {"subscriber": 5501, "outsider": 5502, "backup": 5503}


@functools.cache
def make_archive(build: str) -> str:
    """The nodes do not see the lab's folder."""
    folder = tempfile.mkdtemp(prefix="archive-", dir=os.path.abspath(build))
    shutil.chown(folder, "postgres")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return folder


def share_archive(lab: Any, nodes: tuple[int, ...] = NODES) -> None:
    """A node that boots needs this again."""
    folder = make_archive(lab.build)
    for n in nodes:
        lab.lab("on", n, "sh", "-c", f"mkdir {ARCHIVE} && mount --bind {folder} {ARCHIVE}")


class Consumers:
    def __init__(self, lab: Any) -> None:
        self.lab, self.folder = lab, "/run/consumers"
        os.makedirs(self.folder)
        shutil.chown(self.folder, "postgres")
        os.makedirs(ARCHIVE, exist_ok=True)
        subprocess.run(["mount", "--bind", make_archive(lab.build), ARCHIVE], check=True)
        self.sql(SOURCE, "CREATE PUBLICATION everything FOR TABLE t")
        if not self.sql(SOURCE, f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{SLOT}'"):
            self.sql(SOURCE, f"SELECT pg_create_logical_replication_slot('{SLOT}', 'pgoutput')")
        for name in "outsider", "backup":
            self.run("pg_basebackup", "-D", name, "--no-sync", "-c", "fast", "-d", f"{SOURCE} application_name={name}")
        self.run("initdb", "-D", "subscriber", "--no-sync", "--auth=trust", "--no-locale")
        self.start("outsider", "standby.signal", f"primary_conninfo = '{SOURCE} application_name=outsider'")
        self.start("subscriber", "", "wal_receiver_timeout = 5s")
        self.sql(self.address("subscriber"), f"""CREATE TABLE t (id bigint); CREATE SUBSCRIPTION everything
            CONNECTION '{SOURCE} dbname=postgres' PUBLICATION everything
            WITH (create_slot = false, slot_name = {SLOT}, copy_data = false)""")

    def run(self, program: str, *words: str, check: bool = True) -> str:
        return subprocess.run(["ip", "netns", "exec", self.lab.ns("cli"), "setpriv", "--reuid=postgres",
                               "--regid=postgres", "--clear-groups", f"{pg_bin()}/{program}", *words], cwd=self.folder,
                              stdout=subprocess.PIPE, stderr=None if check else subprocess.DEVNULL, text=True,
                              check=check, timeout=PATIENCE, env={"PATH": os.environ["PATH"]}).stdout

    def address(self, name: str) -> str:
        return f"host={self.folder} port={PORTS[name]}"

    def sql(self, server: str, text: str, check: bool = True) -> list[str]:
        return self.run("psql", "-XAtq", "-d", f"{server} dbname=postgres", "-c", text, check=check).split()

    def start(self, name: str, signal: str, setting: str) -> None:
        """A copy has the settings of the member that it was taken from."""
        data = f"{self.folder}/{name}"
        with open(f"{data}/postgresql.auto.conf", "w", encoding="ascii") as file:
            file.write(f"""port = {PORTS[name]}\nlisten_addresses = ''\nunix_socket_directories = '{self.folder}'
                archive_mode = off\nsynchronous_standby_names = ''\nshared_buffers = 8MB\nfsync = off\n{setting}\n""")
        with open(f"{data}/pg_hba.conf", "w", encoding="ascii") as file:
            file.write("local all all trust\n")
        subprocess.run(["rm", "-f", f"{data}/standby.signal"], check=True)
        if signal:
            subprocess.run(["touch", f"{data}/{signal}"], check=True)
        self.run("pg_ctl", "-D", data, "-l", f"{data}.log", "-o",
                 f"--hba_file={data}/pg_hba.conf --ident_file={data}/pg_ident.conf", "start")

    def count_missing(self, name: str, rows: set[int], seconds: float = PATIENCE / 3) -> int:
        missing = rows

        def look() -> bool:
            nonlocal missing
            missing = rows - set(map(int, self.sql(self.address(name), "SELECT id FROM t", check=False)))
            return not missing
        with contextlib.suppress(Late):
            wait_for(f"the {name} has all rows", look, seconds, 1)
        return len(missing)

    def count_unrecovered(self, rows: set[int]) -> int:
        """Recovers the base backup from the archive alone, up to a point that is made now."""
        self.sql(SOURCE, "SELECT pg_create_restore_point('now')")
        last = self.sql(SOURCE, "SELECT pg_walfile_name(pg_switch_wal())")[0]
        wait_for("the last file is archived", lambda: os.path.exists(f"{ARCHIVE}/{last}"), PATIENCE)
        self.start("backup", "recovery.signal", f"""primary_conninfo = ''\nrecovery_target_name = 'now'
            restore_command = '{PARAMETERS["restore_command"]}'""")
        missing = self.count_missing("backup", rows)
        if missing:
            subprocess.run(["tail", "-n", "8", f"{self.folder}/backup.log"], check=False)
        return missing

"""Patroni, etcd and PostgreSQL on each of the lab's three nodes."""
import contextlib
import http.client
import json

from lab import wait_for
from replicated import NODES, PATIENCE, PG_DATA, add_user, in_background, pg_bin, write

REST_PORT, ETCD_PORT = 8008, 2379


class Patroni:
    needs = ("patroni", "etcd", "psql")

    def __init__(self, lab, settings, parameters=None):
        """`settings` are Patroni's dynamic configuration, and `parameters` those of PostgreSQL."""
        self.lab = lab
        add_user(lab, "postgres")
        for n in NODES:
            host = f"10.77.0.1{n}"
            self.start_etcd(n)
            write(lab, n, "patroni.yml", json.dumps({
                "scope": "lab", "name": f"n{n}", "etcd3": {"hosts": [f"{host}:{ETCD_PORT}"], "use_proxies": True},
                "restapi": {"listen": f"0.0.0.0:{REST_PORT}", "connect_address": f"{host}:{REST_PORT}"},
                "watchdog": {"mode": "off"},
                "bootstrap": {"dcs": settings, "initdb": ["no-locale", {"wal-segsize": "1"}]},
                "postgresql": {"listen": "0.0.0.0:5432", "connect_address": f"{host}:5432", "bin_dir": pg_bin(),
                               "data_dir": PG_DATA, "pgpass": "/run/node/data/pgpass",
                               "parameters": {"unix_socket_directories": "/run/node/data", "shared_buffers": "8MB",
                                              **(parameters or {})},
                               "basebackup": {"checkpoint": "fast"},
                               "pg_hba": ["host all,replication all all trust"],
                               "authentication": {"superuser": {"username": "postgres"},
                                                  "replication": {"username": "replicator"}}}}))
        for n in NODES:
            # A new cluster reports "not_decided", on which Patroni crashes, and then possibly the lowest version.
            wait_for(f"etcd on n{n} knows the version of its cluster",
                     lambda: self.ask(n, ETCD_PORT, "version").get("etcdcluster") not in (None, "not_decided", "3.0.0"),
                     PATIENCE, 0.2)
            self.start_patroni(n)

    def start_etcd(self, n):
        url, peers = f"http://10.77.0.1{n}", ",".join(f"n{m}=http://10.77.0.1{m}:2380" for m in NODES)
        in_background(self.lab, n, f"env -i PATH=/usr/bin etcd --name n{n} --data-dir /run/node/etcd "
                      f"--initial-cluster {peers} --listen-peer-urls {url}:2380 "
                      f"--initial-advertise-peer-urls {url}:2380 --listen-client-urls {url}:{ETCD_PORT} "
                      f"--advertise-client-urls {url}:{ETCD_PORT}")

    def start_patroni(self, n):
        in_background(self.lab, n, "setpriv --reuid=postgres env -i -C / PATH=/usr/bin patroni /run/node/patroni.yml")

    def request(self, n, port, path, body=None):
        """Returns the answer, or None after any failure."""
        connection = http.client.HTTPConnection(f"10.77.0.1{n}", port, timeout=PATIENCE)
        with self.lab.in_network("cli"), contextlib.closing(connection):
            try:
                connection.request(*("GET", f"/{path}") if body is None else ("POST", f"/{path}", json.dumps(body)))
                answer = connection.getresponse()
                return answer.read() if answer.status == 200 else None
            except (OSError, http.client.HTTPException):
                return None

    def ask(self, *request):
        return json.loads(self.request(*request) or "{}")

    def switch(self, old, new):
        return self.request(old, REST_PORT, "switchover", {"leader": f"n{old}", "candidate": f"n{new}"})

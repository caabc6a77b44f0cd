#!/usr/bin/env python3
"""Checks of type mongodb against real servers. EPHOR_MONGODB names the directory of mongod."""
import contextlib
import pathlib
import socket
import tempfile

import probe
from mongo_client import MONGOD, SMALL, message, succeeds
from probe import eventually, expect

MONGODB = 'type = "mongodb";'


def start(*options):
    port, folder = probe.free_port(), tempfile.mkdtemp(dir=probe.FOLDER)
    return port, probe.start(MONGOD, "--dbpath", folder, "--logpath", f"{folder}/log", "--bind_ip", "127.0.0.1",
                             "--port", port, *SMALL, *options)


def command(port, **fields):
    assert succeeds("127.0.0.1", port, fields), fields


def occupy(port, count):
    """Returns connections that the server has accepted. It frees those of earlier clients a moment after they leave."""
    crowd = []

    def join():
        connection = socket.create_connection(("127.0.0.1", port), timeout=90)
        with contextlib.suppress(ConnectionError):
            connection.sendall(message({"ping": 1, "$db": "admin"}))
            if connection.recv(4096):
                crowd.append(connection)
        return len(crowd) == count
    probe.wait_for(f"{count} accepted connections", join)
    return crowd


def test_standalone_with_logins_and_tls():
    cert, key = probe.certificate()
    both = probe.write(pathlib.Path(cert).read_text() + pathlib.Path(key).read_text())
    port, server = start("--auth", "--maxConns=10", "--tlsMode=allowTLS", "--tlsCertificateKeyFile", both,
                         "--tlsCAFile", cert)
    tls = f'{MONGODB} tls = "yes"; tls_ca = "{both}";'
    client = f'tls_cert = "{cert}"; tls_key = "{key}";'
    pathlib.Path(both).chmod(0o644)
    eventually(port, f'{MONGODB} role = "primary";', "ok ..: it is a standalone server")
    expect(port, tls + client, "ok .* certificate=")
    probe.certificate()  # The server does not trust this new one.
    expect(port, tls + client, "unknown .refusal.*tls_cert")
    expect(port, tls, "unknown .refusal.*tls_cert")
    expect(port, probe.example("member", "mongodb"), "critical .*standalone server, wanted a member of rs0")
    crowd = occupy(port, 10)
    expect(port, tls, "critical")
    for connection in crowd:
        connection.close()
    probe.expect_hang_and_death(server, port, MONGODB)


def test_replica_set():
    (first, primary), (second, secondary), (third, _) = (start("--replSet=rs0") for _ in range(3))
    for port in (first, second, third):
        eventually(port, MONGODB, "critical .*not a member of a replica set")
    members = [{"_id": i, "host": f"127.0.0.1:{port}", "priority": int(port == first), "arbiterOnly": port == third}
               for i, port in enumerate((first, second, third))]
    command(first, replSetInitiate={"_id": "rs0", "members": members})
    eventually(first, f'{MONGODB} role = "primary";',
               r"ok ..: it is the primary of rs0 .* lag=0s;60; last_write=\d{10};")
    eventually(second, probe.example("member", "mongodb"), "ok ..: it is a secondary of rs0")
    eventually(third, MONGODB, "ok ..: it is an arbiter of rs0")
    expect(first, f'{MONGODB} role = "replica";', "critical .*wanted a replica")
    expect(second, f'{MONGODB} role = "primary";', "critical .secondary.*wanted a primary")
    expect(third, f'{MONGODB} role = "any";', "critical .*wanted a member with data")
    command(second, fsync=1, lock=True)
    command(first, appendOplogNote=1, data={"test": 1})
    eventually(second, f'{MONGODB} critical = "3";', "critical .threshold.*lag is")
    expect(second, f'{MONGODB} role = "primary"; critical = "3";', "critical .threshold.*lag is")
    eventually(first, f'{MONGODB} critical = "3";', "critical .threshold.*reach no majority")
    command(second, fsyncUnlock=1)
    command(second, replSetMaintenance=True)
    expect(second, MONGODB, "critical .*recovering")
    command(second, replSetMaintenance=False)
    primary.kill()
    eventually(second, f'{MONGODB} role = "replica";', "critical .*reaches no primary")
    expect(second, f'{MONGODB} role = "primary";', "critical .wrong.*reaches no primary")
    secondary.terminate()
    eventually(second, MONGODB, "critical .*shutting down")


def test_delayed_member():
    (first, primary), (second, delayed) = (start("--replSet=rs0") for _ in range(2))
    for port in (first, second):
        eventually(port, MONGODB, "critical .*not a member of a replica set")
    command(first, replSetInitiate={"_id": "rs0", "members": [
        {"_id": 0, "host": f"127.0.0.1:{first}"},
        {"_id": 1, "host": f"127.0.0.1:{second}", "priority": 0, "votes": 0, "secondaryDelaySecs": 3600}]})
    eventually(second, MONGODB, "ok ..: it is a secondary .* lag=0s;")
    primary.kill()
    delayed.kill()


def test_other_servers():
    def server(*documents):
        return probe.answering(*(message(document, 1) for document in documents))
    expect(server({"ok": 0, "code": 59}, {"ismaster": True, "setName": "old", "ok": 1}), MONGODB, "ok .*primary of old")
    expect(server({"isWritablePrimary": True, "msg": "isdbgrid", "ok": 1}), MONGODB, "ok .*mongos")
    expect(server({"ok": 0, "code": 13, "errmsg": "log in"}), MONGODB, "unknown .refusal.*log in")
    last = {"lastWriteDate": 100000, "majorityWriteDate": 1000}
    expect(server({"ismaster": True, "lastWrite": last, "ok": 1}), MONGODB, "warning .*no majority.* lag=99s")
    expect(server({"secondary": True, "lastWrite": last, "localTime": 200000, "slaveDelay": 70, "ok": 1}), MONGODB,
           "ok .* lag=30s")
    probe.expect_strangers(MONGODB, "MongoDB")


if __name__ == "__main__":
    probe.require(MONGOD, "openssl")
    probe.run_cases(globals())

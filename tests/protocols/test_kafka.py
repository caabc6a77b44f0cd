#!/usr/bin/env python3
"""Checks of type kafka against librdkafka's mock cluster. That has no faults and no logins, so a scripted broker adds
them; kcat confirms that the script speaks the protocol."""
import json
import re
import socket
import struct
import subprocess

import probe
from probe import expect

KAFKA = 'type = "kafka";'
METADATA, HANDSHAKE, VERSIONS, AUTHENTICATE = 3, 17, 18, 36
HEALTHY, BEHIND, OFFLINE = (1, [1, 2, 3]), (1, [1]), (-1, [])  # The leader, and the replicas that are in sync.


def string(text):
    return struct.pack(">h", len(text)) + text.encode()


def array(items):
    return struct.pack(">i", len(items)) + b"".join(items)


def ids(numbers):
    return array([struct.pack(">i", number) for number in numbers])


class Broker:
    def __init__(self, topics, versions=(0, 13), controller=1, login=None, cut=0):
        self.topics, self.versions, self.controller, self.login, self.cut = topics, versions, controller, login, cut
        self.requests = []
        self.port = probe.serve(self.converse)

    def metadata(self, version):
        brokers = [struct.pack(">i", n) + string("127.0.0.1") + struct.pack(">ih", self.port, -1) for n in (1, 2, 3)]
        topics = [b"\0\0" + string(name) + b"\0" +
                  array([struct.pack(">hii", 5 if leader < 0 else 0, i, leader) + ids([1, 2, 3]) + ids(in_sync)
                         for i, (leader, in_sync) in enumerate(partitions)])
                  for name, partitions in self.topics.items()]
        body = (bytes(4 if version >= 3 else 0) + array(brokers) + (string("id") if version >= 2 else b"") +
                struct.pack(">i", self.controller) + array(topics))
        return body[:len(body) - self.cut]

    def converse(self, connection):
        is_admitted = self.login is None
        while size := connection.recv(4, socket.MSG_WAITALL):
            request = connection.recv(int.from_bytes(size, "big"), socket.MSG_WAITALL)
            key, version, correlation, client_size = struct.unpack_from(">hhih", request)
            body = request[10 + client_size:]
            if key == VERSIONS:
                apis = ((METADATA, *self.versions), (HANDSHAKE, 0, 1), (VERSIONS, 0, 0), (AUTHENTICATE, 0, 0))
                answer = struct.pack(">h", 35 if version else 0) + array([struct.pack(">hhh", *api) for api in apis])
            elif key == HANDSHAKE:
                answer = struct.pack(">h", 0 if self.login and body == string("PLAIN") else 33) + array([])
            elif key == AUTHENTICATE:
                is_admitted = body == struct.pack(">i", len(self.login)) + self.login
                answer = struct.pack(">hhi", 0 if is_admitted else 58, -1, 0)
            elif is_admitted:
                self.requests.append((version, body))
                answer = self.metadata(version)
            else:
                return
            connection.sendall(struct.pack(">ii", len(answer) + 4, correlation) + answer)


def test_mock_cluster():
    mock = probe.start("kcat", "-P", "-b", f"127.0.0.1:{probe.free_port()}", "-X", "test.mock.num.brokers=3", "-t",
                       "orders", stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    port = next(found[1] for line in mock.stderr if (found := re.search(r"replaced with 127.0.0.1:(\d+)", line)))
    probe.eventually(port, probe.example("cluster", "kafka"), "ok ..: 3 brokers, 4 partitions ")
    expect(port, f'{KAFKA} topics = [ "typo" ];', "unknown .no-data.: no topic matches 'typo'")
    expect(port, KAFKA, "ok .* partitions=4;")  # The mock creates every topic that a request names.
    expect(port, f'{KAFKA} brokers_critical = "4:"; topics = [ "typo" ];', "critical .*brokers is 3, wanted at least 4")
    probe.expect_hang_and_death(mock, port, KAFKA)


def test_versions():
    for version in (1, 2, 3, 4, 13):
        broker = Broker({"a": [HEALTHY]}, versions=(0, version))
        expect(broker.port, f'{KAFKA} topics = [ "a" ];', "ok ..: 3 brokers, 1 partition ")
        assert broker.requests == [(min(version, 4), b"\xff" * 4 + b"\0" * (version >= 4))], broker.requests
    expect(Broker({}, versions=(9, 13)).port, KAFKA, "unknown .unsupported.")


def test_faults():
    port = Broker({"a": [HEALTHY], "b": [HEALTHY, BEHIND], "c": [OFFLINE]}).port
    expect(port, KAFKA, "critical .*1 of 4 partitions offline, the first in topic c .*offline=1;; under_replicated=1;")
    expect(port, f'{KAFKA} topics = [ "!c" ];', "warning .*out of sync in topic b")
    expect(port, f'{KAFKA} topics = [ "b" ]; warning = "1";', "ok")
    expect(Broker({}, controller=-1).port, KAFKA, "critical .*no controller")
    expect(Broker({"a": [HEALTHY]}, cut=3).port, KAFKA, "critical .protocol.*malformed")
    large = {f"t{i}": [HEALTHY] * 100 for i in range(300)}  # The answer exceeds the checker's buffer of 1 MiB.
    expect(Broker({**large, "last": [OFFLINE]}).port, KAFKA, "critical .*1 of 30001 partitions")
    probe.expect_strangers(KAFKA, "Kafka")


def test_logins():
    port = Broker({"a": [BEHIND]}, versions=(0, 4), login=b"\0ephor\0right-one").port
    listed = subprocess.run(["kcat", "-LJ", "-m30", "-b", f"127.0.0.1:{port}", "-Xsecurity.protocol=sasl_plaintext",
                             "-Xsasl.mechanism=PLAIN", "-Xsasl.username=ephor", "-Xsasl.password=right-one"],
                            stdout=subprocess.PIPE, check=True).stdout
    assert json.loads(listed)["topics"][0]["partitions"][0]["isrs"] == [{"id": 1}], listed
    user = f'{KAFKA} user = "ephor";'
    expect(port, user + probe.secret("right-one"), "warning")
    expect(port, user + probe.secret("wrong-one"), "unknown .refusal.*check user and secret_file")
    expect(port, KAFKA, "unknown .refusal.*set user and secret_file")
    expect(Broker({}).port, user, "unknown .*does not offer SASL PLAIN")


if __name__ == "__main__":
    probe.require("kcat")
    probe.run_cases(globals())

#!/usr/bin/env python3
"""Checks of type mqtt against Mosquitto."""
import getpass
import pathlib
import subprocess

import probe
from probe import expect, secret

MQTT = 'type = "mqtt";'
LONG = "pä ss" * 40  # The length of the packet then needs two bytes.

probe.require("mosquitto", "openssl")
anonymous, private, secure = (probe.free_port() for _ in range(3))
cert, key = probe.certificate()
users, log = probe.write(f"ephor:right-one\nlong:{LONG}\n"), pathlib.Path(probe.write(""))
subprocess.run(["mosquitto_passwd", "-U", users], check=True)
broker = probe.start("mosquitto", "-c", probe.write(f"""user {getpass.getuser()}
per_listener_settings true
listener {anonymous} 127.0.0.1
allow_anonymous true
listener {private} 127.0.0.1
password_file {users}
listener {secure} 127.0.0.1
allow_anonymous true
certfile {cert}
keyfile {key}
"""), stderr=log.open("w"))

probe.eventually(anonymous, MQTT, "ok ..: it accepts clients")


def test_it_disconnects():
    probe.wait_for_text("Client ephor[0-9a-f]{16} .*disconnected[.]", log.read_text)


def test_logins():
    expect(private, probe.example("broker", "mqtt", "right-one"), "ok")
    expect(private, f'{MQTT} user = "long"; {secret(LONG)}', "ok")
    expect(private, probe.example("broker", "mqtt", "wrong-one"), "unknown .refusal.*check user and secret_file")
    expect(private, MQTT, "unknown .refusal.")
    expect(private, MQTT + secret("no-user"), "unknown .refusal.")


def test_tls():
    expect(secure, f'{MQTT} tls = "yes"; tls_ca = "{cert}";', "ok .* certificate=")
    expect(secure, MQTT, "critical")


def test_other_servers():
    expect(probe.answering(b"\x20\2\0\3"), MQTT, "critical .wrong.*unavailable")
    probe.expect_strangers(MQTT, "MQTT")


def test_hang_and_death():
    probe.expect_hang_and_death(broker, anonymous, MQTT)


probe.run_cases(globals())

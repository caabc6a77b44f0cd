#!/usr/bin/env python3
"""What config check, the failure analysis and status say about services without fence devices."""
import json
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, claim, free_port, run_cases, wait_for_text  # noqa: E402

RUN = 'run = "active"; start = [ "/bin/true" ]; stop = [ "/bin/true" ];'
PORT = free_port()
LEASE = f'fencing = "lease"; role_lease : {{ ports = [ {PORT} ]; }};'
REJOIN = 'rejoin = [ "/bin/true" ];'
DETACH = 'detach = [ "/bin/true" ];'
SSH_PORT = free_port()


def database(settings=""):
    return ('promote = [ "/bin/true" ]; demote = [ "/bin/true" ]; '
            f'replication : {{ position = [ "/bin/true" ]; {settings} }};')


def configure(daemon, *services):
    nodes = " ".join(f'n{i} : {{ address = "127.0.0.{i}"; }};' for i in (1, 2, 3))
    common = 'members = ( { node = "n1"; }, { node = "n2"; }, { node = "n3"; } ); checks = [ "tcp" ];'
    groups = " ".join(f"s{i} : {{ {common} {text} }};" for i, text in enumerate(services))
    return daemon.configure(f"""
        ssh : {{ port = {SSH_PORT}; key = "{daemon.write("key", "none")}";
                 known_hosts = "{daemon.write("known_hosts", "")}"; }};
        nodes : {{ {nodes} }};
        checks : {{ tcp : {{ type = "tcp"; port = {PORT}; }}; }};
        services : {{ {groups} }};""")


def test_a_weak_point_has_its_remedy_and_agrees_with_the_analysis(daemon):
    for settings, remedy in [
            (RUN, 'set fencing = "lease"'), (RUN + LEASE, None), (RUN + 'fencing = "none";', None), ("", None),
            (RUN + 'fencing = "required";', "give the node a fence device, or do without"),
            (database(), 'set fencing = "lease"'), (database() + LEASE, None),
            (database("synchronous = 1;"), "set replication.detach"),
            (database("synchronous = 1;" + REJOIN + DETACH), None)]:
        path = configure(daemon, settings)
        said = daemon.ctl("config", "check", path)
        claim(remedy in said if remedy else "Weak point" not in said, f"{settings}: {said}")
        report = json.loads(daemon.ctl("--json", "config", "check", "--failures", path))
        claim(("weak_points" in report) == bool(remedy) == ("no fence devices" in json.dumps(report["failures"])),
              f"{settings}: {report}")


def test_status_names_the_weak_point(daemon):
    configure(daemon, RUN, RUN + LEASE)
    daemon.start()
    wait_for_text('Weak point: s0 would wait for a person .* set fencing = "lease"',
                  lambda: daemon.ctl("status", "-o", "wide", status=None))


def test_a_port_that_no_check_uses_is_questioned(daemon):
    for port in (PORT, 1):
        said = daemon.ctl("config", "check", configure(daemon, RUN + LEASE.replace(str(PORT), str(port))))
        claim((f"lacks port {PORT}" in said) == (port != PORT), said)


def test_the_role_of_an_agent_can_be_leased(daemon):
    agent = 'agent = [ "systemd:app" ];'
    said = daemon.ctl("config", "check", configure(daemon, agent + 'fencing = "lease";'))
    claim("has no role_lease" in said, said)
    said = daemon.ctl("config", "check", configure(daemon, agent + LEASE))
    claim("role_lease" not in said and "Weak point" not in said, said)


def test_settings_that_cannot_work_are_refused(daemon):
    def leased(settings):
        return f'fencing = "lease"; role_lease : {{ {settings} }};'

    for error, *services in [
            ("role_lease: is missing", RUN + 'fencing = "lease";'),
            ('no effect without fencing = "lease"', RUN + "role_lease : { ports = [ 1 ]; };"),
            ("needs a role that can end", LEASE),
            ("list the TCP ports", RUN + leased("ports = [ ];")),
            ("is the SSH port", RUN + leased(f"ports = [ {SSH_PORT} ];")),
            ("belongs to service 's0'", RUN + LEASE, RUN + LEASE),
            ("is not a device", RUN + leased('watchdog = "/dev/sda";')),
            ("too short for a watchdog", RUN + leased('watchdog = "/dev/watchdog"; grace = "1s";')),
            ("name the same device", *(RUN + leased(f'watchdog = "/dev/watchdog{i}";') for i in (0, 1))),
            ("writing to its storage", 'run = "active"; agent = [ "ocf:heartbeat:Filesystem" ];' + LEASE),
            ("rejoin: is missing", database("synchronous = 1;" + DETACH))]:
        said = daemon.ctl("config", "check", configure(daemon, *services), status=1)
        claim(error in said, f"{error}: {said}")


if __name__ == "__main__":
    run_cases(globals(), each=Daemon)

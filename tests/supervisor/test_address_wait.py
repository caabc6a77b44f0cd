#!/usr/bin/env python3
"""ephord waits for an address on which it has to listen, in a network namespace of the test's own. Needs root. Run from
the build directory."""
import os
import signal
import socket
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import HANG_S, claim, run_cases, wait_for  # noqa: E402
from machine import Machine, run  # noqa: E402
from outcome import EXIT_SKIP  # noqa: E402

ONE_USER = 'user = "";'
NO_LEADER, UNAVAILABLE, CONFIG = 3, 69, 78


def start_waiting(machine: Machine, reason: str) -> None:
    machine.start(wait=False)
    wait_for("ephord says that it waits", lambda: reason in machine.log())
    claim(reason in machine.ctl("status", status=NO_LEADER), "ephorctl does not name the address")
    claim(reason in machine.ctl("config", "check", machine.conf), "config check does not name the address")
    status, said = run("./ephord", "--check-config", "--config", machine.conf)
    claim(status == 0 and reason in said, said)


def test_it_goes_on_when_the_address_of_the_controller_appears(machine: Machine) -> None:
    reason = f"lacks the address 192.0.2.11 of {machine.path('keys')}/cluster.json"
    machine.configure(local=ONE_USER)
    machine.ctl("cluster", "init", "c1", "192.0.2.11", "--dir", machine.path("keys"))
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(machine.path("notify"))
        systemd.settimeout(HANG_S)
        machine.env.update(NOTIFY_SOCKET=machine.path("notify"), WATCHDOG_USEC="2000000")
        start_waiting(machine, reason)
        received = ""
        while "READY=1" not in received or received.count("WATCHDOG=1") < 2:
            received += systemd.recv(4096).decode()
        claim(reason in received, received)
    claim(run("pgrep", "-P", str(machine.process.pid))[1] == "", "it takes part in the cluster")
    subprocess.run(["ip", "address", "add", "192.0.2.11/32", "dev", "lo"], check=True)
    wait_for("ephord has started", lambda: "processes are up" in machine.log())
    claim(machine.log().count(reason) == 1, "the log repeats the reason")
    claim(machine.run_reload()[0] == 0, "a reload fails after the wait")
    machine.configure(local=ONE_USER, http='listen = [ "192.0.2.99:7480" ];')
    claim(machine.run_reload()[0] == CONFIG, "a reload has adopted a missing address")


def test_it_refuses_reloads_and_stops_while_it_waits(machine: Machine) -> None:
    for setting, address in ("listen", "192.0.2.12"), ("agent_check", "[2001:db8::1]"), ("public_listen", "192.0.2.13"):
        reason = f"lacks the address {address.strip('[]')} of http.{setting}"
        machine.configure("public : { };" if setting == "public_listen" else "", ONE_USER,
                          f'{setting} = [ "{address}:7480" ];')
        start_waiting(machine, reason)
        machine.process.send_signal(signal.SIGHUP)
        status, said = machine.run_reload()
        claim(status == UNAVAILABLE and reason in said, said)
        machine.stop()


if __name__ == "__main__":
    if "EPHOR_TEST_UNSHARED" not in os.environ:
        if run("unshare", "--net", "true")[0] != 0:
            print("skipped: needs root and network namespaces")
            sys.exit(EXIT_SKIP)
        os.environ["EPHOR_TEST_UNSHARED"] = "1"
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    run_cases(globals(), each=Machine)

#!/usr/bin/env python3
"""What many services cost: memory above that of an empty daemon, CPU time to start, and checks that run
late while the configuration is read anew. One controller; each service runs on one of 100 nodes and has
one check with a plugin that does nothing; the nodes cannot be reached (they refuse on loopback).

Memory is that of all processes (see resident.py), a minute after every check has run, as often as is wanted.
CPU time is that of the processes themselves, without plugins.
"""
import argparse
import http.client
import os
import re
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import Daemon, LocalConnection, claim, wait_for  # noqa: E402
from resident import private_kib  # noqa: E402
from result import exit_skipped, optimized_build, result_add  # noqa: E402

NODES = 100
LATE_S = 1.0
ROLES = ("supervisor", "status", "quorum", "checker", "actor")
COLUMNS = (*ROLES, "shared")


def configuration(home, plugin, services, interval_s, is_changed=False):
    """The text for so many services. is_changed: another one for all of them, in another order."""
    lines = [f'ssh : {{ key = "{home}/key"; known_hosts = "{home}/hosts"; port = 1; }};',
             f'checks : {{ fine : {{ type = "plugin"; command = [ "{plugin}" ]; '
             f'interval = "{interval_s}s"; }}; }};' if services else "",
             "nodes : {"]
    lines += [f'  n{n} : {{ address = "127.0.0.1"; }};' for n in range(NODES if services else 1)]
    lines += ["};", "services : {"]
    more = ' moves_max = 7;' if is_changed else ""
    names = range(services)
    lines += [f'  service-{n} : {{ members = ( {{ node = "n{n % NODES}"; }} ); checks = [ "fine" ];{more} }};'
              for n in (reversed(names) if is_changed else names)]
    return "\n".join(lines + ["};", ""])


class Measured(Daemon):
    def __init__(self, build, services, interval_s):
        super().__init__(build)
        self.services = services
        self.interval_s = interval_s
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.path("key")], check=True)
        self.write("hosts", "")

    def write_policy(self, is_changed):
        self.configure(configuration(self.work, self.build / "tests/bench/trivial", self.services, self.interval_s,
                                     is_changed), http="listen = [ ];")

    def adoptions(self):
        """How many policies the checkers took up."""
        claim(self.process.poll() is None, f"ephord ended: {self.log()[-2000:]}")
        return len(set(re.findall(r"policy (\d+): \d+ of \d+ checks run here", self.log())))

    def wait_adopted(self, count, seconds=60):
        wait_for("the checker has the policy", lambda: self.adoptions() >= count, seconds, 0.005)

    def pids(self):
        """Roles and pids, the supervisor first; there may be several checkers."""
        done = subprocess.run(["ps", "--ppid", str(self.process.pid), "-o", "pid=,args="],
                              capture_output=True, text=True, check=True)
        found = [("supervisor", self.process.pid)]
        for line in done.stdout.splitlines():
            role = re.search(r"^ *(\d+) .*ephor-(\w+)", line)
            if role:
                found.append((role.group(2), int(role.group(1))))
        return found

    def cpu_ms(self):
        """Of each process and its threads, without its children."""
        sums = dict.fromkeys(ROLES, 0)
        for role, pid in self.pids():
            for task in os.listdir(f"/proc/{pid}/task"):
                with open(f"/proc/{pid}/task/{task}/schedstat", encoding="ascii") as f:
                    sums[role] += int(f.read().split()[0]) / 1e6
        return sums

    def memory_kib(self):
        """Of each process, and of the files in memory that they share."""
        sums, files = dict.fromkeys(ROLES, 0), {}
        for role, pid in self.pids():
            sums[role] += private_kib(pid, files)
        return {**sums, "shared": sum(files.values())}

    def lateness(self):
        """Starts of checks by their lateness in seconds."""
        connection = LocalConnection(self.socket)
        connection.timeout = 120  # it has much to follow after a start
        connection.request("GET", "/metrics")
        text = connection.getresponse().read().decode()
        connection.close()
        found = re.findall(r'ephor_scheduler_lag_seconds_bucket\{le="([^"]+)"\} (\d+)', text)
        counts = [(float(le.replace("+Inf", "inf")), int(count)) for le, count in found]
        return {le: count - (counts[i - 1][1] if i else 0) for i, (le, count) in enumerate(counts)}

    def has_run_all(self, times):
        """Whether so many times more checks have begun than there are; False also while it is too busy to say."""
        try:
            return sum(self.lateness().values()) >= self.services * times
        except (OSError, http.client.HTTPException):
            return False


def row(name, values, unit, digits=0):
    print(f"{name:34}" + "".join(f"{values.get(role, 0):11.{digits}f}" for role in COLUMNS) +
          f"{sum(values.values()):11.{digits}f} {unit}", flush=True)


def late_text(before, after):
    more = {le: after[le] - before.get(le, 0) for le in after}
    return (", ".join(f"<={le * 1000:.0f} ms: {n}" for le, n in more.items()) +
            f"; more than {LATE_S:g} s: {count_late(before, after)}")


def count_late(before, after):
    return sum(n - before.get(le, 0) for le, n in after.items() if le > LATE_S)


def measure(build, services, interval_s, results, with_reload, pause_s):
    with Measured(build, services, interval_s) as daemon:
        daemon.write_policy(False)
        daemon.start(wait=False)
        daemon.wait_adopted(1)
        cpu = daemon.cpu_ms()
        row(f"{services} services: start", cpu, "ms of CPU")
        # a look is a whole page of metrics: seldom, or it is what takes the time
        wait_for("every check has run", lambda: daemon.has_run_all(results),
                 300 + services / 50 + results * interval_s, min(5, interval_s))
        time.sleep(pause_s if services else min(3, pause_s))  # for what is done behind it
        memory = daemon.memory_kib()
        row(f"{services} services: memory", memory, "KiB")
        if with_reload:
            result_add(sum(cpu.values()) / 1000, "scale start")
            reload(daemon)
        return memory


def reload(daemon):
    time.sleep(daemon.interval_s / 8)  # until checks come at their own beats again
    before, cpu = daemon.lateness(), daemon.cpu_ms()
    daemon.write_policy(True)
    daemon.reload()
    daemon.wait_adopted(2)
    time.sleep(min(5, daemon.interval_s))
    after = daemon.cpu_ms()
    row(f"{daemon.services} services: reload", {r: after[r] - cpu[r] for r in after}, "ms of CPU")
    late = daemon.lateness()
    print(f"starts of checks meanwhile: {late_text(before, late)}")
    result_add(count_late(before, late), "scale late")
    row(f"{daemon.services} services: memory then", daemon.memory_kib(), "KiB")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", type=optimized_build, default="build-optimized")
    parser.add_argument("--services", type=int, nargs="+", default=[10000, 50000])
    parser.add_argument("--interval", type=int, default=120, help="of the checks, in seconds")
    parser.add_argument("--results", type=int, default=1, help="of each check, before memory is measured")
    parser.add_argument("--no-reload", action="store_true")
    parser.add_argument("--pause", type=float, default=60, help="seconds between these results and memory")
    options = parser.parse_args()
    if os.geteuid() != 0:
        exit_skipped("needs root, to see the sizes of files in memory")
    build = os.path.abspath(options.build)
    print(f"{'':34}" + "".join(f"{role:>11}" for role in COLUMNS) + f"{'sum':>11}")
    empty = sum(measure(build, 0, options.interval, 1, False, options.pause).values())
    for services in options.services:
        memory = measure(build, services, options.interval, options.results,
                         not options.no_reload, options.pause)
        more = sum(memory.values()) - empty
        if options.no_reload:
            result_add(more * 1024 / 1e6, "scale memory")
        print(f"{services} services: {more / 1024:.1f} MiB above the empty daemon, "
              f"{more * 1024 / services:.0f} bytes a service", flush=True)


if __name__ == "__main__":
    main()

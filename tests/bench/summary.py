#!/usr/bin/env python3
"""Runs every benchmark and prints one line for each measured thing, with the competitor measured in the same
run. With --check it only proves that one benchmark still works.

A benchmark is a target bench-* in local.mk. It writes its figures with result.h or result.py; what they are
called here, what they are compared with and what the goal is, stands in MEASURES and nowhere else. Where
BENCH_BRIEF is set, it does as little as it can."""
import argparse
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from typing import NamedTuple

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from outcome import CRASH, EXIT_LATE, EXIT_SKIP  # noqa: E402

BRIEF = bool(os.environ.get("BENCH_BRIEF"))
BRIEF_MAX_S = 300  # for one that ignores BENCH_BRIEF; others take seconds, on a very busy machine two minutes
TITLES = ("what", "value", "competitor", "ratio", "goal")

# What provides a competitor; all others are part of the benchmark.
PACKAGES = {"Nagios 4": "nagios4-core", "Nagios 4 page": "nagios4-core nagios4-cgi", "Icinga 2": "icinga2-bin",
            "Prometheus": "prometheus prometheus-blackbox-exporter",
            "HAProxy": "haproxy", "fping": "fping", "blackbox exporter": "prometheus-blackbox-exporter",
            "libraft": "libraft-dev", "Keepalived, 1 s": "keepalived", "Keepalived, 0.1 s": "keepalived"}


class Measure(NamedTuple):
    """`goal` is for the ratio to the competitor, or for the value where there is none: the least for rates
    (units that end in /s), the most for all others. A goal of 0 is always for the value."""
    benchmark: str
    what: str
    unit: str
    ours: str  # the name of the figure
    competitor: str = ""
    theirs: str = ""
    goal: float | None = None


def compare_checks(what: str, ours: str, *competitors: tuple[str, str, float | None]) -> list[Measure]:
    return [Measure("bench-checks", what, "us", ours, *competitor) for competitor in competitors]


def compare_views(view: str, goal: float | None = None, icinga: bool = False) -> list[Measure]:
    found = [Measure("bench-status", f"status page: {view}", "ms", f"Ephor {view}", "Nagios 4 page",
                     f"Nagios 4 {view}", goal)]
    if icinga:
        found.append(found[0]._replace(competitor="Icinga 2", theirs=f"Icinga 2 {view}", goal=None))
    return found


def compare_failovers(what: str, goal: float | None = None, unit: str = "ms") -> list[Measure]:
    slow, fast = "Keepalived, 1 s", "Keepalived, 0.1 s"
    return [Measure("bench-failover", what, unit, f"Ephor {what}", slow, f"{slow} {what}", goal),
            Measure("bench-failover", what, unit, f"Ephor {what}", fast, f"{fast} {what}"),
            Measure("bench-failover", f"{what}, fast profile", unit, f"Ephor, fast {what}", fast, f"{fast} {what}")]


def compare_databases() -> list[Measure]:
    def list_goals(share: float, rows: float) -> list[tuple[str, str, float | None]]:
        return [*((f"{what}{where}", "s", share) for what in ("power loss", "cut off") for where in ("", ", leader")),
                ("switchover", "s", 1), ("server killed", "s", 1), ("controllers killed", "s", None),
                ("failed writes", "", 0), ("rows lost", "", rows), ("second primary's rows", "", 0),
                ("needless failovers", "", 0), ("rows lost needlessly", "", 0), ("processor time at rest", "%", 1),
                ("rows that the subscriber lacks", "", 0), ("rows that a recovery lacks", "", 0)]
    return [Measure("bench-databases", f"PostgreSQL, {mode}: {what}", unit, f"Ephor, {mode}: {what}", "Patroni",
                    f"Patroni, {mode}: {what}", goal)
            for mode, goals in (("sync", list_goals(0.4, 0)), ("async", list_goals(0.4, 1)))
            for what, unit, goal in goals]


def compare_failsafe() -> list[Measure]:
    def row(what: str, ours: str, competitor: str, goal: float) -> Measure:
        return Measure("bench-failsafe", f"{ours}: {what}", "ms", f"{ours}: {what}", competitor,
                       competitor and f"{competitor}: {what}", goal)
    keepalived = "Keepalived, 1 s"
    return [*(row(what, "Raft", "", 0) for what in ("all controllers killed", "quorum lost", "sshd stopped")),
            *(row("engine hangs", engine, "", 0) for engine in ("etcd", "ZooKeeper")),
            *(row(what, pair, keepalived, 0) for pair in ("pair", "gateway pair")
              for what in ("standby loses power", "standby reboots", "standby unplugged", "standby upgraded",
                           "packet filter", "packet filter, two holders")),
            *(row(what, "gateway pair", keepalived, 0.6) for what in ("holder loses power", "holder unplugged")),
            *(row("holder's link cut", engine, "Raft", 1.2) for engine in ("etcd", "ZooKeeper"))]


def compare_addresses(version: int) -> list[Measure]:
    one, hundred, all_of = (f"{count} IPv{version}" for count in (1, 100, 1000))
    slow, fast = "Keepalived, 1 s", "Keepalived, 0.1 s"
    rows = [("link cut", all_of, "ephor-node", "one address", f"{one}, ephor-node", 1.2),
            ("link cut", all_of, "ephor-node", slow, f"{all_of}, {slow}", 0.4),
            ("link cut", all_of, "fast profile", fast, f"{all_of}, {fast}", 1),
            ("link cut", hundred, "shell", slow, f"{hundred}, {slow}", 0.6),
            ("drain", all_of, "ephor-node", "", "", 100),
            *(("holder at rest", count, "ephor-node", slow, f"{count}, {slow}", 1) for count in (one, all_of))]
    return [Measure("bench-addresses", f"{what}, {count}, {name}", "%" if "rest" in what else "ms",
                    f"{what}, {count}, {name}", competitor, theirs and f"{what}, {theirs}", goal)
            for what, count, name, competitor, theirs, goal in rows]


def compare_hosts() -> list[Measure]:
    def row(fleet: str, what: str, unit: str, goal: float, competitor: str = "", theirs: str = "") -> Measure:
        return Measure("bench-hosts", f"{fleet}: {what}", unit, f"{fleet}: {what}", competitor, theirs, goal)
    real, small, large = ("sshd, single", "sshd, setup"), "500, setup", "5000, setup"
    return [*(row(fleet, "controller", "us", 0.05, "check_nrpe", f"{fleet}: controller, NRPE")
              for fleet in (*real, "500, single", small, large)),
            *(row(fleet, "host", "us", 0.25, "NRPE", f"{fleet}: host, NRPE") for fleet in real),
            *(row(large, what, unit, 10, "500 hosts", f"{small}: {what}")
              for what, unit in (("CPU time at rest", "%"), ("CPU time of logins", "s"), ("memory", "MiB"))),
            row(large, "CPU time at rest", "%", 0.4, "0.4.0", "release, setup: CPU time at rest"),
            row(large, "failover during logins", "ms", 1.1, "at rest", f"{large}: failover at rest"),
            *(row(fleet, what, "", 0) for what in ("failed connections", "false messages after a start")
              for fleet in (small, large)),
            row(large, "false messages after a gap", "", 0)]


MEASURES = (
    *compare_checks("CPU time of a plugin check", "ephor plugin", ("bare spawn loop", "spawn", 1.15),
                    ("Nagios 4", "nagios plugin", None), ("Icinga 2", "icinga plugin", None)),
    *compare_checks("CPU time of a tcp check", "ephor tcp", ("bare connect loop", "connect", 2),
                    ("HAProxy", "haproxy tcp", 1), ("blackbox exporter", "blackbox tcp", None)),
    *compare_checks("CPU time of an http check", "ephor http", ("bare libcurl loop", "curl", 1.3),
                    ("the same with pauses", "paced curl", 1.2),
                    ("blackbox exporter", "blackbox http", None)),
    *compare_checks("CPU time of an http check among 5000 hosts", "ephor http hosts",
                    ("the same among 64", "ephor http", None)),
    *compare_checks("CPU time of a grpc check", "ephor grpc", ("blackbox exporter", "blackbox grpc", 0.2)),
    *compare_checks("CPU time of an https check with keepalive", "ephor https kept",
                    ("the same without", "ephor https", 0.2)),
    *compare_checks("CPU time of an https check", "ephor https", ("bare libcurl loop", "curl tls", None),
                    ("HAProxy", "haproxy https", 0.5), ("blackbox exporter", "blackbox https", 0.5)),
    *compare_checks("CPU time of an https check among 1000", "ephor https many", ("among 100", "ephor https", 1)),
    *compare_checks("CPU time of an icmp check", "ephor icmp", ("fping", "fping", 1),
                    ("with a tenth of the hosts", "ephor icmp few", 1)),
    *compare_checks("CPU time of an snmp check", "ephor snmp", ("check_snmp", "check_snmp", 0.1)),
    *compare_checks("CPU time of an snmp check with v3", "ephor snmp v3", ("check_snmp", "check_snmp v3", 0.1)),
    Measure("bench-checks", "highest rate of plugins", "/s", "ephor rate", "bare spawn loops", "spawn rate",
            0.95),
    Measure("bench-checks", "highest rate of plugins", "/s", "ephor rate", "Nagios 4", "nagios rate", 3),
    *(Measure("bench-schedule", f"start of 1 of {count:,} checks", "ns", f"schedule {count}", "1 of 1,000",
              "schedule 1000") for count in (10000, 100000, 1000000)),
    *(Measure("bench-facts", f"fact in an outage of {count:,} services", "us", f"outage {count}", "500 services",
              "outage 500") for count in (5000, 50000)),
    *(Measure("bench-quorum", f"election, {setting} ms", "ms", f"ephor election {setting}", "libraft",
              f"libraft election {setting}", 1.1) for setting in ("100/1000", "50/300", "20/150", "10/50")),
    *(Measure("bench-quorum", f"commits, {count} outstanding", "/s", f"ephor commits {count}", "libraft",
              f"libraft commits {count}", 0.8) for count in (1, 8, 64, 256)),
    Measure("bench-quorum", "memory of a quorum process", "MB", "ephor memory", "libraft", "libraft memory"),
    *compare_views("overview"),
    *compare_views("services"),
    *compare_views("problems", 0.02),
    *compare_views("one service", 0.02),
    *compare_views("problems, JSON", icinga=True),
    *compare_views("one service, JSON", icinga=True),
    *compare_views("everything, JSON", icinga=True),
    Measure("bench-status", "status page: metrics", "ms", "Ephor metrics"),
    *(Measure("bench-loop", f"longest turn for a request: {name}", "ms", f"loop {name}", goal=50)
      for name in ("no standby", "all fail")),
    Measure("bench-scale", "memory for 10,000 services", "MB", "scale memory", goal=10),
    Measure("bench-scale", "CPU time to start 50,000 services", "s", "scale start"),
    *(Measure("bench-scale", f"{what} for a new {change}", unit, f"{change} {figure}", goal=goal)
      for change in ("last node", "first node", "member", "service")
      for what, unit, figure, goal in (("log entry", "bytes", "bytes", 4000), ("CPU time", "ms", "time", 20))),
    Measure("bench-scale", "late checks during a reload of them", "", "scale late", goal=0),
    *(Measure("bench-scale", f"1,000 selectors, each for {name} of 10,000 nodes", "s", f"selectors {name} tenfold",
              "a tenth of both", f"selectors {name} usual", 10) for name in ("few", "all")),
    *(Measure("bench-idle", f"idle {part}, {nodes}", "%", f"idle {nodes} {part}", "0.4.0 with ephor-node",
              f"idle release {part}", goal)
      for part, nodes, goal in (("controllers", "ephor-node", 0.5), ("holder", "ephor-node", 0.5),
                                ("holder", "shell", None))),
    Measure("bench-series", "writing a minute of 10,000 series", "ms", "series write"),
    Measure("bench-failures", "failure analysis of 5,000 services", "s", "failure analysis", goal=10),
    *compare_failovers("service failure", 0.33),
    *compare_failovers("holder's link cut", 0.5),
    *compare_failovers("planned switchover"),
    *compare_failovers("on two nodes during a partition", 0, "s"),
    *(Measure("bench-bgp", f"{daemon}: {what}", "ms", f"{daemon} {what}", "Ephor on a LAN", f"LAN {what}", 1.3)
      for daemon in ("BIRD", "FRR") for what in ("link cut", "holder cut off", "service failure")),
    *(Measure("bench-discovery", f"discovery: {what}", unit, f"Ephor {what}", other, f"{other} {what}", goal)
      for other, goals in (("Prometheus", (0.15, 0.2, 1, 1)), ("Ephor, a tenth", (10, 10, 10, 10)))
      for what, unit, goal in zip(("CPU", "memory", "first check", "last first check"), ("s", "MiB", "ms", "ms"),
                                  goals, strict=True)),
    *(Measure("bench-discovery", f"discovered services: {what}", unit, f"Ephor, discovered services {what}", other,
              f"{other} {what}", goal)
      for what, unit, other, goal in (("CPU", "s", "Prometheus", 0.15), ("memory", "MiB", "Prometheus", 0.2),
                                      ("first check", "ms", "Prometheus", 1),
                                      ("last first check", "ms", "Prometheus", 1), ("late", "", "Ephor", 0))),
    Measure("bench-discovery", "discovery: checks over 100 ms late", "", "Ephor late", "Ephor, a tenth",
            "Ephor, a tenth late", 0),
    *compare_hosts(),
    *compare_failsafe(),
    *compare_databases(),
    *(Measure("bench-situations", f"time lost in situations: {group}, {ours}", "s", f"{group}, {ours}", competitor,
              f"{group}, {theirs}")
      for group, ours in (("faults", "ephor"), ("weather", "ephor"), ("weather", "pair"))
      for competitor, theirs in (("Keepalived, 1 s", "keepalived"), ("fixed address", "fixed"))),
    *compare_addresses(4),
    *compare_addresses(6),
)


class Outcome(NamedTuple):
    benchmark: str
    figures: dict[str, list[float]]
    skipped: str  # the reason
    failure: str
    is_late: bool  # the failure is a missed deadline
    seconds: float


def run(build: str, benchmark: str) -> Outcome:
    """Its detailed output goes to BUILD/BENCHMARK.log."""
    begun = time.monotonic()
    figures: dict[str, list[float]] = {}
    skipped = failure = ""
    is_late = False
    log_path = os.path.join(build, f"{benchmark}.log")
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as results, open(log_path, "wb") as log:
        process = subprocess.Popen(["make", "-s", "-C", build, benchmark], stdout=log, stderr=log,
                                   env=dict(os.environ, BENCH_RESULTS=results.name))
        try:
            status = process.wait(BRIEF_MAX_S if BRIEF else None)
            failure = f"exit status {status}" if status else ""
        except subprocess.TimeoutExpired:
            failure, is_late = f"not done after {BRIEF_MAX_S} s", True
        finally:
            process.terminate()  # make ends what it has started
            process.wait()
        for line in results:
            value, name = line.rstrip("\n").split(" ", 1)
            if value == "skipped":
                skipped, failure = name, ""
            elif value == "late":
                failure, is_late = name, True
            else:
                figures.setdefault(name, []).append(float(value))
    return Outcome(benchmark, figures, skipped, failure, is_late, time.monotonic() - begun)


def find_problem(outcome: Outcome) -> str:
    """What is wrong with a benchmark, or nothing. Each figure must be in MEASURES, and the other way round, but
    a brief run may leave some out."""
    if outcome.failure or outcome.skipped:
        return outcome.failure
    measures = [m for m in MEASURES if m.benchmark == outcome.benchmark]
    unknown = outcome.figures.keys() - {name for m in measures for name in (m.ours, m.theirs)}
    if unknown:
        return f"not in MEASURES of summary.py: {', '.join(sorted(unknown))}"
    missing = {m.ours for m in measures} - outcome.figures.keys()
    if not outcome.figures or (missing and not BRIEF):
        return f"no figures for: {', '.join(sorted(missing)) or 'the summary, see result.h and result.py'}"
    return ""


def read_log(build: str, outcome: Outcome) -> str:
    with open(os.path.join(build, f"{outcome.benchmark}.log"), encoding="utf-8", errors="replace") as log:
        return log.read()


def describe_failure(build: str, outcome: Outcome, why: str) -> str:
    tail = "".join(f"\n    {line}" for line in read_log(build, outcome).splitlines()[-15:])
    return f"{why}; the end of {os.path.join(build, outcome.benchmark)}.log:{tail}"


def describe_goal(measure: Measure, reached: float) -> str:
    if measure.goal is None:
        return "-"
    is_rate = measure.unit.endswith("/s")
    is_met = reached >= measure.goal if is_rate else reached <= measure.goal
    return f"{'>=' if is_rate else '<='} {measure.goal:g}{'' if is_met else '  missed'}"


def describe_number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 or value == int(value) else f"{value:.3g}"


def describe(measure: Measure, outcome: Outcome) -> tuple[str, ...]:
    """The cells of its line."""
    ours, theirs = (outcome.figures.get(name, []) for name in (measure.ours, measure.theirs))
    if not ours:
        return measure.what, "-", measure.competitor or "-", "-", outcome.skipped or "not measured"
    value = f"{describe_number(statistics.median(ours))} {measure.unit}".rstrip()
    if not measure.competitor:
        return measure.what, value, "-", "-", describe_goal(measure, statistics.median(ours))
    if not theirs:
        package = PACKAGES.get(measure.competitor)
        return (measure.what, value, measure.competitor, "-",
                f"not installed: apt install {package}" if package else "not measured")
    competitor = f"{measure.competitor}: {describe_number(statistics.median(theirs))}"
    if not all(theirs):  # Any multiple of nothing is nothing.
        goal = None if measure.goal is None else 0
        return measure.what, value, competitor, "-", describe_goal(measure._replace(goal=goal), max(ours))
    ratio = statistics.median(a / b for a, b in zip(ours, theirs))  # of those measured next to each other
    return measure.what, value, competitor, f"{ratio:.2g}", describe_goal(measure, ratio)


def print_line(cells: tuple[str, ...]) -> None:
    what, value, competitor, ratio, goal = cells
    print(f"{what:41} {value:>11}  {competitor:26} {ratio:>6}  {goal}", flush=True)


def summarize(build: str, benchmarks: list[str]) -> bool:
    """Whether all have worked. One after the other: they would disturb each other."""
    is_well = True
    if BRIEF:
        print("BENCH_BRIEF is set: sizes are tiny, and the figures only show that this works")
    print_line(TITLES)
    for benchmark in benchmarks:
        outcome = run(build, benchmark)
        for measure in MEASURES:
            if measure.benchmark == benchmark:
                print_line(describe(measure, outcome))
        why = find_problem(outcome)
        if why:
            is_well = False
            print(f"{benchmark}: FAILED: {describe_failure(build, outcome, why)}", flush=True)
    return is_well


def check(build: str, benchmark: str) -> int:
    """Returns the exit status of a test that shows whether the benchmark works."""
    outcome = run(build, benchmark)
    if why := find_problem(outcome):
        print(describe_failure(build, outcome, why))
        return EXIT_LATE if outcome.is_late and not CRASH.search(read_log(build, outcome)) else 1
    if outcome.skipped:
        print(f"skipped: {outcome.skipped}")
    return EXIT_SKIP if outcome.skipped else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n", maxsplit=1)[0])
    parser.add_argument("--build", default="build-optimized", help="the build folder")
    parser.add_argument("--check", metavar="bench-NAME", help="only prove that this one works")
    parser.add_argument("benchmarks", nargs="*", metavar="bench-NAME", help="all, if none is given")
    options = parser.parse_args()
    if options.check:
        return check(options.build, options.check)
    with open(os.path.join(HERE, "local.mk"), encoding="utf-8") as file:
        benchmarks = options.benchmarks or re.findall(r"^(bench-[\w-]+):", file.read(), re.M)
    return 0 if summarize(options.build, benchmarks) else 1


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""The time of "ephorctl config check --failures" for a large cluster, from a healthy state."""
import argparse
import json
import os
import random
import resource
import subprocess
import sys
import tempfile
import time

from result import optimized_build, result_add

RACK = 10  # nodes behind one switch
START = 'run = "active"; start = [ "true" ]; stop = [ "true" ];'
KINDS = ('', 'restart = [ "true" ];', 'active = "all";', START, START + ' failback = "auto";',
         'promote = [ "true" ]; demote = [ "true" ]; restart = [ "true" ];')


def make_nodes(count: int, capacity: int) -> list[str]:
    lines = [f'sw{i} : {{ address = "10.1.0.{i + 1}"; transport = "none"; checks = [ "up" ]; }};'
             for i in range((count + RACK - 1) // RACK)]
    return lines + [f'n{i} : {{ address = "10.0.{i // 250}.{i % 250 + 1}"; checks = [ "up" ]; fence = [ "pdu" ]; '
                    f'parents = [ "sw{i // RACK}" ]; capacity = {capacity}; }};' for i in range(count)]


def make_service(i: int, nodes: int, dice: random.Random) -> str:
    """One of six kinds, on two or three random nodes; every twentieth requires the one before it."""
    members = ", ".join(f'{{ node = "n{node}"; priority = {100 - rank}; }}'
                        for rank, node in enumerate(dice.sample(range(nodes), dice.choice((2, 2, 3)))))
    kind = f'{START} requires = [ "s{i - 1}" ];' if i % 20 == 19 else START if i % 20 == 18 else dice.choice(KINDS)
    return f's{i} : {{ members = ( {members} ); checks = [ "port" ]; vips = [ "v{i}" ]; {kind} }};'


def write_policy(folder: str, nodes: int, services: int, capacity: int) -> str:
    dice = random.Random(1)
    key, path = os.path.join(folder, "key"), os.path.join(folder, "ephor.conf")
    with open(os.open(key, os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="utf-8"):
        pass
    lines = ['name = "bench";', f'ssh : {{ key = "{key}"; known_hosts = "{key}"; }};',
             'fences : { pdu : { agent = "/bin/true"; }; };',
             'checks : { up : { type = "tcp"; port = 22; scope = "node"; }; port : { type = "tcp"; port = 80; }; };',
             "nodes : {", *make_nodes(nodes, capacity), "};", "vips : {",
             *(f'v{i} : {{ address = "10.2.{i // 250}.{i % 250 + 1}"; interface = "eth0"; }};'
               for i in range(services)),
             "};", "services : {", *(make_service(i, nodes, dice) for i in range(services)), "};"]
    with open(path, "w", encoding="utf-8") as file:
        file.write("\n".join(lines) + "\n")
    return path


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=optimized_build, required=True)
    parser.add_argument("--nodes", type=int, default=50)
    parser.add_argument("--services", type=int, default=5000)
    parser.add_argument("--capacity", type=int, default=0, help="of each node; 0: no limit")
    parser.add_argument("--time-limit", default="10m")
    parser.add_argument("--keep", help="folder for the configuration")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        path = write_policy(args.keep or folder, args.nodes, args.services, args.capacity)
        begin = time.monotonic()
        done = subprocess.run([os.path.join(args.build, "ephorctl"), "--socket", os.path.join(folder, "none"), "--json",
                               "config", "check", "--failures", "--time-limit", args.time_limit, path],
                              capture_output=True, text=True, check=False)
        seconds = time.monotonic() - begin
    if done.returncode != 0:
        sys.exit(done.stdout + done.stderr)
    report = json.loads(done.stdout)["failures"]
    print(f"{args.nodes} nodes, {args.services} services: {seconds:.2f} s, {processor_seconds():.2f} s of processor "
          f"time, {report['scenarios']} scenarios played, {len(report['findings'])} groups of findings")
    if not report["complete"]:
        sys.exit("incomplete: " + "; ".join(report["gaps"]))
    result_add(seconds, "failure analysis")


if __name__ == "__main__":
    main()

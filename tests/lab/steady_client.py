#!/usr/bin/env python3
"""Every 2 ms, requests the page over a new connection and over one that stays open, until standard input ends.

usage: steady_client.py HOST
"""
import json
import select
import socket
import struct
import sys
import time


def connect() -> socket.socket:
    connection = socket.create_connection((sys.argv[1], 80), timeout=0.9)  # A lost SYN is repeated after a second.
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.settimeout(30)
    return connection


def ask(connection: socket.socket) -> str:
    connection.sendall(b"GET / HTTP/1.1\r\nHost: lab\r\n\r\n")
    return connection.recv(4096).decode()[-3:].strip()


def main() -> None:
    kept, answers, rounds, longest_s = connect(), set(), 0, 0.0
    print(json.dumps({"started": True}), flush=True)
    begun = time.monotonic()
    while not select.select([sys.stdin], [], [], max(0.0, begun + 0.002 - time.monotonic()))[0]:
        begun = time.monotonic()
        try:
            with connect() as fresh:
                answers |= {ask(fresh), ask(kept)}
        except OSError as error:
            answers.add(str(error))
        rounds, longest_s = rounds + 1, max(longest_s, time.monotonic() - begun)
    print(json.dumps({"answers": sorted(answers), "rounds": rounds, "longest_ms": round(longest_s * 1000, 1)}))


if __name__ == "__main__":
    main()

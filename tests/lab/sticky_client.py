#!/usr/bin/env python3
"""A client that notices when it reaches two nodes.

usage: sticky_client.py HOST...
It requests the page over a new connection to each host, and over one that it keeps for each node that has answered.
Requests do not overlap. When its standard input ends, it prints the nodes in the order in which they took turns.
"""
import http.client
import json
import select
import sys


def ask(connection: http.client.HTTPConnection) -> str:
    try:
        connection.request("GET", "/")
        return connection.getresponse().read().decode().split()[-1]
    except (OSError, http.client.HTTPException):
        connection.close()
        return ""


def main() -> None:
    turns: list[str] = []
    kept: dict[str, http.client.HTTPConnection] = {}
    rounds_left = 2  # The last round begins after the end of the input.
    while rounds_left > 0:
        rounds_left -= len(select.select([sys.stdin], [], [], 0.01)[0])
        connections = [*kept.values(), *(http.client.HTTPConnection(host, 80, timeout=0.5) for host in sys.argv[1:])]
        kept = {}
        for connection in connections:
            node = ask(connection)
            if node and not turns:
                print(json.dumps({"started": True}), flush=True)
            if node and turns[-1:] != [node]:
                turns.append(node)
            if node and kept.setdefault(node, connection) is not connection:
                connection.close()
    print(json.dumps({"turns": turns}))


if __name__ == "__main__":
    main()

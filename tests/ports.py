"""Ports for the servers that tests start. tests/unit/ports.h does the same for C."""
import os
import socket

# Below the ports that the kernel gives to whoever connects.
FIRST, COUNT = 10000, 10000
claims: list[socket.socket] = []


def free_port() -> int:
    """A port of 127.0.0.1 that no other test gets while this one runs. The claim is an abstract Unix socket
    with the port in its name."""
    for i in range(COUNT):
        port = FIRST + (os.getpid() * 16 + i) % COUNT
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0ephor-test-port-{port}")
            with socket.socket() as probe:
                probe.bind(("", port))
        except OSError:
            claim.close()
        else:
            claims.append(claim)
            return port
    raise OSError(f"no port from {FIRST} to {FIRST + COUNT - 1} is free")

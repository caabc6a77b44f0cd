#!/usr/bin/env python3
"""wan.py DELAY_MS INTERFACE...: passes each frame to all other interfaces after the delay, without needing netem in the
kernel. Each line of its input replaces the list of cut links, such as "east/west east/third"."""
import collections
import contextlib
import os
import select
import socket
import sys
import time

ETH_P_ALL, SOL_PACKET, PACKET_VNET_HDR, SO_RCVBUFFORCE = 3, 263, 15, 33


def open_port(name):
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
    port.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)  # Frames of a veth are neither segmented nor checksummed yet.
    port.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 16 << 20)
    port.bind((name, ETH_P_ALL))
    return port


def relay(delay_s, ports):
    queue, cuts = collections.deque(maxlen=100000), []
    print('{"started": true}', flush=True)
    while True:
        for source in select.select([0, *ports], [], [], max(queue[0][0] - time.monotonic(), 0) if queue else None)[0]:
            if source != 0:
                queue.append((time.monotonic() + delay_s, source, source.recv(1 << 17)))
            elif lines := os.read(0, 4096).decode().splitlines():
                cuts = [set(link.split("/")) for link in lines[-1].split()]
            else:
                return
        while queue and queue[0][0] <= time.monotonic():
            _, source, frame = queue.popleft()
            for port, name in ports.items():
                if port is not source and {name, ports[source]} not in cuts:
                    with contextlib.suppress(OSError):
                        port.send(frame)


if __name__ == "__main__":
    relay(int(sys.argv[1]) / 1000, {open_port(name): name for name in sys.argv[2:]})

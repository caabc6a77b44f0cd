"""The discovered workers of the system test: ports of the gateway, which a file on each machine lists."""
import itertools
import json
import os
import socketserver
import threading

from machines import GATEWAY

LIST = "/etc/ephor/fleet.json"


class Fleet:
    def __init__(self, machines):
        self.machines = machines
        self.ports = itertools.count(20000)
        self.workers = {}

    def names(self):
        return {f"fleet-w{port}" for port in self.workers}

    def listing(self, every=1):
        return json.dumps([{"targets": [f"{GATEWAY}:{port}"], "labels": {"ephor_name": f"w{port}"}}
                           for port in list(self.workers)[::every]])

    def publish(self, text):
        for machine in self.machines:
            machine.write(f"{LIST}.new", text)
            os.rename(f"{machine.root}{LIST}.new", f"{machine.root}{LIST}")

    def replace(self, born, ended=0):
        leaving = [self.workers.pop(port) for port in list(self.workers)[:ended]]
        for port in itertools.islice(self.ports, born):
            self.workers[port] = socketserver.TCPServer((GATEWAY, port), socketserver.BaseRequestHandler)
            threading.Thread(target=self.workers[port].serve_forever, daemon=True).start()
        self.publish(self.listing())
        for worker in leaving:
            worker.shutdown()
            worker.server_close()

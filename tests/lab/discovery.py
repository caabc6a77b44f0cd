"""200 members come and go in waves, while their source lies. They and the source live in the client's network."""
import contextlib
import json
import os
import re
import selectors
import socket
import subprocess
import sys
import threading

from lab import TOP, claim, claim_kept, stays, wait_for
from scenario import scenario

sys.path.append(os.path.join(TOP, "tests", "discovery"))
from registries import MEMBER_PORT, Bind, Consul, File, Kubernetes, copy_programs  # noqa: E402

HOST, NETWORK = "10.77.0.78", "10.78.0.0/16"
SOURCE_SECONDS, CHECK_SECONDS = 2, 2


class Members:
    """Web servers that note that they were checked, and answer with garbage."""

    def __init__(self):
        self.sockets, self.checked, self.born = {}, set(), 0
        self.selector, self.is_open = selectors.EpollSelector(), True
        self.garbage = self.listen(HOST)
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def listen(self, address):
        listener = socket.create_server((address, MEMBER_PORT))
        listener.setblocking(False)
        self.selector.register(listener, selectors.EVENT_READ, address)
        return listener

    def serve(self):
        while self.is_open:
            for key, _ in self.selector.select(0.1):
                with contextlib.suppress(OSError), key.fileobj.accept()[0] as connection:
                    self.checked.add(key.data)
                    connection.settimeout(0.5)
                    connection.recv(65536)
                    connection.send(b"HTTP/1.0 200 OK\r\nX-Consul-Index: 1\r\n\r\n[{" + b"\xff" * 100)

    def start(self, count):
        addresses = [f"10.78.{i // 250}.{i % 250 + 1}" for i in range(self.born, self.born + count)]
        self.born += count
        self.sockets.update({address: self.listen(address) for address in addresses})
        return addresses

    def stop(self, count):
        for address in list(self.sockets)[:count]:
            self.selector.unregister(self.sockets.pop(address)).fileobj.close()

    def close(self):
        self.is_open = False
        self.thread.join()
        self.stop(len(self.sockets))
        self.garbage.close()


class Waves:
    def __init__(self, lab, registry, members):
        self.lab, self.registry, self.members = lab, registry, members
        self.names = {}

    def configure(self):
        lab = self.lab
        copy_programs(lab.build, lab.dir)
        lab.env["EPHORD"] = lab.path("ephord")
        self.messages = self.registry.write("messages", "", 0o666)
        pager = self.registry.write("pager", f'#!/bin/sh\nprintf "%s\\n" "$(cat)" >>{self.messages}\n', 0o755)
        lab.edit_all(("checks : {", f"""
            discover : {{ fleet : {{ {self.registry.start()} networks = [ "{NETWORK}" ];
                                     interval = "{SOURCE_SECONDS}s"; timeout = "3s"; }}; }};
            receivers : {{ ops : {{ type = "command"; command = [ "{pager}" ]; after = "0s"; group_wait = "0s"; }}; }};
            checks : {{ port : {{ type = "http"; url = "http://$ADDRESS$:$PORT$/"; interval = "{CHECK_SECONDS}s";
                                  timeout = "2s"; retry = "300ms"; fall = 3; }};"""),
                     ('"restart" ];\n    };', """"restart" ]; };
            workers : { members = ( { select = [ "source=fleet" ]; } ); active = "all"; checks = [ "port" ]; };"""))

    def nodes(self):
        found = {n["address"]: n["name"] for n in self.lab.status()["nodes"] if n["name"].startswith("fleet-")}
        self.names.update(found)
        return found.keys()

    def alarms(self):
        with open(self.messages, encoding="utf-8") as file:
            items = [str(item) for line in file if line.strip() for item in json.loads(line)["items"]]
        return [item for item in items if re.search("fleet|workers", item)]

    def log(self):
        """Only the leader of the moment logs the journal."""
        return "".join(each.log() for each in (self.lab.cluster.all if self.lab.cluster else [self.lab]))

    def count(self, text):
        return self.log().count(text)

    def claim_none_lost(self):
        removed = set(re.findall(r"(fleet-[\w-]+):? removed", self.log()))
        lost = removed & {self.names.get(address) for address in self.members.sockets}
        claim(not lost, f"healthy members were removed: {lost}")
        return removed

    def wave(self, born=0, ended=0):
        self.claim_none_lost()
        new = self.members.start(born)
        self.members.stop(ended)
        self.registry.publish(self.members.sockets)
        wait_for("the nodes are the living members", lambda: self.nodes() == self.members.sockets.keys(), 30, 0.3)
        wait_for("the new members are checked", lambda: all(address in self.members.checked for address in new))

    def lie(self, addresses):
        kept = self.count("absent, but kept") + len(self.members.sockets.keys() - addresses)
        self.registry.publish(addresses)
        wait_for("the lie has arrived", lambda: self.count("absent, but kept") >= kept)
        stays("healthy members stay", lambda: self.nodes() >= self.members.sockets.keys(), CHECK_SECONDS)

    def fail(self, switch, reason=""):
        before, failures = self.nodes(), self.count("the source fails")
        switch(True)
        wait_for("the source fails", lambda: self.count("the source fails") > failures)
        claim(reason in re.findall("the source fails.*", self.log())[-1], f"the reason is not '{reason}'")
        self.members.stop(5)
        stays("a failing source changes nothing", lambda: self.nodes() == before, CHECK_SECONDS)
        switch(False)
        self.wave()

    def garble(self, garbles):
        if isinstance(self.registry, File):
            self.registry.write("list.json", "<html>")
            return
        subprocess.run(["nft", f"""table ip lie {{ chain redirection {{ type nat hook prerouting priority -100;
            tcp dport {self.registry.port} dnat to {HOST}:{MEMBER_PORT}; }}; }}"""
                        if garbles else "delete table ip lie"], check=True)

    def run(self):
        self.wave(born=200)
        stale = list(self.members.sockets)
        self.wave(born=50, ended=50)
        self.wave(ended=60)
        self.wave(born=60)
        claim(not self.alarms(), f"planned changes raised alarms: {self.alarms()[:3]}")
        claim(len(self.claim_none_lost()) == 110, "the log does not name the removed members")
        self.members.stop(1)
        wait_for("the failure of a listed member raises an alarm", self.alarms)
        self.lie([])
        if self.lab.cluster is not None:
            leader = self.lab.cluster.leader()
            leader.ctl("cluster", "transfer", self.lab.cluster.follower().name)
            wait_for("another controller leads", lambda: self.lab.cluster.leader() is not leader)
        self.wave(born=20, ended=20)
        self.lie(list(self.members.sockets)[::2])
        self.wave(born=20, ended=20)
        self.lie(stale)
        self.wave(born=20)
        self.fail(self.registry.stall)
        self.fail(self.garble)
        self.fail(self.registry.deny, self.registry.refusal)
        self.claim_none_lost()


def add_scenario(kind, controllers):
    def run(lab):
        lab.lab("in", "cli", "ip", "address", "add", f"{HOST}/24", "dev", "eth0")
        lab.lab("in", "cli", "ip", "route", "add", "local", NETWORK, "dev", "lo")
        for number in range(1, controllers + 1):
            lab.lab("in", f"c{number}", "ip", "route", "add", NETWORK, "via", HOST)
        with lab.in_network("cli"), kind(lab.dir, HOST) as registry, contextlib.closing(Members()) as members:
            waves = Waves(lab, registry, members)
            waves.configure()
            if controllers > 1:
                lab.cluster.form()
            else:
                lab.start()
            wait_for("n1 holds the address", lambda: lab.is_settled("n1"), 40)
            lab.restart_sampler()
            waves.run()
            claim_kept(lab.watched()[1], "the address did not stay on n1")
    run.__name__ = f"discovery_survives_lies_of_{kind.__name__.lower()}"
    scenario(tier="slow", settle=False, patient=True, seconds=70, controllers=controllers,
             needs=("nft", *kind.needs))(run)


add_scenario(File, 3)
add_scenario(Bind, 1)
add_scenario(Consul, 1)
add_scenario(Kubernetes, 1)

"""Three machines without fence devices, each with a database server and a controller, and their faults."""
import contextlib
import os
import signal
import subprocess

from lab import wait_for
from replicated import NODES, PATIENCE


class Machines:
    """Subclasses add the software that manages the database."""

    def __init__(self, server):
        self.server, self.lab = server, server.lab

    def kill_controller(self, n):
        raise NotImplementedError

    def start_software(self, n):
        raise NotImplementedError

    def signal_all(self, n, number):
        """Returns the processes of the machine."""
        pids = set(map(int, subprocess.check_output(["ip", "netns", "pids", self.lab.ns(f"n{n}")]).split()))
        pids -= {tool.process.pid for _, tool in self.lab.samplers()}  # They only visit its network.
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return pids

    def pause(self, n):
        """Its kernel and its clock go on."""
        earlier = set()
        while (stopped := self.signal_all(n, signal.SIGSTOP)) - earlier:
            earlier = stopped

    def resume(self, n):
        self.signal_all(n, signal.SIGCONT)

    def power_off(self, n):
        """The cable is cut before the processes end, because a machine without power resets no connections."""
        self.pause(n)
        self.lab.lab("cut", n)
        self.signal_all(n, signal.SIGKILL)
        self.lab.lab("power", n, "off")
        self.kill_controller(n)

    def boot(self, n):
        self.lab.lab("heal", n)
        self.lab.lab("power", n, "on")
        self.start_software(n)

    def configure_switch(self, rules):
        subprocess.run(["ip", "netns", "exec", self.lab.ns("sw"), "nft", "-f", "-"], input=rules, text=True, check=True)

    def partition(self, n, spares_database=False):
        """Clients still reach all machines. The rules are in the switch, so that they outlast a boot."""
        def chain(sender):
            receivers = ", ".join(f"10.77.0.1{m}" for m in NODES if n in (m, sender) and m != sender)
            return (f"chain n{sender} {{ type filter hook ingress device n{sender} priority 0; {spared} "
                    f"ip daddr {{ {receivers} }} drop; }};")
        spared = f"tcp sport {self.server.port} accept; tcp dport {self.server.port} accept;" * spares_database
        self.configure_switch(f"table netdev partition {{ {' '.join(map(chain, NODES))} }}")

    def end_partition(self):
        self.configure_switch("delete table netdev partition")


class EphorMachines(Machines):
    def __init__(self, server):
        super().__init__(server)
        self.controllers = dict(zip(NODES, self.lab.cluster.all))
        for n, controller in self.controllers.items():
            controller.move_to_node(n)
        self.lab.cluster.form()

    def kill_controller(self, n):
        self.controllers[n].kill()

    def start_controller(self, n):
        self.controllers[n].start()

    def start_software(self, n):
        """The server starts with its machine, as on Debian."""
        self.start_controller(n)
        self.lab.lab("on", n, "/run/node/server", "start", check=False)

    def kill_node_program(self, n):
        """Kills every process of ephor-node, whatever name it has taken."""
        self.lab.lab("on", n, "sh", "-c", "kill -KILL $(find /proc/[0-9]*/exe -lname '*/ephor-node' | cut -d/ -f3)",
                     check=False)

    def watch_from(self, n):
        self.lab.socket = os.path.join(self.controllers[n].home, "ctl.sock")

    def lead_from(self, n):
        def leads():
            if not self.controllers[n].leads():
                self.lab.cluster.leader().ctl("cluster", "transfer", f"c{n}", check=False)
            return self.controllers[n].leads()
        wait_for(f"c{n} leads", leads, PATIENCE, 0.3)

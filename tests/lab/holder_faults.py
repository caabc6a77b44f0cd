"""What can happen to the holder of an address that a router or a load balancer leads to."""
import contextlib
import os
import signal
import subprocess
import sys

from lab import HERE, Tool, claim, no_lapse
from operate import drill, summary
from scenario import HASTY

SETTINGS = HASTY + " flaps_max = 0;"


@contextlib.contextmanager
def cut_off(lab, n):
    """Only the controller loses the node. Clients, routers and balancers still reach it."""
    lab.lab("on", n, "ip", "route", "add", "blackhole", "10.77.0.1")
    yield
    lab.lab("on", n, "ip", "route", "del", "blackhole", "10.77.0.1")


@contextlib.contextmanager
def paused(lab, n):
    """All processes of the node stop, and its kernel goes on."""
    def send(number):
        for pid in subprocess.check_output(["ip", "netns", "pids", lab.ns(f"n{n}")]).split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), number)
    send(signal.SIGSTOP)
    yield
    send(signal.SIGCONT)


@contextlib.contextmanager
def killed(lab, n):
    """The node closes no connection, and does not come back."""
    lab.lab("drop", n, "out")
    lab.lab("power", n, "off")
    yield


@contextlib.contextmanager
def one_move(lab, n, *hosts):
    """Once the other node has answered a client, node n answers none, not even over an old connection."""
    lab.tools["sticky"] = Tool(["ip", "netns", "exec", lab.ns("cli"), sys.executable,
                                os.path.join(HERE, "sticky_client.py"), *hosts])
    yield
    turns = lab.tools.pop("sticky").end()[1]["turns"]
    claim(len(turns) <= 2, f"clients reached two nodes: {turns[:10]}")
    no_lapse(turns == [f"n{n}", f"n{3 - n}"], f"clients reached {turns}")


def drilled(lab, mechanism, *args):
    """Runs a drill among the clients, and returns its summary."""
    process = drill(lab, *args)
    text = process.communicate(timeout=90)[0]
    claim(process.returncode == 0 and summary(text)["mechanism"] == mechanism, text)
    return summary(text)

"""The steps of the system test that concern its group."""
import time
from collections.abc import Iterator

import group
from machines import Machine
from steps import Fault, Operator, step


def find_holder(op: Operator) -> Machine:
    machines: list[Machine] = op.site.machines
    return next(machine for machine in machines if machine.name == op.site.books.holder())


def expect_running(op: Operator, machine: Machine, services: tuple[str, ...]) -> None:
    op.judge.eventually("LIVENESS", lambda: (found := group.list_running(machine)) != services and
                        f"{machine.name} runs {found} instead of {services}")


@step(2, needs_all_machines=True)
def group_crash(op: Operator) -> None:
    """The middle service is restarted where it is, and so is the one above it."""
    def read_process() -> str:
        return str(machine.run("systemctl", "show", "--value", "--property=MainPID", "group-books")).strip()
    machine = find_holder(op)
    before = read_process()
    with op.excused([machine], ("books",), may_fence=False):
        op.run(machine, "systemctl", "kill", "--signal=KILL", "group-index")
        op.judge.eventually("ORDERED", lambda: read_process() == before and "books was not restarted")


@step(2, needs_all_machines=True)
def group_stop(op: Operator) -> None:
    """A stop on request pages no one, and outlasts a restart of a controller."""
    machine, begin = find_holder(op), time.monotonic()
    with op.excused([machine], ("books",), may_fence=False):
        op.ctl("stop", "index", "--yes")
        with op.restarting(machine):
            op.run(machine, "systemctl", "restart", "ephor")
        expect_running(op, machine, ("files",))
        op.ctl("start", "index")
        expect_running(op, machine, group.SERVICES)
    for message in op.site.outside.received("pager", begin):
        if any(item["object"] in group.SERVICES and item["state"] == "critical" for item in message.items):
            op.judge.violate("TRUTHFUL", f"a stop on request has paged: {message.title}")


@step(2, needs_all_machines=True)
def group_start_fails(op: Operator) -> Iterator[Fault]:
    """The group is sent to a machine on which its middle service cannot start, and has to leave that as a whole."""
    origin = find_holder(op)
    target = op.random.choice([machine for machine in op.site.machines if machine is not origin])
    target.write("/srv/index-cannot-start", "")
    with op.excused(op.site.machines, ("books",), may_fence=False):
        op.refused("switchover", "files", "--to", target.name, "--yes")
        expect_running(op, target, ())
    target.run("sh", "-c", "rm /srv/index-cannot-start; systemctl reset-failed")
    yield Fault(target)

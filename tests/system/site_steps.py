"""The steps for three machines that are each a site. No seed draws them: they follow its plan."""
from lab import claim, stays
from installation import SITE_LEASE_S, SITES
from machines import ip
from steps import Fault, step

PLAN = ["sites", "link", "repair:link", "site-drain", "repair:site-drain"]


def named(op, name):
    return next(machine for machine in op.site.machines if machine.name == name)


def expect_leader(op, name):
    def complaint():
        leader = (op.judge.status([named(op, name)]) or {"cluster": {"leader": None}})["cluster"]["leader"]
        return leader != name and f"{leader} leads instead of {name}"
    op.judge.eventually("LIVENESS", complaint)


@step(0, needs_all_machines=True)
def sites(op):
    """The running cluster is divided into sites."""
    claim(not op.site.is_pair, "sites need three machines")
    op.site.has_sites = True
    op.site.write_configuration(op.site.machines)
    op.ctl("config", "apply", "--yes")


@step(0, needs_all_machines=True)
def link(op):
    """The leader has followed most services, and loses its link to another site. No client may notice."""
    def isolate(word):
        ip(None, *(f"link set {machine.port} type bridge_slave isolated {word}" for machine in (near, far)))
    near = named(op, op.site.books.holder())  # Its group has three services.
    if op.site.web.holder() != near.name:
        with op.excused(op.site.machines, ("web",)):
            op.ctl("switchover", "web", "--to", near.name, "--yes")
        op.judge.settle()
    far, third = op.random.sample([machine for machine in op.site.machines if machine is not near], 2)
    expect_leader(op, near.name)
    op.note(f"the link between {near.name} and {far.name} fails")
    isolate("on")
    expect_leader(op, third.name)
    stays("web stays", lambda: op.site.web.holder() == near.name, SITE_LEASE_S)
    yield Fault(cut_links=1)
    isolate("off")


@step(0, needs_all_machines=True)
def site_drain(op):
    machine = named(op, op.site.web.holder())
    site = SITES[op.site.machines.index(machine)]
    with op.excused([machine], may_fence=False):
        op.ctl("drain", "--site", site, "--yes")
    op.judge.eventually("LIVENESS", lambda: op.site.web.holder() == machine.name and f"web is still in the {site}")
    yield Fault(machine)
    with op.excused(op.site.machines, may_fence=False):
        op.ctl("drain", "--site", site, "--off", "--yes")
    op.judge.eventually("LIVENESS", lambda: op.site.web.holder() != machine.name and f"web is not back in the {site}")

"""The list of scenarios. Each gets a lab in which the service is steady on n1, unless it asks for
less; a good end also needs that ephord ends cleanly on SIGTERM, that no sanitizer complained, and
that the address never was on two nodes."""

import os

from lab import Skipped

SCENARIOS = []
# "./quickstart test deep" runs the quick scenarios as shipped, and with sanitizers the sanitized ones, which cover
# each process, each kind of input from outside and each kind of action. "test all" also runs the slow ones.
TIERS = ("quick", "sanitized", "slow")

# Settings that stand in the way of many failovers in a short time.
HASTY = 'hold_down = "0s"; moves_max = 8; moves_window = "1s"; restart_window = "1s";'


# Nodes that are busy for a moment are not given up.
PATIENT = ('interface = "eth0";', 'interface = "eth0"; lease = "6s";')
# Addresses expire without a leader, although the nodes have ephor-node.
NO_PROMISES = ('address = "10.77.0.100";', 'address = "10.77.0.100"; promises = false;')


class Scenario:
    """One promise, shown."""

    def __init__(self, function, settings, edits, settle, seconds, controllers, program, nodes, patient, needs, tier,
                 alone, release, shell):
        if tier not in TIERS:
            raise ValueError(f"{function.__name__}: tier '{tier}' is not one of {', '.join(TIERS)}")
        self.tier = tier
        self.alone = alone
        self.release = release
        self.function = function
        self.name = function.__name__
        self.settings = settings
        self.edits = edits
        self.settle = settle
        self.seconds = seconds
        self.controllers = controllers
        self.program = f"releases/{release}/ephord" if release else program
        self.nodes = nodes
        self.patient = controllers > 1 if patient is None else patient
        self.needs = needs
        self.shell = shell

    def run(self, lab):
        if self.program:
            lab.env["EPHORD"] = os.path.join(lab.build, self.program)
            if not os.path.exists(lab.env["EPHORD"]):
                raise Skipped(f"there is no {self.program}: run make check-upgrade")
        for n in self.shell:
            lab.use_shell(n)
        if self.settings:
            lab.edit_all(('vips = [ "web" ];', f'vips = [ "web" ]; {self.settings}'))
        lab.edit_all(*self.edits, *([PATIENT] if self.patient else []))
        if self.controllers > 1 and self.settle:
            lab.cluster.form()
            lab.cluster.service_is("n1")
            lab.cluster.all_show_service_on("n1")
        elif self.settle:
            lab.start()
            lab.settled()
        self.function(lab)


def scenario(settings="", edits=(), settle=True, seconds=10, controllers=1, program="", nodes=2,
             patient=None, needs=(), tier="quick", alone=False, release="", shell=()):
    """settings: added to the service. edits: other changes of the configuration. settle=False: the
    scenario starts ephord itself. seconds: about how long it takes, to plan by. controllers: how
    many form a cluster (lab.cluster) before it begins. program: in place of ephord. nodes: 2 or 3, of which
    the configuration knows the third only by an edit. patient: with long leases, where these are not
    the point; by default with several controllers, which are a lot for one machine. needs: programs
    without which it is skipped; see needs.py. tier: one of TIERS. alone: it loads the whole machine, or measures
    what other labs would disturb. release: the commit whose ephord it begins with; release.sh builds that.
    shell: the nodes that lack ephor-node, so that the shell script holds their addresses."""
    def add(function):
        SCENARIOS.append(Scenario(function, settings, edits, settle, seconds, controllers,
                                  program, nodes, patient, needs, tier, alone, release, shell))
        return function
    return add

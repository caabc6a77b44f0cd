"""The failure analysis with a running cluster: what it predicts before a policy is applied, and that it comes true."""
# mypy: allow-untyped-decorators
import json
import os
from typing import Any

from lab import Lab, claim, stays, wait_for
from recovery import RESTART, START_STOP, THREE
from rolling import start_on
from scenario import scenario

Edit = tuple[str, str]
WITHOUT_N3 = (', { node = "n3"; priority = 20; }', "")
LAST = '"restart" ];\n    };\n'  # of the configuration


def add_service(name: str, nodes: str, settings: str = "") -> Edit:
    members = ", ".join(f'{{ node = "n{n}"; priority = {90 - i}; }}' for i, n in enumerate(nodes))
    return LAST, f'{LAST}    {name} : {{ members = ( {members} ); checks = [ "http" ]; {settings} }};\n'


def findings_of(lab: Lab, *command: str) -> list[dict[str, Any]]:
    answer = json.loads(lab.ctl("--json", "config", *command, check=False).stdout)
    claim("failures" in answer, f"{answer}")
    report = answer["failures"]
    claim(report["start"] == "current" and report["complete"], f"{report}")
    return [finding for finding in report["findings"] if "web" in finding["services"]]


def is_reported_before_apply(lab: Lab, setting: str, failures: int, *edits: Edit) -> None:
    """As new by diff, and by apply before it asks. The file is restored afterwards."""
    with open(lab.path("ephor.conf"), encoding="utf-8") as file:
        original = file.read()
    policy = json.loads(lab.ctl("--json", "config", "history").stdout)["number"]
    lab.edit(*edits)
    new = {(f["setting"], f["failures"]) for f in findings_of(lab, "diff") if f["new"]}
    claim((setting, failures) in new, f"{setting} is not among the new findings {new}")
    asked = lab.ctl("config", "apply", check=False)
    claim(asked.returncode == 1 and f"because  {setting}: " in asked.stderr and "NEW down" in asked.stderr,
          f"apply does not report {setting}: {asked.stderr}")
    claim("because" not in asked.stdout, f"the report is among the changes: {asked.stdout}")
    claim(json.loads(lab.ctl("--json", "config", "history").stdout)["number"] == policy, "it was applied")
    with open(lab.path("ephor.conf"), "w", encoding="utf-8") as file:
        file.write(original)


def plant_in_the_policy(lab: Lab) -> None:
    is_reported_before_apply(lab, "services.*.moves_max", 2, (RESTART, RESTART + " moves_max = 1;"))
    is_reported_before_apply(lab, "services.*.requires", 1, add_service("db", "3"),
                             (RESTART, f'requires = [ "db" ]; run = "active"; fencing = "none"; {START_STOP}'))
    is_reported_before_apply(lab, "nodes.*.capacity", 1, add_service("db", "23"), WITHOUT_N3,
                             ('"10.77.0.12";', '"10.77.0.12"; capacity = 1;'))
    once = (RESTART, f'run = "active"; {START_STOP}')
    is_reported_before_apply(lab, "nodes.*.fence", 1, once)
    is_reported_before_apply(lab, "recovery.fences_max", 1, once,
                             ('"10.77.0.11";', '"10.77.0.11"; fence = [ "pdu" ];'),
                             ("services : {", 'fences : { pdu : { agent = "/bin/true"; }; };\n'
                                              "recovery : { fences_max = 0; };\nservices : {"))


def plant_in_the_state(lab: Lab) -> None:
    """n2 cannot take over, which does no harm until a policy removes n3."""
    lab.ctl("maintenance", "n2", "--yes")
    is_reported_before_apply(lab, "maintenance", 1, WITHOUT_N3)
    lab.ctl("maintenance", "n2", "--off")
    lab.lab("on", 2, "sh", "-c", "echo disk swap >/run/ephor/freeze")
    lab.in_journal("freeze n2: frozen")
    is_reported_before_apply(lab, "freeze", 1, WITHOUT_N3)
    lab.lab("on", 2, "rm", "/run/ephor/freeze")
    lab.in_journal("freeze n2: no longer frozen")
    lab.edit((RESTART, f'promote = [ "/run/node/promote" ]; {RESTART}'))
    for n in (1, 3):
        os.symlink("/bin/true", lab.path(f"n{n}", "promote"))
    lab.ctl("config", "apply", "--yes", "--no-failures")
    lab.in_journal("ready web on n2: not ready")
    is_reported_before_apply(lab, "readiness", 1, WITHOUT_N3)


@scenario(tier="slow", edits=THREE, nodes=3, patient=True, seconds=20)
def planted_problems_are_reported_before_they_are_applied(lab: Lab) -> None:
    wait_for("all members are well", lab.all_ok)
    harmful = {f["setting"] for f in findings_of(lab, "check", "--failures", lab.path("ephor.conf"))
               if not f["unavoidable"]}
    claim(harmful == {"controllers"}, f"a single controller is the only weakness, but it reports {harmful}")
    plant_in_the_policy(lab)
    plant_in_the_state(lab)

    lab.edit(WITHOUT_N3)
    applied = json.loads(lab.ctl("--json", "config", "apply", "--yes").stdout)
    claim(any(f["setting"] == "readiness" for f in applied["failures"]["findings"]), f"{applied}")
    lab.lab("cut", 1)
    lab.in_journal("service web: n2 did not take over", 30)
    stays("the service is down, as predicted", lambda: not lab.has_address(2), 1)


@scenario(tier="slow", controllers=2, settle=False, seconds=15)
def a_controller_fails_with_the_node_that_has_its_address(lab: Any) -> None:
    """By simulate, the failure analysis and the page, and then in fact."""
    cluster = lab.cluster
    for n, controller in enumerate(cluster.all, 1):
        controller.move_to_node(n)
    cluster.form()
    cluster.service_is("n1")
    cluster["c2"].catch_up()
    for node, is_down in (("n1", True), ("n2", False)):
        said = cluster["c2"].ctl("simulate", "--down", node).stdout
        claim(f"controller c{node[1]}: fails with its node" in said and
              ("critical and have no active member (no quorum is left" in said) == is_down, said)
        claim(("Stays down: no quorum is left" in lab.page(f"/forecast/nodes/{node}")[1]) == is_down,
              f"the page of {node}")
    findings = findings_of(lab, "check", "--failures", lab.path("ephor.conf"))
    claim(any(f["setting"] == "controllers" and "node n1 fails" in json.dumps(f) for f in findings), f"{findings}")
    cluster["c2"].kill()
    lab.lab("power", 2, "off")
    cluster["c1"].in_log("there is no leader: extending leases")
    stays("the address stays, as predicted", lambda: lab.has_address(1), 8)


@scenario(tier="slow", controllers=2, settle=False, seconds=10)
def a_single_controller_is_recognised_by_the_boot_id_of_its_node(lab: Any) -> None:
    controller = lab.cluster["c1"]
    start_on(controller, 2)
    lab.cluster.service_is("n1")
    wait_for("all members are well", lab.all_ok)
    states = {node: [(s["state"], s["active"]) for s in controller.json("simulate", "--down", node)["services"]]
              for node in ("n1", "n2")}
    claim(states == {"n1": [("warning", "n2")], "n2": [("critical", None)]}, f"{states}")

"""What people bring along from Keepalived, as doc/from-keepalived.md says it."""
# mypy: allow-untyped-decorators
from lab import Lab
from scenario import HASTY, scenario

SCRIPT = 'script : { command = [ "/bin/sh", "-c", "test ! -e /run/unwell" ]; via = "ssh"; ' \
         'exit_status = "script"; interval = "1s"; };'
LINK = 'link : { command = [ "/bin/grep", "-q", "1", "/sys/class/net/front0/carrier" ]; via = "ssh"; ' \
       'exit_status = "script"; interval = "1s"; };'


def with_check(name: str, text: str) -> list[tuple[str, str]]:
    return [("checks : {\n", f"checks : {{\n    {text}\n"), ('checks = [ "http" ]', f'checks = [ "http", "{name}" ]')]


@scenario(settings=HASTY, edits=with_check("script", SCRIPT), seconds=30)
def a_vrrp_script_that_ends_with_1_is_a_failure(lab: Lab) -> None:
    lab.lab("on", 1, "touch", "/run/unwell")
    lab.in_journal("decision web: move from n1 to n2: check script is critical on n1: exit status 1", 40)
    lab.client_reaches("n2")


@scenario(settings=HASTY, edits=with_check("link", LINK), settle=False, seconds=30)
def a_service_leaves_a_node_whose_cable_is_unplugged(lab: Lab) -> None:
    """SSH goes another way, so that the node is well."""
    for n in (1, 2):
        lab.lab("on", n, "ip", "link", "add", "front0", "type", "veth", "peer", "name", "front1")
        for name in ("front0", "front1"):
            lab.lab("on", n, "ip", "link", "set", name, "up")
    lab.start()
    lab.settled()
    lab.lab("on", 1, "ip", "link", "set", "front1", "down")
    lab.in_journal("decision web: move from n1 to n2: check link is critical on n1: exit status 1", 40)
    lab.client_reaches("n2")

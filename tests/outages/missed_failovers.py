"""Outages in which the failover did not happen, or chose the wrong node."""
# mypy: allow-untyped-decorators
import os

from evidence import NO_RESTART, count_moves, edit_nginx, predicted_causes, write_file
from lab import Lab, claim, stays, wait_for
from recovery import THREE
from scenario import scenario

BACKUP = ('services : {\n', '''services : {
    backup : { members = ( { node = "n2"; priority = 90; }, { node = "n3"; priority = 80; } );
                checks = [ "http" ]; vips = [ "backup" ]; apart = [ "web" ]; };
''')
BACKUP_VIP = ("vips : {\n", 'vips : {\n    backup : { address = "10.77.0.101"; interface = "eth0"; };\n')


def active_nodes(lab: Lab) -> dict[str, str]:
    return {s["name"]: s["active"] for s in lab.status()["services"] if s["phase"] == "steady"}


@scenario(tier="slow", nodes=3, edits=[THREE[0], BACKUP, BACKUP_VIP], patient=True, settle=False, seconds=30)
def gocardless_2017_three_settings_block_the_promotion(lab: Lab) -> None:
    """A backup address sits on the only standby, must be apart from the primary, and has no reason to leave.
    Ephor is blocked as well, but reports that beforehand and names the obstacle when it happens."""
    lab.start()
    wait_for("both are placed", lambda: active_nodes(lab) == {"web": "n1", "backup": "n2"}, 40)
    claim("services.*.apart" in predicted_causes(lab), f"the analysis reports {predicted_causes(lab)}")
    lab.lab("power", 1, "off")
    lab.in_journal("hold web: .*apart from backup, which is active on n2", 30)
    stays("it stays down", lambda: not lab.has_address(2), 3)
    lab.ctl("failover", "backup", "--yes")
    lab.client_reaches("n2", 40)


@scenario(tier="slow", edits=[NO_RESTART], patient=True, seconds=35)
def github_2009_standbys_are_left_out_of_service(lab: Lab) -> None:
    """The analysis reports maintenance that was forgotten, and it ends by itself."""
    claim("maintenance" not in predicted_causes(lab), "it reports maintenance before there is any")
    lab.ctl("maintenance", "n2", "--yes")
    claim("maintenance" in predicted_causes(lab), f"the analysis reports {predicted_causes(lab)}")
    lab.lab("break-service", 1)
    lab.in_journal("hold web: .*n2 is in maintenance")
    lab.ctl("maintenance", "n2", "--for", "3s", "--yes")
    lab.client_reaches("n2", 30)


@scenario(tier="slow", edits=[NO_RESTART], patient=True, settle=False, seconds=25)
def github_2023_a_primary_loses_its_disk_and_still_answers(lab: Lab) -> None:
    """Ephor notices only what a check exercises."""
    for n in (1, 2):
        write_file(lab.path(f"n{n}", "data"), "rows\n")
        edit_nginx(lab, n, "location /data { root /run/node; }")
    lab.start()
    lab.settled()
    os.unlink(lab.path("n1", "data"))
    stays("a check that needs no disk sees nothing", lambda: lab.is_settled("n1") and lab.all_ok(), 6)
    lab.edit(("http://$ADDRESS$/", "http://$ADDRESS$/data"))
    lab.ctl("config", "apply", "--yes")
    lab.client_reaches("n2", 30)
    claim(count_moves(lab.journal()) == 1, "it moved more than once")

"""Nodes and agents as they behave: real login shells, a strict sshd, and what Pacemaker gives its agents."""
# mypy: allow-untyped-decorators
import os

import cutover
import gate
from cutover import sh
from lab import Lab, claim, wait_for
from scenario import HASTY, scenario

RECORDER = """#!/bin/sh
[ $1 != meta-data ] || exec echo '<resource-agent name="Recorder"><version>1.1</version><parameters/></resource-agent>'
env >/run/node/record.new; mv /run/node/record.new /run/node/record.$1.${OCF_RESKEY_CRM_meta_interval:-0}
case $1 in start) touch /run/recorder ;; stop) rm -f /run/recorder ;; monitor) [ -e /run/recorder ] || exit 7 ;; esac
"""
FENCE = """#!/bin/sh
input=$(cat)
case $input in *action=metadata*) exec echo '<resource-agent name="fence_dummy"><parameters>
<parameter name="plug"/></parameters><actions><action name="off"/><action name="status"/></actions></resource-agent>' ;;
*action=off*) printf '%s\\nPCMK_service=%s\\n' "$input" "$PCMK_service" >RECORD ;;
*action=status*) [ ! -s RECORD ] || exit 2 ;;
esac
"""
# Pacemaker's tools are not there, so an agent must not conclude from these that they are.
OF_PACEMAKER = {"OCF_RESKEY_crm_feature_set", "OCF_RESKEY_CRM_meta_on_node_uuid"}


def set_login_shell(lab: Lab, n: int, shell: str) -> None:
    sh(lab, n, f"text=$(sed '/^root:/s|[^:]*$|{shell}|' /etc/passwd); echo \"$text\" >/etc/passwd")


@scenario(settings=HASTY, settle=False, shell=(1, 2), needs=("fish", "tcsh", "busybox"), tier="slow", seconds=25)
def nodes_may_have_any_login_shell(lab: Lab) -> None:
    sh(lab, 1, "ln -s $(command -v busybox) /run/node/ash")
    set_login_shell(lab, 2, "/usr/bin/tcsh")
    for shell in "/usr/bin/fish", "/run/node/ash":
        set_login_shell(lab, 1, shell)
        lab.start()
        lab.settled()
        for n in 2, 1:
            lab.ctl("switchover", "web", "--to", f"n{n}", "--yes")
            lab.client_reaches(f"n{n}")
            sh(lab, n, "/run/node/nginx-ctl stop")
            lab.settled(f"n{n}")
        lab.stop()


def read_record(lab: Lab, name: str, node: str = "n1") -> dict[str, str]:
    path = lab.path(node, f"record.{name}")
    wait_for(f"the agent records {name}", lambda: os.path.exists(path) and os.path.getsize(path) > 0)
    with open(path, encoding="utf-8") as file:
        record = dict(line.rstrip("\n").split("=", 1) for line in file if "=" in line)
    os.unlink(path)
    return record


def read_agent(lab: Lab) -> set[tuple[str, str, str]]:
    return {(action, name, value) for action, node in (("monitor.0", "n2"), ("start.0", "n1"), ("monitor.2000", "n1"))
            for name, value in read_record(lab, action, node).items()
            if name.startswith("OCF_") and name not in OF_PACEMAKER}


AGENT = [('restart = [ "/run/node/nginx-ctl", "restart" ];', '''};
    rec : { members = ( { node = "n1"; priority = 200; }, { node = "n2"; } ); checks = [ "agent" ];
            agent : { command = [ "ocf:pacemaker:Recorder", "k=a b" ]; timeout = "20s"; };'''),
         ("checks : {\n", 'checks : {\n agent : { type = "agent"; interval = "2s"; timeout = "20s"; };\n')]


@scenario(edits=AGENT, settle=False, patient=True, needs=("pacemakerd", "cibadmin"), tier="slow", seconds=60)
def agents_get_what_pacemaker_gives_them(lab: Lab) -> None:
    for n in 1, 2:
        gate.write(lab, n, "Recorder", RECORDER, 0o755)
        gate.write(lab, n, "fence_dummy", FENCE.replace("RECORD", "/run/node/record.off"), 0o755)
        cutover.install_pacemaker(lab, n)
        sh(lab, n, "cd /usr/lib/ocf/resource.d; mount -t tmpfs none pacemaker; cp /run/node/Recorder pacemaker; "
           "mount --bind /run/node/fence_dummy /usr/sbin/fence_legacy")
    cutover.start_pacemaker(lab)
    cutover.set_property(lab, "stonith-enabled", "false")
    sh(lab, 1, """cibadmin -C -o resources -X '<primitive id="rec" class="ocf" provider="pacemaker" type="Recorder">
        <instance_attributes id="a"><nvpair id="k" name="k" value="a b"/></instance_attributes>
        <operations><op id="m" name="monitor" interval="2s" timeout="20s"/>
        <op id="s" name="start" interval="0" timeout="20s"/></operations></primitive>'""")
    theirs = read_agent(lab)
    sh(lab, 1, "stonith_admin -R device -a fence_legacy -o ip=192.0.2.1 -o pcmk_host_list=n3; stonith_admin -F n3")
    their_fence = read_record(lab, "off")
    for program in "pacemakerd", "corosync":
        for n in 1, 2:
            cutover.stop(lab, n, program)
    for n in 1, 2:
        sh(lab, n, "rm -f /run/recorder /run/node/record.*")

    record = lab.path("n1", "record.off")
    gate.write(lab, 1, "record.off", "", 0o666)
    gate.write(lab, 1, "fence_own", FENCE.replace("RECORD", record), 0o755)
    lab.edit(("nodes : {\n", f'fences : {{ device : {{ agent = "{lab.path("n1", "fence_own")}"; '
              'options = [ "ip=192.0.2.1" ]; }; };\n'
              'nodes : {\n n3 : { address = "10.77.0.13"; fence = [ "device" ]; };\n'))
    lab.start()
    ours = read_agent(lab)
    lab.ctl("fence", "n3", "--yes")
    our_fence = read_record(lab, "off")
    claim(theirs <= ours, f"the resource agent lacks {sorted(theirs - ours)}")
    claim(their_fence.items() <= our_fence.items(), f"Pacemaker gives {their_fence}, and Ephor {our_fence}")

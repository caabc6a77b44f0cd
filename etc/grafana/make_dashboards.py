#!/usr/bin/env python3
"""Writes the dashboards: make_dashboards.py FOLDER. What is wrong comes first in each.

The files in dashboards/ are what this writes; change them here."""
import json
import os
import sys

sys.dont_write_bytecode = True
from panels import (  # noqa: E402
    BELIEVED, CRITICAL, MOST, NO_PROBLEM, NO_TROUBLE, OK, PLAIN, STATES, UNKNOWN, WARNING, Dashboard, agreed,
    count, ever, graph, highest, link_to, node_code, of, stat, steps, table, timeline, variable, words)

OVERVIEW, SERVICE, NODE, CONTROLLERS, CHECKS = (
    f"ephor-{name}" for name in ("overview", "service", "node", "controllers", "checks"))
TO_SERVICE = link_to(SERVICE, "This service", service="${__field.labels.service}")
TO_NODE = link_to(NODE, "This node", node="${__field.labels.node}")
HERE_OR_NOT = words((0, "standby", PLAIN), (1, "serves", OK))
YES_NO = words((0, "no", CRITICAL), (1, "yes", OK))
RESULT_COLORS = {"ok": OK, "warning": WARNING, "critical": CRITICAL, "unknown": UNKNOWN, "failed": CRITICAL}
RATE = "[$__rate_interval]"
ACTIVE = 'role="active"'


def moves(labels="", window="$__range"):
    """Each controller counts since its start, so the highest count is right."""
    return f"max by (service, result) (increase({of('ephor_failovers_total', labels)}[{window}]))"


def has_leader():
    return stat("Leader", "Without a leader there is no automatic failover.",
                f"max({of('ephor_raft_has_leader')}) or vector(0)", colors=steps(CRITICAL, (1, OK)),
                mappings=words((0, "none", CRITICAL), (1, "yes", OK)))


def missing_controllers():
    return stat("Controllers missing", "Controllers that are down or disconnected.",
                count(f"{agreed('controller', 'ephor_controller_there')} == 0"), colors=NO_TROUBLE)


# ---------------------------------------------------------------- overview

def overview():
    board = Dashboard(OVERVIEW, "Ephor: overview", "Present problems and recent events.")
    services = agreed("service", "ephor_service_state_code")
    unowned = f"sum by (vip) ({agreed('vip, node', 'ephor_vip_assigned')}) == 0"
    board.add(
        4, has_leader(), missing_controllers(),
        stat("Services down", "Critical by decision of the quorum.", count(f"{services} == 2"),
             colors=NO_PROBLEM),
        stat("Services with a warning", "Includes services of unknown state.",
             count(f"{services} % 2 == 1"), colors=NO_TROUBLE),
        stat("Addresses unowned", "Virtual IPs that no node holds.", count(unowned), colors=NO_PROBLEM),
        stat("Nodes down", "Critical by decision of the quorum.",
             count(f"{node_code()} == 2"),
             colors=NO_TROUBLE),
        stat("Checks without results", "No controller that runs them has a new result.",
             count(f"min by (check) ({of('ephor_check_stale')}) == 1"), colors=NO_TROUBLE),
        stat("Paused", "While Ephor is paused, there is no automatic failover.",
             f"max({agreed('cluster', 'ephor_paused')}) or vector(0)",
             mappings=words((0, "no", OK), (1, "paused", WARNING))))
    board.add(
        8,
        table("What is wrong", "The cause, as far as it is known; 'ephorctl why' has the details.",
              f"{agreed('object, kind', 'ephor_diagnosis')} == 1", {"object": "What", "kind": "Diagnosis"}),
        table("Alerts", "Alerts of ephor.rules.yml, if Prometheus has loaded these rules.",
              'ALERTS{alertname=~"Ephor.+", alertstate="firing", cluster="$cluster"}',
              {"severity": "Severity", "alertname": "Alert", "service": "Service", "node": "Node",
               "instance": "Controller"}))
    board.add(10, timeline(
        "Services that were not ok",
        f"Services that were not ok at some time in this range, at most {MOST}. Empty if all were ok.",
        f"{services} {ever('service', 'ephor_service_state_code')}", "{{service}}", url=TO_SERVICE))
    board.add(
        8,
        graph("Moves", "Services that moved to another node, or failed to.",
              (f"sum by (result) ({moves(window='$__rate_interval')})", "{{result}}"), bars=True,
              stacked=True, colors=RESULT_COLORS),
        table("Last moves", "The last move of each service.",
              f"topk(15, max by (service) ({of('ephor_last_failover_timestamp_seconds')})) * 1000 > 0",
              {"service": "Service"}, value="Moved", unit="dateTimeFromNow",
              urls={"Service": link_to(SERVICE, "This service", service="${__value.text}")},
              nothing="No service has moved"))
    board.add(
        8,
        graph("Services by state", "The number of objects of each kind.",
              (f"sum by (state) ({agreed('service, state', 'ephor_service_state')})", "{{state}}"),
              stacked=True, colors=RESULT_COLORS),
        timeline("Nodes that were not ok", f"At some time in this range, at most {MOST}.",
                 f"""{node_code()} {ever("node", "ephor_node_state", 'state!="ok"')}""", "{{node}}",
                 url=TO_NODE))
    return board

# ---------------------------------------------------------------- one service, or some

def service():
    board = Dashboard(SERVICE, "Ephor: service", "The node and state of a service, and the actions taken.",
                      variable("service", "Service",
                               f"label_values({of('ephor_service_state_code')}, service)", multi=True))
    one = 'service=~"$service"'
    checks = 'check=~"$service/.+"'
    state = agreed("service", "ephor_service_state_code", one)
    stopped = agreed("service", "ephor_service_stopped", one)
    its_vips = f"""on (cluster, instance, vip) {of("ephor_check_info", f'{one}, vip!=""')}"""
    problems = agreed("object, kind", "ephor_diagnosis", 'object=~"$service( on .+|/.+)?"')
    board.row("$service", repeat="service")
    board.add(
        4,
        stat("State", "By decision of the quorum.", f"4 * {stopped} or {state}",
             mappings=[*STATES, *words((4, "stopped", PLAIN))]),
        stat("Serves on", "The node on which the service is active; for active/active services, all of them.",
             f"{agreed('node', 'ephor_member_role', f'{one}, {ACTIVE}')} == 1",
             legend="{{node}}", nothing="no node", colors=steps(OK)),
        stat("Nodes fit for it", "Including the active one. With one left, the next failure takes the service down.",
             f"sum({agreed('node', 'ephor_member_ready', one)})",
             colors=steps(CRITICAL, (1, WARNING), (2, OK))),
        stat("Available", "Share of this range in which it was not critical.",
             f"avg_over_time(({state} != bool 2)[$__range:$__interval])", unit="percentunit", decimals=3),
        stat("Moves", "In this range.", f"sum({moves(one)}) or vector(0)", decimals=0),
        stat("Last move", "The last move to another node, or the last failed attempt.",
             f"max({of('ephor_last_failover_timestamp_seconds', one)} > 0) * 1000", unit="dateTimeFromNow",
             nothing="never"))
    board.add(
        6,
        timeline("Where it serves", "Each node that has a member.",
                 agreed("node", "ephor_member_role", f"{one}, {ACTIVE}"), "{{node}}", HERE_OR_NOT, TO_NODE),
        timeline("Holders of its addresses", "The node that confirmed holding the address.",
                 f"max by (vip, node) ({of('ephor_vip_assigned')} and {its_vips} {BELIEVED}) == 1",
                 "{{vip}} on {{node}}", words((1, "held", OK))))
    board.add(8, timeline("Checks", "By decision of the quorum, for each member.",
                          agreed("check", "ephor_check_state_code", checks), "{{check}}"))
    board.add(
        8,
        graph("Duration of checks", "On the slowest controller.",
              (f"max by (check) ({of('ephor_check_duration_seconds', checks)})", "{{check}}"), unit="s"),
        table("Problems",
              "The cause, as far as it is known; 'ephorctl why' has the details.",
              f"{problems} == 1", {"object": "What", "kind": "Diagnosis"}))
    return board


# ---------------------------------------------------------------- one node, or some

def node():
    board = Dashboard(NODE, "Ephor: node", "The state of a node and its services.",
                      variable("node", "Node", f"label_values({of('ephor_node_reachable')}, node)",
                               multi=True))
    one = 'node=~"$node"'
    here = f"{one}, {ACTIVE}"
    active = agreed("service", "ephor_member_role", here)
    board.row("$node", repeat="node")
    board.add(
        4,
        stat("State", "By decision of the quorum.",
             node_code(one), mappings=STATES),
        stat("Can be worked on", "If it is unreachable, services there can neither be restarted nor stopped.",
             agreed("node", "ephor_node_reachable", one), mappings=YES_NO),
        stat("In maintenance", "During maintenance, services move away from it, and no new ones move to it.",
             f"""max({agreed("name", "ephor_maintenance", 'kind="node", name=~"$node"')}) or vector(0)""",
             mappings=words((0, "no", OK), (1, "yes", WARNING))),
        stat("Services here", "Services that are active on this node.", count(f"{active} == 1")),
        stat("Addresses here", "Virtual IPs that this node confirmed holding.",
             count(f"{agreed('vip', 'ephor_vip_assigned', one)} == 1")))
    board.add(8, timeline("Checks of the node", "By decision of the quorum.",
                          agreed("check", "ephor_check_state_code", 'check=~"node/$node/.+"'), "{{check}}"))
    board.add(
        10,
        timeline("Services that were active here", f"When each was active here; at most {MOST}.",
                 f"{active} {ever('service', 'ephor_member_role', here)}",
                 "{{service}}", HERE_OR_NOT, TO_SERVICE),
        graph("Response time", "Over the SSH session of each controller.",
              (of("ephor_node_channel_rtt_seconds", one), "{{instance}}"), unit="s"))
    board.add(
        8,
        graph("Shares", "Values of its checks in percent: packet loss, disks, ...",
              (highest("check, label", "ephor_perfdata_ratio", one), "{{check}} {{label}}"),
              unit="percentunit"),
        graph("Other figures", "Values of its checks without a unit: load, processes, ...",
              (highest("check, label", "ephor_perfdata_value", one), "{{check}} {{label}}")))
    return board


# ---------------------------------------------------------------- controllers

def controllers():
    board = Dashboard(CONTROLLERS, "Ephor: controllers", "The state of the controllers themselves.")
    # A witness runs no checks, so it is well if it is there. Earlier versions lack its metric.
    sees = (f"({agreed('controller', 'ephor_controller_there')} and "
            f"{agreed('controller', 'ephor_controller_witness')} == 1 or "
            f"{agreed('controller', 'ephor_controller_sees')})")
    board.add(
        4, has_leader(), missing_controllers(),
        stat("Cannot see", "Controllers whose opinions do not count at the moment.",
             count(f"{sees} == 0"), colors=NO_TROUBLE),
        stat("Cannot write", "Controllers that cannot write their log, usually because the disk is full.",
             count(f"{of('ephor_storage_ok')} == 0"), colors=NO_PROBLEM),
        stat("Other files", "Controllers whose configuration file differs from the active policy.",
             count(f"{agreed('controller', 'ephor_controller_file_differs')} == 1"), colors=NO_TROUBLE),
        stat("Certificates expire in", "The first one to expire. 'ephorctl cluster renew' creates a new one.",
             f"min({of('ephor_certificate_expiry_timestamp_seconds')}) - time()", unit="dtdurations",
             colors=steps(CRITICAL, (7 * 86400, WARNING), (30 * 86400, OK)), nothing="none"),
        stat("Observers", "Observers that are connected to a controller.",
             f"max({of('ephor_observers_linked')})"))
    board.add(
        6,
        timeline("Who leads", "As each controller reports itself. A change takes about a second and moves no service.",
                 of("ephor_raft_is_leader"), "{{instance}}", words((0, "follows", PLAIN), (1, "leads", OK))),
        timeline("Controllers that are up and can check", "By decision of the quorum.",
                 f"{agreed('controller', 'ephor_controller_there')} + {sees}", "{{controller}}",
                 words((0, "missing", CRITICAL), (1, "cannot see", WARNING), (2, "well", OK))))
    board.row("Checks")
    board.add(
        8,
        graph("Late starts", "Delay that 5 % of the checks exceed, on each controller.",
              (f"histogram_quantile(0.95, sum by (instance, le) "
               f"(rate({of('ephor_scheduler_lag_seconds_bucket')}{RATE})))", "{{instance}}"), unit="s"),
        graph("Checks a second", "By result.",
              (f"sum by (result) (rate({of('ephor_check_runs_total')}{RATE}))", "{{result}}"), stacked=True,
              colors=RESULT_COLORS),
        graph("Running and waiting", "If due checks are waiting, use more checkers.",
              (f"sum by (instance) ({of('ephor_checks_running')})", "{{instance}} running"),
              (f"sum by (instance) ({of('ephor_checks_queued')})", "{{instance}} waiting")))
    board.row("The replicated log")
    board.add(
        8,
        graph("Entries a second", "Entries for changed results, decisions and outcomes.",
              (f"max(deriv({of('ephor_raft_commit_index')}{RATE}))", "entries")),
        graph("Entries behind", "Entries that each controller has not received yet, as reported by the leader.",
              (f"max by (controller) ({of('ephor_controller_lag_entries')})", "{{controller}}")),
        graph("Leader changes", "If there are many, check the network between the controllers and their load.",
              (f"max(increase({of('ephor_raft_leader_changes_total')}{RATE}))", "changes"), bars=True))
    board.row("Processes")
    board.add(
        8,
        graph("Errors and warnings", "Lines in the log of each controller.",
              (f"sum by (instance, level) (increase({of('ephor_log_messages_total')}{RATE})) > 0",
               "{{instance}} {{level}}"), bars=True, stacked=True),
        graph("Restarted processes", "Empty if there were none.",
              (f"sum by (instance, role) (increase({of('ephor_process_restarts_total')}{RATE})) > 0",
               "{{instance}} {{role}}"), bars=True, stacked=True),
        graph("HTTP requests a second", "Page, API, metrics.",
              (f"sum by (handler) (rate({of('ephor_http_requests_total')}{RATE})) > 0", "{{handler}}")))
    board.add(
        8,
        graph("Memory", "The process that serves the status page and these metrics.",
              (of("process_resident_memory_bytes"), "{{instance}}"), unit="bytes"),
        graph("Processor", "The same process; 100 % is one core.",
              (f"rate({of('process_cpu_seconds_total')}{RATE})", "{{instance}}"), unit="percentunit"),
        table("Versions", "They should be equal except during an upgrade.", of("ephor_build_info"),
              {"instance": "Controller", "version": "Version"}))
    return board


# ---------------------------------------------------------------- checks and their figures

def checks():
    board = Dashboard(CHECKS, "Ephor: checks",
                      "Results, durations and performance data of checks.",
                      variable("check", "Check", f"label_values({of('ephor_check_info')}, name)", multi=True,
                               includeAll=True, allValue=".*",
                               current={"text": ["All"], "value": ["$__all"]}))
    one = 'check=~".+/$check"'
    board.add(10, timeline(
        "Checks that were not ok", f"Checks that were not ok at some time in this range, at most {MOST}.",
        f"{agreed('check', 'ephor_check_state_code', one)} {ever('check', 'ephor_check_state_code', one)}",
        "{{check}}"))
    board.add(
        8,
        graph("Slowest", "The checks that took longest on average.",
              (highest("check", "ephor_check_duration_seconds", one), "{{check}}"), unit="s"),
        graph("Durations", "95 % of the runs took no longer.",
              (f"histogram_quantile(0.95, sum by (name, le) (rate("
               f"""{of('ephor_check_run_duration_seconds_bucket', 'name=~"$check"')}{RATE})))""", "{{name}}"),
              unit="s"),
        graph("Not in time", "Runs that exceeded their timeout, by check.",
              (f"sum by (check) (increase({of('ephor_check_timeouts_total', one)}{RATE})) > 0", "{{check}}"),
              bars=True, stacked=True))
    board.row("Performance data: the 15 highest of each unit")
    figures = (("Times", "seconds", "s"), ("Sizes", "bytes", "bytes"), ("Shares", "ratio", "percentunit"),
               ("Other figures", "value", "short"))
    for pair in (figures[:2], figures[2:]):
        board.add(9, *(graph(title, "Values reported by the checks, in base units.",
                             (highest("check, label", f"ephor_perfdata_{unit}", one), "{{check}} {{label}}"),
                             unit=shown) for title, unit, shown in pair))
    return board


def main():
    folder = sys.argv[1] if len(sys.argv) > 1 else os.path.join(os.path.dirname(__file__), "dashboards")
    os.makedirs(folder, exist_ok=True)
    for board in (overview(), service(), node(), controllers(), checks()):
        with open(os.path.join(folder, f"{board.uid}.json"), "w", encoding="utf-8") as f:
            json.dump(board.whole(), f, indent=1, ensure_ascii=False)
            f.write("\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())

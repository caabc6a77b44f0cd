/* The table of subcommands, with the options that each takes. */
#include "orchestrator/ctl/complete.h"
#include "orchestrator/version.h"

#include <locale.h>
#include <stdio.h>
#include <stdlib.h>

enum { SERVICES_MAX = 64, OPERANDS_MAX = 10000 };

/* What everything takes that lists one kind of thing. */
#define LISTS TAKES(HAS(OUTPUT), HAS(WATCH), HAS(CONSISTENT), HAS(STATES), HAS(PROBLEMS))

static const struct subcommand subcommands[] = {
    {"status", HELP_STATE, "show problems and an overview",
     "status [--watch[=SECONDS]] [--exit-code] [--consistent] | [--internals]",
     "show problems and an overview; or the resources that ephord uses", 0, 0,
     TAKES(HAS(WATCH), HAS(EXIT_CODE), HAS(CONSISTENT), HAS(INTERNALS), HAS(OUTPUT)), show_status},
    {"top", HELP_STATE, "the same, live and with the newest events", "top",
     "show problems and an overview, live and with the newest events; ? lists the keys", 0, 0,
     TAKES_NONE, show_top},
    {"services", HELP_STATE, "list services, worst first",
     "services [SERVICE]... [--state STATES] [--problems]",
     "list services, worst first; with a name, show all details", 0, OPERANDS_MAX, LISTS,
     show_list},
    {"nodes", HELP_STATE, "list nodes, worst first",
     "nodes [NODE]... [--state STATES] [--problems]",
     "list nodes, worst first; with a name, show all details", 0, OPERANDS_MAX, LISTS, show_list},
    {"vips", HELP_STATE, "list virtual IP addresses and their holders",
     "vips [VIP]... [--state STATES] [--problems]", "list virtual IP addresses and their holders",
     0, OPERANDS_MAX, LISTS, show_list},
    {"checks", HELP_STATE, "list checks with their last results",
     "checks [CHECK]... [--state STATES] [--problems]",
     "list checks with their last results; a name selects all that begin with it", 0, OPERANDS_MAX,
     LISTS, show_list},
    {"why", HELP_STATE, "explain the state of an object, and name the next step",
     "why SERVICE|NODE|VIP|CHECK|CONTROLLER [--at TIME] [--consistent]",
     "explain the state of an object, now or at an earlier time, and name the next step", 1, 1,
     TAKES(HAS(CONSISTENT), HAS(AT), HAS(STATE_DIR), HAS(WATCH)), show_why},
    {"journal", HELP_PAST, "show events, or follow them",
     "journal [-f] [-n LINES] [OBJECT] [--consistent]",
     "show past events, all or those of one object; with -f also new ones", 0, 1,
     TAKES(HAS(FOLLOW), HAS(LINES), HAS(OBJECT), HAS(CONSISTENT), HAS(OUTPUT)), show_journal},
    {"events", HELP_UNLISTED, "", "events [-f] [-n LINES] [OBJECT] [--consistent]",
     "the same as journal", 0, 1,
     TAKES(HAS(FOLLOW), HAS(LINES), HAS(OBJECT), HAS(CONSISTENT), HAS(OUTPUT)), show_journal},
    {"history", HELP_PAST, "show past states and the actions taken",
     "history [OBJECT] [--since TIME] [-n LINES]",
     "show past states of an object and the actions taken", 0, 1,
     TAKES(HAS(SINCE), HAS(LINES), HAS(WATCH)), show_history},
    {"availability", HELP_PAST, "show the uptime of services, sites and hosts",
     "availability [NAME] [--period 30d|2026-11] [--html | -o csv]",
     "show the uptime of services, web sites and hosts in a period", 0, 1,
     TAKES(HAS(PERIOD), HAS(HTML), HAS(OUTPUT), HAS(WATCH)), show_availability},
    {"simulate", HELP_TRIALS, "show what Ephor would do if something failed",
     "simulate [--fail SERVICE[@NODE]] [--down NODE] [--stuck NODE] [--drain NODE] "
     "[--failover SERVICE[@NODE]] [--restart-helps]",
     "show what Ephor would do in these cases; repeat an option, or use commas", 0, 0,
     TAKES(HAS(FAIL), HAS(DOWN), HAS(STUCK), HAS(DRAIN), HAS(FAILOVER), HAS(RESTARTS),
           HAS(CONSISTENT)),
     simulate},
    {"replay", HELP_TRIALS, "show what another configuration would have done",
     "replay [--config FILE] [--log FILE] [--since TIME] [SERVICE]...",
     "show what another configuration would have done with the events in the log", 0, SERVICES_MAX,
     TAKES(HAS(CONFIG), HAS(LOG), HAS(SINCE), HAS(STATE_DIR)), replay_log},
    {"report", HELP_PAST, "list incidents, or write the timeline of one", "report [NUMBER]",
     "list the incidents in the journal, or write the timeline of one in Markdown", 0, 1,
     TAKES(HAS(CONSISTENT), HAS(WATCH)), report},
    {"recheck", HELP_PROBLEMS, "run the checks of an object now", "recheck OBJECT",
     "run the checks of an object now, on all controllers", 1, 1, TAKES_NONE, ask_recheck},
    {"restart", HELP_ACTIONS, "restart a service", "restart SERVICE [NODE] [--yes] [--reason TEXT]",
     "restart a service on its active node, or on the named one", 1, 2,
     TAKES(HAS(YES), HAS(REASON)), ask_restart},
    {"stop", HELP_ACTIONS, "stop a service, and keep it stopped",
     "stop SERVICE [--yes] [--reason TEXT]",
     "stop a service and all that need it, in order and without an alarm, until 'start'", 1, 1,
     TAKES(HAS(YES), HAS(REASON)), ask_stop},
    {"start", HELP_ACTIONS, "start it again", "start SERVICE [--yes] [--reason TEXT]",
     "start a stopped service and all that were stopped with it, and wait for the result", 1, 1,
     TAKES(HAS(YES), HAS(REASON)), ask_stop},
    {"switchover", HELP_ACTIONS, "move a service to another node, and wait for the result",
     "switchover SERVICE [--to NODE] [--stopped] [--accept-loss] [--yes] [--reason TEXT]",
     "move a service to another node, also after a failure, and wait for the result", 1, 1,
     TAKES(HAS(TO), HAS(STOPPED), HAS(ACCEPT_LOSS), HAS(YES), HAS(REASON), HAS(ENSURE)),
     ask_switchover},
    {"failover", HELP_UNLISTED, "",
     "failover SERVICE [--to NODE] [--stopped] [--accept-loss] [--wait] [--yes] "
     "[--reason TEXT]",
     "like switchover, but return at once; where Ephor cannot stop the service, --yes also "
     "means --stopped",
     1, 1,
     TAKES(HAS(TO), HAS(STOPPED), HAS(ACCEPT_LOSS), HAS(WAIT), HAS(YES), HAS(REASON), HAS(ENSURE)),
     ask_failover},
    {"failback", HELP_UNLISTED, "", "failback SERVICE [--yes] [--reason TEXT]",
     "like switchover, to the best fit member", 1, 1, TAKES(HAS(YES), HAS(REASON), HAS(ENSURE)),
     ask_failback},
    {"drain", HELP_ACTIONS, "start or end the maintenance of a node or site",
     "drain NODE | --site SITE [--off] [--for TIME] [--allow-outage] [--yes] "
     "[--reason TEXT]",
     "move all services off a node or site for maintenance (for 4h by default), and wait for that; "
     "--off ends it",
     1, 1, TAKES(HAS(FOR), HAS(OUTAGE), HAS(YES), HAS(REASON), HAS(SITE), HAS(OFF), HAS(ENSURE)),
     ask_drain},
    {"drill", HELP_TRIALS, "move a service and back, and measure the interruption",
     "drill SERVICE [--to NODE] [--probe HOST:PORT|URL|none] [--stay] [--yes] "
     "[--reason TEXT]",
     "move a service to another node and back, and measure the interruption for clients", 1, 1,
     TAKES(HAS(TO), HAS(PROBE), HAS(STAY), HAS(YES), HAS(REASON)), ask_drill},
    {"pause", HELP_ACTIONS, "stop automatic restarts and moves",
     "pause [OBJECT] [--for TIME] [--yes] [--reason TEXT]",
     "stop automatic actions, in general or for one object (for 1h; --for forever)", 0, 1,
     TAKES(HAS(YES), HAS(REASON), HAS(FOR)), ask_pause},
    {"resume", HELP_ACTIONS, "allow them again",
     "resume [OBJECT] [--accept-loss] [--yes] [--reason TEXT]", "resume automatic actions", 0, 1,
     TAKES(HAS(ACCEPT_LOSS), HAS(YES), HAS(REASON)), ask_resume},
    {"maintenance", HELP_UNLISTED, "",
     "maintenance NODE [--off] [--for TIME] [--allow-outage] [--yes] [--reason TEXT]",
     "like drain, but return at once", 1, 1,
     TAKES(HAS(REASON), HAS(OFF), HAS(FOR), HAS(OUTAGE), HAS(YES), HAS(ENSURE)), ask_maintenance},
    {"roll", HELP_ACTIONS, "drain one node after another, and run a command on each",
     "roll [status|pause|resume|retry|skip|cancel|NODE]... [--run COMMAND] [--reboot] "
     "[--parallel N|auto] [--except NODE]... [--hours HOURS]... [--timeout TIME] "
     "[--settle TIME] [--stay] [--allow-outage] [--dry-run] [--wait] [--yes] "
     "[--reason TEXT]",
     "with --run, drain each node (all, or by names and labels), run a command there, and wait "
     "until it is healthy; without, show or change that roll",
     0, OPERANDS_MAX,
     TAKES(HAS(RUN), HAS(REBOOT), HAS(PARALLEL), HAS(EXCEPT), HAS(HOURS), HAS(TIMEOUT), HAS(SETTLE),
           HAS(STAY), HAS(OUTAGE), HAS(DRY_RUN), HAS(WAIT), HAS(YES), HAS(REASON), HAS(WATCH),
           HAS(CONSISTENT)),
     ask_roll},
    {"ack", HELP_PROBLEMS, "acknowledge a problem: no further notifications",
     "ack OBJECT... [--for TIME] [--reason TEXT] [--off]; instead of objects: "
     "[--all] [--state STATES] [--service NAME] [--node NAME] [--label SELECTOR]",
     "acknowledge problems and their consequences: no notifications until they are solved", 0,
     OPERANDS_MAX,
     TAKES(HAS(REASON), HAS(OFF), HAS(FOR), HAS(ALL), HAS(STATES), HAS(SERVICE), HAS(NODE),
           HAS(LABEL), HAS(ENSURE)),
     ask_ack},
    {"downtime", HELP_PROBLEMS, "suppress notifications, now or in a planned period",
     "downtime OBJECT... [--at TIME] --for TIME [--reason TEXT] | --off; "
     "recurring: [--hours HOURS]; instead of objects: [--label SELECTOR]",
     "suppress notifications for objects, now or in a planned period", 0, OPERANDS_MAX,
     TAKES(HAS(REASON), HAS(OFF), HAS(FOR), HAS(AT), HAS(HOURS), HAS(LABEL), HAS(ENSURE)),
     ask_downtime},
    {"downtimes", HELP_PROBLEMS, "list current and planned downtimes", "downtimes",
     "list current and planned downtimes", 0, 0, TAKES(HAS(OUTPUT), HAS(WATCH), HAS(CONSISTENT)),
     show_downtimes},
    {"public", HELP_PROBLEMS, "announce incidents and maintenance on the public page",
     "public VERB [ARGUMENT]...",
     "manage the public page: list, incident, maintenance, update, resolve, remove, export", 1, 3,
     TAKES(HAS(SERVICE), HAS(STATES), HAS(AT), HAS(FOR), HAS(OUTPUT), HAS(CONSISTENT)), run_verb},
    {"notify", HELP_TRIALS, "send a test notification", "notify test RECEIVER",
     "send a test notification to a receiver", 2, 2, TAKES_NONE, ask_notify},
    {"fence", HELP_ACTIONS, "switch a node off, or confirm that it is off",
     "fence NODE [--done] [--yes] [--reason TEXT]",
     "switch a node off by its fence devices, or confirm that it is off", 1, 1,
     TAKES(HAS(DONE), HAS(YES), HAS(REASON)), ask_fence},
    {"check", HELP_TRIALS, "run a check once, and show its full result",
     "check run CHECK [NODE] [--debug] [--config FILE]",
     "run a check once, here or over SSH on its node; --debug shows the network traffic", 2, 3,
     TAKES(HAS(DEBUG), HAS(CONFIG)), run_check},
    {"discover", HELP_SETUP, "show or try the sources of discovered nodes",
     "discover [accept SOURCE [NODE]...] | --dry-run [SOURCE] [--config FILE]",
     "show the sources of nodes, remove absent nodes, or try the sources of the file", 0,
     OPERANDS_MAX, TAKES(HAS(CONSISTENT), HAS(OUTPUT), HAS(DRY_RUN), HAS(CONFIG)), run_discover},
    {"passive", HELP_TOOLS, "report the result of a passive check",
     "passive NODE CHECK ok|warning|critical|unknown [TEXT]",
     "report the result of a passive check, such as a backup", 3, 4, TAKES_NONE, ask_passive},
    {"command-file", HELP_TOOLS, "execute external commands of Nagios", "command-file FILE",
     "execute external commands of Nagios from a named pipe, a file, or - for standard input", 1, 1,
     TAKES_NONE, forward_commands},
    {"setup", HELP_SETUP, "set up this controller, or join a cluster",
     "setup [--service NAME] [--node NAME=ADDRESS]... [--vip ADDRESS] [--interface NAME] "
     "[--check PATH|PORT|URL] [--restart COMMAND] [--controller NAME=ADDRESS]... "
     "[--tie-breaker GATEWAY] [--strict] [--reach lan|bgp|balancer|provider|dns] "
     "[--user USER] [--fingerprint SHA256]... [--copy-ephor-node] [--config FILE] "
     "[--monitor [URL|HOST]...] [--nodes-from FILE] [--mail ADDRESS] [--mail-server URL] "
     "[--send-key] [--send-bundles] [--create-login] [--force] "
     "[--dry-run] [--yes] | FILE",
     "set up this controller with a service or plain monitoring; or join with the bundle FILE", 0,
     OPERANDS_MAX,
     TAKES(HAS(SERVICE), HAS(NODE), HAS(USER), HAS(VIP), HAS(INTERFACE), HAS(CHECK), HAS(RESTART),
           HAS(CONTROLLER), HAS(TIE_BREAKER), HAS(STRICT), HAS(FINGERPRINT), HAS(COPY), HAS(CONFIG),
           HAS(REACH), HAS(STATE_DIR), HAS(MONITOR), HAS(NODES_FROM), HAS(MAIL), HAS(MAIL_SERVER),
           HAS(SEND_KEY), HAS(BUNDLES), HAS(NEW_LOGIN), HAS(FORCE), HAS(DRY_RUN), HAS(YES),
           HAS(ENSURE)),
     run_setup},
    {"node", HELP_SETUP, "add or inspect a node, or confirm its new host key",
     "node add|inspect NODE [ADDRESS] [--user USER] [--fingerprint SHA256] [--copy-ephor-node] "
     "[--send-key] [--update-scripts] [--force] "
     "[--config FILE] [--dry-run] [--yes]; for all nodes of the file: [--all]",
     "add a node or confirm its new host key; inspect lists its ports that have no check", 1, 3,
     TAKES(HAS(ALL), HAS(USER), HAS(FINGERPRINT), HAS(SEND_KEY), HAS(SCRIPTS), HAS(FORCE),
           HAS(COPY), HAS(CONFIG), HAS(DRY_RUN), HAS(YES), HAS(ENSURE)),
     run_node},
    {"config", HELP_SETUP, "edit, check, apply or roll back the configuration",
     "config VERB [ARGUMENT]...",
     "manage the configuration: edit, check, show, diff, apply, pull, history, rollback, gate", 1,
     3,
     TAKES(HAS(YES), HAS(FORCE), HAS(CONSISTENT), HAS(PROGRAM), HAS(OUTPUT), HAS(FAILURES),
           HAS(NO_FAILURES), HAS(SKIP_CHECKS), HAS(TIME_LIMIT), HAS(EXIT_CODE), HAS(AS),
           HAS(CONFIG), HAS(OVERWRITE)),
     run_config},
    {"cluster", HELP_SETUP, "manage the controllers, their certificates and backups",
     "cluster VERB [ARGUMENT]...",
     "manage the controllers: status, init, add, join, promote, remove, transfer, renew, "
     "trust, engine, takeover, tie-breaker, clear-dropped, log, backup, "
     "restore, recover",
     1, 3,
     TAKES(HAS(YES), HAS(REASON), HAS(LINES), HAS(DIR), HAS(STATE_DIR), HAS(OUT), HAS(LEARNER),
           HAS(STRICT), HAS(WITNESS), HAS(OBSERVER), HAS(CA_KEY), HAS(DAYS), HAS(NEW_CA),
           HAS(DROP_OLD), HAS(CONFIG), HAS(ACCEPT_LOSS), HAS(FORCE), HAS(CONSISTENT), HAS(OUTPUT),
           HAS(WATCH), HAS(ENSURE)),
     run_verb},
    {"disk", HELP_SETUP, "manage shared quorum disks", "disk VERB [ARGUMENT]...",
     "manage shared quorum disks: format, show, free, replace", 1, 5, TAKES(HAS(YES)), run_verb},
    {"token", HELP_SETUP, "manage access over the network", "token VERB [ARGUMENT]...",
     "manage access over the network: new, invite, list, revoke", 1, 3,
     TAKES(HAS(ROLE), HAS(DAYS), HAS(OUT), HAS(UNIQUE), HAS(ALL), HAS(CONFIG), HAS(YES),
           HAS(OUTPUT)),
     run_verb},
    {"import", HELP_TOOLS, "convert a Nagios or Icinga 2 configuration",
     "import nagios|icinga FILE|DIR|URL... [--out FILE] [--force]; "
     "for Icinga's API: [--user NAME] [--password-file FILE] [--ca FILE]",
     "convert a Nagios or Icinga 2 configuration and report what was left out", 2, OPERANDS_MAX,
     TAKES(HAS(OUT), HAS(FORCE), HAS(USER), HAS(PASSWORD_FILE)), import_nagios},
    {"adopt", HELP_TOOLS, "take a service over from Keepalived or Pacemaker",
     "adopt SERVICE [--done] [--wait] [--dry-run] [--yes] [--reason TEXT]",
     "take a running service and its addresses over from Keepalived or Pacemaker", 1, 1,
     TAKES(HAS(DONE), HAS(WAIT), HAS(DRY_RUN), HAS(YES), HAS(REASON)), ask_cutover},
    {"hand-back", HELP_TOOLS, "return a service to Keepalived or Pacemaker",
     "hand-back SERVICE [--done] [--wait] [--dry-run] [--yes] [--reason TEXT]",
     "return a service to Keepalived or Pacemaker, and leave its addresses in place", 1, 1,
     TAKES(HAS(DONE), HAS(WAIT), HAS(DRY_RUN), HAS(YES), HAS(REASON)), ask_cutover},
    {"prometheus-sd", HELP_TOOLS, "list targets for Prometheus",
     "prometheus-sd [PORT] [--out FILE]",
     "list targets for Prometheus: the controllers, or the members of services on a port", 0, 1,
     TAKES(HAS(OUT), HAS(CONSISTENT)), prometheus_sd},
    {"version", HELP_SETUP, "print the version", "version", "print the version", 0, 0, TAKES_NONE,
     show_version},
};

int show_version(const struct ctl *ctl)
{
    (void)ctl;
    puts("ephorctl (ephor) " EPHOR_VERSION_TEXT "\nLicence: Apache-2.0");
    return CTL_OK;
}

const struct subcommand *subcommand_at(size_t i)
{
    return i < sizeof(subcommands) / sizeof(subcommands[0]) ? &subcommands[i] : NULL;
}

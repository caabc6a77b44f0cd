/* ephorctl: main, and the table of subcommands with the options that each takes. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/complete.h"
#include "orchestrator/version.h"

#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { JOURNAL_LINES = 30, SERVICES_MAX = 64, OPERANDS_MAX = 1000, PICTURE_SIZE = 1 << 16 };

/* What everything takes that lists one kind of thing. */
#define LISTS TAKES(HAS(OUTPUT), HAS(WATCH), HAS(CONSISTENT), HAS(STATES), HAS(PROBLEMS))

static const struct subcommand subcommands[] = {
    {"status", "status [--watch[=SECONDS]] [--exit-code] [--consistent] | [--internals]",
     "show problems and an overview; or the resources that ephord uses", 0, 0,
     TAKES(HAS(WATCH), HAS(EXIT_CODE), HAS(CONSISTENT), HAS(INTERNALS), HAS(OUTPUT)), show_status},
    {"top", "top", "the same, live and with the newest events; ? lists the keys", 0, 0, TAKES_NONE,
     show_top},
    {"services", "services [SERVICE]... [--state STATES] [--problems]",
     "list services, worst first; with a name, show all details", 0, OPERANDS_MAX, LISTS,
     show_services},
    {"nodes", "nodes [NODE]... [--state STATES] [--problems]", "list nodes in the same way", 0,
     OPERANDS_MAX, LISTS, show_nodes},
    {"vips", "vips [VIP]... [--state STATES] [--problems]",
     "list virtual IP addresses and their holders", 0, OPERANDS_MAX, LISTS, show_vips},
    {"checks", "checks [CHECK]... [--state STATES] [--problems]",
     "list checks with their last results; a name selects all that begin with it", 0, OPERANDS_MAX,
     LISTS, show_checks},
    {"why", "why SERVICE|NODE|VIP|CHECK|CONTROLLER [--at TIME] [--consistent]",
     "explain the state of an object, now or at an earlier time, and name the next step", 1, 1,
     TAKES(HAS(CONSISTENT), HAS(AT), HAS(STATE_DIR), HAS(WATCH)), show_why},
    {"journal", "journal [-f] [-n LINES] [OBJECT] [--consistent]",
     "show past events, all or those of one object; with -f also new ones", 0, 1,
     TAKES(HAS(FOLLOW), HAS(LINES), HAS(OBJECT), HAS(CONSISTENT), HAS(OUTPUT)), show_journal},
    {"events", "events [-f] [-n LINES] [OBJECT] [--consistent]", "the same as journal", 0, 1,
     TAKES(HAS(FOLLOW), HAS(LINES), HAS(OBJECT), HAS(CONSISTENT), HAS(OUTPUT)), show_journal},
    {"history", "history [OBJECT] [--since TIME] [-n LINES]",
     "show past states of an object and the actions taken", 0, 1,
     TAKES(HAS(SINCE), HAS(LINES), HAS(WATCH)), show_history},
    {"availability", "availability [SERVICE] [--period 30d|2026-11] [--html | -o csv]",
     "show the uptime of services in a period", 0, 1,
     TAKES(HAS(PERIOD), HAS(HTML), HAS(OUTPUT), HAS(WATCH)), show_availability},
    {"simulate",
     "simulate [--fail SERVICE[@NODE]] [--down NODE] [--stuck NODE] [--drain NODE]\n"
     "           [--failover SERVICE[@NODE]] [--restart-helps]",
     "show what Ephor would do in these cases; repeat an option, or use commas", 0, 0,
     TAKES(HAS(FAIL), HAS(DOWN), HAS(STUCK), HAS(DRAIN), HAS(FAILOVER), HAS(RESTARTS),
           HAS(CONSISTENT)),
     simulate},
    {"replay", "replay [--config FILE] [--log FILE] [--since TIME] [SERVICE]...",
     "show what another configuration would have done with the events in the log", 0, SERVICES_MAX,
     TAKES(HAS(CONFIG), HAS(LOG), HAS(SINCE), HAS(STATE_DIR)), replay_log},
    {"report", "report [NUMBER]",
     "list the incidents in the journal, or write the timeline of one in Markdown", 0, 1,
     TAKES(HAS(CONSISTENT), HAS(WATCH)), report},
    {"switchover", "switchover SERVICE [--to NODE] [--yes] [--reason TEXT]",
     "move a service to another node and wait for the result", 1, 1,
     TAKES(HAS(TO), HAS(YES), HAS(REASON)), ask_switchover},
    {"failover",
     "failover SERVICE [--to NODE] [--stopped] [--accept-loss] [--wait] [--yes]\n"
     "           [--reason TEXT]",
     "move a service, also if it had to be stopped by hand, and return at once", 1, 1,
     TAKES(HAS(TO), HAS(STOPPED), HAS(ACCEPT_LOSS), HAS(WAIT), HAS(YES), HAS(REASON)),
     ask_failover},
    {"failback", "failback SERVICE [--yes] [--reason TEXT]",
     "move a service back to its best fit member", 1, 1, TAKES(HAS(YES), HAS(REASON)),
     ask_failback},
    {"drain", "drain NODE [--for TIME] [--allow-outage] [--yes] [--reason TEXT]",
     "start maintenance of a node and wait until no service is active on it", 1, 1,
     TAKES(HAS(FOR), HAS(OUTAGE), HAS(YES), HAS(REASON)), ask_drain},
    {"drill",
     "drill SERVICE [--to NODE] [--probe HOST:PORT|URL|none] [--stay] [--yes]\n"
     "        [--reason TEXT]",
     "move a service to another node and back, and measure the interruption for clients", 1, 1,
     TAKES(HAS(TO), HAS(PROBE), HAS(STAY), HAS(YES), HAS(REASON)), ask_drill},
    {"pause", "pause [OBJECT] [--for TIME] [--yes] [--reason TEXT]",
     "stop automatic actions, in general or for one object (for 1h; --for forever)", 0, 1,
     TAKES(HAS(YES), HAS(REASON), HAS(FOR)), ask_pause},
    {"resume", "resume [OBJECT] [--accept-loss] [--yes] [--reason TEXT]",
     "resume automatic actions", 0, 1, TAKES(HAS(ACCEPT_LOSS), HAS(YES), HAS(REASON)), ask_resume},
    {"maintenance",
     "maintenance NODE [--off] [--for TIME] [--allow-outage] [--yes] [--reason TEXT]",
     "move all services away from a node (for 4h by default), or end that", 1, 1,
     TAKES(HAS(REASON), HAS(OFF), HAS(FOR), HAS(OUTAGE), HAS(YES)), ask_maintenance},
    {"roll",
     "roll [status|pause|resume|retry|skip|cancel|NODE]... [--run COMMAND] [--reboot]\n"
     "       [--parallel N|auto] [--except NODE]... [--hours HOURS]... [--timeout TIME]\n"
     "       [--settle TIME] [--stay] [--allow-outage] [--dry-run] [--wait] [--yes]\n"
     "       [--reason TEXT]",
     "with --run, drain each node (all, or by names and labels), run a command there, and wait\n"
     "          until it is healthy; without, show or change that roll",
     0, OPERANDS_MAX,
     TAKES(HAS(RUN), HAS(REBOOT), HAS(PARALLEL), HAS(EXCEPT), HAS(HOURS), HAS(TIMEOUT), HAS(SETTLE),
           HAS(STAY), HAS(OUTAGE), HAS(DRY_RUN), HAS(WAIT), HAS(YES), HAS(REASON), HAS(WATCH),
           HAS(CONSISTENT)),
     ask_roll},
    {"ack",
     "ack OBJECT... [--for TIME] [--reason TEXT] [--off]; instead of objects:\n"
     "      [--all] [--state STATES] [--service NAME] [--node NAME] [--label SELECTOR]",
     "acknowledge problems and their consequences: no notifications until they are solved", 0,
     OPERANDS_MAX,
     TAKES(HAS(REASON), HAS(OFF), HAS(FOR), HAS(ALL), HAS(STATES), HAS(SERVICE), HAS(NODE),
           HAS(LABEL)),
     ask_ack},
    {"downtime", "downtime OBJECT... [--at TIME] --for TIME [--reason TEXT] | --off",
     "suppress notifications for objects, now or in a planned period", 1, OPERANDS_MAX,
     TAKES(HAS(REASON), HAS(OFF), HAS(FOR), HAS(AT)), ask_downtime},
    {"public", "public VERB [ARGUMENT]...",
     "manage the public page: list, incident, maintenance, update, resolve, remove, export", 1, 3,
     TAKES(HAS(SERVICE), HAS(STATES), HAS(AT), HAS(FOR), HAS(OUTPUT), HAS(CONSISTENT)), run_public},
    {"notify", "notify test RECEIVER", "send a test notification to a receiver", 2, 2, TAKES_NONE,
     ask_notify},
    {"fence", "fence NODE [--done] [--yes] [--reason TEXT]",
     "switch a node off by its fence devices, or confirm that it is off", 1, 1,
     TAKES(HAS(DONE), HAS(YES), HAS(REASON)), ask_fence},
    {"check", "check run CHECK [NODE] [--debug] [--config FILE]",
     "run a check once on this machine; --debug shows the network traffic", 2, 3,
     TAKES(HAS(DEBUG), HAS(CONFIG)), run_check},
    {"passive", "passive NODE CHECK ok|warning|critical|unknown [TEXT]",
     "report the result of a passive check, such as a backup", 3, 4, TAKES_NONE, ask_passive},
    {"setup",
     "setup [--service NAME] [--node NAME=ADDRESS]... [--vip ADDRESS] [--interface NAME]\n"
     "        [--check PATH|PORT|URL] [--restart COMMAND] [--controller NAME=ADDRESS]...\n"
     "        [--tie-breaker GATEWAY]\n"
     "        [--user USER] [--fingerprint SHA256]... [--copy-ephor-node] [--config FILE]\n"
     "        [--dry-run] [--yes] | FILE",
     "set up this controller and a first service; or join a cluster with the bundle FILE", 0, 1,
     TAKES(HAS(SERVICE), HAS(NODE), HAS(USER), HAS(VIP), HAS(INTERFACE), HAS(CHECK), HAS(RESTART),
           HAS(CONTROLLER), HAS(TIE_BREAKER), HAS(FINGERPRINT), HAS(COPY), HAS(CONFIG),
           HAS(STATE_DIR), HAS(DRY_RUN), HAS(YES)),
     run_setup},
    {"node",
     "node add NODE [ADDRESS] [--user USER] [--fingerprint SHA256] [--copy-ephor-node]\n"
     "        [--config FILE] [--dry-run] [--yes]",
     "add a node or confirm its new host key, for all controllers, and test the login", 2, 3,
     TAKES(HAS(USER), HAS(FINGERPRINT), HAS(COPY), HAS(CONFIG), HAS(DRY_RUN), HAS(YES)), run_node},
    {"config", "config VERB [ARGUMENT]...",
     "manage the configuration: check, show, diff, apply, history, rollback, gate", 1, 3,
     TAKES(HAS(YES), HAS(FORCE), HAS(CONSISTENT), HAS(PROGRAM), HAS(OUTPUT), HAS(FAILURES),
           HAS(NO_FAILURES), HAS(TIME_LIMIT), HAS(EXIT_CODE)),
     run_config},
    {"cluster", "cluster VERB [ARGUMENT]...",
     "manage the controllers: status, init, add, join, promote, remove, transfer, renew,\n"
     "          trust, engine, takeover, tie-breaker, log, backup, restore, recover",
     1, 3,
     TAKES(HAS(YES), HAS(REASON), HAS(LINES), HAS(DIR), HAS(STATE_DIR), HAS(OUT), HAS(LEARNER),
           HAS(WITNESS), HAS(OBSERVER), HAS(CA_KEY), HAS(DAYS), HAS(NEW_CA), HAS(DROP_OLD),
           HAS(CONSISTENT), HAS(OUTPUT), HAS(WATCH)),
     run_cluster},
    {"disk", "disk VERB [ARGUMENT]...", "manage shared quorum disks: format, show, free, replace",
     1, 5, TAKES(HAS(YES)), run_disk},
    {"token", "token new NAME [--role read|operate|admin] [--days N] [--out FILE]",
     "create a token for a program that uses the API over the network", 2, 2,
     TAKES(HAS(ROLE), HAS(DAYS), HAS(OUT)), run_token},
    {"import", "import nagios FILE|DIR... [--out FILE]",
     "convert a Nagios configuration and report what was left out", 2, OPERANDS_MAX,
     TAKES(HAS(OUT)), import_nagios},
    {"prometheus-sd", "prometheus-sd [PORT] [--out FILE]",
     "list targets for Prometheus: the controllers, or the members of services on a port", 0, 1,
     TAKES(HAS(OUT), HAS(CONSISTENT)), prometheus_sd},
    {"version", "version", "print the version", 0, 0, TAKES_NONE, show_version},
};

int show_version(const struct ctl *ctl)
{
    (void)ctl;
    puts("ephorctl (ephor) " EPHOR_VERSION_TEXT "\nLicence: Apache-2.0");
    return CTL_OK;
}

static void print_help(void)
{
    puts("Usage: ephorctl [OPTION]... COMMAND [ARGUMENT]...\n"
         "Controls ephord, by default the one on this machine.\n\n"
         "To begin: ephorctl setup\n\n"
         "When there is a problem:\n"
         "  ephorctl status                     what is wrong\n"
         "  ephorctl why OBJECT                 why, what to do first, who was notified\n"
         "  ephorctl ack OBJECT                 you handle it: no further notifications\n"
         "  ephorctl downtime OBJECT --for 2h   before you work on it\n"
         "  ephorctl history OBJECT             past states and actions\n\n"
         "All commands:");
    for (size_t i = 0; i < sizeof(subcommands) / sizeof(subcommands[0]); i++)
        printf("  %s\n          %s\n", subcommands[i].synopsis, subcommands[i].help);
    puts("\n"
         "  -s, --socket PATH  the daemon's socket (default $EPHOR_SOCKET, or\n"
         "                     " EPHOR_RUNDIR "/ctl.sock)\n"
         "  -S, --server URL   another controller: https://HOST:7480 (or $EPHOR_SERVER)\n"
         "      --token-file FILE  your token for it (or $EPHOR_TOKEN_FILE)\n"
         "      --ca FILE      the CA that signed its certificate (or $EPHOR_CA_FILE)\n"
         "      --insecure-http  allow http://, which others can read and change\n"
         "  -o, --output HOW   " OUTPUT_FORMATS "; commands\n"
         "                     without a table support table and json\n"
         "      --json         the same as -o json\n"
         "      --consistent   fail instead of printing data that may be outdated\n"
         "  -w, --watch[=S]    repeat every 2 seconds, or every S seconds\n"
         "      --no-color     no colours (also NO_COLOR, and without a terminal)\n"
         "  -h, --help         print this help, or the help of a command, and exit\n"
         "  -V, --version      print the version and exit\n\n"
         "Exit status: 0 success, 1 failed, 2 usage, 3 no daemon, no leader, or data that may\n"
         "be outdated, 4 refused by policy.\n"
         "status --exit-code: 0 ok, 1 warning, 2 critical, 3 unknown.\n"
         "check run: the state, 0 ok, 1 warning, 2 critical, 3 unknown.\n"
         "config diff, replay: 0 no differences, 1 differences, 2 failed.\n"
         "See ephorctl(8).");
}

const struct subcommand *subcommand_at(size_t i)
{
    return i < sizeof(subcommands) / sizeof(subcommands[0]) ? &subcommands[i] : NULL;
}

const char *verb_at(const char *subcommand, size_t i)
{
    return strcmp(subcommand, "config") == 0    ? config_verb_at(i)
           : strcmp(subcommand, "cluster") == 0 ? cluster_verb_at(i)
           : strcmp(subcommand, "public") == 0  ? public_verb_at(i)
           : strcmp(subcommand, "disk") == 0    ? disk_verb_at(i)
                                                : NULL;
}

static const struct subcommand *find_subcommand(const char *name)
{
    for (size_t i = 0; i < sizeof(subcommands) / sizeof(subcommands[0]); i++)
        if (strcmp(subcommands[i].name, name) == 0)
            return &subcommands[i];
    return NULL;
}

/* Of one command, or of everything if there is none of that name. */
static int help(const char *name)
{
    const struct subcommand *subcommand = name == NULL ? NULL : find_subcommand(name);
    const char *verb;
    if (subcommand == NULL) {
        print_help();
        return CTL_OK;
    }
    printf("Usage: ephorctl %s\n\n%s\n", subcommand->synopsis, subcommand->help);
    for (size_t i = 0; (verb = verb_at(name, i)) != NULL; i++)
        printf("  ephorctl %s %s\n", name, verb);
    puts("\n'ephorctl --help' lists the options of all commands; see also ephorctl(8).");
    return CTL_OK;
}

static int usage_error(const char *what, const char *name)
{
    fprintf(stderr, "ephorctl: %s%s\nTry 'ephorctl --help'.\n", what, name);
    return CTL_USAGE;
}

/* Once, or until somebody ends it or the reader is gone. */
static int run_and_watch(const struct ctl *ctl, const struct subcommand *subcommand)
{
    bool is_screen = ctl->watch_s > 0 && isatty(STDOUT_FILENO);
    if (is_screen) /* a picture appears at once */
        setvbuf(stdout, NULL, _IOFBF, PICTURE_SIZE);
    for (;;) {
        if (is_screen)
            fputs("\033[H\033[2J", stdout);
        int code = subcommand->run(ctl);
        if (fflush(stdout) != 0 || ferror(stdout)) {
            out_error("cannot write the output");
            return code == CTL_OK ? CTL_FAILED : code;
        }
        if (ctl->watch_s == 0 || code == CTL_USAGE)
            return code;
        sleep((unsigned)ctl->watch_s);
    }
}

/* Does each option given belong to it? */
static bool takes_options(const struct subcommand *subcommand, const struct ctl *ctl,
                          const bool given[OPTION_COUNT])
{
    char what[64];
    bool has_rows = ctl->format == FORMAT_CSV || ctl->format == FORMAT_TSV;
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        if (!given[id] || subcommand->takes[id] || options_is_general(id) ||
            (id == OPTION_OUTPUT && !has_rows))
            continue;
        text_format(what, sizeof(what), "option '--%s' is not for ", options_name(id));
        usage_error(id == OPTION_OUTPUT ? "it has no table: use -o json for " : what,
                    subcommand->name);
        return false;
    }
    return true;
}

static int run(struct ctl *ctl, int argc, char **argv, const bool given[OPTION_COUNT])
{
    if (argc == 0)
        return usage_error("a command is missing; 'ephorctl status' shows problems", "");
    const struct subcommand *subcommand = find_subcommand(argv[0]);
    if (subcommand == NULL)
        return no_subcommand(argv[0]);
    ctl->operand_count = argc - 1;
    ctl->operands = argv + 1;
    if (!takes_options(subcommand, ctl, given))
        return CTL_USAGE;
    if (ctl->operand_count < subcommand->operands_min ||
        ctl->operand_count > subcommand->operands_max)
        return usage_error("usage: ephorctl ", subcommand->synopsis);
    return run_and_watch(ctl, subcommand);
}

int main(int argc, char **argv)
{
    const char *no_colour = getenv("NO_COLOR"), *path = getenv("EPHOR_SOCKET");
    struct directories directories = {.is_known = false};
    struct ctl ctl = {.server.address = path != NULL && path[0] != '\0' ? path : SOCKET_PATH,
                      .count = JOURNAL_LINES,
                      .kind = "voter",
                      .directories = &directories,
                      .has_colour =
                          isatty(STDOUT_FILENO) && (no_colour == NULL || no_colour[0] == '\0')};
    bool given[OPTION_COUNT] = {false};
    signal(SIGPIPE, SIG_IGN);
    setlocale(LC_CTYPE, ""); /* widths of characters */
    if (MB_CUR_MAX == 1)     /* tables would show the signs of states and "…" as escapes */
        setlocale(LC_CTYPE, "C.UTF-8");
    if (argc > 1 && strcmp(argv[1], "complete") == 0) {
        int used = argc > 2 && strcmp(argv[2], "--") == 0 ? 3 : 2;
        return complete(&ctl, argc - used, argv + used);
    }
    if (!options_read(&ctl, argc, argv, given)) {
        fputs("Try 'ephorctl --help'.\n", stderr);
        return CTL_USAGE;
    }
    if (ctl.wants_help || ctl.wants_version)
        return ctl.wants_help ? help(optind < argc ? argv[optind] : NULL) : show_version(&ctl);
    if (!use_server(&ctl, given[OPTION_SOCKET]))
        return CTL_USAGE;
    return run(&ctl, argc - optind, argv + optind, given);
}

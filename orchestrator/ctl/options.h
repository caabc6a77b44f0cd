/* Every option of ephorctl, a line each: its name in the code, the long and the short one, what it
 * takes, and where in struct ctl that goes. */
#ifndef CTL_OPTIONS_H
#define CTL_OPTIONS_H

#include "orchestrator/ctl/ctl.h"

/* FLAG sets a bool, CLEAR unsets one; TEXT takes any, TEXTS several; NUMBER one from 1 to `max`;
 * REPEAT likewise, and 2 if it is not said; SPAN a time such as "2h", or "forever"; IS sets a text
 * to the option's name; FORMAT takes the name of an output format. The values of a repeated LIST
 * are joined by commas, those of TERMS by blanks. */
#define OPTION_LIST(X)                                              \
    X(JSON, "json", 0, FLAG, is_json, 0)                            \
    X(OUTPUT, "output", 'o', FORMAT, format, 0)                     \
    X(SOCKET, "socket", 's', TEXT, server.address, 0)               \
    X(SERVER, "server", 'S', TEXT, url, 0)                          \
    X(TOKEN_FILE, "token-file", 0, TEXT, token_file, 0)             \
    X(CA, "ca", 0, TEXT, server.ca_file, 0)                         \
    X(INSECURE_HTTP, "insecure-http", 0, FLAG, allows_http, 0)      \
    X(NO_COLOR, "no-color", 0, CLEAR, has_colour, 0)                \
    X(WATCH, "watch", 'w', REPEAT, watch_s, 3600)                   \
    X(STATES, "state", 0, LIST, states, 0)                          \
    X(PROBLEMS, "problems", 0, FLAG, wants_problems, 0)             \
    X(EXIT_CODE, "exit-code", 0, FLAG, wants_exit_code, 0)          \
    X(FOLLOW, "follow", 'f', FLAG, follows, 0)                      \
    X(LINES, "lines", 'n', NUMBER, count, 2000)                     \
    X(OBJECT, "object", 0, TEXT, object, 0)                         \
    X(TO, "to", 0, TEXT, to, 0)                                     \
    X(ACCEPT_LOSS, "accept-loss", 0, FLAG, accepts_loss, 0)         \
    X(STOPPED, "stopped", 0, FLAG, is_stopped, 0)                   \
    X(WAIT, "wait", 0, FLAG, waits, 0)                              \
    X(YES, "yes", 'y', FLAG, says_yes, 0)                           \
    X(FORCE, "force", 0, FLAG, forces, 0)                           \
    X(OVERWRITE, "overwrite", 0, FLAG, overwrites, 0)               \
    X(REASON, "reason", 0, TEXT, reason, 0)                         \
    X(ALL, "all", 0, FLAG, wants_all, 0)                            \
    X(LABEL, "label", 0, TERMS, label, 0)                           \
    X(OFF, "off", 0, FLAG, is_off, 0)                               \
    X(SITE, "site", 0, FLAG, is_site, 0)                            \
    X(CONSISTENT, "consistent", 0, FLAG, is_consistent, 0)          \
    X(DIR, "dir", 0, TEXT, dir, 0)                                  \
    X(STATE_DIR, "state-dir", 0, TEXT, state_dir, 0)                \
    X(OUT, "out", 0, TEXT, out, 0)                                  \
    X(LEARNER, "learner", 0, IS, kind, 0)                           \
    X(WITNESS, "witness", 0, IS, kind, 0)                           \
    X(OBSERVER, "observer", 0, IS, kind, 0)                         \
    X(CA_KEY, "ca-key", 0, TEXT, ca_key, 0)                         \
    X(ROLE, "role", 0, TEXT, role, 0)                               \
    X(UNIQUE, "unique", 0, FLAG, wants_unique, 0)                   \
    X(DAYS, "days", 0, NUMBER, days, 7300)                          \
    X(NEW_CA, "new-ca", 0, FLAG, wants_new_ca, 0)                   \
    X(DROP_OLD, "drop-old", 0, FLAG, drops_old, 0)                  \
    X(FOR, "for", 0, SPAN, span_ms, 0)                              \
    X(FAIL, "fail", 0, LIST, wishes.fail, 0)                        \
    X(DOWN, "down", 0, LIST, wishes.down, 0)                        \
    X(STUCK, "stuck", 0, LIST, wishes.stuck, 0)                     \
    X(DRAIN, "drain", 0, LIST, wishes.drain, 0)                     \
    X(FAILOVER, "failover", 0, LIST, wishes.failover, 0)            \
    X(RESTARTS, "restart-helps", 0, FLAG, wishes.restart_helps, 0)  \
    X(AT, "at", 0, TEXT, at, 0)                                     \
    X(DONE, "done", 0, FLAG, is_done, 0)                            \
    X(PROGRAM, "program", 0, FLAG, wants_program, 0)                \
    X(FAILURES, "failures", 0, FLAG, wants_failures, 0)             \
    X(NO_FAILURES, "no-failures", 0, FLAG, skips_failures, 0)       \
    X(SKIP_CHECKS, "skip-checks", 0, FLAG, skips_checks, 0)         \
    X(TIME_LIMIT, "time-limit", 0, SPAN, time_limit_ms, 0)          \
    X(CONFIG, "config", 0, TEXT, config, 0)                         \
    X(LOG, "log", 0, TEXT, log, 0)                                  \
    X(SINCE, "since", 0, TEXT, since, 0)                            \
    X(PERIOD, "period", 0, TEXT, period, 0)                         \
    X(HTML, "html", 0, FLAG, wants_html, 0)                         \
    X(PROBE, "probe", 0, TEXT, probe, 0)                            \
    X(STAY, "stay", 0, FLAG, stays, 0)                              \
    X(RUN, "run", 0, TEXT, roll.command, 0)                         \
    X(REBOOT, "reboot", 0, FLAG, roll.reboots, 0)                   \
    X(PARALLEL, "parallel", 0, TEXT, roll.parallel, 0)              \
    X(EXCEPT, "except", 0, TEXTS, roll.except, 0)                   \
    X(HOURS, "hours", 0, TEXTS, roll.hours, 0)                      \
    X(TIMEOUT, "timeout", 0, TEXT, roll.timeout, 0)                 \
    X(SETTLE, "settle", 0, TEXT, roll.settle, 0)                    \
    X(OUTAGE, "allow-outage", 0, FLAG, roll.allows_outage, 0)       \
    X(INTERNALS, "internals", 0, FLAG, wants_internals, 0)          \
    X(DEBUG, "debug", 0, FLAG, wants_debug, 0)                      \
    X(SERVICE, "service", 0, LIST, setup.service, 0)                \
    X(NODE, "node", 0, TEXTS, setup.nodes, 0)                       \
    X(USER, "user", 0, TEXT, setup.user, 0)                         \
    X(PASSWORD_FILE, "password-file", 0, TEXT, password_file, 0)    \
    X(VIP, "vip", 0, TEXT, setup.vip, 0)                            \
    X(REACH, "reach", 0, TEXT, setup.reach, 0)                      \
    X(INTERFACE, "interface", 0, TEXT, setup.interface, 0)          \
    X(CHECK, "check", 0, TEXT, setup.check, 0)                      \
    X(RESTART, "restart", 0, TEXT, setup.restart, 0)                \
    X(CONTROLLER, "controller", 0, TEXTS, setup.controllers, 0)     \
    X(TIE_BREAKER, "tie-breaker", 0, TEXT, setup.tie_breaker, 0)    \
    X(STRICT, "strict", 0, FLAG, setup.is_strict, 0)                \
    X(COPY, "copy-ephor-node", 0, FLAG, setup.copies_program, 0)    \
    X(SEND_KEY, "send-key", 0, FLAG, setup.sends_key, 0)            \
    X(BUNDLES, "send-bundles", 0, FLAG, setup.sends_bundles, 0)     \
    X(NEW_LOGIN, "create-login", 0, FLAG, setup.creates_login, 0)   \
    X(SCRIPTS, "update-scripts", 0, FLAG, setup.updates_scripts, 0) \
    X(FINGERPRINT, "fingerprint", 0, TEXTS, fingerprints, 0)        \
    X(DRY_RUN, "dry-run", 0, FLAG, is_dry_run, 0)                   \
    X(MONITOR, "monitor", 0, FLAG, setup.only_monitors, 0)          \
    X(NODES_FROM, "nodes-from", 0, TEXT, setup.nodes_file, 0)       \
    X(MAIL, "mail", 0, TEXT, setup.mail, 0)                         \
    X(MAIL_SERVER, "mail-server", 0, TEXT, setup.mail_server, 0)    \
    X(ENSURE, "ensure", 0, FLAG, ensures, 0)                        \
    X(AS, "as", 0, TEXT, place, 0)                                  \
    X(HELP, "help", 'h', FLAG, wants_help, 0)                       \
    X(VERSION, "version", 'V', FLAG, wants_version, 0)

enum option_id {
#define OPTION(id, name, letter, type, field, max) OPTION_##id,
    OPTION_LIST(OPTION)
#undef OPTION
        OPTION_COUNT
};

#define OUTPUT_FORMATS "table, wide, csv, tsv, json"

/* A set of options: TAKES(HAS(YES), HAS(REASON)). */
#define HAS(id) [OPTION_##id] = true
#define TAKES(...) ((const bool[OPTION_COUNT]){__VA_ARGS__})
#define TAKES_NONE TAKES(false)

/* Take all options out of argv, wherever they stand; what is left begins at optind. Adds those
 * given to `given`. False: it was said what is wrong. */
bool options_read(struct ctl *ctl, int argc, char **argv, bool given[OPTION_COUNT]);

/* Is this an option, "--to" or "-n", whose argument is the next word? */
bool options_need_argument(const char *word);

const char *options_name(enum option_id id);

/* Does every command accept it? */
bool options_is_general(enum option_id id);

#endif

/* ephorctl: what its subcommands share. They talk to the API of the local daemon, or of the one
 * that --server names, and to nothing else (but for drill and check, which ask the services); each
 * is one file with one function. */
#ifndef CTL_CTL_H
#define CTL_CTL_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"
#include "orchestrator/machine/history.h"
#include "orchestrator/status/api/route_list.h"
#include "orchestrator/sys/http/api_client.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* How long what lowers protection lasts, if nobody says otherwise. */
enum { PAUSE_MS = 3600 * 1000, MAINTENANCE_MS = 4 * 3600 * 1000 };

struct wishes { /* of simulate; NULL = not given */
    const char *fail, *down, *stuck, *drain, *failover;
    bool restart_helps;
};

enum { TEXTS_MAX = 16, JOINED_SIZE = 8192 };
struct texts { /* of an option that can be repeated */
    const char *items[TEXTS_MAX];
    int count;
};

struct setup_options { /* NULL = not given */
    const char *service, *vip, *interface, *check, *restart, *user;
    const char *reach;
    struct texts nodes, controllers;
    const char *tie_breaker;
    bool is_strict;
    bool copies_program; /* ephor-node */
    bool sends_key, sends_bundles, creates_login, updates_scripts;
    bool only_monitors;
    const char *nodes_file, *mail, *mail_server;
};

struct roll_options { /* NULL = not given */
    const char *command, *parallel, *timeout, *settle;
    struct texts except, hours;
    bool reboots, allows_outage;
};

#define CONFIG_PATH EPHOR_SYSCONFDIR "/ephor.conf"
#define SOCKET_PATH EPHOR_RUNDIR "/ctl.sock"

enum { SERVER_SIZE = 512, SECRET_SIZE = 1024 };
enum { POLL_MS = 100 };      /* between two questions to a daemon that is not ready */
enum { ELECTION_MS = 8000 }; /* until there is a leader again, also with timing "wan" */

enum ctl_exit { CTL_OK, CTL_FAILED, CTL_USAGE, CTL_NO_LEADER, CTL_REFUSED };
/* Up to FORMAT_WIDE for people. */
enum output_format { FORMAT_TABLE, FORMAT_WIDE, FORMAT_CSV, FORMAT_TSV, FORMAT_JSON };
/* The exit statuses of "config diff" and "replay". */
enum diff_exit { DIFF_SAME, DIFF_DIFFERS, DIFF_ERROR, DIFF_RESTART };

struct directories { /* those of the configuration, once directories.c has needed them */
    bool is_known;
    char state[256], cluster[256], config[1024];
};

struct ctl {
    const char *program;
    struct api_server server;
    const char *url, *token_file;                  /* of it; NULL = not given */
    char address[SERVER_SIZE], token[SECRET_SIZE]; /* what the server may refer to */
    const char *password_file;
    bool allows_http;
    int64_t patience_ms; /* a call is repeated for so long while there is no leader */
    enum output_format format;
    bool is_json; /* it is FORMAT_JSON */
    bool has_colour, wants_help, wants_version;
    /* options of subcommands */
    int64_t watch_s;    /* 0 = once */
    const char *states; /* wanted ones; NULL = all */
    bool wants_problems, wants_all;
    const char *label; /* a selector; NULL = not given */
    bool wants_internals;
    bool accepts_loss, is_stopped, forces, overwrites;
    bool wants_exit_code, follows, waits, says_yes, is_off, is_done, is_site;
    bool is_consistent; /* what is read may not be old */
    bool wants_program, wants_debug;
    int64_t count;
    const char *object, *to, *reason;
    const char *probe;                 /* NULL = the service's own address */
    bool stays;                        /* where the drill brought it */
    const char *dir, *state_dir, *out; /* NULL = not given */
    struct directories *directories;
    const char *kind;   /* of a new controller */
    const char *role;   /* of a new token; NULL = read */
    const char *ca_key; /* NULL = the cluster directory's */
    int64_t days;       /* 0 = as many as usual */
    bool wants_new_ca, drops_old;
    bool wants_unique; /* no second token of a name */
    struct wishes wishes;
    char joined[JOINED_SIZE]; /* the values of repeated options */
    size_t joined_size;
    struct setup_options setup;
    struct roll_options roll;
    struct texts fingerprints; /* of host keys that the operator has verified */
    const char *place;         /* where the checked file is to be installed; NULL = not given */
    bool is_dry_run, ensures;
    bool wants_failures, skips_failures; /* their analysis */
    int64_t time_limit_ms;               /* of that; like span_ms */
    bool skips_checks;                   /* Changed ones are not tried. */
    bool is_quiet;      /* it is a step of another command, which prints the next steps */
    const char *period; /* NULL = not given */
    bool wants_html;
    const char *at;                   /* NULL = now */
    const char *config, *log, *since; /* of replay; NULL = not given */
    int64_t span_ms;                  /* 0 = not given, SPAN_FOREVER */
    const char *subcommand;
    /* operands */
    int operand_count;
    char **operands;
};

/* ---- call.c: the API. These print what went wrong and return an exit status. */

/* An answer as JSON without what would drive a terminal. NULL: it is none. */
json_t *ctl_read(const char *text, size_t size, json_error_t *error);

/* GET, consistently if that is wanted; *json is the caller's. */
int ctl_get(const struct ctl *ctl, const char *path, json_t **json);

/* GET, and print the answer: as it is with --json, otherwise with `print`. */
int ctl_show(const struct ctl *ctl, const char *path,
             void (*print)(const struct ctl *ctl, const json_t *answer));

/* The status, with what has to do with `name` only: a whole one is large and takes its time. */
int ctl_get_about(const struct ctl *ctl, const char *name, json_t **status);

/* GET, silently: NULL with the reason in *e. The caller's. */
json_t *ctl_ask(const struct ctl *ctl, const char *path, int64_t timeout_ms, struct errbuf *e);

/* POST an object (taken); prints the daemon's words, and *json (may be NULL) is the caller's. */
int ctl_post(const struct ctl *ctl, const char *path, json_t *body, json_t **json);

/* POST a request of REQUEST_LIST with the --reason, and print the daemon's words. Takes the body.
 */
int ctl_request(const struct ctl *ctl, enum handler request, json_t *body);

/* Like ctl_post, but prints nothing when it went well. */
int ctl_send(const struct ctl *ctl, const char *path, json_t *body, json_t **json);

/* GET bytes, which are the caller's to close; consistently if that is wanted. */
int ctl_fetch(const struct ctl *ctl, const char *path, struct buf *bytes);

/* POST an object (taken) and print nothing: the HTTP status (0: none). The caller releases
 * `refusal`, which is the error object of the answer, or NULL. */
uint32_t ctl_try(const struct ctl *ctl, const char *path, json_t *body, json_t **refusal);

/* Add when it ends by itself to a body: as was asked for, or after so long. */
enum { SPAN_FOREVER = -1 };
void ctl_add_span(const struct ctl *ctl, json_t *body, int64_t usual_ms);

/* An error of the way to the daemon as an exit status. */
int ctl_exit_of(int err);

/* A value percent-encoded for a query; dst of at least 3 times its size. */
const char *ctl_encode(char *dst, size_t dst_size, const char *value);

/* ---- server.c: what --server and its like ask for, or the environment, unless there is --socket.
 * False: it was said what is wrong. */
bool use_server(struct ctl *ctl, bool has_socket);

/* For commands that change files of this machine and print for people. False: it was said that
 * --server or --json do not fit. */
bool is_for_this_machine(const struct ctl *ctl);

/* ---- lines.c: the past */

/* The status, for the names in it, and as much of the journal as there is. */
int ctl_get_past(const struct ctl *ctl, json_t **status, json_t **journal);

/* A time as people write it, such as "03:12" or "10m" for ten minutes ago. False: it was said that
 * it is none. */
bool read_time(const char *text, int64_t *wall_ms);

bool line_is_of(const json_t *line, const char *event);

/* Is it about what has this name, or about an address of the service of this name? */
bool line_is_about(const json_t *line, const json_t *status, const char *name);

/* ---- output.c */

void out_error(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Text of others on a terminal: one line, no control characters. */
void out_text(const char *text);

/* The same with a format; ends the line. */
void out_line(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void out_json(const json_t *json);

#define COLOUR_RED "\033[31m"
#define COLOUR_GREEN "\033[32m"
#define COLOUR_YELLOW "\033[33m"

/* "● OK" in its colour. */
void out_state(const struct ctl *ctl, const char *state);
const char *out_state_word(const char *state);
const char *out_state_colour(const char *state);

/* How long ago an API moment was: "4m"; "-" for null. */
const char *out_age(const json_t *moment, char dst[32]);

/* An API moment in milliseconds of the wall clock; 0 for null. */
int64_t out_moment_ms(const json_t *moment);

/* An API moment in local time: "11-23 10:00:00". */
const char *out_clock(const json_t *moment, char dst[32]);
const char *out_clock_of(int64_t wall_ms, char dst[32]);

/* A member of an object as text; "" when it is null or missing. */
const char *json_text(const json_t *object, const char *key);
bool json_flag(const json_t *object, const char *key);
long long json_number(const json_t *object, const char *key); /* 0 when it is missing */

/* Declares `item`, and runs the statement for each element of the array, which may be NULL. The
 * outer loop runs once, and only declares the index. */
#define FOR_EACH_JSON(item, array)                  \
    for (size_t item##_next = 0; item##_next == 0;) \
        for (json_t * item; (item = json_array_get(array, item##_next++)) != NULL;)

/* Returns a new array with a string for each line. */
json_t *json_of_lines(const struct buf *lines);

/* The element of an array whose `key` is value; NULL if there is none. */
json_t *json_find(const json_t *array, const char *key, const char *value);

/* Prints the state of the cluster in a few lines. A brief head counts pauses beyond the first. */
void print_status_head(const struct ctl *ctl, const json_t *status, bool is_brief);
void print_weak_points(const json_t *points);

/* Prints one rule of an explanation, with a mark if it decides. */
void print_rule(const json_t *rule);
/* Who has paused what, and the commands that end it. */
void print_pauses(const json_t *cluster, bool is_brief);

/* Acknowledgements and downtimes; who is told of an object's problem, if it has one. */
void print_silences(const json_t *status, size_t max);
void print_recipients(const json_t *status, const char *name);

/* Does a person read the output on a terminal, without having asked for all of it with -o wide? */
bool out_is_brief(const struct ctl *ctl);

/* Print what would happen if: the query of /api/v1/simulate. CTL_REFUSED: an operator would be
 * refused. */
int print_forecast(const struct ctl *ctl, const char *query);

/* A planned move may have turned into a failover, which the operator has to know. Names the nodes
 * that have gone off since an earlier call with the same object `were_on`. */
void print_switched_off(const struct ctl *ctl, const json_t *status, json_t *were_on);

/* Take a node into maintenance, or out of it, as the options say. */
int set_maintenance(const struct ctl *ctl);
int drain_site(const struct ctl *ctl);
bool rejects_site(const struct ctl *ctl); /* True: A site stands in place of a node, as reported. */

/* The body of a request to move `service` of `status` that does not declare it stopped; `to` and
 * `reason` may be NULL. Returns NULL, with the error printed, if an earlier ephord would take the
 * request for that declaration. */
json_t *make_planned_move(const json_t *status, const char *service, const char *to,
                          const char *reason);

/* Returns the member with the highest priority that is fit or active, or NULL. */
const json_t *find_best_member(const json_t *service);

/* Shows what maintenance does to the services, and asks, except for a node where none is active. */
int ask_to_empty(const struct ctl *ctl);

/* "2h" from now on, the next "22:00" of this machine's clock, or a date with a time. False: the
 * error was printed. */
bool read_begin(const char *text, int64_t *wall_ms);

/* Writes the name of the local time zone. False: the error was printed. */
bool find_local_zone(char *name, size_t size);

/* Replace a file atomically: a reader finds the old one or the new one. Returns an exit status. */
int replace_file(const char *path, const struct buf *bytes);

/* Is there somebody to ask? */
bool has_terminal(void);

/* Ask on the terminal. Without one: false, and it says what to do. */
bool ask_yes(const struct ctl *ctl, const char *question);

/* ---- the subcommands */
int show_status(const struct ctl *ctl);
int show_top(const struct ctl *ctl);
int show_list(const struct ctl *ctl);      /* services, nodes, vips or checks */
int show_internals(const struct ctl *ctl); /* with --internals */
int show_why(const struct ctl *ctl);
int prometheus_sd(const struct ctl *ctl);
int show_why_at(const struct ctl *ctl); /* with --at */
int show_journal(const struct ctl *ctl);
int show_downtimes(const struct ctl *ctl);
int show_history(const struct ctl *ctl);
int show_availability(const struct ctl *ctl);
int simulate(const struct ctl *ctl);
int replay_log(const struct ctl *ctl);
int report(const struct ctl *ctl);
int ask_failover(const struct ctl *ctl);
int ask_switchover(const struct ctl *ctl);
int ask_failback(const struct ctl *ctl);
int ask_restart(const struct ctl *ctl);
int ask_stop(const struct ctl *ctl); /* stop or start */
int ask_recheck(const struct ctl *ctl);
int ask_cutover(const struct ctl *ctl); /* adopt or hand-back */
int ask_drain(const struct ctl *ctl);
int ask_drill(const struct ctl *ctl);
int ask_pause(const struct ctl *ctl);
int ask_resume(const struct ctl *ctl);
int ask_fence(const struct ctl *ctl);
int ask_passive(const struct ctl *ctl);
int forward_commands(const struct ctl *ctl);
int ask_maintenance(const struct ctl *ctl);
int ask_roll(const struct ctl *ctl);
int ask_ack(const struct ctl *ctl);
int ask_downtime(const struct ctl *ctl);
int ask_notify(const struct ctl *ctl);
int run_config(const struct ctl *ctl);
int show_version(const struct ctl *ctl);
int run_check(const struct ctl *ctl);
int try_sources(const struct ctl *ctl); /* discover --dry-run */
int run_setup(const struct ctl *ctl);
void print_setup_options(void);
int run_node(const struct ctl *ctl);
int run_discover(const struct ctl *ctl);
int import_nagios(const struct ctl *ctl);

/* ---- subcommands with verbs; operands[0] is the verb. The last row of a table has no name. */
struct ctl_verb {
    const char *name, *synopsis;
    int operands_min, operands_max; /* after the verb */
    int (*run)(const struct ctl *ctl);
};
extern const struct ctl_verb cluster_verbs[], disk_verbs[], public_verbs[], token_verbs[];
int run_verb(const struct ctl *ctl);

/* ---- the verbs of "config"; operands[0] is the verb */
int check_config(const struct ctl *ctl);
int show_config(const struct ctl *ctl);
int diff_config(const struct ctl *ctl);
int apply_config(const struct ctl *ctl);
struct config_draft { /* A changed file, which takes its place only once the user has agreed. */
    const struct conf_part *part;
    bool (*put_in_place)(void *data);
    void *data;
};
/* Applies only if the digest `base` is active. Both may be NULL. */
int apply_config_on(const struct ctl *ctl, const char *base, const struct config_draft *draft);
int pull_config(const struct ctl *ctl);
/* For commands that change the files. Where this fails, they find the files outdated. */
void pull_config_if_unedited(const struct ctl *ctl);
int edit_config(const struct ctl *ctl);
int show_config_history(const struct ctl *ctl);
int rollback_config(const struct ctl *ctl);
int gate_config(const struct ctl *ctl);

/* What is wrong with a file, as "config check" says it. */
struct conf;
struct conf_report;
void report_config(const struct ctl *ctl, const char *path, const struct conf *conf,
                   const struct conf_report *report);

/* Prints every change from old to fresh, or adds it to `to`. Returns their number. */
int64_t report_changes(const struct ctl *ctl, const Ephor__Policy *old, const Ephor__Policy *fresh,
                       json_t *to);

/* False: it was said that it is none. */
bool read_policy_number(const char *text, int64_t *number);

/* Number 0: the policy in force. The caller frees it; its digest is written. NULL: it is said why
 * not, and code is the exit status. */
Ephor__Policy *fetch_policy(const struct ctl *ctl, int64_t number, char digest[DIGEST_SIZE],
                            int *code);

/* What became of another policy. */
void report_in_force(const struct ctl *ctl, const json_t *answer);

/* ---- the verbs of "cluster"; operands[0] is the verb */
const char *cluster_dir(const struct ctl *ctl);
const char *
ctl_config_path(const struct ctl *ctl);           /* of --config, of the daemon, or the usual one */
const char *ctl_state_dir(const struct ctl *ctl); /* of the daemon, with its log */

/* A file, or "-" for the standard input, as text on the heap (pki_text_free); NULL: see e. */
char *ctl_read_file(const char *path, struct errbuf *e);
void report_no_ca_key(const struct errbuf *e); /* with the solutions */
int show_cluster(const struct ctl *ctl);

/* A part of what show_cluster prints; nothing if there are none. */
void print_observers(const struct ctl *ctl, const json_t *cluster);
int ask_cluster_remove(const struct ctl *ctl);
int ask_cluster_promote(const struct ctl *ctl);
int ask_cluster_engine(const struct ctl *ctl);
int ask_cluster_transfer(const struct ctl *ctl);
int ask_cluster_clear_dropped(const struct ctl *ctl);
int ask_cluster_takeover(const struct ctl *ctl);
int ask_cluster_tie_breaker(const struct ctl *ctl);

/* Earlier versions describe the tie-breaker only as a part of the pair. */
static inline const json_t *cluster_find_tie_breaker(const json_t *cluster)
{
    const json_t *tie_breaker = json_object_get(cluster, "tie_breaker");
    return tie_breaker != NULL ? tie_breaker : json_object_get(cluster, "pair");
}

int show_cluster_log(const struct ctl *ctl);
int cluster_renew(const struct ctl *ctl);
int cluster_trust(const struct ctl *ctl);
int cluster_backup(const struct ctl *ctl);
int cluster_restore(const struct ctl *ctl);
int cluster_recover(const struct ctl *ctl);

#endif

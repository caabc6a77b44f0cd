/* One check of the policy, run here and now, as the checkers run it: with their user and rights.
 * With --debug everything that happens on the wire is told as it happens. One that compares others
 * has these run first. */
#include "checks/check_ops.h"
#include "checks/kinds.h"
#include "checks/params.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/file_kinds.h"
#include "orchestrator/ctl/config/check_on_node.h"
#include "orchestrator/ctl/config/check_trials.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/net/bystanders.h"
#include "orchestrator/sys/net/macs.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/pki.h"
#include "orchestrator/sys/process/privileges.h"
#include "orchestrator/sys/tls/tls_trust.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NAMES_SHOWN_MAX = 20 };

struct
try {
    const struct ctl *ctl;
    const struct conf *conf; /* named with --config; else NULL */
    const Ephor__Check *check;
    struct check_context context;
    struct check_secret secrets[CHECK_SECRET_FILES];
    char *secret_texts[CHECK_SECRET_FILES];
    int64_t started_us;
    struct observation seen;
    struct timer *limit;     /* It cancels the run; NULL: There is none. */
    struct results *results; /* of those that are compared; else NULL */
};

/* ---------------------------------------------------------------- which one */

/* "web/web1/http" as a whole; or "http" and "web1". */
static bool is_meant(const Ephor__Check *check, const char *name, const char *target)
{
    if (strcmp(check->id, name) == 0)
        return target == NULL;
    if (strcmp(check->name, name) != 0)
        return false;
    const char *own = strchr(check->id, '/');
    size_t size = own == NULL ? 0 : strcspn(own + 1, "/");
    return target == NULL || (strlen(target) == size && strncmp(own + 1, target, size) == 0);
}

static void report_names(const Ephor__Policy *policy, const char *name, const char *target,
                         bool is_missing)
{
    const char *why = is_missing ? "there is no check" : "several checks are";
    size_t shown = 0;
    out_error("%s '%s%s%s'%s", why, name, target == NULL ? "" : " ", target == NULL ? "" : target,
              policy->n_checks > 0 ? "; there are:" : "");
    for (size_t i = 0; i < policy->n_checks && shown < NAMES_SHOWN_MAX; i++)
        if (is_meant(policy->checks[i], name, NULL) || is_missing) {
            fprintf(stderr, "  %s\n", policy->checks[i]->id);
            shown++;
        }
    if (shown == NAMES_SHOWN_MAX)
        fputs("  ...\n", stderr);
}

static const Ephor__Check *find_check(const Ephor__Policy *policy, const char *name,
                                      const char *target)
{
    const Ephor__Check *found = NULL;
    for (size_t i = 0; i < policy->n_checks; i++) {
        if (!is_meant(policy->checks[i], name, target))
            continue;
        if (found != NULL) {
            report_names(policy, name, target, false);
            return NULL;
        }
        found = policy->checks[i];
    }
    if (found == NULL)
        report_names(policy, name, target, true);
    return found;
}

/* ---------------------------------------------------------------- as the checkers */

/* The files that only the administrator reads come first. */
static void read_secrets(struct try *try)
{
    bool compares = try->check->compare_count > 0;
    const Ephor__Check *asked =
        compares ? try->context.policy->checks[try->check->compare_first] : try->check;
    try->context.secrets = try->secrets;
    for (size_t i = 0; i < CHECK_SECRET_FILES; i++) {
        struct errbuf e = {.text = ""};
        const char *path = check_secret_path(asked, i);
        char *text = path[0] == '\0' ? NULL : file_read_string(path, &conf_file_secrets, &e);
        if (text == NULL && path[0] != '\0')
            out_error("%s: %s", i < CHECK_PASSWORD_FILES ? "no password" : "no client certificate",
                      e.text);
        if (text == NULL)
            continue;
        check_secret_trim(text);
        if (i < CHECK_PASSWORD_FILES)
            mask_add(text, strlen(text));
        try->secret_texts[i] = text;
        try->secrets[try->context.n_secrets++] = (struct check_secret){path, text};
    }
}

static struct conf *load(const char *path, unsigned flags, const struct ctl *teller)
{
    struct conf *conf = NULL;
    struct conf_report report;
    conf_report_init(&report);
    conf_load_flags(path, flags, &conf, &report);
    if (conf == NULL && teller != NULL)
        report_config(teller, path, NULL, &report);
    conf_report_close(&report);
    return conf;
}

/* The user as which ephord would run this check, so that the same files are accessible. */
static int become_user(const struct try *try, const struct conf_local *local, struct errbuf *e)
{
    char user[CONF_USER_SIZE];
    const Ephor__Check *check = try->check;
    if (check->kind == EPHOR__CHECK_KIND__COMPARE && check->compare_count > 0)
        check = try->context.policy->checks[check->compare_first];
    Ephor__Role role =
        check->kind == EPHOR__CHECK_KIND__PLUGIN ? EPHOR__ROLE__LAUNCHER : EPHOR__ROLE__CHECKER;
    conf_choose_user(local, role, user);
    return privileges_drop(EPHOR__ROLE__CHECKER, user, conf_group_user(local, role, user),
                           STDERR_FILENO, e);
}

/* Root becomes that user; anybody else stays who it is, and may not read the
 * configuration: then modules are where they were installed. */
static int become_checker(struct try *try)
{
    static const char path[] = EPHOR_SYSCONFDIR "/ephor.conf";
    struct errbuf e = {.text = ""};
    int err = ERR_OK;
    bool is_root = geteuid() == 0;
    read_secrets(try);
    struct conf *usual = try->conf != NULL ? NULL : load(path, is_root ? 0 : CONF_ELSEWHERE, NULL);
    const struct conf *conf = try->conf != NULL ? try->conf : usual;
    if (conf == NULL && is_root)
        out_error(
            "'%s' cannot be loaded, so that this runs as root, unlike a checker; name the right "
            "one with --config",
            path);
    else if (is_root)
        err = become_user(try, conf_local(conf), &e);
    if (err != ERR_OK)
        out_error("%s", e.text);
    try->context.kinds =
        kinds_new(conf == NULL ? EPHOR_LIBDIR "/checks" : conf_local(conf)->modules_dir);
    conf_free(usual);
    return err;
}

/* ---------------------------------------------------------------- the run */

static void on_step(void *data, const char *text)
{
    const struct try *try = data;
    printf("%9.1f ms  ", (double)(now_mono_us() - try->started_us) / 1e3);
    out_text(text);
    putchar('\n');
    fflush(stdout);
}

static void on_observation(void *data, const struct observation *o)
{
    struct try *try = data;
    try->seen = *o;
    timer_free(try->limit);
    loop_stop(try->context.loop);
}

static bool open_context(struct check_context *context)
{
    context->loop = loop_new();
    if (context->loop == NULL)
        return false;
    context->http = http_client_new(context->loop);
    context->trust = tls_trust_new();
    context->neighbours = neighbours_new(context->loop);
    context->macs = macs_new(context->loop, context->neighbours);
    context->bystanders = bystanders_new(context->loop, context->neighbours);
    return context->http != NULL && context->trust != NULL && context->neighbours != NULL &&
           context->macs != NULL && context->bystanders != NULL;
}

static void close_context(struct check_context *context)
{
    kinds_free(context->kinds);
    if (context->loop == NULL)
        return;
    bystanders_free(context->bystanders);
    macs_free(context->macs);
    neighbours_free(context->neighbours);
    tls_trust_free(context->trust);
    http_client_free(context->http);
    loop_free(context->loop);
}

static const char *state_word(Ephor__State state)
{
    static const char *const words[] = {"ok", "warning", "critical", "unknown"};
    return words[(unsigned)state % 4];
}

/* False: out of memory. */
static bool run_one(struct try *try, const Ephor__Check *check)
{
    if (check_start(&try->context, check, on_observation, try) == NULL)
        return false;
    loop_run(try->context.loop);
    return true;
}

/* As the checkers leave their answers to each other. */
static bool run_compared(struct try *try)
{
    const Ephor__Policy *policy = try->context.policy;
    int fd = results_create();
    try->results = fd < 0 ? NULL : results_open(fd, true);
    if (fd >= 0)
        close(fd);
    try->context.results = try->results;
    for (uint32_t i = 0; try->results != NULL && i < try->check->compare_count; i++) {
        uint32_t number = try->check->compare_first + i;
        struct result result = {.started_wall_ms = now_wall_ms()};
        if (try->context.on_step != NULL)
            on_step(try, policy->checks[number]->id);
        if (!run_one(try, policy->checks[number]))
            return false;
        result.state = (uint8_t)try->seen.state;
        result.serves = try->seen.serves;
        text_copy(result.reason, sizeof(result.reason), try->seen.reason);
        text_copy(result.output, sizeof(result.output), try->seen.output);
        text_copy(result.perfdata, sizeof(result.perfdata), try->seen.perfdata);
        results_write(try->results, number, &result);
    }
    return try->results != NULL;
}

/* A checked server may say anything, and it does not drive the terminal. */
static void print_lines(const char *text)
{
    char line[RESULTS_OUTPUT_SIZE];
    while (*text != '\0') {
        size_t size = strcspn(text, "\n");
        text_format(line, sizeof(line), "%.*s", (int)size, text);
        printf("  ");
        out_text(line);
        putchar('\n');
        text += size + (text[size] == '\n');
    }
}

static void print_seen(const struct try *try)
{
    const struct observation *o = &try->seen;
    if (try->ctl->is_json) {
        json_t *json =
            json_pack("{s:s, s:s, s:s, s:s, s:s, s:f}", "check", try->check->id, "state",
                      state_word(o->state), "reason", o->reason, "output", o->output, "perfdata",
                      o->perfdata, "duration_s", (double)o->duration_us / 1e6);
        out_json(json);
        json_decref(json);
        return;
    }
    out_state(try->ctl, state_word(o->state));
    printf("  %s%s%s%s\n", try->check->id, o->reason[0] == '\0' ? "" : " (", o->reason,
           o->reason[0] == '\0' ? "" : ")");
    print_lines(o->output);
    print_lines(o->perfdata);
    if (o->serves)
        print_lines("the target serves, so this causes no restart or failover");
}

static int try_on_node(struct try *try, const Ephor__Node *node)
{
    struct conf *own =
        try->conf != NULL ? NULL : load(ctl_config_path(try->ctl), CONF_ELSEWHERE, try->ctl);
    const struct conf *conf = try->conf != NULL ? try->conf : own;
    bool is_run = conf != NULL && check_on_node_run(conf_local(conf), node, try->check, &try->seen);
    conf_free(own);
    if (is_run)
        print_seen(try);
    else
        fprintf(stderr, "For its latest result, run: ephorctl checks %s\n", try->check->id);
    return is_run ? (int)try->seen.state : EPHOR__STATE__STATE_UNKNOWN;
}

/* The exit status is that of a plugin. */
static int try_check(struct try *try)
{
    const Ephor__Node *node = check_on_node_find(try->context.policy, try->check);
    if (node != NULL)
        return try_on_node(try, node);
    if (try->ctl->wants_debug && !try->ctl->is_json) {
        try->context.on_step = on_step;
        try->context.step_data = try;
    }
    if (become_checker(try) != ERR_OK || !open_context(&try->context)) {
        close_context(&try->context);
        return EPHOR__STATE__STATE_UNKNOWN;
    }
    try->started_us = now_mono_us();
    bool is_run = (try->check->kind != EPHOR__CHECK_KIND__COMPARE || run_compared(try)) &&
                  run_one(try, try->check);
    close_context(&try->context);
    results_close(try->results);
    if (!is_run) {
        out_error("%s", err_text(ERR_NOMEM));
        return EPHOR__STATE__STATE_UNKNOWN;
    }
    print_seen(try);
    return (int)try->seen.state;
}

static void on_limit(void *data)
{
    check_cancel(data);
}

/* Nothing is closed, because that would wait for a resolver that hangs. */
void check_run_and_exit(const struct conf *conf, const Ephor__Check *check, int64_t limit_ms,
                        struct observation *seen)
{
    enum { GRACE_S = 5 };
    struct try try = {.conf = conf, .check = check, .context = {.policy = conf_policy(conf)}};
    alarm((unsigned)(limit_ms / 1000 + GRACE_S)); /* A module may block. */
    if (become_checker(&try) != ERR_OK || !open_context(&try.context))
        _exit(1);
    struct check_run *run = check_start(&try.context, check, on_observation, &try);
    try.limit = run == NULL ? NULL : timer_new(try.context.loop, on_limit, run);
    if (try.limit == NULL)
        _exit(1);
    timer_start(try.limit, limit_ms, 0);
    loop_run(try.context.loop);
    if (strcmp(try.seen.reason, "canceled") != 0)
        *seen = try.seen;
    _exit(0);
}

static int run_of(const struct ctl *ctl, const struct conf *conf, const Ephor__Policy *policy)
{
    struct try try = {.ctl = ctl, .conf = conf, .context = {.policy = policy}};
    try.check =
        find_check(policy, ctl->operands[1], ctl->operand_count > 2 ? ctl->operands[2] : NULL);
    if (try.check != NULL && try.check->kind == EPHOR__CHECK_KIND__PASSIVE) {
        out_error("%s is passive: another program runs it and sends the result", try.check->id);
        try.check = NULL;
    }
    int code = try.check == NULL ? EPHOR__STATE__STATE_UNKNOWN : try_check(&try);
    for (size_t i = 0; i < CHECK_SECRET_FILES; i++)
        pki_text_free(try.secret_texts[i]);
    return code;
}

static int run_active(const struct ctl *ctl, const struct conf *conf)
{
    char digest[DIGEST_SIZE];
    int code;
    Ephor__Policy *policy = fetch_policy(ctl, 0, digest, &code);
    if (policy == NULL)
        return EPHOR__STATE__STATE_UNKNOWN;
    code = run_of(ctl, conf, policy);
    ephor__policy__free_unpacked(policy, NULL);
    return code;
}

int run_check(const struct ctl *ctl)
{
    int code = EPHOR__STATE__STATE_UNKNOWN;
    if (strcmp(ctl->operands[0], "run") != 0) {
        out_error("'%s' is no verb of check: \"run\" is the only one", ctl->operands[0]);
        return CTL_USAGE;
    }
    struct conf *conf = ctl->config == NULL ? NULL : load(ctl->config, 0, ctl);
    if (ctl->config != NULL && conf == NULL)
        return code;
    if (conf != NULL && conf_policy(conf)->n_checks > 0) /* before any ephord knows it */
        code = run_of(ctl, conf, conf_policy(conf));
    else
        code = run_active(ctl, conf);
    conf_free(conf);
    return code;
}

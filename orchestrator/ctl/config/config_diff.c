/* ephorctl config diff and apply: what the file would change, and the change itself. The file that
 * is applied is the one that ephord reads; what is sent is which policy it has to say, and which
 * one it replaces. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/ctl/config/change_consequences.h"
#include "orchestrator/ctl/config/change_details.h"
#include "orchestrator/ctl/config/check_trials.h"
#include "orchestrator/ctl/config/named_files.h"
#include "orchestrator/ctl/config/policy_text.h"
#include "orchestrator/ctl/failures/failures.h"
#include "orchestrator/machine/policy/policy_diff.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/policy/policy_forms.h"
#include "orchestrator/machine/policy/policy_pack.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RED "\033[31m"
#define GREEN "\033[32m"
#define PLAIN "\033[0m"

/* ---------------------------------------------------------------- changes */

struct changes {
    const struct ctl *ctl;
    json_t *to; /* NULL: They are printed. */
    struct conf_index index;
};

static void print_value(const struct ctl *ctl, const char *colour, const char *value)
{
    fputs(ctl->has_colour ? colour : "", stdout);
    out_text(value == NULL ? "none" : value);
    fputs(ctl->has_colour ? PLAIN : "", stdout);
}

static void print_change(const struct ctl *ctl, const struct policy_change *change)
{
    out_text(change->object);
    if (change->kind != POLICY_CHANGED) {
        bool is_new = change->kind == POLICY_ADDED;
        fputs(": ", stdout);
        print_value(ctl, is_new ? GREEN : RED, is_new ? "added" : "removed");
    } else {
        printf("%s%s: ", change->object[0] == '\0' ? "" : ".", change->setting);
        print_value(ctl, RED, change->old_value);
        fputs(" -> ", stdout);
        print_value(ctl, GREEN, change->new_value);
    }
    putchar('\n');
}

static void on_change(void *data, const struct policy_change *found)
{
    struct changes *changes = data;
    struct policy_change change = *found;
    const struct conf_row *row =
        change.setting == NULL
            ? NULL
            : policy_text_find_row(&changes->index, change.object, change.setting);
    const char **missing = change.old_value == NULL ? &change.old_value : &change.new_value;
    const char *other = change.old_value == NULL ? change.new_value : change.old_value;
    if (*missing == NULL && row != NULL && row->fallback != NULL &&
        strcmp(row->fallback, other) != 0)
        *missing = row->fallback;
    if (changes->to != NULL)
        json_array_append_new(changes->to, change_to_json(&change));
    else
        print_change(changes->ctl, &change);
}

int64_t report_changes(const struct ctl *ctl, const Ephor__Policy *old, const Ephor__Policy *fresh,
                       json_t *to)
{
    struct changes changes = {.ctl = ctl, .to = to};
    conf_index_init(&changes.index);
    return (int64_t)policy_diff(old, fresh, on_change, &changes);
}

/* ---------------------------------------------------------------- both sides */

struct sides {
    json_t *config; /* what the API says of it */
    const char *path;
    const struct config_draft *draft; /* NULL: The files are as ephord would read them. */
    bool is_daemons;                  /* the file is the one that ephord reads */
    struct conf *conf;
    struct conf_report report;
    enum policy_form form; /* The daemon expands the file to this form. */
    char file_digest[DIGEST_SIZE];
    Ephor__Policy *policy; /* in force */
    char digest[DIGEST_SIZE];
};

/* The releases are recognised by what their API lacks: two of them report 0.2.0. */
static enum policy_form find_daemons_form(const struct ctl *ctl, const json_t *config)
{
    struct api_answer answer;
    struct errbuf e;
    if (json_object_get(config, "file_is_outdated") == NULL)
        return POLICY_FORM_0_1;
    if (json_flag(config, "has_written_budgets"))
        return POLICY_FORM_CURRENT;
    if (strlen(json_text(config, "digest")) > EXPANSION_DIGEST_LENGTH ||
        api_call_server(&ctl->server, route_path(HANDLER_DISCOVERY), NULL, ELECTION_MS, &answer,
                        &e) != ERR_OK)
        return POLICY_FORM_0_4;
    api_answer_close(&answer);
    return answer.status == 404 ? POLICY_FORM_0_2 : POLICY_FORM_0_4;
}

static int load_file(const struct ctl *ctl, struct sides *sides)
{
    if (sides->draft != NULL)
        conf_load_part(sides->path, sides->draft->part, &sides->conf, &sides->report);
    else
        conf_load(sides->path, &sides->conf, &sides->report);
    if (sides->conf == NULL) {
        report_config(ctl, sides->path, NULL, &sides->report);
        return CTL_FAILED;
    }
    sides->form = find_daemons_form(ctl, sides->config);
    policy_digest_in_form(conf_packed(sides->conf), sides->form, sides->file_digest);
    return CTL_OK;
}

/* 0, or it was said what went wrong. Close in both cases. */
static int open_sides(const struct ctl *ctl, const struct config_draft *draft, struct sides *sides)
{
    *sides = (struct sides){.draft = draft};
    conf_report_init(&sides->report);
    int code = ctl_get(ctl, "/api/v1/config", &sides->config);
    if (code != CTL_OK)
        return code;
    sides->is_daemons = ctl->operand_count < 2;
    sides->path = sides->is_daemons ? json_text(sides->config, "path") : ctl->operands[1];
    if (sides->is_daemons && sides->path[0] != '/') {
        out_error("ephord reads '%s', which is not an absolute path: name the file", sides->path);
        return CTL_FAILED;
    }
    sides->is_daemons |= !api_is_remote(ctl->server.address) &&
                         strcmp(sides->path, json_text(sides->config, "path")) == 0;
    code = load_file(ctl, sides);
    if (code == CTL_OK)
        sides->policy = fetch_policy(ctl, 0, sides->digest, &code);
    return code;
}

static void close_sides(struct sides *sides)
{
    ephor__policy__free_unpacked(sides->policy, NULL);
    conf_free(sides->conf);
    conf_report_close(&sides->report);
    json_decref(sides->config);
}

static json_t *make_body(const struct ctl *ctl, const struct sides *sides)
{
    json_t *body = json_pack("{s:s, s:s}", "digest", sides->file_digest, "replaces", sides->digest);
    if (ctl->forces) /* earlier versions reject the field */
        json_object_set_new(body, "force", json_true());
    if (ctl->overwrites)
        json_object_set_new(body, "overwrite", json_true());
    return body;
}

static const Ephor__Policy *unpack_file(const struct sides *sides, struct arena *arena)
{
    if (sides->form == POLICY_FORM_CURRENT)
        return conf_policy(sides->conf);
    ProtobufCBinaryData bytes = policy_in_form(conf_packed(sides->conf), sides->form);
    const Ephor__Policy *policy = policy_unpack(&bytes, arena);
    PRE(policy != NULL);
    free(bytes.data);
    return policy;
}

/* Returns true if the policies differ. The leases in an expansion also depend on the local timing
 * of the quorum, and a guessed source lacks what labels have changed. */
static bool compare_sides(const struct ctl *ctl, const struct sides *sides, json_t *to)
{
    static const struct policy_change derived = {
        POLICY_CHANGED, "", "derived", "the same settings",
        "other values from labels or the timing of the quorum"};
    if (digest_matches(sides->file_digest, sides->digest))
        return false;
    struct arena arena = {.blocks = NULL};
    const Ephor__Policy *file = unpack_file(sides, &arena);
    if (report_changes(ctl, sides->policy, file, to) == 0)
        on_change(&(struct changes){.ctl = ctl, .to = to}, &derived);
    else if (to != NULL)
        changes_add_details(to, sides->policy, file);
    arena_close(&arena);
    return true;
}

enum { TRIAL_PASSED = 200, TRIAL_REFUSED = 409 };

/* Writes the setting that needs a restart, or "". Releases up to 0.3.0 name it only in words. */
static void read_restart(const json_t *refusal, char setting[ERR_TEXT_SIZE])
{
    const char *message = json_text(refusal, "message");
    text_copy(setting, ERR_TEXT_SIZE, json_text(refusal, "restart"));
    const char *end = setting[0] == '\0' ? strstr(message, CONF_NEEDS_RESTART) : NULL;
    if (end != NULL)
        text_format(setting, ERR_TEXT_SIZE, "%.*s", (int)(end - message), message);
}

/* Asks ephord whether it would adopt its file now, which only operators may. Returns the HTTP
 * status. `setting` is that of read_restart, or NULL. */
static uint32_t try_file(const struct ctl *ctl, const struct sides *sides, char text[ERR_TEXT_SIZE],
                         char *setting)
{
    json_t *body = make_body(ctl, sides);
    json_object_set_new(body, "trial", json_true());
    json_t *refusal;
    uint32_t status = ctl_try(ctl, route_path(HANDLER_CONFIG_APPLY), body, &refusal);
    text_copy(text, ERR_TEXT_SIZE, json_text(refusal, "message"));
    if (setting != NULL)
        read_restart(refusal, setting);
    json_decref(refusal);
    return status;
}

/* They follow the changes, which can be many, and never change the exit status. */
static void print_warnings(const struct ctl *ctl, const struct sides *sides)
{
    if (ctl->is_json || ctl->is_quiet)
        return;
    fflush(stdout);
    fputs(buf_string(&sides->report.warnings), stderr);
}

static json_t *find_consequences(const struct ctl *ctl, const struct sides *sides, bool is_change)
{
    if (is_change && !ctl->is_json)
        report_new_powers(sides->policy, conf_policy(sides->conf));
    return is_change && sides->form <= POLICY_FORM_0_4
               ? report_consequences(ctl, sides->policy, conf_packed(sides->conf))
               : json_null();
}

/* What failures would do under the file's policy; it is printed unless JSON is wanted. It never
 * changes the exit status. NULL: not wanted. */
static json_t *analyse_failures(const struct ctl *ctl, const struct sides *sides)
{
    if (ctl->skips_failures)
        return NULL;
    json_t *failures = failures_analyse(ctl, sides->conf, FAILURES_CHANGE_MS);
    if (!ctl->is_json)
        failures_print_brief(ctl, failures);
    return failures;
}

/* ---------------------------------------------------------------- diff */

static int print_diff(const struct ctl *ctl, const struct sides *sides)
{
    char refusal[ERR_TEXT_SIZE] = "ephord reads another file", setting[ERR_TEXT_SIZE] = "";
    uint32_t trial = sides->is_daemons ? try_file(ctl, sides, refusal, setting) : 0;
    bool needs_restart = setting[0] != '\0';
    if (ctl->wants_exit_code && trial != TRIAL_PASSED && !needs_restart) {
        out_error("%s: %s",
                  trial == TRIAL_REFUSED ? "it would be rejected"
                                         : "cannot find out whether it needs a restart",
                  refusal);
        return DIFF_ERROR;
    }
    json_t *changes = ctl->is_json ? json_array() : NULL;
    bool differs = compare_sides(ctl, sides, changes);
    print_warnings(ctl, sides);
    bool would_be_refused = differs && trial == TRIAL_REFUSED;
    json_t *failures = differs && !would_be_refused ? analyse_failures(ctl, sides) : NULL;
    json_t *consequences = find_consequences(ctl, sides, differs && !would_be_refused);
    if (ctl->is_json) {
        json_t *json =
            json_pack("{s:s, s:O, s:s, s:s, s:b, s:o}", "path", sides->path, "number",
                      json_object_get(sides->config, "number"), "digest", sides->digest,
                      "file_digest", sides->file_digest, "differs", differs, "changes", changes);
        json_object_set_new(json, "refusal", would_be_refused ? json_string(refusal) : json_null());
        json_object_set_new(json, "restart", needs_restart ? json_string(setting) : json_null());
        json_object_set(json, "failures", failures != NULL ? failures : json_null());
        json_object_set(json, "consequences", consequences);
        json_object_set_new(json, "warnings", json_of_lines(&sides->report.warnings));
        out_json(json);
        json_decref(json);
    } else if (needs_restart) {
        out_line("%s: changed, and needs a restart: systemctl restart ephor", setting);
    } else if (!differs) {
        printf("%s contains the active policy\n", sides->path);
    }
    json_decref(failures);
    json_decref(consequences);
    if (would_be_refused)
        out_error("it would be rejected: %s", refusal);
    if (ctl->wants_exit_code && needs_restart)
        return DIFF_RESTART;
    return differs ? DIFF_DIFFERS : DIFF_SAME;
}

int diff_config(const struct ctl *ctl)
{
    struct sides sides;
    int code = open_sides(ctl, NULL, &sides) == CTL_OK ? print_diff(ctl, &sides) : DIFF_ERROR;
    close_sides(&sides);
    return code;
}

/* ---------------------------------------------------------------- apply */

static bool is_outdated(const struct sides *sides)
{
    json_t *history = json_object_get(sides->config, "history");
    const char *expansion = digest_of_expansion(sides->file_digest);
    return json_find(history, "digest", sides->file_digest) != NULL ||
           (json_find(history, "digest", expansion) != NULL &&
            strcmp(expansion, digest_of_expansion(sides->digest)) != 0);
}

/* Other commands may run on nodes. */
static bool is_needed_everywhere(const char *setting)
{
    return strstr(setting, "secret") != NULL || text_starts_with(setting, "tls_") ||
           strcmp(setting, "before_move") == 0 || strcmp(setting, "after_move") == 0;
}

/* A controller reads a secret only if its own file names it, and secrets are never in the log. */
static void remind_of_files(const struct ctl *ctl, const struct sides *sides)
{
    struct errbuf e;
    json_auto_t *cluster = ctl_ask(ctl, "/api/v1/cluster", ELECTION_MS, &e);
    if (json_array_size(json_object_get(cluster, "members")) <= 1)
        return;
    json_auto_t *named = named_files_list(sides->conf);
    const ProtobufCBinaryData *fresh = conf_packed(sides->conf);
    ProtobufCBinaryData old = policy_pack(sides->policy);
    const char *path;
    const json_t *setting;
    json_object_foreach(named, path, setting)
    {
        if (is_needed_everywhere(json_string_value(setting)) &&
            memmem(fresh->data, fresh->len, path, strlen(path)) != NULL &&
            memmem(old.data, old.len, path, strlen(path)) == NULL)
            out_line("The other controllers need the new file %s: put it there, and run "
                     "'ephorctl config pull' there.",
                     path);
    }
    free(old.data);
}

/* The results never change the exit status. Returns JSON's null if they are not wanted. */
static json_t *try_checks(const struct ctl *ctl, const struct sides *sides)
{
    if (ctl->skips_checks || ctl->is_quiet)
        return json_null();
    struct arena arena = {.blocks = NULL};
    json_t *checks =
        check_trials_of_change(ctl, sides->conf, sides->policy, unpack_file(sides, &arena));
    arena_close(&arena);
    return checks;
}

static bool is_agreed(const struct ctl *ctl, const struct sides *sides, bool differs)
{
    return (!differs || ask_yes(ctl, "Apply it on all controllers?")) &&
           (sides->draft == NULL || sides->draft->put_in_place(sides->draft->data));
}

/* Without a difference it is applied all the same: ephord reads its local settings anew. */
static int apply(const struct ctl *ctl, const struct sides *sides)
{
    char refusal[ERR_TEXT_SIZE];
    bool differs = !digest_matches(sides->file_digest, sides->digest);
    if (differs && !ctl->is_json)
        compare_sides(ctl, sides, NULL);
    print_warnings(ctl, sides);
    /* ephord cannot read a draft, and judges it when it is applied. */
    uint32_t trial = !differs               ? 0
                     : sides->draft != NULL ? TRIAL_PASSED
                                            : try_file(ctl, sides, refusal, NULL);
    if (trial == TRIAL_REFUSED) {
        out_error("%s", refusal);
        return CTL_REFUSED;
    }
    json_t *answer = NULL, *failures = differs ? analyse_failures(ctl, sides) : NULL;
    json_t *checks = trial == TRIAL_PASSED ? try_checks(ctl, sides) : json_null();
    json_t *consequences = find_consequences(ctl, sides, differs);
    if (differs && !ctl->is_json && sides->draft == NULL && is_outdated(sides))
        puts("THIS FILE IS OUTDATED: it contains an earlier policy, so this undoes later changes.");
    int code = !is_agreed(ctl, sides, differs) ? CTL_FAILED
                                               : ctl_send(ctl, route_path(HANDLER_CONFIG_APPLY),
                                                          make_body(ctl, sides), &answer);
    if (code == CTL_OK) {
        json_object_set(answer, "failures", failures != NULL ? failures : json_null());
        json_object_set(answer, "checks", checks);
        json_object_set(answer, "consequences", consequences);
        json_object_set_new(answer, "warnings", json_of_lines(&sides->report.warnings));
        report_in_force(ctl, answer);
    }
    json_decref(failures);
    json_decref(checks);
    json_decref(consequences);
    if (code == CTL_OK && differs && !ctl->is_json)
        remind_of_files(ctl, sides);
    json_decref(answer);
    return code;
}

int apply_config_on(const struct ctl *ctl, const char *base, const struct config_draft *draft)
{
    struct sides sides;
    int code = open_sides(ctl, draft, &sides);
    if (code == CTL_OK && base != NULL && strcmp(base, sides.digest) != 0) {
        out_error("someone has changed the configuration in the meantime: repeat this command");
        code = CTL_REFUSED;
    }
    if (code == CTL_OK)
        code = apply(ctl, &sides);
    close_sides(&sides);
    return code;
}

int apply_config(const struct ctl *ctl)
{
    return apply_config_on(ctl, NULL, NULL);
}

/* ephorctl config: its verbs; and the policies that were in force: history and rollback. */
#include "orchestrator/ctl/complete.h"
#include "orchestrator/ctl/config/change_consequences.h"
#include "orchestrator/ctl/output/table.h"
#include "orchestrator/machine/policy/policy_pack.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int64_t number_of(const json_t *policy)
{
    return json_integer_value(json_object_get(policy, "number"));
}

/* ---------------------------------------------------------------- history */

static void cell_kept(struct cell *cell)
{
    bool is_in_force = json_flag(cell->row, "in_force");
    cell->value = is_in_force ? "active" : json_flag(cell->row, "kept") ? "" : "not kept";
    cell->colour = is_in_force ? COLOUR_GREEN : NULL;
}

static const struct column policy_columns[] = {
    {"NUMBER", "number", cell_number, 0},
    {"SINCE", "at", cell_clock, 0},
    {"STATE", "", cell_kept, 0},
    {"AUTHOR", "author", cell_text, 0},
    {"CHANGES", "changes", cell_text, COLUMN_WRAP},
    {0},
};

int show_config_history(const struct ctl *ctl)
{
    json_t *config;
    int code = ctl_get(ctl, "/api/v1/config", &config);
    if (code != CTL_OK)
        return code;
    if (ctl->is_json) {
        out_json(config);
        json_decref(config);
        return CTL_OK;
    }
    table_print_all(ctl, policy_columns, json_object_get(config, "history"));
    if (json_flag(config, "file_differs") && !wants_rows(ctl))
        printf("The file of %s contains another policy: 'ephorctl config diff' shows the "
               "differences.\n",
               json_text(config, "controller"));
    json_decref(config);
    return CTL_OK;
}

/* ---------------------------------------------------------------- rollback */

/* Which one is wanted: by number, or the one before that in force. 0: it is said why none. */
static int64_t choose(const struct ctl *ctl, const json_t *config)
{
    const json_t *history = json_object_get(config, "history");
    int64_t number = 0;
    if (ctl->operand_count > 1) {
        read_policy_number(ctl->operands[1], &number);
        return number;
    }
    if (json_array_size(history) > 1)
        return number_of(json_array_get(history, json_array_size(history) - 2));
    out_error("there is no policy before the active one");
    return 0;
}

static int roll_back(const struct ctl *ctl, int64_t number, const Ephor__Policy *old,
                     const char *digest)
{
    char wanted_digest[DIGEST_SIZE];
    int code;
    Ephor__Policy *wanted = fetch_policy(ctl, number, wanted_digest, &code);
    if (wanted == NULL)
        return code;
    if (!ctl->is_json) {
        printf("Back to policy %lld:\n", (long long)number);
        report_changes(ctl, old, wanted, NULL);
        ProtobufCBinaryData packed = policy_pack(wanted);
        json_decref(report_consequences(ctl, old, &packed));
        free(packed.data);
    }
    ephor__policy__free_unpacked(wanted, NULL);
    if (!ask_yes(ctl, "Activate it on all controllers?"))
        return CTL_FAILED;
    json_t *answer,
        *body = json_pack("{s:I, s:s}", "number", (json_int_t)number, "replaces", digest);
    if (ctl->forces) /* earlier versions reject the field */
        json_object_set_new(body, "force", json_true());
    code = ctl_send(ctl, route_path(HANDLER_CONFIG_ROLLBACK), body, &answer);
    if (code == CTL_OK)
        report_in_force(ctl, answer);
    if (code == CTL_OK && !ctl->is_json)
        puts("No file was changed: 'ephorctl config pull' writes those of this policy here.");
    json_decref(answer);
    return code;
}

int rollback_config(const struct ctl *ctl)
{
    char digest[DIGEST_SIZE];
    json_t *config;
    int code = ctl_get(ctl, "/api/v1/config", &config);
    if (code != CTL_OK)
        return code;
    int64_t number = choose(ctl, config);
    json_decref(config);
    if (number == 0)
        return CTL_USAGE;
    Ephor__Policy *old = fetch_policy(ctl, 0, digest, &code);
    if (old == NULL)
        return code;
    code = roll_back(ctl, number, old, digest);
    ephor__policy__free_unpacked(old, NULL);
    return code;
}

/* ---------------------------------------------------------------- the verbs */

static const struct config_verb {
    const char *name, *synopsis;
    int operands_max;
    bool may_ask, may_be_consistent; /* does it take --yes and --force, --consistent */
    int (*run)(const struct ctl *ctl);
} verbs[] = {
    {"check",
     "check [FILE] [--as PATH] [--config FILE] [--failures] [--time-limit TIME] [--exit-code]", 1,
     false, false, check_config},
    {"show", "show [NUMBER] [--consistent]", 1, false, true, show_config},
    {"diff", "diff [FILE] [--consistent] [--no-failures] [--time-limit TIME] [--exit-code]", 1,
     false, true, diff_config},
    {"apply",
     "apply [--yes] [--force] [--overwrite] [--skip-checks] [--no-failures] [--time-limit TIME]", 0,
     true, false, apply_config},
    {"edit", "edit [FILE] [--yes] [--force] [--skip-checks] [--no-failures] [--time-limit TIME]", 1,
     true, false, edit_config},
    {"pull", "pull", 0, false, false, pull_config},
    {"history", "history [--consistent]", 0, false, true, show_config_history},
    {"rollback", "rollback [NUMBER] [--yes] [--force]", 1, true, false, rollback_config},
    {"gate", "gate NODE [FILE] | --program", 2, false, false, gate_config},
};

/* The gate's program instead of a node's needs: only there, and without a node. */
static bool is_program_right(const struct ctl *ctl, const struct config_verb *verb)
{
    return verb->run == gate_config ? ctl->wants_program == (ctl->operand_count == 1)
                                    : !ctl->wants_program;
}

/* check analyses failures on request, diff and apply unless they are asked not to. */
static bool are_failure_options_right(const struct ctl *ctl, const struct config_verb *verb)
{
    if (verb->run == check_config && ctl->wants_failures)
        return !ctl->skips_failures;
    bool is_change =
        verb->run == diff_config || verb->run == apply_config || verb->run == edit_config;
    return !ctl->wants_failures && (!ctl->wants_exit_code || verb->run == diff_config) &&
           (is_change || (!ctl->skips_failures && ctl->time_limit_ms == 0));
}

static bool are_apply_options_right(const struct ctl *ctl, const struct config_verb *verb)
{
    return verb->run == apply_config ||
           (!ctl->overwrites && (verb->run == edit_config || !ctl->skips_checks));
}

/* Does it compare with the daemon's own file, and is that on another machine? */
static bool needs_file_there(const struct ctl *ctl, const struct config_verb *verb)
{
    bool is_own = verb->run == apply_config || verb->run == edit_config ||
                  verb->run == pull_config || (verb->run == diff_config && ctl->operand_count == 1);
    if (!is_own || !api_is_remote(ctl->server.address))
        return false;
    out_error("this command uses the file of that controller: run it there%s",
              verb->run == diff_config ? ", or name a file of this machine" : "");
    return true;
}

const char *config_verb_at(size_t i)
{
    return i < sizeof(verbs) / sizeof(verbs[0]) ? verbs[i].synopsis : NULL;
}

int run_config(const struct ctl *ctl)
{
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        const struct config_verb *verb = &verbs[i];
        if (strcmp(verb->name, ctl->operands[0]) != 0)
            continue;
        if (ctl->operand_count - 1 <= verb->operands_max &&
            (verb->may_ask || (!ctl->says_yes && !ctl->forces)) &&
            (verb->run == check_config || (ctl->place == NULL && ctl->config == NULL)) &&
            are_apply_options_right(ctl, verb) &&
            (verb->may_be_consistent || !ctl->is_consistent) &&
            (verb->run == show_config_history || !wants_rows(ctl)) && is_program_right(ctl, verb) &&
            are_failure_options_right(ctl, verb))
            return needs_file_there(ctl, verb) ? CTL_USAGE : verb->run(ctl);
        out_error("usage: ephorctl config %s", verb->synopsis);
        return CTL_USAGE;
    }
    out_error("there is no 'config %s'; there are:", ctl->operands[0]);
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
        fprintf(stderr, "  ephorctl config %s\n", verbs[i].synopsis);
    return CTL_USAGE;
}

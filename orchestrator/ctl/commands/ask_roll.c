/* ephorctl roll: start rolling maintenance, or change it. */
#include "orchestrator/ctl/commands/roll.h"

#include "orchestrator/base/text.h"
#include "orchestrator/machine/roll.h"

#include <stdio.h>
#include <string.h>

static json_t *make_body(const struct ctl *ctl)
{
    json_t *body = json_object();
    if (ctl->reason != NULL)
        json_object_set_new(body, "reason", json_string(ctl->reason));
    return body;
}

/* ---------------------------------------------------------------- start */

/* False if a text is not UTF-8. */
static bool add_texts(json_t *body, const char *key, const char *const *texts, int count)
{
    json_t *array = json_array();
    bool is_whole = true;
    for (int i = 0; i < count; i++)
        is_whole = json_array_append_new(array, json_string(texts[i])) == 0 && is_whole;
    json_object_set_new(body, key, array);
    return is_whole;
}

static bool add_duration(json_t *body, const char *key, const char *text)
{
    int64_t ms;
    if (text == NULL)
        return true;
    if (text_parse_duration(text, &ms))
        return json_object_set_new(body, key, json_integer(ms)) == 0;
    out_error("'%s' is not a time such as \"30s\" or \"2h\"", text);
    return false;
}

static bool add_parallel(json_t *body, const char *text)
{
    int64_t count = ROLL_NODES_MAX;
    if (text == NULL)
        return true;
    if (strcmp(text, "auto") == 0 || text_parse_int(text, 1, ROLL_NODES_MAX, &count))
        return json_object_set_new(body, "parallel", json_integer(count)) == 0;
    out_error("'%s' is not a number from 1 to %d, and not \"auto\"", text, ROLL_NODES_MAX);
    return false;
}

static bool fill_plan(const struct ctl *ctl, json_t *body)
{
    const struct roll_options *o = &ctl->roll;
    json_object_set_new(body, "reboot", json_boolean(o->reboots));
    json_object_set_new(body, "allow_outage", json_boolean(o->allows_outage));
    json_object_set_new(body, "stay", json_boolean(ctl->stays));
    if (json_object_set_new(body, "command", json_string(o->command)) != 0 ||
        !add_texts(body, "nodes", (const char *const *)ctl->operands, ctl->operand_count) ||
        !add_texts(body, "except", o->except.items, o->except.count) ||
        !add_texts(body, "hours", o->hours.items, o->hours.count)) {
        out_error("an argument is not UTF-8");
        return false;
    }
    return add_parallel(body, o->parallel) && add_duration(body, "timeout_ms", o->timeout) &&
           add_duration(body, "settle_ms", o->settle);
}

static int preview(const struct ctl *ctl, json_t *body)
{
    struct ctl patient = *ctl;
    json_t *answer;
    patient.patience_ms = ELECTION_MS; /* the policy that allows it may be a moment old */
    int code = ctl_send(&patient, "/api/v1/roll/preview", json_incref(body), &answer);
    if (code == CTL_OK)
        code = print_roll_preview(ctl, answer);
    json_decref(answer);
    return code;
}

/* With --wait and --json, only the end is printed. */
static int post(const struct ctl *ctl, const char *action, json_t *body)
{
    char path[64];
    json_t *answer = NULL;
    text_format(path, sizeof(path), "/api/v1/roll/%s", action);
    int code = ctl->is_json && ctl->waits ? ctl_send(ctl, path, body, &answer)
                                          : ctl_post(ctl, path, body, NULL);
    json_decref(answer);
    return code == CTL_OK && ctl->waits ? follow_roll(ctl) : code;
}

static int start(const struct ctl *ctl)
{
    json_t *body = make_body(ctl);
    int code = fill_plan(ctl, body) ? preview(ctl, body) : CTL_USAGE;
    if (code == CTL_OK && !ctl->is_dry_run)
        code = ask_yes(ctl, "Start?") ? post(ctl, "start", json_incref(body)) : CTL_FAILED;
    if (code == CTL_OK && !ctl->is_dry_run && !ctl->waits && !ctl->is_json)
        puts("'ephorctl roll status' shows its progress.");
    json_decref(body);
    return code;
}

/* ---------------------------------------------------------------- the verbs */

static bool has_start_options(const struct ctl *ctl)
{
    const struct roll_options *o = &ctl->roll;
    return o->reboots || o->allows_outage || o->parallel != NULL || o->timeout != NULL ||
           o->settle != NULL || o->except.count > 0 || o->hours.count > 0 || ctl->stays ||
           ctl->is_dry_run;
}

static int usage(const char *text)
{
    out_error("%s; see 'ephorctl roll --help'", text);
    return CTL_USAGE;
}

static bool is_change(const char *verb)
{
    static const char *const verbs[] = {"pause", "resume", "retry", "skip", "cancel"};
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
        if (strcmp(verbs[i], verb) == 0)
            return true;
    return false;
}

int ask_roll(const struct ctl *ctl)
{
    const char *verb = ctl->operand_count > 0 ? ctl->operands[0] : "status";
    bool is_status = ctl->roll.command == NULL && strcmp(verb, "status") == 0;
    bool skips = strcmp(verb, "skip") == 0;
    if (!is_status && (ctl->watch_s > 0 || ctl->is_consistent))
        return usage("--watch and --consistent are for 'roll status'");
    if (ctl->roll.command != NULL)
        return start(ctl);
    if (has_start_options(ctl) || (!is_status && !is_change(verb)))
        return usage("a new roll needs --run COMMAND");
    if (skips ? ctl->operand_count != 2 : ctl->operand_count > 1)
        return usage(skips ? "name one node to skip" : "there are too many arguments");
    if (is_status)
        return ctl->waits ? follow_roll(ctl) : show_roll(ctl);
    json_t *body = make_body(ctl);
    if (skips)
        json_object_set_new(body, "node", json_string(ctl->operands[1]));
    return post(ctl, verb, body);
}

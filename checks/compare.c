/* Do all members of a service answer the same? Nobody is asked: the latest answers of another
 * check, which are in the results table, are laid side by side. This check is about one member;
 * each of the others has its own. */
#include "checks/check_ops.h"

#include "checks/perfdata.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { STALE_INTERVALS = 3, LIST_SIZE = 512 };

struct answer {
    const char *node;
    char text[RESULTS_OUTPUT_SIZE];
    double number; /* NAN: it is none */
};

struct comparison {
    const struct check_context *context;
    const Ephor__Check *check;
    const char *value, *lag_max; /* settings; lag_max "": they must be equal */
    uint32_t members;            /* of the service */
    struct answer *answers;      /* of those that have one */
    uint32_t count;
    const struct answer *own; /* NULL: this member has none */
};

static const char *param(const Ephor__Check *check, const char *name)
{
    size_t size = strlen(name);
    for (size_t i = 0; i < check->n_params; i++)
        if (strncmp(check->params[i], name, size) == 0 && check->params[i][size] == '=')
            return check->params[i] + size + 1;
    return "";
}

/* ---------------------------------------------------------------- what they answered */

/* The whole first word has to be a number: a "0/3000148" is none. */
static double number_in(const char *text)
{
    char *end;
    size_t sign = *text == '-' || *text == '+';
    if (!isdigit((unsigned char)text[sign]))
        return NAN;
    double number = strtod(text, &end);
    return *end == '\0' || isspace((unsigned char)*end) ? number : NAN;
}

static bool take_figure(const char *perfdata, const char *label, struct answer *answer)
{
    struct perfdata_item item;
    while (perfdata_next(&perfdata, &item)) {
        if (strcmp(item.label, label) != 0 || !item.has_value)
            continue;
        answer->number = item.value;
        text_format(answer->text, sizeof(answer->text), "%.15g%s", item.value,
                    item.kind == PERFDATA_COUNTER ? "" : item.unit);
        return true;
    }
    return false;
}

/* What a failed check says is no answer of its target. Neither is the line about a certificate that
 * expires soon, which precedes the answer. */
static bool take_output(const struct result *result, struct answer *answer)
{
    const char *second = strchr(result->output, '\n');
    bool is_preceded = second != NULL && strcmp(result->reason, "certificate") == 0;
    if (result->state > EPHOR__STATE__STATE_WARNING && !result->serves)
        return false;
    text_copy(answer->text, sizeof(answer->text), is_preceded ? second + 1 : result->output);
    answer->text[strcspn(answer->text, "\n")] = '\0';
    answer->number = number_in(answer->text);
    return true;
}

static bool take_answer(const struct comparison *c, uint32_t number, struct answer *answer)
{
    const Ephor__Policy *policy = c->context->policy;
    const Ephor__Check *of = policy->checks[number];
    int64_t age_max_ms = STALE_INTERVALS * (int64_t)of->interval_ms + of->timeout_ms;
    struct result result;
    if (of->scope != EPHOR__SCOPE__MEMBER)
        return false;
    answer->node = policy->nodes[policy->members[of->target]->node]->name;
    if (!results_read(c->context->results, number, &result) ||
        result.policy_index != c->context->policy_index ||
        now_wall_ms() - result.started_wall_ms > age_max_ms)
        return false;
    return strcmp(c->value, "output") == 0 ? take_output(&result, answer)
                                           : take_figure(result.perfdata, c->value, answer);
}

static void take_answers(struct comparison *c)
{
    for (uint32_t i = 0; i < c->members; i++) {
        uint32_t number = c->check->compare_first + i;
        struct answer *answer = &c->answers[c->count];
        if (!take_answer(c, number, answer) || (c->lag_max[0] != '\0' && isnan(answer->number)))
            continue;
        if (c->context->policy->checks[number]->target == c->check->target)
            c->own = answer;
        c->count++;
    }
}

/* ---------------------------------------------------------------- side by side */

static uint32_t count_like(const struct comparison *c, const struct answer *like)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < c->count; i++)
        count += strcmp(c->answers[i].text, like->text) == 0;
    return count;
}

/* The answer that more than half of all members have; NULL: none. Boyer and Moore: what a majority
 * has survives when each pair of different answers is struck out. */
static const struct answer *find_majority(const struct comparison *c)
{
    const struct answer *left = NULL;
    uint32_t lead = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        if (lead == 0)
            left = &c->answers[i];
        if (strcmp(left->text, c->answers[i].text) == 0)
            lead++;
        else
            lead--;
    }
    return 2 * count_like(c, left) > c->members ? left : NULL;
}

static void write_list(const struct comparison *c, char text[LIST_SIZE])
{
    size_t used = 0;
    for (uint32_t i = 0; i < c->count && used < LIST_SIZE - 1; i++) {
        text_format(text + used, LIST_SIZE - used, "%s%s '%.60s'", i == 0 ? "" : ", ",
                    c->answers[i].node, c->answers[i].text);
        used += strlen(text + used);
    }
}

static void judge_equal(struct check_run *run, const struct comparison *c)
{
    const struct answer *most = find_majority(c);
    uint32_t alike = count_like(c, c->own);
    char list[LIST_SIZE];
    if (alike == c->count)
        check_set_result(run, EPHOR__STATE__STATE_OK, NULL, "%u of %u members have '%.200s'", alike,
                         c->members, c->own->text);
    else if (most == NULL) {
        write_list(c, list);
        check_set_result(run, EPHOR__STATE__STATE_WARNING, "differs",
                         "members differ, and no value has a majority: %s", list);
    } else if (strcmp(most->text, c->own->text) == 0)
        check_set_result(run, EPHOR__STATE__STATE_OK, NULL, "it has '%.200s', as %u of %u members",
                         c->own->text, alike, c->members);
    else
        check_set_result(run, EPHOR__STATE__STATE_CRITICAL, "differs",
                         "it has '%.200s', but %u of %u members have '%.200s'", c->own->text,
                         count_like(c, most), c->members, most->text);
}

static void judge_lag(struct check_run *run, const struct comparison *c)
{
    struct observation *o = &run->observation;
    double lag_max = strtod(c->lag_max, NULL);
    const struct answer *top = c->own;
    for (uint32_t i = 0; i < c->count; i++)
        if (c->answers[i].number > top->number)
            top = &c->answers[i];
    double lag = top->number - c->own->number;
    if (lag > lag_max)
        check_set_result(run, EPHOR__STATE__STATE_CRITICAL, "differs",
                         "it has %.15g, %.15g behind the %.15g of %s; at most %s is wanted",
                         c->own->number, lag, top->number, top->node, c->lag_max);
    else if (lag > 0)
        check_set_result(run, EPHOR__STATE__STATE_OK, NULL,
                         "it has %.15g, %.15g behind the %.15g of %s", c->own->number, lag,
                         top->number, top->node);
    else
        check_set_result(run, EPHOR__STATE__STATE_OK, NULL, "it has %.15g, the highest",
                         top->number);
    text_format(o->perfdata, sizeof(o->perfdata), "lag=%.15g;;%s;0", lag, c->lag_max);
}

static void judge(struct check_run *run, const struct comparison *c)
{
    const char *of = param(c->check, "of");
    if (c->own == NULL)
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "no-data",
                         "check '%s' has no %s of this member%s", of, c->value,
                         c->lag_max[0] == '\0' ? " now" : " now, or it is no number");
    else if (c->count == 1 && c->members > 1)
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "no-data",
                         "check '%s' has no %s of other members now", of, c->value);
    else if (c->lag_max[0] == '\0')
        judge_equal(run, c);
    else
        judge_lag(run, c);
}

static int compare_start(struct check_run *run, const Ephor__Check *check)
{
    const struct check_context *context = run->context;
    struct comparison c = {.context = context,
                           .check = check,
                           .value = param(check, "value"),
                           .lag_max = param(check, "lag_max"),
                           .members = check->compare_count};
    if (context->results == NULL || context->policy == NULL) {
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported",
                         "only a running ephord has the answers to compare");
        return check_finish_later(run);
    }
    c.answers = calloc(c.members + 1, sizeof(c.answers[0]));
    if (c.answers == NULL)
        return ERR_NOMEM;
    take_answers(&c);
    judge(run, &c);
    free(c.answers);
    return check_finish_later(run);
}

/* It has ended before anybody could: see check_cancel. */
static void compare_cancel(struct check_run *run)
{
    (void)run;
}

const struct check_ops check_compare_ops = {compare_start, compare_cancel};

/* Names, labels and help of the vocabulary. Labels and help are in the language of the page that is
 * being rendered; a name never is. */
#include "orchestrator/core/words.h"

#include "orchestrator/base/translate.h"

#include <stddef.h>
#include <string.h>

#define WORD_NAME(id, text, ...) text,
#define WORD_HELP(id, text, help) help,
#define LABELLED_LABEL(id, text, label, help) label,
#define LABELLED_HELP(id, text, label, help) help,
#define LOOK_UP(table, i) \
    ((size_t)(i) < sizeof(table) / sizeof((table)[0]) ? (table)[(size_t)(i)] : "unknown")

const char *state_name(enum state state)
{
    static const char *const names[] = {N_("ok"), N_("warning"), N_("critical"), N_("unknown")};
    return LOOK_UP(names, state);
}

bool state_is_worse(enum state a, enum state b)
{
    static const int rank[] = {0, 1, 3, 2};
    return rank[a] > rank[b];
}

const char *phase_name(enum phase phase)
{
    static const char *const names[] = {PHASE_LIST(WORD_NAME)};
    return LOOK_UP(names, phase);
}

const char *phase_help(enum phase phase)
{
    static const char *const helps[] = {PHASE_LIST(WORD_HELP)};
    return _(LOOK_UP(helps, phase));
}

const char *step_name(enum step step)
{
    static const char *const names[] = {STEP_LIST(WORD_NAME)};
    return LOOK_UP(names, step);
}

const char *step_help(enum step step)
{
    static const char *const helps[] = {STEP_LIST(WORD_HELP)};
    return _(LOOK_UP(helps, step));
}

const char *fence_name(enum fence fence)
{
    static const char *const names[] = {FENCE_LIST(WORD_NAME)};
    return LOOK_UP(names, fence);
}

const char *fence_help(enum fence fence)
{
    static const char *const helps[] = {FENCE_LIST(WORD_HELP)};
    return _(LOOK_UP(helps, fence));
}

const char *vip_phase_name(enum vip_phase phase)
{
    static const char *const names[] = {VIP_PHASE_LIST(WORD_NAME)};
    return LOOK_UP(names, phase);
}

const char *vip_phase_help(enum vip_phase phase)
{
    static const char *const helps[] = {VIP_PHASE_LIST(WORD_HELP)};
    return _(LOOK_UP(helps, phase));
}

const char *order_kind_name(enum order_kind kind)
{
    static const char *const names[] = {ORDER_KIND_LIST(WORD_NAME)};
    return LOOK_UP(names, kind);
}

const char *result_name(enum order_result result)
{
    static const char *const names[] = {RESULT_LIST(WORD_NAME)};
    return LOOK_UP(names, result);
}

#define RULE_NAME(number, id, text, help) text,
#define RULE_HELP(number, id, text, help) help,

const char *rule_name(enum rule rule)
{
    static const char *const names[] = {RULE_LIST(RULE_NAME)};
    return LOOK_UP(names, rule);
}

const char *rule_help(enum rule rule)
{
    static const char *const helps[] = {RULE_LIST(RULE_HELP)};
    return _(LOOK_UP(helps, rule));
}

const char *event_name(enum event event)
{
    static const char *const names[] = {EVENT_LIST(WORD_NAME)};
    return LOOK_UP(names, event);
}

const char *cause_name(enum cause cause)
{
    static const char *const names[] = {CAUSE_LIST(WORD_NAME)};
    return LOOK_UP(names, cause);
}

const char *cause_label(enum cause cause)
{
    static const char *const labels[] = {CAUSE_LIST(LABELLED_LABEL)};
    return _(LOOK_UP(labels, cause));
}

const char *cause_label_of(const char *name)
{
    for (enum cause cause = CAUSE_NONE; cause < CAUSE_COUNT; cause++)
        if (strcmp(name, cause_name(cause)) == 0)
            return cause_label(cause);
    return name;
}

const char *cause_help(enum cause cause)
{
    static const char *const helps[] = {CAUSE_LIST(LABELLED_HELP)};
    return _(LOOK_UP(helps, cause));
}

const char *diagnosis_name(enum diagnosis_kind kind)
{
    static const char *const names[] = {DIAGNOSIS_LIST(WORD_NAME)};
    return LOOK_UP(names, kind);
}

const char *diagnosis_label(enum diagnosis_kind kind)
{
    static const char *const labels[] = {DIAGNOSIS_LIST(LABELLED_LABEL)};
    return _(LOOK_UP(labels, kind));
}

const char *diagnosis_label_of(const char *name)
{
    for (enum diagnosis_kind kind = DIAGNOSIS_NONE; kind < DIAGNOSIS_COUNT; kind++)
        if (strcmp(name, diagnosis_name(kind)) == 0)
            return diagnosis_label(kind);
    return name;
}

const char *diagnosis_help(enum diagnosis_kind kind)
{
    static const char *const helps[] = {DIAGNOSIS_LIST(LABELLED_HELP)};
    return _(LOOK_UP(helps, kind));
}

const char *severity_name(enum severity severity)
{
    static const char *const names[] = {"error", "warning", "info"};
    return LOOK_UP(names, severity);
}

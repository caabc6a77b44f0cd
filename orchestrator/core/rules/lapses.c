#include "orchestrator/core/rules/lapses.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/state/stale.h"

void lapses_note_move(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    if (core->rules >= RULES_HEALTH && m->verdict != STATE_CRITICAL &&
        service_settings(core_service(core, m->service))->flaps_max > 0 &&
        !node_is_off(core_node(core, m->node)))
        core_change_member(core, m)->has_lapsed = true;
}

/* Checks that run over SSH do not fail while their node is away. No longer lease would have
 * bridged such a time. */
static bool was_long_unmeasured(const struct core *core, const struct member *m)
{
    enum { LONG_MS = 8000 };
    return core->rules >= RULES_PLANNER && m->verdict == STATE_UNKNOWN &&
           core->at_ms - m->since_ms >= LONG_MS;
}

/* One fault of the network can take the addresses from several nodes, which then return together.
 */
static bool is_counted(const struct core *core, const struct service *s)
{
    enum { TOGETHER_MS = 2000 };
    return core->rules >= RULES_PLANNER &&
           budget_used(&core_service_more(core, s)->lapses, core->at_ms, TOGETHER_MS) > 0;
}

static void count_lapses(struct core *core, struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct member *m = core_member(core, i);
        bool has_failed = m->verdict == STATE_CRITICAL;
        if (!core_member_more(core, m)->has_lapsed ||
            (!has_failed && !node_is_reached(core_node(core, m->node))))
            continue;
        core_change_member(core, m)->has_lapsed = false;
        if (!has_failed && !was_long_unmeasured(core, m) && !is_counted(core, s))
            budget_spend(&core_change_service(core, s)->lapses, core->at_ms);
    }
}

/* The longer leases last until there was no lapse for a whole period. */
static uint8_t find_stretches(const struct core *core, const struct service_more *more)
{
    uint32_t count = budget_used(&more->lapses, core->at_ms, STRETCH_MS);
    uint32_t stretches = count < LAPSES_MIN ? 0 : count - 1;
    if (count > 0 && stretches < more->stretches)
        return more->stretches;
    return (uint8_t)(stretches < LAPSE_STRETCHES_MAX ? stretches : LAPSE_STRETCHES_MAX);
}

int64_t lapses_review(struct core *core, struct service *s, struct effects *effects)
{
    char text[LINE_SIZE];
    count_lapses(core, s);
    const struct service_more *more = core_service_more(core, s);
    uint8_t stretches = find_stretches(core, more);
    if (stretches != more->stretches) {
        core_change_service(core, s)->stretches = stretches;
        if (s->has_followers)
            stale_tied(core);
        journal_add(effects, stretches > 0 ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_SERVICE,
                    service_name(s), "%s (rule %d, %s)",
                    stretches > 0 ? lapses_problem(core, s, text) : "its leases are normal again",
                    RULE_LAPSES, rule_name(RULE_LAPSES));
    }
    return stretches == 0 ? NEVER_MS : more->lapses.at_ms[0] + STRETCH_MS;
}

const char *lapses_problem(const struct core *core, const struct service *s, char text[LINE_SIZE])
{
    const struct service_more *more = core_service_more(core, s);
    if (more->stretches == 0)
        return NULL;
    text_format(text, LINE_SIZE,
                _("it moved repeatedly because leases expired on working nodes; its leases are now "
                  "%u times as long"),
                1U << more->stretches);
    return text;
}

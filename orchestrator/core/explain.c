/* Why: the gates of the rules, written down by the functions that decide. */
#include "orchestrator/core/core.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/lapses.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/tie_walk.h"

static void add_regrant(const struct core *core, int32_t vip, struct rule_trace *trace)
{
    if (trace->count == EXPLANATIONS_MAX)
        return;
    struct explanation *e = &trace->list[trace->count++];
    char help[LINE_SIZE];
    e->rule = RULE_REGRANT;
    e->decides = false;
    text_format(e->text, sizeof(e->text), _("%s should be on %s but is not: %s"),
                core_vip(core, vip)->address, core_node(core, core_vip(core, vip)->holder)->name,
                core_vip_help(core, vip, help));
}

/* Rule 15 beside the others: an address that is not where it belongs. */
static void explain_vips(const struct core *core, int32_t service, struct rule_trace *trace)
{
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        const struct vip *vip = core_vip(core, i);
        if (vip->service == service && (vip->phase == VIP_LOST || vip_is_unpublished(vip) ||
                                        (vip->phase == VIP_GRANTED && vip->denied_ms > 0)))
            add_regrant(core, i, trace);
    }
}

/* The decision about the service covers only its active member. One of the others is an example. */
static void explain_restraint(const struct core *core, const struct service *s,
                              struct rule_trace *trace)
{
    char text[LINE_SIZE];
    struct decision d = {.rule = RULE_NONE};
    for (int32_t i = s->member_first;
         i < s->member_first + s->member_count && !decide_doubts_failure(d.rule); i++)
        if (i != s->active)
            decide_member(core, i, NULL, &d);
    if (decide_doubts_failure(d.rule) && d.rule != s->rule)
        rule_add(trace, d.rule, false, d.text);
    if (s->rule != RULE_PROVIDER && planned_move_waits(core, (int32_t)(s - core_service(core, 0)),
                                                       NONE, RULE_OPERATOR, NULL, &d))
        rule_add(trace, RULE_PROVIDER, false, d.text);
    if (address_check_problem(core, s, text) != NULL)
        rule_add(trace, RULE_ADDRESS_CHECK, false, text);
    if (scores_problem(core, s, text) != NULL)
        rule_add(trace, RULE_NEWEST_DATA, false, text);
    if (lapses_problem(core, s, text) != NULL)
        rule_add(trace, RULE_LAPSES, false, text);
}

static bool explain_halt(const struct core *core, int32_t service, struct rule_trace *trace)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member_instance *instance = ledger_instance_of(core, i);
        char text[LINE_SIZE], wait[32];
        if (instance->failed_halts == 0 || instance->halt_again_ms <= core->at_ms)
            continue;
        text_format(text, sizeof(text),
                    _("the stop of %s on %s has failed, and is tried again in %s; to go on without "
                      "it, run 'ephorctl pause %s'"),
                    service_name(s), core_node_of(core, i)->name,
                    rule_time_left(core, trace, instance->halt_again_ms, wait), service_name(s));
        rule_add(trace, RULE_STOP_FAILED, false, text);
        return true;
    }
    return false;
}

/* An instance that does not stop holds the repair of a member, even if the service is healthy. */
static void explain_halts(const struct core *core, int32_t service, struct rule_trace *trace)
{
    struct tie_walk walk;
    tie_walk_begin(&walk, core, service, WALK_UP);
    for (int32_t i = service; i != NONE && !explain_halt(core, i, trace);)
        i = tie_walk_next(&walk);
}

uint32_t core_explain(const struct core *core, int32_t service,
                      struct explanation explanations[EXPLANATIONS_MAX])
{
    return rule_explain_at(core, service, core->wall_ms, explanations);
}

uint32_t rule_explain_at(const struct core *core, int32_t service, int64_t wall_ms,
                         struct explanation explanations[EXPLANATIONS_MAX])
{
    struct rule_trace trace = {.list = explanations,
                               .age_ms = core->wall_ms > 0 ? wall_ms - core->wall_ms : 0};
    struct decision decision;
    core_decide(core, service, &trace, &decision);
    explain_vips(core, service, &trace);
    explain_restraint(core, core_service(core, service), &trace);
    if (decision.rule != RULE_STOP_FAILED)
        explain_halts(core, service, &trace);
    replication_explain(core, service, &trace);
    return trace.count;
}

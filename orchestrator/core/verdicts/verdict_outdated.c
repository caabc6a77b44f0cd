/* These functions find the checks that have to run again because of the last fact. */
#include "orchestrator/core/verdicts/verdict.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/held_restarts.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/survey.h"

bool verdict_is_outdated(const struct core *core, int32_t number)
{
    const struct check *check = core_check(core, number);
    if (evidence_is_asked(core, check) || held_restarts_is_asked(core, check))
        return true;
    if (check->scope != SCOPE_MEMBER || check->since_ms == core->at_ms || !check->is_known)
        return false;
    for (int32_t i = core_member(core, check->target)->checks; i != NONE;
         i = core_check(core, i)->next) {
        const struct check *other = core_check(core, i);
        if (other->since_ms == core->at_ms &&
            (check_vote(other) == STATE_CRITICAL ? check_vote(check) != STATE_CRITICAL
                                                 : survey_has_bad_opinion(core, number)))
            return true;
    }
    return false;
}

/* Half of the room is left for the verdicts that change. */
static void ask_list(const struct core *core, int32_t i, struct effects *effects)
{
    for (; i != NONE && effects->touched_count < EFFECTS_MAX / 2; i = core_check(core, i)->next)
        if (evidence_is_asked(core, core_check(core, i)))
            verdict_touch(effects, (uint32_t)i);
}

void verdict_ask_stale(const struct core *core, const struct service *s, struct effects *effects)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->verdict == STATE_CRITICAL ||
            (core_member(core, i)->verdict == STATE_UNKNOWN && core->rules >= RULES_PLANNER))
            ask_list(core, core_member(core, i)->checks, effects);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        ask_list(core, core_vip(core, i)->checks, effects);
}

/* Was a node behind this one lost by the last fact? */
static bool may_hide(const struct core *core, int32_t parent)
{
    for (int32_t i = 0; core_node(core, parent)->is_parent && i < core_node_count(core); i++) {
        const struct node *node = core_node(core, i);
        if (node_is_unreachable(node) && node->reach_since_ms == core->at_ms &&
            node_has_parent(node, parent))
            return true;
    }
    return false;
}

/* Has the target of this check come to another node by the last fact, was it started again, or has
 * its stop failed; or does it matter whether it failed as well? */
static bool is_new_there(const struct core *core, const struct check *check)
{
    if (check->scope == SCOPE_NODE)
        return may_hide(core, check->target);
    if (check->scope == SCOPE_VIP) {
        const struct vip *vip = core_vip(core, check->target);
        return vip->phase == VIP_HELD && vip->since_ms == core->at_ms;
    }
    if (check->scope != SCOPE_MEMBER)
        return false;
    const struct member *m = core_member(core, check->target);
    const struct service *s = core_service(core, m->service);
    return (ledger_awaited(s) == COMMAND_CONFIRM && s->target == check->target &&
            s->since_ms == core->at_ms) ||
           ledger_instance_of(core, check->target)->doubted_ms == core->at_ms ||
           (ledger_running(m) == COMMAND_CONFIRM &&
            m->wake_ms == core->at_ms + service_settings(s)->restart_grace_ms);
}

bool core_is_doubted(const struct core *core, int32_t check)
{
    const struct check *c = core_check(core, check);
    if (core_check_more(core, c)->census.unconfirmed > 0 || is_new_there(core, c))
        return true;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, c, seat);
        if (o->is_known && o->attempts > 0 && o->suspect != partial_plain_vote(core, c) &&
            core_sees(core, seat))
            return true;
    }
    return false;
}

#include "orchestrator/core/verdicts/probation.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/state/names.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/health.h"

#include <string.h>

/* `told` outlasts a restart of the controllers, which is one way to apply a file. A standby that is
 * stopped on purpose is judged by the active member, and one without any result by the others. */
static bool may_member_serve(const struct core *core, int32_t i)
{
    const struct member *m = core_member(core, i);
    const struct service *s = core_service(core, m->service);
    if (s->run == RUN_ACTIVE && s->active != NONE)
        m = core_member(core, s->active);
    if (m->is_known || m->told != STATE_UNKNOWN)
        return m->told != STATE_CRITICAL;
    for (int32_t other = s->member_first; other < s->member_first + s->member_count; other++)
        if (core_member(core, other)->told <= STATE_WARNING)
            return true;
    return false;
}

static bool may_target_serve(const struct core *fresh, const struct check *check,
                             const struct core *old)
{
    static const enum noun nouns[] = {
        [SCOPE_MEMBER] = NOUN_MEMBER, [SCOPE_NODE] = NOUN_NODE, [SCOPE_VIP] = NOUN_VIP};
    int32_t o = core_find_same(old, fresh, nouns[check->scope], check->target, check->target);
    if (o == NONE)
        return false;
    if (check->scope == SCOPE_VIP)
        return !check->asks_holder && core_vip(old, o)->holder != NONE;
    if (check->scope == SCOPE_NODE)
        return core_node(old, o)->told != STATE_CRITICAL &&
               strcmp(core_node(old, o)->address, core_node(fresh, check->target)->address) == 0;
    return may_member_serve(old, o) &&
           strcmp(core_node_of(old, o)->address, core_node_of(fresh, check->target)->address) == 0;
}

enum probation probation_at_adoption(const struct core *fresh, const struct check *to,
                                     const struct core *old, const struct check *from)
{
    bool is_changed = to->probation == PROBATION_CHANGED;
    bool is_new = from == NULL || (to->failover && !from->failover);
    if (from != NULL && from->probation != PROBATION_NONE)
        return is_changed ? PROBATION_CHANGED : (enum probation)from->probation;
    if (old->rules < RULES_HEALTH || (!is_changed && !is_new) || !may_target_serve(fresh, to, old))
        return PROBATION_NONE;
    /* The policy is not to blame for a problem that this check had already reported. */
    if (from != NULL && !to->failover && from->told != STATE_OK)
        return PROBATION_NONE;
    return is_changed ? PROBATION_CHANGED : PROBATION_OPEN;
}

void probation_note_pass(struct check *check)
{
    if (check->probation == PROBATION_CHANGED)
        check->probation = PROBATION_OPEN;
}

static void end_probation(struct core *core, struct check *check)
{
    check->probation = PROBATION_NONE;
    if (check->has_more)
        core_change_check(core, check)->changed_index = 0;
}

/* Whatever made it pass here may just have repaired the other members, too. */
static void end_on_member(struct core *core, int32_t member, const char *name)
{
    for (int32_t i = core_member(core, member)->checks; i != NONE; i = core_check(core, i)->next) {
        struct check *check = core_check(core, i);
        if (check->probation == PROBATION_NONE || strcmp(core_check_name(core, check), name) != 0)
            continue;
        if (check->is_known)
            end_probation(core, check);
        else
            check->probation = PROBATION_ENDING;
        if (check->failover && health_of_check(core, i).serving == SERVING_NO)
            evidence_expire(core, member);
    }
}

static void note_failure(struct core *core, struct check *check, struct effects *effects)
{
    bool is_inherited = check->probation == PROBATION_CHANGED && check->since_ms < core->adopted_ms;
    if (is_inherited || core_check_more(core, check)->changed_index != 0)
        return;
    core_change_check(core, check)->changed_index = core->policy_index;
    if (check->failover)
        journal_add(effects, SEVERITY_INFO, EVENT_HOLD, core_check_id(core, check),
                    "only notifies (rule %d, %s): it has not passed since it was added or changed",
                    RULE_UNPROVEN, rule_name(RULE_UNPROVEN));
}

bool probation_review(struct core *core, int32_t i, struct effects *effects)
{
    struct check *check = core_check(core, i);
    if (check->probation == PROBATION_NONE)
        return false;
    if (check->scope == SCOPE_NODE)
        stale_node(core, check->target);
    else if (check->scope == SCOPE_MEMBER)
        stale_service(core, core_member(core, check->target)->service);
    if (!check->is_known)
        return false;
    if (check->probation == PROBATION_ENDING)
        end_probation(core, check);
    else if (!health_serves(health_of_check(core, i)))
        note_failure(core, check, effects);
    if (check->probation != PROBATION_OPEN || !health_serves(health_of_check(core, i)))
        return false;
    end_probation(core, check);
    if (check->scope != SCOPE_MEMBER)
        return false;
    const struct service *s = core_service(core, core_member(core, check->target)->service);
    for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++)
        end_on_member(core, m, core_check_name(core, check));
    return true;
}

int32_t probation_find_failing(const struct core *core, int32_t first)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if (check->failover && !check_has_power(check) &&
            health_of_check(core, i).serving == SERVING_NO)
            return i;
    }
    return NONE;
}

static int32_t find_in_service(const struct core *core, const struct service *s)
{
    int32_t found = NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && found == NONE; i++) {
        if (!s->is_spread && i != s->active)
            continue;
        found = probation_find_failing(core, core_member(core, i)->checks);
        if (found == NONE)
            found = probation_find_failing(core, core_node_of(core, i)->checks);
    }
    for (int32_t i = s->vips; i != NONE && found == NONE; i = core_vip(core, i)->next)
        found = probation_find_failing(core, core_vip(core, i)->checks);
    return found;
}

bool probation_holds(const struct core *core, const struct service *s, struct rule_trace *trace,
                     struct decision *d)
{
    int32_t i = find_in_service(core, s);
    if (i != NONE)
        rule_decide(d, trace, RULE_UNPROVEN,
                    "check %s has not passed since it was added or changed: correct it, run "
                    "'ephorctl config rollback', or restart the service if it is really down",
                    core_check_id(core, core_check(core, i)));
    return i != NONE;
}

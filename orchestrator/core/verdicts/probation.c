#include "orchestrator/core/verdicts/probation.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/state/names.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/survey.h"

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
        return m->told != STATE_CRITICAL && !m->was_down;
    for (int32_t other = s->member_first; other < s->member_first + s->member_count; other++)
        if (core_member(core, other)->told <= STATE_WARNING)
            return true;
    return false;
}

static int32_t find_old_target(const struct core *fresh, const struct check *check,
                               const struct core *old)
{
    static const enum noun nouns[] = {
        [SCOPE_MEMBER] = NOUN_MEMBER, [SCOPE_NODE] = NOUN_NODE, [SCOPE_VIP] = NOUN_VIP};
    return core_find_same(old, fresh, nouns[check->scope], check->target, check->target);
}

static bool may_target_serve(const struct core *fresh, const struct check *check,
                             const struct core *old, int32_t o)
{
    if (check->scope == SCOPE_VIP)
        return !check->asks_holder && core_vip(old, o)->holder != NONE;
    if (check->scope == SCOPE_NODE)
        return core_node(old, o)->told != STATE_CRITICAL &&
               strcmp(core_node(old, o)->address, core_node(fresh, check->target)->address) == 0;
    return may_member_serve(old, o) &&
           strcmp(core_node_of(old, o)->address, core_node_of(fresh, check->target)->address) == 0;
}

/* A check that keeps its power is on probation all the same, because its first pass counts for the
 * other members, and because a rollback needs its trusted definition. */
static struct probation_terms judge_change(const struct core *fresh, const struct check *to,
                                           const struct core *old, const struct check *from)
{
    bool is_changed = to->probation == PROBATION_CHANGED;
    bool is_new = from == NULL || (to->failover && !from->failover);
    enum probation before = from == NULL ? PROBATION_NONE : (enum probation)from->probation;
    struct probation_terms terms = {.probation = is_changed ? PROBATION_CHANGED : before};
    if (old->rules < RULES_HEALTH)
        return (struct probation_terms){.probation = PROBATION_NONE};
    if (before != PROBATION_NONE && !from->keeps_power)
        return terms;
    if (!is_changed && !is_new) {
        terms.keeps_power = from->keeps_power;
        return terms;
    }
    int32_t target = find_old_target(fresh, to, old);
    /* The policy is not to blame for a problem that this check had already reported, or for the
     * result of a monitor that goes on with the former definition. */
    terms.keeps_power = target == NONE || !may_target_serve(fresh, to, old, target) ||
                        (from != NULL && !to->failover && from->told != STATE_OK) ||
                        (from != NULL && from->is_monitor && ledger_is_outdated(old, target));
    if (terms.keeps_power && (target == NONE || !to->failover))
        return (struct probation_terms){.probation = PROBATION_NONE};
    if (terms.probation != PROBATION_CHANGED)
        terms.probation = PROBATION_OPEN;
    return terms;
}

static uint64_t find_changed_index(const struct core *core, const struct check *check)
{
    uint64_t index = core_check_more(core, check)->changed_index;
    return index != 0 ? index : core->policy_index;
}

struct probation_terms probation_at_adoption(const struct core *fresh, const struct check *to,
                                             const struct core *old, const struct check *from)
{
    struct probation_terms terms = judge_change(fresh, to, old, from);
    if (from == NULL || terms.probation == PROBATION_NONE)
        return terms;
    terms.is_changed = to->probation == PROBATION_CHANGED;
    /* A longer timeout keeps the old results, and rule 39 can repeat only those of a member. */
    terms.is_restored =
        to->keeps_power && (terms.is_changed || (to->scope == SCOPE_MEMBER && !from->keeps_power));
    terms.keeps_power |= terms.is_restored;
    if (from->probation != PROBATION_NONE && !terms.is_changed && !terms.is_restored)
        terms.changed_index = find_changed_index(old, from);
    terms.trusted = core_check_more(old, from)->trusted.digest != 0
                        ? core_check_more(old, from)->trusted
                        : core_check_more(fresh, to)->trusted;
    terms.drops_results =
        terms.is_changed && !check_has_power(from) &&
        (check_vote(from) == STATE_CRITICAL ||
         (terms.is_restored && survey_has_bad_opinion(old, (int32_t)(from - core_check(old, 0)))));
    return terms;
}

static void end_probation(struct core *core, struct check *check)
{
    check->probation = PROBATION_NONE;
    check->keeps_power = false;
    if (!check->has_more)
        return;
    struct check_more *more = core_change_check(core, check);
    more->changed_index = more->restored_index = 0;
    more->has_failed = false;
    memset(&more->trusted, 0, sizeof(more->trusted));
}

void probation_begin(struct core *core, struct check *check, const struct probation_terms *terms)
{
    if (terms->probation == PROBATION_NONE) {
        end_probation(core, check);
        return;
    }
    check->probation = terms->probation & 3U;
    check->keeps_power = terms->keeps_power;
    if (terms->trusted.digest != 0)
        core_change_check(core, check)->trusted = terms->trusted;
    if (check->has_more && (terms->is_changed || terms->is_restored))
        core_change_check(core, check)->has_failed = false;
    if (check->has_more || terms->changed_index != 0)
        core_change_check(core, check)->changed_index = terms->changed_index;
    if (terms->is_restored && terms->is_changed)
        core_change_check(core, check)->restored_index = core->policy_index;
    else if (terms->is_restored)
        evidence_mark_stale(core, core_member(core, check->target), true);
}

bool probation_is_just_restored(const struct core *core, const struct check *check)
{
    return check->keeps_power && core_check_more(core, check)->restored_index == core->policy_index;
}

bool probation_note_start(struct core *core, int32_t member)
{
    bool has_changed = false;
    for (int32_t i = core_member(core, member)->checks; i != NONE; i = core_check(core, i)->next) {
        struct check *check = core_check(core, i);
        if (check->is_monitor && check->probation != PROBATION_NONE)
            has_changed = check->keeps_power = true;
    }
    return has_changed;
}

void probation_note_pass(struct check *check)
{
    if (check->probation == PROBATION_CHANGED)
        check->probation = PROBATION_OPEN;
}

/* Whatever made it pass here may just have repaired the other members, too. */
static void end_on_member(struct core *core, int32_t member, const char *name)
{
    for (int32_t i = core_member(core, member)->checks; i != NONE; i = core_check(core, i)->next) {
        struct check *check = core_check(core, i);
        if (check->probation == PROBATION_NONE || strcmp(core_check_name(core, check), name) != 0)
            continue;
        if (check->failover && !check->keeps_power &&
            health_of_check(core, i).serving == SERVING_NO)
            evidence_expire(core, member);
        if (check->is_known)
            end_probation(core, check);
        else
            check->probation = PROBATION_ENDING;
    }
}

static void note_failure(struct core *core, struct check *check, struct effects *effects)
{
    bool is_inherited = check->probation == PROBATION_CHANGED && check->since_ms < core->adopted_ms;
    if (is_inherited || check->keeps_power || core_check_more(core, check)->has_failed)
        return;
    struct check_more *more = core_change_check(core, check);
    more->has_failed = true;
    more->changed_index = find_changed_index(core, check);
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

bool probation_hides_result(const struct core *core, int32_t first)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        if (core_check(core, i)->failover && !check_has_power(core_check(core, i)))
            return true;
    return false;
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

/* These functions find the checks that have to run again because of the last fact. */
#include "orchestrator/core/verdicts/verdict.h"

#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/held_restarts.h"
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
        if (core_member(core, i)->verdict == STATE_CRITICAL)
            ask_list(core, core_member(core, i)->checks, effects);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        ask_list(core, core_vip(core, i)->checks, effects);
}

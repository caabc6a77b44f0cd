/* Who looks at a check. Every controller works it out by itself, from what all agree on: the same
 * list of controllers and the same identity give the same answer everywhere. */
#include "orchestrator/core/core.h"

#include "orchestrator/core/verdicts/distribution.h"

#include <string.h>

static uint64_t weight(const struct check *check, uint32_t seat)
{
    return core_weight(check->hash, seat);
}

static bool is_named(const struct core *core, const struct check *check, uint32_t seat)
{
    const char *name = core->controllers[seat - 1].name;
    for (uint32_t i = 0; i < VANTAGE_NAMES_MAX; i++)
        if ((check->vantage_names >> i & 1) != 0 && strcmp(core->vantage_names[i], name) == 0)
            return true;
    return false;
}

/* May it look, as far as the policy and the list of controllers say? */
static bool is_seer(const struct core *core, const struct check *check, uint32_t seat)
{
    const struct controller_state *c = &core->controllers[seat - 1];
    if (!core->is_controller_list_known)
        return true;
    if (!c->is_member || !c->looks)
        return false;
    return check->vantage != VANTAGE_NAMES || is_named(core, check, seat);
}

/* Who is given up or blind makes room for others where only some look. Whoever leads next, nobody
 * moves before somebody was given up. */
static bool is_fit_to_look(const struct core *core, uint32_t seat)
{
    const struct controller_state *c = &core->controllers[seat - 1];
    bool is_given_up = core->rules >= RULES_SAFE ? c->is_missed : c->presence == PRESENCE_ABSENT;
    return !is_given_up && !c->is_blind;
}

/* Is it among the vantage_count of highest weight that are fit? */
static bool is_chosen(const struct core *core, const struct check *check, uint32_t seat)
{
    uint32_t above = 0;
    if (!is_seer(core, check, seat) || !is_fit_to_look(core, seat))
        return false;
    for (uint32_t other = 1; other <= CONTROLLERS_MAX; other++)
        above += other != seat && is_seer(core, check, other) && is_fit_to_look(core, other) &&
                 (weight(check, other) > weight(check, seat) ||
                  (weight(check, other) == weight(check, seat) && other < seat));
    return above < check->vantage_count;
}

static bool looks(const struct core *core, const struct check *check, uint32_t seat)
{
    if (check->vantage == VANTAGE_NUMBER && core->is_controller_list_known)
        return is_chosen(core, check, seat);
    return is_seer(core, check, seat);
}

bool core_may_run_check(const struct core *core, int32_t check, uint32_t seat,
                        struct assignment *assignment)
{
    const struct check *c = core_check(core, check);
    *assignment = (struct assignment){0, 0};
    if (!looks(core, c, seat))
        return false;
    if (!core->is_controller_list_known) {
        assignment->count = 1;
        return true;
    }
    for (uint32_t other = 1; other <= CONTROLLERS_MAX; other++) {
        if (!looks(core, c, other))
            continue;
        assignment->rank += other < seat;
        assignment->count++;
    }
    return true;
}

bool core_runs_check(const struct core *core, int32_t check, uint32_t seat,
                     struct assignment *assignment)
{
    if (core_may_run_check(core, check, seat, assignment) &&
        distribution_duty(core, core_check(core, check), seat) != DUTY_STANDBY)
        return true;
    *assignment = (struct assignment){0, 0};
    return false;
}

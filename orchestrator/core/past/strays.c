/* A standby that may be active is stopped within the entry in which that becomes due. */
#include "orchestrator/core/past/strays.h"

#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/dependencies.h"

enum { BUSY_MS = 500 };

static bool is_due(const struct core *core, const struct member *m)
{
    int64_t due_ms = core_member_more(core, m)->unconfirmed_stop_ms;
    return due_ms != 0 && due_ms <= core->at_ms;
}

void strays_prepare_stop(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    instances_prepare_stop(core, member);
    if (is_due(core, m) && instances_stop_takes_turn(core, member) &&
        !command_limit_has_room(core, m->node, NULL, &(struct decision){.wake_ms = NEVER_MS}))
        core_change_member(core, m)->unconfirmed_stop_ms = core->at_ms + BUSY_MS;
}

static bool awaits_dependant(const struct core *core, const struct member *m)
{
    if (!core_service(core, m->service)->is_tied)
        return false;
    for (int32_t i = core_node(core, m->node)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        int32_t user = core_member(core, i)->service;
        for (int32_t base = NONE;
             (base = dependency_next(core, user, DEPENDENCY_REQUIRES, base)) != NONE;)
            if (base == m->service && instances_is_stray(core, i) && instances_is_in_hand(core, i))
                return true;
    }
    return false;
}

bool past_stop_stray(struct core *core, int32_t member, int64_t *wake_ms, struct effects *effects)
{
    const struct member *m = core_member(core, member);
    strays_prepare_stop(core, member);
    if (is_due(core, m) && awaits_dependant(core, m))
        return false;
    unconfirmed_stop_review(core, member, wake_ms);
    if (!unconfirmed_stop_is_due(core, member))
        return false;
    unconfirmed_stop_begin(core, member, effects);
    return true;
}

#include "orchestrator/core/state/renamed_service.h"

#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"

#include <string.h>

/* A primary and the holder of a role have to prove their place under the new name. */
static bool is_plain(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    return !s->is_observed && s->fencing != FENCING_LEASE && replication_of(core, service) == NULL;
}

bool renamed_service_is(const struct core *fresh, int32_t i, const struct core *old, int32_t o)
{
    if (old->rules < RULES_PLANNER || i == NONE || o == NONE)
        return false;
    const struct service *to = core_service(fresh, i), *from = core_service(old, o);
    bool is_alike = core_find_service(fresh, service_name(from)) == NONE &&
                    core_find_service(old, service_name(to)) == NONE && is_plain(fresh, i) &&
                    is_plain(old, o) && to->run == from->run &&
                    to->can_promote == from->can_promote && to->is_spread == from->is_spread &&
                    to->member_count == from->member_count && !ledger_is_moving(from) &&
                    !ledger_has_failed_stop(from) && !cutover_is_open(old, from);
    for (int32_t k = 0; is_alike && k < to->member_count; k++)
        is_alike = strcmp(core_node_of(fresh, to->member_first + k)->name,
                          core_node_of(old, from->member_first + k)->name) == 0;
    return is_alike;
}

void renamed_service_place(struct core *fresh, int32_t i, const struct core *old, int32_t o)
{
    if (!renamed_service_is(fresh, i, old, o) || core_service(old, o)->active == NONE)
        return;
    const struct service *from = core_service(old, o);
    struct service *to = core_service(fresh, i);
    to->active = to->member_first + (from->active - from->member_first);
}

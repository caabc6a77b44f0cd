#include "orchestrator/core/ledger/data.h"

#include "orchestrator/core/replication/replication.h"

struct service_data service_data(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    bool is_replicated = replication_of(core, service) != NULL;
    bool needs_confirmed_stop =
        s->fencing == FENCING_REQUIRED || (service_has_stop(s) && s->fencing != FENCING_NONE);
    struct service_data data = {
        .has_primary = s->can_promote || s->can_demote || is_replicated,
        .is_guarded = !s->is_observed && !s->is_spread && (needs_confirmed_stop || is_replicated),
    };
    data.is_single = data.has_primary || data.is_guarded || service_has_stop(s);
    return data;
}

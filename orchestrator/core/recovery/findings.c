#include "orchestrator/core/recovery/findings.h"

#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/replication.h"

bool findings_matter(const struct core *core, const struct service *s)
{
    return core->rules >= RULES_PROBE && !s->is_spread && activity_moves_by_command(s);
}

bool probe_applies(const struct core *core, int32_t service)
{
    return findings_matter(core, core_service(core, service)) &&
           replication_of(core, service) == NULL;
}

bool findings_show_stray_primary(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct replication *r = replication_of(core, m->service);
    return r != NULL && core->rules >= RULES_PLANNER && ledger_needs_stop(core, member) &&
           node_is_reached(core_node(core, m->node)) &&
           replication_replica(core, r, member)->position.role == POSITION_PRIMARY;
}

enum instance_state findings_of(const struct core *core, int32_t member)
{
    if (member == NONE || !probe_applies(core, core_member(core, member)->service) ||
        node_is_off(core_node_of(core, member)))
        return INSTANCE_ABSENT;
    return (enum instance_state)probe_of(core, member)->instance;
}

bool findings_await_probe(const struct core *core, int32_t member)
{
    return findings_of(core, member) == INSTANCE_UNPROBED &&
           probe_of(core, member)->failure[0] == '\0' &&
           !node_is_unreachable(core_node_of(core, member)) &&
           !core_node_of(core, member)->is_seen_only;
}

bool findings_are_pending(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    return core_service(core, core_member(core, member)->service)->active == NONE &&
           (r != NULL ? !r->is_reported : findings_await_probe(core, member));
}

/* Its checks fail, but something has answered them since a boot, and its stop hangs. */
static bool is_seen_to_hang(const struct core *core, int32_t member)
{
    return findings_of(core, member) == INSTANCE_POSSIBLE &&
           probe_of(core, member)->suspicion == SUSPICION_RAISED &&
           core_service(core, core_member(core, member)->service)->run == RUN_ACTIVE &&
           core_member_more(core, core_member(core, member))->failed_stops > 0;
}

bool findings_show_active(const struct core *core, int32_t member)
{
    return findings_of(core, member) == INSTANCE_FOUND || is_seen_to_hang(core, member) ||
           findings_show_stray_primary(core, member);
}

#include "orchestrator/core/replication/duties.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/standbys.h"
#include "orchestrator/core/rules/decide.h"

static bool needs_watching(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    bool has_trouble = ledger_is_moving(s) || r->no_writes_ms != 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct replica *replica = replication_replica(core, r, i);
        has_trouble |= core_member(core, i)->verdict == STATE_CRITICAL ||
                       ledger_is_busy(core_member(core, i)) || !replica->position.is_known ||
                       replica->troubled_ms != 0 ||
                       core->at_ms < replica->rejoined_ms + REJOIN_AGAIN_MS;
    }
    return has_trouble;
}

static uint32_t find_maintained(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    struct decision d = {.wake_ms = NEVER_MS};
    uint32_t bits = 0;
    if (ledger_is_moving(s) || s->active == NONE || s->is_observed || r->lost.is_known ||
        core_service_more(core, s)->is_contested || !decide_is_allowed(core, r->service, NULL, &d))
        return 0;
    for (int32_t i = 0; i < s->member_count; i++) {
        const struct member *m = core_member(core, s->member_first + i);
        if (node_takes_commands(core_node(core, m->node)) && !ledger_is_busy(m) &&
            m->verdict != STATE_CRITICAL && !standbys_must_rejoin(core, s->member_first + i) &&
            !decide_is_held(core, m->node, r->service, NULL, &d))
            bits |= 1U << i;
    }
    return bits;
}

struct replication_duties replication_duties(const struct core *core, const struct replication *r,
                                             bool is_leader)
{
    const struct service *s = core_service(core, r->service);
    return (struct replication_duties){
        .active = s->active == NONE ? 0 : 1U << (uint32_t)(s->active - s->member_first),
        .maintained = is_leader ? find_maintained(core, r) : 0,
        .hurries = is_leader && needs_watching(core, r)};
}

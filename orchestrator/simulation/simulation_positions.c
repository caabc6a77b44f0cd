/* The positions that a forecast assumes: each member stays where it was last seen, except that
 * standbys catch up with an old primary that still answers. Without any, all are equal. */
#include "orchestrator/simulation/simulation_positions.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

static void lose(struct replica *replica)
{
    memset(&replica->position, 0, sizeof(replica->position));
    memcpy(replica->problem, "down", sizeof("down"));
}

void simulation_positions_lose_node(struct core *core, int32_t node)
{
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        struct replication *r = replication_of(core, core_member(core, i)->service);
        if (r != NULL)
            lose(replication_replica(core, r, i));
    }
}

void simulation_positions(struct core *core, int32_t service, int64_t start_ms,
                          simulation_answers_fn *answers, const void *data)
{
    const struct service *s = core_service(core, service);
    struct replication *r = replication_of(core, service);
    if (r == NULL || ledger_awaited(s) != COMMAND_COMPARE)
        return;
    int32_t primary = replication_primary(core, r);
    bool is_assumed = !r->is_reported || (primary != NONE && !r->seen.is_known);
    bool has_source = primary != NONE && answers(data, primary);
    if (is_assumed)
        position_parse("0", &r->seen);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct replica *replica = replication_replica(core, r, i);
        struct position *p = &replica->position;
        bool follows = has_source && p->is_known && !position_has_diverged(p, &r->seen);
        replica->boots_as_standby |= !r->is_reported;
        if (!answers(data, i)) {
            lose(replica);
        } else if (is_assumed || follows || i == primary) {
            *p = r->seen;
            p->role = POSITION_STANDBY;
        }
    }
    /* A primary that ends in the forecast has been read until then. */
    if (ledger_goal(s).origin != NONE && (!r->is_outdated || s->since_ms > start_ms)) {
        r->seen_ms = core->at_ms;
        r->reading = r->serving = (struct instant){core->at_ms, 0};
    }
    r->is_reported = r->is_answered = true;
    stale_service(core, service);
}

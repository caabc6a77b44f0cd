#include "orchestrator/core/replication/standby_review.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"

/* DATA-FIRST: the member may be the only standby with an earlier write, so from now on a candidate
 * needs all that the primary has written so far. */
static void note_exclusion(struct core *core, struct replication *r, int32_t member,
                           bool is_excluded, struct effects *effects)
{
    struct replica *replica = replication_replica(core, r, member);
    char name[ID_SIZE];
    if (is_excluded && !replica->is_excluded) {
        r->floor = replication_replica(core, r, replication_primary(core, r))->position;
        r->is_undated = false;
        journal_add(effects, SEVERITY_INFO, EVENT_READY, journal_member(core, member, name),
                    "it confirms no commits, so a failover does not need it");
    }
    replica->is_excluded = is_excluded;
}

static void note_trouble(const struct core *core, struct replica *replica)
{
    if (!server_needs_command(replica->server) && !replica->is_stalled)
        replica->troubled_ms = 0;
    else if (replica->troubled_ms == 0)
        replica->troubled_ms = core->at_ms;
}

void standby_review(struct core *core, struct replication *r, const struct fact *f,
                    struct effects *effects)
{
    const struct service *s = core_service(core, r->service);
    int64_t read_ms = core->at_ms - f->positions.age_ms;
    if (s->active == NONE || ledger_progress(s) < GOAL_STARTED || read_ms < core->leads_ms)
        return;
    bool is_told = r->has_led && read_ms >= r->promoted_ms && r->synchronous > 0 &&
                   replication_replica(core, r, s->active)->position.role == POSITION_PRIMARY;
    for (uint32_t i = 0; i < f->positions.count; i++) {
        int32_t node = core_find_node(core, f->positions.members[i].node);
        int32_t member = node == NONE ? NONE : dependency_member_on(core, r->service, node);
        if (member == NONE || member == s->active)
            continue;
        struct replica *replica = replication_replica(core, r, member);
        /* A rejoin changes both, and may do so after the reading. */
        if (read_ms < replica->rejoin_end_ms)
            continue;
        note_trouble(core, replica);
        if (is_told)
            note_exclusion(core, r, member, f->positions.members[i].is_excluded, effects);
    }
}

/* The part of a snapshot about replicated services. */
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/state/snapshot_visit.h"

static void visit_position(struct visit *v, struct position *p)
{
    visit_bool(v, &p->is_known);
    visit_u8(v, &p->role, POSITION_STANDBY + 1);
    visit_u8(v, &p->unit, POSITION_TRANSACTIONS + 1);
    visit_bool(v, &p->has_synchronous);
    visit_bytes(v, &p->synchronous, 1);
    if (v->version >= VERSION_DATA) {
        visit_bool(v, &p->has_confirming);
        visit_bytes(v, &p->confirming, 1);
        visit_u64(v, &p->unapplied);
        visit_bool(v, &p->refuses_writes);
    }
    visit_u8(v, &p->count, POSITION_PARTS_MAX + 1);
    for (int i = 0; i < p->count && !v->failed; i++) {
        visit_u64(v, &p->parts[i].stream);
        visit_u64(v, &p->parts[i].branch);
        visit_u64(v, &p->parts[i].end);
    }
}

/* Only policies with replicated services have this part, so it needs no version of its own. */
static void visit_replication(struct visit *v, struct core *core, struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    bool *const flags[] = {&r->is_reported,  &r->is_outdated, &r->is_planned,  &r->is_pinned,
                           &r->accepts_loss, &r->is_answered, &r->is_confirmed};
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
        visit_bool(v, flags[i]);
    visit_index(v, &r->primary, s->member_first + s->member_count + 1);
    v->failed |= r->primary != 0 && r->primary <= s->member_first;
    visit_position(v, &r->seen);
    visit_position(v, &r->floor);
    visit_time(v, &r->seen_ms);
    visit_time(v, &r->promoted_ms);
    visit_time(v, &r->retry_ms);
    if (v->version >= VERSION_REAL_TIME) {
        visit_time(v, &r->reading.at_ms);
        visit_time(v, &r->reading.before_ms);
        visit_time(v, &r->serving.at_ms);
        visit_time(v, &r->serving.before_ms);
        visit_time(v, &r->cut_off_ms);
        visit_time(v, &r->ended_ms);
    }
    if (v->version >= VERSION_HEALTH)
        visit_bool(v, &r->is_undated);
    if (v->version >= VERSION_DATA) {
        visit_bool(v, &r->has_led);
        visit_bytes(v, &r->copies, 1);
        visit_position(v, &r->lost);
        visit_time(v, &r->no_writes_ms);
    }
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct replica *replica = replication_replica(core, r, i);
        visit_position(v, &replica->position);
        visit_text(v, replica->problem, sizeof(replica->problem));
        visit_time(v, &replica->rejoin_ms);
        visit_u32(v, &replica->rejoin_tries);
        v->failed |= replica->rejoin_tries > REJOIN_DOUBLINGS_MAX;
        if (v->version < VERSION_DATA)
            continue;
        visit_bool(v, &replica->is_stalled);
        visit_position(v, &replica->errant);
        visit_text(v, replica->setup, sizeof(replica->setup));
        if (v->version >= VERSION_HEALTH)
            visit_time(v, &replica->rejoined_ms);
        if (v->version < VERSION_REAL_TIME)
            continue;
        visit_u8(v, &replica->server, SERVER_STATE_COUNT);
        visit_bool(v, &replica->is_excluded);
        visit_time(v, &replica->busy_ms);
        visit_time(v, &replica->troubled_ms);
        visit_time(v, &replica->repaired_ms);
        visit_time(v, &replica->rejoin_end_ms);
    }
}

struct visit snapshot_visit_replications(struct visit v, struct core *core)
{
    for (uint32_t i = 0; i < core->shape.replications; i++)
        visit_replication(&v, core, replication_at(core, i));
    return v;
}

/* The part of a snapshot about real time: the gaps of core time, and when problems began. */
#include "orchestrator/core/state/snapshot_visit.h"

static void visit_offset(struct visit *v, int64_t *offset_ms)
{
    visit_i64(v, offset_ms);
    v->failed |= *offset_ms < -TIME_MAX_MS || *offset_ms > TIME_MAX_MS;
}

static void visit_gaps(struct visit *v, struct time_gaps *gaps)
{
    visit_u64(v, &gaps->term);
    visit_u64(v, &gaps->clock);
    visit_offset(v, &gaps->clock_offset_ms);
    for (int i = 0; i < CONTROLLERS_MAX; i++) {
        visit_u64(v, &gaps->readings[i].clock);
        visit_time(v, &gaps->readings[i].mono_ms);
        visit_time(v, &gaps->readings[i].at_ms);
    }
    visit_u32(v, &gaps->count);
    if (gaps->count > GAPS_MAX) {
        gaps->count = 0;
        v->failed = true;
    }
    for (struct time_gap *gap = gaps->list; gap < gaps->list + gaps->count; gap++) {
        visit_time(v, &gap->at_ms);
        visit_offset(v, &gap->offset_ms);
        visit_time(v, &gap->length.ms);
        visit_bool(v, &gap->length.is_known);
    }
}

/* Returns whether one was read, which the caller then stores. */
static bool visit_onset(struct visit *v, struct onset *onset)
{
    visit_time(v, &onset->at_ms);
    if (onset->at_ms != 0)
        visit_u8(v, &onset->state, ONSET_URGENT + 1);
    return v->mode == VISIT_READ && onset->at_ms != 0;
}

static void visit_onsets(struct visit *v, struct core *core)
{
    for (int32_t i = 0; i < core_node_count(core); i++)
        visit_onset(v, &core_node(core, i)->onset);
    for (int32_t i = 0; i < core_member_count(core); i++) {
        struct onset onset = core_member_more(core, core_member(core, i))->onset;
        if (visit_onset(v, &onset))
            core_change_member(core, core_member(core, i))->onset = onset;
    }
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct onset onset = core_service_more(core, core_service(core, i))->onset;
        if (visit_onset(v, &onset))
            core_change_service(core, core_service(core, i))->onset = onset;
    }
    for (int32_t i = 0; i < core_check_count(core); i++) {
        struct onset onset = core_check_more(core, core_check(core, i))->onset;
        if (visit_onset(v, &onset))
            core_change_check(core, core_check(core, i))->onset = onset;
    }
}

struct visit snapshot_visit_time(struct visit v, struct core *core)
{
    visit_gaps(&v, &core->gaps);
    visit_onsets(&v, core);
    return v;
}

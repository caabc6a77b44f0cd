/* The part of a snapshot that only the rules of the planner need. Few objects have any of it. */
#include "orchestrator/core/state/snapshot_visit.h"

static void visit_instance(struct visit *v, struct core *core, struct member *m)
{
    struct member_instance instance = core_member_more(core, m)->instance;
    bool has_worked = m->has_worked;
    bool has_any = instance.former_index != 0 || instance.halt_again_ms != 0 ||
                   instance.booted_ms != 0 || instance.restarted_ms != 0 ||
                   instance.failed_halts > 0 || instance.is_halted || instance.was_launched ||
                   instance.is_declared || instance.failed_ms != 0 || instance.doubted_ms != 0 ||
                   instance.owes_halt || instance.is_refuge || instance.is_restart_failed ||
                   instance.is_restart_lost || instance.is_starting ||
                   instance.has_answered_wrongly || instance.failed_tries > 0;
    visit_bool(v, &has_worked);
    visit_bool(v, &has_any);
    if (v->mode == VISIT_READ)
        m->has_worked = has_worked;
    if (!has_any)
        return;
    visit_u64(v, &instance.former_index);
    visit_time(v, &instance.booted_ms);
    visit_time(v, &instance.halt_again_ms);
    visit_time(v, &instance.restarted_ms);
    visit_bool(v, &instance.is_restart_failed);
    visit_u8(v, &instance.failed_tries, FAILED_TRIES_MAX + 1);
    visit_bool(v, &instance.is_restart_lost);
    visit_bool(v, &instance.is_starting);
    visit_bool(v, &instance.has_answered_wrongly);
    visit_time(v, &instance.failed_ms);
    visit_time(v, &instance.doubted_ms);
    visit_u8(v, &instance.failed_halts, FAILED_STOPS_MAX + 1);
    visit_bool(v, &instance.is_halted);
    visit_bool(v, &instance.owes_halt);
    visit_bool(v, &instance.was_launched);
    visit_bool(v, &instance.is_declared);
    visit_bool(v, &instance.is_refuge);
    if (v->mode == VISIT_READ)
        core_change_member(core, m)->instance = instance;
}

static void visit_carrier(struct visit *v, struct core *core, struct member *m)
{
    int64_t carrier_ms = core_member_more(core, m)->carrier_ms;
    bool lacks_carrier = core_member_more(core, m)->lacks_carrier;
    bool has_any = carrier_ms != 0 || lacks_carrier;
    visit_bool(v, &has_any);
    if (!has_any)
        return;
    visit_time(v, &carrier_ms);
    visit_bool(v, &lacks_carrier);
    if (v->mode != VISIT_READ)
        return;
    core_change_member(core, m)->carrier_ms = carrier_ms;
    core_change_member(core, m)->lacks_carrier = lacks_carrier;
}

static void visit_service(struct visit *v, struct core *core, struct service *s)
{
    struct stop_request stop = core_service_more(core, s)->stop;
    bool is_resting = core_service_more(core, s)->is_resting;
    bool tells_roles = core_service_more(core, s)->tells_roles;
    int64_t stop_sent_ms = core_service_more(core, s)->stop_sent_ms;
    int64_t calm_from_ms = core_service_more(core, s)->calm_from_ms;
    bool has_any =
        stop.since_ms != 0 || is_resting || tells_roles || stop_sent_ms != 0 || calm_from_ms != 0;
    visit_bool(v, &has_any);
    if (!has_any)
        return;
    visit_time(v, &stop.since_ms);
    visit_text(v, stop.author, sizeof(stop.author));
    visit_text(v, stop.reason, sizeof(stop.reason));
    visit_bool(v, &is_resting);
    visit_bool(v, &tells_roles);
    visit_time(v, &stop_sent_ms);
    visit_time(v, &calm_from_ms);
    if (v->mode != VISIT_READ)
        return;
    core_change_service(core, s)->stop = stop;
    core_change_service(core, s)->is_resting = is_resting;
    core_change_service(core, s)->tells_roles = tells_roles;
    core_change_service(core, s)->stop_sent_ms = stop_sent_ms;
    core_change_service(core, s)->calm_from_ms = calm_from_ms;
}

struct visit snapshot_visit_ledger(struct visit v, struct core *core)
{
    visit_u64(&v, &core->directed_index);
    for (int32_t i = 0; i < core_member_count(core); i++) {
        visit_instance(&v, core, core_member(core, i));
        visit_carrier(&v, core, core_member(core, i));
    }
    for (int32_t i = 0; i < core_service_count(core); i++)
        visit_service(&v, core, core_service(core, i));
    for (int32_t i = 0; i < core_node_count(core); i++)
        visit_u8(&v, &core_node(core, i)->power, POWER_COUNT);
    return v;
}

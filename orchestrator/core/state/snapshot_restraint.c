/* The state of the rules that ask whether an action can help. Few objects have any. */
#include "orchestrator/base/lease_name.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/state/snapshot_visit.h"

static void visit_member(struct visit *v, struct core *core, struct member *m)
{
    const struct member_more *old = core_member_more(core, m);
    bool has_any = old->stale_until_ms != 0 || old->was_cut_off || old->has_lapsed ||
                   old->shared_cause != RULE_NONE || old->is_restart_doubtful ||
                   old->bgp != BGP_UNTOLD;
    visit_bool(v, &m->had_peer);
    visit_bool(v, &has_any);
    if (!has_any)
        return;
    struct member_more more = *old;
    visit_time(v, &more.stale_until_ms);
    visit_bool(v, &more.was_cut_off);
    visit_bool(v, &more.was_restarted);
    visit_bool(v, &more.has_lapsed);
    visit_bool(v, &more.is_restart_doubtful);
    visit_u8(v, &more.shared_cause, RULE_COUNT);
    visit_u8(v, &more.bgp, BGP_ANNOUNCED + 1);
    visit_u8(v, &more.bgp_use, BGP_USE_PROVEN + 1);
    if (v->mode == VISIT_READ)
        *core_change_member(core, m) = more;
}

static void visit_probe(struct visit *v, struct core *core, struct member *m)
{
    struct member_probe probe = core_member_more(core, m)->probe;
    bool has_any = probe.instance != INSTANCE_UNPROBED || probe.begun_ms != 0 ||
                   probe.due_ms != 0 || probe.has_address || probe.is_new || probe.is_in_doubt;
    visit_bool(v, &has_any);
    if (!has_any)
        return;
    visit_u64(v, &probe.order);
    visit_time(v, &probe.due_ms);
    visit_time(v, &probe.begun_ms);
    visit_budget(v, &probe.stops);
    visit_u8(v, &probe.instance, INSTANCE_MANAGED + 1);
    visit_u8(v, &probe.monitor, MONITOR_AGENT + 1);
    visit_bool(v, &probe.has_address);
    visit_bool(v, &probe.is_new);
    visit_bool(v, &probe.was_down);
    if (core->rules >= RULES_PLANNER) {
        visit_bool(v, &probe.is_in_doubt);
        visit_u8(v, &probe.suspicion, SUSPICION_COUNT);
    }
    visit_text(v, probe.failure, sizeof(probe.failure));
    if (v->mode == VISIT_READ)
        core_change_member(core, m)->probe = probe;
}

static void visit_check(struct visit *v, struct core *core, struct check *check)
{
    uint8_t probation = check->probation;
    bool keeps_power = check->keeps_power;
    visit_u8(v, &probation, PROBATION_ENDING + 1);
    if (probation == PROBATION_NONE)
        return;
    struct check_more more = *core_check_more(core, check);
    visit_bool(v, &keeps_power);
    visit_bool(v, &more.has_failed);
    visit_u64(v, &more.changed_index);
    visit_u64(v, &more.restored_index);
    visit_u64(v, &more.trusted.digest);
    visit_u32(v, &more.trusted.timeout_ms);
    if (v->mode != VISIT_READ)
        return;
    check->probation = probation & 3U;
    check->keeps_power = keeps_power;
    if (more.changed_index != 0 || more.restored_index != 0 || more.trusted.digest != 0)
        *core_change_check(core, check) = more;
}

static void visit_service(struct visit *v, struct core *core, struct service *s)
{
    struct budget lapses = core_service_more(core, s)->lapses;
    uint8_t stretches = core_service_more(core, s)->stretches;
    bool is_contested = core_service_more(core, s)->is_contested;
    visit_bool(v, &is_contested);
    visit_budget(v, &lapses);
    visit_u8(v, &stretches, LAPSE_STRETCHES_MAX + 1);
    if (v->mode != VISIT_READ || (lapses.count == 0 && stretches == 0 && !is_contested))
        return;
    core_change_service(core, s)->is_contested = is_contested;
    core_change_service(core, s)->lapses = lapses;
    core_change_service(core, s)->stretches = stretches;
}

static void visit_cutover(struct visit *v, struct core *core, int32_t service)
{
    struct service *s = core_service(core, service);
    struct cutover c = *cutover_of(core, s);
    visit_u8(v, &c.stage, CUTOVER_RETURNED + 1);
    if (c.stage == CUTOVER_NONE)
        return;
    visit_u64(v, &c.group);
    visit_u64(v, &c.order);
    visit_time(v, &c.changed_ms);
    visit_index(v, &c.node, core_node_count(core));
    visit_bool(v, &c.is_return);
    visit_bool(v, &c.is_declared);
    visit_bool(v, &c.was_returned);
    for (int32_t i = 0; i < core_vip_count(core); i++)
        for (int k = 0; k < SIGN_COUNT && core_vip(core, i)->service == service; k++)
            visit_u32(v, &core_vip(core, i)->signs[k]);
    v->failed |= c.stage != CUTOVER_RETURNED &&
                 (c.group == 0 || s->member_count > CUTOVER_MEMBERS_MAX || ledger_is_moving(s) ||
                  (c.node == NONE && c.stage != CUTOVER_CHECKING));
    if (v->mode == VISIT_READ)
        cutover_attach(core, s, c);
}

static void visit_parting(struct visit *v, struct core *core)
{
    struct parting *p = &core->parting;
    visit_u64(v, &p->generation);
    visit_u64(v, &p->index);
    visit_u64(v, &p->term_index);
    visit_u8(v, &p->partner, CONTROLLERS_MAX + 1);
    visit_u8(v, &p->hold, DATA_HOLD_RIVAL + 1);
    visit_u8(v, &p->stake, STAKE_PROMOTED + 1);
    visit_bool(v, &p->is_presumed);
    visit_bool(v, &p->is_accepted);
    visit_bool(v, &p->is_serving);
    if (v->version >= VERSION_REAL_TIME)
        visit_time(v, &p->proof_ms);
    for (int32_t i = 0; i < core_node_count(core) && p->hold != DATA_HOLD_NONE; i++)
        visit_u8(v, &core_node(core, i)->boot_proof, BOOT_CHANGED + 1);
    for (uint32_t i = 0; i < core->shape.replications; i++) {
        visit_bool(v, &replication_at(core, i)->is_read);
        visit_bool(v, &replication_at(core, i)->is_chosen);
        visit_bool(v, &replication_at(core, i)->had_rival);
        visit_bool(v, &replication_at(core, i)->is_unwatched);
    }
}

static void visit_role(struct visit *v, struct vip *vip)
{
    struct role_state *role = &vip->role;
    visit_u64(v, &role->order);
    visit_u64(v, &role->term);
    visit_u64(v, &role->boot);
    visit_time(v, &role->due_ms);
    visit_u32(v, &role->grace_ms);
    visit_u8(v, &role->arming, ARMING_EXPIRED + 1);
    visit_bool(v, &role->had_program);
    visit_bool(v, &role->is_open);
    visit_bool(v, &role->is_stopping);
    visit_bool(v, &role->dismisses);
    visit_text(v, role->failure, sizeof(role->failure));
    v->failed |= role->is_open && (vip->holder == NONE || vip->service == NONE);
}

static void visit_provider(struct visit *v, const struct core *core, struct provider_state *p)
{
    visit_time(v, &p->retry_ms);
    visit_index(v, &p->routed, core_node_count(core));
    visit_index(v, &p->origin, core_node_count(core));
    visit_bool(v, &p->was_drained);
    visit_bool(v, &p->must_return);
    visit_u8(v, &p->undone, UINT8_MAX);
    visit_text(v, p->error, sizeof(p->error));
}

static void visit_detaching(struct visit *v, struct core *core, struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    visit_u8(v, &r->detaching, DETACHING_DONE + 1);
    visit_time(v, &r->detach_again_ms);
    visit_time(v, &r->away_ms);
    visit_u64(v, &r->away_boot);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        visit_u8(v, &replication_replica(core, r, i)->link, LINK_DETACHED + 1);
        visit_bool(v, &replication_replica(core, r, i)->boots_as_standby);
    }
}

static void visit_isolation(struct visit *v, struct core *core)
{
    for (int32_t i = 0; i < core_vip_count(core) && !v->failed; i++)
        if (lease_is_role(core_vip(core, i)->address))
            visit_role(v, core_vip(core, i));
    for (uint32_t i = 0; i < core->shape.replications; i++)
        visit_detaching(v, core, replication_at(core, i));
    for (int32_t i = 0; i < core_service_count(core); i++) {
        bool is_isolated = core_service_more(core, core_service(core, i))->is_isolated;
        visit_bool(v, &is_isolated);
        if (v->mode == VISIT_READ && is_isolated)
            core_change_service(core, core_service(core, i))->is_isolated = true;
    }
}

struct visit snapshot_visit_restraint(struct visit v, struct core *core)
{
    for (int32_t i = 0; i < core_member_count(core); i++)
        visit_member(&v, core, core_member(core, i));
    for (int32_t i = 0; i < core_check_count(core); i++)
        visit_check(&v, core, core_check(core, i));
    for (int32_t i = 0; i < core_service_count(core); i++)
        visit_service(&v, core, core_service(core, i));
    for (int32_t i = 0; i < core_vip_count(core); i++)
        visit_bool(&v, &core_vip(core, i)->has_moved_for_check);
    for (int32_t i = 0; i < core_node_count(core); i++)
        visit_u64(&v, &core_node(core, i)->former_boot);
    for (int32_t i = 0; i < core_member_count(core); i++)
        visit_probe(&v, core, core_member(core, i));
    visit_parting(&v, core);
    for (int32_t i = 0; i < core_service_count(core); i++)
        visit_cutover(&v, core, i);
    visit_isolation(&v, core);
    for (int32_t i = 0; i < core_vip_count(core); i++)
        if (core_vip(core, i)->has_provider)
            visit_provider(&v, core, &core_vip(core, i)->provider);
    return v;
}

#include "orchestrator/quorum/pair/repair_rule.h"

#include "orchestrator/base/lease_name.h"
#include "orchestrator/core/ledger/data.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/restart_pace.h"

bool repair_is_stateless(const struct core *core, int32_t service)
{
    int32_t head = dependency_head(core, service);
    for (int32_t i = 0; core_service(core, service)->is_tied && i < core_service_count(core); i++)
        if (dependency_head(core, i) == head && service_data(core, i).is_single)
            return false;
    return !service_data(core, service).is_single;
}

/* The log cannot learn that a file "freeze" was removed, so the caller looks for its own. */
bool repair_is_paused(const struct keeper *k)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &k->newest->controllers[seat - 1];
        if (seat != k->seat && c->is_member && c->frozen[0] != '\0')
            return true;
    }
    return k->newest->is_paused || k->newest->rules < RULES_ALONE;
}

static bool may_repair(const struct keeper *k, int32_t member)
{
    const struct core *core = k->newest;
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    if (repair_is_paused(k) || s->is_observed || s->is_stopped ||
        pause_of(core, m->service) != NULL || pause_on(core, m->node, m->service) != NULL)
        return false;
    if (node->in_maintenance || node_is_condemned(node))
        return false;
    if (ledger_progress(s) < GOAL_SERVING || !core_is_active(core, member) ||
        ledger_instance(core, member).state != LEDGER_ACTIVE ||
        ledger_find_leftover(core, s) != NONE)
        return false;
    if (data_hold_applies(core, m->service))
        return false;
    return k->is_current || repair_is_stateless(core, m->service);
}

/* GRANT-FIRST. A holder confirms only a committed grant. Of two grants to the same node, the first
 * one is enough, unless the address can have moved away and back by itself. */
static bool is_grant_committed(const struct keeper *k, const struct vip *vip)
{
    if (vip->phase != VIP_GRANTED || vip->order <= k->committed->index)
        return vip->phase == VIP_GRANTED || vip->phase == VIP_HELD;
    int32_t found = core_find_vip(k->committed, vip->name);
    const struct vip *old = found == NONE ? NULL : core_vip(k->committed, found);
    return old != NULL && old->phase == VIP_HELD && old->holder == vip->holder &&
           k->committed->policy_index == k->newest->policy_index &&
           !core_service(k->newest, vip->service)->is_spread;
}

bool repair_may_restore(const struct keeper *k, int32_t i)
{
    const struct vip *vip = core_vip(k->newest, i);
    if (vip->service == NONE || !is_grant_committed(k, vip))
        return false;
    /* A probe has to be able to find another holder, and a mistake has to end with the lease. */
    if (!k->is_current &&
        (vip->granted_lease_ms == 0 || vip->has_provider || lease_is_marker(vip->interface)))
        return false;
    int32_t member = dependency_member_on(k->newest, vip->service, vip->holder);
    return member != NONE && may_repair(k, member);
}

static bool is_due(const struct keeper *k, const struct member *m, int64_t age_ms,
                   const struct own_restarts *own)
{
    const struct service_settings *settings = service_settings(core_service(k->newest, m->service));
    const struct budget *logged = &core_member_more(k->newest, m)->restarts;
    int64_t failed_ms = k->at_ms - age_ms;
    int64_t pause_ms = restart_pace_pause_ms(settings, own->tries, own->has_failed);
    if (!own->has_failed && pause_ms < settings->restart_grace_ms)
        pause_ms = settings->restart_grace_ms;
    if ((ledger_is_busy(m) && failed_ms < m->wake_ms) ||
        budget_used(&own->times, failed_ms, pause_ms) > 0)
        return false;
    return !settings_limit_restarts(settings) ||
           budget_used(logged, k->at_ms, settings->restart_window_ms) +
                   budget_used(&own->times, k->at_ms, settings->restart_window_ms) <
               settings->restart_budget;
}

bool repair_may_restart(const struct keeper *k, int32_t i, int64_t age_ms,
                        const struct own_restarts *own)
{
    const struct core *core = k->newest;
    const struct check *check = core_check(core, i);
    if (check->scope != SCOPE_MEMBER || !check_has_power(check) ||
        (check->agree == AGREE_NUMBER && check->agree_count > 1))
        return false;
    const struct member *m = core_member(core, check->target);
    const struct service *s = core_service(core, m->service);
    /* Only a leader compares the data of a primary, arms a node, and starts services in their
     * order. */
    if (service_data(core, m->service).has_primary || role_lease_of(core, s) != NULL ||
        (s->is_tied && service_data(core, m->service).is_single) ||
        core_has_active_user(core, check->target))
        return false;
    if (core_has_rival(core, check->target) || core_is_being_stopped(core, check->target))
        return false;
    return s->can_restart && may_repair(k, check->target) && is_due(k, m, age_ms, own);
}

#include "orchestrator/core/verdicts/service_state.h"

#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/addresses/vip_visibility.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"

/* Passive checks have no result until their sender reports, which may take a day. */
static bool is_unmeasured(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->verdict != STATE_UNKNOWN)
            return false;
    return s->member_count > 0;
}

/* Ephor has not started this instance, and has not given it any address. */
static bool may_serve(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return core->rules < RULES_PLANNER ||
           (m->verdict != STATE_CRITICAL && !core_node(core, m->node)->is_silent &&
            (core_service(core, m->service)->vips == NONE || probe_of(core, member)->has_address));
}

/* A service without an active member may be serving its clients until Ephor has looked. */
static bool is_unexplored(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (s->rule == RULE_WAITING || s->rule == RULE_NONE)
        return !ledger_is_waiting(s) || s->from == NONE;
    if (core->rules < RULES_PROBE || s->verdict != STATE_UNKNOWN || s->from != NONE)
        return false;
    if (ledger_awaited(s) == COMMAND_COMPARE || ledger_awaited(s) == COMMAND_ARM ||
        (s->is_observed && s->rule == RULE_NO_CANDIDATE && is_unmeasured(core, s)))
        return true;
    bool needs_place = activity_moves_by_command(s) || core->rules < RULES_PLANNER;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (!needs_place && s->rule == RULE_PAUSED && may_serve(core, i))
            return true;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (probe_applies(core, service) && (s->rule == RULE_ORDERED || s->rule == RULE_TOGETHER) &&
            ((probe_of(core, i)->instance == INSTANCE_FOUND && may_serve(core, i)) ||
             (probe_of(core, i)->instance == INSTANCE_UNPROBED &&
              !node_is_unreachable(core_node_of(core, i)))))
            return true;
    return false;
}

/* A demoted primary passes its checks as a standby, but clients wait for its successor. */
static bool awaits_primary(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    enum command_kind awaited = ledger_awaited(s);
    if (core->rules >= RULES_PLANNER && awaited == COMMAND_CLEAR)
        awaited = COMMAND_STOP;
    return core->rules >= RULES_ISOLATION && s->verdict == STATE_CRITICAL &&
           (core->rules >= RULES_PLANNER ? s->can_promote
                                         : replication_of(core, service) != NULL) &&
           (awaited == COMMAND_STOP || awaited == COMMAND_RELEASE || awaited == COMMAND_COMPARE ||
            awaited == COMMAND_ARM || awaited == COMMAND_START);
}

int64_t service_state_stalled_ms(const struct core *core, const struct service *s)
{
    enum { STALLED_MS = 30000 };
    return core->rules >= RULES_PLANNER && s->can_promote && s->is_tied &&
                   ledger_progress(s) == GOAL_BETWEEN
               ? s->since_ms + STALLED_MS
               : NEVER_MS;
}

/* Unknown is not down. A controller that returns with old timeouts disputes a holder for a moment,
 * and one that stops takes the results of its checks with it. */
static bool may_be_up(const struct core *core, const struct service *s)
{
    uint32_t count = dependency_count_working(core, s);
    if (core->rules < RULES_HEALTH)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        bool may_serve = s->vips != NONE ? core_is_active(core, i)
                                         : core->rules >= RULES_PLANNER &&
                                               !node_is_unreachable(core_node(core, m->node));
        count += m->verdict == STATE_UNKNOWN && !m->was_down && may_serve;
    }
    return count >= dependency_count_needed(core, s);
}

/* A check that may not act leaves the verdict of its member at WARNING. */
static bool has_too_few_serving(const struct core *core, const struct service *s)
{
    uint32_t count = 0, needed = dependency_count_needed(core, s);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && count < needed; i++)
        count += health_of_member(core, i).serving != SERVING_NO;
    return count < needed;
}

static enum state judge_spread(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    bool is_known = false, is_whole = true;
    if (pool_of(core, s)->is_pool)
        return pool_judge(core, s);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        is_known |= core_member(core, i)->is_known;
        is_whole &= core_member(core, i)->verdict == STATE_OK || dependency_has_share(s);
    }
    bool is_up = dependency_is_up(core, service);
    if (!is_up && !(is_known && may_be_up(core, s)))
        return is_known ? STATE_CRITICAL : STATE_UNKNOWN;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        bool has_no_place = vip->phase == VIP_FREE && fit_best(core, service, NONE) == NONE;
        if (vip_is_down(core, vip) || vip_is_missing(core, vip) ||
            (has_no_place && !s->is_observed))
            return STATE_CRITICAL;
        is_whole &= (vip->phase == VIP_HELD && bgp_vip_doubt(core, vip) == NULL) || s->is_observed;
    }
    if (!is_up)
        return STATE_UNKNOWN;
    if ((!is_whole || dependency_has_share(s)) && core->rules >= RULES_EVIDENCE &&
        has_too_few_serving(core, s))
        return STATE_CRITICAL;
    return is_whole ? STATE_OK : STATE_WARNING;
}

/* The checks of a standby pass as well. */
static bool has_lost_role(const struct core *core, const struct service *s)
{
    bool was_ended = core_member_more(core, core_member(core, s->active))->unconfirmed_stop_ms != 0;
    if (ledger_is_moving(s) && ledger_progress(s) != GOAL_SET &&
        !(probe_is_repromoting(s) && ledger_progress(s) == GOAL_BETWEEN))
        return false;
    return probe_has_lost_role(core, s->active) || role_lease_has_expired(core, s->active) ||
           (ledger_is_moving(s) && was_ended);
}

enum state service_state_judge(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    enum state state = STATE_OK;
    if (s->is_spread)
        return judge_spread(core, service);
    if (s->active == NONE)
        return is_unexplored(core, service) ? STATE_UNKNOWN : STATE_CRITICAL;
    if (core->rules >= RULES_PLANNER && (ledger_has_failed_start(s) || has_lost_role(core, s)))
        return STATE_CRITICAL;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (s->run == RUN_EVERYWHERE && election_member_state(core, i) == STATE_CRITICAL)
            state = STATE_WARNING;
    char problem[LINE_SIZE];
    enum state of_rivals = instances_problem(core, service, problem);
    if (of_rivals == STATE_WARNING || ledger_is_moving(s) || election_is_split(core, s) ||
        ledger_find_leftover(core, s) != NONE ||
        replication_problem(core, service, problem) != NULL)
        state = STATE_WARNING;
    for (int32_t v = s->vips; v != NONE; v = core_vip(core, v)->next) {
        const struct vip *vip = core_vip(core, v);
        if (site_vip_is_unused(core, vip))
            continue;
        bool is_withheld = vip->denied_ms > 0 || vip->is_foreign;
        if (vip_is_down(core, vip) || vip_is_missing(core, vip) || (is_withheld && !s->is_observed))
            return STATE_CRITICAL;
        if ((vip->phase != VIP_HELD || bgp_vip_doubt(core, vip) != NULL) && !s->is_observed)
            state = STATE_WARNING;
    }
    if (of_rivals == STATE_CRITICAL || replication_takes_no_writes(core, service) ||
        awaits_primary(core, service) || core->at_ms >= service_state_stalled_ms(core, s))
        return STATE_CRITICAL;
    enum state active =
        health_state(health_of_member(core, s->active), core_member(core, s->active)->verdict);
    return active == STATE_OK ? state : active;
}

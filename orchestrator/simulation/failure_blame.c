#include "orchestrator/simulation/failure_blame.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/verdict.h"

static void blame(struct failure_outcome *o, enum rule rule, enum failure_setting setting,
                  const char *reason)
{
    o->rule = rule;
    o->setting = setting;
    text_copy(o->reason, sizeof(o->reason), reason);
}

/* A follower cannot run where its head has failed. */
static bool is_lost(const struct failure_world *w, int32_t member)
{
    const struct core *core = w->simulation.core;
    const struct member *m = core_member(core, member);
    int32_t head = dependency_member_on(core, dependency_head(core, m->service), m->node);
    return failure_world_is_hit(w, member) || (head != NONE && failure_world_is_hit(w, head));
}

static uint32_t count_survivors(const struct failure_world *w, const struct service *s)
{
    uint32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count += !is_lost(w, i);
    return count;
}

/* A start that fails is a further failure. */
static bool has_several_failures(const struct failure_world *w, int32_t service)
{
    int32_t head = dependency_head(w->simulation.core, service);
    bool has_failed_start = w->outcomes[service].track.unstartable != NONE ||
                            w->outcomes[head].track.unstartable != NONE;
    return w->happened + has_failed_start > 1;
}

/* ---------------------------------------------------------------- rule 5: why not that member? */

static bool is_apart_there(const struct core *core, const struct member *m)
{
    for (int32_t i = core_node(core, m->node)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        int32_t other = core_member(core, i)->service;
        if (other != m->service && dependency_is_apart(core, m->service, other) &&
            dependency_is_on(core, other, m->node))
            return true;
    }
    return false;
}

static bool is_full(const struct core *core, const struct member *m)
{
    const struct node *node = core_node(core, m->node);
    int32_t head = dependency_head(core, m->service);
    uint32_t count = 0;
    for (int32_t i = node->members; i != NONE; i = core_member(core, i)->next_on_node) {
        int32_t other = core_member(core, i)->service;
        count += dependency_head(core, other) == head || dependency_is_on(core, other, m->node);
    }
    return node->capacity > 0 && count > node->capacity;
}

/* In the order of fit.c. NONE: nothing speaks against it. */
static enum failure_setting obstacle_of(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    bool is_broken = s->run == RUN_EVERYWHERE && state_is_worse(m->verdict, STATE_WARNING);
    if (node->frozen[0] != '\0')
        return BLAME_FREEZE;
    if (pause_on(core, m->node, m->service) != NULL)
        return BLAME_PAUSE;
    if (node->in_maintenance)
        return BLAME_MAINTENANCE;
    if (node->verdict == STATE_CRITICAL || (verdict_needs_reach(core, s) && !node_is_reached(node)))
        return BLAME_STANDBY;
    if (core_member_more(core, m)->unready[0] != '\0')
        return BLAME_READINESS;
    if (is_broken)
        return BLAME_STANDBY;
    if (is_apart_there(core, m))
        return BLAME_APART;
    if (is_full(core, m))
        return BLAME_CAPACITY;
    if (dependency_head(core, m->service) != m->service)
        return BLAME_TOGETHER;
    if (core_is_fit(core, member, NULL))
        return BLAME_NONE;
    return dependency_next_follower(core, m->service, NONE) != NONE ? BLAME_TOGETHER : BLAME_OTHER;
}

/* The first surviving member that cannot take over. False: there is none. */
static bool blame_survivor(const struct failure_world *w, const struct service *s,
                           const struct decision *d, struct failure_outcome *o)
{
    const struct core *core = w->simulation.core;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        enum failure_setting setting = is_lost(w, i) ? BLAME_NONE : obstacle_of(core, i);
        const struct member *m = core_member(core, i);
        char why[TEXT_SIZE];
        if (setting == BLAME_NONE || (i == s->active && setting == BLAME_STANDBY))
            continue;
        if (setting == BLAME_READINESS)
            text_copy(why, sizeof(why), core_member_more(core, m)->unready);
        else if (setting == BLAME_CAPACITY)
            text_copy(why, sizeof(why), _("it is full"));
        else if (core_is_fit(core, i, why))
            text_copy(why, sizeof(why), d->text);
        blame(o, RULE_NO_CANDIDATE, setting, "");
        text_format(o->reason, sizeof(o->reason), _("%s cannot take over: %s"),
                    core_node(core, m->node)->name, why);
        return true;
    }
    return false;
}

/* ---------------------------------------------------------------- the other rules */

static void blame_fencing(const struct failure_world *w, int32_t service, const struct decision *d,
                          struct failure_outcome *o)
{
    const struct core *core = w->simulation.core;
    int32_t awaited = fence_awaited(core, service);
    if (awaited != NONE && core_node(core, awaited)->fence_tries > 0) {
        blame(o, RULE_FENCE, BLAME_FENCE, _("the old node cannot be switched off"));
        o->is_unavoidable = w->scenario->commands == COMMANDS_FENCE_FAILS;
        return;
    }
    bool is_spent = budget_next_ms(&core->fences, core->at_ms, core->fences_window_ms,
                                   core->fences_max) > core->at_ms;
    blame(o, RULE_FENCE, is_spent ? BLAME_FENCES_MAX : BLAME_FENCE_AFTER,
          core->fences_max == 0 ? _("only operators may switch nodes off") : d->text);
}

/* NONE: the rule alone does not identify it. */
static enum failure_setting setting_of(enum rule rule)
{
    static const enum failure_setting settings[RULE_COUNT] = {
        [RULE_PAUSED] = BLAME_PAUSE,
        [RULE_FROZEN] = BLAME_FREEZE,
        [RULE_MOVE_BUDGET] = BLAME_MOVES_MAX,
        [RULE_HOLD_DOWN] = BLAME_HOLD_DOWN,
        [RULE_SITE_WAIT] = BLAME_SITE_WAIT,
        [RULE_SITE_BUDGET] = BLAME_SITE_MOVES_MAX,
        [RULE_NODE_BUDGET] = BLAME_FAILED_NODES_MAX,
        [RULE_STOP_FAILED] = BLAME_FENCE,
        [RULE_HIDDEN] = BLAME_PARENTS,
        [RULE_NEWEST_DATA] = BLAME_REPLICATION,
        [RULE_ORDERED] = BLAME_REQUIRES,
        [RULE_DEPENDENCY] = BLAME_REQUIRES,
        [RULE_UNANNOUNCED] = BLAME_READINESS,
        [RULE_TOGETHER] = BLAME_TOGETHER,
    };
    return settings[rule];
}

/* Has a member failed that serves, without the core knowing? */
static bool is_unnoticed(const struct failure_world *w, const struct service *s)
{
    const struct core *core = w->simulation.core;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        bool is_lease_over = node_is_unreachable(core_node(core, m->node)) && s->vips != NONE;
        if (core_is_active(core, i) && failure_world_is_hit(w, i) && m->verdict != STATE_CRITICAL &&
            !is_lease_over && !ledger_is_moving(s))
            return true;
    }
    return false;
}

static bool is_checked_only_on_lost_node(const struct core *core, const struct service *s)
{
    if (s->active == NONE || !node_is_unreachable(core_node_of(core, s->active)))
        return false;
    int32_t first = core_member(core, s->active)->checks;
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        if (!core_check(core, i)->runs_on_node)
            return false;
    return first != NONE;
}

static void blame_rules(const struct failure_world *w, int32_t service, struct failure_outcome *o)
{
    const struct core *core = w->simulation.core;
    const struct service *s = core_service(core, service);
    struct explanation list[EXPLANATIONS_MAX];
    struct rule_trace trace = {.list = list};
    struct decision d;
    core_decide(core, service, &trace, &d);
    /* Failed attempts use up the budget of moves, which is then not the cause. */
    bool is_retried =
        d.rule == RULE_MOVE_BUDGET || d.rule == RULE_HOLD_DOWN || d.rule == RULE_RECOVERY_OPEN;
    char problem[LINE_SIZE];
    if (is_unnoticed(w, s) && is_checked_only_on_lost_node(core, s))
        blame(o, d.rule, BLAME_OUTSIDE_CHECK, _("its checks have no result on a dead node"));
    else if (is_unnoticed(w, s))
        blame(o, d.rule, BLAME_CHECKS,
              d.rule == RULE_UNPROVEN ? d.text : _("no check reports the failure"));
    else if (d.rule == RULE_FENCE)
        blame_fencing(w, service, &d, o);
    else if (o->track.has_hook_failed)
        blame(o, RULE_HOOK, BLAME_HOOK, _("the hook refuses every move"));
    else if (o->track.has_stop_failed && is_retried && ledger_goal(s).origin == s->active)
        blame(o, RULE_STOP_FAILED, BLAME_FENCE,
              _("it may still run, and its node cannot be fenced"));
    else if (setting_of(d.rule) != BLAME_NONE)
        blame(o, d.rule, setting_of(d.rule), d.text);
    else if (replication_takes_no_writes(core, service) &&
             replication_problem(core, service, problem) != NULL)
        blame(o, RULE_NONE, BLAME_STANDBY, problem);
    else if (blame_survivor(w, s, &d, o))
        return;
    else if (s->active != NONE && ledger_is_busy(core_member(core, s->active)))
        blame(o, RULE_RESTART_FIRST, BLAME_RESTART_GRACE, _("it is still being restarted"));
    else if (d.rule == RULE_NO_CANDIDATE)
        blame(o, d.rule, BLAME_MEMBERS, d.text);
    else
        blame(o, d.rule, ledger_awaited(s) == COMMAND_CONFIRM ? BLAME_RESTART_GRACE : BLAME_OTHER,
              d.text);
}

static bool loses_lease(const struct failure_world *w, const struct service *s)
{
    const struct core *core = w->simulation.core;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (vip_lease_ms(core_vip(core, i)) > 0 && !failure_world_renews(w, core_vip(core, i)) &&
            !site_vip_is_unused(core, core_vip(core, i)))
            return true;
    return failure_world_loses_role(w, s);
}

/* Returns false unless the service is down for want of standbys that confirm its commits. */
static bool blame_standbys(const struct failure_world *w, int32_t service, uint32_t survivors,
                           struct failure_outcome *o)
{
    const struct core *core = w->simulation.core;
    const struct service *s = core_service(core, service);
    uint32_t needed = failure_world_count_needed(w, service);
    bool has_primary = s->active != NONE && !failure_world_is_hit(w, s->active) &&
                       core_member(core, s->active)->verdict != STATE_CRITICAL;
    if (survivors > needed && !(has_primary && failure_world_lacks_standbys(w, s->active)))
        return false;
    blame(o, RULE_NONE, survivors > needed ? BLAME_STANDBY : BLAME_SYNCHRONOUS, "");
    text_format(o->reason, sizeof(o->reason),
                _("commits hang, because too few standbys are left to confirm them (%u needed)"),
                needed);
    o->is_unavoidable = survivors <= needed && has_several_failures(w, service);
    return true;
}

static bool blame_provider(const struct core *core, const struct service *s,
                           struct failure_outcome *o)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        if (!vip_is_unpublished(core_vip(core, i)))
            continue;
        blame(o, RULE_PROVIDER, BLAME_PROVIDER,
              _("its provider cannot route clients to the new node"));
        return true;
    }
    return false;
}

/* The mode is worth changing only if Ephor could move the service to a member, or start one. */
static void blame_mode(const struct failure_world *w, const struct service *s,
                       struct failure_outcome *o)
{
    const struct core *core = w->simulation.core;
    bool has_node = false, could_act = false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        const struct node *node = core_node(core, m->node);
        if (failure_world_is_hit(w, i) || mass_failure_is_down(core, m->node))
            continue;
        bool could_take_over = !s->is_spread && m->verdict != STATE_CRITICAL;
        has_node = true;
        could_act |= !node->is_seen_only && !node_is_unreachable(node) &&
                     (could_take_over || s->can_restart || service_has_start(s));
    }
    blame(o, RULE_OBSERVE, could_act ? BLAME_MODE : BLAME_OBSERVED,
          has_node ? _("Ephor only observes it") : _("no member is left"));
}

void failure_blame(const struct failure_world *w, int32_t service, struct failure_outcome *o)
{
    const struct service *s = core_service(w->simulation.core, service);
    uint32_t survivors = count_survivors(w, s);
    if (s->is_stopped) {
        blame(o, RULE_STOPPED, BLAME_NONE, _("it is stopped on request"));
    } else if (survivors < (s->is_spread ? dependency_count_needed(w->simulation.core, s) : 1)) {
        blame(o, RULE_NO_CANDIDATE, BLAME_MEMBERS,
              survivors == 0 ? _("no member is left")
                             : _("fewer than active_min members are left"));
        /* Several members that one failure takes are a matter of the configuration, but a service
         * may be meant for one site. */
        o->is_unavoidable =
            s->member_count == 1 || w->unreached_sites != 0 || has_several_failures(w, service);
    } else if (s->is_observed) {
        blame_mode(w, s, o);
    } else if (w->quorum_lost_by > 0) {
        blame(o, RULE_NONE, w->unreached_sites != 0 ? BLAME_SITE_VOTES : BLAME_CONTROLLERS,
              loses_lease(w, s)
                  ? _("no quorum is left: leases expire, and nothing is restarted or moved")
                  : _("no quorum is left: nothing is restarted or moved"));
        o->is_unavoidable = w->quorum_lost_by > 1;
    } else if (!blame_standbys(w, service, survivors, o) &&
               !blame_provider(w->simulation.core, s, o)) {
        blame_rules(w, service, o);
    }
}

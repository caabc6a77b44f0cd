/* What a node of a roll waits for: the quorum and the services must be able to spare it, its
 * services must have left, and afterwards it must be healthy. */
#include "orchestrator/machine/roll_obstacles.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/standbys.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/verdict.h"

static const struct service *service_of(const struct core *core, int32_t member)
{
    return core_service(core, core_member(core, member)->service);
}

/* A service that is stopped on request needs no node, and none is unhealthy without it. */
static int32_t skip_stopped(const struct core *core, int32_t member)
{
    while (member != NONE &&
           stop_request_stage(core, service_of(core, member)) == STOP_STAGE_STOPPED)
        member = core_member(core, member)->next_on_node;
    return member;
}

#define EACH_WANTED_MEMBER(m, core, node)                                           \
    for (int32_t m = skip_stopped(core, core_node(core, node)->members); m != NONE; \
         m = skip_stopped(core, core_member(core, m)->next_on_node))

static bool is_bad(uint8_t state)
{
    return state == STATE_CRITICAL || state == STATE_UNKNOWN;
}

static bool member_works(const struct core *core, int32_t member)
{
    return health_serves(health_of_member(core, member));
}

static bool has_gone_down(const struct core *core, int32_t service, int64_t since_ms)
{
    return core_service(core, service)->state_since_ms >= since_ms &&
           health_of_service(core, service).serving == SERVING_NO;
}

static bool is_unreachable(const struct node *node, char why[LINE_SIZE])
{
    return (!node_is_reached(node) || node->boot == 0) &&
           roll_because(why, "%s is unreachable over SSH: %s", node->name,
                        node_is_unreachable(node) ? node->reach_text : "not reached yet");
}

/* ---------------------------------------------------------------- the quorum */

bool roll_is_at_risk(const struct roll_view *view, const Ephor__RollController *controller,
                     int32_t except)
{
    for (size_t i = 0; i < view->roll->n_nodes; i++) {
        const Ephor__RollNode *entry = view->roll->nodes[i];
        bool is_abandoned = entry->phase == ROLL_PHASE(SKIPPED) && entry->order != 0;
        int32_t node = roll_node_is_in_progress(entry) || is_abandoned
                           ? core_find_node(view->core, entry->name)
                           : NONE;
        if (node != NONE && node != except &&
            (!is_abandoned || core_node(view->core, node)->in_maintenance) &&
            roll_is_hosted(view, controller, node))
            return true;
    }
    return false;
}

/* Leaving nodes out does not help a pair, of which each one is needed. */
static const char *quorum_advice(const Ephor__RollCluster *cluster)
{
    uint32_t voters = 0;
    for (size_t i = 0; i < cluster->n_controllers; i++)
        voters += cluster->controllers[i]->votes ? 1 : 0;
    return voters == 2 && cluster->quorum == 2
               ? "; in a pair, drain one machine at a time and work on it by hand"
               : "; leave the node out, or add controllers";
}

/* is_ideal: as if all other controllers were up. */
static bool costs_quorum(const struct roll_view *view, int32_t node, bool is_ideal,
                         char why[LINE_SIZE])
{
    const Ephor__RollCluster *cluster = view->cluster;
    const char *name = core_node(view->core, node)->name, *hosted = NULL, *busy = NULL;
    uint32_t votes = 0, leaders = 0;
    for (size_t i = 0; i < cluster->n_controllers; i++)
        if (cluster->controllers[i]->votes && roll_is_hosted(view, cluster->controllers[i], node))
            hosted = cluster->controllers[i]->name;
    for (size_t i = 0; hosted != NULL && i < cluster->n_controllers; i++) {
        const Ephor__RollController *c = cluster->controllers[i];
        if (!c->votes || roll_is_hosted(view, c, node))
            continue;
        if (!is_ideal && roll_is_at_risk(view, c, node))
            busy = c->name;
        votes += is_ideal || c->is_up;
        leaders += (is_ideal || c->is_up) && c->can_lead;
    }
    if (busy != NULL)
        return roll_because(why, "%s runs controller %s, and the node of controller %s is not done",
                            name, hosted, busy);
    return hosted != NULL && (votes < cluster->quorum || leaders == 0) &&
           roll_because(why,
                        "%s runs controller %s: without it, %u of the %u votes for a quorum are "
                        "left%s",
                        name, hosted, votes, cluster->quorum,
                        is_ideal ? quorum_advice(cluster) : "");
}

bool roll_costs_quorum(const struct roll_view *view, int32_t node, char why[LINE_SIZE])
{
    return costs_quorum(view, node, false, why);
}

/* ---------------------------------------------------------------- replication */

static bool knows_replication(const struct core *core)
{
    return core->rules >= RULES_SAFE_MAINTENANCE;
}

bool roll_member_blocks_commits(const struct core *core, int32_t member)
{
    uint32_t needed = knows_replication(core) ? standbys_needed(core, member) : 0;
    return needed > 0 && (uint32_t)service_of(core, member)->member_count <= needed + 1;
}

/* A member that was down before `since_ms` confirms nothing anyway. If --allow-outage has accepted
 * that there are too few members, all the others must work. */
static bool lacks_standbys(const struct core *core, int32_t member, int64_t since_ms,
                           char why[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    uint32_t needed = standbys_needed(core, member) - roll_member_blocks_commits(core, member);
    return knows_replication(core) && (m->verdict != STATE_CRITICAL || m->since_ms >= since_ms) &&
           standbys_are_too_few(core, member, needed, why);
}

static bool is_lone_secondary(const struct core *core, int32_t member)
{
    const struct service *s = service_of(core, member);
    return election_is_followed(core, s) && s->member_count == 2;
}

/* An elected primary needs a successor, and in most databases a majority. A member that is down
 * contributes to neither. */
static bool lacks_secondaries(const struct core *core, int32_t member, char why[LINE_SIZE])
{
    const struct service *s = service_of(core, member);
    int32_t working = 0, needed = is_lone_secondary(core, member) ? 1 : s->member_count / 2 + 1;
    if (!election_is_followed(core, s) || (health_of_member(core, member).serving == SERVING_NO &&
                                           !election_is_secondary(core, member)))
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        working += i != member && !core_node_of(core, i)->in_maintenance &&
                   (member_works(core, i) || election_is_secondary(core, i));
    return working < needed &&
           roll_because(why, "%s cannot spare %s: it needs %d other working members, and has %d",
                        service_name(s), core_node_of(core, member)->name, needed, working);
}

/* Does Ephor itself work on this member, or is it about to? */
static bool is_worked_on(const struct core *core, int32_t member, char why[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    const struct service *s = service_of(core, member);
    if (!knows_replication(core))
        return false;
    if (ledger_is_busy(m))
        return roll_because(why, "%s on %s is %s", service_name(s), node->name,
                            ledger_member_name(m));
    if (ledger_find_leftover(core, s) == member)
        return roll_because(why, "%s may still run on %s: see 'ephorctl why %s'", service_name(s),
                            node->name, service_name(s));
    return node->roll == NODE_ROLL_WAITS && standbys_must_rejoin(core, member) &&
           roll_because(why, "%s on %s has not rejoined the primary: see 'ephorctl journal'",
                        service_name(s), node->name);
}

static bool is_behind(const struct core *core, int32_t member, char why[LINE_SIZE])
{
    const struct service *s = service_of(core, member);
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    char reason[TEXT_SIZE] = "it has stopped replicating";
    return knows_replication(core) && r != NULL && s->active != member &&
           (replication_is_behind(core, member, reason) ||
            replication_replica(core, r, member)->is_stalled) &&
           roll_because(why, "%s on %s is not ready to take over: %s", service_name(s),
                        core_node(core, core_member(core, member)->node)->name, reason);
}

/* ---------------------------------------------------------------- before its turn */

static bool causes_outage(const struct core *core, int32_t node, char why[LINE_SIZE])
{
    static const char hint[] = "leave the node out, or accept that with --allow-outage";
    const char *name = core_node(core, node)->name;
    EACH_WANTED_MEMBER(m, core, node)
    {
        const struct service *s = service_of(core, m);
        if (roll_member_is_essential(core, m))
            return roll_because(why, "%s would be down with %s, %s: %s", service_name(s), name,
                                s->member_count == 1 ? "its only member"
                                : s->is_spread       ? "because active_min needs all members"
                                                     : "because mode observe does not move it",
                                hint);
        if (is_lone_secondary(core, m) && !member_works(core, m) &&
            (election_is_secondary(core, m) || core_member(core, m)->verdict == STATE_UNKNOWN))
            return roll_because(why, "%s would have no secondary without %s: %s", service_name(s),
                                name, hint);
        if (roll_member_blocks_commits(core, m))
            return roll_because(why, "%s could not commit without %s (synchronous is %u): %s",
                                service_name(s), name, standbys_needed(core, m), hint);
    }
    for (int32_t i = 0; core_node(core, node)->is_parent && i < core_node_count(core); i++)
        if (i != node && core_node(core, i)->members != NONE && roll_is_behind(core, i, node))
            return roll_because(why, "%s would be unreachable with %s, its only parent: %s",
                                core_node(core, i)->name, name, hint);
    return false;
}

bool roll_refuses_node(const struct roll_view *view, int32_t node, char why[LINE_SIZE])
{
    const struct node *n = core_node(view->core, node);
    if (n->is_seen_only)
        return roll_because(why, "%s is only monitored (transport = \"none\")", n->name);
    return is_unreachable(n, why) || costs_quorum(view, node, true, why) ||
           (!view->roll->plan->allows_outage && causes_outage(view->core, node, why));
}

static bool is_moving(const struct core *core, int32_t member, char why[LINE_SIZE])
{
    const struct service *s = service_of(core, member);
    bool is_restarted = s->active != NONE && ledger_is_busy(core_member(core, s->active));
    return (ledger_is_moving(s) || is_restarted) &&
           roll_because(why, "%s is %s", service_name(s),
                        core_service_phase(core, core_member(core, member)->service));
}

/* Could it take over, or does it serve and stay? */
static bool is_reliable(const struct core *core, int32_t member, char reason[TEXT_SIZE])
{
    const struct member *m = core_member(core, member);
    if (roll_member_serves(core, member) && member_works(core, member) &&
        !core_node(core, m->node)->in_maintenance)
        return true;
    if (!core_is_fit(core, member, reason) || !core_is_ready(core, member, reason))
        return false;
    text_copy(reason, TEXT_SIZE, "it is not ready to take over");
    return fit_is_ready(core, member);
}

static bool is_held_by_provider(const struct core *core, int32_t member, char why[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    const struct service *s = service_of(core, member);
    struct decision d = {.wake_ms = NEVER_MS};
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->holder == m->node &&
            planned_move_vip_waits(core, core_vip(core, i), RULE_DRAIN, NULL, &d))
            return roll_because(why, "%s cannot spare %s: %s", service_name(s),
                                core_node(core, m->node)->name, d.text);
    return false;
}

static bool cannot_spare(const struct core *core, int32_t member, char why[LINE_SIZE])
{
    const struct service *s = service_of(core, member);
    uint32_t others = 0, needed = s->is_spread ? dependency_count_needed(core, s) : 1;
    char reason[TEXT_SIZE], example[LINE_SIZE] = "";
    if (is_moving(core, member, why) || lacks_standbys(core, member, NEVER_MS, why) ||
        lacks_secondaries(core, member, why))
        return true;
    if (roll_member_is_essential(core, member) ||
        (!roll_member_serves(core, member) && !core_is_fit(core, member, NULL)))
        return false;
    if (is_held_by_provider(core, member, why))
        return true;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && others < needed;
         i++) {
        if (i != member && is_reliable(core, i, reason))
            others++;
        else if (i != member)
            text_format(example, sizeof(example), "%s: %s",
                        core_node(core, core_member(core, i)->node)->name, reason);
    }
    return others < needed &&
           roll_because(why, "%s cannot spare %s: %s", service_name(s),
                        core_node(core, core_member(core, member)->node)->name, example);
}

bool roll_is_too_wide(const struct roll_view *view, uint32_t count, char why[LINE_SIZE])
{
    uint32_t all = 0;
    for (int32_t i = 0; count >= MANY_NODES_MIN && i < core_node_count(view->core); i++)
        all += core_node(view->core, i)->members != NONE;
    return all > 0 && 2 * count > all &&
           roll_because(why, "half of all nodes are in progress already");
}

bool roll_cannot_begin(const struct roll_view *view, int32_t node, char why[LINE_SIZE])
{
    const struct core *core = view->core;
    struct decision held;
    EACH_WANTED_MEMBER(m, core, node)
    {
        if (cannot_spare(core, m, why))
            return true;
    }
    if (decide_is_held(core, node, NONE, NULL, &held))
        return roll_because(why, "%s", held.text);
    return roll_refuses_node(view, node, why) || roll_costs_quorum(view, node, why);
}

/* ---------------------------------------------------------------- the drain */

/* Where the active member works, a move does not help a primary that lacks standbys, and checks of
 * the addresses may still show the gap of the last move. */
static bool may_recover(const struct roll_view *view, int32_t member)
{
    const struct core *core = view->core;
    const struct service *s = service_of(core, member);
    return core->rules >= RULES_SAFE_MAINTENANCE && s->active != NONE &&
           member_works(core, s->active) &&
           (standbys_needed(core, member) > 0 || view->at_ms < s->since_ms + ANNOUNCED_MS);
}

/* What requires a service is stopped for its move, also on other nodes, and may fail to start. */
static bool has_interrupted_user(const struct core *core, int32_t service, int64_t since_ms,
                                 char why[LINE_SIZE])
{
    struct tie_walk walk;
    tie_walk_begin(&walk, core, service, WALK_UP);
    for (int32_t i; core->rules >= RULES_PLANNER && (i = tie_walk_next(&walk)) != NONE;) {
        const struct service *s = core_service(core, i);
        bool was_down = s->verdict == STATE_CRITICAL && s->state_since_ms < since_ms;
        if (!s->is_stopped && !s->is_observed && !was_down && !dependency_is_up(core, i))
            return roll_because(why, "%s has not worked since %s was moved: see 'ephorctl why %s'",
                                service_name(s), service_name(core_service(core, service)),
                                service_name(s));
    }
    return false;
}

bool roll_is_undrained(const struct roll_view *view, const Ephor__RollNode *entry, int32_t node,
                       char why[LINE_SIZE])
{
    const struct core *core = view->core;
    char text[TEXT_SIZE];
    EACH_WANTED_MEMBER(m, core, node)
    {
        int32_t service = core_member(core, m)->service;
        const struct service *s = core_service(core, service);
        if (is_moving(core, m, why) || is_worked_on(core, m, why) ||
            (!entry->has_run && lacks_secondaries(core, m, why)) ||
            lacks_standbys(core, m, entry->has_run ? NEVER_MS : entry->began_ms, why))
            return true;
        if (roll_member_is_essential(core, m) && view->roll->plan->allows_outage)
            continue;
        if (roll_member_serves(core, m) || planned_move_may_return(core, m))
            return roll_because(why, "%s has not left %s (rule %d, %s): see 'ephorctl why %s'",
                                service_name(s), entry->name, s->rule,
                                rule_name((enum rule)s->rule), service_name(s));
        if (roll_find_service(entry, s) != NULL && !dependency_is_up(core, service))
            return roll_because(why, "%s does not work since it left %s, because %s",
                                service_name(s), entry->name,
                                s->active == NONE ? "it has no active member"
                                                  : verdict_explain_member(core, s->active, text));
        if (roll_find_service(entry, s) != NULL && !entry->has_run &&
            has_interrupted_user(core, service, entry->began_ms, why))
            return true;
        if (has_gone_down(core, service, entry->began_ms) && !entry->has_run &&
            may_recover(view, m))
            return roll_because(why, "%s has become critical during the drain of %s",
                                service_name(s), entry->name);
    }
    return false;
}

bool roll_is_needed(const struct roll_view *view, const Ephor__RollNode *entry, int32_t node,
                    char why[LINE_SIZE])
{
    const struct core *core = view->core;
    EACH_WANTED_MEMBER(m, core, node)
    {
        const struct member *member = core_member(core, m);
        const struct service *s = service_of(core, m);
        if (s->active == m && ledger_was_moved_by(s, RULE_DRAIN_UNDONE) &&
            s->since_ms > entry->began_ms && !entry->has_run)
            return roll_because(why, "%s could not be started elsewhere, and has returned to %s",
                                service_name(s), entry->name);
        bool could_serve = s->active != m && (s->run == RUN_ACTIVE || member_works(core, m));
        if (entry->owns_maintenance && could_serve && !may_recover(view, m) &&
            !ledger_is_moving(s) && has_gone_down(core, member->service, entry->began_ms) &&
            !roll_member_is_essential(core, m) &&
            (s->is_spread || fit_best(core, member->service, s->active) == NONE))
            return roll_because(why, "%s is down, and only %s can take it over", service_name(s),
                                entry->name);
    }
    return false;
}

/* ---------------------------------------------------------------- after the command */

/* Any check counts, also one that triggers no failover, unless it failed before `since_ms`. */
static bool has_failed_check(const struct core *core, int32_t first, int64_t since_ms,
                             char why[LINE_SIZE])
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        /* A certificate that expires soon is reported again after each restart. */
        bool serves = health_of_check(core, i).serving == SERVING_YES;
        if (check->is_known && is_bad(check->verdict) && !check->is_secondary &&
            !(check->is_urgent && serves) && check->since_ms >= since_ms)
            return roll_because(why, "%s is %s: %s", core_check_id(core, check),
                                state_name((enum state)check->verdict),
                                core_check_more(core, check)->text);
    }
    return false;
}

/* A standby of run = active does not run. Nor is a service that stayed, or a clone that its node
 * does not start, brought up during the maintenance: it is verified afterwards. */
static bool should_run(const struct core *core, int32_t member)
{
    const struct service *s = service_of(core, member);
    bool is_unstarted =
        core->rules >= RULES_PLANNER && s->is_clone && ledger_is_unstarted(core, member);
    bool waits =
        (s->active == member || is_unstarted) && core_node_of(core, member)->in_maintenance;
    return !waits && (s->run == RUN_EVERYWHERE || s->active == member);
}

static bool is_member_down(const struct core *core, int32_t member, char why[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    char text[TEXT_SIZE];
    return should_run(core, member) && !member_works(core, member) &&
           !election_is_secondary(core, member) &&
           roll_because(why, "%s on %s is %s, because %s", service_name(service_of(core, member)),
                        core_node(core, m->node)->name, state_name((enum state)m->verdict),
                        verdict_explain_member(core, member, text));
}

bool roll_is_unhealthy(const struct roll_view *view, const Ephor__RollNode *entry, int32_t node,
                       char why[LINE_SIZE])
{
    const struct core *core = view->core;
    const struct node *n = core_node(core, node);
    if (is_unreachable(n, why) || has_failed_check(core, n->checks, entry->began_ms, why))
        return true;
    /* During an operator's own maintenance, members may be stopped on purpose. */
    bool is_kept = n->in_maintenance && !entry->owns_maintenance;
    EACH_WANTED_MEMBER(m, core, node)
    {
        const struct member *member = core_member(core, m);
        const char *unready = core_member_more(core, member)->unready;
        if (is_kept && !member_works(core, m) && member->since_ms < entry->began_ms)
            continue;
        if (is_member_down(core, m, why) ||
            (should_run(core, m) && has_failed_check(core, member->checks, entry->began_ms, why)))
            return true;
        if (unready[0] != '\0')
            return roll_because(why, "%s on %s is not ready to take over: %s",
                                service_name(service_of(core, m)), n->name, unready);
        if (is_worked_on(core, m, why) || is_behind(core, m, why))
            return true;
    }
    for (size_t i = 0; i < view->cluster->n_controllers; i++) {
        const Ephor__RollController *c = view->cluster->controllers[i];
        if (!c->is_up && roll_is_hosted(view, c, node))
            return roll_because(why, "controller %s on %s has not rejoined the cluster", c->name,
                                n->name);
    }
    return false;
}

static bool has_failed(const struct core *core, int32_t node, char why[LINE_SIZE])
{
    const struct node *n = core_node(core, node);
    if (n->verdict == STATE_CRITICAL || n->is_silent) /* Earlier rules know no silence. */
        return roll_because(why, "%s is down", n->name);
    EACH_WANTED_MEMBER(m, core, node)
    {
        if (is_member_down(core, m, why) || is_behind(core, m, why))
            return true;
    }
    return is_unreachable(n, why);
}

bool roll_has_casualty(const struct roll_view *view, char why[LINE_SIZE])
{
    char reason[LINE_SIZE];
    for (size_t i = 0; i < view->roll->n_nodes; i++) {
        const Ephor__RollNode *entry = view->roll->nodes[i];
        int32_t node =
            entry->phase == ROLL_PHASE(DONE) ? core_find_node(view->core, entry->name) : NONE;
        if (node != NONE && !core_node(view->core, node)->in_maintenance &&
            has_failed(view->core, node, reason))
            return roll_because(why, "%s has failed since its turn: %s", entry->name, reason);
    }
    return false;
}

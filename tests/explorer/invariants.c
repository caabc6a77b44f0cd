/* What must never happen, by name. Each is computed from the world and the facts, not with the
 * functions of the core that are on trial. */
#include "tests/explorer/world.h"

#include "tests/explorer/replicas.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void violate(struct violation *violation, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

static void violate(struct violation *violation, const char *name, const char *fmt, ...)
{
    if (violation->name != NULL)
        return; /* the first one counts */
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(violation->text, sizeof(violation->text), fmt, ap);
    va_end(ap);
    violation->name = name;
}

/* ---------------------------------------------------------------- who holds what */

static void check_holders(struct system now, const struct plan *plan, struct violation *violation)
{
    for (int32_t v = 0; v < plan->vips; v++) {
        int32_t holders = 0;
        for (int32_t n = 0; n < plan->nodes; n++) {
            holders += now.world->holds[n][v];
            if (now.world->holds[n][v] && core_vip(now.core, v)->holder != n)
                violate(violation, "GRANT-FIRST", "n%d holds v%d, which is not granted to it",
                        n + 1, v + 1);
        }
        if (holders > 1)
            violate(violation, "ONE-HOLDER", "%d nodes hold v%d", holders, v + 1);
    }
}

/* The grant left a node: it must not hold the address, and nothing under way may give it one. */
static void check_wait_out(struct system before, struct system now, const struct plan *plan,
                           struct violation *violation)
{
    for (int32_t v = 0; v < plan->vips; v++) {
        int32_t old = core_vip(before.core, v)->holder;
        if (old == NONE || core_vip(now.core, v)->holder == old)
            continue;
        if (now.world->holds[old][v] || now.world->late[old][v] != 0)
            violate(violation, "WAIT-OUT", "v%d was taken from n%d, which may still hold it", v + 1,
                    old + 1);
    }
}

/* run = "active", or a role: it runs, or leads, on one node, as far as Ephor started and stopped
 * it. */
static void check_one_runner(struct system now, const struct plan *plan,
                             struct violation *violation)
{
    for (int32_t s = 0; s < world_services(plan); s++) {
        int32_t runners = 0;
        for (int32_t n = 0; n < plan->nodes; n++)
            runners += now.world->runs[s][n] && (n == now.world->replicas.primary ||
                                                 !replicas_is_isolated(now.world, plan, n));
        if (world_has_runner(plan) && plan->fencing != FENCING_NONE && runners > 1)
            violate(violation, "ONE-RUNNER", "%s runs on %d nodes",
                    service_name(core_service(now.core, s)), runners);
    }
}

/* Two services that are to be apart, or for which a node has no room, are never active on one node.
 */
static void check_apart(struct system now, const struct plan *plan, struct violation *violation)
{
    if (plan->tie != DEPENDENCY_APART && plan->capacity != 1)
        return;
    const struct service *a = core_service(now.core, 0), *b = core_service(now.core, 1);
    if (a->active != NONE && b->active != NONE &&
        core_member(now.core, a->active)->node == core_member(now.core, b->active)->node)
        violate(violation, plan->tie == DEPENDENCY_APART ? "APART" : "CAPACITY",
                "both are active on n%d", core_member(now.core, a->active)->node + 1);
}

/* Nobody is asked to do anything about what is only observed, and it holds nothing. Whether a node
 * answers may be asked. */
static void check_observed(struct system now, const struct plan *plan, struct violation *violation)
{
    struct owed owed = {.count = 0};
    if (plan->is_observed)
        world_owed(now.core, &owed);
    if (owed.count > 0 && owed.orders[0].kind != ORDER_ASK) /* which come last */
        violate(violation, "OBSERVE", "%s is ordered on n%d", order_kind_name(owed.orders[0].kind),
                owed.orders[0].node + 1);
}

/* ---------------------------------------------------------------- late and repeated */

/* An outcome of an order that is not owed (any more) changes nothing. */
static void check_resurrection(struct system before, struct system now, struct action action,
                               const struct plan *plan, uint8_t *scratch,
                               struct violation *violation)
{
    if (action.act != ACT_DELIVER && action.act != ACT_REPEAT)
        return;
    const struct note *note = &before.world->notes[action.a];
    struct owed owed;
    if (core_node(before.core, note->node)->fence != FENCE_IDLE)
        return; /* not given while the node is switched off, and awaited all the same */
    world_owed(before.core, &owed);
    for (uint32_t i = 0; i < owed.count; i++)
        if (owed.orders[i].id == note->order && (uint8_t)owed.orders[i].kind == note->kind &&
            owed.orders[i].node == note->node &&
            (owed.orders[i].vip == NONE || owed.orders[i].vip == note->object))
            return;
    uint8_t old_bytes[BYTES_MAX], new_bytes[BYTES_MAX];
    struct system copy = world_system(scratch, plan);
    memcpy(scratch, now.world, world_size(plan));
    *copy.world = *before.world; /* only the core is compared */
    canonical_form(copy, plan);
    size_t new_size = canonical_bytes(copy, plan, new_bytes, sizeof(new_bytes));
    memcpy(scratch, before.world, world_size(plan));
    canonical_form(copy, plan);
    size_t old_size = canonical_bytes(copy, plan, old_bytes, sizeof(old_bytes));
    if (old_size != new_size || memcmp(old_bytes, new_bytes, old_size) != 0)
        violate(violation, "NO-RESURRECTION", "the outcome of %s order %llu, not owed, had effects",
                order_kind_name((enum order_kind)note->kind), (unsigned long long)note->order);
}

/* ---------------------------------------------------------------- open recoveries */

static bool has_order(const struct owed *owed, enum order_kind kind, int32_t vip, int32_t node,
                      uint64_t id)
{
    for (uint32_t i = 0; i < owed->count; i++)
        if (owed->orders[i].kind == kind && owed->orders[i].vip == vip &&
            owed->orders[i].node == node && owed->orders[i].id == id)
            return true;
    return false;
}

static bool acts_by_itself(const struct core *core)
{
    return !core->is_paused && !core->controllers[core->leader - 1].is_lagging &&
           !world_is_frozen(core, core_node_count(core));
}

/* Nothing begins on a node that is being switched off, or is off. */
static bool is_fenced(const struct core *core, int32_t node)
{
    return core_node(core, node)->fence == FENCE_RUNNING ||
           core_node(core, node)->fence == FENCE_DONE;
}

static void check_vip_resume(struct system now, int32_t v, const struct owed *owed,
                             struct violation *violation)
{
    const struct vip *vip = core_vip(now.core, v);
    const struct service *s = core_service(now.core, vip->service);
    bool belongs = !s->is_observed && s->phase == PHASE_STEADY && s->active != NONE &&
                   acts_by_itself(now.core);
    if (belongs && vip->role_grace_ms != 0 && vip->phase == VIP_FREE)
        belongs = core_node_of(now.core, s->active)->reach == REACH_UP;
    bool is_held_back = vip->holder != NONE && is_fenced(now.core, vip->holder);
    if ((vip->phase == VIP_FREE) != (vip->holder == NONE))
        violate(violation, "RESUME", "v%d is %s but has%s a holder", v + 1,
                vip_phase_name(vip->phase), vip->holder == NONE ? " not" : "");
    else if ((vip->phase == VIP_GRANTED || vip->phase == VIP_HELD) && !is_held_back &&
             !has_order(owed, ORDER_HOLD, v, vip->holder, vip->order))
        violate(violation, "RESUME", "v%d is granted without an order", v + 1);
    else if (vip->phase == VIP_RELEASING &&
             !has_order(owed, ORDER_RELEASE, v, vip->holder, vip->order))
        violate(violation, "RESUME", "v%d is being released without an order", v + 1);
    else if (vip->phase == VIP_LOST && belongs && s->wake_ms == NEVER_MS)
        violate(violation, "RESUME", "v%d is lost and nobody will look again", v + 1);
    else if (vip->phase == VIP_FREE && belongs)
        violate(violation, "RESUME", "v%d is free although its service is active", v + 1);
}

static bool isolation_has_end(const struct core *core, const struct service *s)
{
    return core_next_deadline(core) != NEVER_MS ||
           (s->fencing == FENCING_LEASE && core_vip(core, 0)->phase == VIP_RELEASING);
}

/* A wait for another service has no deadline, so that one has to be under way, or something due. */
static bool waits_for_others(const struct core *core, const struct service *s)
{
    for (int32_t i = 0; i < core_service_count(core) && s->is_tied; i++)
        if (core_service(core, i) != s && activity_is_open(core, core_service(core, i)))
            return true;
    return s->is_tied && core_next_deadline(core) != NEVER_MS;
}

/* What a phase without a deadline waits for. */
static bool has_end(const struct core *core, const struct service *s)
{
    if (s->phase == PHASE_ISOLATING)
        return isolation_has_end(core, s);
    if (s->phase == PHASE_FENCING) {
        const struct node *node = core_node(core, core_member(core, s->from)->node);
        return node->fence != FENCE_IDLE || node->fence_ms != NEVER_MS || !acts_by_itself(core);
    }
    for (int32_t v = s->vips; v != NONE && s->phase == PHASE_RELEASING; v = core_vip(core, v)->next)
        if (core_vip(core, v)->phase == VIP_RELEASING)
            return true;
    if (s->phase == PHASE_RELEASING && unconfirmed_stop_comes_first(core, s))
        return true;
    return s->phase == PHASE_STEADY || s->deadline_ms != NEVER_MS || waits_for_others(core, s);
}

static void check_service_resume(const struct core *core, const struct service *s,
                                 const struct owed *owed, struct violation *violation)
{
    bool is_started = s->run == RUN_ACTIVE;
    if (!has_end(core, s))
        violate(violation, "RESUME", "%s is %s without an end", service_name(s),
                phase_name(s->phase));
    /* A stop that has lost its node may still be running there, and is given its time. */
    bool is_awaited = s->phase == PHASE_STOPPING && s->order == 0 &&
                      node_is_unreachable(core_node_of(core, s->from));
    if (s->phase == PHASE_STOPPING && !is_awaited &&
        !has_order(owed, is_started ? ORDER_STOP : ORDER_DEMOTE, NONE,
                   core_member(core, s->from)->node, s->order))
        violate(violation, "RESUME", "%s is stopping without an order", service_name(s));
    if (s->phase == PHASE_STARTING && !is_fenced(core, core_member(core, s->target)->node) &&
        !has_order(owed, is_started ? ORDER_START : ORDER_PROMOTE, NONE,
                   core_member(core, s->target)->node, s->order))
        violate(violation, "RESUME", "%s is starting without an order", service_name(s));
    if (s->phase == PHASE_PREPARING &&
        !has_order(owed, ORDER_BEFORE, NONE, core_member(core, s->target)->node, s->order))
        violate(violation, "RESUME", "%s is preparing without an order", service_name(s));
}

static void check_fence_resume(const struct core *core, int32_t node, const struct owed *owed,
                               struct violation *violation)
{
    const struct node *n = core_node(core, node);
    if (n->fence == FENCE_RUNNING &&
        (n->fence_ms == NEVER_MS || !has_order(owed, ORDER_FENCE, NONE, node, n->fence_order)))
        violate(violation, "RESUME", "n%d is being switched off without an order or end", node + 1);
}

static void check_resume(struct system now, const struct plan *plan, struct violation *violation)
{
    const struct core *core = now.core;
    struct owed owed;
    world_owed(core, &owed);
    for (int32_t v = 0; v < plan->vips; v++)
        check_vip_resume(now, v, &owed, violation);
    for (int32_t i = 0; i < core_service_count(core); i++)
        check_service_resume(core, core_service(core, i), &owed, violation);
    for (int32_t i = 0; i < plan->nodes; i++)
        check_fence_resume(core, i, &owed, violation);
    for (int32_t i = 0; i < core_member_count(core); i++) {
        const struct member *m = core_member(core, i);
        if (m->step != STEP_IDLE && m->wake_ms == NEVER_MS &&
            (m->step != STEP_CLEARING || !waits_for_others(core, core_service(core, m->service))))
            violate(violation, "RESUME", "the restart on n%d has no end", m->node + 1);
        bool is_started = core_service(core, m->service)->run == RUN_ACTIVE;
        if (m->step == STEP_STOPPING && !is_fenced(core, m->node) &&
            !has_order(&owed, is_started ? ORDER_STOP : ORDER_DEMOTE, NONE, m->node,
                       core_member_more(core, m)->order))
            violate(violation, "RESUME", "the leftover on n%d has no order", m->node + 1);
        if (m->step == STEP_RESTARTING && !is_fenced(core, m->node) &&
            !has_order(&owed, ORDER_RESTART, NONE, m->node, core_member_more(core, m)->order))
            violate(violation, "RESUME", "the restart on n%d has no order", m->node + 1);
    }
    if (core_next_deadline(core) <= core->at_ms)
        violate(violation, "RESUME", "the next deadline is over already");
}

static void check_one_recovery(struct system now, struct violation *violation)
{
    for (int32_t i = 0; i < core_member_count(now.core); i++) {
        const struct member *m = core_member(now.core, i);
        const struct service *s = core_service(now.core, m->service);
        bool has_left = m->step == STEP_REJOINING && i != s->target && i != s->active;
        has_left |= m->step == STEP_DETACHING && i != s->active; /* It is part of the move. */
        if (s->phase != PHASE_STEADY && m->step != STEP_IDLE && !has_left &&
            (i == s->from || i == s->target))
            violate(violation, "ONE-RECOVERY", "n%d is restarted while its service moves",
                    m->node + 1);
    }
}

/* A step leaves nothing to do: everything worked out anew at the same time changes nothing. Else a
 * decision would wait for a fact that may never come, or hang on what was looked at last. */
static void check_settled(struct system now, const struct plan *plan, uint8_t *scratch,
                          struct violation *violation)
{
    uint8_t old_bytes[BYTES_MAX], new_bytes[BYTES_MAX];
    struct effects *effects =
        (struct effects *)(void *)(scratch + (world_size(plan) + 15) / 16 * 16);
    struct system copy = world_system(scratch, plan);
    memcpy(scratch, now.world, world_size(plan));
    copy.core->is_muted = true; /* The steps of the search exercise the journal and diagnoses. */
    canonical_form(copy, plan);
    size_t old_size = canonical_bytes(copy, plan, old_bytes, sizeof(old_bytes));
    core_mark_all_stale(copy.core);
    act_tick(copy, copy.core->at_ms, effects);
    canonical_form(copy, plan);
    size_t new_size = canonical_bytes(copy, plan, new_bytes, sizeof(new_bytes));
    if (old_size != new_size || memcmp(old_bytes, new_bytes, old_size) != 0)
        violate(violation, "RESUME", "the step left something to do that no deadline recalls");
    int64_t next_ms = core_next_deadline(copy.core);
    if (next_ms == NEVER_MS || next_ms <= copy.core->at_ms + 1)
        return;
    act_tick(copy, next_ms - 1, effects); /* just before: nothing is due yet */
    canonical_form(copy, plan);
    old_size = canonical_bytes(copy, plan, old_bytes, sizeof(old_bytes));
    core_mark_all_stale(copy.core);
    act_tick(copy, copy.core->at_ms, effects);
    canonical_form(copy, plan);
    new_size = canonical_bytes(copy, plan, new_bytes, sizeof(new_bytes));
    if (old_size != new_size || memcmp(old_bytes, new_bytes, old_size) != 0)
        violate(violation, "RESUME", "time alone changed a decision, and no deadline recalls it");
}

/* ---------------------------------------------------------------- automatic actions */

/* More than half of those who see the check find it CRITICAL; observers by these votes. */
static bool is_majority_critical(const struct core *core, int32_t check, const uint16_t votes[3])
{
    int32_t critical = votes[STATE_CRITICAL], others = votes[STATE_OK] + votes[STATE_WARNING];
    for (int32_t c = 0; c < CONTROLLERS_MAX; c++) {
        const struct opinion *opinion =
            core_opinion(core, core_check(core, check), (uint32_t)c + 1);
        if (!opinion->is_known || core->controllers[c].is_blind)
            continue;
        if (opinion->state == STATE_CRITICAL)
            critical++;
        else
            others++;
    }
    return critical > others;
}

/* By what they think, or by what they were answered last. */
static bool is_agreed_critical(const struct core *core, int32_t check)
{
    const struct census *census = &core_check_more(core, core_check(core, check))->census;
    return is_majority_critical(core, check, census->votes) ||
           is_majority_critical(core, check, census->newest);
}

/* Agreed to be down, it or one that moves with it? */
static bool is_set_critical(const struct core *core, int32_t node)
{
    for (int32_t i = 0; i < core_member_count(core); i++)
        if (core_member(core, i)->node == node && is_agreed_critical(core, i))
            return true;
    return false;
}

static void check_move(struct system before, struct system now, int32_t service,
                       struct violation *violation)
{
    const struct service *s = core_service(now.core, service);
    bool is_move = core_service(before.core, service)->phase == PHASE_STEADY &&
                   s->order == now.core->index && s->target != NONE;
    int32_t node = s->from == NONE ? NONE : core_member(now.core, s->from)->node;
    if (is_move && s->cause == RULE_MOVE && !is_set_critical(now.core, node) &&
        !replicas_has_reported_standby(now.core, s->from))
        violate(violation, "QUORUM-ACTS", "moved from n%d without an agreed verdict", node + 1);
    if (is_move && s->cause == RULE_OUT_OF_REACH && core_node(now.core, node)->reach != REACH_DOWN)
        violate(violation, "QUORUM-ACTS", "moved from n%d, which is in reach", node + 1);
    /* It only makes way for a move or restart of the other service. */
    bool makes_way = s->cause == RULE_ORDERED && s->target == s->from;
    if (is_move && s->cause != RULE_OPERATOR && s->cause != RULE_TOGETHER && !makes_way &&
        !acts_by_itself(now.core))
        violate(violation, "QUORUM-ACTS", "moved while paused, frozen or lagging");
    if (is_move && s->cause != RULE_OPERATOR && node != NONE && world_is_frozen(now.core, node))
        violate(violation, "QUORUM-ACTS", "moved from n%d, which is frozen", node + 1);
    if (is_move && world_is_frozen(now.core, core_member(now.core, s->target)->node))
        violate(violation, "QUORUM-ACTS", "moved to n%d, which is frozen",
                core_member(now.core, s->target)->node + 1);
}

static void check_quorum(struct system before, struct system now, struct violation *violation)
{
    for (int32_t i = 0; i < core_service_count(now.core); i++)
        check_move(before, now, i, violation);
    for (int32_t i = 0; i < core_node_count(now.core); i++)
        if (core_node(now.core, i)->fence == FENCE_RUNNING &&
            core_node(before.core, i)->fence != FENCE_RUNNING && !acts_by_itself(now.core))
            violate(violation, "QUORUM-ACTS", "n%d switched off while paused or lagging", i + 1);
    for (int32_t i = 0; i < core_member_count(now.core); i++) {
        const struct member *m = core_member(now.core, i);
        uint64_t order = core_member_more(now.core, m)->order;
        if (order != now.core->index || (m->step != STEP_RESTARTING && m->step != STEP_CLEARING) ||
            core_member_more(before.core, core_member(before.core, i))->order == order)
            continue;
        if (!is_agreed_critical(now.core, i))
            violate(violation, "QUORUM-ACTS", "n%d restarted without an agreed verdict", i + 1);
        if (!acts_by_itself(now.core) || world_is_frozen(now.core, m->node))
            violate(violation, "QUORUM-ACTS", "n%d restarted while paused, frozen or lagging",
                    i + 1);
    }
}

/* The second service requires the first. Only one that an operator has frozen keeps running. */
static void check_restart_order(struct system before, struct system now,
                                struct violation *violation)
{
    const struct service *required = core_service(now.core, 0), *user = core_service(now.core, 1);
    if (required->active == NONE || user->active == NONE ||
        core_member(now.core, required->active)->step != STEP_RESTARTING)
        return;
    const struct member *old = core_member(before.core, required->active);
    const struct service *old_user = core_service(before.core, 1);
    if (old->step != STEP_RESTARTING && ledger_progress(user) != GOAL_BETWEEN &&
        !world_is_frozen(now.core, core_member(now.core, user->active)->node) &&
        !node_is_off(core_node_of(now.core, user->active)))
        violate(violation, "ORDERED", "restarted while a service that requires it is active");
    if (old->step == STEP_RESTARTING && old_user->active == NONE)
        violate(violation, "ORDERED", "started while a service that it requires is restarted");
}

static uint32_t spent_in(const struct spent *spent, int64_t now_ms, int64_t window_ms)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < spent->count; i++)
        if (spent->at_ms[i] > now_ms - window_ms)
            count++;
    return count;
}

static void check_left(struct system now, const struct plan *plan, struct violation *violation)
{
    uint32_t left = 0;
    for (int32_t i = 0; i < plan->nodes; i++)
        left += spent_in(&now.world->left[i], now.core->at_ms, now.core->failed_nodes_window_ms);
    if (plan->failed_nodes_max > 0 && left > plan->failed_nodes_max)
        violate(violation, "BUDGET", "%u nodes left in a window that allows %u", left,
                plan->failed_nodes_max);
}

static void check_budgets(struct system now, const struct plan *plan, struct violation *violation)
{
    check_left(now, plan, violation);
    for (int32_t i = 0; i < world_services(plan); i++) {
        const struct service *s = core_service(now.core, i);
        uint32_t moves =
            spent_in(&now.world->moves[i], now.core->at_ms, service_settings(s)->moves_window_ms);
        if (moves > service_settings(s)->moves_max)
            violate(violation, "BUDGET", "%u moves in a window that allows %u", moves,
                    service_settings(s)->moves_max);
    }
    for (int32_t i = 0; i < core_member_count(now.core); i++) {
        const struct service *s = core_service(now.core, core_member(now.core, i)->service);
        uint32_t restarts = spent_in(&now.world->restarts[i], now.core->at_ms,
                                     service_settings(s)->restart_window_ms);
        if (restarts > service_settings(s)->restart_budget)
            violate(violation, "BUDGET", "%u restarts on n%d in a window that allows %u", restarts,
                    core_member(now.core, i)->node + 1, service_settings(s)->restart_budget);
    }
}

void invariants_check_step(struct system before, struct system now, struct action action,
                           const struct plan *plan, void *scratch, struct violation *violation)
{
    violation->name = NULL;
    check_wait_out(before, now, plan, violation);
    check_resurrection(before, now, action, plan, scratch, violation);
    check_quorum(before, now, violation);
    if (plan->tie == DEPENDENCY_REQUIRES)
        check_restart_order(before, now, violation);
    const char *loss = replicas_find_loss(before, now, plan);
    if (loss != NULL)
        violate(violation, "DATA-FIRST", "the member that is promoted lacks %s", loss);
}

void invariants_check_state(struct system now, const struct plan *plan, void *scratch,
                            struct violation *violation)
{
    violation->name = NULL;
    check_holders(now, plan, violation);
    check_one_runner(now, plan, violation);
    check_apart(now, plan, violation);
    check_observed(now, plan, violation);
    check_budgets(now, plan, violation);
    check_one_recovery(now, violation);
    check_resume(now, plan, violation);
    if (violation->name == NULL)
        check_settled(now, plan, scratch, violation);
}

/* ---------------------------------------------------------------- the calm schedule */

enum { CALM_ROUNDS = 60, LAG_PAUSE_MS = 200000 };

/* The checks tell the truth. */
static void look(struct system sys, const struct plan *plan, struct effects *effects)
{
    for (int32_t i = 0; i < core_member_count(sys.core); i++) {
        const struct member *m = core_member(sys.core, i);
        bool works = sys.world->runs[m->service][m->node] ||
                     (plan->run == RUN_EVERYWHERE &&
                      !(plan->has_roles && core_service(sys.core, m->service)->active == i));
        enum state state = works ? STATE_OK : STATE_CRITICAL;
        for (int32_t c = 0; c < plan->controllers; c++) {
            const struct opinion *opinion =
                core_opinion(sys.core, core_check(sys.core, i), (uint32_t)c + 1);
            if (!opinion->is_known || opinion->state != (uint8_t)state)
                act_opinion(sys, (uint32_t)c + 1, (uint32_t)i, state, effects);
        }
        enum crowd crowd = works ? CROWD_OK : CROWD_CRITICAL;
        if ((plan->may & MAY_COUNT) && !act_is_said(sys.core, (uint32_t)i, crowd))
            act_census(sys, (uint32_t)i, crowd, effects);
    }
}

static void calm_down(struct system sys, const struct plan *plan, struct effects *effects)
{
    struct world *world = sys.world;
    world->note_count = 0;
    memset(world->is_cut, 0, sizeof(world->is_cut));
    memset(world->is_off, 0, sizeof(world->is_off));
    memset(world->is_unable, 0, sizeof(world->is_unable));
    memset(world->late, 0, sizeof(world->late));
    act_calm(sys, true, effects);
    act_request(sys, VERB_RESUME, 0, 0, effects);
    look(sys, plan, effects);
    for (int32_t n = plan->nodes; n >= 0; n--)
        if (world_is_frozen(sys.core, n))
            act_freeze(sys, n, false, effects);
    for (int32_t n = 0; n < plan->nodes; n++) {
        act_request(sys, VERB_MAINTENANCE_OFF, 0, n, effects);
        act_reach(sys, n, true, effects);
    }
}

/* True: a move still waits for better ones, and its time has passed. */
static bool report_positions(struct system sys, const struct plan *plan, struct effects *effects)
{
    for (int32_t n = 0; n < plan->nodes; n++)
        if (replicas_can_follow(sys.world, plan, n))
            replicas_follow(sys.world, n);
    for (int round = 0; round < 2; round++) /* the first one may begin a move */
        act_do(sys, plan, (struct action){.act = ACT_POSITIONS}, effects);
    if (ledger_awaited(core_service(sys.core, 0)) != COMMAND_COMPARE)
        return false;
    act_tick(sys, sys.core->at_ms + REPLICAS_CATCH_UP_MS, effects);
    return true;
}

/* Carry out what is owed, and let the outcomes arrive. False: there was nothing. */
static bool work(struct system sys, const struct plan *plan, struct effects *effects)
{
    struct owed owed;
    if (plan->is_replicated && report_positions(sys, plan, effects))
        return true;
    world_owed(sys.core, &owed);
    for (uint32_t i = 0; i < owed.count; i++) {
        const struct order *o = &owed.orders[i];
        if (o->kind == ORDER_HOLD && !o->acquire && sys.world->holds[o->node][o->vip])
            continue;
        act_do(sys, plan, (struct action){.act = ACT_CARRY, .a = (uint8_t)i, .c = RESULT_DONE},
               effects);
        act_do(sys, plan, (struct action){.act = ACT_DELIVER}, effects);
        return true;
    }
    return false;
}

static bool is_service_well(struct system sys, const struct plan *plan, int32_t i)
{
    const struct service *s = core_service(sys.core, i);
    if (plan->is_spread || plan->is_observed)
        return s->phase == PHASE_STEADY;
    if (s->phase != PHASE_STEADY || s->active == NONE)
        return false;
    int32_t node = core_member(sys.core, s->active)->node;
    if (world_has_runner(plan) && !sys.world->runs[i][node])
        return false;
    for (int32_t n = 0; n < plan->nodes; n++) {
        if (plan->fencing == FENCING_LEASE &&
            sys.world->wardens[n] != (n == node ? WARDEN_ARMED : WARDEN_NONE))
            return false;
        if (plan->detaches && n != node && !replicas_can_follow(sys.world, plan, n))
            return false;
    }
    for (int32_t v = s->vips; v != NONE; v = core_vip(sys.core, v)->next)
        if (core_vip(sys.core, v)->holder != node)
            return false;
    return true;
}

static bool is_well(struct system sys, const struct plan *plan)
{
    for (int32_t v = 0; v < plan->vips && !plan->is_observed; v++) {
        const struct vip *vip = core_vip(sys.core, v);
        if (vip->phase != VIP_HELD || !sys.world->holds[vip->holder][v])
            return false;
    }
    for (int32_t i = 0; i < world_services(plan); i++)
        if (!is_service_well(sys, plan, i))
            return false;
    return plan->tie != DEPENDENCY_TOGETHER ||
           core_member(sys.core, core_service(sys.core, 0)->active)->node ==
               core_member(sys.core, core_service(sys.core, 1)->active)->node;
}

bool liveness_calm(struct system sys, const struct plan *plan, struct effects *effects)
{
    int64_t start_ms = sys.core->at_ms;
    calm_down(sys, plan, effects);
    for (int round = 0; round < CALM_ROUNDS && sys.core->at_ms - start_ms < LAG_PAUSE_MS; round++) {
        look(sys, plan, effects);
        if (work(sys, plan, effects))
            continue;
        if (is_well(sys, plan))
            return true;
        int64_t next_ms = core_next_deadline(sys.core);
        if (next_ms == NEVER_MS)
            return false;
        act_tick(sys, next_ms, effects);
    }
    return false;
}

void liveness_check(struct system now, const struct plan *plan, void *scratch,
                    struct violation *violation)
{
    uint8_t *bytes = scratch;
    struct effects *effects = (struct effects *)(void *)(bytes + (world_size(plan) + 15) / 16 * 16);
    struct system sys = world_system(scratch, plan);
    memcpy(scratch, now.world, world_size(plan));
    sys.core->is_muted = true;
    violation->name = NULL;
    if (!liveness_calm(sys, plan, effects))
        for (int32_t i = 0; i < world_services(plan); i++)
            if (i + 1 == world_services(plan) || !is_service_well(sys, plan, i))
                violate(violation, "LIVENESS", "faults stopped, but %s stays %s: %s",
                        service_name(core_service(sys.core, i)), core_service_phase(sys.core, i),
                        rule_name((enum rule)core_service(sys.core, i)->rule));
}

/* The normal form of a system. Only what no decision reads any more is forgotten: texts, dates for
 * people, times that are over. A mistake here would join states that differ; every violation is
 * therefore replayed without it before it is believed. */
#include "tests/explorer/world.h"

#include "tests/explorer/replicas.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/ledger/causes.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/plan/order.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

enum { IDS_MAX = 48, FENCE_SPAN_MS = RETURN_MS, FENCE_TRIES_MAX = 5 };
enum { DENIED_SPAN_MS = DENIED_MS << 2 }; /* more moves of late than that no plan allows */

struct names { /* order ids, in the order in which they were met */
    uint64_t ids[IDS_MAX];
    uint64_t count;
};

static uint64_t rename_order(struct names *names, uint64_t id)
{
    if (id == 0)
        return 0;
    for (uint64_t i = 0; i < names->count; i++)
        if (names->ids[i] == id)
            return i + 1;
    PRE(names->count < IDS_MAX);
    names->ids[names->count++] = id;
    return names->count;
}

/* A time that only matters while it is less than span_ms ago; then `over` stands for it. */
static int64_t past(int64_t at_ms, int64_t now_ms, int64_t span_ms, int64_t over)
{
    return now_ms - at_ms >= span_ms ? over : at_ms - now_ms + WORLD_START_MS;
}

static int64_t future(int64_t at_ms, int64_t now_ms)
{
    return at_ms == NEVER_MS ? NEVER_MS : at_ms - now_ms + WORLD_START_MS;
}

static void budget_form(struct budget *budget, int64_t now_ms, int64_t window_ms)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < budget->count; i++)
        if (budget->at_ms[i] + window_ms > now_ms)
            budget->at_ms[kept++] = budget->at_ms[i] - now_ms + WORLD_START_MS;
    memset(&budget->at_ms[kept], 0, (BUDGET_MAX - kept) * sizeof(int64_t));
    budget->count = kept;
}

static void spent_form(struct spent *spent, int64_t now_ms, int64_t window_ms)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < spent->count; i++)
        if (spent->at_ms[i] + window_ms > now_ms)
            spent->at_ms[kept++] = spent->at_ms[i] - now_ms + WORLD_START_MS;
    memset(&spent->at_ms[kept], 0, (WORLD_SPENT - kept) * sizeof(int64_t));
    spent->count = kept;
}

/* Of the cause it is read whether an operator asked, whether something had failed, and whether the
 * service may go back. */
static uint8_t cause_form(const struct service *s)
{
    if (s->is_tied || (s->cause == RULE_OPERATOR && s->phase != PHASE_STEADY))
        return s->cause;
    if (s->phase ==
        PHASE_STEADY) /* A failover may enforce a stop that has failed in a planned move. */
        return s->is_stop_failed && cause_urgency((enum rule)s->cause) == MOVE_FAILURE ? RULE_MOVE
                                                                                       : RULE_NONE;
    if (s->cause == RULE_DENIED)
        return RULE_DENIED;
    return s->cause == RULE_MOVE || s->cause == RULE_OUT_OF_REACH ? s->cause : RULE_NONE;
}

/* The planner compares when the steps of tied services have begun, so those keep their order. */
static void rename_in_order(const struct core *core, struct names *names)
{
    for (uint64_t last = 0, next = 0; next != UINT64_MAX; last = next) {
        rename_order(names, last);
        next = UINT64_MAX;
        for (int32_t i = 0; i < core_member_count(core); i++) {
            const struct member *m = core_member(core, i);
            const struct service *s = core_service(core, m->service);
            const uint64_t ids[] = {s->order,
                                    m->step == STEP_IDLE ? 0 : core_member_more(core, m)->order};
            for (int k = 0; k < 2 && s->is_tied; k++)
                next = ids[k] > last && ids[k] < next ? ids[k] : next;
        }
    }
}

static void more_form(struct service_more *more, const struct service *s, int64_t now_ms,
                      struct names *names)
{
    memset(&more->onset, 0, sizeof(more->onset));
    const struct service_settings *settings = service_settings(s);
    int64_t span_ms = s->is_stop_failed ? STOP_AGAIN_MS << (FAILED_STOPS_MAX - 1) : STOP_AGAIN_MS;
    if (s->is_tied)
        span_ms = (int64_t)RETRY_FOR_OTHERS_MS << (FAILED_STOPS_MAX - 1);
    more->moved_ms = more->moved_ms == 0 ? 0 : past(more->moved_ms, now_ms, span_ms, 0);
    budget_form(&more->moves, now_ms, settings->moves_window_ms);
    if (more->stop_sent_ms != 0)
        more->stop_sent_ms = past(more->stop_sent_ms, now_ms, settings->stop_timeout_ms,
                                  WORLD_START_MS - settings->stop_timeout_ms);
    more->calm_from_ms = 0; /* It only concerns clones, which no plan has. */
    budget_form(&more->lapses, now_ms, STRETCH_MS);
    more->after_order = rename_order(names, more->after_order);
    more->after_ms = more->after_order == 0 ? 0 : future(more->after_ms, now_ms);
    if (more->better != NONE)
        more->better_since_ms = past(more->better_since_ms, now_ms, settings->failback_after_ms,
                                     WORLD_START_MS - settings->failback_after_ms);
}

static void service_form(struct core *core, struct service *s, int64_t now_ms, struct names *names)
{
    bool has_command = s->phase == PHASE_STOPPING || s->phase == PHASE_STARTING ||
                       s->phase == PHASE_PREPARING || ledger_awaited(s) == COMMAND_COMPARE;
    bool is_avoided = s->phase != PHASE_STEADY && s->target != NONE &&
                      core_member_more(core, core_member(core, s->target))->avoid_until_ms > now_ms;
    s->since_ms = is_avoided ? past(s->since_ms, now_ms, AVOID_MS, WORLD_START_MS - AVOID_MS)
                  : s->phase == PHASE_FENCING || s->phase == PHASE_ISOLATING ||
                          s->phase == PHASE_ARMING || s->phase == PHASE_COMPARING ||
                          s->phase == PHASE_STOPPING || s->is_tied
                      ? past(s->since_ms, now_ms, FENCE_SPAN_MS, WORLD_START_MS - FENCE_SPAN_MS)
                      : 0;
    s->back_ms = 0;
    s->state_since_ms = WORLD_START_MS; /* For rule 41, each outage has just begun. */
    if (!s->is_needed || s->verdict != STATE_CRITICAL) /* Rule 41 reads that. */
        s->verdict = STATE_OK;
    /* Without an active member, the verdict depends on whether it still waits for results. */
    bool has_waited = s->rule != RULE_NONE && s->rule != RULE_WAITING;
    s->rule = s->is_needed && has_waited ? RULE_PLACE : RULE_NONE;
    s->cause = cause_form(s);
    s->order = has_command || s->is_tied || s->is_stop_failed ? rename_order(names, s->order) : 0;
    s->deadline_ms = future(s->deadline_ms, now_ms);
    s->plan_ms = future(s->plan_ms, now_ms);
    s->wake_ms = s->phase == PHASE_STEADY || s->fencing == FENCING_LEASE
                     ? future(s->wake_ms, now_ms)
                     : NEVER_MS;
    if (s->phase == PHASE_STEADY) {
        s->target = NONE;
        if (!s->is_stop_failed && !s->is_tied)
            s->from = NONE;
    }
    if (s->has_more)
        more_form(core_change_service(core, s), s, now_ms, names);
    if (s->placing_ms != 0)
        s->placing_ms = past(s->placing_ms, now_ms, PLACING_MS, WORLD_START_MS - PLACING_MS);
}

/* Since when it is as it is: of what is spread it is read, and of what failed by rule 21. */
static int64_t since_form(const struct core *core, const struct member *m, const struct service *s,
                          int64_t now_ms)
{
    int64_t span_ms = s->is_spread ? service_settings(s)->hold_down_ms : 0;
    if (s->is_needed && s->run == RUN_EVERYWHERE) /* rule 41 */
        span_ms = RETURN_MS;
    if (m->verdict == STATE_CRITICAL && core_node_count(core) >= MANY_NODES_MIN)
        span_ms = MANY_WINDOW_MS + MANY_HOLD_MS;
    return past(m->since_ms, now_ms, span_ms, 0);
}

/* Whether it had failed before its stop did is never forgotten. */
static void instance_form(struct member_instance *instance, int64_t now_ms)
{
    bool was_first = instance->failed_ms != 0 && instance->failed_ms <= instance->doubted_ms;
    instance->failed_tries = 0; /* The tries are limited, too. */
    if (instance->restarted_ms != 0)
        instance->restarted_ms = past(instance->restarted_ms, now_ms, REMEMBERED_MS, 1);
    instance->failed_ms = past(instance->failed_ms, now_ms, REMEMBERED_MS, was_first ? 1 : 0);
    instance->doubted_ms =
        past(instance->doubted_ms, now_ms, RETURN_MS, was_first ? WORLD_START_MS - RETURN_MS : 0);
}

static void member_form(struct core *core, struct member *m, const struct service *s,
                        int64_t now_ms, struct names *names)
{
    m->since_ms = since_form(core, m, s, now_ms);
    m->told = STATE_OK;
    m->was_down &= service_settings(s)->flaps_max > 0 || s->run == RUN_EVERYWHERE;
    m->wake_ms = future(m->wake_ms, now_ms);
    m->rule = m->step == STEP_CLEARING ? m->rule : RULE_NONE;
    if (m->has_more) {
        struct member_more *more = core_change_member(core, m);
        memset(&more->onset, 0, sizeof(more->onset));
        more->order = m->step == STEP_CLEARING || m->step == STEP_RESTARTING ||
                              m->step == STEP_STOPPING || m->step == STEP_REJOINING ||
                              m->step == STEP_DETACHING
                          ? rename_order(names, more->order)
                          : 0;
        if (more->tries > service_settings(s)->restart_tries)
            more->tries = service_settings(s)->restart_tries;
        budget_form(&more->restarts, now_ms, service_settings(s)->restart_window_ms);
        budget_form(&more->falls, now_ms, service_settings(s)->flaps_window_ms);
        more->stale_until_ms =
            more->stale_until_ms <= now_ms ? 0 : future(more->stale_until_ms, now_ms);
        instance_form(&more->instance, now_ms);
        more->was_cut_off &= more->stale_until_ms != 0;
        more->was_restarted &= more->stale_until_ms != 0;
        if (more->unconfirmed_stop_ms != 0)
            more->unconfirmed_stop_ms =
                more->unconfirmed_stop_ms <= now_ms ? 1 : future(more->unconfirmed_stop_ms, now_ms);
    }
    if (m->has_more) {
        int64_t *avoid_ms = &core_change_member(core, m)->avoid_until_ms;
        *avoid_ms = *avoid_ms <= now_ms ? 0 : future(*avoid_ms, now_ms);
    }
}

static void check_form(struct core *core, struct check *check)
{
    check->since_ms = 0;
    check->told = STATE_OK;
    if (check->has_more) {
        static const struct check_more nothing;
        struct check_more *more = core_change_check(core, check);
        memset(&more->onset, 0, sizeof(more->onset));
        memset(more->text, 0, sizeof(more->text));
        check->has_more = memcmp(more, &nothing, sizeof(nothing)) != 0;
    }
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (core_opinion(core, check, seat)->is_known)
            core_change_opinion(core, check, seat)->since_ms = 0;
}

/* Of what is long ago only the order is read: whether a node answered, or was asked, since others
 * were lost. So many were by then. */
static int64_t count_lost(const struct core *core, int64_t at_ms)
{
    int64_t count = 0;
    for (int32_t i = 0; i < core_node_count(core); i++)
        count +=
            core_node(core, i)->reach == REACH_DOWN && core_node(core, i)->reach_since_ms <= at_ms;
    return count;
}

static void answered_form(struct core *core, int64_t now_ms, struct names *names)
{
    int64_t lost[WORLD_NODES];
    bool are_lost = count_lost(core, now_ms) > 0;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        struct node *node = core_node(core, i);
        lost[i] = node->reach == REACH_DOWN ? count_lost(core, node->reach_since_ms) : 0;
        node->answered_ms = past(node->answered_ms, now_ms, are_lost ? FENCE_SPAN_MS : 0,
                                 count_lost(core, node->answered_ms));
        node->asked_ms = node->ask_order == 0 ? 0
                                              : past(node->asked_ms, now_ms, FENCE_SPAN_MS,
                                                     count_lost(core, node->asked_ms));
        node->ask_order = rename_order(names, node->ask_order);
    }
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->reach_since_ms =
            past(core_node(core, i)->reach_since_ms, now_ms, FENCE_SPAN_MS, lost[i]);
}

/* What comes back within this time of the phase FENCING is told apart; it is longer than any wait
 * of these plans that hangs on it. */
static void node_form(const struct core *core, struct node *node, int64_t now_ms,
                      struct names *names)
{
    bool has_refusal = false; /* Rule 57 asks whether it came after the drain had begun. */
    for (int32_t i = 0; i < core_member_count(core); i++)
        has_refusal |= core_member_more(core, core_member(core, i))->avoid_until_ms != 0;
    node->maintenance_since_ms = has_refusal && node->in_maintenance
                                     ? past(node->maintenance_since_ms, now_ms, AVOID_MS, 0)
                                     : 0;
    node->since_ms = 0;
    memset(&node->onset, 0, sizeof(node->onset));
    node->told = STATE_OK;
    memset(node->maintenance_author, 0, sizeof(node->maintenance_author));
    node->fence_rule = RULE_NONE;
    node->fence_order = rename_order(names, node->fence_order);
    node->fence_ms = node->fence == FENCE_DONE ? 0 : future(node->fence_ms, now_ms);
    if (node->fence_tries > FENCE_TRIES_MAX)
        node->fence_tries = FENCE_TRIES_MAX;
    memset(node->fence_text, 0, sizeof(node->fence_text));
    node->is_fallen_stale = true;
    memset(&node->outage, 0, sizeof(node->outage));
}

/* The core compares the order to arm with that of the grant, so the older one is renamed first. */
static void role_form(const struct core *core, struct vip *vip, struct names *names)
{
    struct role_state *role = &vip->role;
    if (role->order > vip->order)
        rename_order(names, vip->order);
    role->order = rename_order(names, role->order);
    role->term = role->term == core->term;
    if (role->due_ms != 0)
        role->due_ms = role->due_ms <= core->at_ms ? 1 : future(role->due_ms, core->at_ms);
    memset(role->failure, 0, sizeof(role->failure));
}

static void vip_form(struct vip *vip, int64_t now_ms, uint32_t hold_down_ms, struct names *names)
{
    vip->moved_ms = vip->moved_ms == 0 ? 0 : past(vip->moved_ms, now_ms, hold_down_ms, 0);
    vip->since_ms = 0;
    if (vip->denied_ms > 0)
        vip->denied_ms =
            past(vip->denied_ms, now_ms, DENIED_SPAN_MS, WORLD_START_MS - DENIED_SPAN_MS);
    vip->grant_term = 0;
    vip->order = rename_order(names, vip->order);
    budget_form(&vip->put_backs, now_ms, REGRANT_MS);
    vip->granted_ms = vip->phase == VIP_FREE || vip->phase == VIP_RELEASING
                          ? 0
                          : past(vip->granted_ms, now_ms, REGRANT_MS, 0);
}

/* Nodes that were left, for as long as that counts. */
static void left_form(struct core *core, int64_t now_ms)
{
    int kept = 0;
    for (int i = 0; i < BUDGET_MAX && core->left[i].node != NONE; i++)
        if (core->left[i].at_ms + core->failed_nodes_window_ms > now_ms)
            core->left[kept++] = (struct left_node){
                .node = core->left[i].node, .at_ms = core->left[i].at_ms - now_ms + WORLD_START_MS};
    for (; kept < BUDGET_MAX; kept++)
        core->left[kept] = (struct left_node){.node = NONE};
}

static void world_form(struct world *world, const struct plan *plan, int64_t now_ms,
                       const struct service *s, struct names *names)
{
    for (int32_t n = 0; n < plan->nodes; n++)
        for (int32_t v = 0; v < plan->vips; v++)
            world->late[n][v] = rename_order(names, world->late[n][v]);
    for (int32_t i = 0; i < plan->nodes * world_services(plan); i++)
        spent_form(&world->restarts[i], now_ms, service_settings(s)->restart_window_ms);
    for (uint32_t i = 0; i < world->note_count; i++)
        world->notes[i].order = rename_order(names, world->notes[i].order);
    for (int32_t i = 0; i < world_services(plan); i++)
        spent_form(&world->moves[i], now_ms, service_settings(s)->moves_window_ms);
}

void canonical_form(struct system sys, const struct plan *plan)
{
    struct core *core = sys.core;
    struct service *s = core_service(core, 0);
    int64_t now_ms = core->at_ms;
    struct names names = {.count = 0};
    rename_in_order(core, &names);
    if (plan->fencing == FENCING_LEASE)
        role_form(core, core_vip(core, 0), &names);
    for (int32_t i = 0; i < core_vip_count(core); i++)
        vip_form(core_vip(core, i), now_ms, service_settings(s)->hold_down_ms, &names);
    for (int32_t i = 0; i < core_vip_count(core); i++) /* to this leader, or to one before */
        core_vip(core, i)->denied_term = core_vip(core, i)->denied_term == core->term;
    for (int32_t i = 0; i < core_service_count(core); i++)
        service_form(core, core_service(core, i), now_ms, &names);
    for (int32_t i = 0; i < core_member_count(core); i++)
        member_form(core, core_member(core, i), s, now_ms, &names);
    for (int32_t i = 0; i < core_check_count(core); i++)
        check_form(core, core_check(core, i));
    answered_form(core, now_ms, &names);
    for (int32_t i = 0; i < core_node_count(core); i++)
        node_form(core, core_node(core, i), now_ms, &names);
    budget_form(&core->fences, now_ms, core->fences_window_ms);
    left_form(core, now_ms);
    replicas_form(core, now_ms);
    for (int32_t i = 0; i < plan->nodes; i++)
        spent_form(&sys.world->left[i], now_ms, core->failed_nodes_window_ms);
    world_form(sys.world, plan, now_ms, s, &names);
    core->at_ms = WORLD_START_MS;
    core->index = WORLD_ORDER;
    core->term = 1;
    core->paused_since_ms = core->adopted_ms = 0;
    core->leads_ms = past(core->leads_ms, now_ms, LEADER_NEW_MS, 0);
    memset(core->paused_author, 0, sizeof(core->paused_author));
    for (int32_t i = 0; i < core_service_count(core); i++)
        stale_note(core, i);
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->commands = 0;
    core->commands = 0;
    core->directed_index = 0;
    core->due_ms = core->plan_due_ms = 0; /* times are others now */
    core->is_many_stale = true;
    core->moves = 0;
}

/* ---------------------------------------------------------------- identity */

struct bytes {
    uint8_t *data;
    size_t size, size_max;
};

static void put(struct bytes *out, uint64_t value, size_t size)
{
    PRE(out->size + size <= out->size_max);
    for (size_t i = 0; i < size; i++)
        out->data[out->size++] = (uint8_t)(value >> (8 * i));
}

static void put_spent(struct bytes *out, const struct spent *spent)
{
    put(out, spent->count, 1);
    for (uint32_t i = 0; i < spent->count; i++)
        put(out, (uint64_t)spent->at_ms[i], 8);
}

size_t canonical_bytes(struct system sys, const struct plan *plan, uint8_t *data, size_t size)
{
    const struct world *world = sys.world;
    PRE(size >= 2 * core_size(&sys.core->shape)); /* what has 4 bytes there has 8 in a snapshot */
    struct bytes out = {.data = data, .size = snapshot_write(sys.core, data), .size_max = size};
    for (int32_t i = 0; i < plan->nodes * world_services(plan); i++) {
        put(&out, world->runs[i / plan->nodes][i % plan->nodes], 1);
        put_spent(&out, &world->restarts[i]);
    }
    for (int32_t n = 0; n < plan->nodes; n++) {
        put(&out, world->wardens[n], 1);
        put(&out, world->is_cut[n], 1);
        put(&out, world->is_off[n], 1);
        put(&out, world->is_unable[n], 1);
        put_spent(&out, &world->left[n]);
        for (int32_t v = 0; v < plan->vips; v++) {
            put(&out, world->holds[n][v], 1);
            put(&out, world->late[n][v], 1);
        }
    }
    for (int32_t i = 0; i < world_services(plan); i++)
        put_spent(&out, &world->moves[i]);
    for (size_t i = 0; i < sizeof(world->replicas) && plan->is_replicated; i++)
        put(&out, ((const uint8_t *)&world->replicas)[i], 1);
    put(&out, world->accidents, 1);
    put(&out, world->note_count, 1);
    for (uint32_t i = 0; i < world->note_count; i++) {
        const struct note *note = &world->notes[i];
        put(&out, note->order, 1);
        put(&out, note->kind, 1);
        put(&out, note->result, 1);
        put(&out, (uint64_t)note->object, 1);
        put(&out, (uint64_t)note->node, 1);
        put(&out, note->is_repeated, 1);
    }
    return out.size;
}

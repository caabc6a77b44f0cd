/* Orders: recomputed from the whole state, so that a lost message or a new leader simply asks
 * again. GRANT-FIRST holds because this reads committed state only. */
#include "orchestrator/core/core.h"

#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/addresses/vip_visibility.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/rejoin.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/state/stale.h"

/* On a node that is being switched off nothing new begins, and on one that is off nothing until it
 * is back: the certainty that it runs nothing and holds nothing must last. */
static bool may_begin_on(const struct core *core, int32_t node)
{
    return !node_is_off(core_node(core, node)) && !node_is_being_fenced(core_node(core, node));
}

/* What it holds may go on until it is off. */
static bool may_hold(const struct core *core, const struct vip *vip)
{
    return may_begin_on(core, vip->holder) ||
           (vip->phase == VIP_HELD && node_is_being_fenced(core_node(core, vip->holder)));
}

/* That one can make ready meanwhile: it is told to hold nothing before the grant (GRANT-FIRST). */
static int32_t heir_of(const struct core *core, const struct vip *vip)
{
    const struct service *s = vip->service == NONE ? NULL : core_service(core, vip->service);
    if (s == NULL || ledger_awaited(s) != COMMAND_RELEASE || s->target == NONE ||
        vip->role_grace_ms != 0)
        return NONE;
    int32_t node = core_member(core, s->target)->node;
    bool can = node != vip->holder && may_begin_on(core, node) && vip_would_guard(core, vip, node);
    return can ? node : NONE;
}

static bool still_serves(const struct core *core, const struct vip *vip)
{
    const struct service *s = core_service(core, vip->service);
    return s->from != NONE && !service_has_stop(s) &&
           core_member(core, s->from)->verdict != STATE_CRITICAL;
}

static void vip_orders(const struct core *core, core_order_fn *emit, void *data)
{
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        const struct vip *vip = core_vip(core, i);
        struct order order = {.id = vip->order,
                              .node = vip->holder,
                              .service = vip->service,
                              .vip = i,
                              .heir = NONE,
                              .deadline_ms = NEVER_MS};
        switch ((enum vip_phase)vip->phase) {
        case VIP_FREE:
        case VIP_UNUSED:
        case VIP_LOST:
            continue;
        case VIP_GRANTED:
        case VIP_HELD:
            if (!may_hold(core, vip))
                continue;
            order.kind = ORDER_HOLD;
            order.acquire = vip->phase == VIP_GRANTED;
            order.is_missed = vip_is_unseen(core, vip);
            break;
        case VIP_RELEASING:
            order.kind = ORDER_RELEASE;
            order.is_strict = vip_is_strict(core, vip);
            order.heir = heir_of(core, vip);
            order.serves = order.heir != NONE && still_serves(core, vip);
            break;
        }
        emit(data, &order);
        if (vip->role.is_open && may_begin_on(core, vip->holder))
            emit(data, &(struct order){.kind = ORDER_ARM,
                                       .id = vip->role.order,
                                       .node = vip->holder,
                                       .service = vip->service,
                                       .vip = NONE,
                                       .deadline_ms = vip->role.due_ms});
    }
}

/* Fences, addresses and roles have orders of their own, and the other commands only wait. A stop
 * that has failed has no id while it waits for the next step. */
static void emit_command(const struct core *core, const struct ledger_command *command,
                         core_order_fn *emit, void *data)
{
    if (command->member == NONE || command->id == 0)
        return;
    const struct member *m = core_member(core, command->member);
    bool is_started = core_service(core, m->service)->run == RUN_ACTIVE;
    struct order order = {.id = command->id,
                          .node = m->node,
                          .service = m->service,
                          .vip = NONE,
                          .deadline_ms = command->deadline_ms};
    switch (command->kind) {
    case COMMAND_HOOK:
        order.kind = ORDER_BEFORE;
        break;
    case COMMAND_STOP:
        order.kind = is_started ? ORDER_STOP : ORDER_DEMOTE;
        break;
    case COMMAND_COMPARE:
        order.kind = ORDER_POSITIONS;
        break;
    case COMMAND_START:
        order.kind = is_started ? ORDER_START : ORDER_PROMOTE;
        break;
    case COMMAND_RESTART:
        order.kind =
            ledger_instance_of(core, command->member)->is_halted ? ORDER_START : ORDER_RESTART;
        if (order.kind == ORDER_RESTART)
            order.spares_s = (uint16_t)(restart_pace_spare_ms(core, command->member) / 1000);
        break;
    case COMMAND_HALT:
        order.kind = ORDER_STOP;
        break;
    case COMMAND_REJOIN:
        order.kind = ORDER_REJOIN;
        order.is_superseded = rejoin_is_superseded(core, command->member);
        break;
    case COMMAND_DETACH:
        order.kind = ORDER_DETACH;
        break;
    case COMMAND_NONE:
    case COMMAND_CLEAR:
    case COMMAND_ISOLATE:
    case COMMAND_FENCE:
    case COMMAND_RELEASE:
    case COMMAND_ARM:
    case COMMAND_GRANT:
    case COMMAND_CONFIRM:
        return;
    }
    emit(data, &order);
}

static void service_orders(const struct core *core, core_order_fn *emit, void *data)
{
    for (int32_t i = stale_next_busy(core, 0); i != NONE; i = stale_next_busy(core, i + 1)) {
        const struct service *s = core_service(core, i);
        const struct service_more *more = core_service_more(core, s);
        struct ledger_command command = ledger_move_command(s);
        if (command.kind != COMMAND_START ||
            may_begin_on(core, core_member(core, command.member)->node))
            emit_command(core, &command, emit, data);
        if (more->after_order != 0)
            emit(data, &(struct order){.kind = ORDER_AFTER,
                                       .id = more->after_order,
                                       .node = core_member(core, more->after_member)->node,
                                       .service = i,
                                       .vip = NONE,
                                       .deadline_ms = more->after_ms});
    }
}

static void restart_orders_of(const struct core *core, const struct service *s, core_order_fn *emit,
                              void *data)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (!ledger_is_busy(core_member(core, i)) ||
            !may_begin_on(core, core_member(core, i)->node))
            continue;
        struct ledger_command command = ledger_member_command(core, i);
        emit_command(core, &command, emit, data);
    }
}

static void restart_orders(const struct core *core, core_order_fn *emit, void *data)
{
    for (int32_t i = stale_next_busy(core, 0); i != NONE; i = stale_next_busy(core, i + 1))
        restart_orders_of(core, core_service(core, i), emit, data);
}

static void probe_orders(const struct core *core, core_order_fn *emit, void *data)
{
    for (int32_t i = stale_next_busy(core, 0); i != NONE; i = stale_next_busy(core, i + 1)) {
        const struct service *s = core_service(core, i);
        for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++)
            if (probe_of(core, m)->order != 0 && probe_applies(core, i))
                emit(data, &(struct order){.kind = ORDER_PROBE,
                                           .id = probe_of(core, m)->order,
                                           .node = core_member(core, m)->node,
                                           .service = i,
                                           .vip = NONE,
                                           .deadline_ms = probe_of(core, m)->due_ms});
    }
}

static void fence_orders(const struct core *core, core_order_fn *emit, void *data)
{
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        const struct node *node = core_node(core, i);
        if (!node_is_being_fenced(node) && node->power != POWER_ASKED)
            continue;
        struct order order = {.kind = node->power == POWER_ASKED ? ORDER_POWER : ORDER_FENCE,
                              .id = node->fence_order,
                              .node = i,
                              .service = NONE,
                              .vip = NONE,
                              .deadline_ms = node->fence_ms};
        emit(data, &order);
    }
}

static void ask_orders(const struct core *core, core_order_fn *emit, void *data)
{
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        struct order order = {.kind = ORDER_ASK,
                              .id = core_node(core, i)->ask_order,
                              .node = i,
                              .service = NONE,
                              .vip = NONE,
                              .deadline_ms = NEVER_MS};
        if (order.id != 0)
            emit(data, &order);
    }
}

static void list_orders(const struct core *core, core_order_fn *emit, void *data)
{
    vip_orders(core, emit, data);
    cutover_orders(core, emit, data);
    service_orders(core, emit, data);
    restart_orders(core, emit, data);
    fence_orders(core, emit, data);
    ask_orders(core, emit, data);
    probe_orders(core, emit, data);
}

struct order_filter {
    const struct core *core;
    core_order_fn *emit;
    void *data;
};

static void emit_unless_held(void *data, const struct order *order)
{
    const struct order_filter *filter = data;
    struct order allowed = *order;
    if (!data_hold_covers(filter->core, order) || data_hold_restrict(filter->core, &allowed))
        filter->emit(filter->data, &allowed);
}

void core_orders(const struct core *core, core_order_fn *emit, void *data)
{
    list_orders(core, emit_unless_held, &(struct order_filter){core, emit, data});
}

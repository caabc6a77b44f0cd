/* The role of s1 on a node: the ports, which its kernel closes, the warden, which stops the
 * service, and the watchdog. */
#include "tests/sim/whole_isolation.h"

#include "tests/sim/whole_database.h"

#include <string.h>

enum { STOP_HANGS_PERCENT = 15, STOP_MARGIN_US = 100000 };

static void call_off(struct whole_call **call)
{
    if (*call != NULL)
        (*call)->run = NULL;
    *call = NULL;
}

static void disarm(struct whole_node *node)
{
    call_off(&node->warden.stop);
    call_off(&node->warden.reset);
    node->warden = (struct whole_warden){.order = node->warden.order};
}

static void on_reset(struct whole_call *call)
{
    struct whole_node *node = call->data;
    if (node->warden.reset != call) /* It has booted meanwhile. */
        return;
    whole_trace(node->whole, "%s: the watchdog resets it", node->name);
    node->whole->totals->resets++;
    whole_node_crash(node);
    whole_node_boot(node);
}

static void starve_watchdog(struct whole_node *node)
{
    struct whole_warden *w = &node->warden;
    if (w->has_watchdog && w->reset == NULL)
        w->reset = whole_call_in(node->whole, w->grace_us, NULL, NULL, on_reset, node);
}

static void on_stopped(struct whole_call *call)
{
    struct whole_node *node = call->node;
    whole_trace(node->whole, "%s: the warden has stopped s1", node->name);
    node->services[0] = WHOLE_DEAD;
    whole_database_boot(node);
    call_off(&node->warden.reset);
}

static void expire(struct whole_node *node)
{
    struct whole *whole = node->whole;
    struct sim_random *random = &whole->world->random;
    struct whole_warden *w = &node->warden;
    whole_trace(whole, "%s: the role has expired", node->name);
    whole->totals->expired++;
    w->is_expired = true;
    starve_watchdog(node);
    w->has_failed = w->is_dead || node->busy_us[0] > whole->world->now_us ||
                    sim_percent(random, STOP_HANGS_PERCENT);
    if (!w->has_failed)
        w->stop = whole_call_in(whole, sim_between(random, 0, w->grace_us - STOP_MARGIN_US), NULL,
                                node, on_stopped, NULL);
}

void whole_warden_watch(struct whole_node *node)
{
    struct whole_warden *w = &node->warden;
    int32_t role = whole_role_vip(node->whole);
    if (w->is_armed && !w->is_expired && whole_node_uptime_us(node) >= w->ends_us)
        expire(node);
    if (w->is_expired)
        w->has_failed |= node->is_hung || w->is_dead;
    else if (w->is_armed && whole_node_holds(node, role))
        w->ends_us = node->addresses[role].ends_us;
}

bool whole_warden_closes_ports(const struct whole_node *node)
{
    return node->warden.is_expired;
}

const char *whole_warden_arm(struct whole_node *node, uint64_t order, int64_t grace_ms,
                             bool has_watchdog)
{
    struct whole *whole = node->whole;
    int32_t role = whole_role_vip(whole);
    if (order < node->warden.order)
        return "refused a newer order was carried out";
    if (node->warden.is_expired)
        return "expired";
    if (!whole_node_holds(node, role))
        return "refused it has no lease";
    if (whole->isolation->arming_fails)
        return "refused the warden does not start";
    whole_trace(whole, "%s is armed", node->name);
    whole->totals->armed++;
    disarm(node);
    node->warden = (struct whole_warden){.is_armed = true,
                                         .has_watchdog = has_watchdog,
                                         .grace_us = 1000 * grace_ms,
                                         .ends_us = node->addresses[role].ends_us,
                                         .order = order};
    return "exit 0";
}

void whole_warden_note_stop(struct whole_node *node, uint64_t order)
{
    if (order <= node->warden.order)
        return;
    node->warden.order = order;
    disarm(node);
}

void whole_warden_note_answer(struct whole_node *node, const char *line)
{
    if (!node->warden.is_armed)
        return;
    if (strstr(line, "/dismiss") != NULL) {
        whole_trace(node->whole, "%s: the role is dismissed", node->name);
        node->whole->totals->dismissed++;
        disarm(node);
    } else if (!kernel_answers(&node->kernel, whole_role_vip(node->whole) + 1)) {
        node->warden.ends_us = 0;
    }
}

void whole_warden_kill(struct whole_node *node)
{
    if (!node->warden.is_armed)
        return;
    whole_trace(node->whole, "%s: the warden is killed", node->name);
    node->warden.is_dead = true;
    call_off(&node->warden.stop);
    starve_watchdog(node);
}

/* All orders now owed, as messages for the actor: what the core says, with the commands, devices
 * and providers of the policy. */
#include "orchestrator/core/addresses/plain_lease.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/profile.h"
#include "orchestrator/machine/policy/definition.h"
#include "orchestrator/machine/policy/policy_replication.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/pair/repair_rule.h"
#include "orchestrator/quorum/peers/peers.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum { FENCES_MAX = 8 /* devices of one node */ };
enum { ROLES_SENT = 1, ROLES_HAVE_FORMER = 2 }; /* bits of quorum.roles_digest */

struct order_list {
    struct quorum *quorum;
    struct due_order { /* and what its message points into */
        Ephor__Order message;
        Ephor__Service *service;
        char **argv;
        char *partners[PARTNERS_MAX];
    } *orders;
    size_t count, capacity;
    bool is_cut;           /* out of memory */
    Ephor__Fence **fences; /* FENCES_MAX for each node; made when the first is to be fenced */
};

static const Ephor__Action *action_of(const Ephor__Service *s, enum order_kind kind, bool is_active)
{
    switch (kind) {
    case ORDER_RESTART:
        return is_active && s->restart_active != NULL ? s->restart_active : s->restart;
    case ORDER_START:
        return s->start;
    case ORDER_STOP:
        return s->stop;
    case ORDER_PROMOTE:
        return s->promote;
    case ORDER_DEMOTE:
        return s->demote;
    case ORDER_BEFORE:
        return s->before;
    case ORDER_AFTER:
        return s->after;
    case ORDER_HOLD:
    case ORDER_RELEASE:
    case ORDER_FENCE:
    case ORDER_POWER:
    case ORDER_ASK:
    case ORDER_PROBE:
    case ORDER_CUTOVER:
    case ORDER_POSITIONS:
    case ORDER_REJOIN:
    case ORDER_DETACH:
    case ORDER_ARM:
    case ORDER_KIND_COUNT:
        break;
    }
    return NULL;
}

static bool is_active_there(const struct order_list *list, const struct order *order)
{
    const struct core *core = quorum_newest(list->quorum)->core;
    int32_t active = core_service(core, order->service)->active;
    return active != NONE && core_member(core, active)->node == order->node;
}

static void fill_action(const Ephor__Action *action, Ephor__Order *to)
{
    if (action == NULL)
        return;
    to->argv = action->argv;
    to->n_argv = action->n_argv;
    to->params = action->params;
    to->n_params = action->n_params;
    to->timeout_ms = action->timeout_ms;
}

static const Ephor__Action *end_of_role(const Ephor__Service *s)
{
    return s->run == EPHOR__RUN_MODE__ACTIVE_ONLY ? s->stop : s->demote;
}

/* Unless the lease has a command of its own, its warden stops the instance as an order would. */
static const Ephor__Action *find_warden_stop(struct order_list *list, const struct order *order,
                                             const Ephor__Action *stop)
{
    const struct machine *machine = quorum_newest(list->quorum);
    const struct service *s = core_service(machine->core, order->service);
    if (!is_active_there(list, order) || ledger_progress(s) == GOAL_BETWEEN ||
        !ledger_is_outdated(machine->core, s->active) || stop == NULL)
        return stop;
    Ephor__Service *active = machine_service(machine, order->service);
    Ephor__Service *former = machine_service_for(machine, order);
    list->orders[list->count - 1].service = former;
    list->is_cut |= active == NULL || former == NULL;
    if (!list->is_cut && end_of_role(active) != NULL && message_equals(end_of_role(active), stop))
        stop = end_of_role(former);
    ephor__service__free_unpacked(active, NULL);
    return stop;
}

static void fill_arm(struct order_list *list, const struct order *order, Ephor__Order *to)
{
    const struct machine *machine = quorum_newest(list->quorum);
    const struct service *s = core_service(machine->core, order->service);
    const Ephor__Vip *vip =
        machine->policy->vips[core_service_more(machine->core, s)->role_vip - 1];
    to->address = vip->address;
    to->interface = vip->interface;
    to->role = vip->role;
    fill_action(find_warden_stop(list, order, vip->role->stop), to);
}

static void fill_command(struct order_list *list, const struct order *order, Ephor__Order *to)
{
    Ephor__Service *service = machine_service_for(quorum_newest(list->quorum), order);
    list->orders[list->count - 1].service = service;
    list->is_cut |= service == NULL;
    if (service != NULL)
        fill_action(action_of(service, order->kind, is_active_there(list, order)), to);
}

/* Its command, then the name and the address of the primary's node. */
static void fill_rejoin(struct order_list *list, const struct order *order, Ephor__Order *to)
{
    const struct machine *machine = &list->quorum->machine;
    const struct core *core = machine->core;
    const Ephor__Action *action =
        policy_replication_of(machine->policy, (size_t)order->service)->rejoin;
    int32_t primary = replication_primary(core, replication_of(core, order->service));
    if (action == NULL || action->n_argv == 0)
        return;
    const Ephor__Node *node = machine->policy->nodes[core_member(core, primary)->node];
    to->argv = list->orders[list->count - 1].argv = calloc(action->n_argv + 2, sizeof(char *));
    list->is_cut |= to->argv == NULL;
    if (to->argv == NULL)
        return;
    memcpy(to->argv, action->argv, action->n_argv * sizeof(char *));
    to->n_argv = action->n_argv + 2;
    to->argv[to->n_argv - 2] = node->name;
    to->argv[to->n_argv - 1] = node->address;
    to->superseded = order->is_superseded;
    to->timeout_ms = action->timeout_ms;
}

static void fill_hook(const struct order_list *list, const struct order *order, Ephor__Order *to)
{
    const struct core *core = list->quorum->machine.core;
    struct ledger_goal goal = ledger_goal(core_service(core, order->service));
    to->cause = (char *)(uintptr_t)rule_name(goal.rule);
    to->beside = order->kind == ORDER_BEFORE && list->orders[list->count - 1].service != NULL &&
                 list->orders[list->count - 1].service->before_beside;
    if (goal.origin != NONE)
        to->from = core_node_of(core, goal.origin)->name;
}

static void fill_fence(struct order_list *list, const struct order *order, Ephor__Order *to)
{
    const Ephor__Policy *policy = quorum_newest(list->quorum)->policy;
    const Ephor__Node *node = policy->nodes[order->node];
    if (list->fences == NULL)
        list->fences = calloc(policy->n_nodes * FENCES_MAX, sizeof(list->fences[0]));
    if (list->fences == NULL)
        return;
    to->fences = &list->fences[(size_t)order->node * FENCES_MAX];
    for (size_t i = 0; i < node->n_fences && i < FENCES_MAX; i++)
        to->fences[to->n_fences++] = policy->fences[node->fences[i]];
}

static Ephor__Provider *provider_of(struct quorum *q, const struct order *order)
{
    const Ephor__Provider *provider = NULL;
    if (core_vip(q->machine.core, order->vip)->is_retired)
        provider = retired_provider(&q->retired, &q->machine, order->vip);
    else if (order->kind == ORDER_HOLD)
        provider = q->machine.policy->vips[order->vip]->provider;
    return (Ephor__Provider *)(uintptr_t)provider; /* messages know no const */
}

static void fill_provider(struct quorum *q, const struct order *order, Ephor__Order *to)
{
    to->provider = q->pair.is_leaderless ? NULL : provider_of(q, order);
    if (to->provider == NULL || order->kind != ORDER_HOLD)
        return;
    const struct core *core = q->machine.core;
    const struct vip *vip = core_vip(core, order->vip);
    int64_t deadline_ms = vip_acquire_deadline_ms(core, vip);
    to->unpublished = vip->publication >= PUBLICATION_OVERDUE;
    to->provider_fails = vip->provider.error[0] != '\0';
    to->can_undo = vip->provider.origin != NONE ||
                   (vip->provider.routed == vip->holder && vip->service != NONE &&
                    ledger_was_moved_by(core_service(core, vip->service), RULE_PROVIDER));
    if (vip->provider.routed != NONE)
        to->routed = core_node(core, vip->provider.routed)->name;
    if (vip->previous != NONE)
        to->from = core_node(core, vip->previous)->name;
    if (deadline_ms != NEVER_MS && q->is_leading && core->rules >= RULES_PROVIDERS)
        to->left_ms = deadline_ms - quorum_at_ms(q);
}

static Ephor__Order *next_order(struct order_list *list)
{
    if (list->count == list->capacity) {
        size_t capacity = list->capacity == 0 ? 16 : 2 * list->capacity;
        struct due_order *orders = realloc(list->orders, capacity * sizeof(*orders));
        if (orders == NULL)
            return NULL;
        list->orders = orders;
        list->capacity = capacity;
    }
    struct due_order *next = &list->orders[list->count++];
    next->service = NULL;
    next->argv = NULL;
    ephor__order__init(&next->message);
    return &next->message;
}

/* The list may still be moved, so send_orders lets the message point to the names. */
static void fill_partners(struct due_order *due, const struct core *core, const struct vip *vip)
{
    if (due->message.kind == EPHOR__ORDER_KIND__HOLD && vip->promises != PROMISES_USED)
        return;
    due->message.n_partners = vip->partner_count;
    for (uint8_t i = 0; i < vip->partner_count; i++)
        due->partners[i] = core_node(core, vip->partners[i])->name;
}

/* The core doubts an address that a new leader puts back, because the log may be from a backup. It
 * is not if this process has followed it for a while, and clients then need not wait for a probe.
 */
static bool needs_probe(const struct quorum *q, const struct vip *vip)
{
    bool is_put_back = vip->put_backs.count > 0 && vip->denied_ms == 0;
    return !vip->is_proven && !(is_put_back && q->led_ms >= LEADER_NEW_MS);
}

static void add_order(void *data, const struct order *order)
{
    struct order_list *list = data;
    const struct core *core = quorum_newest(list->quorum)->core;
    if (order->vip == NONE && !list->quorum->is_leading)
        return; /* nothing new is begun */
    Ephor__Order *to = next_order(list);
    if (to == NULL) {
        list->is_cut = true;
        return;
    }
    to->kind = (Ephor__OrderKind)order->kind;
    to->id = order->id;
    to->node = core_node(core, order->node)->name;
    if (order->service != NONE)
        to->service = (char *)(uintptr_t)service_name(core_service(core, order->service));
    if (order->vip != NONE) {
        struct vip *vip = core_vip(core, order->vip);
        to->vip = vip->name;
        to->address = vip->address;
        to->interface = vip->interface;
        to->task = order->task;
        if (order->kind == ORDER_CUTOVER)
            return;
        to->lease_ms = vip->granted_lease_ms;
        to->guarded = vip->is_guarded;
        to->patient = vip->role_grace_ms != 0 || vip_is_patient(core, vip);
        to->short_lease_ms = order->kind == ORDER_HOLD ? profile_short_lease_ms(core, vip) : 0;
        to->dismisses = order->kind == ORDER_RELEASE && vip->role.dismisses;
        to->serves = order->serves;
        to->wait_ms = vip->wait_ms;
        to->keep = order->kind == ORDER_HOLD && vip->granted_lease_ms == 0;
        to->acquire = order->acquire;
        to->missed = order->is_missed;
        to->probe = order->acquire && needs_probe(list->quorum, vip);
        to->strict = order->is_strict || (order->kind == ORDER_RELEASE &&
                                          engine_members(list->quorum->engine)->may_be_kept);
        fill_partners(&list->orders[list->count - 1], core, vip);
        fill_provider(list->quorum, order, to);
        if (order->kind == ORDER_RELEASE && order->heir != NONE) {
            to->heir = core_node(core, order->heir)->name;
            to->lease_ms = vip->guarded_lease_ms;
        }
        return;
    }
    if (order->kind == ORDER_PROBE) /* An address shows where the service has been. */
        to->probe = core_service(core, order->service)->active == NONE;
    if (order->kind == ORDER_ASK || order->kind == ORDER_PROBE)
        return;
    to->left_ms = order->deadline_ms -
                  (list->quorum->is_leading ? quorum_at_ms(list->quorum) : order->deadline_ms);
    if (to->left_ms > INT32_MAX) /* A question to a fence device may have no deadline. */
        to->left_ms = INT32_MAX;
    to->spares_s = order->spares_s;
    if (order->kind == ORDER_FENCE || order->kind == ORDER_POWER)
        fill_fence(list, order, to);
    else if (order->kind == ORDER_ARM)
        fill_arm(list, order, to);
    else if (order->kind == ORDER_DETACH)
        fill_action(
            policy_replication_of(quorum_newest(list->quorum)->policy, (size_t)order->service)
                ->detach,
            to);
    else if (order->kind == ORDER_REJOIN)
        fill_rejoin(list, order, to);
    else
        fill_command(list, order, to);
    if (order->kind == ORDER_BEFORE || order->kind == ORDER_AFTER)
        fill_hook(list, order, to);
}

static void add_led_order(void *data, const struct order *order)
{
    const struct quorum *q = ((struct order_list *)data)->quorum;
    struct order allowed = *order;
    if (!history_facts_are_pending(q) || data_hold_restrict(q->machine.core, &allowed))
        add_order(data, &allowed);
}

/* Only acquiring removes a guard, and a grant that is not committed was never acquired. If it were
 * extended as a bare lease, the old guard would close while the node says that it holds it. */
static void keep_guard(const struct core *applied, const struct vip *vip, Ephor__Order *to)
{
    int32_t found = applied == NULL ? NONE : core_find_vip(applied, vip->name);
    if (found == NONE || vip->phase != VIP_GRANTED || vip->is_guarded)
        return;
    const struct vip *old = core_vip(applied, found);
    if (old->phase != VIP_HELD || !old->is_guarded || old->wait_ms > vip->wait_ms ||
        strcmp(core_node(applied, old->holder)->name, to->node) != 0)
        return;
    to->guarded = true;
    to->keep = false;
    to->lease_ms = old->granted_lease_ms;
}

static void mark_repair(const struct quorum *q, int32_t service, Ephor__Order *to)
{
    to->repair_index = quorum_newest(q)->index;
    to->any_boot = repair_is_stateless(quorum_newest(q)->core, service);
}

static void add_kept_restart(struct order_list *list)
{
    struct repair_restart *restart = &list->quorum->repairs.restart;
    int32_t member = repairs_find_restart(list->quorum);
    if (member == NONE)
        return;
    const struct member *m = core_member(quorum_newest(list->quorum)->core, member);
    const struct order order = {.kind = ORDER_RESTART, .service = m->service, .node = m->node};
    Ephor__Order *to = next_order(list);
    list->is_cut |= to == NULL;
    if (to == NULL)
        return;
    to->kind = EPHOR__ORDER_KIND__RESTART;
    to->id = restart->order;
    to->node = restart->node;
    to->service = restart->service;
    to->left_ms = restart->begin_until_ms - now_mono_ms();
    mark_repair(list->quorum, m->service, to);
    fill_command(list, &order, to);
}

/* Without a leader nothing is granted or released. A hold line removes what it does not name, so
 * it also names an address without a lease whose release is in the log. */
static void add_kept_order(void *data, const struct order *order)
{
    const struct order_list *list = data;
    if (order->kind == ORDER_CUTOVER)
        add_order(data, order);
    if (order->vip == NONE || order->kind == ORDER_CUTOVER)
        return;
    const struct vip *vip = core_vip(quorum_newest(list->quorum)->core, order->vip);
    const struct order extension = {.kind = ORDER_HOLD,
                                    .id = order->id,
                                    .node = order->node,
                                    .service = order->service,
                                    .vip = order->vip};
    if (order->kind != ORDER_HOLD && vip->granted_lease_ms != 0)
        return;
    add_order(data, &extension);
    if (list->is_cut)
        return;
    Ephor__Order *to = &list->orders[list->count - 1].message;
    keep_guard(list->quorum->machine.core, vip, to);
    if (repairs_restore(list->quorum, order->vip)) {
        to->acquire = true;
        to->probe = !list->quorum->repairs.is_current || !vip->is_proven;
        mark_repair(list->quorum, vip->service, to);
    }
}

/* The Lead limits when it may begin, and the devices have their own timeouts. */
static void add_tie_breaker(struct order_list *list)
{
    const struct pair_fence *fence = &list->quorum->pair.fence;
    const struct core *core = quorum_newest(list->quorum)->core;
    const struct order order = {.node = core_find_node(core, fence->node)};
    if (fence->order == 0 || order.node == NONE)
        return;
    Ephor__Order *to = next_order(list);
    list->is_cut |= to == NULL;
    if (to == NULL)
        return;
    to->kind = EPHOR__ORDER_KIND__FENCE;
    to->id = fence->order;
    to->node = core_node(core, order.node)->name;
    to->left_ms = INT32_MAX;
    fill_fence(list, &order, to);
}

/* A digest of what is ordered; the time left is not part of it, and what else the policy says of it
 * changes with the policy. */
static uint64_t digest_orders(const struct order_list *list)
{
    uint64_t digest = list->quorum->machine.policy_index;
    for (size_t i = 0; i < list->count; i++) {
        const Ephor__Order *o = &list->orders[i].message;
        const uint64_t numbers[] = {(uint64_t)o->kind,          o->id,
                                    (uint64_t)o->acquire,       (uint64_t)o->missed,
                                    (uint64_t)o->probe,         o->short_lease_ms,
                                    (uint64_t)o->unpublished,   (uint64_t)o->strict,
                                    (uint64_t)o->provider_fails};
        digest = XXH3_64bits_withSeed(numbers, sizeof(numbers), digest);
        digest = XXH3_64bits_withSeed(o->node, strlen(o->node), digest);
        digest = XXH3_64bits_withSeed(o->vip, strlen(o->vip), digest);
        digest = XXH3_64bits_withSeed(o->service, strlen(o->service), digest);
        digest = XXH3_64bits_withSeed(o->heir, strlen(o->heir), digest);
    }
    return digest;
}

static void send_orders(struct quorum *q, const struct order_list *list)
{
    Ephor__Orders orders = EPHOR__ORDERS__INIT;
    orders.orders = calloc(list->count + 1, sizeof(orders.orders[0]));
    if (orders.orders == NULL)
        return;
    for (size_t i = 0; i < list->count; i++) {
        orders.orders[i] = &list->orders[i].message;
        orders.orders[i]->partners = list->orders[i].partners;
    }
    orders.term = q->pair.is_leaderless ? q->pair.term : q->term;
    orders.n_orders = list->count;
    link_send(q->actor.link, MESSAGE_OF(ORDERS, orders, &orders), -1);
    free(orders.orders);
}

/* A controller that is alone does not lead while its disk fails, and keeps leases all the same: an
 * actor that starts then has to know them. */
void peers_send_orders(struct quorum *q, bool always)
{
    const struct core *core = quorum_newest(q)->core;
    bool keeps_leases =
        q->is_leading || (always && (q->pair.is_leaderless || engine_fresh_since(q->engine) > 0));
    peers_send_former_agents(q);
    if (q->actor.link == NULL || !keeps_leases || core == NULL)
        return;
    struct order_list list = {.quorum = q};
    core_orders(core, q->pair.is_leaderless ? add_kept_order : add_led_order, &list);
    add_tie_breaker(&list);
    add_kept_restart(&list);
    uint64_t digest = digest_orders(&list);
    if (!list.is_cut && (always || digest != q->orders_digest)) {
        send_orders(q, &list);
        q->orders_digest = digest;
    }
    for (size_t i = 0; i < list.count; i++) {
        ephor__service__free_unpacked(list.orders[i].service, NULL);
        free(list.orders[i].argv);
    }
    free(list.fences);
    free(list.orders);
}

/* Does it run, or lead, on its active member alone, and is nothing under way? */
static bool has_role(const struct service *s)
{
    return !ledger_is_moving(s) && s->active != NONE && !s->is_observed && !s->is_spread &&
           (s->run == RUN_ACTIVE || s->can_promote);
}

/* The monitor of the active definition would not find these instances. Returns false if there is no
 * memory. */
static bool list_former_agents(const struct machine *machine, Ephor__Roles *roles)
{
    const struct former_definitions *set = &machine->former_definitions;
    size_t room = 1;
    for (size_t i = 0; i < set->count; i++)
        room += (size_t)core_service(machine->core, set->list[i].service)->member_count;
    roles->outdated_members = calloc(room, sizeof(uint32_t));
    roles->former_agents = calloc(room, sizeof(void *));
    if (roles->outdated_members == NULL || roles->former_agents == NULL)
        return false;
    for (size_t i = 0; i < set->count; i++) {
        const struct service *s = core_service(machine->core, set->list[i].service);
        if (i > 0 && set->list[i - 1].service == set->list[i].service)
            continue;
        for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++) {
            const Ephor__Service *former = former_definition_of(machine, m);
            const Ephor__Action *agent = former == NULL ? NULL : definition_find_agent(former);
            if (agent == NULL)
                continue;
            roles->outdated_members[roles->n_outdated_members++] = (uint32_t)m;
            roles->former_agents[roles->n_former_agents++] = (Ephor__Action *)(uintptr_t)agent;
        }
    }
    return true;
}

/* Followers' actors ask resource agents, too. */
void peers_send_roles(struct quorum *q)
{
    const struct core *core = q->machine.core;
    Ephor__Roles roles = EPHOR__ROLES__INIT;
    if (q->actor.link == NULL || core == NULL)
        return;
    size_t room = (size_t)core_service_count(core) + 1;
    roles.services = calloc(3 * room, sizeof(roles.services[0]));
    if (roles.services == NULL)
        return;
    roles.nodes = roles.services + room;
    roles.telling = roles.nodes + room;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        if (!has_role(s))
            continue;
        roles.services[roles.n_services++] = (uint32_t)i;
        roles.nodes[roles.n_nodes++] = (uint32_t)core_member(core, s->active)->node;
        if (core_service_more(core, s)->tells_roles)
            roles.telling[roles.n_telling++] = (uint32_t)i;
    }
    bool is_whole = q->catch_up.is_running || list_former_agents(quorum_newest(q), &roles);
    uint64_t seed =
        XXH3_64bits_withSeed(roles.outdated_members, roles.n_outdated_members * sizeof(uint32_t),
                             q->machine.policy_index);
    /* with their number: the first service on the first node is all zeros, like none */
    uint64_t digest = XXH3_64bits_withSeed(roles.services, 3 * room * sizeof(roles.services[0]),
                                           seed + roles.n_services + room * roles.n_telling);
    digest = (digest & ~(uint64_t)ROLES_HAVE_FORMER) | ROLES_SENT |
             (roles.n_former_agents > 0 ? ROLES_HAVE_FORMER : 0);
    if (is_whole && digest != q->roles_digest)
        link_send(q->actor.link, MESSAGE_OF(ROLES, roles, &roles), -1);
    q->roles_digest = is_whole ? digest : 0;
    free(roles.outdated_members);
    free(roles.former_agents);
    free(roles.services);
}

/* Roles are sent with the next beat, but a monitor with the wrong agent would fail until then. */
void peers_send_former_agents(struct quorum *q)
{
    if (quorum_newest(q)->former_definitions.count > 0 ||
        (q->roles_digest & ROLES_HAVE_FORMER) != 0)
        peers_send_roles(q);
}

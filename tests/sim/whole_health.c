/* What the ailments of a service mean for its clients and for its checks. */
#include "tests/sim/whole_health.h"

#include "orchestrator/base/text.h"
#include "tests/sim/whole_check.h"

#include <string.h>

enum {
    WRONG_PORT = 81,
    MINUTE_MS = 60000,
    AILMENT_EVERY_US = 8000000,
    ROLLBACK_EVERY_US = 3000000
};

/* ---- the policy */

/* The short periods of the other scenarios would excuse a repeated action after a few seconds. */
static void use_default_limits(Ephor__Service *s)
{
    s->restart_tries = 1;
    s->restart_budget = 3;
    s->restart_grace_ms = 10000;
    s->restart_window_ms = s->flaps_window_ms = 10 * MINUTE_MS;
    s->flaps_max = 5;
    s->hold_down_ms = 30000;
    s->moves_max = 6;
    s->moves_window_ms = 60 * MINUTE_MS;
}

static void add_switch(struct whole *whole, Ephor__Policy *policy)
{
    uint32_t *parent = whole_alloc(whole, sizeof(*parent));
    *parent = (uint32_t)policy->n_nodes - 1;
    policy->nodes[0]->parents = parent;
    policy->nodes[0]->n_parents = 1;
    policy->nodes[*parent]->n_fences = 0;
}

void whole_health_fill_policy(struct whole *whole, Ephor__Policy *policy, int number)
{
    const struct whole_health *health = whole->health;
    for (size_t i = 0; i < policy->n_services; i++) {
        policy->services[i]->flaps_max = 5;
        policy->services[i]->flaps_window_ms = policy->services[i]->moves_window_ms;
        if (whole->profile.scenario == WHOLE_HEALTH)
            use_default_limits(policy->services[i]);
    }
    for (size_t i = 0; i < policy->n_checks; i++) {
        Ephor__Check *check = policy->checks[i];
        if (health->interval_ms > 0)
            check->interval_ms = health->interval_ms;
        if (health->timeout_ms > 0)
            check->timeout_ms = health->timeout_ms;
        if (check->scope == EPHOR__SCOPE__NODE)
            check->failover = !health->has_pings;
        else if (number == POLICY_WITH_TYPO)
            check->port = WRONG_PORT;
    }
    if (whole->profile.has_switch)
        add_switch(whole, policy);
}

/* ---- requests */

static uint32_t application_error_percent(const struct whole_node *node, int32_t service,
                                          bool has_clients)
{
    struct whole *whole = node->whole;
    const struct whole_ailments *a = &whole->health->ailments[service];
    bool needs_first =
        service > 0 && whole->profile.tie == DEPENDENCY_INHIBITED_BY && !a->has_cache;
    if (a->is_backend_down || (needs_first && !whole_is_served(whole, 0)))
        return 100;
    return has_clients && a->load_error_percent > 0 ? a->load_error_percent
                                                    : a->error_percent[node->index];
}

uint32_t whole_health_error_percent(const struct whole_node *node, int32_t service)
{
    return node->whole->health->ailments[service].drops_large[node->index]
               ? 100
               : application_error_percent(node, service, true);
}

static void set_result(struct observation *o, Ephor__State state, const char *reason)
{
    o->state = state;
    text_copy(o->reason, sizeof(o->reason), reason);
}

void whole_health_observe(const struct whole_controller *controller, const Ephor__Check *check,
                          const struct whole_node *node, int32_t service, struct observation *o)
{
    struct whole *whole = node->whole;
    const struct whole_ailments *a = &whole->health->ailments[service];
    uint32_t percent = application_error_percent(node, service, whole_node_holds(node, service));
    if (a->is_stuck[node->index])
        percent = 100;
    whole->health->clients.results[node->index]++;
    if (controller->id == 1 && node->index == 0)
        percent += a->link_error_percent;
    if (check->port == WRONG_PORT && whole->health->has_typo) {
        set_result(o, EPHOR__STATE__STATE_CRITICAL, "refused");
    } else if (check->scope == EPHOR__SCOPE__VIP && a->drops_large[node->index]) {
        set_result(o, EPHOR__STATE__STATE_CRITICAL, "hung");
        o->duration_us = 1000 * (int64_t)check->timeout_ms;
    } else if (sim_percent(&whole->world->random, percent)) {
        set_result(o, EPHOR__STATE__STATE_CRITICAL, "status");
    } else if (a->certificate_expires) {
        set_result(o, EPHOR__STATE__STATE_CRITICAL, "certificate");
        o->serves = core_rules_max >= RULES_HEALTH; /* The checks of earlier versions lack this. */
    }
}

/* A person rolls the typo back, and Ephor has to repair what has failed meanwhile. */
static void on_rollback(struct whole_call *call)
{
    struct whole_controller *leader = whole_leader(call->whole);
    whole_call_in(call->whole, ROLLBACK_EVERY_US, NULL, NULL, on_rollback, NULL);
    if (leader != NULL && whole_machine_of(leader)->policy_digest[1] == '1' + POLICY_WITH_TYPO)
        whole_policy_offer(leader, 0);
}

void whole_health_cure(struct whole *whole)
{
    if (whole->health->has_typo)
        whole_call_in(whole, 0, NULL, NULL, on_rollback, NULL);
    memset(whole->health->ailments, 0, sizeof(whole->health->ailments));
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        whole->nodes[n].ssh_loss_percent = 0;
}

/* ---- the scenario "gray" */

void whole_gray_choose(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_profile *p = &whole->profile;
    whole->health = whole_alloc(whole, sizeof(*whole->health));
    whole->health->has_pings = sim_percent(random, 50);
    whole->health->has_typo = true;
    whole->health->interval_ms = 500;
    p->has_changing_members = false;
    p->has_address_checks = sim_percent(random, 50);
    if (p->services > 1 && p->tie == DEPENDENCY_NONE && !p->is_observed[0] && p->capacity == 0 &&
        sim_percent(random, 50))
        p->tie = DEPENDENCY_INHIBITED_BY;
}

static void strike(struct whole_node *node, struct whole_ailments *a, uint64_t kind)
{
    uint32_t percent = (uint32_t)sim_between(&node->whole->world->random, 10, 60);
    if (kind < 3)
        a->error_percent[node->index] = percent;
    else if (kind == 3)
        a->load_error_percent = percent;
    else if (kind == 4)
        a->drops_large[node->index] = true;
    else if (kind == 5)
        a->is_unmeasured[node->index] = true;
    else if (kind == 6)
        a->is_backend_down = !a->is_backend_down;
    else if (kind == 7)
        a->certificate_expires = true;
    else if (kind == 8)
        node->ssh_loss_percent = percent;
    else
        *a = (struct whole_ailments){.is_backend_down = false};
}

static void on_ailment(struct whole_call *call)
{
    if (!call->whole->is_responsive)
        whole_gray_begin(call->whole);
}

void whole_gray_begin(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_node *node = whole_some_node(whole);
    uint64_t service = sim_below(random, (uint64_t)whole->profile.services);
    uint64_t kind = sim_below(random, 10);
    whole_trace(whole, "%s: s%d gets ailment %d", node->name, (int)service + 1, (int)kind);
    strike(node, &whole->health->ailments[service], kind);
    whole_call_in(whole, sim_between(random, 0, AILMENT_EVERY_US), NULL, NULL, on_ailment, NULL);
}

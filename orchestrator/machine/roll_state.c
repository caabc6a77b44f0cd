/* Questions about the state of a roll. */
#include "orchestrator/machine/roll_state.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/hours.h"

#include <string.h>

enum { DEPTH_MAX = 16 }; /* of parents of parents */

struct roll_view roll_view_of(const struct rolling *rolling, const struct core *core,
                              const Ephor__Policy *policy, uint64_t term, int64_t at_ms,
                              int64_t wall_ms)
{
    bool is_current = rolling->cluster != NULL && rolling->cluster->term == term;
    return (struct roll_view){.roll = rolling->roll,
                              .cluster = is_current ? rolling->cluster : NULL,
                              .core = core,
                              .policy = policy,
                              .at_ms = at_ms > core->at_ms ? at_ms : core->at_ms,
                              .wall_ms = wall_ms};
}

bool roll_because(char why[LINE_SIZE], const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(why, LINE_SIZE, fmt, ap);
    va_end(ap);
    return true;
}

const char *roll_state_name(Ephor__RollState state)
{
    static const char *const names[] = {"running", "paused", "stopped", "cancelled", "finished"};
    return names[state];
}

const char *roll_phase_name(Ephor__RollPhase phase)
{
    static const char *const names[] = {"waiting",   "draining",  "handover", "command",
                                        "rebooting", "verifying", "settling", "returning",
                                        "done",      "skipped"};
    return names[phase];
}

/* ---------------------------------------------------------------- progress */

Ephor__RollNode *roll_find_node(const Ephor__Roll *roll, const char *name)
{
    for (size_t i = 0; roll != NULL && i < roll->n_nodes; i++)
        if (strcmp(roll->nodes[i]->name, name) == 0)
            return roll->nodes[i];
    return NULL;
}

uint32_t roll_count(const Ephor__Roll *roll, Ephor__RollPhase phase)
{
    uint32_t count = 0;
    for (size_t i = 0; i < roll->n_nodes; i++)
        count += roll->nodes[i]->phase == phase;
    return count;
}

bool roll_node_is_in_progress(const Ephor__RollNode *node)
{
    return node->phase > ROLL_PHASE(WAITING) && node->phase < ROLL_PHASE(DONE);
}

bool roll_is_open(const Ephor__Roll *roll)
{
    if (roll == NULL || !ROLL_IS(roll, CANCELLED))
        return roll != NULL && !ROLL_IS(roll, FINISHED);
    for (size_t i = 0; i < roll->n_nodes; i++)
        if (roll_node_is_in_progress(roll->nodes[i]) && roll->nodes[i]->problem[0] == '\0')
            return true;
    return false;
}

int64_t roll_remaining_ms(const Ephor__Roll *roll, int64_t at_ms)
{
    uint32_t done = roll_count(roll, ROLL_PHASE(DONE));
    int64_t each_ms = 0, sum_ms = 0, longest_ms = 0;
    if (done == 0 || !roll_is_open(roll) || ROLL_IS(roll, CANCELLED))
        return -1;
    for (size_t i = 0; i < roll->n_nodes; i++)
        each_ms += roll->nodes[i]->phase == ROLL_PHASE(DONE) ? roll->nodes[i]->took_ms / done : 0;
    for (size_t i = 0; i < roll->n_nodes; i++) {
        const Ephor__RollNode *node = roll->nodes[i];
        int64_t left_ms = each_ms - (roll_node_is_in_progress(node) ? at_ms - node->began_ms : 0);
        if (node->phase >= ROLL_PHASE(DONE) || left_ms <= 0)
            continue;
        sum_ms += (left_ms < ROLL_TIMEOUT_MAX_MS ? left_ms : ROLL_TIMEOUT_MAX_MS);
        longest_ms = left_ms > longest_ms ? left_ms : longest_ms;
    }
    sum_ms /= roll->widest > 0 ? roll->widest : 1;
    return sum_ms > longest_ms ? sum_ms : longest_ms;
}

/* ---------------------------------------------------------------- the plan */

bool roll_is_allowed(const Ephor__Policy *policy, const char *command)
{
    for (size_t i = 0; i < policy->n_roll_commands; i++)
        if (strcmp(policy->roll_commands[i], "*") == 0 ||
            strcmp(policy->roll_commands[i], command) == 0)
            return true;
    return false;
}

bool roll_is_within_hours(const struct roll_view *view)
{
    const Ephor__RollPlan *plan = view->roll->plan;
    for (size_t i = 0; i < plan->n_hours; i++) {
        Ephor__Hours hours = EPHOR__HOURS__INIT, *list = &hours;
        hours_read(plan->hours[i], &hours);
        if (hours_opening(&list, 1, view->wall_ms, view->cluster->offset_ms) == view->wall_ms)
            return true;
    }
    return plan->n_hours == 0;
}

/* ---------------------------------------------------------------- services */

uint64_t roll_service_key(const struct service *service)
{
    return fact_digest(service_name(service)) & ~ROLL_KEY_REQUESTED;
}

uint64_t *roll_find_service(const Ephor__RollNode *node, const struct service *service)
{
    uint64_t key = roll_service_key(service);
    for (size_t low = 0, high = node->n_services; low < high;) {
        size_t middle = low + (high - low) / 2;
        uint64_t found = node->services[middle] & ~ROLL_KEY_REQUESTED;
        if (found == key)
            return &node->services[middle];
        if (found < key)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

bool roll_member_serves(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->holder == m->node)
            return true;
    return s->active == member;
}

bool roll_member_is_essential(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (s->is_spread)
        return (uint32_t)s->member_count <= dependency_count_needed(core, s);
    return s->member_count == 1 || (s->is_observed && s->active == member);
}

/* ---------------------------------------------------------------- controllers */

bool roll_is_behind(const struct core *core, int32_t node, int32_t parent)
{
    for (int depth = 0; depth < DEPTH_MAX && node != NONE && node != parent; depth++) {
        const struct node *n = core_node(core, node);
        node = n->parents[0] != NONE && n->parents[1] == NONE ? n->parents[0] : NONE;
    }
    return node == parent;
}

/* A wrong match only makes the roll more careful. A controller that has not returned from the
 * reboot is known by the boot id of before. */
static bool runs_on(const struct roll_view *view, const Ephor__RollController *controller,
                    uint64_t boot, int32_t node, bool is_rolled)
{
    const struct node *n = core_node(view->core, node);
    if (controller_hosts_match(controller, n) != HOST_OTHER)
        return true;
    const Ephor__RollNode *entry =
        is_rolled && !controller->is_up ? roll_find_node(view->roll, n->name) : NULL;
    return entry != NULL && boot != 0 && boot == entry->boot;
}

bool roll_is_hosted(const struct roll_view *view, const Ephor__RollController *controller,
                    int32_t node)
{
    uint64_t boot = fact_digest(controller->boot);
    bool is_parent = core_node(view->core, node)->is_parent;
    for (int32_t i = 0; is_parent && i < core_node_count(view->core); i++)
        if (roll_is_behind(view->core, i, node) && runs_on(view, controller, boot, i, false))
            return true;
    return runs_on(view, controller, boot, node, true);
}

bool roll_hosts_leader(const struct roll_view *view, int32_t node)
{
    for (size_t i = 0; view->cluster != NULL && i < view->cluster->n_controllers; i++)
        if (view->cluster->controllers[i]->leads)
            return roll_is_hosted(view, view->cluster->controllers[i], node);
    return false;
}

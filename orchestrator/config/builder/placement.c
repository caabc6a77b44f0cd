#include "orchestrator/config/builder/placement.h"

#include <stdbool.h>
#include <string.h>

static const Ephor__Node *node_of(const Ephor__Policy *policy, const Ephor__Check *check)
{
    if (check->scope == EPHOR__SCOPE__VIP)
        return NULL;
    bool is_node = check->scope == EPHOR__SCOPE__NODE;
    return policy->nodes[is_node ? check->target : policy->members[check->target]->node];
}

/* Such a node is another machine for each controller. */
static bool is_own_machine(const Ephor__Node *node)
{
    return node != NULL &&
           (node->transport == EPHOR__TRANSPORT__LOCAL || strcmp(node->address, "127.0.0.1") == 0 ||
            strcmp(node->address, "::1") == 0 || strcmp(node->address, "localhost") == 0);
}

/* A plugin that is not given its target may well measure the machine that runs it. */
static bool names_target(const Ephor__Policy *policy, const Ephor__Check *check)
{
    const Ephor__Node *node = node_of(policy, check);
    const char *address = node == NULL ? policy->vips[check->target]->address : node->address;
    for (size_t i = 1; i < check->n_argv; i++)
        if (strstr(check->argv[i], address) != NULL ||
            (node != NULL && strstr(check->argv[i], node->name) != NULL))
            return true;
    return false;
}

static bool can_fail_over(const Ephor__Policy *policy, const Ephor__Check *check)
{
    if (!check->failover || check->scope == EPHOR__SCOPE__NODE)
        return check->failover;
    uint32_t service = check->scope == EPHOR__SCOPE__VIP ? policy->vips[check->target]->service
                                                         : policy->members[check->target]->service;
    return !policy->services[service]->observed;
}

static Ephor__Placement placement_of(const Ephor__Policy *policy, const Ephor__Check *check)
{
    if (check->kind == EPHOR__CHECK_KIND__PASSIVE || check->kind == EPHOR__CHECK_KIND__HOLDER ||
        check->kind == EPHOR__CHECK_KIND__COMPARE)
        return EPHOR__PLACEMENT__PLACEMENT_TYPE;
    if (check->kind == EPHOR__CHECK_KIND__NODE_AGENT &&
        policy->services[policy->members[check->target]->service]->restart_active != NULL)
        return EPHOR__PLACEMENT__PLACEMENT_TYPE; /* The leader needs the promotion scores. */
    if (is_own_machine(node_of(policy, check)))
        return EPHOR__PLACEMENT__PLACEMENT_LOCAL;
    if (check->kind == EPHOR__CHECK_KIND__PLUGIN && !names_target(policy, check))
        return EPHOR__PLACEMENT__PLACEMENT_UNADDRESSED;
    if (check->agree == EPHOR__AGREE__AGREE_ANY || check->agree == EPHOR__AGREE__AGREE_NUMBER)
        return EPHOR__PLACEMENT__PLACEMENT_AGREE;
    if (!check->confirm)
        return EPHOR__PLACEMENT__PLACEMENT_UNCONFIRMED;
    if (check->observers > 0)
        return EPHOR__PLACEMENT__PLACEMENT_OBSERVERS;
    return can_fail_over(policy, check) ? EPHOR__PLACEMENT__PLACEMENT_SEVERAL
                                        : EPHOR__PLACEMENT__PLACEMENT_ONCE;
}

/* Each controller compares its own results. */
static void keep_compared(Ephor__Policy *policy, const Ephor__Check *compare)
{
    for (uint32_t i = 0; i < compare->compare_count; i++) {
        Ephor__Check *of = policy->checks[compare->compare_first + i];
        if (of->placement != EPHOR__PLACEMENT__PLACEMENT_FIXED)
            of->placement = EPHOR__PLACEMENT__PLACEMENT_COMPARED;
    }
}

void conf_build_placement(Ephor__Policy *policy)
{
    for (size_t i = 0; i < policy->n_checks; i++)
        if (policy->checks[i]->placement != EPHOR__PLACEMENT__PLACEMENT_FIXED)
            policy->checks[i]->placement = placement_of(policy, policy->checks[i]);
    for (size_t i = 0; i < policy->n_checks; i++)
        keep_compared(policy, policy->checks[i]);
}

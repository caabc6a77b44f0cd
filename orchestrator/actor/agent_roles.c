/* What resource agents should say of their services, by the replicated state. They alone know
 * whether a service runs, or leads, where nobody has ordered that. */
#include "orchestrator/actor/readiness.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

struct active_role { /* where a steady service runs, or leads, alone; by number */
    uint32_t service, node;
    bool is_told; /* The log knows that its agent reports promotions. */
};

void agent_roles_forget(struct actor *actor)
{
    free(actor->roles);
    actor->roles = NULL;
    ephor__roles__free_unpacked(actor->outdated, NULL);
    actor->outdated = NULL;
    actor->role_count = 0;
    for (size_t i = 0; i < actor->member_count; i++)
        actor->findings[i].has_led = false;
}

void agent_roles_renumber(struct actor *actor, struct actor_node *const *by_previous, size_t count)
{
    size_t kept = 0;
    for (size_t i = 0; i < actor->role_count; i++) {
        const struct active_role role = actor->roles[i];
        if (role.node < count && by_previous[role.node] != NULL)
            actor->roles[kept++] =
                (struct active_role){role.service, by_previous[role.node]->number, role.is_told};
    }
    actor->role_count = kept;
}

static int by_service(const void *a, const void *b)
{
    uint32_t left = ((const struct active_role *)a)->service;
    uint32_t right = ((const struct active_role *)b)->service;
    return left < right ? -1 : left > right;
}

/* NULL: it is moving, or there is nothing to expect of it. */
static const struct active_role *find_role(const struct actor *actor, uint32_t service)
{
    struct active_role key = {.service = service};
    return actor->role_count == 0
               ? NULL
               : bsearch(&key, actor->roles, actor->role_count, sizeof(key), by_service);
}

static bool is_active(const struct actor *actor, const struct finding *member)
{
    const struct active_role *role = find_role(actor, member->service);
    return role != NULL && role->node == member->node;
}

void agent_roles_take(struct actor *actor, const Ephor__Roles *roles)
{
    size_t count = roles->n_services < roles->n_nodes ? roles->n_services : roles->n_nodes;
    struct active_role *list = calloc(count + 1, sizeof(*list));
    PRE(list != NULL);
    for (size_t i = 0, told = 0; i < count; i++) {
        bool is_told = told < roles->n_telling && roles->telling[told] == roles->services[i];
        list[i] = (struct active_role){roles->services[i], roles->nodes[i], is_told};
        told += is_told;
    }
    free(actor->roles);
    actor->roles = list;
    actor->role_count = count;
    ephor__roles__free_unpacked(actor->outdated, NULL);
    actor->outdated = roles->n_outdated_members == 0 ? NULL : message_copy(roles);
    for (size_t i = 0; i < actor->member_count; i++)
        actor->findings[i].has_led =
            actor->findings[i].has_led && is_active(actor, &actor->findings[i]);
}

static int by_number(const void *a, const void *b)
{
    uint32_t left = *(const uint32_t *)a, right = *(const uint32_t *)b;
    return left < right ? -1 : left > right;
}

const Ephor__Action *agent_find_former(const struct actor *actor, size_t member)
{
    const Ephor__Roles *roles = actor->outdated;
    uint32_t key = (uint32_t)member;
    if (roles == NULL || roles->n_former_agents != roles->n_outdated_members)
        return NULL;
    const uint32_t *found =
        bsearch(&key, roles->outdated_members, roles->n_outdated_members, sizeof(key), by_number);
    return found == NULL ? NULL : roles->former_agents[found - roles->outdated_members];
}

Ephor__AgentRole agent_role_of(const struct actor *actor, size_t member)
{
    Ephor__AgentRole role = EPHOR__AGENT_ROLE__ROLE_ANY;
    if (member >= actor->member_count)
        return role;
    const struct finding *finding = &actor->findings[member];
    if (find_role(actor, finding->service) == NULL)
        return role;
    Ephor__Service *service = actor_service_of(actor, member);
    const Ephor__Action *promote = service->promote;
    bool is_here = is_active(actor, finding);
    bool has_led = finding->has_led || find_role(actor, finding->service)->is_told;
    if (service->run == EPHOR__RUN_MODE__ACTIVE_ONLY)
        role = is_here ? role : EPHOR__AGENT_ROLE__ROLE_STOPPED;
    else if (promote != NULL && ocf_is_agent(promote->argv, promote->n_argv))
        role = !is_here  ? EPHOR__AGENT_ROLE__ROLE_STANDBY
               : has_led ? EPHOR__AGENT_ROLE__ROLE_STILL_PROMOTED
                         : EPHOR__AGENT_ROLE__ROLE_PROMOTED;
    ephor__service__free_unpacked(service, NULL);
    return role;
}

void agent_role_note(struct actor *actor, size_t member, int status)
{
    if (status == OCF_PROMOTED && member < actor->member_count &&
        is_active(actor, &actor->findings[member]))
        actor->findings[member].has_led = true;
}

size_t readiness_find_member(const struct actor_node *node, const char *name)
{
    for (size_t i = 0; i < node->actor->member_count; i++) {
        if (node->actor->findings[i].node != node->number)
            continue;
        Ephor__Service *service = actor_service_of(node->actor, i);
        bool is_it = strcmp(service->name, name) == 0;
        ephor__service__free_unpacked(service, NULL);
        if (is_it)
            return i;
    }
    return node->actor->member_count;
}

#include "orchestrator/status/api/about.h"

#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/tie_walk.h"

#include <string.h>

struct about about_name(const struct core *core, const char *name)
{
    struct about about = {name, NONE, NONE, NONE};
    if (name == NULL || core == NULL)
        return about;
    about.service = core_find_service(core, name);
    about.node = core_find_node(core, name);
    about.check = core_find_check(core, name);
    for (int32_t i = 0; i < core_vip_count(core) && about.service == NONE; i++)
        if (strcmp(core_vip(core, i)->name, name) == 0 ||
            strcmp(core_vip(core, i)->address, name) == 0)
            about.service = core_vip(core, i)->service;
    return about;
}

/* A drain also interrupts what only requires a service of the node. */
bool about_has_service(const struct core *core, const struct about *about, int32_t i)
{
    struct tie_walk walk;
    if (about->node == NONE || i == about->service)
        return i == about->service;
    tie_walk_begin(&walk, core, i, WALK_DOWN);
    while (i != NONE && dependency_member_on(core, i, about->node) == NONE)
        i = tie_walk_next(&walk);
    return i != NONE;
}

bool about_has_node(const struct core *core, const struct about *about, int32_t i)
{
    return i == about->node ||
           (about->service != NONE && dependency_member_on(core, about->service, i) != NONE);
}

bool about_has_check(const struct core *core, const struct about *about, int32_t i)
{
    const struct check *check = core_check(core, i);
    if (i == about->check)
        return true;
    if (check->scope == SCOPE_NODE)
        return about_has_node(core, about, check->target);
    if (check->scope == SCOPE_VIP)
        return about->service != NONE && core_vip(core, check->target)->service == about->service;
    const struct member *member = core_member(core, check->target);
    return member->service == about->service || member->node == about->node;
}

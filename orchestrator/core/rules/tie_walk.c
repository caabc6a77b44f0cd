#include "orchestrator/core/rules/tie_walk.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/rules/dependencies.h"

#include <string.h>

static void add(struct tie_walk *walk, int32_t service)
{
    uint64_t bit = UINT64_C(1) << (service % 64);
    if (walk->words == 0) { /* Most services have no ties, and never get here. */
        walk->first = walk->words = (core_service_count(walk->core) + 63) / 64;
        PRE(walk->words <= WALK_WORDS);
        memset(walk->seen, 0, (size_t)walk->words * sizeof(walk->seen[0]));
        memset(walk->due, 0, (size_t)walk->words * sizeof(walk->due[0]));
    }
    walk->due[service / 64] |= bit & ~walk->seen[service / 64];
    walk->seen[service / 64] |= bit;
    if (service / 64 < walk->first)
        walk->first = service / 64;
}

static int32_t next_neighbour(const struct tie_walk *walk, int32_t service, int32_t i)
{
    if (walk->direction == WALK_DOWN)
        return dependency_next(walk->core, service, DEPENDENCY_REQUIRES, i);
    return core_service(walk->core, service)->has_users
               ? dependency_next_user(walk->core, service, i)
               : NONE;
}

static void add_neighbours(struct tie_walk *walk, int32_t service)
{
    for (int32_t i = NONE; (i = next_neighbour(walk, service, i)) != NONE;)
        add(walk, i);
}

void tie_walk_begin(struct tie_walk *walk, const struct core *core, int32_t service,
                    enum walk_direction direction)
{
    walk->core = core;
    walk->direction = direction;
    walk->words = walk->first = 0;
    add_neighbours(walk, service);
}

int32_t tie_walk_next(struct tie_walk *walk)
{
    while (walk->first < walk->words && walk->due[walk->first] == 0)
        walk->first++;
    if (walk->first == walk->words)
        return NONE;
    uint64_t *word = &walk->due[walk->first];
    int32_t service = walk->first * 64 + __builtin_ctzll(*word);
    *word &= *word - 1;
    add_neighbours(walk, service);
    return service;
}

static bool reaches(const struct core *core, int32_t user, int32_t base)
{
    struct tie_walk walk;
    int32_t i;
    tie_walk_begin(&walk, core, user, WALK_DOWN);
    while ((i = tie_walk_next(&walk)) != NONE && i != base)
        continue;
    return i != NONE;
}

int32_t tie_walk_find_first(const struct core *core, int32_t user, int32_t base)
{
    int32_t i = NONE;
    while ((i = dependency_next(core, user, DEPENDENCY_REQUIRES, i)) != NONE)
        if (i == base)
            return base;
    while ((i = dependency_next(core, user, DEPENDENCY_REQUIRES, i)) != NONE &&
           !reaches(core, i, base))
        continue;
    return i;
}

bool tie_walk_finds_outage(const struct core *core, int32_t service)
{
    struct tie_walk walk;
    int32_t i = service;
    tie_walk_begin(&walk, core, service, WALK_DOWN);
    while (i != NONE && !dependency_is_group_down(core, dependency_head(core, i)))
        i = tie_walk_next(&walk);
    return i != NONE;
}

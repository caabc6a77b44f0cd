/* A policy does not say what it renames. It is taken to rename a node or service if it removes that
 * one and adds another with the same addresses and the same names of checks. */
#include "orchestrator/machine/problem_records.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

struct newcomer {
    uint64_t likeness;
    const char *name;
};

struct newcomers {
    struct newcomer *list; /* by likeness */
    size_t count;
};

static uint64_t mix(uint64_t likeness, const char *text)
{
    return likeness * UINT64_C(0x100000001b3) + notifications_hash(text);
}

static uint64_t mix_place(const struct core *core, uint64_t likeness, int32_t node, int32_t checks)
{
    likeness = mix(likeness, core_node(core, node)->address);
    for (int32_t i = checks; i != NONE; i = core_check(core, i)->next)
        likeness = mix(likeness, core_check_name(core, core_check(core, i)));
    return likeness;
}

static uint64_t likeness_of_node(const struct core *core, int32_t node)
{
    return mix_place(core, 0, node, core_node(core, node)->checks);
}

static uint64_t likeness_of_service(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    uint64_t likeness = 1;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        likeness =
            mix_place(core, likeness, core_member(core, i)->node, core_member(core, i)->checks);
    return likeness;
}

static int compare_likeness(const void *a, const void *b)
{
    const struct newcomer *x = a, *y = b;
    return (x->likeness > y->likeness) - (x->likeness < y->likeness);
}

static struct newcomers list_newcomers(const struct core *old, const struct core *next)
{
    struct newcomers all = {
        calloc((size_t)next->shape.nodes + next->shape.services + 1, sizeof(struct newcomer)), 0};
    PRE(all.list != NULL);
    for (int32_t i = 0; i < core_node_count(next); i++)
        if (core_find_node(old, core_node(next, i)->name) == NONE)
            all.list[all.count++] =
                (struct newcomer){likeness_of_node(next, i), core_node(next, i)->name};
    for (int32_t i = 0; i < core_service_count(next); i++)
        if (core_find_service(old, service_name(core_service(next, i))) == NONE)
            all.list[all.count++] = (struct newcomer){likeness_of_service(next, i),
                                                      service_name(core_service(next, i))};
    qsort(all.list, all.count, sizeof(all.list[0]), compare_likeness);
    return all;
}

/* Returns NULL unless exactly one has that likeness. */
static const char *find_newcomer(const struct newcomers *all, uint64_t likeness)
{
    const struct newcomer key = {likeness, NULL};
    const struct newcomer *found =
        bsearch(&key, all->list, all->count, sizeof(key), compare_likeness);
    if (found == NULL || (found > all->list && found[-1].likeness == likeness) ||
        (found + 1 < all->list + all->count && found[1].likeness == likeness))
        return NULL;
    return found->name;
}

/* Returns whether the service or node of a problem is gone, and then its likeness. */
static bool is_gone(const struct core *old, const struct core *next, const char *key,
                    uint64_t *likeness)
{
    struct object about;
    if (object_find(next, key, &about) || !object_find(old, key, &about))
        return false;
    if (about.service != NONE &&
        core_find_service(next, service_name(core_service(old, about.service))) == NONE)
        *likeness = likeness_of_service(old, about.service);
    else if (about.node != NONE && core_find_node(next, core_node(old, about.node)->name) == NONE)
        *likeness = likeness_of_node(old, about.node);
    else
        return false;
    return true;
}

void problem_records_note_renames(struct problem_records *records, const struct core *old,
                                  const struct core *next)
{
    struct newcomers all = {NULL, 0};
    for (uint32_t i = 0; i < records->count; i++) {
        Ephor__ProblemRecord *record = records->list[i];
        uint64_t likeness;
        if (record->course->state == STATE_OK || !is_gone(old, next, record->key, &likeness))
            continue;
        if (all.list == NULL)
            all = list_newcomers(old, next);
        const char *name = find_newcomer(&all, likeness);
        if (name != NULL)
            message_set_text(&record->successor, name);
    }
    free(all.list);
}

/* Follows the failing items of a check, with `fall` and `rise` as for its state. Only the items
 * that are as bad as the whole result count, so that a further warning does not repeat an alarm. */
#include "orchestrator/checker/job.h"
#include "orchestrator/core/verdicts/item_set.h"

#include <stdlib.h>

struct item_list {
    uint32_t count; /* It includes the items that the observation has omitted. */
    uint32_t hashes[OBSERVATION_ITEMS_MAX];
};

struct job_items {
    struct item_list warning, critical; /* A doubt has other items than the opinion. */
    uint32_t attempts;                  /* So many results in a row had other items. */
};

static uint32_t hash_name(const char *name)
{
    uint32_t hash = 2166136261U; /* FNV-1a */
    for (; *name != '\0'; name++)
        hash = (hash ^ (uint8_t)*name) * 16777619U;
    return hash ^ hash >> 16;
}

static struct item_list read_items(const struct observation *o)
{
    struct item_list list = {.count = 0};
    for (; list.count < o->item_count && o->items[list.count].state == o->items[0].state;
         list.count++)
        list.hashes[list.count] = hash_name(o->items[list.count].name);
    if (list.count == OBSERVATION_ITEMS_MAX)
        list.count += o->omitted_items;
    return list;
}

/* An incomplete list may include any name, so that only its length can be compared. */
static bool may_include(const struct item_list *list, uint32_t hash)
{
    if (list->count > OBSERVATION_ITEMS_MAX)
        return true;
    for (uint32_t i = 0; i < list->count; i++)
        if (list->hashes[i] == hash)
            return true;
    return false;
}

static int32_t find_new_item(const struct item_list *list, const struct item_list *known)
{
    for (uint32_t i = 0; i < list->count && i < OBSERVATION_ITEMS_MAX; i++)
        if (!may_include(known, list->hashes[i]))
            return (int32_t)i;
    return NONE;
}

static struct item_list *list_of(const struct job *job, unsigned state)
{
    struct job_items *items = job->more == NULL ? NULL : job->more->items;
    if (items == NULL || (state != STATE_WARNING && state != STATE_CRITICAL))
        return NULL;
    return state == STATE_WARNING ? &items->warning : &items->critical;
}

bool job_follow_items(struct jobs *jobs, struct job *job, const struct observation *o,
                      const char **added)
{
    struct job_more *more = o->item_count > 0 ? job_change_more(jobs, job) : job->more;
    *added = NULL;
    if (more != NULL && more->items == NULL && o->item_count > 0)
        more->items = calloc(1, sizeof(*more->items));
    if (more == NULL || more->items == NULL)
        return false;
    uint32_t attempts = more->items->attempts + 1;
    more->items->attempts = 0;
    if (job->state == STATE_OK && job->opinion == STATE_OK) {
        free(more->items);
        more->items = NULL;
        return false;
    }
    struct item_list *known = list_of(job, job->state), list = read_items(o);
    if (known == NULL || list.count == 0)
        return false;
    bool is_opinion = job->is_known && job->state == job->opinion;
    if (!is_opinion || known->count == 0) {
        *known = list;
        return is_opinion;
    }
    int32_t first_new = find_new_item(&list, known);
    bool is_worse = first_new != NONE || list.count > known->count;
    if (!is_worse && list.count == known->count)
        return false;
    if (attempts < (is_worse ? job->check->fall : job->check->rise)) {
        more->items->attempts = attempts;
        return false;
    }
    *known = list;
    *added = first_new > 0 ? o->items[first_new].name : NULL;
    return true;
}

bool job_doubts_items(const struct job *job)
{
    return job->more != NULL && job->more->items != NULL && job->more->items->attempts > 0;
}

void job_add_items(const struct job *job, Ephor__OpinionChange *change)
{
    const struct item_list *list =
        list_of(job, job->report.attempts > 0 ? job->report.suspect : job->report.state);
    struct item_set set = {.count = 0};
    if (list == NULL)
        return;
    for (uint32_t i = 0; i < list->count && i < OBSERVATION_ITEMS_MAX; i++)
        item_set_add(&set, list->hashes[i]);
    change->item_bits = list->count > OBSERVATION_ITEMS_MAX ? UINT64_MAX : set.bits;
    change->item_count = list->count;
    change->first_item = set.first;
}

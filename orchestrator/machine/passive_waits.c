#include "orchestrator/machine/passive_waits.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

void passive_waits_close(struct passive_waits *waits)
{
    for (size_t i = 0; i < waits->count; i++)
        ephor__passive_wait__free_unpacked(waits->list[i], NULL);
    free((void *)waits->list);
    *waits = (struct passive_waits){.list = NULL};
}

/* Returns the place that the check has, or would have. */
static size_t find_place(const struct passive_waits *waits, const char *check, bool *is_found)
{
    size_t low = 0, high = waits->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(waits->list[middle]->check, check) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    *is_found = low < waits->count && strcmp(waits->list[low]->check, check) == 0;
    return low;
}

int64_t passive_waits_find(const struct passive_waits *waits, const char *check)
{
    bool is_found;
    size_t i = find_place(waits, check, &is_found);
    return is_found ? waits->list[i]->since_wall_ms : 0;
}

static void store(struct passive_waits *waits, const Ephor__PassiveWait *change)
{
    bool is_found;
    size_t i = find_place(waits, change->check, &is_found);
    if (is_found) {
        waits->list[i]->since_wall_ms = change->since_wall_ms;
        return;
    }
    memmove((void *)&waits->list[i + 1], (void *)&waits->list[i],
            (waits->count++ - i) * sizeof(Ephor__PassiveWait *));
    waits->list[i] = message_copy(change);
}

void passive_waits_store(struct passive_waits *waits, const struct core *core,
                         Ephor__PassiveWait *const *changes, size_t count)
{
    size_t kept = 0;
    waits->list = (Ephor__PassiveWait **)reallocarray((void *)waits->list, waits->count + count + 1,
                                                      sizeof(Ephor__PassiveWait *));
    PRE(waits->list != NULL); /* A controller that went on without it would differ. */
    for (size_t i = 0; i < count; i++)
        store(waits, changes[i]);
    for (size_t i = 0; i < waits->count; i++) {
        Ephor__PassiveWait *wait = waits->list[i];
        if (wait->since_wall_ms > 0 && wait->since_wall_ms <= TIME_MAX_MS &&
            core_find_check(core, wait->check) != NONE)
            waits->list[kept++] = wait;
        else
            ephor__passive_wait__free_unpacked(wait, NULL);
    }
    waits->count = kept;
}

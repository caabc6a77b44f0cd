#include "orchestrator/machine/passive_waits.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/sorted.h"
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

static int by_check(const void *check, const void *wait)
{
    return strcmp(check, (*(Ephor__PassiveWait *const *)wait)->check);
}

static bool find_place(const struct passive_waits *waits, const char *check, size_t *place)
{
    return sorted_find(check, (const void *)waits->list, waits->count, sizeof(Ephor__PassiveWait *),
                       by_check, place);
}

int64_t passive_waits_find(const struct passive_waits *waits, const char *check)
{
    size_t i;
    return find_place(waits, check, &i) ? waits->list[i]->since_wall_ms : 0;
}

static void store(struct passive_waits *waits, const Ephor__PassiveWait *change)
{
    size_t i;
    if (find_place(waits, change->check, &i)) {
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

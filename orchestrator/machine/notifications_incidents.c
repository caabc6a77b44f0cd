/* A pager rings once for each incident, so a problem that deserves another page gets a new one. */
#include "orchestrator/machine/notifications.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

static bool has_problems(const struct notified_receiver *receiver, uint64_t incident)
{
    for (uint32_t i = 0; i < receiver->count; i++)
        if (receiver->problems[i].incident == incident)
            return true;
    return false;
}

static void remove_former(struct notified_receiver *receiver, uint32_t i)
{
    memmove(&receiver->formers[i], &receiver->formers[i + 1],
            (--receiver->former_count - i) * sizeof(receiver->formers[0]));
}

static void add_former(struct notified_receiver *receiver, const char *object, uint64_t incident)
{
    if (receiver->former_count == FORMER_INCIDENTS_MAX)
        remove_former(receiver, 0);
    receiver->formers =
        reallocarray(receiver->formers, receiver->former_count + 1, sizeof(receiver->formers[0]));
    PRE(receiver->formers != NULL);
    struct former_incident *former = &receiver->formers[receiver->former_count++];
    former->incident = incident;
    text_copy(former->object, sizeof(former->object), object);
}

void notified_reassign(struct notified_receiver *receiver, struct notified_problem *told,
                       uint64_t incident)
{
    if (told == NULL || told->is_missed || told->incident == incident)
        return;
    uint64_t former = told->incident;
    told->incident = incident;
    if (!has_problems(receiver, former))
        add_former(receiver, told->object, former);
}

void notified_close_former(struct notified_receiver *receiver, uint64_t incident)
{
    for (uint32_t i = receiver->former_count; i-- > 0;)
        if (receiver->formers[i].incident == incident)
            remove_former(receiver, i);
}

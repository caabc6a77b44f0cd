/* A pager rings once for each incident, so a problem that deserves another page gets a new one. */
#include "orchestrator/machine/notifications.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"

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

static void add_former(struct notified_receiver *receiver, const char *object, uint64_t incident,
                       struct effects *effects)
{
    if (receiver->former_count == FORMER_INCIDENTS_MAX) {
        journal_add(effects, SEVERITY_WARNING, EVENT_NOTICE, receiver->name,
                    "gets no recovery for an earlier incident of %s, because more than %d are "
                    "open; close it at the pager",
                    receiver->formers[0].object, FORMER_INCIDENTS_MAX);
        remove_former(receiver, 0);
    }
    receiver->formers =
        reallocarray(receiver->formers, receiver->former_count + 1, sizeof(receiver->formers[0]));
    PRE(receiver->formers != NULL);
    struct former_incident *former = &receiver->formers[receiver->former_count++];
    *former = (struct former_incident){.incident = incident};
    text_copy(former->object, sizeof(former->object), object);
}

const struct former_incident *notified_find_former(const struct notified_receiver *receiver,
                                                   uint64_t incident)
{
    for (uint32_t i = 0; receiver != NULL && i < receiver->former_count; i++)
        if (receiver->formers[i].incident == incident)
            return &receiver->formers[i];
    return NULL;
}

void notified_reassign(struct notified_receiver *receiver, struct notified_problem *told,
                       const Ephor__Notification *m, struct effects *effects)
{
    if (told == NULL || told->incident == m->incident || (m->missed && told->is_missed))
        return;
    uint64_t former = m->missed ? m->incident : told->incident;
    if (!m->missed)
        told->incident = m->incident;
    if ((m->missed || !has_problems(receiver, former)) &&
        notified_find_former(receiver, former) == NULL)
        add_former(receiver, told->object, former, effects);
}

/* The message has arrived. Unless it acknowledges, its incident is closed, or has problems now. */
void notified_update_former(struct notified_receiver *receiver, const Ephor__Notification *m)
{
    const struct former_incident *former = notified_find_former(receiver, m->incident);
    if (former != NULL && m->acknowledges)
        receiver->formers[former - receiver->formers].is_acknowledged = true;
    else if (former != NULL)
        remove_former(receiver, (uint32_t)(former - receiver->formers));
}

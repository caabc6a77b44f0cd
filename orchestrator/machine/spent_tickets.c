#include "orchestrator/machine/spent_tickets.h"

#include <string.h>

bool spent_tickets_have(const struct spent_tickets *spent, uint64_t id)
{
    for (uint32_t i = spent->count; i > 0; i--)
        if (spent->ids[i - 1] <= id)
            return spent->ids[i - 1] == id;
    return spent->count == SPENT_TICKETS_MAX;
}

void spent_tickets_add(struct spent_tickets *spent, uint64_t id)
{
    if (spent_tickets_have(spent, id))
        return;
    if (spent->count == SPENT_TICKETS_MAX)
        memmove(spent->ids, spent->ids + 1, --spent->count * sizeof(id));
    uint32_t at = spent->count++;
    for (; at > 0 && spent->ids[at - 1] > id; at--)
        spent->ids[at] = spent->ids[at - 1];
    spent->ids[at] = id;
}

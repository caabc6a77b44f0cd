/* The sessions that were ended and the links that were used, so that no controller accepts them
 * again. The ids of tickets (sys/ticket.h) rise with time. A full list forgets its lowest id, and
 * everything below the list counts as spent, so an overflow revives no ticket. */
#ifndef MACHINE_SPENT_TICKETS_H
#define MACHINE_SPENT_TICKETS_H

#include <stdbool.h>
#include <stdint.h>

enum { RULES_TICKETS = 16, SPENT_TICKETS_MAX = 1024 };

struct spent_tickets {
    uint64_t ids[SPENT_TICKETS_MAX]; /* rising */
    uint32_t count;
};

bool spent_tickets_have(const struct spent_tickets *spent, uint64_t id);
void spent_tickets_add(struct spent_tickets *spent, uint64_t id);

#endif

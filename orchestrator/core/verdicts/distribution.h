/* Distribution of checks with vantage = "auto". While a check is OK, only its assigned machines run
 * it, and the other controllers stand by. The first result that is not OK escalates it: every
 * controller runs it, and the verdict is agreed as with vantage = "all". So no single machine can
 * cause an alert or a failover.
 *
 * Machines are assigned by rendezvous hashing. Observers compute their own share and report it in
 * the census; controllers fill the places that remain. Nothing is stored: all of it follows from
 * the state. */
#ifndef CORE_VERDICTS_DISTRIBUTION_H
#define CORE_VERDICTS_DISTRIBUTION_H

#include "orchestrator/core/core.h"

enum duty {               /* of one machine for one check */
            DUTY_NONE,    /* it is not distributed at present: `vantage` and `observers` decide */
            DUTY_STANDBY, /* receives the results of the primary */
            DUTY_CONFIRMING, /* runs it while it is escalated */
            DUTY_ASSIGNED,   /* runs it */
            DUTY_PRIMARY,    /* runs it, and sends its results to the controllers */
            DUTY_COUNT
};

struct distribution {
    uint32_t places;    /* machines that run it while it is OK */
    uint32_t observers; /* of these */
    uint32_t seats;     /* the others: bit n for seat n */
    uint32_t primary;   /* seat; 0: an observer */
    bool is_escalated;
};

/* False: it is not distributed, or every controller is needed for its places. */
bool distribution_find(const struct core *core, const struct check *check, struct distribution *to);

enum duty distribution_duty(const struct core *core, const struct check *check, uint32_t seat);

/* Is it distributed, and not escalated? */
bool distribution_is_quiet(const struct core *core, const struct check *check);

/* Of a check that is not escalated: have most of its machines reported OK? */
bool distribution_is_ok(const struct core *core, const struct check *check,
                        const struct distribution *distribution);

/* Do observers run it, with a vote or as their share? */
bool distribution_has_observers(const struct core *core, const struct check *check);

/* The seats of the controllers that get a share; returns their number. */
uint32_t distribution_seats(const struct core *core, uint32_t seats[CONTROLLERS_MAX]);

/* How many machines run such a check while it is OK; 0: it is not distributed. */
uint32_t distribution_places(enum placement placement, uint32_t controllers);

/* How many of these machines (seats, or ids of observers) come before `id` for a check. */
uint32_t distribution_rank(uint64_t hash, uint32_t id, const uint32_t *ids, size_t count);

#endif

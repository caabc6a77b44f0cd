/* The hours of each week in which a downtime applies. All controllers have to compute the same
 * moments, whatever their time zones and tz databases, so the rules of the zone are in the log. */
#ifndef MACHINE_RECURRENCE_H
#define MACHINE_RECURRENCE_H

#include "orchestrator/base/zone.h"

enum { RULES_RECURRENCE = 16, RECURRENCE_HOURS_SIZE = 48 };

struct occurrence {
    int64_t from_ms, until_ms; /* by the wall clock */
};

struct recurrence {
    char hours[RECURRENCE_HOURS_SIZE]; /* as in hours.h; "": it does not recur */
    char zone[ZONE_NAME_SIZE];         /* for people */
    char zone_rules[ZONE_RULES_SIZE];
    int64_t cached_ms;
    struct occurrence cached; /* the answer from cached_ms to its end; not in snapshots */
};

/* Returns false if a text is invalid. Empty hours are valid. */
bool recurrence_set(struct recurrence *r, const char *hours, const char *zone, const char *rules);

/* Returns the first occurrence that ends after this moment. */
struct occurrence recurrence_next(const struct recurrence *r, int64_t wall_ms);

/* Makes recurrence_next cheap from this moment on, without changing its results. */
void recurrence_cache(struct recurrence *r, int64_t wall_ms);

#endif

/* The results table as this process reads it: slots that have run, with texts that are safe to
 * print whoever wrote them. */
#ifndef STATUS_VIEW_OBSERVED_H
#define STATUS_VIEW_OBSERVED_H

#include <stdbool.h>
#include <stdint.h>

struct results;

enum {
    OBSERVED_OUTPUT_SIZE = 8192,
    OBSERVED_PERFDATA_SIZE = 8192,
    LAG_BUCKETS = 8,
    DURATION_BUCKETS = 9,
    DURATION_NAMES_MAX = 1024
};

struct observed { /* the latest observation of a check */
    uint64_t policy_index;
    uint8_t state; /* Nagios code */
    bool serves;   /* although the state is CRITICAL */
    bool is_truncated;
    bool is_passive;
    char reason[32];
    int64_t started_wall_ms;
    int64_t asked_from_wall_ms; /* see struct result */
    int64_t duration_us;
    uint64_t runs;
    uint64_t runs_by_state[4];
    uint64_t timeouts;
    uint32_t attempt;
    uint32_t origin; /* see struct result */
    char output[OBSERVED_OUTPUT_SIZE];
    char perfdata[OBSERVED_PERFDATA_SIZE];
};

struct lag { /* of all checkers together */
    int64_t bounds_ms[LAG_BUCKETS];
    uint64_t counts[LAG_BUCKETS];
    int64_t sum_us;
    uint32_t running, queued;
    uint32_t late_failover_ms, late_other_ms; /* see struct results_checker */
    const char *lack; /* "processor", "plugins", "connections": for want of which they wait; "" */
};

struct durations { /* of all runs of the checks of one name */
    char name[48];
    uint64_t counts[DURATION_BUCKETS];
    int64_t sum_us;
};
extern const int64_t *const observed_duration_bounds_ms; /* the last one is INT64_MAX */

/* Map the table (fd is taken). NULL on failure. */
struct results *observed_open(int fd);
void observed_close(struct results *results); /* NULL is fine */

/* False if the check has never run, nor was outside of its hours. results may be NULL. */
bool observed_read(const struct results *results, uint32_t check, struct observed *observed);

void observed_lag(struct results *results, struct lag *lag);

/* Of all checkers together; returns how many names there are. */
uint32_t observed_durations(struct results *results, struct durations to[DURATION_NAMES_MAX]);

/* Of one checker. False: there is no table, or no place for so many. */
bool observed_checker(struct results *results, uint32_t index, struct lag *lag);

#endif

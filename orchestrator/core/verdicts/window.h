/* The recent results of one check on one machine. The window sees each result before the damping
 * of opinion.h does, and answers two questions.
 *
 * Is this failure chance? Among enough checks, random errors do come `fall` times in a row. So the
 * first failure is held back and the check is repeated at once, as far as that costs little time.
 *
 * Does the target fail now and then? Outages are left out, unless a node has one after another.
 * Retries are left out because they would count one bad moment several times.
 *
 * doc/decisions/failover.md derives the numbers. */
#ifndef CORE_VERDICTS_WINDOW_H
#define CORE_VERDICTS_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

struct sample { /* a result that says whether the target serves */
    int64_t duration_us;
    uint8_t lost_percent; /* of the packets of a ping that has not failed */
    bool is_failure;
    bool is_extra;   /* It is a retry, or was requested. */
    bool is_down;    /* The target did not count as working when this result came. */
    bool is_of_node; /* Its outages count, too. Those of a member are left to flaps_max. */
    bool may_repeat;
    bool is_cheap; /* It is repeated even if the target has never failed at random. */
};

struct failure_run {        /* the failures since the last success */
    uint8_t results, beats; /* Beats are the results that were not extra. */
    bool is_passed_on;      /* The damping has seen some. */
    bool is_outage, is_slow;
};

struct window {           /* All zero: Nothing has failed. */
    uint64_t failures[2]; /* a bit for each result; the newest is the lowest of the first word */
    uint16_t error_memory, slow_memory; /* for how many more results such errors are remembered */
    uint8_t outage_memory;
    uint8_t errors, slow_errors; /* that are remembered */
    uint8_t length;              /* of the results from which the share is computed */
    uint8_t lost_percent;        /* Lost packets add up to a failure. */
    struct failure_run run;
    uint8_t failing; /* enum failing */
    uint8_t percent; /* from FAILING_PARTLY on; it does not follow small changes */
};

/* Returns true if the result is a failure that the damping must not see. The check is then to be
 * repeated at once. */
bool window_add(struct window *window, const struct sample *sample);

static inline bool window_is_empty(const struct window *window)
{
    return window->error_memory == 0 && window->outage_memory == 0 && window->run.results == 0;
}

#endif

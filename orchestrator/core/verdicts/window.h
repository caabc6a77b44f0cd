/* The recent results of one check on one machine. The window sees each result before the damping
 * of opinion.h does, and answers two questions.
 *
 * Is this failure chance? Among enough checks, random errors do come `fall` times in a row. So the
 * check is repeated while it waits for its retry; a success counts, and a failure does not. Of a
 * target that has failed at random, the first and the deciding failure wait for those repetitions.
 *
 * Does the target fail now and then? Each step of the suspicion asks for more results, at a faster
 * pace. Outages are left out, unless a node has one after another. Retries are left out because
 * they would count one bad moment several times.
 *
 * doc/decisions/failover.md derives the numbers. */
#ifndef CORE_VERDICTS_WINDOW_H
#define CORE_VERDICTS_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

enum { WINDOW_MOST_PERCENT = 55 }; /* Such a figure hardly arises if most requests succeed. */

struct sample { /* a result that says whether the target serves */
    int64_t duration_us;
    uint8_t packets, lost_percent; /* of a ping */
    uint8_t repeats;               /* A failure is worth so many, unless errors are frequent. */
    bool is_failure;
    bool is_shared;   /* A doubt goes into the log, where a certain one may decide. */
    bool is_deciding; /* One more failure changes the opinion. */
    bool is_extra;    /* It did not run at a beat. */
    bool is_early;    /* It is a repetition that has ended before the retry was due. */
    bool is_down;     /* The target did not count as working when this result came. */
    bool is_of_node;  /* Its outages count, too. Those of a member are left to flaps_max. */
    bool is_believed; /* It is repeated only if the target has failed at random before. */
    bool may_repeat, may_shorten;
};

struct failure_run {        /* the failures since the last success */
    uint32_t held_us;       /* They have been held back for so long. */
    uint32_t repeat_us;     /* The next repetition should take so long; 0: None is wanted. */
    uint8_t results, beats; /* Beats are the results that were no retries or repetitions. */
    bool is_shortened;      /* repeat_us is the timeout of that repetition. */
    bool is_passed_on;      /* The damping has seen some. */
    bool is_held;           /* It has not seen the newest one, and waits for its repetition. */
    bool is_outage, is_slow;
};

struct window {           /* All zero: Nothing has failed. */
    uint64_t failures[2]; /* a bit for each result; the newest is the lowest of the first word */
    struct failure_run run;
    uint32_t usual_us;                  /* the duration of a success */
    uint16_t error_memory, slow_memory; /* for how many more results such errors are remembered */
    uint8_t outage_memory, share_memory;
    uint8_t errors;       /* that are remembered */
    uint8_t wanted;       /* So many more results complete the current measurement. */
    uint8_t length;       /* of the results from which the share is computed */
    uint8_t lost_percent; /* Lost packets add up to a failure. */
    uint8_t failing;      /* enum failing */
    uint8_t percent;      /* from FAILING_PARTLY on; it does not follow small changes */
};

/* Returns true if the result is a failure that the damping must not see. */
bool window_add(struct window *window, const struct sample *sample);

/* Is the check to be repeated at once, if its next run is otherwise due in spare_us? */
bool window_wants_repetition(const struct window *window, int64_t spare_us);

/* Begins a measurement, because the target is compared with one that fails now and then. */
void window_compare(struct window *window);

/* Is the check to run WINDOW_HASTE times in each interval? That would distort the share of a node
 * that flaps, because it is only done while the target works. */
enum { WINDOW_HASTE = 10 };
static inline bool window_is_hurried(const struct window *window)
{
    return window->wanted > 0 && window->run.results == 0 && window->outage_memory == 0;
}

static inline bool window_is_empty(const struct window *window)
{
    return window->error_memory == 0 && window->outage_memory == 0 && window->run.results == 0 &&
           window->wanted == 0;
}

#endif

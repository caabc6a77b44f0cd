/* When which check runs. Each check has a phase, the hash of its identity modulo its interval, on
 * the wall clock: the same check runs at the same beats after a restart or reload, and ten
 * thousand checks spread evenly; beats of a moment are one, since to wake up costs as much as a
 * connection. Where several controllers run it, each has its place in the interval, so that
 * somebody looks more often; that works as well as their clocks agree, and nothing else hangs on
 * it. The first run comes within min(interval, 10 s), spread alike.
 * After a pause (of this process or the machine) missed runs are not made up: each check waits for
 * a beat of its own again, so that nothing bursts. A check that is running never starts again.
 * What a run takes is limited: programs to programs_max at once, connections to connections_max.
 * Programs begin one after the other, each when the one before has had the processor for as long as
 * it usually needs: that costs the least. More than BUSY_MAX run at once only while they mostly
 * wait for something, and then take half of a processor at most. What is due beyond that waits:
 * first those by whose answers services are moved, for whom a quarter of all places is kept, then
 * the others, each first come first served, so that all others are equally late. Pure: the caller
 * brings the time. Items are the caller's memory, one for each check. */
#ifndef CHECKER_SCHEDULE_H
#define CHECKER_SCHEDULE_H

#include "orchestrator/sys/results.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What a run takes while it lasts. */
enum schedule_takes { TAKES_PROGRAM, TAKES_CONNECTION, TAKES_NOTHING, TAKES_COUNT };

enum schedule_lane { LANE_FAILOVER, LANE_OTHER, LANES };

enum {
    YOUNG_MS = 5,          /* the next program waits for no longer than this, */
    PACE_MS = 50,          /* or than this where more than BUSY_MAX run */
    BUSY_MAX = 32,         /* programs at once, whatever they need of the processor; */
    WORK_MAX_US = 2000000, /* more only while all that run need less of it than this */
    STARVED_MS = 60000,    /* who has waited for so long ... */
    STARVED_SHARE = 8,     /* ... gets every eighth place, whatever is more important */
    SKIP_MS = 60000,
};

enum schedule_place { PLACE_NOWHERE, PLACE_TIMED, PLACE_QUEUED, PLACE_RUNNING };

struct schedule_item {                     /* zeroed before schedule_add; the caller reads only */
    struct schedule_item *previous, *next; /* in a slot or queue */
    int64_t due_ms;                        /* when it should start, or has started */
    uint32_t hash;                         /* of the check's identity */
    uint32_t interval_ms, retry_ms;
    uint32_t work_us;     /* of the processor, by its last run; 0: not known. schedule_set_work */
    uint16_t rank, count; /* its place in the interval; 0 of 0 is 0 of 1 */
    uint8_t takes;        /* enum schedule_takes; the owner sets it before schedule_add */
    uint8_t lane;         /* enum schedule_lane; see schedule_set_lane */
    uint8_t place;        /* enum schedule_place */
    bool is_extra;        /* This run is a retry or was hastened. */
};

struct schedule_queue {
    struct schedule_item *first, *last;
    int64_t earliest_ms; /* Nothing in a slot is due before this. */
};

/* A slot of the lowest level is 1 ms long; all levels together reach further than any clock. */
enum { SCHEDULE_DIGIT = 6, SCHEDULE_SLOTS = 1 << SCHEDULE_DIGIT, SCHEDULE_LEVELS = 8 };

struct schedule {
    int64_t at_ms; /* what was due before it has been taken */
    struct schedule_queue slots[SCHEDULE_LEVELS][SCHEDULE_SLOTS]; /* by due_ms */
    uint64_t taken[SCHEDULE_LEVELS];                              /* slots that are not empty */
    struct schedule_queue queues[TAKES_COUNT][LANES];
    struct schedule_item *young; /* the program that began last, if it has the processor */
    int64_t young_until_ms;
    size_t queued;
    size_t running[TAKES_COUNT];
    size_t running_other[TAKES_COUNT]; /* of these, in LANE_OTHER */
    uint64_t work_us;                  /* of the programs that run, if it is as the last time */
    uint32_t usual_us;                 /* of a program */
    size_t running_max[TAKES_COUNT];   /* the owner may change them at any time */
    uint32_t passed;                   /* places that were given while others starved */
    int64_t ahead_ms; /* of the wall clock, before the clock of now_ms; the owner may change it */
};

/* Anything may run that takes nothing. */
void schedule_init(struct schedule *schedule, size_t programs_max, size_t connections_max);

/* A new check: item->hash is set. */
void schedule_add(struct schedule *schedule, struct schedule_item *item, uint32_t hash,
                  uint32_t interval_ms, uint32_t retry_ms, int64_t now_ms);

/* Take it out, wherever it is; if it is running it no longer counts as such. */
void schedule_remove(struct schedule *schedule, struct schedule_item *item);

/* The rank-th of count controllers that run it. Before schedule_add, or schedule_set_pace with
 * is_moved. */
void schedule_set_place(struct schedule_item *item, uint16_t rank, uint16_t count);

/* It has become more important, or less. */
void schedule_set_lane(struct schedule *schedule, struct schedule_item *item,
                       enum schedule_lane lane);

/* What its run took of the processor; programs only, before schedule_finish. 0: next to nothing,
 * which says nothing of others. */
void schedule_set_work(struct schedule *schedule, struct schedule_item *item, int64_t work_us);

/* Another pace or place; nothing changes (phase and next run included) if it is the same. */
void schedule_set_pace(struct schedule *schedule, struct schedule_item *item, uint32_t interval_ms,
                       uint32_t retry_ms, bool is_moved, int64_t now_ms);

/* Run it now, unless it runs or waits to run already. Its beats stay as they are. */
void schedule_hasten(struct schedule *schedule, struct schedule_item *item, int64_t now_ms);

/* The next check to start now, counted as running from here on, or NULL: nothing is due or
 * no place is free. *late_ms: how long after its time. Call until it returns NULL. */
struct schedule_item *schedule_take(struct schedule *schedule, int64_t now_ms, int64_t *late_ms);

/* It ended. is_contradicted: look again after retry_ms instead of at the next beat. */
void schedule_finish(struct schedule *schedule, struct schedule_item *item, int64_t now_ms,
                     bool is_contradicted);

/* It was not to run now after all. Whoever said so is asked again within SKIP_MS. */
void schedule_skip(struct schedule *schedule, struct schedule_item *item, int64_t now_ms);

/* Milliseconds until schedule_take has to be asked again, which may have nothing yet; 0 = now, -1 =
 * only when a run ends or something is added. */
int64_t schedule_wait_ms(const struct schedule *schedule, int64_t now_ms);

/* How long the next one of the lane has waited for a place; 0: none waits. */
int64_t schedule_late_ms(const struct schedule *schedule, enum schedule_lane lane, int64_t now_ms);

/* Why those that wait do, the one that has waited the longest first. */
enum results_lack schedule_lack(const struct schedule *schedule);

#endif

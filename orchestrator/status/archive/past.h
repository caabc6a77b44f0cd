/* What one object was: its changes, and the times in which somebody looked. Pure; all times are of
 * the wall clock, in ms. The newest changes are kept as they are; of those before them stays how
 * long the object was down, which takes no more room however often it changes. */
#ifndef STATUS_PAST_H
#define STATUS_PAST_H

#include "orchestrator/status/archive/archive.h"

enum {
    CHANGES_MAX = 64, /* kept of each object */
    KNOWN_MAX = 256,  /* times in which this controller looked */
    PAST_GONE = 4,    /* a state beside enum state: it was in no policy */
    STATES_COUNT = 5, /* with it */
    HOLDER_MAX = (1 << 18) - 1,
};

struct change {
    int64_t wall_ms;
    uint8_t state;           /* enum state or PAST_GONE */
    bool is_planned;         /* down, in maintenance or in a downtime */
    uint32_t holder;         /* a number that the caller has given a node; 0: none */
    uint8_t failing_percent; /* of a WARNING: So much of its time counts as CRITICAL. */
};

struct known_time {
    int64_t from_ms, until_ms;
};

struct known {                         /* in which somebody looked; not in between */
    struct known_time list[KNOWN_MAX]; /* oldest first */
    uint32_t count;
};

struct shares { /* how long an object was in each state, of a period */
    int64_t state_ms[STATES_COUNT];
    int64_t planned_ms; /* of CRITICAL */
};

struct many; /* changes, and what is left of those that are not kept */

enum { PAST_FEW = 2 }; /* most objects were unknown at first, soon well, and are so ever since */

struct past { /* begins as zero */
    union {
        uint64_t few[PAST_FEW]; /* packed changes, oldest first; behind them 0 */
        struct {
            uint64_t none; /* 0 */
            struct many *many;
        };
    };
};

/* Somebody looks at this moment. More than `gap_ms` after the last one it is a new time. */
void known_extend(struct known *known, int64_t wall_ms, int64_t gap_ms);

/* Forgets the times after wall_ms, which a clock that was ahead has left. Returns false and keeps
 * them if they may add up to more than loss_max_ms. */
bool known_cut(struct known *known, int64_t wall_ms, int64_t loss_max_ms);

/* A time behind the others, as a file tells it; one that cannot be is left out. */
void known_add(struct known *known, int64_t from_ms, int64_t until_ms);

/* The same for a time that may touch or overlap the last one. If the list is full, its oldest time
 * is dropped. */
void known_join(struct known *known, int64_t from_ms, int64_t until_ms);

/* Returns 0 if no time is known. */
int64_t known_end_ms(const struct known *known);

/* How much of a period was looked at; of a list, oldest first, as well. */
int64_t times_within(const struct known_time *list, size_t count, int64_t from_ms,
                     int64_t until_ms);
int64_t known_within(const struct known *known, int64_t from_ms, int64_t until_ms);

void past_close(struct past *past);

/* A change that is newer than all others, or as new. One that changes nothing is left out; returns
 * whether it was one. */
bool past_add(struct past *past, const struct change *change, const struct known *known);

/* The same for an object: what it is now it is since this moment. */
void past_cut(struct past *past, int64_t wall_ms);

/* The newest one; false: there is none. */
bool past_newest(const struct past *past, struct change *change);

uint32_t past_count(const struct past *past);

/* Each of them; 0 is the oldest. */
struct change past_change(const struct past *past, uint32_t i);

/* The newest spans, oldest first. lasts: the last one does, for somebody still looks. */
struct numbered_span {
    int64_t from_ms, until_ms; /* 0: it lasts */
    uint8_t state;
    uint32_t holder; /* as in struct change */
};
uint32_t past_spans(const struct past *past, const struct known *known, bool lasts,
                    struct numbered_span spans[PAST_SPANS]);

/* Of [from, until]: how long it was what. What was not looked at is in none of them. */
void past_share(const struct past *past, const struct known *known, int64_t from_ms,
                int64_t until_ms, struct shares *shares);

/* Adds the time for which a change has lasted. */
void shares_add(struct shares *shares, const struct change *change, int64_t lasted_ms);

/* The part of the time that was not CRITICAL, of that in which it was known what it is; negative:
 * it was not. */
double shares_uptime(const struct shares *shares);

#endif

/* Core time stands still without a leader, so it is a lower bound of the time that has passed. That
 * suits a wait for safety, which may subtract two core times. An age needs an upper bound and has a
 * type of its own, and people need dates. Both come from the gaps of core time, which are kept
 * here. doc/decisions/time.md has the reasons. */
#ifndef CORE_REAL_TIME_H
#define CORE_REAL_TIME_H

#include "orchestrator/core/limits.h"

#include <stdbool.h>
#include <stdint.h>

#ifndef GAPS_MAX
#define GAPS_MAX 64
#endif

/* Before these rules, gaps only serve dates, and are not part of snapshots. */
enum { RULES_REAL_TIME = 18 };

struct core;

struct age {
    int64_t ms; /* It is at most this much, if it is known, and otherwise a guess. */
    bool is_known;
};

struct instant { /* Something happened so long before the entry of this core time. */
    int64_t at_ms, before_ms;
};

struct time_gap {      /* Core time stood still between two leaders. */
    int64_t at_ms;     /* It did so after the entries of this time. */
    int64_t offset_ms; /* Until then, the wall clock was so far ahead of it. */
    struct age length;
};

struct clock_reading { /* The monotonic clock of a controller showed at least this at an entry. */
    uint64_t clock;    /* identifies that clock; 0: There is no reading. */
    int64_t mono_ms, at_ms;
};

struct time_gaps {
    struct time_gap list[GAPS_MAX]; /* The oldest comes first. */
    uint32_t count;
    uint64_t term; /* The gap before this term is the last one. */
    /* With these, its leader can measure the next gap even after a restart of its process. */
    uint64_t clock;                                 /* identifies its monotonic clock; 0: unknown */
    int64_t clock_offset_ms;                        /* That was so far ahead of core time. */
    struct clock_reading readings[CONTROLLERS_MAX]; /* With these, the other seats can. */
};

/* Call it before the first entry of a term. What is paused or excused for a time ends that much
 * sooner in core time. Returns by how much, for such deadlines outside the core. */
int64_t real_time_note_gap(struct core *core, struct age length);

/* A deadline of 0 means that there is none. */
void real_time_bring_closer(int64_t *until_ms, int64_t by_ms);

/* These return the age of an entry or an instant: now, or at the core time `until_ms`. */
struct age age_of_entry(const struct core *core, int64_t at_ms);
struct age age_of_instant(const struct core *core, struct instant instant, int64_t until_ms);

/* Returns an instant that has this age now. It is ancient if the age is unknown. */
struct instant instant_of_age(const struct core *core, struct age age);

static inline bool age_may_exceed(struct age age, int64_t limit_ms)
{
    return !age.is_known || age.ms > limit_ms;
}

/* Writes "8s", or "an unknown time". */
const char *age_text(struct age age, char text[32]);

/* Returns what the wall clock showed at this core time, or will show; 0 if there is none. */
int64_t real_time_date(const struct core *core, int64_t at_ms);

/* Returns the core time of an entry that would be proposed at this date, if a leader is there. */
int64_t real_time_now(const struct core *core, int64_t wall_ms);

#endif

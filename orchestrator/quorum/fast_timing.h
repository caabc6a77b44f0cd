/* This controller's part of the fast profile (core/rules/profile.h): it shortens the times of the
 * engine, allows the actor short leases, and reports when it is too slow for either. It falls back
 * as soon as it notices that; the others follow when the report is committed. */
#ifndef QUORUM_FAST_TIMING_H
#define QUORUM_FAST_TIMING_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

struct quorum;

struct fast_timing {
    struct timer *timer;    /* runs while the profile is selected, and a moment longer */
    int64_t due_ms;         /* of the timer; 0: it does not run */
    bool may_hasten;        /* the file sets neither election timeout nor heartbeat */
    bool is_in_file;        /* the file selects the profile */
    int64_t settled_ms;     /* the profile is used from then on */
    int64_t selected_ms;    /* when it was last seen to be selected */
    int64_t overloaded_ms;  /* the newest overload that was not proposed yet; 0: none */
    int64_t reported_ms;    /* when one was proposed last */
    bool is_proposed;       /* ... and that is not applied yet */
    bool was_fast;          /* at the last tick of the timer */
    char reason[TEXT_SIZE]; /* of overloaded_ms */
};

bool fast_timing_open(struct quorum *q, void (*on_tick)(void *quorum)); /* false: out of memory */
void fast_timing_close(struct quorum *q);
void fast_timing_setup(struct quorum *q, const Ephor__Setup *setup);

/* Begin if the profile is selected now. */
void fast_timing_start(struct quorum *q);

/* For on_tick. True: the actor needs a new Lead. */
bool fast_timing_tick(struct quorum *q);

/* Something was too slow, for example in the actor. */
void fast_timing_note_overload(struct quorum *q, const char *reason);

/* Complete a Lead of a leader that was confirmed at since_ms. */
void fast_timing_fill_lead(const struct quorum *q, int64_t since_ms, Ephor__Lead *lead);

#endif

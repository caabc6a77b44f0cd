/* Answers that list every object are written in slices, between which the loop does its other work.
 * Such an answer still shows one moment: if a fact arrives meanwhile, the answer continues from a
 * copy of the state. One answer is written at a time, and other requests for one wait. */
#ifndef STATUS_VIEW_SLICES_H
#define STATUS_VIEW_SLICES_H

#include "orchestrator/status/context.h"

struct sliced_answer {
    size_t state_size; /* the state is zeroed before the first slice */
    /* Writes to c->body until the monotonic clock reaches end_ms. Returns true if it has answered.
     * Of the feed, only the core and the silences are sure to outlast a slice. */
    bool (*write)(struct context *c, void *state, int64_t end_ms);
    void (*close)(void *state); /* may be NULL */
};

struct slices *slices_new(struct routes *routes); /* NULL: out of memory */
void slices_free(struct slices *slices);          /* refuses the requests that are left */

/* Takes the request, the view and the body. */
void slices_start(struct context *c, const struct sliced_answer *answer);

#endif

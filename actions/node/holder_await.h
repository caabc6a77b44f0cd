/* A stage is the part of a step between two needs. Stages are written with these helpers. */
#ifndef NODE_HOLDER_AWAIT_H
#define NODE_HOLDER_AWAIT_H

#include "actions/node/holder.h"
#include "orchestrator/base/text.h"

#include <string.h>

enum { HOLDER_BATCH = 32 }; /* addresses that change between two readings of the clock */
/* The margin E has room for so much delay on the way to the kernel. */
enum { GUARD_LATE_MS = 50 };

/* No machine runs for so long. Without a lifetime an IPv6 address would have no mark. */
#define HOLDER_KEPT_S 4000000000U

#define FOR_EACH_LEASE(holder, lease)                                                        \
    for (struct lease *lease = (holder)->leases; lease < (holder)->leases + (holder)->count; \
         lease++)

static inline enum holder_need holder_await(struct holder *holder, enum holder_need need,
                                            holder_stage *then)
{
    holder->then = then;
    holder->asked_ms = holder->now_ms;
    holder->error[0] = '\0';
    return need;
}

static inline bool holder_has_failed(const struct holder *holder)
{
    return holder->error[0] != '\0';
}

/* Would promises extend it? They never bring it back. */
static inline bool holder_may_ask_for(const struct holder *holder, const struct lease *lease)
{
    return lease->partner_count > 0 && lease->kind == LEASE_GUARDED && lease->is_here &&
           lease->valid_until_ms > holder->now_ms && lease->valid_until_ms < INT64_MAX;
}

/* Cuts the next word off the text; "": there is none. */
static inline char *holder_next_word(char **rest, const char *separators)
{
    char *word = *rest + strspn(*rest, separators);
    char *end = word + strcspn(word, separators);
    *rest = *end == '\0' ? end : end + 1;
    *end = '\0';
    return word;
}

#endif

/* The leader runs replication.maintain regularly on each member, over the channel of checks. */
#ifndef ACTOR_UPKEEP_H
#define ACTOR_UPKEEP_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>

struct actor;

struct upkeep { /* of one member; it is the key of its remote check */
    bool is_allowed, is_open, has_failed;
    int64_t due_ms;
    Ephor__Check check;      /* A run that waits for the login refers to it. */
    char failure[TEXT_SIZE]; /* It is "" unless the last two runs have failed. */
};

/* Begins a run on nodes[own] if one is due. */
void upkeep_run(struct upkeep *upkeep, struct actor *actor, const Ephor__Action *command,
                char *const nodes[], size_t count, size_t own);

void upkeep_close(struct upkeep *upkeep);

#endif

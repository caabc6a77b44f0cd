/* What follows from the rule that begins a move? One table answers that for all other rules. */
#ifndef CORE_LEDGER_CAUSES_H
#define CORE_LEDGER_CAUSES_H

#include "orchestrator/core/words.h"

#include <stdbool.h>

enum move_urgency {
    MOVE_PLANNED, /* The service works where it is. */
    MOVE_FORCED,  /* It has to leave, stop or start, although it has not failed itself. */
    MOVE_FAILURE, /* Its member has failed, or its node is gone. */
};

enum move_trait {
    MOVE_MAY_STAY = 1 << 0,     /* The service could as well remain where it works. */
    MOVE_HANDS_OVER = 1 << 1,   /* Many such moves may begin at once, so they take turns. */
    MOVE_IS_PINNED = 1 << 2,    /* The move is of use only if it goes to the intended member. */
    MOVE_IS_TRIAL = 1 << 3,     /* It leaves a member whose checks pass, for a better one. */
    MOVE_BLAMES_NODE = 1 << 4,  /* It counts for rule 29. */
    MOVE_KEEPS_SITE = 1 << 5,   /* It may leave the site only within rules 35 and 36. */
    MOVE_HAS_NO_NODE = 1 << 6,  /* Then no budget holds it. */
    MOVE_IS_UPGRADE = 1 << 7,   /* Its site would not improve by waiting. */
    MOVE_IGNORES_NEAR = 1 << 8, /* A member in the same site is not preferred. */
    MOVE_ENDS_RETURN = 1 << 9,  /* The service no longer has to return to a drained site. */
    MOVE_IS_ROUTINE = 1 << 10,  /* No problem of the old node can have caused it. */
    MOVE_MAY_REPEAT = 1 << 11,  /* If no other member may take over, the same one is promoted. */
    MOVE_JOINS_GROUP = 1 << 12, /* Its group needs that very node, even if it is drained. */
};

enum move_urgency cause_urgency(enum rule rule);
bool cause_has(enum rule rule, enum move_trait trait);

#endif

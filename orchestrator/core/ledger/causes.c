#include "orchestrator/core/ledger/causes.h"

enum {
    IS_BLAMED = MOVE_BLAMES_NODE | MOVE_KEEPS_SITE,
    IS_ORDERLY = MOVE_MAY_STAY | MOVE_HANDS_OVER,
};

/* Any other rule has begun no move. */
static const struct {
    enum move_urgency urgency;
    unsigned traits;
} causes[RULE_COUNT] = {
    [RULE_MOVE] = {MOVE_FAILURE, IS_BLAMED | MOVE_MAY_REPEAT},
    [RULE_OUT_OF_REACH] = {MOVE_FAILURE, IS_BLAMED | MOVE_HAS_NO_NODE},

    [RULE_PLACE] = {MOVE_FORCED, MOVE_KEEPS_SITE | MOVE_HAS_NO_NODE},
    [RULE_DRAIN] = {MOVE_FORCED, IS_ORDERLY | MOVE_IS_ROUTINE},
    [RULE_DENIED] = {MOVE_FORCED, IS_BLAMED | MOVE_IGNORES_NEAR},
    [RULE_PROVIDER] = {MOVE_FORCED, MOVE_IS_PINNED},
    [RULE_ORDERED] = {MOVE_FORCED, 0},
    [RULE_RESTART_FIRST] = {MOVE_FORCED, 0},
    [RULE_PROBE_FIRST] = {MOVE_FORCED, 0},
    [RULE_ROLE_LEASE] = {MOVE_FORCED, 0},
    [RULE_DEPENDENCY] = {MOVE_FORCED, 0},
    [RULE_STOPPED] = {MOVE_FORCED, 0},
    [RULE_REDEFINED] = {MOVE_FORCED, 0},

    [RULE_DRAIN_UNDONE] = {MOVE_FORCED, MOVE_IS_PINNED | MOVE_JOINS_GROUP},
    [RULE_OPERATOR] = {MOVE_PLANNED, MOVE_MAY_STAY | MOVE_ENDS_RETURN | MOVE_IS_ROUTINE},
    [RULE_FAILBACK] = {MOVE_PLANNED, IS_ORDERLY | MOVE_IS_PINNED | MOVE_KEEPS_SITE |
                                         MOVE_IS_UPGRADE | MOVE_IS_ROUTINE},
    [RULE_SITE_RETURN] = {MOVE_PLANNED, IS_ORDERLY | MOVE_IS_PINNED | MOVE_ENDS_RETURN},
    [RULE_BETTER_MEMBER] = {MOVE_PLANNED, IS_ORDERLY | IS_BLAMED | MOVE_IS_PINNED | MOVE_IS_TRIAL |
                                              MOVE_IS_UPGRADE},
    [RULE_ADDRESS_CHECK] = {MOVE_PLANNED, IS_BLAMED | MOVE_IS_TRIAL},
    [RULE_UNANNOUNCED] = {MOVE_PLANNED, IS_BLAMED | MOVE_IS_TRIAL},
    [RULE_REBALANCE] = {MOVE_PLANNED, MOVE_MAY_STAY},
    [RULE_TOGETHER] = {MOVE_PLANNED, MOVE_MAY_STAY | MOVE_JOINS_GROUP},
};

enum move_urgency cause_urgency(enum rule rule)
{
    return causes[rule].urgency;
}

bool cause_has(enum rule rule, enum move_trait trait)
{
    return (causes[rule].traits & trait) != 0;
}

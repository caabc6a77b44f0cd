/* What keeps a service from getting a new goal, although it has a reason. Each reason names the
 * holds that it respects, and the request of an operator passes through the same table. */
#ifndef CORE_PLAN_HOLDS_H
#define CORE_PLAN_HOLDS_H

#include "orchestrator/core/plan/order.h"

enum hold {
    HOLD_FAILED_STOP = 1 << 0,  /* rule 16: A failed stop is tried again after a pause. */
    HOLD_PAUSE = 1 << 1,        /* rules 2, 3, 20 and 22 */
    HOLD_MANY = 1 << 2,         /* rule 21 */
    HOLD_BASE = 1 << 3,         /* rule 27: It could not be started again. */
    HOLD_OLD_NODE = 1 << 4,     /* rules 16, 23, 31 and 52: It could not be ended. */
    HOLD_USERS = 1 << 5,        /* rule 16: Nor could a service that has to stop first. */
    HOLD_ANSWER = 1 << 6,       /* The new node may have failed like the old one. */
    HOLD_MOVES = 1 << 7,        /* rule 10 */
    HOLD_HOLD_DOWN = 1 << 8,    /* rules 10 and 11 */
    HOLD_COMMANDS = 1 << 9,     /* rule 33 */
    HOLD_HANDOVERS = 1 << 10,   /* rule 33, for a service without commands */
    HOLD_NODE_BUDGET = 1 << 11, /* rule 29 */
    HOLD_DATA = 1 << 12,        /* rule 34, which may also choose another target */
    HOLD_SITE = 1 << 13,        /* rules 35 and 36 */
    HOLD_ROUTE = 1 << 14,       /* rules 53 and 54: Clients could not follow. */
    HOLD_RIVAL = 1 << 15,       /* rule 48 */
    HOLD_MINIMUM = 1 << 16, /* rule 6: Too few members of an active/active service would be left. */
    HOLD_PATIENCE = 1 << 17, /* rule 58. For a lost node, its leases are that wait. */

    HOLDS_OF_ALL = HOLD_FAILED_STOP | HOLD_USERS | HOLD_DATA | HOLD_SITE | HOLD_ROUTE | HOLD_RIVAL,
    HOLDS_IN_PLACE = HOLDS_OF_ALL | HOLD_PAUSE | HOLD_BASE | HOLD_COMMANDS,
    HOLDS_OF_LOSS = HOLDS_OF_ALL | HOLD_PAUSE | HOLD_OLD_NODE | HOLD_ANSWER | HOLD_COMMANDS,
    HOLDS_OF_FAILURE =
        HOLDS_OF_LOSS | HOLD_MANY | HOLD_BASE | HOLD_HOLD_DOWN | HOLD_NODE_BUDGET | HOLD_PATIENCE,
    HOLDS_OF_PLAN = HOLDS_IN_PLACE | HOLD_MANY | HOLD_OLD_NODE | HOLD_HANDOVERS,
    HOLDS_OF_TRIAL = HOLDS_OF_PLAN | HOLD_HOLD_DOWN | HOLD_NODE_BUDGET,
    HOLDS_OF_REQUEST = HOLD_BASE | HOLD_USERS | HOLD_ROUTE,
};

struct wish { /* for a new goal */
    const struct core *core;
    int32_t service, target;
    enum rule rule;
    unsigned holds;
    struct rule_trace *trace;
    struct decision *d;
    const struct vip *vip; /* The goal is that of this address alone; NULL: of the service. */
};

/* Settles the decision by the first hold that applies. */
bool holds_apply(struct wish *wish);

/* Returns on which terms the dependants of a service have to stop for this goal. */
struct stop_terms holds_stop_terms(const struct core *core, int32_t service, int32_t target,
                                   enum rule rule);

/* Does this goal go on although a dependant cannot be stopped? */
bool holds_ignore_users(const struct core *core, int32_t service, enum rule rule);

#endif

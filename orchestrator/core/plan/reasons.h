/* Why a service needs another goal. The first row of the table that applies decides: it
 * names a target, or says what the service waits for. The failure of a follower is a reason of its
 * group, and only the head of a group chooses a node. */
#ifndef CORE_PLAN_REASONS_H
#define CORE_PLAN_REASONS_H

#include "orchestrator/core/plan/holds.h"

struct look { /* at one service, for the goal of itself or its head */
    const struct core *core;
    int32_t service;
    const struct service *s;
    const struct service *head;
    bool is_own; /* The wish is that of this service. */
    struct wish wish;
    struct rule_trace *trace;
    struct decision *d;
    bool is_stop; /* The wish is for no member at all. */
    char why[LINE_SIZE];
};

enum subject {
    OF_UNPLACED = 1 << 0,     /* the service, if it has no active member */
    OF_HEAD = 1 << 1,         /* the service, if it has one and follows no other */
    OF_FOLLOWER = 1 << 2,     /* the service, if it has one and follows another */
    OF_NEAR_GROUP = 1 << 3,   /* its followers that are active on its node */
    OF_ABSENT_GROUP = 1 << 4, /* its other followers */
    OF_PLACED = OF_HEAD | OF_FOLLOWER,
};

struct reason {
    enum rule rule;
    unsigned subjects, holds;
    bool (*applies)(struct look *l);
};

/* One row applies to each service. */
extern const struct reason plan_reasons[];

/* These settle the decision: by rule 55, and if instances of a clone are still being started. */
void reasons_explain_stop(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d);
bool reasons_await_instances(const struct core *core, int32_t service, struct rule_trace *trace,
                             struct decision *d);

/* Rule 19 for a member whose checks need SSH, and whose node has no lease that would expire. */
bool reasons_is_silent(const struct core *core, int32_t member, bool has_lease, struct decision *d);

/* Does this instance of a clone stop for something that the other one, if any, does not need? */
bool reasons_has_heir(const struct core *core, int32_t member, int32_t other);

#endif

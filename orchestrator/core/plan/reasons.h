/* Why a service needs another goal. The first row of the table that applies decides: it
 * names a target, or says what the service waits for. The failure of a follower is a reason of its
 * group, and only the head of a group chooses a node. */
#ifndef CORE_PLAN_REASONS_H
#define CORE_PLAN_REASONS_H

#include "orchestrator/core/plan/look.h"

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

/* These are the rows in reasons_start.c and reasons_group.c. */
bool reason_is_stopped(struct look *l);
bool reason_awaits_order(struct look *l);
bool reason_is_in_place(struct look *l);
bool reason_has_no_place(struct look *l);
bool reason_is_away_from_head(struct look *l);
bool reason_is_stranded(struct look *l);
bool reason_is_left_behind(struct look *l);
bool reason_is_not_apart(struct look *l);

/* Settles the decision if instances of a clone are still being started. */
bool reasons_await_instances(const struct core *core, int32_t service, struct rule_trace *trace,
                             struct decision *d);

/* Settles the decision if a service that has to be apart from this group may turn out to run. */
bool reasons_await_rival(const struct core *core, int32_t head, struct rule_trace *trace,
                         struct decision *d);

/* Rule 19 for a member whose checks need SSH, and whose node has no lease that would expire. */
bool reasons_is_silent(const struct core *core, int32_t member, bool has_lease, struct decision *d);

/* Does this instance of a clone stop for something that the other one, if any, does not need? */
bool reasons_has_heir(const struct core *core, int32_t member, int32_t other);

#endif

/* What a reason is asked about, and its answer. */
#ifndef CORE_PLAN_LOOK_H
#define CORE_PLAN_LOOK_H

#include "orchestrator/core/plan/holds.h"

struct look { /* at one service, for the goal of itself or its head */
    const struct core *core;
    int32_t service;
    const struct service *s;
    const struct service *head;
    bool is_own;          /* The wish is that of this service. */
    bool is_head_leaving; /* It is about to get a new goal. */
    struct wish wish;
    struct rule_trace *trace;
    struct decision *d;
    bool is_stop; /* The wish is for no member at all. */
    char why[LINE_SIZE];
};

static inline const struct member *look_active(const struct look *l)
{
    return core_member(l->core, l->s->active);
}

static inline const struct node *look_node(const struct look *l)
{
    return core_node_of(l->core, l->s->active);
}

int32_t look_head(const struct look *l);

/* Returns the best member of the head apart from its active one, or NONE. */
int32_t look_find_other(const struct look *l);

/* These give the answer, and return true. In a failover the group leaves its node. If it has no
 * other one, the failed service may begin again in place. */
bool look_want(struct look *l, int32_t target, const char *why);
bool look_fail_over(struct look *l, const char *why);

/* Has an instance of a clone that this member needs failed, with no restart to come? */
bool look_lacks_base(const struct look *l, int32_t member, char why[TEXT_SIZE]);

#endif

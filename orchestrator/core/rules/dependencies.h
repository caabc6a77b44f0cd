/* Ties: what services have to do with one another.
 *   together  a follower sits where its head sits, and they move as one; a head follows nobody
 *   apart     never active on one node
 *   requires  started when the other works, stopped before it is moved or restarted
 *   after     started after the other, if both are to be started
 *   inhibited neither notified nor restarted while the other is down
 * What acts has no other ties with what is only observed (rule 28).
 * Questions only; what follows from the answers is decided in decide.c and fit.c. */
#ifndef CORE_RULES_DEPENDENCIES_H
#define CORE_RULES_DEPENDENCIES_H

#include "orchestrator/core/core.h"

/* The service that decides where this one sits: itself, or its head. */
int32_t dependency_head(const struct core *core, int32_t service);

/* The followers of a head one by one: the next after `i`, or NONE. Begin with NONE. */
int32_t dependency_next_follower(const struct core *core, int32_t head, int32_t i);

/* The head comes first, and then its followers. */
static inline int32_t dependency_next_of_group(const struct core *core, int32_t head, int32_t i)
{
    return dependency_next_follower(core, head, i == head ? NONE : i);
}

/* The first service with which this one has a tie of this kind, after `i`; begin with NONE. */
int32_t dependency_next(const struct core *core, int32_t service, enum dependency_kind kind,
                        int32_t i);

/* Returns the next service after `i` that requires this one, or NONE. Begin with NONE. */
int32_t dependency_next_user(const struct core *core, int32_t service, int32_t i);

/* Is this service down, or one of its followers, although no one has stopped it? */
bool dependency_is_group_down(const struct core *core, int32_t head);

/* May `a` not go where `b` is? */
bool dependency_is_apart(const struct core *core, int32_t a, int32_t b);

/* The member of this service on this node, or NONE. */
int32_t dependency_member_on(const struct core *core, int32_t service, int32_t node);

/* No member of such a service differs from the others, so it means nothing which one is active. */
static inline bool dependency_may_be_local(const struct service *s)
{
    return s->run == RUN_EVERYWHERE && !s->can_promote && s->vips == NONE;
}

/* Does an instance of `user` need only that of `base` on its own node? */
bool dependency_is_local(const struct core *core, int32_t user, int32_t base);

/* Returns such an instance beneath this member that has failed and is past its first restart, or
 * NONE.
 */
int32_t dependency_find_failed_base(const struct core *core, int32_t member);

/* Is it active on this node, or on its way there? */
bool dependency_is_on(const struct core *core, int32_t service, int32_t node);

/* Is it active, with nothing under way, and not down? */
bool dependency_is_up(const struct core *core, int32_t service);

/* Of one that is active on several members: how many work, and how many have to. */
uint32_t dependency_count_working(const struct core *core, const struct service *service);
uint32_t dependency_count_needed(const struct core *core, const struct service *service);

/* The same if so many of its members did not exist. */
uint32_t dependency_count_needed_without(const struct core *core, const struct service *service,
                                         uint32_t ignored);

/* Is its active_min a percentage? */
static inline bool dependency_has_share(const struct service *s)
{
    return service_settings(s)->active_min > SHARE_BASE;
}

static inline uint32_t dependency_count_needed_of(const struct service *s, uint32_t expected)
{
    uint32_t minimum = service_settings(s)->active_min;
    if (dependency_has_share(s))
        minimum = (expected * (minimum - SHARE_BASE) + 99) / 100;
    return minimum > 0 ? minimum : 1;
}

/* Rule 41: does a failure at the other end of this tie hold back actions on the service? */
bool dependency_holds_actions(const struct core *core, int32_t service, struct tie tie);

/* Returns a service that this one follows or requires, and that is stopped on request, or NONE. */
int32_t dependency_find_stopped(const struct core *core, int32_t service);

/* Returns since when all followers work on the node of this member, or 0 if one does not. */
int64_t dependency_followers_back_ms(const struct core *core, int32_t head_member);

#endif

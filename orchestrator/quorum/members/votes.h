/* Which members vote. A leader gives a vote to a member that has caught up, and marks two voters as
 * a pair. It withdraws the vote of a controller that leaves if the rest can do better without it:
 * in a pair, and among three with a tie-breaker. doc/decisions/pair.md has the safety argument. */
#ifndef QUORUM_MEMBERS_VOTES_H
#define QUORUM_MEMBERS_VOTES_H

#include "orchestrator/quorum/quorum.h"

enum { VOTES_TEXT_SIZE = 256 };

/* Returns the members that the leader has to propose, or NULL. The caller frees them. */
Ephor__Membership *votes_next_change(const struct quorum *q, char text[VOTES_TEXT_SIZE]);

/* Returns the members without the mark of a pair, which precede any other change. */
Ephor__Membership *votes_suspend_pair(const struct quorum *q, char text[VOTES_TEXT_SIZE]);

/* Returns whether one of the members could lose its vote for leaving. */
bool votes_may_shrink(const struct quorum *q);

/* Returns whether this member is in the pair or among the three, with or without its vote. */
static inline bool votes_is_entitled(const Ephor__ClusterMember *member)
{
    return member->wanted != EPHOR__MEMBER_KIND__LEARNER && !member->is_set_aside;
}

/* Returns the id of the partner without which this controller leads, or 0. */
uint32_t votes_find_awaited(const struct quorum *q);

/* Returns whether messages of the log may go to this member, and be accepted from it. */
bool votes_may_exchange(const struct quorum *q, uint32_t id);

/* A sole voter sends no log to the third of three, which would otherwise report a lost quorum and
 * judge the services by an outdated state. This is called at each beat. */
void votes_tell_left_out(struct quorum *q);

#endif

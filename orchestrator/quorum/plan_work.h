/* What the leader adds to the log by itself: the steps of its planner, and a tick whenever time
 * alone may change a decision. */
#ifndef QUORUM_PLAN_WORK_H
#define QUORUM_PLAN_WORK_H

struct quorum;

/* Call this after each round of entries. */
void plan_work_propose(struct quorum *quorum);

/* The first sets the timer, which calls the second. */
void plan_work_arm_tick(struct quorum *quorum);
void plan_work_on_tick(void *quorum);

#endif

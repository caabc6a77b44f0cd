/* What the parts of the scenario "pair" share. */
#ifndef TESTS_SIM_WHOLE_PAIR_H
#define TESTS_SIM_WHOLE_PAIR_H

#include "tests/sim/whole.h"

#define WHOLE_GATEWAY "10.1.0.254"

struct stage {
    struct whole *whole;
    struct whole_node *active, *standby;
    struct whole_controller *near, *far; /* on the active machine, and on the standby */
};

static inline int64_t stage_between(const struct stage *s, int64_t least, int64_t most)
{
    return sim_between(&s->whole->world->random, least, most);
}

static inline void stage_run_for(const struct stage *s, int64_t ms)
{
    sim_world_run_until(s->whole->world, s->whole->world->now_us + 1000 * ms);
}

/* ---- whole_pair.c */

/* Waits until all is well, fills in the roles, and lets either controller lead. False: it failed.
 */
bool stage_arrange(struct stage *s);
/* The address has to stay on the active machine all the time. */
void stage_watch(const struct stage *s, int64_t ms, const char *what);
void stage_restart(const struct stage *s, struct whole_controller *c);

/* ---- whole_takeover.c */

void takeover_set_up_tie_breaker(const struct stage *s);
void takeover_run_tie_breaker(const struct stage *first);
void takeover_run_by_hand(const struct stage *first);
void takeover_run_harmless(const struct stage *first);
void takeover_run_storm(const struct stage *s);
void takeover_run_sole_disk(const struct stage *s);

#endif

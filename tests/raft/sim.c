/* The simulator of the consensus core: runs seeds, each a history of a small cluster with its own
 * accidents (sim_world.h), and says which invariant (sim_check.h) the first bad ones break.
 *
 *   sim [--seeds N] [--first S] [--servers 3|5] [--seconds V] [--jobs J]
 *       [--keep-going] [--scenario NAME]
 *   sim --seed S [--servers 3|5] [--seconds V] [--trace] [--scenario NAME]
 *
 * Seeds run in a child, so that a core that aborts costs one seed and not the rest. Built with
 * PLANTED_EXPECTS it runs a core, or a driver, with a planted mistake, and succeeds if one of those
 * invariants is found broken within SIM_WITHIN seeds, of which it tries SIM_HINT first. */
#include "tests/raft/sim_suite.h"

#ifndef PLANTED_EXPECTS
#define PLANTED_EXPECTS "" /* no violation */
#endif
#ifndef SIM_HINT
#define SIM_HINT 0
#endif
#ifndef SIM_WITHIN
#define SIM_WITHIN 1000
#endif
#ifndef SIM_SERVERS
#define SIM_SERVERS 3
#endif
#ifndef PLANTED_PLAN
#define PLANTED_PLAN NULL
#endif
#ifndef SIM_CONSEQUENCES
#define SIM_CONSEQUENCES 0
#endif

_Static_assert(SIM_HINT <= SIM_WITHIN, "the search must find the mistake without the hint, too");

/* Compiled for each planted mistake, and therefore all there is. */
int main(int argc, char **argv)
{
    static const struct sim_planted planted = {.expects = PLANTED_EXPECTS,
                                               .hint = SIM_HINT,
                                               .within = SIM_WITHIN,
                                               .servers = SIM_SERVERS,
                                               .scenario = PLANTED_PLAN,
                                               .looks_at_consequences = SIM_CONSEQUENCES};
    return sim_run(&sim_suite, &planted, argc, argv);
}

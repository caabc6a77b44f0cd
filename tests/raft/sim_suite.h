/* What sim_run.c runs: the core alone (sim_suite.c), or more than that (tests/sim/whole_world.c).
 */
#ifndef TESTS_RAFT_SIM_SUITE_H
#define TESTS_RAFT_SIM_SUITE_H

#include "tests/raft/sim_world.h"

struct sim_total {
    const char *name;
    size_t offset;
    bool is_certain; /* it happens in any few hundred seeds, or the simulator is broken */
};

enum { SIM_SUITE_TOTALS = 1024 }; /* bytes of its own */

struct sim_suite {
    const char *name;
    uint32_t servers_max;
    /* Run one seed; false: something is broken. `totals` are SIM_SUITE_TOTALS bytes of its own. */
    bool (*run)(struct sim_world *world, uint64_t seed, uint32_t servers, int64_t seconds,
                void *totals);
    void (*close)(struct sim_world *world); /* before the world goes; NULL: nothing to do */
    const struct sim_total *totals;         /* of its own bytes */
    size_t total_count;
    /* Prints further lines, from the own bytes of all jobs; NULL: there are none. */
    void (*print_more)(const void *const *totals, uint32_t jobs);
    bool is_scripted;             /* servers have no random faults */
    const char *scenario;         /* what --scenario calls it; NULL: there are no others */
    const struct sim_suite *next; /* another scenario */
};

extern const struct sim_suite sim_suite;

/* A mistake that has to be found. */
struct sim_planted {
    const char *expects; /* names of invariants, one of which it breaks; "": there is no mistake */
    uint64_t within;     /* how many seeds are searched */
    uint64_t hint;       /* the one among them that is tried first; 0: none */
    uint32_t servers;
    const char *scenario;       /* NULL: the first one */
    bool looks_at_consequences; /* see struct sim_world */
};

/* The command. Returns its exit status. */
int sim_run(const struct sim_suite *suite, const struct sim_planted *planted, int argc,
            char **argv);

#endif

/* Every order of the requests, events and faults that a plan allows. Time stands still: safety must
 * not depend on it, so a campaign may begin at any moment. */
#ifndef TESTS_PAXOS_EXPLORE_H
#define TESTS_PAXOS_EXPLORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* How often each may happen in one history. */
enum budget {
    CAMPAIGNS,
    APPENDS,
    TRIMS,
    CONFIRMS,
    RESIGNS,
    RESTARTS,
    ERRORS, /* failed, torn and late requests */
    DAMAGES,
    STALE_READS,
    SLOW_READS, /* others may act between such a read and its completion */
    BUDGETS,
};

struct explore_plan {
    const char *name;
    bool is_long; /* left to make check-paxos */
    /* With more than one disk the steps are larger: a round is one step, and followers rest. The
     * orders within rounds are left to the plans with one disk. */
    uint32_t controllers, disks;
    uint8_t budgets[BUDGETS];
};

struct explore_result {
    uint64_t states, committed_index;
    const char *broken;
};

extern const struct explore_plan explore_plans[];
extern const size_t explore_plan_count;

/* is_verbose: print the steps that lead to a broken invariant. */
struct explore_result explore(const struct explore_plan *plan, bool is_verbose);

#endif

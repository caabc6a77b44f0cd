/* One history in virtual time, the same for a seed on every machine: 2 or 3 controllers on 1 or 3
 * disks, a phase with faults, then one without. */
#ifndef TESTS_PAXOS_SIMULATE_H
#define TESTS_PAXOS_SIMULATE_H

#include <stdint.h>

struct simulate_totals {
    uint64_t steps, commits, elections, restarts, errors, damages, stale_reads, rollbacks, settled;
};

/* The invariant that was broken; NULL: none. Adds to the totals. */
const char *simulate(uint64_t seed, struct simulate_totals *totals);

#endif

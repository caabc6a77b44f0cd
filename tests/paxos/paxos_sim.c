/* paxos_sim [SEEDS [FIRST]]: simulated histories; see simulate.h. */
#include "tests/paxos/simulate.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    const char *divisor = getenv("SEEDS_DIVISOR");
    uint64_t seeds = argc > 1 ? strtoull(argv[1], NULL, 10) : divisor != NULL ? 400 : 4000;
    uint64_t first = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    struct simulate_totals t = {0};
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        const char *broken = simulate(seed, &t);
        if (broken != NULL) {
            printf("%s is broken; repeat it with: paxos_sim 1 %" PRIu64 "\n", broken, seed);
            return 1;
        }
    }
    printf("%" PRIu64 " histories, %" PRIu64 " settled: %" PRIu64 " steps, %" PRIu64
           " commits, %" PRIu64 " campaigns, %" PRIu64 " restarts, %" PRIu64 " errors, %" PRIu64
           " damages, %" PRIu64 " stale reads, %" PRIu64 " rollbacks\n",
           seeds, t.settled, t.steps, t.commits, t.elections, t.restarts, t.errors, t.damages,
           t.stale_reads, t.rollbacks);
    bool is_idle = t.commits < seeds || t.restarts == 0 || t.errors == 0 || t.damages == 0 ||
                   t.stale_reads == 0 || t.rollbacks == 0;
    return seeds >= 400 && is_idle;
}

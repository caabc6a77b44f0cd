/* Do the simulator and the explorer find mistakes in the core? Each has to break one of the
 * invariants named here: in the explorer if a plan is named, and else in the simulator. */
#include "tests/paxos/explore.h"
#include "tests/paxos/planted.h"
#include "tests/paxos/simulate.h"

#include <stdio.h>
#include <string.h>

enum { SEEDS_MAX = 20000 };

enum mistake planted;

#define MISTAKE(name) name, #name
static const struct {
    enum mistake mistake;
    const char *name, *breaks, *plan;
} cases[] = {
    {MISTAKE(IGNORES_HIGHER_BALLOT), "COMPLETE AGREED CONFIRMED", NULL},
    {MISTAKE(MINORITY_COMMITS), "DURABLE", NULL},
    {MISTAKE(MINORITY_PROMISES), "COMPLETE CONFIRMED ELECTION", NULL},
    {MISTAKE(ADOPTS_OLDER_IMAGE), "COMPLETE", NULL},
    {MISTAKE(ADOPTS_PART), "COMPLETE AGREED", "takeover"},
    {MISTAKE(CAMPAIGNS_BLIND), "ELECTION", NULL},
    {MISTAKE(LONGEST_IMAGE_WINS), "COMPLETE", NULL},
    {MISTAKE(BALLOT_CHOOSES_COPY), "DURABLE", "late write"},
    {MISTAKE(ONE_COPY_COUNTS), "DURABLE", "takeover"},
    {MISTAKE(OVERWRITES_AREA), "DURABLE", "takeover"},
    {MISTAKE(REUSES_AREA_EARLY), "DURABLE", NULL},
    {MISTAKE(PUBLISHES_EARLY), "DURABLE", NULL},
    {MISTAKE(RETRIES_IN_OTHER_COPY), "DURABLE LIVE", NULL},
    {MISTAKE(TRUSTS_STALE_READ), "CONFIRMED COMPLETE DURABLE ELECTION", NULL},
    {MISTAKE(TRUSTS_FIRST_READ), "DURABLE COMPLETE ELECTION", "bad reads"},
    {MISTAKE(IGNORES_ROLLBACK), "COMPLETE ELECTION", NULL},
    {MISTAKE(CONFIRMS_ON_ARRIVAL), "CONFIRMED", "freshness"},
    {MISTAKE(NEVER_SCRUBS), "LIVE", NULL},
    {MISTAKE(TRUSTS_DEAD_LEADER), "LIVE", NULL},
};

static const char *explore_named(const char *name)
{
    for (size_t i = 0; i < explore_plan_count; i++)
        if (strcmp(explore_plans[i].name, name) == 0)
            return explore(&explore_plans[i], false).broken;
    return NULL;
}

static const char *simulate_until(const char *expected)
{
    struct simulate_totals totals = {0};
    for (uint64_t seed = 1; seed <= SEEDS_MAX; seed++) {
        const char *broken = simulate(seed, &totals);
        if (broken != NULL && strstr(expected, broken) != NULL)
            return broken;
    }
    return NULL;
}

int main(void)
{
    int missed = 0;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        planted = cases[i].mistake;
        const char *broken =
            cases[i].plan != NULL ? explore_named(cases[i].plan) : simulate_until(cases[i].breaks);
        bool is_found = broken != NULL && strstr(cases[i].breaks, broken) != NULL;
        printf("%s: %s\n", cases[i].name, is_found ? broken : "NOT FOUND");
        missed += !is_found;
    }
    return missed != 0;
}

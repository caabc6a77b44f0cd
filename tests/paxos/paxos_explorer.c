/* paxos_explorer [--long | PLAN]: the short plans of explore.c, all of them, or one. */
#include "tests/paxos/explore.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
    int explored = 0;
    for (size_t i = 0; i < explore_plan_count; i++) {
        const struct explore_plan *plan = &explore_plans[i];
        if (argc == 1 ? plan->is_long
                      : strcmp(argv[1], "--long") != 0 && strcmp(argv[1], plan->name) != 0)
            continue;
        struct explore_result result = explore(plan, true);
        if (result.broken == NULL && result.committed_index != plan->budgets[APPENDS])
            result.broken = "no history commits all entries";
        printf("%s: %" PRIu64 " states: %s\n", plan->name, result.states,
               result.broken == NULL ? "ok" : result.broken);
        fflush(stdout);
        if (result.broken != NULL)
            return 1;
        explored++;
    }
    return explored == 0;
}

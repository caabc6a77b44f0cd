/* How the services of a state can affect each other: by ties, and by limits that they share. */
#ifndef CTL_FAILURES_COUPLING_H
#define CTL_FAILURES_COUPLING_H

#include "orchestrator/ctl/failures/slice.h"

struct coupling {
    const struct core *core;
    /* By service. A group is held together by `together` and `apart`, a web by all ties; each is a
     * ring of services. */
    int32_t *next_in_group, *next_in_web;
    int32_t *occupancy;     /* by node, as in struct slice */
    bool is_capacity_tight; /* two failures may fill up some node */
    bool is_budget_tight;   /* or use up fences_max or failed_nodes_max */
};

/* False: out of memory. Close it in both cases. */
bool coupling_open(struct coupling *coupling, const struct core *core);
void coupling_close(struct coupling *coupling);

/* The first service of its group. */
int32_t coupling_first(const struct coupling *coupling, int32_t service);

/* Make the slice consist of the group of this service, and of all that it waits for. Returns
 * the size of the group. */
int32_t coupling_select_group(const struct coupling *coupling, int32_t service,
                              struct slice *slice);

/* Make the slice consist of all services that the scenario can move. */
void coupling_select_scenario(const struct coupling *coupling,
                              const struct failure_scenario *scenario, struct slice *slice);

/* Can a failure of this member change what is left of a tight limit for other services? */
bool coupling_competes(const struct coupling *coupling, int32_t member);

#endif

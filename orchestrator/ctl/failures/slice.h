/* A slice is a core with only some services of a whole one, and the nodes that they depend on. A
 * scenario takes microseconds there instead of a pass over thousands of services. */
#ifndef CTL_FAILURES_SLICE_H
#define CTL_FAILURES_SLICE_H

#include "orchestrator/simulation/failure_outcome.h"

struct index_set {  /* of nodes, services or members */
    int32_t *whole; /* by index in the slice */
    int32_t *local; /* by index in the whole; NONE: it is not in the slice */
    int32_t count;
};

struct slice {
    const struct core *whole;
    struct index_set nodes, services, members;
    /* By node of the whole: how many services are active there; NONE: it cannot become full. */
    const int32_t *occupancy;
    struct core *core; /* after slice_build; it may have further services that fill up nodes */
    size_t size, room;
};

/* False: out of memory. Close it in both cases. */
bool slice_open(struct slice *slice, const struct core *whole, const int32_t *occupancy);
void slice_close(struct slice *slice);

void slice_clear(struct slice *slice);

/* Adding twice is fine. A service brings its members and their nodes, a node its parents. The
 * caller adds the services that a service is tied to. */
void slice_add_service(struct slice *slice, int32_t service);
void slice_add_node(struct slice *slice, int32_t node);

/* The nodes on which controllers run. */
void slice_add_controllers(struct slice *slice);

/* Restore the order of the policy, which decides between services that compete. Nodes that stay in
 * the order in which they were added make more slices equal. */
void slice_sort(struct slice *slice, bool with_nodes);

/* Make slice->core. False: out of memory. */
bool slice_build(struct slice *slice);

/* The same scenario with the indexes of the whole, or of the slice. */
struct failure_scenario slice_to_whole(const struct slice *slice, struct failure_scenario scenario);
struct failure_scenario slice_to_local(const struct slice *slice, struct failure_scenario scenario);

/* ---- slice_key.c */

struct slice_key {
    uint64_t high, low;
};

/* Equal for two slices of one whole that differ only in names, texts and times long past. */
struct slice_key slice_key(const struct core *slice);

#endif

/* Every single failure and every pair of failures of a state, without playing each of them:
 *
 * 1. A failure matters to a service only if it hits a node, parent, controller or member of that
 *    service or of one that it is tied to. Each group of services is played on its own slice.
 * 2. Groups whose slices differ only in names are played once.
 * 3. Commands are made to fail only in scenarios that run them.
 * 4. If two failures can exhaust a capacity or a budget of the cluster, services compete. Then the
 *    failures that use such a limit are also played together, on all services that they move.
 * 5. The loss of each site, and of each link between two, is played alone and on all services.
 *
 * tests/unit/test_failure_search.c compares this with playing everything on the whole state. */
#ifndef CTL_FAILURES_ANALYSIS_H
#define CTL_FAILURES_ANALYSIS_H

#include "orchestrator/ctl/failures/coupling.h"
#include "orchestrator/ctl/failures/findings.h"

/* In the order in which they run. */
enum stage {
    STAGE_SINGLES,
    STAGE_SHARED_SINGLES,
    STAGE_SITES,
    STAGE_PAIRS,
    STAGE_SHARED_PAIRS,
    STAGE_COUNT
};

struct progress { /* of a stage: in services, or of the shared ones in combinations of failures */
    uint64_t done, total;
};

struct analysis {
    /* set by the caller */
    const struct core *core;
    bool has_external_quorum;
    int64_t deadline_ms; /* of now_mono_ms */
    /* results */
    struct findings findings;
    struct progress progress[STAGE_COUNT];
    uint64_t played;      /* scenarios */
    uint64_t unending;    /* those of them that reached the step limit */
    struct core *resumed; /* the state without its pause and freezes; NULL: it has none */
};

/* False: out of memory. Close it in both cases. */
bool analysis_run(struct analysis *analysis);
void analysis_close(struct analysis *analysis);

bool analysis_is_complete(const struct analysis *analysis);

/* Play the scenario of a finding again, for the words of its rule. False: out of memory. */
bool analysis_explain(const struct analysis *analysis, const struct finding *finding,
                      char reason[LINE_SIZE]);

#endif

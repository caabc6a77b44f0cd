/* What the analysis found: for each service, result and setting, the scenario with the fewest
 * faults that leads to it. */
#ifndef CTL_FAILURES_FINDINGS_H
#define CTL_FAILURES_FINDINGS_H

#include "orchestrator/simulation/failure_outcome.h"

/* Where a finding can be reproduced, as bits. */
enum { FOUND_SHARED = 1, FOUND_RESUMED = 2 };

struct finding {
    int32_t service;
    enum failure_result result;
    enum failure_setting setting;
    enum rule rule;
    bool is_unavoidable;
    uint8_t origin;
    struct failure_scenario scenario;
    int32_t next; /* of the same service */
};

struct findings {
    struct finding *items;
    int32_t count, room;
    int32_t *first; /* by service */
    bool is_out_of_memory;
};

/* False: out of memory. Close it in both cases. */
bool findings_open(struct findings *findings, uint32_t services);
void findings_close(struct findings *findings);
void findings_clear(struct findings *findings);

/* Keep it, unless the same is known with as few faults. */
void findings_add(struct findings *findings, struct finding finding);

/* The same for an outcome, if that is a finding at all. */
void findings_add_outcome(struct findings *findings, int32_t service,
                          const struct failure_outcome *outcome,
                          const struct failure_scenario *scenario, uint8_t origin);

/* The finding of this service that is of the same kind as `like`; NULL. */
const struct finding *findings_find(const struct findings *findings, int32_t service,
                                    const struct finding *like);

/* The failures of sites and links are reported apart from those of single machines. */
bool finding_is_of_sites(const struct finding *finding);

/* Ranks scenarios: one failure, one with failing commands, two failures, and so on. */
uint32_t finding_faults(const struct finding *finding);
bool finding_has_failing_commands(const struct finding *finding);

#endif

/* Does a node, member or service serve its clients? Rules, availability, problems and reports all
 * ask here. Whether a person has to look is another question, which the state of a check answers:
 * a certificate that expires tomorrow is critical, and its server serves. */
#ifndef CORE_VERDICTS_HEALTH_H
#define CORE_VERDICTS_HEALTH_H

#include "orchestrator/core/core.h"

enum serving { SERVING_YES, SERVING_PARTLY, SERVING_UNMEASURED, SERVING_NO }; /* from the best */

struct health {
    enum serving serving;
    uint8_t failing_percent; /* of SERVING_PARTLY */
    int32_t check;           /* It is the evidence; NONE if all is well, or if no check says so. */
};

struct health health_of_check(const struct core *core, int32_t check);
struct health health_of_node(const struct core *core, int32_t node);
struct health health_of_member(const struct core *core, int32_t member);
struct health health_of_service(const struct core *core, int32_t service);

static inline bool health_serves(struct health health)
{
    return health.serving == SERVING_YES || health.serving == SERVING_PARTLY;
}

#endif

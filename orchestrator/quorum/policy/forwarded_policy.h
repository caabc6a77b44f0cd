/* The leader refuses a policy that could not be adopted before it gets into the log. */
#ifndef QUORUM_POLICY_FORWARDED_POLICY_H
#define QUORUM_POLICY_FORWARDED_POLICY_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

struct quorum;

/* May this fact, which another controller has forwarded, be proposed? If not, that one is told why.
 */
bool forwarded_policy_is_good(struct quorum *quorum, uint32_t from, const Ephor__Fact *fact);

#endif

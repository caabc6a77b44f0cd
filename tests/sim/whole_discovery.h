/* The scenario "discovery": the last node comes from a source that lies during random faults. */
#ifndef TESTS_SIM_WHOLE_DISCOVERY_H
#define TESTS_SIM_WHOLE_DISCOVERY_H

#include "tests/sim/whole.h"

void whole_discovery_choose(struct whole *whole);

/* Turns the last node, member and check of the policy into the patterns of a source. */
void whole_discovery_fill_policy(struct whole *whole, Ephor__Policy *policy);

/* The source tells the truth until the cluster has the node. */
void whole_discovery_settle(struct whole *whole);
void whole_discovery_lie(struct whole *whole, int64_t seconds, bool has_faults);

/* Only the opinions about configured checks outlast several changes of the nodes. */
void whole_discovery_keep_configured(Ephor__Opinions *opinions);

#endif

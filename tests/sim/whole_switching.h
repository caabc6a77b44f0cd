/* The scenario "switching", and the programs with which nodes say what already runs. */
#ifndef TESTS_SIM_WHOLE_SWITCHING_H
#define TESTS_SIM_WHOLE_SWITCHING_H

#include "tests/sim/whole_model.h"

void whole_switching_choose(struct whole *whole);
bool whole_switching_run(struct whole *whole); /* Returns whether random faults follow. */
void whole_switching_boot(struct whole_node *node);

/* Only services whose members are probed need the readiness program. */
bool whole_needs_readiness(const struct whole *whole);

void whole_ready_line(struct whole_node *node, struct channel *channel,
                      struct whole_inquiry *inquiry, const char *line);
void whole_monitor_line(struct whole_node *node, struct channel *channel,
                        struct whole_inquiry *inquiry, const char *line);

#endif

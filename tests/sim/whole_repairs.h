/* What a keeper may repair without a leader, judged by the world and by its stored file. */
#ifndef TESTS_SIM_WHOLE_REPAIRS_H
#define TESTS_SIM_WHOLE_REPAIRS_H

#include "tests/sim/whole_pair.h"

/* A controller that is no fresh leader composes a line that acquires or restarts. */
void whole_repairs_check_hold(struct whole_controller *c, const struct whole_node *node,
                              uint64_t epoch, const char *line);
void whole_repairs_check_restart(struct whole_controller *c, const struct whole_node *node,
                                 int32_t service);

void whole_repairs_run(const struct stage *s); /* a kind of the scenario "pair" */

#endif

#ifndef SIMULATION_SIMULATION_POSITIONS_H
#define SIMULATION_SIMULATION_POSITIONS_H

#include "orchestrator/core/core.h"

/* Does the position command of this member work in the simulated future? */
typedef bool simulation_answers_fn(const void *data, int32_t member);

/* Answers the order POSITIONS in the copy of a forecast that began at start_ms. The next step
 * compares them. */
void simulation_positions(struct core *core, int32_t service, int64_t start_ms,
                          simulation_answers_fn *answers, const void *data);

/* The next regular reading finds no position on this node. */
void simulation_positions_lose_node(struct core *core, int32_t node);

#endif

/* Where a state's block takes memory: for whoever gives it that. */
#ifndef CORE_BLOCK_H
#define CORE_BLOCK_H

#include "orchestrator/core/core.h"

typedef void core_part_fn(void *data, size_t at, size_t size);

/* The parts of the block that may be anything but zero, from its beginning to its end. */
void core_in_use(const struct core *core, core_part_fn *use, void *data);

#endif

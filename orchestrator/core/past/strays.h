#ifndef CORE_PAST_STRAYS_H
#define CORE_PAST_STRAYS_H

#include "orchestrator/core/core.h"

/* Works like instances_prepare_stop, and postpones the stop while the node is busy. */
void strays_prepare_stop(struct core *core, int32_t member);

#endif

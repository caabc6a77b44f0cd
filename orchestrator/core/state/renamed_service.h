/* A service under another name is a new one. It keeps the addresses and the place of the old one
 * all the same, so that clients notice nothing. */
#ifndef CORE_STATE_RENAMED_SERVICE_H
#define CORE_STATE_RENAMED_SERVICE_H

#include "orchestrator/core/core.h"

/* Does the new service `i` replace `o`, which is gone, in the same way and on the same nodes? */
bool renamed_service_is(const struct core *fresh, int32_t i, const struct core *old, int32_t o);

/* If it does, this makes it active where the old one was. */
void renamed_service_place(struct core *fresh, int32_t i, const struct core *old, int32_t o);

#endif

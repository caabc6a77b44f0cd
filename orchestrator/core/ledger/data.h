/* Has a service data that a wrong start or move could harm? */
#ifndef CORE_LEDGER_DATA_H
#define CORE_LEDGER_DATA_H

#include "orchestrator/core/core.h"

struct service_data {
    bool has_primary; /* Its members have roles, so each move changes who takes writes. */
    bool is_single;   /* It has a primary, or is to run on one node only. */
    bool is_guarded;  /* Ephor manages it, and needs a confirmed stop or positions to move it. */
};

struct service_data service_data(const struct core *core, int32_t service);

#endif

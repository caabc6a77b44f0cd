/* One pending step, as core_orders lists it. */
#ifndef CORE_RECOVERY_ORDER_H
#define CORE_RECOVERY_ORDER_H

#include "orchestrator/core/words.h"

#include <stdbool.h>
#include <stdint.h>

struct order {
    enum order_kind kind;
    uint64_t id;
    int32_t node;
    int32_t service;     /* NONE for a retired VIP, and of FENCE */
    int32_t vip;         /* HOLD, RELEASE */
    bool acquire;        /* HOLD: the grant is not confirmed yet */
    bool is_missed;      /* HOLD: a controller on its link does not see it there */
    bool is_strict;      /* RELEASE: the node has to confirm it, time alone does not end it */
    bool serves;         /* RELEASE: clients are still served on that node */
    bool is_superseded;  /* REJOIN: it must not begin any more */
    uint8_t task;        /* CUTOVER: enum cutover_task */
    uint16_t spares_s;   /* RESTART: it is declined while a start of up to this age goes on */
    int32_t heir;        /* RELEASE: the node that gets it then and can guard it; NONE: not known */
    int64_t deadline_ms; /* core time; of all but HOLD and RELEASE */
};

#endif

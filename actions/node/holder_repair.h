/* Restoring what other programs have removed. */
#ifndef NODE_HOLDER_REPAIR_H
#define NODE_HOLDER_REPAIR_H

#include "actions/node/holder_await.h"

/* Does a lease that this session has set still last, as the newest line wants it? */
bool holder_lease_lasts(const struct holder *holder, const struct lease *lease);
bool holder_may_restore_address(const struct holder *holder, const struct lease *lease);

/* Replaces the tables by empty ones, and sets lease.lacks_guard. */
enum holder_need holder_reset_guard(struct holder *holder, holder_stage *then);
void holder_report_restored(struct holder *holder);

int64_t holder_next_repair_ms(const struct holder *holder);

#endif

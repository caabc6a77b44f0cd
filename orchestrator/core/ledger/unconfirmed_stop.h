/* A service may go on without the word of the node that it leaves: its operator says that it does
 * not run there any more, the policy does not ask, or the node was switched off. It may run there
 * all the same when that node is back, since an order has waited there or the service starts at
 * boot. So it is stopped there, and before it is started anywhere else. */
#ifndef CORE_LEDGER_UNCONFIRMED_STOP_H
#define CORE_LEDGER_UNCONFIRMED_STOP_H

#include "orchestrator/core/rules/rule_trace.h"

/* Each try can interrupt a service that half stops, so the delay before the next one grows with
 * the failures of this member, from first_ms. */
void unconfirmed_stop_count_failure(struct core *core, struct member *m);
void unconfirmed_stop_forget_failures(struct core *core, struct member *m);
int64_t unconfirmed_stop_delay_ms(const struct core *core, const struct member *m,
                                  int64_t first_ms);

/* The service left this member without its node's word. */
void unconfirmed_stop_note(struct core *core, int32_t member);

/* Call this for an idle member. If only time keeps its stop from being due, *wake_ms tells when. */
void unconfirmed_stop_review(struct core *core, int32_t member, int64_t *wake_ms);
bool unconfirmed_stop_is_due(const struct core *core, int32_t member);
void unconfirmed_stop_begin(struct core *core, int32_t member, struct effects *effects);

/* Of a member that is being stopped: end that when its time is over or its node is gone. */
bool unconfirmed_stop_advance(struct core *core, int32_t member, struct effects *effects);

/* Records the outcome of the open stop of this member. Returns false if that proves nothing,
 * because a stop with the other definition follows. */
bool unconfirmed_stop_outcome(struct core *core, int32_t member, const struct fact *f,
                              struct effects *effects);

/* Is one of its members being stopped, or about to be? */
bool unconfirmed_stop_comes_first(const struct core *core, const struct service *s);

/* The service is to run there now. */
void unconfirmed_stop_forget(struct core *core, int32_t member);

#endif

/* Keeps addresses without a leader, by the promises of other nodes. */
#ifndef NODE_HOLDER_PROMISES_H
#define NODE_HOLDER_PROMISES_H

#include "actions/node/holder_await.h"

int64_t holder_next_promise_ms(const struct holder *holder, bool has_channel);
enum holder_need holder_wake_promises(struct holder *holder);

#endif

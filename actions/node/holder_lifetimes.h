/* The lifetimes of addresses, which are the second layer behind the guard. */
#ifndef NODE_HOLDER_LIFETIMES_H
#define NODE_HOLDER_LIFETIMES_H

#include "actions/node/holder_await.h"

/* Sets life_s and owned_ms of a guarded lease. */
void holder_choose_lifetimes(const struct holder *holder, struct lease *lease, int64_t extra_ms);
int64_t holder_extra_life_ms(const struct holder *holder);
enum holder_need holder_renew_lifetimes(struct holder *holder);
int64_t holder_next_cleanup_ms(const struct holder *holder);
enum holder_need holder_clean_up(struct holder *holder);

#endif

/* The leader records long waits for passive results: see machine/passive_waits.h. */
#ifndef STATUS_PASSIVE_WAITS_H
#define STATUS_PASSIVE_WAITS_H

#include "orchestrator/status/view/feed.h"

struct wait_watch {        /* all zero: never used */
    Ephor__Check **checks; /* the passive ones */
    size_t count;
    uint64_t policy_index;
};

void wait_watch_close(struct wait_watch *watch);

/* Returns the date that the log should have for a check, or 0. `received_ms` is that of the latest
 * result on this controller, and `logged_ms` the one in the log; each may be 0. */
int64_t wait_to_record_ms(int64_t received_ms, int64_t logged_ms, uint32_t fresh_ms,
                          int64_t now_wall_ms);

/* Returns an entry with changes, which the caller frees, or NULL. The next call has further ones.
 */
Ephor__Notification *wait_watch_changes(struct wait_watch *watch, const struct feed *feed,
                                        int64_t now_wall_ms);

#endif

/* Notifications that a service has moved. They obey a receiver's `select`, `hours` and
 * `group_wait`, and a downtime of the service; `severity` and `after` are for problems. */
#ifndef STATUS_NOTIFY_MOVES_H
#define STATUS_NOTIFY_MOVES_H

#include "orchestrator/status/notify/notify_rules.h"
#include "orchestrator/status/view/view.h"

/* The moves of which this receiver has to be notified now: sets the counts of the notice and writes
 * its items. Returns the index of the newest; 0: none, and *next_wall_ms is when to ask again
 * (INT64_MAX: not by time alone). */
uint64_t notify_moves_next(const struct view *view, const Ephor__Receiver *receiver,
                           struct notify_time now, struct notice *notice,
                           struct notice_item items[NOTICE_ITEMS_MAX], int64_t *next_wall_ms);

#endif

/* The notification that there is no leader. No log can record who has sent it, so the controllers
 * that still reach each other take turns by their ids. */
#ifndef STATUS_NOTIFY_CUT_OFF_NOTICE_H
#define STATUS_NOTIFY_CUT_OFF_NOTICE_H

#include "orchestrator/status/notify/delivery.h"
#include "orchestrator/status/view/view.h"

/* Is it this controller's turn? It has had no leader since `lost_ms`. The caller keeps *behind_ms,
 * the last time at which another controller was ahead of it. */
bool cut_off_is_due(const struct feed *feed, int64_t lost_ms, int64_t now_ms, int64_t *behind_ms);

/* Do only beacons claim that the other controller leads? Any machine on the link can send those, so
 * they change the text of the notification, but never suppress it. */
bool cut_off_hears_only_beacons(const struct feed *feed);

/* Writes text and advice. */
void cut_off_describe(const struct view *view, struct notice_item *item);

/* Returns a bit for each service of this receiver that is down outside of a downtime. Beyond 64,
 * services share bits. */
uint64_t cut_off_find_down(const struct view *view, const Ephor__Receiver *receiver);

/* A pager has one incident for the loss of the quorum, and one for the latest further failure. */
enum { CUT_OFF_INCIDENTS_MAX = 2 };

/* A file in `dir` marks each receiver that awaits the recovery, because the repair often includes a
 * restart of the sender. Its size is the number of further incidents. With "" as `dir`, nothing is
 * stored. */
uint32_t cut_off_count_marked(const char *dir, const char *receiver);
void cut_off_mark(const char *dir, const char *receiver, uint32_t incidents);

#endif

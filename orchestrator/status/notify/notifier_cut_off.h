/* Sends the notifications of cut_off_notice.h and their recoveries, none of which is in the log. */
#ifndef STATUS_NOTIFY_NOTIFIER_CUT_OFF_H
#define STATUS_NOTIFY_NOTIFIER_CUT_OFF_H

#include "orchestrator/status/notify/notifier_state.h"

/* Reports that this controller has no leader, or has one again. The time is monotonic. */
void notifier_watch_quorum(struct notifier *n, int64_t now_ms);

/* A controller that dies cannot close its incidents, and no other one knows whether it had any. So
 * the leader closes all that a removed or long absent one may have opened. It does so only at
 * pagers, which ignore the recovery of an incident that is not open. */
void notifier_close_orphans(struct notifier *n);

/* The courier's message has arrived, which may have been one of these. */
void notifier_note_cut_off(struct notifier *n, struct courier *courier);

#endif

/* A result from during a downtime says nothing about the time after it. So the check runs again
 * before its problem is notified. */
#ifndef STATUS_NOTIFY_NOTIFY_RECHECK_H
#define STATUS_NOTIFY_NOTIFY_RECHECK_H

#include "orchestrator/status/notify/notify_problems.h"

/* Returns the check that has to confirm a problem after its downtime or maintenance, or NONE. */
int32_t notify_check_to_repeat(const struct view *view, const struct notify_problem *problem);

/* Sets is_unconfirmed. The problems need their causes and recheck_wall_ms. */
void notify_mark_unconfirmed(struct notify_problems *problems, const struct view *view);

#endif

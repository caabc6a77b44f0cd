/* The records that the log needs in order to agree with a look at all problems. */
#ifndef STATUS_NOTIFY_CHANGES_H
#define STATUS_NOTIFY_CHANGES_H

#include "orchestrator/status/notify/notify_problems.h"

/* Returns the next entry, which the caller frees, or NULL if the log has all records from the place
 * `next` on. That begins at 0. */
Ephor__Notification *notify_changes_next(const struct view *view,
                                         const struct notify_problems *problems, uint32_t *next);

#endif

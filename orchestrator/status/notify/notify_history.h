/* What has happened before a message: which service failed first, and what Ephor did about it. */
#ifndef STATUS_NOTIFY_NOTIFY_HISTORY_H
#define STATUS_NOTIFY_NOTIFY_HISTORY_H

#include "orchestrator/status/view/findings.h"

/* Writes "restarted web on n1 3 times; moved web from n1 to n2", or "". For a node without a
 * service, these are the moves away from it. */
void notify_history_actions(const struct view *view, int32_t service, int32_t node,
                            int64_t since_wall_ms, char text[LINE_SIZE]);

/* Writes "db failed first of 3 services" if others went down together with the service of this
 * finding, and no declared cause explains that, and returns the first one. Otherwise it
 * returns NONE. */
int32_t notify_history_first(const struct view *view, const struct finding *finding,
                             char text[TEXT_SIZE]);

#endif

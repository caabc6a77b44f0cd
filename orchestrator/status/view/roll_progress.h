/* How far the newest roll is, for the API and the page. */
#ifndef STATUS_VIEW_ROLL_PROGRESS_H
#define STATUS_VIEW_ROLL_PROGRESS_H

#include "orchestrator/status/view/feed.h"

/* The state now, by this machine's clock. Needs a policy. */
struct roll_view roll_progress_view(const struct feed *feed, int64_t now_wall_ms);

/* Why no further node begins; "": nothing holds one back. */
const char *roll_progress_wait(const struct roll_view *view, char text[LINE_SIZE]);

/* The node's problem, or what it waits for. */
const char *roll_progress_detail(const struct roll_view *view, Ephor__RollNode *node,
                                 char text[LINE_SIZE]);

#endif

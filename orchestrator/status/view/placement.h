/* Where a check runs, and why. */
#ifndef STATUS_VIEW_PLACEMENT_H
#define STATUS_VIEW_PLACEMENT_H

#include "orchestrator/status/view/view.h"

enum { RUNNERS_MAX = 2 * CONTROLLERS_MAX };

struct check_placement {
    const char *names[RUNNERS_MAX]; /* controllers, then the observers that have it as a share */
    uint32_t count;
    const char *mode; /* "once", "several", "escalated", "all", "fixed" */
    const char *reason;
};

/* False: there is only one machine. */
bool view_placement(const struct view *view, int32_t check, struct check_placement *to);

/* The machine that a relayed result came from; NULL: it ran on this controller. */
const char *view_result_origin(const struct view *view, const struct observed *result);

#endif

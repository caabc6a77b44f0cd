/* Whether services still work while no controller leads. Verdicts are frozen then, and an address
 * may have stayed or expired, so this controller judges by its own check results. */
#ifndef STATUS_VIEW_LEADERLESS_H
#define STATUS_VIEW_LEADERLESS_H

#include "orchestrator/status/view/view.h"

enum sighting { /* from the best to the worst */
                SIGHTING_WORKS,
                SIGHTING_UNKNOWN,
                SIGHTING_EXPIRED, /* Nothing observes the address here, and nothing can have renewed
                                     it. */
                SIGHTING_DOWN,
};

struct leaderless_counts {
    uint32_t working, unknown, down; /* services */
};

/* These apply only while view->loss.is_lost, except for SIGHTING_DOWN of an address. */
enum sighting leaderless_vip(const struct view *view, const struct vip *vip);
struct leaderless_counts leaderless_count(const struct view *view);

/* A service that works is a WARNING, because it would not be repaired. */
enum state leaderless_state(const struct view *view, int32_t service);
void leaderless_describe(const struct view *view, int32_t service, char text[LINE_SIZE]);

#endif

/* The last failed action of each service, member and address, from the journal: it still explains a
 * problem when its line is no longer among the newest. */
#ifndef STATUS_VIEW_FAILED_ACTIONS_H
#define STATUS_VIEW_FAILED_ACTIONS_H

#include "orchestrator/status/view/lines.h"

enum { FAILED_ACTIONS_MAX = 1024 }; /* the oldest one is forgotten first */

struct failed_actions { /* all zero: none */
    struct failed_action {
        char object[ID_SIZE];
        char text[LINE_SIZE]; /* "restart: failed: exit 1: nginx: configuration test failed" */
        int64_t wall_ms;
    } *list; /* oldest first */
    uint32_t count;
};

void failed_actions_close(struct failed_actions *actions);

/* Any line of the journal, in their order. */
void failed_actions_note(struct failed_actions *actions, const struct line *line);

/* NULL: none failed at that time or later. */
const struct failed_action *failed_actions_find(const struct failed_actions *actions,
                                                const char *object, int64_t since_wall_ms);

#endif

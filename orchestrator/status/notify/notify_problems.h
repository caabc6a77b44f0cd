/* What is wrong, an entry for each object, as notify_rules.h takes it: out of the same list of
 * problems that people see, with the objects that are well again and of which somebody was told.
 * What only this controller can know of itself is left out, since the next leader could not say
 * that it is over. */
#ifndef STATUS_NOTIFY_PROBLEMS_H
#define STATUS_NOTIFY_PROBLEMS_H

#include "orchestrator/status/notify/notify_rules.h"
#include "orchestrator/status/view/view.h"

enum { NOTIFY_PROBLEMS_MAX = 4096 };
#define NOTIFY_NO_SOURCE UINT32_MAX /* it has no problem of its own in the view */

struct notify_problems {
    struct notify_problem *list; /* by object; source is the place in the view's problems */
    uint32_t count;
};

/* The view has to have been made with room for NOTIFY_PROBLEMS_MAX, and gets problems of
 * certificates. before: the last look, for what the state does not date; may be empty. False: out
 * of memory. */
bool notify_problems_init(struct notify_problems *problems, struct view *view,
                          const struct notify_problems *before);
void notify_problems_close(struct notify_problems *problems);

/* Does the problem with this key still last? */
bool notify_problems_include(const struct notify_problems *problems, const char *key);

/* By the time zone of this machine. */
struct notify_time notify_local_time(int64_t wall_ms);

enum { NOTIFY_CHAIN_MAX = 8 };

/* One problem of a view alone, as chain[0], followed by its causes. */
void notify_problem_of(const struct view *view, uint32_t i,
                       struct notify_problem chain[NOTIFY_CHAIN_MAX]);

/* The check that reports the problem of an object; NONE. */
int32_t notify_check_of(const struct core *core, const struct object *object);

#endif

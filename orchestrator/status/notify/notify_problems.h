/* What is wrong, an entry for each object, as notify_rules.h takes it: out of the same list of
 * problems that people see, with the objects that are well again and of which somebody was told.
 * What only this controller can know of itself is left out, since the next leader could not say
 * that it is over. */
#ifndef STATUS_NOTIFY_PROBLEMS_H
#define STATUS_NOTIFY_PROBLEMS_H

#include "orchestrator/status/notify/notify_rules.h"
#include "orchestrator/status/view/findings.h"

#define NOTIFY_NO_SOURCE UINT32_MAX /* it has no problem of its own in the view */

struct notify_problems {
    struct notify_problem *list; /* by object; source is the place in the view's order */
    uint32_t count;
    struct problem certificate; /* of this controller; its source follows those of the view */
};

/* Takes all findings of the view, however few of them it has described. Their courses continue
 * those of `before`, the last look, which may be empty, or else those in the log. False: out of
 * memory. */
bool notify_problems_init(struct notify_problems *problems, const struct view *view,
                          const struct notify_problems *before);
void notify_problems_close(struct notify_problems *problems);

/* Both return NULL if there is none. */
const struct notify_problem *notify_problems_find(const struct notify_problems *problems,
                                                  const char *key);

static inline const struct finding *notify_finding_of(const struct view *view,
                                                      const struct notify_problem *problem)
{
    return problem->source < view->problem_total ? &view->findings[view->order[problem->source]]
                                                 : NULL;
}

/* Does the problem with this key still last? */
bool notify_problems_include(const struct notify_problems *problems, const char *key);

/* By the time zone of this machine. */
struct notify_time notify_local_time(int64_t wall_ms);

enum { NOTIFY_CHAIN_MAX = 8 };

/* One problem of a view alone, as chain[0], followed by its causes. */
void notify_problem_of(const struct view *view, const struct finding *f,
                       struct notify_problem chain[NOTIFY_CHAIN_MAX]);

/* The check that reports the problem of an object; NONE. */
int32_t notify_check_of(const struct core *core, const struct object *object);

#endif

/* The course of a problem is the part of its record (machine/problem_records.h) that time makes.
 * One function continues it from what a view shows now, so the beginning, the dates and the gravity
 * of a problem do not depend on which controller leads, or for how long it has run. */
#ifndef STATUS_PROBLEMS_COURSE_H
#define STATUS_PROBLEMS_COURSE_H

#include "orchestrator/machine/problem_records.h"
#include "orchestrator/status/view/findings.h"

/* What fails now and then is partly down, until one failure has lasted so long. */
enum { INTERMITTENT_MS = 30000 };

/* Returns the core time since which it serves no client, or NEVER_MS. */
int64_t service_down_ms(const struct core *core, int32_t service);

bool finding_flaps(const struct view *view, const struct finding *f);
enum problem_impact finding_impact(const struct view *view, const struct finding *f);
const char *problem_impact_name(enum problem_impact impact);

/* Returns the core time at which it reached its present gravity, or 0 if that is not dated. */
int64_t finding_grave_ms(const struct view *view, const struct finding *f);

/* Both return a course that has no past. */
Ephor__ProblemCourse course_of_state(enum state state);
Ephor__ProblemCourse course_of_finding(const struct view *view, const struct finding *f);

/* Returns what the log knows of a key. Its state is OK if no such problem is open. */
Ephor__ProblemCourse course_recall(const struct view *view, const char *key);

/* Adds the past to a course that has none. */
void course_continue(Ephor__ProblemCourse *next, const Ephor__ProblemCourse *last,
                     const struct view *view);

/* After a restart, results return one by one over some seconds, and a view of that time is no
 * step in the course of any problem. A new leader waits while this is true, up to RESULTS_WAIT_MS.
 */
enum { RESULTS_WAIT_MS = 20000 };
bool courses_await_results(const struct machine *machine);

#endif

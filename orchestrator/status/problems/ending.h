/* Why does a view no longer show a problem that is open? */
#ifndef STATUS_PROBLEMS_ENDING_H
#define STATUS_PROBLEMS_ENDING_H

#include "orchestrator/status/problems/course.h"

/* Returns a course without a past: one that has ended, with the reason, or one that is subsumed
 * because its object is unwell under another key. `about` is set to that object, if it exists. */
Ephor__ProblemCourse course_of_absence(const struct view *view, const char *key,
                                       const Ephor__ProblemCourse *last, struct object *about);

#endif

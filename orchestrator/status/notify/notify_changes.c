#include "orchestrator/status/notify/notify_changes.h"

#include "orchestrator/proto/message_copy.h"

enum { CHANGES_MAX = 256 }; /* of one entry */

static char *borrow(const char *text)
{
    return (char *)(uintptr_t)text;
}

/* A problem keeps its last cause, which its recovery names. Returns whether the log needs this. */
static bool fill_record(const struct problem_records *records, const struct notify_problem *problem,
                        Ephor__ProblemRecord *record)
{
    const Ephor__ProblemRecord *stored = problem_records_find(records, problem->object);
    ephor__problem_record__init(record);
    record->key = borrow(problem->object);
    record->course = (Ephor__ProblemCourse *)(uintptr_t)&problem->course;
    if (stored != NULL && stored->course->since_wall_ms == problem->course.since_wall_ms) {
        record->cause = stored->cause;
        record->successor = stored->successor;
    }
    if (problem->cause != NULL)
        record->cause = borrow(notify_root(problem)->object);
    return stored == NULL ? records->count < PROBLEM_RECORDS_MAX : !message_equals(stored, record);
}

Ephor__Notification *notify_changes_next(const struct view *view,
                                         const struct notify_problems *problems, uint32_t *next)
{
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    Ephor__ProblemRecord list[CHANGES_MAX], *pointers[CHANGES_MAX];
    m.problems = pointers;
    while (view->core->rules >= RULES_PROBLEMS && *next < problems->count &&
           m.n_problems < CHANGES_MAX) {
        Ephor__ProblemRecord *record = pointers[m.n_problems] = &list[m.n_problems];
        m.n_problems +=
            fill_record(&view->feed->machine.problems, &problems->list[(*next)++], record);
    }
    return m.n_problems == 0 ? NULL : message_copy(&m);
}

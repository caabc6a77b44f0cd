#include "orchestrator/status/notify/notify_changes.h"

#include "orchestrator/proto/message_copy.h"

enum { CHANGES_MAX = 256 }; /* of one entry */

static char *borrow(const char *text)
{
    return (char *)(uintptr_t)text;
}

static void name_parts(const struct view *view, const struct notify_problem *problem,
                       const struct finding *f, Ephor__ProblemRecord *record)
{
    const struct core *core = view->core;
    int32_t check = f->kind == FINDING_NODE ? finding_silent_check(view, f) : f->check;
    record->service =
        borrow(problem->service == NONE ? "" : service_name(core_service(core, problem->service)));
    record->node = borrow(problem->node == NONE ? "" : core_node(core, problem->node)->name);
    record->check = borrow(check == NONE ? "" : core_check_id(core, core_check(core, check)));
}

/* A problem keeps its last cause and names, which its end needs. Returns whether the log lacks
 * this. */
static bool fill_record(const struct view *view, const struct notify_problem *problem,
                        Ephor__ProblemRecord *record)
{
    const struct problem_records *records = &view->feed->machine.problems;
    const struct finding *f = notify_finding_of(view, problem);
    const Ephor__ProblemRecord *stored = problem_records_find(records, problem->object);
    ephor__problem_record__init(record);
    record->key = borrow(problem->object);
    record->course = (Ephor__ProblemCourse *)(uintptr_t)&problem->course;
    if (stored != NULL && stored->course->since_wall_ms == problem->course.since_wall_ms) {
        record->cause = stored->cause;
        record->successor = stored->successor;
        record->service = stored->service;
        record->node = stored->node;
        record->check = stored->check;
    }
    if (f != NULL)
        name_parts(view, problem, f, record);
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
        m.n_problems += fill_record(view, &problems->list[(*next)++], record);
    }
    return m.n_problems == 0 ? NULL : message_copy(&m);
}

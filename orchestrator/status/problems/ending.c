#include "orchestrator/status/problems/ending.h"

#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/sites.h"

static Ephor__ProblemCourse ended(enum problem_end end)
{
    Ephor__ProblemCourse course = course_of_state(STATE_OK);
    course.end = end;
    return course;
}

/* Is a warning of this target all that its checks report under their own keys? A standby that
 * became active has none, and is the problem of its service now. */
static bool only_checks_warn(const struct view *view, const struct object *about)
{
    const struct core *core = view->core;
    int32_t check = about->member == NONE
                        ? NONE
                        : view_main_check(core, core_member(core, about->member)->checks);
    return check == NONE || !check_has_power(core_check(core, check)) ||
           notifications_find_notified(&view->feed->machine.notifications,
                                       core_check_id(core, core_check(core, check))) != NULL;
}

/* Controllers and addresses have no trouble that a view would list under another key. */
static enum state remaining_state(const struct view *view, const struct object *about)
{
    if (about->seat != 0 || (about->vip != NONE && about->check == NONE))
        return STATE_OK;
    if (object_awaits_results(view->core, about))
        return STATE_UNKNOWN;
    enum state state = object_state(view->core, about);
    if (about->check == NONE && state == STATE_WARNING && only_checks_warn(view, about))
        state = STATE_OK;
    bool is_unsteady = about->service != NONE && about->node == NONE &&
                       pool_is_unsteady(view->core, core_service(view->core, about->service));
    bool flaps = about->member != NONE && about->check == NONE &&
                 view_first_flap_ms(view->core, about->member) != 0;
    return state == STATE_OK && (is_unsteady || flaps) ? STATE_WARNING : state;
}

/* Its service has moved, and is stopped there or has left that site. */
static bool is_unmeasured(const struct core *core, const struct object *about)
{
    return about->check != NONE && core_check(core, about->check)->verdict != STATE_OK &&
           ((about->member != NONE && core_is_idle(core, about->member)) ||
            site_excuses_check(core, core_check(core, about->check)));
}

Ephor__ProblemCourse course_of_absence(const struct view *view, const char *key,
                                       const Ephor__ProblemCourse *last, struct object *about)
{
    const struct machine *machine = &view->feed->machine;
    const Ephor__ProblemRecord *record = problem_records_find(&machine->problems, key);
    if (!object_find(view->core, key, about)) {
        if (record != NULL && record->successor[0] != '\0')
            return ended(END_RENAMED);
        return ended(last->has_object ? END_REMOVED : END_RECOVERED);
    }
    if (about->service != NONE && core_service(view->core, about->service)->is_stopped)
        return ended(END_STOPPED);
    bool has_lost_check = record != NULL && record->check[0] != '\0' &&
                          core_find_check(view->core, record->check) == NONE;
    if (has_lost_check || is_unmeasured(view->core, about))
        return ended(END_UNMEASURED);
    Ephor__ProblemCourse course = course_of_state(remaining_state(view, about));
    if (course.state == STATE_OK)
        return ended(END_RECOVERED);
    if (course.state != STATE_UNKNOWN &&
        notifications_find_notified(&machine->notifications, key) == NULL)
        return ended(END_MERGED);
    course.impact = IMPACT_ATTENTION;
    course.subsumed = SUBSUMED_FOR_ALL;
    course.has_object = true;
    return course;
}

#include "orchestrator/status/problems/course.h"

#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/status/view/problem_partial.h"

#include <string.h>

/* ---------------------------------------------------------------- the present */

bool finding_flaps(const struct view *view, const struct finding *f)
{
    char text[TEXT_SIZE];
    return f->kind == FINDING_SERVICE && view_flaps(view, f->about.service, text);
}

static bool has_share(const struct core *core, int32_t check)
{
    return check != NONE && core_check_more(core, core_check(core, check))->failing_percent > 0;
}

static bool is_intermittent(const struct view *view, const struct finding *f)
{
    return finding_flaps(view, f) || has_share(view->core, f->check) ||
           (f->kind == FINDING_SERVICE &&
            pool_is_unsteady(view->core, core_service(view->core, f->about.service))) ||
           (f->kind == FINDING_NODE && problem_find_lossy_check(view->core, f->about.node) != NONE);
}

/* A pool counts as failed below active_min, but its clients are served until the last member fails.
 */
int64_t service_down_ms(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (!view_service_fails(core, service))
        return NEVER_MS;
    int64_t down_ms = onset_of_service(core, s);
    bool has_addresses = view_lost_vip(core, service) == NONE;
    for (int32_t i = s->member_first; s->is_spread && i < s->member_first + s->member_count; i++) {
        int64_t member_ms = onset_of_member(core, core_member(core, i));
        if (has_addresses && health_serves(health_of_member(core, i)))
            return NEVER_MS;
        if (view_member_fails(core, i) && member_ms > down_ms)
            down_ms = member_ms;
    }
    return down_ms;
}

/* Returns the core time since which clients are not served, or NEVER_MS. */
static int64_t find_down_ms(const struct view *view, const struct finding *f)
{
    if (finding_is_service_outage(f))
        return service_down_ms(view->core, f->about.service);
    if (f->kind != FINDING_NODE || !view_is_down(view->core, f->about.node))
        return NEVER_MS;
    return core_node(view->core, f->about.node)->outage.down_ms;
}

enum problem_impact finding_impact(const struct view *view, const struct finding *f)
{
    if (f->kind == FINDING_NOTE)
        return IMPACT_ATTENTION;
    int64_t down_ms = find_down_ms(view, f);
    enum serving serving = f->kind == FINDING_SERVICE
                               ? health_of_service(view->core, f->about.service).serving
                               : SERVING_YES;
    if (serving == SERVING_UNMEASURED)
        return IMPACT_UNMEASURED;
    bool is_brief =
        down_ms == NEVER_MS || view->now_wall_ms - view_wall_ms(view, down_ms) < INTERMITTENT_MS;
    if (is_brief && is_intermittent(view, f))
        return IMPACT_PARTLY;
    if (down_ms != NEVER_MS)
        return IMPACT_DOWN;
    return serving == SERVING_YES ? IMPACT_ATTENTION : IMPACT_PARTLY;
}

const char *problem_impact_name(enum problem_impact impact)
{
    static const char *const names[] = {"unknown", "attention", "partly", "down"};
    return names[impact];
}

/* A problem with a share of failures keeps its beginning when that share becomes critical. */
int64_t finding_grave_ms(const struct view *view, const struct finding *f)
{
    const struct core *core = view->core;
    if (f->kind == FINDING_NOTE)
        return 0;
    if (find_down_ms(view, f) != NEVER_MS && f->kind == FINDING_SERVICE)
        return find_down_ms(view, f);
    if (finding_flaps(view, f)) {
        const struct member *active =
            core_member(core, core_service(core, f->about.service)->active);
        return core_member_more(core, active)->falls.at_ms[0];
    }
    int64_t since_ms = finding_since_ms(view, f);
    if (!has_share(core, f->check) || !core_check(core, f->check)->is_urgent)
        return since_ms;
    int64_t grown_ms = onset_of_check(core, core_check(core, f->check));
    return grown_ms > since_ms ? grown_ms : since_ms;
}

static enum problem_gravity gravity_of(enum state state, enum problem_impact impact)
{
    static const enum problem_gravity of_state[] = {[STATE_OK] = GRAVITY_NONE,
                                                    [STATE_WARNING] = GRAVITY_WARNING,
                                                    [STATE_CRITICAL] = GRAVITY_CRITICAL,
                                                    [STATE_UNKNOWN] = GRAVITY_UNKNOWN};
    if (state != STATE_CRITICAL || impact < IMPACT_PARTLY)
        return of_state[state];
    return impact == IMPACT_DOWN ? GRAVITY_DOWN : GRAVITY_PARTLY;
}

Ephor__ProblemCourse course_of_state(enum state state)
{
    Ephor__ProblemCourse course = EPHOR__PROBLEM_COURSE__INIT;
    course.state = state;
    course.gravity = course.peak = gravity_of(state, IMPACT_UNMEASURED);
    return course;
}

Ephor__ProblemCourse course_of_finding(const struct view *view, const struct finding *f)
{
    Ephor__ProblemCourse course = course_of_state(f->state);
    course.impact = finding_impact(view, f);
    course.gravity = course.peak = gravity_of(f->state, course.impact);
    course.quiet = f->quiet;
    course.wavers =
        f->kind != FINDING_SERVICE && f->kind != FINDING_NOTE && has_share(view->core, f->check);
    if (course.impact == IMPACT_DOWN)
        course.down_wall_ms = view_wall_ms(view, find_down_ms(view, f));
    course.has_object = object_exists(&f->about) && !f->has_own_name;
    course.raised_ms = finding_grave_ms(view, f);
    if (object_exists(&f->about))
        course.since_wall_ms = view_wall_ms(view, finding_since_ms(view, f));
    return course;
}

/* ---------------------------------------------------------------- the past */

/* Earlier rules had no records, and neither has a dropped history. What the receivers know is the
 * past of such a problem. It is given the greatest impact, so that it does not page again. */
static void add_notified(const struct view *view, const struct notified_problem *told,
                         Ephor__ProblemCourse *course)
{
    enum problem_gravity gravity = gravity_of(told->state, IMPACT_DOWN);
    int64_t since_wall_ms = told->since_wall_ms != 0 ? told->since_wall_ms : told->first_wall_ms;
    int64_t raised_ms = real_time_now(
        view->core, told->critical_wall_ms != 0 ? told->critical_wall_ms : told->first_wall_ms);
    if (course->since_wall_ms == 0 || since_wall_ms < course->since_wall_ms)
        course->since_wall_ms = since_wall_ms;
    if (gravity < course->peak || (gravity == course->peak && raised_ms >= course->raised_ms))
        return;
    course->state = told->state;
    course->gravity = course->peak = gravity;
    course->raised_ms = raised_ms > 0 ? raised_ms : 0;
    course->has_object =
        !told->is_view_only && (strchr(told->object, ' ') == NULL || strstr(told->object, " on "));
}

Ephor__ProblemCourse course_recall(const struct view *view, const char *key)
{
    const struct machine *machine = &view->feed->machine;
    const Ephor__ProblemRecord *record = problem_records_find(&machine->problems, key);
    if (record != NULL)
        return *record->course;
    Ephor__ProblemCourse course = course_of_state(STATE_OK);
    const struct notified_problem *told;
    for (uint32_t at = 0;
         (told = notifications_next_notified(&machine->notifications, key, &at)) != NULL;)
        add_notified(view, told, &course);
    return course;
}

/* ---------------------------------------------------------------- from one to the other */

static bool is_planned(const Ephor__ProblemCourse *course)
{
    return course->quiet == QUIET_DOWNTIME || course->quiet == QUIET_MAINTENANCE;
}

enum { PATTERN_MAX_MS = 60000, WAVERING_MS = 300000 };

/* Those who know that something fails again and again need not hear of each failure. One that lasts
 * twice as long as any before, or for a minute, is no part of such a pattern, and so it is graver.
 */
static void compare_outages(Ephor__ProblemCourse *next, const Ephor__ProblemCourse *last,
                            int64_t now_wall_ms)
{
    if (next->state == STATE_WARNING && next->subsumed != SUBSUMED_FOR_ALL)
        return;
    next->longest_ms = last->longest_ms;
    if (next->impact == IMPACT_UNMEASURED || next->state == STATE_UNKNOWN ||
        (next->impact == IMPACT_DOWN && last->down_wall_ms != 0))
        next->down_wall_ms = last->down_wall_ms;
    if (next->down_wall_ms == 0 && last->down_wall_ms != 0 &&
        now_wall_ms - last->down_wall_ms > next->longest_ms)
        next->longest_ms = now_wall_ms - last->down_wall_ms;
    int64_t down_ms = now_wall_ms - next->down_wall_ms;
    if (next->gravity == GRAVITY_DOWN && down_ms < 2 * next->longest_ms && down_ms < PATTERN_MAX_MS)
        next->gravity = next->peak = GRAVITY_PARTLY;
}

/* Each restart of a controller passes through UNKNOWN, which is no improvement. A check that
 * reports again what it did before the outage of its node has not become worse. */
static void weigh(Ephor__ProblemCourse *next, const Ephor__ProblemCourse *last,
                  const struct view *view)
{
    bool is_unmeasured = next->state == STATE_UNKNOWN ||
                         (next->state == STATE_CRITICAL && next->impact == IMPACT_UNMEASURED);
    bool is_heard = last->subsumed != SUBSUMED_FOR_ALL && next->subsumed != SUBSUMED_FOR_ALL;
    if (is_unmeasured && last->gravity > next->gravity)
        next->gravity = last->gravity;
    /* A check that comes and goes has improved only once it has stayed better for a while. */
    if (next->wavers && next->state == STATE_WARNING && last->gravity >= GRAVITY_CRITICAL &&
        (last->state == STATE_CRITICAL || view->now_wall_ms < last->better_wall_ms + WAVERING_MS))
        next->gravity = last->gravity < GRAVITY_PARTLY ? last->gravity : GRAVITY_PARTLY;
    if (next->gravity >= last->gravity)
        next->worse_wall_ms =
            next->gravity > last->gravity && is_heard ? view->now_wall_ms : last->worse_wall_ms;
    next->better_wall_ms = state_is_worse((enum state)last->state, (enum state)next->state)
                               ? view->now_wall_ms
                               : last->better_wall_ms;
    /* What is known of an outage that has ended does not cover a longer one. */
    uint32_t peak =
        last->peak == GRAVITY_DOWN && next->gravity < GRAVITY_DOWN ? GRAVITY_PARTLY : last->peak;
    if (next->gravity <= peak) {
        next->peak = peak;
        next->raised_ms = last->raised_ms;
    } else if (next->raised_ms == 0) {
        next->raised_ms = real_time_now(view->core, view->now_wall_ms);
    }
}

static void date_changes(Ephor__ProblemCourse *next, const Ephor__ProblemCourse *last,
                         int64_t now_wall_ms)
{
    bool has_same_items =
        next->failing_items == last->failing_items && next->critical_items == last->critical_items;
    if (last->peak != GRAVITY_UNKNOWN || next->state != STATE_CRITICAL || next->since_wall_ms == 0)
        next->since_wall_ms =
            last->since_wall_ms; /* An outage does not date from missing results. */
    next->items_wall_ms = has_same_items ? last->items_wall_ms : now_wall_ms;
    next->unplanned_wall_ms =
        is_planned(last) && !is_planned(next) ? now_wall_ms : last->unplanned_wall_ms;
    next->unacked_wall_ms = last->quiet == QUIET_ACKNOWLEDGED && next->quiet == QUIET_NOT
                                ? now_wall_ms
                                : last->unacked_wall_ms;
    next->alone_wall_ms = next->subsumed < last->subsumed ? now_wall_ms : last->alone_wall_ms;
}

static void close_course(Ephor__ProblemCourse *next, const Ephor__ProblemCourse *last,
                         int64_t now_wall_ms)
{
    uint32_t end = last->state == STATE_OK && last->end != END_MERGED ? last->end : next->end;
    *next = *last;
    next->state = STATE_OK;
    next->end = end;
    if (last->state != STATE_OK)
        next->ended_wall_ms = now_wall_ms;
}

void course_continue(Ephor__ProblemCourse *next, const Ephor__ProblemCourse *last,
                     const struct view *view)
{
    int64_t now_wall_ms = view->now_wall_ms;
    if (next->state == STATE_OK) {
        close_course(next, last, now_wall_ms);
    } else if (last->state != STATE_OK) {
        compare_outages(next, last, now_wall_ms);
        weigh(next, last, view);
        date_changes(next, last, now_wall_ms);
    }
    if (next->since_wall_ms <= 0 || next->since_wall_ms > now_wall_ms)
        next->since_wall_ms = now_wall_ms;
    next->excused_wall_ms =
        problem_is_excused(last) && !problem_is_excused(next) ? now_wall_ms : last->excused_wall_ms;
}

bool courses_await_results(const struct machine *machine)
{
    const struct core *core = machine->core;
    bool has_problems = machine->notifications.told_count > 0;
    for (uint32_t i = 0; i < machine->problems.count && !has_problems; i++)
        has_problems = machine->problems.list[i]->course->state != STATE_OK;
    for (int32_t i = 0; i < core_check_count(core) && has_problems; i++)
        if (check_has_lost_result(core_check(core, i)))
            return true;
    return false;
}

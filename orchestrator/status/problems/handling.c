/* Which problems are handled: acknowledged, in downtime or in maintenance. Each of these also
 * covers the consequences of its problem; an acknowledgement not what becomes critical later, nor
 * another check or item that begins to fail later. */
#include "orchestrator/core/verdicts/check_news.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/status/fleet/tolerance.h"
#include "orchestrator/status/problems/course.h"

#include <stdlib.h>

bool finding_can_be_acknowledged(const struct view *view, const struct finding *f)
{
    return f->is_view_only || (!f->has_own_name && object_exists(&f->about) &&
                               object_has_problem(view->core, &f->about));
}

/* Core time orders the two whatever the clocks have shown, but earlier rules stored only a date. */
static bool is_after(const struct view *view, int64_t at_ms, const struct silence *ack)
{
    return ack->since_at_ms != 0 ? at_ms > ack->since_at_ms
                                 : view_wall_ms(view, at_ms) > ack->since_wall_ms;
}

static bool has_begun_since(const struct view *view, const struct finding *f,
                            const struct silence *ack)
{
    return is_after(view, finding_grave_ms(view, f), ack);
}

/* Earlier rules took a critical finding for an outage, so the upgrade gives it a new date. */
static bool was_outage_for(const struct view *view, const struct finding *f,
                           const struct silence *ack)
{
    return ack->since_at_ms == 0 && f->check != NONE &&
           core_check(view->core, f->check)->is_urgent &&
           health_of_check(view->core, f->check).serving == SERVING_YES;
}

/* An acknowledged disk does not cover a later failure of SSH or of a service on its node. */
static bool is_other_subject(const struct finding *f, const struct silence *ack)
{
    bool is_on_node =
        ack->about.service == NONE && (f->kind == FINDING_REACH || f->kind == FINDING_MEMBER);
    return ack->is_view_only ||
           (ack->about.check == NONE ? f->kind == FINDING_CHECK || is_on_node
                                     : f->kind != FINDING_CHECK && !f->is_of_check);
}

/* An acknowledgement covers a problem as grave as it had been by then. is_inherited: it is the
 * acknowledgement of a cause. For has_minor, see check_news_ms. */
static bool is_new_since(const struct view *view, const struct finding *f,
                         const struct silence *ack, bool is_inherited, bool has_minor)
{
    char key[ID_SIZE];
    /* What is behind a failed parent stops answering bit by bit, which is no news. */
    if ((f->cause != NONE && f->link == LINK_IMPLIED) ||
        (is_inherited && f->about.service == NONE && finding_is_behind_parent(view, f)))
        return false;
    if (f->check != NONE && check_news_ms(view->core, f->check, has_minor) > ack->since_at_ms &&
        !finding_flaps(view, f))
        return true;
    if (f->kind != FINDING_NOTE && !has_begun_since(view, f, ack))
        return false;
    Ephor__ProblemCourse course = course_of_finding(view, f);
    Ephor__ProblemCourse last = course_recall(view, finding_key(view, f, key));
    course_continue(&course, &last, view);
    if (was_outage_for(view, f, ack) && course.since_wall_ms > ack->since_wall_ms)
        return course_recall(view, ack->object).peak == GRAVITY_WARNING;
    if (f->state == STATE_CRITICAL)
        return is_after(view, course.raised_ms, ack);
    return f->kind != FINDING_NOTE && f->cause == NONE && is_other_subject(f, ack) &&
           (last.state == STATE_OK || course.since_wall_ms > ack->since_wall_ms);
}

/* The silence of a check covers the problem that names it, whichever row shows that. */
static struct object with_check(const struct finding *f)
{
    struct object object = f->about;
    object.check = f->check != NONE ? f->check : object.check;
    return object;
}

static const struct silence *find_by_name(const struct view *view, const struct finding *f)
{
    char name[ID_SIZE];
    return notifications_silence_by_name(&view->feed->machine.notifications,
                                         finding_name(view, f, name), view->now_wall_ms);
}

static const struct silence *find_own_ack(const struct view *view, const struct finding *f)
{
    struct object object = with_check(f);
    if (object_exists(&object) && !f->has_own_name)
        return notifications_acknowledged(&view->feed->machine.notifications, &object,
                                          view->now_wall_ms);
    const struct silence *silence = find_by_name(view, f);
    return silence_quiet(silence) == QUIET_ACKNOWLEDGED ? silence : NULL;
}

/* The newest acknowledgement of it or of one of its causes; NULL. */
static const struct silence *find_ack(const struct view *view, const struct silence *const *own,
                                      int32_t i)
{
    const struct silence *newest = NULL;
    for (; i != NONE; i = view->findings[i].cause)
        if (own[i] != NULL && (newest == NULL || own[i]->since_wall_ms > newest->since_wall_ms))
            newest = own[i];
    return newest;
}

static bool fails_unplanned(const struct view *view, int32_t check)
{
    const struct silence *silence;
    struct object object = OBJECT_NONE;
    object.check = check;
    object_complete(view->core, &object);
    return check_has_power(core_check(view->core, check)) && view_check_fails(view->core, check) &&
           !election_excuses_check(view->core, core_check(view->core, check)) &&
           notifications_planned(&view->feed->machine.notifications, view->core, &object,
                                 view->now_wall_ms, &silence) == QUIET_NOT;
}

/* The downtime of one check must not hide an outage that other checks find, too. */
static bool has_other_evidence(const struct view *view, const struct finding *f)
{
    const struct core *core = view->core;
    if (f->about.check != NONE || view_check_serves(core, f->check) ||
        (f->is_of_check && !check_has_power(core_check(core, f->check))))
        return false;
    if (f->about.service == NONE) {
        int32_t i = survey_first_check(core, f->about.node);
        while (i != NONE && !fails_unplanned(view, i))
            i = survey_next_check(core, i);
        return i != NONE;
    }
    const struct service *s = core_service(core, f->about.service);
    for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++) {
        if (f->about.member != NONE ? m != f->about.member : core_is_idle(core, m))
            continue;
        for (int32_t i = core_member(core, m)->checks; i != NONE; i = core_check(core, i)->next)
            if (fails_unplanned(view, i))
                return true;
    }
    return false;
}

static enum quiet find_own_planned(const struct view *view, const struct finding *f,
                                   const struct silence **silence)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    struct object object = with_check(f);
    if (!object_exists(&object) ||
        (f->has_own_name && silence_quiet(find_by_name(view, f)) == QUIET_DOWNTIME)) {
        *silence = find_by_name(view, f);
        return silence_quiet(*silence) == QUIET_DOWNTIME ? QUIET_DOWNTIME : QUIET_NOT;
    }
    enum quiet quiet =
        notifications_planned(notifications, view->core, &object, view->now_wall_ms, silence);
    if (quiet != QUIET_DOWNTIME || (*silence)->about.check == NONE || !has_other_evidence(view, f))
        return quiet;
    return notifications_planned(notifications, view->core, &f->about, view->now_wall_ms, silence);
}

/* A service has several members so that it survives the work on a node. */
static bool outlasts_nodes(const struct view *view, const struct finding *f)
{
    return finding_is_service_outage(f) && object_has_standby(view->core, &f->about);
}

static bool is_inhibited_by(const struct core *core, int32_t service, int32_t other)
{
    const struct tie *ties = core_service_more(core, core_service(core, service))->ties;
    for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++)
        if (ties[t].kind == DEPENDENCY_INHIBITED_BY && ties[t].other == other)
            return true;
    return false;
}

/* A check that has passed during the planned outage shows that its service can do without the other
 * one. The times are found when they are first needed. */
static bool has_outlasted_cause(const struct view *view, const struct finding *f,
                                int64_t **detection_ms)
{
    enum { SAME_EVENT_MS = 30000 };
    const struct core *core = view->core;
    const struct finding *cause = &view->findings[f->cause];
    if (f->check == NONE || f->about.service == NONE || !finding_is_service_outage(cause) ||
        !is_inhibited_by(core, f->about.service, cause->about.service))
        return false;
    int64_t lag_ms =
        onset_of_check(core, core_check(core, f->check)) - cause->down_ms - SAME_EVENT_MS;
    const ProtobufCBinaryData policy = machine_policy_bytes(&view->feed->machine);
    if (lag_ms > 0 && *detection_ms == NULL)
        *detection_ms = policy_detection_times_ms(&policy, core->shape.checks);
    return *detection_ms != NULL && lag_ms > (*detection_ms)[f->check];
}

/* The downtime or maintenance of it, or of one of its causes. */
static enum quiet find_planned(const struct view *view, const struct finding *f,
                               const struct silence **silence, int64_t **detection_ms)
{
    bool ignores_nodes = false;
    for (const struct finding *first = f;; f = &view->findings[f->cause]) {
        if (f < first && f->speaks_for_members) { /* Judging it again would read all members. */
            *silence = f->silence;
            return f->quiet == QUIET_ACKNOWLEDGED ? QUIET_NOT : f->quiet;
        }
        enum quiet quiet = find_own_planned(view, f, silence);
        if (quiet == QUIET_DOWNTIME && ignores_nodes && (*silence)->about.node != NONE) {
            *silence = NULL;
            return QUIET_NOT;
        }
        ignores_nodes |= outlasts_nodes(view, f);
        if (quiet != QUIET_NOT || f->cause == NONE || f->link == LINK_ALIKE ||
            has_outlasted_cause(view, f, detection_ms))
            return quiet;
    }
}

static void judge_all(struct view *view)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    const struct silence **own = calloc(view->problem_total + 1, sizeof(const struct silence *));
    char name[ID_SIZE];
    int64_t *detection_ms = NULL;
    view->is_planned = calloc(view->core->shape.services + 1, sizeof(bool));
    view->has_failed |= own == NULL || view->is_planned == NULL;
    for (uint32_t i = 0; own != NULL && i < view->problem_total; i++) {
        struct finding *f = &view->findings[i];
        own[i] = find_own_ack(view, f);
        f->is_view_only =
            f->check == NONE &&
            notifications_is_view_only(notifications, view->core, finding_name(view, f, name));
    }
    for (int32_t i = 0; own != NULL && i < (int32_t)view->problem_total; i++) {
        struct finding *f = &view->findings[i];
        if (object_cannot_be_silenced(view->core, &f->about))
            continue;
        f->quiet = find_planned(view, f, &f->silence, &detection_ms);
        if (f->kind == FINDING_SERVICE && view->is_planned != NULL)
            view->is_planned[f->about.service] = f->quiet != QUIET_NOT;
        if (f->quiet != QUIET_NOT || (f->silence = find_ack(view, own, i)) == NULL)
            continue;
        f->quiet = QUIET_ACKNOWLEDGED;
        bool is_inherited = find_ack(view, own, f->cause) == f->silence;
        f->is_new_since_ack = is_new_since(view, f, f->silence, is_inherited, true);
        f->is_news_minor =
            f->is_new_since_ack && !is_new_since(view, f, f->silence, is_inherited, false);
    }
    free(own);
    free(detection_ms);
}

/* The consequences of what is new are new, too. Other teams may only hear of those. */
static void judge_consequences(struct view *view)
{
    for (struct finding *f = view->findings; f < view->findings + view->problem_total; f++) {
        const struct finding *root = &view->findings[f->root];
        if (f->quiet == QUIET_ACKNOWLEDGED && f->silence == root->silence &&
            root->is_new_since_ack && !root->is_news_minor && has_begun_since(view, f, f->silence))
            f->is_new_since_ack = true;
    }
}

/* "Many at once" needs no acknowledgement of its own once all that failed is handled. */
static void judge_summary(struct view *view)
{
    struct finding *many = NULL;
    for (struct finding *f = view->findings; f < view->findings + view->problem_total; f++) {
        if (f->is_summary)
            many = f;
        else if (f->kind != FINDING_NOTE && f->state == STATE_CRITICAL && !finding_is_handled(f))
            return;
    }
    if (many != NULL && many->quiet == QUIET_NOT)
        many->quiet = QUIET_ACKNOWLEDGED;
}

void findings_judge_handling(struct view *view)
{
    if (view->core != NULL && view->problem_total > 0) {
        judge_all(view);
        judge_consequences(view);
        tolerance_judge(view);
        judge_summary(view);
    }
    for (uint32_t i = 0; i < view->problem_total; i++)
        view->findings[i].is_group_handled = true;
    for (uint32_t i = 0; i < view->problem_total; i++) {
        const struct finding *f = &view->findings[i];
        struct finding *root = &view->findings[f->root];
        root->is_group_handled &= finding_is_handled(f);
        if (state_is_worse(f->state, root->group_state))
            root->group_state = f->state;
    }
}

#include "orchestrator/status/notify/notify_look.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/machine/hours.h"
#include "orchestrator/machine/policy/receiver_roles.h"
#include "orchestrator/status/notify/source_audience.h"
#include "orchestrator/status/view/view.h"

#include <stdlib.h>
#include <string.h>

enum { UNKNOWN_MS = 300000 }; /* what was critical may still be, while there are no results */

/* Other programs rely on one incident and one recovery for a problem, as Nagios has them. */
bool notify_is_pager(const Ephor__Receiver *receiver)
{
    return receiver->kind == EPHOR__RECEIVER_KIND__WEBHOOK
               ? receiver->pager || strcmp(receiver->template_, "pagerduty") == 0
               : receiver->pager && receiver->kind == EPHOR__RECEIVER_KIND__COMMAND;
}

/* Rule 7: the first moment from now on at which it may be told. */
static int64_t opening(const Ephor__Receiver *receiver, struct notify_time now)
{
    return hours_opening(receiver->hours, receiver->n_hours, now.wall_ms, now.offset_ms);
}

bool notify_is_open(const Ephor__Receiver *receiver, struct notify_time now)
{
    return opening(receiver, now) <= now.wall_ms;
}

int64_t notify_allowed_ms(const Ephor__Receiver *receiver, const struct notified_receiver *record,
                          struct notify_time now)
{
    int64_t free_ms =
        record == NULL ? 0 : past(record->last_wall_ms, now.wall_ms) + receiver->group_wait_ms;
    int64_t open_ms = opening(receiver, now);
    return free_ms > open_ms ? free_ms : open_ms;
}

/* ---------------------------------------------------------------- one problem */

static bool is_among(const uint32_t *numbers, size_t count, int32_t number)
{
    size_t low = 0, high = number == NONE ? 0 : count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (numbers[middle] == (uint32_t)number)
            return true;
        if (numbers[middle] < (uint32_t)number)
            low = middle + 1;
        else
            high = middle;
    }
    return false;
}

bool notify_selects_ephor(const Ephor__Receiver *receiver)
{
    for (size_t i = 0; i < receiver->n_select; i++)
        if (strcmp(receiver->select[i], SELECT_EPHOR) == 0)
            return true;
    return false;
}

static bool selects(const Ephor__Receiver *r, int32_t service, int32_t node)
{
    return r->n_select == 0 || is_among(r->services, r->n_services, service) ||
           is_among(r->nodes, r->n_nodes, node);
}

/* Rule 8. */
bool notify_is_selected(const Ephor__Receiver *r, const struct notify_problem *problem)
{
    if (problem->service != NONE || problem->node != NONE)
        return selects(r, problem->service, problem->node);
    return !problem->spares_teams || notify_selects_ephor(r) ||
           selects(r, problem->concerns.service, problem->concerns.node) ||
           (problem->sources != NULL &&
            source_audience_includes(problem->sources, problem->object, problem->sources_ms, r));
}

const struct notify_problem *notify_root(const struct notify_problem *problem)
{
    while (problem->cause != NULL)
        problem = problem->cause;
    return problem;
}

static bool adds_nothing(const Ephor__Receiver *r, const struct notify_problem *problem)
{
    if (notify_is_mute(problem))
        return true;
    if (problem->dependence == DEPENDENCE_NONE ||
        (problem->dependence == DEPENDENCE_MINOR && r->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER))
        return false;
    for (const struct notify_problem *cause = problem->cause; cause != NULL; cause = cause->cause)
        if (notify_is_selected(r, cause) && is_bad_enough(r, cause->state) &&
            !notify_is_mute(cause) &&
            (cause->quiet != QUIET_DOWNTIME || problem->quiet == QUIET_DOWNTIME))
            return true;
    return false;
}

/* Whoever hears of what is down need not hear of what hangs on it. */
static bool knows_cause(const Ephor__Receiver *r, const struct notify_problem *problem)
{
    return adds_nothing(r, problem) ||
           (problem->inhibited_by != NONE &&
            (r->n_select == 0 || is_among(r->services, r->n_services, problem->inhibited_by)));
}

/* A later fault that also explains an outage must not restart the wait for its escalation. */
static bool precedes_cause(const Ephor__Receiver *r, const struct notify_problem *problem)
{
    enum { SAME_EVENT_MS = 60000 };
    if (problem->course.impact != IMPACT_DOWN || notify_is_mute(problem) || problem->cause == NULL)
        return false;
    int64_t lead_ms = notify_root(problem)->course.since_wall_ms - notify_state_since_ms(problem);
    return lead_ms > SAME_EVENT_MS &&
           lead_ms < (int64_t)r->after_ms + r->group_wait_ms + SAME_EVENT_MS &&
           r->after_ms > SAME_EVENT_MS;
}

/* Outside of the hours of its check: that it is not known is no news. */
static bool is_unasked(const struct notify_problem *problem)
{
    return problem->rests && problem->state == STATE_UNKNOWN;
}

bool notify_is_handled(const Ephor__Receiver *receiver, const struct notify_problem *problem)
{
    bool is_covered = !problem->is_worse_than_known || receiver->ignores_worse ||
                      (problem->is_news_minor && !is_bad_enough(receiver, STATE_WARNING));
    return problem->quiet != QUIET_NOT && (problem->quiet != QUIET_ACKNOWLEDGED || is_covered);
}

int64_t notify_eased_ms(const Ephor__Receiver *receiver, const struct notify_problem *problem,
                        int64_t now_ms)
{
    int64_t since_ms = max_of(problem->course.since_wall_ms, problem->course.better_wall_ms);
    bool wavers = problem->state == STATE_WARNING && problem->course.gravity >= GRAVITY_CRITICAL;
    if (notify_is_mute(problem) || problem->rests || problem->is_stale || wavers)
        return NEVER;
    if (problem->state == STATE_UNKNOWN) /* It could not have a result while its cause lasted. */
        return past(max_of(since_ms, problem->course.alone_wall_ms), now_ms) + UNKNOWN_MS;
    return past(since_ms, now_ms) + min_of(receiver->after_ms, ALONE_MS);
}

int64_t notify_state_since_ms(const struct notify_problem *problem)
{
    if (problem->state == STATE_OK)
        return problem->course.ended_wall_ms;
    return max_of(problem->course.since_wall_ms, problem->state_wall_ms != 0
                                                     ? problem->state_wall_ms
                                                     : problem->course.worse_wall_ms);
}

/* Rule 11. */
static int64_t earliest_ms(const struct notify_problem *problem, int64_t now_ms)
{
    return problem->reread_ms > 0
               ? past(notify_state_since_ms(problem), now_ms) + problem->reread_ms
               : 0;
}

/* Its cause may not have been seen yet, or its results are missing after a restart. */
static bool may_be_transient(const struct notify_problem *problem)
{
    return problem->is_unconnected || problem->state == STATE_UNKNOWN;
}

/* What has just lost its cause may only be the last to recover. So may what has improved at the
 * moment at which the acknowledgement of its cause has ended. */
static int64_t alone_ms(const Ephor__Receiver *receiver, const struct notify_problem *problem,
                        int64_t now_ms)
{
    const Ephor__ProblemCourse *c = &problem->course;
    int64_t relieved_ms = c->unacked_wall_ms == c->better_wall_ms ? c->better_wall_ms : 0;
    return past(max_of(c->alone_wall_ms, relieved_ms), now_ms) +
           min_of(receiver->after_ms, ALONE_MS);
}

/* Rule 1. */
static int64_t begin_ms(const Ephor__Receiver *receiver, const struct notify_problem *problem,
                        int64_t now_ms)
{
    int64_t since_ms = is_bad_enough(receiver, STATE_WARNING) && !may_be_transient(problem)
                           ? problem->course.since_wall_ms
                           : notify_state_since_ms(problem);
    if (problem->quiet == QUIET_ACKNOWLEDGED) /* Only the news escalates. */
        since_ms = max_of(since_ms, problem->news_wall_ms);
    return max_of(past(since_ms, now_ms) + receiver->after_ms, alone_ms(receiver, problem, now_ms));
}

bool notify_is_withheld(const Ephor__Receiver *receiver, const struct notified_problem *told,
                        const struct notify_problem *problem)
{
    return notify_is_handled(receiver, problem) ||
           (knows_cause(receiver, problem) &&
            (told != NULL || !precedes_cause(receiver, problem))) ||
           is_unasked(problem) || problem->is_unconfirmed ||
           !is_bad_enough(receiver, problem->state) || !notify_is_selected(receiver, problem);
}

static enum news judge_withheld(const Ephor__Receiver *receiver,
                                const struct notified_problem *told,
                                const struct notify_problem *problem, int64_t now_ms,
                                int64_t *due_ms)
{
    if (receiver->kind != EPHOR__RECEIVER_KIND__ALERTMANAGER || receiver->repeat_ms == 0 ||
        told == NULL || problem->state == STATE_OK || !notify_is_selected(receiver, problem))
        return NEWS_NONE;
    *due_ms = past(told->last_wall_ms, now_ms) + receiver->repeat_ms;
    return NEWS_REMINDER;
}

enum news notify_judge(const Ephor__Receiver *receiver, const struct notified_problem *told,
                       const struct notify_problem *problem, int64_t now_ms, int64_t *due_ms)
{
    *due_ms = NEVER;
    if (notify_is_withheld(receiver, told, problem))
        return judge_withheld(receiver, told, problem, now_ms, due_ms);
    if (told == NULL || told->is_missed) {
        *due_ms = max_of(begin_ms(receiver, problem, now_ms), earliest_ms(problem, now_ms));
        return NEWS_NEW;
    }
    if (state_is_worse(problem->state, told->state)) {
        *due_ms = alone_ms(receiver, problem, now_ms);
        if (may_be_transient(problem))
            *due_ms =
                max_of(*due_ms, past(problem->course.worse_wall_ms, now_ms) + receiver->after_ms);
        *due_ms = max_of(*due_ms, earliest_ms(problem, now_ms));
        return *due_ms > now_ms ? NEWS_NEW : NEWS_WORSE;
    }
    /* It may also have ended and begun again before its recovery was sent. */
    int64_t again_ms = told->since_wall_ms != 0 ? problem->course.since_wall_ms : 0;
    int64_t worse_ms = past(max_of(problem->course.worse_wall_ms, again_ms), now_ms);
    if (problem->state == told->state &&
        (worse_ms > past(told->last_wall_ms, now_ms) || told->eased != STATE_OK)) {
        *due_ms = worse_ms + receiver->after_ms;
        return NEWS_NEW;
    }
    if (news_ms_for(receiver, problem) > told->news_ms) {
        /* A stream of events must not postpone its message for ever. */
        int64_t since_ms =
            problem->earlier_news_ms > told->news_ms ? told->last_wall_ms : problem->news_wall_ms;
        *due_ms = max_of(past(since_ms, now_ms) + receiver->after_ms,
                         alone_ms(receiver, problem, now_ms));
        return NEWS_NEW;
    }
    int64_t resumed_ms = past(notify_resumed_ms(problem), now_ms);
    if (resumed_ms > past(told->last_wall_ms, now_ms)) {
        bool was_acknowledged =
            told->is_acknowledged || problem->course.unacked_wall_ms > told->last_wall_ms;
        *due_ms = max_of(resumed_ms, alone_ms(receiver, problem, now_ms));
        return was_acknowledged && notify_is_pager(receiver) ? NEWS_NEW : NEWS_REMINDER;
    }
    if (receiver->repeat_ms == 0 ||
        ((problem->rests || problem->is_notified_once) &&
         receiver->kind != EPHOR__RECEIVER_KIND__ALERTMANAGER)) /* it forgets */
        return NEWS_NONE;
    *due_ms = past(told->last_wall_ms, now_ms) + receiver->repeat_ms;
    return NEWS_REMINDER;
}

bool notify_has_news(const Ephor__Receiver *receiver, const struct notified_problem *told,
                     const struct notify_problem *problem, int64_t now_wall_ms)
{
    int64_t due_ms;
    enum news news = notify_judge(receiver, told, problem, now_wall_ms, &due_ms);
    return news == NEWS_NEW || news == NEWS_WORSE;
}

/* ---------------------------------------------------------------- why */

static const char *why_not(const Ephor__Receiver *receiver, const struct notify_problem *problem)
{
    static const char *const quiet[] = {"", N_("it is acknowledged"), N_("it is in downtime"),
                                        N_("it is in maintenance"), N_("enough members work")};
    if (!notify_is_selected(receiver, problem))
        return _("it receives notifications about other objects");
    if (!is_bad_enough(receiver, problem->state))
        return _("it receives critical problems only");
    return problem->is_recovering                 ? _("it is being checked again after a repair")
           : notify_is_handled(receiver, problem) ? _(quiet[problem->quiet])
           : adds_nothing(receiver, problem)      ? _("it follows from another problem")
           : knows_cause(receiver, problem)       ? _("it depends on another service that is down")
           : is_unasked(problem) ? _("the present time is outside of the hours of its check")
                                 : "";
}

void notify_explain(const Ephor__Receiver *receiver, const struct notified_receiver *record,
                    const struct notify_problem *problem, struct notify_time now,
                    char text[LINE_SIZE])
{
    const struct notified_problem *told = notifications_notified(record, problem->object);
    int64_t due_ms, open_ms = opening(receiver, now);
    char age[32];
    enum news news = notify_judge(receiver, told, problem, now.wall_ms, &due_ms);
    if (told != NULL && !told->is_missed)
        text_format(text, LINE_SIZE, _("%s was notified %s ago%s"), receiver->name,
                    text_from_age(age, sizeof(age), now.wall_ms - told->last_wall_ms),
                    news == NEWS_NONE && problem->state != STATE_OK
                        ? _(", and receives no more at the moment")
                        : "");
    else if (record != NULL && record->trouble[0] != '\0')
        text_format(text, LINE_SIZE, _("%s cannot be notified: %s"), receiver->name,
                    record->trouble);
    else if (news == NEWS_NONE)
        text_format(text, LINE_SIZE, _("%s is not notified: %s"), receiver->name,
                    why_not(receiver, problem));
    else if (open_ms > now.wall_ms && open_ms > due_ms)
        text_format(text, LINE_SIZE, _("%s will be notified when its hours begin"), receiver->name);
    else if (due_ms > now.wall_ms)
        text_format(text, LINE_SIZE, _("%s will be notified in %s if the problem lasts"),
                    receiver->name, text_from_age(age, sizeof(age), due_ms - now.wall_ms));
    else
        text_format(text, LINE_SIZE, _("%s is about to be notified"), receiver->name);
}

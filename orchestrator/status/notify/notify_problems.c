#include "orchestrator/status/notify/notify_problems.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/verdicts/check_news.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/status/fleet/discovered.h"
#include "orchestrator/status/notify/notify_audience.h"
#include "orchestrator/status/notify/notify_recheck.h"
#include "orchestrator/status/problems/ending.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/pki.h"

#include <stdlib.h>
#include <string.h>

struct notify_time notify_local_time(int64_t wall_ms)
{
    return (struct notify_time){.wall_ms = wall_ms, .offset_ms = now_offset_ms(wall_ms)};
}

/* ---------------------------------------------------------------- one */

/* The one that a problem names, else the first; NONE. */
static int32_t worst_check(const struct core *core, int32_t first)
{
    int32_t worst = view_main_check(core, first);
    return worst == NONE ? first : worst;
}

int32_t notify_check_of(const struct core *core, const struct object *o)
{
    int32_t found = o->check;
    if (o->check != NONE || o->vip != NONE)
        return found;
    if (o->member != NONE)
        return worst_check(core, core_member(core, o->member)->checks);
    if (o->service == NONE)
        return o->node == NONE ? NONE : worst_check(core, core_node(core, o->node)->checks);
    const struct service *s = core_service(core, o->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        int32_t check = worst_check(core, core_member(core, i)->checks);
        if (check != NONE && core_check(core, check)->verdict != STATE_OK)
            return check;
        found = found == NONE ? check : found;
    }
    return found;
}

/* A pool that still serves explains only the failures that began when it shrank. */
static bool is_explained_by(const struct view *view, int32_t other, int64_t since_wall_ms)
{
    int64_t failed_ms = onset_of_service(view->core, core_service(view->core, other));
    return service_down_ms(view->core, other) != NEVER_MS ||
           since_wall_ms < view_wall_ms(view, failed_ms) + INTERMITTENT_MS;
}

/* The service that is down and on which this one hangs, or NONE. When that is well again, answers
 * of before say nothing: it goes on to be the cause until this one was found to be bad since.
 * A planned outage is reported to no receiver, so it covers only its consequences (handling.c). */
static int32_t cause_of(const struct view *view, int32_t service, int32_t check,
                        int64_t since_wall_ms, const struct observed *newest)
{
    const struct tie *ties = core_service_more(view->core, core_service(view->core, service))->ties;
    for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++) {
        const struct service *other = core_service(view->core, ties[t].other);
        int64_t changed_ms = view_wall_ms(view, other->back_ms);
        bool is_over = newest == NULL || changed_ms <= since_wall_ms ||
                       (newest->started_wall_ms > changed_ms && newest->state != STATE_OK);
        if (ties[t].kind == DEPENDENCY_INHIBITED_BY &&
            (view->is_planned == NULL || !view->is_planned[ties[t].other]) &&
            !shared_cause_is_unrelated(view->core, service, ties[t], check) &&
            (view_service_fails(view->core, ties[t].other)
                 ? is_explained_by(view, ties[t].other, since_wall_ms)
                 : !is_over))
            return ties[t].other;
    }
    return NONE;
}

/* What is known of an object that the state has. */
static void find_reasons(const struct view *view, const struct finding *f,
                         struct notify_problem *problem)
{
    struct observed newest;
    int32_t check = f->check != NONE ? f->check : notify_check_of(view->core, &f->about);
    bool is_seen = check != NONE && view_result(view, check, &newest);
    if (!finding_flaps(view, f) && f->state != STATE_UNKNOWN) /* The state dates what was known. */
        problem->state_wall_ms = problem->course.since_wall_ms;
    problem->is_unconnected = f->check != NONE && view_cannot_connect(view, f->check);
    problem->news_ms = f->check == NONE ? 0 : check_news_ms(view->core, f->check, true);
    problem->major_news_ms = f->check == NONE ? 0 : check_news_ms(view->core, f->check, false);
    problem->news_wall_ms = view_wall_ms(view, problem->news_ms);
    if (f->check != NONE) {
        const struct check *named = core_check(view->core, f->check);
        const struct check_news *news = &core_check_more(view->core, named)->news;
        problem->earlier_news_ms = news->before_ms;
        if (news->state == check_vote(named) && !problem->is_unconnected)
            problem->items = news->items.tally;
    }
    problem->is_stale =
        f->check != NONE && ((is_seen && strcmp(newest.reason, "stale") == 0) ||
                             check_has_lost_result(core_check(view->core, f->check)));
    problem->rests = is_seen && view_rests(view, &newest);
    /* No other service can make a certificate expire. */
    bool is_of_certificate =
        f->is_of_check && (f->state == STATE_WARNING || view_check_serves(view->core, f->check)) &&
        survey_views(view->core, f->check).by_cause[CAUSE_CERTIFICATE] != 0;
    if (f->about.service == NONE || is_of_certificate)
        return;
    /* No result of a check will ever confirm a problem such as an expired address. */
    problem->inhibited_by =
        cause_of(view, f->about.service, f->check, problem->course.since_wall_ms,
                 is_seen && f->check != NONE ? &newest : NULL);
}

static bool is_spoken_for(const struct view *view, const struct finding *f)
{
    while (f->cause != NONE && f->about.node != NONE) {
        f = &view->findings[f->cause];
        if (f->speaks_for_members)
            return true;
    }
    return false;
}

/* A receiver that selects a service hears of its checks, unless that of a member says it all. */
static enum dependence dependence_of(const struct view *view, const struct finding *f)
{
    if (f->cause == NONE || f->link == LINK_ALIKE)
        return DEPENDENCE_NONE;
    if (f->link == LINK_IMPLIED)
        return f->about.member == NONE || (view_member_fails(view->core, f->about.member) &&
                                           !election_excuses_member(view->core, f->about.member))
                   ? DEPENDENCE_MUTE
                   : DEPENDENCE_FULL;
    if (finding_is_behind_parent(view, f) || is_spoken_for(view, f))
        return DEPENDENCE_FULL;
    return f->state == STATE_CRITICAL ? DEPENDENCE_NONE : DEPENDENCE_MINOR;
}

static void read_finding(const struct view *view, const struct finding *f, uint32_t source,
                         struct notify_problem *problem)
{
    *problem = (struct notify_problem){.state = f->state,
                                       .course = course_of_finding(view, f),
                                       .service = f->about.service,
                                       .node = f->about.node,
                                       .quiet = f->quiet,
                                       .is_worse_than_known = f->is_new_since_ack,
                                       .is_news_minor = f->is_news_minor,
                                       .dependence = dependence_of(view, f),
                                       .is_recovering = f->is_recovering,
                                       .reread_ms = discovered_reread_ms(view, f),
                                       .is_notified_once = f->is_notified_once,
                                       .inhibited_by = NONE,
                                       .source = source};
    if (f->silence != NULL)
        problem->quiet_wall_ms = f->silence->since_wall_ms;
    finding_key(view, f, problem->object);
    notify_find_audience(view, f, problem);
    if (object_exists(&f->about))
        find_reasons(view, f, problem);
    problem->course.failing_items = problem->items.failing;
    problem->course.critical_items = problem->items.critical;
    /* What a node explains may recover after it. The member that a service has left will not. */
    bool is_subsumed =
        problem->dependence == DEPENDENCE_FULL ||
        (problem->dependence == DEPENDENCE_MINOR && view->findings[f->cause].about.service == NONE);
    problem->course.subsumed = notify_is_mute(problem) ? SUBSUMED_FOR_ALL
                               : is_subsumed           ? SUBSUMED_FOR_SOME
                                                       : SUBSUMED_NOT;
}

void notify_problem_of(const struct view *view, const struct finding *f,
                       struct notify_problem chain[NOTIFY_CHAIN_MAX])
{
    read_finding(view, f, NOTIFY_NO_SOURCE, &chain[0]);
    Ephor__ProblemCourse last = course_recall(view, chain[0].object);
    course_continue(&chain[0].course, &last, view);
    for (int k = 1; k < NOTIFY_CHAIN_MAX && f->cause != NONE; k++) {
        f = &view->findings[f->cause];
        read_finding(view, f, NOTIFY_NO_SOURCE, &chain[k]);
        chain[k - 1].cause = &chain[k];
    }
}

/* ---------------------------------------------------------------- certificates */

/* The own one, under the name by which all controllers know it; the view has the others. */
static void describe_certificate(const struct view *view, struct problem *problem)
{
    const Ephor__FeedState *state = view->feed->state;
    for (size_t i = 0; state != NULL && state->members != NULL && i < state->members->n_members;
         i++) {
        const Ephor__ClusterMember *member = state->members->members[i];
        const Ephor__Certificate *certificate = view_certificate(view->feed, member->id);
        if (member->id != view->feed->controller || certificate == NULL ||
            certificate->expires_s == 0)
            continue;
        int64_t days = view_days_left(certificate, view->now_wall_ms);
        if (days >= PKI_WARN_DAYS)
            continue;
        problem->state = days < PKI_ALARM_DAYS ? STATE_CRITICAL : STATE_WARNING;
        text_format(problem->object, sizeof(problem->object), "certificate of %s", member->name);
        text_format(problem->text, sizeof(problem->text),
                    days < 0 ? "it has expired" : "it expires in %lld days", (long long)days);
        text_format(problem->diagnosis.next, sizeof(problem->diagnosis.next),
                    "run 'ephorctl cluster renew' on %s", member->name);
    }
}

/* ---------------------------------------------------------------- all */

static int by_object(const void *a, const void *b)
{
    const struct notify_problem *x = a, *y = b;
    int order = strcmp(x->object, y->object);
    if (order == 0)
        order = notify_is_mute(x) - notify_is_mute(y);
    if (order == 0)
        order = (int)y->course.gravity - (int)x->course.gravity;
    return order != 0 ? order : (x->source > y->source) - (x->source < y->source);
}

static struct notify_problem *find(const struct notify_problems *problems, uint32_t count,
                                   const char *object)
{
    uint32_t low = 0, high = count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = strcmp(problems->list[middle].object, object);
        if (order == 0)
            return &problems->list[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

/* Sort, and of several about one object keep the worst. */
static void merge(struct notify_problems *problems)
{
    uint32_t kept = 0;
    if (problems->count > 0)
        qsort(problems->list, problems->count, sizeof(problems->list[0]), by_object);
    for (uint32_t i = 0; i < problems->count; i++)
        if (kept == 0 || strcmp(problems->list[kept - 1].object, problems->list[i].object) != 0)
            problems->list[kept++] = problems->list[i];
    problems->count = kept;
}

/* The nearest cause that is in the list. Problems that share a key must not make a cycle. */
static void link_causes(struct notify_problems *problems, const struct view *view)
{
    for (struct notify_problem *p = problems->list; p < problems->list + problems->count; p++) {
        const struct finding *f = notify_finding_of(view, p);
        char key[ID_SIZE];
        while (f != NULL && f->cause != NONE && p->cause == NULL) {
            f = &view->findings[f->cause];
            const struct notify_problem *cause =
                find(problems, problems->count, finding_key(view, f, key));
            if (cause != NULL && cause->state != STATE_OK && notify_root(cause) != p)
                p->cause = cause;
        }
    }
}

/* The last look is ahead of the log, or the log cannot take records. */
static Ephor__ProblemCourse recall(const struct view *view, const struct notify_problems *before,
                                   const char *key)
{
    const struct notify_problem *last = find(before, before->count, key);
    return last != NULL ? last->course : course_recall(view, key);
}

static void continue_courses(struct notify_problems *problems, const struct view *view,
                             const struct notify_problems *before)
{
    enum { OLD_MS = 60000 };
    for (struct notify_problem *p = problems->list; p < problems->list + problems->count; p++) {
        Ephor__ProblemCourse last = recall(view, before, p->object);
        course_continue(&p->course, &last, view);
        /* An old problem that the last look did not have was a part of another one until now. */
        if (last.state == STATE_OK && before->list != NULL &&
            view->now_wall_ms - p->course.since_wall_ms > OLD_MS)
            p->course.alone_wall_ms = view->now_wall_ms;
    }
}

/* While results are missing after a restart, the course of a problem stands still. */
static void add_absent(struct notify_problems *problems, const struct view *view,
                       const struct notify_problems *before, const char *key)
{
    Ephor__ProblemCourse last = recall(view, before, key);
    struct object about;
    Ephor__ProblemCourse next = course_of_absence(view, key, &last, &about);
    struct notify_problem *absent = &problems->list[problems->count++];
    *absent = (struct notify_problem){.state = (enum state)next.state,
                                      .service = about.service,
                                      .node = about.node,
                                      .dependence = next.state == STATE_OK ? DEPENDENCE_NONE
                                                                           : DEPENDENCE_MUTE,
                                      .inhibited_by = NONE,
                                      .source = NOTIFY_NO_SOURCE};
    text_copy(absent->object, sizeof(absent->object), key);
    course_continue(&next, &last, view);
    absent->course = absent->state == STATE_UNKNOWN ? last : next;
}

/* Adds the problems that the view no longer shows, but that are open or known to a receiver. */
static void add_all_absent(struct notify_problems *problems, const struct view *view,
                           const struct notify_problems *before)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    const struct problem_records *records = &view->feed->machine.problems;
    uint32_t count = problems->count;
    for (uint32_t r = 0; r < notifications->receiver_count; r++) {
        const struct notified_receiver *receiver = &notifications->receivers[r];
        for (uint32_t i = 0; i < receiver->count; i++) {
            const char *key = receiver->problems[i].object;
            if (find(problems, count, key) == NULL &&
                notifications_find_notified(notifications, key) == &receiver->problems[i])
                add_absent(problems, view, before, key);
        }
    }
    for (uint32_t i = 0; i < records->count; i++) {
        const char *key = records->list[i]->key;
        if (records->list[i]->course->state != STATE_OK && find(problems, count, key) == NULL &&
            notifications_find_notified(notifications, key) == NULL)
            add_absent(problems, view, before, key);
    }
    if (problems->count > count)
        merge(problems);
}

const struct notify_problem *notify_problems_find(const struct notify_problems *problems,
                                                  const char *key)
{
    return find(problems, problems->count, key);
}

bool notify_problems_include(const struct notify_problems *problems, const char *key)
{
    const struct notify_problem *problem = find(problems, problems->count, key);
    return problem != NULL && problem->state != STATE_OK;
}

/* Nobody else can tell whether it is over; of a controller that is alone there is nobody else. */
static bool is_private(const struct view *view, const struct finding *f)
{
    char name[ID_SIZE];
    const Ephor__FeedState *state = view->feed->state;
    bool is_alone = state == NULL || state->members == NULL || state->members->n_members < 2;
    return f < view->findings + view->own_total &&
           (!is_alone || strcmp(finding_name(view, f, name), "certificate") == 0);
}

/* For receivers, a cause that was repaired is over. */
static void add_problem(struct notify_problems *problems, const struct view *view, uint32_t i)
{
    const struct finding *f = &view->findings[view->order[i]];
    if (!is_private(view, f) && f->kind != FINDING_REPAIRED)
        read_finding(view, f, i, &problems->list[problems->count++]);
}

static void add_certificate(struct notify_problems *problems, const struct view *view)
{
    struct problem *from = &problems->certificate;
    describe_certificate(view, from);
    if (from->state == STATE_OK)
        return;
    struct notify_problem *problem = &problems->list[problems->count++];
    *problem = (struct notify_problem){.state = from->state,
                                       .course = course_of_state(from->state),
                                       .source = view->problem_total,
                                       .inhibited_by = NONE,
                                       .service = NONE,
                                       .node = NONE};
    text_copy(problem->object, sizeof(problem->object), from->object);
    notify_find_audience(view, NULL, problem);
    const struct silence *silence = notifications_silence_by_name(
        &view->feed->machine.notifications, from->object, view->now_wall_ms);
    Ephor__ProblemCourse last = course_recall(view, from->object), course = problem->course;
    course_continue(&course, &last, view);
    problem->course.quiet = problem->quiet = silence_quiet(silence);
    problem->quiet_wall_ms = silence == NULL ? 0 : silence->since_wall_ms;
    problem->is_worse_than_known = problem->quiet == QUIET_ACKNOWLEDGED &&
                                   from->state == STATE_CRITICAL &&
                                   view_wall_ms(view, course.raised_ms) > silence->since_wall_ms;
}

bool notify_problems_init(struct notify_problems *problems, const struct view *view,
                          const struct notify_problems *before)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    uint32_t room =
        view->problem_total + notifications->told_count + view->feed->machine.problems.count;
    *problems = (struct notify_problems){.list = calloc(room + 1, sizeof(problems->list[0]))};
    if (problems->list == NULL)
        return false;
    for (uint32_t i = 0; i < view->problem_total; i++)
        add_problem(problems, view, i);
    add_certificate(problems, view);
    merge(problems);
    continue_courses(problems, view, before);
    add_all_absent(problems, view, before);
    link_causes(problems, view);
    notify_mark_unconfirmed(problems, view);
    return true;
}

void notify_problems_close(struct notify_problems *problems)
{
    free(problems->list);
    *problems = (struct notify_problems){.list = NULL};
}

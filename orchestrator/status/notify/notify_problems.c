#include "orchestrator/status/notify/notify_problems.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/check_news.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/status/fleet/discovered.h"
#include "orchestrator/status/notify/notify_audience.h"
#include "orchestrator/status/notify/notify_recheck.h"
#include "orchestrator/status/view/findings.h"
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

/* The service that is down and on which this one hangs, or NONE. When that is well again, answers
 * of before say nothing: it goes on to be the cause until this one was found to be bad since. */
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
            !shared_cause_is_unrelated(view->core, service, ties[t], check) &&
            (view_service_fails(view->core, ties[t].other) || !is_over))
            return ties[t].other;
    }
    return NONE;
}

/* What is known of an object that the state has. */
static void find_reasons(const struct view *view, const struct finding *f,
                         struct notify_problem *problem)
{
    struct observed newest;
    char text[TEXT_SIZE];
    int32_t check = f->check != NONE ? f->check : notify_check_of(view->core, &f->about);
    bool is_seen = check != NONE && view_result(view, check, &newest);
    problem->since_wall_ms = view_wall_ms(view, finding_since_ms(view, f));
    if (f->kind != FINDING_SERVICE || !view_flaps(view, f->about.service, text))
        problem->state_wall_ms = problem->since_wall_ms;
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
    problem->rests = is_seen && view_rests(view, &newest);
    /* No other service can make a certificate expire. */
    bool is_of_certificate =
        f->is_of_check && (f->state == STATE_WARNING || view_check_serves(view->core, f->check)) &&
        survey_views(view->core, f->check).by_cause[CAUSE_CERTIFICATE] != 0;
    if (f->about.service == NONE || is_of_certificate)
        return;
    /* No result of a check will ever confirm a problem such as an expired address. */
    problem->inhibited_by = cause_of(view, f->about.service, f->check, problem->since_wall_ms,
                                     is_seen && f->check != NONE ? &newest : NULL);
    int32_t vip = f->kind == FINDING_SERVICE ? view_lost_vip(view->core, f->about.service) : NONE;
    int32_t holder = vip == NONE ? NONE : core_vip(view->core, vip)->holder;
    if (holder != NONE && node_is_unreachable(core_node(view->core, holder)))
        problem->lost_holder = core_node(view->core, holder)->name;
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
    finding_key(view, f, problem->object);
    notify_find_audience(view, f, problem);
    if (object_exists(&f->about))
        find_reasons(view, f, problem);
}

void notify_problem_of(const struct view *view, const struct finding *f,
                       struct notify_problem chain[NOTIFY_CHAIN_MAX])
{
    read_finding(view, f, NOTIFY_NO_SOURCE, &chain[0]);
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
    if (order != 0 || x->state == y->state)
        return order != 0 ? order : (x->source > y->source) - (x->source < y->source);
    return state_is_worse(x->state, y->state) ? -1 : 1;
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

/* What is no problem of its own any more may still not be well, under another key. */
static void judge_ended(const struct view *view, struct notify_problem *ended)
{
    struct object about = {.service = NONE, .node = NONE};
    if (view->core == NULL || !object_find(view->core, ended->object, &about))
        return;
    ended->service = about.service;
    ended->node = about.node;
    ended->state = about.seat == 0 && (about.vip == NONE || about.check != NONE)
                       ? object_state(view->core, &about)
                       : STATE_OK;
    if (about.check == NONE && ended->state == STATE_WARNING && only_checks_warn(view, &about))
        ended->state = STATE_OK;
    if (about.check != NONE && about.member != NONE && core_is_idle(view->core, about.member))
        ended->state = STATE_OK; /* the service has moved, and is stopped there */
    if (about.check != NONE && site_excuses_check(view->core, core_check(view->core, about.check)))
        ended->state = STATE_OK;
    if (ended->state == STATE_OK && about.service != NONE && about.node == NONE &&
        pool_is_unsteady(view->core, core_service(view->core, about.service)))
        ended->state = STATE_WARNING;
    if (about.service != NONE && core_service(view->core, about.service)->is_stopped)
        ended->state = STATE_OK;
    ended->dependence = ended->state == STATE_OK ? DEPENDENCE_NONE : DEPENDENCE_MUTE;
}

/* Of which somebody was told, and which are no problems any more. */
static void add_ended(struct notify_problems *problems, const struct view *view)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    uint32_t count = problems->count;
    for (uint32_t r = 0; r < notifications->receiver_count; r++) {
        const struct notified_receiver *receiver = &notifications->receivers[r];
        for (uint32_t i = 0; i < receiver->count; i++) {
            const char *object = receiver->problems[i].object;
            if (find(problems, count, object) != NULL ||
                notifications_find_notified(notifications, object) != &receiver->problems[i])
                continue;
            struct notify_problem *ended = &problems->list[problems->count++];
            *ended = (struct notify_problem){
                .service = NONE, .node = NONE, .inhibited_by = NONE, .source = NOTIFY_NO_SOURCE};
            text_copy(ended->object, sizeof(ended->object), object);
            judge_ended(view, ended);
        }
    }
    if (problems->count > count)
        merge(problems);
}

static bool depends(const struct notify_problem *problem)
{
    return problem->dependence >= DEPENDENCE_FULL || problem->is_recovering;
}

static bool is_planned(const struct notify_problem *problem)
{
    return problem->quiet == QUIET_DOWNTIME || problem->quiet == QUIET_MAINTENANCE;
}

/* A check that reports again what it did before the outage of its node has not become worse. */
static void date_changes(struct notify_problem *problem, const struct notify_problem *last,
                         int64_t now_wall_ms)
{
    bool is_worse = state_is_worse(problem->state, last->state) && !notify_is_mute(last) &&
                    !notify_is_mute(problem);
    bool is_better = state_is_worse(last->state, problem->state);
    problem->worse_wall_ms = is_worse ? now_wall_ms : is_better ? 0 : last->worse_wall_ms;
    problem->better_wall_ms = is_better ? now_wall_ms : last->better_wall_ms;
    bool has_same_items = problem->items.failing == last->items.failing &&
                          problem->items.critical == last->items.critical;
    problem->items_wall_ms = has_same_items ? last->items_wall_ms : now_wall_ms;
    problem->recheck_wall_ms =
        is_planned(last) && !is_planned(problem) ? now_wall_ms : last->recheck_wall_ms;
    problem->unacked_wall_ms = last->quiet == QUIET_ACKNOWLEDGED && problem->quiet == QUIET_NOT
                                   ? now_wall_ms
                                   : last->unacked_wall_ms;
    problem->alone_wall_ms =
        depends(last) && (!depends(problem) || notify_is_mute(last) > notify_is_mute(problem))
            ? now_wall_ms
            : last->alone_wall_ms;
}

/* When what the state does not date was seen first; a state that got worse began with the better
 * one. */
static void date(struct notify_problems *problems, const struct notify_problems *before,
                 int64_t now_wall_ms)
{
    for (uint32_t i = 0; i < problems->count; i++) {
        struct notify_problem *problem = &problems->list[i];
        const struct notify_problem *last = find(before, before->count, problem->object);
        bool is_same = last != NULL && (last->state == STATE_OK) == (problem->state == STATE_OK);
        if (is_same &&
            (problem->since_wall_ms == 0 || last->since_wall_ms < problem->since_wall_ms))
            problem->since_wall_ms = last->since_wall_ms;
        if (problem->since_wall_ms == 0 || problem->since_wall_ms > now_wall_ms)
            problem->since_wall_ms = now_wall_ms;
        if (is_same)
            date_changes(problem, last, now_wall_ms);
    }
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
                                       .source = view->problem_total,
                                       .inhibited_by = NONE,
                                       .service = NONE,
                                       .node = NONE};
    text_copy(problem->object, sizeof(problem->object), from->object);
    notify_find_audience(view, NULL, problem);
    const struct silence *silence = notifications_silence_by_name(
        &view->feed->machine.notifications, from->object, view->now_wall_ms);
    problem->quiet = silence_quiet(silence);
    problem->is_worse_than_known = problem->quiet == QUIET_ACKNOWLEDGED &&
                                   from->state == STATE_CRITICAL &&
                                   view_was_minor_at(view, from->object, silence);
}

bool notify_problems_init(struct notify_problems *problems, const struct view *view,
                          const struct notify_problems *before)
{
    const struct notifications *notifications = &view->feed->machine.notifications;
    uint32_t room = view->problem_total + notifications->told_count;
    *problems = (struct notify_problems){.list = calloc(room + 1, sizeof(problems->list[0]))};
    if (problems->list == NULL)
        return false;
    for (uint32_t i = 0; i < view->problem_total; i++)
        add_problem(problems, view, i);
    add_certificate(problems, view);
    merge(problems);
    add_ended(problems, view);
    link_causes(problems, view);
    date(problems, before, view->now_wall_ms);
    notify_mark_unconfirmed(problems, view);
    return true;
}

void notify_problems_close(struct notify_problems *problems)
{
    free(problems->list);
    *problems = (struct notify_problems){.list = NULL};
}

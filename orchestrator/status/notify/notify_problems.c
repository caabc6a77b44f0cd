#include "orchestrator/status/notify/notify_problems.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/view/findings.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki.h"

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

/* The check that tells it; NONE. */
static int32_t check_of(const struct core *core, const struct object *o)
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
        if (check != NONE && core_check(core, check)->state != STATE_OK)
            return check;
        found = found == NONE ? check : found;
    }
    return found;
}

/* The service that is down and on which this one hangs, or NONE. When that is well again, answers
 * of before say nothing: it goes on to be the cause until this one was found to be bad since. */
static int32_t cause_of(const struct view *view, int32_t service, int64_t since_wall_ms,
                        const struct observed *newest)
{
    const struct tie *ties = core_service_more(view->core, core_service(view->core, service))->ties;
    for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++) {
        const struct service *other = core_service(view->core, ties[t].other);
        int64_t changed_ms = view_wall_ms(view, other->state_since_ms);
        bool is_over = newest == NULL || changed_ms <= since_wall_ms ||
                       (newest->started_wall_ms > changed_ms && newest->state != STATE_OK);
        if (ties[t].kind == DEPENDENCY_INHIBITED_BY && (other->state == STATE_CRITICAL || !is_over))
            return ties[t].other;
    }
    return NONE;
}

/* What is known of an object that the state has. */
static void find_reasons(const struct view *view, const struct object *o,
                         struct notify_problem *problem)
{
    struct observed newest;
    int32_t check = check_of(view->core, o);
    bool is_seen = check != NONE && view_result(view, check, &newest);
    problem->since_wall_ms = view_wall_ms(view, object_since_ms(view->core, o));
    problem->rests = is_seen && view_rests(view, &newest);
    if (o->service != NONE)
        problem->inhibited_by =
            cause_of(view, o->service, problem->since_wall_ms, is_seen ? &newest : NULL);
}

static bool is_notified(const struct view *view, const char *object)
{
    const struct attention *attention = &view->feed->machine.attention;
    for (uint32_t i = 0; i < attention->receiver_count; i++)
        if (attention_notified(&attention->receivers[i], object) != NULL)
            return true;
    return false;
}

/* A second failing check is a problem under its own name. It keeps that name when the first one
 * recovers and the view begins to list it under that of its target. */
static const char *name_of(const struct view *view, const struct problem *problem)
{
    int32_t i = problem->finding->check;
    const struct check *check = i == NONE ? NULL : core_check(view->core, i);
    return check != NULL && !check->failover && problem->finding->cause == NONE &&
                   is_notified(view, core_check_id(view->core, check))
               ? core_check_id(view->core, check)
               : problem->object;
}

void notify_problem_of(const struct view *view, uint32_t i, struct notify_problem *problem)
{
    const struct problem *from = &view->problems[i];
    const struct finding *f = from->finding;
    char text[TEXT_SIZE];
    *problem = (struct notify_problem){
        .state = from->state, .source = i, .inhibited_by = NONE, .service = NONE, .node = NONE};
    text_copy(problem->object, sizeof(problem->object),
              f == NULL ? from->object : name_of(view, from));
    if (f == NULL)
        return;
    problem->service = f->about.service;
    problem->node = f->about.node;
    problem->quiet = f->quiet;
    problem->is_worse_than_known = f->is_new_since_ack;
    problem->is_consequence = f->cause != NONE;
    problem->inhibited_by_parent = from->diagnosis.kind == DIAGNOSIS_PARENT || f->is_implied;
    if (object_exists(&f->about))
        find_reasons(view, &f->about, problem);
    if (f->kind == FINDING_SERVICE && view_flaps(view, f->about.service, text))
        problem->state = STATE_CRITICAL; /* at each moment: else it would get worse each time */
}

/* ---------------------------------------------------------------- what is said of it */

void notify_problem_item(const struct view *view, const struct notify_problem *problem,
                         struct notice_item *item)
{
    *item = (struct notice_item){.state = problem->state, .since_wall_ms = problem->since_wall_ms};
    text_copy(item->object, sizeof(item->object), problem->object);
    if (problem->service != NONE)
        text_copy(item->service, sizeof(item->service),
                  service_name(core_service(view->core, problem->service)));
    if (problem->node != NONE)
        text_copy(item->node, sizeof(item->node), core_node(view->core, problem->node)->name);
    if (problem->state == STATE_OK) {
        text_copy(item->text, sizeof(item->text), "is ok again");
        return;
    }
    if (problem->source == NOTIFY_NO_SOURCE) {
        text_format(item->text, sizeof(item->text), "still %s", state_name(problem->state));
        return;
    }
    text_copy_words(item->text, sizeof(item->text), view->problems[problem->source].text);
    text_copy_words(item->advice, sizeof(item->advice),
                    view->problems[problem->source].diagnosis.next);
}

/* The node that a script for Nagios wants to hear of; of a service that is nowhere, its first. */
static int32_t place_of(const struct core *core, const struct notify_problem *problem)
{
    if (problem->node != NONE || problem->service == NONE)
        return problem->node;
    const struct service *s = core_service(core, problem->service);
    int32_t member = s->active != NONE ? s->active : s->member_count > 0 ? s->member_first : NONE;
    return member == NONE ? NONE : core_member(core, member)->node;
}

struct notice_past notify_problem_past(const struct view *view,
                                       const struct notify_problem *problem, const char *receiver)
{
    const struct notified_problem *told = attention_notified(
        attention_receiver(&view->feed->machine.attention, receiver), problem->object);
    struct notice_past past = {.before = told == NULL ? STATE_OK : told->state,
                               .times = told == NULL ? 1 : told->times + 1};
    struct object object;
    struct observed result;
    int32_t check = NONE;
    int32_t node = place_of(view->core, problem);
    if (node != NONE) {
        text_copy(past.node, sizeof(past.node), core_node(view->core, node)->name);
        text_copy(past.address, sizeof(past.address), core_node(view->core, node)->address);
    }
    if (object_find(view->core, problem->object, &object))
        check = check_of(view->core, &object);
    if (check == NONE)
        return past;
    past.attempts = problem->state == STATE_OK ? core_check(view->core, check)->rise
                                               : core_check(view->core, check)->fall;
    if (view_result(view, check, &result))
        text_copy(past.figures, sizeof(past.figures), result.perfdata);
    return past;
}

/* ---------------------------------------------------------------- certificates */

static struct problem *new_problem(struct view *view, enum state state)
{
    view->problem_total++;
    if (view->problem_count == view->problems_max)
        return NULL;
    struct problem *problem = &view->problems[view->problem_count++];
    *problem = (struct problem){.state = state};
    return problem;
}

/* The own one, under the name by which all controllers know it; the view has the others. */
static void add_certificate(struct view *view)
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
        struct problem *problem =
            days >= PKI_WARN_DAYS
                ? NULL
                : new_problem(view, days < PKI_ALARM_DAYS ? STATE_CRITICAL : STATE_WARNING);
        if (problem == NULL)
            continue;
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
    if (order != 0 || x->state == y->state)
        return order != 0 ? order : (x->source > y->source) - (x->source < y->source);
    return view_is_worse(x->state, y->state) ? -1 : 1;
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
    for (uint32_t i = 0; i < problems->count; i++) {
        const struct notify_problem *problem = &problems->list[i];
        struct notify_problem *last = kept == 0 ? NULL : &problems->list[kept - 1];
        if (last == NULL || strcmp(last->object, problem->object) != 0) {
            problems->list[kept++] = *problem;
            continue;
        }
        last->inhibited_by_parent = last->inhibited_by_parent && problem->inhibited_by_parent;
        if (problem->since_wall_ms > 0 &&
            (last->since_wall_ms == 0 || problem->since_wall_ms < last->since_wall_ms))
            last->since_wall_ms = problem->since_wall_ms;
    }
    problems->count = kept;
}

/* What is no problem of its own any more may still not be well: a member that became the active
 * one, a check that its target's problem names, a target whose check has a problem of its own. */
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
    if (about.check != NONE && about.member != NONE && core_is_idle(view->core, about.member))
        ended->state = STATE_OK; /* the service has moved, and is stopped there */
    ended->inhibited_by_parent = ended->state != STATE_OK; /* no word of it alone */
}

/* Of which somebody was told, and which are no problems any more. */
static void add_ended(struct notify_problems *problems, const struct view *view, uint32_t room)
{
    const struct attention *attention = &view->feed->machine.attention;
    uint32_t count = problems->count;
    for (uint32_t r = 0; r < attention->receiver_count; r++) {
        const struct notified_receiver *receiver = &attention->receivers[r];
        for (uint32_t i = 0; i < receiver->count && problems->count < room; i++) {
            const char *object = receiver->problems[i].object;
            if (find(problems, count, object) != NULL)
                continue;
            struct notify_problem *ended = &problems->list[problems->count++];
            *ended = (struct notify_problem){
                .service = NONE, .node = NONE, .inhibited_by = NONE, .source = NOTIFY_NO_SOURCE};
            text_copy(ended->object, sizeof(ended->object), object);
            judge_ended(view, ended);
        }
    }
    merge(problems);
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
            problem->worse_wall_ms =
                view_is_worse(problem->state, last->state) ? now_wall_ms : last->worse_wall_ms;
    }
}

/* Nobody else can tell whether it is over; of a controller that is alone there is nobody else. */
static bool is_private(const struct view *view, const struct problem *problem)
{
    const Ephor__FeedState *state = view->feed->state;
    bool is_alone = state == NULL || state->members == NULL || state->members->n_members < 2;
    return problem->finding != NULL && problem->finding < view->findings + view->own_total &&
           (!is_alone || strcmp(problem->object, "certificate") == 0);
}

static uint32_t count_told(const struct attention *attention)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < attention->receiver_count; i++)
        count += attention->receivers[i].count;
    return count;
}

bool notify_problems_init(struct notify_problems *problems, struct view *view,
                          const struct notify_problems *before)
{
    const struct attention *attention = &view->feed->machine.attention;
    add_certificate(view);
    uint32_t room = view->problem_count + count_told(attention);
    *problems = (struct notify_problems){.list = calloc(room + 1, sizeof(problems->list[0]))};
    if (problems->list == NULL)
        return false;
    for (uint32_t i = 0; i < view->problem_count; i++)
        if (!is_private(view, &view->problems[i]))
            notify_problem_of(view, i, &problems->list[problems->count++]);
    merge(problems);
    if (view->problem_count == view->problem_total) /* else what is missing may just not fit */
        add_ended(problems, view, room);
    date(problems, before, view->now_wall_ms);
    return true;
}

void notify_problems_close(struct notify_problems *problems)
{
    free(problems->list);
    *problems = (struct notify_problems){.list = NULL};
}

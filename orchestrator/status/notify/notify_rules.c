#include "orchestrator/status/notify/notify_rules.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/machine/hours.h"
#include "orchestrator/status/view/view.h"

#include <stdlib.h>
#include <string.h>

#define NEVER INT64_MAX

enum { CLOCKS_DIFFER_MS = 60000 }; /* of controllers that led one after the other */

/* A moment that is to have been. One far ahead is from before the clock was set back: long ago. */
static int64_t past(int64_t wall_ms, int64_t now_ms)
{
    return wall_ms > now_ms + CLOCKS_DIFFER_MS ? 0 : wall_ms;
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

/* Rule 8. What is about no service and no node is for everybody. */
bool notify_is_selected(const Ephor__Receiver *r, const struct notify_problem *problem)
{
    return r->n_select == 0 || (problem->service == NONE && problem->node == NONE) ||
           is_among(r->services, r->n_services, problem->service) ||
           is_among(r->nodes, r->n_nodes, problem->node);
}

/* Whoever hears of what is down need not hear of what hangs on it. */
static bool knows_cause(const Ephor__Receiver *r, const struct notify_problem *problem)
{
    return problem->inhibited_by_parent ||
           (problem->inhibited_by != NONE &&
            (r->n_select == 0 || is_among(r->services, r->n_services, problem->inhibited_by)));
}

/* Outside of the hours of its check: that it is not known is no news. */
static bool is_unasked(const struct notify_problem *problem)
{
    return problem->rests && problem->state == STATE_UNKNOWN;
}

/* Rule 6. */
static bool is_quiet(const Ephor__Receiver *receiver, const struct notify_problem *problem)
{
    bool is_covered = !problem->is_worse_than_known || receiver->ignores_worse;
    return problem->quiet != QUIET_NOT && (problem->quiet != QUIET_ACKNOWLEDGED || is_covered);
}

static bool is_bad_enough(const Ephor__Receiver *receiver, enum state state)
{
    return state != STATE_OK && !view_is_worse((enum state)(receiver->severity & 3), state);
}

enum news { /* what is to be said of a problem now */
            NEWS_NONE,
            NEWS_NEW,
            NEWS_WORSE,
            NEWS_REMINDER,
            NEWS_OVER,
};

/* due: when, NEVER: not by time alone. */
static enum news judge(const Ephor__Receiver *receiver, const struct notified_problem *told,
                       const struct notify_problem *problem, int64_t now_ms, int64_t *due_ms)
{
    *due_ms = NEVER;
    if (problem->state == STATE_OK) {
        *due_ms = past(problem->since_wall_ms, now_ms);
        return told == NULL ? NEWS_NONE : NEWS_OVER;
    }
    if (is_quiet(receiver, problem) || knows_cause(receiver, problem) || is_unasked(problem) ||
        !is_bad_enough(receiver, problem->state) || !notify_is_selected(receiver, problem))
        return NEWS_NONE;
    if (told == NULL) {
        *due_ms = past(problem->since_wall_ms, now_ms) + receiver->after_ms;
        return NEWS_NEW;
    }
    if (view_is_worse(problem->state, told->state)) {
        *due_ms = 0;
        return NEWS_WORSE;
    }
    int64_t worse_ms = past(problem->worse_wall_ms, now_ms);
    if (problem->state == told->state && worse_ms > past(told->last_wall_ms, now_ms)) {
        *due_ms = worse_ms + receiver->after_ms;
        return NEWS_NEW;
    }
    if (receiver->repeat_ms == 0 ||
        (problem->rests && receiver->kind != EPHOR__RECEIVER_KIND__ALERTMANAGER)) /* it forgets */
        return NEWS_NONE;
    *due_ms = past(told->last_wall_ms, now_ms) + receiver->repeat_ms;
    return NEWS_REMINDER;
}

/* ---------------------------------------------------------------- the next message */

struct look { /* at all problems, for one receiver */
    const Ephor__Receiver *receiver;
    const struct notified_receiver *record;
    const struct notify_problem *problems;
    uint32_t count;
    int64_t now_ms;
    struct notify_due *due;
};

static int64_t min_of(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static const struct notified_problem *reported_to(const struct look *look, uint32_t i)
{
    return attention_notified(look->record, look->problems[i].object);
}

static void add(struct look *look, uint32_t i)
{
    look->due->items[look->due->count++] = i;
}

/* Not before `at_ms`. */
static void wait_until(struct look *look, int64_t at_ms)
{
    look->due->next_wall_ms = min_of(look->due->next_wall_ms, at_ms);
}

/* Rules 1, 2 and 4. */
static bool find_news(struct look *look)
{
    int64_t first_ms = NEVER, last_ms = 0, due_ms;
    bool is_worse = false;
    for (uint32_t i = 0; i < look->count; i++) {
        const struct notified_problem *told = reported_to(look, i);
        enum news news = judge(look->receiver, told, &look->problems[i], look->now_ms, &due_ms);
        if (news != NEWS_NEW && news != NEWS_WORSE)
            continue;
        is_worse = is_worse || news == NEWS_WORSE;
        first_ms = min_of(first_ms, news == NEWS_WORSE ? look->now_ms : due_ms);
        last_ms = due_ms > last_ms ? due_ms : last_ms;
        if (due_ms <= look->now_ms)
            add(look, i);
    }
    if (first_ms == NEVER)
        return false;
    int64_t at_ms = is_worse ? first_ms : min_of(first_ms + look->receiver->group_wait_ms, last_ms);
    if (at_ms < first_ms)
        at_ms = first_ms;
    if (at_ms <= look->now_ms)
        return true;
    look->due->count = 0;
    wait_until(look, at_ms);
    return false;
}

/* Which of its problems are over, and which last? */
static uint32_t count_lasting(const struct look *look, uint64_t incident, int64_t *over_ms)
{
    uint32_t lasting = 0;
    *over_ms = NEVER;
    for (uint32_t i = 0; i < look->count; i++) {
        const struct notified_problem *told = reported_to(look, i);
        if (told == NULL || told->incident != incident)
            continue;
        if (look->problems[i].state != STATE_OK)
            lasting++;
        else
            *over_ms = min_of(*over_ms, past(look->problems[i].since_wall_ms, look->now_ms));
    }
    return lasting;
}

static void add_incident(struct look *look, uint64_t incident)
{
    for (uint32_t i = 0; i < look->count; i++) {
        const struct notified_problem *told = reported_to(look, i);
        if (told != NULL && told->incident == incident)
            add(look, i);
    }
}

/* Rule 9. */
static bool find_ends(struct look *look)
{
    uint64_t seen = 0;
    for (uint32_t i = 0; i < look->count; i++) {
        const struct notified_problem *told =
            look->problems[i].state == STATE_OK ? reported_to(look, i) : NULL;
        int64_t over_ms;
        if (told == NULL || told->incident == seen)
            continue;
        seen = told->incident;
        uint32_t lasting = count_lasting(look, seen, &over_ms);
        int64_t at_ms = lasting == 0 ? over_ms : over_ms + look->receiver->group_wait_ms;
        if (at_ms > look->now_ms) {
            wait_until(look, at_ms);
            continue;
        }
        add_incident(look, seen);
        look->due->kind = lasting == 0 ? NOTICE_RECOVERY : NOTICE_REMINDER;
        look->due->incident = seen;
        return true;
    }
    return false;
}

/* Rule 5: one for all that lasts, when the first is due. */
static bool find_reminder(struct look *look)
{
    int64_t first_ms = NEVER, due_ms;
    for (uint32_t i = 0; i < look->count; i++) {
        if (judge(look->receiver, reported_to(look, i), &look->problems[i], look->now_ms,
                  &due_ms) != NEWS_REMINDER)
            continue;
        first_ms = min_of(first_ms, due_ms);
        if (due_ms <= look->now_ms || look->receiver->kind != EPHOR__RECEIVER_KIND__ALERTMANAGER)
            add(look, i); /* else those of the last message would take the room of the others */
    }
    if (first_ms <= look->now_ms) {
        look->due->kind = NOTICE_REMINDER;
        return true;
    }
    look->due->count = 0;
    wait_until(look, first_ms);
    return false;
}

static int by_state(const void *a, const void *b, void *data)
{
    const struct notify_problem *problems = data;
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    if (problems[x].state != problems[y].state)
        return view_is_worse(problems[x].state, problems[y].state) ? -1 : 1;
    if (problems[x].is_consequence != problems[y].is_consequence)
        return problems[x].is_consequence ? 1 : -1;
    return (x > y) - (x < y);
}

/* Alertmanager knows nothing but what it is sent. So what does not fit into this message is owed in
 * the next one, and what is over, which comes last, is to fit: else it fires on. */
static void cut(struct notify_due *due, const struct notify_problem *problems)
{
    uint32_t ended = 0;
    if (due->count <= NOTICE_ITEMS_MAX)
        return;
    while (ended < NOTICE_ITEMS_MAX &&
           problems[due->items[due->count - 1 - ended]].state == STATE_OK)
        ended++;
    memmove(&due->items[NOTICE_ITEMS_MAX - ended], &due->items[due->count - ended],
            ended * sizeof(due->items[0]));
    due->count = NOTICE_ITEMS_MAX;
}

/* The incident of a message that begins none. */
static uint64_t incident_of(const struct look *look)
{
    for (uint32_t i = 0; i < look->due->count; i++) {
        const struct notified_problem *told = reported_to(look, look->due->items[i]);
        if (told == NULL)
            return look->due->number;
        if (i + 1 == look->due->count)
            return reported_to(look, look->due->items[0])->incident;
    }
    return look->due->number;
}

bool notify_next(const Ephor__Receiver *receiver, const struct notified_receiver *record,
                 const struct notify_problem *problems, uint32_t count, struct notify_time now,
                 struct notify_due *due)
{
    struct look look = {.receiver = receiver,
                        .record = record,
                        .problems = problems,
                        .count = count,
                        .now_ms = now.wall_ms,
                        .due = due};
    due->kind = NOTICE_PROBLEM;
    due->number = record == NULL ? 1 : record->number + 1;
    due->incident = due->count = 0;
    due->next_wall_ms = NEVER;
    bool is_due_now = find_news(&look) || find_ends(&look) || find_reminder(&look);
    if (!is_due_now)
        return false;
    int64_t allowed_ms = notify_allowed_ms(receiver, record, now);
    if (allowed_ms > now.wall_ms) {
        due->next_wall_ms = allowed_ms;
        return false;
    }
    qsort_r(due->items, due->count, sizeof(due->items[0]), by_state, (void *)(uintptr_t)problems);
    if (receiver->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER)
        cut(due, problems);
    if (due->incident == 0)
        due->incident = incident_of(&look);
    return true;
}

/* ---------------------------------------------------------------- why */

static const char *why_not(const Ephor__Receiver *receiver, const struct notify_problem *problem)
{
    static const char *const quiet[] = {"", N_("it is acknowledged"), N_("it is in downtime"),
                                        N_("it is in maintenance")};
    if (!notify_is_selected(receiver, problem))
        return _("it receives notifications about other objects");
    if (!is_bad_enough(receiver, problem->state))
        return _("it receives critical problems only");
    return problem->inhibited_by_parent     ? _("the cause is a parent that is down")
           : is_quiet(receiver, problem)    ? _(quiet[problem->quiet])
           : knows_cause(receiver, problem) ? _("it depends on another service that is down")
           : is_unasked(problem) ? _("the present time is outside of the hours of its check")
                                 : "";
}

void notify_explain(const Ephor__Receiver *receiver, const struct notified_receiver *record,
                    const struct notify_problem *problem, struct notify_time now,
                    char text[LINE_SIZE])
{
    const struct notified_problem *told = attention_notified(record, problem->object);
    int64_t due_ms, open_ms = opening(receiver, now);
    char age[32];
    enum news news = judge(receiver, told, problem, now.wall_ms, &due_ms);
    if (told != NULL)
        text_format(text, LINE_SIZE, _("%s was notified %s ago%s"), receiver->name,
                    text_from_age(age, sizeof(age), now.wall_ms - told->first_wall_ms),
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

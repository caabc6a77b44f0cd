#include "orchestrator/status/notify/notify_rules.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/machine/hours.h"
#include "orchestrator/machine/policy/receiver_roles.h"
#include "orchestrator/status/notify/source_audience.h"
#include "orchestrator/status/view/view.h"

#include <stdlib.h>
#include <string.h>

#define NEVER INT64_MAX

enum {
    CLOCKS_DIFFER_MS = 60000, /* of controllers that led one after the other */
    ALONE_MS = 30000,         /* checks notice a repair one after the other */
    UNKNOWN_MS = 300000,      /* what was critical may still be, while there are no results */
    POLL_MS = 1000,           /* A result that confirms a problem adds nothing to the log. */
};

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

static bool is_bad_enough(const Ephor__Receiver *receiver, enum state state)
{
    return state != STATE_OK && !state_is_worse((enum state)(receiver->severity & 3), state);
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
            !notify_is_mute(cause))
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

static int64_t max_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t min_of(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Rule 9: from when on it is over for this receiver; NEVER: it is not. */
static int64_t end_ms(const Ephor__Receiver *receiver, const struct notified_problem *told,
                      const struct notify_problem *problem, int64_t now_ms)
{
    if (problem->state == STATE_OK)
        return past(problem->since_wall_ms, now_ms);
    if (is_bad_enough(receiver, problem->state) || !is_bad_enough(receiver, told->state) ||
        notify_is_mute(problem) || problem->rests)
        return NEVER;
    int64_t since_ms = max_of(problem->since_wall_ms, problem->better_wall_ms);
    if (problem->state == STATE_UNKNOWN) /* It could not have a result while its cause lasted. */
        return past(max_of(since_ms, problem->alone_wall_ms), now_ms) + UNKNOWN_MS;
    return past(since_ms, now_ms) + min_of(receiver->after_ms, ALONE_MS);
}

int64_t notify_state_since_ms(const struct notify_problem *problem)
{
    return max_of(problem->since_wall_ms,
                  problem->state_wall_ms != 0 ? problem->state_wall_ms : problem->worse_wall_ms);
}

/* Rule 11. */
static int64_t earliest_ms(const struct notify_problem *problem, int64_t now_ms)
{
    return problem->reread_ms > 0
               ? past(notify_state_since_ms(problem), now_ms) + problem->reread_ms
               : 0;
}

/* Rule 1. */
static int64_t begin_ms(const Ephor__Receiver *receiver, const struct notify_problem *problem,
                        int64_t now_ms)
{
    int64_t since_ms = is_bad_enough(receiver, STATE_WARNING) && !problem->is_unconnected
                           ? problem->since_wall_ms
                           : notify_state_since_ms(problem);
    if (problem->quiet == QUIET_ACKNOWLEDGED) /* Only the news escalates. */
        since_ms = max_of(since_ms, problem->news_wall_ms);
    return max_of(past(since_ms, now_ms) + receiver->after_ms,
                  past(problem->alone_wall_ms, now_ms) + min_of(receiver->after_ms, ALONE_MS));
}

static int64_t news_ms_for(const Ephor__Receiver *receiver, const struct notify_problem *problem)
{
    return is_bad_enough(receiver, STATE_WARNING) ? problem->news_ms : problem->major_news_ms;
}

static uint32_t count_items(const Ephor__Receiver *receiver, struct item_tally items)
{
    return is_bad_enough(receiver, STATE_WARNING) ? items.failing : items.critical;
}

enum news { /* what is to be said of a problem that lasts */
            NEWS_NONE,
            NEWS_NEW,
            NEWS_WORSE,
            NEWS_REMINDER,
};

/* due: when, NEVER: not by time alone. */
static enum news judge(const Ephor__Receiver *receiver, const struct notified_problem *told,
                       const struct notify_problem *problem, int64_t now_ms, int64_t *due_ms)
{
    *due_ms = NEVER;
    if (notify_is_handled(receiver, problem) || knows_cause(receiver, problem) ||
        is_unasked(problem) || problem->is_unconfirmed ||
        !is_bad_enough(receiver, problem->state) || !notify_is_selected(receiver, problem))
        return NEWS_NONE;
    if (told == NULL) {
        *due_ms = max_of(begin_ms(receiver, problem, now_ms), earliest_ms(problem, now_ms));
        return NEWS_NEW;
    }
    if (state_is_worse(problem->state, told->state)) {
        *due_ms = past(problem->alone_wall_ms, now_ms) + min_of(receiver->after_ms, ALONE_MS);
        if (problem->is_unconnected)
            *due_ms = max_of(*due_ms, past(problem->worse_wall_ms, now_ms) + receiver->after_ms);
        *due_ms = max_of(*due_ms, earliest_ms(problem, now_ms));
        return *due_ms > now_ms ? NEWS_NEW : NEWS_WORSE;
    }
    int64_t worse_ms = past(problem->worse_wall_ms, now_ms);
    if (problem->state == told->state && worse_ms > past(told->last_wall_ms, now_ms)) {
        *due_ms = worse_ms + receiver->after_ms;
        return NEWS_NEW;
    }
    if (news_ms_for(receiver, problem) > told->news_ms) {
        /* A stream of events must not postpone its message for ever. */
        int64_t since_ms =
            problem->earlier_news_ms > told->news_ms ? told->last_wall_ms : problem->news_wall_ms;
        *due_ms =
            max_of(past(since_ms, now_ms) + receiver->after_ms,
                   past(problem->alone_wall_ms, now_ms) + min_of(receiver->after_ms, ALONE_MS));
        return NEWS_NEW;
    }
    if (past(problem->unacked_wall_ms, now_ms) > past(told->last_wall_ms, now_ms)) {
        *due_ms = past(problem->unacked_wall_ms, now_ms);
        return NEWS_REMINDER;
    }
    if (receiver->repeat_ms == 0 ||
        ((problem->rests || problem->is_notified_once) &&
         receiver->kind != EPHOR__RECEIVER_KIND__ALERTMANAGER)) /* it forgets */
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

static const struct notified_problem *reported_to(const struct look *look, uint32_t i)
{
    return notifications_notified(look->record, look->problems[i].object);
}

/* Returns the first relevant problem from this place on. */
static uint32_t skip(const struct look *look, uint32_t i)
{
    const bool *flags = look->due->is_relevant;
    if (flags == NULL)
        return i;
    const bool *next = memchr(flags + i, 1, look->count - i);
    return next == NULL ? look->count : (uint32_t)(next - flags);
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
    for (uint32_t i = skip(look, 0); i < look->count; i = skip(look, i + 1)) {
        const struct notified_problem *told = reported_to(look, i);
        enum news news = judge(look->receiver, told, &look->problems[i], look->now_ms, &due_ms);
        if (look->problems[i].is_unconfirmed)
            wait_until(look, look->now_ms + POLL_MS);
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

/* NEVER also if this receiver does not know of it. */
static int64_t end_of(const struct look *look, uint32_t i)
{
    if (is_bad_enough(look->receiver, look->problems[i].state))
        return NEVER;
    const struct notified_problem *told = reported_to(look, i);
    return told == NULL ? NEVER : end_ms(look->receiver, told, &look->problems[i], look->now_ms);
}

static bool is_over(const struct look *look, uint32_t i)
{
    int64_t at_ms = end_of(look, i);
    return at_ms != NEVER && (at_ms <= look->now_ms || look->problems[i].state == STATE_OK);
}

/* When its end, or that of a part of it, is due. A part waits for what is about to follow. */
static int64_t gather_incident(struct look *look, uint64_t incident)
{
    int64_t over_ms = NEVER;
    bool awaits_more = false;
    for (uint32_t i = skip(look, 0); i < look->count; i = skip(look, i + 1)) {
        const struct notified_problem *told = reported_to(look, i);
        if (told == NULL || told->incident != incident)
            continue;
        add(look, i);
        if (is_over(look, i)) {
            look->due->ended++;
            over_ms = min_of(over_ms, end_of(look, i));
        } else {
            awaits_more |= look->problems[i].is_recovering;
        }
    }
    return look->due->ended == look->due->count ? over_ms
           : awaits_more                        ? NEVER
                                                : over_ms + look->receiver->group_wait_ms;
}

/* Rule 9. */
static bool find_ends(struct look *look)
{
    enum { SEEN_MAX = 256 };
    uint64_t seen[SEEN_MAX] = {0}; /* Gathering an incident twice would only cost time. */
    for (uint32_t i = skip(look, 0); i < look->count; i = skip(look, i + 1)) {
        if (!is_over(look, i)) {
            wait_until(look, end_of(look, i));
            continue;
        }
        uint64_t incident = reported_to(look, i)->incident;
        if (seen[incident % SEEN_MAX] == incident)
            continue;
        seen[incident % SEEN_MAX] = incident;
        int64_t at_ms = gather_incident(look, incident);
        if (at_ms <= look->now_ms) {
            look->due->kind =
                look->due->ended == look->due->count ? NOTICE_RECOVERY : NOTICE_REMINDER;
            look->due->incident = incident;
            return true;
        }
        look->due->count = look->due->ended = 0;
        wait_until(look, at_ms);
    }
    return false;
}

/* Rule 9, for items. A new item may only hide others, as a hanging mount hides its full disk.
 * Alertmanager has one alert for the check, whose text the reminders update. */
static bool find_fewer_items(struct look *look)
{
    const Ephor__Receiver *r = look->receiver;
    if (r->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER)
        return false;
    for (uint32_t i = skip(look, 0); i < look->count; i = skip(look, i + 1)) {
        const struct notify_problem *problem = &look->problems[i];
        uint32_t count = count_items(r, problem->items);
        const struct notified_problem *told = count == 0 ? NULL : reported_to(look, i);
        if (told == NULL || count >= count_items(r, told->items) || notify_is_mute(problem) ||
            news_ms_for(r, problem) > told->news_ms)
            continue;
        int64_t at_ms = past(problem->items_wall_ms, look->now_ms) + min_of(r->after_ms, ALONE_MS);
        if (at_ms > look->now_ms) {
            wait_until(look, at_ms);
            continue;
        }
        add(look, i);
        look->due->kind = NOTICE_REMINDER;
        look->due->has_fewer_items = true;
    }
    return look->due->has_fewer_items;
}

/* Rule 5: one for all that lasts, when the first is due. */
static bool find_reminder(struct look *look)
{
    int64_t first_ms = NEVER, due_ms;
    for (uint32_t i = skip(look, 0); i < look->count; i = skip(look, i + 1)) {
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

/* What lasts, before what is over; what is handled comes last of that. */
static int rank_of(const struct look *look, uint32_t i)
{
    const struct notify_problem *problem = &look->problems[i];
    return is_over(look, i) ? 2
                            : notify_is_handled(look->receiver, problem) || notify_is_mute(problem);
}

/* The worst first, and causes before their consequences. Then the order of the status page decides,
 * or, for what is over, its beginning. */
static int by_importance(const void *a, const void *b, void *data)
{
    const struct look *look = data;
    uint32_t place[2] = {*(const uint32_t *)a, *(const uint32_t *)b};
    int rank[2];
    enum state state[2];
    bool follows[2];
    int64_t order[2];
    for (int i = 0; i < 2; i++) {
        const struct notify_problem *problem = &look->problems[place[i]];
        rank[i] = rank_of(look, place[i]);
        const struct notified_problem *told = rank[i] == 2 ? reported_to(look, place[i]) : NULL;
        state[i] = rank[i] == 2 ? told->state : problem->state;
        follows[i] = rank[i] == 2 ? told->is_consequence : problem->cause != NULL;
        order[i] = rank[i] == 2 ? told->since_wall_ms : (int64_t)problem->source;
    }
    if (rank[0] != rank[1])
        return rank[0] - rank[1];
    if (state[0] != state[1])
        return state_is_worse(state[0], state[1]) ? -1 : 1;
    if (follows[0] != follows[1])
        return follows[0] ? 1 : -1;
    if (order[0] != order[1])
        return order[0] < order[1] ? -1 : 1;
    return (place[0] > place[1]) - (place[0] < place[1]);
}

/* Alertmanager knows nothing but what it is sent. So what does not fit into this message is owed in
 * the next one, and what is over, which comes last, is to fit: else it fires on. */
static void cut(struct notify_due *due)
{
    if (due->count <= NOTICE_ITEMS_MAX)
        return;
    due->ended = due->ended < NOTICE_ITEMS_MAX ? due->ended : NOTICE_ITEMS_MAX;
    memmove(&due->items[NOTICE_ITEMS_MAX - due->ended], &due->items[due->count - due->ended],
            due->ended * sizeof(due->items[0]));
    due->count = NOTICE_ITEMS_MAX;
}

/* Rule 10, for the worst problem of a message; 0: there is none. */
static uint64_t find_incident(const struct look *look)
{
    const struct notify_problem *first = &look->problems[look->due->items[0]];
    const struct notify_problem *root = notify_root(first);
    const struct notified_problem *told = reported_to(look, look->due->items[0]);
    if (told == NULL)
        told = notifications_notified(look->record, root->object);
    if (told == NULL && first->lost_holder != NULL) /* only a warning, and so not its cause */
        told = notifications_notified(look->record, first->lost_holder);
    for (uint32_t i = skip(look, 0); i < look->count && told == NULL; i = skip(look, i + 1))
        if (!notify_is_mute(&look->problems[i]) && notify_root(&look->problems[i]) == root)
            told = reported_to(look, i);
    for (uint32_t i = skip(look, 0); i < look->count && told == NULL && first->node != NONE;
         i = skip(look, i + 1))
        if (first->service != NONE && look->problems[i].service == first->service &&
            look->problems[i].node == NONE && reported_to(look, i) != NULL &&
            reported_to(look, i)->state == STATE_CRITICAL)
            told = reported_to(look, i); /* the member that a failed service has left */
    return told == NULL ? 0 : told->incident;
}

/* Anything new with another cause begins an incident, which then includes all that is new. */
static uint64_t incident_of(const struct look *look)
{
    const struct notify_problem *root = notify_root(&look->problems[look->due->items[0]]);
    uint64_t incident = find_incident(look);
    for (uint32_t i = 0; i < look->due->count && incident != 0; i++)
        if (reported_to(look, look->due->items[i]) == NULL &&
            notify_root(&look->problems[look->due->items[i]]) != root)
            incident = 0;
    return incident != 0 ? incident : look->due->number;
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
    due->incident = due->count = due->ended = 0;
    due->next_wall_ms = NEVER;
    due->has_fewer_items = false;
    bool is_due_now =
        find_news(&look) || find_ends(&look) || find_fewer_items(&look) || find_reminder(&look);
    if (!is_due_now)
        return false;
    int64_t allowed_ms = notify_allowed_ms(receiver, record, now);
    if (allowed_ms > now.wall_ms) {
        due->next_wall_ms = allowed_ms;
        return false;
    }
    qsort_r(due->items, due->count, sizeof(due->items[0]), by_importance, &look);
    if (receiver->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER)
        cut(due);
    if (due->incident == 0)
        due->incident = incident_of(&look);
    return true;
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
    enum news news = judge(receiver, told, problem, now.wall_ms, &due_ms);
    if (told != NULL)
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

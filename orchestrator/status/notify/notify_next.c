/* Gathers the next message of a receiver. The numbers of the rules are those of notify_rules.h. */
#include "orchestrator/status/notify/notify_look.h"

#include <stdlib.h>

enum {
    POLL_MS = 1000,      /* A result that confirms a problem adds nothing to the log. */
    IN_FLIGHT_MS = 3000, /* A message is recorded a little after it has arrived. */
    SEEN_MAX = 256,      /* Gathering an incident twice would only cost time. */
};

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
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        const struct notified_problem *told = look_record(look, i);
        enum news news =
            notify_judge(look->receiver, told, &look->problems[i], look->now_ms, &due_ms);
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

/* An outage is over, and what remains was handled before it began. A pager would go on escalating.
 */
static bool leaves_handled_warning(const struct look *look, const struct notified_problem *told,
                                   const struct notify_problem *problem)
{
    return look->due->has_records && problem->state == STATE_WARNING &&
           told->state == STATE_CRITICAL && !told->is_acknowledged &&
           notify_is_handled(look->receiver, problem) &&
           problem->quiet_wall_ms < told->critical_wall_ms &&
           (told->first_wall_ms == told->critical_wall_ms || notify_is_pager(look->receiver));
}

/* Rule 9: returns from when on it is over for this receiver; NEVER also if it has no record. */
static int64_t end_of(const struct look *look, uint32_t i)
{
    const struct notify_problem *problem = &look->problems[i];
    bool is_minor = !is_bad_enough(look->receiver, problem->state);
    const struct notified_problem *told =
        is_minor || problem->quiet != QUIET_NOT ? look_record(look, i) : NULL;
    if (told == NULL || (!is_minor && !leaves_handled_warning(look, told, problem)))
        return NEVER;
    if (problem->state == STATE_OK)
        return past(problem->course.ended_wall_ms, look->now_ms);
    return is_bad_enough(look->receiver, told->state)
               ? notify_eased_ms(look->receiver, problem, look->now_ms)
               : NEVER;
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
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        const struct notified_problem *told = look_record(look, i);
        if (told == NULL || told->incident != incident || (told->is_missed && !is_over(look, i)))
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

/* Rule 9, for the incidents that a problem has left. They are closed before its last one. */
static bool find_former_incident(struct look *look)
{
    if (look->record == NULL || look->record->former_count == 0)
        return false;
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        for (uint32_t k = is_over(look, i) ? look->record->former_count : 0; k-- > 0;) {
            if (strcmp(look->record->formers[k].object, look->problems[i].object) != 0)
                continue;
            add(look, i);
            look->due->kind = NOTICE_RECOVERY;
            look->due->ended = 1;
            look->due->incident = look->record->formers[k].incident;
            return look->due->is_of_former = true;
        }
    }
    return false;
}

/* Rule 9. */
static bool find_ends(struct look *look)
{
    uint64_t seen[SEEN_MAX] = {0};
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        if (!is_over(look, i)) {
            wait_until(look, end_of(look, i));
            continue;
        }
        uint64_t incident = look_record(look, i)->incident;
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

static uint32_t count_items(const Ephor__Receiver *receiver, struct item_tally items)
{
    return is_bad_enough(receiver, STATE_WARNING) ? items.failing : items.critical;
}

/* Returns when a problem that lasts has improved for long enough, or NEVER. A new item may only
 * hide others, as a hanging mount hides its full disk. Alertmanager has one alert for the check,
 * whose text the reminders update. */
static int64_t improved_ms(const struct look *look, uint32_t i)
{
    const Ephor__Receiver *r = look->receiver;
    const struct notify_problem *problem = &look->problems[i];
    uint32_t count = count_items(r, problem->items);
    const struct notified_problem *told = look_known(look, i);
    if (told == NULL || !is_bad_enough(r, problem->state) || notify_is_mute(problem) ||
        news_ms_for(r, problem) > told->news_ms)
        return NEVER;
    if (look->due->has_records && notified_last_state(told) == STATE_CRITICAL &&
        problem->state != STATE_CRITICAL)
        return notify_eased_ms(r, problem, look->now_ms);
    if (count == 0 || count >= count_items(r, told->items) ||
        r->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER)
        return NEVER;
    return past(problem->course.items_wall_ms, look->now_ms) + min_of(r->after_ms, ALONE_MS);
}

/* Rule 9, for what lasts. */
static bool find_improvements(struct look *look)
{
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        int64_t at_ms = improved_ms(look, i);
        if (at_ms > look->now_ms) {
            wait_until(look, at_ms);
            continue;
        }
        add(look, i);
        look->due->kind = NOTICE_REMINDER;
        look->due->has_improved = true;
    }
    return look->due->has_improved;
}

static bool is_newly_acknowledged(const struct look *look, uint32_t i)
{
    const struct notify_problem *problem = &look->problems[i];
    if (problem->quiet != QUIET_ACKNOWLEDGED || !notify_is_handled(look->receiver, problem) ||
        notify_is_mute(problem))
        return false;
    const struct notified_problem *told = look_known(look, i);
    /* An older acknowledgement was not meant for what the last message has reported. */
    return told != NULL && !told->is_acknowledged &&
           problem->quiet_wall_ms + IN_FLIGHT_MS >= told->last_wall_ms;
}

/* A pager stops escalating a whole incident, so it waits until all of that is handled. */
static bool gather_acknowledged(struct look *look, uint64_t incident)
{
    bool is_complete = true;
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        const struct notified_problem *told = look_known(look, i);
        if (told == NULL || told->incident != incident)
            continue;
        if (is_newly_acknowledged(look, i))
            add(look, i);
        is_complete &= notify_is_handled(look->receiver, &look->problems[i]) ||
                       notify_is_mute(&look->problems[i]);
    }
    if (!is_complete && notify_is_pager(look->receiver))
        look->due->count = 0;
    return look->due->count > 0;
}

/* The incidents that these problems have left come first, each with a copy of the message. */
static void prefer_former(struct look *look)
{
    for (uint32_t k = 0; k < look->record->former_count; k++) {
        const struct former_incident *former = &look->record->formers[k];
        for (uint32_t i = 0; i < look->due->count && !former->is_acknowledged; i++) {
            if (strcmp(former->object, look->problems[look->due->items[i]].object) != 0)
                continue;
            look->due->incident = former->incident;
            look->due->is_of_former = true;
            return;
        }
    }
}

/* A program may alarm on every kind but a recovery, and Alertmanager has silences of its own. A
 * template of the user decides at the delivery (notice_template_wants). */
static bool takes_acknowledgements(const Ephor__Receiver *r)
{
    bool has_template = r->kind == EPHOR__RECEIVER_KIND__WEBHOOK && r->template_[0] != '\0' &&
                        strcmp(r->template_, "generic") != 0;
    return r->kind == EPHOR__RECEIVER_KIND__EMAIL || has_template || notify_is_pager(r);
}

/* Rule 12. */
static bool find_acknowledgement(struct look *look)
{
    uint64_t seen[SEEN_MAX] = {0};
    if (!look->due->has_records || !takes_acknowledgements(look->receiver))
        return false;
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        uint64_t incident = is_newly_acknowledged(look, i) ? look_known(look, i)->incident : 0;
        if (incident == 0 || seen[incident % SEEN_MAX] == incident)
            continue;
        seen[incident % SEEN_MAX] = incident;
        if (gather_acknowledged(look, incident)) {
            look->due->kind = NOTICE_ACKNOWLEDGEMENT;
            look->due->incident = incident;
            prefer_former(look);
            return true;
        }
    }
    return false;
}

/* Rule 5: one for all that lasts, when the first is due. */
static bool find_reminder(struct look *look)
{
    int64_t first_ms = NEVER, due_ms;
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        if (notify_judge(look->receiver, look_record(look, i), &look->problems[i], look->now_ms,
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
        const struct notified_problem *told = rank[i] == 2 ? look_record(look, place[i]) : NULL;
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

/* Alertmanager knows nothing but what it is sent. Problems that do not fit into this message follow
 * in the next one. Those that are over come last but have to fit, or their alerts would go on
 * firing. */
static void cut(struct notify_due *due)
{
    if (due->count <= NOTICE_ITEMS_MAX)
        return;
    due->ended = due->ended < NOTICE_ITEMS_MAX ? due->ended : NOTICE_ITEMS_MAX;
    memmove(&due->items[NOTICE_ITEMS_MAX - due->ended], &due->items[due->count - due->ended],
            due->ended * sizeof(due->items[0]));
    due->count = NOTICE_ITEMS_MAX;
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
    due->number = due->number > due->first_number ? due->number : due->first_number;
    due->incident = due->count = due->ended = 0;
    due->next_wall_ms = NEVER;
    due->has_improved = due->reassigns = due->is_of_former = false;
    /* Alertmanager would resolve the alerts that are not renewed outside of its hours. */
    bool only_renews =
        receiver->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER && !notify_is_open(receiver, now);
    if (only_renews)
        wait_until(&look, notify_allowed_ms(receiver, NULL, now));
    if (only_renews && record == NULL)
        return false;
    if ((only_renews || !find_news(&look)) && !find_former_incident(&look) && !find_ends(&look) &&
        !find_improvements(&look) && !find_acknowledgement(&look) && !find_reminder(&look))
        return false;
    int64_t allowed_ms = only_renews
                             ? past(record->last_wall_ms, now.wall_ms) + receiver->group_wait_ms
                             : notify_allowed_ms(receiver, due->is_of_former ? NULL : record, now);
    if (allowed_ms > now.wall_ms) {
        due->next_wall_ms = allowed_ms;
        return false;
    }
    qsort_r(due->items, due->count, sizeof(due->items[0]), by_importance, &look);
    if (receiver->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER)
        cut(due);
    if (due->kind == NOTICE_PROBLEM)
        notify_choose_incident(&look);
    else if (due->incident == 0)
        due->incident = look_record(&look, due->items[0])->incident;
    return true;
}

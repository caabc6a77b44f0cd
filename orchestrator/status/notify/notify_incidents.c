/* A pager such as PagerDuty rings only for an incident that it does not have yet, and appends all
 * other messages to a log that no one reads at night. So news opens an incident, unless it is a
 * part of an event for which the receiver has been woken: it has the same root cause, it is no
 * worse, and it began with that event or is only a warning that follows from it. */
#include "orchestrator/status/notify/notify_look.h"

/* Checks notice one event one after the other. Those of a cause are hastened; consequences take
 * time to arise. */
enum { CAUSE_LAG_MS = 30000, CONSEQUENCE_LAG_MS = 120000 };

static bool is_part_of(const Ephor__Receiver *r, const struct notify_problem *news,
                       const struct notified_problem *told)
{
    int64_t since_ms = max_of(notify_state_since_ms(news), notify_resumed_ms(news));
    int64_t sent_ms = told->critical_wall_ms != 0 ? told->critical_wall_ms : told->first_wall_ms;
    if (told->since_wall_ms != 0) /* A message that was late does not prolong its event. */
        sent_ms =
            min_of(sent_ms, told->since_wall_ms + r->after_ms + r->group_wait_ms + CAUSE_LAG_MS);
    if (told->is_acknowledged || state_is_worse(news->state, told->state))
        return false;
    if (news->cause == NULL && notify_resumed_ms(news) > told->first_wall_ms)
        return false; /* No one has been woken for it. */
    if (news->cause == NULL)
        return since_ms <= max_of(sent_ms, told->since_wall_ms + CAUSE_LAG_MS);
    return news->state != STATE_CRITICAL || since_ms <= sent_ms + CONSEQUENCE_LAG_MS;
}

/* The member that a failed service has left is a problem of its own once the service works. */
static bool is_related(const struct notify_problem *news, const struct notify_problem *other)
{
    if (news->state != STATE_CRITICAL && news->service != NONE && news->service == other->service &&
        other->node == NONE)
        return true;
    return notify_root(other) == notify_root(news) &&
           (other->cause == NULL || !notify_is_mute(other));
}

/* Returns the newest incident that this problem may join, or 0. */
static uint64_t find_event(const struct look *look, const struct notify_problem *news)
{
    uint64_t incident = 0;
    for (uint32_t i = look_skip(look, 0); i < look->count; i = look_skip(look, i + 1)) {
        const struct notified_problem *told =
            is_related(news, &look->problems[i]) ? look_known(look, i) : NULL;
        bool is_acknowledged = look->problems[i].quiet == QUIET_ACKNOWLEDGED &&
                               notify_is_handled(look->receiver, &look->problems[i]) &&
                               news->state == STATE_CRITICAL;
        if (told != NULL && told->incident > incident && !is_acknowledged &&
            is_part_of(look->receiver, news, told))
            incident = told->incident;
    }
    return incident;
}

/* A problem that the receiver knows is news because it has become worse, or has a new item. */
static uint64_t find_incident(const struct look *look, uint32_t i, bool may_reassign)
{
    const struct notified_problem *told = look_known(look, i);
    if (told == NULL)
        return find_event(look, &look->problems[i]);
    return may_reassign ? 0 : told->incident;
}

/* A message that was not confirmed may have opened its incident all the same. Only a repetition of
 * that message may have its number. */
static uint64_t number_new_incident(const struct look *look)
{
    const struct notified_receiver *record = look->record;
    uint64_t last = 0;
    for (uint32_t i = 0; record != NULL && i < record->count; i++)
        last = record->problems[i].incident > last ? record->problems[i].incident : last;
    for (uint32_t i = 0; record != NULL && i < record->former_count; i++)
        last = record->formers[i].incident > last ? record->formers[i].incident : last;
    if (record == NULL || last <= record->number)
        return look->due->number;
    const struct former_incident *former = notified_find_former(record, last);
    bool has_part = false, has_other = false;
    for (uint32_t k = 0; k < look->due->count; k++) {
        const struct notified_problem *told = look_record(look, look->due->items[k]);
        has_other |= told == NULL;
        has_part |= told != NULL && (told->incident == last ||
                                     (former != NULL && strcmp(former->object, told->object) == 0));
    }
    if (has_part && !has_other)
        return last;
    return last < look->due->number ? look->due->number : last + 1;
}

/* The worst problem decides, unless another one has a different root or needs a page of its own. */
void notify_choose_incident(const struct look *look)
{
    struct notify_due *due = look->due;
    const struct notify_problem *first = &look->problems[due->items[0]];
    bool may_reassign = due->has_records && notify_is_pager(look->receiver);
    uint64_t incident = find_incident(look, due->items[0], may_reassign);
    for (uint32_t k = 1; k < due->count && incident != 0; k++) {
        const struct notify_problem *other = &look->problems[due->items[k]];
        if (look_known(look, due->items[k]) != NULL ? may_reassign
                                                    : notify_root(other) != notify_root(first))
            incident = 0;
    }
    if (incident == 0)
        due->number = number_new_incident(look);
    due->incident = incident != 0 ? incident : due->number;
    due->reassigns = incident == 0 && may_reassign;
}

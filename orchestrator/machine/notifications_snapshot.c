/* Notifications and silences in snapshots. What was never used leaves no trace there, so that older
 * versions can read them. */
#include "orchestrator/machine/notifications.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

static char *borrow(const char *text)
{
    return (char *)(uintptr_t)text;
}

/* `count` pointers, and behind them as many messages. */
static void *allocate(size_t count, size_t size)
{
    return calloc(count + 1, sizeof(void *) + size);
}

/* ---------------------------------------------------------------- out */

static bool add_silences(const struct notifications *notifications, Ephor__Snapshot *snapshot)
{
    size_t count = notifications->silence_count;
    Ephor__Silence **pointers = allocate(count, sizeof(**pointers));
    snapshot->silences = pointers;
    if (pointers == NULL)
        return false;
    Ephor__Silence *messages = (Ephor__Silence *)(void *)(pointers + count + 1);
    for (size_t i = 0; i < count; i++) {
        const struct silence *from = &notifications->silences[i];
        Ephor__Silence *to = pointers[i] = &messages[i];
        ephor__silence__init(to);
        to->kind = (Ephor__SilenceKind)from->kind;
        to->object = borrow(from->object);
        to->author = borrow(from->author);
        to->reason = borrow(from->reason);
        to->since_wall_ms = from->since_wall_ms;
        to->from_wall_ms = from->from_wall_ms;
        to->until_wall_ms = from->until_wall_ms;
        to->until_at_ms = silence_until_at_ms(notifications, from);
        to->since_at_ms = from->since_at_ms;
        to->view_only = from->is_view_only;
        to->hours = borrow(from->recurrence.hours);
        to->zone = borrow(from->recurrence.zone);
        to->zone_rules = borrow(from->recurrence.zone_rules);
    }
    snapshot->n_silences = count;
    return true;
}

static bool add_problems(const struct notified_receiver *receiver, Ephor__NotifiedReceiver *message)
{
    size_t count = receiver->count;
    Ephor__NotifiedProblem **pointers = allocate(count, sizeof(**pointers));
    message->problems = pointers;
    if (pointers == NULL)
        return false;
    Ephor__NotifiedProblem *messages = (Ephor__NotifiedProblem *)(void *)(pointers + count + 1);
    for (size_t i = 0; i < count; i++) {
        const struct notified_problem *from = &receiver->problems[i];
        Ephor__NotifiedProblem *to = pointers[i] = &messages[i];
        ephor__notified_problem__init(to);
        to->object = borrow(from->object);
        to->state = (Ephor__State)from->state;
        to->incident = from->incident;
        to->times = from->times;
        to->first_wall_ms = from->first_wall_ms;
        to->last_wall_ms = from->last_wall_ms;
        to->name = borrow(from->name);
        to->text = borrow(from->text);
        to->since_wall_ms = from->since_wall_ms;
        to->consequence = from->is_consequence;
        to->critical_wall_ms = from->critical_wall_ms;
        to->news_ms = from->news_ms;
        to->failing_items = from->items.failing;
        to->critical_items = from->items.critical;
        to->impact = from->target;
        to->eased = (Ephor__State)from->eased;
        to->missed = from->is_missed;
        to->edition = from->edition;
        to->acknowledged = from->is_acknowledged;
        to->view_only = from->is_view_only;
    }
    message->n_problems = count;
    return true;
}

static bool add_formers(const struct notified_receiver *receiver, Ephor__NotifiedReceiver *message)
{
    size_t count = receiver->former_count;
    Ephor__FormerIncident **pointers = allocate(count, sizeof(**pointers));
    message->former_incidents = pointers;
    if (pointers == NULL)
        return false;
    Ephor__FormerIncident *messages = (Ephor__FormerIncident *)(void *)(pointers + count + 1);
    for (size_t i = 0; i < count; i++) {
        ephor__former_incident__init(pointers[i] = &messages[i]);
        messages[i].object = borrow(receiver->formers[i].object);
        messages[i].incident = receiver->formers[i].incident;
        messages[i].acknowledged = receiver->formers[i].is_acknowledged;
    }
    message->n_former_incidents = count;
    return true;
}

static bool add_receivers(const struct notifications *notifications, Ephor__Snapshot *snapshot)
{
    size_t count = notifications->receiver_count;
    Ephor__NotifiedReceiver **pointers = allocate(count, sizeof(**pointers));
    snapshot->told = pointers;
    if (pointers == NULL)
        return false;
    Ephor__NotifiedReceiver *messages = (Ephor__NotifiedReceiver *)(void *)(pointers + count + 1);
    for (size_t i = 0; i < count; i++) {
        const struct notified_receiver *from = &notifications->receivers[i];
        Ephor__NotifiedReceiver *to = pointers[i] = &messages[i];
        ephor__notified_receiver__init(to);
        snapshot->n_told++;
        to->name = borrow(from->name);
        to->key_name = borrow(from->key_name);
        to->number = from->number;
        to->last_wall_ms = from->last_wall_ms;
        to->moves_index = from->moves_index;
        to->trouble = borrow(from->trouble);
        to->sender = borrow(from->sender);
        if (!add_problems(from, to) || !add_formers(from, to))
            return false;
    }
    return true;
}

bool notifications_to_snapshot(const struct notifications *notifications, Ephor__Snapshot *snapshot)
{
    return (notifications->silence_count == 0 || add_silences(notifications, snapshot)) &&
           (notifications->receiver_count == 0 || add_receivers(notifications, snapshot));
}

void notifications_free_snapshot(Ephor__Snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_told; i++) {
        free(snapshot->told[i]->problems);
        free(snapshot->told[i]->former_incidents);
    }
    free(snapshot->told);
    free(snapshot->silences);
    snapshot->told = NULL;
    snapshot->silences = NULL;
    snapshot->n_told = snapshot->n_silences = 0;
}

/* ---------------------------------------------------------------- in */

static bool read_silence(const Ephor__Silence *from, struct silence *to)
{
    *to = (struct silence){.kind = (enum silence_kind)from->kind,
                           .since_wall_ms = from->since_wall_ms,
                           .from_wall_ms = from->from_wall_ms,
                           .until_wall_ms = from->until_wall_ms,
                           .until_at_ms = from->until_at_ms,
                           .since_at_ms = from->since_at_ms,
                           .is_view_only = from->view_only};
    return (unsigned)from->kind <= EPHOR__SILENCE_KIND__DOWNTIME && from->object[0] != '\0' &&
           text_copy(to->object, sizeof(to->object), from->object) &&
           recurrence_set(&to->recurrence, from->hours, from->zone, from->zone_rules) &&
           (!silence_recurs(to) || to->from_wall_ms <= TIME_MAX_MS) &&
           text_copy(to->author, sizeof(to->author), from->author) &&
           text_copy(to->reason, sizeof(to->reason), from->reason);
}

static bool read_problem(const Ephor__NotifiedProblem *from, struct notified_problem *to)
{
    *to = (struct notified_problem){.state = (enum state)from->state,
                                    .incident = from->incident,
                                    .times = from->times,
                                    .first_wall_ms = from->first_wall_ms,
                                    .last_wall_ms = from->last_wall_ms,
                                    .since_wall_ms = from->since_wall_ms,
                                    .is_consequence = from->consequence,
                                    .critical_wall_ms = from->critical_wall_ms,
                                    .news_ms = from->news_ms,
                                    .items = {from->failing_items, from->critical_items},
                                    .target = (enum notified_target)from->impact,
                                    .eased = (enum state)from->eased,
                                    .is_missed = from->missed,
                                    .edition = from->edition,
                                    .is_acknowledged = from->acknowledged,
                                    .is_view_only = from->view_only};
    return from->impact <= TARGET_FAILS && (unsigned)from->eased <= STATE_UNKNOWN &&
           text_copy(to->name, sizeof(to->name), from->name) &&
           text_copy(to->text, sizeof(to->text), from->text) &&
           from->state != EPHOR__STATE__STATE_OK && (unsigned)from->state <= STATE_UNKNOWN &&
           text_copy(to->object, sizeof(to->object), from->object);
}

static bool read_formers(const Ephor__NotifiedReceiver *from, struct notified_receiver *to)
{
    if (from->n_former_incidents > FORMER_INCIDENTS_MAX)
        return false;
    to->formers = calloc(from->n_former_incidents + 1, sizeof(to->formers[0]));
    for (size_t i = 0; to->formers != NULL && i < from->n_former_incidents; i++) {
        struct former_incident *former = &to->formers[to->former_count++];
        former->incident = from->former_incidents[i]->incident;
        former->is_acknowledged = from->former_incidents[i]->acknowledged;
        if (!text_copy(former->object, sizeof(former->object), from->former_incidents[i]->object))
            return false;
    }
    return to->formers != NULL;
}

static bool read_receiver(const Ephor__NotifiedReceiver *from, struct notified_receiver *to)
{
    to->number = from->number;
    to->last_wall_ms = from->last_wall_ms;
    to->moves_index = from->moves_index;
    if (from->n_problems > TOLD_MAX || from->name[0] == '\0' ||
        !text_copy(to->name, sizeof(to->name), from->name) ||
        !text_copy(to->key_name, sizeof(to->key_name), from->key_name) ||
        !text_copy(to->trouble, sizeof(to->trouble), from->trouble) ||
        !text_copy(to->sender, sizeof(to->sender), from->sender))
        return false;
    to->problems = calloc(from->n_problems + 1, sizeof(to->problems[0]));
    for (size_t i = 0; to->problems != NULL && i < from->n_problems; i++) {
        struct notified_problem *problem = &to->problems[to->count++];
        if (!read_problem(from->problems[i], problem) ||
            (i > 0 && strcmp(problem[-1].object, problem->object) >= 0))
            return false;
    }
    return to->problems != NULL && read_formers(from, to);
}

static bool restore(struct notifications *notifications, const Ephor__Snapshot *snapshot)
{
    if (snapshot->n_silences > DOWNTIMES_MAX + ACKNOWLEDGEMENTS_MAX ||
        snapshot->n_told > TOLD_RECEIVERS_MAX)
        return false;
    notifications_reserve(notifications, snapshot->n_silences);
    notifications->receivers = calloc(snapshot->n_told + 1, sizeof(notifications->receivers[0]));
    if (notifications->receivers == NULL)
        return false;
    for (size_t i = 0; i < snapshot->n_silences; i++)
        if (!read_silence(snapshot->silences[i],
                          &notifications->silences[notifications->silence_count++]))
            return false;
    for (size_t i = 0; i < snapshot->n_told; i++)
        if (!read_receiver(snapshot->told[i],
                           &notifications->receivers[notifications->receiver_count++]))
            return false;
    return true;
}

bool notifications_restore(struct notifications *notifications, const struct core *core,
                           const Ephor__Snapshot *snapshot)
{
    *notifications = (struct notifications){.silences = NULL};
    if (snapshot->n_silences == 0 && snapshot->n_told == 0)
        return true;
    if (!restore(notifications, snapshot)) {
        notifications_close(notifications);
        return false;
    }
    for (uint32_t i = 0; i < notifications->silence_count; i++)
        object_find(core, notifications->silences[i].object, &notifications->silences[i].about);
    notifications_index(notifications);
    notifications_index_told(notifications);
    return true;
}

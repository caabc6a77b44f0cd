#include "orchestrator/status/notify/notifier_records.h"

#include "orchestrator/base/text.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/status/notify/couriers.h"
#include "orchestrator/status/notify/notify_changes.h"
#include "orchestrator/status/notify/notify_recheck.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    ANNOUNCE_MS = 2000, /* a message waits so long for the log, and then for nobody */
    RECORD_MS = 10000,  /* until what was told is in the log; then it is proposed again */
};

#define PROPOSAL_MARK (UINT64_C(1) << 63) /* apart from the numbers of requests.c */

static void propose(struct notifier *n, Ephor__Notification *told)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Propose proposal = EPHOR__PROPOSE__INIT;
    fact.wall_ms = now_wall_ms();
    fact.body_case = EPHOR__FACT__BODY_NOTIFICATION;
    fact.notification = told;
    proposal.sequence = PROPOSAL_MARK | ++n->proposals;
    proposal.fact = &fact;
    requests_report(n->requests, NULL, MESSAGE_OF(PROPOSE, propose, &proposal));
}

static const struct notified_receiver *known_of(const struct notifier *n, const char *receiver)
{
    return notifications_receiver(&n->feed->machine.notifications, receiver);
}

/* ---------------------------------------------------------------- on its way */

static void propose_sender(struct notifier *n, const struct courier *courier, bool has_ended)
{
    Ephor__Notification told = EPHOR__NOTIFICATION__INIT;
    told.receiver = (char *)(uintptr_t)courier->receiver;
    told.sender = n->feed->controller_name;
    told.ended = has_ended;
    propose(n, &told);
}

static bool is_sender(const struct notifier *n, const struct courier *courier)
{
    const struct notified_receiver *known = known_of(n, courier->receiver);
    return known != NULL && strcmp(known->sender, n->feed->controller_name) == 0;
}

void notifier_announce(struct notifier *n, struct courier *courier)
{
    courier->step = COURIER_ANNOUNCES;
    courier->until_ms = now_mono_ms() + ANNOUNCE_MS;
    /* If this controller fails before it knows more, the pager may have opened an incident. */
    if (courier->told->reassigns)
        notifier_record_missed(n, courier_receiver(n, courier), courier->told);
    propose_sender(n, courier, false);
}

bool notifier_is_announced(const struct notifier *n, const struct courier *courier)
{
    return is_sender(n, courier) || now_mono_ms() >= courier->until_ms;
}

void notifier_correct(struct notifier *n, const struct courier *courier)
{
    bool is_idle = courier->step == COURIER_FREE || courier->step == COURIER_PAUSES;
    if (is_idle && n->feed->controller_name[0] != '\0' && is_sender(n, courier))
        propose_sender(n, courier, true);
}

/* Who is gone sends nothing more, as far as anybody can know. */
static bool is_there(const struct core *core, const char *name)
{
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        if (strcmp(core->controllers[i].name, name) == 0)
            return core->controllers[i].presence != PRESENCE_ABSENT;
    return false;
}

bool notifier_must_wait(const struct notifier *n, const char *receiver)
{
    const struct notified_receiver *known = known_of(n, receiver);
    return known != NULL && known->sender[0] != '\0' &&
           strcmp(known->sender, n->feed->controller_name) != 0 &&
           is_there(n->feed->machine.core, known->sender);
}

/* ---------------------------------------------------------------- how it ended */

void notifier_record(struct notifier *n, struct courier *courier)
{
    courier->step = COURIER_RECORDS;
    courier->until_ms = now_mono_ms() + RECORD_MS;
    propose(n, courier->told);
}

bool notifier_is_recorded(struct notifier *n, struct courier *courier)
{
    const struct notified_receiver *known = known_of(n, courier->receiver);
    if (known != NULL && known->number >= courier->told->number)
        return true;
    if (now_mono_ms() >= courier->until_ms)
        notifier_record(n, courier);
    return false;
}

void notifier_record_trouble(struct notifier *n, const char *receiver, const char *text)
{
    Ephor__Notification told = EPHOR__NOTIFICATION__INIT;
    char trouble[TEXT_SIZE];
    text_copy(trouble, sizeof(trouble), text[0] == '\0' ? "it was not delivered" : text);
    told.receiver = (char *)(uintptr_t)receiver;
    told.trouble = trouble;
    propose(n, &told);
}

void notifier_count(struct notifier *n, const char *receiver, bool has_arrived)
{
    if (n->feed->notices == NULL)
        n->feed->notices = calloc(TOLD_RECEIVERS_MAX, sizeof(struct notice_count));
    struct notice_count *counts = n->feed->notices;
    uint32_t i = 0;
    while (counts != NULL && i < n->feed->notice_count && strcmp(counts[i].receiver, receiver) != 0)
        i++;
    if (counts == NULL || i == TOLD_RECEIVERS_MAX)
        return;
    if (i == n->feed->notice_count)
        counts[n->feed->notice_count++] = (struct notice_count){.arrived = 0};
    text_copy(counts[i].receiver, sizeof(counts[i].receiver), receiver);
    counts[i].arrived += has_arrived;
    counts[i].failed += !has_arrived;
}

static void drop_former_counts(struct notifier *n)
{
    uint32_t kept = 0;
    size_t place = 0;
    for (uint32_t i = 0; i < n->feed->notice_count; i++)
        if (notifier_find_receiver(n, n->feed->notices[i].receiver, &place) != NULL)
            n->feed->notices[kept++] = n->feed->notices[i];
    n->feed->notice_count = kept;
}

void notifier_note_refusals(struct notifier *n)
{
    const struct machine *machine = &n->feed->machine;
    if (n->policy_index != machine->policy_index)
        delivery_adopt(n->delivery, machine->policy->receivers, machine->policy->n_receivers);
    n->policy_index = machine->policy_index;
    if (n->feed->notice_count > RECEIVERS_MAX)
        drop_former_counts(n);
    for (uint32_t i = 0; i < n->feed->notice_count; i++)
        text_copy(n->feed->notices[i].refusal, sizeof(n->feed->notices[i].refusal),
                  delivery_refusal(n->delivery, n->feed->notices[i].receiver));
}

static bool is_unrecorded(const struct notified_receiver *known, const Ephor__Notification *m,
                          const char *key)
{
    const struct notified_problem *told = notifications_notified(known, key);
    return told == NULL || (m->reassigns && !told->is_missed && told->incident != m->incident &&
                            told == notifications_notified(known, m->items[0]->object) &&
                            notified_find_former(known, m->incident) == NULL);
}

void notifier_record_missed(struct notifier *n, const Ephor__Receiver *receiver,
                            Ephor__Notification *told)
{
    const struct notified_receiver *known = known_of(n, told->receiver);
    /* Alertmanager would take the end of an alert that it never had for a recovery. */
    if (n->feed->machine.core->rules < RULES_PROBLEMS || receiver == NULL ||
        receiver->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER ||
        notifications_is_full(&n->feed->machine.notifications, RULES_PROBLEMS, known))
        return;
    for (size_t i = 0; i < told->n_items && !told->missed; i++)
        told->missed = told->items[i]->state != EPHOR__STATE__STATE_OK &&
                       is_unrecorded(known, told, told->items[i]->object);
    if (told->missed)
        propose(n, told);
    told->missed = false;
}

/* ---------------------------------------------------------------- problems */

/* The rest follows with the next look, so that a large outage does not crowd out other entries. */
void notifier_record_problems(struct notifier *n, const struct view *view,
                              const struct notify_problems *problems)
{
    enum { ENTRIES_MAX = 8 };
    Ephor__Notification *m;
    uint32_t next = 0;
    for (int i = 0; i < ENTRIES_MAX && (m = notify_changes_next(view, problems, &next)) != NULL;
         i++) {
        propose(n, m);
        ephor__notification__free_unpacked(m, NULL);
    }
}

void notifier_record_waits(struct notifier *n, int64_t now_ms)
{
    enum { WAITS_LOOK_MS = 5000 };
    if (now_ms < n->waits_look_ms)
        return;
    Ephor__Notification *m = wait_watch_changes(&n->waits, n->feed, now_wall_ms());
    n->waits_look_ms = m != NULL ? now_ms : now_ms + WAITS_LOOK_MS;
    if (m == NULL)
        return;
    propose(n, m);
    ephor__notification__free_unpacked(m, NULL);
}

/* ---------------------------------------------------------------- silences */

void notifier_report_solved(struct notifier *n, const struct notify_problems *problems)
{
    enum { SOLVED_MAX = 64 }; /* The next look reports the rest. */
    const struct notifications *notifications = &n->feed->machine.notifications;
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    char *names[SOLVED_MAX];
    m.solved = names;
    for (uint32_t i = 0; i < notifications->silence_count && m.n_solved < SOLVED_MAX; i++) {
        struct silence *silence = &notifications->silences[i];
        if (silence->is_view_only && silence->kind == SILENCE_ACKNOWLEDGEMENT &&
            !notify_problems_include(problems, silence->object))
            names[m.n_solved++] = silence->object;
    }
    if (m.n_solved > 0)
        propose(n, &m);
}

void notifier_request_rechecks(struct notifier *n, const struct view *view,
                               const struct notify_problems *problems)
{
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    uint32_t checks[RECHECKS_MAX];
    m.rechecks = checks;
    for (uint32_t i = 0; i < problems->count; i++) {
        const struct notify_problem *problem = &problems->list[i];
        int32_t check = notify_check_to_repeat(view, problem);
        if (check != NONE && problem->course.unplanned_wall_ms == view->now_wall_ms)
            checks[m.n_rechecks++] = (uint32_t)check;
        if (m.n_rechecks == RECHECKS_MAX || (m.n_rechecks > 0 && i + 1 == problems->count)) {
            propose(n, &m);
            m.n_rechecks = 0;
        }
    }
}

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/notify/couriers.h"
#include "orchestrator/status/notify/notice_identity.h"
#include "orchestrator/status/notify/notice_text.h"
#include "orchestrator/status/notify/notifier_cut_off.h"
#include "orchestrator/status/notify/notifier_records.h"
#include "orchestrator/status/notify/notify_message.h"
#include "orchestrator/status/notify/notify_moves.h"
#include "orchestrator/status/notify/notify_selection.h"
#include "orchestrator/status/problems/course.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    LOOK_MS = 1000,
    SETTLE_MS = 3000,    /* a new leader waits so long for what the others have to say */
    GATHER_MS = 15000,   /* ... and at most so long until most have come forward */
    HAND_OVER_MS = 5000, /* ... and so much longer than a delivery for one of the last leader */
    PAUSE_MIN_MS = 5000, /* after a message that did not arrive; then twice as long ... */
    PAUSE_MAX_MS = 300000,
    PROBE_MAX_MS = 3600000,
    FAILURES_TOLD = 3,         /* in a row */
    SHARE = 20,                /* A look is followed by a rest of so many times its length ... */
    REST_MAX_MS = 3000,        /* ... up to this. */
    LOOK_ANYWAY_MS = 10000,    /* though nothing has changed: what depends on the time alone */
    LOOK_PROBLEMS_MAX = 20000, /* A look serves no further receiver after so many. */
};

/* ---------------------------------------------------------------- arrival */

static void pause_courier(struct notifier *n, struct courier *courier, const char *text)
{
    uint32_t doublings = courier->failures > 6 ? 6 : courier->failures;
    int64_t pause_ms = (int64_t)PAUSE_MIN_MS << doublings;
    int64_t asked_ms = delivery_asked_pause_ms(n->delivery);
    pause_ms = pause_ms > PAUSE_MAX_MS ? PAUSE_MAX_MS : pause_ms;
    if (courier->told != NULL)
        notifier_record_missed(n, courier_receiver(n, courier), courier->told);
    courier_release(courier);
    courier->failures++;
    courier->step = COURIER_PAUSES;
    courier->until_ms = now_mono_ms() + (asked_ms > pause_ms ? asked_ms : pause_ms);
    n->looked_ms = 0; /* to find out when that is over */
    log_warning("notice", "%s was not notified: %s", courier->receiver, text);
    const struct notified_receiver *known =
        notifications_receiver(&n->feed->machine.notifications, courier->receiver);
    if ((courier->failures >= FAILURES_TOLD || asked_ms > PAUSE_MAX_MS) &&
        (known == NULL || known->trouble[0] == '\0'))
        notifier_record_trouble(n, courier->receiver, text);
}

static void finish(struct notifier *n, struct courier *courier, int err, bool is_partial,
                   const char *text)
{
    notifier_count(n, courier->receiver, err == ERR_OK);
    if (err == ERR_OK && is_partial)
        log_warning("notice", "%s was notified in part; the rest is sent again: %s",
                    courier->receiver, text);
    if (err != ERR_OK) {
        pause_courier(n, courier, text);
        return;
    }
    courier->failures = 0;
    notifier_note_cut_off(n, courier);
    if (courier->told == NULL)
        courier_release(courier);
    else
        notifier_record(n, courier);
}

/* A test or a probe has arrived at a receiver that could not be told: the log learns that by a
 * message about nothing. */
static void end_trouble(struct notifier *n, const char *receiver)
{
    const struct notified_receiver *known =
        notifications_receiver(&n->feed->machine.notifications, receiver);
    struct courier *courier = courier_of(n, receiver);
    if (known == NULL || known->trouble[0] == '\0' || courier == NULL ||
        (courier->step != COURIER_FREE && courier->step != COURIER_PAUSES) ||
        notifier_must_wait(n, receiver))
        return;
    Ephor__Notification told = EPHOR__NOTIFICATION__INIT;
    told.receiver = courier->receiver;
    told.number = known->number + 1;
    told.reminder = true;
    courier->told = message_copy(&told);
    courier->failures = 0;
    if (courier->told != NULL)
        notifier_record(n, courier);
}

static void on_done(void *data, uint64_t number, int err, bool may_help, const char *text)
{
    struct notifier *n = data;
    bool is_partial = err == ERR_OK && may_help;
    /* Whatever the reason, it is tried again: what is wrong may be put right meanwhile. */
    for (uint32_t i = 0; i < TRIES_MAX; i++) {
        if (n->attempts[i].http != NULL && n->attempts[i].delivery == number) {
            notifier_answer_attempt(n, &n->attempts[i], err, is_partial, text);
            if (err == ERR_OK)
                end_trouble(n, n->attempts[i].receiver);
            return;
        }
    }
    for (uint32_t i = 0; i < n->courier_count; i++) {
        struct courier *courier = &n->couriers[i];
        if (courier->step != COURIER_SENDS || courier->delivery != number)
            continue;
        if (!courier->is_probing) {
            finish(n, courier, err, is_partial, text);
            return;
        }
        courier_release(courier);
        if (err == ERR_OK)
            end_trouble(n, courier->receiver);
        else if (now_mono_ms() + delivery_asked_pause_ms(n->delivery) > courier->probe_ms)
            courier->probe_ms = now_mono_ms() + delivery_asked_pause_ms(n->delivery);
    }
}

/* ---------------------------------------------------------------- messages */

/* With its items behind it. NULL: out of memory. */
static struct notice *copy_notice(const struct notice *notice)
{
    size_t size = notice->item_count * sizeof(notice->items[0]);
    struct notice *copy = malloc(sizeof(*copy) + size);
    if (copy == NULL)
        return NULL;
    *copy = *notice;
    copy->items = memcpy(copy + 1, notice->items, size);
    return copy;
}

/* told is taken; NULL: out of memory. */
static void announce(struct notifier *n, struct courier *courier, Ephor__Notification *told,
                     const struct notice *notice)
{
    courier->told = told;
    courier->notice = copy_notice(notice);
    if (courier->told == NULL || courier->notice == NULL)
        courier_release(courier);
    else
        notifier_announce(n, courier);
}

static void send_due(struct notifier *n, struct courier *courier, const Ephor__Receiver *receiver,
                     const struct notify_selection *selection, const struct notify_due *due)
{
    struct notice notice = notice_begin(n, due->kind);
    struct notify_message message = {selection->view, selection->problems, receiver, due};
    notice.open_total = selection->count;
    notify_message_write(&message, &notice, n->items);
    notify_message_link(&message, &n->link_key, &notice);
    notice_link(&notice);
    notice_sign(&notice, notice_hash_for(n, receiver->name, due->incident),
                notice_hash_for(n, receiver->name, due->number));
    announce(n, courier, notify_message_record(&message), &notice);
}

static void miss_due(struct notifier *n, const Ephor__Receiver *receiver,
                     const struct notify_selection *selection, const struct notify_due *due)
{
    struct notify_message message = {selection->view, selection->problems, receiver, due};
    Ephor__Notification *told = notify_message_record(&message);
    if (told == NULL)
        return;
    notifier_record_missed(n, receiver, told);
    ephor__notification__free_unpacked(told, NULL);
}

/* Returns when to ask again. */
static int64_t send_moves(struct notifier *n, struct courier *courier,
                          const Ephor__Receiver *receiver, const struct view *view, uint64_t number)
{
    struct notice notice = notice_begin(n, NOTICE_MOVE);
    Ephor__Notification told = EPHOR__NOTIFICATION__INIT;
    int64_t next_ms;
    told.moves_index = notify_moves_next(view, receiver, notify_local_time(view->now_wall_ms),
                                         &notice, n->items, &next_ms);
    if (told.moves_index == 0)
        return next_ms;
    told.receiver = courier->receiver;
    told.number = number;
    told.reminder = true; /* earlier versions then write no empty list to the journal */
    text_copy(notice.past.node, sizeof(notice.past.node), n->items[0].node);
    notice_link(&notice);
    notice_sign(&notice, notice_hash_for(n, receiver->name, number),
                notice_hash_for(n, receiver->name, number));
    announce(n, courier, message_copy(&told), &notice);
    return INT64_MAX;
}

/* The log has it, or does not answer. */
static void send_announced(struct notifier *n, struct courier *courier)
{
    const Ephor__Receiver *receiver = courier_receiver(n, courier);
    struct notice *notice = courier->notice;
    courier->notice = NULL;
    if (receiver == NULL || !n->feed->is_leading || !courier_start(n, courier, receiver, notice))
        courier_release(courier);
    free(notice);
}

void notifier_settle(struct notifier *n)
{
    for (uint32_t i = 0; n != NULL && i < n->courier_count; i++)
        if (n->couriers[i].step == COURIER_ANNOUNCES && notifier_is_announced(n, &n->couriers[i]))
            send_announced(n, &n->couriers[i]);
}

/* ---------------------------------------------------------------- the look */

static void wait_until(struct notifier *n, int64_t wall_ms)
{
    if (wall_ms < n->next_wall_ms)
        n->next_wall_ms = wall_ms;
}

/* The last leader may still be at it, but for no longer than a delivery lasts. */
static bool waits_for_other(struct notifier *n, const Ephor__Receiver *receiver, int64_t now_ms)
{
    int64_t left_ms = n->leads_since_ms + receiver->timeout_ms + HAND_OVER_MS - now_mono_ms();
    if (left_ms <= 0 || !notifier_must_wait(n, receiver->name))
        return false;
    wait_until(n, now_ms + left_ms);
    return true;
}

/* Only a message shows that a receiver works again, so it gets a recovery, which wakes nobody. The
 * pauses grow, because a receiver that reports an error may deliver the message all the same. */
static void probe(struct notifier *n, struct courier *courier, const Ephor__Receiver *receiver,
                  struct notify_time now)
{
    const struct notified_receiver *known =
        notifications_receiver(&n->feed->machine.notifications, courier->receiver);
    if (known == NULL || known->trouble[0] == '\0') {
        courier->probe_ms = courier->probe_pause_ms = 0;
        return;
    }
    if (!courier_is_free(courier) || now_mono_ms() < courier->probe_ms ||
        !notify_is_open(receiver, now))
        return;
    struct notice notice = notice_begin(n, NOTICE_RECOVERY);
    struct notice_item *item = &n->items[0];
    notice.item_count = notice.item_total = 1;
    *item = (struct notice_item){.since_wall_ms = now.wall_ms, .brief = "can be notified again"};
    text_format(item->object, sizeof(item->object), "receiver %s", receiver->name);
    text_format(item->text, sizeof(item->text), "%s; it has missed messages: %s", item->brief,
                known->trouble);
    uint64_t key = notice_hash_for(n, receiver->name, known->number + 1);
    notice_sign(&notice, key, key);
    int64_t pause_ms = PAUSE_MIN_MS + courier->probe_pause_ms * 5 / 4;
    courier->probe_pause_ms = pause_ms < PROBE_MAX_MS ? pause_ms : PROBE_MAX_MS;
    courier->probe_ms = now_mono_ms() + courier->probe_pause_ms;
    courier->is_probing = courier_start(n, courier, receiver, &notice);
}

static void serve(struct notifier *n, struct courier *courier, const Ephor__Receiver *receiver,
                  struct notify_selection *selection, struct notify_time now,
                  struct notify_due *due)
{
    const struct notified_receiver *record =
        notifications_receiver(&n->feed->machine.notifications, courier->receiver);
    notify_select(selection, receiver, record);
    bool is_due = notify_next(receiver, record, selection->problems->list,
                              selection->problems->count, now, due);
    if (is_due && courier_is_free(courier))
        send_due(n, courier, receiver, selection, due);
    else if (is_due)
        miss_due(n, receiver, selection, due);
    else
        wait_until(n, due->next_wall_ms);
    if (is_due || !courier_is_free(courier))
        return;
    wait_until(n, send_moves(n, courier, receiver, selection->view, due->number));
    probe(n, courier, receiver, now);
}

/* A look limits its work and the messages on their way; the next one begins with the first receiver
 * that had to wait. Receivers that have failed may hang again, so they leave room for the others.
 */
static void serve_all(struct notifier *n, struct notify_selection *selection,
                      struct notify_due *due)
{
    struct notify_time now = notify_local_time(selection->view->now_wall_ms);
    uint32_t busy = couriers_count_busy(n), work = 0, first = n->first_courier;
    uint32_t deferred = n->courier_count;
    for (uint32_t i = 0; i < n->courier_count; i++) {
        n->first_courier = (first + i) % n->courier_count;
        struct courier *courier = &n->couriers[n->first_courier];
        const Ephor__Receiver *receiver = courier_receiver(n, courier);
        if (courier->step == COURIER_PAUSES && !courier_is_free(courier))
            wait_until(n, now.wall_ms + courier->until_ms - now_mono_ms());
        if (receiver == NULL ||
            (courier->step != COURIER_FREE && courier->step != COURIER_PAUSES) ||
            waits_for_other(n, receiver, now.wall_ms))
            continue;
        if (busy >= DELIVERIES_MAX || work >= LOOK_PROBLEMS_MAX) {
            wait_until(n, now.wall_ms);
            return;
        }
        if (courier->failures > 0 && busy >= DELIVERIES_MAX / 2) {
            deferred = deferred == n->courier_count ? n->first_courier : deferred;
            wait_until(n, now.wall_ms);
            continue;
        }
        serve(n, courier, receiver, selection, now, due);
        busy += courier_is_busy(courier);
        work += selection->count;
    }
    n->first_courier = deferred == n->courier_count ? 0 : deferred;
}

static void look_at(struct notifier *n, const struct view *view,
                    const struct notify_problems *problems)
{
    struct notify_selection selection;
    uint32_t *items = calloc(problems->count + 1, sizeof(*items));
    bool has_records = view->core->rules >= RULES_PROBLEMS;
    if (notify_selection_init(&selection, view, problems) && items != NULL)
        serve_all(n, &selection,
                  &(struct notify_due){
                      .items = items,
                      .is_relevant = selection.is_relevant,
                      .first_number = has_records ? machine_policy_number(&n->feed->machine) : 0,
                      .has_records = has_records});
    notify_selection_close(&selection);
    free(items);
}

/* In a large cluster a look is work: not without a reason, and not all the time. */
static bool is_worth_a_look(const struct notifier *n, int64_t now_ms)
{
    return now_ms >= n->look_ms &&
           (n->feed->machine.index != n->looked_index || now_wall_ms() >= n->next_wall_ms ||
            now_ms - n->looked_ms >= LOOK_ANYWAY_MS);
}

static void find_due(struct notifier *n)
{
    int64_t begin_ms = now_mono_ms();
    struct notify_problems problems;
    struct view view;
    if (!is_worth_a_look(n, begin_ms))
        return;
    n->looked_ms = begin_ms;
    n->looked_index = n->feed->machine.index;
    n->next_wall_ms = INT64_MAX;
    if (view_init_large(&view, n->feed, now_wall_ms(), 1) != ERR_OK)
        return;
    if (notify_problems_init(&problems, &view, &n->before)) {
        notifier_record_problems(n, &view, &problems);
        notifier_report_solved(n, &problems);
        notifier_request_rechecks(n, &view, &problems);
        look_at(n, &view, &problems);
        notify_problems_close(&n->before);
        n->before = problems;
    }
    view_close(&view);
    /* The larger an outage is, the longer a look takes; that must not hold back its messages. */
    int64_t took_ms = now_mono_ms() - begin_ms;
    int64_t rest_ms = n->first_courier != 0 ? 0 : SHARE * took_ms;
    n->look_ms = begin_ms + 2 * took_ms + (rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS);
}

/* ---------------------------------------------------------------- the clock */

static bool may_speak(const struct notifier *n)
{
    const struct feed *feed = n->feed;
    return feed->is_linked && feed->is_fed && feed->trouble[0] == '\0' &&
           feed->machine.core != NULL && feed->machine.policy != NULL && feed->state != NULL &&
           !view_is_observer(feed);
}

/* Does it lead, and has it heard what the others have to say? */
static bool leads(struct notifier *n, int64_t now_ms)
{
    const struct core *core = n->feed->machine.core;
    if (!n->feed->is_leading || n->feed->machine.term != n->feed->term) {
        n->leads_since_ms = 0;
        return false;
    }
    if (n->leads_since_ms == 0)
        n->leads_since_ms = now_ms;
    int64_t led_ms = now_ms - n->leads_since_ms;
    if (led_ms < RESULTS_WAIT_MS && n->before.list == NULL &&
        courses_await_results(&n->feed->machine))
        return false;
    return led_ms >= GATHER_MS || (led_ms >= SETTLE_MS && core_is_gathered(core, NULL, NULL));
}

static void on_look(void *data)
{
    struct notifier *n = data;
    int64_t now_ms = now_mono_ms();
    if (n->feed->machine.policy != NULL) /* also when the last receiver has been removed */
        notifier_note_refusals(n);
    if (!may_speak(n))
        return;
    couriers_match(n);
    notifier_settle(n);
    for (uint32_t i = 0; i < n->courier_count; i++) {
        struct courier *courier = &n->couriers[i];
        if (courier->step == COURIER_RECORDS && notifier_is_recorded(n, courier))
            courier_release(courier);
        notifier_correct(n, courier);
    }
    if (n->courier_count > 0)
        notifier_watch_quorum(n, now_ms);
    if (!leads(n, now_ms)) {
        notify_problems_close(&n->before); /* Another leader continues the records. */
        return;
    }
    find_due(n);
    notifier_close_orphans(n);
    notifier_record_waits(n, now_ms);
}

/* ---------------------------------------------------------------- life */

void notifier_set_secrets(struct notifier *n, Ephor__Secret *const *secrets, size_t count)
{
    delivery_set_secrets(n->delivery, secrets, count);
    n->policy_index = 0; /* The receivers are adopted again, because secrets may name hosts. */
    for (uint32_t i = 0; i < n->courier_count; i++)
        n->couriers[i].settings = 0; /* A secret may have been corrected. */
}

void notifier_set_link_key(struct notifier *n, const struct ticket_key *key)
{
    n->link_key = *key;
}

void notifier_set_dir(struct notifier *n, const char *dir)
{
    text_copy(n->dir, sizeof(n->dir), dir);
}

struct notifier *notifier_new(struct loop *loop, struct feed *feed, struct requests *requests,
                              struct http_counts *counts)
{
    struct notifier *n = calloc(1, sizeof(*n));
    if (n == NULL)
        return NULL;
    n->feed = feed;
    n->requests = requests;
    n->counts = counts;
    n->delivery = delivery_new(loop, on_done, n);
    n->timer = timer_new(loop, on_look, n);
    PRE(n->timer != NULL);
    if (n->delivery == NULL) {
        timer_free(n->timer);
        free(n);
        return NULL;
    }
    tzset();
    timer_set_slack(n->timer, LOOK_MS / 8);
    timer_start(n->timer, LOOK_MS, LOOK_MS);
    return n;
}

void notifier_free(struct notifier *n)
{
    if (n == NULL)
        return;
    for (uint32_t i = 0; i < TRIES_MAX; i++)
        if (n->attempts[i].http != NULL)
            notifier_answer_attempt(n, &n->attempts[i], ERR_CANCELED, false,
                                    "ephord is shutting down");
    for (uint32_t i = 0; i < n->courier_count; i++)
        courier_release(&n->couriers[i]);
    delivery_free(n->delivery);
    timer_free(n->timer);
    notify_problems_close(&n->before);
    wait_watch_close(&n->waits);
    free(n);
}

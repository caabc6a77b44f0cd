#include "orchestrator/status/notify/notifier_cut_off.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/couriers.h"
#include "orchestrator/status/notify/cut_off_notice.h"
#include "orchestrator/status/notify/notice_identity.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum {
    WORSE_MS = 30000,     /* without a leader, between messages about further services that fail */
    JUDGE_MS = 5000,      /* ... and between looks at them */
    GIVEN_UP_MS = 900000, /* A controller that returns sooner closes its incidents itself. */
};

/* ---------------------------------------------------------------- of this controller */

static struct notice begin_notice(struct notifier *n, enum notice_kind kind, const char *controller,
                                  const char *text)
{
    struct notice notice = notice_begin(n, kind);
    struct notice_item *item = &n->items[0];
    *item = (struct notice_item){.state = kind == NOTICE_RECOVERY ? STATE_OK : STATE_CRITICAL,
                                 .before = STATE_CRITICAL,
                                 .since_wall_ms = notice.wall_ms};
    text_copy(item->object, sizeof(item->object), controller);
    text_copy(item->text, sizeof(item->text), text);
    notice.item_count = notice.item_total = 1;
    return notice;
}

static bool needs_cut_off(const struct courier *courier, bool is_over, uint64_t down)
{
    if (is_over || courier->cut_off_incidents == 0)
        return (courier->cut_off_incidents > 0) == is_over;
    return (down & ~courier->known_down) != 0 &&
           now_mono_ms() - courier->cut_off_sent_ms >= WORSE_MS;
}

static void send_own(struct notifier *n, struct courier *courier, struct notice *notice,
                     uint32_t incident)
{
    const char *name = n->feed->controller_name;
    uint64_t key = notice_hash(n, name, n->feed->machine.index);
    notice_sign(notice, notice_hash(n, name, incident),
                notice_hash_more(key, &courier->cut_off_sent_ms, sizeof(int64_t)));
    courier->sent_incidents = notice->kind == NOTICE_RECOVERY ? incident : incident + 1;
    courier->tells_cut_off = courier_start(n, courier, courier_receiver(n, courier), notice);
}

/* A pager rings again for a key that was closed. The first incident stays open meanwhile. */
static void close_for_next(struct notifier *n, struct courier *courier)
{
    struct notice_item item = {
        .is_abandoned = true,
        .since_wall_ms = now_wall_ms(),
        .text = "still has no quorum; a further failure follows as a new incident"};
    struct notice notice = notice_begin(n, NOTICE_RECOVERY);
    text_copy(item.object, sizeof(item.object), n->feed->controller_name);
    notice.items = &item;
    notice.item_count = notice.item_total = 1;
    courier->sent_down = courier->known_down;
    send_own(n, courier, &notice, courier->cut_off_incidents - 1);
}

/* view: NULL if it is over. */
static void report_cut_off(struct notifier *n, const struct view *view)
{
    struct notice notice =
        begin_notice(n, view == NULL ? NOTICE_RECOVERY : NOTICE_CUT_OFF, n->feed->controller_name,
                     "has a leader again, which will report any service that stays down");
    if (view != NULL) {
        cut_off_describe(view, &n->items[0]);
        n->items[0].since_wall_ms -= view->loss.for_ms;
    }
    for (uint32_t i = 0; i < n->courier_count; i++) {
        struct courier *courier = &n->couriers[i];
        const Ephor__Receiver *receiver = courier_receiver(n, courier);
        uint64_t down = view == NULL || receiver == NULL ? 0 : cut_off_find_down(view, receiver);
        courier->known_down &= down; /* A service that has recovered is news when it fails again. */
        if (receiver == NULL || !courier_is_free(courier) ||
            !needs_cut_off(courier, view == NULL, down) ||
            !notify_is_open(receiver, notify_local_time(notice.wall_ms)))
            continue;
        uint32_t open = courier->cut_off_incidents;
        bool opens = view != NULL && (open == 0 || notify_is_pager(receiver));
        if (opens && open == CUT_OFF_INCIDENTS_MAX) {
            close_for_next(n, courier);
            continue;
        }
        if (courier->failures == 0) /* A repetition keeps its key. */
            courier->cut_off_sent_ms = now_mono_ms();
        courier->sent_down = down;
        send_own(n, courier, &notice, opens ? open : open - 1);
    }
}

/* ---------------------------------------------------------------- of the others */

_Static_assert(CONTROLLERS_MAX *CUT_OFF_INCIDENTS_MAX <= 32, "each has a bit in courier.orphans");

static void mark_orphans(struct notifier *n, uint32_t seat, bool is_given_up)
{
    uint32_t bits = ((UINT32_C(1) << CUT_OFF_INCIDENTS_MAX) - 1) << (seat * CUT_OFF_INCIDENTS_MAX);
    if (n->seats[seat].is_given_up == is_given_up)
        return;
    n->seats[seat].is_given_up = is_given_up;
    for (struct courier *c = n->couriers; c < n->couriers + n->courier_count; c++)
        c->orphans = is_given_up ? c->orphans | bits : c->orphans & ~bits;
}

/* The name of a removed controller is kept until its seat is taken again. */
static void watch_seats(struct notifier *n, int64_t now_ms)
{
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++) {
        const struct controller_state *c = &n->feed->machine.core->controllers[i];
        struct watched_seat *seat = &n->seats[i];
        if (c->is_member && (c->presence == PRESENCE_THERE || strcmp(seat->name, c->name) != 0)) {
            text_copy(seat->name, sizeof(seat->name), c->name);
            seat->present_ms = now_ms;
        }
        mark_orphans(n, i,
                     seat->name[0] != '\0' &&
                         (!c->is_member || now_ms - seat->present_ms >= GIVEN_UP_MS));
    }
}

void notifier_close_orphans(struct notifier *n)
{
    for (struct courier *c = n->couriers; c < n->couriers + n->courier_count; c++) {
        const Ephor__Receiver *receiver = c->orphans == 0 ? NULL : courier_receiver(n, c);
        if (receiver == NULL || !notify_is_pager(receiver) || !courier_is_free(c) ||
            !notify_is_open(receiver, notify_local_time(now_wall_ms())))
            continue;
        uint32_t bit = (uint32_t)__builtin_ctz(c->orphans);
        const char *name = n->seats[bit / CUT_OFF_INCIDENTS_MAX].name;
        struct notice notice = begin_notice(
            n, NOTICE_RECOVERY, name,
            "is gone, but the cluster has a leader, which will report any service that is down");
        uint64_t incident = notice_hash(n, name, bit % CUT_OFF_INCIDENTS_MAX);
        n->items[0].is_abandoned = true;
        notice_sign(&notice, incident, incident);
        if (courier_start(n, c, receiver, &notice))
            c->sent_orphan = UINT32_C(1) << bit;
    }
}

/* ---------------------------------------------------------------- both */

void notifier_note_cut_off(struct notifier *n, struct courier *courier)
{
    courier->orphans &= ~courier->sent_orphan;
    if (!courier->tells_cut_off)
        return;
    courier->cut_off_incidents = courier->sent_incidents;
    courier->known_down = courier->sent_down;
    cut_off_mark(n->dir, courier->receiver, courier->cut_off_incidents);
}

void notifier_watch_quorum(struct notifier *n, int64_t now_ms)
{
    bool has_leader = n->feed->is_leading || n->feed->state->leader != 0 ||
                      (n->feed->state->left_out_by != 0 && !cut_off_hears_only_beacons(n->feed));
    watch_seats(n, now_ms);
    if (has_leader != (n->cut_off_since_ms == 0))
        n->cut_off_since_ms = has_leader ? 0 : now_ms;
    if (has_leader) {
        report_cut_off(n, NULL);
        return;
    }
    struct view view;
    if (!cut_off_is_due(n->feed, n->cut_off_since_ms, now_ms, &n->cut_off_behind_ms) ||
        now_ms < n->cut_off_look_ms || quorum_loss_is_removed(n->feed) ||
        view_init_large(&view, n->feed, now_wall_ms(), 0) != ERR_OK)
        return;
    n->cut_off_look_ms = now_ms + JUDGE_MS;
    report_cut_off(n, &view);
    view_close(&view);
}

#include "orchestrator/status/notify/notify_moves.h"

#include "orchestrator/base/text.h"

static bool is_wanted(const struct view *view, const Ephor__Receiver *receiver,
                      const struct move *move)
{
    struct notify_problem about = {.service = core_find_service(view->core, move->service),
                                   .node = NONE};
    return about.service != NONE && notify_is_selected(receiver, &about) &&
           notifications_quiet(&view->feed->machine.notifications, view->core, move->service,
                               view->now_wall_ms, NULL) != QUIET_DOWNTIME;
}

static void write_item(const struct move *move, struct notice_item *item)
{
    *item = (struct notice_item){.state = STATE_OK, .since_wall_ms = move->wall_ms};
    text_copy(item->object, sizeof(item->object), move->service);
    text_copy(item->service, sizeof(item->service), move->service);
    text_copy(item->node, sizeof(item->node), move->to);
    text_format(item->text, sizeof(item->text), "moved from %s to %s", move->from, move->to);
    text_format(item->advice, sizeof(item->advice), "rule %d: %s", (int)move->cause,
                rule_help(move->cause));
}

uint64_t notify_moves_next(const struct view *view, const Ephor__Receiver *receiver,
                           struct notify_time now, struct notice *notice,
                           struct notice_item items[NOTICE_ITEMS_MAX], int64_t *next_wall_ms)
{
    const struct feed *feed = view->feed;
    const struct notified_receiver *record =
        notifications_receiver(&feed->machine.notifications, receiver->name);
    /* A receiver that has just been configured does not get earlier moves. */
    uint64_t sent = record != NULL && record->moves_index != 0
                        ? record->moves_index
                        : machine_policy_number(&feed->machine);
    uint64_t newest = 0;
    notice->item_count = notice->item_total = 0;
    *next_wall_ms = INT64_MAX;
    for (uint32_t i = 0; receiver->moves && i < feed->machine.moves.count; i++) {
        const struct move *move = &feed->machine.moves.list[i];
        if (move->index <= sent || !is_wanted(view, receiver, move))
            continue;
        newest = move->index;
        notice->item_total++;
        if (notice->item_count < NOTICE_ITEMS_MAX)
            write_item(move, &items[notice->item_count++]);
    }
    if (newest == 0)
        return 0;
    *next_wall_ms = notify_allowed_ms(receiver, record, now);
    return *next_wall_ms > now.wall_ms ? 0 : newest;
}

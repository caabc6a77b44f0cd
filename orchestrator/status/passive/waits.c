#include "orchestrator/status/passive/waits.h"

#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/view/view.h"

/* A restart delays a deadline by at most this much, or by half of `fresh`. */
enum { LONG_WAIT_MS = 600000 };

void wait_watch_close(struct wait_watch *watch)
{
    policy_free_checks(watch->checks, watch->count);
    *watch = (struct wait_watch){.checks = NULL};
}

int64_t wait_to_record_ms(int64_t received_ms, int64_t logged_ms, uint32_t fresh_ms,
                          int64_t now_wall_ms)
{
    int64_t long_ms = fresh_ms / 2 < LONG_WAIT_MS ? fresh_ms / 2 : LONG_WAIT_MS;
    if (fresh_ms == 0)
        return 0;
    if (received_ms > logged_ms)
        return now_wall_ms - received_ms >= long_ms ? received_ms : 0;
    return logged_ms != 0 ? logged_ms : now_wall_ms;
}

static bool is_passive(Ephor__CheckKind kind)
{
    return kind == EPHOR__CHECK_KIND__PASSIVE;
}

static void follow_policy(struct wait_watch *watch, const struct machine *machine)
{
    if (watch->checks != NULL && watch->policy_index == machine->policy_index)
        return;
    const ProtobufCBinaryData policy = machine_policy_bytes(machine);
    wait_watch_close(watch);
    watch->checks = policy_take_checks(&policy, is_passive, &watch->count);
    watch->policy_index = machine->policy_index;
}

/* No result gets old outside of the hours of its check. */
static int64_t judge_wait(const struct view *view, const Ephor__Check *check, int64_t logged_ms)
{
    struct observed result;
    int32_t number = core_find_check(view->core, check->id);
    int64_t received_ms = 0;
    if (number != NONE && view_result(view, number, &result)) {
        if (view_rests(view, &result))
            return 0;
        received_ms = result.started_wall_ms > result.asked_from_wall_ms
                          ? result.started_wall_ms
                          : result.asked_from_wall_ms;
    }
    return wait_to_record_ms(received_ms, logged_ms, check->fresh_ms, view->now_wall_ms);
}

Ephor__Notification *wait_watch_changes(struct wait_watch *watch, const struct feed *feed,
                                        int64_t now_wall_ms)
{
    const struct view view = {.feed = feed, .core = feed->machine.core, .now_wall_ms = now_wall_ms};
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    Ephor__PassiveWait list[PASSIVE_WAITS_OF_ENTRY], *pointers[PASSIVE_WAITS_OF_ENTRY];
    if (view.core->rules < RULES_PROBLEMS)
        return NULL;
    follow_policy(watch, &feed->machine);
    for (size_t i = 0;
         watch->checks != NULL && i < watch->count && m.n_waits < PASSIVE_WAITS_OF_ENTRY; i++) {
        Ephor__PassiveWait *wait = pointers[m.n_waits] = &list[m.n_waits];
        int64_t logged_ms = passive_waits_find(&feed->machine.passive_waits, watch->checks[i]->id);
        ephor__passive_wait__init(wait);
        wait->check = watch->checks[i]->id;
        wait->since_wall_ms = judge_wait(&view, watch->checks[i], logged_ms);
        m.n_waits += wait->since_wall_ms != logged_ms;
    }
    m.waits = pointers;
    return m.n_waits == 0 ? NULL : message_copy(&m);
}

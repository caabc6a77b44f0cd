/* When the actor's beat rests, and what ends the rest. */
#include "orchestrator/actor/beat.h"

#include "tests/harness/harness.h"
#include "tests/unit/actor_fixture.h"

/* The node holds its address, and has answered every line. */
static void set_up_idle(void)
{
    set_up();
    open_lease();
    actor.beat = timer_new(actor.loop, on_beat, NULL);
    pending.acquire = false;
    pending.is_held = true;
    node.inquiry.due_ms = now_mono_ms() + FRESH_MS;
    beat_note_lateness(&actor);
    beat_rest_if_idle(&actor);
    ck_assert(actor.is_resting);
}

static void tear_down_idle(void)
{
    timer_free(actor.beat);
    close_lease();
    tear_down();
}

static bool rests(void)
{
    beat_rest_if_idle(&actor);
    return actor.is_resting;
}

TEST(it_does_not_rest_while_an_answer_is_awaited)
{
    pending.announced = 1;
    lease_sender_beat(&node);
    ck_assert(!actor.is_resting);
    ck_assert(!rests());
    hear_held("10.0.0.1@eth0");
    ck_assert(rests());
}

TEST(it_does_not_rest_while_something_is_due, .rows = 6)
{
    if (_i == 0)
        pending.kind = EPHOR__ORDER_KIND__RELEASE;
    else if (_i == 1)
        pending.is_held = false;
    else if (_i == 2)
        pending.short_lease_ms = 200;
    else if (_i == 3)
        pending.announce_ms = now_mono_ms() + BEAT_REST_MS / 2;
    else if (_i == 4)
        node.inquiry.due_ms = now_mono_ms() + BEAT_REST_MS / 2;
    else
        node.phase = NODE_OPENING;
    ck_assert(!rests());
}

TEST(a_rest_is_not_lateness)
{
    actor.beat_ms -= LONG_AGO_MS;
    beat_note_lateness(&actor);
    actor.beat_ms -= LONG_AGO_MS;
    beat_resume(&actor);
    ck_assert_int_eq(actor.overloaded_ms, 0);
    ck_assert_int_gt(actor.beat_ms, now_mono_ms() - LONG_AGO_MS);
    actor.beat_ms -= LONG_AGO_MS;
    beat_note_lateness(&actor);
    ck_assert_int_gt(actor.overloaded_ms, 0);
}

SUITE(.setup = set_up_idle, .teardown = tear_down_idle);

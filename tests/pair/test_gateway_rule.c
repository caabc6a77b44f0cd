/* The gateway as a tie-breaker: two controllers that lose contact, for every timing of their probes
 * and of the cable of the first one. */
#include "orchestrator/quorum/pair/gateway_rule.h"
#include "tests/harness/harness.h"

enum { X_MS = 300, PERIOD_MS = 103, WAIT_MS = 75, CONTACT_MS = 10000, END_MS = CONTACT_MS + 3000 };

struct history {
    int64_t cut_ms, healed_ms; /* The cable of the holder is out between these. */
    int64_t holder_phase_ms, other_phase_ms;
    bool is_stalled; /* The holder makes no probes meanwhile. */
};

struct outcome {
    int64_t extends_until_ms;                /* the latest that the holder was ever allowed */
    int64_t other_takes_ms, holder_takes_ms; /* 0: never */
};

static bool is_cut(const struct history *h, int64_t at_ms)
{
    return at_ms >= h->cut_ms && at_ms < h->healed_ms;
}

static bool probe_ends(int64_t now_ms, int64_t phase_ms)
{
    int64_t since_ms = now_ms - WAIT_MS - CONTACT_MS - X_MS / 3 - phase_ms;
    return since_ms >= 0 && since_ms % PERIOD_MS == 0;
}

static struct outcome play(const struct history *h)
{
    struct gateway_view holder = {0}, other = {0};
    struct outcome o = {0};
    gateway_note_contact(&holder, CONTACT_MS);
    gateway_note_contact(&other, CONTACT_MS);
    for (int64_t now_ms = CONTACT_MS; now_ms < END_MS; now_ms++) {
        int64_t asked_ms = now_ms - WAIT_MS;
        /* The holder is given any answer that its link could carry during the probe. */
        bool is_up = !is_cut(h, asked_ms) || !is_cut(h, now_ms);
        if (probe_ends(now_ms, h->holder_phase_ms) && (is_up || !h->is_stalled))
            gateway_note_probe(&holder, &(struct gateway_probe){asked_ms, now_ms, is_up, is_up},
                               X_MS);
        if (probe_ends(now_ms, h->other_phase_ms))
            gateway_note_probe(
                &other, &(struct gateway_probe){asked_ms, now_ms, true, !is_cut(h, asked_ms)},
                X_MS);
        if (gateway_extend_until_ms(&holder, X_MS) > o.extends_until_ms)
            o.extends_until_ms = gateway_extend_until_ms(&holder, X_MS);
        if (o.other_takes_ms == 0 && gateway_allows_takeover(&other, now_ms, X_MS))
            o.other_takes_ms = now_ms;
        if (o.holder_takes_ms == 0 && gateway_allows_takeover(&holder, now_ms, X_MS))
            o.holder_takes_ms = now_ms;
    }
    return o;
}

TEST(the_holder_has_stopped_for_good_before_the_other_takes_over, .rows = 4)
{
    int takeovers = 0;
    for (int64_t length_ms = 300; length_ms < 900; length_ms += 23) {
        for (int64_t phases = 0; phases < INT64_C(15) * 15; phases++) {
            int64_t cut_ms = CONTACT_MS + (_i / 2) * INT64_C(700);
            struct history h = {cut_ms, cut_ms + length_ms, phases / 15 * 7, phases % 15 * 7,
                                _i % 2 == 1};
            struct outcome o = play(&h);
            takeovers += o.other_takes_ms != 0;
            if (o.holder_takes_ms != 0 ||
                (o.other_takes_ms != 0 && o.extends_until_ms > o.other_takes_ms))
                ck_abort_msg("a cut of %d ms, phases %d", (int)length_ms, (int)phases);
        }
    }
    ck_assert_int_gt(takeovers, 0);
}

TEST(a_packet_filter_and_a_short_cut_change_nothing, .rows = PERIOD_MS)
{
    struct outcome o = play(&(struct history){CONTACT_MS + 1000, CONTACT_MS + 1250, _i, 0, false});
    ck_assert_int_eq(o.other_takes_ms, 0);
    ck_assert_int_gt(o.extends_until_ms, END_MS);
}

TEST(a_dead_machine_is_given_up_in_time, .rows = PERIOD_MS)
{
    struct outcome o = play(&(struct history){CONTACT_MS, END_MS, 0, _i, false});
    ck_assert_int_gt(o.other_takes_ms, 0);
    ck_assert_int_lt(o.other_takes_ms - CONTACT_MS, 800);
}

TEST(only_the_deciding_probe_is_hurried)
{
    struct gateway_view view = {0};
    int64_t ms = CONTACT_MS;
    gateway_note_contact(&view, ms);
    for (int i = 0; i < 5; i++) {
        ck_assert(!gateway_lacks_one_probe(&view, ms, X_MS));
        ms += PERIOD_MS;
        gateway_note_probe(&view, &(struct gateway_probe){ms - WAIT_MS, ms, true, false}, X_MS);
    }
    ck_assert(gateway_lacks_one_probe(&view, ms, X_MS));
    ck_assert(!gateway_allows_takeover(&view, ms, X_MS));
    gateway_note_probe(&view, &(struct gateway_probe){ms, ms + WAIT_MS, true, false}, X_MS);
    ck_assert(gateway_allows_takeover(&view, ms + WAIT_MS, X_MS));
    ck_assert(!gateway_lacks_one_probe(&view, ms + WAIT_MS, X_MS));
}

TEST(a_controller_that_never_had_contact_does_nothing)
{
    struct gateway_view view = {0};
    for (int64_t ms = WAIT_MS; ms < END_MS; ms += PERIOD_MS) {
        gateway_note_probe(&view, &(struct gateway_probe){ms - WAIT_MS, ms, true, false}, X_MS);
        ck_assert(!gateway_allows_takeover(&view, ms, X_MS));
        ck_assert_int_eq(gateway_extend_until_ms(&view, X_MS), 0);
    }
}

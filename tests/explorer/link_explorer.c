/* Two controllers that never have contact again, under quorum/pair/beacon_rule.h. It plays every
 * sequence of some faults and repairs, with pauses on each side of the rule's limits.
 *
 *   link_explorer [EVENTS]
 *
 * Each controller leases one address on its own machine. The log has it on the first one. */
#include "orchestrator/base/text.h"
#include "orchestrator/quorum/pair/beacon_rule.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifndef PLANTED_EXPECTS
#define PLANTED_EXPECTS "" /* the invariants that a planted mistake may break */
#endif

enum { X_MS = 300, TICK_MS = 50, PROBE_MS = 100, LEASE_MS = 1000, START_MS = 10000 };
enum { SERVED_MS = 3000, DEFAULT_EVENTS = 3, EVENTS_MAX = 6 };
enum { GATEWAY, CABLE, HANG = CABLE + 2, POWER = HANG + 2, FAULTS = POWER + 2 };
enum { PAUSES = 5, STARTS = 4 * 2 * 2, PROOF_MS = 1000 };

static const char *const fault_names[FAULTS] = {"gateway", "cable 1", "cable 2", "hang 1",
                                                "hang 2",  "power 1", "power 2"};
static const int64_t pauses_ms[PAUSES] = {0, 250, 450, 600, 2000};

struct controller {
    struct beacon_view view;
    struct beacon_probe probe; /* asked_ms is 0 between probes. */
    struct beacon unread;      /* controller 0: there is none */
    uint32_t weight;
    int64_t phase_ms, lease_ms, wait_ms, takeover_ms;
    bool is_sole, was_unanswered, has_proof;
};

struct world {
    struct controller controllers[2];
    bool faults[FAULTS];
    bool was_cut;
    int64_t now_ms, shared_ms;
};

static struct frame {
    struct world before;
    int event; /* a fault and the pause after it */
} frames[EVENTS_MAX], *frame;
static struct world world;
static int start;

static void check(bool is_true, const char *invariant, const char *what)
{
    if (is_true)
        return;
    printf("%s is broken at %" PRId64 " ms, from start %d: %s\n", invariant, world.now_ms, start,
           what);
    for (const struct frame *f = frames; f <= frame; f++)
        printf("%" PRId64 " ms: %s\n", f->before.now_ms, fault_names[f->event / PAUSES]);
    exit(strstr(PLANTED_EXPECTS, invariant) != NULL ? EXIT_SUCCESS : EXIT_FAILURE);
}

static bool runs(int i)
{
    return !world.faults[HANG + i] && !world.faults[POWER + i];
}

static bool is_on_link(int i)
{
    return !world.faults[CABLE + i] && !world.faults[POWER + i];
}

static bool answers(int i)
{
    return is_on_link(i) && world.now_ms < world.controllers[i].lease_ms;
}

static bool owns(int i)
{
    return world.now_ms < beacon_owns_until_ms(&world.controllers[i].view, X_MS);
}

static struct beacon beacon_of(int i)
{
    const struct controller *c = &world.controllers[i];
    enum beacon_rank rank = owns(i) ? BEACON_OWNER : BEACON_CLAIMANT;
    bool is_deaf =
        c->was_unanswered && world.now_ms - c->view.answered_ms > gateway_gap_max_ms(X_MS);
    if (!c->is_sole)
        rank = BEACON_WAITING;
    if (is_deaf && (!c->is_sole || c->view.is_unproven))
        rank = BEACON_UNABLE;
    return (struct beacon){1, (uint32_t)i + 1, c->weight, rank};
}

static void receive(int i)
{
    struct controller *c = &world.controllers[i];
    const struct beacon own = beacon_of(i);
    if (c->unread.controller != 0)
        beacon_note_received(&c->view, &own, &c->unread, world.now_ms, X_MS);
    c->unread.controller = 0;
    c->probe.ended_ms = world.now_ms;
    if (c->probe.asked_ms == 0)
        return;
    beacon_note_probe(&c->view, &c->probe, X_MS);
    c->was_unanswered = !c->probe.gateway_answers;
    c->probe.asked_ms = 0;
}

static void ask(int i)
{
    world.controllers[i].probe =
        (struct beacon_probe){.asked_ms = world.now_ms,
                              .sent = beacon_of(i).rank,
                              .gateway_answers = is_on_link(i) && !world.faults[GATEWAY],
                              .vacancy = answers(1 - i) ? VACANCY_DOUBTED : VACANCY_SEEN};
    if (is_on_link(0) && is_on_link(1) && runs(1 - i)) /* A paused machine may lose packets. */
        world.controllers[1 - i].unread = beacon_of(i);
}

static void take_over(int i)
{
    struct controller *c = &world.controllers[i];
    enum beacon_takeover verdict = beacon_judge_takeover(&c->view, world.now_ms, X_MS);
    if (c->is_sole || verdict == BEACON_WAIT)
        return;
    if (verdict == BEACON_TAKE_OVER) {
        check(!world.controllers[1 - i].is_sole, "DATA-FIRST", "a stale log counts as up to date");
        check(!owns(1 - i), "LEADER-FRESH", "the other controller still extends leases");
    }
    c->is_sole = true;
    c->view.is_unproven = verdict != BEACON_STAND_IN && c->view.proof_ms != 0;
    c->takeover_ms = world.now_ms;
    c->wait_ms = i == 0 ? 0 : world.now_ms + LEASE_MS;
}

static void prove(int i)
{
    struct controller *c = &world.controllers[i];
    if (!c->view.is_unproven || !owns(i) || !beacon_has_proof(&c->view, c->takeover_ms, X_MS))
        return;
    check(!world.controllers[1 - i].has_proof, "DATA-FIRST", "both may change the primary");
    c->has_proof = true;
    c->view.is_unproven = false;
}

/* The node's own probe ends some time before it acquires, so it is no substitute for the rule. */
static void lease(int i)
{
    struct controller *c = &world.controllers[i];
    bool is_taken = !c->view.is_vacant && is_on_link(i) && answers(1 - i);
    if (c->is_sole && c->view.outranked_ms != 0) {
        c->lease_ms = 0;
    } else if (world.now_ms < c->lease_ms) {
        if (c->is_sole ? world.now_ms < beacon_sole_voter_extends_until_ms(&c->view, X_MS)
                       : owns(i))
            c->lease_ms = world.now_ms + LEASE_MS;
    } else if ((c->is_sole || i == 0) && owns(i) && world.now_ms >= c->wait_ms) {
        check(world.was_cut || !world.controllers[1 - i].is_sole || !owns(1 - i), "ONE-HOLDER",
              "both may acquire it");
        c->lease_ms = is_taken ? 0 : world.now_ms + LEASE_MS;
    }
}

static void pass_time(int64_t ms)
{
    for (; ms > 0; ms -= TICK_MS) {
        world.now_ms += TICK_MS;
        for (int i = 0; i < 2; i++) {
            if (!runs(i))
                continue;
            receive(i);
            take_over(i);
            prove(i);
            lease(i);
            if (world.now_ms % PROBE_MS == world.controllers[i].phase_ms)
                ask(i);
        }
        world.shared_ms = answers(0) && answers(1) ? world.shared_ms + TICK_MS : 0;
        check(world.shared_ms <= (world.was_cut ? LEASE_MS + X_MS : 0), "ONE-HOLDER",
              "both machines answer");
    }
}

static void play(int event)
{
    int fault = event / PAUSES;
    world.faults[fault] = !world.faults[fault];
    world.was_cut |= fault == CABLE || fault == CABLE + 1;
    if (fault >= POWER) {
        struct controller *c = &world.controllers[fault - POWER];
        *c = (struct controller){.view = {.is_unproven = c->view.is_unproven},
                                 .weight = c->weight,
                                 .phase_ms = c->phase_ms,
                                 .is_sole = c->is_sole,
                                 .has_proof = c->has_proof};
    }
    pass_time(pauses_ms[event % PAUSES]);
}

static void check_service(void)
{
    bool can_serve = (runs(0) && is_on_link(0)) || (runs(1) && is_on_link(1));
    pass_time(SERVED_MS);
    check(!can_serve || world.faults[GATEWAY] || answers(0) || answers(1), "ACTS-IF-POSSIBLE",
          "no machine answers");
}

/* They have just had contact, with or without time for a proof, or they boot with one or two sole
 * voters. */
static void set_up(void)
{
    int sole_voters = start / 4 % 3;
    world = (struct world){.now_ms = START_MS};
    world.controllers[1].weight = (uint32_t)start % 2;
    world.controllers[1].phase_ms = start / 2 % 2 == 0 ? 0 : TICK_MS;
    world.controllers[0].lease_ms = sole_voters == 0 ? START_MS + LEASE_MS : 0;
    for (int i = 0; i < 2; i++) {
        world.controllers[1 - i].is_sole = i < sole_voters;
        world.controllers[i].view.proof_ms = start / 4 == 3 ? PROOF_MS : 0;
        if (sole_voters == 0)
            beacon_note_contact(&world.controllers[i].view, START_MS, X_MS);
    }
    frame = frames;
    *frame = (struct frame){.before = world};
}

static uint64_t search(int64_t events)
{
    uint64_t count = 0;
    set_up();
    while (frame > frames || frame->event < FAULTS * PAUSES) {
        if (frame->event == FAULTS * PAUSES) {
            (--frame)->event++;
            continue;
        }
        world = frame->before;
        play(frame->event);
        const struct world after = world;
        if (frame->event % PAUSES == 0) {
            check_service();
            count++;
        }
        if (frame - frames + 1 < events)
            *++frame = (struct frame){.before = after};
        else
            frame->event += PAUSES;
    }
    return count;
}

int main(int argc, char **argv)
{
    int64_t events = DEFAULT_EVENTS;
    uint64_t count = 0;
    if (argc > 2 || (argc == 2 && !text_parse_int(argv[1], 1, EVENTS_MAX, &events))) {
        fputs("usage: link_explorer [EVENTS]\n", stderr);
        return 2;
    }
    for (start = 0; start < STARTS; start++)
        count += search(events);
    printf("%" PRId64 " events: no invariant is broken in %" PRIu64 " sequences\n", events, count);
    return PLANTED_EXPECTS[0] == '\0' ? EXIT_SUCCESS : EXIT_FAILURE;
}

#include "orchestrator/quorum/members/presence.h"

#include "orchestrator/base/text.h"
#include "orchestrator/machine/gap_facts.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/peers/passive.h"
#include "orchestrator/quorum/peers/peers.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum {
    ABSENT_MIN_MS = 1000, /* a controller not heard for so long is given up, at least */
};

static int64_t absent_ms(const struct quorum *q)
{
    return 3 * q->fresh_ms > ABSENT_MIN_MS ? 3 * q->fresh_ms : ABSENT_MIN_MS;
}

/* ---------------------------------------------------------------- the list of controllers */

static bool looks(const Ephor__ClusterMember *member)
{
    return member->kind != EPHOR__MEMBER_KIND__WITNESS &&
           member->wanted != EPHOR__MEMBER_KIND__WITNESS;
}

static bool is_on_controller_list(const struct core *core, const Ephor__ClusterMember *member)
{
    const struct controller_state *c = &core->controllers[member->seat - 1];
    return c->is_member && strcmp(c->name, member->name) == 0 && c->looks == looks(member) &&
           c->votes == (member->kind == EPHOR__MEMBER_KIND__VOTER);
}

/* Who was added and has never been met is not missed yet. */
static bool has_seat(const Ephor__ClusterMember *member)
{
    return member->seat >= 1 && member->seat <= CONTROLLERS_MAX && member->incarnation != 0;
}

static bool controller_list_is_true(const struct core *core, const Ephor__Membership *m)
{
    uint32_t count = 0, listed = 0;
    for (size_t i = 0; i < m->n_members; i++) {
        if (!has_seat(m->members[i]))
            continue;
        if (!is_on_controller_list(core, m->members[i]))
            return false;
        count++;
    }
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        listed += core->controllers[i].is_member;
    return count > 0 && count == listed;
}

static void report_controller_list(struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    Ephor__Seat seats[CONTROLLERS_MAX];
    Ephor__Seat *pointers[CONTROLLERS_MAX];
    Ephor__ControllerList controller_list = EPHOR__CONTROLLER_LIST__INIT;
    if (q->presence.is_controller_list_proposed || controller_list_is_true(q->machine.core, m))
        return;
    for (size_t i = 0; i < m->n_members && controller_list.n_seats < CONTROLLERS_MAX; i++) {
        Ephor__Seat *seat = &seats[controller_list.n_seats];
        if (!has_seat(m->members[i]))
            continue;
        ephor__seat__init(seat);
        seat->seat = m->members[i]->seat;
        seat->name = m->members[i]->name;
        seat->looks = looks(m->members[i]);
        seat->votes = m->members[i]->kind == EPHOR__MEMBER_KIND__VOTER;
        pointers[controller_list.n_seats++] = seat;
    }
    if (controller_list.n_seats == 0)
        return;
    controller_list.seats = pointers;
    Ephor__Fact *fact = FACT_OF(CONTROLLER_LIST, controller_list, &controller_list);
    proposals_add_state(q, PROPOSAL_OF_LEADER, fact, &q->presence.is_controller_list_proposed);
}

/* ---------------------------------------------------------------- presence */

/* The log has forgotten what the checkers told: they tell all they know again. */
static void report_again(struct quorum *q)
{
    uint64_t forgotten_index = q->machine.core->controllers[q->seat - 1].forgotten_index;
    if (forgotten_index <= q->presence.told_index)
        return;
    q->presence.told_index = q->machine.index;
    peers_send_policy(q);
    passive_restore(q);
}

void presence_set_resolver(struct quorum *q, const Ephor__ResolverState *state)
{
    q->presence.knows_resolver = true;
    q->presence.resolver = state->state;
    text_copy(q->presence.unresolved, sizeof(q->presence.unresolved), state->name);
}

static bool has_resolver_news(const struct quorum *q, const struct controller_state *c)
{
    return q->machine.core->rules >= RULES_HEALTH && q->presence.knows_resolver &&
           (c->resolver != q->presence.resolver ||
            strcmp(c->unresolved, q->presence.unresolved) != 0);
}

/* A presence that may end the earlier rules has to list the gap before this term, too. */
static bool lacks_gap(const struct quorum *q)
{
    const struct core *core = q->machine.core;
    return gap_facts_need_list(core, core_rules_max) && core->gaps.term < q->leader_term;
}

static void report_own(struct quorum *q)
{
    const struct controller_state *c = &q->machine.core->controllers[q->seat - 1];
    uint64_t file = file_base_follow(q);
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    bool is_told = c->presence == PRESENCE_THERE && c->run == q->proposals.run &&
                   c->rules == core_rules_max && c->file == file && !has_resolver_news(q, c) &&
                   !gap_meter_needs_reading(&q->gap_meter, q->machine.core, now_mono_ms()) &&
                   (q->machine.core->rules < RULES_SAFE || c->fresh_ms == q->fresh_ms) &&
                   (q->machine.core->rules < RULES_STOP_LEASE ||
                    (c->is_stopping == q->stop.has_begun && c->stop_lease_ms == q->stop.lease_ms));
    if (!c->is_member || is_told || q->presence.is_own_proposed || q->leader == 0 || lacks_gap(q))
        return;
    Ephor__ResolverState resolver = EPHOR__RESOLVER_STATE__INIT;
    resolver.state = q->presence.resolver;
    resolver.name = q->presence.unresolved;
    presence.resolver = has_resolver_news(q, c) ? &resolver : NULL;
    presence.controller = q->seat;
    presence.there = true;
    presence.run = q->proposals.run;
    presence.rules = core_rules_max;
    presence.file = file;
    presence.fresh_ms = (uint32_t)q->fresh_ms;
    presence.stopping = q->stop.has_begun;
    presence.stop_lease_ms = q->stop.lease_ms;
    presence.clock = q->gap_meter.clock;
    presence.clock_ms = now_mono_ms();
    presence.led_until_wall_ms = q->presence.led_until_wall_ms;
    presence.text = (char *)(uintptr_t)(file != 0 && file != q->machine.core->policy_file
                                            ? "its file differs from the active policy"
                                            : "");
    struct gap_messages gaps;
    gap_facts_add_list(q->machine.core, &presence, &gaps);
    Ephor__Fact *fact = FACT_OF(PRESENCE, presence, &presence);
    proposals_add_state(q, PROPOSAL_FORWARDED, fact, &q->presence.is_own_proposed);
}

static void on_absent_told(struct quorum *q, int err, uint64_t index)
{
    (void)err;
    (void)index;
    q->presence.absent_proposed = 0;
}

int64_t presence_silence_ms(const struct quorum *q, const Ephor__ClusterMember *member)
{
    struct engine_peer peer;
    int64_t received_ms = has_seat(member) ? q->presence.there_since_ms[member->seat - 1] : 0;
    if (engine_peer(q->engine, member->id, &peer) && peer.answered_ms > received_ms)
        received_ms = peer.answered_ms;
    return now_mono_ms() - received_ms;
}

bool presence_has_lost_link(const struct quorum *q, uint32_t id)
{
    struct engine_peer peer;
    return engine_peer(q->engine, id, &peer) && peer.answered_ms > 0 &&
           now_mono_ms() - peer.answered_ms >= absent_ms(q);
}

static void give_up(struct quorum *q, const Ephor__ClusterMember *member)
{
    const struct controller_state *c = &q->machine.core->controllers[member->seat - 1];
    int64_t *since_ms = &q->presence.there_since_ms[member->seat - 1];
    bool is_counted_on = c->is_member && c->presence != PRESENCE_ABSENT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    char text[TEXT_SIZE];
    if (!is_counted_on)
        *since_ms = 0;
    else if (*since_ms == 0)
        *since_ms = now_mono_ms();
    if (!is_counted_on || member->id == q->controller ||
        (q->presence.absent_proposed >> member->seat & 1) != 0 ||
        presence_silence_ms(q, member) < absent_ms(q))
        return;
    text_format(text, sizeof(text), "%s has received nothing from it for %lld ms",
                q->controller_name, (long long)presence_silence_ms(q, member));
    presence.controller = member->seat;
    presence.text = text;
    q->presence.absent_proposed |= 1U << member->seat;
    Ephor__Fact *fact = FACT_OF(PRESENCE, presence, &presence);
    proposals_add(q, PROPOSAL_OF_LEADER, fact, NULL, 0, on_absent_told);
}

/* A witness has no state machine and cannot report itself, so the leader does while it answers.
 * The fact names no rules, by which a later leader rejects it if it is forwarded. Older versions
 * would apply it to the seat of its sender. */
static void report_witness(struct quorum *q, const Ephor__ClusterMember *member)
{
    const struct controller_state *c = &q->machine.core->controllers[member->seat - 1];
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    struct engine_peer peer;
    if (q->machine.core->rules < RULES_SITES || !c->is_member || c->looks ||
        c->presence == PRESENCE_THERE || q->presence.is_witness_proposed ||
        !engine_peer(q->engine, member->id, &peer) || peer.answered_ms <= 0 ||
        now_mono_ms() - peer.answered_ms >= absent_ms(q) / 2)
        return;
    presence.controller = member->seat;
    presence.there = true;
    Ephor__Fact *fact = FACT_OF(PRESENCE, presence, &presence);
    proposals_add_state(q, PROPOSAL_OF_LEADER, fact, &q->presence.is_witness_proposed);
}

void presence_work(struct quorum *q)
{
    const struct core *core = q->machine.core;
    if (core == NULL)
        return;
    if (q->is_leading && q->reported_term == q->term) {
        report_controller_list(q);
        const Ephor__Membership *m = engine_members(q->engine);
        for (size_t i = 0; i < m->n_members; i++) {
            if (!has_seat(m->members[i]))
                continue;
            give_up(q, m->members[i]);
            report_witness(q, m->members[i]);
        }
    }
    report_own(q);
    report_again(q);
}

void presence_restart(struct quorum *q)
{
    q->presence.is_controller_list_proposed = q->presence.is_witness_proposed = false;
    q->presence.absent_proposed = 0;
    memset(q->handover.candidates, 0, sizeof(q->handover.candidates));
    memset(q->presence.there_since_ms, 0, sizeof(q->presence.there_since_ms));
}

/* Sends beacons while the other controller is missing, and applies beacon_rule.h. A
 * leader with a quorum only answers them, which restrains a controller that has been replaced. */
#include "orchestrator/quorum/pair/pair_beacons.h"

#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/log.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/core/ledger/data.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/outage_watch.h"
#include "orchestrator/quorum/pair/give_way.h"
#include "orchestrator/quorum/quorum.h"

enum {
    SEARCH_MS = 2000,       /* Each probe asks for the addresses for so long, ... */
    SEARCH_AGAIN_MS = 1000, /* ... and then few do, because switches limit the rate of ARP. */
    UNANSWERED_MAX = 3,
    OUTBID_AGAIN_MS = 1000,
    BLOCKED_MS = 3000, /* A controller that starts has its links by then. */
    EPOCH_MAX =
        4000000, /* Orders are numbered by the term, so a node must not exhaust the terms. */
};

bool pair_beacons_are_used(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    return m->uses_beacons && m->gateway[0] != '\0';
}

/* ---------------------------------------------------------------- what this controller is */

static bool has_vote(const struct quorum *q)
{
    const Ephor__ClusterMember *self = roster_find(engine_members(q->engine), q->controller);
    return self != NULL && self->kind == EPHOR__MEMBER_KIND__VOTER;
}

static bool is_sole_voter(const struct quorum *q)
{
    return engine_members(q->engine)->alone_wall_ms != 0 && has_vote(q);
}

/* The beacons of a controller that cannot go on alone must not keep the other one from it. */
static bool is_able(const struct quorum *q, const struct engine_status *status)
{
    const Ephor__Membership *m = engine_members(q->engine);
    return q->is_storage_ok && !q->resignation.has_given_up && status->lost_index == 0 &&
           roster_partner(m, q->controller) != NULL && (has_vote(q) || m->alone_wall_ms != 0);
}

/* A connected controller has to prove each contact. For the others, any heartbeat will do. */
static bool is_late(const struct quorum *q, const struct engine_status *status)
{
    bool is_connected = q->pair.beacons.view.gateway.connected_ms != 0;
    return is_sole_voter(q) ||
           now_mono_ms() - (is_connected ? status->proven_ms : status->contact_ms) >
               pair_gateway_late_ms(q);
}

/* Both controllers have to measure gaps and silence alike, also if their files differ. */
static int64_t x_of(const struct quorum *q)
{
    const struct core *core = quorum_newest(q)->core;
    int64_t longest_ms = core == NULL ? 0 : core_longest_fresh_ms(core);
    return longest_ms > q->fresh_ms ? longest_ms : q->fresh_ms;
}

int64_t pair_beacons_own_until_ms(const struct quorum *q)
{
    return beacon_owns_until_ms(&q->pair.beacons.view, x_of(q));
}

bool pair_beacons_have_proof(const struct quorum *q)
{
    const struct pair_beacons *b = &q->pair.beacons;
    return b->view.is_unproven && b->takeover_ms != 0 &&
           now_mono_ms() < pair_beacons_own_until_ms(q) &&
           q->machine.core->parting.hold == DATA_HOLD_STALE &&
           beacon_has_proof(&b->view, b->takeover_ms, x_of(q));
}

/* The other controller has the committed policy, or the newest one. */
static void watch_proof(struct quorum *q)
{
    struct beacon_view *view = &q->pair.beacons.view;
    const struct core *core = quorum_newest(q)->core, *committed = q->machine.core;
    view->is_unproven = is_sole_voter(q) && committed != NULL && committed->parting.proof_ms != 0;
    bool has_time = committed != NULL && parting_has_time_for_proof(committed) &&
                    parting_has_time_for_proof(core);
    view->proof_ms = has_time || view->is_unproven ? PROOF_MS : 0;
}

static bool needs_gateway(const struct quorum *q)
{
    return !is_sole_voter(q) || q->pair.beacons.view.is_unproven;
}

/* A machine that sends but does not receive can neither keep nor take over. */
static bool has_lost_gateway(const struct quorum *q)
{
    return q->pair.problem[0] != '\0' &&
           now_mono_ms() - q->pair.beacons.view.answered_ms > gateway_gap_max_ms(x_of(q));
}

static bool is_recent(const struct quorum *q, int64_t ms)
{
    return ms != 0 && now_mono_ms() - ms < gateway_gap_max_ms(q->fresh_ms);
}

/* A keeper that gives way asks for them no longer, so they count for a while. */
static const Ephor__FailedChecks *find_failed_checks(const struct quorum *q)
{
    const struct repairs *r = &q->repairs;
    return r->failed != NULL && r->failed->policy_index == quorum_newest(q)->policy_index &&
                   now_mono_ms() - r->failed_ms < FAILED_CHECK_MS
               ? r->failed
               : NULL;
}

static void watch_stalemate(struct quorum *q, const struct engine_status *status)
{
    struct pair_beacons *b = &q->pair.beacons;
    const Ephor__Membership *m = engine_members(q->engine);
    const Ephor__ClusterMember *partner = roster_partner(m, q->controller);
    const struct core *core = quorum_newest(q)->core;
    int64_t wait_ms = NEVER_MS;
    if (is_recent(q, b->view.received_ms) && is_late(q, status) && partner != NULL && core != NULL)
        wait_ms = give_way_after_ms(&(struct stalemate){
            .core = core,
            .own = controller_hosts_find_member(core, roster_find(m, q->controller)),
            .other = controller_hosts_find_member(core, partner),
            .reach = b->own_reach,
            .failed = find_failed_checks(q),
            .is_offline = q->connectivity.canaries > 0 && q->connectivity.canaries_up == 0,
            .cannot_keep = !is_sole_voter(q) && !roster_is_pair_for(m, q->controller),
            .is_outranked = b->view.outranked_ms != 0,
            .is_leading = q->is_leading && is_sole_voter(q),
            .reaches_holders = q->pair.holds_reached > 0 && q->pair.holds_unreached == 0,
            .has_restart_failed = repair_log_has_failure(&q->repairs.log),
            .goes_last = q->controller < partner->id});
    if (wait_ms == NEVER_MS || b->stalemate_ms == 0)
        b->stalemate_ms = wait_ms == NEVER_MS ? 0 : now_mono_ms();
    bool gives_way = wait_ms != NEVER_MS && now_mono_ms() - b->stalemate_ms >= wait_ms;
    if (gives_way && !b->gives_way)
        log_warning("pair", "leaving the services to %s, which can do more for them",
                    partner->name);
    b->gives_way = gives_way;
}

void pair_beacons_on_reach(struct quorum *q, const Ephor__Reach *reach)
{
    const struct core *core = quorum_newest(q)->core;
    const Ephor__ClusterMember *self = roster_find(engine_members(q->engine), q->controller);
    if (core == NULL || self == NULL ||
        core_find_node(core, reach->node) != controller_hosts_find_member(core, self))
        return;
    ephor__reach__free_unpacked(q->pair.beacons.own_reach, NULL);
    q->pair.beacons.own_reach = message_copy(reach);
}

static struct beacon own_beacon(const struct quorum *q)
{
    struct engine_status status;
    struct beacon own = {(uint32_t)engine_members(q->engine)->cluster, q->controller,
                         takeover_weight(q), BEACON_WAITING};
    engine_status(q->engine, &status);
    if (q->is_leading && !is_late(q, &status))
        own.rank = BEACON_QUORUM;
    else if (q->pair.beacons.gives_way || (needs_gateway(q) && has_lost_gateway(q)) ||
             !(is_sole_voter(q) ? q->is_storage_ok : is_able(q, &status)))
        own.rank = is_sole_voter(q) && now_mono_ms() < beacon_sole_voter_extends_until_ms(
                                                           &q->pair.beacons.view, x_of(q))
                       ? BEACON_CLINGING
                       : BEACON_UNABLE;
    else if (is_sole_voter(q))
        own.rank = now_mono_ms() < pair_beacons_own_until_ms(q) ? BEACON_OWNER : BEACON_CLAIMANT;
    return own;
}

/* ---------------------------------------------------------------- the addresses */

struct vip_list {
    struct vip *vips[PROBED_VIPS_MAX];
    size_t count, data_count; /* Those of services with data come first. */
    bool is_cut;
};

static void add_vips(const struct core *core, bool with_data, struct vip_list *list)
{
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        struct vip *vip = core_vip(core, i);
        if (lease_is_marker(vip->interface) ||
            (vip->service != NONE && service_data(core, vip->service).is_guarded) != with_data)
            continue;
        list->is_cut |= list->count == PROBED_VIPS_MAX;
        if (!list->is_cut)
            list->vips[list->count++] = vip;
    }
}

static struct vip_list list_vips(const struct core *core)
{
    struct vip_list list = {.count = 0};
    if (core == NULL)
        return list;
    add_vips(core, true, &list);
    list.data_count = list.count;
    add_vips(core, false, &list);
    return list;
}

static enum vacancy judge_vips(struct quorum *q, const Ephor__LinkProbed *probed)
{
    const struct core *core = quorum_newest(q)->core;
    const Ephor__ClusterMember *self = roster_find(engine_members(q->engine), q->controller);
    const struct vip_list list = list_vips(core);
    if (core == NULL || self == NULL || probed->n_vips != list.count || !probed->gateway_answers)
        return VACANCY_UNASKED;
    int32_t own = controller_hosts_find_member(core, self);
    bool is_doubted = list.is_cut, is_astray = false;
    for (size_t i = 0; i < list.count; i++) {
        int32_t holder = list.vips[i]->holder;
        bool is_here = probed->vips[i] == EPHOR__VIP_ANSWER__VIP_HERE;
        bool answers = is_here || probed->vips[i] == EPHOR__VIP_ANSWER__VIP_ELSEWHERE;
        bool is_as_logged = own != NONE && holder != NONE && is_here == (holder == own);
        is_doubted |= is_here ? !is_as_logged : probed->vips[i] != EPHOR__VIP_ANSWER__VIP_SILENT;
        is_astray |= i < list.data_count && answers && !is_as_logged;
    }
    q->pair.beacons.is_data_astray = is_astray;
    return is_doubted ? VACANCY_DOUBTED : VACANCY_SEEN;
}

static bool is_search_due(const struct quorum *q, int64_t now_ms)
{
    const struct pair_beacons *b = &q->pair.beacons;
    return !b->view.is_vacant && b->view.since_ms != 0 &&
           (now_ms - b->unsettled_ms < SEARCH_MS || now_ms - b->searched_ms >= SEARCH_AGAIN_MS);
}

/* ---------------------------------------------------------------- probes */

static void send_probe(struct quorum *q)
{
    struct pair_beacons *b = &q->pair.beacons;
    Ephor__LinkProbe probe = EPHOR__LINK_PROBE__INIT;
    const struct beacon own = own_beacon(q);
    uint8_t bytes[BEACON_SIZE];
    char *vips[PROBED_VIPS_MAX];
    beacon_write(&own, bytes);
    probe.beacon = (ProtobufCBinaryData){.data = bytes, .len = sizeof(bytes)};
    probe.vips = vips;
    if (is_search_due(q, now_mono_ms())) {
        const struct vip_list list = list_vips(quorum_newest(q)->core);
        for (; probe.n_vips < list.count; probe.n_vips++)
            vips[probe.n_vips] = list.vips[probe.n_vips]->address;
        b->searched_ms = now_mono_ms();
    }
    b->is_called = false;
    b->last_but_one_ms = q->pair.probed_ms;
    pair_gateway_send(q, &probe);
}

static void watch_block(struct quorum *q)
{
    struct pair_beacons *b = &q->pair.beacons;
    const Ephor__ClusterMember *partner = roster_partner(engine_members(q->engine), q->controller);
    if (partner == NULL || !is_recent(q, b->view.received_ms) || cluster_is_linked(q, partner->id))
        b->blocked_ms = 0;
    else if (b->blocked_ms == 0)
        b->blocked_ms = now_mono_ms();
}

/* Switches limit the rate of ARP. Of three beats, two carry a beacon if a controller that runs
 * could mistake lost ones for silence, and otherwise one. A question that needs an answer comes
 * sooner. */
static bool is_beacon_due(const struct quorum *q)
{
    const struct beacon_view *view = &q->pair.beacons.view;
    int64_t three_beats_ms = 5 * q->fresh_ms / 6;
    if (is_recent(q, view->received_ms))
        return now_mono_ms() - q->pair.beacons.last_but_one_ms >= three_beats_ms;
    if (needs_gateway(q))
        return now_mono_ms() - (has_lost_gateway(q) ? q->pair.probed_ms : view->answered_ms) >=
               q->fresh_ms / 2;
    return now_mono_ms() - q->pair.probed_ms >= three_beats_ms;
}

void pair_beacons_work(struct quorum *q)
{
    struct pair_beacons *b = &q->pair.beacons;
    struct engine_status status;
    engine_status(q->engine, &status);
    /* A sole voter that is given beacons has served without a rival so far. */
    if (pair_gateway_has_contact(q, &status) && !(pair_beacons_are_used(q) && is_sole_voter(q)))
        beacon_note_contact(&b->view, status.proven_ms, x_of(q));
    b->is_data_astray &= !b->view.is_vacant;
    if (!pair_beacons_are_used(q))
        return;
    watch_proof(q);
    watch_block(q);
    watch_stalemate(q, &status);
    if (is_sole_voter(q) && !b->view.is_vacant) /* The pair may form before any probe has ended. */
        b->view.doubted_ms = now_mono_ms();
    bool is_alone = is_late(q, &status) && (is_sole_voter(q) || is_able(q, &status));
    if (is_alone || !roster_is_pair_for(engine_members(q->engine), q->controller))
        b->unanswered = 0;
    if (((is_alone || (q->is_leading && !b->view.is_vacant)) && is_beacon_due(q)) ||
        gateway_test_is_due(q) || b->is_called)
        send_probe(q);
}

bool pair_beacons_are_lost(const struct quorum *q)
{
    return pair_beacons_are_used(q) && q->pair.beacons.unanswered > UNANSWERED_MAX;
}

#define OPEN_PORT "check that no firewall blocks the port of the cluster (7473 by default)"

const char *pair_beacons_describe_block(const struct quorum *q)
{
    const struct pair_beacons *b = &q->pair.beacons;
    if (!pair_beacons_are_used(q) || b->blocked_ms == 0 ||
        now_mono_ms() - b->blocked_ms < BLOCKED_MS)
        return NULL;
    return b->view.outranked_ms != 0
               ? "the other controller decides alone, so this status is outdated: " OPEN_PORT
               : "the other controller runs, but the two cannot connect: " OPEN_PORT;
}

static void on_beacon(struct quorum *q, const struct beacon *other)
{
    struct pair_beacons *b = &q->pair.beacons;
    const struct beacon own = own_beacon(q);
    bool could_extend = b->view.outranked_ms == 0;
    if (other->cluster != own.cluster || other->controller == own.controller)
        return;
    if (!is_recent(q, b->heard_ms))
        outage_watch_on_beacon(q);
    b->heard_ms = now_mono_ms();
    b->unanswered = 0;
    b->is_called |= own.rank == BEACON_QUORUM && other->rank != BEACON_QUORUM;
    if (other->rank == BEACON_OWNER && !is_sole_voter(q) && pair_beacons_describe_block(q) != NULL)
        q->left_out = (struct left_out){.by = other->controller, .told_ms = now_mono_ms()};
    if (other->rank == BEACON_OWNER)
        b->rival_ms = b->unsettled_ms = now_mono_ms();
    beacon_note_received(&b->view, &own, other, now_mono_ms(), x_of(q));
    if (could_extend && b->view.outranked_ms != 0 && is_sole_voter(q))
        log_warning("pair", "%s went on without this controller, and serves until the two meet",
                    cluster_name_of(q, other->controller));
}

void pair_beacons_on_probed(struct quorum *q, const Ephor__LinkProbed *probed)
{
    struct pair_beacons *b = &q->pair.beacons;
    struct beacon beacon;
    if (!beacon_read(probed->beacon.data, probed->beacon.len, &beacon))
        return;
    if (probed->asked_ms == 0) {
        on_beacon(q, &beacon);
        return;
    }
    const struct beacon_probe probe = {probed->asked_ms, probed->ended_ms, beacon.rank,
                                       probed->gateway_answers, judge_vips(q, probed)};
    bool had_gap = probe.ended_ms - b->view.answered_ms > gateway_gap_max_ms(x_of(q));
    beacon_note_probe(&b->view, &probe, x_of(q));
    if (probe.gateway_answers && (had_gap || b->view.since_ms == probe.asked_ms))
        b->unsettled_ms = probe.ended_ms;
    if (probe.gateway_answers && probe.asked_ms - b->tested_ms >= PROBE_TEST_MS / 2) {
        b->tested_ms = probe.asked_ms;
        b->unanswered++;
    }
    if (gateway_lacks_one_probe(&b->view.gateway, now_mono_ms(), x_of(q)))
        send_probe(q);
}

/* ---------------------------------------------------------------- what follows */

/* The lines of a stale log would take its address from a database that serves. */
void pair_beacons_take_over(struct quorum *q)
{
    struct pair_beacons *b = &q->pair.beacons;
    struct engine_status status;
    engine_status(q->engine, &status);
    gateway_note_heard(&b->view.gateway, status.heard_ms);
    enum beacon_takeover verdict = beacon_judge_takeover(&b->view, now_mono_ms(), x_of(q));
    if (verdict == BEACON_WAIT || q->is_leading || is_sole_voter(q) || !is_able(q, &status) ||
        q->stop.has_begun || q->catch_up.is_running || quorum_newest(q)->core == NULL)
        return;
    if (verdict != BEACON_STAND_IN && (verdict == BEACON_TAKE_OVER || !b->is_data_astray) &&
        roster_is_pair_for(engine_members(q->engine), q->controller) &&
        takeover_begin(q, TAKEOVER_BY_GATEWAY,
                       "the gateway answers, and the other controller does not")) {
        engine_status(q->engine, &status);
        q->pair.unrivalled_term = verdict == BEACON_TAKE_OVER ? status.term : 0;
        b->takeover_ms = now_mono_ms();
    } else if (!b->is_data_astray) {
        b->takeover_ms = 0;
        takeover_begin(q, TAKEOVER_AS_STAND_IN,
                       "the gateway answers, and the other controller has not been heard");
    }
}

void pair_beacons_limit_lead(const struct quorum *q, Ephor__Lead *lead)
{
    const struct pair_beacons *b = &q->pair.beacons;
    /* Any limit makes the actor report the epochs of the nodes. */
    if (lead->leading && (is_sole_voter(q) || (pair_beacons_are_used(q) && cluster_is_alone(q))))
        lead->acquire_until_ms = INT64_MAX;
    if (!pair_beacons_are_used(q) || !lead->leading)
        return;
    int64_t until_ms = pair_beacons_own_until_ms(q);
    lead->probes |=
        !b->view.is_vacant && (lead->keeping || is_sole_voter(q) || b->view.doubted_ms != 0);
    lead->announces = is_recent(q, b->rival_ms);
    if (!is_sole_voter(q)) /* The quorum or pair_extend_until_ms limits its lines. */
        return;
    lead->acquire_until_ms = until_ms > 0 ? until_ms : 1;
    if (until_ms < lead->fresh_until_ms)
        lead->fresh_until_ms = until_ms;
    until_ms = beacon_sole_voter_extends_until_ms(&b->view, x_of(q));
    if (until_ms < lead->extend_until_ms)
        lead->extend_until_ms = until_ms;
    if (until_ms < lead->short_until_ms)
        lead->short_until_ms = until_ms;
    /* A controller without a disk leaves its addresses for the stand-in to extend. */
    lead->withdraws = b->view.outranked_ms != 0 && q->is_storage_ok;
}

/* The other history may also be that of a controller that was removed from this one. Without
 * beacons only a tie is broken, in which each node would obey another sole voter until they compare
 * logs. */
static bool may_outbid(const struct quorum *q, uint64_t epoch)
{
    if (!pair_beacons_are_used(q))
        return epoch == q->term && is_sole_voter(q);
    return epoch >= q->term && cluster_is_alone(q) && !q->pair.beacons.is_data_astray &&
           now_mono_ms() < pair_beacons_own_until_ms(q);
}

/* A rival that loses at once sends neither a beacon nor its weight, but only its next term. */
void pair_beacons_on_deposed(struct quorum *q)
{
    if (is_sole_voter(q) && now_mono_ms() - q->pair.beacons.outbid_ms >= OUTBID_AGAIN_MS)
        beacon_note_doubt(&q->pair.beacons.view, now_mono_ms());
}

void pair_beacons_outbid(struct quorum *q, uint64_t epoch)
{
    struct pair_beacons *b = &q->pair.beacons;
    int64_t now_ms = now_mono_ms();
    if (epoch > EPOCH_MAX || !q->is_leading || !may_outbid(q, epoch) ||
        now_ms - b->outbid_ms < OUTBID_AGAIN_MS)
        return;
    b->outbid_ms = now_ms;
    engine_stand(q->engine, epoch);
}

/* Has the checker probe the link for the tie-breaker: at each beat while the other controller is
 * late, and otherwise now and then, so that a wrong address is reported before it matters. */
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/log.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/quorum/pair/pair.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

static bool is_strict(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    return roster_is_pair_for(m, q->controller) && m->gateway[0] != '\0' && !m->uses_beacons;
}

static bool is_tested(const struct quorum *q)
{
    return is_strict(q) || pair_beacons_are_used(q) ||
           engine_members(q->engine)->failed_gateway[0] != '\0';
}

int64_t pair_extend_until_ms(const struct quorum *q, int64_t fresh_ms)
{
    int64_t until_ms = now_mono_ms() + fresh_ms;
    int64_t limit_ms =
        is_strict(q) ? gateway_extend_until_ms(&q->pair.gateway, fresh_ms) : until_ms;
    if (pair_beacons_are_used(q))
        limit_ms = pair_beacons_own_until_ms(q);
    return limit_ms < until_ms ? limit_ms : until_ms;
}

/* An address of a third node answers whether or not the other machine lives. */
static bool may_be_on_partner(const struct quorum *q, const struct core *core,
                              const struct vip *vip)
{
    const Ephor__ClusterMember *partner = roster_partner(engine_members(q->engine), q->controller);
    int32_t node = partner == NULL ? NONE : controller_hosts_find_member(core, partner);
    return vip->holder != NONE && (node == NONE || vip->holder == node);
}

static void send_probe(struct quorum *q)
{
    const struct core *core = quorum_newest(q)->core;
    Ephor__LinkProbe probe = EPHOR__LINK_PROBE__INIT;
    char *vips[PROBED_VIPS_MAX];
    probe.asks_peer = true;
    probe.vips = vips;
    for (int32_t i = 0; core != NULL && i < core_vip_count(core) && probe.n_vips < PROBED_VIPS_MAX;
         i++)
        if (may_be_on_partner(q, core, core_vip(core, i)) && !core_vip(core, i)->is_kept &&
            !lease_is_marker(core_vip(core, i)->interface))
            vips[probe.n_vips++] = core_vip(core, i)->address;
    pair_gateway_send(q, &probe);
}

void pair_gateway_work(struct quorum *q)
{
    struct pair *pair = &q->pair;
    struct engine_status status;
    const Ephor__Membership *m = engine_members(q->engine);
    pair_beacons_work(q);
    if (m->failed_gateway[0] != '\0' && gateway_test_is_due(q))
        pair_gateway_send(q, &(Ephor__LinkProbe)EPHOR__LINK_PROBE__INIT);
    if (!m->fences && !is_tested(q))
        pair->problem[0] = pair->warning[0] = '\0';
    if (!is_strict(q)) {
        pair->gateway = (struct gateway_view){.connected_ms = 0};
        return;
    }
    engine_status(q->engine, &status);
    int64_t now_ms = now_mono_ms();
    if (pair_gateway_has_contact(q, &status))
        gateway_note_contact(&pair->gateway, status.proven_ms);
    bool is_late =
        pair->gateway.connected_ms != 0 && now_ms - status.proven_ms > pair_gateway_late_ms(q);
    if (is_late || gateway_test_is_due(q))
        send_probe(q);
}

void pair_gateway_on_probed(struct quorum *q, const Ephor__LinkProbed *probed)
{
    struct gateway_view *view = &q->pair.gateway;
    const struct gateway_probe probe = {.asked_ms = probed->asked_ms,
                                        .ended_ms = probed->ended_ms,
                                        .gateway_answers = probed->gateway_answers,
                                        .peer_answers =
                                            probed->peer_answers || probed->problem[0] != '\0'};
    bool was_connected = view->connected_ms != 0;
    if (probe.asked_ms < 0 || probe.asked_ms > probe.ended_ms || probe.ended_ms > now_mono_ms())
        return;
    if (probe.asked_ms > 0 && is_tested(q))
        gateway_test_note(q, probed, pair_beacons_are_lost(q));
    if (pair_beacons_are_used(q))
        pair_beacons_on_probed(q, probed);
    if (!is_strict(q) || probe.asked_ms == 0 || probed->beacon.len > 0)
        return;
    gateway_note_probe(view, &probe, q->fresh_ms);
    if (gateway_lacks_one_probe(view, now_mono_ms(), q->fresh_ms))
        send_probe(q);
    if (was_connected && view->connected_ms == 0 && q->pair.is_leaderless)
        log_warning("pair", "the gateway and the other controller did not answer in time: leases "
                            "are not extended until that one is back, or until "
                            "'ephorctl cluster takeover'");
}

/* The other controller may have a longer X, and then needs longer to notice that it is cut off. */
void pair_gateway_take_over(struct quorum *q)
{
    struct engine_status status;
    if (pair_beacons_are_used(q))
        pair_beacons_take_over(q);
    if (!is_strict(q) || !q->pair.is_leaderless)
        return;
    engine_status(q->engine, &status);
    gateway_note_heard(&q->pair.gateway, status.heard_ms);
    int64_t x_ms = core_longest_fresh_ms(quorum_newest(q)->core);
    if (!gateway_allows_takeover(&q->pair.gateway, now_mono_ms(),
                                 x_ms > q->fresh_ms ? x_ms : q->fresh_ms) ||
        !takeover_begin(q, TAKEOVER_BY_GATEWAY,
                        "the gateway answers, and the other machine does not"))
        return;
    engine_status(q->engine, &status);
    q->pair.unrivalled_term = status.term;
}

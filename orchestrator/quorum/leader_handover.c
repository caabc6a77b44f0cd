#include "orchestrator/quorum/leader_handover.h"

#include "orchestrator/base/log.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/quorum/connectivity_report.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

enum {
    BETTER_MS = 800, /* another one could do more for so long: it gets to lead. Longer than the
                      * others need to find out that they cannot (peers_send_lead) */
    HAND_OVER_AGAIN_MS = 30000,
    SITE_MS = 10000, /* The wait doubles whenever the lead does not stay in that site. */
    SITE_DOUBLINGS_MAX = 6,
    SITE_FORGOTTEN_MS = 3600000,
    PROVIDER_MS = 10000,
    PROVIDER_AGAIN_MS = 300000, /* The API may be down for all controllers. */
    LEADS_UNHEARD_MAX = 4,      /* one is on its way; more and the actor stands still */
    ACTOR_AGAIN_MS = 5000,
    CUT_OFF_AGAIN_MS = 5000,
};

static uint32_t id_of_seat(const struct quorum *q, uint32_t seat)
{
    const Ephor__Membership *m = engine_members(q->engine);
    for (size_t i = 0; i < m->n_members; i++)
        if (m->members[i]->seat == seat)
            return m->members[i]->id;
    return 0;
}

/* No lease is extended while a transfer waits for a silent controller. */
static bool answers(const struct quorum *q, uint32_t id)
{
    struct engine_peer peer;
    return engine_peer(q->engine, id, &peer) && peer.answered_ms > 0 &&
           now_mono_ms() - peer.answered_ms <= q->fresh_ms;
}

/* The engine knows whose log is complete, but not who has just started and is still logging in. */
int leader_handover_to_any(struct quorum *q)
{
    if (!q->is_leading)
        return ERR_AGAIN;
    uint32_t seat = q->machine.core == NULL ? 0 : controllers_successor(q->machine.core);
    uint32_t id = seat == 0 ? 0 : id_of_seat(q, seat);
    int err = id != 0 && answers(q, id) ? engine_transfer(q->engine, id) : ERR_NOT_FOUND;
    return err == ERR_NOT_FOUND ? engine_transfer(q->engine, 0) : err;
}

/* A move that is under way counts where it began. */
static bool has_most_services_elsewhere(const struct core *core, int32_t own)
{
    int32_t balance = 0;
    for (int32_t i = 0; i < core_member_count(core); i++) {
        const struct member *m = core_member(core, i);
        const struct service *s = core_service(core, m->service);
        if (ledger_is_moving(s) ? ledger_goal(s).origin == i : core_is_active(core, i))
            balance += m->node == own ? -1 : 1;
    }
    return balance > 0;
}

/* Shared disks keep confirming a leader that has lost the network. It reaches no other voter, and
 * has lost its canaries or all nodes. */
static bool is_cut_off(const struct quorum *q)
{
    const struct core *core = q->machine.core;
    uint32_t reached = 0, lost = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &core->controllers[seat - 1];
        if (seat != q->seat && c->is_member && c->votes && c->presence != PRESENCE_ABSENT &&
            !presence_has_lost_link(q, id_of_seat(q, seat)))
            return false;
    }
    for (int32_t i = 0; i < core_node_count(core); i++) {
        if (!connectivity_report_counts(core, i))
            continue;
        reached += core_node(core, i)->reach_by[q->seat - 1] == REACH_UP;
        lost += core_node(core, i)->reach_by[q->seat - 1] == REACH_DOWN;
    }
    if (reached == 0 && lost > 0)
        return true;
    if (!core->controllers[q->seat - 1].is_blind)
        return false;
    /* Without a canary, both machines of a pair see the same. The one that has the services leads,
     * so that none is taken from a healthy node. */
    int32_t own = connectivity_report_find_own_node(q);
    bool is_undecidable = q->connectivity.canaries == 0 && own != NONE && reached + lost <= 2;
    return !is_undecidable || has_most_services_elsewhere(core, own);
}

static void hand_over_if_cut_off(struct quorum *q, int64_t now_ms)
{
    struct leader_handover *h = &q->handover;
    struct engine_status status;
    engine_status(q->engine, &status);
    /* If no other controller took over, this one needs time to wait out leases and move services.
     */
    bool was_in_vain = q->term == h->cut_off_term + 1 && !status.has_standby;
    int64_t again_ms = was_in_vain ? HAND_OVER_AGAIN_MS : CUT_OFF_AGAIN_MS;
    if (status.external == NULL || (h->cut_off_ms != 0 && now_ms - h->cut_off_ms < again_ms) ||
        !is_cut_off(q) || engine_transfer(q->engine, 0) != ERR_OK)
        return;
    h->cut_off_term = q->term;
    h->cut_off_ms = now_ms;
    log_warning("leader", "this controller has lost the network: another one becomes the leader");
}

/* ---------------------------------------------------------------- a better leader */

static uint8_t site_of(const struct core *core, const Ephor__ClusterMember *member)
{
    uint8_t site = site_of_controller(core, member->seat);
    int32_t node = site == NO_SITE ? controller_hosts_find_member(core, member) : NONE;
    return node == NONE ? site : core_node(core, node)->site;
}

/* Each controller of a pair keeps the services of its side, and a roll chooses the leader itself.
 */
static bool may_prefer(const struct quorum *q, const Ephor__ClusterMember *member)
{
    const struct core *core = q->machine.core;
    return !core->is_paused && !engine_members(q->engine)->is_pair &&
           !roll_is_open(q->machine.rolling.roll) &&
           !core->controllers[member->seat - 1].is_stopping;
}

/* Only the leader calls providers, so only a transfer shows whether another controller could. */
static bool has_stranded_clients(const struct core *core)
{
    for (int32_t i = 0; i < core_vip_count(core); i++)
        if (core_vip(core, i)->provider.routed != NONE && vip_is_unpublished(core_vip(core, i)))
            return true;
    return false;
}

/* No single link between sites separates a leader from the services of its own site. */
static bool is_in_better_site(const struct quorum *q, const Ephor__ClusterMember *member)
{
    const struct core *core = q->machine.core;
    const Ephor__Membership *m = engine_members(q->engine);
    uint8_t own = NO_SITE;
    if (core->sites.count == 0 || core->rules < RULES_NEAR)
        return false;
    for (size_t i = 0; i < m->n_members; i++)
        if (m->members[i]->id == q->controller)
            own = site_of(core, m->members[i]);
    if (!site_needs_leader_more(core, site_of(core, member), own))
        return false;
    int32_t node = controller_hosts_find_member(core, member);
    return node == NONE ||
           (!core_node(core, node)->in_maintenance && !shutdown_has_begun(core_node(core, node)));
}

static enum handover_reason find_reason(const struct quorum *q, const Ephor__ClusterMember *member)
{
    const struct core *core = q->machine.core;
    const struct controller_state *c = &core->controllers[member->seat - 1];
    if (member->seat == q->seat || !c->is_member || !c->votes || !core_sees(core, member->seat) ||
        !core_reaches_all_of(core, member->seat, q->seat))
        return HANDOVER_NONE;
    if (!q->clock_health.is_responsive && !c->is_lagging) /* A leader that lags decides nothing. */
        return HANDOVER_LAG;
    if (!core_reaches_all_of(core, q->seat, member->seat))
        return HANDOVER_REACH;
    if (c->is_lagging || !may_prefer(q, member))
        return HANDOVER_NONE;
    if (has_stranded_clients(core))
        return HANDOVER_PROVIDER;
    return is_in_better_site(q, member) ? HANDOVER_SITE : HANDOVER_NONE;
}

/* A controller that was lost together with some nodes seems to reach them until it is given up, so
 * it must have answered after the reason arose. */
static bool can_lead_now(const struct quorum *q, uint32_t id, const struct handover_candidate *c)
{
    struct engine_peer peer;
    return answers(q, id) && engine_peer(q->engine, id, &peer) && peer.answered_ms >= c->since_ms &&
           peer.match_index >= c->index;
}

/* Each candidate has its own pause, so that the next one is tried as soon as a transfer has failed.
 * A lead that has returned to its site must be free to leave it at the next cut. */
static bool is_due(const struct quorum *q, uint32_t seat, int64_t now_ms)
{
    const struct leader_handover *h = &q->handover;
    const struct handover_candidate *c = &h->candidates[seat - 1];
    bool is_of_sites = c->reason != HANDOVER_LAG && q->machine.core->sites.count > 0;
    int64_t wait_ms = c->reason == HANDOVER_SITE ? SITE_MS << h->site_doublings : BETTER_MS;
    int64_t pause_ms = is_of_sites ? SITE_MS : HAND_OVER_AGAIN_MS;
    if (c->reason == HANDOVER_PROVIDER) {
        wait_ms = PROVIDER_MS;
        pause_ms = PROVIDER_AGAIN_MS;
    }
    return c->reason != HANDOVER_NONE && (c->is_confirmed || now_ms - c->since_ms >= wait_ms) &&
           (h->tried_ms[seat - 1] == 0 || now_ms - h->tried_ms[seat - 1] >= pause_ms);
}

/* Updates all candidates, and returns the seat of the best one that is due, or 0. */
static uint32_t choose_candidate(struct quorum *q, int64_t now_ms)
{
    const struct core *core = q->machine.core;
    const Ephor__Membership *m = engine_members(q->engine);
    uint32_t best = 0;
    for (size_t i = 0; i < m->n_members; i++) {
        uint32_t seat = m->members[i]->seat;
        if (seat == 0 || seat > CONTROLLERS_MAX)
            continue;
        struct handover_candidate *c = &q->handover.candidates[seat - 1];
        enum handover_reason reason = find_reason(q, m->members[i]);
        if (reason != c->reason)
            *c = (struct handover_candidate){reason, now_ms, q->machine.index, false};
        if (is_due(q, seat, now_ms) && can_lead_now(q, m->members[i]->id, c) &&
            (best == 0 ||
             controllers_nodes_reached(core, seat) > controllers_nodes_reached(core, best)))
            best = seat;
    }
    return best;
}

void leader_handover_check(struct quorum *q)
{
    struct leader_handover *h = &q->handover;
    int64_t now_ms = now_mono_ms();
    if (!q->is_leading || q->machine.core == NULL)
        return;
    hand_over_if_cut_off(q, now_ms);
    if (now_ms - h->site_ms >= SITE_FORGOTTEN_MS)
        h->site_doublings = 0;
    uint32_t seat = choose_candidate(q, now_ms);
    enum handover_reason reason = seat == 0 ? HANDOVER_NONE : h->candidates[seat - 1].reason;
    if (seat == 0 || engine_transfer(q->engine, id_of_seat(q, seat)) != ERR_OK)
        return;
    const char *name = q->machine.core->controllers[seat - 1].name;
    h->tried_ms[seat - 1] = now_ms;
    if (reason == HANDOVER_SITE) {
        h->site_ms = now_ms;
        h->site_doublings += h->site_doublings < SITE_DOUBLINGS_MAX;
        log_info("leader", "transferring leadership to %s: its site has more of the services",
                 name);
    } else {
        log_warning("leader", "transferring leadership to %s: %s", name,
                    reason == HANDOVER_LAG ? q->clock_health.text
                    : reason == HANDOVER_PROVIDER
                        ? "a provider fails on this controller"
                        : "it reaches nodes that this controller does not");
    }
}

/* A node that was lost long ago is returning, and will soon answer the leader, too. */
void leader_handover_confirm(struct quorum *q, uint32_t seat, int32_t node)
{
    const struct core *core = q->machine.core;
    if (seat >= 1 && seat <= CONTROLLERS_MAX &&
        q->handover.candidates[seat - 1].reason == HANDOVER_REACH &&
        core->at_ms - core_node(core, node)->reach_since_ms < BETTER_MS)
        q->handover.candidates[seat - 1].is_confirmed = true;
}

/* Nobody extends leases while the actor of the leader stands still or starts anew: an election
 * takes less time than most leases have left. */
void leader_handover_check_actor(struct quorum *q)
{
    struct leader_handover *h = &q->handover;
    int64_t now_ms = now_mono_ms();
    if (q->leads_unheard < LEADS_UNHEARD_MAX || !q->is_leading ||
        (h->actor_failed_ms != 0 && now_ms - h->actor_failed_ms < ACTOR_AGAIN_MS))
        return;
    h->actor_failed_ms = now_ms;
    if (leader_handover_to_any(q) == ERR_OK)
        log_warning("leader", "the actor does not answer: another controller becomes the leader");
}

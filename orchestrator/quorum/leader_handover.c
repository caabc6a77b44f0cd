#include "orchestrator/quorum/leader_handover.h"

#include "orchestrator/base/log.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/quorum/connectivity_report.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

enum {
    BETTER_MS = 800, /* another one could do more for so long: it gets to lead. Longer than the
                      * others need to find out that they cannot (peers_send_lead) */
    HAND_OVER_AGAIN_MS = 30000,
    LEADS_UNHEARD_MAX = 4, /* one is on its way; more and the actor stands still */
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

/* The engine knows whose log is complete, but not who has just started and is still logging in. */
int leader_handover_to_any(struct quorum *q)
{
    if (!q->is_leading)
        return ERR_AGAIN;
    uint32_t seat = q->machine.core == NULL ? 0 : controllers_successor(q->machine.core);
    int err = seat == 0 ? ERR_NOT_FOUND : engine_transfer(q->engine, id_of_seat(q, seat));
    return err == ERR_NOT_FOUND ? engine_transfer(q->engine, 0) : err;
}

/* A leader that lags decides nothing, so another voter should lead that does not lag and can do as
 * much. 0: none, or this one does not lag. */
static uint32_t find_responsive_leader(const struct quorum *q)
{
    const struct core *core = q->machine.core;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX && !q->clock_health.is_responsive; seat++) {
        const struct controller_state *c = &core->controllers[seat - 1];
        if (seat != q->seat && c->is_member && c->votes && !c->is_lagging &&
            core_sees(core, seat) && core_reaches_all_of(core, seat, q->seat))
            return seat;
    }
    return 0;
}

/* A move that is under way counts where it began. */
static bool has_most_services_elsewhere(const struct core *core, int32_t own)
{
    int32_t balance = 0;
    for (int32_t i = 0; i < core_member_count(core); i++) {
        const struct member *m = core_member(core, i);
        const struct service *s = core_service(core, m->service);
        if (s->phase == PHASE_STEADY ? core_is_active(core, i) : s->from == i)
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
        if (seat != q->seat && c->is_member && c->votes && c->presence != PRESENCE_ABSENT)
            return false;
    }
    for (int32_t i = 0; i < core_node_count(core); i++) {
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

void leader_handover_check(struct quorum *q)
{
    struct leader_handover *h = &q->handover;
    int64_t now_ms = now_mono_ms();
    bool can_compare = q->is_leading && q->machine.core != NULL;
    if (can_compare)
        hand_over_if_cut_off(q, now_ms);
    uint32_t responsive_seat = can_compare ? find_responsive_leader(q) : 0;
    uint32_t seat = responsive_seat != 0 || !can_compare ? responsive_seat
                                                         : core_better_leader(q->machine.core);
    if (seat == 0) {
        h->better_since_ms = 0;
    } else if (h->better_since_ms == 0) {
        h->better_since_ms = now_ms;
    } else if (now_ms - h->better_since_ms >= BETTER_MS &&
               (h->handed_over_ms == 0 || now_ms - h->handed_over_ms >= HAND_OVER_AGAIN_MS)) {
        h->handed_over_ms = now_ms;
        log_warning("leader", "transferring leadership to %s: %s",
                    q->machine.core->controllers[seat - 1].name,
                    responsive_seat != 0 ? q->clock_health.text
                                         : "it reaches nodes that this controller does not");
        engine_transfer(q->engine, id_of_seat(q, seat));
    }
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

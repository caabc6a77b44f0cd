#include "orchestrator/core/addresses/partners.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

static bool can_promise(const struct core *core, int32_t node)
{
    return core_node(core, node)->promising >= PROMISING_UNTESTED;
}

/* The checks of a standby say nothing about its node if the service is stopped there. */
static bool is_checked_by_service(const struct core *core, const struct member *m)
{
    return core_service(core, m->service)->run != RUN_ACTIVE;
}

/* A node that has only lost SSH goes on promising. */
static bool is_dead(const struct core *core, const struct member *m)
{
    const struct node *node = core_node(core, m->node);
    return node_is_unreachable(node) &&
           (node->verdict == STATE_CRITICAL || node_is_off(node) ||
            (m->verdict == STATE_CRITICAL && is_checked_by_service(core, m)));
}

/* All other candidates or none: whichever is to take over must be able to end the holder's right.
 */
static uint8_t list_candidates(const struct core *core, const struct vip *vip, bool has_dead,
                               int32_t wanted[PARTNERS_MAX])
{
    const struct service *s = core_service(core, vip->service);
    uint8_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (m->node == vip->holder || count == PARTNERS_MAX || (!has_dead && is_dead(core, m)))
            continue;
        if (!can_promise(core, m->node))
            return 0;
        wanted[count++] = m->node;
    }
    return count;
}

static bool are_all_dead(const struct core *core, const struct vip *vip)
{
    const struct service *s = core_service(core, vip->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->node != vip->holder && !is_dead(core, core_member(core, i)))
            return false;
    return true;
}

/* Dead candidates are left out if that helps. */
static uint8_t list_wanted(const struct core *core, const struct vip *vip,
                           int32_t wanted[PARTNERS_MAX])
{
    if (vip->has_no_promises || !vip->is_guarded || vip->service == NONE ||
        !can_promise(core, vip->holder))
        return 0;
    return list_candidates(core, vip, are_all_dead(core, vip), wanted);
}

static bool is_partner(const struct vip *vip, int32_t node)
{
    for (uint8_t i = 0; i < vip->partner_count; i++)
        if (vip->partners[i] == node)
            return true;
    return false;
}

static bool are_partners(const struct vip *vip, const int32_t *nodes, uint8_t count)
{
    for (uint8_t i = 0; i < count; i++)
        if (!is_partner(vip, nodes[i]))
            return false;
    return true;
}

bool partners_want_regrant(const struct core *core, const struct vip *vip)
{
    int32_t wanted[PARTNERS_MAX];
    if (vip->promises == PROMISES_ENDING)
        return false;
    uint8_t count = list_wanted(core, vip, wanted);
    return count != vip->partner_count || partners_are_gone(vip) ||
           !are_partners(vip, wanted, count);
}

void partners_choose(const struct core *core, struct vip *vip)
{
    int32_t wanted[PARTNERS_MAX] = {0};
    if (!partners_want_regrant(core, vip))
        return;
    uint8_t count = list_wanted(core, vip, wanted);
    if (vip->promises == PROMISES_USED && (count == 0 || !are_partners(vip, wanted, count))) {
        vip->promises = PROMISES_ENDING;
        return;
    }
    memcpy(vip->partners, wanted, sizeof(wanted));
    vip->partner_count = count;
    vip->promises = PROMISES_USED;
}

void partners_forget(struct vip *vip)
{
    vip->promises = PROMISES_NONE;
    vip->partner_count = 0;
    memset(vip->partners, 0, sizeof(vip->partners));
}

void partners_note_held(struct vip *vip)
{
    if (vip->promises == PROMISES_ENDING)
        partners_forget(vip);
}

bool partners_are_gone(const struct vip *vip)
{
    return vip->promises != PROMISES_NONE && vip->partner_count == 0;
}

static bool are_used(const struct vip *vip)
{
    return vip->promises == PROMISES_USED && vip->partner_count > 0;
}

static bool are_reachable(const struct core *core, const struct vip *vip)
{
    for (uint8_t i = 0; i < vip->partner_count; i++)
        if (node_is_unreachable(core_node(core, vip->partners[i])))
            return false;
    return true;
}

/* Checks that have become unknown, such as those over SSH, say nothing against it. */
static bool has_failed_since(const struct core *core, const struct member *m, int64_t since_ms)
{
    const struct budget *falls = &core_member_more(core, m)->falls;
    const struct node *node = core_node(core, m->node);
    if (!is_checked_by_service(core, m))
        return node->checks == NONE || node->verdict == STATE_CRITICAL;
    return m->verdict == STATE_CRITICAL || m->was_down ||
           budget_used(falls, core->at_ms, core->at_ms - since_ms + 1) > 0;
}

/* May all partners have been at work ever since the holder was lost? */
static bool are_alive(const struct core *core, const struct vip *vip)
{
    int64_t lost_ms = core_node(core, vip->holder)->reach_since_ms;
    const struct service *s = core_service(core, vip->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (is_partner(vip, m->node) && (is_dead(core, m) || has_failed_since(core, m, lost_ms)))
            return false;
    }
    return true;
}

bool partners_keep(const struct core *core, const struct vip *vip)
{
    if (!are_used(vip) || vip->phase != VIP_HELD)
        return false;
    const struct node *holder = core_node(core, vip->holder);
    return holder->keeping == KEEPING_YES ||
           (holder->keeping == KEEPING_UNSEEN && holder->promising != PROMISING_BLOCKED &&
            are_alive(core, vip));
}

bool partners_would_keep(const struct core *core, const struct vip *vip)
{
    if (!are_used(vip) || (vip->phase != VIP_HELD && vip->phase != VIP_GRANTED))
        return false;
    const struct node *holder = core_node(core, vip->holder);
    if (node_is_unreachable(holder))
        return partners_keep(core, vip);
    return are_reachable(core, vip) && holder->promising != PROMISING_BLOCKED;
}

static bool is_lost_with_leader(const struct core *core, const struct vip *vip, int32_t partner)
{
    const struct node *node = core_node(core, partner);
    return node->hosts_leader ||
           (core->rules >= RULES_NEAR && core->leader != 0 && node->site != NO_SITE &&
            node->site != core_node(core, vip->holder)->site &&
            node->site == site_of_controller(core, core->leader));
}

/* A partner that fails together with the leader would leave the holder with neither. */
bool partners_bridge_election(const struct core *core, const struct vip *vip)
{
    bool bridges = vip->partnered_lease_ms > 0 && are_used(vip) && are_reachable(core, vip) &&
                   core_node(core, vip->holder)->promising == PROMISING_WORKS;
    for (uint8_t i = 0; i < vip->partner_count; i++)
        bridges = bridges && !is_lost_with_leader(core, vip, vip->partners[i]);
    return bridges;
}

static void set_keeping(struct core *core, int32_t i, uint8_t keeping, struct effects *effects)
{
    struct node *node = core_node(core, i);
    /* A later leader that sees nothing does not overrule one that saw the addresses expire. */
    if (node->keeping == keeping || (node->keeping == KEEPING_NO && keeping == KEEPING_UNSEEN))
        return;
    if (keeping == KEEPING_YES)
        journal_add(effects, SEVERITY_INFO, EVENT_REACH, node->name,
                    "keeps its addresses by the promises of the other nodes");
    else if (keeping == KEEPING_NO && node->keeping == KEEPING_YES)
        journal_add(effects, SEVERITY_WARNING, EVENT_REACH, node->name,
                    "no longer keeps its addresses by promises");
    node->keeping = keeping;
    stale_node(core, i);
}

void partners_apply_reach(struct core *core, int32_t node, uint32_t seat, const struct fact *f,
                          struct effects *effects)
{
    struct node *n = core_node(core, node);
    if (core->rules < RULES_PROMISES)
        return;
    bool is_tested = f->reach.promising == PROMISING_UNTESTED && can_promise(core, node);
    /* The sessions of other controllers may be older than the program, or than its removal. */
    bool counts = seat == core->leader || n->promising == PROMISING_UNTOLD;
    if (f->reach.promising != PROMISING_UNTOLD && counts && !is_tested &&
        n->promising != f->reach.promising) {
        n->promising = f->reach.promising;
        stale_node(core, node);
    }
    if (seat == core->leader && n->hosts_leader != f->reach.is_own_host) {
        n->hosts_leader = f->reach.is_own_host;
        stale_node(core, node);
    }
    if (seat == core->leader && f->reach.keeping != KEEPING_UNTOLD && node_is_unreachable(n))
        set_keeping(core, node, f->reach.keeping, effects);
}

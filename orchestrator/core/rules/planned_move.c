#include "orchestrator/core/rules/planned_move.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/publication.h"
#include "orchestrator/core/addresses/vip_visibility.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/causes.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"

/* A provider may pass its tests and still refuse changes, and each attempt interrupts clients. */
enum { RETRY_MS = 60000, UNDONE_MAX = 5 };
enum { EXPORT_KNOWN_MS = 30000 }; /* By then, a new holder has reported on its export. */

struct vip *planned_move_next_vip(const struct core *core, int32_t head, const struct vip *after)
{
    int32_t service = after == NULL ? head : after->service;
    int32_t i = after == NULL ? core_service(core, head)->vips : after->next;
    while (core->rules >= RULES_PROVIDER_HEALTH) {
        for (; i != NONE; i = core_vip(core, i)->next)
            if (core_vip(core, i)->has_provider)
                return core_vip(core, i);
        service = dependency_next_of_group(core, head, service);
        if (service == NONE)
            break;
        i = core_service(core, service)->vips;
    }
    return NULL;
}

/* ---------------------------------------------------------------- before a move */

bool planned_move_is_optional(const struct core *core, int32_t service, int32_t node,
                              enum rule rule)
{
    int32_t member =
        cause_has(rule, MOVE_MAY_STAY) ? dependency_member_on(core, service, node) : NONE;
    if (member == NONE)
        return false;
    const struct node *n = core_node(core, node);
    return core_member(core, member)->verdict != STATE_CRITICAL && node_is_reached(n) &&
           !shutdown_has_begun(n) && !replication_is_read_only(core, service);
}

/* Returns the node on which the whole group could stay, or NONE. */
static int32_t find_origin(const struct core *core, int32_t head, enum rule rule)
{
    const struct service *s = core_service(core, head);
    if (s->active == NONE || s->is_observed)
        return NONE;
    int32_t node = core_member(core, s->active)->node;
    for (int32_t i = head; i != NONE; i = dependency_next_of_group(core, head, i))
        if (!planned_move_is_optional(core, i, node, rule))
            return NONE;
    return node;
}

static bool holds(const struct core *core, const struct vip *vip, enum rule rule,
                  struct rule_trace *trace, struct decision *d)
{
    char wait[32];
    if (vip_is_unpublished(vip)) /* Its clients have nothing to lose. */
        return false;
    if (vip->provider.error[0] != '\0') {
        rule_decide(d, trace, RULE_PROVIDER,
                    "clients could not follow a move, because the provider of %s fails: %s",
                    vip->name, vip->provider.error);
        return true;
    }
    if (rule == RULE_OPERATOR || core->at_ms >= vip->provider.retry_ms)
        return false;
    rule_wake(d, vip->provider.retry_ms);
    rule_decide(d, trace, RULE_PROVIDER,
                "the provider of %s failed in the last planned move; the next try is in %s",
                vip->name, rule_time_left(core, trace, vip->provider.retry_ms, wait));
    return true;
}

static bool is_returning(const struct vip *vip, int32_t node, struct rule_trace *trace,
                         struct decision *d)
{
    if (!vip->provider.must_return || vip->provider.origin != node)
        return false;
    rule_decide(d, trace, RULE_PROVIDER, "the last move of %s is being undone", vip->name);
    return true;
}

bool planned_move_lacks_route(const struct core *core, int32_t service, int32_t from, int32_t to,
                              enum rule rule, struct rule_trace *trace, struct decision *d)
{
    int32_t target = dependency_member_on(core, service, to);
    const char *fault = route_fault(core, target);
    const struct service *s = core_service(core, service);
    bool was_unreached = core->rules >= RULES_CARRIER && target != NONE && s->from == target &&
                         ledger_was_moved_by(s, RULE_ADDRESS_CHECK);
    int64_t retry_ms = was_unreached || bgp_has_omitted(core, target)
                           ? core_member_more(core, core_member(core, target))->left_until_ms
                           : 0;
    if (fault == NULL && rule == RULE_DRAIN && core->at_ms < retry_ms && !s->is_spread) {
        rule_wake(d, retry_ms);
        fault =
            was_unreached
                ? _("the address did not work there last time; once that is mended, use 'ephorctl "
                    "switchover'")
                : _("it did not export the address last time; once that is mended, use 'ephorctl "
                    "switchover'");
    }
    if (fault == NULL || !planned_move_is_optional(core, service, from, rule) ||
        route_fault(core, dependency_member_on(core, service, from)) != NULL)
        return false;
    rule_decide(d, trace, RULE_UNANNOUNCED, "clients could not follow a move to %s: %s",
                core_node(core, to)->name, fault);
    return true;
}

bool planned_move_waits(const struct core *core, int32_t service, int32_t target, enum rule rule,
                        struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    if (dependency_head(core, service) != service || s->active == NONE)
        return false;
    int32_t node = core_member(core, s->active)->node;
    /* Followers that have not arrived yet fail their checks. */
    bool may_stay = rule != RULE_OPERATOR && planned_move_is_optional(core, service, node, rule);
    bool may_all_stay = find_origin(core, service, rule) != NONE;
    for (int32_t i = service; i != NONE && may_all_stay && target != NONE;
         i = dependency_next_of_group(core, service, i))
        if (planned_move_lacks_route(core, i, node, core_member(core, target)->node, rule, trace,
                                     d))
            return true;
    for (const struct vip *vip = NULL; (vip = planned_move_next_vip(core, service, vip)) != NULL;) {
        bool is_needed =
            target == NONE || site_allows_vip(core, vip, core_member(core, target)->node);
        if ((may_stay && is_returning(vip, node, trace, d)) ||
            (may_all_stay && is_needed && holds(core, vip, rule, trace, d)))
            return true;
    }
    return false;
}

bool planned_move_vip_waits(const struct core *core, const struct vip *vip, enum rule rule,
                            struct rule_trace *trace, struct decision *d)
{
    return vip->has_provider && planned_move_is_optional(core, vip->service, vip->holder, rule) &&
           (is_returning(vip, vip->holder, trace, d) || holds(core, vip, rule, trace, d));
}

static void set_origin(struct vip *vip, int32_t node, bool is_drained)
{
    vip->provider.origin = node;
    vip->provider.was_drained = is_drained;
    vip->provider.must_return = false;
}

static void note_origin(const struct core *core, struct vip *vip, int32_t node)
{
    if (node != NONE && vip->provider.origin != NONE && vip->provider.origin != node &&
        vip->provider.origin == vip->provider.routed && vip->holder == node)
        return; /* Clients still arrive at the origin of the previous move. */
    if (node != NONE && ((vip->holder == node && vip->publication == PUBLICATION_DONE) ||
                         !site_allows_vip(core, vip, node)))
        set_origin(vip, node, core_node(core, node)->in_maintenance);
    else
        set_origin(vip, NONE, false);
}

void planned_move_note(struct core *core, int32_t service, enum rule rule)
{
    /* After a target has not taken over, the same move goes on with a placement. */
    bool goes_on =
        rule == RULE_PLACE && !ledger_was_moved_by(core_service(core, service), RULE_PROVIDER);
    if (goes_on || rule == RULE_PROVIDER || dependency_head(core, service) != service)
        return;
    int32_t node = find_origin(core, service, rule);
    for (struct vip *vip = NULL; (vip = planned_move_next_vip(core, service, vip)) != NULL;)
        note_origin(core, vip, node);
}

void planned_move_note_vip(const struct core *core, struct vip *vip, enum rule rule)
{
    if (core->rules >= RULES_PROVIDER_HEALTH && vip->has_provider && rule != RULE_PROVIDER)
        note_origin(core, vip,
                    planned_move_is_optional(core, vip->service, vip->holder, rule) ? vip->holder
                                                                                    : NONE);
}

/* ---------------------------------------------------------------- how it ends */

static bool is_away(const struct vip *vip)
{
    return vip->provider.origin != NONE && vip->provider.origin != vip->holder;
}

void planned_move_note_success(struct vip *vip)
{
    if (!is_away(vip))
        return;
    set_origin(vip, NONE, false);
    vip->provider.undone = 0;
    vip->provider.retry_ms = 0;
}

bool planned_move_note_failure(struct vip *vip)
{
    vip->provider.must_return |= is_away(vip);
    return is_away(vip);
}

static bool is_home(const struct core *core, int32_t head, const struct vip *vip)
{
    if (core_service(core, head)->is_spread)
        return vip->phase == VIP_HELD && !is_away(vip);
    for (int32_t i = head; i != NONE; i = dependency_next_of_group(core, head, i)) {
        const struct service *s = core_service(core, i);
        if (ledger_is_moving(s) || s->active == NONE ||
            core_member(core, s->active)->node != vip->provider.origin)
            return false;
    }
    return true;
}

bool planned_move_review(struct core *core, int32_t service)
{
    bool has_ended = false;
    if (dependency_head(core, service) != service)
        return false;
    for (struct vip *vip = NULL; (vip = planned_move_next_vip(core, service, vip)) != NULL;) {
        struct provider_state *p = &vip->provider;
        if (p->origin == NONE || !is_home(core, service, vip))
            continue;
        if (p->must_return) {
            p->undone = p->undone < UNDONE_MAX ? p->undone : UNDONE_MAX;
            p->retry_ms = core->at_ms + ((int64_t)RETRY_MS << 2 * p->undone++);
        }
        set_origin(vip, NONE, false);
        has_ended = true;
    }
    return has_ended;
}

/* ---------------------------------------------------------------- the way back */

/* All addresses have to agree, or the service would go back and forth between their routes. */
int32_t planned_move_find_routed(const struct core *core, int32_t head)
{
    int32_t node = NONE;
    for (const struct vip *vip = NULL; (vip = planned_move_next_vip(core, head, vip)) != NULL;) {
        const struct provider_state *p = &vip->provider;
        if (vip->phase != VIP_HELD || !vip_is_unpublished(vip) || vip->site != NO_SITE ||
            p->must_return || p->routed == NONE || (node != NONE && p->routed != node))
            return NONE;
        node = p->routed;
    }
    return node == NONE ? NONE : dependency_member_on(core, head, node);
}

static bool is_unreached(const struct core *core, const struct service *s)
{
    for (int32_t v = s->vips; v != NONE; v = core_vip(core, v)->next)
        for (int32_t i = core_vip(core, v)->checks; i != NONE; i = core_check(core, i)->next)
            if (vip_check_finds_nobody(core, core_check(core, i)))
                return true;
    return bgp_has_omitted(core, s->active) && bgp_fault(core, s->active) != NULL;
}

/* A wrong export filter or VLAN shows only after the drain was reported as done. Work on the node
 * may have begun, so only addresses return: nothing is started or promoted there. */
static bool is_drain_unannounced(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    return ledger_was_moved_by(s, RULE_DRAIN) && s->from == member && s->vips != NONE &&
           !s->is_tied && !activity_moves_by_command(s) && is_unreached(core, s) &&
           core->at_ms < core_vip(core, s->vips)->since_ms + EXPORT_KNOWN_MS;
}

bool planned_move_undoes_drain(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    int32_t head = dependency_head(core, m->service);
    for (const struct vip *vip = NULL; (vip = planned_move_next_vip(core, head, vip)) != NULL;)
        if (vip->provider.must_return && vip->provider.was_drained &&
            vip->provider.origin == m->node)
            return true;
    return is_drain_unannounced(core, member);
}

bool planned_move_may_return(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    for (const struct vip *vip = NULL;
         (vip = planned_move_next_vip(core, m->service, vip)) != NULL;)
        if (vip->provider.origin == m->node && !site_vip_is_unused(core, vip))
            return true;
    return false;
}

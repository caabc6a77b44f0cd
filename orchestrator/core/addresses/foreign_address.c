#include "orchestrator/core/addresses/foreign_address.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/state/stale.h"

/* Where it let go of its addresses. It did not fail there: it was to be moved by plan, or away
 * again since an address was missing. Once: the cause is another one then. */
static bool works_there(const struct core *core, const struct service *s)
{
    const struct member *m = core_member(core, s->from);
    bool is_planned = ledger_goal(s).urgency != MOVE_FAILURE;
    return node_is_reached(core_node(core, m->node)) && (s->target == NONE || is_planned) &&
           s->cause != RULE_DENIED && s->cause != RULE_ORDERED && s->cause != RULE_RESTART_FIRST &&
           (s->run == RUN_ACTIVE || m->verdict == STATE_OK || m->verdict == STATE_WARNING);
}

/* One of its addresses that somebody else has put on this node; NONE. */
static int32_t foreign_on(const struct core *core, const struct service *s, int32_t node)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->is_foreign && core_vip(core, i)->holder == node)
            return i;
    return NONE;
}

bool foreign_address_return(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->from == NONE || s->from == s->target || !works_there(core, s))
        return false;
    int32_t node = core_member(core, s->from)->node, foreign = foreign_on(core, s, node);
    if (foreign == NONE)
        return false;
    journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                "goes back to %s, which has %s although Ephor did not add it there",
                core_node(core, node)->name, core_vip(core, foreign)->address);
    if (core->rules >= RULES_SAFE) {
        stale_shared(core, node, service);
        if (s->target != NONE) /* that has room again */
            stale_shared(core, core_member(core, s->target)->node, service);
    }
    s->target = s->from;
    s->cause = RULE_DENIED;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->is_foreign && core_vip(core, i)->holder == node)
            vip_grant(core, core_vip(core, i), node, effects);
        else if (core_vip(core, i)->holder != node)
            vip_release(core, core_vip(core, i), effects);
    return true;
}

/* An address that left the policy may be one of the service, too, under another name. */
static const struct vip *find_foreign(const struct core *core, const struct service *s)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        if (core_vip(core, i)->is_foreign)
            return core_vip(core, i);
        for (int32_t r = core_vip_count(core) - 1; core_vip(core, r)->is_retired; r--)
            if (core_vip(core, r)->is_foreign &&
                vip_is_same_address(core, core_vip(core, r), core_vip(core, i)))
                return core_vip(core, r);
    }
    return NULL;
}

bool foreign_address_settles(const struct core *core, int32_t service, enum rule rule,
                             struct rule_trace *trace, struct decision *d)
{
    const struct vip *vip = find_foreign(core, core_service(core, service));
    if (vip != NULL)
        rule_decide(d, trace, rule,
                    "%s is on %s although Ephor did not add it there: remove it there",
                    vip->address, core_node(core, vip->holder)->name);
    return vip != NULL;
}

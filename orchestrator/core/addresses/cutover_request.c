/* The requests "adopt" and "hand back", and whether a cut-over may begin. */
#include "orchestrator/core/addresses/cutover.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_place.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"

static int32_t active_node(const struct core *core, const struct service *s)
{
    return s->active == NONE ? NONE : core_member(core, s->active)->node;
}

int32_t cutover_find_node(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, dependency_head(core, service));
    int32_t best = s->active;
    if (!s->is_observed || best == NONE || cutover_is_open(core, s))
        return active_node(core, s);
    if (s->vips != NONE && core_vip(core, s->vips)->phase == VIP_HELD)
        return core_vip(core, s->vips)->holder;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != best && instances_rank(core, i) > instances_rank(core, best))
            best = i;
    return core_member(core, best)->node;
}

static bool is_on(const struct core *core, int32_t service, int32_t node)
{
    const struct service *s = core_service(core, service);
    if (!s->is_observed || node == NONE)
        return active_node(core, s) == node;
    int32_t member = dependency_member_on(core, service, node);
    bool is_found = false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        is_found |= probe_of(core, i)->instance == INSTANCE_FOUND;
    return member != NONE && (!is_found || probe_of(core, member)->instance == INSTANCE_FOUND);
}

/* A probe does not count, because it changes nothing. */
static bool is_busy(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_is_busy(core_member(core, i)))
            return true;
    return ledger_is_moving(s) || core_service_more(core, s)->after_order != 0 ||
           ledger_has_failed_stop(s) || cutover_is_open(core, s);
}

static const char *find_objection(const struct core *core, int32_t service, const struct cutover *c)
{
    const struct service *s = core_service(core, service);
    if (s->is_spread)
        return "it is active on all its members";
    if (s->member_count > CUTOVER_MEMBERS_MAX)
        return "it has more than 32 members";
    if (is_busy(core, s))
        return "an action is in progress; try again in a moment";
    if (!is_on(core, service, c->node))
        return "it is not on the same node as the services that it is together with";
    if (c->node == NONE && !c->was_returned)
        return "it has no active member; 'ephorctl why' shows the reason";
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        if (vip->has_provider)
            return "a provider routes its address";
        if (!vip_address_is_free(core, vip) || vip->phase == VIP_RELEASING ||
            (vip->holder != NONE && vip->holder != c->node))
            return "another node may still hold its address";
    }
    return NULL;
}

static bool is_managed(const struct core *core, const struct service *s)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->phase != VIP_HELD && !site_vip_is_unused(core, core_vip(core, i)))
            return false;
    return !s->is_observed;
}

/* Returns false if it has answered the request instead. */
static bool begin(struct core *core, int32_t head, bool is_return, struct effects *effects)
{
    struct cutover c = {.group = core->index,
                        .is_return = is_return,
                        .node = cutover_find_node(core, head),
                        .was_returned =
                            cutover_of(core, core_service(core, head))->stage == CUTOVER_RETURNED};
    bool is_needed = is_return && !c.was_returned;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        if (dependency_head(core, i) != head)
            continue;
        const char *objection = find_objection(core, i, &c);
        if (objection != NULL)
            journal_reply(effects, false, "%s cannot be %s: %s",
                          service_name(core_service(core, i)),
                          is_return ? "handed back" : "adopted", objection);
        if (objection != NULL || data_hold_refuses(core, i, effects))
            return false;
        is_needed |= !is_return && !is_managed(core, core_service(core, i));
    }
    if (!is_needed) {
        journal_reply(effects, true, "there is nothing to do");
        return false;
    }
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (dependency_head(core, i) == head)
            core_change_service(core, core_service(core, i))->cutover.group = c.group;
    FOR_EACH_IN_GROUP (core, c.group, s) {
        if (cutover_of(core, s)->stage == CUTOVER_RETURNED)
            s->is_observed = cutover_of(core, s)->is_configured_observed;
        cutover_attach(core, s, c);
        int32_t service = (int32_t)(s - core_service(core, 0));
        struct decision d = {.rule = RULE_IN_PLACE,
                             .target = dependency_member_on(core, service, c.node),
                             .text = "it was found there"};
        if (d.target != s->active)
            move_adopt(core, service, &d, effects);
    }
    cutover_enter(core, c.group, CUTOVER_CHECKING);
    return true;
}

void cutover_request(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t service = core_find_service(core, f->request.service);
    bool is_return = f->request.verb == VERB_HAND_BACK;
    if (service == NONE) {
        journal_reply(effects, false, "there is no service '%s'", f->request.service);
        return;
    }
    if (!cutover_is_open(core, core_service(core, service)) &&
        !begin(core, dependency_head(core, service), is_return, effects))
        return;
    const struct cutover c = *cutover_of(core, core_service(core, service));
    if (c.stage > CUTOVER_PINNED && c.is_return != is_return)
        cutover_enter(core, c.group, CUTOVER_PINNED);
    FOR_EACH_IN_GROUP (core, c.group, s) {
        core_change_service(core, s)->cutover.is_return = is_return;
        core_change_service(core, s)->cutover.is_declared = f->request.is_done;
    }
    stale_service(core, service);
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author, "%s %s%s%s%s",
                is_return ? "hand back" : "adopt", f->request.service,
                f->request.is_done ? ", without waiting for Keepalived or Pacemaker" : "",
                f->request.reason[0] ? ": " : "", f->request.reason);
    journal_reply(effects, true, "%s %s", is_return ? "handing back" : "adopting",
                  f->request.service);
}

#include "orchestrator/core/addresses/carrier.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/replication/patience.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

enum {
    LOST_MS = 1200, /* A network manager that restarts an interface takes about a second. */
    BACK_MS = 2000, /* The ports of a switch return in any order, and are reported so much later. */
};

bool carrier_is_missing(const struct core *core, int32_t member)
{
    return member != NONE && core_member_more(core, core_member(core, member))->lacks_carrier;
}

static bool is_listed(const struct core *core, int32_t service, const char *const *vips,
                      uint32_t count)
{
    for (int32_t i = core_service(core, service)->vips; i != NONE && count > 0;
         i = core_vip(core, i)->next)
        for (uint32_t k = 0; k < count; k++)
            if (strcmp(vips[k], core_vip(core, i)->name) == 0)
                return true;
    return false;
}

void carrier_apply(struct core *core, int32_t node, const char *const *vips, uint32_t count,
                   struct effects *effects)
{
    char object[ID_SIZE];
    for (int32_t i = core_node(core, node)->members; i != NONE && core->rules >= RULES_CARRIER;
         i = core_member(core, i)->next_on_node) {
        struct member *m = core_member(core, i);
        bool is_missing = is_listed(core, m->service, vips, count);
        if (is_missing == carrier_is_missing(core, i))
            continue;
        struct member_more *more = core_change_member(core, m);
        more->lacks_carrier = is_missing;
        more->carrier_ms = core->at_ms;
        if (!is_missing && more->avoid_until_ms > core->at_ms) /* That explains its failure. */
            more->avoid_until_ms = core->at_ms;
        stale_service(core, m->service);
        if (core_service(core, m->service)->is_tied)
            stale_tied(core);
        journal_add(effects, is_missing ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_READY,
                    journal_member(core, i, object), "%s",
                    is_missing ? route_fault(core, i)
                               : "the interface of its address has a carrier again");
    }
}

/* The node has said so in its report of readiness. A start or a hook might still create it. */
static bool lacks_interface(const struct core *core, int32_t member)
{
    if (member == NONE || core->rules < RULES_CARRIER)
        return false;
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const char *unready = core_member_more(core, m)->unready;
    return (text_starts_with(unready, "there is no interface ") ||
            text_starts_with(unready, "no interface is in ")) &&
           !activity_moves_by_command(s) && !s->is_tied &&
           service_settings(s)->before_timeout_ms == 0;
}

const char *route_fault(const struct core *core, int32_t member)
{
    if (carrier_is_missing(core, member))
        return _("the interface of its address has no carrier, or has lost its network");
    return lacks_interface(core, member)
               ? core_member_more(core, core_member(core, member))->unready
               : bgp_fault(core, member);
}

static int32_t find_holder(const struct core *core, const struct vip *vip)
{
    return vip->holder == NONE || vip->service == NONE
               ? NONE
               : dependency_member_on(core, vip->service, vip->holder);
}

bool carrier_cuts_off_group(const struct core *core, int32_t head)
{
    for (int32_t s = head; s != NONE; s = dependency_next_of_group(core, head, s))
        for (int32_t i = core_service(core, s)->vips; i != NONE; i = core_vip(core, i)->next)
            if (carrier_is_missing(core, find_holder(core, core_vip(core, i))))
                return true;
    return false;
}

const char *route_vip_fault(const struct core *core, const struct vip *vip)
{
    int32_t member = find_holder(core, vip);
    return carrier_is_missing(core, member) ? route_fault(core, member) : bgp_vip_fault(core, vip);
}

bool carrier_is_awaited(const struct core *core, const struct vip *vip, struct decision *d)
{
    int32_t holder = find_holder(core, vip);
    if (!carrier_is_missing(core, holder))
        return false;
    const struct service *s = core_service(core, vip->service);
    int64_t patience_ms = patience_of(core, vip->service);
    int64_t lost_ms = core_member_more(core, core_member(core, holder))->carrier_ms;
    int64_t due_ms = lost_ms + (patience_ms > LOST_MS ? patience_ms : LOST_MS), back_ms = NEVER_MS;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member_more *more = core_member_more(core, core_member(core, i));
        const struct node *node = core_node_of(core, i);
        int64_t since_ms =
            more->carrier_ms > node->reach_since_ms ? more->carrier_ms : node->reach_since_ms;
        if (!more->lacks_carrier && node_is_reached(node) && since_ms < back_ms)
            back_ms = since_ms;
    }
    if (back_ms != NEVER_MS && back_ms > lost_ms && back_ms + BACK_MS > due_ms)
        due_ms = back_ms + BACK_MS;
    if (core->at_ms < due_ms)
        rule_wake(d, due_ms);
    return core->at_ms < due_ms;
}

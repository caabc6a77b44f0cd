#include "orchestrator/core/addresses/foreign_address.h"

#include "orchestrator/core/addresses/vips.h"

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

/* Can a service end on the node where it is active? */
#include "orchestrator/core/rules/decide.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/foreign_address.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/rules/mass_failure.h"

/* What may go on where it is active, on a node that cannot be asked: "run", "answer"; NULL: nothing
 * does. */
static const char *what_goes_on(const struct core *core, int32_t service, struct decision *d)
{
    const struct service *s = core_service(core, service);
    if (!node_is_unreachable(core_node_of(core, s->active)))
        return NULL;
    bool may_run = service_has_stop(s) && s->fencing != FENCING_NONE &&
                   !isolation_is_possible(core, s->active, d);
    return may_run                            ? C_("it may still", "run")
           : vip_any_is_strict(core, service) ? C_("it may still", "answer")
                                              : NULL;
}

/* Rules 16 and 31 before anything is begun. */
bool decide_can_leave(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d)
{
    const struct service *s = core_service(core, service);
    int32_t i = core_member(core, s->active)->node;
    const char *what = what_goes_on(core, service, d);
    if (what != NULL && isolation_is_configured(core, service) &&
        isolation_find_flaw(core, s->active) != NULL)
        rule_pass(trace, RULE_STOP_FAILED, "%s cannot be isolated: %s", core_node(core, i)->name,
                  isolation_find_flaw(core, s->active));
    if (what != NULL)
        return fence_frees(core, i, s, what, trace, d);
    if (core->at_ms < role_lease_patience_end_ms(core, s)) {
        rule_wake(d, role_lease_patience_end_ms(core, s));
        rule_decide(d, trace, RULE_ROLE_LEASE,
                    "%s is unreachable, and its leases have not expired yet",
                    core_node(core, i)->name);
        return false;
    }
    if (foreign_address_settles(core, service, RULE_STOP_FAILED, trace, d))
        return false;
    if (instances_is_pinned(core, s)) {
        rule_decide(d, trace, RULE_IN_PLACE,
                    "%s has its address, which Ephor has not added: run 'ephorctl adopt %s'",
                    core_node(core, i)->name, service_name(s));
        return false;
    }
    if (mass_failure_is_hidden(core, i))
        rule_pass(trace, RULE_HIDDEN,
                  "%s may be healthy behind %s, which is down; waiting for that",
                  core_node(core, i)->name, core_node(core, mass_failure_node(core, i))->name);
    return true;
}

bool decide_is_stuck(const struct core *core, int32_t service)
{
    return what_goes_on(core, service, NULL) != NULL &&
           !fence_can(core, core_member(core, core_service(core, service)->active)->node);
}

const char *decide_skippable_stop(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    bool is_skippable = !ledger_is_moving(s) && s->active != NONE && service_has_stop(s) &&
                        !s->is_observed &&
                        (ledger_has_failed_stop(s) || decide_is_stuck(core, service));
    return is_skippable ? core_node(core, core_member(core, s->active)->node)->name : NULL;
}

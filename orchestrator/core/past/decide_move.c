/* Every move has to pass these rules, whatever its reason is. */
#include "orchestrator/core/past/decide.h"

#include "orchestrator/core/past/group_stop.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/replication/promotion.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/sites.h"

void decide_move(const struct core *core, struct rule_trace *trace, struct decision *d,
                 enum rule rule, int32_t target, const char *why)
{
    if (!promotion_allows(core, core_member(core, target)->service, rule, &target, trace, d) ||
        !site_allows_move(core, target, rule, trace, d) ||
        planned_move_backs_off(core, core_member(core, target)->service, rule, trace, d) ||
        planned_move_waits(core, core_member(core, target)->service, target, rule, trace, d) ||
        instances_find_rival(core, target, trace, d) != RIVAL_NONE)
        return;
    const char *name = core_node_of(core, target)->name;
    if (core->rules >= RULES_HEALTH && fit_is_unmeasured(core, target))
        rule_decide(d, trace, rule, "to %s, although its state is unknown (rule %d): %s", name,
                    RULE_LAST_RESORT, why);
    else
        rule_decide(d, trace, rule, "to %s: %s", name, why);
    d->acts = true;
    d->target = target;
}

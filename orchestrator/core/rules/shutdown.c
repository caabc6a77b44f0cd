#include "orchestrator/core/rules/shutdown.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/state/stale.h"

static void begin(struct core *core, struct node *node, struct effects *effects)
{
    node->leaving_term = core->term;
    if (shutdown_has_begun(node))
        return;
    node->leaving_ms = core->at_ms;
    node->excused_until_ms = core->at_ms + SHUTDOWN_AWAY_MS;
    journal_add(effects, SEVERITY_INFO, EVENT_REACH, node->name, "is shutting down");
}

static void end(struct core *core, int32_t i, struct effects *effects)
{
    struct node *node = core_node(core, i);
    node->leaving_ms = 0;
    node->leaving_term = 0;
    if (core->at_ms < node->excused_until_ms)
        node->excused_until_ms = core->at_ms + SHUTDOWN_BOOT_MS;
    evidence_expire_node(core, i, false);
    journal_add(effects, SEVERITY_INFO, EVENT_REACH, node->name, "is back after its shutdown");
}

void shutdown_apply(struct core *core, int32_t node, bool is_leaving, struct effects *effects)
{
    if (core->rules < RULES_ALONE || (!is_leaving && !shutdown_has_begun(core_node(core, node))))
        return;
    if (is_leaving)
        begin(core, core_busy_node(core, node), effects);
    else
        end(core, node, effects);
    core->is_many_stale = true;
    stale_node(core, node);
}

/* These obstacles end within seconds, and without an operator. */
static bool is_brief(enum rule rule)
{
    return rule == RULE_WAITING || rule == RULE_BUSY || rule == RULE_NOT_GATHERED ||
           rule == RULE_NOT_CALM || rule == RULE_RECOVERY_OPEN;
}

/* The leader may run on the node, so it also waits until the next holder has confirmed. */
static bool has_unconfirmed_vip(const struct core *core, const struct service *s)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        if ((vip->phase == VIP_GRANTED || vip->phase == VIP_RELEASING) && vip->denied_ms == 0 &&
            !vip->is_foreign && node_is_reached(core_node(core, vip->holder)))
            return true;
    }
    return false;
}

static bool is_needed(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (s->is_observed)
        return false;
    if (stale_is_unplanned(core, core_member(core, member)->service))
        return true;         /* Its next steps are not in the log yet. */
    if (ledger_is_moving(s)) /* A move from a lost node may wait for a person. */
        return s->from == NONE || node_is_reached(core_node_of(core, s->from));
    return has_unconfirmed_vip(core, s) ||
           (core_is_active(core, member) && is_brief((enum rule)s->rule));
}

bool shutdown_must_wait(const struct core *core, int32_t node)
{
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        if (is_needed(core, i))
            return true;
    return false;
}

bool shutdown_excuses(const struct core *core, int32_t node, int64_t at_ms)
{
    const struct node *n = core_node(core, node);
    bool has_failed_again = !shutdown_has_begun(n) && !node_is_reached(n);
    if (n->excused_until_ms == 0 || at_ms >= n->excused_until_ms || has_failed_again)
        return false;
    for (int32_t i = n->members; i != NONE; i = core_member(core, i)->next_on_node)
        if (core_service(core, core_member(core, i)->service)->verdict == STATE_CRITICAL)
            return false;
    return true;
}

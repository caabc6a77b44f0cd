#include "orchestrator/machine/repair_facts.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

/* The time of the core has stood still without a leader, so the restarts count from now. */
static void spend_budget(struct core *core, const Ephor__Repair *r)
{
    int32_t service = core_find_service(core, r->service), node = core_find_node(core, r->node);
    int32_t member =
        service == NONE || node == NONE ? NONE : dependency_member_on(core, service, node);
    if (member == NONE)
        return;
    for (uint32_t i = 0; i < r->recent && i < BUDGET_MAX; i++)
        budget_spend(&core_change_member(core, core_member(core, member))->restarts, core->at_ms);
    stale_service(core, service);
}

static void journal_restored(const Ephor__Repair *r, const char *when, struct effects *effects)
{
    char text[LINE_SIZE], others[48] = "";
    text_sanitize(text, sizeof(text), r->restored, strlen(r->restored));
    if (r->count > 1)
        text_format(others, sizeof(others), ", the last of %u repairs", r->count);
    journal_add(effects, SEVERITY_WARNING, EVENT_NODE, r->node,
                "ephor-node has restored %s (at %s%s)", text, when, others);
}

void repair_facts_apply(struct core *core, const Ephor__Repair *r, struct effects *effects)
{
    char object[ID_SIZE], text[TEXT_SIZE], when[40], times[40] = "";
    bool is_vip = r->vip[0] != '\0';
    bool is_by_node = r->restored[0] != '\0';
    if ((!is_by_node && !text_is_name(is_vip ? r->vip : r->service)) ||
        !text_is_dotted_name(r->node) || r->n_wall_ms == 0) {
        journal_add(effects, SEVERITY_WARNING, EVENT_REFUSED, "log",
                    "the record of a repair is damaged");
        return;
    }
    text_from_wall(when, sizeof(when), r->wall_ms[0]);
    if (is_by_node) {
        journal_restored(r, when, effects);
        return;
    }
    if (r->count > 1)
        text_format(times, sizeof(times), " %u times, last", r->count);
    if (is_vip) {
        journal_add(effects, SEVERITY_WARNING, EVENT_VIP, r->vip,
                    "was missing: without a leader, %s ordered %s to restore it%s at %s",
                    r->controller, r->node, times, when);
        return;
    }
    text_format(object, sizeof(object), "%s on %s", r->service, r->node);
    text_sanitize(text, sizeof(text), r->text, strlen(r->text));
    journal_add(effects, SEVERITY_WARNING, EVENT_MEMBER, object,
                "without a leader, %s ordered its restart%s at %s, because %s", r->controller,
                times, when, text);
    spend_budget(core, r);
}

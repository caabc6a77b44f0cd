/* Why: the gates of the rules, written down by the functions that decide. */
#include "orchestrator/core/core.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/decide.h"

static void add_regrant(const struct core *core, int32_t vip, struct rule_trace *trace)
{
    if (trace->count == EXPLANATIONS_MAX)
        return;
    struct explanation *e = &trace->list[trace->count++];
    char help[LINE_SIZE];
    e->rule = RULE_REGRANT;
    e->decides = false;
    text_format(e->text, sizeof(e->text), _("%s should be on %s but is not: %s"),
                core_vip(core, vip)->address, core_node(core, core_vip(core, vip)->holder)->name,
                core_vip_help(core, vip, help));
}

/* Rule 15 beside the others: an address that is not where it belongs. */
static void explain_vips(const struct core *core, int32_t service, struct rule_trace *trace)
{
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        const struct vip *vip = core_vip(core, i);
        if (vip->service == service && (vip->phase == VIP_LOST || vip_is_unpublished(vip) ||
                                        (vip->phase == VIP_GRANTED && vip->denied_ms > 0)))
            add_regrant(core, i, trace);
    }
}

uint32_t core_explain(const struct core *core, int32_t service,
                      struct explanation explanations[EXPLANATIONS_MAX])
{
    struct rule_trace trace = {.list = explanations};
    struct decision decision;
    decide_service(core, service, &trace, &decision);
    explain_vips(core, service, &trace);
    replication_explain(core, service, &trace);
    return trace.count;
}

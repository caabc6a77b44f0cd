#include "orchestrator/status/view/lease_wait.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/rule_trace.h"

enum { BRIEF_MS = 5000 };

/* A leader does not know when its predecessor last extended a lease, so it counts from its
 * election. Returns 0 if nothing waits for this lease. */
static int64_t end_of(const struct core *core, const struct vip *vip)
{
    if (vip->holder == NONE || vip->wait_ms <= BRIEF_MS || vip_is_strict(core, vip) ||
        partners_keep(core, vip))
        return 0;
    const struct node *node = core_node(core, vip->holder);
    if (!node_is_unreachable(node) || node_is_off(node))
        return 0;
    return (node->reach_since_ms > core->leads_ms ? node->reach_since_ms : core->leads_ms) +
           vip->wait_ms;
}

bool lease_wait_describe(const struct view *view, int32_t service, char text[LINE_SIZE])
{
    const struct core *core = view->core;
    const struct service *s = core_service(core, service);
    const struct vip *last = NULL;
    char left[32];
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (end_of(core, core_vip(core, i)) > (last == NULL ? 0 : end_of(core, last)))
            last = core_vip(core, i);
    if (last == NULL || s->is_observed || view->loss.is_lost)
        return false;
    int64_t left_ms = end_of(core, last) - real_time_now(core, view->now_wall_ms);
    const char *name = core_node(core, last->holder)->name;
    text_format_words(
        text, LINE_SIZE,
        _("waiting about %s for a lease (%s) of the unreachable %s: if it is off, run 'ephorctl "
          "fence %s --done'"),
        text_from_age(left, sizeof(left), left_ms + 999),
        vip_may_have_stop_lease(core, last) ? "local.stop_lease" : last->address, name, name);
    return left_ms > 0;
}

uint32_t lease_wait_explain(const struct view *view, int32_t service,
                            struct explanation list[EXPLANATIONS_MAX])
{
    uint32_t count = rule_explain_at(view->core, service, view->now_wall_ms, list);
    struct explanation wait = {.rule = RULE_OUT_OF_REACH};
    if (count < EXPLANATIONS_MAX && lease_wait_describe(view, service, wait.text))
        list[count++] = wait;
    return count;
}

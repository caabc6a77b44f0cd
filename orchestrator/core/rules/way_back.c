#include "orchestrator/core/rules/way_back.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/planned_move.h"

void way_back_note_refusal(const struct core *core, struct vip *vip)
{
    const struct service *s = core_service(core, vip->service);
    bool tries_others =
        vip->provider.was_drained && dependency_head(core, vip->service) == vip->service;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && tries_others; i++) {
        int32_t node = core_member(core, i)->node;
        int64_t avoided_ms = core_member_more(core, core_member(core, i))->avoid_until_ms;
        bool was_tried = avoided_ms > 0 && core->at_ms < avoided_ms + AVOID_UNREADY_MS;
        if (!was_tried && node != vip->holder && node != vip->provider.origin &&
            core_is_fit(core, i, NULL) && fit_is_ready(core, i))
            return;
    }
    planned_move_note_failure(vip);
}

int32_t way_back_find(const struct core *core, const struct vip *vip)
{
    if (!vip->provider.must_return || vip->provider.origin == vip->holder)
        return NONE;
    int32_t member =
        dependency_member_on(core, dependency_head(core, vip->service), vip->provider.origin);
    return member != NONE && core_is_fit(core, member, NULL) ? member : NONE;
}

/* A stopped member is fit without evidence, which suffices only if its node was to blame. */
static int32_t find_recovered(const struct core *core, int32_t head)
{
    int32_t member = planned_move_find_routed(core, head);
    if (member == NONE || !core_is_fit(core, member, NULL) || !fit_is_ready(core, member))
        return NONE;
    const struct service *s = core_service(core, head);
    return s->run == RUN_EVERYWHERE || ledger_was_moved_by(s, RULE_OUT_OF_REACH) ? member : NONE;
}

int32_t way_back_find_for_group(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    bool has_failed = s->active == NONE && ledger_was_moved_by(s, RULE_PROVIDER);
    int32_t target = NONE;
    if (has_failed || dependency_head(core, service) != service)
        return NONE;
    for (const struct vip *vip = NULL;
         target == NONE && (vip = planned_move_next_vip(core, service, vip));)
        target = way_back_find(core, vip);
    if (target == NONE)
        target = find_recovered(core, service);
    return target == s->active ? NONE : target;
}

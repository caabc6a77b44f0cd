#include "orchestrator/core/rules/shares.h"

#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/way_back.h"

/* Of all addresses that this member has or gets, without `except`. */
static uint64_t load_of(const struct core *core, int32_t member, int32_t except)
{
    const struct member *m = core_member(core, member);
    uint64_t load = 0;
    for (int32_t i = core_service(core, m->service)->vips; i != NONE; i = core_vip(core, i)->next)
        if (i != except && core_vip(core, i)->holder == m->node &&
            core_vip(core, i)->phase != VIP_RELEASING)
            load += core_vip(core, i)->load;
    return load;
}

/* Is the share of load a over the capacity of x smaller than that of b over that of y? */
static bool is_smaller(uint64_t a, const struct member *x, uint64_t b, const struct member *y)
{
    return a * y->capacity < b * x->capacity;
}

/* The fit member whose share is smallest once it has this address; of equals the one of higher
 * priority, then the first. One that is not ready comes after all that are. */
int32_t shares_find_lightest(const struct core *core, int32_t service, int32_t vip, int32_t except)
{
    const struct service *s = core_service(core, service);
    uint64_t best_load = 0;
    int32_t best = way_back_find(core, core_vip(core, vip));
    if (best != NONE)
        return best;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (i == except || core_node_of(core, i)->in_maintenance || !core_is_fit(core, i, NULL))
            continue;
        const struct member *m = core_member(core, i);
        const struct member *b = best == NONE ? NULL : core_member(core, best);
        uint64_t load = load_of(core, i, vip) + core_vip(core, vip)->load;
        bool is_ready = fit_is_ready(core, i);
        bool is_better = b == NULL || is_smaller(load, m, best_load, b) ||
                         (!is_smaller(best_load, b, load, m) && m->priority > b->priority);
        if (b != NULL && fit_left_until_ms(core, i) != fit_left_until_ms(core, best))
            is_better = fit_left_until_ms(core, i) < fit_left_until_ms(core, best);
        if (b != NULL && better_member_penalty(core, i) != better_member_penalty(core, best))
            is_better = better_member_penalty(core, i) < better_member_penalty(core, best);
        if (b != NULL && is_ready != fit_is_ready(core, best))
            is_better = is_ready;
        if (b != NULL && fit_is_unmeasured(core, i) != fit_is_unmeasured(core, best))
            is_better = fit_is_unmeasured(core, best);
        if (!is_better)
            continue;
        best = i;
        best_load = load;
    }
    return best;
}

/* Members that are fit, or would be without maintenance of this node. */
uint32_t shares_count_left(const struct core *core, const struct service *s, int32_t without)
{
    uint32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count += core_member(core, i)->node != without && core_is_fit(core, i, NULL);
    return count;
}

/* Several addresses that leave within seconds of each other are one move of the budget. */
bool shares_is_one_incident(const struct core *core, const struct service *s)
{
    return core_service_more(core, s)->moves.count > 0 &&
           core->at_ms < core_service_more(core, s)->moves.at_ms[0] + MANY_WINDOW_MS;
}

/* Has somebody who may be fit not been heard of yet? At the beginning only. */
bool shares_await_results(const struct core *core, const struct service *s, const struct vip *vip,
                          struct decision *d)
{
    int64_t end_ms = fit_waiting_end_ms(core, s);
    if (vip->granted_ms > 0 || core->at_ms >= end_ms)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (m->is_known && core_node(core, m->node)->reach != REACH_UNKNOWN)
            continue;
        rule_wake(d, end_ms);
        return true;
    }
    return false;
}

/* When this member has been fit for long enough to get an address back. */
int64_t shares_rebalance_ms(const struct core *core, const struct service *s, int32_t member)
{
    const struct member *m = core_member(core, member);
    int64_t since_ms = core_node(core, m->node)->reach_since_ms;
    since_ms = m->since_ms > since_ms ? m->since_ms : since_ms;
    since_ms = core_service_more(core, s)->moved_ms > since_ms
                   ? core_service_more(core, s)->moved_ms
                   : since_ms;
    return since_ms + service_settings(s)->hold_down_ms;
}

/* A balance is not worth a node that cannot let go of anything, or that is to be left alone. */
static bool may_give(const struct core *core, const struct vip *vip)
{
    struct decision held;
    return core_node(core, vip->holder)->reach == REACH_UP &&
           !decide_is_held(core, vip->holder, vip->service, NULL, &held);
}

int32_t shares_find_surplus(const struct core *core, int32_t service, int32_t *to)
{
    const struct service *s = core_service(core, service);
    int32_t vip = NONE;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *v = core_vip(core, i);
        int32_t from = v->phase == VIP_HELD ? dependency_member_on(core, service, v->holder) : NONE;
        if (from == NONE)
            return NONE; /* first everything has a place */
        int32_t best = shares_find_lightest(core, service, i, from);
        if (best == NONE || !fit_is_ready(core, best) || !may_give(core, v) ||
            better_member_penalty(core, best) > 0 ||
            (vip != NONE && v->load <= core_vip(core, vip)->load))
            continue;
        if (is_smaller(load_of(core, best, NONE) + v->load, core_member(core, best),
                       load_of(core, from, NONE), core_member(core, from))) {
            vip = i;
            *to = best;
        }
    }
    return vip;
}

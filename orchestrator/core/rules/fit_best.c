/* These functions choose among the members that are fit. */
#include "orchestrator/core/rules/fit.h"

#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/instances.h"
#include "orchestrator/core/rules/sites.h"

/* Returns how much speaks for a service that needs a place being here already. */
static int rank_place(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    bool passes =
        s->run == RUN_ACTIVE && s->active == NONE && m->is_known && m->verdict == STATE_OK;
    if (core->rules < RULES_PROBE || s->is_spread)
        return passes;
    return s->active == NONE ? 2 * instances_rank(core, member) + passes
                             : instances_is_heir(core, member);
}

int64_t fit_left_until_ms(const struct core *core, int32_t member)
{
    int64_t until_ms = core_member_more(core, core_member(core, member))->left_until_ms;
    return until_ms > core->at_ms ? until_ms : 0;
}

static bool is_better(const struct core *core, int32_t a, int32_t b, uint8_t site)
{
    const struct member *x = core_member(core, a), *y = core_member(core, b);
    if (rank_place(core, a) != rank_place(core, b))
        return rank_place(core, a) > rank_place(core, b);
    if (fit_is_unmeasured(core, a) != fit_is_unmeasured(core, b))
        return fit_is_unmeasured(core, b);
    if (fit_is_ready(core, a) != fit_is_ready(core, b))
        return fit_is_ready(core, a);
    bool is_near = core_node(core, x->node)->site == site;
    if (site != NO_SITE && is_near != (core_node(core, y->node)->site == site))
        return is_near;
    if (better_member_penalty(core, a) != better_member_penalty(core, b))
        return better_member_penalty(core, a) < better_member_penalty(core, b);
    if (fit_left_until_ms(core, a) != fit_left_until_ms(core, b))
        return fit_left_until_ms(core, a) < fit_left_until_ms(core, b);
    if (scores_compare(core, a, b) != 0)
        return scores_compare(core, a, b) > 0;
    return x->priority > y->priority;
}

int32_t fit_best(const struct core *core, int32_t service, int32_t except)
{
    return fit_best_near(core, service, except, site_of_service(core, core_service(core, service)));
}

int32_t fit_best_near(const struct core *core, int32_t service, int32_t except, uint8_t site)
{
    const struct service *s = core_service(core, service);
    int32_t best = NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != except && core_is_fit(core, i, NULL) &&
            (best == NONE || is_better(core, i, best, site)))
            best = i;
    return best;
}

/* These functions choose among the members that are fit. */
#include "orchestrator/core/rules/fit.h"

#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/ledger/causes.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/sites.h"

/* Returns how much speaks for a service that needs a place being here already. */
static int rank_place(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    bool passes =
        s->run == RUN_ACTIVE && s->active == NONE && m->is_known && m->verdict == STATE_OK;
    /* What a failed start has left behind may pass until its next check. */
    passes &=
        core->rules < RULES_PLANNER || core_member_more(core, m)->avoid_until_ms <= core->at_ms;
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

/* The checks of a stopped instance cannot show that it still fails. Without this memory, a group
 * would go back and forth between two broken nodes, and never try a third. */
int64_t fit_recent_failure_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    int64_t latest_ms = 0;
    for (int32_t i = m->service; i != NONE; i = dependency_next_of_group(core, m->service, i)) {
        int32_t own = dependency_member_on(core, i, m->node);
        int64_t failed_ms = own == NONE ? 0 : ledger_instance_of(core, own)->failed_ms;
        latest_ms = failed_ms > latest_ms ? failed_ms : latest_ms;
    }
    return latest_ms > core->at_ms - REMEMBERED_MS ? latest_ms : 0;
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
    if (fit_recent_failure_ms(core, a) != fit_recent_failure_ms(core, b))
        return fit_recent_failure_ms(core, a) < fit_recent_failure_ms(core, b);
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

/* A wrong filter shows only on the holder, so a member that was just left may have it, too. */
int32_t fit_best_announcer(const struct core *core, const struct vip *vip)
{
    int32_t head = dependency_head(core, vip->service);
    int32_t best = fit_best(core, head, dependency_member_on(core, head, vip->holder));
    int32_t holder = dependency_member_on(core, vip->service, vip->holder);
    if (best == NONE || best == core_service(core, head)->active)
        return NONE;
    if (carrier_is_missing(core, holder)) /* Another try can make nothing worse. */
        return fit_is_prepared(core, best) ? best : NONE;
    bool may_be_filtered = core_member_more(core, core_member(core, holder))->bgp == BGP_OMITTED &&
                           fit_left_until_ms(core, best) != 0;
    return fit_is_ready(core, best) && !may_be_filtered ? best : NONE;
}

int32_t fit_best_allowed(const struct core *core, int32_t service, enum rule cause,
                         struct decision *d)
{
    const struct service *s = core_service(core, service);
    int32_t best = fit_best(core, service, s->active), near = NONE;
    /* A site in which it keeps failing is left when the wait is over. */
    if (best != NONE && fit_recent_failure_ms(core, best) != 0 &&
        cause_urgency(cause) == MOVE_FAILURE && site_may_be_left(core, s, cause))
        return fit_best_near(core, service, s->active, NO_SITE);
    if (best == NONE || core->rules < RULES_NEAR || cause_has(cause, MOVE_IGNORES_NEAR) ||
        !site_is_other(core, best) || site_may_be_left(core, s, cause))
        return best;
    /* A member that is not measured may not work, and the service would never leave it. */
    bool takes_any = site_bars_move(core, best, cause, d);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != s->active && !site_is_other(core, i) && core_is_fit(core, i, NULL) &&
            rank_place(core, i) == rank_place(core, best) &&
            (takes_any || !fit_is_unmeasured(core, i)) &&
            (near == NONE || is_better(core, i, near, NO_SITE)))
            near = i;
    return near == NONE ? best : near;
}

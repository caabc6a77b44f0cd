#include "orchestrator/quorum/pair/give_way.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/quorum/pair/repair_rule.h"

#include <string.h>

enum {
    IDLE_MS = 500, /* It has nothing to lose, and must not be the one that is left. */
    UNFIT_MS = 1200,
    FAILING_MS = 4000, /* A restart in place comes first. */
    STUCK_MS = 2500,
};

static bool is_cut_off(const struct stalemate *s, const struct service *service)
{
    for (int32_t i = service->vips; i != NONE && s->reach != NULL; i = core_vip(s->core, i)->next)
        for (size_t k = 0; k < s->reach->n_unlinked; k++)
            if (strcmp(s->reach->unlinked[k], core_vip(s->core, i)->name) == 0)
                return true;
    /* An outranked controller has nothing to keep, and would serve as a stand-in. */
    return s->is_offline || (s->cannot_keep && !s->is_outranked) ||
           (s->reach != NULL && !s->reach->reachable);
}

static bool is_failing(const struct stalemate *s, int32_t member)
{
    for (size_t i = 0; s->failed != NULL && i < s->failed->n_checks; i++) {
        const struct check *check = core_check(s->core, (int32_t)s->failed->checks[i]);
        if (check->scope == SCOPE_MEMBER && check->target == member && check_has_power(check))
            return true;
    }
    return s->is_leading && core_member(s->core, member)->verdict == STATE_CRITICAL;
}

static bool has_lost_addresses(const struct core *core, const struct service *s)
{
    bool is_lost = s->vips != NONE;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        is_lost &= core_vip(core, i)->phase == VIP_LOST;
    return is_lost;
}

/* A keeper neither ends a move, nor restores an address that the log has as lost. */
static bool awaits_leader(const struct core *core, const struct service *s)
{
    return has_lost_addresses(core, s) ||
           (ledger_progress(s) < GOAL_SERVING && ledger_awaited(s) != COMMAND_HOOK);
}

/* The other controller could do no more there, and would begin with an outdated log. */
static bool manages_other(const struct stalemate *s, int32_t member)
{
    int32_t node = core_member(s->core, member)->node;
    return s->is_leading && !s->is_outranked && node == s->other &&
           node_is_reached(core_node(s->core, node)) && !is_failing(s, member);
}

struct reasons {
    bool is_unfit, has_failed, is_stuck, could_serve;
};

/* Returns false if the service serves on a node that the other controller may not reach, or if this
 * one can run it on the other's node. */
static bool note_service(const struct stalemate *s, int32_t i, struct reasons *found)
{
    const struct core *core = s->core;
    const struct service *service = core_service(core, i);
    bool is_stateless = repair_is_stateless(core, i), is_cut = is_cut_off(s, service);
    bool is_moving = !s->is_leading && is_stateless && awaits_leader(core, service);
    if (data_hold_applies(core, i) && has_lost_addresses(core, service))
        return true; /* It has no clients, and gets none before the controllers meet. */
    found->is_stuck |= is_moving;
    for (int32_t k = 0; k < service->member_count && !service->is_observed; k++) {
        int32_t member = service->member_first + k, node = core_member(core, member)->node;
        if (!is_cut && manages_other(s, member))
            return false;
        found->could_serve |= node == s->own && !is_cut && !is_failing(s, member);
        if (is_moving || !core_is_active(core, member))
            continue;
        if (node == s->other)
            found->is_stuck |= !s->is_leading && s->reaches_holders && is_failing(s, member);
        else if (node == s->own && is_cut)
            found->is_unfit = true;
        else if (node == s->own && is_stateless && is_failing(s, member))
            found->has_failed = true;
        else
            return false;
    }
    return true;
}

int64_t give_way_after_ms(const struct stalemate *s)
{
    struct reasons found = {.is_unfit = false};
    if (s->own == NONE || s->other == NONE)
        return NEVER_MS;
    for (int32_t i = 0; i < core_service_count(s->core); i++)
        if (!note_service(s, i, &found))
            return NEVER_MS;
    found.is_stuck &= !s->is_outranked; /* That leader may have to give way in turn. */
    int64_t wait_ms = found.has_failed     ? FAILING_MS
                      : found.is_unfit     ? UNFIT_MS
                      : !found.could_serve ? IDLE_MS
                      : found.is_stuck     ? STUCK_MS << s->goes_last
                                           : NEVER_MS;
    if (wait_ms == NEVER_MS)
        return NEVER_MS;
    return (s->has_restart_failed ? IDLE_MS : wait_ms) + (s->goes_last ? IDLE_MS : 0);
}

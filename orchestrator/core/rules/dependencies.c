#include "orchestrator/core/rules/dependencies.h"

#include "orchestrator/core/ledger/ledger.h"

/* Rule 28: where a service is that is only observed is told, and may not be so. What acts has
 * nothing to do with it. */
static bool minds(const struct core *core, int32_t service, int32_t other)
{
    return core_service(core, service)->is_observed || !core_service(core, other)->is_observed;
}

int32_t dependency_next(const struct core *core, int32_t service, enum dependency_kind kind,
                        int32_t i)
{
    const struct service *s = core_service(core, service);
    bool is_past = i == NONE;
    for (int t = 0;
         t < DEPENDENCIES_MAX && core_service_more(core, s)->ties[t].kind != DEPENDENCY_NONE; t++) {
        if (core_service_more(core, s)->ties[t].kind != kind ||
            !minds(core, service, core_service_more(core, s)->ties[t].other))
            continue;
        if (is_past)
            return core_service_more(core, s)->ties[t].other;
        is_past = core_service_more(core, s)->ties[t].other == i;
    }
    return NONE;
}

int32_t dependency_head(const struct core *core, int32_t service)
{
    int32_t head = dependency_next(core, service, DEPENDENCY_TOGETHER, NONE);
    return head == NONE ? service : head;
}

int32_t dependency_next_follower(const struct core *core, int32_t head, int32_t i)
{
    if (!core_service(core, head)->has_followers)
        return NONE;
    for (int32_t s = i == NONE ? 0 : i + 1; s < core_service_count(core); s++)
        if (s != head && core_service(core, s)->is_tied && dependency_head(core, s) == head &&
            minds(core, head, s))
            return s;
    return NONE;
}

static bool has_tie(const struct core *core, int32_t service, enum dependency_kind kind,
                    int32_t other)
{
    const struct service *s = core_service(core, service);
    for (int t = 0;
         t < DEPENDENCIES_MAX && core_service_more(core, s)->ties[t].kind != DEPENDENCY_NONE; t++)
        if (core_service_more(core, s)->ties[t].kind == kind &&
            core_service_more(core, s)->ties[t].other == other)
            return true;
    return false;
}

bool dependency_is_apart(const struct core *core, int32_t a, int32_t b)
{
    return minds(core, a, b) &&
           (has_tie(core, a, DEPENDENCY_APART, b) || has_tie(core, b, DEPENDENCY_APART, a));
}

int32_t dependency_member_on(const struct core *core, int32_t service, int32_t node)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->node == node)
            return i;
    return NONE;
}

bool dependency_is_local(const struct core *core, int32_t user, int32_t base)
{
    const struct service *u = core_service(core, user), *s = core_service(core, base);
    return core->rules >= RULES_PLANNER && dependency_may_be_local(s) &&
           (u->is_clone || (s->is_clone && service_has_stop(u)));
}

int32_t dependency_find_failed_base(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    for (int32_t i = NONE;
         (i = dependency_next(core, m->service, DEPENDENCY_REQUIRES, i)) != NONE;) {
        int32_t base = dependency_is_local(core, m->service, i)
                           ? dependency_member_on(core, i, m->node)
                           : NONE;
        if (base == NONE)
            continue;
        const struct member *b = core_member(core, base);
        bool is_repeated = core->rules >= RULES_EVIDENCE && core_member_more(core, b)->tries > 1;
        if (b->verdict == STATE_CRITICAL && (!ledger_is_busy(b) || is_repeated) &&
            !ledger_is_halting(core, base) && !ledger_is_unstarted(core, base))
            return base;
        if (ledger_is_stale(core, base))
            return base;
        if ((base = dependency_find_failed_base(core, base)) != NONE)
            return base;
    }
    return NONE;
}

bool dependency_is_on(const struct core *core, int32_t service, int32_t node)
{
    const struct service *s = core_service(core, service);
    if (s->active != NONE && core_member(core, s->active)->node == node)
        return true;
    if (ledger_is_moving(s) && s->target != NONE && core_member(core, s->target)->node == node)
        return true;
    for (int32_t i = s->vips; i != NONE && s->is_spread; i = core_vip(core, i)->next)
        if (core_vip(core, i)->holder == node)
            return true;
    return false;
}

int32_t dependency_next_user(const struct core *core, int32_t service, int32_t i)
{
    while (core_service(core, service)->is_tied && ++i < core_service_count(core))
        if (core_service(core, i)->is_tied && minds(core, service, i) &&
            has_tie(core, i, DEPENDENCY_REQUIRES, service))
            return i;
    return NONE;
}

bool dependency_holds_actions(const struct core *core, int32_t service, struct tie tie)
{
    const struct service *s = core_service(core, service);
    return (s->can_restart || s->run == RUN_ACTIVE || s->vips != NONE) &&
           (tie.kind == DEPENDENCY_INHIBITED_BY ||
            (tie.kind == DEPENDENCY_REQUIRES && minds(core, service, tie.other)));
}

int32_t dependency_find_stopped(const struct core *core, int32_t service)
{
    int32_t head = dependency_head(core, service);
    if (head != service && core_service(core, head)->is_stopped)
        return head;
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;)
        if (core_service(core, i)->is_stopped)
            return i;
    return NONE;
}

bool dependency_is_group_down(const struct core *core, int32_t head)
{
    for (int32_t i = head; i != NONE; i = dependency_next_of_group(core, head, i))
        if (core_service(core, i)->verdict == STATE_CRITICAL && !core_service(core, i)->is_stopped)
            return true;
    return false;
}

int64_t dependency_followers_back_ms(const struct core *core, int32_t head_member)
{
    const struct member *head = core_member(core, head_member);
    int64_t back_ms = 0;
    for (int32_t i = NONE; (i = dependency_next_follower(core, head->service, i)) != NONE;) {
        int32_t own = dependency_member_on(core, i, head->node);
        if (own == NONE || core_member(core, own)->verdict > STATE_WARNING)
            return 0;
        if (core_member(core, own)->since_ms > back_ms)
            back_ms = core_member(core, own)->since_ms;
    }
    return back_ms;
}

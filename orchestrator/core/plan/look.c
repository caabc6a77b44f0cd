#include "orchestrator/core/plan/look.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/plan/next_step.h"
#include "orchestrator/core/replication/promotion.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/sites.h"

bool look_want(struct look *l, int32_t target, const char *why)
{
    l->wish.target = target;
    text_copy(l->why, sizeof(l->why), why);
    return true;
}

int32_t look_head(const struct look *l)
{
    return dependency_head(l->core, l->service);
}

int32_t look_find_other(const struct look *l)
{
    return fit_best(l->core, look_head(l), l->head->active);
}

/* A restart changes no role, and a service without a restart command can only be started again. */
static bool can_start_again(const struct look *l)
{
    bool has_start = (l->s->run == RUN_ACTIVE && !l->s->can_restart) || l->s->can_promote;
    return l->is_own && l->wish.rule == RULE_MOVE && has_start &&
           (look_active(l)->verdict == STATE_CRITICAL ||
            replication_is_read_only(l->core, l->service)) &&
           fit_is_again(l->core, l->s->active);
}

static bool has_no_moves(const struct look *l)
{
    return settings_limit_moves(service_settings(l->head)) &&
           move_limits_has_none_left(l->core, l->head, NULL,
                                     &(struct decision){.wake_ms = NEVER_MS});
}

bool look_fail_over(struct look *l, const char *why)
{
    int32_t best = fit_best_allowed(l->core, look_head(l), l->wish.rule, l->d);
    if (l->is_own && l->wish.rule == RULE_MOVE && promotion_can_stay(l->core, l->service))
        return look_want(l, l->s->active, why);
    bool stays = best == NONE || site_bars_move(l->core, best, l->wish.rule, l->d) ||
                 (l->head != l->s && (!fit_is_ready(l->core, best) || has_no_moves(l)));
    if (stays && can_start_again(l))
        return look_want(l, l->s->active, why);
    if (l->is_own && l->head != l->s)
        rule_decide(l->d, l->trace, RULE_TOGETHER,
                    "%s; it moves with %s, if that has another fit member", why,
                    service_name(l->head));
    else if (best != NONE)
        rule_pass(l->trace, RULE_NO_CANDIDATE, "%s is fit", core_node_of(l->core, best)->name);
    look_want(l, best, why);
    if (!l->is_own)
        text_format(l->why, sizeof(l->why), _("%s, which belongs with it, is down, because %s"),
                    service_name(l->s), why);
    return true;
}

bool look_lacks_base(const struct look *l, int32_t member, char why[TEXT_SIZE])
{
    int32_t base = dependency_find_failed_base(l->core, member);
    struct decision restart;
    if (base == NONE)
        return false;
    plan_decide_restart(l->core, base, NULL, &restart);
    rule_wake(l->d, restart.wake_ms);
    text_format(why, TEXT_SIZE, _("it requires %s, which does not work on %s"),
                service_name(core_service(l->core, core_member(l->core, base)->service)),
                core_node_of(l->core, member)->name);
    return !restart.acts && !decide_is_general(restart.rule);
}

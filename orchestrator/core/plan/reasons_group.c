/* The reasons that come from `with` and `apart`. */
#include "orchestrator/core/plan/reasons.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/verdicts/verdict.h"

static bool is_avoided(const struct core *core, int32_t member)
{
    return core_member_more(core, core_member(core, member))->avoid_until_ms > core->at_ms;
}

/* A head that has returned to a node in maintenance, or cannot leave it, keeps its followers. */
static bool may_join(const struct look *l, int32_t place, char reason[TEXT_SIZE])
{
    return core_is_fit(l->core, place, reason) ||
           (core_node_of(l->core, place)->in_maintenance && fit_can_return(l->core, place) &&
            (l->s->active == NONE || cause_has(ledger_goal(l->head).rule, MOVE_JOINS_GROUP)));
}

/* What an operator has done with the head also goes for the follower. */
bool reason_is_away_from_head(struct look *l)
{
    int32_t place = order_place_of_group(l->core, l->service);
    char reason[TEXT_SIZE], why[LINE_SIZE];
    if (l->head == l->s)
        return false;
    if (ledger_is_moving(l->head) || l->head->active == NONE) {
        rule_decide(l->d, l->trace, RULE_TOGETHER, "it follows %s, which %s", service_name(l->head),
                    ledger_is_moving(l->head) ? _("is being moved") : _("has no active member"));
        return true;
    }
    if (place != NONE && place == l->s->active) {
        rule_pass(l->trace, RULE_TOGETHER, "it is where %s is", service_name(l->head));
        return false;
    }
    text_copy(reason, sizeof(reason), _("it has no member there"));
    if (place == NONE || !may_join(l, place, reason)) {
        rule_decide(l->d, l->trace, RULE_NO_CANDIDATE,
                    "%s is on %s, where this service is not fit, because %s", service_name(l->head),
                    core_node_of(l->core, l->head->active)->name, reason);
        return true;
    }
    if (l->is_head_leaving) {
        rule_decide(l->d, l->trace, RULE_TOGETHER, "it follows %s, which %s", service_name(l->head),
                    _("is being moved"));
        return true;
    }
    if (!ledger_was_moved_by(l->head, RULE_OPERATOR))
        l->wish.holds |= HOLD_MANY;
    text_format(why, sizeof(why), _("%s is there"), service_name(l->head));
    return look_want(l, place, why);
}

/* QUORUM-ACTS: if only the leader has lost it, another controller takes the lead. */
static bool is_lost_to_most(const struct core *core, const struct node *node)
{
    int32_t surplus = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (core_sees(core, seat))
            surplus +=
                (node->reach_by[seat - 1] == REACH_DOWN) - (node->reach_by[seat - 1] == REACH_UP);
    return node_is_unreachable(node) && surplus >= 0;
}

/* Returns why a follower cannot be active on the node of its head, or NULL. */
static const char *find_misfit(const struct look *l, char text[TEXT_SIZE])
{
    int32_t place = order_place_of_group(l->core, l->service);
    if (place == NONE)
        return _("it has no member there");
    const struct member *m = core_member(l->core, place);
    if (is_avoided(l->core, place))
        return _("it could not be started again");
    const struct node *node = core_node(l->core, m->node);
    if (verdict_needs_reach(l->core, l->s) && is_lost_to_most(l->core, node)) {
        /* A session that is lost for a moment is no reason to move a working head. */
        if (l->core->at_ms >= node->reach_since_ms + RETURN_MS)
            return _("its node is unreachable");
        rule_wake(l->d, node->reach_since_ms + RETURN_MS);
    }
    if (l->s->run == RUN_EVERYWHERE && m->verdict == STATE_CRITICAL && !ledger_is_busy(m) &&
        !ledger_is_halting(l->core, place) &&
        !(l->s->is_clone && ledger_is_unstarted(l->core, place)) &&
        !decide_can_restart(l->core, place))
        return verdict_explain_member(l->core, place, text);
    return look_lacks_base(l, place, text) || !fit_has_room(l->core, place, text) ? text : NULL;
}

/* One that serves elsewhere meanwhile makes that a planned move. A node on which the group has just
 * failed, too, is not worth stopping the services that work. */
bool reason_is_stranded(struct look *l)
{
    char text[TEXT_SIZE];
    const char *misfit = find_misfit(l, text);
    if (misfit == NULL || look_find_other(l) == NONE || is_avoided(l->core, look_find_other(l)) ||
        order_find_missing(l->core, l->service, NONE, l->d).service != NONE)
        return false;
    if (l->s->active != NONE)
        l->wish.rule = RULE_TOGETHER;
    return look_fail_over(l, misfit);
}

/* The head has left in order, and can as well return to a follower that cannot leave. */
bool reason_is_left_behind(struct look *l)
{
    struct decision unused = {.wake_ms = NEVER_MS};
    char why[LINE_SIZE];
    if (l->s->active == NONE || !node_is_reached(look_node(l)) ||
        order_is_urgent(l->core, l->service, NONE, RULE_TOGETHER))
        return false;
    int32_t origin = dependency_member_on(l->core, look_head(l), look_active(l)->node);
    bool is_stuck =
        (ledger_has_failed_stop(l->s) && l->core->at_ms < order_retry_ms(l->core, l->s)) ||
        order_is_blocked(l->core, l->service,
                         holds_stop_terms(l->core, l->service, NONE, RULE_TOGETHER), NULL, &unused);
    text_format(why, sizeof(why), _("%s belongs with it, and could not be stopped"),
                service_name(l->s));
    return is_stuck && origin != NONE && fit_can_return(l->core, origin) &&
           look_want(l, origin, why);
}

bool reason_is_not_apart(struct look *l)
{
    char why[LINE_SIZE];
    for (int32_t i = NONE;
         (i = dependency_next(l->core, l->service, DEPENDENCY_APART, i)) != NONE;) {
        if (ledger_is_moving(core_service(l->core, i)) ||
            order_place_of_group(l->core, i) != core_service(l->core, i)->active ||
            !dependency_is_on(l->core, i, look_active(l)->node) || look_find_other(l) == NONE)
            continue;
        text_format(why, sizeof(why), _("%s is active on this node, and both must be apart"),
                    service_name(core_service(l->core, i)));
        return look_want(l, look_find_other(l), why);
    }
    return false;
}

/* Should a member be restarted? */
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/decide.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/common_cause.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/verdict.h"

bool decide_doubts_failure(enum rule rule)
{
    return rule == RULE_STALE || rule == RULE_ALIKE || rule == RULE_DEPENDENCY;
}

bool decide_is_general(enum rule rule)
{
    return rule == RULE_PAUSED || rule == RULE_NOT_CALM || rule == RULE_NOT_GATHERED ||
           rule == RULE_MANY_AT_ONCE || rule == RULE_FROZEN || rule == RULE_WAITING ||
           rule == RULE_BUSY || decide_doubts_failure(rule);
}

bool decide_may_leave(const struct core *core, int32_t node, struct rule_trace *trace,
                      struct decision *d)
{
    uint32_t left = 0;
    int64_t oldest_ms = core->at_ms;
    char wait[32];
    if (core->failed_nodes_max == 0)
        return true;
    node = common_cause_node(core, node);
    for (int i = 0; i < BUDGET_MAX && core->left[i].node != NONE; i++) {
        if (core->left[i].at_ms + core->failed_nodes_window_ms <= core->at_ms)
            break;
        if (core->left[i].node == node)
            return true;
        oldest_ms = core->left[i].at_ms;
        left++;
    }
    if (left < core->failed_nodes_max) {
        rule_pass(trace, RULE_NODE_BUDGET, "services left %u of %u nodes", left,
                  core->failed_nodes_max);
        return true;
    }
    rule_wake(d, oldest_ms + core->failed_nodes_window_ms);
    rule_decide(d, trace, RULE_NODE_BUDGET,
                "services already left %u nodes; they leave no other one for %s", left,
                rule_time_left(core, oldest_ms + core->failed_nodes_window_ms, wait));
    return false;
}

/* ---------------------------------------------------------------- rule 9: restart first */

/* Could another member do its work, if this one is not restarted again? */
static bool has_elsewhere(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    int32_t head = dependency_head(core, service);
    const struct service *s = core_service(core, service);
    if (s->is_spread)
        return fit_best(core, service, member) != NONE;
    if (s->active != member)
        return true;
    int32_t best = fit_best(core, head, core_service(core, head)->active);
    return best != NONE && (!site_is_other(core, best) ||
                            service_settings(core_service(core, head))->site_moves_max > 0);
}

/* What forbids a restart that the member would need; NULL if nothing does. */
static const char *restart_obstacle(const struct core *core, int32_t member, struct decision *d,
                                    char text[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    int64_t next_ms =
        budget_next_ms(&core_member_more(core, m)->restarts, core->at_ms,
                       service_settings(s)->restart_window_ms, service_settings(s)->restart_budget);
    struct decision held;
    char wait[32];
    if (!s->can_restart)
        return _("no restart command is configured");
    if (s->phase != PHASE_STEADY)
        return _("the service is being moved");
    if (s->run == RUN_ACTIVE && s->active != member)
        return _("it runs on the active member only");
    if (decide_is_held(core, m->node, m->service, NULL, &held)) {
        text_copy(text, LINE_SIZE, held.text);
        return text;
    }
    if (node->in_maintenance)
        return _("its node is in maintenance");
    if (node->verdict == STATE_CRITICAL)
        return _("its node is down");
    if (node->reach != REACH_UP) {
        text_format(text, LINE_SIZE, _("%s is unreachable over SSH: %s"), node->name,
                    node->reach == REACH_DOWN ? node->reach_text : _("not reached yet"));
        return text;
    }
    if (s->active != member && core->at_ms < node->reach_since_ms + RETURN_MS) {
        rule_wake(d, node->reach_since_ms + RETURN_MS);
        return _("its node returned a moment ago; waiting for new results of its checks");
    }
    uint32_t tries = core_member_more(core, m)->tries;
    if (tries >= service_settings(s)->restart_tries && has_elsewhere(core, member)) {
        text_format(text, LINE_SIZE, _("restarted %u of %u times in this incident"), tries,
                    service_settings(s)->restart_tries);
        return text;
    }
    /* Another member that becomes fit later forbids it, also while that one's service moves. */
    if (tries >= service_settings(s)->restart_tries && core->rules >= RULES_SAFE)
        rule_wake(d, fit_again_ms(core, dependency_head(core, m->service)));
    if (next_ms > core->at_ms) {
        if (next_ms == NEVER_MS)
            return _("the policy allows no restarts");
        rule_wake(d, next_ms);
        text_format(text, LINE_SIZE,
                    _("all %u restarts of the period are used; the next one is possible in %s"),
                    service_settings(s)->restart_budget, rule_time_left(core, next_ms, wait));
        return text;
    }
    return NULL;
}

bool decide_can_restart(const struct core *core, int32_t member)
{
    struct decision unused = {.wake_ms = NEVER_MS};
    char text[LINE_SIZE];
    return restart_obstacle(core, member, &unused, text) == NULL;
}

/* What the checkers said of the policy before may be on its way, and is not taken any more: they
 * say it again. */
static bool is_outdated(const struct core *core, const struct member *m, struct rule_trace *trace,
                        struct decision *d)
{
    int64_t reported_ms = core->adopted_ms + ADOPTED_MS;
    if (core->rules < RULES_SAFE || m->since_ms >= core->adopted_ms || core->at_ms >= reported_ms)
        return false;
    rule_wake(d, reported_ms);
    rule_decide(d, trace, RULE_WAITING, "the policy is new: waiting for new results of the checks");
    return true;
}

void decide_member(const struct core *core, int32_t member, struct rule_trace *trace,
                   struct decision *d)
{
    const struct member *m = core_member(core, member);
    char text[LINE_SIZE], evidence[TEXT_SIZE];
    *d = (struct decision){.target = NONE, .wake_ms = NEVER_MS};
    if (m->step != STEP_IDLE) {
        rule_decide(d, trace, RULE_RECOVERY_OPEN, "on %s, %s", core_node_of(core, member)->name,
                    step_help(m->step));
        return;
    }
    if (m->verdict != STATE_CRITICAL) {
        bool is_unknown = m->verdict == STATE_UNKNOWN;
        d->rule = is_unknown ? RULE_UNKNOWN : RULE_HEALTHY;
        if (trace !=
            NULL) /* else nobody reads it, and it is so for nearly all at nearly any time */
            rule_decide(d, trace, d->rule, "%s is %s%s%s", core_node_of(core, member)->name,
                        _(state_name(m->verdict)), is_unknown ? _(", because ") : "",
                        is_unknown ? verdict_explain_member(core, member, evidence) : "");
        return;
    }
    if (!decide_is_automatic(core, m->service, trace, d) || is_outdated(core, m, trace, d))
        return;
    const char *obstacle = restart_obstacle(core, member, d, text);
    bool may_act = obstacle == NULL || core_is_active(core, member);
    if (may_act &&
        (shared_cause_holds(core, member, trace, d) || evidence_holds(core, member, trace, d)))
        return;
    if (obstacle != NULL) {
        rule_pass(trace, RULE_RESTART_FIRST, "%s is not restarted: %s",
                  core_node_of(core, member)->name, obstacle);
        text_format(d->text, sizeof(d->text), "%s", obstacle);
        d->rule = RULE_RESTART_FIRST;
        return;
    }
    if (!command_limit_has_room(core, m->node, trace, d))
        return;
    rule_decide(d, trace, RULE_RESTART_FIRST, "it can be restarted, and %s",
                verdict_explain_member(core, member, evidence));
    d->acts = true;
    d->target = member;
}

/* Should a member be restarted? */
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/decide.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/rules/common_cause.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/shared_cause.h"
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
    const char *obstacle = decide_restart_obstacle(core, member, d, text);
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

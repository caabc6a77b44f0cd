/* Should a member be restarted? */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/decide.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/held_restarts.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/restart_pace.h"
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
    node = mass_failure_node(core, node);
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
                rule_time_left(core, trace, oldest_ms + core->failed_nodes_window_ms, wait));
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

static bool may_be_starting(const struct core *core, int32_t member, struct rule_trace *trace,
                            struct decision *d)
{
    int64_t end_ms = core_is_active(core, member) ? restart_pace_start_end_ms(core, member) : 0;
    char wait[32];
    if (end_ms <= core->at_ms)
        return false;
    rule_wake(d, end_ms);
    rule_decide(d, trace, RULE_WAITING,
                "it may still be starting, and is left alone for %s; if it needs longer, raise "
                "restart_grace",
                rule_time_left(core, trace, end_ms, wait));
    return true;
}

/* A planned move costs clients less than a restart, and a standby may be needed for a failover. */
static bool awaits_move(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct service *head = core_service(core, dependency_head(core, m->service));
    struct decision unused = {.wake_ms = NEVER_MS};
    char why[LINE_SIZE];
    if (ledger_is_moving(head) || (!s->is_spread && s->active == NONE))
        return true;
    if (!s->is_spread && s->active != member)
        return core_member(core, s->active)->verdict == STATE_CRITICAL;
    int32_t leaving = s->is_spread ? NONE : head->active;
    for (int32_t i = s->vips; i != NONE && s->is_spread; i = core_vip(core, i)->next)
        if (core_vip(core, i)->holder == m->node)
            leaving = member;
    return leaving != NONE && better_member_find(core, leaving, NULL, why) != NONE &&
           !move_limits_slow_down(core, head, NULL, &unused);
}

/* A member that still serves gets one restart for each time that its errors begin. */
static int64_t next_restart_ms(const struct core *core, const struct member *m, int32_t check)
{
    const struct budget *restarts = &core_member_more(core, m)->restarts;
    int64_t since_ms = core_check_more(core, core_check(core, check))->partial.since_ms;
    if (core->rules < RULES_EVIDENCE)
        return past_next_partial_restart_ms(core, m, check);
    return restarts->count > 0 && restarts->at_ms[0] >= since_ms ? NEVER_MS : 0;
}

static void decide_partly_failing(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    int32_t check = better_member_find_own_fault(core, member);
    char text[LINE_SIZE];
    if (check == NONE || decide_restart_obstacle(core, NULL, member, d, text) != NULL ||
        shared_cause_find_dependency(
            core, member, core_check_more(core, core_check(core, check))->partial.since_ms) != NONE)
        return;
    if (next_restart_ms(core, m, check) > core->at_ms) {
        rule_wake(d, next_restart_ms(core, m, check));
    } else if (!awaits_move(core, member) && decide_is_automatic(core, m->service, NULL, d) &&
               command_limit_has_room(core, m->node, NULL, d)) {
        d->rule = RULE_RESTART_FIRST;
        d->acts = true;
        d->target = member;
    }
}

void decide_member(const struct core *core, int32_t member, struct rule_trace *trace,
                   struct decision *d)
{
    const struct member *m = core_member(core, member);
    char text[LINE_SIZE], evidence[TEXT_SIZE];
    *d = (struct decision){.target = NONE, .wake_ms = NEVER_MS};
    if (ledger_is_busy(m)) {
        rule_decide(d, trace, RULE_RECOVERY_OPEN, "on %s, %s", core_node_of(core, member)->name,
                    ledger_member_help(m));
        return;
    }
    int32_t restarted = restart_order_find_waiting(core, m->service);
    if (restarted != NONE && core_is_active(core, member)) {
        rule_decide(d, trace, RULE_WAITING, "it requires %s, which %s",
                    service_name(core_service(core, restarted)), _("is being restarted"));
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
        if (m->verdict == STATE_WARNING)
            decide_partly_failing(core, member, d);
        return;
    }
    if (!decide_is_automatic(core, m->service, trace, d) || is_outdated(core, m, trace, d) ||
        may_be_starting(core, member, trace, d))
        return;
    const char *obstacle = decide_restart_obstacle(core, trace, member, d, text);
    bool may_act = obstacle == NULL || core_is_active(core, member);
    if (may_act &&
        (held_restarts_include(core, member, trace, d) || evidence_holds(core, member, trace, d)))
        return;
    if (obstacle != NULL) {
        rule_pass(trace, RULE_RESTART_FIRST, "%s is not restarted: %s",
                  core_node_of(core, member)->name, obstacle);
        text_format(d->text, sizeof(d->text), "%s", obstacle);
        d->rule = RULE_RESTART_FIRST;
        return;
    }
    if (!command_limit_has_room(core, m->node, trace, d) ||
        (instances_restart_activates(core, member) &&
         instances_find_rival(core, member, trace, d) != RIVAL_NONE))
        return;
    rule_decide(d, trace, RULE_RESTART_FIRST, "it can be restarted, and %s",
                verdict_explain_member(core, member, evidence));
    d->acts = true;
    d->target = member;
}

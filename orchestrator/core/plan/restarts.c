/* A restart is a stop and a start in one command, so it has the preconditions of both. It is wanted
 * first, which makes the dependants stop, and it ends when the checks agree or its grace is over.
 */
#include "orchestrator/core/plan/next_step.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/plan/order.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/replication/patience.h"
#include "orchestrator/core/rules/decide.h"

/* The restart of a standby brings up nothing that needs other services. */
static struct missing find_missing(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    int32_t active = core_service(core, m->service)->active;
    if (!core_service(core, m->service)->is_clone && active != member && active != NONE)
        return (struct missing){.service = NONE};
    return order_find_missing_without_group(core, m->service, m->node, d);
}

/* No restart is worth a node that answers. If it cannot be done, the service moves instead. */
static bool is_blocked(const struct core *core, int32_t member, struct stop_terms terms,
                       struct rule_trace *trace, struct decision *d)
{
    const struct member *m = core_member(core, member);
    terms.may_fence_lost = m->verdict == STATE_CRITICAL;
    terms.outage_ms = m->verdict == STATE_CRITICAL ? m->since_ms : 0;
    return !core_service(core, m->service)->is_observed &&
           order_is_blocked_on(core, member, terms, trace, d);
}

bool plan_holds_restart(const struct core *core, int32_t member, bool is_requested,
                        struct rule_trace *trace, struct decision *d)
{
    struct missing missing = find_missing(core, member, d);
    /* A restart with the new definition would leave the old instance running. */
    if (ledger_is_outdated(core, member)) {
        rule_decide(d, trace, RULE_REDEFINED, "it has to be stopped with its earlier definition");
        return true;
    }
    /* What one node lacks, the others may have. */
    if (missing.service != NONE)
        order_explain_missing(
            core, missing.service,
            order_find_missing(core, core_member(core, member)->service, NONE, d).service == NONE
                ? RULE_ORDERED
                : RULE_DEPENDENCY,
            trace, d);
    return missing.service != NONE ||
           is_blocked(core, member,
                      (struct stop_terms){.index = UINT64_MAX, .backs_off = !is_requested}, trace,
                      d);
}

static bool awaits_earlier(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    int32_t earlier = order_find_earlier(core, m->service, d);
    if (earlier == NONE || m->verdict != STATE_CRITICAL || core->at_ms >= m->since_ms + EARLIER_MS)
        return false;
    rule_wake(d, m->since_ms + EARLIER_MS);
    rule_decide(d, NULL, RULE_WAITING, "%s is started first",
                service_name(core_service(core, earlier)));
    return true;
}

void plan_decide_restart(const struct core *core, int32_t member, struct rule_trace *trace,
                         struct decision *d)
{
    decide_member(core, member, NULL, d);
    struct decision held = *d;
    bool may_act = d->acts || (d->rule == RULE_RESTART_FIRST && core_is_active(core, member));
    if (may_act && (patience_holds(core, member, NULL, &held) ||
                    plan_holds_restart(core, member, false, NULL, &held) ||
                    (d->acts && awaits_earlier(core, member, &held)))) {
        *d = held;
        d->acts = false;
        rule_add(trace, d->rule, d->rule == RULE_DEPENDENCY, d->text);
    } else if (trace != NULL) {
        decide_member(core, member, trace, d);
    }
}

static enum action end(struct decision *d, const char *text)
{
    text_copy(d->text, sizeof(d->text), text);
    return ACTION_END_RESTART;
}

static enum action begin_command(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    struct stop_terms terms = {.index = ledger_member_command(core, member).id};
    if (s->is_stopped)
        return end(d, "");
    if (!s->can_restart || ledger_is_outdated(core, member) ||
        ledger_move_forbids_restart(core, member) || (s->run == RUN_ACTIVE && s->active != member))
        return end(d, "restart abandoned: the policy has changed");
    if (m->verdict <= STATE_WARNING && core_member_more(core, m)->tries > 0)
        return end(d, "restart abandoned: it works again");
    if (find_missing(core, member, d).service != NONE)
        return end(d, "restart abandoned: a service that it requires does not work");
    if (is_blocked(core, member, terms, NULL, d))
        return end(d, "restart abandoned: a service that requires it cannot be stopped");
    if (instances_restart_activates(core, member) &&
        instances_find_rival(core, member, NULL, d) != RIVAL_NONE)
        return end(d, "restart abandoned: it may be active on another member");
    if (s->is_observed) /* rule 28 */
        return ACTION_CONFIRM_RESTART;
    return order_find_user_of(core, member) != NONE ? ACTION_NONE : ACTION_RESTART;
}

/* The other instances follow only after the checks have had time to judge the new definition. One
 * that is to be promoted comes last, and its clients wait for it. */
static bool is_first_of_definition(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_is_outdated(core, i) && !ledger_is_outdated(core, member) &&
            !(ledger_is_moving(s) && ledger_goal(s).member == member))
            return true;
    return false;
}

/* The start goes on, but its addresses do not wait for it next to a member that works. */
static bool is_too_slow(const struct core *core, int32_t member, int64_t since_ms,
                        struct decision *d)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (core->at_ms < since_ms + QUICK_START_MS)
        rule_wake(d, since_ms + QUICK_START_MS);
    return core->at_ms >= since_ms + QUICK_START_MS &&
           service_settings(s)->restart_grace_ms <= DEFAULT_GRACE_MS &&
           decide_may_hand_over(core, member);
}

static enum action confirm(const struct core *core, int32_t member, bool is_late,
                           struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    /* An instance may have answered for a moment before its command failed. */
    bool is_from_before = core_member_more(core, m)->is_restart_doubtful &&
                          m->since_ms < ledger_member_command(core, member).deadline_ms -
                                            service_settings(s)->restart_grace_ms;
    if (m->verdict <= STATE_WARNING &&
        (is_late || (!restart_has_old_verdict(core, m) && !is_from_before) ||
         (m->rule == RULE_ORDERED && !core_member_more(core, m)->is_restart_doubtful &&
          !is_first_of_definition(core, member))))
        return ACTION_END_CURED;
    if (is_late)
        return end(d, "the restart did not help");
    if (m->verdict == STATE_CRITICAL && ledger_instance_of(core, member)->is_restart_failed)
        return end(d, "");
    if (is_too_slow(core, member, ledger_instance_of(core, member)->restarted_ms, d))
        return end(d, "it does not serve yet after the restart");
    if (node_is_unreachable(core_node(core, m->node)))
        return end(d, "its node is no longer reachable");
    bool is_stopped_anyway = s->is_stopped || ledger_needs_stop(core, member) ||
                             ((s->active == member || s->is_clone) &&
                              order_find_going_on(core, m->service, m->node).service != NONE);
    return is_stopped_anyway ? end(d, "") : ACTION_NONE;
}

static enum action choose(const struct core *core, int32_t member, struct decision *d)
{
    struct ledger_command command = ledger_member_command(core, member);
    bool is_late = core->at_ms >= command.deadline_ms;
    enum action action = ACTION_NONE;
    if (plan_stray(core, member, d, &action) || plan_clone(core, member, d, &action))
        return action;
    if (command.kind == COMMAND_NONE &&
        core_service(core, core_member(core, member)->service)->is_stopped)
        return ACTION_NONE;
    if (command.kind == COMMAND_NONE) {
        int64_t wake_ms = d->wake_ms;
        plan_decide_restart(core, member, NULL, d);
        rule_wake(d, wake_ms);
        return !d->acts                                 ? ACTION_NONE
               : restart_needs_new_result(core, member) ? ACTION_DOUBT
                                                        : ACTION_WANT_RESTART;
    }
    if (command.kind == COMMAND_CONFIRM)
        return confirm(core, member, is_late, d);
    if (node_is_unreachable(core_node_of(core, member)))
        return end(d, "restart abandoned: its node is unreachable");
    if (command.kind == COMMAND_CLEAR)
        return begin_command(core, member, d);
    if (!is_late && core_member(core, member)->rule == RULE_RESTART_FIRST &&
        is_too_slow(core, member, restart_begin_ms(core, member), d))
        return end(d, "its restart takes long, and goes on without its addresses");
    return is_late ? ACTION_CONFIRM_RESTART : ACTION_NONE; /* Its outcome is unknown, not bad. */
}

enum action plan_restart(const struct core *core, int32_t member, struct decision *d)
{
    enum action action = choose(core, member, d);
    d->target = member;
    return action;
}

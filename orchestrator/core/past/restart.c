/* The restart of one member: CLEARING until the services that require it have stopped
 * (restart_order.h), RESTARTING until the command has ended or its time is over, then CONFIRMING
 * until the checks agree or the grace is over. A restart that did not help is over all the same;
 * what then is for the rules to decide. */
#include "orchestrator/core/past/restart.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/past/instances.h"
#include "orchestrator/core/past/restart_order.h"
#include "orchestrator/core/past/unconfirmed_stop.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/detach.h"
#include "orchestrator/core/replication/rejoin.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

static void step_set(struct core *core, struct member *m, enum step step, int64_t limit_ms)
{
    m->step = (uint8_t)step;
    m->wake_ms = step == STEP_IDLE ? NEVER_MS : core->at_ms + limit_ms;
    if (core_member_more(core, m)->is_restart_doubtful)
        core_change_member(core, m)->is_restart_doubtful = false;
}

static void begin_command(struct core *core, struct member *m)
{
    int64_t timeout_ms = service_settings(core_service(core, m->service))->restart_timeout_ms;
    step_set(core, m, STEP_RESTARTING, timeout_ms + ORDER_SLACK_MS);
}

static void begin_confirm(struct core *core, struct member *m, bool has_succeeded)
{
    const struct service *s = core_service(core, m->service);
    step_set(core, m, STEP_CONFIRMING, service_settings(s)->restart_grace_ms);
    if (!has_succeeded && restart_order_has_suspended(core, m->service))
        core_change_member(core, m)->is_restart_doubtful = true;
}

/* Other services depend only on the active member, and on no single one of several active ones. */
static int32_t next_to_stop(const struct core *core, int32_t member, int32_t i)
{
    int32_t service = core_member(core, member)->service;
    return core_service(core, service)->active == member
               ? restart_order_next_to_stop(core, service, i)
               : NONE;
}

static void begin_steps(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    core_change_member(core, m)->order = core->index;
    if (core_service(core, m->service)->is_observed) /* rule 28: taken to have been done */
        begin_confirm(core, m, true);
    else if (next_to_stop(core, member, NONE) != NONE)
        step_set(core, m, STEP_CLEARING, dependency_clear_ms(core, m->service));
    else
        begin_command(core, m);
}

static void begin_restart(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    char name[ID_SIZE], text[TEXT_SIZE], of[40] = ", since no other member is fit";
    struct member_more *more = core_change_member(core, m);
    int32_t partly =
        m->verdict == STATE_CRITICAL ? NONE : better_member_find_own_fault(core, member);
    more->tries += partly == NONE;
    if (more->tries <= service_settings(s)->restart_tries)
        text_format(of, sizeof(of), " of %u", service_settings(s)->restart_tries);
    budget_spend(&more->restarts, core->at_ms);
    begin_steps(core, member);
    if (partly != NONE)
        journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, journal_member(core, member, name),
                    "%srestart it (rule %d), because check %s %s", s->is_observed ? "would " : "",
                    RULE_RESTART_FIRST, core_check_name(core, core_check(core, partly)),
                    partial_write_share(core, core_check(core, partly), text));
    else
        journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, journal_member(core, member, name),
                    "%srestart it (rule %d, try %u%s), because %s", s->is_observed ? "would " : "",
                    RULE_RESTART_FIRST, more->tries, of,
                    verdict_explain_member(core, member, text));
    if (!s->is_observed)
        journal_mark(effects, DECIDED_RESTART);
    for (int32_t i = NONE; s->is_observed && (i = next_to_stop(core, member, i)) != NONE;)
        journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, service_name(core_service(core, i)),
                    "would stop it and the services that require it during the restart of %s "
                    "(rule %d, %s)",
                    service_name(s), RULE_ORDERED, rule_name(RULE_ORDERED));
}

static void end_steps(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    step_set(core, m, STEP_IDLE, 0);
    if (m->verdict == STATE_CRITICAL && core_service(core, m->service)->active == member &&
        restart_order_find_waiting(core, m->service) == NONE)
        restart_order_give_up(core, m->service);
}

static void end_restart(struct core *core, int32_t member, enum severity severity, const char *text,
                        struct effects *effects)
{
    char name[ID_SIZE];
    end_steps(core, member);
    journal_add(effects, severity, EVENT_MEMBER, journal_member(core, member, name), "%s", text);
}

static void end_cured(struct core *core, int32_t member, struct effects *effects)
{
    bool has_share = health_of_member(core, member).serving == SERVING_PARTLY;
    end_restart(core, member, SEVERITY_INFO,
                has_share ? "answers after the restart; its errors are still being counted"
                          : "works again after the restart",
                effects);
    evidence_note_cure(core, member);
}

/* A member that an operator restarts may have worked all along, so its verdict proves nothing yet.
 * It gets the whole grace, lest a slow start count as a new failure. The same holds for one that
 * fails only partly. Neither restart counts as a try. */
static bool is_verdict_from_before(const struct core *core, const struct member *m)
{
    int64_t grace_ms = service_settings(core_service(core, m->service))->restart_grace_ms;
    return core->rules >= RULES_RESTART_RECHECK && core_member_more(core, m)->tries == 0 &&
           m->since_ms < m->wake_ms - grace_ms;
}

/* The service itself reports what holds its active member. */
static void report_hold(const struct core *core, int32_t member, const struct decision *d,
                        struct effects *effects)
{
    const struct member *m = core_member(core, member);
    char name[ID_SIZE];
    if (d->rule != m->rule && decide_doubts_failure(d->rule) &&
        core_service(core, m->service)->active != member) {
        journal_add(effects, SEVERITY_INFO, EVENT_HOLD, journal_member(core, member, name),
                    "nothing is done (rule %d, %s): %s", d->rule, rule_name(d->rule), d->text);
        journal_identify(effects, d->rule, "", "");
    }
}

/* Rule 39: a backend may have returned since the last check. A restart that had to wait begins at a
 * time that has nothing to do with the checks, and would then interrupt a member that serves. */
static bool needs_new_result(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    bool has_waited = m->rule == RULE_ALIKE || m->rule == RULE_MANY_AT_ONCE ||
                      (m->rule == RULE_RESTART_FIRST && core->at_ms >= m->wake_ms);
    return has_waited && shared_cause_may_lack_backend(core, member);
}

/* A new policy may have taken the command away. */
static bool advance_clearing(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (core_node(core, m->node)->reach == REACH_DOWN)
        end_restart(core, member, SEVERITY_WARNING, "restart abandoned: its node is unreachable",
                    effects);
    else if (!s->can_restart || s->is_observed || s->active != member)
        end_restart(core, member, SEVERITY_WARNING, "restart abandoned: the policy has changed",
                    effects);
    else if (!restart_order_waits(core, m->service, &m->wake_ms))
        begin_command(core, m);
    return m->step != STEP_CLEARING;
}

bool restart_advance(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    bool works = m->verdict == STATE_OK || m->verdict == STATE_WARNING;
    bool is_over = core->at_ms >= m->wake_ms;
    switch ((enum step)m->step) {
    case STEP_IDLE: {
        struct decision d;
        int64_t stop_ms = NEVER_MS;
        if ((instances_prepare_stop(core, member) &&
             unconfirmed_stop_begin(core, member, &stop_ms, effects)) ||
            detach_begin(core, member, effects) || rejoin_begin(core, member, &stop_ms, effects))
            return true;
        if (works && core_member_more(core, m)->tries > 0)
            core_change_member(core, m)->tries = 0;
        decide_member(core, member, NULL, &d);
        if (d.acts && needs_new_result(core, member)) {
            evidence_expire(core, member);
            decide_member(core, member, NULL, &d);
        }
        report_hold(core, member, &d, effects);
        m->rule = (uint8_t)d.rule;
        m->wake_ms = d.wake_ms < stop_ms ? d.wake_ms : stop_ms;
        if (d.acts)
            begin_restart(core, member, effects);
        return d.acts;
    }
    case STEP_CLEARING:
        return advance_clearing(core, member, effects);
    case STEP_RESTARTING:
        if (core_node(core, m->node)->reach == REACH_DOWN)
            end_restart(core, member, SEVERITY_WARNING,
                        "restart abandoned: its node is unreachable", effects);
        else if (is_over) /* the outcome is unknown, not bad: find out */
            begin_confirm(core, m, false);
        else
            return false;
        return true;
    case STEP_CONFIRMING:
        if (works && (is_over || !is_verdict_from_before(core, m)))
            end_cured(core, member, effects);
        else if (is_over)
            end_restart(core, member, SEVERITY_WARNING, "the restart did not help", effects);
        else if (core_node(core, m->node)->reach == REACH_DOWN)
            end_restart(core, member, SEVERITY_WARNING, "its node is no longer reachable", effects);
        else if (s->active == member && restart_order_find_waiting(core, m->service) != NONE)
            end_steps(core, member); /* It is about to be stopped anyway. */
        else
            return false;
        return true;
    case STEP_STOPPING:
        return unconfirmed_stop_advance(core, member, effects);
    case STEP_DETACHING:
        return detach_advance(core, member, effects);
    case STEP_REJOINING:
        return rejoin_advance(core, member, effects);
    }
    NEVER("a step that is none");
}

static void restart_ended(struct core *core, int32_t member, const struct fact *f,
                          struct effects *effects)
{
    struct member *m = core_member(core, member);
    enum order_result result = f->outcome.result;
    char name[ID_SIZE];
    journal_add(effects, result == RESULT_DONE ? SEVERITY_INFO : SEVERITY_WARNING, EVENT_OUTCOME,
                journal_member(core, member, name), "restart: %s%s%s", result_name(result),
                f->outcome.text[0] ? ": " : "", f->outcome.text);
    /* A failed command may have stopped it, and no service may be started on an old verdict. */
    bool needs_results = result == RESULT_FAILED && m->verdict != STATE_CRITICAL &&
                         restart_order_has_suspended(core, m->service);
    if (result != RESULT_DONE && result != RESULT_UNKNOWN && !needs_results) {
        end_steps(core, member);
        return;
    }
    begin_confirm(core, m, result == RESULT_DONE);
    verdict_ask(core, m->checks, effects);
}

/* The step whose command this is. */
static enum step step_of(enum order_kind kind)
{
    return kind == ORDER_RESTART                        ? STEP_RESTARTING
           : kind == ORDER_REJOIN                       ? STEP_REJOINING
           : kind == ORDER_DETACH                       ? STEP_DETACHING
           : kind == ORDER_STOP || kind == ORDER_DEMOTE ? STEP_STOPPING
                                                        : STEP_IDLE;
}

bool restart_outcome(struct core *core, int32_t service, const struct fact *f,
                     struct effects *effects)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (m->step == STEP_IDLE || m->step != step_of(f->outcome.kind) ||
            core_member_more(core, m)->order != f->outcome.order ||
            strcmp(core_node(core, m->node)->name, f->outcome.node) != 0)
            continue;
        if (m->step == STEP_STOPPING) {
            unconfirmed_stop_outcome(core, i, f, effects);
            probe_note_stop(core, i, f);
        } else if (m->step == STEP_DETACHING) {
            detach_outcome(core, i, f, effects);
        } else if (m->step == STEP_REJOINING) {
            rejoin_outcome(core, i, f, effects);
        } else {
            restart_ended(core, i, f, effects);
        }
        return true;
    }
    return false;
}

/* ---------------------------------------------------------------- requests of operators */

/* Pauses and budgets restrain only the rules. ONE-PRIMARY: a restart also starts what was stopped,
 * so it is refused wherever the service must not run. Returns NULL if nothing forbids it. */
static const char *find_obstacle(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    struct decision d = {.wake_ms = NEVER_MS};
    if (!s->can_restart)
        return "no restart command is configured";
    if (s->is_observed)
        return "it is only observed (mode = \"observe\")";
    if (s->phase != PHASE_STEADY || m->step != STEP_IDLE)
        return "a recovery is in progress; try again in a moment";
    if (s->run == RUN_ACTIVE && s->active != member)
        return "it runs on the active member only";
    if (s->is_stop_failed || ledger_find_leftover(core, s) != NONE ||
        role_lease_has_expired(core, member))
        return "a stop of the service has not been confirmed";
    if (instances_restart_activates(core, member) &&
        instances_find_rival(core, member, NULL, &d) != RIVAL_NONE)
        return "it may be active on another member; 'ephorctl why' shows where";
    if (node->frozen[0] != '\0')
        return "its node is frozen by a file 'freeze'";
    if (node->in_maintenance)
        return "its node is in maintenance";
    if (node->reach != REACH_UP || node->fence != FENCE_IDLE)
        return "its node is unreachable over SSH, or is being switched off";
    if (!command_limit_has_room(core, m->node, NULL, &d))
        return "too many commands are running; try again in a moment";
    return NULL;
}

/* Returns NONE after it has replied why there is none. */
static int32_t find_requested(const struct core *core, const struct fact *f,
                              struct effects *effects)
{
    const char *name = f->request.service, *node = f->request.node;
    int32_t service = core_find_service(core, name);
    if (service == NONE) {
        journal_reply(effects, false, "there is no service '%s'", name);
        return NONE;
    }
    const struct service *s = core_service(core, service);
    int32_t member = node[0] != '\0'
                         ? dependency_member_on(core, service, core_find_node(core, node))
                     : s->member_count == 1 ? s->member_first
                     : s->is_spread         ? NONE
                                            : s->active;
    if (member == NONE && node[0] != '\0')
        journal_reply(effects, false, "%s has no member on a node '%s'", name, node);
    else if (member == NONE)
        journal_reply(effects, false, "%s has no single active member: name the node", name);
    return member;
}

void restart_request(struct core *core, const struct fact *f, struct effects *effects)
{
    char name[ID_SIZE];
    int32_t member = find_requested(core, f, effects);
    if (member == NONE || data_hold_refuses(core, core_member(core, member)->service, effects))
        return;
    const char *obstacle = find_obstacle(core, member);
    journal_member(core, member, name);
    if (obstacle != NULL) {
        journal_reply(effects, false, "%s cannot be restarted: %s", name, obstacle);
        return;
    }
    struct member *m = core_member(core, member);
    begin_steps(core, member);
    stale_note(core, m->service);
    stale_service(core, m->service);
    stale_tied(core);
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, name, "restart requested by %s%s%s",
                f->request.author, f->request.reason[0] ? ": " : "", f->request.reason);
    journal_reply(effects, true, "restarting %s%s", name,
                  m->step == STEP_CLEARING ? " and the services that require it" : "");
}

#include "orchestrator/core/ledger/unconfirmed_stop.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/decide.h"

static const struct node *node_of(const struct core *core, const struct member *m)
{
    return core_node(core, m->node);
}

static bool can_be_asked(const struct core *core, const struct member *m)
{
    return node_takes_commands(node_of(core, m));
}

static void set_due(struct core *core, struct member *m, int64_t due_ms)
{
    if (core_member_more(core, m)->unconfirmed_stop_ms != due_ms)
        core_change_member(core, m)->unconfirmed_stop_ms = due_ms;
}

void unconfirmed_stop_count_failure(struct core *core, struct member *m)
{
    if (core->rules >= RULES_RESTRAINT &&
        core_member_more(core, m)->failed_stops < FAILED_STOPS_MAX)
        core_change_member(core, m)->failed_stops++;
}

void unconfirmed_stop_forget_failures(struct core *core, struct member *m)
{
    if (core_member_more(core, m)->failed_stops > 0)
        core_change_member(core, m)->failed_stops = 0;
}

int64_t unconfirmed_stop_delay_ms(const struct core *core, const struct member *m, int64_t first_ms)
{
    uint8_t failures = core_member_more(core, m)->failed_stops;
    if (failures < 2 || first_ms >= STOP_AGAIN_MAX_MS)
        return first_ms;
    int64_t delay_ms = first_ms << (failures - 1);
    return delay_ms < STOP_AGAIN_MAX_MS ? delay_ms : STOP_AGAIN_MAX_MS;
}

/* Once it is back, or, as it did not do so a moment ago, in a while. */
static void ask_again(struct core *core, struct member *m)
{
    /* An isolated member is no standby until then, and its server may only have been starting. A
     * service without an active member waits for this stop. */
    bool is_awaited =
        core->rules >= RULES_PLANNER && core_service(core, m->service)->active == NONE;
    int64_t first_ms = isolation_is_configured(core, m->service) ? REJOIN_AGAIN_MS
                       : is_awaited                              ? RETURN_MS
                                                                 : LEFTOVER_AGAIN_MS;
    int64_t delay_ms = can_be_asked(core, m) ? unconfirmed_stop_delay_ms(core, m, first_ms) : 0;
    /* ONE-PRIMARY: the pauses stay short while a second instance is seen to be active. */
    if (core->rules >= RULES_PLANNER && delay_ms > LEFTOVER_AGAIN_MS &&
        findings_show_active(core, (int32_t)(m - core_member(core, 0))))
        delay_ms = LEFTOVER_AGAIN_MS;
    set_due(core, m, core->at_ms + delay_ms);
}

void unconfirmed_stop_note(struct core *core, int32_t member)
{
    if (core->rules >= RULES_SAFE)
        ask_again(core, core_member(core, member));
}

void unconfirmed_stop_forget(struct core *core, int32_t member)
{
    set_due(core, core_member(core, member), 0);
    unconfirmed_stop_forget_failures(core, core_member(core, member));
}

/* Is an idle member to be stopped now? If only time is missing, *wake_ms tells when. */
static bool is_due(const struct core *core, int32_t member, int64_t *wake_ms)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    struct decision d = {.wake_ms = NEVER_MS};
    int64_t due_ms = core_member_more(core, m)->unconfirmed_stop_ms;
    bool is_asked =
        ledger_is_moving(s) && (s->cause == RULE_OPERATOR || core->rules >= RULES_PLANNER);
    bool is_spared = core->rules < RULES_SAFE_MAINTENANCE && node_of(core, m)->in_maintenance;
    if (!ledger_needs_stop(core, member) || !can_be_asked(core, m) || is_spared ||
        decide_is_held(core, m->node, m->service, NULL, &d) ||
        (!is_asked && !decide_is_allowed(core, m->service, NULL, &d)))
        return false;
    if (due_ms <= core->at_ms)
        return true;
    *wake_ms = due_ms;
    return false;
}

bool unconfirmed_stop_is_due(const struct core *core, int32_t member)
{
    return is_due(core, member, &(int64_t){NEVER_MS});
}

void unconfirmed_stop_review(struct core *core, int32_t member, int64_t *wake_ms)
{
    struct member *m = core_member(core, member);
    if (!m->has_more)
        return;
    if (!can_be_asked(core, m)) /* It may come back repaired. */
        unconfirmed_stop_forget_failures(core, m);
    if (core_member_more(core, m)->unconfirmed_stop_ms > core->at_ms && !can_be_asked(core, m))
        ask_again(core, m);
    is_due(core, member, wake_ms);
}

void unconfirmed_stop_begin(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    core_change_member(core, m)->order = core->index;
    m->step = STEP_STOPPING;
    m->wake_ms = core->at_ms + (int64_t)service_settings(s)->stop_timeout_ms + ORDER_SLACK_MS;
    journal_add(effects, SEVERITY_INFO, EVENT_ORDER, service_name(s), "%s it on %s, %s",
                s->run == RUN_ACTIVE ? "stop" : "demote", node_of(core, m)->name,
                probe_is_positive(core, member) ? "which is a standby"
                                                : "whose stop was never confirmed");
}

static void end_stop(struct member *m)
{
    m->step = STEP_IDLE;
    m->wake_ms = NEVER_MS;
}

static void stop_failed(struct core *core, struct member *m, const char *why,
                        struct effects *effects)
{
    end_stop(m);
    unconfirmed_stop_count_failure(core, m);
    ask_again(core, m);
    journal_add(effects, SEVERITY_ERROR, EVENT_SERVICE,
                service_name(core_service(core, m->service)),
                "may still run on %s: %s; stop it there", node_of(core, m)->name, why);
}

bool unconfirmed_stop_advance(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    if (!can_be_asked(core, m)) { /* it is asked when it is back */
        end_stop(m);
        ask_again(core, m);
        return true;
    }
    if (core->at_ms < m->wake_ms)
        return false;
    stop_failed(core, m, "no answer in time", effects);
    return true;
}

static void stop_succeeded(struct core *core, int32_t member, const struct fact *f,
                           struct effects *effects)
{
    struct member *m = core_member(core, member);
    end_stop(m);
    unconfirmed_stop_forget(core, member);
    if (core_service(core, m->service)->run == RUN_ACTIVE)
        ledger_forget_definition(core, member);
    journal_add(effects, SEVERITY_INFO, EVENT_OUTCOME, service_name(core_service(core, m->service)),
                "%s on %s: %s", order_kind_name(f->outcome.kind), f->outcome.node,
                result_name(f->outcome.result));
}

bool unconfirmed_stop_outcome(struct core *core, int32_t member, const struct fact *f,
                              struct effects *effects)
{
    struct member *m = core_member(core, member);
    /* What a boot has started may have either definition, so the active one has the last word. */
    if (ledger_is_outdated(core, member) && probe_of(core, member)->suspicion != SUSPICION_NONE) {
        end_stop(m);
        ledger_forget_definition(core, member);
        return false;
    }
    if (f->outcome.result == RESULT_DONE)
        stop_succeeded(core, member, f, effects);
    else
        stop_failed(core, m,
                    f->outcome.text[0] != '\0' ? f->outcome.text : result_name(f->outcome.result),
                    effects);
    return true;
}

bool unconfirmed_stop_comes_first(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        uint8_t step = core_member(core, i)->step;
        if (step == STEP_STOPPING || (step == STEP_IDLE && unconfirmed_stop_is_due(core, i)))
            return true;
    }
    return false;
}

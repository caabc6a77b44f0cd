#include "orchestrator/machine/incident_lines.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/partial.h"

static bool spreads_address(const struct core *core, const struct service *s, enum vip_phase phase)
{
    for (int32_t i = s->vips; i != NONE && s->is_spread; i = core_vip(core, i)->next)
        if (core_vip(core, i)->phase == phase)
            return true;
    return false;
}

/* Clients are served again while a move is being verified. */
static bool is_moving(const struct core *core, const struct service *s)
{
    return ledger_progress(s) < GOAL_SERVING || spreads_address(core, s, VIP_RELEASING);
}

/* A follower gets its first place by the rule of its group. */
static bool is_placed(const struct core *core, const struct service *s)
{
    return ledger_was_moved_by(s, RULE_PLACE) ||
           (core->rules >= RULES_PLANNER && ledger_was_moved_by(s, RULE_TOGETHER) &&
            ledger_goal(s).origin == NONE);
}

/* A move without addresses and commands begins and ends in one entry. */
static bool is_moved_automatically(const struct core *core, const struct service *s,
                                   int32_t last_node)
{
    bool has_moved =
        last_node != NONE && s->active != NONE && core_member(core, s->active)->node != last_node;
    return (has_moved || is_moving(core, s)) && !ledger_was_moved_by(s, RULE_OPERATOR) &&
           !is_placed(core, s);
}

/* A service has no clients before its first start, unless that start proves to be impossible. */
static bool is_starting(const struct core *core, const struct service *s, bool was_active)
{
    if (ledger_is_moving(s))
        return is_placed(core, s);
    if (!s->is_spread && s->active != NONE)
        return false;
    bool has_failed = s->member_count == 0 || s->rule == RULE_NO_CANDIDATE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        has_failed |= s->run == RUN_EVERYWHERE && health_of_member(core, i).serving == SERVING_NO &&
                      !election_is_secondary(core, i);
    return !was_active && !has_failed;
}

bool incident_lines_is_first_start(const struct core *core, const struct service *s)
{
    return core->rules >= RULES_EVIDENCE && !s->is_spread && ledger_goal(s).origin == NONE &&
           is_starting(core, s, false);
}

static const char *explain(const struct core *core, const struct service *s, struct health health,
                           char text[LINE_SIZE])
{
    text_copy(text, LINE_SIZE, "no member serves its clients");
    if (pool_of(core, s)->is_pool)
        pool_describe(core, s, text);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (vip_is_missing(core, core_vip(core, i)))
            text_format(text, LINE_SIZE, "clients cannot reach %s", core_vip(core, i)->address);
    if (health.check != NONE && core_check(core, health.check)->is_known) {
        const struct check *check = core_check(core, health.check);
        char share[TEXT_SIZE];
        text_format(text, LINE_SIZE, "check %s: %s", core_check_id(core, check),
                    partial_leads(core, check) ? partial_write_text(core, check, share)
                                               : core_check_more(core, check)->text);
    }
    return text;
}

static bool note_beginning(const struct core *core, const struct service *s, struct health health,
                           int32_t last_node, struct effects *effects)
{
    char text[LINE_SIZE];
    if (health.serving == SERVING_NO)
        journal_add(effects, SEVERITY_ERROR, EVENT_INCIDENT, service_name(s), "is critical: %s",
                    explain(core, s, health, text));
    else if (health.serving == SERVING_PARTLY)
        journal_add(effects, SEVERITY_WARNING, EVENT_INCIDENT, service_name(s),
                    "serves only partly: %s", explain(core, s, health, text));
    else if (is_moved_automatically(core, s, last_node))
        journal_add(effects, SEVERITY_WARNING, EVENT_INCIDENT, service_name(s), "%s",
                    ledger_goal(s).member == ledger_goal(s).origin && !s->is_spread
                        ? "is stopped and started again"
                        : "is moved automatically");
    else
        return false;
    return true;
}

bool incident_lines_note(const struct core *core, int32_t service,
                         const struct service_status *last, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    struct health health = health_of_service(core, service);
    if (s->is_stopped && last->has_incident)
        journal_add(effects, SEVERITY_INFO, EVENT_INCIDENT, service_name(s),
                    "is stopped on request");
    if (stop_request_excuses(core, s))
        return false;
    /* The present state counts too, or a second look at it would come to another result. */
    bool was_active = last->node != NONE || last->state <= STATE_WARNING ||
                      health_state(health, (enum state)s->verdict) <= STATE_WARNING;
    /* A start that fails after a stop on request is no first start. */
    bool is_overdue = core->rules >= RULES_PLANNER && last->is_planned &&
                      last->state == STATE_CRITICAL && health.serving == SERVING_NO;
    if (!last->has_incident && ((is_starting(core, s, was_active) && !is_overdue) ||
                                !note_beginning(core, s, health, last->node, effects)))
        return false;
    if (health.serving != SERVING_YES || is_moving(core, s) ||
        spreads_address(core, s, VIP_GRANTED))
        return true;
    journal_add(effects, SEVERITY_INFO, EVENT_INCIDENT, service_name(s), "works again%s%s",
                s->active == NONE ? "" : " on ",
                s->active == NONE ? "" : core_node_of(core, s->active)->name);
    return false;
}

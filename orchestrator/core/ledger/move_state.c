#include "orchestrator/core/ledger/move_state.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/sites.h"

#include <string.h>

bool move_has_vips(const struct core *core, int32_t service)
{
    for (int32_t i = core_service(core, service)->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        if (site_vip_is_unused(core, vip))
            continue;
        if (vip->phase != VIP_HELD && !(vip->phase == VIP_GRANTED && vip->denied_ms > 0))
            return false;
    }
    return true;
}

bool move_is_released(const struct core *core, int32_t service)
{
    for (int32_t i = core_service(core, service)->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->phase == VIP_RELEASING ||
            !vip_address_is_free(core, core_vip(core, i)))
            return false;
    return true;
}

bool move_takes_vips_first(const struct core *core, const struct service *s)
{
    return core->rules >= RULES_SAFE && s->takes_vips_first && service_has_start(s);
}

bool move_may_try_another(const struct core *core, const struct service *s)
{
    return budget_next_ms(&core_service_more(core, s)->moves, core->at_ms,
                          service_settings(s)->moves_window_ms,
                          service_settings(s)->moves_max) <= core->at_ms;
}

static const char *name_renewal(const struct core *core, const struct service *s)
{
    if (replication_is_read_only(core, (int32_t)(s - core_service(core, 0))) ||
        s->cause == RULE_PROBE_FIRST)
        return "promote it again";
    return s->cause == RULE_ORDERED                                         ? "stop it for a while"
           : s->cause == RULE_REDEFINED                                     ? "restart it"
           : s->cause == RULE_RESTART_FIRST && core->rules >= RULES_PLANNER ? "start it again"
           : s->cause == RULE_ROLE_LEASE                                    ? "activate it again"
                                         : "start it again, because no other member is fit";
}

void move_report_decision(const struct core *core, const struct service *s, const char *why,
                          struct effects *effects)
{
    const char *would = s->is_observed ? "would " : "";
    int32_t target = s->target;
    enum rule cause = (enum rule)s->cause;
    bool names_node = text_starts_with(why, "to ");
    if (target == s->from)
        journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, service_name(s),
                    "%s%s%s%s (rule %d, %s)", would, name_renewal(core, s),
                    names_node ? ", on " : ": ", names_node ? why + strlen("to ") : why, cause,
                    rule_name(cause));
    else if (target == NONE)
        journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, service_name(s),
                    "%sstop it on %s: %s (rule %d, %s)", would, core_node_of(core, s->from)->name,
                    why, cause, rule_name(cause));
    else
        journal_add(effects, cause == RULE_MOVE ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_DECISION,
                    service_name(s), "%smove %s%s %s (rule %d, %s)", would,
                    s->from == NONE ? "it" : "from ",
                    s->from == NONE ? "" : core_node_of(core, s->from)->name, why, cause,
                    rule_name(cause));
    journal_identify(effects, RULE_MOVE, s->from == NONE ? "" : core_node_of(core, s->from)->name,
                     target == NONE ? "" : core_node_of(core, target)->name);
    if (target != s->from && target != NONE && !s->is_observed)
        journal_mark(effects, DECIDED_MOVE);
}

void move_report_outcome(const struct service *s, const struct fact *f, struct effects *effects)
{
    journal_add(effects, f->outcome.result == RESULT_DONE ? SEVERITY_INFO : SEVERITY_ERROR,
                EVENT_OUTCOME, service_name(s), "%s on %s: %s%s%s",
                order_kind_name(f->outcome.kind), f->outcome.node, result_name(f->outcome.result),
                f->outcome.text[0] ? ": " : "", f->outcome.text);
}

static bool is_member_of(const struct service *s, int32_t member)
{
    return member == NONE ||
           (member >= s->member_first && member < s->member_first + s->member_count);
}

bool move_is_whole(const struct core *core, const struct service *s)
{
    const struct service_more *more = core_service_more(core, s);
    bool has_deadline = s->deadline_ms != NEVER_MS;
    if (!is_member_of(s, s->active) || !is_member_of(s, s->from) || !is_member_of(s, s->target) ||
        !is_member_of(s, more->better) || !is_member_of(s, more->after_member) ||
        (more->after_order != 0 && more->after_member == NONE) ||
        (s->is_stop_failed && s->from == NONE))
        return false;
    switch ((enum phase)s->phase) {
    case PHASE_STEADY:
    case PHASE_RELEASING:
        return !has_deadline;
    case PHASE_FENCING:
    case PHASE_ISOLATING:
        return !has_deadline && s->from != NONE;
    case PHASE_PREPARING:
    case PHASE_COMPARING:
    case PHASE_ARMING:
    case PHASE_ACQUIRING_FIRST:
        return has_deadline && s->target != NONE;
    case PHASE_CLEARING:
        return has_deadline || core->rules >= RULES_PLANNER;
    case PHASE_WAITING:
        return !has_deadline && s->target != NONE && core->rules >= RULES_PLANNER;
    case PHASE_STOPPING:
        return has_deadline && s->from != NONE;
    case PHASE_READING:
        return has_deadline && s->target != NONE && s->active == s->target &&
               core->rules >= RULES_PLANNER;
    case PHASE_STARTING:
    case PHASE_ACQUIRING:
    case PHASE_VERIFYING:
        return has_deadline && s->target != NONE && s->active == s->target;
    case PHASE_COUNT:
        break;
    }
    return false;
}

bool move_end_after_hook(struct core *core, struct service *s, const struct fact *f,
                         struct effects *effects)
{
    uint64_t after = core_service_more(core, s)->after_order;
    if (f->outcome.kind != ORDER_AFTER || after == 0 || after != f->outcome.order)
        return false;
    core_change_service(core, s)->after_order = 0;
    move_report_outcome(s, f, effects);
    return true;
}

bool move_awaits_outcome(const struct core *core, const struct service *s, const struct fact *f)
{
    enum order_kind kind = f->outcome.kind;
    bool is_open = ((kind == ORDER_STOP || kind == ORDER_DEMOTE) && s->phase == PHASE_STOPPING) ||
                   ((kind == ORDER_START || kind == ORDER_PROMOTE) && s->phase == PHASE_STARTING) ||
                   (kind == ORDER_BEFORE && s->phase == PHASE_PREPARING);
    int32_t asked = s->phase == PHASE_STOPPING ? s->from : s->target;
    return is_open && s->order == f->outcome.order &&
           strcmp(core_node_of(core, asked)->name, f->outcome.node) == 0;
}

int64_t move_stop_end_ms(const struct core *core, const struct service *s)
{
    int64_t sent_ms = core_service_more(core, s)->stop_sent_ms;
    return sent_ms == 0 ? 0 : sent_ms + service_settings(s)->stop_timeout_ms;
}

bool move_has_promoted(const struct core *core, int32_t service)
{
    const struct replication *r = replication_of(core, service);
    const struct service *s = core_service(core, service);
    return s->phase == PHASE_READING && r != NULL && r->is_answered &&
           replication_replica(core, r, s->target)->position.role == POSITION_PRIMARY;
}

bool move_needs_compare(const struct core *core, int32_t service)
{
    const struct replication *r = replication_of(core, service);
    return r != NULL && !r->is_confirmed && !r->is_chosen;
}

#include "orchestrator/core/ledger/move_place.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/lapses.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/state/stale.h"

void move_look_around(struct core *core, int32_t member)
{
    if (member != NONE)
        stale_shared(core, core_member(core, member)->node, core_member(core, member)->service);
}

void move_set_active(struct core *core, struct service *s, int32_t member)
{
    const int32_t members[] = {s->active, member};
    int64_t falls_ms[2] = {0};
    for (int i = 0; i < 2; i++) {
        move_look_around(core, members[i]);
        falls_ms[i] = members[i] == NONE ? 0 : mass_failure_fall_ms(core, members[i]);
    }
    s->active = member;
    for (int i = 0; i < 2; i++)
        if (members[i] != NONE) /* what is not active does not count as failed */
            mass_failure_changed(core, members[i], falls_ms[i]);
}

void move_set_phase(struct core *core, struct service *s, enum phase phase, int64_t limit_ms)
{
    if (phase == PHASE_STEADY)
        scores_accept_loss(core, s, NONE);
    s->phase = (uint8_t)phase;
    s->since_ms = core->at_ms;
    s->deadline_ms = limit_ms == NEVER_MS ? NEVER_MS : core->at_ms + limit_ms;
}

void move_cancel(struct core *core, struct service *s)
{
    if (s->target != NONE)
        core_change_member(core, core_member(core, s->target))->avoid_until_ms =
            core->at_ms + AVOID_MS;
    move_look_around(core, s->target);
    s->target = NONE;
    move_set_phase(core, s, PHASE_STEADY, NEVER_MS);
}

void move_forget_better(struct core *core, struct service *s)
{
    if (core_service_more(core, s)->better == NONE)
        return;
    core_change_service(core, s)->better = NONE;
    core_change_service(core, s)->better_since_ms = 0;
}

void move_observe(struct core *core, int32_t service)
{
    struct service *s = core_service(core, service);
    move_set_active(core, s, s->target);
    s->is_stop_failed = false;
    s->placing_ms = 0;
    move_forget_better(core, s);
}

void move_adopt(struct core *core, int32_t service, const struct decision *d,
                struct effects *effects)
{
    struct service *s = core_service(core, service);
    journal_add(effects, SEVERITY_INFO, EVENT_DECISION, service_name(s),
                "%sadopt it on %s: %s (rule %d, %s)", s->is_observed ? "would " : "",
                core_node_of(core, d->target)->name, d->text, d->rule, rule_name(d->rule));
    journal_identify(effects, d->rule, "", core_node_of(core, d->target)->name);
    s->target = d->target;
    s->cause = (uint8_t)d->rule;
    unconfirmed_stop_forget(core, d->target);
    move_observe(core, service);
    instances_note_placement(core, service, effects);
}

/* Where it let go of its addresses. It did not fail there: it was to be moved by plan, or away
 * again since an address was missing. Once: the cause is another one then. */
static bool works_there(const struct core *core, const struct service *s)
{
    const struct member *m = core_member(core, s->from);
    bool is_planned = ledger_goal(s).urgency != MOVE_FAILURE;
    return node_is_reached(core_node(core, m->node)) && (s->target == NONE || is_planned) &&
           s->cause != RULE_STOPPED && s->cause != RULE_DENIED && s->cause != RULE_ORDERED &&
           s->cause != RULE_RESTART_FIRST &&
           (s->run == RUN_ACTIVE || m->verdict == STATE_OK || m->verdict == STATE_WARNING);
}

/* One of its addresses that somebody else has put on this node; NONE. */
static int32_t foreign_on(const struct core *core, const struct service *s, int32_t node)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->is_foreign && core_vip(core, i)->holder == node)
            return i;
    return NONE;
}

bool foreign_address_return(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->from == NONE || s->from == s->target || !works_there(core, s))
        return false;
    int32_t node = core_member(core, s->from)->node, foreign = foreign_on(core, s, node);
    if (foreign == NONE)
        return false;
    journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                "goes back to %s, which has %s although Ephor did not add it there",
                core_node(core, node)->name, core_vip(core, foreign)->address);
    if (core->rules >= RULES_SAFE) {
        stale_shared(core, node, service);
        if (s->target != NONE) /* that has room again */
            stale_shared(core, core_member(core, s->target)->node, service);
    }
    s->target = s->from;
    s->cause = RULE_DENIED;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->is_foreign && core_vip(core, i)->holder == node)
            vip_grant(core, core_vip(core, i), node, effects);
        else if (core_vip(core, i)->holder != node)
            vip_release(core, core_vip(core, i), effects);
    return true;
}

bool move_compare_begin(struct core *core, int32_t service)
{
    struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    if (!move_needs_compare(core, service))
        return false;
    s->phase = PHASE_COMPARING;
    s->order = core->index;
    s->since_ms = core->at_ms;
    /* A command of the regular checks may have to end first. */
    s->deadline_ms = core->at_ms + r->catch_up_ms + 2 * (int64_t)r->position_timeout_ms;
    return true;
}

void move_limits_spend(struct core *core, int32_t service)
{
    struct service *s = core_service(core, service);
    enum rule cause = (enum rule)s->cause;
    bool is_failure = cause_has(cause, MOVE_BLAMES_NODE);
    bool is_gone = core->rules >= RULES_SAFE && cause == RULE_OUT_OF_REACH;
    if ((is_failure && !is_gone) || cause == RULE_FAILBACK ||
        (cause == RULE_PROVIDER && planned_move_find_routed(core, service) != NONE))
        budget_spend(&core_change_service(core, s)->moves, core->at_ms);
    if (is_gone && !s->is_observed)
        lapses_note_move(core, s->from);
    if (cause_has(cause, MOVE_IS_TRIAL))
        better_member_note_left(core, s->from);
    if (cause == RULE_ADDRESS_CHECK)
        address_check_note_move(core, service);
    if (is_failure && s->target != s->from && (!s->is_observed || core->rules < RULES_HEALTH))
        mass_failure_note_left(core, core_member(core, s->from)->node);
}

void move_finish(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (effects != NULL && s->from != NONE && s->from != s->active && !s->is_observed &&
        effects->moved_count < MOVED_MAX)
        effects->moved[effects->moved_count++] =
            (struct moved){s->from, s->active, (enum rule)s->cause};
    s->placing_ms = 0;
    move_forget_better(core, s);
    move_set_phase(core, s, PHASE_STEADY, NEVER_MS);
    journal_add(effects, SEVERITY_INFO, EVENT_SERVICE, service_name(s), "is active on %s",
                core_node_of(core, s->active)->name);
    if (service_settings(s)->after_timeout_ms == 0)
        return;
    struct service_more *more = core_change_service(core, s);
    if (more->after_order != 0)
        journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME, service_name(s),
                    "the hook after the previous move is still running; the next one runs at the "
                    "same time");
    more->after_order = core->index;
    more->after_member = s->active;
    more->after_ms = core->at_ms + service_settings(s)->after_timeout_ms + ORDER_SLACK_MS;
    if (s->awaits_after)
        move_set_phase(core, s, PHASE_VERIFYING, more->after_ms - core->at_ms);
}

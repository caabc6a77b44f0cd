#include "orchestrator/core/recovery/move_place.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/recovery/move.h"
#include "orchestrator/core/recovery/unconfirmed_stop.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/common_cause.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/instances.h"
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
        falls_ms[i] = members[i] == NONE ? 0 : common_cause_fall_ms(core, members[i]);
    }
    s->active = member;
    for (int i = 0; i < 2; i++)
        if (members[i] != NONE) /* what is not active does not count as failed */
            common_cause_changed(core, members[i], falls_ms[i]);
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

void move_cancel_group(struct core *core, int32_t follower, struct effects *effects)
{
    int32_t head = dependency_head(core, follower);
    struct service *h = core_service(core, head);
    journal_add(effects, SEVERITY_WARNING, EVENT_HOLD, service_name(h),
                "not moved (rule %d): %s belongs with it, and could not be stopped", RULE_TOGETHER,
                service_name(core_service(core, follower)));
    journal_identify(effects, RULE_TOGETHER, "", "");
    /* A failover may need this move of the budget, and the target, which is not to blame. */
    if (h->cause == RULE_FAILBACK || h->cause == RULE_BETTER_MEMBER)
        budget_refund(&core_change_service(core, h)->moves);
    move_look_around(core, h->target);
    h->target = NONE;
    move_cancel(core, h);
    for (int32_t i = NONE; (i = dependency_next_follower(core, head, i)) != NONE;)
        if (core_service(core, i)->phase == PHASE_CLEARING &&
            core_service(core, i)->cause == RULE_ORDERED)
            move_cancel(core, core_service(core, i));
    stale_services(core);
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

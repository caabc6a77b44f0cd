/* What boots, failed stops and new policies mean for the instances. */
#include "orchestrator/core/ledger/ledger.h"

#include "orchestrator/core/recovery/findings.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/verdict.h"

/* A definition that has never worked is being corrected, and so is that of a clone whose stop has
 * failed. Another stop would prove nothing about an instance that must not run twice. */
static bool keeps_definition(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct member_more *more = core_member_more(core, m);
    if (s->is_observed ||
        (s->is_clone && (more->failed_stops > 0 || more->instance.failed_halts > 0)))
        return false;
    if (s->is_clone && (m->step == STEP_RESTARTING || m->step == STEP_CONFIRMING))
        return true;
    if (s->is_clone)
        return m->has_worked && !more->instance.is_halted &&
               !node_is_off(core_node_of(core, member));
    if (s->run == RUN_ACTIVE && s->active != member &&
        (node_is_unreachable(core_node_of(core, member)) ||
         more->probe.suspicion != SUSPICION_NONE))
        return true; /* Its node may have started it out of sight. */
    return s->run == RUN_ACTIVE &&
           (s->active == member || more->unconfirmed_stop_ms != 0 ||
            probe_is_positive(core, member) || findings_are_pending(core, member)) &&
           ledger_instance(core, member).state != LEDGER_INACTIVE;
}

bool ledger_note_redefinition(struct core *core, int32_t service, uint64_t former_index)
{
    const struct service *s = core_service(core, service);
    bool has_any = false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct member *m = core_member(core, i);
        if (s->is_clone && m->has_more) { /* Its failures were those of another definition. */
            core_change_member(core, m)->tries = 0;
            core_change_member(core, m)->restarts = (struct budget){0};
        }
        if (!keeps_definition(core, i)) {
            ledger_forget_definition(core, i);
        } else if (!ledger_is_outdated(core, i)) {
            core_change_member(core, core_member(core, i))->instance.former_index = former_index;
            has_any = true;
        }
    }
    if (core_service_more(core, s)->tells_roles) /* Another agent may not. */
        core_change_service(core, core_service(core, service))->tells_roles = false;
    stale_service(core, service);
    return has_any;
}

void ledger_note_boot(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    if (core->rules < RULES_PLANNER)
        return;
    m->has_worked = false;
    core_node(core, m->node)->is_fallen_stale = core->is_many_stale = true;
    struct service *s = core_service(core, m->service);
    /* It may have booted, and started its instance, before the definition changed. */
    if (m->has_more && !ledger_is_busy(m))
        core_change_member(core, m)->instance = (struct member_instance){
            .former_index =
                s->run == RUN_ACTIVE ? ledger_instance_of(core, member)->former_index : 0,
            .failed_tries = ledger_instance_of(core, member)->failed_tries};
    if (s->has_users)
        core_change_member(core, m)->instance.booted_ms = core->at_ms;
    if (s->is_stop_failed && s->active == member) {
        s->is_stop_failed = false;
        core_change_member(core, m)->failed_stops = 0;
    }
    stale_service(core, m->service);
}

bool ledger_move_forbids_restart(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct service *s = core_service(core, service);
    return ledger_is_moving(s) &&
           (core->rules < RULES_PLANNER || !s->can_promote ||
            replication_of(core, service) != NULL || ledger_involves(s, member));
}

void ledger_doubt_instance(struct core *core, int32_t member, struct effects *effects)
{
    core_change_member(core, core_member(core, member))->instance.doubted_ms = core->at_ms;
    verdict_ask(core, core_member(core, member)->checks, effects);
}

void ledger_forget_definition(struct core *core, int32_t member)
{
    if (ledger_is_outdated(core, member))
        core_change_member(core, core_member(core, member))->instance.former_index = 0;
}

#include "orchestrator/core/settle.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/addresses/vip_visibility.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/life_cycle.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/recovery/steady.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/held_restarts.h"
#include "orchestrator/core/rules/lapses.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/service_state.h"
#include "orchestrator/core/verdicts/verdict.h"

enum { TRANSITIONS_MAX = 32 }; /* more in one step would be a loop */

static void end_late_hook(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    const struct service_more *more = core_service_more(core, s);
    if (more->after_order == 0 || core->at_ms < more->after_ms)
        return;
    core_change_service(core, s)->after_order = 0;
    journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME, service_name(s),
                "the hook after the move did not end in time");
}

static bool advance_service(struct core *core, int32_t service, struct effects *effects)
{
    end_late_hook(core, service, effects);
    return life_cycle_of(core)->advance_service(core, service, effects);
}

static bool advance_role(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    if (role_lease_of(core, s) == NULL || data_hold_applies(core, service))
        return false;
    bool is_automatic =
        decide_is_allowed(core, service, NULL, &(struct decision){.wake_ms = NEVER_MS});
    bool is_paused =
        core->is_paused || pause_of(core, service) != NULL ||
        (s->active != NONE && pause_on(core, core_member(core, s->active)->node, service) != NULL);
    return role_lease_advance(core, s,
                              is_paused      ? ROLE_PAUSED
                              : is_automatic ? ROLE_WANTED
                                             : ROLE_KEPT,
                              effects);
}

/* Every member of a service, and it itself, as far as it goes. True if one did: what was decided
 * about the others before may have to be decided anew. */
static bool settle_once(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    int limit = TRANSITIONS_MAX + (s->is_spread ? 4 * core_vip_count(core) : 0);
    bool moved = false;
    for (int n = 0; advance_role(core, service, effects); n++)
        PRE(n < TRANSITIONS_MAX);
    if (cutover_is_open(core, s))
        return cutover_advance(core, service, effects);
    if (data_hold_applies(core, service)) {
        struct decision d = {.target = NONE, .wake_ms = NEVER_MS};
        if (core->rules < RULES_PLANNER)
            past_decide(core, service, NULL, &d);
        else
            data_hold_decides(core, service, NULL, &d);
        steady_settle_held(core, service, &d, effects);
        if (core->rules >= RULES_PLANNER && d.wake_ms < s->wake_ms)
            core_service(core, service)->wake_ms = d.wake_ms;
        return false;
    }
    shared_cause_review(core, s);
    moved = probe_review(core, service, effects);
    moved |= planned_move_review(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        for (int n = 0; life_cycle_of(core)->advance_member(core, i, effects); n++) {
            PRE(n < TRANSITIONS_MAX);
            moved = true;
        }
    }
    for (int n = 0; advance_service(core, service, effects); n++) {
        PRE(n < limit);
        moved = true;
    }
    return moved;
}

/* The sources of a new service get some time to list its first member. */
static enum state watch_empty(const struct core *core, struct service *s)
{
    if (pool_of(core, s)->is_pool && service_settings(s)->allow_empty)
        return pool_judge(core, s);
    if (s->placing_ms == 0)
        s->placing_ms = core->at_ms;
    if (s->verdict != STATE_UNKNOWN || core->at_ms >= s->placing_ms + PLACING_MS)
        return STATE_CRITICAL;
    s->wake_ms = s->placing_ms + PLACING_MS;
    return STATE_UNKNOWN;
}

static void wake_by(struct service *s, int64_t at_ms)
{
    if (at_ms < s->wake_ms)
        s->wake_ms = at_ms;
}

/* The steps of one service mostly follow each other. */
static void list_settled(struct effects *effects, int32_t service)
{
    if (effects == NULL || effects->settled_count > SETTLED_MAX ||
        (effects->settled_count > 0 && effects->settled[effects->settled_count - 1] == service))
        return;
    if (effects->settled_count++ < SETTLED_MAX)
        effects->settled[effects->settled_count - 1] = service;
}

static void change_verdict(struct core *core, int32_t service, enum state state)
{
    struct service *s = core_service(core, service);
    if (s->verdict == STATE_CRITICAL)
        s->back_ms = core->at_ms;
    if (s->verdict == STATE_CRITICAL || state == STATE_CRITICAL) {
        stale_dependents(core, service);
        if (s->has_users && core->rules >= RULES_PLANNER)
            restart_note_outage(core, service, state == STATE_CRITICAL);
    }
    bool has_recovered = s->verdict == STATE_CRITICAL && state != STATE_UNKNOWN;
    onset_note_service(core, s, state);
    s->verdict = (uint8_t)state;
    core->is_fence_stale |= core->rules >= RULES_PLANNER && (s->active == NONE || s->has_users);
    core->is_to_diagnose = true;
    if (has_recovered)
        shared_cause_note_recovery(core, s->state_since_ms);
    s->state_since_ms = core->at_ms;
}

/* Returns whether anything moved. */
static bool settle_service(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    bool moved = false;
    int64_t lapses_ms = lapses_review(core, s, effects), pool_ms = pool_review(core, s);
    address_check_review(core, s);
    fit_note_peers(core, s);
    for (int n = 0; settle_once(core, service, effects); n++) {
        PRE(n < TRANSITIONS_MAX);
        moved = true;
    }
    parting_note_service(core, service);
    list_settled(effects, service);
    /* What the last decision waited for ended when the move began. */
    if (core->rules >= RULES_TRUTHFUL && ledger_progress(s) < GOAL_SERVING &&
        core->rules < RULES_PLANNER)
        s->wake_ms = NEVER_MS;
    if (effects != NULL) {
        verdict_ask_stale(core, s, effects);
        held_restarts_ask(core, service, effects);
    }
    wake_by(s, lapses_ms);
    if (!election_is_split(core, s))
        wake_by(s, election_find_rivals(core, s).due_ms);
    wake_by(s, role_lease_next_ms(core, s));
    wake_by(s, probe_next_ms(core, service));
    wake_by(s, shared_cause_next_ms(core, s));
    wake_by(s, vip_visibility_report(core, service, effects));
    wake_by(s, replication_watch(core, service));
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        int64_t expiry_ms = vip_expiry_ms(core, core_vip(core, i));
        int64_t missing_ms = vip_missing_ms(core, core_vip(core, i));
        expiry_ms = missing_ms > core->at_ms ? missing_ms : expiry_ms;
        if (expiry_ms > core->at_ms && expiry_ms < s->wake_ms)
            s->wake_ms = expiry_ms;
    }
    enum state state = core->has_sources && s->member_count == 0
                           ? watch_empty(core, s)
                           : service_state_judge(core, service);
    state = stop_request_review(core, service, state);
    if (state != s->verdict)
        change_verdict(core, service, state);
    if (service_state_stalled_ms(core, s) > core->at_ms)
        wake_by(s, service_state_stalled_ms(core, s));
    wake_by(s, pool_ms);
    wake_by(s, site_watch(core, s));
    return moved;
}

static void settle_stale(struct core *core, int32_t service, bool has_moved,
                         struct effects *effects)
{
    const struct service *s = core_service(core, service);
    uint64_t digest = stale_digest_tied(core, service);
    stale_settle(core, service);
    has_moved |= settle_service(core, service, effects);
    core->is_fence_stale |= has_moved;
    if (has_moved && s->is_tied)
        stale_tied(core);
    stale_settle(core, service);
    if (stale_digest_tied(core, service) != digest)
        stale_tied(core);
    stale_note(core, service);
    if (has_moved)
        command_limit_count(core);
}

void settle_if_stale(struct core *core, int32_t service, struct effects *effects)
{
    if (stale_has(core, service))
        settle_stale(core, service, false, effects);
}

/* A note moves nothing, but the order of services depends on what they wait for. */
bool settle_take_step(struct core *core, const struct plan_step *step, struct effects *effects)
{
    if (!ledger_accept(core, step, effects))
        return false;
    stale_service(core, step->service);
    core->is_fence_stale = true;
    settle_stale(core, step->service,
                 !step_is_note(step) || core_service(core, step->service)->is_tied, effects);
    return true;
}

/* All services that are to be looked at. True if others are to be looked at after that: those with
 * a tie to one that moved, or that share a node with it. */
static bool settle_services(struct core *core, struct effects *effects)
{
    for (int32_t i = stale_next(core, 0); i != NONE; i = stale_next(core, i + 1))
        settle_stale(core, i, false, effects);
    return stale_next(core, 0) != NONE;
}

static void settle_all(struct core *core, struct effects *effects)
{
    int rounds_max = 4 * (core_service_count(core) + TRANSITIONS_MAX);
    for (int n = 0; settle_services(core, effects) || fence_settle(core, effects); n++)
        PRE(n < rounds_max);
}

void recovery_settle(struct core *core, struct effects *effects)
{
    if (core->is_stale)
        stale_services(core);
    core->is_stale = false;
    stale_due(core);
    command_limit_count(core);
    settle_all(core, effects);
    while (command_limit_wake(core)) {
        uint32_t before = core->commands + core->handovers;
        settle_all(core, effects);
        if (core->commands + core->handovers <= before) /* the others wait until one ends */
            break;
    }
}

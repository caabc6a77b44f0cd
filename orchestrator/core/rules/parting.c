/* From the moment when one controller of a pair decides alone, until the other one is back. */
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/data.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/patience.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/state/stale.h"

/* ---------------------------------------------------------------- stakes */

static void raise_stake(struct parting *p, enum stake stake)
{
    if (p->partner != 0 && stake > p->stake)
        p->stake = (uint8_t)stake;
}

static bool awaits_rejoin(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (replication_replica(core, r, i)->rejoin_ms != 0 ||
            ledger_running(core_member(core, i)) == COMMAND_REJOIN)
            return true;
    return false;
}

void parting_note_service(struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct replication *r = replication_of(core, service);
    if (r != NULL && r->had_rival)
        r->had_rival = awaits_rejoin(core, r);
    if (core->parting.partner == 0 || s->active == NONE ||
        !service_data(core, service).is_guarded ||
        (data_hold_applies(core, service) && !data_hold_may_restore(core, service) &&
         core->parting.proof_ms == 0))
        return;
    bool is_arriving = ledger_progress(s) == GOAL_STARTING || ledger_awaited(s) == COMMAND_GRANT;
    raise_stake(&core->parting,
                is_arriving && s->from != s->target ? STAKE_PROMOTED : STAKE_SERVED);
    core->parting.is_serving = true;
}

void parting_note_fence(struct core *core, bool is_confirmed)
{
    raise_stake(&core->parting, STAKE_FENCED);
    core->parting.is_presumed &= !is_confirmed;
}

/* A primary that has only served until it was switched off is that of any failover. */
bool parting_conflicts(const struct parting *own, enum stake dropped, bool was_serving)
{
    if (dropped == STAKE_NONE || dropped == STAKE_PROMOTED)
        return dropped == STAKE_PROMOTED;
    return own->stake == STAKE_PROMOTED && (was_serving || own->is_accepted);
}

/* ---------------------------------------------------------------- the hold */

bool parting_concerns_data(const struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (service_data(core, i).is_guarded)
            return true;
    return false;
}

bool parting_has_time_for_proof(const struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (service_data(core, i).is_guarded && patience_of(core, i) < 2 * PROOF_MS)
            return false;
    return parting_concerns_data(core);
}

/* A controller that reaches no node has lost its own one as well. */
static bool is_blind(const struct core *core)
{
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (node_is_reached(core_node(core, i)))
            return false;
    return core->rules >= RULES_PLANNER;
}

static void begin_hold(struct core *core, enum data_hold hold, bool is_new_run)
{
    struct parting *p = &core->parting;
    bool doubts_all = hold == DATA_HOLD_RESTARTED && is_blind(core);
    for (int32_t i = 0; i < core_node_count(core); i++) {
        struct node *node = core_node(core, i);
        if (p->hold == DATA_HOLD_NONE)
            node->boot_proof = node_is_reached(node) || doubts_all ? BOOT_SAME : BOOT_LOST;
        if (node->boot_proof == BOOT_SAME && (is_new_run || node->boot == 0))
            node->boot_proof = BOOT_UNSEEN;
    }
    p->hold = hold > p->hold ? (uint8_t)hold : p->hold;
}

static void end_hold(struct core *core, const char *why, struct effects *effects)
{
    if (core->parting.hold == DATA_HOLD_NONE)
        return;
    core->parting.hold = DATA_HOLD_NONE;
    core->parting.proof_ms = 0;
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->boot_proof = BOOT_LOST;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        if (!service_data(core, i).is_guarded || data_hold_applies(core, i))
            continue;
        data_hold_postpone(core, s, true);
        journal_add(effects, SEVERITY_INFO, EVENT_SERVICE, service_name(s), "is no longer held: %s",
                    why);
    }
    stale_services(core);
}

/* Could the partner have switched off a node on which a service with data is active? */
static bool may_have_been_fenced(const struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++) {
        int32_t active = core_service(core, i)->active;
        if (active == NONE || !service_data(core, i).is_guarded)
            continue;
        const struct node *node = core_node_of(core, active);
        bool is_doubted = core->parting.hold == DATA_HOLD_NONE
                              ? node_is_reached(node) || is_blind(core)
                              : node->boot_proof == BOOT_UNSEEN || node->boot_proof == BOOT_CHANGED;
        if (node->fence_timeout_ms > 0 && is_doubted)
            return true;
    }
    return false;
}

void parting_note_boot(struct core *core, int32_t i, uint64_t boot, struct effects *effects)
{
    struct node *node = core_node(core, i);
    if (node->boot_proof != BOOT_UNSEEN && node->boot_proof != BOOT_SAME)
        return;
    node->boot_proof = boot == node->boot ? BOOT_SAME : BOOT_CHANGED;
    stale_node(core, i);
    if (core->parting.hold == DATA_HOLD_RESTARTED && !may_have_been_fenced(core))
        end_hold(core, "its node was not switched off", effects);
}

/* ---------------------------------------------------------------- facts */

static bool is_seat(uint32_t seat)
{
    return seat >= 1 && seat <= CONTROLLERS_MAX;
}

/* Behind a split link the partner may finish such a move too, and choose another member. */
static bool is_between_primaries(const struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        if (service_data(core, i).is_guarded &&
            (ledger_progress(s) == GOAL_BETWEEN || ledger_awaited(s) == COMMAND_ISOLATE))
            return true;
    }
    return false;
}

/* A learner that stands in has the stakes of its partner in its log, which are not its own. A
 * repeated parting follows a break, in which the partner may have stood in. */
static void part(struct core *core, const struct history_change *change)
{
    struct parting *p = &core->parting;
    if (!is_seat(change->controller) || change->partner > CONTROLLERS_MAX)
        return;
    const struct controller_state *own = &core->controllers[change->controller - 1];
    bool is_new = p->generation != change->generation, is_new_run = own->run != change->run;
    if (p->partner != change->partner)
        *p = (struct parting){
            .index = change->index, .partner = (uint8_t)change->partner, .hold = p->hold};
    p->generation = change->generation;
    p->term_index = core->index;
    p->is_presumed |= is_new && change->is_presumed;
    p->is_serving &= !is_new_run || own->is_stopping;
    for (uint32_t i = 0; i < core->shape.replications; i++) {
        struct replication *r = replication_at(core, i);
        r->is_read = r->is_chosen = false;
        r->is_unwatched |= !is_new || is_new_run || change->is_stale;
    }
    if (change->has_rival)
        begin_hold(core, DATA_HOLD_RIVAL, is_new_run);
    else if (is_new && (change->is_stale || (change->is_presumed && is_between_primaries(core))))
        begin_hold(core, DATA_HOLD_STALE, is_new_run);
    else if (p->hold != DATA_HOLD_NONE ||
             (p->is_presumed && is_new_run && !own->is_stopping && may_have_been_fenced(core)))
        begin_hold(core, DATA_HOLD_RESTARTED, is_new_run);
    if (is_new)
        p->proof_ms = 0;
    if (is_new && p->hold == DATA_HOLD_NONE && change->is_presumed && change->uses_beacons &&
        parting_has_time_for_proof(core)) {
        begin_hold(core, DATA_HOLD_STALE, is_new_run);
        p->proof_ms = core->at_ms + 2 * (int64_t)PROOF_MS;
    }
}

static void prove(struct core *core, const struct history_change *change, struct effects *effects)
{
    const struct parting *p = &core->parting;
    if (p->proof_ms != 0 && p->generation == change->generation && p->hold == DATA_HOLD_STALE)
        end_hold(core, "the other controller has stayed silent", effects);
}

static void reunite(struct core *core, const struct history_change *change, struct effects *effects)
{
    if (core->parting.partner == 0 || core->parting.generation != change->generation)
        return;
    core->parting.partner = 0;
    end_hold(core, "the other controller is back", effects);
}

static bool is_leaving_primary(const struct core *core, const struct replication *r)
{
    const struct service *s = core_service(core, r->service);
    return ledger_is_moving(s) && s->from != NONE && s->from != s->target && !r->is_confirmed;
}

/* Even without a conflict, an asynchronous primary that had clients until it was switched off may
 * be further ahead than max_lag allows. One that has gone on serving has not failed, so a move away
 * from it must lose nothing. */
static void compare_dropped(struct core *core, const struct history_change *change)
{
    for (uint32_t i = 0; i < core->shape.replications && change->stake != STAKE_NONE; i++) {
        struct replication *r = replication_at(core, i);
        r->had_rival |= r->synchronous == 0 && core->parting.stake == STAKE_PROMOTED;
        r->is_planned |= r->synchronous == 0 && change->was_serving && is_leaving_primary(core, r);
    }
    if (!parting_conflicts(&core->parting, (enum stake)change->stake, change->was_serving))
        return;
    core->parting.term_index = core->index;
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (service_data(core, i).is_guarded && core_service(core, i)->member_count > 1)
            core_change_service(core, core_service(core, i))->is_contested = true;
}

/* Returns a node on which a service with data may still run, and that no device can switch off. */
static const struct node *find_unfenced(const struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++) {
        int32_t active = core_service(core, i)->active;
        if (active == NONE || !service_data(core, i).is_guarded)
            continue;
        const struct node *node = core_node_of(core, active);
        if (node_is_unreachable(node) && node->fence_timeout_ms == 0 && !node_is_off(node))
            return node;
    }
    return NULL;
}

static void accept_loss(struct core *core, const char *author, struct effects *effects)
{
    struct parting *p = &core->parting;
    if (p->hold == DATA_HOLD_NONE) {
        for (int32_t i = 0; i < core_service_count(core); i++)
            if (data_hold_refuses(core, i, effects))
                return;
        journal_reply(effects, true, "no service with data is held");
        return;
    }
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, author,
                "accepted the loss of what the other controller may have decided");
    for (uint32_t i = 0; i < core->shape.replications; i++)
        replication_at(core, i)->is_unwatched = false;
    p->is_accepted |= parting_concerns_data(core);
    p->is_presumed = false;
    end_hold(core, "an operator has accepted the loss", effects);
    const struct node *node = find_unfenced(core);
    if (node != NULL)
        journal_reply(effects, true,
                      "the loss is accepted, but a service may still run on %s: if that is off, "
                      "also run 'ephorctl fence %s --done'",
                      node->name, node->name);
    else
        journal_reply(effects, true, "services with data go on from what this controller knows");
}

void parting_apply(struct core *core, const struct history_change *change, struct effects *effects)
{
    stale_services(core);
    switch (change->kind) {
    case HISTORY_PARTING:
        if (change->is_proven)
            prove(core, change, effects);
        else
            part(core, change);
        break;
    case HISTORY_REUNION:
        reunite(core, change, effects);
        break;
    case HISTORY_DROPPED:
        compare_dropped(core, change);
        break;
    case HISTORY_ACCEPTED:
        accept_loss(core, change->name, effects);
        break;
    }
}

/* Everything that is under way, brought to where the state allows, again and again until nothing
 * moves any more: restarts (restart.c), moves (move.c), addresses that are spread (spread.c), nodes
 * that are switched off (fence.c), and the addresses of a steady service. At most one recovery of
 * an object is open; each step has a deadline and a defined outcome. */
#include "orchestrator/core/past/group_stop.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/target_node.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/addresses/publication.h"
#include "orchestrator/core/addresses/vip_visibility.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/past/instances.h"
#include "orchestrator/core/past/move.h"
#include "orchestrator/core/past/move_place.h"
#include "orchestrator/core/past/restart.h"
#include "orchestrator/core/past/spread.h"
#include "orchestrator/core/past/unconfirmed_stop.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/move_compare.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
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

#include <string.h>

enum { TRANSITIONS_MAX = 12 }; /* more in one step would be a loop */

/* ---------------------------------------------------------------- a steady service */

/* Its addresses belong on its active node. Grants: whether one was granted. Returns when to look
 * again. What is held is kept, under a lease that its holder can give, also while nothing happens
 * by itself. */
static int64_t align_vips(struct core *core, int32_t service, bool *grants, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    int32_t node = core_member(core, s->active)->node;
    int64_t wake_ms = NEVER_MS;
    struct decision automatic = {.wake_ms = NEVER_MS};
    bool is_automatic = !s->is_observed && decide_is_automatic(core, service, NULL, &automatic);
    bool restores = is_automatic || data_hold_may_restore(core, service);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        if (vip_wants_regrant(core, vip) && (s->is_observed || vip->holder == node)) {
            vip_grant(core, vip, vip->holder, effects);
            *grants = true;
        } else if (vip->holder == node && !s->is_observed && vip_may_put_back(vip, restores)) {
            int64_t due_ms = vip_put_back_due_ms(core, vip); /* rule 15 */
            if (due_ms <= core->at_ms) {
                vip_put_back(core, vip, effects);
                *grants = true;
            } else if (due_ms < wake_ms) {
                wake_ms = due_ms;
            }
        } else if (!is_automatic) {
            continue;
        } else if (vip->phase != VIP_FREE &&
                   (vip->holder != node || !site_allows_vip(core, vip, node))) {
            vip_release(core, vip, effects);
        } else if (vip->phase == VIP_FREE) {
            if (vip_address_is_free(core, vip) && site_allows_vip(core, vip, node)) {
                vip_grant(core, vip, node, effects);
                *grants = true;
            }
        }
    }
    return is_automatic || wake_ms < automatic.wake_ms ? wake_ms : automatic.wake_ms;
}

/* Is another fit member better than the active one, and since when? For rules 13 and 14. Returns
 * when time alone may change that: a member that could not take over becomes a candidate again. */
static int64_t watch_better(struct core *core, int32_t service)
{
    struct service *s = core_service(core, service);
    uint8_t site = service_settings(s)->site_moves_max == 0 ? site_of_service(core, s) : NO_SITE;
    /* Rule 26 would undo the failback of a follower whose head has a reason to stay. */
    bool follows = core->rules >= RULES_HEALTH && s->failback_auto &&
                   dependency_head(core, service) != service;
    int32_t best =
        s->active == NONE || follows ? NONE : fit_best_near(core, service, s->active, site);
    if (best != NONE &&
        (!fit_is_ready(core, best) || better_member_penalty(core, best) > 0 ||
         core_member(core, best)->priority <= core_member(core, s->active)->priority))
        best = NONE;
    if (best != core_service_more(core, s)->better) {
        core_change_service(core, s)->better = best;
        core_change_service(core, s)->better_since_ms = best == NONE ? 0 : core->at_ms;
    }
    return fit_again_ms(core, service);
}

/* Tell once why nothing is done about a service that needs help. */
static void report_hold(const struct service *s, const struct decision *d, struct effects *effects)
{
    if (d->rule == s->rule || d->rule == RULE_HEALTHY || d->rule == RULE_RECOVERY_OPEN ||
        d->rule == RULE_WAITING || d->rule == RULE_BUSY || d->acts)
        return;
    bool is_planned = d->rule == RULE_FAILBACK_MANUAL || d->rule == RULE_ORDERED ||
                      d->rule == RULE_SPREAD || d->rule == RULE_REBALANCE ||
                      d->rule == RULE_SITE_RETURN || d->rule == RULE_STALE;
    journal_add(effects, is_planned ? SEVERITY_INFO : SEVERITY_WARNING, EVENT_HOLD, service_name(s),
                "nothing is done (rule %d, %s): %s", d->rule, rule_name(d->rule), d->text);
    journal_identify(effects, d->rule, "", "");
}

static bool advance_steady(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    struct decision d;
    if (s->active == NONE && s->placing_ms == 0)
        s->placing_ms = core->at_ms;
    site_note_steady(core, s, effects);
    int64_t better_ms = watch_better(core, service);
    decide_service(core, service, NULL, &d);
    report_hold(s, &d, effects);
    s->rule = (uint8_t)d.rule;
    s->wake_ms = d.wake_ms < better_ms ? d.wake_ms : better_ms;
    answered_ask(core, &d);
    if (d.acts && d.rule == RULE_IN_PLACE) {
        move_adopt(core, service, &d, effects);
        return true;
    }
    if (d.acts) {
        move_compare_prepare(core, service, NULL);
        move_begin(core, service, d.target, d.rule, d.text, effects);
        return true;
    }
    if (s->is_stop_failed && d.rule != RULE_STOP_FAILED) {
        s->is_stop_failed = false;
        if (s->is_tied)
            stale_tied(core);
    }
    if (s->active == NONE)
        return false;
    if ((d.rule == RULE_HEALTHY || d.rule == RULE_FAILBACK_MANUAL) &&
        !planned_move_was_blocked_by(core, service))
        unconfirmed_stop_forget_failures(core, core_member(core, s->active));
    bool grants = false;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        int64_t relax_ms = vip_relax(core, core_vip(core, i));
        s->wake_ms = relax_ms < s->wake_ms ? relax_ms : s->wake_ms;
    }
    int64_t wake_ms = align_vips(core, service, &grants, effects);
    if (wake_ms < s->wake_ms)
        s->wake_ms = wake_ms;
    return grants; /* another lease is waited for for longer or shorter */
}

/* Rules 46 and 47: what is open stands still, and at most an address returns to its place. */
static void settle_held(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    struct decision d;
    bool grants;
    decide_service(core, service, NULL, &d);
    report_hold(s, &d, effects);
    s->rule = (uint8_t)d.rule;
    data_hold_postpone(core, s, false);
    s->wake_ms = data_hold_may_restore(core, service) ? align_vips(core, service, &grants, effects)
                                                      : NEVER_MS;
}

/* ---------------------------------------------------------------- all of it */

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

/* One transition. True if there was one. */
static bool advance_service(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    end_late_hook(core, service, effects);
    if (s->is_spread && s->phase == PHASE_STEADY)
        return spread_advance(core, service, effects);
    if (s->phase == PHASE_STEADY)
        return advance_steady(core, service, effects);
    if (move_advance(core, service, effects))
        return true;
    if (s->phase == PHASE_VERIFYING) {
        bool grants;
        int64_t wake_ms = align_vips(core, service, &grants, effects);
        s->wake_ms = core->rules < RULES_SAFE ? s->wake_ms : wake_ms;
    }
    return false;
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
        settle_held(core, service, effects);
        return false;
    }
    shared_cause_review(core, s);
    moved = probe_review(core, service, effects);
    moved |= planned_move_review(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        for (int n = 0; restart_advance(core, i, effects); n++) {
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
    if (effects != NULL && effects->settled_count++ < SETTLED_MAX)
        effects->settled[effects->settled_count - 1] = service;
    /* What the last decision waited for ended when the move began. */
    if (core->rules >= RULES_TRUTHFUL && s->phase != PHASE_STEADY && s->phase != PHASE_VERIFYING)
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
        if (expiry_ms > core->at_ms && expiry_ms < s->wake_ms)
            s->wake_ms = expiry_ms;
    }
    enum state state = core->has_sources && s->member_count == 0
                           ? watch_empty(core, s)
                           : service_state_judge(core, service);
    if (state != s->verdict) {
        if (s->verdict == STATE_CRITICAL)
            s->back_ms = core->at_ms;
        if (s->verdict == STATE_CRITICAL || state == STATE_CRITICAL)
            stale_dependents(core, service);
        bool has_recovered = s->verdict == STATE_CRITICAL && state != STATE_UNKNOWN;
        onset_note_service(core, s, state);
        s->verdict = (uint8_t)state;
        if (has_recovered)
            shared_cause_note_recovery(core, s->state_since_ms);
        s->state_since_ms = core->at_ms;
    }
    wake_by(s, pool_ms);
    wake_by(s, site_watch(core, s));
    return moved;
}

/* All services that are to be looked at. True if others are to be looked at after that: those with
 * a tie to one that moved, or that share a node with it. */
static bool settle_services(struct core *core, struct effects *effects)
{
    for (int32_t i = stale_next(core, 0); i != NONE; i = stale_next(core, i + 1)) {
        stale_settle(core, i);
        bool moved = settle_service(core, i, effects);
        core->is_fence_stale |= moved;
        if (moved && core_service(core, i)->is_tied)
            stale_tied(core);
        stale_settle(core, i);
        stale_note(core, i);
        if (moved)
            command_limit_count(core);
    }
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

/* ---------------------------------------------------------------- outcomes */

/* FAILED is the word of a provider, which comes after that of the node. What was only put back
 * where it was stays: its provider is asked on, and would be asked for any other node as well. */
static bool stays_put(const struct vip *vip, const struct fact *f)
{
    return f->outcome.result == RESULT_FAILED && vip->put_backs.count > 0;
}

/* The node cannot have it, or its provider declines this node. What is spread goes elsewhere at
 * once. */
static bool is_denied(const struct service *s, const struct fact *f)
{
    return s != NULL && !s->is_spread &&
           (f->outcome.result == RESULT_REFUSED || f->outcome.result == RESULT_DECLINED);
}

/* Is there no better place? To begin and end a service here and there, for an address that nobody
 * can have, helps nobody. */
static bool goes_on_without(const struct core *core, int32_t service)
{
    int32_t best = fit_best(core, service, core_service(core, service)->target);
    return best == NONE || !fit_is_ready(core, best);
}

static bool is_awaited(const struct core *core, const struct vip *vip)
{
    return vip->role_grace_ms == 0 && move_takes_vips(core_service(core, vip->service));
}

/* The grant stands: it is asked on, and takes the address as soon as it can. */
static void hold_denied(struct core *core, struct vip *vip, const struct fact *f,
                        struct effects *effects)
{
    bool is_moved = is_awaited(core, vip);
    if (vip_denied(core, vip, f->outcome.result == RESULT_DECLINED))
        journal_add(effects, SEVERITY_ERROR, EVENT_OUTCOME, vip->name,
                    "%s was not acquired by %s: %s", vip->address,
                    core_node(core, vip->holder)->name, f->outcome.text);
    if (is_moved && !vip->is_foreign && !goes_on_without(core, vip->service))
        move_give_up(core, vip->service, f->outcome.text, effects);
}

/* A controller that has just started may not have logged in yet, while the holder serves. */
static bool awaits_login(const struct core *core, const struct vip *vip, const struct fact *f)
{
    return core->rules >= RULES_ALONE && f->outcome.result == RESULT_UNREACHABLE &&
           core_node(core, vip->holder)->reach != REACH_DOWN;
}

static void hold_failed(struct core *core, struct vip *vip, const struct fact *f,
                        struct effects *effects)
{
    struct service *s = vip->service == NONE ? NULL : core_service(core, vip->service);
    if (is_denied(s, f)) {
        hold_denied(core, vip, f, effects);
        return;
    }
    bool has_run_out = f->outcome.result == RESULT_ENDED;
    bool is_lost = has_run_out || f->outcome.result == RESULT_LOST;
    bool is_moved = s != NULL && is_awaited(core, vip);
    bool stays = !is_moved && stays_put(vip, f);
    vip->has_run_out = has_run_out;
    journal_add(effects, is_lost ? SEVERITY_WARNING : SEVERITY_ERROR, EVENT_OUTCOME, vip->name,
                "%s %s %s%s%s", vip->address,
                has_run_out ? "was not renewed in time on"
                : is_lost   ? "is missing on"
                : stays     ? "stays on"
                            : "was not acquired by",
                core_node(core, vip->holder)->name, f->outcome.text[0] ? ": " : "",
                f->outcome.text);
    if (is_moved)
        move_give_up(core, vip->service, f->outcome.text, effects);
    else if (stays)
        vip_held(core, vip, effects);
    else if (s != NULL && s->is_spread && !is_lost && !awaits_login(core, vip, f))
        spread_refused(core, vip, effects);
    else if (f->outcome.result != RESULT_UNREACHABLE)
        vip_set(core, vip, VIP_LOST); /* rule 15 puts it back */
}

static void release_outcome(struct core *core, struct vip *vip, const struct fact *f,
                            struct effects *effects)
{
    enum order_result result = f->outcome.result;
    bool is_over = result == RESULT_ENDED && !vip_is_strict(core, vip);
    if ((result == RESULT_DONE || is_over) &&
        (vip->role_grace_ms != 0 || lease_is_role(vip->address)))
        role_lease_note_release(core, vip, is_over);
    if (result == RESULT_DONE || is_over)
        vip_freed(core, vip, is_over ? "had it until its lease expired" : "released it", effects);
    else if (result == RESULT_REFUSED)
        vip_not_freed(core, vip, f->outcome.text, effects);
    if (vip->phase == VIP_FREE && f->outcome.text[0] != '\0') /* its provider did not let go */
        journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME, vip->name, "%s", f->outcome.text);
}

/* Retired addresses come last, and may have the name of one in the policy. If a policy has changed
 * only the address, the release of the old one and the hold of the new one also share their number.
 */
static int32_t find_ordered_vip(const struct core *core, const struct fact *f)
{
    bool may_be_retired = core->rules < RULES_HEALTH || f->outcome.kind == ORDER_RELEASE;
    for (int32_t i = core_vip_count(core) - 1; i >= 0 && core_vip(core, i)->is_retired; i--)
        if (may_be_retired && core_vip(core, i)->order == f->outcome.order &&
            strcmp(core_vip(core, i)->name, f->outcome.object) == 0)
            return i;
    int32_t i = core_find_vip(core, f->outcome.object);
    return i != NONE && core_vip(core, i)->order == f->outcome.order ? i : NONE;
}

static bool vip_outcome(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t i = find_ordered_vip(core, f);
    if (i == NONE || core_vip(core, i)->holder == NONE ||
        strcmp(core_node(core, core_vip(core, i)->holder)->name, f->outcome.node) != 0)
        return false;
    struct vip *vip = core_vip(core, i);
    enum order_result result = f->outcome.result;
    if (vip->is_retired) /* whoever waits for its address */
        stale_services(core);
    stale_service(core, vip->service);
    if (f->outcome.kind == ORDER_RELEASE && vip->phase == VIP_RELEASING) {
        release_outcome(core, vip, f, effects);
        return true;
    }
    if (f->outcome.kind != ORDER_HOLD)
        return false;
    if (publication_apply(core, vip, f, effects))
        return true;
    if (vip->phase == VIP_GRANTED && result == RESULT_DONE)
        vip_held(core, vip, effects);
    else if (vip->phase == VIP_HELD && result == RESULT_DONE && f->outcome.text[0] != '\0')
        journal_add(effects, SEVERITY_ERROR, EVENT_VIP, vip->name, "%s is held by %s, and %s",
                    vip->address, f->outcome.node, f->outcome.text);
    else if (vip->phase == VIP_GRANTED ||
             (vip->phase == VIP_HELD && (result == RESULT_LOST || result == RESULT_ENDED)))
        hold_failed(core, vip, f, effects);
    else
        return false;
    return true;
}

static bool command_outcome(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t service = core_find_service(core, f->outcome.object);
    if (service == NONE)
        return false;
    stale_service(core, service);
    if (f->outcome.kind == ORDER_ARM)
        return role_lease_note_arming(core, core_service(core, service), f, effects);
    return restart_outcome(core, service, f, effects) || move_outcome(core, service, f, effects);
}

static void apply_outcome(struct core *core, const struct fact *f, struct effects *effects)
{
    bool is_vip = f->outcome.kind == ORDER_HOLD || f->outcome.kind == ORDER_RELEASE;
    bool is_known = f->outcome.kind == ORDER_ASK     ? answered_outcome(core, f)
                    : f->outcome.kind == ORDER_FENCE ? fence_outcome(core, f, effects)
                    : is_vip                         ? vip_outcome(core, f, effects)
                                                     : command_outcome(core, f, effects);
    if (!is_known)
        journal_add(effects, SEVERITY_INFO, EVENT_REFUSED, f->outcome.object,
                    "ignored a late result of the %s command %llu on %s: %s%s%s",
                    order_kind_name(f->outcome.kind), (unsigned long long)f->outcome.order,
                    f->outcome.node, result_name(f->outcome.result),
                    f->outcome.text[0] != '\0' ? ": " : "", f->outcome.text);
}

void recovery_outcome(struct core *core, const struct fact *f, struct effects *effects)
{
    struct fact one = *f;
    if (f->outcome.kind == ORDER_PROBE) {
        probe_outcome(core, f, effects);
        return;
    }
    apply_outcome(core, f, effects);
    for (uint32_t i = 0; i < f->outcome.more_count && core->rules >= RULES_MANY_ADDRESSES; i++) {
        one.outcome.order = f->outcome.more_orders[i];
        one.outcome.object = f->outcome.more_objects[i];
        apply_outcome(core, &one, effects);
    }
}

/* Grants. How long another node has to wait for an address (wait_ms) is the worst of all leases
 * that its holder was promised since it last confirmed one: what was sent may not have arrived. */
#include "orchestrator/core/addresses/vips.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/lease_times.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/plain_lease.h"
#include "orchestrator/core/addresses/publication.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/patience.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/profile.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

bool vip_would_guard(const struct core *core, const struct vip *vip, int32_t node)
{
    const struct node *n = core_node(core, node);
    return vip->guarded_lease_ms > 0 && n->guard == GUARD_NFT && !n->is_unguarded && !vip->is_kept;
}

/* Rules 15 and 44 have the same purpose, so they do not add up. */
static uint8_t count_stretches(const struct core *core, const struct vip *vip)
{
    if (vip->service == NONE)
        return vip->stretches;
    const struct service *head = core_service(core, dependency_head(core, vip->service));
    uint8_t stretches = core_service_more(core, head)->stretches;
    return stretches > vip->stretches ? stretches : vip->stretches;
}

/* The lifetime of an address counts in whole seconds. */
static uint32_t patient_lease_ms(const struct core *core, const struct vip *vip, bool guards)
{
    uint32_t patience_ms = patience_of(core, vip->service);
    return guards ? patience_ms : (patience_ms + 999) / 1000 * 1000;
}

static uint32_t usual_lease_ms(const struct core *core, const struct vip *vip, bool guards)
{
    uint32_t lease_ms = plain_lease_ms(core, vip, guards);
    for (uint8_t i = 0; i < count_stretches(core, vip) && lease_ms <= LEASE_MAX_MS / 2; i++)
        lease_ms *= 2;
    uint32_t patient_ms = patient_lease_ms(core, vip, guards);
    return patient_ms > lease_ms ? patient_ms : lease_ms;
}

/* The next leader would wait out a long lease. A holder that shuts down has no use for one, and a
 * holder that has not answered this leader yet may have failed together with the previous one. */
static bool may_get_stop_lease(const struct core *core, const struct vip *vip)
{
    const struct node *node = core_node(core, vip->holder);
    return !shutdown_has_begun(node) &&
           (core->rules < RULES_ALONE || node->answered_ms >= core->leads_ms ||
            vip->granted_lease_ms >= controllers_stop_lease_ms(core));
}

static uint32_t lease_for(const struct core *core, const struct vip *vip, bool guards)
{
    if (vip->is_kept)
        return 0;
    uint32_t lease_ms = usual_lease_ms(core, vip, guards);
    uint32_t stop_ms = may_get_stop_lease(core, vip) ? controllers_stop_lease_ms(core) : 0;
    return stop_ms > lease_ms ? stop_ms : lease_ms;
}

bool vip_awaits_stop_lease(const struct core *core, const struct vip *vip, uint32_t lease_ms)
{
    if ((vip->phase != VIP_HELD && vip->phase != VIP_GRANTED) || vip->granted_lease_ms == 0 ||
        vip->denied_ms != 0 || !node_is_reached(core_node(core, vip->holder)))
        return false;
    return vip->phase != VIP_HELD ||
           (vip->granted_lease_ms < lease_ms && !shutdown_has_begun(core_node(core, vip->holder)));
}

bool vip_may_have_stop_lease(const struct core *core, const struct vip *vip)
{
    return vip->wait_ms > lease_wait_ms(usual_lease_ms(core, vip, false), false);
}

/* How many of its leases ran out lately: its holder is slow, or whoever leads is. */
static uint32_t ran_out(const struct core *core, const struct vip *vip)
{
    return budget_used(&vip->put_backs, core->at_ms, STRETCH_MS);
}

int64_t vip_relax(const struct core *core, struct vip *vip)
{
    if (vip->stretches == 0)
        return NEVER_MS;
    uint32_t count = ran_out(core, vip);
    if (count < vip->stretches)
        vip->stretches = (uint8_t)count;
    return count == 0 ? NEVER_MS : vip->put_backs.at_ms[count - 1] + STRETCH_MS;
}

static uint32_t wait_for(const struct vip *vip)
{
    return vip->granted_lease_ms == 0
               ? WAIT_NEVER_MS
               : (uint32_t)lease_wait_ms(vip->granted_lease_ms, vip->is_guarded);
}

static void choose_lease(struct core *core, struct vip *vip)
{
    vip->is_guarded = vip_would_guard(core, vip, vip->holder);
    partners_choose(core, vip);
    vip->granted_lease_ms = lease_for(core, vip, vip->is_guarded);
    uint32_t wait_ms = wait_for(vip);
    if (wait_ms > vip->wait_ms)
        vip->wait_ms = wait_ms;
}

bool vip_wants_regrant(const struct core *core, const struct vip *vip)
{
    if (vip->phase != VIP_GRANTED && vip->phase != VIP_HELD)
        return false;
    bool guards = vip_would_guard(core, vip, vip->holder);
    return node_is_reached(core_node(core, vip->holder)) &&
           (guards != vip->is_guarded || vip->granted_lease_ms != lease_for(core, vip, guards) ||
            partners_want_regrant(core, vip));
}

uint32_t vip_lease_ms(const struct vip *vip)
{
    if (vip->phase == VIP_FREE)
        return vip->is_kept ? 0 : vip->lease_ms;
    return vip->granted_lease_ms;
}

/* Its last answer came a line before the one that was missed for so long. A short lease may have
 * been over when it was missed. The next holder is prepared during the margin E of a guard. */
int64_t vip_patience_ms(const struct core *core, const struct vip *vip)
{
    if (vip->phase == VIP_FREE)
        return vip->lease_ms;
    if (vip->wait_ms == WAIT_NEVER_MS || partners_keep(core, vip))
        return NEVER_MS;
    if (core_node(core, vip->holder)->has_expired && profile_short_lease_ms(core, vip) > 0)
        return 1;
    int64_t patience_ms = vip->wait_ms;
    if (vip_is_patient(core, vip)) /* A gap that is a little shorter must not start anything. */
        patience_ms -= lease_silent_ms(lease_pace_ms(vip->granted_lease_ms));
    else
        patience_ms -=
            lease_silent_ms(vip->granted_lease_ms) + lease_period_ms(vip->granted_lease_ms);
    if (core->rules >= RULES_SAFE && vip->is_guarded)
        patience_ms -= lease_margin_ms(vip->granted_lease_ms, true);
    return patience_ms > 1 ? patience_ms : 1;
}

void vip_set(struct core *core, struct vip *vip, enum vip_phase phase)
{
    vip->phase = (uint8_t)phase;
    vip->since_ms = core->at_ms;
}

/* What is spread is where its addresses are. */
static void look_around(struct core *core, const struct vip *vip)
{
    if (vip->service != NONE && core_service(core, vip->service)->is_spread)
        stale_shared(core, vip->holder, vip->service);
}

/* A route stays while its address is away, so the address can return without the provider. */
static void leave_route(const struct core *core, struct vip *vip)
{
    if (core->rules >= RULES_PROVIDER_HEALTH && vip->publication == PUBLICATION_DONE)
        vip->provider.routed = vip->holder;
    vip->previous = vip_tracks_provider(core, vip) ? vip->holder : NONE;
    vip->publication = PUBLICATION_NONE;
    if (vip->site != NO_SITE) /* Its provider may not be called for months. */
        memset(vip->provider.error, 0, TEXT_SIZE);
}

static void resume_route(const struct core *core, struct vip *vip, int32_t node)
{
    bool is_back =
        vip->provider.routed == node && (vip->site == NO_SITE || vip->provider.origin == node);
    /* If it is held, it was acquired under earlier rules. */
    if (vip_tracks_provider(core, vip) && vip->publication == PUBLICATION_NONE &&
        (vip->phase == VIP_HELD || is_back))
        vip->publication = PUBLICATION_DONE;
}

void vip_grant(struct core *core, struct vip *vip, int32_t node, struct effects *effects)
{
    PRE(vip->holder == NONE || vip->holder == node);
    if (vip->site != NO_SITE && vip->holder == NONE)
        vip->moved_ms = core->at_ms;
    resume_route(core, vip, node);
    vip->holder = node;
    look_around(core, vip);
    choose_lease(core, vip);
    vip->order = core->index;
    vip->grant_term = core->term;
    vip->granted_ms = core->at_ms;
    vip_set(core, vip, VIP_GRANTED);
    uint32_t plain_ms = plain_lease_ms(core, vip, vip->is_guarded);
    char longer[48] = "";
    if (vip->granted_lease_ms > plain_ms &&
        vip->granted_lease_ms != patient_lease_ms(core, vip, vip->is_guarded) &&
        controllers_stop_lease_ms(core) == 0)
        text_format(longer, sizeof(longer), " with a lease of %u ms, because one of %u ms expired",
                    vip->granted_lease_ms, plain_ms);
    journal_add(effects, SEVERITY_INFO, EVENT_VIP, vip->name, "%s granted to %s%s", vip->address,
                core_node(core, node)->name, longer);
}

int64_t vip_acquire_ms(const struct core *core, const struct service *s)
{
    int64_t more_ms = core->rules < RULES_MANY_ADDRESSES ? 0 : core_vip_count(core) / 100 * 1000;
    more_ms = more_ms < ACQUIRE_MORE_MAX_MS ? more_ms : ACQUIRE_MORE_MAX_MS;
    return ACQUIRE_MS + more_ms + (int64_t)core_service_more(core, s)->provider_ms;
}

int64_t vip_acquire_deadline_ms(const struct core *core, const struct vip *vip)
{
    if (vip->phase != VIP_GRANTED)
        return NEVER_MS;
    const struct service *s = core_service(core, vip->service);
    if (ledger_awaited(s) == COMMAND_GRANT)
        return ledger_move_command(s).deadline_ms;
    return s->is_spread ? vip->granted_ms + vip_acquire_ms(core, s) : NEVER_MS;
}

bool vip_tracks_provider(const struct core *core, const struct vip *vip)
{
    return vip->has_provider && core->rules >= RULES_PROVIDERS;
}

bool vip_is_unpublished(const struct vip *vip)
{
    return vip->publication == PUBLICATION_OVERDUE && vip->phase != VIP_RELEASING;
}

bool vip_may_put_back(const struct vip *vip, bool is_automatic)
{
    return vip->phase == VIP_LOST && (is_automatic || vip->has_run_out);
}

/* At once, but not again and again: somebody else may take it away on purpose. */
int64_t vip_put_back_due_ms(const struct core *core, const struct vip *vip)
{
    return budget_next_ms(&vip->put_backs, core->at_ms, REGRANT_MS, REGRANTS_MAX);
}

void vip_put_back(struct core *core, struct vip *vip, struct effects *effects)
{
    budget_spend(&vip->put_backs, core->at_ms);
    /* Without a leader nobody extended it: that does not make its node a slow one. */
    bool had_leader = core->rules < RULES_SAFE || core->at_ms >= core->leads_ms + LEADER_NEW_MS;
    if (vip->has_run_out && had_leader && !profile_explains_expiry(core, vip) &&
        vip->stretches < STRETCHES_MAX)
        vip->stretches++;
    /* If the log is from a backup, promises may have kept the address on another node. */
    if (vip->promises != PROMISES_NONE && !had_leader)
        vip->is_proven = false;
    vip->has_run_out = false;
    vip_grant(core, vip, vip->holder, effects);
}

void vip_release(struct core *core, struct vip *vip, struct effects *effects)
{
    if (vip->phase == VIP_FREE || vip->phase == VIP_RELEASING)
        return;
    bool has_vanished =
        vip->phase == VIP_LOST ||
        (vip->phase == VIP_GRANTED && (vip->put_backs.count > 0 || vip->denied_ms > 0));
    if (has_vanished)
        vip->is_proven = false; /* whoever took it away may have it: the next holder asks first */
    vip->order = core->index;
    vip->is_foreign = false; /* it is asked again */
    core->is_fence_stale = true;
    vip_set(core, vip, VIP_RELEASING);
    journal_add(effects, SEVERITY_INFO, EVENT_VIP, vip->name, "%s has to be released by %s",
                vip->address, core_node(core, vip->holder)->name);
    if (node_is_off(core_node(core, vip->holder)))
        vip_freed(core, vip, "is off", effects);
}

bool vip_is_strict(const struct core *core, const struct vip *vip)
{
    return vip->wait_ms == WAIT_NEVER_MS || partners_are_gone(vip) ||
           (vip->service != NONE && core_service(core, vip->service)->fencing == FENCING_REQUIRED);
}

bool vip_any_is_strict(const struct core *core, int32_t service)
{
    for (int32_t i = core_service(core, service)->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->holder != NONE && vip_is_strict(core, core_vip(core, i)))
            return true;
    return false;
}

bool vip_is_down(const struct core *core, const struct vip *vip)
{
    return health_find_failed_vip_check(core, vip) != NONE;
}

int64_t vip_expiry_ms(const struct core *core, const struct vip *vip)
{
    if (core->rules < RULES_TRUTHFUL || vip->holder == NONE || vip->granted_lease_ms == 0 ||
        vip->service == NONE || core_service(core, vip->service)->is_observed)
        return NEVER_MS;
    const struct node *node = core_node(core, vip->holder);
    if (core->rules >= RULES_ALONE && node_is_off(node))
        return node->reach_since_ms;
    int64_t patience_ms = vip_patience_ms(core, vip);
    if (!node_is_unreachable(node) || patience_ms == NEVER_MS)
        return NEVER_MS;
    return node->reach_since_ms +
           (patience_ms > vip->granted_lease_ms ? patience_ms : vip->granted_lease_ms);
}

int64_t vip_missing_ms(const struct core *core, const struct vip *vip)
{
    int64_t expiry_ms = vip_expiry_ms(core, vip);
    if (expiry_ms == NEVER_MS || !vip_is_patient(core, vip))
        return expiry_ms;
    int64_t silent_ms =
        core_node(core, vip->holder)->reach_since_ms + patience_of(core, vip->service) * 3 / 4;
    return silent_ms < expiry_ms ? silent_ms : expiry_ms;
}

bool vip_is_missing(const struct core *core, const struct vip *vip)
{
    const struct service *s = core_service(core, vip->service);
    if (core->rules < RULES_TRUTHFUL || s->is_observed || site_vip_is_unused(core, vip))
        return false;
    return core->at_ms >= vip_missing_ms(core, vip) || vip->phase == VIP_LOST ||
           vip_is_unpublished(vip) || route_vip_fault(core, vip) != NULL ||
           (vip->phase != VIP_HELD && s->verdict == STATE_CRITICAL);
}

bool vip_is_same_address(const struct core *core, const struct vip *a, const struct vip *b)
{
    return strcmp(a->address, b->address) == 0 &&
           (core->rules < RULES_SAFE || !text_is_link_local(a->address) ||
            strcmp(a->interface, b->interface) == 0);
}

bool vip_address_is_free(const struct core *core, const struct vip *vip)
{
    for (int32_t i = core_vip_count(core) - 1; i >= 0 && core_vip(core, i)->is_retired; i--)
        if (core_vip(core, i)->holder != NONE && vip_is_same_address(core, core_vip(core, i), vip))
            return false;
    return true;
}

bool vip_denied(struct core *core, struct vip *vip, bool is_unable)
{
    bool is_news = vip->denied_ms == 0 || vip->is_unable != is_unable;
    if (is_news)
        vip->denied_ms = core->at_ms;
    vip->is_unable = is_unable;
    vip->denied_term = core->term;
    if (is_unable)
        vip->is_foreign = false; /* it is not there at all */
    else
        vip->is_proven = false; /* somebody else may have it: it is asked for */
    return is_news;
}

void vip_held(struct core *core, struct vip *vip, struct effects *effects)
{
    vip_set(core, vip, VIP_HELD);
    vip->denied_ms = 0;
    vip->is_unable = vip->is_foreign = false;
    vip->is_proven = true;
    partners_note_held(vip);
    vip->wait_ms = wait_for(vip);
    verdict_ask(core, vip->checks, effects);
    journal_add(effects, SEVERITY_INFO, EVENT_VIP, vip->name, "%s is held by %s", vip->address,
                core_node(core, vip->holder)->name);
}

bool vip_is_back(const struct core *core, const struct vip *retired)
{
    for (int32_t i = 0; i < core_vip_count(core) && !core_vip(core, i)->is_retired; i++)
        if (vip_is_same_address(core, core_vip(core, i), retired))
            return true;
    return false;
}

void vip_not_freed(struct core *core, struct vip *vip, const char *why, struct effects *effects)
{
    bool is_told = vip->is_foreign;
    if (vip->is_retired && !vip_is_back(core, vip)) {
        vip_freed(core, vip, "released it, but still has it although Ephor did not add it",
                  effects);
        return;
    }
    vip->is_foreign = true;
    vip->wait_ms = WAIT_NEVER_MS;
    core->is_fence_stale = true;
    if (!is_told)
        journal_add(effects, SEVERITY_ERROR, EVENT_VIP, vip->name, "%s is not free on %s: %s",
                    vip->address, core_node(core, vip->holder)->name, why);
}

void vip_freed(struct core *core, struct vip *vip, const char *how, struct effects *effects)
{
    journal_add(effects, SEVERITY_INFO, EVENT_VIP, vip->name, "%s is free: %s %s", vip->address,
                core_node(core, vip->holder)->name, how);
    look_around(core, vip);
    leave_route(core, vip);
    vip->holder = NONE;
    vip->order = 0;
    vip->is_guarded = false;
    partners_forget(vip);
    vip->granted_lease_ms = vip->wait_ms = 0;
    vip->put_backs = (struct budget){.count = 0};
    vip->has_run_out = false;
    vip->stretches = 0;
    vip->denied_ms = 0;
    vip->is_unable = vip->is_foreign = false;
    vip_set(core, vip, VIP_FREE);
}

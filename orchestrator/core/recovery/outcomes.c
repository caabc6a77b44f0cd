#include "orchestrator/core/recovery/outcomes.h"

#include "orchestrator/base/lease_name.h"
#include "orchestrator/core/addresses/publication.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/address_record.h"
#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/life_cycle.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/target_node.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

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
        life_cycle_of(core)->give_up(core, vip->service, f->outcome.text, effects);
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
        life_cycle_of(core)->give_up(core, vip->service, f->outcome.text, effects);
    else if (stays)
        vip_held(core, vip, effects);
    else if (s != NULL && s->is_spread && !is_lost && !awaits_login(core, vip, f))
        address_note_refusal(core, vip, effects);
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
    return restart_outcome(core, service, f, life_cycle_of(core)->end_restart, effects) ||
           life_cycle_of(core)->take_outcome(core, service, f, effects);
}

static void apply_outcome(struct core *core, const struct fact *f, struct effects *effects)
{
    bool is_vip = f->outcome.kind == ORDER_HOLD || f->outcome.kind == ORDER_RELEASE;
    bool is_known = f->outcome.kind == ORDER_ASK     ? answered_outcome(core, f)
                    : f->outcome.kind == ORDER_FENCE ? fence_outcome(core, f, effects)
                    : f->outcome.kind == ORDER_POWER ? fence_note_power(core, f, effects)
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

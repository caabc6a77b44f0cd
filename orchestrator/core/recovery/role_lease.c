#include "orchestrator/core/recovery/role_lease.h"

#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"

#include <string.h>

/* A role that has left the policy knows its service only by the start of its name. */
static struct member *member_of(const struct core *core, const struct vip *vip)
{
    for (int32_t i = core_node(core, vip->holder)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        struct member *m = core_member(core, i);
        if (vip->is_retired ? strncmp(service_name(core_service(core, m->service)),
                                      vip->address + strlen(ROLE_PREFIX),
                                      ADDRESS_SIZE - sizeof(ROLE_PREFIX)) == 0
                            : m->service == vip->service)
            return m;
    }
    return NULL;
}

static int32_t find_place(const struct core *core, const struct service *s)
{
    enum command_kind awaited = ledger_awaited(s);
    int32_t member = ledger_progress(s) == GOAL_BETWEEN ? s->target : s->active;
    bool is_unchosen = awaited == COMMAND_COMPARE && ledger_progress(s) == GOAL_BETWEEN;
    if (member == NONE || s->is_observed || awaited == COMMAND_ISOLATE ||
        awaited == COMMAND_RELEASE || is_unchosen || ledger_is_waiting(s))
        return NONE;
    return core_member(core, member)->node;
}

/* ---------------------------------------------------------------- arming */

static bool is_armed(const struct vip *vip)
{
    return vip->role.arming == ARMING_DONE || vip->role.arming == ARMING_EXPIRED;
}

static bool is_released(const struct vip *vip)
{
    return vip->phase == VIP_FREE || vip->phase == VIP_RELEASING;
}

static bool has_node_changed(const struct core *core, const struct vip *vip)
{
    const struct node *node = core_node(core, vip->holder);
    return vip->role.boot != node->boot ||
           vip->role.had_program != (node->promising != PROMISING_NONE);
}

static void forget_arming(struct vip *vip)
{
    memset(&vip->role, 0, sizeof(vip->role));
}

/* A new grant or leader may follow a lapse, and a new policy may have other settings. */
static bool is_arming_due(const struct core *core, const struct vip *vip)
{
    const struct role_state *role = &vip->role;
    return role->order < vip->order || role->order < core->policy_index ||
           role->term != core->term || (role->due_ms != 0 && role->due_ms <= core->at_ms);
}

static void begin_arming(const struct core *core, struct vip *vip)
{
    struct role_state *role = &vip->role;
    role->is_open = true;
    role->had_program = core_node(core, vip->holder)->promising != PROMISING_NONE;
    role->order = core->index;
    role->term = core->term;
    role->due_ms = core->at_ms + ROLE_ARM_MS;
    role->boot = core_node(core, vip->holder)->boot;
    if (vip->role_grace_ms > role->grace_ms) /* The node may use the old or the new setting. */
        role->grace_ms = vip->role_grace_ms;
}

static void arming_failed(const struct core *core, struct vip *vip, const char *why,
                          struct effects *effects)
{
    if (vip->role.arming != ARMING_FAILED)
        journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME,
                    service_name(core_service(core, vip->service)),
                    "%s would not stop it when its lease ends (rule %d, %s): %s",
                    core_node(core, vip->holder)->name, RULE_ROLE_LEASE, rule_name(RULE_ROLE_LEASE),
                    why);
    vip->role.arming = ARMING_FAILED;
    memset(vip->role.failure, 0, sizeof(vip->role.failure));
    text_copy_words(vip->role.failure, sizeof(vip->role.failure), why);
}

/* A node that does not answer stays armed if it was. */
static void end_arming(const struct core *core, struct vip *vip, enum order_result result,
                       const char *why, struct effects *effects)
{
    struct role_state *role = &vip->role;
    bool is_confirmed = result == RESULT_DONE || result == RESULT_DECLINED;
    role->is_open = false;
    role->due_ms = is_confirmed ? 0 : core->at_ms + ROLE_AGAIN_MS;
    if (result == RESULT_DONE && role->arming != ARMING_DONE)
        journal_add(effects, SEVERITY_INFO, EVENT_OUTCOME,
                    service_name(core_service(core, vip->service)),
                    "%s will stop it if its lease ends", core_node(core, vip->holder)->name);
    if (is_confirmed)
        role->arming = result == RESULT_DONE ? ARMING_DONE : ARMING_EXPIRED;
    else if (result == RESULT_FAILED || result == RESULT_REFUSED || !is_armed(vip))
        arming_failed(core, vip, why[0] != '\0' ? why : result_name(result), effects);
}

bool role_lease_note_arming(struct core *core, const struct service *s, const struct fact *f,
                            struct effects *effects)
{
    struct vip *vip = role_lease_of(core, s);
    if (vip == NULL || !vip->role.is_open || vip->role.order != f->outcome.order)
        return false;
    end_arming(core, vip, f->outcome.result, f->outcome.text, effects);
    return true;
}

/* ---------------------------------------------------------------- the lease */

/* The node is to stop the service only where that may still be active, but is not meant to be. */
static void release(struct core *core, const struct service *s, struct vip *vip,
                    struct effects *effects)
{
    const struct member *m = member_of(core, vip);
    bool may_be_active = ledger_awaited(s) == COMMAND_ISOLATE ||
                         (m != NULL && core_member_more(core, m)->unconfirmed_stop_ms != 0);
    if (ledger_awaited(s) != COMMAND_ISOLATE || has_node_changed(core, vip))
        forget_arming(vip);
    vip->role.dismisses = s->is_observed || !may_be_active || vip->holder == find_place(core, s);
    vip->role.is_open = false;
    vip->role.due_ms = 0;
    vip_release(core, vip, effects);
}

/* A confirmed release is no proof that the warden has noticed it, so the rest of the lease is
 * waited out. After an expiry, only a stop opens them again. */
void role_lease_note_release(struct core *core, struct vip *vip, bool has_expired)
{
    struct member *m = member_of(core, vip);
    int64_t wait_ms = (int64_t)vip->role.grace_ms + (has_expired ? 0 : vip->wait_ms);
    vip->role.due_ms = is_armed(vip) ? core->at_ms + wait_ms + wait_ms / 100 : 0;
    if (has_expired && m != NULL && core_member_more(core, m)->unconfirmed_stop_ms == 0)
        core_change_member(core, m)->unconfirmed_stop_ms = core->at_ms;
}

static bool advance_held(struct core *core, struct vip *vip, struct effects *effects)
{
    const struct node *node = core_node(core, vip->holder);
    const struct role_state *role = &vip->role;
    if (role->is_stopping || (role->order != 0 && has_node_changed(core, vip)))
        forget_arming(vip);
    else if (role->is_open && core->at_ms >= role->due_ms)
        end_arming(core, vip, RESULT_UNKNOWN, "no answer in time", effects);
    else if (vip_wants_regrant(core, vip))
        vip_grant(core, vip, vip->holder, effects);
    else if (vip->phase == VIP_LOST && vip_put_back_due_ms(core, vip) <= core->at_ms)
        vip_put_back(core, vip, effects);
    else if (vip->phase == VIP_HELD && node_is_reached(node) && !role->is_open &&
             is_arming_due(core, vip))
        begin_arming(core, vip);
    else
        return false;
    return true;
}

/* A node that has just returned has yet to report whether its lease has lasted. */
static int64_t reported_ms(const struct core *core, const struct vip *vip)
{
    return core->rules < RULES_PLANNER || vip->holder == NONE
               ? 0
               : core_node(core, vip->holder)->reach_since_ms + ROLE_ARM_MS;
}

/* A role that may have expired is kept, because the recovery after the pause depends on it. */
static bool can_rest(const struct core *core, const struct service *s, const struct vip *vip)
{
    return !ledger_is_moving(s) && vip->phase == VIP_HELD && !vip->role.is_open &&
           vip->role.order >= vip->order && vip->role.arming != ARMING_EXPIRED &&
           node_is_reached(core_node(core, vip->holder)) && core->at_ms >= reported_ms(core, vip);
}

bool role_lease_advance(struct core *core, const struct service *s, enum role_duty duty,
                        struct effects *effects)
{
    struct vip *vip = role_lease_of(core, s);
    int32_t node = find_place(core, s);
    bool is_leaving = ledger_awaited(s) == COMMAND_STOP || ledger_awaited(s) == COMMAND_FENCE;
    /* A released lease proves nothing about what is started afterwards. */
    if (node != NONE && !is_leaving && is_released(vip))
        vip->role.arming = ARMING_NONE;
    if (vip->phase == VIP_RELEASING)
        return false;
    bool rests = vip->holder == node && duty == ROLE_PAUSED && can_rest(core, s, vip);
    /* A node that has died unnoticed would seem to be dismissed, so it has to answer first. */
    if (rests && core->rules >= RULES_PLANNER && is_armed(vip) &&
        vip->role.order < core->directed_index) {
        begin_arming(core, vip);
        return true;
    }
    if (vip->phase != VIP_FREE && (vip->holder != node || rests)) {
        release(core, s, vip, effects);
        return true;
    }
    if (is_leaving) {
        vip->role.is_stopping = true;
        vip->role.is_open = false;
        return false;
    }
    if (vip->phase != VIP_FREE)
        return advance_held(core, vip, effects);
    if (node == NONE || !node_is_reached(core_node(core, node)) ||
        (!ledger_is_moving(s) && duty != ROLE_WANTED) || !vip_address_is_free(core, vip))
        return false;
    forget_arming(vip);
    vip_grant(core, vip, node, effects);
    return true;
}

int64_t role_lease_next_ms(const struct core *core, const struct service *s)
{
    const struct vip *vip = role_lease_of(core, s);
    if (vip == NULL)
        return NEVER_MS;
    int64_t due_ms = vip->phase == VIP_LOST ? vip_put_back_due_ms(core, vip) : vip->role.due_ms;
    due_ms = due_ms > core->at_ms ? due_ms : NEVER_MS;
    return reported_ms(core, vip) > core->at_ms && reported_ms(core, vip) < due_ms
               ? reported_ms(core, vip)
               : due_ms;
}

/* ---------------------------------------------------------------- questions */

bool role_lease_is_settled(const struct core *core, const struct service *s)
{
    const struct vip *vip = role_lease_of(core, s);
    return vip == NULL ||
           (vip->holder == core_member(core, s->target)->node && vip->phase != VIP_RELEASING &&
            !vip->role.is_stopping && (vip->role.arming != ARMING_NONE || vip->denied_ms != 0));
}

static bool is_armed_for(const struct core *core, const struct vip *vip, int32_t member)
{
    const struct service *s = core_service(core, vip->service);
    if (is_released(vip))
        return is_armed(vip) && ledger_is_moving(s) && s->from == member;
    return is_armed(vip) && vip->holder == core_member(core, member)->node &&
           !has_node_changed(core, vip);
}

const char *role_lease_find_flaw(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct vip *vip = role_lease_of(core, core_service(core, service));
    const struct replication *r = replication_of(core, service);
    if (vip != NULL && vip->role.arming == ARMING_FAILED)
        return vip->role.failure;
    if (vip != NULL && vip->denied_ms != 0)
        return _("the node refuses the lease of the role: see the journal for the reason");
    if (vip == NULL || !is_armed_for(core, vip, member))
        return _("the node has not confirmed the lease of the role, or a pause has suspended it");
    if (vip_is_strict(core, vip))
        return _("former members may still extend the lease of the role");
    if (r != NULL && !replication_replica(core, r, member)->boots_as_standby)
        return _(
            "its position lacks boots=standby: update the database script, and run its verify");
    return NULL;
}

/* With an address, whose lease is shorter, the loss of a node is noticed within a second. */
int64_t role_lease_patience_end_ms(const struct core *core, const struct service *s)
{
    enum { NOTICED_MS = 1000 };
    const struct node *node = core_node_of(core, s->active);
    if (s->vips == NONE || !node_is_unreachable(node) || node_is_off(node) ||
        role_lease_find_flaw(core, s->active) != NULL)
        return 0;
    return node->reach_since_ms + role_lease_of(core, s)->guarded_lease_ms - NOTICED_MS;
}

bool role_lease_is_over(const struct core *core, const struct service *s)
{
    const struct vip *vip = role_lease_of(core, s);
    return vip->phase == VIP_FREE && core->at_ms >= vip->role.due_ms;
}

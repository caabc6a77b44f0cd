/* Adopting a policy: state goes over by name, so that a changed file loses no attempt, moves no
 * address and forgets no lease. An address that left the policy while a node holds it stays on as
 * a retired VIP until its release is certain. */
#include "orchestrator/core/core.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/profile.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/names.h"
#include "orchestrator/core/state/renamed_service.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

static const char *vip_owner(const struct core *core, const struct vip *vip)
{
    return vip->service == NONE ? "" : service_name(core_service(core, vip->service));
}

static bool is_same_vip(const struct core *core, const struct vip *other, const struct core *of,
                        const struct vip *vip)
{
    return !other->is_retired && strcmp(other->address, vip->address) == 0 &&
           strcmp(other->interface, vip->interface) == 0 &&
           (strcmp(vip_owner(core, other), vip_owner(of, vip)) == 0 ||
            renamed_service_is(core, other->service, of, vip->service));
}

/* The VIP of `fresh` that is the same address in the same hands, also under another name; NONE. */
static int32_t find_same_vip(const struct core *fresh, const struct core *old,
                             const struct vip *vip)
{
    int32_t named = core_find_vip(fresh, vip->name);
    if (named != NONE && is_same_vip(fresh, core_vip(fresh, named), old, vip))
        return named;
    for (int32_t i = 0; i < core_vip_count(fresh) && old->rules >= RULES_SAFE; i++)
        if (!vip->is_retired && is_same_vip(fresh, core_vip(fresh, i), old, vip))
            return i;
    return NONE;
}

uint32_t core_retiring(const struct core *old, const struct core *fresh)
{
    uint32_t count = 0;
    for (int32_t i = 0; old != NULL && i < core_vip_count(old); i++) {
        const struct vip *vip = core_vip(old, i);
        if (vip->holder != NONE && find_same_vip(fresh, old, vip) == NONE)
            count++;
    }
    return count;
}

/* Behind one address, each port may lead to another machine. */
static bool is_same_place(const struct core *old, const struct node *a, const struct node *b)
{
    return strcmp(a->address, b->address) == 0 && (old->rules < RULES_SAFE || a->port == b->port);
}

static void carry_nodes(struct core *fresh, const struct core *old)
{
    for (int32_t i = 0; i < core_node_count(fresh); i++) {
        struct node *to = core_node(fresh, i);
        int32_t o = core_find_node(old, to->name);
        if (o == NONE && to->is_discovered && old->rules >= RULES_MEMBERSHIP)
            to->listing.start_ms = fresh->at_ms;
        if (o == NONE)
            continue;
        const struct node *from = core_node(old, o);
        to->state = from->state;
        if (from->is_discovered && !to->is_discovered)
            memset(&to->listing, 0, sizeof(to->listing));
        to->is_drained_with_site &= to->site != NO_SITE;
        if (from->is_local != to->is_local || from->is_seen_only != to->is_seen_only ||
            !is_same_place(old, from, to)) {
            to->reach = REACH_UNKNOWN; /* another machine, perhaps */
            memset(to->reach_by, REACH_UNKNOWN, sizeof(to->reach_by));
            to->guard = GUARD_UNTOLD;
            to->promising = PROMISING_UNTOLD;
            to->keeping = KEEPING_UNTOLD;
            to->hosts_leader = false;
        }
    }
}

/* The member of fresh on the same node in the same service as member `o` of old, or NONE. */
static int32_t find_member(const struct core *fresh, const struct core *old, int32_t o)
{
    return core_find_same(fresh, old, NOUN_MEMBER, o, NONE);
}

static void carry_members(struct core *fresh, const struct core *old)
{
    for (int32_t o = 0, i = NONE; o < core_member_count(old); o++) {
        i = core_find_same(fresh, old, NOUN_MEMBER, o, i + 1);
        if (i == NONE)
            continue;
        struct member *to = core_member(fresh, i);
        to->state = core_member(old, o)->state;
        to->has_more = false;
        if (core_member(old, o)->has_more)
            *core_change_member(fresh, to) = *core_member_more(old, core_member(old, o));
    }
}

/* Nodes have other numbers now. */
static void carry_holders(struct core *fresh, struct check *to, const struct core *old)
{
    for (uint32_t i = 0; i < CONTROLLERS_MAX && to->asks_holder; i++) {
        uint16_t holder = core_opinion(fresh, to, i + 1)->holder;
        if (holder != 0)
            core_change_opinion(fresh, to, i + 1)->holder =
                (uint16_t)(core_find_node(fresh, core_node(old, holder - 1)->name) + 1);
    }
}

static void carry_check(struct core *fresh, struct check *to, const struct core *old,
                        const struct check *from, bool is_changed)
{
    to->state = from->state;
    to->said = 0; /* These two are set when the other arrays are written. */
    to->has_more = to->is_quiet = false;
    for (uint32_t seat = 1; from->said >> seat != 0; seat++)
        if (core_opinion(old, from, seat)->is_known)
            *core_change_opinion(fresh, to, seat) = *core_opinion(old, from, seat);
    carry_holders(fresh, to, old);
    if (from->has_more) {
        struct check_more *more = core_change_check(fresh, to);
        *more = *core_check_more(old, from);
        if (to->auto_observers != from->auto_observers || (is_changed && to->auto_observers) ||
            (to->observers == 0 && !to->auto_observers))
            more->census = (struct census){0};
    }
}

static void carry_checks(struct core *fresh, const struct core *old)
{
    for (int32_t i = 0; i < core_check_count(fresh); i++) {
        struct check *to = core_check(fresh, i);
        const char *id = core_check_id(fresh, to);
        bool is_in_place =
            i < core_check_count(old) && strcmp(core_check_id(old, core_check(old, i)), id) == 0;
        int32_t o = is_in_place ? i : core_find_check(old, id);
        const struct check *from = o == NONE ? NULL : core_check(old, o);
        struct probation_terms terms = probation_at_adoption(fresh, to, old, from);
        if (from != NULL && terms.drops_results)
            to->told = from->told;
        else if (from != NULL)
            carry_check(fresh, to, old, from, terms.is_changed);
        if (from != NULL && terms.drops_results && core_check_more(old, from)->news.items.count > 0)
            core_change_check(fresh, to)->news.before = core_check_more(old, from)->news.items;
        probation_begin(fresh, to, &terms);
    }
}

/* Where a service is whose place was only told until now, or was that of each of its addresses: on
 * the node that holds them, if one holds all. NONE: it is placed anew. */
static int32_t find_holder(const struct core *fresh, const struct core *old,
                           const struct service *from)
{
    int32_t holder = NONE;
    for (int32_t i = from->vips; i != NONE; i = core_vip(old, i)->next) {
        if (core_vip(old, i)->site != NO_SITE && core_vip(old, i)->phase == VIP_FREE)
            continue;
        int32_t own = core_vip(old, i)->phase == VIP_HELD ? core_vip(old, i)->holder : NONE;
        if (own == NONE || (holder != NONE && own != holder))
            return NONE;
        holder = own;
    }
    int32_t service = (int32_t)(from - core_service(old, 0));
    return holder == NONE ? NONE
                          : find_member(fresh, old, dependency_member_on(old, service, holder));
}

static void carry_more(struct core *fresh, struct service *to, const struct core *old,
                       const struct service_more *from)
{
    struct service_more *more = core_change_service(fresh, to);
    more->state = from->state;
    more->site.origin = site_find(fresh, site_name(old, from->site.origin));
    more->site.drained = site_find(fresh, site_name(old, from->site.drained));
    if (fresh->sites.count == 0)
        memset(&more->site, 0, sizeof(more->site));
    more->better = find_member(fresh, old, from->better);
    more->better_since_ms = more->better == NONE ? 0 : from->better_since_ms;
    more->after_member = find_member(fresh, old, from->after_member);
    bool has_hook = service_settings(to)->after_timeout_ms > 0 && more->after_member != NONE;
    more->after_order = has_hook ? from->after_order : 0;
}

/* Discovery changes the nodes under the same file, and must not delay decisions each time. */
static bool is_same_file(const struct core *fresh, const struct core *old)
{
    return old != NULL && fresh->has_sources && fresh->policy_file == old->policy_file;
}

/* A move cannot go on without its members. The service is then steady and is decided again, and
 * align_vips takes back addresses that are on the wrong node. */
static void carry_service(struct core *fresh, struct service *to, const struct core *old,
                          const struct service *from)
{
    const struct service blank = *to;
    struct cutover cutover = *cutover_of(old, from);
    bool stays_observed = to->is_observed || cutover.stage != CUTOVER_NONE;
    bool is_other = to->is_spread != from->is_spread || (from->is_observed && !stays_observed);
    to->state = from->state;
    to->placing_ms = is_same_file(fresh, old) ? from->placing_ms : blank.placing_ms;
    to->wake_ms = blank.wake_ms;
    to->active = is_other ? find_holder(fresh, old, from) : find_member(fresh, old, from->active);
    if (to->is_spread)
        to->active = NONE;
    if (is_other || to->run != from->run || stays_observed != from->is_observed)
        probe_forget(fresh, (int32_t)(to - core_service(fresh, 0)));
    if (from->has_more)
        carry_more(fresh, to, old, core_service_more(old, from));
    if (cutover_is_open(old, from) && cutover.node != NONE)
        cutover.node = core_find_node(fresh, core_node(old, cutover.node)->name);
    if (cutover.stage != CUTOVER_NONE)
        cutover_attach(fresh, to, cutover);
    to->from = find_member(fresh, old, from->from);
    to->target = find_member(fresh, old, from->target);
    to->is_stop_failed = from->is_stop_failed && to->active != NONE && to->from != NONE;
    bool has_members =
        (from->from == NONE || to->from != NONE) && (from->target == NONE || to->target != NONE);
    if (ledger_is_moving(from) && !is_other && has_members)
        return;
    ledger_drop_move(to);
    if (is_other && from->is_observed &&
        fresh->rules >= RULES_PROBE) { /* Its moves were only reported. */
        to->from = NONE;
        to->is_stop_failed = false;
        move_limits_forget(fresh, to);
    }
}

static void carry_replication(struct core *fresh, struct replication *to, const struct core *old,
                              const struct replication *from)
{
    const struct service *s = core_service(old, from->service);
    to->state = from->state;
    to->primary = find_member(fresh, old, from->primary - 1) + 1;
    for (int32_t o = s->member_first; o < s->member_first + s->member_count; o++) {
        int32_t i = find_member(fresh, old, o);
        if (i != NONE)
            *replication_replica(fresh, to, i) = *replication_replica(old, from, o);
    }
}

static void carry_services(struct core *fresh, const struct core *old)
{
    for (int32_t i = 0, o = NONE; i < core_service_count(fresh); i++) {
        o = core_find_same(old, fresh, NOUN_SERVICE, i, o + 1);
        if (o != NONE)
            carry_service(fresh, core_service(fresh, i), old, core_service(old, o));
        if (replication_of(fresh, i) != NULL && replication_of(old, o) != NULL)
            carry_replication(fresh, replication_of(fresh, i), old, replication_of(old, o));
    }
}

/* Is node `o` of old the same machine in fresh, and still worked on? Another address may be another
 * machine, which could confirm a release that the old one knows nothing of. */
static bool is_same_machine(const struct core *fresh, const struct core *old, int32_t o)
{
    const struct node *node = core_node(old, o);
    int32_t i = core_find_node(fresh, node->name);
    return i != NONE && core_node(fresh, i)->is_local == node->is_local &&
           core_node(fresh, i)->is_seen_only == node->is_seen_only &&
           is_same_place(old, core_node(fresh, i), node);
}

/* Another machine cannot end the promises of the one that had its name. */
static void carry_partners(const struct core *fresh, struct vip *to, const struct core *old,
                           const struct vip *from)
{
    partners_forget(to);
    to->promises = from->promises;
    for (uint8_t i = 0; i < from->partner_count; i++)
        if (is_same_machine(fresh, old, from->partners[i]))
            to->partners[to->partner_count++] =
                core_find_node(fresh, core_node(old, from->partners[i])->name);
}

static void carry_vip(struct core *fresh, struct vip *to, const struct core *old,
                      const struct vip *from)
{
    to->state = from->state;
    if (!to->has_provider) {
        to->publication = PUBLICATION_NONE;
        memset(&to->provider, 0, sizeof(to->provider));
        to->provider.routed = to->provider.origin = NONE;
    }
    int32_t *nodes[] = {&to->holder, &to->previous, &to->provider.routed, &to->provider.origin};
    for (size_t i = 0; i < sizeof(nodes) / sizeof(nodes[0]); i++)
        if (*nodes[i] != NONE)
            *nodes[i] = core_find_node(fresh, core_node(old, *nodes[i])->name);
    carry_partners(fresh, to, old, from);
}

/* retired: the first slot for VIPs that left the policy. */
static void carry_vips(struct core *fresh, const struct core *old, uint32_t retired,
                       struct effects *effects)
{
    for (int32_t o = 0; o < core_vip_count(old); o++) {
        const struct vip *from = core_vip(old, o);
        int32_t same = find_same_vip(fresh, old, from);
        if (same != NONE) {
            carry_vip(fresh, core_vip(fresh, same), old, from);
            renamed_service_place(fresh, core_vip(fresh, same)->service, old, from->service);
        } else if (from->holder != NONE) {
            PRE(retired < fresh->shape.vips);
            struct vip *to = core_vip(fresh, (int32_t)retired++);
            to->policy = from->policy;
            to->provider_site = NO_SITE;
            to->has_provider = false; /* A snapshot does not have this of a retired VIP. */
            carry_vip(fresh, to, old, from);
            to->service = NONE;
            to->site = NO_SITE;
            to->is_retired = true;
            to->role_grace_ms = 0;
            to->role = (struct role_state){.dismisses = lease_is_role(to->address)};
            if (to->phase != VIP_RELEASING || from->is_foreign) { /* asked once more */
                to->phase = VIP_RELEASING;
                to->order = fresh->index;
                to->since_ms = fresh->at_ms;
            }
            journal_add(effects, SEVERITY_INFO, EVENT_VIP, to->name,
                        "%s was removed from the policy; %s has to release it", to->address,
                        core_node(fresh, to->holder)->name);
        }
    }
}

static bool holders_stay(const struct core *fresh, const struct core *old, char *refusal)
{
    for (int32_t o = 0; o < core_vip_count(old); o++) {
        const struct vip *vip = core_vip(old, o);
        if (vip->holder == NONE || is_same_machine(fresh, old, vip->holder))
            continue;
        const char *name = core_node(old, vip->holder)->name;
        int32_t i = core_find_node(fresh, name);
        text_format(refusal, LINE_SIZE,
                    "node '%s' %s but may still hold %s: first run 'ephorctl drain %s' and "
                    "wait until it holds nothing",
                    name,
                    i == NONE ? "is not in the new policy"
                    : core_node(fresh, i)->is_seen_only
                        ? "is only monitored in the new policy (transport = \"none\")"
                        : "has another address or port in the new policy",
                    vip->address, name);
        return false;
    }
    return true;
}

/* Has a service with a new name a member on this node? It may be one that left. */
static bool is_renamed(const struct core *fresh, const struct core *old, int32_t node)
{
    int32_t place = core_find_node(fresh, core_node(old, node)->name);
    for (int32_t i = 0; i < core_service_count(fresh) && place != NONE; i++)
        if (core_find_service(old, service_name(core_service(fresh, i))) == NONE &&
            dependency_member_on(fresh, i, place) != NONE)
            return true;
    return false;
}

/* A service that is gone is left alone. If it only has another name and its node is out of reach,
 * it would be started elsewhere before that node was switched off. */
static bool may_leave(const struct core *fresh, const struct core *old, const struct service *s,
                      int32_t node)
{
    return core_find_service(fresh, service_name(s)) == NONE &&
           (old->rules < RULES_SAFE || !node_is_unreachable(core_node(old, node)) ||
            !is_renamed(fresh, old, node));
}

/* A service that runs, or leads, on its active member only would be started elsewhere while it
 * still runs there, if that member left. */
static bool runners_stay(const struct core *fresh, const struct core *old, char *refusal)
{
    for (int32_t o = 0; o < core_service_count(old); o++) {
        const struct service *s = core_service(old, o);
        int32_t runner = ledger_awaited(s) == COMMAND_START ? s->target : s->active;
        bool has_runner = (s->run == RUN_ACTIVE || s->can_demote) && !s->is_observed;
        if (!has_runner || runner == NONE)
            continue;
        int32_t node = core_member(old, runner)->node;
        if (may_leave(fresh, old, s, node))
            continue;
        if (find_member(fresh, old, runner) != NONE && is_same_machine(fresh, old, node))
            continue;
        text_format(refusal, LINE_SIZE,
                    "service '%s' may still run on '%s', which %s: first run 'ephorctl switchover "
                    "%s' and wait until it runs elsewhere",
                    service_name(s), core_node(old, node)->name,
                    core_find_service(fresh, service_name(s)) == NONE
                        ? "is unreachable, while a new service has a member there"
                        : "leaves it",
                    service_name(s));
        return false;
    }
    return true;
}

static bool has_same_layout(const struct core *fresh, const struct core *old,
                            const struct service *from)
{
    int32_t service = core_find_service(fresh, service_name(from)), vips = 0;
    const struct service *to = service == NONE ? NULL : core_service(fresh, service);
    if (to == NULL || to->is_spread || to->member_count != from->member_count)
        return false;
    for (int32_t i = 0; i < from->member_count; i++)
        if (find_member(fresh, old, from->member_first + i) != to->member_first + i ||
            !is_same_machine(fresh, old, core_member(old, from->member_first + i)->node))
            return false;
    for (int32_t i = from->vips; i != NONE; i = core_vip(old, i)->next, vips++)
        if (find_same_vip(fresh, old, core_vip(old, i)) == NONE)
            return false;
    for (int32_t i = 0; i < core_vip_count(fresh); i++)
        vips -= core_vip(fresh, i)->service == service && core_vip(fresh, i)->role_grace_ms == 0;
    return vips == 0;
}

/* A pin that left the policy would end without a confirmation, and a new one would be unchecked. */
static bool cutovers_stay(const struct core *fresh, const struct core *old, char *refusal)
{
    for (int32_t o = 0; o < core_service_count(old); o++) {
        const struct service *s = core_service(old, o);
        if (!cutover_is_open(old, s) || has_same_layout(fresh, old, s))
            continue;
        text_format(refusal, LINE_SIZE,
                    "the members and addresses of service '%s' cannot change during its cut-over: "
                    "'ephorctl why %s' shows how to end that",
                    service_name(s), service_name(s));
        return false;
    }
    return true;
}

/* What is gone from the policy is not paused any more. */
static void carry_pauses(struct core *fresh, const struct core *old)
{
    for (uint32_t i = 0; i < old->pause_count; i++) {
        struct pause pause = old->pauses[i];
        bool has_service = pause.service != NONE, has_node = pause.node != NONE;
        if (has_service)
            pause.service =
                core_find_service(fresh, service_name(core_service(old, pause.service)));
        if (has_node)
            pause.node = core_find_node(fresh, core_node(old, pause.node)->name);
        if (has_service == (pause.service != NONE) && has_node == (pause.node != NONE))
            fresh->pauses[fresh->pause_count++] = pause;
    }
}

static void carry_cluster(struct core *fresh, const struct core *old)
{
    fresh->state = old->state;
    carry_pauses(fresh, old);
    if (fresh->calm_ms == 0)
        fresh->fallback = (struct fallback){.until_ms = 0};
    for (int i = 0, at = 0; i < BUDGET_MAX && old->left[i].node != NONE; i++) {
        int32_t node = core_find_node(fresh, core_node(old, old->left[i].node)->name);
        if (node != NONE)
            fresh->left[at++] = (struct left_node){.node = node, .at_ms = old->left[i].at_ms};
    }
}

static bool uses_isolation(const struct core *core)
{
    bool is_used = false;
    for (int32_t i = 0; i < core_service_count(core); i++)
        is_used |= core_service(core, i)->fencing == FENCING_LEASE;
    for (uint32_t i = 0; i < core->shape.replications; i++)
        is_used |= replication_at(core, i)->detach_timeout_ms > 0;
    return is_used;
}

/* Controllers of the earlier rules refuse one address on two links, and ignore replication. */
static bool is_for_rules(const struct core *fresh, const struct core *old, char *refusal)
{
    if (old->rules < RULES_SITES && fresh->sites.count > 0 && old->sites.count == 0) {
        text_copy(refusal, LINE_SIZE,
                  "sites can be configured once all controllers have this version");
        return false;
    }
    if (old->rules < RULES_ISOLATION && uses_isolation(fresh) && !uses_isolation(old)) {
        text_copy(refusal, LINE_SIZE,
                  "detach and fencing = \"lease\" can be configured once all controllers have this "
                  "version");
        return false;
    }
    if (old->rules < RULES_DISCOVERY && fresh->has_sources && !old->has_sources) {
        text_copy(refusal, LINE_SIZE,
                  "discovery can be configured once all controllers have this version");
        return false;
    }
    if (old->rules < RULES_SAFE && fresh->shape.replications > 0) {
        text_copy(refusal, LINE_SIZE,
                  "replication can be configured once all controllers have this version");
        return false;
    }
    for (int32_t i = 0; i < core_vip_count(fresh) && old->rules < RULES_SAFE; i++)
        for (int32_t k = 0; k < i && text_is_link_local(core_vip(fresh, i)->address); k++)
            if (strcmp(core_vip(fresh, i)->address, core_vip(fresh, k)->address) == 0) {
                text_format(refusal, LINE_SIZE,
                            "%s can be on two links once all controllers have this version",
                            core_vip(fresh, i)->address);
                return false;
            }
    return true;
}

bool core_may_adopt(const struct core *fresh, const struct core *old, char *refusal)
{
    return old == NULL || (is_for_rules(fresh, old, refusal) && holders_stay(fresh, old, refusal) &&
                           runners_stay(fresh, old, refusal) && cutovers_stay(fresh, old, refusal));
}

static void report_adoption(const struct core *core, uint32_t retired, struct effects *effects)
{
    journal_add(effects, SEVERITY_INFO, EVENT_POLICY, core->name,
                "adopted: %u nodes, %u services, %u checks, %u addresses", core->shape.nodes,
                core->shape.services, core->shape.checks, core->shape.vips - retired);
}

void core_adopt_appended(struct core *core, const struct core_shape *before,
                         const struct fact *tick, struct effects *effects)
{
    core->policy_index = tick->index;
    names_add(core, before);
    stale_link_appended(core, before);
    core_step(core, tick, effects);
    report_adoption(core, 0, effects);
    for (int32_t i = (int32_t)before->checks; i < core_check_count(core); i++) {
        verdict_on_opinion(core, i, effects);
        verdict_report(core, i, NULL, effects);
    }
}

bool core_adopt(struct core *fresh, const struct core *old, uint64_t index, int64_t at_ms,
                int64_t wall_ms, struct effects *effects, char *refusal)
{
    effects_clear(effects);
    if (!core_may_adopt(fresh, old, refusal))
        return false;
    fresh->index = fresh->policy_index = index;
    fresh->at_ms = old != NULL && old->at_ms > at_ms ? old->at_ms : at_ms;
    fresh->wall_ms = wall_ms;
    if (old != NULL && old->rules >= RULES_SAFE)
        fresh->adopted_ms = is_same_file(fresh, old) ? old->adopted_ms : fresh->at_ms;
    if (!is_same_file(fresh, old))
        report_adoption(fresh, core_retiring(old, fresh), effects);
    if (old != NULL) {
        uint32_t retiring = core_retiring(old, fresh);
        carry_cluster(fresh, old);
        carry_nodes(fresh, old);
        carry_members(fresh, old);
        carry_checks(fresh, old);
        carry_services(fresh, old);
        carry_vips(fresh, old, fresh->shape.vips - retiring, effects);
    }
    stale_link(fresh);
    if (fresh->rules >= RULES_TRUTHFUL) { /* Time passes with this entry as with any other. */
        pause_end_expired(fresh, effects);
        profile_end_fallback(fresh, effects);
    }
    verdict_refresh(fresh, effects);
    core_settle(fresh, effects);
    journal_add_diagnoses(fresh, effects, core_is_gathered(fresh, NULL, NULL));
    return true;
}

#include "orchestrator/core/rules/sites.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

uint8_t site_find(const struct core *core, const char *name)
{
    for (uint8_t site = 1; site <= core->sites.count && name != NULL; site++)
        if (strcmp(site_name(core, site), name) == 0)
            return site;
    return NO_SITE;
}

const char *site_name(const struct core *core, uint8_t site)
{
    return site == NO_SITE ? NULL : core->sites.names[site - 1];
}

uint8_t site_of_controller(const struct core *core, uint32_t seat)
{
    for (uint32_t i = 0; i < core->sites.controller_count; i++)
        if (strcmp(core->sites.controllers[i].name, core->controllers[seat - 1].name) == 0)
            return core->sites.controllers[i].site;
    int32_t node = controllers_node(core, seat);
    return node == NONE ? NO_SITE : core_node(core, node)->site;
}

static uint8_t site_of_member(const struct core *core, int32_t member)
{
    return member == NONE ? NO_SITE : core_node_of(core, member)->site;
}

static const struct site_state *state_of(const struct core *core, const struct service *s)
{
    return &core_service_more(core, s)->site;
}

uint8_t site_of_service(const struct core *core, const struct service *s)
{
    if (core->sites.count == 0 || s->is_spread)
        return NO_SITE;
    uint8_t origin = state_of(core, s)->origin;
    return origin != NO_SITE ? origin : site_of_member(core, s->active);
}

bool site_is_other(const struct core *core, int32_t member)
{
    uint8_t own = site_of_service(core, core_service(core, core_member(core, member)->service));
    return own != NO_SITE && own != site_of_member(core, member);
}

/* ---------------------------------------------------------------- rules 35 and 36 */

/* Are all members that the service has in the site in maintenance? */
static bool is_drained(const struct core *core, const struct service *s, uint8_t site)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (site_of_member(core, i) == site && !core_node_of(core, i)->in_maintenance)
            return false;
    return true;
}

/* As with rule 10, the budget never keeps a service on a node that is gone, or without a node. */
static bool has_budget(const struct core *core, const struct service *s, enum rule cause,
                       struct rule_trace *trace, struct decision *d)
{
    const struct service_settings *settings = service_settings(s);
    const char *name = site_name(core, site_of_service(core, s));
    int64_t next_ms = budget_next_ms(&state_of(core, s)->moves, core->at_ms,
                                     settings->moves_window_ms, settings->site_moves_max);
    char wait[32];
    if (next_ms == NEVER_MS) {
        rule_decide(d, trace, RULE_SITE_BUDGET,
                    "only an operator may move it out of site %s: run 'ephorctl switchover %s'",
                    name, service_name(s));
        return false;
    }
    if (!settings_limit_site_moves(settings))
        next_ms = move_limits_relax(core, s, next_ms);
    if (next_ms <= core->at_ms || cause_has(cause, MOVE_HAS_NO_NODE))
        return true;
    rule_wake(d, next_ms);
    rule_decide(d, trace, RULE_SITE_BUDGET,
                "all %u moves between sites are used; it may leave site %s in %s",
                settings->site_moves_max, name, rule_time_left(core, trace, next_ms, wait));
    return false;
}

static bool has_waited(const struct core *core, const struct service *s, struct rule_trace *trace,
                       struct decision *d)
{
    const char *name = site_name(core, site_of_service(core, s));
    int64_t since_ms = state_of(core, s)->failing_ms;
    int64_t due_ms = (since_ms > 0 ? since_ms : core->at_ms) + service_settings(s)->site_wait_ms;
    char wait[32];
    if (due_ms <= core->at_ms) {
        rule_pass(trace, RULE_SITE_WAIT, "it has not recovered in site %s", name);
        return true;
    }
    rule_wake(d, due_ms);
    rule_decide(d, trace, RULE_SITE_WAIT,
                "no member in site %s can take over; it leaves the site in %s unless it recovers",
                name, rule_time_left(core, trace, due_ms, wait));
    return false;
}

static bool may_leave(const struct core *core, const struct service *s, enum rule cause,
                      struct rule_trace *trace, struct decision *d)
{
    uint8_t site = site_of_service(core, s);
    if (site == NO_SITE || !cause_has(cause, MOVE_KEEPS_SITE) || is_drained(core, s, site))
        return true;
    return has_budget(core, s, cause, trace, d) &&
           (cause_has(cause, MOVE_IS_UPGRADE) || has_waited(core, s, trace, d));
}

bool site_allows_move(const struct core *core, int32_t target, enum rule cause,
                      struct rule_trace *trace, struct decision *d)
{
    return !site_is_other(core, target) ||
           may_leave(core, core_service(core, core_member(core, target)->service), cause, trace, d);
}

bool site_may_be_left(const struct core *core, const struct service *s, enum rule cause)
{
    struct decision unused = {.wake_ms = NEVER_MS};
    return may_leave(core, s, cause, NULL, &unused);
}

bool site_bars_move(const struct core *core, int32_t target, enum rule cause, struct decision *d)
{
    struct decision refusal = {.wake_ms = NEVER_MS};
    if (core->rules < RULES_NEAR || site_allows_move(core, target, cause, NULL, &refusal))
        return false;
    rule_wake(d, refusal.wake_ms);
    return refusal.rule == RULE_SITE_BUDGET;
}

/* ---------------------------------------------------------------- the site of the leader */

/* A primary that needs standbys of other sites is better off if a cut moves it there. */
static bool works_within_site(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    uint32_t standbys = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        standbys += i != s->active && !site_is_other(core, i);
    return r == NULL || standbys >= r->synchronous;
}

bool site_needs_leader_more(const struct core *core, uint8_t site, uint8_t other)
{
    int32_t balance = 0;
    for (int32_t i = 0; i < core_service_count(core) && site != other; i++) {
        const struct service *s = core_service(core, i);
        uint8_t own = site_of_service(core, s);
        if (own == NO_SITE || s->is_observed || !verdict_needs_reach(core, s))
            continue;
        if (ledger_is_moving(s))
            return false;
        if (s->active != NONE && works_within_site(core, i))
            balance += (own == site) - (own == other);
    }
    return balance > 0;
}

/* ---------------------------------------------------------------- the state of a service */

void site_note_move(struct core *core, struct service *s, enum rule cause)
{
    if (site_of_member(core, s->active) == NO_SITE)
        return;
    struct site_state *state = &core_change_service(core, s)->site;
    state->origin = site_of_member(core, s->active);
    /* Each attempt interrupts the service, so a return is tried only once. */
    if (cause_has(cause, MOVE_ENDS_RETURN))
        state->return_until_ms = 0;
}

static void note_arrival(struct core *core, struct service *s, struct effects *effects)
{
    struct site_state *state = &core_change_service(core, s)->site;
    const struct node *node = core_node_of(core, s->active);
    if (node->site != state->origin) {
        if (cause_has(ledger_goal(s).rule, MOVE_KEEPS_SITE))
            budget_spend(&state->moves, core->at_ms);
        state->failing_ms = 0;
        if (!s->is_observed && node->site != NO_SITE)
            journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                        "has moved from site %s to site %s", site_name(core, state->origin),
                        site_name(core, node->site));
    }
    state->origin = NO_SITE;
}

void site_note_steady(struct core *core, struct service *s, struct effects *effects)
{
    if (core->sites.count == 0 || s->active == NONE)
        return;
    if (state_of(core, s)->origin != NO_SITE)
        note_arrival(core, s, effects);
    const struct node *node = core_node_of(core, s->active);
    if (node->site != NO_SITE && node->site == state_of(core, s)->drained &&
        !node->in_maintenance) {
        core_change_service(core, s)->site.drained = NO_SITE;
        core_change_service(core, s)->site.return_until_ms = 0;
    }
}

static int64_t excused_until_ms(const struct vip *vip)
{
    return vip->site == NO_SITE ? 0 : vip->moved_ms + ANNOUNCED_MS;
}

/* A further try is no recovery yet. */
static bool is_group_moving(const struct core *core, const struct service *s)
{
    int32_t head = (int32_t)(s - core_service(core, 0));
    for (int32_t i = head; i != NONE;
         i = core->rules < RULES_PLANNER ? NONE : dependency_next_of_group(core, head, i))
        if (ledger_is_moving(core_service(core, i)))
            return true;
    return false;
}

int64_t site_watch(struct core *core, struct service *s)
{
    if (site_of_service(core, s) == NO_SITE)
        return NEVER_MS;
    /* A head is not critical while it waits because of a service that belongs with it. */
    bool is_failing = s->verdict == STATE_CRITICAL || s->rule == RULE_SITE_WAIT ||
                      (core->rules >= RULES_PLANNER &&
                       dependency_is_group_down(core, (int32_t)(s - core_service(core, 0))));
    if (is_failing && state_of(core, s)->failing_ms == 0)
        core_change_service(core, s)->site.failing_ms = core->at_ms;
    else if (!is_failing && state_of(core, s)->failing_ms != 0 && !is_group_moving(core, s))
        core_change_service(core, s)->site.failing_ms = 0;
    int64_t wake_ms =
        site_of_return(core, s) == NO_SITE ? NEVER_MS : state_of(core, s)->return_until_ms;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        int64_t until_ms = excused_until_ms(core_vip(core, i));
        if (until_ms > core->at_ms && until_ms < wake_ms)
            wake_ms = until_ms;
    }
    return wake_ms;
}

/* ---------------------------------------------------------------- rule 37 */

uint32_t site_begin_drain(struct core *core, uint8_t site)
{
    uint32_t count = 0;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        uint8_t earlier = state_of(core, s)->drained;
        if (earlier == site)
            core_change_service(core, s)->site.return_until_ms = 0;
        if (site_of_service(core, s) != site)
            continue;
        count++;
        /* A service that has come from a site that is still drained belongs to that one. */
        if (earlier == NO_SITE || !is_drained(core, s, earlier)) {
            core_change_service(core, s)->site.drained = site;
            core_change_service(core, s)->site.return_until_ms = 0;
        }
    }
    return count;
}

uint32_t site_begin_return(struct core *core, uint8_t site)
{
    uint32_t count = 0;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        if (state_of(core, s)->drained != site)
            continue;
        count += ledger_is_moving(s) || site_of_service(core, s) != site;
        if (dependency_head(core, i) == i)
            core_change_service(core, s)->site.return_until_ms = core->at_ms + SITE_RETURN_MS;
        stale_service(core, i);
    }
    return count;
}

uint8_t site_of_return(const struct core *core, const struct service *s)
{
    const struct site_state *state = state_of(core, s);
    return state->return_until_ms > core->at_ms ? state->drained : NO_SITE;
}

/* ---------------------------------------------------------------- addresses */

bool site_allows_vip(const struct core *core, const struct vip *vip, int32_t node)
{
    return vip->site == NO_SITE || vip->site == core_node(core, node)->site;
}

bool site_vip_is_unused(const struct core *core, const struct vip *vip)
{
    if (vip->site == NO_SITE || vip->phase != VIP_FREE || vip->service == NONE)
        return false;
    const struct service *s = core_service(core, vip->service);
    bool is_early = ledger_awaited(s) == COMMAND_GRANT; /* It may come before the start. */
    return vip->site != site_of_member(core, is_early ? s->target : s->active);
}

bool site_excuses_check(const struct core *core, const struct check *check)
{
    const struct vip *vip = check->scope == SCOPE_VIP ? core_vip(core, check->target) : NULL;
    if (vip == NULL || vip->site == NO_SITE)
        return false;
    return vip->phase == VIP_FREE ||
           (check->verdict != STATE_OK && check->since_ms <= vip->moved_ms &&
            core->at_ms < excused_until_ms(vip));
}

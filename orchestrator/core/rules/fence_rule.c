#include "orchestrator/core/rules/fence_rule.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/controllers.h"

bool fence_can(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    return node_is_off(node) || node->fence_timeout_ms > 0;
}

static bool may_be_spared(const struct service *s)
{
    bool is_asked = ledger_is_moving(s) && ledger_was_moved_by(s, RULE_OPERATOR);
    return s->fencing != FENCING_REQUIRED && !is_asked;
}

/* Rule 31: may this service not have a node switched off that is hidden behind its parents? */
static bool is_spared(const struct core *core, int32_t i, const struct service *s)
{
    return may_be_spared(s) && mass_failure_is_hidden(core, i) && !node_is_off(core_node(core, i));
}

static void settle_hidden(const struct core *core, int32_t i, const char *why,
                          struct rule_trace *trace, struct decision *d)
{
    const struct node *node = core_node(core, i);
    rule_decide(d, trace, RULE_HIDDEN,
                "%s, which may be healthy behind %s, which is down: waiting for that; if %s is "
                "off, run 'ephorctl fence %s --done'",
                why, core_node(core, mass_failure_node(core, i))->name, node->name, node->name);
}

bool fence_frees(const struct core *core, int32_t i, const struct service *s, const char *what,
                 struct rule_trace *trace, struct decision *d)
{
    const char *name = core_node(core, i)->name;
    char why[LINE_SIZE];
    if (is_spared(core, i, s)) {
        text_format(why, sizeof(why), _("it may still %s on %s"), what, name);
        settle_hidden(core, i, why, trace, d);
        return false;
    }
    if (fence_can(core, i))
        return true;
    rule_decide(d, trace, RULE_STOP_FAILED,
                "it may still %s on %s, which is unreachable and has no fence devices: once it is "
                "off, run 'ephorctl fence %s --done'",
                what, name, name);
    return false;
}

/* ---------------------------------------------------------------- should it be switched off? */

/* An address that its holder has to let go of by its own word, which it cannot give. */
static bool is_withheld(const struct core *core, int32_t node, const struct vip *vip,
                        struct fence_wish *wish)
{
    if (vip->holder != node || vip->phase != VIP_RELEASING || !vip_is_strict(core, vip) ||
        node_is_reached(core_node(core, node)))
        return false;
    wish->since_ms = vip->since_ms;
    text_format(wish->why, LINE_SIZE, _("it may still answer for %s"), vip->address);
    return true;
}

static bool waits_for_vip(const struct core *core, int32_t node, const struct service *s,
                          struct fence_wish *wish)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (is_withheld(core, node, core_vip(core, i), wish))
            return true;
    return false;
}

/* Checks may pass without the service, so they count only for what a boot may have started. */
static bool is_seen_active(const struct core *core, int32_t member)
{
    return findings_show_active(core, member) && (probe_of(core, member)->monitor != MONITOR_NONE ||
                                                  core_node_of(core, member)->former_boot != 0);
}

/* ONE-PRIMARY: a second instance is active, and its stop has failed. */
static bool is_second(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    bool is_unwanted = s->active != NONE ? s->active != member : s->rule == RULE_ORDERED;
    return core->rules >= RULES_PLANNER && core_member_more(core, m)->failed_stops > 0 &&
           is_seen_active(core, member) && s->fencing != FENCING_NONE && is_unwanted &&
           !ledger_is_moving(s) && core_node(core, m->node)->fence_timeout_ms > 0 &&
           !node_is_off(core_node(core, m->node));
}

/* PROBE-FIRST: a service waits for a node that has died before it was known what runs there. One
 * that has never answered may only have a wrong address. */
static bool is_unexplored(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    const struct node *node = core_node_of(core, member);
    return core->rules >= RULES_PLANNER && s->active == NONE && s->rule == RULE_PROBE_FIRST &&
           s->verdict == STATE_CRITICAL && !s->is_observed &&
           node_standing(node) == STANDING_LOST && node->is_silent && node->boot != 0 &&
           node->fence_timeout_ms > 0 && instances_is_rival(core, member);
}

/* A stop that fails on several nodes has a faulty command, which is worth none of them. */
static bool is_last_instance(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != member && !ledger_instance_of(core, i)->is_halted &&
            !ledger_is_unstarted(core, i) && !node_is_unreachable(core_node_of(core, i)))
            return false;
    return true;
}

static bool is_down_for_a_stop(const struct core *core, const struct service *s)
{
    return s->has_users && s->rule == RULE_STOP_FAILED && s->active != NONE &&
           core_member(core, s->active)->verdict == STATE_CRITICAL;
}

/* ORDERED: the failed stop of this clone's instance keeps a service beneath it down, which could
 * run without this node. */
static bool holds_outage(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    struct tie_walk walk;
    if (ledger_instance_of(core, member)->failed_halts == 0 || node->fence_timeout_ms == 0 ||
        !node_is_reached(node) || core_service(core, m->service)->fencing == FENCING_NONE ||
        !is_last_instance(core, member))
        return false;
    tie_walk_begin(&walk, core, m->service, WALK_DOWN);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;) {
        const struct service *base = core_service(core, i);
        int32_t head = dependency_head(core, i);
        if (is_down_for_a_stop(core, base) && !base->is_observed && pause_of(core, i) == NULL &&
            (core_member(core, base->active)->node != m->node ||
             fit_best(core, head, dependency_member_on(core, head, m->node)) != NONE))
            return true;
    }
    return false;
}

static bool waits_for_service(const struct core *core, int32_t node, int32_t member,
                              struct fence_wish *wish)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    wish->service = core_member(core, member)->service;
    wish->is_spared = is_spared(core, node, s);
    wish->may_wait = wish->is_spared || may_be_spared(s);
    if ((ledger_awaited(s) != COMMAND_FENCE || s->from != member) && !is_second(core, member) &&
        !is_unexplored(core, member) && !holds_outage(core, member))
        return waits_for_vip(core, node, s, wish);
    wish->since_ms = s->since_ms;
    text_format(wish->why, LINE_SIZE, _("%s may still run there"), service_name(s));
    return true;
}

/* Of an address that has left the policy only if it is there again, under another name or with
 * another service: else nobody needs it, and it is not worth a node. */
static bool waits_for_retired(const struct core *core, int32_t node, struct fence_wish *wish)
{
    for (int32_t r = core_vip_count(core) - 1; r >= 0 && core_vip(core, r)->is_retired; r--)
        if (is_withheld(core, node, core_vip(core, r), wish) &&
            vip_is_back(core, core_vip(core, r)))
            return true;
    return false;
}

bool fence_is_wanted(const struct core *core, int32_t i, struct fence_wish *wish)
{
    const struct node *node = core_node(core, i);
    bool is_wanted = false;
    wish->service = NONE;
    wish->is_spared = false;
    wish->may_wait = true;
    if (node->fence_author[0] != '\0') {
        text_format(wish->why, LINE_SIZE, "asked by %s", node->fence_author);
        return true;
    }
    for (int32_t m = node->members; m != NONE; m = core_member(core, m)->next_on_node) {
        struct fence_wish own;
        if (!waits_for_service(core, i, m, &own))
            continue;
        if (!is_wanted || !own.may_wait)
            *wish = own;
        is_wanted = true;
        if (!own.may_wait)
            return true;
    }
    if (is_wanted || !waits_for_retired(core, i, wish))
        return is_wanted;
    wish->is_spared = mass_failure_is_hidden(core, i);
    return true;
}

int32_t fence_awaited(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct fence_wish wish;
    if (ledger_awaited(s) == COMMAND_FENCE)
        return core_member(core, s->from)->node;
    for (int32_t i = s->vips; i != NONE && ledger_is_moving(s); i = core_vip(core, i)->next)
        if (is_withheld(core, core_vip(core, i)->holder, core_vip(core, i), &wish))
            return core_vip(core, i)->holder;
    return NONE;
}

const char *core_vip_help(const struct core *core, int32_t i, char text[LINE_SIZE])
{
    const struct vip *vip = core_vip(core, i);
    struct fence_wish wish;
    struct decision d;
    if (vip->holder != NONE && is_withheld(core, vip->holder, vip, &wish)) {
        fence_decide(core, vip->holder, NULL, &d);
        text_copy(text, LINE_SIZE, d.text);
        return text;
    }
    if (site_vip_is_unused(core, vip))
        return vip_phase_help(VIP_UNUSED);
    if (vip->is_foreign)
        return _("Ephor did not add it there: remove it there");
    if (vip->denied_ms > 0)
        return _("this node cannot acquire it: see the journal for the reason");
    if (vip->phase == VIP_HELD && route_vip_fault(core, vip) != NULL)
        return route_vip_fault(core, vip);
    if (vip_is_unpublished(vip))
        return _("its provider has not routed it there yet, and keeps trying");
    if (vip->phase == VIP_RELEASING && vip_is_strict(core, vip))
        return _("its holder has to release it and confirm that");
    return vip_phase_help((enum vip_phase)vip->phase);
}

/* A controller whose actor works on it can have the service stopped: it is to lead first. */
static uint32_t reached_by(const struct core *core, const struct node *node)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (!node_is_reached(node) && node->reach_by[seat - 1] == REACH_UP &&
            seat != core->leader && core->controllers[seat - 1].votes && core_sees(core, seat))
            return seat;
    return 0;
}

/* Who is to lead reaches all that the leader reaches. If there is no such one, nobody will ever ask
 * the node, and it is not spared for ever. */
static bool is_left_to_others(const struct core *core, const struct node *node,
                              struct rule_trace *trace, struct decision *d)
{
    uint32_t seat = reached_by(core, node);
    if (seat == 0)
        return false;
    uint32_t next = core_better_leader(core);
    int64_t until_ms = node->reach_since_ms + FENCE_LEFT_MS;
    char wait[32];
    if (next != 0 && node->reach_by[next - 1] == REACH_UP) {
        rule_decide(d, trace, RULE_FENCE, "%s still reaches %s and should become the leader first",
                    core->controllers[next - 1].name, node->name);
        return true;
    }
    if (core->at_ms >= until_ms)
        return false;
    rule_wake(d, until_ms);
    rule_decide(d, trace, RULE_FENCE,
                "%s still reaches %s, but not all nodes that %s reaches; waiting for another %s",
                core->controllers[seat - 1].name, node->name, core->leader_name,
                rule_time_left(core, trace, until_ms, wait));
    return true;
}

/* Rule 31 holds only when the parents were judged, and they are asked when the node is lost. */
static bool is_to_be_known(const struct core *core, int32_t i, const struct fence_wish *wish,
                           struct rule_trace *trace, struct decision *d)
{
    const struct node *node = core_node(core, i);
    int64_t known_ms = node_is_reached(node) ? 0 : mass_failure_known_ms(core, i);
    char wait[32];
    if (!wish->may_wait || core->at_ms >= known_ms)
        return false;
    rule_wake(d, known_ms);
    rule_decide(d, trace, RULE_FENCE,
                "checking %s first, through which it is reached; waiting for another %s",
                core_node(core, node->parents[0])->name,
                rule_time_left(core, trace, known_ms, wait));
    return true;
}

int64_t fence_affordable_ms(const struct core *core, const struct node *node)
{
    return fence_is_paid(node) ? 0
                               : budget_next_ms(&core->fences, core->at_ms, core->fences_window_ms,
                                                core->fences_max);
}

/* When a network returns, its nodes answer one after the other. The silence of this one therefore
 * counts only since another member of the service has been reached. */
static int64_t find_silence_ms(const struct core *core, const struct node *node, int32_t service)
{
    int64_t lost_ms = controllers_lost_node_ms(core, node), reached_ms = NEVER_MS;
    if (core->rules < RULES_PLANNER || service == NONE)
        return lost_ms;
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct node *other = core_node_of(core, i);
        if (node_is_reached(other) && other->reach_since_ms < reached_ms)
            reached_ms = other->reach_since_ms;
    }
    return reached_ms != NEVER_MS && reached_ms > lost_ms ? reached_ms : lost_ms;
}

/* Rule 23 has a time and a budget. */
static bool is_too_soon(const struct core *core, int32_t i, const struct fence_wish *wish,
                        struct rule_trace *trace, struct decision *d)
{
    const struct node *node = core_node(core, i);
    int64_t budget_ms = fence_affordable_ms(core, node);
    int64_t after_ms =
        (node_is_reached(node) ? wish->since_ms : find_silence_ms(core, node, wish->service)) +
        core->fence_after_ms;
    char wait[32];
    if (core->at_ms < after_ms) {
        rule_wake(d, after_ms);
        rule_decide(d, trace, RULE_FENCE,
                    "%s will be checked again in a moment; waiting for another %s", node->name,
                    rule_time_left(core, trace, after_ms, wait));
        return true;
    }
    if (budget_ms <= core->at_ms)
        return false;
    rule_wake(d, budget_ms);
    rule_decide(d, trace, RULE_FENCE, "%u nodes were already switched off%s%s",
                budget_used(&core->fences, core->at_ms, core->fences_window_ms),
                budget_ms == NEVER_MS ? "" : _("; no other one for "),
                budget_ms == NEVER_MS ? "" : rule_time_left(core, trace, budget_ms, wait));
    return true;
}

/* Nobody asked for it: may it be done automatically? */
static bool is_held_back(const struct core *core, int32_t i, const struct fence_wish *wish,
                         struct rule_trace *trace, struct decision *d)
{
    if (!decide_is_automatic(core, wish->service, trace, d) ||
        decide_is_held(core, i, wish->service, trace, d) ||
        is_left_to_others(core, core_node(core, i), trace, d))
        return true;
    if (core->rules >= RULES_ISOLATED_LEADER && controllers_is_leader_isolated(core)) {
        const char *name = core_node(core, i)->name;
        rule_decide(d, trace, RULE_FENCE,
                    "%s may be healthy, because the leader %s may be disconnected itself; to go "
                    "on, run 'ephorctl fence %s'",
                    name, core->leader_name, name);
        return true;
    }
    if (wish->is_spared) {
        settle_hidden(core, i, wish->why, trace, d);
        return true;
    }
    return is_too_soon(core, i, wish, trace, d) || is_to_be_known(core, i, wish, trace, d);
}

void fence_decide(const struct core *core, int32_t i, struct rule_trace *trace, struct decision *d)
{
    const struct node *node = core_node(core, i);
    struct fence_wish wish = {.service = NONE, .why = ""};
    *d = (struct decision){.target = NONE, .wake_ms = NEVER_MS};
    if (node_is_being_fenced(node) || node_is_off(node)) {
        rule_decide(d, trace, RULE_FENCE, "%s: %s", node->name,
                    fence_help((enum fence)node->fence));
        return;
    }
    fence_is_wanted(core, i, &wish);
    if (!fence_can(core, i)) {
        rule_decide(d, trace, RULE_STOP_FAILED,
                    "%s, which is unreachable and has no fence devices: once %s is off, run "
                    "'ephorctl fence %s --done'",
                    wish.why, node->name, node->name);
        return;
    }
    if (node->fence_author[0] == '\0' && is_held_back(core, i, &wish, trace, d))
        return;
    rule_decide(d, trace, RULE_FENCE, "switch %s off: %s", node->name, wish.why);
    d->acts = true;
}

bool fence_explain_failure(const struct core *core, int32_t i, struct rule_trace *trace,
                           struct decision *d)
{
    const struct node *node = core_node(core, i);
    if (node->fence == FENCE_FAILED)
        rule_decide(d, trace, RULE_FENCE,
                    "%s could not be switched off (%s), and Ephor tries again; if it is off, run "
                    "'ephorctl fence %s --done'",
                    node->name, node->fence_text, node->name);
    return node->fence == FENCE_FAILED;
}

bool fence_may_be_wanted(const struct core *core)
{
    for (int32_t i = 0; i < core_vip_count(core); i++)
        if (core_vip(core, i)->phase == VIP_RELEASING)
            return true;
    for (int32_t i = 0; (i = stale_next_busy(core, i)) != NONE; i++)
        if (ledger_awaited(core_service(core, i)) == COMMAND_FENCE)
            return true;
    for (int32_t i = 0; (i = stale_next_critical(core, i)) != NONE; i++) {
        if (core->rules >= RULES_PLANNER && is_down_for_a_stop(core, core_service(core, i)))
            return true;
        for (int32_t m = 0; m < core_service(core, i)->member_count; m++)
            if (is_second(core, core_service(core, i)->member_first + m) ||
                is_unexplored(core, core_service(core, i)->member_first + m))
                return true;
    }
    return false;
}

bool fence_is_due(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    struct fence_wish wish;
    if (node->fence_timeout_ms == 0 || node_is_condemned(node) ||
        !waits_for_service(core, m->node, member, &wish) ||
        !fence_is_wanted(core, m->node, &wish) || wish.service != m->service)
        return false;
    fence_decide(core, m->node, NULL, d);
    d->target = member;
    return d->acts;
}

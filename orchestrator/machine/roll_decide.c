/* The next step of a roll. A problem before the command returns the node to service; one from the
 * command on leaves it in maintenance until an operator decides. */

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/machine/roll_obstacles.h"

#include <string.h>

enum {
    RETURNS_MAX = 4, /* services on their way back to one node; below COMMANDS_NODE_MAX */
    SIGNALLED = 128, /* a shell adds the number of the signal */
};

static void enter(struct roll_decision *d, Ephor__RollPhase phase)
{
    d->action = ROLL_ENTER;
    d->phase = phase;
}

static void halt(struct roll_decision *d)
{
    d->action = ROLL_HALT;
    d->is_problem = true;
}

/* A node on which an earlier attempt ran is not trusted with services. */
static void undo(struct roll_decision *d, bool is_problem)
{
    enter(d, d->node->has_run ? ROLL_PHASE(WAITING) : ROLL_PHASE(RETURNING));
    d->is_problem = is_problem;
}

/* Adds the limit to what d->text waits for, if it is over. */
static bool is_overdue(const struct roll_view *view, int64_t since_ms, int64_t limit_ms,
                       struct roll_decision *d)
{
    char awaited[LINE_SIZE], limit[32];
    if (limit_ms > view->roll->plan->timeout_ms)
        limit_ms = view->roll->plan->timeout_ms;
    if (view->at_ms - since_ms < limit_ms)
        return false;
    text_copy(awaited, sizeof(awaited), d->text);
    return roll_because(d->text, "timeout after %s: %s",
                        text_from_duration(limit, sizeof(limit), limit_ms), awaited);
}

static void halt_if_overdue(const struct roll_view *view, struct roll_decision *d)
{
    if (is_overdue(view, d->node->since_ms, ROLL_TIMEOUT_MAX_MS, d))
        halt(d);
}

/* No command starts for a reason that is no problem. */
static bool is_suspended(const struct roll_view *view, char why[LINE_SIZE])
{
    if (!ROLL_IS(view->roll, RUNNING))
        return roll_because(why, "the roll is %s", roll_state_name(view->roll->state));
    return !roll_is_within_hours(view) && roll_because(why, "it is outside the hours of the roll");
}

static bool is_held(const struct roll_view *view, int32_t service, char why[LINE_SIZE])
{
    struct decision held;
    return !decide_is_allowed(view->core, service, NULL, &held) &&
           roll_because(why, "Ephor takes no automatic actions: %s", held.text);
}

static bool is_forbidden(const struct roll_view *view, char why[LINE_SIZE])
{
    return !roll_is_allowed(view->policy, view->roll->plan->command) &&
           roll_because(why, "roll.commands no longer allows the command");
}

/* ---------------------------------------------------------------- before the command */

/* Load balancers that poll the API need time to notice the maintenance. */
static bool awaits_balancers(const struct roll_view *view, const Ephor__RollNode *entry,
                             int32_t node, char why[LINE_SIZE])
{
    ROLL_EACH_MEMBER(m, view->core, node)
    {
        const struct service *s = core_service(view->core, core_member(view->core, m)->service);
        if (s->is_spread && s->vips == NONE &&
            view->at_ms - entry->began_ms < view->roll->plan->settle_ms)
            return roll_because(why, "load balancers of %s get time to drain %s", service_name(s),
                                entry->name);
    }
    return false;
}

static void decide_drain(const struct roll_view *view, int32_t node, struct roll_decision *d)
{
    const Ephor__RollNode *entry = d->node;
    if (is_suspended(view, d->text)) {
        undo(d, false);
    } else if (!core_node(view->core, node)->in_maintenance) {
        roll_because(d->text, "the maintenance of %s was ended during its drain", entry->name);
        undo(d, entry->owns_maintenance);
    } else if (is_forbidden(view, d->text) || roll_is_needed(view, entry, node, d->text)) {
        undo(d, true);
    } else if (awaits_balancers(view, entry, node, d->text)) {
        return;
    } else if (roll_is_undrained(view, entry, node, d->text) || is_held(view, NONE, d->text) ||
               roll_has_casualty(view, d->text) || roll_refuses_node(view, node, d->text) ||
               roll_costs_quorum(view, node, d->text)) {
        if (is_overdue(view, entry->since_ms, ROLL_PATIENCE_MS + view->roll->plan->settle_ms, d))
            undo(d, true);
    } else if (!roll_hosts_leader(view, node)) {
        enter(d, ROLL_PHASE(COMMAND));
    } else if (entry->phase != ROLL_PHASE(HANDOVER)) {
        enter(d, ROLL_PHASE(HANDOVER));
    } else {
        roll_because(d->text, "the leader runs on %s and has not handed over", entry->name);
        if (is_overdue(view, entry->since_ms, ROLL_PATIENCE_MS, d))
            undo(d, true);
    }
}

/* ---------------------------------------------------------------- the command */

static const char *last_line(const char *output)
{
    const char *newline = strrchr(output, '\n');
    return newline == NULL ? output : newline + 1;
}

static bool expects_reboot(const struct roll_view *view, const Ephor__RollNode *entry)
{
    return view->roll->plan->reboots || entry->is_shutting_down;
}

/* Of a command that has ended. A reboot may kill it, or cut the connection, before it succeeds. */
static bool has_failed(const struct roll_view *view, const Ephor__RollNode *entry,
                       char why[LINE_SIZE])
{
    bool reboots = expects_reboot(view, entry);
    if (entry->result == ROLL_RESULT(EXITED))
        return entry->status != 0 && !(reboots && entry->status > SIGNALLED) &&
               roll_because(why, "the command failed on %s with exit status %u%s%s", entry->name,
                            entry->status, entry->output[0] == '\0' ? "" : ": ",
                            last_line(entry->output));
    if (entry->result == ROLL_RESULT(REBOOTED) && !entry->has_started)
        return roll_because(why,
                            "%s rebooted before it confirmed the start of the command: it is "
                            "unknown whether the command ran",
                            entry->name);
    if (entry->result == ROLL_RESULT(REBOOTED))
        return !reboots && roll_because(why,
                                        "%s rebooted during the command, whose result is "
                                        "unknown; --reboot would expect that",
                                        entry->name);
    return !reboots &&
           roll_because(why,
                        "the command ended on %s without an exit status: its result is unknown",
                        entry->name);
}

static void decide_command(const struct roll_view *view, struct roll_decision *d)
{
    const Ephor__RollNode *entry = d->node;
    if (entry->result <= ROLL_RESULT(STARTED)) {
        roll_because(d->text,
                     entry->has_started ? "the command has not ended on %s"
                                        : "%s has not confirmed the start of the command",
                     entry->name);
        halt_if_overdue(view, d);
    } else if (entry->result == ROLL_RESULT(REFUSED)) {
        roll_because(d->text, "%s refused the command: %s", entry->name, entry->output);
        undo(d, true);
    } else if (entry->result == ROLL_RESULT(NOT_RUN)) {
        roll_because(d->text, "the command could not be started on %s in time", entry->name);
        undo(d, view->at_ms - entry->since_ms >= ROLL_START_MS);
        if (!d->is_problem)
            enter(d, ROLL_PHASE(DRAINING)); /* which knows why it was withheld */
    } else if (entry->accepted != entry->result && has_failed(view, entry, d->text)) {
        halt(d);
    } else {
        enter(d, expects_reboot(view, entry) ? ROLL_PHASE(REBOOTING) : ROLL_PHASE(VERIFYING));
    }
}

static void decide_reboot(const struct roll_view *view, struct roll_decision *d)
{
    if (d->node->has_rebooted) {
        enter(d, ROLL_PHASE(VERIFYING));
        return;
    }
    roll_because(d->text, "%s has not returned with a new boot id", d->node->name);
    halt_if_overdue(view, d);
}

bool roll_order_of(const struct roll_view *view, const Ephor__RollNode *entry,
                   Ephor__RollOrder *order)
{
    char why[LINE_SIZE];
    bool awaits_result =
        entry->phase == ROLL_PHASE(COMMAND) && entry->result <= ROLL_RESULT(STARTED);
    bool awaits_reboot = entry->phase == ROLL_PHASE(REBOOTING) && !entry->has_rebooted;
    int32_t node = awaits_result || awaits_reboot ? core_find_node(view->core, entry->name) : NONE;
    if (node == NONE || view->cluster == NULL)
        return false;
    ephor__roll_order__init(order);
    order->node = entry->name;
    order->id = entry->order;
    order->boot = entry->boot;
    order->awaits_reboot = awaits_reboot;
    order->may_start = awaits_result && !entry->has_started && entry->problem[0] == '\0' &&
                       view->at_ms - entry->since_ms < ROLL_START_MS &&
                       core_node(view->core, node)->in_maintenance && !is_suspended(view, why) &&
                       !is_forbidden(view, why) && !is_held(view, NONE, why) &&
                       !roll_is_undrained(view, entry, node, why) &&
                       !roll_hosts_leader(view, node) && !roll_costs_quorum(view, node, why);
    return true;
}

/* ---------------------------------------------------------------- after the command */

static void decide_health(const struct roll_view *view, int32_t node, struct roll_decision *d)
{
    const Ephor__RollNode *entry = d->node;
    char span[32];
    bool is_settling = entry->phase == ROLL_PHASE(SETTLING);
    if (roll_is_unhealthy(view, entry, node, d->text)) {
        if (is_settling)
            enter(d, ROLL_PHASE(VERIFYING));
        else
            halt_if_overdue(view, d);
    } else if (!is_settling) {
        enter(d, ROLL_PHASE(SETTLING));
    } else if (view->at_ms - entry->healthy_ms >= view->roll->plan->settle_ms ||
               roll_is_needed(view, entry, node, d->text)) {
        enter(d, ROLL_PHASE(RETURNING));
    } else {
        roll_because(d->text, "%s has to stay healthy for %s", entry->name,
                     text_from_duration(span, sizeof(span), view->roll->plan->settle_ms));
    }
}

enum way_back { WAY_THERE, WAY_MOVING, WAY_CLOSED, WAY_OPEN, WAY_FAILED };

/* The way back is not worth switching a node off, nor the risk that fencing = "none" accepts. */
static bool is_beyond_stop(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    return s->active != NONE &&
           node_is_unreachable(core_node(core, core_member(core, s->active)->node)) &&
           (service_has_stop(s) || core_is_stuck(core, service));
}

static enum way_back way_back_of(const struct roll_view *view, const Ephor__RollNode *entry,
                                 int32_t member, char why[LINE_SIZE])
{
    const struct core *core = view->core;
    int32_t service = core_member(core, member)->service;
    const struct service *s = core_service(core, service);
    const uint64_t *key = roll_find_service(entry, s);
    const char *phase = core_service_phase(core, service), *name = service_name(s);
    char reason[TEXT_SIZE];
    if (key == NULL || s->is_spread || s->is_observed || s->is_stopped || view->roll->plan->stays)
        return WAY_THERE;
    if (strcmp(phase, "steady") != 0) {
        roll_because(why, "%s is %s", name, phase);
        return ledger_is_moving(s) ? WAY_MOVING : WAY_CLOSED;
    }
    if (s->active == member)
        return WAY_THERE;
    if ((*key & ROLL_KEY_REQUESTED) != 0) {
        roll_because(why, "%s could not return to %s: see 'ephorctl why %s'", name, entry->name,
                     name);
        return WAY_FAILED;
    }
    if (dependency_head(core, service) != service)
        roll_because(why, "%s follows %s", name,
                     service_name(core_service(core, dependency_head(core, service))));
    else if (!core_is_fit(core, member, reason))
        roll_because(why, "%s cannot return to %s, because %s", name, entry->name, reason);
    else if (core->rules >= RULES_DECLARED_STOP && is_beyond_stop(core, service))
        roll_because(why, "%s cannot be stopped on %s, which is unreachable", name,
                     core_node(core, core_member(core, s->active)->node)->name);
    else if (!is_held(view, service, why))
        return WAY_OPEN;
    return WAY_CLOSED;
}

/* Returns whether all services are back. */
static bool return_services(const struct roll_view *view, int32_t node, struct roll_decision *d)
{
    uint32_t counts[WAY_FAILED] = {0};
    ROLL_EACH_MEMBER(m, view->core, node)
    {
        enum way_back way = way_back_of(view, d->node, m, d->text);
        if (way == WAY_FAILED) {
            halt(d);
            return false;
        }
        if (counts[way]++ == 0 && way == WAY_OPEN)
            d->service = core_member(view->core, m)->service;
    }
    if (counts[WAY_OPEN] > 0 && counts[WAY_MOVING] < RETURNS_MAX)
        d->action = ROLL_RETURN;
    return counts[WAY_MOVING] + counts[WAY_CLOSED] + counts[WAY_OPEN] == 0;
}

static void decide_return(const struct roll_view *view, int32_t node, struct roll_decision *d)
{
    const Ephor__RollNode *entry = d->node;
    bool is_back = core_node(view->core, node)->in_maintenance ||
                   (return_services(view, node, d) &&
                    !(entry->has_run && roll_is_unhealthy(view, entry, node, d->text)));
    if (is_back)
        enter(d, entry->has_run ? ROLL_PHASE(DONE) : ROLL_PHASE(WAITING));
    else if (d->action == ROLL_WAIT)
        halt_if_overdue(view, d);
}

void roll_decide_node(const struct roll_view *view, Ephor__RollNode *entry, struct roll_decision *d)
{
    int32_t node = core_find_node(view->core, entry->name);
    *d = (struct roll_decision){.node = entry, .service = NONE};
    if (node == NONE) {
        roll_because(d->text, "%s was removed from the policy", entry->name);
        enter(d, ROLL_PHASE(SKIPPED));
        d->is_problem = roll_node_is_in_progress(entry);
    } else if (entry->problem[0] != '\0' || !roll_node_is_in_progress(entry)) {
        text_copy(d->text, sizeof(d->text), entry->problem);
    } else if (view->cluster == NULL) {
        roll_because(d->text, "the leader has changed");
    } else if (entry->phase <= ROLL_PHASE(HANDOVER)) {
        decide_drain(view, node, d);
    } else if (entry->phase <= ROLL_PHASE(REBOOTING) &&
               !core_node(view->core, node)->in_maintenance) {
        d->action = ROLL_MAINTAIN;
    } else if (entry->phase == ROLL_PHASE(COMMAND)) {
        decide_command(view, d);
    } else if (entry->phase == ROLL_PHASE(REBOOTING)) {
        decide_reboot(view, d);
    } else if (entry->phase == ROLL_PHASE(RETURNING)) {
        decide_return(view, node, d);
    } else {
        decide_health(view, node, d);
    }
}

/* ---------------------------------------------------------------- the whole */

/* The next node: a retry first, the leader's last. NULL: see why, which is about the first. */
static Ephor__RollNode *choose_node(const struct roll_view *view, uint32_t in_progress,
                                    char why[LINE_SIZE])
{
    const Ephor__Roll *roll = view->roll;
    Ephor__RollNode *leaders = NULL;
    char other[LINE_SIZE] = "";
    bool is_first = true, has_retry = false;
    for (size_t i = 0; i < roll->n_nodes; i++)
        has_retry |= roll->nodes[i]->phase == ROLL_PHASE(WAITING) && roll->nodes[i]->has_run;
    for (size_t i = 0; i < roll->n_nodes; i++) {
        Ephor__RollNode *entry = roll->nodes[i];
        if (entry->phase != ROLL_PHASE(WAITING) || entry->has_run != has_retry)
            continue;
        int32_t node = core_find_node(view->core, entry->name);
        if (leaders == NULL && roll_hosts_leader(view, node))
            leaders = entry;
        else if (!roll_cannot_begin(view, node, is_first ? why : other))
            return entry;
        else
            is_first = false;
    }
    if (!is_first || leaders == NULL)
        return NULL;
    if (in_progress > 0) {
        roll_because(why, "%s runs the leader, and comes last", leaders->name);
        return NULL;
    }
    return roll_cannot_begin(view, core_find_node(view->core, leaders->name), why) ? NULL : leaders;
}

static void decide_next(const struct roll_view *view, uint32_t in_progress, struct roll_decision *d)
{
    const Ephor__Roll *roll = view->roll;
    /* The first node goes alone: a wrong command then breaks only one. */
    uint32_t limit = roll_count(roll, ROLL_PHASE(DONE)) == 0 ? 1 : roll->plan->parallel;
    if (in_progress >= limit || roll_is_too_wide(view, in_progress + 1, d->text))
        return;
    if (is_suspended(view, d->text) || is_held(view, NONE, d->text)) {
        d->action = roll->blocked_ms != 0 ? ROLL_UNBLOCK : ROLL_WAIT;
        return;
    }
    if (is_forbidden(view, d->text)) {
        d->action = ROLL_STOP;
    } else if (!roll_has_casualty(view, d->text) &&
               (d->node = choose_node(view, in_progress, d->text)) != NULL) {
        enter(d, ROLL_PHASE(DRAINING));
    } else if (in_progress == 0 && roll->blocked_ms == 0) {
        d->action = ROLL_BLOCK;
    } else if (in_progress == 0 && is_overdue(view, roll->blocked_ms, ROLL_PATIENCE_MS, d)) {
        d->action = ROLL_STOP;
    }
    d->is_problem = d->action == ROLL_STOP;
}

void roll_decide(const struct roll_view *view, struct roll_decision *d)
{
    const Ephor__Roll *roll = view->roll;
    uint32_t in_progress = 0;
    *d = (struct roll_decision){.service = NONE};
    if (!roll_is_open(roll) || view->cluster == NULL)
        return;
    for (size_t i = 0; i < roll->n_nodes; i++) {
        if (roll->nodes[i]->phase >= ROLL_PHASE(DONE))
            continue;
        in_progress += roll_node_is_in_progress(roll->nodes[i]);
        roll_decide_node(view, roll->nodes[i], d);
        if (d->action != ROLL_WAIT)
            return;
    }
    *d = (struct roll_decision){.service = NONE};
    if (roll_count(roll, ROLL_PHASE(WAITING)) > 0)
        decide_next(view, in_progress, d);
    else if (in_progress == 0 && !ROLL_IS(roll, STOPPED))
        d->action = ROLL_FINISH;
}

bool roll_step_is_withheld(const struct roll_view *view, const struct roll_decision *d)
{
    return view->core->rules < RULES_DECLARED_STOP && d->action == ROLL_RETURN &&
           core_skippable_stop(view->core, d->service) != NULL;
}

static uint32_t nodes_reached_by(const struct core *core, const char *controller)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (strcmp(core->controllers[seat - 1].name, controller) == 0)
            return controllers_nodes_reached(core, seat);
    return 0;
}

/* A controller that the roll has just rebooted may still be logging in to the nodes. */
const char *roll_next_leader(const struct roll_view *view)
{
    const char *best = NULL;
    bool is_due = false;
    if (!roll_is_open(view->roll) || view->cluster == NULL)
        return NULL;
    for (size_t i = 0; i < view->roll->n_nodes && !is_due; i++) {
        const Ephor__RollNode *entry = view->roll->nodes[i];
        bool is_exposed = entry->phase >= ROLL_PHASE(HANDOVER) &&
                          entry->phase <= ROLL_PHASE(REBOOTING) && entry->problem[0] == '\0';
        int32_t node = is_exposed ? core_find_node(view->core, entry->name) : NONE;
        is_due = node != NONE && roll_hosts_leader(view, node);
    }
    for (size_t i = 0; is_due && i < view->cluster->n_controllers; i++) {
        const Ephor__RollController *c = view->cluster->controllers[i];
        if (c->can_lead && c->is_up && !roll_is_at_risk(view, c, NONE) &&
            (best == NULL ||
             nodes_reached_by(view->core, c->name) > nodes_reached_by(view->core, best)))
            best = c->name;
    }
    return best;
}

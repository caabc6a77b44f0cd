/* The facts of a roll: reports of actors and of the leader, and steps. */

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/roll_requests.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

enum { DAY_MS = 24 * 3600 * 1000, CONTROLLERS_LISTED_MAX = 2 * CONTROLLERS_MAX };

/* ---------------------------------------------------------------- reports */

static void apply_report(Ephor__Roll *roll, const Ephor__RollReport *report,
                         struct effects *effects)
{
    Ephor__RollNode *node = roll_find_node(roll, report->node);
    Ephor__RollResult result = report->result;
    char output[ROLL_OUTPUT_SIZE];
    if (node == NULL || node->order != report->order || result < ROLL_RESULT(STARTED) ||
        result > ROLL_RESULT(REBOOTED) ||
        (node->phase != ROLL_PHASE(COMMAND) && node->phase != ROLL_PHASE(REBOOTING)))
        return;
    if (result == ROLL_RESULT(REBOOTED) && !node->has_rebooted)
        journal_add(effects, SEVERITY_INFO, EVENT_ROLL, node->name,
                    "rebooted: it has a new boot id");
    node->has_rebooted |= result == ROLL_RESULT(REBOOTED);
    if (node->result > ROLL_RESULT(STARTED))
        return;
    bool is_denial = result == ROLL_RESULT(NOT_RUN) || result == ROLL_RESULT(REFUSED);
    if (is_denial && node->has_started) /* the node has lost its record */
        result = ROLL_RESULT(LOST);
    node->result = result;
    node->has_started |= result <= ROLL_RESULT(LOST);
    node->has_run |= node->has_started || result == ROLL_RESULT(REBOOTED);
    node->status = report->status;
    node->is_shutting_down = report->is_shutting_down;
    text_sanitize(output, sizeof(output), report->output, strlen(report->output));
    if (output[0] != '\0')
        message_set_text(&node->output, output);
    if (result == ROLL_RESULT(EXITED))
        journal_add(effects, SEVERITY_INFO, EVENT_ROLL, node->name,
                    "the command ended with exit status %u", node->status);
}

static bool is_cluster_valid(const Ephor__RollCluster *cluster)
{
    return cluster->n_controllers <= CONTROLLERS_LISTED_MAX && cluster->offset_ms > -DAY_MS &&
           cluster->offset_ms < DAY_MS;
}

static void set_cluster(struct rolling *rolling, const Ephor__RollCluster *cluster)
{
    ephor__roll_cluster__free_unpacked(rolling->cluster, NULL);
    rolling->cluster = cluster == NULL ? NULL : message_copy(cluster);
}

/* ---------------------------------------------------------------- steps */

static int by_key(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

static void forget_services(Ephor__RollNode *entry)
{
    free(entry->services);
    entry->services = NULL;
    entry->n_services = 0;
}

static void note_services(Ephor__RollNode *entry, const struct core *core, int32_t node)
{
    size_t count = 0;
    forget_services(entry);
    ROLL_EACH_MEMBER(m, core, node) count++;
    entry->services = calloc(count + 1, sizeof(entry->services[0]));
    PRE(entry->services != NULL);
    ROLL_EACH_MEMBER(m, core, node)
    {
        const struct service *s = core_service(core, core_member(core, m)->service);
        if (s->active == m)
            entry->services[entry->n_services++] = roll_service_key(s);
    }
    qsort(entry->services, entry->n_services, sizeof(entry->services[0]), by_key);
}

static void request(struct fact *step, enum verb verb, const char *service,
                    const Ephor__RollNode *entry, const Ephor__Roll *roll)
{
    step->kind = FACT_REQUEST;
    step->request.verb = verb;
    step->request.service = service;
    step->request.node = entry->name;
    step->request.author = ROLL_AUTHOR;
    step->request.reason = roll->reason;
    step->request.allows_outage = true; /* roll_obstacles.c has judged that */
}

static void begin_node(Ephor__Roll *roll, Ephor__RollNode *entry, const struct core *core,
                       struct fact *step)
{
    int32_t node = core_find_node(core, entry->name);
    uint32_t in_progress = 1;
    for (size_t i = 0; i < roll->n_nodes; i++)
        in_progress += roll_node_is_in_progress(roll->nodes[i]);
    roll->widest = in_progress > roll->widest ? in_progress : roll->widest;
    if (!entry->has_run) {
        note_services(entry, core, node);
        entry->began_ms = step->at_ms;
    }
    if (!core_node(core, node)->in_maintenance) {
        entry->owns_maintenance = true;
        request(step, VERB_MAINTENANCE_ON, "", entry, roll);
    }
}

static void begin_command(Ephor__RollNode *entry, const struct core *core, uint64_t index)
{
    entry->order = index;
    entry->boot = core_node(core, core_find_node(core, entry->name))->boot;
    entry->result = entry->accepted = ROLL_RESULT(NO_RESULT);
    entry->has_started = entry->has_rebooted = entry->is_shutting_down = false;
    entry->status = 0;
    message_set_text(&entry->output, "");
}

/* An operator who has renewed the maintenance meanwhile owns it. */
static void end_maintenance(const Ephor__Roll *roll, Ephor__RollNode *entry,
                            const struct core *core, struct fact *step)
{
    const struct node *node = core_node(core, core_find_node(core, entry->name));
    if (entry->owns_maintenance && strcmp(node->maintenance_author, ROLL_AUTHOR) == 0)
        request(step, VERB_MAINTENANCE_OFF, "", entry, roll);
    entry->owns_maintenance = false;
}

static void enter(Ephor__Roll *roll, Ephor__RollNode *entry, Ephor__RollPhase phase,
                  const struct core *core, struct fact *step)
{
    if (phase == ROLL_PHASE(DRAINING) && entry->phase == ROLL_PHASE(WAITING))
        begin_node(roll, entry, core, step);
    else if (phase == ROLL_PHASE(COMMAND))
        begin_command(entry, core, step->index);
    else if (phase == ROLL_PHASE(SETTLING))
        entry->healthy_ms = step->at_ms;
    else if (phase == ROLL_PHASE(RETURNING))
        end_maintenance(roll, entry, core, step);
    if (phase == ROLL_PHASE(DONE)) {
        entry->took_ms = step->at_ms - entry->began_ms;
        forget_services(entry);
        message_set_text(&entry->output, "");
    }
    /* A node that flaps does not get a new time limit. */
    if (phase != ROLL_PHASE(SETTLING) &&
        (phase != ROLL_PHASE(VERIFYING) || entry->phase != ROLL_PHASE(SETTLING)))
        entry->since_ms = step->at_ms;
    entry->phase = phase;
    message_set_text(&entry->problem, "");
    roll->blocked_ms = 0;
}

/* Changes the roll, and makes `step` a request if the core has to do something. */
static void act(Ephor__Roll *roll, const struct roll_decision *d, const struct core *core,
                struct fact *step)
{
    Ephor__RollNode *entry = d->node;
    if (d->action == ROLL_ENTER) {
        enter(roll, entry, d->phase, core, step);
    } else if (d->action == ROLL_HALT) {
        message_set_text(&entry->problem, d->text);
        entry->accepted = entry->result;
    } else if (d->action == ROLL_MAINTAIN) {
        entry->owns_maintenance = true;
        request(step, VERB_MAINTENANCE_ON, "", entry, roll);
    } else if (d->action == ROLL_RETURN) {
        const struct service *s = core_service(core, d->service);
        *roll_find_service(entry, s) |= ROLL_KEY_REQUESTED;
        request(step, VERB_FAILOVER, service_name(s), entry, roll);
    } else if (d->action == ROLL_BLOCK || d->action == ROLL_UNBLOCK) {
        roll->blocked_ms = d->action == ROLL_BLOCK ? step->at_ms : 0;
    } else if (d->action == ROLL_FINISH) {
        roll->state = EPHOR__ROLL_STATE__ROLL_FINISHED;
        roll->ended_wall_ms = step->wall_ms;
    }
    if (d->is_problem && roll->problem[0] == '\0')
        message_set_text(&roll->problem, d->text);
    if (d->is_problem && !ROLL_IS(roll, CANCELLED))
        roll->state = EPHOR__ROLL_STATE__ROLL_STOPPED;
}

/* An operator's own maintenance, and a node with a problem, are left to the operator. */
static enum node_roll work_on(const Ephor__RollNode *entry)
{
    if (entry->phase == ROLL_PHASE(COMMAND) || entry->phase == ROLL_PHASE(REBOOTING))
        return NODE_ROLL_COMMAND;
    return roll_node_is_in_progress(entry) && entry->owns_maintenance && entry->problem[0] == '\0'
               ? NODE_ROLL_WAITS
               : NODE_ROLL_NONE;
}

/* The core needs to know when it may run a rejoin. */
static void mark_nodes(const Ephor__Roll *roll, struct core *core)
{
    bool is_open = roll_is_open(roll);
    for (size_t i = 0; roll != NULL && core->rules >= RULES_SAFE_MAINTENANCE && i < roll->n_nodes;
         i++) {
        int32_t node = core_find_node(core, roll->nodes[i]->name);
        enum node_roll work = is_open ? work_on(roll->nodes[i]) : NODE_ROLL_NONE;
        if (node == NONE || core_node(core, node)->roll == work)
            continue;
        core_node(core, node)->roll = (uint8_t)work;
        stale_node(core, node);
    }
}

static void journal_step(const Ephor__Roll *roll, const struct roll_decision *d,
                         struct effects *effects)
{
    static const char *const entered[] = {"waits for its turn again",
                                          "draining",
                                          "the leader runs here and hands over",
                                          "running the command",
                                          "waiting for a new boot id",
                                          "waiting until it is healthy",
                                          "healthy; waiting to see that it stays so",
                                          "returning to service",
                                          "done",
                                          "skipped: it is no longer in the policy"};
    const char *object = d->node != NULL ? d->node->name : "roll";
    if (d->is_problem)
        journal_add(effects, SEVERITY_ERROR, EVENT_ROLL, object, "the roll stops: %s", d->text);
    if (d->action == ROLL_ENTER)
        journal_add(effects, SEVERITY_INFO, EVENT_ROLL, object, "%s", entered[d->phase]);
    else if (d->action == ROLL_MAINTAIN)
        journal_add(effects, SEVERITY_WARNING, EVENT_ROLL, object,
                    "stays in maintenance until the command has ended, or the node is skipped");
    else if (d->action == ROLL_FINISH)
        journal_add(effects, SEVERITY_INFO, EVENT_ROLL, object, "finished: %u done, %u skipped",
                    roll_count(roll, ROLL_PHASE(DONE)), roll_count(roll, ROLL_PHASE(SKIPPED)));
}

/* ---------------------------------------------------------------- the interface */

bool rolling_takes(const Ephor__Fact *fact)
{
    return fact_has_times(fact) && (fact->body_case == EPHOR__FACT__BODY_ROLL_REQUEST ||
                                    fact->body_case == EPHOR__FACT__BODY_ROLL_REPORT ||
                                    fact->body_case == EPHOR__FACT__BODY_ROLL_CLUSTER ||
                                    fact->body_case == EPHOR__FACT__BODY_ROLL_STEP);
}

void rolling_apply(struct rolling *rolling, struct core *core, const Ephor__Policy *policy,
                   uint64_t index, uint64_t term, const Ephor__Fact *fact, struct effects *effects)
{
    const struct roll_view view =
        roll_view_of(rolling, core, policy, term, fact->at_ms, fact->wall_ms);
    struct fact step = {.kind = FACT_TICK,
                        .index = index,
                        .term = term,
                        .at_ms = view.at_ms,
                        .wall_ms = fact->wall_ms};
    struct roll_decision d = {.action = ROLL_WAIT};
    /* Controllers of earlier versions skip these facts, and must keep the same state. */
    if (core->rules < RULES_SAFE) {
        if (fact->body_case == EPHOR__FACT__BODY_ROLL_REQUEST)
            roll_apply_request(rolling, &view, fact->roll_request, effects); /* refused */
        return;
    }
    if (fact->body_case == EPHOR__FACT__BODY_ROLL_STEP)
        roll_decide(&view, &d);
    if (d.action != ROLL_WAIT)
        act(rolling->roll, &d, core, &step);
    mark_nodes(rolling->roll, core);
    core_step(core, &step, effects); /* once for each entry, whose index names its orders */
    effects->has_reply = false;
    if (d.action != ROLL_WAIT)
        journal_step(rolling->roll, &d, effects);
    else if (fact->body_case == EPHOR__FACT__BODY_ROLL_REQUEST)
        roll_apply_request(rolling, &view, fact->roll_request, effects);
    else if (fact->body_case == EPHOR__FACT__BODY_ROLL_REPORT)
        apply_report(rolling->roll, fact->roll_report, effects);
    else if (fact->body_case == EPHOR__FACT__BODY_ROLL_CLUSTER &&
             is_cluster_valid(fact->roll_cluster))
        set_cluster(rolling, fact->roll_cluster);
    if (fact->body_case == EPHOR__FACT__BODY_ROLL_REQUEST)
        mark_nodes(rolling->roll, core);
}

static bool is_time(int64_t ms)
{
    return ms >= 0 && ms <= TIME_MAX_MS;
}

static bool is_node_valid(const Ephor__RollNode *node)
{
    return text_is_dotted_name(node->name) && (uint32_t)node->phase <= ROLL_PHASE(SKIPPED) &&
           (uint32_t)node->result <= ROLL_RESULT(REBOOTED) && is_time(node->since_ms) &&
           is_time(node->began_ms) && is_time(node->healthy_ms) && node->took_ms >= -TIME_MAX_MS &&
           node->took_ms <= TIME_MAX_MS;
}

bool rolling_is_valid(const Ephor__Snapshot *snapshot)
{
    const Ephor__Roll *roll = snapshot->roll;
    char why[LINE_SIZE];
    if (snapshot->roll_cluster != NULL && !is_cluster_valid(snapshot->roll_cluster))
        return false;
    if (roll == NULL)
        return true;
    for (size_t i = 0; i < roll->n_nodes; i++)
        if (!is_node_valid(roll->nodes[i]))
            return false;
    return !roll_plan_is_invalid(roll->plan, why) && roll->n_nodes <= ROLL_NODES_MAX &&
           (uint32_t)roll->state <= EPHOR__ROLL_STATE__ROLL_FINISHED && is_time(roll->blocked_ms) &&
           is_time(roll->began_wall_ms) && is_time(roll->ended_wall_ms);
}

void rolling_restore(struct rolling *rolling, const Ephor__Snapshot *snapshot)
{
    rolling_close(rolling);
    rolling->roll = snapshot->roll == NULL ? NULL : message_copy(snapshot->roll);
    set_cluster(rolling, snapshot->roll_cluster);
}

void rolling_close(struct rolling *rolling)
{
    ephor__roll__free_unpacked(rolling->roll, NULL);
    rolling->roll = NULL;
    set_cluster(rolling, NULL);
}

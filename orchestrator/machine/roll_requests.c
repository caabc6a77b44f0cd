/* Requests of operators: start, pause, resume, retry, skip, cancel. */
#include "orchestrator/machine/roll_requests.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/machine/hours.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

enum { COMMAND_PART_SIZE = 200 };

/* ---------------------------------------------------------------- start */

/* What the journal shows must be what runs. */
static bool is_printable_line(const char *command)
{
    char clean[ROLL_COMMAND_SIZE];
    text_sanitize(clean, sizeof(clean), command, strlen(command));
    return command[strspn(command, " ")] != '\0' && strcmp(clean, command) == 0 &&
           strpbrk(command, "\n\t") == NULL;
}

bool roll_plan_is_invalid(const Ephor__RollPlan *plan, char why[LINE_SIZE])
{
    if (plan == NULL || !is_printable_line(plan->command))
        return roll_because(why, "the command must be one line of 1 to %d printable bytes",
                            ROLL_COMMAND_SIZE - 1);
    if (plan->parallel < 1 || plan->parallel > ROLL_NODES_MAX)
        return roll_because(why, "parallel must be a number from 1 to %d", ROLL_NODES_MAX);
    if (plan->timeout_ms < 1000 || plan->timeout_ms > ROLL_TIMEOUT_MAX_MS)
        return roll_because(why, "the timeout must be from 1s to 7d");
    if (plan->settle_ms < 0 || plan->settle_ms > ROLL_TIMEOUT_MAX_MS)
        return roll_because(why, "the time to settle must be from 0s to 7d");
    if (plan->n_hours > HOURS_MAX)
        return roll_because(why, "a roll has at most %d hours", HOURS_MAX);
    for (size_t i = 0; i < plan->n_hours; i++) {
        Ephor__Hours hours = EPHOR__HOURS__INIT;
        if (strlen(plan->hours[i]) >= HOURS_TEXT_SIZE || !hours_read(plan->hours[i], &hours))
            return roll_because(why, "'%.60s' are not hours such as \"mon-fri 22:00-06:00\"",
                                plan->hours[i]);
    }
    return false;
}

bool roll_refuses_plan(const struct roll_view *view, const Ephor__RollRequest *request,
                       char why[LINE_SIZE])
{
    if (view->core->rules < RULES_SAFE)
        return roll_because(why, "not all controllers support rolling maintenance: upgrade them "
                                 "first; 'ephorctl cluster status' shows their versions");
    if (request->verb != ROLL_VERB(START))
        return !roll_is_open(view->roll) && roll_because(why, "no roll is in progress");
    if (roll_plan_is_invalid(request->plan, why))
        return true;
    if (!roll_is_allowed(view->policy, request->plan->command))
        return roll_because(why, "the configuration does not allow this command: add it to "
                                 "roll.commands, then run 'ephorctl config apply'");
    if (roll_is_open(view->roll))
        return roll_because(why, "another roll is %s: see 'ephorctl roll status'",
                            ROLL_IS(view->roll, CANCELLED) ? "finishing its last nodes"
                                                           : roll_state_name(view->roll->state));
    return view->cluster == NULL &&
           roll_because(why, "the leader or the policy has just changed; try again in a moment");
}

bool roll_needs_newer_rules(const struct core *core, Ephor__RollVerb verb, char why[LINE_SIZE])
{
    bool continues = verb == ROLL_VERB(RESUME) || verb == ROLL_VERB(RETRY);
    for (int32_t i = 0; core->rules < RULES_DECLARED_STOP && i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        const char *node = core_skippable_stop(core, i);
        if (verb == ROLL_VERB(START) && service_has_stop(s) && s->member_count > 1)
            return roll_because(
                why,
                "with earlier controllers, a roll could start %s on two nodes: "
                "upgrade them first; 'ephorctl cluster status' shows their versions",
                service_name(s));
        if (continues && node != NULL)
            return roll_because(why, "%s may still run on %s: see 'ephorctl why %s'",
                                service_name(s), node, service_name(s));
    }
    return false;
}

static void add_node(Ephor__Roll *roll, const char *name)
{
    Ephor__RollNode *node = malloc(sizeof(*node));
    PRE(node != NULL);
    ephor__roll_node__init(node);
    message_set_text(&node->name, name);
    roll->nodes[roll->n_nodes++] = node;
}

static bool add_nodes(Ephor__Roll *roll, const struct core *core, const Ephor__RollRequest *request,
                      char why[LINE_SIZE])
{
    size_t room = (size_t)core_node_count(core) + 1;
    for (size_t i = 0; i < request->n_nodes; i++)
        if (core_find_node(core, request->nodes[i]) == NONE)
            return !roll_because(why, "there is no node '%.60s'", request->nodes[i]);
    bool *is_added = calloc(room, sizeof(*is_added));
    roll->nodes = calloc(room, sizeof(roll->nodes[0]));
    PRE(roll->nodes != NULL && is_added != NULL);
    for (int32_t i = 0; request->n_nodes == 0 && i < core_node_count(core); i++)
        if (!core_node(core, i)->is_seen_only)
            add_node(roll, core_node(core, i)->name);
    for (size_t i = 0; i < request->n_nodes; i++) {
        int32_t node = core_find_node(core, request->nodes[i]);
        if (!is_added[node])
            add_node(roll, request->nodes[i]);
        is_added[node] = true;
    }
    free(is_added);
    return (roll->n_nodes > 0 && roll->n_nodes <= ROLL_NODES_MAX) ||
           !roll_because(why, "a roll needs 1 to %d nodes that can run commands", ROLL_NODES_MAX);
}

Ephor__Roll *roll_new(const struct roll_view *view, const Ephor__RollRequest *request,
                      char why[LINE_SIZE])
{
    char author[NAME_SIZE], reason[TEXT_SIZE];
    Ephor__Roll head = EPHOR__ROLL__INIT;
    if (roll_refuses_plan(view, request, why))
        return NULL;
    text_copy(head.author = author, sizeof(author), request->author);
    text_copy(head.reason = reason, sizeof(reason), request->reason);
    head.plan = request->plan;
    head.began_wall_ms = view->wall_ms;
    Ephor__Roll *roll = message_copy(&head);
    if (add_nodes(roll, view->core, request, why))
        return roll;
    ephor__roll__free_unpacked(roll, NULL);
    return NULL;
}

/* All of it, in as many lines as it takes. */
static void journal_command(const Ephor__Roll *roll, struct effects *effects)
{
    char part[COMMAND_PART_SIZE];
    for (const char *rest = roll->plan->command; *rest != '\0'; rest += strlen(part)) {
        text_copy(part, sizeof(part), rest);
        journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, roll->author, "roll command%s: %s",
                    rest == roll->plan->command ? "" : ", continued", part);
    }
}

static bool start(struct rolling *rolling, const struct roll_view *view,
                  const Ephor__RollRequest *request, char reply[LINE_SIZE])
{
    struct roll_view next = *view;
    Ephor__Roll *roll = roll_new(view, request, reply);
    if (roll == NULL)
        return false;
    next.roll = roll;
    for (size_t i = 0; i < roll->n_nodes; i++) {
        if (roll_refuses_node(&next, core_find_node(view->core, roll->nodes[i]->name), reply)) {
            ephor__roll__free_unpacked(roll, NULL);
            return false;
        }
    }
    ephor__roll__free_unpacked(rolling->roll, NULL);
    rolling->roll = roll;
    return roll_because(reply, "roll of %zu node%s started%s", roll->n_nodes,
                        roll->n_nodes == 1 ? "" : "s",
                        roll->plan->allows_outage ? ", with outages allowed" : "");
}

/* ---------------------------------------------------------------- changes */

static bool resume(Ephor__Roll *roll, int64_t at_ms, char reply[LINE_SIZE])
{
    for (size_t i = 0; i < roll->n_nodes; i++) {
        Ephor__RollNode *node = roll->nodes[i];
        if (node->problem[0] == '\0')
            continue;
        message_set_text(&node->problem, "");
        node->since_ms = at_ms;
        for (size_t k = 0; k < node->n_services; k++)
            node->services[k] &= ~ROLL_KEY_REQUESTED;
    }
    roll->state = EPHOR__ROLL_STATE__ROLL_RUNNING;
    roll->blocked_ms = 0;
    message_set_text(&roll->problem, "");
    return roll_because(reply, "roll resumed");
}

/* The only way to run the command a second time on a node. */
static bool retry(Ephor__Roll *roll, int64_t at_ms, char reply[LINE_SIZE])
{
    uint32_t count = 0;
    for (size_t i = 0; i < roll->n_nodes; i++) {
        const Ephor__RollNode *node = roll->nodes[i];
        if (node->problem[0] != '\0' && node->result <= ROLL_RESULT(STARTED) && node->order != 0)
            return !roll_because(reply,
                                 "the command may still run on %s: resume to wait for it, or "
                                 "skip the node",
                                 node->name);
    }
    for (size_t i = 0; i < roll->n_nodes; i++) {
        if (roll->nodes[i]->problem[0] != '\0' && roll->nodes[i]->has_run) {
            roll->nodes[i]->phase = ROLL_PHASE(WAITING);
            count++;
        }
    }
    resume(roll, at_ms, reply);
    return count == 0 || roll_because(reply, "roll resumed: the command runs again on %u node%s",
                                      count, count == 1 ? "" : "s");
}

static bool skip(Ephor__Roll *roll, const struct core *core, const Ephor__RollRequest *request,
                 char reply[LINE_SIZE])
{
    Ephor__RollNode *entry = request->n_nodes == 1 ? roll_find_node(roll, request->nodes[0]) : NULL;
    if (entry == NULL)
        return !roll_because(reply, "name one node of the roll to skip");
    int32_t node = core_find_node(core, entry->name);
    entry->phase = ROLL_PHASE(SKIPPED);
    message_set_text(&entry->problem, "");
    return roll_because(
        reply, "roll skips %s%s%s", entry->name,
        node != NONE && core_node(core, node)->in_maintenance ? ", which stays in maintenance" : "",
        ROLL_IS(roll, RUNNING) ? "" : "; 'ephorctl roll resume' continues");
}

static bool change(Ephor__Roll *roll, const struct roll_view *view,
                   const Ephor__RollRequest *request, char reply[LINE_SIZE])
{
    if (request->verb == ROLL_VERB(SKIP))
        return skip(roll, view->core, request, reply);
    if (ROLL_IS(roll, CANCELLED) || (request->verb == ROLL_VERB(PAUSE) && ROLL_IS(roll, STOPPED)))
        return !roll_because(reply, "the roll is %s", roll_state_name(roll->state));
    if (request->verb == ROLL_VERB(RESUME))
        return resume(roll, view->at_ms, reply);
    if (request->verb == ROLL_VERB(RETRY))
        return retry(roll, view->at_ms, reply);
    if (request->verb == ROLL_VERB(PAUSE)) {
        roll->state = EPHOR__ROLL_STATE__ROLL_PAUSED;
        return roll_because(reply, "roll paused: nodes whose command has started are finished");
    }
    if (request->verb != ROLL_VERB(CANCEL))
        return !roll_because(reply, "this version does not know the request");
    roll->state = EPHOR__ROLL_STATE__ROLL_CANCELLED;
    roll->ended_wall_ms = view->wall_ms;
    return roll_because(reply, "roll cancelled: nodes whose command has started are finished, and "
                               "those with a problem stay in maintenance");
}

void roll_apply_request(struct rolling *rolling, const struct roll_view *view,
                        const Ephor__RollRequest *request, struct effects *effects)
{
    char reply[LINE_SIZE];
    bool starts = request->verb == ROLL_VERB(START);
    bool is_accepted = starts ? start(rolling, view, request, reply)
                              : !roll_refuses_plan(view, request, reply) &&
                                    change(rolling->roll, view, request, reply);
    journal_reply(effects, is_accepted, "%s", reply);
    if (!is_accepted) {
        journal_add(effects, SEVERITY_INFO, EVENT_REFUSED, "roll", "request of %s: %s",
                    request->author, reply);
        return;
    }
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, request->author, "%s%s%s", reply,
                request->reason[0] != '\0' ? ": " : "", request->reason);
    if (starts)
        journal_command(rolling->roll, effects);
}

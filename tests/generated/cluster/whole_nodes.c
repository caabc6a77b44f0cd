/* Passes what the simulator's controllers and nodes do to the world, and its answers back. */
#include "tests/generated/cluster/whole_cluster.h"

#include "checks/agent.h"
#include "orchestrator/actor/agent_scores.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum { ANSWER_US = 2000, SLOW_ANSWER_US = 300000, RESENT_US = 1000000, ARM_US = 20000 };
enum { FENCE_US = 3000000, HOOK_US = 200000 };

static int32_t number_of(const struct whole_controller *controller)
{
    return (int32_t)controller->id - 1;
}

/* ---------------------------------------------------------------- commands and leases */

static int64_t begin_command(struct whole_command *given)
{
    if (given->grace_ms != 0)
        return ARM_US;
    struct gen_command command = gen_command_parse(given->words, given->word_count);
    command.service = given->service;
    command.node = given->node->index;
    command.order = given->is_repair ? 0 : given->order;
    command.epoch = given->epoch;
    return 1000 * gen_command_begin(whole_cluster_world(), command);
}

static int end_command(struct whole_command *command)
{
    return gen_command_end(whole_cluster_world(), command->service, command->node->index);
}

static const char *arm(const struct whole_command *command)
{
    return gen_role_arm(whole_cluster_world(), command->service, command->node->index);
}

static bool has_role_expired(const struct whole_node *node, int32_t service)
{
    return whole_cluster_world()->instances[service][node->index].is_expired;
}

/* The word is like -127.1.2.3@lo/dismiss. */
static void note_lease_line(struct whole_node *node, const char *line)
{
    struct gen_world *w = whole_cluster_world();
    for (const char *end = strstr(line, "/dismiss"); end != NULL;
         end = strstr(end + 1, "/dismiss")) {
        const char *word = (const char *)memrchr(line, ' ', (size_t)(end - line)) + 1;
        int32_t address = whole_vip_of(node->whole, word + 1);
        if (address >= 0)
            gen_role_dismiss(w, w->owners[address], node->index);
    }
}

static void check_now(struct whole *whole)
{
    struct gen_world *w = whole_cluster_world();
    for (int32_t n = 0; n < w->in.nodes; n++)
        for (int32_t a = 0; a < w->address_count; a++)
            if (whole->nodes[n].addresses[a].is_there != gen_has(w->holders[a], n))
                gen_world_set_address(w, a, n, whole->nodes[n].addresses[a].is_there);
}

/* ---------------------------------------------------------------- questions of the actor */

struct question {
    struct channel *channel;
    struct whole_inquiry inquiry;
};

static bool needs_readiness(const struct whole *whole)
{
    (void)whole;
    return true;
}

static void on_question(struct whole_call *call)
{
    const struct question *q = call->data;
    struct gen_world *w = whole_cluster_world();
    char position[GEN_POSITION_SIZE] = "", line[GEN_POSITION_SIZE + 32];
    int status = q->inquiry.is_monitor
                     ? gen_probe(w, q->inquiry.service, call->node->index, q->inquiry.definition)
                     : gen_data_position(w, number_of(whole_channel_controller(q->channel)),
                                         q->inquiry.service, call->node->index, position);
    for (char *end = strchr(position, '\n'); end != NULL; end = strchr(end, '\n'))
        *end = '\036';
    text_format(line, sizeof(line), "%ld|%s\036", q->inquiry.number, position);
    if (position[0] != '\0')
        whole_channel_tell(q->channel, line);
    text_format(line, sizeof(line), "%ld=%d", q->inquiry.number, status);
    whole_channel_tell(q->channel, line);
    enum server_state state = q->inquiry.is_monitor
                                  ? SERVER_UNTOLD
                                  : gen_data_state(w, q->inquiry.service, call->node->index);
    text_format(line, sizeof(line), "%ld!state=%s it is down", q->inquiry.number,
                state == SERVER_STOPPED ? "stopped" : "broken");
    if (state != SERVER_UNTOLD)
        whole_channel_tell(q->channel, line);
    text_format(line, sizeof(line), "%ld.", q->inquiry.number);
    whole_channel_tell(q->channel, line);
}

/* See actions/scripts/check.sh. The number 0 only describes the next question. */
static void read_check_line(struct whole_node *node, struct channel *channel,
                            struct whole_inquiry *inquiry, const char *line)
{
    if (inquiry->words_left == 0) {
        *inquiry = (struct whole_inquiry){.number = strtol(line, NULL, 10),
                                          .words_left = strtol(strrchr(line, ' '), NULL, 10)};
        return;
    }
    inquiry->is_monitor |= strcmp(line, "agent") == 0;
    if (line[0] == 's' && strlen(line) == 2)
        inquiry->service = line[1] - '1';
    if (text_starts_with(line, "dir="))
        inquiry->definition = (int)strtol(line + strlen("dir="), NULL, 10);
    if (--inquiry->words_left > 0 || inquiry->number == 0)
        return;
    const struct gen_world *w = whole_cluster_world();
    struct question *question = whole_alloc(node->whole, sizeof(*question));
    bool hangs = gen_has(w->now.instances[inquiry->service][node->index], ON_HANG);
    *question = (struct question){channel, *inquiry};
    whole_call_in(node->whole, hangs ? 2 * RESENT_US : ANSWER_US, NULL, node, on_question,
                  question);
}

/* ---------------------------------------------------------------- checks */

static void fail(struct observation *o, Ephor__State state, const char *reason)
{
    o->state = state;
    text_copy(o->reason, sizeof(o->reason), reason);
    text_copy(o->output, sizeof(o->output), reason);
}

/* The log learns with the promotion score that an agent reports its role. */
static void report_role(struct actor *actor, size_t member, int status)
{
    struct finding *finding = &actor->findings[member];
    if (agent_role_of(actor, member) >= EPHOR__AGENT_ROLE__ROLE_PROMOTED) {
        finding->awaits_score = true;
        agent_scores_read(actor_find_node(actor, actor->policy->nodes[finding->node]->name), member,
                          "unset");
    }
    agent_role_note(actor, member, status);
    agent_scores_note_role(actor, member);
}

static void observe_monitor(struct whole_controller *c, const Ephor__Check *check, int32_t service,
                            int32_t node, struct observation *o)
{
    const struct gen_world *w = whole_cluster_world();
    struct actor *actor = c->actor.is_up ? c->actor.data : NULL;
    const Ephor__Action *former = actor == NULL ? NULL : agent_find_former(actor, check->target);
    const char *definition =
        (former != NULL ? former->params[0] : check->argv[check->n_argv - 1]) + strlen("dir=");
    struct exec_result result = {.end = EXEC_EXITED, .out = "", .err = ""};
    result.code = gen_monitor(w, service, node, (int32_t)strtol(definition, NULL, 10));
    if (actor == NULL || !gen_has(w->lasting.reached[number_of(c)], node)) {
        fail(o, EPHOR__STATE__STATE_UNKNOWN, "unasked");
        o->session_cause = EPHOR__CAUSE__CAUSE_SILENT;
    } else if (result.code != GEN_MONITOR_HANGS) {
        agent_judge(&result, agent_role_of(actor, check->target), o);
        report_role(actor, check->target, result.code);
    } else if (gen_has(w->lasting.instances[service][node], ON_HANG)) {
        fail(o, EPHOR__STATE__STATE_CRITICAL, "hung");
        o->duration_us = 1000 * (int64_t)check->timeout_ms;
    } else {
        o->duration_us = RESENT_US;
    }
}

/* A request outlasts a brief silence, because TCP sends again. */
static void observe_request(const struct whole_controller *c, const Ephor__Check *check,
                            int32_t service, int32_t node, struct observation *o)
{
    static const char *const reasons[] = {[ANSWER_ERROR] = "status",
                                          [ANSWER_REFUSED] = "refused",
                                          [ANSWER_HUNG] = "hung",
                                          [ANSWER_SILENT] = "timeout"};
    const struct gen_world *w = whole_cluster_world();
    enum gen_answer answer = gen_ask(w, &w->now, number_of(c), service, node);
    if (answer == ANSWER_HUNG || answer == ANSWER_SILENT) {
        answer = gen_ask(w, &w->lasting, number_of(c), service, node);
        o->duration_us = answer == ANSWER_HUNG || answer == ANSWER_SILENT
                             ? 1000 * (int64_t)check->timeout_ms
                             : RESENT_US;
    }
    if (answer != ANSWER_OK)
        fail(o, EPHOR__STATE__STATE_CRITICAL, reasons[answer]);
}

/* An id is like s1/n2/s1http, s1/n2/s1agent, node/n2/ping or node/n2/fence-power. */
static void observe(struct whole_controller *c, const Ephor__Check *check, struct observation *o)
{
    const struct gen_world *w = whole_cluster_world();
    int32_t service = check->id[0] == 's' ? check->id[1] - '1' : GEN_NONE;
    int32_t node = strchr(check->id, '/')[2] - '1';
    int64_t most_us = gen_uses(&w->in, FEATURE_SLOW_ANSWERS) ? SLOW_ANSWER_US : ANSWER_US;
    o->state = EPHOR__STATE__STATE_OK;
    o->duration_us = sim_between(&c->whole->world->random, most_us / 10, most_us);
    if (check->kind == EPHOR__CHECK_KIND__NODE_AGENT)
        observe_monitor(c, check, service, node, o);
    else if (check->kind != EPHOR__CHECK_KIND__FENCE_DEVICE)
        observe_request(c, check, service, node, o);
    else if (gen_has(w->now.machines[node], ON_FENCE_FAILS))
        fail(o, EPHOR__STATE__STATE_CRITICAL, "agent");
}

/* ---------------------------------------------------------------- fence devices and hooks */

static void on_switch(struct whole_call *call)
{
    gen_world_switch_off(whole_cluster_world(), ((const struct whole_node *)call->data)->index);
    gen_cluster_follow();
}

static int64_t run_program(struct whole_controller *c, const struct pending_order *pending,
                           Ephor__Result *result)
{
    struct whole_node *node = whole_node_of(c->whole, pending->node);
    *result = EPHOR__RESULT__RESULT_DONE;
    if (pending->kind != EPHOR__ORDER_KIND__FENCE)
        return HOOK_US;
    if (gen_world_begin_fence(whole_cluster_world(), number_of(c), node->index))
        whole_call_in(c->whole, FENCE_US, NULL, NULL, on_switch, node);
    else
        *result = EPHOR__RESULT__RESULT_FAILED;
    return FENCE_US;
}

static void note_row(struct whole_controller *controller, const struct journal_row *row)
{
    gen_judge_note_row(whole_cluster_judge(), number_of(controller), row->index, row->object,
                       row->text);
}

const struct whole_model whole_generated_model = {.begin_command = begin_command,
                                                  .end_command = end_command,
                                                  .arm = arm,
                                                  .has_role_expired = has_role_expired,
                                                  .note_lease_line = note_lease_line,
                                                  .needs_readiness = needs_readiness,
                                                  .read_check_line = read_check_line,
                                                  .observe = observe,
                                                  .run_program = run_program,
                                                  .note_row = note_row,
                                                  .check_now = check_now};

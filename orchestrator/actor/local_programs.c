/* Programs that the leading controller runs on its own machine: fence agents, and the hooks before
 * and after a move. No shell, a clean environment, secrets on standard input only.
 * A node is off when one of its devices, tried in their order, says so: `off` succeeded and
 * `status` confirms it, if its agent has that; or `reboot` succeeded, which fence agents report
 * only after the node was off. */
#include "orchestrator/actor/commands.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/fence_devices.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum { OUTPUT_MAX = 4096, STATUS_IS_OFF = 2, STATUS_MIN_MS = 1000, METADATA_MIN_MS = 5000 };

/* What a device is asked, one after the other. Some agents, such as fence_kdump, have no "status":
 * then the end of "off" counts. */
enum fence_step { FENCE_SWITCH, FENCE_STATUS, FENCE_METADATA };

struct program {
    struct pending_order *pending; /* NULL: nobody awaits its end any more */
    struct exec *exec;
    size_t device; /* FENCE: the one that is being told */
    enum fence_step step;
    int64_t until_ms;        /* FENCE: the device's time */
    char failure[TEXT_SIZE]; /* FENCE: of its "status" */
    char trouble[TEXT_SIZE];
};

static bool is_hook(const struct pending_order *pending)
{
    return pending->kind == EPHOR__ORDER_KIND__BEFORE || pending->kind == EPHOR__ORDER_KIND__AFTER;
}

/* Such an order only asks each device for its "status". */
static bool is_question(const struct pending_order *pending)
{
    return pending->kind == EPHOR__ORDER_KIND__POWER;
}

static bool is_program(const struct pending_order *pending)
{
    return pending->kind == EPHOR__ORDER_KIND__FENCE || is_question(pending) || is_hook(pending);
}

static void end_program(struct program *program, Ephor__Result result, const char *text)
{
    struct pending_order *pending = program->pending;
    pending->program = NULL;
    /* That it failed here is for nobody to know when another controller is at it by now. */
    if (result == EPHOR__RESULT__RESULT_DONE || actor_may_act(pending->actor) ||
        pending->actor->is_keeping)
        outbox_outcome(pending->actor, pending, result, text);
    free(program); /* the text may be its own */
}

void program_cancel(struct pending_order *pending)
{
    if (pending->program == NULL)
        return;
    pending->program->pending = NULL;
    exec_cancel(pending->program->exec);
    pending->program = NULL;
}

/* ---------------------------------------------------------------- fencing */

static void report_device(struct program *program);

static const Ephor__Fence *device_of(const struct program *program)
{
    return program->pending->order->fences[program->device];
}

static void next_device(struct program *program, const char *why)
{
    char trouble[TEXT_SIZE];
    text_format(trouble, sizeof(trouble), "%s%s%s: %s", program->trouble,
                program->trouble[0] != '\0' ? "; " : "", device_of(program)->name, why);
    memcpy(program->trouble, trouble, sizeof(trouble));
    log_warning("fence", "%s: %s: %s", program->pending->node, device_of(program)->name, why);
    program->device++;
    program->step = FENCE_SWITCH;
    /* Who does not lead any more would switch off a node that came back since. */
    if (program->device < program->pending->order->n_fences &&
        actor_may_run(program->pending->actor))
        report_device(program);
    else
        end_program(program, EPHOR__RESULT__RESULT_FAILED, program->trouble);
}

/* fence_heuristics_ping and its like succeed when the devices after them may be used. */
static bool is_adviser(const Ephor__Fence *device)
{
    return strstr(device->agent, "fence_heuristics_") != NULL;
}

static void device_did_it(struct program *program)
{
    char text[TEXT_SIZE];
    if (is_adviser(device_of(program))) {
        next_device(program, "this agent cannot switch nodes off");
        return;
    }
    text_format(text, sizeof(text), "%s %s", device_of(program)->name,
                is_question(program->pending) ? "reports that it is off already"
                : device_of(program)->reboots ? "switched it off and on again"
                                              : "switched it off");
    end_program(program, EPHOR__RESULT__RESULT_DONE, text);
}

static void go_on(struct program *program, enum fence_step step)
{
    program->step = step;
    report_device(program);
}

static void on_switched(struct program *program, const struct exec_result *result, const char *text)
{
    char veto[TEXT_SIZE];
    /* A heuristic that could not even run its test has no opinion. */
    bool is_veto = is_adviser(device_of(program)) && result->end == EXEC_EXITED &&
                   result->code != 0 && strstr(result->err, "failed on OS level") == NULL;
    text_format(veto, sizeof(veto), "%s forbids fencing: %s", device_of(program)->name, text);
    if (is_veto)
        end_program(program, EPHOR__RESULT__RESULT_FAILED, veto);
    else if (result->end != EXEC_EXITED || result->code != 0)
        next_device(program, text);
    else if (device_of(program)->reboots)
        device_did_it(program);
    else
        go_on(program, FENCE_STATUS);
}

static void on_status(struct program *program, const struct exec_result *result, const char *text)
{
    bool has_exited = result->end == EXEC_EXITED;
    if (has_exited && result->code == STATUS_IS_OFF) {
        device_did_it(program);
    } else if (has_exited && result->code == 0) {
        next_device(program, "it reports that the node is still on");
    } else if (!has_exited || is_question(program->pending)) {
        next_device(program, text);
    } else {
        text_copy(program->failure, sizeof(program->failure), text);
        go_on(program, FENCE_METADATA);
    }
}

static void on_device_done(void *data, const struct exec_result *result)
{
    struct program *program = data;
    char text[TEXT_SIZE];
    if (program->pending == NULL) {
        free(program);
        return;
    }
    program_result_write(text, result);
    if (program->step == FENCE_SWITCH)
        on_switched(program, result, text);
    else if (program->step == FENCE_STATUS)
        on_status(program, result, text);
    else if (device_lacks_status(result))
        device_did_it(program);
    else
        next_device(program, program->failure);
}

/* Start the agent for the device at hand; the one after it if that is not possible. */
static void report_device(struct program *program)
{
    const Ephor__Fence *device = device_of(program);
    const char *const actions[] = {device->reboots ? "reboot" : "off", "status", "metadata"};
    struct errbuf e;
    int64_t now_ms = now_mono_ms();
    if (program->step == FENCE_SWITCH)
        program->until_ms = now_ms + device->timeout_ms;
    if (is_question(program->pending))
        program->step = FENCE_STATUS;
    int64_t left_ms = program->until_ms - now_ms;
    int64_t least_ms = program->step == FENCE_METADATA ? METADATA_MIN_MS : STATUS_MIN_MS;
    struct device_order order = {.device = device,
                                 .node = program->pending->node,
                                 .action = actions[program->step],
                                 .timeout_ms = left_ms < least_ms ? least_ms : left_ms,
                                 .on_done = on_device_done,
                                 .data = program};
    if (device_report(program->pending->actor, &order, &program->exec, &e) != ERR_OK)
        next_device(program, e.text);
}

/* ---------------------------------------------------------------- hooks */

static void on_hook_done(void *data, const struct exec_result *result)
{
    struct program *program = data;
    char text[TEXT_SIZE];
    if (program->pending == NULL) {
        free(program);
        return;
    }
    bool is_exit = result->end == EXEC_EXITED;
    program_result_write(text, result);
    end_program(program,
                is_exit && result->code == 0 ? EPHOR__RESULT__RESULT_DONE
                : is_exit                    ? EPHOR__RESULT__RESULT_FAILED
                                             : EPHOR__RESULT__RESULT_UNKNOWN,
                is_exit && result->code == 0 ? "" : text);
}

/* EPHOR_SERVICE, EPHOR_FROM ("": nowhere), EPHOR_TO, EPHOR_CAUSE (the rule's name), EPHOR_EPOCH. */
static void start_hook(struct program *program)
{
    const Ephor__Order *order = program->pending->order;
    char variables[5][NAME_SIZE + 16];
    const char *const env[] = {variables[0], variables[1], variables[2],
                               variables[3], variables[4], NULL};
    const char **argv =
        calloc(order->n_argv + 1, sizeof(*argv)); /* with an end, as exec wants it */
    struct errbuf e = {.text = ""};
    PRE(argv != NULL);
    for (size_t i = 0; i < order->n_argv; i++)
        argv[i] = order->argv[i];
    text_format(variables[0], sizeof(variables[0]), "EPHOR_SERVICE=%s", order->service);
    text_format(variables[1], sizeof(variables[1]), "EPHOR_FROM=%s", order->from);
    text_format(variables[2], sizeof(variables[2]), "EPHOR_TO=%s", order->node);
    text_format(variables[3], sizeof(variables[3]), "EPHOR_CAUSE=%s", order->cause);
    text_format(variables[4], sizeof(variables[4]), "EPHOR_EPOCH=%llu",
                (unsigned long long)pending_epoch(program->pending));
    struct exec_params params = {.argv = argv,
                                 .env = env,
                                 .timeout_ms = order->timeout_ms,
                                 .out_max = OUTPUT_MAX,
                                 .err_max = OUTPUT_MAX,
                                 .on_done = on_hook_done,
                                 .data = program};
    int err = exec_start(&program->exec, program->pending->actor->loop, &params, NULL, &e);
    free(argv);
    if (err != ERR_OK)
        end_program(program, EPHOR__RESULT__RESULT_UNKNOWN, e.text);
    else if (order->beside)
        outbox_outcome(program->pending->actor, program->pending, EPHOR__RESULT__RESULT_DONE,
                       "it was started, and the move continues");
}

/* ---------------------------------------------------------------- orders */

static void begin(struct pending_order *pending)
{
    struct program *program = calloc(1, sizeof(*program));
    const struct actor_node *node = actor_find_node(pending->actor, pending->node);
    PRE(program != NULL);
    program->pending = pending;
    pending->program = program;
    if (is_hook(pending))
        start_hook(program);
    else if (node != NULL && node->claimed[0] != '\0') /* others need it */
        end_program(program, EPHOR__RESULT__RESULT_REFUSED, node->claimed);
    else if (pending->order->n_fences > 0)
        report_device(program);
    else
        end_program(program, EPHOR__RESULT__RESULT_REFUSED, "it has no fence devices");
}

void local_programs_run(struct actor *actor)
{
    if (actor_was_paused(actor))
        return;
    for (struct pending_order *pending = actor->pending; pending != NULL && actor_may_run(actor);
         pending = pending->next)
        if (is_program(pending) && pending->is_listed && !pending->is_reported &&
            pending->program == NULL && now_mono_ms() < pending->deadline_ms)
            begin(pending);
}

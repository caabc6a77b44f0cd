/* Fence devices, through their agents: told to switch a node off (programs.c), and asked now and
 * then how the node is, by a check that each node has for each of its devices. That is asked with
 * the very words that will be needed at night, by each controller, for any of them may lead then.
 */
#include "orchestrator/actor/fence_devices.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/fence_target.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/known_names.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    OUTPUT_MAX = 4096,
    METADATA_MAX = 256 << 10,
    ASKED_MAX = 4,        /* devices at once */
    SLOW_MIN_MS = 5000,   /* Less may only be the start of the agent on a busy controller. */
    REQUESTS_PER_OFF = 4, /* The state is read once before it, and twice after it. */
};

struct question_run {
    struct actor *actor;
    struct remote_check *remote_check; /* NULL: nobody awaits its end any more */
    struct exec *exec;
    const char *action; /* status; where that fails metadata, and where there is none monitor */
    char failure[TEXT_SIZE]; /* of status */
    uint32_t failure_code;
};

/* ---------------------------------------------------------------- host names */

/* Returns the value of the option by which fence agents address their device, or "". */
static const char *host_of(const char *option)
{
    bool is_host = text_starts_with(option, "ip=") || text_starts_with(option, "ipaddr=");
    return is_host ? strchr(option, '=') + 1 : "";
}

/* The address of a name that was deleted may belong to another device by now. */
void fence_devices_expect_hosts(const struct actor *actor)
{
    struct known_names *names = loop_names(actor->loop);
    known_names_release(names);
    for (size_t i = 0; i < actor->policy->n_fences; i++)
        for (size_t k = 0; k < actor->policy->fences[i]->n_options; k++)
            known_names_expect_strictly(names, host_of(actor->policy->fences[i]->options[k]));
}

void fence_devices_renew_hosts(const struct actor *actor, const char *node)
{
    const Ephor__Policy *policy = actor->policy;
    for (size_t i = 0; policy != NULL && policy->n_fences > 0 && i < policy->n_nodes; i++) {
        const Ephor__Node *found = policy->nodes[i];
        for (size_t f = 0; f < found->n_fences && strcmp(found->name, node) == 0; f++) {
            const Ephor__Fence *device = policy->fences[found->fences[f]];
            for (size_t k = 0; k < device->n_options; k++)
                known_names_use(loop_names(actor->loop), host_of(device->options[k]), 0);
        }
    }
}

/* The agent gets the name as long as it resolves, because it may verify a certificate. */
static void write_option(const struct actor *actor, const char *option, struct buf *input)
{
    struct known_names *names = loop_names(actor->loop);
    const char *host = host_of(option);
    char address[NAME_ADDRESS_SIZE];
    known_names_use(names, host, 0);
    if (known_names_substitute(names, host, NAME_FRESH_MS, address))
        buf_format(input, "%.*s%s\n", (int)(host - option), option, address);
    else
        buf_format(input, "%s\n", option);
}

/* ---------------------------------------------------------------- an agent */

/* Options as lines, the secret ones behind the others. False: the secret is not there. */
static bool write_options(const struct actor *actor, const struct device_order *order,
                          struct buf *input)
{
    const Ephor__Fence *device = order->device;
    const Ephor__Secret *secret = actor_find_secret(actor, device->secret);
    for (size_t i = 0; i < device->n_options; i++)
        write_option(actor, device->options[i], input);
    if (device->secret[0] == '\0')
        return true;
    if (secret == NULL || secret->bytes.len == 0)
        return false;
    buf_append(input, (const char *)secret->bytes.data, secret->bytes.len);
    buf_text(input, "\n");
    return true;
}

static bool is_shared(const Ephor__Policy *policy, const struct device_order *order)
{
    for (size_t i = 0; policy != NULL && i < policy->n_nodes; i++) {
        const Ephor__Node *node = policy->nodes[i];
        for (size_t f = 0; f < node->n_fences; f++)
            if (strcmp(policy->fences[node->fences[f]]->name, order->device->name) == 0 &&
                strcmp(node->name, order->node) != 0)
                return true;
    }
    return false;
}

static void wipe(struct buf *secret)
{
    if (secret->data != NULL)
        explicit_bzero(secret->data, secret->size);
    buf_close(secret);
}

/* Agents would complain about the options that are meant for their caller. */
static int write_input(const struct actor *actor, const struct device_order *order,
                       const char *options, struct buf *input, struct errbuf *e)
{
    const struct fence_target target = {.agent = order->device->agent,
                                        .options = options,
                                        .node = order->node,
                                        .is_shared = is_shared(actor->policy, order)};
    buf_format(input, "action=%s\n", order->action);
    int err = fence_target_write(&target, input, e);
    buf_reserve(input, strlen(options)); /* Growing would leave copies of secrets behind. */
    for (const char *end; (end = strchr(options, '\n')) != NULL; options = end + 1)
        if (!text_starts_with(options, "pcmk_host_"))
            buf_append(input, options, (size_t)(end + 1 - options));
    return err;
}

int device_report(const struct actor *actor, const struct device_order *order, struct exec **exec,
                  struct errbuf *e)
{
    const char *const argv[] = {order->device->agent, NULL};
    struct exec_params params = {.argv = argv,
                                 .timeout_ms = order->timeout_ms,
                                 .out_max = strcmp(order->action, "metadata") == 0 ? METADATA_MAX
                                                                                   : OUTPUT_MAX,
                                 .err_max = OUTPUT_MAX,
                                 .has_input = true,
                                 .on_done = order->on_done,
                                 .data = order->data};
    struct buf options, input;
    int err = ERR_OK;
    buf_init(&input, EXEC_INPUT_MAX);
    buf_init(&options, EXEC_INPUT_MAX);
    if (!write_options(actor, order, &options))
        err = err_set(e, ERR_NOT_FOUND, "its secret file %s is missing on this controller",
                      order->device->secret);
    else
        err = write_input(actor, order, buf_string(&options), &input, e);
    if (options.failed || input.failed)
        err = err_set(e, ERR_LIMIT, "its options and secret file are larger than %d MiB",
                      EXEC_INPUT_MAX >> 20);
    /* By this variable, the agents' library knows that its caller limits the time, and drops its
     * own limits. It would also drop those that the user has set. */
    static const char *const as_pacemaker[] = {"PCMK_service=pacemaker-fenced", NULL};
    params.env = strstr(buf_string(&options), "_timeout=") == NULL ? as_pacemaker : NULL;
    if (err == ERR_OK)
        err = exec_start(exec, actor->loop, &params, NULL, e);
    if (err == ERR_OK) {
        exec_write(*exec, input.data, input.size);
        exec_close_input(*exec);
    }
    wipe(&options);
    wipe(&input);
    return err;
}

/* ---------------------------------------------------------------- questions */

static const Ephor__Fence *find_device(const struct actor *actor, const char *name)
{
    for (size_t i = 0; actor->policy != NULL && i < actor->policy->n_fences; i++)
        if (strcmp(actor->policy->fences[i]->name, name) == 0)
            return actor->policy->fences[i];
    return NULL;
}

bool device_lacks_status(const struct exec_result *metadata)
{
    const char *actions = metadata->end != EXEC_EXITED || metadata->code != 0
                              ? NULL
                              : strstr(metadata->out, "<actions");
    return actions != NULL && strstr(actions, "name=\"status\"") == NULL;
}

static int ask(struct question_run *run, const char *action, struct errbuf *e);

static void end_question(struct question_run *run, const struct exec_result *result)
{
    struct remote_check *remote_check = run->remote_check;
    char text[TEXT_SIZE];
    bool is_failure = run->failure[0] != '\0' && strcmp(run->action, "monitor") != 0;
    program_result_write(text, result);
    buf_text(&remote_check->err, is_failure ? run->failure : text);
    if (strcmp(run->action, "monitor") == 0)
        buf_text(&remote_check->out, "it answers but does not report whether the node is on");
    remote_check->is_ended = is_failure || result->end == EXEC_EXITED;
    remote_check->status = is_failure               ? run->failure_code
                           : remote_check->is_ended ? (uint32_t)result->code
                                                    : 0;
    remote_check_report_end(run->actor, remote_check, false);
    remote_check_free(&run->actor->asked, remote_check);
    fence_devices_run(run->actor);
    free(run);
}

static void note_slowness(struct question_run *run)
{
    const Ephor__Fence *device = find_device(run->actor, run->remote_check->device);
    int64_t took_ms = (now_mono_us() - run->remote_check->begun_us) / 1000;
    if (device == NULL || took_ms < SLOW_MIN_MS || took_ms * REQUESTS_PER_OFF <= device->timeout_ms)
        return;
    text_format(
        run->failure, sizeof(run->failure),
        "one request took %lld s, and a power-off needs %d requests: raise the device's timeout",
        (long long)(took_ms + 500) / 1000, REQUESTS_PER_OFF);
    run->failure_code = OCF_DEGRADED;
}

static void on_answer(void *data, const struct exec_result *result)
{
    struct question_run *run = data;
    struct errbuf e;
    bool is_status = strcmp(run->action, "status") == 0;
    if (run->remote_check == NULL) {
        free(run);
        return;
    }
    if (is_status && result->end == EXEC_EXITED && result->code != 0 && result->code != 2) {
        program_result_write(run->failure, result);
        run->failure_code = (uint32_t)result->code;
        if (ask(run, "metadata", &e) == ERR_OK)
            return;
    } else if (is_status && result->end == EXEC_EXITED) {
        note_slowness(run);
    } else if (strcmp(run->action, "metadata") == 0 && device_lacks_status(result) &&
               ask(run, "monitor", &e) == ERR_OK) {
        return;
    }
    end_question(run, result);
}

static int ask(struct question_run *run, const char *action, struct errbuf *e)
{
    const Ephor__Fence *device = find_device(run->actor, run->remote_check->device);
    struct device_order order = {.device = device,
                                 .node = run->remote_check->node,
                                 .action = action,
                                 .timeout_ms = run->remote_check->timeout_ms,
                                 .on_done = on_answer,
                                 .data = run};
    if (device == NULL)
        return err_set(e, ERR_NOT_FOUND, "the device is no longer in the policy");
    int err = device_report(run->actor, &order, &run->exec, e);
    if (err == ERR_OK)
        run->action = action;
    return err;
}

static void begin(struct actor *actor, struct remote_check *remote_check)
{
    struct errbuf e;
    struct question_run *run = calloc(1, sizeof(*run));
    PRE(run != NULL);
    *run = (struct question_run){.actor = actor, .remote_check = remote_check};
    remote_check->begun_us = now_mono_us();
    int err = ask(run, "status", &e);
    if (err == ERR_OK) {
        remote_check->run = run;
        return;
    }
    free(run);
    if (err == ERR_INVALID) { /* It is certain that fencing would fail. */
        buf_text(&remote_check->err, e.text);
        remote_check->is_ended = true;
        remote_check->status = 1;
        remote_check_report_end(actor, remote_check, false);
    } else {
        remote_check_report_unasked(actor, remote_check, e.text);
    }
    remote_check_free(&actor->asked, remote_check);
}

void fence_devices_run(struct actor *actor)
{
    size_t running = 0;
    for (const struct remote_check *remote_check = actor->asked; remote_check != NULL;
         remote_check = remote_check->next)
        running += remote_check->run != NULL;
    for (struct remote_check *remote_check = actor->asked, *next;
         remote_check != NULL && running < ASKED_MAX; remote_check = next) {
        next = remote_check->next;
        if (remote_check->run != NULL)
            continue;
        begin(actor, remote_check);
        running++;
    }
}

void fence_devices_close(struct actor *actor)
{
    while (actor->asked != NULL) {
        struct question_run *run = actor->asked->run;
        if (run != NULL) {
            run->remote_check = NULL;
            exec_cancel(run->exec);
        }
        remote_check_free(&actor->asked, actor->asked);
    }
}

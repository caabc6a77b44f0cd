/* Plugins: any program with the Nagios API. Its exit status is the state, its standard output the
 * text and performance data. What else can happen (doc/ephor-plugins.7 has the same table):
 *   not there / cannot be executed / exit 127, 126  UNKNOWN   not-found / not-executable
 *   cannot be started now                           UNKNOWN   spawn:EAGAIN ...
 *   exit 4-255                                      UNKNOWN   bad-exit
 *   exit 1-125, 128-255 with exit_status = "script" CRITICAL  script
 *   killed by a signal                              UNKNOWN   signal:SEGV ...
 *   not done in time                                timeout_state of the policy   timeout
 *   nothing on standard output                      by exit status, text from standard error
 *   a process of its own still holds the pipe       by exit status                pipe-held */
#include "checks/plugin.h"

#include "checks/params.h"
#include "checks/plugin_output.h"

#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum {
    OUT_MAX = 64 << 10, /* as NRPE 4 and current Nagios */
    ERR_MAX = 4 << 10,
    ARGS_MAX = 256,
};

struct plugin_run {
    struct check_run *run;
    struct exec *exec;
    struct plugin_limit limit;
};

/* Put "prefix: " before what the plugin itself said, if it said something. */
static void set_output(struct check_run *run, Ephor__State state, const char *reason,
                       const char *prefix)
{
    char said[RESULTS_OUTPUT_SIZE];
    text_copy(said, sizeof(said), run->observation.output);
    check_set_result(run, state, reason, "%s%s%s", prefix, said[0] == '\0' ? "" : ": ", said);
}

static void keep_output(struct check_run *run, const struct exec_result *result)
{
    struct observation *o = &run->observation;
    bool fits = plugin_output_split(result->out, result->out_size, o->output, sizeof(o->output),
                                    o->perfdata, sizeof(o->perfdata));
    o->is_truncated = !fits || result->is_out_truncated;
    if (result->is_out_truncated) { /* what came last may be a piece of a number */
        char *last = strrchr(o->perfdata, ' ');
        *(last == NULL ? o->perfdata : last) = '\0';
    }
}

/* Nothing on standard output: say what Nagios says. */
static void say_without_output(struct check_run *run, const struct exec_result *result)
{
    char text[256];
    mask_sanitize(text, sizeof(text), result->err, result->err_size);
    text[strcspn(text, "\n")] = '\0';
    if (text[0] == '\0')
        check_set_result(run, run->observation.state, run->observation.reason,
                         "(no output returned from plugin)");
    else
        check_set_result(run, run->observation.state, run->observation.reason,
                         "(no output on standard output) standard error: %s", text);
}

/* Scripts of Keepalived and of people know success and failure. A missing program is neither. */
static bool has_failed_as_script(const struct plugin_limit *limit, int status)
{
    return limit->is_script && status != 0 && status != 126 && status != 127;
}

static void say_exit(struct check_run *run, const struct plugin_limit *limit,
                     const struct exec_result *result)
{
    struct observation *o = &run->observation;
    char prefix[64];
    if (has_failed_as_script(limit, result->code)) {
        text_format(prefix, sizeof(prefix), "exit status %d", result->code);
        if (o->output[0] == '\0')
            mask_sanitize(o->output, sizeof(o->output), result->err, result->err_size);
        set_output(run, EPHOR__STATE__STATE_CRITICAL, "script", prefix);
        return;
    }
    if (result->code <= EPHOR__STATE__STATE_UNKNOWN) {
        o->state = (Ephor__State)result->code;
        text_copy(o->reason, sizeof(o->reason), result->is_pipe_held ? "pipe-held" : "");
        if (o->output[0] == '\0')
            say_without_output(run, result);
        return;
    }
    const char *reason = result->code == 126   ? "not-executable"
                         : result->code == 127 ? "not-found"
                                               : "bad-exit";
    text_format(prefix, sizeof(prefix), "exit status %d is not one of 0 to 3", result->code);
    if (o->output[0] == '\0')
        mask_sanitize(o->output, sizeof(o->output), result->err, result->err_size);
    set_output(run, EPHOR__STATE__STATE_UNKNOWN, reason, prefix);
}

static void say_signal(struct check_run *run, int signo)
{
    char reason[OBSERVATION_REASON_SIZE];
    char prefix[64];
    const char *name = sigabbrev_np(signo);
    if (name != NULL)
        text_format(reason, sizeof(reason), "signal:%s", name);
    else
        text_format(reason, sizeof(reason), "signal:%d", signo);
    text_format(prefix, sizeof(prefix), "the plugin was killed by a signal (%s)", reason + 7);
    set_output(run, EPHOR__STATE__STATE_UNKNOWN, reason, prefix);
}

static void say_timeout(struct check_run *run, const struct plugin_limit *limit)
{
    char duration[32];
    char prefix[96];
    text_from_duration(duration, sizeof(duration), limit->timeout_ms);
    text_format(prefix, sizeof(prefix), "no answer within %s", duration);
    set_output(run, limit->timeout_state, "timeout", prefix);
}

/* For who wants to know: the words of the command, apart from each other, and its whole end. */
static void report_start(const struct check_context *context, const char *const *argv)
{
    char line[RESULTS_OUTPUT_SIZE];
    text_copy(line, sizeof(line), "start");
    for (size_t i = 0, used = strlen(line); argv[i] != NULL; i++, used += strlen(line + used))
        text_format(line + used, sizeof(line) - used, " '%s'", argv[i]);
    context->on_step(context->step_data, line);
}

static void report_end(const struct check_context *context, const struct exec_result *result)
{
    char line[RESULTS_OUTPUT_SIZE];
    if (result->err_size > 0) {
        text_format(line, sizeof(line), "standard error: %.*s", (int)result->err_size, result->err);
        context->on_step(context->step_data, line);
    }
    text_format(line, sizeof(line), "%s %d, %zu bytes of output",
                result->end == EXEC_SIGNALED ? "killed by signal" : "exit status", result->code,
                result->out_size);
    context->on_step(context->step_data, line);
}

static void say_not_started(struct check_run *run, int errno_value, const char *text)
{
    char reason[OBSERVATION_REASON_SIZE];
    const char *name = strerrorname_np(errno_value);
    int err = exec_err_of(errno_value);
    if (err == ERR_NOT_FOUND)
        text_copy(reason, sizeof(reason), "not-found");
    else if (err == ERR_DENIED || err == ERR_INVALID)
        text_copy(reason, sizeof(reason), "not-executable");
    else
        text_format(reason, sizeof(reason), "spawn:%s", name == NULL ? "unknown" : name);
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, reason, "%s", text);
}

static bool has_said(const struct check_run *run, const struct exec_result *result,
                     const char *text)
{
    return strstr(result->err, text) != NULL || strstr(run->observation.output, text) != NULL;
}

/* Programs say that they lack a right, but not what to do here. */
static void say_how_to_gain(struct check_run *run, const struct plugin_limit *limit,
                            const struct exec_result *result)
{
    struct observation *o = &run->observation;
    size_t used = strlen(o->output);
    const char *setting = NULL;
    if (!limit->may_gain && has_said(run, result, "no new privileges"))
        setting = "new_privileges = true";
    else if (limit->is_without_raw && (has_said(run, result, "Operation not permitted") ||
                                       has_said(run, result, "create socket")))
        setting = "raw_sockets = \"yes\"";
    else if (!limit->may_gain && has_said(run, result, "setuid root"))
        setting = "new_privileges = true";
    if (setting != NULL)
        text_format(o->output + used, sizeof(o->output) - used,
                    " (Ephor: allow it with %s in this check)", setting);
}

struct plugin_limit plugin_limit_of(const Ephor__Check *check)
{
    return (struct plugin_limit){.timeout_ms = check->timeout_ms,
                                 .timeout_state = check->timeout_state,
                                 .may_gain = check->new_privileges,
                                 .is_script = check->is_script,
                                 .is_without_raw =
                                     strcmp(check_param(check, "raw_sockets"), "no") == 0};
}

void plugin_judge(struct check_run *run, const struct plugin_limit *limit,
                  const struct exec_result *result)
{
    keep_output(run, result);
    switch (result->end) {
    case EXEC_EXITED:
        say_exit(run, limit, result);
        break;
    case EXEC_SIGNALED:
        say_signal(run, result->code);
        break;
    case EXEC_TIMEOUT:
        say_timeout(run, limit);
        break;
    case EXEC_CANCELED:
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "canceled", "canceled");
        break;
    case EXEC_NOT_STARTED:
        say_not_started(run, result->code, result->err);
        break;
    }
    if (run->observation.state != EPHOR__STATE__STATE_OK)
        say_how_to_gain(run, limit, result);
}

static void on_done(void *data, const struct exec_result *result)
{
    struct plugin_run *plugin = data;
    struct check_run *run = plugin->run;
    if (run->context->on_step != NULL)
        report_end(run->context, result);
    plugin_judge(run, &plugin->limit, result);
    run->observation.work_us = result->work_us;
    free(plugin);
    check_finish(run);
}

int plugin_report_not_started(struct check_run *run, int errno_value, const struct errbuf *e)
{
    say_not_started(run, errno_value, e->text);
    return check_finish_later(run);
}

static int plugin_start(struct check_run *run, const Ephor__Check *check)
{
    const char *argv[ARGS_MAX + 1] = {NULL};
    struct errbuf e = {.text = ""};
    int errno_value = 0;
    if (check->n_argv == 0 || check->n_argv > ARGS_MAX) {
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported",
                         "a command has 1 to %d words, this one %zu", ARGS_MAX, check->n_argv);
        return check_finish_later(run);
    }
    for (size_t i = 0; i < check->n_argv; i++)
        argv[i] = check->argv[i];
    struct plugin_run *plugin = calloc(1, sizeof(*plugin));
    if (plugin == NULL)
        return ERR_NOMEM;
    *plugin = (struct plugin_run){.run = run, .limit = plugin_limit_of(check)};
    struct exec_params params = {.argv = argv,
                                 .timeout_ms = check->timeout_ms,
                                 .may_gain = check->new_privileges,
                                 .is_without_raw = plugin->limit.is_without_raw,
                                 .out_max = OUT_MAX,
                                 .err_max = ERR_MAX,
                                 .on_done = on_done,
                                 .data = plugin};
    if (run->context->on_step != NULL)
        report_start(run->context, argv);
    int err = exec_start(&plugin->exec, run->context->loop, &params, &errno_value, &e);
    run->impl = plugin;
    if (err == ERR_OK)
        return ERR_OK;
    free(plugin);
    return plugin_report_not_started(run, errno_value, &e);
}

static void plugin_cancel(struct check_run *run)
{
    struct plugin_run *plugin = run->impl;
    exec_cancel(plugin->exec);
}

const struct check_ops check_plugin_ops = {plugin_start, plugin_cancel};

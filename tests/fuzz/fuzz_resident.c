/* Whatever a plugin that stays prints, in pieces of any size: each question is answered once, with
 * a state that there is and clean text; what comes unasked ends the plugin. The program, timers and
 * the run are played. The first byte of each piece says how long it is; a piece of none is a new
 * question, or the end of the plugin. */
#include "checks/resident.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/process/exec.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct played { /* one plugin at a time */
    struct exec_params params;
    bool is_running, is_ending;
    struct check_run run;
    int asked, told;
} world;

/* ---------------------------------------------------------------- what is played */

int exec_start(struct exec **exec, struct loop *loop, const struct exec_params *params,
               int *errno_value, struct errbuf *e)
{
    (void)loop, (void)errno_value, (void)e;
    if (world.is_running)
        abort(); /* the one that is there waits to be asked */
    world.params = *params;
    world.is_running = true;
    world.is_ending = false;
    *exec = (struct exec *)&world;
    return ERR_OK;
}

int exec_err_of(int errno_value)
{
    return err_from_errno(errno_value);
}

void exec_cancel(struct exec *exec)
{
    (void)exec;
    world.is_ending = true;
}

int exec_write(struct exec *exec, const void *bytes, size_t size)
{
    (void)exec;
    return memchr(bytes, '\n', size) == (const char *)bytes + size - 1 ? ERR_OK : ERR_CLOSED;
}

struct timer *timer_new(struct loop *loop, void (*cb)(void *data), void *data)
{
    (void)loop, (void)cb, (void)data;
    return (struct timer *)&world;
}

void timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms)
{
    (void)timer, (void)delay_ms, (void)repeat_ms;
}

void timer_stop(struct timer *timer)
{
    (void)timer;
}

void timer_free(struct timer *timer)
{
    (void)timer;
}

void check_set_result(struct check_run *run, Ephor__State state, const char *reason,
                      const char *fmt, ...)
{
    struct observation *o = &run->observation;
    char text[RESULTS_OUTPUT_SIZE];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    o->state = state;
    text_copy(o->reason, sizeof(o->reason), reason == NULL ? "" : reason);
    text_sanitize(o->output, sizeof(o->output), text, strlen(text));
}

void check_finish(struct check_run *run)
{
    const struct observation *o = &run->observation;
    char clean[RESULTS_OUTPUT_SIZE];
    text_sanitize(clean, sizeof(clean), o->output, strlen(o->output));
    if (o->state > EPHOR__STATE__STATE_UNKNOWN || strcmp(clean, o->output) != 0 ||
        ++world.told > world.asked)
        abort();
}

int check_finish_later(struct check_run *run)
{
    (void)run;
    abort(); /* it can always be started */
}

/* ---------------------------------------------------------------- an input */

static void end_plugin(void)
{
    struct exec_result result = {.end = EXEC_EXITED, .out = "", .err = ""};
    if (!world.is_running)
        return;
    world.is_running = false;
    world.params.on_done(world.params.data, &result);
}

static void ask(struct check_context *context)
{
    static char program[] = "/plugin", *argv[] = {program};
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__PLUGIN;
    check.resident = true;
    check.argv = argv;
    check.n_argv = 1;
    if (world.is_ending)
        end_plugin();
    if (world.asked > world.told)
        return;
    world.asked++;
    world.run = (struct check_run){.context = context};
    if (check_resident_ops.start(&world.run, &check) != ERR_OK)
        abort();
}

static void on_gone(void *data)
{
    *(bool *)data = true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    bool is_gone = false;
    world = (struct played){.asked = 0};
    struct check_context context = {.residents = residents_new(NULL)};
    ask(&context);
    while (size > 0) {
        size_t piece = data[0] < size ? data[0] : size - 1;
        if (piece > 0 && world.is_running)
            world.params.on_output(world.params.data, (const char *)data + 1, piece);
        else if (piece == 0)
            ask(&context);
        data += piece + 1;
        size -= piece + 1;
    }
    while (world.is_running) /* another one may have been asked instead */
        end_plugin();
    residents_stop(context.residents, on_gone, &is_gone);
    if (!is_gone || world.told != world.asked)
        abort();
    return 0;
}

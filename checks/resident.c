#include "checks/resident.h"

#include "checks/plugin.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/base/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>

enum {
    OUT_MAX = 64 << 10,
    ERR_MAX = 4 << 10,
    QUESTION_MAX = 32 << 10, /* of arguments */
    END_SIZE = 6,            /* of the longest end of an answer, "\n.255\n" */
    ANSWERS_MAX = 10000,     /* then another process takes over: leaks end with their owner */
    IDLE_MS = 5 * 60 * 1000, /* a process that nobody asked for so long is ended */
};

struct resident_run;

struct worker {
    struct residents *residents;
    struct worker *next;
    char *program;
    struct plugin_limit rights; /* of the check that has started it */
    struct exec *exec;
    struct resident_run *run; /* NULL: it waits to be asked */
    struct timer *idle;
    struct buf out; /* of the answer that is coming */
    uint32_t answers;
    bool is_ending;
};

struct residents {
    struct loop *loop;
    struct worker *workers;
    void (*on_gone)(void *data); /* once they are to end */
    void *data;
};

struct resident_run {
    struct check_run *run;
    struct worker *worker;
    struct timer *timer;
    struct plugin_limit limit;
    struct buf question;
};

/* ---------------------------------------------------------------- processes */

static void worker_end(struct worker *worker)
{
    if (!worker->is_ending)
        exec_cancel(worker->exec);
    worker->is_ending = true;
}

static void on_idle(void *data)
{
    worker_end(data);
}

static void worker_free(struct worker *worker)
{
    struct residents *residents = worker->residents;
    struct worker **at = &residents->workers;
    while (*at != worker)
        at = &(*at)->next;
    *at = worker->next;
    timer_free(worker->idle);
    buf_close(&worker->out);
    free(worker->program);
    free(worker);
    if (residents->workers != NULL || residents->on_gone == NULL)
        return;
    void (*on_gone)(void *data) = residents->on_gone;
    void *gone_data = residents->data;
    free(residents);
    on_gone(gone_data);
}

struct residents *residents_new(struct loop *loop)
{
    struct residents *residents = calloc(1, sizeof(*residents));
    if (residents != NULL)
        residents->loop = loop;
    return residents;
}

void residents_stop(struct residents *residents, void (*on_gone)(void *data), void *data)
{
    residents->on_gone = on_gone;
    residents->data = data;
    for (struct worker *worker = residents->workers; worker != NULL; worker = worker->next)
        worker_end(worker);
    if (residents->workers != NULL)
        return;
    free(residents);
    on_gone(data);
}

/* ---------------------------------------------------------------- answers */

static void resident_run_free(struct resident_run *r)
{
    timer_free(r->timer);
    buf_close(&r->question);
    free(r);
}

/* Tell what came of a run, and free it. The worker is free for the next one, or ends. */
static void answer(struct resident_run *r, const struct exec_result *result)
{
    struct worker *worker = r->worker;
    struct check_run *run = r->run;
    plugin_judge(run, &r->limit, result);
    resident_run_free(r);
    worker->run = NULL;
    buf_clear(&worker->out);
    if (result->end != EXEC_EXITED || ++worker->answers >= ANSWERS_MAX)
        worker_end(worker);
    else if (!worker->is_ending)
        timer_start(worker->idle, IDLE_MS, 0);
    check_finish(run);
}

static struct exec_result result_of(const struct worker *worker, enum exec_end end, int code,
                                    size_t size)
{
    return (struct exec_result){.end = end,
                                .code = code,
                                .out = buf_string(&worker->out),
                                .out_size = size,
                                .err = "",
                                .is_out_truncated = worker->out.failed};
}

/* The last line of the answer is a dot and the exit status, such as ".0\n"; the line end before it
 * is not the plugin's, either. Where the answer itself ends; -1: not all of it has come. */
static ssize_t find_end(const struct buf *out, int *status)
{
    const char *text = buf_string(out);
    size_t size = out->size;
    if (size < 3 || text[size - 1] != '\n')
        return -1;
    size_t dot = size - 2;
    while (dot > 0 && size - dot < END_SIZE - 1 && isdigit((unsigned char)text[dot]))
        dot--;
    if (text[dot] != '.' || dot == size - 2 || (dot > 0 && text[dot - 1] != '\n'))
        return -1;
    *status = (int)strtol(text + dot + 1, NULL, 10);
    return *status > 255 ? -1 : dot == 0 ? 0 : (ssize_t)dot - 1;
}

/* What is too long is dropped, but not its end: the last few bytes are always there. */
static void keep(struct buf *out, const char *bytes, size_t size)
{
    size_t room = out->size_max - out->size;
    if (size <= room) {
        buf_append(out, bytes, size);
        return;
    }
    buf_append(out, bytes, room);
    for (size_t i = size - room < END_SIZE ? room : size - END_SIZE; i < size; i++) {
        char *end = out->data + out->size - END_SIZE;
        memmove(end, end + 1, END_SIZE - 1);
        end[END_SIZE - 1] = bytes[i];
    }
    out->failed = true;
}

static void on_output(void *data, const char *bytes, size_t size)
{
    struct worker *worker = data;
    if (worker->run == NULL) { /* nobody asked: what it says next would be taken for an answer */
        worker_end(worker);
        return;
    }
    keep(&worker->out, bytes, size);
    int status = 0;
    ssize_t end = find_end(&worker->out, &status);
    if (end < 0)
        return;
    struct exec_result result = result_of(worker, EXEC_EXITED, status, (size_t)end);
    answer(worker->run, &result);
}

/* ---------------------------------------------------------------- questions */

static int write_argument(struct buf *line, const char *argument)
{
    if (*argument == '\0')
        return buf_text(line, "\\0");
    for (; *argument != '\0'; argument++) {
        const char *escaped = *argument == '\\'   ? "\\\\"
                              : *argument == '\t' ? "\\t"
                              : *argument == '\n' ? "\\n"
                                                  : NULL;
        int err = escaped != NULL ? buf_text(line, escaped) : buf_append(line, argument, 1);
        if (err != ERR_OK)
            return err;
    }
    return ERR_OK;
}

static void write_question(struct buf *line, const Ephor__Check *check)
{
    buf_init(line, QUESTION_MAX);
    for (size_t i = 1; i < check->n_argv; i++) {
        if (i > 1)
            buf_text(line, "\t");
        write_argument(line, check->argv[i]);
    }
    buf_text(line, "\n");
}

static void ask(struct worker *worker, struct resident_run *r)
{
    worker->run = r;
    r->worker = worker;
    timer_stop(worker->idle);
    if (r->question.failed ||
        exec_write(worker->exec, r->question.data, r->question.size) != ERR_OK)
        worker_end(worker); /* it does not listen any more: its end tells the rest */
}

static struct worker *find_idle(const struct residents *residents, const char *program,
                                const struct plugin_limit *rights)
{
    for (struct worker *worker = residents->workers; worker != NULL; worker = worker->next)
        if (worker->run == NULL && !worker->is_ending &&
            worker->rights.may_gain == rights->may_gain &&
            worker->rights.is_without_raw == rights->is_without_raw &&
            strcmp(worker->program, program) == 0)
            return worker;
    return NULL;
}

static void on_done(void *data, const struct exec_result *result);

/* NULL: see e and errno_value. */
static struct worker *start_worker(struct residents *residents, const char *program,
                                   const struct plugin_limit *rights, int *errno_value, int *err,
                                   struct errbuf *e)
{
    static const char *const env[] = {"EPHOR_RESIDENT=1", NULL};
    const char *const argv[] = {program, NULL};
    struct worker *worker = calloc(1, sizeof(*worker));
    *err = ERR_NOMEM;
    if (worker == NULL)
        return NULL;
    worker->residents = residents;
    worker->program = strdup(program);
    worker->rights = *rights;
    worker->idle = timer_new(residents->loop, on_idle, worker);
    buf_init(&worker->out, OUT_MAX);
    struct exec_params params = {.argv = argv,
                                 .env = env,
                                 .err_max = ERR_MAX,
                                 .may_gain = rights->may_gain,
                                 .is_without_raw = rights->is_without_raw,
                                 .has_input = true,
                                 .on_output = on_output,
                                 .on_done = on_done,
                                 .data = worker};
    if (worker->program != NULL && worker->idle != NULL)
        *err = exec_start(&worker->exec, residents->loop, &params, errno_value, e);
    if (*err == ERR_OK) {
        worker->next = residents->workers;
        residents->workers = worker;
        return worker;
    }
    timer_free(worker->idle);
    free(worker->program);
    free(worker);
    return NULL;
}

static void on_timeout(void *data)
{
    struct resident_run *r = data;
    struct exec_result result = result_of(r->worker, EXEC_TIMEOUT, 0, r->worker->out.size);
    answer(r, &result);
}

/* It had ended, or was about to, when it was asked: the question is for another one. */
static void ask_another(const struct worker *gone)
{
    struct errbuf e = {.text = ""};
    int errno_value = 0, err = ERR_OK;
    struct resident_run *r = gone->run;
    struct check_run *run = r->run;
    struct worker *worker =
        start_worker(gone->residents, gone->program, &gone->rights, &errno_value, &err, &e);
    if (worker != NULL) {
        ask(worker, r);
        return;
    }
    resident_run_free(r);
    if (plugin_report_not_started(run, errno_value, &e) != ERR_OK)
        check_finish(run);
}

/* One that ends at its first question has answered as any plugin does. */
static void on_done(void *data, const struct exec_result *result)
{
    struct worker *worker = data;
    worker->is_ending = true; /* it is over */
    if (worker->run != NULL && worker->answers > 0 && worker->out.size == 0) {
        ask_another(worker);
    } else if (worker->run != NULL) {
        struct exec_result own = *result;
        own.out = buf_string(&worker->out);
        own.out_size = worker->out.size;
        answer(worker->run, &own);
    }
    worker_free(worker);
}

static int resident_start(struct check_run *run, const Ephor__Check *check)
{
    struct errbuf e = {.text = ""};
    int errno_value = 0, err = ERR_OK;
    struct residents *residents = run->context->residents;
    struct resident_run *r = calloc(1, sizeof(*r));
    if (r == NULL)
        return ERR_NOMEM;
    *r = (struct resident_run){.run = run, .limit = plugin_limit_of(check)};
    write_question(&r->question, check);
    r->timer = timer_new(run->context->loop, on_timeout, r);
    struct worker *worker = find_idle(residents, check->argv[0], &r->limit);
    if (worker == NULL && r->timer != NULL)
        worker = start_worker(residents, check->argv[0], &r->limit, &errno_value, &err, &e);
    if (r->timer == NULL || worker == NULL) {
        resident_run_free(r);
        return err == ERR_NOMEM ? err : plugin_report_not_started(run, errno_value, &e);
    }
    run->impl = r;
    timer_start(r->timer, check->timeout_ms, 0);
    ask(worker, r);
    return ERR_OK;
}

static void resident_cancel(struct check_run *run)
{
    struct resident_run *r = run->impl;
    struct worker *worker = r->worker;
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "canceled", "canceled");
    resident_run_free(r);
    worker->run = NULL;
    worker_end(worker);
    if (check_finish_later(run) != ERR_OK)
        check_finish(run);
}

const struct check_ops check_resident_ops = {resident_start, resident_cancel};

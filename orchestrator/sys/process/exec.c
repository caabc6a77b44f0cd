/* Programs, by spawn.c and a pidfd for the end; or by the loop's launcher, which has another user.
 * A child is reaped only when everything is over, so its number stays ours for kill(-pid).
 * Most programs are over before anybody has to look at what they print: their pipes are read when
 * they have ended, and watched only if that takes more than QUIET_MS.
 *
 *   running --deadline/cancel--> SIGTERM --2 s--> SIGKILL --1 s--> told anyway
 *   child ended and pipes at their end        --> told, reaped, freed
 *   child ended, pipe held --1 s--> SIGKILL to the group --> told, reaped, freed
 *
 * A child that even SIGKILL does not end (it waits for a disk or a network file system) is told as
 * timed out and reaped whenever it ends: one such child must not stop its check for ever. */
#include "orchestrator/sys/process/exec.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/loop/loop_state.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/process/launcher.h"
#include "orchestrator/sys/process/process_end.h"
#include "orchestrator/sys/process/script_head.h"
#include "orchestrator/sys/process/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    QUIET_MS = 20,
    READ_SIZE = 16384,
    READS_MAX = 8, /* of a pipe whose program has ended: more than it can hold */
};

enum phase { PHASE_RUNNING, PHASE_TERMINATED, PHASE_KILLED };

struct pipe_end { /* our end of one pipe */
    int fd;       /* -1 when closed */
    struct watch *watch;
    struct buf buf; /* what is kept of the output, or what waits as input */
    bool is_truncated;
};

struct exec {
    struct loop *loop;
    struct launcher *launcher; /* that started it; NULL: it is our own child */
    int launch;                /* its number there */
    char *program;             /* likewise: its path, for the case that it cannot be started */
    pid_t pid;
    int pidfd;
    struct watch *exit_watch; /* NULL: it has ended */
    struct timer *timer;      /* quiet, deadline, then the kill, then the grace */
    int64_t timeout_ms;       /* 0: no deadline */
    bool is_quiet;            /* nobody watches the pipes yet */
    struct pipe_end in, out, err;
    bool is_input_ending;
    exec_output_cb *on_output;
    exec_done_cb *on_done;
    void *data;
    enum phase phase;
    enum exec_end end; /* EXEC_EXITED until we ended it ourselves */
    bool has_exited;
    bool is_told;
    struct process_end status;
    int64_t started_us;
};

static void pipe_end_close(struct pipe_end *p)
{
    watch_free(p->watch);
    p->watch = NULL;
    if (p->fd >= 0)
        close(p->fd);
    p->fd = -1;
}

static void exec_free(struct exec *x)
{
    struct pipe_end *const pipes[] = {&x->in, &x->out, &x->err};
    for (size_t i = 0; i < 3; i++) {
        pipe_end_close(pipes[i]);
        buf_close(&pipes[i]->buf);
    }
    timer_free(x->timer);
    if (x->pidfd >= 0)
        close(x->pidfd);
    free(x->program);
    free(x);
}

static void signal_group(const struct exec *x, int signo)
{
    if (x->launcher != NULL)
        launcher_signal(x->launcher, x->launch, signo);
    else
        kill(-x->pid, signo);
}

static void exec_reap(struct exec *x)
{
    siginfo_t ignored;
    if (x->launcher != NULL) {
        launcher_forget(x->launcher, x->launch);
        return;
    }
    while (waitid(P_PID, (id_t)x->pid, &ignored, WEXITED | WNOHANG) != 0 && errno == EINTR)
        continue;
}

static void exec_report(struct exec *x, bool is_pipe_held)
{
    struct exec_result result = {
        .end = x->end,
        .code = x->has_exited ? x->status.status : 0,
        .out = buf_string(&x->out.buf),
        .out_size = x->out.buf.size,
        .err = buf_string(&x->err.buf),
        .err_size = x->err.buf.size,
        .is_out_truncated = x->out.is_truncated,
        .is_pipe_held = is_pipe_held,
        .duration_us = now_mono_us() - x->started_us,
        .work_us = x->status.work_us,
    };
    if (x->end == EXEC_EXITED && x->has_exited && x->status.code != CLD_EXITED)
        result.end = EXEC_SIGNALED;
    x->is_told = true;
    x->on_done(x->data, &result);
}

/* Nothing more is waited for, but for the end of a child that cannot be killed. */
static void exec_finish(struct exec *x, bool is_pipe_held)
{
    if (is_pipe_held || x->end != EXEC_EXITED)
        signal_group(x, SIGKILL);
    timer_stop(x->timer);
    pipe_end_close(&x->in);
    pipe_end_close(&x->out);
    pipe_end_close(&x->err);
    exec_report(x, is_pipe_held);
    if (!x->has_exited)
        return;
    exec_reap(x);
    exec_free(x);
}

static bool has_all(const struct exec *x)
{
    return x->has_exited && x->out.fd < 0 && x->err.fd < 0;
}

static void watch_pipes(struct exec *x)
{
    x->is_quiet = false;
    if (x->out.watch != NULL)
        watch_set(x->out.watch, WATCH_READ);
    if (x->err.watch != NULL)
        watch_set(x->err.watch, WATCH_READ);
}

static void terminate(struct exec *x, enum exec_end end)
{
    watch_pipes(x);
    x->phase = PHASE_TERMINATED;
    x->end = end;
    signal_group(x, SIGTERM);
    signal_group(x, SIGCONT); /* a stopped child could not obey */
    timer_start(x->timer, EXEC_KILL_MS, 0);
}

/* It takes its time: read what it prints while it runs, until its deadline. */
static void watch_slow(struct exec *x)
{
    watch_pipes(x);
    if (x->timeout_ms > 0)
        timer_start(x->timer, x->timeout_ms - (now_mono_us() - x->started_us) / 1000, 0);
}

static void on_timer(void *data)
{
    struct exec *x = data;
    if (x->has_exited) {
        exec_finish(x, true);
        return;
    }
    switch (x->phase) {
    case PHASE_RUNNING:
        if (x->is_quiet)
            watch_slow(x);
        else
            terminate(x, EXEC_TIMEOUT);
        break;
    case PHASE_TERMINATED:
        x->phase = PHASE_KILLED;
        signal_group(x, SIGKILL);
        timer_start(x->timer, EXEC_GRACE_MS, 0);
        break;
    case PHASE_KILLED:
        exec_finish(x, false);
        break;
    }
}

/* Keep what fits below the cap. */
static void keep(struct pipe_end *p, const char *bytes, size_t size)
{
    size_t room = p->buf.size_max - p->buf.size;
    if (size > room || buf_append(&p->buf, bytes, size) != ERR_OK) {
        p->is_truncated = true;
        if (!p->buf.failed)
            buf_append(&p->buf, bytes, room);
    }
}

/* One read: was there something? At the end of the pipe it is closed. */
static bool read_pipe(struct exec *x, struct pipe_end *p)
{
    char bytes[READ_SIZE];
    ssize_t n = read(p->fd, bytes, sizeof(bytes));
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
        pipe_end_close(p);
    if (n <= 0)
        return false;
    if (p == &x->out && x->on_output != NULL)
        x->on_output(x->data, bytes, (size_t)n);
    else
        keep(p, bytes, (size_t)n);
    return true;
}

static void on_pipe_readable(struct exec *x, struct pipe_end *p)
{
    read_pipe(x, p);
    if (has_all(x))
        exec_finish(x, false);
}

static void on_out_ready(void *data, int events)
{
    struct exec *x = data;
    (void)events;
    on_pipe_readable(x, &x->out);
}

static void on_err_ready(void *data, int events)
{
    struct exec *x = data;
    (void)events;
    on_pipe_readable(x, &x->err);
}

/* What it left in a pipe. */
static void read_rest(struct exec *x, struct pipe_end *p)
{
    for (int i = 0; i < READS_MAX && p->fd >= 0 && read_pipe(x, p); i++)
        continue;
}

/* The child remains to be reaped. */
static void on_child_end(struct exec *x)
{
    x->has_exited = true;
    if (x->is_told) {
        exec_reap(x);
        exec_free(x);
        return;
    }
    read_rest(x, &x->out);
    read_rest(x, &x->err);
    if (has_all(x)) {
        exec_finish(x, false);
    } else { /* something that it started holds them */
        watch_pipes(x);
        timer_start(x->timer, EXEC_GRACE_MS, 0);
    }
}

static void on_exit_ready(void *data, int events)
{
    struct exec *x = data;
    (void)events;
    if (!process_end_read(x->pid, &x->status))
        return;
    watch_close(x->exit_watch);
    x->exit_watch = NULL;
    x->pidfd = -1;
    on_child_end(x);
}

static void on_launch_end(void *data, const struct launch_end *end)
{
    struct exec *x = data;
    x->status = (struct process_end){end->code, end->status, end->work_us};
    if (end->error == 0) {
        on_child_end(x);
        return;
    }
    char text[ERR_TEXT_SIZE];
    script_head_explain(x->program, end->error, text);
    struct exec_result result = {.end = EXEC_NOT_STARTED,
                                 .code = end->error,
                                 .out = "",
                                 .err = text,
                                 .err_size = strlen(text)};
    if (!x->is_told)
        x->on_done(x->data, &result);
    exec_free(x);
}

static void write_input(struct exec *x)
{
    struct pipe_end *p = &x->in;
    while (p->buf.size > 0) {
        ssize_t n = write(p->fd, p->buf.data, p->buf.size);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno == EAGAIN)
            break;
        if (n < 0) { /* the child closed its standard input */
            pipe_end_close(p);
            return;
        }
        buf_consume(&p->buf, (size_t)n);
    }
    if (p->buf.size == 0 && x->is_input_ending)
        pipe_end_close(p);
    else
        watch_set(p->watch, p->buf.size > 0 ? WATCH_WRITE : WATCH_NONE);
}

static void on_in_ready(void *data, int events)
{
    (void)events;
    write_input(data);
}

static int spawn_child(struct exec *x, const struct exec_params *params, const struct spawn *fds)
{
    static const char *const base_env[] = {
        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"};
    const char *env[EXEC_ENV_MAX + 3]; /* not all of it is worth clearing */
    const struct spawn spawn = {.argv = params->argv,
                                .env = env,
                                .in = fds->in,
                                .out = fds->out,
                                .err = fds->err,
                                .is_without_raw = params->is_without_raw,
                                .may_gain = params->may_gain};
    size_t n = 0;
    env[n++] = base_env[0];
    env[n++] = base_env[1];
    for (size_t i = 0; params->env != NULL && params->env[i] != NULL; i++) {
        if (i == EXEC_ENV_MAX)
            return E2BIG;
        env[n++] = params->env[i];
    }
    env[n] = NULL;
    x->launcher = x->loop->launcher;
    if (x->launcher != NULL) {
        x->program = strdup(params->argv[0]);
        x->launch =
            x->program == NULL ? -ENOMEM : launcher_start(x->launcher, &spawn, on_launch_end, x);
        return x->launch < 0 ? -x->launch : 0;
    }
    const struct spawner *spawner = loop_spawner(x->loop);
    return spawner == NULL ? ENOMEM : spawner_start(spawner, &spawn, &x->pid, &x->pidfd);
}

/* A pipe whose end on our side does not block. Returns 0 or an errno value. */
static int open_pipe(int *ours, int *theirs, bool is_input)
{
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) != 0)
        return errno;
    PRE(fds[0] > 2 && fds[1] > 2); /* else dup2 in the child would overwrite what it still needs */
    *ours = fds[is_input ? 1 : 0];
    *theirs = fds[is_input ? 0 : 1];
    fcntl(*ours, F_SETFL, O_NONBLOCK | (is_input ? O_WRONLY : O_RDONLY));
    return 0;
}

static int open_pipes(struct exec *x, const struct exec_params *params, struct spawn *fds)
{
    int err = open_pipe(&x->out.fd, &fds->out, false);
    if (err == 0)
        err = open_pipe(&x->err.fd, &fds->err, false);
    if (err == 0 && params->has_input)
        err = open_pipe(&x->in.fd, &fds->in, true);
    return err;
}

static void close_child_fds(const struct spawn *fds)
{
    const int list[] = {fds->in, fds->out, fds->err};
    for (size_t i = 0; i < 3; i++)
        if (list[i] >= 0)
            close(list[i]);
}

/* Everything that can fail for want of memory or descriptors comes before the child does. */
static int prepare(struct exec *x, const struct exec_params *params, struct spawn *fds)
{
    int err = open_pipes(x, params, fds);
    if (err != 0)
        return err;
    x->timer = timer_new(x->loop, on_timer, x);
    x->out.watch = watch_new(x->loop, x->out.fd, on_out_ready, x);
    x->err.watch = watch_new(x->loop, x->err.fd, on_err_ready, x);
    if (params->has_input)
        x->in.watch = watch_new(x->loop, x->in.fd, on_in_ready, x);
    if (x->timer == NULL || x->out.watch == NULL || x->err.watch == NULL ||
        (params->has_input && x->in.watch == NULL))
        return ENOMEM;
    return 0;
}

static int watch_exit(struct exec *x)
{
    if (x->launcher != NULL)
        return 0;
    x->exit_watch = watch_new(x->loop, x->pidfd, on_exit_ready, x);
    return x->exit_watch == NULL ? ENOMEM : 0;
}

static struct exec *exec_new(struct loop *loop, const struct exec_params *params)
{
    struct exec *x = calloc(1, sizeof(*x));
    if (x == NULL)
        return NULL;
    x->loop = loop;
    x->pidfd = x->in.fd = x->out.fd = x->err.fd = -1;
    buf_init(&x->in.buf, EXEC_INPUT_MAX);
    buf_init(&x->out.buf, params->out_max);
    buf_init(&x->err.buf, params->err_max);
    x->on_output = params->on_output;
    x->on_done = params->on_done;
    x->data = params->data;
    x->timeout_ms = params->timeout_ms;
    x->started_us = now_mono_us();
    return x;
}

static int launch(struct exec *x, const struct exec_params *params)
{
    struct spawn fds = {.in = -1, .out = -1, .err = -1};
    int err = prepare(x, params, &fds);
    if (err == 0)
        err = spawn_child(x, params, &fds);
    close_child_fds(&fds);
    if (err != 0)
        return err;
    err = watch_exit(x);
    if (err != 0) { /* nobody could tell its end: take it back */
        kill(-x->pid, SIGKILL);
        waitpid(x->pid, NULL, 0);
    }
    return err;
}

int exec_err_of(int errno_value)
{
    if (errno_value == ENOEXEC || errno_value == E2BIG || errno_value == ENOTDIR ||
        errno_value == EISDIR || errno_value == ELOOP)
        return ERR_INVALID;
    return err_from_errno(errno_value);
}

int exec_start(struct exec **exec, struct loop *loop, const struct exec_params *params,
               int *errno_value, struct errbuf *e)
{
    PRE(params->argv[0] != NULL && params->on_done != NULL);
    struct exec *x = exec_new(loop, params);
    int err = x == NULL ? ENOMEM : launch(x, params);
    *exec = NULL;
    if (errno_value != NULL)
        *errno_value = err;
    if (err != 0) {
        if (x != NULL)
            exec_free(x);
        char text[ERR_TEXT_SIZE];
        return err_set(e, exec_err_of(err), "%s", script_head_explain(params->argv[0], err, text));
    }
    if (x->exit_watch != NULL)
        watch_set(x->exit_watch, WATCH_READ);
    x->is_quiet =
        params->on_output == NULL && (params->timeout_ms == 0 || params->timeout_ms > QUIET_MS);
    if (x->is_quiet)
        timer_start(x->timer, QUIET_MS, 0);
    else
        watch_slow(x);
    *exec = x;
    return ERR_OK;
}

void exec_cancel(struct exec *exec)
{
    if (exec->is_told || exec->end == EXEC_CANCELED)
        return;
    if (exec->phase == PHASE_RUNNING && !exec->has_exited)
        terminate(exec, EXEC_CANCELED);
    else /* its end is under way already: only the name of it changes */
        exec->end = EXEC_CANCELED;
}

void exec_leave(struct exec *exec)
{
    if (exec->has_exited || exec->phase != PHASE_RUNNING) /* its end is under way */
        return;
    pipe_end_close(&exec->in);
    pipe_end_close(&exec->out);
    pipe_end_close(&exec->err);
}

int exec_write(struct exec *exec, const void *bytes, size_t size)
{
    if (exec->in.fd < 0 || exec->is_input_ending)
        return ERR_CLOSED;
    if (size > EXEC_INPUT_MAX - exec->in.buf.size)
        return ERR_LIMIT;
    int err = buf_append(&exec->in.buf, bytes, size);
    if (err == ERR_OK)
        write_input(exec);
    return err;
}

void exec_close_input(struct exec *exec)
{
    exec->is_input_ending = true;
    if (exec->in.fd >= 0)
        write_input(exec);
}

int64_t exec_pid(const struct exec *exec)
{
    return exec->pid;
}

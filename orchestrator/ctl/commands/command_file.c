/* ephorctl command-file: passes the external commands of Nagios on to ephord, in their order. It is
 * a process of its own, so that writers neither wait nor fail while ephord restarts. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    PIPE_SIZE = 1 << 20, /* Linux allows this without privileges. */
    QUEUE_MAX = 16 << 20,
    BATCH_SIZE = 60 << 10, /* The API accepts 64 KiB. */
    BATCH_LINES = 128,     /* It accepts 1024 results, and a line may be for several checks. */
    CALL_MS = 15000,
    RETRY_MS = 200,
    VERDICT_MS = 2000, /* A result needs a moment before its problem can be acknowledged. */
};

struct reader {
    const struct ctl *ctl;
    int fd;       /* It is -1 after the end of the input. */
    bool is_pipe; /* Only a pipe has writers that would wait. */
    struct buf queue;
    int64_t result_ms;            /* The latest results were accepted then. */
    char obstacle[ERR_TEXT_SIZE]; /* This is why ephord accepts nothing, or "". */
    char error[ERR_TEXT_SIZE];    /* ephord has yet to receive this error, unless it is "". */
    int signals;
    bool is_stopping, has_failed;
};

/* ---------------------------------------------------------------- errors */

__attribute__((format(printf, 2, 3))) static void fail(struct reader *r, const char *fmt, ...)
{
    char text[ERR_TEXT_SIZE];
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(text, sizeof(text), fmt, ap);
    va_end(ap);
    text_sanitize(r->error, sizeof(r->error), text, strlen(text));
    out_error("%s", r->error);
    r->has_failed = true;
}

/* Only the first fields are quoted, because the output of a check may contain secrets. */
static void fail_line(struct reader *r, const char *line, const char *why)
{
    enum { QUOTE_MAX = 120, QUOTED_FIELDS = 3 };
    int size = 0;
    for (int fields = 0; size < QUOTE_MAX && strchr("\r\n", line[size]) == NULL; size++)
        if ((line[size] == ';' || line[size] == '\t') && ++fields == QUOTED_FIELDS)
            break;
    fail(r, "%.*s: %s", size, line, why);
}

static void report_refusals(struct reader *r, const char *lines, const json_t *answer)
{
    const json_t *reasons = json_object_get(answer, "why");
    const char *message = json_text(json_object_get(answer, "error"), "message");
    long long unnamed = json_number(answer, "refused") - (long long)json_array_size(reasons);
    if (reasons == NULL && message[0] != '\0')
        fail_line(r, lines, message);
    if (unnamed > 0)
        fail(r, "%lld results were refused, besides the following ones", unnamed);
    FOR_EACH_JSON (reason, reasons) {
        /* The number in "line 3: " counts within a request, which no writer knows. */
        const char *text = json_is_string(reason) ? json_string_value(reason) : "";
        const char *line = lines, *colon = strstr(text, ": ");
        long number =
            text_starts_with(text, "line ") ? strtol(text + strlen("line "), NULL, 10) : 0;
        for (long i = 1; i < number && strchr(line, '\n') != NULL; i++)
            line = strchr(line, '\n') + 1;
        fail_line(r, line, number > 0 && colon != NULL ? colon + 2 : text);
    }
}

/* ---------------------------------------------------------------- the queue */

/* Drops the oldest bytes, and the rest of their last line. */
static void drop(struct reader *r, size_t size, const char *why)
{
    size_t lines = 1;
    for (size_t i = 0; i + 1 < size; i++)
        lines += r->queue.data[i] == '\n';
    const char *end = strchr(r->queue.data + size - 1, '\n');
    buf_consume(&r->queue, end == NULL ? r->queue.size : (size_t)(end + 1 - r->queue.data));
    fail(r, "%zu %s lost, because %s", lines, lines == 1 ? "command was" : "commands were", why);
}

static void read_input(struct reader *r, int timeout_ms)
{
    struct pollfd fds[] = {{.fd = r->queue.size < QUEUE_MAX ? r->fd : -1, .events = POLLIN},
                           {.fd = r->is_stopping ? -1 : r->signals, .events = POLLIN}};
    if (poll(fds, 2, timeout_ms) <= 0)
        return;
    if (fds[1].revents != 0) { /* Unread commands stay in the pipe for the next reader. */
        r->is_stopping = true;
        r->fd = -1;
        return;
    }
    char *to = buf_reserve(&r->queue, PIPE_SIZE);
    ssize_t size = to == NULL ? -1 : read(r->fd, to, PIPE_SIZE);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (size < 0)
        fail(r, "cannot read commands: %s", strerror(errno));
    if (size <= 0) {
        r->fd = -1;
        buf_text(&r->queue, "\n");
        return;
    }
    for (ssize_t i = 0; i < size; i++)
        if (to[i] == '\0')
            to[i] = ' ';
    buf_commit(&r->queue, (size_t)size);
}

/* Writers must not wait for an ephord that is down, and the newest results are worth most. */
static void read_while_waiting(struct reader *r)
{
    int64_t until_ms = now_mono_ms() + RETRY_MS;
    for (int64_t left_ms = RETRY_MS; left_ms > 0; left_ms = until_ms - now_mono_ms()) {
        if (r->is_pipe && r->obstacle[0] != '\0' && r->queue.size >= QUEUE_MAX)
            drop(r, PIPE_SIZE, "the queue filled up while ephord accepted none");
        read_input(r, (int)left_ms);
    }
}

/* ---------------------------------------------------------------- sending */

/* Returns the answer, or NULL if the request has to be repeated. */
static json_t *post(struct reader *r, enum handler route, const char *body)
{
    struct api_answer answer;
    struct errbuf e = {.text = ""};
    json_t *json = NULL;
    const char *path = route == HANDLER_PASSIVE ? "/api/v1/passive?retries=1" : route_path(route);
    if (api_call_server(&r->ctl->server, path, body, CALL_MS, &answer, &e) == ERR_OK) {
        uint32_t status = answer.status;
        json = ctl_read(buf_string(&answer.body), answer.body.size, NULL);
        api_answer_close(&answer);
        if (json == NULL || status == 401 || status == 403 || status == 429 || status > 500) {
            err_set(&e, ERR_AGAIN, "%s (HTTP status %u)",
                    json_text(json_object_get(json, "error"), "message"), status);
            json_decref(json);
            json = NULL;
        }
    }
    if (strcmp(r->obstacle, e.text) != 0)
        out_error("%s%s", json == NULL ? "commands are waiting: " : "ephord accepts commands again",
                  e.text);
    text_copy(r->obstacle, sizeof(r->obstacle), e.text);
    return json;
}

static bool is_command(const char *line, const char *prefix)
{
    line += strcspn(line, "]\n");
    return *line == ']' && text_starts_with(line + 1 + strspn(line + 1, " "), prefix);
}

/* Returns the size of the results at the beginning that fit into one request. */
static size_t measure_results(const char *lines)
{
    size_t size = 0;
    for (int i = 0; i < BATCH_LINES && is_command(lines + size, "PROCESS_"); i++) {
        const char *end = strchr(lines + size, '\n');
        if (end == NULL || end - lines >= BATCH_SIZE)
            break;
        size = (size_t)(end + 1 - lines);
    }
    return size;
}

static bool send_lines(struct reader *r, enum handler route, size_t size)
{
    char lines[BATCH_SIZE + 1];
    memcpy(lines, r->queue.data, size);
    lines[size] = '\0';
    json_t *answer = post(r, route, lines);
    bool is_early = is_command(lines, "ACKNOWLEDGE_") && !json_flag(answer, "accepted") &&
                    now_mono_ms() - r->result_ms < VERDICT_MS;
    bool is_done = answer != NULL && !is_early;
    if (is_done)
        report_refusals(r, lines, answer);
    if (is_done && route == HANDLER_PASSIVE)
        r->result_ms = now_mono_ms();
    json_decref(answer);
    return is_done;
}

/* Returns the size of the first line, or 0 while it is incomplete. */
static size_t measure_line(const struct buf *queue)
{
    size_t size = strcspn(buf_string(queue), "\n");
    if (size < queue->size)
        return size + 1;
    return size >= QUEUE_MAX ? size : 0;
}

/* Returns false if the same has to be tried again later. */
static bool send_next(struct reader *r)
{
    if (r->error[0] != '\0' && r->is_pipe) {
        json_t *answer = post(r, HANDLER_COMMAND_ERROR, r->error);
        if (answer == NULL)
            return false;
        json_decref(answer);
    }
    r->error[0] = '\0';
    const char *lines = buf_string(&r->queue);
    size_t results = measure_results(lines), blanks = strspn(lines, " \t\r\n");
    size_t size = blanks > 0 ? blanks : results > 0 ? results : measure_line(&r->queue);
    if (blanks == 0 && size > BATCH_SIZE)
        fail_line(r, lines, "the line is longer than 60 KiB");
    else if (blanks == 0 && size > 0 &&
             !send_lines(r, results > 0 ? HANDLER_PASSIVE : HANDLER_COMMAND, size))
        return false;
    if (size > 0)
        buf_consume(&r->queue, size);
    return true;
}

static void forward(struct reader *r)
{
    for (;;) {
        bool has_work = r->error[0] != '\0' || measure_line(&r->queue) > 0;
        if (r->fd < 0 && !has_work)
            return;
        read_input(r, has_work ? 0 : -1);
        if (send_next(r))
            continue;
        if (r->obstacle[0] != '\0' && (r->is_stopping || !r->is_pipe))
            return;
        read_while_waiting(r);
    }
}

/* A named pipe that is also open for writing does not end with its last writer. */
static int open_input(const char *path)
{
    struct stat file;
    bool is_named_pipe = lstat(path, &file) == 0 && S_ISFIFO(file.st_mode);
    return open(path, (is_named_pipe ? O_RDWR : O_RDONLY) | O_CLOEXEC);
}

static int open_signals(void)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    int fd = signalfd(-1, &signals, SFD_CLOEXEC);
    if (fd >= 0)
        sigprocmask(SIG_BLOCK, &signals, NULL);
    return fd;
}

int forward_commands(const struct ctl *ctl)
{
    const char *path = ctl->operands[0];
    char *real = realpath(path, NULL);
    int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open_input(real != NULL ? real : path);
    if (fd < 0)
        out_error("cannot open %s: %s; 'mkfifo' creates a command file", path, strerror(errno));
    free(real);
    if (fd < 0)
        return CTL_FAILED;
    int pipe_size = fcntl(fd, F_GETPIPE_SZ);
    struct reader r = {.ctl = ctl, .fd = fd, .is_pipe = pipe_size > 0};
    if (r.is_pipe && pipe_size < PIPE_SIZE)
        fcntl(fd, F_SETPIPE_SZ, PIPE_SIZE);
    r.signals = r.is_pipe ? open_signals() : -1;
    buf_init(&r.queue, QUEUE_MAX + 2 * PIPE_SIZE);
    forward(&r);
    if (r.queue.size > 0 && r.is_pipe)
        drop(&r, r.queue.size, "this reader stopped before ephord accepted them");
    else if (r.queue.size > 0)
        fail_line(&r, r.queue.data, "this command and the following ones were not sent");
    /* A service that is stopped has not failed because a writer once made a mistake. */
    bool is_ok = r.error[0] == '\0' && (r.is_stopping || !r.has_failed);
    buf_close(&r.queue);
    close(fd);
    if (r.signals >= 0)
        close(r.signals);
    return is_ok ? CTL_OK : CTL_FAILED;
}

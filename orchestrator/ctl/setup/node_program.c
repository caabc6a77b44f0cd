/* actions/scripts/copy.sh is the other end, and describes the lines. */
#include "orchestrator/ctl/setup/node_program.h"

#include "actions/channel.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/sys/base64.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define PORTABLE "ephor-node-portable"
#define GATE_REFUSAL "this key is for Ephor, and for nothing else"

enum { ANSWER_MS = 60000, BYTES_PER_LINE = 3000 };

struct copy {
    struct loop *loop;
    struct channel *channel; /* NULL: it has ended */
    char answer[LINE_SIZE];
};

/* ---------------------------------------------------------------- the channel */

/* Other lines come from sudo or the login shell, and only explain an end without an answer. */
static bool is_answer(const char *line)
{
    return strcmp(line, "packaged") == 0 || strcmp(line, "waiting") == 0 ||
           text_starts_with(line, "copied ") || text_starts_with(line, "failed ");
}

static void on_line(void *data, const char *line)
{
    struct copy *copy = data;
    if (is_answer(copy->answer) || line[0] == '\0')
        return;
    text_sanitize(copy->answer, sizeof(copy->answer), line, strlen(line));
    if (is_answer(line))
        loop_stop(copy->loop);
}

static void on_end(void *data, const char *text)
{
    struct copy *copy = data;
    copy->channel = NULL;
    if (copy->answer[0] == '\0')
        text_sanitize(copy->answer, sizeof(copy->answer), text, strlen(text));
    loop_stop(copy->loop);
}

static void on_deadline(void *data)
{
    struct copy *copy = data;
    text_copy(copy->answer, sizeof(copy->answer), "the node does not answer");
    loop_stop(copy->loop);
}

static void await_answer(struct copy *copy)
{
    struct timer *deadline = timer_new(copy->loop, on_deadline, copy);
    PRE(deadline != NULL);
    copy->answer[0] = '\0';
    timer_start(deadline, ANSWER_MS, 0);
    loop_run(copy->loop);
    timer_free(deadline);
}

static bool send_file(struct channel *channel, const struct buf *file)
{
    struct buf line;
    buf_init(&line, CHANNEL_LINE_MAX);
    buf_format(&line, "%zu %zu", file->size, (file->size + BYTES_PER_LINE - 1) / BYTES_PER_LINE);
    bool is_sent = channel_send(channel, buf_string(&line));
    for (size_t at = 0; is_sent && at < file->size; at += BYTES_PER_LINE) {
        size_t left = file->size - at;
        buf_clear(&line);
        base64_encode(&line, file->data + at, left < BYTES_PER_LINE ? left : BYTES_PER_LINE);
        is_sent = channel_send(channel, buf_string(&line));
    }
    buf_close(&line);
    return is_sent;
}

/* ---------------------------------------------------------------- the copy */

/* In a build folder the file is next to ephorctl. */
static const char *find_file(char path[PATH_MAX])
{
    char self[PATH_MAX];
    if (realpath("/proc/self/exe", self) != NULL &&
        access(system_sibling(path, self, PORTABLE), F_OK) == 0)
        return path;
    return EPHOR_LIBEXECDIR "/" PORTABLE;
}

static void transfer(struct copy *copy)
{
    char path[PATH_MAX];
    const char *found = find_file(path);
    struct buf file;
    struct errbuf e;
    if (file_read(found, &system_bytes, &file, &e) != ERR_OK)
        text_copy(copy->answer, sizeof(copy->answer), e.text);
    else if (!send_file(copy->channel, &file))
        text_format(copy->answer, sizeof(copy->answer), "%s is too large; strip it", found);
    else
        await_answer(copy);
    file_close(&file);
}

static bool report_answer(const char *node, const char *answer)
{
    if (strcmp(answer, "packaged") == 0) {
        printf("%s: ephor-node is installed from its package; update it there\n", node);
        return true;
    }
    if (text_starts_with(answer, "copied ")) {
        printf("%s: %s is installed in /usr/local/lib/ephor\n", node, answer + strlen("copied "));
        return true;
    }
    if (strcmp(answer, GATE_REFUSAL) == 0)
        answer = "the node's gate accepts no files; see ephor-node(8) for other ways to install it";
    else if (text_starts_with(answer, "failed "))
        answer += strlen("failed ");
    fflush(stdout);
    out_error("%s: ephor-node was not copied: %s", node, answer);
    return false;
}

bool node_program_copy(const struct ctl *ctl, struct loop *loop, struct ssh *ssh, const char *node,
                       bool asks)
{
    static const struct channel_ops ops = {on_line, on_end};
    static const char question[] =
        "Copy ephor-node there? It holds addresses faster than the shell, and is optional.";
    struct copy copy = {.loop = loop, .answer = "the connection was closed"};
    copy.channel = channel_open(loop, ssh, CHANNEL_COPY, channel_copy_program, &ops, &copy);
    if (copy.channel != NULL)
        await_answer(&copy);
    bool is_possible = copy.channel != NULL && strcmp(copy.answer, "waiting") == 0;
    bool is_wanted = !asks || (is_possible && ask_yes(ctl, question));
    if (is_possible && is_wanted)
        transfer(&copy);
    channel_close(copy.channel);
    return !is_wanted || report_answer(node, copy.answer);
}

#include "orchestrator/ctl/setup/dialogue.h"

#include "actions/channel.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/sys/base64.h"

#define GATE_REFUSAL "this key is for Ephor, and for nothing else"

enum { ANSWER_MS = 120000, BYTES_PER_LINE = 3000 };

/* Returns the rest of a line that begins with this word, or else NULL. */
static const char *after(const char *line, const char *word)
{
    if (!text_starts_with(line, word))
        return NULL;
    line += strlen(word);
    return *line == '\0' || *line == ' ' ? line + strspn(line, " ") : NULL;
}

/* Other lines come from sudo or the login shell, and only explain an end without an answer. */
static bool is_answer(const char *line)
{
    return strcmp(line, "done") == 0 || after(line, "waiting") != NULL ||
           after(line, "failed") != NULL;
}

static void on_line(void *data, const char *line)
{
    struct dialogue *dialogue = data;
    const char *note = after(line, "note"), *item = after(line, "item");
    if (is_answer(dialogue->answer) || line[0] == '\0')
        return;
    if (note != NULL && !dialogue->hides_notes)
        out_line("%s: %s", dialogue->session->node, note);
    else if (note == NULL && item == NULL)
        text_sanitize(dialogue->answer, sizeof(dialogue->answer), line, strlen(line));
    else if (item != NULL && dialogue->on_item != NULL)
        dialogue->on_item(dialogue->data, item);
    if (is_answer(line))
        loop_stop(dialogue->session->loop);
}

static void on_end(void *data, const char *text)
{
    struct dialogue *dialogue = data;
    dialogue->channel = NULL;
    if (dialogue->answer[0] == '\0')
        text_sanitize(dialogue->answer, sizeof(dialogue->answer), text, strlen(text));
    loop_stop(dialogue->session->loop);
}

static void on_deadline(void *data)
{
    struct dialogue *dialogue = data;
    text_copy(dialogue->answer, sizeof(dialogue->answer), "the node does not answer");
    loop_stop(dialogue->session->loop);
}

static void await_answer(struct dialogue *dialogue)
{
    struct timer *deadline = timer_new(dialogue->session->loop, on_deadline, dialogue);
    PRE(deadline != NULL);
    dialogue->answer[0] = '\0';
    timer_start(deadline, ANSWER_MS, 0);
    loop_run(dialogue->session->loop);
    timer_free(deadline);
}

void dialogue_begin(struct dialogue *dialogue, const char *program, const char *request)
{
    static const struct channel_ops ops = {on_line, on_end};
    dialogue->channel = channel_open(dialogue->session->loop, dialogue->session->ssh, CHANNEL_COPY,
                                     program, &ops, dialogue);
    if (dialogue->channel == NULL)
        text_copy(dialogue->answer, sizeof(dialogue->answer), "the connection was closed");
    else if (request != NULL && !channel_send(dialogue->channel, request))
        text_copy(dialogue->answer, sizeof(dialogue->answer), "the request is too long");
    else
        await_answer(dialogue);
}

const char *dialogue_wanted(const struct dialogue *dialogue)
{
    return dialogue->channel == NULL ? NULL : after(dialogue->answer, "waiting");
}

void dialogue_send(struct dialogue *dialogue, const char *bytes, size_t size)
{
    struct buf line;
    buf_init(&line, CHANNEL_LINE_MAX);
    buf_format(&line, "%zu %zu", size, (size + BYTES_PER_LINE - 1) / BYTES_PER_LINE);
    bool is_sent = channel_send(dialogue->channel, buf_string(&line));
    for (size_t at = 0; is_sent && at < size; at += BYTES_PER_LINE) {
        size_t left = size - at;
        buf_clear(&line);
        base64_encode(&line, bytes + at, left < BYTES_PER_LINE ? left : BYTES_PER_LINE);
        is_sent = channel_send(dialogue->channel, buf_string(&line));
    }
    buf_close(&line);
    if (is_sent)
        await_answer(dialogue);
    else
        text_copy(dialogue->answer, sizeof(dialogue->answer), "the file is too large; strip it");
}

void dialogue_send_file(struct dialogue *dialogue, const char *path)
{
    struct buf file;
    struct errbuf e;
    if (file_read(path, &system_bytes, &file, &e) == ERR_OK)
        dialogue_send(dialogue, file.data, file.size);
    else
        text_copy(dialogue->answer, sizeof(dialogue->answer), e.text);
    file_close(&file);
}

bool dialogue_end(struct dialogue *dialogue, const char *failure)
{
    const char *why = after(dialogue->answer, "failed");
    channel_close(dialogue->channel);
    dialogue->channel = NULL;
    if (strcmp(dialogue->answer, "done") == 0)
        return true;
    if (strcmp(dialogue->answer, GATE_REFUSAL) == 0)
        why = "the node's gate accepts no files; see ephor-node(8) or databases.md for other ways";
    if (failure != NULL)
        out_error("%s: %s: %s", dialogue->session->node, failure,
                  why != NULL ? why : dialogue->answer);
    return false;
}

#include "orchestrator/ctl/setup/node_question.h"

#include "actions/channel.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum { BEGIN_MS = 10000, HELD_MS = 1000 }; /* for the program, and for output after the status */
enum { LINE_END = 036 };

struct asking {
    const struct node_question *question;
    struct node_answer *answer;
    struct loop *loop;
    struct channel *channel;
    struct timer *deadline;
    int64_t begun_us; /* 0: The program is not ready yet. */
};

static void send_question(struct asking *a)
{
    char head[64];
    text_format(head, sizeof(head), "1 %lld %zu", (long long)(a->question->timeout_ms + 999) / 1000,
                a->question->count);
    channel_send(a->channel, head);
    for (size_t i = 0; i < a->question->count; i++)
        channel_send(a->channel, a->question->words[i]);
    a->begun_us = now_mono_us();
    timer_start(a->deadline, a->question->timeout_ms, 0);
}

static void keep(struct buf *out, const char *text)
{
    for (; *text != '\0'; text++)
        buf_append(out, *text == LINE_END ? "\n" : text, 1);
}

static void note_status(struct asking *a, const char *text)
{
    int64_t status;
    if (a->answer->has_ended || !text_parse_int(text, 0, UINT8_MAX, &status))
        return;
    a->answer->has_ended = true;
    a->answer->status = (uint32_t)status;
    a->answer->took_us = now_mono_us() - a->begun_us;
    timer_start(a->deadline, HELD_MS, 0);
}

static void on_line(void *data, const char *line)
{
    struct asking *a = data;
    struct node_answer *answer = a->answer;
    if (strcmp(line, "ready") == 0 && a->begun_us == 0)
        send_question(a);
    else if (text_starts_with(line, "1|"))
        keep(&answer->out, line + 2);
    else if (text_starts_with(line, "1="))
        note_status(a, line + 2);
    else if (text_starts_with(line, "1?") || text_starts_with(line, "1!"))
        text_copy(answer->error, sizeof(answer->error), channel_explain_refusal(line + 2));
    else if (text_starts_with(line, "refused "))
        text_copy(answer->error, sizeof(answer->error), line);
    if (answer->has_ended && !answer->out.failed && text_starts_with(line, "1|")) /* more follows */
        timer_start(a->deadline, HELD_MS, 0);
    if (strcmp(line, "1.") == 0 || text_starts_with(line, "1?"))
        loop_stop(a->loop);
}

static void on_deadline(void *data)
{
    struct asking *a = data;
    a->answer->has_timed_out = a->begun_us != 0 && !a->answer->has_ended;
    if (a->answer->has_timed_out)
        a->answer->took_us = now_mono_us() - a->begun_us;
    loop_stop(a->loop);
}

static void on_end(void *data, const char *text)
{
    struct asking *a = data;
    a->channel = NULL;
    if (a->answer->error[0] == '\0' && !a->answer->has_ended)
        text_copy(a->answer->error, sizeof(a->answer->error), text);
    loop_stop(a->loop);
}

static bool ask(const struct login_session *session, void *data)
{
    static const struct channel_ops ops = {on_line, on_end};
    struct asking *a = data;
    a->loop = session->loop;
    a->deadline = timer_new(a->loop, on_deadline, a);
    PRE(a->deadline != NULL);
    a->channel = channel_open(a->loop, session->ssh, CHANNEL_CHECK, channel_check_program, &ops, a);
    timer_start(a->deadline, BEGIN_MS, 0);
    if (a->channel != NULL)
        loop_run(a->loop);
    channel_close(a->channel);
    timer_free(a->deadline);
    if (!a->answer->has_ended && a->answer->error[0] == '\0')
        text_copy(a->answer->error, sizeof(a->answer->error), "the node does not answer");
    return true;
}

bool node_ask(const struct login *login, const struct node_question *question,
              struct node_answer *answer)
{
    *answer = (struct node_answer){.has_ended = false};
    buf_init(&answer->out, NODE_ANSWER_MAX);
    return login_visit(login, ask, &(struct asking){.question = question, .answer = answer});
}

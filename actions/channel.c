/* Channels over SSH or a local child. Output is cut into lines here, with a limit. */
#include "actions/channel.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/process/exec.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define BEGIN_MARK "ephor-begins" /* A gate of an earlier version does not print it. */

enum {
    COMMAND_MAX = 32000, /* bytes of a program in a command; an SSH packet has at most 35,000 */
    WORD_MAX = 1000,     /* csh limits the size of a word. */
    WORDS_SIZE = 100,    /* of one line that explains a refusal */
};

struct channel {
    const struct channel_ops *ops;
    void *data;
    bool has_begun;
    char last_words[2][WORDS_SIZE]; /* the two lines that came last before the program began */
    size_t line_max;
    struct ssh_channel *ssh; /* one of the two */
    struct exec *exec;
    struct line {
        struct buf text;
        bool is_skipping; /* the rest of one that was too long */
    } lines[2];           /* unfinished ones: the two streams come in pieces, in any order */
    bool is_closed;       /* by its owner */
    bool is_giving;       /* inside on_line */
    bool is_freed;        /* freed while inside on_line */
};

static void channel_free(struct channel *channel)
{
    if (channel->is_giving) {
        channel->is_freed = true;
        return;
    }
    buf_close(&channel->lines[0].text);
    buf_close(&channel->lines[1].text);
    free(channel);
}

/* Returns true for the line of the mark, which may begin with the end of what a profile has
 * printed. The lines before it say why a program does not start. */
static bool read_prelude(struct channel *channel, const struct buf *line)
{
    const char *text = buf_string(line);
    size_t mark_size = strlen(BEGIN_MARK);
    channel->has_begun =
        line->size >= mark_size && strcmp(text + line->size - mark_size, BEGIN_MARK) == 0;
    if (!channel->has_begun && text[strspn(text, " \t\r")] != '\0') {
        memcpy(channel->last_words[0], channel->last_words[1], WORDS_SIZE);
        mask_sanitize(channel->last_words[1], WORDS_SIZE, text, strcspn(text, "\r"));
    }
    return channel->has_begun;
}

static void give_line(struct channel *channel, struct line *line)
{
    const char *text = buf_string(&line->text);
    bool is_mark = !channel->has_begun && read_prelude(channel, &line->text);
    if (!channel->is_closed && !is_mark)
        channel->ops->on_line(channel->data, text);
    buf_clear(&line->text);
    line->is_skipping = false;
}

static void on_output(void *data, bool is_error, const char *bytes, size_t size)
{
    struct channel *channel = data;
    struct line *line = &channel->lines[is_error];
    channel->is_giving = true;
    while (size > 0 && !channel->is_closed) {
        const char *end = memchr(bytes, '\n', size);
        size_t piece = end == NULL ? size : (size_t)(end - bytes);
        if (!line->is_skipping && buf_append(&line->text, bytes, piece) != ERR_OK)
            line->is_skipping = true;
        if (end == NULL)
            break;
        give_line(channel, line);
        bytes += piece + 1;
        size -= piece + 1;
    }
    channel->is_giving = false;
    if (channel->is_freed)
        channel_free(channel);
}

static void ended(struct channel *channel, const char *text)
{
    const struct channel_ops *ops = channel->ops;
    void *data = channel->data;
    bool is_closed = channel->is_closed;
    char copy[ERR_TEXT_SIZE];
    text_copy(copy, sizeof(copy), text);
    channel_free(channel);
    if (!is_closed)
        ops->on_end(data, copy);
}

static void on_ssh_end(void *data, int status, const char *text)
{
    const struct channel *channel = data;
    const char *first = channel->last_words[0], *last = channel->last_words[1];
    char words[ERR_TEXT_SIZE];
    if (status <= 0 || channel->has_begun || last[0] == '\0')
        text_format(words, sizeof(words), "the program on the node ended with status %d", status);
    else if (channel_is_from_sudo(last))
        text_format(words, sizeof(words), "%.80s%s", last, channel_sudo_advice(last));
    else
        text_format(words, sizeof(words), "%s%s%s (status %d)", first, first[0] == '\0' ? "" : " ",
                    last, status);
    ended(data, text[0] == '\0' ? words : text);
}

static void on_exec_done(void *data, const struct exec_result *result)
{
    char words[64];
    text_format(words, sizeof(words), "the program ended with %s %d",
                result->end == EXEC_EXITED ? "status" : "signal", result->code);
    ended(data, words);
}

static void on_exec_output(void *data, const char *bytes, size_t size)
{
    on_output(data, false, bytes, size);
}

static bool open_local(struct channel *channel, struct loop *loop, const char *name,
                       const char *program)
{
    const char *const argv[] = {"/bin/sh", "-c", program, name, NULL};
    char home[256]; /* as over SSH; an ordinary user's node remembers there */
    const char *value = getenv("HOME");
    bool has_home = value != NULL && text_format(home, sizeof(home), "HOME=%s", value);
    const char *const env[] = {has_home ? home : NULL, NULL};
    struct exec_params params = {.argv = argv,
                                 .env = env,
                                 .err_max = 1024,
                                 .has_input = true,
                                 .on_output = on_exec_output,
                                 .on_done = on_exec_done,
                                 .data = channel};
    return exec_start(&channel->exec, loop, &params, NULL, NULL) == ERR_OK;
}

/* Appends the text for "printf %b" until the buffer has `size_max` bytes, and returns the rest. No
 * character remains that any shell treats specially between single quotes: csh would stumble over
 * line breaks and '!', and fish over two backslashes. */
static const char *append_escaped(struct buf *buf, const char *text, size_t size_max)
{
    for (size_t size; *text != '\0' && buf->size < size_max; text += size) {
        size = strcspn(text, "'\\!\n");
        size = size < size_max - buf->size ? size : size_max - buf->size;
        if (size > 0)
            buf_append(buf, text, size);
        else if (*text == '\n')
            buf_text(buf, "\\n");
        else
            buf_format(buf, "\\0%03o", (unsigned)*text);
        size += size == 0;
    }
    return text;
}

static const char *append_words(struct buf *words, const char *program, size_t room)
{
    while (*program != '\0' && words->size < room) {
        buf_text(words, " '");
        program = append_escaped(words, program, words->size + WORD_MAX);
        buf_text(words, "'");
    }
    return program;
}

bool channel_fits_command(const char *program)
{
    struct buf words;
    buf_init(&words, 2 * (size_t)COMMAND_MAX);
    bool fits = *append_words(&words, program, COMMAND_MAX) == '\0';
    buf_close(&words);
    return fits;
}

/* A command that all login shells read alike: /bin/sh prints the mark, and joins the program from
 * its arguments. What does not fit into `room` bytes becomes the first `input`: one line, and then
 * a full stop. A program that has arrived only in part is not run.
 *
 * A gate skips that input when it sees 'eval "$p"'. The gates of the first release take it for two
 * unknown lines, which is harmless only in the lease protocol; the other programs have to fit. */
static void make_command(const char *name, const char *program, size_t room, struct buf *command,
                         struct buf *input)
{
    struct buf words;
    buf_init(&words, command->size_max);
    program = append_words(&words, program, room);
    buf_format(command,
               "/bin/sh -c 'unset TMOUT; echo " BEGIN_MARK "; p=$(printf %%b \"$@\"); set --; %s' "
               "%.*s%s %s",
               *program == '\0' ? "eval \"${p%\"$0\"}\""
                                : "IFS= read -r r && read -r _ || exit; "
                                  "p=${p%\"$0\"}$(printf %b \"$r\"); r=; eval \"$p\"",
               (int)strcspn(name, " "), name, buf_string(&words), name);
    command->failed |= words.failed;
    buf_close(&words);
    if (*program == '\0')
        return;
    append_escaped(input, program, SIZE_MAX);
    buf_text(input, "\n.\n");
}

/* sudo logs each command, so it gets none of the program. */
static bool open_ssh(struct channel *channel, struct ssh *ssh, const char *name,
                     const char *program)
{
    static const struct ssh_channel_ops ops = {on_output, on_ssh_end};
    struct buf command, input;
    buf_init(&command, 2 * (size_t)COMMAND_MAX);
    buf_init(&input, SSH_INPUT_MAX);
    buf_text(&command, ssh_uses_sudo(ssh) ? "exec sudo -n " : "exec ");
    make_command(name, program,
                 ssh_uses_sudo(ssh) || ssh_takes_short_commands(ssh) ? 0 : COMMAND_MAX, &command,
                 &input);
    if (!command.failed && !input.failed)
        channel->ssh = ssh_exec(ssh, command.data, &ops, channel);
    if (channel->ssh != NULL)
        ssh_write(channel->ssh, buf_string(&input), input.size);
    buf_close(&command);
    buf_close(&input);
    return channel->ssh != NULL;
}

struct channel *channel_open(struct loop *loop, struct ssh *ssh, const char *name,
                             const char *program, const struct channel_ops *ops, void *data)
{
    struct channel *channel = calloc(1, sizeof(*channel));
    if (channel == NULL)
        return NULL;
    channel->ops = ops;
    channel->data = data;
    channel->line_max =
        strstr(name, CHANNEL_LEASE) != NULL ? CHANNEL_LEASE_LINE_MAX : CHANNEL_LINE_MAX;
    buf_init(&channel->lines[0].text, channel->line_max);
    buf_init(&channel->lines[1].text, CHANNEL_LINE_MAX);
    bool is_open = ssh == NULL ? open_local(channel, loop, name, program)
                               : open_ssh(channel, ssh, name, program);
    if (!is_open) {
        channel_free(channel);
        return NULL;
    }
    return channel;
}

bool channel_is_open(const struct channel *channel)
{
    return channel->ssh == NULL || ssh_channel_is_open(channel->ssh);
}

bool channel_lacks_session(const struct channel *channel)
{
    return channel->ssh != NULL && ssh_channel_lacks_room(channel->ssh);
}

bool channel_send(struct channel *channel, const char *line)
{
    struct buf text;
    buf_init(&text, channel->line_max - 1);
    bool is_sent = buf_format(&text, "%s\n", line) == ERR_OK;
    is_sent = is_sent &&
              (channel->ssh != NULL ? ssh_write(channel->ssh, text.data, text.size)
                                    : exec_write(channel->exec, text.data, text.size) == ERR_OK);
    buf_close(&text);
    return is_sent;
}

void channel_close(struct channel *channel)
{
    if (channel == NULL)
        return;
    channel->is_closed = true;
    if (channel->ssh != NULL) {
        ssh_channel_close(channel->ssh); /* no callbacks any more: ours to free */
        channel_free(channel);
    } else {
        exec_leave(channel->exec); /* on_exec_done frees */
    }
}

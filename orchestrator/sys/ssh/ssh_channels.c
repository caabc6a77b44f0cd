/* The channels of an SSH session.
 *   OPENING -> EXEC -> OPEN -> ENDED or DEAD
 *
 * libssh2's rule for non-blocking use: a call that returned EAGAIN in the middle of sending a
 * packet must be repeated before any other call sends. So channel opens and execs are done one at
 * a time, and while a channel's call waits for the socket to take bytes, only that call goes on
 * (`stuck`, `stopped`).
 *
 * sshd refuses channels beyond MaxSessions. Those wait here until another one has ended. */
#include "orchestrator/sys/ssh/ssh_channels.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    READ_SIZE = 16384,
    READ_ROUNDS = 16,
    LOOK_AGAIN_MS = 20,
    FULL_MS = 200, /* between requests for a channel that was refused */
};

const char *ssh_last_error(struct ssh *ssh)
{
    char *text = NULL;
    libssh2_session_last_error(ssh->session, &text, NULL, 0);
    return text == NULL || text[0] == '\0' ? "connection lost" : text;
}

void ssh_channel_free(struct ssh_channel *channel)
{
    struct ssh *ssh = channel->ssh;
    for (int i = 0; i < SSH_CHANNELS_MAX; i++)
        if (ssh->channels[i] == channel)
            ssh->channels[i] = NULL;
    if (ssh->stuck == channel)
        ssh->stuck = NULL;
    ssh->full_until_ms = 0;
    buf_close(&channel->input);
    free(channel->command);
    free(channel);
}

void ssh_channel_end(struct ssh_channel *channel, int status, const char *text)
{
    const struct ssh_channel_ops *ops = channel->ops;
    void *data = channel->data;
    bool is_abandoned = channel->is_abandoned;
    ssh_channel_free(channel);
    if (!is_abandoned)
        ops->on_end(data, status, text);
}

/* This call returned EAGAIN: did it stop in the middle of sending? */
static void note_again(struct ssh_channel *channel, enum channel_call call)
{
    struct ssh *ssh = channel->ssh;
    if ((libssh2_session_block_directions(ssh->session) & LIBSSH2_SESSION_BLOCK_OUTBOUND) == 0)
        return;
    ssh->stuck = channel;
    channel->stopped = call;
}

/* ---------------------------------------------------------------- opening */

static bool is_opening(const struct ssh_channel *channel)
{
    return channel->phase == CHANNEL_OPENING || channel->phase == CHANNEL_EXEC;
}

static bool has_open_channel(const struct ssh *ssh)
{
    for (int i = 0; i < SSH_CHANNELS_MAX; i++)
        if (ssh->channels[i] != NULL && ssh->channels[i]->handle != NULL)
            return true;
    return false;
}

static void request_channel(struct ssh_channel *channel)
{
    struct ssh *ssh = channel->ssh;
    if (channel->is_abandoned && !channel->is_requested) {
        ssh_channel_free(channel);
        return;
    }
    bool forwards = channel->forward_port != 0;
    channel->handle = forwards ? libssh2_channel_direct_tcpip(ssh->session, channel->command,
                                                              channel->forward_port)
                               : libssh2_channel_open_session(ssh->session);
    if (channel->handle != NULL) {
        channel->phase = forwards ? CHANNEL_OPEN : CHANNEL_EXEC;
        ssh->has_progressed |= forwards;
        return;
    }
    int problem = libssh2_session_last_errno(ssh->session);
    channel->is_requested = problem == LIBSSH2_ERROR_EAGAIN;
    if (channel->is_requested)
        note_again(channel, CALL_NONE);
    else if (problem == LIBSSH2_ERROR_CHANNEL_FAILURE && has_open_channel(ssh))
        ssh->full_until_ms = now_mono_ms() + FULL_MS;
    else
        ssh_channel_end(channel, -1, ssh_last_error(ssh));
}

static void start_command(struct ssh_channel *channel)
{
    int rc = libssh2_channel_exec(channel->handle, channel->command);
    if (rc == LIBSSH2_ERROR_EAGAIN) {
        note_again(channel, CALL_NONE);
        return;
    }
    channel->phase = rc == 0 ? CHANNEL_OPEN : CHANNEL_DEAD;
    channel->ssh->has_progressed = true;
}

/* ---------------------------------------------------------------- input and output */

static void write_channel(struct ssh_channel *channel)
{
    while (channel->input.size > 0) {
        ssize_t n =
            libssh2_channel_write(channel->handle, channel->input.data, channel->input.size);
        if (n == LIBSSH2_ERROR_EAGAIN) {
            note_again(channel, CALL_WRITE);
            return;
        }
        if (n < 0) {
            channel->phase = CHANNEL_DEAD;
            return;
        }
        buf_consume(&channel->input, (size_t)n);
    }
}

/* Read one stream. Returns false when nothing more comes now. */
static bool read_channel(struct ssh_channel *channel, int stream)
{
    char bytes[READ_SIZE];
    ssize_t n = libssh2_channel_read_ex(channel->handle, stream, bytes, sizeof(bytes));
    if (n == LIBSSH2_ERROR_EAGAIN)
        note_again(channel, stream == 0 ? CALL_READ : CALL_READ_ERROR);
    if (n <= 0)
        return false;
    channel->ssh->has_progressed = true;
    if (!channel->is_abandoned)
        channel->ops->on_output(channel->data, stream != 0, bytes, (size_t)n);
    return true;
}

/* Read what there is. False: the session is being freed, touch nothing. */
static bool read_streams(struct ssh_channel *channel)
{
    struct ssh *ssh = channel->ssh;
    for (int round = 0; round < READ_ROUNDS; round++) {
        bool out = ssh->stuck == NULL && read_channel(channel, 0);
        if (ssh->is_free_wanted)
            return false;
        bool err = ssh->stuck == NULL && read_channel(channel, SSH_EXTENDED_DATA_STDERR);
        if (ssh->is_free_wanted)
            return false;
        if (!out && !err)
            return true;
    }
    timer_start(ssh->kick, 0, 0); /* more is buffered inside; the others first */
    return true;
}

/* ---------------------------------------------------------------- the end */

/* The exit status may come after the end of the output, and comes before the server closes the
 * channel (RFC 4254, 6.10 and 5.3). */
static bool is_over(struct ssh_channel *channel)
{
    if (channel->phase != CHANNEL_ENDED || channel->is_abandoned || channel->forward_port != 0)
        return true;
    if (libssh2_channel_wait_closed(channel->handle) != LIBSSH2_ERROR_EAGAIN)
        return true;
    note_again(channel, CALL_WAIT);
    return false;
}

static void end_open_channel(struct ssh_channel *channel)
{
    char *signal_name = NULL;
    char text[128] = "";
    int status = libssh2_channel_get_exit_status(channel->handle);
    libssh2_channel_get_exit_signal(channel->handle, &signal_name, NULL, NULL, NULL, NULL, NULL);
    if (signal_name != NULL) {
        text_format(text, sizeof(text), "ended by signal %s", signal_name);
        libssh2_free(channel->ssh->session, signal_name);
        status = -1;
    } else if (channel->phase != CHANNEL_ENDED) {
        text_copy(text, sizeof(text), "the command could not be started");
        status = -1;
    }
    if (libssh2_channel_free(channel->handle) == LIBSSH2_ERROR_EAGAIN) {
        note_again(channel, CALL_FREE);
        return;
    }
    channel->handle = NULL;
    ssh_channel_end(channel, status, text);
}

/* ---------------------------------------------------------------- the pump */

/* Repeat the call that stopped in the middle of sending. False: nothing else is possible now. */
static bool resume_call(struct ssh_channel *channel)
{
    struct ssh *ssh = channel->ssh;
    enum channel_call call = channel->stopped;
    channel->stopped = CALL_NONE;
    if (call == CALL_WRITE)
        write_channel(channel);
    else if (call == CALL_READ || call == CALL_READ_ERROR)
        read_channel(channel, call == CALL_READ ? 0 : SSH_EXTENDED_DATA_STDERR);
    else if (call == CALL_WAIT &&
             libssh2_channel_wait_closed(channel->handle) == LIBSSH2_ERROR_EAGAIN)
        note_again(channel, CALL_WAIT);
    return ssh->stuck == NULL && !ssh->is_free_wanted;
}

static void pump_open_channel(struct ssh_channel *channel)
{
    struct ssh *ssh = channel->ssh;
    bool is_freeing = channel->stopped == CALL_FREE;
    if (!resume_call(channel))
        return;
    if (channel->phase == CHANNEL_OPEN) {
        if (!channel->is_abandoned)
            write_channel(channel);
        if (!read_streams(channel))
            return;
        if (channel->phase == CHANNEL_OPEN && libssh2_channel_eof(channel->handle) == 1)
            channel->phase = CHANNEL_ENDED;
    }
    bool has_ended = channel->phase != CHANNEL_OPEN || channel->is_abandoned;
    if (ssh->stuck == NULL && has_ended && (is_freeing || is_over(channel)))
        end_open_channel(channel);
}

static void pump_channel(struct ssh_channel *channel)
{
    if (channel->phase == CHANNEL_OPENING)
        request_channel(channel);
    else if (channel->phase == CHANNEL_EXEC)
        start_command(channel);
    else
        pump_open_channel(channel);
}

/* Is there no room for it on the server? */
static bool is_waiting(const struct ssh_channel *channel)
{
    return channel->phase == CHANNEL_OPENING && !channel->is_requested && !channel->is_abandoned &&
           now_mono_ms() < channel->ssh->full_until_ms;
}

static void pump_once(struct ssh *ssh)
{
    bool has_opening = false;
    if (ssh->stuck != NULL) {
        struct ssh_channel *stuck = ssh->stuck;
        ssh->stuck = NULL;
        has_opening = is_opening(stuck);
        pump_channel(stuck);
    }
    for (int i = 0; i < SSH_CHANNELS_MAX && ssh->stuck == NULL && !ssh->is_free_wanted; i++) {
        struct ssh_channel *channel = ssh->channels[i];
        if (channel == NULL || is_waiting(channel))
            continue;
        bool opens = is_opening(channel);
        if (opens && has_opening)
            continue; /* one at a time */
        pump_channel(channel);
        has_opening = has_opening || (opens && ssh->channels[i] == channel && is_opening(channel));
    }
}

/* Reading one stream takes whatever the socket has, for others too, which were looked at before: it
 * lies with the library then, and no event tells. Answers to what opens or ends a channel cannot
 * even be asked about: those are tried again soon. */
static bool has_queued(struct ssh *ssh)
{
    bool has = false;
    for (int i = 0; i < SSH_CHANNELS_MAX; i++) {
        struct ssh_channel *c = ssh->channels[i];
        if (c != NULL && c->phase != CHANNEL_OPEN)
            timer_start(ssh->kick, LOOK_AGAIN_MS, 0);
        else if (c != NULL)
            has |= libssh2_poll_channel_read(c->handle, 0) == 1 ||
                   libssh2_poll_channel_read(c->handle, SSH_EXTENDED_DATA_STDERR) == 1 ||
                   libssh2_channel_eof(c->handle) == 1;
    }
    return has && ssh->stuck == NULL;
}

void ssh_pump_channels(struct ssh *ssh)
{
    for (int round = 0; round < READ_ROUNDS && !ssh->is_free_wanted; round++) {
        ssh->has_progressed = false;
        pump_once(ssh);
        if (!ssh->is_free_wanted && !ssh->has_progressed && !has_queued(ssh))
            return;
    }
    if (!ssh->is_free_wanted)
        timer_start(ssh->kick, 0, 0);
}

/* ---------------------------------------------------------------- the interface */

struct ssh_channel *ssh_exec(struct ssh *ssh, const char *command,
                             const struct ssh_channel_ops *ops, void *data)
{
    int place = 0;
    if (ssh == NULL || ssh->phase != SSH_READY)
        return NULL;
    while (place < SSH_CHANNELS_MAX && ssh->channels[place] != NULL)
        place++;
    if (place == SSH_CHANNELS_MAX)
        return NULL;
    struct ssh_channel *channel = calloc(1, sizeof(*channel));
    if (channel == NULL)
        return NULL;
    channel->ssh = ssh;
    channel->ops = ops;
    channel->data = data;
    channel->command = strdup(command);
    buf_init(&channel->input, SSH_INPUT_MAX);
    if (channel->command == NULL) {
        free(channel);
        return NULL;
    }
    ssh->channels[place] = channel;
    timer_start(ssh->kick, 0, 0);
    return channel;
}

struct ssh_channel *ssh_forward(struct ssh *ssh, const char *host, uint16_t port,
                                const struct ssh_channel_ops *ops, void *data)
{
    struct ssh_channel *channel = ssh_exec(ssh, host, ops, data);
    if (channel != NULL)
        channel->forward_port = port;
    return channel;
}

bool ssh_channel_is_open(const struct ssh_channel *channel)
{
    return !is_opening(channel);
}

bool ssh_channel_lacks_room(const struct ssh_channel *channel)
{
    return channel->phase == CHANNEL_OPENING && channel->ssh->full_until_ms != 0;
}

bool ssh_write(struct ssh_channel *channel, const void *bytes, size_t size)
{
    if (buf_append(&channel->input, bytes, size) != ERR_OK)
        return false;
    if (channel->ssh->phase == SSH_READY && channel->ssh->kick != NULL)
        timer_start(channel->ssh->kick, 0, 0);
    return true;
}

void ssh_channel_close(struct ssh_channel *channel)
{
    channel->is_abandoned = true;
    if (channel->ssh->kick != NULL)
        timer_start(channel->ssh->kick, 0, 0);
}

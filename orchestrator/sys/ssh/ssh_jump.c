/* Chooses the way to a node. With a jump host, as with ssh -J, a session with that host forwards a
 * TCP connection, which the session with the node uses through a pair of sockets. */
#include "orchestrator/base/text.h"
#include "orchestrator/sys/ssh/ssh_session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { READ_SIZE = 32 << 10 };

struct ssh_jump {
    struct ssh_way way; /* first: the session with the node sees this */
    struct loop *loop;
    struct ssh *session;
    struct ssh_channel *channel;
    struct watch *watch;
    int fd; /* The session with the node has the other end. */
    struct buf to_owner;
    bool has_answer, has_ended; /* of the node, on this channel */
    struct ssh_hop hop;
    char node[SSH_HOST_SIZE];
    uint16_t port;
    struct ssh *owner; /* the session with the node */
};

/* What happens to the jump host is no evidence that the node refuses or is dead. */
static void fail(struct ssh_jump *jump, int err, const char *why)
{
    char text[ERR_TEXT_SIZE];
    text_format(text, sizeof(text), "jump host %s: %s", jump->hop.host, why);
    ssh_fail(jump->owner, err == ERR_DENIED || err == ERR_AGAIN ? err : ERR_IO, text);
}

static void flush(struct ssh_jump *jump)
{
    struct buf *out = &jump->to_owner;
    ssize_t n = out->size == 0 ? 0 : send(jump->fd, out->data, out->size, MSG_NOSIGNAL);
    if (n > 0)
        buf_consume(out, (size_t)n);
    if (out->size == 0 && jump->has_ended)
        shutdown(jump->fd, SHUT_WR);
    watch_set(jump->watch,
              (jump->channel != NULL ? WATCH_READ : 0) | (out->size > 0 ? WATCH_WRITE : 0));
}

static void on_output(void *data, [[maybe_unused]] bool is_error, const char *bytes, size_t size)
{
    struct ssh_jump *jump = data;
    jump->has_answer = true;
    if (buf_append(&jump->to_owner, bytes, size) == ERR_OK)
        flush(jump);
    else
        fail(jump, ERR_LIMIT, "it sends faster than that can be read");
}

static void on_end(void *data, [[maybe_unused]] int status, const char *text)
{
    struct ssh_jump *jump = data;
    char why[ERR_TEXT_SIZE];
    jump->channel = NULL;
    jump->has_ended = true;
    if (text[0] == '\0') {
        flush(jump);
        return;
    }
    if (strstr(text, "prohibited") != NULL)
        text = "allow that with AllowTcpForwarding and PermitOpen in its sshd_config";
    text_format(why, sizeof(why), "it cannot connect to %s port %u: %s", jump->node, jump->port,
                text);
    fail(jump, ERR_IO, jump->has_answer ? text : why);
}

static void on_socket(void *data, [[maybe_unused]] int events)
{
    struct ssh_jump *jump = data;
    char bytes[READ_SIZE];
    ssize_t n = jump->channel == NULL ? -1 : recv(jump->fd, bytes, sizeof(bytes), 0);
    if (n > 0 && !ssh_write(jump->channel, bytes, (size_t)n))
        fail(jump, ERR_LIMIT, "it does not forward what it is sent");
    else
        flush(jump);
}

static void on_ready(void *data)
{
    static const struct ssh_channel_ops ops = {on_output, on_end};
    struct ssh_jump *jump = data;
    jump->channel = ssh_forward(jump->session, jump->node, jump->port, &ops, jump);
    flush(jump);
}

static void on_close(void *data, int err, const char *text)
{
    fail(data, err, text);
}

static void hang_up(struct ssh_jump *jump)
{
    if (jump->channel != NULL)
        ssh_channel_close(jump->channel);
    watch_free(jump->watch);
    if (jump->fd >= 0)
        close(jump->fd);
    buf_close(&jump->to_owner);
    buf_init(&jump->to_owner, SSH_INPUT_MAX);
    jump->channel = NULL;
    jump->watch = NULL;
    jump->fd = -1;
    jump->has_answer = jump->has_ended = false;
}

static int dial(struct ssh_way *way)
{
    struct ssh_jump *jump = (struct ssh_jump *)way;
    int fds[2];
    hang_up(jump);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds) != 0)
        return -1;
    jump->fd = fds[0];
    jump->watch = watch_new(jump->loop, jump->fd, on_socket, jump);
    if (jump->watch == NULL) {
        close(fds[1]);
        errno = ENOMEM;
        return -1;
    }
    if (ssh_is_ready(jump->session))
        on_ready(jump);
    return fds[1];
}

static void free_jump(struct ssh_way *way)
{
    struct ssh_jump *jump = (struct ssh_jump *)way;
    jump->channel = NULL; /* It ends with its session. */
    hang_up(jump);
    ssh_free(jump->session);
    free(jump);
}

static struct ssh *log_in(struct ssh_jump *jump, const struct ssh_params *params)
{
    static const struct ssh_ops ops = {on_ready, on_close};
    struct ssh_params login = *params;
    login.host = jump->hop.host;
    login.port = jump->hop.port;
    login.user = jump->hop.user[0] != '\0' ? jump->hop.user : params->user;
    login.host_key = NULL;
    login.knows_key = NULL;
    if (params->jump_known_hosts != NULL) {
        login.known_hosts = params->jump_known_hosts;
        login.known_hosts_size = strlen(login.known_hosts);
    }
    return ssh_open(jump->loop, &login, NULL, &ops, jump);
}

struct ssh *ssh_connect(struct loop *loop, const struct ssh_params *params,
                        const struct ssh_ops *ops, void *data)
{
    if (params->jump == NULL || params->jump[0] == '\0')
        return ssh_open(loop, params, NULL, ops, data);
    struct ssh_jump *jump = malloc(sizeof(*jump));
    if (jump == NULL)
        return NULL;
    *jump =
        (struct ssh_jump){.way = {dial, free_jump}, .loop = loop, .fd = -1, .port = params->port};
    text_copy(jump->node, sizeof(jump->node), params->host);
    if (ssh_hop_parse(params->jump, &jump->hop))
        jump->session = log_in(jump, params);
    struct ssh *ssh = jump->session == NULL ? NULL : ssh_open(loop, params, &jump->way, ops, data);
    jump->owner = ssh;
    if (ssh == NULL)
        free_jump(&jump->way);
    return ssh;
}

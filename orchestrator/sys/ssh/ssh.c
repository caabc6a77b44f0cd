/* SSH sessions. One pump does all the work of a session: whenever its socket is ready, or
 * something was queued, it goes on where it stopped.
 *   RESOLVING -> CONNECTING -> HANDSHAKE -> AUTHENTICATING -> READY -> CLOSED
 * If it needs a host certificate, the first connection is SCANNING, and a second one follows.
 * Its channels are in ssh_channels.c. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/address_search.h"
#include "orchestrator/sys/net/redial.h"
#include "orchestrator/sys/net/tcp_prompt.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/ssh/host_certificate.h"
#include "orchestrator/sys/ssh/ssh_channels.h"
#include "orchestrator/sys/ssh/ssh_hello.h"
#include "orchestrator/sys/ssh/ssh_hosts.h"
#include "orchestrator/sys/ssh/ssh_key.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void pump(void *data);
static void open_socket(struct ssh *ssh);
static bool is_lost(struct ssh *ssh);

static void ssh_destroy(struct ssh *ssh)
{
    explicit_bzero(ssh->key, ssh->key_size);
    free(ssh->key);
    free(ssh->certificate);
    free(ssh->known_hosts);
    free(ssh->shown_key);
    free(ssh->certificate_flaw);
    certificate_scan_close(&ssh->scan);
    known_hosts_free(ssh->known_keys);
    buf_close(&ssh->memory.hello);
    free(ssh);
}

/* Give back the socket and the libssh2 session; channels of libssh2 go with it. */
static void close_transport(struct ssh *ssh)
{
    address_search_free(ssh->search);
    ssh->search = NULL;
    redial_free(ssh->redial);
    ssh->redial = NULL;
    watch_free(ssh->watch);
    timer_free(ssh->deadline);
    timer_free(ssh->kick);
    ssh->watch = NULL;
    ssh->deadline = ssh->kick = NULL;
    if (ssh->fd >= 0)
        shutdown(ssh->fd, SHUT_RDWR); /* libssh2's farewells then fail at once */
    ssh->memory.is_drained = false;
    for (int tries = 0; ssh->session != NULL && tries < 1000; tries++)
        if (libssh2_session_free(ssh->session) != LIBSSH2_ERROR_EAGAIN)
            break;
    ssh->session = NULL;
    if (ssh->fd >= 0)
        close(ssh->fd);
    ssh->fd = -1;
    if (ssh->jump != NULL)
        ssh->jump->free(ssh->jump);
    ssh->jump = NULL;
}

/* A jump host resolves the name by itself. */
static bool is_resolved(const struct ssh *ssh)
{
    return ssh->search == NULL || address_search_is_resolved(ssh->search);
}

/* The session is over: tell the channels, then the owner. */
static void fail(struct ssh *ssh, int err, const char *text)
{
    char copy[ERR_TEXT_SIZE], banner[SSH_BANNER_SIZE] = "";
    if (ssh->phase == SSH_CLOSED)
        return;
    ssh->was_unanswered =
        err == ERR_TIMEOUT && ssh->phase <= SSH_CONNECTING && ssh->jump == NULL && is_resolved(ssh);
    bool is_thrown_out = ssh->phase == SSH_AUTHENTICATING && is_lost(ssh);
    ssh->phase = SSH_CLOSED;
    text_copy(copy, sizeof(copy),
              ssh->memory.is_full ? "it sends more than a session may keep" : text);
    bool was_pumping = ssh->is_pumping;
    ssh->is_pumping = true;
    for (int i = 0; i < SSH_CHANNELS_MAX; i++)
        if (ssh->channels[i] != NULL)
            ssh_channel_end(ssh->channels[i], -1, copy);
    ssh->memory.banner = is_thrown_out ? banner : NULL;
    close_transport(ssh);
    ssh->memory.banner = NULL;
    const char *words = banner + strspn(banner, " \n");
    if (words[0] != '\0') {
        err = ERR_DENIED;
        text_format(copy, sizeof(copy), "user %s is refused: %.*s", ssh->user,
                    (int)strcspn(words, "\n"), words);
    }
    if (!ssh->is_free_wanted)
        ssh->ops->on_close(ssh->data, err, copy);
    ssh->is_pumping = was_pumping;
    if (ssh->is_free_wanted && !was_pumping)
        ssh_destroy(ssh);
}

/* ---------------------------------------------------------------- the session */

static void fail_handshake(struct ssh *ssh, const char *text)
{
    struct errbuf e;
    int err = ssh_hello_explain(ssh->session, &ssh->memory.hello, &e);
    if (err == ERR_OK)
        err = err_set(&e, ERR_PROTOCOL, "SSH handshake failed: %s", text);
    fail(ssh, err, e.text);
}

static void look_up_key(struct ssh *ssh)
{
    size_t size = 0;
    ssh->shown_key = ssh_hosts_describe(ssh->session, ssh->known_keys);
    if (ssh->shown_key == NULL || ssh->shown_key->is_accepted || ssh->knows_key == NULL ||
        !ssh->knows_key(ssh->data, ssh->shown_key->text))
        return;
    const char *key = libssh2_session_hostkey(ssh->session, &size, NULL);
    known_hosts_add(&ssh->known_keys, key, size);
    free(ssh->shown_key);
    ssh->shown_key = ssh_hosts_describe(ssh->session, ssh->known_keys);
}

static void handshake(struct ssh *ssh)
{
    struct errbuf e;
    int rc = libssh2_session_handshake(ssh->session, ssh->fd);
    if (rc == LIBSSH2_ERROR_EAGAIN)
        return;
    if (rc != 0) {
        fail_handshake(ssh, ssh_last_error(ssh));
        return;
    }
    const char *server = libssh2_session_banner_get(ssh->session);
    ssh->takes_short_commands = server != NULL && strstr(server, "dropbear") != NULL;
    buf_close(&ssh->memory.hello);
    ssh->memory.hello.size_max = 0;
    look_up_key(ssh);
    if (ssh_hosts_check(ssh->session, ssh->known_keys, &e) != ERR_OK) {
        fail(ssh, ERR_DENIED, ssh->certificate_flaw != NULL ? ssh->certificate_flaw : e.text);
        return;
    }
    ssh->phase = SSH_AUTHENTICATING;
}

/* sshd first says whether it knows the key, and applies its other rules after the signature.
 * libssh2 has the same code for a lost connection and for a key that cannot sign. */
static bool is_refused_after_key(struct ssh *ssh, int rc)
{
    return rc == LIBSSH2_ERROR_PUBLICKEY_UNVERIFIED &&
           text_starts_with(ssh_last_error(ssh), "Invalid signature");
}

static void explain_certificate(const struct ssh *ssh, struct errbuf *e)
{
    enum { ALL_TYPES_VERSION = 0x010b00 };
    if (LIBSSH2_VERSION_NUM < ALL_TYPES_VERSION && !text_starts_with(ssh->certificate, "ecdsa-"))
        err_set(e, ERR_DENIED,
                "user %s cannot log in: before libssh2 1.11, a certificate needs an ECDSA key",
                ssh->user);
    else
        err_set(e, ERR_DENIED,
                "user %s cannot log in with its certificate: check validity and principals "
                "(ssh-keygen -L), and TrustedUserCAKeys",
                ssh->user);
}

/* Like ssh, this tries the certificate, and then the key alone. */
static int offer_key(struct ssh *ssh)
{
    const char *certificate = ssh->is_certificate_refused ? NULL : ssh->certificate;
    int rc = libssh2_userauth_publickey_frommemory(
        ssh->session, ssh->user, strlen(ssh->user), certificate,
        certificate == NULL ? 0 : strlen(certificate), ssh->key, ssh->key_size, NULL);
    if (rc == 0 || rc == LIBSSH2_ERROR_EAGAIN || certificate == NULL)
        return rc;
    ssh->is_certificate_refused = true;
    return offer_key(ssh);
}

static void authenticate(struct ssh *ssh)
{
    struct errbuf e;
    int rc = offer_key(ssh);
    if (rc == LIBSSH2_ERROR_EAGAIN)
        return;
    if (rc != 0) {
        if (ssh_key_check(ssh->key, &e) != ERR_OK)
            err_wrap(&e, "user %s cannot log in", ssh->user);
        else if (is_refused_after_key(ssh, rc))
            err_set(
                &e, ERR_DENIED,
                "user %s cannot log in although its key is authorized: check %s in its sshd_config",
                ssh->user,
                strcmp(ssh->user, "root") == 0 ? "PermitRootLogin" : "AuthenticationMethods");
        else if (ssh->certificate != NULL)
            explain_certificate(ssh, &e);
        else
            err_set(&e, ERR_DENIED, /* the advice first: what is too long is cut at the end */
                    "user %s cannot log in (is the key in its authorized_keys?): %s", ssh->user,
                    ssh_last_error(ssh));
        fail(ssh, ERR_DENIED, e.text);
        return;
    }
    ssh->phase = SSH_READY;
    timer_stop(ssh->deadline);
    ssh->ops->on_ready(ssh->data);
}

/* What the socket has to become for the next call to go on. */
static void watch_socket(struct ssh *ssh)
{
    int directions = libssh2_session_block_directions(ssh->session);
    bool wants_write = (directions & LIBSSH2_SESSION_BLOCK_OUTBOUND) != 0;
    watch_set(ssh->watch, wants_write ? WATCH_READ | WATCH_WRITE : WATCH_READ);
}

/* sshd uses Nagle's algorithm until a command runs, so a delayed ACK adds 40 ms to a login. */
static void acknowledge_early(struct ssh *ssh)
{
    enum { LOGIN_TURNS = 16 };
    const int on = 1;
    if (ssh->early_acks == LOGIN_TURNS)
        return;
    ssh->early_acks++;
    setsockopt(ssh->fd, IPPROTO_TCP, TCP_QUICKACK, &on, sizeof(on));
}

static void pump(void *data)
{
    struct ssh *ssh = data;
    if (ssh->is_pumping || ssh->phase == SSH_CLOSED)
        return;
    if (ssh->phase == SSH_RESOLVING) { /* A jump host does that. */
        open_socket(ssh);
        return;
    }
    ssh->is_pumping = true;
    ssh->memory.is_drained = false;
    if (ssh->phase == SSH_HANDSHAKE)
        handshake(ssh);
    if (ssh->phase == SSH_AUTHENTICATING)
        authenticate(ssh);
    if (ssh->phase == SSH_READY && !ssh->is_free_wanted)
        ssh_pump_channels(ssh);
    if (ssh->memory.is_full)
        fail(ssh, ERR_LIMIT, "");
    ssh->is_pumping = false;
    if (ssh->is_free_wanted) {
        ssh->is_free_wanted = false;
        ssh_free(ssh);
    } else if (ssh->phase != SSH_CLOSED) {
        acknowledge_early(ssh);
        watch_socket(ssh);
    }
}

/* Is the connection still there? libssh2 tells a lost one as an end of file without words. */
static bool is_lost(struct ssh *ssh)
{
    char byte;
    ssize_t n = recv(ssh->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    return n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR);
}

static int read_certificate(struct ssh *ssh, struct errbuf *e)
{
    char bytes[4096];
    struct ssh_wire certificate;
    ssize_t n = recv(ssh->fd, bytes, sizeof(bytes), 0);
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return ERR_AGAIN;
    if (n <= 0)
        return err_set(e, ERR_CLOSED,
                       "the server closed the connection before its host certificate");
    buf_append(&ssh->scan.in, bytes, (size_t)n);
    int err = certificate_scan_advance(&ssh->scan, &certificate, e);
    return err != ERR_OK ? err
                         : host_certificate_accept(&ssh->known_keys, certificate, ssh->host,
                                                   now_wall_ms(), e);
}

/* The handshake follows a refusal, too, so that "ephorctl node add" can offer the plain key. */
static void scan_certificate(struct ssh *ssh)
{
    struct errbuf e;
    struct buf *out = &ssh->scan.out;
    int err = read_certificate(ssh, &e);
    if (err == ERR_AGAIN) {
        ssize_t n = send(ssh->fd, buf_string(out), out->size, MSG_NOSIGNAL);
        if (n > 0)
            buf_consume(out, (size_t)n);
        watch_set(ssh->watch, out->size > 0 ? WATCH_READ | WATCH_WRITE : WATCH_READ);
        return;
    }
    ssh->certificate_flaw = err == ERR_OK ? NULL : strdup(e.text);
    certificate_scan_close(&ssh->scan);
    watch_free(ssh->watch);
    ssh->watch = NULL;
    close(ssh->fd);
    open_socket(ssh);
}

static void connected(struct ssh *ssh)
{
    int problem = 0;
    socklen_t size = sizeof(problem);
    char text[ERR_TEXT_SIZE];
    redial_free(ssh->redial);
    ssh->redial = NULL;
    getsockopt(ssh->fd, SOL_SOCKET, SO_ERROR, &problem, &size);
    if (problem != 0) {
        text_format(text, sizeof(text), "cannot connect to %s port %u: %s", ssh->host, ssh->port,
                    strerror(problem));
        fail(ssh, err_from_errno(problem), text);
        return;
    }
    if (ssh->login_ms > 0)
        timer_start(ssh->deadline, ssh->login_ms, 0);
    if (ssh->known_hosts != NULL) {
        ssh->known_keys =
            known_hosts_read(ssh->known_hosts, ssh->known_hosts_size, ssh->host, ssh->port);
        free(ssh->known_hosts); /* it may be long */
        ssh->known_hosts = NULL;
        if (known_hosts_needs_certificate(ssh->known_keys)) {
            ssh->phase = SSH_SCANNING;
            certificate_scan_init(&ssh->scan);
            scan_certificate(ssh);
            return;
        }
    }
    ssh->phase = SSH_HANDSHAKE;
    ssh->session = ssh_memory_session(&ssh->memory); /* much, and only for who answers */
    PRE(ssh->session != NULL);
    ssh_hosts_prefer(ssh->session, ssh->known_keys);
    pump(ssh);
}

static void on_socket(void *data, int events)
{
    struct ssh *ssh = data;
    (void)events;
    if (ssh->phase == SSH_CONNECTING)
        connected(ssh);
    else if (ssh->phase == SSH_SCANNING)
        scan_certificate(ssh);
    else if (is_lost(ssh) && ssh->phase == SSH_HANDSHAKE)
        fail_handshake(ssh, "the server closed the connection");
    else if (is_lost(ssh))
        fail(ssh, ERR_CLOSED,
             ssh->phase == SSH_READY ? "the connection was lost"
                                     : "the server closed the connection");
    else
        pump(ssh);
}

static void on_deadline(void *data)
{
    struct ssh *ssh = data;
    char text[ERR_TEXT_SIZE];
    text_format(text, sizeof(text), "%s port %u: %s in time", ssh->host, ssh->port,
                !is_resolved(ssh)              ? "its name was not resolved"
                : ssh->jump != NULL            ? "no answer through the jump host"
                : ssh->phase <= SSH_CONNECTING ? "no connection"
                                               : "no answer to the login");
    fail(ssh, ERR_TIMEOUT, text);
}

static void on_redialed(void *data, int fd)
{
    struct ssh *ssh = data;
    watch_free(ssh->watch);
    close(ssh->fd);
    ssh->fd = fd;
    ssh->watch = watch_new(ssh->loop, fd, on_socket, ssh);
    if (ssh->watch == NULL)
        fail(ssh, ERR_NOMEM, "out of memory");
    else
        connected(ssh);
}

static void open_socket(struct ssh *ssh)
{
    const struct sockaddr *address = (const struct sockaddr *)&ssh->address;
    char text[ERR_TEXT_SIZE];
    bool is_direct = ssh->jump == NULL;
    ssh->fd = is_direct ? socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)
                        : ssh->jump->dial(ssh->jump);
    if (ssh->fd >= 0 && is_direct)
        tcp_make_prompt(ssh->fd);
    if (ssh->fd < 0 ||
        (is_direct && connect(ssh->fd, address, ssh->address_size) != 0 && errno != EINPROGRESS)) {
        text_format(text, sizeof(text), "cannot connect to %s port %u: %s", ssh->host, ssh->port,
                    strerror(errno));
        fail(ssh, err_from_errno(errno), text);
        return;
    }
    ssh->phase = SSH_CONNECTING;
    if (is_direct && ssh->redial_ms > 0)
        ssh->redial =
            redial_start(ssh->loop, address, ssh->address_size, ssh->redial_ms, on_redialed, ssh);
    ssh->watch = watch_new(ssh->loop, ssh->fd, on_socket, ssh);
    if (ssh->watch == NULL)
        fail(ssh, ERR_NOMEM, "out of memory");
    else
        watch_set(ssh->watch, WATCH_WRITE);
}

static void on_address(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    struct ssh *ssh = data;
    char text[ERR_TEXT_SIZE];
    if (err != ERR_OK) {
        text_format(text, sizeof(text), "the name %s cannot be resolved", ssh->host);
        fail(ssh, err, text);
        return;
    }
    memcpy(&ssh->address, address, size);
    ssh->address_size = size;
    open_socket(ssh);
}

void ssh_fail(struct ssh *ssh, int err, const char *text)
{
    fail(ssh, err, text);
}

struct ssh *ssh_open(struct loop *loop, const struct ssh_params *params, struct ssh_way *jump,
                     const struct ssh_ops *ops, void *data)
{
    struct ssh *ssh = calloc(1, sizeof(*ssh));
    if (ssh == NULL || libssh2_init(0) != 0) {
        free(ssh);
        return NULL;
    }
    ssh->loop = loop;
    ssh->ops = ops;
    ssh->data = data;
    ssh->fd = -1;
    ssh->port = params->port;
    ssh->login_ms = params->login_ms > params->timeout_ms ? params->login_ms : 0;
    ssh->redial_ms = params->redial_ms;
    ssh->knows_key = params->knows_key;
    ssh->uses_sudo = params->uses_sudo;
    text_copy(ssh->host, sizeof(ssh->host), params->host);
    text_copy(ssh->user, sizeof(ssh->user), params->user);
    ssh->key = calloc(1, params->key_size + 1);
    const char *host_key = params->host_key == NULL ? "" : params->host_key;
    size_t line_size = sizeof("\n* ") + strlen(host_key); /* one more line, for any host */
    ssh->known_hosts = calloc(1, params->known_hosts_size + line_size);
    ssh->deadline = timer_new(loop, on_deadline, ssh);
    ssh->kick = timer_new(loop, pump, ssh);
    PRE(ssh->key != NULL && ssh->known_hosts != NULL && ssh->deadline != NULL && ssh->kick != NULL);
    memcpy(ssh->key, params->key, params->key_size);
    ssh->key_size = params->key_size;
    memcpy(ssh->known_hosts, params->known_hosts, params->known_hosts_size);
    text_format(ssh->known_hosts + params->known_hosts_size, line_size, "\n* %s", host_key);
    ssh->known_hosts_size = params->known_hosts_size + line_size - 1;
    timer_start(ssh->deadline, params->timeout_ms, 0);
    if (params->certificate != NULL && params->certificate[0] != '\0')
        ssh->certificate = strdup(params->certificate);
    ssh->jump = jump;
    if (jump != NULL)
        timer_start(ssh->kick, 0, 0);
    else
        ssh->search =
            address_search_start(loop, ssh->host, ssh->port, ADDRESS_FOR_TCP, on_address, ssh);
    PRE(ssh->search != NULL || ssh->jump != NULL);
    return ssh;
}

bool ssh_takes_short_commands(const struct ssh *ssh)
{
    return ssh->takes_short_commands;
}

bool ssh_uses_sudo(const struct ssh *ssh)
{
    return ssh->uses_sudo;
}

const struct ssh_host_key *ssh_host_key(const struct ssh *ssh)
{
    return ssh->shown_key;
}

bool ssh_is_ready(const struct ssh *ssh)
{
    return ssh != NULL && ssh->phase == SSH_READY;
}

void ssh_free(struct ssh *ssh)
{
    if (ssh == NULL)
        return;
    for (int i = 0; i < SSH_CHANNELS_MAX; i++)
        if (ssh->channels[i] != NULL)
            ssh->channels[i]->is_abandoned = true;
    if (ssh->is_pumping) { /* inside one of our callbacks: pump or fail does the rest */
        ssh->is_free_wanted = true;
        return;
    }
    for (int i = 0; i < SSH_CHANNELS_MAX; i++)
        if (ssh->channels[i] != NULL)
            ssh_channel_free(ssh->channels[i]);
    if (ssh->phase != SSH_CLOSED)
        close_transport(ssh);
    ssh->phase = SSH_CLOSED;
    ssh->is_free_wanted = true;
    ssh_destroy(ssh);
}

static void format_end(int fd, bool is_peer, char *text, size_t size)
{
    struct sockaddr_storage storage;
    struct sockaddr *address = (struct sockaddr *)&storage;
    socklen_t length = sizeof(storage);
    int rc = is_peer ? getpeername(fd, address, &length) : getsockname(fd, address, &length);
    if (rc != 0 || address->sa_family == AF_UNIX ||
        getnameinfo(address, length, text, (socklen_t)size, NULL, 0, NI_NUMERICHOST) != 0)
        text[0] = '\0';
}

bool ssh_was_unanswered(const struct ssh *ssh)
{
    return ssh->was_unanswered;
}

/* The kernel is asked, because a busy loop may not have seen the connection yet. */
bool ssh_is_dialing(const struct ssh *ssh)
{
    struct sockaddr_storage peer;
    socklen_t size = sizeof(peer);
    return ssh->phase <= SSH_CONNECTING && ssh->jump == NULL &&
           getpeername(ssh->fd, (struct sockaddr *)&peer, &size) != 0;
}

void ssh_addresses(const struct ssh *ssh, char *node, char *own, size_t size)
{
    format_end(ssh->fd, true, node, size);
    format_end(ssh->fd, false, own, size);
}

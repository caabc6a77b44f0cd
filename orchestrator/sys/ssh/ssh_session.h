/* The state of an SSH session, in the types of libssh2. */
#ifndef SYS_SSH_SSH_SESSION_H
#define SYS_SSH_SSH_SESSION_H

#include "orchestrator/base/buf.h"
#include "orchestrator/sys/ssh/certificate_scan.h"
#include "orchestrator/sys/ssh/known_hosts.h"
#include "orchestrator/sys/ssh/ssh.h"
#include "orchestrator/sys/ssh/ssh_memory.h"

#include <libssh2.h>
#include <sys/socket.h>

enum ssh_phase {
    SSH_RESOLVING,
    SSH_CONNECTING,
    SSH_SCANNING,
    SSH_HANDSHAKE,
    SSH_AUTHENTICATING,
    SSH_READY,
    SSH_CLOSED,
};

/* ENDED: the command's output has ended, and its exit status may still come. */
enum channel_phase { CHANNEL_OPENING, CHANNEL_EXEC, CHANNEL_OPEN, CHANNEL_ENDED, CHANNEL_DEAD };

/* What libssh2 was asked when it stopped in the middle of sending a packet. */
enum channel_call { CALL_NONE, CALL_WRITE, CALL_READ, CALL_READ_ERROR, CALL_WAIT, CALL_FREE };

struct address_search;

struct ssh_way {                      /* to a node, in place of a TCP connection of its own */
    int (*dial)(struct ssh_way *way); /* Returns a socket, or -1. It replaces the previous one. */
    void (*free)(struct ssh_way *way);
};

struct ssh_channel {
    struct ssh *ssh;
    LIBSSH2_CHANNEL *handle;
    enum channel_phase phase;
    enum channel_call stopped; /* this call has to be repeated before any other */
    const struct ssh_channel_ops *ops;
    void *data;
    char *command;         /* or the host of a forwarding */
    uint16_t forward_port; /* 0: It runs a command. */
    struct buf input;
    bool is_requested; /* OPENING: the server was asked, and has not answered */
    bool is_abandoned; /* by its owner: close it without callbacks */
};

struct ssh {
    struct loop *loop;
    const struct ssh_ops *ops;
    void *data;
    char host[SSH_HOST_SIZE], user[SSH_USER_SIZE];
    uint16_t port;
    int64_t login_ms; /* 0: The first deadline stays. */
    int64_t redial_ms;
    struct redial *redial;
    bool was_unanswered;
    int early_acks; /* See acknowledge_early. */
    void *key;
    size_t key_size;
    char *certificate; /* NULL: There is none. */
    bool is_certificate_refused;
    struct ssh_way *jump; /* NULL: The connection is direct. */
    char *known_hosts;
    size_t known_hosts_size;
    struct known_key *known_keys; /* of this host */
    bool (*knows_key)(void *data, const char *key);
    struct ssh_host_key *shown_key;
    struct certificate_scan scan;
    struct sockaddr_storage address;
    socklen_t address_size;
    char *certificate_flaw; /* NULL: It has none, or no certificate is needed. */
    enum ssh_phase phase;
    int fd;
    struct watch *watch;
    struct timer *deadline;
    struct timer *kick; /* runs the pump from the loop after something was queued */
    LIBSSH2_SESSION *session;
    struct ssh_memory memory;
    struct ssh_channel *channels[SSH_CHANNELS_MAX];
    struct ssh_channel *stuck;
    bool takes_short_commands, uses_sudo;
    struct address_search *search;
    bool is_pumping, is_free_wanted;
    int64_t full_until_ms; /* the server refused another channel: none is opened before */
    bool has_progressed;   /* something was read or opened: look at all channels again */
};

/* Like ssh_connect, but params->jump is not read. The session owns `jump`, which may be NULL. */
struct ssh *ssh_open(struct loop *loop, const struct ssh_params *params, struct ssh_way *jump,
                     const struct ssh_ops *ops, void *data);

/* Ends the session, and tells its channels and its owner. */
void ssh_fail(struct ssh *ssh, int err, const char *text);

#endif

/* SSH sessions with nodes, non-blocking, over libssh2: connect, check the host key against given
 * known_hosts content, authenticate by a key from memory, run constant commands on channels. No
 * agent, no password, no configuration file of OpenSSH is looked at. One session a node, few
 * channels each. All callbacks run on the loop, never from inside a call that starts something. */
#ifndef SYS_SSH_SSH_H
#define SYS_SSH_SSH_H

#include "orchestrator/base/err.h"
#include "orchestrator/base/ssh_hop.h"
#include "orchestrator/sys/loop/loop.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    SSH_INPUT_MAX = 4 << 20, /* bytes that may wait to be written on one channel */
    SSH_CHANNELS_MAX = 9,    /* below sshd's MaxSessions of 10 */
};

struct ssh;
struct ssh_channel;

struct ssh_params {   /* borrowed during ssh_connect */
    const char *host; /* name or literal */
    uint16_t port;
    const char *user;
    const void *key; /* private key file, OpenSSH or PEM, without passphrase */
    size_t key_size;
    const char *certificate;      /* of that key, which is tried first; NULL or "": none */
    const char *jump;             /* see struct ssh_hop; NULL or "": none */
    const char *jump_known_hosts; /* NULL: known_hosts is about that host, too. */
    const char *known_hosts;      /* content of a known_hosts file */
    size_t known_hosts_size;
    const char *host_key; /* "TYPE BASE64", accepted in addition; NULL or "": none */
    /* This may accept a key that the two above do not, unless it is revoked; or it is NULL. */
    bool (*knows_key)(void *data, const char *key);
    int64_t timeout_ms; /* until on_ready */
    int64_t login_ms; /* If it is longer, this limit begins when the host accepts the connection. */
    int64_t redial_ms; /* A host that does not answer is dialed again at this pace; 0: never. */
    bool uses_sudo;    /* only stored, for the code that composes commands */
};

struct ssh_ops {
    void (*on_ready)(void *data);
    /* The session is over (never was, or was lost); text says why. Runs once, after all channels
     * got their on_end; ssh_free() is still needed and allowed inside. */
    void (*on_close)(void *data, int err, const char *text);
};

/* NULL: out of memory. ops is borrowed for life. */
struct ssh *ssh_connect(struct loop *loop, const struct ssh_params *params,
                        const struct ssh_ops *ops, void *data);
bool ssh_is_ready(const struct ssh *ssh);

/* The host key that the server has shown; NULL: none so far. Borrowed until ssh_free. */
struct ssh_host_key {
    char fingerprint[64]; /* "SHA256:..." */
    bool is_accepted;
    bool has_changed; /* another key of its type is known for this host */
    char text[];      /* "TYPE BASE64" */
};
const struct ssh_host_key *ssh_host_key(const struct ssh *ssh);

/* Dropbear takes commands of a few thousand bytes only. */
bool ssh_takes_short_commands(const struct ssh *ssh);
bool ssh_uses_sudo(const struct ssh *ssh);

/* The IP addresses of the node and of this machine, each in `size` bytes; "": not known. */
void ssh_addresses(const struct ssh *ssh, char *node, char *own, size_t size);

/* Has the session ended because the host did not even accept or refuse the connection? */
bool ssh_was_unanswered(const struct ssh *ssh);
bool ssh_is_dialing(const struct ssh *ssh); /* The host has not done that yet. */

/* Close at once; channels get no callbacks any more and are gone. NULL is fine. */
void ssh_free(struct ssh *ssh);

struct ssh_channel_ops {
    /* Of standard output, or of standard error; bytes are borrowed. */
    void (*on_output)(void *data, bool is_error, const char *bytes, size_t size);
    /* The command ended with this exit status, or (status < 0) it is not known; text says why.
     * Runs once; the channel is gone afterwards. */
    void (*on_end)(void *data, int status, const char *text);
};

/* Run a command on a ready session. NULL: not ready, too many channels, or out of memory. */
struct ssh_channel *ssh_exec(struct ssh *ssh, const char *command,
                             const struct ssh_channel_ops *ops, void *data);

/* Likewise, but the channel is a TCP connection that the server makes. If that just ends, the text
 * of on_end is "". */
struct ssh_channel *ssh_forward(struct ssh *ssh, const char *host, uint16_t port,
                                const struct ssh_channel_ops *ops, void *data);

/* Has it begun? The server may have no room for it (MaxSessions): it waits then. */
bool ssh_channel_is_open(const struct ssh_channel *channel);
bool ssh_channel_lacks_room(const struct ssh_channel *channel); /* The server has said so. */

/* Queue bytes for its standard input (also before it is open). False: over the limit. */
bool ssh_write(struct ssh_channel *channel, const void *bytes, size_t size);

/* Close it; no callbacks any more. */
void ssh_channel_close(struct ssh_channel *channel);

#endif

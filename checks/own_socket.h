/* For kinds of checks with a socket of their own (EPHOR_OWN), which is what client libraries have:
 * finds the address of the host for them, waits for the socket, and bounds what comes over it. */
#ifndef CHECKS_OWN_SOCKET_H
#define CHECKS_OWN_SOCKET_H

#include "orchestrator/sys/loop/loop.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct own_socket;

/* All on the loop, never from inside own_socket_new. It may be freed inside of each. */
struct own_socket_ops {
    void (*on_address)(void *data); /* once: it can be connected to */
    void (*on_ready)(void *data, int events);
    void (*on_end)(void *data, int err, const char *text); /* as in sys/net/stream.h */
    void (*on_step)(void *data, const char *text);         /* what comes, for people; may be NULL */
};

/* NULL: out of memory. */
struct own_socket *own_socket_new(struct loop *loop, const char *host, uint16_t port, size_t in_max,
                                  const struct own_socket_ops *ops, void *data);
void own_socket_free(struct own_socket *own); /* NULL is fine */

/* Wait for these events (enum watch_events) of that socket, instead of what was waited for before.
 * It may be closed at any time, also without a word. ERR_LIMIT: more than in_max has come. */
int own_socket_watch(struct own_socket *own, int fd, int events);

bool own_socket_is_resolved(const struct own_socket *own);
const char *own_socket_address(const struct own_socket *own); /* "": not known yet. Borrowed */
bool own_socket_is_connected(const struct own_socket *own);

#endif

/* One ICMP echo (RFC 792, RFC 4443): does this address answer? ping_socket.h says which
 * privileges that needs. */
#ifndef SYS_NET_PING_H
#define SYS_NET_PING_H

#include "orchestrator/sys/loop/loop.h"

struct ping;

/* Exactly once, never from inside ping_start, unless dropped before; the ping is gone then. */
typedef void ping_cb(void *data, int err); /* 0: answered; ERR_TIMEOUT, or why it cannot be */

/* address: a literal, with its zone if it has one. 0, or ERR_INVALID, ERR_DENIED (neither kind of
 * socket), ERR_NOMEM, ERR_IO. */
int ping_start(struct ping **ping, struct loop *loop, const char *address, int64_t timeout_ms,
               ping_cb *cb, void *data);
void ping_drop(struct ping *ping); /* NULL is fine */

/* The IPv4 gateway of the default route, as text. False: there is none. */
bool ping_gateway(char *address, size_t size);

#endif

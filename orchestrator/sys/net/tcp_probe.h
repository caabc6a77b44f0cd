/* Checks whether an address accepts TCP connections. The connection is reset before the server
 * program sees it, and leaves no port in TIME_WAIT. Sockets are reused, since creating one costs
 * more than connecting. */
#ifndef SYS_NET_TCP_PROBE_H
#define SYS_NET_TCP_PROBE_H

#include "orchestrator/sys/loop/loop.h"

struct tcp_probe;

/* An errno value; 0: it was accepted. Once, never from inside knock_start; not after knock_end. */
typedef void tcp_probe_cb(void *data, int errno_value);

/* 0 and *knock, which is to be ended, or an errno value. */
int tcp_probe_start(struct tcp_probe **tcp_probe, struct loop *loop, const struct sockaddr *address,
                    socklen_t size, tcp_probe_cb *cb, void *data);
void tcp_probe_end(struct tcp_probe *tcp_probe); /* NULL is fine */

#endif

/* The kernel repeats an unanswered SYN after one second, and then less and less often. To notice
 * the return of a host sooner, this dials it with a new socket at a fixed pace. The caller keeps
 * its first socket, which therefore still succeeds if a round trip takes longer than that pace. */
#ifndef SYS_NET_REDIAL_H
#define SYS_NET_REDIAL_H

#include "orchestrator/sys/loop/loop.h"

#include <sys/socket.h>

struct redial;

/* Receives a socket that is connected or has failed, and owns it. It has to free the redial. */
typedef void redial_cb(void *data, int fd);

/* The address is borrowed until redial_free(). */
struct redial *redial_start(struct loop *loop, const struct sockaddr *address, socklen_t size,
                            int64_t pace_ms, redial_cb *cb, void *data);
void redial_free(struct redial *redial); /* NULL is fine */

#endif

/* What each of the other processes of this ephord may ask the quorum process for. One that was
 * taken over by somebody gets no more done than this. */
#ifndef QUORUM_PEERS_MESSAGE_PERMISSIONS_H
#define QUORUM_PEERS_MESSAGE_PERMISSIONS_H

#include "orchestrator/sys/callers.h"

/* A checker sees, an actor reports, and the status process passes on what people ask for, with the
 * proof that they may. fd came along (borrowed), -1: none. ERR_DENIED: see e. */
int message_check_permission(const struct callers *callers, Ephor__Role role,
                             const Ephor__Message *m, int fd, struct errbuf *e);

#endif

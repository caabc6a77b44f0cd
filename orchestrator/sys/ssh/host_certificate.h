/* Host certificates of OpenSSH, as described in its file PROTOCOL.certkeys. */
#ifndef SYS_SSH_HOST_CERTIFICATE_H
#define SYS_SSH_HOST_CERTIFICATE_H

#include "orchestrator/base/err.h"
#include "orchestrator/sys/ssh/known_hosts.h"
#include "orchestrator/sys/ssh/ssh_wire.h"

/* Adds the certified key to `keys` if one of their authorities vouches for it as a key of `host`.
 * Otherwise it returns ERR_DENIED. */
int host_certificate_accept(struct known_key **keys, struct ssh_wire bytes, const char *host,
                            int64_t wall_ms, struct errbuf *e);

#endif

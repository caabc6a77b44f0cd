/* Why a server and libssh2 came to no session, from what the server said before encryption began:
 * its version line and the algorithms that it allows (RFC 4253, 4.2 and 7.1). libssh2 itself only
 * says that it failed. */
#ifndef SYS_SSH_SSH_HELLO_H
#define SYS_SSH_SSH_HELLO_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"

#include <libssh2.h>

enum { SSH_HELLO_MAX = 8192 };

/* ERR_AGAIN: it refuses connections for now. ERR_UNSUPPORTED: there is no common algorithm. ERR_OK:
 * nothing is known, and e is as it was. */
int ssh_hello_explain(LIBSSH2_SESSION *session, const struct buf *said, struct errbuf *e);

#endif

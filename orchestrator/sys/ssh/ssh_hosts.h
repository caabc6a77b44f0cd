/* Host keys: those of known_hosts against the one that a server shows. */
#ifndef SYS_SSH_SSH_HOSTS_H
#define SYS_SSH_SSH_HOSTS_H

#include "orchestrator/base/err.h"
#include "orchestrator/sys/ssh/known_hosts.h"
#include "orchestrator/sys/ssh/ssh.h"

#include <libssh2.h>

/* Before the handshake: prefer the kinds of key that are known for this host. */
void ssh_hosts_prefer(LIBSSH2_SESSION *session, const struct known_key *keys);

/* After it: ERR_OK, or ERR_DENIED with what is wrong and what to do. */
int ssh_hosts_check(LIBSSH2_SESSION *session, const struct known_key *keys, struct errbuf *e);

/* Likewise after it: the server's key, on the heap. NULL: there is none, or no memory. */
struct ssh_host_key *ssh_hosts_describe(LIBSSH2_SESSION *session, const struct known_key *keys);

#endif

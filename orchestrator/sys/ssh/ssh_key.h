/* SSH keys in files. */
#ifndef SYS_SSH_SSH_KEY_H
#define SYS_SSH_SSH_KEY_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"

/* Append the public half of a private key to line: its type and its base64, as authorized_keys has
 * them. text is that of a file in OpenSSH's own format, where a passphrase does not hide that half.
 * ERR_INVALID: another format, or damaged. */
int ssh_key_public(const char *text, struct buf *line);

/* Can it log in? ERR_INVALID: never. ERR_UNSUPPORTED: only where RSA with SHA-1 is still accepted,
 * which OpenSSH 8.8 ended. e says why and what to do. ERR_OK: nothing speaks against it. */
int ssh_key_check(const char *text, struct errbuf *e);

#endif

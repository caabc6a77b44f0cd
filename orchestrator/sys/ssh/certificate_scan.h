/* libssh2 1.10 and 1.11 cannot negotiate host certificates. The certificate is therefore fetched
 * like "ssh-keyscan -c" does, on a connection that ends in the middle of its key exchange.
 *
 * That connection needs no protection: a certificate is public, and only makes a key known. The
 * server proves on the next connection, to libssh2, that it owns this key. There is no I/O here. */
#ifndef SYS_SSH_CERTIFICATE_SCAN_H
#define SYS_SSH_CERTIFICATE_SCAN_H

#include "orchestrator/base/err.h"
#include "orchestrator/sys/ssh/ssh_wire.h"

struct certificate_scan {
    struct buf in, out; /* The caller appends what it receives, and consumes what it sends. */
    bool has_version, has_offer;
};

void certificate_scan_init(struct certificate_scan *scan);
void certificate_scan_close(struct certificate_scan *scan);

/* Returns ERR_AGAIN while it needs more input. The certificate borrows from the scan. */
int certificate_scan_advance(struct certificate_scan *scan, struct ssh_wire *certificate,
                             struct errbuf *e);

#endif

/* One message to a mail server: plain, with STARTTLS or with TLS from the start, with or without a
 * login. */
#ifndef SYS_NET_SMTP_CLIENT_H
#define SYS_NET_SMTP_CLIENT_H

#include "orchestrator/base/err.h"
#include "orchestrator/sys/loop/loop.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum smtp_tls {
    SMTP_TLS_IF_OFFERED, /* as mail servers do among themselves: STARTTLS with any certificate */
    SMTP_TLS_REQUIRED,   /* STARTTLS, and a certificate that is valid */
    SMTP_TLS_FIRST,      /* smtps: from the start, likewise */
};

struct smtp_mail { /* everything is copied, but for is_refused */
    const char *host;
    uint16_t port;
    enum smtp_tls tls;
    const char *ca_path;         /* NULL or "": the system's */
    const char *user, *password; /* NULL or "": no login */
    const char *from;            /* addresses, without < > */
    const char *domain;          /* of this machine, for EHLO; NULL or "": its host name */
    char *const *to;
    size_t to_count;
    bool *is_refused; /* of each recipient, set at the end; NULL: not wanted */
    const char *text; /* headers and body; lines end in \n or \r\n */
    size_t size;
    int64_t timeout_ms; /* for everything, resolution of the name included */
};

#define SMTP_ERR_SENDER ERR_INVALID /* The server has refused the sender. */

/* Once, never from inside smtp_start. err 0: the server has it for at least one of the recipients;
 * may_help says that it refused others, of which text names the first; else text is what it said.
 * Otherwise text says why not, and may_help
 * whether it may go better later. text is printable. */
typedef void smtp_done_cb(void *data, int err, bool may_help, const char *text);

struct smtp_call;

/* NULL: out of memory. Valid until the end was told. */
struct smtp_call *smtp_start(struct loop *loop, const struct smtp_mail *mail, smtp_done_cb *done,
                             void *data);

/* Drop it; nobody is told. */
void smtp_drop(struct smtp_call *call);

#endif

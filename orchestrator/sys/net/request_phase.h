/* What a client is waiting for, in this order. If its time runs out, this is what hung. */
#ifndef SYS_NET_REQUEST_PHASE_H
#define SYS_NET_REQUEST_PHASE_H

enum request_phase {
    CLIENT_RESOLVING,  /* the name */
    CLIENT_CONNECTING, /* nothing accepted the connection yet */
    CLIENT_ASKING,     /* an answer without a new connection: datagrams, or one that was kept and
                          may be dead */
    CLIENT_SECURING,   /* connected: the TLS handshake */
    CLIENT_WAITING,    /* connected: the first byte of the answer */
    CLIENT_READING,    /* the rest of the answer */
    CLIENT_PHASES
};

#endif

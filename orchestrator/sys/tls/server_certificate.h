/* What a client reports about the certificate that a server presented. */
#ifndef SYS_TLS_SERVER_CERTIFICATE_H
#define SYS_TLS_SERVER_CERTIFICATE_H

#include <stdint.h>

/* A longer subject would push the date of expiry out of the line that the cluster stores. */
enum { SERVER_SUBJECT_SIZE = 49 };

struct server_certificate {
    int64_t end_ms;                    /* wall clock; 0: there is no certificate */
    char subject[SERVER_SUBJECT_SIZE]; /* its common name, else its first DNS name, else "" */
};

#endif

/* The lines "ephor-NAME: VALUE" on the standard output of a provider; see doc/providers.md. Exit
 * statuses could not carry this, because programs of the first contract may exit with any. */
#ifndef ACTOR_PROVIDERS_PROVIDER_REPLY_H
#define ACTOR_PROVIDERS_PROVIDER_REPLY_H

#include <stdbool.h>
#include <stdint.h>

enum { PROVIDER_OPERATION_SIZE = 128, PROVIDER_WAIT_MAX_MS = 600000 };

enum provider_outcome {
    PROVIDER_RETRY,
    PROVIDER_IN_PROGRESS,
    PROVIDER_PERMANENT,
    PROVIDER_NOT_THIS_NODE,
};

struct provider_reply {
    bool has_contract;             /* It follows the second contract; otherwise the rest is zero. */
    enum provider_outcome outcome; /* It explains an exit status other than 0. */
    int64_t after_ms;              /* This call is not repeated sooner. */
    int64_t pace_ms;               /* This call delays the periodic calls for all addresses. */
    char operation[PROVIDER_OPERATION_SIZE];
    char warning[2 * PROVIDER_OPERATION_SIZE]; /* The call has succeeded only in part. */
};

/* Ignores lines that it does not understand. */
struct provider_reply provider_reply_parse(const char *output);

#endif

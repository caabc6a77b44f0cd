/* The standard output of a provider. */
#include "orchestrator/actor/providers/provider_reply.h"
#include "orchestrator/base/contract.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *output = strndup(size == 0 ? "" : (const char *)data, size);
    PRE(output != NULL);
    struct provider_reply reply = provider_reply_parse(output);
    PRE(reply.after_ms >= 0 && reply.after_ms <= PROVIDER_WAIT_MAX_MS);
    PRE(reply.pace_ms >= 0 && reply.pace_ms <= PROVIDER_WAIT_MAX_MS);
    PRE(strpbrk(reply.operation, " \n") == NULL);
    free(output);
    return 0;
}

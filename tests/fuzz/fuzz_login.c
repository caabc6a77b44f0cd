/* The first line as a ticket and as an ID token, and the rest as the keys of the provider. */
#include "orchestrator/sys/id_token.h"
#include "orchestrator/sys/ticket.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct ticket_key key = {"key", 1000};
    char *text = size == 0 ? NULL : strndup((const char *)data, size);
    struct ticket ticket;
    struct errbuf e;
    if (text == NULL)
        return 0;
    json_auto_t *keys = json_loads(text + strcspn(text, "\n"), 0, NULL);
    text[strcspn(text, "\n")] = '\0';
    json_auto_t *claims =
        id_token_verify(text, &(struct id_token_rules){keys, "issuer", "client", "nonce", 0}, &e);
    if (ticket_read(&key, text, 0, &ticket) != ERR_DENIED ||
        (claims != NULL && strcmp(claim_text(claims, "sub"), "alice") != 0))
        abort();
    free(text);
    return 0;
}

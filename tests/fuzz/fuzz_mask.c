/* Any bytes as a secret file, and as an answer that ends with a known secret. */
#include "orchestrator/base/mask.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char secret[] = "Sword fish-7";
    size = strnlen((const char *)data, size);
    char *text = calloc(1, size + sizeof(secret));
    if (text == NULL)
        return 0;
    memcpy(text, data, size);
    mask_renew();
    mask_add(secret, strlen(secret));
    mask_add_lines(text);
    memcpy(text + size, secret, sizeof(secret));
    mask_plugin_output(text);
    if (strstr(text, secret) != NULL || strlen(text) > size + 1)
        abort();
    free(text);
    return 0;
}

/* Any bytes as the stored addresses of host names, and as a URL. */
#include "orchestrator/base/url.h"
#include "orchestrator/sys/net/known_names.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool look_up(void *data, const char *host)
{
    (void)data, (void)host;
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup(size == 0 ? "" : (const char *)data, size);
    char host[DNS_NAME_SIZE], address[NAME_ADDRESS_SIZE];
    struct sockaddr_storage parsed;
    uint16_t port;
    struct loop *loop = loop_new();
    struct known_names *names =
        known_names_new(loop, &(struct known_names_params){.look_up = look_up});
    if (text == NULL || names == NULL)
        abort();
    const char *at = url_find_host(text, host, sizeof(host), &port);
    if (at != NULL && strncmp(at, host, strlen(host)) != 0)
        abort();
    known_names_read(names, text);
    text[strcspn(text, " ")] = '\0';
    const char *list = known_names_use(names, text, 0);
    while (list != NULL && name_list_next(&list, address))
        if (loop_parse_address(address, 0, &parsed) == 0)
            abort();
    loop_free(loop);
    known_names_free(names);
    free(text);
    return 0;
}

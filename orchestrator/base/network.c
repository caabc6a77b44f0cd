#include "orchestrator/base/network.h"

#include "orchestrator/base/text.h"

#include <arpa/inet.h>
#include <string.h>

bool network_read(const char *text, struct network *network)
{
    char address[INET6_ADDRSTRLEN] = "";
    size_t size = strcspn(text, "/");
    if (size >= sizeof(address))
        return false;
    memcpy(address, text, size);
    *network = (struct network){.is_ipv6 = strchr(address, ':') != NULL};
    int64_t bits = network->is_ipv6 ? 128 : 32;
    if (text[size] == '/' && !text_parse_int(text + size + 1, 0, bits, &bits))
        return false;
    network->bits = (uint8_t)bits;
    return inet_pton(network->is_ipv6 ? AF_INET6 : AF_INET, address, network->bytes) == 1;
}

bool network_contains(const struct network *outer, const struct network *inner)
{
    size_t whole = outer->bits / 8U, rest = outer->bits % 8U;
    return outer->is_ipv6 == inner->is_ipv6 && outer->bits <= inner->bits &&
           memcmp(outer->bytes, inner->bytes, whole) == 0 &&
           (rest == 0 || (outer->bytes[whole] ^ inner->bytes[whole]) >> (8 - rest) == 0);
}

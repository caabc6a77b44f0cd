#include "orchestrator/base/ip_network.h"

#include "orchestrator/base/text.h"

#include <arpa/inet.h>
#include <string.h>

bool ip_network_parse_any(const char *text, struct ip_network *network)
{
    char address[INET6_ADDRSTRLEN];
    size_t size = strcspn(text, "/");
    *network = (struct ip_network){.is_v6 = memchr(text, ':', size) != NULL};
    int64_t length = network->is_v6 ? 128 : 32;
    if (!text_format(address, sizeof(address), "%.*s", (int)size, text) ||
        inet_pton(network->is_v6 ? AF_INET6 : AF_INET, address, network->bytes) != 1 ||
        (text[size] == '/' && !text_parse_int(text + size + 1, 0, length, &length)))
        return false;
    network->length = (uint8_t)length;
    for (int bit = 0; bit < length; bit++)
        network->mask[bit / 8] |= (uint8_t)(0x80 >> bit % 8);
    for (size_t i = 0; i < sizeof(network->bytes); i++)
        network->bytes[i] &= network->mask[i];
    return true;
}

bool ip_network_parse(const char *text, struct ip_network *network)
{
    return ip_network_parse_any(text, network) && network->length > 0;
}

bool ip_network_contains(const struct ip_network *outer, const struct ip_network *inner)
{
    for (size_t i = 0; i < sizeof(outer->bytes); i++)
        if ((inner->bytes[i] & outer->mask[i]) != outer->bytes[i])
            return false;
    return outer->is_v6 == inner->is_v6 && outer->length <= inner->length;
}

const char *ip_network_format(const struct ip_network *network, char text[IP_NETWORK_SIZE])
{
    char address[INET6_ADDRSTRLEN];
    inet_ntop(network->is_v6 ? AF_INET6 : AF_INET, network->bytes, address, sizeof(address));
    text_format(text, IP_NETWORK_SIZE, "%s/%u", address, network->length);
    return text;
}

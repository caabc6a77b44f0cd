/* IP networks in the notation of RFC 4632, section 3.1, and RFC 4291, section 2.3. */
#ifndef BASE_IP_NETWORK_H
#define BASE_IP_NETWORK_H

#include <stdbool.h>
#include <stdint.h>

enum { IP_NETWORK_SIZE = 52 };

struct ip_network {
    bool is_v6;
    uint8_t length;
    uint8_t bytes[16], mask[16]; /* IPv4 uses the first four. Bits outside the mask are 0. */
};

/* An address without a length is a network of its own. The length 0 is rejected. */
bool ip_network_parse(const char *text, struct ip_network *network);

/* This one accepts the length 0, too. */
bool ip_network_parse_any(const char *text, struct ip_network *network);

bool ip_network_contains(const struct ip_network *outer, const struct ip_network *inner);

/* Writes the shortest form, always with a length. */
const char *ip_network_format(const struct ip_network *network, char text[IP_NETWORK_SIZE]);

#endif

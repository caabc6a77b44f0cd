/* A range of IP addresses, such as "10.0.0.0/8" or "2001:db8::/32". */
#ifndef BASE_NETWORK_H
#define BASE_NETWORK_H

#include <stdbool.h>
#include <stdint.h>

struct network {
    uint8_t bytes[16];
    uint8_t bits;
    bool is_ipv6;
};

/* An address without a length is a network of its own. */
bool network_read(const char *text, struct network *network);

bool network_contains(const struct network *outer, const struct network *inner);

#endif

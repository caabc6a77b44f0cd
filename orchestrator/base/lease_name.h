/* What a node holds for a VIP. Usually that is its address on its interface.
 *
 * No node configures a VIP with the interface "none", such as an Elastic IP or a DNS name. Its
 * holder has a marker instead: an address on lo, in 127.128.0.0/9, which never leaves the node. The
 * marker has an ordinary lease, so that expiry, promises and gates need no second mechanism. */
#ifndef BASE_LEASE_NAME_H
#define BASE_LEASE_NAME_H

#include <stdbool.h>

#define INTERFACE_NONE "none"

struct lease_name {
    char address[48]; /* These are the sizes of core/limits.h. */
    char interface[16];
};

bool lease_is_marker(const char *interface);
struct lease_name lease_name_of(const char *address, const char *interface);

#endif

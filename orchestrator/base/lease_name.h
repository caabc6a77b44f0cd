/* What a node holds for a VIP. Usually that is its address on its interface.
 *
 * No node configures a VIP with the interface "none", such as an Elastic IP or a DNS name. Its
 * holder has a marker instead: an address on lo, in 127.128.0.0/9, which never leaves the node. The
 * marker has an ordinary lease, so that expiry, promises and gates need no second mechanism.
 *
 * The leased role of a service is such a VIP, too. Its marker is in 127.64.0.0/10. */
#ifndef BASE_LEASE_NAME_H
#define BASE_LEASE_NAME_H

#include "orchestrator/base/text.h"

#include <stdbool.h>

#define INTERFACE_NONE "none"
#define INTERFACE_AUTO "auto" /* Each node has the address on its interface in that network. */
#define ROLE_PREFIX "role/"   /* The name of the service follows. */

enum { LINKS_LINE_SIZE = 4096 }; /* This line of the lease protocol names all interfaces. */

struct lease_name {
    char address[48]; /* These are the sizes of core/limits.h. */
    char interface[16];
};

static inline bool lease_is_role(const char *address)
{
    return text_starts_with(address, ROLE_PREFIX);
}

bool lease_is_marker(const char *interface);
bool lease_follows_route(const char *interface);
bool lease_is_watchdog(const char *path);
struct lease_name lease_name_of(const char *address, const char *interface);

#endif

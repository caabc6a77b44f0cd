/* The limits of ports that follow a lease. The configuration, the actor and ephor-node share them.
 */
#ifndef CORE_ADDRESSES_PORT_LIMITS_H
#define CORE_ADDRESSES_PORT_LIMITS_H

enum {
    GUARDED_PORTS_MAX = 8,    /* of one VIP */
    EXEMPT_NETWORKS_MAX = 16, /* of one VIP */
    PORT_GROUPS_MAX = 128,    /* So many VIPs of one node can have ports. */
};

#endif

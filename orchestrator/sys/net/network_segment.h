/* The link of this machine on which an address is reached without a router, by the kernel's routes
 * (rtnetlink). */
#ifndef SYS_NET_NETWORK_SEGMENT_H
#define SYS_NET_NETWORK_SEGMENT_H

#include "orchestrator/sys/net/neighbour_packet.h"

struct segment {
    int index; /* of the interface */
    char interface[16];
    uint8_t mac[MAC_SIZE]; /* of this machine there */
    uint8_t own[4];        /* its IPv4 address there; 0.0.0.0: none */
    bool has_address;      /* the address that was looked for is this machine's */
};

/* 0; ERR_NOT_FOUND: on no link where machines can be asked who has it; ERR_CLOSED: the link is
 * there, and down; ERR_IO. */
int segment_find(const struct ip_address *address, struct segment *segment);

/* This also finds a default router that is link-local, or outside of the link's networks.
 * `segment` has the previous result or zeros, because the route to a router may expire.
 * If several links have such a router, that of the partner counts; it may be NULL. */
int segment_find_gateway(const struct ip_address *gateway, const struct ip_address *partner,
                         struct segment *segment);

#endif

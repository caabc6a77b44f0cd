/* Netlink sockets that send many requests at once. */
#ifndef NODE_NETLINK_H
#define NODE_NETLINK_H

#include "orchestrator/base/buf.h"

#include <libmnl/libmnl.h>

struct netlink {
    struct mnl_socket *socket;
    struct buf requests;
    struct nlmsghdr *open; /* the request that is being written; NULL: none */
    uint32_t seq;
};

/* These return 0 or an errno. */
int netlink_open(struct netlink *netlink, int protocol);
void netlink_close(struct netlink *netlink);

/* Room for the next request, which may have `size` bytes. Its number is netlink.seq. */
char *netlink_next(struct netlink *netlink, size_t size);

/* The kernel carries requests out while they are sent, so this does not wait for their errors.
 * Returns the first one. */
int netlink_send(struct netlink *netlink);

/* Sends a single request for a list. EINTR: the list changed meanwhile, and may lack entries. */
int netlink_list(struct netlink *netlink, mnl_cb_t on_entry, void *data);

/* Sends a single request that has one answer. */
int netlink_get(struct netlink *netlink, mnl_cb_t on_answer, void *data);

/* Sets table[TYPE] for the attributes after `offset`, or within `nest`, up to the type `max`. */
void netlink_attributes(const struct nlmsghdr *message, size_t offset, const struct nlattr **table,
                        uint16_t max);
void netlink_nested(const struct nlattr *nest, const struct nlattr **table, uint16_t max);

#endif

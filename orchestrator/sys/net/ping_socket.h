/* A socket for ICMP echoes to many hosts. It is one of the kernel's ping sockets where
 * net.ipv4.ping_group_range allows that, and otherwise a raw socket, which needs CAP_NET_RAW. */
#ifndef SYS_NET_PING_SOCKET_H
#define SYS_NET_PING_SOCKET_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

struct ping_socket {
    int fd;
    bool is_v6, is_raw;
    /* A host may reply from another address, so only these two tell the replies to raw sockets
     * apart. They begin at random. */
    uint16_t id, sequence;
};

int ping_socket_open(struct ping_socket *s, bool is_v6); /* 0 or ERR_DENIED */

/* Returns 0 or ERR_*, which may also be left over from an echo to another host. */
int ping_socket_send(const struct ping_socket *s, uint16_t sequence,
                     const struct sockaddr_storage *to);

struct ping_answer {
    uint16_t sequence;
    int err; /* 0: a reply; otherwise a filter has rejected the echo */
};

typedef void ping_answer_cb(void *data, const struct ping_answer *answer);

/* Reports all that is waiting. */
void ping_socket_read(const struct ping_socket *s, ping_answer_cb *cb, void *data);

#endif

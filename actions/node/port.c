/* The UDP port for promises. Only the session that leads has it open. */
#include "actions/node/system.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

enum {
    OPEN_AGAIN_MS = 10, /* The session that led before closes it within a moment. */
    REPORT_MS = 2000,
    REPORTED_AGAIN_MS = 1000,
    SLICE_MS = 100,
    SLICE_MAX = 1000, /* datagrams, so that a flood cannot take the time that leases need */
    BUFFER_SIZE = 1 << 20,
};

union endpoint {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* Returns its size, or 0 if the socket cannot reach such an address. */
static socklen_t make_endpoint(const struct port *port, const char *address, uint16_t number,
                               union endpoint *to)
{
    *to = (union endpoint){.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(number)}};
    if (port->is_v6 && inet_pton(AF_INET6, address, &to->v6.sin6_addr) == 1)
        return sizeof(to->v6);
    to->v4.sin_family = AF_INET; /* Linux sends to it also from a socket of both families. */
    return inet_pton(AF_INET, address, &to->v4.sin_addr) == 1 ? sizeof(to->v4) : 0;
}

void port_close(struct port *port)
{
    if (port->fd >= 0)
        close(port->fd);
    port->fd = -1;
}

/* Returns 0 or an errno. */
static int open_port(struct port *port)
{
    const int type = SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, off = 0, size = BUFFER_SIZE;
    union endpoint own;
    port->fd = socket(AF_INET6, type, 0);
    port->is_v6 = port->fd >= 0;
    if (port->is_v6)
        setsockopt(port->fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
    else
        port->fd = socket(AF_INET, type, 0);
    socklen_t own_size = make_endpoint(port, port->is_v6 ? "::" : "0.0.0.0", port->number, &own);
    if (port->fd < 0 || bind(port->fd, &own.any, own_size) != 0)
        return errno;
    setsockopt(port->fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
    setsockopt(port->fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
    return 0;
}

static void note_failure(struct port *port, int error, int64_t now_ms, struct buf *output)
{
    port_close(port);
    port->failed_ms = port->failed_ms == 0 ? now_ms : port->failed_ms;
    if (now_ms - port->failed_ms >= REPORT_MS) {
        buf_format(output, "error cannot open UDP port %u: %s\n", port->number, strerror(error));
        port->failed_ms = INT64_MAX;
    }
    port->again_ms = now_ms + (port->failed_ms == INT64_MAX ? REPORTED_AGAIN_MS : OPEN_AGAIN_MS);
}

int64_t port_adjust(struct system *system, int64_t now_ms, struct buf *output)
{
    struct port *port = &system->port;
    if (port->number != holder_port(&system->holder)) {
        port_close(port);
        *port = (struct port){.fd = -1, .number = holder_port(&system->holder)};
    }
    int error = port->number != 0 && port->fd < 0 && now_ms >= port->again_ms ? open_port(port) : 0;
    if (error != 0)
        note_failure(port, error, now_ms, output);
    return now_ms < port->again_ms ? port->again_ms : INT64_MAX;
}

void port_send(struct port *port, const struct holder_peer *to, const char *bytes, size_t size)
{
    union endpoint peer;
    socklen_t peer_size = to == NULL ? 0 : make_endpoint(port, to->address, to->port, &peer);
    if (port->fd >= 0 && to == NULL)
        sendto(port->fd, bytes, size, 0, (struct sockaddr *)&port->sender, port->sender_size);
    else if (port->fd >= 0 && peer_size > 0)
        sendto(port->fd, bytes, size, 0, &peer.any, peer_size);
}

ssize_t port_receive(struct port *port, char bytes[HOLDER_DATAGRAM_SIZE + 1], int64_t now_ms)
{
    if (now_ms - port->slice_ms >= SLICE_MS) {
        port->slice_ms = now_ms;
        port->count = 0;
    }
    if (port->count == SLICE_MAX) {
        port->again_ms = port->slice_ms + SLICE_MS;
        return -1;
    }
    port->sender_size = sizeof(port->sender);
    ssize_t size = recvfrom(port->fd, bytes, HOLDER_DATAGRAM_SIZE, 0,
                            (struct sockaddr *)&port->sender, &port->sender_size);
    port->count += size >= 0;
    bytes[size < 0 ? 0 : size] = '\0';
    return size;
}

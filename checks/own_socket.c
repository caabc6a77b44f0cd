#include "checks/own_socket.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/address_search.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/tcp.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { HOST_TEXT_SIZE = 256, ADDRESS_TEXT_SIZE = 64, STEP_SIZE = 256 };

struct own_socket {
    struct loop *loop;
    const struct own_socket_ops *ops;
    void *data;
    struct address_search *search;
    struct watch *watch;
    int fd;      /* a copy: what libuv watches must not be closed behind its back */
    ino_t inode; /* of the socket, since a number comes back */
    size_t in_max;
    char host[HOST_TEXT_SIZE];
    char address[ADDRESS_TEXT_SIZE];
};

static void forget_socket(struct own_socket *own)
{
    watch_free(own->watch);
    if (own->fd >= 0)
        close(own->fd);
    own->watch = NULL;
    own->fd = -1;
}

void own_socket_free(struct own_socket *own)
{
    if (own == NULL)
        return;
    forget_socket(own);
    address_search_free(own->search);
    free(own);
}

static void report_address(struct own_socket *own)
{
    char text[ADDRESS_TEXT_SIZE + 32];
    text_format(text, sizeof(text), "connecting to %s", own->address);
    if (own->ops->on_step != NULL)
        own->ops->on_step(own->data, text);
    own->ops->on_address(own->data);
}

static void on_found(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    struct own_socket *own = data;
    char text[HOST_TEXT_SIZE + 40];
    if (err == ERR_OK && getnameinfo(address, size, own->address, sizeof(own->address), NULL, 0,
                                     NI_NUMERICHOST) == 0) {
        report_address(own);
        return;
    }
    text_format(text, sizeof(text), "name '%s' does not resolve", own->host);
    own->ops->on_end(own->data, err == ERR_OK ? ERR_NOT_FOUND : err,
                     err == ERR_AGAIN ? "too many names are waiting for the resolver" : text);
}

struct own_socket *own_socket_new(struct loop *loop, const char *host, uint16_t port, size_t in_max,
                                  const struct own_socket_ops *ops, void *data)
{
    struct own_socket *own = calloc(1, sizeof(*own));
    if (own == NULL)
        return NULL;
    *own = (struct own_socket){.loop = loop, .ops = ops, .data = data, .fd = -1, .in_max = in_max};
    text_copy(own->host, sizeof(own->host), host);
    own->search = address_search_start(loop, host, port, ADDRESS_FOR_TCP, on_found, own);
    if (own->search != NULL)
        return own;
    free(own);
    return NULL;
}

/* The library reads for itself; the kernel counts. */
static bool is_flooded(const struct own_socket *own)
{
    struct tcp_info info;
    socklen_t size = sizeof(info);
    memset(&info, 0, sizeof(info));
    return getsockopt(own->fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
           info.tcpi_bytes_received > own->in_max;
}

/* What the library will read, without taking it away. */
static void report_input(const struct own_socket *own)
{
    char bytes[STEP_SIZE], text[STEP_SIZE + 32];
    ssize_t size = recv(own->fd, bytes, sizeof(bytes), MSG_PEEK | MSG_DONTWAIT);
    for (ssize_t i = 0; i < size; i++)
        if (bytes[i] < ' ' || bytes[i] > '~')
            bytes[i] = '.';
    if (size > 0)
        text_format(text, sizeof(text), "< %.*s", (int)size, bytes);
    else
        text_copy(text, sizeof(text), size == 0 ? "the server closed the connection" : "");
    if (text[0] != '\0')
        own->ops->on_step(own->data, text);
}

static void on_event(void *data, int events)
{
    struct own_socket *own = data;
    if (own->ops->on_step != NULL && (events & WATCH_READ) != 0)
        report_input(own);
    if (is_flooded(own))
        own->ops->on_end(own->data, ERR_LIMIT, "the answer is too long");
    else
        own->ops->on_ready(own->data, events);
}

int own_socket_watch(struct own_socket *own, int fd, int events)
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        return err_from_errno(errno);
    if (own->watch == NULL || own->inode != status.st_ino) {
        forget_socket(own);
        own->inode = status.st_ino;
        own->fd = fcntl(fd, F_DUPFD_CLOEXEC, 3);
        own->watch = own->fd < 0 ? NULL : watch_new(own->loop, own->fd, on_event, own);
    }
    if (own->watch == NULL)
        return ERR_NOMEM;
    if (is_flooded(own))
        return ERR_LIMIT;
    watch_set(own->watch, events);
    return ERR_OK;
}

bool own_socket_is_resolved(const struct own_socket *own)
{
    return address_search_is_resolved(own->search);
}

const char *own_socket_address(const struct own_socket *own)
{
    return own->address;
}

bool own_socket_is_connected(const struct own_socket *own)
{
    struct sockaddr_storage peer;
    socklen_t size = sizeof(peer);
    return own->fd >= 0 && getpeername(own->fd, (struct sockaddr *)&peer, &size) == 0;
}

#include "actions/node/netlink.h"

#include "orchestrator/base/contract.h"

#include <errno.h>
#include <string.h>

enum { REQUESTS_MAX = 32 << 20, RECEIVE_SIZE = 32768 };

int netlink_open(struct netlink *netlink, int protocol)
{
    const int size = REQUESTS_MAX, on = 1;
    *netlink = (struct netlink){.socket = mnl_socket_open2(protocol, SOCK_CLOEXEC)};
    buf_init(&netlink->requests, REQUESTS_MAX);
    if (netlink->socket == NULL)
        return errno;
    int fd = mnl_socket_get_fd(netlink->socket);
    /* A transaction has to fit into one message. In a container only the second call may work. */
    if (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size)) != 0)
        setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
    setsockopt(fd, SOL_NETLINK, NETLINK_CAP_ACK, &on, sizeof(on)); /* Errors repeat no request. */
    return 0;
}

void netlink_close(struct netlink *netlink)
{
    if (netlink->socket != NULL)
        mnl_socket_close(netlink->socket);
    netlink->socket = NULL;
    buf_close(&netlink->requests);
}

static void end_request(struct netlink *netlink)
{
    if (netlink->open != NULL) {
        netlink->open->nlmsg_seq = netlink->seq;
        buf_commit(&netlink->requests, NLMSG_ALIGN(netlink->open->nlmsg_len));
    }
    netlink->open = NULL;
}

char *netlink_next(struct netlink *netlink, size_t size)
{
    end_request(netlink);
    netlink->seq++;
    char *room = buf_reserve(&netlink->requests, size);
    PRE(room != NULL);
    memset(room, 0, size); /* libmnl before 1.0.5 does not clear its padding. */
    netlink->open = (struct nlmsghdr *)(void *)room;
    return room;
}

static int send_requests(struct netlink *netlink)
{
    end_request(netlink);
    int error =
        netlink->socket == NULL ? EPROTONOSUPPORT
        : netlink->requests.size > 0 && mnl_socket_sendto(netlink->socket, netlink->requests.data,
                                                          netlink->requests.size) < 0
            ? errno
            : 0;
    buf_clear(&netlink->requests);
    return error;
}

int netlink_send(struct netlink *netlink)
{
    _Alignas(struct nlmsghdr) char answer[RECEIVE_SIZE];
    int first = send_requests(netlink);
    if (first != 0)
        return first;
    for (;;) {
        int size =
            (int)recv(mnl_socket_get_fd(netlink->socket), answer, sizeof(answer), MSG_DONTWAIT);
        if (size < 0 && errno != ENOBUFS)
            return first != 0 || errno == EAGAIN ? first : errno;
        first = first == 0 && size < 0 ? ENOBUFS : first;
        for (const struct nlmsghdr *m = (void *)answer; mnl_nlmsg_ok(m, size);
             m = mnl_nlmsg_next(m, &size)) {
            const struct nlmsgerr *result = mnl_nlmsg_get_payload(m);
            if (m->nlmsg_type == NLMSG_ERROR && first == 0)
                first = -result->error;
        }
    }
}

int netlink_list(struct netlink *netlink, mnl_cb_t on_entry, void *data)
{
    _Alignas(struct nlmsghdr) char answer[RECEIVE_SIZE];
    int error = send_requests(netlink), flaw = 0;
    while (error == 0) {
        int size = (int)mnl_socket_recvfrom(netlink->socket, answer, sizeof(answer));
        error = size < 0 ? errno : 0;
        for (const struct nlmsghdr *m = (void *)answer; mnl_nlmsg_ok(m, size);
             m = mnl_nlmsg_next(m, &size)) {
            const int *result = mnl_nlmsg_get_payload(m);
            flaw = (m->nlmsg_flags & NLM_F_DUMP_INTR) != 0 ? EINTR : flaw;
            if (m->nlmsg_type == NLMSG_DONE || m->nlmsg_type == NLMSG_ERROR)
                return *result < 0 ? -*result : flaw;
            if (on_entry(m, data) != MNL_CB_OK)
                return ECANCELED;
        }
    }
    return error;
}

int netlink_get(struct netlink *netlink, mnl_cb_t on_answer, void *data)
{
    _Alignas(struct nlmsghdr) char answer[RECEIVE_SIZE];
    const struct nlmsghdr *message = (void *)answer;
    int error = send_requests(netlink);
    if (error != 0)
        return error;
    ssize_t size = recv(mnl_socket_get_fd(netlink->socket), answer, sizeof(answer), MSG_DONTWAIT);
    if (!mnl_nlmsg_ok(message, (int)size))
        return EBADMSG;
    if (message->nlmsg_type == NLMSG_ERROR)
        return -*(const int *)mnl_nlmsg_get_payload(message);
    return on_answer(message, data) == MNL_CB_OK ? 0 : ECANCELED;
}

static void sort_attributes(const char *bytes, size_t size, const struct nlattr **table,
                            uint16_t max)
{
    const struct nlattr *attribute = (const void *)bytes;
    memset((void *)table, 0, (max + 1U) * sizeof(table[0]));
    for (; mnl_attr_ok(attribute, (int)(bytes + size - (const char *)attribute));
         attribute = mnl_attr_next(attribute))
        if (mnl_attr_get_type(attribute) <= max)
            table[mnl_attr_get_type(attribute)] = attribute;
}

void netlink_attributes(const struct nlmsghdr *message, size_t offset, const struct nlattr **table,
                        uint16_t max)
{
    const char *bytes = mnl_nlmsg_get_payload_offset(message, offset);
    sort_attributes(bytes, (size_t)((const char *)mnl_nlmsg_get_payload_tail(message) - bytes),
                    table, max);
}

void netlink_nested(const struct nlattr *nest, const struct nlattr **table, uint16_t max)
{
    sort_attributes(mnl_attr_get_payload(nest), mnl_attr_get_payload_len(nest), table, max);
}

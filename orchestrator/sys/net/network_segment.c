#include "orchestrator/sys/net/network_segment.h"

#include "orchestrator/base/err.h"
#include "orchestrator/base/text.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ANSWER_SIZE = 4096 };

struct route_question {
    struct nlmsghdr head;
    struct rtmsg route;
    struct rtattr link_attribute;
    int link; /* 0: any */
    struct rtattr attribute;
    uint8_t address[16];
};

/* The route itself (RTM_F_FIB_MATCH): of an own address it names the interface that has it. */
static ssize_t ask_kernel(int fd, const struct ip_address *address, int link, void *answer,
                          size_t size)
{
    size_t length = address->is_v6 ? 16 : 4;
    struct route_question q = {
        .head = {.nlmsg_type = RTM_GETROUTE, .nlmsg_flags = NLM_F_REQUEST},
        .route = {.rtm_family = address->is_v6 ? AF_INET6 : AF_INET,
                  .rtm_dst_len = (unsigned char)(8 * length),
                  .rtm_flags = RTM_F_FIB_MATCH},
        .link_attribute = {.rta_type = RTA_OIF, .rta_len = RTA_LENGTH(sizeof(link))},
        .link = link,
        .attribute = {.rta_type = RTA_DST, .rta_len = (unsigned short)RTA_LENGTH(length)}};
    memcpy(q.address, address->bytes, length);
    q.head.nlmsg_len = (uint32_t)(offsetof(struct route_question, address) + length);
    if (send(fd, &q, q.head.nlmsg_len, 0) < 0)
        return -1;
    return recv(fd, answer, size, MSG_DONTWAIT); /* it is there when send returns */
}

static bool names_router(const struct rtattr *a, const struct ip_address *router)
{
    return router != NULL && RTA_PAYLOAD(a) == (router->is_v6 ? 16U : 4U) &&
           memcmp(RTA_DATA(a), router->bytes, RTA_PAYLOAD(a)) == 0;
}

/* Returns the interface of a route through this router, or of one without any if that is NULL. It
 * returns 0 for another route. */
static int read_route(const struct nlmsghdr *head, size_t size, const struct ip_address *router,
                      bool *is_own)
{
    bool has_router = false;
    const struct rtmsg *route = NLMSG_DATA(head);
    int index = 0;
    if (!NLMSG_OK(head, size) || head->nlmsg_type != RTM_NEWROUTE ||
        head->nlmsg_len < NLMSG_LENGTH(sizeof(*route)) ||
        (route->rtm_type != RTN_UNICAST && route->rtm_type != RTN_LOCAL))
        return 0;
    *is_own = route->rtm_type == RTN_LOCAL;
    size_t left = RTM_PAYLOAD(head);
    for (const struct rtattr *a = RTM_RTA(route); RTA_OK(a, left); a = RTA_NEXT(a, left)) {
        if (a->rta_type == RTA_OIF && RTA_PAYLOAD(a) == sizeof(index))
            memcpy(&index, RTA_DATA(a), sizeof(index));
        if (a->rta_type == RTA_GATEWAY && names_router(a, router))
            has_router = true;
        else if (a->rta_type == RTA_GATEWAY || a->rta_type == RTA_VIA ||
                 a->rta_type == RTA_MULTIPATH)
            return 0;
    }
    return has_router == (router != NULL) ? index : 0;
}

/* What else there is to know of the interface. */
static int look_at(int fd, struct segment *segment)
{
    struct ifreq r = {.ifr_ifindex = segment->index};
    if (ioctl(fd, SIOCGIFNAME, &r) != 0)
        return ERR_NOT_FOUND;
    text_copy(segment->interface, sizeof(segment->interface), r.ifr_name);
    if (ioctl(fd, SIOCGIFFLAGS, &r) != 0 || (r.ifr_flags & IFF_NOARP) != 0)
        return ERR_NOT_FOUND;
    bool is_up = (r.ifr_flags & IFF_RUNNING) != 0;
    if (ioctl(fd, SIOCGIFHWADDR, &r) != 0 || r.ifr_hwaddr.sa_family != ARPHRD_ETHER)
        return ERR_NOT_FOUND;
    memcpy(segment->mac, r.ifr_hwaddr.sa_data, MAC_SIZE);
    r.ifr_addr.sa_family = AF_INET;
    if (ioctl(fd, SIOCGIFADDR, &r) == 0)
        memcpy(segment->own, r.ifr_addr.sa_data + 2, sizeof(segment->own)); /* behind the port */
    return is_up ? ERR_OK : ERR_CLOSED;
}

static int find_route(const struct ip_address *address, const struct ip_address *router, int link,
                      struct segment *segment)
{
    _Alignas(struct nlmsghdr) char answer[ANSWER_SIZE];
    int netlink = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    int inet = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ssize_t size = netlink < 0 ? -1 : ask_kernel(netlink, address, link, answer, sizeof(answer));
    int err = size < 0 || inet < 0 ? ERR_IO : ERR_NOT_FOUND;
    if (err != ERR_IO)
        segment->index = read_route((const struct nlmsghdr *)(void *)answer, (size_t)size, router,
                                    &segment->has_address);
    if (segment->index > 0)
        err = look_at(inet, segment);
    if (netlink >= 0)
        close(netlink);
    if (inet >= 0)
        close(inet);
    return err;
}

static bool is_link_local(const struct ip_address *address)
{
    return address->is_v6 && address->bytes[0] == 0xfe && (address->bytes[1] & 0xc0) == 0x80;
}

/* fe80::/10 is on every link, and which one is meant is not known here. */
int segment_find(const struct ip_address *address, struct segment *segment)
{
    *segment = (struct segment){.index = 0};
    return is_link_local(address) ? ERR_NOT_FOUND : find_route(address, NULL, 0, segment);
}

/* The route to an onlink gateway leads through itself. That to an address for documentation
 * (RFC 3849) is the default one; nothing is sent to it. */
int segment_find_gateway(const struct ip_address *gateway, const struct ip_address *partner,
                         struct segment *segment)
{
    static const struct ip_address anywhere = {.is_v6 = true, .bytes = {0x20, 0x01, 0x0d, 0xb8}};
    int known = segment->index, err = segment_find(gateway, segment);
    struct segment shared;
    if (is_link_local(gateway) && partner != NULL && segment_find(partner, &shared) == ERR_OK)
        err = find_route(&anywhere, gateway, shared.index, segment);
    if (err == ERR_NOT_FOUND)
        err = find_route(is_link_local(gateway) ? &anywhere : gateway, gateway, 0, segment);
    if (err != ERR_NOT_FOUND || known == 0 || !is_link_local(gateway))
        return err;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return ERR_IO;
    segment->index = known;
    err = look_at(fd, segment);
    close(fd);
    return err;
}

/* ARP (RFC 826, RFC 5227) and neighbour discovery (RFC 4861): announcing addresses, and asking
 * whether another machine answers for one. */
#include "actions/node/system.h"

#include "actions/node/holder_leases.h"
#include "orchestrator/base/text.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/ioctl.h>

#include <linux/rtnetlink.h>

enum {
    FACTS_MS = 1000,   /* for which the facts of a link are reused */
    ROUTES_MAX = 2000, /* that are read; a router may have a million */
    RECEIVE_MAX = 4096,
    DEFENCES_MAX = 200, /* on a link within FACTS_MS */
    HOPS = 255,
};

struct discovery { /* a solicitation or an advertisement, with the option for a MAC */
    uint8_t type, code, checksum[2], flags, reserved[3];
    uint8_t target[16];
    uint8_t option, option_size, mac[MAC_SIZE];
};

enum { FLAG_ROUTER = 0x80, FLAG_SOLICITED = 0x40, FLAG_OVERRIDE = 0x20 };

void neighbours_open(struct system *system)
{
    const int flags = SOCK_CLOEXEC | SOCK_NONBLOCK, hops = HOPS, off = 0, on = 1;
    struct icmp6_filter filter;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    filter.icmp6_filt[ND_NEIGHBOR_ADVERT / 32] &= ~(1U << ND_NEIGHBOR_ADVERT % 32);
    filter.icmp6_filt[ND_NEIGHBOR_SOLICIT / 32] &= ~(1U << ND_NEIGHBOR_SOLICIT % 32);
    system->arp_fd = socket(AF_PACKET, SOCK_DGRAM | flags, htons(ETH_P_ARP));
    system->icmp6_fd = socket(AF_INET6, SOCK_RAW | flags, IPPROTO_ICMPV6);
    setsockopt(system->icmp6_fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof(filter));
    setsockopt(system->icmp6_fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof(hops));
    setsockopt(system->icmp6_fd, IPPROTO_IPV6, IPV6_UNICAST_HOPS, &hops, sizeof(hops));
    setsockopt(system->icmp6_fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &off, sizeof(off));
    setsockopt(system->icmp6_fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on));
}

/* ---------------------------------------------------------------- links */

struct route_search {
    struct link_facts *link;
    int count;
};

static int on_route(const struct nlmsghdr *message, void *data)
{
    struct route_search *search = data;
    struct link_facts *link = search->link;
    const struct rtmsg *route = mnl_nlmsg_get_payload(message);
    const struct nlattr *attributes[RTA_GATEWAY + 1];
    uint8_t router[16] = {0};
    size_t i = 0;
    netlink_attributes(message, sizeof(*route), attributes, RTA_GATEWAY);
    if (attributes[RTA_GATEWAY] == NULL || attributes[RTA_OIF] == NULL ||
        mnl_attr_get_u32(attributes[RTA_OIF]) != (uint32_t)link->index)
        return ++search->count < ROUTES_MAX ? MNL_CB_OK : MNL_CB_STOP;
    memcpy(router, mnl_attr_get_payload(attributes[RTA_GATEWAY]), link->is_v6 ? 16 : 4);
    while (i < link->router_count && memcmp(link->routers[i], router, sizeof(router)) != 0)
        i++;
    if (i == link->router_count && i < ROUTERS_MAX)
        memcpy(link->routers[link->router_count++], router, sizeof(router));
    if (route->rtm_dst_len == 0 && !link->has_default) {
        memcpy(link->default_router, router, sizeof(router));
        link->has_default = true;
    }
    return ++search->count < ROUTES_MAX ? MNL_CB_OK : MNL_CB_STOP;
}

struct network_search {
    uint32_t address, index;
    int count;
    bool is_found;
};

static int on_network(const struct nlmsghdr *message, void *data)
{
    struct network_search *search = data;
    const struct rtmsg *route = mnl_nlmsg_get_payload(message);
    const struct nlattr *has[RTA_PREFSRC + 1];
    netlink_attributes(message, sizeof(*route), has, RTA_PREFSRC);
    search->is_found |=
        ++search->count == ROUTES_MAX ||
        (has[RTA_DST] != NULL && has[RTA_OIF] != NULL && has[RTA_GATEWAY] == NULL &&
         mnl_attr_get_u32(has[RTA_OIF]) == search->index &&
         (has[RTA_PREFSRC] == NULL || mnl_attr_get_u32(has[RTA_PREFSRC]) != search->address) &&
         ntohl(mnl_attr_get_u32(has[RTA_DST]) ^ search->address) >> (32 - route->rtm_dst_len) == 0);
    return search->is_found ? MNL_CB_STOP : MNL_CB_OK;
}

bool neighbours_have_route(struct system *system, const struct node_address *address)
{
    struct network_search search = {.index = addresses_device_index(system, address->device)};
    memcpy(&search.address, address->bytes, sizeof(search.address));
    routes_list(false, 0, on_network, &search);
    return search.is_found;
}

static void read_link(struct system *system, struct link_facts *link)
{
    struct ifreq request = {.ifr_name = ""};
    char path[TEXT_SIZE], forwarding[8];
    text_copy(request.ifr_name, sizeof(request.ifr_name), link->device);
    link->read_ms = system->holder.now_ms;
    link->index = link->defences = 0;
    link->router_count = 0;
    link->has_default = false;
    if (ioctl(system->arp_fd, SIOCGIFHWADDR, &request) != 0 ||
        request.ifr_hwaddr.sa_family != ARPHRD_ETHER)
        return;
    link->index = (int)addresses_device_index(system, link->device);
    memcpy(link->mac, request.ifr_hwaddr.sa_data, MAC_SIZE);
    text_format(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/forwarding", link->device);
    memory_read_line(AT_FDCWD, path, forwarding, sizeof(forwarding));
    link->forwards = forwarding[0] == '1';
    routes_list(link->is_v6, 0, on_route, &(struct route_search){.link = link});
}

/* The oldest entry makes room for a new one. */
static struct link_facts *link_of(struct system *system, const struct node_address *address)
{
    struct link_facts *link = system->links, *oldest = link;
    for (; link < system->links + LINKS_MAX; link++) {
        if (link->is_v6 == address->is_v6 && strcmp(link->device, address->device) == 0)
            break;
        oldest = link->read_ms < oldest->read_ms ? link : oldest;
    }
    if (link == system->links + LINKS_MAX) {
        link = oldest;
        *link = (struct link_facts){.is_v6 = address->is_v6};
        text_copy(link->device, sizeof(link->device), address->device);
    }
    if (link->read_ms == 0 || system->holder.now_ms - link->read_ms >= FACTS_MS)
        read_link(system, link);
    return link;
}

/* ---------------------------------------------------------------- sending */

static void send_arp(const struct system *system, const struct link_facts *link, uint16_t operation,
                     const uint8_t *sender, const uint8_t *target)
{
    struct sockaddr_ll all = {.sll_family = AF_PACKET,
                              .sll_protocol = htons(ETH_P_ARP),
                              .sll_ifindex = link->index,
                              .sll_halen = MAC_SIZE};
    struct ether_arp arp = {.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
                                       .ar_pro = htons(ETH_P_IP),
                                       .ar_hln = MAC_SIZE,
                                       .ar_pln = 4,
                                       .ar_op = htons(operation)}};
    memset(all.sll_addr, 0xff, MAC_SIZE);
    memcpy(arp.arp_sha, link->mac, MAC_SIZE);
    memcpy(arp.arp_tpa, target, 4);
    if (sender != NULL)
        memcpy(arp.arp_spa, sender, 4);
    if (sender == target)
        memcpy(arp.arp_tha, link->mac, MAC_SIZE);
    sendto(system->arp_fd, &arp, sizeof(arp), 0, (const struct sockaddr *)&all, sizeof(all));
}

/* An advertisement goes to the asker or to all nodes, from the address itself. It says whether this
 * node routes, or its clients would stop using it as a router. A solicitation goes to the group of
 * its target. */
static void send_discovery(const struct system *system, const struct link_facts *link,
                           const uint8_t *target, bool advertises, const struct in6_addr *asker)
{
    struct discovery packet = {
        .type = ND_NEIGHBOR_SOLICIT, .option = ND_OPT_SOURCE_LINKADDR, .option_size = 1};
    struct sockaddr_in6 group = {.sin6_family = AF_INET6, .sin6_scope_id = (uint32_t)link->index};
    struct in6_pktinfo from = {.ipi6_ifindex = (unsigned)link->index};
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(from))] = {0};
    struct iovec piece = {&packet, sizeof(packet)};
    struct msghdr message = {.msg_name = &group,
                             .msg_namelen = sizeof(group),
                             .msg_iov = &piece,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};
    struct cmsghdr *header = (struct cmsghdr *)(void *)control;
    memcpy(packet.target, target, sizeof(packet.target));
    memcpy(packet.mac, link->mac, MAC_SIZE);
    inet_pton(AF_INET6, advertises ? "ff02::1" : "ff02::1:ff00:0", &group.sin6_addr);
    if (advertises) {
        packet.type = ND_NEIGHBOR_ADVERT;
        packet.flags = FLAG_OVERRIDE | (link->forwards ? FLAG_ROUTER : 0);
        packet.option = ND_OPT_TARGET_LINKADDR;
        memcpy(&from.ipi6_addr, target, sizeof(from.ipi6_addr));
    } else {
        memcpy(group.sin6_addr.s6_addr + 13, target + 13, 3);
    }
    if (asker != NULL) {
        packet.flags |= FLAG_SOLICITED;
        group.sin6_addr = *asker;
    }
    *header = (struct cmsghdr){
        .cmsg_len = CMSG_LEN(sizeof(from)), .cmsg_level = IPPROTO_IPV6, .cmsg_type = IPV6_PKTINFO};
    memcpy(CMSG_DATA(header), &from, sizeof(from));
    sendmsg(system->icmp6_fd, &message, 0);
}

static void ask(const struct system *system, const struct link_facts *link, const uint8_t *target)
{
    if (link->is_v6)
        send_discovery(system, link, target, false, NULL);
    else
        send_arp(system, link, ARPOP_REQUEST, NULL, target);
}

/* Some devices learn only from replies, and some routers only from a request that is for them. */
static void announce(const struct system *system, const struct link_facts *link,
                     const uint8_t *address, bool is_first)
{
    if (link->is_v6) {
        send_discovery(system, link, address, true, NULL);
        return;
    }
    send_arp(system, link, ARPOP_REQUEST, address, address);
    if (is_first)
        return;
    send_arp(system, link, ARPOP_REPLY, address, address);
    for (size_t i = 0; i < link->router_count; i++)
        send_arp(system, link, ARPOP_REQUEST, address, link->routers[i]);
}

void neighbours_send(struct system *system)
{
    const struct holder *holder = &system->holder;
    for (const struct lease *lease = holder->leases; lease < holder->leases + holder->count;
         lease++) {
        struct link_facts *link =
            lease->packet == PACKET_NONE ? NULL : link_of(system, &lease->address);
        if (link == NULL || link->index == 0)
            continue;
        if (lease->packet != PACKET_PROBE) {
            announce(system, link, lease->address.bytes,
                     lease->packet == PACKET_FIRST_ANNOUNCEMENT);
            continue;
        }
        if (link->has_default && link->asked_ms != holder->now_ms)
            ask(system, link, link->default_router);
        link->asked_ms = holder->now_ms;
        ask(system, link, lease->address.bytes);
    }
}

/* ---------------------------------------------------------------- pinned addresses */

/* The kernel answers no solicitation for an address on lo, and with arp_ignore no ARP request. The
 * announcements of a blocked Keepalived bypass the guard, so they are contradicted at once. */

void neighbours_listen_for(struct system *system, const struct node_address *address)
{
    struct ipv6_mreq group = {.ipv6mr_interface = addresses_device_index(system, address->device)};
    inet_pton(AF_INET6, "ff02::1:ff00:0", &group.ipv6mr_multiaddr);
    memcpy(group.ipv6mr_multiaddr.s6_addr + 13, address->bytes + 13, 3);
    setsockopt(system->icmp6_fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &group, sizeof(group));
}

/* Returns the link if the address is pinned for that device, or NULL. */
static struct link_facts *find_pin(struct system *system, unsigned index, const uint8_t *bytes,
                                   bool is_v6)
{
    struct node_address address = {.is_v6 = is_v6};
    memcpy(address.bytes, bytes, is_v6 ? 16 : 4);
    if (!system->holder.is_leader || !addresses_device_name(system, index, address.device))
        return NULL;
    const struct lease *lease = holder_find(&system->holder, &address);
    return lease != NULL && lease->cutover.is_pinned ? link_of(system, &address) : NULL;
}

/* The limit ends a contest with another program that defends the address too. */
static void defend(struct system *system, struct link_facts *link, const uint8_t *address,
                   const uint8_t *mac)
{
    if (link != NULL && memcmp(link->mac, mac, MAC_SIZE) != 0 && link->defences++ < DEFENCES_MAX)
        announce(system, link, address, true);
}

static void serve_arp(struct system *system, const struct ether_arp *arp, struct sockaddr_ll *from)
{
    struct link_facts *link = find_pin(system, (unsigned)from->sll_ifindex, arp->arp_spa, false);
    defend(system, link, arp->arp_spa, arp->arp_sha);
    if (link != NULL || arp->arp_op != htons(ARPOP_REQUEST))
        return;
    link = find_pin(system, (unsigned)from->sll_ifindex, arp->arp_tpa, false);
    if (link == NULL)
        return;
    struct ether_arp reply = *arp;
    reply.arp_op = htons(ARPOP_REPLY);
    memcpy(reply.arp_sha, link->mac, MAC_SIZE);
    memcpy(reply.arp_spa, arp->arp_tpa, 4);
    memcpy(reply.arp_tha, arp->arp_sha, MAC_SIZE);
    memcpy(reply.arp_tpa, arp->arp_spa, 4);
    sendto(system->arp_fd, &reply, sizeof(reply), 0, (struct sockaddr *)from, sizeof(*from));
}

/* An answer to duplicate address detection would keep the other program from adding it. */
static void serve_discovery(struct system *system, const struct discovery *packet, unsigned index,
                            const struct in6_addr *from)
{
    struct link_facts *link = find_pin(system, index, packet->target, true);
    if (packet->type == ND_NEIGHBOR_ADVERT && packet->option == ND_OPT_TARGET_LINKADDR)
        defend(system, link, packet->target, packet->mac);
    else if (packet->type == ND_NEIGHBOR_SOLICIT && link != NULL && !IN6_IS_ADDR_UNSPECIFIED(from))
        send_discovery(system, link, packet->target, true, from);
}

/* ---------------------------------------------------------------- answers */

/* A router that answers for all addresses (proxy ARP, clouds) has none of them. */
static void note_answer(struct system *system, unsigned index, struct node_address *address,
                        const uint8_t *mac)
{
    char text[HOLDER_MAC_SIZE];
    if (!addresses_device_name(system, index, address->device))
        return;
    struct link_facts *link = link_of(system, address);
    bool is_router = link->has_default &&
                     memcmp(link->default_router, address->bytes, sizeof(address->bytes)) == 0;
    if (is_router)
        memcpy(link->default_mac, mac, MAC_SIZE);
    else if (link->has_default && memcmp(link->default_mac, mac, MAC_SIZE) == 0)
        return;
    text_format(text, sizeof(text), "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3],
                mac[4], mac[5]);
    if (memcmp(link->mac, mac, MAC_SIZE) != 0)
        holder_note_neighbour(&system->holder, address, text);
}

static bool receive_arp(struct system *system)
{
    struct ether_arp arp;
    struct sockaddr_ll from = {.sll_ifindex = 0};
    socklen_t from_size = sizeof(from);
    struct node_address address = {.is_v6 = false};
    ssize_t size =
        recvfrom(system->arp_fd, &arp, sizeof(arp), 0, (struct sockaddr *)&from, &from_size);
    if (size == sizeof(arp) && from.sll_pkttype != PACKET_OTHERHOST)
        serve_arp(system, &arp, &from);
    if (size == sizeof(arp) && arp.arp_op == htons(ARPOP_REPLY) &&
        from.sll_pkttype == PACKET_HOST) {
        memcpy(address.bytes, arp.arp_spa, sizeof(arp.arp_spa));
        note_answer(system, (unsigned)from.sll_ifindex, &address, arp.arp_sha);
    }
    return size >= 0;
}

static bool receive_discovery(struct system *system)
{
    struct discovery packet = {.option = 0};
    struct sockaddr_in6 from = {.sin6_port = 0};
    struct in6_pktinfo to = {.ipi6_ifindex = 0};
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(to))];
    struct iovec piece = {&packet, sizeof(packet)};
    struct msghdr message = {.msg_name = &from,
                             .msg_namelen = sizeof(from),
                             .msg_iov = &piece,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};
    struct node_address address = {.is_v6 = true};
    ssize_t size = recvmsg(system->icmp6_fd, &message, 0);
    const struct cmsghdr *header = size < 0 ? NULL : CMSG_FIRSTHDR(&message);
    if (header == NULL || (size_t)size < offsetof(struct discovery, option))
        return size >= 0;
    memcpy(&to, CMSG_DATA(header), sizeof(to));
    serve_discovery(system, &packet, to.ipi6_ifindex, &from.sin6_addr);
    if (size == sizeof(packet) && packet.type == ND_NEIGHBOR_ADVERT &&
        packet.option == ND_OPT_TARGET_LINKADDR && (packet.flags & FLAG_SOLICITED) != 0) {
        memcpy(address.bytes, packet.target, sizeof(address.bytes));
        note_answer(system, to.ipi6_ifindex, &address, packet.mac);
    }
    return true;
}

void neighbours_receive(struct system *system)
{
    system->device.name[0] = '\0';
    for (int i = 0; i < RECEIVE_MAX && receive_arp(system); i++)
        continue;
    for (int i = 0; i < RECEIVE_MAX && receive_discovery(system); i++)
        continue;
}

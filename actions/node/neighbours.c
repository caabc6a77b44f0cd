/* ARP (RFC 826, RFC 5227) and neighbour discovery (RFC 4861): announcing addresses, and asking
 * whether another machine answers for one. */
#include "actions/node/system.h"

#include "actions/node/holder_leases.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/rtnetlink.h>

enum {
    FACTS_MS = 1000,   /* for which the facts of a link are reused */
    ROUTES_MAX = 2000, /* that are read; a router may have a million */
    RECEIVE_MAX = 4096,
    DEFENCES_MAX = 200, /* on a link within FACTS_MS */
    HOPS = 255,
    ROUTER_MAC_MS = 5000, /* for which the MAC of the default router is trusted */
};

struct discovery { /* a solicitation or an advertisement, with the option for a MAC */
    uint8_t type, code, checksum[2], flags, reserved[3];
    uint8_t target[16];
    uint8_t option, option_size, mac[MAC_SIZE];
};

enum { FLAG_ROUTER = 0x80, FLAG_SOLICITED = 0x40, FLAG_OVERRIDE = 0x20 };

/* These are places in an Ethernet frame. */
enum {
    AT_TYPE = offsetof(struct ethhdr, h_proto),
    AT_ARP_TARGET = ETH_HLEN + offsetof(struct ether_arp, arp_tpa),
    AT_NEXT_HEADER = ETH_HLEN + offsetof(struct ip6_hdr, ip6_nxt),
    AT_DISCOVERY = ETH_HLEN + sizeof(struct ip6_hdr),
    AT_DISCOVERY_TARGET = AT_DISCOVERY + offsetof(struct discovery, target),
    QUESTION_SIZE = AT_DISCOVERY_TARGET + 16,
};

/* Its filter passes the ARP packets and solicitations that this machine sends to a group. */
static int open_sent(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, (unsigned)(SKF_AD_OFF + SKF_AD_PKTTYPE)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PACKET_OUTGOING, 0, 10),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 0),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 1, 0, 8),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, AT_TYPE),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_ARP, 5, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_IPV6, 0, 5),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, AT_NEXT_HEADER),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_ICMPV6, 0, 3),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, AT_DISCOVERY),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ND_NEIGHBOR_SOLICIT, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, QUESTION_SIZE),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    const struct sock_fprog filter = {sizeof(rules) / sizeof(rules[0]), rules};
    int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0)
        return fd;
    close(fd);
    return -1;
}

/* Only a socket for all protocols sees outgoing packets. That costs time for each packet of the
 * machine, so it lasts only from a unicast until the probes have ended. */
static void watch_sent(struct system *system, bool watches)
{
    const struct sockaddr_ll all = {.sll_family = AF_PACKET,
                                    .sll_protocol = htons(watches ? ETH_P_ALL : ETH_P_LOOP)};
    if (system->watches_sent != watches && system->sent_fd >= 0 &&
        bind(system->sent_fd, (const struct sockaddr *)&all, sizeof(all)) == 0)
        system->watches_sent = watches;
}

void neighbours_open(struct system *system)
{
    const int flags = SOCK_CLOEXEC | SOCK_NONBLOCK, hops = HOPS, off = 0, on = 1;
    struct icmp6_filter filter;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    filter.icmp6_filt[ND_NEIGHBOR_ADVERT / 32] &= ~(1U << ND_NEIGHBOR_ADVERT % 32);
    filter.icmp6_filt[ND_NEIGHBOR_SOLICIT / 32] &= ~(1U << ND_NEIGHBOR_SOLICIT % 32);
    system->arp_fd = socket(AF_PACKET, SOCK_DGRAM | flags, htons(ETH_P_ARP));
    system->sent_fd = open_sent();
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

static const uint8_t broadcast[MAC_SIZE] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

static void send_frame(const struct system *system, const struct link_facts *link,
                       const uint8_t *mac, const void *bytes, size_t size)
{
    struct sockaddr_ll to = {.sll_family = AF_PACKET,
                             .sll_protocol = htons(link->is_v6 ? ETH_P_IPV6 : ETH_P_ARP),
                             .sll_ifindex = link->index,
                             .sll_halen = MAC_SIZE};
    memcpy(to.sll_addr, mac, MAC_SIZE);
    sendto(system->arp_fd, bytes, size, 0, (const struct sockaddr *)&to, sizeof(to));
}

static void send_arp(const struct system *system, const struct link_facts *link, const uint8_t *mac,
                     uint16_t operation, const uint8_t *sender, const uint8_t *target)
{
    struct ether_arp arp = {.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
                                       .ar_pro = htons(ETH_P_IP),
                                       .ar_hln = MAC_SIZE,
                                       .ar_pln = 4,
                                       .ar_op = htons(operation)}};
    memcpy(arp.arp_sha, link->mac, MAC_SIZE);
    memcpy(arp.arp_tpa, target, 4);
    if (sender != NULL)
        memcpy(arp.arp_spa, sender, 4);
    if (sender == target)
        memcpy(arp.arp_tha, link->mac, MAC_SIZE);
    send_frame(system, link, mac, &arp, sizeof(arp));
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

static uint32_t add_words(uint32_t sum, const void *data, size_t size)
{
    const uint8_t *bytes = data;
    for (size_t i = 0; i < size; i += 2)
        sum += (uint32_t)(bytes[i] << 8 | bytes[i + 1]);
    return sum;
}

/* The kernel would choose the MAC by itself, or deliver the packet to this node if that has the
 * address too. So the IPv6 header and the checksum (RFC 4443, 2.3) are made here. */
static void solicit_by_unicast(const struct system *system, const struct link_facts *link,
                               const uint8_t *mac, const uint8_t *target)
{
    struct {
        struct ip6_hdr ip;
        struct discovery icmp;
    } packet = {
        .icmp = {.type = ND_NEIGHBOR_SOLICIT, .option = ND_OPT_SOURCE_LINKADDR, .option_size = 1}};
    packet.ip.ip6_flow = htonl(6U << 28);
    packet.ip.ip6_plen = htons(sizeof(packet.icmp));
    packet.ip.ip6_nxt = IPPROTO_ICMPV6;
    packet.ip.ip6_hlim = HOPS;
    memcpy(&packet.ip.ip6_src, link->own_v6, sizeof(packet.ip.ip6_src));
    memcpy(&packet.ip.ip6_dst, target, sizeof(packet.ip.ip6_dst));
    memcpy(packet.icmp.target, target, sizeof(packet.icmp.target));
    memcpy(packet.icmp.mac, link->mac, MAC_SIZE);
    uint32_t sum = add_words(sizeof(packet.icmp) + IPPROTO_ICMPV6, link->own_v6, 16);
    sum = add_words(add_words(sum, target, 16), &packet.icmp, sizeof(packet.icmp));
    while (sum > UINT16_MAX)
        sum = (sum & UINT16_MAX) + (sum >> 16);
    packet.icmp.checksum[0] = (uint8_t)(~sum >> 8);
    packet.icmp.checksum[1] = (uint8_t)~sum;
    send_frame(system, link, mac, &packet, sizeof(packet));
}

static void ask_by_unicast(const struct system *system, const struct link_facts *link,
                           const uint8_t *mac, const uint8_t *target)
{
    if (link->is_v6)
        solicit_by_unicast(system, link, mac, target);
    else
        send_arp(system, link, mac, ARPOP_REQUEST, NULL, target);
}

static void ask(const struct system *system, const struct link_facts *link, const uint8_t *target)
{
    if (link->is_v6)
        send_discovery(system, link, target, false, NULL);
    else
        send_arp(system, link, broadcast, ARPOP_REQUEST, NULL, target);
}

static void announce(const struct system *system, const struct link_facts *link,
                     const uint8_t *address, enum packet kinds)
{
    if (link->is_v6) {
        send_discovery(system, link, address, true, NULL);
        return;
    }
    if ((kinds & PACKET_TO_ALL) != 0)
        send_arp(system, link, broadcast, ARPOP_REQUEST, address, address);
    if ((kinds & PACKET_REPLY) != 0)
        send_arp(system, link, broadcast, ARPOP_REPLY, address, address);
    for (size_t i = 0; i < link->router_count && (kinds & PACKET_TO_ROUTERS) != 0; i++)
        send_arp(system, link, broadcast, ARPOP_REQUEST, address, link->routers[i]);
}

static void send_packets(struct system *system, unsigned kinds)
{
    const struct holder *holder = &system->holder;
    for (const struct lease *lease = holder->leases; lease < holder->leases + holder->count;
         lease++) {
        struct link_facts *link =
            (lease->packet & kinds) == 0 ? NULL : link_of(system, &lease->address);
        if (link == NULL || link->index == 0)
            continue;
        if ((lease->packet & PACKET_ANNOUNCEMENT) != 0) {
            announce(system, link, lease->address.bytes, lease->packet & kinds);
        } else if (lease->packet == PACKET_PROBE) {
            ask(system, link, lease->address.bytes);
        } else if (lease->packet == PACKET_UNICAST_PROBE) {
            watch_sent(system, true);
            ask_by_unicast(system, link, lease->probe.asked_mac, lease->address.bytes);
        } else if (link->has_default && link->asked_ms != holder->now_ms) {
            ask(system, link, link->default_router);
            link->asked_ms = holder->now_ms;
        }
    }
}

/* A switch may pass only the first packets of a burst. */
void neighbours_send(struct system *system)
{
    send_packets(system, PACKET_TO_ALL);
    send_packets(system, ~(unsigned)PACKET_TO_ALL);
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
        announce(system, link, address, PACKET_TO_ALL);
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

/* `to` is the IPv6 address to which the answer was sent, or NULL. */
static void note_answer(struct system *system, unsigned index, struct node_address *address,
                        const uint8_t *mac, const struct in6_addr *to)
{
    struct holder *holder = &system->holder;
    if (!addresses_device_name(system, index, address->device))
        return;
    struct link_facts *link = link_of(system, address);
    bool is_router = link->has_default &&
                     memcmp(link->default_router, address->bytes, sizeof(address->bytes)) == 0;
    bool knows_router = link->has_default && holder->now_ms - link->answered_ms < ROUTER_MAC_MS;
    if (to != NULL && holder_find(holder, address) != NULL)
        memcpy(link->own_v6, to, sizeof(link->own_v6));
    if (mac != NULL && is_router) {
        memcpy(link->default_mac, mac, MAC_SIZE);
        link->answered_ms = holder->now_ms;
        holder_note_router(holder, address, mac);
    } else if (mac != NULL && knows_router && memcmp(link->default_mac, mac, MAC_SIZE) == 0) {
        return;
    }
    if (mac == NULL || memcmp(link->mac, mac, MAC_SIZE) != 0)
        holder_note_neighbour(holder, address, mac);
}

/* An ARP packet whose sender is its target is an announcement, which gets no answer. */
static bool receive_sent(struct system *system)
{
    uint8_t frame[QUESTION_SIZE] = {0};
    struct sockaddr_ll from = {.sll_ifindex = 0};
    socklen_t from_size = sizeof(from);
    if (recvfrom(system->sent_fd, frame, sizeof(frame), 0, (struct sockaddr *)&from, &from_size) <
        0)
        return false;
    struct node_address address = {.is_v6 = from.sll_protocol == htons(ETH_P_IPV6)};
    memcpy(address.bytes, frame + (address.is_v6 ? AT_DISCOVERY_TARGET : AT_ARP_TARGET),
           address.is_v6 ? 16 : 4);
    const uint8_t *sender = frame + ETH_HLEN + offsetof(struct ether_arp, arp_spa);
    if ((address.is_v6 || memcmp(sender, address.bytes, 4) != 0) &&
        addresses_device_name(system, (unsigned)from.sll_ifindex, address.device))
        holder_note_broadcast(&system->holder, &address);
    return true;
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
        note_answer(system, (unsigned)from.sll_ifindex, &address, arp.arp_sha, NULL);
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
    if (packet.type == ND_NEIGHBOR_ADVERT && (packet.flags & FLAG_SOLICITED) != 0) {
        bool has_mac = size == sizeof(packet) && packet.option == ND_OPT_TARGET_LINKADDR;
        memcpy(address.bytes, packet.target, sizeof(address.bytes));
        note_answer(system, to.ipi6_ifindex, &address, has_mac ? packet.mac : NULL, &to.ipi6_addr);
    }
    return true;
}

void neighbours_receive(struct system *system)
{
    system->device.name[0] = '\0';
    for (int i = 0; i < RECEIVE_MAX && system->watches_sent && receive_sent(system); i++)
        continue;
    for (int i = 0; i < RECEIVE_MAX && receive_arp(system); i++)
        continue;
    for (int i = 0; i < RECEIVE_MAX && receive_discovery(system); i++)
        continue;
    if (system->watches_sent && !holder_is_probing(&system->holder, now_mono_ms()))
        watch_sent(system, false);
}

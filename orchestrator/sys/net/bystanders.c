#include "orchestrator/sys/net/bystanders.h"

#include "orchestrator/base/err.h"
#include "orchestrator/sys/now.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/rtnetlink.h>
#include <netinet/icmp6.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    ASKED_MAX = 2, /* One of them may be the silent machine, and switches limit the rate of ARP. */
    ASK_AGAIN_MS = 2000,
    HEARD_MS = 6000,
    LISTEN_MS = 15000,
    PACKETS_MAX = 512,
    DUMP_SIZE = 32768,
    DUMP_PARTS_MAX = 64,
    ARP_SENDER_AT = 14,
    IPV6_SOURCE_AT = 8,
    ANSWER_SIZE = 64, /* of an IPv6 neighbour advertisement, up to its target */
};

/* Its socket is not watched, so that the traffic of the link wakes nobody. */
struct listener {
    int fd, segment;
    struct ip_address silent; /* the last such address */
    int64_t asked_ms, heard_ms, dropped_ms;
    struct listener *next;
    struct known {
        struct neighbour neighbour;
        uint32_t age;   /* of its last confirmation, in the kernel's ticks */
    } known[ASKED_MAX]; /* the youngest first */
    size_t count;
};

struct bystanders {
    struct neighbours *neighbours;
    struct timer *end;
    struct listener *listeners;
};

static size_t size_of(const struct ip_address *address)
{
    return address->is_v6 ? 16 : 4;
}

/* ---------------------------------------------------------------- the kernel's neighbours */

static void keep_youngest(struct listener *l, struct known known)
{
    for (size_t i = 0; i < l->count; i++) {
        if (known.age >= l->known[i].age)
            continue;
        struct known older = l->known[i];
        l->known[i] = known;
        known = older;
    }
    if (l->count < ASKED_MAX)
        l->known[l->count++] = known;
}

static void read_entry(struct listener *l, const struct nlmsghdr *head)
{
    const struct ndmsg *entry = NLMSG_DATA(head);
    struct known known = {.neighbour.address.is_v6 = l->silent.is_v6};
    struct nda_cacheinfo times = {.ndm_confirmed = 0};
    bool has_mac = false;
    if (head->nlmsg_len < NLMSG_SPACE(sizeof(*entry)) || entry->ndm_ifindex != l->segment ||
        (entry->ndm_state & NUD_NOARP) != 0)
        return;
    size_t left = NLMSG_PAYLOAD(head, sizeof(*entry));
    for (const struct rtattr *a = (const void *)(entry + 1); RTA_OK(a, left);
         a = RTA_NEXT(a, left)) {
        if (a->rta_type == NDA_DST && RTA_PAYLOAD(a) == size_of(&l->silent))
            memcpy(known.neighbour.address.bytes, RTA_DATA(a), RTA_PAYLOAD(a));
        if (a->rta_type == NDA_CACHEINFO && RTA_PAYLOAD(a) == sizeof(times))
            memcpy(&times, RTA_DATA(a), sizeof(times));
        if (a->rta_type == NDA_LLADDR && RTA_PAYLOAD(a) == MAC_SIZE) {
            memcpy(known.neighbour.mac, RTA_DATA(a), MAC_SIZE);
            has_mac = true;
        }
    }
    known.age = times.ndm_confirmed;
    if (has_mac && memcmp(&known.neighbour.address, &l->silent, sizeof(l->silent)) != 0)
        keep_youngest(l, known);
}

/* The kernel has each part of its answer ready when it is read. */
static void read_neighbours(struct listener *l)
{
    const struct {
        struct nlmsghdr head;
        struct ndmsg entry;
    } request = {{sizeof(request), RTM_GETNEIGH, NLM_F_REQUEST | NLM_F_DUMP, 0, 0},
                 {.ndm_family = l->silent.is_v6 ? AF_INET6 : AF_INET}};
    _Alignas(struct nlmsghdr) char part[DUMP_SIZE];
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd < 0)
        return;
    ssize_t size = send(fd, &request, sizeof(request), 0);
    for (int i = 0; i < DUMP_PARTS_MAX && size > 0; i++) {
        size = recv(fd, part, sizeof(part), MSG_DONTWAIT);
        size_t left = size > 0 ? (size_t)size : 0;
        for (const struct nlmsghdr *head = (const void *)part; NLMSG_OK(head, left);
             head = NLMSG_NEXT(head, left))
            if (head->nlmsg_type == RTM_NEWNEIGH)
                read_entry(l, head);
    }
    close(fd);
}

/* ---------------------------------------------------------------- listening */

static struct listener *find_listener(const struct bystanders *b, int segment, bool is_v6)
{
    struct listener *l = b->listeners;
    while (l != NULL && (l->segment != segment || l->silent.is_v6 != is_v6))
        l = l->next;
    return l;
}

static struct listener *add_listener(struct bystanders *b, int segment, bool is_v6)
{
    const struct sockaddr_ll here = {.sll_family = AF_PACKET,
                                     .sll_protocol = htons(is_v6 ? ETH_P_IPV6 : ETH_P_ARP),
                                     .sll_ifindex = segment};
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return NULL;
    struct listener *l =
        bind(fd, (const struct sockaddr *)&here, sizeof(here)) == 0 ? malloc(sizeof(*l)) : NULL;
    if (l == NULL) {
        close(fd);
        return NULL;
    }
    *l = (struct listener){
        .fd = fd, .segment = segment, .silent.is_v6 = is_v6, .next = b->listeners};
    b->listeners = l;
    return l;
}

/* The packets in the socket of a link that is no longer asked would count as new much later. */
static void close_idle(struct bystanders *b, int64_t idle_ms)
{
    for (struct listener **at = &b->listeners, *l; (l = *at) != NULL;) {
        if (now_mono_ms() - l->asked_ms < idle_ms) {
            at = &l->next;
            continue;
        }
        *at = l->next;
        close(l->fd);
        free(l);
    }
}

/* Another VLAN has machines, too, but with other addresses. */
static bool is_bystander(const struct listener *l, const uint8_t *mac, const uint8_t *sender)
{
    struct ip_address address = {.is_v6 = l->silent.is_v6};
    struct segment segment;
    for (size_t i = 0; i < l->count; i++)
        if (memcmp(l->known[i].neighbour.mac, mac, MAC_SIZE) == 0)
            return true;
    memcpy(address.bytes, sender, size_of(&address));
    return segment_find(&address, &segment) == ERR_OK && segment.index == l->segment &&
           !segment.has_address;
}

static bool is_answer_for(const uint8_t *packet, size_t size, const struct ip_address *address)
{
    enum { NEXT_AT = 6, ICMP_AT = 40, FLAGS_AT = 44, TARGET_AT = 48, SOLICITED = 0x40 };
    return address != NULL && address->is_v6 && size == ANSWER_SIZE &&
           packet[NEXT_AT] == IPPROTO_ICMPV6 && packet[ICMP_AT] == ND_NEIGHBOR_ADVERT &&
           (packet[FLAGS_AT] & SOLICITED) != 0 &&
           memcmp(packet + TARGET_AT, address->bytes, size_of(address)) == 0;
}

/* This socket receives packets before the firewall, unlike the one that asks by NDP. */
static void read_packets(struct listener *l, const struct ip_address *silent)
{
    int64_t now_ms = now_mono_ms();
    uint8_t packet[ANSWER_SIZE];
    for (int i = 0; i < PACKETS_MAX; i++) {
        struct sockaddr_ll from = {.sll_ifindex = 0};
        socklen_t from_size = sizeof(from);
        ssize_t size =
            recvfrom(l->fd, packet, sizeof(packet), 0, (struct sockaddr *)&from, &from_size);
        if (size < 0)
            break;
        if (from.sll_pkttype == PACKET_HOST && is_answer_for(packet, (size_t)size, silent))
            l->dropped_ms = now_ms;
        if (l->heard_ms != now_ms && size >= ARP_SIZE && from.sll_pkttype != PACKET_OTHERHOST &&
            is_bystander(l, from.sll_addr,
                         packet + (l->silent.is_v6 ? IPV6_SOURCE_AT : ARP_SENDER_AT)))
            l->heard_ms = now_ms;
    }
}

void bystanders_ask(struct bystanders *b, const struct segment *segment,
                    const struct ip_address *silent)
{
    close_idle(b, LISTEN_MS);
    struct listener *l = find_listener(b, segment->index, silent->is_v6);
    if (l == NULL)
        l = add_listener(b, segment->index, silent->is_v6);
    if (l != NULL) /* Earlier answers must not pass for ones to the present question. */
        read_packets(l, NULL);
    if (l == NULL || (l->asked_ms != 0 && now_mono_ms() - l->asked_ms < ASK_AGAIN_MS))
        return;
    timer_start(b->end, LISTEN_MS, 0);
    l->asked_ms = now_mono_ms();
    l->silent = *silent;
    l->count = 0;
    read_neighbours(l);
    for (size_t i = 0; i < l->count; i++) {
        struct question question = {.address = l->known[i].neighbour.address, .names_us = true};
        neighbours_ask(b->neighbours, &question, segment);
        neighbours_end(b->neighbours, &question);
    }
}

enum link_hearing bystanders_judge(struct bystanders *b, const struct segment *segment,
                                   const struct ip_address *silent)
{
    struct listener *l = find_listener(b, segment->index, silent->is_v6);
    if (l == NULL)
        return LINK_IS_SILENT;
    read_packets(l, silent);
    if (l->dropped_ms != 0 && now_mono_ms() - l->dropped_ms < HEARD_MS)
        return LINK_IS_FILTERED;
    return l->heard_ms != 0 && now_mono_ms() - l->heard_ms < HEARD_MS ? LINK_IS_HEARD
                                                                      : LINK_IS_SILENT;
}

static void on_end(void *data)
{
    close_idle(data, 0);
}

struct bystanders *bystanders_new(struct loop *loop, struct neighbours *neighbours)
{
    struct bystanders *b = malloc(sizeof(*b));
    if (b == NULL)
        return NULL;
    *b = (struct bystanders){.neighbours = neighbours, .end = timer_new(loop, on_end, b)};
    if (b->end != NULL)
        return b;
    free(b);
    return NULL;
}

void bystanders_free(struct bystanders *b)
{
    if (b == NULL)
        return;
    close_idle(b, 0);
    timer_free(b->end);
    free(b);
}

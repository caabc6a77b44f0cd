/* Which queries leave all neighbour caches alone, as Linux 6.18 behaves:
 *
 * IPv4: an ARP request from 0.0.0.0 is answered and teaches nobody anything, also with arp_filter,
 * rp_filter = 1 and arp_ignore 0 to 2 (8: no answers at all). With a sender address, the holder
 * learns that address. RFC 5227 has a machine that is probing an address take a request from
 * 0.0.0.0 for a conflict, so nodes that may be starting are asked with a sender address.
 *
 * IPv6: a solicitation from :: is answered to all nodes, which then learn the holder's MAC. From a
 * link-local address with its MAC the answer comes to us alone; without that option there is none.
 */
#include "orchestrator/sys/net/neighbours.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PACKET_SIZE = 256, PACKETS_A_TURN = 64 };

struct ear { /* a socket on one link, for one family */
    struct neighbours *neighbours;
    int segment;
    bool is_v6;
    int fd;
    struct watch *watch;
    struct ear *next;
};

struct neighbours {
    struct loop *loop;
    struct ear *ears;
    struct question *questions;
};

/* ---------------------------------------------------------------- hearing */

static void call_back(struct neighbours *neighbours, const struct ear *ear,
                      const struct neighbour *neighbour)
{
    struct question *next;
    for (struct question *q = neighbours->questions; q != NULL; q = next) {
        next = q->next;
        if (q->segment == ear->segment &&
            memcmp(&q->address, &neighbour->address, sizeof(q->address)) == 0)
            q->cb(q->data, neighbour->mac);
    }
}

static void pass_beacon(const struct ear *ear, const uint8_t *beacon)
{
    for (struct question *q = ear->neighbours->questions; q != NULL; q = q->next)
        if (q->segment == ear->segment && q->beacon != NULL)
            q->on_beacon(q->data, beacon);
}

static void ear_close(struct ear *ear)
{
    struct ear **at = &ear->neighbours->ears;
    while (*at != ear)
        at = &(*at)->next;
    *at = ear->next;
    watch_free(ear->watch);
    close(ear->fd);
    free(ear);
}

static void on_readable(void *data, int events)
{
    struct ear *ear = data;
    struct neighbour neighbour;
    uint8_t packet[PACKET_SIZE];
    (void)events;
    for (int i = 0; i < PACKETS_A_TURN; i++) {
        ssize_t size = recv(ear->fd, packet, sizeof(packet), MSG_DONTWAIT);
        if (size < 0 && errno != EAGAIN && errno != EINTR) {
            ear_close(ear); /* its interface is down or gone; the next question opens another */
            return;
        }
        if (size < 0)
            return;
        const uint8_t *beacon = neighbour_find_beacon(packet, (size_t)size, ear->is_v6);
        if (beacon != NULL)
            pass_beacon(ear, beacon);
        else if (ear->is_v6 ? neighbour_read_advert(packet, (size_t)size, &neighbour)
                            : neighbour_read_reply(packet, (size_t)size, &neighbour))
            call_back(ear->neighbours, ear, &neighbour);
    }
}

/* ---------------------------------------------------------------- sockets */

/* Only replies to this machine, and beacons. It receives nothing until it is bound, which is after
 * the filter. */
static int open_v4(int segment)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, (unsigned)(SKF_AD_OFF + SKF_AD_PKTTYPE)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PACKET_HOST, 0, 2),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 6), /* the operation */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 2 /* reply */, 2, 0),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, ARP_SIZE),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, BEACON_MARK, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, PACKET_SIZE),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    const struct sock_fprog filter = {sizeof(rules) / sizeof(rules[0]), rules};
    const struct sockaddr_ll here = {
        .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP), .sll_ifindex = segment};
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0 &&
                   bind(fd, (const struct sockaddr *)&here, sizeof(here)) == 0))
        return fd;
    close(fd);
    return -1;
}

/* Only advertisements. The hop limit proves to others that we are on the link. */
static int open_v6(const struct segment *segment)
{
    const int hops = 255, index = segment->index;
    struct icmp6_filter filter;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
    int fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
    if (fd < 0 || (setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof(filter)) == 0 &&
                   setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, segment->interface,
                              (socklen_t)strlen(segment->interface)) == 0 &&
                   setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &index, sizeof(index)) == 0 &&
                   setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof(hops)) == 0))
        return fd;
    close(fd);
    return -1;
}

static struct ear *find_ear(const struct neighbours *neighbours, int segment, bool is_v6)
{
    struct ear *ear = neighbours->ears;
    while (ear != NULL && (ear->segment != segment || ear->is_v6 != is_v6))
        ear = ear->next;
    return ear;
}

static int open_ear(struct neighbours *neighbours, const struct segment *segment, bool is_v6,
                    struct ear **out)
{
    struct ear *ear = calloc(1, sizeof(*ear));
    if (ear == NULL)
        return ERR_NOMEM;
    *ear = (struct ear){.neighbours = neighbours, .segment = segment->index, .is_v6 = is_v6};
    ear->fd = is_v6 ? open_v6(segment) : open_v4(segment->index);
    if (ear->fd < 0) {
        free(ear);
        return err_from_errno(errno);
    }
    ear->watch = watch_new(neighbours->loop, ear->fd, on_readable, ear);
    ear->next = neighbours->ears;
    neighbours->ears = ear;
    if (ear->watch == NULL) {
        ear_close(ear);
        return ERR_NOMEM;
    }
    watch_set(ear->watch, WATCH_READ);
    *out = ear;
    return ERR_OK;
}

/* ---------------------------------------------------------------- asking */

/* An own address as the target would be an announcement of it. */
static const uint8_t *sender_of(const struct segment *segment, const struct question *question)
{
    static const uint8_t nobody[4] = {0};
    return question->names_us && memcmp(segment->own, question->address.bytes, sizeof(nobody)) != 0
               ? segment->own
               : nobody;
}

static ssize_t send_v4(int fd, const struct segment *segment, const struct question *question)
{
    struct sockaddr_ll all = {.sll_family = AF_PACKET,
                              .sll_protocol = htons(ETH_P_ARP),
                              .sll_ifindex = segment->index,
                              .sll_halen = MAC_SIZE};
    uint8_t packet[QUESTION_SIZE_MAX];
    memset(all.sll_addr, 0xff, MAC_SIZE);
    if (question->to_mac != NULL)
        memcpy(all.sll_addr, question->to_mac, MAC_SIZE);
    neighbour_write_request(packet, segment->mac, sender_of(segment, question),
                            question->address.bytes);
    size_t size =
        question->beacon == NULL ? ARP_SIZE : neighbour_add_beacon(packet, false, question->beacon);
    return sendto(fd, packet, size, 0, (const struct sockaddr *)&all, sizeof(all));
}

static bool receive_solicitations(int fd, const struct sockaddr_in6 *group)
{
    const struct ipv6_mreq join = {group->sin6_addr, group->sin6_scope_id};
    struct icmp6_filter filter;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_SOLICIT, &filter);
    if (setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &join, sizeof(join)) != 0)
        return errno == EADDRINUSE;
    return setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof(filter)) == 0;
}

/* To the group of all whose address ends like this one. */
static ssize_t send_v6(int fd, const struct segment *segment, const struct question *question)
{
    struct sockaddr_in6 group = {.sin6_family = AF_INET6,
                                 .sin6_scope_id = (uint32_t)segment->index};
    uint8_t packet[QUESTION_SIZE_MAX];
    inet_pton(AF_INET6, "ff02::1:ff00:0", &group.sin6_addr);
    memcpy(group.sin6_addr.s6_addr + 13, question->address.bytes + 13, 3);
    neighbour_write_solicit(packet, segment->mac, question->address.bytes);
    if (question->beacon != NULL && !receive_solicitations(fd, &group))
        return -1;
    size_t size = question->beacon == NULL ? SOLICIT_SIZE
                                           : neighbour_add_beacon(packet, true, question->beacon);
    return sendto(fd, packet, size, 0, (const struct sockaddr *)&group, sizeof(group));
}

static void enlist(struct neighbours *neighbours, struct question *question)
{
    question->previous = NULL;
    question->next = neighbours->questions;
    if (question->next != NULL)
        question->next->previous = question;
    neighbours->questions = question;
    question->is_open = true;
}

int neighbours_ask(struct neighbours *neighbours, struct question *question,
                   const struct segment *segment)
{
    bool is_v6 = question->address.is_v6;
    struct ear *ear = find_ear(neighbours, segment->index, is_v6);
    int err = ear == NULL ? open_ear(neighbours, segment, is_v6, &ear) : ERR_OK;
    question->segment = segment->index;
    if (!question->is_open)
        enlist(neighbours, question);
    if (err != ERR_OK)
        return err;
    ssize_t size =
        is_v6 ? send_v6(ear->fd, segment, question) : send_v4(ear->fd, segment, question);
    if (size > 0)
        return ERR_OK;
    err = err_from_errno(errno);
    ear_close(ear);
    return err;
}

void neighbours_end(struct neighbours *neighbours, struct question *question)
{
    if (!question->is_open)
        return;
    if (question->previous != NULL)
        question->previous->next = question->next;
    else
        neighbours->questions = question->next;
    if (question->next != NULL)
        question->next->previous = question->previous;
    question->is_open = false;
}

struct neighbours *neighbours_new(struct loop *loop)
{
    struct neighbours *neighbours = calloc(1, sizeof(*neighbours));
    if (neighbours != NULL)
        neighbours->loop = loop;
    return neighbours;
}

void neighbours_free(struct neighbours *neighbours)
{
    if (neighbours == NULL)
        return;
    while (neighbours->ears != NULL)
        ear_close(neighbours->ears);
    free(neighbours);
}

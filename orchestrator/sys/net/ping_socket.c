#include "orchestrator/sys/net/ping_socket.h"

#include "orchestrator/base/err.h"

#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>
#include <stddef.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include <linux/errqueue.h>
#include <linux/filter.h>

enum { PACKET_SIZE = 128, BATCH = 32, BATCHES_MAX = 16, IPV4_SIZE = 20, IPV6_SIZE = 40 };

struct echo { /* the same eight bytes in both versions */
    uint8_t type, code;
    uint16_t checksum, id, sequence;
};

static uint8_t reply_type(const struct ping_socket *s)
{
    return s->is_v6 ? ICMP6_ECHO_REPLY : ICMP_ECHOREPLY;
}

static uint8_t unreachable_type(const struct ping_socket *s)
{
    return s->is_v6 ? ICMP6_DST_UNREACH : ICMP_DEST_UNREACH;
}

/* An error quotes the IP header of the echo, and then the echo. */
static uint32_t quoted_at(const struct ping_socket *s)
{
    return sizeof(struct echo) + (s->is_v6 ? IPV6_SIZE : IPV4_SIZE);
}

/* A raw socket would receive the ICMP of all programs. Only with IPv4 does it get the IP header. */
static bool filter_by_id(const struct ping_socket *s)
{
    struct sock_filter code[] = {
        BPF_STMT(s->is_v6 ? BPF_LDX | BPF_IMM : BPF_LDX | BPF_B | BPF_MSH, 0),
        BPF_STMT(BPF_LD | BPF_B | BPF_IND, offsetof(struct echo, type)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, reply_type(s), 0, 2),
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, offsetof(struct echo, id)),
        BPF_STMT(BPF_JMP | BPF_JA, 2),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, unreachable_type(s), 0, 3),
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, quoted_at(s) + (uint32_t)offsetof(struct echo, id)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohs(s->id), 0, 1),
        BPF_STMT(BPF_RET | BPF_K, PACKET_SIZE),
        BPF_STMT(BPF_RET | BPF_K, 0)};
    const struct sock_fprog filter = {sizeof(code) / sizeof(code[0]), code};
    return setsockopt(s->fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0;
}

int ping_socket_open(struct ping_socket *s, bool is_v6)
{
    int family = is_v6 ? AF_INET6 : AF_INET, flags = SOCK_NONBLOCK | SOCK_CLOEXEC, on = 1;
    int protocol = is_v6 ? (int)IPPROTO_ICMPV6 : (int)IPPROTO_ICMP;
    *s = (struct ping_socket){.fd = socket(family, SOCK_DGRAM | flags, protocol), .is_v6 = is_v6};
    if (s->fd >= 0) {
        setsockopt(s->fd, is_v6 ? SOL_IPV6 : SOL_IP, is_v6 ? IPV6_RECVERR : IP_RECVERR, &on,
                   sizeof(on));
        return ERR_OK;
    }
    s->is_raw = true;
    s->fd = socket(family, SOCK_RAW | flags, protocol);
    if (s->fd < 0)
        return ERR_DENIED;
    uint32_t bits = (uint32_t)(getpid() + s->fd);
    if (getrandom(&bits, sizeof(bits), GRND_NONBLOCK) < 0)
        bits *= 2654435761U;
    s->id = (uint16_t)bits;
    s->sequence = (uint16_t)(bits >> 16);
    filter_by_id(s); /* Without it, only the work grows. */
    return ERR_OK;
}

static uint16_t checksum_of(const struct echo *echo)
{
    uint16_t words[sizeof(*echo) / 2];
    uint32_t sum = 0;
    memcpy(words, echo, sizeof(words));
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        sum += words[i];
    sum = (sum >> 16) + (sum & 0xffff);
    return (uint16_t)~(sum + (sum >> 16));
}

int ping_socket_send(const struct ping_socket *s, uint16_t sequence,
                     const struct sockaddr_storage *to)
{
    struct echo echo = {.type = s->is_v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO,
                        .id = s->id,
                        .sequence = htons(sequence)};
    socklen_t size = s->is_v6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    echo.checksum = s->is_v6 ? 0 : checksum_of(&echo); /* With IPv6, the kernel computes it. */
    return sendto(s->fd, &echo, sizeof(echo), 0, (const struct sockaddr *)to, size) > 0
               ? ERR_OK
               : err_from_errno(errno);
}

/* ---------------------------------------------------------------- answers */

/* Returns 0 if the echo may still be answered, as after a router's failed ARP. */
static int judge_unreachable(const struct ping_socket *s, uint8_t code)
{
    if (code == (s->is_v6 ? ICMP6_DST_UNREACH_NOPORT : ICMP_PORT_UNREACH))
        return ERR_REFUSED;
    bool is_filtered = s->is_v6 ? code == ICMP6_DST_UNREACH_ADMIN || code > ICMP6_DST_UNREACH_NOPORT
                                : code >= ICMP_NET_UNKNOWN && code != ICMP_NET_UNR_TOS &&
                                      code != ICMP_HOST_UNR_TOS;
    return is_filtered ? ERR_UNREACHABLE : ERR_OK;
}

static bool read_echo(const uint8_t *packet, size_t size, size_t at, struct echo *echo)
{
    if (size < at + sizeof(*echo))
        return false;
    memcpy(echo, packet + at, sizeof(*echo));
    return true;
}

static bool read_packet(const struct ping_socket *s, const uint8_t *packet, size_t size,
                        struct ping_answer *answer)
{
    struct echo echo;
    size_t at = s->is_raw && !s->is_v6 && size > 0 ? (size_t)(packet[0] & 15) * 4 : 0;
    if (!read_echo(packet, size, at, &echo))
        return false;
    answer->err = echo.type == unreachable_type(s) ? judge_unreachable(s, echo.code) : ERR_OK;
    if (answer->err != ERR_OK ? !read_echo(packet, size, at + quoted_at(s), &echo)
                              : echo.type != reply_type(s))
        return false;
    answer->sequence = ntohs(echo.sequence);
    return !s->is_raw || echo.id == s->id;
}

/* Returns false if the queue of errors is empty. */
static bool read_error(const struct ping_socket *s, ping_answer_cb *cb, void *data)
{
    struct echo echo;
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(struct sock_extended_err) + sizeof(struct sockaddr_in6))];
    } control;
    struct sock_extended_err error;
    struct msghdr message = {.msg_iov = &(struct iovec){&echo, sizeof(echo)},
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof(control)};
    ssize_t size = recvmsg(s->fd, &message, MSG_ERRQUEUE);
    if (size < (ssize_t)sizeof(echo) || message.msg_controllen < CMSG_LEN(sizeof(error)))
        return size >= 0;
    memcpy(&error, control.bytes + CMSG_LEN(0), sizeof(error));
    bool is_unreachable = error.ee_origin == (s->is_v6 ? SO_EE_ORIGIN_ICMP6 : SO_EE_ORIGIN_ICMP) &&
                          error.ee_type == unreachable_type(s);
    const struct ping_answer answer = {.sequence = ntohs(echo.sequence),
                                       .err = is_unreachable ? judge_unreachable(s, error.ee_code)
                                                             : ERR_OK};
    if (answer.err != ERR_OK)
        cb(data, &answer);
    return true;
}

/* Returns the number of packets, or -1 with errno. */
static int read_batch(const struct ping_socket *s, ping_answer_cb *cb, void *data)
{
    uint8_t packets[BATCH][PACKET_SIZE] = {};
    struct ping_answer answer = {.err = ERR_OK};
    struct iovec parts[BATCH];
    struct mmsghdr messages[BATCH];
    for (size_t i = 0; i < BATCH; i++) {
        parts[i] = (struct iovec){packets[i], PACKET_SIZE};
        messages[i] = (struct mmsghdr){.msg_hdr = {.msg_iov = &parts[i], .msg_iovlen = 1}};
    }
    int count = recvmmsg(s->fd, messages, BATCH, MSG_DONTWAIT, NULL);
    for (int i = 0; i < count; i++)
        if (read_packet(s, packets[i], messages[i].msg_len, &answer))
            cb(data, &answer);
    return count;
}

/* A pending error makes one read fail, although replies may wait behind it. */
void ping_socket_read(const struct ping_socket *s, ping_answer_cb *cb, void *data)
{
    for (int i = 0; i < BATCH * BATCHES_MAX && !s->is_raw && read_error(s, cb, data);)
        i++;
    for (int i = 0; i < BATCHES_MAX; i++)
        if (read_batch(s, cb, data) < 0 && errno == EAGAIN)
            break;
}

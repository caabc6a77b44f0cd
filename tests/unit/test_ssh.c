/* SSH sessions with a node that does not mean well, and what is asked of a node before its key is
 * there. The node is played here, up to where the connection would be encrypted. */
#include "orchestrator/sys/ssh/ssh.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/hosts_fixture.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <nettle/hmac.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    DEADLINE_MS = 30000,
    PACKET_SIZE = 4 + 32000,
    FLOOD_SIZE = 2000 * PACKET_SIZE,
};

static const char version[] = "SSH-2.0-played\r\n";

struct node {
    struct loop *loop;
    int listener, fd;
    uint16_t port;
    struct watch *arrivals, *talk;
    size_t flood_size; /* how much it says that nobody asked for, before it closes */
    size_t said;
    const char *words; /* all that it says before it closes; NULL: its version */
    size_t words_size;
    const char *first, *second; /* kinds of host keys; it closes when it has heard both */
    bool is_in_order;
    char heard[8192];
    size_t heard_size;
    struct ssh *ssh;
    char reason[256]; /* for which the session ended */
};

static struct node node;

static void on_ready(void *data)
{
    (void)data;
    ck_abort_msg("nobody has let it in");
}

static void on_close(void *data, int err, const char *text)
{
    (void)data;
    ck_assert_int_ne(err, ERR_OK);
    snprintf(node.reason, sizeof(node.reason), "%s", text);
    loop_stop(node.loop);
}

/* Packets of a type that nobody knows. */
static void flood(void)
{
    static const unsigned char packet[PACKET_SIZE] = {0, 0, 32000 >> 8, 32000 & 255, 4, 200};
    ssize_t n = 0;
    while (n >= 0 && node.said < node.flood_size) {
        size_t at = node.said % PACKET_SIZE;
        n = send(node.fd, packet + at, PACKET_SIZE - at, MSG_NOSIGNAL | MSG_DONTWAIT);
        node.said += n > 0 ? (size_t)n : 0;
    }
    if (node.said < node.flood_size && errno == EAGAIN)
        return;
    shutdown(node.fd, SHUT_RDWR);
    watch_set(node.talk, WATCH_NONE);
}

static void hear(void)
{
    ssize_t n =
        recv(node.fd, node.heard + node.heard_size, sizeof(node.heard) - node.heard_size, 0);
    ck_assert_int_gt(n, 0);
    node.heard_size += (size_t)n;
    const char *first = memmem(node.heard, node.heard_size, node.first, strlen(node.first));
    const char *second = memmem(node.heard, node.heard_size, node.second, strlen(node.second));
    if (first == NULL || second == NULL)
        return;
    node.is_in_order = first < second;
    shutdown(node.fd, SHUT_RDWR);
    watch_set(node.talk, WATCH_NONE);
}

static void on_talk(void *data, int events)
{
    (void)data;
    if (events & WATCH_WRITE)
        flood();
    else
        hear();
}

static void on_arrival(void *data, int events)
{
    (void)data, (void)events;
    node.fd = accept4(node.listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    ck_assert_int_ge(node.fd, 0);
    const char *words = node.words == NULL ? version : node.words;
    size_t size = node.words == NULL ? strlen(version) : node.words_size;
    ck_assert_int_eq(send(node.fd, words, size, 0), (ssize_t)size);
    if (node.words != NULL)
        shutdown(node.fd, SHUT_WR);
    node.talk = watch_new(node.loop, node.fd, on_talk, NULL);
    watch_set(node.talk, node.flood_size > 0  ? WATCH_WRITE
                         : node.words != NULL ? WATCH_NONE
                                              : WATCH_READ);
    watch_set(node.arrivals, WATCH_NONE);
}

static void set_up(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    node = (struct node){.loop = loop_new(), .fd = -1};
    node.listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(node.listener, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(listen(node.listener, 1), 0);
    ck_assert_int_eq(getsockname(node.listener, (struct sockaddr *)&address, &size), 0);
    node.port = ntohs(address.sin_port);
    node.arrivals = watch_new(node.loop, node.listener, on_arrival, NULL);
    watch_set(node.arrivals, WATCH_READ);
}

static void tear_down(void)
{
    ssh_free(node.ssh);
    watch_free(node.arrivals);
    watch_free(node.talk);
    close(node.listener);
    close(node.fd);
    loop_free(node.loop);
}

static void dial(const char *host, const char *known_hosts, int64_t redial_ms)
{
    static const struct ssh_ops ops = {on_ready, on_close};
    struct ssh_params params = {.host = host,
                                .port = node.port,
                                .user = "root",
                                .key = "none",
                                .key_size = 4,
                                .known_hosts = known_hosts,
                                .known_hosts_size = strlen(known_hosts),
                                .timeout_ms = DEADLINE_MS,
                                .redial_ms = redial_ms};
    node.ssh = ssh_connect(node.loop, &params, &ops, NULL);
    ck_assert_ptr_nonnull(node.ssh);
}

static void connect_to(const char *host, const char *known_hosts)
{
    dial(host, known_hosts, 0);
    loop_run(node.loop);
}

static void connect_to_node(const char *known_hosts)
{
    connect_to("127.0.0.1", known_hosts);
}

TEST(each_address_of_a_name_is_tried)
{
    if (!hosts_set(TWO_FAMILIES))
        return;
    node.flood_size = PACKET_SIZE;
    connect_to("both.test", "");
    ck_assert_uint_eq(node.said, PACKET_SIZE);
}

/* The listener ignores packets from the ports of this range. */
static void ignore_ports(uint16_t first, uint16_t last)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, first, 0, 1),
        BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, last, 0, 1), BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
        BPF_STMT(BPF_RET | BPF_K, 0)};
    const struct sock_fprog program = {COUNT_OF(code), code};
    ck_assert_int_eq(
        setsockopt(node.listener, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)), 0);
}

/* Returns the port of the first socket that waits for an answer to its SYN, or 0. */
static uint16_t find_dialing_port(void)
{
    for (int fd = 0; fd < 100; fd++) {
        struct tcp_info info;
        struct sockaddr_in own = {.sin_port = 0};
        if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)}) == 0 &&
            info.tcpi_state == TCP_SYN_SENT &&
            getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)}) == 0)
            return ntohs(own.sin_port);
    }
    return 0;
}

TEST(a_silent_node_is_dialed_with_new_sockets)
{
    node.flood_size = PACKET_SIZE;
    ignore_ports(0, UINT16_MAX);
    dial("127.0.0.1", "", 10);
    ASSERT_EVENTUALLY(node.loop, find_dialing_port() != 0);
    ignore_ports(find_dialing_port(), find_dialing_port());
    loop_run(node.loop);
    ck_assert_uint_eq(node.said, PACKET_SIZE);
    ck_assert_uint_eq(find_dialing_port(), 0);
}

TEST(who_floods_a_session_loses_it)
{
    node.flood_size = FLOOD_SIZE;
    connect_to_node("");
    ck_assert_str_eq(node.reason, "it sends more than a session may keep");
    ck_assert_uint_lt(node.said, FLOOD_SIZE);
}

static void assert_fails(const char *words, size_t size, const char *reason)
{
    node.words = words;
    node.words_size = size;
    connect_to_node("");
    ck_assert_msg(strstr(node.reason, reason) != NULL, "'%s', and not '%s'", node.reason, reason);
}

TEST(why_it_was_turned_away_is_told)
{
    static const char words[] = "Not allowed at this time\r\n";
    assert_fails(words, strlen(words), "sshd rejects this address at the moment");
}

/* What people need who allow only the newest algorithms. */
TEST(an_algorithm_that_is_missing_is_named)
{
    static const char *const lists[] = {"ecdh-sha2-nistp256,curve25519-sha256",
                                        "ssh-ed25519,ecdsa-sha2-nistp256",
                                        "aes256-ctr",
                                        "aes256-ctr",
                                        "hmac-new@example.com",
                                        "hmac-new@example.com",
                                        "none",
                                        "none",
                                        "",
                                        ""};
    unsigned char packet[1024] = "SSH-2.0-played\r\n";
    size_t begin = strlen(version), at = begin + 22;
    packet[begin + 5] = 20; /* SSH_MSG_KEXINIT */
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        packet[at + 3] = (unsigned char)strlen(lists[i]);
        memcpy(packet + at + 4, lists[i], strlen(lists[i]));
        at += 4 + strlen(lists[i]);
    }
    at += 5; /* no guess follows; reserved */
    unsigned padding = 4 + 8 - (unsigned)(at + 4 - begin) % 8;
    packet[begin + 4] = (unsigned char)padding;
    at += padding;
    packet[begin + 2] = (unsigned char)((at - begin - 4) >> 8);
    packet[begin + 3] = (unsigned char)((at - begin - 4) & 255);
    assert_fails((const char *)packet, at,
                 "no common MAC: add hmac-sha2-256 to MACs in its sshd_config; it allows "
                 "hmac-new@example.com");
}

#define ECDSA_KEY "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABB"
#define ED25519_KEY "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGbJviF98pu0JckppDXt"

/* A server shows one key, of the first kind that it has. */
static void assert_asks_first(const char *known_hosts, const char *first, const char *second)
{
    node.first = first;
    node.second = second;
    connect_to_node(known_hosts);
    ck_assert_msg(node.is_in_order, "%s before %s", second, first);
}

TEST(asks_for_the_key_that_is_known)
{
    assert_asks_first("127.0.0.11 " ED25519_KEY "\n"
                      "127.0.0.1 " ECDSA_KEY "\n",
                      "ecdsa-sha2-nistp256", "ssh-ed25519");
}

TEST(asks_for_the_key_that_is_known_by_a_hash)
{
    assert_asks_first("|1|iosSpBu59KZ9RTqdOqFjIiTdBPQ=|bAR8ikc80A5j5lm/8CYcVhs9tbg= " ED25519_KEY
                      "\n" /* 127.0.0.2 */
                      "|1|7Fs8isPoYdzs3sqrLM7wfZpr23I=|qufxFL4/L+DxfTOsyyyMBWpFOrU= " ECDSA_KEY,
                      "ecdsa-sha2-nistp256", "ssh-ed25519");
}

TEST(asks_for_the_key_of_its_port)
{
    char known_hosts[512];
    snprintf(known_hosts, sizeof(known_hosts), "127.0.0.1 %s\n[127.0.0.1]:%u %s\n", ED25519_KEY,
             node.port, ECDSA_KEY);
    assert_asks_first(known_hosts, "ecdsa-sha2-nistp256", "ssh-ed25519");
}

TEST(asks_for_an_rsa_key_if_no_other_is_known)
{
    assert_asks_first("127.0.0.1 ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABgQC7", "ssh-rsa",
                      "ssh-ed25519");
}

/* Interposed. */
static size_t hashed;

void hmac_sha1_set_key(struct hmac_sha1_ctx *ctx, size_t key_length, const uint8_t *key)
{
    hashed++;
    ((void (*)(struct hmac_sha1_ctx *, size_t, const uint8_t *))dlsym(RTLD_NEXT, __func__))(
        ctx, key_length, key);
}

/* All nodes of a large site connect at once, and leases have to go on meanwhile. */
TEST(looks_at_each_hashed_line_once)
{
    enum { LINES = 1000 };
    static char known_hosts[LINES * 160];
    char *at = known_hosts;
    for (int i = 0; i < LINES; i++)
        at = stpcpy(at, "|1|iosSpBu59KZ9RTqdOqFjIiTdBPQ=|bAR8ikc80A5j5lm/8CYcVhs9tbg= " ED25519_KEY
                        "\n");
    assert_asks_first(known_hosts, "ssh-ed25519", "ecdsa-sha2-nistp256");
    ck_assert_uint_eq(hashed, 2 * LINES); /* with the port, and without */
}

SUITE(.setup = set_up, .teardown = tear_down);

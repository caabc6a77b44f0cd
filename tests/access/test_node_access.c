/* What ephor-node accepts from other nodes and behind the gate, and which capabilities it keeps. */
#include "actions/node/holder_peers.h"
#include "actions/node/holder_ports.h"
#include "actions/node/system.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"
#include "tests/sim/kernel.h"

#include <linux/capability.h>
#include <nettle/hmac.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { NOW_MS = 100000, CAPACITY = 4, MAC_BYTES = 16 };

static struct system node;
static struct kernel_address addresses[CAPACITY];
static struct kernel kernel = {.addresses = addresses, .count = CAPACITY, .now_ms = NOW_MS};
static size_t sent_size;

static void ignore_answer(void *data, const char *text)
{
    (void)data, (void)text;
}

static void count_bytes(void *data, const struct holder_peer *to, const char *bytes, size_t size)
{
    (void)data, (void)to, (void)bytes;
    sent_size += size;
}

static void finish(enum holder_need need)
{
    for (; need != NEED_NOTHING; need = holder_step(&node.holder, kernel.now_ms)) {
        kernel_perform(&kernel, &node.holder, need, false);
        if (need == NEED_ADDRESSES)
            gate_judge_leases(&node);
    }
}

static void obey(const char *text)
{
    static char line[LINE_SIZE];
    text_copy(line, sizeof(line), text);
    finish(holder_read_line(&node.holder, line, kernel.now_ms));
}

static void start_node(void)
{
    static struct lease leases[CAPACITY];
    static int32_t buckets[CAPACITY];
    static struct holder_peer peers[CAPACITY];
    struct holder *holder = &node.holder;
    holder_init(holder, leases, buckets, CAPACITY);
    text_copy(holder->boot, sizeof(holder->boot), "b");
    text_copy(holder->promises.key, sizeof(holder->promises.key), "k1");
    holder->emit = ignore_answer;
    holder->send = count_bytes;
    holder->promises.peers = peers;
    holder->promises.peer_capacity = CAPACITY;
    holder->promises.run = 7;
    buf_init(&node.gate.words, 1 << 16);
    obey("serve c1 1");
}

SUITE(.setup = start_node);

/* ---------------------------------------------------------------- promises */

/* This node is n1. It does not know the key of n3. */
#define PROMISE_TO_N2 "hold 1 1 b 10100 410 *n1,1 *n2,1,a,k2 *n3,1 %10.0.0.1@eth0/1"

static size_t sign(char bytes[LINE_SIZE], const char *key, const char *text)
{
    struct hmac_sha256_ctx context;
    hmac_sha256_set_key(&context, strlen(key), (const uint8_t *)key);
    hmac_sha256_update(&context, strlen(text), (const uint8_t *)text);
    hmac_sha256_digest(&context, MAC_BYTES, (uint8_t *)bytes);
    text_copy(bytes + MAC_BYTES, LINE_SIZE - MAC_BYTES, text);
    return MAC_BYTES + strlen(text);
}

static const struct {
    const char *key, *text;
    enum datagram_kind kind;
} datagrams[] = {
    {"k1", "ask n2 n1 9 5 10.0.0.1@eth0", DATAGRAM_REQUEST},
    {"k2", "yes n2 n1 7 100000 10.0.0.1@eth0", DATAGRAM_ANSWER},
    {"k1", "ask n3 n1 0 1", DATAGRAM_REQUEST},
    {"k2", "ask n2 n1 9 5", DATAGRAM_INVALID},
    {"k1", "ask n4 n1 9 5", DATAGRAM_INVALID},
    {"k1", "ask n22 n1 9 5", DATAGRAM_INVALID},
    {"k1", "ask n1 n1 9 5", DATAGRAM_INVALID},
    {"k1", "ask n2 n3 9 5", DATAGRAM_INVALID},
    {"k1", "ask n2 n1 x 5", DATAGRAM_INVALID},
    {"k1", "ask n2 n1 9 0", DATAGRAM_INVALID},
    {"k1", "get n2 n1 9 5", DATAGRAM_INVALID},
    {"k1", "yes n2 n1 7 5", DATAGRAM_INVALID},
    {"", "yes n3 n1 7 5", DATAGRAM_INVALID},
    {"k2", "yes n2 n3 7 5", DATAGRAM_INVALID},
    {"k2", "yes n2 n1 8 5", DATAGRAM_INVALID},
    {"k2", "yes n2 n1 7 100001", DATAGRAM_INVALID},
};

TEST(only_a_signed_request_is_answered_and_with_no_more_bytes, .rows = COUNT_OF(datagrams))
{
    char bytes[LINE_SIZE];
    obey(PROMISE_TO_N2);
    size_t size = sign(bytes, datagrams[_i].key, datagrams[_i].text);
    ck_assert_int_eq(datagram_read(&node.holder, bytes, size), datagrams[_i].kind);
    sign(bytes, datagrams[_i].key, datagrams[_i].text);
    finish(holder_read_datagram(&node.holder, bytes, size, NOW_MS));
    ck_assert_uint_eq(sent_size, datagrams[_i].kind == DATAGRAM_REQUEST ? size : 0);
}

TEST(a_changed_or_shortened_datagram_is_invalid, .rows = 2)
{
    char bytes[LINE_SIZE];
    obey(PROMISE_TO_N2);
    for (size_t at = 0, size; at < (size = sign(bytes, datagrams[_i].key, datagrams[_i].text));
         at++) {
        bytes[at] ^= 1;
        ck_assert_int_eq(datagram_read(&node.holder, bytes, size), DATAGRAM_INVALID);
        bytes[at] = '\0';
        ck_assert_int_eq(datagram_read(&node.holder, bytes, at), DATAGRAM_INVALID);
    }
}

/* ---------------------------------------------------------------- the gate */

#define ALLOWED "address 10.0.0.1 eth0\n"

static int write_gate(const char *text, mode_t mode)
{
    static char path[64];
    int fd = memfd_create("gate", 0);
    ck_assert(dprintf(fd, "%s", text) >= 0 && fchmod(fd, mode) == 0);
    text_format(path, sizeof(path), "/proc/self/fd/%d", fd);
    node.gate.path = path;
    node.gate.owner = getuid();
    return fd;
}

static bool acquires(void)
{
    obey("hold 1 1 b 10100 410 ^10.0.0.1@eth0/10100");
    return kernel_answers(&kernel, 1);
}

static const struct {
    const char *text;
    mode_t mode;
    bool is_allowed;
} gates[] = {
    {ALLOWED, 0644, true},
    {"port 1\nport 2\nwrong '\n\t'address' \"10.0\".0.1  eth0 # web", 0600, true},
    {ALLOWED, 0664, false},
    {ALLOWED, 0646, false},
    {"", 0644, false},
    {"#" ALLOWED, 0644, false},
    {"address 10.0.0.11 eth0", 0644, false},
    {"address 10.0.0.1 eth00", 0644, false},
    {"address 10.0.0.2 eth0\naddress 10.0.0.1", 0644, false},
    {"address 10.0.0.1 eth0 more", 0644, false},
    {"address 10.0.0.1 'eth0", 0644, false},
    {"address * *", 0644, false},
    {"command 10.0.0.1 eth0", 0644, false},
};

TEST(only_an_address_of_the_gate_is_held, .rows = COUNT_OF(gates))
{
    write_gate(gates[_i].text, gates[_i].mode);
    ck_assert(acquires() == gates[_i].is_allowed);
}

TEST(the_next_line_obeys_a_changed_foreign_or_missing_file, .rows = 3)
{
    ck_assert(acquires());
    int fd = write_gate(ALLOWED, 0644);
    ck_assert(acquires());
    if (_i == 0) {
        dprintf(fd, "\n");
        node.gate.owner++;
    } else {
        ck_assert_int_eq(_i == 1 ? ftruncate(fd, 0) : close(fd), 0);
    }
    ck_assert(!acquires());
}

/* The other owner shows whether the file was read again. Only the last row gives no reason to. */
TEST(the_file_is_read_again_after_any_change_or_a_second, .rows = 6)
{
    write_gate(ALLOWED, 0644);
    ck_assert(acquires());
    node.gate.owner++;
    node.gate.about.st_ino += _i == 0;
    node.gate.about.st_size += _i == 1;
    node.gate.about.st_ctim.tv_sec += _i == 2;
    node.gate.about.st_ctim.tv_nsec += _i == 3;
    node.gate.read_ms -= _i == 4 ? 1000 : 999;
    ck_assert(acquires() == (_i == 5));
}

static const struct {
    const char *text;
    uint16_t probe, forbidden;
} ports[] = {
    {"port 80\nport 443", 0, 0},
    {"port 80\nport 443", 80, 8080},
    {"port 80\nport 443\nport 8080", 80, 0},
    {"port 80\nport 4430", 0, 443},
    {"port 80 tcp\ncheck 80", 0, 80},
};

TEST(only_ports_of_the_gate_follow_a_lease, .rows = COUNT_OF(ports))
{
    static struct holder_ports all = {.count = 1};
    all.groups[0] = (struct port_group){
        .probe = ports[_i].probe, .target = 8080, .port_count = 2, .ports = {80, 443}};
    node.holder.ports = &all;
    gate_judge_ports(&node);
    ck_assert_int_eq(all.groups[0].forbidden, 0);
    all.groups[0].forbidden = 1;
    write_gate(ports[_i].text, 0644);
    gate_judge_ports(&node);
    ck_assert_int_eq(all.groups[0].forbidden, ports[_i].forbidden);
}

/* ---------------------------------------------------------------- capabilities */

WRAPPED(geteuid);
WRAPPED(syscall);
static struct __user_cap_data_struct capabilities[2];
static uid_t user;

uid_t __wrap_geteuid(void)
{
    return user;
}

long __wrap_syscall(long number, ...)
{
    va_list ap;
    va_start(ap, number);
    long first = va_arg(ap, long);
    void *sets = va_arg(ap, void *);
    va_end(ap);
    if (number != SYS_capget && number != SYS_capset) /* The harness reads the clock. */
        return __real_syscall(number, first, sets);
    if (number == SYS_capget)
        memcpy(sets, capabilities, sizeof(capabilities));
    else
        memcpy(capabilities, sets, sizeof(capabilities));
    return 0;
}

/* The file of a gate stands for the folder, since only the owner counts. */
TEST(only_a_foreign_folder_needs_more_than_net_admin, .rows = 2)
{
    const uint32_t kept = 1U << CAP_NET_ADMIN | (uint32_t)_i << CAP_DAC_OVERRIDE;
    const struct __user_cap_data_struct expected[2] = {{.effective = kept, .permitted = kept}};
    memset(capabilities, 0xff, sizeof(capabilities));
    node.folder_fd = write_gate("", 0600);
    user = getuid() + (uid_t)_i;
    ck_assert(privileges_drop(&node));
    ck_assert_mem_eq(capabilities, expected, sizeof(expected));
    ck_assert_int_eq(prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0), 1);
}

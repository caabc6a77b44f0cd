/* Pings share their sockets, but not their fate. Each test has a network of its own, and runs with
 * both kinds of sockets and both versions of IP. */
#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/ping.h"
#include "tests/harness/clock.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"

#include <sched.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { MANY = 1000, LONG_MS = 10 * HANG_MS };

static const struct hosts {
    const char *alive, *dead, *filtered;
} versions[] = {{"10.5.0.1", "10.5.0.2", "10.5.0.9"}, {"fd05::1", "fd05::2", "fd05::9"}};

static struct loop *loop;
static int wanted, ended, answered, last_err;

static void run_shell(const char *command)
{
    int status = -1;
    pid_t pid = fork();
    if (pid == 0) {
        execl("/bin/sh", "sh", "-ec", command, (char *)NULL);
        _exit(127);
    }
    ck_assert(waitpid(pid, &status, 0) == pid && status == 0);
}

static const struct hosts *make_network(int row)
{
    ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
    run_shell(
        "PATH=$PATH:/usr/sbin; ip link set lo up; ip link add e0 type veth peer name e1\n"
        "ip link set e0 up; ip link set e1 up\n"
        "for n in 1 9; do ip addr add 10.5.0.$n/24 dev e0; ip addr add fd05::$n/64 dev e0 "
        "nodad; done\n"
        "nft 'table inet t { chain c { type filter hook input priority 0;\n"
        "ip daddr 10.5.0.9 icmp type echo-request reject with icmpx admin-prohibited;\n"
        "ip6 daddr fd05::9 icmpv6 type echo-request reject with icmpx admin-prohibited; }; }'");
    if (row / 2 == 0)
        run_shell("echo 0 0 >/proc/sys/net/ipv4/ping_group_range");
    loop = loop_new();
    return &versions[row % 2];
}

static void on_pinged(void *data, int err)
{
    (void)data;
    ended++;
    answered += err == ERR_OK;
    last_err = err;
}

static struct ping *start(const char *address)
{
    struct ping *ping;
    ck_assert_int_eq(ping_start(&ping, loop, address, LONG_MS, on_pinged, NULL), ERR_OK);
    return ping;
}

static void await_results(int count)
{
    wanted = ended + count;
    ASSERT_EVENTUALLY(loop, ended >= wanted);
}

static int find_free_fd(void)
{
    int fd = dup(STDERR_FILENO);
    close(fd);
    return fd;
}

TEST(a_burst_loses_no_answer_and_needs_few_sockets, .rows = 4)
{
    const struct hosts *hosts = make_network(_i);
    int before = find_free_fd();
    for (int i = 0; i < MANY; i++)
        start(hosts->alive);
    ck_assert_int_lt(find_free_fd() - before, MANY / 10);
    await_results(MANY);
    ck_assert_int_eq(answered, MANY);
}

/* Each of these echoes waits for ARP, and is charged to its socket meanwhile. */
TEST(dead_neighbours_cost_others_nothing, .rows = 4)
{
    const struct hosts *hosts = make_network(_i);
    for (int i = 0; i < MANY; i++) {
        char dead[32];
        text_format(dead, sizeof(dead), "%s%d", hosts->dead, i % 50);
        ping_drop(start(dead));
    }
    for (int i = 0; i < MANY; i++)
        start(hosts->alive);
    await_results(MANY);
    ck_assert_int_eq(answered, MANY);
}

TEST(a_rejection_ends_only_its_own_ping_and_at_once, .rows = 4)
{
    const struct hosts *hosts = make_network(_i);
    start(hosts->filtered);
    await_results(1);
    ck_assert_int_eq(last_err, ERR_UNREACHABLE);
    start(hosts->filtered);
    start(hosts->alive);
    await_results(2);
    ck_assert_int_eq(answered, 1);
}

TEST(a_host_may_reply_from_another_address, .rows = 4)
{
    const struct hosts *hosts = make_network(_i);
    run_shell("/usr/sbin/nft 'table inet o { chain c { type filter hook output priority 0;\n"
              "icmp type echo-reply ip saddr set 10.5.0.9;\n"
              "icmpv6 type echo-reply ip6 saddr set fd05::9; }; }'");
    start(hosts->alive);
    await_results(1);
    ck_assert_int_eq(answered, 1);
}

TEST(earlier_pings_keep_no_firewall_open, .rows = 4)
{
    clock_use_idle();
    const struct hosts *hosts = make_network(_i);
    run_shell("/usr/sbin/nft 'table inet s { chain c { type filter hook input priority 0;\n"
              "ct state established,related accept; }; }'");
    start(hosts->alive);
    await_results(1);
    ck_assert_int_eq(last_err, ERR_OK);
    run_shell("/usr/sbin/nft add rule inet s c reject with icmpx admin-prohibited");
    clock_advance(1000);
    start(hosts->alive);
    await_results(1);
    ck_assert_int_eq(last_err, ERR_UNREACHABLE);
}

static void tear_down(void)
{
    loop_free(loop);
}

static bool prepare_suite(void)
{
    return need_root() && need_file("/usr/sbin/nft", "nftables") && need_program("ip", "iproute2");
}

SUITE(.prepare = prepare_suite, .teardown = tear_down);

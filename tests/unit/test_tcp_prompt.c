/* The kernel repeats a lost message without backing off, whatever its congestion control is. */
#include "orchestrator/sys/net/tcp_prompt.h"

#include "tests/harness/harness.h"
#include "tests/harness/wait.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

static struct tcp_info read_info(int fd)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof(info);
    ck_assert_int_eq(getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size), 0);
    return info;
}

/* Returns the other end, which drops whatever it receives. */
static int connect_to_deaf_peer(int fd)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
    const struct sock_fprog filter = {1, &drop};
    socklen_t size = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert(listener >= 0 && bind(listener, (struct sockaddr *)&address, size) == 0);
    ck_assert(listen(listener, 1) == 0 &&
              getsockname(listener, (struct sockaddr *)&address, &size) == 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, size), 0);
    int peer = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    ck_assert(peer >= 0 &&
              setsockopt(peer, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0);
    close(listener);
    return peer;
}

static const char *const controls[] = {"reno", "cubic", "bbr"};

TEST(a_lost_message_is_repeated_at_a_steady_pace, .rows = COUNT_OF(controls))
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_ge(fd, 0);
    clock_use_idle();
    /* A kernel that lacks this one is tested with its default. */
    setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, controls[_i], (socklen_t)strlen(controls[_i]));
    tcp_make_prompt(fd);
    int peer = connect_to_deaf_peer(fd);
    ck_assert_int_eq(write(fd, "x", 1), 1);
    ASSERT_EVENTUALLY(NULL, read_info(fd).tcpi_retransmits > 0);
    const struct tcp_info info = read_info(fd);
    ck_assert_int_lt(info.tcpi_backoff, info.tcpi_retransmits);
    close(peer);
    close(fd);
}

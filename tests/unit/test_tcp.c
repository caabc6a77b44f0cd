/* TCP checks: connected, refused, no answer, names. */
#include "checks/cause.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/hosts_fixture.h"
#include "tests/unit/observe_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>

static struct observe t;

static void set_up(void)
{
    observe_init(&t);
}

static void tear_down(void)
{
    observe_close(&t);
}

static const struct observation *ask(const char *host, uint16_t port, uint32_t timeout_ms)
{
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__TCP;
    check.host = (char *)(uintptr_t)host;
    check.port = port;
    check.timeout_ms = timeout_ms;
    return observe(&t, &check);
}

TEST(listening_port_is_ok)
{
    uint16_t port;
    int fd = listen_anywhere(&port);
    const struct observation *o = ask("127.0.0.1", port, 1000);
    ASSERT_OBSERVED(o, OK, "", "connected to port");
    ck_assert_ptr_nonnull(strstr(o->perfdata, "time=0."));
    ck_assert_ptr_nonnull(strstr(o->perfdata, " time_connect=0."));
    close(fd);
}

/* What only connects leaves nothing in the server's log. */
TEST(server_program_hears_of_no_tcp_probe)
{
    uint16_t port;
    int fd = listen_anywhere(&port);
    ck_assert_int_eq(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
    ASSERT_OBSERVED(ask("127.0.0.1", port, 1000), OK, "", "connected to port");
    ck_assert_int_eq(accept(fd, NULL, NULL), -1);
    ck_assert_int_eq(errno, EAGAIN);
    close(fd);
}

TEST(closed_port_is_refused)
{
    ASSERT_OBSERVED(ask("127.0.0.1", free_port(), 1000), CRITICAL, "refused",
                    "connection refused, port");
    ck_assert_int_eq(cause_of(&t.seen.o), EPHOR__CAUSE__CAUSE_REFUSED);
    ASSERT_OBSERVED(ask("::1", free_port(), 1000), CRITICAL, "refused", "connection refused");
}

/* Its socket serves again, and knows nothing of what was before. */
TEST(each_tcp_probe_has_its_own_answer)
{
    uint16_t port;
    int fd = listen_anywhere(&port);
    for (int i = 0; i < 3; i++) {
        ASSERT_OBSERVED(ask("127.0.0.1", port, 1000), OK, "", "connected to port");
        ASSERT_OBSERVED(ask("127.0.0.1", free_port(), 1000), CRITICAL, "refused", "refused");
        ASSERT_OBSERVED(ask("::1", free_port(), 1000), CRITICAL, "refused", "refused");
    }
    close(fd);
}

/* A listener whose backlog is full answers no further connection. */
TEST(silent_port_times_out)
{
    clock_use_virtual();
    uint16_t port;
    int fd = listen_anywhere(&port);
    int waiting[8];
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    ck_assert_int_eq(listen(fd, 0), 0);
    for (int i = 0; i < 8; i++) {
        waiting[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        (void)!connect(waiting[i], (struct sockaddr *)&address, sizeof(address));
    }
    const struct observation *o = ask("127.0.0.1", port, 300);
    ASSERT_OBSERVED(o, CRITICAL, "timeout", "no connection within 300ms");
    ck_assert_int_eq(cause_of(o), EPHOR__CAUSE__CAUSE_SILENT);
    ck_assert_int_eq(o->duration_us, 300000);
    for (int i = 0; i < 8; i++)
        close(waiting[i]);
    close(fd);
}

/* In a network of its own without any interface up; each test is a process of its own. */
TEST(unreachable_network_is_critical)
{
    if (unshare(CLONE_NEWNET) != 0) {
        fprintf(stderr, "skipped: needs the right to make a network namespace\n");
        return;
    }
    ASSERT_OBSERVED(ask("192.0.2.1", 80, 1000), CRITICAL, "unreachable", "unreachable, port 80");
}

TEST(name_that_does_not_resolve_says_nothing_about_the_target)
{
    const struct observation *o = ask("no-such-host.invalid", 80, 3000);
    ck_assert_int_eq(o->state, EPHOR__STATE__STATE_UNKNOWN);
    ck_assert_str_eq(o->reason, "resolve");
    ck_assert_ptr_nonnull(strstr(o->output, "no-such-host.invalid"));
}

TEST(name_resolves)
{
    ASSERT_OBSERVED(ask("localhost", free_port(), 3000), CRITICAL, "refused", "refused");
}

/* Somebody listens on one of its addresses only; on the other one nobody does, or does not answer.
 */
TEST(each_address_of_a_name_is_tried)
{
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    char type[] = "tcp", host[] = "both.test", expect[] = "expect=hello";
    char *params[] = {expect};
    Ephor__Check check = EPHOR__CHECK__INIT;
    uint16_t port;
    if (!hosts_set(TWO_FAMILIES))
        return;
    int fd = listen_anywhere(&port), waiting[8];
    ASSERT_OBSERVED(ask(host, port, 5000), OK, "", "connected to port");
    int silent = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    v6.sin6_port = htons(port);
    ck_assert_int_eq(bind(silent, (struct sockaddr *)&v6, sizeof(v6)), 0);
    ck_assert_int_eq(listen(silent, 0), 0);
    for (int i = 0; i < 8; i++) {
        waiting[i] = socket(AF_INET6, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        (void)!connect(waiting[i], (struct sockaddr *)&v6, sizeof(v6));
    }
    ASSERT_OBSERVED(ask(host, port, 5000), OK, "", "connected to port");
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.host = host;
    check.port = port;
    check.timeout_ms = 600;
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "hung", "connected, but no answer");
    close(fd); /* both are silent or refuse now */
    ASSERT_OBSERVED(ask(host, port, 600), CRITICAL, "timeout", "no connection within 600ms");
    for (int i = 0; i < 8; i++)
        close(waiting[i]);
    close(silent);
    ASSERT_OBSERVED(ask(host, port, 5000), CRITICAL, "refused", "connection refused");
}

TEST(cancel_before_and_after_the_resolution)
{
    static const char *const hosts[] = {"localhost", "127.0.0.1"};
    uint16_t port;
    int fd = listen_anywhere(&port);
    for (int i = 0; i < 2; i++) {
        Ephor__Check check = EPHOR__CHECK__INIT;
        check.kind = EPHOR__CHECK_KIND__TCP;
        check.host = (char *)(uintptr_t)hosts[i];
        check.port = port;
        check.timeout_ms = 5000;
        struct check_run *run = observe_start(&t, &check);
        check_cancel(run);
        check_cancel(run);
        ASSERT_OBSERVED(observe_end(&t), UNKNOWN, "canceled", "canceled");
    }
    close(fd);
}

struct resolutions {
    int started, ended;
};

static void on_resolved(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    struct resolutions *resolutions = data;
    (void)err, (void)address, (void)size;
    resolutions->ended++;
}

static bool have_all_ended(void *data)
{
    const struct resolutions *resolutions = data;
    return resolutions->ended == resolutions->started;
}

TEST(too_many_resolutions_wait_for_none)
{
    struct resolutions all = {0, 0};
    while (loop_resolve(t.context.loop, "localhost", 80, on_resolved, &all) == ERR_OK)
        all.started++;
    ck_assert_int_eq(all.started, RESOLVES_MAX);
    ASSERT_OBSERVED(ask("localhost", 80, 10000), UNKNOWN, "local", "waiting for the resolver");
    ck_assert(wait_until(t.context.loop, have_all_ended, &all, 30000));
}

SUITE(.setup = set_up, .teardown = tear_down);

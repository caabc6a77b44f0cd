/* Where ephord listens, while what was there before it still ends. */
#include "orchestrator/supervisor/supervisor.h"
#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <time.h>

static struct conf_test t;
static struct supervisor supervisor;
static int before = -1; /* the socket of the ephord before, which is still there */
static int pauses, pauses_until_its_end;

/* Instead of libc's: nothing waits here, and what waiting is for happens meanwhile. */
int nanosleep(const struct timespec *pause, struct timespec *rest)
{
    (void)pause, (void)rest;
    if (++pauses == pauses_until_its_end)
        close(before);
    return 0;
}

static void setup(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    char text[256];
    before = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(before, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(listen(before, 1), 0);
    ck_assert_int_eq(getsockname(before, (struct sockaddr *)&address, &size), 0);
    conf_test_init(&t);
    snprintf(text, sizeof(text),
             "name = \"t\"; local : { socket = \"%s/ctl.sock\"; };\n"
             "http : { listen = [ \"127.0.0.1:%u\" ]; };\n",
             t.directory, ntohs(address.sin_port));
    conf_test_must_load_text(&t, text);
    supervisor.conf = t.conf;
}

static void teardown(void)
{
    listeners_close(&supervisor);
    conf_test_close(&t);
}

TEST(a_start_waits_for_a_port_that_is_still_busy)
{
    struct errbuf e = {0};
    pauses_until_its_end = 3;
    ck_assert_msg(listeners_open(&supervisor, &e) == ERR_OK, "%s", e.text);
    ck_assert_int_eq(pauses, 3);
    ck_assert_uint_eq(supervisor.listener_count, 2);
    ck_assert_str_eq(supervisor.listeners[0].name, "http");
}

TEST(a_port_that_stays_busy_is_told)
{
    struct errbuf e = {0};
    ck_assert_int_eq(listeners_open(&supervisor, &e), ERR_EXISTS);
    ck_assert_ptr_nonnull(strstr(e.text, "http.listen: cannot listen on 127.0.0.1 port "));
    ck_assert_ptr_nonnull(strstr(e.text, "Address already in use"));
    ck_assert_int_gt(pauses, 0);
}

SUITE(.setup = setup, .teardown = teardown);

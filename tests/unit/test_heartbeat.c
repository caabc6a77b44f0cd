/* The heartbeat is sent while all is well with this controller, and only then. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/heartbeat.h"
#include "tests/harness/harness.h"
#include "tests/unit/checks_fixture.h"
#include "tests/unit/feed_fixture.h"

#include <fcntl.h>

static struct play play;

static void set_up(void)
{
    clock_use_virtual();
    play_open(&play);
}

static void tear_down(void)
{
    feed_close(&play.feed);
}

static void play_checker(bool is_up)
{
    Ephor__ProcessState process = EPHOR__PROCESS_STATE__INIT;
    process.role = EPHOR__ROLE__CHECKER;
    process.up = is_up;
    play_message(&play, EPHOR__MESSAGE__BODY_PROCESS_STATE, &process.base);
}

static void play_quorum(bool leads, uint32_t leader, int64_t confirmed_ms)
{
    Ephor__FeedState state = EPHOR__FEED_STATE__INIT;
    state.leading = leads;
    state.leader = leader;
    state.fresh_ms = confirmed_ms;
    state.storage_ok = state.calm = true;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
}

static const char *trouble(void)
{
    static char text[ERR_TEXT_SIZE];
    ck_assert(heartbeat_is_well(&play.feed, text) == (text[0] == '\0'));
    return text;
}

TEST(it_is_well_with_a_quorum_and_checkers)
{
    play_quorum(true, 1, 100);
    ck_assert_str_eq(trouble(), "no checker is running");
    play_checker(true);
    ck_assert_str_eq(trouble(), "");
    play_quorum(false, 2, -1); /* it follows another one */
    ck_assert_str_eq(trouble(), "");
    play_quorum(false, 0, -1);
    ck_assert_str_eq(trouble(), "there is no leader at the moment");
    play_quorum(true, 1, 60000); /* it leads, and nobody has confirmed that for long */
    ck_assert_str_eq(trouble(), "there is no quorum");
    play_quorum(true, 1, 100);
    play_checker(false);
    ck_assert_str_ne(trouble(), "");
    play_checker(true);
    play_state(&play, false);
    ck_assert_ptr_nonnull(strstr(trouble(), "no space left on /var"));
    feed_end(&play.feed);
    ck_assert_str_ne(trouble(), "");
}

struct other_side { /* never waits: who asks runs in the same loop */
    int listener, fd;
    size_t used;
    char asked[1024];
};

/* Answers the next one who asks. */
static bool has_beaten(void *data)
{
    static const char answer[] = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    struct other_side *other = data;
    if (other->fd < 0)
        other->fd = accept4(other->listener, NULL, NULL, SOCK_NONBLOCK);
    if (other->fd < 0)
        return false;
    ssize_t n = read(other->fd, other->asked + other->used, sizeof(other->asked) - 1 - other->used);
    other->used += n > 0 ? (size_t)n : 0;
    other->asked[other->used] = '\0';
    if (strstr(other->asked, "\r\n\r\n") == NULL)
        return false;
    ck_assert_ptr_nonnull(strstr(other->asked, "GET /a1b2 "));
    ck_assert_int_eq(write(other->fd, answer, sizeof(answer) - 1), sizeof(answer) - 1);
    close(other->fd);
    other->fd = -1;
    other->used = 0;
    return true;
}

TEST(it_beats_again_and_again)
{
    struct loop *loop = loop_new();
    struct heartbeat *heartbeat = heartbeat_new(loop, &play.feed);
    Ephor__Setup setup = EPHOR__SETUP__INIT;
    uint16_t port;
    char url[64];
    struct other_side other = {.listener = listen_anywhere(&port), .fd = -1};
    fcntl(other.listener, F_SETFL, O_NONBLOCK);
    text_format(url, sizeof(url), "http://127.0.0.1:%u/a1b2", port);
    setup.heartbeat_url = url;
    setup.heartbeat_interval_ms = 20;
    play_checker(true);
    play_quorum(true, 1, 100);
    heartbeat_set(heartbeat, &setup);
    for (int i = 0; i < 3; i++)
        ck_assert(wait_until(loop, has_beaten, &other, 10000));
    play_quorum(false, 0, -1);
    wait_until(loop, has_beaten, &other, 100); /* one may be on its way */
    ck_assert(!wait_until(loop, has_beaten, &other, 200));
    play_quorum(false, 2, -1);
    ck_assert(wait_until(loop, has_beaten, &other, 10000));
    setup.heartbeat_by_leader = true;
    heartbeat_set(heartbeat, &setup);
    wait_until(loop, has_beaten, &other, 100);
    ck_assert(!wait_until(loop, has_beaten, &other, 200));
    heartbeat_free(heartbeat);
    loop_free(loop);
    close(other.listener);
}

SUITE(.setup = set_up, .teardown = tear_down);

/* The ends of turns, timers, workers, and watches that are told what they know. */
#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/loop/worker.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static struct loop *loop;
static char told[64];

static void tell(const char *word)
{
    ck_assert_uint_lt(strlen(told) + strlen(word), sizeof(told));
    memcpy(told + strlen(told), word, strlen(word) + 1);
}

static void set_up(void)
{
    clock_use_virtual();
    loop = loop_new();
    ck_assert_ptr_nonnull(loop);
    told[0] = '\0';
}

static void tear_down(void)
{
    loop_free(loop);
}

struct end {
    struct turn_end *handle;
    struct turn_end *next; /* to be started by this one */
    const char *word;
};

static void on_end(void *data)
{
    struct end *end = data;
    tell(end->word);
    if (end->next != NULL)
        turn_end_start(end->next);
}

static void open_end(struct end *end, const char *word)
{
    *end = (struct end){.handle = turn_end_new(loop, on_end, end), .word = word};
    ck_assert_ptr_nonnull(end->handle);
}

static void on_timer(void *data)
{
    struct end *ends = data;
    tell("(");
    turn_end_start(ends[0].handle);
    turn_end_start(ends[1].handle);
    turn_end_start(ends[0].handle);
    tell(")");
}

TEST(ends_run_once_in_order_behind_the_turn)
{
    struct end ends[3];
    struct timer *timer = timer_new(loop, on_timer, ends);
    open_end(&ends[0], "a");
    open_end(&ends[1], "b");
    open_end(&ends[2], "c");
    ends[0].next = ends[2].handle; /* behind those that wait already, in the same turn */
    timer_start(timer, 0, 0);
    run_for(loop, 20);
    ck_assert_str_eq(told, "()abc");
    timer_free(timer);
    for (int i = 0; i < 3; i++)
        turn_end_free(ends[i].handle);
}

TEST(an_end_may_go_while_it_waits)
{
    struct end ends[3];
    for (int gone = 0; gone < 3; gone++) {
        told[0] = '\0';
        open_end(&ends[0], "a");
        open_end(&ends[1], "b");
        open_end(&ends[2], "c");
        for (int i = 0; i < 3; i++)
            turn_end_start(ends[i].handle);
        turn_end_free(ends[gone].handle);
        run_for(loop, 5);
        ck_assert_str_eq(told, gone == 0 ? "bc" : gone == 1 ? "ac" : "ab");
        for (int i = 0; i < 3; i++)
            if (i != gone)
                turn_end_free(ends[i].handle);
    }
    turn_end_free(NULL);
}

struct spy {
    struct watch *watch;
    int fd;
    int calls;
    int events;
};

static void on_ready(void *data, int events)
{
    char bytes[8];
    struct spy *spy = data;
    spy->events |= events;
    if (events & WATCH_READ && recv(spy->fd, bytes, sizeof(bytes), 0) == 0)
        tell("end");
    if (++spy->calls == 3) {
        watch_set(spy->watch, WATCH_NONE);
        loop_stop(loop);
    }
}

TEST(a_watch_goes_on_as_it_was_told)
{
    int fds[2];
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds), 0);
    struct spy spy = {.fd = fds[0]};
    spy.watch = watch_new(loop, fds[0], on_ready, &spy);
    watch_set(spy.watch, WATCH_WRITE);
    watch_set(spy.watch, WATCH_WRITE);
    loop_run(loop);
    ck_assert_int_eq(spy.events, WATCH_WRITE);
    run_for(loop, 5); /* paused */
    ck_assert_int_eq(spy.calls, 3);
    spy.calls = spy.events = 0;
    watch_set(spy.watch, WATCH_READ);
    close(fds[1]);
    loop_run(loop);
    ck_assert_int_eq(spy.events & WATCH_READ, WATCH_READ);
    ck_assert_str_eq(told, "endendend");
    watch_free(spy.watch);
    close(fds[0]);
}

static struct spy pair[2];

static void on_either_ready(void *data, int events)
{
    struct spy *spy = data;
    struct spy *other = &pair[spy == &pair[0]];
    (void)events;
    spy->calls++;
    watch_free(other->watch);
    other->watch = NULL;
    loop_stop(loop);
}

TEST(a_watch_that_is_gone_is_not_told)
{
    int fds[2];
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds), 0);
    for (int i = 0; i < 2; i++) { /* both are ready in the same turn */
        pair[i] = (struct spy){.watch = watch_new(loop, fds[i], on_either_ready, &pair[i])};
        watch_set(pair[i].watch, WATCH_WRITE);
    }
    loop_run(loop);
    ck_assert_int_eq(pair[0].calls + pair[1].calls, 1);
    watch_free(pair[0].watch);
    watch_free(pair[1].watch);
    close(fds[0]);
    close(fds[1]);
}

static void on_name(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    (void)data, (void)err, (void)address, (void)size;
}

static void on_literal(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    const struct sockaddr_in *v4 = (const void *)address;
    ck_assert_int_eq(err, ERR_OK);
    ck_assert_uint_eq(size, sizeof(*v4));
    ck_assert_uint_eq(ntohl(v4->sin_addr.s_addr), INADDR_LOOPBACK);
    ck_assert_uint_eq(ntohs(v4->sin_port), 22);
    tell("literal");
    if (data != NULL)
        loop_stop(data);
}

TEST(an_address_does_not_wait_for_names)
{
    while (loop_resolve(loop, "localhost", 22, on_name, NULL) == ERR_OK)
        continue;
    ck_assert_int_eq(loop_resolve(loop, "127.0.0.1", 22, on_literal, loop), ERR_OK);
    ck_assert_str_eq(told, ""); /* never from inside */
    loop_run(loop);
    ck_assert_str_eq(told, "literal");
    ck_assert_int_eq(loop_resolve(loop, "127.0.0.1", 22, on_literal, NULL), ERR_OK);
    loop_free(loop); /* told all the same: that may free something */
    ck_assert_str_eq(told, "literalliteral");
    loop = NULL;
}

struct yielder {
    struct timer *timer, *other;
    int fds[2];
    int runs;
};

static void on_yield(void *data)
{
    struct yielder *y = data;
    tell("t");
    timer_free(y->other); /* it waits in the same turn */
    y->other = NULL;
    ck_assert_int_eq(write(y->fds[1], "x", 1), 1);
    if (++y->runs < 3)
        timer_start(y->timer, 0, 0);
    else
        loop_stop(loop);
}

static void on_yielded(void *data, int events)
{
    struct yielder *y = data;
    char byte;
    (void)events;
    ck_assert_int_eq(read(y->fds[0], &byte, 1), 1);
    tell("r");
}

static void on_word(void *data)
{
    tell(data);
}

TEST(a_timer_with_slack_shares_a_wake_up)
{
    enum { MINUTE_MS = 60000 };
    struct timer *near = timer_new(loop, on_word, (char[]){"near"});
    struct timer *far = timer_new(loop, on_word, (char[]){"far"});
    struct timer *stopped = timer_new(loop, on_word, (char[]){"stopped"});
    struct timer *freed = timer_new(loop, on_word, (char[]){"freed"});
    struct timer *const all[] = {near, freed, far, stopped};
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        timer_set_slack(all[i], MINUTE_MS);
        timer_start(all[i], all[i] == far ? 2 * MINUTE_MS : MINUTE_MS + 1, 0);
    }
    timer_stop(stopped);
    timer_free(freed);
    run_for(loop, 5);
    run_for(loop, 5);
    ck_assert_str_eq(told, "near");
}

TEST(a_timer_without_delay_lets_descriptors_be_served)
{
    struct yielder y = {.timer = timer_new(loop, on_yield, &y),
                        .other = timer_new(loop, on_yield, &y)};
    ck_assert_int_eq(pipe(y.fds), 0);
    struct watch *watch = watch_new(loop, y.fds[0], on_yielded, &y);
    watch_set(watch, WATCH_READ);
    timer_start(y.timer, 0, 0);
    timer_start(y.other, 0, 0);
    loop_run(loop);
    ck_assert_str_eq(told, "trtrtr");
    timer_free(y.timer);
    watch_close(watch);
    close(y.fds[1]);
}

static void on_work(void *data)
{
    ++*(int *)data;
}

static void on_worked(void *data)
{
    tell(*(int *)data == 2 ? "done" : "early");
}

/* The loop ends by itself when no job is under way. */
TEST(a_job_that_was_waited_for_is_not_told)
{
    int jobs = 0;
    struct worker *worker = worker_new(loop, on_work, on_worked, &jobs);
    ck_assert_int_eq(worker_start(worker), ERR_OK);
    worker_wait(worker);
    ck_assert_int_eq(jobs, 1);
    ck_assert_int_eq(worker_start(worker), ERR_OK);
    loop_run(loop);
    ck_assert_str_eq(told, "done");
    worker_free(worker);
}

SUITE(.setup = set_up, .teardown = tear_down);

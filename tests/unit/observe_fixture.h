/* For the tests of check kinds: make one observation and keep it. */
#ifndef TESTS_OBSERVE_FIXTURE_H
#define TESTS_OBSERVE_FIXTURE_H

#include "checks/check_ops.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/tls/tls_trust.h"
#include "tests/harness/wait.h"
#include "tests/unit/checks_fixture.h"

#include <sys/wait.h>

struct observed {
    int calls;
    struct observation o;
    struct loop *loop; /* The observation stops it, unless it is NULL. */
};

struct observe {
    struct check_context context;
    int fds_before;
    struct observed seen;
};

static inline void observe_init(struct observe *t)
{
    if (clock_kind() == TIME_REAL)
        clock_use_idle();
    signal(SIGPIPE, SIG_IGN);
    loop_free(loop_new()); /* what libuv and libcurl keep for the process from first use on */
    struct loop *loop = loop_new();
    http_client_free(http_client_new(loop));
    loop_free(loop);
    memset(t, 0, sizeof(*t));
    t->fds_before = count_fds();
    t->context.loop = loop_new();
    t->context.http = http_client_new(t->context.loop);
    t->context.trust = tls_trust_new();
}

static inline void observe_close(struct observe *t)
{
    http_client_free(t->context.http);
    loop_free(t->context.loop);
    tls_trust_free(t->context.trust);
    ck_assert_int_eq(count_fds(), t->fds_before);
}

static inline void on_observed(void *data, const struct observation *o)
{
    struct observed *seen = data;
    seen->calls++;
    seen->o = *o;
    if (seen->loop != NULL)
        loop_stop(seen->loop);
}

static inline bool is_observed(void *data)
{
    return ((struct observed *)data)->calls > 0;
}

static inline struct check_run *observe_start(struct observe *t, const Ephor__Check *check)
{
    t->seen = (struct observed){.loop = t->context.loop};
    struct check_run *run = check_start(&t->context, check, on_observed, &t->seen);
    ck_assert_ptr_nonnull(run);
    ck_assert_int_eq(t->seen.calls, 0); /* never from inside start */
    return run;
}

static inline const struct observation *observe_end(struct observe *t)
{
    ck_assert(wait_until(t->context.loop, is_observed, &t->seen, 2 * HANG_MS));
    ck_assert_int_eq(t->seen.calls, 1);
    return &t->seen.o;
}

/* Lets the server answer, and the run take one step. */
static inline void observe_step(struct observe *t)
{
    clock_await_idle();
    run_for(t->context.loop, 0);
}

static inline const struct observation *observe(struct observe *t, const Ephor__Check *check)
{
    observe_start(t, check);
    return observe_end(t);
}

static inline void assert_observed(const struct observation *o, Ephor__State state,
                                   const char *reason, const char *text, int line)
{
    /* The clock does not wait for a server that has detached itself from the test. */
    bool is_late = strcmp(o->reason, "hung") == 0 && strcmp(reason, "hung") != 0;
    ck_assert_msg(o->state == state && strcmp(o->reason, reason) == 0 &&
                      strstr(o->output, text) != NULL,
                  "%sline %d: state %d, reason '%s', output '%s'", is_late ? MISSED_DEADLINE : "",
                  line, o->state, o->reason, o->output);
}

#define ASSERT_OBSERVED(o, state_, reason_, text_) \
    assert_observed(o, EPHOR__STATE__STATE_##state_, reason_, text_, __LINE__)

#endif

/* How commands on nodes end. The programs for nodes are ours here: the one for orders runs nothing,
 * and ends as the second word of the command says. */
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/commands.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"

#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/core.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

enum { TERM = 7, FRESH_MS = 60000, PATIENCE_MS = 10000 };

const char channel_lease_program[] = "", channel_start_program[] = "";
const char channel_watch_program[] = "";
const char channel_ready_program[] = "";
const char channel_check_program[] = "";
const char channel_roll_program[] = "";
const char channel_order_program[] =
    "[ \"$HOME\" != /silent ] || read -r line; "
    "echo ready 100 b1 1; read -r epoch boot until rest; read -r program; read -r status; "
    "if [ $until -gt 100 ]; then echo exit $status; else echo late; fi";

static bool is_superseded;

/* A command that has answered is left to its end, and the loop with it. */
static bool has_child(void)
{
    siginfo_t info;
    return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

static bool has_ended(void *data)
{
    struct actor *actor = data;
    commands_run(actor);
    if (actor->pending->ready.is_received && actor->confirmed_ms == 0) { /* its clock is in doubt */
        ck_assert(!actor->pending->is_sent);
        ck_assert_int_eq(actor->pending->again_ms, 0); /* another answer may be doubted, too */
        actor->confirmed_ms = now_mono_ms() + FRESH_MS;
    }
    return actor->reports != NULL && !has_child();
}

static Ephor__Result result_within(int64_t limit_ms, Ephor__OrderKind kind, const char *program,
                                   int status)
{
    char word[8], *argv[] = {(char *)(uintptr_t)program, word};
    Ephor__Order order = EPHOR__ORDER__INIT;
    int64_t now_ms = now_mono_ms();
    struct actor actor = {.is_leading = true, .cluster = 0xaa11, .term = TERM, .orders_term = TERM};
    struct actor_node node = {.actor = &actor, .name = "n1", .phase = NODE_OPEN};
    struct pending_order pending = {
        .actor = &actor, .kind = kind, .id = 42, .node = "n1", .service = "web"};
    text_format(word, sizeof(word), "%d", status);
    order.argv = argv;
    order.n_argv = 2;
    pending.order = &order;
    pending.is_superseded = is_superseded;
    pending.since_ms = now_ms;
    pending.deadline_ms = now_ms + limit_ms;
    actor.fresh_until_ms = now_ms + FRESH_MS;
    actor.nodes = &node;
    actor.pending = &pending;
    actor.loop = loop_new();
    ck_assert_ptr_nonnull(actor.loop);
    ck_assert(wait_until(actor.loop, has_ended, &actor, PATIENCE_MS));
    Ephor__Result result = actor.reports->fact->outcome->result;
    outbox_close(&actor);
    loop_free(actor.loop);
    return result;
}

static Ephor__Result result_of(Ephor__OrderKind kind, const char *program, int status)
{
    return result_within(FRESH_MS, kind, program, status);
}

TEST(test_what_does_not_begin_in_time_is_over)
{
    setenv("HOME", "/silent", 1);
    ck_assert_int_eq(result_within(50, EPHOR__ORDER_KIND__START, "/db", 0),
                     EPHOR__RESULT__RESULT_TOO_LATE);
}

TEST(test_what_does_not_run_is_stopped)
{
    static const struct {
        Ephor__OrderKind kind;
        const char *program;
        int status;
        Ephor__Result result;
    } cases[] = {
        {EPHOR__ORDER_KIND__DEMOTE, "ocf:x:db", 0, EPHOR__RESULT__RESULT_DONE},
        {EPHOR__ORDER_KIND__DEMOTE, "ocf:x:db", OCF_NOT_RUNNING, EPHOR__RESULT__RESULT_DONE},
        {EPHOR__ORDER_KIND__STOP, "ocf:x:db", OCF_NOT_RUNNING, EPHOR__RESULT__RESULT_DONE},
        {EPHOR__ORDER_KIND__DEMOTE, "ocf:x:db", 1, EPHOR__RESULT__RESULT_FAILED},
        {EPHOR__ORDER_KIND__DEMOTE, "ocf:x:db", OCF_PROMOTED, EPHOR__RESULT__RESULT_FAILED},
        {EPHOR__ORDER_KIND__PROMOTE, "ocf:x:db", OCF_NOT_RUNNING, EPHOR__RESULT__RESULT_FAILED},
        {EPHOR__ORDER_KIND__START, "ocf:x:db", OCF_NOT_RUNNING, EPHOR__RESULT__RESULT_FAILED},
        {EPHOR__ORDER_KIND__RESTART, "ocf:x:db", OCF_NOT_RUNNING, EPHOR__RESULT__RESULT_FAILED},
        {EPHOR__ORDER_KIND__DEMOTE, "/db", OCF_NOT_RUNNING, EPHOR__RESULT__RESULT_FAILED},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        ck_assert_msg(result_of(cases[i].kind, cases[i].program, cases[i].status) ==
                          cases[i].result,
                      "case %zu", i);
}

static bool prepare_suite(void)
{
    signal(SIGPIPE, SIG_IGN); /* as each process of ephord does */
    return true;
}

SUITE(.prepare = prepare_suite, .setup = clock_use_virtual);

TEST(test_a_superseded_order_does_not_begin)
{
    is_superseded = true;
    ck_assert_int_eq(result_of(EPHOR__ORDER_KIND__REJOIN, "/db", 0),
                     EPHOR__RESULT__RESULT_TOO_LATE);
    is_superseded = false;
    ck_assert_int_eq(result_of(EPHOR__ORDER_KIND__REJOIN, "/db", 0), EPHOR__RESULT__RESULT_DONE);
}

/* Rule 50: adopting a service from another program, and handing it back. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

enum { N1, N2, LONG_MS = 60000 };

#define MASTER "done foreign running"
#define BACKUP "done running"

static struct bench b;
static struct draft draft;

static void observe(struct core *core)
{
    core_service(core, 0)->is_observed = true;
}

static void setup(void)
{
    draft = draft_pair();
    draft.can_restart = true;
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void teardown(void)
{
    bench_close(&b);
}

static const struct cutover *cutover(void)
{
    return cutover_of(b.core, core_service(b.core, 0));
}

/* Every test also shows that a restart of the controllers loses nothing. */
static void restore_snapshot(void)
{
    void *bytes = malloc(snapshot_size(b.core));
    struct core *restored = draft_core(&draft, 0, 0);
    restored->policy_index = b.core->policy_index;
    ck_assert(snapshot_read(restored, bytes, snapshot_write(b.core, bytes)));
    free(bytes);
    free(b.core);
    b.core = restored;
}

static void tell(uint64_t order, const char *node, const char *signs)
{
    restore_snapshot();
    bench_take(&b,
               (struct fact){.kind = FACT_OUTCOME,
                             .outcome = {ORDER_CUTOVER, order, "front", node, RESULT_DONE, signs}});
}

static void report(const char *of_n1, const char *of_n2)
{
    uint64_t order = cutover()->order;
    tell(order, "n1", of_n1);
    tell(order, "n2", of_n2);
}

static void assert_tasks(enum cutover_task of_n1, enum cutover_task of_n2)
{
    struct bench_orders orders = bench_orders(&b);
    uint8_t tasks[2] = {TASK_NONE, TASK_NONE};
    for (uint32_t i = 0; i < orders.count; i++)
        if (orders.list[i].kind == ORDER_CUTOVER)
            tasks[orders.list[i].node] = orders.list[i].task;
    ck_assert_int_eq(tasks[N1], of_n1);
    ck_assert_int_eq(tasks[N2], of_n2);
}

static void pin(enum verb verb, const char *of_n1, const char *of_n2)
{
    bench_ask(&b, verb, "web", "");
    assert_tasks(TASK_LOOK, TASK_LOOK);
    report(of_n1, of_n2);
    report(of_n1, "");
    assert_tasks(TASK_LOOK, TASK_BLOCK);
    report(of_n1, of_n2);
    assert_tasks(TASK_PIN, TASK_BLOCK);
}

static void hand_back(void)
{
    pin(VERB_HAND_BACK, "done", "done");
    report(MASTER, "done");
    bench_wait(&b, LONG_MS);
    report(MASTER, "done");
    ck_assert_int_eq(cutover()->stage, CUTOVER_RETURNED);
}

TEST(the_lease_lasts_until_the_pin_and_the_block_until_its_end)
{
    pin(VERB_HAND_BACK, "done", "done");
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n1"), 0);
    report(MASTER, "done");
    ck_assert_uint_eq(bench_orders(&b).count, 2);
    uint64_t earlier = cutover()->order;
    bench_wait(&b, LONG_MS);
    tell(earlier, "n1", MASTER);
    report("foreign running", "done");
    bench_wait(&b, LONG_MS);
    assert_tasks(TASK_UNPIN, TASK_BLOCK);
    report(MASTER, "done");
    assert_tasks(TASK_NONE, TASK_NONE);
}

static void add_promotion(struct core *core)
{
    core_service(core, 0)->can_promote = true;
}

TEST(a_service_that_the_other_program_has_left_is_promoted)
{
    hand_back();
    draft.adjust = add_promotion;
    ck_assert(bench_adopt(&b, &draft));
    bench_ask(&b, VERB_ADOPT, "web", "");
    report("done", "done");
    bench_done(&b, ORDER_PROBE, "n1");
    bench_done(&b, ORDER_PROBE, "n2");
    ck_assert_uint_ne(bench_order(&b, ORDER_PROMOTE, "n1"), 0);
}

TEST(a_returned_service_stays_observed_under_a_new_policy)
{
    hand_back();
    ck_assert(bench_adopt(&b, &draft));
    restore_snapshot();
    bench_say(&b, 1, N1, STATE_CRITICAL);
    bench_wait(&b, LONG_MS);
    ck_assert_uint_eq(bench_orders(&b).count, 0);
}

static const struct {
    const char *of_n1, *of_n2;
    enum verb verb;
    bool is_declared;
    enum cutover_task then;
} endings[] = {
    {"done", "done", VERB_ADOPT, false, TASK_TAKE},
    {"done foreign", "done", VERB_ADOPT, false, TASK_TAKE},
    {MASTER, "done", VERB_ADOPT, false, TASK_PIN},
    {"done", BACKUP, VERB_ADOPT, false, TASK_PIN},
    {"done", "done enabled", VERB_ADOPT, false, TASK_PIN},
    {"done", "", VERB_ADOPT, false, TASK_PIN},
    {BACKUP, "done running enabled", VERB_ADOPT, true, TASK_TAKE},
    {"done", "done foreign", VERB_ADOPT, true, TASK_PIN},
    {MASTER, BACKUP, VERB_HAND_BACK, false, TASK_UNPIN},
    {BACKUP, "done", VERB_HAND_BACK, false, TASK_PIN},
    {"done foreign", "done", VERB_HAND_BACK, false, TASK_PIN},
    {"done foreign", "done", VERB_HAND_BACK, true, TASK_UNPIN},
    {BACKUP, MASTER, VERB_HAND_BACK, false, TASK_PIN},
    {BACKUP, MASTER, VERB_HAND_BACK, true, TASK_UNPIN},
    {MASTER, MASTER, VERB_HAND_BACK, true, TASK_PIN},
    {"done", "done", VERB_HAND_BACK, true, TASK_PIN},
};

TEST(test_rule_50_the_pin_ends_only_if_one_program_is_in_charge, .rows = COUNT_OF(endings))
{
    hand_back();
    pin(VERB_ADOPT, MASTER, BACKUP);
    bench_take(&b, (struct fact){.kind = FACT_REQUEST,
                                 .request = {endings[_i].verb, "web", "", "ann", "",
                                             .is_done = endings[_i].is_declared}});
    report(endings[_i].of_n1, endings[_i].of_n2);
    assert_tasks(TASK_PIN, TASK_BLOCK);
    bench_wait(&b, LONG_MS);
    assert_tasks(endings[_i].then, TASK_BLOCK);
}

TEST(an_adoption_waits_for_the_policy_and_then_for_the_lease)
{
    draft.adjust = observe;
    ck_assert(bench_adopt(&b, &draft));
    pin(VERB_ADOPT, MASTER, BACKUP);
    report("done", "done");
    bench_wait(&b, LONG_MS);
    assert_tasks(TASK_PIN, TASK_BLOCK);
    draft.adjust = NULL;
    ck_assert(bench_adopt(&b, &draft));
    bench_done(&b, ORDER_HOLD, "n1");
    assert_tasks(TASK_TAKE, TASK_BLOCK);
    report("done", "done");
    assert_tasks(TASK_NONE, TASK_NONE);
    bench_say(&b, 1, N1, STATE_CRITICAL);
    ck_assert_uint_ne(bench_order(&b, ORDER_RESTART, "n1"), 0);
}

TEST(a_doubt_before_the_pin_changes_nothing, .rows = 3)
{
    bench_ask(&b, VERB_HAND_BACK, "web", "");
    if (_i == 0)
        report("done", MASTER);
    else if (_i == 1)
        bench_end(&b, ORDER_CUTOVER, "n2", RESULT_REFUSED);
    else
        bench_wait(&b, LONG_MS);
    ck_assert(bench_told(&b, EVENT_REFUSED, "cancelled: n2: "));
    ck_assert(!core_service(b.core, 0)->is_observed);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
}

TEST(a_lost_node_keeps_its_pin_until_it_is_off)
{
    pin(VERB_HAND_BACK, "done", "done");
    report("done", "done");
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, N1, STATE_CRITICAL);
    bench_ask(&b, VERB_ADOPT, "web", "");
    bench_wait(&b, LONG_MS);
    assert_tasks(TASK_PIN, TASK_BLOCK);
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n2"), 0);
    bench_ask(&b, VERB_FENCED, "", "n1");
    bench_wait(&b, LONG_MS / 60);
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n2"), 0);
}

TEST(the_pin_yields_when_the_other_program_leaves_a_failed_member)
{
    hand_back();
    pin(VERB_ADOPT, MASTER, BACKUP);
    report(BACKUP, MASTER);
    assert_tasks(TASK_PIN, TASK_BLOCK);
    bench_say(&b, 1, N1, STATE_CRITICAL);
    assert_tasks(TASK_UNPIN, TASK_BLOCK);
}

TEST(no_policy_changes_what_is_pinned, .rows = 4)
{
    pin(VERB_HAND_BACK, "done", "done");
    report("done", "done");
    if (_i == 0)
        draft.vips = 0;
    else if (_i == 1)
        draft.vip[draft.vips++] = (struct draft_vip){"back", "10.0.0.2", "eth0", 0};
    else if (_i == 2)
        draft.members[0][1] = 0;
    else
        draft.node_addresses[N1] = "10.9.0.9";
    ck_assert(!bench_adopt(&b, &draft));
    ck_assert_ptr_nonnull(strstr(b.refusal, "during its cut-over"));
}

SUITE(.setup = setup, .teardown = teardown);

/* Steps reach the log after other entries, and may come from any later planner. */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/plan/plan.h"
#include "tests/unit/core_walk.h"

/* This one comes last, because it names its bench like the parameters of the others. */
#include "tests/plan/stack.h"

SUITE(.teardown = stack_close);

static bool read_step(const void *source, uint32_t i, struct plan_step *step)
{
    *step = ((const struct plan_step *)source)[i];
    return true;
}

static void commit(const struct plan_step *steps, uint32_t count, uint64_t planned_index)
{
    bench_take(
        &b, (struct fact){.kind = FACT_STEPS, .steps = {planned_index, count, read_step, steps}});
}

enum news { NOTHING, TICK, OTHER_RESULT, PAUSE, NEW_LEADER, TARGET_FAILS, TARGET_IS_LOST };

static const struct {
    enum news news;
    bool is_taken;
} races[] = {
    {NOTHING, true},     {TICK, true},          {OTHER_RESULT, true},    {PAUSE, false},
    {NEW_LEADER, false}, {TARGET_FAILS, false}, {TARGET_IS_LOST, false},
};

static void happen(enum news news)
{
    if (news == TICK)
        bench_wait(&b, 1);
    else if (news == OTHER_RESULT)
        bench_say(&b, 1, FILES_N2, STATE_WARNING);
    else if (news == PAUSE)
        bench_ask(&b, VERB_PAUSE, "", "");
    else if (news == NEW_LEADER)
        bench_leader(&b, 1);
    else if (news == TARGET_FAILS)
        bench_say(&b, 1, WEB_N2, STATE_CRITICAL);
    else if (news == TARGET_IS_LOST)
        bench_reach(&b, "n2", false);
}

TEST(a_step_is_void_if_its_premises_have_changed, .rows = COUNT_OF(races))
{
    struct plan_step step = {ACTION_SET_GOAL, WEB, {.rule = RULE_DRAIN, .target = WEB_N2}, 0, 0};
    stack_open((struct stack){.is_group = false});
    b.effects.is_logged = true;
    uint64_t planned_index = b.index;
    step.digest = step_digest(b.core, &step);
    happen(races[_i].news);
    commit(&step, 1, planned_index);
    ck_assert_int_eq(ledger_is_moving(service(WEB)), races[_i].is_taken);
}

TEST(a_void_step_voids_the_later_ones_of_tied_services, .rows = 2)
{
    struct plan_step steps[] = {
        {ACTION_SET_GOAL, APP, {.rule = RULE_DRAIN, .target = APP_N2}, 0, 0},
        {ACTION_SET_GOAL, WEB, {.rule = RULE_ORDERED, .target = WEB_N1}, 0, 0}};
    stack_open((struct stack){.is_group = false});
    b.effects.is_logged = true;
    steps[0].digest = step_digest(b.core, &steps[0]) + (uint32_t)_i;
    steps[1].digest = step_digest(b.core, &steps[1]);
    commit(steps, 2, b.index);
    ck_assert_int_eq(ledger_is_moving(service(WEB)), _i == 0);
}

static void commit_any_step(struct walk *walk)
{
    struct plan_step step = {.action = (enum action)walk_number(walk, ACTION_COUNT),
                             .service = (int32_t)walk_number(walk, SERVICES)};
    step.decision.rule = (enum rule)walk_number(walk, RULE_COUNT);
    step.decision.target = 2 * step.service + (int32_t)walk_number(walk, 3) - 1;
    step.digest = step_digest(b.core, &step);
    commit(&step, 1, b.index);
}

/* A command that fails may have had its effect, or not. Returns whether it was a start. */
static bool end_any_order(struct walk *walk, bool may_run[MEMBERS])
{
    struct bench_orders orders = bench_orders(&b);
    if (orders.count == 0)
        return false;
    const struct order *o = &orders.list[walk_number(walk, orders.count)];
    bool is_done = walk_number(walk, 4) != 0;
    if (o->kind == ORDER_PROBE)
        return false;
    for (int32_t i = o->node; i < MEMBERS && is_done; i += 2)
        may_run[i] &= o->kind != ORDER_FENCE && (o->kind != ORDER_STOP || i / 2 != o->service);
    const char *node = core_node(b.core, o->node)->name;
    const char *name = o->vip != NONE       ? "front"
                       : o->service != NONE ? service_name(service(o->service))
                                            : node;
    bench_tell(&b, o->kind, o->id, name, node, is_done ? RESULT_DONE : RESULT_FAILED);
    return o->kind == ORDER_START;
}

static void check_orders(bool may_run[MEMBERS], uint64_t seed)
{
    struct bench_orders orders = bench_orders(&b);
    int holds = 0;
    for (const struct order *o = orders.list; o < orders.list + orders.count; o++) {
        holds += o->kind == ORDER_HOLD;
        if (o->kind != ORDER_START && o->kind != ORDER_RESTART)
            continue;
        int32_t member = 2 * o->service + o->node;
        may_run[member] = true;
        if (may_run[member ^ 1])
            ck_abort_msg("seed %d: member %d starts next to another one", (int)seed, member);
    }
    if (holds > 1)
        ck_abort_msg("seed %d: two nodes hold the address", (int)seed);
}

TEST(no_planner_can_start_a_service_twice)
{
    int starts = 0;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct walk walk = {seed * 0x9E3779B97F4A7C15U};
        bool may_run[MEMBERS] = {[WEB_N1] = true, [APP_N1] = true, [FILES_N1] = true};
        stack_open((struct stack){.is_group = seed % 2 == 0, .has_fences = seed % 4 < 2});
        b.effects.is_logged = true;
        for (int i = 0; i < 2000; i++) {
            b.at_ms += walk_number(&walk, 50);
            if (walk_number(&walk, 8) == 0)
                starts += end_any_order(&walk, may_run);
            else
                commit_any_step(&walk);
            check_orders(may_run, seed);
        }
        stack_close();
    }
    ck_assert_int_gt(starts, 10);
}

/* Thousands of services that fail together: rule 33. One node runs them all, another is a spare. */
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

#include <stdio.h>

enum { SERVICES = 100 };

static struct bench b;

/* Service i has member i on n1, and its check i. */
static void fill_service(struct core *core, int32_t i)
{
    const struct service_settings settings = {.restart_timeout_ms = 2000,
                                              .restart_tries = 1,
                                              .restart_budget = 2,
                                              .restart_window_ms = 60000,
                                              .restart_grace_ms = 4000,
                                              .moves_max = 2,
                                              .moves_window_ms = 60000};
    struct service *s = core_service(core, i);
    struct check *check = core_check(core, i);
    char name[NAME_SIZE], id[ID_SIZE];
    snprintf(name, sizeof(name), "s%d", (int)i);
    snprintf(id, sizeof(id), "%s/n1/c", name);
    core_set_service_name(core, i, name);
    core_set_settings(core, i, &settings);
    core_set_check_id(core, i, id);
    s->can_restart = check->failover = true;
    s->member_first = check->target = core_member(core, i)->service = i;
    s->member_count = 1;
}

static void setup(void)
{
    const struct core_shape shape = {
        .nodes = 1, .services = SERVICES, .members = SERVICES, .checks = SERVICES};
    struct core *core = core_init(malloc(core_size(&shape)), &shape);
    core->rules = core_rules_max;
    text_copy(core_node(core, 0)->name, NAME_SIZE, "n1");
    for (int32_t i = 0; i < SERVICES; i++)
        fill_service(core, i);
    core_index_names(core);
    b = (struct bench){.at_ms = BENCH_START_MS};
    ck_assert(core_adopt(core, NULL, ++b.index, b.at_ms, 0, &b.effects, b.refusal));
    b.core = core;
    bench_leader(&b, 1);
    bench_reach(&b, "n1", true);
    for (uint32_t i = 0; i < SERVICES; i++)
        bench_say(&b, 1, i, STATE_OK);
}

static void teardown(void)
{
    bench_close(&b);
}

static uint32_t count_restarts(void)
{
    uint32_t count = 0;
    for (int32_t i = 0; i < SERVICES; i++)
        count += core_member(b.core, i)->step == STEP_RESTARTING;
    return count;
}

TEST(test_rule_33_services_wait_for_their_turn)
{
    for (uint32_t i = 0; i < SERVICES; i++)
        bench_say(&b, 1, i, STATE_CRITICAL);
    ck_assert_int_eq(core_member(b.core, SERVICES - 1)->rule, RULE_BUSY);
    for (uint32_t i = 0; i < SERVICES; i++) {
        uint32_t left = SERVICES - i;
        ck_assert_uint_eq(count_restarts(), left < COMMANDS_NODE_MAX ? left : COMMANDS_NODE_MAX);
        int32_t next = 0;
        while (core_member(b.core, next)->step != STEP_RESTARTING)
            next++;
        bench_tell(&b, ORDER_RESTART, core_member_more(b.core, core_member(b.core, next))->order,
                   service_name(core_service(b.core, next)), "n1", RESULT_DONE);
        bench_say(&b, 1, (uint32_t)next, STATE_OK);
    }
    ck_assert_uint_eq(count_restarts(), 0);
}

/* Service i has the address i, and the members 2i on n1 and 2i + 1 on n2, without checks. */
static void open_pair(enum run_mode run)
{
    const struct service_settings settings = {.start_timeout_ms = 2000, .stop_timeout_ms = 2000};
    const struct core_shape shape = {
        .nodes = 2, .services = SERVICES, .members = 2 * SERVICES, .vips = SERVICES};
    struct core *core = core_init(malloc(core_size(&shape)), &shape);
    core->rules = core_rules_max;
    for (int32_t i = 0; i < 2 * SERVICES; i++) {
        struct member *m = core_member(core, i);
        text_format(core_node(core, i % 2)->name, NAME_SIZE, "n%d", i % 2 + 1);
        m->service = i / 2;
        m->node = i % 2;
        m->priority = 2 - i % 2;
    }
    for (int32_t i = 0; i < SERVICES; i++) {
        struct service *s = core_service(core, i);
        struct vip *vip = core_vip(core, i);
        text_format(vip->name, sizeof(vip->name), "s%d", i);
        text_format(vip->address, sizeof(vip->address), "10.0.0.%d", i);
        core_set_service_name(core, i, vip->name);
        core_set_settings(core, i, &settings);
        vip->service = i;
        vip->lease_ms = 3000;
        s->run = (uint8_t)run;
        s->member_first = 2 * i;
        s->member_count = 2;
    }
    core_index_names(core);
    b = (struct bench){.at_ms = BENCH_START_MS};
    ck_assert(core_adopt(core, NULL, ++b.index, b.at_ms, 0, &b.effects, b.refusal));
    b.core = core;
    bench_leader(&b, 1);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
}

static void find_open_order(void *data, const struct order *order)
{
    if (order->kind != ORDER_HOLD || core_vip(b.core, order->vip)->phase != VIP_HELD)
        *(struct order *)data = *order;
}

/* Ends one order after the other. Returns the most services that were moving at once. */
static uint32_t obey(void)
{
    uint32_t most = 0;
    for (;;) {
        struct order o = {.id = 0};
        uint32_t moving = 0;
        for (int32_t i = 0; i < SERVICES; i++)
            moving += core_service(b.core, i)->phase != PHASE_STEADY;
        most = moving > most ? moving : most;
        core_orders(b.core, find_open_order, &o);
        if (o.id == 0)
            return most;
        bench_tell(&b, o.kind, o.id, core_vip(b.core, o.vip != NONE ? o.vip : o.service)->name,
                   core_node(b.core, o.node)->name, RESULT_DONE);
    }
}

TEST(test_rule_33_a_drain_takes_turns, .rows = 2)
{
    bench_close(&b);
    open_pair(_i == 0 ? RUN_EVERYWHERE : RUN_ACTIVE);
    ck_assert_uint_eq(obey(), _i == 0 ? SERVICES : COMMANDS_NODE_MAX);
    bench_ask(&b, VERB_MAINTENANCE_ON, NULL, "n1");
    ck_assert_int_eq(core_service(b.core, SERVICES - 1)->rule, RULE_BUSY);
    ck_assert_int_eq(core_service(b.core, SERVICES - 1)->verdict, STATE_OK);
    ck_assert_uint_eq(obey(), _i == 0 ? HANDOVERS_MAX : COMMANDS_NODE_MAX);
    for (int32_t i = 0; i < SERVICES; i++)
        ck_assert_int_eq(core_vip(b.core, i)->holder, 1);
}

TEST(test_many_addresses_have_more_time_to_be_acquired)
{
    bench_close(&b);
    open_pair(RUN_EVERYWHERE);
    bench_wait(&b, ACQUIRE_MS + 500);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_GRANTED);
    bench_wait(&b, 500);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_RELEASING);
}

SUITE(.setup = setup, .teardown = teardown);

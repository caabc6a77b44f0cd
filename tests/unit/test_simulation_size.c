/* Simulations of more services than may run commands at once, or than the simulation has places for
 * orders. The answers have to be the same as for a single service. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/simulation/failure_outcome.h"
#include "orchestrator/simulation/simulation.h"
#include "tests/harness/harness.h"

enum { SERVICES_MAX = 400 };

static const struct site {
    int32_t services;
    bool has_promote, has_vips;
} sites[] = {
    {1, true, false},  {25, true, false},  {SERVICES_MAX, true, false},
    {100, true, true}, {100, false, true},
};

static struct bench b;
static struct effects effects;
static struct failure_outcome outcomes[SERVICES_MAX];

/* It prefers n1, and has a standby on n2. */
static void fill_service(struct core *core, const struct site *site, int32_t i)
{
    const struct service_settings settings = {.start_timeout_ms = 30000,
                                              .stop_timeout_ms = 30000,
                                              .restart_grace_ms = 5000,
                                              .hold_down_ms = 30000,
                                              .moves_max = 4,
                                              .moves_window_ms = 3600000};
    struct service *s = core_service(core, i);
    char name[NAME_SIZE], id[ID_SIZE];
    text_format(name, sizeof(name), "s%d", i);
    core_set_service_name(core, i, name);
    core_set_settings(core, i, &settings);
    s->can_promote = site->has_promote;
    s->member_first = 2 * i;
    s->member_count = 2;
    for (int32_t node = 0; node < 2; node++) {
        struct member *m = core_member(core, 2 * i + node);
        m->service = i;
        m->node = node;
        m->priority = 100 - node;
        m->capacity = 1;
        text_format(id, sizeof(id), "%s/n%d/tcp", name, node + 1);
        core_set_check_id(core, 2 * i + node, id);
        core_check(core, 2 * i + node)->failover = true;
        core_check(core, 2 * i + node)->target = 2 * i + node;
    }
    if (!site->has_vips)
        return;
    struct vip *vip = core_vip(core, i);
    text_format(vip->name, sizeof(vip->name), "ip%d", i);
    text_format(vip->address, sizeof(vip->address), "10.0.%d.%d", i / 200, 1 + i % 200);
    text_copy(vip->interface, sizeof(vip->interface), "eth0");
    vip->service = i;
    vip->lease_ms = 3000;
    vip->load = 1;
}

static int32_t count_active_on(int32_t node)
{
    int32_t count = 0;
    for (int32_t i = 0; i < core_service_count(b.core); i++)
        count += core_service(b.core, i)->active == 2 * i + node &&
                 core_service(b.core, i)->phase == PHASE_STEADY;
    return count;
}

static void open_site(const struct site *site)
{
    uint32_t count = (uint32_t)site->services;
    struct core_shape shape = {.nodes = 2,
                               .services = count,
                               .members = 2 * count,
                               .checks = 2 * count,
                               .vips = site->has_vips ? count : 0};
    b = (struct bench){.core = core_init(malloc(core_size(&shape)), &shape),
                       .at_ms = BENCH_START_MS};
    b.core->rules = core_rules_max;
    for (int32_t i = 0; i < 2; i++) {
        text_format(core_node(b.core, i)->name, NAME_SIZE, "n%d", i + 1);
        text_format(core_node(b.core, i)->address, TEXT_SIZE, "10.9.0.%d", i + 1);
    }
    for (int32_t i = 0; i < site->services; i++)
        fill_service(b.core, site, i);
    ck_assert(core_adopt(b.core, NULL, ++b.index, b.at_ms, 0, &b.effects, b.refusal));
    bench_leader(&b, 1);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    for (uint32_t i = 0; i < shape.checks; i++)
        bench_say(&b, 1, i, STATE_OK);
    ck_assert(forecast_run(b.core, &(struct forecast){.count = 0}, &effects, NULL, NULL));
    ck_assert_int_eq(count_active_on(0), site->services);
    b.index = b.core->index;
    b.at_ms = b.core->at_ms + 60000;
}

static void close_site(void)
{
    bench_close(&b);
}

static void assert_outcome_of_losing_n1(enum failure_result result, enum failure_setting setting)
{
    const struct failure_scenario scenario = {.failures = {{FAILURE_NODE, 0}}, .count = 1};
    ck_assert(failure_play(b.core, &scenario, &effects, outcomes).is_complete);
    for (int32_t i = 0; i < core_service_count(b.core); i++) {
        ck_assert_str_eq(failure_result_name(outcomes[i].result), failure_result_name(result));
        ck_assert_str_eq(failure_setting_name(outcomes[i].setting), failure_setting_name(setting));
    }
}

static bool forecast_losing_n1(void)
{
    const struct forecast forecast = {.wishes = {{FORECAST_DOWN, NONE, 0}}, .count = 1};
    return forecast_run(b.core, &forecast, &effects, NULL, NULL);
}

TEST(test_all_services_move_to_their_standby, .rows = COUNT_OF(sites))
{
    open_site(&sites[_i]);
    assert_outcome_of_losing_n1(OUTCOME_MOVED, BLAME_NONE);
}

TEST(test_all_services_stay_down_without_a_standby, .rows = COUNT_OF(sites))
{
    open_site(&sites[_i]);
    bench_reach(&b, "n2", false);
    assert_outcome_of_losing_n1(OUTCOME_DOWN, BLAME_STANDBY);
}

TEST(test_a_forecast_moves_all_services, .rows = COUNT_OF(sites))
{
    open_site(&sites[_i]);
    ck_assert(forecast_losing_n1());
    ck_assert_int_eq(count_active_on(1), sites[_i].services);
}

TEST(test_a_forecast_ends_without_a_standby, .rows = COUNT_OF(sites))
{
    open_site(&sites[_i]);
    bench_reach(&b, "n2", false);
    ck_assert(forecast_losing_n1());
    for (int32_t i = 0; i < sites[_i].services; i++)
        ck_assert_int_eq(core_service(b.core, i)->verdict, STATE_CRITICAL);
}

SUITE(.teardown = close_site);

/* Drains whose commands fail. */
#include "tests/plan/stack.h"

SUITE(.teardown = stack_close);

TEST(test_rule_57_a_drain_that_cannot_start_the_group_is_undone, .rows = 2)
{
    stack_open((struct stack){.is_group = true});
    failing = _i == 0 ? "start files n2, " : "start web n2, ";
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    ck_assert_ptr_nonnull(strstr(stack_carry_out(), "stop files n2, " STARTS_ON("n1")));
    expect_all_on(0);
    ck_assert_int_eq(service(FILES)->rule, RULE_DRAIN_UNDONE);
    bench_wait(&b, 300000);
    expect("");
    ck_assert_int_eq(service(FILES)->rule, RULE_DRAIN_UNDONE);
    failing = "";
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    expect(STOPS "stop files n1, " STARTS_ON("n2"));
}

TEST(a_complete_drain_is_never_undone)
{
    stack_open((struct stack){.is_group = true});
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    expect(STOPS "stop files n1, " STARTS_ON("n2"));
    failing = "start web n2, ";
    bench_ask(&b, VERB_RESTART, "app", "");
    stack_carry_out();
    bench_wait(&b, 20000);
    ck_assert_ptr_null(strstr(stack_carry_out(), "n1"));
}

TEST(a_repeated_drain_tries_a_failed_stop_again_at_once, .rows = 2)
{
    stack_open((struct stack){.is_group = true});
    failing = _i == 0 ? "stop files n1, " : "stop app n1, ";
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    stack_carry_out();
    bench_wait(&b, 5000);
    stack_carry_out();
    expect_all_on(0);
    failing = "";
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    expect(STOPS "stop files n1, " STARTS_ON("n2"));
}

TEST(a_failback_that_cannot_start_the_group_is_always_undone_and_seldom_repeated)
{
    stack_open((struct stack){.is_group = true});
    struct service_settings *settings = service_settings(core_service(b.core, FILES));
    settings->hold_down_ms = 60000;
    settings->moves_window_ms = 3600000;
    settings->moves_max = 8;
    bench_ask(&b, VERB_FAILOVER, "files", "n2");
    stack_carry_out();
    failing = "start web n1, ";
    for (int i = 0; i < 3; i++) {
        bench_ask(&b, VERB_FAILOVER, "files", "n1");
        stack_carry_out();
        expect_all_on(1);
        bench_wait(&b, 6000);
    }
    core_service(b.core, FILES)->failback_auto = true;
    bench_wait(&b, 1800000);
    expect("");
    failing = "";
    bench_wait(&b, 1900000);
    stack_carry_out();
    expect_all_on(0);
}

/* Stops that no failure causes: on request, and for a changed definition. */
#include "orchestrator/core/ledger/ledger.h"
#include "tests/plan/stack.h"

SUITE(.teardown = stack_close);

TEST(test_rule_55_a_stack_stays_stopped_until_it_is_started, .rows = 2)
{
    stack_open((struct stack){.is_group = _i});
    bench_ask(&b, VERB_STOP, "files", "");
    ck_assert_str_eq(stack_carry_out(), "stop web n1, stop app n1, stop files n1, ");
    for (uint32_t i = 0; i < MEMBERS; i++)
        bench_say(&b, 1, i, STATE_CRITICAL);
    bench_wait(&b, 3600000);
    ck_assert_str_eq(stack_carry_out(), "");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_FREE);
    ck_assert_int_eq(service(WEB)->verdict, STATE_OK);
    bench_ask(&b, VERB_START, "files", "");
    ck_assert_str_eq(stack_carry_out(), "start files n1, ");
    bench_say(&b, 1, FILES_N1, STATE_OK);
    ck_assert_str_eq(stack_carry_out(), "start app n1, ");
}

TEST(test_rule_56_a_changed_definition_restarts_the_stack_in_order)
{
    stack_open((struct stack){.is_group = true});
    ck_assert(ledger_note_redefinition(b.core, APP, 1));
    bench_wait(&b, 1);
    ck_assert_str_eq(stack_carry_out(), "stop web n1, stop app n1, start app n1, start web n1, ");
    ck_assert(!ledger_is_outdated(b.core, APP_N1));
}

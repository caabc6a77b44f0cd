/* Shared objects with kinds of checks: the example of ephor-plugins(7), taken from there, and those
 * that cannot be used. */
#include "checks/kinds.h"
#include "tests/harness/harness.h"
#include "tests/unit/server_fixture.h"

static struct observe t;

static void set_up(void)
{
    observe_init(&t);
    t.context.kinds = kinds_new(TEST_MODULES_OF_OTHERS);
}

static void tear_down(void)
{
    observe_close(&t);
    kinds_free(t.context.kinds);
}

static Ephor__Check check_of(const char *module)
{
    static char name[] = "name=orders", warning[] = "warning=100", type[] = "module";
    static char *params[] = {name, warning};
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.module = (char *)(uintptr_t)module;
    check.timeout_ms = 5000;
    check.params = params;
    check.n_params = 2;
    return check;
}

TEST(the_example_works)
{
    Ephor__Check check = check_of("queue");
    ASSERT_OBSERVED(observe_said(&t, &check, "LENGTH orders\n", "17\n", false), OK, "",
                    "17 are waiting");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " length=17;100;"));
    ASSERT_OBSERVED(observe_said(&t, &check, "LENGTH orders\n", "170\n", false), WARNING,
                    "threshold", "length is 170, wanted at most 100; 170 are waiting");
    ck_assert_str_eq(t.seen.o.items[0].name, "length");
    ASSERT_OBSERVED(observe_said(&t, &check, "LENGTH orders\n", "what?\n", false), CRITICAL,
                    "wrong", "tells no length");
    ck_assert(!t.seen.o.serves);
    ASSERT_OBSERVED(observe_said(&t, &check, "LENGTH orders\n", "1", false), CRITICAL, "closed",
                    "closed");
}

TEST(a_module_may_state_that_its_target_serves)
{
    Ephor__Check check = check_of("licence");
    ASSERT_OBSERVED(observe_said(&t, &check, "?\n", "1\n", false), CRITICAL, "wrong", "tomorrow");
    ck_assert(t.seen.o.serves && t.seen.o.item_count == 1);
    ASSERT_OBSERVED(observe_said(&t, &check, "?\n", "1", false), CRITICAL, "closed", "closed");
    ck_assert(!t.seen.o.serves && t.seen.o.item_count == 0);
}

TEST(what_cannot_be_used_is_told)
{
    Ephor__Check newer = check_of("newer"), missing = check_of("missing");
    char wanted[64];
    snprintf(wanted, sizeof(wanted),
             "newer.so' is made for version %d of the interface, this is %d", EPHOR_CHECK_API + 1,
             EPHOR_CHECK_API);
    ASSERT_OBSERVED(observe(&t, &newer), UNKNOWN, "unsupported", wanted);
    ASSERT_OBSERVED(observe(&t, &missing), UNKNOWN, "unsupported", "missing.so");
}

SUITE(.setup = set_up, .teardown = tear_down);

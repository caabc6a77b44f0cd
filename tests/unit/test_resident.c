/* Plugins that stay, in shell, Python and C: the same answers as when they are started each time.
 */
#include "checks/resident.h"
#include "tests/harness/harness.h"
#include "tests/unit/observe_fixture.h"

#include <stdio.h>

static struct observe t;
static bool is_gone;

static void set_up(void)
{
    clock_use_virtual();
    observe_init(&t);
    t.context.residents = residents_new(t.context.loop);
}

static void on_gone(void *data)
{
    is_gone = true;
    (void)data;
}

static bool look_gone(void *data)
{
    (void)data;
    return is_gone;
}

static void tear_down(void)
{
    is_gone = false;
    residents_stop(t.context.residents, on_gone, NULL);
    ck_assert(wait_until(t.context.loop, look_gone, NULL, 10000));
    observe_close(&t);
}

static char programs[3][256] = {TEST_PLUGINS "/resident_sh.sh", TEST_PLUGINS "/resident_py.py",
                                TEST_BUILT "/resident_c"};

static Ephor__Check check_of(char **argv, size_t count)
{
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__PLUGIN;
    check.argv = argv;
    check.n_argv = count;
    check.timeout_ms = 10000;
    check.timeout_state = EPHOR__STATE__STATE_CRITICAL;
    check.resident = true;
    return check;
}

TEST(answers_are_those_of_any_plugin, .rows = 3)
{
    char say[] = "say", code[] = "1", plain[] = "a b", tab[] = "x\ty\\z", line[] = "1\n2",
         none[] = "";
    char *argv[] = {programs[_i], say, code, plain, tab, none, line, plain};
    Ephor__Check check = check_of(argv, 8);
    for (int i = 0; i < 3; i++) {
        const struct observation *o = observe(&t, &check);
        ASSERT_OBSERVED(o, WARNING, "", "[a b][x\ty\\z][][1\n2][a b]");
        ck_assert_str_eq(o->perfdata, "n=5");
    }
    check.resident = false; /* and started by itself it says the same */
    ASSERT_OBSERVED(observe(&t, &check), WARNING, "", "[a b][x\ty\\z][][1\n2][a b]");
}

TEST(no_line_end_and_any_status, .rows = 3)
{
    static const struct {
        char code[4];
        Ephor__State state;
        const char *reason, *output;
    } cases[] = {
        {"0", EPHOR__STATE__STATE_OK, "", "bare"},
        {"4", EPHOR__STATE__STATE_UNKNOWN, "bad-exit", "exit status 4 is not one of 0 to 3: bare"},
        {"255", EPHOR__STATE__STATE_UNKNOWN, "bad-exit",
         "exit status 255 is not one of 0 to 3: bare"},
    };
    for (size_t i = 0; i < 3; i++) {
        char bare[] = "bare", code[4], *argv[] = {programs[_i], bare, code};
        Ephor__Check check = check_of(argv, 3);
        memcpy(code, cases[i].code, sizeof(code));
        const struct observation *o = observe(&t, &check);
        ck_assert_int_eq(o->state, cases[i].state);
        ck_assert_str_eq(o->reason, cases[i].reason);
        ck_assert_str_eq(o->output, cases[i].output);
    }
}

TEST(it_is_started_once, .rows = 3)
{
    char pid[] = "pid", *argv[] = {programs[_i], pid}, first[32];
    Ephor__Check check = check_of(argv, 2);
    snprintf(first, sizeof(first), "%.30s", observe(&t, &check)->output);
    for (int i = 0; i < 10; i++)
        ck_assert_str_eq(observe(&t, &check)->output, first);
    check.resident = false;
    ck_assert_str_ne(observe(&t, &check)->output, first);
}

TEST(who_hangs_or_dies_is_replaced)
{
    char hang[] = "hang", die[] = "die", say[] = "say", code[] = "0";
    char *argv[] = {programs[0], hang, code};
    Ephor__Check check = check_of(argv, 3);
    check.timeout_ms = 300;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "timeout", "no answer within 300ms");
    argv[1] = say;
    check.timeout_ms = 10000;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "(no output");
    argv[1] = die;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "", "(no output");
    argv[1] = say;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "(no output");
}

/* What it leaves unanswered is not its answer. */
TEST(who_ends_between_two_questions)
{
    char last[] = "last", say[] = "say", code[] = "2", word[] = "w";
    char *argv[] = {programs[0], last, code, word};
    Ephor__Check check = check_of(argv, 4);
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "(no output");
    argv[1] = say;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "", "[w]");
}

TEST(two_at_once_have_a_process_each)
{
    char hang[] = "hang", say[] = "say", code[] = "2", word[] = "w";
    char *argv[] = {programs[0], hang, code, word};
    struct observed other = {.calls = 0};
    Ephor__Check check = check_of(argv, 4);
    struct check_run *run = check_start(&t.context, &check, on_observed, &other);
    argv[1] = say;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "", "[w]");
    ck_assert_int_eq(other.calls, 0);
    check_cancel(run);
    ck_assert(wait_until(t.context.loop, is_observed, &other, 10000));
    ck_assert_str_eq(other.o.reason, "canceled");
}

TEST(a_program_that_is_not_there)
{
    char missing[] = "/no/such/plugin", *argv[] = {missing};
    Ephor__Check check = check_of(argv, 1);
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "not-found", "/no/such/plugin");
}

/* One that does not know how to stay is a plugin without arguments. */
TEST(one_that_does_not_stay)
{
    char program[] = TEST_PLUGINS "/exit_with.sh", *argv[] = {program};
    Ephor__Check check = check_of(argv, 1);
    const struct observation *o = observe(&t, &check);
    ck_assert_int_eq(t.seen.calls, 1);
    ck_assert_ptr_nonnull(o);
}

SUITE(.setup = set_up, .teardown = tear_down);

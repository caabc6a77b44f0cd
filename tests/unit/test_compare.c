/* Checks of type compare: three members, and what another check found on each of them. */
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"
#include "tests/unit/observe_fixture.h"

#include <stdio.h>

enum { MEMBERS = 3, POLICY_INDEX = 7 };

struct service { /* its policy: check "pos" of each member, then "same" of each */
    Ephor__Node nodes[MEMBERS];
    Ephor__Member members[MEMBERS];
    Ephor__Check checks[2 * MEMBERS];
    Ephor__Node *node_list[MEMBERS];
    Ephor__Member *member_list[MEMBERS];
    Ephor__Check *check_list[2 * MEMBERS];
    Ephor__Policy policy;
};

static struct observe t;
static struct service s;
static struct results *results;
static char *params[3];

static void make_policy(void)
{
    static char names[MEMBERS][8] = {"web1", "web2", "web3"};
    ephor__policy__init(&s.policy);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        ephor__node__init(&s.nodes[i]);
        ephor__member__init(&s.members[i]);
        s.nodes[i].name = names[i];
        s.members[i].node = i;
        s.node_list[i] = &s.nodes[i];
        s.member_list[i] = &s.members[i];
    }
    for (uint32_t i = 0; i < 2 * MEMBERS; i++) {
        Ephor__Check *check = s.check_list[i] = &s.checks[i];
        ephor__check__init(check);
        check->target = i % MEMBERS;
        check->interval_ms = 5000;
        check->timeout_ms = 1000;
        if (i < MEMBERS)
            continue;
        check->kind = EPHOR__CHECK_KIND__COMPARE;
        check->compare_count = MEMBERS;
        check->params = params;
        check->n_params = 3;
    }
    s.policy.nodes = s.node_list;
    s.policy.members = s.member_list;
    s.policy.checks = s.check_list;
    s.policy.n_nodes = s.policy.n_members = MEMBERS;
    s.policy.n_checks = 2 * MEMBERS;
}

static void set_up(void)
{
    clock_use_virtual();
    observe_init(&t);
    int fd = results_create();
    results = results_open(fd, true);
    ck_assert_ptr_nonnull(results);
    close(fd);
    make_policy();
    t.context.results = results;
    t.context.policy = &s.policy;
    t.context.policy_index = POLICY_INDEX;
}

static void tear_down(void)
{
    results_close(results);
    observe_close(&t);
}

static void compare(const char *value, const char *lag_max)
{
    static char of[] = "of=pos", values[64], lags[64];
    snprintf(values, sizeof(values), "value=%s", value);
    snprintf(lags, sizeof(lags), "lag_max=%s", lag_max);
    params[0] = of;
    params[1] = values;
    params[2] = lags;
}

static struct result result_of(const char *output, const char *perfdata)
{
    struct result result = {
        .policy_index = POLICY_INDEX, .runs = 1, .started_wall_ms = now_wall_ms()};
    text_copy(result.output, sizeof(result.output), output);
    text_copy(result.perfdata, sizeof(result.perfdata), perfdata);
    return result;
}

static void say(uint32_t member, const char *output)
{
    struct result result = result_of(output, "");
    results_write(results, member, &result);
}

static void measure(uint32_t member, const char *perfdata)
{
    struct result result = result_of("it answers", perfdata);
    results_write(results, member, &result);
}

static const struct observation *look(uint32_t member)
{
    return observe(&t, &s.checks[MEMBERS + member]);
}

TEST(all_have_the_same)
{
    compare("output", "");
    say(0, "v41\nand more");
    say(1, "v41");
    say(2, "v41\nand other things");
    ASSERT_OBSERVED(look(0), OK, "", "3 of 3 members have 'v41'");
    ASSERT_OBSERVED(look(2), OK, "", "3 of 3 members have 'v41'");
}

TEST(one_differs)
{
    compare("output", "");
    say(0, "v41");
    say(1, "v42");
    say(2, "v42");
    ASSERT_OBSERVED(look(0), CRITICAL, "differs", "it has 'v41', but 2 of 3 members have 'v42'");
    ASSERT_OBSERVED(look(1), OK, "", "it has 'v42', as 2 of 3 members");
    ASSERT_OBSERVED(look(2), OK, "", "it has 'v42', as 2 of 3 members");
}

TEST(without_a_majority_nobody_is_wrong)
{
    compare("output", "");
    say(0, "v41");
    say(2, "v42");
    ASSERT_OBSERVED(look(0), WARNING, "differs", "no value has a majority: web1 'v41', web3 'v42'");
    ASSERT_OBSERVED(look(1), UNKNOWN, "no-data", "check 'pos' has no output of this member");
    say(1, "v43");
    ASSERT_OBSERVED(look(1), WARNING, "differs", "web1 'v41', web2 'v43', web3 'v42'");
}

TEST(one_lags)
{
    compare("lsn", "100");
    measure(0, "time=0.1s lsn=90000000001500B;;;0");
    measure(1, "lsn=90000000001400B time=0.3s");
    measure(2, "'lsn'=90000000001399B");
    ASSERT_OBSERVED(look(0), OK, "", "it has 90000000001500, the highest");
    ASSERT_OBSERVED(look(1), OK, "", "100 behind the 90000000001500 of web1");
    ck_assert_str_eq(t.seen.o.perfdata, "lag=100;;100;0");
    ASSERT_OBSERVED(look(2), CRITICAL, "differs",
                    "it has 90000000001399, 101 behind the 90000000001500 of web1; at most 100");
}

TEST(figures_may_have_to_be_equal)
{
    compare("checksum", "");
    measure(0, "checksum=77c");
    measure(1, "checksum=78c");
    measure(2, "checksum=77c");
    ASSERT_OBSERVED(look(1), CRITICAL, "differs", "it has '78', but 2 of 3 members have '77'");
}

TEST(output_may_be_a_number)
{
    compare("output", "5");
    say(0, "1200 entries");
    say(1, "1190");
    say(2, "0/3000148");
    ASSERT_OBSERVED(look(0), OK, "", "it has 1200, the highest");
    ASSERT_OBSERVED(look(1), CRITICAL, "differs", "10 behind the 1200 of web1");
    ASSERT_OBSERVED(look(2), UNKNOWN, "no-data", "or it is no number");
}

/* What is old, of another policy, or a failure is no answer. */
TEST(others_have_no_answer)
{
    struct result result = result_of("v42", "");
    compare("output", "");
    say(0, "v41");
    ASSERT_OBSERVED(look(0), UNKNOWN, "no-data", "check 'pos' has no output of other members");
    result.started_wall_ms -= 3 * 5000 + 1000 + 1;
    results_write(results, 1, &result);
    ASSERT_OBSERVED(look(0), UNKNOWN, "no-data", "of other members");
    result = result_of("v42", "");
    result.policy_index--;
    results_write(results, 1, &result);
    ASSERT_OBSERVED(look(0), UNKNOWN, "no-data", "of other members");
    result = result_of("connection refused", "");
    result.state = EPHOR__STATE__STATE_CRITICAL;
    results_write(results, 1, &result);
    ASSERT_OBSERVED(look(0), UNKNOWN, "no-data", "of other members");
    result = result_of("v42", "");
    results_write(results, 1, &result);
    ASSERT_OBSERVED(look(0), WARNING, "differs", "web1 'v41', web2 'v42'");
}

TEST(only_the_daemon_can)
{
    compare("output", "");
    t.context.results = NULL;
    ASSERT_OBSERVED(look(0), UNKNOWN, "unsupported", "only a running ephord");
}

TEST(an_expiring_certificate_is_no_difference, .rows = 2)
{
    struct result result = result_of("the certificate expires in 2 days\nv1\nwarning below", "");
    result.state = _i == 0 ? EPHOR__STATE__STATE_WARNING : EPHOR__STATE__STATE_CRITICAL;
    result.serves = _i == 1;
    text_copy(result.reason, sizeof(result.reason), "certificate");
    compare("output", "");
    results_write(results, 0, &result);
    say(1, "v1");
    say(2, "v1");
    ASSERT_OBSERVED(look(0), OK, "", "3 of 3 members have 'v1'");
}

SUITE(.setup = set_up, .teardown = tear_down);

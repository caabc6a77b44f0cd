/* When the actor logs in again, and what it reports. */
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/fresh_logins.h"
#include "orchestrator/actor/login_attempt.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/login_results.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/clock.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"

WRAPPED(login_attempt_start);
WRAPPED(outbox_fresh_login);

enum { NODES = 500, STEP_MS = 1000, MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS };

static enum { WORKS, FAILS, DENIES, HANGS } sshd;
static struct actor actor;
static struct actor_node nodes[NODES];
static Ephor__Node settings[NODES], *pointers[NODES];
static Ephor__Policy policy;
static Ephor__FreshLogin reported;
static int attempts[NODES], reports, strikes;
static int64_t attempt_ms, strike_ms;

/* It also plays fail2ban, for which "PermitRootLogin no" counts twice. */
void __wrap_login_attempt_start(struct login_attempt *attempt, struct loop *loop,
                                const Ephor__Node *node, const Ephor__Vip *vip,
                                const struct identity *identities)
{
    (void)loop, (void)vip, (void)identities;
    ck_assert_int_gt(now_mono_ms(), attempt_ms);
    attempt_ms = now_mono_ms();
    attempts[node - settings]++;
    *attempt = (struct login_attempt){.is_denied = sshd == DENIES, .cause = "no"};
    if (sshd != HANGS)
        attempt->outcome = sshd == WORKS ? LOGIN_READY : LOGIN_FAILED;
    if (sshd != DENIES)
        return;
    strikes = 2 + (attempt_ms - strike_ms > 10L * MINUTE_MS ? 0 : strikes);
    strike_ms = attempt_ms;
    ck_assert_msg(strikes < 5, "the controller is banned");
}

void __wrap_outbox_fresh_login(struct actor *sender, Ephor__FreshLogin *result)
{
    (void)sender;
    reported = *result;
    reports++;
}

static void run(int64_t ms)
{
    for (; ms > 0; ms -= STEP_MS) {
        clock_advance(STEP_MS);
        fresh_logins_run(&actor);
    }
}

static void run_until_attempt(void)
{
    int before = attempts[0];
    for (int ms = 0; ms <= LOGIN_PAUSE_MS && attempts[0] == before; ms += STEP_MS)
        run(STEP_MS);
    ck_assert_int_eq(attempts[0], before + 1);
    run(STEP_MS);
}

static void add_node(uint32_t i, enum node_duty duty)
{
    nodes[i] = (struct actor_node){.next = actor.nodes,
                                   .actor = &actor,
                                   .number = i,
                                   .duty = duty,
                                   .phase = NODE_WARM,
                                   .since_ms = 1};
    text_format(nodes[i].name, sizeof(nodes[i].name), "n%u", i);
    pointers[i] = &settings[i];
    actor.nodes = &nodes[i];
}

static void begin(void)
{
    clock_use_virtual();
    policy.nodes = pointers;
    actor.policy = &policy;
    actor.rules = RULES_ALONE;
    add_node(0, DUTY_ADDRESSES);
}

SUITE(.setup = begin);

static void ask(uint64_t index)
{
    fresh_logins_request(&actor, &(Ephor__RecheckLogin){.index = index, .node = nodes[0].name});
    run(LOGIN_ASKED_MS + STEP_MS);
    ck_assert_uint_eq(reported.asked_index, index);
}

TEST(working_logins_are_rare_and_write_nothing_to_the_log)
{
    for (uint32_t i = 1; i < NODES; i++)
        add_node(i, DUTY_NONE);
    run(LOGIN_MONITORED_PERIOD_MS + MINUTE_MS);
    ck_assert_int_ge(attempts[0], 6L * 12 - 1);
    ck_assert_int_le(attempts[0], 6L * 16);
    for (uint32_t i = 1; i < NODES; i++)
        ck_assert_int_eq(attempts[i], 1);
    ck_assert_int_eq(reports, 0);
}

TEST(some_nodes_are_not_tested, .rows = 4)
{
    nodes[0].is_local = _i == 0;
    nodes[0].is_leaving = _i == 1;
    nodes[0].phase = _i == 2 ? NODE_WAITING : NODE_OPEN;
    actor.rules -= _i == 3;
    run(HOUR_MS);
    ck_assert_int_eq(attempts[0], 0);
}

TEST(only_a_lasting_failure_is_a_problem_and_its_repair_ends_it, .first = FAILS, .rows = 3)
{
    int64_t retry_ms = _i == DENIES ? LOGIN_PAUSE_MS + STEP_MS : MINUTE_MS;
    sshd = _i;
    run_until_attempt();
    run(LOGIN_RETRY_MS - 2 * STEP_MS);
    ck_assert_int_eq(reports, 1);
    ck_assert_uint_lt(reported.weight, LOGIN_WEIGHT_SURE);
    run(2 * retry_ms);
    ck_assert_uint_eq(reported.weight, LOGIN_WEIGHT_SURE);
    ck_assert_int_eq(nodes[0].phase, NODE_WARM);
    sshd = WORKS;
    run(retry_ms);
    ck_assert_uint_eq(reported.weight, 0);
}

TEST(no_number_of_requests_causes_a_ban)
{
    sshd = DENIES;
    for (uint64_t i = 1; i < 200; i++) {
        ask(i);
        ck_assert_uint_gt(reported.weight, 0);
        run((int64_t)(i * i % 800) * STEP_MS);
    }
}

TEST(a_request_or_a_new_session_ends_a_denial_at_once, .rows = 2)
{
    sshd = DENIES;
    for (int i = 0; i < 3; i++)
        run_until_attempt();
    sshd = WORKS;
    if (_i == 0)
        ask(1);
    else
        nodes[0].since_ms++;
    run(STEP_MS);
    ck_assert_uint_eq(reported.weight, 0);
}

TEST(a_node_may_be_removed_during_its_test)
{
    sshd = HANGS;
    run_until_attempt();
    actor.nodes = NULL;
    run(MINUTE_MS);
    ck_assert(actor.fresh_logins == NULL && reports == 0);
}

/* What a process that somebody took over could get done: SECURITY.md has the same table. */
#include "orchestrator/quorum/peers/message_permissions.h"
#include "tests/harness/harness.h"

#include <stdlib.h>

static struct callers callers;
static Ephor__RollRequest roll_request;

/* A message of that kind with a fact of that kind, if it is a proposal. */
static int judge_on_word(Ephor__Role role, int body, int fact_body, const char *token)
{
    static Ephor__Fact fact;
    static Ephor__Propose propose;
    Ephor__Caller caller = EPHOR__CALLER__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    struct errbuf e;
    ephor__fact__init(&fact);
    ephor__propose__init(&propose);
    fact.body_case = (Ephor__Fact__BodyCase)fact_body;
    propose.fact = &fact;
    caller.token = (char *)(uintptr_t)token;
    fact.roll_request = &roll_request;
    m.body_case = (Ephor__Message__BodyCase)body;
    m.propose = &propose;
    m.caller = token[0] == '\0' ? NULL : &caller;
    return message_check_permission(&callers, role, &m, -1, &e);
}

static int judge(Ephor__Role role, int body, int fact_body)
{
    return judge_on_word(role, body, fact_body, "");
}

static void set_up(void)
{
    callers = (struct callers){.token_count = 2, .passive_secret = "swordfish"};
    callers.tokens[0].role = TOKEN_OPERATE;
    callers.tokens[1].role = TOKEN_ADMIN;
    token_hash("operate", callers.tokens[0].hash);
    token_hash("admin", callers.tokens[1].hash);
}

enum { PROPOSE = EPHOR__MESSAGE__BODY_PROPOSE, LAST_BODY = 200, LAST_FACT = 200 };

/* All kinds of messages and facts that there are, but for these. */
TEST(nothing_else_is_taken)
{
    static const struct {
        Ephor__Role role;
        int bodies[3], facts[5];
    } allowed[] = {
        {EPHOR__ROLE__CHECKER,
         {EPHOR__MESSAGE__BODY_CHECKER_STATE, EPHOR__MESSAGE__BODY_RELAYED_RESULTS},
         {EPHOR__FACT__BODY_OPINIONS}},
        {EPHOR__ROLE__ACTOR,
         {EPHOR__MESSAGE__BODY_LEAD_HEARD, EPHOR__MESSAGE__BODY_LOGIN_RESULT},
         {EPHOR__FACT__BODY_OUTCOME, EPHOR__FACT__BODY_REACH, EPHOR__FACT__BODY_READY,
          EPHOR__FACT__BODY_ROLL_REPORT, EPHOR__FACT__BODY_POSITIONS}},
        {EPHOR__ROLE__STATUS,
         {EPHOR__MESSAGE__BODY_READ, EPHOR__MESSAGE__BODY_FORECASTS},
         {EPHOR__FACT__BODY_NOTIFICATION}},
        {EPHOR__ROLE__LAUNCHER, {0}, {0}},
    };
    for (size_t i = 0; i < sizeof(allowed) / sizeof(allowed[0]); i++) {
        for (int body = 1; body < LAST_BODY; body++) {
            bool may = body == allowed[i].bodies[0] || body == allowed[i].bodies[1];
            if (body != PROPOSE)
                ck_assert_msg((judge(allowed[i].role, body, 0) == ERR_OK) == may, "%d sends %d",
                              (int)allowed[i].role, body);
        }
        for (int fact = 1; fact < LAST_FACT; fact++) {
            bool may = false;
            for (int k = 0; k < 5; k++)
                may |= fact == allowed[i].facts[k];
            ck_assert_msg((judge(allowed[i].role, PROPOSE, fact) == ERR_OK) == may,
                          "%d proposes %d", (int)allowed[i].role, fact);
        }
    }
}

TEST(people_are_taken_at_their_word)
{
    static const struct {
        int body, fact;
        const char *takes;
    } cases[] = {{PROPOSE, EPHOR__FACT__BODY_REQUEST, "operate"},
                 {PROPOSE, EPHOR__FACT__BODY_SILENCE_REQUEST, "operate"},
                 {EPHOR__MESSAGE__BODY_PASSIVE_RESULTS, 0, "operate"},
                 {EPHOR__MESSAGE__BODY_PASSIVE_RESULTS, 0, "swordfish"},
                 {EPHOR__MESSAGE__BODY_CLUSTER_REQUEST, 0, "admin"},
                 {EPHOR__MESSAGE__BODY_POLICY_ROLLBACK, 0, "admin"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const Ephor__Role role = EPHOR__ROLE__STATUS;
        ck_assert_int_eq(judge_on_word(role, cases[i].body, cases[i].fact, cases[i].takes), ERR_OK);
        ck_assert_int_eq(judge_on_word(role, cases[i].body, cases[i].fact, "made up"), ERR_DENIED);
        ck_assert_int_eq(
            judge_on_word(EPHOR__ROLE__CHECKER, cases[i].body, cases[i].fact, cases[i].takes),
            ERR_DENIED);
    }
    ck_assert_int_eq(
        judge_on_word(EPHOR__ROLE__STATUS, EPHOR__MESSAGE__BODY_CLUSTER_REQUEST, 0, "operate"),
        ERR_DENIED);
    ck_assert_int_eq(
        judge_on_word(EPHOR__ROLE__STATUS, PROPOSE, EPHOR__FACT__BODY_OPINIONS, "admin"),
        ERR_DENIED);
}

TEST(only_an_admin_makes_a_roll_advance)
{
    for (int verb = 0; verb < 10; verb++) {
        bool halts = verb == EPHOR__ROLL_VERB__ROLL_PAUSE || verb == EPHOR__ROLL_VERB__ROLL_CANCEL;
        const int fact = EPHOR__FACT__BODY_ROLL_REQUEST;
        roll_request.verb = (Ephor__RollVerb)verb;
        ck_assert_int_eq(judge_on_word(EPHOR__ROLE__STATUS, PROPOSE, fact, "admin"), ERR_OK);
        ck_assert_int_eq(judge_on_word(EPHOR__ROLE__STATUS, PROPOSE, fact, "operate"),
                         halts ? ERR_OK : ERR_DENIED);
    }
}

TEST(logins_and_links_have_only_the_configured_rights)
{
    Ephor__SilenceRequest silence = {.ticket = 1};
    Ephor__Fact fact = {.body_case = EPHOR__FACT__BODY_SILENCE_REQUEST,
                        .silence_request = &silence};
    Ephor__Propose propose = {.fact = &fact};
    Ephor__Caller caller = EPHOR__CALLER__INIT;
    Ephor__Message m = {
        .body_case = EPHOR__MESSAGE__BODY_PROPOSE, .propose = &propose, .caller = &caller};
    struct errbuf e;
    for (uint32_t i = 0; i < 64; i++) {
        callers.login_roles = i % 4;
        caller.login_roles = i / 4 % 4;
        callers.has_links = i / 16 % 2 == 1;
        silence.kind =
            i < 32 ? EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT : EPHOR__SILENCE_KIND__DOWNTIME;
        bool may = (callers.login_roles > TOKEN_OPERATE && caller.login_roles > TOKEN_OPERATE) ||
                   (callers.has_links && i < 32);
        ck_assert_int_eq(message_check_permission(&callers, EPHOR__ROLE__STATUS, &m, -1, &e),
                         may ? ERR_OK : ERR_DENIED);
    }
}

SUITE(.setup = set_up);

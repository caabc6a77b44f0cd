/* Diagnoses: each word, and what comes near it. Four nodes with two services, web and db: the
 * checks 0 to 3 are of web on n1 to n4, 4 to 7 of db; three controllers. */
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/diagnosis/diagnose.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { SEATS = 3, CHECKS = 8 };

static struct bench b;
static struct diagnosis d;

static void gather(const char *board)
{
    bench_board(&b, board);
    for (uint32_t seat = 1; seat <= strlen(board); seat++) {
        bench_presence(&b, seat, true, seat);
        for (uint32_t i = 0; i < CHECKS; i++)
            bench_see(&b, seat, i, STATE_OK, CAUSE_NONE);
        for (int32_t n = 0; n < 4; n++)
            bench_reach_from(&b, seat, core_node(b.core, n)->name, true);
    }
}

static void setup(void)
{
    struct draft draft = draft_pair();
    draft.nodes = 4;
    draft.services = 2;
    draft.vips = 0;
    for (int32_t n = 0; n < 4; n++)
        draft.members[0][n] = draft.members[1][n] = n + 1;
    bench_open(&b, &draft);
    gather("VVV");
    ck_assert_int_eq(core_check_count(b.core), CHECKS);
}

static void teardown(void)
{
    bench_close(&b);
}

static void all_see(uint32_t check, enum state state, enum cause cause)
{
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        bench_see(&b, seat, check, state, cause);
}

/* Nothing of the node answers this controller; with its SSH. */
static void loses(uint32_t seat, uint32_t node)
{
    bench_see(&b, seat, node, STATE_CRITICAL, CAUSE_SILENT);
    bench_see(&b, seat, node + 4, STATE_CRITICAL, CAUSE_UNREACHABLE);
    bench_reach_from(&b, seat, core_node(b.core, (int32_t)node)->name, false);
}

static void all_lose(uint32_t node)
{
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        loses(seat, node);
}

#define ASSERT_DIAGNOSIS(kind_, evidence_)                                                \
    ck_assert_msg(d.kind == DIAGNOSIS_##kind_ && strstr(d.evidence, evidence_) != NULL && \
                      (d.next[0] == '\0') == (d.kind == DIAGNOSIS_NONE),                  \
                  "%s, because '%s'; '%s'", diagnosis_name(d.kind), d.evidence, d.next)

#define ASSERT_CHECK(check_, kind_, evidence_) \
    do {                                       \
        diagnose_check(b.core, check_, &d);    \
        ASSERT_DIAGNOSIS(kind_, evidence_);    \
    } while (0)

#define ASSERT_NODE(node_, kind_, evidence_) \
    do {                                     \
        diagnose_node(b.core, node_, &d);    \
        ASSERT_DIAGNOSIS(kind_, evidence_);  \
    } while (0)

#define ASSERT_CONTROLLER(seat_, kind_, evidence_) \
    do {                                           \
        diagnose_controller(b.core, seat_, &d);    \
        ASSERT_DIAGNOSIS(kind_, evidence_);        \
    } while (0)

#define ASSERT_MEMBER(member_, kind_, evidence_) \
    do {                                         \
        diagnose_member(b.core, member_, &d);    \
        ASSERT_DIAGNOSIS(kind_, evidence_);      \
    } while (0)

static void nothing_else_is_wrong(int32_t node)
{
    for (int32_t n = 0; n < 4; n++)
        if (n != node)
            ASSERT_NODE(n, NONE, "");
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        ASSERT_CONTROLLER(seat, NONE, "");
    diagnose_all(b.core, &d);
    ASSERT_DIAGNOSIS(NONE, "");
}

/* ---------------------------------------------------------------- the service */

TEST(when_all_is_well_nothing_is_said)
{
    for (int32_t i = 0; i < CHECKS; i++)
        ASSERT_CHECK(i, NONE, "");
    for (int32_t i = 0; i < core_member_count(b.core); i++)
        ASSERT_MEMBER(i, NONE, "");
    nothing_else_is_wrong(NONE);
}

TEST(service_wrong)
{
    static const enum cause causes[] = {CAUSE_WRONG, CAUSE_REFUSED, CAUSE_BROKEN};
    static const char *const evidence[] = {"checks from c1, c2 and c3 get an unexpected result",
                                           "connections from c1, c2 and c3 are refused",
                                           "connections from c1, c2 and c3 are interrupted"};
    for (size_t i = 0; i < 3; i++) {
        all_see(0, STATE_CRITICAL, causes[i]);
        ASSERT_CHECK(0, WRONG, evidence[i]);
        ck_assert_ptr_nonnull(strstr(d.next, "on n1"));
        ASSERT_MEMBER(0, WRONG, "");
    }
    ASSERT_CHECK(1, NONE, "");
    ASSERT_NODE(0, NONE, "");
    nothing_else_is_wrong(0);
    bench_see(&b, 1, 1, STATE_CRITICAL, CAUSE_WRONG); /* an answer, although only one got it */
    ASSERT_CHECK(1, WRONG,
                 "checks from c1 get an unexpected result; checks from c2 and c3 succeed");
}

TEST(service_hung)
{
    all_see(0, STATE_CRITICAL, CAUSE_HUNG);
    ASSERT_CHECK(0, HUNG, "connections from c1, c2 and c3 are accepted but not answered");
    ASSERT_MEMBER(0, HUNG, "");
    nothing_else_is_wrong(0);
    bench_see(&b, 3, 0, STATE_CRITICAL, CAUSE_SILENT);
    ASSERT_CHECK(0, HUNG,
                 "connections from c1 and c2 are accepted but not answered; checks from c3 get no "
                 "answer"); /* most of them */
}

TEST(the_newest_answer_counts)
{
    all_see(0, STATE_CRITICAL, CAUSE_REFUSED);
    bench_doubt(&b, 1, 0, STATE_CRITICAL, STATE_OK, 1);
    ASSERT_CHECK(0, WRONG, "connections from c2 and c3 are refused; checks from c1 succeed");
}

TEST(over_limit)
{
    static const char *const cases[][2] = {
        {"/var is 99% full, 12 MiB free", "df -h"},
        {"DISK CRITICAL - free space: /var 12MiB (1% inode=80%);", "df -h"},
        {"97% of memory in use, 80 MiB available", "rss"},
        {"LOAD CRITICAL - total load average: 31.20, 20.02, 9.00", "vmstat"},
        {"0 processes are called cron", "ps -ef"},
        {"queue critical in 9 days; 312 jobs", "its graph"},
    };
    all_see(0, STATE_CRITICAL, CAUSE_WRONG);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        text_copy(core_change_check(b.core, core_check(b.core, 0))->text, TEXT_SIZE, cases[i][0]);
        ASSERT_CHECK(0, LIMIT, "");
        ck_assert_ptr_nonnull(strstr(d.next, cases[i][1]));
    }
}

TEST(service_slow)
{
    all_see(0, STATE_WARNING, CAUSE_SLOW);
    ASSERT_CHECK(0, SLOW, "slow");
    ASSERT_MEMBER(0, SLOW, "");
    nothing_else_is_wrong(0);
}

TEST(certificate)
{
    all_see(0, STATE_WARNING, CAUSE_CERTIFICATE);
    ASSERT_CHECK(0, CERTIFICATE, "certificate");
    nothing_else_is_wrong(0);
}

TEST(name_resolution)
{
    all_see(0, STATE_UNKNOWN, CAUSE_NAME);
    ASSERT_CHECK(0, NAME, "the name does not resolve on c1, c2 and c3");
    nothing_else_is_wrong(0);
}

TEST(what_is_not_told_is_unknown)
{
    all_see(0, STATE_CRITICAL, CAUSE_NONE);
    ASSERT_CHECK(0, UNKNOWN, "checks from c1, c2 and c3 do not succeed");
}

/* ---------------------------------------------------------------- the node */

TEST(node_dead)
{
    all_lose(0);
    ck_assert(bench_told(&b, EVENT_DIAGNOSIS,
                         "node down: checks from c1, c2 and c3 get no answer; SSH does not work"));
    ASSERT_NODE(0, DEAD, "SSH does not work");
    ASSERT_CHECK(0, DEAD, "checks from c1, c2 and c3 get no answer");
    ASSERT_CHECK(4, DEAD, "there is no route from c1, c2 and c3");
    ASSERT_MEMBER(0, DEAD, "");
    nothing_else_is_wrong(0);
    all_see(0, STATE_OK, CAUSE_NONE);
    ck_assert(bench_told(&b, EVENT_DIAGNOSIS, "'node down' no longer applies") ||
              b.core->controllers[0].diagnosis == DIAGNOSIS_NONE);
    ASSERT_NODE(0, NETWORK, "only some checks");
}

TEST(a_node_whose_ssh_works_is_not_dead)
{
    all_lose(0);
    bench_reach_from(&b, 2, "n1", true);
    ASSERT_NODE(0, NETWORK, "SSH works from c2");
    ASSERT_CHECK(0, NETWORK, "");
}

TEST(a_port_that_is_filtered_is_the_nodes_network)
{
    all_see(0, STATE_CRITICAL, CAUSE_SILENT);
    ASSERT_CHECK(0, NETWORK, "checks from c1, c2 and c3 get no answer");
    ASSERT_NODE(0, NETWORK, "only some checks from c1, c2 and c3 get an answer");
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        bench_reach_from(&b, seat, "n1", false);
    ASSERT_CHECK(0, NETWORK, ""); /* db is still heard */
    nothing_else_is_wrong(0);
}

TEST(partial_loss_is_the_nodes_network)
{
    all_see(0, STATE_WARNING, CAUSE_LOSS);
    ASSERT_CHECK(0, NETWORK, "some packets from c1, c2 and c3 are lost");
    nothing_else_is_wrong(0);
}

TEST(two_that_do_not_get_there_are_no_path_from_one)
{
    loses(1, 0);
    loses(2, 0);
    ASSERT_CHECK(0, NETWORK, "checks from c1 and c2 get no answer; checks from c3 succeed");
    ASSERT_NODE(0, NETWORK, "checks from c1 and c2 get no answer; checks from c3 get answers");
    nothing_else_is_wrong(0);
}

TEST(a_node_that_was_switched_off_has_no_problem_with_its_login)
{
    all_see(0, STATE_UNKNOWN, CAUSE_LOCAL); /* Its checks run over SSH. */
    all_see(4, STATE_UNKNOWN, CAUSE_LOCAL);
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        bench_reach_from(&b, seat, "n1", false);
    ASSERT_NODE(0, SSH, "SSH does not work");
    bench_ask(&b, VERB_FENCED, "", "n1");
    ASSERT_NODE(0, DEAD, "SSH does not work; n1 was switched off");
    ASSERT_MEMBER(0, DEAD, "n1 was switched off");
    all_see(0, STATE_OK, CAUSE_NONE); /* It runs again, but refuses the login. */
    ASSERT_NODE(0, SSH, "SSH does not work");
}

TEST(only_ssh_is_missing)
{
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        bench_reach_from(&b, seat, "n1", false);
    ASSERT_NODE(0, SSH, "SSH does not work");
    ck_assert_ptr_nonnull(strstr(d.next, "node add n1"));
    bench_reach_from(&b, 1, "n1", true);
    bench_reach_from(&b, 2, "n1", true);
    ASSERT_NODE(0, SSH, "SSH works from c1 and c2"); /* its checks from c3 get answers */
    ck_assert_ptr_nonnull(strstr(d.next, "on c3"));
    core_member(b.core, 0)->node = core_member(b.core, 4)->node = 1;
    stale_link(b.core);
    ASSERT_NODE(0, NONE, ""); /* a switch: nobody works on it */
}

/* ---------------------------------------------------------------- parents */

TEST(parent_failed)
{
    core_node(b.core, 1)->parents[0] = 0;
    core_node(b.core, 1)->parents[1] = 2;
    all_lose(0);
    all_lose(1);
    ASSERT_NODE(1, DEAD, ""); /* one of two parents is left */
    all_lose(2);
    ASSERT_NODE(1, PARENT, "get no answer");
    ASSERT_CHECK(1, PARENT, "");
    ASSERT_MEMBER(1, PARENT, "");
    ck_assert_ptr_nonnull(strstr(d.next, "check n1 and n3 first; n2 is reached through"));
    ASSERT_NODE(0, DEAD, "");
    all_see(1, STATE_CRITICAL, CAUSE_REFUSED); /* there is a way after all */
    ASSERT_CHECK(1, WRONG, "");
    ASSERT_CHECK(5, NETWORK, "");
}

/* ---------------------------------------------------------------- controllers */

TEST(path_from_one_controller)
{
    loses(1, 0);
    ASSERT_CHECK(0, PATH, "checks from c1 get no answer; checks from c2 and c3 succeed");
    ck_assert_ptr_nonnull(strstr(d.next, "on c1, try 'ip route get 10.9.0.1'"));
    ASSERT_NODE(0, PATH, "checks from c1 get no answer; checks from c2 and c3 get answers");
    nothing_else_is_wrong(0);
    bench_see(&b, 1, 1, STATE_CRITICAL, CAUSE_REFUSED); /* a firewall may refuse, too */
    ASSERT_CHECK(1, PATH, "connections from c1 are refused");
}

TEST(losing_the_only_node_is_no_being_cut_off)
{
    struct draft draft = draft_pair();
    draft.nodes = 1;
    draft.services = 2;
    draft.vips = 0;
    draft.members[0][1] = 0;
    draft.members[1][0] = 1;
    bench_close(&b);
    bench_open(&b, &draft);
    bench_board(&b, "VVV");
    for (uint32_t seat = 1; seat <= SEATS; seat++) {
        bench_presence(&b, seat, true, seat);
        bench_see(&b, seat, 0, seat == 3 ? STATE_CRITICAL : STATE_OK, CAUSE_SILENT);
        bench_see(&b, seat, 1, seat == 3 ? STATE_CRITICAL : STATE_OK, CAUSE_SILENT);
    }
    ASSERT_CONTROLLER(3, NONE, "");
    ASSERT_NODE(0, PATH, "checks from c3 get no answer; checks from c1 and c2 get answers");
}

TEST(two_controllers_each_with_one_path_lost)
{
    loses(1, 0);
    loses(2, 1);
    ASSERT_NODE(0, PATH, "checks from c1 get no answer");
    ASSERT_NODE(1, PATH, "checks from c2 get no answer");
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        ASSERT_CONTROLLER(seat, NONE, "");
}

TEST(a_single_bad_answer_says_nothing)
{
    bench_doubt(&b, 1, 0, STATE_OK, STATE_CRITICAL, 1);
    ASSERT_CHECK(0, NONE, "");
    ASSERT_NODE(0, NONE, "");
}

TEST(controller_cut_off_from_the_nodes)
{
    for (uint32_t node = 0; node < 3; node++)
        loses(3, node);
    ck_assert(bench_told(&b, EVENT_DIAGNOSIS, "controller disconnected: c3 gets no answer") ||
              b.core->controllers[2].diagnosis == DIAGNOSIS_CUT_OFF);
    ASSERT_CONTROLLER(3, CUT_OFF, "c3 gets no answer to 6 of its 8 checks; others do");
    ASSERT_CHECK(0, CUT_OFF, "checks from c3 get no answer; checks from c1 and c2 succeed");
    ASSERT_CONTROLLER(1, NONE, "");
    for (int32_t n = 0; n < 4; n++)
        ASSERT_NODE(n, NONE, "");
    all_see(0, STATE_CRITICAL, CAUSE_REFUSED); /* beside it, something else is seen */
    bench_see(&b, 3, 0, STATE_CRITICAL, CAUSE_SILENT);
    ASSERT_CHECK(0, WRONG, "connections from c1 and c2 are refused; checks from c3 get no answer");
}

TEST(half_of_the_checks_are_not_enough)
{
    loses(3, 0);
    loses(3, 1);
    ASSERT_CONTROLLER(3, NONE, "");
    ASSERT_CHECK(0, PATH, "");
}

TEST(controller_that_is_absent_or_blind_is_cut_off)
{
    bench_presence(&b, 3, false, 0);
    ck_assert(
        bench_told(&b, EVENT_DIAGNOSIS, "controller disconnected: c3 does not reach leader c1"));
    ASSERT_CONTROLLER(3, CUT_OFF, "c3 does not reach leader c1");
    bench_presence(&b, 3, true, 3);
    ck_assert(bench_told(&b, EVENT_DIAGNOSIS, "'controller disconnected' no longer applies"));
    ASSERT_CONTROLLER(3, NONE, "");
    bench_sight(&b, 2, false);
    ASSERT_CONTROLLER(2, CUT_OFF, "c2 reports that it cannot check (no uplink)");
}

TEST(controller_that_lags_is_ill)
{
    bench_calm(&b, 2, false);
    ASSERT_CONTROLLER(2, ILL, "c2 is lagging (slow timer)");
    ck_assert_ptr_nonnull(strstr(d.next, "vmstat"));
}

TEST(controller_without_dns_is_ill)
{
    bench_see(&b, 2, 0, STATE_UNKNOWN, CAUSE_NAME);
    ASSERT_CONTROLLER(2, ILL, "DNS on c2 does not resolve the name in web/n1/http");
    ASSERT_CHECK(0, ILL, "the name does not resolve on c2; checks from c1 and c3 succeed");
    ck_assert_ptr_nonnull(strstr(d.next, "on c2, check /etc/resolv.conf"));
}

TEST(controller_that_cannot_ask_is_ill)
{
    bench_see(&b, 2, 0, STATE_UNKNOWN, CAUSE_LOCAL);
    ASSERT_CONTROLLER(2, ILL, "c2 cannot run web/n1/http; others can");
    ASSERT_CHECK(0, ILL, "the check cannot be run on c2");
    all_see(0, STATE_UNKNOWN, CAUSE_LOCAL); /* a program that is missing everywhere */
    ASSERT_CHECK(0, ILL, "the check cannot be run on c1, c2 and c3");
    ASSERT_CONTROLLER(2, NONE, "");
}

TEST(a_rejected_check_points_to_its_login)
{
    all_see(0, STATE_UNKNOWN, CAUSE_WRONG);
    ASSERT_CHECK(0, WRONG, "c1, c2 and c3");
    ck_assert_ptr_nonnull(strstr(d.next, "the login and settings of web/n1/http"));
}

TEST(when_all_are_blind_nobody_sees)
{
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        bench_sight(&b, seat, false);
    ASSERT_CHECK(0, CUT_OFF, "no checks are possible from c1, c2 and c3");
    ASSERT_NODE(0, NONE, "");
}

TEST(who_is_alone_in_silence_knows_nothing)
{
    bench_presence(&b, 2, false, 0);
    bench_presence(&b, 3, false, 0);
    for (uint32_t node = 0; node < 4; node++)
        loses(1, node);
    ASSERT_CHECK(0, UNKNOWN, "checks from c1 get no answer");
    ASSERT_NODE(0, UNKNOWN, "checks from c1 get no answer; SSH does not work");
    bench_see(&b, 1, 3, STATE_OK, CAUSE_NONE);
    ASSERT_NODE(0, DEAD,
                "checks from c1 get no answer; SSH does not work"); /* it hears of another one */
}

TEST(before_anybody_looked_nothing_is_known)
{
    struct draft draft = draft_pair();
    bench_close(&b);
    bench_open(&b, &draft);
    ASSERT_CHECK(0, UNKNOWN, "there is no result yet");
    ASSERT_NODE(0, NONE, "");
    bench_board(&b, "VVV");
    bench_presence(&b, 1, true, 1);
    ASSERT_CHECK(0, UNKNOWN, "there is no result from c1, c2 and c3 yet");
    diagnose_all(b.core, &d);
    ASSERT_DIAGNOSIS(NONE, "");
}

/* ---------------------------------------------------------------- many at once */

/* The checks of db become node checks, so that nodes can be critical. */
static void look_at_nodes(void)
{
    for (int32_t i = 4; i < CHECKS; i++) {
        core_check(b.core, i)->scope = SCOPE_NODE;
        core_check(b.core, i)->target = i - 4;
    }
    stale_link(b.core);
    bench_wait(&b, 0);
}

TEST(many_fall_silent_at_once, .rows = 2)
{
    b.core->rules = _i == 0 ? RULES_HEALTH : RULES_HEALTH - 1;
    for (int32_t i = 4; i < CHECKS; i++)
        core_check(b.core, i)->failover = false;
    look_at_nodes();
    all_lose(0);
    all_lose(1);
    all_lose(2);
    diagnose_all(b.core, &d);
    ck_assert_int_eq(d.kind, _i == 0 ? DIAGNOSIS_MANY : DIAGNOSIS_NONE);
}

TEST(many_at_once)
{
    look_at_nodes();
    all_lose(0);
    bench_wait(&b, 4000);
    all_lose(1);
    diagnose_all(b.core, &d);
    ASSERT_DIAGNOSIS(NONE, "");
    bench_wait(&b, 4000);
    all_lose(2);
    diagnose_all(b.core, &d);
    ASSERT_DIAGNOSIS(MANY, "3 of 4 nodes became critical within 10 s");
    ck_assert_int_eq(b.core->diagnosis, DIAGNOSIS_MANY);
    bench_wait(&b, 60000);
    all_lose(3); /* much later: the others still fell together */
    diagnose_all(b.core, &d);
    ASSERT_DIAGNOSIS(MANY, "3 of 4 nodes");
    ASSERT_NODE(0, DEAD, "");
}

TEST(a_member_suffers_from_its_node)
{
    look_at_nodes();
    all_see(4, STATE_CRITICAL, CAUSE_WRONG); /* its load, perhaps */
    ASSERT_NODE(0, WRONG, "checks from c1, c2 and c3 get an unexpected result");
    ck_assert_int_eq(core_member(b.core, 0)->verdict, STATE_CRITICAL);
    ASSERT_MEMBER(0, WRONG, "checks from c1, c2 and c3 get an unexpected result");
}

TEST(one_after_the_other_is_not_many_at_once)
{
    look_at_nodes();
    for (uint32_t node = 0; node < 4; node++) {
        all_lose(node);
        bench_wait(&b, 6000);
    }
    diagnose_all(b.core, &d);
    ASSERT_DIAGNOSIS(NONE, "");
}

TEST(what_one_controller_sees_well_is_not_many_at_once)
{
    look_at_nodes();
    for (uint32_t node = 0; node < 4; node++) {
        loses(1, node);
        loses(2, node);
    }
    diagnose_all(b.core, &d);
    ASSERT_DIAGNOSIS(NONE, "");
}

/* ---------------------------------------------------------------- wording */

TEST(a_single_controller_adds_no_evidence)
{
    bench_board(&b, "V");
    bench_see(&b, 1, 0, STATE_CRITICAL, CAUSE_WRONG);
    ASSERT_CHECK(0, WRONG, "");
    ck_assert_str_eq(d.evidence, "");
}

TEST(commands_for_a_node_are_advised_only_if_a_login_works)
{
    all_see(0, STATE_CRITICAL, CAUSE_SILENT);
    ASSERT_CHECK(0, NETWORK, "");
    ck_assert_ptr_nonnull(strstr(d.next, "on n1, check 'ip -s link'"));
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        bench_reach_from(&b, seat, "n1", false);
    ASSERT_CHECK(0, NETWORK, "");
    ck_assert_ptr_null(strstr(d.next, "on n1"));
    ck_assert_ptr_nonnull(strstr(d.next, "on a controller, 'mtr 10.9.0.1'"));
}

/* `colons` is the number that the text may contain. */
static void assert_plain(const char *text, int colons)
{
    static const char *const internal[] = {
        "wrong",          "bad",       "ill",        "silent",  "hung",        "broken",
        "local",          "dead",      "seat",       "in part", "cut off",     "over limit",
        "node's network", "path from", "cannot see", "no SSH",  "many at once"};
    for (size_t i = 0; i < sizeof(internal) / sizeof(internal[0]); i++)
        ck_assert_msg(!text_has_word(text, internal[i]), "'%s' in '%s'", internal[i], text);
    for (const char *at = text; (at = strstr(at, ": ")) != NULL; at++)
        ck_assert_msg(colons-- > 0, "too many colons in '%s'", text);
}

static void assert_diagnoses_are_plain(void)
{
    struct diagnosis all[5];
    diagnose_check(b.core, 0, &all[0]);
    diagnose_member(b.core, 0, &all[1]);
    diagnose_node(b.core, 0, &all[2]);
    diagnose_controller(b.core, 1, &all[3]);
    diagnose_all(b.core, &all[4]);
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        assert_plain(all[i].evidence, 0);
        assert_plain(all[i].next, 1);
    }
    for (uint32_t i = 0; i < b.effects.count; i++) /* a decision is followed by its reason */
        assert_plain(b.effects.lines[i].text, b.effects.lines[i].event == EVENT_DECISION ? 2 : 1);
}

TEST(no_internal_word_reaches_people)
{
    for (enum diagnosis_kind kind = DIAGNOSIS_UNKNOWN; kind < DIAGNOSIS_COUNT; kind++) {
        assert_plain(diagnosis_label_of(diagnosis_name(kind)), 0);
        assert_plain(diagnosis_help(kind), 0);
    }
    for (enum cause cause = CAUSE_NONE; cause < CAUSE_COUNT; cause++) {
        assert_plain(cause_label_of(cause_name(cause)), 0);
        assert_plain(cause_help(cause), 0);
        for (uint32_t i = 0; i < SEATS * CHECKS; i++) { /* ever more checks fail */
            struct opinion_change change = {
                .check = i / SEATS, .state = STATE_CRITICAL, .text = "output", .cause = cause};
            bench_take(
                &b, (struct fact){.kind = FACT_OPINIONS,
                                  .opinions = {i % SEATS + 1, b.core->policy_index, &change, 1}});
            assert_diagnoses_are_plain();
        }
        gather("VVV");
    }
    bench_presence(&b, 3, false, 0);
    ASSERT_CONTROLLER(3, CUT_OFF, "");
    assert_plain(d.evidence, 0);
}

/* ---------------------------------------------------------------- the journal, the snapshot */

TEST(verdicts_are_told_with_their_word)
{
    bench_see(&b, 1, 0, STATE_CRITICAL, CAUSE_REFUSED);
    bench_see(&b, 2, 0, STATE_CRITICAL, CAUSE_REFUSED);
    ck_assert(bench_told(&b, EVENT_CHECK, "critical (was ok): refused (service problem)"));
    ck_assert(
        bench_told(&b, EVENT_MEMBER,
                   "is critical (was ok) according to check http: refused (service problem)"));
    all_see(0, STATE_OK, CAUSE_NONE);
    bench_see(&b, 1, 0, STATE_CRITICAL, CAUSE_HUNG);
    bench_see(&b, 2, 0, STATE_CRITICAL, CAUSE_HUNG);
    ck_assert(bench_told(&b, EVENT_CHECK, "critical (was ok): hung (service not responding)"));
    bench_see(&b, 1, 0, STATE_OK, CAUSE_NONE);
    ck_assert(bench_told(&b, EVENT_CHECK, "ok (was critical): none"));
}

TEST(a_new_leader_tells_nothing_again)
{
    all_lose(0);
    ck_assert_int_eq(core_node(b.core, 0)->diagnosis, DIAGNOSIS_DEAD);
    bench_leader(&b, 2);
    ck_assert(!bench_told(&b, EVENT_DIAGNOSIS, ""));
    for (uint32_t seat = 1; seat <= SEATS; seat++) {
        bench_presence(&b, seat, true, seat);
        ck_assert(!bench_told(&b, EVENT_DIAGNOSIS, ""));
    }
}

/* Another controller that reads the state now sees the same as those that were there all the time
 * and counted only what changed. */
static void compare_with_a_snapshot(void)
{
    size_t size = snapshot_size(b.core);
    void *bytes = malloc(size);
    snapshot_write(b.core, bytes);
    struct core *copy = malloc(core_size(&b.core->shape));
    memcpy(copy, b.core, core_size(&b.core->shape));
    for (int32_t n = 0; n < 4; n++) /* what a snapshot does not have */
        core_node(copy, n)->diagnosis = 0;
    copy->diagnosis = 0;
    for (int32_t i = 0; i < CHECKS; i++)
        memset(&core_check(copy, i)->answers, 0xff, sizeof(struct answers));
    for (int i = 0; i < CONTROLLERS_MAX; i++)
        memset(&copy->controllers[i].dissent, 0xff, sizeof(struct dissent));
    ck_assert(snapshot_read(copy, bytes, size));
    diagnose_report(copy, NULL);
    for (int32_t n = 0; n < 4; n++)
        ck_assert_int_eq(core_node(copy, n)->diagnosis, core_node(b.core, n)->diagnosis);
    for (int32_t i = 0; i < CHECKS; i++)
        ck_assert_int_eq(memcmp(&core_check(copy, i)->answers, &core_check(b.core, i)->answers,
                                sizeof(struct answers)),
                         0);
    for (int i = 0; i < CONTROLLERS_MAX; i++) {
        const struct controller_state *one = &copy->controllers[i], *two = &b.core->controllers[i];
        ck_assert_int_eq(one->diagnosis, two->diagnosis);
        ck_assert_int_eq(memcmp(&one->dissent, &two->dissent, sizeof(one->dissent)), 0);
    }
    ck_assert_int_eq(copy->diagnosis, b.core->diagnosis);
    free(bytes);
    free(copy);
}

TEST(a_snapshot_brings_the_same_diagnoses)
{
    look_at_nodes();
    for (uint32_t node = 0; node < 3; node++)
        all_lose(node);
    bench_presence(&b, 3, false, 0);
    compare_with_a_snapshot();
    ck_assert_int_eq(b.core->diagnosis, DIAGNOSIS_MANY);
}

TEST(whatever_happens_all_replicas_tell_the_same)
{
    uint32_t seed = 7;
    look_at_nodes();
    core_node(b.core, 3)->parents[0] = 0;
    core_node(b.core, 2)->parents[0] = 3;
    for (int step = 0; step < 20000; step++) {
        seed = seed * 1664525 + 1013904223;
        uint32_t seat = (seed >> 8) % SEATS + 1, check = (seed >> 12) % CHECKS;
        uint32_t what = (seed >> 16) % 64, any = (seed >> 24) % CAUSE_COUNT;
        const char *node = core_node(b.core, (int32_t)check % 4)->name;
        b.at_ms += seed >> 20;
        if (what == 0)
            bench_presence(&b, seat, any % 3 != 0, any % 2);
        else if (what == 1)
            bench_sight(&b, seat, any % 3 != 0);
        else if (what == 2)
            bench_calm(&b, seat, any % 3 != 0);
        else if (what == 3)
            bench_leader(&b, seat);
        else if (what < 14)
            bench_reach_from(&b, seat, node, any % 2 != 0);
        else if (what < 20)
            bench_doubt(&b, seat, check, STATE_OK, STATE_CRITICAL, any % 3);
        else if (what < 34)
            bench_see(&b, seat, check, STATE_OK, CAUSE_NONE);
        else
            bench_see(&b, seat, check, (enum state)(what % 4),
                      what < 54 ? CAUSE_SILENT : (enum cause)any);
        compare_with_a_snapshot();
    }
}

TEST(a_vip_that_nobody_holds)
{
    struct draft draft = draft_pair();
    bench_close(&b);
    bench_open(&b, &draft);
    bench_board(&b, "VVV");
    for (uint32_t seat = 1; seat <= SEATS; seat++)
        bench_presence(&b, seat, true, seat);
    core_check(b.core, 1)->scope = SCOPE_VIP;
    core_check(b.core, 1)->target = 0;
    core_vip(b.core, 0)->holder = NONE;
    stale_link(b.core);
    all_see(1, STATE_CRITICAL, CAUSE_SILENT);
    ASSERT_CHECK(1, UNKNOWN, "checks from c1, c2 and c3 get no answer; no node holds the address");
}

SUITE(.setup = setup, .teardown = teardown);

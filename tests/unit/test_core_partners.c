/* The partners of a grant, whose promises keep an address without a leader. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

static struct bench b;
static struct draft draft;

static const struct vip *vip(void)
{
    return core_vip(b.core, 0);
}

static void say(const char *node, enum promising promising, bool is_own_host)
{
    struct fact fact = {.kind = FACT_REACH, .reach = {1, node, true, GUARD_NFT, "", ""}};
    fact.reach.promising = (uint8_t)promising;
    fact.reach.is_own_host = is_own_host;
    bench_take(&b, fact);
}

static void lose(const char *node, enum keeping keeping)
{
    struct fact fact = {.kind = FACT_REACH, .reach = {1, node, false, GUARD_UNTOLD, "silent", ""}};
    fact.reach.keeping = (uint8_t)keeping;
    bench_take(&b, fact);
}

static void set_up(void)
{
    draft = draft_pair();
    draft.nodes = 3;
    draft.guarded_lease_ms = 1000;
}

static void start(void)
{
    bench_open(&b, &draft);
    for (int32_t i = 0; i < draft.nodes; i++)
        say(draft.node_names[i], PROMISING_UNTESTED, false);
    bench_settle(&b);
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

static void tear_down(void)
{
    bench_close(&b);
}

static void assert_partners(enum promises promises, const char *names)
{
    char text[TEXT_SIZE] = "";
    for (uint8_t i = 0; i < vip()->partner_count; i++)
        text_format(text + strlen(text), sizeof(text) - strlen(text), "%s",
                    core_node(b.core, vip()->partners[i])->name);
    ck_assert_int_eq(vip()->promises, promises);
    ck_assert_str_eq(text, names);
}

TEST(test_a_dead_member_is_left_out_until_it_is_back)
{
    draft.members[0][2] = 3;
    start();
    assert_partners(PROMISES_USED, "n2n3");
    ck_assert(partners_would_keep(b.core, vip()));
    lose("n3", KEEPING_UNTOLD);
    assert_partners(PROMISES_USED, "n2n3");
    ck_assert_int_eq(vip()->phase, VIP_HELD);
    ck_assert(!partners_would_keep(b.core, vip()));
    bench_say(&b, 1, 2, STATE_CRITICAL);
    assert_partners(PROMISES_USED, "n2");
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert(partners_would_keep(b.core, vip()));
    say("n3", PROMISING_UNTESTED, false);
    assert_partners(PROMISES_ENDING, "n2");
    bench_done(&b, ORDER_HOLD, "n1");
    assert_partners(PROMISES_USED, "n2n3");
}

static void switch_off(struct core *core)
{
    core_vip(core, 0)->has_no_promises = true;
}

TEST(test_promises_end_when_the_holder_has_confirmed_that, .rows = 3)
{
    start();
    draft.adjust = switch_off;
    if (_i == 0)
        ck_assert(bench_adopt(&b, &draft));
    else
        say(_i == 1 ? "n1" : "n2", PROMISING_NONE, false);
    assert_partners(PROMISES_ENDING, "n2");
    bench_done(&b, ORDER_HOLD, "n1");
    assert_partners(PROMISES_NONE, "");
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

TEST(test_a_new_member_is_no_partner_before_the_holder_has_given_up_the_old_ones)
{
    start();
    draft.members[0][2] = 3;
    ck_assert(bench_adopt(&b, &draft));
    assert_partners(PROMISES_ENDING, "n2");
    bench_done(&b, ORDER_HOLD, "n1");
    assert_partners(PROMISES_USED, "n2n3");
}

TEST(test_another_machine_under_the_name_of_a_partner_ends_no_promises)
{
    start();
    lose("n1", KEEPING_YES);
    draft.node_addresses[1] = "10.9.0.22";
    ck_assert(bench_adopt(&b, &draft));
    say("n2", PROMISING_UNTESTED, false);
    assert_partners(PROMISES_USED, "");
    ck_assert(vip_is_strict(b.core, vip()));
    say("n1", PROMISING_UNTESTED, false);
    bench_done(&b, ORDER_HOLD, "n1");
    assert_partners(PROMISES_USED, "n2");
    ck_assert(!vip_is_strict(b.core, vip()));
}

TEST(test_an_unreachable_holder_is_left_alone_while_it_keeps_the_address, .rows = 2)
{
    start();
    lose("n1", KEEPING_YES);
    ck_assert(bench_told(&b, EVENT_REACH, "keeps its addresses"));
    bench_wait(&b, 60000);
    ck_assert_int_eq(vip()->phase, VIP_HELD);
    ck_assert_int_ne(core_service(b.core, 0)->verdict, STATE_CRITICAL);
    if (_i == 0)
        lose("n1", KEEPING_NO);
    else
        bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(vip()->phase, VIP_RELEASING);
    assert_partners(PROMISES_USED, "n2");
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    assert_partners(PROMISES_USED, "n1");
}

TEST(test_unseen_promises_count_while_checks_show_the_partner_at_work)
{
    start();
    lose("n2", KEEPING_UNTOLD);
    lose("n1", KEEPING_UNSEEN);
    bench_wait(&b, 60000);
    bench_say(&b, 1, 1, STATE_WARNING);
    ck_assert(!vip_is_missing(b.core, vip()));
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_CRITICAL);
    bench_say(&b, 1, 1, STATE_OK); /* That brings no address back. */
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_CRITICAL);
}

TEST(test_a_new_leader_probes_before_it_puts_an_address_back, .rows = 2)
{
    start();
    bench_wait(&b, 60000);
    if (_i == 1)
        bench_leader(&b, 1);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_ENDED);
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_int_eq(vip()->is_proven, _i == 0);
}

TEST(test_a_leader_that_sees_nothing_brings_no_expired_address_back)
{
    start();
    lose("n2", KEEPING_UNTOLD);
    lose("n1", KEEPING_NO);
    lose("n1", KEEPING_UNSEEN);
    bench_wait(&b, 60000);
    ck_assert(vip_is_missing(b.core, vip()));
}

TEST(test_an_address_is_missing_as_soon_as_its_holder_is_off, .rows = 2)
{
    start();
    bench_ask(&b, VERB_PAUSE, "web", "");
    lose("n1", _i == 0 ? KEEPING_NO : KEEPING_UNSEEN);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_OK);
    bench_ask(&b, VERB_FENCED, "", "n1");
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_CRITICAL);
}

TEST(test_the_lease_of_a_former_member_is_seen_to_expire)
{
    start();
    draft.members[0][0] = 3;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_int_eq(vip()->holder, 0);
    lose("n1", KEEPING_NO);
    ck_assert_int_le(core_next_deadline(b.core), vip_expiry_ms(b.core, vip()));
}

static void outlast_elections(struct core *core)
{
    core_vip(core, 0)->guarded_lease_ms = 6000;
    core_vip(core, 0)->partnered_lease_ms = 1000;
}

TEST(test_a_lease_is_shorter_than_an_election_only_while_promises_work, .rows = 3)
{
    draft.adjust = outlast_elections;
    start();
    ck_assert_uint_eq(vip()->granted_lease_ms, 6000);
    say("n1", PROMISING_WORKS, false);
    bench_done(&b, ORDER_HOLD, "n1");
    say("n1", PROMISING_UNTESTED, false); /* A new session has not tested the port yet. */
    ck_assert_uint_eq(vip()->granted_lease_ms, 1000);
    ck_assert_uint_lt(vip()->wait_ms, 2000);
    if (_i == 0)
        say("n1", PROMISING_BLOCKED, false);
    else if (_i == 1)
        lose("n2", KEEPING_UNTOLD);
    else
        say("n2", PROMISING_WORKS, true);
    ck_assert_uint_eq(vip()->granted_lease_ms, 6000);
}

TEST(test_earlier_rules_know_no_partners)
{
    bench_open(&b, &draft);
    b.core->rules = RULES_PROMISES - 1;
    say("n1", PROMISING_WORKS, false);
    say("n2", PROMISING_WORKS, false);
    bench_settle(&b);
    assert_partners(PROMISES_NONE, "");
}

TEST(test_a_snapshot_has_the_partners)
{
    start();
    lose("n1", KEEPING_YES);
    size_t size = snapshot_size(b.core);
    void *bytes = malloc(size);
    snapshot_write(b.core, bytes);
    free(b.core);
    b.core = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(b.core, bytes, size));
    free(bytes);
    assert_partners(PROMISES_USED, "n2");
    ck_assert(partners_keep(b.core, vip()));
    ck_assert(!partners_want_regrant(b.core, vip()));
}

SUITE(.setup = set_up, .teardown = tear_down);

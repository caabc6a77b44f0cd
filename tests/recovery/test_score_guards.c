/* Rule 34 for resource agents: promotion scores, and the only current copy. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

enum { N1, N2, N3, GOOD = SCORE_ZERO + 1000 };

static struct bench b;
static struct draft draft;

static void make_promotable(struct core *core)
{
    struct service *s = core_service(core, 0);
    s->can_promote = s->can_demote = s->has_scores = true;
}

static void setup(void)
{
    draft = draft_pair();
    draft.nodes = draft.members[0][N3] = 3;
    draft.vips = 0;
    bench_open(&b, &draft);
    bench_settle(&b);
    draft.adjust = make_promotable;
    ck_assert(bench_adopt(&b, &draft));
    bench_wait(&b, 60000);
}

static void teardown(void)
{
    bench_close(&b);
}

SUITE(.setup = setup, .teardown = teardown);

static void report(const char *node, uint32_t score, enum copies copies)
{
    struct member_ready member = {
        .service = "web", .is_of_agent = true, .score = score, .copies = copies};
    bench_take(&b, (struct fact){.kind = FACT_READY, .ready = {1, node, &member, 1}});
}

TEST(the_log_remembers_that_the_agent_reports_promotions)
{
    struct member_ready member = {.service = "web", .is_of_agent = true, .has_led = true};
    ck_assert(!core_service_more(b.core, core_service(b.core, 0))->tells_roles);
    bench_take(&b, (struct fact){.kind = FACT_READY, .ready = {1, "n1", &member, 1}});
    report("n1", SCORE_UNSET, COPIES_UNKNOWN);
    ck_assert(bench_adopt(&b, &draft));
    ck_assert(core_service_more(b.core, core_service(b.core, 0))->tells_roles);
}

static const struct {
    uint32_t second, third;
    int32_t best;
} choices[] = {
    {SCORE_UNSET, SCORE_UNSET, N2},
    {SCORE_UNSET, GOOD, N2},
    {GOOD, GOOD, N2},
    {GOOD, GOOD + 1, N3},
    {SCORE_WITHDRAWN, SCORE_UNSET, N3},
    {SCORE_WITHDRAWN, SCORE_ZERO, N3},
    {SCORE_WITHDRAWN, SCORE_WITHDRAWN, NONE},
};

TEST(the_score_comes_before_the_priority, .rows = COUNT_OF(choices))
{
    report("n2", choices[_i].second, COPIES_UNKNOWN);
    report("n3", choices[_i].third, COPIES_UNKNOWN);
    ck_assert_int_eq(fit_best(b.core, 0, N1), choices[_i].best);
}

TEST(standbys_are_outdated_until_the_sole_copy_has_a_replica)
{
    char text[LINE_SIZE];
    report("n1", GOOD, COPIES_SOLE);
    report("n1", GOOD, COPIES_UNKNOWN);
    report("n2", GOOD, COPIES_REPLICATED);
    report("n2", GOOD, COPIES_SOLE);
    ck_assert_int_eq(fit_best(b.core, 0, N1), NONE);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_WARNING);
    ck_assert_ptr_nonnull(strstr(replication_problem(b.core, 0, text), "n2 is outdated"));
    report("n1", GOOD, COPIES_REPLICATED);
    ck_assert_int_eq(fit_best(b.core, 0, N1), N2);
}

TEST(a_move_returns_if_the_demotion_finds_no_replica)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    report("n1", GOOD, COPIES_SOLE);
    bench_done(&b, ORDER_DEMOTE, "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_PROMOTE, "n1"), 0);
}

TEST(a_loss_is_accepted_for_one_move)
{
    report("n1", GOOD, COPIES_SOLE);
    bench_take(&b, (struct fact){
                       .kind = FACT_REQUEST,
                       .request = {VERB_FAILOVER, "web", "n2", "ann", "", .accepts_loss = true}});
    bench_done(&b, ORDER_DEMOTE, "n1");
    report("n2", GOOD, COPIES_SOLE);
    bench_done(&b, ORDER_PROMOTE, "n2");
    ck_assert_int_eq(fit_best(b.core, 0, N2), NONE);
    ck_assert(!core_member_more(b.core, core_member(b.core, N2))->accepts_loss);
}

TEST(the_sole_copy_is_remembered_as_long_as_the_agent_promotes)
{
    report("n1", SCORE_UNSET, COPIES_SOLE);
    ck_assert(bench_adopt(&b, &draft));
    void *bytes = malloc(snapshot_size(b.core));
    struct core *restored = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(restored, bytes, snapshot_write(b.core, bytes)));
    ck_assert_int_eq(fit_best(restored, 0, N1), NONE);
    free(restored);
    free(bytes);
    draft.adjust = NULL;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_int_eq(fit_best(b.core, 0, N1), N2);
}

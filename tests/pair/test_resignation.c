/* A controller whose disk does not work: when it gives up, and when the other one goes on alone. */
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/members/votes.h"
#include "orchestrator/quorum/pair/resignation.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"
#include "tests/pair/pair_fixture.h"

WRAPPED(cluster_talk);

static Ephor__Resignation sent;
static int sent_count;

int __wrap_cluster_talk(struct quorum *q, uint32_t to, const Ephor__Talk *talk)
{
    (void)q, (void)to;
    if (talk->body_case == EPHOR__TALK__BODY_RESIGNATION) {
        sent = *talk->resignation;
        sent_count++;
    }
    return ERR_OK;
}

static void setup(void)
{
    pair_setup();
    world.controllers[OWN].wanted = world.controllers[OTHER].wanted = EPHOR__MEMBER_KIND__VOTER;
    quorum.machine.core->rules = RULES_ALONE;
}

SUITE(.setup = setup, .teardown = pair_teardown);

static void receive(bool is_answer, int64_t answered_ms)
{
    const Ephor__Resignation message = {.is_answer = is_answer, .answered_ms = answered_ms};
    resignation_on_talk(&quorum, world.controllers[OTHER].id, &message);
}

static const struct offer {
    bool offers, gives_up;
    bool is_brief, is_sole_voter, recovers, leads;
} offers[] = {
    {true, .gives_up = true},
    {true, true, .leads = true},
    {true, false, .recovers = true},
    {false, false, .is_brief = true},
    {false, false, .is_sole_voter = true},
};

TEST(it_gives_up_only_when_the_other_one_has_answered, .rows = COUNT_OF(offers))
{
    const struct offer *row = &offers[_i];
    if (row->is_sole_voter)
        world.controllers[OTHER].kind = EPHOR__MEMBER_KIND__LEARNER;
    quorum.is_leading = row->leads;
    quorum.is_storage_ok = false;
    resignation_work(&quorum);
    world.now_ms += row->is_brief ? 1999 : 2000;
    resignation_work(&quorum);
    ck_assert_int_eq(sent_count, row->offers);
    ck_assert(!quorum.resignation.has_given_up);
    quorum.is_storage_ok = row->recovers;
    receive(true, 77);
    ck_assert_int_eq(votes_may_exchange(&quorum, world.controllers[OTHER].id), !row->gives_up);
    ck_assert_int_eq(quorum.pair.is_leaderless, !row->gives_up);
    ck_assert_int_eq(sent.answered_ms, row->gives_up && !row->leads ? 77 : 0);
}

WRAPPED(engine_receive);

static uint32_t last_sender;

void __wrap_engine_receive(struct engine *engine, uint32_t from, const void *bytes, size_t size)
{
    (void)engine, (void)bytes, (void)size;
    last_sender = from;
}

TEST(the_log_does_not_reach_a_controller_that_has_given_up, .rows = 2)
{
    last_sender = 0;
    quorum.resignation.has_given_up = _i == 1;
    cluster_receive_log(&quorum, 2, NULL, 0);
    ck_assert_uint_eq(last_sender, _i == 1 ? 0 : 2);
}

static const struct consent {
    bool answers, takes_over;
    bool has_bad_disk, has_given_up, is_stopping, has_old_rules, is_no_pair, reaches_less;
    bool has_leader, was_heard, lacks_holder, has_gateway;
} consents[] = {
    {true, .takes_over = true},
    {false, false, .has_bad_disk = true},
    {false, false, .has_given_up = true},
    {false, false, .is_stopping = true},
    {false, false, .has_old_rules = true},
    {false, false, .is_no_pair = true},
    {false, false, .reaches_less = true},
    {true, false, .has_leader = true},
    {true, false, .was_heard = true},
    {true, false, .lacks_holder = true},
    {true, true, .lacks_holder = true, .has_gateway = true},
};

TEST(the_other_one_takes_over_when_its_answer_returns, .rows = COUNT_OF(consents))
{
    const struct consent *row = &consents[_i];
    quorum.is_storage_ok = !row->has_bad_disk;
    quorum.resignation.has_given_up = row->has_given_up;
    quorum.stop.has_begun = row->is_stopping;
    quorum.machine.core->rules -= row->has_old_rules;
    world.members.is_pair = !row->is_no_pair;
    core_node(quorum.machine.core, OTHER)->reach_by[OTHER] = REACH_UP;
    core_node(quorum.machine.core, OTHER)->reach_by[OWN] =
        row->reaches_less ? REACH_DOWN : REACH_UP;
    quorum.pair.is_leaderless = !row->has_leader;
    quorum.pair.has_report = true;
    quorum.pair.holds_unreached = row->lacks_holder;
    if (row->has_gateway)
        pair_use_gateway();
    receive(false, 0);
    ck_assert_int_eq(sent.answered_ms, row->answers ? START_MS : 0);
    ck_assert(!world.has_gone_alone);
    world.status.heard_ms = row->was_heard ? START_MS : START_MS - 1;
    receive(false, START_MS);
    ck_assert_int_eq(world.has_gone_alone, row->takes_over);
}

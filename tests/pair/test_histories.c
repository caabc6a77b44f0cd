/* What a history weighs, and which dropped ones the state machine reports. */
#include "orchestrator/machine/log_forks.h"
#include "orchestrator/proto/envelope.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"
#include "tests/pair/pair_fixture.h"
#include "tests/unit/core_fixture.h"

WRAPPED(engine_set_weight);

SUITE(.setup = pair_setup, .teardown = pair_teardown);

static uint32_t claimed;

void __wrap_engine_set_weight(struct engine *engine, uint32_t weight)
{
    (void)engine;
    claimed = weight;
}

static void lead_alone(bool is_stale)
{
    static uint32_t voters[] = {1, 2};
    static Ephor__Generation both = {.voters = voters, .n_voters = 2};
    static Ephor__Generation alone = {.voters = voters, .n_voters = 1, .id = 5};
    static Ephor__Generation *list[] = {&both, &alone};
    alone.origin = is_stale ? EPHOR__ORIGIN__ORIGIN_STALE : EPHOR__ORIGIN__ORIGIN_PRESUMED;
    world.members.generations = list;
    world.members.n_generations = 2;
    world.members.alone_wall_ms = 1;
    world.controllers[OTHER].kind = EPHOR__MEMBER_KIND__LEARNER;
    quorum.is_leading = true;
    quorum.term = TERM;
}

TEST(data_outweighs_changes_which_outweigh_standing_in)
{
    uint32_t previous = takeover_weight(&quorum);
    for (uint8_t rank = 0; rank < 4 * (STAKE_PROMOTED + 1); rank++) {
        lead_alone(rank % 2 == 1);
        quorum.machine.core->parting =
            (struct parting){.partner = 2, .index = 9, .stake = rank / 4};
        quorum.machine.changed_index = rank % 4 < 2 ? 8 : 9;
        abandon_work(&quorum);
        ck_assert(claimed > previous && claimed < WEIGHT_SHARED);
        previous = claimed;
    }
}

TEST(an_accepted_loss_weighs_as_much_as_a_promotion)
{
    lead_alone(true);
    quorum.machine.core->parting = (struct parting){.partner = 2, .index = 9, .is_accepted = true};
    ck_assert_uint_eq(takeover_weight(&quorum), WEIGHT_STAND_IN + STAKE_PROMOTED * WEIGHT_STAKE);
}

TEST(before_its_first_fact_a_sole_voter_holds_data_and_claims_no_weight)
{
    lead_alone(false);
    ck_assert(!history_facts_are_pending(&quorum));
    quorum.term++;
    claimed = 1;
    abandon_work(&quorum);
    ck_assert(history_facts_are_pending(&quorum) && claimed == 0);
}

static const struct report {
    enum stake own, dropped;
    bool is_problem, has_changes;
} reports[] = {
    {STAKE_SERVED, STAKE_NONE, true, .has_changes = true},
    {STAKE_SERVED, STAKE_SERVED, .is_problem = false},
    {STAKE_PROMOTED, STAKE_SERVED, .is_problem = true},
    {STAKE_FENCED, STAKE_FENCED, .is_problem = true},
};

TEST(a_dropped_history_of_value_is_listed_once_until_it_is_cleared, .rows = COUNT_OF(reports))
{
    static struct effects effects;
    struct machine *machine = &quorum.machine;
    Ephor__DroppedHistory dropped = EPHOR__DROPPED_HISTORY__INIT;
    Ephor__HistoryChange report = {.body_case = EPHOR__HISTORY_CHANGE__BODY_DROPPED,
                                   .dropped = &dropped};
    Ephor__HistoryChange clear = {.body_case = EPHOR__HISTORY_CHANGE__BODY_CLEARED_BY,
                                  .cleared_by = quorum.controller_name};
    struct bench b;
    struct draft draft = draft_pair();
    bench_open(&b, &draft);
    free(machine->core);
    machine->core = b.core;
    machine->core->parting.stake = (uint8_t)reports[_i].own;
    dropped.stake = reports[_i].dropped;
    dropped.has_changes = reports[_i].has_changes;
    log_forks_apply(machine, FACT_OF(HISTORY_CHANGE, history_change, &report), &effects);
    ck_assert_int_eq(!machine->dropped->list[0]->is_cleared, reports[_i].is_problem);
    log_forks_apply(machine, FACT_OF(HISTORY_CHANGE, history_change, &clear), &effects);
    log_forks_apply(machine, FACT_OF(HISTORY_CHANGE, history_change, &report), &effects);
    ck_assert(machine->dropped->n_list == 1 && machine->dropped->list[0]->is_cleared);
    ephor__dropped_histories__free_unpacked(machine->dropped, NULL);
}

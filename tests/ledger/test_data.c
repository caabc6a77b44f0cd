/* Has a service data that a wrong start or move could harm? */
#include "orchestrator/core/ledger/data.h"
#include "orchestrator/core/replication/replication.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum answer { STATELESS = 0, PRIMARY = 1 << 0, SINGLE = 1 << 1, GUARDED = 1 << 2 };

static const struct data_case {
    unsigned answers;
    enum run_mode run;
    enum fencing fencing;
    bool can_promote, can_demote, is_replicated, is_observed, is_spread;
} cases[] = {
    {STATELESS, .run = RUN_EVERYWHERE},
    {STATELESS, .fencing = FENCING_LEASE},
    {SINGLE | GUARDED, .fencing = FENCING_REQUIRED},
    {STATELESS, .fencing = FENCING_REQUIRED, .is_spread = true},
    {STATELESS, .fencing = FENCING_REQUIRED, .is_observed = true},

    {SINGLE | GUARDED, .run = RUN_ACTIVE},
    {SINGLE | GUARDED, .run = RUN_ACTIVE, .fencing = FENCING_LEASE},
    {SINGLE, .run = RUN_ACTIVE, .fencing = FENCING_NONE},
    {SINGLE, .run = RUN_ACTIVE, .is_observed = true},

    {PRIMARY | SINGLE, .can_promote = true},
    {PRIMARY | SINGLE | GUARDED, .can_demote = true},
    {PRIMARY | SINGLE, .can_demote = true, .fencing = FENCING_NONE},
    {PRIMARY | SINGLE | GUARDED, .is_replicated = true, .fencing = FENCING_NONE},
    {PRIMARY | SINGLE, .is_replicated = true, .is_observed = true},
};

TEST(the_policy_says_whether_a_service_has_data, .rows = COUNT_OF(cases))
{
    const struct data_case *row = &cases[_i];
    struct draft draft = draft_pair();
    draft.run = row->run;
    draft.is_replicated = row->is_replicated;
    struct core *core = draft_core(&draft, 0, 0);
    struct service *s = core_service(core, 0);
    if (row->is_replicated)
        replication_at(core, 0)->service = 0;
    s->fencing = (uint8_t)row->fencing;
    s->can_promote = row->can_promote;
    s->can_demote = row->can_demote;
    s->is_observed = row->is_observed;
    s->is_spread = row->is_spread;
    struct service_data data = service_data(core, 0);
    free(core);
    ck_assert_int_eq(data.has_primary, (row->answers & PRIMARY) != 0);
    ck_assert_int_eq(data.is_single, (row->answers & SINGLE) != 0);
    ck_assert_int_eq(data.is_guarded, (row->answers & GUARDED) != 0);
}

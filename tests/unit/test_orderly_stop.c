/* May one of three controllers stop, and does it need long leases for that? The log and the links
 * are played, and the links to both other controllers are open. */
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/members/votes.h"
#include "orchestrator/quorum/quorum.h"
#include "tests/harness/harness.h"

#include <stdlib.h>

enum { CONTROLLERS = 3, LEASE_MS = 1000, STOP_LEASE_MS = 300000 };

static Ephor__Membership members = EPHOR__MEMBERSHIP__INIT;

const Ephor__Membership *engine_members(const struct engine *engine)
{
    (void)engine;
    return &members;
}

void engine_status(const struct engine *engine, struct engine_status *status)
{
    (void)engine;
    *status = (struct engine_status){.external = NULL};
}

int engine_transfer(struct engine *engine, uint32_t to)
{
    (void)engine;
    (void)to;
    return ERR_OK;
}

uint32_t cluster_seat_of(const struct quorum *quorum, uint32_t id)
{
    (void)quorum;
    return id;
}

bool cluster_is_linked(const struct quorum *quorum, uint32_t id)
{
    (void)quorum;
    (void)id;
    return true;
}

bool votes_may_shrink(const struct quorum *quorum)
{
    (void)quorum;
    return false;
}

void process_send(struct process *process, const Ephor__Message *message, int fd)
{
    (void)process;
    (void)message;
    (void)fd;
}

static struct core *open_core(void)
{
    static Ephor__ClusterMember all[CONTROLLERS], *list[CONTROLLERS];
    const struct core_shape shape = {.nodes = 1, .vips = 1};
    struct core *core = core_init(malloc(core_size(&shape)), &shape);
    core->rules = core_rules_max;
    core_node(core, 0)->reach = REACH_UP;
    core_vip(core, 0)->holder = 0;
    core_vip(core, 0)->phase = VIP_HELD;
    core_vip(core, 0)->granted_lease_ms = LEASE_MS;
    for (uint32_t i = 0; i < CONTROLLERS; i++) {
        ephor__cluster_member__init(&all[i]);
        all[i].id = i + 1;
        all[i].kind = EPHOR__MEMBER_KIND__VOTER;
        list[i] = &all[i];
        core->controllers[i].is_member = true;
        core->controllers[i].presence = PRESENCE_THERE;
    }
    members.members = list;
    members.n_members = CONTROLLERS;
    return core;
}

static const struct {
    enum presence presence; /* of the third controller */
    bool may_stop;
    uint32_t lease_ms;
    uint32_t logged_leader; /* The first controller leads. */
} cases[] = {
    {PRESENCE_THERE, true, 0, 1},
    {PRESENCE_ABSENT, false, STOP_LEASE_MS, 1},
    /* It may be the leader whose loss has caused the election. */
    {PRESENCE_UNCONFIRMED, false, 0, 1},
    {PRESENCE_THERE, false, 0, 3},
};

TEST(a_stop_relies_only_on_controllers_that_have_reported, .rows = COUNT_OF(cases))
{
    static struct quorum q;
    q = (struct quorum){.controller = 1, .seat = 1, .leader = 1, .is_storage_ok = true};
    q.stop = (struct orderly_stop){.configured_lease_ms = STOP_LEASE_MS, .has_begun = true};
    q.machine.core = open_core();
    q.machine.core->leader = cases[_i].logged_leader;
    q.machine.core->controllers[0].is_stopping = true;
    q.machine.core->controllers[2].presence = (uint8_t)cases[_i].presence;
    orderly_stop_work(&q);
    ck_assert(q.stop.is_prepared == cases[_i].may_stop);
    ck_assert_uint_eq(q.stop.lease_ms, cases[_i].lease_ms);
    free(q.machine.core);
}

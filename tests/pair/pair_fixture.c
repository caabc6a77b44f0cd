#include "tests/pair/pair_fixture.h"

#include "orchestrator/consensus/lineage.h"
#include "orchestrator/quorum/peers/peers.h"
#include "tests/harness/wrapped.h"
#include "tests/unit/core_fixture.h"

WRAPPED(now_mono_ms);
WRAPPED(timer_start);
WRAPPED(link_send);
WRAPPED(peers_send_orders);
WRAPPED(engine_members);
WRAPPED(engine_status);
WRAPPED(engine_fresh_since);
WRAPPED(engine_leader);
WRAPPED(engine_read_ahead);
WRAPPED(engine_yield);
WRAPPED(engine_go_alone);

struct pair_world world;
struct quorum quorum;

int64_t __wrap_now_mono_ms(void)
{
    return world.now_ms;
}

void __wrap_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms)
{
    (void)timer, (void)delay_ms, (void)repeat_ms;
}

void __wrap_link_send(struct link *link, const Ephor__Message *m, int fd)
{
    (void)link, (void)fd;
    if (m->body_case == EPHOR__MESSAGE__BODY_LINK_PROBE && m->link_probe->beacon.len > 0) {
        memcpy(world.beacon, m->link_probe->beacon.data, BEACON_SIZE);
        world.beacon_count++;
        world.probed_vips = m->link_probe->n_vips;
    }
    if (m->body_case == EPHOR__MESSAGE__BODY_LEAD)
        world.lead = *m->lead;
    if (m->body_case == EPHOR__MESSAGE__BODY_CLUSTER_REPLY)
        text_copy(world.refusal, sizeof(world.refusal), m->cluster_reply->text);
}

void __wrap_peers_send_orders(struct quorum *q, bool always)
{
    (void)q, (void)always;
}

const Ephor__Membership *__wrap_engine_members(const struct engine *engine)
{
    (void)engine;
    return &world.members;
}

void __wrap_engine_status(const struct engine *engine, struct engine_status *status)
{
    (void)engine;
    *status = world.status;
}

int64_t __wrap_engine_fresh_since(const struct engine *engine)
{
    (void)engine;
    return world.fresh_since_ms;
}

uint32_t __wrap_engine_leader(const struct engine *engine)
{
    (void)engine;
    return world.status.leader;
}

bool __wrap_engine_read_ahead(const struct engine *engine, uint64_t index, engine_entry_cb *cb,
                              void *data)
{
    (void)engine, (void)index, (void)cb, (void)data;
    return !world.is_storage_broken;
}

void __wrap_engine_yield(struct engine *engine, bool yields)
{
    (void)engine, (void)yields;
}

bool __wrap_engine_go_alone(struct engine *engine, const Ephor__Membership *members,
                            engine_propose_cb *cb, void *data)
{
    (void)engine, (void)cb;
    ck_assert_int_eq(members->members[OWN]->kind, EPHOR__MEMBER_KIND__VOTER);
    ck_assert_int_eq(members->members[OTHER]->kind, EPHOR__MEMBER_KIND__LEARNER);
    ck_assert(!members->is_pair && members->alone_wall_ms > 0);
    world.has_gone_alone = !world.is_storage_broken;
    world.is_stale = lineage_is_stale(members);
    world.waiting_takeover = data;
    return world.has_gone_alone;
}

void pair_setup(void)
{
    static Ephor__ClusterMember *list[] = {&world.controllers[OWN], &world.controllers[OTHER]};
    struct draft draft = draft_pair();
    struct core *core = draft_core(&draft, 0, 0);
    world = (struct pair_world){.now_ms = START_MS,
                                .members = EPHOR__MEMBERSHIP__INIT,
                                .status = {.term = TERM, .own_term = TERM}};
    world.members.is_pair = true;
    world.members.members = list;
    world.members.n_members = 2;
    for (int32_t i = OWN; i <= OTHER; i++) {
        ephor__cluster_member__init(list[i]);
        list[i]->id = list[i]->seat = (uint32_t)i + 1;
        list[i]->kind = EPHOR__MEMBER_KIND__VOTER;
        list[i]->name = core_node(core, i)->name;
        core->controllers[i].fresh_ms = X_MS;
    }
    quorum = (struct quorum){.machine = {.core = core, .term = TERM},
                             .controller = 1,
                             .seat = 1,
                             .fresh_ms = X_MS,
                             .clock_health.is_responsive = true,
                             .pair.is_leaderless = true};
}

void pair_teardown(void)
{
    if (world.has_gone_alone)
        free(world.waiting_takeover);
    free(quorum.machine.core);
}

void pair_use_gateway(void)
{
    static char gateway[] = "10.9.0.254";
    world.members.gateway = gateway;
}

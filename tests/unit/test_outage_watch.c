/* The quorum process and the checker of controller c1 during an outage. The network is played: the
 * nodes are 10.9.0.1 and 10.9.0.2, and the other controller is 10.9.0.3. */
#include "orchestrator/quorum/outage_watch.h"

#include "orchestrator/checker/host_watch.h"
#include "orchestrator/quorum/peers/peers.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/net/ping.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/harness/wrapped.h"
#include "tests/unit/core_fixture.h"

WRAPPED(link_send);
WRAPPED(engine_members);
WRAPPED(mesh_hurry);
WRAPPED(segment_find);
WRAPPED(neighbours_ask);
WRAPPED(ping_start);

enum { BEAT_MS = 100, HOSTS = 3, ALL = 7 };

static struct quorum quorum;
static struct host_watch *watch;
static struct world {
    int segment_error;
    unsigned answering; /* a bit for each host */
    int questions, hurried_links, hurried_logins;
    bool probes;
} world;

void __wrap_link_send(struct link *link, const Ephor__Message *m, int fd)
{
    (void)link, (void)fd;
    if (m->body_case == EPHOR__MESSAGE__BODY_WATCH_HOSTS)
        host_watch_ask(watch, m->watch_hosts);
    if (m->body_case == EPHOR__MESSAGE__BODY_ORDERS)
        world.probes = m->orders->orders[0]->probe;
    world.hurried_logins += m->body_case == EPHOR__MESSAGE__BODY_HOSTS_RETURNED;
}

const Ephor__Membership *__wrap_engine_members(const struct engine *engine)
{
    static char address[] = "10.9.0.3:7473";
    static Ephor__ClusterMember other = {.id = 2, .address = address}, *list[] = {&other};
    static Ephor__Membership members = {.members = list, .n_members = 1};
    (void)engine;
    return &members;
}

void __wrap_mesh_hurry(struct mesh *mesh, const char *host)
{
    (void)mesh;
    world.hurried_links += strcmp(host, "10.9.0.3") == 0;
}

int __wrap_segment_find(const struct ip_address *address, struct segment *segment)
{
    (void)address;
    *segment = (struct segment){.index = 1};
    return world.segment_error;
}

static bool answers(int host)
{
    world.questions++;
    return (world.answering >> (host - 1) & 1) != 0;
}

int __wrap_neighbours_ask(struct neighbours *neighbours, struct question *question,
                          const struct segment *segment)
{
    (void)neighbours;
    ck_assert(question->names_us); /* Otherwise the other kernel would not learn of this one. */
    if (answers(question->address.bytes[3]))
        question->cb(question->data, segment->mac);
    return ERR_OK;
}

int __wrap_ping_start(struct ping **ping, struct loop *loop, const char *address,
                      int64_t timeout_ms, ping_cb *cb, void *data)
{
    (void)ping, (void)loop, (void)timeout_ms;
    cb(data, answers(address[strlen(address) - 1] - '0') ? ERR_OK : ERR_TIMEOUT);
    return ERR_OK;
}

static void on_returned(void *data, Ephor__Hosts *returned)
{
    outage_watch_on_returned(data, returned);
}

static void set_up(void)
{
    static char addresses[][16] = {"10.9.0.1", "10.9.0.2"};
    static Ephor__Node n1 = {.address = addresses[0], .transport = EPHOR__TRANSPORT__SSH},
                       n2 = {.address = addresses[1], .transport = EPHOR__TRANSPORT__SSH},
                       *nodes[] = {&n1, &n2};
    static Ephor__Vip vip, *vips[] = {&vip};
    static Ephor__Policy policy = {.nodes = nodes, .n_nodes = 2, .vips = vips, .n_vips = 1};
    struct draft draft = draft_pair();
    clock_use_virtual();
    world = (struct world){.answering = 0};
    quorum = (struct quorum){.loop = loop_new(),
                             .machine = {.core = draft_core(&draft, 0, 0), .policy = &policy},
                             .controller = 1,
                             .mesh = (struct mesh *)&world,
                             .actor.link = (struct link *)&world};
    core_vip(quorum.machine.core, 0)->holder = 0;
    watch = host_watch_new(quorum.loop, NULL, on_returned, &quorum);
}

static void tear_down(void)
{
    host_watch_free(watch);
    loop_free(quorum.loop);
    free(quorum.machine.core);
}

SUITE(.setup = set_up, .teardown = tear_down);

/* Returns the number of questions. */
static int beat(int count)
{
    world.questions = 0;
    for (int i = 0; i < count; i++) {
        outage_watch_work(&quorum);
        run_for(quorum.loop, BEAT_MS);
    }
    return world.questions;
}

static const struct {
    int during, after;
} links[] = {{ERR_OK, ERR_OK}, {ERR_CLOSED, ERR_OK}, {ERR_NOT_FOUND, ERR_NOT_FOUND}};

TEST(the_return_of_all_hosts_is_noticed_in_one_beat, .rows = COUNT_OF(links))
{
    world.segment_error = links[_i].during;
    beat(30);
    ck_assert_int_eq(world.hurried_logins, 0);
    world.segment_error = links[_i].after;
    world.answering = ALL;
    beat(1);
    ck_assert_int_eq(world.hurried_logins, HOSTS);
    beat(30);
    ck_assert_int_eq(world.hurried_links, 1);
}

TEST(a_dead_host_hides_no_other_one, .rows = HOSTS)
{
    beat(30);
    world.answering = 1U << _i;
    beat(HOSTS);
    ck_assert_int_eq(world.hurried_logins, 1);
}

TEST(hosts_may_fall_silent_during_an_outage)
{
    world.answering = ALL;
    beat(30);
    ck_assert_int_eq(world.hurried_logins, 0);
    world.answering = 0;
    beat(8);
    world.answering = ALL;
    beat(1);
    ck_assert_int_eq(world.hurried_logins, HOSTS);
}

TEST(only_an_outage_costs_packets_and_a_long_one_few)
{
    quorum.leader = 1;
    core_node(quorum.machine.core, 1)->reach = REACH_DOWN;
    ck_assert_int_eq(beat(10), 0);
    core_node(quorum.machine.core, 0)->reach = REACH_DOWN;
    beat(10);
    ck_assert_int_eq(beat(10), 10);
    clock_advance(600000);
    ck_assert_int_eq(beat(10), 1);
    core_node(quorum.machine.core, 0)->reach = REACH_UP;
    beat(40);
    ck_assert_int_eq(beat(40), 0);
}

static const struct {
    int64_t led_ms;
    bool is_put_back, was_denied, probes;
} grants[] = {
    {LEADER_NEW_MS, .is_put_back = true, .probes = false},
    {LEADER_NEW_MS - 1, .is_put_back = true, .probes = true},
    {LEADER_NEW_MS, .is_put_back = true, .was_denied = true, .probes = true},
    {LEADER_NEW_MS, .probes = true},
};

TEST(only_a_log_that_may_be_restored_delays_an_expired_address, .rows = COUNT_OF(grants))
{
    struct vip *vip = core_vip(quorum.machine.core, 0);
    vip->phase = VIP_GRANTED;
    vip->checks = NONE;
    vip->put_backs.count = grants[_i].is_put_back;
    vip->denied_ms = grants[_i].was_denied;
    quorum.is_leading = true;
    quorum.led_ms = grants[_i].led_ms;
    world.probes = !grants[_i].probes;
    peers_send_orders(&quorum, true);
    ck_assert_int_eq(world.probes, grants[_i].probes);
}

/* The order of logins, and what follows when a node refuses one. SSH is played here. */
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/delegation.h"
#include "orchestrator/actor/monitored_hosts.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"

#include "orchestrator/base/text.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/clock.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/harness/wrapped.h"

enum { FIRST_MS = 10000, LONG_AGO_MS = 60000 };

static struct actor actor;
static int64_t retry_ms; /* until the next try */
static const struct ssh_ops *ops;
static size_t login_count, urgent_count; /* the latter of nodes with addresses */

/* Names that the linker gives (--wrap). */
void __real_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms);
void __wrap_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms);
struct ssh *__wrap_ssh_connect(struct loop *loop, const struct ssh_params *params,
                               const struct ssh_ops *its_ops, void *data);
void __wrap_ssh_free(struct ssh *ssh);

void __wrap_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms)
{
    if (actor.nodes != NULL && timer == actor.nodes->retry)
        retry_ms = delay_ms;
    __real_timer_start(timer, delay_ms, repeat_ms);
}

struct ssh *__wrap_ssh_connect(struct loop *loop, const struct ssh_params *params,
                               const struct ssh_ops *its_ops, void *data)
{
    const struct actor_node *node = data;
    (void)params;
    login_count++;
    urgent_count += node->duty == DUTY_ADDRESSES;
    ops = its_ops;
    loop_stop(loop);
    return (struct ssh *)&actor;
}

void __wrap_ssh_free(struct ssh *ssh)
{
    (void)ssh;
}

/* Connect now, and fail. */
static void fail_session(int err, const char *text)
{
    struct actor_node *node = actor.nodes;
    node->down_since_ms -= LONG_AGO_MS; /* other words are reported again */
    __real_timer_start(node->retry, 0, 0);
    loop_run(actor.loop);
    ops->on_close(node, err, text);
}

static void adopt_node(void)
{
    Ephor__Node node = EPHOR__NODE__INIT, *nodes[] = {&node};
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    static struct identity identity = {.key_size = 1};
    node.name = node.address = node.user = (char[]){"n1"};
    node.transport = EPHOR__TRANSPORT__SSH;
    policy.nodes = nodes;
    policy.n_nodes = 1;
    actor = (struct actor){.loop = loop_new(), .is_leading = true, .identities = &identity};
    nodes_adopt(&actor, &policy);
}

TEST(alternating_errors_of_a_dead_host_are_reported_once)
{
    clock_use_virtual();
    adopt_node();
    fail_session(ERR_UNREACHABLE, "no route");
    for (int i = 0; i < 20; i++) {
        clock_advance(LONG_AGO_MS);
        fail_session(ERR_TIMEOUT, "no connection in time");
        fail_session(ERR_UNREACHABLE, "no route");
        ck_assert_str_eq(actor.nodes->reported_text, "no connection in time");
    }
    clock_advance(10LL * LONG_AGO_MS);
    fail_session(ERR_UNREACHABLE, "no route");
    ck_assert_str_eq(actor.nodes->reported_text, "no route");
    fail_session(ERR_REFUSED, "refused");
    ck_assert_str_eq(actor.nodes->reported_text, "refused");
    nodes_close(&actor);
    outbox_close(&actor);
    loop_free(actor.loop);
}

TEST(a_refused_login_is_not_repeated_at_once)
{
    adopt_node();
    fail_session(ERR_UNREACHABLE, "no route");
    ck_assert_int_lt(retry_ms, 1000);
    fail_session(ERR_DENIED, "the key is wrong");
    ck_assert_int_ge(retry_ms, FIRST_MS);
    fail_session(ERR_AGAIN, "not at this time");
    ck_assert_int_ge(retry_ms, FIRST_MS);
    ck_assert_str_eq(actor.nodes->reported_text, "the key is wrong");
    fail_session(ERR_UNREACHABLE, "no route");
    ck_assert_int_lt(retry_ms, FIRST_MS);
    ck_assert_str_eq(actor.nodes->reported_text, "no route");
    fail_session(ERR_DENIED, "the key is wrong");
    nodes_reconnect(&actor); /* A new key ends the wait. */
    ck_assert_int_eq(retry_ms, 0);
    nodes_close(&actor);
    outbox_close(&actor);
    loop_free(actor.loop);
}

static const struct hurry {
    enum node_phase phase;
    int waited_ms;
    bool is_dialing, was_refused, is_monitored, logs_in;
} hurries[] = {
    {NODE_WAITING, .logs_in = true},
    {NODE_WAITING, .was_refused = true},
    {NODE_WAITING, .is_monitored = true},
    {NODE_CONNECTING, 500, .is_dialing = true, .logs_in = true},
    {NODE_CONNECTING, 1, .is_dialing = true},
    {NODE_CONNECTING, 500, .logs_in = false},
    {NODE_OPENING, 500, .logs_in = false},
    {NODE_WARM, 1500, .logs_in = true},
    {NODE_WARM, 1000, .logs_in = false},
    {NODE_OPEN, 1500, .logs_in = false},
};
static const struct hurry *hurry;

WRAPPED(ssh_is_dialing);
WRAPPED(channel_send);

bool __wrap_channel_send(struct channel *channel, const char *line)
{
    (void)channel, (void)line;
    return true;
}

bool __wrap_ssh_is_dialing(const struct ssh *ssh)
{
    (void)ssh;
    return hurry->is_dialing;
}

TEST(the_return_of_the_network_ends_back_offs, .rows = COUNT_OF(hurries))
{
    hurry = &hurries[_i];
    clock_use_virtual();
    adopt_node();
    fail_session(hurry->was_refused ? ERR_DENIED : ERR_UNREACHABLE, "it failed");
    actor.nodes->duty = hurry->is_monitored ? DUTY_NONE : DUTY_ADDRESSES;
    actor.nodes->phase = hurry->phase;
    actor.nodes->sent_ms = now_mono_ms();
    clock_advance(hurry->waited_ms);
    nodes_hurry(&actor);
    ck_assert_int_eq(retry_ms == 0, hurry->logs_in);
    nodes_close(&actor);
    outbox_close(&actor);
    loop_free(actor.loop);
}

TEST(a_standby_is_reported_after_a_holder_that_is_logging_in, .rows = 2)
{
    struct pending_order hold = {.kind = EPHOR__ORDER_KIND__HOLD, .node = "n2"},
                         *list[] = {&hold, NULL};
    struct actor_node holder = {.actor = &actor, .name = "n2", .phase = NODE_OPENING};
    clock_use_virtual();
    adopt_node();
    fail_session(ERR_UNREACHABLE, "no route");
    holder.orders.list = list;
    actor.term = 1;
    actor.nodes->duty = DUTY_ADDRESSES;
    actor.nodes->next = &holder;
    node_answers(actor.nodes, 0);
    ck_assert(!actor.nodes->was_reachable);
    if (_i == 0)
        holder.phase = NODE_WAITING;
    else
        clock_advance(500);
    node_answers(actor.nodes, 0);
    ck_assert(actor.nodes->was_reachable);
    actor.nodes->next = NULL;
    nodes_close(&actor);
    outbox_close(&actor);
    loop_free(actor.loop);
}

enum { CROWD = 100, URGENT = NODE_LOGINS_MAX + 3 };

static void adopt_crowd(void)
{
    static struct identity identity = {.key_size = 1};
    char names[CROWD][8];
    Ephor__Node all[CROWD], *nodes[CROWD];
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    for (size_t i = 0; i < CROWD; i++) {
        ephor__node__init(nodes[i] = &all[i]);
        text_format(names[i], sizeof(names[i]), "n%zu", i);
        all[i].name = names[i];
    }
    policy.nodes = nodes;
    policy.n_nodes = CROWD;
    actor = (struct actor){.loop = loop_new(), .identities = &identity};
    nodes_adopt(&actor, &policy);
    for (struct actor_node *node = actor.nodes; node != NULL; node = node->next)
        node_add_duty(node, node->number >= CROWD - URGENT ? DUTY_ADDRESSES : DUTY_NONE);
}

/* No node ever answers. */
TEST(logins_are_limited_and_nodes_with_addresses_go_first)
{
    login_count = urgent_count = 0;
    adopt_crowd();
    loop_run(actor.loop);
    ck_assert_uint_eq(login_count, NODE_LOGINS_MAX);
    ck_assert_uint_eq(urgent_count, NODE_LOGINS_MAX);
    while (login_count < CROWD) {
        size_t before = login_count;
        clock_advance(NODE_BACK_OFF_MIN_MS);
        loop_run(actor.loop);
        ck_assert_uint_eq(urgent_count, URGENT);
        ck_assert_uint_le(login_count - before, NODE_PLAIN_LOGINS_MAX);
    }
    nodes_close(&actor);
    loop_free(actor.loop);
}

static Ephor__Message__BodyCase arrived;

static void note_arrival(void *data, const Ephor__Message *m, int fd)
{
    (void)data, (void)fd;
    if (m->body_case != EPHOR__MESSAGE__BODY_LEAD)
        arrived = m->body_case;
}

static bool has_arrived(void *data)
{
    (void)data;
    return arrived != EPHOR__MESSAGE__BODY__NOT_SET;
}

/* Each row after the first spoils the report in one way. */
TEST(the_monitor_reports_only_the_logins_of_its_own_nodes, .rows = 4)
{
    static const struct link_ops link_ops = {note_arrival, NULL};
    struct actor_node own = {.name = "n1"};
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    Ephor__Reach reach = EPHOR__REACH__INIT;
    Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
    Ephor__Propose propose = EPHOR__PROPOSE__INIT;
    int to_monitor[2], to_quorum[2];
    ck_assert(socketpair(AF_UNIX, SOCK_STREAM, 0, to_monitor) == 0);
    ck_assert(socketpair(AF_UNIX, SOCK_STREAM, 0, to_quorum) == 0);
    actor = (struct actor){.loop = loop_new(), .nodes = &own};
    actor.quorum = link_new(actor.loop, to_quorum[0], &link_ops, NULL);
    struct link *quorum = link_new(actor.loop, to_quorum[1], &link_ops, NULL);
    struct link *monitor = link_new(actor.loop, to_monitor[1], &link_ops, NULL);
    delegation_link(&actor, to_monitor[0]);
    actor.policy = &policy;
    reach.node = _i == 1 ? own.name : (char[]){"n2"};
    propose.fact = _i == 2 ? FACT_OF(OUTCOME, outcome, &outcome) : FACT_OF(REACH, reach, &reach);
    propose.sequence = MONITOR_SEQUENCES - (_i == 3);
    arrived = EPHOR__MESSAGE__BODY__NOT_SET;
    link_send(monitor, MESSAGE_OF(PROPOSE, propose, &propose), -1);
    ck_assert(wait_until(actor.loop, has_arrived, NULL, FIRST_MS));
    ck_assert_int_eq(arrived,
                     _i == 0 ? EPHOR__MESSAGE__BODY_PROPOSE : EPHOR__MESSAGE__BODY_PROPOSED);
    delegation_close(&actor);
    link_free(monitor);
    link_free(quorum);
    link_free(actor.quorum);
    loop_free(actor.loop);
    actor = (struct actor){.loop = NULL};
}

SUITE(.setup = clock_use_virtual);

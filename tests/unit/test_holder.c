/* Holder checks: machines in namespaces that have the address, or do not. */
#include "checks/cause.h"
#include "orchestrator/sys/net/bystanders.h"
#include "orchestrator/sys/net/macs.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/observe_fixture.h"
#include "tests/unit/segment_fixture.h"

#include <stdio.h>

static struct observe t;

static void set_up(void)
{
    observe_init(&t);
    t.context.neighbours = neighbours_new(t.context.loop);
    t.context.macs = macs_new(t.context.loop, t.context.neighbours);
    t.context.bystanders = bystanders_new(t.context.loop, t.context.neighbours);
}

static void tear_down(void)
{
    bystanders_free(t.context.bystanders);
    macs_free(t.context.macs);
    neighbours_free(t.context.neighbours);
    observe_close(&t);
}

static Ephor__Check check_of(const char *address, uint32_t timeout_ms)
{
    static char names[][3] = {"n1", "n2"}, literals[][10] = {"10.9.0.11", "10.9.0.12"};
    static char *nodes[] = {names[0], names[1]}, *addresses[] = {literals[0], literals[1]};
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__HOLDER;
    check.host = (char *)(uintptr_t)address;
    check.timeout_ms = timeout_ms;
    check.nodes = nodes;
    check.node_addresses = addresses;
    check.n_nodes = check.n_node_addresses = 2;
    return check;
}

static const struct observation *ask(const char *address)
{
    Ephor__Check check = check_of(address, 1000);
    return observe(&t, &check);
}

#define ASSERT_ANSWER(address, ...)                 \
    do {                                            \
        const struct observation *o = ask(address); \
        ASSERT_OBSERVED(o, __VA_ARGS__);            \
    } while (0)

TEST(one_node_answers)
{
    if (!segment_init())
        return;
    pid_t n1 = machine_new(11);
    machine_new(12);
    run_in(n1, "ip addr add 10.9.0.100/32 dev eth0; ip addr add fd09::100/128 dev eth0\n"
               "ip link set eth0 address 02:00:00:00:00:0b");
    ASSERT_ANSWER("10.9.0.100", OK, "", "n1 answers for 10.9.0.100 (02:00:00:00:00:0b)");
    ck_assert_str_eq(t.seen.o.perfdata, "holders=1");
    ck_assert_str_eq(t.seen.o.holder, "n1");
    ASSERT_ANSWER("fd09::100", OK, "", "n1 answers for fd09::100 (02:00:00:00:00:0b)");
    ck_assert_int_lt(t.seen.o.duration_us, 600000); /* The MACs of the nodes are remembered. */
}

TEST(several_answer)
{
    if (!segment_init())
        return;
    pid_t n1 = machine_new(11), n2 = machine_new(12), stranger = machine_new(13);
    run_in(n1, "ip link set eth0 address 02:00:00:00:00:0e; ip addr add 10.9.0.100/32 dev eth0");
    run_in(n2, "ip link set eth0 address 02:00:00:00:00:0c; ip addr add 10.9.0.100/32 dev eth0");
    ASSERT_ANSWER("10.9.0.100", CRITICAL, "several",
                  "n1 and n2 both answer for 10.9.0.100 (02:00:00:00:00:0e, 02:00:00:00:00:0c)");
    ck_assert_str_eq(t.seen.o.perfdata, "holders=2");
    ck_assert_int_eq(cause_of(&t.seen.o), EPHOR__CAUSE__CAUSE_WRONG);
    run_in(stranger,
           "ip link set eth0 address 02:00:00:00:00:0d; ip addr add 10.9.0.100/32 dev eth0");
    ASSERT_ANSWER("10.9.0.100", CRITICAL, "several",
                  "n1, n2 and an unknown machine all answer for 10.9.0.100");
}

TEST(nobody_answers)
{
    if (!segment_init())
        return;
    machine_new(11);
    ASSERT_ANSWER("10.9.0.100", CRITICAL, "nobody", "no machine answers for 10.9.0.100");
    ck_assert_int_eq(cause_of(&t.seen.o), EPHOR__CAUSE__CAUSE_SILENT);
    ck_assert_str_eq(t.seen.o.perfdata, "holders=0");
    ck_assert_int_ge(t.seen.o.duration_us, 990000);
}

/* The nodes are gone. Machine 13 is a stranger, which is known, asks around, or is in another VLAN.
 */
static const struct {
    const char *here, *there, *reason;
} bystanders[] = {
    {"true", "true", "unreachable"},
    {"ip neigh add 10.9.0.13 lladdr 02:00:00:00:00:0d dev br0 nud stale", "true", "nobody"},
    {"ip neigh add 10.9.0.14 lladdr 02:00:00:00:00:0e dev br0 nud stale", "true", "unreachable"},
    {"true", "ip neigh add 10.9.0.100 dev eth0 managed", "nobody"},
    {"true",
     "ip addr flush dev eth0; ip addr add 10.8.0.13/24 dev eth0\n"
     "ip neigh add 10.8.0.100 dev eth0 managed",
     "unreachable"},
};

TEST(the_holder_is_blamed_only_while_another_machine_is_heard, .rows = COUNT_OF(bystanders))
{
    if (!segment_init())
        return;
    pid_t stranger = machine_new(13);
    run_in(stranger,
           "ip link set eth0 address 02:00:00:00:00:0d\n"
           "ip ntable change name arp_cache dev eth0 retrans 100 mcast_probes 1000; %s",
           bystanders[_i].there);
    run_in(0, "%s", bystanders[_i].here);
    ASSERT_ANSWER("10.9.0.100", CRITICAL, bystanders[_i].reason, "no machine answers");
}

TEST(a_controller_whose_firewall_drops_the_answers_blames_no_holder)
{
    if (!segment_init())
        return;
    run_in(machine_new(11), "ip addr add fd09::100/128 dev eth0 nodad");
    ASSERT_ANSWER("fd09::100", OK, "", "answers");
    run_in(0, "nft 'table inet f { chain in { type filter hook input priority 0; "
              "meta l4proto icmpv6 drop; }; }'");
    ASSERT_ANSWER("fd09::100", UNKNOWN, "local", "the firewall of this machine drops ICMPv6");
}

/* Its firewall drops the unicasts, so it looks like a switch that answers from its cache. */
TEST(a_holder_that_has_answered_unicasts_has_to_go_on_with_that, .rows = 2)
{
    if (!segment_init())
        return;
    pid_t n1 = machine_new(11);
    run_in(n1, "ip addr add 10.9.0.100/32 dev eth0");
    if (_i == 1)
        ASSERT_ANSWER("10.9.0.100", OK, "", "n1 answers");
    run_in(n1, "nft 'table arp cache { chain in { type filter hook input priority 0; "
               "meta pkttype host arp operation request drop; }; }'");
    const struct observation *o = ask("10.9.0.100");
    for (int i = 0; i < 15 * _i && o->state == EPHOR__STATE__STATE_OK; i++)
        o = ask("10.9.0.100");
    ck_assert_int_eq(o->state, _i == 1 ? EPHOR__STATE__STATE_CRITICAL : EPHOR__STATE__STATE_OK);
}

TEST(a_stranger_answers)
{
    if (!segment_init())
        return;
    machine_new(11);
    machine_new(12);
    run_in(machine_new(13),
           "ip link set eth0 address 02:00:00:00:00:0d; ip addr add 10.9.0.100/32 dev eth0");
    ASSERT_ANSWER("10.9.0.100", CRITICAL, "stranger",
                  "an unknown machine answers for 10.9.0.100 (02:00:00:00:00:0d)");
}

/* Its own address is on another network, or it never was up. */
TEST(a_node_that_was_never_seen_is_no_stranger)
{
    if (!segment_init())
        return;
    machine_new(11);
    run_in(machine_new(13), "ip addr add 10.9.0.100/32 dev eth0");
    ASSERT_ANSWER("10.9.0.100", OK, "", "most likely n2 answers for 10.9.0.100 (");
    ck_assert_str_eq(t.seen.o.holder, "");
}

TEST(a_node_with_two_interfaces_is_one)
{
    if (!segment_init())
        return;
    pid_t n1 = machine_new(11);
    run_in(0,
           "ip link add second type veth peer name eth1 netns %d; ip link set second master br0 up",
           (int)n1);
    run_in(n1, "ip link set eth1 up; ip addr add 10.9.0.100/32 dev eth0");
    ASSERT_ANSWER("10.9.0.100", OK, "", "n1 answers for 10.9.0.100 (");
    ck_assert_ptr_nonnull(strstr(t.seen.o.output, ", ")); /* both MACs */
}

/* The controller may be a node itself: it gets no answer from itself. */
TEST(this_machine_answers)
{
    if (!segment_init())
        return;
    run_in(0, "ip addr add 10.9.0.11/24 dev br0; ip addr add 10.9.0.100/32 dev br0");
    ASSERT_ANSWER("10.9.0.100", OK, "", "n1 answers for 10.9.0.100 (");
    run_in(machine_new(12), "ip addr add 10.9.0.100/32 dev eth0");
    ASSERT_ANSWER("10.9.0.100", CRITICAL, "several", " both answer for 10.9.0.100 (");
}

TEST(elsewhere_nothing_can_be_told)
{
    if (!segment_init())
        return;
    ASSERT_ANSWER("192.0.2.100", UNKNOWN, "elsewhere",
                  "192.0.2.100 is not in a network of this controller");
    ASSERT_ANSWER("fe80::1", UNKNOWN, "elsewhere", "fe80::1 is not in a network");
    ck_assert_int_eq(cause_of(&t.seen.o), EPHOR__CAUSE__CAUSE_NONE);
    ck_assert_str_eq(t.seen.o.perfdata, "");
    run_in(0, "ip link add near type veth peer name far; ip link set near up\n"
              "ip addr add 192.0.2.1/24 dev near");
    ASSERT_ANSWER("192.0.2.100", UNKNOWN, "elsewhere", "cannot ask on near: it has no link");
}

TEST(without_the_right_to_ask_nothing_can_be_told)
{
    if (!segment_init())
        return;
    ck_assert_int_eq(setresuid(65534, 65534, 65534), 0);
    ASSERT_ANSWER("10.9.0.100", UNKNOWN, "elsewhere", "CAP_NET_RAW");
}

TEST(a_run_can_be_canceled)
{
    if (!segment_init())
        return;
    Ephor__Check check = check_of("10.9.0.100", 5000);
    struct check_run *run = observe_start(&t, &check);
    check_cancel(run);
    check_cancel(run);
    ASSERT_OBSERVED(observe_end(&t), UNKNOWN, "canceled", "canceled");
}

SUITE(.setup = set_up, .teardown = tear_down);

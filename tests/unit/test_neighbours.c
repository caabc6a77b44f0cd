/* Who has an address on a link, and the MACs of machines: real ones, in namespaces. */
#include "orchestrator/sys/net/macs.h"
#include "tests/harness/harness.h"
#include "tests/unit/segment_fixture.h"

#include <net/if.h>
#include <netpacket/packet.h>

static struct loop *loop;
static struct neighbours *neighbours;

struct heard {
    uint8_t macs[8][MAC_SIZE];
    size_t count, wanted;
};

static void on_answer(void *data, const uint8_t mac[MAC_SIZE])
{
    struct heard *heard = data;
    ck_assert_uint_lt(heard->count, 8);
    memcpy(heard->macs[heard->count++], mac, MAC_SIZE);
}

static bool is_received(void *data)
{
    const struct heard *heard = data;
    return heard->count >= heard->wanted;
}

static struct segment segment_of(const char *text)
{
    struct ip_address address;
    struct segment segment;
    ck_assert(neighbour_parse_address(text, &address));
    ck_assert_msg(segment_find(&address, &segment) == ERR_OK, "%s", text);
    return segment;
}

/* How many answer within a moment; `wanted` ends it. */
static struct heard ask(const char *text, size_t wanted)
{
    struct segment segment = segment_of(text);
    struct heard heard = {.wanted = wanted};
    struct question question = {.cb = on_answer, .data = &heard};
    ck_assert(neighbour_parse_address(text, &question.address));
    ck_assert_int_eq(neighbours_ask(neighbours, &question, &segment), ERR_OK);
    wait_until(loop, is_received, &heard, wanted > 0 ? 5000 : 200);
    neighbours_end(neighbours, &question);
    neighbours_end(neighbours, &question);
    return heard;
}

static void set_up(void)
{
    clock_use_idle();
    loop = loop_new();
    neighbours = neighbours_new(loop);
}

static void tear_down(void)
{
    neighbours_free(neighbours);
    loop_free(loop);
}

static int find(const char *text, struct segment *segment)
{
    struct ip_address address;
    ck_assert(neighbour_parse_address(text, &address));
    return segment_find(&address, segment);
}

TEST(routes_tell_the_link)
{
    struct segment s;
    if (!segment_init())
        return;
    ck_assert_int_eq(find("10.9.0.1", &s), ERR_OK);
    ck_assert(s.has_address);
    ck_assert_str_eq(s.interface, "br0");
    ck_assert_int_eq(find("fd09::1", &s), ERR_OK);
    ck_assert(s.has_address);
    ck_assert_int_eq(find("10.9.0.100", &s), ERR_OK);
    ck_assert(!s.has_address);
    ck_assert_int_eq(memcmp(s.own, (uint8_t[]){10, 9, 0, 1}, 4), 0);
    ck_assert_int_eq(find("fd09::100", &s), ERR_OK);
    ck_assert_str_eq(s.interface, "br0");
    ck_assert_int_eq(find("127.0.0.2", &s), ERR_NOT_FOUND);
    ck_assert_int_eq(find("192.0.2.1", &s), ERR_NOT_FOUND);
    run_in(0, "ip route add default via 10.9.0.254; ip route add default via fd09::254\n"
              "ip route add 192.0.2.2 dev br0; ip route add blackhole 192.0.2.3");
    ck_assert_int_eq(find("192.0.2.1", &s), ERR_NOT_FOUND);
    ck_assert_int_eq(find("2001:db8::1", &s), ERR_NOT_FOUND);
    ck_assert_int_eq(find("192.0.2.2", &s), ERR_OK);
    ck_assert_int_eq(find("192.0.2.3", &s), ERR_NOT_FOUND);
}

TEST(a_default_router_is_found_outside_of_the_networks, .rows = 2)
{
    struct ip_address router, other;
    struct segment s = {.index = 0}, known;
    if (!segment_init())
        return;
    ck_assert(neighbour_parse_address(_i == 0 ? "192.0.2.1" : "fe80::1", &router));
    ck_assert(neighbour_parse_address(_i == 0 ? "192.0.2.2" : "fe80::2", &other));
    ck_assert_int_eq(segment_find_gateway(&router, NULL, &s), ERR_NOT_FOUND);
    run_in(0, "ip route add default via 192.0.2.1 dev br0 onlink\n"
              "ip route add default via fe80::1 dev br0");
    ck_assert_int_eq(segment_find_gateway(&router, NULL, &s), ERR_OK);
    ck_assert_str_eq(s.interface, "br0");
    known = s;
    s.index = 0;
    ck_assert_int_eq(segment_find_gateway(&other, NULL, &s), ERR_NOT_FOUND);
    ck_assert_int_eq(segment_find(&router, &s), ERR_NOT_FOUND);
    run_in(0, "ip route del default; ip -6 route del default");
    ck_assert_int_eq(segment_find_gateway(&router, NULL, &known), _i == 0 ? ERR_NOT_FOUND : ERR_OK);
}

TEST(of_two_links_with_the_same_router_that_of_the_partner_counts)
{
    struct ip_address router, partner, stranger;
    struct segment s = {.index = 0};
    if (!segment_init())
        return;
    ck_assert(neighbour_parse_address("fe80::1", &router));
    ck_assert(neighbour_parse_address("fd31::2", &partner));
    ck_assert(neighbour_parse_address("fd32::2", &stranger));
    run_in(0, "ip link add second type veth peer name cable; ip link set second up\n"
              "ip link set cable up; ip route add fd31::/64 dev br0\n"
              "ip route add fd32::/64 dev cable\n"
              "ip route add default via fe80::1 dev br0 metric 200\n"
              "ip route add default via fe80::1 dev second metric 100");
    ck_assert_int_eq(segment_find_gateway(&router, &partner, &s), ERR_OK);
    ck_assert_str_eq(s.interface, "br0");
    segment_find_gateway(&router, &stranger, &s);
    ck_assert_str_eq(s.interface, "second");
}

TEST(a_link_without_carrier_is_told_from_none)
{
    struct segment s;
    if (!segment_init())
        return;
    run_in(0, "ip link add near type veth peer name far; ip link set near up\n"
              "ip addr add 192.0.2.1/24 dev near");
    ck_assert_int_eq(find("192.0.2.2", &s), ERR_CLOSED);
    ck_assert_str_eq(s.interface, "near");
}

TEST(all_who_have_it_answer)
{
    if (!segment_init())
        return;
    pid_t a = machine_new(11), b = machine_new(12);
    ck_assert_uint_eq(ask("10.9.0.100", 0).count, 0);
    ck_assert_uint_eq(ask("fd09::100", 0).count, 0);
    run_in(a, "ip addr add 10.9.0.100/32 dev eth0; ip addr add fd09::100/128 dev eth0");
    ck_assert_uint_eq(ask("10.9.0.100", 1).count, 1);
    ck_assert_uint_eq(ask("fd09::100", 1).count, 1);
    run_in(b, "ip addr add 10.9.0.100/32 dev eth0; ip addr add fd09::100/128 dev eth0 nodad");
    struct heard v4 = ask("10.9.0.100", 2), v6 = ask("fd09::100", 2);
    ck_assert_uint_eq(v4.count, 2);
    ck_assert_uint_eq(v6.count, 2);
    ck_assert_int_ne(memcmp(v4.macs[0], v4.macs[1], MAC_SIZE), 0);
}

static void on_beacon(void *data, const uint8_t beacon[BEACON_SIZE])
{
    struct heard *heard = data;
    heard->count += memcmp(beacon, "from the peer", BEACON_SIZE) == 0;
}

static void ask_with_beacon(struct neighbours *asker, struct question *question,
                            const char *gateway)
{
    struct segment segment = segment_of(gateway);
    question->cb = on_answer;
    question->on_beacon = on_beacon;
    ck_assert(neighbour_parse_address(gateway, &question->address));
    ck_assert_int_eq(neighbours_ask(asker, question, &segment), ERR_OK);
}

TEST(the_gateway_answers_a_question_with_a_beacon_and_the_peer_receives_it, .rows = 2)
{
    const char *gateway = _i == 0 ? "10.9.0.11" : "fd09::11";
    struct heard here = {.wanted = 1}, there = {.wanted = 1};
    struct question own = {.data = &here, .beacon = (const uint8_t *)"from this one"};
    struct question other = {.data = &there, .beacon = (const uint8_t *)"from the peer"};
    char path[64];
    if (!segment_init())
        return;
    machine_new(11);
    snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)machine_new(12));
    ask_with_beacon(neighbours, &own, gateway);
    ck_assert(wait_until(loop, is_received, &here, 5000));
    int network = open(path, O_RDONLY | O_CLOEXEC);
    ck_assert_int_eq(setns(network, CLONE_NEWNET), 0);
    close(network);
    struct neighbours *peer = neighbours_new(loop);
    ask_with_beacon(peer, &other, gateway);
    here.wanted = 2;
    ck_assert(wait_until(loop, is_received, &here, 5000));
    neighbours_end(peer, &other);
    neighbours_end(neighbours, &own);
    neighbours_free(peer);
}

/* Neither who has the address nor who only hears the question; of IPv6 the one who answers learns
 * whom to answer. */
TEST(nobody_learns_anything_about_the_address)
{
    if (!segment_init())
        return;
    pid_t a = machine_new(11), b = machine_new(12);
    run_in(a, "ip addr add 10.9.0.100/32 dev eth0; ip addr add fd09::100/128 dev eth0");
    run_in(b, "ip neigh replace 10.9.0.100 lladdr 02:00:00:00:00:99 dev eth0 nud stale\n"
              "ip neigh replace fd09::100 lladdr 02:00:00:00:00:99 dev eth0 nud stale");
    ck_assert_uint_eq(ask("10.9.0.100", 1).count, 1);
    ck_assert_uint_eq(ask("fd09::100", 1).count, 1);
    run_in(a, "test -z \"$(ip -4 neigh)\"");
    run_in(b, "test $(ip neigh | grep -c '100.*02:00:00:00:00:99 STALE') = 2");
}

/* A frame of ARP or ICMPv6 from the network of `from`, byte by byte. */
static void send_frame(pid_t from, const uint8_t *frame, size_t size)
{
    int status;
    pid_t pid = fork();
    if (pid == 0) {
        char path[64];
        struct sockaddr_ll to = {.sll_family = AF_PACKET, .sll_halen = MAC_SIZE};
        snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)from);
        int ns = open(path, O_RDONLY | O_CLOEXEC);
        if (ns < 0 || setns(ns, CLONE_NEWNET) != 0)
            _exit(1);
        to.sll_ifindex = (int)if_nametoindex("eth0");
        int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
        _exit(sendto(fd, frame, size, 0, (struct sockaddr *)&to, sizeof(to)) == (ssize_t)size ? 0
                                                                                              : 1);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}

/* An ARP packet for `mac` with this operation; its sender says that he has 10.9.0.100. */
static void send_arp(pid_t from, const uint8_t mac[MAC_SIZE], uint8_t operation, uint8_t target)
{
    uint8_t frame[14 + ARP_SIZE + 18] = {0};
    const uint8_t claimed[] = {10, 9, 0, 100}, to[] = {10, 9, 0, target},
                  liar[] = {2, 0, 0, 0, 0, 7};
    memcpy(frame, mac, MAC_SIZE);
    memcpy(frame + 6, liar, MAC_SIZE);
    frame[12] = 8, frame[13] = 6;
    neighbour_write_request(frame + 14, liar, claimed, to);
    frame[14 + 7] = operation;
    send_frame(from, frame, sizeof(frame));
}

TEST(only_answers_count)
{
    static const uint8_t all[MAC_SIZE] = {255, 255, 255, 255, 255, 255};
    if (!segment_init())
        return;
    pid_t a = machine_new(11);
    struct segment segment = segment_of("10.9.0.100");
    struct heard heard = {.wanted = 1};
    struct question question = {.cb = on_answer, .data = &heard};
    neighbour_parse_address("10.9.0.100", &question.address);
    ck_assert_int_eq(neighbours_ask(neighbours, &question, &segment), ERR_OK);
    send_arp(a, all, 2, 100);         /* an announcement */
    send_arp(a, all, 2, 1);           /* a reply, and not to us */
    send_arp(a, segment.mac, 1, 1);   /* a question */
    send_arp(a, segment.mac, 2, 100); /* an announcement to us alone */
    ck_assert(!wait_until(loop, is_received, &heard, 200));
    send_arp(a, segment.mac, 2, 1);
    ck_assert(wait_until(loop, is_received, &heard, 5000));
    ck_assert_uint_eq(heard.count, 1);
    ck_assert_int_eq(heard.macs[0][5], 7);
    neighbours_end(neighbours, &question);
}

TEST(many_questions_share_a_socket)
{
    enum { MANY = 200 };
    static struct question questions[MANY];
    struct heard heard = {.wanted = 1};
    if (!segment_init())
        return;
    pid_t a = machine_new(11);
    run_in(a, "ip addr add 10.9.0.150/32 dev eth0");
    struct segment segment = segment_of("10.9.0.150");
    int before = count_fds();
    for (int i = 0; i < MANY; i++) {
        questions[i] = (struct question){.cb = on_answer, .data = &heard};
        questions[i].address = (struct ip_address){.bytes = {10, 9, 0, (uint8_t)(i + 20)}};
        ck_assert_int_eq(neighbours_ask(neighbours, &questions[i], &segment), ERR_OK);
    }
    ck_assert_int_eq(count_fds(), before + 1);
    ck_assert(wait_until(loop, is_received, &heard, 5000));
    for (int i = 0; i < MANY; i++)
        neighbours_end(neighbours, &questions[(i * 77) % MANY]);
    ck_assert_uint_eq(heard.count, 1);
}

/* A question that comes before the machine is ready is asked again after five seconds. */
enum { LEARNED_MS = 12000 };

/* What answers on the loop's way: ask until it is known. */
struct learning {
    struct macs *macs;
    struct segment segment;
    const char *host;
    uint8_t mac[MAC_SIZE];
    enum mac_owner wanted;
};

static bool is_learned(void *data)
{
    struct learning *l = data;
    macs_learn(l->macs, &l->segment, l->host);
    return macs_owner(l->macs, &l->segment, l->host, l->mac) == l->wanted;
}

TEST(machines_are_known_by_their_macs)
{
    if (!segment_init())
        return;
    machine_new(11);
    struct learning l = {.macs = macs_new(loop, neighbours), .wanted = MAC_ITS_OWN};
    l.segment = segment_of("10.9.0.100");
    struct heard heard = ask("10.9.0.11", 1);
    memcpy(l.mac, heard.macs[0], MAC_SIZE);
    l.host = "10.9.0.11";
    ck_assert_int_eq(macs_owner(l.macs, &l.segment, l.host, l.mac), MAC_NOT_KNOWN);
    ck_assert(wait_until(loop, is_learned, &l, LEARNED_MS));
    l.host = "fd09::11";
    ck_assert(wait_until(loop, is_learned, &l, LEARNED_MS));
    l.host = "localhost"; /* a name, and this machine */
    l.wanted = MAC_ANOTHERS;
    ck_assert(wait_until(loop, is_learned, &l, LEARNED_MS));
    memcpy(l.mac, l.segment.mac, MAC_SIZE);
    ck_assert_int_eq(macs_owner(l.macs, &l.segment, l.host, l.mac), MAC_ITS_OWN);
    ck_assert_int_eq(macs_owner(l.macs, &l.segment, "10.9.0.11", l.mac), MAC_ANOTHERS);
    macs_learn(l.macs, &l.segment, "no-such-host.invalid");
    macs_free(l.macs);
}

TEST(all_interfaces_of_this_machine_are_its_own)
{
    static const uint8_t second[MAC_SIZE] = {2, 0, 0, 0, 7, 7},
                         other[MAC_SIZE] = {2, 0, 0, 0, 7, 8};
    if (!segment_init())
        return;
    run_in(0, "ip link add second address 02:00:00:00:07:07 type veth peer name far");
    struct macs *macs = macs_new(loop, neighbours);
    struct segment segment = segment_of("10.9.0.100");
    macs_learn(macs, &segment, "10.9.0.1");
    ck_assert_int_eq(macs_owner(macs, &segment, "10.9.0.1", second), MAC_ITS_OWN);
    ck_assert_int_eq(macs_owner(macs, &segment, "10.9.0.1", other), MAC_ANOTHERS);
    macs_free(macs);
}

SUITE(.setup = set_up, .teardown = tear_down);

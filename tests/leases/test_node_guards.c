/* NO-RESURRECTION and promises in ephor-node: which lines and datagrams may make an address answer,
 * and until when. Dates in lines are centiseconds, and each test begins at 1000. */
#include "actions/node/holder_peers.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"
#include "tests/sim/kernel.h"

#include <string.h>

#define VIP "10.0.0.0@eth0"

enum { START_MS = 10000, CAPACITY = 4, MAC_SIZE = 16 };

static struct holder holder;
static struct kernel kernel;
static char answers[1024], sent[HOLDER_DATAGRAM_SIZE + 1];
static size_t sent_size;
static enum holder_need failing_need, slow_need;

static void record_answer(void *data, const char *text)
{
    (void)data;
    text_copy(answers + strlen(answers), sizeof(answers) - strlen(answers), text);
}

static void record_datagram(void *data, const struct holder_peer *to, const char *bytes,
                            size_t size)
{
    (void)data, (void)to;
    memcpy(sent, bytes, size);
    sent[sent_size = size] = '\0';
}

static struct link {
    bool has_holder;
    bool has_cache;   /* A switch answers broadcasts for a machine that is dead. */
    bool has_proxy;   /* The router answers for all addresses. */
    enum packet lost; /* The holder misses the first packet of this kind. */
} network;

static struct {
    int64_t at_ms;
    enum packet kind;
} packets[64], all[64]; /* of the first address, and of each */
static size_t packet_count, all_count;

static void answer_packet(const struct lease *lease)
{
    static const uint8_t holder_mac[] = {2, 0, 0, 0, 0, 1}, dead_mac[] = {2, 0, 0, 0, 0, 2},
                         router_mac[] = {2, 0, 0, 0, 0, 3};
    static const struct node_address router = {.bytes = {10, 0, 0, 254}, .device = "eth0"};
    bool is_broadcast = lease->packet == PACKET_PROBE;
    bool is_for_holder = is_broadcast || (lease->packet == PACKET_UNICAST_PROBE &&
                                          memcmp(lease->probe.asked_mac, holder_mac, 6) == 0);
    if (lease->packet == PACKET_ROUTER_PROBE)
        holder_note_router(&holder, &router, router_mac);
    if (is_broadcast && network.has_cache)
        holder_note_neighbour(&holder, &lease->address, dead_mac);
    if (is_broadcast && network.has_proxy && !lease->probe.has_asked_router)
        holder_note_neighbour(&holder, &lease->address, router_mac);
    if (is_for_holder && lease->packet == network.lost)
        network.lost = PACKET_NONE;
    else if (is_for_holder && network.has_holder)
        holder_note_neighbour(&holder, &lease->address, holder_mac);
}

static void record_packets(const struct lease *lease)
{
    for (unsigned kind = 1; kind <= PACKET_UNICAST_PROBE; kind <<= 1) {
        if ((lease->packet & kind) == 0 || packet_count == COUNT_OF(packets))
            continue;
        packets[packet_count].at_ms = kernel.now_ms;
        packets[packet_count++].kind = kind;
    }
}

static void record_all_packets(void)
{
    for (int32_t i = 0; i < holder.count; i++)
        for (unsigned kind = 1; kind <= PACKET_UNICAST_PROBE; kind <<= 1)
            if ((holder.leases[i].packet & kind) != 0 && all_count < COUNT_OF(all)) {
                all[all_count].at_ms = kernel.now_ms;
                all[all_count++].kind = kind;
            }
}

static void finish(enum holder_need need)
{
    for (; need != NEED_NOTHING; need = holder_step(&holder, kernel.now_ms)) {
        if (need == slow_need) {
            kernel.now_ms += 300;
            slow_need = NEED_NOTHING;
        }
        if (need == NEED_PACKETS) {
            record_packets(&holder.leases[0]);
            record_all_packets();
            answer_packet(&holder.leases[0]);
        }
        kernel_perform(&kernel, &holder, need, need == failing_need);
    }
}

static void send_line(const char *text)
{
    char line[LINE_SIZE];
    text_copy(line, sizeof(line), text);
    answers[0] = '\0';
    finish(holder_read_line(&holder, line, kernel.now_ms));
}

static void run_until(int64_t end_ms)
{
    for (; kernel.now_ms < end_ms; kernel.now_ms++)
        if (holder_next_ms(&holder, true) <= kernel.now_ms)
            finish(holder_wake(&holder, kernel.now_ms));
}

/* Returns 0 if the address does not answer. */
static int64_t answers_until_ms(void)
{
    return kernel_answers(&kernel, 0) ? kernel_answers_until_ms(&kernel, 0) : 0;
}

static void setup(void)
{
    static struct lease leases[CAPACITY];
    static int32_t buckets[CAPACITY];
    static struct holder_peer peers[CAPACITY];
    static struct kernel_address address;
    kernel = (struct kernel){.addresses = &address, .count = 1, .now_ms = START_MS};
    holder_init(&holder, leases, buckets, CAPACITY);
    text_copy(holder.boot, sizeof(holder.boot), "b");
    text_copy(holder.promises.key, sizeof(holder.promises.key), "k1");
    holder.emit = record_answer;
    holder.send = record_datagram;
    holder.promises.peers = peers;
    holder.promises.peer_capacity = CAPACITY;
    send_line("cluster 11 shop");
    send_line("serve c1 5");
}

SUITE(.setup = setup);

static const struct {
    const char *line, *answer;
    int64_t until_ms;
} first_lines[] = {
    {"hold 1 7 b 1100 400 ^" VIP "/1100", "held", 11000},
    {"hold 1 7 b 1000 400 ^" VIP "/1000", "too late", 0},
    {"hold 1 7 b 1100 400 ^" VIP "/1000", "held", 0},
    {"hold 1 7 b 1100 400 ^" VIP "/1400", "held", 14000},
    {"hold 1 7 b 1100 400 ^" VIP "/1401", "too far ahead", 0},
    {"hold 1 7 b 1299 400 +" VIP, "held", 12000},
    {"hold 1 7 b 1100 400 +" VIP, "held", 11000},
    {"hold 1 7 b 1099 400 +" VIP, "too late", 0},
    {"hold 1 7 b 1401 400 +" VIP, "too far ahead", 0},
    {"hold 1 7 b 1000 400 +" VIP "/keep", "too late", 0},
    {"hold 1 7 a 1100 400 ^" VIP "/1100", "restarted", 0},
    {"hold 1 7 b 1100 400 ~" VIP "/1100", "held", 0},
    {"hold 1 7 b 1300 400 =" VIP, "held", 0},
    {"hold 1 7 b 1300 400 =" VIP "/keep", "held", 0},
};

TEST(only_a_timely_acquisition_creates_an_address, .rows = COUNT_OF(first_lines))
{
    send_line(first_lines[_i].line);
    ck_assert_msg(strstr(answers, first_lines[_i].answer), "%s", answers);
    ck_assert_int_eq(answers_until_ms(), first_lines[_i].until_ms);
}

static const struct {
    int64_t at_ms;
    const char *line;
    int64_t until_ms;
} later_lines[] = {
    {10900, "hold 2 7 b 1150 400 ~" VIP "/1150", 11500},
    {11000, "hold 2 7 b 1150 400 ~" VIP "/1150", 0},
    {11000, "hold 2 7 b 1150 400 ?^" VIP "/1150", 11500},
    {10900, "repeat 2 7 b 1 1150", 11500},
    {11000, "repeat 2 7 b 1 1150", 0},
    {10900, "repeat 3 7 b 2 1150", 11000},
    {10900, "repeat 2 6 b 1 1150", 11000},
    {10900, "hold 2 6 b 1150 400", 11000},
    /* A release is never too late. */
    {10900, "hold 2 7 b 1000 400", 0},
    {10900, "hold 2 7 b 1000 400 -" VIP, 0},
};

TEST(an_extension_needs_a_lease_that_still_lasts, .rows = COUNT_OF(later_lines))
{
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    kernel.now_ms = later_lines[_i].at_ms;
    send_line(later_lines[_i].line);
    ck_assert_int_eq(answers_until_ms(), later_lines[_i].until_ms);
}

TEST(a_repeated_line_does_not_put_back_an_address_whose_lease_has_ended)
{
    send_line("hold 1 7 b 1300 400 +" VIP);
    kernel.now_ms = 13000;
    send_line("repeat 2 7 b 1 1600");
    ck_assert_int_eq(answers_until_ms(), 0);
}

TEST(an_address_that_an_operator_has_added_is_left_alone)
{
    kernel.addresses[0].is_foreign = true;
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    ck_assert_msg(strstr(answers, "foreign") && !strstr(answers, "unable"), "%s", answers);
    ck_assert(!kernel_has(&kernel, 0) && kernel.addresses[0].owned_ms == 0);
}

TEST(the_shared_timeout_of_an_earlier_session_does_not_prolong_a_lease)
{
    kernel.has_rules = kernel.addresses[0].is_shared = true;
    kernel.token_ms = 14000;
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    ck_assert_int_eq(answers_until_ms(), 11000);
}

TEST(a_slow_kernel_does_not_prolong_a_lease)
{
    slow_need = NEED_GUARD_CHANGES;
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    ck_assert(answers_until_ms() > 0 && answers_until_ms() <= 11000);
}

static const enum holder_need essential_needs[] = {NEED_LOCKED_MEMORY, NEED_LEADER, NEED_ADDRESSES,
                                                   NEED_GUARD_RULES, NEED_GUARD_CHANGES};

TEST(nothing_is_acquired_after_a_step_has_failed, .rows = COUNT_OF(essential_needs))
{
    failing_need = essential_needs[_i];
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    ck_assert_int_eq(answers_until_ms(), 0);
}

/* The times are those at which the probe has its result. */
static const struct {
    struct link link;
    bool is_taken;
    int64_t after_ms;
} links[] = {
    {{.has_cache = false}, false, 1200},
    {{.has_proxy = true}, false, 1200},
    {{.has_cache = true}, false, 1350},
    {{.has_holder = true}, true, 1150},
    {{.has_holder = true, .lost = PACKET_PROBE}, true, 1250},
    {{.has_holder = true, .lost = PACKET_UNICAST_PROBE}, true, 1350},
    {{.has_holder = true, .has_proxy = true}, true, 1150},
    {{.has_holder = true, .has_cache = true}, true, 1350},
    {{.has_holder = true, .has_cache = true, .lost = PACKET_PROBE}, true, 1350},
};

static void probe_until_result(void)
{
    do {
        run_until(kernel.now_ms + 10);
        send_line("hold 1 7 b 1400 400 ?^" VIP "/1400");
    } while (answers_until_ms() == 0 && strstr(answers, "taken") == NULL && kernel.now_ms < 14000);
}

TEST(an_unproven_address_is_acquired_only_if_no_machine_answers_a_unicast, .rows = COUNT_OF(links))
{
    network = links[_i].link;
    probe_until_result();
    ck_assert_int_eq(answers_until_ms(), links[_i].is_taken ? 0 : 14000);
    ck_assert(!links[_i].is_taken || strstr(answers, "taken " VIP " 02:00:00:00:00:01") != NULL);
    ck_assert_int_eq(kernel.now_ms - START_MS - 10, links[_i].after_ms);
}

TEST(an_address_is_contested_only_by_a_machine_that_answers_a_unicast, .rows = COUNT_OF(links))
{
    network = links[_i].link;
    send_line("hold 1 7 b 1600 600 ^" VIP "/1600");
    run_until(START_MS + 5000);
    send_line("hold 2 7 b 1600 600 ~" VIP "/1600");
    ck_assert_int_eq(strstr(answers, "contested") != NULL, links[_i].is_taken);
}

static size_t count_packets(enum packet kind)
{
    size_t count = 0;
    for (size_t i = 0; i < packet_count; i++)
        count += packets[i].kind == kind;
    return count;
}

/* The leader requests announcements at once, and after a second. */
TEST(an_address_causes_at_most_three_packets_a_second, .rows = 4)
{
    bool probes_first = _i < 3;
    network = links[probes_first ? _i : 0].link;
    if (probes_first)
        probe_until_result();
    else
        send_line("hold 1 7 b 1400 400 ^" VIP "/1400");
    ck_assert_uint_eq(count_packets(PACKET_TO_ALL), 1);
    ck_assert(probes_first || packet_count == 3);
    for (int i = 0; i < 2; i++) {
        send_line("announce " VIP);
        run_until(kernel.now_ms + 1000);
    }
    run_until(kernel.now_ms + 5000);
    for (unsigned kind = PACKET_TO_ALL; kind <= PACKET_REPLY; kind <<= 1)
        ck_assert_uint_eq(count_packets(kind), 2);
    for (size_t i = 3; i < packet_count; i++)
        ck_assert_int_gt(packets[i].at_ms - packets[i - 3].at_ms, 1000);
}

/* A switch may pass only 15 packets a second, and would drop the same ones in each round. */
TEST(repeated_announcements_share_a_pace_and_begin_with_each_address)
{
    static struct kernel_address addresses[CAPACITY];
    int64_t last_first_ms = 0;
    int total = 0, firsts = 0;
    char line[64];
    kernel.addresses = addresses;
    kernel.count = CAPACITY;
    send_line("hold 1 7 b 9000 8000 ^10.0.0.0@eth0/9000 ^10.0.0.1@eth0/9000 ^10.0.0.2@eth0/9000 "
              "^10.0.0.3@eth0/9000");
    run_until(kernel.now_ms + 20000);
    all_count = 0;
    int64_t begin_ms = kernel.now_ms;
    for (int i = 0; i < CAPACITY; i++) {
        text_format(line, sizeof(line), "announce 10.0.0.%d@eth0", i);
        send_line(line);
    }
    run_until(begin_ms + 5000);
    for (size_t i = 0; i < all_count; i++) {
        total += all[i].at_ms < begin_ms + 500;
        firsts += all[i].kind == PACKET_TO_ALL;
        last_first_ms = all[i].kind == PACKET_TO_ALL ? all[i].at_ms : last_first_ms;
    }
    ck_assert_uint_eq(all_count, 3 * (size_t)CAPACITY);
    ck_assert_int_eq(firsts, CAPACITY);
    ck_assert_int_lt(last_first_ms - begin_ms, 100);
    ck_assert_int_le(total, 10);
}

static const struct {
    struct holder_memory memory;
    const char *refusal; /* of session 5 of c1, in epoch 7 of cluster 11 */
} memories[] = {
    {{.word = "6 c2 9"}, NULL},
    {{.word = "8 c1 5"}, "epoch 7 is old"},
    {{.word = "7 c2 1"}, "c2 leads in epoch 7"},
    {{.word = "7 c1 4"}, NULL},
    {{.word = "7 c1 6"}, "a later session"},
    {{.epoch = "7"}, NULL},
    {{.epoch = "8", .word = "7 c1 5"}, "epoch 7 is old"},
    {{.cluster = "11 shop"}, NULL},
    {{.cluster = "22 mail"}, "belongs to cluster mail"},
    {{.cluster = "22 mail", .handover = "33"}, "belongs to cluster mail"},
    {{.cluster = "22 mail", .handover = "11", .word = "9 c2 1"}, NULL},
    {{.cluster = "11 shop", .handover = "11", .word = "9 c2 1"}, "epoch 7 is old"},
};

TEST(a_node_obeys_the_newest_leader_of_its_own_cluster, .rows = COUNT_OF(memories))
{
    const char *refusal = memories[_i].refusal;
    send_line("hold 1 7 b 1100 400");
    kernel.memory = memories[_i].memory;
    send_line("hold 2 7 b 1100 400 ^" VIP "/1100");
    ck_assert_msg(strstr(answers, refusal == NULL ? "held" : refusal), "%s", answers);
    ck_assert_int_eq(answers_until_ms(), refusal == NULL ? 11000 : 0);
    ck_assert_str_eq(kernel.memory.word, refusal == NULL ? "7 c1 5" : memories[_i].memory.word);
}

/* ---------------------------------------------------------------- repairs */

static void delete_address(void)
{
    kernel.addresses[0].life_ms = 0;
    holder_note_address_event(&holder, kernel.now_ms);
}

static void flush_ruleset(void)
{
    kernel_replace_tables(&kernel, false);
    holder_note_damaged_rules(&holder);
}

static const struct repair {
    int64_t at_ms;
    const char *line; /* It follows the damage at once. */
    int64_t until_ms;
    enum holder_need failing_need;
} repairs[] = {
    {10500, "clock", .until_ms = 11000},
    {11000, "clock", .until_ms = 0},
    {10999, "repeat 2 7 b 1 1150", .until_ms = 11500},
    {11000, "repeat 2 7 b 1 1150", .until_ms = 0},
    {10500, "repeat 2 7 b 1 1900", .until_ms = 11000},
    {10500, "hold 2 7 b 1150 400", .until_ms = 0},
    {10500, "hold 2 8 b 1150 400 ~" VIP "/1150", .until_ms = 0},
    {10500, "clock", 0, NEED_GUARD_CHANGES},
};

TEST(what_was_removed_returns_only_for_the_rest_of_its_lease, .rows = 3 * COUNT_OF(repairs))
{
    const struct repair *row = &repairs[_i / 3];
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    kernel.now_ms = row->at_ms;
    failing_need = row->failing_need;
    if (_i % 3 != 0)
        delete_address();
    if (_i % 3 != 1)
        flush_ruleset();
    send_line(row->line);
    run_until(row->at_ms + 100);
    ck_assert_int_eq(answers_until_ms(), row->until_ms);
    ck_assert(row->until_ms == 0 || strstr(answers, "restored "));
}

/* Each letter meets one transaction: a flush comes before it, or it is slow. */
static const struct {
    const char *troubles;
    bool is_kept;
} reloads[] = {
    {"fff", true},  {"fsf", true},        {"sffsf", true},
    {"sss", false}, {"ffffffffff", true}, {"fffffffffffffff", false},
};

TEST(an_address_survives_several_reloads_of_the_firewall, .rows = COUNT_OF(reloads))
{
    const char *trouble = reloads[_i].troubles;
    char line[] = "repeat 2 7 b 1 1350";
    send_line("hold 1 7 b 1300 400 ^" VIP "/1300");
    for (enum holder_need need = holder_read_line(&holder, line, kernel.now_ms);
         need != NEED_NOTHING; need = holder_step(&holder, kernel.now_ms)) {
        if (need == NEED_GUARD_CHANGES && *trouble == 'f')
            kernel_replace_tables(&kernel, false);
        if (need == NEED_GUARD_CHANGES && *trouble == 's')
            kernel.now_ms += holder.slow_ms + 200;
        if (need == NEED_OPEN_GUARDS && !kernel.has_rules)
            holder_note_damaged_rules(&holder);
        trouble += need == NEED_GUARD_CHANGES && *trouble != '\0';
        kernel_perform(&kernel, &holder, need, false);
    }
    ck_assert_int_eq(answers_until_ms() > 0, reloads[_i].is_kept);
    ck_assert_int_le(answers_until_ms(), 13500);
}

static const struct {
    const char *line;
    struct holder_memory memory;
    int64_t until_ms;
} deletions[] = {
    {"hold 1 7 b 1300 400 +" VIP, {.word = "7 c1 5"}, 12020},
    {"hold 1 7 b 1300 400 +" VIP "/keep", {.word = "7 c1 5"}, 0},
    {"hold 1 7 b 1300 400 ^" VIP "/1300", {.word = "8 c2 1"}, 0},
    {"hold 1 7 b 1300 400 ^" VIP "/1300", {.word = "7 c1 5", .freeze = "work"}, 0},
};

TEST(only_the_leading_session_restores_an_address_with_a_lease, .rows = COUNT_OF(deletions))
{
    send_line(deletions[_i].line);
    kernel.memory = deletions[_i].memory;
    delete_address();
    run_until(START_MS + 100);
    ck_assert_int_eq(answers_until_ms(), deletions[_i].until_ms);
}

TEST(a_pause_stops_the_repair_of_addresses_but_not_of_the_guard, .rows = 4)
{
    send_line("resident paused");
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    send_line(_i == 2 ? "resident resumed" : "resident");
    if (_i == 3)
        flush_ruleset();
    else
        delete_address();
    send_line(_i == 0 ? "repeat 2 7 b 1 1100" : "clock");
    run_until(START_MS + 100);
    ck_assert_int_eq(answers_until_ms(), _i < 2 ? 0 : 11000);
}

TEST(an_address_is_not_restored_after_an_answer_has_left_it_out, .rows = 2)
{
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    failing_need = NEED_ADDRESS_CHANGES;
    delete_address();
    run_until(START_MS + 100);
    send_line(_i == 0 ? "clock" : "repeat 2 7 b 1 1100");
    failing_need = NEED_NOTHING;
    holder_note_address_event(&holder, kernel.now_ms);
    run_until(START_MS + 200);
    ck_assert_int_eq(answers_until_ms(), _i == 0 ? 11000 : 0);
}

TEST(a_program_that_keeps_deleting_the_address_is_not_fought, .rows = 2)
{
    send_line("hold 1 7 b 1400 400 ^" VIP "/1400");
    for (int i = 0; i < 15; i++) {
        delete_address();
        run_until(kernel.now_ms + (_i == 0 ? 200 : 30));
    }
    ck_assert_int_eq(answers_until_ms(), _i == 0 ? 14000 : 0);
}

TEST(the_address_is_deleted_when_its_lease_ends)
{
    send_line("hold 1 7 b 1100 400 ^" VIP "/1100");
    kernel_replace_tables(&kernel, false);
    run_until(11000);
    ck_assert(kernel_has(&kernel, 0));
    run_until(11001);
    ck_assert(!kernel_has(&kernel, 0));
}

/* ---------------------------------------------------------------- promises */

#define PEERS "*n1,1 *n2,1,b,k2 *n3,1,c,k3 *n4,1,d,k4"

static void receive_datagram(const char *text, const char *key)
{
    struct holder_peer signer = {.port = 1};
    struct datagram datagram = {.to = &signer, .size = MAC_SIZE + strlen(text)};
    text_copy(signer.key, sizeof(signer.key), key);
    text_copy(datagram.bytes + MAC_SIZE, sizeof(datagram.bytes) - MAC_SIZE, text);
    datagram_send(&holder, &datagram); /* This signs it in place. */
    memset(sent, 0, sizeof(sent));
    finish(holder_read_datagram(&holder, datagram.bytes, sent_size, kernel.now_ms));
}

static const struct request {
    const char *text, *key, *answer;
    bool is_outranked, is_withdrawn, is_memory_broken;
} requests[] = {
    {"ask n2 n1 3 50 " VIP, "k1", .answer = "yes n1 n2 3 50 " VIP},
    {"ask n3 n1 3 50 " VIP, "k1", .answer = "yes n1 n3 3 50"},
    {"ask n2 n1 3 50 10.0.0.9@eth0", "k1", .answer = "yes n1 n2 3 50"},
    {"ask n2 n1 3 50 " VIP, "k1", "yes n1 n2 3 50", .is_withdrawn = true},
    {"ask n2 n1 3 50 " VIP, "k1", "", .is_outranked = true},
    {"ask n2 n1 3 50 " VIP, "k1", "", .is_memory_broken = true},
    {"ask n2 n1 3 50 " VIP, "k2", .answer = ""},
    {"ask n22 n1 3 50 " VIP, "k1", .answer = ""},
    {"ask n2 n3 3 50 " VIP, "k1", .answer = ""},
};

TEST(a_partner_promises_only_what_its_leader_has_named, .rows = COUNT_OF(requests))
{
    const struct request *row = &requests[_i];
    send_line("hold 1 7 b 1100 400 " PEERS " %" VIP "/1");
    if (row->is_withdrawn)
        send_line("hold 2 7 b 1100 400 " PEERS);
    if (row->is_outranked)
        text_copy(kernel.memory.word, TEXT_SIZE, "8 c2 1");
    failing_need = row->is_memory_broken ? NEED_MEMORY : NEED_NOTHING;
    receive_datagram(row->text, row->key);
    ck_assert_str_eq(sent + MAC_SIZE, row->answer);
    ck_assert_int_eq(strstr(answers, "promised") != NULL, strstr(row->answer, VIP) != NULL);
}

static const struct promise {
    const char *text, *key;
    int64_t at_ms, until_ms;
    bool is_outranked;
} promises[] = {
    {"yes n3 n1 0 10700 " VIP, "k3", 10800, .until_ms = 11600},
    {"yes n3 n1 0 10500 " VIP, "k3", 10800, .until_ms = 11500},
    {"yes n3 n1 0 10700 " VIP, "k3", 11000, .until_ms = 0},
    {"yes n3 n1 0 10700 " VIP, "k3", 10800, 11000, .is_outranked = true},
    {"yes n3 n1 0 10700 " VIP, "k2", 10800, .until_ms = 11000},
    {"yes n3 n1 0 10700", "k3", 10800, .until_ms = 11000},
    {"yes n3 n1 0 10700 10.0.0.9@eth0", "k3", 10800, .until_ms = 11000},
    {"yes n3 n1 1 10700 " VIP, "k3", 10800, .until_ms = 11000},
    {"yes n3 n1 0 10801 " VIP, "k3", 10800, .until_ms = 11000},
    {"yes n2 n1 0 10700 " VIP, "k2", 10800, .until_ms = 11000},
    {"yes n4 n1 0 10700 " VIP, "k4", 10800, .until_ms = 11000},
};

TEST(a_lease_lasts_from_the_oldest_promise_of_all_partners, .rows = COUNT_OF(promises))
{
    const struct promise *row = &promises[_i];
    send_line("hold 1 7 b 1100 400 " PEERS " ^" VIP "/1100/100,1,2");
    run_until(row->at_ms);
    receive_datagram("yes n2 n1 0 10600 " VIP, "k2");
    receive_datagram("yes n2 n1 0 10100 " VIP, "k2"); /* This one was overtaken. */
    receive_datagram(row->text, row->key);
    if (row->is_outranked)
        text_copy(kernel.memory.word, TEXT_SIZE, "8 c2 1");
    run_until(row->at_ms + 50);
    ck_assert_int_eq(answers_until_ms(), row->until_ms);
}

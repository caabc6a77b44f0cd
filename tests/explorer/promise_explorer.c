/* Explores the promises of the real ephor-node: every history of so many events on so many nodes.
 *
 *   promise_explorer [NODES EVENTS]
 *
 * The first node holds an address, its next line is late, and all others are its partners. It asks
 * them all the time, and each datagram that was ever sent may reach any session of its node at any
 * time, any number of times. A second leader may open new sessions, while the old ones live on and
 * still get a late line. The partners may change, and the address may have to be released. The
 * leader is a model of actor/lease_promises.c that reads answers at once, and so waits as little as
 * it can. WAIT-OUT         The address does not answer after the time at which the leader frees it.
 *   NO-RESURRECTION  It begins to answer only by a line that acquires it. */
#include "actions/node/holder.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "tests/sim/kernel.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#ifndef PLANTED_EXPECTS
#define PLANTED_EXPECTS "" /* the invariant that a planted mistake breaks */
#endif

enum { NODES_MAX = 3, LEADERS = 2, SESSIONS = LEADERS * NODES_MAX };
enum { EVENTS_MAX = 16, SEEN_MAX = 1 << 25 };
enum { DATAGRAMS_MAX = 512, DATAGRAM_SIZE = 80, MAC_BYTES = 16 };
enum { TICK_MS = 400, LEASE_MS = 1000, MARGIN_MS = 50 };
#ifdef __SANITIZE_ADDRESS__
enum { DEFAULT_EVENTS = 4 };
#else
enum { DEFAULT_EVENTS = 6 }; /* Two nodes get one more, unless a mistake is planted. */
#endif

struct session {
    struct holder holder;
    struct lease lease;
    int32_t bucket;
    struct holder_peer peers[NODES_MAX];
    char bytes[DATAGRAM_SIZE]; /* that it is reading */
    bool is_stalled;           /* after it has read the memory */
};

struct node {
    struct session sessions[LEADERS];
    struct kernel kernel;
    struct kernel_address address;
    int boots;
};

enum phase { USED, ENDING, CHANGED, RELEASING };

struct leader {
    int number;
    int epoch; /* The second leader may be the first one with new sessions. */
    enum phase phase;
    unsigned partners; /* a bit for each node */
    bool acquires;
    int64_t dated_ms;          /* the end of the newest lease in a line */
    int64_t promised_ms;       /* when a partner last said "promised" */
    int64_t led_ms[NODES_MAX]; /* when it first answered; 0: it has not */
    int64_t free_ms;           /* 0: not known yet */
};

static struct world { /* Its pointers lead into this variable, also those of its copies. */
    int64_t now_ms;
    struct leader leader, former;
    uint8_t is_sent[DATAGRAMS_MAX / 8];
    bool has_stalled, has_booted;
    struct node nodes[NODES_MAX];
} world;

static struct datagram { /* of all histories */
    char bytes[DATAGRAM_SIZE];
    size_t size;
    int to;
} datagrams[DATAGRAMS_MAX];

static struct frame { /* of the search */
    struct world before;
    int event;
    char text[LINE_SIZE];
} frames[EVENTS_MAX + 1], *frame = frames;

static int node_count, datagram_count;
static uint64_t extensions;

static size_t world_size(void)
{
    return offsetof(struct world, nodes) + (size_t)node_count * sizeof(struct node);
}

static void check(bool is_true, const char *invariant, const char *what)
{
    if (is_true)
        return;
    printf("%s is broken on %d nodes: %s\n", invariant, node_count, what);
    for (const struct frame *f = frames; f <= frame; f++)
        printf("%" PRId64 " ms: %s\n", f->before.now_ms, f->text);
    exit(strcmp(invariant, PLANTED_EXPECTS) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

/* ---------------------------------------------------------------- the nodes */

static struct kernel *kernel_of(int node)
{
    world.nodes[node].kernel.now_ms = world.now_ms;
    return &world.nodes[node].kernel;
}

static bool is_held; /* The line that is being carried out was answered with "held". */

static void on_answer(void *data, const char *text)
{
    const struct session *s = data;
    is_held |= text_starts_with(text, "held ");
    if (text_starts_with(text, "promised ") && s->holder.session == world.leader.number)
        world.leader.promised_ms = world.now_ms;
}

static void on_send(void *data, const struct holder_peer *to, const char *bytes, size_t size)
{
    int i = 0;
    (void)data;
    while (i < datagram_count && memcmp(datagrams[i].bytes, bytes, MAC_BYTES) != 0)
        i++;
    if (i == datagram_count) {
        PRE(datagram_count < DATAGRAMS_MAX && size < DATAGRAM_SIZE);
        datagrams[datagram_count++] =
            (struct datagram){.size = size, .to = to == NULL ? 0 : to->name[1] - '0'};
        memcpy(datagrams[i].bytes, bytes, size);
    }
    world.is_sent[i / 8] |= (uint8_t)(1U << i % 8);
}

/* What only served the finished step is cleared, so that equal states are recognised. */
static void finish(int node, struct session *s, enum holder_need need, bool is_slow)
{
    for (; need != NEED_NOTHING; need = holder_step(&s->holder, world.now_ms)) {
        world.now_ms += is_slow && need == NEED_GUARD_CHANGES ? TICK_MS : 0;
        is_slow &= need != NEED_GUARD_CHANGES;
        kernel_perform(kernel_of(node), &s->holder, need, false);
    }
    s->holder.then = NULL;
    s->holder.now_ms = s->holder.asked_ms = s->holder.line.begun_ms = 0;
    s->holder.listed_ms = s->holder.line.until_ms = 0;               /* No line is repeated. */
    s->holder.promises.extend_ms = s->holder.promises.extend_ms > 0; /* It is due at once. */
    s->holder.promises.ask_ms = s->holder.promises.ask_ms > 0;
    s->holder.promises.test_ms = INT64_MAX; /* The tests of the port promise nothing. */
    memset(&s->holder.memory, 0, sizeof(s->holder.memory));
    memset(&s->holder.promises.request, 0, sizeof(s->holder.promises.request));
    memset(s->bytes, 0, sizeof(s->bytes));
}

static void begin_session(int node, int number)
{
    struct session *s = &world.nodes[node].sessions[number];
    char line[LINE_SIZE];
    memset(s, 0, sizeof(*s));
    holder_init(&s->holder, &s->lease, &s->bucket, 1);
    text_format(s->holder.boot, sizeof(s->holder.boot), "b%d", world.nodes[node].boots);
    text_format(s->holder.promises.key, PROMISE_KEY_SIZE, "k%d%d", node, world.nodes[node].boots);
    s->holder.emit = on_answer;
    s->holder.send = on_send;
    s->holder.data = s;
    s->holder.promises.peers = s->peers;
    s->holder.promises.peer_capacity = NODES_MAX;
    s->holder.promises.run = number;
    text_format(line, sizeof(line), "serve c %d", number);
    finish(node, s, holder_read_line(&s->holder, line, world.now_ms), false);
}

static void boot(int node)
{
    struct node *n = &world.nodes[node];
    int boots = n->boots + 1;
    memset(n, 0, sizeof(*n));
    n->boots = boots;
    n->kernel.addresses = &n->address;
    n->kernel.count = 1;
    for (int i = 0; i < LEADERS; i++)
        begin_session(node, i);
}

/* To ask more often than ephor-node does only adds datagrams that may as well be lost. */
static void ask(void)
{
    for (struct session *s = world.nodes[0].sessions; s < world.nodes[0].sessions + LEADERS; s++) {
        struct holder_promises *promises = &s->holder.promises;
        int64_t extend_ms = promises->extend_ms;
        if (promises->ask_ms == 0 || holder_port(&s->holder) == 0)
            continue;
        promises->extend_ms = 0;
        finish(0, s, holder_wake(&s->holder, world.now_ms), false);
        promises->extend_ms = extend_ms;
    }
}

/* ---------------------------------------------------------------- the leaders */

__attribute__((format(printf, 2, 3))) static void add(char line[LINE_SIZE], const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(line + strlen(line), LINE_SIZE - strlen(line), format, args);
    va_end(args);
}

static void compose(const struct leader *leader, int node, int64_t until_ms, char line[LINE_SIZE])
{
    bool has_partners = leader->phase == USED || leader->phase == CHANGED;
    unsigned partners = has_partners ? leader->partners : 0;
    text_format(line, LINE_SIZE, "hold 1 %d b%d %" PRId64 " 110", leader->epoch,
                leader == &world.former ? 1 : world.nodes[node].boots, until_ms / 10);
    if (node > 0 && (partners >> node & 1) != 0)
        add(line, " *n%d,1 *n0,1 %%10.0.0.0@eth0/1", node);
    if (node > 0 || leader->phase == RELEASING)
        return;
    for (int n = 0; n < node_count && partners != 0; n++)
        add(line, " *n%d,1,ip,k%d%d", n, n, leader == &world.former ? 1 : world.nodes[n].boots);
    add(line, " %c10.0.0.0@eth0/%" PRId64 "%s", leader->acquires ? '^' : '~', until_ms / 10,
        partners != 0 ? "/100" : "");
    for (int n = 1; n < node_count; n++)
        if ((partners >> n & 1) != 0)
            add(line, ",%d", n);
}

static bool send_line(const struct leader *leader, int node, int64_t until_ms)
{
    struct session *s = &world.nodes[node].sessions[leader->number];
    char line[LINE_SIZE];
    if (s->is_stalled)
        return false;
    compose(leader, node, until_ms, line);
    text_format(frame->text, LINE_SIZE, "n%d, session %d: %s", node, leader->number, line);
    is_held = false;
    finish(node, s, holder_read_line(&s->holder, line, world.now_ms), false);
    return true;
}

static int64_t later(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

static void free_at(int64_t ms)
{
    if (world.leader.free_ms == 0 || ms < world.leader.free_ms)
        world.leader.free_ms = ms;
}

/* After a grant without partners the last node becomes the only one, or on two nodes none does. */
static void read_holder(struct leader *leader)
{
    if (leader->phase == RELEASING && !kernel_has(kernel_of(0), 0))
        free_at(world.now_ms);
    if (!kernel_has(kernel_of(0), 0))
        return;
    leader->acquires = leader->phase == ENDING && node_count > 2;
    if (leader->phase == ENDING) {
        leader->phase = CHANGED;
        leader->partners &= 1U << 2;
    }
}

static void read_partner(struct leader *leader, int node)
{
    if (leader->led_ms[node] == 0)
        leader->led_ms[node] = world.now_ms;
    if (leader->phase == RELEASING && (leader->partners >> node & 1) != 0)
        free_at(
            later(later(leader->promised_ms, leader->led_ms[node]) + LEASE_MS, leader->dated_ms));
}

static bool lead(int node)
{
    struct leader *leader = &world.leader;
    if (!send_line(leader, node, world.now_ms + LEASE_MS))
        return false;
    if (node == 0 && leader->phase != RELEASING)
        leader->dated_ms = world.now_ms + LEASE_MS;
    if (is_held && node == 0)
        read_holder(leader);
    else if (is_held)
        read_partner(leader, node);
    return true;
}

/* ---------------------------------------------------------------- the events
 * Each returns false if it cannot happen now. */

static bool pass_time(int unused)
{
    (void)unused;
    world.now_ms += TICK_MS;
    return true;
}

static bool replace_leader(int epochs)
{
    struct leader *leader = &world.leader;
    if (leader->number > 0)
        return false;
    memcpy(&world.former, leader, sizeof(*leader));
    leader->number++;
    leader->epoch += epochs;
    leader->promised_ms = 0;
    memset(leader->led_ms, 0, sizeof(leader->led_ms));
    return true;
}

static bool change_partners(int unused)
{
    (void)unused;
    if (world.leader.phase != USED)
        return false;
    world.leader.phase = ENDING;
    world.leader.acquires = true;
    return true;
}

static bool release(int unused)
{
    (void)unused;
    if (world.leader.phase == RELEASING)
        return false;
    world.leader.phase = RELEASING;
    if (world.leader.partners == 0)
        free_at(world.leader.dated_ms);
    return true;
}

static bool send_late_line(int node)
{
    return node < node_count && world.leader.number > 0 &&
           send_line(&world.former, node, world.former.dated_ms);
}

static bool send_new_line(int node)
{
    return node < node_count && lead(node);
}

static bool reboot_partner(int number)
{
    if (number + 1 >= node_count || world.has_booted)
        return false;
    world.has_booted = true;
    world.leader.led_ms[number + 1] = 0;
    boot(number + 1);
    return true;
}

/* The number stands for the session, and whether the kernel gets the timeout late. */
static bool extend(int number)
{
    struct session *s = &world.nodes[0].sessions[number % LEADERS];
    int64_t before_ms = kernel_answers_until_ms(kernel_of(0), 0);
    if (s->holder.promises.extend_ms == 0 || holder_port(&s->holder) == 0)
        return false;
    finish(0, s, holder_wake(&s->holder, world.now_ms), number >= LEADERS);
    extensions += kernel_answers_until_ms(kernel_of(0), 0) > before_ms;
    return true;
}

static bool resume(int number)
{
    struct session *s = &world.nodes[number / LEADERS].sessions[number % LEADERS];
    if (number / LEADERS >= node_count || !s->is_stalled)
        return false;
    s->is_stalled = false;
    finish(number / LEADERS, s, holder_step(&s->holder, world.now_ms), false);
    return true;
}

/* The number stands for the datagram, the session, and whether a partner stalls or the holder uses
 * the promise at once. */
static bool deliver(int number)
{
    int i = number / (2 * LEADERS);
    const struct datagram *d = &datagrams[i];
    struct session *s = &world.nodes[d->to].sessions[number % LEADERS];
    bool stalls = number / LEADERS % 2 == 1 && d->to > 0;
    bool extends = number / LEADERS % 2 == 1 && d->to == 0;
    if ((world.is_sent[i / 8] >> i % 8 & 1) == 0 || s->is_stalled || holder_port(&s->holder) == 0 ||
        (stalls && world.has_stalled))
        return false;
    text_format(frame->text, LINE_SIZE, "n%d, session %d%s: %s", d->to, number % LEADERS,
                stalls    ? ", stalls"
                : extends ? ", extends"
                          : "",
                d->bytes + MAC_BYTES);
    memcpy(s->bytes, d->bytes, sizeof(s->bytes));
    enum holder_need need = holder_read_datagram(&s->holder, s->bytes, d->size, world.now_ms);
    s->is_stalled = stalls && need == NEED_MEMORY;
    world.has_stalled |= s->is_stalled;
    if (s->is_stalled)
        kernel_perform(kernel_of(d->to), &s->holder, need, false);
    else
        finish(d->to, s, need, false);
    if (extends)
        extend(number % LEADERS);
    return true;
}

static const struct event_kind {
    const char *text;
    bool (*play)(int number);
    int count;
} kinds[] = {
    {"time passes", pass_time, 1},
    {"the address has to be released", release, 1},
    {"the partners have to change", change_partners, 1},
    {"a leader opens new sessions", replace_leader, 2},
    {"", send_new_line, NODES_MAX},
    {"", send_late_line, NODES_MAX},
    {"a partner is rebooted", reboot_partner, NODES_MAX - 1},
    {"the holder uses its promises", extend, 2 * LEADERS},
    {"the stalled session continues", resume, SESSIONS},
    {"", deliver, INT32_MAX},
};

/* ---------------------------------------------------------------- the search */

enum outcome { IMPOSSIBLE, PLAYED, ALL_TRIED };

static enum outcome play(void)
{
    const struct event_kind *kind = kinds;
    int number = frame->event;
    for (; number >= kind->count; kind++)
        number -= kind->count;
    if (kind->play == deliver && number >= 2 * LEADERS * datagram_count)
        return ALL_TRIED;
    bool did_answer = kernel_answers(kernel_of(0), 0);
    if (!kind->play(number))
        return IMPOSSIBLE;
    if (kind->text[0] != '\0')
        text_format(frame->text, LINE_SIZE, "%s (%d)", kind->text, number);
    bool answers = kernel_answers(kernel_of(0), 0);
    check(!answers || did_answer || (kind->text[0] == '\0' && strchr(frame->text, '^') != NULL),
          "NO-RESURRECTION", "it is back without being acquired");
    check(!answers || world.leader.free_ms == 0 ||
              kernel_answers_until_ms(kernel_of(0), 0) <= world.leader.free_ms + MARGIN_MS,
          "WAIT-OUT", "it answers for longer than the leader waits");
    if (kind->play != deliver)
        ask();
    return PLAYED;
}

/* Is the state new, or are more events left than when it was seen? */
static bool is_new(uint64_t *seen, int events_left)
{
    static const uint64_t low = 31; /* These bits of an entry have the number of events. */
    for (int n = 0; n < node_count; n++)
        kernel_of(n);
    uint64_t hash = XXH3_64bits(&world, world_size()), at = hash % SEEN_MAX;
    for (int tries = 0; seen[at] != 0 && (seen[at] | low) != (hash | low); tries++) {
        PRE(tries < SEEN_MAX);
        at = (at + 1) % SEEN_MAX;
    }
    if ((int)(seen[at] & low) >= events_left)
        return false;
    seen[at] = (hash & ~low) | (uint64_t)events_left;
    return true;
}

static void set_up(int nodes)
{
    memset(&world, 0, sizeof(world));
    node_count = nodes;
    datagram_count = 0;
    world.now_ms = 100000;
    world.leader.epoch = 1;
    world.leader.partners = (1U << nodes) - 2;
    world.leader.acquires = true;
    for (int n = 0; n < nodes; n++)
        boot(n);
    for (int n = 0; n < nodes; n++)
        lead(n);
    pass_time(0);
    ask();
    memcpy(&frame->before, &world, world_size());
    frame->event = 0;
}

static void search(int nodes, int events)
{
    uint64_t *seen = calloc(SEEN_MAX, sizeof(*seen)), count = 0;
    PRE(seen != NULL);
    extensions = 0;
    set_up(nodes);
    for (enum outcome outcome; (outcome = play()) != ALL_TRIED || frame > frames;) {
        int events_left = events - 1 - (int)(frame - frames);
        count += outcome == PLAYED;
        if (outcome == PLAYED && events_left > 0 && is_new(seen, events_left)) {
            frame++;
            memcpy(&frame->before, &world, world_size());
            frame->event = 0;
            continue;
        }
        frame -= outcome == ALL_TRIED;
        frame->event++;
        if (outcome != IMPOSSIBLE)
            memcpy(&world, &frame->before, world_size());
    }
    free(seen);
    check(extensions > 0, "NO-HARM", "promises never extend it");
    printf("%d nodes, %d events: no invariant is broken in %" PRIu64 " steps, of which %" PRIu64
           " extend by promises\n",
           nodes, events, count, extensions);
}

int main(int argc, char **argv)
{
    int64_t nodes, events;
    if (argc == 1) {
        search(2, DEFAULT_EVENTS + (PLANTED_EXPECTS[0] == '\0'));
        search(3, DEFAULT_EVENTS);
    } else if (argc == 3 && text_parse_int(argv[1], 2, NODES_MAX, &nodes) &&
               text_parse_int(argv[2], 1, EVENTS_MAX, &events)) {
        search((int)nodes, (int)events);
    } else {
        fputs("usage: promise_explorer [NODES EVENTS]\n", stderr);
        return 2;
    }
    return PLANTED_EXPECTS[0] == '\0' ? EXIT_SUCCESS : EXIT_FAILURE;
}

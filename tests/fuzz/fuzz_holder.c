/* The logic of ephor-node against tests/sim/kernel.c. An input is a sequence of events: valid lines
 * with any words and dates, lines of any bytes, time, a slow or failing kernel, operators, and
 * datagrams: valid ones, those with one flaw, and any bytes with or without a valid signature.
 *   NO-RESURRECTION  An address answers only until the latest date of a line that named it or of
 *                    the promises of all partners, and begins to answer only by a line that
 *                    acquires it. What was removed returns only while its lease lasts.
 *   ONE-HOLDER       It promises only what the newest line says, and only for a signed request.
 *   WAIT-OUT         "held" and "same" name every address of Ephor's that the kernel has.
 *   Ports are open only while an answer names their address, and no longer than it may answer.
 *   An address that an operator has added is never changed. */
#include "actions/node/holder_ports.h"
#include "orchestrator/base/text.h"
#include "tests/sim/kernel.h"

#include <stdlib.h>
#include <string.h>

#include <nettle/hmac.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ADDRESSES = 4, CAPACITY = 16, STEPS_MAX = 500, TEXT_MAX = 2048, CAP_CS = 410 };
enum { GUARD_MARGIN_MS = 100, BARE_MARGIN_MS = 500 };
enum { NODES = 3, PROMISE_MS = 4000, RUN = 7, MAC_BYTES = 16 }; /* This node is n0. */
enum flaw { FLAW_KEY, FLAW_BIT, FLAW_RECEIVER, FLAW_RUN, FLAW_FUTURE, FLAWS };

static const char *const keys[NODES] = {"k0", "k1", "k2"};

struct played_address {
    bool is_reported;
    bool is_removed;         /* An operator has deleted it, and no answer has left it out since. */
    bool may_be_restored;    /* by the present step */
    int64_t open_until_ms;   /* Its ports are open until then. */
    int64_t allowed_ms;      /* by all lines so far */
    int64_t named_ms;        /* by the newest "hold"; 0: it is not named there, or has no date */
    int64_t margin_ms;       /* of that */
    bool may_be_acquired;    /* by the present line */
    unsigned partners;       /* by the newest "hold": a bit for each node */
    unsigned promised_to;    /* likewise: a node; 0: none */
    int64_t asked_ms[NODES]; /* for the newest promise of each */
};

static struct world {
    const uint8_t *input, *end;
    struct holder holder;
    struct lease leases[CAPACITY];
    int32_t buckets[CAPACITY];
    struct holder_peer peers[NODES];
    struct holder_ports ports;
    unsigned asker; /* of the valid request that is being read; 0: there is none */
    struct played_address addresses[ADDRESSES];
    struct kernel_address kernel_addresses[ADDRESSES];
    struct kernel kernel;
    int64_t seq, base_seq, base_ms;
    bool is_checked; /* Lines of any bytes may allow anything. */
    char answer[TEXT_MAX];
} world;

static unsigned next_byte(void)
{
    return world.input < world.end ? *world.input++ : 0;
}

static void check(bool is_true)
{
    if (!is_true && world.is_checked)
        abort();
}

static void check_answer(void)
{
    char word[HOLDER_WORD_SIZE];
    bool is_held = text_starts_with(world.answer, "held ");
    for (int i = 0; i < ADDRESSES && (is_held || text_starts_with(world.answer, "same ")); i++) {
        struct played_address *a = &world.addresses[i];
        text_format(word, sizeof(word), " 10.0.0.%d@eth0", i);
        a->is_reported = is_held ? strstr(world.answer, word) != NULL : a->is_reported;
        a->is_removed &= a->is_reported;
        check(a->is_reported || !kernel_has(&world.kernel, i));
        check(world.ports.has_failed || a->open_until_ms <= world.kernel.now_ms ||
              (a->is_reported && a->open_until_ms <= a->allowed_ms));
    }
}

static void on_answer(void *data, const char *text)
{
    size_t used = strlen(world.answer);
    (void)data;
    text_copy(world.answer + used, sizeof(world.answer) - used, text);
    if (text[0] != '\n')
        return;
    check_answer();
    world.answer[0] = '\0';
}

static void on_send(void *data, const struct holder_peer *to, const char *bytes, size_t size)
{
    char text[HOLDER_DATAGRAM_SIZE], word[HOLDER_WORD_SIZE];
    (void)data;
    if (size <= MAC_BYTES || size > HOLDER_DATAGRAM_SIZE)
        abort();
    text_format(text, sizeof(text), "%.*s", (int)size - MAC_BYTES, bytes + MAC_BYTES);
    check(to != NULL || world.asker > 0);
    for (int i = 0; i < ADDRESSES && to == NULL; i++) {
        text_format(word, sizeof(word), " 10.0.0.%d@eth0", i);
        check(strstr(text, word) == NULL || world.addresses[i].promised_to == world.asker);
    }
}

/* ---------------------------------------------------------------- the kernel */

static void check_changes(enum holder_need need)
{
    FOR_EACH_LEASE (&world.holder, lease) {
        bool adds =
            need == NEED_ADDRESS_CHANGES && lease->address_change == ADDRESS_SET && !lease->is_here;
        bool opens = need == NEED_GUARD_CHANGES && lease->guard_change == GUARD_OPEN;
        const struct played_address *a = &world.addresses[kernel_number_of(&world.kernel, lease)];
        if (adds || opens)
            check(a->may_be_acquired || a->may_be_restored);
    }
}

static void perform(enum holder_need need)
{
    unsigned luck = next_byte();
    world.kernel.now_ms += luck % 16 == 2 ? 5 * (int64_t)luck : luck % 4;
    check_changes(need);
    kernel_perform(&world.kernel, &world.holder, need, luck % 32 == 1);
    for (int i = 0; i < ADDRESSES && need == NEED_PORTS && !holder_has_failed(&world.holder); i++)
        world.addresses[i].open_until_ms = world.kernel.now_ms + world.ports.groups[i].open_ms;
}

static void finish(enum holder_need need)
{
    for (struct played_address *a = world.addresses; a < world.addresses + ADDRESSES; a++)
        a->may_be_restored = a->is_removed && world.kernel.now_ms < a->allowed_ms;
    for (int steps = 0; need != NEED_NOTHING;
         need = holder_step(&world.holder, world.kernel.now_ms)) {
        if (++steps > STEPS_MAX)
            abort();
        perform(need);
    }
    for (int i = 0; i < ADDRESSES; i++) {
        check(!kernel_answers(&world.kernel, i) ||
              kernel_answers_until_ms(&world.kernel, i) <= world.addresses[i].allowed_ms);
        world.addresses[i].may_be_acquired = false;
    }
}

/* ---------------------------------------------------------------- the events */

static void send_line(char *line)
{
    finish(holder_read_line(&world.holder, line, world.kernel.now_ms));
}

static void allow(struct played_address *a, int64_t until_ms)
{
    if (until_ms + a->margin_ms > a->allowed_ms)
        a->allowed_ms = until_ms + a->margin_ms;
}

static int64_t next_date_cs(void)
{
    return world.kernel.now_ms / 10 - 20 + 2 * (int64_t)next_byte();
}

/* An address keeps its kind of lease unless it is acquired, as with a real leader. */
static void add_word(char line[TEXT_MAX], int i, unsigned how)
{
    struct played_address *a = &world.addresses[i];
    size_t used = strlen(line);
    a->named_ms = 0;
    if (how < 2) {
        text_format(line + used, TEXT_MAX - used, how == 0 ? " " : " -10.0.0.%d@eth0", i);
        return;
    }
    a->may_be_acquired = how < 5;
    a->margin_ms = how == 2 ? BARE_MARGIN_MS : how < 5 ? GUARD_MARGIN_MS : a->margin_ms;
    bool is_bare = a->margin_ms == BARE_MARGIN_MS;
    a->named_ms = is_bare ? world.base_ms : 10 * next_date_cs();
    allow(a, a->named_ms);
    if (is_bare)
        text_format(line + used, TEXT_MAX - used, " %c10.0.0.%d@eth0", how < 5 ? '+' : '=', i);
    else
        text_format(line + used, TEXT_MAX - used, " %s10.0.0.%d@eth0/%lld",
                    how == 3   ? "?^"
                    : how == 4 ? "^"
                               : "~",
                    i, (long long)a->named_ms / 10);
}

static void add_words(char line[TEXT_MAX], int i)
{
    static const char *const lists[] = {"", "/400,1", "/400,2", "/400,2,1"};
    struct played_address *a = &world.addresses[i];
    unsigned byte = next_byte();
    add_word(line, i, byte % 8);
    unsigned list = a->named_ms != 0 && a->margin_ms != BARE_MARGIN_MS ? byte / 8 % 4 : 0;
    size_t used = strlen(line);
    a->partners = list << 1;
    a->promised_to = byte / 32 % NODES;
    text_format(line + used, TEXT_MAX - used, a->promised_to == 0 ? "%s" : "%s %%10.0.0.%d@eth0/%u",
                lists[list], i, a->promised_to);
}

static void send_hold(void)
{
    char line[TEXT_MAX];
    world.base_seq = ++world.seq;
    world.base_ms = 10 * next_date_cs();
    text_format(line, sizeof(line), "hold %lld 1 b %lld %d *n0,1 *n1,1,a,k1 *n2,1,b,k2",
                (long long)world.seq, (long long)world.base_ms / 10, CAP_CS);
    for (int i = 0; i < ADDRESSES; i++)
        add_words(line, i);
    send_line(line);
}

static void send_repeat(void)
{
    char line[TEXT_MAX];
    int64_t until_cs = next_date_cs();
    for (struct played_address *a = world.addresses; a < world.addresses + ADDRESSES; a++)
        if (a->named_ms != 0)
            allow(a, a->named_ms + 10 * until_cs - world.base_ms);
    text_format(line, sizeof(line), "repeat %lld 1 b %lld %lld", (long long)++world.seq,
                (long long)world.base_seq, (long long)until_cs);
    send_line(line);
}

static void read_any(char *text, size_t room)
{
    size_t size = 0;
    for (unsigned byte; size + 1 < room && (byte = next_byte()) != 0 && byte != '\n';)
        text[size++] = (char)byte;
    text[size] = '\0';
}

static void send_any(void)
{
    char line[TEXT_MAX];
    read_any(line, sizeof(line));
    world.is_checked = false;
    send_line(line);
}

/* Without a key the text is the whole datagram. It ends where its memory does. */
static void send_datagram(const char *text, const char *key, bool is_damaged)
{
    size_t mac_size = key == NULL ? 0 : MAC_BYTES, size = mac_size + strlen(text);
    char *bytes = malloc(size + 1);
    struct hmac_sha256_ctx context;
    if (bytes == NULL)
        return;
    memcpy(bytes + mac_size, text, strlen(text) + 1);
    if (key != NULL) {
        hmac_sha256_set_key(&context, strlen(key), (const uint8_t *)key);
        hmac_sha256_update(&context, strlen(text), (const uint8_t *)text);
        hmac_sha256_digest(&context, MAC_BYTES, (uint8_t *)bytes);
    }
    if (is_damaged)
        bytes[next_byte() % size] ^= 1;
    finish(holder_read_datagram(&world.holder, bytes, size, world.kernel.now_ms));
    free(bytes);
}

static void send_any_datagram(const char *key)
{
    char text[HOLDER_DATAGRAM_SIZE + 1 - MAC_BYTES];
    read_any(text, sizeof(text));
    world.is_checked &= key == NULL;
    send_datagram(text, key, false);
}

static void note_promise(struct played_address *a, unsigned from, int64_t sent_ms)
{
    int64_t asked_ms = a->partners == 0 ? 0 : INT64_MAX;
    a->asked_ms[from] = sent_ms > a->asked_ms[from] ? sent_ms : a->asked_ms[from];
    for (unsigned n = 1; n < NODES; n++)
        if ((a->partners >> n & 1) != 0 && a->asked_ms[n] < asked_ms)
            asked_ms = a->asked_ms[n];
    allow(a, asked_ms + PROMISE_MS);
}

static void send_message(bool is_answer)
{
    unsigned byte = next_byte(), from = 1 + byte % 2, flaw = next_byte() % (4 * FLAWS);
    int64_t sent_ms = world.kernel.now_ms + (flaw == FLAW_FUTURE ? 1 : -2 * (int64_t)next_byte());
    bool is_valid = flaw >= (is_answer ? FLAWS : FLAW_RUN);
    char text[TEXT_MAX];
    text_format(text, sizeof(text), "%s n%u n%d %d %lld", is_answer ? "yes" : "ask", from,
                flaw == FLAW_RECEIVER, RUN + (flaw == FLAW_RUN), (long long)sent_ms);
    for (int i = 0; i < ADDRESSES; i++) {
        size_t used = strlen(text);
        if ((byte >> (1 + i) & 1) == 0)
            continue;
        text_format(text + used, sizeof(text) - used, " 10.0.0.%d@eth0", i);
        if (is_answer && is_valid)
            note_promise(&world.addresses[i], from, sent_ms);
    }
    world.asker = is_valid && !is_answer ? from : 0;
    send_datagram(text, keys[((is_answer ? from : 0) + (flaw == FLAW_KEY)) % NODES],
                  flaw == FLAW_BIT);
    world.asker = 0;
    world.kernel.now_ms += byte / 32;
    finish(holder_wake(&world.holder, world.kernel.now_ms));
}

static void remove_address(unsigned number)
{
    world.addresses[number].is_removed |= kernel_has(&world.kernel, (int32_t)number);
    world.kernel_addresses[number].life_ms = 0;
    holder_note_address_event(&world.holder, world.kernel.now_ms);
}

static void play_event(unsigned event)
{
    struct kernel_address *a = &world.kernel_addresses[event / 16 % ADDRESSES];
    if (event == '>')
        send_any();
    else if (event == '<')
        send_any_datagram(NULL);
    else if (event == '?' || event == '!')
        send_any_datagram(keys[event == '!']);
    else if (event >= 192)
        send_message(event % 4 != 0);
    else if (event % 16 < 6)
        send_hold();
    else if (event % 16 < 10)
        send_repeat();
    else if (event % 16 < 13)
        world.kernel.now_ms += 8 * (int64_t)next_byte();
    else if (event % 16 == 13)
        finish(holder_wake(&world.holder, world.kernel.now_ms));
    else if (event % 16 == 14)
        a->is_foreign = !a->is_foreign;
    else
        remove_address(event / 16 % ADDRESSES);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char serve[] = "serve c1 1";
    char ports[] = "ports 10.0.0.0@eth0/1/2/2,3/10.0.0.0/8,::1/128 10.0.0.1@eth0/0/0/4/";
    world = (struct world){
        .kernel = {.addresses = world.kernel_addresses, .count = ADDRESSES, .now_ms = 100000},
        .is_checked = true};
    holder_init(&world.holder, world.leases, world.buckets, CAPACITY);
    text_copy(world.holder.boot, sizeof(world.holder.boot), "b");
    world.holder.emit = on_answer;
    world.holder.send = on_send;
    world.holder.promises = (struct holder_promises){
        .peers = world.peers, .peer_capacity = NODES, .key = "k0", .run = RUN};
    world.holder.share.least = 1 + (int32_t)(size % 3);
    send_line(serve);
    if (size % 5 == 1) { /* Ports use up bytes of the input, which would change what seeds mean. */
        world.holder.ports = &world.ports;
        send_line(ports);
    }
    world.input = data;
    world.end = data + size;
    while (world.input < world.end)
        play_event(next_byte());
    return 0;
}

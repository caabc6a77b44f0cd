/* The logic of ephor-node against tests/sim/kernel.c. An input is a sequence of events: valid lines
 * with any words and dates, lines of any bytes, time, a slow or failing kernel, and operators.
 *   NO-RESURRECTION  An address answers only until the latest date of a line that named it, and
 *                    begins to answer only by a line that acquires it.
 *   WAIT-OUT         "held" and "same" name every address of Ephor's that the kernel has.
 *   An address that an operator has added is never changed. */
#include "actions/node/holder_parts.h"
#include "orchestrator/base/text.h"
#include "tests/sim/kernel.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ADDRESSES = 4, CAPACITY = 16, STEPS_MAX = 500, TEXT_MAX = 2048, CAP_CS = 410 };
enum { GUARD_MARGIN_MS = 100, BARE_MARGIN_MS = 500 };

struct played_address {
    bool is_reported;
    int64_t allowed_ms;   /* by all lines so far */
    int64_t named_ms;     /* by the newest "hold"; 0: it is not named there, or has no date */
    int64_t margin_ms;    /* of that */
    bool may_be_acquired; /* by the present line */
};

static struct world {
    const uint8_t *input, *end;
    struct holder holder;
    struct lease leases[CAPACITY];
    int32_t buckets[CAPACITY];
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
        check(a->is_reported || !kernel_has(&world.kernel, i));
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

/* ---------------------------------------------------------------- the kernel */

static void check_changes(enum holder_need need)
{
    FOR_EACH_LEASE (&world.holder, lease) {
        bool adds =
            need == NEED_ADDRESS_CHANGES && lease->address_change == ADDRESS_SET && !lease->is_here;
        bool opens = need == NEED_GUARD_CHANGES && lease->guard_change == GUARD_OPEN;
        if (adds || opens)
            check(world.addresses[kernel_number_of(&world.kernel, lease)].may_be_acquired);
    }
}

static void perform(enum holder_need need)
{
    unsigned luck = next_byte();
    world.kernel.now_ms += luck % 16 == 2 ? 5 * (int64_t)luck : luck % 4;
    check_changes(need);
    kernel_perform(&world.kernel, &world.holder, need, luck % 32 == 1);
}

static void finish(enum holder_need need)
{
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
static void add_word(char line[TEXT_MAX], int i)
{
    struct played_address *a = &world.addresses[i];
    unsigned how = next_byte() % 8;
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

static void send_hold(void)
{
    char line[TEXT_MAX];
    world.base_seq = ++world.seq;
    world.base_ms = 10 * next_date_cs();
    text_format(line, sizeof(line), "hold %lld 1 b %lld %d", (long long)world.seq,
                (long long)world.base_ms / 10, CAP_CS);
    for (int i = 0; i < ADDRESSES; i++)
        add_word(line, i);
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

static void send_any(void)
{
    char line[TEXT_MAX];
    size_t size = 0;
    for (unsigned byte; size + 1 < sizeof(line) && (byte = next_byte()) != 0 && byte != '\n';)
        line[size++] = (char)byte;
    line[size] = '\0';
    world.is_checked = false;
    send_line(line);
}

static void play_event(unsigned event)
{
    struct kernel_address *a = &world.kernel_addresses[event / 16 % ADDRESSES];
    if (event == '>')
        send_any();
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
        a->life_ms = 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char serve[] = "serve c1 1";
    world = (struct world){.kernel = {world.kernel_addresses, ADDRESSES, .now_ms = 100000},
                           .is_checked = true};
    holder_init(&world.holder, world.leases, world.buckets, CAPACITY);
    text_copy(world.holder.boot, sizeof(world.holder.boot), "b");
    world.holder.emit = on_answer;
    world.holder.share.least = 1 + (int32_t)(size % 3);
    send_line(serve);
    world.input = data;
    world.end = data + size;
    while (world.input < world.end)
        play_event(next_byte());
    return 0;
}

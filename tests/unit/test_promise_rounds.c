/* Two nodes keep a thousand addresses by promises, in virtual time. The answers of one round arrive
 * in many datagrams, which a slow partner spreads over many milliseconds. */
#include "orchestrator/base/buf.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"
#include "tests/sim/kernel.h"

#include <stdlib.h>
#include <string.h>

enum { ADDRESSES = 1000, CAPACITY = 1024, QUEUE_MAX = 256, LEASE_CS = 100, BEGIN_MS = 100000 };

struct machine {
    struct holder holder;
    struct lease leases[CAPACITY];
    int32_t buckets[CAPACITY];
    struct holder_peer peers[2];
    struct kernel_address addresses[ADDRESSES];
    struct kernel kernel;
    struct {
        char bytes[HOLDER_DATAGRAM_SIZE + 1];
        size_t size;
    } queue[QUEUE_MAX]; /* of datagrams that it has not read */
    unsigned queued, read;
};

static struct machine active, standby;
static int64_t now_ms;

static void ignore_answer(void *data, const char *text)
{
    (void)data;
    (void)text;
}

static void enqueue(void *data, const struct holder_peer *to, const char *bytes, size_t size)
{
    struct machine *other = data;
    unsigned at = other->queued++ % QUEUE_MAX;
    (void)to;
    memcpy(other->queue[at].bytes, bytes, size);
    other->queue[at].bytes[size] = '\0';
    other->queue[at].size = size;
}

static void finish(struct machine *machine, enum holder_need need)
{
    machine->kernel.now_ms = now_ms;
    for (; need != NEED_NOTHING; need = holder_step(&machine->holder, now_ms))
        kernel_perform(&machine->kernel, &machine->holder, need, false);
}

static void start(struct machine *machine, struct machine *other, const char *key)
{
    char serve[] = "serve c1 1";
    struct holder *holder = &machine->holder;
    machine->kernel = (struct kernel){.addresses = machine->addresses, .count = ADDRESSES};
    holder_init(holder, machine->leases, machine->buckets, CAPACITY);
    text_copy(holder->boot, sizeof(holder->boot), "b");
    text_copy(holder->promises.key, sizeof(holder->promises.key), key);
    holder->emit = ignore_answer;
    holder->send = enqueue;
    holder->data = other;
    holder->promises.peers = machine->peers;
    holder->promises.peer_capacity = 2;
    finish(machine, holder_read_line(holder, serve, now_ms));
}

static void send_hold(struct machine *machine)
{
    char address[ADDRESS_SIZE];
    long long until_cs = now_ms / 10 + LEASE_CS;
    struct buf line;
    buf_init(&line, 1 << 20);
    buf_format(&line, "hold 1 1 b %lld 410 %s", until_cs,
               machine == &active ? "*n1,1 *n2,1,b,k2" : "*n2,1 *n1,1,a,k1");
    for (int32_t i = 0; i < ADDRESSES; i++) {
        kernel_address_text(&machine->kernel, i, address);
        if (machine == &active)
            buf_format(&line, " ^%s@eth0/%lld/%d,1", address, until_cs, LEASE_CS);
        else
            buf_format(&line, " %%%s@eth0/1", address);
    }
    buf_append(&line, "", 1);
    finish(machine, holder_read_line(&machine->holder, line.data, now_ms));
    buf_close(&line);
}

static void run_for_a_millisecond(struct machine *machine, unsigned datagrams_max)
{
    struct holder *holder = &machine->holder;
    for (; datagrams_max > 0 && machine->read < machine->queued; datagrams_max--) {
        unsigned at = machine->read++ % QUEUE_MAX;
        finish(machine, holder_read_datagram(holder, machine->queue[at].bytes,
                                             machine->queue[at].size, now_ms));
    }
    if (holder_next_ms(holder, false) <= now_ms)
        finish(machine, holder_wake(holder, now_ms));
}

TEST(test_guards_go_on_sharing_one_timeout, .first = 1, .rows = 2)
{
    char repeat[LINE_SIZE];
    now_ms = BEGIN_MS;
    start(&active, &standby, "k1");
    start(&standby, &active, "k2");
    send_hold(&standby);
    send_hold(&active);
    now_ms += 200;
    text_format(repeat, sizeof(repeat), "repeat 2 1 b 1 %lld", (long long)now_ms / 10 + LEASE_CS);
    finish(&active, holder_read_line(&active.holder, repeat, now_ms));
    for (; now_ms < BEGIN_MS + 5000; now_ms++) {
        run_for_a_millisecond(&standby, (unsigned)_i);
        run_for_a_millisecond(&active, QUEUE_MAX);
        ck_assert_int_eq(active.holder.share.count, ADDRESSES);
    }
    active.kernel.now_ms = now_ms;
    for (int32_t i = 0; i < ADDRESSES; i++)
        ck_assert(kernel_answers(&active.kernel, i));
}

/* An engine with the default settings, three controllers and three servers on this machine, in the
 * fixture of its tests: how soon a failed leader is replaced, and how fast entries are committed.
 */
/* The benchmark of an engine, which make bench-engines requests from its test program. */
#include "tests/harness/harness.h"
#include "tests/unit/engine_world.h"

#include <stdio.h>
#include <stdlib.h>

enum { FAILURES = 9, SINGLES = 501, WINDOW = 256, MANY = 50000, ENTRY_SIZE = 100 };

static struct {
    struct engine *engine;
    size_t proposed, answered, count;
    int64_t sent_us, took_us[SINGLES];
} load;

static int compare(const void *a, const void *b)
{
    int64_t one = *(const int64_t *)a, other = *(const int64_t *)b;
    return (one > other) - (one < other);
}

static double median_ms(int64_t *us, size_t count)
{
    qsort(us, count, sizeof(us[0]), compare);
    return (double)us[count / 2] / 1000;
}

static void on_answer(void *data, int err, uint64_t index);

static void propose(void)
{
    static const char bytes[ENTRY_SIZE];
    if (load.proposed == load.count)
        return;
    load.proposed++;
    load.sent_us = now_mono_us();
    engine_propose(load.engine, bytes, sizeof(bytes), on_answer, NULL);
}

static void on_answer(void *data, int err, uint64_t index)
{
    (void)data, (void)index;
    if (err != ERR_OK)
        ck_abort_msg("the leader changed: this machine is too busy for a benchmark");
    load.took_us[load.answered++ % SINGLES] = now_mono_us() - load.sent_us;
    propose();
}

/* Returns how long it took. */
static int64_t run_load_us(size_t count, size_t window)
{
    load.engine = world_await_leader()->engine;
    load.proposed = load.answered = 0;
    load.count = count;
    int64_t began_us = now_mono_us();
    for (size_t i = 0; i < window; i++)
        propose();
    AWAIT(load.answered == count);
    return now_mono_us() - began_us;
}

/* From the moment at which the leader falls silent to the first entry that the next one commits. */
static int64_t replace_leader_us(void)
{
    AWAIT(world_agrees());
    struct controller *old = world_leader();
    int64_t began_us = now_mono_us();
    old->cut = CUT_BOTH;
    world_commit(1, ENTRY_SIZE);
    int64_t took_us = now_mono_us() - began_us;
    old->cut = CUT_NONE;
    return took_us;
}

TEST(measure, .on_request = true)
{
    int64_t failures_us[FAILURES];
    for (uint32_t id = 1; id <= WORLD_SIZE; id++)
        world.controllers[id].state_size = 0;
    world_grow(WORLD_SIZE);
    for (size_t i = 0; i < FAILURES; i++)
        failures_us[i] = replace_leader_us();
    AWAIT(world_agrees());
    run_load_us(SINGLES, 1);
    double latency_ms = median_ms(load.took_us, SINGLES);
    double rate = MANY * 1e6 / (double)run_load_us(MANY, WINDOW);
    printf("%-10s new leader %6.0f ms   one commit %6.2f ms   %7.0f commits/s\n", world.kind->name,
           median_ms(failures_us, FAILURES), latency_ms, rate);
    fflush(stdout);
}

SUITE(ENGINE_SUITE);

/* The newest results of each check, four bytes each: the time since the one before it, the state
 * and the duration, times and durations as exact as a thousandth. In the file a result takes eight
 * bytes: 42 bits of time, 2 of state, 20 of duration (up to 17 minutes). Of very many checks fewer
 * are kept. The first places of all checks stand together, then the second ones: places that no
 * check has come to take no memory. */
#include "orchestrator/status/archive/archive_memory.h"
#include "orchestrator/sys/results.h"

#include <stdlib.h>
#include <string.h>

enum { DURATION_BITS = 20, RESULTS_TOTAL = 200000, RESULTS_MIN = 15 };

/* Numbers are cut to so many digits, with an exponent in front of them. */
enum { AFTER_DIGITS = 11, AFTER_BITS = 16, LASTED_DIGITS = 10, LASTED_BITS = 14 };

static uint32_t shorten(int64_t number, int digits, int bits)
{
    uint32_t exponent = 0, most = (UINT32_C(1) << bits) - 1;
    number = number < 0 ? 0 : number;
    while (number >> exponent >= INT64_C(1) << digits)
        exponent++;
    uint32_t code = exponent << digits | (uint32_t)(number >> exponent);
    return code > most ? most : code;
}

static int64_t number_of(uint32_t code, int digits)
{
    return (int64_t)(code & ((UINT32_C(1) << digits) - 1)) << (code >> digits);
}

struct ring {               /* one for each check: without gaps */
    int64_t newest_ms : 48; /* when the newest one began, as it is told */
    uint8_t first, count : 7;
    bool is_changed : 1; /* since it was saved */
    uint32_t sequence;   /* of its slot, when it was last looked at */
    uint32_t counted;    /* runs until then; of these the last digits of how many were no OK: */
    uint16_t counted_by_state[3];
    /* since the runs were saved; durations are of those that were seen one by one */
    uint16_t runs[4];
    uint16_t seen;
    uint16_t min, max; /* shortened as in `packed` */
    uint32_t sum_ms;
};
_Static_assert(sizeof(struct ring) == 40, "there are very many");

static void set_newest(struct ring *ring, int64_t wall_ms)
{
    ring->newest_ms = wall_ms & ((INT64_C(1) << 47) - 1);
}

void rings_close(struct rings *rings)
{
    free(rings->heads);
    free(rings->packed);
    *rings = (struct rings){0};
}

static uint32_t capacity_of(uint32_t count)
{
    uint32_t capacity = count == 0 ? PAST_RESULTS : RESULTS_TOTAL / count;
    capacity = capacity > PAST_RESULTS ? PAST_RESULTS : capacity;
    return capacity < RESULTS_MIN ? RESULTS_MIN : capacity;
}

static uint32_t *place_of(const struct rings *rings, uint32_t check, uint32_t i)
{
    uint32_t place = (rings->heads[check].first + i) % rings->capacity;
    return &rings->packed[(size_t)place * rings->count + check];
}

static int64_t after_ms(uint32_t packed)
{
    return number_of(packed >> (LASTED_BITS + 2), AFTER_DIGITS);
}

/* All of them, the oldest first; how many. */
static uint32_t read_all(const struct rings *rings, uint32_t check, struct past_result *dst)
{
    const struct ring *ring = &rings->heads[check];
    int64_t wall_ms = ring->newest_ms;
    for (uint32_t i = ring->count; i-- > 0;) {
        uint32_t packed = *place_of(rings, check, i);
        dst[i] = (struct past_result){
            .wall_ms = wall_ms,
            .duration_ms = (uint32_t)number_of(packed & ((1 << LASTED_BITS) - 1), LASTED_DIGITS),
            .state = packed >> LASTED_BITS & 3};
        wall_ms -= after_ms(packed);
    }
    return ring->count;
}

/* Is it the newest one, or older than that? */
static bool is_known(const struct rings *rings, uint32_t check, int64_t wall_ms)
{
    const struct ring *ring = &rings->heads[check];
    if (ring->count == 0)
        return false;
    uint32_t newest = *place_of(rings, check, ring->count - 1U);
    int64_t cut_ms = INT64_C(1) << (newest >> (LASTED_BITS + 2) >> AFTER_DIGITS);
    return wall_ms < ring->newest_ms + cut_ms;
}

static void add(struct rings *rings, uint32_t check, const struct past_result *result)
{
    struct ring *ring = &rings->heads[check];
    uint32_t after = 0;
    if (ring->count == 0)
        set_newest(ring, result->wall_ms);
    else
        after = shorten(result->wall_ms - ring->newest_ms, AFTER_DIGITS, AFTER_BITS);
    set_newest(ring, ring->newest_ms + number_of(after, AFTER_DIGITS));
    if (ring->count == rings->capacity) {
        ring->first = (uint8_t)((ring->first + 1U) % rings->capacity);
        ring->count--;
    }
    ring->count++;
    *place_of(rings, check, ring->count - 1U) =
        after << (LASTED_BITS + 2) | (uint32_t)(result->state & 3) << LASTED_BITS |
        shorten(result->duration_ms, LASTED_DIGITS, LASTED_BITS);
}

static void take_over(const struct rings *old, uint32_t from, struct rings *fresh, uint32_t to)
{
    const struct ring *ring = &old->heads[from];
    fresh->heads[to] = *ring;
    fresh->heads[to].sequence = fresh->heads[to].first = fresh->heads[to].count = 0;
    struct past_result results[PAST_RESULTS];
    uint32_t count = read_all(old, from, results);
    for (uint32_t i = count > fresh->capacity ? count - fresh->capacity : 0; i < count; i++)
        add(fresh, to, &results[i]);
}

void rings_adopt(struct rings *rings, uint32_t count, const int64_t *numbers)
{
    struct rings fresh = {.count = count, .capacity = capacity_of(count)};
    fresh.heads = calloc(count + 1, sizeof(*fresh.heads));
    fresh.packed = calloc((size_t)count * fresh.capacity + 1, sizeof(*fresh.packed));
    if (fresh.heads == NULL || fresh.packed == NULL) {
        rings_close(&fresh);
        rings_close(rings);
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        if (numbers != NULL && numbers[i] != IDS_NONE && numbers[i] < rings->count)
            take_over(rings, (uint32_t)numbers[i], &fresh, i);
    rings_close(rings);
    *rings = fresh;
}

void rings_cut(struct rings *rings, int64_t wall_ms)
{
    for (uint32_t i = 0; i < rings->count; i++) {
        struct ring *ring = &rings->heads[i];
        while (ring->count > 0 && ring->newest_ms > wall_ms) {
            uint32_t newest = *place_of(rings, i, ring->count - 1U);
            set_newest(ring, ring->newest_ms - after_ms(newest));
            ring->count--;
            ring->is_changed = true;
        }
    }
}

/* Counters that went back are those of a new process. */
static void count_runs(struct ring *ring, const struct glance *glance, uint32_t runs[4])
{
    uint32_t all = glance->runs - ring->counted, others = 0;
    for (int i = STATE_WARNING; i <= STATE_UNKNOWN; i++) {
        uint16_t counted = (uint16_t)glance->runs_by_state[i];
        runs[i] = (uint16_t)(counted - ring->counted_by_state[i - 1]);
        ring->counted_by_state[i - 1] = counted;
        others += runs[i];
    }
    bool is_new = glance->runs < ring->counted || others > all;
    ring->counted = glance->runs;
    if (is_new)
        memcpy(runs, glance->runs_by_state, sizeof(glance->runs_by_state));
    else
        runs[STATE_OK] = all - others;
}

static enum state worst_of(const uint32_t runs[4])
{
    if (runs[STATE_CRITICAL] > 0)
        return STATE_CRITICAL;
    if (runs[STATE_UNKNOWN] > 0)
        return STATE_UNKNOWN;
    return runs[STATE_WARNING] > 0 ? STATE_WARNING : STATE_OK;
}

static void add_up(struct ring *ring, const uint32_t runs[4], uint16_t lasted)
{
    uint32_t duration_ms = (uint32_t)number_of(lasted, LASTED_DIGITS);
    for (int i = 0; i < 4; i++) {
        uint32_t sum = ring->runs[i] + runs[i];
        ring->runs[i] = sum > UINT16_MAX ? UINT16_MAX : (uint16_t)sum;
    }
    if (ring->seen == 0 || lasted < ring->min)
        ring->min = lasted;
    if (ring->seen == 0 || lasted > ring->max)
        ring->max = lasted;
    uint32_t sum_ms = ring->seen == 0 ? 0 : ring->sum_ms;
    if (ring->seen == UINT16_MAX || duration_ms > UINT32_MAX - sum_ms)
        return; /* the mean of so many is known well enough */
    ring->sum_ms = sum_ms + duration_ms;
    ring->seen++;
}

/* The runs since the last look as one result. */
static void add_result(struct rings *rings, uint32_t check, const struct glance *glance)
{
    struct ring *ring = &rings->heads[check];
    bool is_first = ring->counted == 0;
    uint32_t runs[4];
    count_runs(ring, glance, runs);
    if (runs[0] + runs[1] + runs[2] + runs[3] == 0)
        return;
    if (is_first) { /* what ran before anybody looked here is not known one by one */
        memset(runs, 0, sizeof(runs));
        runs[glance->state & 3] = 1;
        if (is_known(rings, check, glance->started_wall_ms))
            return; /* and this one was known from the file */
    }
    const struct past_result result = {.wall_ms = glance->started_wall_ms,
                                       .duration_ms = glance->duration_us / 1000,
                                       .state = (uint8_t)worst_of(runs)};
    add_up(ring, runs, (uint16_t)shorten(result.duration_ms, LASTED_DIGITS, LASTED_BITS));
    ring->is_changed = true;
    add(rings, check, &result);
}

void rings_look(struct rings *rings, const struct results *results, uint64_t policy_index)
{
    struct glance glance;
    for (uint32_t i = 0; i < rings->count; i++)
        if (results_glance(results, i, &rings->heads[i].sequence, &glance) &&
            glance.policy_index == policy_index)
            add_result(rings, i, &glance);
}

/* ---------------------------------------------------------------- to the file and back */

static uint64_t to_file(const struct past_result *result)
{
    uint32_t longest_ms = (1 << DURATION_BITS) - 1;
    return (uint64_t)result->wall_ms << (DURATION_BITS + 2) |
           (uint64_t)result->state << DURATION_BITS |
           (result->duration_ms > longest_ms ? longest_ms : result->duration_ms);
}

static struct past_result from_file(uint64_t packed)
{
    return (struct past_result){.wall_ms = (int64_t)(packed >> (DURATION_BITS + 2)),
                                .duration_ms = packed & ((1 << DURATION_BITS) - 1),
                                .state = packed >> DURATION_BITS & 3};
}

void rings_fill(struct rings *rings, uint32_t check, const void *packed, size_t size)
{
    uint64_t one;
    for (size_t at = 0; at + sizeof(one) <= size; at += sizeof(one)) {
        memcpy(&one, (const char *)packed + at, sizeof(one));
        struct past_result result = from_file(one);
        add(rings, check, &result);
    }
}

void rings_save_runs(struct rings *rings, const struct ids *ids, struct batch *batch)
{
    for (uint32_t i = 0; i < rings->count && i < ids->count; i++) {
        struct ring *ring = &rings->heads[i];
        if (ring->seen == 0)
            continue;
        struct batch_runs runs = {
            .object = ids->list[i],
            .runs = {ring->runs[0], ring->runs[1], ring->runs[2], ring->runs[3]},
            .min_ms = (uint32_t)number_of(ring->min, LASTED_DIGITS),
            .mean_ms = (uint32_t)(ring->sum_ms / ring->seen),
            .max_ms = (uint32_t)number_of(ring->max, LASTED_DIGITS)};
        if (batch != NULL)
            buf_append(&batch->runs, &runs, sizeof(runs));
        memset(ring->runs, 0, sizeof(ring->runs));
        ring->seen = 0;
    }
}

void rings_save_newest(struct rings *rings, const struct ids *ids, struct batch *batch)
{
    for (uint32_t i = 0; i < rings->count && i < ids->count; i++) {
        struct ring *ring = &rings->heads[i];
        struct batch_ring head = {ids->list[i], ring->count};
        struct past_result results[PAST_RESULTS];
        if (!ring->is_changed)
            continue;
        buf_append(&batch->rings, &head, sizeof(head));
        read_all(rings, i, results);
        for (uint32_t r = 0; r < ring->count; r++) {
            uint64_t packed = to_file(&results[r]);
            buf_append(&batch->rings, &packed, sizeof(packed));
        }
        ring->is_changed = false;
    }
}

/* ---------------------------------------------------------------- questions */

uint32_t archive_results(const struct archive *archive, int32_t check,
                         struct past_result dst[PAST_RESULTS])
{
    if (archive == NULL || archive->policy_index == 0 || check < 0 ||
        (uint32_t)check >= archive->rings.count)
        return 0;
    return read_all(&archive->rings, (uint32_t)check, dst);
}

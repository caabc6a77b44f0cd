/* What a receiver of remote write gets, unpacked again: Snappy by a reader of its own. */
#include "orchestrator/base/snappy.h"
#include "orchestrator/proto/remote_write.pb-c.h"
#include "orchestrator/status/metrics/remote_write.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>

enum { SIZE_MAX_HERE = 1 << 20 };

/* The size that is said in front; *at moves behind it. */
static size_t read_size(const struct buf *packed, size_t *at)
{
    size_t size = 0;
    for (int shift = 0;; shift += 7) {
        uint8_t byte = (uint8_t)packed->data[(*at)++];
        size |= (size_t)(byte & 127) << shift;
        if (byte < 128)
            return size;
    }
}

static void read_literal(const struct buf *packed, size_t *at, uint8_t tag, struct buf *to)
{
    size_t size = tag >> 2, more = size >= 60 ? size - 59 : 0;
    if (more > 0)
        size = 0;
    for (size_t i = 0; i < more; i++)
        size |= (size_t)(uint8_t)packed->data[(*at)++] << 8 * i;
    buf_append(to, packed->data + *at, size + 1);
    *at += size + 1;
}

static void unpack(const struct buf *packed, struct buf *to)
{
    size_t at = 0, size = read_size(packed, &at);
    buf_init(to, SIZE_MAX_HERE);
    while (at < packed->size) {
        uint8_t tag = (uint8_t)packed->data[at++];
        if ((tag & 3) == 0) {
            read_literal(packed, &at, tag, to);
            continue;
        }
        ck_assert_int_eq(tag & 3, 2);
        size_t back = (uint8_t)packed->data[at] | (size_t)(uint8_t)packed->data[at + 1] << 8;
        at += 2;
        ck_assert(back > 0 && back <= to->size);
        for (int i = 0; i <= tag >> 2; i++) {
            char byte = to->data[to->size - back];
            buf_append(to, &byte, 1);
        }
    }
    ck_assert_uint_eq(at, packed->size);
    ck_assert_uint_eq(to->size, size);
}

/* kinds: how many different bytes there are. */
static size_t goes_round(size_t size, uint32_t kinds)
{
    struct buf packed, again;
    uint8_t *data = malloc(size + 1);
    uint32_t random = 1;
    for (size_t i = 0; i < size; i++) {
        random = random * 1664525 + 1013904223;
        data[i] = (uint8_t)((random >> 16) % kinds);
    }
    buf_init(&packed, SIZE_MAX_HERE);
    snappy_pack(data, size, &packed);
    ck_assert(!packed.failed);
    unpack(&packed, &again);
    ck_assert_int_eq(memcmp(data, buf_string(&again), size), 0);
    size_t taken = packed.size;
    buf_close(&packed);
    buf_close(&again);
    free(data);
    return taken;
}

TEST(snappy_goes_round)
{
    static const size_t sizes[] = {0, 1, 3, 4, 5, 59, 60, 61, 64, 65, 255, 256, 257, 258, 4000};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++)
        for (uint32_t kinds = 1; kinds <= 256; kinds *= 4)
            goes_round(sizes[i], kinds);
    for (size_t size = 65535; size <= 65537; size++) /* of a block */
        for (uint32_t kinds = 4; kinds <= 256; kinds *= 64)
            goes_round(size, kinds);
    ck_assert_uint_lt(goes_round(65536, 1), 4000);
}

struct got { /* the last request */
    Prometheus__WriteRequest *request;
    uint32_t bodies, series;
};

static void on_body(void *data, const struct buf *body, uint32_t series)
{
    struct got *got = data;
    struct buf message;
    unpack(body, &message);
    if (got->request != NULL)
        prometheus__write_request__free_unpacked(got->request, NULL);
    got->request = prometheus__write_request__unpack(NULL, message.size, (uint8_t *)message.data);
    ck_assert_ptr_nonnull(got->request);
    ck_assert_uint_eq(got->request->n_timeseries, series);
    got->bodies++;
    got->series += series;
    buf_close(&message);
}

static const char page[] = "# HELP a Help {x=\"1\"} 3\n# TYPE a gauge\n"
                           "a 1.5\n"
                           "b{le=\"+Inf\",check=\"with \\\"}, \\\\ \\n and blanks\"} 7\n";

static void make(struct got *got, const char *now, const char *before)
{
    const struct remote_write from = {.page = now,
                                      .before = before,
                                      .job = "ephor",
                                      .instance = "c1",
                                      .cluster = "prod",
                                      .wall_ms = 1700000000123};
    *got = (struct got){.bodies = 0};
    ck_assert(remote_write_make(&from, on_body, got));
}

TEST(series_have_sorted_labels)
{
    static const char *const wanted[][2] = {
        {"__name__", "b"},   {"check", "with \"}, \\ \n and blanks"},
        {"cluster", "prod"}, {"instance", "c1"},
        {"job", "ephor"},    {"le", "+Inf"}};
    struct got got;
    make(&got, page, "");
    ck_assert_uint_eq(got.series, 2);
    ck_assert_double_eq(got.request->timeseries[0]->samples[0]->value, 1.5);
    const Prometheus__TimeSeries *b = got.request->timeseries[1];
    ck_assert_uint_eq(b->n_labels, 6);
    for (size_t i = 0; i < 6; i++) {
        ck_assert_str_eq(b->labels[i]->name, wanted[i][0]);
        ck_assert_str_eq(b->labels[i]->value, wanted[i][1]);
    }
    ck_assert_int_eq(b->samples[0]->timestamp, 1700000000123);
    prometheus__write_request__free_unpacked(got.request, NULL);
}

TEST(series_that_ended_are_marked)
{
    const uint64_t stale = UINT64_C(0x7ff0000000000002);
    struct got got;
    make(&got, "a 2\n", page);
    ck_assert_uint_eq(got.series, 2);
    const Prometheus__TimeSeries *b = got.request->timeseries[1];
    ck_assert_str_eq(b->labels[0]->value, "b");
    ck_assert_int_eq(memcmp(&b->samples[0]->value, &stale, sizeof(stale)), 0);
    prometheus__write_request__free_unpacked(got.request, NULL);
}

TEST(many_series_are_several_requests)
{
    struct buf many;
    struct got got;
    buf_init(&many, SIZE_MAX_HERE);
    for (int i = 0; i < REMOTE_SERIES_MAX + 1; i++)
        buf_format(&many, "a{i=\"%d\"} 1\n", i);
    make(&got, buf_string(&many), "");
    ck_assert_uint_eq(got.bodies, 2);
    ck_assert_uint_eq(got.series, REMOTE_SERIES_MAX + 1);
    prometheus__write_request__free_unpacked(got.request, NULL);
    buf_close(&many);
}

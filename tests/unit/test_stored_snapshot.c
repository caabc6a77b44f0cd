/* Snapshots as they stand in the file: plain, packed, of the first format, and damaged. */
#include "orchestrator/consensus/store/stored_snapshot.h"
#include "orchestrator/sys/http/gzip.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>

enum { STATE_SIZE = 20000, INDEX = 7 };

static struct errbuf e;

/* A text that repeats itself, as a state does. */
static void *pack(unsigned char state[STATE_SIZE], size_t *size)
{
    Ephor__Membership m = EPHOR__MEMBERSHIP__INIT;
    m.next_id = 5;
    for (int i = 0; i < STATE_SIZE; i++)
        state[i] = (unsigned char)(i % 50 == 0 ? i / 50 : i % 50);
    void *packed = stored_snapshot_pack(&m, INDEX, state, STATE_SIZE, size);
    ck_assert_ptr_nonnull(packed);
    return packed;
}

static void check_opens(const void *bytes, size_t size, const unsigned char *state)
{
    struct stored_snapshot stored;
    ck_assert_int_eq(stored_snapshot_open(&stored, bytes, size, &e), ERR_OK);
    ck_assert_uint_eq(stored.members->next_id, 5);
    ck_assert_uint_eq(stored.membership_index, INDEX);
    ck_assert_int_eq(stored_snapshot_unpack(&stored, &e), ERR_OK);
    ck_assert_int_eq(stored_snapshot_unpack(&stored, &e), ERR_OK); /* it is */
    ck_assert_uint_eq(stored.size, STATE_SIZE);
    ck_assert_mem_eq(stored.state, state, STATE_SIZE);
    stored_snapshot_close(&stored);
}

TEST(shrinks_and_is_the_same)
{
    unsigned char state[STATE_SIZE];
    size_t size, small_size, again;
    void *packed = pack(state, &size);
    void *small = stored_snapshot_shrink(packed, size, &small_size);
    ck_assert_ptr_nonnull(small);
    ck_assert_uint_lt(small_size, size / 4);
    check_opens(packed, size, state);
    check_opens(small, small_size, state);
    ck_assert_ptr_null(stored_snapshot_shrink(small, small_size, &again)); /* it is small */
    free(small);
    free(packed);
}

TEST(stays_as_it_is_where_nothing_is_won)
{
    Ephor__Membership m = EPHOR__MEMBERSHIP__INIT;
    size_t size, small_size;
    void *packed = stored_snapshot_pack(&m, INDEX, "short", 5, &size);
    ck_assert_ptr_null(stored_snapshot_shrink(packed, size, &small_size));
    ck_assert_ptr_null(stored_snapshot_shrink("state", 5, &small_size)); /* the first format */
    free(packed);
}

/* Wherever a byte is another one: refused, or what was packed is still the same. */
TEST(damage_is_found)
{
    unsigned char state[STATE_SIZE];
    size_t size, small_size, refused = 0;
    void *packed = pack(state, &size);
    unsigned char *small = stored_snapshot_shrink(packed, size, &small_size);
    for (size_t i = 4; i < small_size; i++) {
        struct stored_snapshot stored;
        small[i] ^= 0x11;
        bool is_open = stored_snapshot_open(&stored, small, small_size, &e) == ERR_OK;
        if (!is_open || stored_snapshot_unpack(&stored, &e) != ERR_OK)
            refused++;
        else if (stored.size == STATE_SIZE)
            ck_assert_mem_eq(stored.state, state, STATE_SIZE);
        if (is_open)
            stored_snapshot_close(&stored);
        small[i] ^= 0x11;
    }
    ck_assert_uint_gt(refused, small_size / 2);
    free(small);
    free(packed);
}

/* What claims to become more than it can takes no memory. */
TEST(sizes_that_cannot_be_are_refused)
{
    struct buf packed;
    size_t size;
    buf_init(&packed, 1000);
    ck_assert_int_eq(gzip_pack("state", 5, &packed), ERR_OK);
    memset(packed.data + packed.size - 4, 0xff, 4);
    ck_assert_ptr_null(gzip_unpack(packed.data, packed.size, &size));
    ck_assert_ptr_null(gzip_unpack(packed.data, 3, &size));
    buf_close(&packed);
}

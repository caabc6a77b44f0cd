/* Format 1 of shared disks: the bytes that doc/decisions/disk-paxos.md describes. */
#include "orchestrator/base/err.h"
#include "orchestrator/paxos/format.h"
#include "tests/harness/harness.h"

#include <string.h>
#include <xxhash.h>

static const struct paxos_label label = {0x0807060504030201, 3, 2, 0x100};
static uint8_t head[PAXOS_HEAD_BLOCKS][PAXOS_BLOCK_SIZE];

static void seal(uint8_t *bytes, size_t size, uint64_t seed)
{
    uint64_t sum = XXH64(bytes, size, seed);
    for (size_t i = 0; i < 8; i++)
        bytes[size + i] = (uint8_t)(sum >> 8 * i);
}

TEST(a_label_has_its_bytes_and_a_newer_one_is_refused)
{
    uint8_t bytes[48] = "EPHOR DISK PAXOS\1\0\0\0\1\2\3\4\5\6\7\10\3\0\0\0\2\0\0\0\0\1\0\0";
    struct paxos_label read;
    ck_assert_int_eq(paxos_decode_label(head[1], &read), ERR_NOT_FOUND);
    seal(bytes, 40, 0);
    paxos_encode_label(&label, head[0]);
    ck_assert_mem_eq(head[0], bytes, sizeof(bytes));
    head[0][16] = 2;
    ck_assert_int_eq(paxos_decode_label(head[0], &read), ERR_CORRUPT);
    seal(head[0], 40, 0);
    ck_assert_int_eq(paxos_decode_label(head[0], &read), ERR_UNSUPPORTED);
}

static bool is_valid(const struct paxos_label *of, uint32_t slot, uint32_t copy)
{
    struct paxos_controls controls;
    paxos_decode_controls(of, (uint8_t *)head, &controls);
    return controls.copies[slot][copy].is_valid;
}

TEST(a_control_block_is_valid_only_unchanged_and_in_its_place)
{
    const struct paxos_control control = {7, 8, 23, {13, 1, 2, 5, 4}, 9, 12, 1, PAXOS_LEADER, true};
    const uint8_t place[24] = {[8] = 2, [16] = 2};
    uint8_t bytes[78] = {7,        [8] = 8,  [16] = 23, [24] = 13, [32] = 1, [36] = 2,
                         [40] = 5, [48] = 4, [56] = 9,  [64] = 12, [68] = 1, [69] = 2};
    uint8_t *block = head[1 + 9 + 2];
    seal(bytes, 70, XXH64(place, sizeof(place), label.set));
    paxos_encode_control(&label, 2, &control, block);
    ck_assert_mem_eq(block, bytes, sizeof(bytes));
    ck_assert(is_valid(&label, 2, 1));
    for (size_t bit = 0; bit < 8 * sizeof(bytes); bit++) {
        block[bit / 8] ^= (uint8_t)(1 << bit % 8);
        ck_assert(!is_valid(&label, 2, 1));
        block[bit / 8] = bytes[bit / 8];
    }
    memcpy(head[1 + 2], bytes, sizeof(bytes));
    memcpy(head[1 + 9 + 3], bytes, sizeof(bytes));
    ck_assert(!is_valid(&label, 2, 0) && !is_valid(&label, 3, 1));
    ck_assert(!is_valid(&(struct paxos_label){label.set, 3, 1, 0x100}, 2, 1));
    ck_assert(!is_valid(&(struct paxos_label){label.set + 1, 3, 2, 0x100}, 2, 1));
}

TEST(a_block_of_an_image_is_valid_only_whole_and_in_its_place)
{
    const struct paxos_image image = {.ballot = 13, .generation = 1};
    const uint8_t place[24] = {13, [8] = 1, [16] = 5};
    uint8_t *block = head[0];
    memset(head, 'x', 2 * PAXOS_BLOCK_SIZE);
    seal(head[1], 4088, XXH64(place, sizeof(place), label.set));
    paxos_seal_block(&label, &image, 5, block);
    ck_assert_mem_eq(block, head[1], PAXOS_BLOCK_SIZE);
    ck_assert(paxos_block_is_sealed(&label, &image, 5, block));
    ck_assert(!paxos_block_is_sealed(&label, &image, 6, block));
    ck_assert(!paxos_block_is_sealed(&label, &(struct paxos_image){.ballot = 13}, 5, block));
    memset(block + 1024, 0, 512);
    ck_assert(!paxos_block_is_sealed(&label, &image, 5, block));
    ck_assert_uint_eq(paxos_image_block(&label, 2, 1), 19 + 5 * 0x100);
}

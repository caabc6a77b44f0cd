/* Numbers are little-endian. Each checksum is seeded with the place where its block belongs, so a
 * block of another disk, slot or image is as invalid as a damaged one. */
#include "orchestrator/paxos/format.h"

#include "orchestrator/base/err.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#if __has_c_attribute(gnu::nonstring)
[[gnu::nonstring]]
#endif
static const char magic[16] = "EPHOR DISK PAXOS";

enum { LABEL_SIZE = 40, CONTROL_SIZE = 70 };

/* Far beyond anything that is counted up; they keep sums from overflowing. */
static const uint64_t number_max = UINT64_C(1) << 62;

static void put(uint8_t **at, uint64_t value, size_t size)
{
    for (size_t i = 0; i < size; i++)
        *(*at)++ = (uint8_t)(value >> (8 * i));
}

static uint64_t get(const uint8_t **at, size_t size)
{
    uint64_t value = 0;
    for (size_t i = 0; i < size; i++)
        value |= (uint64_t)*(*at)++ << (8 * i);
    return value;
}

static uint64_t seed_of(const struct paxos_label *label, uint64_t a, uint64_t b, uint64_t c)
{
    uint8_t bytes[24], *at = bytes;
    put(&at, a, 8);
    put(&at, b, 8);
    put(&at, c, 8);
    return XXH64(bytes, sizeof(bytes), label->set);
}

static void seal(uint8_t *bytes, size_t size, uint64_t seed)
{
    uint8_t *at = bytes + size;
    put(&at, XXH64(bytes, size, seed), 8);
}

static bool is_sealed(const uint8_t *bytes, size_t size, uint64_t seed)
{
    const uint8_t *at = bytes + size;
    return get(&at, 8) == XXH64(bytes, size, seed);
}

uint64_t paxos_control_block(uint32_t slot, uint32_t copy)
{
    /* The copies are apart, so that one bad spot does not hit both. */
    return 1 + (uint64_t)copy * PAXOS_SLOTS + slot;
}

uint64_t paxos_image_block(const struct paxos_label *label, uint32_t slot, uint32_t area)
{
    return PAXOS_HEAD_BLOCKS + (uint64_t)(2 * slot + area) * label->area_blocks;
}

uint64_t paxos_disk_blocks(const struct paxos_label *label)
{
    return paxos_image_block(label, PAXOS_SLOTS, 0);
}

void paxos_encode_label(const struct paxos_label *label, uint8_t *block)
{
    uint8_t *at = block + sizeof(magic);
    memset(block, 0, PAXOS_BLOCK_SIZE);
    memcpy(block, magic, sizeof(magic));
    put(&at, PAXOS_FORMAT, 4);
    put(&at, label->set, 8);
    put(&at, label->disks, 4);
    put(&at, label->index, 4);
    put(&at, label->area_blocks, 4);
    seal(block, LABEL_SIZE, 0);
}

int paxos_decode_label(const uint8_t *block, struct paxos_label *label)
{
    const uint8_t *at = block + sizeof(magic);
    if (memcmp(block, magic, sizeof(magic)) != 0)
        return ERR_NOT_FOUND;
    if (!is_sealed(block, LABEL_SIZE, 0))
        return ERR_CORRUPT;
    if (get(&at, 4) != PAXOS_FORMAT)
        return ERR_UNSUPPORTED;
    label->set = get(&at, 8);
    label->disks = (uint32_t)get(&at, 4);
    label->index = (uint32_t)get(&at, 4);
    label->area_blocks = (uint32_t)get(&at, 4);
    return label->disks <= PAXOS_DISKS_MAX && label->index < label->disks &&
                   label->area_blocks >= PAXOS_AREA_BLOCKS_MIN &&
                   label->area_blocks <= PAXOS_AREA_BLOCKS_MAX
               ? ERR_OK
               : ERR_CORRUPT;
}

void paxos_encode_control(const struct paxos_label *label, uint32_t slot,
                          const struct paxos_control *control, uint8_t *block)
{
    uint8_t *at = block;
    memset(block, 0, PAXOS_BLOCK_SIZE);
    put(&at, control->sequence, 8);
    put(&at, control->run, 8);
    put(&at, control->ballot, 8);
    put(&at, control->image.ballot, 8);
    put(&at, control->image.generation, 4);
    put(&at, control->image.blocks, 4);
    put(&at, control->image.last_index, 8);
    put(&at, control->image.commit, 8);
    put(&at, control->incarnation, 8);
    put(&at, control->controller, 4);
    put(&at, control->area, 1);
    put(&at, control->role, 1);
    seal(block, CONTROL_SIZE, seed_of(label, 0, label->index, slot));
}

static bool is_ballot_of(uint64_t ballot, uint32_t slot)
{
    return ballot == 0 || (ballot < number_max && paxos_slot_of_ballot(ballot) == slot);
}

static struct paxos_control decode_control(const struct paxos_label *label, uint32_t slot,
                                           uint32_t copy, const uint8_t *block)
{
    const uint8_t *at = block;
    struct paxos_control c = {0};
    c.sequence = get(&at, 8);
    c.run = get(&at, 8);
    c.ballot = get(&at, 8);
    c.image.ballot = get(&at, 8);
    c.image.generation = (uint32_t)get(&at, 4);
    c.image.blocks = (uint32_t)get(&at, 4);
    c.image.last_index = get(&at, 8);
    c.image.commit = get(&at, 8);
    c.incarnation = get(&at, 8);
    c.controller = (uint32_t)get(&at, 4);
    c.area = (uint8_t)get(&at, 1);
    c.role = (uint8_t)get(&at, 1);
    c.is_valid = is_sealed(block, CONTROL_SIZE, seed_of(label, 0, label->index, slot)) &&
                 c.sequence < number_max && c.sequence % 2 == copy && c.area <= 1 &&
                 c.role <= PAXOS_LEADER && is_ballot_of(c.ballot, slot) &&
                 is_ballot_of(c.image.ballot, slot) && c.image.ballot <= c.ballot &&
                 c.image.blocks <= (c.image.ballot == 0 ? 0 : label->area_blocks) &&
                 c.image.last_index < number_max && c.image.commit <= c.image.last_index;
    return c.is_valid ? c : (struct paxos_control){0};
}

void paxos_decode_controls(const struct paxos_label *label, const uint8_t *head,
                           struct paxos_controls *controls)
{
    for (uint32_t slot = 0; slot < PAXOS_SLOTS; slot++)
        for (uint32_t copy = 0; copy < 2; copy++)
            controls->copies[slot][copy] = decode_control(
                label, slot, copy, head + paxos_control_block(slot, copy) * PAXOS_BLOCK_SIZE);
}

void paxos_seal_block(const struct paxos_label *label, const struct paxos_image *image,
                      uint32_t position, uint8_t *block)
{
    seal(block, PAXOS_PAYLOAD_SIZE, seed_of(label, image->ballot, image->generation, position));
}

bool paxos_block_is_sealed(const struct paxos_label *label, const struct paxos_image *image,
                           uint32_t position, const uint8_t *block)
{
    return is_sealed(block, PAXOS_PAYLOAD_SIZE,
                     seed_of(label, image->ballot, image->generation, position));
}

/* The lowest bit of the first byte is set, which tells a record from the filling. */
void paxos_encode_record_head(uint64_t number, size_t size, uint8_t head[PAXOS_RECORD_HEAD])
{
    put(&head, (uint64_t)size << 1 | 1, 4);
    put(&head, number, 8);
}

bool paxos_decode_record(const uint8_t *payloads, size_t size, size_t *offset,
                         struct paxos_record *record)
{
    size_t start = *offset;
    if (start < size && payloads[start] == 0)
        start += PAXOS_PAYLOAD_SIZE - start % PAXOS_PAYLOAD_SIZE;
    if (start > size || size - start < PAXOS_RECORD_HEAD)
        return false;
    const uint8_t *at = payloads + start;
    record->size = (size_t)(get(&at, 4) >> 1);
    record->number = get(&at, 8);
    record->bytes = at;
    if (size - start - PAXOS_RECORD_HEAD < record->size)
        return false;
    *offset = start + PAXOS_RECORD_HEAD + record->size;
    return true;
}

/* Any bytes as the label, the control blocks and the records of a shared disk. The first byte
 * chooses whether the checksums are made to fit, since bytes that fail them get no further. */
#include "orchestrator/base/err.h"
#include "orchestrator/paxos/format.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint8_t head[PAXOS_HEAD_BLOCKS * PAXOS_BLOCK_SIZE];

static void take(const uint8_t **data, size_t *size, void *to, size_t count)
{
    count = count < *size ? count : *size;
    memcpy(to, *data, count);
    *data += count;
    *size -= count;
}

static void fuzz_records(const uint8_t *data, size_t size)
{
    struct paxos_record record;
    for (size_t offset = 0, before = 0; paxos_decode_record(data, size, &offset, &record);
         before = offset)
        if (offset <= before || offset > size || record.bytes + record.size != data + offset)
            abort();
}

static void fuzz_label(const uint8_t *data, size_t size, bool is_sealed)
{
    struct paxos_label label = {0};
    take(&data, &size, &label, sizeof(label));
    paxos_encode_label(&label, head);
    if (!is_sealed)
        take(&data, &size, head + 16, 64);
    if (paxos_decode_label(head, &label) == ERR_OK &&
        (label.index >= PAXOS_DISKS_MAX || label.area_blocks > PAXOS_AREA_BLOCKS_MAX))
        abort();
}

/* Small numbers, so that many are valid. */
static void encode_controls(const struct paxos_label *label, const uint8_t **data, size_t *size)
{
    for (uint32_t i = 0; i < 2 * PAXOS_SLOTS; i++) {
        uint8_t b[8] = {0};
        uint32_t slot = i / 2;
        take(data, size, b, i < 6 ? sizeof(b) : 0);
        uint64_t ballot = b[0] == 0 ? 0 : b[0] * PAXOS_BALLOT_STEP + slot + 1 + (b[0] == 255);
        struct paxos_control control = {
            .sequence = 2u * b[1] + i % 2,
            .ballot = ballot,
            .image = {b[2] & 1 ? ballot : 0, b[2] >> 1, b[3] % 20u, b[4], b[5] & b[4]},
            .controller = b[6] % 4u,
            .area = b[7] % 3 & 3,
            .role = b[7] >> 6};
        paxos_encode_control(label, slot, &control,
                             head + paxos_control_block(slot, i % 2) * PAXOS_BLOCK_SIZE);
    }
}

/* Whatever the core makes of them, its requests stay on the disk and its writes in its slot. */
static void fuzz_controls(const uint8_t *data, size_t size, bool is_sealed)
{
    const struct paxos_label label = {.set = 1, .disks = 1, .area_blocks = PAXOS_AREA_BLOCKS_MIN};
    struct paxos paxos;
    struct paxos_effects effects;
    struct paxos_controls controls;
    const struct paxos_request *request = &paxos.disks[0].request;
    paxos_init(&paxos, &(struct paxos_params){
                           .controller = 1, .disks = 1, .chunk_blocks = 8, .timeout_ms = 1});
    encode_controls(&label, &data, &size);
    if (!is_sealed)
        take(&data, &size, head + 2 * PAXOS_BLOCK_SIZE, 128);
    for (int i = 0; i < 24; i++) {
        paxos_step(&paxos, &(struct paxos_event){.kind = PAXOS_CAMPAIGN}, &effects);
        uint32_t slot = paxos_slot_of_ballot(request->image.ballot);
        if (request->count > 0 &&
            (slot >= (request->op == PAXOS_WRITE_IMAGE ? 1 : PAXOS_SLOTS) || request->area > 1 ||
             request->first + request->count > label.area_blocks))
            abort();
        if (request->op == PAXOS_WRITE_CONTROL)
            paxos_encode_control(&label, 0, &request->control,
                                 head + paxos_control_block(0, request->control.sequence % 2 != 0) *
                                            PAXOS_BLOCK_SIZE);
        if (request->op == PAXOS_READ_CONTROLS)
            paxos_decode_controls(&label, head, &controls);
        paxos_step(&paxos, &(struct paxos_event){.kind = PAXOS_DONE, .controls = &controls},
                   &effects);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    fuzz_records(data + 1, size - 1);
    fuzz_label(data + 1, size - 1, data[0] % 4 != 0);
    fuzz_controls(data + 1, size - 1, data[0] % 4 != 0);
    return 0;
}

/* The layout of a disk and the encoding of its blocks; see doc/decisions/disk-paxos.md. Pure. */
#ifndef PAXOS_FORMAT_H
#define PAXOS_FORMAT_H

#include "orchestrator/paxos/paxos.h"

#include <stddef.h>

enum {
    PAXOS_FORMAT = 1,
    PAXOS_BLOCK_SIZE = 4096, /* on all devices: smaller writes could tear a neighbour's block */
    PAXOS_PAYLOAD_SIZE = PAXOS_BLOCK_SIZE - 8,
    PAXOS_HEAD_BLOCKS = 1 + 2 * PAXOS_SLOTS, /* the label and the control blocks */
    PAXOS_AREA_BLOCKS_MIN = 16,
    PAXOS_AREA_BLOCKS_MAX = 1 << 16, /* an image is also held in memory */
    PAXOS_RECORD_HEAD = 12,
};

/* Block 0; written only by formatting. */
struct paxos_label {
    uint64_t set;          /* random; the same on all disks that were formatted together */
    uint32_t disks, index; /* this one among them, from 0 */
    uint32_t area_blocks;
};

uint64_t paxos_control_block(uint32_t slot, uint32_t copy);
uint64_t paxos_image_block(const struct paxos_label *label, uint32_t slot, uint32_t area);
uint64_t paxos_disk_blocks(const struct paxos_label *label);

void paxos_encode_label(const struct paxos_label *label, uint8_t *block);
/* ERR_NOT_FOUND: not formatted; ERR_UNSUPPORTED: a newer format; ERR_CORRUPT. */
int paxos_decode_label(const uint8_t *block, struct paxos_label *label);

void paxos_encode_control(const struct paxos_label *label, uint32_t slot,
                          const struct paxos_control *control, uint8_t *block);
/* From the first PAXOS_HEAD_BLOCKS of a disk. What is damaged or misplaced is not valid. */
void paxos_decode_controls(const struct paxos_label *label, const uint8_t *head,
                           struct paxos_controls *controls);

/* A block of an image is its payload and a checksum that also covers its lineage and position. */
void paxos_seal_block(const struct paxos_label *label, const struct paxos_image *image,
                      uint32_t position, uint8_t *block);
bool paxos_block_is_sealed(const struct paxos_label *label, const struct paxos_image *image,
                           uint32_t position, const uint8_t *block);

/* The payloads of an image are a series of records; zeros may fill the rest of a block. */
struct paxos_record {
    uint64_t number;
    const uint8_t *bytes;
    size_t size;
};

void paxos_encode_record_head(uint64_t number, size_t size, uint8_t head[PAXOS_RECORD_HEAD]);
/* The record at *offset or behind the filling there; moves *offset. False: no complete one. */
bool paxos_decode_record(const uint8_t *payloads, size_t size, size_t *offset,
                         struct paxos_record *record);

#endif

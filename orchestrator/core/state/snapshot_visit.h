/* The values of a snapshot. Integers take seven bits a byte, as far as they reach; texts are a size
 * byte and bytes. */
#ifndef CORE_STATE_SNAPSHOT_VISIT_H
#define CORE_STATE_SNAPSHOT_VISIT_H

#include "orchestrator/core/core.h"

#include <string.h>

enum visit_mode { VISIT_COUNT, VISIT_WRITE, VISIT_READ };

struct visit {
    enum visit_mode mode;
    uint8_t *out;
    const uint8_t *in;
    size_t at, size;
    uint8_t version;
    bool failed;
};

static inline void visit_bytes(struct visit *v, void *bytes, size_t size)
{
    if (v->mode == VISIT_WRITE)
        memcpy(v->out + v->at, bytes, size);
    if (v->mode == VISIT_READ) {
        if (v->failed || size > v->size - v->at) {
            v->failed = true;
            return;
        }
        memcpy(bytes, v->in + v->at, size);
    }
    v->at += size;
}

static inline void visit_u64(struct visit *v, uint64_t *value)
{
    uint64_t rest = *value, read = 0;
    if (v->mode == VISIT_WRITE) {
        for (; rest > 0x7f; rest >>= 7)
            v->out[v->at++] = (uint8_t)(rest | 0x80);
        v->out[v->at++] = (uint8_t)rest;
        return;
    }
    uint8_t byte = 0x80;
    for (int shift = 0; byte > 0x7f && shift < 64; shift += 7) {
        byte = (uint8_t)(rest > 0x7f ? rest | 0x80 : rest);
        visit_bytes(v, &byte, 1);
        read |= (uint64_t)(byte & 0x7f) << shift;
        rest >>= 7;
    }
    if (byte > 0x7f)
        v->failed = true;
    if (v->mode == VISIT_READ && read != *value) /* what is zero stays untouched, here and below */
        *value = read;
}

/* The sign is in the lowest bit: -1 is as short as 1. */
static inline void visit_i64(struct visit *v, int64_t *value)
{
    uint64_t raw = (uint64_t)*value << 1;
    if (*value < 0)
        raw = ~raw;
    visit_u64(v, &raw);
    raw = (raw & 1) != 0 ? ~(raw >> 1) : raw >> 1;
    if ((int64_t)raw != *value)
        *value = (int64_t)raw;
}

/* A time, at which sums with any duration are safe. */
static inline void visit_time(struct visit *v, int64_t *value)
{
    visit_i64(v, value);
    if (v->mode == VISIT_READ && (*value < 0 || *value > TIME_MAX_MS))
        v->failed = true;
}

/* A time or NEVER_MS, which is short as -1. */
static inline void visit_deadline(struct visit *v, int64_t *value)
{
    int64_t raw = *value == NEVER_MS ? -1 : *value;
    visit_i64(v, &raw);
    raw = raw == -1 ? NEVER_MS : raw;
    if (raw != *value)
        *value = raw;
    if (v->mode == VISIT_READ && *value != NEVER_MS && (*value < 0 || *value > TIME_MAX_MS))
        v->failed = true;
}

static inline void visit_u32(struct visit *v, uint32_t *value)
{
    uint64_t raw = *value;
    visit_u64(v, &raw);
    if (raw > UINT32_MAX)
        v->failed = true;
    if ((uint32_t)raw != *value)
        *value = (uint32_t)raw;
}

/* An index: NONE or below count. */
static inline void visit_index(struct visit *v, int32_t *value, int32_t count)
{
    int64_t raw = *value;
    visit_i64(v, &raw);
    if (raw < NONE || raw >= count)
        v->failed = true;
    else
        *value = (int32_t)raw;
}

/* An enum below `count`. A damaged value is not stored, because later visits index tables by it. */
static inline void visit_u8(struct visit *v, uint8_t *value, uint8_t count)
{
    uint8_t raw = *value;
    visit_bytes(v, &raw, 1);
    if (raw >= count)
        v->failed = true;
    else if (raw != *value)
        *value = raw;
}

static inline void visit_u16(struct visit *v, uint16_t *value)
{
    uint8_t bytes[2] = {(uint8_t)*value, (uint8_t)(*value >> 8)};
    visit_bytes(v, bytes, sizeof(bytes));
    *value = (uint16_t)(bytes[0] | bytes[1] << 8);
}

static inline void visit_bool(struct visit *v, bool *value)
{
    uint8_t raw = *value;
    visit_u8(v, &raw, 2);
    if ((raw == 1) != *value)
        *value = raw == 1;
}

static inline void visit_text(struct visit *v, char *text, size_t text_size)
{
    uint8_t size = (uint8_t)(text[0] == '\0' ? 0 : strnlen(text, text_size - 1));
    visit_bytes(v, &size, 1);
    if (size >= text_size) {
        v->failed = true;
        return;
    }
    if (size > 0) /* Most texts are empty. */
        visit_bytes(v, text, size);
    if (v->mode == VISIT_READ) {
        if (text[size] != '\0')
            text[size] = '\0';
        v->failed = v->failed || strlen(text) != size;
    }
}

static inline void visit_budget(struct visit *v, struct budget *budget)
{
    visit_u32(v, &budget->count);
    if (budget->count > BUDGET_MAX) {
        v->failed = true;
        return;
    }
    for (uint32_t i = 0; i < budget->count; i++)
        visit_time(v, &budget->at_ms[i]);
}

/* The rules that are followed decide the version. */
enum { VERSION_FIRST = 8, VERSION_SAFE = 9, VERSION_DATA = 10, VERSION_HEALTH = 11 };
enum { VERSION_REAL_TIME = 12 };

/* The visitor is passed by value, so that the caller can keep it in registers. */
struct visit snapshot_visit_replications(struct visit v, struct core *core);
struct visit snapshot_visit_memberships(struct visit v, struct core *core);
struct visit snapshot_visit_restraint(struct visit v, struct core *core);
struct visit snapshot_visit_ledger(struct visit v, struct core *core);
struct visit snapshot_visit_time(struct visit v, struct core *core);

#endif

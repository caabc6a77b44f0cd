/* Questions by a hash of their bytes that is long enough to stand for them. */
#include "orchestrator/checker/shared_checks.h"

#include "orchestrator/machine/policy/policy_fields.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum { SLOTS_MIN = 64, KNOWN = 16 };

struct question {
    XXH128_hash_t hash;
    Ephor__Check *check; /* NULL: a free slot */
    bool is_borrowed;    /* from another table */
};

struct questions {
    struct question *slots; /* open addressing, at most half full */
    size_t mask, count;
    struct questions *previous;
    uint8_t *bytes; /* of the question at hand */
    size_t room;
    struct known { /* most checks of a policy are like a few others, and given as these */
        const uint8_t *bytes;
        const Ephor__Check *check;
    } known[KNOWN];
};

struct questions *shared_checks_new(struct questions *previous)
{
    struct questions *q = calloc(1, sizeof(*q));
    if (q == NULL)
        return NULL;
    q->slots = calloc(SLOTS_MIN, sizeof(*q->slots));
    q->mask = SLOTS_MIN - 1;
    q->previous = previous;
    if (q->slots != NULL)
        return q;
    free(q);
    return NULL;
}

void shared_checks_free(struct questions *q)
{
    if (q == NULL)
        return;
    for (size_t i = 0; i <= q->mask; i++)
        if (!q->slots[i].is_borrowed)
            ephor__check__free_unpacked(q->slots[i].check, NULL);
    free(q->slots);
    free(q->bytes);
    free(q);
}

static struct question *slot_of(struct question *slots, size_t mask, const XXH128_hash_t *hash)
{
    size_t at = (size_t)hash->low64 & mask;
    while (slots[at].check != NULL && !XXH128_isEqual(slots[at].hash, *hash))
        at = (at + 1) & mask;
    return &slots[at];
}

void shared_checks_take_over(struct questions *q)
{
    for (size_t i = 0; i <= q->mask; i++) {
        if (q->slots[i].is_borrowed)
            slot_of(q->previous->slots, q->previous->mask, &q->slots[i].hash)->is_borrowed = true;
        q->slots[i].is_borrowed = false;
    }
    shared_checks_free(q->previous);
    q->previous = NULL;
}

static bool grow(struct questions *q)
{
    size_t mask = 2 * q->mask + 1;
    struct question *slots = calloc(mask + 1, sizeof(*slots));
    if (slots == NULL)
        return false;
    for (size_t i = 0; i <= q->mask; i++)
        if (q->slots[i].check != NULL)
            *slot_of(slots, mask, &q->slots[i].hash) = q->slots[i];
    free(q->slots);
    q->slots = slots;
    q->mask = mask;
    return true;
}

/* The bytes of a check but for identity and target. False: out of memory, or it cannot be read. */
static bool strip(struct questions *q, const ProtobufCBinaryData *check, size_t *size)
{
    struct field_walk walk = field_walk(check);
    struct field field;
    if (check->len > q->room) {
        free(q->bytes);
        q->room = 2 * check->len;
        q->bytes = malloc(q->room);
        if (q->bytes == NULL) {
            q->room = 0;
            return false;
        }
    }
    for (*size = 0; field_next(&walk, &field);) {
        if (field.number == PART_NAME || field.number == CHECK_TARGET)
            continue;
        memcpy(q->bytes + *size, field.start, field.size);
        *size += field.size;
    }
    return !walk.is_broken;
}

static const Ephor__Check *find_or_add(struct questions *q, const ProtobufCBinaryData *check)
{
    size_t size;
    if (!strip(q, check, &size) || (2 * (q->count + 1) > q->mask && !grow(q)))
        return NULL;
    XXH128_hash_t hash = XXH3_128bits(q->bytes, size);
    struct question *question = slot_of(q->slots, q->mask, &hash);
    if (question->check != NULL)
        return question->check;
    if (q->previous != NULL)
        question->check = slot_of(q->previous->slots, q->previous->mask, &hash)->check;
    question->is_borrowed = question->check != NULL;
    if (!question->is_borrowed)
        question->check = ephor__check__unpack(NULL, size, q->bytes);
    question->hash = hash;
    q->count += question->check != NULL;
    return question->check;
}

const Ephor__Check *shared_checks_find_or_add(struct questions *q, const ProtobufCBinaryData *check)
{
    struct known *known = &q->known[((uintptr_t)check->data >> 3) % KNOWN];
    if (known->bytes != check->data)
        *known = (struct known){check->data, find_or_add(q, check)};
    return known->check;
}

#include "tests/explorer/state_set.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <xxhash.h>

enum { FIRST_CAPACITY = 4096 }; /* It must be a power of two. */

struct state_hash {
    uint64_t low, high; /* A slot is free if `high` is 0. */
};

static bool insert(struct state_set *set, struct state_hash hash)
{
    size_t at = (size_t)hash.low & (set->capacity - 1);
    for (; set->slots[at].high != 0; at = (at + 1) & (set->capacity - 1))
        if (set->slots[at].low == hash.low && set->slots[at].high == hash.high)
            return false;
    set->slots[at] = hash;
    set->count++;
    return true;
}

static void grow(struct state_set *set)
{
    struct state_set larger = {.capacity = set->capacity == 0 ? FIRST_CAPACITY : 2 * set->capacity};
    larger.slots = calloc(larger.capacity, sizeof(*larger.slots));
    if (larger.slots == NULL) {
        fprintf(stderr, "out of memory after %zu states\n", set->count);
        exit(2);
    }
    for (size_t i = 0; i < set->capacity; i++)
        if (set->slots[i].high != 0)
            insert(&larger, set->slots[i]);
    state_set_free(set);
    *set = larger;
}

bool state_set_add(struct state_set *set, const void *state, size_t size)
{
    XXH128_hash_t hash = XXH3_128bits(state, size);
    if (set->count >= set->capacity / 4 * 3)
        grow(set);
    return insert(set, (struct state_hash){hash.low64, hash.high64 | 1});
}

void state_set_free(struct state_set *set)
{
    free(set->slots);
}
